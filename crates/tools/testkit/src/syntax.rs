//! A compact text syntax for commands and events in tests.
//!
//! Examples of commands:
//!
//! - Signing in: `in 101 7391`, `out`, `lock`, `manager 103 7391` (manager access), `manager off`.
//! - Approval: `102: price 2 0.99` is approved by employee 102, and `102?: z` is approved without a reason.
//! - Items: `open b-9`, `scan 4011 x 0.455`, `sell gift x 2 at 4.50`, `sell phone no SN-1`, `age 21`,
//!   `born 1999-12-31`.
//! - Lines: `line 2 x 3`, `line 2 x 3 why`, `void 2`, `void sale`, `price 2 0.99`, `tax 1 food why`,
//!   `note 1 gift`, `note gift`.
//! - Discounts: `off 10% why`, `off 1 0.50 why` (on line 1), `on 1` (removes discount 1), `coupon SPRING`,
//!   `uncoupon 1`, `quote account`, `quote`.
//! - Payment: `cash`, `cash 20`, `with voucher V1 5`, `with gift-card G-1`, `with account`, `pay account 5`,
//!   `untender 1`, `take back` (cancels all tenders), `risk cash`.
//! - Cards: `with card`, `with card 5 tip 1`, `cancel card`, `leave card why` (defers the request).
//! - Suspending: `suspend`, `keep quote 2026-12-24`, `keep order`, `resume S3-1`, `take over 2`.
//! - Returns: `return 3-000001 1 x 2` (two units of line 1), `return 3-000001 1 no SN-1`,
//!   `return 3-000001 1 x 2 damaged` (not restocked), `void receipt 3-000001 why`, `otherwise why` (overrides the refund method).
//! - Returns without a receipt: `back yogurt x 2 by ID-7 damaged why sour`, with `at` and `no` as for `sell`.
//! - Drawer: `drawer 100`, `assign 102`, `no sale why`, `drop 50`, `drop 50 EUR`, `pay in 5 why`,
//!   `pay out 5 why`, `move 5 safe bank why`, `safe 300`, `count 20x3 0.25x4 EUR:10x1 stays 50`.
//! - Business day: `open day`, `close day`, `close store 2026-11-26`, `z`.
//! - Stock: `stock receive yogurt x 10 D-1`, `stock count yogurt x 8`, `stock adjust yogurt x -2 broken`,
//!   `stock request yogurt x 2 north`, `stock ship yogurt x 2 north`.
//! - Customers: `customer 700`, `no customer`, `new customer name=Ada_King phone=555-0101`,
//!   `new customer K-9 name=Ada`, `edit customer 700 phone= tier=gold`, `merge 701 into 700 why`,
//!   `forget 700 why`.
//! - Training mode: `train`, `train off`.
//!
//! The card terminal's responses are `terminal approves`, `terminal approves 3` (3.00 in total), `terminal
//! tips 1`, `terminal declines`, `terminal fails` (unreachable),
//! `terminal doubts` (unknown outcome) and `terminal stores` (an offline
//! approval). Append `#2` to respond to request 2 instead of the latest one.
//!
//! For an in-memory lane, `cut off` disconnects it from the store and `together` reconnects it.

use std::collections::{BTreeMap, VecDeque};

use catalog::CustomerField;
use itertools::Itertools;
use model::commands::{approved, at_risk, tender, void_cart};
use model::{
    CardApproval, CardEvent, CardOperation, CardResponse, CartEvent, Command, CountedCash,
    CustomerEvent, DeclineCause, DiscountValue, DrawerCommand, DrawerEvent, EnteredStockLine,
    Event, PaymentMethod, Register, SaleEvent, SessionEvent, StockCommand, StockEvent,
    StockOperation, StockTransferAction, TrainingEvent,
};
use money::{Currency, Money};
use serde_json::{Value, json};

