//! Payment and refunds, with any number of tenders.
//!
//! The amount due is fixed when payment begins; if negative, it is owed to the customer. Tenders minus change
//! always equal the total, to the cent: cash rounding is a tender of its own.

use std::borrow::Cow;
use std::sync::Arc;

use catalog::{Permission, Settings};
use money::{Money, Rounding};
use promotions::CompiledBook;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, parse_amount};
use crate::eligible::{self, FOOD_STAMPS};
use crate::people::Who;
use crate::price::price_with;
use crate::receipt_code::credit_note_of;
use crate::refunds::{Refunds, Way};
use crate::{
    Cart, CartPhase, Context, Event, PaidWith, Reason, Receipt, ReceiptDetail, Refusal, Register,
    Tender, Totals, accounts, card, drawer, gift_cards, points, price, requote, returns, terms,
    unreceipted, vouchers,
};

/// The largest cash tender, scaled to its currency: anything larger is a typing mistake.
const CASH_DOLLARS_MAX: i64 = 100_000;
/// The most tenders of one sale.
const TENDERS_MAX: usize = 50;
/// The most characters of a voucher's or cheque's number.
const NUMBER_CHARS_MAX: usize = 40;

/// Tenders other than the store's own cash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum PayWith {
    /// Foreign cash that the store accepts.
    ForeignCash {
        currency: String,
    },
    Voucher {
        number: String,
    },
    Cheque {
        number: String,
    },
    /// A credit note; without an amount, as much of what is due as its balance covers.
    StoreCredit {
        number: String,
    },
    /// A gift card; without an amount, as much of what is due as its balance covers.
    GiftCard {
        number: String,
    },
    /// The customer's loyalty points; without an amount, as many as possible.
    Points,
    /// Food stamps (SNAP); without an amount, all that eligible goods cost without tax.
    FoodStamps,
    /// The customer of the sale pays later.
    Account,
    /// A card, at the terminal of the lane; money goes back to the card that paid for the goods.
    Card {
        /// A tip on top of the amount.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<String>,
    },
}

impl PayWith {
    /// The kind of the resulting tender, see [`Tender::kind`].
    pub fn kind(&self) -> &'static str {
        match self {
            PayWith::ForeignCash { .. } => "foreign-cash",
            PayWith::Voucher { .. } => "voucher",
            PayWith::Cheque { .. } => "cheque",
            PayWith::StoreCredit { .. } => "store-credit",
            PayWith::GiftCard { .. } => "gift-card",
            PayWith::Points => "points",
            PayWith::FoodStamps => FOOD_STAMPS,
            PayWith::Account => "account",
            PayWith::Card { .. } => "card",
        }
    }
}

/// The state of a sale during payment.
pub(crate) struct Paying<'a> {
    pub cart: Cow<'a, Cart>,
    /// Its promotion book.
    book: &'a CompiledBook,
    settings: Arc<Settings>,
    /// Its totals, if it was just priced.
    totals: Option<Totals>,
    due: Money,
    before: Money,
    reference: &'a dyn catalog::Reference,
    /// Starts the payment if necessary.
    events: Vec<Event>,
    at: crate::LocalTime,
}

