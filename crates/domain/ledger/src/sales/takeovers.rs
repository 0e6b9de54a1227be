//! Records what each lane does with a sale that was taken over or recalled twice, and reports what the automatic corrections leave.
//!
//! Every change of a sale's [`Contest`] ends in [`Rules::assess_contest`], which is the only place that orders a correction
//! or tells a manager what the customer owes or is owed.

use catalog::Reference;
use i18n::{Note, exception};
use model::{
    CardEvent, CardOperation, CardRequest, CardResponse, Cart, CartId, LaneId, LocalTime, Receipt,
    TakeoverSource, Tender, TenderKind,
};
use money::{Currency, Money};

use crate::exceptions::with_amount_at_stake;
use crate::history::reviews::{Culprit, Review};
use crate::log::apply::Rules;
use crate::sales::contest::{
    Completion, Contest, Difference, Ending, EndingKind, HeldCopy, HeldState, PaybackOutcome,
    Place, Recall, Takeover, is_charge, net_tenders, taken_back,
};
use crate::sales::finished::{FinishedRecord, cart_key};
use crate::{Entry, ExceptionKind, Result, Settlement, StoreView, Subject, Table};

/// The row that lists the sales with a correction or a report that is still open.
const UNSETTLED_KEY: &[u8] = b"unsettled-contests";

/// The entry and the time that an assessment's exceptions and settlements name.
#[derive(Clone, Copy)]
pub(crate) struct Cause {
    pub by: Culprit,
    pub at: LocalTime,
}

impl StoreView<'_> {
    pub(crate) fn contest(&self, cart: CartId) -> Result<Contest> {
        self.row_or_default(Table::Contest, cart_key(cart))
    }

    pub(crate) fn unsettled_contests(&self) -> Result<Vec<CartId>> {
        self.row_or_default(Table::Meta, UNSETTLED_KEY)
    }

    /// Returns the number of the lane that took a sale over after it had had `turn` takeovers.
    pub fn takeover_lane(&self, cart: CartId, turn: u32) -> Result<Option<u32>> {
        Ok(self.contest(cart)?.takeover(turn).map(|it| it.to_number))
    }

    /// Returns whether a sale was taken over or recalled twice.
    pub(crate) fn was_copied(&self, cart: CartId) -> Result<bool> {
        Ok(self.contest(cart)?.is_copied())
    }

    /// Returns the number of lines that a sale had when it was taken over.
    pub(crate) fn takeover_lines(&self, cart: &Cart) -> Result<Option<usize>> {
        let contest = self.contest(cart.id)?;
        Ok(contest.takeover(cart.takeovers).map(|it| it.lines))
    }

    /// Returns whether two lanes have queried the terminal about this request, so that either may have
    /// recorded the payment.
    pub fn is_card_shared(&self, request: &CardRequest) -> Result<bool> {
        let contest = self.contest(request.cart)?;
        Ok(request.inherited.is_some() || contest.takeover(0).is_some_and(|it| it.from.has_card))
    }

    /// Returns whether another lane took a sale over from `lane` during a card request, and so has the last word on it.
    pub(crate) fn was_card_handed_over(&self, lane: LaneId, cart: CartId) -> Result<bool> {
        let mut takeovers = self.contest(cart)?.takeovers.into_iter();
        Ok(takeovers.any(|it| it.from.lane == lane && it.from.has_card))
    }
}

