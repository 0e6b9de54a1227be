//! The state of a register: the fold of its events.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{BookVersion, CustomerId, EmployeeId, Role, Tier};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::counting::move_others;
use crate::tally::cash_effect;
use crate::{
    BusinessDay, Cards, CartId, CustomerSnapshot, Demand, Event, Line, LocalTime, OverrideReason,
    PostVoid, Receipt, Right, SavedDocument, SignatureChain, Tally, Tender, Terms, Training,
    WrongPins, card, signing, suspend, terms,
};

/// Who is signed in.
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

/// An open basket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cart {
    pub id: CartId,
    pub book: BookVersion,
    pub day: BusinessDay,
    pub opened_at: LocalTime,
    pub reference: Option<String>,
    pub lines: Vec<Line>,
    pub customer: Option<(CustomerId, String, Tier)>,
    /// The age that was confirmed, in whole years; 0 while none was.
    pub age_confirmed: u8,
    pub phase: CartPhase,
    pub tenders: Vec<Tender>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// What affects its price besides its lines.
    #[serde(default, skip_serializing_if = "terms::is_plain")]
    pub terms: Terms,
    /// Set while it is a saved document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<Box<SavedDocument>>,
    /// The secret letters in the barcode of its last slip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slip_secret: Option<String>,
    /// Who allowed its money to be refunded in another way than it was paid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund_otherwise: Option<Box<OverrideReason>>,
    /// The receipt that it voids. It starts with the refund and never sells.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voids: Option<Box<PostVoid>>,
    /// What its price uses of limited promotions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<Demand>,
    /// What is set aside for it of scarce things.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rights: Vec<Right>,
    /// How often it was taken over.
    #[serde(default, skip_serializing_if = "terms::is_plain")]
    pub turn: u32,
}

/// A cash drawer in use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Drawer {
    /// The cashier that it is assigned to.
    pub assigned: EmployeeId,
    pub opened_at: LocalTime,
    /// The expected cash in minor units; negative if more went out than came in. Never shown before the count.
    pub cash_minor: i64,
    /// The other expected contents in minor units: by currency code, `cheque` and `voucher`. Never shown
    /// either.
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

    /// The moment whose promotions apply when it is priced at `at`: during the sale, the moment when it was
    /// opened or last repriced.
    pub fn promotions_at(&self, at: LocalTime) -> LocalTime {
        match self.phase {
            CartPhase::Selling => self.terms.as_of.unwrap_or(self.opened_at),
            CartPhase::Paying { .. } => self.terms.as_of.unwrap_or(at),
        }
    }

    /// Sets another promotion book, and new prices for these lines.
    pub(crate) fn quote_anew(&mut self, book: BookVersion, prices: &BTreeMap<u32, Money>) {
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

/// Everything a lane's register remembers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Register {
    pub cashier: Option<Cashier>,
    pub cart: Option<Cart>,
    /// Number of the last cart opened.
    pub carts: u64,
    /// Number of receipts printed.
    pub receipts: u64,
    pub last_receipt: Option<Box<Receipt>>,
    /// Wrong PINs since the last correct one, for each number.
    #[serde(default, skip_serializing_if = "WrongPins::is_empty")]
    pub wrong_pins: WrongPins,
    /// The business day that was opened; none if days follow the calendar.
    #[serde(default)]
    pub day: Option<BusinessDay>,
    #[serde(default)]
    pub drawer: Option<Drawer>,
    /// Sums since the last Z report.
    #[serde(default)]
    pub period: Arc<Tally>,
    /// Number of the last Z report.
    #[serde(default)]
    pub reports_z: u64,
    /// Number of the last slip of a suspended sale.
    #[serde(default)]
    pub slips: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risked: Option<crate::DayRisk>,
    /// How many customers were added here.
    #[serde(default, skip_serializing_if = "terms::is_plain")]
    pub customers: u64,
    /// The requests to the card terminal.
    #[serde(default, skip_serializing_if = "Cards::is_plain")]
    pub cards: Cards,
    /// The state of the signing device.
    #[serde(default, skip_serializing_if = "SignatureChain::is_plain")]
    pub signatures: SignatureChain,
    /// Set in training mode: everything happens in its register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub training: Option<Box<Training>>,
    /// Whether this is the register of a training.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_training: bool,
}

impl Register {
    /// The active register: this one, or that of its training.
    pub fn working(&self) -> &Register {
        let training = self.training.as_ref();
        training.map_or(self, |training| &training.register)
    }

    /// The active register for display: without the sums and the expected drawer contents, because counts are
    /// blind.
    pub fn shown(&self) -> Register {
        let mut shown = self.working().clone();
        shown.wrong_pins.clone_from(&self.wrong_pins);
        shown.period = Arc::default();
        if let Some(drawer) = &mut shown.drawer {
            drawer.cash_minor = 0;
            drawer.others.clear();
        }
        shown
    }
}

