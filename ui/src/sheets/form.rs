//! A sheet with a few fields and one button that submits them.

use std::rc::Rc;

use api::{Query, QueryReply};
use model::Command;

use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
    SheetFieldKind,
};
use crate::state::Model;

/// The id of the submit button.
pub const SUBMIT: &str = "submit";

/// The id of a [`reason_field`].
pub const REASON: &str = "reason";

/// Returns a label that states the amount in a field, once there is one.
pub fn amount_label(
    title: &'static str,
    field: &'static str,
) -> impl Fn(&Model, &FieldValues) -> Option<String> {
    move |model, values| {
        let amount = values.money(field, model.currency()?, model.locale())?;
        Some(format!("{title} {}", model.format_total(amount)))
    }
}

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
pub enum Submission {
    Command(Command),
    Query(Query),
    /// Nothing is sent, and the form closes.
    Unchanged,
    /// Nothing is sent, because a value is invalid. The field's id is followed by the id of the message that appears
    /// below it.
    Invalid(&'static str, &'static str),
}

type BuildSubmission = Rc<dyn Fn(&mut Model, &FieldValues) -> Submission>;

type BuildButton = Rc<dyn Fn(&Model, &FieldValues) -> SheetButton>;

/// A form that closes once the lane has accepted it, and keeps its input if the lane refuses.
#[derive(Clone)]
pub struct FormSheet {
    page: Page,
    submit: Option<SheetButton>,
    /// Makes the submit button from the values, if the form commits money.
    commit: Option<BuildButton>,
    initial: Vec<(&'static str, String)>,
    build: BuildSubmission,
    done_message: Option<String>,
    returns_to_sale: bool,
}

impl FormSheet {
    /// Returns a form without fields. `build` is called only with values that passed the fields' own checks.
    pub fn new(
        model: &Model,
        title_id: &'static str,
        submit_id: &'static str,
        build: impl Fn(&Model, &FieldValues) -> Submission + 'static,
    ) -> FormSheet {
        FormSheet {
            submit: Some(model.primary_button(SUBMIT, submit_id)),
            build: Rc::new(move |model, values| build(model, values)),
            ..FormSheet::question(model.localize(title_id), |_, _| {})
        }
    }

    /// Returns a form that closes as soon as it has passed its values to `answer`.
    pub fn question(title: &str, answer: impl Fn(&mut Model, &FieldValues) + 'static) -> FormSheet {
        FormSheet {
            build: Rc::new(move |model, values| {
                answer(model, values);
                Submission::Unchanged
            }),
            page: Page::new(title),
            submit: Some(SheetButton::new(SUBMIT, title).primary()),
            commit: None,
            initial: Vec::new(),
            done_message: None,
            returns_to_sale: false,
        }
    }

    pub fn beside_sale(mut self) -> FormSheet {
        self.page.is_beside_sale = true;
        self
    }

    /// Names the line of the sale that the form applies to.
    pub fn about(mut self, model: &Model, line: Option<u32>) -> FormSheet {
        if let Some(line) = line.and_then(|line| model.cart()?.line(line)) {
            self.page.subtitle.clone_from(&line.description);
        }
        self
    }

    /// Inserts a block above the fields.
    pub fn intro(mut self, block: PageBlock) -> FormSheet {
        self.page.main.insert(0, block);
        self
    }

    /// Appends the field that submits the form. A choice takes the place of the submit button.
    pub fn last(mut self, field: SheetField) -> FormSheet {
        if matches!(field.kind, SheetFieldKind::Choice(_)) {
            self.submit = None;
        }
        self.block(field.submits(SUBMIT))
    }

    /// Appends a field or any other block.
    pub fn block(mut self, block: impl Into<PageBlock>) -> FormSheet {
        self.page.main.push(block.into());
        self
    }

    /// Appends a block below the keypad.
    pub fn side(mut self, block: impl Into<PageBlock>) -> FormSheet {
        self.page.side.push(block.into());
        self
    }

    /// Sets a field's initial value.
    pub fn value(mut self, id: &'static str, value: impl Into<String>) -> FormSheet {
        self.initial.push((id, value.into()));
        self
    }

    /// Makes the form commit money. `label` states the result, or is `None` while the values make none.
    pub fn commits(
        self,
        label: impl Fn(&Model, &FieldValues) -> Option<String> + 'static,
    ) -> FormSheet {
        self.commits_with(move |model, values| model.commit_button(SUBMIT, label(model, values)))
    }

    pub fn commits_with(
        mut self,
        button: impl Fn(&Model, &FieldValues) -> SheetButton + 'static,
    ) -> FormSheet {
        self.commit = Some(Rc::new(button));
        self
    }

    /// Marks the submission as one that cannot be undone.
    pub fn danger(mut self) -> FormSheet {
        self.submit = self.submit.map(SheetButton::danger);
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
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let commit = self.commit.as_ref().map(|build| build(model, values));
        let footer = Vec::from_iter(commit.or(self.submit.clone()));
        Page {
            footer,
            ..self.page.clone()
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                for (id, value) in self.initial.drain(..) {
                    cx.set(id, value);
                }

                // This brings up the on-screen keyboard for a text field.
                if let Some(first) = self.page.fields().next()
                    && self.page.is_beside_sale
                {
                    cx.focus(&first.id);
                }
            }

            SheetEvent::Pressed(SUBMIT) => match (self.build)(cx.model, &cx.state.values) {
                Submission::Command(command) => cx.submit(SUBMIT, command),
                Submission::Query(query) => cx.request(SUBMIT, query),
                Submission::Unchanged => cx.close(),
                Submission::Invalid(field, message) => cx.reject(field, message),
            },

            SheetEvent::Failed(..) => {
                for pin in self
                    .page
                    .fields()
                    .filter(|field| field.kind == SheetFieldKind::Pin)
                {
                    cx.set(&pin.id, "");
                    cx.focus(&pin.id);
                }
            }

            SheetEvent::Reply(
                _,
                QueryReply::Join(Err(fault))
                | QueryReply::Rejoin(Err(fault))
                | QueryReply::SetDataAside(Err(fault)),
            ) => {
                super::store_fields::show_fault(cx, fault);
            }

            SheetEvent::Done(..) | SheetEvent::Reply(..) => {
                if let Some(message) = self.done_message.take() {
                    cx.announce(message);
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