impl Rules<'_> {
    /// Records that the entry's lane has taken `cart` over.
    pub fn record_takeover(
        &mut self,
        entry: &Entry,
        cart: &Cart,
        from: &TakeoverSource,
        at: LocalTime,
    ) -> Result<()> {
        let store = self.view();
        let mut contest = store.contest(cart.id)?;
        let turn = cart.takeovers.saturating_sub(1);
        let to_number = store.number_of(entry.lane)?;

        if let Some(first) = contest.takeover(turn) {
            let twice = exception::TakenOverTwice {
                lane: from.number,
                first: first.to_number,
                second: to_number,
            };
            let message = with_amount_at_stake(twice.note(), cart.amount_paid());
            let subject = cart.id.takeover_id(turn);
            self.raise_conflict(ExceptionKind::ResumedTwice, subject, entry.id(), message)?;
        } else {
            self.fence_open_sale(entry, from.lane, cart.id, turn)?;
        }

        // Once a sale has been copied, each of its tickets is recorded as it is issued.
        let was_copied = contest.is_copied();
        if !was_copied {
            let held = self.view().held_before_takeover(from.lane, cart.id, turn)?;
            contest.held.extend(held);
        }

        contest.add_charges(entry.lane, &cart.tenders);
        contest.takeovers.push(Takeover {
            turn,
            from: from.clone(),
            to: entry.lane,
            to_number,
            lines: cart.lines.len(),
            tenders: cart.tenders.clone(),
            awaits_card: from.has_card,
            standalone_request: cart.standalone_request.map(|it| (cart.tenders.len(), it)),
        });

        let by = entry.id();
        if was_copied {
            return self.assess_contest(cart.id, contest, Cause { by, at });
        }
        self.begin_contest(cart.id, contest, from.lane, Cause { by, at })
    }

    /// Records that the entry's lane has recalled a ticket that the lane `first` had recalled before.
    pub fn record_second_recall(
        &mut self,
        entry: &Entry,
        (ticket, cart): (&str, &Cart),
        first: LaneId,
        at: LocalTime,
    ) -> Result<()> {
        let mut contest = self.view().contest(cart.id)?;
        let was_copied = contest.is_copied();

        contest.add_charges(entry.lane, &cart.tenders);
        contest.recalls.push(Recall {
            ticket: ticket.to_owned(),
            turn: cart.takeovers,
            lane: entry.lane,
            tenders: cart.tenders.clone(),
        });

        let by = entry.id();
        if was_copied {
            return self.assess_contest(cart.id, contest, Cause { by, at });
        }
        self.begin_contest(cart.id, contest, first, Cause { by, at })
    }

    /// Adds what the original at `lane` has done before the sale's first copy was applied. It may have ended.
    fn begin_contest(
        &mut self,
        cart: CartId,
        mut contest: Contest,
        lane: LaneId,
        cause: Cause,
    ) -> Result<()> {
        for payback in &contest.paybacks {
            self.defer_to_contest(&payback.request, cause.at)?;
        }

        let finished = self.view().finished_sale(cart)?;
        if finished == Some(FinishedRecord::Voided) {
            contest.add_ending(Ending {
                turn: 0,
                lane,
                tenders: Vec::new(),
                kind: EndingKind::Voided,
            });
        }
        self.assess_contest(cart, contest, cause)?;

        if let Some(FinishedRecord::Receipt(id)) = finished {
            let by = cause.by;
            self.review(&id, Review::Copied { by, lane })?;
        }
        Ok(())
    }

    /// Records that a copy of a contested sale has ended without a receipt.
    pub fn record_ending(&mut self, cart: CartId, ending: Ending, cause: Cause) -> Result<()> {
        let mut contest = self.view().contest(cart)?;
        contest.add_ending(ending);
        self.assess_contest(cart, contest, cause)
    }

    /// Records that the entry's lane has put a copy of a contested sale on hold.
    pub fn record_hold(
        &mut self,
        entry: &Entry,
        (ticket, cart): (&str, &Cart),
        at: LocalTime,
    ) -> Result<()> {
        let mut contest = self.view().contest(cart.id)?;
        let turn = cart.takeovers;
        let lane = entry.lane;

        contest.held.push(HeldCopy {
            ticket: ticket.to_owned(),
            turn,
            lane,
            state: HeldState::Valid,
        });
        if contest.takeover(turn).is_some() {
            contest.add_ending(Ending {
                turn,
                lane,
                tenders: cart.tenders.clone(),
                kind: EndingKind::Held,
            });
        }

        let by = entry.id();
        self.assess_contest(cart.id, contest, Cause { by, at })
    }

    /// Records a receipt that `lane` has issued for a contested sale, after `turn` takeovers.
    pub fn record_completion(
        &mut self,
        by: Culprit,
        lane: LaneId,
        turn: u32,
        receipt: &Receipt,
    ) -> Result<()> {
        let store = self.view();
        let mut contest = store.contest(receipt.cart)?;
        let tenders = net_tenders(receipt);

        contest.add_ending(Ending {
            turn,
            lane,
            tenders: tenders.clone(),
            kind: EndingKind::Completed,
        });

        // A sealed first receipt is reviewed after later ones have been applied.
        let own = FinishedRecord::Receipt(receipt.id.clone());
        let is_first = store.finished_sale(receipt.cart)? == Some(own);
        let position = if is_first {
            0
        } else {
            contest.completions.len()
        };

        let total = receipt.totals.total;
        let loads = receipt
            .lines
            .iter()
            .filter_map(model::Line::balance_posting);
        let completion = Completion {
            id: receipt.id.clone(),
            lane,
            total_minor: total.minor(),
            loaded_minor: loads.map(|it| it.amount).fold(0, i64::saturating_add),
            tenders,
            is_voidable: !receipt.is_void_or_return() && !total.is_negative(),
            void: None,
            returned_minor: 0,
            exception: None,
        };
        contest.completions.insert(position, completion);

        let at = receipt.priced_at;
        self.assess_contest(receipt.cart, contest, Cause { by, at })
    }

    /// Records a card event, unless its sale's tenders say all that there is to know about it.
    pub fn record_contested_card(&mut self, entry: &Entry, event: &CardEvent) -> Result<()> {
        let (request, at) = match event {
            CardEvent::CardRequested { request } if is_late_reversal(request) => {
                (request, request.at)
            }
            CardEvent::CardDeferred { request, at, .. } => (request, *at),
            CardEvent::CardResponded {
                request,
                response,
                late,
                at,
            } if !matches!(response, CardResponse::Unknown { .. })
                && (*late
                    || request.inherited.is_some()
                    || taken_back(&request.operation).is_some()) =>
            {
                (request, *at)
            }
            _ => return Ok(()),
        };

        let store = self.view();
        let mut contest = store.contest(request.cart)?;
        if let Some(outcome) = store.payback_outcome(event)? {
            contest.set_payback(entry.lane, request, outcome);
        }

        if let Some(charge) = approved_charge(event) {
            contest.add_charges(entry.lane, &[charge]);

            // The lane's next entry reverses a late charge that no other lane can have counted.
            if !store.is_card_shared(request)? {
                return self.put_row(Table::Contest, cart_key(request.cart), &contest);
            }
        }

        let open = store.open_sale_record(entry.lane)?;
        if let Some(open) = open.filter(|open| open.cart == request.cart) {
            update_open_copy(&mut contest, entry.lane, open.takeovers, event);
        }

        let by = entry.id();
        self.assess_contest(request.cart, contest, Cause { by, at })
    }

    /// Assesses the unsettled sales again, because a return, a void, a decline or a manager's decision may have changed what is due.
    pub fn reassess_contests(&mut self, cause: Cause) -> Result<()> {
        for cart in self.view().unsettled_contests()? {
            self.assess_contest(cart, self.view().contest(cart)?, cause)?;
        }
        Ok(())
    }

    /// Orders the corrections that a sale needs, reports what they leave, and stores its contest.
    fn assess_contest(&mut self, cart: CartId, mut contest: Contest, cause: Cause) -> Result<()> {
        if contest == Contest::default() {
            return Ok(());
        }

        if self.view().can_assess(cart, &contest)? {
            self.view().refresh_contest(&mut contest)?;

            // Two customers may have come with copies of one ticket, so only a manager can tell whether a receipt is a duplicate.
            if contest.recalls.is_empty() {
                self.track_duplicates(cart, &mut contest, cause)?;
            }
            self.track_voids(&mut contest)?;
            self.track_held_copies(&mut contest, cause)?;
            self.withdraw_strays(&mut contest, cause.at)?;

            // There is nothing to report while a void or an open copy may still change the result.
            let mut difference = None;
            if self.view().due_voids(&contest)?.is_empty() {
                self.order_reversals(&mut contest, cause)?;
                difference = contest.difference();
            }
            difference.take_if(|it| *it == Difference::default() && contest.owed_minor(it) == 0);
            self.report_difference(cart, &mut contest, difference, cause)?;

            self.list_if_unsettled(cart, &contest)?;
        }

        self.put_row(Table::Contest, cart_key(cart), &contest)
    }

    fn list_if_unsettled(&mut self, cart: CartId, contest: &Contest) -> Result<()> {
        let store = self.view();
        let is_reported = match &contest.reported {
            Some((_, number)) => store.is_exception_open(*number)?,
            None => false,
        };
        let is_unsettled = is_reported
            || !store.due_voids(contest)?.is_empty()
            || !store.due_surrenders(contest)?.is_empty()
            || !store.due_reversals(contest)?.is_empty();

        let mut carts = store.unsettled_contests()?;
        carts.retain(|it| *it != cart);
        if is_unsettled {
            carts.push(cart);
        }
        self.put_or_remove_row(Table::Meta, UNSETTLED_KEY, &carts, !carts.is_empty())
    }

    /// Replaces the sale's exception if the difference has changed. A manager may be reading the old one, and their
    /// settlement must not close a report that they have not seen.
    fn report_difference(
        &mut self,
        cart: CartId,
        contest: &mut Contest,
        difference: Option<Difference>,
        cause: Cause,
    ) -> Result<()> {
        if let Some((reported, number)) = &contest.reported {
            if difference.as_ref() == Some(reported) {
                return Ok(());
            }
            if self.view().is_exception_open(*number)? {
                let settlement = Settlement::by_rule(cause.at, "more is known about the sale");
                self.record_settlement(*number, &settlement)?;
                contest.reported = None;
            }
        }

        let Some(difference) = difference else {
            return Ok(());
        };

        let currency = self.view().settings().currency;
        let message = difference_note(contest, &difference, currency);
        let (lane, seq) = cause.by;
        let number = self.raise_about(
            ExceptionKind::PaymentsDiffer,
            Subject::of((cart, &difference)),
            Some(lane),
            Some(seq),
            message,
        )?;
        contest.reported = Some((difference, number));
        Ok(())
    }
}

