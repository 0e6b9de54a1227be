//! Applies commands to the store's state.

use std::collections::{BTreeMap, btree_map};

use catalog::{
    BookVersion, Employee, Item, ItemCode, ItemId, PriceSince, Recall, Record, Settings,
};
use i18n::exception;
use model::{Event, FiscalEvent, LaneId, Receipt, SaleEvent, SessionEvent, StockEvent};

use crate::store::{
    BOOK_VERSION_KEY, ENTRY_COUNT_KEY, HQ_CURSOR_KEY, ITEM_COUNT_KEY, SETTINGS_KEY, STORE_KEY,
    counter, day_key, encode, row, salvaged_key,
};
use crate::{
    DayTotal, Entry, EntryError, Epoch, ExceptionKind, Fact, HashedTables, InvitationRecord,
    LaneRecord, Outcome, Proposal, StoreRecord, StoreView, Table, TableError, Tables,
};

/// The number of promotion files to keep, so that an open cart can still be priced with the version it
/// started with.
const PROMOTIONS_KEPT: usize = 16;

/// The Raft node id of the lane that created the store. Every later lane uses the log index of its admission
/// as its node id, which is always larger.
pub(crate) const FOUNDER_NODE: u64 = 1;

/// Applies the command at log position `index`. Fails only if the state cannot be read or written.
pub fn apply(
    tables: &mut dyn Tables,
    index: u64,
    command: &Proposal,
) -> Result<Outcome, TableError> {
    let mut hashed = HashedTables::new(tables)?;
    let outcome = Rules {
        tables: &mut hashed,
        index,
    }
    .apply(command)?;
    hashed.save_hash(index)?;
    Ok(outcome)
}

pub(crate) struct Rules<'a, 'b> {
    pub tables: &'a mut (dyn Tables + 'b),
    pub index: u64,
}

pub(crate) fn refused(reason: impl Into<String>) -> Result<Outcome, TableError> {
    Ok(Outcome::Refused {
        reason: reason.into(),
    })
}

impl Rules<'_, '_> {
    fn apply(&mut self, command: &Proposal) -> Result<Outcome, TableError> {
        match command {
            Proposal::CreateStore { .. } if self.store()?.is_some() => {
                refused("This store already exists.")
            }
            Proposal::CreateStore {
                store,
                name,
                lane,
                lane_name,
                peer,
                supports,
            } => {
                self.create_store(*store, name, *supports)?;
                self.admit(*lane, lane_name, peer, FOUNDER_NODE, 0)
            }
            Proposal::Ingest { entries } => self.ingest(entries),
            Proposal::Reference {
                author,
                at_ms,
                records,
            } => self.apply_reference((author, *at_ms), records),
            Proposal::Publish {
                number,
                after,
                records,
                skipped,
                at_ms,
                ..
            } => self.publish((*number, *after), *at_ms, records, skipped),
            Proposal::Invite {
                invitation,
                code_hash,
                expires_ms,
                ..
            } => self.invite(*invitation, *code_hash, *expires_ms),
            Proposal::Admit {
                invitation,
                lane,
                lane_name,
                peer,
                now_ms,
            } => self.admit_invited(*invitation, *lane, lane_name, peer, *now_ms),
            Proposal::Credential {
                holder, credential, ..
            } => self.set_credential(holder, credential.as_ref()),
            Proposal::HqCursor { cursor } => self.move_hq_cursor(*cursor),
            Proposal::Retire {
                lane,
                reason,
                by,
                now_ms,
            } => self.retire(*lane, reason, by, *now_ms),
            Proposal::Recover {
                epoch,
                survivor,
                by,
                now_ms,
            } => self.recover(*epoch, *survivor, by, *now_ms),
            Proposal::Claim {
                lane,
                entries,
                requests,
            } => self
                .ingest(entries)
                .and_then(|_| self.claim_shares(*lane, requests)),
            Proposal::Transfer { incoming, outgoing } => self.transfer(incoming, outgoing),
            Proposal::LaneUnreachable {
                lane,
                next_seq,
                leases_expired,
            } => self.report_unreachable(*lane, *next_seq, *leases_expired),
            Proposal::Settle {
                number,
                settlement,
                accept_published,
            } => self.settle(*number, settlement, *accept_published),
            Proposal::Fence {
                lane,
                active,
                fenced,
            } => self.fence(*lane, *active, *fenced),
        }
    }

