//! Keeps the other branches of a forked journal as evidence.
//!
//! The branch that arrives first is the main branch, until another lane reports that the store has committed
//! a different one. Each fork holds all of its entries from the point where it left the main branch.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{CountedReceipts, DayTotal, Entry, EntryBody, Epoch, Head, LaneId, ReceiptHash, Seq};
use model::BusinessDay;
use serde::{Deserialize, Serialize};
use wire::HqFork;

use super::prepare::{PreparedEntries, posted_event};
use super::{Ingestion, Journal, NewEntry, salvaged};
use crate::segments::Branch;
use crate::sql::{Tx, params};
use crate::{ForkSummary, JournalKeys, Result, feeds, health, sharing};

/// The maximum number of forks that can be started in one journal.
const FORKS_MAX: usize = 16;

/// An element of the `forks` column.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct StoredFork {
    pub(super) position: HqFork,
    sales: u64,
}

impl StoredFork {
    fn first_seq(&self) -> Seq {
        self.position.first.next_seq - 1
    }

    pub fn summary(&self) -> ForkSummary {
        ForkSummary {
            id: self.position.id,
            from: self.first_seq(),
            entries: self.position.head.next_seq - self.first_seq(),
            sales: self.sales,
        }
    }
}

/// The effects of the entries that were removed from a main branch.
#[derive(Default)]
struct Displaced {
    /// The totals that they were posted to.
    days: BTreeMap<LaneId, BTreeSet<BusinessDay>>,
    receipts: BTreeSet<ReceiptHash>,
}

impl Displaced {
    fn add(&mut self, body: EntryBody) {
        let body = body.salvaged_sale().unwrap_or(body);
        if let Some((_, day)) = posted_event(&body) {
            self.days.entry(body.lane).or_default().insert(day);
        }
        self.receipts.extend(body.receipt_hash());
    }
}

impl Journal {
    /// Returns the position of the main branch just before entry `next_seq`, if the branch is that long.
    fn main_position(&self, tx: &Tx<'_>, next_seq: Seq) -> Result<Option<Head>> {
        match next_seq {
            1 => Ok(Some(Head::default())),
            _ if next_seq >= self.head.next_seq => {
                Ok((next_seq == self.head.next_seq).then_some(self.head))
            }
            _ => self.main.position(tx, next_seq),
        }
    }

    /// Returns the first fork whose position just before entry `next_seq` satisfies `matches`.
    fn find_fork(
        &self,
        tx: &Tx<'_>,
        next_seq: Seq,
        matches: impl Fn(&Head) -> bool,
    ) -> Result<Option<StoredFork>> {
        for fork in &self.forks {
            if (fork.position.first.next_seq..=fork.position.head.next_seq).contains(&next_seq)
                && let Some(head) = self.main.fork(fork.position.id).position(tx, next_seq)?
                && matches(&head)
            {
                return Ok(Some(*fork));
            }
        }
        Ok(None)
    }

    /// Returns whether any branch contains the position `head`.
    pub(super) fn holds(&self, tx: &Tx<'_>, head: Head) -> Result<bool> {
        Ok(self.main_position(tx, head.next_seq)? == Some(head)
            || (self.find_fork(tx, head.next_seq, |at| *at == head)?).is_some())
    }

    /// Returns how many positions of a hash chain are already stored. They always form a prefix.
    pub(super) fn held_prefix(&self, tx: &Tx<'_>, heads: &[Head]) -> Result<usize> {
        if let Some(index) = heads.iter().position(|head| *head == self.head) {
            return Ok(index + 1);
        }
        // Test the end first, because a batch that is sent again is usually stored in full.
        let mut low = 0;
        let mut high = heads.len();
        let mut probe = heads.len();
        while low < high {
            if self.holds(tx, heads[probe - 1])? {
                low = probe;
            } else {
                high = probe - 1;
            }
            probe = (low + high).div_ceil(2);
        }
        Ok(low)
    }

