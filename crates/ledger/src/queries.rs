//! What lanes ask of the store, answered from its tables: those that it has applied, or those of a
//! [`crate::TentativeState`].

use std::collections::{BTreeMap, BTreeSet};

use catalog::{CustomerId, ItemId};
use sale::{
    BusinessDay, CardTransaction, Cart, Event, GivenBefore, LaneAtClose, LaneStands, OpenSale,
    PromotionUses, PurchaseHistory, Receipt, ReceiptCode, Scarce, Signature, Signing, SoldReceipt,
    Tender,
};

use crate::{LaneRecord, ReceiptPlace, StoreView, TableError};

impl StoreView<'_> {
    /// What an entry says that happened at a register, by its global sequence.
    pub(crate) fn event(&self, global: u64) -> Result<Option<Event>, TableError> {
        let Some(after) = global.checked_sub(1) else {
            return Ok(None);
        };
        let found = self.entries_after(after, 1)?.pop();
        let found = found.filter(|(number, _)| *number == global);
        Ok(found.and_then(|(_, entry)| entry.event()))
    }

    /// The receipt in an entry.
    pub(crate) fn receipt_in(&self, global: u64) -> Result<Option<Receipt>, TableError> {
        Ok(match self.event(global)? {
            Some(Event::Completed { receipt, .. }) => Some(*receipt),
            _ => None,
        })
    }

    /// A receipt by its name here, with what became of it: `elsewhere` is what it says where another store
    /// made it out.
    pub fn sold_receipt(
        &self,
        name: &str,
        elsewhere: Option<Receipt>,
    ) -> Result<Option<SoldReceipt>, TableError> {
        let record = self.receipt(name)?.unwrap_or_default();
        let found = match record.entry {
            Some(global) => self.receipt_in(global)?,
            None => None,
        };
        let Some(mut receipt) = found.or(elsewhere) else {
            return Ok(None);
        };
        if let Some(global) = record.signed
            && let Some(Event::Signing { what, .. }) = self.event(global)?
            && let Signing::Signed { link } = what
        {
            receipt.detail.signature = Some(Signature::Signed(link));
        }
        receipt.detail.voided_by = record.voided_by;
        for (tender, charge) in record.charged {
            note_charge(&mut receipt, tender, charge);
        }
        Ok(Some(SoldReceipt {
            receipt,
            returned_milli: record.returned_milli,
            refunded_minor: record.refunded_minor,
            is_others: ReceiptCode::is_others(name),
        }))
    }

    /// The receipts of a customer, the newest first, behind one of them, at most `limit`; `None` where
    /// nobody has the number. Those of whoever was found to be the same customer are among them.
    pub fn receipts_of(
        &self,
        number: &CustomerId,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Option<Vec<Receipt>>, TableError> {
        let after = match after {
            Some(id) => match self.sold_receipt(id, None)? {
                Some(sold) => Some(ReceiptPlace::of(&sold.receipt)),
                None => return Ok(None),
            },
            None => None,
        };
        let Some(customer) = self.customer_of(number)? else {
            return Ok(None);
        };
        let mut receipts = Vec::new();
        for (_, global) in self.purchases(&customer.id, after.as_ref(), limit)? {
            receipts.extend(self.receipt_in(global)?);
        }
        Ok(Some(receipts))
    }

    /// How every lane of the store stands to a business day, in order of their numbers. `is_known` says of
    /// which all is known that they sold.
    pub fn lanes_at_close(
        &self,
        day: &BusinessDay,
        is_known: impl Fn(&LaneRecord) -> bool,
    ) -> Result<Vec<LaneAtClose>, TableError> {
        let lanes = self.lanes()?.into_iter().filter(LaneRecord::is_member);
        let standing = lanes.map(|lane| {
            let open = self.lane_day(lane.lane)?.open;
            let stands = match (is_known(&lane), open) {
                (false, _) => LaneStands::Missing,
                (true, Some(open)) if open <= *day => LaneStands::Open,
                (true, _) => LaneStands::Closed,
            };
            Ok(LaneAtClose {
                number: lane.number,
                name: lane.name,
                stands,
            })
        });
        standing.collect()
    }

    fn given_so_far(
        &self,
        promotion: &str,
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Result<PromotionUses, TableError> {
        let in_store = StoreView::given(self, promotion, None)?;
        let (mut on_day, mut in_all) = (0, 0);
        if let Some(customer) = customer {
            on_day = StoreView::given(self, promotion, Some(customer))?.on(day);
            let history = StoreView::history(self, customer)?;
            in_all = history.given.get(promotion).copied().unwrap_or(0);
        }
        Ok(PromotionUses {
            before: GivenBefore {
                store: in_store.times,
                day: in_store.on(day),
                customer_day: on_day,
            },
            customer: in_all,
        })
    }
}

/// Notes the charge of a card that was taken while the acquirer could not be reached.
fn note_charge(receipt: &mut Receipt, tender: u32, charge: CardTransaction) {
    let place = usize::try_from(tender).unwrap_or(0).checked_sub(1);
    let tender = place.and_then(|place| receipt.tenders.get_mut(place));
    if let Some(Tender::Card { card, .. }) = tender {
        card.approval.transaction = charge;
        card.approval.charge_at = None;
    }
}

/// A store that knows all that its lanes sold, and nothing of other stores. What could not be read is told by
/// [`StoreView::check`].
impl sale::StoreQueries for StoreView<'_> {
    fn supply(&self, what: &Scarce) -> i64 {
        self.noted(StoreView::supply(self, what)).unwrap_or(0)
    }

    fn is_back(&self, piece: &Scarce, receipt: Option<&str>) -> bool {
        self.noted(self.has_come_back(piece, receipt))
            .unwrap_or(false)
    }

    fn ordered(&self, item: &ItemId) -> Option<(String, i64)> {
        let record = self.noted(self.escrow(&Scarce::Stock(item.clone())))?;
        let orders = record
            .parts
            .into_iter()
            .filter_map(|(holder, milli)| match holder {
                crate::Holder::Slip(slip) => Some((slip, milli)),
                _ => None,
            });
        orders.reduce(|(slip, sum), (_, milli)| (slip, sum.saturating_add(milli)))
    }

    fn open_sale(&self, number: u32) -> Option<OpenSale> {
        let lanes = self.noted(StoreView::lanes(self))?;
        self.noted(self.open_sale_of(lanes.iter().find(|lane| lane.number == number)?))?
    }

    fn taken_over_by(&self, cart: &Cart) -> Option<u32> {
        self.noted(self.taker(&cart.handover()))?
    }

    fn is_card_shared(&self, ask: &sale::CardAsk) -> bool {
        self.noted(StoreView::is_card_shared(self, ask))
            .unwrap_or(true)
    }

    fn suspended(&self, slip: &str) -> Option<Cart> {
        self.noted(StoreView::suspended(self, slip))??.open
    }

    fn unshared_receipts(&self) -> u64 {
        0
    }

    fn store_closed(&self, day: &BusinessDay) -> bool {
        self.noted(self.store_day(day)).flatten().is_some()
    }

    fn lanes(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        let lanes = self.lanes_at_close(day, |_| true);
        self.noted(lanes).unwrap_or_default()
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        self.noted(self.sold_receipt(name, None)).flatten()
    }

    fn credit_minor(&self, number: &str) -> Option<i64> {
        self.noted(StoreView::credit_minor(self, number)).flatten()
    }

    fn coupon_used(&self, single: &str) -> Option<String> {
        self.noted(StoreView::coupon_used(self, single)).flatten()
    }

    fn bought(&self, customer: &CustomerId, items: &BTreeSet<ItemId>) -> BTreeMap<ItemId, u32> {
        let pieces = |item| self.noted(StoreView::bought(self, customer, item));
        let bought = items.iter().filter_map(|item| {
            let pieces = pieces(item).filter(|pieces| *pieces > 0)?;
            Some((item.clone(), u32::try_from(pieces).unwrap_or(u32::MAX)))
        });
        bought.collect()
    }

    fn given(
        &self,
        promotions: &[&str],
        day: &BusinessDay,
        customer: Option<&CustomerId>,
    ) -> Vec<PromotionUses> {
        let given = |promotion: &&str| self.noted(self.given_so_far(promotion, day, customer));
        promotions
            .iter()
            .map(|promotion| given(promotion).unwrap_or_default())
            .collect()
    }

    fn history(&self, customer: &CustomerId) -> PurchaseHistory {
        self.noted(StoreView::history(self, customer))
            .unwrap_or_default()
    }

    fn unreceipted_minor(&self, day: &BusinessDay, key: &str) -> i64 {
        self.noted(StoreView::unreceipted_minor(self, day, key))
            .unwrap_or(0)
    }

    fn stock_milli(&self, item: &ItemId) -> Option<i64> {
        self.noted(self.stock_known(item)).flatten()
    }

    fn lot_milli(&self, item: &ItemId, lot: &str) -> Option<i64> {
        self.noted(StoreView::lot_milli(self, item, lot)).flatten()
    }
}
