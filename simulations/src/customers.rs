//! Tracks what customers carry between lanes: suspend tickets, items with their receipts, gift cards and
//! store credit. Some customers present the same ticket, receipt or card at two lanes at once.
//!
//! Every claim that a lane acknowledged is recorded with its journal position, so that a later claim can be
//! checked against what its lane knew. Two lanes may both grant the same claim if neither has replicated the
//! other's entry yet. The ledger must then raise an exception, which `checks` verifies.
//!
//! A lane may refuse a claim only if a competing claim was granted earlier or is still in flight. A competing
//! claim that was refused or abandoned does not count.

use std::collections::BTreeMap;

use catalog::ItemId;
use ledger::{Head, LaneId, Seq};
use model::{Cart, PaymentMethod};
use money::Quantity;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::random::SimRng;
use crate::script::ScriptedRequest;

/// The maximum number of customers from other lanes who can wait in a lane's queue. Customers who arrive at a
/// full queue leave.
const QUEUE_MAX: usize = 4;
/// How many times a ticket is refused before its customer gives up.
const TRIES_MAX: u32 = 5;

/// The fraction of vouchers and coupons that reuse one of the last `DUPLICATE_WINDOW` serial numbers.
const DUPLICATE_PERMILLE: u64 = 400;
const DUPLICATE_WINDOW: usize = 3;

/// The head of each journal that a lane holds.
pub type SimJournalHeads = BTreeMap<LaneId, Head>;

/// A position in a lane's journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct JournalPosition {
    pub lane: LaneId,
    pub seq: Seq,
}

impl JournalPosition {
    /// Returns whether a lane has the entry at this position, given its journal heads `held`.
    pub fn is_covered_by(&self, held: &SimJournalHeads) -> bool {
        held.get(&self.lane)
            .is_some_and(|head| head.next_seq > self.seq)
    }
}

/// The ticket for a suspended cart.
#[derive(Clone, Debug)]
pub struct SimTicket {
    pub number: String,
    /// The cart as the lane acknowledged it.
    pub open: Cart,
    /// The position of the entry that suspended the cart.
    pub at: JournalPosition,
    /// The lane's journal heads at the time payment began. Only meaningful if payment had begun.
    pub heads_at_payment: SimJournalHeads,
    pub tries: u32,
}

/// Items that a customer wants to return.
#[derive(Clone, Debug)]
pub struct ReturnedItems {
    pub receipt: String,
    /// The position of the original sale.
    pub at: JournalPosition,
    pub line: u32,
    pub sold_milli: i64,
    /// The quantity to return, or `None` for everything that is still returnable.
    pub quantity: Option<String>,
}

/// The receipt id and line number that a return refers to.
pub type ReturnSource = (String, u32);

/// A customer who arrives at a lane to continue something started elsewhere.
#[derive(Debug)]
pub enum Visit {
    Resume(Box<SimTicket>),
    Return(ReturnedItems),
    Scripted(ScriptedRequest),
    /// The command to take over a sale from a lane that has not failed. The sender is dropped once it is decided.
    ContestedSale(Box<model::Command>, oneshot::Sender<()>),
    /// A request to take over a sale. The cashier signals when they are free, then waits for a customer from
    /// the lane that is about to fail.
    Takeover(oneshot::Sender<oneshot::Sender<StrandedCustomer>>),
}

/// A customer whose lane failed during a sale.
#[derive(Debug)]
pub struct StrandedCustomer {
    pub lane: u32,
    pub since: Instant,
    /// The lines that the customer saw rung up.
    pub lines: BTreeMap<u32, (ItemId, Quantity)>,
    pub paid_minor: i64,
    /// Notified when the sale has been taken over.
    pub taken: oneshot::Sender<()>,
}

/// A gift card or store credit that a customer carries.
struct Credit {
    with: PaymentMethod,
    /// The position of the entry that issued it.
    at: JournalPosition,
    /// How many times a customer has tried to pay with it.
    attempts: u32,
}

