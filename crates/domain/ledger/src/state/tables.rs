//! The replicated state as ordered key-value tables, and the hash over all of them.
//!
//! The ledger's rules read and write through [`Tables`]. The `storage` crate implements it with SQLite, and
//! tests use a `BTreeMap`. Every write goes through [`HashedTables`], which maintains a running hash of the
//! whole state. If two lanes have different hashes at the same applied index, one of them is wrong.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;

use crate::Result;
use strum::VariantArray;

/// An error reading or writing a table. It is never caused by the command being applied.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the store's state cannot be {action}: {reason}")]
pub struct TableError {
    pub action: &'static str,
    pub reason: String,
}

impl TableError {
    pub fn unreadable(reason: impl ToString) -> TableError {
        TableError {
            action: "read",
            reason: reason.to_string(),
        }
    }
}

/// The tables of the replicated state. The discriminants are part of the snapshot format and must never be
/// reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, VariantArray)]
#[repr(u8)]
pub enum Table {
    /// Single values, such as the store record, counters and the state hash.
    Meta = 1,
    /// Every applied journal entry that is not sealed, by global sequence (big-endian u64).
    Entry = 2,
    /// Lanes by id.
    Lane = 3,
    Item = 4,
    /// The items that claim a code, by code key.
    Code = 5,
    Department = 6,
    Tax = 7,
    Employee = 8,
    /// The customer directory, by number. It is not part of the committed state. See [`crate::CustomerRecord`].
    Customer = 9,
    /// Promotion records by id, including removed ones.
    Promotions = 10,
    Settings = 11,
    /// The stock and average cost of each item, by item id.
    Stock = 12,
    /// Sums of postings by business day and lane.
    Total = 13,
    /// Exceptions by number (big-endian u64).
    Exception = 14,
    /// Open and used invitations.
    Invitation = 15,
    /// The last `HASHES_KEPT` state hashes, by applied index (big-endian u64). This table is not hashed.
    HashAt = 16,
    /// Product recalls by item id.
    Recall = 17,
    /// Suspended sales by ticket.
    Suspended = 18,
    /// Report tallies by business day and lane.
    Tally = 19,
    /// Business day state by lane.
    LaneDay = 20,
    /// Receipts by number, with their entries and returned quantities. A sealed receipt has a row only if
    /// something happened to it later, such as a return.
    Receipt = 21,
    /// The balances of limited accounts, by [`model::Account::balance_key`].
    Credit = 22,
    /// The receipt on which each single-use coupon or voucher was used. Vouchers are keyed by
    /// [`model::voucher_key`].
    Coupon = 23,
    /// Purchase history by customer.
    History = 24,
    /// Units bought, by customer and item.
    Bought = 25,
    /// Redemption counts of limited promotions, by promotion and optionally by customer.
    Redemptions = 26,
    /// Metadata by customer: merges, erasures, and the last write to each field.
    CustomerMetadata = 27,
    /// Refunds without a receipt and cashiers' unverified value in minor units, by business day and person.
    Unreceipted = 28,
    /// The stock of lot-tracked items, by item id and lot.
    Lot = 29,
    /// An index of the unsealed receipts by customer, newest first.
    Purchase = 30,
    /// Offline card payments that the acquirer has not approved, by merchant reference.
    OfflineCard = 31,
    /// Records of business days that were closed for the whole store, keyed by day.
    StoreDay = 32,
    /// Escrow holdings, keyed by the limited resource that is held.
    Escrow = 33,
    /// The open sale of each lane.
    OpenSale = 34,
    /// The account of each sale that was taken over, or that has paid a card back.
    Contest = 35,
    /// The receipt of each sale. Consecutive sealed sales share a row.
    Finished = 36,
    /// Serial-numbered units.
    Serial = 37,
    /// Balances transferred to and from other stores.
    Transfer = 39,
    /// Barcodes that were sold as custom amounts, by code.
    UnknownCode = 45,
    /// Single values about reference data, such as the price book version and the credentials.
    Book = 50,
    /// The revisions of each record's fields and the earlier prices of items, by table and key.
    RecordHistory = 51,
    /// The parts of change sets that have not taken effect yet, by lane and sequence number.
    ChangePart = 53,
    /// An index of the unsealed receipts, newest first.
    ReceiptList = 70,
    /// Customer numbers in the order in which their purchase history last changed, by position.
    HistoryChange = 85,
    /// Each customer's position in [`Table::HistoryChange`].
    HistoryPosition = 86,
    /// The concerns about customers that have raised an exception.
    CustomerFlag = 87,
    /// The invoices and credit notes of each receipt, by receipt number.
    Invoice = 90,
    /// The receipts that each receipt takes goods back from, or whose returns take goods back from it.
    ReturnLinks = 91,
    /// The payments on suspended sales in minor units, by ticket. A balance of zero has no row.
    Prepaid = 100,
    /// The receipts of other stores that this store has to send back, by local id.
    Borrowed = 110,
    /// The postings of transfers between stores, by business day.
    TransferDay = 111,
    /// The imported opening balances in minor units or points, by balance key, and the lane that imports them.
    OpeningBalance = 135,
    /// Summaries of change sets, by lane and newest first.
    ChangeLog = 140,
    /// The changes to employees, badges and tokens, by lane and sequence number.
    AccessLog = 141,
    /// The photos of items, by item id.
    Photo = 170,
    /// The label on each item's shelf, by item id.
    Label = 220,
    /// The items that have no barcode of their own, by in-store code.
    InStoreCode = 221,
    /// The labels that were printed with a barcode of their own, by that code.
    PrintedLabel = 222,
    /// The money that waiting labels have cost, by day and item.
    WaitCost = 223,
    /// The latest counts of each item and lot.
    StockCounts = 120,
    /// A ring of pages with the recent movements of each item and lot.
    StockHistory = 121,
    /// The items and lots that need a recount.
    Recount = 122,
    /// The changes in the value of stock, by business day.
    StockDay = 123,
    /// Transfers of stock to and from other stores, by number.
    StockTransfer = 124,
    /// The numbers of the transfers that are requested or in transit.
    OpenStockTransfer = 125,
    /// The chain's other stores, by id.
    ChainStore = 126,
    /// The digest of each transfer, by number. They show what has changed without decoding the transfers.
    StockTransferDigest = 127,
    /// The full pages of each item's movements and their values.
    StockCosts = 210,
    /// The deliveries, adjustments and returns to suppliers, by document.
    StockMovement = 211,
    /// The counts, deliveries and transfers that were entered in the back office, and their lines.
    Worksheet = 128,
    /// The ids of the back office's submitted forms, other than those that made change sets.
    Form = 160,
    /// The back office's change sets by form, the records that they replaced, and cancellations.
    Undo = 161,
    /// Sealed segments, by lane and last sequence number.
    Segment = 180,
    /// The segments of runs of sealed receipts, by lane number and last receipt number.
    SealedNumbers = 181,
    /// The segments with receipts of each business day, newest first.
    SealedDay = 182,
    /// The numbers of each customer's sealed receipts, in one row for about half a year.
    SealedPurchases = 183,
    /// The reviews that wait for a sealed receipt, by its number.
    Review = 184,
    /// One row, `total`: the [`model::OfflineExposure`] of [`Table::OfflineCard`].
    OfflineCardTotal = 190,
    /// The losses from offline card payments that have not been posted yet, by merchant reference.
    DueWriteOff = 191,
    /// The offline card payments that the acquirer will not try again, by merchant reference.
    FinalOfflineCard = 192,
    /// The balances that were opened after a restore, which no lost sale can have spent.
    OpenedSinceRestore = 195,
}

