//! The names of all checks, each with the guarantee that it protects. Violations and the table of injected
//! bugs refer to checks by these names.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

macro_rules! checks {
    ($($check:ident $guarantee:literal $description:literal;)*) => {
        /// An invariant that the simulator checks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display, strum::IntoStaticStr)]
        #[serde(rename_all = "kebab-case")]
        #[strum(serialize_all = "kebab-case")]
        pub enum Check { $($check,)* }

        impl Check {
            pub const ALL: &'static [Check] = &[$(Check::$check,)*];

            /// The name used in output.
            pub fn name(self) -> &'static str {
                self.into()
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
    NothingLost "P1"
        "every printed receipt is in every lane's state and at head office";
    NoDuplicates "P1"
        "a receipt is counted once, in the store and at head office";
    NoPhantomReceipts "P1"
        "every receipt was given to a customer";
    ReceiptUnchanged "P1"
        "every stored receipt is identical to the printed one";
    Totals "P1"
        "daily totals equal the sums of the receipts, recomputed from their lines";
    Tenders "P1"
        "tenders minus change equal the receipt total and the drawer contents";
    Money "P1"
        "a lane's totals, reports and drawer match the tenders and change in its journal";
    MoneyTrail "P11"
        "every refund is explained by what was paid, and customers can get their money back";
    CardClearing "P11"
        "card clearing equals the terminals' own total";
    Books "P15"
        "the reports and the export, at every lane and at head office, equal a bookkeeper's figures";
    ShelfPrice "P17"
        "an item costs no more than the last label that its lane knows, and otherwise what is due";
    Stock "P1"
        "stock equals the shelf, unless a count raced with a sale and a recount was requested";
    Drawer "P1"
        "the expected drawer balance matches the cash that the cashier handled, to the cent";
    HqStatus "P1"
        "no lane reports that head office holds entries that it lacks";
    NeverBlocked "P2"
        "no sale command is refused, or blocked longer than the scenario allows";
    ClaimedOnce "P3"
        "no lane grants a claim that it knows was already granted";
    ReturnedOnce "P3"
        "no lane refunds items it knows were returned, or refuses items that nobody returned";
    Limits "P3"
        "no lane knowingly applies a promotion beyond its limit";
    Credit "P3"
        "gift card, store credit, points and account balances match the receipts";
    NeverOverspent "P3"
        "gift cards, store credit, points, refunds, offers and tickets are never overspent";
    ChargedOnce "P3"
        "every card charge or refund is on exactly one receipt, or was reversed";
    NoFalseExceptions "P9"
        "every exception describes something that really happened";
    ReceiptArithmetic "P4"
        "a receipt's lines, taxes and totals follow exactly from its prices";
    PinnedPrice "P4"
        "every line uses the price book version that its cart pinned, and the offers of its time of day";
    EditsMerge "P9"
        "an edit needs no quorum, takes effect completely and once, and never replaces a newer one";
    PublishedOnce "P4"
        "head office publications are applied once and in order, and none is lost";
    Idempotent "P5"
        "a command retried under the same id runs once and gets the same response";
    ReceiptMatchesCart "P5"
        "a receipt has exactly the acknowledged lines";
    CartSurvives "P5"
        "a suspended cart resumes unchanged at any lane that has it";
    Chain "P6"
        "each journal is an unbroken hash chain";
    MonotonicTime "P6"
        "journal timestamps never go backward, and no event is dated by a broken clock";
    CausalTimestamps "P6"
        "an entry's timestamp is later than all its lane had seen, whatever the wall clock says";
    ReplicasEqual "P6"
        "every replica of a journal equals the original";
    Union "P6"
        "every lane and head office hold exactly the union of the journals";
    StateHash "P6"
        "all lanes have the same state at the same applied index";
    HashMatchesRows "P6"
        "the state hash matches the rows";
    RegisterReplay "P6"
        "a register equals the result of replaying its journal";
    NothingQuarantined "P7"
        "no valid record is quarantined, and exceptions report exactly the real conflicts";
    NightChangesNothing "P14"
        "reports, costs, balances, exceptions and settlements are what they were the evening before";
    OneLeaderPerTerm "Raft"
        "a term has one leader, unless a later one has a higher node id";
    MonotonicTerm "Raft"
        "a lane's term never decreases, even across crashes";
    LogMatching "Raft"
        "two logs that share an entry are identical up to that entry";
    MonotonicCommit "Raft"
        "a lane never loses applied entries, even across crashes";
    PromotedCaughtUp "Raft"
        "a lane becomes a voter only after catching up with the log";
    VotersAsPlanned "Raft"
        "the voter count is as planned, voter changes finish, and closed lanes are not \
         treated as dead";
    LeadershipTransfer "Raft"
        "a leader that shuts down transfers leadership if another lane can lead";
    Recovers "Raft"
        "a store recovers from a lost majority, and a machine becomes a new lane only if it must";
    Linearizable "Raft"
        "admissions are linearizable, and no two members keep the same number or node id";
    ConnectedIsCurrent "Raft"
        "a lane that reports being connected keeps up with the store";
    MakesProgress "liveness"
        "while no needed lane is missing, changes commit, uploads continue, and a leader that \
         cannot write steps down";
    PaysOrNamesRemedy "P10"
        "once the lanes that are on can talk, a good card or refund pays, or the screen names a \
         remedy that works";
    Devices "P1"
        "no document prints twice unless marked as a reprint";
    ReservationsBalance "P3"
        "granted = spent + held + returned + reclaimed";
    Reported "P9"
        "every double spend and every paid sale stranded on a lane raises an exception";
    Settles "liveness"
        "after the faults end, there is one leader, and all lanes and head office catch up";
    Starts "liveness"
        "a lane starts and shuts down in time, even when offline";
    NoPanic "liveness"
        "no task panics";
    Deterministic "determinism"
        "running a seed twice produces identical traces";
    Expected "scenario"
        "the scenario's own expectations are met";
    Exercised "scenario"
        "each of the scenario's expectations was put to the test";
}

/// The number of cases that each check judged. A check that judged none has verified nothing.
pub type JudgedCases = BTreeMap<Check, u64>;

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    #[test]
    fn check_names_are_unique() {
        assert!(Check::ALL.iter().map(|check| check.name()).all_unique());
    }
}
