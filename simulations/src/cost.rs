//! Measures the cost of an outage: what cashiers, customers and head office experienced during a run.
//!
//! The guarantees only say that nothing went wrong, which is also true of a store that refuses everything.
//! The numbers here say whether the store could operate. They come from the responses that cashiers received
//! and from head office's database, never from a lane's own status.

use std::collections::BTreeMap;
use std::fmt;

use itertools::Itertools;
use parking_lot::Mutex;
use serde::Serialize;

use crate::checks::Check;
use crate::customers::JournalPosition;
use crate::scenario::{Cents, ScenarioExpectations, Span};
use crate::store::{LaneSlot, Store};

/// A kind of request that a lane cannot always grant on its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum StoreRequest {
    GiftCard,
    StoreCredit,
    Points,
    Account,
    Voucher,
    Coupon,
    Refund,
    SuspendedSale,
    /// A promotion with a store-wide limit. Not applying it counts as a refusal.
    Offer,
    PriceChange,
    /// A card payment or refund, if terminals depend on the WAN.
    Card,
}

/// The cost of the outages in one run, or in all runs of a sweep.
#[derive(Clone, Debug, Default, Serialize)]
pub struct OutageCost {
    /// The number of requests that an outage could have affected.
    pub requests: u64,
    /// The requests that failed because a lane, a quorum or head office was unavailable.
    pub refusals: BTreeMap<StoreRequest, u64>,
    /// The number of times that a cashier had to call a manager to accept a risk.
    pub approvals: u64,
    /// The value of everything that was accepted without confirmation, including offline cards, in cents.
    pub risked_minor: i64,
    /// The amount that was overpaid or declined later as a result of those risks, in cents.
    pub risk_losses_minor: i64,
    /// The exceptions in the store's final state, by kind.
    pub exceptions: BTreeMap<String, u64>,
    pub hq_lag: HqLag,
    /// The part of the money at risk, and of the losses, that came from cards.
    pub offline_cards: OfflineCardCost,
    /// The bytes sent toward head office, including those of requests that never arrived.
    pub wan_bytes_sent: u64,
}

/// The card payments that were accepted without the acquirer. Amounts are in cents.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct OfflineCardCost {
    pub payments: u64,
    pub accepted_minor: i64,
    /// The most that was waiting to be forwarded at one time.
    pub peak_minor: i64,
    /// The number of payments that the acquirer declined later, at the store's expense.
    pub declined: u64,
    pub declined_minor: i64,
}

/// The time from the completion of a sale until head office holds it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct HqLag {
    /// The number of sales that reached head office.
    pub arrived: u64,
    /// The number of sales that had not reached head office when the run ended.
    pub missing: u64,
    /// The median. For a sweep, this is the highest median of any run.
    pub p50_ms: u64,
    pub max_ms: u64,
}

impl OutageCost {
    pub fn refusal_count(&self) -> u64 {
        self.refusals.values().sum()
    }

    pub fn exception_count(&self) -> u64 {
        self.exceptions.values().sum()
    }

    /// Adds the cost of another run.
    pub fn add(&mut self, run: &OutageCost) {
        self.requests += run.requests;
        for (kind, count) in &run.refusals {
            *self.refusals.entry(*kind).or_default() += count;
        }
        self.approvals += run.approvals;
        self.risked_minor += run.risked_minor;
        self.risk_losses_minor += run.risk_losses_minor;
        for (kind, count) in &run.exceptions {
            *self.exceptions.entry(kind.clone()).or_default() += count;
        }
        self.hq_lag.arrived += run.hq_lag.arrived;
        self.hq_lag.missing += run.hq_lag.missing;
        self.hq_lag.p50_ms = self.hq_lag.p50_ms.max(run.hq_lag.p50_ms);
        self.hq_lag.max_ms = self.hq_lag.max_ms.max(run.hq_lag.max_ms);
        self.wan_bytes_sent += run.wan_bytes_sent;
        let cards = &mut self.offline_cards;
        let more = run.offline_cards;
        cards.payments += more.payments;
        cards.accepted_minor += more.accepted_minor;
        cards.peak_minor = cards.peak_minor.max(more.peak_minor);
        cards.declined += more.declined;
        cards.declined_minor += more.declined_minor;
    }

