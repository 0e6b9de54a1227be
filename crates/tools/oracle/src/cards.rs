//! Card payments that a terminal approved by itself, and that the bank may or may not pay.

use crate::{About, At, Bookkeeper, Figure};

#[derive(Clone, Debug)]
pub(crate) struct OfflinePayment {
    at: At,
    /// The part that was not refunded.
    owed: i64,
    /// Whether the bank has paid, once it has answered.
    is_paid: Option<bool>,
}

impl OfflinePayment {
    fn pending_and_lost(&self) -> [i64; 2] {
        match self.is_paid {
            None => [self.owed, 0],
            Some(false) => [0, self.owed],
            Some(true) => [0, 0],
        }
    }
}

impl Bookkeeper {
    /// Notes that the card payment on a receipt was approved without the bank.
    pub fn approve_offline(&mut self, at: &At, receipt: &str, amount: i64) {
        let payment = OfflinePayment {
            at: at.clone(),
            owed: 0,
            is_paid: None,
        };
        self.offline.insert(receipt.to_owned(), payment);
        self.revise_offline(at, receipt, |payment| payment.owed = amount);
    }

    /// Notes the bank's answer about a receipt's offline payment.
    pub fn hear_from_bank(&mut self, at: &At, receipt: &str, is_paid: bool) {
        self.revise_offline(at, receipt, |payment| payment.is_paid = Some(is_paid));
    }

    /// Returns whether the bank's last answer about a receipt's offline payment was no.
    pub fn is_declined(&self, receipt: &str) -> bool {
        self.offline
            .get(receipt)
            .is_some_and(|payment| payment.is_paid == Some(false))
    }

    /// Notes that part of a receipt was refunded to its card.
    pub fn refund_card(&mut self, at: &At, receipt: &str, amount: i64) {
        self.revise_offline(at, receipt, |payment| payment.owed -= amount);
    }

    /// Reports show a loss on the day of its payment, whereas the books show it when it becomes known.
    fn revise_offline(&mut self, at: &At, receipt: &str, change: impl FnOnce(&mut OfflinePayment)) {
        let Some(payment) = self.offline.get_mut(receipt) else {
            return;
        };
        let [was_pending, was_lost] = payment.pending_and_lost();
        change(payment);
        let [pending, lost] = payment.pending_and_lost();

        let paid_at = payment.at.clone();
        let about = About {
            tender: "card".to_owned(),
            ..About::default()
        };
        let amounts = [
            (Figure::Pending, pending - was_pending),
            (Figure::Lost, lost - was_lost),
        ];
        self.note(&paid_at, about, &amounts);
        self.note(
            at,
            About::default(),
            &[(Figure::WrittenOff, lost - was_lost)],
        );
    }
}
