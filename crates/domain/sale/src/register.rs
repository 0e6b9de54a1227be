//! The state of a register, computed by folding its events.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{EmployeeId, ResourceKind, Role};
use model::{
    Account, CardEvent, CardOperation, Cart, CartEvent, CartId, CartPhase, Cashier, CustomerEvent,
    CustomerSnapshot, DayRisk, Demand, Drawer, DrawerContents, DrawerEvent, Event, LimitedResource,
    Line, LocalTime, PendingCardRequest, Posting, Register, Reservation, SaleEvent, SessionEvent,
    StockEvent, Tally, Tender, Terms, Training, TrainingEvent, recovery_attempt_id,
};
use money::Money;

use crate::cart::refused_scans;

/// Applies one event to the register. Events come from `decide` or from the journal, in order. An event that
/// does not fit the current state is ignored.
pub fn evolve(register: &mut Register, event: &Event) {
    update_totals(register, event);
    // The cashier is selling again, so the manager has left.
    if let Event::Cart(CartEvent::LineAdded { .. } | CartEvent::Tendered { .. }) = event {
        register.manager = None;
    }
    crate::payment::prepayments::evolve(register, event);

    match event {
        Event::Session(event) => evolve_session(register, event),
        Event::Sale(event) => evolve_sale(register, event),
        Event::Cart(event) => {
            if let Some(open) = &mut register.cart
                && open.id == event.cart_id()
            {
                open.version += u32::from(changes_version(open, event));
                evolve_cart(open, event);
                crate::pricing::kept_prices::evolve(open, event);
                open.terms.ebt_by_line = ebt_by_line(&open.tenders);
                if matches!(event, CartEvent::ScanDismissed { .. }) {
                    register.cart.take_if(|open| refused_scans::is_blank(open));
                }
            }
        }
        Event::Card(event) => evolve_cards(register, event),
        Event::Drawer(event) => evolve_drawer(register, event),
        Event::Training(event) => evolve_training(register, event),
        Event::Customer(CustomerEvent::CustomerSaved { created, .. }) => {
            register.customers = register.customers.saturating_add(u64::from(*created));
        }
        Event::Stock(StockEvent::TransferRecorded { is_new, .. }) => {
            register.transfers += u64::from(*is_new);
        }
        Event::Customer(
            CustomerEvent::CustomersMerged { .. }
            | CustomerEvent::CustomerErased { .. }
            | CustomerEvent::InvoiceIssued { .. }
            | CustomerEvent::CustomerFlagged { .. },
        )
        | Event::Stock(_) => {}
    }
}

/// Accounts for a journal entry that cannot be used. `event` is `None` if it cannot even be decoded. If the
/// entry may be a receipt, its number is skipped so that it is never issued twice.
pub fn skip_quarantined(register: &mut Register, event: Option<&Event>) {
    match event {
        Some(Event::Sale(SaleEvent::Completed { cart, .. })) => {
            close_cart(register, *cart);
            register.receipts += 1;
        }
        Some(_) => {}
        None => register.receipts += 1,
    }
}

fn evolve_session(register: &mut Register, event: &SessionEvent) {
    let person = |employee: &EmployeeId, name: &String, role: &Role, at: &LocalTime| Cashier {
        employee: employee.clone(),
        name: name.clone(),
        role: *role,
        since: *at,
    };

    match event {
        SessionEvent::SignedIn {
            employee,
            name,
            role,
            at,
        } => {
            register.wrong_pins.reset(employee);
            set_cashier(register, Some(person(employee, name, role, at)));
        }
        SessionEvent::SignInFailed { employee, at } => {
            register.wrong_pins.record_failure(employee, *at)
        }
        SessionEvent::SignedOut { .. } => set_cashier(register, None),
        SessionEvent::Locked { .. } => {
            register.locked = true;
            register.manager = None;
        }
        SessionEvent::Unlocked { by, .. } => {
            register.wrong_pins.reset(by);
            register.locked = false;
        }
        SessionEvent::ManagerAccessStarted {
            employee,
            name,
            role,
            at,
        } => {
            register.wrong_pins.reset(employee);
            register.manager = Some(Box::new(person(employee, name, role, at)));
        }
        SessionEvent::ManagerAccessEnded { .. } => register.manager = None,
        SessionEvent::PinRecovered { employee, .. } => {
            register.wrong_pins.reset(employee);
            register.wrong_pins.reset(&recovery_attempt_id());
        }
        SessionEvent::Approved { by, .. }
        | SessionEvent::ApprovedRemotely { by, .. }
        | SessionEvent::ApprovalDeclined { by, .. } => register.wrong_pins.reset(by),
        SessionEvent::DateConfirmed { .. } => {}
    }
}

