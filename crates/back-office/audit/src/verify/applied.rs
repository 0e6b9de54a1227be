//! Checks one lane's copy of the store state for internal consistency: the applied entries have no gaps,
//! every total matches the applied sales, and the state hash matches the rows.

use std::collections::BTreeMap;

use catalog::ItemId;
use itertools::Itertools;
use ledger::{
    Entry, Epoch, ExceptionKind, LaneId, LaneKeys, LaneRecord, Rows, StateHash, StoreView, Table,
    TableError, Tables, compute_hash, recent_hashes, stored_hash,
};

use storage::SegmentId;

use super::audit::{Audit, STATE_REMEDY, format_entry_range};
use super::books::mismatched_balances;
use super::chain::{Chain, ChainFault};
use super::findings::AuditCheck;
use super::sealed::SealedSources;
use super::tally::{EntryTally, TallyEffect, mismatched_totals};

type Result<T> = std::result::Result<T, TableError>;

/// The number of entries to read at a time.
const PAGE_ENTRIES: usize = 1_000;

/// The parts of a state that are needed to compare it with another lane's.
pub struct StateSummary {
    pub location: String,
    /// The most recent few thousand state hashes, by log index.
    pub hashes: BTreeMap<u64, StateHash>,
    /// The store epoch that the state belongs to.
    pub epoch: Epoch,
}

/// Checks the state of the lane `holder`. Returns an error if it cannot be read.
pub fn check_state(
    audit: &mut Audit,
    location: &str,
    holder: LaneId,
    tables: &dyn Tables,
    sources: &SealedSources<'_>,
) -> Result<StateSummary> {
    let hashes = recent_hashes(tables)?;
    let view = StoreView::new(tables);
    let applied = StateSummary {
        location: location.to_owned(),
        epoch: Epoch::of(hashes.keys().next_back().copied().unwrap_or(0)),
        hashes,
    };
    match view.store()? {
        None => {
            audit.findings.add_note(format!(
                "{location} has not received the store's state yet."
            ));
            return Ok(applied);
        }
        Some(record) if record.store != audit.store => {
            let message = format!(
                "The state belongs to store {} ({}), but the lane belongs to store {}. \
                 {STATE_REMEDY}",
                record.store, record.name, audit.store
            );
            audit
                .findings
                .report_problem(AuditCheck::DataDirs, location, message);
            return Ok(applied);
        }
        Some(_) => {}
    }
    let lanes = view.lanes()?;
    for lane in &lanes {
        audit.set_lane_number(lane.lane, lane.number);
        audit.authorship.learn_lane(lane);
        if !lane.is_member() {
            audit.departed.insert(lane.lane);
        }
    }
    let mut tally = EntryTally::new(audit.duplicate_lanes());
    tally.currency = view.fixed_currency()?;
    tally.books = Some(Default::default());
    let mut state_check = StateCheck {
        tables,
        view: &view,
        keys: audit.lane_keys(),
        audit,
        location,
        holder,
        chains: BTreeMap::new(),
        tally,
        last: 0,
        gaps: false,
        sealed: BTreeMap::new(),
        is_partial: false,
    };
    state_check.check_segments(&lanes, sources)?;
    state_check.check_entries()?;
    state_check.check_heads(&lanes)?;
    state_check.check_totals()?;
    state_check.check_books()?;
    state_check.check_stock()?;
    state_check.check_reservations()?;
    state_check.check_hash(&applied)?;
    state_check.note_exceptions()?;
    Ok(applied)
}

struct StateCheck<'a> {
    tables: &'a dyn Tables,
    view: &'a StoreView<'a>,
    keys: LaneKeys,
    audit: &'a mut Audit,
    location: &'a str,
    holder: LaneId,
    chains: BTreeMap<LaneId, Chain>,
    tally: EntryTally,
    /// The last store-wide sequence number seen.
    last: u64,
    /// Whether any applied entries are missing. If so, problems that the missing entries would explain are
    /// not reported separately.
    gaps: bool,
    /// The first unsealed entry of each lane that has segments.
    sealed: BTreeMap<LaneId, u64>,
    /// Whether some segments are not available, so that sums over the whole history cannot be checked.
    is_partial: bool,
}

