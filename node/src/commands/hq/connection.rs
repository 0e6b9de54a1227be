//! The arguments with which an operator's command reaches head office, and the saved session.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use clap::Args;
use hq_http::{HqAddress, OperatorClient};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::production::lock_dir;

/// The directory in the user's home directory that holds [`SESSION_FILE`].
const SESSION_DIR: &str = ".lanemesh-hq";
const SESSION_FILE: &str = "session.json";

#[derive(Args)]
pub struct HqConnection {
    /// The data directory of a head office on this machine. The command uses its admin token.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["to", "token_file"])]
    dir: Option<PathBuf>,
    /// The URL of head office. To pin its own certificate, append `#` and the fingerprint from the file
    /// `address` in its data directory [default: the head office of `lanemesh hq login`].
    #[arg(long, value_name = "URL")]
    to: Option<HqAddress>,
    /// A file that contains a token from `lanemesh hq token create`.
    #[arg(long, value_name = "FILE", requires = "to")]
    token_file: Option<PathBuf>,
}

impl HqConnection {
    pub fn client(&self) -> Result<OperatorClient> {
        if let Some(dir) = &self.dir {
            return Ok(OperatorClient::local(dir)?);
        }
        if let (Some(address), Some(file)) = (&self.to, &self.token_file) {
            let token = crate::commands::read_secret(file, "token")?;
            return Ok(OperatorClient::new(address, &token)?);
        }
        let session = Session::load()?.context(
            "specify head office with --dir, or with --to and --token-file, or sign in with \
             `lanemesh hq login`",
        )?;
        let address: HqAddress = session.address.parse()?;
        // A session's token is never sent to another server.
        if self.to.as_ref().is_some_and(|to| to.url() != address.url()) {
            bail!(
                "you are signed in to {}: sign in to the other head office, or add --token-file",
                address.url()
            );
        }
        session.client()
    }

    pub fn list<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>> {
        self.run(async |client| Ok(client.list(path).await?))
    }

    pub fn post<T: DeserializeOwned>(&self, path: &str, body: &impl Serialize) -> Result<T> {
        self.run(async |client| Ok(client.post(path, body).await?))
    }

    /// Runs `requests` with a client for head office.
    pub fn run<T>(&self, requests: impl AsyncFnOnce(&OperatorClient) -> Result<T>) -> Result<T> {
        crate::commands::block_on(requests(&self.client()?))
    }
}

/// The result of `lanemesh hq login`, saved in a file that only its owner can read.
#[derive(Serialize, Deserialize)]
pub(super) struct Session {
    pub address: String,
    pub token: String,
}

impl Session {
    fn dir() -> Result<PathBuf> {
        let home = std::env::home_dir().context("cannot find your home directory: set HOME")?;
        Ok(home.join(SESSION_DIR))
    }

    pub fn load() -> Result<Option<Session>> {
        let file = Session::dir()?.join(SESSION_FILE);
        let unreadable = || format!("cannot read {}: sign in again", file.display());
        match std::fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes).with_context(unreadable),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).with_context(unreadable),
        }
    }

    pub fn save(&self) -> Result<()> {
        Ok(lock_dir(Session::dir()?)?.write(SESSION_FILE, &serde_json::to_vec(self)?)?)
    }

    pub fn remove() -> Result<()> {
        Ok(lock_dir(Session::dir()?)?.remove(SESSION_FILE)?)
    }

    pub fn client(&self) -> Result<OperatorClient> {
        Ok(OperatorClient::new(&self.address.parse()?, &self.token)?)
    }
}
