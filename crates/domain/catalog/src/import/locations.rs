//! Finds the locations of an export that covers several. Only a person knows which of them is this store.

use itertools::Itertools;

use super::column_words::{holds_numbers, is_quantity, location_in};
use super::header::{Header, HeaderFault, normalize_column_name};
use super::rows::Row;
use super::text::decode_cell;
use super::{ColumnMap, ImportKind};

/// The location that stands for the sum of all locations, such as a shop and its stockroom.
pub const ALL_LOCATIONS: &str = "all";

impl Header {
    /// Makes `map` ignore the columns of other locations than the chosen one. Returns the columns that hold this
    /// store's quantities, if the file has several locations.
    pub(super) fn choose_location(
        &mut self,
        sample: &[&Row],
        chosen: Option<&str>,
        map: &mut ColumnMap,
    ) -> Vec<usize> {
        if !self.kind.is_about_items() || self.kind == ImportKind::Delivery {
            return Vec::new();
        }

        // Square lists a location's stock as `No` until it is tracked.
        let is_free = |place: &usize| !map.contains_key(&self.names[*place]);
        let is_stock = |place: &usize| {
            let name = &self.english[*place];
            is_quantity(name)
                && (name.starts_with("Current Quantity") || holds_numbers(sample, *place))
        };
        let columns = (0..self.names.len()).filter(is_free).filter(is_stock);
        let columns = columns.map(|place| (place, location_in(&self.english[place])));
        let columns = columns
            .filter(|(_, location)| !location.is_empty())
            .collect_vec();

        let by_row = self.column_index("location");
        let locations = match by_row {
            Some(place) => sample
                .iter()
                .filter_map(|row| Some(decode_cell(row.cells.get(place)?)))
                .collect_vec(),
            None => columns
                .iter()
                .map(|(_, location)| location.clone())
                .collect_vec(),
        };
        let locations = locations
            .into_iter()
            .filter(|it| !it.is_empty())
            .unique()
            .collect_vec();
        if locations.len() < 2 {
            return Vec::new();
        }

        let is_all = chosen == Some(ALL_LOCATIONS);
        let own = locations
            .iter()
            .find(|it| Some(normalize_column_name(it)) == chosen.map(normalize_column_name))
            .cloned();
        if own.is_none() && !is_all {
            self.fault = Some(HeaderFault::Locations(locations.join(", ")));
        }
        self.locations = locations;
        if by_row.is_some() {
            self.row_location = own;
            return Vec::new();
        }

        for (name, english) in self.names.iter().zip(&self.english) {
            if self
                .location_of(english)
                .is_some_and(|it| Some(it) != own.as_ref())
            {
                map.entry(name.clone()).or_default();
            }
        }

        let has_stock = self.kind != ImportKind::Prices;
        let own = columns
            .into_iter()
            .filter(|(_, it)| has_stock && (is_all || Some(it) == own.as_ref()));
        let own = own.map(|(place, _)| place).collect_vec();
        // A column for the total of all locations must not be added to them.
        for (place, name) in self.names.iter().enumerate() {
            if is_quantity(&self.english[place]) && !own.contains(&place) {
                map.entry(name.clone()).or_default();
            }
        }
        own
    }

    /// Returns the location that a column's name starts or ends with. One location's name may contain another's.
    fn location_of(&self, column: &str) -> Option<&String> {
        let column = normalize_column_name(column);
        let is_named = |location: &&String| {
            let location = normalize_column_name(location);
            column.ends_with(&format!("_{location}")) || column.starts_with(&format!("{location}_"))
        };
        self.locations
            .iter()
            .filter(is_named)
            .max_by_key(|it| it.len())
    }

    pub(super) fn is_other_location(&self, row: &Row) -> bool {
        let cell = self
            .column_index("location")
            .and_then(|place| row.cells.get(place));
        self.row_location
            .as_ref()
            .zip(cell)
            .is_some_and(|(own, cell)| decode_cell(cell) != *own)
    }
}
