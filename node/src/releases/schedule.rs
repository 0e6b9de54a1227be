//! The lane's part of an update: it proves that it works, reports failures, and chooses the moment to switch.
//!
//! Lanes take turns by the store's clock. That needs no quorum, so a broken store can still install its fix.

use std::path::Path;
use std::time::{Duration, Instant};

use api::{LaneProblem, LaneView};
use lane::Lane;
use ledger::CLUSTER_VERSION;
use platform::files::private_file;

use super::launcher::is_launched;
use super::{Releases, SETTING_FILE, State, minute, replace, send_heartbeat};
use crate::commands::lane::WindowServer;

/// The number of trading days for which the previous release is kept.
const TRIAL_DAYS: usize = 7;

/// The rules for when a lane may restart.
struct Pace {
    /// The length of a lane's turn. It may restart only in the first third, which leaves time to come back.
    turn: Duration,
    /// The time for which the register must have been unused.
    quiet: Duration,
}

impl Pace {
    /// Leaves time for a rollback within the turn, and for a cashier who is counting a drawer.
    fn routine(is_signed_in: bool) -> Pace {
        Pace {
            turn: minute() * 6,
            quiet: if is_signed_in {
                minute() * 10
            } else {
                minute()
            },
        }
    }

    fn urgent() -> Pace {
        Pace {
            turn: minute() / 3,
            quiet: minute() / 30,
        }
    }

    /// Returns whether the lane at position `rank` among `lanes` may restart.
    fn is_turn(&self, rank: usize, lanes: usize, now_ms: u64) -> bool {
        let thirds = u128::from(now_ms) * 3 / self.turn.as_millis();
        lanes <= 1 || thirds % (3 * lanes as u128) == 3 * rank as u128
    }
}

/// Completes when the lane should exit, so that the launcher starts it again. Without a launcher, it never does.
pub async fn restart_due(dir: &Path, server: &WindowServer) {
    if !is_launched() {
        return std::future::pending().await;
    }
    let releases = Releases::of_lane(dir);

    // A register that has not been set up switches at boot, before anyone has started on the form.
    if !dir.join(lane::LANE_FILE).exists() {
        // The file exists only if an earlier store's data was set aside.
        let _ = std::fs::remove_file(releases.0.join(SETTING_FILE));
        if releases.state().staged.is_some() && releases.change(State::switch).is_ok() {
            return send_heartbeat();
        }
    }

    let lane = loop {
        match tokio::time::timeout(minute() / 60, server.started_lane()).await {
            Ok(lane) => break lane,
            Err(_) if server.has_failed() => {}
            Err(_) => send_heartbeat(),
        }
    };

    let schedule = Schedule {
        release: releases.state().current,
        announced: releases.supported_cluster_version(),
        releases,
        lane: lane.clone(),
    };
    tokio::select! {
        biased;
        () = report_health(&lane) => {}
        () = schedule.wait() => lane.checkout.stay_unlocked_at_close(),
    }
}

/// Sends heartbeats for as long as the lane answers commands and can price an item.
async fn report_health(lane: &Lane) {
    loop {
        // Any answer shows that the register's task is running.
        let _ = lane.checkout.look_up_command(String::new()).await;

        if let Ok(items) = lane
            .store
            .view_tentative(|store| store.items_after(None, 1))
        {
            let price = items.first().map(|item| {
                lane.store
                    .check_price(&catalog::RecordId::exact_code(&item.id))
            });
            if !matches!(price, Some(Err(LaneProblem::Internal { .. }))) {
                send_heartbeat();
            }
        }
        tokio::time::sleep(minute() / 6).await;
    }
}

struct Schedule {
    releases: Releases,
    lane: Lane,
    /// The cluster version that this process announced.
    announced: u16,
    /// The release that was current when this process started.
    release: Option<semver::Version>,
}

impl Drop for Schedule {
    fn drop(&mut self) {
        // The launcher also stops a lane to change releases, for example when the window has failed.
        if self.releases.state().current != self.release {
            self.lane.checkout.stay_unlocked_at_close();
        }
    }
}

