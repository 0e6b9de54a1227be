//! Lane requests other than register commands, and their responses. The window, the back office and the HTTP
//! API share these types.

use std::collections::{BTreeMap, BTreeSet};

use admin::Permit;
use catalog::{Customer, CustomerField, CustomerId, EmployeeId, Language};
use model::{
    ApprovalRequest, BusinessDay, CartId, Command, DocumentKind, LocalTime, MaskCodes, Pin,
    PriceCheck, PromotionVerdict, Receipt,
};
use money::{Money, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BackOfficeRequest, BackupRequest, CustomerCall};

/// A request that reads data or performs an action outside of a sale.
#[derive(
    Clone, Debug, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr, strum::VariantNames,
)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[strum(serialize_all = "kebab-case")]
pub enum Query {
    /// Searches for items by name, department or code.
    Items {
        text: String,
    },
    /// Searches like `Items`, but lists a product with variants once.
    Products {
        text: String,
    },
    /// Lists the values of a product's next option, such as its sizes.
    Variants(crate::VariantChoice),
    /// Searches like `Items`, but also finds archived items.
    CatalogItems {
        text: String,
    },
    /// Looks up an item by any of its codes, even if it cannot be sold.
    Item {
        code: String,
    },
    /// Lists the departments and their tiles.
    Tiles,
    /// Searches for customers by number, phone number, email address or name.
    Customers {
        text: String,
    },
    Customer {
        customer: CustomerId,
    },
    /// Lists a customer's receipts, newest first.
    Purchases {
        customer: CustomerId,
    },
    /// Looks up a receipt from any lane or store by its number or barcode.
    Receipt {
        receipt: String,
    },
    /// Lists or searches the receipts of all lanes, newest first.
    Receipts(crate::ReceiptSearch),
    /// Lists suspended sales, as well as sales that are open at unreachable lanes.
    SuspendedSales,
    /// Lists the open sales of all other lanes.
    OpenSales,
    /// Returns a gift card's balance.
    GiftCard {
        number: String,
    },
    /// Returns an item's current price and stock level.
    Price {
        code: String,
    },
    /// Explains which promotions apply to the open sale and why.
    ExplainPrice,
    /// Returns the whole store's sales on a business day, which defaults to this lane's current one.
    StoreSales {
        day: Option<BusinessDay>,
    },
    /// Returns how far this lane has come with its end of day.
    EndOfDay,
    PrintReport {
        report: crate::PrintableReport,
    },
    /// Marks the access changes with these ids as read by the signed-in manager, and lists the others that the
    /// manager has not read.
    AccessChanges {
        read: Vec<u64>,
    },
    /// Prints a receipt or a gift receipt.
    Print {
        receipt: String,
        variant: ReceiptVariant,
    },
    /// Emails a receipt. If the address is empty, the customer's address is used.
    Email {
        receipt: String,
        to: String,
    },
    /// Redirects this lane's queued print jobs to another lane.
    RedirectPrintJobs,
    /// Shows, changes, discovers or tests this register's devices.
    Devices {
        request: crate::DeviceRequest,
    },
    /// Opens the back office, pairs a browser with it, or approves a change that was made there.
    BackOffice {
        request: BackOfficeRequest,
    },
    /// Shows, changes or starts the store's backups. Requires a manager.
    Backup {
        request: BackupRequest,
    },
    /// Requests approval for a command. `reason` is used if the command has no reason of its own.
    AskApproval {
        command: Box<Command>,
        reason: String,
    },
    /// Approves the request with this id.
    Approve {
        id: String,
        employee: EmployeeId,
        pin: Pin,
    },
    /// Declines the request with this id.
    Decline {
        id: String,
        employee: EmployeeId,
        pin: Pin,
    },
    /// Withdraws this lane's request with this id, unless it has already been answered.
    WithdrawApproval {
        id: String,
    },
    /// Reports that someone is using the window, which postpones the idle lock.
    Activity,
    /// Lists the employees by name. Only a manager sees those who have left.
    Employees,
    /// Prints the store's recovery key. Requires a manager.
    PrintRecoveryKey,
    /// Sets a manager's PIN with the store's recovery key.
    RecoverPin {
        key: crate::RecoveryKeyText,
        employee: EmployeeId,
        pin: Pin,
    },
    /// Changes items, employees or any other reference data.
    Admin(Box<admin::AdminRequest>),
    /// Lists the open transfers, the items to count again or the items that are running low.
    StockList {
        list: crate::StockListKind,
    },
    /// Lists the barcodes that were sold as custom amounts and have no item yet, most recent first.
    UnknownCodes,
    /// Creates an invitation code that lets one more lane join the store.
    Invite,
    /// Enrolls the store with the head office that issued this code. Requires a manager.
    Enroll {
        code: String,
    },
    /// Continues the store without the lanes that it is waiting for. This needs a manager's PIN or badge,
    /// whoever is signed in.
    ContinueWithoutLanes {
        employee: EmployeeId,
        pin: Pin,
    },
    /// Sets up a new store, or an existing one that has no employees yet.
    SetUp(Box<crate::NewStore>),
    /// Returns this machine's time zone, so that setup can suggest it.
    MachineTimeZone,
    /// Records the results from an acquirer's report. Only those that are news about offline payments count.
    CardResults(Vec<model::CardResult>),
    /// Removes the sample data from setup, except for what the store has edited since.
    RemoveSampleData,
    /// Restores a store from a backup, on a register that has no store yet.
    Restore(Box<crate::RestoreRequest>),
    RestoreStatus,
    /// Only the window's own process answers this.
    Machine(crate::MachineRequest),
    /// Reverts the change with this [`crate::ChangeProgress::id`], or cancels it if it has not started.
    Undo {
        change: String,
    },
    /// Records a decision on an exception, which needs a quorum.
    Settle {
        number: u64,
        decision: String,
        /// Whether to apply head office's change, if this exception is blocking one.
        accept_published: bool,
    },
    /// Notes in the audit trail that a cash difference or a cost increase was reviewed. `None` reopens it.
    Review {
        id: String,
        decision: Option<String>,
    },
    /// Permanently removes a lane from the store.
    Retire {
        lane: model::LaneId,
    },
    /// Issues or revokes an employee's badge. A badge for a browser is printed instead of returned.
    Badge {
        employee: EmployeeId,
        revoke: bool,
    },
    /// Issues a program's token, or revokes it if there are no scopes.
    Token {
        name: String,
        scopes: BTreeSet<catalog::TokenScope>,
    },
    /// Lists the tokens that still work.
    Tokens,
    /// Returns an address that signs a browser on this machine in to the back office.
    OfficeLink,
    Stock(Box<model::StockTask>),
    CustomerDesk(CustomerCall),
    /// Prints or emails a copy of a receipt that has no codes that are worth money.
    CopyReceipt {
        receipt: String,
        /// The recipient, or `None` for this lane's printer. An empty address means the receipt's customer.
        email: Option<String>,
    },
    /// Joins an existing store, using an invitation code from one of its lanes.
    Join {
        code: String,
        /// If empty, the lane gets the default name in `language`, such as "Register 2".
        lane_name: String,
        language: Language,
    },
}

