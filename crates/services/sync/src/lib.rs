//! The store's side of the head office protocol. It uploads the journals that a lane holds, committed or not,
//! and downloads head office's publications. Neither needs a quorum.
//!
//! Head office stores each entry once and responds with its head of each journal. It therefore does not
//! matter which lane uploads, or whether several do so at once. Lanes only take turns to save bandwidth. This
//! crate does not decide how head office processes an entry.

mod backlog;
mod downloader;
mod line;
mod link;
mod poll;
mod spans;
mod status;
mod uploader;

pub use downloader::{Downloader, DownloaderDeps, PublicationSink};
pub use link::{HqLink, HqLinkError, LinkResult, SyncLink};
pub use poll::TopicWatch;
pub use status::{SyncProblem, UploadStatus};
pub use uploader::{
    PeerSyncReports, SyncRole, UploadSource, Uploader, UploaderDeps, UploaderHandle, retry_delay,
};

type Result<T, E = CommittedStateError> = std::result::Result<T, E>;

/// An error reading the lane's data or applying a publication.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct CommittedStateError(pub String);