impl StoreView<'_> {
    /// Whether a sale has been copied, and its first receipt, if any, has been read.
    fn can_assess(&self, cart: CartId, contest: &Contest) -> Result<bool> {
        let first = contest.completions.first().map(|it| &it.id);
        let is_unread = match self.finished_sale(cart)? {
            Some(FinishedRecord::Receipt(id)) => first != Some(&id),
            Some(FinishedRecord::Voided) | None => false,
        };
        Ok(contest.is_copied() && !is_unread)
    }

    /// Adds the facts that are recorded elsewhere: returns, the acquirer's declines, and a manager's settlement.
    fn refresh_contest(&self, contest: &mut Contest) -> Result<()> {
        for completion in &mut contest.completions {
            let record = self.receipt(&completion.id)?;
            completion.returned_minor = record.map_or(0, |it| it.taken.value_minor());
        }

        for charge in &mut contest.charges {
            let offline = self.offline_card(&charge.card.reference)?;
            charge.is_declined =
                charge.card.approval.offline && offline.is_some_and(|it| it.is_declined());
        }

        if let Some((reported, number)) = &contest.reported
            && !self.is_exception_open(*number)?
        {
            contest.paid_by_hand_minor = reported.overpaid_minor;
        }
        Ok(())
    }

    /// Returns what an event says about a request to pay a card back, unless a tender says it too.
    fn payback_outcome(&self, event: &CardEvent) -> Result<Option<PaybackOutcome>> {
        let (request, response) = match event {
            CardEvent::CardRequested { request } | CardEvent::CardDeferred { request, .. } => {
                (request, None)
            }
            CardEvent::CardResponded {
                request,
                response,
                late,
                ..
            } => {
                let is_reversed = matches!(response, CardResponse::Approved { .. })
                    && taken_back(&request.operation).is_some();
                if !late && !is_reversed {
                    return Ok(None);
                }
                (request, Some(response))
            }
            _ => return Ok(None),
        };
        if let CardOperation::Pay { .. } = request.operation {
            return Ok(None);
        }

        Ok(Some(match response {
            None | Some(CardResponse::Unknown { .. }) => PaybackOutcome::Unknown,
            Some(CardResponse::Approved { approval }) => PaybackOutcome::Made {
                minor: approval.amount.minor(),
            },
            // The store never received this payment, so the customer is owed nothing.
            Some(CardResponse::Declined { .. }) if self.refunds_declined_charge(request)? => {
                PaybackOutcome::Made {
                    minor: request.operation.total().minor(),
                }
            }
            Some(CardResponse::Declined { .. }) => PaybackOutcome::Failed,
        }))
    }
}

