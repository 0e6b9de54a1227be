//! Removes notices that no longer describe what is on screen. A failure stays until it is replaced or
//! dismissed.

use crate::commands::ScreenState;
use crate::state::{Model, Notice, NoticeKind, Reminder};

/// How long an informational notice stays on screen, in milliseconds.
const INFO_LIFETIME_MS: u64 = 60_000;

/// How long the cashier needs to notice a refusal while scanning, in milliseconds.
const READING_TIME_MS: u64 = 2_000;

impl Model {
    /// Reminds the cashier of money for as long as a notice lasts, or until the next sale is paid. One reminder
    /// never replaces another.
    pub(super) fn remind(&mut self, text: String) {
        let until_ms = self.clock_ms + INFO_LIFETIME_MS;
        self.reminders.push(Reminder { text, until_ms });
    }

    /// Keeps a refusal on screen long enough to be read. Use it for a scan that is not listed with the sale.
    pub(super) fn hold_notice(&mut self) {
        self.notice_held_ms = self.clock_ms + READING_TIME_MS;
    }
}

/// The notice and its context before a message is handled.
pub(super) struct NoticeContext {
    notice: Option<Notice>,
    screen: (ScreenState, usize, usize),
}

impl NoticeContext {
    pub fn of(model: &Model) -> NoticeContext {
        NoticeContext {
            notice: model.notice.clone(),
            screen: (model.screen_state(), model.panels.len(), model.sheets.len()),
        }
    }

    /// Removes the notice if the user's input has led to another screen, or if the notice is old.
    pub fn clear_if_stale(self, model: &mut Model, is_input: bool) {
        model
            .reminders
            .retain(|reminder| model.clock_ms < reminder.until_ms);

        let is_refusal = |notice: &Notice| notice.kind != NoticeKind::Info;
        let is_held = model.clock_ms < model.notice_held_ms && self.notice.iter().any(is_refusal);
        let is_displaced = match &model.notice {
            Some(notice) => !is_refusal(notice),
            None => !is_input,
        };
        if is_held && is_displaced {
            model.notice = self.notice;
            return;
        }

        if model.notice != self.notice {
            model.notice_shown_ms = model.clock_ms;
            return;
        }
        let screen = (model.screen_state(), model.panels.len(), model.sheets.len());
        let has_moved_on = screen != self.screen;
        let is_old = model.clock_ms >= model.notice_shown_ms + INFO_LIFETIME_MS;
        let is_stale = |notice: &mut Notice| match notice.kind {
            NoticeKind::Info => (is_input && has_moved_on) || is_old,
            NoticeKind::Refused => is_input && has_moved_on && !is_held,
            NoticeKind::Failed => false,
        };
        model.notice.take_if(is_stale);
    }
}
