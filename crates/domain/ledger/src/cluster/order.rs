//! The order in which the store applied its recent entries.
//!
//! Costs and exceptions depend on that order, so a new epoch repeats it. The state keeps it in a ring of small
//! pages. Reading it therefore decodes no entry, and a seal does not affect it.

use std::collections::BTreeMap;
use std::ops::Range;

use model::LaneId;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Result, Seq, StoreView, Table};

const LAST_PAGE_KEY: &[u8] = b"order-page";
const PAGE_RUNS_MAX: usize = 128;
/// At three runs per sale, the ring holds a week of 3,000 sales a day.
const PAGES_KEPT: u64 = 512;
/// An order starts this many pages earlier than requested, because a lane's state may lag behind its journal.
const MARGIN_PAGES: u64 = 8;

fn page_key(number: u64) -> Vec<u8> {
    format!("order/{}", number % PAGES_KEPT).into_bytes()
}

/// A stretch of the applied order, as *runs* of consecutive entries of one lane. A run takes about three bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedOrder {
    /// Each lane's next sequence number before the first run.
    starts: Vec<(LaneId, Seq)>,
    /// Each run's lane, as an index into `starts`, and its number of entries.
    runs: Vec<(usize, u64)>,
}

impl AppliedOrder {
    /// Appends the entries that follow the lane's last run.
    fn push(&mut self, lane: LaneId, seqs: Range<Seq>) {
        let known = self.starts.iter().position(|(known, _)| *known == lane);
        let index = known.unwrap_or(self.starts.len());
        if known.is_none() {
            self.starts.push((lane, seqs.start));
        }

        debug_assert!(!seqs.is_empty(), "a run is never empty");
        let count = seqs.end - seqs.start;
        match self.runs.last_mut() {
            Some((last, sum)) if *last == index => *sum += count,
            _ => self.runs.push((index, count)),
        }
    }

    /// Whether the order starts at or before this entry.
    pub(crate) fn reaches_back_to(&self, lane: LaneId, seq: Seq) -> bool {
        self.starts
            .iter()
            .any(|(of, start)| *of == lane && *start <= seq)
    }

    pub(crate) fn contains(&self, lane: LaneId, seq: Seq) -> bool {
        self.runs()
            .any(|(of, seqs)| of == lane && seqs.contains(&seq))
    }

    /// Returns the runs, oldest first. An order may come from a peer, so a malformed run is skipped.
    fn runs(&self) -> impl Iterator<Item = (LaneId, Range<Seq>)> {
        let mut positions = self.starts.clone();
        self.runs.iter().filter_map(move |&(index, count)| {
            let (lane, next) = positions.get_mut(index)?;
            let first = *next;
            *next = first.checked_add(count)?;
            Some((*lane, first..*next))
        })
    }
}

/// The order of a replay, as far as it is known.
#[derive(Default)]
pub struct ReplayOrder {
    /// The rank of each run, by lane and last sequence number.
    ranks: BTreeMap<(LaneId, Seq), usize>,
}

impl ReplayOrder {
    const UNKNOWN: usize = usize::MAX;

    /// Follows `order` for the entries that no earlier order covers.
    pub fn follow(&mut self, order: &AppliedOrder) {
        // Of the entries before the first run, it is known only that they come first.
        let first_rank = self.ranks.len();
        for (lane, start) in &order.starts {
            self.add_run(*lane, *start, first_rank);
        }

        for (lane, seqs) in order.runs() {
            self.add_run(lane, seqs.end, self.ranks.len());
        }
    }

    fn add_run(&mut self, lane: LaneId, end: Seq, rank: usize) {
        let last = end.saturating_sub(1);
        if self.rank(lane, last) == Self::UNKNOWN {
            self.ranks.insert((lane, last), rank);
        }
    }

    /// Returns an entry's rank. Lower ranks are replayed first, and equal ranks by timestamp. Ranks never decrease
    /// along a journal.
    pub fn rank(&self, lane: LaneId, seq: Seq) -> usize {
        let mut runs = self.ranks.range((lane, seq)..=(lane, Seq::MAX));
        runs.next().map_or(Self::UNKNOWN, |(_, rank)| *rank)
    }
}

impl StoreView<'_> {
    fn order_page(&self, number: u64) -> Result<AppliedOrder> {
        self.row_or_default(Table::Meta, page_key(number))
    }

    /// Returns the applied order since the earliest of the entries in `from`, or as much of it as is kept.
    pub fn applied_order(&self, from: &BTreeMap<LaneId, Seq>) -> Result<AppliedOrder> {
        let lanes = self.lanes()?;
        let mut starts = BTreeMap::from_iter(lanes.iter().map(|it| (it.lane, it.head.next_seq)));

        let last = self.counter(LAST_PAGE_KEY)?;
        let mut pages = Vec::new();
        let mut margin = 0;
        for number in (last.saturating_sub(PAGES_KEPT - 1)..=last).rev() {
            let page = self.order_page(number)?;
            starts.extend(page.starts.iter().copied());
            pages.push(page);

            if from.iter().all(|(lane, seq)| starts.get(lane) <= Some(seq)) {
                margin += 1;
            }
            if margin > MARGIN_PAGES {
                break;
            }
        }

        let mut order = AppliedOrder {
            starts: Vec::from_iter(starts),
            runs: Vec::new(),
        };
        for (lane, seqs) in pages.iter().rev().flat_map(AppliedOrder::runs) {
            order.push(lane, seqs);
        }
        Ok(order)
    }
}

impl Rules<'_> {
    /// Records that the store has just applied these entries.
    pub fn record_order(&mut self, lane: LaneId, seqs: Range<Seq>) -> Result<()> {
        if self.is_tentative {
            return Ok(());
        }

        let mut number = self.view().counter(LAST_PAGE_KEY)?;
        let mut page = self.view().order_page(number)?;
        page.push(lane, seqs.clone());

        if page.runs.len() > PAGE_RUNS_MAX {
            number = self.increment_counter(LAST_PAGE_KEY)?;
            page = AppliedOrder::default();
            page.push(lane, seqs);
        }
        self.put_row(Table::Meta, page_key(number), &page)
    }
}
