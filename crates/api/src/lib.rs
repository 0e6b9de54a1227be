//! What a lane shows and takes, the same for its window, its HTTP API, robots and tests.
//!
//! Only types: the window gets them over channels, the HTTP API as JSON. Nothing here does I/O.

mod address;
mod lane;
mod query;
mod status;
mod view;

pub use address::{API_FILE, ApiAddress, TOKEN_FILE};
pub use lane::{Answer, CommandRequest, Done, LanePort, Problem, Ticket, Update};
pub use query::{
    CustomerFound, CustomerKnown, FirstGoods, FirstRun, GoodsImport, ItemFound, LineLeft, OpenAt,
    OpenException, Paper, PurchaseSummary, Query, QueryReply, ReceiptFound, SlipFound, TenderLeft,
    price_with_unit,
};
pub use status::{HqStatus, LaneStatus, Mode, PeerStatus, PrinterStatus};
pub use view::LaneView;

/// Version of the HTTP API, the first part of every path.
pub const API_VERSION: &str = "v1";
