//! Records on disk which baskets the robots have claimed and finished, so that later robots can continue from
//! there.
//!
//! The file is append-only, with one JSON object per line. A line that was truncated by a crash is ignored,
//! and its information is recovered from the lane.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};

/// The store's gross sales before the robots rang up their first basket, in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SalesBaseline {
    pub lanes_gross: i64,
    pub hq_gross: i64,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Line {
    Begin(SalesBaseline),
    Taken {
        basket: String,
        lane: String,
        attempt: u32,
    },
    Done {
        basket: String,
    },
}

/// A basket that a robot has claimed but not finished.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingBasket {
    pub basket: String,
    /// The attempt number, starting from 1.
    pub attempt: u32,
}

/// The progress file and the state read from it.
#[derive(Debug)]
pub struct ProgressFile {
    file: File,
    baseline: Option<SalesBaseline>,
    /// Each lane's unfinished basket, keyed by the lane's directory name. A robot works on one basket at a
    /// time.
    pub(super) pending: BTreeMap<String, PendingBasket>,
    /// The id of every basket that was ever claimed.
    pub(super) claimed: BTreeSet<String>,
    pub(super) finished_count: usize,
}

impl ProgressFile {
    /// Opens the file, creating it if necessary.
    pub fn open(path: &Path) -> io::Result<ProgressFile> {
        if let Some(dir) = path.parent() {
            std::fs::create_dir_all(dir)?;
        }
        let file = OpenOptions::new()
            .read(true)
            .append(true)
            .create(true)
            .open(path)?;
        let text = io::read_to_string(&file)?;
        let mut progress = ProgressFile {
            file,
            baseline: None,
            pending: BTreeMap::new(),
            claimed: BTreeSet::new(),
            finished_count: 0,
        };
        for line in text.lines().flat_map(serde_json::from_str) {
            progress.apply(line);
        }
        if !text.is_empty() && !text.ends_with('\n') {
            progress.file.write_all(b"\n")?;
        }
        Ok(progress)
    }

    fn apply(&mut self, line: Line) {
        match line {
            Line::Begin(begin) => self.baseline = Some(begin),
            Line::Taken {
                basket,
                lane,
                attempt,
            } => {
                self.claimed.insert(basket.clone());
                self.pending.insert(lane, PendingBasket { basket, attempt });
            }
            Line::Done { basket } => {
                self.pending.retain(|_, pending| pending.basket != basket);
                self.finished_count += 1;
            }
        }
    }

    fn write(&mut self, line: Line) -> io::Result<()> {
        let mut text = serde_json::to_string(&line)?;
        text.push('\n');
        self.file.write_all(text.as_bytes())?;
        self.apply(line);
        Ok(())
    }

    pub fn baseline(&self) -> Option<SalesBaseline> {
        self.baseline
    }

    pub fn record_baseline(&mut self, begin: SalesBaseline) -> io::Result<()> {
        self.write(Line::Begin(begin))
    }

    /// Records a claim. Call this before the first command of an attempt.
    pub fn record_claim(&mut self, basket: &str, lane: &str, attempt: u32) -> io::Result<()> {
        self.write(Line::Taken {
            basket: basket.to_owned(),
            lane: lane.to_owned(),
            attempt,
        })
    }

    pub fn record_finished(&mut self, basket: &str) -> io::Result<()> {
        self.write(Line::Done {
            basket: basket.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_survives_reopening() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("robots/a.jsonl");
        let mut first = ProgressFile::open(&path).unwrap();
        assert_eq!(first.baseline(), None);
        let begin = SalesBaseline {
            lanes_gross: 12,
            hq_gross: 7,
        };
        first.record_baseline(begin).unwrap();
        first.record_claim("b1", "lane-1", 1).unwrap();
        first.record_claim("b2", "lane-2", 1).unwrap();
        first.record_finished("b1").unwrap();
        first.record_claim("b3", "lane-1", 1).unwrap();
        first.record_claim("b3", "lane-1", 2).unwrap();
        drop(first);

        let again = ProgressFile::open(&path).unwrap();
        assert_eq!(again.baseline(), Some(begin));
        assert_eq!(again.finished_count, 1);
        assert_eq!(Vec::from_iter(&again.claimed), ["b1", "b2", "b3"]);
        let pending = |lane: &str| {
            again
                .pending
                .get(lane)
                .map(|p| (p.basket.as_str(), p.attempt))
        };
        assert_eq!(pending("lane-1"), Some(("b3", 2)));
        assert_eq!(pending("lane-2"), Some(("b2", 1)));
        assert_eq!(pending("lane-3"), None);
    }

    #[test]
    fn a_truncated_line_is_ignored_without_losing_the_next() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jsonl");
        let mut progress = ProgressFile::open(&path).unwrap();
        progress.record_claim("b1", "lane-1", 1).unwrap();
        progress.file.write_all(b"{\"done\":{\"bas").unwrap();
        drop(progress);

        let mut progress = ProgressFile::open(&path).unwrap();
        assert_eq!(progress.finished_count, 0);
        progress.record_finished("b1").unwrap();
        drop(progress);
        assert_eq!(ProgressFile::open(&path).unwrap().finished_count, 1);
    }
}
