//! The chain's problems that need a person. Stores that share a cause share an entry.

use std::collections::BTreeMap;

use hq::{AlertCause, Completeness, ScopeStore};
use itertools::Itertools;
use money::Money;
use office::host::AttentionHost;
use office::pages::attention::AttentionItem;
use office::{Cx, Icon, OfficeError, OfficeResult, SavedChange, t};
use reports::{ReportFilter, ReportScope, SalesGroup};

use crate::standings::{NAMED_MAX, Standings, is_offline, offline_text};
use crate::stores::{finding_text, store_url};
use crate::{ChainOffice, head_office, publishing, stores_in_scope, today, wait};

/// The number of open exceptions up to which each has an entry of its own.
const EXCEPTIONS_LISTED_MAX: u64 = 25;

fn item(icon: Icon, title: String, detail: String, link: String) -> AttentionItem {
    AttentionItem {
        id: format!("{}:{link}", icon.unicode()),
        icon,
        is_urgent: false,
        title,
        detail,
        at_stake: None,
        link: Some(link),
        decisions: Vec::new(),
    }
}

/// Returns the name of the only store or else their number, and a link to them.
fn subject(cx: &Cx, stores: &[&ScopeStore], tab: &str) -> (String, String) {
    match stores {
        [only] => (only.name.clone(), store_url(cx, only.store)),
        _ => (
            t!(cx, "stores-count", count = stores.len()),
            cx.link_with("/stores", "tab", tab),
        ),
    }
}

fn names(stores: &[&ScopeStore]) -> String {
    let named = stores.iter().take(NAMED_MAX).map(|it| it.name.as_str());
    named
        .chain((stores.len() > NAMED_MAX).then_some("…"))
        .join(", ")
}

/// Estimates today's sales that have not arrived, from the same hours a week ago.
fn unreported_sales(cx: &Cx, store: &ScopeStore) -> OfficeResult<Option<Money>> {
    let before_now = |day| {
        let filter = ReportFilter::new(&ReportScope::Store(store.store), day, day)
            .in_currency(cx.currency());
        let rows =
            cx.report(|db| reports::sales_before_hour(db, &filter, SalesGroup::Total, cx.hour()))?;
        OfficeResult::Ok(rows.first().map_or(0, |row| row.net.minor()))
    };
    let minor = before_now(today::week_ago(cx))?.saturating_sub(before_now(cx.site.today)?);
    Ok((minor > 0).then(|| cx.amount(minor)))
}

fn offline(
    cx: &Cx,
    stores: &[ScopeStore],
    standings: &Standings,
) -> OfficeResult<Vec<AttentionItem>> {
    let offline = Vec::from_iter(stores.iter().filter(|it| is_offline(cx, it, standings)));
    if offline.len() > NAMED_MAX {
        let title = t!(cx, "chain-many-offline", count = offline.len());
        let (_, link) = subject(cx, &offline, "offline");
        return Ok(vec![item(Icon::WifiOff, title, names(&offline), link)]);
    }

    let items = offline.into_iter().map(|store| {
        let mut item = item(
            Icon::WifiOff,
            offline_text(cx, store),
            t!(cx, "chain-offline-note"),
            store_url(cx, store.store),
        );
        item.at_stake = unreported_sales(cx, store)?;
        Ok(item)
    });
    items.collect()
}

/// Returns whether head office lacks part of the store's last business day.
pub(crate) fn is_incomplete(store: &ScopeStore, standings: &Standings) -> bool {
    let yesterday = standings.get(&store.store).and_then(|it| it.days.last());
    yesterday.is_some_and(|it| matches!(it.status, Completeness::Partial | Completeness::Missing))
}

pub(crate) fn exceptions(store: &ScopeStore, standings: &Standings) -> u64 {
    standings
        .get(&store.store)
        .map_or(0, |it| it.health.open_exceptions)
}

