//! Checks the final state of the store after all faults have ended.
//!
//! Every acknowledged sale must appear exactly once, in every lane's state and at head office. Every journal
//! must be an unbroken hash chain, and every replica must equal it. Totals and stock must match the
//! acknowledged sales, which are summed here independently of the code under test. Each register must equal
//! the result of replaying its journal.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::Result;
use hq::{HeadOffice, HqError, PAGE_ENTRIES_MAX};
use itertools::Itertools;
use lane::Lane;
use ledger::{
    DayFigures, Entry, ExceptionKind, ExceptionRecord, Fact, Head, Hlc, LaneId, StateHash,
    StoreView, Table, TableError, Tables, compute_hash, stored_hash,
};
use model::{BusinessDay, Event, Receipt, Register, SaleEvent, Tally as Report};
use sale::evolve;

use super::conflicts::{self, Conflict};
use super::credit::ExpectedBalances;
use super::exceptions;
use super::logs;
use super::lost_lanes::surviving_sales;
use super::missing_lanes::check_missing;
use super::money::{CashFlows, TotalsByDayAndLane};
use super::publications;
use super::receipts::{self, ReceiptsById};
use super::salvaged::{journaled_sales, salvaged_sales, with_salvaged_sales};
use super::sealed::applied_entries;
use super::{Check as Name, Excuse};
use crate::bad_records::BadRecord;
use crate::store::{AcknowledgedSale, Store};
use crate::timeline::Timeline;

/// The number of entries read at a time.
const PAGE_SIZE: usize = 500;
const PAGE_BYTES: usize = 8 * 1024 * 1024;
/// An upper bound on the number of business days, summed over all lanes. A simulation has far fewer.
const TALLIES_MAX: usize = 100_000;
/// An upper bound on the combined number of gift cards, store credits and customers. A simulation has far
/// fewer.
const CREDITS_MAX: usize = 100_000;

/// Counts of lost sales, duplicated sales and false exceptions.
#[derive(Clone, Copy, Debug, Default)]
pub struct Discrepancies {
    pub lost: u64,
    pub duplicated: u64,
    pub false_exceptions: u64,
}

/// Journals by lane. Every lane holds a replica of every journal, so identical replicas share memory.
type Journals = BTreeMap<LaneId, Arc<Vec<Entry>>>;

/// The entries that a lane has applied, in order, and the values derived from them.
struct Applied {
    entries: Vec<(u64, Entry)>,
    receipts: Vec<Receipt>,
    conflicts: Vec<Conflict>,
    /// The expected customer balances.
    credits: ExpectedBalances,
    /// The ids of the commands that received or counted stock.
    stock_requests: BTreeSet<String>,
}

impl Applied {
    fn from_entries(entries: Vec<(u64, Entry)>) -> Applied {
        let each = || entries.iter().map(|(_, entry)| entry);
        let (conflicts, credits) = conflicts::expected_conflicts(each());
        let mut receipts = Vec::new();
        let mut stock_requests = BTreeSet::new();
        for body in each().flat_map(Entry::body) {
            tracing::trace!("applied {:?}/{}: {:?}", body.lane, body.seq, body.fact);
            if let Fact::Register { event, request } = body.fact {
                match event {
                    Event::Sale(SaleEvent::Completed { receipt, .. }) => receipts.push(*receipt),
                    Event::Stock(_) => stock_requests.extend(request),
                    _ => {}
                }
            }
        }
        Applied {
            receipts,
            stock_requests,
            conflicts,
            credits,
            entries,
        }
    }
}

/// The final state of one lane.
struct LaneSnapshot {
    name: String,
    lane: LaneId,
    journals: Journals,
    heads: BTreeMap<LaneId, Head>,
    applied: Arc<Applied>,
    totals: TotalsByDayAndLane,
    /// The report totals for each lane and business day.
    reports: Vec<(LaneId, Report)>,
    /// This lane's register totals since its last Z report.
    period: Arc<Report>,
    stock: BTreeMap<String, i64>,
    /// The items for which the store requests a recount.
    recounts: Vec<String>,
    /// The balances of gift cards, store credit, points and customer accounts.
    credits: BTreeMap<String, i64>,
    /// The invariants of the books that do not hold.
    violations: Vec<String>,
    exceptions: Vec<ExceptionRecord>,
    /// The id and number of each member.
    members: Vec<(LaneId, u32)>,
    stored_hash: StateHash,
    computed_hash: StateHash,
    nodes: Vec<u64>,
    register: Register,
}