impl Query {
    /// The names of all queries.
    pub const NAMES: &[&str] = <Query as strum::VariantNames>::VARIANTS;

    /// Returns the query's name as used in the API.
    pub fn name(&self) -> &'static str {
        self.into()
    }

    /// Returns the permit that a caller needs. A change also needs the permit for each of its records, and
    /// reports and stock movements also need the selling permission that the store has configured.
    pub fn permit(&self) -> Permit {
        match self {
            // A register answers these while nobody is signed in.
            Query::Items { .. }
            | Query::Products { .. }
            | Query::Variants(_)
            | Query::CatalogItems { .. }
            | Query::Item { .. }
            | Query::Tiles
            | Query::Price { .. }
            | Query::ExplainPrice
            | Query::Receipt { .. }
            | Query::Print { .. }
            | Query::RedirectPrintJobs
            | Query::SuspendedSales
            | Query::OpenSales
            | Query::GiftCard { .. }
            | Query::StockList { .. }
            | Query::AskApproval { .. }
            | Query::WithdrawApproval { .. }
            | Query::Activity
            | Query::Employees
            | Query::Backup {
                request: BackupRequest::Status | BackupRequest::Start,
            } => Permit::Public,
            // These carry their own PIN or code, or come before the store has a manager.
            Query::Approve { .. }
            | Query::Decline { .. }
            | Query::RecoverPin { .. }
            | Query::ContinueWithoutLanes { .. }
            | Query::SetUp(_)
            | Query::MachineTimeZone
            | Query::Restore(_)
            | Query::RestoreStatus
            | Query::Join { .. } => Permit::Public,
            Query::BackOffice {
                request: BackOfficeRequest::SetPhoneAccess { .. } | BackOfficeRequest::OpenHere,
            }
            | Query::AccessChanges { .. }
            | Query::Backup { .. }
            | Query::Devices { .. }
            | Query::Machine(_)
            | Query::PrintRecoveryKey
            | Query::Enroll { .. }
            | Query::RemoveSampleData
            | Query::Retire { .. }
            | Query::Badge { .. }
            | Query::Token { .. }
            | Query::Tokens
            | Query::OfficeLink => Permit::Manage,
            Query::Admin(_)
            | Query::BackOffice { .. }
            | Query::Customers { .. }
            | Query::Customer { .. }
            | Query::Purchases { .. }
            | Query::Receipts(_)
            | Query::Email { .. }
            | Query::StoreSales { .. }
            | Query::EndOfDay
            | Query::PrintReport { .. } => Permit::View,
            Query::UnknownCodes => Permit::AddItems,
            Query::Stock(_) => Permit::Stock,
            Query::CopyReceipt { .. } => Permit::Customers,
            Query::Undo { .. }
            | Query::Settle { .. }
            | Query::Review { .. }
            | Query::CardResults(_) => Permit::Edit,
            Query::Invite => Permit::Invite,
            Query::CustomerDesk(call) => match call {
                CustomerCall::View(_) | CustomerCall::Profile(_) => Permit::Customers,
                CustomerCall::Export => Permit::Manage,
                CustomerCall::Save { .. } => Permit::EditCustomers,
                CustomerCall::Merge { .. } => Permit::MergeCustomers,
                CustomerCall::Erase { .. } => Permit::EraseCustomers,
            },
        }
    }
}

