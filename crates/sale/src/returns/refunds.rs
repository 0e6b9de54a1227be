//! Refunds go to the tenders that paid for the returned items, in a fixed order.
//!
//! Card payments are refunded to the card, purchases on account reduce the account balance, and so on in the
//! order of [`RefundMethod`]. Cash payments come last and may be refunded with any method. A sufficiently
//! senior employee can override the refund method for an open sale.
//!
//! Items received in an exchange were paid for by the tenders of the original purchase, so the refund follows
//! the chain of receipts back to that purchase. The refund receipt records the amount refunded to each
//! tender. The ledger tracks these amounts so that no lane refunds them again.
//!
//! Someone with a gift receipt did not pay for the items, so they get store credit.
//!
//! Account, gift card and points balances are held in one store's ledger. If such a tender was used in
//! another store, the refund is store credit.

use std::collections::BTreeSet;

use catalog::Permission;
use model::{
    Cart, CartEvent, CartPhase, Event, Line, OverrideReason, ReceiptCode, Refund, RefundMethod,
    RefundOption, RefundableTender, Refusal, Register, Tender,
};
use money::{Currency, Money};

use crate::context::Decision;
use crate::returns::unreceipted;
use crate::session::employees::{Operator, require_reason};
use crate::{Context, price_cart};

/// The maximum number of earlier receipts to examine when tracing a sale's returned items back through
/// exchanges.
const RECEIPTS_MAX: usize = 20;

/// The amount an open sale owes the customer, and the tenders to refund it to. Amounts are in minor units.
pub(crate) struct RefundPlan {
    currency: Currency,
    /// The original tenders, in refund order.
    sources: Vec<RefundableTender>,
    /// The amounts still owed for each kind of return: with a receipt, with a gift receipt, without a
    /// receipt, and for bottles.
    receipted: i64,
    gifts: i64,
    unreceipted: i64,
    bottle_returns: i64,
    /// The tender types allowed for refunds without a receipt.
    allowed: BTreeSet<String>,
    allows_any_method: bool,
    /// See [`PaymentTrail`].
    is_from_gift: bool,
    unknown: Option<String>,
    recorded: Vec<Refund>,
}

impl RefundPlan {
    /// Computes the refund state of a sale that owes `owed` in total and has already refunded `tenders`.
    pub fn for_cart(cart: &Cart, tenders: &[Tender], owed: Money, ctx: &Context<'_>) -> RefundPlan {
        let unreceipted = unreceipted::owed_minor(cart, owed);
        let bottle_returns = unreceipted::owed_for_bottles_minor(cart, owed);
        let gifts = unreceipted::owed_for_gifts_minor(cart, owed);
        let trail = PaymentTrail::trace(cart, ctx);
        let mut refunds = RefundPlan {
            currency: owed.currency(),
            sources: trail.sources,
            is_from_gift: trail.is_from_gift,
            unknown: trail.unknown,
            receipted: owed.minor() - unreceipted - bottle_returns - gifts,
            gifts,
            unreceipted,
            bottle_returns,
            allowed: ctx.reference.settings().unreceipted_returns.tenders.clone(),
            allows_any_method: ctx.in_training || cart.refund_override.is_some(),
            recorded: Vec::new(),
        };
        tenders
            .iter()
            .for_each(|tender| refunds.apply_tender(tender));
        refunds
    }

    /// Returns the refunds made to non-card tenders. A card refund is recorded in its own tender instead.
    pub fn into_refunds(self) -> Vec<Refund> {
        self.recorded
    }

    fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    /// Subtracts a refund tender from the amount owed, starting with payments made by the same method.
    fn apply_tender(&mut self, tender: &Tender) {
        let method = RefundMethod::for_tender(tender);
        let card = match tender {
            Tender::Card { card, .. } => card.refund_of.as_ref(),
            _ => None,
        };
        let is_own = |source: &RefundableTender| match card {
            Some(of) => of.receipt == source.receipt && of.tender == source.number,
            None if method == RefundMethod::Custom => source.tender.kind() == tender.kind(),
            None => source.method() == method,
        };
        let given = tender.amount().minor().saturating_neg().max(0);
        let mut rest = self.refund_to(is_own, given, card.is_none());
        if method == RefundMethod::StoreCredit {
            let part = rest.min(self.gifts);
            self.gifts -= part;
            rest -= part;
        }
        if self.allowed.contains(method.tender_kind()) {
            let part = rest.min(self.unreceipted);
            self.unreceipted -= part;
            rest -= part;
        }
        let part = rest.min(self.bottle_returns);
        self.bottle_returns -= part;
        rest -= part;
        rest = self.refund_to(|_| true, rest, true);
        // Anything left over either has no original tender or was refunded with an overridden method.
        let part = rest.min(self.receipted);
        self.receipted -= part;
        self.gifts -= (rest - part).min(self.gifts);
    }

