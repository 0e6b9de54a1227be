//! Records what runs have reached, so that a sweep can report what it never did.
//!
//! The lists of commands, exceptions and faults come from their types, so they cannot go stale.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use itertools::iproduct;
use ledger::ExceptionKind;
use model::{CartCommand, Command, PaymentMethod, SessionCommand, TenderCommand};
use parking_lot::Mutex;
use serde::Serialize;
use strum::VariantArray;

use crate::scenario::FaultKind;
use crate::timeline::InjectedFault;
use crate::{COVERAGE_MARKS, RunReport};

/// How long after a fault's end work still counts as having met it, in seconds. Some faults take no time, and
/// during others no lane is running.
const AFTERMATH_S: u64 = 2;

/// A group of commands that a fault can affect in its own way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, VariantArray, strum::Display)]
#[strum(serialize_all = "kebab-case")]
enum WorkKind {
    Session,
    Scan,
    Correction,
    Pricing,
    Customer,
    Suspend,
    Takeover,
    Cash,
    Card,
    OtherTender,
    Return,
    Drawer,
    Stock,
}

impl WorkKind {
    fn of(command: &Command) -> WorkKind {
        use {CartCommand as Cart, TenderCommand as Pay};
        match command {
            Command::Session(_) => WorkKind::Session,
            Command::Item(_) | Command::Cart(Cart::OpenCart { .. }) => WorkKind::Scan,
            Command::Line(_)
            | Command::Cart(Cart::VoidCart { .. })
            | Command::Tender(Pay::VoidTender { .. } | Pay::CancelTender) => WorkKind::Correction,
            Command::Pricing(_) => WorkKind::Pricing,
            Command::Customer(_) | Command::Tender(Pay::PayAccount { .. }) => WorkKind::Customer,
            Command::Cart(Cart::Suspend | Cart::SaveDocument { .. } | Cart::Resume { .. }) => {
                WorkKind::Suspend
            }
            Command::Cart(Cart::TakeOver { .. }) => WorkKind::Takeover,
            Command::Tender(Pay::TenderCash { .. }) => WorkKind::Cash,
            Command::Tender(
                Pay::Tender {
                    with: PaymentMethod::Card { .. },
                    ..
                }
                | Pay::CancelCard
                | Pay::DeferCard { .. },
            ) => WorkKind::Card,
            Command::Tender(Pay::Tender { .. }) => WorkKind::OtherTender,
            Command::Return(_) => WorkKind::Return,
            Command::Drawer(_) => WorkKind::Drawer,
            Command::Stock(_) => WorkKind::Stock,
        }
    }
}

/// Collects what the cashiers of one run have done.
#[derive(Default)]
pub struct WorkLog(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    commands: BTreeSet<&'static str>,
    /// The seconds in which each kind of work was done.
    work: BTreeSet<(WorkKind, u64)>,
    provoked: BTreeSet<ExceptionKind>,
}

impl WorkLog {
    /// Records a command that a lane has executed. Refused commands do not count.
    pub fn record_command(&self, command: &Command, at_ms: u64) {
        self.0.lock().commands.insert(command.name());
        if let Command::Session(
            SessionCommand::Approved { command, .. } | SessionCommand::AtRisk { command, .. },
        ) = command
        {
            return self.record_command(command, at_ms);
        }
        self.0
            .lock()
            .work
            .insert((WorkKind::of(command), at_ms / 1000));
    }

    /// Records that someone is about to do something that justifies this kind of exception.
    pub fn provoke(&self, kind: ExceptionKind) {
        self.0.lock().provoked.insert(kind);
    }

    pub fn was_provoked(&self, kind: ExceptionKind) -> bool {
        self.0.lock().provoked.contains(&kind)
    }

