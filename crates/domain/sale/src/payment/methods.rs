//! Dispatches a payment or refund to its payment method.

use catalog::{Permission, Settings};
use model::{FundOrigin, PaymentMethod, Reason, Refusal, Tender, TenderKind};
use money::Money;

use crate::cart::barcodes::parse_new_number;
use crate::input::{min_amount, parse_amount};
use crate::payment::tender::{CASH_DOLLARS_MAX, PaymentState, receipt_id};
use crate::payment::{accounts, gift_cards, points, vouchers};
use crate::returns::lookup::store_credit_number;
use crate::{Decider, Decision, Result};

impl Decider<'_> {
    /// Pays or refunds with any method other than cash in the store's currency.
    pub fn pay_with(&self, with: &PaymentMethod, amount: Option<&str>) -> Decision {
        if let PaymentMethod::Card { tip } = with {
            return self.pay_by_card(tip.as_deref(), amount);
        }

        let kind = with.kind().rule_kind();
        let mut paying = PaymentState::begin(self.register, &kind, self.ctx)?;
        if paying.remaining_due().is_negative() {
            let tender = self.refund_tender(&paying, with, amount)?;
            return paying.apply_tenders(vec![tender], self);
        }

        check_accepted(with, &paying.settings)?;
        let tender = if let Some(currency) = with.foreign_currency() {
            self.check_drawer_assigned()?;
            foreign_cash_tender(&paying, currency, amount)?
        } else {
            self.payment_tender(&mut paying, with, amount)?
        };
        paying.check_tender_rules(&kind, tender.amount())?;
        paying.apply_tenders(vec![tender], self)
    }

    /// Builds a payment in the store's currency, other than cash and the integrated card terminal.
    fn payment_tender(
        &self,
        paying: &mut PaymentState<'_>,
        with: &PaymentMethod,
        entered: Option<&str>,
    ) -> Result<Tender> {
        let requested = entered
            .map(|text| parse_amount(text, paying.remaining_due()))
            .transpose()?;
        let kind = with.kind().rule_kind();
        let left = paying.payable_amount(&kind)?;
        let amount = requested.unwrap_or(left);
        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroTender));
        }

        let max = paying.max_tender(&kind);
        if amount > max && !matches!(with, PaymentMethod::Voucher { .. }) {
            return Err(Refusal::OverTender { left: max });
        }
        // A voucher may exceed the amount due, but must not be used up for nothing.
        if max.is_zero() {
            return Err(Refusal::bad_amount(Reason::NothingToCharge));
        }

        let cart = &paying.cart;
        match with {
            PaymentMethod::Voucher { number } => {
                vouchers::spend_voucher(cart, number, amount, max, self.ctx)
            }
            PaymentMethod::Check { number } => {
                self.require(Permission::AcceptCheck)?;
                let number = parse_new_number(number, self.ctx)?;
                Ok(Tender::Check { number, amount })
            }
            PaymentMethod::StoreCredit { number } => {
                vouchers::spend_credit(cart, number, requested, left, self.ctx)
            }
            PaymentMethod::GiftCard { number } => {
                gift_cards::spend(cart, number, requested, left, self.ctx)
            }
            PaymentMethod::Ebt => paying.ebt_tender(requested),
            PaymentMethod::Points => points::spend(cart, requested, left, self.ctx),
            PaymentMethod::Account => accounts::charge(cart, amount, self.ctx),
            _ => Ok(external_tender(with, amount)),
        }
    }

    /// Builds a refund to any tender other than cash and the integrated card terminal. It goes back to the tender that
    /// paid, even if the store has since turned that off.
    fn refund_tender(
        &self,
        paying: &PaymentState<'_>,
        with: &PaymentMethod,
        amount: Option<&str>,
    ) -> Result<Tender> {
        let kind = with.kind();
        if !kind.takes_refunds() {
            return Err(Refusal::NotForRefunds);
        }

        let owed = -paying.remaining_due();
        let refunds = paying.refund_plan(self.ctx);
        let amount = match amount {
            Some(text) => parse_amount(text, owed)?,
            None => refunds.default_amount(&kind),
        };
        if amount > owed {
            return Err(Refusal::bad_amount(Reason::RefundTooLarge(owed)));
        }
        if amount.is_zero() {
            return Err(Refusal::bad_amount(Reason::ZeroTender));
        }
        refunds.check_allowed(&kind, amount)?;

        let source = refunds.source(&kind, amount);
        let payer = match source {
            Some(FundOrigin::Account { customer, .. } | FundOrigin::Points { customer, .. }) => {
                Some(customer)
            }
            _ => None,
        };

        let cart = &paying.cart;
        let amount = -amount;
        match with {
            PaymentMethod::GiftCard { number } => {
                gift_cards::refund(cart, number, amount, self.ctx)
            }
            PaymentMethod::StoreCredit { .. } => {
                let number =
                    store_credit_number(&receipt_id(self.register, self.ctx), cart, self.ctx);
                Ok(Tender::StoreCredit { number, amount })
            }
            PaymentMethod::Ebt if source.is_none() && !self.in_training => {
                Err(Refusal::NotForRefunds)
            }
            PaymentMethod::Ebt => Ok(Tender::Ebt {
                amount,
                lines: Vec::new(),
            }),
            PaymentMethod::Points => points::refund(cart, amount, payer, &refunds, self.ctx),
            PaymentMethod::Account => match payer.cloned() {
                Some(customer) => Ok(Tender::Account { customer, amount }),
                None => accounts::charge(cart, amount, self.ctx),
            },
            // An external tender refunds only what it paid, unless a manager overrides the refund method.
            _ => {
                let tender = external_tender(with, amount);
                match source.map(FundOrigin::kind) {
                    Some(paid_with) if paid_with == kind => Ok(tender),
                    _ if refunds.allows_any_method() => {
                        check_accepted(with, &paying.settings).map(|()| tender)
                    }
                    Some(paid_with) => Err(Refusal::RefundFirst {
                        tender: paid_with,
                        left: -amount,
                    }),
                    None if kind.is_card() => Err(Refusal::NoCardToRefund),
                    None => Err(Refusal::NotForRefunds),
                }
            }
        }
    }
}