impl Table {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    /// Returns whether only change sets write to this table. Lanes read such a table through a
    /// [`crate::TentativeBook`].
    pub fn is_reference(self) -> bool {
        matches!(
            self,
            Table::Item
                | Table::Code
                | Table::Department
                | Table::Tax
                | Table::Employee
                | Table::Promotions
                | Table::Settings
                | Table::Recall
                | Table::Photo
                | Table::Label
                | Table::InStoreCode
                | Table::Book
                | Table::RecordHistory
                | Table::Undo
                | Table::AccessLog
        )
    }

    /// Returns whether lanes read this table from the committed state rather than the tentative one. This
    /// applies to reservations and other data that take effect only once they are committed.
    pub fn is_committed_only(self) -> bool {
        matches!(
            self,
            Table::Meta
                | Table::Exception
                | Table::Invitation
                | Table::ChangeLog
                | Table::Escrow
                | Table::Contest
                | Table::Transfer
                | Table::TransferDay
                | Table::Segment
                | Table::SealedNumbers
                | Table::SealedDay
                | Table::HashAt
        )
    }
}

/// One row of a table: key and value.
pub type Row = (Vec<u8>, Vec<u8>);

/// A set of ordered key-value tables.
pub trait Tables {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>>;
    /// Writes a value, or removes the key if `value` is `None`. Read-only tables keep this default, which fails.
    fn set(&mut self, _table: Table, _key: &[u8], _value: Option<&[u8]>) -> Result<()> {
        Err(TableError {
            action: "written",
            reason: "it is opened for reading only".to_owned(),
        })
    }
    /// Returns up to `limit` rows whose keys are at least `from`, in key order.
    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>>;
}