    /// Describes each bound that this cost exceeds, and each bound that had nothing to judge.
    fn broken_bounds(&self, expect: &ScenarioExpectations) -> Vec<String> {
        let requests = self.requests;
        let lag = self.hq_lag;
        let sales = lag.arrived + lag.missing;
        let refusals = self.refusal_count();
        let exceptions = self.exception_count();
        let risked = Cents(self.risked_minor);
        let losses = Cents(self.risk_losses_minor);
        let p50 = Span(lag.p50_ms);
        let max = Span(lag.max_ms);
        let is_lag_bounded = expect.hq_lag_max.or(expect.hq_lag_p50_max).is_some();
        let bytes = self.wan_bytes_sent.checked_div(sales).unwrap_or(0);
        let broken = [
            judge("refusals_max", expect.refusals_max, refusals, requests),
            judge(
                "approvals_max",
                expect.approvals_max,
                self.approvals,
                requests,
            ),
            judge("risked_max", expect.risked_max, risked, requests),
            judge("risk_losses_max", expect.risk_losses_max, losses, requests),
            judge("exceptions_max", expect.exceptions_max, exceptions, sales),
            judge("hq_lag_p50_max", expect.hq_lag_p50_max, p50, sales),
            judge("hq_lag_max", expect.hq_lag_max, max, sales),
            judge(
                "hq_bytes_per_sale_max",
                expect.hq_bytes_per_sale_max,
                bytes,
                sales,
            ),
            (is_lag_bounded && lag.missing > 0)
                .then(|| format!("{} of {sales} sales never reached head office", lag.missing)),
        ];
        broken.into_iter().flatten().collect()
    }
}

/// Compares a value with its bound, if it has one. `cases` is the number of cases that the value covers.
fn judge<T: Ord + fmt::Display>(key: &str, max: Option<T>, found: T, cases: u64) -> Option<String> {
    let max = max?;
    if cases == 0 {
        return Some(format!(
            "{key} had nothing to judge: lengthen the run or change its workload"
        ));
    }
    (found > max).then(|| format!("{key} is {max}, but the run reached {found}"))
}

/// Formats counts as ` (2 coupon, 1 refund)`, or as nothing if there are none.
fn by_kind<K: fmt::Display>(counts: &BTreeMap<K, u64>) -> String {
    if counts.is_empty() {
        return String::new();
    }
    let parts = counts.iter().map(|(kind, count)| format!("{count} {kind}"));
    format!(" ({})", parts.format(", "))
}

/// Formats the cost as one line per measure.
impl fmt::Display for OutageCost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let refusals = self.refusal_count();
        let kinds = by_kind(&self.refusals);
        writeln!(
            f,
            "refusals: {refusals} of {} requests{kinds}",
            self.requests
        )?;
        writeln!(f, "manager approvals: {}", self.approvals)?;
        let risked = Cents(self.risked_minor);
        let losses = Cents(self.risk_losses_minor);
        writeln!(f, "money put at risk: {risked}, of which {losses} was lost")?;
        let cards = self.offline_cards;
        if cards.payments > 0 {
            writeln!(
                f,
                "  of which offline cards: {} payments for {}; {} for {} were declined later",
                cards.payments,
                Cents(cards.accepted_minor),
                cards.declined,
                Cents(cards.declined_minor)
            )?;
        }
        let exceptions = self.exception_count();
        let kinds = by_kind(&self.exceptions);
        writeln!(f, "exceptions: {exceptions}{kinds}")?;
        let lag = self.hq_lag;
        write!(
            f,
            "head office lag: median {:.1} s, max {:.1} s; {} sales arrived and {} did not; {} kB sent",
            lag.p50_ms as f64 / 1000.0,
            lag.max_ms as f64 / 1000.0,
            lag.arrived,
            lag.missing,
            self.wan_bytes_sent / 1000
        )
    }
}

/// An exception in the words that a manager reads, and when the store raised it.
#[derive(Clone, Debug, Serialize)]
pub struct TimelineException {
    pub at_ms: u64,
    pub kind: String,
    pub message: String,
}