    /// Returns the executed commands, and the pairs of a fault with the work that it overlapped.
    pub fn reached(&self, faults: &[InjectedFault]) -> BTreeSet<String> {
        let inner = self.0.lock();
        let mut reached = BTreeSet::from_iter(inner.commands.iter().map(|it| (*it).to_owned()));
        for fault in faults {
            let from_s = fault.from_ms.div_ceil(1000);
            let to_s = fault.to_ms.map_or(u64::MAX, |ms| ms / 1000 + AFTERMATH_S);
            for &kind in WorkKind::VARIANTS {
                let met = inner.work.range((kind, from_s)..(kind, to_s)).next();
                reached.extend(met.map(|_| pair_name(&fault.kind, kind)));
            }
        }
        reached
    }
}

fn pair_name(fault: &str, work: WorkKind) -> String {
    format!("{fault}+{work}")
}

/// The part of one list that no run has reached.
#[derive(Clone, Debug, Serialize)]
struct Gap {
    total: usize,
    unreached: BTreeSet<String>,
}

impl Gap {
    fn of(all: impl IntoIterator<Item = impl ToString>) -> Gap {
        let unreached = BTreeSet::from_iter(all.into_iter().map(|it| it.to_string()));
        Gap {
            total: unreached.len(),
            unreached,
        }
    }
}

/// Everything that a sweep has not reached yet.
#[derive(Clone, Debug, Serialize)]
pub struct SweepCoverage {
    commands: Gap,
    exceptions: Gap,
    /// Pairs of a fault and a kind of work, such as `split+card`.
    pairs: Gap,
    branches: Gap,
}

impl Default for SweepCoverage {
    fn default() -> SweepCoverage {
        let pairs = iproduct!(FaultKind::ALL, WorkKind::VARIANTS)
            .map(|(fault, work)| pair_name(&fault.name(), *work));
        SweepCoverage {
            commands: Gap::of(Command::NAMES),
            exceptions: Gap::of(<ExceptionKind as strum::VariantNames>::VARIANTS),
            pairs: Gap::of(pairs),
            branches: Gap::of(COVERAGE_MARKS),
        }
    }
}

impl SweepCoverage {
    pub fn add_report(&mut self, report: &RunReport) {
        self.commands
            .unreached
            .retain(|it| !report.work.contains(it));
        self.pairs.unreached.retain(|it| !report.work.contains(it));
        self.exceptions
            .unreached
            .retain(|it| !report.cost.exceptions.contains_key(it));
        self.branches
            .unreached
            .retain(|it| !report.reached.contains(it.as_str()));
    }
}

impl fmt::Display for SweepCoverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (what, Gap { total, unreached }) in [
            ("commands", &self.commands),
            ("kinds of exception", &self.exceptions),
            ("rare branches", &self.branches),
            ("pairs of a fault and a kind of work", &self.pairs),
        ] {
            writeln!(f, "reached {} of {total} {what}", total - unreached.len())?;
            let mut by_fault: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
            for name in unreached {
                let (fault, name) = name.split_once('+').unwrap_or(("", name));
                by_fault.entry(fault).or_default().push(name);
            }
            let mut whole = by_fault.remove("").unwrap_or_default();
            let unmet = by_fault.extract_if(.., |_, work| work.len() == WorkKind::VARIANTS.len());
            whole.extend(unmet.map(|(fault, _)| fault));
            if !whole.is_empty() {
                writeln!(f, "  never reached: {}", whole.join(", "))?;
            }
            for (fault, work) in by_fault {
                writeln!(f, "  never reached during {fault}: {}", work.join(", "))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_meets_a_fault_only_if_they_overlap() {
        let meets = |at_ms| {
            let log = WorkLog::default();
            log.record_command(&crate::commands::SUSPEND, at_ms);
            let fault = InjectedFault {
                kind: "split".to_owned(),
                from_ms: 5_500,
                to_ms: Some(8_000),
                ..InjectedFault::default()
            };
            log.reached(&[fault]).contains("split+suspend")
        };
        assert_eq!(
            [5_400, 6_000, 9_999, 10_000].map(meets),
            [false, true, true, false]
        );
    }
}
