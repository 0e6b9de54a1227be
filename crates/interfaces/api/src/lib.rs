//! The types of a lane's API, shared by its window, its HTTP server, robots and tests.
//!
//! The window exchanges these types over channels, and the HTTP API as JSON. This crate does no I/O.

mod address;
mod back_office;
mod backups;
mod devices;
pub mod images;
mod invoices;
mod items;
mod json;
mod lane;
pub mod link;
mod machine;
mod outages;
mod query;
mod receipts;
mod reports;
pub mod request;
mod restore;
mod setup;
mod staff;
mod status;
mod stock;
mod tenders;
mod variants;
mod view;

pub use address::{API_ADDRESS_FILE, ApiAddress, TOKEN_FILE};
pub use admin::EmployeeEdit;
pub use back_office::{
    ApprovalStop, AttentionNotice, BackOfficeReply, BackOfficeRequest, BackOfficeStatus,
    BrowserRequest, ChangeProgress, ChangeReply, OpenedBalances, StockTaskReply,
};
pub use backups::{
    BackupDestination, BackupReply, BackupRequest, BackupStatus, DestinationStatus, RecoveryKeyText,
};
pub use devices::{
    DeviceCandidate, DeviceChange, DeviceKind, DeviceReply, DeviceRequest, DeviceSecret,
    DeviceSetup, DiscoveredDevices, FieldKind, FormField, PrinterKind, PrinterSetup, ProviderForm,
    ScaleSetup, TerminalSetup, TerminalValues,
};
pub use invoices::{EnteredBuyer, InvoiceFormat, ReceiptInvoices};
pub use items::{
    AdminReply, CategoryPage, DepartmentTiles, EnrollReply, ItemDetails, SavedRecords, StoreGoods,
    TileCatalog,
};
pub use json::JsonMessage;
pub use lane::{
    CommandOutput, CommandRequest, CommandResult, DemoStep, LanePort, LaneProblem, RequestId,
    Update, WindowRequest,
};
pub use machine::{StartFault, WifiFault, WifiNetwork, WifiSecurity};
pub use outages::{OutageHistory, OutageRecord};
pub use query::{
    CustomerMatch, CustomerProfile, FirstRun, ItemMatch, OpenSaleLocation, PurchaseSummary,
    ReceiptLookup, ReceiptVariant, ReturnableLine, SuspendedSaleSummary, TenderBalance,
    format_unit_price,
};
pub use receipts::{ListedReceipt, ReceiptList, ReceiptSearch};
pub use reports::{EndOfDayStatus, LaneSales, PrintableReport, StoreSales};
pub use request::{Access, Query, QueryReply, Request, Sender};
pub use restore::{RestoreFault, RestoreProgress, RestoreRequest, RestoreSummary, RestoredJournal};
pub use setup::{NewOwner, NewStore, SAMPLE_ATTRIBUTE, SetupFault, is_name};
pub use staff::{AccessNotice, EmployeeSummary, IssuedToken};
pub use status::{HqStatus, LaneStatus, Mode, PeerStatus, PrinterStatus, lane_badge};
pub use stock::{ListedStock, StockList, StockListKind};
pub use tenders::{CardTerminalKind, PaymentTypes, TenderOptions};
pub use variants::{VariantGrid, VariantRow, group_variants, sort_naturally};
pub use view::LaneView;
