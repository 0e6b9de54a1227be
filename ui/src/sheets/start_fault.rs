//! Explains why the lane cannot start, and offers the remedies. Nobody can sign in, so none of them needs a PIN.

use api::{Query, StartFault};
use lucide_icons::Icon;

use super::form::{FormSheet, Submission};
use crate::commands::Action;
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::Model;

const CONFIRMED: &str = "confirmed";

#[derive(Clone)]
pub(crate) struct StartFaultSheet;

impl Sheet for StartFaultSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let fault = model.start_fault.unwrap_or(StartFault::NotResponding);
        let (reason, remedy, may_replace_data) = match fault {
            StartFault::Outdated => ("start-outdated", "start-update", false),
            StartFault::DiskFull => ("start-disk-full", "start-free-space", false),
            StartFault::DiskUnusable => ("start-disk-unusable", "start-restart", true),
            StartFault::Damaged => ("start-damaged", "start-recover", true),
            StartFault::InUse => ("start-in-use", "start-restart", false),
            StartFault::Network => ("start-network", "start-restart", false),
            StartFault::Options => ("start-options", "start-correct-options", false),
            StartFault::NotResponding => ("start-not-responding", "start-restart", true),
        };
        let recoveries = [
            model.button("rejoin", "join-submit"),
            model.button("start-over", "start-over"),
        ];

        let mut page = model
            .page("start-failed")
            .subtitle(model.localize("start-retrying"))
            .block(model.hero(Icon::TriangleAlert, Tone::Error, reason, remedy))
            .blocks(
                model
                    .view
                    .is_some()
                    .then(|| PageBlock::note(model.lane_down_text(), Tone::Warning)),
            )
            .button(model.button("shut-down", "closed-shut-down"))
            .button(model.button("wifi", "action-wifi"))
            .without_back();
        if may_replace_data {
            page.footer.extend(recoveries);
        }
        page
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Pressed("shut-down") => cx.perform(Action::ShutDown),
            SheetEvent::Pressed("wifi") => cx.open(super::wifi::WifiSheet::default()),
            SheetEvent::Pressed("rejoin") => {
                let form = super::registers::rejoin_form(cx.model);
                cx.open(form.done_message(cx.model.localize("starting")));
            }
            SheetEvent::Pressed("start-over") => cx.open(start_over_form(cx.model)),
            _ => {}
        }
    }
}

fn start_over_form(model: &Model) -> FormSheet {
    let build = |_: &Model, values: &FieldValues| {
        if values.is_on(CONFIRMED) {
            return Submission::Query(Query::SetDataAside);
        }

        Submission::Invalid(CONFIRMED, "start-over-unconfirmed")
    };
    FormSheet::new(model, "start-over-title", "start-over", build)
        .block(model.note("start-over-text", Tone::Warning))
        .block(SheetField::toggle(
            CONFIRMED,
            model.localize("start-over-confirm"),
        ))
        .done_message(model.localize("starting"))
        .danger()
}