    /// Refunds an amount to the matching original tenders and returns the remainder.
    fn refund_to(
        &mut self,
        which: impl Fn(&RefundableTender) -> bool,
        minor: i64,
        should_record: bool,
    ) -> i64 {
        let mut rest = minor;
        for source in self.sources.iter_mut().filter(|source| which(source)) {
            let part = rest.min(source.refundable_minor).min(self.receipted);
            if part <= 0 {
                continue;
            }
            source.refundable_minor -= part;
            self.receipted -= part;
            rest -= part;
            if should_record {
                self.recorded.push(Refund {
                    receipt: source.receipt.clone(),
                    tender: source.number,
                    amount: Money::from_minor(part, self.currency),
                });
            }
        }
        rest
    }

    fn refundable_sources(&self) -> impl Iterator<Item = &RefundableTender> {
        self.sources
            .iter()
            .filter(|source| source.refundable_minor > 0)
    }

    /// Returns the amount that can be refunded with this method regardless of the original tenders.
    fn unrestricted_minor(&self, method: RefundMethod) -> i64 {
        let is_credit = method == RefundMethod::StoreCredit;
        let gifts = if is_credit { self.gifts } else { 0 };
        if self.allowed.contains(method.tender_kind()) {
            gifts + self.unreceipted + self.bottle_returns
        } else {
            gifts + self.bottle_returns
        }
    }

    fn total_owed(&self) -> i64 {
        self.receipted + self.gifts + self.unreceipted + self.bottle_returns
    }

    /// Returns the most that can currently be refunded with this method.
    fn max_refund(&self, method: RefundMethod) -> i64 {
        if self.allows_any_method {
            return self.total_owed();
        }
        let unrestricted = self.unrestricted_minor(method);
        let mut rest = self.receipted;
        for source in self.refundable_sources() {
            if source.method() == method && method.is_personal() {
                return source.refundable_minor.min(rest);
            }
            if source.method() != method && source.method() != RefundMethod::Cash {
                return self.receipted - rest + unrestricted;
            }
            rest -= source.refundable_minor.min(rest);
        }
        // An amount with no original tender is refunded like a return without a receipt. If it traces back to
        // a gift or an unknown receipt, only store credit is allowed.
        let is_unpaid = !self.is_from_gift && self.unknown.is_none();
        if (is_unpaid && self.allowed.contains(method.tender_kind()))
            || method == RefundMethod::StoreCredit
        {
            self.receipted + unrestricted
        } else {
            self.receipted - rest + unrestricted
        }
    }

    /// Returns the default amount to refund with this method. This is the amount originally paid with the
    /// method or, if there is none, the most that it can refund. If the method cannot refund anything,
    /// returns the full amount owed, so that `check_allowed` refuses it with an explanation.
    pub fn default_amount(&self, method: RefundMethod) -> Money {
        let own = self
            .refundable_sources()
            .filter(|source| source.method() == method);
        let own = own.fold(0_i64, |sum, own| sum.saturating_add(own.refundable_minor));
        let default_amount = if self.allows_any_method || method == RefundMethod::Cash || own == 0 {
            self.max_refund(method)
        } else {
            self.max_refund(method)
                .min(own.saturating_add(self.unrestricted_minor(method)))
        };
        match default_amount {
            0 => self.money(self.total_owed()),
            default_amount => self.money(default_amount),
        }
    }

    /// Refuses a refund with this method if another method must be used first.
    pub fn check_allowed(&self, method: RefundMethod, amount: Money) -> Result<(), Refusal> {
        if amount.minor() <= self.max_refund(method) {
            return Ok(());
        }
        let next = self.refundable_sources().next();
        if let Some(receipt) = self.unknown.clone().filter(|_| next.is_none()) {
            return Err(Refusal::HeadOfficeUnreachable { receipt });
        }
        let store_credit = RefundMethod::StoreCredit.tender_kind();
        let unpaid = self.receipted + self.gifts;
        let left = next.map_or(unpaid, |next| next.refundable_minor.min(self.receipted));
        Err(Refusal::RefundFirst {
            tender: next
                .map_or(store_credit, RefundableTender::refund_kind)
                .to_owned(),
            left: self.money(left),
        })
    }

    /// Returns whether the refund is not tied to the original tenders.
    pub fn allows_any_method(&self) -> bool {
        self.allows_any_method
    }

    /// Returns whether the next payment to refund was made with this method.
    fn is_next(&self, method: RefundMethod) -> bool {
        let next = self.refundable_sources().next();
        next.is_some_and(|next| next.method() == method)
    }

    /// Returns the original tender for this method, if it can cover the whole amount.
    pub fn source_tender(&self, method: RefundMethod, amount: Money) -> Option<&RefundableTender> {
        let source = self
            .refundable_sources()
            .find(|source| source.method() == method)?;
        (amount.minor() <= source.refundable_minor).then_some(source)
    }

    /// Returns the next card to refund and the amount. Cards that have not been charged yet are skipped.
    pub fn next_card(&self) -> Option<(&RefundableTender, Money)> {
        let mut cards = self
            .refundable_sources()
            .filter(|source| source.method() == RefundMethod::Card);
        let source = cards.find(|source| !source.tender.is_charged_later())?;
        Some((
            source,
            self.money(source.refundable_minor.min(self.receipted)),
        ))
    }
}

