//! Every request to a lane other than a register command: its fields, its reply, its permit and its senders.
//!
//! The window, the back office and the HTTP API all send these, and the lane checks [`Query::access`] before a
//! handler runs. A change also needs the permit for each of its records.

mod declare;

use std::collections::{BTreeMap, BTreeSet};

use admin::AdminRequest;
use admin::Permit::{self, Edit, Manage, Public, Selling, View};
use catalog::{CustomerField, CustomerId, EmployeeId, Language, Permission, TokenScope};
use model::{
    ApprovalRequest, BusinessDay, CardResult, Command, LaneId, Pin, PriceCheck, PromotionVerdict,
    StockTask, UnknownBarcode,
};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::{
    AccessNotice, AdminReply, BackOfficeReply, BackOfficeRequest, BackupReply, BackupRequest,
    ChangeReply, CommandOutput, CustomerMatch, CustomerProfile, DeviceReply, DeviceRequest,
    DeviceSecret, EmployeeSummary, EndOfDayStatus, IssuedToken, ItemDetails, ItemMatch, NewOwner,
    NewStore, PrintableReport, PurchaseSummary, ReceiptList, ReceiptLookup, ReceiptSearch,
    ReceiptVariant, RecoveryKeyText, RestoreFault, RestoreProgress, RestoreRequest, RestoreSummary,
    SetupFault, StockListKind, StockTaskReply, SuspendedSaleSummary, TileCatalog, VariantGrid,
    WifiFault, WifiNetwork,
};
pub use declare::{Access, Request, Sender};