/// Runs all final checks. Call this after the store has settled.
pub fn check(store: &Store, printed: &[AcknowledgedSale]) -> Result<Discrepancies> {
    let given = &*journaled_sales(store, printed)?;
    let (acknowledged, lost_journals) = surviving_sales(store, given)?;
    let acknowledged = &*acknowledged;
    let salvaged = salvaged_sales(store, acknowledged)?;
    let counted = Vec::from_iter(acknowledged.iter().chain(&salvaged));
    // A return may refer to a sale that was lost with its lane's disk.
    let sold = salvaged
        .iter()
        .chain(given)
        .chain(acknowledged)
        .map(|a| (a.receipt.id.as_str(), &a.receipt))
        .collect();
    let mut all = Vec::new();
    for (slot, process) in store.running_lanes() {
        let snapshot = read_snapshot(&slot.name, &process.lane, &counted, all.last())?;
        all.push(snapshot);
    }
    let mut check = FinalChecker {
        store,
        timeline: &store.timeline,
        acknowledged,
        counted: &counted,
        lost_lanes: store.lost_lanes().iter().map(|gone| gone.lane).collect(),
        sold,
        tally: Discrepancies::default(),
    };
    let own_journal = |of: &LaneSnapshot| of.journals.get(&of.lane).cloned().unwrap_or_default();
    let mut own: Journals = all.iter().map(|of| (of.lane, own_journal(of))).collect();
    for (lane, entries) in lost_journals {
        own.insert(lane, Arc::new(entries));
    }
    let drawers: Ledgers = own
        .iter()
        .map(|(lane, entries)| (*lane, CashFlows::from_entries(entries)))
        .collect();
    let mut ledgers = drawers.clone();
    for AcknowledgedSale { lane, receipt, .. } in &salvaged {
        ledgers.entry(*lane).or_default().add_to_day(receipt);
    }
    for snapshot in &all {
        check.check_money(snapshot, &ledgers, &drawers);
        check.check_journals(snapshot, &own);
        check.check_applied(snapshot, &own);
        check.check_aggregates(snapshot);
        check.check_register(snapshot);
    }
    check.check_states_equal(&all);
    logs::check_log_matching(store)?;
    for AcknowledgedSale { receipt, .. } in acknowledged {
        receipts::check_receipt(&store.timeline, receipt, &check.sold);
    }
    let traced = given.iter().chain(acknowledged);
    super::books::check_money_trail(store, traced.map(|sale| &sale.receipt));
    publications::check_publications(store)?;

    let history = store.history();
    store
        .timeline
        .record_judged(Name::Linearizable, history.admissions.len());
    for message in history.check_admissions() {
        store
            .timeline
            .record_violation(Name::Linearizable, "admissions", message);
    }

    if let Some(first) = all.first() {
        if !store.scenario.standalone {
            check.check_head_office(first, &own, &ledgers)?;
        }
        let applied = &first.applied;
        super::prices::check_prices(store, &applied.entries, acknowledged)?;
        store.accounts.record_unacknowledged(&applied.receipts);
        for AcknowledgedSale { receipt, .. } in &salvaged {
            // The accounts cannot tell apart two receipts that were priced before the disk was copied.
            let is_twin = |it: &Receipt| it.id == receipt.id && it.priced_at == receipt.priced_at;
            let is_printed = printed.iter().any(|it| it.receipt == *receipt);
            if !is_printed || applied.receipts.iter().any(is_twin) {
                store.accounts.record_salvaged(receipt);
            }
        }
        let entries = with_salvaged_sales(&applied.entries, &salvaged);
        super::salvaged::record_forked_payments(store, &applied.entries);
        check.tally.false_exceptions =
            exceptions::check_exceptions(store, &first.exceptions, &entries);
        super::books::check_books(store)?;
    }
    Ok(check.tally)
}

