//! The register events that make up the journal. Once released, a variant or field must never change its
//! meaning.

use std::collections::BTreeMap;
use std::ops::DerefMut;
use std::sync::Arc;

use catalog::{
    Attributes, BookVersion, CustomerField, CustomerId, DepartmentId, EmployeeId, ItemId, KitPart,
    Role, TaxCategory, TaxId, TaxPart, Tier, UnitDetails,
};
use money::{Currency, Money, Quantity, Rate, UnitCost, UnitPrice};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::topics::by_topic;
use crate::{
    BearerCode, BusinessDay, CardOutcome, CardRequest, CardResponse, CardWriteOff, Cart,
    CartDiscount, CartId, CashPlace, ClosedBooks, ClosingCount, CustomerConcern, CustomerSnapshot,
    Demand, DrawerCount, DrawerKey, KeptPrices, KitTax, LocalTime, LockReason, OfflineCardPayment,
    OpeningBalance, PostVoid, PresentedCoupon, Receipt, RefusedScan, Reservation, ReturnOrigin,
    Risk, SafeAdjustment, SaleSite, Share, ShelfCount, StockBooking, StockMovement, StockOperation,
    StockTransfer, TakeoverSource, Tally, Tender, TenderKind, is_default,
};

/// A line's tax category, as it was when the item was scanned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineTax {
    pub id: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    /// The part of the tax levied by each authority, if there are several authorities.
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

/// The employee who made an override, such as a price override, and their reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OverrideReason {
    pub by: EmployeeId,
    pub reason: String,
}

/// One line of a cart. A line is self-contained: it can be displayed, priced and printed without the catalog.
// Lines are cloned from events into carts and receipts, so the data is copy-on-write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, derive_more::Deref)]
#[serde(transparent)]
#[deref(forward)]
pub struct Line(Arc<LineData>);

/// The fields of a [`Line`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineData {
    /// The 1-based line number, in scan order. Never reused within a cart.
    pub number: u32,
    pub item: ItemId,
    /// The code that was scanned or typed.
    pub code: String,
    pub description: String,
    pub department: DepartmentId,
    pub brand: Option<String>,
    pub quantity: Quantity,
    /// The price per piece or per kilogram, rounded up to a whole minor unit. See `detail.price_excess`.
    pub unit_price: Money,
    /// The deposit per piece, charged on top of the price.
    pub deposit: Option<Money>,
    pub tax: LineTax,
    #[serde(default)]
    pub price_override: Option<OverrideReason>,
    #[serde(default)]
    pub voided: bool,
    #[serde(default, skip_serializing_if = "is_default")]
    pub detail: LineDetail,
}

impl From<LineData> for Line {
    fn from(text: LineData) -> Line {
        Line(Arc::new(text))
    }
}

impl DerefMut for Line {
    fn deref_mut(&mut self) -> &mut LineData {
        Arc::make_mut(&mut self.0)
    }
}

impl Line {
    /// Returns the unit price, including any fraction of a minor unit.
    pub fn exact_price(&self) -> UnitPrice {
        UnitPrice {
            ceiling: self.unit_price,
            excess: self.detail.price_excess,
        }
    }

    /// Returns the unit price that promotions and taxes start from. It is below [`Line::exact_price`] if an employee
    /// has lowered the price.
    pub fn selling_price(&self) -> UnitPrice {
        self.detail
            .lowered_price
            .map_or(self.exact_price(), Into::into)
    }

    pub fn set_price(&mut self, price: UnitPrice) {
        self.unit_price = price.ceiling;
        self.detail.price_excess = price.excess;
    }
}