/// The setup that a register needs before it can sell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirstRun {
    /// The register is not a lane yet. It must create a store or join one.
    NoLane,
    /// The store has no employees yet.
    NoEmployees,
}

/// The version of a receipt to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReceiptVariant {
    Receipt,
    /// A receipt without prices, for returning a gift.
    GiftReceipt,
}

/// A lane's response to a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QueryReply {
    Items(Vec<ItemMatch>),
    /// The number of offline payments that got a result.
    CardResults(u64),
    Item(Box<crate::ItemDetails>),
    Tiles(crate::TileCatalog),
    UnknownCodes(Vec<model::UnknownBarcode>),
    StockList(crate::StockList),
    Customers(Vec<CustomerMatch>),
    Customer(Box<CustomerProfile>),
    Purchases(Vec<PurchaseSummary>),
    Receipt(Box<ReceiptLookup>),
    Receipts(crate::ReceiptList),
    SuspendedSales(Vec<SuspendedSaleSummary>),
    GiftCard {
        number: String,
        balance: Money,
    },
    Price(Box<PriceCheck>),
    ExplainPrice(Vec<PromotionVerdict>),
    StoreSales(Box<crate::StoreSales>),
    EndOfDay(Box<crate::EndOfDayStatus>),
    AccessChanges(Vec<crate::AccessNotice>),
    Printing,
    /// The address to which the receipt will be emailed.
    Emailing(String),
    /// A message that says where the print jobs will be printed.
    Redirected(String),
    Devices(crate::DeviceReply),
    BackOffice(crate::BackOfficeReply),
    Backup(crate::BackupReply),
    ApprovalRequested(Box<ApprovalRequest>),
    Approved,
    Declined,
    /// The query has no result.
    Acknowledged,
    Employees(Vec<crate::EmployeeSummary>),
    Admin(crate::AdminReply),
    Invited {
        code: String,
        valid_minutes: u32,
    },
    /// The store is enrolled with the head office at this URL.
    Enrolled(String),
    /// A browser's change was saved.
    Changed(crate::ChangeProgress),
    /// A new badge, token or sign-in address, which is shown only once.
    Issued(Pin),
    Tokens(Vec<crate::IssuedToken>),
    Stock(Box<crate::StockTaskReply>),
    /// A customer, with their number and the numbers that were merged into it.
    CustomerFile(Box<CustomerProfile>, Vec<String>),
    Continued,
    /// The store was set up. `employee` is the manager's employee number.
    SetUp {
        employee: EmployeeId,
        /// `None` if this lane has not received the key from its peers yet.
        recovery_key: Option<crate::RecoveryKeyText>,
    },
    SetupFailed(crate::SetupFault),
    /// `None` if the machine has no time zone configured.
    MachineTimeZone(Option<String>),
    SampleDataRemoved,
    Wifi(Result<Vec<crate::WifiNetwork>, crate::WifiFault>),
    Restored(Result<Box<crate::RestoreSummary>, crate::RestoreFault>),
    RestoreStatus {
        /// The connected drives that hold backups.
        drives: Vec<String>,
        percent_done: u8,
    },
    Joined,
}

