//! Converts a receipt into account entries: what the customer handed over, received or was refunded.

use std::collections::{BTreeMap, BTreeSet};

use catalog::CustomerId;
use itertools::Itertools;
use model::{Line, LineTotal, Receipt, Tender};

use super::{Change, Inner, ObservedResponse, TrackedResource};
use crate::checks::EarnedPoints;
use crate::fixtures::{COUPON_CODE, LimitedOffer, limited_offers, tax_rate_millionths};

/// Data from past receipts that is needed to process later returns.
#[derive(Default)]
pub struct ReceiptHistory {
    /// The number and time of each receipt. A clone and its original use the same numbers.
    receipts: BTreeSet<(String, u64)>,
    /// Keyed by receipt id and promotion.
    offers: BTreeMap<(String, &'static str), KeptOffer>,
}

/// The part of a receipt's use of a limited offer that has not been returned.
struct KeptOffer {
    customer: Option<CustomerId>,
    redemptions: i64,
    /// The units that come back before any discounted one does.
    full_price_units: i64,
}

impl KeptOffer {
    /// Takes units back, and returns the number of redemptions that this releases.
    fn take_back(&mut self, units: i64) -> i64 {
        let full_price = self.full_price_units.min(units);
        self.full_price_units -= full_price;

        let released = self.redemptions.min(units - full_price);
        self.redemptions -= released;
        released
    }
}

impl ReceiptHistory {
    pub fn contains(&self, receipt: &Receipt) -> bool {
        self.receipts.contains(&Self::key(receipt))
    }

    fn key(receipt: &Receipt) -> (String, u64) {
        (receipt.id.to_string(), receipt.priced_at.unix_ms)
    }
}

/// The refund for a return line, in cents.
fn refund_minor(line: &Line, total: &LineTotal) -> i64 {
    let is_included = tax_rate_millionths(&line.item.0).1;
    let tax = if is_included { 0 } else { total.tax.minor() };
    let paid = total.extended.minor() - total.discount.minor() + total.deposit.minor() + tax;
    paid.abs()
}

/// Returns the resource and amount of a tender. The amount is positive for a payment and negative for a
/// refund.
fn spent(tender: &Tender) -> Option<(TrackedResource, i64)> {
    Some(match tender {
        Tender::GiftCard { number, amount, .. } => (
            TrackedResource::GiftCard(number.expose().to_owned()),
            amount.minor(),
        ),
        Tender::StoreCredit { number, amount } => (
            TrackedResource::StoreCredit(number.expose().to_owned()),
            amount.minor(),
        ),
        Tender::Points {
            customer, points, ..
        } => (TrackedResource::Points(customer.clone()), *points),
        Tender::Voucher { number, .. } => (TrackedResource::Voucher(number.expose().to_owned()), 1),
        Tender::Account { customer, amount } => {
            (TrackedResource::OnAccount(customer.clone()), amount.minor())
        }
        _ => return None,
    })
}

/// Returns the resources that a receipt spends. An exception about the receipt may refer only to these
/// resources.
pub fn spent_resources(receipt: &Receipt) -> Vec<TrackedResource> {
    let tenders = receipt.tenders.iter().filter_map(spent);
    let spent = tenders
        .filter(|(_, units)| *units > 0)
        .map(|(resource, _)| resource);
    // Include sold lines too. If the store applies duplicate returns before the original sale, it raises the
    // exception on the sale.
    let lines = receipt
        .lines
        .iter()
        .map(|line| match line.receipted_return() {
            Some((of, number, _)) => TrackedResource::Line((of.to_string(), number)),
            None => TrackedResource::Line((receipt.id.to_string(), line.number)),
        });
    let offers = limited_offers()
        .iter()
        .filter(|limit| redemptions(limit.promotion, receipt).1 > 0)
        .map(|limit| offer_for(limit, &receipt.customer));
    spent
        .chain(coupons(receipt))
        .chain(offers)
        .chain(lines)
        .collect()
}

/// Returns the single-use coupons redeemed on a receipt.
fn coupons(receipt: &Receipt) -> impl Iterator<Item = TrackedResource> {
    receipt
        .detail
        .coupons_used
        .iter()
        .filter_map(|coupon| Some(TrackedResource::Coupon(coupon.single_use_id()?)))
}

fn offer_for(limit: &LimitedOffer, customer: &Option<CustomerId>) -> TrackedResource {
    let customer = if limit.is_store_wide {
        None
    } else {
        customer.clone()
    };
    TrackedResource::Offer(limit.promotion, customer)
}

/// Returns a promotion's total discount on a receipt and its number of redemptions.
fn redemptions(promotion: &str, receipt: &Receipt) -> (i64, i64) {
    let parts = receipt
        .totals
        .promotions
        .iter()
        .filter(|part| part.promotion == promotion);
    parts.fold((0, 0), |(minor, times), part| {
        (minor + part.amount.minor(), times + i64::from(part.times))
    })
}

/// Returns the pieces on the line that a promotion applied to. Of several lines, it is unknown which had how many
/// redemptions.
fn pieces_on_only_line(promotion: &str, receipt: &Receipt) -> Option<i64> {
    let has_promotion =
        |total: &LineTotal| total.promotions.iter().any(|it| it.promotion == promotion);
    let lines = receipt
        .sold_lines()
        .filter(|(_, total)| has_promotion(total));
    let (line, _) = lines.exactly_one().ok()?;
    Some(line.quantity.milli() / 1000)
}

impl Inner {
    pub fn record_receipt(&mut self, receipt: &Receipt, response: Option<&ObservedResponse>) {
        self.history.receipts.insert(ReceiptHistory::key(receipt));
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            match line.receipted_return() {
                Some((of, number, _)) => {
                    self.record_return((of, number), line, total, receipt, response)
                }
                None => self.record_sale(line, receipt, response),
            }
        }
        for tender in &receipt.tenders {
            if let (Some(card), Some(void)) = (
                tender.card(),
                receipt
                    .detail
                    .voids
                    .as_ref()
                    .filter(|_| receipt.voids_duplicate()),
            ) {
                self.charges
                    .record_duplicate_void(&card.approval.transaction.id, &void.receipt);
            } else if let Tender::Card { amount, card } = tender {
                let transaction = &card.approval.transaction.id;
                self.charges
                    .record_receipt(transaction, amount.minor(), &receipt.id);
                if tender.is_approved_offline() {
                    self.charges.record_offline_payment(card, &receipt.id);
                }
            }
            if let Some((resource, units)) = spent(tender) {
                let minor = tender.amount().minor();
                let change = if units > 0 {
                    Change::PaidOut { units, minor }
                } else {
                    Change::Added(-units)
                };
                // Date the payout from when the points were tendered, because that is when they are spent. A
                // return after that moment may reverse points that are already gone.
                let handed = if matches!(resource, TrackedResource::Points(_)) && units > 0 {
                    self.points_tendered.get(&receipt.cart).cloned()
                } else {
                    None
                };
                let response = response.map(|response| handed.as_ref().unwrap_or(response));
                self.add(resource, change, &receipt.id, response);
            }
        }
        if let Some(earned) = EarnedPoints::from_receipt(receipt) {
            let points = TrackedResource::Points(earned.customer);
            self.add(points, Change::Added(earned.points), &receipt.id, response);
        }
        for (customer, points) in &receipt.detail.points_lost {
            let resource = TrackedResource::Points(customer.clone());
            self.add(resource, Change::Forfeited(*points), &receipt.id, response);
        }
        for coupon in coupons(receipt) {
            let (minor, _) = redemptions(COUPON_CODE, receipt);
            let change = Change::PaidOut { units: 1, minor };
            self.add(coupon, change, &receipt.id, response);
        }
        self.record_offers(receipt, response);
    }

