//! Confirmation of an uncertain date. While a lane's clock may be wrong, it refuses to start anything tied to
//! a business day until someone confirms the date. An open sale already has its day and can be finished.

use catalog::Permission;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use model::{DrawerEvent, Event, LocalTime, Refusal, SaleEvent, SessionEvent};

use crate::session::employees::Operator;
use crate::{Context, Decision, Result};

/// How far a cashier may set the clock back when confirming an uncertain date.
const BEHIND_MS_MAX: u64 = 15 * 60_000;
/// How far a cashier may set the clock forward when confirming an uncertain date. A larger jump is more
/// likely to be a typo than the result of a long store closure.
const AHEAD_MS_MAX: u64 = 300 * 86_400_000;

pub(crate) fn check_date_certain(events: &[Event], ctx: &Context<'_>) -> Result {
    let is_dated = |event: &Event| {
        matches!(
            event,
            Event::Sale(SaleEvent::CartOpened { .. } | SaleEvent::Resumed { .. })
                | Event::Drawer(
                    DrawerEvent::DayOpened { .. }
                        | DrawerEvent::StoreClosed { .. }
                        | DrawerEvent::DrawerOpened { .. }
                        | DrawerEvent::CashMoved { .. }
                        | DrawerEvent::SafeCounted { .. }
                )
        )
    };

    if !events.iter().any(is_dated) || !ctx.live.is_date_uncertain() {
        return Ok(());
    }

    let day = ctx.now.business_day();
    let time = ctx.now.format_time();
    let Some(unix_ms) = ctx.live.disputed_time_ms() else {
        return Err(Refusal::DateUncertain { day, time });
    };

    let other = LocalTime { unix_ms, ..ctx.now };
    Err(Refusal::DateDisputed {
        day,
        time,
        other_day: other.business_day(),
        other_time: other.format_time(),
    })
}

/// Confirms the date. While the lane's date is uncertain, any cashier may enter a plausible date. All other
/// changes require permission to set the clock.
pub(crate) fn confirm_date(
    operator: &Operator<'_>,
    day: &str,
    time: &str,
    ctx: &Context<'_>,
) -> Decision {
    let at = parse_local_time(day, time, ctx.now.offset_minutes).ok_or(Refusal::BadDate)?;
    let now_ms = ctx.now.unix_ms;
    let likely = now_ms.saturating_sub(BEHIND_MS_MAX)..now_ms.saturating_add(AHEAD_MS_MAX);
    if !ctx.live.is_date_uncertain() || !likely.contains(&at.unix_ms) {
        operator.require(Permission::SetClock, ctx)?;
    }

    Ok(vec![Event::Session(SessionEvent::DateConfirmed {
        was: ctx.now,
        by: operator.id(),
        at,
    })])
}

fn parse_local_time(day: &str, time: &str, offset_minutes: i32) -> Option<LocalTime> {
    let civil = DateTime::strptime("%Y-%m-%d %H:%M", format!("{day} {}", time.trim())).ok()?;
    let moment = Offset::from_seconds(offset_minutes * 60)
        .ok()?
        .to_timestamp(civil)
        .ok()?;
    let unix_ms = u64::try_from(moment.as_millisecond()).ok()?;
    (unix_ms >= LocalTime::EARLIEST_MS).then_some(LocalTime {
        unix_ms,
        offset_minutes,
    })
}