    fn create_store(
        &mut self,
        store: model::StoreId,
        name: &str,
        cluster_version: u16,
    ) -> Result<(), TableError> {
        let record = StoreRecord {
            store,
            name: name.to_owned(),
            epoch: Epoch::FIRST.number,
            epoch_mark: Epoch::FIRST.mark,
            cluster_version,
        };
        self.put_row(Table::Meta, STORE_KEY, &record)
    }

    fn invite(
        &mut self,
        invitation: crate::InvitationId,
        code_hash: [u8; 32],
        expires_ms: u64,
    ) -> Result<Outcome, TableError> {
        let record = InvitationRecord {
            code_hash,
            expires_ms: expires_ms + failpoints::noise("clock-in-apply"),
            used_by: None,
        };
        self.put_row(Table::Invitation, &invitation.to_be_bytes(), &record)?;
        Ok(Outcome::Done)
    }

    fn move_hq_cursor(&mut self, cursor: u64) -> Result<Outcome, TableError> {
        let known = counter(self.tables, ENTRY_COUNT_KEY)?;
        let before = counter(self.tables, HQ_CURSOR_KEY)?;
        if cursor > known {
            return refused(
                "The head office cursor refers to an entry that this store does not have.",
            );
        }
        if cursor > before {
            self.put_row(Table::Meta, HQ_CURSOR_KEY, &cursor)?;
        }
        Ok(Outcome::Done)
    }

    pub(crate) fn put_row<T: serde::Serialize>(
        &mut self,
        table: Table,
        key: &[u8],
        value: &T,
    ) -> Result<(), TableError> {
        self.tables.set(table, key, Some(&encode(value)))
    }

    pub(crate) fn increment_counter(&mut self, key: &[u8]) -> Result<u64, TableError> {
        let next = counter(self.tables, key)? + 1;
        self.put_row(Table::Meta, key, &next)?;
        Ok(next)
    }

    pub(crate) fn store(&self) -> Result<Option<StoreRecord>, TableError> {
        StoreView::new(self.tables).store()
    }

    pub(crate) fn ingest(&mut self, entries: &[Entry]) -> Result<Outcome, TableError> {
        let Some(store) = self.store()? else {
            return refused("The store has not been created yet.");
        };
        let mut lanes: BTreeMap<LaneId, Option<LaneRecord>> = BTreeMap::new();
        for entry in entries {
            let known = match lanes.entry(entry.lane) {
                btree_map::Entry::Occupied(known) => known.into_mut(),
                btree_map::Entry::Vacant(new) => {
                    new.insert(StoreView::new(self.tables).lane(entry.lane)?)
                }
            };
            let Some(lane) = known else {
                continue;
            };
            // Apply only the next expected entry. Earlier entries are duplicates, and later entries will be
            // offered again.
            if entry.seq < lane.head.next_seq && failpoints::is("ingest-dedupe-off") {
                self.apply_entry(entry, lane)?;
            }
            if entry.seq != lane.head.next_seq {
                continue;
            }
            match entry.check_follows(store.store, &lane.head) {
                Ok(head) => {
                    lane.head = head;
                    self.settle_stranded(entry.lane, entry)?;
                    self.apply_entry(entry, lane)?;
                }
                Err(error) => self.refuse_entry(entry, &error)?,
            }
        }
        let mut next = BTreeMap::new();
        for (id, lane) in lanes {
            if let Some(lane) = lane {
                next.insert(id, lane.head.next_seq);
                self.put_row(Table::Lane, &id.0, &lane)?;
            }
        }
        self.review_suspected_overspends()?;
        Ok(Outcome::Ingested { next })
    }

    /// Raises an exception for an entry that breaks its hash chain, at most once per entry.
    fn refuse_entry(&mut self, entry: &Entry, error: &EntryError) -> Result<(), TableError> {
        let known = StoreView::new(self.tables).exception_list()?;
        let noted = known.iter().any(|e| {
            e.kind == ExceptionKind::BrokenChain
                && e.lane == Some(entry.lane)
                && e.seq == Some(entry.seq)
        });
        if noted {
            return Ok(());
        }
        let broken = exception::BrokenChain {
            lane: self.lane_number(entry.lane)?,
            reason: error,
        };
        self.raise_for_entry(ExceptionKind::BrokenChain, Some(entry), broken.note())
    }

