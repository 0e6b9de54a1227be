//! Business days.
//!
//! A business day ends at the store's cutoff hour, or earlier if a manager closes it for the store. A lane that
//! knows that a day is closed adds only the count of a drawer that served it.

use catalog::{Permission, Settings};
use model::{
    BusinessDay, CardEvent, CardWriteOff, Cart, CartEvent, DrawerEvent, ErasedBalances, Event,
    LaneDayStatus, LocalTime, Refusal, Register,
};

use crate::{Context, Decider, Decision, Result, StoreQueries};

/// Until this hour, closing the day means the day before, if the lane has not closed that day yet.
const NIGHT_ENDS_AT_HOUR: u8 = 5;
/// After this time, an open sale no longer belongs to a customer who is standing at the register.
const SALE_STALE_AFTER_MS: u64 = 3_600_000;
/// The most earlier days that one command closes. The next close continues with the rest.
const FORGOTTEN_DAYS_MAX: usize = 31;

/// Returns the current business day, which is the day of a sale that starts now.
pub(crate) fn today(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    let day = by_clock(ctx);
    if ctx.queries.is_store_closed(&day) {
        day.next()
    } else {
        day.or_started_early(register.day)
    }
}

/// Posts the loss from an offline card payment to the current business day.
pub fn write_off_card(register: &Register, write_off: &CardWriteOff, ctx: &Context<'_>) -> Event {
    Event::Card(CardEvent::CardWrittenOff {
        write_off: write_off.clone(),
        day: today(register, ctx),
        at: ctx.now,
    })
}

/// Posts the balances of erased customers to the current business day.
pub fn write_off_balances(
    register: &Register,
    balances: ErasedBalances,
    ctx: &Context<'_>,
) -> Event {
    Event::Drawer(DrawerEvent::BalancesWrittenOff {
        balances,
        currency: ctx.currency(),
        day: today(register, ctx),
        at: ctx.now,
    })
}

/// Takes value back from a gift card on the current business day, or gives it back if `minor` is negative.
pub fn reclaim_gift_card(
    register: &Register,
    number: &model::BearerCode,
    minor: i64,
    ctx: &Context<'_>,
) -> Event {
    Event::Card(CardEvent::GiftCardReclaimed {
        number: number.clone(),
        amount: ctx.money(minor),
        day: today(register, ctx),
        at: ctx.now,
    })
}

