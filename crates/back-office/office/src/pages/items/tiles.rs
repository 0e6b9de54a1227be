//! Arranges the tiles that sell an item with one touch at checkout.

use api::TileCatalog;
use catalog::{DepartmentId, Item, ItemId, Reference};
use maud::{Html, html};

use crate::widgets::icon;
use crate::{Cx, Icon, PageResult, SiteRecords, form, t};

/// Returns the chosen department, or the favorites, and the tiles that a register shows for it.
fn current(cx: &Cx, records: &SiteRecords) -> (DepartmentId, Vec<ItemId>) {
    let department = records.department(&cx.param("department").into());
    let key = department.map_or(TileCatalog::FAVORITES.into(), |it| it.id);
    let mut tiles = records
        .settings
        .tiles
        .get(&key)
        .cloned()
        .unwrap_or_else(|| {
            TileCatalog::default_tiles(
                records
                    .items
                    .values()
                    .map(|it| &**it)
                    .filter(|it| it.department == key),
            )
        });
    tiles.retain(|id| records.items.get(id).is_some_and(|item| !item.archived));
    (key, tiles)
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let url = cx.own_url();
    let (key, tiles) = current(cx, &records);
    let favorites = (TileCatalog::FAVORITES.to_owned(), t!(cx, "items-favorites"));

    let body = html! {
        .tabs {
            @for (id, name) in [favorites].into_iter().chain(super::department_options(&records)) {
                (cx.view_tab(("department", &id), &name, None, id == key.0))
            }
        }
        .card.pad {
            (form::post(&url, html! {
                (cx.hint("items-tiles-hint"))
                (super::picker(cx, "item", "items-search"))
                .row.wrap {
                    button.btn.go { (t!(cx, "items-tile-add")) }
                    @if records.settings.tiles.contains_key(&key) {
                        button.btn name="reset" value="yes" { (t!(cx, "items-tiles-reset")) }
                    }
                }
            }))
        }
        form.item-tiles method="post" action=(url) {
            (form::nonce())
            @for id in &tiles { (tile(cx, &records.items[id], &tiles)) }
        }
    };
    cx.page("items-tiles", body)
}

fn tile(cx: &Cx, item: &Item, all: &[ItemId]) -> Html {
    let buttons = [
        ("first", Icon::ChevronsLeft, "items-tile-first", all.first()),
        (
            "earlier",
            Icon::ChevronLeft,
            "items-tile-earlier",
            all.first(),
        ),
        ("later", Icon::ChevronRight, "items-tile-later", all.last()),
        ("remove", Icon::X, "items-remove", None),
    ];
    html! {
        .card role="group" aria-label=(item.description) {
            .row.between { (super::picture(cx, item)) span.soft { (cx.price(item.exact_price())) } }
            b.grow { (item.description) }
            .row {
                @for (name, symbol, label, end) in buttons {
                    button.btn.s name=(name) value=(item.id) title=(t!(cx, label)) aria-label=(t!(cx, label))
                        disabled[end == Some(&item.id)] { (icon(symbol)) }
                }
            }
        }
    }
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let (key, mut tiles) = current(cx, &records);

    let position = |name| Some((name, tiles.iter().position(|id| id.0 == cx.param(name))?));
    let buttons = ["first", "earlier", "later", "remove"];
    match buttons.into_iter().find_map(position) {
        Some(("first", at)) => tiles[..=at].rotate_right(1),
        Some(("earlier", at @ 1..)) => tiles.swap(at, at - 1),
        Some(("later", at)) if at + 1 < tiles.len() => tiles.swap(at, at + 1),
        Some(("remove", at)) => drop(tiles.remove(at)),
        None if cx.posted("item").is_some() && !cx.has("reset") => {
            let find = |text: &str| super::picked(cx, &records, text).filter(|item| !item.archived);
            let item = cx.read("item", "items-bad-pick", find);
            let id = item.map(|item| item.id.clone());
            tiles.extend(id.filter(|id| !tiles.contains(id)));
        }
        _ => {}
    }

    let codes = (!cx.has("reset")).then(|| tiles.into_iter().map(|id| id.0).collect());
    let command = admin::AdminCommand::SetTiles { page: key, codes };
    cx.save_form(command, &cx.own_url(), "items-tiles-saved", page)
}
