//! The account of a sale that more than one lane has worked on.
//!
//! A takeover copies an open sale, and a second recall copies a held one. Without a quorum, both copies can go on: each may take
//! payments, hand back the ones that they share, and end in a receipt or a void. A [`Contest`] collects those facts in any order. Every correction and report
//! is derived from all of them, by comparing the money that really moved with the money that the receipts count:
//!
//! - A copy has moved the cash and other stated tenders that it ended with, less those that it began with.
//! - A card charge or refund is one movement, however many copies list it. So is a request to the standalone terminal,
//!   although only a manager can verify that.
//!
//! This module only computes. The `takeovers`, `duplicates`, `held_copies` and `stray_charges` modules record the facts and
//! act on the results. Amounts are in minor units, and positive if the customer paid them.

use std::collections::BTreeMap;

use itertools::Itertools;
use model::{
    CardOperation, CardPayment, CardRequest, CardTransaction, DuplicateReceipt, LaneId, Receipt,
    ReceiptId, TakeoverSource, Tender, TenderKind, TenderLocation,
};
use money::Money;
use serde::{Deserialize, Serialize};

/// A sale that was copied. A sale that has paid a card back has one too, because its copy may be applied later.
#[derive(Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Contest {
    pub takeovers: Vec<Takeover>,
    pub recalls: Vec<Recall>,
    /// The tickets with which copies were put on hold. They may have been recalled since.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held: Vec<HeldCopy>,
    pub endings: Vec<Ending>,
    /// The sale's receipts, in the order in which they were applied.
    pub completions: Vec<Completion>,
    pub charges: Vec<Charge>,
    pub paybacks: Vec<Payback>,
    /// The last difference that was reported, and the number of its exception.
    pub reported: Option<(Difference, u64)>,
    /// The overpayment in the last report that a manager has settled, and has therefore presumably paid back.
    pub paid_by_hand_minor: i64,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Takeover {
    /// The number of takeovers that the copied sale had had.
    pub turn: u32,
    pub from: TakeoverSource,
    pub to: LaneId,
    pub to_number: u32,
    /// The number of lines that moved with the sale.
    pub lines: usize,
    /// The tenders that moved with the sale. While the new lane's copy is open, its card charges are kept up to date.
    pub tenders: Vec<Tender>,
    /// Whether a card request moved with the sale, and may have added a tender that is not in `tenders`.
    pub awaits_card: bool,
    /// The tender that the standalone terminal had been asked for: its index and its amount.
    pub standalone_request: Option<(usize, Money)>,
}

