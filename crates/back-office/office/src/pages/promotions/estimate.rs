//! Estimates what a promotion would have cost, by repricing last month's receipts with and without it.

use std::time::{Duration, Instant};

use maud::{Html, html};
use promotions::{BasketReplay, CompiledBook, Promotion, PromotionFile};

use crate::pages::receipts::load_receipts;
use crate::pages::reports::period::DaySpan;
use crate::widgets::Tint;
use crate::{Cx, OfficeError, OfficeResult, t};

const RECEIPTS_MAX: usize = 3000;
const PRICING_TIME_MAX: Duration = Duration::from_secs(3);

/// Renders the estimate for the promotion `id` of a valid file.
pub(super) fn card(cx: &Cx, mut with: PromotionFile, id: &str) -> OfficeResult<Html> {
    let mut without = with.clone();
    without.promotions.retain(|it| it.id.0 != id);
    let tried = with.promotions.iter_mut().find(|it| it.id.0 == id);
    let is_upper_bound = tried.is_some_and(open_to_the_past);

    let compile = |file| {
        CompiledBook::compile(file, cx.currency()).map_err(|it| OfficeError::invalid(&it[0]))
    };
    let books = (compile(&with)?, compile(&without)?);
    let mut with = BasketReplay::new(&books.0, &with);
    let mut without = BasketReplay::new(&books.1, &without);

    let month = DaySpan::ending(cx.site.today, 30)
        .filter(cx)
        .in_currency(cx.currency());
    let (receipts, mut is_sample) = load_receipts(
        cx,
        month.first,
        month.last,
        RECEIPTS_MAX,
        Cx::journal_sample,
    )?;

    let started = Instant::now();
    let mut seen = 0_u64;
    let oldest_first = receipts.iter().rev();
    for receipt in oldest_first.filter(|it| it.change.currency() == cx.currency()) {
        if started.elapsed() > PRICING_TIME_MAX {
            is_sample = true;
            break;
        }
        seen += 1;
        if receipt.detail.voided_by.is_none() {
            let (basket, shopper) = sale::past_basket(receipt);
            with.price(basket.clone(), shopper.clone(), receipt.priced_at.into());
            without.price(basket, shopper, receipt.priced_at.into());
        }
    }

    let all = if is_sample {
        let total = cx.report(|db| reports::sales_total(db, &month, cx.currency()))?;
        total.receipts.max(seen)
    } else {
        seen
    };

    // Only a sample may have been priced, so its figures are scaled to all receipts.
    debug_assert!(seen <= all, "a sample is only ever scaled up");
    let scale = |part: i64| {
        i64::try_from(i128::from(part) * i128::from(all) / i128::from(seen.max(1)))
            .unwrap_or(i64::MAX)
    };
    let money = |minor| cx.money(cx.amount(scale(minor)));
    let stats = with.stats.remove(&id.into()).unwrap_or_default();

    let body = html! {
        .figures #estimate tabindex="-1" autofocus {
            (cx.figure("promotions-extra-cost", money(with.totals.discount_minor - without.totals.discount_minor), ""))
            (cx.figure("promotions-receipts", cx.number(scale(stats.baskets.cast_signed())), ""))
            (cx.figure("promotions-sales", money(stats.revenue_minor), ""))
        }
        .pad.stack {
            p.soft { (t!(cx, "promotions-estimate-basis", count = seen)) }
            @if is_sample { (cx.notice(Tint::Info, t!(cx, "promotions-sampled", all = cx.number(all)))) }
            @if is_upper_bound { (cx.notice(Tint::Info, "promotions-upper-bound")) }
            (cx.missing_notices(month.first, month.last)?)
        }
    };
    Ok(cx.card("promotions-estimate", body))
}

/// Removes a promotion's dates, and the conditions that past receipts cannot show. Returns whether it had any
/// such condition.
fn open_to_the_past(promotion: &mut Promotion) -> bool {
    let when = &mut promotion.when;
    let audience = &mut promotion.audience;
    when.from = None;
    when.until = None;
    let is_restricted = promotion.coupon.is_some()
        || !(audience.tiers.is_empty() && audience.contracts.is_empty() && when.windows.is_empty())
        || when.every_days.is_some();
    promotion.coupon = None;
    promotion.printed_only = false;
    when.every_days = None;
    when.windows.clear();
    audience.tiers.clear();
    audience.contracts.clear();
    is_restricted
}
