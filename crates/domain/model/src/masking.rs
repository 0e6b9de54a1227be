//! Masks bearer codes in data that is shown again after it was issued or presented.
//!
//! A bearer code is worth money to whoever knows it: the number of a gift card, store credit or voucher, the
//! serial number of a printed coupon, and the secret in the barcode of a receipt or a suspend ticket. Masked
//! data is only for display and is never journaled. It also omits the booked costs, which cashiers must not see.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::receipt_code::SECRET_CHARS;
use crate::{
    BearerCode, Cart, CartEvent, Demand, DrawerEvent, Event, LimitedResource, Line, PostVoid,
    PresentedCoupon, Receipt, Register, Reservation, SaleEvent, StockEvent, Tender, TrainingEvent,
};

/// A bearer code as a refusal shows it, which is not enough to redeem it.
// A `BearerCode` masks only its `Display`, and the API serializes a refusal's fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MaskedCode(String);

impl MaskedCode {
    /// Masks a coupon's code and serial number.
    pub fn of_coupon(id: &str) -> MaskedCode {
        let mut id = id.to_owned();
        mask_coupon_serial(&mut id);
        MaskedCode(id)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<&BearerCode> for MaskedCode {
    fn from(code: &BearerCode) -> MaskedCode {
        MaskedCode(code.to_string())
    }
}

/// Data that may contain bearer codes.
pub trait MaskCodes {
    /// Removes enough of every bearer code that it cannot be redeemed.
    fn mask_codes(&mut self);

    #[must_use]
    fn masked(mut self) -> Self
    where
        Self: Sized,
    {
        self.mask_codes();
        self
    }
}

impl<T: MaskCodes> MaskCodes for Vec<T> {
    fn mask_codes(&mut self) {
        self.iter_mut().for_each(T::mask_codes);
    }
}

impl<T: MaskCodes> MaskCodes for Option<T> {
    fn mask_codes(&mut self) {
        self.iter_mut().for_each(T::mask_codes);
    }
}

impl<T: MaskCodes> MaskCodes for Box<T> {
    fn mask_codes(&mut self) {
        T::mask_codes(self);
    }
}

impl MaskCodes for BearerCode {
    fn mask_codes(&mut self) {
        *self = self.visible_part().into();
    }
}

/// Removes the secret from the end of a printed coupon's serial number. Other serial numbers are left alone,
/// because they come from outside the store.
fn mask_coupon_serial(serial: &mut String) {
    if let Some((receipt, secret)) = serial.rsplit_once('-')
        && secret.len() == SECRET_CHARS
    {
        serial.truncate(receipt.len());
    }
}

impl MaskCodes for PresentedCoupon {
    fn mask_codes(&mut self) {
        self.serial.iter_mut().for_each(mask_coupon_serial);
    }
}

impl MaskCodes for Line {
    fn mask_codes(&mut self) {
        self.detail.gift_card.mask_codes();
    }
}

impl MaskCodes for Reservation {
    fn mask_codes(&mut self) {
        match &mut self.resource {
            LimitedResource::GiftCard(number)
            | LimitedResource::StoreCredit(number)
            | LimitedResource::Voucher(number) => number.mask_codes(),
            LimitedResource::Coupon(id) => mask_coupon_serial(id),
            _ => {}
        }
    }
}

impl MaskCodes for Demand {
    fn mask_codes(&mut self) {
        self.reservation.mask_codes();
    }
}

impl MaskCodes for PostVoid {
    fn mask_codes(&mut self) {
        self.released.clear();
        self.coupons.mask_codes();
    }
}

impl MaskCodes for Cart {
    fn mask_codes(&mut self) {
        self.ticket_secret = None;
        self.lines.mask_codes();
        self.tenders.mask_codes();
        self.terms.coupons.mask_codes();
        self.voids.mask_codes();
        self.reservations.mask_codes();
    }
}

impl MaskCodes for Receipt {
    fn mask_codes(&mut self) {
        self.lines.mask_codes();
        self.tenders.mask_codes();
        let detail = &mut self.detail;
        detail.secret = None;
        detail.costs.clear();
        detail.coupons_printed.clear();
        detail.coupons_used.mask_codes();
        detail.terms.coupons.mask_codes();
        detail.voids.mask_codes();
    }
}

impl MaskCodes for Register {
    fn mask_codes(&mut self) {
        self.cart.mask_codes();
        self.last_receipt.mask_codes();
        if let Some(risked) = &mut self.risked {
            risked.open.mask_codes();
        }
        if let Some(training) = &mut self.training {
            training.register.mask_codes();
        }
    }
}

impl MaskCodes for Event {
    fn mask_codes(&mut self) {
        match self {
            Event::Sale(SaleEvent::CartOpened { voids, .. }) => voids.mask_codes(),
            Event::Sale(SaleEvent::Completed { receipt, .. }) => receipt.mask_codes(),
            Event::Sale(
                SaleEvent::Suspended { open, .. }
                | SaleEvent::Surrendered { open, .. }
                | SaleEvent::Resumed { open, .. },
            ) => open.mask_codes(),
            Event::Cart(CartEvent::LineAdded { line, .. }) => line.mask_codes(),
            Event::Cart(CartEvent::CouponAdded { coupon, .. }) => coupon.mask_codes(),
            Event::Cart(CartEvent::Tendered { tender, .. }) => tender.mask_codes(),
            Event::Cart(CartEvent::ReservationsHeld {
                reservations,
                drawn,
                risk,
                ..
            }) => {
                reservations.mask_codes();
                drawn
                    .iter_mut()
                    .for_each(|share| share.reservation.mask_codes());
                risk.iter_mut().for_each(|risk| risk.taken.mask_codes());
            }
            Event::Drawer(DrawerEvent::BalancesOpened { balances, .. }) => balances.mask_codes(),
            Event::Card(crate::CardEvent::GiftCardReclaimed { number, .. }) => number.mask_codes(),

            // A worksheet may add costs that whoever posts it has not typed.
            Event::Stock(StockEvent::StockMoved {
                cost,
                booked: Some(booked),
                ..
            }) if booked.document.is_some() => *cost = None,
            Event::Stock(StockEvent::StockCorrected { movement, .. }) => movement.cost = None,
            Event::Training(TrainingEvent::Training { event }) => event.mask_codes(),
            _ => {}
        }
    }
}

impl Event {
    /// Masks the bearer codes that the event only repeats. The codes that it issues are kept, because the
    /// sender of the command hands them to the customer. These are the secrets of a new receipt or ticket,
    /// new coupons and new store credit.
    pub fn mask_repeated_codes(&mut self) {
        let is_new_credit = |tender: &Tender| tender.issued_credit().is_some();
        match self {
            Event::Cart(CartEvent::Tendered { tender, .. }) if is_new_credit(tender) => {}
            Event::Sale(SaleEvent::Suspended { open, .. }) => {
                let secret = open.ticket_secret.take();
                open.mask_codes();
                open.ticket_secret = secret;
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let masked = receipt.clone().masked();
                let issued = std::mem::replace(receipt, masked);
                receipt.detail.secret = issued.detail.secret;
                receipt.detail.coupons_printed = issued.detail.coupons_printed;
                for (shown, tender) in receipt.tenders.iter_mut().zip(issued.tenders) {
                    if is_new_credit(&tender) {
                        *shown = tender;
                    }
                }
            }
            Event::Training(TrainingEvent::Training { event }) => event.mask_repeated_codes(),
            event => event.mask_codes(),
        }
    }
}