/// Parses a terminal response to the latest request, or to the request named with `#`.
pub fn parse_terminal_response(register: &Register, text: &str) -> (u64, CardResponse) {
    let words = text.split_whitespace().collect_vec();
    let named = words.iter().find_map(|word| word.strip_prefix('#'));
    let number = named.map(|number| number.parse().unwrap());
    let number = number.unwrap_or(register.cards.last_number);
    let requested = register.cards.pending_request(number);
    let requested = requested.map_or(Money::zero(Currency::USD), |open| {
        open.request.operation.amount()
    });
    let amount = |text: &&str| Money::parse(text, Currency::USD).unwrap();
    let argument = words.get(1).filter(|word| !word.starts_with('#'));
    let reason = "the terminal says so".to_owned();
    match words[0] {
        "declines" => {
            return (
                number,
                CardResponse::Declined {
                    reason,
                    cause: DeclineCause::Issuer,
                },
            );
        }
        "fails" => {
            return (
                number,
                CardResponse::Declined {
                    reason,
                    cause: model::DeclineCause::Unreachable,
                },
            );
        }
        "doubts" => return (number, CardResponse::Unknown { reason }),
        _ => {}
    }

    let mut approval = Box::new(CardApproval {
        amount: argument.map_or(requested, amount),
        brand: Some(owned("VISA")),
        last_four: Some(owned("0119")),
        token: Some(format!("tok-{number}")),
        approval_code: Some(owned("000001")),
        ..crate::journals::card_approval(0, &format!("t{number}"))
    });
    match words[0] {
        "approves" => {}
        "tips" => {
            approval.tip = Some(amount(argument.unwrap()));
            approval.amount += requested;
        }
        "gives" => {
            approval.cash_back = Some(amount(argument.unwrap()));
            approval.amount += requested;
        }
        "stores" => {
            approval.approval_code = None;
            approval.offline = true;
        }
        other => panic!("unknown terminal response {other}"),
    }
    (number, CardResponse::Approved { approval })
}

/// The pattern of each flat command, and its `type` in the lane's API. The first pattern that matches is used.
///
/// A pattern names the fields of the command. `<field>` takes one word, `[field]` takes one if any is left, and
/// `field...` takes the rest. `[x=field]` takes the word after `x`, and such options may come in any order.
const PATTERNS: &[(&str, &str)] = &[
    // Sessions
    ("in <employee> <pin>", "sign-in"),
    ("out", "sign-out"),
    ("lock", "lock"),
    ("manager <employee> <pin>", "begin-manager-access"),
    ("manager off", "end-manager-access"),
    ("date <day> <time>", "confirm-date"),
    ("train", "begin-training"),
    ("train off", "end-training"),
    // The business day and the drawer
    ("open day [day]", "open-day"),
    ("close day", "close-day"),
    ("close store [day]", "close-store"),
    ("z", "report-z"),
    ("drawer <float>", "open-drawer"),
    ("assign <employee>", "assign-drawer"),
    ("no sale reason...", "no-sale"),
    ("drop <amount> [kind]", "cash-drop"),
    ("pay in <amount> reason...", "pay-in"),
    ("pay out <amount> reason...", "pay-out"),
    ("move <amount> <from> <to> reason...", "move-cash"),
    ("safe <amount>", "count-safe"),
    // Sales
    ("open [reference]", "open-cart"),
    ("suspend", "suspend"),
    ("keep <kind> [until]", "save-document"),
    ("resume <ticket>", "resume"),
    ("take over <lane>", "take-over"),
    // Items
    ("scan <code> [x=quantity]", "scan"),
    (
        "sell <code> [x=quantity] [at=price] [no=serial] [of=chosen] [lot=lot]",
        "sell",
    ),
    (
        "custom <price> [x=quantity] [code=code] [in=department] [tax=tax] [age=age_min]",
        "custom-amount",
    ),
    ("age <years>", "confirm-age"),
    ("born <born>", "confirm-birth-date"),
    // Lines
    ("line <line> x <quantity>", "set-quantity"),
    ("line <line> x <quantity> reason...", "set-quantity"),
    ("void <line>", "void-line"),
    ("void row <line>", "void-row"),
    ("merge row <line>", "merge-row"),
    ("price <line> <unit_price>", "override-price"),
    ("tax <line> <tax> reason...", "override-tax"),
    ("note <line> text...", "note"),
    ("note text...", "note"),
    // Customers
    ("customer <customer>", "set-customer"),
    ("no customer", "unset-customer"),
    ("new customer fields...", "create-customer"),
    ("new customer <customer> fields...", "create-customer"),
    ("edit customer <customer> fields...", "edit-customer"),
    ("merge <from> into <into> reason...", "merge-customers"),
    ("forget <customer> reason...", "erase-customer"),
    // Pricing
    ("off <line> <percent> reason...", "discount"),
    ("off <line> <amount> reason...", "discount"),
    ("off <percent> reason...", "discount"),
    ("off <amount> reason...", "discount"),
    ("on <number>", "void-discount"),
    ("coupon <code>", "coupon"),
    ("uncoupon <number>", "void-coupon"),
    ("quote [tender]", "quote"),
    ("requote", "reprice"),
    // Payment
    ("cash [amount]", "tender-cash"),
    ("pay account [amount]", "pay-account"),
    ("untender <number>", "void-tender"),
    ("take back", "cancel-tender"),
    ("cancel card", "cancel-card"),
    ("leave card reason...", "defer-card"),
    // Returns
    (
        "return <receipt> <line> [x=quantity] [no=serial] [restock]",
        "return",
    ),
    (
        "back <code> [x=quantity] [at=price] [no=serial] [by=document] [why=reason] [restock]",
        "return-unreceipted",
    ),
    (
        "refund <receipt> <line> <amount> reason...",
        "refund-amount",
    ),
    ("empties <code> [x=quantity]", "bottle-return"),
    ("otherwise reason...", "override-refund-method"),
    (
        "correct <receipt> <from> <to> [no=number] reason...",
        "correct-tender",
    ),
    ("void receipt <receipt> reason...", "void-receipt"),
];

