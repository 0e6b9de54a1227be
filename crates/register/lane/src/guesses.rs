//! Rate-limits failed attempts to enter a code, to prevent brute-force guessing. This covers gift cards,
//! store credit, receipts and the tickets of suspended sales.

use std::time::Duration;

use model::{Command, ItemCommand, Refusal, TenderCommand};
use parking_lot::Mutex;

/// The maximum number of wrong codes allowed in any [`WINDOW`]. A correct code does not reset the count.
const MISSES_MAX: usize = 5;
const WINDOW: Duration = Duration::from_secs(60);

/// Rate-limits wrong codes. Holds the monotonic times of the recent wrong codes.
#[derive(Default)]
pub struct GuessLimit(Mutex<Vec<Duration>>);

impl GuessLimit {
    pub fn check_allowed(&self, now: Duration) -> Result<(), Refusal> {
        let mut misses = self.0.lock();
        misses.retain(|at| now < *at + WINDOW);
        if misses.len() < MISSES_MAX {
            return Ok(());
        }
        let left = misses[0] + WINDOW - now;
        debug_assert!(!left.is_zero(), "expired misses are dropped");
        let seconds = u32::try_from(left.as_secs() + 1).unwrap_or(u32::MAX);
        Err(Refusal::TooManyWrongNumbers { seconds })
    }

    pub fn record_miss(&self, now: Duration) {
        self.0.lock().push(now);
    }
}

/// Whether a command contains a code that could be guessed, and is therefore subject to [`GuessLimit`].
pub fn has_guessable_code(command: &Command) -> bool {
    match command.without_approvals() {
        Command::Item(ItemCommand::Scan { code, .. }) => {
            let readings = catalog::scan_readings(code);
            readings
                .iter()
                .any(|code| model::is_receipt_or_ticket(code))
        }
        Command::Tender(TenderCommand::Tender { with, .. }) => with.stored_value().is_some(),
        _ => false,
    }
}

pub fn is_tender(command: &Command) -> bool {
    matches!(command.without_approvals(), Command::Tender(_))
}

/// Whether a refusal means that a guessable code was wrong.
pub fn is_miss(refusal: &Refusal, is_tender: bool) -> bool {
    match refusal {
        // Pulling the cable must not lift the limit. The number of a receipt or ticket is no secret.
        Refusal::CannotCheck { .. } => is_tender,
        Refusal::UnknownGiftCard { .. }
        | Refusal::BalanceAtOtherStore { .. }
        | Refusal::UnknownCredit { .. }
        | Refusal::ReceiptFromCopy { .. }
        | Refusal::InvalidBarcode => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_that_cannot_be_checked_is_both_a_guess_and_an_outage() {
        let refusal = Refusal::CannotCheck {
            what: String::new(),
        };
        assert!(is_miss(&refusal, true) && !is_miss(&refusal, false));
        assert!(crate::flight::outage_reason(&refusal).is_some());
    }

    #[test]
    fn the_wait_ends_a_minute_after_the_first_of_five_misses() {
        let limit = GuessLimit::default();
        for now in (0..5).map(Duration::from_secs) {
            assert_eq!(limit.check_allowed(now), Ok(()));
            limit.record_miss(now);
        }
        assert!(limit.check_allowed(Duration::from_secs(59)).is_err());
        assert_eq!(limit.check_allowed(WINDOW), Ok(()));
    }
}
