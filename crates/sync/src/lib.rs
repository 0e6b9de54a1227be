//! The store's side of the head office protocol. It uploads committed entries in batches, advances the
//! store's cursor as head office acknowledges them, and downloads head office's publications.
//!
//! Only committed entries are uploaded, in the store's global order. It therefore does not matter which lane
//! uploads them, or whether two lanes briefly do so at once: head office stores each entry once and responds
//! with its cursor. This crate does not decide how head office processes an entry.

mod downloader;
mod link;
mod uploader;

pub use downloader::{Downloader, DownloaderDeps, PublicationSink};
pub use link::{HqLink, HqLinkError};
pub use uploader::{
    BATCH_BYTES_MAX, CommittedState, CommittedStateError, StoreIdentity, UploadStatus, Uploader,
    UploaderDeps,
};
