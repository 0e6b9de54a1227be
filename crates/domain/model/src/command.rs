//! The commands that a cashier, a robot or a kiosk can give to a lane.

use std::collections::BTreeMap;
use std::fmt;

use catalog::{CustomerField, CustomerId, DepartmentId, Employee, EmployeeId, TaxId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::topics::by_topic;
use crate::{
    CartId, CashPlace, DocumentKind, EnteredStockLine, ExpectedSale, PaymentMethod, Refusal,
    RefusedScan, StockOperation, StockTransferAction, TenderKind,
};

/// A PIN or a badge code. With a badge, the employee number may be empty. Never displayed, logged or
/// journaled.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Pin(pub String);

impl Pin {
    /// Badge codes contain only digits, which scanners type correctly in most keyboard layouts.
    const BADGE_PREFIX: &str = "99";
    const BADGE_RANDOM_DIGITS: usize = 20;

    pub fn new_badge(random: u64) -> Pin {
        Pin(format!(
            "{}{random:01$}",
            Pin::BADGE_PREFIX,
            Pin::BADGE_RANDOM_DIGITS
        ))
    }

    /// Checks that this may be chosen as a new PIN.
    pub fn check_new(&self) -> Result<(), Refusal> {
        if !Employee::is_valid_pin(&self.0) {
            Err(Refusal::BadPin)
        } else if Employee::is_weak_pin(&self.0) {
            Err(Refusal::WeakPin)
        } else {
            Ok(())
        }
    }

    pub fn is_badge(&self) -> bool {
        self.0.strip_prefix(Pin::BADGE_PREFIX).is_some_and(|rest| {
            rest.len() == Pin::BADGE_RANDOM_DIGITS && rest.bytes().all(|b| b.is_ascii_digit())
        })
    }
}

impl fmt::Debug for Pin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pin(…)")
    }
}

