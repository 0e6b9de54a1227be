//! The back office of one store, served by a low-priority process next to each lane.
//!
//! The process owns nothing but `reports.db`, which it can rebuild. It reads the lane's state and asks the
//! lane for every change, so any other lane can take over a browser's session at any moment.

mod access;
mod attention;
mod card_results;
mod changes;
mod customers;
mod enrollment;
mod follower;
mod invoices;
mod journals;
mod lanes;
mod link;
mod records;
mod staff;
mod stock;
mod timeline;

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use api::link::LinkKey;
use api::{LaneProblem, LaneView, Query, QueryReply, Request, request};
use catalog::{Item, ItemCode, PhotoDigest, PhotoFile, Record, RecordKey, Reference};
use lane::BrowserForm;
use ledger::{Entry, LaneId, Seq, StoreId, StoreView, TableError};
use model::{BusinessDay, Refusal};
use office::{
    Cx, OfficeError, OfficeHost, OfficeResult, PageRoute, SavedChange, Site, SiteRecords, Viewer,
};
use parking_lot::Mutex;
use reports::{ReportDb, ReportScope};

use link::{Link, Message, StateKind};

pub use link::serve_link;

/// The messages of the pages that only a lane has.
static TEXTS: i18n::Texts = i18n::Texts::new([
    include_str!("../texts/en.ftl"),
    include_str!("../texts/de.ftl"),
    include_str!("../texts/fr.ftl"),
    include_str!("../texts/es.ftl"),
]);

/// The host of the pages at a lane.
pub struct LaneOffice {
    store: StoreId,
    lane: LaneId,
    link: Link,
    follower: follower::Follower,
    records: records::RecordCache,
    stock: stock::StockCache,
    /// Set once phone access has been on.
    certificates: Mutex<Option<access::StoreCertificates>>,
    join_code: Mutex<Option<lanes::IssuedCode>>,
}

/// Serves the back office of the lane in `dir`. Returns only if that fails.
pub async fn run(dir: &Path, key: LinkKey) -> io::Result<()> {
    let office = LaneOffice::open(dir, key).map_err(io::Error::other)?;
    let office = Arc::new(office);
    let following = office.clone();
    tokio::select! {
        served = access::serve(office, dir) => served,
        followed = tokio::task::spawn_blocking(move || following.follow()) => Ok(followed?),
    }
}

/// Returns the pages that only a lane has.
pub fn routes() -> Vec<PageRoute> {
    [
        access::routes(),
        card_results::routes(),
        changes::routes(),
        enrollment::routes(),
        invoices::routes(),
        lanes::routes(),
        staff::routes(),
    ]
    .concat()
}

/// Returns the host of one of this crate's own pages.
fn lane_office(cx: &Cx) -> &LaneOffice {
    cx.host_as()
}

fn from_problem(cx: &Cx, problem: LaneProblem) -> OfficeError {
    match problem {
        _ if problem.is_unknown_gift_card() => OfficeError::NotFound,
        LaneProblem::Refused {
            refusal: Refusal::NotAllowed { .. } | Refusal::NotSignedIn,
            ..
        } => OfficeError::Forbidden,
        LaneProblem::Refused { message, hint, .. } => {
            OfficeError::Invalid(format!("{message} {hint}").trim_end().to_owned())
        }
        LaneProblem::Invalid { message }
        | LaneProblem::NotFound { message }
        | LaneProblem::Conflict { message }
        | LaneProblem::Stopped { message }
        | LaneProblem::Unavailable { message } => {
            OfficeError::Invalid(i18n::without_details(&message))
        }
        LaneProblem::Internal { .. } | LaneProblem::Repeated => {
            OfficeError::unavailable(problem.message())
        }
        LaneProblem::Unapproved { stop } => access::explain(cx, stop),
    }
}

impl LaneOffice {
    fn open(dir: &Path, key: LinkKey) -> OfficeResult<LaneOffice> {
        let link = Link::new(key);
        let view: LaneView = link.ask_json(&Message::View, None)?;
        Ok(LaneOffice {
            store: view.store,
            lane: view.lane,
            link,
            follower: follower::Follower::open(dir, &view)?,
            records: Default::default(),
            stock: Default::default(),
            certificates: Mutex::default(),
            join_code: Mutex::default(),
        })
    }

    /// Reads a snapshot of the lane's tentative state. Every lookup is a round trip to the lane.
    fn read<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> OfficeResult<T> {
        let tables = self.link.snapshot(StateKind::Tentative)?;
        Ok(StoreView::query(&tables, read)?)
    }

    /// Reads up to `limit` entries from the lane's copy of a journal.
    fn entries(&self, lane: LaneId, mut from: Seq, limit: usize) -> OfficeResult<Vec<Entry>> {
        let mut all = Vec::new();
        while all.len() < limit {
            let limit = limit - all.len();
            let page = self.link.ask(&Message::Entries { lane, from, limit });
            let page: Vec<Entry> = match page {
                // The next segment may be on its way. The following call reports the error if it persists.
                Err(_) if !all.is_empty() => break,
                page => page?,
            };
            let Some(last) = page.last() else { break };
            from = last.seq + 1;
            all.extend(page);
        }
        Ok(all)
    }

    fn view(&self) -> OfficeResult<LaneView> {
        Ok(self.link.ask_json(&Message::View, None)?)
    }

