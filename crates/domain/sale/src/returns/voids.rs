//! Post-voids: undoing a whole receipt shortly after it was completed by mistake.
//!
//! A void is a separate receipt, structured like a return. Each of its lines returns one original line at
//! exactly its original cost. This also restores stock, points and limits, and prevents further returns. The
//! void's tenders are the original tenders, negated. Unlike a return, a void also undoes account payments and
//! gift card loads, as long as the money has not been spent.
//!
//! Cards are refunded first, one at a time. The terminal that made a charge reverses it. If a different
//! terminal is used for an online payment, or the reversal is declined, the card gets a refund instead.
//! The sale stays open until the last card is refunded, and like any return it can be suspended or refunded with
//! another method.

use std::collections::BTreeMap;

use catalog::Permission;
use model::{
    Account, BusinessDay, CardCharge, CardOperation, CardPayment, CardTenderRef, Cart, CartEvent,
    CartId, CartPhase, Event, LimitedResource, Line, LineTotal, OverrideReason, PostVoid, Posting,
    PresentedCoupon, PrintedCoupon, Reason, Receipt, ReceiptCode, Refusal, Register, ReturnBasis,
    ReturnFunding, ReturnOrigin, SaleEvent, SoldReceipt, StoreId, Tender, truncate_text,
};
use money::Money;

use crate::cart::open::{next_cart_id, open_cart};
use crate::operations::customers;
use crate::payment::{gift_cards, points};
use crate::register::register_after;
use crate::returns::receipted::{build_return_line, uniform_refund};
use crate::returns::{lookup, portions};
use crate::{Context, Decider, Decision, Result, evolve, price_cart};

/// Builds the details for voiding a receipt: the single-use codes that become usable again and the printed
/// coupons that are revoked.
pub(crate) fn build_post_void(
    receipt: &Receipt,
    reason: OverrideReason,
    ctx: &Context<'_>,
) -> PostVoid {
    let coupons = receipt.detail.coupons_printed.iter();
    let coupons = coupons.map(PrintedCoupon::to_presented);
    // A coupon that was already redeemed is not revoked.
    let is_unused = |coupon: &PresentedCoupon| {
        let single = coupon.single_use_id();
        single.is_some_and(|single| ctx.queries.coupon_redeemed_on(&single).is_none())
    };

    PostVoid {
        receipt: receipt.id.clone(),
        reason,
        released: receipt.single_use_ids().collect(),
        coupons: coupons.filter(is_unused).collect(),
        duplicate_of: None,
    }
}

