//! Facts that only a lane with a bug would journal. They are signed and continue the hash chain, so the store
//! must keep them, report them and go on (guarantee P7).

use ledger::{
    ChangeSet, ChangeSource, Entry, ExceptionKind, Fact, LaneId, Revision, Seq, StockNews, StoreId,
};
use model::{CardEvent, CardWriteOff, ChainStore, Event, LocalTime, StockTransfer};
use money::{Currency, Money};

use crate::checks::salvaged_entry;

/// Appears in every bad record, so that the checks can tell it from one that the product wrote.
pub const MARK: &str = "a simulated bug";
/// An amount that is valid in one event. Eleven of them overflow a day's turnover.
const HUGE_MINOR: i64 = 900_000_000_000_000_000;
/// The age of the day whose turnover overflows, so that it has no sales.
const HUGE_DAY_AGE_MS: u64 = 10 * 86_400_000;

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray, strum::Display,
)]
#[strum(serialize_all = "lowercase")]
pub enum BadRecord {
    /// A transfer from a store to itself.
    Invalid,
    /// A change set whose parts do not exist.
    Incomplete,
    /// Huge write-offs that cancel each other out.
    Overflowing,
}

impl BadRecord {
    pub fn of(entry: &Entry) -> Option<BadRecord> {
        match entry.decode().ok()?.fact {
            Fact::StockNews(news) if news.transfers.first()?.number == MARK => Some(Self::Invalid),
            Fact::ChangeSet(set) if set.author == MARK => Some(Self::Incomplete),
            Fact::Register {
                event: Event::Card(CardEvent::CardWrittenOff { write_off, .. }),
                ..
            } if write_off.terminal == MARK => Some(Self::Overflowing),
            _ => None,
        }
    }

    /// Returns whether `applied` has a bad record at this position, on either branch of a forked journal.
    pub fn is_among(applied: &[(u64, Entry)], lane: LaneId, seq: Seq) -> bool {
        let is_bad = |it: &Entry| (it.lane, it.seq) == (lane, seq) && Self::of(it).is_some();
        applied
            .iter()
            .any(|(_, it)| is_bad(salvaged_entry(it).as_ref().unwrap_or(it)))
    }

    /// Returns the kind and the number of the exceptions that one lane's `entries` of this sort must raise.
    pub fn exceptions(self, entries: usize) -> (ExceptionKind, usize) {
        match self {
            Self::Invalid => (ExceptionKind::Quarantined, entries),
            Self::Incomplete => (ExceptionKind::UnreadableFact, entries),
            Self::Overflowing => (ExceptionKind::NotCounted, entries.saturating_sub(10)),
        }
    }

    /// Returns the facts for the lane with the number `lane` to journal.
    pub fn facts(self, lane: u32, now: LocalTime, currency: Currency) -> Vec<Fact> {
        match self {
            Self::Invalid => {
                let store = ChainStore {
                    store: StoreId([0; 16]),
                    name: MARK.to_owned(),
                };
                let transfers = vec![StockTransfer::new(MARK.to_owned(), store.clone(), store)];
                vec![Fact::StockNews(StockNews {
                    transfers,
                    ..StockNews::default()
                })]
            }
            Self::Incomplete => vec![Fact::ChangeSet(Box::new(ChangeSet {
                id: Revision {
                    ms: now.unix_ms,
                    lane,
                    ..Revision::default()
                },
                author: MARK.to_owned(),
                source: ChangeSource::Store,
                changes: Vec::new(),
                parts: vec![1],
                stock_import: None,
                credentials: Vec::new(),
                removed_managers: Vec::new(),
                access_parents: [].into(),
                rejected: None,
                rejected_ids: Vec::new(),
                form: None,
            }))],
            Self::Overflowing => {
                let pair = [HUGE_MINOR, -HUGE_MINOR]
                    .map(|it| write_off(Money::from_minor(it, currency), now));
                vec![pair; 6].concat()
            }
        }
    }
}

fn write_off(amount: Money, at: LocalTime) -> Fact {
    let long_ago = LocalTime::utc(crate::clock::start_unix_ms() - HUGE_DAY_AGE_MS);
    let event = Event::Card(CardEvent::CardWrittenOff {
        write_off: CardWriteOff {
            reference: MARK.to_owned(),
            terminal: MARK.to_owned(),
            paid_on: long_ago.business_day(),
            resolved_minor: 0,
            amount,
        },
        day: long_ago.business_day(),
        at,
    });
    Fact::Register {
        event,
        request: None,
    }
}
