//! Answers the window's queries about tenders.

use api::{LaneProblem, PaymentTypes, QueryReply};
use catalog::{Record, Role, Settings};
use ledger::Edit;
use model::Refusal;

use crate::Lane;
use crate::replies::unavailable;

impl Lane {
    /// Returns the tenders that the open sale can be refunded to now.
    pub(crate) fn refund_options(&self) -> Result<QueryReply, LaneProblem> {
        let options = self.with_context(sale::refund_options);
        options.map(QueryReply::RefundOptions).map_err(unavailable)
    }

    /// Changes which tenders the store accepts. This requires a manager.
    pub(crate) async fn set_payment_types(
        &self,
        types: PaymentTypes,
    ) -> Result<QueryReply, LaneProblem> {
        let manager = self.require_role(Role::Manager)?;
        let before = self.settings();
        let settings = Settings {
            standalone_terminal: types.standalone_terminal,
            disabled_tenders: types.disabled,
            custom_tenders: types.custom,
            ..Settings::clone(&*before.map_err(unavailable)?)
        };
        if !settings.has_valid_payment_types() {
            return Err(self.refusal_problem(Refusal::BadPaymentTypes));
        }
        let edit = Edit::new(manager.employee.0, vec![Record::Settings(settings)]);
        self.edit(edit).await.map_err(unavailable)?;
        Ok(QueryReply::PaymentTypesSet)
    }
}
