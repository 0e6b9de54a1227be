//! The `lanemesh` binary.

use office::pages::help::{Manual, set_manual};
#[cfg(feature = "default")]
use workspace_hack as _;

macro_rules! embed {
    ($($path:literal,)*) => {
        &[$(($path, include_bytes!(concat!("../docs/", $path)))),*]
    };
}

/// The back office's Help. It is embedded here, so that editing a page recompiles only this file.
static MANUAL: Manual = embed![
    "cashier.md",
    "owners/hardware.md",
    "owners/installing.md",
    "owners/first-day.md",
    "owners/devices.md",
    "owners/daily.md",
    "owners/back-office.md",
    "owners/items.md",
    "owners/stock.md",
    "owners/ordering.md",
    "owners/receiving.md",
    "owners/costs.md",
    "owners/invoices.md",
    "owners/labels.md",
    "owners/shelf-prices.md",
    "owners/accounting.md",
    "concepts/figures.md",
    "owners/switching-off.md",
    "owners/backup.md",
    "updating.md",
    "owners/problems.md",
    "images/card.png",
    "images/change.png",
    "images/customer.png",
    "images/savings.png",
    "images/savings-dark-de.png",
    "images/store-items-light.png",
    "images/store-today-phone.png",
];

fn main() -> std::process::ExitCode {
    set_manual(MANUAL);
    node::run()
}
