//! The open sale of each lane: where its events are, what it holds, and who has taken it over.

use catalog::Reference;
use i18n::exception;
use money::Money;
use sale::{
    CardAnswer, CardTransaction, CardWork, Cart, CartId, Event, LaneId, OpenSale, Receipt,
    Register, Right, StrayCharge, TakenFrom, Tender, evolve,
};
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::store::{encode, row};
use crate::{Entry, ExceptionKind, Holder, LaneRecord, Seq, StoreView, Table, TableError};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenSaleRecord {
    /// See [`Cart::handover`].
    pub handover: String,
    /// The global sequences of its events.
    pub entries: Vec<u64>,
    pub rights: Vec<Right>,
    /// See [`sale::Risk::seen`].
    pub seen: Vec<(LaneId, Seq)>,
    pub is_taken: bool,
}

/// A take-over, and what each side counted as paid at the old lane, in minor units.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct HandoverRecord {
    cart: CartId,
    from: TakenFrom,
    to: u32,
    counted_minor: i64,
    /// The tenders that came along.
    tenders: Vec<Tender>,
    /// Whether the new lane has yet to hear from the card terminal.
    awaits_card: bool,
    /// The charge that it heard of then.
    inherited: Option<CardTransaction>,
    /// Whether a third lane, or a person, may count a charge that the new lane does not.
    is_unclear: bool,
    /// The old lane's tenders, from when it gives the sale up until they are compared.
    kept: Option<Vec<Tender>>,
}

impl HandoverRecord {
    /// Whether the new lane counts a card payment.
    fn counts(&self, charge: &CardTransaction) -> bool {
        let is_it = |tender: &Tender| matches!(tender, Tender::Card { card, .. } if card.approval.transaction == *charge);
        self.inherited.as_ref() == Some(charge) || self.tenders.iter().any(is_it)
    }

    /// Takes out of `kept` the charges that only the old lane has, as far as the customer has paid too much.
    fn take_strays(&self, kept: &mut Vec<Tender>) -> Vec<StrayCharge> {
        let mut excess = paid_minor(kept).saturating_sub(self.counted_minor);
        let mut strays = Vec::new();
        kept.retain(|tender| match tender {
            Tender::Card { amount, card }
                if (1..=excess).contains(&amount.minor())
                    && !self.is_unclear
                    && !tender.is_charged_later()
                    && !self.counts(&card.approval.transaction) =>
            {
                excess -= amount.minor();
                strays.push(StrayCharge {
                    cart: self.cart,
                    card: card.as_ref().clone(),
                });
                false
            }
            _ => true,
        });
        strays
    }
}

/// How a sale ended first.
#[derive(Serialize, Deserialize)]
enum FinishedRecord {
    Receipt(String),
    /// Kept only for a sale that was taken over.
    Voided,
}

fn finished_key(cart: CartId) -> Vec<u8> {
    [&cart.lane.0[..], &cart.number.to_be_bytes()].concat()
}

/// What was really paid: a card that was only read is never charged without a receipt.
fn paid_minor(tenders: &[Tender]) -> i64 {
    let paid = tenders.iter().filter(|tender| !tender.is_charged_later());
    paid.fold(0, |sum, tender| sum.saturating_add(tender.amount().minor()))
}

impl StoreView<'_> {
    pub(crate) fn open_record(&self, lane: LaneId) -> Result<Option<OpenSaleRecord>, TableError> {
        row(self.tables, Table::OpenSale, &lane.0)
    }

    fn handover(&self, name: &str) -> Result<Option<HandoverRecord>, TableError> {
        row(self.tables, Table::Handover, name.as_bytes())
    }

    /// The number of the lane that made the take-over with this name.
    pub fn taker(&self, handover: &str) -> Result<Option<u32>, TableError> {
        Ok(self.handover(handover)?.map(|record| record.to))
    }

    /// Whether two lanes have asked the terminal about a request, so that either may have counted it.
    pub fn is_card_shared(&self, ask: &sale::CardAsk) -> Result<bool, TableError> {
        let first = self.handover(&ask.cart.handover(0))?;
        Ok(ask.inherited.is_some() || first.is_some_and(|record| record.from.has_card))
    }

    /// A lane's open sale, unless it was taken over.
    pub fn open_sale_of(&self, lane: &LaneRecord) -> Result<Option<OpenSale>, TableError> {
        let Some(record) = self.open_record(lane.lane)?.filter(|open| !open.is_taken) else {
            return Ok(None);
        };
        let mut register = Register::default();
        let lost = usize::from(planted::is("take-over-loses-a-scan"));
        for global in &record.entries[..record.entries.len() - lost] {
            let Some(event) = self.event(*global)? else {
                return Ok(None);
            };
            evolve(&mut register, &event);
        }
        let card = register.cards.open.map(|open| open.ask);
        Ok(register.cart.map(|cart| OpenSale {
            from: TakenFrom {
                lane: lane.lane,
                number: lane.number,
                steps: record.entries.len() as u64,
                has_card: card.is_some(),
            },
            cart: Cart {
                rights: record.rights,
                ..cart
            },
            card,
        }))
    }
}