/// Parses a command. See the module documentation for the syntax.
pub fn command(text: &str) -> Command {
    let words = text.split_whitespace().collect_vec();
    match words.as_slice() {
        [by, rest @ ..] if by.ends_with(':') => {
            let employee = by.trim_end_matches(['?', ':']);
            let reason = if by.ends_with("?:") { "" } else { "asked for" };
            approved(command(&rest.join(" ")), employee, "7391", reason)
        }
        ["risk", rest @ ..] => at_risk(command(&rest.join(" ")), "a regular"),
        ["void", "sale"] => void_cart("left the shop"),
        ["void", "sale", "without", "a", "reason"] => void_cart(""),
        ["with", kind, rest @ ..] => pay(kind, rest),
        ["stock", operation, code, "x", quantity, rest @ ..] => {
            stock(operation, code, quantity, rest)
        }
        ["count", rest @ ..] => count_drawer(rest),
        _ => {
            let json = PATTERNS
                .iter()
                .find_map(|(pattern, name)| match_pattern(pattern, name, &words))
                .unwrap_or_else(|| panic!("'{text}' is not a command"));
            serde_json::from_value(json).expect(text)
        }
    }
}

/// Returns the JSON form of the command `name`, if `pattern` matches all of `words`.
fn match_pattern(pattern: &str, name: &str, words: &[&str]) -> Option<Value> {
    let mut words = VecDeque::from(words.to_vec());
    let mut json = match name {
        "override-price" => json!({ "reason": "dented" }),
        "return" => json!({ "reason": "does not fit", "restock": true }),
        "return-unreceipted" => json!({ "reason": "", "restock": true }),
        _ => json!({}),
    };

    for part in pattern.split(' ') {
        let field = part.trim_matches(['<', '>', '[', ']', '.']);
        let is_keyword = field == part;
        if is_keyword {
            words.pop_front().filter(|word| *word == part)?;
        } else if let Some((keyword, field)) = field.split_once('=') {
            if let Some(place) = words.iter().position(|word| *word == keyword) {
                words.remove(place);
                json[field] = field_value(field, words.remove(place)?)?;
            }
        } else if part.ends_with("...") {
            json[field] = field_value(field, &words.drain(..).join(" "))?;
        } else if part.starts_with('<') || !words.is_empty() {
            json[field] = field_value(field, words.pop_front()?)?;
        }
    }

    json["type"] = name.into();
    words.is_empty().then_some(json)
}

