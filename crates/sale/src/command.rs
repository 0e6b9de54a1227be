//! The commands that a cashier, a robot or a kiosk can give to a lane.

use std::collections::BTreeMap;
use std::fmt;

use catalog::{CustomerField, CustomerId, EmployeeId, TaxId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, CartId, DocumentKind, PayWith, StockWork};

/// A PIN, or the code of a badge, with which the employee number may be empty. Never shown, logged or journalled.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Pin(pub String);

impl Pin {
    /// A badge has only digits, which scanners type correctly in most keyboard layouts.
    const BADGE_PREFIX: &str = "99";
    const BADGE_RANDOM_DIGITS: usize = 20;

    /// The code of a new badge.
    pub fn badge(random: u64) -> Pin {
        Pin(format!(
            "{}{random:01$}",
            Pin::BADGE_PREFIX,
            Pin::BADGE_RANDOM_DIGITS
        ))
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

/// A request to a lane. Amounts and quantities are text as typed: `12.34`, `3`, `0.455`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Command {
    SignIn {
        employee: EmployeeId,
        pin: Pin,
    },
    SignOut,
    /// Opens a cart before the first scan, with a reference of the caller's that the receipt keeps.
    OpenCart {
        #[serde(default)]
        reference: Option<String>,
    },
    /// Adds the item with a code. `quantity` is pieces, or a weight in what the item is sold by or with its
    /// unit (`1.25 lb`). The number of a customer's card sets the customer, unless an item has that code.
    Scan {
        code: String,
        #[serde(default)]
        quantity: Option<String>,
    },
    /// Adds what a code stands for, with the details that its scan asked for: the price of an open-price item,
    /// per piece or kilogram, the serial number, or the choices for a kit.
    Sell {
        code: String,
        #[serde(default)]
        quantity: Option<String>,
        #[serde(default)]
        price: Option<String>,
        #[serde(default)]
        serial: Option<String>,
        /// The codes of the items that the buyer chooses for a kit, one for each piece.
        #[serde(default)]
        chosen: Vec<String>,
        /// For goods whose stock is kept by lot, if the code does not contain it.
        #[serde(default)]
        lot: Option<String>,
    },
    /// Changes the quantity of a line; some stores require a reason.
    SetQuantity {
        line: u32,
        quantity: String,
        #[serde(default)]
        reason: Option<String>,
    },
    VoidLine {
        line: u32,
    },
    /// Overrides the unit price of a line; needs a supervisor.
    OverridePrice {
        line: u32,
        unit_price: String,
        reason: String,
    },
    /// The cashier has seen that the buyer is at least `years` old. Holds for the whole sale.
    ConfirmAge {
        years: u8,
    },
    /// The buyer's date of birth, such as `1999-12-31`. Only the age is kept, not the date.
    ConfirmBirth {
        born: String,
    },
    /// Tells the lane the date and time in the store, such as `2026-11-27` and `09:30`: the answer to
    /// `date-in-doubt`.
    ConfirmDate {
        day: BusinessDay,
        time: String,
    },
    SetCustomer {
        customer: CustomerId,
    },
    /// Removes the customer from the open sale.
    UnsetCustomer,
    /// Pays with cash; without an amount, exactly what is due.
    TenderCash {
        #[serde(default)]
        amount: Option<String>,
    },
    /// Adds a payment on the customer's account; without an amount, everything they owe.
    PayAccount {
        #[serde(default)]
        amount: Option<String>,
    },
    /// Returns all tenders and continues selling.
    CancelTender,
    VoidCart {
        reason: String,
    },
    /// Carries out a command with the approval of someone who enters their PIN on this lane.
    Approved {
        employee: EmployeeId,
        pin: Pin,
        command: Box<Command>,
        /// The reason, if the command has none of its own.
        #[serde(default)]
        reason: String,
    },
    /// Overrides the tax of a line.
    OverrideTax {
        line: u32,
        tax: TaxId,
        reason: String,
    },
    /// A note on a line, or on the whole sale.
    Note {
        #[serde(default)]
        line: Option<u32>,
        text: String,
    },
    /// Suspends the open sale, with what was paid so far, so that any lane can resume it.
    Suspend,
    /// Keeps the open sale as a document: a quote, whose prices hold until a day, or an order, which its
    /// customer collects on a day. It is resumed like a suspended sale.
    Keep {
        kind: DocumentKind,
        #[serde(default)]
        until: Option<BusinessDay>,
    },
    /// Resumes a suspended sale by the number on its slip. Scanning the slip does the same.
    Resume {
        slip: String,
    },
    /// Takes over the open sale of the lane with this number.
    TakeOver {
        lane: u32,
        /// The sale that is meant, so that the next customer's is not taken instead.
        #[serde(default)]
        cart: Option<CartId>,
    },
    /// Carries out a command although the other lanes cannot confirm that what it spends is still there.
    AtRisk {
        command: Box<Command>,
        reason: String,
    },
    /// Opens a business day on this lane; without a date, today's.
    OpenDay {
        #[serde(default)]
        day: Option<BusinessDay>,
    },
    /// Ends the lane's business day. The drawer must have been counted.
    CloseDay,
    /// Ends a business day of the whole store; without a date, the one on which this lane sells. Lanes that
    /// cannot be reached or have not closed it are listed, and what they share later counts as late.
    CloseStore {
        #[serde(default)]
        day: Option<BusinessDay>,
    },
    /// Opens the drawer with a float and assigns it to the cashier who is signed in.
    OpenDrawer {
        float: String,
    },
    AssignDrawer {
        employee: EmployeeId,
    },
    /// Opens the drawer without a sale.
    NoSale {
        reason: String,
    },
    /// Moves cash, cheques or vouchers from the drawer to the safe.
    Drop {
        amount: String,
        /// The kind of money, if it is not the store's own cash, as in a count.
        #[serde(default)]
        of: Option<String>,
    },
    PayIn {
        amount: String,
        reason: String,
    },
    PayOut {
        amount: String,
        reason: String,
    },
    /// Counts the drawer blind and closes it. Whatever is not listed is not there.
    CountDrawer {
        counted: Vec<CountedCash>,
    },
    /// Ends the reporting period of this lane and begins the next.
    ReportZ,
    /// Returns goods from a receipt of any lane; without a quantity, everything left of the line. With a gift
    /// receipt, for store credit.
    Return {
        receipt: String,
        line: u32,
        #[serde(default)]
        quantity: Option<String>,
        reason: String,
        /// Whether the goods go back to stock.
        #[serde(default)]
        restock: bool,
        /// The serial number of the piece, if it has one.
        #[serde(default)]
        serial: Option<String>,
    },
    /// Allows the open sale to refund money in another way than it was paid; needs a manager.
    RefundOtherwise {
        reason: String,
    },
    /// Voids a receipt of this business day: the money goes back to its tenders, and its effects on stock,
    /// points, coupons, limits and cards are undone; needs a supervisor.
    VoidReceipt {
        receipt: String,
        reason: String,
    },
    /// Returns goods without a receipt, at their current price; needs a manager. The person must be the
    /// customer of the sale, or show a document.
    ReturnUnreceipted {
        code: String,
        #[serde(default)]
        quantity: Option<String>,
        /// For open-price items, per piece or kilogram.
        #[serde(default)]
        price: Option<String>,
        #[serde(default)]
        serial: Option<String>,
        /// The document that was shown, such as `passport C01X0006H`; never a card number.
        #[serde(default)]
        document: Option<String>,
        reason: String,
        /// Whether the goods go back to stock; damaged ones do not.
        #[serde(default)]
        restock: bool,
    },
    /// Refunds the deposit of empties, by the code of the item or of the deposit itself.
    ReturnEmpties {
        code: String,
        /// Pieces; one if left out.
        #[serde(default)]
        quantity: Option<String>,
    },
    /// Pays or refunds with anything but the store's own cash; without an amount, everything that is due, or as
    /// much as can be refunded that way.
    Tender {
        with: PayWith,
        #[serde(default)]
        amount: Option<String>,
    },
    /// Gives a manual discount on a line or on the sale: a percentage or an amount.
    Discount {
        #[serde(default)]
        line: Option<u32>,
        #[serde(default)]
        percent: Option<String>,
        #[serde(default)]
        amount: Option<String>,
        reason: String,
    },
    /// Removes a manual discount, counted from 1.
    VoidDiscount {
        number: u32,
    },
    /// Adds a coupon. Scanning it does the same.
    Coupon {
        code: String,
    },
    /// Removes a coupon, counted from 1.
    VoidCoupon {
        number: u32,
    },
    /// Quotes the sale as paid with a tender, such as `account`; without one, with any.
    Quote {
        #[serde(default)]
        tender: Option<String>,
    },
    /// Applies the newest prices and promotions to the open sale, even if it then costs more. If it costs less,
    /// this happens automatically when payment begins.
    Requote,
    /// Returns one tender, counted from 1.
    VoidTender {
        number: u32,
    },
    /// Changes stock other than by sales: a delivery, a count, a correction or a transfer.
    Stock {
        code: String,
        /// Pieces or kilograms. Only a correction may be negative, only a count 0.
        quantity: String,
        work: StockWork,
        /// For goods whose stock is kept by lot, if the code does not contain it.
        #[serde(default)]
        lot: Option<String>,
    },
    /// Adds a customer; without a number, the lane assigns one.
    CreateCustomer {
        #[serde(default)]
        customer: Option<CustomerId>,
        /// The name is needed.
        fields: BTreeMap<CustomerField, String>,
    },
    /// Changes fields of a customer. An empty text clears a field; fields that are not listed stay as they are.
    EditCustomer {
        customer: CustomerId,
        fields: BTreeMap<CustomerField, String>,
    },
    /// Merges two customers: from now on the number of the first stands for the second.
    MergeCustomers {
        from: CustomerId,
        into: CustomerId,
        reason: String,
    },
    /// Erases a customer's data at their request.
    EraseCustomer {
        customer: CustomerId,
        reason: String,
    },
    /// Starts training mode, in which nothing counts; needs a supervisor.
    BeginTraining,
    /// Ends training mode and drops everything from it; needs a supervisor.
    EndTraining,
    /// Asks the card terminal to cancel its current request, if it still can.
    CancelCard,
    /// Goes on without a card payment whose outcome the terminal cannot tell, and leaves it to a person.
    LeaveCard {
        reason: String,
    },
}

/// A number of coins or notes of one value, or of cheques or vouchers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CountedCash {
    /// The value of one, such as `0.25`.
    pub value: String,
    pub pieces: u32,
    /// The kind of money, if it is not the store's own cash: the code of a currency, such as `EUR`, `cheque` or
    /// `voucher`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub of: Option<String>,
}

