//! The rules for a store that continues from an old copy of its state, such as a backup.
//!
//! A new lane replaces all earlier ones. Their journals are still applied whenever they turn up. Until a manager
//! settles the exception that reports the restore, anything that those lanes could have spent is *in doubt*.

use i18n::exception;
use model::{
    LaneId, LimitedResource, LocalTime, Posting, TICKET_PREFIX, gift_card_key, points_key,
};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::LANE_COUNT_KEY;
use crate::{
    Departure, DepartureReason, ExceptionKind, Head, LaneRecord, Result, Settlement, StoreView,
    Table,
};

const DOUBT_KEY: &[u8] = b"restore";

/// The start of a restored store's first epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restoration {
    pub founder: LaneRecord,
    /// The next lane to join gets the number after this one.
    pub lane_count: u32,
    /// The lanes that joined after the copy was made, as far as they are known.
    pub later_lanes: Vec<LaneRecord>,
    /// When the copy was made.
    pub copied_at: LocalTime,
}

#[derive(Serialize, Deserialize)]
struct Doubt {
    exception: u64,
}

impl Doubt {
    /// Returns the key that marks a balance as opened after this restore.
    fn exemption_key(&self, balance: &str) -> Vec<u8> {
        format!("restore/{}/{balance}", self.exception).into_bytes()
    }
}

impl StoreView<'_> {
    /// Returns the last number that the store gave to a lane.
    pub fn lane_count(&self) -> Result<u32> {
        let count = self.counter(LANE_COUNT_KEY)?;
        Ok(u32::try_from(count).unwrap_or(u32::MAX))
    }

    fn open_doubt(&self) -> Result<Option<Doubt>> {
        Ok(match self.row::<Doubt>(Table::Meta, DOUBT_KEY)? {
            Some(doubt) if self.is_exception_open(doubt.exception)? => Some(doubt),
            _ => None,
        })
    }

    /// Whether a sale that was lost before a restore may have spent this resource.
    pub fn is_in_doubt(&self, resource: &LimitedResource) -> Result<bool> {
        let Some(doubt) = self.open_doubt()? else {
            return Ok(false);
        };

        let is_old = |balance: &str| {
            Ok(!self.has_row(Table::OpenedSinceRestore, doubt.exemption_key(balance))?)
        };
        match resource {
            LimitedResource::GiftCard(number) => is_old(&gift_card_key(number)),
            LimitedResource::StoreCredit(number) => is_old(number.expose()),
            LimitedResource::Points(customer) => is_old(&points_key(customer)),
            LimitedResource::Voucher(_) => Ok(true),
            LimitedResource::Refund(receipt) => self.is_from_before_restore(receipt),
            LimitedResource::SuspendedSale(ticket) => {
                // A sale without payments can be recalled twice at no cost.
                let number = ticket.trim_start_matches(TICKET_PREFIX);
                Ok(self.has_row(Table::Prepaid, ticket)? && self.is_from_before_restore(number)?)
            }
            _ => Ok(false),
        }
    }

    /// Whether a number such as `3-17` is not a member's. Every lane from before the restore has left the store.
    fn is_from_before_restore(&self, number: &str) -> Result<bool> {
        let lane = number
            .split_once('-')
            .and_then(|(lane, _)| lane.parse::<u32>().ok());
        Ok(!self.members()?.any(|it| Some(it.number) == lane))
    }
}

impl Rules<'_> {
    pub fn begin_restoration(&mut self, restoration: &Restoration) -> Result<()> {
        let founder = &restoration.founder;
        for record in restoration.later_lanes.iter().chain([founder]) {
            if self.lane(record.lane)?.is_none() {
                self.add_lane(&LaneRecord {
                    head: Head::default(),
                    ..record.clone()
                })?;
            }
        }

        self.put_row(
            Table::Meta,
            LANE_COUNT_KEY,
            &u64::from(restoration.lane_count),
        )?;

        let lost = Departure::new(
            DepartureReason::Lost,
            Settlement::BY_RULE,
            founder.admitted_ms,
        );
        for record in self.view().lanes()? {
            if record.lane != founder.lane {
                self.retire(record.lane, &lost)?;
            }
        }

        let note = exception::Restored {
            day: &restoration.copied_at.business_day(),
            time: restoration.copied_at.format_time(),
            lane: founder.number,
        }
        .note();
        let exception =
            self.raise_exception(ExceptionKind::Restored, Some(founder.lane), None, note)?;

        self.put_row(Table::Meta, DOUBT_KEY, &Doubt { exception })
    }

    /// Exempts from doubt the balances that a new lane is about to open with these postings.
    pub fn exempt_new_balances(&mut self, lane: LaneId, postings: &[Posting]) -> Result<()> {
        for key in postings
            .iter()
            .flat_map(Posting::debits)
            .filter_map(|(account, _)| account.balance_key())
        {
            let store = self.view();
            if let Some(doubt) = store.open_doubt()?
                && store.credit_minor(&key)?.is_none()
                && store.lane(lane)?.is_some_and(|lane| lane.is_member())
            {
                self.put_row(Table::OpenedSinceRestore, doubt.exemption_key(&key), &true)?;
            }
        }
        Ok(())
    }
}
