//! The sheet that shows the store's registers, their open sales, head office and anything that needs attention.

use api::{LaneView, OpenSaleLocation, PeerStatus, Query, QueryReply, SuspendedSaleSummary};
use lucide_icons::Icon;

use super::form::{FormSheet, Submission};
use super::store_fields::CODE;
use crate::commands::Action;
use crate::registers::{RegisterCondition, take_over_command};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow,
    Tone,
};
use crate::state::Model;
use crate::status::{head_office_text, printer_warning, status_text};

/// How often the open sales are loaded, in milliseconds.
const REFRESH_MS: u64 = 2_000;

#[derive(Clone, Default)]
pub struct RegistersSheet {
    open_sales: Vec<SuspendedSaleSummary>,
}

fn take_over_id(at: &OpenSaleLocation) -> String {
    format!("take-over-{}", at.lane)
}

impl RegistersSheet {
    fn sales(&self) -> impl Iterator<Item = (&SuspendedSaleSummary, &OpenSaleLocation)> {
        self.open_sales
            .iter()
            .filter_map(|sale| Some((sale, sale.open_at.as_ref()?)))
    }

    fn row(&self, model: &Model, view: &LaneView, lane: &PeerStatus) -> TableRow {
        let (state, tone) = match RegisterCondition::of(lane) {
            RegisterCondition::This => ("lane-this", Tone::Normal),
            RegisterCondition::Connected => ("lane-reached", Tone::Good),
            RegisterCondition::SwitchedOff => ("lane-switched-off", Tone::Muted),
            RegisterCondition::Down if view.status.waiting_for.contains(&lane.number) => {
                ("lane-awaited", Tone::Error)
            }
            RegisterCondition::Down => ("lane-away", Tone::Error),
        };

        let sale = self.sales().find(|(_, at)| at.lane == lane.number);
        let summary = sale.map_or(TableCell::from(""), |(sale, at)| {
            let items = t!(model, "registers-open-sale", count = at.items);
            let total = sale.due.map(|due| model.format_total(due));
            TableCell::with_detail(items, total.unwrap_or_default())
        });

        let button = match sale {
            Some((_, at)) if !lane.reachable => {
                let button = model.button(take_over_id(at), "takeover-accept");
                TableCell::Button(button.enabled(!model.has_sale()))
            }
            _ => "".into(),
        };

        TableRow::new(lane.number.to_string())
            .cell(&lane.name)
            .cell(TableCell::toned(model.localize(state), tone))
            .cell(summary)
            .cell(button)
    }
}

/// Returns the blocks that say how this register is doing.
fn condition_blocks(model: &Model, view: &LaneView) -> Vec<PageBlock> {
    let status = status_text(view);

    let mut blocks = vec![PageBlock::note(status.headline, status.tone)];
    if !status.detail.is_empty() && !model.is_waiting_for_lanes() {
        blocks.push(PageBlock::text(status.detail));
    }

    let warnings = view
        .status
        .warnings
        .iter()
        .cloned()
        .chain(printer_warning(view));
    blocks.extend(warnings.map(|warning| PageBlock::note(warning, Tone::Warning)));
    if view.status.hq.configured {
        blocks.push(model.heading("head-office"));
        blocks.push(PageBlock::text(head_office_text(view)));
    }
    blocks
}

pub(super) fn rejoin_form(model: &Model) -> FormSheet {
    let build = |model: &Model, values: &FieldValues| {
        let code = values.string(CODE);
        let language = model.language();
        Submission::Query(match model.start_fault {
            Some(_) => Query::Rejoin { code, language },
            // The register keeps its name.
            None => Query::Join {
                code,
                lane_name: String::new(),
                language,
            },
        })
    };

    FormSheet::new(model, "join-title", "join-submit", build)
        .block(PageBlock::text(super::store_fields::where_to_get_a_code(
            model,
        )))
        .block(model.text_field(CODE, "join-code").required())
}

impl Sheet for RegistersSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let mut page = model.page("action-registers");
        let Some(view) = &model.view else {
            return page;
        };

        let table = PageTable::new(model)
            .left("", 1.3)
            .left("", 2.2)
            .left("", 2.8)
            .left("", 2.3)
            .left("", 2.2);
        let rows = view
            .status
            .lanes
            .iter()
            .map(|lane| self.row(model, view, lane));
        page.side = condition_blocks(model, view);

        if model.can_continue() {
            page = page.button(
                model
                    .button("continue", "action-continue")
                    .icon(Icon::Unplug),
            );
        }
        let is_manager = model.signed_in_role() == Some(catalog::Role::Manager);
        if view.status.has_left || (is_manager && !model.has_sale()) {
            page = page.button(model.button("rejoin", "join-submit"));
        }

        page.scans()
            .subtitle(&view.store_name)
            .block(table.rows(rows))
            .button(
                model
                    .button("devices", "action-devices")
                    .icon(Icon::Printer),
            )
            .button(model.primary_button("done", "devices-done"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Timer => cx.query("sales", Query::OpenSales),
            SheetEvent::Reply(_, QueryReply::OpenSales(sales)) => {
                self.open_sales = sales;
                cx.set_timer(REFRESH_MS);
            }
            SheetEvent::Failed("sales", _) => cx.set_timer(REFRESH_MS),
            SheetEvent::Pressed("continue") => {
                cx.close();
                cx.perform(Action::ContinueWithoutLanes);
            }
            SheetEvent::Pressed("rejoin") => cx.open(rejoin_form(cx.model).returning_to_sale()),
            SheetEvent::Pressed("devices") => {
                cx.close();
                cx.perform(Action::Devices);
            }
            // The sheet has no input to lose, so a scan goes on to the sale.
            SheetEvent::Scanned(code) => {
                cx.close();
                cx.scan(code);
            }
            SheetEvent::Pressed("done") => cx.close(),
            SheetEvent::Pressed(id) => {
                if let Some((_, at)) = self.sales().find(|(_, at)| take_over_id(at) == id) {
                    cx.close_all();
                    cx.send(take_over_command(at));
                }
            }
            _ => {}
        }
    }
}
