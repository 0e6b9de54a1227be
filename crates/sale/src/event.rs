//! The events of a register, which make up the journal. Once written, a variant or a field never changes its
//! meaning.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use catalog::{
    Attributes, BookVersion, CustomerField, CustomerId, DepartmentId, EmployeeId, ItemId, KitPart,
    Marks, Role, TaxCategory, TaxId, TaxPart, Tier,
};
use money::{Money, Quantity, Rate};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_plain;
use crate::{
    BusinessDay, CardAnswer, CardAsk, CardPaid, CardStored, Cart, CartDiscount, CartId,
    CustomerSnapshot, Demand, HandedCoupon, LocalTime, Pile, PostVoid, Receipt, ReturnOf, Right,
    Risk, Share, Signing, SoldAt, StockWork, TakenFrom, Tally,
};

/// The tax of a line when the item was scanned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineTax {
    pub id: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    /// The part of each authority, if there are several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<TaxPart>,
}

impl From<TaxCategory> for LineTax {
    fn from(tax: TaxCategory) -> LineTax {
        LineTax {
            id: tax.id,
            name: tax.name,
            rate: tax.rate,
            included: tax.included,
            parts: tax.parts,
        }
    }
}

/// Who made an exception to the store's rules, such as a price override, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OverrideReason {
    pub by: EmployeeId,
    pub reason: String,
}

/// One line of a cart. It is complete: it can be shown, priced and printed without a catalog.
// It is copied from its event to the cart and the receipt, so copies share their data until one changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Line(Arc<LineData>);

/// The data of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineData {
    /// From 1, in order of scanning; never used again in a cart.
    pub number: u32,
    pub item: ItemId,
    /// What was scanned or typed.
    pub code: String,
    pub description: String,
    pub department: DepartmentId,
    pub brand: Option<String>,
    pub quantity: Quantity,
    /// Per piece or per kilogram.
    pub unit_price: Money,
    /// Per piece, on top of the price.
    pub deposit: Option<Money>,
    pub tax: LineTax,
    #[serde(default)]
    pub price_override: Option<OverrideReason>,
    #[serde(default)]
    pub voided: bool,
    #[serde(default, skip_serializing_if = "LineDetail::is_plain")]
    pub detail: LineDetail,
}

impl From<LineData> for Line {
    fn from(text: LineData) -> Line {
        Line(Arc::new(text))
    }
}

impl Deref for Line {
    type Target = LineData;

    fn deref(&self) -> &LineData {
        &self.0
    }
}

impl DerefMut for Line {
    fn deref_mut(&mut self) -> &mut LineData {
        Arc::make_mut(&mut self.0)
    }
}

impl Line {
    /// The best-before date of the goods, if it was before a day.
    pub fn past_best_before(&self, day: &BusinessDay) -> Option<&str> {
        let best_before = self.detail.marks.best_before.as_deref()?;
        // ISO dates sort as text.
        (best_before < day.0.as_str()).then_some(best_before)
    }
}

/// Data that few lines have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct LineDetail {
    /// Lot, dates and serial number from the code.
    pub marks: Marks,
    pub notes: Vec<String>,
    /// Whether a promotion added it as a gift.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub free_gift: bool,
    /// The override of the item's tax.
    pub tax_override: Option<OverrideReason>,
    /// Set if the line is a return.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub returned: Option<Box<ReturnOf>>,
    /// The line that this one is linked to: they change and are voided together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub linked_to: Option<u32>,
    /// The parts that leave stock for each one, instead of the item itself.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kit: Vec<KitPart>,
    /// The weight of the packaging, which is subtracted from weights.
    #[serde(skip_serializing_if = "is_plain")]
    pub tare_grams: i64,
    /// The lowest price of a piece or a kilogram after all discounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub floor: Option<Money>,
    /// The number of the gift card onto which the price of the line is loaded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gift_card: Option<String>,
    /// The item's attributes for promotions.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    /// A delivery or a service.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub fee: bool,
    /// The quantity in a piece with a price label, if it is not one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holds: Option<Quantity>,
    /// Whether stock is also kept by lot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_lot: bool,
    /// The customer whose account the price of the line pays off.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<CustomerId>,
}

impl LineDetail {
    pub fn is_plain(&self) -> bool {
        *self == LineDetail::default()
    }
}