fn by_clock(ctx: &Context<'_>) -> BusinessDay {
    let hour = ctx.settings().day_starts_at_hour;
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

/// Returns the day that is ending at `now`, given the first and the last day of trading. A store that closes after
/// midnight, or only the next morning, does not close a day that has barely begun.
fn ending_day(
    first: BusinessDay,
    last: BusinessDay,
    now: LocalTime,
    settings: &Settings,
) -> BusinessDay {
    let hour = settings.day_starts_at_hour.max(NIGHT_ENDS_AT_HOUR);
    now.business_day_starting_at(hour).min(last).max(first)
}

fn last_sale_day(register: &Register) -> Option<BusinessDay> {
    register.last_receipt.as_ref().map(|receipt| receipt.day)
}

/// Returns the business day that the drawer serves, which is the day on which it was first used. A drawer that nobody
/// counted moves on with the lane's sales, so that it is counted on the day that is being closed.
fn served_day(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    let Some(first) = register.contents.since else {
        return today(register, ctx);
    };

    let last = last_sale_day(register).unwrap_or(first);
    let day = ending_day(first, last, ctx.now, &ctx.settings());
    day.max(register.day.unwrap_or(day))
}

/// Returns the business day of a movement into or out of the drawer.
pub(crate) fn drawer_day(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    let day = served_day(register, ctx);
    if ctx.queries.is_store_closed(&day) {
        today(register, ctx)
    } else {
        day
    }
}

/// Returns the business day of the drawer's float and count. That can be a closed day, whose cash would otherwise stay
/// in the drawers.
pub(crate) fn count_day(register: &Register, ctx: &Context<'_>) -> BusinessDay {
    let day = served_day(register, ctx);
    if failpoints::is("late-count-takes-next-day") {
        return drawer_day(register, ctx);
    }
    day.max(register.contents.until.unwrap_or(day))
}

/// Returns the trading day that is waiting to be closed, if there is one. The lane's own sales decide, and those of
/// the store if the lane has none that are recent or still unreported.
fn unclosed_day(
    register: &Register,
    now: LocalTime,
    settings: &Settings,
    queries: &dyn StoreQueries,
) -> Option<BusinessDay> {
    let today = now.business_day_starting_at(settings.day_starts_at_hour);
    let last = last_sale_day(register);
    let is_recent = last.is_some_and(|day| day.next() >= today);
    let is_open = last.is_some_and(|day| !queries.is_store_closed(&day));
    let first = match register.first_sale_day {
        Some(first) if is_recent || is_open => Some(first),
        None if is_recent && is_open => last,
        _ => None,
    };

    let traded = first.zip(last).or_else(|| {
        let days = queries.unclosed_days().into_iter();
        let sold = days.filter(|(day, receipts)| *receipts > 0 && *day <= today);
        let sold = Vec::from_iter(sold.map(|(day, _)| day));
        Some((*sold.first()?, *sold.last()?))
    });
    let day = traded.map(|(first, last)| ending_day(first, last, now, settings));
    day.max(register.day)
}

/// Returns the business day that ends if the lane closes its day at `now`.
pub fn day_to_close(
    register: &Register,
    now: LocalTime,
    settings: &Settings,
    queries: &dyn StoreQueries,
) -> BusinessDay {
    let day = unclosed_day(register, now, settings, queries);
    day.unwrap_or_else(|| now.business_day_starting_at(settings.day_starts_at_hour))
}

fn parse_day(text: &str) -> Result<BusinessDay> {
    text.parse().map_err(|_| Refusal::BadDay {
        day: text.to_owned(),
    })
}

impl Decider<'_> {
    /// See [`today`].
    pub fn today(&self) -> BusinessDay {
        today(self.register, self.ctx)
    }

    /// Opens the current business day, or starts the next one before the cutoff.
    pub fn open_day(&self, day: Option<&str>) -> Decision {
        self.require(Permission::OpenDay)?;
        let today = self.today();
        if self.register.day == Some(today) {
            return Err(Refusal::DayOpen { day: today });
        }

        let day = day.map_or(Ok(today), parse_day)?;
        if day != today && day != by_clock(self.ctx).next() {
            return Err(Refusal::DayNotCurrent { day, today });
        }

        Ok(vec![Event::Drawer(DrawerEvent::DayOpened {
            day,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    pub fn close_day(&self) -> Decision {
        self.require(Permission::CloseDay)?;
        let day = day_to_close(self.register, self.now, &self.settings(), self.queries);
        self.register.require_no_sale()?;

        // A drawer that kept a float is in use once it takes money, whether or not anyone confirmed the float.
        let last_count = self.register.last_count.as_ref();
        let has_float = last_count.is_some_and(|count| !count.stays.is_zero());
        if self.register.drawer.is_some() || (has_float && !self.register.contents.is_empty()) {
            return Err(Refusal::DrawerOpen);
        }

        Ok(vec![Event::Drawer(DrawerEvent::DayClosed {
            day,
            unreplicated_receipts: self.live.unreplicated_receipts(),
            by: self.operator.id(),
            at: self.now,
        })])
    }

    /// Closes a business day for the whole store, even if other lanes are unreachable. If none is, also closes the earlier
    /// days that nobody closed. A day cannot be closed before the clock reaches it, so there is always an open day to sell in.
    pub fn close_store(&self, day: Option<&str>) -> Decision {
        self.require(Permission::CloseStore)?;
        self.register.require_no_sale()?;

        let today = by_clock(self.ctx);
        let unclosed = unclosed_day(self.register, self.now, &self.settings(), self.queries);
        let counted = self.register.last_count.as_ref().map(|count| count.day);
        // Closing cannot be undone, so a repeated command is refused instead of ending the day that has just begun.
        let default = unclosed
            .or(last_sale_day(self.register).max(counted))
            .map_or(today, |day| day.min(today));
        let day = day.map_or(Ok(default), parse_day)?;

        if day > today {
            return Err(Refusal::DayNotCurrent { day, today });
        }
        if self.queries.is_store_closed(&day) {
            return Err(Refusal::StoreClosed { day });
        }

        // A missing lane may have closed an earlier day long ago, with sales that this lane has never seen.
        let lanes = self.live.lane_day_statuses(&day);
        let knows_all_closes = lanes
            .iter()
            .all(|lane| lane.status != LaneDayStatus::Missing);

        let unclosed = self.queries.unclosed_days().into_iter().map(|(day, _)| day);
        let forgotten = unclosed
            .filter(|earlier| knows_all_closes && *earlier < day)
            .take(FORGOTTEN_DAYS_MAX);
        let closes = forgotten.chain([day]).map(|day| {
            Event::Drawer(DrawerEvent::StoreClosed {
                lanes: self.live.lane_day_statuses(&day),
                books: self.queries.books_at_close(&day).map(Box::new),
                day,
                unreplicated_receipts: self.live.unreplicated_receipts(),
                by: self.operator.id(),
                at: self.now,
            })
        });
        Ok(closes.collect())
    }
}
