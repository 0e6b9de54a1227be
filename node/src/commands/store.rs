//! `lanemesh store create`: creates a store and its first lane.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use clap::Subcommand;
use hq_http::EnrollmentCode;
use lane::{EnrollAttempt, HqConnector, Identity, LANE_FILE};
use ledger::StoreEnrollment;
use model::{LaneId, StoreId};
use providers::Random;
use serde_json::json;
use wire::{HqLaneKey, HqLaneKeys, HqStoreProfile};

use crate::production::{HttpHqConnector, SystemRandom, lock_dir, open_key};
use crate::report::Report;

#[derive(Subcommand)]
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
        /// Enroll the store with head office, using a code from `lanemesh hq enroll`.
        #[arg(long, value_name = "CODE")]
        hq_code: Option<String>,
    },
}

pub fn run(command: StoreCommand) -> Result<Report> {
    let StoreCommand::Create {
        dir,
        name,
        lane_name,
        hq_code,
    } = command;
    if let Some(code) = &hq_code {
        let parsed = code.trim().parse::<EnrollmentCode>();
        parsed.context("no store was created")?;
    }
    let mut identity = create(&dir, name, lane_name)?;
    let records = lane::BackupRecords::read(&|file| storage::read_checked_offline(&dir, file).ok());
    let key = records
        .key()
        .context("cannot read the new recovery key")?
        .reveal();
    if let Some(code) = &hq_code {
        // Keep the store after a failure. Head office may have accepted the code, and then only this store
        // can use it again.
        enroll(&dir, &mut identity, code).with_context(|| {
            let dir = dir.display();
            format!(
                "the store was created but is not enrolled. Start it with `lanemesh lane {dir}`, then \
                 run `lanemesh enroll {dir} CODE`"
            )
        })?;
    }
    let enrolled = identity.hq.as_ref().map(StoreEnrollment::url);
    let note = enrolled.map(|url| format!("\nIt is enrolled with head office at {url}"));
    let text = format!(
        "Created the store '{}' ({}). Its first lane is in {}.{}\n{}\nStart it with: lanemesh lane {}",
        identity.store_name,
        identity.store.short(),
        dir.display(),
        note.unwrap_or_default(),
        super::backup::describe_key(&key),
        dir.display(),
    );
    let json = json!({
        "store": identity.store,
        "store_name": identity.store_name,
        "lane": identity.lane,
        "hq": enrolled,
        "recovery_key": key,
    });
    Ok(Report::ok(text, json))
}

/// Creates a store and its first lane.
pub fn create(dir: &Path, name: String, lane_name: String) -> Result<Identity> {
    super::reject_card_data(&name)?;
    super::reject_card_data(&lane_name)?;
    let disk = lock_dir(dir)?;
    lane::discard_unfinished_restore(&disk)?;
    if disk.read(LANE_FILE)?.is_some() {
        bail!(
            "{} already contains a lane: choose another directory",
            dir.display()
        );
    }
    let identity = Identity {
        format: 1,
        store: StoreId(SystemRandom.next_id()),
        store_name: name,
        lane: LaneId(SystemRandom.next_id()),
        lane_name,
        number: 1,
        hq: None,
        founding: true,
        certificate: None,
    };
    lane::create_recovery_key(&disk, &SystemRandom)?;
    identity.write(&disk)?;
    Ok(identity)
}

/// Enrolls a store that has never started. It has no settings yet, so head office learns its currency and
/// time zone later.
fn enroll(dir: &Path, identity: &mut Identity, code: &str) -> Result<()> {
    let disk = lock_dir(dir)?;
    let key = open_key(&disk)?;
    let founder = HqLaneKey {
        lane: identity.lane,
        peer: key.peer_id().0,
    };
    let attempt = EnrollAttempt {
        code: code.trim(),
        current: None,
        profile: HqStoreProfile {
            store: identity.store,
            currency: String::new(),
            time_zone: String::new(),
            lanes: HqLaneKeys {
                active: vec![founder],
                retired: Vec::new(),
            },
        },
        has_remote_lanes: false,
    };
    let address = super::runtime()?.block_on(HttpHqConnector(key).enroll(attempt))?;
    identity.hq = Some(StoreEnrollment::after(None, address));
    Ok(identity.write(&disk)?)
}
