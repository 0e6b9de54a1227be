//! The store goes on while most of its voters work and hear each other, whatever happens to the rest.
//!
//! Who works is told by the faults that the simulator has struck, not by what the lanes say of themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{LaneStatus, Mode};
use tokio::time::Instant;

use super::Check;
use crate::scenario::What;
use crate::store::Store;
use crate::timeline::Strike;

/// The longest that an entry of a working lane may wait for its commit.
const COMMIT_MAX: Duration = Duration::from_secs(2);
/// The longest that head office may get nothing of a backlog.
const BACKLOG_MAX: Duration = Duration::from_secs(10);
/// After its fault a lane or a link needs this long to count as working: to start, dial and catch up.
const MENDS_IN: Duration = Duration::from_secs(10);
/// The same for the line to head office, which is tried ever less often while it is down.
const WAN_MENDS_IN: Duration = Duration::from_secs(45);

/// What a fault takes out of service.
#[derive(PartialEq)]
enum Harm {
    None,
    HeadOffice,
    /// The lanes and the links that it names.
    Named,
    /// It changes who votes, or slows the store down without stopping anything.
    Everything,
}

fn harm(what: What) -> Harm {
    use What::*;
    match what {
        ClockDrift | ClockJump | WrongDay | NewPrices | HqPublishes => Harm::None,
        WanDown | HqCrash | HqLate => Harm::HeadOffice,
        Split | AloneAll | OneWay | Cut | Crash | CrashMidway | PowerCut | PowerCutTorn
        | PowerCutAll | Freeze | Restart | RollingRestart | DiskFull | Suspend | SlowStart => {
            Harm::Named
        }
        SlowDisk | DiskErrors | BitRot | SlowLink | UnevenLink | NarrowLink | LossyLink | Join
        | WipedDisk | DeadVoter | CrashChanging | MajorityLost | NightShutdown | CopiedDisk
        | CopyJoins | CopyAlone | SpareMachine => Harm::Everything,
    }
}

fn harm_of(store: &Store, strike: &Strike) -> Harm {
    let part = store
        .scenario
        .faults
        .get(strike.part)
        .filter(|part| part.what.word() == strike.what);
    part.map_or(Harm::Named, |part| harm(part.what))
}

/// Whether two lanes hear each other in spite of these faults.
fn hearing<'s>(strikes: impl Iterator<Item = &'s Strike>) -> impl Fn(usize, usize) -> bool {
    let cuts = BTreeSet::from_iter(strikes.flat_map(|strike| strike.links.iter().copied()));
    move |one, other| !cuts.contains(&(one, other)) && !cuts.contains(&(other, one))
}

/// Whether a lane cannot reach a leader whom some of the voters that it hears can. It is cut off then, whomever else it hears.
fn is_led_apart(strikes: &[Strike], (lane, heard): (usize, &[usize]), leader: usize) -> bool {
    // A lane can be elected before its links count as mended, so the links of this moment count as well.
    [false, true].into_iter().any(|only_now| {
        let hear = hearing(
            strikes
                .iter()
                .filter(|strike| !only_now || strike.to_ms.is_none()),
        );
        !hear(lane, leader) && heard.iter().any(|voter| hear(*voter, leader))
    })
}