/// Whether a request reverses a charge that its sale has continued without.
fn is_late_reversal(request: &CardRequest) -> bool {
    let operation = &request.operation;
    operation.is_unattended() && operation.pays_back()
}

/// Returns the tender for the charge that an event reports.
fn approved_charge(event: &CardEvent) -> Option<Tender> {
    let CardEvent::CardResponded {
        request,
        response: CardResponse::Approved { approval },
        ..
    } = event
    else {
        return None;
    };
    let CardOperation::Pay { amount, .. } = request.operation else {
        return None;
    };

    let minor = amount.minor().min(approval.amount.minor());
    Some(Tender::Card {
        amount: Money::from_minor(minor, amount.currency()),
        card: Box::new(request.to_payment((**approval).clone())),
    })
}

/// Applies a card event to the tenders of the open copy at `lane`, which has had `turn` takeovers.
fn update_open_copy(contest: &mut Contest, lane: LaneId, turn: u32, event: &CardEvent) {
    let (request, is_counted) = match event {
        CardEvent::CardDeferred { request, .. } => (request, request.operation.pays_back()),
        CardEvent::CardResponded {
            request,
            response,
            late: false,
            ..
        } => {
            let outcome = request.outcome(response);
            (request, matches!(outcome, CardResponse::Approved { .. }))
        }
        _ => return,
    };

    let takeovers = contest.takeovers.iter_mut();
    let origins = takeovers.filter(|it| it.turn.saturating_add(1) == turn);
    let Some(takeover) = origins.max_by_key(|it| it.to == lane) else {
        return;
    };

    let removed = taken_back(&request.operation).filter(|_| request.operation.pays_back());
    if let Some(charge) = removed.filter(|_| is_counted) {
        takeover.tenders.retain(|it| !is_charge(it, charge));
    }
    if request.inherited.is_some() {
        let charge = approved_charge(event);
        takeover.awaits_card = is_counted && removed.is_none() && charge.is_none();
        takeover.tenders.extend(charge);
    }
}