/// Checks only that every lane and head office hold each acknowledged receipt once and unchanged, and no
/// others. Unlike [`check`], this works for a store that shares head office and balances with another.
pub fn check_receipts_only(
    store: &Store,
    acknowledged: &[AcknowledgedSale],
    tally: Discrepancies,
) -> Result<Discrepancies> {
    let mut check = FinalChecker {
        store,
        timeline: &store.timeline,
        acknowledged,
        counted: &[],
        lost_lanes: BTreeSet::new(),
        sold: acknowledged
            .iter()
            .map(|sale| (sale.receipt.id.as_str(), &sale.receipt))
            .collect(),
        tally,
    };
    let mut at_hq = Vec::new();
    for (slot, process) in store.running_lanes() {
        let applied = applied_entries(&process.lane)?;
        let receipts = applied.iter().filter_map(|(_, entry)| receipt_of(entry));
        check.check_receipts(&slot.name, &Vec::from_iter(receipts));
        let lane = process.lane_id();
        let journal = store
            .office
            .query(async |db| read_hq_journal(db, store.id, lane).await)?;
        at_hq.extend(journal.iter().filter_map(receipt_of));
    }
    check.check_receipts("hq", &at_hq);
    // The arithmetic of shoppers' receipts depends on EBT and on other stores' receipts. The money trail
    // checks their amounts instead.
    if !store.scenario.shoppers {
        for AcknowledgedSale { receipt, .. } in acknowledged {
            receipts::check_receipt(&store.timeline, receipt, &check.sold);
        }
    }
    Ok(check.tally)
}

/// Reads a lane's final state, sharing memory with `before` where the data is identical.
fn read_snapshot(
    name: &str,
    lane: &Lane,
    counted: &[&AcknowledgedSale],
    before: Option<&LaneSnapshot>,
) -> Result<LaneSnapshot> {
    let heads = lane.store.journal().heads();
    let mut journals = Journals::new();
    for id in heads.keys() {
        let entries = read_journal(lane, *id)?;
        let known = before.and_then(|before| before.journals.get(id));
        let known = known.filter(|known| known.as_slice() == entries).cloned();
        journals.insert(*id, known.unwrap_or_else(|| Arc::new(entries)));
    }
    let items: BTreeSet<_> = counted
        .iter()
        .flat_map(|a| a.receipt.lines.iter().map(|line| line.item.clone()))
        .collect();
    let applied = match before {
        Some(before) if has_applied(lane, &before.applied.entries)? => before.applied.clone(),
        before => {
            let entries = applied_entries(lane)?;
            let known = before.map(|before| &before.applied);
            let known = known.filter(|known| known.entries == entries).cloned();
            known.unwrap_or_else(|| Arc::new(Applied::from_entries(entries)))
        }
    };
    let snapshot = lane.store.read_committed(|tables| {
        let view = StoreView::new(tables);
        let totals = view.daily_totals()?.into_iter();
        let lanes = view.lanes()?;
        let stock = items.iter().map(|item| {
            // The ledger also adds up the sales of an item that it does not track.
            let level = view.stock_level(item)?;
            Ok((
                item.to_string(),
                level.map_or(0, |it| it.milli.unwrap_or(it.journaled_milli)),
            ))
        });
        Ok(LaneSnapshot {
            name: name.to_owned(),
            lane: lane.store.identity().lane,
            applied,
            totals: totals
                .map(|(day, lane, total)| ((day, lane), total.figures()))
                .collect(),
            reports: reports(tables)?,
            period: lane.store.working_register().period,
            stock: stock.collect::<Result<_, TableError>>()?,
            recounts: Vec::from_iter(
                view.recounts(PAGE_SIZE)?
                    .into_iter()
                    .map(|(item, _)| item.0),
            ),
            credits: credits(tables)?,
            violations: view.check_invariants()?,
            exceptions: view.exception_list()?,
            stored_hash: stored_hash(tables)?,
            computed_hash: compute_hash(tables)?,
            nodes: lanes
                .iter()
                .map(|lane| lane.node)
                .filter(|node| *node != 0)
                .collect(),
            members: lanes
                .iter()
                .filter(|it| it.is_member())
                .map(|it| (it.lane, it.number))
                .collect(),
            register: lane.store.view().borrow().register.clone(),
            journals,
            heads,
        })
    })?;
    Ok(snapshot)
}

