//! `lanemesh join`: joins a store as a new lane.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::bail;
use clap::Args;
use lane::{Identity, InvitationCode, JoinDeps, LANE_FILE, join, reset_for_rejoin};
use providers::SharedDisk;
use serde_json::json;
use storage::FileDisk;
use wire::LaneContact;

use crate::production::{BINDING_FILE, DirCheck, LaneEnvironment, NetworkOptions, parse_peer};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct JoinArgs {
    /// The data directory for the new lane.
    pub dir: PathBuf,
    /// The code shown by `lanemesh invite`.
    #[arg(long)]
    pub code: String,
    /// The lane's name.
    #[arg(long, default_value = "Lane")]
    pub lane_name: String,
    /// Replace the damaged lane in the data directory: join as a new lane and replicate the entries that
    /// remain in the old journal. The old databases are moved aside.
    #[arg(long)]
    pub again: bool,
    /// The time to spend searching for the store's lanes, in seconds.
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
    Ok(Report::success(text, json))
}

/// Joins the store and leaves the data directory ready to run.
pub async fn join_store(args: &JoinArgs) -> anyhow::Result<Identity> {
    super::reject_card_data(&args.lane_name)?;
    let code = InvitationCode::parse(&args.code)?;
    prepare_data_dir(args)?;
    let peers = &args.network.peers;
    let known_lanes = peers
        .iter()
        .map(|text| {
            let (peer, addresses) = parse_peer(text)?;
            Ok(LaneContact {
                peer: peer.0,
                addresses,
            })
        })
        .collect::<anyhow::Result<Vec<_>>>()?;
    let site = LaneEnvironment::open(&args.dir, DirCheck::Original, &args.network).await?;

    let joined = join(JoinDeps {
        providers: site.providers.clone(),
        discovery: site.discovery.clone(),
        code,
        lane_name: args.lane_name.clone(),
        known_lanes,
        limit: Duration::from_secs(args.wait),
    })
    .await;
    site.mesh.shutdown().await;
    Ok(joined?)
}

/// Prepares the data directory for a new lane.
fn prepare_data_dir(args: &JoinArgs) -> anyhow::Result<()> {
    let disk: SharedDisk = Arc::new(FileDisk::new(&args.dir)?);
    lane::discard_unfinished_restore(&disk)?;
    if disk.read(LANE_FILE)?.is_none() {
        return Ok(());
    }
    if !args.again {
        bail!(
            "{} already contains a lane: choose another directory, or add --again to let a \
             damaged lane join as a new one",
            args.dir.display()
        );
    }
    crate::production::sign_old_journal(&disk)?;
    disk.remove(BINDING_FILE)?;
    Ok(reset_for_rejoin(&disk)?)
}