#[derive(Default)]
struct Inner {
    tickets: Vec<SimTicket>,
    /// Gift cards and store credit, by number.
    credits: BTreeMap<String, Credit>,
    /// The serial numbers of vouchers and coupons.
    serial_numbers: Vec<String>,
    /// Each lane's customer queue, by lane name.
    queues: BTreeMap<String, mpsc::Sender<Visit>>,
    /// The number of in-flight resume requests for each ticket.
    resuming: BTreeMap<String, u32>,
    granted: BTreeMap<String, Vec<JournalPosition>>,
    /// The quantity currently being refunded from each line, in thousandths of a unit.
    returning: BTreeMap<ReturnSource, i64>,
    /// The refunds granted for each line. Each holds a journal position and a quantity in thousandths of a
    /// unit.
    returned: BTreeMap<ReturnSource, Vec<(JournalPosition, i64)>>,
}

#[derive(Default)]
pub struct Customers(Mutex<Inner>);

impl Customers {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.0.lock()
    }

    pub fn open_queue(&self, lane_name: &str) -> mpsc::Receiver<Visit> {
        let (visits, queue) = mpsc::channel(QUEUE_MAX);
        self.lock().queues.insert(lane_name.to_owned(), visits);
        queue
    }

    /// Sends a customer to a random lane other than `from`, if there is one.
    pub fn send_to_another_lane(&self, from: &str, rng: &mut SimRng, visit: Visit) {
        let inner = self.lock();
        let others = inner.queues.iter().filter(|(name, _)| *name != from);
        if let Some((_, queue)) = rng.take_one(others.collect()) {
            // If the queue is full, the customer leaves.
            drop(queue.try_send(visit));
        }
    }

    pub fn queue_sender(&self, lane_name: &str) -> Option<mpsc::Sender<Visit>> {
        self.lock().queues.get(lane_name).cloned()
    }

    /// Adds a ticket to the pool of tickets waiting to be resumed.
    pub fn add_ticket(&self, ticket: SimTicket) {
        self.lock().tickets.push(ticket);
    }

    /// Removes a random waiting ticket from the pool.
    pub fn take_ticket(&self, rng: &mut SimRng) -> Option<SimTicket> {
        let tickets = &mut self.lock().tickets;
        (!tickets.is_empty()).then(|| tickets.swap_remove(rng.pick_index(tickets.len())))
    }

    /// Returns a refused ticket to the pool, unless its customer has run out of attempts.
    pub fn retry_ticket(&self, ticket: SimTicket) {
        let tries = ticket.tries + 1;
        if tries < TRIES_MAX {
            self.add_ticket(SimTicket { tries, ..ticket });
        }
    }

    /// Records a gift card or store credit that was issued at `at`.
    pub fn add_credit(&self, with: PaymentMethod, at: JournalPosition) {
        if let PaymentMethod::GiftCard { number } | PaymentMethod::StoreCredit { number } = &with {
            let number = number.clone();
            let credit = Credit {
                with,
                at,
                attempts: 0,
            };
            self.lock().credits.entry(number).or_insert(credit);
        }
    }

    /// Picks a random gift card or store credit to pay with.
    pub fn pick_credit(&self, rng: &mut SimRng) -> Option<PaymentMethod> {
        let credits = &mut self.lock().credits;
        if credits.is_empty() {
            return None;
        }
        let nth = rng.pick_index(credits.len());
        let credit = credits.values_mut().nth(nth)?;
        credit.attempts += 1;
        Some(credit.with.clone())
    }

    /// Returns the position of the entry that issued a gift card or store credit.
    pub fn credit_position(&self, number: &str) -> Option<JournalPosition> {
        self.lock().credits.get(number).map(|credit| credit.at)
    }

    /// Notes that a gift card may be empty without having been used, because its payment may be declined.
    pub fn doubt_credit(&self, number: &str) {
        if let Some(credit) = self.lock().credits.get_mut(number) {
            credit.attempts += 1;
        }
    }

    /// Checks a lane's claim that a gift card or store credit is unknown or empty, and stops tracking that
    /// number. Returns an error message if the claim is unjustified.
    ///
    /// `held` contains the lane's journal heads at the time of the request.
    pub fn check_credit_refusal(&self, number: &str, held: &SimJournalHeads) -> Option<String> {
        let credit = self.lock().credits.remove(number)?;
        (credit.attempts == 1 && credit.at.is_covered_by(held)).then(|| {
            format!("{number} is unused, but was refused by a lane that knew it was issued")
        })
    }

    /// Returns a voucher or coupon number. This is either `new` or a number that another customer already
    /// has.
    pub fn pick_serial_number(&self, rng: &mut SimRng, new: String) -> String {
        let serial_numbers = &mut self.lock().serial_numbers;
        if !serial_numbers.is_empty() && rng.chance_permille(DUPLICATE_PERMILLE) {
            let newest = serial_numbers.len().saturating_sub(DUPLICATE_WINDOW);
            return rng.pick(&serial_numbers[newest..]).clone();
        }
        serial_numbers.push(new.clone());
        new
    }

    /// Records that a lane was asked to resume a ticket.
    pub fn begin_resume(&self, ticket: &str) {
        *self.lock().resuming.entry(ticket.to_owned()).or_default() += 1;
    }

    /// Records that a lane resumed a ticket at journal position `place`. Returns an error message if the
    /// lane's journal heads, `held`, show that it knew the ticket was already resumed.
    pub fn record_resume(
        &self,
        ticket: &str,
        place: JournalPosition,
        held: &SimJournalHeads,
    ) -> Option<String> {
        let mut inner = self.lock();
        inner.finish_resume(ticket);
        let granted = inner.granted.entry(ticket.to_owned()).or_default();
        let known = granted
            .iter()
            .find(|before| before.is_covered_by(held))
            .copied();
        granted.push(place);
        known.map(|before| {
            format!(
                "ticket {ticket} was resumed although the lane held entry {} of {}, which \
                 had already resumed it",
                before.seq,
                before.lane.short()
            )
        })
    }

    /// Records that a lane did not recognize a ticket. Returns an error message if the refusal is
    /// unjustified, given the lane's journal heads `held`.
    pub fn check_resume_refusal(
        &self,
        ticket: &str,
        at: JournalPosition,
        held: &SimJournalHeads,
    ) -> Option<String> {
        let mut inner = self.lock();
        inner.finish_resume(ticket);
        let is_wanted_elsewhere = inner.resuming.contains_key(ticket);
        let was_granted = inner.granted.contains_key(ticket);
        (at.is_covered_by(held) && !is_wanted_elsewhere && !was_granted).then(|| {
            format!(
                "ticket {ticket} was refused by a lane that had its cart, although nobody \
                 has resumed it"
            )
        })
    }

    /// Records that a resume request ended without a decision.
    pub fn abort_resume(&self, ticket: &str) {
        self.lock().finish_resume(ticket);
    }

    /// Records that a lane was asked to refund part of a line. `milli` is the quantity, in thousandths of a
    /// unit.
    pub fn begin_return(&self, of: &ReturnSource, milli: i64) {
        *self.lock().returning.entry(of.clone()).or_default() += milli;
    }

    /// Records that a lane refunded part of a line. Returns an error message if the lane knowingly refunded
    /// more than was sold.
    ///
    /// `milli` is the quantity refunded and `sold_milli` is the quantity sold, both in thousandths of a unit.
    /// `held` contains the lane's journal heads.
    pub fn record_return(
        &self,
        of: ReturnSource,
        milli: i64,
        sold_milli: i64,
        place: JournalPosition,
        held: &SimJournalHeads,
    ) -> Option<String> {
        let mut inner = self.lock();
        inner.finish_return(&of, milli);
        let returned = inner.returned.entry(of.clone()).or_default();
        let known: i64 = returned
            .iter()
            .filter(|(before, _)| before.is_covered_by(held))
            .map(|(_, milli)| milli)
            .sum();
        returned.push((place, milli));
        (known + milli > sold_milli).then(|| {
            format!(
                "{milli} of {sold_milli} thousandths of line {} of receipt {} were \
                 refunded, although the lane knew that {known} already had been",
                of.1, of.0
            )
        })
    }

    /// Records that a requested refund did not happen.
    pub fn abort_return(&self, of: &ReturnSource, milli: i64) {
        self.lock().finish_return(of, milli);
    }

    /// Checks a lane's refusal to accept a return. Returns an error message if the refusal is unjustified.
    ///
    /// `milli` is the quantity requested, `sold_milli` is the quantity sold, and `in_cart_milli` is the
    /// quantity already being returned in the open cart. All are in thousandths of a unit.
    pub fn check_return_refusal(
        &self,
        of: &ReturnSource,
        milli: i64,
        in_cart_milli: i64,
        sold_milli: i64,
    ) -> Option<String> {
        let claimed = self.claimed_milli(of) + in_cart_milli;
        (claimed + milli <= sold_milli).then(|| {
            format!(
                "a return of {milli} of {sold_milli} thousandths of line {} of receipt {} \
                 was refused, although at most {claimed} were returned before",
                of.1, of.0
            )
        })
    }

    /// Returns how much of a line has been or may have been refunded, in thousandths of a unit.
    pub fn claimed_milli(&self, of: &ReturnSource) -> i64 {
        let inner = self.lock();
        let refunds = inner.returned.get(of).into_iter().flatten();
        let returned: i64 = refunds.map(|(_, milli)| milli).sum();
        returned + inner.returning.get(of).unwrap_or(&0)
    }

    /// Returns whether another request has refunded, or may have refunded, part of a line. `own_milli` is the
    /// quantity in the caller's own request.
    pub fn is_claimed_by_others(&self, of: &ReturnSource, own_milli: i64) -> bool {
        self.claimed_milli(of) > own_milli
    }
}