/// Converts `text` to the type of a field, or returns `None` if it does not fit.
fn field_value(field: &str, text: &str) -> Option<Value> {
    Some(match field {
        "line" | "lane" | "number" | "years" | "age_min" => text.parse::<u32>().ok()?.into(),
        "percent" => text.strip_suffix('%')?.into(),
        "chosen" => text.split(',').collect(),
        "restock" if text == "damaged" => false.into(),
        "fields" if text.split_whitespace().all(|word| word.contains('=')) => {
            json!(fields(&text.split_whitespace().collect_vec()))
        }
        "restock" | "fields" => return None,
        _ => text.into(),
    })
}

/// Parses a drawer count such as `20x3 EUR:10x1 stays 50`.
fn count_drawer(words: &[&str]) -> Command {
    let piles = words.iter().take_while(|word| **word != "stays");
    let counted = piles.map(|pile| {
        let (kind, cash) = pile.split_once(':').unzip();
        let (value, pieces) = cash.unwrap_or(pile).split_once('x').unwrap();
        CountedCash {
            value: owned(value),
            pieces: pieces.parse().unwrap(),
            kind: kind.map(owned),
        }
    });

    Command::Drawer(DrawerCommand::CountDrawer {
        counted: counted.collect(),
        stays: option(words, "stays"),
    })
}

fn owned(text: &str) -> String {
    text.to_owned()
}

fn first(words: &[&str]) -> Option<String> {
    words.first().copied().map(owned)
}

/// Returns the word that follows `name`.
fn option(words: &[&str], name: &str) -> Option<String> {
    let place = words.iter().position(|word| *word == name)?;
    first(&words[place + 1..])
}

/// Parses customer fields such as `name=Ada_King phone=555-0101`, where `_` stands for a space.
pub fn fields(words: &[&str]) -> BTreeMap<CustomerField, String> {
    let field = |word: &&str| {
        let (name, text) = word.split_once('=').unwrap();
        let field = CustomerField::ALL.into_iter().find(|f| f.name() == name);
        (field.unwrap(), text.replace('_', " "))
    };
    words.iter().map(field).collect()
}

/// Parses a stock command. `rest` may start with a lot, such as `lot L7`, and a cost, such as `at 0.85`.
/// The remaining words are a
/// reference, a reason or a store.
fn stock(operation: &str, code: &str, quantity: &str, rest: &[&str]) -> Command {
    let (lot, rest) = match rest {
        ["lot", lot, rest @ ..] => (Some(owned(lot)), rest),
        _ => (None, rest),
    };
    let (cost, rest) = match rest {
        ["at", cost, rest @ ..] => (Some(owned(cost)), rest),
        _ => (None, rest),
    };
    let words = rest.join(" ");
    let transfer = |action| {
        let lines = Some(vec![EnteredStockLine {
            code: owned(code),
            quantity: owned(quantity),
            lot: lot.clone(),
        }]);
        Command::Stock(StockCommand::Transfer {
            action,
            lines,
            is_confirmed: true,
        })
    };
    let operation = match operation {
        "ship" => return transfer(StockTransferAction::Ship { to: words }),
        "request" => return transfer(StockTransferAction::Request { from: words }),
        "receive" => StockOperation::Receive {
            reference: Some(words),
        },
        "return" => StockOperation::ReturnToSupplier {
            reference: Some(words),
        },
        "credit" => StockOperation::SupplierCredit {
            reference: Some(words),
        },
        "count" => StockOperation::Count,
        "adjust" => StockOperation::Adjust { reason: words },
        other => panic!("unknown stock operation {other}"),
    };
    Command::Stock(StockCommand::Stock {
        is_confirmed: true,
        code: code.to_owned(),
        quantity: quantity.to_owned(),
        operation,
        lot,
        cost,
    })
}

