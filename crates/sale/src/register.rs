//! The state of a register, computed by folding its events.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{BookVersion, CustomerId, EmployeeId, Role, Tier};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::counting::update_other_tenders;
use crate::tally::cash_effect;
use crate::{
    BusinessDay, CardState, CartId, CustomerSnapshot, Demand, Event, Line, LocalTime,
    OverrideReason, PostVoid, Receipt, Reservation, SavedDocument, SignatureChain, Tally, Tender,
    Terms, Training, WrongPins, card, signing, suspend, terms,
};

/// The employee who is signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cashier {
    pub employee: EmployeeId,
    pub name: String,
    pub role: Role,
    pub since: LocalTime,
}

/// The phase of a cart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CartPhase {
    Selling,
    /// Prices are fixed as of `at`.
    Paying {
        at: LocalTime,
        due: Money,
    },
}

/// A sale in progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cart {
    pub id: CartId,
    pub book: BookVersion,
    pub day: BusinessDay,
    pub opened_at: LocalTime,
    pub reference: Option<String>,
    pub lines: Vec<Line>,
    pub customer: Option<(CustomerId, String, Tier)>,
    /// The customer's confirmed minimum age in years, or 0 if no age was confirmed.
    pub age_confirmed: u8,
    pub phase: CartPhase,
    pub tenders: Vec<Tender>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The inputs other than the lines that affect the price.
    #[serde(default, skip_serializing_if = "terms::is_default")]
    pub terms: Terms,
    /// Set while the cart is saved as a quote or an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub document: Option<Box<SavedDocument>>,
    /// The secret in the barcode of the cart's latest suspend ticket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ticket_secret: Option<String>,
    /// Set if someone allowed a refund to a tender other than the original one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_override: Option<Box<OverrideReason>>,
    /// Set if this cart voids a receipt. Such a cart starts in the payment phase and never sells anything.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voids: Option<Box<PostVoid>>,
    /// The amount of each promotion limit that the cart uses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<Demand>,
    /// The limited resources reserved for this cart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reservations: Vec<Reservation>,
    /// The number of times the cart has been taken over.
    #[serde(default, skip_serializing_if = "terms::is_default")]
    pub takeovers: u32,
}

/// A cash drawer in use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Drawer {
    /// The cashier to whom the drawer is assigned.
    pub assigned: EmployeeId,
    pub opened_at: LocalTime,
    /// The expected cash in minor units; negative if more went out than came in. Never shown before the count.
    pub cash_minor: i64,
    /// The other expected contents in minor units, keyed by currency code, `check` or `voucher`. Never shown
    /// before the count.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub others: BTreeMap<String, i64>,
}

impl Cart {
    pub fn line(&self, number: u32) -> Option<&Line> {
        self.lines.iter().find(|l| l.number == number && !l.voided)
    }

    /// Lines that were not voided.
    pub fn live_lines(&self) -> impl Iterator<Item = &Line> {
        self.lines.iter().filter(|line| !line.voided)
    }

    /// Returns the time at which promotions are evaluated when the cart is priced at `at`. Before payment,
    /// this is when the cart was opened or last repriced.
    pub fn promotions_at(&self, at: LocalTime) -> LocalTime {
        match self.phase {
            CartPhase::Selling => self.terms.as_of.unwrap_or(self.opened_at),
            CartPhase::Paying { .. } => self.terms.as_of.unwrap_or(at),
        }
    }

    /// Switches to another price book version and updates the prices of the given lines.
    pub(crate) fn reprice(&mut self, book: BookVersion, prices: &BTreeMap<u32, Money>) {
        self.book = book;
        for line in &mut self.lines {
            if let Some(price) = prices.get(&line.number) {
                line.unit_price = *price;
            }
        }
    }

    pub fn paid(&self) -> Option<Money> {
        let mut tenders = self.tenders.iter().map(Tender::amount);
        let first = tenders.next()?;
        Some(tenders.fold(first, |sum, amount| sum + amount))
    }
}

