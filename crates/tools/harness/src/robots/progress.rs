//! Records on disk which baskets the robots have claimed and finished, so that later robots can continue from
//! there.
//!
//! The file is append-only, with one JSON object per line. A line that was truncated by a crash is ignored,
//! and its information is recovered from the lane.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, OpenOptions};
use std::io::{Read, Write};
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
    pending: BTreeMap<String, PendingBasket>,
    taken: BTreeSet<String>,
    done: usize,
}

impl ProgressFile {
    /// Opens the file, creating it if necessary.
    pub fn open(path: &Path) -> std::io::Result<ProgressFile> {
        if let Some(dir) = path.parent() {
            std::fs::create_dir_all(dir)?;
        }
        let mut file = OpenOptions::new()
            .read(true)
            .append(true)
            .create(true)
            .open(path)?;
        let mut text = String::new();
        file.read_to_string(&mut text)?;
        let mut progress = ProgressFile {
            file,
            baseline: None,
            pending: BTreeMap::new(),
            taken: BTreeSet::new(),
            done: 0,
        };
        for line in text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
        {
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
                self.taken.insert(basket.clone());
                self.pending.insert(lane, PendingBasket { basket, attempt });
            }
            Line::Done { basket } => {
                self.pending.retain(|_, pending| pending.basket != basket);
                self.done += 1;
            }
        }
    }

    fn write(&mut self, line: Line) -> std::io::Result<()> {
        let mut text = serde_json::to_string(&line)?;
        text.push('\n');
        self.file.write_all(text.as_bytes())?;
        self.apply(line);
        Ok(())
    }

    pub fn baseline(&self) -> Option<SalesBaseline> {
        self.baseline
    }

    pub fn record_baseline(&mut self, begin: SalesBaseline) -> std::io::Result<()> {
        self.write(Line::Begin(begin))
    }

    /// Returns the unfinished basket on the given lane, if any.
    pub fn pending_basket(&self, lane: &str) -> Option<&PendingBasket> {
        self.pending.get(lane)
    }

    /// Returns the lanes that have a basket in progress.
    pub fn pending_lanes(&self) -> impl Iterator<Item = &str> {
        self.pending.keys().map(String::as_str)
    }

    pub fn is_claimed(&self, basket: &str) -> bool {
        self.taken.contains(basket)
    }

    /// Returns the id of every basket that was ever claimed.
    pub fn claimed_ids(&self) -> impl Iterator<Item = &str> {
        self.taken.iter().map(String::as_str)
    }

    pub fn finished_count(&self) -> usize {
        self.done
    }

    /// Records a claim. Call this before the first command of an attempt.
    pub fn record_claim(&mut self, basket: &str, lane: &str, attempt: u32) -> std::io::Result<()> {
        self.write(Line::Taken {
            basket: basket.to_owned(),
            lane: lane.to_owned(),
            attempt,
        })
    }

    pub fn record_finished(&mut self, basket: &str) -> std::io::Result<()> {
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
        assert_eq!(again.finished_count(), 1);
        assert_eq!(again.claimed_ids().collect::<Vec<_>>(), ["b1", "b2", "b3"]);
        let pending = |lane: &str| {
            again
                .pending_basket(lane)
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
        drop(progress);
        let mut text = std::fs::read_to_string(&path).unwrap();
        text.push_str("{\"done\":{\"bas");
        std::fs::write(&path, text).unwrap();

        let mut progress = ProgressFile::open(&path).unwrap();
        assert_eq!(progress.finished_count(), 0);
        progress.record_finished("b1").unwrap();
        drop(progress);
        assert_eq!(ProgressFile::open(&path).unwrap().finished_count(), 1);
    }
}
