//! Draws a product's variants as a grid, such as its colors by its sizes, with their stock.

use api::ItemMatch;
use egui::{Align2, Rect};
use itertools::Itertools;

use super::canvas::{ButtonKind, Canvas};
use super::layout::{cut_top, grid_cells, left_strip, split_bottom, split_top, top_strip};
use super::panel::show_title;
use super::tiles::fitting;
use crate::commands::Action;
use crate::message::Message;
use crate::panel::VariantPanel;
use crate::theme::{self, SPACE_S, SPACE_XS};

const CELL_WIDTH_MIN: f32 = 72.0;
const CELL_HEIGHT: f32 = 76.0;
const LABEL_WIDTH: f32 = 104.0;
const PAGER_HEIGHT: f32 = 48.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect, panel: &VariantPanel) {
    let grid = &panel.grid;
    let mut body = show_title(c, rect, &panel.name);
    if grid.rows.is_empty() {
        let text = c.localize(if panel.ticket.is_some() {
            "looking"
        } else {
            "nothing-found"
        });
        c.draw_label(
            body,
            Align2::LEFT_TOP,
            text,
            theme::body_text(),
            c.palette.text_muted,
        );
        return;
    }

    // A row with more sizes than fit continues below.
    let has_labels = grid.rows.iter().any(|row| !row.label.is_empty());
    let indent = if has_labels {
        LABEL_WIDTH + SPACE_S
    } else {
        0.0
    };
    let columns = grid.columns.len();
    let per_strip =
        columns.div_ceil(columns.div_ceil(fitting(body.width() - indent, CELL_WIDTH_MIN)));
    let strips = (0..grid.rows.len())
        .cartesian_product((0..columns).step_by(per_strip))
        .collect_vec();

    if strips.len() > fitting(body.height(), CELL_HEIGHT) {
        let pager;
        (body, pager) = split_bottom(body, PAGER_HEIGHT);
        for (place, action) in grid_cells(pager, 2, 1).zip([Action::PageUp, Action::PageDown]) {
            c.action_icon(place, action);
        }
    }

    let selected_row = panel.selected.map_or(0, |cell| cell / columns);
    let last = strips
        .iter()
        .rposition(|(row, _)| *row == selected_row)
        .unwrap_or(0);
    let count = fitting(body.height(), CELL_HEIGHT);
    for &(row, first) in strips
        .iter()
        .skip((last + 1).saturating_sub(count))
        .take(count)
    {
        let strip;
        (strip, body) = split_top(body, CELL_HEIGHT);
        let label = &grid.rows[row].label;
        if has_labels && first == 0 {
            c.draw_paragraph(
                left_strip(strip, LABEL_WIDTH),
                Align2::LEFT_CENTER,
                label,
                theme::body_bold(),
                c.palette.text,
                3,
            );
        }

        let places = grid_cells(strip.with_min_x(strip.left() + indent), per_strip.max(3), 1);
        for (place, column) in places.zip(first..columns.min(first + per_strip)) {
            if let Some(item) = &grid.rows[row].cells[column] {
                show_cell(c, place, panel, item, row * columns + column);
            }
        }
    }
}

fn show_cell(c: &mut Canvas<'_>, rect: Rect, panel: &VariantPanel, item: &ItemMatch, cell: usize) {
    let grid = &panel.grid;
    let size = &grid.columns[cell % grid.columns.len()];
    let color = &grid.rows[cell / grid.columns.len()].label;
    let name = [color, size]
        .into_iter()
        .filter(|text| !text.is_empty())
        .join(", ");

    // The count may be wrong, so a variant that is out of stock can still be sold.
    let kind = match item.stock_milli {
        _ if panel.selected == Some(cell) => ButtonKind::Chosen,
        Some(milli) if milli <= 0 => ButtonKind::Inactive,
        _ => ButtonKind::Plain,
    };
    let ink = c.card(rect, &name, kind, Message::Pick(cell));

    let inner = rect.shrink(SPACE_XS);
    let (mut top, rest) = cut_top(inner, 28.0);
    if !c.model.by_touch {
        top.max.x = c
            .draw_shortcut_hint(rect, &(cell + 1).to_string(), c.palette.text_muted)
            .left();
    }
    c.draw_decorative_text(
        top,
        Align2::CENTER_CENTER,
        size,
        &theme::name_bold(),
        ink,
        1,
    );

    let count = |milli| c.locale().format_decimal(model::format_milli(milli));
    let here = item
        .stock_milli
        .map(|milli| t!(c, "variant-here", count = count(milli)));
    let elsewhere = panel
        .elsewhere_milli
        .get(&item.code)
        .filter(|milli| **milli > 0);
    let elsewhere = elsewhere.map(|milli| t!(c, "variant-elsewhere", count = count(*milli)));
    let has_own_price = grid
        .cells()
        .flatten()
        .any(|other| other.unit_price != item.unit_price);
    let price = has_own_price.then(|| c.locale().format_amount(item.unit_price));

    let mut place = top_strip(rest, rest.height() / 2.0);
    for text in [here, elsewhere, price].into_iter().flatten().take(2) {
        c.draw_label(
            place,
            Align2::CENTER_CENTER,
            &text,
            theme::small_text(),
            c.palette.text_muted,
        );
        place = place.translate(egui::vec2(0.0, place.height()));
    }
}
