//! Balances and single-use codes that a receipt changes.

use money::Money;

use crate::{BearerCode, PresentedCoupon, Receipt, Tender};

/// A prefix that no store credit number starts with.
const GIFT_CARD_PREFIX: &str = "gift:";

/// Returns the key of a gift card's balance. See [`crate::StoreQueries::credit_minor`].
pub fn gift_card_key(number: &BearerCode) -> String {
    format!("{GIFT_CARD_PREFIX}{}", number.expose())
}

/// Returns the card number in a key created by [`gift_card_key`], or `None` for any other key.
pub fn gift_card_of(key: &str) -> Option<&str> {
    key.strip_prefix(GIFT_CARD_PREFIX)
}

impl Receipt {
    /// Returns the changes to store credit and gift card balances in minor units, keyed by store credit
    /// number or gift card key.
    pub fn credit_changes(&self) -> Vec<(String, i64)> {
        // Saturate, because a corrupt receipt can hold any amount and must not block other receipts.
        let negate = |amount: &Money| amount.minor().saturating_neg();
        let tenders = self.tenders.iter().filter_map(|tender| match tender {
            Tender::StoreCredit { number, amount } => {
                Some((number.expose().to_owned(), negate(amount)))
            }
            Tender::GiftCard { number, amount, .. } => {
                Some((gift_card_key(number), negate(amount)))
            }
            _ => None,
        });
        let lines = self.lines.iter().filter_map(|line| {
            let number = line.detail.gift_card.as_ref()?;
            Some((gift_card_key(number), line.loaded_minor()))
        });
        lines.chain(tenders).collect()
    }
}

/// A prefix that no coupon id starts with, because each has a code before its serial number.
const VOUCHER_PREFIX: &str = ":voucher:";

/// Returns the key under which a used voucher is recorded among single-use coupons. See
/// [`crate::StoreQueries::coupon_used`].
pub fn voucher_key(number: &BearerCode) -> String {
    format!("{VOUCHER_PREFIX}{}", number.expose())
}

/// Returns the voucher number in a key created by [`voucher_key`], or `None` for a coupon's key.
pub fn voucher_of(key: &str) -> Option<&str> {
    key.strip_prefix(VOUCHER_PREFIX)
}

impl Receipt {
    /// Returns the ids of the single-use coupons and vouchers that this receipt used up. Vouchers are
    /// identified by [`voucher_key`].
    pub fn single_use_ids(&self) -> impl Iterator<Item = String> {
        let revoked = self.detail.voids.iter().flat_map(|of| &of.coupons);
        let coupons = self.detail.coupons_used.iter().chain(revoked);
        let vouchers = self.tenders.iter().filter_map(|tender| match tender {
            // A negative amount is a refund.
            Tender::Voucher { number, amount, .. } if !amount.is_negative() => {
                Some(voucher_key(number))
            }
            _ => None,
        });
        coupons
            .filter_map(PresentedCoupon::single_use_id)
            .chain(vouchers)
    }
}
