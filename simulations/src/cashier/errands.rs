//! Uncommon work between customers, which covers the commands and exceptions that ordinary sales never reach.
//!
//! Commands are written as they are in the HTTP API. A refusal is a violation unless the errand names it.

mod office;
mod sales;

use model::{Command, Refusal};
use serde_json::Value;

use super::SimCashier;
use super::requests::with_approval;
use crate::fixtures::MANAGER_ID;
use crate::scenario::Errand;

/// The fraction of customers who are followed by an errand.
const ERRAND_PERMILLE: u64 = 600;

/// Builds the command with this name and these fields.
fn command(name: &str, mut fields: Value) -> Command {
    fields["type"] = name.into();
    serde_json::from_value(fields).expect("an errand's commands are well-formed")
}

/// Builds a command that has no fields.
fn bare(name: &str) -> Command {
    command(name, serde_json::json!({}))
}

/// Like [`command`], with the manager's approval.
fn approved(name: &str, fields: Value) -> Command {
    with_approval(MANAGER_ID, command(name, fields))
}

impl SimCashier {
    pub(super) async fn maybe_run_errand(&mut self) {
        let errands = &self.store.scenario.errands;
        if errands.is_empty() || !self.rng.chance_permille(ERRAND_PERMILLE) {
            return;
        }
        let errand = *self.rng.pick(errands);
        self.slot
            .record_event(format!("starts the errand {errand}"));
        match errand {
            Errand::Lock => self.lock_and_call_manager().await,
            Errand::Training => self.train().await,
            Errand::WrongPins => self.guess_pins().await,
            Errand::RecoverPin => self.recover_pin().await,
            Errand::ConfirmDate => self.confirm_date().await,
            Errand::Corrections => self.correct_sale().await,
            Errand::Quote => self.save_and_resume_quote().await,
            Errand::Customers => self.maintain_customers().await,
            Errand::Serial => self.sell_serial_number().await,
            Errand::CancelCard => self.cancel_card().await,
            Errand::Takeover => self.race_takeover().await,
            Errand::CloseStore => self.close_store().await,
            Errand::Shipment => self.receive_shipment().await,
            Errand::NewItem => self.add_item().await,
            Errand::Forgery => self.offer_forgery().await,
            Errand::BadRecord => self.journal_bad_record().await,
            Errand::BadCard => self.take_bad_card().await,
            Errand::OnAccount => self.sell_on_account().await,
            Errand::ErasedAccount => self.sell_to_erased_customer().await,
            Errand::NoReceipt => self.refund_without_receipt().await,
            Errand::Doorbuster => self.sell_doorbusters().await,
            Errand::Delivery => self.receive_and_sell().await,
            Errand::Settle => self.settle_exception().await,
            Errand::LastUnit => self.sell_last_unit().await,
        }
    }

    async fn expect_all(&mut self, commands: Vec<Command>) {
        for command in commands {
            self.expect_ok(command).await;
        }
    }

    /// Executes a command that may be refused for the given reasons. Returns whether it was executed.
    pub(super) async fn try_unless(
        &mut self,
        command: Command,
        is_expected: impl Fn(&Refusal) -> bool,
    ) -> bool {
        let response = self.send_command(command.clone()).await;
        self.handle_response(&command, response, is_expected)
            .is_some()
    }
}
