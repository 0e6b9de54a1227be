//! The back office at head office: the host of the shared pages, and the pages that only a chain has.
//!
//! Every request has a scope, which is the chain, a region or a store. It is checked against the user's region
//! once, and pages then show only the stores in it. All state is in the database. A process keeps only caches.

mod administration;
mod adoption;
mod allocation;
mod attention;
mod changes;
mod customers;
mod journals;
mod lanes;
mod problems;
mod publishing;
mod records;
mod scope;
mod sign_in;
mod staff;
mod standings;
mod stock;
mod stores;
mod today;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::middleware::{map_request, map_request_with_state};
use axum::response::Response;
use catalog::{Item, ItemCode, PhotoDigest, PhotoFile, Record, RecordKey};
use hq::{HeadOffice, HqError};
use hq_http::{HqPeer, HqServices, now_ms};
use i18n::Texts;
use model::BusinessDay;
use office::{
    ClientInfo, Cx, OfficeError, OfficeHost, OfficeResult, PageRoute, SavedChange, Site,
    SiteRecords, Viewer,
};
use reports::ReportDb;
use tokio::runtime::Handle;
use wire::HqPhotoRequest;

use scope::{publish_scope, stores_in_scope};

/// The messages of the chain's pages.
static TEXTS: Texts = Texts::new([
    include_str!("../texts/en.ftl"),
    include_str!("../texts/de.ftl"),
    include_str!("../texts/fr.ftl"),
    include_str!("../texts/es.ftl"),
]);

/// The host of the pages at head office.
pub struct ChainOffice {
    hq: HeadOffice,
    services: HqServices,
    records: records::RecordCache,
    stock: stock::StockCache,
    standings: standings::StandingCache,
}

/// Builds the pages for [`hq_http::HqConfig::pages`]. It must be called within the server's runtime.
pub fn pages(services: HqServices) -> axum::Router {
    let office = Arc::new(ChainOffice {
        hq: services.hq().clone(),
        records: Default::default(),
        stock: Default::default(),
        standings: Default::default(),
        services,
    });

    let shared = office.clone();
    tokio::spawn(async move {
        tokio::select! {
            () = shared.services.stopping() => {}
            () = shared.standings.keep_fresh(&shared.hq) => {}
            () = shared.clone().refresh_records() => {}
        }
    });
    office::router(office.clone())
        .layer(map_request_with_state(office, identify))
        .layer(map_request(add_client_info))
}

async fn identify(
    State(office): State<Arc<ChainOffice>>,
    request: Request,
) -> Result<Request, Response> {
    let (parts, body) = request.into_parts();
    if let Some(secret) = office::cookie(&parts.headers, &office.cookie_name()) {
        office.services.identify(&parts.extensions, secret).await?;
    }
    Ok(Request::from_parts(parts, body))
}

async fn add_client_info(mut request: Request) -> Request {
    if let Some(&HqPeer { address, is_tls }) = request.extensions().get() {
        let address = address.ip().to_canonical();
        request
            .extensions_mut()
            .insert(ClientInfo { address, is_tls });
    }
    request
}

/// Returns the host of one of this crate's own pages.
fn chain(cx: &Cx) -> &ChainOffice {
    cx.host_as()
}

fn head_office(cx: &Cx) -> &HeadOffice {
    &chain(cx).hq
}

/// Waits for a call to head office. Pages run on the runtime's blocking threads.
fn wait<T>(call: impl Future<Output = Result<T, HqError>>) -> OfficeResult<T> {
    Handle::current().block_on(call).map_err(office_error)
}

fn office_error(error: HqError) -> OfficeError {
    match error {
        HqError::NotFound(_) | HqError::UnknownStore(_) | HqError::UnknownLane { .. } => {
            OfficeError::NotFound
        }
        HqError::Forbidden(_) | HqError::Unauthenticated(_) => OfficeError::Forbidden,
        HqError::Invalid(_) | HqError::Conflict(_) | HqError::BadPublication(_) => {
            OfficeError::invalid(error)
        }
        HqError::Refused(refusal) => OfficeError::Refused(*refusal),
        HqError::Question(questions) => OfficeError::Question(questions),
        _ => OfficeError::unavailable(error),
    }
}

fn actor(cx: &Cx) -> admin::Actor {
    cx.viewer.actor.clone()
}

