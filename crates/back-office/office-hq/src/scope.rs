//! Decides which stores a request may see, and lets the user choose among them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::{Settings, fold_text};
use hq::{PublishScope, ScopeStore, StoreCondition};
use maud::html;
use office::widgets::{Tint, icon_row};
use office::{
    Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, Site, Viewer, form, t,
};
use reports::ReportScope;

use crate::{ChainOffice, head_office, now_ms, wait};

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/scope", Permit::View, picker)]
}

pub(crate) fn publish_scope(cx: &Cx) -> PublishScope {
    match &cx.site.scope {
        ReportScope::Chain => PublishScope::Chain,
        ReportScope::Region(region) => PublishScope::Region(region.clone()),
        ReportScope::Store(store) => PublishScope::Store(*store),
    }
}

/// Returns the largest scope that a user may see.
pub(crate) fn widest(viewer: &Viewer) -> PublishScope {
    viewer
        .actor
        .region
        .clone()
        .map_or(PublishScope::Chain, PublishScope::Region)
}

/// Returns the current scope, and every scope that contains one of `stores`.
pub(crate) fn overlapping(cx: &Cx, stores: &[ScopeStore]) -> BTreeSet<PublishScope> {
    stores
        .iter()
        .flat_map(ScopeStore::scopes)
        .chain([publish_scope(cx)])
        .collect()
}

pub(crate) fn scope_name(cx: &Cx, scope: &PublishScope, stores: &[ScopeStore]) -> String {
    match scope {
        PublishScope::Chain => t!(cx, "nav-all-stores"),
        PublishScope::Region(region) => region.clone(),
        PublishScope::Store(id) => {
            let store = stores.iter().find(|store| store.store == *id);
            store.map_or_else(|| id.to_string(), |store| store.name.clone())
        }
    }
}

/// Returns the stores in the current scope, ordered by name.
pub(crate) fn stores_in_scope(cx: &Cx) -> OfficeResult<Vec<ScopeStore>> {
    cx.once(|| wait(head_office(cx).stores_in(publish_scope(cx))))
}

/// Returns whether a scope lies entirely within the user's part of the chain.
pub(crate) fn covers(cx: &Cx, scope: &PublishScope) -> OfficeResult<bool> {
    match wait(head_office(cx).require_scope(&cx.viewer.actor, scope.clone())) {
        Err(OfficeError::Forbidden) => Ok(false),
        checked => checked.map(|()| true),
    }
}

impl ChainOffice {
    /// Returns the settings that determine how amounts, times and tiers are shown. They are those of the first
    /// store with the most common currency and time zone, or the published ones if the scope has no store yet.
    fn display_settings(
        &self,
        scope: PublishScope,
        stores: &[ScopeStore],
    ) -> OfficeResult<Settings> {
        let mut counts = BTreeMap::<_, usize>::new();
        for store in stores {
            *counts.entry(&store.currency).or_default() += usize::from(!store.currency.is_empty());
            *counts.entry(&store.time_zone).or_default() +=
                usize::from(!store.time_zone.is_empty());
        }
        let Some(store) = stores
            .iter()
            .rev()
            .max_by_key(|it| (counts[&it.currency], counts[&it.time_zone]))
        else {
            return wait(self.hq.settings_in(scope, now_ms()));
        };
        let mut own = wait(
            self.hq
                .settings_in(PublishScope::Store(store.store), now_ms()),
        )?;
        own.currency = store.currency.parse().unwrap_or(own.currency);
        own.day_starts_at_hour = own.day_starts_at_hour.min(23);
        if !store.time_zone.is_empty() {
            own.time_zone.clone_from(&store.time_zone);
        }
        if stores.len() == 1 {
            return Ok(own);
        }
        Ok(Settings {
            currency: own.currency,
            time_zone: own.time_zone,
            language: own.language,
            country: own.country,
            tiers: own.tiers,
            day_starts_at_hour: own.day_starts_at_hour,
            ..Settings::default()
        })
    }
}

pub(crate) fn site(
    office: &ChainOffice,
    viewer: Option<&Viewer>,
    requested: Option<&str>,
) -> OfficeResult<Site> {
    let mut scope = PublishScope::Chain;
    let mut stores = Vec::new();
    let mut settings = Settings::default();
    if let Some(viewer) = viewer {
        let requested = requested.map_or(Ok(widest(viewer)), str::parse);
        scope = requested.map_err(|_| OfficeError::NotFound)?;
        wait(office.hq.require_scope(&viewer.actor, scope.clone()))?;
        stores = wait(office.hq.stores_in(scope.clone()))?;
        settings = office.display_settings(scope.clone(), &stores)?;
    }

    let (scope, name) = match scope {
        PublishScope::Chain => (ReportScope::Chain, String::new()),
        PublishScope::Region(region) => (ReportScope::Region(region.clone()), region),
        PublishScope::Store(id) => {
            let store = stores.first().ok_or(OfficeError::NotFound)?;
            (ReportScope::Store(id), store.name.clone())
        }
    };
    let now = office::local_time(&settings.time_zone, now_ms());

    let total = stores.len();
    stores.retain(|store| !store.is_in_contact(now.unix_ms));
    let away = office.standings(&stores)?;
    let closed = away
        .values()
        .filter(|it| it.health.activity == StoreCondition::Closed);
    Ok(Site {
        scope,
        name,
        is_head_office: true,
        store_count: total,
        now,
        today: now.business_day_starting_at(settings.day_starts_at_hour),
        settings: Arc::new(settings),
        connected: total - stores.len(),
        expected: total - closed.count(),
    })
}

fn picker(cx: &Cx) -> PageResult {
    let stores = wait(head_office(cx).stores_in(widest(&cx.viewer)))?;
    let mut groups = BTreeMap::from([(widest(&cx.viewer), 0)]);
    for store in &stores {
        let [chain, region, _] = store.scopes();
        groups.entry(chain).and_modify(|count| *count += 1);
        if !store.region.is_empty() {
            *groups.entry(region).or_default() += 1;
        }
    }
    let groups = groups.into_iter().map(|(scope, count)| {
        let note = t!(cx, "stores-count", count = count);
        (scope_name(cx, &scope, &[]), note, Icon::Map, scope)
    });
    let stores = stores.into_iter().map(|it| {
        (
            it.name,
            it.region,
            Icon::Store,
            PublishScope::Store(it.store),
        )
    });
    let wanted = fold_text(cx.param("q"));
    let choices = groups
        .chain(stores)
        .filter(|(name, note, ..)| fold_text(&format!("{name} {note}")).contains(&wanted));
    let mut choices = cx.current_page(choices);
    let has_more = choices.len() == cx.paging().1 && choices.pop().is_some();
    let back = cx.back("/");
    let path = back.split('?').next().unwrap_or("/");
    let body = html! {
        .card {
            .toolbar { (form::search(cx, "stores-search", &["back"])) }
            #results {
                .list {
                    @for (name, note, symbol, scope) in &choices {
                        @let tint = if *scope == publish_scope(cx) { Tint::Info } else { Tint::Plain };
                        (icon_row(&cx.link_with(path, "scope", &scope.to_string()), tint, *symbol, name, note))
                    }
                }
                @if choices.is_empty() { p.empty { (t!(cx, "table-empty")) } }
                @if has_more || cx.has("page") { .table-foot { (office::table::pager(cx, has_more)) } }
            }
        }
    };
    cx.page("stores-choose", body)
}
