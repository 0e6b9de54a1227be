//! The pages that lanes and head office share.

pub mod accounting;
pub mod attention;
mod backups;
pub mod customers;
pub mod help;
pub mod items;
pub mod lanes;
pub mod promotions;
pub mod receipts;
pub mod reports;
pub mod scan;
pub mod settings;
pub mod staff;
pub mod stock;
pub mod today;

use crate::PageRoute;

pub(crate) fn routes() -> Vec<PageRoute> {
    [
        accounting::routes(),
        attention::routes(),
        customers::routes(),
        help::routes(),
        items::routes(),
        lanes::routes(),
        promotions::routes(),
        receipts::routes(),
        reports::routes(),
        scan::routes(),
        settings::routes(),
        staff::routes(),
        stock::routes(),
        today::routes(),
    ]
    .concat()
}