/// Optional line data that most lines do not have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct LineDetail {
    /// The lot, dates and serial number read from the barcode.
    pub marks: UnitDetails,
    pub notes: Vec<String>,
    /// The options of a product's variant, such as `Navy, XL`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub variant: String,
    /// The hundredths of a minor unit by which the unit price was rounded up: 50 for a price of 0.035.
    #[serde(skip_serializing_if = "is_default")]
    pub price_excess: u8,
    /// The unit price that an employee has set below the regular one. The line keeps its regular price, and the
    /// difference is a discount.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lowered_price: Option<Money>,
    /// Set if the item's shelf label is guaranteed, and may be lower than the price book.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shelf: Option<Box<crate::ShelfTerms>>,
    /// Whether a promotion added this line as a free gift.
    #[serde(skip_serializing_if = "is_default")]
    pub free_gift: bool,
    /// Set if the item's tax was overridden.
    pub tax_override: Option<OverrideReason>,
    /// Set if the line is a return.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub returned: Option<Box<ReturnOrigin>>,
    /// The number of the parent line. Linked lines are changed and voided together with their parent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub linked_to: Option<u32>,
    /// If the item is a kit, the components in one kit. They are deducted from stock instead of the kit
    /// itself.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kit: Vec<KitPart>,
    /// The taxes of a kit whose components are taxed differently. The line's own tax is then the first of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kit_taxes: Vec<KitTax>,
    /// The items that a kit's serial numbers belong to. `marks` lists the numbers, separated by commas.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub serial_items: Vec<ItemId>,
    /// The lots of a kit's components that are tracked by lot.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub kit_lots: BTreeMap<ItemId, String>,
    /// The packaging weight, which is subtracted from the gross weight.
    #[serde(skip_serializing_if = "is_default")]
    pub tare_grams: i64,
    /// The minimum price per piece or kilogram after all discounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub floor: Option<Money>,
    /// The number of the gift card that this line loads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gift_card: Option<BearerCode>,
    /// The item's attributes for promotions.
    #[serde(skip_serializing_if = "Attributes::is_empty")]
    pub attributes: Attributes,
    /// Whether this line is a fee, such as for delivery or a service.
    #[serde(skip_serializing_if = "is_default")]
    pub fee: bool,
    /// For a package with a price label, the quantity that it contains. `None` if the quantity is unknown or
    /// exactly one unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub package_quantity: Option<Quantity>,
    /// Whether stock is also tracked by lot.
    #[serde(skip_serializing_if = "is_default")]
    pub by_lot: bool,
    /// The customer whose account this line pays off.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<CustomerId>,
    /// What that customer owed before this sale, unless another store's part was unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owed: Option<Money>,
}

