//! Refunds pay out the funds that a sale's returns brought into it, each by its own method.
//!
//! There is no other source of a refund. Payments are refunded by [`catalog::TenderProperties::refund_order`]. Cash
//! comes last and may be refunded with any method. A sufficiently senior employee can override the method for an
//! open sale, and the receipt then names them.
//!
//! No override pays out a card payment that was declined later, or whose tip a void must return.

use std::collections::BTreeSet;

use catalog::{CustomerId, Permission};
use model::{
    CardCharge, CardTenderRef, Cart, CartEvent, CartPhase, Event, Fund, FundOrigin, Line,
    RefundOption, Refusal, Register, StoreId, Tender, TenderKind, Totals, sum_unverified,
};
use money::{Currency, Money};

use crate::payment::funding;
use crate::returns::{portions, voids};
use crate::{Context, Decider, Decision, Result, price_cart, register};

/// The funds that an open sale still has to refund. Amounts are in minor units.
pub(crate) struct RefundPlan {
    currency: Currency,
    store: StoreId,
    mark: String,
    /// In refund order.
    funds: Vec<Fund>,
    /// The funds before any refund.
    original: Vec<Fund>,
    /// The tender types allowed for refunds without a receipt.
    unreceipted_tenders: BTreeSet<TenderKind>,
    allows_any_method: bool,
    /// The card payments that no other method may refund, each with the reason.
    card_only: Vec<(CardTenderRef, Refusal)>,
}

impl RefundPlan {
    /// Computes what a sale with these totals still owes after its tenders.
    pub fn for_cart(cart: &Cart, totals: &Totals, ctx: &Context<'_>) -> RefundPlan {
        let mark = ctx.store.mark();
        let mut funds = funding::exchange(cart, totals, ctx.reference).unused;
        funds.sort_by_key(|fund| (fund.origin.refund_order(&mark), !fund.origin.is_payment()));
        let charges = funds.iter().filter_map(|fund| fund.origin.charge());
        let card_only = charges.filter_map(|charge| {
            let source = voids::local_source(charge, ctx.store);
            let reason = if ctx.live.recorded().is_charge_declined(&source) {
                Refusal::NeverPaid
            } else if returns_tip(cart, &source, ctx) {
                Refusal::TipOnCard
            } else {
                return None;
            };
            Some((charge.source.clone(), reason))
        });

        let mut plan = RefundPlan {
            card_only: card_only.collect(),
            currency: totals.total.currency(),
            store: ctx.store,
            mark,
            original: funds.clone(),
            funds,
            unreceipted_tenders: ctx.settings().unreceipted_returns.tenders.clone(),
            allows_any_method: ctx.in_training || cart.refund_override.is_some(),
        };

        plan.apply_tenders(&cart.tenders);
        plan
    }

    fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    /// Whether `method` is the fund's own refund method. All custom tenders share one.
    fn is_own(&self, fund: &Fund, method: &TenderKind) -> bool {
        fund.origin.refund_order(&self.mark) == method.properties().refund_order
    }

    /// Returns the reason why only its card can take a fund back, whatever a manager allows.
    fn card_only(&self, fund: &Fund) -> Option<&Refusal> {
        let charge = fund.origin.charge()?;
        let found = self
            .card_only
            .iter()
            .find(|(source, _)| *source == charge.source);
        found.map(|(_, reason)| reason)
    }

    /// Subtracts refunds from the funds. Cash and its rounding are one refund.
    pub fn apply_tenders(&mut self, tenders: &[Tender]) {
        for refund in tenders.chunk_by(|_, next| next.is_rounding()) {
            let minor: i64 = refund.iter().map(|tender| tender.amount().minor()).sum();
            self.apply_tender(&refund[0], -minor);
        }
    }

    /// Subtracts a refund from its own funds, then from others that accept its method, and then from any.
    fn apply_tender(&mut self, tender: &Tender, mut rest: i64) {
        let method = &tender.kind().refund_kind();
        let is_own = |fund: &Fund| match (&fund.origin, tender) {
            (FundOrigin::Card(charge), Tender::Card { card, .. }) => {
                card.refund_of == Some(voids::local_source(charge, self.store))
            }
            (FundOrigin::Custom { kind }, _) => kind == method,
            _ => self.is_own(fund, method),
        };

        let mut order = Vec::from_iter(0..self.funds.len());
        order.sort_by_key(|place| {
            let fund = &self.funds[*place];
            let accepts = self.accepts(fund, method);
            (!(accepts && is_own(fund)), !accepts)
        });

        for place in order {
            rest -= self.funds[place].split_off(rest).minor;
        }
        self.funds.retain(|fund| fund.minor > 0);
    }

