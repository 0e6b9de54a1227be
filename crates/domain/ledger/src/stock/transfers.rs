//! This store's copies of its transfers, and the list of the chain's other stores.
//!
//! Shipping takes stock out at the sender's cost. Receiving takes in everything that was shipped at the same
//! cost, and writes off what did not arrive. The chain's transfers out therefore equal its transfers in plus the
//! items in transit. If the sender's cost is corrected, the transfer gets the new one, and the receiver follows.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{ItemId, Reference};
use i18n::{Note, exception};
use model::{
    BusinessDay, ChainStore, CostEntry, StockTransfer, StockTransferDifference, StockTransferLine,
    StockTransferStage, StoreId, format_milli,
};
use money::{InvalidData, UnitCost};
use serde::{Deserialize, Serialize};

use super::position::{Cause, Movement, Place, Stamp};
use super::value::{Books, CostChange};
use crate::log::apply::Rules;
use crate::reference::publish::summarize;
use crate::state::store::{decode, encode};
use crate::{Entry, ExceptionKind, Hlc, Result, Rows, Settlement, StoreView, Table, short_digest};

/// The maximum number of differences that an exception lists.
const DIFFERENCES_SHOWN: usize = 10;

/// Head office's information about other stores. A lane journals it, so that every lane has it offline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockNews {
    /// The names of new and renamed stores, and `None` for stores that have left the chain.
    pub stores: BTreeMap<StoreId, Option<String>>,
    /// Transfers with a step that another store or head office has taken.
    pub transfers: Vec<StockTransfer>,
}

impl StockNews {
    pub(crate) fn validate(&self) -> Result<(), InvalidData> {
        self.transfers.iter().try_for_each(StockTransfer::validate)
    }
}

/// A lane's shipment or receipt.
#[derive(Serialize, Deserialize)]
struct OwnStep {
    stamp: Stamp,
    day: BusinessDay,
    /// The document as it was then.
    transfer: StockTransfer,
}

/// Returns a number that changes with any part of a transfer or another document.
pub fn row_digest(document: &impl Serialize) -> u64 {
    short_digest(&encode(document))
}

/// A row of [`Table::StockTransfer`].
#[derive(Serialize, Deserialize)]
struct TransferRecord {
    transfer: StockTransfer,
    own_step: Option<OwnStep>,
    /// The exception that announced the transfer to this store.
    notice: Option<u64>,
    is_difference_reported: bool,
    /// The time of the latest news from head office. Older news may have outdated costs.
    news: Hlc,
}

impl OwnStep {
    fn movements(&self) -> Vec<Movement<'_>> {
        let movements = self.transfer.moves().into_iter().map(|moved| {
            let place = Place::new(moved.item, moved.lot);
            Movement::new(place, self.stamp, moved.milli, Cause::Entered, self.day)
        });
        movements.collect()
    }

    /// Books the step's movements, after `amend` has seen each.
    fn book(&self, books: &mut Books, amend: fn(&mut CostEntry)) {
        for (part, moved) in (0..).zip(self.transfer.moves()) {
            let mut entry = moved.cost_entry(&self.transfer.number, self.day);
            amend(&mut entry);
            books.change(moved.item, (self.stamp, part), CostChange::Put(entry));
        }
    }
}

impl TransferRecord {
    /// Books this store's step at the sender's latest costs.
    fn book_own_step(&mut self, books: &mut Books) {
        if let Some(step) = &mut self.own_step {
            step.transfer.take_costs(self.transfer.shipped_lines());
            step.book(books, |_| {});
        }
    }
}

impl StoreView<'_> {
    /// Returns the chain's other stores, ordered by name.
    pub fn other_stores(&self) -> Result<Vec<ChainStore>> {
        let mut stores: Vec<ChainStore> = self.list_rows(Table::ChainStore)?;
        stores.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(stores)
    }

    fn transfer_record(&self, number: &str) -> Result<Option<TransferRecord>> {
        self.row(Table::StockTransfer, number)
    }

    pub fn stock_transfer(&self, number: &str) -> Result<Option<StockTransfer>> {
        Ok(self.transfer_record(number)?.map(|record| record.transfer))
    }

    /// Returns the [`row_digest`] of up to `limit` transfers whose numbers come after `after`.
    pub fn stock_transfer_digests(
        &self,
        after: &str,
        limit: usize,
    ) -> Result<BTreeMap<String, u64>> {
        let from = [after.as_bytes(), &[0]].concat();
        let rows = self.tables.scan(Table::StockTransferDigest, &from, limit)?;
        let digests = rows
            .iter()
            .map(|(key, value)| Ok((String::from_utf8_lossy(key).into_owned(), decode(value)?)));
        digests.collect()
    }

    /// Returns each item that this store has ever shipped, with the name of each receiver. This reads all transfers.
    pub fn shipped_items(&self) -> Result<BTreeSet<(ItemId, String)>> {
        let own = self.store()?.map(|it| it.store);

        let mut shipped = BTreeSet::new();
        for row in Rows::new(self.tables, Table::StockTransfer) {
            let TransferRecord { transfer, .. } = decode(&row?.1)?;
            if Some(transfer.from.store) == own {
                let lines = transfer.shipped_lines().iter();
                shipped.extend(lines.map(|line| (line.item.clone(), transfer.to.name.clone())));
            }
        }
        Ok(shipped)
    }

    /// Returns up to `limit` transfers that are requested or in transit.
    pub fn open_stock_transfers(&self, limit: usize) -> Result<Vec<StockTransfer>> {
        let mut open = Vec::new();
        for (key, _) in self.tables.scan(Table::OpenStockTransfer, &[], limit)? {
            open.extend(self.stock_transfer(&String::from_utf8_lossy(&key))?);
        }
        Ok(open)
    }
}