fn set_cashier(register: &mut Register, cashier: Option<Cashier>) {
    if let Some(training) = &mut register.training {
        training.register.cashier.clone_from(&cashier);
    }
    register.cashier = cashier;
    register.locked = false;
    register.manager = None;
}

/// Applies events that open or close a cart.
fn evolve_sale(register: &mut Register, event: &SaleEvent) {
    match event {
        SaleEvent::CartOpened {
            cart,
            book,
            day,
            at,
            reference,
            place,
            voids,
        } => {
            register.carts = cart.number;
            register.cart = Some(Cart {
                reference: reference.clone(),
                terms: Terms {
                    place: place.clone(),
                    ..Terms::default()
                },
                voids: voids.clone(),
                ..Cart::new(*cart, *book, *day, *at)
            });
        }
        SaleEvent::CartVoided { cart, .. } => close_cart(register, *cart),
        SaleEvent::Completed { cart, receipt } => {
            close_cart(register, *cart);
            register.receipts += 1;
            register.first_sale_day.get_or_insert(receipt.day);
            register.last_receipt = Some(receipt.clone());
        }
        SaleEvent::Suspended { ticket, open, .. } => {
            register.tickets = sequence_number(ticket).unwrap_or(register.tickets);
            close_cart(register, open.id);
        }
        SaleEvent::Surrendered { open, to, .. } => {
            close_cart(register, open.id);
            register.surrendered = Some((open.id, *to));
        }
        SaleEvent::Resumed { open, .. } => {
            register.surrendered.take_if(|(cart, _)| *cart == open.id);
            register.cart = Some(open.as_ref().clone());
        }
    }
}

fn evolve_drawer(register: &mut Register, event: &DrawerEvent) {
    match event {
        DrawerEvent::DayOpened { day, .. } => register.day = Some(*day),
        DrawerEvent::DayClosed { .. } => {
            register.day = None;
            register.contents.since = None;
            register.contents.until = None;
            register.contents.first_sale_ms = None;
            register.may_recount = false;
        }
        DrawerEvent::DrawerOpened { float, by, at, .. } => {
            register.float_minor = float.minor();
            register.drawer = Some(Drawer {
                assigned: by.clone(),
                opened_at: *at,
            });
        }
        DrawerEvent::DrawerAssigned { employee, .. } => {
            if let Some(drawer) = &mut register.drawer {
                drawer.assigned = employee.clone();
            }
        }
        DrawerEvent::DrawerCounted { replaces, .. } => {
            if replaces.is_none() {
                register.earlier_receipts = register.counted_receipts;
            }
            register.drawer = None;
            register.contents = DrawerContents::default();
            register.last_count = event.closing_count().map(Box::new);
            register.drawer_counts += 1;
            register.counted_receipts = register.receipts;
            register.may_recount = true;
        }
        DrawerEvent::ReportedZ { number, .. } => {
            register.reports_z = *number;
            register.period = Arc::default();
            register.may_recount = false;
            register.first_sale_day = None;
            register.cards.is_offline = false;
        }
        DrawerEvent::StoreClosed { .. } => register.may_recount = false,
        DrawerEvent::NoSale { .. }
        | DrawerEvent::BalancesOpened { .. }
        | DrawerEvent::SafeCounted { .. }
        | DrawerEvent::SafeAdjusted { .. }
        | DrawerEvent::BalancesWrittenOff { .. }
        | DrawerEvent::CashMoved { .. }
        | DrawerEvent::PrepaymentRefunded { .. }
        | DrawerEvent::TenderDropped { .. } => {}
        DrawerEvent::TenderCorrected {
            receipt,
            correction,
            ..
        } => {
            if let Some(last) = register
                .last_receipt
                .as_mut()
                .filter(|last| last.id == *receipt)
            {
                last.correct(correction);
            }
        }
    }
}

fn evolve_training(register: &mut Register, event: &TrainingEvent) {
    match event {
        TrainingEvent::TrainingStarted { by, at } => {
            let training = Training::new(by, *at, register);
            register.training = Some(Box::new(training));
        }
        TrainingEvent::TrainingEnded { .. } => register.training = None,
        TrainingEvent::Training { event } => {
            // A correct PIN resets the backoff even in training mode.
            if let Event::Session(SessionEvent::Approved { by, .. }) = event.as_ref() {
                register.wrong_pins.reset(by);
            }
            if let Some(training) = &mut register.training {
                evolve(&mut training.register, event);
            }
        }
    }
}

