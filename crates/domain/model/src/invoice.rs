//! Invoices and credit notes. Each restates one receipt for a named buyer, and posts nothing.
//!
//! The journal holds everything but the buyer, whose details the customer directory keeps.
//!
//! Invariant: an invoice's net amounts and taxes add up to its receipt's [invoiced total](Receipt::invoiced_total), and
//! its taxes are the receipt's own. A price that includes tax often has no net amount that gives it back, so a tax
//! is never computed from a net amount.

use catalog::{CountryCode, CustomerId, EmployeeId, Language, Locale};
use money::{Money, Quantity, Rate};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Account, Line, LocalTime, Receipt, ReceiptId};

/// A seller or a buyer, as an invoice names them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InvoiceParty {
    pub name: String,
    /// At least one line.
    pub address: Vec<String>,
    pub country: CountryCode,
    /// May be empty.
    pub tax_number: String,
}

/// A buyer as the customer directory keeps them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptBuyer {
    pub party: InvoiceParty,
    /// A random number, without which a guess at the buyer could be checked against [`Invoice::buyer_key`].
    pub salt: [u8; 16],
}

/// An invoice or a credit note, without its buyer and its lines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Invoice {
    /// The store's mark, the lane's number and `sequence`, such as `K7QF-1-00012`.
    pub number: String,
    /// The position in its lane's series, starting at 1.
    pub sequence: u64,
    pub receipt: ReceiptId,
    /// The receipt's invoiced total, which is negative for a refund.
    pub total: Money,
    /// The customer whose record keeps the buyer.
    pub customer: CustomerId,
    /// The buyer's key in that record, which is a digest, so that nobody can change the buyer afterward.
    pub buyer_key: String,
    pub seller: InvoiceParty,
    pub language: Language,
    /// The document for the same receipt that this one cancels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cancels: Option<String>,
    /// The invoices for the goods that the receipt takes back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub credits: Vec<String>,
    pub by: EmployeeId,
    pub at: LocalTime,
}

impl Invoice {
    pub fn is_credit_note(&self) -> bool {
        self.total.is_negative() != self.cancels.is_some()
    }

    pub fn locale(&self) -> Locale {
        Locale::new(self.language, Some(self.seller.country))
    }

    /// Whether this document neither cancels another one, nor is canceled by one of its receipt's `documents`.
    pub fn stands_among(&self, documents: &[Invoice]) -> bool {
        self.cancels.is_none()
            && documents
                .iter()
                .all(|other| other.cancels.as_ref() != Some(&self.number))
    }

    /// Returns the document's name, such as `Invoice K7QF-1-00012`.
    pub fn title(&self, locale: Locale) -> String {
        let number = &self.number;
        if self.is_credit_note() {
            i18n::invoice::CreditNote { number }.localize(locale)
        } else {
            i18n::invoice::Title { number }.localize(locale)
        }
    }
}

/// How an amount is taxed. These are the categories S, Z and E of EN 16931.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum InvoiceTax {
    Standard(Rate),
    ZeroRated,
    /// No tax applies, or the buyer is exempt from it.
    Exempt,
}

impl InvoiceTax {
    pub fn rate(self) -> Rate {
        match self {
            InvoiceTax::Standard(rate) => rate,
            InvoiceTax::ZeroRated | InvoiceTax::Exempt => Rate::ZERO,
        }
    }
}

/// A net amount and its tax.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaxedAmount {
    pub category: InvoiceTax,
    pub net: Money,
    pub tax: Money,
}

impl TaxedAmount {
    /// Adds this to the amount of the same category.
    pub(crate) fn add_to(self, amounts: &mut Vec<TaxedAmount>) {
        match amounts
            .iter_mut()
            .find(|known| known.category == self.category)
        {
            Some(known) => {
                known.net += self.net;
                known.tax += self.tax;
            }
            None => amounts.push(self),
        }
    }
}

/// The part of a receipt's line that an invoice's line states.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinePart {
    Whole,
    /// A part of a price whose other parts are taxed differently.
    Share,
    Deposit,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvoiceLine {
    pub description: String,
    pub part: LinePart,
    /// Positive, even if the amount is not.
    pub quantity: Quantity,
    /// The amount after discounts.
    pub amount: TaxedAmount,
    /// The discounts as the receipt states them.
    pub discount: Money,
}

