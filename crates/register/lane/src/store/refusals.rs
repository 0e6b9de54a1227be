//! Words refusals in the store's language.

use admin::{Actor, AdminRefusal, Permit};
use api::LaneProblem;
use model::Refusal;
use peripherals::PrintRequestError;

use super::Store;

impl Store {
    pub fn locale(&self) -> catalog::Locale {
        self.view.borrow().locale()
    }

    pub(crate) fn refusal_problem(&self, refusal: Refusal) -> LaneProblem {
        LaneProblem::from_refusal(refusal, self.locale())
    }

    pub(crate) fn refuse<T, E: From<LaneProblem>>(&self, refusal: Refusal) -> Result<T, E> {
        Err(self.refusal_problem(refusal).into())
    }

    pub(crate) fn localized_problem(&self, text: i18n::Text) -> LaneProblem {
        LaneProblem::unavailable(text.localize(self.locale()))
    }

    pub(crate) fn problem_from_print_error(&self, error: &PrintRequestError) -> LaneProblem {
        LaneProblem::unavailable(error.localize(self.locale()))
    }

    pub(crate) fn check_permit(&self, actor: &Actor, permit: Permit) -> Result<(), LaneProblem> {
        actor
            .require(permit)
            .map_err(|refusal| self.admin_problem(refusal))
    }

    /// Words a refusal for a front end that has no field to show it at.
    pub fn admin_problem(&self, refusal: AdminRefusal) -> LaneProblem {
        match refusal {
            AdminRefusal::Rule { refusal, .. } => self.refusal_problem(*refusal),
            AdminRefusal::Forbidden(permit) => {
                let role = permit.role(&self.settings().unwrap_or_default());
                let needs = role.unwrap_or(catalog::Role::Manager);
                self.refusal_problem(Refusal::NotAllowed { needs })
            }
            other => LaneProblem::unavailable(other.localize(self.locale())),
        }
    }

    /// Confirms that a lookup that found nothing may say so. `not_found` names the record.
    ///
    /// # Errors
    ///
    /// If this lane may be behind, returns the answer to give instead, and counts it as an outage refusal.
    pub fn confirm_missing(&self, not_found: &Refusal) -> Result<(), LaneProblem> {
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
