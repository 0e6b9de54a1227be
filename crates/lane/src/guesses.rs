//! Rate-limits wrong codes for gift cards, store credit, receipts and suspend tickets, to prevent brute-force
//! guessing.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use model::{Command, ItemCommand, PaymentMethod, Refusal, SessionCommand, TenderCommand};

/// This many misses are allowed in any [`WINDOW`]. A hit does not reset the count.
const MISSES_MAX: usize = 5;
const WINDOW: Duration = Duration::from_secs(60);

/// The times of recent misses, by the monotonic clock.
#[derive(Default)]
pub struct GuessLimit(Mutex<Vec<Duration>>);

impl GuessLimit {
    pub fn check(&self, now: Duration) -> Result<(), Refusal> {
        let mut misses = self.misses();
        misses.retain(|at| now < *at + WINDOW);
        if misses.len() < MISSES_MAX {
            return Ok(());
        }
        let left = misses[0] + WINDOW - now;
        let seconds = u32::try_from(left.as_secs() + 1).unwrap_or(u32::MAX);
        Err(Refusal::TooManyWrongNumbers { seconds })
    }

    pub fn miss(&self, now: Duration) {
        self.misses().push(now);
    }

    fn misses(&self) -> MutexGuard<'_, Vec<Duration>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether a command contains a code that is subject to the guess limit.
pub fn has_guessable_code(command: &Command) -> bool {
    match command {
        Command::Item(ItemCommand::Scan { code, .. }) => model::is_bearer_code(code),
        Command::Session(SessionCommand::Approved { command, .. })
        | Command::Session(SessionCommand::AtRisk { command, .. }) => has_guessable_code(command),
        Command::Tender(TenderCommand::Tender {
            with: PaymentMethod::GiftCard { .. },
            ..
        }) => true,
        // A refund to new store credit has no number yet.
        Command::Tender(TenderCommand::Tender {
            with: PaymentMethod::StoreCredit { number },
            ..
        }) => number.contains(char::is_numeric),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_ends_a_minute_after_the_first_of_five_misses() {
        let limit = GuessLimit::default();
        for now in (0..5).map(Duration::from_secs) {
            assert_eq!(limit.check(now), Ok(()));
            limit.miss(now);
        }
        assert!(limit.check(Duration::from_secs(59)).is_err());
        assert_eq!(limit.check(WINDOW), Ok(()));
    }
}
