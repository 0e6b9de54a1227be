//! Refunds: money goes back to the tenders that paid for the returned goods, in a fixed order.
//!
//! Card payments go back to the card, purchases on account reduce the account, and so on in the order of
//! [`Way`]. Cash comes last, and may be refunded in any way. Goods from an exchange were paid for by the
//! tenders of the goods before them, so their receipt leads to the earlier one. The refunding receipt says what
//! went back to each tender, and the books count it, so that no lane refunds it again. With the right role, the
//! money of an open sale can be refunded in another way.
//!
//! A person with a gift receipt did not pay for the goods, so the refund is store credit.
//!
//! The balances of accounts, gift cards and points are in the books of one store. If they paid for goods in
//! another store, the refund is store credit.

use std::collections::BTreeSet;

use catalog::{CustomerId, Permission};
use money::{Currency, Money};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::Decision;
use crate::people::{Who, reasoned};
use crate::{
    Cart, Context, Event, Line, OverrideReason, Receipt, ReceiptCode, Refusal, Register,
    SoldReceipt, Tender, unreceipted,
};

/// The most receipts of earlier exchanges that are followed for one sale.
const RECEIPTS_MAX: usize = 20;

/// The ways to refund money, in the order in which they are used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Way {
    FoodStamps,
    Card,
    Account,
    GiftCard,
    StoreCredit,
    Points,
    Cash,
}

impl Way {
    /// The refund for money that was paid this way. A voucher is refunded as a credit note.
    fn of(tender: &Tender) -> Way {
        match tender {
            Tender::Card { .. } => Way::Card,
            Tender::Account { .. } => Way::Account,
            Tender::GiftCard { .. } => Way::GiftCard,
            Tender::StoreCredit { .. } | Tender::Voucher { .. } => Way::StoreCredit,
            Tender::Points { .. } => Way::Points,
            Tender::FoodStamps { .. } => Way::FoodStamps,
            Tender::Cash { .. }
            | Tender::Rounding { .. }
            | Tender::ForeignCash { .. }
            | Tender::Cheque { .. } => Way::Cash,
        }
    }

    /// The kind of tender that refunds money this way, see [`Tender::kind`].
    pub fn kind(self) -> &'static str {
        match self {
            Way::Card => "card",
            Way::FoodStamps => "food-stamps",
            Way::Account => "account",
            Way::GiftCard => "gift-card",
            Way::StoreCredit => "store-credit",
            Way::Points => "points",
            Way::Cash => "cash",
        }
    }

    /// Whether it leads to one person or card, so that a tender can only be refunded to one other.
    fn is_somebodys(self) -> bool {
        matches!(
            self,
            Way::FoodStamps | Way::Card | Way::Account | Way::Points
        )
    }
}

/// An amount that was refunded to a tender of an earlier receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Refund {
    pub receipt: String,
    /// Its place among that receipt's tenders, from 1. All cash counts as its first cash tender.
    pub tender: u32,
    /// Positive.
    pub amount: Money,
}

impl Receipt {
    /// The refunds to tenders of earlier receipts: receipt number, place of the tender, and amount in minor
    /// units.
    pub fn refunds(&self) -> impl Iterator<Item = (&str, u32, i64)> {
        let cards = self.tenders.iter().filter_map(|tender| match tender {
            Tender::Card { amount, card } => {
                let of = card.refund_of.as_ref()?;
                Some((
                    of.receipt.as_str(),
                    of.tender,
                    amount.minor().saturating_neg(),
                ))
            }
            _ => None,
        });
        let others = self.detail.refunds.iter();
        cards.chain(others.map(|of| (of.receipt.as_str(), of.tender, of.amount.minor())))
    }
}

/// One tender of a receipt, and how much of it can still be refunded. Amounts are in minor units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaidWith {
    /// As this store names it, see [`crate::ReceiptCode::name`].
    pub receipt: String,
    /// Its place among the receipt's tenders, from 1. All cash is one, the first of it.
    pub number: u32,
    pub tender: Tender,
    /// What it paid, less change.
    pub paid_minor: i64,
    /// What can still be refunded to it.
    pub left_minor: i64,
    /// It paid in another store.
    pub is_others: bool,
}

