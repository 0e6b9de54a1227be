//! The labels of the keys that commit a value. Each says what pressing the key will do.

use model::BearerCode;
use money::{Money, Quantity, Rounding, UnitPrice};

use crate::amounts;
use crate::state::{MissingInput, Model};
use crate::status::with_quantity;

/// A value that is ready to be committed.
pub(crate) struct Commitment {
    /// The value as the command takes it.
    pub value: String,
    pub label: String,
    /// Why the value looks like a mistake, if it does.
    pub doubt: Option<String>,
}

/// A larger quantity is questioned, whatever its unit.
const PLAUSIBLE_QUANTITY_MAX: f64 = 99.0;

/// A gift card with a shorter number is questioned, because that is more likely the amount to load.
const PLAUSIBLE_CARD_CHARS_MIN: usize = 6;

impl Model {
    /// Returns what committing `text` at the open prompt would do, or `None` if it is not a value for that prompt.
    pub(crate) fn prompt_commitment(&self, text: &str) -> Option<Commitment> {
        let prompt = self.prompt.as_ref()?;
        let text = text.trim();

        match prompt.missing {
            MissingInput::Price => {
                let price = amounts::parse(text, self.currency()?, self.locale())?;
                Some(Commitment {
                    value: price.to_string(),
                    label: t!(self, "commit-price", amount = price),
                    doubt: self.price_doubt(price),
                })
            }
            // No weight looks like a PIN, and a label would repeat it.
            MissingInput::Weight { .. } if catalog::Employee::is_valid_pin(text) => None,
            MissingInput::Weight {
                unit,
                price,
                tare_grams,
            } => {
                let value = i18n::parse_decimal(text)?;
                let gross = Quantity::parse(&value, unit).ok()?;
                let tare = Quantity::from_grams(tare_grams)
                    .convert_to(unit)
                    .map_or(0, Quantity::milli);
                let net = Quantity::from_milli((gross.milli() - tare).max(0), unit);

                let quantity = self.locale().format_decimal(net);
                let is_doubtful = self.quantity_doubt(&value).is_some();
                let doubt = is_doubtful.then(|| t!(self, "doubt-price", price = quantity.as_str()));
                let amount = price.for_quantity(net, Rounding::HalfUp);
                Some(Commitment {
                    label: t!(self, "commit-sell", what = quantity, amount = amount),
                    doubt,
                    value,
                })
            }
            MissingInput::GiftCard { amount } if !text.is_empty() => {
                let card = BearerCode::from(text).to_string();
                let is_loaded = |line: &&model::Line| {
                    line.detail
                        .gift_card
                        .as_ref()
                        .is_some_and(|it| it.to_string() == card)
                };
                let doubt = if text.chars().count() < PLAUSIBLE_CARD_CHARS_MIN {
                    Some(t!(self, "doubt-card-number", number = text))
                } else if self.lines().iter().any(is_loaded) {
                    Some(t!(self, "doubt-card-repeated", card = card.as_str()))
                } else {
                    None
                };

                Some(Commitment {
                    value: text.to_owned(),
                    label: t!(self, "commit-load", amount = amount, card = card),
                    doubt,
                })
            }
            _ => None,
        }
    }

    /// Returns the label of a key that sells a quantity of an item, before promotions.
    pub(crate) fn sell_label(&self, name: &str, quantity: Quantity, price: UnitPrice) -> String {
        let what = with_quantity(self, quantity, name);
        let amount = price.for_quantity(quantity, Rounding::HalfUp);
        t!(self, "commit-sell", what = what, amount = amount)
    }

    /// Returns the label of a key that tenders or refunds this much cash.
    pub(crate) fn cash_label(&self, cash: Money) -> String {
        match self.change_for(cash) {
            _ if self.is_refund() => t!(self, "commit-refund-cash", amount = cash),
            Some(change) if change.is_negative() => {
                t!(self, "commit-cash-part", amount = cash, rest = change.abs())
            }
            Some(change) if !change.is_zero() => {
                t!(self, "commit-cash-change", amount = cash, change = change)
            }
            _ => t!(self, "commit-cash", amount = cash),
        }
    }

    /// Returns the change for this much cash. It is negative if that does not cover the balance.
    pub(crate) fn change_for(&self, cash: Money) -> Option<Money> {
        let rounded = cash - self.cash_due()?;
        Some(if rounded.is_negative() {
            cash - self.balance_due()?
        } else {
            rounded
        })
    }

    /// Returns the balance, rounded to the smallest coin.
    pub(crate) fn cash_due(&self) -> Option<Money> {
        let step = self.view.as_ref()?.settings.cash_rounding_minor;
        Some(catalog::round_to_cash(self.balance_due()?, step))
    }

    pub(crate) fn price_doubt(&self, price: Money) -> Option<String> {
        let is_doubtful = !amounts::is_plausible(price, None);
        is_doubtful.then(|| t!(self, "doubt-price", price = price))
    }

    pub(crate) fn quantity_doubt(&self, quantity: &str) -> Option<String> {
        let is_doubtful = quantity
            .parse::<f64>()
            .is_ok_and(|count| count > PLAUSIBLE_QUANTITY_MAX);
        let count = self.locale().format_decimal(quantity);
        is_doubtful.then(|| t!(self, "confirm-quantity", count = count))
    }
}
