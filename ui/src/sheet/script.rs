//! Translates the steps of a script into touches, for tests and screenshots.

use super::{SheetFieldKind, SheetInput};
use crate::commands::Action;
use crate::message::Message;
use crate::state::Model;

/// Returns the messages for one step on the open sheet, or `None` if the page has no such control or option.
///
/// `name` touches the control with that id or label. `name=value` replaces a field's text, or chooses the
/// option with that value or label.
pub fn script_messages(model: &Model, step: &str) -> Option<Vec<Message>> {
    let page = model.sheet_page()?;
    let touch = |id: &str| Message::Sheet(SheetInput::Touch(id.to_owned()));
    if let Some(control) = page.find(step) {
        return Some(vec![touch(control.id())]);
    }
    let (name, value) = step.split_once('=')?;
    let field = page.find(name)?.field()?;
    if field.kind.is_typed() {
        let typed = Message::Typed(value.to_owned());
        let focus = touch(&field.id);
        return Some(vec![focus, Message::Do(Action::Clear), typed]);
    }
    if field.kind == SheetFieldKind::Toggle {
        let is_right = model.sheet()?.values().is_on(&field.id) == (value == "on");
        return Some(Vec::from_iter((!is_right).then(|| touch(&field.id))));
    }
    let mut options = field.kind.options().iter();
    let option = options.find(|option| option.value == value || option.label == value)?;
    Some(vec![Message::Sheet(SheetInput::Choose {
        field: field.id.clone(),
        value: option.value.clone(),
    })])
}