by_topic! {
    /// A request to a lane. Amounts and quantities are strings as typed: `12.34`, `3`, `0.455`.
    #[serde(tag = "type", rename_all = "kebab-case", deny_unknown_fields)]
    pub enum Command {
        /// Signing in, approvals, the date and training mode.
        Session(SessionCommand) {
            /// Signs in, or unlocks a locked register. Whoever unlocks it becomes its cashier and continues the
            /// open sale.
            SignIn { employee: EmployeeId, pin: Pin },
            SignOut,
            /// Locks the register. It then refuses every command except `sign-in`.
            Lock,
            /// Lets a manager or supervisor work at this register while the cashier stays signed in. Reports,
            /// edits, and drawer and stock commands then use their role and are recorded under their name.
            /// This ends with the next item or payment, or when the register locks or the cashier signs out.
            BeginManagerAccess { employee: EmployeeId, pin: Pin },
            EndManagerAccess,
            /// Executes a command with the approval of someone who enters their PIN on this lane.
            Approved {
                employee: EmployeeId,
                pin: Pin,
                command: Box<Command>,
                /// The reason for the approval, used if the command has no reason of its own.
                #[serde(default)]
                reason: String,
                /// The id of the approval request that this answers, if any. The command is refused if that
                /// request has just been approved or declined.
                #[serde(default)]
                request: Option<String>,
            },
            /// Executes a command even though the other lanes cannot confirm that what it spends, such as a
            /// gift card balance, is still available.
            AtRisk { command: Box<Command>, reason: String },
            /// Sets the store's local date and time, such as `2026-11-27` and `09:30`. Use this after a
            /// `date-uncertain` refusal.
            ConfirmDate { day: String, time: String },
            /// Starts training mode, in which transactions have no effect. Requires a supervisor.
            BeginTraining,
            /// Ends training mode and discards its state. Requires a supervisor.
            EndTraining,
        }

        /// Opening, voiding, suspending and resuming a sale.
        Cart(CartCommand) {
            /// Opens a cart before the first scan, with an optional caller-defined reference that is stored on the
            /// receipt.
            OpenCart {
                #[serde(default)]
                reference: Option<String>,
            },
            VoidCart { reason: String },
            /// Suspends the open sale, including any payments so far, so that any lane can resume it.
            Suspend,
            /// Saves the open sale as a quote or an order. For a quote, `until` is the last day on which its
            /// prices are valid. For an order, it is the pickup day. Both are resumed like a suspended sale.
            SaveDocument {
                kind: DocumentKind,
                #[serde(default)]
                until: Option<String>,
            },
            /// Resumes a suspended sale by its ticket number. Scanning the ticket has the same effect.
            Resume { ticket: String },
            /// Takes over the open sale of the lane with this number.
            TakeOver {
                lane: u32,
                /// The expected cart. This prevents taking over the next customer's sale by accident.
                #[serde(default)]
                cart: Option<CartId>,
            },
        }

        /// Adding items to a sale.
        Item(ItemCommand) {
            /// Adds an item by its code. `quantity` is a count or a weight, either in the item's own unit or with an
            /// explicit one (`1.25 lb`). `3x` is a count only, so an item that is sold by weight is still weighed.
            /// Scanning a loyalty card sets the customer. A code that is both is refused.
            Scan {
                code: String,
                #[serde(default)]
                quantity: Option<String>,
                /// The sale that was open when the code was scanned. If another lane has taken that sale over since, the
                /// command is refused instead of opening the next one.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                cart: Option<CartId>,
            },
            /// Adds an item together with the details that scanning it prompted for: an open price (per piece or
            /// kilogram), a serial number, or the choices for a kit.
            Sell {
                code: String,
                #[serde(default)]
                quantity: Option<String>,
                #[serde(default)]
                price: Option<String>,
                #[serde(default)]
                serial: Option<String>,
                /// The codes of the items that the customer chose for a kit, one per piece.
                #[serde(default)]
                chosen: Vec<String>,
                /// The lot number, for lot-tracked items whose code does not include it.
                #[serde(default)]
                lot: Option<String>,
                /// The sale that was open when the code was scanned. If another lane has taken that sale over since, the
                /// command is refused instead of opening the next one.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                cart: Option<CartId>,
            },
            /// Sells something that is not in the catalog at an entered price. A price above the store's limit
            /// needs a supervisor.
            CustomAmount {
                /// The price per piece.
                price: String,
                #[serde(default)]
                quantity: Option<String>,
                /// The barcode that was not found, if there is one. The code of a known item is refused.
                #[serde(default)]
                code: Option<String>,
                #[serde(default)]
                department: Option<DepartmentId>,
                /// The tax category. Defaults to the standard one.
                #[serde(default)]
                tax: Option<TaxId>,
                /// The buyer's minimum age in years, if it is above the department's.
                #[serde(default)]
                age_min: Option<u8>,
            },
            /// Confirms that the customer is at least `years` old. Applies to the whole sale.
            ConfirmAge { years: u8 },
            /// Confirms the customer's age from a date of birth such as `1999-12-31`. Only the age is stored.
            ConfirmBirthDate { born: String },
            /// Keeps a refused scan with the sale, opening one if necessary. No tender is accepted until the code
            /// is sold or dismissed.
            RecordRefusedScan { scan: RefusedScan },
            /// Dismisses one refused scan with this code, or all refused scans.
            DismissScan {
                #[serde(default)]
                code: Option<String>,
            },
        }

        /// Changing the lines of a sale.
        Line(LineCommand) {
            /// Changes the quantity of a line; some stores require a reason.
            SetQuantity {
                line: u32,
                quantity: String,
                #[serde(default)]
                reason: Option<String>,
            },
            VoidLine { line: u32 },
            /// Voids a line and the equal lines that share its row on the screen.
            VoidRow { line: u32 },
            /// Moves the quantities of equal sold lines to this line, so that a change to it applies to their whole row.
            MergeRow { line: u32 },
            /// Overrides the unit price of a line; needs a supervisor.
            OverridePrice { line: u32, unit_price: String, reason: String },
            /// Overrides the tax of a line.
            OverrideTax { line: u32, tax: TaxId, reason: String },
            /// Adds a note to a line or to the whole sale.
            Note {
                #[serde(default)]
                line: Option<u32>,
                text: String,
            },
        }

        /// Customer records, and the customer of a sale.
        Customer(CustomerCommand) {
            SetCustomer { customer: CustomerId },
            /// Removes the customer from the open sale.
            UnsetCustomer,
            /// Creates a customer. If no customer number is given, the lane assigns one.
            CreateCustomer {
                #[serde(default)]
                customer: Option<CustomerId>,
                /// The customer's details. The name is required.
                fields: BTreeMap<CustomerField, String>,
            },
            /// Updates a customer. An empty string clears a field, and fields that are not listed are unchanged.
            EditCustomer { customer: CustomerId, fields: BTreeMap<CustomerField, String> },
            /// Merges two customers. Afterward, `from` is an alias for `into`.
            MergeCustomers { from: CustomerId, into: CustomerId, reason: String },
            /// Erases a customer's data at their request.
            EraseCustomer { customer: CustomerId, reason: String },
        }

        /// Discounts, coupons and repricing.
        Pricing(PricingCommand) {
            /// Applies a manual discount to a line or to the whole sale, as a percentage or an amount.
            Discount {
                #[serde(default)]
                line: Option<u32>,
                #[serde(default)]
                percent: Option<String>,
                #[serde(default)]
                amount: Option<String>,
                reason: String,
            },
            /// Removes a manual discount by its 1-based position.
            VoidDiscount { number: u32 },
            /// Adds a coupon. Scanning the coupon has the same effect.
            Coupon { code: String },
            /// Removes a coupon by its 1-based position.
            VoidCoupon { number: u32 },
            /// Prices the sale for a specific tender, such as `account`. `None` resets it to the price for any
            /// tender.
            Quote {
                #[serde(default)]
                tender: Option<String>,
            },
            /// Applies the latest prices and promotions to the open sale, even if the total goes up. A lower
            /// total is applied automatically when payment begins.
            Reprice,
        }

        /// Payments.
        Tender(TenderCommand) {
            /// Pays with cash. The amount defaults to the exact amount due.
            TenderCash {
                #[serde(default)]
                amount: Option<String>,
                /// If set, the payment is refused unless it applies to this cart and balance.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                expect: Option<ExpectedSale>,
            },
            /// Pays or refunds with any tender other than cash in the store's currency. The amount defaults to the
            /// amount due, or to the most that can be refunded with this tender.
            Tender {
                with: PaymentMethod,
                #[serde(default)]
                amount: Option<String>,
                /// If set, the payment is refused unless it applies to this cart and balance.
                #[serde(default, skip_serializing_if = "Option::is_none")]
                expect: Option<ExpectedSale>,
            },
            /// Adds a payment on the customer's account. The amount defaults to the full balance.
            PayAccount {
                #[serde(default)]
                amount: Option<String>,
            },
            /// Voids one tender by its 1-based position.
            VoidTender { number: u32 },
            /// Cancels all tenders and goes back to scanning.
            CancelTender,
            /// Asks the card terminal to cancel its current request, if that is still possible. For a standalone terminal,
            /// reports that it has approved nothing.
            CancelCard,
            /// Continues the sale without a card payment whose outcome is unknown, and defers that payment for manual
            /// review. A deferred refund counts as made, and the lane completes it.
            DeferCard { reason: String },
        }

        /// Returns, refunds and receipt voids.
        Return(ReturnCommand) {
            /// Returns items from a receipt issued by any lane. The quantity defaults to everything on the line that
            /// has not been returned yet. With a gift receipt, the refund is store credit.
            Return {
                receipt: String,
                line: u32,
                #[serde(default)]
                quantity: Option<String>,
                reason: String,
                /// Whether the items go back into stock.
                restock: bool,
                /// The item's serial number, if it has one.
                #[serde(default)]
                serial: Option<String>,
            },
            /// Returns several lines of one receipt in one operation, which needs at most one approval. Either all
            /// of them are returned or none.
            ReturnLines {
                receipt: String,
                lines: Vec<ReturnedLine>,
                reason: String,
                /// Whether the items go back into stock.
                restock: bool,
                /// The serial numbers of the items that require one, in the order of `lines`.
                #[serde(default)]
                serials: Vec<String>,
            },
            /// Refunds part of what was paid for a line, while the customer keeps the item. A later return refunds only
            /// the rest. `amount` includes tax.
            RefundAmount { receipt: String, line: u32, amount: String, reason: String },
            /// Returns items without a receipt, at their current price. Requires a manager. The person returning them
            /// must be the sale's customer or show an identity document.
            ReturnUnreceipted {
                code: String,
                #[serde(default)]
                quantity: Option<String>,
                /// The price per piece or kilogram. It is required for an open-price item. For any other, it lowers the
                /// refund, as for an item that was bought on sale.
                #[serde(default)]
                price: Option<String>,
                #[serde(default)]
                serial: Option<String>,
                /// The document that was shown, such as `passport C01X0006H`; never a card number.
                #[serde(default)]
                document: Option<String>,
                reason: String,
                /// Whether the items go back into stock. False for damaged items.
                restock: bool,
            },
            /// Refunds a bottle deposit, given the code of the item or of the deposit itself.
            BottleReturn {
                code: String,
                /// The number of bottles. Defaults to one.
                #[serde(default)]
                quantity: Option<String>,
            },
            /// Allows the open sale to be refunded to a tender other than the original one. Requires a manager.
            OverrideRefundMethod { reason: String },
            /// Voids a receipt from the current business day. Refunds its tenders and undoes its effects on stock,
            /// points, coupons, limits and cards. Requires a supervisor.
            VoidReceipt { receipt: String, reason: String },
        }

        /// The cash drawer and the business day.
        Drawer(DrawerCommand) {
            /// Opens a business day on this lane. The date defaults to today.
            OpenDay {
                #[serde(default)]
                day: Option<String>,
            },
            /// Ends the lane's business day, whether or not it was opened explicitly. An open drawer must be
            /// counted first.
            CloseDay,
            /// Closes a business day for the whole store. The date defaults to the day that `close-day` ends.
            /// Earlier days that nobody closed are closed too. The result lists the lanes that are unreachable or have not closed the day. Sales that
            /// arrive from those lanes afterward are marked as late.
            CloseStore {
                #[serde(default)]
                day: Option<String>,
            },
            /// Confirms the drawer's float and assigns the drawer to the cashier who is signed in. Any more than
            /// stayed at the last count comes from the safe. Any less is short.
            OpenDrawer { float: String },
            AssignDrawer { employee: EmployeeId },
            /// Opens the drawer without a sale.
            NoSale { reason: String },
            /// Moves cash, checks or vouchers from the drawer to the safe.
            CashDrop {
                amount: String,
                /// The currency code, `check` or `voucher`. `None` means cash in the store's currency.
                #[serde(default)]
                kind: Option<String>,
            },
            /// Is short for `move-cash` from `income` to `drawer`.
            PayIn { amount: String, reason: String },
            /// Is short for `move-cash` from `drawer` to `expense`.
            PayOut { amount: String, reason: String },
            /// Moves cash between two places, of which at least one is the drawer or the safe. An expense or income needs
            /// a reason. To correct a movement, enter its reverse.
            MoveCash {
                from: CashPlace,
                to: CashPlace,
                amount: String,
                #[serde(default)]
                reason: String,
            },
            /// Records the cash that was found in the safe. The difference is over or short, except on the day of the
            /// first count, which sets the opening balance.
            CountSafe { amount: String },
            /// Corrects the payment type of a finished sale, at the lane that made it. Requires a manager. `from` and `to`
            /// are `cash`, `standalone-card` or `custom:NAME`. If the receipt has several payments of type `from`, `number` is
            /// the position of the wrong one among its tenders, counting from 1.
            CorrectTender {
                receipt: String,
                from: TenderKind,
                #[serde(default, skip_serializing_if = "Option::is_none")]
                number: Option<u32>,
                to: TenderKind,
                reason: String,
            },
            /// Records a blind count and closes the drawer. Anything that is not listed counts as zero. A manager can
            /// repeat it until this lane closes its day or is used again.
            CountDrawer {
                counted: Vec<CountedCash>,
                /// The cash that stays in the drawer. It defaults to the float, and is at most the counted amount. The
                /// rest goes to the safe.
                #[serde(default)]
                stays: Option<String>,
            },
            /// Ends the reporting period of this lane and begins the next.
            ReportZ,
        }

        /// Inventory.
        Stock(StockCommand) {
            /// Records a delivery, a count, an adjustment or a return to a supplier. A kit, such as a case, is received and
            /// adjusted through its components.
            Stock {
                code: String,
                /// The quantity in pieces or kilograms. It may be negative only for an adjustment, and zero only for
                /// a count.
                quantity: String,
                operation: StockOperation,
                /// The lot number, for lot-tracked items whose code does not include it.
                #[serde(default)]
                lot: Option<String>,
                /// The supplier's cost of one unit, with up to four decimal places. A `supplier-credit` needs one.
                #[serde(default)]
                cost: Option<String>,
            /// Whether to record a quantity or a cost that looks like a mistake. Without this, the command is then
            /// refused with `stock-unconfirmed`.
            #[serde(default, rename = "confirm")]
            is_confirmed: bool,
            },
            /// Requests, ships or receives a transfer of stock between two stores.
            Transfer {
                action: StockTransferAction,
                /// The items. The default is the lines that were requested or shipped.
                #[serde(default)]
                lines: Option<Vec<EnteredStockLine>>,
                /// Whether to ship more than the stock, or to receive far more than was shipped. Without this, the
                /// command is then refused with `stock-unconfirmed`.
                #[serde(default, rename = "confirm")]
                is_confirmed: bool,
            },
        }
    }
}

