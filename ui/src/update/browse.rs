//! Loads the tiles, the products of the open category, their photos, and grids of variants.

use std::collections::btree_map::Entry;

use api::{LaneProblem, Query, QueryReply, RequestId};
use catalog::{PhotoDigest, ProductId};
use model::RefusedScan;

use super::{enter, lists, refused_scans};
use crate::panel::{ItemPurpose, Panel, VariantPanel};
use crate::state::{Model, RETRY_DELAY_MS};
use crate::tiles::Shelf;

/// The number of photos that are kept. That is several pages of tiles.
const PHOTOS_MAX: usize = 240;

/// Requests whatever the tiles on screen lack.
pub(super) fn load(model: &mut Model) {
    if model.disconnected {
        return;
    }

    // A large import changes the items many times per second.
    if model.clock_ms >= model.tiles_refresh_at_ms
        && let Some(book) = model.tiles_version_to_load()
    {
        model.tiles_version = Some(book);
        model.tiles_refresh_at_ms = model.clock_ms + RETRY_DELAY_MS;
        model.send_query(Query::Tiles);
    }

    let Some((category, wanted)) = model.wanted_products() else {
        return;
    };
    let mut shelf = match model.shelf.take() {
        Some(shelf) if shelf.category == category => shelf,
        _ => Shelf::new(category.clone()),
    };
    if shelf.ticket.is_none()
        && let Some(start) = shelf.next_start.filter(|start| *start < wanted)
    {
        shelf.ticket = Some(model.send_query(Query::Browse { category, start }));
    }
    model.shelf = Some(shelf);
}

pub(super) fn load_photo(model: &mut Model, digest: PhotoDigest) {
    if model.photos.len() >= PHOTOS_MAX {
        model.photos.clear();
    }
    if let Entry::Vacant(entry) = model.photos.entry(digest) {
        entry.insert(None);
        model.send_query(Query::Photo { digest });
    }
}

/// Handles the reply to any of this module's queries. Returns whether it was one of those.
pub(super) fn handle_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    if let Some(shelf) = model
        .shelf
        .as_mut()
        .filter(|shelf| shelf.ticket == Some(ticket))
    {
        shelf.ticket = None;
        let start = shelf.next_start.take();
        if let (Ok(QueryReply::Browse(page)), Some(start)) = (reply, start) {
            shelf.add(start, page);
        }
        return true;
    }

    match reply {
        Ok(QueryReply::Tiles(tiles)) => {
            model.tiles.clone_from(tiles);
            // A photo that the lane did not have may have arrived since.
            model.photos.retain(|_, file| file.is_some());
            if let Some(shelf) = &mut model.shelf {
                shelf.next_start = Some(0);
                shelf.ticket = None;
            }
        }
        Ok(QueryReply::Photo(Some(file))) => {
            drop(model.photos.insert(file.digest(), Some(file.clone())))
        }
        _ => return fill_grid(model, ticket, reply),
    }
    true
}

/// Shows a product's variants, for the same purpose as the search that was open.
pub(super) fn open_variants(
    model: &mut Model,
    name: String,
    code: String,
    product: ProductId,
    quantity: Option<String>,
) {
    let purpose = lists::item_purpose(model);
    // Going back would otherwise return to a search without its text.
    model.close_item_search();

    let ticket = Some(model.send_query(Query::Variants { product }));
    let panel = VariantPanel {
        name,
        code,
        purpose,
        quantity,
        ticket,
        ..VariantPanel::default()
    };
    model.open_panel(Panel::Variants(Box::new(panel)));
}

/// Handles the two replies that fill a grid: its variants, and then their stock in other stores.
fn fill_grid(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    let is_waiting =
        |panel: &Panel| matches!(panel, Panel::Variants(grid) if grid.ticket == Some(ticket));
    let Some(index) = model.panels.iter().position(is_waiting) else {
        return false;
    };
    let is_in_chain = model.view.iter().any(|view| view.status.hq.configured);
    let next = match reply {
        Ok(QueryReply::Variants(grid)) if is_in_chain => {
            let codes = grid
                .cells()
                .flatten()
                .map(|item| item.code.clone())
                .collect();
            Some(model.send_query(Query::OtherStock { codes }))
        }
        _ => None,
    };

    let Panel::Variants(panel) = &mut model.panels[index] else {
        unreachable!("the panel was just matched");
    };
    panel.ticket = next;
    match reply {
        Ok(QueryReply::Variants(grid)) => panel.grid.clone_from(grid),
        Ok(QueryReply::OtherStock(levels)) => {
            let codes = panel.grid.cells().flatten().map(|item| item.code.clone());
            let known = codes
                .zip(levels)
                .filter_map(|(code, milli)| Some((code, (*milli)?)));
            panel.elsewhere_milli = known.collect();
        }
        Err(problem) if panel.grid.rows.is_empty() => {
            model.panels.remove(index);
            model.show_problem(problem);
        }
        _ => {}
    }
    true
}

/// Sells the variant in the cell with this index, or checks its price.
pub(super) fn pick_variant(model: &mut Model, panel: &VariantPanel, cell: usize) {
    if let Some(Some(item)) = panel.grid.cells().nth(cell) {
        enter::use_item(model, item.code.clone(), panel.quantity.clone());
    }
}

/// Lists the product as not sold if the cashier has moved on without choosing its variant.
pub(super) fn abandon_variant(model: &mut Model) {
    let is_unfinished = |panel: &mut Panel| matches!(panel, Panel::Variants(grid) if grid.purpose == ItemPurpose::Sell);
    if let Some(Panel::Variants(panel)) = model.panels.pop_if(is_unfinished) {
        let scan = RefusedScan {
            reason: t!(model, "refused-scan-no-variant", item = panel.name),
            code: panel.code,
            is_unknown: false,
            lacks_variant: true,
        };
        refused_scans::record(model, scan);
    }
}
