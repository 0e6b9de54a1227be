//! Customer accounts: purchases on account are debts, which a line of a later sale pays off with any tender.
//!
//! Debts are kept together with the balances of credit notes, under a key that no note can have: positive if
//! the customer owes money, negative if they paid too much.

use catalog::{Customer, CustomerId, Language};
use money::{Money, Quantity, Rate};

use crate::decide::{Decision, bounded_cost, parse_amount, with_cart};
use crate::{
    Cart, Context, Event, LINES_MAX, Line, LineData, LineDetail, LineTax, Receipt, Refusal,
    Register, Tender,
};

/// No number of a credit note begins like this.
const KEY: &str = "account:";

/// The item, department and code of an account payment line; no goods have them.
pub(crate) const ACCOUNT_LINE: &str = "account";

/// The key of a customer's debt among the balances of credit notes, see [`crate::StoreQueries::credit_minor`].
pub fn account_key(customer: &CustomerId) -> String {
    format!("{KEY}{customer}")
}

/// The customer whose debt has this key.
pub fn customer_of_account(key: &str) -> Option<&str> {
    key.strip_prefix(KEY)
}

impl Receipt {
    /// The changes to what customers owe, in minor units; negative for payments.
    pub fn account_moves(&self) -> impl Iterator<Item = (&CustomerId, i64)> {
        let bought = self.tenders.iter().filter_map(|tender| match tender {
            Tender::Account { customer, amount } => Some((customer, amount.minor())),
            _ => None,
        });
        let paid = self.lines.iter().filter_map(|line| {
            let customer = line.detail.account.as_ref()?;
            Some((customer, line.loaded_minor().saturating_neg()))
        });
        bought.chain(paid)
    }
}

impl Line {
    /// Whether its price is money that is kept for a customer: it cannot be discounted, changed or returned.
    pub fn is_money(&self) -> bool {
        self.detail.gift_card.is_some() || self.detail.account.is_some()
    }

    /// The money that a line keeps for a customer, in minor units; negative if it voids a receipt.
    pub(crate) fn loaded_minor(&self) -> i64 {
        let price = self.unit_price.minor();
        match self.detail.returned {
            None => price,
            Some(_) => price.saturating_neg(),
        }
    }
}

/// What a customer owes as far as this lane knows, including the open sale.
pub(crate) fn owes(cart: Option<&Cart>, customer: &CustomerId, ctx: &Context<'_>) -> i64 {
    let known = ctx
        .queries
        .credit_minor(&account_key(customer))
        .unwrap_or(0);
    let tenders = cart.into_iter().flat_map(|cart| &cart.tenders);
    let here = tenders.map(|tender| match tender {
        Tender::Account {
            customer: who,
            amount,
        } if who == customer => amount.minor(),
        _ => 0,
    });
    here.fold(known, i64::saturating_add)
}

/// The customer of the sale, who may buy on account.
fn holder(cart: &Cart, ctx: &Context<'_>) -> Result<Customer, Refusal> {
    let customer = cart.customer.as_ref().map(|(id, _, _)| id);
    let found = customer.and_then(|id| ctx.queries.customer(ctx.reference, id));
    let found = found.filter(|customer| customer.detail.on_account);
    found.ok_or(Refusal::NoAccount)
}

/// Adds an amount to what the customer owes; a negative one reduces it.
pub(crate) fn put_on(cart: &Cart, amount: Money, ctx: &Context<'_>) -> Result<Tender, Refusal> {
    let customer = holder(cart, ctx)?.id;
    if cart.live_lines().any(|line| line.detail.account.is_some()) {
        return Err(Refusal::AccountByAccount);
    }
    if let Some(limit) = ctx.reference.settings().account_limit_minor
        && !amount.is_negative()
    {
        let left = limit.saturating_sub(owes(Some(cart), &customer, ctx));
        if amount.minor() > left {
            return Err(Refusal::AccountLimit {
                left: Money::from_minor(left.max(0), amount.currency()),
            });
        }
    }
    Ok(Tender::Account { customer, amount })
}

/// Adds a payment on the account of the sale's customer; without an amount, everything they owe.
pub(crate) fn pay_off(register: &Register, amount: Option<&str>, ctx: &Context<'_>) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoAccount)?;
    let (customer, _, _) = cart.customer.as_ref().ok_or(Refusal::NoAccount)?;
    let lines = cart.lines.len();
    if lines >= LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let in_sale = cart.live_lines();
    let in_sale = in_sale.filter(|line| line.detail.account.as_ref() == Some(customer));
    let in_sale = in_sale.fold(0, |sum: i64, line| {
        sum.saturating_add(line.unit_price.minor())
    });
    let owed = owes(None, customer, ctx).saturating_sub(in_sale);
    let owed = Money::from_minor(owed, ctx.reference.settings().currency);
    let amount = match amount {
        Some(text) => parse_amount(text, owed)?,
        None => owed,
    };
    if amount.minor() <= 0 {
        return Err(Refusal::NothingOwed);
    }
    bounded_cost(Quantity::ONE, amount, None).map_err(Refusal::amount)?;
    let number = u32::try_from(lines + 1).expect("bounded by LINES_MAX");
    let line = line_of(number, customer, amount, ctx.reference.settings().language);
    with_cart(register, ctx, |cart| Event::LineAdded { cart, line })
}

fn line_of(number: u32, customer: &CustomerId, amount: Money, language: Language) -> Line {
    let name = i18n::paper::ACCOUNT_PAYMENT.said(language);
    Line::from(LineData {
        number,
        item: ACCOUNT_LINE.into(),
        code: ACCOUNT_LINE.to_owned(),
        description: name.to_owned(),
        department: ACCOUNT_LINE.into(),
        brand: None,
        quantity: Quantity::ONE,
        unit_price: amount,
        deposit: None,
        tax: LineTax {
            id: ACCOUNT_LINE.into(),
            name: name.to_owned(),
            rate: Rate::ZERO,
            included: true,
            parts: Vec::new(),
        },
        price_override: None,
        voided: false,
        detail: LineDetail {
            account: Some(customer.clone()),
            ..LineDetail::default()
        },
    })
}

/// Refuses to erase a customer who owes money.
pub(crate) fn nothing_owed(customer: &CustomerId, ctx: &Context<'_>) -> Result<(), Refusal> {
    match owes(None, customer, ctx) {
        ..=0 => Ok(()),
        owed => Err(Refusal::AccountOwed {
            owed: Money::from_minor(owed, ctx.reference.settings().currency),
        }),
    }
}
