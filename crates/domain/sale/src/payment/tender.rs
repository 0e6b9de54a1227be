//! Payments and refunds, split across any number of tenders.
//!
//! The amount due is fixed when payment begins. A negative amount is owed to the customer. Tenders minus
//! change always equal the total exactly, because cash rounding is recorded as a separate tender.

use std::borrow::Cow;
use std::sync::Arc;

use catalog::Settings;
use model::{
    CardOperation, CardRequest, Cart, CartEvent, CartId, CartPhase, Event, ExpectedSale, LocalTime,
    Reason, Receipt, ReceiptDetail, ReceiptId, Refusal, Register, SaleEvent, Tender, TenderKind,
    Totals, sum_unverified,
};
use money::Money;
use promotions::CompiledBook;

use crate::input::{min_amount, parse_amount};
use crate::operations::costs::cost_receipt;
use crate::payment::{ebt, funding};
use crate::pricing::{reprice, terms};
use crate::returns::refunds::{RefundPlan, unpaid_rounding};
use crate::returns::{lookup, portions, receipted, unreceipted};
use crate::{Context, Decider, Decision, Result, price_cart, register};

/// The maximum cash tender in dollars, scaled for other currencies. Anything larger is assumed to be a typo.
pub(super) const CASH_DOLLARS_MAX: i64 = 100_000;
const TENDERS_MAX: usize = 50;

/// Compares the sale's returns with what other lanes have refunded since. Returns an event if their value changed.
///
/// A card refund cannot be undone, so a sale that has one must be able to finish. If another lane took a risk and
/// refunded the same items, the ledger reports that.
fn recheck_returns(cart: &Cart, ctx: &Context<'_>) -> Result<Option<CartEvent>> {
    let is_card_refund = |tender: &Tender| tender.card().is_some() && tender.amount().is_negative();
    if cart.tenders.iter().any(is_card_refund) {
        return Ok(None);
    }
    let valued = portions::revalue(cart, ctx)?;
    receipted::check_serials(cart, ctx)?;
    unreceipted::recheck_daily_limit(cart, ctx)?;
    Ok(valued)
}

/// The state of a sale during payment.
pub(crate) struct PaymentState<'a> {
    pub cart: Cow<'a, Cart>,
    book: &'a CompiledBook,
    pub settings: Arc<Settings>,
    /// The cart's totals, if they were just computed.
    totals: Option<Totals>,
    due: Money,
    already_paid: Money,
    reference: &'a dyn catalog::Reference,
    /// The events produced so far, including those that start the payment.
    pub events: Vec<Event>,
    at: LocalTime,
}

impl<'a> PaymentState<'a> {
    /// Starts or continues a payment with this kind of tender.
    pub fn begin(
        register: &'a Register,
        tender: &TenderKind,
        ctx: &Context<'a>,
    ) -> Result<PaymentState<'a>> {
        let cart = register.require_sale()?;
        if cart.live_lines().next().is_none() {
            return Err(Refusal::NothingToPay);
        }
        if cart.tenders.len() >= TENDERS_MAX {
            return Err(Refusal::bad_amount(Reason::TooManyTenders(TENDERS_MAX)));
        }

        ctx.request_return_data(cart);
        let valued = recheck_returns(cart, ctx)?;
        let settings = ctx.settings();
        crate::cart::bans::check_cart(cart, ctx)?;

        let (mut cart, book, mut events) = match cart.phase {
            CartPhase::Paying { .. } => (Cow::Borrowed(cart), ctx.book, Vec::new()),
            CartPhase::Selling => {
                crate::pricing::printed_coupons::check_still_earned(cart, ctx)?;
                let quoted = reprice::prepare_for_payment(cart, ctx);
                (quoted.cart, quoted.book, quoted.events)
            }
        };
        if let Some(valued) = valued
            && cart.phase == CartPhase::Selling
        {
            register::evolve_cart(cart.to_mut(), &valued);
            events.push(Event::Cart(valued));
        }
        terms::check_price_for_tender(&cart, book, tender, settings.currency, ctx)?;