    /// Sends a request to the lane in the viewer's name.
    fn ask<R: Request>(&self, cx: &Cx, request: R) -> OfficeResult<R::Reply> {
        let reply = self.ask_approved(cx, request, String::new(), false)?;
        reply.ok_or_else(|| {
            OfficeError::unavailable("a request that is not a form was taken for one")
        })
    }

    /// Sends a request that a manager approves at a register, after reading `summary`. Returns `None` if the form
    /// has already been carried out.
    fn ask_approved<R: Request>(
        &self,
        cx: &Cx,
        request: R,
        summary: String,
        asks_pin: bool,
    ) -> OfficeResult<Option<R::Reply>> {
        let reply = self.call(cx, request.into(), summary, asks_pin)?;
        Ok(reply.and_then(R::take_reply))
    }

    fn call(
        &self,
        cx: &Cx,
        query: Query,
        summary: String,
        asks_pin: bool,
    ) -> OfficeResult<Option<QueryReply>> {
        let form = BrowserForm {
            token: cx.viewer.token.clone(),
            id: cx.form_id(),
            summary,
            asks_pin,
        };

        match self.link.ask_json(&Message::Query(form), Some(&query))? {
            Ok(reply) => Ok(Some(reply)),
            Err(LaneProblem::Repeated) => Ok(None),
            Err(problem) => Err(from_problem(cx, problem)),
        }
    }
}

impl OfficeHost for LaneOffice {
    fn routes(&self) -> Vec<PageRoute> {
        routes()
    }

    fn texts(&self) -> &'static i18n::Texts {
        &TEXTS
    }

    fn has_name(&self, name: &str) -> bool {
        self.certificates
            .lock()
            .as_ref()
            .is_some_and(|all| all.name == name)
    }

    fn cookie_name(&self) -> String {
        format!("lanemesh-{}", self.store)
    }

    fn authenticate(&self, token: &str) -> OfficeResult<Option<Viewer>> {
        access::authenticate(self, token)
    }

    fn site(&self, _: Option<&Viewer>, _: Option<&str>) -> OfficeResult<Site> {
        let view = self.view()?;
        let settings = self.read(|store| Ok(store.settings()))?;
        let by_clock = view
            .now
            .business_day_starting_at(settings.day_starts_at_hour);
        let last_sale = view
            .register
            .last_receipt
            .as_ref()
            .map(|receipt| receipt.day);
        let (connected, expected) = lanes::count_connected(&view);
        Ok(Site {
            scope: ReportScope::Store(self.store),
            name: settings.store_name.clone(),
            is_head_office: false,
            store_count: 1,
            settings,
            now: view.now,
            today: by_clock.or_started_early(view.register.day.max(last_sale)),
            connected,
            expected,
        })
    }
}

impl office::host::SiteHost for LaneOffice {
    fn read_reports(&self, _: &Cx, query: &mut dyn FnMut(&dyn ReportDb)) -> OfficeResult<()> {
        self.refresh_reports();
        Ok(self.follower.file.read(query)?)
    }

    fn missing(&self, cx: &Cx, first: BusinessDay, last: BusinessDay) -> OfficeResult<Vec<String>> {
        let mut missing = Vec::from_iter(self.report_backlog(cx));
        missing.extend(self.silent_lanes(cx, first, last)?);
        Ok(missing)
    }

    fn records(&self, _: &Cx) -> OfficeResult<Arc<SiteRecords>> {
        self.current_records()
    }

    fn photo(&self, _: &Cx, item: &catalog::ItemId) -> OfficeResult<Option<PhotoDigest>> {
        Ok(self.read(|store| store.photo(item))?.digest)
    }

    fn photo_file(&self, cx: &Cx, digest: PhotoDigest) -> OfficeResult<Option<PhotoFile>> {
        self.ask(cx, request::Photo { digest })
    }

    fn keep_photo(&self, cx: &Cx, file: PhotoFile) -> OfficeResult<()> {
        self.ask(cx, request::KeepPhoto { file })
    }

    fn local_promotions(&self, _: &Cx) -> OfficeResult<maud::Html> {
        Ok(maud::html! {})
    }

    fn added_in_stores(&self, _: &Cx, _: catalog::RecordSection) -> OfficeResult<maud::Html> {
        Ok(maud::html! {})
    }

    fn items_in_stores(
        &self,
        _: &Cx,
        _: Vec<ItemCode>,
    ) -> OfficeResult<BTreeMap<ItemCode, Vec<Item>>> {
        Ok(BTreeMap::new())
    }

    fn records_in_stores(&self, _: &Cx, _: Vec<RecordKey>) -> OfficeResult<Vec<Record>> {
        Ok(Vec::new())
    }

    fn submit_change(&self, cx: &Cx, request: admin::AdminRequest) -> OfficeResult<SavedChange> {
        let request = Box::new(request);
        self.change(cx, request::SubmitChange { request }, String::new(), false)
    }

    fn forward(&self, cx: &Cx, query: Query, summary: String) -> OfficeResult<Option<QueryReply>> {
        self.call(cx, query, summary, false)
    }

    fn undo(&self, cx: &Cx, change: &str) -> OfficeResult<SavedChange> {
        match change.split_once(':') {
            None => {
                let request = request::Undo {
                    change: change.to_owned(),
                    is_confirmed: cx.is_confirmed(),
                };
                self.change(cx, request, String::new(), false)
            }
            Some(("review", id)) => self.review(cx, id, None),
            Some(_) => Err(OfficeError::NotFound),
        }
    }
}