/// An item in search results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ItemMatch {
    /// The code to scan in order to sell the item.
    pub code: String,
    pub description: String,
    /// The department's name.
    pub department: String,
    /// The price with its unit, in the same format for every store: `1.99` or `1.99 /kg`.
    pub price: String,
    /// The price of one `unit`.
    pub unit_price: money::UnitPrice,
    pub unit: Unit,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub archived: bool,
    /// Set if the entry stands for several variants. The other fields then describe the first of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub variants: Option<crate::VariantChoice>,
    /// The stock in thousandths. It is set only in a list of variants, for those whose stock is tracked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub stock_milli: Option<i64>,
}

/// A customer in search results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerMatch {
    pub customer: CustomerId,
    /// The customer's non-empty fields, in the format used by commands.
    pub fields: BTreeMap<CustomerField, String>,
    /// How much the customer would save on the open sale if they were added to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub savings: Option<Money>,
}

impl From<Customer> for CustomerMatch {
    fn from(customer: Customer) -> CustomerMatch {
        let fields = CustomerField::ALL.map(|field| (field, customer.field_text(field)));
        let fields = fields.into_iter().filter(|(_, text)| !text.is_empty());
        CustomerMatch {
            fields: fields.collect(),
            customer: customer.id,
            savings: None,
        }
    }
}

impl CustomerMatch {
    pub fn field(&self, field: CustomerField) -> &str {
        self.fields.get(&field).map_or("", String::as_str)
    }
}

/// A customer with their purchase totals and balances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerProfile {
    #[serde(flatten)]
    pub found: CustomerMatch,
    pub receipts: u64,
    /// The total spent in all stores as far as this lane knows, net of returns.
    pub spent: Money,
    /// The loyalty points balance. Negative if items were returned after their points had been spent.
    pub points: i64,
    /// The amount owed on account. Negative if the customer has overpaid.
    pub owed: Money,
}

/// A summary of one of a customer's receipts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PurchaseSummary {
    pub receipt: String,
    pub day: BusinessDay,
    pub at: LocalTime,
    /// Empty for a purchase in another store.
    pub lane_name: String,
    /// The name of the store that made the sale, unless it is this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_store: Option<String>,
    /// The receipt's total, which is negative for a refund.
    pub total: Money,
}

impl From<Receipt> for PurchaseSummary {
    fn from(receipt: Receipt) -> PurchaseSummary {
        PurchaseSummary {
            total: receipt.totals.total,
            receipt: receipt.id.to_string(),
            day: receipt.day,
            at: receipt.priced_at,
            lane_name: receipt.lane_name,
            other_store: None,
        }
    }
}

/// A receipt, along with the quantities that can still be returned and the amounts that can still be
/// refunded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReceiptLookup {
    #[serde(flatten)]
    pub receipt: Receipt,
    /// The receipt id to use in commands. For another store's receipt, it ends in the four characters that
    /// identify that store. If a gift receipt was presented, it starts with `G`.
    pub name: String,
    /// The return status of each sold line.
    pub returns: Vec<ReturnableLine>,
    /// The refundable amount for each type of tender, in refund order.
    pub refunds: Vec<TenderBalance>,
}

/// How much of a line has been returned and how much can still be returned, in thousandths of a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReturnableLine {
    pub line: u32,
    pub returned_milli: i64,
    pub returnable_milli: i64,
}

/// The part of a receipt's funding that is refunded with one type of tender and has not been refunded yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenderBalance {
    /// The tender type used for the refund, such as `cash`.
    pub refund_kind: model::TenderKind,
    pub refundable: Money,
}