fn difference_note(contest: &Contest, difference: &Difference, currency: Currency) -> Note {
    let money = |minor: i64| Money::from_minor(minor.saturating_abs(), currency);
    let mut notes = Vec::from_iter(contest.takeovers.iter().map(|it| {
        let from = it.from.number;
        let to = it.to_number;
        exception::SaleTakenOver { from, to }.note()
    }));

    for Recall { ticket, .. } in &contest.recalls {
        notes.push(exception::SaleRecalled { ticket }.note());
    }
    for completion in contest.completions.iter().filter(|it| it.void.is_none()) {
        let receipt = &completion.id;
        notes.push(exception::SaleOnReceipt { receipt }.note());
    }
    if let minor @ 1.. = contest.loaded_again_minor() {
        let amount = money(minor);
        notes.push(exception::LoadedAgain { amount }.note());
    }

    let amount = money(contest.paid_by_hand_minor);
    notes.extend(match contest.paid_by_hand_minor {
        0 => None,
        1.. => Some(exception::PaidByHand { amount }.note()),
        _ => Some(exception::CollectedByHand { amount }.note()),
    });
    if difference.is_also_voided {
        notes.push(if contest.paid_by_hand_minor > 0 {
            exception::ALSO_PAID_BACK.note()
        } else {
            exception::ALSO_VOIDED.note()
        });
    }

    let owed_minor = contest.owed_minor(difference);
    let amount = money(owed_minor);
    notes.push(match owed_minor {
        0 => exception::PAID_RIGHT.note(),
        1.. => exception::PaidTooMuch { amount }.note(),
        _ => exception::PaidTooLittle { amount }.note(),
    });

    if difference.returned_minor != 0 {
        let amount = money(difference.returned_minor);
        notes.push(exception::AlreadyReturned { amount }.note());
    }
    if difference.unanswered_minor != 0 {
        let amount = money(difference.unanswered_minor);
        notes.push(exception::RefundUnanswered { amount }.note());
    }
    if difference.repeated_minor != 0 {
        let amount = money(difference.repeated_minor);
        notes.push(exception::StandaloneRepeated { amount }.note());
    }

    // The store does not know where a correction by hand has moved the money.
    if contest.paid_by_hand_minor == 0 {
        notes.extend(place_notes(difference, currency));
    }

    let mut notes = notes.into_iter();
    let first = notes.next().expect("several notes were added");
    notes.fold(first, Note::followed_by)
}

/// Says where the money differs from the receipts, and how to correct that.
fn place_notes(difference: &Difference, currency: Currency) -> Vec<Note> {
    let money = |minor: i64| Money::from_minor(minor.saturating_abs(), currency);
    let mut notes = Vec::new();

    for (place, minor) in &difference.uncounted {
        let amount = money(*minor);
        notes.push(match (place, *minor > 0) {
            (Place::Terminal(terminal), true) => {
                exception::TerminalOver { terminal, amount }.note()
            }
            (Place::Terminal(terminal), false) => {
                exception::TerminalShort { terminal, amount }.note()
            }
            (Place::Stated(TenderKind::Cash), true) => exception::CashOver { amount }.note(),
            (Place::Stated(TenderKind::Cash), false) => exception::CashShort { amount }.note(),
            (_, true) => exception::TendersOver { amount }.note(),
            (_, false) => exception::TendersShort { amount }.note(),
        });
    }

    let uncounted = difference.uncounted.iter().map(|(_, minor)| *minor);
    if difference.overpaid_minor != uncounted.fold(0, i64::saturating_add) {
        notes.push(exception::COUNTED_TWICE.note());
    } else if difference.overpaid_minor != 0 {
        notes.push(exception::CORRECT_OUTSIDE_SALE.note());
    }

    notes
}
