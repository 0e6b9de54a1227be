//! The interface between the pages and their host, which is a lane or head office.
//!
//! Every request is declared once, with its reply and its [`Access`]: here, or in [`api::request`] if a lane answers it.
//! A page can reach the host only through the
//! methods of [`Cx`] in this module, which check that access first. A host limits each reply to the scope in
//! [`Cx::site`]. Every call blocks, because pages are rendered on a thread pool.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::{Access, Actor, AdminRequest, Permit};
use api::{BackupStatus, EmployeeEdit, Query, QueryReply, Request, StockList};
use catalog::{
    CustomerId, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Record,
    RecordKey, Settings, TaxCategory, TaxId,
};
use ledger::{CustomerRecord, Entry, Seq, StoreBooks, StoreLiabilities, StoreView};
use model::{
    BearerCode, BusinessDay, LaneId, LocalTime, PurchaseOrder, StockDayTotals, StockInStore,
    StockTaskLine, StoreId,
};
use reports::{ReportDb, ReportScope, RowRange};

use crate::pages::attention::AttentionItem;
use crate::pages::customers::CustomerFile;
use crate::pages::lanes::LaneOverview;
use crate::pages::stock::SiteStock;
use crate::{Cx, OfficeResult, PageRoute};

/// Declares groups of requests. Each request becomes a method of its group's trait, which every host must
/// implement, and a method of [`Cx`] that checks the access.
macro_rules! requests {
    ($($(#[$about:meta])* trait $group:ident {$(
        $(#[$doc:meta])* fn $name:ident($($field:ident: $type:ty),*) -> $reply:ty, $access:expr;
    )*})*) => {
        $($(#[$about])* pub trait $group {$(
            $(#[$doc])* fn $name(&self, cx: &Cx, $($field: $type),*) -> OfficeResult<$reply>;
        )*})*

        /// Answers every group of requests.
        pub trait AllRequests: $($group +)* {}
        impl<H: $($group +)*> AllRequests for H {}

        impl Cx {$($(
            $(#[$doc])* pub fn $name(&self, $($field: $type),*) -> OfficeResult<$reply> {
                self.require($access)?;
                self.host.0.$name(self, $($field),*)
            }
        )*)*}
    };
}

