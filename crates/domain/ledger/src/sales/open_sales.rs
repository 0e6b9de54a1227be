//! Tracks each lane's open sale: its events, its reservations, and whether another lane has taken it over.

use catalog::Reference;
use i18n::{Note, exception};
use model::{
    CardApproval, CardEvent, CardOperation, CardRequest, CardResponse, CardTransaction, Cart,
    CartEvent, CartId, Event, LaneId, OpenSale, Receipt, ReceiptId, Register, Reservation,
    SaleEvent, StrayCharge, TakeoverSource, Tender,
};
use money::Money;
use sale::evolve;
use serde::{Deserialize, Serialize};

use crate::exceptions::with_amount_at_stake;
use crate::history::reviews::Review;
use crate::log::apply::Rules;
use crate::sales::abandoned_cards::{request_note, transaction_note};
use crate::sales::duplicates::handed_over_minor;
use crate::sales::finished::FinishedRecord;
use crate::state::store::encode;
use crate::{Entry, ExceptionKind, Holder, LaneRecord, Result, Seq, StoreView, Table};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenSaleRecord {
    /// The takeover id. See [`model::Cart::takeover_id`].
    pub handover: String,
    /// The global sequence numbers of the sale's events, as the first and last of each run. Every event rewrites
    /// this record, so it must not grow with each.
    runs: Vec<(u64, u64)>,
    pub reservations: Vec<Reservation>,
    /// See [`model::Risk::seen`].
    pub seen: Vec<(LaneId, Seq)>,
    /// See [`model::Risk::awaits_other_store`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_other_store: bool,
    pub is_taken_over: bool,
}

impl OpenSaleRecord {
    /// Returns the global sequence numbers of the sale's events.
    pub fn entries(&self) -> Vec<u64> {
        self.runs
            .iter()
            .flat_map(|(first, last)| *first..=*last)
            .collect()
    }
}

/// A takeover of a sale, with each lane's record of the payments made before the takeover. Amounts are in
/// minor units.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct HandoverRecord {
    cart: CartId,
    from: TakeoverSource,
    to: u32,
    /// The number of lines that moved with the sale.
    lines: usize,
    counted_minor: i64,
    /// The part of `counted_minor` that is a deferred refund. The new lane sees to it, so the old one may lack it.
    #[serde(default)]
    deferred_minor: i64,
    /// The tenders that moved with the sale.
    tenders: Vec<Tender>,
    /// Whether the new lane is still waiting for a response from the card terminal.
    awaits_card: bool,
    /// The charge that resulted from a card request that the new lane inherited from the old lane.
    inherited: Option<CardTransaction>,
    /// The charges that a lane has been told to reverse, or that the void of a duplicate receipt pays back.
    strays: Vec<CardTransaction>,
    /// Whether it is unclear if a stray charge still needs to be reversed, because a third lane may have recorded it.
    is_unclear: bool,
    /// The old lane's tenders. They are stored when that lane surrenders the sale, and kept until they are
    /// reconciled.
    old_tenders: Option<Vec<Tender>>,
}

impl HandoverRecord {
    /// Returns whether the new lane has recorded this card charge.
    fn has_charge(&self, charge: &CardTransaction) -> bool {
        let mut cards = self.tenders.iter().filter_map(Tender::card);
        self.inherited.as_ref() == Some(charge)
            || cards.any(|card| card.approval.transaction == *charge)
    }

    /// Removes and returns the card charges in `old_tenders` that the new lane does not know about. Their
    /// total never exceeds the amount that the customer overpaid.
    fn take_stray_charges(&self, old_tenders: &mut Vec<Tender>) -> Vec<StrayCharge> {
        let mut excess = paid_minor(old_tenders).saturating_sub(self.counted_minor);
        let mut strays = Vec::new();

        old_tenders.retain(|tender| match tender.card() {
            Some(card)
                if (1..=excess).contains(&tender.amount().minor())
                    && !self.is_unclear
                    && !self.has_charge(&card.approval.transaction) =>
            {
                excess -= tender.amount().minor();
                strays.push(StrayCharge {
                    cart: self.cart,
                    card: card.clone(),
                });
                false
            }
            _ => true,
        });
        debug_assert!(
            strays.is_empty() || excess >= 0,
            "stray charges never exceed the overpayment"
        );
        strays
    }
}

