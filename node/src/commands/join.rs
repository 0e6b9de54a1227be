//! `lanemesh join`: joins a store as a new lane.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use lane::{Identity, InvitationCode, JoinDeps, JoinError, LANE_FILE, join};
use serde_json::json;
use wire::LaneContact;

use crate::production::{
    LaneEnvironment, NetworkOptions, lock_dir, parse_peer, prepare_identity, staging_dir,
};
use crate::report::Report;

#[derive(Args)]
pub struct JoinArgs {
    /// The data directory for the new lane. If it holds a lane of the same store, the new lane replaces that one
    /// and keeps its sales.
    pub dir: PathBuf,
    /// The code shown by `lanemesh invite`.
    #[arg(long)]
    pub code: String,
    /// The lane's name.
    #[arg(long, default_value = "Lane")]
    pub lane_name: String,
    /// The time to spend searching for the store's lanes, in seconds.
    #[arg(long, default_value_t = 30)]
    pub wait: u64,
    #[command(flatten)]
    pub network: NetworkOptions,
}

pub async fn run(args: JoinArgs) -> anyhow::Result<Report> {
    let identity = join_store(&args).await?;
    let text = format!(
        "Joined the store '{}' as lane {} ({}).\nStart it with: lanemesh lane {}",
        identity.store_name,
        identity.number,
        identity.lane_name,
        args.dir.display(),
    );
    let json = json!({
        "store": identity.store,
        "store_name": identity.store_name,
        "lane": identity.lane,
        "number": identity.number,
    });
    Ok(Report::ok(text, json))
}

/// Joins the store and leaves the data directory ready to run.
pub async fn join_store(args: &JoinArgs) -> anyhow::Result<Identity> {
    let disk = lock_dir(&args.dir)?;
    lane::discard_unfinished_restore(&disk)?;
    if disk.read(LANE_FILE)?.is_none() {
        drop(disk);
        return join_in(&args.dir, args).await;
    }

    let identity = join_again(args, Identity::read_if_intact(&disk)?.as_ref()).await?;
    prepare_identity(&args.dir, &disk)?;
    Ok(identity)
}

/// Joins as a new lane, which replaces `old` at the directory's next start. A failure leaves `old` as it is.
pub async fn join_again(args: &JoinArgs, old: Option<&Identity>) -> anyhow::Result<Identity> {
    let staging = staging_dir(&args.dir);
    let joined = join_in(&staging, args).await?;

    if old.is_some_and(|old| old.store != joined.store) {
        let reason = "this directory contains a lane of another store: choose an empty directory";
        return Err(JoinError::Refused(reason.to_owned()).into());
    }

    // A running lane can accept its own code, and would then replace what may be the store's only copy.
    let sponsor = joined.certificate.as_ref().map(|it| it.admission.sponsor);
    if old.is_some_and(|old| Some(old.lane) == sponsor) {
        std::fs::remove_dir_all(&staging)?;
        return Err(JoinError::Refused("get the code from another lane".to_owned()).into());
    }
    Ok(joined)
}

async fn join_in(dir: &Path, args: &JoinArgs) -> anyhow::Result<Identity> {
    super::reject_card_data(&args.lane_name)?;
    let code = InvitationCode::parse(&args.code)?;
    let mut known_lanes = Vec::new();
    for text in &args.network.peers {
        let (peer, addresses) = parse_peer(text)?;
        known_lanes.push(LaneContact {
            peer: peer.0,
            addresses,
        });
    }
    let site = LaneEnvironment::open(dir, &args.network).await?;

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