impl PaidWith {
    fn way(&self) -> Way {
        match Way::of(&self.tender) {
            Way::Account | Way::GiftCard | Way::Points if self.is_others => Way::StoreCredit,
            way => way,
        }
    }

    /// The kind of tender that gives its money back, see [`Tender::kind`].
    pub fn goes_back_as(&self) -> &'static str {
        self.way().kind()
    }

    /// The customer whose account or points were used.
    pub(crate) fn customer(&self) -> Option<&CustomerId> {
        match &self.tender {
            Tender::Account { customer, .. } | Tender::Points { customer, .. } => Some(customer),
            _ => None,
        }
    }
}

impl SoldReceipt {
    /// Its tenders in the order of refunds. A damaged receipt may have any amounts.
    pub fn paid_with(&self) -> Vec<PaidWith> {
        let mut all: Vec<PaidWith> = Vec::new();
        for (number, tender) in (1..).zip(&self.receipt.tenders) {
            let paid_minor = tender.amount().minor();
            let cash = all.iter_mut().find(|before| before.way() == Way::Cash);
            match cash.filter(|_| Way::of(tender) == Way::Cash) {
                Some(cash) => cash.paid_minor = cash.paid_minor.saturating_add(paid_minor),
                None => all.push(PaidWith {
                    receipt: self.name(),
                    number,
                    tender: tender.clone(),
                    paid_minor,
                    left_minor: 0,
                    is_others: self.is_others,
                }),
            }
        }
        // Money that was given to the customer paid for nothing.
        all.retain(|with| with.paid_minor > 0);
        all.sort_by_key(PaidWith::way);
        // Change is cash. If no cash was paid, it was for the excess of the last other tender.
        let mut change = self.receipt.change.minor().max(0);
        for with in all.iter_mut().rev() {
            let part = change.min(with.paid_minor);
            with.paid_minor -= part;
            change -= part;
            let back = self.refunded_minor.get(&with.number).copied().unwrap_or(0);
            with.left_minor = with.paid_minor.saturating_sub(back).max(0);
        }
        all
    }
}

/// What an open sale owes its customer, and the tenders to refund. Amounts are in minor units.
pub(crate) struct Refunds {
    currency: Currency,
    /// In their order.
    sources: Vec<PaidWith>,
    /// What is still owed for goods with a receipt, for gifts, for goods without a receipt, and for empties.
    receipted: i64,
    gifts: i64,
    unreceipted: i64,
    empties: i64,
    /// The tenders that may refund goods without a receipt.
    allowed: BTreeSet<String>,
    any_way: bool,
    /// See [`Trail`].
    is_from_gift: bool,
    unknown: Option<String>,
    made: Vec<Refund>,
}

impl Refunds {
    /// For a sale that owes `owed` in total, part of which these tenders have refunded.
    pub fn of(cart: &Cart, tenders: &[Tender], owed: Money, ctx: &Context<'_>) -> Refunds {
        let unreceipted = unreceipted::owed_minor(cart, owed);
        let empties = unreceipted::owed_for_empties_minor(cart, owed);
        let gifts = unreceipted::owed_for_gifts_minor(cart, owed);
        let trail = Trail::of(cart, ctx);
        let mut refunds = Refunds {
            currency: owed.currency(),
            sources: trail.sources,
            is_from_gift: trail.is_from_gift,
            unknown: trail.unknown,
            receipted: owed.minor() - unreceipted - empties - gifts,
            gifts,
            unreceipted,
            empties,
            allowed: ctx.reference.settings().unreceipted_returns.tenders.clone(),
            any_way: ctx.in_training || cart.refund_otherwise.is_some(),
            made: Vec::new(),
        };
        tenders.iter().for_each(|tender| refunds.give(tender));
        refunds
    }

    /// Refunds to tenders other than cards, whose refunds are on their own tenders.
    pub fn made(self) -> Vec<Refund> {
        self.made
    }

    fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    /// Subtracts a tender from what is owed: first from what was paid in the same way.
    fn give(&mut self, tender: &Tender) {
        let way = Way::of(tender);
        let card = match tender {
            Tender::Card { card, .. } => card.refund_of.as_ref(),
            _ => None,
        };
        let is_own = |source: &PaidWith| match card {
            Some(of) => of.receipt == source.receipt && of.tender == source.number,
            None => source.way() == way,
        };
        let given = tender.amount().minor().saturating_neg().max(0);
        let mut rest = self.give_to(is_own, given, card.is_none());
        if way == Way::StoreCredit {
            let part = rest.min(self.gifts);
            self.gifts -= part;
            rest -= part;
        }
        if self.allowed.contains(way.kind()) {
            let part = rest.min(self.unreceipted);
            self.unreceipted -= part;
            rest -= part;
        }
        let part = rest.min(self.empties);
        self.empties -= part;
        rest -= part;
        rest = self.give_to(|_| true, rest, true);
        // No tender paid for the rest, or someone allowed another way.
        let part = rest.min(self.receipted);
        self.receipted -= part;
        self.gifts -= (rest - part).min(self.gifts);
    }

    /// Refunds an amount to these tenders; returns what is left of it.
    fn give_to(&mut self, which: impl Fn(&PaidWith) -> bool, minor: i64, is_noted: bool) -> i64 {
        let mut rest = minor;
        for source in self.sources.iter_mut().filter(|source| which(source)) {
            let part = rest.min(source.left_minor).min(self.receipted);
            if part <= 0 {
                continue;
            }
            source.left_minor -= part;
            self.receipted -= part;
            rest -= part;
            if is_noted {
                self.made.push(Refund {
                    receipt: source.receipt.clone(),
                    tender: source.number,
                    amount: Money::from_minor(part, self.currency),
                });
            }
        }
        rest
    }

    fn open(&self) -> impl Iterator<Item = &PaidWith> {
        self.sources.iter().filter(|source| source.left_minor > 0)
    }

    /// What can be refunded in this way whatever paid for goods with a receipt.
    fn free(&self, way: Way) -> i64 {
        let is_credit = way == Way::StoreCredit;
        let gifts = if is_credit { self.gifts } else { 0 };
        match self.allowed.contains(way.kind()) {
            true => gifts + self.unreceipted + self.empties,
            false => gifts + self.empties,
        }
    }

    fn all(&self) -> i64 {
        self.receipted + self.gifts + self.unreceipted + self.empties
    }

    /// The most that can be refunded in this way now.
    fn most(&self, way: Way) -> i64 {
        if self.any_way {
            return self.all();
        }
        let free = self.free(way);
        let mut rest = self.receipted;
        for source in self.open() {
            if source.way() == way && way.is_somebodys() {
                return source.left_minor.min(rest);
            }
            if source.way() != way && source.way() != Way::Cash {
                return self.receipted - rest + free;
            }
            rest -= source.left_minor.min(rest);
        }
        // What no tender paid for is refunded like goods without a receipt, unless a gift or an unknown tender did.
        let is_unpaid = !self.is_from_gift && self.unknown.is_none();
        match (is_unpaid && self.allowed.contains(way.kind())) || way == Way::StoreCredit {
            true => self.receipted + free,
            false => self.receipted - rest + free,
        }
    }

    /// The default amount for this way: what was paid this way, otherwise as much as possible. If that is
    /// nothing, it is everything that is owed, which is then refused.
    pub fn usual(&self, way: Way) -> Money {
        let own = self.open().filter(|source| source.way() == way);
        let own = own.fold(0_i64, |sum, own| sum.saturating_add(own.left_minor));
        let usual = match self.any_way || way == Way::Cash || own == 0 {
            true => self.most(way),
            false => self.most(way).min(own.saturating_add(self.free(way))),
        };
        match usual {
            0 => self.money(self.all()),
            usual => self.money(usual),
        }
    }

    /// Refuses a refund in this way while another way comes first.
    pub fn may(&self, way: Way, amount: Money) -> Result<(), Refusal> {
        if amount.minor() <= self.most(way) {
            return Ok(());
        }
        let next = self.open().next();
        if let Some(receipt) = self.unknown.clone().filter(|_| next.is_none()) {
            return Err(Refusal::NoHeadOffice { receipt });
        }
        let next_way = next.map_or(Way::StoreCredit, PaidWith::way);
        let unpaid = self.receipted + self.gifts;
        let left = next.map_or(unpaid, |next| next.left_minor.min(self.receipted));
        Err(Refusal::RefundFirst {
            tender: next_way.kind().to_owned(),
            left: self.money(left),
        })
    }