impl Command {
    /// The names of all commands.
    pub const NAMES: [&str; 58] = [
        "sign-in",
        "sign-out",
        "open-cart",
        "scan",
        "sell",
        "set-quantity",
        "void-line",
        "override-price",
        "confirm-age",
        "confirm-birth",
        "confirm-date",
        "set-customer",
        "unset-customer",
        "tender-cash",
        "pay-account",
        "cancel-tender",
        "void-cart",
        "approved",
        "override-tax",
        "note",
        "suspend",
        "keep",
        "resume",
        "open-day",
        "close-day",
        "close-store",
        "open-drawer",
        "assign-drawer",
        "no-sale",
        "drop",
        "pay-in",
        "pay-out",
        "count-drawer",
        "report-z",
        "return",
        "return-unreceipted",
        "return-empties",
        "refund-otherwise",
        "void-receipt",
        "tender",
        "void-tender",
        "discount",
        "void-discount",
        "coupon",
        "void-coupon",
        "quote",
        "requote",
        "stock",
        "create-customer",
        "edit-customer",
        "merge-customers",
        "erase-customer",
        "begin-training",
        "end-training",
        "cancel-card",
        "leave-card",
        "take-over",
        "at-risk",
    ];

    /// The reason that the command gives, if any.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Command::SetQuantity {
                reason: Some(reason),
                ..
            }
            | Command::OverridePrice { reason, .. }
            | Command::OverrideTax { reason, .. }
            | Command::Discount { reason, .. }
            | Command::VoidCart { reason }
            | Command::NoSale { reason }
            | Command::PayIn { reason, .. }
            | Command::PayOut { reason, .. }
            | Command::Return { reason, .. }
            | Command::ReturnUnreceipted { reason, .. }
            | Command::RefundOtherwise { reason }
            | Command::VoidReceipt { reason, .. }
            | Command::MergeCustomers { reason, .. }
            | Command::EraseCustomer { reason, .. }
            | Command::LeaveCard { reason }
            | Command::AtRisk { reason, .. }
            | Command::Stock {
                work: StockWork::Adjust { reason },
                ..
            } => Some(reason),
            _ => None,
        }
    }

    /// The command's name as the API writes it.
    pub fn name(&self) -> &'static str {
        match self {
            Command::SignIn { .. } => "sign-in",
            Command::SignOut => "sign-out",
            Command::OpenCart { .. } => "open-cart",
            Command::Scan { .. } => "scan",
            Command::Sell { .. } => "sell",
            Command::SetQuantity { .. } => "set-quantity",
            Command::VoidLine { .. } => "void-line",
            Command::OverridePrice { .. } => "override-price",
            Command::ConfirmAge { .. } => "confirm-age",
            Command::ConfirmBirth { .. } => "confirm-birth",
            Command::ConfirmDate { .. } => "confirm-date",
            Command::SetCustomer { .. } => "set-customer",
            Command::UnsetCustomer => "unset-customer",
            Command::TenderCash { .. } => "tender-cash",
            Command::PayAccount { .. } => "pay-account",
            Command::CancelTender => "cancel-tender",
            Command::VoidCart { .. } => "void-cart",
            Command::Approved { .. } => "approved",
            Command::OverrideTax { .. } => "override-tax",
            Command::Note { .. } => "note",
            Command::Suspend => "suspend",
            Command::TakeOver { .. } => "take-over",
            Command::AtRisk { .. } => "at-risk",
            Command::Keep { .. } => "keep",
            Command::Resume { .. } => "resume",
            Command::OpenDay { .. } => "open-day",
            Command::CloseDay => "close-day",
            Command::CloseStore { .. } => "close-store",
            Command::OpenDrawer { .. } => "open-drawer",
            Command::AssignDrawer { .. } => "assign-drawer",
            Command::NoSale { .. } => "no-sale",
            Command::Drop { .. } => "drop",
            Command::PayIn { .. } => "pay-in",
            Command::PayOut { .. } => "pay-out",
            Command::CountDrawer { .. } => "count-drawer",
            Command::ReportZ => "report-z",
            Command::Return { .. } => "return",
            Command::ReturnUnreceipted { .. } => "return-unreceipted",
            Command::ReturnEmpties { .. } => "return-empties",
            Command::RefundOtherwise { .. } => "refund-otherwise",
            Command::VoidReceipt { .. } => "void-receipt",
            Command::Tender { .. } => "tender",
            Command::VoidTender { .. } => "void-tender",
            Command::Discount { .. } => "discount",
            Command::VoidDiscount { .. } => "void-discount",
            Command::Coupon { .. } => "coupon",
            Command::VoidCoupon { .. } => "void-coupon",
            Command::Quote { .. } => "quote",
            Command::Requote => "requote",
            Command::Stock { .. } => "stock",
            Command::CreateCustomer { .. } => "create-customer",
            Command::EditCustomer { .. } => "edit-customer",
            Command::MergeCustomers { .. } => "merge-customers",
            Command::EraseCustomer { .. } => "erase-customer",
            Command::BeginTraining => "begin-training",
            Command::EndTraining => "end-training",
            Command::CancelCard => "cancel-card",
            Command::LeaveCard { .. } => "leave-card",
        }
    }
}
