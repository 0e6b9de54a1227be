//! Reference data, and the change sets that edit it.

pub(crate) mod access_log;
pub(crate) mod book;
pub(crate) mod change_log;
pub(crate) mod change_set;
pub(crate) mod conflicts;
pub(crate) mod duplicates;
mod former_ids;
mod kept_values;
pub(crate) mod labels;
pub(crate) mod merge;
pub(crate) mod own_terms;
pub(crate) mod publish;
pub(crate) mod slots;
pub(crate) mod undo;
pub(crate) mod unknown_codes;
