//! Feeds the journals that the lane holds into `reports.db`.
//!
//! Sealed entries come first, then the other committed entries in the store's order, and finally the
//! uncommitted end of each journal. The file's cursors are the only
//! durable position, so a file that was lost or emptied is rebuilt by the same steps.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use api::LaneView;
use ledger::{Entry, Head, LaneId, LaneRecord, Seq, StoreView};
use office::{Cx, OfficeError, OfficeResult, t};
use parking_lot::Mutex;
use reports::{ReportCursor, ReportFile};

use crate::LaneOffice;
use crate::link::{Message, StateKind};

const REPORTS_FILE: &str = "reports.db";
const BATCH_ENTRIES: usize = 2000;
/// A page catches up by itself, so this only keeps its share of the work small.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait for the lane to fetch a segment.
const SEGMENT_DELAY: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(10);

#[derive(Clone, Copy)]
enum Backlog {
    Empty,
    Working {
        percent: u64,
    },
    /// The lane does not have the next segment yet.
    Waiting {
        percent: u64,
    },
    Failed,
}

pub(crate) struct Follower {
    pub file: ReportFile,
    /// Locked while entries are being applied.
    walk: Mutex<LogWalk>,
    backlog: Mutex<Backlog>,
}

/// A search of the committed entries for those that the reports lack.
#[derive(Default)]
struct LogWalk {
    /// The global sequence number of the last entry that was read.
    position: u64,
    /// The end of the current pass.
    end: u64,
    /// The number of entries in the current pass, or 0 if nothing was lacking.
    length: u64,
}

impl LogWalk {
    /// Returns the position to continue from, given that `lacking` of the `count` committed entries are not
    /// in the reports. Those are usually the last ones. If a pass leaves some out, the next is much longer.
    fn next(&mut self, count: u64, lacking: u64) -> u64 {
        if self.position >= self.end.min(count) {
            let missed_some = lacking > count.saturating_sub(self.end);
            let longer = if missed_some { self.length * 8 } else { 0 };
            self.length = longer.max(lacking).max(BATCH_ENTRIES as u64 / 8).min(count);
            self.position = if missed_some || self.end == 0 {
                count - self.length
            } else {
                self.end
            };
            self.end = count;
        }
        self.position
    }
}

impl Follower {
    pub fn open(dir: &Path, view: &LaneView) -> OfficeResult<Follower> {
        Ok(Follower {
            file: ReportFile::open(&dir.join(REPORTS_FILE), view.store, &view.store_name)?,
            walk: Mutex::default(),
            backlog: Mutex::new(Backlog::Empty),
        })
    }

    /// Returns the oldest sealed entry that the reports lack.
    fn next_sealed(
        &self,
        store: &StoreView<'_>,
        lanes: &[LaneRecord],
    ) -> OfficeResult<Option<(LaneId, Seq)>> {
        let cursors = self.file.cursors()?;
        let mut behind = Vec::new();
        for LaneRecord { lane, .. } in lanes {
            let ReportCursor { head, at_ms } = cursors.get(lane).copied().unwrap_or_default();
            if head.next_seq < store.sealed_head(*lane)?.next_seq {
                behind.push((at_ms, (*lane, head.next_seq)));
            }
        }
        Ok(behind.into_iter().min().map(|(_, position)| position))
    }

    /// Counts the committed entries that the reports lack. Empties the reports if they followed a branch of
    /// a journal that the store has rejected.
    fn lacking(&self, lanes: &[LaneRecord]) -> OfficeResult<u64> {
        let mut cursors = self.file.cursors()?;
        let has_forked = |lane: &LaneRecord| {
            let head = cursors.get(&lane.lane).map(|cursor| cursor.head);
            head.is_some_and(|head| head.next_seq == lane.head.next_seq && head != lane.head)
        };
        if lanes.iter().any(has_forked) {
            self.file.clear()?;
            cursors.clear();
        }
        let lacking = lanes.iter().map(|lane| {
            let cursor = cursors.get(&lane.lane).copied().unwrap_or_default();
            lane.head.next_seq.saturating_sub(cursor.head.next_seq)
        });
        Ok(lacking.sum())
    }
}

impl LaneOffice {
    /// Keeps the reports up to date for as long as the process runs.
    pub(crate) fn follow(&self) {
        loop {
            let pause = match self.advance() {
                Backlog::Empty => {
                    self.refresh_stock();
                    POLL_INTERVAL
                }
                // The pause lets a page that is waiting for the lock take its turn.
                Backlog::Working { .. } => Duration::from_millis(2),
                Backlog::Waiting { .. } => SEGMENT_DELAY,
                Backlog::Failed => RETRY_DELAY,
            };
            std::thread::sleep(pause);
        }
    }

