//! The things that must not be spent twice, and how much of each a sale uses.

use std::collections::BTreeMap;

use catalog::{CustomerId, ItemId, RightKind};
use i18n::{Note, scarce};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    BusinessDay, Cart, CartPhase, Context, HandedCoupon, LaneId, Line, ReceiptCode, Tender,
    credit_note_label, price, unreceipted,
};

/// Something of which the store has only so much.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Scarce {
    /// The times that a promotion is given: on one day or all, to one customer or all.
    Offer {
        promotion: String,
        day: Option<BusinessDay>,
        customer: Option<CustomerId>,
        limit: u32,
    },
    Coupon(String),
    Voucher(String),
    /// In minor units.
    GiftCard(String),
    /// In minor units.
    CreditNote(String),
    Points(CustomerId),
    /// What a customer may still owe, in minor units.
    Account(CustomerId),
    /// All that is left of a receipt. One sale refunds it at a time, because a refund depends on those before it.
    Refund(String),
    /// In minor units.
    Unreceipted {
        day: BusinessDay,
        person: String,
    },
    Serial {
        item: ItemId,
        serial: String,
    },
    /// In thousandths. It is scarce only while an order has reserved some.
    Stock(ItemId),
    /// What the store accepts of cards that have yet to be charged, in minor units.
    OfflineCards,
    /// A suspended sale.
    Slip(String),
    /// The open sale of a lane, by [`Cart::handover`], after this many events.
    OpenSale {
        lane: LaneId,
        handover: String,
        steps: u64,
    },
}

impl Scarce {
    pub fn kind(&self) -> RightKind {
        match self {
            Scarce::Offer { customer: None, .. } => RightKind::Offer,
            Scarce::Offer { .. } => RightKind::CustomerLimit,
            Scarce::Coupon(_) => RightKind::Coupon,
            Scarce::Voucher(_) => RightKind::Voucher,
            Scarce::GiftCard(_) | Scarce::CreditNote(_) => RightKind::StoredValue,
            Scarce::Points(_) => RightKind::Points,
            Scarce::Account(_) => RightKind::Account,
            Scarce::Refund(_) => RightKind::Refund,
            Scarce::Unreceipted { .. } => RightKind::UnreceiptedRefund,
            Scarce::Serial { .. } => RightKind::Serial,
            Scarce::Stock(_) => RightKind::Stock,
            Scarce::OfflineCards => RightKind::OfflineCards,
            Scarce::Slip(_) | Scarce::OpenSale { .. } => RightKind::Sale,
        }
    }

    /// Its name for a person, without a code that could be spent.
    pub fn name(&self) -> Note {
        let end = |code: &str| {
            String::from_iter(code.chars().skip(code.chars().count().saturating_sub(4)))
        };
        match self {
            Scarce::Offer { promotion, .. } => scarce::Offer { promotion }.note(),
            Scarce::Coupon(code) => scarce::Coupon { end: end(code) }.note(),
            Scarce::Voucher(code) => scarce::Voucher { end: end(code) }.note(),
            Scarce::GiftCard(code) => scarce::GiftCard { end: end(code) }.note(),
            Scarce::CreditNote(code) => scarce::CreditNote {
                number: credit_note_label(code),
            }
            .note(),
            Scarce::Points(customer) => scarce::Points { customer }.note(),
            Scarce::Account(customer) => scarce::Account { customer }.note(),
            Scarce::Refund(receipt) => scarce::Refund { receipt }.note(),
            Scarce::Unreceipted { .. } => scarce::UNRECEIPTED.note(),
            Scarce::Serial { serial, .. } => scarce::Serial { serial }.note(),
            Scarce::Stock(item) => scarce::Stock { item }.note(),
            Scarce::OfflineCards => scarce::OFFLINE_CARDS.note(),
            Scarce::Slip(slip) => scarce::Slip { slip }.note(),
            Scarce::OpenSale { .. } => scarce::OPEN_SALE.note(),
        }
    }

    /// Units of it as a person reads them.
    pub fn amount(&self, units: i64, currency: money::Currency) -> String {
        match self.kind() {
            RightKind::StoredValue
            | RightKind::Account
            | RightKind::UnreceiptedRefund
            | RightKind::OfflineCards => Money::from_minor(units, currency).to_string(),
            RightKind::Stock => units.unsigned_abs().div_ceil(1000).to_string(),
            RightKind::Refund => units.min(1).to_string(),
            _ => units.to_string(),
        }
    }
}

/// An amount of something scarce.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Right {
    pub what: Scarce,
    pub units: i64,
}

/// A right that a sale needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Demand {
    pub right: Right,
    /// What the store loses if it is spent twice, in minor units.
    pub worth_minor: i64,
}

impl Demand {
    pub fn new(what: Scarce, units: i64, worth_minor: i64) -> Demand {
        Demand {
            right: Right { what, units },
            worth_minor,
        }
    }
}

impl Line {
    /// The piece that it sells or takes back, if that has a serial number.
    pub fn piece(&self) -> Option<Scarce> {
        let serial = self
            .detail
            .marks
            .serial
            .as_ref()
            .filter(|_| !self.is_money())?
            .to_ascii_uppercase();
        Some(Scarce::Serial {
            item: self.item.clone(),
            serial,
        })
    }
}