impl TenderBalance {
    fn list(sold: &model::SoldReceipt) -> Vec<TenderBalance> {
        let receipt = &sold.receipt;
        let mark = if sold.is_from_other_store {
            ""
        } else {
            &receipt.detail.store
        };
        let is_final = |number| {
            (receipt.lines.iter()).any(|line| line.number == number && line.is_non_merchandise())
        };
        let mut funds = Vec::from_iter((0..).zip(receipt.funding()));
        funds.retain(|(_, fund)| !fund.line.is_some_and(is_final));
        funds.sort_by_key(|(_, fund)| fund.origin.refund_order(mark));
        let mut all = Vec::new();
        for (index, fund) in funds {
            let minor = sold.remainder.fund_minor(index).max(0);
            let balance = TenderBalance {
                refund_kind: fund.origin.refund_kind(mark),
                refundable: Money::from_minor(minor, receipt.change.currency()),
            };
            balance.add_to(&mut all);
        }
        all
    }

    fn add_to(self, all: &mut Vec<TenderBalance>) {
        match all
            .iter_mut()
            .find(|one| one.refund_kind == self.refund_kind)
        {
            Some(known) => known.refundable = known.refundable.saturating_add(self.refundable),
            None => all.push(self),
        }
    }
}

impl ReceiptLookup {
    /// Adjusts the result based on the receipt code that the customer presented. Returns with a gift receipt
    /// are refunded as store credit, except for EBT.
    pub fn for_presented_code(mut self, code: &str) -> ReceiptLookup {
        if model::ReceiptCode::is_gift(code) {
            self.name = model::ReceiptCode::gift_receipt_id(&self.name);
            for mut refund in std::mem::take(&mut self.refunds) {
                if !refund.refund_kind.properties().needs_rule {
                    refund.refund_kind = model::TenderKind::StoreCredit;
                }
                refund.add_to(&mut self.refunds);
            }
        }
        self
    }
}

impl From<&model::SoldReceipt> for ReceiptLookup {
    fn from(sold: &model::SoldReceipt) -> ReceiptLookup {
        let receipt = &sold.receipt;
        let lines = receipt.lines.iter();
        let returns = lines.filter(|line| line.detail.returned.is_none());
        ReceiptLookup {
            name: sold.local_id().to_string(),
            returns: returns
                .map(|line| ReturnableLine {
                    line: line.number,
                    returned_milli: sold.returned_milli(line.number),
                    returnable_milli: sold.returnable_milli(line),
                })
                .collect(),
            refunds: TenderBalance::list(sold),
            receipt: receipt.clone().masked(),
        }
    }
}

/// A summary of a suspended sale, quote or order, or of a sale that is open at another lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SuspendedSaleSummary {
    pub ticket: String,
    /// `None` for a plain suspended sale.
    pub kind: Option<DocumentKind>,
    /// A quote's expiry date or an order's pickup date.
    pub until: Option<BusinessDay>,
    /// The total, or `None` if the sale cannot be priced.
    pub due: Option<Money>,
    pub paid: Option<Money>,
    pub customer: Option<CustomerId>,
    pub customer_name: Option<String>,
    pub lines: usize,
    /// The description of the first item, to help identify the sale.
    pub first_item: Option<String>,
    pub opened_at: LocalTime,
    /// Set if the sale is open at another lane, in which case it has no ticket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_at: Option<OpenSaleLocation>,
}

/// The lane where a sale is open. Pass `lane` and `cart` to the `take-over` command to continue the sale
/// here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenSaleLocation {
    pub lane: u32,
    pub cart: CartId,
    pub lane_name: String,
    pub is_reachable: bool,
    /// The number of items in the sale. A weighed line counts as one.
    pub items: u64,
}

impl SuspendedSaleSummary {
    pub fn from_cart(ticket: String, cart: &model::Cart) -> SuspendedSaleSummary {
        let document = cart.document.as_ref();
        let customer = cart.customer.as_ref();
        SuspendedSaleSummary {
            ticket,
            kind: document.map(|document| document.kind),
            until: document.and_then(|document| document.until),
            due: document.map(|document| document.due),
            paid: cart.amount_paid(),
            customer: customer.map(|(id, _)| id.clone()),
            customer_name: None,
            lines: cart.live_lines().count(),
            first_item: cart
                .live_lines()
                .next()
                .map(|line| line.description.clone()),
            opened_at: cart.opened_at,
            open_at: None,
        }
    }
}

/// Formats a price with a unit suffix such as `/kg`. Items sold by the piece get no suffix.
pub fn format_unit_price(price: money::UnitPrice, unit: Unit, locale: catalog::Locale) -> String {
    let price = locale.format_amount(price);
    match unit {
        Unit::Each => price,
        unit => format!("{price} /{}", unit.symbol()),
    }
}