        let (at, due, totals) = match cart.phase {
            CartPhase::Paying { at, due } => (at, due, None),
            CartPhase::Selling => {
                let totals = price_cart(&cart, book, ctx.now, settings.currency);
                funding::check_exchange(&cart, &totals, ctx.reference)?;
                let as_of = reprice::pinned_promotion_time(&cart, book, ctx);
                if as_of.is_some() {
                    cart.to_mut().terms.as_of = as_of;
                }
                events.push(Event::Cart(CartEvent::TenderStarted {
                    cart: cart.id,
                    at: ctx.now,
                    due: totals.total,
                    as_of,
                }));
                (ctx.now, totals.total, Some(totals))
            }
        };

        Ok(PaymentState {
            book,
            totals,
            already_paid: cart.amount_paid().unwrap_or(ctx.money(0)),
            settings,
            reference: ctx.reference,
            cart,
            due,
            events,
            at,
        })
    }

    /// Resumes a payment in progress without rerunning the checks.
    fn in_progress(register: &'a Register, ctx: &Context<'a>) -> Option<PaymentState<'a>> {
        let cart = register.cart.as_ref()?;
        let CartPhase::Paying { at, due } = cart.phase else {
            return None;
        };
        Some(PaymentState {
            cart: Cow::Borrowed(cart),
            book: ctx.book,
            already_paid: cart.amount_paid().unwrap_or(ctx.money(0)),
            settings: ctx.settings(),
            reference: ctx.reference,
            totals: None,
            due,
            events: Vec::new(),
            at,
        })
    }

    /// Returns the state in which the payment of a cart with these totals would begin, without any checks.
    pub fn preview(cart: &'a Cart, totals: &Totals, ctx: &Context<'a>) -> PaymentState<'a> {
        let settings = ctx.settings();
        PaymentState {
            cart: Cow::Borrowed(cart),
            book: ctx.book,
            already_paid: ctx.money(0),
            // Only a restricted tender needs the totals of the lines.
            totals: (!settings.tenders.is_empty()).then(|| totals.clone()),
            settings,
            reference: ctx.reference,
            due: totals.total,
            events: Vec::new(),
            at: ctx.now,
        }
    }

    /// Returns the amount still due. A negative amount is to be refunded.
    pub fn remaining_due(&self) -> Money {
        self.due - self.already_paid
    }

    fn compute_totals(&self) -> Totals {
        price_cart(&self.cart, self.book, self.at, self.settings.currency)
    }

    /// Returns the part of the amount due that this tender is allowed to pay. Refuses the tender if no items
    /// are eligible.
    pub fn payable_amount(&self, tender: &TenderKind) -> Result<Money> {
        let left = self.remaining_due();
        if left.minor() <= 0 || ebt::restriction(&self.settings, tender).is_none() {
            return Ok(left);
        }

        let known = self.totals.as_ref().map(Cow::Borrowed);
        let totals = known.unwrap_or_else(|| Cow::Owned(self.compute_totals()));
        let max = ebt::payable_minor(&self.cart, &totals, self.reference, tender);
        match Money::from_minor(max, left.currency()) {
            max if max.is_zero() => Err(not_eligible(tender, max)),
            max => Ok(min_amount(max, left)),
        }
    }

    /// Reprices the sale after an EBT tender was added or removed, which changes the tax.
    fn set_ebt_coverage(&mut self, covered: Vec<(u32, Money)>) {
        self.cart.to_mut().terms.ebt_by_line = covered;
        let totals = self.compute_totals();
        self.due = totals.total;
        self.totals = Some(totals);
    }

    /// Returns an event that records the new amount due.
    fn amount_due_event(&self) -> Event {
        Event::Cart(CartEvent::TenderStarted {
            cart: self.cart.id,
            at: self.at,
            due: self.due,
            as_of: None,
        })
    }

    /// Builds an EBT tender and removes the tax from the amount it covers.
    pub fn ebt_tender(&mut self, requested: Option<Money>) -> Result<Tender> {
        let settings = self.settings.clone();
        let rule = ebt::restriction(&settings, &TenderKind::Ebt).ok_or(Refusal::EbtNotAccepted)?;
        let totals = self.compute_totals();
        let payable = self.payable_amount(&TenderKind::Ebt)?;
        let mut max = min_amount(requested.unwrap_or(payable), payable);

        // Removing tax lowers the amount due. EBT never gives change, so the tender may then have to shrink.
        // A smaller tender leaves more of the sale taxed, which raises the amount due again, so the second
        // attempt always fits.
        loop {
            let tender = ebt::ebt_tender(&self.cart, &totals, rule, self.reference, max);
            let amount = tender.amount();
            if amount.is_zero() || requested.is_some_and(|requested| requested > amount) {
                return Err(not_eligible(&TenderKind::Ebt, amount));
            }

            self.set_ebt_coverage(register::ebt_by_line(
                self.cart.tenders.iter().chain([&tender]),
            ));
            max = self.remaining_due();
            if amount <= max {
                if self.due != totals.total {
                    self.events.push(self.amount_due_event());
                }
                return Ok(tender);
            }
        }
    }

    /// Refuses an amount that the store's rules for the tender do not allow. `amount` is positive.
    pub fn check_tender_rules(&self, tender: &TenderKind, amount: Money) -> Result {
        let left = self.remaining_due();
        let Some(rule) = self.settings.tenders.get(tender) else {
            return Ok(());
        };

        let payable = self.payable_amount(tender)?;
        let counts = min_amount(amount, left);
        if counts > payable {
            return Err(not_eligible(tender, payable));
        }

        let minor = |minor| Money::from_minor(minor, left.currency());
        let tender = tender.clone();

        if counts.minor() < rule.min_minor {
            let least = minor(rule.min_minor);
            return Err(Refusal::TenderTooSmall { tender, least });
        }

        let is_same = |paid: &&Tender| paid.kind().rule_kind() == tender;
        let same = self.cart.tenders.iter().filter(is_same);
        let before = same.fold(0_i64, |sum, t| sum.saturating_add(t.amount().minor()));
        let max = rule.max_minor.unwrap_or(i64::MAX).saturating_sub(before);
        if counts.minor() > max {
            let left = minor(max.max(0));
            return Err(Refusal::TenderTooLarge { tender, left });
        }

        if rule.whole && amount < left {
            return Err(Refusal::TenderMustCoverTotal { tender, left });
        }
        match rule.overpay_max_minor {
            Some(over) if amount.minor().saturating_sub(left.minor()) > over => {
                let left = minor(left.minor().saturating_add(over));
                Err(Refusal::OverTender { left })
            }
            _ => Ok(()),
        }
    }

    /// Returns the maximum amount that can be tendered, including any overpayment allowed for this tender.
    pub fn max_tender(&self, tender: &TenderKind) -> Money {
        let rule = self.settings.tenders.get(tender);
        let over = rule.and_then(|rule| rule.overpay_max_minor).unwrap_or(0);
        let left = self.remaining_due();
        Money::from_minor(left.minor().saturating_add(over), left.currency())
    }

    /// Returns the amount owed to the customer and the tenders to refund it to.
    pub fn refund_plan(&self, ctx: &Context<'_>) -> RefundPlan {
        RefundPlan::for_cart(&self.cart, &self.compute_totals(), ctx)
    }

    /// Checks the limit on unverified value for the sale as it stands after the `added` tenders.
    pub fn check_unverified(&mut self, added: &[Tender], decider: &Decider<'_>) -> Result {
        let tenders = [&self.cart.tenders, added].concat();
        let is_verified = tenders.iter().all(Tender::is_verified);
        if is_verified && sum_unverified(&portions::brought(self.cart.live_lines())) == 0 {
            return Ok(());
        }

        let mut refunds = self.refund_plan(decider.ctx);
        refunds.apply_tenders(added);
        let amounts = added.iter().map(Tender::amount);
        let over = amounts.fold(-self.remaining_due(), |sum, amount| sum + amount);

        let has_change = !self.due.is_negative() && !over.is_negative();
        let change = if has_change {
            over
        } else {
            Money::zero(over.currency())
        };
        let receipt = self.build_receipt(tenders, change, decider);
        decider.check_unverified_limit(&receipt, refunds.unverified_minor())?;

        self.totals = Some(receipt.totals);
        Ok(())
    }

    /// Applies new tenders and completes the sale if it is fully paid.
    pub fn apply_tenders(mut self, tenders: Vec<Tender>, decider: &Decider<'_>) -> Decision {
        self.check_unverified(&tenders, decider)?;
        self.record_tenders(tenders, decider)
    }

    fn record_tenders(mut self, mut tenders: Vec<Tender>, decider: &Decider<'_>) -> Decision {
        let handed = tenders.iter().map(Tender::amount);
        let over = handed.fold(self.already_paid, |sum, amount| sum + amount) - self.due;
        if !self.due.is_negative() && over.minor() > 0 {
            decider.check_drawer_assigned()?;
            // Change is always rounded to the smallest coin.
            let change = catalog::round_to_cash(over, self.settings.cash_rounding_minor);
            if change != over {
                let amount = change - over;
                tenders.push(Tender::Rounding { amount });
            }
        }

        let mut all = self.cart.tenders.clone();
        let mut paid = self.already_paid;
        for tender in tenders {
            paid += tender.amount();
            self.events.push(Event::Cart(CartEvent::Tendered {
                cart: self.cart.id,
                tender: tender.clone(),
            }));
            all.push(tender);
        }

        let settled = if self.due.is_negative() {
            paid <= self.due
        } else {
            paid >= self.due
        };
        if settled {
            let mut receipt = self.build_receipt(all, paid - self.due, decider);
            lookup::renumber_store_credit(
                &mut receipt.tenders,
                &receipt.id,
                &self.cart,
                decider.ctx,
            );
            self.events.push(Event::Sale(SaleEvent::Completed {
                cart: self.cart.id,
                receipt: Box::new(receipt),
            }));
        }

        Ok(self.events)
    }

    fn build_receipt(
        &mut self,
        tenders: Vec<Tender>,
        change: Money,
        decider: &Decider<'_>,
    ) -> Receipt {
        let Decider {
            register,
            operator,
            ctx,
        } = *decider;
        let cart = self.cart.as_ref();
        let totals = self.totals.take().unwrap_or_else(|| self.compute_totals());

        let id = receipt_id(register, ctx);
        let at = cart.promotion_time(self.at);
        let coupons_printed =
            crate::pricing::printed_coupons::issue(&id, cart, &totals, self.book, at, ctx);
        let coupons_used = terms::used_coupons(cart, self.book, &totals, self.settings.currency);
        let secret = (!register.is_training).then(|| lookup::secret(&format!("receipt {id}"), ctx));

        let credit_left = super::vouchers::credit_left(&tenders, ctx);
        let in_other_drawers = (1..)
            .zip(&cart.deposit_drawers)
            .filter_map(|(number, drawer)| {
                (*drawer != Some(decider.drawer_period())).then_some(number)
            });

        let mut receipt = Receipt {
            id,
            cart: cart.id,
            lane_name: ctx.lane_name.to_owned(),
            store_name: self.settings.store_name.clone(),
            cashier: operator.cashier.employee.clone(),
            cashier_name: operator.cashier.name.clone(),
            customer: cart.customer.as_ref().map(|(id, _)| id.clone()),
            day: cart.day,
            opened_at: cart.opened_at,
            priced_at: self.at,
            book: cart.book,
            reference: cart.reference.clone(),
            lines: cart.live_lines().cloned().collect(),
            totals,
            tenders,
            change: failpoints::instead(
                "change-forgotten",
                Money::zero(self.settings.currency),
                change,
            ),
            detail: ReceiptDetail {
                store: ctx.store.mark(),
                secret,
                notes: cart.notes.clone(),
                terms: cart.terms.clone(),
                coupons_used,
                points_lost: crate::payment::points::deducted(cart, ctx),
                coupons_printed,
                tracked: crate::returns::history::tracked(cart, self.book, at),
                funding: None,
                in_other_drawers: in_other_drawers.collect(),
                costs: Vec::new(),
                credit_left,
                refund_override: cart.refund_override.as_deref().cloned(),
                voids: cart.voids.clone(),
                voided_by: None,
                training: register.is_training,
            },
        };
        receipt.detail.costs = cost_receipt(&receipt, ctx);
        receipt.detail.funding = funding::for_receipt(&receipt, ctx.reference);
        receipt
    }
}

