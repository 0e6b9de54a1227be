//! Coupons for next time, printed on a receipt.
//!
//! The serial number is the receipt's number and 40 secret bits: `THANKS:1-000042-9XW2M4TB`. A lane accepts one
//! only if it finds it on that receipt.

use promotions::{CompiledBook, evaluate};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::price::{basket_of, shopper_of};
use crate::{
    Cart, Context, HandedCoupon, LocalTime, Reason, Refusal, Totals, history, receipt_code,
};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// A coupon that a receipt issued.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PrintedCoupon {
    pub code: String,
    pub serial: String,
    /// The last day on which it is valid, such as `2026-05-15`.
    pub until: Option<String>,
    /// The lines that earned it. It lapses once more than `margin_minor` of them is refunded.
    pub lines: Vec<u32>,
    pub margin_minor: i64,
}

impl PrintedCoupon {
    pub fn handed(&self) -> HandedCoupon {
        HandedCoupon {
            code: self.code.clone(),
            serial: Some(self.serial.clone()),
            asks: None,
        }
    }
}

/// The coupons of a paid sale, whose promotions are those of the moment `at`.
pub(crate) fn issue(
    receipt: &str,
    (cart, totals): (&Cart, &Totals),
    (book, at): (&CompiledBook, LocalTime),
    ctx: &Context<'_>,
) -> Vec<PrintedCoupon> {
    let mut printed = Vec::new();
    if totals.next_coupons.is_empty() || ctx.in_training {
        return printed;
    }
    let basket = basket_of(cart, totals.total.currency());
    for earned in evaluate(book, &basket, &shopper_of(cart), at.into()).next_coupons {
        let until = earned.valid_days.map(|days| {
            let unix_ms = ctx.now.unix_ms + u64::from(days) * DAY_MS;
            LocalTime { unix_ms, ..ctx.now }.business_day().0
        });
        for margin_minor in earned.margins_minor {
            let secret = receipt_code::secret(&format!("coupon {receipt} {}", printed.len()), ctx);
            printed.push(PrintedCoupon {
                code: earned.code.clone(),
                serial: format!("{receipt}-{secret}"),
                until: until.clone(),
                lines: earned.lines.clone(),
                margin_minor,
            });
        }
    }
    printed
}

/// The receipt that printed a coupon, if its serial number looks like that of one.
pub(crate) fn receipt_of(handed: &HandedCoupon) -> Option<&str> {
    Some(handed.serial.as_ref()?.rsplit_once('-')?.0)
}

/// Refuses to begin a payment if the goods that earned one of its coupons have come back since it was scanned.
pub(crate) fn still_earned(cart: &Cart, ctx: &Context<'_>) -> Result<(), Refusal> {
    let refusals = cart
        .terms
        .coupons
        .iter()
        .filter_map(|coupon| verify(coupon, Some(cart), ctx).err());
    let mut lapsed =
        refusals.filter(|refusal| matches!(refusal, Refusal::CouponGoodsReturned { .. }));
    lapsed.next().map_or(Ok(()), Err)
}

/// Refuses a coupon that was never printed, has expired, or was earned by goods that were returned.
pub(crate) fn verify(
    handed: &HandedCoupon,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let coupon = handed.code.clone();
    let found = receipt_of(handed).and_then(|receipt| {
        let sold = ctx.queries.receipt(receipt)?;
        let mut all = sold.receipt.detail.coupons_printed.iter();
        let printed = all.find(|printed| printed.handed() == *handed)?.clone();
        Some((sold, printed))
    });
    let Some((mut sold, printed)) = found else {
        if ctx.book.prints_coupon(&coupon) {
            return Err(Refusal::CouponNotIssued { coupon });
        }
        return Ok(());
    };
    // ISO dates sort as text.
    if let Some(day) = printed.until.filter(|day| *day < ctx.now.business_day().0) {
        return Err(Refusal::CouponNotNow {
            coupon,
            good: Box::new(Reason::GoodUntil(day)),
        });
    }
    let here = cart.and_then(|cart| history::returns_in(cart).remove(sold.receipt.id.as_str()));
    for (line, milli) in here.unwrap_or_default() {
        *sold.returned_milli.entry(line).or_default() += milli;
    }
    let lines = sold.receipt.lines.iter().zip(&sold.receipt.totals.lines);
    let lines = lines.filter(|(line, _)| printed.lines.contains(&line.number));
    let refunds =
        lines.filter_map(|(line, total)| history::refund(line, total, &sold.returned_milli));
    if refunds.map(|refund| -refund.net().minor()).sum::<i64>() > printed.margin_minor {
        return Err(Refusal::CouponGoodsReturned { coupon });
    }
    Ok(())
}