/// The sizes of the first and the largest page that [`Rows`] reads. Pages double, so a short range costs little.
const FIRST_PAGE_ROWS: usize = 8;
const PAGE_ROWS_MAX: usize = 1024;

/// The rows of a table in key order.
pub struct Rows<'a> {
    tables: &'a dyn Tables,
    table: Table,
    prefix: &'a [u8],
    page: std::vec::IntoIter<Row>,
    page_rows: usize,
    /// The key at which the next page starts, or `None` after the last page.
    from: Option<Vec<u8>>,
}

impl<'a> Rows<'a> {
    pub fn new(tables: &'a dyn Tables, table: Table) -> Self {
        Rows::with_prefix(tables, table, &[])
    }

    /// Returns the rows whose keys start with `prefix`.
    pub fn with_prefix(tables: &'a dyn Tables, table: Table, prefix: &'a [u8]) -> Self {
        Rows {
            tables,
            table,
            prefix,
            page: Default::default(),
            page_rows: FIRST_PAGE_ROWS,
            from: Some(prefix.to_vec()),
        }
    }

    /// Skips the rows before `key`.
    pub(crate) fn starting_at(mut self, key: Vec<u8>) -> Self {
        self.from = Some(key);
        self
    }
}

impl Iterator for Rows<'_> {
    type Item = Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(row) = self.page.next() {
            return Some(Ok(row));
        }

        let from = self.from.take()?;
        let mut rows = match self.tables.scan(self.table, &from, self.page_rows) {
            Ok(rows) => rows,
            Err(error) => return Some(Err(error)),
        };
        rows.retain(|(key, _)| key.starts_with(self.prefix));

        self.from = rows.get(self.page_rows - 1).map(|(key, _)| key_after(key));
        self.page_rows = PAGE_ROWS_MAX.min(2 * self.page_rows);
        self.page = rows.into_iter();
        self.page.next().map(Ok)
    }
}

/// Returns the smallest key that sorts after `key`.
pub(crate) fn key_after(key: impl AsRef<[u8]>) -> Vec<u8> {
    [key.as_ref(), &[0]].concat()
}

/// Tables in memory, for tests and tools.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MemoryTables(BTreeMap<(Table, Vec<u8>), Vec<u8>>);

impl Tables for MemoryTables {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        Ok(self.0.get(&(table, key.to_vec())).cloned())
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        match value {
            Some(value) => self.0.insert((table, key.to_vec()), value.to_vec()),
            None => self.0.remove(&(table, key.to_vec())),
        };
        Ok(())
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>> {
        Ok(self
            .0
            .range((table, from.to_vec())..)
            .take_while(|((t, _), _)| *t == table)
            .take(limit)
            .map(|((_, key), value)| (key.clone(), value.clone()))
            .collect())
    }
}

/// An order-independent hash of a set of rows. It is the sum of the rows' BLAKE3 hashes, computed modulo 2^64
/// in each of four words.
///
/// It detects lanes whose states have diverged. It does not protect against deliberate forgery; the journals'
/// hash chains do that.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct StateHash([u64; 4]);

impl StateHash {
    /// Returns 64 bits of the hash, which are enough to detect an accidental difference.
    pub fn fingerprint(self) -> u64 {
        self.0[0]
    }

