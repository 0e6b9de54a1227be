//! Mutation testing: bugs that are injected into the code under test, one at a time, to verify that the
//! checks catch them.
//!
//! Each bug is injected at the failpoint with the same name, and only in builds that enable failpoints. Each
//! mutant names a scenario that exposes it, and sets a limit on how many seeds it may take to catch it.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use itertools::Itertools;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::checks::Check;
use crate::reduced::{Histories, HistoryCases};
use crate::scenario::{self, Scenario};
use crate::sweep::simulate_and_compare;

/// Stands in for a scenario if random histories over the pure core expose the bug. They have no duration.
const HISTORIES: &str = "histories";

static INJECTED: Mutex<Option<&'static str>> = Mutex::new(None);

/// Returns the bug that every run starts with, if any.
pub(crate) fn injected() -> Option<&'static str> {
    *INJECTED.lock()
}

/// A bug that can be injected.
#[derive(Clone, Copy, Debug)]
pub struct Mutant {
    /// The name of the failpoint.
    pub name: &'static str,
    pub description: &'static str,
    pub scenario: &'static str,
    /// Overrides the scenario's lane count when that count would hide the bug.
    pub lanes: Option<u64>,
    /// The length of the selling period, in virtual seconds.
    pub duration_s: u64,
    /// The bug must be caught within this many seeds.
    pub seeds_max: u64,
    /// A seed that has caught the bug before, which is tried first. Seeds drift as the code changes.
    known_seed: u64,
}

const fn mutant(
    name: &'static str,
    scenario: &'static str,
    duration_s: u64,
    seeds_max: u64,
    description: &'static str,
) -> Mutant {
    Mutant {
        name,
        description,
        scenario,
        lanes: None,
        duration_s,
        seeds_max,
        known_seed: 1,
    }
}

const fn in_histories(name: &'static str, description: &'static str) -> Mutant {
    mutant(name, HISTORIES, 0, 2_000, description)
}

