//! Typed read access to the replicated state.

use std::cell::{Cell, OnceCell, RefCell};
use std::sync::Arc;

use catalog::{
    BookVersion, Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, Item,
    ItemCode, ItemId, Layer, Recall, Record, RecordId, Reference, Settings, StoreTag, TaxCategory,
    TaxId,
};
use model::{BusinessDay, Cart, LaneId, PurchaseHistory, Tally};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::reservations::limits::redemption_key;
use crate::sales::returns::bought_key;
use crate::state::tables::key_after;
use crate::{
    CredentialHolder, DayTotal, Entry, EntryHash, ExceptionRecord, InvitationId, InvitationRecord,
    LaneDayRecord, LaneRecord, PublishedRecord, ReceiptRecord, RedemptionRecord, Result, Rows,
    StoreRecord, SuspendedRecord, Table, TableError, Tables,
};

pub(crate) const STORE_KEY: &[u8] = b"store";
pub(crate) const ENTRY_COUNT_KEY: &[u8] = b"entries";
pub(crate) const LANE_COUNT_KEY: &[u8] = b"lanes";
pub(crate) const EXCEPTION_COUNT_KEY: &[u8] = b"exceptions";
pub(crate) const PUBLISHED_KEY: &[u8] = b"published";
pub(crate) const SETTINGS_KEY: &[u8] = b"settings";

const ROW_BYTES_TYPICAL: usize = 256;

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    cbor4ii::serde::from_slice(bytes).map_err(TableError::unreadable)
}

pub(crate) fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    cbor4ii::serde::to_vec(Vec::with_capacity(ROW_BYTES_TYPICAL), value)
        .expect("plain data always encodes")
}

pub(crate) fn day_key(day: &BusinessDay, lane: LaneId) -> Vec<u8> {
    [format!("{day}/").as_bytes(), &lane.0].concat()
}

pub(crate) fn parse_day_key(key: &[u8]) -> Option<(BusinessDay, LaneId)> {
    let (day, lane) = key.split_at_checked(key.len().checked_sub(17)?)?;
    let day = str::from_utf8(day).ok()?.parse().ok()?;
    Some((day, LaneId(lane[1..].try_into().ok()?)))
}

/// Returns the key of a person's total for one business day. See [`StoreView::daily_total_minor`].
pub(crate) fn daily_total_key(day: &BusinessDay, person: &str) -> Vec<u8> {
    format!("{day}/{person}").into_bytes()
}

/// Returns the key of the salvaged receipts with this number.
pub(crate) fn cloned_receipt_key(id: &str) -> Vec<u8> {
    [b"cloned-receipt/", id.as_bytes()].concat()
}

/// Returns the key that marks a receipt number as issued by two lanes with the same lane number.
pub(crate) fn shared_receipt_key(id: &str) -> Vec<u8> {
    [b"shared-receipt/", id.as_bytes()].concat()
}

/// Returns the key that marks an entry as salvaged.
pub(crate) fn salvaged_key(hash: EntryHash) -> Vec<u8> {
    [b"salvaged/".as_slice(), &hash.0].concat()
}

/// A read-only view of the store's state as applied on this lane.
pub struct StoreView<'a> {
    pub(crate) tables: &'a dyn Tables,
    /// The first read error from a method that cannot return errors.
    error: RefCell<Option<TableError>>,
    /// Cached, because the tables cannot change while this view borrows them.
    settings: OnceCell<Arc<Settings>>,
    version: OnceCell<BookVersion>,
    tag: OnceCell<Option<StoreTag>>,
    pub(crate) has_reserved_stock: OnceCell<bool>,
    /// If set, items and taxes are read without the layers that are more specific than this one.
    pub(crate) layer: Option<Layer>,
}

/// The maximum number of lanes whose tallies are read for one business day.
const LANES_PER_DAY_MAX: usize = 256;
/// The maximum number of rows in one listing.
pub(crate) const LISTING_ROWS_MAX: usize = 100_000;