/// The complete state of a lane's register.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Register {
    pub cashier: Option<Cashier>,
    pub cart: Option<Cart>,
    /// Number of the last cart opened.
    pub carts: u64,
    /// Number of receipts printed.
    pub receipts: u64,
    pub last_receipt: Option<Box<Receipt>>,
    /// Wrong PINs since the last correct one, by employee number.
    #[serde(default, skip_serializing_if = "WrongPins::is_empty")]
    pub wrong_pins: WrongPins,
    /// The explicitly opened business day. `None` if business days follow the calendar.
    #[serde(default)]
    pub day: Option<BusinessDay>,
    #[serde(default)]
    pub drawer: Option<Drawer>,
    /// Totals since the last Z report.
    #[serde(default)]
    pub period: Arc<Tally>,
    /// Number of the last Z report.
    #[serde(default)]
    pub reports_z: u64,
    /// Number of the last suspend ticket.
    #[serde(default)]
    pub tickets: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risked: Option<crate::DayRisk>,
    /// Number of customers created at this lane.
    #[serde(default, skip_serializing_if = "terms::is_default")]
    pub customers: u64,
    /// The state of card payments.
    #[serde(default, skip_serializing_if = "CardState::is_default")]
    pub cards: CardState,
    /// The state of the signing device.
    #[serde(default, skip_serializing_if = "SignatureChain::is_default")]
    pub signatures: SignatureChain,
    /// Set in training mode, during which commands apply to the training register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub training: Option<Box<Training>>,
    /// Whether this is a training register.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_training: bool,
}

impl Register {
    /// Returns the training register in training mode, and `self` otherwise.
    pub fn active(&self) -> &Register {
        let training = self.training.as_ref();
        training.map_or(self, |training| &training.register)
    }

    /// Returns a copy of the active register for display. Period totals and expected drawer contents are
    /// removed, because counts are blind.
    pub fn redacted(&self) -> Register {
        let mut redacted = self.active().clone();
        redacted.wrong_pins.clone_from(&self.wrong_pins);
        redacted.period = Arc::default();
        if let Some(drawer) = &mut redacted.drawer {
            drawer.cash_minor = 0;
            drawer.others.clear();
        }
        redacted
    }
}

/// Applies one event to the register. Events come from `decide` or from the journal, in order. An event that
/// does not fit the current state is ignored.
pub fn evolve(register: &mut Register, event: &Event) {
    tally(register, event);
    signing::evolve(register, event);
    match event {
        Event::SignedIn { .. }
        | Event::SignInFailed { .. }
        | Event::SignedOut { .. }
        | Event::Approved { .. }
        | Event::ApprovedRemotely { .. } => evolve_people(register, event),
        Event::CartOpened { .. }
        | Event::CartVoided { .. }
        | Event::Completed { .. }
        | Event::Suspended { .. }
        | Event::Surrendered { .. }
        | Event::Resumed { .. } => evolve_sale(register, event),
        Event::LineAdded { cart, .. }
        | Event::QuantityChanged { cart, .. }
        | Event::PriceOverridden { cart, .. }
        | Event::LineVoided { cart, .. }
        | Event::AgeConfirmed { cart, .. }
        | Event::CustomerSet { cart, .. }
        | Event::CustomerUnset { cart }
        | Event::TenderStarted { cart, .. }
        | Event::Tendered { cart, .. }
        | Event::TaxOverridden { cart, .. }
        | Event::NoteAdded { cart, .. }
        | Event::TenderVoided { cart, .. }
        | Event::CouponAdded { cart, .. }
        | Event::CouponRemoved { cart, .. }
        | Event::DiscountApplied { cart, .. }
        | Event::DiscountVoided { cart, .. }
        | Event::TenderQuoted { cart, .. }
        | Event::Repriced { cart, .. }
        | Event::LimitsUpdated { cart, .. }
        | Event::ReservationsHeld { cart, .. }
        | Event::RefundMethodOverridden { cart, .. }
        | Event::TendersCanceled { cart } => {
            if let Some(open) = register.cart.as_mut().filter(|open| open.id == *cart) {
                evolve_cart(open, event);
                open.terms.ebt_by_line = crate::eligible::ebt_by_line(&open.tenders);
            }
        }
        Event::DayOpened { .. }
        | Event::DayClosed { .. }
        | Event::DrawerOpened { .. }
        | Event::DrawerAssigned { .. }
        | Event::DrawerCounted { .. }
        | Event::ReportedZ { .. } => evolve_day(register, event),
        Event::CustomerSaved { created, .. } => {
            register.customers = register.customers.saturating_add(u64::from(*created));
        }
        Event::NoSale { .. }
        | Event::DateConfirmed { .. }
        | Event::StoreClosed { .. }
        | Event::CashMoved { .. }
        | Event::TenderDropped { .. }
        | Event::StockMoved { .. }
        | Event::Signing { .. }
        | Event::CustomersMerged { .. }
        | Event::CustomerErased { .. } => {}
        Event::CardRequested { .. }
        | Event::CardCanceled { .. }
        | Event::CardResponded { .. }
        | Event::CardCharged { .. }
        | Event::CardDeferred { .. } => card::evolve(register, event),
        Event::TrainingStarted { .. } | Event::TrainingEnded { .. } | Event::Training { .. } => {
            evolve_training(register, event);
        }
    }
}