/// Collects the cost during a run. Times are in milliseconds since the simulation began.
#[derive(Default)]
pub struct CostLog(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    /// The requests, refusals and approvals so far.
    cost: OutageCost,
    exceptions: Vec<TimelineException>,
    /// For each sale, when it was completed and when head office was first seen to hold it.
    uploads: Vec<(u64, Option<u64>)>,
    /// The value that each lane risked on each business day, in cents.
    risked: BTreeMap<(String, model::BusinessDay), i64>,
    /// The same in total, without offline cards, which are counted whether or not the lane had a quorum.
    risked_without_cards_minor: i64,
    /// When each receipt and suspend ticket was handed to its customer.
    issued_ms: BTreeMap<JournalPosition, u64>,
    /// The sales that head office does not hold yet, each with its index in `uploads`.
    awaited: Vec<(JournalPosition, usize)>,
    /// The number of requests that head office had handled at the last poll.
    hq_requests: u64,
}

impl CostLog {
    /// Records a request that an outage could affect, whatever its outcome.
    pub fn record_request(&self) {
        self.0.lock().cost.requests += 1;
    }

    /// Adds to the value that a lane risked on a business day, and returns the new total in cents.
    pub fn record_risk(&self, lane: &str, day: model::BusinessDay, demand: &model::Demand) -> i64 {
        let inner = &mut *self.0.lock();
        if demand.reservation.resource != model::LimitedResource::OfflineCards {
            inner.risked_without_cards_minor += demand.worth_minor;
        }

        let total = inner.risked.entry((lane.to_owned(), day)).or_default();
        *total += demand.worth_minor;
        *total
    }

    /// Records that a customer received the receipt or ticket that was journaled at `place`.
    pub fn record_issue(&self, place: JournalPosition, at_ms: u64) {
        self.0.lock().issued_ms.insert(place, at_ms);
    }

    pub fn issued_ms(&self, place: JournalPosition) -> Option<u64> {
        self.0.lock().issued_ms.get(&place).copied()
    }

    /// Records a completed sale, which head office should receive.
    pub fn record_sale(&self, place: JournalPosition, at_ms: u64) {
        self.record_issue(place, at_ms);
        let inner = &mut *self.0.lock();
        inner.awaited.push((place, inner.uploads.len()));
        inner.uploads.push((at_ms, None));
    }

    /// Returns the totals so far, for the live view.
    pub fn running_totals(&self, cards: OfflineCardCost) -> serde_json::Value {
        let inner = self.0.lock();
        serde_json::json!({
            "sales": inner.uploads.len(),
            "not_at_hq": inner.awaited.len(),
            "refusals": inner.cost.refusal_count(),
            "approvals": inner.cost.approvals,
            "risked": Cents(inner.risked_without_cards_minor + cards.accepted_minor).to_string(),
        })
    }

    pub fn exceptions(&self) -> Vec<TimelineException> {
        self.0.lock().exceptions.clone()
    }
}

impl HqLag {
    fn from_uploads(uploads: &[(u64, Option<u64>)]) -> HqLag {
        let lags = uploads
            .iter()
            .filter_map(|(sold_ms, held_ms)| Some((*held_ms)? - sold_ms))
            .sorted()
            .collect_vec();
        HqLag {
            arrived: lags.len() as u64,
            missing: (uploads.len() - lags.len()) as u64,
            p50_ms: lags.get(lags.len() / 2).copied().unwrap_or(0),
            max_ms: lags.last().copied().unwrap_or(0),
        }
    }
}

impl Store {
    /// Records a request that failed because of an outage.
    pub fn record_refusal(
        &self,
        lane: &LaneSlot,
        request: StoreRequest,
        reason: &dyn fmt::Display,
    ) {
        lane.record_event(format!("outage cost, refusal ({request}): {reason}"));
        *self.cost.0.lock().cost.refusals.entry(request).or_default() += 1;
    }

    /// Records that a cashier called a manager because of an outage.
    pub fn record_approval(
        &self,
        lane: &LaneSlot,
        request: StoreRequest,
        reason: &dyn fmt::Display,
    ) {
        lane.record_event(format!("outage cost, approval ({request}): {reason}"));
        self.cost.0.lock().cost.approvals += 1;
    }

