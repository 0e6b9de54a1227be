//! The tabs and the tiles that sell an item with one touch.

use api::ItemMatch;
use catalog::Category;
use egui::{Align2, Rect, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{ScreenLayout, cut_top, grid_cells, split_right, top_strip};
use crate::commands::Action;
use crate::message::Message;
use crate::theme::{self, SPACE_S, SPACE_XS};
use crate::tiles::{Tile, TileTab, TileView};

/// The minimum width and height of a tile.
const TILE_WIDTH: f32 = 132.0;
const TILE_HEIGHT: f32 = 88.0;
/// The minimum height of the tiles in a category that has photos.
const PHOTO_TILE_HEIGHT: f32 = 128.0;
const TAB_WIDTH: f32 = 98.0;
const SMALL_BUTTON_WIDTH: f32 = 58.0;
const CUSTOM_AMOUNT_WIDTH: f32 = 96.0;
const PICTURE_SIZE: f32 = 34.0;
const NAME_HEIGHT: f32 = 40.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let model = c.model;
    let tabs = model.tile_tabs();
    let view = model.shown_tile_view();
    show_tab_row(c, layout.tabs, &tabs, &view);

    match view {
        TileView::Keypad => {
            let beside = keypad::show(c, KeypadKind::Sale);
            super::panel::show_question(c, beside, c.localize("keypad-hint"));
        }
        TileView::Items { tab, page, .. } => {
            let (tiles, unloaded) = model.shown_tiles();
            let has_photos = tiles
                .iter()
                .any(|tile| matches!(tile, Tile::Item(item) if item.photo.is_some()));
            let height = if has_photos {
                PHOTO_TILE_HEIGHT
            } else {
                TILE_HEIGHT
            };

            let cells = paged_cells(c, layout.tiles, height, tiles.len() + unloaded, &view, page);
            for (tile, cell) in cells
                .into_iter()
                .filter_map(|(place, cell)| Some((tiles.get(place)?, cell)))
            {
                match tile {
                    Tile::Up(open) => {
                        let above = open
                            .lineage()
                            .nth(1)
                            .filter(|above| above.levels().next().is_some());
                        show_category(
                            c,
                            cell,
                            open,
                            Icon::ArrowLeft,
                            TileView::Items {
                                tab,
                                category: above,
                                page: 0,
                            },
                        );
                    }
                    Tile::Category(inner) => {
                        let category = Some((*inner).clone());
                        show_category(
                            c,
                            cell,
                            inner,
                            Icon::FolderOpen,
                            TileView::Items {
                                tab,
                                category,
                                page: 0,
                            },
                        );
                    }
                    Tile::Item(item) => show_tile(c, cell, item),
                }
            }
        }
        TileView::Tabs { page } => {
            for (tab, cell) in paged_cells(c, layout.tiles, TILE_HEIGHT, tabs.len(), &view, page) {
                c.button_for(
                    cell,
                    Button::new(tabs[tab].name),
                    Message::Page(TileView::tab(tab)),
                );
            }
        }
    }
}

fn show_category(
    c: &mut Canvas<'_>,
    rect: Rect,
    category: &Category,
    icon: Icon,
    target: TileView,
) {
    let name = category.levels().last().unwrap_or_default();
    let ink = c.card(rect, name, ButtonKind::Inactive, Message::Page(target));

    let inner = rect.shrink(SPACE_S);
    let picture = Rect::from_min_size(inner.min, vec2(PICTURE_SIZE, PICTURE_SIZE));
    c.draw_icon(picture, icon, 26.0, ink);
    show_name(c, inner.with_min_y(picture.bottom() + 2.0), name);
}

fn show_name(c: &mut Canvas<'_>, rect: Rect, name: &str) {
    c.draw_decorative_text(
        rect,
        Align2::LEFT_BOTTOM,
        name,
        &theme::bold_font(16.0),
        c.palette.text,
        2,
    );
}

/// Returns how many cells of at least this size fit.
pub fn fitting(available: f32, least: f32) -> usize {
    ((available + SPACE_S) / (least + SPACE_S)).max(1.0) as usize
}