pub const MUTANTS: &[Mutant] = &[
    // Durability.
    mutant(
        "journal-acknowledged-unwritten",
        "lane-crash",
        25,
        3,
        "a sale is acknowledged but its journal entry is never written",
    ),
    mutant(
        "replica-acknowledged-unwritten",
        "calm",
        20,
        3,
        "a peer acknowledges replicas that it dropped",
    )
    .with_lanes(3),
    mutant(
        "vote-not-persisted",
        "power-cut-all",
        25,
        4,
        "a vote is sent but not persisted",
    )
    .caught_by_seed(2),
    mutant(
        "append-not-persisted",
        "power-cut-all",
        25,
        20,
        "a Raft log entry is acknowledged but not persisted",
    )
    .with_lanes(3)
    .caught_by_seed(5),
    mutant(
        "log-entry-without-payload",
        "calm",
        20,
        3,
        "a Raft log entry is persisted without its payload",
    )
    .with_lanes(3),
    mutant(
        "applied-index-not-persisted",
        "lane-crash",
        25,
        4,
        "the applied index is not saved in the same transaction as the state",
    ),
    mutant(
        "commits-not-synced",
        "power-cut-all",
        25,
        4,
        "commits are reported as durable without being synced",
    ),
    // Change sets.
    mutant(
        "change-set-half-applied",
        "edits-in-partitions",
        15,
        2,
        "only half of a change set takes effect",
    ),
    mutant(
        "change-set-applied-twice",
        "edits-in-partitions",
        15,
        2,
        "a change set takes effect twice",
    ),
    mutant(
        "late-change-overwrites-newer",
        "edits-in-partitions",
        40,
        4,
        "an older edit that arrives late replaces a newer one",
    ),
    // The shelf price guarantee.
    mutant(
        "first-increase-skips-label",
        "shelf-labels",
        40,
        8,
        "an item that has no recorded label gets dearer at once",
    ),
    mutant(
        "scan-approves-latest-price",
        "shelf-labels",
        40,
        8,
        "scanning an outdated label puts the latest price into effect",
    ),
    mutant(
        "sale-label-ends-early",
        "shelf-labels",
        40,
        8,
        "a sale label is not honored once its promotion is withdrawn",
    ),
    // Publications from head office.
    mutant(
        "publication-applied-twice",
        "hq-catalog",
        40,
        3,
        "the store applies a publication without advancing its cursor",
    ),
    mutant(
        "publication-skipped",
        "hq-catalog",
        40,
        3,
        "head office skips every third publication",
    ),
    // Membership.
    mutant(
        "replicas-not-offered",
        "wiped-disk",
        30,
        8,
        "peers never offer their replicas of a lost lane to the store",
    ),
    mutant(
        "signature-not-stored",
        "wiped-disk",
        30,
        8,
        "peers drop the signatures of replicas, so they cannot forward a lost lane's sales",
    ),
    // Voters and epochs.
    mutant(
        "closed-lane-keeps-its-vote",
        "closing-time",
        55,
        2,
        "a lane that shuts down cleanly remains a voter",
    ),
    mutant(
        "leadership-not-handed-over",
        "night-shutdown",
        130,
        12,
        "a leader closes without transferring leadership",
    )
    .caught_by_seed(5),
    mutant(
        "silent-voter-not-demoted",
        "wall-switches",
        120,
        3,
        "a lane that is switched off at the wall remains a voter",
    ),
    mutant(
        "requests-not-relayed",
        "broken-path",
        40,
        3,
        "a lane that cannot reach the leader does not ask a peer to relay",
    ),
    mutant(
        "vote-not-deposited",
        "next-morning",
        12,
        2,
        "the last lane to close keeps its vote",
    )
    .with_lanes(2),
    mutant(
        "handover-without-journals",
        "next-morning",
        12,
        4,
        "a new epoch grants without the entries of the lane that closed last",
    )
    .with_lanes(3),
    mutant(
        "replay-ignores-causality",
        "spare-opens-first",
        20,
        24,
        "a new epoch replays one journal after another",
    ),
    mutant(
        "first-to-open-rewrites-history",
        "night-after-partition",
        24,
        12,
        "a lane that closed early replaces the evening's history with its own",
    ),
    mutant(
        "replay-forgets-costs",
        "three-nights",
        10,
        12,
        "a new epoch leaves the sales that it replays out of the cost of sales",
    ),
    mutant(
        "missing-lane-risk-not-capped",
        "two-epochs",
        50,
        4,
        "spending is not recorded as a risk while a lane is missing",
    ),
    mutant(
        "checksums-ignored",
        "bit-rot",
        120,
        8,
        "checksums are ignored, so corrupted data is accepted",
    ),
    mutant(
        "fork-not-salvaged",
        "clone-offline",
        60,
        12,
        "sales made on a cloned disk are dropped instead of salvaged",
    ),
    // Keep the run short. Otherwise a lane that joins later would complete the interrupted change and hide
    // the bug.
    mutant(
        "joint-change-left-half-way",
        "voters-change",
        9,
        6,
        "an interrupted voter change is never completed",
    )
    .with_lanes(2),
    mutant(
        "too-few-voters",
        "calm",
        10,
        1,
        "a store with four lanes has only one voter",
    )
    .with_lanes(4),
    // Raft.
    mutant(
        "truncated-too-little",
        "leader-flaps",
        40,
        8,
        "a log that conflicts with the leader's keeps one entry too many",
    )
    .with_lanes(5),
    mutant(
        "promoted-at-once",
        "calm",
        10,
        3,
        "a lane becomes a voter before it has caught up",
    )
    .with_lanes(3),
    mutant(
        "lane-number-reused",
        "calm",
        10,
        2,
        "a lane that joins is given the previous lane's number",
    )
    .with_lanes(3),
    mutant(
        "stale-leader-read",
        "split-in-two",
        60,
        6,
        "a leader that is cut off serves reads, and says that it is connected",
    )
    .with_lanes(5),
    mutant(
        "snapshot-lacks-its-last-entries",
        "short-logs",
        60,
        4,
        "a snapshot claims two more entries than it contains",
    ),
    mutant(
        "clone-not-fenced",
        "cards-clone",
        50,
        3,
        "peers accept both a lane and its running clone",
    ),
    mutant(
        "divergence-not-repaired",
        "split-brain",
        22,
        2,
        "lanes whose states have diverged start no new epoch",
    ),
    // Determinism.
    mutant(
        "apply-skips-an-entry",
        "calm",
        20,
        3,
        "one lane skips a committed entry",
    )
    .with_lanes(3),
    mutant(
        "clock-in-apply",
        "calm",
        8,
        2,
        "the applied state depends on a clock",
    )
    .with_lanes(2),
    mutant(
        "unordered-map-in-apply",
        "calm",
        20,
        3,
        "the applied state depends on hash map iteration order",
    )
    .with_lanes(2),
    mutant(
        "cluster-version-ignored",
        "rolling-update",
        40,
        3,
        "an updated lane writes entries that the other lanes cannot read yet",
    ),
    mutant(
        "row-not-hashed",
        "calm",
        15,
        3,
        "a row is written without updating the state hash",
    ),
    // Exactly-once processing.
    mutant(
        "ingest-dedupe-off",
        "leader-flaps",
        40,
        6,
        "an entry that is offered twice is counted twice",
    ),
    mutant(
        "retry-executed-again",
        "calm",
        20,
        3,
        "a command retried under the same id is executed again",
    ),
    mutant(
        "receipt-number-reused",
        "calm",
        20,
        3,
        "two receipts have the same number",
    )
    .caught_by_seed(2),
    mutant(
        "offer-skips-an-entry",
        "calm",
        15,
        3,
        "an entry is never offered to the store's log",
    )
    .with_lanes(1),
    mutant(
        "replication-skips-an-entry",
        "calm",
        15,
        3,
        "an entry is never replicated to a peer",
    )
    .with_lanes(3),
    mutant(
        "entry-of-another-store",
        "calm",
        15,
        3,
        "an entry is sealed with the wrong store id",
    ),
    // Head office.
    mutant(
        "upload-assumed-delivered",
        "wan-flap-sync",
        40,
        5,
        "a batch counts as delivered although its upload failed",
    ),
    mutant(
        "uploader-skips-an-entry",
        "calm",
        15,
        3,
        "an entry is left out of a batch",
    ),
    mutant(
        "hq-counts-twice",
        "wan-flap-sync",
        60,
        8,
        "head office counts a batch twice after its response was lost",
    ),
    mutant(
        "hq-forgets-an-entry",
        "calm",
        15,
        3,
        "head office acknowledges an entry without storing it",
    ),
    // Money.
    mutant(
        "tax-rounded-down",
        "calm",
        20,
        3,
        "tax is rounded down instead of to the nearest cent",
    ),
    mutant(
        "change-forgotten",
        "calm",
        20,
        3,
        "a customer who pays with a large bill gets no change",
    ),
    mutant(
        "change-stays-in-drawer",
        "calm",
        20,
        3,
        "the day's totals count the change as money in the drawer",
    ),
    mutant(
        "late-sale-reduces-count",
        "counts-in-partitions",
        20,
        15,
        "a sale from before a count is deducted again when it arrives after the count",
    ),
    mutant(
        "count-forgets-later-sales",
        "counts-in-partitions",
        20,
        15,
        "a count that arrives late overwrites the sales that followed it",
    ),
    mutant(
        "stock-skips-a-line",
        "calm",
        15,
        3,
        "one line of a receipt is not deducted from stock",
    ),
    mutant(
        "price-not-pinned",
        "calm",
        40,
        6,
        "a line uses the current price instead of the pinned price book's",
    )
    .with_lanes(2),
    mutant(
        "pay-out-counted-as-pay-in",
        "calm",
        60,
        4,
        "reports count pay-outs as pay-ins",
    ),
    mutant(
        "suspended-cash-forgotten",
        "calm",
        60,
        4,
        "cash paid on a suspended sale is missing from the drawer balance",
    ),
    // Funding and postings.
    in_histories(
        "exchange-forgets-origin",
        "the value that an exchange carries over can be refunded in cash",
    ),
    in_histories(
        "refund-keeps-funding",
        "a return does not reduce its receipt's funding",
    ),
    in_histories(
        "gift-receipt-converts-ebt",
        "a gift receipt turns EBT into store credit",
    ),
    in_histories(
        "card-refunded-with-any-tender",
        "a card payment can be refunded in cash",
    ),
    in_histories(
        "exchange-lifts-cash-limit",
        "an exchange lifts the cash limit on a return without a receipt",
    ),
    in_histories(
        "exchange-ignores-restrictions",
        "an exchange spends EBT or a voucher on an item that it may not buy",
    ),
    in_histories(
        "gift-card-dilutes-points",
        "a gift card keeps a share of the points that a returned item earned",
    ),
    in_histories(
        "deposit-not-posted",
        "a card payment on a suspended sale is in no report",
    ),
    in_histories(
        "tip-not-posted",
        "card clearing lacks the tips that the terminal charged",
    ),
    in_histories(
        "post-skips-control-account",
        "gift card balances change, but the trial balance does not",
    ),
    // Sealing.
    mutant(
        "seal-forgets-returns",
        "sealed-returns",
        45,
        8,
        "sealing a receipt forgets what was returned from it",
    ),
    mutant(
        "sealed-return-not-reviewed",
        "sealed-returns",
        45,
        8,
        "a duplicate refund of a sealed receipt raises no exception",
    ),
    mutant(
        "segment-not-stored",
        "sealed-returns",
        20,
        3,
        "a lane deletes journal rows without storing their segment",
    ),
    // Conflicts between lanes.
    mutant(
        "items-refunded-twice",
        "same-instant",
        14,
        6,
        "a lane refunds items that it knows were refunded elsewhere",
    ),
    mutant(
        "conflict-unnoticed",
        "offline-risk",
        60,
        8,
        "a duplicate refund raises no exception",
    )
    .with_lanes(4),
    mutant(
        "limit-ignored",
        "doorbusters",
        45,
        4,
        "a promotion's redemption limit is ignored",
    )
    .with_lanes(3),
    mutant(
        "offer-redeemed-offline",
        "doorbusters",
        40,
        6,
        "an offline lane redeems offers that other lanes may also be redeeming",
    )
    .with_lanes(3),
    mutant(
        "spent-credit-stays",
        "calm",
        60,
        6,
        "spending does not reduce gift card, store credit or points balances",
    )
    .with_lanes(3),
    // Payouts and exceptions.
    mutant(
        "gift-card-never-empty",
        "calm",
        60,
        4,
        "a gift card covers any amount, regardless of its balance",
    )
    .with_lanes(3),
    mutant(
        "exception-names-another-line",
        "offline-risk",
        60,
        8,
        "a duplicate refund exception names the wrong line",
    )
    .with_lanes(4),
    mutant(
        "charge-pays-two-sales",
        "all-tenders",
        60,
        3,
        "a card request reuses the previous request's id, so one charge pays twice",
    ),
    // Reservations and takeovers.
    mutant(
        "tender-skips-reservation",
        "double-spend",
        60,
        12,
        "a gift card is spent without a reservation",
    ),
    mutant(
        "refund-skips-reservation",
        "double-spend",
        60,
        12,
        "items are refunded without a reservation",
    ),
    mutant(
        "coupon-skips-reservation",
        "double-spend",
        60,
        12,
        "a coupon is redeemed without a reservation",
    ),
    mutant(
        "resume-skips-reservation",
        "double-spend",
        60,
        12,
        "a partly paid sale is resumed without a reservation",
    ),
    mutant(
        "denial-ignored",
        "same-instant",
        60,
        12,
        "a lane spends a resource after its reservation was denied",
    ),
    mutant(
        "grants-ignore-each-other",
        "same-instant",
        60,
        12,
        "the store reserves the same resource twice",
    ),
    mutant(
        "sale-holds-nothing",
        "doorbusters",
        60,
        12,
        "resources held by an open sale count as available",
    ),
    mutant(
        "suspend-drops-reservations",
        "same-instant",
        60,
        12,
        "resources held by a suspended sale count as available",
    ),
    mutant(
        "timeout-counts-as-grant",
        "double-spend",
        60,
        12,
        "a request with no response counts as granted",
    ),
    mutant(
        "share-never-empty",
        "doorbusters",
        60,
        12,
        "spending does not reduce a lane's share",
    ),
    mutant(
        "returned-share-spent",
        "sold-out",
        60,
        12,
        "a lane returns a share and keeps spending it",
    ),
    mutant(
        "shares-never-returned",
        "doorbusters",
        60,
        12,
        "a lane never returns unused shares",
    ),
    mutant(
        "lease-ignores-pause",
        "long-sleep",
        150,
        32,
        "a lease does not expire while a virtual machine is paused",
    ),
    mutant(
        "scan-waits-for-full-disk",
        "voter-disk-full",
        40,
        12,
        "the only voter waits for a reservation although its disk is full",
    ),
    mutant(
        "stall-ignored",
        "voter-disk-stays-full",
        55,
        4,
        "a lane whose proposals are not committed says that it is connected",
    ),
    mutant(
        "spare-asks-wrong-terminal",
        "cards-spare",
        50,
        12,
        "a spare machine asks its own terminal about a payment at another terminal",
    ),
    mutant(
        "salvaged-card-unreported",
        "cards-clone",
        50,
        12,
        "a card payment that a clone never finished is not reported",
    ),
    mutant(
        "takeover-drops-tenders",
        "takeover",
        60,
        12,
        "a takeover loses the sale's tenders",
    ),
    mutant(
        "takeover-forgets-the-card",
        "takeover",
        60,
        12,
        "a takeover loses the sale's pending card payment",
    ),
    mutant(
        "replica-not-awaited",
        "offline-receipts",
        60,
        3,
        "the receipt for an offline card payment prints before a peer holds it",
    ),
    mutant(
        "stray-charge-kept",
        "takeover",
        60,
        12,
        "a card charge made after a takeover is not reversed",
    ),
    mutant(
        "takeover-loses-a-scan",
        "takeover",
        60,
        12,
        "a takeover loses the sale's last event",
    ),
    mutant(
        "old-lane-not-fenced",
        "takeover",
        60,
        12,
        "a lane continues a sale that was taken over",
    ),
    mutant(
        "full-leader-stays",
        "leader-disk-full",
        60,
        12,
        "a leader that cannot write does not step down",
    ),
    mutant(
        "dead-leader-awaited",
        "tenders-in-failover",
        30,
        12,
        "a lane keeps waiting for a response from a replaced leader",
    ),
    mutant(
        "transfer-credited-twice",
        "two-stores",
        60,
        6,
        "a store credits the cumulative transfer total on every transfer",
    ),
    mutant(
        "transfer-not-debited",
        "two-stores",
        30,
        3,
        "a store keeps a balance that it has transferred away",
    ),
    mutant(
        "float-never-returns",
        "books",
        10,
        1,
        "the cash that stays in a drawer is booked as part of the bank deposit",
    ),
    mutant(
        "receipt-kept-after-handover",
        "returns-across-stores",
        60,
        20,
        "a store still refunds a receipt that it has handed to another store",
    ),
    mutant(
        "returns-elsewhere-forgotten",
        "returns-across-stores",
        60,
        20,
        "a receipt arrives without the returns that other stores made against it",
    ),
    // The register.
    mutant(
        "void-not-journaled",
        "calm",
        30,
        4,
        "a line void is not journaled",
    ),
    mutant(
        "sale-waits-for-quorum",
        "split-in-two",
        25,
        3,
        "an offline lane waits for a quorum before responding",
    )
    .with_lanes(3),
    mutant(
        "timestamp-follows-the-clock",
        "clock-jump",
        30,
        4,
        "journal timestamps go backward with the wall clock",
    ),
    mutant(
        "timestamps-ignore-peers",
        "lane-crash",
        20,
        3,
        "timestamps ignore the entries that a lane has seen from its peers",
    )
    .with_lanes(3),
    // Bugs for the checks that no other bug trips.
    mutant(
        "ticket-not-used-up",
        "calm",
        60,
        6,
        "a suspended sale can be resumed again",
    ),
    mutant(
        "spent-share-not-counted",
        "doorbusters",
        15,
        3,
        "the totals of reservations leave out what was spent",
    ),
    mutant(
        "reprint-not-marked",
        "devices",
        40,
        24,
        "a receipt that may have been printed is printed again as an original",
    )
    .caught_by_seed(7),
    mutant(
        "hq-lag-hidden",
        "calm",
        8,
        2,
        "a lane reports that head office has everything",
    ),
    mutant(
        "status-keeps-first-term",
        "leader-flaps",
        40,
        8,
        "every leader reports the first term",
    )
    .caught_by_seed(2),
    mutant(
        "leader-not-shown",
        "leader-killed",
        20,
        2,
        "no lane reports that it is the leader",
    ),
    mutant(
        "journaled-receipt-differs",
        "calm",
        10,
        2,
        "the journal has a different receipt than the customer",
    ),
    mutant(
        "response-lacks-receipt",
        "calm",
        10,
        2,
        "a sale is completed without telling the cashier",
    ),
    mutant(
        "register-panics-at-close",
        "calm",
        5,
        1,
        "the register's task panics when the lane closes",
    ),
    mutant(
        "start-stalls",
        "calm",
        5,
        1,
        "a lane takes six seconds to start",
    ),
    mutant(
        "jitter-not-seeded",
        "calm",
        5,
        1,
        "a delay at startup does not come from the seed",
    )
    .with_lanes(1),
    mutant(
        "entries-not-linked",
        "calm",
        5,
        1,
        "the hash of the previous entry is neither written nor verified",
    )
    .with_lanes(1),
    mutant(
        "redemptions-forgotten",
        "doorbusters",
        45,
        6,
        "earlier redemptions do not count toward a promotion's limit",
    )
    .with_lanes(3),
];

