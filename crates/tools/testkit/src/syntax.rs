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
//!   `pay out 5 why`, `count 20x3 0.25x4 EUR:10x1 stays 50`.
//! - Business day: `open day`, `close day`, `close store 2026-11-26`, `z`.
//! - Stock: `stock receive yogurt x 10 D-1`, `stock count yogurt x 8`, `stock adjust yogurt x -2 broken`,
//!   `stock in yogurt x 2 north`, `stock out yogurt x 2 north`.
//! - Customers: `customer 700`, `no customer`, `new customer name=Ada_King phone=555-0101`,
//!   `new customer K-9 name=Ada`, `edit customer 700 phone= tier=gold`, `merge 701 into 700 why`,
//!   `forget 700 why`.
//! - Training mode: `train`, `train off`.
//!
//! The card terminal's responses are `terminal approves`, `terminal approves 3` (3.00 in total), `terminal
//! tips 1`, `terminal declines`, `terminal doubts` (unknown outcome) and `terminal stores` (an offline
//! approval). Append `#2` to respond to request 2 instead of the latest one.
//!
//! For an in-memory lane, `cut off` disconnects it from the store and `together` reconnects it.

use std::collections::BTreeMap;

use catalog::{CustomerField, CustomerId, EmployeeId, TaxId};
use model::{
    CardApproval, CardEvent, CardOperation, CardResponse, CartCommand, CartEvent, Command,
    CountedCash, CustomerCommand, CustomerEvent, DiscountValue, DocumentKind, DrawerCommand,
    DrawerEvent, EnteredStockLine, Event, ItemCommand, LineCommand, PaymentMethod, Pin,
    PricingCommand, Register, ReturnCommand, SaleEvent, SessionCommand, SessionEvent, StockCommand,
    StockEvent, StockOperation, StockTransferAction, TenderCommand, TrainingEvent,
};
use money::{Currency, Money};

/// Parses a terminal response to the latest request, or to the request named with `#`.
pub fn parse_terminal_response(register: &Register, text: &str) -> (u64, CardResponse) {
    let words: Vec<&str> = text.split_whitespace().collect();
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
        "declines" => return (number, CardResponse::Declined { reason }),
        "doubts" => return (number, CardResponse::Unknown { reason }),
        _ => {}
    }

    let mut approval = Box::new(approval(number, argument.map_or(requested, amount)));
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

fn approval(number: u64, amount: Money) -> CardApproval {
    CardApproval {
        amount,
        brand: Some(owned("VISA")),
        last_four: Some(owned("0119")),
        token: Some(format!("tok-{number}")),
        approval_code: Some(owned("000001")),
        ..crate::journals::card_approval(0, &format!("t{number}"))
    }
}

/// Parses a command. See the module documentation for the syntax.
pub fn command(text: &str) -> Command {
    let words: Vec<&str> = text.split_whitespace().collect();
    match words.as_slice() {
        ["in", employee, pin] => Command::Session(SessionCommand::SignIn {
            employee: EmployeeId::from(*employee),
            pin: Pin(owned(pin)),
        }),
        [by, rest @ ..] if by.ends_with(':') => Command::Session(SessionCommand::Approved {
            employee: EmployeeId::from(by.trim_end_matches(['?', ':'])),
            pin: Pin(owned("7391")),
            command: Box::new(command(&rest.join(" "))),
            reason: owned(if by.ends_with("?:") { "" } else { "asked for" }),
            request: None,
        }),
        ["tax", number, tax, why @ ..] => Command::Line(LineCommand::OverrideTax {
            line: line(number),
            tax: TaxId::from(*tax),
            reason: why.join(" "),
        }),
        ["note", number, text @ ..] if number.parse::<u32>().is_ok() => {
            Command::Line(LineCommand::Note {
                line: Some(line(number)),
                text: text.join(" "),
            })
        }
        ["note", text @ ..] => Command::Line(LineCommand::Note {
            line: None,
            text: text.join(" "),
        }),
        ["suspend"] => Command::Cart(CartCommand::Suspend),
        ["keep", kind, rest @ ..] => Command::Cart(CartCommand::SaveDocument {
            kind: match *kind {
                "quote" => DocumentKind::Quote,
                "order" => DocumentKind::Order,
                other => panic!("unknown document kind {other}"),
            },
            until: first(rest),
        }),
        ["resume", ticket] => Command::Cart(CartCommand::Resume {
            ticket: owned(ticket),
        }),
        ["take", "over", lane] => Command::Cart(CartCommand::TakeOver {
            lane: line(lane),
            cart: None,
        }),
        ["risk", rest @ ..] => Command::Session(SessionCommand::AtRisk {
            command: Box::new(command(&rest.join(" "))),
            reason: owned("a regular"),
        }),
        ["train"] => Command::Session(SessionCommand::BeginTraining),
        ["train", "off"] => Command::Session(SessionCommand::EndTraining),
        ["lock"] => Command::Session(SessionCommand::Lock),
        ["manager", "off"] => Command::Session(SessionCommand::EndManagerAccess),
        ["manager", employee, pin] => Command::Session(SessionCommand::BeginManagerAccess {
            employee: (*employee).into(),
            pin: Pin(owned(pin)),
        }),
        ["out"] => Command::Session(SessionCommand::SignOut),
        _ => day_command(&words),
    }
}