/// A receipt line to return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnedLine {
    pub line: u32,
    /// Defaults to everything on the line that has not been returned yet.
    #[serde(default)]
    pub quantity: Option<String>,
}

/// One row of a drawer count: a number of coins, bills, checks or vouchers of the same value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CountedCash {
    /// The denomination, such as `0.25`.
    pub value: String,
    pub pieces: u32,
    /// A currency code such as `EUR`, or `check` or `voucher`. `None` means cash in the store's currency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<String>,
}

impl Command {
    /// Returns whether the command may be executed late, such as when a lane restarts. Only commands that ring up
    /// items may. Any other command could move money that nobody is there to hand over.
    pub fn may_wait(&self) -> bool {
        matches!(self, Command::Item(item) if !matches!(item, ItemCommand::DismissScan { .. }))
    }

    /// Returns whether the command is a tender, a refund, an erasure, or brings a sale to this lane. These may wait
    /// seconds for an answer from the store or head office, whereas the scan of an item may not (guarantee P2).
    pub fn awaits_store(&self) -> bool {
        let command = self.without_approvals();
        if let Command::Item(ItemCommand::Scan { code, .. }) = command {
            return crate::is_suspend_ticket(code);
        }

        matches!(
            command,
            Command::Tender(_)
                | Command::Return(_)
                | Command::Customer(CustomerCommand::EraseCustomer { .. })
                | Command::Cart(CartCommand::Resume { .. } | CartCommand::TakeOver { .. })
        )
    }