impl Decider<'_> {
    /// Returns the event that abandons the void. Only valid before anything has been refunded.
    pub fn abandon_void(&self, void: &PostVoid, cart: CartId) -> Event {
        Event::Sale(SaleEvent::CartVoided {
            cart,
            reason: void.reason.reason.clone(),
            at: self.now,
        })
    }

    /// Voids a receipt, or starts voiding it if it has card payments.
    pub fn void_receipt(&self, receipt: &str, reason: &str) -> Decision {
        self.register.require_no_sale()?;

        self.request_receipt(receipt);
        self.require(Permission::VoidReceipt)?;
        let reason = self.operator.override_reason(reason)?;

        let (_, sold) = lookup::find_receipt_to_refund(receipt, self.ctx)?;
        check_voidable(&self.today(), &sold, self.ctx)?;
        let receipt = &sold.receipt;
        self.check_limit(receipt.totals.total, |limits| limits.return_minor)?;
        let moves_cash = |tender: &Tender| tender.is_in_drawer() || tender.cash_back().is_some();
        if receipt.tenders.iter().any(moves_cash) {
            self.check_drawer_assigned()?;
        }

        let (mut events, after) = open_void(
            self.register,
            receipt,
            build_post_void(receipt, reason, self.ctx),
            self.ctx,
        )?;

        let resource = LimitedResource::Refund(receipt.id.clone());
        if self.live.is_unconfirmed(&resource) {
            return Err(crate::reservations::chain::in_use_elsewhere(
                &resource, self.ctx,
            ));
        }

        self.request_points(receipt);
        events.extend(Decider::new(&after, self.operator, self.ctx).next_void_step()?);
        Ok(events)
    }

    /// Performs the next step of a void: refunds the next card or, once all cards are done, all remaining
    /// tenders.
    pub fn next_void_step(&self) -> Decision {
        let cart = self.register.require_sale()?;
        let voids = cart.voids.as_ref().ok_or(Refusal::NotPaying)?;
        let sold = self.live.receipt(&voids.receipt);
        let sold = sold.ok_or_else(|| Refusal::UnknownReceipt {
            receipt: voids.receipt.to_string(),
        })?;

        // Recheck, because the void may have been open or suspended for a while.
        if cart.tenders.is_empty() {
            check_voidable(&self.today(), &sold, self.ctx)?;
        }

        match unrefunded_cards(&sold.receipt, cart).next() {
            Some((of, paid, card)) => self.undo_charge(cart, of, paid.amount(), card),
            None => self.apply_accepted_tenders(reversed_tenders(&sold.receipt, cart, self.ctx)?),
        }
    }

    /// Continues a void by card. Returns `None` if there is no void, or if an ordinary refund will do.
    ///
    /// A charge with a tip or surcharge always goes back whole, even after an override has paid out other tenders.
    pub fn continue_void(&self) -> Option<Decision> {
        let cart = self.register.cart.as_ref()?;
        if can_continue(cart) {
            return Some(self.next_void_step());
        }

        let sold = self.live.receipt(&cart.voids.as_ref()?.receipt)?;
        let mut cards = unrefunded_cards(&sold.receipt, cart);
        let (of, paid, card) = cards.find(|(_, paid, _)| paid.extras_minor() > 0)?;
        Some(self.undo_charge(cart, of, paid.amount(), card))
    }

    /// Requests that the whole charge for a tender of `amount` goes back to its card.
    fn undo_charge(
        &self,
        cart: &Cart,
        of: CardTenderRef,
        amount: Money,
        card: &CardPayment,
    ) -> Decision {
        let terminal = self.terminal.ok_or(Refusal::NoTerminal)?;
        // Only the terminal that has stored an offline payment can undo it without the acquirer.
        let request = if terminal == card.terminal || card.approval.offline {
            let operation = CardOperation::Reverse {
                amount: card.approval.amount,
                original: card.approval.transaction.clone(),
                tender: None,
                source: Some(of),
            };
            let mut request = self.card_request(cart.id, &card.terminal, operation);
            if terminal != card.terminal {
                request.route.clone_from(&card.route);
            }
            request
        } else {
            self.card_request(
                cart.id,
                terminal,
                full_refund(Some(of), None, amount, card, terminal),
            )
        };
        self.send_request(Vec::new(), request)
    }
}

/// Opens a void. Returns its events up to the start of payment, together with the resulting register state.
pub(crate) fn open_void(
    register: &Register,
    receipt: &Receipt,
    voids: PostVoid,
    ctx: &Context<'_>,
) -> Result<(Vec<Event>, Register)> {
    let cart = next_cart_id(register, ctx);

    let reason = voids.reason.reason.clone();
    let mut events = vec![open_cart(register, None, Some(Box::new(voids)), ctx)];
    // Ignore a customer who has since been erased, because they have no balance to protect.
    let customer = receipt.customer.as_ref();
    events.extend(customer.and_then(|id| customers::set_customer_event(id, cart, ctx).ok()));

    let mut sold = SoldReceipt::new(receipt.clone());
    for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
        let line = reversal_line(&mut sold, line, total, &reason)?;
        events.push(Event::Cart(CartEvent::LineAdded { cart, line }));
    }

    let mut after = register_after(register, &events);
    let open = after.require_sale()?;
    let began = Event::Cart(CartEvent::TenderStarted {
        cart,
        at: ctx.now,
        due: price_cart(open, ctx.book, ctx.now, receipt.change.currency()).total,
        as_of: None,
    });
    evolve(&mut after, &began);
    events.push(began);

    debug_assert!(
        after.cart.as_ref().is_some_and(can_continue),
        "a new void is ready to refund its first tender"
    );
    Ok((events, after))
}