/// Parses a tender such as `voucher NUMBER AMOUNT` or `account AMOUNT`. The amount is optional.
fn pay(kind: &str, rest: &[&str]) -> Command {
    let number = first(rest).unwrap_or_default();
    let (with, amount) = match kind {
        "card" => {
            let tip = option(rest, "tip");
            let amount = rest.first().filter(|text| **text != "tip");
            (PaymentMethod::Card { tip }, amount)
        }
        "standalone" => (PaymentMethod::StandaloneCard, rest.first()),
        "custom" => (PaymentMethod::Custom { name: number }, rest.get(1)),
        "ebt" => (PaymentMethod::Ebt, rest.first()),
        "points" => (PaymentMethod::Points, rest.first()),
        "account" => (PaymentMethod::Account, rest.first()),
        "voucher" => (PaymentMethod::Voucher { number }, rest.get(1)),
        "check" => (PaymentMethod::Check { number }, rest.get(1)),
        "credit" => (PaymentMethod::StoreCredit { number }, rest.get(1)),
        "gift-card" => (PaymentMethod::GiftCard { number }, rest.get(1)),
        currency => {
            let currency = currency.to_uppercase();
            (PaymentMethod::ForeignCash { currency }, rest.first())
        }
    };
    tender(with, amount.copied().map(owned))
}

/// Formats an optional detail such as ` lot L7`, with its leading space.
fn labeled(label: &str, value: &Option<impl std::fmt::Display>) -> String {
    value
        .as_ref()
        .map_or(String::new(), |value| format!(" {label} {value}"))
}

pub fn format_event(event: &Event) -> String {
    match event {
        Event::Sale(SaleEvent::CartOpened {
            cart,
            book,
            day,
            reference,
            voids,
            ..
        }) => {
            let reference = reference.as_deref().unwrap_or("-");
            let voids = voids.as_ref().map_or(String::new(), |of| {
                format!(
                    ", voids {} by {}: {}",
                    of.receipt, of.reason.by, of.reason.reason
                )
            });
            format!(
                "cart {} opened, book {book}, {day}, {reference}{voids}",
                cart.number
            )
        }
        Event::Sale(SaleEvent::CartVoided { reason, .. }) => format!("cart void: {reason}"),
        Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => {
            let document = open.document.as_ref().map(|document| {
                let until = labeled("until", &document.until);
                format!(" as {:?}{until}, {} due", document.kind, document.due)
            });
            let document = document.unwrap_or_default();
            format!("{ticket} suspended{document}, {} lines", open.lines.len())
        }
        Event::Sale(SaleEvent::Resumed { ticket, open, .. }) => {
            format!("{ticket} goes on, {} lines", open.lines.len())
        }
        Event::Sale(SaleEvent::Completed { receipt, .. }) => format!(
            "receipt {}, total {}, change {}",
            receipt.id, receipt.totals.total, receipt.change
        ),
        Event::Cart(event) => format_cart_event(event),
        Event::Drawer(event) => format_drawer_event(event),
        Event::Card(event) => format_card_event(event),
        Event::Stock(StockEvent::StockMoved {
            item,
            operation,
            milli,
            by,
            lot,
            cost,
            ..
        }) => {
            let why = match operation {
                StockOperation::Receive { reference } => {
                    format!("received, {}", reference.as_deref().unwrap_or("-"))
                }
                StockOperation::Count => "counted".to_owned(),
                StockOperation::ReturnToSupplier { .. } => "sent back".to_owned(),
                StockOperation::SupplierCredit { .. } => "credited".to_owned(),
                StockOperation::Adjust { reason } => format!("put right: {reason}"),
            };
            let lot = labeled("lot", lot);
            let cost = labeled("at", cost);
            format!("{milli:+} of {item}{lot}{cost} by {by}, {why}")
        }
        Event::Stock(StockEvent::StockCounted {
            item,
            lot,
            count,
            before_milli,
            by,
            ..
        }) => {
            let lot = labeled("lot", lot);
            let variance = count.milli - before_milli.unwrap_or(0);
            format!("{variance:+} of {item}{lot} by {by}, counted")
        }
        Event::Stock(
            event @ (StockEvent::StockCorrected { .. } | StockEvent::StockMerged { .. }),
        ) => format!("{event:?}"),
        Event::Stock(StockEvent::TransferRecorded { transfer, by, .. }) => {
            let lines = transfer.lines().iter();
            let lines = lines
                .map(|line| format!("{} of {}", line.quantity, line.item))
                .join(", ");
            let stage = transfer.stage();
            let number = transfer.number.rsplit('-').next().unwrap_or("");
            format!("{stage:?} {number} by {by}: {lines}")
        }
        Event::Customer(CustomerEvent::CustomerSaved {
            customer,
            created,
            fields,
            by,
            ..
        }) => {
            let fields = fields
                .iter()
                .map(|(field, text)| format!(" {}={text}", field.name()))
                .join("");
            let made = if *created { "new" } else { "edited" };
            format!("customer {customer} {made} by {by}:{fields}")
        }
        Event::Customer(CustomerEvent::CustomersMerged {
            from,
            into,
            reason,
            by,
            ..
        }) => format!("customer {from} is {into}, by {by}: {reason}"),
        Event::Customer(CustomerEvent::CustomerErased {
            customer,
            reason,
            by,
            ..
        }) => format!("customer {customer} erased by {by}: {reason}"),
        Event::Session(event) => format_session_event(event),
        Event::Training(TrainingEvent::TrainingStarted { by, .. }) => {
            format!("training begun by {by}")
        }
        Event::Training(TrainingEvent::TrainingEnded { by, .. }) => {
            format!("training ended by {by}")
        }
        Event::Training(TrainingEvent::Training { event }) => {
            format!("TRAINING {}", format_event(event))
        }
        other => format!("{other:?}"),
    }
}