fn day_command(words: &[&str]) -> Command {
    Command::Drawer(match words {
        ["open", "day", day @ ..] if day.len() <= 1 => DrawerCommand::OpenDay { day: first(day) },
        ["close", "day"] => DrawerCommand::CloseDay,
        ["close", "store", day @ ..] => DrawerCommand::CloseStore { day: first(day) },
        ["drawer", float] => DrawerCommand::OpenDrawer {
            float: owned(float),
        },
        ["assign", employee] => DrawerCommand::AssignDrawer {
            employee: EmployeeId::from(*employee),
        },
        ["no", "sale", why @ ..] => DrawerCommand::NoSale {
            reason: why.join(" "),
        },
        ["drop", amount, kind @ ..] => DrawerCommand::CashDrop {
            amount: owned(amount),
            kind: first(kind),
        },
        ["pay", "in", amount, why @ ..] => DrawerCommand::PayIn {
            amount: owned(amount),
            reason: why.join(" "),
        },
        ["pay", "out", amount, why @ ..] => DrawerCommand::PayOut {
            amount: owned(amount),
            reason: why.join(" "),
        },
        ["count", words @ ..] => DrawerCommand::CountDrawer {
            stays: words
                .iter()
                .skip_while(|word| **word != "stays")
                .nth(1)
                .map(|amount| owned(amount)),
            counted: words
                .iter()
                .take_while(|word| **word != "stays")
                .map(|piece| {
                    let (piece, kind) = match piece.split_once(':') {
                        Some((kind, piece)) => (piece, Some(owned(kind))),
                        None => (*piece, None),
                    };
                    let (value, pieces) = piece.split_once('x').unwrap();
                    CountedCash {
                        value: owned(value),
                        pieces: pieces.parse().unwrap(),
                        kind,
                    }
                })
                .collect(),
        },
        ["z"] => DrawerCommand::ReportZ,
        _ => return return_command(words),
    })
}

fn return_command(words: &[&str]) -> Command {
    match words {
        ["return", receipt, number, rest @ ..]
            if matches!(rest, [] | ["x" | "no", _] | ["x", _, "damaged"]) =>
        {
            Command::Return(ReturnCommand::Return {
                receipt: owned(receipt),
                line: line(number),
                quantity: option(rest, "x").map(owned),
                reason: owned("does not fit"),
                restock: rest.last() != Some(&"damaged"),
                serial: option(rest, "no").map(owned),
            })
        }
        ["empties", code, rest @ ..] if matches!(rest, [] | ["x", _]) => {
            Command::Return(ReturnCommand::BottleReturn {
                code: owned(code),
                quantity: option(rest, "x").map(owned),
            })
        }
        ["back", code, rest @ ..] => unreceipted_return(code, rest),
        ["otherwise", why @ ..] => Command::Return(ReturnCommand::OverrideRefundMethod {
            reason: why.join(" "),
        }),
        ["stock", operation, code, "x", quantity, rest @ ..] => {
            stock(operation, code, quantity, rest)
        }
        ["void", "receipt", receipt, why @ ..] => Command::Return(ReturnCommand::VoidReceipt {
            receipt: owned(receipt),
            reason: why.join(" "),
        }),
        _ => cart_command(words),
    }
}

