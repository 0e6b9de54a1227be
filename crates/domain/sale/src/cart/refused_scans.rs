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
                Ok(name) if !scan.reason.contains(&name) && !scan.lacks_variant => {
                    format!("{name}: {}", scan.reason)
                }
                _ => scan.reason.clone(),
            };
            RefusedScan {
                code: display_code(code),
                reason: truncate_text(&reason),
                is_unknown: scan.is_unknown,
                lacks_variant: scan.lacks_variant,
            }
        } else {
            RefusedScan {
                code: String::new(),
                reason: String::new(),
                is_unknown: true,
                lacks_variant: false,
            }
        };

        let event = |cart| Event::Cart(CartEvent::ScanRefused { cart, scan });
        match &self.register.cart {
            Some(cart) => Ok(vec![event(cart.id)]),
            None => self.with_cart(event),
        }
    }

    /// Dismisses one refused scan with this code, or all refused scans.
    pub fn dismiss_scans(&self, code: Option<&str>) -> Decision {
        let events = match code {
            Some(code) => {
                let code = display_code(code.trim());
                Vec::from_iter(self.dismissals(|scan| scan.code == code).next())
            }
            None => self.dismissals(|_| true).collect(),
        };
        if events.is_empty() {
            return Err(Refusal::NoRefusedScan);
        }
        Ok(events)
    }

    /// Returns the event that settles one refused scan of the item that `command` has now sold.
    pub fn clear_sold_scan(&self, command: &ItemCommand) -> Option<Event> {
        let code = match command {
            ItemCommand::Scan { code, .. }
            | ItemCommand::Sell { code, .. }
            | ItemCommand::CustomAmount {
                code: Some(code), ..
            } => code.trim(),
            _ => return None,
        };

        let item = |code: &str| find_item(code, self.ctx).ok().map(|found| found.item);
        let is_settled = |scan: &RefusedScan| {
            if scan.code == display_code(code) {
                return true;
            }
            let Some((refused, sold)) = item(&scan.code).zip(item(code)) else {
                return false;
            };
            scan.lacks_variant && refused.product() == sold.product()
        };
        self.dismissals(is_settled).next()
    }

    fn dismissals(&self, selects: impl Fn(&RefusedScan) -> bool) -> impl Iterator<Item = Event> {
        let carts = self.register.cart.iter();
        let scans = carts.flat_map(|cart| cart.refused_scans.iter().map(|scan| (cart.id, scan)));
        scans
            .filter(move |(_, scan)| selects(scan))
            .map(|(cart, scan)| {
                let code = scan.code.clone();
                Event::Cart(CartEvent::ScanDismissed { cart, code })
            })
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

    if scans.len() >= REFUSED_SCANS_MAX {
        scans.remove(scans.iter().position(|old| old.is_unknown).unwrap_or(0));
    }
    scans.push(scan.clone());
}

/// Removes the newest scan with this code. Scans with equal codes are interchangeable.
pub(crate) fn remove(cart: &mut Cart, code: &str) {
    let scans = &mut cart.refused_scans;
    if let Some(index) = scans.iter().rposition(|scan| scan.code == code) {
        scans.remove(index);
    }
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
