//! Business days.
//!
//! A business day ends at the store's cutoff hour, or earlier if a manager closes it for the store. A lane that
//! knows that a day is closed adds nothing more to it.

use catalog::{Permission, Settings};
use model::{BusinessDay, Cart, CartEvent, DrawerEvent, Event, LocalTime, Refusal, Register};

use crate::Context;
use crate::context::Decision;
use crate::session::employees::Operator;

/// Until this hour, closing the day means the day before, if the lane has not closed that day yet.
const NIGHT_ENDS_AT_HOUR: u8 = 5;
/// After this time, an open sale no longer belongs to a customer who is standing at the register.
const SALE_STALE_AFTER_MS: u64 = 3_600_000;

/// Returns the current business day, which is the day of a sale that starts now.
pub(crate) fn today(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    let day = by_clock(ctx);
    if ctx.queries.is_store_closed(&day) {
        day.next()
    } else {
        day.or_started_early(register.day)
    }
}

fn by_clock(ctx: &Context<'_>) -> BusinessDay {
    let hour = ctx.reference.settings().day_starts_at_hour;
    ctx.now.business_day_starting_at(hour)
}

/// Whether a sale has been left open for a long time since its prices were determined.
pub(crate) fn is_stale(cart: &Cart, now: LocalTime) -> bool {
    let since = cart.terms.as_of.unwrap_or(cart.opened_at);
    now.unix_ms.saturating_sub(since.unix_ms) > SALE_STALE_AFTER_MS
}

/// Returns the event that moves the open sale to the current day, if its own day has ended. A sale that is in
/// progress at the cutoff stays in its day, unless that day is closed.
pub(crate) fn move_open_sale(register: &Register, ctx: &Context<'_>) -> Option<Event> {
    let cart = register.cart.as_ref()?;
    let day = today(register, ctx);
    let has_ended =
        cart.day < day && (is_stale(cart, ctx.now) || ctx.queries.is_store_closed(&cart.day));
    has_ended.then_some(Event::Cart(CartEvent::DayChanged { cart: cart.id, day }))
}

/// Returns the business day that ends if the lane closes its day at `now`.
///
/// It is one of the days on which the lane has sold since its last Z report, or else the day that was opened. A
/// store that closes after midnight, or only the next morning, therefore does not close a day that has barely
/// begun.
pub fn day_to_close(register: &Register, now: LocalTime, settings: &Settings) -> BusinessDay {
    let hour = settings.day_starts_at_hour;
    let last_sale_day = register.last_receipt.as_ref().map(|receipt| receipt.day);
    let sold = register
        .first_sale_day
        .zip(last_sale_day)
        .map(|(first, last)| {
            let day = now.business_day_starting_at(hour.max(NIGHT_ENDS_AT_HOUR));
            day.max(first).min(last)
        });

    let known = sold.max(register.day);
    known.unwrap_or_else(|| now.business_day_starting_at(hour))
}

fn parse_day(text: &str) -> Result<BusinessDay, Refusal> {
    text.parse().map_err(|_| Refusal::BadDay {
        day: text.to_owned(),
    })
}

/// Opens the current business day, or starts the next one before the cutoff.
pub(crate) fn open_day(
    register: &Register,
    operator: &Operator<'_>,
    day: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::OpenDay, ctx)?;
    let today = today(register, ctx);
    if register.day == Some(today) {
        return Err(Refusal::DayOpen { day: today });
    }

    let day = day.map_or(Ok(today), parse_day)?;
    if day != today && day != by_clock(ctx).next() {
        return Err(Refusal::DayNotCurrent { day, today });
    }

    Ok(vec![Event::Drawer(DrawerEvent::DayOpened {
        day,
        by: operator.id(),
        at: ctx.now,
    })])
}

pub(crate) fn close_day(
    register: &Register,
    operator: &Operator<'_>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::CloseDay, ctx)?;
    let day = day_to_close(register, ctx.now, &ctx.reference.settings());
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    if register.drawer.is_some() {
        return Err(Refusal::DrawerOpen);
    }

    Ok(vec![Event::Drawer(DrawerEvent::DayClosed {
        day,
        unreplicated_receipts: ctx.queries.unreplicated_receipts(),
        by: operator.id(),
        at: ctx.now,
    })])
}

/// Closes a business day for the whole store. The other lanes do not have to be reachable. A day cannot be
/// closed before the clock reaches it, so there is always an open day to sell in.
pub(crate) fn close_store(
    register: &Register,
    operator: &Operator<'_>,
    day: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::CloseStore, ctx)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }

    let today = by_clock(ctx);
    // Closing cannot be undone, so a store that closes after midnight must not end the day that has just begun.
    let hour = ctx.reference.settings().day_starts_at_hour;
    let earliest = (ctx.now).business_day_starting_at(hour.max(NIGHT_ENDS_AT_HOUR));
    let last_sale_day = register.last_receipt.as_ref().map(|receipt| receipt.day);
    let sold = register.first_sale_day.or(last_sale_day);
    let default = sold.map_or(today, |day| day.max(earliest).min(today));
    let day = day.map_or(Ok(default), parse_day)?;

    if day > today {
        return Err(Refusal::DayNotCurrent { day, today });
    }
    if ctx.queries.is_store_closed(&day) {
        return Err(Refusal::StoreClosed { day });
    }

    Ok(vec![Event::Drawer(DrawerEvent::StoreClosed {
        lanes: ctx.queries.lane_day_statuses(&day),
        books: ctx.queries.books_at_close(&day).map(Box::new),
        day,
        unreplicated_receipts: ctx.queries.unreplicated_receipts(),
        by: operator.id(),
        at: ctx.now,
    })])
}
