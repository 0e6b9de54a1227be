//! What the lane answers to questions, as rows, texts and words.

use std::collections::BTreeMap;

use api::{CustomerFound, ItemFound, Problem, PurchaseSummary, QueryReply, SlipFound, Ticket};
use catalog::CustomerField;
use sale::{Command, PriceCheck, PromotionVerdict};

use super::{enter, first_run, lists, notify, open, send, sound, tell};
use crate::message::Sound;
use crate::model::{FOUND_MAX, Model, NoticeKind};
use crate::numbers::{amount, total};
use crate::panel::{ListOf, ListRow, Listing, Panel, Pick, Returning};
use crate::words::fill;

/// Items whose unit needs no word.
const WHOLE_MILLI: i64 = 1000;

pub(super) fn take(model: &mut Model, ticket: Ticket, reply: Result<QueryReply, Problem>) {
    let is_awaited = model
        .awaited
        .take_if(|awaited| *awaited == ticket)
        .is_some();
    match reply {
        Err(problem) => failed(model, ticket, is_awaited, &problem),
        Ok(QueryReply::Items(found)) => fill_list(model, ticket, found, |_, item| self::item(item)),
        Ok(QueryReply::Tiles(items)) => tiles(model, items),
        Ok(QueryReply::Customers(found)) => {
            fill_list(model, ticket, found, customer);
        }
        Ok(QueryReply::Slips(found)) if found.is_empty() => {
            let is_open = matches!(model.panels.last(), Some(Panel::List(list)) if list.of == ListOf::OpenSales);
            drop_list(model, ticket);
            tell(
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
        Ok(QueryReply::Slips(found)) => fill_list(model, ticket, found, slip),
        Ok(QueryReply::Purchases(found)) => fill_list(model, ticket, found, purchase),
        Ok(QueryReply::Why(found)) => fill_list(model, ticket, found, why),
        Ok(QueryReply::Exceptions(found)) => {
            fill_list(model, ticket, found, |_, open| exception(open));
        }
        Ok(QueryReply::Customer(known)) => model.customer = Some(known),
        Ok(QueryReply::Receipt(found)) if is_awaited => {
            model.panels.clear();
            open(model, Panel::Receipt(Box::new(Returning::new(*found))));
        }
        Ok(QueryReply::Price(check)) if is_awaited => price(model, &check),
        Ok(QueryReply::Report(text)) if is_awaited => {
            let title = "do-report-x";
            open(model, Panel::Text { title, text });
        }
        Ok(QueryReply::GiftCard { holds, .. }) => {
            let holds = total(holds, model.language());
            tell(model, "told-gift-card", &[("holds", &holds)], "");
        }
        Ok(reply) => outcome(model, ticket, reply),
    }
}

/// What became of something that the lane was asked to do.
fn outcome(model: &mut Model, ticket: Ticket, reply: QueryReply) {
    match reply {
        QueryReply::GoodsFiles(files) => {
            let rows = super::goods::file_rows(model, &files);
            fill_list(model, ticket, rows, |_, row| row);
        }
        QueryReply::Goods(goods) if goods.dry_run => {
            let rows = super::goods::preview_rows(model, &goods);
            fill_list(model, ticket, rows, |_, row| row);
        }
        QueryReply::Goods(goods) => {
            drop_list(model, ticket);
            tell(
                model,
                "told-imported",
                &[("count", &goods.items.to_string())],
                "",
            );
        }
        QueryReply::Printing => tell(model, "told-printing", &[], "told-printing-hint"),
        QueryReply::Emailing(to) => tell(model, "told-emailing", &[("address", &to)], ""),
        QueryReply::Sent(where_to) => notify(model, NoticeKind::Info, &where_to, ""),
        QueryReply::Asked(asked) => {
            if let Some(pending) = &mut model.pending {
                pending.id = Some(asked.id);
            }
        }
        QueryReply::Approved => tell(model, "told-approved", &[], ""),
        QueryReply::Invited {
            code,
            valid_minutes,
        } => {
            let minutes = valid_minutes.to_string();
            let about = fill(model.language(), "invited", &[("count", &minutes)]);
            open(model, Panel::Code { code, about });
        }
        QueryReply::SetUp { employee } => first_run::done(model, &employee),
        QueryReply::Joined => first_run::joined(model),
        QueryReply::Settled => tell(model, "told-done", &[], ""),
        QueryReply::Added => sell_named(model),
        QueryReply::Proved(_) => {
            model.locked = false;
            model.entry.clear();
        }
        _ => {}
    }
}

/// Goods that have just been named are what somebody wants to buy.
fn sell_named(model: &mut Model) {
    if let Some(code) = model.naming.take() {
        let quantity = None;
        send(model, Command::Scan { code, quantity });
    }
}

/// A question that nobody sees fails without a word, as does one about what is asked of others.
fn failed(model: &mut Model, ticket: Ticket, is_awaited: bool, problem: &Problem) {
    let was_listed = drop_list(model, ticket);
    if !is_awaited && !was_listed {
        return;
    }
    sound(model, Sound::Refused);
    first_run::failed(model);
    match problem {
        Problem::Refused { message, hint, .. } => notify(model, NoticeKind::Refused, message, hint),
        Problem::Stopped { message } | Problem::Unavailable { message } => {
            notify(model, NoticeKind::Failed, message, "");
        }
    }
}

/// Takes a list away that is not to be had.
fn drop_list(model: &mut Model, ticket: Ticket) -> bool {
    let before = model.panels.len();
    let is_its = |panel: &Panel| matches!(panel, Panel::List(list) if list.ticket == Some(ticket));
    model.panels.retain(|panel| !is_its(panel));
    before != model.panels.len()
}

fn fill_list<T>(
    model: &mut Model,
    ticket: Ticket,
    found: Vec<T>,
    row: impl Fn(&Model, T) -> ListRow,
) {
    let found = found.into_iter().take(FOUND_MAX);
    let mut rows: Vec<ListRow> = found.map(|found| row(model, found)).collect();
    let new_customer = lists::new_customer(model);
    let mut lists = model.panels.iter_mut().filter_map(|panel| match panel {
        Panel::List(list) => Some(list),
        _ => None,
    });
    let Some(list) = lists.find(|list| list.ticket == Some(ticket)) else {
        return;
    };
    if list.of == ListOf::Customers {
        rows.push(new_customer);
    }
    list.ticket = None;
    list.chosen = 0;
    let choices = rows
        .iter()
        .filter(|row| !matches!(row.pick, Pick::Do(_) | Pick::Nothing));
    let takes =
        list.takes_only && choices.count() == 1 && !matches!(rows[0].pick, Pick::OpenSale(_));
    list.takes_only = false;
    list.rows = rows;
    if takes {
        enter::pick(model, 0);
    } else {
        // More was typed since it was asked.
        lists::search(model);
    }
}

/// The row has the first words of the details; all of them are shown once it is chosen.
fn exception(open: api::OpenException) -> ListRow {
    const LETTERS_MAX: usize = 56;
    let mut beyond = open.about.char_indices().skip(LETTERS_MAX);
    let cut = beyond.find(|(_, letter)| *letter == ' ');
    ListRow {
        title: open.headline.clone(),
        detail: cut.map_or_else(
            || open.about.clone(),
            |(at, _)| format!("{}…", open.about[..at].trim_end_matches([',', '.', ':'])),
        ),
        amount: String::new(),
        pick: Pick::Settle(open),
    }
}

fn plain_row(title: String, amount: String) -> ListRow {
    ListRow {
        title,
        detail: String::new(),
        amount,
        pick: Pick::Nothing,
    }
}

fn item(item: ItemFound) -> ListRow {
    ListRow {
        title: item.description,
        detail: item.department,
        amount: item.price,
        pick: Pick::Sell(item.code),
    }
}

fn customer(model: &Model, found: CustomerFound) -> ListRow {
    let details = [
        CustomerField::Phone,
        CustomerField::Email,
        CustomerField::Tier,
    ];
    let details = details.map(|field| found.field(field).to_owned());
    let language = model.language();
    let saves = found.saves.map(|saves| {
        fill(
            language,
            "would-save",
            &[("amount", &total(saves, language))],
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
        pick: Pick::Customer(found.customer),
    }
}

fn slip(model: &Model, found: SlipFound) -> ListRow {
    let items = found.lines.to_string();
    let lines = fill(model.language(), "lines", &[("count", &items)]);
    let kind = match found.kind {
        Some(sale::DocumentKind::Quote) => Some(model.say("do-keep-quote")),
        Some(sale::DocumentKind::Order) => Some(model.say("do-keep-order")),
        None => found.open_at.as_ref().map(|at| {
            model.say(if at.is_reachable {
                "sale-at-work"
            } else {
                "sale-stranded"
            })
        }),
    };
    let time = found.opened_at.hour_minute();
    let parts = [
        kind,
        Some(lines.as_str()),
        Some(time.as_str()),
        found.first.as_deref(),
    ];
    let parts: Vec<&str> = parts.into_iter().flatten().collect();
    if let Some(at) = found.open_at {
        let paid = found.paid.map(|paid| {
            fill(
                model.language(),
                "sale-paid",
                &[("amount", &total(paid, model.language()))],
            )
        });
        return ListRow {
            title: at.lane_name.clone(),
            detail: parts.join(" · "),
            amount: paid.unwrap_or_default(),
            pick: Pick::OpenSale(at),
        };
    }
    ListRow {
        title: found.customer_name.unwrap_or_else(|| found.slip.clone()),
        detail: parts.join(" · "),
        amount: found
            .due
            .map_or(found.slip.clone(), |due| amount(due, model.language())),
        pick: Pick::Slip(found.slip),
    }
}

fn purchase(model: &Model, found: PurchaseSummary) -> ListRow {
    let day = model.language().day(&found.day.0);
    ListRow {
        title: format!("{day} {}", found.at.hour_minute()),
        detail: format!("{} · {}", found.receipt, found.lane_name),
        amount: amount(found.total, model.language()),
        pick: Pick::Receipt(found.receipt),
    }
}

/// A promotion, and what became of it in the names of goods and offers.
fn why(model: &Model, verdict: PromotionVerdict) -> ListRow {
    ListRow {
        detail: named(model, verdict.why.to_string()),
        title: verdict.name,
        amount: String::new(),
        pick: Pick::Nothing,
    }
}

/// Puts the names of goods in place of the numbers of their lines, which nobody sees.
fn named(model: &Model, words: String) -> String {
    let mut lines = model.lines();
    // The largest number first: `line 1` is a part of `line 12`.
    lines.sort_by_key(|line| std::cmp::Reverse(line.number));
    lines.iter().fold(words, |words, line| {
        words.replace(&format!("line {}", line.number), &line.description)
    })
}

/// What something costs, what is given off it, and what is there of it.
fn price(model: &mut Model, check: &PriceCheck) {
    let language = model.language();
    let code = check
        .lines
        .first()
        .map_or_else(|| check.item.to_string(), |line| line.code.clone());
    let unit = api::price_with_unit(check.unit_price, check.quantity.unit());
    let mut rows = vec![ListRow {
        title: check.description.clone(),
        detail: language.decimal(&unit),
        amount: total(check.total, language),
        pick: Pick::Sell(code),
    }];
    let offers = check.totals.promotions.iter();
    rows.extend(offers.map(|offer| plain_row(offer.name.clone(), amount(-offer.amount, language))));
    rows.extend(
        check
            .hints
            .iter()
            .map(|hint| plain_row(hint.to_string(), String::new())),
    );
    if let Some(milli) = check.stock_milli {
        let count = match milli % WHOLE_MILLI {
            0 => (milli / WHOLE_MILLI).to_string(),
            _ => language.decimal(&format!("{:.3}", milli as f64 / WHOLE_MILLI as f64)),
        };
        rows.push(plain_row(model.say("in-stock").to_owned(), count));
    }
    if let Some(years) = check.age_min {
        let words = fill(language, "from-age", &[("years", &years.to_string())]);
        rows.push(plain_row(words, String::new()));
    }
    model.panels.clear();
    open(
        model,
        Panel::List(Listing {
            rows,
            ..Listing::new(ListOf::Price)
        }),
    );
}

/// Sorts goods onto the pages of tiles, the department with the most of them first.
fn tiles(model: &mut Model, items: Vec<ItemFound>) {
    let mut pages: BTreeMap<String, Vec<ItemFound>> = BTreeMap::new();
    for item in items {
        pages.entry(item.department.clone()).or_default().push(item);
    }
    let mut pages: Vec<(String, Vec<ItemFound>)> = pages.into_iter().collect();
    pages.sort_by_key(|(_, items)| std::cmp::Reverse(items.len()));
    model.tiles = pages;
}