/// Returns the pages that only head office has.
pub fn routes() -> Vec<PageRoute> {
    [
        administration::routes(),
        adoption::routes(),
        allocation::routes(),
        publishing::routes(),
        scope::routes(),
        sign_in::routes(),
        stores::routes(),
        today::routes(),
    ]
    .concat()
}

impl OfficeHost for ChainOffice {
    fn routes(&self) -> Vec<PageRoute> {
        routes()
    }

    fn texts(&self) -> &'static Texts {
        &TEXTS
    }

    fn has_name(&self, name: &str) -> bool {
        let url = self.services.address().url().parse::<axum::http::Uri>();
        url.is_ok_and(|url| url.host() == Some(name))
    }

    fn cookie_name(&self) -> String {
        // The processes of one head office share their public URL.
        let hash = blake3::hash(self.services.address().url().as_bytes());
        format!("lanemesh-hq-{:.8}", hash.to_hex())
    }

    fn authenticate(&self, token: &str) -> OfficeResult<Option<Viewer>> {
        sign_in::authenticate(self, token)
    }

    fn site(&self, viewer: Option<&Viewer>, scope: Option<&str>) -> OfficeResult<Site> {
        scope::site(self, viewer, scope)
    }
}

impl office::host::SiteHost for ChainOffice {
    fn read_reports(&self, _: &Cx, query: &mut dyn FnMut(&dyn ReportDb)) -> OfficeResult<()> {
        self.hq.report_blocking(query).map_err(office_error)
    }

    fn missing(&self, cx: &Cx, _: BusinessDay, last: BusinessDay) -> OfficeResult<Vec<String>> {
        standings::missing(cx, last)
    }

    fn records(&self, cx: &Cx) -> OfficeResult<Arc<SiteRecords>> {
        Ok(self.records_of(publish_scope(cx))?.site)
    }

    fn submit_change(&self, cx: &Cx, change: admin::AdminRequest) -> OfficeResult<SavedChange> {
        changes::submit(cx, change)
    }

    fn photo(&self, cx: &Cx, item: &catalog::ItemId) -> OfficeResult<Option<PhotoDigest>> {
        let photos = cx.once(|| Ok(self.records_of(publish_scope(cx))?.photos))?;
        Ok(photos.get(item).copied())
    }

    fn photo_file(&self, _: &Cx, digest: PhotoDigest) -> OfficeResult<Option<PhotoFile>> {
        let request = HqPhotoRequest {
            wanted: vec![digest],
            ..HqPhotoRequest::default()
        };
        Ok(wait(self.hq.exchange_photos(request))?.files.pop())
    }

    fn keep_photo(&self, _: &Cx, file: PhotoFile) -> OfficeResult<()> {
        let request = HqPhotoRequest {
            files: vec![file],
            ..HqPhotoRequest::default()
        };
        wait(self.hq.exchange_photos(request)).map(drop)
    }

    fn local_promotions(&self, cx: &Cx) -> OfficeResult<maud::Html> {
        publishing::local_promotions(cx)
    }

    fn added_in_stores(
        &self,
        cx: &Cx,
        section: catalog::RecordSection,
    ) -> OfficeResult<maud::Html> {
        adoption::list(cx, section)
    }

    fn items_in_stores(
        &self,
        cx: &Cx,
        codes: Vec<ItemCode>,
    ) -> OfficeResult<BTreeMap<ItemCode, Vec<Item>>> {
        wait(self.hq.items_in_stores(publish_scope(cx), codes, now_ms()))
    }

    fn records_in_stores(&self, cx: &Cx, keys: Vec<RecordKey>) -> OfficeResult<Vec<Record>> {
        wait(self.hq.records_in_stores(publish_scope(cx), keys, now_ms()))
    }

    fn forward(
        &self,
        cx: &Cx,
        query: api::Query,
        _: String,
    ) -> OfficeResult<Option<api::QueryReply>> {
        wait(self.hq.answer(query, actor(cx), now_ms())).map(Some)
    }

    fn undo(&self, cx: &Cx, change: &str) -> OfficeResult<SavedChange> {
        match change.split_once(':') {
            Some(("draft", id)) => changes::undo_draft(cx, id),
            Some(("publication", number)) => changes::withdraw(cx, number),
            _ => Err(OfficeError::NotFound),
        }
    }
}