fn paid_minor(tenders: &[Tender]) -> i64 {
    let amounts = tenders.iter().map(|tender| tender.amount().minor());
    amounts.fold(0, i64::saturating_add)
}

impl StoreView<'_> {
    pub(crate) fn open_sale_record(&self, lane: LaneId) -> Result<Option<OpenSaleRecord>> {
        self.row(Table::OpenSale, lane.0)
    }

    fn handover(&self, name: &str) -> Result<Option<HandoverRecord>> {
        self.row(Table::Handover, name)
    }

    /// Returns the charges for a sale that a lane has been told to reverse.
    pub(crate) fn reported_strays(&self, cart: CartId) -> Result<Vec<CardTransaction>> {
        let mut strays = Vec::new();
        for turn in 0.. {
            match self.handover(&cart.takeover_id(turn))? {
                Some(record) => strays.extend(record.strays),
                None => break,
            }
        }
        Ok(strays)
    }

    /// Returns whether a charge moved with a sale in its first takeover.
    pub(crate) fn was_charge_taken_over(
        &self,
        cart: CartId,
        charge: &CardTransaction,
    ) -> Result<bool> {
        let first = self.handover(&cart.takeover_id(0))?;
        Ok(first.is_some_and(|record| record.has_charge(charge)))
    }

    /// Returns the number of the lane that took over a sale. `handover` is the takeover id.
    pub fn takeover_lane(&self, handover: &str) -> Result<Option<u32>> {
        Ok(self.handover(handover)?.map(|record| record.to))
    }

    fn was_taken_over(&self, cart: CartId) -> Result<bool> {
        Ok(self.handover(&cart.takeover_id(0))?.is_some())
    }

    /// Returns whether any money may have been taken for an open sale.
    fn may_have_been_paid(&self, open: &OpenSaleRecord) -> Result<bool> {
        for global in open.entries() {
            if let Some(
                Event::Cart(CartEvent::Tendered { .. })
                | Event::Card(_)
                | Event::Sale(SaleEvent::Resumed { .. }),
            ) = self.event(global)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the number of lines that a sale had when it was taken over.
    pub(crate) fn handover_lines(&self, handover: &str) -> Result<Option<usize>> {
        Ok(self.handover(handover)?.map(|record| record.lines))
    }

    /// Returns whether two lanes have queried the terminal about this request, so that either may have
    /// recorded the payment.
    pub fn is_card_shared(&self, request: &CardRequest) -> Result<bool> {
        let first = self.handover(&request.cart.takeover_id(0))?;
        Ok(request.inherited.is_some() || first.is_some_and(|record| record.from.has_card))
    }

    /// Returns how much a refund or reversal takes off the payments of a sale that was taken over. A reversal's own amount
    /// includes the tip, which pays for nothing.
    fn paid_back_minor(&self, takeover_id: &str, operation: &CardOperation) -> Result<i64> {
        let (tenders, number) = match operation {
            CardOperation::Reverse {
                source: Some(source),
                ..
            } => {
                let entry = self
                    .receipt(&source.receipt)?
                    .and_then(|record| record.entry);
                let receipt = entry
                    .map(|entry| self.receipt_in_entry(entry))
                    .transpose()?;
                (receipt.flatten().map(|it| it.tenders), source.tender)
            }
            CardOperation::Reverse {
                tender: Some(number),
                ..
            } => (self.handover(takeover_id)?.map(|it| it.tenders), *number),
            _ => (None, 0),
        };

        let mut numbered = (1..).zip(tenders.into_iter().flatten());
        let tender = numbered.find(|(position, _)| *position == number);
        Ok(tender
            .map_or(operation.amount(), |(_, tender)| tender.amount())
            .minor())
    }

    /// Returns whether another lane took a sale over from `lane` during a card request, and so has the last word on it.
    pub(crate) fn was_card_handed_over(&self, lane: LaneId, cart: CartId) -> Result<bool> {
        let mut turn = 0;
        while let Some(record) = self.handover(&cart.takeover_id(turn))? {
            if record.from.lane == lane && record.from.has_card {
                return Ok(true);
            }
            turn += 1;
        }
        Ok(false)
    }

    /// Describes the card payments that a lane made for a sale that was taken over, if the new lane does not
    /// know about them. The old lane reverses them when it gives up the sale, but it may never return.
    pub(crate) fn cards_after_takeover(&self, lane: &LaneRecord) -> Result<Option<Note>> {
        let Some(open) = self.open_sale_record(lane.lane)? else {
            return Ok(None);
        };
        let Some(handover) = self.handover(&open.handover)? else {
            return Ok(None);
        };

        let mut register = Register::default();
        let mut last_known = 0;
        for (step, global) in (1..).zip(&open.entries()) {
            if let Some(event) = self.event(*global)? {
                evolve(&mut register, &event);
            }
            if step <= handover.from.steps {
                last_known = register.cards.last_number;
            }
        }

        let is_unknown = |tender: &&Tender| {
            tender.card().is_some_and(|card| {
                card.number > last_known && !handover.has_charge(&card.approval.transaction)
            })
        };
        let tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
        let mut cards = Vec::from_iter(tenders.filter(is_unknown).filter_map(transaction_note));
        let request = register.cards.in_flight.map(|open| open.request);
        let request = request.filter(|request| request.number > last_known);
        cards.extend(request.as_ref().map(request_note));

        let reported = exception::CardAfterTakeover {
            lane: lane.number,
            to: handover.to,
        };
        Ok((!cards.is_empty()).then(|| {
            let message = cards.into_iter().fold(reported.note(), Note::followed_by);
            message.followed_by(exception::CARD_LOOK_UP.note())
        }))
    }

    /// Returns whether `event` dismisses the last scan of a blank cart, which closes the cart.
    fn closes_cart(&self, open: Option<&OpenSaleRecord>, event: &Event) -> Result<bool> {
        if !matches!(event, Event::Cart(CartEvent::ScanDismissed { .. })) {
            return Ok(false);
        }

        let mut register = Register::default();
        for global in &open.map(|open| open.entries()).unwrap_or_default() {
            let Some(earlier) = self.event(*global)? else {
                return Ok(false);
            };
            evolve(&mut register, &earlier);
        }
        evolve(&mut register, event);
        Ok(register.cart.is_none())
    }

    /// Returns a lane's open sale, unless it was taken over.
    pub fn open_sale_of(&self, lane: &LaneRecord) -> Result<Option<OpenSale>> {
        let Some(record) = self
            .open_sale_record(lane.lane)?
            .filter(|open| !open.is_taken_over)
        else {
            return Ok(None);
        };

        let mut register = Register::default();
        let lost = usize::from(failpoints::is("takeover-loses-a-scan"));
        let entries = record.entries();
        for global in &entries[..entries.len() - lost] {
            let Some(event) = self.event(*global)? else {
                return Ok(None);
            };
            evolve(&mut register, &event);
        }

        let card = register.cards.in_flight.map(|open| open.request);
        Ok(register.cart.map(|cart| OpenSale {
            from: TakeoverSource {
                lane: lane.lane,
                number: lane.number,
                steps: entries.len() as u64,
                has_card: card.is_some(),
            },
            cart: Cart {
                reservations: record.reservations,
                ..cart
            },
            card,
        }))
    }
}

impl Rules<'_> {
    /// Updates a lane's open sale for `event`. Completing a sale releases its reservations, so the caller
    /// must apply the receipt to the balances first.
    pub fn track_open_sale(&mut self, entry: &Entry, global: u64, event: &Event) -> Result<()> {
        let mut open = self.view().open_sale_record(entry.lane)?;
        let before = open.as_ref().map(|open| open.reservations.clone());

        match event {
            Event::Sale(SaleEvent::CartOpened { cart, .. }) => {
                open = Some(self.new_open_sale(cart.takeover_id(0), &[])?)
            }
            Event::Sale(SaleEvent::Resumed {
                ticket,
                open: cart,
                from,
                ..
            }) => {
                if let Some(from) = from {
                    self.record_takeover(entry, ticket, cart, from)?;
                }
                open = Some(self.new_open_sale(cart.takeover_id(), &cart.reservations)?);
            }
            Event::Cart(CartEvent::ReservationsHeld {
                reservations,
                drawn,
                risk,
                ..
            }) => {
                self.draw_from_shares(entry.lane, drawn, risk.as_deref())?;
                if let Some(open) = &mut open {
                    open.reservations.clone_from(reservations);
                    if let Some(risk) = risk {
                        open.seen.clone_from(&risk.seen);
                        open.awaits_other_store |= risk.awaits_other_store;
                    }
                }
            }
            Event::Card(CardEvent::CardResponded {
                request, response, ..
            }) => self.record_inherited_card(entry, request, Some(response))?,
            Event::Card(CardEvent::CardDeferred { request, .. }) => {
                self.record_inherited_card(entry, request, None)?
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.record_finished_sale(entry, receipt)?;
                open = None;
            }
            Event::Sale(SaleEvent::Surrendered { open: cart, .. }) => {
                self.reconcile_payments(entry, &cart.takeover_id(), |record| {
                    record.old_tenders = Some(cart.tenders.clone())
                })?;
                open = None;
            }
            Event::Sale(SaleEvent::CartVoided { cart, .. }) => match open.take() {
                Some(old) if old.is_taken_over => {
                    self.reconcile_payments(entry, &old.handover, |record| {
                        record.old_tenders = Some(Vec::new())
                    })?
                }
                old => self.record_voided_sale(entry, *cart, old.as_ref())?,
            },
            Event::Sale(SaleEvent::Suspended { .. }) => open = None,
            _ if self.view().closes_cart(open.as_ref(), event)? => open = None,
            _ => {}
        }

        self.put_open_sale(entry.lane, before, open, global)
    }

    /// Stores a lane's open sale after applying the entry with global sequence number `global`. `before`
    /// holds the sale's previous reservations, or `None` if no sale was open.
    fn put_open_sale(
        &mut self,
        lane: LaneId,
        before: Option<Vec<Reservation>>,
        open: Option<OpenSaleRecord>,
        global: u64,
    ) -> Result<()> {
        if before.is_none() && open.is_none() {
            return Ok(());
        }

        let after = open.as_ref().map_or(&[][..], |open| &open.reservations);
        self.replace_holds(&Holder::Sale(lane), &before.unwrap_or_default(), after)?;

        let value = open.map(|mut open| {
            match open.runs.last_mut() {
                Some((_, last)) if *last + 1 == global => *last = global,
                _ => open.runs.push((global, global)),
            }
            encode(&open)
        });
        self.tables.set(Table::OpenSale, &lane.0, value.as_deref())
    }

    /// Forgets a lane's open sale and releases its reservations.
    pub fn discard_open_sale(&mut self, lane: LaneId) -> Result<()> {
        let open = self.view().open_sale_record(lane)?;
        self.put_open_sale(lane, open.map(|open| open.reservations), None, 0)
    }

    fn new_open_sale(
        &self,
        handover: String,
        reservations: &[Reservation],
    ) -> Result<OpenSaleRecord> {
        // If the lanes were working without a quorum, the takeover may have been applied before the entry
        // that opened the sale.
        let is_taken_over = self.view().handover(&handover)?.is_some();
        Ok(OpenSaleRecord {
            handover,
            is_taken_over,
            reservations: reservations.to_vec(),
            ..OpenSaleRecord::default()
        })
    }

    fn record_takeover(
        &mut self,
        entry: &Entry,
        name: &str,
        cart: &Cart,
        from: &TakeoverSource,
    ) -> Result<()> {
        let store = self.view();
        let to = store.number_of(entry.lane)?;

        if let Some(first) = store.takeover_lane(name)? {
            let twice = exception::TakenOverTwice {
                lane: from.number,
                first,
                second: to,
            };
            self.reconcile_payments(entry, name, |record| record.is_unclear = true)?;
            let message = with_amount_at_stake(twice.note(), cart.amount_paid());
            return self.raise_conflict(ExceptionKind::ResumedTwice, name, entry.id(), message);
        }

        if let Some(mut old) = store
            .open_sale_record(from.lane)?
            .filter(|old| old.handover == name)
        {
            self.replace_holds(
                &Holder::Sale(from.lane),
                &std::mem::take(&mut old.reservations),
                &[],
            )?;
            old.is_taken_over = true;
            self.put_row(Table::OpenSale, from.lane.0, &old)?;
            self.settle_stranded(from.lane, entry)?;
        }

        // The sale has now been taken over twice while its card request is still in flight, so either of the
        // two new lanes may record the payment.
        if from.has_card
            && let Some(earlier) = cart.takeovers.checked_sub(2)
        {
            self.reconcile_payments(entry, &cart.id.takeover_id(earlier), |record| {
                record.is_unclear |= record.awaits_card
            })?;
        }

        let store = self.view();
        let was_voided = !store.was_taken_over(cart.id)?
            && store.finished_sale(cart.id)? == Some(FinishedRecord::Voided);

        let record = HandoverRecord {
            cart: cart.id,
            from: from.clone(),
            to,
            lines: cart.lines.len(),
            counted_minor: paid_minor(&cart.tenders),
            deferred_minor: 0,
            tenders: cart.tenders.clone(),
            awaits_card: from.has_card,
            inherited: None,
            strays: Vec::new(),
            is_unclear: false,
            old_tenders: None,
        };
        self.put_row(Table::Handover, name, &record)?;

        // The result is the same as if the old lane's void had come second.
        if was_voided {
            self.forget_finished_sale(cart.id)?;
            self.reconcile_payments(entry, name, |record| record.old_tenders = Some(Vec::new()))?;
        }
        Ok(())
    }

    /// Records the outcome of a card request that moved with a sale. `response` is `None` if the request was
    /// left for manual review.
    fn record_inherited_card(
        &mut self,
        entry: &Entry,
        request: &CardRequest,
        response: Option<&CardResponse>,
    ) -> Result<()> {
        let Some(inherited) = &request.inherited else {
            return Ok(());
        };

        let response = response.map(|response| request.outcome(response));
        let minor = match (&response, &request.operation) {
            (Some(CardResponse::Unknown { .. }), _) => return Ok(()),
            (
                Some(CardResponse::Approved { approval }),
                CardOperation::Pay { amount, .. } | CardOperation::Reject { amount, .. },
            ) => amount.minor().min(approval.amount.minor()),
            (Some(CardResponse::Approved { .. }) | None, operation) if operation.pays_back() => {
                let paid_back = self
                    .view()
                    .paid_back_minor(&inherited.takeover_id, operation)?;
                paid_back.saturating_neg()
            }
            _ => 0,
        };

        self.reconcile_payments(entry, &inherited.takeover_id, |record| {
            if std::mem::take(&mut record.awaits_card) {
                record.counted_minor = record.counted_minor.saturating_add(minor);

                match response {
                    Some(CardResponse::Approved { approval }) => {
                        record.inherited = Some(approval.transaction.clone())
                    }
                    None => record.deferred_minor = minor,
                    Some(_) => {}
                }
            }
        })
    }

    /// Notes that the void of a duplicate receipt will pay its charges back, so that nothing else does.
    pub fn claim_duplicate_charges(&mut self, duplicate: &Receipt) -> Result<()> {
        for turn in 0.. {
            let name = duplicate.cart.takeover_id(turn);
            let Some(mut record) = self.view().handover(&name)? else {
                break;
            };

            let cards = duplicate.tenders.iter().filter_map(Tender::card);
            record
                .strays
                .extend(cards.map(|card| card.approval.transaction.clone()));
            self.put_row(Table::Handover, &name, &record)?;
        }
        Ok(())
    }

    /// Handles the late approval of a payment that moved with a sale, and that the new lane has continued without.
    /// Whichever lane first learns of that charge reverses it. Returns `false` if a receipt may have it.
    pub fn record_late_inherited_charge(
        &mut self,
        entry: &Entry,
        request: &CardRequest,
        approval: &CardApproval,
    ) -> Result<bool> {
        let (Some(inherited), CardOperation::Pay { .. }) = (&request.inherited, &request.operation)
        else {
            return Ok(false);
        };
        let record = self.view().handover(&inherited.takeover_id)?;
        let Some(mut record) = record.filter(|record| !record.is_unclear) else {
            return Ok(false);
        };
        if self
            .view()
            .is_paid_without(record.cart, record.from.number)?
            == Some(false)
        {
            return Ok(false);
        }

        if !record.strays.contains(&approval.transaction) {
            record.strays.push(approval.transaction.clone());
            self.put_row(Table::Handover, &inherited.takeover_id, &record)?;

            let card = request.to_payment(approval.clone());
            self.report_inherited_charge(
                entry,
                record.from.number,
                StrayCharge {
                    cart: record.cart,
                    card,
                },
            )?;
        }
        Ok(true)
    }

    /// Reconciles the payments after a takeover, once the old and new lanes have both reported. A card charge
    /// known only to the old lane is reversed. Any other difference raises an exception.
    fn reconcile_payments(
        &mut self,
        entry: &Entry,
        name: &str,
        report: impl FnOnce(&mut HandoverRecord),
    ) -> Result<()> {
        let store = self.view();
        let Some(mut record) = store.handover(name)? else {
            return Ok(());
        };

        let currency = store.settings().currency;
        report(&mut record);
        if !record.awaits_card
            && let Some(mut old_tenders) = record.old_tenders.take()
        {
            // A charge that moved with the sale still counts, even if a duplicate receipt has it too.
            old_tenders.retain(|tender| {
                let charge = tender.card().map(|card| &card.approval.transaction);
                charge.is_none_or(|it| !record.strays.contains(it) || record.has_charge(it))
            });
            for charge in record.take_stray_charges(&mut old_tenders) {
                record.strays.push(charge.card.approval.transaction.clone());
                self.report_stray_charge(entry, record.from.lane, record.to, charge)?;
            }

            let paid = Money::from_minor(paid_minor(&old_tenders), currency);
            let counted = Money::from_minor(record.counted_minor, currency);
            let before_refund_minor = record.counted_minor.saturating_sub(record.deferred_minor);
            if paid != counted && paid.minor() != before_refund_minor {
                let differs = exception::PaymentsDiffer {
                    from: record.from.number,
                    to: record.to,
                    paid,
                    counted,
                };
                self.raise_for_entry(ExceptionKind::PaymentsDiffer, entry, differs.note())?;
            }
        }

        self.put_row(Table::Handover, name, &record)
    }

    /// Records that a sale was voided. Another lane may have completed it, or may yet take over a stale copy with its
    /// payments.
    fn record_voided_sale(
        &mut self,
        entry: &Entry,
        cart: CartId,
        open: Option<&OpenSaleRecord>,
    ) -> Result<()> {
        let store = self.view();
        if !store.was_taken_over(cart)? {
            if let Some(open) = open
                && store.may_have_been_paid(open)?
                && store.finished_sale(cart)?.is_none()
            {
                self.put_finished_sale(cart, FinishedRecord::Voided)?;
            }
            return Ok(());
        }

        match self.view().finished_sale(cart)? {
            Some(FinishedRecord::Receipt(receipt)) => {
                let sold = self.view().sold_receipt(&receipt, None)?;
                let is_return = sold.is_some_and(|it| it.receipt.totals.total.is_negative());
                self.report_finished_and_voided(entry, cart, &receipt, is_return)
            }
            _ => self.put_finished_sale(cart, FinishedRecord::Voided),
        }
    }

    fn report_finished_and_voided(
        &mut self,
        entry: &Entry,
        cart: CartId,
        receipt: &str,
        is_return: bool,
    ) -> Result<()> {
        let store = self.view();
        let mut message = if is_return {
            exception::ReturnedAndVoided { receipt }.note()
        } else {
            exception::FinishedAndVoided { receipt }.note()
        };

        // A sale can be voided only once the payments that moved with it have been handed back.
        let mut minor = 0;
        let mut turn = 0;
        while let Some(record) = store.handover(&cart.takeover_id(turn))? {
            let since_minor = record
                .counted_minor
                .saturating_sub(paid_minor(&record.tenders));
            minor = handed_over_minor(&record.tenders).saturating_add(since_minor.max(0));
            turn += 1;
        }
        if minor > 0 {
            let amount = Money::from_minor(minor, store.settings().currency);
            message = message.followed_by(exception::HandedBack { amount, receipt }.note());
        }

        self.raise_for_entry(ExceptionKind::PaymentsDiffer, entry, message)
    }

    /// Records a sale's receipt. If the sale gets two receipts, the first is valid and the lane that issued
    /// the second must void it. See the `duplicates` module.
    fn record_finished_sale(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        if receipt.voids_duplicate() {
            return self.record_duplicate_void(entry, receipt);
        }

        match self.view().finished_sale(receipt.cart)? {
            Some(FinishedRecord::Receipt(_)) => {
                match self.view().original_of_duplicate(receipt)? {
                    Some((first, inherited)) => {
                        let by = entry.id();
                        let second = Box::new(receipt.clone());
                        self.review(
                            &first,
                            Review::Duplicate {
                                by,
                                second,
                                inherited,
                            },
                        )
                    }
                    None => Ok(()),
                }
            }
            Some(FinishedRecord::Voided) if self.view().was_taken_over(receipt.cart)? => {
                let is_return = receipt.totals.total.is_negative();
                self.report_finished_and_voided(entry, receipt.cart, &receipt.id, is_return)
            }
            Some(FinishedRecord::Voided) | None => {
                self.report_reversed_tenders(entry, receipt)?;
                self.put_finished_sale(receipt.cart, FinishedRecord::Receipt(receipt.id.clone()))
            }
        }
    }
}

impl StoreView<'_> {
    /// Checks whether `receipt` is a second receipt for a sale that was taken over. If so, returns the id of
    /// the first receipt and the tenders that moved between the two lanes.
    pub(crate) fn original_of_duplicate(
        &self,
        receipt: &Receipt,
    ) -> Result<Option<(ReceiptId, Vec<Tender>)>> {
        let Some(FinishedRecord::Receipt(first)) = self.finished_sale(receipt.cart)? else {
            return Ok(None);
        };

        // Find the first takeover that took the sale away from one of these two lanes. Tenders paid before
        // that takeover appear on both receipts.
        let lanes = [&first, &receipt.id]
            .map(|id| id.split('-').next().and_then(|number| number.parse().ok()));
        for turn in 0.. {
            match self.handover(&receipt.cart.takeover_id(turn))? {
                Some(record) if !lanes.contains(&Some(record.from.number)) => {}
                Some(record) => return Ok(Some((first, record.tenders))),
                // There was no takeover, so the duplicate must come from a suspended sale that was resumed
                // twice. A separate exception reports that.
                None if turn == 0 => break,
                None => return Ok(Some((first, Vec::new()))),
            }
        }
        Ok(None)
    }
}
