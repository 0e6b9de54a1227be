//! Redemption counts for limited promotions. Counts are kept per store, per customer and per business day,
//! and are reduced by returns.
//!
//! A promotion is counted only if the receipt's terms show that the lane had a reservation for it. The counts
//! therefore depend only on the log, not on how a release interprets the promotion file. A customer's
//! purchase history counts all promotions, limited or not.
//!
//! A return releases the redemptions of the discounted units that it refunded. A redemption that covers several
//! units is released once that many are back. The released redemptions are deducted from the counts for the
//! original sale's customer and day, no matter who returns the items or when.

use std::collections::BTreeMap;

use catalog::CustomerId;
use model::{BusinessDay, Line, LineTotal, Receipt};

use crate::log::apply::Rules;
use crate::{ReceiptRecord, RedemptionRecord, Result, Table};

/// The number of recent business days for which per-day redemption counts are retained.
pub const REDEMPTION_DAYS_KEPT: usize = 8;

/// Returns the key for a promotion's redemption count, either store-wide or for one customer. A zero byte is
/// a safe separator, because promotion ids never contain one.
pub(crate) fn redemption_key(promotion: &str, customer: Option<&CustomerId>) -> Vec<u8> {
    match customer {
        None => promotion.as_bytes().to_vec(),
        Some(customer) => [promotion.as_bytes(), &[0], customer.0.as_bytes()].concat(),
    }
}

impl RedemptionRecord {
    /// Adds redemptions on `day`. A day older than the retained days counts only toward the overall total.
    fn add(&mut self, day: &BusinessDay, times: u64) {
        self.times = self.times.saturating_add(times);
        let on_day = self.days.entry(*day).or_default();
        *on_day = on_day.saturating_add(times);
        while self.days.len() > REDEMPTION_DAYS_KEPT {
            self.days.pop_first();
        }
    }

    /// Adds the redemptions of a merged customer.
    pub(crate) fn merge(&mut self, other: RedemptionRecord) {
        let on_days = other.days.values().copied().fold(0, u64::saturating_add);
        self.times = self
            .times
            .saturating_add(other.times.saturating_sub(on_days));
        for (day, times) in other.days {
            self.add(&day, times);
        }
    }

    fn subtract(&mut self, day: &BusinessDay, times: u64) {
        self.times = self.times.saturating_sub(times);
        if let Some(on_day) = self.days.get_mut(day) {
            *on_day = on_day.saturating_sub(times);
        }
    }
}

impl Rules<'_> {
    pub fn count_redemptions(&mut self, receipt: &Receipt) -> Result<()> {
        let times = receipt.totals.redemptions();
        let times = times.map(|(promotion, times)| (promotion, u64::from(times)));
        self.update_redemptions(receipt, times.collect(), RedemptionRecord::add)
    }

    /// Reverses the effect that returned items had on purchase history and redemptions. `before` and
    /// `after` are the original receipt's record before and after the return.
    pub fn reverse_benefits(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<()> {
        self.reverse_history(receipt, before, after)?;
        self.release_returned(receipt, before, after)
    }

    /// Releases the redemptions that were returned between two states of a receipt's record.
    pub fn release_returned(
        &mut self,
        receipt: &Receipt,
        before: &ReceiptRecord,
        after: &ReceiptRecord,
    ) -> Result<()> {
        let mut more = released_redemptions(receipt, after);
        for (promotion, times) in released_redemptions(receipt, before) {
            let sum = more.entry(promotion).or_default();
            *sum = sum.saturating_sub(times);
        }

        more.retain(|_, times| *times > 0);

        if let Some(customer) = self.receipt_customer(receipt)?
            && !more.is_empty()
        {
            let mut history = self.view().history(&customer)?;
            for (promotion, times) in &more {
                if let Some(given) = history.redemptions.get_mut(*promotion) {
                    let times = u32::try_from(*times).unwrap_or(u32::MAX);
                    *given = given.saturating_sub(times);
                }
            }
            self.put_purchase_history(&customer, &history)?;
        }

        self.update_redemptions(receipt, more, RedemptionRecord::subtract)
    }

    /// Updates the redemption counts for a receipt. Only promotions for which the lane had a reservation are
    /// counted.
    fn update_redemptions(
        &mut self,
        receipt: &Receipt,
        times: BTreeMap<&str, u64>,
        change: fn(&mut RedemptionRecord, &BusinessDay, u64),
    ) -> Result<()> {
        let reservations = &receipt.detail.terms.remaining_uses;
        let counted = times
            .into_iter()
            .filter(|(id, _)| reservations.contains_key(*id));
        let customer = self.receipt_customer(receipt)?;

        for (promotion, times) in counted {
            let customer = customer.as_ref().map(Some);
            for customer in [None].into_iter().chain(customer) {
                let key = redemption_key(promotion, customer);
                let mut record = self.row_or_default(Table::Redemptions, &key)?;
                change(&mut record, &receipt.day, times);
                self.put_row(Table::Redemptions, &key, &record)?;
            }
        }
        Ok(())
    }
}

/// Returns how many redemptions of each promotion the returns in `record` have released.
fn released_redemptions<'r>(
    receipt: &'r Receipt,
    record: &ReceiptRecord,
) -> BTreeMap<&'r str, u64> {
    let mut freed = BTreeMap::new();
    for (promotion, given) in receipt.totals.redemptions() {
        let mut sold = 0_i128;
        let mut back = 0_i128;

        // A promotion that awards a gift instead of a discount is treated as applying to all merchandise on
        // the receipt.
        let is_gift = receipt.totals.gifts.contains_key(promotion);
        for (line, total) in receipt.sold_lines() {
            let is_discounted = total
                .promotions
                .iter()
                .any(|part| part.promotion == promotion);
            if is_discounted || (is_gift && !line.is_non_merchandise()) {
                let units = RedeemedUnits::of_line(promotion, line, total, record);
                sold += units.sold_milli;
                back += units.returned_milli;
            }
        }
        debug_assert!(back <= sold, "a unit is released only once");

        if sold > 0 && back > 0 {
            let times = i128::from(given) * back / sold;
            let times = u64::try_from(times).expect("at most the number of redemptions");
            freed.insert(promotion, times);
        }
    }
    freed
}

/// The units of one line that a promotion applied to, in thousandths. A weighed line is one unit.
#[derive(Default)]
struct RedeemedUnits {
    sold_milli: i128,
    returned_milli: i128,
}

impl RedeemedUnits {
    fn of_line(promotion: &str, line: &Line, total: &LineTotal, record: &ReceiptRecord) -> Self {
        let mut redeemed = RedeemedUnits::default();

        let taken = record.taken.line(line.number);
        for (index, units) in total.units.iter().enumerate() {
            if units.offers.iter().any(|offer| offer.0 == promotion) {
                let count = i128::from(units.count);
                let returned = taken.and_then(|taken| taken.units.get(index)).copied();
                redeemed.sold_milli += 1000 * count;
                redeemed.returned_milli += 1000 * i128::from(returned.unwrap_or(0)).clamp(0, count);
            }
        }

        // If the receipt singles out no units, they all share the promotion equally.
        let whole = i128::from(line.quantity.milli());
        if redeemed.sold_milli == 0 && whole > 0 {
            let returned = record.returned_milli.get(&line.number).copied();
            let returned = i128::from(returned.unwrap_or(0)).clamp(0, whole);
            redeemed.sold_milli = 1000 * i128::from(line.quantity.pieces().unwrap_or(1));
            redeemed.returned_milli = redeemed.sold_milli * returned / whole;
        }
        redeemed
    }
}
