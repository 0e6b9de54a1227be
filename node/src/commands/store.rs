//! `lanemesh store create`: creates a store and its first lane.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, bail};
use clap::Subcommand;
use lane::{Identity, LANE_FILE};
use model::{LaneId, StoreId};
use providers::{Random, SharedDisk};
use serde_json::json;
use storage::FileDisk;

use crate::production::{SystemRandom, save_hq_token};
use crate::report::Report;

/// The Raft node id of the lane that creates a store.
const FOUNDER_NODE: u64 = 1;

#[derive(Debug, Subcommand)]
pub enum StoreCommand {
    /// Create a new store, with its first lane in DIR.
    Create {
        /// The data directory for the first lane. It must not contain a lane yet.
        dir: PathBuf,
        /// The store's name.
        #[arg(long, default_value = "My store")]
        name: String,
        /// The first lane's name.
        #[arg(long, default_value = "Lane 1")]
        lane_name: String,
        /// The URL of head office, such as `http://hq.example:7800`.
        #[arg(long, requires = "hq_token_file")]
        hq: Option<String>,
        /// The file that contains head office's token, as written by `lanemesh hq`.
        #[arg(long)]
        hq_token_file: Option<PathBuf>,
    },
}

pub fn run(command: StoreCommand) -> anyhow::Result<Report> {
    let StoreCommand::Create {
        dir,
        name,
        lane_name,
        hq,
        hq_token_file,
    } = command;
    let token =
        match hq_token_file {
            Some(file) => Some(std::fs::read_to_string(&file).with_context(|| {
                format!("cannot read head office's token from {}", file.display())
            })?),
            None => None,
        };
    let identity = create(&dir, name, lane_name, hq, token)?;
    let text = format!(
        "Created the store '{}' ({}). Its first lane is in {}.\nStart it with: lanemesh lane {}",
        identity.store_name,
        identity.store.short(),
        dir.display(),
        dir.display(),
    );
    let json = json!({
        "ok": true,
        "store": identity.store,
        "store_name": identity.store_name,
        "lane": identity.lane,
    });
    Ok(Report::success(text, json))
}

/// Creates a store and its first lane.
pub fn create(
    dir: &Path,
    name: String,
    lane_name: String,
    hq_url: Option<String>,
    hq_token: Option<String>,
) -> anyhow::Result<Identity> {
    super::reject_card_data(&name)?;
    super::reject_card_data(&lane_name)?;
    let disk: SharedDisk = Arc::new(FileDisk::new(dir)?);
    if disk.read(LANE_FILE)?.is_some() {
        bail!(
            "{} already contains a lane: choose another directory",
            dir.display()
        );
    }
    if let Some(token) = hq_token {
        save_hq_token(&disk, token.trim())?;
    }
    let identity = Identity {
        format: 1,
        store: StoreId(SystemRandom.next_id()),
        store_name: name,
        lane: LaneId(SystemRandom.next_id()),
        lane_name,
        number: 1,
        node: FOUNDER_NODE,
        hq_url,
        founding: true,
    };
    identity.write(&disk)?;
    Ok(identity)
}
