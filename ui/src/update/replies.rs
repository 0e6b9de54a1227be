//! Turns the lane's query replies into list rows, text panels and notices.

use api::{
    CustomerMatch, ItemMatch, LaneProblem, PurchaseSummary, QueryReply, RequestId,
    SuspendedSaleSummary,
};
use catalog::{CustomerField, RecordId};
use itertools::Itertools;
use model::{CartCommand, Command, PriceCheck};

use super::{browse, enter, lists, lookups, values};
use crate::commands::Action;
use crate::numbers::format_amount;
use crate::panel::{ListKind, ListPanel, ListRow, Panel, RowAction};
use crate::registers::take_over_command;
use crate::state::{Model, NoticeKind, SEARCH_RESULTS_MAX};

pub(super) fn apply_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: Result<QueryReply, LaneProblem>,
) {
    let handlers = [
        super::sign_in::handle_reply,
        lookups::handle_reply,
        values::handle_reply,
        browse::handle_reply,
    ];
    if handlers.iter().any(|handle| handle(model, ticket, &reply)) {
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
            model.notify(NoticeKind::Info, &message, &hint);
        }
        // Background queries fail silently.
        Err(problem) => {
            if close_list(model, ticket) || is_awaited {
                model.hold_notice();
                model.show_problem(&problem);
            }
        }
        Ok(QueryReply::Products(found)) => fill_list(model, ticket, found, item_row),
        Ok(QueryReply::Customers(found)) => fill_list(model, ticket, found, customer_row),
        Ok(QueryReply::SuspendedSales(found) | QueryReply::OpenSales(found))
            if found.is_empty() =>
        {
            let id = match model.list() {
                Some(list) if list.kind == ListKind::OpenSales => "notice-no-open-sales",
                _ => "notice-no-held-sales",
            };
            close_list(model, ticket);
            model.inform(id);
        }
        Ok(QueryReply::SuspendedSales(found) | QueryReply::OpenSales(found)) => {
            fill_list(model, ticket, found, suspended_sale_row)
        }
        Ok(QueryReply::Purchases(found)) => fill_list(model, ticket, found, purchase_row),
        Ok(QueryReply::ExplainPrice(found)) => {
            fill_list(model, ticket, found.clone(), |model, verdict| ListRow {
                detail: crate::price_details::explain(model, &verdict.why, &found),
                title: verdict.name,
                ..ListRow::default()
            });
        }
        Ok(QueryReply::Customer(known)) => model.customer = Some(known),
        // Receipts that were scanned in a row all open, one on top of the other.
        Ok(QueryReply::Receipt(found)) => super::returns::open(model, *found),
        Ok(QueryReply::Price(check)) if is_awaited => show_price_check(model, &check),
        Ok(QueryReply::Print(_) | QueryReply::PrintReport(_)) => {
            model.show_info(model.localize("notice-printing"), "notice-printing-hint")
        }
        Ok(QueryReply::RedirectPrintJobs(where_to)) => {
            model.notify(NoticeKind::Info, &where_to, "")
        }
        Ok(_) => {}
    }
}

/// Closes the list that was waiting for the reply to this request. Returns whether such a list was open.
fn close_list(model: &mut Model, ticket: RequestId) -> bool {
    let is_waiting_list =
        |panel: &mut Panel| matches!(panel, Panel::List(list) if list.ticket == Some(ticket));
    model.panels.extract_if(.., is_waiting_list).count() > 0
}

fn fill_list<T>(
    model: &mut Model,
    ticket: RequestId,
    found: Vec<T>,
    row: impl Fn(&Model, T) -> ListRow,
) {
    let found = found.into_iter().take(SEARCH_RESULTS_MAX);
    let mut rows = found.map(|found| row(model, found)).collect_vec();
    let new_customer = ListRow {
        title: model.localize("action-new-customer").to_owned(),
        action: RowAction::Do(Action::NewCustomer),
        ..ListRow::default()
    };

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

    let choices = rows.iter().filter_map(|row| match &row.action {
        RowAction::Send(command) => Some(command.as_ref()),
        _ => None,
    });
    // Another register's sale is never taken over unasked.
    let auto_pick = list.auto_pick_single
        && matches!(Vec::from_iter(choices)[..], [only] if !matches!(only, Command::Cart(CartCommand::TakeOver { .. })));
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
            enter::submit(model);
        }
    }
}

