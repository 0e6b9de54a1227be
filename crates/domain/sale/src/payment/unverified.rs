//! The limit on unverified value that becomes cash or a balance. See [`Receipt::unverified_minor`].
//!
//! Each cashier has one limit per business day, over all the receipts that this lane knows of. A sale is checked
//! before each of its tenders, because cash leaves the drawer and cards are charged before there is a receipt.

use catalog::Permission;
use model::{Cart, Receipt, TenderLocation, sum_unverified, unverified_key};

use crate::returns::portions;
use crate::{Decider, Result};

impl Decider<'_> {
    /// Requires approval if a sale takes its cashier above the limit. `receipt` describes the sale so far, and
    /// `owed_minor` is the unverified value that it has yet to refund.
    pub fn check_unverified_limit(&self, receipt: &Receipt, owed_minor: i64) -> Result {
        let converted = receipt.unverified_minor().saturating_sub(owed_minor);
        if converted <= 0 {
            return Ok(());
        }

        let key = unverified_key(&receipt.cashier);
        let before = self.queries.daily_total_minor(&receipt.day, &key);
        if before.saturating_add(converted) > self.settings().unverified_limit().minor() {
            self.require(Permission::ExceedLimit)?;
        }
        Ok(())
    }

    /// Requires approval to suspend a sale that has paid out cash for unverified value. The limit counts receipts, and
    /// a suspended sale may never get one.
    pub fn check_unverified_suspend(&self, cart: &Cart) -> Result {
        let has_paid_out = cart.tenders.iter().any(|tender| {
            tender.amount().is_negative()
                && tender.kind().properties().location == TenderLocation::Drawer
        });
        if has_paid_out && sum_unverified(&portions::brought(cart.live_lines())) > 0 {
            self.require(Permission::ExceedLimit)?;
        }
        Ok(())
    }
}
