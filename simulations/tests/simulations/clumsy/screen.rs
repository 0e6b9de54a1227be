//! What the cashier reads from the screen.

use model::Line;
use ui::commands::ScreenState;
use ui::panel::Panel;
use ui::state::{ItemPrompt, MissingInput, Model, NoticeKind};

use super::goods::{ITEMS, PLU};
use super::world::{Article, label};

/// The screens that the cashier can tell apart.
#[derive(Debug, PartialEq)]
pub enum Screen {
    Busy,
    SignIn,
    /// A prompt about the item with this name, or a form with this title.
    Question(String),
    /// A question about a value, and whether it names an item with that code.
    Doubt(bool),
    Variants,
    Return,
    RefusedScans,
    Sale,
    Other,
}

pub fn is_searching(model: &Model) -> bool {
    !model.disconnected
        && model
            .list()
            .is_some_and(|list| list.ticket.is_some() && list.picks_first)
}

pub fn read_screen(model: &Model) -> Screen {
    let is_waiting = model.in_flight.is_some()
        || is_searching(model)
        || model.awaited_reply.is_some()
        || !model.lookups.is_empty()
        || model.pending_card_request().is_some();

    match (model.screen_state(), &model.prompt, model.panels.last()) {
        _ if is_waiting || model.disconnected => Screen::Busy,
        (ScreenState::Starting, ..) => Screen::Busy,
        (ScreenState::SignIn | ScreenState::Locked, ..) => Screen::SignIn,
        _ if !model.entry.is_empty() => Screen::Other,
        (
            _,
            Some(ItemPrompt {
                missing: MissingInput::Confirmation(check),
                ..
            }),
            _,
        ) => Screen::Doubt(check.item.is_some()),
        (_, Some(prompt), _) => Screen::Question(prompt.description.to_uppercase()),
        _ if !model.outbox.is_empty() => Screen::Busy,
        (ScreenState::Panel, _, Some(Panel::Receipt(_))) => Screen::Return,
        (
            ScreenState::Panel,
            _,
            Some(Panel::Payment(ui::payment::PaymentPanel::Confirm { .. })),
        ) => Screen::Doubt(false),
        (ScreenState::Panel, _, Some(Panel::Variants(_))) => Screen::Variants,
        (ScreenState::Sheet, ..) => Screen::Question(model.sheet_page().unwrap().title),
        (ScreenState::Panel, ..) => Screen::Other,
        _ if !model.refused_scans().is_empty() => Screen::RefusedScans,
        _ => Screen::Sale,
    }
}

pub fn shows_refusal(model: &Model, article: &Article) -> bool {
    let is_refusal = |notice: &ui::state::Notice| {
        (notice.kind != NoticeKind::Info
            || notice
                .message
                .eq_ignore_ascii_case(&format!("Not added: {}", article.name)))
            && model.notice_shown_ms >= article.scanned_at_ms
    };
    // An item that is on an open receipt is returned instead of sold.
    let is_returned = |line: &&Line| line.item.0 == article.name && label(line) == "MISTAKE";
    // The refusal of a coupon or a receipt is a notice, which gives way to the next refusal.
    let is_listed = |scan: &model::RefusedScan| {
        [article.code.as_str(), article.name].contains(&scan.code.as_str())
            || (scan.lacks_variant && article.name.starts_with("SWEATER"))
            || (article.is_garbled && scan.is_unknown)
            || !ITEMS.contains(&article.name)
    };

    model.notice.iter().any(is_refusal)
        || (article.code == PLU
            && model
                .sheet()
                .is_some_and(|open| open.error("percent").is_some()))
        || model.lines().iter().any(is_returned)
        || model.refused_scans().iter().any(is_listed)
}
