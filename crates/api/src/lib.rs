//! The types of a lane's API, shared by its window, its HTTP server, robots and tests.
//!
//! The window exchanges these types over channels, and the HTTP API as JSON. This crate does no I/O.

mod address;
mod lane;
mod outages;
mod query;
mod status;
mod view;

pub use address::{API_ADDRESS_FILE, ApiAddress, TOKEN_FILE};
pub use lane::{
    CommandOutput, CommandRequest, CommandResult, LanePort, LaneProblem, RequestId, Update,
};
pub use outages::{OutageHistory, OutageRecord};
pub use query::{
    CustomerMatch, CustomerProfile, FirstRun, InitialCatalog, ItemImport, ItemMatch, OpenException,
    OpenSaleLocation, PurchaseSummary, Query, QueryReply, ReceiptLookup, ReceiptVariant,
    ReturnableLine, SuspendedSaleSummary, TenderBalance, format_unit_price,
};
pub use status::{HqStatus, LaneStatus, Mode, PeerStatus, PrinterStatus};
pub use view::LaneView;
