//! A lane's journal: its facts, their hash chain and their signatures.

pub(crate) mod authenticity;
pub(crate) mod counting;
pub(crate) mod entry;
pub(crate) mod fact;
pub(crate) mod journal_mark;
pub(crate) mod lane_key;
pub(crate) mod salvage;
