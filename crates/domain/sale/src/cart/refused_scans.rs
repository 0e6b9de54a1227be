//! Keeps refused scans with the cart, so that they survive a crash, a suspension and a takeover.
//!
//! A refusal alone records nothing: only the client knows whether it was final, or led to a prompt or a search.
//! Once a client has recorded a scan, no tender is accepted until the scan is sold or dismissed.

use model::{
    Cart, CartEvent, Event, ItemCommand, REFUSED_SCANS_MAX, Refusal, RefusedScan, truncate_text,
};

use crate::cart::barcodes::{Identity, display_code, find_item, identify};
use crate::{Decider, Decision, Result};

impl Decider<'_> {
    /// Records a refused scan, opening a cart if necessary. This also works during payment.
    pub fn record_refused_scan(&self, scan: &RefusedScan) -> Decision {
        let code = scan.code.trim();
        let may_keep = match identify(code, self.ctx) {
            Some(identity) => matches!(identity, Identity::Item(_)),
            None => catalog::is_product_code(code) || find_item(code, self.ctx).is_ok(),
        };
        let scan = if may_keep {
            // The client knows only the code.
            let reason = match find_item(code, self.ctx).map(|found| found.item.description) {
                Ok(name) if !scan.reason.contains(&name) => format!("{name}: {}", scan.reason),
                _ => scan.reason.clone(),
            };
            RefusedScan {
                code: display_code(code),
                reason: truncate_text(&reason),
                is_unknown: scan.is_unknown,
            }
        } else {
            RefusedScan {
                code: String::new(),
                reason: String::new(),
                is_unknown: true,
            }
        };

        let event = |cart| Event::Cart(CartEvent::ScanRefused { cart, scan });
        match &self.register.cart {
            Some(cart) => Ok(vec![event(cart.id)]),
            None => self.with_cart(event),
        }
    }

    /// Dismisses the refused scan with this code, or all of them.
    pub fn dismiss_scans(&self, code: Option<&str>) -> Decision {
        let events = self.dismissals(code);
        if events.is_empty() {
            return Err(Refusal::NoRefusedScan);
        }
        Ok(events)
    }

    /// Returns the events that clear the refused scan of a code that `command` has now sold.
    pub fn clear_sold_scans(&self, command: &ItemCommand) -> Vec<Event> {
        match command {
            ItemCommand::Scan { code, .. }
            | ItemCommand::Sell { code, .. }
            | ItemCommand::CustomAmount {
                code: Some(code), ..
            } => self.dismissals(Some(code)),
            _ => Vec::new(),
        }
    }

    fn dismissals(&self, code: Option<&str>) -> Vec<Event> {
        let Some(cart) = &self.register.cart else {
            return Vec::new();
        };

        let code = code.map(|code| display_code(code.trim()));
        let scans = cart.refused_scans.iter();
        scans
            .filter(|scan| code.as_ref().is_none_or(|code| *code == scan.code))
            .map(|scan| {
                Event::Cart(CartEvent::ScanDismissed {
                    cart: cart.id,
                    code: scan.code.clone(),
                })
            })
            .collect()
    }
}

pub(crate) fn check_none(cart: &Cart) -> Result {
    match cart.refused_scans.len() {
        0 => Ok(()),
        count => Err(Refusal::RefusedScans { count }),
    }
}

/// Adds a scan to the cart. If the list is full, an unknown code makes room, so that typos never push out a
/// recalled or expired item.
pub(crate) fn insert(cart: &mut Cart, scan: &RefusedScan) {
    let scans = &mut cart.refused_scans;
    scans.retain(|earlier| earlier.code != scan.code);
    if scans.len() >= REFUSED_SCANS_MAX {
        scans.remove(scans.iter().position(|old| old.is_unknown).unwrap_or(0));
    }
    scans.push(scan.clone());
}

/// Returns whether nothing was entered into the cart. A cart that only ever held refused scans is closed when
/// the last is dismissed, and does not count as a voided sale.
pub(crate) fn is_blank(cart: &Cart) -> bool {
    cart.lines.is_empty()
        && cart.refused_scans.is_empty()
        && cart.customer.is_none()
        && cart.reference.is_none()
        && cart.notes.is_empty()
        && cart.terms.coupons.is_empty()
        && cart.ticket_secret.is_none()
        && cart.takeovers == 0
}
