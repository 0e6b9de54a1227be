//! Coupons printed on a receipt for use on a future purchase.
//!
//! The serial number is the receipt number plus 40 secret bits: `THANKS:1-000042-9XW2M4TB`. A lane accepts
//! such a coupon only if that receipt lists it.

use model::{Cart, LocalTime, PresentedCoupon, PrintedCoupon, Reason, Refusal, Totals};
use promotions::{CompiledBook, evaluate};

use crate::pricing::price::{build_basket, build_shopper};
use crate::returns::{history, lookup};
use crate::{Context, Result, context};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// Issues the coupons earned by a paid sale, using the promotions active at `at`.
pub(crate) fn issue(
    receipt: &str,
    cart: &Cart,
    totals: &Totals,
    book: &CompiledBook,
    at: LocalTime,
    ctx: &Context<'_>,
) -> Vec<PrintedCoupon> {
    let mut printed = Vec::new();
    if totals.next_coupons.is_empty() || ctx.in_training {
        return printed;
    }

    let basket = build_basket(cart, totals.total.currency());
    for earned in evaluate(book, &basket, &build_shopper(cart), at.into()).next_coupons {
        let until = earned.valid_days.map(|days| {
            let unix_ms = ctx.now.unix_ms + u64::from(days) * DAY_MS;
            LocalTime { unix_ms, ..ctx.now }.business_day()
        });
        for margin_minor in earned.margins_minor {
            let secret = lookup::secret(&format!("coupon {receipt} {}", printed.len()), ctx);
            printed.push(PrintedCoupon {
                code: earned.code.clone(),
                serial: format!("{receipt}-{secret}"),
                until,
                lines: earned.lines.clone(),
                margin_minor,
            });
        }
    }

    printed
}

/// Returns the number of the receipt that issued a coupon, if the serial number has that format.
pub(crate) fn issuing_receipt(presented: &PresentedCoupon) -> Option<&str> {
    Some(presented.serial.as_ref()?.rsplit_once('-')?.0)
}

/// Refuses to begin payment if a coupon in the sale is no longer valid, because the items that earned it were
/// returned after it was scanned.
pub(crate) fn check_still_earned(cart: &Cart, ctx: &Context<'_>) -> Result {
    for coupon in &cart.terms.coupons {
        if let lapsed @ Err(Refusal::CouponItemsReturned { .. }) = verify(coupon, Some(cart), ctx) {
            return lapsed;
        }
    }
    Ok(())
}

/// Refuses a coupon that was never issued, has expired, or was earned by items that were later returned.
pub(crate) fn verify(
    presented: &PresentedCoupon,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result {
    let coupon = presented.code.clone();
    let found = issuing_receipt(presented).and_then(|receipt| {
        let sold = ctx.live.receipt(receipt)?;
        let mut all = sold.receipt.detail.coupons_printed.iter();
        let printed = all
            .find(|printed| printed.to_presented() == *presented)?
            .clone();
        Some((sold, printed))
    });

    let Some((mut sold, printed)) = found else {
        if ctx.book.is_printed_only_coupon(&coupon) {
            return Err(Refusal::CouponNotIssued { coupon });
        }
        return Ok(());
    };

    if let Some(day) = printed.until.filter(|day| *day < ctx.now.business_day()) {
        return Err(Refusal::CouponOutsideValidity {
            coupon,
            good: Box::new(Reason::ValidUntil(day.to_string())),
        });
    }

    let here =
        cart.and_then(|cart| context::returned_quantities(cart).remove(sold.receipt.id.as_str()));
    for (line, milli) in here.unwrap_or_default() {
        *sold.returned_milli.entry(line).or_default() += milli;
    }

    let lines = sold.receipt.lines.iter().zip(&sold.receipt.totals.lines);
    let lines = lines.filter(|(line, _)| printed.lines.contains(&line.number));
    let refunds =
        lines.filter_map(|(line, total)| history::refund(line, total, &sold.returned_milli));
    if refunds.map(|refund| -refund.net().minor()).sum::<i64>() > printed.margin_minor {
        return Err(Refusal::CouponItemsReturned { coupon });
    }
    Ok(())
}