/// Applies one event to the state. Events come from `decide` or from the journal, in order; one that does not
/// fit the state changes nothing.
pub fn evolve(register: &mut Register, event: &Event) {
    tally(register, event);
    signing::evolve(register, event);
    match event {
        Event::SignedIn { .. }
        | Event::SignInFailed { .. }
        | Event::SignedOut { .. }
        | Event::Approved { .. }
        | Event::Vouched { .. } => evolve_people(register, event),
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
        | Event::Noted { cart, .. }
        | Event::TenderVoided { cart, .. }
        | Event::CouponTaken { cart, .. }
        | Event::CouponReturned { cart, .. }
        | Event::DiscountGiven { cart, .. }
        | Event::DiscountVoided { cart, .. }
        | Event::TenderQuoted { cart, .. }
        | Event::Requoted { cart, .. }
        | Event::LimitsKnown { cart, .. }
        | Event::RightsHeld { cart, .. }
        | Event::RefundOtherwise { cart, .. }
        | Event::TendersReturned { cart } => {
            if let Some(open) = register.cart.as_mut().filter(|open| open.id == *cart) {
                evolve_cart(open, event);
                open.terms.food_stamps = crate::eligible::covered(&open.tenders);
            }
        }
        Event::DayOpened { .. }
        | Event::DayClosed { .. }
        | Event::DrawerOpened { .. }
        | Event::DrawerAssigned { .. }
        | Event::DrawerCounted { .. }
        | Event::ReportedZ { .. } => evolve_day(register, event),
        Event::CustomerKept { created, .. } => {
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
        Event::CardAsked { .. }
        | Event::CardCancelled { .. }
        | Event::CardAnswered { .. }
        | Event::CardCharged { .. }
        | Event::CardLeft { .. } => card::evolve(register, event),
        Event::TrainingBegun { .. } | Event::TrainingEnded { .. } | Event::Training { .. } => {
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
            register.wrong_pins.forgive(employee);
            register.cashier = Some(Cashier {
                employee: employee.clone(),
                name: name.clone(),
                role: *role,
                since: *at,
            });
        }
        Event::SignInFailed { employee, at } => register.wrong_pins.add(employee, *at),
        Event::SignedOut { .. } => register.cashier = None,
        Event::Approved { by, .. } | Event::Vouched { by, .. } => register.wrong_pins.forgive(by),
        _ => {}
    }
}

/// How a sale begins and ends.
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
                kept: None,
                slip_secret: None,
                refund_otherwise: None,
                voids: voids.clone(),
                offers: Vec::new(),
                rights: Vec::new(),
                turn: 0,
            });
        }
        Event::CartVoided { cart, .. } => close(register, *cart),
        Event::Completed { cart, receipt } => {
            close(register, *cart);
            register.receipts += 1;
            register.cards.store(receipt);
            register.last_receipt = Some(receipt.clone());
        }
        Event::Suspended { slip, open, .. } => {
            register.slips = suspend::number_on(slip).unwrap_or(register.slips);
            close(register, open.id);
        }
        Event::Surrendered { open, .. } => close(register, open.id),
        Event::Resumed { open, .. } => register.cart = Some(open.as_ref().clone()),
        _ => {}
    }
}

/// The business day, and the drawer of the day.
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
        Event::TrainingBegun { by, at } => {
            let training = Training::new(by, *at, register);
            register.training = Some(Box::new(training));
        }
        Event::TrainingEnded { .. } => register.training = None,
        Event::Training { event } => {
            // A correct PIN counts, whatever it was entered for.
            if let Event::Approved { by, .. } = event.as_ref() {
                register.wrong_pins.forgive(by);
            }
            if let Some(training) = &mut register.training {
                evolve(&mut training.register, event);
            }
        }
        _ => {}
    }
}

/// Adds the event to the sums of the period and to what should be in the drawer.
fn tally(register: &mut Register, event: &Event) {
    crate::rights::count_risks(&mut register.risked, event);
    if Tally::counts(event) {
        Arc::make_mut(&mut register.period).add(event);
    }
    if let Some(drawer) = &mut register.drawer {
        drawer.cash_minor = drawer.cash_minor.saturating_add(cash_effect(event));
        move_others(&mut drawer.others, event);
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
        | Event::Noted {
            line: Some(line), ..
        } => {
            if let Some(line) = cart.lines.iter_mut().find(|own| own.number == *line) {
                evolve_line(line, event);
            }
        }
        Event::Noted { text, .. } => cart.notes.push(text.clone()),
        Event::AgeConfirmed { years, .. } => cart.age_confirmed = cart.age_confirmed.max(*years),
        Event::CustomerSet {
            customer,
            name,
            tier,
            standing,
            ..
        } => {
            cart.customer = Some((customer.clone(), name.clone(), *tier));
            cart.terms.standing = standing.as_ref().clone();
        }
        Event::CustomerUnset { .. } => {
            cart.customer = None;
            cart.terms.standing = CustomerSnapshot::default();
        }
        Event::RefundOtherwise { reason, .. } => {
            cart.refund_otherwise = Some(Box::new(reason.clone()));
        }
        Event::Requoted {
            book,
            prices,
            as_of,
            ..
        } => {
            cart.quote_anew(*book, prices);
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        Event::TenderStarted { at, due, as_of, .. } => {
            cart.phase = CartPhase::Paying { at: *at, due: *due };
            cart.terms.as_of = as_of.or(cart.terms.as_of);
        }
        Event::Tendered { tender, .. } => cart.tenders.push(tender.clone()),
        Event::TendersReturned { .. } => {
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
        Event::RightsHeld { rights, .. } => cart.rights.clone_from(rights),
        Event::LimitsKnown { offers, .. } => {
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
        Event::Noted { text, .. } => line.detail.notes.push(text.clone()),
        _ => {}
    }
}