by_topic! {
    /// Something that happened at a register, as recorded in the lane's journal.
    #[serde(rename_all = "kebab-case")]
    pub enum Event {
        /// Sign-ins, approvals and date confirmations.
        Session(SessionEvent) {
            SignedIn { employee: EmployeeId, name: String, role: Role, at: LocalTime },
            /// A wrong PIN was entered for this employee. The PIN is never stored, and neither are unknown
            /// employee numbers.
            SignInFailed { employee: EmployeeId, at: LocalTime },
            SignedOut { at: LocalTime },
            Locked { reason: LockReason, at: LocalTime },
            /// The cashier unlocked the register. If anyone else unlocks it, the cashier is signed out and the
            /// other employee is signed in instead.
            Unlocked { by: EmployeeId, at: LocalTime },
            /// A manager or supervisor entered their PIN to do office work at a cashier's register.
            ManagerAccessStarted { employee: EmployeeId, name: String, role: Role, at: LocalTime },
            ManagerAccessEnded { at: LocalTime },
            /// The store's recovery key was used to replace this manager's PIN.
            PinRecovered { employee: EmployeeId, name: String, at: LocalTime },
            /// Someone approved a command. The command's events follow this one.
            Approved {
                by: EmployeeId,
                name: String,
                role: Role,
                /// The cashier who requested approval.
                requested_by: EmployeeId,
                /// The command's name, such as `override-price`.
                command: String,
                at: LocalTime,
                /// The reason, or an empty string if none was required.
                #[serde(default, skip_serializing_if = "String::is_empty")]
                reason: String,
                /// The lane where the approval was given, if it was remote.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                lane: Option<u32>,
            },
            /// Someone at this lane approved another lane's request. The other lane's journal records whether the
            /// command was executed.
            ApprovedRemotely {
                by: EmployeeId,
                name: String,
                role: Role,
                /// The number of the requesting lane.
                lane: u32,
                /// The cashier who requested approval.
                requested_by: EmployeeId,
                /// The command's name, such as `override-price`.
                command: String,
                reason: String,
                at: LocalTime,
            },
            /// Someone at this lane declined an approval request.
            ApprovalDeclined {
                by: EmployeeId,
                name: String,
                role: Role,
                /// The number of the requesting lane.
                lane: u32,
                /// The cashier who requested approval.
                requested_by: EmployeeId,
                /// The command's name, such as `override-price`.
                command: String,
                at: LocalTime,
            },
            /// Someone confirmed the date and time.
            DateConfirmed {
                /// The lane's clock before the confirmation.
                was: LocalTime,
                by: EmployeeId,
                at: LocalTime,
            },
        }

        /// A sale starts, ends or moves to another lane.
        Sale(SaleEvent) {
            CartOpened {
                cart: CartId,
                /// The price book version that applies to the whole cart.
                book: BookVersion,
                day: BusinessDay,
                at: LocalTime,
                reference: Option<String>,
                #[serde(default, skip_serializing_if = "is_default")]
                place: SaleSite,
                /// Set if the cart was opened to void a receipt.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                voids: Option<Box<PostVoid>>,
            },
            CartVoided { cart: CartId, reason: String, at: LocalTime },
            /// The sale was paid in full. The receipt is printed once this event is durable.
            Completed { cart: CartId, receipt: Box<Receipt> },
            /// A sale was suspended.
            Suspended {
                /// The ticket number, which is unique in the store.
                ticket: String,
                open: Box<Cart>,
                by: EmployeeId,
                at: LocalTime,
            },
            /// This lane gave up its open sale because another lane took it over. `to` is that lane's number.
            Surrendered {
                open: Box<Cart>,
                to: u32,
                /// The number of lines that went with the sale. Later ones were added here in ignorance of the takeover.
                lines_taken: usize,
                at: LocalTime,
            },
            /// A suspended sale was resumed here, or another lane's open sale was taken over.
            Resumed {
                /// The ticket number of the suspended sale, or the takeover id if the sale was taken over.
                ticket: String,
                open: Box<Cart>,
                #[serde(default, skip_serializing_if = "Option::is_none")]
                from: Option<TakeoverSource>,
                by: EmployeeId,
                at: LocalTime,
            },
        }

        /// Changes to the open cart.
        Cart(CartEvent) {
            LineAdded { cart: CartId, line: Line },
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
                /// The price before any override, if it is higher than `unit_price`.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                regular: Option<UnitPrice>,
                reason: OverrideReason,
            },
            LineVoided { cart: CartId, line: u32 },
            /// The quantities of `lines` moved to an equal line. Nothing left the sale, so this is not a void.
            LinesMerged { cart: CartId, lines: Vec<u32>, into: u32 },
            TaxOverridden { cart: CartId, line: u32, tax: LineTax, reason: OverrideReason },
            NoteAdded { cart: CartId, line: Option<u32>, text: String },
            AgeConfirmed { cart: CartId, years: u8, by: EmployeeId },
            CustomerSet {
                cart: CartId,
                customer: CustomerId,
                tier: Tier,
                #[serde(default, skip_serializing_if = "is_default")]
                customer_snapshot: Box<CustomerSnapshot>,
            },
            /// The customer was removed from the sale.
            CustomerUnset { cart: CartId },
            CouponAdded { cart: CartId, coupon: PresentedCoupon },
            CouponRemoved {
                cart: CartId,
                /// The 1-based position among the coupons.
                number: u32,
            },
            /// A manual discount was applied.
            DiscountApplied { cart: CartId, discount: CartDiscount },
            DiscountVoided {
                cart: CartId,
                /// The 1-based position among the manual discounts.
                number: u32,
            },
            /// The sale was priced for a specific tender, or for any tender if `tender` is `None`.
            TenderQuoted { cart: CartId, tender: Option<String>, before: Money, due: Money },
            /// The cashier is to enter this amount on the standalone terminal. It is negative for a refund. The sale is
            /// frozen until they record the tender or cancel.
            StandaloneRequested { cart: CartId, amount: Money },
            /// The standalone terminal has not approved the requested amount.
            StandaloneCanceled { cart: CartId },
            /// The latest prices and promotions were applied to the open sale.
            Repriced {
                cart: CartId,
                book: BookVersion,
                /// The new prices, by line.
                prices: BTreeMap<u32, UnitPrice>,
                /// By line, the items that have replaced those of the earlier book.
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                items: BTreeMap<u32, catalog::ItemId>,
                /// By line, the terms of the shelf labels that have changed.
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                shelves: BTreeMap<u32, Option<Box<crate::ShelfTerms>>>,
                /// The total before repricing. `due` is the new total.
                before: Money,
                due: Money,
                /// The time at which promotions are now evaluated.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                as_of: Option<LocalTime>,
                /// The discounts that keep the lines at their earlier prices.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                kept: Option<Box<KeptPrices>>,
            },
            /// The open sale now belongs to another business day, because its own day has ended.
            DayChanged { cart: CartId, day: BusinessDay },
            /// The sale's copy of the remaining promotion limits was updated.
            LimitsUpdated {
                cart: CartId,
                /// The remaining uses of each promotion with a store or daily limit. Replaces the sale's previous
                /// values.
                remaining_uses: BTreeMap<String, u32>,
                /// How much the sale counts toward each promotion limit.
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                offers: Vec<Demand>,
                /// The number of times the sale's customer has redeemed each promotion with a per-customer limit.
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                redemptions: BTreeMap<String, u32>,
                /// The customer's data, if it has changed since the customer was added to the sale.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                customer_snapshot: Option<Box<CustomerSnapshot>>,
            },
            /// The open sale now holds these reservations.
            ReservationsHeld {
                cart: CartId,
                reservations: Vec<Reservation>,
                /// The amounts drawn from this lane's shares.
                drawn: Vec<Share>,
                #[serde(default, skip_serializing_if = "Option::is_none")]
                risk: Option<Box<Risk>>,
            },
            /// The open sale may be refunded to a tender other than the original one.
            RefundMethodOverridden { cart: CartId, reason: OverrideReason },
            /// These return lines were valued again, because other returns have changed what remains of their
            /// receipts. Each pair is a line number and its new details.
            ReturnsValued { cart: CartId, lines: Vec<(u32, ReturnOrigin)> },
            /// Payment began, which fixes the prices.
            TenderStarted {
                cart: CartId,
                at: LocalTime,
                due: Money,
                /// The time at which the sale's promotions are evaluated. Set only if the active promotions
                /// changed before payment began.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                as_of: Option<LocalTime>,
            },
            Tendered { cart: CartId, tender: Tender },
            /// One tender was voided. If it was the only one, the sale goes back to scanning.
            TenderVoided {
                cart: CartId,
                /// The 1-based position among the tenders.
                number: u32,
            },
            TendersCanceled { cart: CartId },
            ScanRefused { cart: CartId, scan: RefusedScan },
            /// A refused scan was dismissed or sold. If that leaves the cart blank, the cart is closed.
            ScanDismissed { cart: CartId, code: String },
        }

        /// Requests to the card terminal, and their outcomes.
        Card(CardEvent) {
            /// A request was made to the card terminal. It is sent once this event is durable.
            CardRequested { request: Box<CardRequest> },
            /// The provider has issued an id for the payment in flight. The terminal sees the payment only once this event
            /// is durable, so that its outcome can always be looked up.
            CardIntentCreated { number: u64, intent: String, at: LocalTime },
            /// The cashier asked to cancel the request in flight.
            CardCanceled { number: u64, by: EmployeeId, at: LocalTime },
            /// The card terminal responded to a request.
            CardResponded {
                request: Box<CardRequest>,
                response: CardResponse,
                /// Whether the request had already been deferred for manual review.
                #[serde(default, skip_serializing_if = "is_default")]
                late: bool,
                at: LocalTime,
            },
            /// A request with an unknown outcome was deferred for manual review. The sale continues without a
            /// payment, and counts a refund as made.
            CardDeferred {
                request: Box<CardRequest>,
                /// Why the outcome is unknown.
                unknown_reason: String,
                reason: String,
                /// See [`crate::PendingCardRequest::lanes_off`].
                #[serde(default, skip_serializing_if = "Vec::is_empty")]
                lanes_off: Vec<(crate::LaneId, u64)>,
                by: EmployeeId,
                at: LocalTime,
            },
            /// This lane learned the outcome of an offline payment, which any lane may have accepted. Several lanes
            /// may record the same outcome, so this event has no postings.
            CardSettled { payment: Box<OfflineCardPayment>, outcome: CardOutcome, at: LocalTime },
            /// The leader posted the end of an offline payment with its loss, if there is one, or reversed that.
            CardWrittenOff { write_off: CardWriteOff, day: BusinessDay, at: LocalTime },
            /// The leader took back value that a declined offline payment had loaded onto a gift card, which reduces the
            /// loss. A negative amount gives it back.
            GiftCardReclaimed { number: crate::BearerCode, amount: Money, day: BusinessDay, at: LocalTime },
        }

        /// The cash drawer and the business day.
        Drawer(DrawerEvent) {
            DayOpened { day: BusinessDay, by: EmployeeId, at: LocalTime },
            DayClosed {
                day: BusinessDay,
                /// The number of this lane's receipts that the store had not applied yet.
                unreplicated_receipts: u64,
                by: EmployeeId,
                at: LocalTime,
            },
            /// A business day was closed for the whole store.
            StoreClosed {
                day: BusinessDay,
                /// The status of every lane as far as this lane knew, ordered by lane number.
                lanes: Vec<LaneAtClose>,
                /// The number of this lane's receipts that the store had not applied yet.
                unreplicated_receipts: u64,
                /// The day's entry for the accounting export.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                books: Option<Box<ClosedBooks>>,
                by: EmployeeId,
                at: LocalTime,
            },
            DrawerOpened {
                float: Money,
                /// The cash that stayed at the last count, unless this is the lane's first drawer. A larger float came
                /// from the safe, and a smaller one is short.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                expected: Option<Money>,
                /// The Unix millisecond of the drawer's first sale, if the float is confirmed only after that.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                used_since_ms: Option<u64>,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            DrawerAssigned { employee: EmployeeId, by: EmployeeId, at: LocalTime },
            NoSale { reason: String, by: EmployeeId, at: LocalTime },
            /// Cash moved without a sale. At least one end is the drawer or the safe.
            CashMoved {
                from: CashPlace,
                to: CashPlace,
                /// Always positive.
                amount: Money,
                reason: String,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The store's safe was counted. The difference follows as `safe-adjusted`, because this lane may not know of
            /// all movements yet.
            SafeCounted {
                counted: Money,
                /// The balance as far as this lane knew, unless the safe had never been counted.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                expected: Option<Money>,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The store's leader posted what the safe's counts of one day have found, or a correction of that.
            SafeAdjusted { adjustment: SafeAdjustment, currency: Currency, at: LocalTime },
            /// The leader posted the balances that erased customers have left. If two leaders both post them, the next
            /// one reverses the surplus.
            BalancesWrittenOff { balances: crate::ErasedBalances, currency: Currency, day: BusinessDay, at: LocalTime },
            /// Foreign cash, checks or vouchers were moved to the safe.
            TenderDropped {
                kind: DrawerKey,
                /// Always positive.
                amount: Money,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// Payments that were collected earlier, at another lane or by another cashier were handed back.
            /// The event that removes them from the cart follows this one.
            PrepaymentRefunded {
                cart: CartId,
                /// The kind and amount of each tender.
                tenders: Vec<(TenderKind, Money)>,
                cashier: EmployeeId,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The payment type of one of this lane's receipts was corrected.
            TenderCorrected {
                receipt: crate::ReceiptId,
                correction: Box<crate::TenderCorrection>,
                /// Whether the payment belongs to an earlier count, or to another drawer. The cash then settles that count's
                /// difference, and the drawer's expected contents do not change.
                was_counted: bool,
                reason: String,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The drawer was counted and closed.
            DrawerCounted {
                /// Each denomination and its count, highest denomination first.
                pieces: Vec<(Money, u32)>,
                counted: Money,
                expected: Money,
                /// The counts for everything other than local cash. Each key is `check`, `voucher`, or the
                /// currency code for foreign cash.
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                others: BTreeMap<DrawerKey, DrawerCount>,
                /// The part of the counted cash that stays for the next drawer. The rest goes to the safe.
                stays: Money,
                /// The count that this recount reverses.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                replaces: Option<Box<ClosingCount>>,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// Balances were imported from a previous system. An event without any asks the store to make this
            /// lane the one that imports them.
            BalancesOpened {
                balances: Vec<OpeningBalance>,
                currency: Currency,
                day: BusinessDay,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The lane's reporting period ended.
            ReportedZ {
                /// The report's sequence number on this lane, starting at 1.
                number: u64,
                report: Box<Tally>,
                by: EmployeeId,
                at: LocalTime,
            },
        }

        /// Inventory.
        Stock(StockEvent) {
            /// Stock was delivered, adjusted or returned to its supplier.
            StockMoved {
                item: ItemId,
                /// The code that was scanned or typed.
                code: String,
                operation: StockOperation,
                /// The change in stock, in thousandths of the item's unit. For a `supplier-credit`, this is the
                /// negated quantity of the goods, and the stock does not change.
                milli: i64,
                /// The previous stock level as far as the lane knew. `None` if the item was not tracked.
                before_milli: Option<i64>,
                /// The lot, if the item is tracked by lot. In that case, `before_milli` is the stock level
                /// for this lot only.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                lot: Option<String>,
                /// The cost of one unit that was delivered or returned to its supplier, if it was entered.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                cost: Option<UnitCost>,
                /// The day on which the movement counts. Without it, that is the calendar day of `at`.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                booked: Option<Box<StockBooking>>,
                by: EmployeeId,
                at: LocalTime,
            },
            /// A `StockMoved` was corrected or undone. Everything that followed it is valued again.
            StockCorrected {
                /// The movement as it should have been.
                movement: Box<StockMovement>,
                /// The quantity of the version that the lane knew, in thousandths.
                replaced_milli: i64,
                by: EmployeeId,
                at: LocalTime,
            },
            /// The stock of a merged item moved to its replacement, and kept its value.
            StockMerged {
                from: ItemId,
                into: ItemId,
                #[serde(default, skip_serializing_if = "Option::is_none")]
                lot: Option<String>,
                /// The quantity in thousandths of the item's unit.
                milli: i64,
                by: EmployeeId,
                at: LocalTime,
            },
            /// An item or one of its lots was counted.
            StockCounted {
                item: ItemId,
                /// The code that was scanned or typed.
                code: String,
                #[serde(default, skip_serializing_if = "Option::is_none")]
                lot: Option<String>,
                count: ShelfCount,
                /// The stock that the lane expected, in thousandths. Late sales can make the real variance differ.
                before_milli: Option<i64>,

                by: EmployeeId,
                at: LocalTime,
            },
            /// This store took the latest step of a transfer.
            TransferRecorded {
                transfer: Box<StockTransfer>,
                /// Whether this lane has just issued the transfer's number.
                is_new: bool,
/// The store's currency. Costs in any other do not count.
currency: Currency,

                by: EmployeeId,
                at: LocalTime,
            },
        }

        /// Changes to customer records.
        Customer(CustomerEvent) {
            /// A customer was added or changed.
            CustomerSaved {
                customer: CustomerId,
                /// Whether the customer was new, as far as the lane knew.
                created: bool,
                /// The changed fields. An empty string clears a field. Personal details read `(withheld)`.
                #[serde(serialize_with = "crate::customer::withhold_details")]
                fields: BTreeMap<CustomerField, String>,
                /// When each changed field was last written as far as the lane knew, in Unix milliseconds.
                #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
                base: BTreeMap<CustomerField, u64>,
                by: EmployeeId,
                at: LocalTime,
            },
            /// Two customers were merged.
            CustomersMerged {
                /// The customer number that becomes an alias for `into`.
                from: CustomerId,
                into: CustomerId,
                reason: String,
                by: EmployeeId,
                at: LocalTime,
            },
            /// A customer's data was erased at their request.
            CustomerErased { customer: CustomerId, reason: String, by: EmployeeId, at: LocalTime },
            /// A customer needs a manager's review.
            CustomerFlagged { customer: CustomerId, concern: CustomerConcern },
            /// An invoice or a credit note was issued. It posts nothing.
            InvoiceIssued {
                invoice: Box<crate::Invoice>,
                /// The details for the customer directory, unless it already has them. They are never journaled.
                #[serde(skip)]
                buyer: Option<Box<crate::KeptBuyer>>,
            },
        }

        /// Training mode.
        Training(TrainingEvent) {
            /// Training mode started.
            TrainingStarted { by: EmployeeId, at: LocalTime },
            /// Training mode ended and its state was discarded.
            TrainingEnded { by: EmployeeId, at: LocalTime },
            /// An event in training mode, which has no effect outside the training register.
            Training { event: Box<Event> },
        }

    }
}

/// The status of a lane when the store's business day is closed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneAtClose {
    pub number: u32,
    pub name: String,
    pub status: LaneDayStatus,
    /// The lane's totals for the day, as the closing lane knew them. They make up the store's Z report, so
    /// entries that arrive later cannot change it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub totals: Option<Box<Tally>>,
}

/// The status of a lane for a business day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LaneDayStatus {
    /// The lane has closed the day, or has neither opened it nor sold anything.
    Closed,
    /// The day is still open.
    Open,
    /// The lane is unreachable, so its latest sales may be missing.
    Missing,
}
impl Event {
    /// Returns the receipt, if this event completes a sale outside training mode.
    pub fn receipt(&self) -> Option<&Receipt> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt),
            _ => None,
        }
    }

    /// Like [`Event::receipt`], but consumes the event.
    pub fn into_receipt(self) -> Option<Box<Receipt>> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt),
            _ => None,
        }
    }

    /// Whether this event opens the cash drawer. The drawer never opens in training mode.
    pub fn opens_drawer(&self) -> bool {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                (receipt.tenders.iter()).any(|tender| tender.cash_back().is_some())
            }
            Event::Cart(CartEvent::Tendered { tender, .. }) => tender.is_in_drawer(),
            Event::Drawer(DrawerEvent::CashMoved { from, to, .. }) => {
                [*from, *to].contains(&CashPlace::Drawer)
            }
            Event::Drawer(DrawerEvent::NoSale { .. } | DrawerEvent::DrawerOpened { .. })
            | Event::Cart(CartEvent::TenderVoided { .. } | CartEvent::TendersCanceled { .. }) => {
                true
            }
            _ => false,
        }
    }
}