impl Decider<'_> {
    /// Runs the checks that precede every kind of tender: the sale is the one that the cashier saw, and it has no
    /// refused scans.
    pub fn check_sale(&self, tender: &TenderKind, expect: Option<ExpectedSale>) -> Result {
        let cart = self.register.cart.as_ref();
        if let Some(expect) = expect {
            let cart = cart.filter(|cart| cart.id == expect.cart);
            let version = cart.ok_or(Refusal::OtherSale)?.version;

            // Starting the payment can reprice the sale, so compare with the balance after that.
            let due = match PaymentState::in_progress(self.register, self.ctx) {
                Some(paying) => paying.remaining_due(),
                None => PaymentState::begin(self.register, tender, self.ctx)?.remaining_due(),
            };
            if due != expect.due || expect.version.is_some_and(|seen| seen != version) {
                return Err(Refusal::TotalChanged { due });
            }
        }

        cart.map_or(Ok(()), crate::cart::refused_scans::check_none)
    }

    /// Checks the limit on unverified value for a tender that the terminal has approved.
    pub fn check_approved_tender(&self, tender: &Tender) -> Result {
        let mut paying =
            PaymentState::in_progress(self.register, self.ctx).ok_or(Refusal::NotPaying)?;
        paying.check_unverified(std::slice::from_ref(tender), self)
    }

    /// Applies tenders that were already accepted, without rechecking them, and completes the sale if it is fully
    /// paid.
    pub fn apply_accepted_tenders(&self, tenders: Vec<Tender>) -> Decision {
        let paying =
            PaymentState::in_progress(self.register, self.ctx).ok_or(Refusal::NotPaying)?;
        paying.record_tenders(tenders, self)
    }

    /// Accepts cash, or refunds it if money is owed to the customer.
    pub fn tender_cash(&self, amount: Option<&str>) -> Decision {
        let paying = PaymentState::begin(self.register, &TenderKind::Cash, self.ctx)?;
        self.check_drawer_assigned()?;

        let left = paying.remaining_due();

        // Other tenders may have to refund a part of the sale. They refund it exactly, so cash rounds only its own.
        let refunds = left.is_negative().then(|| paying.refund_plan(self.ctx));
        let exact = refunds
            .as_ref()
            .map_or(left, |plan| -plan.default_amount(&TenderKind::Cash));
        let step = paying.settings.cash_rounding_minor;
        let round = |exact: Money| {
            if !exact.is_negative() {
                return catalog::round_to_cash(exact, step);
            }
            let owed = exact - unpaid_rounding(&paying.cart, step, self.ctx);
            min_amount(catalog::round_to_cash(owed, step), self.money(0))
        };

        let to_pay = round(exact);
        let amount = match amount {
            None => to_pay,
            Some(text) => {
                let given = parse_amount(text, left)?;
                if left.is_negative() { -given } else { given }
            }
        };
        check_cash(amount, round(left), to_pay)?;

        let settles = amount == to_pay || (refunds.is_none() && amount > to_pay);
        match refunds {
            Some(plan) => {
                plan.check_allowed(&TenderKind::Cash, -if settles { exact } else { amount })?
            }
            None => paying.check_tender_rules(&TenderKind::Cash, amount)?,
        }

        let mut tenders = vec![Tender::Cash { amount }];
        if settles && exact != to_pay {
            let amount = exact - to_pay;
            tenders.push(Tender::Rounding { amount });
        }
        paying.apply_tenders(tenders, self)
    }

    /// Voids one tender. If it was the only one, the sale goes back to scanning.
    pub fn void_tender(&self, number: u32) -> Decision {
        let cart = self.register.require_sale()?;
        if cart.phase == CartPhase::Selling {
            return Err(Refusal::NotPaying);
        }
        // A rounding tender belongs to the cash before it, and is voided only with that.
        let numbered = || (1..).zip(&cart.tenders);
        if !numbered().any(|(place, tender)| place == number && !tender.is_rounding()) {
            return Err(Refusal::NoSuchTender { number });
        }

        let is_rounded =
            numbered().any(|(place, tender)| place == number + 1 && tender.is_rounding());
        let voided = (number..=number + u32::from(is_rounded)).rev();
        let mut events = Vec::from_iter(voided.map(|number| {
            Event::Cart(CartEvent::TenderVoided {
                cart: cart.id,
                number,
            })
        }));

        let kept = numbered().filter(|(place, _)| *place != number);
        let covered = register::ebt_by_line(kept.map(|(_, tender)| tender));
        if covered != cart.terms.ebt_by_line
            && cart.tenders.len() > 1
            && let Some(mut paying) = PaymentState::in_progress(self.register, self.ctx)
        {
            paying.set_ebt_coverage(covered);
            events.push(paying.amount_due_event());
        }

        Ok(events)
    }

    /// Creates a terminal request with the next sequence number.
    pub fn card_request(
        &self,
        cart: CartId,
        terminal: &str,
        operation: CardOperation,
    ) -> Box<CardRequest> {
        let step = u64::from(!failpoints::every(3, "charge-pays-two-sales"));
        let number = self.register.cards.last_number + step;
        Box::new(CardRequest {
            number,
            reference: crate::payment::card::merchant_reference(cart, number, self.ctx),
            cart,
            terminal: terminal.to_owned(),
            operation,
            route: None,
            inherited: None,
            intent: None,
            by: self.operator.cashier.employee.clone(),
            at: self.now,
        })
    }
}

fn not_eligible(tender: &TenderKind, left: Money) -> Refusal {
    let tender = tender.clone();
    Refusal::TenderNotEligible { tender, left }
}

pub(crate) fn receipt_id(register: &Register, ctx: &Context<'_>) -> ReceiptId {
    // The prefix distinguishes training receipts from real ones.
    let prefix = if register.is_training { "T" } else { "" };
    let number = register.receipts + u64::from(!failpoints::every(7, "receipt-number-reused"));
    format!("{prefix}{}-{number:06}", ctx.lane_number).into()
}

/// `left` is the balance due and `to_pay` its cash part. Both are rounded.
fn check_cash(amount: Money, left: Money, to_pay: Money) -> Result {
    let bad = |reason| Err(Refusal::bad_amount(reason));
    if amount.minor().abs() > amount.currency().approx_minor_for_usd(CASH_DOLLARS_MAX) {
        return bad(Reason::TooMuchCash(amount));
    }
    if amount.is_negative() && amount < left {
        return bad(Reason::RefundTooLarge(-left));
    }
    if amount.is_zero() && !to_pay.is_zero() {
        return bad(Reason::ZeroTender);
    }
    Ok(())
}
