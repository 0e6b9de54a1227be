//! A store's exceptions with their decisions, and the incidents of its lanes.

use hq::{AlertCause, ScopeStore};
use ledger::{ExceptionRecord, Settlement};
use maud::{Html, html};
use office::pages::attention::AttentionItem;
use office::table::{DataCell, DataTable};
use office::widgets::{Tint, list, list_row, mark};
use office::{Cx, Icon, OfficeResult, PageResult, Permit, t};

use crate::stores::{named_store, store_url};
use crate::{actor, head_office, now_ms, wait};

pub(crate) fn describe(cx: &Cx, store: &ScopeStore, record: &ExceptionRecord) -> AttentionItem {
    AttentionItem::exception(cx, record, store.currency.parse().unwrap_or(cx.currency()))
}

pub(crate) fn problems_card(cx: &Cx, store: &ScopeStore) -> OfficeResult<Html> {
    let title = "nav-attention";
    let mut table = DataTable::new(cx, "problems", title)
        .paged()
        .when_empty("stores-no-problems")
        .column("stores-problem")
        .optional_numeric("attention-at-stake")
        .column("stores-decision");

    let (offset, limit) = cx.paging();
    for record in wait(head_office(cx).store_exceptions(store.store, offset, limit))? {
        let item = describe(cx, store, &record);
        let decision = match record.settled {
            Some(Settlement { by, at, decision }) => DataCell::text(decision).note(&format!(
                "{} · {}",
                catalog::number_in(&by),
                cx.when(at.unix_ms)
            )),
            None => DataCell::label(cx, "stores-problem-open"),
        };
        table.row([
            DataCell::new(html! { (item.title) }, &item.detail).note(&item.detail),
            item.at_stake
                .map(|it| DataCell::money(cx, it))
                .unwrap_or_default(),
            decision,
        ]);
    }

    let mut rows = Vec::new();
    for incident in wait(head_office(cx).lane_incidents(store.store))? {
        let is_edit = incident.cause == AlertCause::Customers;
        let message = if is_edit {
            "stores-changed-customers"
        } else {
            "stores-repudiated"
        };
        let text = t!(cx, message, detail = incident.detail);
        let lane = incident.lane.to_string();
        let at = incident.at_ms.to_string();
        let url = cx.url(
            "/stores/revert",
            &[("id", cx.param("id")), ("lane", &lane), ("at", &at)],
        );
        let may_undo = is_edit && cx.may(Permit::EditCustomers);
        let undo = html! { @if may_undo { (cx.action_button(&url, "undo-button")) } };
        rows.push(list_row(
            "",
            mark(Tint::Warn, Icon::TriangleAlert),
            &cx.when(incident.at_ms),
            &text,
            undo,
        ));
    }
    Ok(cx.card(title, html! { (list(rows)) (table) }))
}

pub(crate) fn revert_customers(cx: &Cx) -> PageResult {
    let store = named_store(cx)?.store;
    let lane = cx.parse_param("lane")?;
    let at_ms = cx.parse_param("at")?;

    let count = wait(head_office(cx).revert_customers(&actor(cx), store, lane, at_ms, now_ms()))?;
    cx.done(
        &store_url(cx, store),
        t!(cx, "stores-reverted", count = count),
    )
}