fn format_cart_event(event: &CartEvent) -> String {
    match event {
        CartEvent::LineAdded { line, .. } => {
            let number = line.number;
            let item = &line.item;
            let added = format!(
                "line {number}: {} {item} at {}",
                line.quantity,
                line.exact_price()
            );
            match (line.unreceipted_return(), &line.detail.returned) {
                (Some(unreceipted), Some(of)) => {
                    let from = unreceipted.from.key();
                    format!(
                        "{added}, back from {from} by {}: {}",
                        unreceipted.by, of.reason
                    )
                }
                _ => added,
            }
        }
        CartEvent::QuantityChanged {
            line,
            quantity,
            reason,
            ..
        } => {
            let why = reason.as_ref().map_or(String::new(), |why| {
                format!(" by {}: {}", why.by, why.reason)
            });
            format!("line {line} now {quantity}{why}")
        }
        CartEvent::PriceOverridden {
            line,
            unit_price,
            reason,
            ..
        } => format!(
            "line {line} now at {unit_price} by {}: {}",
            reason.by, reason.reason
        ),
        CartEvent::LineVoided { line, .. } => format!("line {line} void"),
        CartEvent::AgeConfirmed { years, by, .. } => {
            format!("age {years} seen by {by}")
        }
        CartEvent::CustomerSet { customer, tier, .. } => {
            format!("customer {customer}, {tier:?}")
        }
        CartEvent::CustomerUnset { .. } => "no customer".to_owned(),
        CartEvent::TenderStarted { due, .. } => format!("due {due}"),
        CartEvent::Tendered { tender, .. } => {
            format!("{} {}", tender.kind(), tender.amount())
        }
        CartEvent::TendersCanceled { .. } => "tenders returned".to_owned(),
        CartEvent::TaxOverridden { line, tax, .. } => {
            format!("line {line} now taxed {}", tax.id)
        }
        CartEvent::NoteAdded { line, text, .. } => match line {
            Some(line) => format!("line {line} noted: {text}"),
            None => format!("noted: {text}"),
        },
        CartEvent::CouponAdded { coupon, .. } => format!("coupon {coupon}"),
        CartEvent::CouponRemoved { number, .. } => {
            format!("coupon {number} handed back")
        }
        CartEvent::DiscountApplied { discount, .. } => {
            let value = match discount.value {
                DiscountValue::Percent(rate) => rate.to_string(),
                DiscountValue::Amount(amount) => amount.to_string(),
            };
            let place = discount
                .line
                .map_or("the sale".to_owned(), |l| format!("line {l}"));
            format!(
                "{value} off {place} by {}: {}",
                discount.by, discount.reason
            )
        }
        CartEvent::StandaloneRequested { amount, .. } => {
            format!("{amount} on the standalone terminal")
        }
        CartEvent::StandaloneCanceled { .. } => "standalone terminal canceled".to_owned(),
        CartEvent::DiscountVoided { number, .. } => {
            format!("discount {number} taken back")
        }
        CartEvent::TenderQuoted {
            tender,
            before,
            due,
            ..
        } => format!(
            "{before} with {} is {due}",
            tender.as_deref().unwrap_or("any")
        ),
        CartEvent::LimitsUpdated {
            remaining_uses,
            redemptions,
            ..
        } => {
            let words = |counts: &BTreeMap<String, u32>| {
                counts
                    .iter()
                    .map(|(id, times)| format!(" {id} {times}"))
                    .join("")
            };
            format!("left{} given{}", words(remaining_uses), words(redemptions))
        }
        CartEvent::Repriced {
            book,
            prices,
            before,
            due,
            ..
        } => {
            let prices = prices
                .iter()
                .map(|(line, price)| format!(" {line}:{price}"))
                .join("");
            format!("repriced by book {}{prices}: {before} is {due}", book.0)
        }
        CartEvent::DayChanged { day, .. } => format!("moved to {day}"),
        CartEvent::ReturnsValued { lines, .. } => {
            format!("{} returns valued again", lines.len())
        }
        CartEvent::RefundMethodOverridden { reason, .. } => {
            format!("money back otherwise by {}: {}", reason.by, reason.reason)
        }
        CartEvent::TenderVoided { number, .. } => {
            format!("tender {number} given back")
        }
        other => format!("Cart({other:?})"),
    }
}

