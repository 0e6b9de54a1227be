//! The state of a register and its open cart.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{BookVersion, CustomerId, EmployeeId, Role, Tier};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    BusinessDay, CardState, CartId, ClosingCount, DayRisk, Demand, Drawer, DrawerContents, Line,
    LocalTime, OverrideReason, PostVoid, Receipt, Refusal, RefusedScan, Reservation, SavedDocument,
    Tally, Tender, Terms, WrongPins, is_default,
};

pub const CART_LINES_MAX: usize = 999;
/// The reason for voiding an empty sale that was in the way of another command.
pub const EMPTY_SALE_REASON: &str = "empty";

/// The employee who is signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cashier {
    pub employee: EmployeeId,
    pub name: String,
    pub role: Role,
    pub since: LocalTime,
}

/// The reason a register was locked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LockReason {
    /// The cashier locked it.
    Requested,
    Idle,
    /// The lane was shut down, or was not running for longer than the idle time.
    Shutdown,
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
    /// Counts the changes to the lines, the customer, the discounts and the tenders. A payment names the version
    /// that the cashier saw.
    #[serde(default, skip_serializing_if = "is_default")]
    pub version: u32,
    pub book: BookVersion,
    pub day: BusinessDay,
    pub opened_at: LocalTime,
    pub reference: Option<String>,
    pub lines: Vec<Line>,
    /// The customer and their tier. A cart is journaled, so it has no personal details.
    pub customer: Option<(CustomerId, Tier)>,
    /// The age in years that the customer was confirmed to have reached, or 0 if their age was not checked.
    pub age_confirmed: u8,
    pub phase: CartPhase,
    pub tenders: Vec<Tender>,
    /// The drawer that took each of the tenders from before the sale was last suspended or taken over. It is `None` if
    /// the sale was taken over from that lane.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deposit_drawers: Vec<Option<crate::DrawerPeriod>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Everything that affects the price, other than the lines.
    #[serde(default, skip_serializing_if = "is_default")]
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
    /// How much the cart counts toward each promotion limit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<Demand>,
    /// The limited resources reserved for this cart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reservations: Vec<Reservation>,
    /// The number of times the cart has been taken over.
    #[serde(default, skip_serializing_if = "is_default")]
    pub takeovers: u32,
    /// The scans that were neither sold nor dismissed, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refused_scans: Vec<RefusedScan>,
    /// The amount that the cashier was told to enter on the standalone terminal, until they report the outcome. It is
    /// negative for a refund.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standalone_request: Option<Money>,
}

impl Cart {
    /// Returns an empty cart with default terms.
    pub fn new(id: CartId, book: BookVersion, day: BusinessDay, opened_at: LocalTime) -> Cart {
        Cart {
            id,
            book,
            day,
            opened_at,
            reference: None,
            lines: Vec::new(),
            customer: None,
            age_confirmed: 0,
            phase: CartPhase::Selling,
            tenders: Vec::new(),
            deposit_drawers: Vec::new(),
            notes: Vec::new(),
            terms: Terms::default(),
            document: None,
            ticket_secret: None,
            refund_override: None,
            voids: None,
            offers: Vec::new(),
            reservations: Vec::new(),
            takeovers: 0,
            refused_scans: Vec::new(),
            standalone_request: None,
            version: 0,
        }
    }

    pub fn line(&self, number: u32) -> Option<&Line> {
        self.lines.iter().find(|l| l.number == number && !l.voided)
    }

    /// Lines that were not voided.
    pub fn live_lines(&self) -> impl Iterator<Item = &Line> {
        self.lines.iter().filter(|line| !line.voided)
    }

    /// Returns the time at which promotions are evaluated when the cart is priced at `at`. Before payment
    /// begins, that is the time when the cart was opened or last repriced.
    pub fn promotion_time(&self, at: LocalTime) -> LocalTime {
        match self.phase {
            CartPhase::Selling => self.terms.as_of.unwrap_or(self.opened_at),
            CartPhase::Paying { .. } => self.terms.as_of.unwrap_or(at),
        }
    }

    /// Switches to another price book version and updates the prices, items and labels of the given lines. This ends
    /// any kept prices.
    pub fn reprice(
        &mut self,
        book: BookVersion,
        prices: &BTreeMap<u32, money::UnitPrice>,
        items: &BTreeMap<u32, catalog::ItemId>,
        shelves: &BTreeMap<u32, Option<Box<crate::ShelfTerms>>>,
    ) {
        self.book = book;
        self.terms.kept_prices = None;
        for line in &mut self.lines {
            if let Some(price) = prices.get(&line.number) {
                line.set_price(*price);
            }
            if let Some(item) = items.get(&line.number) {
                line.item.clone_from(item);
            }
            if let Some(terms) = shelves.get(&line.number) {
                line.detail.shelf.clone_from(terms);
            }
        }
    }

    pub fn amount_paid(&self) -> Option<Money> {
        self.tenders
            .iter()
            .map(Tender::amount)
            .reduce(Money::saturating_add)
    }
}