    /// Stores a chain of new entries that does not continue the main branch. It either extends a fork or
    /// starts one. Returns `false` if it follows no stored entry, or if the journal has too many forks.
    pub(super) fn append_to_fork(
        &mut self,
        tx: &Tx<'_>,
        entries: &[Entry],
        now_ms: u64,
    ) -> Result<bool> {
        let store = self.main.store;
        let first = &entries[0];
        let follows = |head: &Head| first.check_follows(store, head).is_ok();
        if let Some(fork) = self.forks.iter().find(|fork| follows(&fork.position.head)) {
            return self
                .extend_fork(tx, fork.position.id, entries)
                .map(|()| true);
        }

        if self.forks.len() >= FORKS_MAX {
            return Ok(false);
        }

        let id = self.unused_fork_id();
        // A fork that branches off another fork starts with a copy of the entries that they share.
        let on_main = self.main_position(tx, first.seq)?;
        if !on_main.is_some_and(|at| follows(&at)) {
            let Some(parent) = self.find_fork(tx, first.seq, follows)? else {
                return Ok(false);
            };
            let shared = (parent.first_seq(), first.seq);
            let parent = self.main.fork(parent.position.id);
            parent.for_each_page(tx, shared, |page| self.extend_fork(tx, id, &page))?;
        }

        debug_assert!(self.forks.len() <= FORKS_MAX, "the forks are bounded");
        tracing::warn!("the journal of store {store} forks at {first:?}: keeping both branches");
        self.forked_ms = now_ms;
        self.extend_fork(tx, id, entries).map(|()| true)
    }

    fn unused_fork_id(&self) -> i64 {
        self.forks
            .iter()
            .map(|fork| fork.position.id)
            .max()
            .unwrap_or(0)
            + 1
    }

    /// Adds at least one entry to a fork, and creates the fork if it is new.
    fn extend_fork(&mut self, tx: &Tx<'_>, id: i64, entries: &[Entry]) -> Result<()> {
        self.main.fork(id).append(tx, entries)?;
        let head = entries[entries.len() - 1].head();
        let sales = entries.iter().filter_map(Entry::receipt).count() as u64;
        if let Some(fork) = self.forks.iter_mut().find(|fork| fork.position.id == id) {
            fork.position.head = head;
            fork.sales += sales;
        } else {
            let position = HqFork {
                id,
                first: entries[0].head(),
                head,
                displaced_in: None,
            };
            self.forks.push(StoredFork { position, sales });
        }
        self.is_changed = true;
        Ok(())
    }

    /// Returns the fork that should become the main branch because the store has committed `head`, and the
    /// position at which it leaves the main branch.
    fn candidate(
        &self,
        tx: &Tx<'_>,
        epoch: Epoch,
        head: Head,
    ) -> Result<Option<(StoredFork, Head)>> {
        let fork = self.find_fork(tx, head.next_seq, |at| *at == head)?;
        let Some(fork) = fork.filter(|fork| fork.position.is_eligible(epoch)) else {
            return Ok(None);
        };
        if self.main_position(tx, head.next_seq)? == Some(head) {
            return Ok(None);
        }
        let first = self
            .main
            .fork(fork.position.id)
            .read(tx, 1, 1, usize::MAX)?
            .pop();
        let base = self.main_position(tx, fork.first_seq())?.filter(|base| {
            first.is_some_and(|first| first.check_follows(self.main.store, base).is_ok())
        });
        Ok(base.map(|base| (fork, base)))
    }

    /// Moves the main branch's entries after `base` to a new fork.
    fn displace(&mut self, tx: &Tx<'_>, epoch: Epoch, base: Head) -> Result<Displaced> {
        let main = self.main;
        let id = self.unused_fork_id();
        let mut displaced = Displaced::default();
        main.for_each_page(tx, (base.next_seq, self.head.next_seq), |page| {
            for body in page.iter().flat_map(Entry::body) {
                displaced.add(body);
            }
            self.extend_fork(tx, id, &page)
        })?;
        if let Some(fork) = self.forks.iter_mut().find(|fork| fork.position.id == id) {
            fork.position.displaced_in = Some(epoch);
        }
        main.truncate(tx, base.next_seq)?;
        tx.execute(
            "UPDATE lane SET compacted_seq = 1 WHERE store = $1 AND lane = $2",
            params![main.store, main.lane],
        )?;
        self.head = base;
        self.is_changed = true;
        Ok(displaced)
    }
}

