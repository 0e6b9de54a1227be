//! Restrictions on the hours and days when items may be sold. They are checked at scan time and again when
//! payment begins.

use catalog::{Item, ItemFilter, SalesBan};
use jiff::civil::Date;
use model::{Cart, CartPhase, LocalTime, Refusal};

use crate::{Context, Result};

/// How long a customer may take to finish paying if a sales ban starts during payment.
const PAYMENT_GRACE_MS: u64 = 10 * 60 * 1000;

pub(crate) fn check_item(item: &Item, ctx: &Context<'_>) -> Result {
    check_not_banned(
        &item.description,
        |filter| filter.covers(item, ctx.reference),
        ctx,
    )
}

pub(crate) fn check_cart(cart: &Cart, ctx: &Context<'_>) -> Result {
    let began_in_time = matches!(cart.phase, CartPhase::Paying { at, .. } if ctx.now.unix_ms.abs_diff(at.unix_ms) <= PAYMENT_GRACE_MS);
    if began_in_time || ctx.settings().not_sold.is_empty() {
        return Ok(());
    }

    for line in cart
        .live_lines()
        .filter(|line| line.detail.returned.is_none())
    {
        check_not_banned(
            &line.description,
            |filter| line.matches_filter(filter, ctx.reference),
            ctx,
        )?;
        for part in line.kit_components(ctx.reference) {
            check_item(&part, ctx)?;
        }
    }

    Ok(())
}

fn check_not_banned(
    description: &str,
    matches_filter: impl Fn(&ItemFilter) -> bool,
    ctx: &Context<'_>,
) -> Result {
    let bans = &ctx.settings().not_sold;
    if bans
        .iter()
        .any(|ban| matches_filter(&ban.goods) && is_in_force(ban, ctx.now))
    {
        let description = description.to_owned();
        return Err(Refusal::NotSoldNow { description });
    }

    Ok(())
}

fn is_in_force(ban: &SalesBan, now: LocalTime) -> bool {
    let begins_on = |date: Date| {
        let weekday = date.weekday().to_monday_zero_offset().unsigned_abs();
        let weekday = SalesBan::WEEKDAYS[usize::from(weekday)];
        let date = date.to_string();
        ban.days.is_empty()
            || ban
                .days
                .iter()
                .any(|day| day == weekday || date.ends_with(day))
    };

    // Times in hh:mm format can be compared as strings.
    let today = now.to_civil().date();
    let time = &*now.format_time();
    let from = ban.from.as_deref().unwrap_or("00:00");
    let until = ban.until.as_deref().unwrap_or("24:00");
    if from < until {
        return (from..until).contains(&time) && begins_on(today);
    }
    (time >= from && begins_on(today)) || (time < until && today.yesterday().is_ok_and(begins_on))
}
