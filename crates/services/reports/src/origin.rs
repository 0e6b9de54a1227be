//! The columns that say which journal entry a row comes from.

use ledger::{Hlc, Seq};
use model::{BusinessDay, LaneId, LocalTime, StockStamp, StoreId};

use crate::value::{FromSqlValue, SqlValue, ToSqlValue};
use crate::{RowSource, params, sql_row};

/// The position of an entry among all of a store's entries. The encoding sorts in the same order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stamp {
    pub hlc: Hlc,
    pub lane: LaneId,
    pub seq: Seq,
}

impl From<Stamp> for StockStamp {
    fn from(Stamp { hlc, lane, seq }: Stamp) -> StockStamp {
        StockStamp::from((hlc.wall_ms, hlc.counter, lane.tag(), seq))
    }
}

impl ToSqlValue for Stamp {
    fn to_sql_value(&self) -> SqlValue {
        let ms = self.hlc.wall_ms.to_be_bytes();
        let counter = self.hlc.counter.to_be_bytes();
        SqlValue::Bytes([&ms[..], &counter, &self.lane.0, &self.seq.to_be_bytes()].concat())
    }
}

impl FromSqlValue for Stamp {
    fn from_sql_value(value: &SqlValue) -> Option<Stamp> {
        let (ms, rest) = value.as_bytes()?.split_first_chunk()?;
        let (counter, rest) = rest.split_first_chunk()?;
        let (lane, seq) = rest.split_first_chunk()?;
        Some(Stamp {
            hlc: Hlc {
                wall_ms: u64::from_be_bytes(*ms),
                counter: u32::from_be_bytes(*counter),
            },
            lane: LaneId(*lane),
            seq: u64::from_be_bytes(seq.try_into().ok()?),
        })
    }
}

/// The first six columns of every table that lists entries.
#[derive(Clone)]
pub(crate) struct Origin {
    pub store: StoreId,
    pub day: BusinessDay,
    pub stamp: Stamp,
    pub at: LocalTime,
    pub author: String,
}

sql_row!(Origin {
    store,
    day,
    stamp,
    at,
    author
});

impl Origin {
    pub fn by(&self, author: &str) -> Origin {
        Origin {
            author: crate::db::key_text(author),
            ..*self
        }
    }

    /// Returns the origin of something that took effect at another time than it was journaled.
    pub fn with_time(mut self, wall_ms: u64) -> Origin {
        self.stamp.hlc = Hlc {
            wall_ms,
            counter: 0,
        };
        self.at.unix_ms = wall_ms;
        self.day = self.at.business_day();
        self
    }

    pub fn row(&self, rest: Vec<SqlValue>) -> Vec<SqlValue> {
        let mut row = params![
            self.store,
            self.day,
            self.stamp,
            self.at.unix_ms,
            self.at.offset_minutes,
            self.author
        ];
        row.extend(rest);
        row
    }

    /// Returns the store and the end of the stamp of another entry in the same journal.
    pub fn entry_key(&self, seq: Seq) -> Vec<SqlValue> {
        params![
            self.store,
            [&self.stamp.lane.0[..], &seq.to_be_bytes()].concat()
        ]
    }

    /// Returns the source, without the names that have to be looked up.
    pub fn to_source(&self) -> RowSource {
        RowSource {
            store: self.store,
            lane: self.stamp.lane,
            seq: self.stamp.seq,
            lane_number: 0,
            day: self.day,
            at: self.at,
            by: self.author.clone(),
            by_name: self.author.clone(),
        }
    }
}