declare::requests! {
    /// Finding items.
    mod items as Items {
        /// Searches for items by name, department or code.
        fn search: Items { text: String } -> Vec<ItemMatch>, Public, [Window, Api];
        /// Searches like `Items`, but lists a product with variants once.
        fn search_products: Products { text: String } -> Vec<ItemMatch>, Public, [Window];
        /// Searches like `Items`, but also finds archived items.
        fn search_catalog: CatalogItems { text: String } -> Vec<ItemMatch>, Public, [Window];
        /// Lists a category's products, starting at this position.
        fn browse: Browse { category: catalog::Category, start: usize } -> crate::CategoryPage, Public, [Window];
        /// Arranges a product's variants, with their stock in this store.
        fn variants: Variants { product: catalog::ProductId } -> VariantGrid, Public, [Window];
        /// Looks up an item by any of its codes, even if it cannot be sold.
        fn details: Item { code: String } -> Box<ItemDetails>, Public, [Window];
        /// Returns the numbers of those lines of a receipt that sold the item with this code, best match first.
        fn match_lines: MatchLines { code: String, lines: Vec<model::Line> } -> Vec<u32>, Public, [Window];
        /// Lists the departments and their tiles.
        fn tiles: Tiles -> TileCatalog, Public, [Window];
        /// Returns a photo, unless this lane has yet to receive it.
        fn photo: Photo { digest: catalog::PhotoDigest } -> Option<catalog::PhotoFile>, Permit::View, [Window, Page];
        /// Stores a photo, so that a change can give it to an item.
        fn keep_photo: KeepPhoto { file: catalog::PhotoFile } -> (), Permit::Catalog, [Page];
        /// Lists the barcodes that were sold as custom amounts and have no item yet, most recent first.
        fn unknown_codes: UnknownCodes -> Vec<UnknownBarcode>, Permit::AddItems, [Window];
    }

    /// The work at a register that is not a command.
    mod checkout as Checkout {
        /// Lists suspended sales, as well as sales that are open at unreachable lanes.
        fn resumable_sales: SuspendedSales -> Vec<SuspendedSaleSummary>, Public, [Window];
        /// Lists the open sales of all other lanes.
        fn open_sales: OpenSales -> Vec<SuspendedSaleSummary>, Public, [Window, Api];
        /// Returns a gift card's balance in all stores. Unknown numbers count toward the limit on guessing.
        fn gift_card: GiftCard { number: String } -> Money, Public, [Window, Api, Page];
        /// Explains which promotions apply to the open sale and why.
        fn explain_price: ExplainPrice -> Vec<PromotionVerdict>, Public, [Window, Api];
        /// Reports that someone is using the window, which postpones the idle lock.
        fn record_activity: Activity -> (), Public, [Window];
    }

    /// Approvals of commands. An answer carries the approver's PIN, so it needs no sign-in.
    mod approvals as Approvals {
        /// Requests approval for a command at every reachable lane, in place of any earlier request. `reason` is
        /// used if the command has no reason of its own.
        fn ask: AskApproval { command: Box<Command>, reason: String } -> Box<ApprovalRequest>,
            Public, [Window, Api];
        /// Approves a request from any lane. Returns once that lane has executed the command.
        fn approve: Approve { id: String, employee: EmployeeId, pin: Pin } -> CommandOutput, Public, [Window, Api];
        /// Declines a request from any lane.
        fn decline: Decline { id: String, employee: EmployeeId, pin: Pin } -> CommandOutput, Public, [Window, Api];
        /// Withdraws this lane's request, unless it has been answered. A later approval executes nothing.
        fn withdraw: WithdrawApproval { id: String } -> (), Public, [Window, Api];
    }

    /// Looking at customers. Every view is journaled.
    mod customers as Customers {
        /// Searches for customers by number, phone number, email address or name.
        fn search: Customers { text: String } -> Vec<CustomerMatch>, View, [Window, Api];
        fn profile: Customer { customer: CustomerId } -> Box<CustomerProfile>, View, [Window, Api];
        /// Lists a customer's receipts, newest first.
        fn purchases: Purchases { customer: CustomerId } -> Vec<PurchaseSummary>, View, [Window];
        /// Returns a customer, with their number and the numbers that were merged into it.
        fn file: CustomerFile { customer: CustomerId } -> Option<(Box<CustomerProfile>, Vec<CustomerId>)>,
            Permit::Customers, [Page];
        /// Journals that these customers are about to be shown.
        fn record_views: ViewCustomers { customers: Vec<CustomerId> } -> (), Permit::Customers, [Page];
        /// Gets approval at a register for an export.
        fn approve_export: ExportCustomers -> (), Manage, [Page];
    }

    /// Changing customers outside of a sale.
    mod directory as Directory {
        fn save: SaveCustomer { customer: CustomerId, is_new: bool, fields: BTreeMap<CustomerField, String> } -> (),
            Permit::EditCustomers, [Form, ChainOperator];
        /// Makes the number `from` lead to the customer `into`, who gets its balances and purchases.
        fn merge: MergeCustomers { from: CustomerId, into: CustomerId } -> (),
            Permit::MergeCustomers, [Form, ChainOperator];
        /// Erases a customer who owes nothing. In a store, a manager must then approve this at a register.
        fn erase: EraseCustomer { customer: CustomerId } -> (), Permit::EraseCustomers, [Form, ChainOperator];
    }

    /// Finding, printing and emailing receipts.
    mod receipts as Receipts {
        /// Looks up a receipt from any lane or store by its number or barcode.
        fn look_up: Receipt { receipt: String } -> Box<ReceiptLookup>, Public, [Window, Api];
        /// Lists or searches the receipts of all lanes, newest first.
        fn search: Receipts { search: ReceiptSearch } -> ReceiptList, View, [Window];
        /// Prints a receipt or a gift receipt, and returns the job's number.
        fn print: Print { receipt: String, variant: ReceiptVariant } -> u64, Public, [Window, Api];
        /// Emails a receipt, and returns the recipient. An empty address means the receipt's customer.
        fn email: Email { receipt: String, to: String } -> String, View, [Window, Api];
        /// Prints a copy of a receipt that has no codes that are worth money, or emails it like `Email`.
        fn copy: CopyReceipt { receipt: String, email: Option<String> } -> (), Permit::Customers, [Window, Form];
        /// Redirects this lane's queued print jobs to another lane. The reply says where they will be printed.
        fn redirect: RedirectPrintJobs -> String, Public, [Window];
    }

    /// Invoices and credit notes, which work offline and post nothing.
    mod invoices as Invoicing {
        /// Lists a receipt's documents. The view of their customer is journaled.
        fn list: Invoices { receipt: String } -> Box<crate::ReceiptInvoices>, View, [Window, Page];
        /// Issues the receipt's invoice, or the credit note for a refund. The buyer is saved as a customer.
        fn issue: IssueInvoice { receipt: String, buyer: crate::EnteredBuyer } -> (), Permit::EditCustomers, [Window, Form];
        /// Issues a document that cancels another, so that the receipt can be invoiced again.
        fn cancel: CancelInvoice { receipt: String, number: String } -> (), Selling(Permission::VoidReceipt), [Window, Form];
        /// Emails a document's files, or prints it on the receipt printer if there is no address.
        fn send: SendInvoice { receipt: String, number: String, email: Option<String> } -> (), View, [Window, Form];
        fn file: InvoiceFile { receipt: String, number: String, format: crate::InvoiceFormat } -> Vec<u8>,
            Permit::Customers, [Page];
    }

    /// Reports and the end of day.
    mod reports as Reports {
        /// Returns the whole store's sales on a business day, which defaults to this lane's current one.
        fn store_sales: StoreSales { day: Option<BusinessDay> } -> Box<crate::StoreSales>,
            Selling(Permission::ReportX), [Window];
        /// Returns how far this lane has come with its end of day.
        fn end_of_day: EndOfDay -> Box<EndOfDayStatus>, Selling(Permission::ReportZ), [Window];
        /// Prints a report, and returns the job's number.
        fn print: PrintReport { report: PrintableReport } -> u64, report.permit(), [Window, Api];
    }

    /// Stock levels and movements.
    mod stock as Stock {
        /// Returns an item's current price, and its stock here and in other stores.
        fn check_price: Price { code: String } -> Box<PriceCheck>, Public, [Window, Api];
        /// Returns the stock of up to 100 items in all other stores together, in thousandths. It is `None` where head
        /// office has not answered in time.
        fn check_other_stores: OtherStock { codes: Vec<String> } -> Vec<Option<i64>>, Public, [Window];
        /// Lists up to 500 open transfers, items to count again or items that are running low.
        fn list: StockList { list: StockListKind } -> crate::StockList, Public, [Window, Api];
        /// Moves or counts stock, at most once for each form. This also needs the task's selling permission.
        fn perform: Stock { task: Box<StockTask> } -> Box<StockTaskReply>, Permit::Stock, [Page];
        /// Prints labels on the receipt printer.
        fn print_labels: PrintLabels { images: Vec<catalog::Bitmap> } -> (), Permit::Stock, [Page];
    }

    /// Changes to reference data, which need no quorum. A page's change is made at most once for each form.
    mod changes as Changes {
        /// Changes items, employees or any other reference data.
        fn change: Admin { request: Box<AdminRequest> } -> AdminReply, View, [Window, Api];
        /// Like `Admin`, but the change can be undone, and a sensitive one needs approval at a register.
        fn submit: SubmitChange { request: Box<AdminRequest> } -> ChangeReply, View, [Page];
        /// Reverts the change with this [`crate::ChangeProgress::id`], or cancels it if it has not started. Unless
        /// `is_confirmed`, asks first if that changes more than prices and names.
        fn undo: Undo { change: String, is_confirmed: bool } -> ChangeReply, Edit, [Page];
        /// Prints a new badge for an employee or revokes theirs, after approval at a register.
        fn print_badge: PrintBadge { employee: EmployeeId, revoke: bool } -> ChangeReply, Manage, [Page];
        /// Imports the balances of a previous system, after approval at a register. A dry run needs none.
        fn open_balances: OpenBalances { balances: Vec<catalog::ImportedBalance>, dry_run: bool } -> crate::OpenedBalances, Manage, [Page];
        /// Removes the sample data from setup, except for what the store has edited since.
        fn remove_sample_data: RemoveSampleData -> (), Manage, [Window, Form];
        /// Records the results from an acquirer's report, and returns how many offline payments got one.
        fn record_card_results: CardResults { results: Vec<CardResult> } -> u64, Edit, [Window, Page];
    }

    /// Employees and credentials.
    mod staff as Staff {
        /// Lists the employees by name. Only a manager sees those who have left.
        fn employees: Employees -> Vec<EmployeeSummary>, Public, [Window];
        /// Sets a manager's PIN with the store's recovery key.
        fn recover_pin: RecoverPin { key: RecoveryKeyText, employee: EmployeeId, pin: Pin } -> (), Public, [Window];
        fn print_recovery_key: PrintRecoveryKey -> (), Manage, [Window];
        /// Marks these access changes as read by the manager, and lists the other unread ones, newest first.
        fn access_changes: AccessChanges { read: Vec<u64> } -> Vec<AccessNotice>, Manage, [Window];
        /// Returns a new badge, which replaces the employee's previous one.
        fn issue_badge: IssueBadge { employee: EmployeeId } -> Pin, Manage, [Window, Api];
        fn revoke_badge: RevokeBadge { employee: EmployeeId } -> (), Manage, [Window, Api];
        /// Returns a new token, which replaces the program's previous one.
        fn issue_token: IssueToken { name: String, scopes: BTreeSet<TokenScope> } -> Pin, Manage, [Window, Api];
        fn revoke_token: RevokeToken { name: String } -> (), Manage, [Window, Api];
        /// Lists the tokens that still work.
        fn tokens: Tokens -> Vec<IssuedToken>, Manage, [Window, Api];
    }

    /// A manager's decisions about the store and its lanes.
    mod decisions as Decisions {
        /// Returns a code that lets one more lane join the store, and the minutes for which it is valid.
        fn invite: Invite -> (String, u32), Permit::Invite, [Window, Api, ApprovedForm];
        /// Permanently removes a lane from the store.
        fn retire: Retire { lane: LaneId } -> (), Manage, [Window, Api, ApprovedForm];
        /// Continues the store without the lanes that it is waiting for, and returns their numbers. This needs a
        /// manager's PIN or badge, whoever is signed in.
        fn continue_without: ContinueWithoutLanes { employee: EmployeeId, pin: Pin } -> Vec<u32>,
            Public, [Window, Api];
        /// Says what joining the chain that issued this code would change. Nothing does for a store that is in one.
        fn preview_enrollment: PreviewEnrollment { code: String } -> Vec<admin::Question>, Manage, [Page];
        /// Enrolls the store with the head office that issued this code, unless that needs to be confirmed first.
        fn enroll: Enroll { code: String, is_confirmed: bool } -> crate::EnrollReply, Manage, [Window, Api, ApprovedForm];
        /// Records a decision on an exception, which needs a quorum. `accept_published` applies head office's
        /// change, if the exception is blocking one.
        fn settle: Settle { number: u64, decision: String, accept_published: bool } -> (), Edit, [Window, Api, Form];
        /// Notes in the audit trail that a cash difference or a cost increase was reviewed. `None` reopens it.
        fn review: Review { id: String, decision: Option<String> } -> (), Edit, [Window, Form];
    }

    /// Backups of the store.
    mod backups as Backups {
        fn status: BackupStatus -> crate::BackupStatus, Public, [Api, Page];
        /// Starts a backup to each of this lane's destinations.
        fn start: StartBackup -> crate::BackupStatus, Public, [Api];
        /// Shows, changes or starts the backups. No token is sufficient, because they disclose the whole store.
        fn manage: Backup { request: BackupRequest } -> BackupReply, Manage, [Window, Api];
    }

    /// Letting browsers into the back office.
    mod sessions as Sessions {
        /// Pairs a browser, approves a change that was made in one, or turns phone access on or off.
        fn back_office: BackOffice { request: BackOfficeRequest } -> BackOfficeReply, request.permit(), [Window, Api];
        /// Returns an address that signs a browser on this machine in.
        fn office_link: OfficeLink -> Pin, Manage, [Window, Api];
        /// Starts a session for a browser on this register's screen, and returns an address that works once. A
        /// browser's file dialogs can reach the lane's keys, so only a manager may open one.
        fn kiosk_link: KioskLink -> Pin, Manage, [Window];
    }

    /// The register's devices, which belong to the process that hosts the lane.
    mod devices as Devices {
        /// Shows, changes, discovers or tests the devices.
        fn devices: Devices { request: DeviceRequest } -> DeviceReply, Manage, [Window];
    }

    /// Requests that the lane's process answers before there is a lane, and therefore before anyone can sign in.
    mod setup as Setup {
        /// Sets up a new store, or an existing one that has no employees yet. Returns `None` if it has some.
        fn set_up: SetUp { store: Box<NewStore> } -> Result<Option<NewOwner>, SetupFault>, Public, [Window];
        /// Returns this machine's time zone, if it has one, so that setup can suggest it.
        fn time_zone: MachineTimeZone -> Option<String>, Public, [Window];
        /// Joins an existing store with an invitation code. An empty name means the default, such as "Register 2".
        fn join: Join { code: String, lane_name: String, language: Language } -> Result<(), SetupFault>,
            Public, [Window];
        /// Restores a store from a backup, on a register that has no store yet.
        fn restore: Restore { request: Box<RestoreRequest> } -> Result<Box<RestoreSummary>, RestoreFault>,
            Public, [Window];
        fn restore_status: RestoreStatus -> RestoreProgress, Public, [Window];
    }

    /// Requests that the window's own process answers, so that they work while the lane cannot start.
    mod machine as Machine {
        /// Lists the Wi-Fi networks, after connecting to one if it is given with its password.
        fn wifi: Wifi { connect: Option<(WifiNetwork, DeviceSecret)> } -> Result<Vec<WifiNetwork>, WifiFault>,
            Public, [Window];
        /// Replaces a lane that cannot start with a new lane of its store, and keeps its sales.
        fn rejoin: Rejoin { code: String, language: Language } -> Result<(), SetupFault>, Public, [Window];
        /// Renames the directory of a lane that cannot start, so that setup begins again.
        fn set_data_aside: SetDataAside -> Result<(), SetupFault>, Public, [Window];
    }
}

impl Query {
    /// The names of all queries.
    pub const NAMES: &[&str] = <Query as strum::VariantNames>::VARIANTS;

    pub fn name(&self) -> &'static str {
        self.into()
    }
}
