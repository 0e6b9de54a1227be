//! The printer, card terminal and scale that are attached to a lane. They can be replaced while it runs.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use api::LaneProblem;
use catalog::Language;
use i18n::device;
use model::Register;
use peripherals::{CardTerminal, ReceiptPrinter};
use tokio::sync::watch;

use super::needs::Scale;
use crate::shared::Answer;

pub struct AttachedDevices {
    pub printer: watch::Sender<Option<Arc<dyn ReceiptPrinter>>>,
    /// Only the register's task replaces the terminal, so that this never happens during a card payment.
    pub terminal: watch::Sender<Option<Arc<dyn CardTerminal>>>,
    /// See [`peripherals::RegisterLink::is_terminal_down`].
    pub is_terminal_down: Arc<AtomicBool>,
    pub scale: watch::Sender<Option<Arc<dyn Scale>>>,
}

impl AttachedDevices {
    /// Replaces the card terminal, unless a payment still needs the current one.
    pub fn replace_terminal(
        &self,
        terminal: Option<Arc<dyn CardTerminal>>,
        register: &Register,
        language: Language,
    ) -> Answer<()> {
        let mut tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
        let has_card = tenders.any(|tender| tender.card().is_some());
        if register.cards.in_flight.is_some() || has_card {
            return Err(LaneProblem::conflict(
                device::TERMINAL_IN_USE.localize(language),
            ));
        }
        self.terminal.send_replace(terminal);
        Ok(())
    }
}