fn open_exceptions(
    cx: &Cx,
    stores: &[ScopeStore],
    standings: &Standings,
) -> OfficeResult<Vec<AttentionItem>> {
    let troubled = Vec::from_iter(stores.iter().filter(|it| exceptions(it, standings) > 0));
    let count = troubled
        .iter()
        .map(|it| exceptions(it, standings))
        .fold(0, u64::saturating_add);
    if count > EXCEPTIONS_LISTED_MAX {
        let (subject, link) = subject(cx, &troubled, "problems");
        let title = t!(cx, "chain-exceptions", count = count, stores = subject);
        return Ok(vec![item(
            Icon::Inbox,
            title,
            t!(cx, "chain-exceptions-note"),
            link,
        )]);
    }

    let mut items = Vec::new();
    for store in troubled {
        let limit = exceptions(store, standings) as usize;
        let records = wait(head_office(cx).store_exceptions(store.store, 0, limit))?;
        for record in records.iter().filter(|it| it.settled.is_none()) {
            let mut item = crate::problems::describe(cx, store, record);
            item.title = format!("{}: {}", store.name, item.title);
            item.link = Some(store_url(cx, store.store));
            items.push(item);
        }
    }
    Ok(items)
}

fn alerts(cx: &Cx, stores: &[ScopeStore]) -> OfficeResult<Vec<AttentionItem>> {
    let alerts = wait(head_office(cx).alerts(cx.viewer.actor.region.clone(), false, None, None))?;
    let by_id = BTreeMap::from_iter(stores.iter().map(|it| (it.store, it)));
    let items = alerts.items.iter().filter_map(|alert| {
        let (icon, message) = match alert.cause {
            // These are listed as soon as they occur, before an alert is due.
            AlertCause::Silent | AlertCause::IncompleteDay { .. } => return None,
            AlertCause::Publication => (Icon::Send, "chain-alert-publication"),
            AlertCause::Clock => (Icon::Clock, "chain-alert-clock"),
            AlertCause::Disk => (Icon::HardDrive, "chain-alert-disk"),
            AlertCause::Journal => (Icon::TriangleAlert, "chain-alert-journal"),
            AlertCause::Customers => (Icon::TriangleAlert, "chain-alert-customers"),
            AlertCause::Repudiation => (Icon::TriangleAlert, "chain-alert-repudiation"),
        };
        let stores = Vec::from_iter(
            alert
                .remaining
                .iter()
                .filter_map(|id| by_id.get(id).copied()),
        );
        let link = store_url(cx, stores.first()?.store);
        Some(item(icon, t!(cx, message), names(&stores), link))
    });
    Ok(items.collect())
}

impl AttentionHost for ChainOffice {
    fn attention(&self, cx: &Cx) -> OfficeResult<Vec<AttentionItem>> {
        let stores = stores_in_scope(cx)?;
        let standings = self.standings(&stores)?;
        let mut items = offline(cx, &stores, &standings)?;
        for item in &mut items {
            item.is_urgent = true;
        }

        let incomplete = Vec::from_iter(stores.iter().filter(|it| is_incomplete(it, &standings)));
        if let Some(first) = incomplete.first() {
            let (subject, link) = subject(cx, &incomplete, "incomplete");
            let reason = standings[&first.store]
                .days
                .last()
                .and_then(|it| it.reasons.first());
            let detail = match reason {
                Some(reason) if incomplete.len() == 1 => finding_text(cx, reason),
                _ => names(&incomplete),
            };
            items.push(item(
                Icon::CalendarX,
                t!(cx, "chain-incomplete", stores = subject),
                detail,
                link,
            ));
        }
        items.extend(open_exceptions(cx, &stores, &standings)?);
        items.extend(alerts(cx, &stores)?);
        for draft in publishing::waiting(cx, &stores)? {
            let link = cx.link_to("/publishing/draft", &draft.id);
            items.push(item(
                Icon::Send,
                t!(
                    cx,
                    "chain-approve",
                    author = publishing::person(&draft.actor.name)
                ),
                publishing::title(cx, draft.headline.as_ref(), draft.records),
                link,
            ));
        }
        Ok(items)
    }

    /// Each entry links to its own page instead of offering decisions.
    fn decide(&self, _: &Cx, _: &str, _: &str) -> OfficeResult<SavedChange> {
        Err(OfficeError::NotFound)
    }
}
