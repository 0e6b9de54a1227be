//! HTTP transport for head office: the server, and the client that stores use.
//!
//! The `hq` crate implements storage and queries, and the `sync` crate decides when a store sends requests.

mod address;
mod alerts;
mod backups;
mod code;
mod link;
mod operator;
mod server;
mod signals;
mod signature;
mod tls;
mod token;
mod totp;

pub use address::{HqAddress, HqAddressError};
pub use alerts::send_alert;
pub use backups::HqBlobs;
pub use code::{EnrollmentCode, EnrollmentCodeError};
pub use link::HttpHqLink;
pub use operator::{OperatorClient, OperatorError};
pub use server::{
    AddedUser, EnrollmentCodeRequest, HqConfig, HqPages, HqPeer, HqServices, IssuedEnrollmentCode,
    PublicationUpload, PublishResponse, RegionRequest, RegionResponse, RevocationRequest,
    RunningHq, ServeError, now_ms, serve,
};
pub use signature::{RequestLine, RequestSigner};
pub use tls::{CertificateFingerprint, TlsError, TlsMode};
pub use totp::totp_code;

/// The file in head office's data directory that holds the admin token.
pub const ADMIN_TOKEN_FILE: &str = "admin-token";

/// The file in head office's data directory that holds the [`HqAddress`] for clients on the same machine.
pub const ADDRESS_FILE: &str = "address";