/// The lanes, by number, that have worked for at least `long` and could all that time commit with others that did.
pub fn working(store: &Store, long: Duration) -> BTreeMap<usize, LaneStatus> {
    let mut strikes = store.timeline.strikes_within(long + MENDS_IN);
    strikes.retain(|strike| matches!(harm_of(store, strike), Harm::Named | Harm::Everything));
    let is_plain =
        store.gone().is_empty() && store.copies_met().is_empty() && store.missing().is_empty();
    if !is_plain
        || !store.timeline.is_open()
        || strikes
            .iter()
            .any(|strike| harm_of(store, strike) == Harm::Everything)
    {
        return BTreeMap::new();
    }
    let mut lanes = BTreeMap::new();
    for (slot, process) in store.running() {
        if !strikes
            .iter()
            .any(|strike| strike.lanes.contains(&slot.number()))
        {
            lanes.insert(slot.number(), process.lane.view().borrow().status.clone());
        }
    }
    let hear = hearing(strikes.iter());
    let number = |name: &str| name.trim_start_matches("lane-").parse().unwrap_or(0);
    let leader = store.leader().map(|(slot, _)| slot.number());
    let groups = lanes.iter().filter(|(lane, status)| {
        let voters = Vec::from_iter(
            status
                .lanes
                .iter()
                .filter(|peer| peer.voter)
                .map(|peer| number(&peer.name)),
        );
        let heard = Vec::from_iter(
            voters
                .iter()
                .copied()
                .filter(|voter| lanes.contains_key(voter) && hear(**lane, *voter)),
        );
        let is_group = heard
            .iter()
            .all(|one| heard.iter().all(|other| hear(*one, *other)));
        is_group
            && 2 * heard.len() > voters.len()
            && !leader.is_some_and(|leader| is_led_apart(&strikes, (**lane, &heard), leader))
            && !matches!(status.mode, Mode::Stop { .. })
    });
    groups
        .map(|(lane, status)| (*lane, status.clone()))
        .collect()
}

/// What waits, and since when.
#[derive(Default)]
pub struct Stalls {
    /// By lane: how far its journal is committed.
    entries: BTreeMap<usize, (u64, Instant)>,
    /// How far head office has the store's entries.
    backlog: Option<(u64, Instant)>,
}

/// Keeps the time at which a count was first seen to stand where it does.
fn standing(count: u64, before: Option<(u64, Instant)>) -> (u64, Instant) {
    before
        .filter(|(then, _)| *then == count)
        .unwrap_or((count, Instant::now()))
}

impl Stalls {
    pub fn look(&mut self, store: &Store) {
        let (lanes, before) = (
            working(store, Duration::ZERO),
            std::mem::take(&mut self.entries),
        );
        for (lane, status) in lanes
            .iter()
            .filter(|(_, status)| status.unshared_entries > 0)
        {
            let stands = standing(
                status.journal_seq.saturating_sub(status.unshared_entries),
                before.get(lane).copied(),
            );
            let waited = stands.1.elapsed();
            store.count(|counts| {
                counts.stalled_ms_max = counts.stalled_ms_max.max(waited.as_millis() as u64)
            });
            if waited > COMMIT_MAX {
                let what = format!(
                    "most lanes work, and nothing of its journal was committed for {waited:?}"
                );
                store
                    .timeline
                    .violation(Check::GoesOn, &format!("lane-{lane}"), what);
            } else {
                self.entries.insert(*lane, stands);
            }
        }
        let wan = &store.scenario.wan;
        let is_fed = wan.lost_questions_permille + wan.lost_answers_permille == 0
            && !store
                .timeline
                .strikes_within(WAN_MENDS_IN)
                .iter()
                .any(|strike| harm_of(store, strike) == Harm::HeadOffice);
        let before = self.backlog.take();
        if is_fed && lanes.values().any(|status| status.hq.lag_entries > 0) {
            let stands = standing(store.office.acknowledged(store.id), before);
            match stands.1.elapsed() > BACKLOG_MAX {
                true => store.timeline.violation(
                    Check::GoesOn,
                    "hq",
                    "most lanes work, and its backlog does not shrink",
                ),
                false => self.backlog = Some(stands),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_that_cannot_reach_a_newly_elected_leader_is_cut_off() {
        let cut = |links: &[(usize, usize)], to_ms| Strike {
            links: links.to_vec(),
            to_ms,
            ..Strike::default()
        };
        let (was_alone, is_alone) = (
            cut(&[(3, 1), (3, 2)], Some(5)),
            cut(&[(3, 1), (3, 2)], None),
        );
        let is_apart = |strikes: &[Strike]| is_led_apart(strikes, (1, &[1, 2]), 3);
        assert!(is_apart(&[was_alone.clone(), cut(&[(3, 1)], None)]));
        // Lanes 1 and 2 must go on, with that leader or with another.
        assert!(!is_apart(&[was_alone]));
        assert!(!is_apart(&[is_alone]));
    }
}
