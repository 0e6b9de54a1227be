//! Shows an invitation code for a new register, and reports when that register has joined.

use api::{Query, QueryReply};
use lucide_icons::Icon;

use crate::sheet::{FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, Tone};
use crate::state::Model;

const NEW_CODE: &str = "new-code";
const DONE: &str = "done";

#[derive(Clone, Default)]
pub struct AddRegisterSheet {
    stage: Stage,
    /// The numbers of the lanes that the store had when the code was requested.
    known: Vec<u32>,
}

#[derive(Clone, Default)]
enum Stage {
    #[default]
    Requesting,
    Inviting {
        code: String,
        valid_minutes: u32,
    },
    Expired,
    Failed,
    /// The register with this name has joined.
    Joined(String),
}

impl AddRegisterSheet {
    fn request_code(&mut self, cx: &mut SheetContext<'_>) {
        let lanes = cx.model.view.iter().flat_map(|view| &view.status.lanes);
        self.known = lanes.map(|lane| lane.number).collect();
        self.stage = Stage::Requesting;
        cx.query("invite", Query::Invite);
    }
}

fn instructions(model: &Model, code: &str, valid_minutes: u32) -> Vec<PageBlock> {
    let choose = t!(
        model,
        "invite-step-choose",
        join = model.localize("join-title")
    );
    let steps = [
        model.localize("invite-step-connect"),
        &choose,
        model.localize("invite-step-enter"),
    ];
    let steps = (1..)
        .zip(steps)
        .map(|(number, step)| PageBlock::text(format!("{number}. {step}")));

    let validity = t!(model, "invite-validity", count = valid_minutes);
    let code = [
        PageBlock::Code(code.to_owned()),
        PageBlock::note(validity, Tone::Muted),
        model.note("invite-waiting", Tone::Info),
    ];
    steps.chain(code).collect()
}

impl Sheet for AddRegisterSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let page = model.page("action-invite");

        let problem = |page: Page, title, text| {
            page.block(model.hero(Icon::MonitorX, Tone::Warning, title, text))
                .button(model.primary_button(NEW_CODE, "invite-new-code"))
        };
        match &self.stage {
            Stage::Requesting => page.block(PageBlock::text(model.localize("invite-requesting"))),
            Stage::Inviting {
                code,
                valid_minutes,
            } => page.blocks(instructions(model, code, *valid_minutes)),
            Stage::Expired => problem(page, "invite-expired", "invite-expired-text"),
            Stage::Failed => problem(page, "invite-failed", "invite-failed-text"),
            Stage::Joined(name) => {
                let title = t!(model, "invite-joined", name = name);
                let text = model.localize("invite-joined-text");
                page.block(PageBlock::hero(Icon::CircleCheck, Tone::Good, title, text))
                    .button(model.button(NEW_CODE, "invite-another"))
                    .button(model.primary_button(DONE, "invite-done"))
            }
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        let is_inviting = matches!(self.stage, Stage::Inviting { .. });
        match event {
            SheetEvent::Opened | SheetEvent::Pressed(NEW_CODE) => self.request_code(cx),
            SheetEvent::Pressed(DONE) => cx.close(),
            SheetEvent::Reply(_, QueryReply::Invite((code, valid_minutes))) => {
                cx.set_timer(u64::from(valid_minutes) * 60_000);
                self.stage = Stage::Inviting {
                    code,
                    valid_minutes,
                };
            }
            SheetEvent::Failed(..) => {
                cx.clear_banner();
                self.stage = Stage::Failed;
            }
            SheetEvent::Timer if is_inviting => self.stage = Stage::Expired,
            SheetEvent::ViewChanged | SheetEvent::Resumed if is_inviting => {
                let mut lanes = cx.model.view.iter().flat_map(|view| &view.status.lanes);
                if let Some(new) = lanes.find(|lane| !self.known.contains(&lane.number)) {
                    self.stage = Stage::Joined(new.name.clone());
                }
            }
            _ => {}
        }
    }
}
