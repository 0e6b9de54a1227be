//! Tracks each lane's open sale: its events, its reservations, and whether another lane has taken it over.

use i18n::{Note, exception};
use model::{
    Cart, CartEvent, CartId, Event, LaneId, LocalTime, OpenSale, Receipt, Register, Reservation,
    SaleEvent, TakeoverSource, Tender,
};
use sale::evolve;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::sales::abandoned_cards::{request_note, transaction_note};
use crate::sales::contest::{Ending, EndingKind};
use crate::sales::finished::FinishedRecord;
use crate::sales::takeovers::Cause;
use crate::state::store::encode;
use crate::{Entry, Holder, LaneRecord, Result, Seq, StoreView, Table};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct OpenSaleRecord {
    pub cart: CartId,
    /// See [`model::Cart::takeovers`].
    pub takeovers: u32,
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

impl StoreView<'_> {
    pub(crate) fn open_sale_record(&self, lane: LaneId) -> Result<Option<OpenSaleRecord>> {
        self.row(Table::OpenSale, lane.0)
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

    /// Describes the card payments that a lane made for a sale that was taken over, if the new lane does not
    /// know about them. The old lane reverses them when it gives up the sale, but it may never return.
    pub(crate) fn cards_after_takeover(&self, lane: &LaneRecord) -> Result<Option<Note>> {
        let Some(open) = self.open_sale_record(lane.lane)? else {
            return Ok(None);
        };
        let contest = self.contest(open.cart)?;
        let Some(takeover) = contest.takeover(open.takeovers) else {
            return Ok(None);
        };

        let mut register = Register::default();
        let mut last_known = 0;
        for (step, global) in (1..).zip(&open.entries()) {
            if let Some(event) = self.event(*global)? {
                evolve(&mut register, &event);
            }
            if step <= takeover.from.steps {
                last_known = register.cards.last_number;
            }
        }

        let is_unknown = |tender: &&Tender| {
            tender.card().is_some_and(|card| {
                let mut known = contest.charges.iter().map(|it| &it.card.approval);
                card.number > last_known
                    && !known.any(|it| it.transaction == card.approval.transaction)
            })
        };
        let tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
        let mut cards = Vec::from_iter(tenders.filter(is_unknown).filter_map(transaction_note));
        let request = register.cards.in_flight.map(|open| open.request);
        let request = request.filter(|request| request.number > last_known);
        cards.extend(request.as_ref().map(request_note));

        let reported = exception::CardAfterTakeover {
            lane: lane.number,
            to: takeover.to_number,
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
                open = Some(self.new_open_sale(*cart, 0, &[])?)
            }
            Event::Sale(SaleEvent::Resumed {
                open: cart,
                from,
                at,
                ..
            }) => {
                if let Some(from) = from {
                    self.record_takeover(entry, cart, from, *at)?;
                }
                open = Some(self.new_open_sale(cart.id, cart.takeovers, &cart.reservations)?);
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
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.record_finished_sale(entry, receipt, open.take())?
            }
            Event::Sale(SaleEvent::Surrendered { open: cart, at, .. }) => {
                self.record_surrender(entry, cart, *at)?;
                open = None;
            }
            Event::Sale(SaleEvent::CartVoided { cart, at, .. }) => {
                self.record_voided_sale(entry, *cart, open.take(), *at)?
            }
            Event::Sale(SaleEvent::Suspended {
                ticket,
                open: cart,
                at,
                ..
            }) => {
                if self.view().was_copied(cart.id)? {
                    self.record_hold(entry, (ticket, cart), *at)?;
                }
                open = None;
            }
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
        cart: CartId,
        takeovers: u32,
        reservations: &[Reservation],
    ) -> Result<OpenSaleRecord> {
        // If the lanes were working without a quorum, the takeover may have been applied before the entry
        // that opened the sale.
        let is_taken_over = self.view().takeover_lane(cart, takeovers)?.is_some();
        Ok(OpenSaleRecord {
            cart,
            takeovers,
            runs: Vec::new(),
            reservations: reservations.to_vec(),
            seen: Vec::new(),
            awaits_other_store: false,
            is_taken_over,
        })
    }

    /// Marks the open sale of `lane` as taken over and releases its reservations, if it is still this copy of `cart`.
    pub fn fence_open_sale(
        &mut self,
        entry: &Entry,
        lane: LaneId,
        cart: CartId,
        takeovers: u32,
    ) -> Result<()> {
        let open = self.view().open_sale_record(lane)?;
        let Some(mut open) = open.filter(|it| (it.cart, it.takeovers) == (cart, takeovers)) else {
            return Ok(());
        };

        let released = std::mem::take(&mut open.reservations);
        self.replace_holds(&Holder::Sale(lane), &released, &[])?;

        open.is_taken_over = true;
        self.put_row(Table::OpenSale, lane.0, &open)?;
        self.settle_stranded(lane, entry)
    }

    /// Records the last state of a copy that can no longer be completed, because another lane has continued the sale.
    fn record_surrender(&mut self, entry: &Entry, cart: &Cart, at: LocalTime) -> Result<()> {
        let ending = Ending {
            turn: cart.takeovers,
            lane: entry.lane,
            tenders: cart.tenders.clone(),
            kind: EndingKind::Surrendered,
        };
        let by = entry.id();
        self.record_ending(cart.id, ending, Cause { by, at })
    }

    /// Records that a sale was voided. Another lane may have completed it, or may yet take over a stale copy with its
    /// payments.
    fn record_voided_sale(
        &mut self,
        entry: &Entry,
        cart: CartId,
        open: Option<OpenSaleRecord>,
        at: LocalTime,
    ) -> Result<()> {
        let store = self.view();
        let Some(open) = open else {
            return Ok(());
        };

        if store.was_copied(cart)? {
            let ending = Ending {
                turn: open.takeovers,
                lane: entry.lane,
                tenders: Vec::new(),
                kind: EndingKind::Voided,
            };
            let by = entry.id();
            return self.record_ending(cart, ending, Cause { by, at });
        }

        if store.may_have_been_paid(&open)? && store.finished_sale(cart)?.is_none() {
            self.put_finished_sale(cart, FinishedRecord::Voided)?;
        }
        Ok(())
    }

    fn record_finished_sale(
        &mut self,
        entry: &Entry,
        receipt: &Receipt,
        open: Option<OpenSaleRecord>,
    ) -> Result<()> {
        let by = entry.id();
        if receipt.is_void_or_return() {
            let at = receipt.priced_at;
            self.reassess_contests(Cause { by, at })?;
        }

        let finished = self.view().finished_sale(receipt.cart)?;
        if !matches!(finished, Some(FinishedRecord::Receipt(_))) {
            self.put_finished_sale(receipt.cart, FinishedRecord::Receipt(receipt.id.clone()))?;
        }

        if self.view().was_copied(receipt.cart)? {
            let turn = open.map_or(0, |open| open.takeovers);
            self.record_completion(by, entry.lane, turn, receipt)?;
        }
        Ok(())
    }
}
