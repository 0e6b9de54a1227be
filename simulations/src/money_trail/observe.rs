//! Reads the printed part of a receipt into plain data.

use std::collections::BTreeMap;

use catalog::ResourceKind;
use model::{
    CardApproval, CardOperation, CartEvent, CartId, Event, Line, Receipt, ReceiptCode, Reservation,
    Tender,
};

use super::{
    Eligibility, MoneyTrail, TerminalLog, TracedKind, TracedLine, TracedReturn, TracedSale,
    TracedTender,
};
use crate::fixtures::{self, StoreRules};
use crate::terminal::tender_reference;

/// The sales for which a lane recorded a risk, and whether the risk was a duplicate refund.
#[derive(Clone, Debug, Default)]
pub struct RecordedRisks(BTreeMap<CartId, bool>);

impl RecordedRisks {
    pub fn observe(&mut self, event: &Event) {
        if let Event::Cart(CartEvent::ReservationsHeld {
            cart,
            risk: Some(risk),
            ..
        }) = event
        {
            self.record(*cart, risk.taken.iter().map(|it| &it.reservation));
        }
    }

    pub fn record<'a>(&mut self, cart: CartId, risked: impl Iterator<Item = &'a Reservation>) {
        // A sale that is resumed twice also refunds its returns twice.
        let mut kinds = risked.map(|it| it.resource.kind());
        *self.0.entry(cart).or_default() |=
            kinds.any(|kind| matches!(kind, ResourceKind::Refund | ResourceKind::Sale));
    }

    pub fn has_refund_risk(&self) -> bool {
        self.0.values().any(|is_refund| *is_refund)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl TerminalLog {
    /// Records an operation that a terminal approved.
    pub fn record_approval(&mut self, operation: &CardOperation, approval: &CardApproval) {
        let id = &approval.transaction.id;
        let minor = approval.amount.minor();
        match operation {
            CardOperation::Pay { .. } => self.record_charge(id, minor),
            CardOperation::Refund { original, .. } => {
                self.record_refund(id, tender_reference(original), minor)
            }
            CardOperation::Reverse { .. } | CardOperation::Reject { .. } => {
                let original = tender_reference(operation.reversed().expect("these are reversals"));
                // Reversing a charge again moves no money.
                let is_new = self.reversed.insert(original.to_owned());
                self.record_refund(id, original, if is_new { minor } else { 0 })
            }
        }
    }
}

impl MoneyTrail {
    /// Adds a receipt that a customer received.
    pub fn add_receipt(&mut self, receipt: &Receipt, rules: StoreRules, risks: &RecordedRisks) {
        let risk = risks.0.get(&receipt.cart);
        let mut sale = TracedSale {
            id: receipt.full_code(),
            store: receipt.detail.store.clone(),
            is_void: receipt.detail.voids.is_some(),
            is_overridden: receipt.detail.refund_override.is_some(),
            has_refund_risk: risk == Some(&true),
            has_risk: risk.is_some(),
            ..TracedSale::default()
        };
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let is_included = fixtures::tax_rate_millionths(&line.item.0).1;
            let tax = if is_included { 0 } else { total.tax.minor() };
            let minor = total.net().minor() + total.deposit.minor() + tax;
            sale.add_line(receipt, line, minor, rules);
        }
        let mut cash = -receipt.change.minor();
        for tender in &receipt.tenders {
            let (kind, reference) = identify(tender);
            let minor = tender.amount().minor();
            if let Some(card) = tender.card() {
                sale.card_extras_minor += card.approval.amount.minor() * minor.signum() - minor;
            }
            match kind {
                TracedKind::Cash => cash += minor,
                _ => sale.tenders.push(TracedTender {
                    kind,
                    reference,
                    minor,
                }),
            }
        }
        sale.tenders.extend((cash != 0).then(|| TracedTender {
            kind: TracedKind::Cash,
            reference: String::new(),
            minor: cash,
        }));
        self.sales.push(sale);
    }
}

impl TracedSale {
    /// Adds a line that costs `minor`, which is negative for a return.
    fn add_line(&mut self, receipt: &Receipt, line: &Line, minor: i64, rules: StoreRules) {
        let returned = line.detail.returned.as_ref();
        if let Some((sold, number, milli)) = line.receipted_return() {
            self.returned.push(TracedReturn {
                receipt: if ReceiptCode::is_from_other_store(sold) {
                    sold.to_string()
                } else {
                    receipt.append_store_mark(sold)
                },
                line: number,
                milli,
                minor: -minor,
                has_gift_receipt: returned.is_some_and(|origin| origin.gift),
            });
        } else if returned.is_none() || self.is_void {
            // A void charges the customer again for the bottles that the voided receipt took back.
            let gift_card = line.detail.gift_card.as_ref();
            let gift_card = gift_card.map(|it| (TracedKind::GiftCard, it.expose().to_owned()));
            let account = line.detail.account.as_ref();
            let loads = gift_card.or(account.map(|it| (TracedKind::Account, it.to_string())));
            self.bought.push(TracedLine {
                number: line.number,
                item: line.item.0.to_lowercase(),
                eligibility: match returned {
                    None => rules.eligibility(&line.item.0),
                    Some(_) => Eligibility::Neither,
                },
                milli: line.quantity.milli(),
                minor,
                loads,
            });
        } else if line.is_bottle_return() {
            self.bottles_minor -= minor;
        } else {
            self.unreceipted_minor -= minor;
        }
    }
}

fn identify(tender: &Tender) -> (TracedKind, String) {
    match tender {
        Tender::Cash { .. }
        | Tender::Rounding { .. }
        | Tender::ForeignCash { .. }
        | Tender::Check { .. } => (TracedKind::Cash, String::new()),
        Tender::Card { card, .. } => (TracedKind::Card, card.approval.transaction.id.clone()),
        Tender::Ebt { .. } => (TracedKind::Ebt, String::new()),
        Tender::GiftCard { number, .. } => (TracedKind::GiftCard, number.expose().to_owned()),
        Tender::StoreCredit { number, .. } => (TracedKind::StoreCredit, number.expose().to_owned()),
        Tender::Voucher { number, .. } => (TracedKind::Voucher, number.expose().to_owned()),
        Tender::Account { customer, .. } => (TracedKind::Account, customer.to_string()),
        Tender::Points { customer, .. } => (TracedKind::Points, customer.to_string()),
        Tender::StandaloneCard { .. } | Tender::Custom { .. } => {
            (TracedKind::Other, tender.kind().to_string())
        }
    }
}