/// Adds the event to the period totals and to the expected drawer contents.
fn update_totals(register: &mut Register, event: &Event) {
    count_risks(&mut register.risked, event);
    if Tally::counts(event) {
        Arc::make_mut(&mut register.period).add(event);
    }

    let Some(dated) = event.postings() else {
        return;
    };
    // The cash of such a correction was already missing, or extra, at the last count.
    if let Event::Drawer(DrawerEvent::TenderCorrected {
        was_counted: true, ..
    }) = event
    {
        return;
    }

    let contents = &mut register.contents;
    let mut is_changed = false;
    for (account, debit) in dated.postings.iter().flat_map(Posting::debits) {
        let held = match account {
            Account::Cash => &mut contents.cash_minor,

            Account::DrawerItems(key) => contents.others.entry(key.clone()).or_default(),
            _ => continue,
        };
        *held = held.saturating_add(debit);
        is_changed = true;
    }

    if let Some(receipt) = event.receipt() {
        contents
            .first_sale_ms
            .get_or_insert(receipt.opened_at.unix_ms);
    }
    if is_changed || event.receipt().is_some() {
        contents.since.get_or_insert(dated.day);
        contents.until = contents.until.max(Some(dated.day));
        // Even a card sale starts a new drawer. Otherwise, its count would replace the previous one.
        register.may_recount = false;
    }
}

fn close_cart(register: &mut Register, cart: CartId) {
    register.cart.take_if(|open| open.id == cart);
}

/// Whether an event changes what is bought or what was paid. The steps that prepare a payment do not, although they
/// may change the balance.
fn changes_version(cart: &Cart, event: &CartEvent) -> bool {
    match event {
        CartEvent::TendersCanceled { .. } => !cart.tenders.is_empty(),
        CartEvent::TenderStarted { .. }
        | CartEvent::TenderQuoted { .. }
        | CartEvent::StandaloneRequested { .. }
        | CartEvent::StandaloneCanceled { .. }
        | CartEvent::Repriced { .. }
        | CartEvent::ReturnsValued { .. }
        | CartEvent::ReservationsHeld { .. }
        | CartEvent::LimitsUpdated { .. }
        | CartEvent::DayChanged { .. }
        | CartEvent::NoteAdded { .. }
        | CartEvent::AgeConfirmed { .. }
        | CartEvent::ScanRefused { .. }
        | CartEvent::ScanDismissed { .. } => false,
        _ => true,
    }
}