    fn from_row(table: Table, key: &[u8], value: &[u8]) -> StateHash {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&[table as u8]);
        hasher.update(&(key.len() as u64).to_be_bytes());
        hasher.update(key);
        hasher.update(value);
        StateHash::from_bytes(hasher.finalize().as_bytes())
    }

    pub fn add_row(&mut self, table: Table, key: &[u8], value: &[u8]) {
        let row = StateHash::from_row(table, key, value);
        for (word, other) in self.0.iter_mut().zip(row.0) {
            *word = word.wrapping_add(other);
        }
    }

    pub fn remove_row(&mut self, table: Table, key: &[u8], value: &[u8]) {
        let row = StateHash::from_row(table, key, value);
        for (word, other) in self.0.iter_mut().zip(row.0) {
            *word = word.wrapping_sub(other);
        }
    }

    pub fn to_bytes(self) -> [u8; 32] {
        std::array::from_fn(|at| self.0[at / 8].to_be_bytes()[at % 8])
    }

    pub fn from_bytes(bytes: &[u8; 32]) -> StateHash {
        let (words, _) = bytes.as_chunks();
        StateHash(std::array::from_fn(|at| u64::from_be_bytes(words[at])))
    }
}

impl fmt::Display for StateHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|word| write!(f, "{word:016x}"))
    }
}

impl fmt::Debug for StateHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The key that stores the running hash. This row is excluded from the hash, as is the table of past hashes.
const HASH_KEY: &[u8] = b"state-hash";

/// Returns whether a row is included in the state hash.
fn is_hashed(table: Table, key: &[u8]) -> bool {
    table != Table::HashAt && !(table == Table::Meta && key == HASH_KEY)
}

/// The number of recent applied indexes whose state hashes are retained.
pub const HASHES_KEPT: u64 = 4096;

/// The maximum number of rows that [`HashedTables`] caches.
const CACHED_ROWS_MAX: usize = 256;

/// Cached rows by table and key. `None` means that the row does not exist.
type RowCache = BTreeMap<(Table, Vec<u8>), Option<Vec<u8>>>;

/// A wrapper around [`Tables`] that updates the state hash on every write.
pub struct HashedTables<'a> {
    inner: &'a mut dyn Tables,
    hash: StateHash,
    /// A row cache. Rules read most rows more than once, and each uncached read is a database lookup.
    cache: RefCell<RowCache>,
}

impl<'a> HashedTables<'a> {
    pub fn new(inner: &'a mut dyn Tables) -> Result<HashedTables<'a>> {
        let hash = stored_hash(inner)?;
        Ok(HashedTables {
            inner,
            hash,
            cache: RefCell::default(),
        })
    }

    fn cache_row(&self, table: Table, key: &[u8], value: Option<&[u8]>) {
        let mut cache = self.cache.borrow_mut();
        if cache.len() >= CACHED_ROWS_MAX {
            cache.clear();
        }
        cache.insert((table, key.to_vec()), value.map(<[u8]>::to_vec));
    }

    /// Stores the current hash as the state hash at `index`, and removes the oldest retained hash.
    pub fn save_hash(self, index: u64) -> Result<StateHash> {
        let bytes = self.hash.to_bytes();
        self.inner.set(Table::Meta, HASH_KEY, Some(&bytes))?;
        self.inner
            .set(Table::HashAt, &index.to_be_bytes(), Some(&bytes))?;
        if let Some(old) = index.checked_sub(HASHES_KEPT) {
            self.inner.set(Table::HashAt, &old.to_be_bytes(), None)?;
        }
        Ok(self.hash)
    }
}

impl Tables for HashedTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        if let Some(value) = self.cache.borrow().get(&(table, key.to_vec())) {
            return Ok(value.clone());
        }
        let value = self.inner.get(table, key)?;
        self.cache_row(table, key, value.as_deref());
        Ok(value)
    }

    fn set(&mut self, table: Table, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        if is_hashed(table, key) && !failpoints::every(50, "row-not-hashed") {
            let old = self.get(table, key)?;
            if old.as_deref() == value {
                return Ok(());
            }

            if let Some(old) = old {
                self.hash.remove_row(table, key, &old);
            }
            if let Some(new) = value {
                self.hash.add_row(table, key, new);
            }
        }

        self.inner.set(table, key, value)?;
        match table {
            // An import writes hundreds of these rows and touches each only once, so caching them is
            // pointless.
            Table::Item | Table::Code | Table::RecordHistory | Table::ChangePart => {
                drop(self.cache.get_mut().remove(&(table, key.to_vec())))
            }
            _ => self.cache_row(table, key, value),
        }
        Ok(())
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>> {
        self.inner.scan(table, from, limit)
    }
}

