//! Turns the lane's query replies into list rows, text panels and notices.

use std::collections::BTreeMap;

use api::{
    CustomerMatch, ItemMatch, LaneProblem, PurchaseSummary, QueryReply, RequestId,
    SuspendedSaleSummary,
};
use catalog::CustomerField;
use model::{Command, ItemCommand, PriceCheck, PromotionVerdict};

use super::{enter, first_run, lists, notify, open_panel, play_sound, send, show_info};
use crate::message::Sound;
use crate::numbers::{format_amount, format_total};
use crate::panel::{ListKind, ListPanel, ListRow, Panel, ReturnSelection, RowAction};
use crate::state::{Model, NoticeKind, SEARCH_RESULTS_MAX};
use crate::texts::localize_with_args;

/// One whole unit, in thousandths.
const WHOLE_MILLI: i64 = 1000;

pub(super) fn apply_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: Result<QueryReply, LaneProblem>,
) {
    let is_awaited = model
        .awaited_reply
        .take_if(|awaited| *awaited == ticket)
        .is_some();
    match reply {
        Err(problem) => handle_failure(model, ticket, is_awaited, &problem),
        Ok(QueryReply::Items(found)) => {
            fill_list(model, ticket, found, |_, item| self::item_row(item))
        }
        Ok(QueryReply::Tiles(items)) => set_tiles(model, items),
        Ok(QueryReply::Customers(found)) => {
            fill_list(model, ticket, found, customer_row);
        }
        Ok(QueryReply::SuspendedSales(found)) if found.is_empty() => {
            let is_open = matches!(model.panels.last(), Some(Panel::List(list)) if list.kind == ListKind::OpenSales);
            close_list(model, ticket);
            show_info(
                model,
                if is_open {
                    "told-no-open-sales"
                } else {
                    "told-no-slips"
                },
                &[],
                "",
            );
        }
        Ok(QueryReply::SuspendedSales(found)) => {
            fill_list(model, ticket, found, suspended_sale_row)
        }
        Ok(QueryReply::Purchases(found)) => fill_list(model, ticket, found, purchase_row),
        Ok(QueryReply::ExplainPrice(found)) => fill_list(model, ticket, found, promotion_row),
        Ok(QueryReply::Exceptions(found)) => {
            fill_list(model, ticket, found, |_, open| exception_row(open));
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
        Ok(QueryReply::Report(text)) if is_awaited => {
            let title = "do-report-x";
            open_panel(model, Panel::Text { title, text });
        }
        Ok(QueryReply::GiftCard { balance, .. }) => {
            let balance = format_total(balance, model.language());
            show_info(model, "told-gift-card", &[("holds", &balance)], "");
        }
        Ok(reply) => handle_outcome(model, ticket, reply),
    }
}

/// Handles the reply to a query that asked the lane to do something.
fn handle_outcome(model: &mut Model, ticket: RequestId, reply: QueryReply) {
    match reply {
        QueryReply::ItemFiles(files) => {
            let rows = super::item_import::file_rows(model, &files);
            fill_list(model, ticket, rows, |_, row| row);
        }
        QueryReply::ItemsImported(import) if import.dry_run => {
            let rows = super::item_import::preview_rows(model, &import);
            fill_list(model, ticket, rows, |_, row| row);
        }
        QueryReply::ItemsImported(import) => {
            close_list(model, ticket);
            show_info(
                model,
                "told-imported",
                &[("count", &import.items.to_string())],
                "",
            );
        }
        QueryReply::Printing => show_info(model, "told-printing", &[], "told-printing-hint"),
        QueryReply::Emailing(to) => show_info(model, "told-emailing", &[("address", &to)], ""),
        QueryReply::Redirected(where_to) => notify(model, NoticeKind::Info, &where_to, ""),
        QueryReply::ApprovalRequested(request) => {
            if let Some(pending) = &mut model.pending_approval {
                pending.id = Some(request.id);
            }
        }
        QueryReply::Approved => show_info(model, "told-approved", &[], ""),
        QueryReply::Invited {
            code,
            valid_minutes,
        } => {
            let minutes = valid_minutes.to_string();
            let explanation =
                localize_with_args(model.language(), "invited", &[("count", &minutes)]);
            open_panel(model, Panel::Code { code, explanation });
        }
        QueryReply::SetUp { employee } => first_run::finish_setup(model, &employee),
        QueryReply::Joined => first_run::finish_join(model),
        QueryReply::Settled => show_info(model, "told-done", &[], ""),
        QueryReply::Continued => show_info(model, "told-continued", &[], "told-continued-hint"),
        QueryReply::Added => sell_added_item(model),
        QueryReply::Unlocked(_) => {
            model.locked = false;
            model.entry.clear();
        }
        _ => {}
    }
}

/// Sells the item that was just added to the catalog.
fn sell_added_item(model: &mut Model) {
    if let Some(code) = model.new_item_code.take() {
        let quantity = None;
        send(model, Command::Item(ItemCommand::Scan { code, quantity }));
    }
}

/// Reports a failed query. Background queries and approval requests fail silently.
fn handle_failure(model: &mut Model, ticket: RequestId, is_awaited: bool, problem: &LaneProblem) {
    let was_listed = close_list(model, ticket);
    if !is_awaited && !was_listed {
        return;
    }
    play_sound(model, Sound::Refused);
    first_run::reopen_form(model);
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
    }
}