pub(crate) fn evolve_cart(cart: &mut Cart, event: &CartEvent) {
    match event {
        CartEvent::LineAdded { line, .. } => cart.lines.push(line.clone()),
        CartEvent::QuantityChanged { line, quantity, .. } => {
            edit_line(cart, *line, |line| line.quantity = *quantity)
        }
        CartEvent::PriceOverridden {
            line,
            unit_price,
            regular,
            reason,
            ..
        } => edit_line(cart, *line, |line| {
            line.set_price(regular.unwrap_or((*unit_price).into()));
            line.detail.lowered_price = regular.map(|_| *unit_price);
            line.price_override = Some(reason.clone());
        }),
        CartEvent::LineVoided { line, .. } => edit_line(cart, *line, |line| line.voided = true),
        CartEvent::LinesMerged { lines, into, .. } => {
            lines.iter().for_each(|line| merge_line(cart, *line, *into))
        }
        CartEvent::TaxOverridden {
            line, tax, reason, ..
        } => edit_line(cart, *line, |line| {
            line.tax = tax.clone();
            line.detail.tax_override = Some(reason.clone());
        }),
        CartEvent::NoteAdded {
            line: Some(line),
            text,
            ..
        } => edit_line(cart, *line, |line| line.detail.notes.push(text.clone())),
        CartEvent::NoteAdded { text, .. } => cart.notes.push(text.clone()),
        CartEvent::AgeConfirmed { years, .. } => {
            cart.age_confirmed = cart.age_confirmed.max(*years)
        }
        CartEvent::CustomerSet {
            customer,
            tier,
            customer_snapshot,
            ..
        } => {
            cart.customer = Some((customer.clone(), *tier));
            cart.terms.customer_snapshot = customer_snapshot.as_ref().clone();
        }
        CartEvent::CustomerUnset { .. } => {
            cart.customer = None;
            cart.terms.customer_snapshot = CustomerSnapshot::default();
        }
        CartEvent::ReturnsValued { lines, .. } => {
            for (number, valued) in lines {
                edit_line(cart, *number, |line| {
                    if let Some(origin) = &mut line.detail.returned {
                        origin.as_mut().clone_from(valued);
                    }
                });
            }
        }
        CartEvent::RefundMethodOverridden { reason, .. } => {
            cart.refund_override = Some(Box::new(reason.clone()));
        }
        CartEvent::Repriced {
            book,
            prices,
            items,
            shelves,
            as_of,
            kept,
            ..
        } => {
            cart.reprice(*book, prices, items, shelves);
            cart.terms.kept_prices.clone_from(kept);
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        CartEvent::DayChanged { day, .. } => cart.day = *day,
        CartEvent::TenderStarted { at, due, as_of, .. } => {
            cart.phase = CartPhase::Paying { at: *at, due: *due };
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        CartEvent::StandaloneRequested { amount, .. } => cart.standalone_request = Some(*amount),
        CartEvent::StandaloneCanceled { .. } => {
            cart.standalone_request = None;
            resume_selling_if_unpaid(cart);
        }
        CartEvent::Tendered { tender, .. } => {
            cart.standalone_request = None;
            cart.tenders.push(tender.clone());
        }
        CartEvent::TendersCanceled { .. } => {
            cart.tenders.clear();
            cart.deposit_drawers.clear();
            cart.phase = CartPhase::Selling;
        }
        CartEvent::TenderVoided { number, .. } => {
            remove_numbered(&mut cart.tenders, *number);
            remove_numbered(&mut cart.deposit_drawers, *number);
            resume_selling_if_unpaid(cart);
        }
        CartEvent::ReservationsHeld { reservations, .. } => {
            cart.reservations.clone_from(reservations)
        }
        CartEvent::ScanRefused { scan, .. } => refused_scans::insert(cart, scan),
        CartEvent::ScanDismissed { code, .. } => refused_scans::remove(cart, code),
        CartEvent::CouponAdded { coupon, .. } => cart.terms.coupons.push(coupon.clone()),
        CartEvent::CouponRemoved { number, .. } => {
            remove_numbered(&mut cart.terms.coupons, *number)
        }
        CartEvent::DiscountApplied { discount, .. } => cart.terms.discounts.push(discount.clone()),
        CartEvent::DiscountVoided { number, .. } => {
            remove_numbered(&mut cart.terms.discounts, *number)
        }
        CartEvent::TenderQuoted { tender, .. } => cart.terms.tender.clone_from(tender),
        CartEvent::LimitsUpdated {
            offers,
            remaining_uses,
            redemptions,
            customer_snapshot,
            ..
        } => {
            cart.offers.clone_from(offers);
            cart.terms.remaining_uses.clone_from(remaining_uses);
            let snapshot = &mut cart.terms.customer_snapshot;
            if let Some(updated) = customer_snapshot {
                snapshot.clone_from(updated);
            }
            snapshot.history.redemptions.extend(redemptions.clone());
        }
    }
}

fn resume_selling_if_unpaid(cart: &mut Cart) {
    if cart.tenders.is_empty() && cart.voids.is_none() {
        cart.phase = CartPhase::Selling;
    }
}

fn merge_line(cart: &mut Cart, number: u32, into: u32) {
    let Some(merged) = cart.line(number).cloned() else {
        return;
    };

    edit_line(cart, number, |line| line.voided = true);
    edit_line(cart, into, |line| {
        let milli = line
            .quantity
            .milli()
            .saturating_add(merged.quantity.milli());
        line.quantity = money::Quantity::from_milli(milli, line.quantity.unit());
        // Keep a barcode rather than an item number, because coupons and returns match on it.
        if merged.code.len() > line.code.len() {
            line.code.clone_from(&merged.code);
        }
    });
}

fn edit_line(cart: &mut Cart, number: u32, edit: impl FnOnce(&mut Line)) {
    if let Some(line) = cart.lines.iter_mut().find(|line| line.number == number) {
        edit(line);
    }
}

/// Removes an element by its 1-based position, if it exists.
fn remove_numbered<T>(list: &mut Vec<T>, number: u32) {
    let position = usize::try_from(number).unwrap_or(usize::MAX);
    if (1..=list.len()).contains(&position) {
        list.remove(position - 1);
    }
}

/// Returns the sequence number within a ticket number.
pub(crate) fn sequence_number(ticket: &str) -> Option<u64> {
    ticket.rsplit_once('-')?.1.parse().ok()
}

fn evolve_cards(register: &mut Register, event: &CardEvent) {
    let cards = &mut register.cards;
    match event {
        CardEvent::CardRequested { request } => {
            cards.last_number = request.number;
            let open = PendingCardRequest {
                request: request.as_ref().clone(),
                unknown_reason: None,
                canceled: false,
                lanes_off: Vec::new(),
            };
            match request.operation {
                CardOperation::Reverse {
                    tender: None,
                    source: None,
                    ..
                } => cards.defer_request(open),
                _ => cards.in_flight = Some(Box::new(open)),
            }
        }
        CardEvent::CardIntentCreated { number, intent, .. } => {
            if let Some(open) = &mut cards.in_flight
                && open.request.number == *number
            {
                open.request.intent = Some(intent.clone());
            }
        }
        CardEvent::CardCanceled { number, .. } => {
            if let Some(open) = &mut cards.in_flight
                && open.request.number == *number
            {
                open.canceled = true;
            }
        }
        CardEvent::CardResponded {
            request, response, ..
        } => cards.record_response(request.number, response),
        CardEvent::CardSettled { .. }
        | CardEvent::CardWrittenOff { .. }
        | CardEvent::GiftCardReclaimed { .. } => {}
        CardEvent::CardDeferred {
            request,
            unknown_reason,
            lanes_off,
            ..
        } => {
            cards
                .in_flight
                .take_if(|open| open.request.number == request.number);
            cards.defer_request(PendingCardRequest {
                request: request.as_ref().clone(),
                unknown_reason: Some(unknown_reason.clone()),
                canceled: false,
                lanes_off: lanes_off.clone(),
            });
        }
    }
}

/// Returns how much of each line these tenders pay for with EBT.
pub(crate) fn ebt_by_line<'a>(tenders: impl IntoIterator<Item = &'a Tender>) -> Vec<(u32, Money)> {
    let mut sums: BTreeMap<u32, Money> = BTreeMap::new();
    for (line, part) in tenders.into_iter().flat_map(Tender::covered_lines) {
        sums.entry(*line)
            .and_modify(|sum| *sum = sum.saturating_add(*part))
            .or_insert(*part);
    }
    sums.into_iter().collect()
}

pub(crate) fn total_value(demands: &[Demand]) -> i64 {
    demands
        .iter()
        .fold(0, |sum, one| sum.saturating_add(one.worth_minor))
}

/// Updates a register's daily risk total for an event.
fn count_risks(risked: &mut Option<DayRisk>, event: &Event) {
    if let Event::Cart(CartEvent::ReservationsHeld {
        risk: Some(risk), ..
    }) = event
    {
        let today = match risked.take() {
            Some(last) if last.day == risk.day => last,
            last => DayRisk {
                day: risk.day,
                minor: last.as_ref().map_or(0, |last| last.minor_on(risk.day)),
                open: Vec::new(),
                previous: last
                    .map(|last| (last.day, last.minor.saturating_add(total_value(&last.open)))),
            },
        };
        risked.insert(today).open.extend_from_slice(&risk.taken);
    }

    let Some(risked) = risked else { return };
    match event {
        Event::Cart(CartEvent::ReservationsHeld { reservations, .. }) => {
            risked.open.retain(|Demand { reservation, .. }| {
                reservation.resource.kind() == ResourceKind::Sale
                    || held_units(reservations, &reservation.resource) > 0
            })
        }
        Event::Sale(SaleEvent::Completed { .. } | SaleEvent::Suspended { .. }) => {
            risked.minor = risked
                .minor
                .saturating_add(total_value(&std::mem::take(&mut risked.open)));
        }
        Event::Sale(SaleEvent::CartVoided { .. } | SaleEvent::Surrendered { .. }) => {
            risked.open.clear()
        }
        _ => {}
    }
}

pub(crate) fn held_units(reservations: &[Reservation], resource: &LimitedResource) -> i64 {
    reservations
        .iter()
        .find(|reservation| reservation.resource.is_same_as(resource))
        .map_or(0, |reservation| reservation.units)
}

/// Returns the state that a register would have after `events`.
pub(crate) fn register_after(register: &Register, events: &[Event]) -> Register {
    let mut after = register.clone();
    events.iter().for_each(|event| evolve(&mut after, event));
    after
}

/// Like [`register_after`], but copies only the cart.
pub(crate) fn cart_after(register: &Register, events: &[Event]) -> Register {
    let mut after = Register {
        cart: register.cart.clone(),
        ..Register::default()
    };
    for event in events {
        evolve(&mut after, event);
    }
    after
}