    fn apply_entry(&mut self, entry: &Entry, lane: &mut LaneRecord) -> Result<(), TableError> {
        let global = self.increment_counter(ENTRY_COUNT_KEY)?;
        self.put_row(Table::Entry, &global.to_be_bytes(), entry)?;
        let cluster_version = StoreView::new(self.tables).cluster_version()?;
        let read = match entry.body() {
            Ok(body) if body.v > cluster_version => Err(format!(
                "it has version {}, but the cluster version is {cluster_version}",
                body.v
            )),
            read => read.map_err(|error| error.to_string()),
        };
        match read {
            Ok(body) => {
                match body.fact {
                    Fact::LaneStarted { supports, .. } => {
                        lane.closed = false;
                        lane.supports = supports;
                        self.put_row(Table::Lane, &lane.lane.0, lane)?;
                        self.raise_cluster_version()?;
                    }
                    Fact::LaneClosed => lane.closed = true,
                    Fact::Register { .. }
                    | Fact::ClockCorrected { .. }
                    | Fact::SharesReturned { .. }
                    | Fact::Audit { .. }
                    | Fact::SellingResumed { .. }
                    | Fact::Salvaged { .. } => {}
                }
                self.apply_fact(entry, global, &body.fact)
            }
            Err(reason) => {
                let lane = self.lane_number(entry.lane)?;
                let unreadable = exception::Unreadable { lane, reason }.note();
                self.raise_for_entry(ExceptionKind::UnreadableFact, Some(entry), unreadable)
            }
        }
    }

    fn apply_fact(&mut self, entry: &Entry, global: u64, fact: &Fact) -> Result<(), TableError> {
        match fact {
            Fact::Register { event, .. } => self.apply_event(entry, global, event),
            Fact::Salvaged { entry: original } => self.apply_salvaged(entry, original),
            Fact::ClockCorrected { machine_ms, now_ms } => {
                self.report_wrong_clock(entry, *machine_ms, *now_ms)
            }
            Fact::SharesReturned { shares } => self.return_shares(entry.lane, shares),
            Fact::LaneStarted { .. }
            | Fact::LaneClosed
            | Fact::Audit { .. }
            | Fact::SellingResumed { .. } => Ok(()),
        }
    }