requests! {
    /// Reference data and reports.
    trait SiteHost {
        /// Runs `query` once on a snapshot of the report tables. Pages call [`Cx::report`].
        fn read_reports(query: &mut dyn FnMut(&dyn ReportDb)) -> (), Permit::View;
        /// Returns one localized sentence for each reason why reports on these days may be incomplete.
        fn missing(first: BusinessDay, last: BusinessDay) -> Vec<String>, Permit::View;
        /// Returns the scope's current reference data. The same `Arc` is returned until the data changes.
        fn records() -> Arc<SiteRecords>, Permit::View;
        /// Returns the digest of an item's photo. Lists call this for each row.
        fn photo(item: &ItemId) -> Option<catalog::PhotoDigest>, Permit::View;
        /// Returns a photo, unless it has yet to arrive.
        fn photo_file(digest: catalog::PhotoDigest) -> Option<catalog::PhotoFile>, Permit::View;
        /// Stores a photo, so that a change can give it to an item.
        fn keep_photo(file: catalog::PhotoFile) -> (), Permit::Catalog;
        /// Lists the promotions that run in only a part of the scope.
        fn local_promotions() -> maud::Html, Access::STORES;
        /// Lists the items or employees that match the search, and that only one of the scope's stores has.
        fn added_in_stores(section: catalog::RecordSection) -> maud::Html, Permit::View;
        /// Returns the items that single stores of the scope sell under each code. A lane returns nothing.
        fn items_in_stores(codes: Vec<ItemCode>) -> BTreeMap<ItemCode, Vec<Item>>, Permit::Catalog;
        /// Returns those of some records that single stores of the scope have written. A lane returns nothing.
        fn records_in_stores(keys: Vec<RecordKey>) -> Vec<Record>, Permit::Reports;
        /// Decides on a request and applies it atomically, at most once for each [`Cx::form_id`]. Each record
        /// needs its own permit as well. Pages call [`Cx::submit`].
        fn submit_change(request: AdminRequest) -> SavedChange, Permit::View;
        /// Reverts a change, or cancels it if it has not started. Later changes to the same fields are kept.
        fn undo(change: &str) -> SavedChange, Permit::Edit;
        /// Answers one of the requests in [`api::request`]. Pages call [`Cx::send`].
        fn forward(query: Query, summary: String) -> Option<QueryReply>, query.access().permit;
    }

    /// The journals, and the books that follow from them. `stores` selects from the scope's stores, in order of name.
    trait JournalHost {
        /// Returns the books of at most one month.
        fn books(first: BusinessDay, last: BusinessDay, stores: RowRange) -> Vec<StoreBooks>, Access::BOOKS;
        /// Returns the lane whose close of a day the books use. The store must come from a report on the request's scope.
        fn valid_close(store: StoreId, day: BusinessDay) -> Option<LaneId>, Permit::Reports;
        /// Returns the liabilities at the end of a day, or now.
        fn liabilities(day: Option<BusinessDay>, stores: RowRange) -> Vec<StoreLiabilities>, Access::BOOKS;
        /// Returns up to `limit` consecutive entries of a journal. The store must come from a report on the
        /// request's scope.
        fn journal_page(store: StoreId, lane: LaneId, from: Seq, limit: usize) -> Vec<Entry>, Access::JOURNALS;
        /// Emails a copy of a receipt, or prints it at a register if `email` is `None`. An empty address means the
        /// receipt's customer. Returns a localized confirmation. Only a lane can do this.
        fn send_receipt(receipt: &str, email: Option<&str>) -> String, Access::JOURNALS;
    }

    /// Open problems.
    trait AttentionHost {
        /// Returns the scope's exceptions and alerts. Every page calls this for its badge.
        fn attention() -> Vec<AttentionItem>, Access::STORES;
        /// Records one of an item's [`AttentionItem::decisions`].
        fn decide(id: &str, decision: &str) -> SavedChange, Permit::Edit;
    }

    /// The customer directory. A `summary` is shown to the manager who approves the request at a register.
    trait CustomerHost {
        /// Returns up to `limit` records whose numbers follow `after`, in order.
        fn customer_records(after: Option<&CustomerId>, limit: usize) -> Vec<CustomerRecord>, Access::CUSTOMERS;
        /// Records that the viewer is about to see these customers.
        fn audit_customers(customers: Vec<CustomerId>) -> (), Access::CUSTOMERS;
        /// Looks up a customer, following merges, and audits the view.
        fn customer_file(id: &CustomerId) -> Option<CustomerFile>, Access::CUSTOMERS;
        fn authorize_customer_export(summary: String) -> (), Access::CUSTOMERS;
        /// Returns `None` if the card is unknown.
        fn gift_card_balance(number: &BearerCode) -> Option<money::Money>, Access::CUSTOMERS;
    }

    trait LanesHost {
        /// Returns the store's lanes by number, or nothing if the scope is not a single store.
        fn lanes() -> Vec<LaneOverview>, Access::STORES;
        /// Returns the state of the store's backups, if this host knows it.
        fn backups() -> Option<BackupStatus>, Access::STORES;
    }

    trait StaffHost {
        /// Returns the employees who have a badge, or `None` if this host cannot issue badges and PINs. A host that
        /// can also serves `POST /staff/badge`.
        fn badge_holders() -> Option<BTreeSet<EmployeeId>>, Permit::Staff;
        /// Returns whether the staff may show changes that their store has undone, because a thief could have made them.
        fn may_show_undone_staff() -> bool, Permit::Staff;
        /// Adds or changes an employee. In a store, a manager must approve `summary` at a register, which also asks
        /// for a new PIN if `sets_pin` is true.
        fn save_employee(edit: EmployeeEdit, sets_pin: bool, summary: String) -> SavedChange, Permit::Staff;
    }

    trait StockHost {
        /// Returns the stock of all items, from a cache. Pages show its costs only with [`Permit::Costs`].
        fn stock() -> Arc<SiteStock>, Access::STOCK;
        /// Returns an item's stock in each store of the scope, by name. A lane returns nothing.
        fn stock_by_store(item: &ItemId) -> Vec<StockInStore>, Access::STOCK;
        /// Returns the daily changes in the value of the scope's stock, oldest first.
        fn stock_days(first: BusinessDay, last: BusinessDay) -> Vec<(BusinessDay, StockDayTotals)>, Access::BOOKS;
        /// Returns the open transfers and, in a store, the stores that it can exchange stock with.
        fn stock_transfers() -> StockList, Access::STOCK;
        /// Returns some of the store's purchase orders, newest first. Their lines may lack the items' details.
        fn purchase_orders(offset: usize, limit: usize) -> Vec<PurchaseOrder>, Access::STOCK;
        fn purchase_order(id: &str) -> Option<PurchaseOrder>, Access::STOCK;
        /// Returns the outstanding quantity of each item on the store's placed orders, in thousandths.
        fn on_order() -> BTreeMap<ItemId, i64>, Access::STOCK;
        /// Starts a draft in a store, or places an order at head office. Returns its id.
        fn start_order(supplier: &str, lines: Vec<StockTaskLine>) -> String, Access::ORDERING;
        /// Returns the waiting labels of each store in the scope that has the shelf price guarantee.
        fn waiting_labels() -> Vec<crate::pages::stock::LabelsInStore>, Access::STOCK;

        /// Runs `read` once on a snapshot of the store's ledger. Head office has none.
        fn read_ledger(read: &mut dyn FnMut(&StoreView<'_>)) -> (), Access::STOCK;
    }
}

/// Provides the data for the pages, and carries out their changes.
pub trait OfficeHost: Any + Send + Sync + AllRequests {
    /// Returns the pages that only this host has, which must include `GET /sign-in` and `POST /sign-out`.
    /// They take precedence over shared pages with the same path.
    fn routes(&self) -> Vec<PageRoute>;

    /// Returns the messages of this host's own pages. Their ids differ from those of the shared pages.
    fn texts(&self) -> &'static i18n::Texts;

    /// Returns whether a DNS name in the `Host` header belongs to this host. This prevents DNS rebinding.
    /// `localhost` and IP addresses are always accepted.
    fn has_name(&self, name: &str) -> bool;

    /// Returns the name of the session cookie. Browsers share cookies between ports, so it must differ
    /// between stores and head offices.
    fn cookie_name(&self) -> String;

    /// Returns the user who has this session token, or `None` if it is unknown, expired or revoked.
    fn authenticate(&self, token: &str) -> OfficeResult<Option<Viewer>>;

    /// Describes the part of the chain that the `scope` parameter selects, or the viewer's default. Fails
    /// if the viewer may not see it. This is called for every request, so it must be fast.
    fn site(&self, viewer: Option<&Viewer>, scope: Option<&str>) -> OfficeResult<Site>;
}

/// A host that other modules cannot call.
pub(crate) struct GuardedHost(Arc<dyn OfficeHost>);

impl GuardedHost {
    pub fn new(host: Arc<dyn OfficeHost>) -> GuardedHost {
        GuardedHost(host)
    }

    pub fn texts(&self) -> &'static i18n::Texts {
        self.0.texts()
    }
}

impl Cx {
    /// Returns the concrete host, for the pages that it registered itself.
    pub fn host_as<H: OfficeHost>(&self) -> &H {
        let host: &dyn Any = self.host.0.as_ref();
        host.downcast_ref()
            .expect("a host's own pages are served only by that host")
    }

    /// Returns the name of the session cookie.
    pub fn cookie_name(&self) -> String {
        self.host.0.cookie_name()
    }

    /// Sends a command in the viewer's name, to the lane or to head office. Returns `None` if the form has
    /// already been carried out.
    pub fn send<R: Request>(&self, request: R) -> OfficeResult<Option<R::Reply>> {
        self.send_approved(request, String::new())
    }

    /// Like [`Cx::send`], for a command that a manager approves at a register, after reading `summary`.
    pub fn send_approved<R: Request>(
        &self,
        request: R,
        summary: String,
    ) -> OfficeResult<Option<R::Reply>> {
        let reply = self.forward(request.into(), summary)?;
        Ok(reply.and_then(R::take_reply))
    }

    /// Describes another part of the chain. Fails if the viewer may not see it.
    pub(crate) fn site_of(&self, scope: &str) -> OfficeResult<Site> {
        self.host.0.site(Some(&self.viewer), Some(scope))
    }

    /// Like [`Cx::journal_page`], for a promotion's estimate, which shows only sums.
    pub(crate) fn journal_sample(
        &self,
        store: StoreId,
        lane: LaneId,
        from: Seq,
        limit: usize,
    ) -> OfficeResult<Vec<Entry>> {
        self.require(Permit::Promotions)?;
        self.host.0.journal_page(self, store, lane, from, limit)
    }
}

/// A signed-in user.
#[derive(Clone, Default)]
pub struct Viewer {
    /// Its name is an employee number, or `user:NAME` for an operator.
    pub actor: Actor,
    pub name: String,
    /// The role, such as `manager`, which is shown as the message `role-manager`.
    pub role: &'static str,
    /// The session token.
    pub token: String,
}

/// The store, region or chain that a page shows.
#[derive(Clone)]
pub struct Site {
    pub scope: ReportScope,
    /// The store's or region's name. It is empty for the chain.
    pub name: String,
    pub is_head_office: bool,
    /// The number of stores in the scope.
    pub store_count: usize,
    /// The source of the currency, country, time zone and default language.
    pub settings: Arc<Settings>,
    pub now: LocalTime,
    pub today: BusinessDay,
    /// The number of lanes that are connected or, at head office, of stores that are reporting.
    pub connected: usize,
    /// The number of lanes or stores that should be connected.
    pub expected: usize,
}

/// The reference data of a scope.
#[derive(Clone, Default)]
pub struct SiteRecords {
    /// The tag of the store's own records. Head office has none, even when it shows one store.
    pub tag: Option<catalog::StoreTag>,
    /// See [`catalog::Reference::only_store_tag`].
    pub only_store_tag: Option<catalog::StoreTag>,
    pub items: BTreeMap<ItemId, Arc<Item>>,
    pub codes: BTreeMap<ItemCode, ItemId>,
    /// In a store, each number that has an answer to [`catalog::Reference::other_stores_item`].
    pub foreign_numbers: BTreeMap<String, ItemId>,
    pub departments: BTreeMap<DepartmentId, Department>,
    pub taxes: BTreeMap<TaxId, TaxCategory>,
    pub employees: BTreeMap<EmployeeId, Employee>,
    /// The text of the promotion file.
    pub promotions: String,
    pub settings: Arc<Settings>,
    /// The changes that have not started yet, earliest first.
    pub scheduled: Vec<UpcomingChange>,
}

/// A change that is waiting for its start time.
#[derive(Clone)]
pub struct UpcomingChange {
    /// The argument for [`Cx::undo`]. It is empty at a store if only head office can cancel the change.
    pub id: String,
    pub author: String,
    pub starts_ms: u64,
    /// The complete records, as they will be.
    pub records: Vec<Record>,
}

/// The result of a change.
#[derive(Clone, Debug, Default)]
pub struct SavedChange {
    /// The argument for [`Cx::undo`], or `None` if nothing changed.
    pub id: Option<String>,
    /// A localized sentence that says how far the change has spread, such as "All 3 registers have it."
    pub status: String,
}