impl<'a> Paying<'a> {
    /// Starts the payment with a tender, or continues.
    pub fn with(
        register: &'a Register,
        tender: &str,
        ctx: &Context<'a>,
    ) -> Result<Paying<'a>, Refusal> {
        let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
        if cart.live_lines().next().is_none() {
            return Err(Refusal::NothingToPay);
        }
        if cart.tenders.len() >= TENDERS_MAX {
            return Err(Refusal::amount(Reason::TendersFull(TENDERS_MAX)));
        }
        ctx.needs_before_paying(register, cart);
        returns::still_returnable(cart, ctx)?;
        returns::kept_for_it(register, cart, ctx)?;
        unreceipted::still_within_limits(cart, ctx)?;
        let settings = ctx.reference.settings();
        crate::bans::check_cart(cart, ctx)?;
        let (mut cart, book, mut events) = match cart.phase {
            CartPhase::Paying { .. } => (Cow::Borrowed(cart), ctx.book, Vec::new()),
            CartPhase::Selling => {
                crate::printed_coupons::still_earned(cart, ctx)?;
                if eligible::exchanges_food_stamps(cart, ctx) {
                    return Err(Refusal::FoodStampsExchanged);
                }
                let quoted = requote::as_paying_begins(cart, ctx);
                (quoted.cart, quoted.book, quoted.events)
            }
        };
        terms::costs_the_same_with(&cart, book, tender, settings.currency, ctx)?;
        let (at, due, totals) = match cart.phase {
            CartPhase::Paying { at, due } => (at, due, None),
            CartPhase::Selling => {
                let at = (ctx.now, cart.promotions_at(ctx.now));
                let totals = price_with(&cart, book, at, settings.currency);
                let as_of = requote::kept_as_of(&cart, book, ctx);
                if as_of.is_some() {
                    cart.to_mut().terms.as_of = as_of;
                }
                events.push(Event::TenderStarted {
                    cart: cart.id,
                    at: ctx.now,
                    due: totals.total,
                    as_of,
                });
                (ctx.now, totals.total, Some(totals))
            }
        };
        Ok(Paying {
            book,
            totals,
            before: cart.paid().unwrap_or(Money::zero(settings.currency)),
            settings,
            reference: ctx.reference,
            cart,
            due,
            events,
            at,
        })
    }

    /// Continues a payment without further checks.
    fn going_on(register: &'a Register, ctx: &Context<'a>) -> Option<Paying<'a>> {
        let cart = register.cart.as_ref()?;
        let CartPhase::Paying { at, due } = cart.phase else {
            return None;
        };
        let settings = ctx.reference.settings();
        Some(Paying {
            cart: Cow::Borrowed(cart),
            book: ctx.book,
            before: cart.paid().unwrap_or(Money::zero(settings.currency)),
            settings,
            reference: ctx.reference,
            totals: None,
            due,
            events: Vec::new(),
            at,
        })
    }

    /// The events that start the payment, if it has not started.
    pub fn begun(self) -> Vec<Event> {
        self.events
    }

    /// The amount still due; if negative, to be refunded.
    pub fn left(&self) -> Money {
        self.due - self.before
    }

    fn priced(&self) -> Totals {
        price(&self.cart, self.book, self.at, self.settings.currency)
    }

    /// How much of what is due is for goods that a tender may pay for. Refuses it if there are none.
    pub fn payable(&self, tender: &str) -> Result<Money, Refusal> {
        let left = self.left();
        if left.minor() <= 0 || eligible::restriction(&self.settings, tender).is_none() {
            return Ok(left);
        }
        let most = eligible::payable_minor(&self.cart, &self.priced(), self.reference, tender);
        match Money::from_minor(most, left.currency()) {
            most if most.is_zero() => Err(not_for_goods(tender, most)),
            most => Ok(least(most, left)),
        }
    }

    /// Prices the sale again after food stamps were added or taken away, which changes its tax.
    fn cover(&mut self, covered: Vec<(u32, Money)>) {
        self.cart.to_mut().terms.food_stamps = covered;
        let totals = self.priced();
        self.due = totals.total;
        self.totals = Some(totals);
    }

    /// The event that says what is due now.
    fn restated(&self) -> Event {
        Event::TenderStarted {
            cart: self.cart.id,
            at: self.at,
            due: self.due,
            as_of: None,
        }
    }

    /// Makes a tender of food stamps, and takes the tax off what they pay.
    fn food_stamps(&mut self, asked: Option<Money>) -> Result<Tender, Refusal> {
        let settings = self.settings.clone();
        let rule = eligible::restriction(&settings, FOOD_STAMPS).ok_or(Refusal::NoFoodStamps)?;
        let (totals, payable) = (self.priced(), self.payable(FOOD_STAMPS)?);
        let mut most = least(asked.unwrap_or(payable), payable);
        // Less tax leaves less to pay, and food stamps never get change. A smaller tender only raises the tax, so
        // the second round is the last.
        loop {
            let tender = eligible::food_stamps(&self.cart, &totals, (rule, self.reference), most);
            let amount = tender.amount();
            if amount.is_zero() || asked.is_some_and(|asked| asked > amount) {
                return Err(not_for_goods(FOOD_STAMPS, amount));
            }
            self.cover(eligible::covered(self.cart.tenders.iter().chain([&tender])));
            most = self.left();
            if amount <= most {
                if self.due != totals.total {
                    self.events.push(self.restated());
                }
                return Ok(tender);
            }
        }
    }

    /// Refuses an amount that the store's rules for the tender do not allow. `amount` is positive.
    pub fn may_pay(&self, tender: &str, amount: Money) -> Result<(), Refusal> {
        let left = self.left();
        let Some(rule) = self.settings.tenders.get(tender) else {
            return Ok(());
        };
        let payable = self.payable(tender)?;
        if least(amount, left) > payable {
            return Err(not_for_goods(tender, payable));
        }
        let minor = |minor| Money::from_minor(minor, left.currency());
        let (tender, counts) = (tender.to_owned(), least(amount, left));
        if counts.minor() < rule.least_minor {
            let least = minor(rule.least_minor);
            return Err(Refusal::TenderTooSmall { tender, least });
        }
        let same = self.cart.tenders.iter().filter(|t| t.kind() == tender);
        let before = same.fold(0_i64, |sum, t| sum.saturating_add(t.amount().minor()));
        let most = rule.most_minor.unwrap_or(i64::MAX).saturating_sub(before);
        if counts.minor() > most {
            let left = minor(most.max(0));
            return Err(Refusal::TenderTooLarge { tender, left });
        }
        if rule.whole && amount < left {
            return Err(Refusal::TenderWhole { tender, left });
        }
        match rule.over_minor {
            Some(over) if amount.minor().saturating_sub(left.minor()) > over => {
                let left = minor(left.minor().saturating_add(over));
                Err(Refusal::OverTender { left })
            }
            _ => Ok(()),
        }
    }

    /// The most that can be handed over with a tender that gets change.
    fn with_change(&self, tender: &str) -> Money {
        let rule = self.settings.tenders.get(tender);
        let over = rule.and_then(|rule| rule.over_minor).unwrap_or(0);
        let left = self.left();
        Money::from_minor(left.minor().saturating_add(over), left.currency())
    }

    /// What is owed to the customer, and the tenders to refund.
    pub fn refunds(&self, ctx: &Context<'_>) -> Refunds {
        Refunds::of(&self.cart, &self.cart.tenders, -self.due, ctx)
    }

    /// Refuses a refund that is not allowed for goods without a receipt. `amount` is positive.
    pub fn is_within_limits(&self, way: Way, amount: Money) -> Result<(), Refusal> {
        let limits = &self.settings.unreceipted_returns;
        unreceipted::may_give(&self.cart, way.kind(), amount, -self.due, limits)
    }

    /// Takes these tenders, and completes the sale if it is paid.
    fn take(
        mut self,
        register: &Register,
        who: &Who<'_>,
        mut tenders: Vec<Tender>,
        ctx: &Context<'_>,
    ) -> Decision {
        let handed = tenders.iter().map(Tender::amount);
        let over = handed.fold(self.before, |sum, amount| sum + amount) - self.due;
        if !self.due.is_negative() && over.minor() > 0 {
            drawer::is_theirs(register, who, &self.settings)?;
            // Change is always rounded to existing coins.
            let change = in_cash(over, &self.settings);
            if change != over {
                let amount = change - over;
                tenders.push(Tender::Rounding { amount });
            }
        }
        let mut all = self.cart.tenders.clone();
        let mut paid = self.before;
        for tender in tenders {
            paid += tender.amount();
            self.events.push(Event::Tendered {
                cart: self.cart.id,
                tender: tender.clone(),
            });
            all.push(tender);
        }
        let settled = match self.due.is_negative() {
            true => paid <= self.due,
            false => paid >= self.due,
        };
        if settled {
            let receipt = self.receipt(register, who, all, paid - self.due, ctx);
            self.events.push(Event::Completed {
                cart: self.cart.id,
                receipt: Box::new(receipt),
            });
        }
        Ok(self.events)
    }

    fn receipt(
        &mut self,
        register: &Register,
        who: &Who<'_>,
        tenders: Vec<Tender>,
        change: Money,
        ctx: &Context<'_>,
    ) -> Receipt {
        let cart = self.cart.as_ref();
        let priced = || price(cart, self.book, self.at, self.settings.currency);
        let totals = self.totals.take().unwrap_or_else(priced);
        let (id, at) = (receipt_id(register, ctx), cart.promotions_at(self.at));
        let coupons_printed =
            crate::printed_coupons::issue(&id, (cart, &totals), (self.book, at), ctx);
        let coupons_used = terms::used_coupons(cart, self.book, &totals, self.settings.currency);
        let refunds = match self.due.is_negative() && !ctx.in_training {
            true => Refunds::of(cart, &tenders, -self.due, ctx).made(),
            false => Vec::new(),
        };
        let secret = (!register.is_training)
            .then(|| crate::receipt_code::secret(&format!("receipt {id}"), ctx));
        Receipt {
            id,
            cart: cart.id,
            lane_name: ctx.lane_name.to_owned(),
            store_name: self.settings.store_name.clone(),
            cashier: who.cashier.employee.clone(),
            cashier_name: who.cashier.name.clone(),
            customer: cart.customer.as_ref().map(|(id, _, _)| id.clone()),
            day: cart.day.clone(),
            opened_at: cart.opened_at,
            priced_at: self.at,
            book: cart.book,
            reference: cart.reference.clone(),
            lines: cart.live_lines().cloned().collect(),
            totals,
            tenders,
            change: planted::instead(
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
                points_lost: crate::points::lost_elsewhere(cart, ctx),
                coupons_printed,
                tracked: crate::history::tracked(cart, self.book, at),
                refunds,
                refund_otherwise: cart.refund_otherwise.as_deref().cloned(),
                voids: cart.voids.clone(),
                voided_by: None,
                training: register.is_training,
                signature: register.signatures.of_new(),
            },
        }
    }
}