/// Returns the hash stored by the last call to [`HashedTables::save_hash`].
pub fn stored_hash(tables: &dyn Tables) -> Result<StateHash> {
    Ok(tables
        .get(Table::Meta, HASH_KEY)?
        .and_then(parse_hash)
        .unwrap_or_default())
}

fn parse_hash(bytes: Vec<u8>) -> Option<StateHash> {
    Some(StateHash::from_bytes(&bytes.try_into().ok()?))
}

/// Returns the state hash after the proposal at `index`, if that hash is still retained.
pub fn hash_at(tables: &dyn Tables, index: u64) -> Result<Option<StateHash>> {
    let row = tables.get(Table::HashAt, &index.to_be_bytes())?;
    Ok(row.and_then(parse_hash))
}

/// Returns the retained state hashes by applied index.
pub fn recent_hashes(tables: &dyn Tables) -> Result<BTreeMap<u64, StateHash>> {
    let rows = tables.scan(Table::HashAt, &[], 2 * HASHES_KEPT as usize)?;
    Ok(rows
        .into_iter()
        .filter_map(|(key, value)| {
            let index = u64::from_be_bytes(key.try_into().ok()?);
            Some((index, parse_hash(value)?))
        })
        .collect())
}

/// Recomputes the state hash from all rows, for verification.
pub fn compute_hash(tables: &dyn Tables) -> Result<StateHash> {
    let mut hash = StateHash::default();
    for table in Table::ALL {
        for row in Rows::new(tables, table) {
            let (key, value) = row?;
            if is_hashed(table, &key) {
                hash.add_row(table, &key, &value);
            }
        }
    }
    Ok(hash)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_hash_matches_computed_hash_for_any_write_order() {
        let write = |rows: &[(Table, &str, Option<&str>)]| {
            let mut tables = MemoryTables::default();
            let mut hashed = HashedTables::new(&mut tables).unwrap();
            for (table, key, value) in rows {
                hashed
                    .set(*table, key.as_bytes(), value.map(str::as_bytes))
                    .unwrap();
            }
            let hash = hashed.save_hash(7).unwrap();
            assert_eq!(hash, compute_hash(&tables).unwrap());
            assert_eq!(hash, stored_hash(&tables).unwrap());
            assert_eq!(recent_hashes(&tables).unwrap()[&7], hash);
            hash
        };
        let straight = write(&[
            (Table::Item, "a", Some("1")),
            (Table::Item, "b", Some("2")),
            (Table::Stock, "a", Some("1")),
        ]);
        let detour = write(&[
            (Table::Stock, "a", Some("1")),
            (Table::Item, "b", Some("x")),
            (Table::Item, "c", Some("gone")),
            (Table::Item, "a", Some("1")),
            (Table::Item, "c", None),
            (Table::Item, "b", Some("2")),
        ]);
        assert_eq!(straight, detour);
        let other = write(&[(Table::Item, "a", Some("1"))]);
        assert_ne!(straight, other);
    }

    #[test]
    fn reads_return_the_last_write_when_the_cache_overflows() {
        let mut tables = MemoryTables::default();
        let mut hashed = HashedTables::new(&mut tables).unwrap();
        for value in [Some([1]), Some([2]), None, Some([3])] {
            let value = value.as_ref().map(|value| &value[..]);
            for number in 0..2 * CACHED_ROWS_MAX as u64 {
                let key = number.to_be_bytes();
                hashed.get(Table::Stock, &key).unwrap();
                hashed.set(Table::Stock, &key, value).unwrap();
                let read = hashed.get(Table::Stock, &key).unwrap();
                assert_eq!(read.as_deref(), value, "{number}");
            }
        }
        let hash = hashed.save_hash(1).unwrap();
        assert_eq!(hash, compute_hash(&tables).unwrap());
    }
}