impl StateCheck<'_> {
    fn report_problem(&mut self, check: AuditCheck, message: String) {
        let message = format!("{message} {STATE_REMEDY}");
        self.audit
            .findings
            .report_problem(check, self.location, message);
    }

    /// Checks the entries of every sealed segment, one segment at a time.
    fn check_segments(&mut self, lanes: &[LaneRecord], sources: &SealedSources<'_>) -> Result<()> {
        let mut absent = Vec::new();
        for &LaneRecord { lane, head, .. } in lanes {
            let ids = self
                .view
                .segments_from(lane, 1, usize::MAX)?
                .iter()
                .map(SegmentId::from)
                .collect_vec();
            if let Some(last) = ids.last() {
                self.sealed.insert(lane, last.end.next_seq);
                self.audit.seen.mark_sealed(lane, last.end.next_seq - 1);
            }
            for id in ids {
                self.audit
                    .report_progress(self.location, lane, id.first_seq, head.next_seq - 1);
                if let Some(entries) = sources.entries(self.audit.store, &id) {
                    entries.iter().for_each(|entry| self.count_entry(entry));
                    self.audit
                        .findings
                        .record_checked(AuditCheck::AppliedEntries, entries.len() as u64);
                } else {
                    self.chains.entry(lane).or_default().skip_segment(id.end);
                    absent.push(id);
                }
            }
        }
        self.is_partial = !absent.is_empty();
        let findings = &mut self.audit.findings;
        let location = self.location;
        let count = absent.len();
        if let Some(id) = absent.iter().find(|id| !sources.is_dropped(id)) {
            let message = format!(
                "{count} sealed segments, such as {id}, are in none of the places that were checked, so \
                 totals were not recomputed. Add the other lanes' data directories or --hq, or wait \
                 until `lanemesh status` shows that the lane has fetched them."
            );
            findings.report_problem(AuditCheck::AppliedEntries, location, message);
        } else if self.is_partial {
            findings.add_note(format!(
                "{location}: {count} segments are older than history_days, so totals were not \
                 recomputed. To check them, add --hq, or set history_days to 0."
            ));
        }
        Ok(())
    }

    /// Checks every unsealed entry, in the store's global order.
    fn check_entries(&mut self) -> Result<()> {
        let mut read = 0;
        while self.last < u64::MAX {
            match self.view.entries_after(self.last, PAGE_ENTRIES) {
                Ok(page) if page.is_empty() => break,
                Ok(page) => {
                    read += page.len() as u64;
                    self.check_page(&page);
                }
                Err(_) => {
                    read += 1;
                    self.check_next_entry()?;
                }
            }
        }
        self.audit
            .findings
            .record_checked(AuditCheck::AppliedEntries, read);
        let receipts = self.tally.receipt_count();
        self.audit
            .findings
            .record_checked(AuditCheck::Receipts, receipts);
        Ok(())
    }

    /// Reads just the next entry. This is the fallback when a page fails to load because one of its entries
    /// is corrupt.
    fn check_next_entry(&mut self) -> Result<()> {
        let error = match self.view.entries_after(self.last, 1) {
            Ok(page) => {
                self.check_page(&page);
                return Ok(());
            }
            Err(error) => error,
        };
        let from = (self.last + 1).to_be_bytes();
        let rows = self.tables.scan(Table::Entry, &from, 1)?;
        let Some(global) = rows.first().and_then(|(key, _)| parse_global_seq(key)) else {
            return Err(error);
        };
        self.advance_to(global);
        self.gaps = true;
        self.report_problem(
            AuditCheck::AppliedEntries,
            format!("Applied entry {global} cannot be read ({error})."),
        );
        Ok(())
    }

    /// Advances to a global sequence number, reporting any gap before it.
    fn advance_to(&mut self, global: u64) {
        if global > self.last + 1 {
            self.report_gap(self.last + 1, global - 1);
        }
        self.last = global;
    }

    fn report_gap(&mut self, from: u64, to: u64) {
        // Seals leave gaps in the store's order. Any other gap still breaks a lane's chain.
        if !self.sealed.is_empty() {
            return;
        }
        self.gaps = true;
        let message = format!(
            "{} in the store's order: missing, although later entries were applied.",
            format_entry_range(from, to)
        );
        self.report_problem(AuditCheck::AppliedEntries, message);
    }

    fn check_page(&mut self, page: &[(u64, Entry)]) {
        for (global, entry) in page {
            self.advance_to(*global);
            if self
                .sealed
                .get(&entry.lane)
                .is_none_or(|first| entry.seq >= *first)
            {
                self.count_entry(entry);
            }
        }
    }

    fn count_entry(&mut self, entry: &Entry) {
        let chain = self.chains.entry(entry.lane).or_default();
        for broken in chain.verify_next(self.audit.store, entry) {
            let already_reported = self.gaps && matches!(broken, ChainFault::Missing { .. });
            if !already_reported {
                self.audit.report_chain_fault(
                    AuditCheck::AppliedEntries,
                    self.location,
                    entry.lane,
                    &broken,
                );
            }
        }
        let counted = self.tally.add_entry(entry, &self.keys);
        let is_sale = counted != TallyEffect::NoSale;
        if let TallyEffect::Duplicate(id) = counted {
            let message = format!("Receipt {id} is counted twice.");
            self.report_problem(AuditCheck::Receipts, message);
        }
        self.audit.seen.record(self.location, entry, is_sale);
    }

    /// Checks that the applied entries end where the store's own counters say they do.
    fn check_heads(&mut self, lanes: &[LaneRecord]) -> Result<()> {
        let counted = self.view.entry_count()?;
        if counted > self.last {
            self.report_gap(self.last + 1, counted);
        } else if counted < self.last {
            let message = format!(
                "There are {} applied entries, but the store has counted {counted}.",
                self.last
            );
            self.report_problem(AuditCheck::AppliedEntries, message);
        }

        for lane in lanes {
            let chain = self.chains.remove(&lane.lane).unwrap_or_default();
            self.audit
                .record_applied(self.location, lane.lane, chain.last_seq());
            self.audit
                .check_copy(self.location, Some(self.holder), lane.lane, &chain);
            let may_differ = self.gaps || chain.is_broken;
            if chain.head != lane.head && !may_differ {
                let message = format!(
                    "The applied entries of {} end with {}; the store's record of the lane says \
                     {}.",
                    self.audit.lane_name(lane.lane),
                    chain.last_seq(),
                    lane.head.next_seq.saturating_sub(1),
                );
                self.report_problem(AuditCheck::AppliedEntries, message);
            }
        }
        for lane in std::mem::take(&mut self.chains).into_keys() {
            let message = format!(
                "Entries of {} were applied, but it is not a lane of this store.",
                self.audit.lane_name(lane)
            );
            self.report_problem(AuditCheck::AppliedEntries, message);
        }
        Ok(())
    }

    fn check_totals(&mut self) -> Result<()> {
        if self.is_partial {
            return Ok(());
        }
        let stored = self.view.daily_totals()?;
        let stored = stored
            .into_iter()
            .map(|(day, lane, total)| ((day, lane), total.figures()))
            .collect();
        for message in mismatched_totals(self.audit, &stored, &self.tally.totals.figures()) {
            self.report_problem(AuditCheck::Totals, message);
        }
        self.audit
            .findings
            .record_checked(AuditCheck::Totals, stored.len() as u64);
        Ok(())
    }

    fn check_stock(&mut self) -> Result<()> {
        let mut counted = std::mem::take(&mut self.tally.stock_milli);
        let mut items_checked = 0;
        let mut value = 0_i64;
        for row in Rows::new(self.tables, Table::Stock) {
            let (key, _) = row?;
            let item = ItemId(String::from_utf8_lossy(&key).into_owned());
            let level = self.view.stock_level(&item)?;
            let stored = level.as_ref().map_or(0, |level| level.journaled_milli);
            self.check_item_stock(&item, stored, counted.remove(&item).unwrap_or(0));
            value = value.saturating_add(level.map_or(0, |it| it.stock.minor));
            items_checked += 1;
        }
        let days = self.view.stock_days()?.into_iter();
        let booked = days.fold(0_i64, |sum, (_, day)| {
            sum.saturating_add(day.inventory_change())
        });
        if booked != value {
            let message = format!(
                "The stock is worth {value}, but its daily changes add up to {booked} (in minor units)."
            );
            self.report_problem(AuditCheck::Stock, message);
        }
        for (item, stock_milli) in counted {
            self.check_item_stock(&item, 0, stock_milli);
        }
        self.audit
            .findings
            .record_checked(AuditCheck::Stock, items_checked);
        Ok(())
    }

    fn check_books(&mut self) -> Result<()> {
        let mut problems = self.view.check_invariants()?;
        // Missing or uncountable entries explain a difference, and are reported separately.
        if !self.gaps && !self.is_partial && self.tally.uncountable.is_empty() {
            problems.extend(mismatched_balances(self.view, &self.tally.totals)?);
        }
        for message in problems {
            self.report_problem(AuditCheck::Books, message);
        }
        let findings = &mut self.audit.findings;
        // The receipts themselves are wrong, so rebuilding the state would not help.
        for message in self
            .tally
            .books
            .take()
            .unwrap_or_default()
            .receipt_problems(self.view)?
        {
            findings.report_problem(AuditCheck::Books, self.location, message);
        }
        findings.record_checked(AuditCheck::Books, 1);
        Ok(())
    }

    fn check_reservations(&mut self) -> Result<()> {
        for (kind, sum) in self.view.reservation_totals()? {
            self.audit
                .findings
                .record_checked(AuditCheck::Reservations, 1);
            if !sum.is_balanced() {
                let message = format!(
                    "Reservations ({kind:?}): {} were granted, but {} spent, \
                     {} held, {} returned and {} reclaimed.",
                    sum.granted, sum.spent, sum.held, sum.returned, sum.reclaimed
                );
                self.report_problem(AuditCheck::Reservations, message);
            }
        }
        Ok(())
    }

    fn check_item_stock(&mut self, item: &ItemId, stored_milli: i64, counted_milli: i64) {
        if stored_milli != counted_milli && !self.is_partial {
            let message = format!(
                "Item {item}: the stored movements add up to {stored_milli}, but the journals to \
                 {counted_milli} (in thousandths of its unit)."
            );
            self.report_problem(AuditCheck::Stock, message);
        }
    }

    fn check_hash(&mut self, applied: &StateSummary) -> Result<()> {
        let stored = stored_hash(self.tables)?;
        let computed = compute_hash(self.tables)?;
        self.audit
            .findings
            .record_checked(AuditCheck::StateHashes, 1);
        let newest = applied.hashes.last_key_value();
        if stored != computed {
            self.report_problem(
                AuditCheck::StateHashes,
                format!(
                    "The rows hash to {computed}, but the stored hash is {stored}: a row \
                     was modified outside the store's rules."
                ),
            );
        } else if let Some((index, newest)) = newest
            && *newest != stored
        {
            self.report_problem(
                AuditCheck::StateHashes,
                format!(
                    "The hash recorded at log index {index} is {newest}, but the state's hash \
                 is {stored}."
                ),
            );
        }
        Ok(())
    }

    fn note_exceptions(&mut self) -> Result<()> {
        let mut exceptions = self.view.exception_list()?;
        exceptions.retain(|exception| exception.settled.is_none());
        let refused = exceptions
            .iter()
            .filter(|e| e.kind == ExceptionKind::BrokenChain)
            .count();
        let findings = &mut self.audit.findings;
        if !exceptions.is_empty() {
            findings.add_note(format!(
                "{}: {} exceptions are flagged for review, {refused} of them for rejected \
                 journals.",
                self.location,
                exceptions.len()
            ));
        }
        if self.tally.unreadable > 0 {
            findings.add_note(format!(
                "{}: {} entries are from a newer release or invalid, and are not included in any total.",
                self.location, self.tally.unreadable
            ));
        }
        for receipt in &self.tally.uncountable {
            findings.add_note(format!(
                "{}: receipt {receipt} cannot be added to its day's total.",
                self.location
            ));
        }
        Ok(())
    }
}

fn parse_global_seq(key: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(key.try_into().ok()?))
}
