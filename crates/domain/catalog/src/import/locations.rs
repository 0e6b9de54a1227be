//! Finds the locations of an export that covers several. Only a person knows which of them is this store.

use itertools::Itertools;

use super::column_words::{holds_numbers, is_quantity, location_in};
use super::header::{Header, HeaderFault, normalize_column_name};
use super::rows::Row;
use super::text::decode_cell;
use super::{ColumnMap, ImportKind};

/// The location that stands for the sum of all locations, such as a shop and its stockroom.
pub const ALL_LOCATIONS: &str = "all";

/// The maximum number of locations that are offered to choose from.
const LOCATIONS_MAX: usize = 1000;

impl Header {
    /// Makes `map` ignore the columns of other locations than the chosen one. Returns the columns that hold this
    /// store's quantities, if the file has several locations.
    pub(super) fn choose_location(
        &mut self,
        sample: &[&Row],
        chosen: Option<&str>,
        map: &mut ColumnMap,
    ) -> Vec<usize> {
        if !self.kind.is_about_items()
            || matches!(self.kind, ImportKind::Delivery | ImportKind::SupplierPrices)
        {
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

        if self.has("location") {
            self.row_location = chosen.map(normalize_column_name);
            for row in sample {
                self.note_location(row);
            }
            return Vec::new();
        }

        let mut locations = columns
            .iter()
            .map(|(_, it)| it.clone())
            .unique()
            .collect_vec();
        if locations.is_empty() && self.has("local_price") {
            let named = self
                .english
                .iter()
                .filter_map(|it| it.strip_prefix("Price "));
            locations.extend(named.map(|it| it.trim_matches(['[', ']']).to_owned()));
        }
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

    fn location_of_row(&self, row: &Row) -> Option<String> {
        let cell = row.cells.get(self.column_index("location")?)?;
        Some(decode_cell(cell)).filter(|it| !it.is_empty())
    }

    /// Adds a row's location to the known ones. A second one is a fault, unless somebody has chosen.
    pub(super) fn note_location(&mut self, row: &Row) {
        let Some(location) = self.location_of_row(row) else {
            return;
        };
        if self.locations.len() < LOCATIONS_MAX && !self.locations.contains(&location) {
            self.locations.push(location);
            if self.locations.len() > 1 && self.row_location.is_none() {
                self.fault = Some(HeaderFault::Locations(self.locations.join(", ")));
            }
        }
    }

    pub(super) fn is_other_location(&self, row: &Row) -> bool {
        let own = self.row_location.as_ref().filter(|it| *it != ALL_LOCATIONS);
        own.zip(self.location_of_row(row))
            .is_some_and(|(own, location)| normalize_column_name(&location) != *own)
    }
}