    fn apply_event(&mut self, entry: &Entry, global: u64, event: &Event) -> Result<(), TableError> {
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.record_sale(entry, receipt)?;
                self.apply_receipt(entry, global, receipt)?;
                self.check_offers(entry, receipt)?;
                self.track_serials(entry, receipt)?;
            }
            Event::Stock(StockEvent::StockMoved { item, .. }) => {
                self.clear_last_unit(item)?;
                self.move_stock(&event.stock_moves())?;
            }
            Event::Fiscal(FiscalEvent::Signing { event: signing, .. }) => {
                self.record_signature(global, signing)?
            }
            Event::Session(SessionEvent::SignInFailed { employee, at }) => {
                self.record_wrong_pin(entry, employee, *at)?
            }
            _ => {}
        }
        self.apply_card_event(entry, event)?;
        self.apply_customer_event(entry, event)?;
        self.apply_day_event(entry, event)?;
        self.track_open_sale(entry, global, event)
    }

    /// Raises one exception for a receipt issued by a cloned lane, even if several lanes salvaged the
    /// receipt.
    ///
    /// The receipt is excluded from all totals. The original lane has probably used the same receipt number,
    /// and the cash in the clone's drawer has to be counted manually.
    fn apply_salvaged(&mut self, entry: &Entry, original: &Entry) -> Result<(), TableError> {
        let key = salvaged_key(original.hash());
        if self.tables.get(Table::Meta, &key)?.is_some() {
            return Ok(());
        }
        self.put_row(Table::Meta, &key, &entry.lane)?;
        let receipt = match original.body().map(|body| body.fact) {
            Ok(Fact::Register {
                event: Event::Sale(SaleEvent::Completed { receipt, .. }),
                ..
            }) => receipt,
            _ => return Ok(()),
        };
        let lane = StoreView::new(self.tables).lane(original.lane)?;
        let lane = lane.map_or_else(
            || original.lane.short(),
            |lane| format!("{} ({})", lane.number, lane.name),
        );
        let sold = exception::SoldOnCopy {
            receipt: &receipt.id,
            total: receipt.totals.total,
            lane,
        };
        self.raise_for_entry(ExceptionKind::SoldOnClone, Some(entry), sold.note())
    }

    fn record_sale(&mut self, entry: &Entry, receipt: &Receipt) -> Result<(), TableError> {
        let key = day_key(&receipt.day, entry.lane);
        let mut total = row::<DayTotal>(self.tables, Table::Total, &key)?
            .unwrap_or_else(|| DayTotal::zero(receipt.totals.total.currency()));
        match total.add_receipt(receipt) {
            Ok(()) => self.put_row(Table::Total, &key, &total)?,
            Err(reason) => {
                let uncounted = exception::NotCounted {
                    receipt: &receipt.id,
                    lane: self.lane_number(entry.lane)?,
                    day: &receipt.day,
                    reason,
                };
                self.raise_for_entry(ExceptionKind::NotCounted, Some(entry), uncounted.note())?;
            }
        }
        let skipped = usize::from(failpoints::is("stock-skips-a-line"));
        for line in receipt.lines.iter().skip(skipped) {
            self.deduct_sold_stock(entry, receipt, line)?;
        }
        Ok(())
    }

    fn apply_reference(
        &mut self,
        by: (&str, u64),
        records: &[Record],
    ) -> Result<Outcome, TableError> {
        if let Some(reason) = self.refusal_reason(records)? {
            return refused(reason);
        }
        let version = BookVersion(self.increment_counter(BOOK_VERSION_KEY)?);
        self.record_local_version(version, by, records)?;
        // Update the item count once at the end, because an import adds hundreds of items in one change.
        let mut new_items = 0;
        for record in records {
            match record {
                Record::Item(item) => new_items += self.upsert_item(item, version)?,
                other => self.apply_record(other, version)?,
            }
        }
        self.count_items(new_items)?;
        Ok(Outcome::Changed { version })
    }

    pub(crate) fn apply_record(
        &mut self,
        record: &Record,
        version: BookVersion,
    ) -> Result<(), TableError> {
        match record {
            Record::Item(item) => self
                .upsert_item(item, version)
                .and_then(|new| self.count_items(new)),
            Record::Department(d) => self.put_row(Table::Department, d.id.0.as_bytes(), d),
            Record::Tax(tax) => self.put_row(Table::Tax, tax.id.0.as_bytes(), tax),
            Record::Employee(e) => self.put_row(Table::Employee, e.id.0.as_bytes(), e),
            Record::Customer(customer) => self.import_customer(customer),
            Record::Promotions(text) => self.set_promotions(text, version),
            Record::Stock { item, milli } => self.import_stock(item, *milli),
            // These variants never reach the log. Parsing them depends on the release, so the proposing lane
            // converts them to full records first.
            Record::Row(_) | Record::SettingsPatch(_) => Ok(()),
            Record::Recall(recall) => self.apply_recall(recall),
            Record::Settings(settings) => self.put_row(Table::Settings, SETTINGS_KEY, settings),
        }
    }

    /// Returns the reason these records cannot be applied together, if there is one.
    pub(crate) fn refusal_reason(&self, records: &[Record]) -> Result<Option<String>, TableError> {
        Ok(self
            .mixed_currency_refusal(records)?
            .or(StoreView::new(self.tables).last_manager_refusal(records)?))
    }

    /// Rejects records that would give the store two currencies, because a lane cannot add amounts in
    /// different currencies.
    fn mixed_currency_refusal(&self, records: &[Record]) -> Result<Option<String>, TableError> {
        let settings: Option<Settings> = row(self.tables, Table::Settings, SETTINGS_KEY)?;
        let mut currency = settings.unwrap_or_default().currency;
        // Promotions also tie the store to its currency, because they contain amounts.
        let mut priced = counter(self.tables, ITEM_COUNT_KEY)? > 0
            || !self.tables.scan(Table::Promotions, &[], 1)?.is_empty();
        for record in records {
            match record {
                Record::Settings(settings) if priced && settings.currency != currency => {
                    return Ok(Some(format!(
                        "The store's prices are in {currency}. Its currency can be changed only \
                         before the first item or promotion is imported."
                    )));
                }
                Record::Settings(settings) => currency = settings.currency,
                Record::Item(item) => {
                    let amounts = [Some(item.price), item.deposit, item.selling.floor];
                    let other = amounts
                        .into_iter()
                        .flatten()
                        .find(|amount| amount.currency() != currency);
                    if let Some(other) = other {
                        return Ok(Some(format!(
                            "Item {} is priced in {}, and the store's currency is {currency}. \
                             Import its prices in {currency}.",
                            item.id,
                            other.currency()
                        )));
                    }
                    priced = true;
                }
                Record::Promotions(_) => priced = true,
                _ => {}
            }
        }
        Ok(None)
    }

    fn apply_recall(&mut self, recall: &Recall) -> Result<(), TableError> {
        let key = recall.item.0.as_bytes();
        if recall.all_lots || !recall.lots.is_empty() {
            self.put_row(Table::Recall, key, recall)
        } else {
            self.tables.set(Table::Recall, key, None)
        }
    }

    fn count_items(&mut self, new: u64) -> Result<(), TableError> {
        match new {
            0 => Ok(()),
            new => self.put_row(
                Table::Meta,
                ITEM_COUNT_KEY,
                &(counter(self.tables, ITEM_COUNT_KEY)? + new),
            ),
        }
    }

    /// Inserts or updates an item. Returns 1 if the item is new, otherwise 0.
    fn upsert_item(&mut self, new: &Item, version: BookVersion) -> Result<u64, TableError> {
        let key = new.id.0.as_bytes();
        let old: Option<Item> = row(self.tables, Table::Item, key)?;
        let mut item = new.clone();
        item.earlier_prices.clear();
        item.price_since = version;
        item.price_since.0 += failpoints::noise("unordered-map-in-apply");
        if let Some(old) = &old {
            item.price_since = old.price_since;
            item.earlier_prices = old.earlier_prices.clone();
            if old.price != new.price {
                item.price_since = version;
                let replaced = PriceSince {
                    since: old.price_since,
                    price: old.price,
                };
                item.earlier_prices.insert(0, replaced);
                item.earlier_prices.truncate(Item::EARLIER_PRICES_MAX);
            }
            for code in old.codes.iter().filter(|code| !new.codes.contains(code)) {
                self.free_code(code, &old.id)?;
            }
        }
        for code in &new.codes {
            self.claim_code(code, &new.id)?;
        }
        self.put_row(Table::Item, key, &item)?;
        Ok(old.is_none().into())
    }

    fn free_code(&mut self, code: &ItemCode, item: &ItemId) -> Result<(), TableError> {
        let key = code.key();
        let holder: Option<ItemId> = row(self.tables, Table::Code, key.as_bytes())?;
        if holder.as_ref() == Some(item) {
            self.tables.set(Table::Code, key.as_bytes(), None)?;
        }
        Ok(())
    }

    fn claim_code(&mut self, code: &ItemCode, item: &ItemId) -> Result<(), TableError> {
        let key = code.key();
        let holder: Option<ItemId> = row(self.tables, Table::Code, key.as_bytes())?;
        match holder {
            Some(holder) if holder == *item => return Ok(()),
            Some(before) => {
                // Remove the code from the item that had it before. Otherwise, the next update to that item
                // would claim the code again.
                if let Some(mut old) = row::<Item>(self.tables, Table::Item, before.0.as_bytes())? {
                    old.codes.retain(|own| own != code);
                    self.put_row(Table::Item, before.0.as_bytes(), &old)?;
                }
                let code = &key;
                let moved = exception::CodeMoved { code, before, item }.note();
                self.raise_for_entry(ExceptionKind::CodeMoved, None, moved)?;
            }
            None => {}
        }
        self.put_row(Table::Code, key.as_bytes(), item)
    }

    fn set_promotions(&mut self, text: &str, version: BookVersion) -> Result<(), TableError> {
        self.put_row(Table::Promotions, &version.0.to_be_bytes(), &text)?;
        let rows = self
            .tables
            .scan(Table::Promotions, &[], 2 * PROMOTIONS_KEPT)?;
        let surplus = rows.len().saturating_sub(PROMOTIONS_KEPT);
        for (key, _) in rows.into_iter().take(surplus) {
            self.tables.set(Table::Promotions, &key, None)?;
        }
        Ok(())
    }
}

impl StoreView<'_> {
    /// Returns a refusal reason if these records would remove the last manager. In a store without a manager,
    /// anyone can make changes.
    pub fn last_manager_refusal(&self, records: &[Record]) -> Result<Option<String>, TableError> {
        let changed = BTreeMap::from_iter(records.iter().filter_map(|record| match record {
            Record::Employee(one) => Some((&one.id, one.is_active_manager())),
            _ => None,
        }));
        if changed.is_empty() || changed.values().any(|manages| *manages) {
            return Ok(None);
        }
        let mut managers = self.employees()?;
        managers.retain(Employee::is_active_manager);
        let is_last =
            !managers.is_empty() && managers.iter().all(|one| changed.contains_key(&one.id));
        Ok(is_last.then(|| {
            "This would remove the store's last manager. Make someone else a manager first."
                .to_owned()
        }))
    }
}