fn evolve_people(register: &mut Register, event: &Event) {
    match event {
        Event::SignedIn {
            employee,
            name,
            role,
            at,
        } => {
            register.wrong_pins.reset(employee);
            register.cashier = Some(Cashier {
                employee: employee.clone(),
                name: name.clone(),
                role: *role,
                since: *at,
            });
        }
        Event::SignInFailed { employee, at } => register.wrong_pins.add(employee, *at),
        Event::SignedOut { .. } => register.cashier = None,
        Event::Approved { by, .. } | Event::ApprovedRemotely { by, .. } => {
            register.wrong_pins.reset(by)
        }
        _ => {}
    }
}

/// Applies events that open or close a cart.
fn evolve_sale(register: &mut Register, event: &Event) {
    match event {
        Event::CartOpened {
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
                id: *cart,
                book: *book,
                day: day.clone(),
                opened_at: *at,
                reference: reference.clone(),
                lines: Vec::new(),
                customer: None,
                age_confirmed: 0,
                phase: CartPhase::Selling,
                tenders: Vec::new(),
                notes: Vec::new(),
                terms: Terms {
                    place: place.clone(),
                    ..Terms::default()
                },
                document: None,
                ticket_secret: None,
                refund_override: None,
                voids: voids.clone(),
                offers: Vec::new(),
                reservations: Vec::new(),
                takeovers: 0,
            });
        }
        Event::CartVoided { cart, .. } => close(register, *cart),
        Event::Completed { cart, receipt } => {
            close(register, *cart);
            register.receipts += 1;
            register.cards.record_uncharged(receipt);
            register.last_receipt = Some(receipt.clone());
        }
        Event::Suspended { ticket, open, .. } => {
            register.tickets = suspend::sequence_number(ticket).unwrap_or(register.tickets);
            close(register, open.id);
        }
        Event::Surrendered { open, .. } => close(register, open.id),
        Event::Resumed { open, .. } => register.cart = Some(open.as_ref().clone()),
        _ => {}
    }
}

/// Applies business day, drawer and Z report events.
fn evolve_day(register: &mut Register, event: &Event) {
    match event {
        Event::DayOpened { day, .. } => register.day = Some(day.clone()),
        Event::DayClosed { .. } => register.day = None,
        Event::DrawerOpened { float, by, at } => {
            register.drawer = Some(Drawer {
                assigned: by.clone(),
                opened_at: *at,
                cash_minor: float.minor(),
                others: BTreeMap::new(),
            });
        }
        Event::DrawerAssigned { employee, .. } => {
            if let Some(drawer) = &mut register.drawer {
                drawer.assigned = employee.clone();
            }
        }
        Event::DrawerCounted { .. } => register.drawer = None,
        Event::ReportedZ { number, .. } => {
            register.reports_z = *number;
            register.period = Arc::default();
        }
        _ => {}
    }
}