/// Builds the list row for an exception. The details are truncated, and the full text is shown when the row
/// is picked.
fn exception_row(open: api::OpenException) -> ListRow {
    const DETAIL_CHARS_MAX: usize = 56;
    let mut beyond = open.details.char_indices().skip(DETAIL_CHARS_MAX);
    let cut = beyond.find(|(_, letter)| *letter == ' ');
    ListRow {
        title: open.headline.clone(),
        detail: cut.map_or_else(
            || open.details.clone(),
            |(at, _)| format!("{}…", open.details[..at].trim_end_matches([',', '.', ':'])),
        ),
        amount: String::new(),
        action: RowAction::ResolveException(open),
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
    let language = model.language();
    let saves = found.savings.map(|saves| {
        localize_with_args(
            language,
            "would-save",
            &[("amount", &format_total(saves, language))],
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
    let lines = localize_with_args(model.language(), "lines", &[("count", &items)]);
    let kind = match found.kind {
        Some(model::DocumentKind::Quote) => Some(model.localize("do-keep-quote")),
        Some(model::DocumentKind::Order) => Some(model.localize("do-keep-order")),
        None => found.open_at.as_ref().map(|at| {
            model.localize(if at.is_reachable {
                "sale-at-work"
            } else {
                "sale-stranded"
            })
        }),
    };
    let time = found.opened_at.format_time();
    let parts = [
        kind,
        Some(lines.as_str()),
        Some(time.as_str()),
        found.first_item.as_deref(),
    ];
    let parts: Vec<&str> = parts.into_iter().flatten().collect();
    if let Some(at) = found.open_at {
        let paid = found.paid.map(|paid| {
            localize_with_args(
                model.language(),
                "sale-paid",
                &[("amount", &format_total(paid, model.language()))],
            )
        });
        return ListRow {
            title: at.lane_name.clone(),
            detail: parts.join(" · "),
            amount: paid.unwrap_or_default(),
            action: RowAction::OpenSale(at),
        };
    }
    ListRow {
        title: found.customer_name.unwrap_or_else(|| found.ticket.clone()),
        detail: parts.join(" · "),
        amount: found.due.map_or(found.ticket.clone(), |due| {
            format_amount(due, model.language())
        }),
        action: RowAction::Resume(found.ticket),
    }
}

fn purchase_row(model: &Model, found: PurchaseSummary) -> ListRow {
    let day = model.language().format_date(&found.day.to_string());
    ListRow {
        title: format!("{day} {}", found.at.format_time()),
        detail: format!("{} · {}", found.receipt, found.lane_name),
        amount: format_amount(found.total, model.language()),
        action: RowAction::Receipt(found.receipt),
    }
}

/// Builds a row that explains whether a promotion applied, using item and promotion names.
fn promotion_row(model: &Model, verdict: PromotionVerdict) -> ListRow {
    ListRow {
        detail: with_item_names(model, verdict.why.to_string()),
        title: verdict.name,
        amount: String::new(),
        action: RowAction::Nothing,
    }
}

/// Replaces the line numbers in `text` with item names, because the cashier never sees line numbers.
fn with_item_names(model: &Model, text: String) -> String {
    let mut lines = model.lines();
    // Replace the largest number first, because `line 1` is a prefix of `line 12`.
    lines.sort_by_key(|line| std::cmp::Reverse(line.number));
    lines.iter().fold(text, |text, line| {
        text.replace(&format!("line {}", line.number), &line.description)
    })
}

/// Shows a price check: the item's price, its discounts and its stock level.
fn show_price_check(model: &mut Model, check: &PriceCheck) {
    let language = model.language();
    let code = check
        .lines
        .first()
        .map_or_else(|| check.item.to_string(), |line| line.code.clone());
    let unit = api::format_unit_price(check.unit_price, check.quantity.unit());
    let mut rows = vec![ListRow {
        title: check.description.clone(),
        detail: language.format_decimal(&unit),
        amount: format_total(check.total, language),
        action: RowAction::Sell(code),
    }];
    let offers = check.totals.promotions.iter();
    rows.extend(
        offers.map(|offer| plain_row(offer.name.clone(), format_amount(-offer.amount, language))),
    );
    rows.extend(
        check
            .hints
            .iter()
            .map(|hint| plain_row(hint.to_string(), String::new())),
    );
    if let Some(milli) = check.stock_milli {
        let count = match milli % WHOLE_MILLI {
            0 => (milli / WHOLE_MILLI).to_string(),
            _ => language.format_decimal(&format!("{:.3}", milli as f64 / WHOLE_MILLI as f64)),
        };
        rows.push(plain_row(model.localize("in-stock").to_owned(), count));
    }
    if let Some(years) = check.age_min {
        let text = localize_with_args(language, "from-age", &[("years", &years.to_string())]);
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

/// Groups items into tile pages by department, largest department first.
fn set_tiles(model: &mut Model, items: Vec<ItemMatch>) {
    let mut pages: BTreeMap<String, Vec<ItemMatch>> = BTreeMap::new();
    for item in items {
        pages.entry(item.department.clone()).or_default().push(item);
    }
    let mut pages: Vec<(String, Vec<ItemMatch>)> = pages.into_iter().collect();
    pages.sort_by_key(|(_, items)| std::cmp::Reverse(items.len()));
    model.tiles = pages;
}
