//! Head office as a destination for backups.

use std::collections::BTreeSet;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use backup::{BackupError, BlobStore, RecoveryKey};
use ledger::StoreId;
use reqwest::{Method, StatusCode};
use sync::HqLinkError;
use tokio::runtime::Handle;

use crate::link::problem;
use crate::{HqAddress, HttpHqLink};

/// How long one blob may take, which allows for a slow line.
const BLOB_TIMEOUT: Duration = Duration::from_secs(300);
/// More blobs than head office's quota allows.
const NAMES_MAX: usize = 2_000_000;

/// A vault at head office. Its methods block while the runtime sends the request, so they must not be called
/// from one of the runtime's tasks.
pub struct HqBlobs {
    reader: Arc<HttpHqLink>,
    writer: Option<(StoreId, Arc<HttpHqLink>)>,
    runtime: Handle,
}

impl HqBlobs {
    /// Opens a vault for reading, with nothing but the recovery key.
    ///
    /// If `address` has no fingerprint, any certificate is accepted, because the fingerprint may have been lost
    /// with the lanes. No secret is sent and the recovery key authenticates every blob, so an impostor can only
    /// withhold backups.
    pub fn for_recovery(
        address: &HqAddress,
        key: &RecoveryKey,
        runtime: Handle,
    ) -> Result<HqBlobs, BackupError> {
        let client = address.client().map_err(BackupError::failed)?;
        let client = client.tls_danger_accept_invalid_certs(address.fingerprint().is_none());
        let reader = HttpHqLink::with_client(client, address, &key.signing_secret());
        Ok(HqBlobs {
            reader: Arc::new(reader.map_err(BackupError::failed)?),
            writer: None,
            runtime,
        })
    }

    /// Opens a vault for reading and writing, with the secret key of one of the store's lanes.
    pub fn for_lane(
        address: &HqAddress,
        key: &RecoveryKey,
        store: StoreId,
        lane_key: &[u8],
        runtime: Handle,
    ) -> Result<HqBlobs, BackupError> {
        let link = |secret: &[u8]| {
            HttpHqLink::new(address, secret)
                .map(Arc::new)
                .map_err(BackupError::failed)
        };
        Ok(HqBlobs {
            reader: link(&key.signing_secret())?,
            writer: Some((store, link(lane_key)?)),
            runtime,
        })
    }

    /// Returns the response's body, or `None` if the blob or the vault does not exist.
    fn send(
        &self,
        link: &Arc<HttpHqLink>,
        method: Method,
        path: String,
        body: Vec<u8>,
    ) -> Result<Option<Vec<u8>>, BackupError> {
        let link = link.clone();
        let (reply, response) = mpsc::channel();
        self.runtime.spawn(async move {
            let sent = tokio::time::timeout(BLOB_TIMEOUT, link.send_raw(method, &path, body)).await;
            drop(reply.send(sent.unwrap_or_else(|_| Err(HqLinkError::timed_out(BLOB_TIMEOUT)))));
        });
        let (status, body) = response
            .recv()
            .map_err(BackupError::failed)?
            .map_err(BackupError::failed)?;
        match status {
            StatusCode::OK => Ok(Some(body)),
            StatusCode::NOT_FOUND => Ok(None),
            StatusCode::CONFLICT => Err(BackupError::Full),
            status => Err(BackupError::failed(HqLinkError::Refused(problem(
                status, &body,
            )))),
        }
    }

    fn read(&self, path: String) -> Result<Option<Vec<u8>>, BackupError> {
        self.send(&self.reader, Method::GET, path, Vec::new())
    }
}

impl BlobStore for HqBlobs {
    fn list(&self) -> Result<BTreeSet<String>, BackupError> {
        let mut names: Vec<String> = Vec::new();
        while names.len() < NAMES_MAX {
            let after = names.last().map_or("", String::as_str);
            let page: Vec<String> = match self.read(format!("v1/backups?after={after}"))? {
                Some(page) => wire::decode_compressed(&page).map_err(BackupError::failed)?,
                None if names.is_empty() => Vec::new(),
                None => break,
            };
            if page.is_empty() {
                return Ok(names.into_iter().collect());
            }
            names.extend(page);
        }
        Err(BackupError::failed(
            "head office did not finish listing the backups",
        ))
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>, BackupError> {
        self.read(format!("v1/backups/{name}"))
    }

    fn put(&self, name: &str, bytes: &[u8]) -> Result<(), BackupError> {
        let writer = self.writer.as_ref();
        let (store, link) =
            writer.ok_or_else(|| BackupError::failed("only a lane can write backups"))?;
        let path = format!("v1/stores/{store}/backups/{}/{name}", self.reader.peer());
        let written = self.send(link, Method::POST, path, bytes.to_vec())?;
        written
            .map(drop)
            .ok_or_else(|| BackupError::failed("head office does not know this store"))
    }

    fn remove(&self, name: &str) -> Result<(), BackupError> {
        self.put(name, &[])
    }
}
