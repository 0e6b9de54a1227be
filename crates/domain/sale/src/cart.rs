//! Adding items to a cart, changing its lines, and moving it between lanes.

pub(crate) mod bans;
pub(crate) mod barcodes;
pub(crate) mod custom_amounts;
pub(crate) mod free_gifts;
pub(crate) mod items;
pub(crate) mod kits;
pub(crate) mod lines;
pub(crate) mod open;
pub(crate) mod refused_scans;
pub(crate) mod scan;
pub(crate) mod suspend;
pub(crate) mod takeover;