fn not_for_goods(tender: &str, left: Money) -> Refusal {
    let tender = tender.to_owned();
    Refusal::TenderNotForGoods { tender, left }
}

pub(crate) fn receipt_id(register: &Register, ctx: &Context<'_>) -> String {
    // The number of a training receipt cannot be mistaken for a real one.
    let mark = if register.is_training { "T" } else { "" };
    format!("{mark}{}-{:06}", ctx.lane_number, receipt_number(register))
}

fn receipt_number(register: &Register) -> u64 {
    register.receipts + u64::from(!planted::every(7, "receipt-number-used-again"))
}

/// Takes tenders that were already decided on, whatever happened since, and completes the sale if it is paid.
pub(crate) fn tendered_by(
    register: &Register,
    who: &Who<'_>,
    tenders: Vec<Tender>,
    ctx: &Context<'_>,
) -> Decision {
    let paying = Paying::going_on(register, ctx).ok_or(Refusal::NotPaying)?;
    paying.take(register, who, tenders, ctx)
}

/// An amount rounded to what can be paid in cash.
fn in_cash(amount: Money, settings: &Settings) -> Money {
    let step = settings.cash_rounding_minor;
    if step <= 1 {
        return amount;
    }
    amount.ratio(1, step, Rounding::HalfUp).times(step)
}

