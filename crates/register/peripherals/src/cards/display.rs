//! Uses the card terminal as a customer display, showing the sale's total after each scan and during payment.
//! It never delays a payment: an update that cannot be shown immediately is skipped.

use std::time::Duration;

use crate::{RegisterState, Services};

/// The delay before trying again after the terminal failed to show text. Many terminals have no customer
/// display.
const RETRY_DELAY: Duration = Duration::from_secs(60);

#[derive(Default)]
pub struct CustomerDisplay {
    /// The rows currently displayed. Empty if the terminal is showing its own content.
    rows: Vec<String>,
    retry_at: Duration,
}

impl CustomerDisplay {
    /// Returns the rows to show, if the display's content has changed.
    pub fn update(&mut self, now: &RegisterState, services: &Services) -> Option<Vec<String>> {
        if services.clock.monotonic_time() < self.retry_at {
            return None;
        }
        // Between sales, show the store's name if a sale was displayed before.
        let totals = now.totals.as_ref();
        if totals.is_none() && self.rows.len() <= 1 {
            return None;
        }
        // The display keeps its rows until a later update can read the settings.
        let settings = services.tentative.settings().ok()?;
        let rows = match totals {
            Some(totals) => devices::customer_display_rows(totals, settings.locale()),
            None => vec![settings.store_name.clone()],
        };
        if rows == self.rows {
            return None;
        }
        self.rows.clone_from(&rows);
        Some(rows)
    }

    pub fn on_failure(&mut self, now: Duration) {
        self.rows.clear();
        self.retry_at = now + RETRY_DELAY;
    }
}
