//! Uses the card terminal as a customer display, showing the sale's total after each scan and during payment.
//! It never delays a payment: an update that cannot be shown immediately is skipped.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use providers::SharedClock;
use replica::TentativeReader;

use super::CardTerminal;
use crate::register::RegisterState;

/// The delay before trying again after the terminal failed to show text. Many terminals have no customer
/// display.
const RETRY_DELAY: Duration = Duration::from_secs(60);

pub struct CustomerDisplay {
    terminal: Arc<dyn CardTerminal>,
    state: TentativeReader,
    clock: SharedClock,
    /// The rows currently displayed. Empty if the terminal is showing its own content.
    rows: Vec<String>,
    retry_at: Duration,
}

impl CustomerDisplay {
    pub fn new(
        terminal: Arc<dyn CardTerminal>,
        state: TentativeReader,
        clock: SharedClock,
    ) -> CustomerDisplay {
        CustomerDisplay {
            terminal,
            state,
            clock,
            rows: Vec::new(),
            retry_at: Duration::ZERO,
        }
    }

    /// Updates the display if its content has changed. The returned future reports whether that succeeded.
    pub fn update(&mut self, now: &RegisterState) -> Option<BoxFuture<'static, bool>> {
        if self.clock.monotonic_time() < self.retry_at {
            return None;
        }
        // Between sales, show the store's name if a sale was displayed before.
        let totals = now.totals.as_ref();
        if totals.is_none() && self.rows.len() <= 1 {
            return None;
        }
        let settings = self.state.settings().ok()?;
        let rows = match totals {
            Some(totals) => devices::customer_display_rows(totals, settings.locale()),
            None => vec![settings.store_name.clone()],
        };
        if rows == self.rows {
            return None;
        }
        self.rows.clone_from(&rows);
        Some(self.terminal.show_text(rows))
    }

    pub fn on_shown(&mut self, was_shown: bool) {
        if !was_shown {
            self.rows.clear();
            self.retry_at = self.clock.monotonic_time() + RETRY_DELAY;
        }
    }
}