/// Takes cash, or refunds it if money is owed to the customer.
pub(crate) fn cash(
    register: &Register,
    who: &Who<'_>,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let paying = Paying::with(register, "cash", ctx)?;
    drawer::is_theirs(register, who, &paying.settings)?;
    let left = paying.left();
    let to_pay = in_cash(left, &paying.settings);
    let amount = match amount {
        None if left.is_negative() => {
            in_cash(-paying.refunds(ctx).usual(Way::Cash), &paying.settings)
        }
        None => to_pay,
        Some(text) => {
            let given = parse_amount(text, left)?;
            if left.is_negative() { -given } else { given }
        }
    };
    check_cash(amount, left, to_pay)?;
    match left.is_negative() {
        true => {
            paying.is_within_limits(Way::Cash, -amount)?;
            // Rounding never refunds more than is owed.
            let owed = if amount <= to_pay { left } else { amount };
            paying.refunds(ctx).may(Way::Cash, -owed)?;
        }
        false => paying.may_pay("cash", amount)?,
    }
    let settles = match left.is_negative() {
        true => amount <= to_pay,
        false => amount >= to_pay,
    };
    let mut tenders = vec![Tender::Cash { amount }];
    if settles && left != to_pay {
        let amount = left - to_pay;
        tenders.push(Tender::Rounding { amount });
    }
    paying.take(register, who, tenders, ctx)
}