/// For each check, a bug that it must catch. A mutant counts as caught only if all of its checks fail.
pub const WITNESSES: &[(Check, &str)] = &[
    (Check::NothingLost, "fork-not-salvaged"),
    (Check::NoDuplicates, "receipt-number-reused"),
    (Check::NoPhantomReceipts, "response-lacks-receipt"),
    (Check::ReceiptUnchanged, "journaled-receipt-differs"),
    (Check::Totals, "tax-rounded-down"),
    (Check::Tenders, "change-forgotten"),
    (Check::Money, "change-stays-in-drawer"),
    (Check::MoneyTrail, "exchange-forgets-origin"),
    (Check::CardClearing, "charge-pays-two-sales"),
    (Check::Books, "float-never-returns"),
    (Check::ShelfPrice, "first-increase-skips-label"),
    (Check::ShelfPrice, "scan-approves-latest-price"),
    (Check::ShelfPrice, "sale-label-ends-early"),
    (Check::Stock, "stock-skips-a-line"),
    (Check::Drawer, "change-stays-in-drawer"),
    (Check::HqStatus, "hq-lag-hidden"),
    (Check::NightChangesNothing, "replay-forgets-costs"),
    (Check::NeverBlocked, "sale-waits-for-quorum"),
    (Check::ClaimedOnce, "ticket-not-used-up"),
    (Check::ReturnedOnce, "seal-forgets-returns"),
    (Check::Limits, "redemptions-forgotten"),
    (Check::Credit, "spent-credit-stays"),
    (Check::NeverOverspent, "redemptions-forgotten"),
    (Check::ChargedOnce, "charge-pays-two-sales"),
    (Check::NoFalseExceptions, "exception-names-another-line"),
    (Check::ReceiptArithmetic, "tax-rounded-down"),
    (Check::PinnedPrice, "price-not-pinned"),
    (Check::EditsMerge, "change-set-half-applied"),
    (Check::PublishedOnce, "publication-skipped"),
    (Check::Idempotent, "retry-executed-again"),
    (Check::ReceiptMatchesCart, "response-lacks-receipt"),
    (Check::CartSurvives, "old-lane-not-fenced"),
    (Check::Chain, "entries-not-linked"),
    (Check::MonotonicTime, "timestamp-follows-the-clock"),
    (Check::CausalTimestamps, "timestamps-ignore-peers"),
    (Check::ReplicasEqual, "replication-skips-an-entry"),
    (Check::Union, "hq-forgets-an-entry"),
    (Check::StateHash, "clock-in-apply"),
    (Check::HashMatchesRows, "row-not-hashed"),
    (Check::RegisterReplay, "void-not-journaled"),
    (Check::NothingQuarantined, "conflict-unnoticed"),
    (Check::OneLeaderPerTerm, "status-keeps-first-term"),
    (Check::MonotonicTerm, "vote-not-persisted"),
    (Check::LogMatching, "log-entry-without-payload"),
    (Check::MonotonicCommit, "append-not-persisted"),
    (Check::PromotedCaughtUp, "promoted-at-once"),
    (Check::VotersAsPlanned, "too-few-voters"),
    (Check::LeadershipTransfer, "leadership-not-handed-over"),
    (Check::Recovers, "clone-not-fenced"),
    (Check::Linearizable, "lane-number-reused"),
    (Check::ConnectedIsCurrent, "stale-leader-read"),
    (Check::MakesProgress, "closed-lane-keeps-its-vote"),
    (Check::PaysOrNamesRemedy, "stall-ignored"),
    (Check::Devices, "reprint-not-marked"),
    (Check::ReservationsBalance, "spent-share-not-counted"),
    (Check::Reported, "conflict-unnoticed"),
    (Check::Settles, "replication-skips-an-entry"),
    (Check::Starts, "start-stalls"),
    (Check::NoPanic, "register-panics-at-close"),
    (Check::Deterministic, "jitter-not-seeded"),
    (Check::Expected, "closed-lane-keeps-its-vote"),
    (Check::Exercised, "leader-not-shown"),
];

