//! The store's open exceptions, and a manager's decisions.

use api::request;
use ledger::{ExceptionKind, ExceptionRecord};
use office::host::AttentionHost;
use office::pages::attention::{AttentionItem, resolutions};
use office::{Cx, Icon, OfficeError, OfficeResult, SavedChange, t};

use crate::LaneOffice;

fn describe(cx: &Cx, record: &ExceptionRecord, blocks_publication: bool) -> AttentionItem {
    let (icon, link) = match record.kind {
        ExceptionKind::DeliveredTwice => (Icon::Truck, Some("/stock/receive")),
        ExceptionKind::StockConflict => (Icon::Truck, Some("/stock/movements")),
        ExceptionKind::StockRecount => (Icon::ClipboardList, Some("/stock?show=recount")),
        ExceptionKind::StockBelowZero => (Icon::Package, Some("/stock?show=negative")),
        ExceptionKind::UpdateFailed => (Icon::Download, Some("/lanes")),
        ExceptionKind::TransferWaiting => (Icon::Truck, Some("/stock/transfers")),
        _ => (Icon::TriangleAlert, None),
    };
    let decisions = if blocks_publication {
        cx.options(&[
            ("ours", "attention-keep-ours"),
            ("theirs", "attention-use-theirs"),
        ])
    } else if link.is_some() {
        cx.options(&[("dismissed", "attention-dismiss")])
    } else {
        resolutions(cx)
    };
    AttentionItem {
        icon,
        is_urgent: link.is_none(),
        link: link.map(str::to_owned),
        decisions,
        ..AttentionItem::exception(cx, record, cx.currency())
    }
}

impl LaneOffice {
    /// Records the review of a cash difference or a cost increase. Without a decision, it is reopened.
    pub(crate) fn review(
        &self,
        cx: &Cx,
        id: &str,
        decision: Option<&str>,
    ) -> OfficeResult<SavedChange> {
        let call = request::Review {
            id: id.to_owned(),
            decision: decision.map(str::to_owned),
        };
        cx.send(call)?;
        Ok(SavedChange {
            id: Some(format!("review:{id}")),
            status: String::new(),
        })
    }
}

impl AttentionHost for LaneOffice {
    fn attention(&self, cx: &Cx) -> OfficeResult<Vec<AttentionItem>> {
        self.read(|store| {
            let mut items = Vec::new();
            if store.open_exception_count()? > 0 {
                for record in store
                    .named_exceptions()?
                    .iter()
                    .filter(|it| it.settled.is_none())
                {
                    let held_back = store.held_back_records(record.number)?;
                    let mut item = describe(cx, record, !held_back.is_empty());
                    if let Some(lane) = record.predecessor()
                        && let Some(predecessor) = store.lane(lane)?
                    {
                        // Retiring needs an approval at a register, which the lane's own page asks for.
                        item.link = Some(format!("/lanes/view?number={}", predecessor.number));
                        item.detail =
                            format!("{} {}", item.detail, t!(cx, "attention-retire-hint"));
                        item.decisions = cx.options(&[("keep", "attention-keep-both")]);
                    }
                    items.push(item);
                }
            }
            Ok(items)
        })
    }

    fn decide(&self, cx: &Cx, id: &str, decision: &str) -> OfficeResult<SavedChange> {
        let Ok(number) = id.parse() else {
            return self.review(cx, id, Some(decision));
        };
        let open = self.attention(cx)?.into_iter().find(|it| it.id == id);
        let open = open.ok_or_else(|| cx.invalid("attention-settled"))?;
        let chosen = open.decisions.into_iter().find(|it| it.0 == decision);
        let call = request::Settle {
            number,
            decision: chosen.ok_or(OfficeError::NotFound)?.1,
            accept_published: decision == "theirs",
        };
        cx.send(call)?;
        Ok(SavedChange::default())
    }
}
