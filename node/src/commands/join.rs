//! `lanemesh join`.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::bail;
use clap::Args;
use lane::{Code, Identity, JoinParts, LANE_FILE, join, leave_behind};
use providers::{Discovery, SharedDisk};
use serde_json::json;
use storage::FileDisk;
use wire::LaneContact;

use crate::production::{FolderCheck, NetworkOptions, PLACE_FILE, Site, keep_hq_token, parse_peer};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct JoinArgs {
    /// A folder for the new lane.
    pub dir: PathBuf,
    /// The code, as `lanemesh invite` shows it.
    #[arg(long)]
    pub code: String,
    /// The lane's name.
    #[arg(long, default_value = "Lane")]
    pub lane_name: String,
    /// The folder holds a lane that was damaged: join as a new lane and share what its journal
    /// still has. The old databases are moved aside.
    #[arg(long)]
    pub again: bool,
    /// How long to look for a lane of the store, in seconds.
    #[arg(long, default_value_t = 30)]
    pub wait: u64,
    #[command(flatten)]
    pub network: NetworkOptions,
}

pub fn run(args: JoinArgs) -> anyhow::Result<Report> {
    let identity = super::runtime()?.block_on(join_store(&args))?;
    let text = format!(
        "Joined the store '{}' as lane {} ({}).\nStart it with: lanemesh lane {}",
        identity.store_name,
        identity.number,
        identity.lane_name,
        args.dir.display(),
    );
    let json = json!({
        "ok": true,
        "store": identity.store,
        "store_name": identity.store_name,
        "lane": identity.lane,
        "number": identity.number,
    });
    Ok(Report::done(text, json))
}

/// Joins, and leaves the folder ready to run.
pub async fn join_store(args: &JoinArgs) -> anyhow::Result<Identity> {
    super::check_name(&args.lane_name)?;
    let code = Code::parse(&args.code)?;
    prepare(args)?;
    let peers = &args.network.peers;
    let known = peers
        .iter()
        .map(|text| {
            let (peer, addresses) = parse_peer(text)?;
            Ok(LaneContact {
                peer: peer.0,
                addresses,
            })
        })
        .collect::<anyhow::Result<Vec<_>>>()?;
    let site = Site::open(&args.dir, FolderCheck::AsMade, &args.network).await?;
    let joined = join(JoinParts {
        providers: site.providers.clone(),
        discovery: site.discovery.clone() as Arc<dyn Discovery>,
        code,
        lane_name: args.lane_name.clone(),
        known,
        limit: Duration::from_secs(args.wait),
    })
    .await;
    site.mesh.shutdown().await;
    let joined = joined?;
    if let Some(token) = &joined.hq_token {
        keep_hq_token(&site.providers.disk, token)?;
    }
    Ok(joined.identity)
}

/// Makes sure that the folder can take a new lane.
fn prepare(args: &JoinArgs) -> anyhow::Result<()> {
    let disk: SharedDisk = Arc::new(FileDisk::new(&args.dir)?);
    if disk.read(LANE_FILE)?.is_none() {
        return Ok(());
    }
    if !args.again {
        bail!(
            "{} holds a lane already: choose another folder, or add --again to let a damaged lane \
             join as a new one",
            args.dir.display()
        );
    }
    disk.remove(PLACE_FILE)?;
    Ok(leave_behind(&disk)?)
}