/// The mutants that CI runs: one from each category, chosen because it is caught quickly.
pub const QUICK_MUTANTS: [&str; 12] = [
    "scan-approves-latest-price",
    "exchange-forgets-origin",
    "journal-acknowledged-unwritten",
    "vote-not-persisted",
    "clock-in-apply",
    "retry-executed-again",
    "hq-forgets-an-entry",
    "change-forgotten",
    "gift-card-never-empty",
    "void-not-journaled",
    "grants-ignore-each-other",
    "old-lane-not-fenced",
];

/// The result of testing one mutant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MutantResult {
    pub mutant: String,
    pub description: String,
    pub scenario: String,
    pub seeds_max: u64,
    /// The checks that failed with any seed.
    pub tripped: BTreeSet<Check>,
    /// `None` if no check caught the bug, or if one of its [`WITNESSES`] did not.
    pub caught: Option<MutantDetection>,
}

/// Describes how an injected bug was caught.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MutantDetection {
    /// The checks that failed, in order of first failure.
    pub by: Vec<Check>,
    pub seed: u64,
    /// The number of seeds that were run.
    pub seeds: u64,
    pub message: String,
}

impl Mutant {
    const fn with_lanes(mut self, lanes: u64) -> Mutant {
        self.lanes = Some(lanes);
        self
    }