impl Schedule {
    async fn wait(&self) {
        let started = Instant::now();
        loop {
            tokio::time::sleep(minute() / 60).await;

            match self.step(started.elapsed()).await {
                Ok(true) => return,
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!("cannot manage updates: {error:#}");
                    tokio::time::sleep(minute()).await;
                }
            }
        }
    }

    /// Returns whether the lane must restart now.
    async fn step(&self, uptime: Duration) -> anyhow::Result<bool> {
        let view = self.lane.store.view().borrow().clone();
        let cluster_version = self
            .lane
            .store
            .view_committed(|store| store.cluster_version())?;
        self.report_failures().await?;
        self.follow_setting()?;
        self.advance_trial(&view, cluster_version)?;

        let state = self.releases.state();
        let pinned = self.releases.pinned();
        let goes_back = pinned.as_ref().is_some_and(|it| state.must_go_back(it));
        let switches = state.staged.is_some() && (pinned.is_none() || pinned == state.staged);
        let announces = state.trial.is_none() && self.announced < CLUSTER_VERSION;
        let migrates = storage::migration_limit(&*self.lane.providers().disk)? < cluster_version;

        let pace = if goes_back || (switches && state.is_urgent) {
            Pace::urgent()
        } else if switches || announces || migrates {
            Pace::routine(view.register.cashier.is_some() && !view.register.locked)
        } else {
            return Ok(false);
        };
        if uptime < pace.quiet || !self.may_restart(&view, &pace) {
            return Ok(false);
        }

        tracing::info!(
            goes_back,
            switches,
            announces,
            migrates,
            "restarting for an update"
        );
        if goes_back {
            self.releases.change(State::go_back)?;
        } else if switches {
            self.releases.change(State::switch)?;
        }
        Ok(true)
    }

    fn may_restart(&self, view: &LaneView, pace: &Pace) -> bool {
        let lanes = &view.status.lanes;
        let own = (view.lane_number, view.lane);
        let rank = lanes.iter().filter(|it| (it.number, it.lane) < own).count();
        let now_ms = self.lane.providers().clock.wall_ms();

        pace.is_turn(rank, lanes.len(), now_ms)
            && self.lane.checkout.idle_time() >= pace.quiet
            && !self.lane.store.working_register().has_sale()
            && !self.lane.access.is_office_kiosk_open()
    }

    async fn report_failures(&self) -> anyhow::Result<()> {
        self.lane
            .monitoring
            .set_release_status(self.releases.status());

        let state = self.releases.state();
        if let Some((release, problem)) = state.failures.get(state.reported) {
            let reported = self
                .lane
                .monitoring
                .report_failed_update(release.to_string(), *problem);
            // A lane that cannot write its journal must still be able to update. It reports later.
            if let Ok(Ok(())) = tokio::time::timeout(minute() / 6, reported).await {
                self.releases.change(|state| state.reported += 1)?;
            }
        }
        Ok(())
    }

    /// Passes a new `release` setting to the updater. Choosing a release that failed earlier tries it again.
    fn follow_setting(&self) -> anyhow::Result<()> {
        let setting = &self.lane.store.settings()?.release;
        if *setting == self.releases.setting() {
            return Ok(());
        }

        self.releases.change(|state| {
            state
                .staged
                .take_if(|staged| staged.to_string() != *setting);
            state
                .failures
                .retain(|(release, _)| release.to_string() != *setting);
            state.reported = state.failures.len();
        })?;
        Ok(replace(
            &self.releases.0,
            SETTING_FILE,
            &mut setting.as_bytes(),
            private_file(),
        )?)
    }

    fn advance_trial(&self, view: &LaneView, cluster_version: u16) -> anyhow::Result<()> {
        let today = view
            .now
            .business_day_starting_at(self.lane.store.settings()?.day_starts_at_hour);
        let has_traded = self
            .lane
            .store
            .view_tentative(|store| store.has_traded_on(today))?;

        Ok(self.releases.change(|state| {
            state.supports = Some(self.announced);
            let Some(trial) = &mut state.trial else {
                return;
            };

            trial.days.extend(has_traded.then_some(today));
            // A lane that has joined a store with newer formats cannot go back either.
            if trial.days.len() > TRIAL_DAYS || cluster_version > self.announced {
                state.trial = None;
            }
        })?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_lane_has_a_turn_and_is_back_before_the_next_one() {
        // A routine turn allows for three hung starts.
        for (pace, away_s) in [(Pace::routine(true), 200), (Pace::urgent(), 10)] {
            for lanes in [2, 3, 40] {
                let mut last_s = vec![None; lanes];
                for now_s in 0..30_000 {
                    for rank in (0..lanes).filter(|&rank| pace.is_turn(rank, lanes, now_s * 1000)) {
                        last_s[rank] = Some(now_s);
                        let away = last_s
                            .iter()
                            .flatten()
                            .filter(|&at_s| now_s - at_s <= away_s);
                        assert_eq!(away.count(), 1);
                    }
                }
                assert!(last_s.iter().all(Option::is_some));
            }
        }
    }
}