/// Refuses a tender that the store has turned off or never defined.
pub(crate) fn check_accepted(with: &PaymentMethod, settings: &Settings) -> Result {
    let tender = with.kind();
    let is_accepted = match with {
        PaymentMethod::Custom { name } => settings.custom_tenders.contains(name),
        PaymentMethod::StandaloneCard => settings.standalone_terminal,
        _ => !settings.disabled_tenders.contains(&tender),
    };

    if is_accepted {
        Ok(())
    } else {
        Err(Refusal::TenderNotAccepted { tender })
    }
}

/// Builds a tender for a standalone terminal or a custom tender.
fn external_tender(with: &PaymentMethod, amount: Money) -> Tender {
    match with.kind() {
        TenderKind::StandaloneCard => Tender::StandaloneCard { amount },
        kind => Tender::Custom { kind, amount },
    }
}

/// Converts the sale's total in a currency, so that splitting the payment does not round it again.
fn foreign_cash_tender(
    paying: &PaymentState<'_>,
    currency: &str,
    amount: Option<&str>,
) -> Result<Tender> {
    let bad = |reason: fn(String) -> Reason| Refusal::bad_amount(reason(currency.to_owned()));
    // The store's own currency may still have a rate from before the store changed to it.
    let rates = paying.settings.foreign_cash.iter();
    let mut taken = rates.filter(|rate| rate.currency != paying.settings.currency);
    let rate = taken.find(|rate| rate.currency.code() == currency);
    let rate = rate.ok_or_else(|| Refusal::CurrencyNotAccepted {
        currency: currency.chars().take(3).collect(),
    })?;

    let text = amount.ok_or_else(|| bad(Reason::ForeignAmountNeeded))?;
    let given = Money::parse(text, rate.currency).map_err(Refusal::bad_amount)?;
    if given.minor() <= 0 || given.minor() > rate.currency.approx_minor_for_usd(CASH_DOLLARS_MAX) {
        return Err(Refusal::bad_amount(Reason::ForeignAmountOutOfRange(given)));
    }

    let zero = Money::zero(paying.settings.currency);
    let mut total = given;
    let mut credited = zero;
    for tender in &paying.cart.tenders {
        if let Tender::ForeignCash {
            given,
            rate: used,
            amount,
        } = tender
            && given.currency() == rate.currency
            && *used == rate.rate
        {
            total += *given;
            credited += *amount;
        }
    }

    let value = rate.convert(total, zero.currency());
    let value = value.ok_or_else(|| bad(Reason::NoRate))?;
    Ok(Tender::ForeignCash {
        given,
        rate: rate.rate.clone(),
        amount: value - min_amount(credited, value),
    })
}
