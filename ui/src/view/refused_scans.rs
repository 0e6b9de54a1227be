//! Draws the sale's refused scans. Items that must not be sold come before unknown codes, so that typos cannot
//! hide a recall. If the scans do not fit, a button pages through them.

use egui::{Align2, Rect, vec2};
use model::RefusedScan;

use super::canvas::{Button, Canvas};
use super::layout::{cut_top, grid_cells, split_bottom, split_right};
use crate::message::Message;
use crate::state::Model;
use crate::theme::{self, SPACE_S, SPACE_XS};

const ROW_HEIGHT: f32 = 76.0;
const ROWS_MAX: usize = 3;
const KEY_WIDTH: f32 = 92.0;
const PAGER_HEIGHT: f32 = 44.0;

/// Returns the scans on the current page.
fn current_page(model: &Model, per_page: usize) -> Vec<&RefusedScan> {
    let mut scans = Vec::from_iter(model.refused_scans().iter().rev());
    scans.sort_by_key(|scan| scan.is_unknown);

    let mut pages = scans.chunks(per_page.max(1));
    let page = model.payment.refused_page % pages.len().max(1);
    pages.nth(page).unwrap_or_default().to_vec()
}

fn show_pager(c: &mut Canvas<'_>, rect: Rect, shown: usize) {
    let hidden = c.model.refused_scans().len() - shown;
    let label = t!(c, "refused-scans-more", count = hidden);
    c.button_for(rect, Button::new(&label).small(), Message::NextRefusedPage);
}

fn title(c: &Canvas<'_>, scan: &RefusedScan) -> String {
    if scan.lacks_variant {
        return c.localize("not-sold-variant").to_owned();
    }

    let id = if scan.code.is_empty() {
        "not-recognized"
    } else if scan.is_unknown {
        "not-found-title"
    } else {
        "not-sold-title"
    };
    t!(c, id, code = scan.code)
}

/// Draws the scans at the bottom of the cart's lines. Returns the y coordinate of their top edge.
pub fn show(c: &mut Canvas<'_>, rect: Rect) -> f32 {
    let count = c.model.refused_scans().len();
    let fit = |height: f32| ((height / ROW_HEIGHT) as usize).clamp(1, ROWS_MAX);
    let is_paged = count > fit(rect.height());
    let per_page = if is_paged {
        fit(rect.height() - PAGER_HEIGHT - SPACE_S)
    } else {
        count
    };
    let page = current_page(c.model, per_page);

    let mut bottom = rect.bottom();
    if is_paged {
        let (rest, pager) = split_bottom(rect, PAGER_HEIGHT);
        show_pager(c, pager.translate(vec2(0.0, -SPACE_XS)), page.len());
        bottom = rest.bottom();
    }

    for scan in page {
        show_row(
            c,
            rect.with_min_y(bottom - ROW_HEIGHT)
                .with_max_y(bottom - 3.0),
            scan,
        );
        bottom -= ROW_HEIGHT;
    }
    bottom
}

fn show_row(c: &mut Canvas<'_>, rect: Rect, scan: &RefusedScan) {
    c.fill_rect(rect, theme::CORNER_RADIUS_SMALL, c.palette.stop);

    let code = || scan.code.clone();
    let mut keys = Vec::new();
    if scan.is_unknown {
        keys.push(("action-custom-amount", Message::CustomAmount(code())));
        keys.push(("action-add-item", Message::AddItem(code())));
    }
    keys.push(("put-away", Message::Dismiss(code())));

    let inner = rect.shrink2(vec2(SPACE_S, 5.0));
    let (words, side) = split_right(inner, KEY_WIDTH * keys.len() as f32);
    let (above, below) = cut_top(words, 22.0);
    let ink = c.palette.on_stop;
    let font = theme::body_bold();

    if scan.is_unknown {
        c.draw_paragraph(words, Align2::LEFT_CENTER, &title(c, scan), font, ink, 3);
    } else {
        c.draw_text_left(above, &title(c, scan), font, ink);
        c.draw_paragraph(
            below,
            Align2::LEFT_CENTER,
            &scan.reason,
            theme::small_text(),
            ink,
            2,
        );
    }

    for (place, (id, message)) in grid_cells(side, keys.len(), 1).zip(keys) {
        c.button_for(place, c.labeled(id).small(), message);
    }
}