    const fn caught_by_seed(self, known_seed: u64) -> Mutant {
        Mutant { known_seed, ..self }
    }

    /// Returns the scenario that exposes the bug, shortened to the duration that this mutant needs.
    pub(crate) fn scenario(&self) -> Result<Scenario> {
        let mut scenario = scenario::load_by_name(self.scenario)?.remove(0);
        scenario.limit_duration_ms(self.duration_s * 1000);
        if let Some(lanes) = self.lanes {
            scenario.set_lane_count_range((lanes, lanes));
        }
        Ok(scenario)
    }

    /// Injects the bug for the rest of this process.
    ///
    /// Fails in a build without failpoints.
    pub fn inject(&self) -> Result<()> {
        ensure!(
            failpoints::inject(self.name),
            "this build has no failpoints: use `cargo run -p simulations --features failpoints \
             -- …`"
        );
        Ok(())
    }

    /// Injects the bug afresh at the start of every run, so that runs can be repeated. They must not overlap.
    pub fn inject_into_every_run(&self) -> Result<()> {
        *INJECTED.lock() = Some(self.name);
        self.inject()
    }

    /// Runs the scenario with the bug injected, one seed after another, until a check catches it.
    pub fn run(&self, first_seed: u64, seeds_max: Option<u64>) -> Result<MutantResult> {
        let seeds_max = seeds_max.unwrap_or(self.seeds_max);
        let required = WITNESSES.iter().filter(|(_, name)| *name == self.name);
        let required = Vec::from_iter(required.map(|(check, _)| *check));
        let histories = (self.scenario == HISTORIES).then(Histories::default);
        let run = |seed: u64, seeds: u64| -> Result<Option<MutantDetection>> {
            let Some(histories) = &histories else {
                let twice = required.contains(&Check::Deterministic);
                let report = simulate_and_compare(&self.scenario()?, seed, twice)?;
                return Ok(report.violations.first().map(|first| MutantDetection {
                    by: report
                        .violations
                        .iter()
                        .map(|it| it.check)
                        .unique_by(|it| it.name())
                        .collect(),
                    seed,
                    seeds,
                    message: first.to_string(),
                }));
            };
            let fault = histories.run(seed, &mut HistoryCases::new()).err();
            Ok(fault.map(|message| MutantDetection {
                by: vec![Check::MoneyTrail],
                seed,
                seeds,
                message,
            }))
        };
        let mut caught = None;
        let mut tripped = BTreeSet::new();
        self.inject()?;
        let range = first_seed..first_seed + seeds_max;
        let known = Some(self.known_seed).filter(|seed| range.contains(seed));
        let others = range.filter(|seed| *seed != self.known_seed);
        for (count, seed) in (1..).zip(known.into_iter().chain(others)) {
            caught = run(seed, count)?;
            tripped.extend(caught.iter().flat_map(|it| &it.by));
            caught.take_if(|it| !required.iter().all(|check| it.by.contains(check)));
            if caught.is_some() {
                // The failure only counts if the same seed passes without the bug.
                failpoints::inject("");
                if let Some(control) = run(seed, count)? {
                    bail!(
                        "{} with seed {seed} also fails without the bug '{}': {}",
                        self.scenario,
                        self.name,
                        control.message
                    );
                }
                break;
            }
        }
        failpoints::inject("");
        Ok(MutantResult {
            mutant: self.name.to_owned(),
            description: self.description.to_owned(),
            scenario: self.scenario.to_owned(),
            seeds_max,
            tripped,
            caught,
        })
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn every_mutant_has_a_unique_name_and_a_scenario() {
        let names: BTreeSet<&str> = MUTANTS.iter().map(|mutant| mutant.name).collect();
        assert_eq!(names.len(), MUTANTS.len());
        for name in QUICK_MUTANTS {
            assert!(names.contains(name), "{name}");
        }
        for mutant in MUTANTS.iter().filter(|mutant| mutant.scenario != HISTORIES) {
            mutant.scenario().unwrap();
        }
    }

    #[test]
    fn every_check_has_a_bug_to_catch() {
        let has_bug = |check: Check| {
            MUTANTS
                .iter()
                .any(|it| WITNESSES.contains(&(check, it.name)))
        };
        for check in Check::ALL {
            assert!(has_bug(*check), "{check}");
        }
    }

    #[test]
    fn the_mutant_list_matches_the_failpoints_in_the_source() {
        let root = std::path::Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
        let mut found = BTreeSet::new();
        for dir in ["crates", "consensus", "node"] {
            collect(&root.join(dir), &mut found);
        }
        let listed: BTreeSet<String> = MUTANTS
            .iter()
            .map(|m| m.name)
            .chain(oracle::BUGS)
            .chain(crate::protocol::BUGS)
            .chain(crate::COVERAGE_MARKS.iter().copied())
            .map(str::to_owned)
            .collect();
        assert_eq!(found, listed);
    }

    /// Collects the failpoint names used in the source files under a directory.
    fn collect(dir: &std::path::Path, found: &mut BTreeSet<String>) {
        for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() && !path.ends_with("tests") {
                collect(&path, found);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                let text = std::fs::read_to_string(&path).unwrap();
                for call in text.split("failpoints::").skip(1) {
                    found.extend(call.split('"').nth(1).map(str::to_owned));
                }
            }
        }
    }
}