    fn record_sale(&mut self, line: &Line, receipt: &Receipt, response: Option<&ObservedResponse>) {
        let price = line.unit_price.minor();
        let (resource, units) = match (&line.detail.gift_card, &line.detail.account) {
            (Some(number), _) => (TrackedResource::GiftCard(number.expose().to_owned()), price),
            (None, Some(customer)) => (TrackedResource::OnAccount(customer.clone()), price),
            (None, None) => {
                let of = (receipt.id.to_string(), line.number);
                (TrackedResource::Line(of), line.quantity.milli())
            }
        };
        self.add(resource, Change::Added(units), &receipt.id, response);
    }

    /// Records a return. This pays out the refund and releases the items' redemptions of limited offers.
    fn record_return(
        &mut self,
        (of, number): (&str, u32),
        line: &Line,
        total: &LineTotal,
        receipt: &Receipt,
        response: Option<&ObservedResponse>,
    ) {
        let units = line.quantity.milli();
        let minor = refund_minor(line, total);
        let sold = TrackedResource::Line((of.to_owned(), number));
        self.add(
            sold,
            Change::PaidOut { units, minor },
            &receipt.id,
            response,
        );
        for limit in limited_offers() {
            let mut parts = total.promotions.iter();
            let offer = (of.to_owned(), limit.promotion);
            let kept = self.history.offers.get_mut(&offer);
            if let Some(kept) = kept
                && parts.any(|part| part.promotion == limit.promotion)
            {
                let back = kept.take_back((units + 999) / 1000);
                let resource = offer_for(limit, &kept.customer);
                self.add(resource, Change::Added(back), &receipt.id, response);
            }
        }
    }

    /// Records a receipt's redemptions of limited offers.
    fn record_offers(&mut self, receipt: &Receipt, response: Option<&ObservedResponse>) {
        for limit in limited_offers() {
            let (minor, units) = redemptions(limit.promotion, receipt);
            let customer = receipt.customer.clone();
            // A per-customer limit does not apply to anonymous customers.
            if units == 0 || (customer.is_none() && !limit.is_store_wide) {
                continue;
            }

            let full_price_units = match pieces_on_only_line(limit.promotion, receipt) {
                Some(pieces) if self.returns_full_price_first => pieces - units,
                _ => 0,
            };
            let kept = KeptOffer {
                customer: customer.clone(),
                redemptions: units,
                full_price_units,
            };
            let key = (receipt.id.to_string(), limit.promotion);
            self.history.offers.insert(key, kept);

            let resource = offer_for(limit, &customer);
            self.add(
                resource,
                Change::PaidOut { units, minor },
                &receipt.id,
                response,
            );
        }
    }
}