fn check_cash(amount: Money, left: Money, to_pay: Money) -> Result<(), Refusal> {
    let bad = |reason| Err(Refusal::amount(reason));
    if amount.minor().abs() > amount.currency().like_dollars(CASH_DOLLARS_MAX) {
        return bad(Reason::TooMuchCash(amount));
    }
    if left.is_negative() && amount < to_pay {
        return bad(Reason::GiveBackAtMost(-to_pay));
    }
    if amount.is_zero() && !to_pay.is_zero() {
        return bad(Reason::NothingHandedOver);
    }
    Ok(())
}

/// Takes a tender other than the store's own cash.
pub(crate) fn pay_with(
    register: &Register,
    who: &Who<'_>,
    with: &PayWith,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    if let PayWith::Card { tip } = with {
        return card::pay(register, who, tip.as_deref(), amount, ctx);
    }
    let mut paying = Paying::with(register, with.kind(), ctx)?;
    let left = paying.left();
    if left.is_negative() {
        return give_back(register, who, paying, with, amount, ctx);
    }
    if let PayWith::ForeignCash { currency } = with {
        drawer::is_theirs(register, who, &paying.settings)?;
        let tender = foreign(&paying, currency, amount)?;
        paying.may_pay(with.kind(), tender.amount())?;
        return paying.take(register, who, vec![tender], ctx);
    }
    let asked = amount.map(|text| parse_amount(text, left)).transpose()?;
    let left = paying.payable(with.kind())?;
    let amount = asked.unwrap_or(left);
    if amount.is_zero() {
        return Err(Refusal::amount(Reason::NothingHandedOver));
    }
    let most = paying.with_change(with.kind());
    if amount > most && !matches!(with, PayWith::Voucher { .. }) {
        return Err(Refusal::OverTender { left: most });
    }
    let tender = match with {
        PayWith::ForeignCash { .. } | PayWith::Card { .. } => unreachable!("taken above"),
        PayWith::Voucher { number } => {
            vouchers::spend_voucher(&paying.cart, number, amount, most, ctx)?
        }
        PayWith::Cheque { number } => {
            who.may(Permission::TakeCheque, ctx)?;
            Tender::Cheque {
                number: number_of(number)?,
                amount,
            }
        }
        PayWith::StoreCredit { number } => {
            vouchers::spend_credit(&paying.cart, number, asked, left, ctx)?
        }
        PayWith::GiftCard { number } => gift_cards::spend(&paying.cart, number, asked, left, ctx)?,
        PayWith::FoodStamps => paying.food_stamps(asked)?,
        PayWith::Points => points::spend(&paying.cart, asked, left, ctx)?,
        PayWith::Account => accounts::put_on(&paying.cart, amount, ctx)?,
    };
    paying.may_pay(with.kind(), tender.amount())?;
    paying.take(register, who, vec![tender], ctx)
}

pub(crate) fn least(a: Money, b: Money) -> Money {
    if a < b { a } else { b }
}