/// A payment or refund.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Tender {
    Cash {
        amount: Money,
    },
    /// The difference from rounding to the smallest coin.
    Rounding {
        amount: Money,
    },
    ForeignCash {
        given: Money,
        /// The exchange rate to the store's currency.
        rate: String,
        amount: Money,
    },
    Voucher {
        number: String,
        /// The value printed on it.
        face: Money,
        amount: Money,
    },
    Cheque {
        number: String,
        amount: Money,
    },
    /// A credit note: spent, or issued if the amount is negative.
    StoreCredit {
        number: String,
        amount: Money,
    },
    Account {
        customer: CustomerId,
        amount: Money,
    },
    /// A gift card: spent, or loaded if the amount is negative.
    GiftCard {
        number: String,
        amount: Money,
        /// Its balance afterwards, as far as the lane knew.
        left: Money,
    },
    /// A customer's loyalty points: spent, or credited if the amount is negative.
    Points {
        customer: CustomerId,
        points: i64,
        amount: Money,
        /// The customer's balance afterwards, as far as the lane knew, without the points that the sale earns.
        left: i64,
    },
    /// Food stamps (SNAP), charged or refunded at a terminal of their own.
    FoodStamps {
        amount: Money,
        /// What they pay of each line, by its number.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        lines: Vec<(u32, Money)>,
    },
    /// A card: charged, or refunded if the amount is negative.
    Card {
        amount: Money,
        card: Box<CardPaid>,
    },
}

impl Tender {
    pub fn amount(&self) -> Money {
        match self {
            Tender::Cash { amount }
            | Tender::Rounding { amount }
            | Tender::ForeignCash { amount, .. }
            | Tender::Voucher { amount, .. }
            | Tender::Cheque { amount, .. }
            | Tender::StoreCredit { amount, .. }
            | Tender::Account { amount, .. }
            | Tender::GiftCard { amount, .. }
            | Tender::Points { amount, .. }
            | Tender::FoodStamps { amount, .. }
            | Tender::Card { amount, .. } => *amount,
        }
    }

    /// What a terminal charged a card beyond the amount and the tip; negative if it was refunded.
    pub fn surcharge(&self) -> Option<Money> {
        let Tender::Card { amount, card } = self else {
            return None;
        };
        let known = amount
            .minor()
            .saturating_abs()
            .saturating_add(card.tip().map_or(0, Money::minor));
        let extra = card.approval.amount.minor().saturating_sub(known);
        (extra > 0).then(|| Money::from_minor(extra * amount.minor().signum(), amount.currency()))
    }

    /// The id of the tender's kind in totals and reports.
    pub fn kind(&self) -> &'static str {
        match self {
            Tender::Cash { .. } => "cash",
            Tender::Rounding { .. } => "rounding",
            Tender::ForeignCash { .. } => "foreign-cash",
            Tender::Voucher { .. } => "voucher",
            Tender::Cheque { .. } => "cheque",
            Tender::StoreCredit { .. } => "store-credit",
            Tender::Account { .. } => "account",
            Tender::GiftCard { .. } => "gift-card",
            Tender::Points { .. } => "points",
            Tender::FoodStamps { .. } => "food-stamps",
            Tender::Card { .. } => "card",
        }
    }
}