/// The recall of a held sale that another lane had already recalled.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Recall {
    pub ticket: String,
    /// The number of takeovers that the sale had had.
    pub turn: u32,
    pub lane: LaneId,
    pub tenders: Vec<Tender>,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct HeldCopy {
    pub ticket: String,
    /// The number of takeovers that the copy had had.
    pub turn: u32,
    pub lane: LaneId,
    pub state: HeldState,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum HeldState {
    Valid,
    /// Another lane took the copy over while it was on hold, so its ticket leads to no receipt.
    TakenOver,
    /// The sale has then been voided, and a manager has been told that the ticket's customer has lost it.
    Reported,
}

/// The end of one copy of the sale.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Ending {
    /// The number of takeovers that the copy had had.
    pub turn: u32,
    pub lane: LaneId,
    pub tenders: Vec<Tender>,
    pub kind: EndingKind,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum EndingKind {
    Completed,
    Voided,
    Surrendered,
    /// The copy was put on hold after it had been taken over. Whichever lane recalls it will end it again.
    Held,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Completion {
    pub id: ReceiptId,
    pub lane: LaneId,
    pub total_minor: i64,
    /// The part of the total that went onto gift cards and accounts. Unlike the goods, each receipt really gives that.
    pub loaded_minor: i64,
    /// See [`net_tenders`].
    pub tenders: Vec<Tender>,
    pub is_voidable: bool,
    pub void: Option<Void>,
    /// The amount that returns have paid back.
    pub returned_minor: i64,
    /// The exception that reports this as a second receipt.
    pub exception: Option<u64>,
}

/// The receipt that has voided a [`Completion`].
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Void {
    /// See [`net_tenders`].
    pub tenders: Vec<Tender>,
    /// Whether a person made it, so that its tenders were really paid out.
    pub is_by_hand: bool,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Charge {
    /// The lane that reverses the charge if no receipt counts it.
    pub lane: LaneId,
    /// The part of the charge that pays for the sale.
    pub minor: i64,
    pub card: CardPayment,
    /// Whether this is an offline payment that the acquirer has refused. Its loss has an exception of its own.
    pub is_declined: bool,
    /// The exception that has ordered its reversal.
    pub stray: Option<u64>,
}

/// A request to pay a card back: the reversal of one of the sale's own charges, or a refund that was deferred.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Payback {
    pub lane: LaneId,
    pub request: CardRequest,
    pub outcome: PaybackOutcome,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum PaybackOutcome {
    Unknown,
    Made { minor: i64 },
    Failed,
}

/// What is left for a manager after the automatic corrections.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Difference {
    /// What the customer has paid beyond one receipt.
    pub overpaid_minor: i64,
    /// The money that each place really has, less what the receipts count.
    pub uncounted: Vec<(Place, i64)>,
    /// What returns have paid back of an overpaid sale. The store cannot tell whether goods came back for it.
    pub returned_minor: i64,
    /// The deferred card refunds that have no result, and that are taken as not made.
    pub unanswered_minor: i64,
    /// The repeated confirmations of requests to the standalone terminal, which are taken as not made.
    pub repeated_minor: i64,
    /// Whether a lane has voided its copy without being taken over, although the sale has a receipt.
    pub is_also_voided: bool,
}

/// Where the money of a tender is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Place {
    /// The card terminal with this name.
    Terminal(String),
    Stated(TenderKind),
}

impl Place {
    fn of(tender: &Tender) -> Place {
        match tender.card() {
            Some(card) => Place::Terminal(card.terminal.clone()),
            None => Place::Stated(tender.kind()),
        }
    }
}

/// One lane's copy of the sale.
#[derive(Clone, Copy, Default)]
struct SaleCopy<'a> {
    turn: u32,
    /// `None` for the original.
    lane: Option<LaneId>,
    /// The tenders that it began with.
    inherited: &'a [Tender],
    /// Whether `inherited` has all that it counts, for as long as it is open.
    is_known: bool,
    ending: Option<&'a Ending>,
}

/// Returns a receipt's tenders, followed by its change as a negative cash tender.
pub(crate) fn net_tenders(receipt: &Receipt) -> Vec<Tender> {
    let change = Tender::Cash {
        amount: -receipt.change,
    };
    receipt.tenders.iter().cloned().chain([change]).collect()
}

/// Returns the sale's own charge that an operation takes back.
pub(crate) fn taken_back(operation: &CardOperation) -> Option<&CardTransaction> {
    if operation.source().is_some() {
        return None;
    }
    operation.reversed().or(operation.original())
}

pub(crate) fn is_charge(tender: &Tender, charge: &CardTransaction) -> bool {
    let card = tender.card();
    card.is_some_and(|card| card.approval.transaction == *charge)
}

/// Whether a tender moves money even without a receipt. A balance is spent only by a receipt.
fn moves_money(tender: &Tender) -> bool {
    let location = tender.kind().properties().location;
    !matches!(location, TenderLocation::Ledger | TenderLocation::Nowhere)
}

/// Whether the store knows of a tender's money only from the cashier.
fn is_stated(tender: &Tender) -> bool {
    moves_money(tender) && tender.card().is_none()
}

fn total<'a>(tenders: impl Iterator<Item = &'a Tender>) -> i64 {
    let amounts = tenders.map(|tender| tender.amount().minor());
    amounts.fold(0, i64::saturating_add)
}

#[derive(Default)]
struct Balances(BTreeMap<Place, i64>);

impl Balances {
    fn add(&mut self, place: Place, minor: i64) {
        let sum = self.0.entry(place).or_default();
        *sum = sum.saturating_add(minor);
    }

    fn add_tenders<'a>(&mut self, tenders: impl Iterator<Item = &'a Tender>, sign: i64) {
        for tender in tenders {
            let minor = tender.amount().minor().saturating_mul(sign);
            self.add(Place::of(tender), minor);
        }
    }

    fn get(&self, place: &Place) -> i64 {
        self.0.get(place).copied().unwrap_or(0)
    }

    fn total(&self) -> i64 {
        self.0.values().copied().fold(0, i64::saturating_add)
    }
}

