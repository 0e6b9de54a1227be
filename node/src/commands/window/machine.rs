//! Answers the window's requests about the machine. A recovery holds the directory's lock, so it never changes the data
//! of a running lane.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use api::{DeviceSecret, LaneProblem, SetupFault, WifiFault, WifiNetwork, request};
use catalog::Language;
use lane::{Answer, Identity};
use providers::SharedDisk;

use super::wifi;
use crate::commands::lane::{LaneArgs, first_run};
use crate::production::lock_dir;
use crate::releases::Releases;
use crate::releases::launcher::is_launched;

/// How long to wait for a pause between the lane's attempts to start.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);
const LOCK_INTERVAL: Duration = Duration::from_millis(50);

pub struct Machine {
    pub dir: PathBuf,
}

impl request::machine::Handler for Machine {
    type Caller = ();
    type Error = LaneProblem;

    async fn wifi(
        &self,
        (): &(),
        connect: Option<(WifiNetwork, DeviceSecret)>,
    ) -> Answer<Result<Vec<WifiNetwork>, WifiFault>> {
        Ok(match connect {
            Some((network, password)) => wifi::connect(&network, &password).await,
            None => wifi::list().await,
        })
    }

    async fn rejoin(
        &self,
        (): &(),
        code: String,
        language: Language,
    ) -> Answer<Result<(), SetupFault>> {
        Ok(self.recover(rejoin(&self.dir, code, language)).await)
    }

    async fn set_data_aside(&self, (): &()) -> Answer<Result<(), SetupFault>> {
        Ok(self.recover(set_aside(&self.dir)).await)
    }
}

impl Machine {
    async fn recover<T>(&self, recovery: impl Future<Output = T>) -> T {
        // If the launcher cannot be told, a recovery still works unless the lane hangs.
        let _paused = is_launched().then(|| Releases::of_lane(&self.dir).begin_recovery());
        recovery.await
    }
}

/// Waits for the lock. Returns `None` if the directory is unusable, in which case no lane runs in it either.
async fn lock(dir: &Path) -> Result<Option<SharedDisk>, SetupFault> {
    let started = Instant::now();
    while started.elapsed() < LOCK_TIMEOUT {
        match lock_dir(dir) {
            Err(error) if error.source.kind() == ErrorKind::ResourceBusy => {}
            locked => return Ok(locked.ok()),
        }
        tokio::time::sleep(LOCK_INTERVAL).await;
    }
    Err(SetupFault::NotSaved)
}

async fn rejoin(dir: &Path, code: String, language: Language) -> Result<(), SetupFault> {
    let disk = lock(dir).await?.ok_or(SetupFault::NotSaved)?;
    let old = Identity::read_if_intact(&disk).map_err(|_| SetupFault::NotSaved)?;

    let args = LaneArgs {
        dir: dir.to_owned(),
        ..LaneArgs::default()
    };
    first_run::rejoin_lane(&args, old.as_ref(), code, language).await
}

async fn set_aside(dir: &Path) -> Result<(), SetupFault> {
    let _lock = lock(dir).await?;
    let now_s = jiff::Timestamp::now().as_second();
    let kept = dir.with_added_extension(format!("set-aside-{now_s}"));

    tracing::warn!("moving the lane's data to {}", kept.display());
    std::fs::rename(dir, kept).map_err(|error| {
        tracing::error!(%error, "cannot move the lane's data");
        SetupFault::NotSaved
    })
}
