//! Looks up items and unknown barcodes for the item editor of a register.

use std::cmp::Reverse;

use api::{ItemDetails, LaneProblem, QueryReply};
use model::Refusal;
use sale::Context;

use crate::Lane;

/// The maximum number of unknown barcodes in one response.
const UNKNOWN_CODES_MAX: usize = 200;

impl Lane {
    /// Runs a computation that may be refused on the tentative state.
    pub(crate) fn try_with_context<T>(
        &self,
        compute: impl FnOnce(&Context<'_>) -> Result<T, Refusal>,
    ) -> Result<T, LaneProblem> {
        let result = self.with_context(|_, ctx| compute(ctx))?;
        result.map_err(|refusal| self.refusal_problem(refusal))
    }

    pub(crate) fn item_details(&self, code: &str) -> Result<QueryReply, LaneProblem> {
        self.try_with_context(|ctx| {
            let (item, quantity, lot) = sale::look_up_item(code, ctx)?;
            let lot = if item.selling.by_lot { lot } else { None };
            let stock_milli = match &lot {
                Some(lot) => ctx.queries.lot_milli(&item.id, lot),
                None => ctx.queries.stock_milli(&item.id),
            };
            Ok(QueryReply::Item(Box::new(ItemDetails {
                item,
                stock_milli,
                quantity,
                lot,
            })))
        })
    }

    pub(crate) fn unknown_codes(&self) -> Result<QueryReply, LaneProblem> {
        let mut sold = self.view_tentative(|store| store.unknown_codes())?;
        sold.sort_by_key(|record| Reverse(record.at.unix_ms));
        self.try_with_context(|ctx| {
            let unknown = sold
                .into_iter()
                .filter(|record| sale::look_up_item(&record.code, ctx).is_err());
            let rows = unknown.take(UNKNOWN_CODES_MAX);
            Ok(QueryReply::UnknownCodes(rows.collect()))
        })
    }
}