fn format_drawer_event(event: &DrawerEvent) -> String {
    match event {
        DrawerEvent::DayOpened { day, .. } => format!("day {day} open"),
        DrawerEvent::DayClosed {
            day,
            unreplicated_receipts,
            ..
        } => format!("day {day} closed, {unreplicated_receipts} unreplicated"),
        DrawerEvent::StoreClosed {
            day,
            lanes,
            unreplicated_receipts,
            by,
            ..
        } => {
            let lanes: String = lanes
                .iter()
                .map(|lane| format!(", lane {} {:?}", lane.number, lane.status))
                .collect();
            format!("store closed {day} by {by}, {unreplicated_receipts} unreplicated{lanes}")
        }
        DrawerEvent::DrawerOpened { float, by, .. } => {
            format!("drawer of {by} with {float}")
        }
        DrawerEvent::DrawerAssigned { employee, by, .. } => {
            format!("drawer to {employee} by {by}")
        }
        DrawerEvent::NoSale { reason, by, .. } => {
            format!("no sale by {by}: {reason}")
        }
        DrawerEvent::CashMoved {
            from, to, amount, ..
        } => format!("{amount} from {from} to {to}"),
        DrawerEvent::SafeCounted {
            counted, expected, ..
        } => format!("safe counted {counted}{}", labeled("of", expected)),
        DrawerEvent::SafeAdjusted { adjustment, .. } => format!("{adjustment:?}"),
        DrawerEvent::BalancesWrittenOff { balances, .. } => format!("{balances:?}"),
        DrawerEvent::PrepaymentRefunded { tenders, by, .. } => {
            let tenders = tenders.iter().map(|(kind, sum)| format!("{kind} {sum}"));
            format!("refunded {} by {by}", tenders.format(", "))
        }
        DrawerEvent::TenderCorrected {
            receipt,
            correction,
            ..
        } => format!(
            "{receipt} paid {} {}",
            correction.to.kind(),
            correction.to.amount()
        ),
        DrawerEvent::TenderDropped { kind, amount, .. } => {
            format!("Drop {amount} of {kind}")
        }
        DrawerEvent::DrawerCounted {
            counted,
            expected,
            others,
            ..
        } => {
            let others: String = others
                .iter()
                .map(|(kind, pile)| format!(", {kind} {} of {}", pile.counted, pile.expected))
                .collect();
            format!("counted {counted} of {expected}{others}")
        }
        DrawerEvent::BalancesOpened { balances, .. } => {
            format!("{} opening balances", balances.len())
        }
        DrawerEvent::ReportedZ { number, report, .. } => format!(
            "Z {number}: {} receipts, {}",
            report.receipts.count, report.receipts.amount
        ),
    }
}

