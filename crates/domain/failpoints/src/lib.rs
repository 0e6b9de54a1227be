//! Failpoints that inject bugs on purpose, to verify that the simulator's checks catch them.
//!
//! A failpoint is a call to [`is`] or [`every`] in production code. Without the `on` feature, both return a
//! constant `false`, so production builds contain no trace of them. With the feature, one bug at a time can
//! be enabled for the whole process. `simulations/src/mutants.rs` lists all the bugs and the scenarios that
//! expose them.

#[cfg(feature = "on")]
mod enabled {
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::sync::{PoisonError, RwLock};

    static ENABLED: RwLock<&'static str> = RwLock::new("");
    static COUNT: AtomicU64 = AtomicU64::new(0);

    /// Enables the named bug and disables the previous one. An empty name disables all bugs. Returns whether
    /// this build supports failpoints.
    pub fn inject(name: &'static str) -> bool {
        *ENABLED.write().unwrap_or_else(PoisonError::into_inner) = name;
        COUNT.store(0, Ordering::Relaxed);
        true
    }

    /// Returns whether the named bug is enabled.
    pub fn is(name: &str) -> bool {
        *ENABLED.read().unwrap_or_else(PoisonError::into_inner) == name
    }

    /// Returns true on every `n`th call while the named bug is enabled.
    pub fn every(n: u64, name: &str) -> bool {
        is(name) && COUNT.fetch_add(1, Ordering::Relaxed) % n == n - 1
    }

    /// Returns a different number on each call to simulate nondeterminism, or 0 if the named bug is not
    /// enabled.
    pub fn noise(name: &str) -> u64 {
        if is(name) {
            COUNT.fetch_add(1, Ordering::Relaxed)
        } else {
            0
        }
    }
}

#[cfg(feature = "on")]
pub use enabled::{every, inject, is, noise};

/// Does nothing and returns `false`, because this build has no failpoints.
#[cfg(not(feature = "on"))]
pub const fn inject(_name: &'static str) -> bool {
    false
}

/// Always returns `false`, because this build has no failpoints.
#[cfg(not(feature = "on"))]
#[inline(always)]
pub const fn is(_name: &str) -> bool {
    false
}

/// Always returns `false`, because this build has no failpoints.
#[cfg(not(feature = "on"))]
#[inline(always)]
pub const fn every(_n: u64, _name: &str) -> bool {
    false
}

/// Always returns 0, because this build has no failpoints.
#[cfg(not(feature = "on"))]
#[inline(always)]
pub const fn noise(_name: &str) -> u64 {
    0
}

/// Returns `wrong` if the named bug is enabled, and `right` otherwise. Production builds always return
/// `right`.
#[inline(always)]
pub fn instead<T>(name: &str, wrong: T, right: T) -> T {
    if is(name) { wrong } else { right }
}

#[cfg(all(test, not(feature = "on")))]
mod tests {
    #[test]
    fn production_builds_have_no_failpoints() {
        const NONE: bool = !super::is("any") && !super::every(1, "any") && super::noise("any") == 0;
        const { assert!(NONE) };
    }
}

/// Labels a rarely taken branch. A simulation sweep lists the labeled branches that it never reached.
#[macro_export]
macro_rules! sometimes {
    ($mark:literal) => {
        $crate::reach($mark)
    };
}

thread_local! {
    static REACHED: std::cell::RefCell<std::collections::BTreeSet<&'static str>> = std::cell::RefCell::default();
}

/// Records that the branch with this label was taken. Called by [`sometimes!`].
pub fn reach(mark: &'static str) {
    REACHED.with_borrow_mut(|reached| reached.insert(mark));
}

/// Returns the labels of the [`sometimes!`] branches that this thread has taken since the last call, and
/// resets the set.
pub fn take_reached() -> std::collections::BTreeSet<&'static str> {
    REACHED.take()
}