/// Returns whether a lane's state holds exactly these entries, without loading a second copy of all of them.
fn has_applied(lane: &Lane, expected: &[(u64, Entry)]) -> Result<bool> {
    Ok(lane.store.view_committed(|view| {
        let mut after = 0;
        for page in expected.chunks(PAGE_SIZE) {
            if view.entries_after(after, page.len())? != page {
                return Ok(false);
            }
            after = page[page.len() - 1].0;
        }
        Ok(view.entry_count()? == after && view.entries_after(after, 1)?.is_empty())
    })?)
}

/// Returns the report totals for each lane and business day.
fn reports(tables: &dyn Tables) -> Result<Vec<(LaneId, Report)>, TableError> {
    let keys = tables.scan(Table::Tally, &[], TALLIES_MAX)?.into_iter();
    let days: BTreeSet<BusinessDay> = keys
        .filter_map(|(key, _)| {
            let slash = key.iter().position(|byte| *byte == b'/')?;
            str::from_utf8(&key[..slash]).ok()?.parse().ok()
        })
        .collect();
    let mut reports = Vec::new();
    for day in days {
        reports.extend(StoreView::new(tables).tallies(&day)?);
    }
    Ok(reports)
}

/// Returns all customer balances by key.
pub(super) fn credits(tables: &dyn Tables) -> Result<BTreeMap<String, i64>, TableError> {
    let mut balances = BTreeMap::new();
    for (key, _) in tables.scan(Table::Credit, &[], CREDITS_MAX)? {
        if let Ok(key) = String::from_utf8(key) {
            let held = StoreView::new(tables).credit_minor(&key)?;
            balances.insert(key, held.unwrap_or(0));
        }
    }
    Ok(balances)
}

/// Returns all entries in `owner`'s journal, read from the copy held by `lane`.
pub fn read_journal(lane: &Lane, owner: LaneId) -> Result<Vec<Entry>> {
    let mut entries: Vec<Entry> = Vec::new();
    loop {
        let from = entries.last().map_or(1, |entry| entry.seq + 1);
        let page = lane
            .store
            .journal()
            .read(owner, from, PAGE_SIZE, PAGE_BYTES)?;
        if page.is_empty() {
            return Ok(entries);
        }
        entries.extend(page);
    }
}

/// Returns the receipt in an entry, if it has one.
pub fn receipt_of(entry: &Entry) -> Option<Receipt> {
    Some(*entry.receipt()?)
}

/// Returns the sale that an entry completes, if any.
pub fn sale_of(entry: &Entry) -> Option<AcknowledgedSale> {
    Some(AcknowledgedSale {
        lane: entry.lane,
        seq: entry.seq,
        receipt: receipt_of(entry)?,
    })
}

/// The cash flows computed from each lane's journal.
type Ledgers = BTreeMap<LaneId, CashFlows>;

struct FinalChecker<'a> {
    store: &'a Store,
    timeline: &'a Timeline,
    acknowledged: &'a [AcknowledgedSale],
    /// The sales in the totals: the acknowledged ones, and those from the losing branches of forked journals.
    counted: &'a [&'a AcknowledgedSale],
    /// Lanes whose disks were lost.
    lost_lanes: BTreeSet<LaneId>,
    sold: ReceiptsById<'a>,
    tally: Discrepancies,
}

