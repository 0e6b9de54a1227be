//! Locks the register when nobody has used it for a while, or when its user's PIN has been replaced.
//!
//! The time that a lane was not running counts as idle time. A lane that crashes and restarts at once
//! therefore continues unlocked, but one that lost power overnight starts locked. A clean shutdown
//! locks the register, unless it is part of an update.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{Employee, EmployeeId, Reference};
use model::LockReason;
use parking_lot::Mutex;
use replica::Tasks;

use super::handle::RegisterHandle;
use super::inputs::Input;

/// How often the idle time is checked. The register locks up to this much later than its setting says.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

pub struct IdleLock {
    register: RegisterHandle,
    idle: Mutex<IdleTime>,
    /// The hash of the PIN that each employee had when they last signed in, or else when this process started.
    entered_pins: Mutex<BTreeMap<EmployeeId, String>>,
    /// Shared with each request that is about to update `entered_pins`.
    pin_entries: Arc<()>,
}

#[derive(Clone, Copy)]
struct IdleTime {
    /// The last activity or the start of this process, on the monotonic clock.
    since: Duration,
    /// How long the register had been idle when this process started. Zero after any activity.
    before_start: Duration,
}

impl IdleTime {
    fn at(self, now: Duration) -> Duration {
        now.saturating_sub(self.since)
            .saturating_add(self.before_start)
    }
}

impl IdleLock {
    /// Starts watching a register whose last event was journaled at the wall-clock time `last_event_ms`. If
    /// that is too long ago, the register is locked before this returns.
    pub async fn start(
        register: RegisterHandle,
        last_event_ms: u64,
        employees: Vec<Employee>,
        tasks: &mut Tasks,
    ) -> Arc<IdleLock> {
        let clock = register.sources.core.clock.clone();
        // If the clock cannot be trusted, the lane may have been off for any length of time.
        let before_start = if register.sources.core.time.is_in_doubt() {
            Duration::MAX
        } else {
            Duration::from_millis(clock.wall_ms().saturating_sub(last_event_ms))
        };
        let since = clock.monotonic_time();
        let idle = Mutex::new(IdleTime {
            since,
            before_start,
        });

        let lock = Arc::new(IdleLock {
            register,
            idle,
            entered_pins: Mutex::new(
                employees
                    .into_iter()
                    .map(|it| (it.id, it.pin_hash))
                    .collect(),
            ),
            pin_entries: Arc::default(),
        });
        lock.lock_if_idle(LockReason::Shutdown).await;

        let watched = lock.clone();
        tasks.spawn(async move {
            loop {
                providers::next_tick(clock.as_ref(), CHECK_INTERVAL).await;
                watched.lock_if_idle(LockReason::Idle).await;
            }
        });
        lock
    }

    pub fn idle_time(&self) -> Duration {
        let now = self.register.sources.core.clock.monotonic_time();
        self.idle.lock().at(now)
    }

    /// Restarts the idle time.
    pub fn record_activity(&self) {
        *self.idle.lock() = IdleTime {
            since: self.register.sources.core.clock.monotonic_time(),
            before_start: Duration::ZERO,
        };
    }

    /// Postpones locking for a replaced PIN until the returned value is dropped.
    pub fn begin_pin_entry(&self) -> Arc<()> {
        self.pin_entries.clone()
    }

    fn is_pin_replaced(&self, id: &EmployeeId) -> bool {
        let tentative = &self.register.sources.core.tentative;
        // A failed read must not interrupt a sale. The next check reads again.
        let Ok(Some(current)) = tentative.view(|store| Ok(store.employee(id))) else {
            return false;
        };
        Arc::strong_count(&self.pin_entries) == 1 && self.has_new_pin(&current)
    }

    /// Whether an employee's PIN differs from the one that they last entered here.
    pub fn has_new_pin(&self, employee: &Employee) -> bool {
        let entered = self.entered_pins.lock();
        entered
            .get(&employee.id)
            .is_some_and(|hash| *hash != employee.pin_hash)
    }

    async fn lock_if_idle(&self, reason: LockReason) {
        let core = &self.register.sources.core;
        let state = self.register.state.borrow().clone();
        if state.register.cashier.is_none() || state.register.locked {
            return;
        }
        // The cashier gets the full idle time to read the outcome of a card payment.
        if reason == LockReason::Idle && state.register.cards.in_flight.is_some() {
            return self.record_activity();
        }
        // Unreadable settings skip this check, because the default limit would lock a self-checkout lane.
        let settings = core.tentative.settings();
        let limit = settings
            .ok()
            .and_then(|settings| settings.idle_limit(core.identity.number));
        let elapsed = self.idle_time();
        let mut present = state
            .register
            .cashier
            .iter()
            .chain(state.register.manager.as_deref());
        let is_replaced = present.any(|it| self.is_pin_replaced(&it.employee));
        if (is_replaced || limit.is_some_and(|limit| elapsed >= limit))
            && let Err(problem) = self.register.submit(Input::Lock(reason)).await
        {
            tracing::debug!(?problem, "the idle register could not be locked yet");
        }
    }

    /// Notes that an employee has entered their current PIN.
    pub fn remember_pin(&self, id: &EmployeeId) {
        let tentative = &self.register.sources.core.tentative;
        // After a failed read the old hash stays, which at worst asks for the PIN once more.
        if let Ok(Some(employee)) = tentative.view(|store| Ok(store.employee(id))) {
            self.entered_pins
                .lock()
                .insert(employee.id, employee.pin_hash);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_spent_switched_off_counts_toward_the_limit() {
        let minutes = Duration::from_mins;
        let mut settings = catalog::Settings::default();
        let idle = IdleTime {
            since: minutes(1),
            before_start: minutes(8),
        };
        assert_eq!(Some(idle.at(minutes(3))), settings.idle_limit(1));
        settings.self_checkout_lanes.insert(1);
        assert_eq!(settings.idle_limit(1), None);
        settings.lock_after_minutes = 0;
        assert_eq!(settings.idle_limit(2), None);
    }
}
