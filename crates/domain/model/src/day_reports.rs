//! A business day's totals for one item and for one cashier.

use money::Unit;
use serde::{Deserialize, Serialize};

use crate::{CartEvent, DrawerEvent, Event, SaleEvent, Sum};

/// One item's sales, net of returns and voids.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemSales {
    /// The description on the latest receipt.
    pub description: String,
    pub unit: Unit,
    /// The quantity in thousandths of `unit`.
    pub milli: i64,
    /// The amount after discounts, in minor units.
    pub net_minor: i64,
}

/// One cashier's activity at all lanes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CashierActivity {
    /// Receipts that the customer paid for.
    pub sales: Sum,
    /// Receipts with a negative total and refunded prepayments, as a positive amount.
    pub refunds: Sum,
    /// Voided lines, sales and payments.
    pub voids: u64,
    pub drawer_openings: u64,
}

impl CashierActivity {
    /// Adds an event that happened while this cashier was signed in.
    pub fn add(&mut self, event: &Event) {
        self.drawer_openings += u64::from(event.opens_drawer());
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                match receipt.totals.total.minor() {
                    total @ ..0 => self.refunds.add(total.saturating_neg()),
                    total => self.sales.add(total),
                }
            }
            Event::Drawer(DrawerEvent::PrepaymentRefunded { tenders, .. }) => {
                let amounts = tenders.iter().map(|(_, amount)| amount.minor());
                self.refunds.add(amounts.fold(0, i64::saturating_add));
            }
            Event::Sale(SaleEvent::CartVoided { .. })
            | Event::Cart(
                CartEvent::LineVoided { .. }
                | CartEvent::TenderVoided { .. }
                | CartEvent::TendersCanceled { .. },
            ) => self.voids += 1,
            _ => {}
        }
    }
}