/// Points out that a store would take shipped goods for others, sell them to younger buyers, or be unable to scan them.
/// An item that it lacks arrives as the sender has it.
fn compare_with_sender(line: &StockTransferLine, store: &dyn Reference) -> Vec<Note> {
    let Some(own) = store.current_item(&line.item) else {
        return Vec::new();
    };
    let name = &own.description;

    // A merged item keeps the name under which it has arrived.
    let is_known = |theirs: &String| {
        own.is_named_like(theirs)
            || store
                .item(&line.item)
                .is_some_and(|it| it.is_named_like(theirs))
    };
    let other_name = line.description.as_ref().filter(|it| !is_known(it));
    let renamed = other_name.map(|theirs| exception::NameElsewhere { name, theirs }.note());

    let higher_age = line.age_min.filter(|years| own.age_min < Some(*years));
    let age = higher_age.map(|years| exception::AgeElsewhere { name, years }.note());

    let unknown = line
        .barcodes
        .iter()
        .filter(|code| store.item_by_code(code).is_none());
    let barcodes = unknown.map(|code| {
        let code = code.to_printed();
        exception::BarcodeElsewhere { name, code }.note()
    });

    renamed.into_iter().chain(age).chain(barcodes).collect()
}

impl Rules<'_> {
    /// Returns this store's id and its record of a transfer, or `None` if the transfer is not this store's.
    fn own_transfer(&self, copy: &StockTransfer) -> Result<Option<(StoreId, TransferRecord)>> {
        let known = self.view().transfer_record(&copy.number)?;
        let record = known.unwrap_or_else(|| TransferRecord {
            transfer: copy.without_steps(),
            own_step: None,
            notice: None,
            is_difference_reported: false,
            news: Hlc::default(),
        });
        let own = self.store()?.map(|store| store.store);
        let own = own.filter(|own| copy.partner_of(*own).is_some());
        Ok(own.map(|own| (own, record)))
    }

    pub fn apply_stock_news(&mut self, hlc: Hlc, news: &StockNews) -> Result<()> {
        for (store, name) in &news.stores {
            match name.clone() {
                Some(name) => {
                    let known = ChainStore {
                        store: *store,
                        name,
                    };
                    self.put_row(Table::ChainStore, store.0, &known)?;
                }
                None => self.remove_row(Table::ChainStore, store.0)?,
            }
        }

        let mut books = self.open_books(model::LocalTime::utc(hlc.wall_ms));
        for copy in &news.transfers {
            if let Some((own, mut record)) = self.own_transfer(copy)?
                && let Some(partner) = copy.partner_of(own)
                && record.news <= hlc
            {
                record.news = hlc;
                if self.merge_partners_steps(&mut record.transfer, copy, partner.store)? {
                    self.announce_transfer(own, &mut record)?;
                    record.book_own_step(&mut books);
                }
                self.save_transfer(record)?;
            }
        }
        self.close_books(books)
    }

    /// Gives a line that this store has shipped the cost that its units now have.
    pub(super) fn restate_shipment(
        &mut self,
        number: &str,
        line: u32,
        cost: Option<UnitCost>,
    ) -> Result<()> {
        if let Some(mut record) = self.view().transfer_record(number)?
            && let Some(shipped) = &mut record.transfer.shipped
            && let Some(line) = shipped.lines.get_mut(line as usize)
            && line.cost != cost
        {
            line.cost = cost;
            self.save_transfer(record)?;
        }
        Ok(())
    }

    /// Adds the steps that `partner` has taken, and returns whether any is new. Raises an exception if a new shipment has
    /// goods that this store cannot sell as their sender does.
    fn merge_partners_steps(
        &mut self,
        known: &mut StockTransfer,
        copy: &StockTransfer,
        partner: StoreId,
    ) -> Result<bool> {
        let earlier = known.shipped_lines().to_vec();
        let is_new = known.merge(copy, partner);
        if known.shipped_lines() == earlier {
            return Ok(is_new);
        }

        // A delivery note may have come first, and says less than head office's copy.
        let store = self.view();
        let [told, mut notes] = [&earlier[..], known.shipped_lines()].map(|lines| {
            Vec::from_iter(
                lines
                    .iter()
                    .flat_map(|line| compare_with_sender(line, &store)),
            )
        });
        notes.retain(|it| !told.contains(it));
        store.check_read_errors()?;

        if let Some(message) = summarize(notes.into_iter()) {
            self.raise_for_store(ExceptionKind::CodeMoved, message)?;
        }
        Ok(is_new)
    }

    /// Raises an exception if a transfer now waits for this store, or if its request was declined.
    fn announce_transfer(&mut self, own: StoreId, record: &mut TransferRecord) -> Result<()> {
        let StockTransfer {
            number, from, to, ..
        } = &record.transfer;

        let message = match record.transfer.stage() {
            _ if record.notice.is_some() => return Ok(()),
            StockTransferStage::Requested if from.store == own => {
                let store = &to.name;
                exception::TransferRequested { number, store }.note()
            }
            StockTransferStage::Shipped if to.store == own => {
                let store = &from.name;
                exception::TransferShipped { number, store }.note()
            }
            StockTransferStage::Declined if to.store == own => {
                let store = &from.name;
                exception::TransferDeclined { number, store }.note()
            }
            _ => return Ok(()),
        };

        let kind = ExceptionKind::TransferWaiting;
        record.notice = Some(self.raise_exception(kind, None, None, message)?);
        Ok(())
    }

    /// Applies a step that one of this store's lanes has taken. If two lanes ship or receive the same transfer
    /// while they cannot reach each other, only the earlier step counts.
    pub(super) fn record_transfer(
        &mut self,
        entry: &Entry,
        stamp: Stamp,
        copy: &StockTransfer,
        books: &mut Books,
    ) -> Result<()> {
        let mut step = OwnStep {
            stamp,
            day: books.day,
            transfer: copy.clone(),
        };
        for movement in step.movements() {
            self.clear_last_unit(movement.place.item)?;
            self.move_stock(&movement, books)?;
        }
        step.book(books, |_| {});

        let Some((own, mut record)) = self.own_transfer(copy)? else {
            return Ok(());
        };
        if copy.stage() == StockTransferStage::Requested {
            record.transfer.merge(copy, own);
            return self.save_transfer(record);
        }

        if let Some(mut other) = record.own_step.take() {
            if other.stamp < step.stamp {
                std::mem::swap(&mut other, &mut step);
            }
            for movement in other.movements() {
                self.move_stock(&movement.reversed(), books)?;
            }
            other.book(books, CostEntry::cancel);

            let number = &copy.number;
            let message = exception::TransferRepeated { number }.note();
            self.raise_for_entry(ExceptionKind::TransferDiffers, entry, message)?;
        }

        if record.transfer.shipped.is_none() {
            // A shipment that is known only from its delivery note.
            self.merge_partners_steps(&mut record.transfer, &step.transfer, copy.from.store)?;
        }
        record.transfer.merge(&step.transfer, own);
        record.own_step = Some(step);
        record.book_own_step(books);

        if let Some(notice) = record.notice {
            let settlement = Settlement::by_rule(books.at, "The transfer was recorded.");
            self.record_settlement(notice, &settlement)?;
        }

        self.save_transfer(record)
    }

    /// Saves a transfer, and raises one exception if what arrived differs from what was shipped.
    fn save_transfer(&mut self, mut record: TransferRecord) -> Result<()> {
        let transfer = &record.transfer;
        let differences = transfer.differences();
        if !differences.is_empty() && !record.is_difference_reported {
            let describe = |one: &StockTransferDifference<'_>| {
                let lot = one.lot.map_or(String::new(), |lot| format!(" ({lot})"));
                let received = format_milli(one.received_milli);
                let shipped = format_milli(one.shipped_milli);
                format!("{}{lot}: {received}/{shipped}", one.item)
            };
            let mut lines =
                Vec::from_iter(differences.iter().take(DIFFERENCES_SHOWN).map(describe));
            if differences.len() > DIFFERENCES_SHOWN {
                lines.push("…".to_owned());
            }

            let message = exception::TransferDiffers {
                number: &transfer.number,
                from: &transfer.from.name,
                to: &transfer.to.name,
                lines: lines.join("; "),
            };
            self.raise_for_store(ExceptionKind::TransferDiffers, message.note())?;
            record.is_difference_reported = true;
        }

        let key = transfer.number.as_bytes();
        let open = transfer.is_open().then_some([1].as_slice());
        self.tables.set(Table::OpenStockTransfer, key, open)?;
        self.put_row(Table::StockTransferDigest, key, &row_digest(transfer))?;
        self.put_row(Table::StockTransfer, key, &record)
    }
}