impl Rules<'_, '_> {
    /// Follows a lane's open sale. A receipt has been counted before, so its rights are no longer needed.
    pub(crate) fn follow_sale(
        &mut self,
        entry: &Entry,
        global: u64,
        event: &Event,
    ) -> Result<(), TableError> {
        let mut open = StoreView::new(self.tables).open_record(entry.lane)?;
        let before = open.as_ref().map(|open| open.rights.clone());
        match event {
            Event::CartOpened { cart, .. } => open = Some(self.opened(cart.handover(0), &[])?),
            Event::Resumed {
                slip,
                open: cart,
                from,
                ..
            } => {
                if let Some(from) = from {
                    self.taken_over(entry, slip, cart, from)?;
                }
                open = Some(self.opened(cart.handover(), &cart.rights)?);
            }
            Event::RightsHeld {
                rights,
                drawn,
                risk,
                ..
            } => {
                self.draw(entry.lane, drawn, risk.as_deref())?;
                if let Some(open) = &mut open {
                    open.rights.clone_from(rights);
                    if let Some(risk) = risk {
                        open.seen.clone_from(&risk.seen);
                    }
                }
            }
            Event::CardAnswered { ask, answer, .. } => {
                self.inherited_card(entry, ask, Some(answer))?
            }
            Event::CardLeft { ask, .. } => self.inherited_card(entry, ask, None)?,
            Event::Completed { receipt, .. } => {
                self.finished(entry, receipt)?;
                open = None;
            }
            Event::Surrendered { open: cart, .. } => {
                self.compare(entry, &cart.handover(), |record| {
                    record.kept = Some(cart.tenders.clone())
                })?;
                open = None;
            }
            Event::CartVoided { cart, .. } => match open.take().filter(|open| open.is_taken) {
                Some(old) => self.compare(entry, &old.handover, |record| {
                    record.kept = Some(Vec::new())
                })?,
                None => self.given_up(entry, *cart)?,
            },
            Event::Suspended { .. } => open = None,
            _ => {}
        }
        self.put_open_sale(entry.lane, before, open, global)
    }

    /// `before` is what the lane's sale held before the entry `global`, if there was one.
    fn put_open_sale(
        &mut self,
        lane: LaneId,
        before: Option<Vec<Right>>,
        open: Option<OpenSaleRecord>,
        global: u64,
    ) -> Result<(), TableError> {
        if before.is_none() && open.is_none() {
            return Ok(());
        }
        let after = open.as_ref().map_or(&[][..], |open| &open.rights);
        self.hold(&Holder::Sale(lane), &before.unwrap_or_default(), after)?;
        let value = open.map(|mut open| {
            open.entries.push(global);
            encode(&open)
        });
        self.tables.set(Table::OpenSale, &lane.0, value.as_deref())
    }

    fn opened(&self, handover: String, rights: &[Right]) -> Result<OpenSaleRecord, TableError> {
        // Without a quorum, a take-over can reach the store before the sale does.
        let is_taken = StoreView::new(self.tables).handover(&handover)?.is_some();
        Ok(OpenSaleRecord {
            handover,
            is_taken,
            rights: rights.to_vec(),
            ..OpenSaleRecord::default()
        })
    }

