//! Connects the store to head office with an enrollment code, and shows whether it is syncing.

use api::{EnrollReply, Query, QueryReply};
use lucide_icons::Icon;

use crate::sheet::{FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, Tone};
use crate::state::Model;
use crate::status::head_office_text;

const CODE: &str = "code";
const CONNECT: &str = "connect";
const JOIN: &str = "join";
const DONE: &str = "done";

#[derive(Clone, Default)]
pub struct EnrollmentSheet {
    /// The code that was sent last, and the reply to it.
    code: String,
    reply: Option<EnrollReply>,
}

/// Returns head office's address and the state of the upload, or nothing if the store is not enrolled.
fn connection_blocks(model: &Model) -> Vec<PageBlock> {
    let blocks = model.view.iter().filter_map(|view| {
        let address = view.status.hq.address.clone()?;
        Some([
            PageBlock::Heading(address),
            PageBlock::text(head_office_text(view)),
        ])
    });
    blocks.flatten().collect()
}

impl Sheet for EnrollmentSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let page = model.page("head-office");
        let connection = connection_blocks(model);

        if let Some(EnrollReply::Question(differences)) = &self.reply {
            let differences = differences
                .iter()
                .map(|it| PageBlock::text(it.localize(model.locale())));
            return page
                .block(PageBlock::Heading(
                    model.localize("enrollment-review").to_owned(),
                ))
                .blocks(differences)
                .button(model.primary_button(JOIN, "enrollment-join"));
        }

        if self.reply.is_some() {
            return page
                .block(model.hero(
                    Icon::CircleCheck,
                    Tone::Good,
                    "enrollment-done",
                    "enrollment-done-text",
                ))
                .blocks(connection)
                .button(model.primary_button(DONE, "invite-done"));
        }

        let instructions = if connection.is_empty() {
            "enrollment-intro"
        } else {
            "enrollment-change"
        };
        let code = model.text_field(CODE, "enrollment-code");
        page.blocks(connection)
            .block(PageBlock::text(model.localize(instructions)))
            .block(code.required().submits(CONNECT))
            .button(model.primary_button(CONNECT, "enrollment-connect"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Pressed(CONNECT) => {
                self.code = cx.text(CODE).to_owned();
                cx.request(
                    CONNECT,
                    Query::Enroll {
                        code: self.code.clone(),
                        is_confirmed: false,
                    },
                );
            }
            SheetEvent::Pressed(JOIN) => {
                cx.request(
                    JOIN,
                    Query::Enroll {
                        code: self.code.clone(),
                        is_confirmed: true,
                    },
                );
            }
            SheetEvent::Reply(_, QueryReply::Enroll(reply)) => {
                self.reply = Some(reply.clone());
                cx.set_unsaved(false);
                cx.clear_banner();
            }
            // This selects the code, so that pasting another one replaces it.
            SheetEvent::Failed(..) => cx.focus(CODE),
            SheetEvent::Pressed(DONE) => cx.close(),
            _ => {}
        }
    }
}