/// The tenders that paid for a sale's returned items, traced through exchanges and across stores.
#[derive(Default)]
pub(crate) struct PaymentTrail {
    /// The original tenders, in refund order.
    sources: Vec<RefundableTender>,
    /// The part of the returned items that was paid with EBT, in minor units.
    pub ebt: i64,
    /// Whether any of the items were received in exchange for a gift.
    is_from_gift: bool,
    /// A receipt from another store that head office has not provided.
    unknown: Option<String>,
}

impl PaymentTrail {
    pub fn trace(cart: &Cart, ctx: &Context<'_>) -> PaymentTrail {
        let (mut trail, mut receipts) = (PaymentTrail::default(), Vec::new());
        trail.follow_returns(&mut receipts, cart.live_lines(), str::to_owned);
        let mut place = 0;
        while let Some(name) = receipts.get(place).cloned() {
            place += 1;
            ctx.request_remote_receipt(&name);
            let Some(sold) = ctx.queries.receipt(&name) else {
                trail.unknown = trail
                    .unknown
                    .or(Some(name).filter(|name| ReceiptCode::is_from_other_store(name)));
                continue;
            };
            // A receipt number without a store mark belongs to the store that issued the receipt it appears
            // on, which may not be this store.
            let local_name = |name: &str| {
                if sold.is_from_other_store && !ReceiptCode::is_from_other_store(name) {
                    sold.receipt.append_store_mark(name)
                } else {
                    ReceiptCode::to_local_id(name, ctx.store)
                }
            };
            let lines = || sold.receipt.lines.iter();
            trail.follow_returns(&mut receipts, lines(), local_name);
            trail.is_from_gift |=
                lines().any(|line| line.detail.returned.as_ref().is_some_and(|of| of.gift));
            // EBT that was refunded during the exchange did not pay for the replacement items.
            let refunded = sold
                .receipt
                .tenders
                .iter()
                .filter(|tender| RefundMethod::for_tender(tender) == RefundMethod::Ebt);
            trail.ebt = refunded.fold(trail.ebt, |sum, tender| {
                sum.saturating_add(tender.amount().minor().min(0))
            });
            trail.sources.extend(sold.refundable_tenders());
        }
        // Limit the EBT refund to the amount that EBT paid for the returned items.
        let mut rest = trail.ebt.max(0);
        for source in trail
            .sources
            .iter_mut()
            .filter(|source| source.method() == RefundMethod::Ebt)
        {
            source.refundable_minor = source.refundable_minor.min(rest);
            rest -= source.refundable_minor;
        }
        trail.sources.sort_by_key(RefundableTender::method);
        trail
    }

    /// Adds the original receipts of the items that these lines return.
    fn follow_returns<'a>(
        &mut self,
        receipts: &mut Vec<String>,
        lines: impl Iterator<Item = &'a Line>,
        local_name: impl Fn(&str) -> String,
    ) {
        for of in lines.filter_map(|line| line.detail.returned.as_ref()) {
            let covered = of.cost.tax_detail.ebt_paid.map_or(0, Money::minor);
            self.ebt = self.ebt.saturating_sub(covered);
            let Some((receipt, _)) = of.sold_line() else {
                continue;
            };
            let name = local_name(receipt);
            if !of.gift && receipts.len() < RECEIPTS_MAX && !receipts.contains(&name) {
                receipts.push(name);
            }
        }
    }
}

/// Returns the tenders to offer for the open sale's refund: the next original tender, followed by cash and store
/// credit if they are allowed. The list is empty unless the sale owes the customer money.
pub fn refund_options(register: &Register, ctx: &Context<'_>) -> Vec<RefundOption> {
    let register = register.active_register();
    let Some(cart) = &register.cart else {
        return Vec::new();
    };
    let due = match cart.phase {
        CartPhase::Paying { due, .. } => due,
        CartPhase::Selling => {
            price_cart(cart, ctx.book, ctx.now, ctx.reference.settings().currency).total
        }
    };
    if !due.is_negative() {
        return Vec::new();
    }
    let mut plan = RefundPlan::for_cart(cart, &cart.tenders, -due, ctx);
    plan.allows_any_method |= register.is_training;
    let original = plan.refundable_sources().next();
    let original = original.map(|source| (source.method(), source.refund_kind()));
    let others = [RefundMethod::Cash, RefundMethod::StoreCredit]
        .into_iter()
        .filter(|method| !plan.is_next(*method))
        .map(|method| (method, method.tender_kind()));
    let methods = original.into_iter().chain(others);
    methods
        .filter(|(method, _)| plan.max_refund(*method) > 0)
        .map(|(method, kind)| RefundOption {
            kind: kind.to_owned(),
            amount: plan.default_amount(method),
        })
        .collect()
}

/// Allows the open sale to be refunded with any method.
pub(crate) fn override_method(
    register: &Register,
    operator: &Operator<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    operator.require(Permission::OverrideRefundMethod, ctx)?;
    Ok(vec![Event::Cart(CartEvent::RefundMethodOverridden {
        cart: cart.id,
        reason: OverrideReason {
            by: operator.id(),
            reason: require_reason(reason)?,
        },
    })])
}
