//! The network interface that consensus needs: sending a request and waiting for the response, with a
//! timeout.

use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use providers::StreamClass;

use crate::Member;

/// The reason a request failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransportError {
    /// There is no connection or the request was refused, so an immediate retry will not help.
    #[error("cannot be reached: {0}")]
    Unreachable(String),
    #[error("did not answer in time")]
    Timeout,
}

/// Delivers requests to [`crate::Consensus::handle_request`] on other nodes.
#[async_trait]
pub trait Transport: Send + Sync + 'static {
    /// Sends a request to `to` on the stream for `class` and returns the response. Votes, heartbeats and
    /// appends to one node are handled in the order they were sent.
    async fn call(
        &self,
        to: &Member,
        class: StreamClass,
        request: Bytes,
        limit: Duration,
    ) -> Result<Bytes, TransportError>;
}