impl<'a> StoreView<'a> {
    pub fn new(tables: &'a dyn Tables) -> StoreView<'a> {
        StoreView {
            tables,
            error: RefCell::new(None),
            settings: OnceCell::new(),
            version: OnceCell::new(),
            tag: OnceCell::new(),
            has_reserved_stock: OnceCell::new(),
            layer: None,
        }
    }

    /// Runs `read` on a view of `tables`. Fails if any read failed, even one that could only return a default.
    pub fn query<T>(
        tables: &'a dyn Tables,
        read: impl FnOnce(&StoreView<'a>) -> Result<T>,
    ) -> Result<T> {
        let store = StoreView::new(tables);
        let found = read(&store)?;
        store.check_read_errors().map(|()| found)
    }

    /// Returns the first read error that was saved by an infallible query, such as a method of [`Reference`].
    /// Call this before acting on the results of such queries.
    pub fn check_read_errors(&self) -> Result<()> {
        self.error.take().map_or(Ok(()), Err)
    }

    pub(crate) fn row<T: DeserializeOwned>(
        &self,
        table: Table,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<T>> {
        self.tables
            .get(table, key.as_ref())?
            .as_deref()
            .map(decode)
            .transpose()
    }

    pub(crate) fn row_or_default<T: DeserializeOwned + Default>(
        &self,
        table: Table,
        key: impl AsRef<[u8]>,
    ) -> Result<T> {
        Ok(self.row(table, key)?.unwrap_or_default())
    }

    pub(crate) fn has_row(&self, table: Table, key: impl AsRef<[u8]>) -> Result<bool> {
        Ok(self.tables.get(table, key.as_ref())?.is_some())
    }

    fn look_up<T: DeserializeOwned>(&self, table: Table, key: impl AsRef<[u8]>) -> Option<T> {
        self.defer_error(self.row(table, key))?
    }

    /// Converts a result to an `Option`, saving any error for [`StoreView::check_read_errors`].
    pub fn defer_error<T>(&self, read: Result<T>) -> Option<T> {
        read.map_err(|error| {
            self.error.borrow_mut().get_or_insert(error);
        })
        .ok()
    }

    /// Reads the settings. If they contain no store name, falls back to the name that the store was created
    /// with.
    fn read_settings(&self) -> Result<Arc<Settings>> {
        let stored = self.tables.get(Table::Settings, SETTINGS_KEY)?;
        let mut settings = stored.map(decode_settings).transpose()?.unwrap_or_default();
        if settings.store_name.is_empty() {
            Arc::make_mut(&mut settings).store_name =
                self.store()?.map_or(String::new(), |store| store.name);
        }
        Ok(settings)
    }

    pub(crate) fn list_rows<T: DeserializeOwned>(&self, table: Table) -> Result<Vec<T>> {
        self.values_from(table, &[], LISTING_ROWS_MAX)
    }

    /// Decodes up to `limit` values whose keys are at least `from`.
    pub(crate) fn values_from<T: DeserializeOwned>(
        &self,
        table: Table,
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<T>> {
        let rows = self.tables.scan(table, from, limit)?;
        rows.iter().map(|(_, value)| decode(value)).collect()
    }

    pub fn store(&self) -> Result<Option<StoreRecord>> {
        self.row(Table::Meta, STORE_KEY)
    }

    pub fn lane(&self, lane: LaneId) -> Result<Option<LaneRecord>> {
        self.row(Table::Lane, lane.0)
    }

    /// Returns every lane ever admitted, in order of lane number.
    pub fn lanes(&self) -> Result<Vec<LaneRecord>> {
        let mut lanes: Vec<LaneRecord> = self.list_rows(Table::Lane)?;
        lanes.sort_by_key(|lane| lane.number);
        Ok(lanes)
    }

    pub(crate) fn members(&self) -> Result<impl Iterator<Item = LaneRecord> + use<>> {
        Ok(self.lanes()?.into_iter().filter(LaneRecord::is_member))
    }

    /// Returns the members that have not shut down.
    pub(crate) fn active_lanes(&self) -> Result<impl Iterator<Item = LaneRecord>> {
        Ok(self.members()?.filter(|lane| !lane.closed))
    }

    /// Returns a lane's number, or 0 if the lane is unknown.
    pub(crate) fn number_of(&self, lane: LaneId) -> Result<u32> {
        Ok(self.lane(lane)?.map_or(0, |lane| lane.number))
    }

    pub(crate) fn counter(&self, key: &[u8]) -> Result<u64> {
        self.row_or_default(Table::Meta, key)
    }

    pub fn departments(&self) -> Result<Vec<Department>> {
        let mut departments: Vec<Department> = self.list_rows(Table::Department)?;
        departments.retain(|department| !department.is_removed());
        Ok(departments)
    }

    pub fn taxes(&self) -> Result<Vec<TaxCategory>> {
        let stored: Vec<TaxCategory> = self.list_rows(Table::Tax)?;
        let in_effect = stored.iter().map(|tax| {
            let own = tax.own_version(&stored);
            own.map_or_else(|| tax.clone(), |own| own.with_id(&tax.id))
        });
        Ok(in_effect.collect())
    }

    pub fn invitation(&self, id: InvitationId) -> Result<Option<InvitationRecord>> {
        self.row(Table::Invitation, id.to_be_bytes())
    }

    /// Returns whether there is an unused invitation that has not expired.
    pub fn has_open_invitation(&self, now_ms: u64) -> Result<bool> {
        let invitations: Vec<InvitationRecord> = self.list_rows(Table::Invitation)?;
        let open = |i: &InvitationRecord| i.used_by.is_none() && i.expires_ms >= now_ms;
        Ok(invitations.iter().any(open))
    }

    /// Returns the number of applied journal entries, which is also the latest global sequence number.
    pub fn entry_count(&self) -> Result<u64> {
        self.counter(ENTRY_COUNT_KEY)
    }

    /// Returns whether the entry with this hash was salvaged. See [`crate::Fact::Salvaged`].
    pub fn is_salvaged(&self, hash: EntryHash) -> Result<bool> {
        self.has_row(Table::Meta, salvaged_key(hash))
    }

    pub fn applied_publications(&self) -> Result<PublishedRecord> {
        self.row_or_default(Table::Book, PUBLISHED_KEY)
    }

    pub fn item_count(&self) -> Result<u64> {
        Ok(self.book_head()?.items)
    }

    pub fn exception_count(&self) -> Result<u64> {
        self.counter(EXCEPTION_COUNT_KEY)
    }

    pub fn exception_list(&self) -> Result<Vec<ExceptionRecord>> {
        self.list_rows(Table::Exception)
    }

    /// Returns up to `limit` applied entries after the global sequence number `after`, in order.
    pub fn entries_after(&self, after: u64, limit: usize) -> Result<Vec<(u64, Entry)>> {
        let rows = self
            .tables
            .scan(Table::Entry, &(after + 1).to_be_bytes(), limit)?;
        rows.into_iter()
            .map(|(key, value)| {
                let global = key.try_into().map(u64::from_be_bytes);
                let global =
                    global.map_err(|_| TableError::unreadable("an entry's key is not a number"))?;
                Ok((global, decode(&value)?))
            })
            .collect()
    }

    /// Returns all daily totals, ordered by business day and lane.
    pub fn daily_totals(&self) -> Result<Vec<(BusinessDay, LaneId, DayTotal)>> {
        let rows = self.tables.scan(Table::Total, &[], LISTING_ROWS_MAX)?;
        rows.into_iter()
            .filter_map(|(key, value)| {
                let (day, lane) = parse_day_key(&key)?;
                Some(decode(&value).map(|total| (day, lane, total)))
            })
            .collect()
    }

    /// Looks up a suspended sale by its ticket, even if it has been resumed.
    pub fn suspended_record(&self, ticket: &str) -> Result<Option<SuspendedRecord>> {
        self.row(Table::Suspended, ticket)
    }

    /// Returns up to `limit` sales that are still suspended, in ticket order, starting after the ticket
    /// `after`.
    pub fn suspended_sales_after(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<(String, Cart)>> {
        let from = after.map_or(Vec::new(), key_after);
        let mut found = Vec::new();
        for stored in Rows::new(self.tables, Table::Suspended).starting_at(from) {
            let (key, value) = stored?;
            let record: SuspendedRecord = decode(&value)?;
            if let Some(cart) = record.open {
                let ticket = String::from_utf8_lossy(&key).into_owned();
                found.push((ticket, cart));
            }

            if found.len() >= limit {
                break;
            }
        }
        Ok(found)
    }

    pub fn receipt(&self, id: &str) -> Result<Option<ReceiptRecord>> {
        self.row(Table::Receipt, id)
    }

    /// Returns a store credit balance in minor units, or `None` if none was issued under this number.
    pub fn credit_minor(&self, number: &str) -> Result<Option<i64>> {
        self.row(Table::Credit, number)
    }

    /// Returns a person's total for a business day. See [`sale::StoreQueries::daily_total_minor`].
    pub fn daily_total_minor(&self, day: &BusinessDay, person: &str) -> Result<i64> {
        let key = daily_total_key(day, person);
        self.row_or_default(Table::Unreceipted, &key)
    }

    /// Returns the receipt on which a single-use coupon or a voucher was used. Vouchers are identified by
    /// [`model::voucher_key`].
    pub fn coupon_receipt_id(&self, single: &str) -> Result<Option<String>> {
        self.row(Table::Coupon, single)
    }

    pub fn history(&self, customer: &CustomerId) -> Result<PurchaseHistory> {
        self.row_or_default(Table::History, &customer.0)
    }

    /// Returns how many units of an item a customer bought, net of returns. The result is negative if more
    /// were returned than sold.
    pub fn units_bought(&self, customer: &CustomerId, item: &ItemId) -> Result<i64> {
        let mut pieces = 0_i64;
        for id in self.with_former_ids(item)? {
            pieces = pieces
                .saturating_add(self.row_or_default(Table::Bought, bought_key(customer, &id))?);
        }
        Ok(pieces)
    }

    /// Returns the redemption counts of a limited promotion, for the whole store or for one customer.
    pub fn redemptions(
        &self,
        promotion: &str,
        customer: Option<&CustomerId>,
    ) -> Result<RedemptionRecord> {
        self.row_or_default(Table::Redemptions, redemption_key(promotion, customer))
    }

    /// Returns each lane's report tally for a business day.
    pub fn tallies(&self, day: &BusinessDay) -> Result<Vec<(LaneId, Tally)>> {
        let prefix = format!("{day}/").into_bytes();
        let rows = self.tables.scan(Table::Tally, &prefix, LANES_PER_DAY_MAX)?;
        rows.iter()
            .filter_map(|(key, value)| {
                let lane = LaneId(key.strip_prefix(prefix.as_slice())?.try_into().ok()?);
                Some(decode(value).map(|tally| (lane, tally)))
            })
            .collect()
    }

    pub fn lane_day(&self, lane: LaneId) -> Result<LaneDayRecord> {
        self.row_or_default(Table::LaneDay, lane.0)
    }

    /// Returns up to `limit` catalog items in id order, starting after the item `after`.
    pub fn items_after(&self, after: Option<&ItemId>, limit: usize) -> Result<Vec<Item>> {
        let from = after.map_or(Vec::new(), |item| key_after(&item.0));
        self.values_from(Table::Item, &from, limit)
    }

    /// Returns whether this store created a record.
    pub fn is_own(&self, id: &impl RecordId) -> bool {
        self.store_tag().is_some_and(|tag| tag.owns(id))
    }
}

impl Reference for StoreView<'_> {
    fn has_stock(&self, item: &ItemId) -> bool {
        self.defer_error(self.tracked_stock_milli(item))
            .flatten()
            .is_some()
    }

    fn version(&self) -> BookVersion {
        if let Some(known) = self.version.get() {
            return *known;
        }
        match self.defer_error(self.book_head()) {
            Some(head) => *self.version.get_or_init(|| head.version),
            None => BookVersion::default(),
        }
    }

    fn price_at(&self, item: &Item, version: BookVersion) -> money::UnitPrice {
        self.defer_error(self.pinned_price(item, version))
            .unwrap_or(item.exact_price())
    }

    fn guaranteed_label(&self, item: &Item, version: BookVersion) -> Option<catalog::ShelfLabel> {
        self.defer_error(self.pinned_label(item, version))?
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        // One lane may import items while another changes the currency of a new store. Such items cannot be
        // sold until they are imported again.
        let stored = self.look_up(Table::Item, &id.0)?;
        let Record::Item(item) = self.in_layer(Record::Item(stored)) else {
            return None;
        };
        item.currency_other_than(self.settings().currency)
            .is_none()
            .then_some(item)
    }

    fn store_tag(&self) -> Option<StoreTag> {
        let read = || Some(self.defer_error(self.store())??.store.tag());
        *self.tag.get_or_init(read)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let holder = |code: &ItemCode| self.defer_error(self.code_holder(code))?;

        (self as &dyn Reference).find_by_code(code, holder)
    }

    fn may_have_stores_item(&self, number: &str) -> bool {
        let prefix = ItemId::prefix_for(number);
        let next = self.defer_error(self.tables.scan(Table::Item, prefix.as_bytes(), 1));

        next.is_none_or(|rows| {
            rows.iter()
                .any(|(key, _)| key.starts_with(prefix.as_bytes()))
        })
    }

    fn merged_items(&self, into: &ItemId) -> Vec<ItemId> {
        let ids = self.defer_error(self.with_former_ids(into));
        ids.into_iter().flatten().skip(1).collect()
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        self.defer_error(self.first_foreign_item(number))?
    }

    fn departments(&self) -> Vec<Department> {
        self.defer_error(StoreView::departments(self))
            .unwrap_or_default()
    }

    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        let all = self.defer_error(self.employees()).unwrap_or_default();
        catalog::employees_with_number(all, number, self.store_tag())
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        /// The size of a page, and the number of items that is enough to represent a department.
        const ITEMS_MAX: usize = 1000;

        let mut found = Vec::new();
        let mut after = None;
        while found.len() < ITEMS_MAX
            && let Some(page) = self.defer_error(self.items_after(after.as_ref(), ITEMS_MAX))
            && let Some(last) = page.last()
        {
            after = Some(last.id.clone());
            found.extend(page.into_iter().filter(|item| item.department == *id));
        }
        found
    }

    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        for row in Rows::new(self.tables, Table::Item) {
            let Some(item) = self.defer_error(row.and_then(|(_, value)| decode(&value))) else {
                return;
            };
            visit(&item);
        }
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.look_up(Table::Department, &id.0)
            .filter(|department: &Department| !department.is_removed())
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        let Record::Tax(tax) = self.in_layer(Record::Tax(self.look_up(Table::Tax, &id.0)?)) else {
            return None;
        };

        // The store may set up its own version of a tax after another store's has come with an item.
        if id.at_home().is_some()
            && let Some(own) = tax.own_version(&self.defer_error(self.list_rows(Table::Tax))?)
        {
            return Some(self.tax(&own.id)?.with_id(id));
        }
        Some(tax)
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.defer_error(self.employee_in_effect(id))?
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        self.defer_error(self.resolve_customer(id))?
    }

    fn settings(&self) -> Arc<Settings> {
        if let Some(known) = self.settings.get() {
            return known.clone();
        }
        match self.defer_error(self.read_settings()) {
            Some(read) => self.settings.get_or_init(|| read).clone(),
            None => Arc::default(),
        }
    }

    fn default_tax(&self) -> Option<TaxId> {
        catalog::default_tax(&self.defer_error(self.taxes())?).map(TaxId)
    }

    fn badge_holder(&self, code: &str) -> Option<Employee> {
        match self.defer_error(self.credential_holder(code))?? {
            CredentialHolder::Employee(id) => self.employee(&id),
            _ => None,
        }
    }

    fn recall(&self, item: &ItemId, issuer: catalog::RecallIssuer) -> Option<Recall> {
        self.look_up(Table::Recall, issuer.key(item))
    }
}

/// Decodes the settings. Every command and most entries read them, so the last result is memoized.
fn decode_settings(bytes: Vec<u8>) -> Result<Arc<Settings>> {
    thread_local! {
        static LAST: Cell<Option<(Vec<u8>, Arc<Settings>)>> = const { Cell::new(None) };
    }
    let settings = match LAST.take() {
        Some((known, settings)) if known == bytes => settings,
        _ => Arc::new(decode(&bytes)?),
    };
    LAST.set(Some((bytes, settings.clone())));
    Ok(settings)
}