/// Draws the tabs that fit, followed by buttons for all tabs, a custom amount and the keypad.
fn show_tab_row(c: &mut Canvas<'_>, rect: Rect, tabs: &[TileTab<'_>], view: &TileView) {
    let show_tab = |c: &mut Canvas<'_>, place, label: &str, is_selected, target| {
        let button = Button::new(label).small();
        c.button_for(
            place,
            button.kind(ButtonKind::Selected.when(is_selected)),
            Message::Page(target),
        );
    };

    let (rest, keypad) = split_right(rect, SMALL_BUTTON_WIDTH);
    show_tab(
        c,
        keypad,
        c.localize("keypad"),
        *view == TileView::Keypad,
        TileView::Keypad,
    );

    let (mut rest, custom) = split_right(rest, CUSTOM_AMOUNT_WIDTH);
    c.button_for(
        custom,
        c.labeled("action-custom-amount").small(),
        Message::Do(Action::CustomAmount),
    );

    if tabs.len() > fitting(rest.width(), TAB_WIDTH) {
        let all;
        (rest, all) = split_right(rest, SMALL_BUTTON_WIDTH);
        let is_selected = matches!(view, TileView::Tabs { .. });
        show_tab(
            c,
            all,
            c.localize("tiles-all"),
            is_selected,
            TileView::Tabs { page: 0 },
        );
    }

    let count = fitting(rest.width(), TAB_WIDTH);
    let chosen = match view {
        TileView::Items { tab, .. } => Some(*tab),
        TileView::Tabs { .. } | TileView::Keypad => None,
    };
    for (place, cell) in grid_cells(rest, count, 1).enumerate().take(tabs.len()) {
        // A tab that was chosen from the list takes the last place.
        let tab = chosen
            .filter(|tab| place + 1 == count && *tab > place)
            .unwrap_or(place);
        show_tab(
            c,
            cell,
            tabs[tab].name,
            chosen == Some(tab),
            TileView::tab(tab),
        );
    }
}

/// Returns the index and the cell of each entry on a page. If there are several pages, the last cell holds the
/// page number and the buttons that turn the page.
fn paged_cells(
    c: &mut Canvas<'_>,
    rect: Rect,
    height: f32,
    count: usize,
    view: &TileView,
    page: usize,
) -> Vec<(usize, Rect)> {
    let columns = fitting(rect.width(), TILE_WIDTH);
    let rows = fitting(rect.height(), height);
    let mut cells = Vec::from_iter(grid_cells(rect, columns.max(2), rows));
    if count <= cells.len() {
        return (0..count).zip(cells).collect();
    }

    let Some(pager) = cells.pop() else {
        return Vec::new();
    };
    let pages = count.div_ceil(cells.len());
    let page = page.min(pages - 1);

    let (label, buttons) = cut_top(pager, 28.0);
    let text = t!(c, "tiles-page", page = (page + 1), pages = pages);
    c.draw_label(
        label,
        Align2::CENTER_CENTER,
        &text,
        theme::small_bold(),
        c.palette.text_muted,
    );

    let turns = [
        ("tiles-previous-page", Icon::ChevronLeft, pages - 1),
        ("tiles-next-page", Icon::ChevronRight, 1),
    ];
    for (cell, (name, icon, step)) in grid_cells(buttons, 2, 1).zip(turns) {
        c.icon_button(
            cell,
            name,
            icon,
            Message::Page(view.with_page((page + step) % pages)),
        );
    }

    (page * cells.len()..count).zip(cells).collect()
}

fn show_tile(c: &mut Canvas<'_>, rect: Rect, item: &ItemMatch) {
    c.card(
        rect,
        &item.description,
        ButtonKind::Plain,
        Message::Sell(item.code.clone()),
    );

    let inner = rect.shrink(SPACE_S);
    let side = if rect.height() < PHOTO_TILE_HEIGHT {
        PICTURE_SIZE
    } else {
        (inner.height() - NAME_HEIGHT).min(inner.width() * 0.6)
    };
    let picture = Rect::from_min_size(inner.min, vec2(side, side));
    if !item
        .photo
        .is_some_and(|digest| c.draw_photo(picture, digest))
    {
        c.draw_item_image(picture, &item.description, &item.department);
    }

    let price = if item.is_open_price {
        String::new()
    } else {
        api::format_unit_price(item.unit_price, item.unit, c.locale())
    };
    // A large picture leaves a narrow column, so the unit may need a row of its own.
    let rows = if side > PICTURE_SIZE { 2 } else { 1 };
    let beside = top_strip(inner, 22.0 * rows as f32).with_min_x(picture.right() + SPACE_XS);
    let font = theme::small_bold();
    c.draw_decorative_text(
        beside,
        Align2::RIGHT_TOP,
        &price,
        &font,
        c.palette.text_muted,
        rows,
    );

    show_name(
        c,
        inner.with_min_y(picture.bottom() + 2.0),
        &item.description,
    );
}
