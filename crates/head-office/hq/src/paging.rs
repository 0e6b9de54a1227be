//! Keyset paging, which every list uses.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const PAGE_ITEMS_DEFAULT: usize = 200;
const PAGE_ITEMS_MAX: usize = 1_000;

/// One page of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "PageOf{T}")]
pub struct Paged<T> {
    pub items: Vec<T>,
    /// Pass this as `after` to get the next page. It is null on the last page.
    pub next: Option<String>,
}

impl<T> Paged<T> {
    /// Builds a page from the result of a query for `limit + 1` rows. The extra row shows that there is a next
    /// page, and `cursor` returns the position of the last row that is kept.
    pub fn from_rows<C: ToString>(
        mut rows: Vec<T>,
        limit: usize,
        cursor: impl FnOnce(&T) -> C,
    ) -> Paged<T> {
        let has_more = rows.len() > limit;
        rows.truncate(limit);
        let next = if has_more {
            rows.last().map(|last| cursor(last).to_string())
        } else {
            None
        };
        Paged { items: rows, next }
    }
}

/// Returns the page size for a request, which is between 1 and 1,000.
pub fn page_limit(requested: Option<usize>) -> usize {
    requested
        .unwrap_or(PAGE_ITEMS_DEFAULT)
        .clamp(1, PAGE_ITEMS_MAX)
}
