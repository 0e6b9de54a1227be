//! Which tiles are shown. This module does not depend on egui.

use std::cmp::Reverse;

use api::ItemMatch;

use crate::state::Model;

/// The contents of the tile area. Pages are counted from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TileView {
    /// The items of the tab with this index in [`Model::tile_tabs`].
    Items {
        tab: usize,
        page: usize,
    },
    /// A list of all tabs.
    Tabs {
        page: usize,
    },
    Keypad,
}

impl Default for TileView {
    fn default() -> TileView {
        TileView::Items { tab: 0, page: 0 }
    }
}

impl Model {
    /// Returns the name and the tiles of each tab: the favorites, then the departments with the most tiles.
    pub fn tile_tabs(&self) -> Vec<(&str, &[ItemMatch])> {
        let departments = self.tiles.departments.iter();
        let mut tabs = Vec::from_iter(departments.map(|one| (one.name.as_str(), &one.tiles[..])));
        tabs.sort_by_key(|(_, tiles)| Reverse(tiles.len()));
        tabs.insert(0, (self.localize("tiles-favorites"), &self.tiles.favorites));
        tabs.retain(|(_, tiles)| !tiles.is_empty());
        tabs
    }

    /// Returns the tile with this code.
    pub fn tile(&self, code: &str) -> Option<&ItemMatch> {
        let mut tiles = self.tile_tabs().into_iter().flat_map(|(_, tiles)| tiles);
        tiles.find(|tile| tile.code == code)
    }

    /// Returns the position of the department with this id or name, which determines its color.
    pub fn department_position(&self, department: &str) -> Option<usize> {
        let mut all = self.tiles.departments.iter();
        all.position(|one| one.id.0 == department || one.name == department)
    }
}