    /// Returns the command inside any approvals and accepted risks.
    pub fn without_approvals(&self) -> &Command {
        match self {
            Command::Session(
                SessionCommand::Approved { command, .. } | SessionCommand::AtRisk { command, .. },
            ) => command.without_approvals(),
            _ => self,
        }
    }

    /// Returns the line that the command changes.
    pub fn changed_line(&self) -> Option<u32> {
        match self {
            Command::Line(
                LineCommand::SetQuantity { line, .. }
                | LineCommand::VoidLine { line }
                | LineCommand::OverridePrice { line, .. }
                | LineCommand::OverrideTax { line, .. },
            ) => Some(*line),
            Command::Line(LineCommand::Note { line, .. })
            | Command::Pricing(PricingCommand::Discount { line, .. }) => *line,
            _ => None,
        }
    }

    pub fn reason(&self) -> Option<&str> {
        match self {
            Command::Line(
                LineCommand::SetQuantity {
                    reason: Some(reason),
                    ..
                }
                | LineCommand::OverridePrice { reason, .. }
                | LineCommand::OverrideTax { reason, .. },
            )
            | Command::Pricing(PricingCommand::Discount { reason, .. })
            | Command::Cart(CartCommand::VoidCart { reason })
            | Command::Drawer(
                DrawerCommand::NoSale { reason }
                | DrawerCommand::PayIn { reason, .. }
                | DrawerCommand::MoveCash { reason, .. }
                | DrawerCommand::CorrectTender { reason, .. }
                | DrawerCommand::PayOut { reason, .. },
            )
            | Command::Return(
                ReturnCommand::Return { reason, .. }
                | ReturnCommand::ReturnLines { reason, .. }
                | ReturnCommand::RefundAmount { reason, .. }
                | ReturnCommand::ReturnUnreceipted { reason, .. }
                | ReturnCommand::OverrideRefundMethod { reason }
                | ReturnCommand::VoidReceipt { reason, .. },
            )
            | Command::Customer(
                CustomerCommand::MergeCustomers { reason, .. }
                | CustomerCommand::EraseCustomer { reason, .. },
            )
            | Command::Tender(TenderCommand::DeferCard { reason })
            | Command::Session(SessionCommand::AtRisk { reason, .. })
            | Command::Stock(StockCommand::Stock {
                operation: StockOperation::Adjust { reason },
                ..
            }) => Some(reason),
            _ => None,
        }
    }
}