    /// Whether a fund may be refunded with this method. An override does not lift the store's limits on
    /// returns without a receipt.
    fn accepts(&self, fund: &Fund, method: &TenderKind) -> bool {
        match fund.origin {
            FundOrigin::NoReceipt { cash } if *method == TenderKind::Cash => cash,
            FundOrigin::NoReceipt { .. } => self.unreceipted_tenders.contains(method),
            FundOrigin::Cash | FundOrigin::BottleReturn => true,
            FundOrigin::Card(_) if self.card_only(fund).is_some() => *method == TenderKind::Card,
            FundOrigin::Card(_) if failpoints::is("card-refunded-with-any-tender") => true,
            _ => self.allows_any_method || self.is_own(fund, method),
        }
    }

    /// Returns the most that can currently be refunded with this method.
    fn max_refund(&self, method: &TenderKind) -> i64 {
        debug_assert!(
            self.funds
                .is_sorted_by_key(|fund| fund.origin.refund_order(&self.mark)),
            "funds stay in refund order"
        );

        let mut sum = 0;
        let mut is_waiting = false;

        for fund in &self.funds {
            let is_ordered = fund.origin.is_payment() && !self.allows_any_method;
            if !self.accepts(fund, method) {
                is_waiting |= is_ordered;
            } else if is_ordered && is_waiting {
                // A refund must not reach this payment yet. `apply_tender` takes it before any later fund, and
                // before all others if it is the method's own.
                return if self.is_own(fund, method) { 0 } else { sum };
            } else {
                if is_ordered && method.properties().is_personal && self.is_own(fund, method) {
                    return fund.minor;
                }
                sum += fund.minor;
            }
        }

        sum
    }

    /// Returns the default amount to refund with this method. This is the amount of the method's own funds
    /// or, if there are none, the most that it can refund. If the method cannot refund anything, returns the
    /// full amount owed, so that `check_allowed` refuses it with an explanation.
    pub fn default_amount(&self, method: &TenderKind) -> Money {
        let sum = |counts: &dyn Fn(&Fund) -> bool| -> i64 {
            let funds = self.funds.iter().filter(|fund| counts(fund));
            funds.map(|fund| fund.minor).sum()
        };

        let mut minor = self.max_refund(method);
        if !self.allows_any_method && sum(&|fund| self.is_own(fund, method)) > 0 {
            minor = minor.min(sum(&|fund| {
                self.accepts(fund, method)
                    && (self.is_own(fund, method) || !fund.origin.is_payment())
            }));
        }
        self.money(if minor == 0 { sum(&|_| true) } else { minor })
    }

    /// Refuses a refund that exceeds the funds that may be refunded with this method now.
    pub fn check_allowed(&self, method: &TenderKind, amount: Money) -> Result {
        let max = self.max_refund(method);
        if amount.minor() <= max {
            return Ok(());
        }

        let mut others = self.funds.iter().filter(|fund| !self.accepts(fund, method));
        let next = others.next().or(self.funds.first());
        let next = next.ok_or(Refusal::NotForRefunds)?;
        Err(match next.origin {
            FundOrigin::NoReceipt { .. } => Refusal::RefundLimit {
                tender: method.clone(),
                left: self.money(max),
            },
            _ if let Some(reason) = self.card_only(next) => reason.clone(),
            _ => Refusal::RefundFirst {
                tender: next.origin.refund_kind(&self.mark),
                left: self.money(next.minor),
            },
        })
    }

    /// Returns the unverified value that is still to be refunded, in minor units.
    pub fn unverified_minor(&self) -> i64 {
        sum_unverified(&self.funds)
    }

    /// Returns whether the refund is not tied to the original tenders.
    pub fn allows_any_method(&self) -> bool {
        self.allows_any_method
    }

    /// Returns the origin of the first fund that is refunded with this method, if that fund covers `amount`.
    pub fn source(&self, method: &TenderKind, amount: Money) -> Option<&FundOrigin> {
        let fund = self.funds.iter().find(|fund| self.is_own(fund, method))?;
        (amount.minor() <= fund.minor).then_some(&fund.origin)
    }

