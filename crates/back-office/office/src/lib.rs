//! The back office: server-rendered pages that every lane and head office serve.
//!
//! A page is a blocking function from a request ([`Cx`]) to a [`PageReply`]. It reaches data only through
//! the requests in [`host`]. [`router`] checks the host name, the origin, the session and the route's [`Access`] before
//! it calls a page, and `maud` escapes everything that a page writes.

mod assets;
pub mod charts;
mod cx;
pub mod form;
mod format;
pub mod host;
mod layout;
pub mod pages;
mod reply;
mod server;
pub mod table;
mod texts;
mod values;
pub mod widgets;

pub use admin::{Access, Permit};
pub use cx::{ClientInfo, Cx, UploadedFile, cookie};
pub use format::local_time;
pub use host::{OfficeHost, SavedChange, Site, SiteRecords, UpcomingChange, Viewer};
pub use layout::KIOSK_COOKIE;
pub use lucide_icons::Icon;
pub use reply::{OfficeError, OfficeResult, PageReply, PageResult};
pub use server::{OnSession, PageRoute, STORE_PORTS, all_routes, router};
pub use texts::{Label, TEXTS};