fn plain_row(title: impl ToString, amount: String) -> ListRow {
    ListRow {
        title: title.to_string(),
        amount,
        ..ListRow::default()
    }
}

fn item_row(model: &Model, item: ItemMatch) -> ListRow {
    ListRow {
        action: match item.product {
            Some(product) => RowAction::Variants(item.code, product),
            None => RowAction::Sell(item.code),
        },
        title: item.description,
        detail: item.department,
        amount: api::format_unit_price(item.unit_price, item.unit, model.locale()),
    }
}

fn customer_row(model: &Model, found: CustomerMatch) -> ListRow {
    let details = [
        CustomerField::Phone,
        CustomerField::Email,
        CustomerField::Tier,
    ];
    let details = details.map(|field| found.field(field).to_owned());
    let saves = found
        .savings
        .map(|saves| t!(model, "would-save", amount = saves));
    let detail = saves
        .into_iter()
        .chain(details)
        .filter(|text| !text.is_empty())
        .join(" · ");

    ListRow {
        title: found.field(CustomerField::Name).to_owned(),
        detail,
        amount: found.customer.number().to_owned(),
        action: RowAction::Send(enter::set_customer(found.customer.exact_code().as_str()).into()),
    }
}

fn suspended_sale_row(model: &Model, found: SuspendedSaleSummary) -> ListRow {
    let lines = t!(model, "lines", count = found.lines);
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
    let shows_ticket = !found.ticket.is_empty();
    let is_named = found.open_at.is_none() && found.customer_name.is_some();
    let first_item = found.first_item.as_deref().filter(|_| is_named);
    let parts = [
        shows_ticket.then_some(found.ticket.as_str()),
        kind,
        Some(lines.as_str()),
        Some(time.as_str()),
        first_item,
    ];
    let parts = parts.into_iter().flatten().collect_vec();

    let total = found.due.map(|due| format_amount(due, model.locale()));
    let total = total.unwrap_or_default();
    if let Some(at) = found.open_at {
        let paid = found.paid.map(|paid| t!(model, "sale-paid", amount = paid));
        return ListRow {
            title: at.lane_name.clone(),
            detail: paid.as_deref().into_iter().chain(parts).join(" · "),
            amount: total,
            action: RowAction::Send(take_over_command(&at).into()),
        };
    }

    ListRow {
        title: found
            .customer_name
            .or(found.first_item.clone())
            .unwrap_or_else(|| found.ticket.clone()),
        detail: parts.join(" · "),
        amount: total,
        action: RowAction::Send(
            Command::Cart(CartCommand::Resume {
                ticket: found.ticket,
            })
            .into(),
        ),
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

/// Shows a price check: the item's price, its discounts and its stock level.
fn show_price_check(model: &mut Model, check: &PriceCheck) {
    let locale = model.locale();
    let (code, price) = match check.lines.first() {
        Some(line) => (line.code.clone(), line.exact_price()),
        None => (check.item.to_string(), check.unit_price.into()),
    };

    let mut rows = vec![ListRow {
        title: check.description.clone(),
        detail: api::format_unit_price(price, check.quantity.unit(), locale),
        amount: model.format_total(check.total),
        action: RowAction::Sell(code),
    }];
    for offer in &check.totals.promotions {
        rows.push(plain_row(&offer.name, format_amount(-offer.amount, locale)));
    }
    for hint in &check.hints {
        rows.push(plain_row(hint, String::new()));
    }

    let count = |milli| locale.format_decimal(model::format_milli(milli));
    if let Some(milli) = check.stock_milli {
        rows.push(plain_row(model.localize("in-stock"), count(milli)));
    }
    for store in &check.other_stores {
        let (id, age) = match store.age_s / 60 {
            0 => ("stock-age-now", 0),
            minutes @ 1..120 => ("stock-age-minutes", minutes),
            minutes => ("stock-age-hours", minutes / 60),
        };
        rows.push(ListRow {
            detail: t!(model, id, count = age),
            ..plain_row(&store.name, count(store.milli))
        });
    }

    if let Some(years) = check.age_min {
        let text = t!(model, "from-age", years = years);
        rows.push(plain_row(text, String::new()));
    }

    model.panels.clear();
    model.open_panel(Panel::List(ListPanel {
        rows,
        ..ListPanel::new(ListKind::Price)
    }));
}
