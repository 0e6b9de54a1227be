//! Return periods. The store that accepts a return applies its own settings.

use catalog::{ItemFilter, Permission};
use model::{Line, Refusal};

use crate::{Decider, Result};

impl Decider<'_> {
    /// Refuses a return line whose return period has ended, unless the operator may accept late returns.
    pub fn check_return_period(&self, returned: &Line) -> Result {
        let settings = self.settings();
        if settings.return_periods.is_empty() {
            return Ok(());
        }

        let origin = returned.receipted_return();
        let Some((sold, number)) =
            origin.and_then(|(id, line, _)| Some((self.live.receipt(id)?, line)))
        else {
            return Ok(());
        };

        // Only the original line has the item's attributes.
        let line = sold
            .receipt
            .lines
            .iter()
            .find(|line| line.number == number)
            .unwrap_or(returned);
        let matches = |items: &ItemFilter| line.matches_filter(items, self.ctx.reference);
        let mut periods = settings.return_periods.iter();
        let Some(period) = periods.find(|period| period.items.as_ref().is_none_or(matches)) else {
            return Ok(());
        };

        let last_day = sold.receipt.day.after_days(period.days);
        let needs = settings.required_role(Permission::ReturnLate);
        if self.today() <= last_day || self.operator.role() >= needs {
            return Ok(());
        }
        Err(Refusal::ReturnPeriodEnded {
            description: line.description.clone(),
            day: last_day,
            needs,
        })
    }
}