fn evolve_training(register: &mut Register, event: &Event) {
    match event {
        Event::TrainingStarted { by, at } => {
            let training = Training::new(by, *at, register);
            register.training = Some(Box::new(training));
        }
        Event::TrainingEnded { .. } => register.training = None,
        Event::Training { event } => {
            // A correct PIN resets the backoff even in training mode.
            if let Event::Approved { by, .. } = event.as_ref() {
                register.wrong_pins.reset(by);
            }
            if let Some(training) = &mut register.training {
                evolve(&mut training.register, event);
            }
        }
        _ => {}
    }
}

/// Adds the event to the period totals and to the expected drawer contents.
fn tally(register: &mut Register, event: &Event) {
    crate::rights::count_risks(&mut register.risked, event);
    if Tally::counts(event) {
        Arc::make_mut(&mut register.period).add(event);
    }
    if let Some(drawer) = &mut register.drawer {
        drawer.cash_minor = drawer.cash_minor.saturating_add(cash_effect(event));
        update_other_tenders(&mut drawer.others, event);
    }
}

fn close(register: &mut Register, cart: CartId) {
    register.cart.take_if(|open| open.id == cart);
}

pub(crate) fn evolve_cart(cart: &mut Cart, event: &Event) {
    match event {
        Event::LineAdded { line, .. } => cart.lines.push(line.clone()),
        Event::QuantityChanged { line, .. }
        | Event::PriceOverridden { line, .. }
        | Event::LineVoided { line, .. }
        | Event::TaxOverridden { line, .. }
        | Event::NoteAdded {
            line: Some(line), ..
        } => {
            if let Some(line) = cart.lines.iter_mut().find(|own| own.number == *line) {
                evolve_line(line, event);
            }
        }
        Event::NoteAdded { text, .. } => cart.notes.push(text.clone()),
        Event::AgeConfirmed { years, .. } => cart.age_confirmed = cart.age_confirmed.max(*years),
        Event::CustomerSet {
            customer,
            name,
            tier,
            customer_snapshot,
            ..
        } => {
            cart.customer = Some((customer.clone(), name.clone(), *tier));
            cart.terms.customer_snapshot = customer_snapshot.as_ref().clone();
        }
        Event::CustomerUnset { .. } => {
            cart.customer = None;
            cart.terms.customer_snapshot = CustomerSnapshot::default();
        }
        Event::RefundMethodOverridden { reason, .. } => {
            cart.refund_override = Some(Box::new(reason.clone()));
        }
        Event::Repriced {
            book,
            prices,
            as_of,
            ..
        } => {
            cart.reprice(*book, prices);
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        Event::TenderStarted { at, due, as_of, .. } => {
            cart.phase = CartPhase::Paying { at: *at, due: *due };
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        Event::Tendered { tender, .. } => cart.tenders.push(tender.clone()),
        Event::TendersCanceled { .. } => {
            cart.tenders.clear();
            cart.phase = CartPhase::Selling;
        }
        Event::TenderVoided { number, .. } => {
            let place = usize::try_from(*number).unwrap_or(usize::MAX);
            if (1..=cart.tenders.len()).contains(&place) {
                cart.tenders.remove(place - 1);
            }
            if cart.tenders.is_empty() && cart.voids.is_none() {
                cart.phase = CartPhase::Selling;
            }
        }
        Event::ReservationsHeld { reservations, .. } => cart.reservations.clone_from(reservations),
        Event::LimitsUpdated { offers, .. } => {
            cart.offers.clone_from(offers);
            terms::evolve(&mut cart.terms, event);
        }
        _ => terms::evolve(&mut cart.terms, event),
    }
}

fn evolve_line(line: &mut Line, event: &Event) {
    match event {
        Event::QuantityChanged { quantity, .. } => line.quantity = *quantity,
        Event::PriceOverridden {
            unit_price, reason, ..
        } => {
            line.unit_price = *unit_price;
            line.price_override = Some(reason.clone());
        }
        Event::LineVoided { .. } => line.voided = true,
        Event::TaxOverridden { tax, reason, .. } => {
            line.tax = tax.clone();
            line.detail.tax_override = Some(reason.clone());
        }
        Event::NoteAdded { text, .. } => line.detail.notes.push(text.clone()),
        _ => {}
    }
}