/// What happened at a lane: an entry of its journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Event {
    SignedIn {
        employee: EmployeeId,
        name: String,
        role: Role,
        at: LocalTime,
    },
    /// A wrong PIN was entered for this number. The PIN is not kept, and neither is an unknown number.
    SignInFailed {
        employee: EmployeeId,
        at: LocalTime,
    },
    SignedOut {
        at: LocalTime,
    },
    CartOpened {
        cart: CartId,
        /// The prices and promotions of this version hold for the whole cart.
        book: BookVersion,
        day: BusinessDay,
        at: LocalTime,
        reference: Option<String>,
        #[serde(default, skip_serializing_if = "is_plain")]
        place: SoldAt,
        /// The receipt that it voids, if it is a void.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        voids: Option<Box<PostVoid>>,
    },
    LineAdded {
        cart: CartId,
        line: Line,
    },
    QuantityChanged {
        cart: CartId,
        line: u32,
        quantity: Quantity,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reason: Option<Box<OverrideReason>>,
    },
    PriceOverridden {
        cart: CartId,
        line: u32,
        unit_price: Money,
        reason: OverrideReason,
    },
    LineVoided {
        cart: CartId,
        line: u32,
    },
    AgeConfirmed {
        cart: CartId,
        years: u8,
        by: EmployeeId,
    },
    CustomerSet {
        cart: CartId,
        customer: CustomerId,
        name: String,
        tier: Tier,
        #[serde(default, skip_serializing_if = "is_plain")]
        standing: Box<CustomerSnapshot>,
    },
    /// The customer was removed from the sale.
    CustomerUnset {
        cart: CartId,
    },
    /// Payment begins; prices are fixed at this moment.
    TenderStarted {
        cart: CartId,
        at: LocalTime,
        due: Money,
        /// The moment whose promotions the sale keeps, if others are valid by now.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        as_of: Option<LocalTime>,
    },
    Tendered {
        cart: CartId,
        tender: Tender,
    },
    TendersReturned {
        cart: CartId,
    },
    CartVoided {
        cart: CartId,
        reason: String,
        at: LocalTime,
    },
    /// The sale is paid. Once this is durable the receipt is printed.
    Completed {
        cart: CartId,
        receipt: Box<Receipt>,
    },
    /// Someone with another role approved the command that follows.
    Approved {
        by: EmployeeId,
        name: String,
        role: Role,
        /// The cashier who asked.
        asked_by: EmployeeId,
        /// The command's name, such as `override-price`.
        command: String,
        at: LocalTime,
        /// The reason; empty if none was asked for.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        reason: String,
        /// The lane where it was approved, if it was another one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lane: Option<u32>,
    },
    /// Someone approved the request of another lane here. That lane's journal says whether it was carried out.
    Vouched {
        by: EmployeeId,
        name: String,
        role: Role,
        /// The number of the lane that asked.
        lane: u32,
        /// The cashier who asked.
        asked_by: EmployeeId,
        /// The command's name, such as `override-price`.
        command: String,
        reason: String,
        at: LocalTime,
    },
    TaxOverridden {
        cart: CartId,
        line: u32,
        tax: LineTax,
        reason: OverrideReason,
    },
    Noted {
        cart: CartId,
        line: Option<u32>,
        text: String,
    },
    /// A sale was suspended as it was.
    Suspended {
        /// Number on the slip, unique in the store.
        slip: String,
        open: Box<Cart>,
        by: EmployeeId,
        at: LocalTime,
    },
    /// The open sale holds these rights from now on.
    RightsHeld {
        cart: CartId,
        rights: Vec<Right>,
        /// What it took from this lane's shares.
        drawn: Vec<Share>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        risk: Option<Box<Risk>>,
    },
    /// The open sale was given up, because the lane with the number `to` has taken it over.
    Surrendered {
        open: Box<Cart>,
        to: u32,
        at: LocalTime,
    },
    /// A suspended sale was resumed here, or another lane's open sale was taken over.
    Resumed {
        /// For a take-over, its name.
        slip: String,
        open: Box<Cart>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        from: Option<TakenFrom>,
        by: EmployeeId,
        at: LocalTime,
    },
    /// A person told the lane the date and time.
    DateConfirmed {
        /// What the lane took it to be.
        was: LocalTime,
        by: EmployeeId,
        at: LocalTime,
    },
    DayOpened {
        day: BusinessDay,
        by: EmployeeId,
        at: LocalTime,
    },
    DayClosed {
        day: BusinessDay,
        /// Receipts of this lane that had not reached the store yet.
        unshared_receipts: u64,
        by: EmployeeId,
        at: LocalTime,
    },
    /// A business day of the whole store was closed.
    StoreClosed {
        day: BusinessDay,
        /// Every lane of the store, as far as this one knew, in order of their numbers.
        lanes: Vec<LaneAtClose>,
        /// Receipts of this lane that had not reached the store yet.
        unshared_receipts: u64,
        by: EmployeeId,
        at: LocalTime,
    },
    DrawerOpened {
        float: Money,
        by: EmployeeId,
        at: LocalTime,
    },
    DrawerAssigned {
        employee: EmployeeId,
        by: EmployeeId,
        at: LocalTime,
    },
    NoSale {
        reason: String,
        by: EmployeeId,
        at: LocalTime,
    },
    CashMoved {
        movement: CashMovement,
        /// Positive.
        amount: Money,
        reason: String,
        by: EmployeeId,
        at: LocalTime,
    },
    /// Foreign cash, cheques or vouchers went to the safe.
    TenderDropped {
        /// The code of a currency, `cheque` or `voucher`.
        of: String,
        /// Positive.
        amount: Money,
        by: EmployeeId,
        at: LocalTime,
    },
    /// The drawer was counted and closed.
    DrawerCounted {
        /// The value of one piece and the number of pieces, highest value first.
        pieces: Vec<(Money, u32)>,
        counted: Money,
        expected: Money,
        /// The other contents, counted or expected, by currency code, `cheque` and `voucher`.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        others: BTreeMap<String, Pile>,
        by: EmployeeId,
        at: LocalTime,
    },
    /// One tender was returned. The sale continues if it was the only one.
    TenderVoided {
        cart: CartId,
        /// Its place among the tenders, from 1.
        number: u32,
    },
    CouponTaken {
        cart: CartId,
        coupon: HandedCoupon,
    },
    CouponReturned {
        cart: CartId,
        /// Its place among the coupons, from 1.
        number: u32,
    },
    /// A manual discount was given.
    DiscountGiven {
        cart: CartId,
        discount: CartDiscount,
    },
    DiscountVoided {
        cart: CartId,
        /// Its place among the manual discounts, from 1.
        number: u32,
    },
    /// The customer was quoted a price for a tender, or for any.
    TenderQuoted {
        cart: CartId,
        tender: Option<String>,
        before: Money,
        due: Money,
    },
    /// The newest prices and promotions were applied to the open sale.
    Requoted {
        cart: CartId,
        book: BookVersion,
        /// The new prices, by line.
        prices: BTreeMap<u32, Money>,
        /// The price before and after.
        before: Money,
        due: Money,
        /// The moment whose promotions now apply.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        as_of: Option<LocalTime>,
    },
    /// The remaining limits of promotions, as far as this lane knows.
    LimitsKnown {
        cart: CartId,
        /// How often each promotion with a store or daily limit may still be given; replaces what the sale had.
        rights: BTreeMap<String, u32>,
        /// What the sale uses of those limits.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        offers: Vec<Demand>,
        /// How often each promotion with a customer limit was given to the sale's customer.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        given: BTreeMap<String, u32>,
        /// The customer's standing, if it has changed since they were set.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        standing: Option<Box<CustomerSnapshot>>,
    },
    /// The open sale may refund money in another way than it was paid.
    RefundOtherwise {
        cart: CartId,
        reason: OverrideReason,
    },
    /// A request to the card terminal. It is sent once this is durable.
    CardAsked {
        ask: Box<CardAsk>,
    },
    /// The cashier wants to cancel the current request to the terminal.
    CardCancelled {
        number: u64,
        by: EmployeeId,
        at: LocalTime,
    },
    /// The outcome of a request to the card terminal.
    CardAnswered {
        ask: Box<CardAsk>,
        answer: CardAnswer,
        /// Whether it had been left to a person.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        late: bool,
        at: LocalTime,
    },
    /// The outcome of a request could not be found out. The sale continues as if it had not been made, and a
    /// person checks.
    CardLeft {
        ask: Box<CardAsk>,
        /// Why the outcome is unknown.
        doubt: String,
        reason: String,
        by: EmployeeId,
        at: LocalTime,
    },
    /// The outcome of an offline card payment, of this lane or of one that cannot follow it up.
    CardCharged {
        stored: Box<CardStored>,
        answer: CardAnswer,
        at: LocalTime,
    },
    /// Stock changed other than by a sale.
    StockMoved {
        item: ItemId,
        /// What was scanned or typed.
        code: String,
        work: StockWork,
        /// The change in stock, in thousandths of the item's unit.
        milli: i64,
        /// The stock before, as far as the lane knew; none if it had never changed.
        before_milli: Option<i64>,
        /// The lot, if stock is kept by lot; the stock before is then that of the lot.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lot: Option<String>,
        by: EmployeeId,
        at: LocalTime,
    },
    /// A customer was added or changed.
    CustomerKept {
        customer: CustomerId,
        /// Whether the customer was new, as far as the lane knew.
        created: bool,
        /// The changed fields; an empty text clears a field.
        fields: BTreeMap<CustomerField, String>,
        /// What the lane knew of those fields before.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        base: BTreeMap<CustomerField, String>,
        by: EmployeeId,
        at: LocalTime,
    },
    /// Two customers were merged.
    CustomersMerged {
        /// From now on it stands for the other one.
        from: CustomerId,
        into: CustomerId,
        reason: String,
        by: EmployeeId,
        at: LocalTime,
    },
    /// A customer asked to be forgotten.
    CustomerErased {
        customer: CustomerId,
        reason: String,
        by: EmployeeId,
        at: LocalTime,
    },
    /// Training mode started.
    TrainingBegun {
        by: EmployeeId,
        at: LocalTime,
    },
    /// Training mode ended, and everything from it is dropped.
    TrainingEnded {
        by: EmployeeId,
        at: LocalTime,
    },
    /// An event of a training, which does not count.
    Training {
        event: Box<Event>,
    },
    /// An event of the signing device.
    Signing {
        what: Signing,
        at: LocalTime,
    },
    /// The lane's reporting period ended.
    ReportedZ {
        /// From 1 on each lane.
        number: u64,
        report: Box<Tally>,
        by: EmployeeId,
        at: LocalTime,
    },
}

/// The status of a lane when the store's business day is closed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneAtClose {
    pub number: u32,
    pub name: String,
    pub stands: LaneStands,
}

/// The status of a lane for a business day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LaneStands {
    /// It has closed the day, or never opened it.
    Closed,
    /// The day is still open.
    Open,
    /// It cannot be reached, so its last sales may be missing.
    Missing,
}
/// Cash that enters or leaves a drawer without a sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CashMovement {
    /// To the safe.
    Drop,
    PayIn,
    PayOut,
}
