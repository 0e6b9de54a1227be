//! Customer accounts. A purchase on account creates a debt. The customer pays it off by adding a payment line
//! to a later sale, which can be paid with any tender.
//!
//! Account balances are stored alongside store credit balances, under a distinct key prefix. A balance is
//! positive if the customer owes money and negative if they have overpaid.
//!
//! In a chain, the balance is the sum over all stores. A store that takes a payment or makes a refund for another
//! store's charge has a negative balance until head office has had the debt transferred to it.

use catalog::{Customer, CustomerId, Language};
use model::{
    ACCOUNT_PAYMENT_ID, Account, Cart, LimitedResource, Line, LineData, LineDetail, LineTax,
    Refusal, Tender, account_balance_key,
};
use money::{Money, Quantity, Rate};

use crate::cart::open::{add_lines, number_new_lines};
use crate::input::{check_line_cost, parse_amount};
use crate::{BalanceElsewhere, Context, Decider, Decision, Result};

/// Returns the amounts that a customer owes to this store and to the others.
fn debts(customer: &CustomerId, ctx: &Context<'_>) -> (i64, BalanceElsewhere) {
    let here = ctx.queries.credit_minor(&account_balance_key(customer));
    let elsewhere = ctx.look_up_balance(&LimitedResource::Account(customer.clone()));
    (here.unwrap_or(0), elsewhere)
}

/// Returns the amount a customer owes to all stores as far as this lane knows, including the open sale.
fn amount_owed(cart: Option<&Cart>, customer: &CustomerId, ctx: &Context<'_>) -> i64 {
    let (here, elsewhere) = debts(customer, ctx);
    let known = here.saturating_add(elsewhere.units());

    let account = Account::Receivable(customer.clone());
    known.saturating_add(cart.map_or(0, |cart| cart.tendered_to(&account)))
}

/// Returns the sale's customer if they are allowed to buy on account.
fn account_holder(cart: &Cart, ctx: &Context<'_>) -> Result<Customer> {
    let (id, _) = cart.customer.as_ref().ok_or(Refusal::NoAccount)?;
    let found = ctx.queries.customer(ctx.reference, id);
    if found.is_none() && !ctx.queries.is_customer_erased(id) {
        // The sale has arrived at this lane before its customer.
        return Err(Refusal::UnknownCustomer {
            customer: id.to_string(),
        });
    }
    let found = found.filter(|customer| customer.detail.on_account);
    found.ok_or(Refusal::NoAccount)
}

/// Charges an amount to the customer's account. A negative amount reduces the debt.
pub(crate) fn charge(cart: &Cart, amount: Money, ctx: &Context<'_>) -> Result<Tender> {
    let customer = account_holder(cart, ctx)?.id;
    if cart.live_lines().any(|line| line.detail.account.is_some()) {
        return Err(Refusal::AccountPaymentOnAccount);
    }

    if let Some(limit) = ctx.settings().account_limit_minor
        && !amount.is_negative()
    {
        let left = limit.saturating_sub(amount_owed(Some(cart), &customer, ctx));
        if amount.minor() > left {
            return Err(Refusal::AccountLimit {
                left: Money::from_minor(left.max(0), amount.currency()),
            });
        }
    }

    Ok(Tender::Account { customer, amount })
}

impl Decider<'_> {
    /// Adds a line that pays off the account of the sale's customer. The amount defaults to the full balance.
    pub fn add_account_payment(&self, amount: Option<&str>) -> Decision {
        let cart = self.register.cart.as_ref().ok_or(Refusal::NoAccount)?;
        let (customer, _) = cart.customer.as_ref().ok_or(Refusal::NoAccount)?;
        let number = number_new_lines(Some(cart), 1)?;

        let in_sale = cart.live_lines();
        let in_sale = in_sale.filter(|line| line.detail.account.as_ref() == Some(customer));
        let in_sale = in_sale.fold(0, |sum: i64, line| {
            sum.saturating_add(line.unit_price.minor())
        });
        let owed = amount_owed(None, customer, self.ctx).saturating_sub(in_sale);
        let owed = self.money(owed);

        let amount = match amount {
            Some(text) => parse_amount(text, owed)?,
            None => owed,
        };
        if amount.minor() <= 0 {
            return Err(Refusal::NothingOwed);
        }
        check_line_cost(Quantity::ONE, amount, None).map_err(Refusal::bad_amount)?;

        let mut line = payment_line(number, customer, amount, self.settings().language);
        if debts(customer, self.ctx).1 != BalanceElsewhere::Unanswered {
            line.detail.owed = Some(self.money(amount_owed(None, customer, self.ctx)));
        }
        add_lines(self.register, vec![line], self.ctx)
    }
}

fn payment_line(number: u32, customer: &CustomerId, amount: Money, language: Language) -> Line {
    let name = i18n::printout::ACCOUNT_PAYMENT.localize(language);
    Line::from(LineData {
        number,
        item: ACCOUNT_PAYMENT_ID.into(),
        code: ACCOUNT_PAYMENT_ID.to_owned(),
        description: name.to_owned(),
        department: ACCOUNT_PAYMENT_ID.into(),
        brand: None,
        quantity: Quantity::ONE,
        unit_price: amount,
        deposit: None,
        tax: LineTax {
            id: ACCOUNT_PAYMENT_ID.into(),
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

/// Refuses to erase a customer who owes money to any store, or who may.
pub(crate) fn check_nothing_owed(customer: &CustomerId, ctx: &Context<'_>) -> Result {
    let (here, elsewhere) = debts(customer, ctx);
    crate::customer_rules::check_erasure(&[here, elsewhere.units()], ctx.currency())?;

    if elsewhere == BalanceElsewhere::Unanswered {
        let account = LimitedResource::Account(customer.clone());
        let what = ctx.name_of(&account);
        return Err(Refusal::OtherStoreUnreachable { what });
    }
    Ok(())
}