/// Refuses a receipt that cannot be voided on this business day.
pub(crate) fn check_voidable(day: &BusinessDay, sold: &SoldReceipt, ctx: &Context<'_>) -> Result {
    let receipt = &sold.receipt;
    if let Some(by) = &receipt.detail.voided_by {
        return Err(Refusal::ReceiptVoided {
            receipt: receipt.id.to_string(),
            by: by.to_string(),
        });
    }

    match reason_not_voidable(day, sold, ctx) {
        None => Ok(()),
        Some(reason) => Err(Refusal::NotVoidable {
            receipt: sold.local_id().to_string(),
            why: Box::new(reason),
        }),
    }
}

fn reason_not_voidable(day: &BusinessDay, sold: &SoldReceipt, ctx: &Context<'_>) -> Option<Reason> {
    let receipt = &sold.receipt;

    if sold.is_from_other_store {
        Some(Reason::FromOtherStore)
    } else if receipt.is_void_or_return() {
        Some(Reason::ContainsReturns)
    } else if receipt.day != *day {
        Some(Reason::DifferentDay(receipt.day.to_string()))
    } else if sold.has_refunds()
        || receipt
            .lines
            .iter()
            .any(|line| crate::returns::receipted::is_serial_returned(line, Some(&receipt.id), ctx))
    {
        Some(Reason::PartlyReturned)
    } else {
        already_spent(receipt, ctx)
    }
}

/// Checks whether reversing the receipt's postings would exceed an account's limit, because the value that it
/// added has been spent since. If so, returns the reason for refusing the void.
fn already_spent(receipt: &Receipt, ctx: &Context<'_>) -> Option<Reason> {
    let postings = receipt.postings();
    let mut credited: BTreeMap<&Account, i64> = BTreeMap::new();
    for (account, debit) in postings.iter().flat_map(Posting::debits) {
        let sum = credited.entry(account).or_default();
        *sum = sum.saturating_sub(debit);
    }

    let money = |minor| Money::from_minor(minor, receipt.change.currency());
    let mut credited = credited.into_iter().filter(|(_, minor)| *minor > 0);
    credited.find_map(|(account, minor)| {
        let balance = ctx.queries.credit_minor(&account.balance_key()?);
        let balance = balance.unwrap_or(0);
        match account {
            Account::GiftCard(number) | Account::StoreCredit(number) => {
                (balance < minor).then(|| Reason::AlreadySpent {
                    number: number.into(),
                    left: money(balance.max(0)),
                })
            }
            Account::Receivable(_) => {
                let limit = ctx.settings().account_limit_minor?;
                let owed = balance.saturating_add(minor);
                (owed > limit).then(|| Reason::OverCreditLimit {
                    owed: money(owed),
                    limit: money(limit),
                })
            }
            // Points are taken back even if they were spent, as they are for a return.
            _ => None,
        }
    })
}

fn reversal_line(
    sold: &mut SoldReceipt,
    line: &Line,
    total: &LineTotal,
    reason: &str,
) -> Result<Line> {
    let whole = line.quantity.milli();
    let of = match &line.detail.returned {
        // Voiding a bottle return charges the deposit again.
        Some(bottle_return) => ReturnOrigin {
            cost: uniform_refund(total, line.number, (0, whole), whole),
            funding: ReturnFunding::default(),
            ..bottle_return.as_ref().clone()
        },
        None => {
            let value = portions::take(sold, line.number, whole, false);
            let value = value.ok_or(Refusal::NoSuchLine { line: line.number })?;
            ReturnOrigin {
                basis: ReturnBasis::Receipted {
                    receipt: sold.receipt.id.clone(),
                    line: line.number,
                },
                funding: value.funding,
                cost: value.cost,
                reason: truncate_text(reason),
                restock: true,
                gift: false,
            }
        }
    };
    Ok(build_return_line(line, line.number, line.quantity, of))
}

