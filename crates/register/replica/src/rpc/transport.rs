//! Carries Raft messages between lanes.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use consensus::{Member, Transport, TransportError};
use providers::{PeerId, StreamClass};
use wire::{LaneRequest, LaneResponse};

use crate::rpc::relay::Router;
use crate::rpc::rpc_client::RpcError;

pub struct RaftTransport(pub Arc<Router>);

#[async_trait]
impl Transport for RaftTransport {
    async fn call(
        &self,
        to: &Member,
        class: StreamClass,
        request: Bytes,
        limit: Duration,
    ) -> Result<Bytes, TransportError> {
        let lane_request = LaneRequest::Raft(request.to_vec().into());
        let peer = PeerId(to.peer.clone());
        match self.0.call(&peer, class, lane_request, limit).await {
            Ok(LaneResponse::Raft(answer)) => Ok(Bytes::from(answer.into_vec())),
            Ok(other) => Err(TransportError::Unreachable(format!("{other:?}"))),
            Err(RpcError::Timeout(..)) => Err(TransportError::Timeout),
            Err(error) => Err(TransportError::Unreachable(error.to_string())),
        }
    }
}