/// What a sale needs. Offers count from the scan, because the customer is told the price; the rest counts once
/// payment begins, so that an abandoned basket blocks nothing.
pub(crate) fn demands(cart: &Cart, ctx: &Context<'_>) -> Vec<Demand> {
    let mut all = cart.offers.clone();
    all.extend(of_stock(cart, false, ctx));
    if cart.phase == CartPhase::Selling {
        return all;
    }
    let tenders = cart
        .tenders
        .iter()
        .filter_map(|tender| of_tender(tender, ctx));
    let lines = cart.live_lines().flat_map(|line| of_line(line, &cart.day));
    let voided = cart
        .voids
        .iter()
        .map(|of| Demand::new(Scarce::Refund(of.receipt.clone()), 1, 0));
    for more in tenders
        .chain(lines)
        .chain(voided)
        .chain(of_coupons(cart, ctx))
    {
        match all
            .iter_mut()
            .find(|known| known.right.what == more.right.what)
        {
            Some(known) => {
                known.right.units += more.right.units;
                known.worth_minor += more.worth_minor;
            }
            None => all.push(more),
        }
    }
    for Demand { right, .. } in &mut all {
        if right.what.kind() == RightKind::Refund {
            right.units = ctx.queries.supply(&right.what).max(1);
        }
    }
    all.retain(|demand| demand.right.units > 0);
    all
}

/// An order reserves what is in stock. Any other sale keeps what it has reserved, and competes for an item only while
/// an order holds some of it.
pub(crate) fn of_stock(cart: &Cart, is_order: bool, ctx: &Context<'_>) -> Vec<Demand> {
    let is_paying = cart.phase != CartPhase::Selling;
    if !(is_order || is_paying || cart.rights.iter().any(Right::is_stock)) {
        return Vec::new();
    }
    let mut sold: BTreeMap<&ItemId, i128> = BTreeMap::new();
    for moved in cart.live_lines().flat_map(Line::stock_moves) {
        *sold.entry(moved.item).or_default() -= moved.milli;
    }
    let mut all = Vec::new();
    for (item, milli) in sold {
        let what = Scarce::Stock(item.clone());
        let most = match ctx.queries.ordered(item) {
            ordered if is_order => {
                let ordered = ordered.map_or(0, |(_, milli)| milli);
                ctx.queries.supply(&what).saturating_sub(ordered)
            }
            Some(_) if is_paying => ctx.queries.supply(&what),
            _ => 0,
        };
        let most = most.max(crate::rights::held(&cart.rights, &what));
        let units = i64::try_from(milli.clamp(0, most.into())).unwrap_or(most);
        all.extend((units > 0).then(|| Demand::new(what, units, 0)));
    }
    all
}

fn of_tender(tender: &Tender, ctx: &Context<'_>) -> Option<Demand> {
    let minor = tender.amount().minor();
    let (what, units) = match tender {
        Tender::GiftCard { .. } if planted::is("tender-goes-around-rights") => return None,
        Tender::GiftCard { number, .. } => (Scarce::GiftCard(number.clone()), minor),
        Tender::StoreCredit { number, .. } => (Scarce::CreditNote(number.clone()), minor),
        Tender::Points {
            customer, points, ..
        } => (Scarce::Points(customer.clone()), *points),
        Tender::Voucher { number, .. } => (Scarce::Voucher(number.clone()), minor.signum()),
        Tender::Account { customer, .. } => {
            ctx.reference.settings().account_limit_minor?;
            (Scarce::Account(customer.clone()), minor)
        }
        Tender::Card { card, .. } if tender.is_charged_later() => {
            (Scarce::OfflineCards, card.approval.amount.minor())
        }
        // No wildcard: a new tender must say here what it spends.
        Tender::Cash { .. }
        | Tender::Rounding { .. }
        | Tender::ForeignCash { .. }
        | Tender::Cheque { .. }
        | Tender::FoodStamps { .. }
        | Tender::Card { .. } => return None,
    };
    Some(Demand::new(what, units, minor))
}

fn of_line(line: &Line, day: &BusinessDay) -> Vec<Demand> {
    let is_sold = line.detail.returned.is_none();
    let mut all = Vec::from_iter(
        line.piece()
            .map(|piece| Demand::new(piece, if is_sold { 1 } else { -1 }, 0)),
    );
    // Head office holds the goods of other stores, see `returns`.
    if let Some((receipt, ..)) = line.takes_back()
        && !ReceiptCode::is_others(receipt)
        && !planted::is("refund-goes-around-rights")
    {
        all.push(Demand::new(
            Scarce::Refund(receipt.to_owned()),
            1,
            line.given_back_minor(),
        ));
    }
    if let Some((person, minor)) = unreceipted::given(line) {
        all.push(Demand::new(
            Scarce::Unreceipted {
                day: day.clone(),
                person,
            },
            minor,
            minor,
        ));
    }
    if let Some(number) = &line.detail.gift_card
        && !is_sold
    {
        all.push(Demand::new(
            Scarce::GiftCard(number.clone()),
            line.unit_price.minor(),
            0,
        ));
    }
    all
}

fn of_coupons(cart: &Cart, ctx: &Context<'_>) -> Vec<Demand> {
    let spoilt = cart.voids.iter().flat_map(|of| &of.coupons);
    let singles: Vec<String> = cart
        .terms
        .coupons
        .iter()
        .chain(spoilt)
        .filter_map(HandedCoupon::single)
        .collect();
    if singles.is_empty() || planted::is("coupon-goes-around-rights") {
        return Vec::new();
    }
    let total = |cart: &Cart| {
        price(cart, ctx.book, ctx.now, ctx.reference.settings().currency)
            .total
            .minor()
    };
    let mut without = cart.clone();
    without
        .terms
        .coupons
        .retain(|coupon| coupon.single().is_none());
    let each = (total(&without) - total(cart)).max(0) / singles.len() as i64;
    singles
        .into_iter()
        .map(|code| Demand::new(Scarce::Coupon(code), 1, each))
        .collect()
}
