//! The interface between the pages and their host, which is a lane or head office.
//!
//! Every call blocks, because pages are rendered on a thread pool.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::{Actor, Permit};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Record, Settings,
    TaxCategory, TaxId,
};
use model::{BusinessDay, LocalTime};
use reports::{ReportDb, ReportScope};

use crate::pages::accounting::AccountingHost;
use crate::pages::attention::AttentionHost;
use crate::pages::customers::CustomerHost;
use crate::pages::items::ItemHost;
use crate::pages::lanes::LanesHost;
use crate::pages::receipts::ReceiptHost;
use crate::pages::staff::StaffHost;
use crate::pages::stock::StockHost;
use crate::{Cx, OfficeResult, PageRoute};

/// Provides the data for the pages, and carries out their changes. The operations that only one group of
/// pages needs are declared next to those pages.
pub trait OfficeHost:
    Any
    + Send
    + Sync
    + AccountingHost
    + AttentionHost
    + CustomerHost
    + ItemHost
    + LanesHost
    + ReceiptHost
    + StaffHost
    + StockHost
{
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

    /// Runs `query` once on a snapshot of the report tables. Pages call [`Cx::report`].
    fn report(&self, query: &mut dyn FnMut(&dyn ReportDb)) -> OfficeResult<()>;

    /// Returns one localized sentence for each reason why reports on these days may be incomplete.
    fn missing(&self, cx: &Cx, first: BusinessDay, last: BusinessDay) -> OfficeResult<Vec<String>>;

    /// Returns the scope's current reference data. The same `Arc` is returned until the data changes.
    fn records(&self, cx: &Cx) -> OfficeResult<Arc<SiteRecords>>;

    /// Decides on a request and applies it atomically, at most once for each [`Cx::form_id`].
    fn submit(&self, cx: &Cx, request: admin::AdminRequest) -> OfficeResult<SavedChange>;

    /// Reverts a change, or cancels it if it has not started. Later changes to the same fields are kept.
    fn undo(&self, cx: &Cx, change: &str) -> OfficeResult<SavedChange>;

    /// Lists the promotions that run in only a part of the scope.
    fn local_promotions(&self, _cx: &Cx) -> OfficeResult<maud::Markup> {
        Ok(maud::html! {})
    }
}

/// A signed-in user.
#[derive(Clone, Default)]
pub struct Viewer {
    /// The recorded author: an employee number, or `user:NAME` for an operator.
    pub id: String,
    pub name: String,
    /// The role, such as `manager`, which is shown as the message `role-manager`.
    pub role: &'static str,
    pub permits: BTreeSet<Permit>,
    /// The region that the user is limited to.
    pub region: Option<String>,
    /// The session token.
    pub token: String,
}

impl Viewer {
    pub fn actor(&self) -> Actor {
        Actor {
            name: self.id.clone(),
            permits: self.permits.clone(),
            region: self.region.clone(),
        }
    }
}

/// The store, region or chain that a page shows.
#[derive(Clone)]
pub struct Site {
    pub scope: ReportScope,
    /// The store's or region's name. It is empty for the chain.
    pub name: String,
    pub is_head_office: bool,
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
    pub items: BTreeMap<ItemId, Arc<Item>>,
    pub codes: BTreeMap<ItemCode, ItemId>,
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
    /// The argument for [`OfficeHost::undo`]. It is empty at a store if only head office can cancel the change.
    pub id: String,
    pub author: String,
    pub starts_ms: u64,
    /// The complete records, as they will be.
    pub records: Vec<Record>,
}

/// The result of a change.
#[derive(Clone, Debug, Default)]
pub struct SavedChange {
    /// The argument for [`OfficeHost::undo`], or `None` if nothing changed.
    pub id: Option<String>,
    /// A localized sentence that says how far the change has spread, such as "All 3 registers have it."
    pub status: String,
}