fn cart_command(words: &[&str]) -> Command {
    match words {
        ["sell", code, rest @ ..] => sell(code, rest),
        ["custom", price, rest @ ..] => custom_amount(price, rest),
        ["date", day, time] => Command::Session(SessionCommand::ConfirmDate {
            day: owned(day),
            time: owned(time),
        }),
        ["born", day] => Command::Item(ItemCommand::ConfirmBirthDate { born: owned(day) }),
        ["open", reference @ ..] if reference.len() <= 1 => Command::Cart(CartCommand::OpenCart {
            reference: first(reference),
        }),
        ["scan", code, rest @ ..] if matches!(rest, [] | ["x", _]) => {
            Command::Item(ItemCommand::Scan {
                code: owned(code),
                quantity: option(rest, "x").map(owned),
            })
        }
        ["line", number, "x", quantity, why @ ..] => Command::Line(LineCommand::SetQuantity {
            line: line(number),
            quantity: owned(quantity),
            reason: (!why.is_empty()).then(|| why.join(" ")),
        }),
        ["void", "sale"] => Command::Cart(CartCommand::VoidCart {
            reason: owned("left the shop"),
        }),
        ["void", "sale", "without", "a", "reason"] => {
            Command::Cart(CartCommand::VoidCart { reason: owned("") })
        }
        ["void", "row", number] => Command::Line(LineCommand::VoidRow { line: line(number) }),
        ["merge", "row", number] => Command::Line(LineCommand::MergeRow { line: line(number) }),
        ["void", number] => Command::Line(LineCommand::VoidLine { line: line(number) }),
        ["price", number, unit_price] => Command::Line(LineCommand::OverridePrice {
            line: line(number),
            unit_price: owned(unit_price),
            reason: owned("dented"),
        }),
        ["age", years] => Command::Item(ItemCommand::ConfirmAge {
            years: years.parse().unwrap(),
        }),
        _ => customer_command(words),
    }
}

fn customer_command(words: &[&str]) -> Command {
    match words {
        ["new", "customer", rest @ ..] => {
            let number = rest.first().filter(|word| !word.contains('='));
            Command::Customer(CustomerCommand::CreateCustomer {
                customer: number.map(|number| CustomerId::from(*number)),
                fields: fields(
                    rest.get(usize::from(number.is_some())..)
                        .unwrap_or_default(),
                ),
            })
        }
        ["edit", "customer", id, rest @ ..] => Command::Customer(CustomerCommand::EditCustomer {
            customer: CustomerId::from(*id),
            fields: fields(rest),
        }),
        ["merge", from, "into", into, why @ ..] => {
            Command::Customer(CustomerCommand::MergeCustomers {
                from: CustomerId::from(*from),
                into: CustomerId::from(*into),
                reason: why.join(" "),
            })
        }
        ["forget", id, why @ ..] => Command::Customer(CustomerCommand::EraseCustomer {
            customer: CustomerId::from(*id),
            reason: why.join(" "),
        }),
        ["no", "customer"] => Command::Customer(CustomerCommand::UnsetCustomer),
        ["customer", id] => Command::Customer(CustomerCommand::SetCustomer {
            customer: CustomerId::from(*id),
        }),
        _ => payment_command(words),
    }
}

