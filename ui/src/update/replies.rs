//! Turns the lane's query replies into list rows, text panels and notices.

use api::{
    CustomerMatch, ItemMatch, LaneProblem, PurchaseSummary, QueryReply, RequestId,
    SuspendedSaleSummary,
};
use catalog::CustomerField;
use model::{PriceCheck, PromotionVerdict};

use super::{enter, lists, notify, open_panel, play_sound, show_info};
use crate::message::Sound;
use crate::numbers::{format_amount, format_total};
use crate::panel::{ListKind, ListPanel, ListRow, Panel, ReturnSelection, RowAction};
use crate::state::{Model, NoticeKind, SEARCH_RESULTS_MAX};
use crate::texts::localize_with_args;

pub(super) fn apply_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: Result<QueryReply, LaneProblem>,
) {
    if super::sign_in::handle_reply(model, ticket, &reply) {
        return;
    }
    let is_awaited = model
        .awaited_reply
        .take_if(|awaited| *awaited == ticket)
        .is_some();
    match reply {
        // The list stays open, so that the cashier can still sign the customer up.
        Err(LaneProblem::Refused {
            refusal: model::Refusal::CustomersNotSynced,
            message,
            hint,
        }) => {
            fill_list(model, ticket, Vec::new(), customer_row);
            notify(model, NoticeKind::Info, &message, &hint);
        }
        Err(problem) => handle_failure(model, ticket, is_awaited, &problem),
        Ok(QueryReply::Items(found)) => {
            fill_list(model, ticket, found, |_, item| self::item_row(item))
        }
        Ok(QueryReply::Tiles(tiles)) => model.tiles = tiles,
        Ok(QueryReply::Customers(found)) => {
            fill_list(model, ticket, found, customer_row);
        }
        Ok(QueryReply::SuspendedSales(found)) if found.is_empty() => {
            let is_open = matches!(model.panels.last(), Some(Panel::List(list)) if list.kind == ListKind::OpenSales);
            close_list(model, ticket);
            show_info(
                model,
                if is_open {
                    "notice-no-open-sales"
                } else {
                    "notice-no-held-sales"
                },
                &[],
                "",
            );
        }
        Ok(QueryReply::SuspendedSales(found)) => {
            fill_list(model, ticket, found, suspended_sale_row)
        }
        Ok(QueryReply::Purchases(found)) => fill_list(model, ticket, found, purchase_row),
        Ok(QueryReply::ExplainPrice(found)) => {
            fill_list(model, ticket, found.clone(), |model, verdict| {
                promotion_row(model, verdict, &found)
            });
        }
        Ok(QueryReply::Customer(known)) => model.customer = Some(known),
        Ok(QueryReply::Receipt(found)) if is_awaited => {
            model.panels.clear();
            open_panel(
                model,
                Panel::Receipt(Box::new(ReturnSelection::new(*found))),
            );
        }
        Ok(QueryReply::Price(check)) if is_awaited => show_price_check(model, &check),
        Ok(reply) => handle_outcome(model, reply),
    }
}

/// Handles the reply to a query that asked the lane to do something.
fn handle_outcome(model: &mut Model, reply: QueryReply) {
    match reply {
        QueryReply::Printing => show_info(model, "notice-printing", &[], "notice-printing-hint"),
        QueryReply::Emailing(to) => show_info(model, "notice-emailing", &[("address", &to)], ""),
        QueryReply::Redirected(where_to) => notify(model, NoticeKind::Info, &where_to, ""),
        QueryReply::Devices(_) => {}
        _ => {}
    }
}

/// Reports a failed query. Background queries fail silently.
fn handle_failure(model: &mut Model, ticket: RequestId, is_awaited: bool, problem: &LaneProblem) {
    let was_listed = close_list(model, ticket);
    if !is_awaited && !was_listed {
        return;
    }
    play_sound(model, Sound::Refused);
    match problem {
        LaneProblem::Refused { message, hint, .. } => {
            notify(model, NoticeKind::Refused, message, hint)
        }
        LaneProblem::Stopped { message } | LaneProblem::Unavailable { message } => {
            notify(model, NoticeKind::Failed, message, "");
        }
    }
}