impl FinalChecker<'_> {
    fn require(&self, check: Name, who: &str, holds: bool, message: impl FnOnce() -> String) {
        self.timeline.judge(check, who, (!holds).then(message));
    }

    /// Checks that every replica is an unbroken hash chain with increasing timestamps, and equals the
    /// original journal (guarantee P6).
    fn check_journals(&self, snapshot: &LaneSnapshot, own: &Journals) {
        let who = &snapshot.name;
        for (lane, entries) in &snapshot.journals {
            let is_lost = self.lost_lanes.contains(lane);
            let is_copy = own.get(lane).is_some_and(|own| {
                if is_lost {
                    own.starts_with(entries)
                } else {
                    own == entries
                }
            });
            self.require(Name::ReplicasEqual, who, is_copy, || {
                format!("its replica of the journal of {lane:?} differs from the original")
            });
            // If this replica equals a live lane's own journal, skip the hash chain check. It runs when that
            // lane is checked.
            let is_seen = is_copy && !is_lost && *lane != snapshot.lane;
            if !is_seen && !self.is_chain(who, entries) {
                return;
            }
            let end = entries.last().map_or(Head::default(), |last| Head {
                next_seq: last.seq + 1,
                hash: last.hash(),
            });
            self.require(
                Name::Chain,
                who,
                snapshot.heads.get(lane) == Some(&end),
                || format!("the head of the journal of {lane:?} does not match its last entry"),
            );
        }
        let mut living = own.keys().filter(|lane| !self.lost_lanes.contains(*lane));
        let missing = living.find(|lane| !snapshot.journals.contains_key(lane));
        self.require(Name::ReplicasEqual, who, missing.is_none(), || {
            format!("it has no replica of the journal of {missing:?}")
        });
    }

    /// Returns whether a journal is a single hash chain. Also checks that its timestamps increase, even if
    /// the wall clock went backward.
    fn is_chain(&self, who: &str, entries: &[Entry]) -> bool {
        let mut head = Head::default();
        let mut last = Hlc::default();
        self.timeline.record_judged(Name::Chain, entries.len());
        for entry in entries {
            // The lanes rely on `check_follows` too, so compare the hashes without it.
            if entry.decode().is_ok_and(|body| body.prev != head.hash) {
                let message = format!("{entry:?} does not hold the hash of the entry before it");
                self.timeline.record_violation(Name::Chain, who, message);
                return false;
            }
            match entry.check_follows(self.store.id, &head) {
                Ok(next) => head = next,
                Err(error) => {
                    let message = format!("one of its journals has a broken chain: {error}");
                    self.timeline.record_violation(Name::Chain, who, message);
                    return false;
                }
            }
            if let Ok(timestamp) = entry.timestamp() {
                self.require(Name::MonotonicTime, who, timestamp > last, || {
                    format!("{entry:?} has timestamp {timestamp:?}, which is not after {last:?}")
                });
                last = timestamp;
            }
        }
        true
    }

    /// Checks that a lane has applied every entry of every journal exactly once and in journal order
    /// (guarantee P1).
    fn check_applied(&mut self, snapshot: &LaneSnapshot, own: &Journals) {
        let who = &snapshot.name;
        let mut applied: BTreeMap<LaneId, Vec<&Entry>> = BTreeMap::new();
        for (place, (global, entry)) in (1..).zip(&snapshot.applied.entries) {
            self.require(Name::Union, who, place == *global, || {
                format!("applied entry {global} is at position {place}")
            });
            applied.entry(entry.lane).or_default().push(entry);
        }
        let mut pairs = applied.iter().zip(own);
        let is_union = applied.len() == own.len()
            && pairs.all(|((lane, found), (of, own))| {
                lane == of && found.iter().copied().eq(own.iter())
            });
        self.require(Name::Union, who, is_union, || {
            "its applied entries are not the union of the journals".to_owned()
        });
        self.check_receipts(who, &snapshot.applied.receipts);
    }

    /// Checks that every acknowledged receipt appears exactly once and unchanged, and that there are no other
    /// receipts (guarantee P1).
    fn check_receipts(&mut self, who: &str, found: &[Receipt]) {
        let timeline = self.timeline;
        timeline.record_judged(Name::NothingLost, self.acknowledged.len());
        timeline.record_judged(Name::NoDuplicates, self.acknowledged.len());
        timeline.record_judged(Name::NoPhantomReceipts, found.len());

        // Two lanes that got the same number in different epochs print the same receipt numbers until they meet.
        let key = |receipt: &Receipt| {
            let is_shared = self.store.is_receipt_number_shared(&receipt.id);
            (receipt.id.to_string(), is_shared.then_some(receipt.cart))
        };
        let mut times: BTreeMap<_, Vec<&Receipt>> = BTreeMap::new();
        for receipt in found {
            times.entry(key(receipt)).or_default().push(receipt);
        }
        for AcknowledgedSale { receipt, .. } in self.acknowledged {
            let id = &receipt.id;
            let found = times.remove(&key(receipt)).unwrap_or_default();
            match &found[..] {
                [one] => self.require(Name::ReceiptUnchanged, who, *one == receipt, || {
                    format!("receipt {id} differs from the one that was printed")
                }),
                [] => {
                    self.tally.lost += 1;
                    let message = format!("receipt {id} is lost");
                    timeline.record_violation(Name::NothingLost, who, message);
                }
                more => {
                    self.tally.duplicated += 1;
                    let message = format!("receipt {id} appears {} times", more.len());
                    timeline.record_violation(Name::NoDuplicates, who, message);
                }
            }
        }
        for (id, _) in times.keys() {
            let message = format!("receipt {id} was never given to a customer");
            timeline.record_violation(Name::NoPhantomReceipts, who, message);
        }
    }

    /// Checks that the daily totals kept by a lane or head office match the receipts.
    fn check_totals(&self, who: &str, found: &TotalsByDayAndLane) {
        let mut expected = BTreeMap::new();
        for AcknowledgedSale { lane, receipt, .. } in self.counted {
            let zero = DayFigures::zero(receipt.totals.total.currency());
            let total = expected.entry((receipt.day, *lane)).or_insert(zero);
            receipts::add_to_day_total(total, receipt, &self.sold);
        }

        // Tenders and tips include prepayments, so they are compared with the journals instead.
        let mut sales = found.clone();
        sales.retain(|_, total| total.sales.receipts > 0);
        for total in sales.values_mut() {
            total.tenders.clear();
            total.sales.prepaid = 0;
            total.sales.tips = 0;
            // The thresholds and holidays of a real store's taxes are not modeled.
            if crate::own_store::current().is_some() {
                total.sales.taxable = 0;
                total.sales.exempt = total.sales.net;
            }
        }
        self.require(Name::Totals, who, sales == expected, || {
            format!("its totals are {found:?}, but the receipts add up to {expected:?}")
        });
        for total in found.values() {
            let drawer: i64 = total.tenders.values().sum();
            let paid = total.sales.total + total.sales.prepaid;
            self.require(Name::Tenders, who, drawer == paid, || {
                format!(
                    "the tenders add up to {drawer}, but sales and prepayments add up to {paid}"
                )
            });
        }
    }

    /// Checks that a lane's totals and reports match the journals. `drawers` lacks the salvaged sales.
    fn check_money(&self, snapshot: &LaneSnapshot, ledgers: &Ledgers, drawers: &Ledgers) {
        let judge = |wrong| self.timeline.judge(Name::Money, &snapshot.name, wrong);
        judge(snapshot.violations.first().cloned());
        for (lane, ledger) in ledgers {
            judge(ledger.compare_totals(*lane, &snapshot.totals));
            let reports = snapshot
                .reports
                .iter()
                .filter(|(of, _)| of == lane)
                .map(|(_, tally)| tally);
            judge(ledger.compare_reports(*lane, reports));
        }
        if let Some(own) = drawers.get(&snapshot.lane) {
            // The Z reports and the totals since the last one cover the whole journal.
            let periods = own.reports_z.iter().chain([&*snapshot.period]);
            judge(own.compare_reports(snapshot.lane, periods));
            judge(own.errors.first().cloned());
        }
    }

    /// Checks a lane's totals, stock, exceptions and state hash.
    fn check_aggregates(&self, snapshot: &LaneSnapshot) {
        let who = &snapshot.name;
        self.check_totals(who, &snapshot.totals);
        let receipts = self.counted.iter().map(|it| &it.receipt);
        let requests = &snapshot.applied.stock_requests;
        let skew = self.store.clock_skew_reached();
        let mut stock = BTreeMap::new();
        for (item, expected) in self.store.shelf.expected(receipts, requests, skew) {
            let is_excused = expected.is_order_unknowable
                && (snapshot.recounts.contains(&item) || expected.is_baseline_unknown);
            let found = snapshot.stock.get(&item).filter(|it| {
                is_excused
                    || expected.alternatives.contains(it)
                    || expected.start_slack.contains(&(**it - expected.milli))
            });
            self.timeline.excuse_if(
                Excuse::UnorderedCount,
                found.is_some_and(|it| !expected.start_slack.contains(&(it - expected.milli))),
            );
            stock.insert(item, found.copied().unwrap_or(expected.milli));
        }
        self.require(Name::Stock, who, snapshot.stock == stock, || {
            format!(
                "its stock is {:?}, but the shelf has {stock:?}",
                snapshot.stock
            )
        });
        self.check_exceptions(snapshot);
        let hash_holds = snapshot.stored_hash == snapshot.computed_hash;
        self.require(Name::HashMatchesRows, who, hash_holds, || {
            "its state hash does not match its rows".to_owned()
        });
    }

    /// Checks that an exception was raised for every conflict between lanes, every copied lane and every
    /// lane missing from a recovery, and for nothing else (guarantee P9).
    fn check_exceptions(&self, snapshot: &LaneSnapshot) {
        let who = &snapshot.name;
        let of_kind = |kind| snapshot.exceptions.iter().filter(move |e| e.kind == kind);
        self.check_conflicts(snapshot);
        let asked = BTreeSet::from_iter(of_kind(ExceptionKind::LaneCloned).filter_map(|e| e.lane));
        let expected = self.store.replacement_questions();
        // A replay may learn that both lanes have left before it comes to the question.
        let has_left = |lane: &LaneId| snapshot.members.iter().all(|(member, _)| member != lane);
        let is_right = asked.iter().all(|lane| expected.values().contains(lane))
            && expected
                .iter()
                .all(|(new, old)| asked.contains(old) || (has_left(new) && has_left(old)));
        self.require(Name::NothingQuarantined, who, is_right, || {
            format!("it asked about {asked:?}, but the copied lanes are {expected:?}")
        });
        let missing = of_kind(ExceptionKind::LaneMissing)
            .map(|e| e.lane)
            .collect_vec();
        let wrong = check_missing(&self.store.missing_lanes(), &missing);
        self.timeline.judge(Name::NothingQuarantined, who, wrong);
    }

    /// Checks that the lane's conflict exceptions and customer balances match those computed from its
    /// entries.
    fn check_conflicts(&self, snapshot: &LaneSnapshot) {
        let who = &snapshot.name;
        let mut found = snapshot
            .exceptions
            .iter()
            .filter(|e| conflicts::CONFLICT_KINDS.contains(&e.kind))
            .map(|e| Some((e.kind, e.lane?, e.seq?)))
            .collect_vec();
        let mut expected = snapshot.applied.conflicts.clone();
        if self.store.scenario.seal_after_s.is_some() {
            // An exception about a sealed receipt waits for its review, so later ones may overtake it.
            found.sort();
            expected.sort();
        }
        let is_expected = found.into_iter().eq(expected.iter().copied().map(Some));
        self.require(Name::NothingQuarantined, who, is_expected, || {
            format!(
                "expected conflicts {expected:?}, but its exceptions are {:?}",
                snapshot.exceptions
            )
        });

        let declined = self
            .store
            .accounts
            .with_charges(|it| BTreeSet::from_iter(it.declined().cloned()));
        let wrong = snapshot
            .applied
            .credits
            .find_mismatch(&snapshot.credits, &declined);
        self.timeline.judge(Name::Credit, who, wrong);
    }

    /// Checks that the register equals the result of replaying its journal.
    fn check_register(&self, snapshot: &LaneSnapshot) {
        let mut register = Register::default();
        let own = snapshot.journals.get(&snapshot.lane);
        for entry in own.into_iter().flat_map(|own| own.iter()) {
            match entry.body() {
                Ok(body) => {
                    if let Fact::Register { event, .. } = &body.fact {
                        self.check_receipt_lines(&snapshot.name, &register, event);
                        evolve(&mut register, event);
                    }
                }
                Err(_) if BadRecord::of(entry).is_some() => {}
                Err(error) => {
                    let message = format!("cannot read an entry: {error}");
                    self.timeline
                        .record_violation(Name::Chain, &snapshot.name, message);
                }
            }
        }
        // The view exposes only part of the register.
        let is_fold = register.redacted() == snapshot.register;
        self.require(Name::RegisterReplay, &snapshot.name, is_fold, || {
            "its register does not match its journal".to_owned()
        });
    }

    /// Checks that a receipt's lines match the cart replayed from the preceding journal entries.
    fn check_receipt_lines(&self, who: &str, register: &Register, event: &Event) {
        let Some(receipt) = event.receipt() else {
            return;
        };
        let cart = register.cart.iter();
        let is_folded = cart.flat_map(|cart| cart.live_lines()).eq(&receipt.lines);
        self.require(Name::RegisterReplay, who, is_folded, || {
            format!(
                "the lines of receipt {} do not match the journal",
                receipt.id
            )
        });
    }

    /// Checks that all lanes have the same state once the store has settled (guarantee P6).
    fn check_states_equal(&self, all: &[LaneSnapshot]) {
        let Some(first) = all.first() else {
            return;
        };
        for snapshot in all {
            let is_equal = snapshot.stored_hash == first.stored_hash;
            self.require(Name::StateHash, &snapshot.name, is_equal, || {
                format!("its state differs from that of {}", first.name)
            });
        }

        let mut numbers = BTreeSet::new();
        for (lane, number) in &first.members {
            self.require(
                Name::Linearizable,
                &first.name,
                numbers.insert(*number),
                || format!("two members have the number {number}"),
            );
            let is_abandoned = self.store.may_have_forked(*lane) && self.lost_lanes.contains(lane);
            self.require(Name::Recovers, &first.name, !is_abandoned, || {
                format!("register {number} was replaced, but is still a member")
            });
        }

        let is_unique = first.nodes.iter().all_unique();
        self.require(Name::Linearizable, &first.name, is_unique, || {
            format!("a node id was reused: {:?}", first.nodes)
        });
    }

    /// Checks that head office holds every entry of every journal and computes the same totals (guarantees P1
    /// and P6).
    fn check_head_office(
        &mut self,
        lane: &LaneSnapshot,
        own: &Journals,
        ledgers: &Ledgers,
    ) -> Result<()> {
        let store = self.store.id;
        let (held, totals, stores, mut quarantined) = self.store.office.query(async |db| {
            let mut held = BTreeMap::new();
            for &lane in own.keys() {
                let entries = read_hq_journal(db, store, lane).await?;
                let same = own.get(&lane).filter(|own| ***own == entries).cloned();
                held.insert(lane, same.unwrap_or_else(|| Arc::new(entries)));
            }
            let totals = db.totals(None).await?;
            let stores = db.stores().await?;
            let quarantined = db.quarantined_entries(None).await?;
            Ok::<_, HqError>((held, totals, stores, quarantined))
        })?;
        quarantined.retain(|it| !BadRecord::is_among(&lane.applied.entries, it.lane, it.seq));
        let summary = stores.iter().find(|summary| summary.store == store);
        let count = summary.map_or(0, |summary| summary.entries);
        let entries = lane.applied.entries.len();
        self.require(Name::Union, "hq", count == entries as u64, || {
            format!("it holds {count} entries, but the store applied {entries}")
        });
        // A journal can fork only if a second machine ran as its lane.
        let lanes = stores.iter().flat_map(|store| &store.lanes);
        let forked = Vec::from_iter(lanes.filter(|lane| !lane.forks.is_empty()));
        let is_expected = forked.is_empty() || self.store.may_have_forks();
        self.require(Name::NothingQuarantined, "hq", is_expected, || {
            format!("it reports forks in {forked:?}")
        });
        self.require(
            Name::NothingQuarantined,
            "hq",
            quarantined.is_empty(),
            || format!("it quarantined {quarantined:?}"),
        );
        self.require(Name::Union, "hq", held == *own, || {
            "its entries are not the union of the journals".to_owned()
        });
        let entries = held.values().flat_map(|entries| entries.iter());
        let receipts = entries.filter_map(receipt_of).collect_vec();
        self.check_receipts("hq", &receipts);
        let found: TotalsByDayAndLane = totals
            .into_iter()
            .map(|row| ((row.day, row.lane), row.total))
            .collect();
        self.check_totals("hq", &found);
        for (lane, ledger) in ledgers {
            self.timeline
                .judge(Name::Money, "hq", ledger.compare_totals(*lane, &found));
        }
        Ok(())
    }
}

pub(super) async fn read_hq_journal(
    db: &HeadOffice,
    store: ledger::StoreId,
    lane: LaneId,
) -> Result<Vec<Entry>, HqError> {
    let mut entries = Vec::new();
    let mut from = Some(1);
    while let Some(seq) = from {
        let page = match db.lane_entries(store, lane, seq, PAGE_ENTRIES_MAX).await {
            Ok(page) => page,
            // Head office does not know about a lane that never sold anything.
            Err(HqError::UnknownLane { .. } | HqError::UnknownStore(_)) => break,
            Err(error) => return Err(error),
        };
        entries.extend(page.entries.iter().map(|held| held.to_entry(lane)));
        from = page.next;
    }
    Ok(entries)
}
