//! Words refusals in the store's language.

use std::fmt::Display;

use admin::{Actor, AdminRefusal, Permit};
use api::LaneProblem;
use model::Refusal;
use peripherals::PrintRequestError;

use super::Store;
use crate::shared::Answer;

impl Store {
    pub fn locale(&self) -> catalog::Locale {
        self.view.borrow().locale()
    }

    pub(crate) fn refusal_problem(&self, refusal: Refusal) -> LaneProblem {
        LaneProblem::from_refusal(refusal, self.locale())
    }

    pub(crate) fn refuse<T>(&self, refusal: Refusal) -> Answer<T> {
        Err(self.refusal_problem(refusal))
    }

    pub fn localize(&self, text: i18n::Text) -> &'static str {
        text.localize(self.locale())
    }

    /// Reports a failure that may pass. People get general advice, and API clients also get `reason`.
    pub(crate) fn try_later(&self, reason: impl Display) -> LaneProblem {
        let advice = self.localize(i18n::register::REQUEST_FAILED);
        LaneProblem::unavailable(format!("{advice} {}", i18n::details(reason)))
    }

    /// Reports that the store refused a decision. API clients also get `reason`.
    pub(crate) fn not_accepted(&self, reason: impl Display) -> LaneProblem {
        let message = self.localize(i18n::register::NOT_ACCEPTED);
        LaneProblem::conflict(format!("{message} {}", i18n::details(reason)))
    }

    pub fn problem_from_print_error(&self, error: &PrintRequestError) -> LaneProblem {
        use PrintRequestError::*;

        let message = error.localize(self.locale());
        match error {
            UnknownReceipt | OtherStore(_) | NoSuchDocument => LaneProblem::not_found(message),
            NoPrinter | QueueFull => LaneProblem::conflict(message),
            NoHeadOffice(_) | CannotCheck(_) | Closing | Unreadable(_) => {
                LaneProblem::unavailable(message)
            }
        }
    }

    pub(crate) fn check_permit(&self, actor: &Actor, permit: Permit) -> Answer<()> {
        actor
            .require(permit)
            .map_err(|refusal| self.admin_problem(refusal))
    }

    /// Words a refusal for a front end that has no field to show it at.
    pub fn admin_problem(&self, refusal: AdminRefusal) -> LaneProblem {
        match refusal {
            AdminRefusal::Rule { refusal, .. } => self.refusal_problem(*refusal),
            AdminRefusal::Forbidden(permit) => {
                // The request is refused either way. The settings only choose the role that the message names.
                let role = permit.role(&self.settings().unwrap_or_default());
                let needs = role.unwrap_or(catalog::Role::Manager);
                self.refusal_problem(Refusal::NotAllowed { needs })
            }
            other => LaneProblem::invalid(other.localize(self.locale())),
        }
    }

    /// Confirms that a lookup that found nothing may say so. `not_found` names the record.
    ///
    /// # Errors
    ///
    /// If this lane may be behind, returns the answer to give instead, and counts it as an outage refusal.
    pub fn confirm_missing(&self, not_found: &Refusal) -> Answer<()> {
        let Some(refusal) = self.query(|queries| Ok(queries.doubt(not_found)))? else {
            return Ok(());
        };

        crate::flight::log_refusal(&refusal);
        let recorder = &self.core.flight;
        recorder.record_refused_lookup(self.working_register().cart.as_ref());
        let problem = self.refusal_problem(refusal);
        self.metrics.record(&Err(problem.clone()), None);
        Err(problem)
    }
}
