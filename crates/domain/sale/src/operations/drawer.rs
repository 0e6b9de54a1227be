//! The cash drawer and the safe.

use catalog::{EmployeeId, Permission, Settings};
use model::{
    CashPlace, DrawerEvent, DrawerKey, Event, Reason, Refusal, Register, SafeAdjustment,
    TenderKind, truncate_text,
};
use money::{Currency, Money};

use crate::input::parse_amount;
use crate::session::employees::require_reason;
use crate::{Context, Decider, Decision, Result};

/// Returns the maximum amount of a cash movement, in minor units.
pub(crate) fn movement_max_minor(currency: Currency) -> i64 {
    // The upper bound keeps the total of a count from overflowing.
    currency
        .approx_minor_for_usd(100_000_000)
        .min(1_000_000_000_000)
}

impl Decider<'_> {
    /// Refuses to let anyone but the assigned cashier handle the drawer, if the store enforces this.
    pub fn check_drawer_assigned(&self) -> Result {
        if self.settings().drawer_per_cashier
            && let Some(drawer) = &self.register.drawer
            && drawer.assigned != self.operator.cashier.employee
        {
            return Err(Refusal::DrawerNotAssigned {
                employee: drawer.assigned.to_string(),
            });
        }
        Ok(())
    }

    pub fn open_drawer(&self, float: &str) -> Decision {
        self.require(Permission::OpenDrawer)?;
        if self.register.drawer.is_some() {
            return Err(Refusal::DrawerOpen);
        }

        let float = parse_movement_amount(float, self.currency())?;
        // Once the drawer has taken money, a cashier could choose a float from the safe that makes the takings balance.
        let stayed_minor = stayed(self.register, float.currency()).map_or(0, Money::minor);
        let is_usual =
            self.register.last_count.is_some() && float.minor() == self.register.float_minor;
        if !self.register.contents.is_empty() && float.minor() > stayed_minor && !is_usual {
            self.require(Permission::CorrectDrawer)?;
        }

        Ok(vec![self.drawer_opened(float)])
    }

    pub fn drawer_opened(&self, float: Money) -> Event {
        Event::Drawer(DrawerEvent::DrawerOpened {
            float,
            expected: stayed(self.register, float.currency()),
            used_since_ms: self.register.contents.first_sale_ms,
            day: super::day::count_day(self.register, self.ctx),
            by: self.operator.cashier.employee.clone(),
            at: self.now,
        })
    }

    pub fn assign_drawer(&self, employee: &EmployeeId) -> Decision {
        self.require(Permission::AssignDrawer)?;
        if self.register.drawer.is_none() {
            return Err(Refusal::NoDrawer);
        }

        let found = self
            .reference
            .employees_with_number(&employee.0)
            .into_iter()
            .next();
        let found = found.ok_or_else(|| Refusal::UnknownEmployee {
            employee: employee.to_string(),
        })?;

        Ok(vec![Event::Drawer(DrawerEvent::DrawerAssigned {
            employee: found.id,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    pub fn no_sale(&self, reason: &str) -> Decision {
        self.require(Permission::NoSale)?;
        self.register.require_no_sale()?;
        self.check_drawer_assigned()?;

        Ok(vec![Event::Drawer(DrawerEvent::NoSale {
            reason: require_reason(reason)?,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    pub fn move_cash(
        &self,
        from: CashPlace,
        to: CashPlace,
        amount: &str,
        reason: &str,
    ) -> Decision {
        use CashPlace::{Drawer, Expense, Income, Safe};

        if from == to || !(from.holds_cash() || to.holds_cash()) {
            return Err(Refusal::bad_amount(Reason::MovementEnds));
        }
        let needs_reason = [from, to].iter().any(|end| matches!(end, Expense | Income));
        let reason = if needs_reason {
            require_reason(reason)?
        } else {
            truncate_text(reason)
        };

        let action = match (from, to) {
            (Drawer, Safe) => Permission::CashDrop,
            (Drawer, _) => Permission::PayOut,
            (_, Drawer) => Permission::PayIn,
            _ => Permission::ManageSafe,
        };
        self.require(action)?;

        let uses_drawer = [from, to].contains(&Drawer);
        if uses_drawer {
            if self.register.drawer.is_none() {
                return Err(Refusal::NoDrawer);
            }
            self.check_drawer_assigned()?;
        }

        let amount = parse_movement_amount(amount, self.currency())?;
        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroMovement));
        }
        if action == Permission::PayOut || !to.is_asset() {
            self.check_limit(amount, |limits| limits.pay_out_minor)?;
        }
        if from == Drawer {
            self.check_in_drawer(amount, self.register.contents.cash_minor)?;
        }

        let day = if uses_drawer {
            super::day::drawer_day(self.register, self.ctx)
        } else {
            self.today()
        };
        Ok(vec![Event::Drawer(DrawerEvent::CashMoved {
            from,
            to,
            amount,
            reason,
            day,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    pub fn count_safe(&self, amount: &str) -> Decision {
        self.require(Permission::ManageSafe)?;

        // Training must not reveal the real balance.
        let expected = if self.in_training {
            None
        } else {
            self.queries.safe_minor()
        };
        Ok(vec![Event::Drawer(DrawerEvent::SafeCounted {
            counted: parse_movement_amount(amount, self.currency())?,
            expected: expected.map(|minor| self.money(minor)),
            day: self.today(),
            by: self.operator.id(),
            at: self.now,
        })])
    }

    /// Refuses to take out more than the drawer holds. The refusal reveals the drawer's contents, so it applies only
    /// if the cashier is allowed to see them. For other cashiers, the drawer count will show any typo.
    fn check_in_drawer(&self, amount: Money, held_minor: i64) -> Result {
        let may_see_balance =
            self.operator.cashier.role >= self.settings().required_role(Permission::ReportX);
        if may_see_balance && amount.minor() > held_minor {
            return Err(Refusal::bad_amount(Reason::MoreThanInDrawer(amount)));
        }
        Ok(())
    }

    /// Moves cash, checks or vouchers from the drawer to the safe.
    pub fn drop_to_safe(&self, amount: &str, kind: Option<&str>) -> Decision {
        let named = parse_drawer_key(kind, self.register, &self.settings())?;
        let (Some(kind), Some(_)) = (named, &self.register.drawer) else {
            return self.move_cash(CashPlace::Drawer, CashPlace::Safe, amount, "");
        };

        self.require(Permission::CashDrop)?;
        self.check_drawer_assigned()?;

        let amount = parse_movement_amount(amount, kind.currency(self.currency()))?;
        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroMovement));
        }

        let held_minor = self.register.contents.others.get(&kind);
        self.check_in_drawer(amount, held_minor.copied().unwrap_or(0))?;

        Ok(vec![Event::Drawer(DrawerEvent::TenderDropped {
            kind,
            amount,
            day: super::day::drawer_day(self.register, self.ctx),
            by: self.operator.id(),
            at: self.now,
        })])
    }

    pub fn report_z(&self) -> Decision {
        self.require(Permission::ReportZ)?;
        self.register.require_no_sale()?;

        let mut report = self.register.period.as_ref().clone();
        // If this report needed approval, count that approval in the period that the report closes.
        report.approvals += u64::from(self.operator.approver.is_some());
        Ok(vec![Event::Drawer(DrawerEvent::ReportedZ {
            number: self.register.reports_z + 1,
            report: Box::new(report),
            by: self.operator.id(),
            at: self.now,
        })])
    }
}

/// Returns the cash that stayed at the last count, if the lane has had one.
pub(crate) fn stayed(register: &Register, currency: Currency) -> Option<Money> {
    let count = register.last_count.as_ref()?;
    Some(Money::from_minor(count.stays.minor(), currency))
}

pub(crate) fn parse_movement_amount(text: &str, currency: Currency) -> Result<Money> {
    let amount = parse_amount(text, Money::zero(currency))?;
    if amount.minor() <= movement_max_minor(currency) {
        Ok(amount)
    } else {
        Err(Refusal::bad_amount(Reason::ExceedsDrawerCapacity(amount)))
    }
}

/// Parses `kind`, which is either a currency code or one of the words `check` and `voucher`. Returns `None` for
/// local cash.
pub(crate) fn parse_drawer_key(
    kind: Option<&str>,
    register: &Register,
    settings: &Settings,
) -> Result<Option<DrawerKey>> {
    let Some(kind) = kind.filter(|kind| *kind != settings.currency.code()) else {
        return Ok(None);
    };
    if let Some(paper) = kind.parse().ok().filter(TenderKind::is_paper) {
        return Ok(Some(DrawerKey::Paper(paper)));
    }

    let currency = kind.parse().map_err(|_| Refusal::BadTender)?;
    let key = DrawerKey::Cash(currency);
    let mut accepted = settings.foreign_cash.iter().map(|rate| rate.currency);
    // The drawer may still hold a currency that the store no longer accepts.
    if accepted.any(|one| one == currency) || register.contents.others.contains_key(&key) {
        return Ok(Some(key));
    }

    let currency = currency.to_string();
    Err(Refusal::CurrencyNotAccepted { currency })
}

/// Posts what the safe's counts of one day have found.
pub fn adjust_safe(adjustment: SafeAdjustment, ctx: &Context<'_>) -> Event {
    Event::Drawer(DrawerEvent::SafeAdjusted {
        adjustment,
        currency: ctx.currency(),
        at: ctx.now,
    })
}