fn format_card_event(event: &CardEvent) -> String {
    match event {
        CardEvent::CardRequested { request } => {
            let number = request.number;
            let amount = request.operation.amount();
            match &request.operation {
                CardOperation::Pay { tip, .. } => {
                    format!("card {number} asked for {amount}{}", labeled("and", tip))
                }
                CardOperation::Refund {
                    source: None,
                    original,
                    ..
                } => format!("card {number} to be given {amount} of {}", original.id),
                CardOperation::Refund {
                    source: Some(source),
                    ..
                } => format!(
                    "card {number} to be given {amount} of {} tender {}",
                    source.receipt, source.tender
                ),
                CardOperation::Reject { card, .. } => {
                    let id = &card.approval.transaction.id;
                    format!("card {number} to reject {amount} of {id}")
                }
                CardOperation::Reverse { original, .. } => {
                    format!("card {number} to take back {amount} of {}", original.id)
                }
            }
        }
        CardEvent::CardIntentCreated { number, intent, .. } => format!("card {number} is {intent}"),
        CardEvent::CardCanceled { number, .. } => format!("card {number} cancelled"),
        CardEvent::CardResponded {
            request,
            response,
            late,
            ..
        } => {
            let late = if *late { " late" } else { "" };
            format!(
                "card {}{late} {}",
                request.number,
                format_card_response(response)
            )
        }
        CardEvent::CardSettled { .. }
        | CardEvent::CardWrittenOff { .. }
        | CardEvent::GiftCardReclaimed { .. } => {
            format!("{event:?}")
        }
        CardEvent::CardDeferred {
            request,
            reason,
            by,
            ..
        } => format!("card {} left by {by}: {reason}", request.number),
    }
}

fn format_session_event(event: &SessionEvent) -> String {
    match event {
        SessionEvent::SignedIn { name, role, .. } => {
            format!("{name} in as {role:?}")
        }
        SessionEvent::SignedOut { .. } => "out".to_owned(),
        SessionEvent::Approved {
            by, command, lane, ..
        } => {
            let lane = labeled("at lane", lane);
            format!("{by} approved {command}{lane}")
        }
        SessionEvent::ApprovedRemotely {
            by,
            lane,
            command,
            reason,
            ..
        } => format!("{by} approved {command} for lane {lane}: {reason}"),
        SessionEvent::DateConfirmed { by, at, .. } => format!("date {at} by {by}"),
        other => format!("Session({other:?})"),
    }
}

fn format_card_response(response: &CardResponse) -> String {
    match response {
        CardResponse::Approved { approval } if approval.offline => {
            format!("approved offline {}", approval.amount)
        }
        CardResponse::Approved { approval } => format!("approved {}", approval.amount),
        CardResponse::Declined { reason, .. } => format!("declined: {reason}"),
        CardResponse::Unknown { reason } => format!("in doubt: {reason}"),
    }
}