    /// Returns the part of the whole refund that a customer paid with this store's points, and those points.
    pub fn paid_in_points(&self, payer: &CustomerId) -> (Money, i64) {
        for fund in &self.original {
            if let FundOrigin::Points {
                store,
                customer,
                points,
            } = &fund.origin
                && *store == self.mark
                && customer == payer
            {
                return (self.money(fund.minor), *points);
            }
        }
        (self.money(0), 0)
    }

    /// Returns the card charges to refund, in order, with their amounts.
    pub fn cards(&self) -> impl Iterator<Item = (&CardCharge, Money)> {
        self.funds.iter().filter_map(|fund| match &fund.origin {
            FundOrigin::Card(charge) => Some((charge.as_ref(), self.money(fund.minor))),
            _ => None,
        })
    }
}

/// Whether the sale voids this charge's receipt, and so owes a tip or surcharge too.
fn returns_tip(cart: &Cart, charge: &CardTenderRef, ctx: &Context<'_>) -> bool {
    let void = cart
        .voids
        .as_ref()
        .filter(|void| void.receipt == charge.receipt);
    let Some(sold) = void.and_then(|void| ctx.live.receipt(&void.receipt)) else {
        return false;
    };

    let tender = crate::input::numbered(&sold.receipt.tenders, charge.tender);
    tender.is_some_and(|tender| tender.extras_minor() > 0)
}

/// Returns what rounding has withheld from the earlier cash refunds of the receipts that a sale returns, or a negative
/// amount if it has added to them. The next refund makes up for it, so a receipt's refunds are rounded as a whole.
pub(crate) fn unpaid_rounding(cart: &Cart, step_minor: i64, ctx: &Context<'_>) -> Money {
    let returns = cart.live_lines().filter_map(Line::receipted_return);
    let receipts = BTreeSet::from_iter(returns.map(|(receipt, ..)| receipt));

    let mut unpaid = ctx.money(0);
    for sold in receipts.into_iter().filter_map(|id| ctx.live.receipt(id)) {
        let funds = (0..).zip(sold.receipt.funding());
        let cash = funds.filter(|(_, fund)| fund.origin == FundOrigin::Cash);
        let taken =
            cash.map(|(index, fund)| fund.minor.saturating_sub(sold.remainder.fund_minor(index)));

        let refunded = ctx.money(taken.fold(0, i64::saturating_add));
        unpaid += refunded - catalog::round_to_cash(refunded, step_minor);
    }
    unpaid
}

/// Returns the tenders to offer for the open sale's refund: the next original tender, followed by cash and store
/// credit if they are allowed. The list is empty unless the sale owes the customer money.
pub fn refund_options(register: &Register, ctx: &Context<'_>) -> Vec<RefundOption> {
    let register = register.active_register();
    let Some(mut cart) = register.cart.clone() else {
        return Vec::new();
    };

    let at = match cart.phase {
        CartPhase::Paying { at, .. } => at,
        CartPhase::Selling => {
            if let Ok(Some(valued)) = portions::revalue(&cart, ctx) {
                register::evolve_cart(&mut cart, &valued);
            }
            ctx.now
        }
    };
    let totals = price_cart(&cart, ctx.book, at, ctx.currency());
    if !totals.total.is_negative() {
        return Vec::new();
    }

    let mut plan = RefundPlan::for_cart(&cart, &totals, ctx);
    plan.allows_any_method |= register.is_training;

    let original = plan.funds.iter().find(|fund| fund.origin.is_payment());
    let original = original.map(|fund| fund.origin.refund_kind(&plan.mark));
    let mut others = vec![TenderKind::Cash, TenderKind::StoreCredit];
    others.retain(|kind| Some(kind) != original.as_ref());

    let kinds = original.into_iter().chain(others);
    kinds
        .filter(|kind| plan.max_refund(kind) > 0)
        .map(|kind| RefundOption {
            amount: plan.default_amount(&kind),
            kind,
        })
        .collect()
}

impl Decider<'_> {
    /// Allows the open sale to be refunded with any method.
    pub fn override_refund_method(&self, reason: &str) -> Decision {
        let cart = self.register.require_sale()?;
        self.require(Permission::OverrideRefundMethod)?;
        Ok(vec![Event::Cart(CartEvent::RefundMethodOverridden {
            cart: cart.id,
            reason: self.operator.override_reason(reason)?,
        })])
    }
}