fn payment_command(words: &[&str]) -> Command {
    match words {
        ["pay", "account", amount @ ..] => Command::Tender(TenderCommand::PayAccount {
            amount: first(amount),
        }),
        ["with", kind, rest @ ..] => pay(kind, rest),
        ["untender", number] => Command::Tender(TenderCommand::VoidTender {
            number: line(number),
        }),
        ["cash", amount @ ..] if amount.len() <= 1 => Command::Tender(TenderCommand::TenderCash {
            amount: first(amount),
            expect: None,
        }),
        ["off", number, value, why @ ..] if number.parse::<u32>().is_ok() => {
            discount_command(Some(line(number)), value, why)
        }
        ["off", value, why @ ..] => discount_command(None, value, why),
        ["on", number] => Command::Pricing(PricingCommand::VoidDiscount {
            number: line(number),
        }),
        ["coupon", code] => Command::Pricing(PricingCommand::Coupon { code: owned(code) }),
        ["uncoupon", number] => Command::Pricing(PricingCommand::VoidCoupon {
            number: line(number),
        }),
        ["requote"] => Command::Pricing(PricingCommand::Reprice),
        ["quote", tender @ ..] if tender.len() <= 1 => Command::Pricing(PricingCommand::Quote {
            tender: first(tender),
        }),
        ["take", "back"] => Command::Tender(TenderCommand::CancelTender),
        ["cancel", "card"] => Command::Tender(TenderCommand::CancelCard),
        ["leave", "card", why @ ..] => Command::Tender(TenderCommand::DeferCard {
            reason: why.join(" "),
        }),
        _ => panic!("'{}' is not a command", words.join(" ")),
    }
}

fn owned(text: &str) -> String {
    text.to_owned()
}

fn first(words: &[&str]) -> Option<String> {
    words.first().copied().map(owned)
}

/// Returns the word that follows `name`.
fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    let place = words.iter().position(|word| *word == name)?;
    words.get(place + 1).copied()
}

fn line(text: &str) -> u32 {
    text.parse().unwrap()
}