    /// Adds the latest entries to the reports, unless a large backlog is being worked off.
    pub(crate) fn refresh_reports(&self) {
        let backlog = *self.follower.backlog.lock();
        if matches!(backlog, Backlog::Empty) {
            self.advance();
        }
    }

    pub(crate) fn report_backlog(&self, cx: &Cx) -> Option<String> {
        self.refresh_reports();
        match *self.follower.backlog.lock() {
            Backlog::Empty => None,
            Backlog::Working { percent } | Backlog::Waiting { percent } => {
                Some(t!(cx, "lanes-rebuilding", percent = percent))
            }
            Backlog::Failed => Some(t!(cx, "lanes-reports-stuck")),
        }
    }

    fn advance(&self) -> Backlog {
        let mut walk = self.follower.walk.lock();
        let backlog = self.apply_batch(&mut walk).unwrap_or_else(|error| {
            tracing::warn!(?error, "failed to update the reports");
            Backlog::Failed
        });
        *self.follower.backlog.lock() = backlog;
        backlog
    }

    fn apply_batch(&self, walk: &mut LogWalk) -> OfficeResult<Backlog> {
        let tables = self.link.snapshot(StateKind::Committed)?;
        let lanes = StoreView::new(&tables).lanes()?;
        let count = StoreView::new(&tables).entry_count()?;
        let percent = |lacking: u64| count.saturating_sub(lacking) * 100 / count.max(1);
        let working = |lacking| Backlog::Working {
            percent: percent(lacking),
        };
        let lacking = self.follower.lacking(&lanes)?;
        if lacking > BATCH_ENTRIES as u64 {
            *self.follower.backlog.lock() = working(lacking);
        }
        if lacking > 0
            && let Some((lane, from)) = self
                .follower
                .next_sealed(&StoreView::new(&tables), &lanes)?
        {
            drop(tables);
            *walk = LogWalk::default();
            // The read fails until the lane has fetched the segment. Reports say that they are waiting until then.
            let entries = self.entries(lane, from, BATCH_ENTRIES).unwrap_or_default();
            if entries.is_empty() {
                return Ok(Backlog::Waiting {
                    percent: percent(lacking),
                });
            }
            self.follower.file.apply(&lanes, &entries)?;
            return Ok(working(lacking));
        }
        let read = |after| StoreView::new(&tables).entries_after(after, BATCH_ENTRIES);
        let batch = (lacking > 0).then(|| read(walk.next(count, lacking)));
        drop(tables);
        if let Some(batch) = batch.transpose()? {
            let position = batch.last().map_or(count, |(number, _)| *number);
            self.apply_entries(
                &lanes,
                &Vec::from_iter(batch.into_iter().map(|(_, entry)| entry)),
            )?;
            walk.position = position;
            match self.follower.lacking(&lanes)? {
                0 => {}
                _ if position >= count && walk.length == walk.end => {
                    return Err(OfficeError::unavailable(
                        "the reports did not accept all committed entries",
                    ));
                }
                lacking => return Ok(working(lacking)),
            }
        }
        *walk = LogWalk {
            position: count,
            end: count,
            length: 0,
        };
        self.apply_uncommitted(&lanes)
    }

    fn apply_uncommitted(&self, lanes: &[LaneRecord]) -> OfficeResult<Backlog> {
        let heads: BTreeMap<LaneId, Head> = self.link.ask(&Message::Heads)?;
        let cursors = self.follower.file.cursors()?;
        let mut backlog = Backlog::Empty;
        for (lane, head) in heads {
            let known = cursors.get(&lane).copied().unwrap_or_default().head;
            if head.next_seq <= known.next_seq {
                continue;
            }
            let entries = self.entries(lane, known.next_seq, BATCH_ENTRIES)?;
            // A replica that has forked from the store's copy does not count.
            if entries
                .first()
                .is_some_and(|first| first.check_follows(self.store, &known).is_ok())
            {
                self.apply_entries(lanes, &entries)?;
                if entries.len() == BATCH_ENTRIES {
                    backlog = Backlog::Working {
                        percent: known.next_seq * 100 / head.next_seq,
                    };
                }
            }
        }
        Ok(backlog)
    }

    fn apply_entries(&self, lanes: &[LaneRecord], entries: &[Entry]) -> OfficeResult<()> {
        if entries.len() < BATCH_ENTRIES {
            self.records.observe(entries);
        }
        Ok(self.follower.file.apply(lanes, entries)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passes_grow_until_they_reach_an_old_lacking_entry() {
        let mut walk = LogWalk::default();
        let starts = [(); 4].map(|()| {
            let start = walk.next(100_000, 1);
            walk.position = 100_000;
            start
        });
        assert_eq!(starts, [99_750, 98_000, 84_000, 0]);
        assert_eq!(
            walk.next(100_005, 5),
            100_000,
            "only new entries are lacking"
        );
    }
}