/// The amounts of an invoice. Those of a refund are negated, so that `total` is never negative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvoiceAmounts {
    pub lines: Vec<InvoiceLine>,
    /// The sums of the lines, by category.
    pub taxes: Vec<TaxedAmount>,
    pub net: Money,
    pub tax: Money,
    pub total: Money,
    /// The part of `total` that went on the customer's account. The rest was settled at the register.
    pub on_account: Money,
}

impl Receipt {
    /// Returns the total without payments on an account. Those settle earlier purchases, which have invoices of their own.
    pub fn invoiced_total(&self) -> Money {
        let payments = self
            .lines
            .iter()
            .filter(|line| line.detail.account.is_some());
        let paid = payments.map(Line::loaded_minor).sum();
        self.totals.total - Money::from_minor(paid, self.totals.total.currency())
    }
}

impl InvoiceAmounts {
    pub fn of(receipt: &Receipt) -> InvoiceAmounts {
        let zero = Money::zero(receipt.totals.total.currency());
        let sign = if receipt.invoiced_total().is_negative() {
            -1
        } else {
            1
        };

        let mut lines = invoice_lines(receipt);
        let mut taxes = Vec::new();
        for line in &mut lines {
            line.amount.net = line.amount.net.times(sign);
            line.amount.tax = line.amount.tax.times(sign);
            line.amount.add_to(&mut taxes);
        }
        taxes.sort_by_key(|amount| amount.category);

        let net = taxes.iter().fold(zero, |sum, amount| sum + amount.net);
        let tax = taxes.iter().fold(zero, |sum, amount| sum + amount.tax);
        let total = receipt.invoiced_total().abs();
        debug_assert_eq!(net + tax, total, "an invoice restates its receipt");

        let charged = receipt
            .tenders
            .iter()
            .filter(|tender| matches!(tender.account(), Account::Receivable(_)));
        let on_account = charged
            .fold(zero, |sum, tender| sum + tender.amount())
            .times(sign);
        InvoiceAmounts {
            lines,
            taxes,
            net,
            tax,
            total,
            on_account,
        }
    }
}

/// Returns one line for each item, price and tax, with the receipt's signs.
fn invoice_lines<'a>(receipt: &'a Receipt) -> Vec<InvoiceLine> {
    let zero = Money::zero(receipt.totals.total.currency());
    let mut lines: Vec<(&Line, InvoiceLine)> = Vec::new();

    let mut add = |line: &'a Line, part, amount: TaxedAmount, discount: Money| {
        let key = |line: &Line| {
            (
                line.description.clone(),
                line.unit_price,
                line.quantity.unit(),
                line.detail.returned.is_some(),
            )
        };
        let same = lines.iter_mut().find(|(first, known)| {
            (known.part, known.amount.category) == (part, amount.category)
                && key(first) == key(line)
        });

        match same {
            Some((_, known)) => {
                known.quantity = Quantity::from_milli(
                    known.quantity.milli() + line.quantity.milli(),
                    known.quantity.unit(),
                );
                known.amount.net += amount.net;
                known.amount.tax += amount.tax;
                known.discount += discount;
            }
            None => {
                let description = line.description.clone();
                lines.push((
                    line,
                    InvoiceLine {
                        description,
                        part,
                        quantity: line.quantity,
                        amount,
                        discount,
                    },
                ));
            }
        }
    };

    for item in receipt.item_lines() {
        let (prices, deposit) = item.taxed_amounts();
        let part = if prices.len() > 1 {
            LinePart::Share
        } else {
            LinePart::Whole
        };
        for (index, amount) in prices.into_iter().enumerate() {
            add(
                item.line,
                part,
                amount,
                if index == 0 {
                    item.total.discount.abs()
                } else {
                    zero
                },
            );
        }
        if let Some(amount) = deposit {
            add(item.line, LinePart::Deposit, amount, zero);
        }
    }

    for line in receipt
        .lines
        .iter()
        .filter(|line| line.detail.gift_card.is_some())
    {
        let net = Money::from_minor(line.loaded_minor(), zero.currency());
        add(
            line,
            LinePart::Whole,
            TaxedAmount {
                category: InvoiceTax::Exempt,
                net,
                tax: zero,
            },
            zero,
        );
    }

    lines.into_iter().map(|(_, line)| line).collect()
}