impl Inner {
    /// Marks one resume request for this ticket as finished.
    fn finish_resume(&mut self, ticket: &str) {
        if let Some(requests) = self.resuming.get_mut(ticket) {
            *requests -= 1;
            if *requests == 0 {
                self.resuming.remove(ticket);
            }
        }
    }

    /// Marks a refund request as finished. `milli` is the quantity requested, in thousandths of a unit.
    fn finish_return(&mut self, of: &ReturnSource, milli: i64) {
        if let Some(returning) = self.returning.get_mut(of) {
            *returning -= milli;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LANE: LaneId = LaneId([1; 16]);
    const OTHER: LaneId = LaneId([2; 16]);

    fn held(entries: Seq) -> SimJournalHeads {
        let head = Head {
            next_seq: entries + 1,
            ..Head::default()
        };
        BTreeMap::from([(LANE, head)])
    }

    #[test]
    fn refusing_a_ticket_requires_a_competing_resume() {
        let customers = Customers::default();
        let place = |lane, seq| JournalPosition { lane, seq };
        let denied = |entries| {
            customers.begin_resume("S-1");
            let wrong = customers.check_resume_refusal("S-1", place(LANE, 3), &held(entries));
            wrong.is_some()
        };
        // A lane that has not replicated the cart may refuse the ticket.
        assert!(!denied(2));
        // A lane that has the cart must not refuse it. The earlier refusal is no excuse.
        assert!(denied(3));
        // With two concurrent requests, one may be refused.
        customers.begin_resume("S-1");
        assert!(!denied(3));
        let granted = customers.record_resume("S-1", place(OTHER, 1), &held(3));
        assert_eq!(granted, None);
        assert!(!denied(3));
    }

    #[test]
    fn refusing_a_return_requires_a_competing_return() {
        let customers = Customers::default();
        let of = ("R-1".to_owned(), 1);
        let place = JournalPosition { lane: LANE, seq: 9 };
        let is_wrong = |milli, in_cart_milli| {
            let wrong = customers.check_return_refusal(&of, milli, in_cart_milli, 3000);
            wrong.is_some()
        };
        assert!(is_wrong(3000, 0));
        assert!(!is_wrong(3000, 1000));
        customers.begin_return(&of, 2000);
        assert!(!is_wrong(2000, 0) && is_wrong(1000, 0));
        assert!(!customers.is_claimed_by_others(&of, 2000));
        // The refund did not happen after all.
        customers.abort_return(&of, 2000);
        assert!(is_wrong(3000, 0));
        customers.begin_return(&of, 2000);
        assert_eq!(
            customers.record_return(of.clone(), 2000, 3000, place, &held(1)),
            None
        );
        assert!(!is_wrong(2000, 0) && is_wrong(1000, 0));
        assert!(customers.is_claimed_by_others(&of, 0));
    }

    #[test]
    fn refusing_a_gift_card_requires_it_to_be_used_or_unknown() {
        let customers = Customers::default();
        let mut rng = SimRng::new(1);
        let mut is_wrong = |requests: u32, entries| {
            let number = "G-1".to_owned();
            let at = JournalPosition { lane: LANE, seq: 3 };
            customers.add_credit(PaymentMethod::GiftCard { number }, at);
            for _ in 0..requests {
                assert!(customers.pick_credit(&mut rng).is_some());
            }
            customers
                .check_credit_refusal("G-1", &held(entries))
                .is_some()
        };
        assert!(is_wrong(1, 3));
        assert!(!is_wrong(1, 2));
        assert!(!is_wrong(2, 3));
        assert!(customers.pick_credit(&mut SimRng::new(1)).is_none());
    }
}