impl CartEvent {
    pub fn cart_id(&self) -> CartId {
        match self {
            CartEvent::LineAdded { cart, .. }
            | CartEvent::QuantityChanged { cart, .. }
            | CartEvent::PriceOverridden { cart, .. }
            | CartEvent::LineVoided { cart, .. }
            | CartEvent::LinesMerged { cart, .. }
            | CartEvent::AgeConfirmed { cart, .. }
            | CartEvent::CustomerSet { cart, .. }
            | CartEvent::CustomerUnset { cart }
            | CartEvent::TenderStarted { cart, .. }
            | CartEvent::Tendered { cart, .. }
            | CartEvent::TaxOverridden { cart, .. }
            | CartEvent::NoteAdded { cart, .. }
            | CartEvent::TenderVoided { cart, .. }
            | CartEvent::CouponAdded { cart, .. }
            | CartEvent::CouponRemoved { cart, .. }
            | CartEvent::DiscountApplied { cart, .. }
            | CartEvent::DiscountVoided { cart, .. }
            | CartEvent::TenderQuoted { cart, .. }
            | CartEvent::StandaloneRequested { cart, .. }
            | CartEvent::StandaloneCanceled { cart }
            | CartEvent::Repriced { cart, .. }
            | CartEvent::DayChanged { cart, .. }
            | CartEvent::LimitsUpdated { cart, .. }
            | CartEvent::ReservationsHeld { cart, .. }
            | CartEvent::RefundMethodOverridden { cart, .. }
            | CartEvent::ReturnsValued { cart, .. }
            | CartEvent::ScanRefused { cart, .. }
            | CartEvent::ScanDismissed { cart, .. }
            | CartEvent::TendersCanceled { cart } => *cart,
        }
    }
}