/// Whether this cart is a void that can continue automatically. That is the case as long as only cards have
/// been refunded.
pub(crate) fn can_continue(cart: &Cart) -> bool {
    cart.voids.is_some()
        && matches!(cart.phase, CartPhase::Paying { .. })
        && cart.tenders.iter().all(|tender| tender.card().is_some())
}

/// Returns the receipt's card tenders that the void has not refunded to their cards.
fn unrefunded_cards<'r>(
    receipt: &'r Receipt,
    cart: &Cart,
) -> impl Iterator<Item = (CardTenderRef, &'r Tender, &'r CardPayment)> {
    (1..).zip(&receipt.tenders).filter_map(|(tender, paid)| {
        let card = paid.card()?;
        let of = CardTenderRef {
            receipt: receipt.id.clone(),
            tender,
        };
        let mut refunds = cart.tenders.iter().filter_map(Tender::card);
        let is_refunded = refunds.any(|refund| refund.refund_of.as_ref() == Some(&of));
        (!is_refunded).then_some((of, paid, card))
    })
}

/// Builds a refund of a card's full charge, including the tip and any surcharge.
pub(crate) fn full_refund(
    source: Option<CardTenderRef>,
    tender: Option<u32>,
    amount: Money,
    card: &CardPayment,
    terminal: &str,
) -> CardOperation {
    let is_here = terminal == card.terminal;
    CardOperation::Refund {
        amount,
        tip: Some(card.approval.amount - amount).filter(|extra| extra.minor() > 0),
        source,
        tender,
        original: card.approval.transaction.clone(),
        charged_at: (!is_here).then(|| card.terminal.clone()),
        last_four: card.approval.last_four.clone(),
    }
}

/// Builds the refund to use when a terminal declines to reverse a charge.
pub(crate) fn fallback_refund(
    of: &CardTenderRef,
    terminal: &str,
    ctx: &Context<'_>,
) -> Option<CardOperation> {
    let (amount, card) = find_card_tender(of, ctx)?;
    Some(full_refund(Some(of.clone()), None, amount, &card, terminal))
}

/// Looks up a card tender and returns its amount and payment details.
pub(crate) fn find_card_tender(
    of: &CardTenderRef,
    ctx: &Context<'_>,
) -> Option<(Money, CardPayment)> {
    let sold = ctx.live.receipt(&of.receipt)?;
    let tender = crate::input::numbered(&sold.receipt.tenders, of.tender)?;
    Some((tender.amount(), tender.card()?.clone()))
}

/// Returns the tender of a card charge, with the id that `store` uses for its receipt.
pub(crate) fn local_source(charge: &CardCharge, store: StoreId) -> CardTenderRef {
    CardTenderRef {
        receipt: ReceiptCode::to_local_id(&charge.source.receipt, store).into(),
        tender: charge.source.tender,
    }
}

/// Returns a receipt's non-card tenders, negated. Change is netted against cash.
pub(crate) fn reversed_tenders(
    receipt: &Receipt,
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<Vec<Tender>> {
    let mut after = cart.clone();
    let mut cash = receipt.change;

    // Cards are refunded through the terminal.
    for tender in receipt.tenders.iter().filter(|one| one.card().is_none()) {
        if tender.is_cash() {
            cash -= tender.amount();
        } else {
            after.tenders.push(reversed_tender(tender, &after, ctx)?);
        }
    }

    let mut tenders = after.tenders.split_off(cart.tenders.len());
    if !cash.is_zero() {
        tenders.push(Tender::Cash { amount: cash });
    }

    Ok(tenders)
}

/// Returns the tender that undoes this one, with the balance that results now.
fn reversed_tender(tender: &Tender, after: &Cart, ctx: &Context<'_>) -> Result<Tender> {
    let amount = -tender.amount();
    if let Some((number, _)) = tender.gift_card() {
        return gift_cards::refund(after, number.expose(), amount, ctx);
    }
    if let Some((customer, points)) = tender.points() {
        return Ok(Tender::Points {
            balance: points::balance(after, customer, ctx).saturating_add(points),
            customer: customer.clone(),
            points: -points,
            amount,
        });
    }
    Ok(tender.clone().negated())
}