impl Contest {
    /// Whether more than one lane has had a copy of the sale.
    pub fn is_copied(&self) -> bool {
        !self.takeovers.is_empty() || !self.recalls.is_empty()
    }

    /// Returns the first takeover of the copy that had had `turn` takeovers.
    pub fn takeover(&self, turn: u32) -> Option<&Takeover> {
        self.takeovers.iter().find(|it| it.turn == turn)
    }

    pub fn charge_mut(&mut self, transaction: &CardTransaction) -> Option<&mut Charge> {
        let mut charges = self.charges.iter_mut();
        charges.find(|it| it.card.approval.transaction == *transaction)
    }

    /// Adds the card charges among `tenders`, which `lane` has reported, unless they are known.
    pub fn add_charges(&mut self, lane: LaneId, tenders: &[Tender]) {
        for tender in tenders {
            if let Some(card) = tender.card()
                && !tender.amount().is_negative()
                && self.charge_mut(&card.approval.transaction).is_none()
            {
                self.charges.push(Charge {
                    lane,
                    minor: tender.amount().minor(),
                    card: card.clone(),
                    is_declined: false,
                    stray: None,
                });
            }
        }
    }

    pub fn add_ending(&mut self, ending: Ending) {
        let mut earlier = self.endings.iter();
        if let Some(at) =
            earlier.position(|it| (it.turn, it.kind) == (ending.turn, EndingKind::Held))
        {
            self.endings.remove(at);
        }

        self.add_charges(ending.lane, &ending.tenders);
        self.endings.push(ending);
    }

    pub fn set_payback(&mut self, lane: LaneId, request: &CardRequest, outcome: PaybackOutcome) {
        self.paybacks
            .retain(|it| (it.lane, it.request.number) != (lane, request.number));
        self.paybacks.push(Payback {
            lane,
            request: request.clone(),
            outcome,
        });
    }

    /// Returns the requests to take a charge back.
    pub fn reversals(&self, charge: &Charge) -> impl Iterator<Item = &Payback> {
        let transaction = &charge.card.approval.transaction;
        let paybacks = self.paybacks.iter();
        paybacks.filter(move |it| taken_back(&it.request.operation) == Some(transaction))
    }

    /// Whether a charge has been paid back, or will be. If a lane fails to reverse a charge by itself, an exception asks
    /// a manager to.
    fn is_paid_back(&self, charge: &Charge) -> bool {
        let counts = |it: &Payback| {
            it.outcome != PaybackOutcome::Failed || it.request.operation.is_unattended()
        };
        charge.stray.is_some() || self.reversals(charge).any(counts)
    }

    fn has_kept(&self, card: &CardPayment) -> bool {
        let mut charges = self.charges.iter().filter(|it| !it.is_declined);
        charges.any(|it| {
            it.card.approval.transaction == card.approval.transaction && !self.is_paid_back(it)
        })
    }

    fn copies(&self) -> Vec<SaleCopy<'_>> {
        let taken = self.takeovers.iter().map(|takeover| SaleCopy {
            turn: takeover.turn.saturating_add(1),
            lane: Some(takeover.to),
            inherited: &takeover.tenders,
            is_known: !takeover.awaits_card && self.recalls.is_empty(),
            ending: None,
        });
        let recalled = self.recalls.iter().map(|recall| SaleCopy {
            turn: recall.turn,
            lane: Some(recall.lane),
            inherited: &recall.tenders,
            ..SaleCopy::default()
        });

        let original = SaleCopy::default();
        let mut copies = Vec::from_iter([original].into_iter().chain(taken).chain(recalled));