impl Ingestion<'_> {
    /// Makes the fork that contains `committed` the main branch, and keeps the old main branch as a fork.
    ///
    /// Returns and coupons on the old branch stay recorded, because those customers did get their money.
    pub(super) fn switch_branch(
        &mut self,
        keys: &JournalKeys,
        lane: LaneId,
        (epoch, committed): (Epoch, Head),
        now_ms: u64,
    ) -> Result<()> {
        let tx = self.tx;
        let store = keys.lanes.store;
        let Some(journal) = self.journals.get_mut(&(store, lane)) else {
            return Ok(());
        };
        let Some((fork, base)) = journal.candidate(tx, epoch, committed)? else {
            return Ok(());
        };
        tracing::warn!(
            "store {store} committed another branch of the journal of lane {lane}: switching to it"
        );
        let displaced = journal.displace(tx, epoch, base)?;
        journal
            .forks
            .retain(|other| other.position.id != fork.position.id);
        let main = journal.main;
        sharing::forget(tx, store, lane, base.next_seq)?;
        salvaged::forget(tx, store, lane, base.next_seq)?;

        for (lane, days) in &displaced.days {
            // A salvaged copy takes the place of a displaced receipt in the feeds, too.
            let mut copies = self.recount(Branch::main(store, *lane), days)?;
            copies.retain(|copy| {
                let hash = copy.body.receipt_hash();
                hash.is_some_and(|hash| displaced.receipts.contains(&hash))
            });
            feeds::record(tx, store, &copies)?;
        }

        let promoted = main.fork(fork.position.id);
        promoted.for_each_page(tx, (base.next_seq, Seq::MAX), |page| {
            let entries = PreparedEntries::new(keys, page, None)?;
            let placed = self.place(store, &entries, now_ms)?;
            self.save_journals()?;
            self.apply(store, &entries, &placed.new_from, now_ms)
        })?;
        promoted.truncate(tx, 1)?;
        health::recount(tx, store, lane, now_ms)
    }

    /// Recomputes a lane's totals for `days`, and returns the salvaged receipts that count toward them.
    fn recount(&mut self, main: Branch, days: &BTreeSet<BusinessDay>) -> Result<Vec<NewEntry>> {
        let tx = self.tx;
        let key = |day| (main.store, day, main.lane);
        for day in days {
            self.totals.insert(key(*day), None);
            self.changed_totals.insert(key(*day));
        }

        let is_affected = |body: &EntryBody| {
            body.lane == main.lane && posted_event(body).is_some_and(|(_, day)| days.contains(&day))
        };
        let mut post = |body: &EntryBody| {
            if let Some((event, day)) = posted_event(body)
                && let Some(dated) = event.postings()
            {
                // An event that cannot be added was quarantined when it arrived.
                let _ = DayTotal::add_to(self.totals.entry(key(day)).or_default(), event, &dated);
            }
        };

        let mut counted = CountedReceipts::default();
        main.for_each_page(tx, (1, Seq::MAX), |page| {
            for body in page.iter().flat_map(Entry::body).filter(is_affected) {
                counted.journaled.extend(body.receipt_hash());
                post(&body);
            }
            Ok(())
        })?;

        let mut copies = salvaged::list(tx, main.store)?;
        copies.retain(|copy| {
            let hash = copy.body.receipt_hash();
            is_affected(&copy.body) && hash.is_some_and(|hash| counted.admit_salvaged(hash))
        });
        copies.iter().for_each(|copy| post(&copy.body));
        Ok(copies)
    }
}
