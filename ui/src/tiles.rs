//! Which tiles are shown. This module does not depend on egui.

use std::cmp::Reverse;

use api::{CategoryPage, DepartmentTiles, ItemMatch, RequestId, TileCatalog};
use catalog::Category;

use crate::state::Model;

/// A department with at least this many tiles of its own is sold by touch, so its tab comes before larger ones.
const TOUCH_TILES_MIN: usize = 4;

/// More tiles than fit on a page of any screen.
const PAGE_TILES_MAX: usize = 60;

/// The contents of the tile area. Pages are counted from 0.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TileView {
    /// The tab with this index in [`Model::tile_tabs`], or a category inside it.
    Items {
        tab: usize,
        category: Option<Category>,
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
        TileView::tab(0)
    }
}

impl TileView {
    pub fn tab(tab: usize) -> TileView {
        TileView::Items {
            tab,
            category: None,
            page: 0,
        }
    }

    pub fn with_page(&self, page: usize) -> TileView {
        match self.clone() {
            TileView::Items { tab, category, .. } => TileView::Items {
                tab,
                category,
                page,
            },
            TileView::Tabs { .. } => TileView::Tabs { page },
            TileView::Keypad => TileView::Keypad,
        }
    }

    pub fn is_same_list(&self, other: &TileView) -> bool {
        self.with_page(0) == other.with_page(0)
    }
}

/// The favorites, or a department.
#[derive(Clone, Copy)]
pub struct TileTab<'a> {
    pub name: &'a str,
    tiles: &'a [ItemMatch],
    department: Option<&'a DepartmentTiles>,
}

pub enum Tile<'a> {
    /// Leaves the open category for the one above it.
    Up(Category),
    Category(&'a Category),
    Item(&'a ItemMatch),
}

/// The products of the open category, as far as they have been loaded.
#[derive(Clone, Debug)]
pub struct Shelf {
    pub category: Category,
    loaded: CategoryPage,
    /// The position of the next products to request, or `None` if there are no more.
    pub next_start: Option<usize>,
    pub ticket: Option<RequestId>,
}

impl Shelf {
    pub fn new(category: Category) -> Shelf {
        Shelf {
            category,
            loaded: CategoryPage::default(),
            next_start: Some(0),
            ticket: None,
        }
    }

    /// Adds the products from position `start` on. The first part replaces everything.
    pub fn add(&mut self, start: usize, page: &CategoryPage) {
        if start == 0 {
            self.loaded.clone_from(page);
        } else {
            self.loaded.products.extend_from_slice(&page.products);
        }
        self.next_start = Some(start + TileCatalog::TILES_MAX).filter(|next| *next < page.total);
    }
}

impl Model {
    /// Returns the favorites, then the departments that are sold by touch, then the others, largest first.
    pub fn tile_tabs(&self) -> Vec<TileTab<'_>> {
        let mut departments =
            Vec::from_iter(self.tiles.departments.iter().filter(|one| one.products > 0));
        departments.sort_by_key(|one| {
            let by_touch = if one.tiles.len() >= TOUCH_TILES_MIN {
                one.tiles.len()
            } else {
                0
            };
            Reverse((by_touch, one.products))
        });

        let favorites = TileTab {
            name: self.localize("tiles-favorites"),
            tiles: &self.tiles.favorites,
            department: None,
        };
        let tabs = departments.into_iter().map(|one| TileTab {
            name: &one.name,
            tiles: &one.tiles,
            department: Some(one),
        });
        let favorites = Some(favorites).filter(|tab| !tab.tiles.is_empty());
        favorites.into_iter().chain(tabs).collect()
    }

    /// Returns the view that is shown, which differs from the chosen one if its tab is gone.
    pub fn shown_tile_view(&self) -> TileView {
        match (&self.tile_view, self.tile_tabs().len()) {
            (_, 0) => TileView::Keypad,
            (TileView::Items { tab, .. }, count) if *tab >= count => TileView::default(),
            (view, _) => view.clone(),
        }
    }

    /// Returns the open category, and how many of its products should be loaded to show this page and the next.
    pub(crate) fn wanted_products(&self) -> Option<(Category, usize)> {
        let TileView::Items {
            tab,
            category,
            page,
        } = self.shown_tile_view()
        else {
            return None;
        };
        let department = self.tile_tabs()[tab].department?;
        let category = category.unwrap_or_else(|| Category::new(&department.id, None));
        Some((category, (page + 2) * PAGE_TILES_MAX))
    }

    /// Returns the tiles of the open tab or category, and the number of further ones that are not loaded yet. The
    /// categories come first, then a department's own tiles, and then the other products by name.
    pub fn shown_tiles(&self) -> (Vec<Tile<'_>>, usize) {
        let TileView::Items { tab, category, .. } = self.shown_tile_view() else {
            return (Vec::new(), 0);
        };
        let tab = self.tile_tabs()[tab];
        let wanted = self.wanted_products().map(|(category, _)| category);
        let shelf = self
            .shelf
            .as_ref()
            .filter(|shelf| Some(&shelf.category) == wanted.as_ref());

        let (categories, own) = match (&category, tab.department, shelf) {
            (Some(_), _, Some(shelf)) => (&shelf.loaded.categories[..], &[][..]),
            (Some(_), _, None) => (&[][..], &[][..]),
            (None, Some(department), _) => (&department.categories[..], tab.tiles),
            (None, None, _) => (&[][..], tab.tiles),
        };
        let is_own = |item: &ItemMatch| {
            own.iter().any(|tile| {
                tile.code == item.code || (tile.product.is_some() && tile.product == item.product)
            })
        };
        let others = shelf
            .iter()
            .flat_map(|shelf| &shelf.loaded.products)
            .filter(|item| !is_own(item));

        let mut tiles = Vec::from_iter(category.map(Tile::Up));
        tiles.extend(categories.iter().map(Tile::Category));
        tiles.extend(own.iter().chain(others).map(Tile::Item));

        let unloaded =
            shelf.and_then(|shelf| Some(shelf.loaded.total.saturating_sub(shelf.next_start?)));
        (tiles, unloaded.unwrap_or(0))
    }

    /// Returns the tile with this code.
    pub fn tile(&self, code: &str) -> Option<&ItemMatch> {
        let own = self.tile_tabs().into_iter().flat_map(|tab| tab.tiles);
        let others = self.shelf.iter().flat_map(|shelf| &shelf.loaded.products);
        own.chain(others).find(|tile| tile.code == code)
    }

    /// Returns the position of the department with this id or name, which determines its color.
    pub fn department_position(&self, department: &str) -> Option<usize> {
        let mut all = self.tiles.departments.iter();
        all.position(|one| one.id.0 == department || one.name == department)
    }
}