/// Refunds money as store credit, as points, to a gift card, or by reducing what a customer owes.
fn give_back(
    register: &Register,
    who: &Who<'_>,
    paying: Paying<'_>,
    with: &PayWith,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let way = match with {
        PayWith::StoreCredit { .. } => Way::StoreCredit,
        PayWith::GiftCard { .. } => Way::GiftCard,
        PayWith::Points => Way::Points,
        PayWith::FoodStamps => Way::FoodStamps,
        PayWith::Account => Way::Account,
        PayWith::ForeignCash { .. }
        | PayWith::Voucher { .. }
        | PayWith::Cheque { .. }
        | PayWith::Card { .. } => return Err(Refusal::NotForRefunds),
    };
    let owed = -paying.left();
    let refunds = paying.refunds(ctx);
    let amount = match amount {
        Some(text) => parse_amount(text, owed)?,
        None => refunds.usual(way),
    };
    if amount > owed {
        return Err(Refusal::amount(Reason::GiveBackAtMost(owed)));
    }
    if amount.is_zero() {
        return Err(Refusal::amount(Reason::NothingHandedOver));
    }
    paying.is_within_limits(way, amount)?;
    refunds.may(way, amount)?;
    let source = refunds.source(way, amount);
    let tender = match with {
        PayWith::GiftCard { number } => gift_cards::give_back(&paying.cart, number, -amount, ctx)?,
        PayWith::FoodStamps if source.is_none() && !ctx.in_training => {
            return Err(Refusal::NotForRefunds);
        }
        PayWith::FoodStamps => Tender::FoodStamps {
            amount: -amount,
            lines: Vec::new(),
        },
        PayWith::Points => points::give_back(&paying.cart, -amount, source, ctx)?,
        PayWith::Account => match source.and_then(PaidWith::customer) {
            Some(customer) => Tender::Account {
                customer: customer.clone(),
                amount: -amount,
            },
            None => accounts::put_on(&paying.cart, -amount, ctx)?,
        },
        _ => Tender::StoreCredit {
            number: credit_note_of(&receipt_id(register, ctx), &paying.cart, ctx),
            amount: -amount,
        },
    };
    paying.take(register, who, vec![tender], ctx)
}

fn foreign(paying: &Paying<'_>, currency: &str, amount: Option<&str>) -> Result<Tender, Refusal> {
    let bad = |why: fn(String) -> Reason| Refusal::amount(why(currency.to_owned()));
    let taken = &paying.settings.foreign_cash;
    let rate = taken.iter().find(|rate| rate.currency.code() == currency);
    let rate = rate.ok_or_else(|| Refusal::CurrencyNotTaken {
        currency: currency.chars().take(3).collect(),
    })?;
    let text = amount.ok_or_else(|| bad(Reason::SayHowMuch))?;
    let given = Money::parse(text, rate.currency).map_err(Refusal::amount)?;
    if given.minor() <= 0 || given.minor() > rate.currency.like_dollars(CASH_DOLLARS_MAX) {
        return Err(Refusal::amount(Reason::ForeignNotTaken(given)));
    }
    let amount = rate.convert(given, paying.settings.currency);
    let amount = amount.ok_or_else(|| bad(Reason::NoRate))?;
    Ok(Tender::ForeignCash {
        given,
        rate: rate.rate.clone(),
        amount,
    })
}

/// The number of a gift card, a voucher or a credit note. It is the same one however its letters are typed.
pub(crate) fn bearer_number(text: &str) -> Result<String, Refusal> {
    number_of(text).map(|number| number.to_ascii_uppercase())
}

pub(crate) fn number_of(text: &str) -> Result<String, Refusal> {
    let text = text.trim();
    let sound = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '/');
    let fits = (1..=NUMBER_CHARS_MAX).contains(&text.chars().count());
    match fits && text.chars().all(sound) && !catalog::code_holds_card_data(text) {
        true => Ok(text.to_owned()),
        false => Err(Refusal::BadNumber),
    }
}

/// Returns one tender; the sale continues if it was the only one.
pub(crate) fn void(register: &Register, number: u32, ctx: &Context<'_>) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    if matches!(cart.phase, CartPhase::Selling) {
        return Err(Refusal::NotPaying);
    }
    let there = usize::try_from(number).is_ok_and(|n| (1..=cart.tenders.len()).contains(&n));
    if !there {
        return Err(Refusal::NoSuchTender { number });
    }
    let mut events = vec![Event::TenderVoided {
        cart: cart.id,
        number,
    }];
    let kept = (1..)
        .zip(&cart.tenders)
        .filter(|(place, _)| *place != number);
    let covered = eligible::covered(kept.map(|(_, tender)| tender));
    if covered != cart.terms.food_stamps
        && cart.tenders.len() > 1
        && let Some(mut paying) = Paying::going_on(register, ctx)
    {
        paying.cover(covered);
        events.push(paying.restated());
    }
    Ok(events)
}