    /// Records which sales have reached head office's database since the last poll.
    pub fn poll_hq_lag(&self) {
        let inner = &mut *self.cost.0.lock();
        let requests = self.office.request_count();
        if inner.awaited.is_empty() || inner.hq_requests == requests {
            return;
        }
        let Some(held) = self.office.journal_lengths(self.id) else {
            return;
        };
        inner.hq_requests = requests;
        inner.awaited.retain(|(place, index)| {
            let is_held = held.get(&place.lane).is_some_and(|last| *last >= place.seq);
            inner.uploads[*index].1 = is_held.then(|| self.timeline.elapsed_ms());
            !is_held
        });
    }

    /// Returns the cost of the run, and reports every broken bound as a violation. Call this at the end,
    /// while the lanes are still running.
    pub fn judge_cost(&self) -> OutageCost {
        self.poll_hq_lag();
        let offline_cards = self.accounts.with_charges(|charges| charges.offline);
        let mut inner = self.cost.0.lock();
        inner.exceptions = self.list_exceptions();
        let mut cost = OutageCost {
            risked_minor: inner.risked_without_cards_minor + offline_cards.accepted_minor,
            risk_losses_minor: self.accounts.risk_losses_minor() + offline_cards.declined_minor,
            hq_lag: HqLag::from_uploads(&inner.uploads),
            wan_bytes_sent: self.office.line.bytes_sent(),
            offline_cards,
            ..inner.cost.clone()
        };
        for exception in &inner.exceptions {
            *cost.exceptions.entry(exception.kind.clone()).or_default() += 1;
        }
        for message in cost.broken_bounds(&self.scenario.expect) {
            self.timeline
                .record_violation(Check::Expected, "store", message);
        }
        cost
    }

    /// Lists the exceptions at the first lane that can read its state. The final checks report the others.
    fn list_exceptions(&self) -> Vec<TimelineException> {
        let listed = self
            .running_lanes()
            .into_iter()
            .find_map(|(_, process)| process.exceptions().ok());
        Vec::from_iter(listed.into_iter().flatten().map(|exception| {
            let kind = serde_json::json!(exception.kind);
            let raised_ms = self.timeline.applied_ms(exception.index);
            TimelineException {
                at_ms: raised_ms.unwrap_or(self.timeline.elapsed_ms()),
                kind: kind.as_str().unwrap_or("other").to_owned(),
                message: exception.message.to_string(),
            }
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_fails_if_it_is_exceeded_or_judges_nothing() {
        let check = |cost: &OutageCost, bound: &str, expected: &[&str]| {
            let expect = toml::from_str(&format!("settles_within = '1s'\n{bound}")).unwrap();
            let broken = cost.broken_bounds(&expect);
            assert_eq!(broken.len(), expected.len(), "{bound}: {broken:?}");
            for (message, part) in broken.iter().zip(expected) {
                assert!(message.contains(part), "{bound}: {message}");
            }
        };
        let mut cost = OutageCost {
            requests: 9,
            refusals: [(StoreRequest::Coupon, 1), (StoreRequest::Offer, 2)].into(),
            approvals: 4,
            risked_minor: 500,
            risk_losses_minor: 200,
            exceptions: [("coupon-used-twice".to_owned(), 1)].into(),
            hq_lag: HqLag::from_uploads(&[(0, Some(9_000)), (5, Some(1_005)), (7, Some(2_007))]),
            wan_bytes_sent: 2_100,
            offline_cards: OfflineCardCost::default(),
        };
        for (key, met, exceeded, found) in [
            ("refusals_max", "3", "2", "reached 3"),
            ("approvals_max", "4", "3", "reached 4"),
            ("risked_max", "'5.00'", "'4.99'", "reached 5.00"),
            ("risk_losses_max", "'2.00'", "'1.99'", "reached 2.00"),
            ("exceptions_max", "1", "0", "reached 1"),
            ("hq_lag_p50_max", "'2s'", "'1999ms'", "reached 2s"),
            ("hq_lag_max", "'9s'", "'8s'", "reached 9s"),
            ("hq_bytes_per_sale_max", "700", "699", "reached 700"),
        ] {
            let met = format!("{key} = {met}");
            check(&cost, &met, &[]);
            check(&cost, &format!("{key} = {exceeded}"), &[found]);
            check(&OutageCost::default(), &met, &["nothing to judge"]);
        }
        cost.hq_lag = HqLag::from_uploads(&[(0, Some(1)), (0, None)]);
        check(&cost, "hq_lag_max = '1h'", &["1 of 2 sales never reached"]);
        check(&cost, "", &[]);
    }
}