    fn taken_over(
        &mut self,
        entry: &Entry,
        name: &str,
        cart: &Cart,
        from: &TakenFrom,
    ) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        let to = store.lane(entry.lane)?.map_or(0, |lane| lane.number);
        if let Some(first) = store.taker(name)? {
            let twice = exception::TakenOverTwice {
                lane: from.number,
                first,
                second: to,
            };
            self.compare(entry, name, |record| record.is_unclear = true)?;
            return self.exception(ExceptionKind::ResumedTwice, Some(entry), twice.note());
        }
        if let Some(mut old) = store
            .open_record(from.lane)?
            .filter(|old| old.handover == name)
        {
            self.hold(
                &Holder::Sale(from.lane),
                &std::mem::take(&mut old.rights),
                &[],
            )?;
            old.is_taken = true;
            self.put(Table::OpenSale, &from.lane.0, &old)?;
            self.no_longer_stranded(from.lane, entry)?;
        }
        // A request that is passed on before its answer is known has two more lanes that may count it.
        if let Some(earlier) = cart.turn.checked_sub(2).filter(|_| from.has_card) {
            self.compare(entry, &cart.id.handover(earlier), |record| {
                record.is_unclear |= record.awaits_card
            })?;
        }
        let record = HandoverRecord {
            cart: cart.id,
            from: from.clone(),
            to,
            counted_minor: paid_minor(&cart.tenders),
            tenders: cart.tenders.clone(),
            awaits_card: from.has_card,
            inherited: None,
            is_unclear: false,
            kept: None,
        };
        self.put(Table::Handover, name.as_bytes(), &record)
    }

    /// Counts what became of a card request that came with a sale; `None` if it was left to a person.
    fn inherited_card(
        &mut self,
        entry: &Entry,
        ask: &sale::CardAsk,
        answer: Option<&CardAnswer>,
    ) -> Result<(), TableError> {
        let Some(inherited) = &ask.inherited else {
            return Ok(());
        };
        let minor = match (answer, &ask.work) {
            (Some(CardAnswer::Doubtful { .. }), _) => return Ok(()),
            (Some(CardAnswer::Approved { approval }), CardWork::Pay { amount, .. }) => {
                amount.minor().min(approval.amount.minor())
            }
            (Some(CardAnswer::Approved { .. }), work) => work.amount().minor().saturating_neg(),
            _ => 0,
        };
        self.compare(entry, &inherited.handover, |record| {
            if std::mem::take(&mut record.awaits_card) {
                record.counted_minor = record.counted_minor.saturating_add(minor);
                record.is_unclear |= answer.is_none();
                if let Some(CardAnswer::Approved { approval }) = answer {
                    record.inherited = Some(approval.transaction.clone());
                }
            }
        })
    }

    /// Once both sides of a take-over have reported, finds the money that only one of them knows of. A card charge at the
    /// old lane is reversed; anything else goes to a person.
    fn compare(
        &mut self,
        entry: &Entry,
        name: &str,
        report: impl FnOnce(&mut HandoverRecord),
    ) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        let Some(mut record) = store.handover(name)? else {
            return Ok(());
        };
        let currency = store.settings().currency;
        report(&mut record);
        if let Some(mut kept) = record.kept.take_if(|_| !record.awaits_card) {
            for charge in record.take_strays(&mut kept) {
                self.stray_found(entry, (record.from.lane, record.to), charge)?;
            }
            let [paid, counted] = [paid_minor(&kept), record.counted_minor]
                .map(|minor| Money::from_minor(minor, currency));
            if paid != counted {
                let differs = exception::PaymentsDiffer {
                    from: record.from.number,
                    to: record.to,
                    paid,
                    counted,
                };
                self.exception(ExceptionKind::PaymentsDiffer, Some(entry), differs.note())?;
            }
        }
        self.put(Table::Handover, name.as_bytes(), &record)
    }

    /// Notes that a sale was voided after a take-over: the old lane may have finished it.
    fn given_up(&mut self, entry: &Entry, cart: CartId) -> Result<(), TableError> {
        if StoreView::new(self.tables)
            .handover(&cart.handover(0))?
            .is_none()
        {
            return Ok(());
        }
        match row(self.tables, Table::Finished, &finished_key(cart))? {
            Some(FinishedRecord::Receipt(receipt)) => self.finished_and_voided(entry, &receipt),
            _ => self.put(
                Table::Finished,
                &finished_key(cart),
                &FinishedRecord::Voided,
            ),
        }
    }

    fn finished_and_voided(&mut self, entry: &Entry, receipt: &str) -> Result<(), TableError> {
        let told = exception::FinishedAndVoided { receipt };
        self.exception(ExceptionKind::PaymentsDiffer, Some(entry), told.note())
    }

    /// The first receipt of a sale stands; a second one is voided by its lane, see `duplicates`.
    fn finished(&mut self, entry: &Entry, receipt: &Receipt) -> Result<(), TableError> {
        if receipt.voids_duplicate() {
            return self.duplicate_voided(entry.lane, receipt);
        }
        let key = finished_key(receipt.cart);
        match row(self.tables, Table::Finished, &key)? {
            Some(FinishedRecord::Receipt(_)) => {
                match StoreView::new(self.tables).duplicated_by(receipt)? {
                    Some((first, inherited)) => self.duplicate(entry, (first, receipt), inherited),
                    None => Ok(()),
                }
            }
            Some(FinishedRecord::Voided) => self.finished_and_voided(entry, &receipt.id),
            None => self.put(
                Table::Finished,
                &key,
                &FinishedRecord::Receipt(receipt.id.clone()),
            ),
        }
    }
}

impl StoreView<'_> {
    /// If this is the second receipt of a sale that was taken over: the first one, and the tenders that went from one
    /// of their lanes to the other.
    pub(crate) fn duplicated_by(
        &self,
        receipt: &Receipt,
    ) -> Result<Option<(String, Vec<Tender>)>, TableError> {
        let Some(FinishedRecord::Receipt(first)) =
            row(self.tables, Table::Finished, &finished_key(receipt.cart))?
        else {
            return Ok(None);
        };
        // The two receipts have in common what was paid before the sale left the lane of one of them.
        let lanes = [&first, &receipt.id]
            .map(|id| id.split('-').next().and_then(|number| number.parse().ok()));
        for turn in 0.. {
            match self.handover(&receipt.cart.handover(turn))? {
                Some(record) if !lanes.contains(&Some(record.from.number)) => {}
                Some(record) => return Ok(Some((first, record.tenders))),
                // A slip that was resumed twice has been reported as such.
                None if turn == 0 => break,
                None => return Ok(Some((first, Vec::new()))),
            }
        }
        Ok(None)
    }
}