/// Closes the list that was waiting for the reply to this request. Returns whether such a list was open.
fn close_list(model: &mut Model, ticket: RequestId) -> bool {
    let before = model.panels.len();
    let is_waiting_list =
        |panel: &Panel| matches!(panel, Panel::List(list) if list.ticket == Some(ticket));
    model.panels.retain(|panel| !is_waiting_list(panel));
    before != model.panels.len()
}

fn fill_list<T>(
    model: &mut Model,
    ticket: RequestId,
    found: Vec<T>,
    row: impl Fn(&Model, T) -> ListRow,
) {
    let found = found.into_iter().take(SEARCH_RESULTS_MAX);
    let mut rows: Vec<ListRow> = found.map(|found| row(model, found)).collect();
    let new_customer = lists::new_customer_row(model);
    let mut lists = model.panels.iter_mut().filter_map(|panel| match panel {
        Panel::List(list) => Some(list),
        _ => None,
    });
    let Some(list) = lists.find(|list| list.ticket == Some(ticket)) else {
        return;
    };
    if list.kind == ListKind::Customers {
        rows.push(new_customer);
    }
    list.ticket = None;
    list.selected = 0;
    let choices = rows
        .iter()
        .filter(|row| !matches!(row.action, RowAction::Do(_) | RowAction::Nothing));
    let auto_pick = list.auto_pick_single
        && choices.count() == 1
        && !matches!(rows[0].action, RowAction::OpenSale(_));
    list.auto_pick_single = false;
    list.rows = rows;
    if auto_pick {
        enter::pick_option(model, 0);
    } else {
        // More text may have been typed since the query was sent.
        lists::send_search_query(model);
        if let Some(Panel::List(list)) = model.panels.last_mut()
            && std::mem::take(&mut list.picks_first)
        {
            enter::submit_to_item_search(model);
        }
    }
}

fn plain_row(title: String, amount: String) -> ListRow {
    ListRow {
        title,
        detail: String::new(),
        amount,
        action: RowAction::Nothing,
    }
}

fn item_row(item: ItemMatch) -> ListRow {
    ListRow {
        title: item.description,
        detail: item.department,
        amount: item.price,
        action: RowAction::Sell(item.code),
    }
}

fn customer_row(model: &Model, found: CustomerMatch) -> ListRow {
    let details = [
        CustomerField::Phone,
        CustomerField::Email,
        CustomerField::Tier,
    ];
    let details = details.map(|field| found.field(field).to_owned());
    let locale = model.locale();
    let saves = found.savings.map(|saves| {
        localize_with_args(
            locale,
            "would-save",
            &[("amount", &format_total(saves, locale))],
        )
    });
    let details: Vec<String> = saves
        .into_iter()
        .chain(details)
        .filter(|text| !text.is_empty())
        .collect();
    ListRow {
        title: found.field(CustomerField::Name).to_owned(),
        detail: details.join(" · "),
        amount: found.customer.to_string(),
        action: RowAction::Customer(found.customer),
    }
}