/// The complete state of a lane's register.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Register {
    pub cashier: Option<Cashier>,
    /// Whether the register refuses all commands until someone signs in. The cashier and the sale are kept.
    #[serde(default, skip_serializing_if = "is_default")]
    pub locked: bool,
    /// The manager or supervisor who has entered their PIN to do office work at this register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manager: Option<Box<Cashier>>,
    pub cart: Option<Cart>,
    /// The last sale that another lane took over from this one, and that lane's number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surrendered: Option<(CartId, u32)>,
    /// The sequence number of the most recently opened cart.
    pub carts: u64,
    /// Number of receipts printed.
    pub receipts: u64,
    pub last_receipt: Option<Box<Receipt>>,
    /// Wrong PINs since the last correct one, by employee number.
    #[serde(default, skip_serializing_if = "WrongPins::is_empty")]
    pub wrong_pins: WrongPins,
    /// The business day that was opened explicitly and has not been closed. It still ends at the store's cutoff.
    #[serde(default)]
    pub day: Option<BusinessDay>,
    #[serde(default)]
    pub drawer: Option<Drawer>,
    /// A lane can sell before anyone has confirmed the float, so the contents do not depend on `drawer`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub contents: DrawerContents,
    /// The float of the latest drawer, in minor units.
    #[serde(default, skip_serializing_if = "is_default")]
    pub float_minor: i64,
    /// The latest drawer count, which says how much cash the next drawer starts with.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_count: Option<Box<ClosingCount>>,
    /// The number of times that the drawer has been counted.
    #[serde(default, skip_serializing_if = "is_default")]
    pub drawer_counts: u64,
    /// The number of receipts that had been printed at the latest count.
    #[serde(default, skip_serializing_if = "is_default")]
    pub counted_receipts: u64,
    /// The number of those receipts that were in earlier drawers than the one counted last.
    #[serde(default)]
    pub earlier_receipts: u64,
    /// Whether this lane has not sold, moved cash or closed its day since the latest count.
    #[serde(default, skip_serializing_if = "is_default")]
    pub may_recount: bool,
    /// How many of the open cart's first tenders were collected earlier, at another lane or by another
    /// cashier. Handing them back is a refund.
    #[serde(default, skip_serializing_if = "is_default")]
    pub prepaid_tenders: usize,
    /// The business day of the first receipt since the last Z report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_sale_day: Option<BusinessDay>,
    /// Totals since the last Z report.
    #[serde(default)]
    pub period: Arc<Tally>,
    /// The sequence number of the most recent Z report.
    #[serde(default)]
    pub reports_z: u64,
    /// The sequence number of the most recent suspend ticket.
    #[serde(default)]
    pub tickets: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub risked: Option<DayRisk>,
    /// The number of stock transfers that this lane has numbered.
    #[serde(default, skip_serializing_if = "is_default")]
    pub transfers: u64,
    /// Number of customers created at this lane.
    #[serde(default, skip_serializing_if = "is_default")]
    pub customers: u64,
    /// The state of card payments.
    #[serde(default, skip_serializing_if = "is_default")]
    pub cards: CardState,
    /// Set in training mode, during which commands apply to the training register.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub training: Option<Box<Training>>,
    /// Whether this is a training register.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_training: bool,
}

impl Register {
    /// Returns the open sale, or refuses a command that needs one.
    pub fn require_sale(&self) -> Result<&Cart, Refusal> {
        self.cart.as_ref().ok_or(Refusal::NoSale)
    }

    /// Refuses a command that is only allowed between sales.
    pub fn require_no_sale(&self) -> Result<(), Refusal> {
        match self.cart {
            Some(_) => Err(Refusal::SaleOpen),
            None => Ok(()),
        }
    }

    /// Returns whether a sale is open and has anything in it. An empty sale blocks nothing, unless a client
    /// has just opened it explicitly.
    pub fn has_sale(&self) -> bool {
        self.cart.as_ref().is_some_and(|cart| {
            cart.live_lines().next().is_some()
                || cart.phase != CartPhase::Selling
                || !cart.refused_scans.is_empty()
                || (cart.version == 0 && cart.age_confirmed == 0)
        })
    }

    /// Returns the training register in training mode, and `self` otherwise.
    pub fn active_register(&self) -> &Register {
        let training = self.training.as_ref();
        training.map_or(self, |training| &training.register)
    }

    /// Returns a copy of the active register for display. Period totals and expected drawer contents are
    /// removed, because cashiers must count the drawer without knowing them.
    pub fn redacted(&self) -> Register {
        let mut redacted = self.active_register().clone();
        redacted.wrong_pins.clone_from(&self.wrong_pins);
        redacted.locked = self.locked;
        redacted.manager.clone_from(&self.manager);
        redacted.period = Arc::default();
        redacted.contents = DrawerContents::default();
        redacted
    }
}

/// The state of a training session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Training {
    /// The employee who started the session.
    pub by: EmployeeId,
    pub since: LocalTime,
    pub register: Register,
}

impl Training {
    /// Creates a session with an empty register and the current cashier.
    pub fn new(by: &EmployeeId, since: LocalTime, real: &Register) -> Training {
        Training {
            by: by.clone(),
            since,
            register: Register {
                cashier: real.cashier.clone(),
                day: real.day,
                is_training: true,
                ..Register::default()
            },
        }
    }
}