fn discount_command(line: Option<u32>, value: &str, why: &[&str]) -> Command {
    let percent = value.strip_suffix('%');
    Command::Pricing(PricingCommand::Discount {
        line,
        percent: percent.map(str::to_owned),
        amount: percent.is_none().then(|| value.to_owned()),
        reason: why.join(" "),
    })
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

/// Parses the options `x 2`, `code 777`, `in wine`, `tax food` and `age 21`, in any order.
fn custom_amount(price: &str, rest: &[&str]) -> Command {
    let of = |word| option(rest, word);
    Command::Item(ItemCommand::CustomAmount {
        price: price.to_owned(),
        quantity: of("x").map(str::to_owned),
        code: of("code").map(str::to_owned),
        department: of("in").map(Into::into),
        tax: of("tax").map(Into::into),
        age_min: of("age").and_then(|years| years.parse().ok()),
    })
}

/// Parses the options `x 2`, `at 4.50`, `no SN-1`, `lot L7` and `of yogurt,wine`, in any order.
fn sell(code: &str, rest: &[&str]) -> Command {
    let of = |word| option(rest, word).map(owned);
    Command::Item(ItemCommand::Sell {
        code: code.to_owned(),
        quantity: of("x"),
        price: of("at"),
        serial: of("no"),
        chosen: of("of").map_or(Vec::new(), |codes| {
            codes.split(',').map(str::to_owned).collect()
        }),
        lot: of("lot"),
    })
}

/// Parses the options `x 2`, `at 4.50`, `no SN-1`, `by DOCUMENT`, `damaged` and `why REASON`, in any order.
fn unreceipted_return(code: &str, rest: &[&str]) -> Command {
    let of = |word| option(rest, word).map(owned);
    Command::Return(ReturnCommand::ReturnUnreceipted {
        code: code.to_owned(),
        quantity: of("x"),
        price: of("at"),
        serial: of("no"),
        document: of("by"),
        reason: of("why").unwrap_or_default(),
        restock: !rest.contains(&"damaged"),
    })
}

/// Parses a stock command. `rest` may start with a lot, such as `lot L7`, and a cost, such as `at 0.85`.
/// The remaining words are a
/// reference, a reason or a store.
fn stock(operation: &str, code: &str, quantity: &str, rest: &[&str]) -> Command {
    let (lot, rest) = match rest {
        ["lot", lot, rest @ ..] => (Some((*lot).to_owned()), rest),
        _ => (None, rest),
    };
    let (cost, rest) = match rest {
        ["at", cost, rest @ ..] => (Some((*cost).to_owned()), rest),
        _ => (None, rest),
    };
    let words = rest.join(" ");
    let transfer = |action| {
        let code = code.to_owned();
        let quantity = quantity.to_owned();
        let lot = lot.clone();
        let lines = Some(vec![EnteredStockLine {
            code,
            quantity,
            lot,
        }]);
        Command::Stock(StockCommand::Transfer { action, lines })
    };
    let operation = match operation {
        "ship" => return transfer(StockTransferAction::Ship { to: words }),
        "request" => return transfer(StockTransferAction::Request { from: words }),
        "receive" => StockOperation::Receive {
            reference: Some(words),
        },
        "count" => StockOperation::Count,
        "adjust" => StockOperation::Adjust { reason: words },
        other => panic!("unknown stock operation {other}"),
    };
    Command::Stock(StockCommand::Stock {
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
            let tip = option(rest, "tip").map(owned);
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
    Command::Tender(TenderCommand::Tender {
        with,
        amount: amount.map(|text| (*text).to_owned()),
        expect: None,
    })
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
                let by = &of.reason.by;
                let why = &of.reason.reason;
                format!(", voids {} by {by}: {why}", of.receipt)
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
        Event::Stock(StockEvent::TransferRecorded { transfer, by, .. }) => {
            let lines = transfer.lines().iter();
            let lines =
                Vec::from_iter(lines.map(|line| format!("{} of {}", line.quantity, line.item)));
            let stage = transfer.stage();
            let number = transfer.number.rsplit('-').next().unwrap_or("");
            format!("{stage:?} {number} by {by}: {}", lines.join(", "))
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
                .map(|(field, text)| format!(" {}={text}", field.name()));
            let fields: String = fields.collect();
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
            let why = reason.as_ref();
            let why = why.map_or(String::new(), |why| {
                format!(" by {}: {}", why.by, why.reason)
            });
            format!("line {line} now {quantity}{why}")
        }
        CartEvent::PriceOverridden {
            line,
            unit_price,
            reason,
            ..
        } => {
            let by = &reason.by;
            let why = &reason.reason;
            format!("line {line} now at {unit_price} by {by}: {why}")
        }
        CartEvent::LineVoided { line, .. } => format!("line {line} void"),
        CartEvent::LinesMerged { lines, into, .. } => {
            format!("lines {lines:?} merged into {into}")
        }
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
            let words = |counts: &BTreeMap<String, u32>| -> String {
                let counts = counts.iter().map(|(id, times)| format!(" {id} {times}"));
                counts.collect()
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
                .map(|(line, price)| format!(" {line}:{price}"));
            let prices: String = prices.collect();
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
            let lanes = lanes.iter();
            let lanes: String = lanes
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
            movement, amount, ..
        } => format!("{movement:?} {amount}"),
        DrawerEvent::PrepaymentRefunded { tenders, by, .. } => {
            let tenders = tenders.iter().map(|(kind, sum)| format!("{kind} {sum}"));
            format!("refunded {} by {by}", Vec::from_iter(tenders).join(", "))
        }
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
            let amount = request.operation.amount();
            match &request.operation {
                CardOperation::Pay { tip: None, .. } => {
                    format!("card {} asked for {amount}", request.number)
                }
                CardOperation::Pay { tip: Some(tip), .. } => {
                    format!("card {} asked for {amount} and {tip}", request.number)
                }
                CardOperation::Refund {
                    source: None,
                    original,
                    ..
                } => format!(
                    "card {} to be given {amount} of {}",
                    request.number, original.id
                ),
                CardOperation::Refund {
                    source: Some(source),
                    ..
                } => format!(
                    "card {} to be given {amount} of {} tender {}",
                    request.number, source.receipt, source.tender
                ),
                CardOperation::Reject { card, .. } => {
                    let id = &card.approval.transaction.id;
                    format!("card {} to reject {amount} of {id}", request.number)
                }
                CardOperation::Reverse { original, .. } => {
                    format!(
                        "card {} to take back {amount} of {}",
                        request.number, original.id
                    )
                }
            }
        }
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
        event @ (CardEvent::CardSettled { .. } | CardEvent::CardWrittenOff { .. }) => {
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
        SessionEvent::SignInFailed { employee, .. } => {
            format!("wrong PIN for {employee}")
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
        CardResponse::Declined { reason } => format!("declined: {reason}"),
        CardResponse::Unknown { reason } => format!("in doubt: {reason}"),
    }
}