fn suspended_sale_row(model: &Model, found: SuspendedSaleSummary) -> ListRow {
    let items = found.lines.to_string();
    let lines = localize_with_args(model.locale(), "lines", &[("count", &items)]);
    let kind = match found.kind {
        Some(model::DocumentKind::Quote) => Some(model.localize("action-save-quote")),
        Some(model::DocumentKind::Order) => Some(model.localize("action-save-order")),
        None => found.open_at.as_ref().map(|at| {
            model.localize(if at.is_reachable {
                "sale-at-work"
            } else {
                "sale-stranded"
            })
        }),
    };
    let time = model.locale().format_time(found.opened_at);
    let parts = [
        found
            .customer_name
            .as_ref()
            .map(|_| found.ticket.as_str())
            .filter(|ticket| !ticket.is_empty()),
        kind,
        Some(lines.as_str()),
        Some(time.as_str()),
        found.first_item.as_deref(),
    ];
    let parts: Vec<&str> = parts.into_iter().flatten().collect();
    let total = found.due.map(|due| format_amount(due, model.locale()));
    let total = total.unwrap_or_default();
    if let Some(at) = found.open_at {
        let paid = found.paid.map(|paid| {
            localize_with_args(
                model.locale(),
                "sale-paid",
                &[("amount", &format_total(paid, model.locale()))],
            )
        });
        return ListRow {
            title: at.lane_name.clone(),
            detail: Vec::from_iter(paid.as_deref().into_iter().chain(parts)).join(" · "),
            amount: total,
            action: RowAction::OpenSale(at),
        };
    }
    ListRow {
        title: found.customer_name.unwrap_or_else(|| found.ticket.clone()),
        detail: parts.join(" · "),
        amount: total,
        action: RowAction::Resume(found.ticket),
    }
}

fn purchase_row(model: &Model, found: PurchaseSummary) -> ListRow {
    let day = model.locale().format_date(found.day);
    let place = found.other_store.as_ref().unwrap_or(&found.lane_name);
    ListRow {
        title: format!("{day} {}", model.locale().format_time(found.at)),
        detail: format!("{} · {place}", found.receipt),
        amount: format_amount(found.total, model.locale()),
        action: match found.other_store {
            None => RowAction::Receipt(found.receipt),
            Some(_) => RowAction::Nothing,
        },
    }
}

/// Builds a row that explains whether a promotion applied, using item and promotion names.
fn promotion_row(model: &Model, verdict: PromotionVerdict, all: &[PromotionVerdict]) -> ListRow {
    ListRow {
        detail: crate::price_details::explain(model, &verdict.why, all),
        title: verdict.name,
        amount: String::new(),
        action: RowAction::Nothing,
    }
}

/// Shows a price check: the item's price, its discounts and its stock level.
fn show_price_check(model: &mut Model, check: &PriceCheck) {
    let locale = model.locale();
    let code = check
        .lines
        .first()
        .map_or_else(|| check.item.to_string(), |line| line.code.clone());
    let price = check
        .lines
        .first()
        .map_or(check.unit_price.into(), |line| line.exact_price());
    let unit = api::format_unit_price(price, check.quantity.unit());
    let mut rows = vec![ListRow {
        title: check.description.clone(),
        detail: locale.format_decimal(unit),
        amount: format_total(check.total, locale),
        action: RowAction::Sell(code),
    }];
    let offers = check.totals.promotions.iter();
    rows.extend(
        offers.map(|offer| plain_row(offer.name.clone(), format_amount(-offer.amount, locale))),
    );
    rows.extend(
        check
            .hints
            .iter()
            .map(|hint| plain_row(hint.to_string(), String::new())),
    );
    let count = |milli| locale.format_decimal(model::format_milli(milli));
    if let Some(milli) = check.stock_milli {
        rows.push(plain_row(
            model.localize("in-stock").to_owned(),
            count(milli),
        ));
    }
    for store in &check.other_stores {
        let (id, age) = match store.age_s / 60 {
            0 => ("stock-age-now", 0),
            minutes @ 1..120 => ("stock-age-minutes", minutes),
            minutes => ("stock-age-hours", minutes / 60),
        };
        rows.push(ListRow {
            detail: localize_with_args(locale, id, &[("count", &age.to_string())]),
            ..plain_row(store.name.clone(), count(store.milli))
        });
    }
    if let Some(years) = check.age_min {
        let text = localize_with_args(locale, "from-age", &[("years", &years.to_string())]);
        rows.push(plain_row(text, String::new()));
    }
    model.panels.clear();
    open_panel(
        model,
        Panel::List(ListPanel {
            rows,
            ..ListPanel::new(ListKind::Price)
        }),
    );
}
