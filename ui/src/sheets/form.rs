//! A sheet with a few fields and one button that submits them.

use api::{Query, QueryReply};
use model::Command;

use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
};
use crate::state::{Model, NoticeKind};

/// The id of the submit button.
pub const SUBMIT: &str = "submit";

/// The id of a [`reason_field`].
pub const REASON: &str = "reason";

/// Returns a required choice between reasons, which are given as message ids.
pub fn reason_field(model: &Model, reasons: &[&'static str]) -> SheetField {
    let options = reasons.iter().map(|id| (*id, model.localize(id)));
    SheetField::choice(REASON, model.localize("prompt-reason"), options).required()
}

/// Returns the text of the reason that was chosen in a [`reason_field`].
pub fn reason(model: &Model, values: &FieldValues, reasons: &[&'static str]) -> String {
    reason_field(model, reasons).display_value(values)
}

/// The request that a submitted form sends to the lane.
#[derive(Clone, Debug)]
pub enum Submission {
    Command(Command),
    Query(Query),
    /// Nothing is sent, and the form closes.
    Unchanged,
    /// Nothing is sent, because a value is invalid. The message appears below the field.
    Invalid {
        field: &'static str,
        message: String,
    },
}

type BuildSubmission = std::rc::Rc<dyn Fn(&Model, &FieldValues) -> Submission>;

/// A form that closes once the lane has accepted it, and keeps its input if the lane refuses.
#[derive(Clone)]
pub struct FormSheet {
    page: Page,
    initial: Vec<(&'static str, String)>,
    build: BuildSubmission,
    done_message: Option<String>,
    returns_to_sale: bool,
}

impl FormSheet {
    /// Returns a form without fields. `build` is called only with values that passed the fields' own checks.
    pub fn new(
        title: impl Into<String>,
        submit_label: impl Into<String>,
        build: impl Fn(&Model, &FieldValues) -> Submission + 'static,
    ) -> FormSheet {
        FormSheet {
            page: Page::new(title).button(SheetButton::new(SUBMIT, submit_label).primary()),
            initial: Vec::new(),
            build: std::rc::Rc::new(build),
            done_message: None,
            returns_to_sale: false,
        }
    }

    /// Appends a field or any other block.
    pub fn block(mut self, block: impl Into<PageBlock>) -> FormSheet {
        self.page.main.push(block.into());
        self
    }

    /// Sets a field's initial value.
    pub fn value(mut self, id: &'static str, value: impl Into<String>) -> FormSheet {
        self.initial.push((id, value.into()));
        self
    }

    /// Marks the submission as one that cannot be undone.
    pub fn danger(mut self) -> FormSheet {
        self.page.footer = self
            .page
            .footer
            .into_iter()
            .map(SheetButton::danger)
            .collect();
        self
    }

    /// Makes the form close the sheets below it too, once the lane has accepted it.
    pub fn returning_to_sale(mut self) -> FormSheet {
        self.returns_to_sale = true;
        self
    }

    /// Sets the notice that is shown after the lane has accepted the form.
    pub fn done_message(mut self, message: impl Into<String>) -> FormSheet {
        self.done_message = Some(message.into());
        self
    }
}

impl Sheet for FormSheet {
    fn page(&self, _: &Model, _: &FieldValues) -> Page {
        self.page.clone()
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                for (id, value) in self.initial.drain(..) {
                    cx.set(id, value);
                }
            }
            SheetEvent::Pressed(SUBMIT) => match (self.build)(cx.model, cx.values()) {
                Submission::Command(command) => cx.submit(SUBMIT, command),
                Submission::Query(query) => cx.request(SUBMIT, query),
                Submission::Unchanged => cx.close(),
                Submission::Invalid { field, message } => cx.set_error(field, message),
            },
            SheetEvent::Failed(..) => {
                for pin in self
                    .page
                    .fields()
                    .filter(|field| field.kind == crate::sheet::SheetFieldKind::Pin)
                {
                    cx.set(&pin.id, "");
                    cx.focus(&pin.id);
                }
            }
            SheetEvent::Reply(_, QueryReply::SetupFailed(fault)) => {
                super::store_fields::show_fault(cx, fault);
            }
            SheetEvent::Done(..) | SheetEvent::Reply(..) => {
                if let Some(message) = self.done_message.take() {
                    cx.notify(NoticeKind::Info, message, "");
                }
                if self.returns_to_sale {
                    cx.close_all();
                } else {
                    cx.close();
                }
            }
            _ => {}
        }
    }
}