        for ending in &self.endings {
            // A copy that was put on hold can end at another lane.
            let candidates = copies.iter_mut().filter(|it| it.turn == ending.turn);
            let open = candidates.filter(|it| it.ending.is_none());

            match open.min_by_key(|it| it.lane != Some(ending.lane)) {
                Some(copy) => copy.ending = Some(ending),
                None => copies.push(SaleCopy {
                    turn: ending.turn,
                    ending: Some(ending),
                    ..SaleCopy::default()
                }),
            }
        }
        copies
    }

    /// Returns the copies that are still being worked on, or on hold.
    fn open_copies(&self) -> Vec<SaleCopy<'_>> {
        let mut copies = self.copies();
        copies.retain(|it| it.ending.is_none() && self.takeover(it.turn).is_none());
        copies
    }

    /// Whether every copy has ended, and none with a receipt.
    pub fn is_abandoned(&self) -> bool {
        self.completions.is_empty() && self.open_copies().is_empty()
    }

    /// Returns the last known tenders of a copy.
    fn last_tenders<'a>(&'a self, copy: &SaleCopy<'a>) -> &'a [Tender] {
        if let Some(ending) = copy.ending {
            return &ending.tenders;
        }

        let snapshots = self.takeovers.iter().filter(|it| it.turn == copy.turn);
        let latest = snapshots.max_by_key(|it| (copy.lane == Some(it.from.lane), it.from.steps));
        latest.map_or(copy.inherited, |it| &it.tenders)
    }

    /// Returns each card refund that a copy lists, with its outcome.
    fn refunds(&self) -> Vec<(&Tender, PaybackOutcome)> {
        let taken = self.takeovers.iter().flat_map(|it| &it.tenders);
        let ended = self.endings.iter().flat_map(|it| &it.tenders);

        let mut by_reference = BTreeMap::new();
        for tender in taken.chain(ended).filter(|it| it.amount().is_negative()) {
            let Some(card) = tender.card() else { continue };
            let outcome = self.refund_outcome(tender, card);

            let known = by_reference.entry(&card.reference);
            let known = known.or_insert((tender, outcome));
            if let PaybackOutcome::Made { .. } = outcome {
                *known = (tender, outcome);
            }
        }
        by_reference.into_values().collect()
    }

    fn refund_outcome(&self, tender: &Tender, card: &CardPayment) -> PaybackOutcome {
        // The tender of a deferred refund has no transaction of its own, and names the original's.
        let deferred = self.paybacks.iter().filter(|it| {
            it.request.reference == card.reference
                && it.request.operation.original() == Some(&card.approval.transaction)
        });

        let best = deferred.map(|it| it.outcome).max_by_key(|it| match it {
            PaybackOutcome::Failed => 0,
            PaybackOutcome::Unknown => 1,
            PaybackOutcome::Made { .. } => 2,
        });
        best.unwrap_or(PaybackOutcome::Made {
            minor: tender.amount().minor().saturating_neg(),
        })
    }

    /// Whether a lane may complete a refund that it has deferred. Another receipt may have paid the customer already.
    pub fn allows_deferred_refunds(&self) -> bool {
        self.completions.len() < 2
    }

    /// Returns the cash back that lanes have handed over for a charge, beyond what the store has kept of that charge. Each
    /// receipt hands it over, and only a void by hand collects it again.
    fn unfunded_cash_back_minor(&self, charge: &Charge) -> i64 {
        let approval = &charge.card.approval;
        let Some(cash) = approval.cash_back else {
            return 0;
        };

        let paid_out = self.completions.iter().filter(|completion| {
            let is_collected = completion.void.as_ref().is_some_and(|it| it.is_by_hand);
            let mut tenders = completion.tenders.iter();
            !is_collected && tenders.any(|it| is_charge(it, &approval.transaction))
        });
        let times = paid_out
            .count()
            .saturating_sub(usize::from(!self.is_paid_back(charge)));
        cash.minor().saturating_mul(times as i64)
    }

    /// Returns the amount of the standalone requests that several copies have confirmed, beyond the first confirmation.
    fn repeated_standalone_minor(&self) -> i64 {
        let requests = self.takeovers.iter().filter_map(|it| it.standalone_request);
        let copies = self.copies();

        let repeated = requests.unique().map(|(index, amount)| {
            let answer = Tender::StandaloneCard { amount };
            let confirmations = copies.iter().filter(|copy| {
                copy.inherited.len() <= index && self.last_tenders(copy).get(index) == Some(&answer)
            });
            let repeats = confirmations.count().saturating_sub(1);
            amount.minor().saturating_mul(repeats as i64)
        });
        repeated.fold(0, i64::saturating_add)
    }

    fn voids(&self) -> impl Iterator<Item = &Void> {
        self.completions.iter().filter_map(|it| it.void.as_ref())
    }

    /// Returns the money that has really moved.
    fn received(&self) -> Balances {
        let mut received = Balances::default();

        for copy in self.copies() {
            let ended = self.last_tenders(&copy).iter();
            received.add_tenders(ended.filter(|it| is_stated(it)), 1);
            received.add_tenders(copy.inherited.iter().filter(|it| is_stated(it)), -1);
        }

        let standalone = Place::Stated(TenderKind::StandaloneCard);
        received.add(
            standalone,
            self.repeated_standalone_minor().saturating_neg(),
        );

        for charge in self.charges.iter().filter(|it| !self.is_paid_back(it)) {
            let place = Place::Terminal(charge.card.terminal.clone());
            if charge.is_declined {
                received.add(place, self.counted_minor(charge));
            } else {
                received.add(place, charge.minor);
            }
        }

        for charge in &self.charges {
            let place = Place::Terminal(charge.card.terminal.clone());
            received.add(
                place,
                self.unfunded_cash_back_minor(charge).saturating_neg(),
            );
        }

        for void in self.voids().filter(|it| it.is_by_hand) {
            received.add_tenders(void.tenders.iter().filter(|it| moves_money(it)), 1);
        }

        for (tender, outcome) in self.refunds() {
            let counted_minor = tender.amount().minor();
            let minor = match outcome {
                PaybackOutcome::Made { minor } => counted_minor.max(minor.saturating_neg()),
                PaybackOutcome::Unknown if self.allows_deferred_refunds() => counted_minor,
                PaybackOutcome::Unknown | PaybackOutcome::Failed => 0,
            };
            received.add(Place::of(tender), minor);
        }
        received
    }

    /// Returns the tenders that are in the books, or that will be if the open copies are completed.
    fn counted(&self) -> Vec<&Tender> {
        let sold = self.completions.iter().flat_map(|it| &it.tenders);
        let booked = sold.chain(self.voids().flat_map(|it| &it.tenders));

        let open = self.open_copies().into_iter().flat_map(|it| it.inherited);
        booked.chain(open.filter(|it| moves_money(it))).collect()
    }

    /// Returns the money that each place really has, less what is counted.
    fn uncounted(&self) -> Balances {
        let mut uncounted = self.received();
        uncounted.add_tenders(self.counted().into_iter().filter(|it| moves_money(it)), -1);
        uncounted
    }

    /// Returns how much of a charge is counted.
    pub fn counted_minor(&self, charge: &Charge) -> i64 {
        let counted = self.counted().into_iter();
        total(counted.filter(|it| is_charge(it, &charge.card.approval.transaction)))
    }

    /// Whether the store still has every payment that a receipt counts.
    fn is_paid(&self, completion: &Completion) -> bool {
        let mut left = self.received();
        let stated = || completion.tenders.iter().filter(|it| is_stated(it));
        left.add_tenders(stated(), -1);

        let mut payments = stated().filter(|it| it.amount().minor() > 0);
        let mut cards = completion.tenders.iter().filter_map(Tender::card);
        payments.all(|it| left.get(&Place::of(it)) >= 0) && cards.all(|it| self.has_kept(it))
    }

    /// Returns the receipt that should remain: the first one that is still paid for, or else the first.
    pub fn kept_receipt(&self) -> Option<&Completion> {
        let mut standing = self.completions.iter().filter(|it| it.void.is_none());
        let first = standing.next()?;
        if self.is_paid(first) {
            return Some(first);
        }

        // The acquirer's result for an offline payment is matched with the first receipt that lists it.
        let shares_offline_payment = |other: &Completion| {
            let mut offline = first.tenders.iter().filter(|it| it.is_approved_offline());
            offline.any(|it| {
                let card = it.card().map(|card| &card.approval.transaction);
                card.is_some_and(|card| other.tenders.iter().any(|it| is_charge(it, card)))
            })
        };
        let paid = standing.find(|it| self.is_paid(it) && !shares_offline_payment(it));
        paid.or(Some(first))
    }

    /// Returns the void that would correct `second`, which is not the sale's first receipt.
    pub fn duplicate(&self, second: &Completion) -> Option<DuplicateReceipt> {
        let kept = self.kept_receipt()?;
        let voided = if kept.id == second.id {
            self.completions.first()?
        } else {
            second
        };
        if voided.void.is_some() || !voided.is_voidable {
            return None;
        }

        let mut uncounted = self.uncounted();
        let cash_minor = total(voided.tenders.iter().filter(|it| it.is_cash()));
        let lacking_minor = uncounted
            .get(&Place::Stated(TenderKind::Cash))
            .saturating_neg();

        let mut unpaid = Vec::new();
        for (number, tender) in (1..).zip(&voided.tenders) {
            let minor = tender.amount().minor();
            let is_unpaid = if let Some(card) = tender.card() {
                let charge = &card.approval.transaction;
                !self.has_kept(card) || kept.tenders.iter().any(|it| is_charge(it, charge))
            } else {
                let lacking_minor = uncounted.get(&Place::of(tender)).saturating_neg();
                is_stated(tender) && !tender.is_cash() && minor <= lacking_minor
            };

            if is_unpaid {
                uncounted.add(Place::of(tender), minor);
                unpaid.push(number);
            }
        }

        Some(DuplicateReceipt {
            receipt: voided.id.clone(),
            first: kept.id.clone(),
            unpaid,
            missing_cash_minor: lacking_minor.min(cash_minor).max(0),
        })
    }

    /// Compares the money with one receipt. Returns `None` while an open copy may still change the result.
    pub fn difference(&self) -> Option<Difference> {
        let mut earlier = self
            .takeovers
            .iter()
            .filter_map(|it| it.turn.checked_sub(1));
        if earlier.any(|turn| self.takeover(turn).is_none()) {
            return None;
        }

        let kept = self.kept_receipt();
        let due_minor = match &self.open_copies()[..] {
            [] => {
                let counted = self.counted().into_iter();
                let from_balances = total(counted.filter(|it| !moves_money(it)));
                kept.map_or(0, |it| it.total_minor)
                    .saturating_add(self.loaded_again_minor())
                    .saturating_sub(from_balances)
            }
            [open] if open.is_known && self.completions.is_empty() => {
                total(self.counted().into_iter())
            }
            _ => return None,
        };
        let overpaid_minor = self.received().total().saturating_sub(due_minor);

        let standing = self.completions.iter().filter(|it| it.void.is_none());
        let returned = standing.map(|it| it.returned_minor);
        let returned_minor = returned.fold(0, i64::saturating_add);

        let mut unanswered = self.refunds();
        unanswered.retain(|(_, outcome)| {
            *outcome == PaybackOutcome::Unknown && !self.allows_deferred_refunds()
        });

        let uncounted = self.uncounted().0.into_iter();
        let mut voids = self
            .endings
            .iter()
            .filter(|it| it.kind == EndingKind::Voided);
        Some(Difference {
            overpaid_minor,
            returned_minor: if overpaid_minor > 0 {
                returned_minor
            } else {
                0
            },
            uncounted: uncounted.filter(|(_, minor)| *minor != 0).collect(),
            unanswered_minor: total(unanswered.into_iter().map(|it| it.0)).saturating_neg(),
            repeated_minor: self.repeated_standalone_minor(),
            is_also_voided: kept.is_some() && voids.any(|it| self.takeover(it.turn).is_none()),
        })
    }

    /// Returns what the standing duplicates have added to gift cards and accounts.
    pub fn loaded_again_minor(&self) -> i64 {
        let kept = self.kept_receipt().map(|it| &it.id);
        let standing = self.completions.iter().filter(|it| it.void.is_none());

        let duplicates = standing.filter(|it| Some(&it.id) != kept);
        duplicates
            .map(|it| it.loaded_minor)
            .fold(0, i64::saturating_add)
    }

    /// Returns what the store still owes the customer.
    pub fn owed_minor(&self, difference: &Difference) -> i64 {
        let overpaid_minor = difference.overpaid_minor;
        overpaid_minor.saturating_sub(self.paid_by_hand_minor)
    }

    /// Returns the position of a charge that nothing counts, and whose reversal leaves the sale paid for.
    pub fn stray_charge(&self) -> Option<usize> {
        let overpaid_minor = self.owed_minor(&self.difference()?);

        // A lane that has not given up its copy may have completed it, and that receipt would stand.
        let is_unheard_of =
            |copy: &SaleCopy<'_>| copy.ending.is_none() && self.takeover(copy.turn).is_some();
        if self.completions.is_empty() && self.copies().iter().any(is_unheard_of) {
            return None;
        }

        self.charges.iter().position(|it| {
            self.has_kept(&it.card) && self.counted_minor(it) == 0 && it.minor <= overpaid_minor
        })
    }
}
