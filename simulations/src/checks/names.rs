//! The names of all checks, each with the guarantee that it protects. Violations and the table of injected
//! bugs refer to checks by these names.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Serialize, Serializer};

macro_rules! checks {
    ($($(#[$doc:meta])* $check:ident $name:literal $guarantee:literal $description:literal;)*) => {
        /// An invariant that the simulator checks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Check { $($check,)* }

        impl Check {
            pub const ALL: &'static [Check] = &[$(Check::$check,)*];

            /// The name used in output.
            pub fn name(self) -> &'static str {
                match self { $(Check::$check => $name,)* }
            }

            /// The guarantee that this check protects: P1 to P15, a Raft property, or liveness.
            pub fn guarantee(self) -> &'static str {
                match self { $(Check::$check => $guarantee,)* }
            }

            /// A one-line description of the invariant.
            pub fn description(self) -> &'static str {
                match self { $(Check::$check => $description,)* }
            }
        }
    };
}

checks! {
    NothingLost "nothing-lost" "P1"
        "every printed receipt is in every lane's state and at head office";
    NoDuplicates "no-duplicates" "P1"
        "a receipt is counted once, in the store and at head office";
    NoPhantomReceipts "no-phantom-receipts" "P1"
        "every receipt was given to a customer";
    ReceiptUnchanged "receipt-unchanged" "P1"
        "every stored receipt is identical to the printed one";
    Totals "totals" "P1"
        "daily totals equal the sums of the receipts, recomputed from their lines";
    Tenders "tenders" "P1"
        "tenders minus change equal the receipt total and the drawer contents";
    Money "money" "P1"
        "a lane's totals, reports and drawer match the tenders and change in its journal";
    MoneyTrail "money-trail" "P11"
        "every refund is explained by what was paid, and customers can get their money back";
    CardClearing "card-clearing" "P11"
        "card clearing equals the terminals' own total";
    Books "books" "P15"
        "the reports and the export, at every lane and at head office, equal a bookkeeper's figures";
    Stock "stock" "P1"
        "stock equals the shelf, unless a count raced with a sale and a recount was requested";
    Drawer "drawer" "P1"
        "the expected drawer balance matches the cash that the cashier handled, to the cent";
    HqStatus "hq-status" "P1"
        "no lane reports that head office holds entries that it lacks";
    NeverBlocked "never-blocked" "P2"
        "no sale command is refused, or blocked longer than the scenario allows";
    ClaimedOnce "claimed-once" "P3"
        "no lane grants a claim that it knows was already granted";
    ReturnedOnce "returned-once" "P3"
        "no lane refunds items it knows were returned, or refuses items that nobody returned";
    Limits "limits" "P3"
        "no lane knowingly applies a promotion beyond its limit";
    Credit "credit" "P3"
        "gift card, store credit, points and account balances match the receipts";
    NeverOverspent "never-overspent" "P3"
        "gift cards, store credit, points, refunds, offers and tickets are never overspent";
    ChargedOnce "charged-once" "P3"
        "every card charge or refund is on exactly one receipt, or was reversed";
    NoFalseExceptions "no-false-exceptions" "P9"
        "every exception describes something that really happened";
    ReceiptArithmetic "receipt-arithmetic" "P4"
        "a receipt's lines, taxes and totals follow exactly from its prices";
    PinnedPrice "pinned-price" "P4"
        "every line uses the price book version that its cart pinned, and the offers of its time of day";
    EditsMerge "edits-merge" "P9"
        "an edit needs no quorum, takes effect completely and once, and never replaces a newer one";
    PublishedOnce "published-once" "P4"
        "head office publications are applied once and in order, and none is lost";
    Idempotent "idempotent" "P5"
        "a command retried under the same id runs once and gets the same response";
    ReceiptMatchesCart "receipt-matches-cart" "P5"
        "a receipt has exactly the acknowledged lines";
    CartSurvives "cart-survives" "P5"
        "a suspended cart resumes unchanged at any lane that has it";
    Chain "chain" "P6"
        "each journal is an unbroken hash chain";
    MonotonicTime "monotonic-time" "P6"
        "journal timestamps never go backward, and no event is dated by a broken clock";
    CausalTimestamps "causal-timestamps" "P6"
        "an entry's timestamp is later than all its lane had seen, whatever the wall clock says";
    ReplicasEqual "replicas-equal" "P6"
        "every replica of a journal equals the original";
    Union "union" "P6"
        "every lane and head office hold exactly the union of the journals";
    StateHash "state-hash" "P6"
        "all lanes have the same state at the same applied index";
    HashMatchesRows "hash-matches-rows" "P6"
        "the state hash matches the rows";
    RegisterReplay "register-replay" "P6"
        "a register equals the result of replaying its journal";
    NothingQuarantined "nothing-quarantined" "P7"
        "no valid record is quarantined, and exceptions report exactly the real conflicts";
    NightChangesNothing "night-changes-nothing" "P14"
        "reports, costs, balances, exceptions and settlements are what they were the evening before";
    OneLeaderPerTerm "one-leader-per-term" "Raft"
        "a term has one leader, unless a later one has a higher node id";
    MonotonicTerm "monotonic-term" "Raft"
        "a lane's term never decreases, even across crashes";
    LogMatching "log-matching" "Raft"
        "two logs that share an entry are identical up to that entry";
    MonotonicCommit "monotonic-commit" "Raft"
        "a lane never loses applied entries, even across crashes";
    PromotedCaughtUp "promoted-caught-up" "Raft"
        "a lane becomes a voter only after catching up with the log";
    VotersAsPlanned "voters-as-planned" "Raft"
        "the voter count is as planned, voter changes finish, and closed lanes are not \
         treated as dead";
    LeadershipTransfer "leadership-transfer" "Raft"
        "a leader that shuts down transfers leadership if another lane can lead";
    Recovers "recovers" "Raft"
        "a store recovers from a lost majority, and a machine becomes a new lane only if it must";
    Linearizable "linearizable" "Raft"
        "admissions are linearizable, and no two members keep the same number or node id";
    ConnectedIsCurrent "connected-is-current" "Raft"
        "a lane that reports being connected keeps up with the store";
    MakesProgress "makes-progress" "liveness"
        "while no needed lane is missing, changes commit, uploads continue, and a leader that \
         cannot write steps down";
    Devices "devices" "P1"
        "no document prints twice unless marked as a reprint";
    ReservationsBalance "reservations-balance" "P3"
        "granted = spent + held + returned + reclaimed";
    Reported "reported" "P9"
        "every double spend and every paid sale stranded on a lane raises an exception";
    Settles "settles" "liveness"
        "after the faults end, there is one leader, and all lanes and head office catch up";
    Starts "starts" "liveness"
        "a lane starts and shuts down in time, even when offline";
    NoPanic "no-panic" "liveness"
        "no task panics";
    Deterministic "deterministic" "determinism"
        "running a seed twice produces identical traces";
    Expected "expected" "scenario"
        "the scenario's own expectations are met";
    Exercised "exercised" "scenario"
        "each of the scenario's expectations was put to the test";
}

/// The number of cases that each check judged. A check that judged none has verified nothing.
pub type JudgedCases = BTreeMap<Check, u64>;

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_names_are_unique() {
        let names =
            std::collections::BTreeSet::from_iter(Check::ALL.iter().map(|check| check.name()));
        assert_eq!(names.len(), Check::ALL.len());
    }
}