    /// The single tender that an amount can be refunded to in this way, if there is one.
    pub fn source(&self, way: Way, amount: Money) -> Option<&PaidWith> {
        let source = self.open().find(|source| source.way() == way)?;
        (amount.minor() <= source.left_minor).then_some(source)
    }

    /// The next card to refund, and the amount. A card that has not been charged yet gets nothing back.
    pub fn card(&self) -> Option<(&PaidWith, Money)> {
        let mut cards = self.open().filter(|source| source.way() == Way::Card);
        let source = cards.find(|source| !source.tender.is_charged_later())?;
        Some((source, self.money(source.left_minor.min(self.receipted))))
    }
}

/// What paid for the goods that a sale takes back, through all exchanges and in all stores.
#[derive(Default)]
pub(crate) struct Trail {
    /// In the order of refunds.
    sources: Vec<PaidWith>,
    /// What food stamps paid of those goods, in minor units.
    pub food_stamps: i64,
    /// Whether some were given in exchange for a gift.
    is_from_gift: bool,
    /// A receipt of another store about which head office has said nothing.
    unknown: Option<String>,
}

impl Trail {
    pub fn of(cart: &Cart, ctx: &Context<'_>) -> Trail {
        let (mut trail, mut receipts) = (Trail::default(), Vec::new());
        trail.follow(&mut receipts, cart.live_lines(), str::to_owned);
        let mut place = 0;
        while let Some(name) = receipts.get(place).cloned() {
            place += 1;
            ctx.needs_unknown(&name);
            let Some(sold) = ctx.queries.receipt(&name) else {
                trail.unknown = trail
                    .unknown
                    .or(Some(name).filter(|name| ReceiptCode::is_others(name)));
                continue;
            };
            // A bare number on another store's receipt is one of that store.
            let name_here = |name: &str| match sold.is_others && !ReceiptCode::is_others(name) {
                true => sold.receipt.with_mark(name),
                false => ReceiptCode::name(name, ctx.store),
            };
            let lines = || sold.receipt.lines.iter();
            trail.follow(&mut receipts, lines(), name_here);
            trail.is_from_gift |=
                lines().any(|line| line.detail.returned.as_ref().is_some_and(|of| of.gift));
            // What that exchange refunded did not pay for its goods.
            let refunded = sold
                .receipt
                .tenders
                .iter()
                .filter(|tender| Way::of(tender) == Way::FoodStamps);
            trail.food_stamps = refunded.fold(trail.food_stamps, |sum, tender| {
                sum.saturating_add(tender.amount().minor().min(0))
            });
            trail.sources.extend(sold.paid_with());
        }
        // Food stamps get back only what they paid of the returned goods.
        let mut rest = trail.food_stamps.max(0);
        for source in trail
            .sources
            .iter_mut()
            .filter(|source| source.way() == Way::FoodStamps)
        {
            source.left_minor = source.left_minor.min(rest);
            rest -= source.left_minor;
        }
        trail.sources.sort_by_key(PaidWith::way);
        trail
    }

    /// Adds the receipts of the goods that these lines return.
    fn follow<'a>(
        &mut self,
        receipts: &mut Vec<String>,
        lines: impl Iterator<Item = &'a Line>,
        name_here: impl Fn(&str) -> String,
    ) {
        for of in lines.filter_map(|line| line.detail.returned.as_ref()) {
            let covered = of.cost.tax_detail.food_stamps.map_or(0, Money::minor);
            self.food_stamps = self.food_stamps.saturating_sub(covered);
            let name = name_here(&of.receipt);
            if of.unreceipted.is_none()
                && !of.gift
                && receipts.len() < RECEIPTS_MAX
                && !receipts.contains(&name)
            {
                receipts.push(name);
            }
        }
    }
}

/// Allows any way to refund the money of the open sale.
pub(crate) fn otherwise(
    register: &Register,
    who: &Who<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    who.may(Permission::RefundOtherwise, ctx)?;
    Ok(vec![Event::RefundOtherwise {
        cart: cart.id,
        reason: OverrideReason {
            by: who.id(),
            reason: reasoned(reason)?,
        },
    }])
}
