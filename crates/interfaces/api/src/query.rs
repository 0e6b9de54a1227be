//! The records that a lane returns for lookups of items, customers, receipts and suspended sales.

use std::collections::BTreeMap;

use catalog::{Customer, CustomerField, CustomerId};
use model::{BusinessDay, CartId, DocumentKind, LocalTime, MaskCodes, Receipt};
use money::{Money, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The setup that a register needs before it can sell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirstRun {
    /// The register is not a lane yet. It must create a store or join one.
    NoLane,
    /// The store has no employees yet.
    NoEmployees,
}

/// The version of a receipt to print.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReceiptVariant {
    Receipt,
    /// A receipt without prices, for returning a gift.
    GiftReceipt,
}

/// An item in search results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ItemMatch {
    /// The code to scan in order to sell the item.
    pub code: String,
    pub description: String,
    /// The department's name.
    pub department: String,
    /// The price with its unit, in the same format for every store: `1.99` or `1.99 /kg`.
    pub price: String,
    /// The price of one `unit`.
    pub unit_price: money::UnitPrice,
    pub unit: Unit,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub archived: bool,
    /// Set if the entry stands for several variants. The other fields then describe the first of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub product: Option<catalog::ProductId>,
    /// Whether the cashier enters the price.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(skip)]
    pub is_open_price: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub photo: Option<catalog::PhotoDigest>,
    /// The stock in thousandths. It is set only in a list of variants, for those whose stock is tracked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub stock_milli: Option<i64>,
}

/// A customer in search results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerMatch {
    pub customer: CustomerId,
    /// The customer's non-empty fields, in the format used by commands.
    pub fields: BTreeMap<CustomerField, String>,
    /// How much the customer would save on the open sale if they were added to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub savings: Option<Money>,
}

impl From<Customer> for CustomerMatch {
    fn from(customer: Customer) -> CustomerMatch {
        let fields = CustomerField::ALL.map(|field| (field, customer.field_text(field)));
        let fields = fields.into_iter().filter(|(_, text)| !text.is_empty());
        CustomerMatch {
            fields: fields.collect(),
            customer: customer.id,
            savings: None,
        }
    }
}

impl CustomerMatch {
    pub fn field(&self, field: CustomerField) -> &str {
        self.fields.get(&field).map_or("", String::as_str)
    }
}

/// A customer with their purchase totals and balances.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerProfile {
    #[serde(flatten)]
    pub found: CustomerMatch,
    pub receipts: u64,
    /// The total spent in all stores as far as this lane knows, net of returns.
    pub spent: Money,
    /// The loyalty points balance. Negative if items were returned after their points had been spent.
    pub points: i64,
    /// The amount owed on account. Negative if the customer has overpaid.
    pub owed: Money,
}

/// A summary of one of a customer's receipts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PurchaseSummary {
    pub receipt: String,
    pub day: BusinessDay,
    pub at: LocalTime,
    /// Empty for a purchase in another store.
    pub lane_name: String,
    /// The name of the store that made the sale, unless it is this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_store: Option<String>,
    /// The receipt's total, which is negative for a refund.
    pub total: Money,
}

impl From<Receipt> for PurchaseSummary {
    fn from(receipt: Receipt) -> PurchaseSummary {
        PurchaseSummary {
            total: receipt.totals.total,
            receipt: receipt.id.to_string(),
            day: receipt.day,
            at: receipt.priced_at,
            lane_name: receipt.lane_name,
            other_store: None,
        }
    }
}

/// A receipt, along with the quantities that can still be returned and the amounts that can still be
/// refunded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReceiptLookup {
    #[serde(flatten)]
    pub receipt: Receipt,
    /// The receipt id to use in commands. For another store's receipt, it ends in the four characters that
    /// identify that store. If a gift receipt was presented, it starts with `G`.
    pub name: String,
    /// The return status of each sold line.
    pub returns: Vec<ReturnableLine>,
    /// The refundable amount for each type of tender, in refund order.
    pub refunds: Vec<TenderBalance>,
}

/// How much of a line has been returned and how much can still be returned, in thousandths of a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReturnableLine {
    pub line: u32,
    pub returned_milli: i64,
    pub returnable_milli: i64,
}

/// The part of a receipt's funding that is refunded with one type of tender and has not been refunded yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenderBalance {
    /// The tender type used for the refund, such as `cash`.
    pub refund_kind: model::TenderKind,
    pub refundable: Money,
}

impl TenderBalance {
    fn list(sold: &model::SoldReceipt) -> Vec<TenderBalance> {
        let receipt = &sold.receipt;
        let mark = if sold.is_from_other_store {
            ""
        } else {
            &receipt.detail.store
        };
        let is_final = |number| {
            (receipt.lines.iter()).any(|line| line.number == number && line.is_non_merchandise())
        };
        let mut funds = Vec::from_iter((0..).zip(receipt.funding()));
        funds.retain(|(_, fund)| !fund.line.is_some_and(is_final));
        funds.sort_by_key(|(_, fund)| fund.origin.refund_order(mark));
        let mut all = Vec::new();
        for (index, fund) in funds {
            let minor = sold.remainder.fund_minor(index).max(0);
            let balance = TenderBalance {
                refund_kind: fund.origin.refund_kind(mark),
                refundable: Money::from_minor(minor, receipt.change.currency()),
            };
            balance.add_to(&mut all);
        }
        all
    }

    fn add_to(self, all: &mut Vec<TenderBalance>) {
        match all
            .iter_mut()
            .find(|one| one.refund_kind == self.refund_kind)
        {
            Some(known) => known.refundable = known.refundable.saturating_add(self.refundable),
            None => all.push(self),
        }
    }
}

impl ReceiptLookup {
    /// Adjusts the result based on the receipt code that the customer presented. Returns with a gift receipt
    /// are refunded as store credit, except for EBT.
    pub fn for_presented_code(mut self, code: &str) -> ReceiptLookup {
        if model::ReceiptCode::is_gift(code) {
            self.name = model::ReceiptCode::gift_receipt_id(&self.name);
            for mut refund in std::mem::take(&mut self.refunds) {
                if !refund.refund_kind.properties().needs_rule {
                    refund.refund_kind = model::TenderKind::StoreCredit;
                }
                refund.add_to(&mut self.refunds);
            }
        }
        self
    }
}

impl From<&model::SoldReceipt> for ReceiptLookup {
    fn from(sold: &model::SoldReceipt) -> ReceiptLookup {
        let receipt = &sold.receipt;
        let lines = receipt.lines.iter();
        let returns = lines.filter(|line| line.detail.returned.is_none());
        ReceiptLookup {
            name: sold.local_id().to_string(),
            returns: returns
                .map(|line| ReturnableLine {
                    line: line.number,
                    returned_milli: sold.returned_milli(line.number),
                    returnable_milli: sold.returnable_milli(line),
                })
                .collect(),
            refunds: TenderBalance::list(sold),
            receipt: receipt.clone().masked(),
        }
    }
}

/// A summary of a suspended sale, quote or order, or of a sale that is open at another lane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SuspendedSaleSummary {
    pub ticket: String,
    /// `None` for a plain suspended sale.
    pub kind: Option<DocumentKind>,
    /// A quote's expiry date or an order's pickup date.
    pub until: Option<BusinessDay>,
    /// The total, or `None` if the sale cannot be priced.
    pub due: Option<Money>,
    pub paid: Option<Money>,
    pub customer: Option<CustomerId>,
    pub customer_name: Option<String>,
    pub lines: usize,
    /// The description of the first item, to help identify the sale.
    pub first_item: Option<String>,
    pub opened_at: LocalTime,
    /// Set if the sale is open at another lane, in which case it has no ticket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_at: Option<OpenSaleLocation>,
}

/// The lane where a sale is open. Pass `lane` and `cart` to the `take-over` command to continue the sale
/// here.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenSaleLocation {
    pub lane: u32,
    pub cart: CartId,
    pub lane_name: String,
    pub is_reachable: bool,
    /// The number of items in the sale. A weighed line counts as one.
    pub items: u64,
}

impl SuspendedSaleSummary {
    pub fn from_cart(ticket: String, cart: &model::Cart) -> SuspendedSaleSummary {
        let document = cart.document.as_ref();
        let customer = cart.customer.as_ref();
        SuspendedSaleSummary {
            ticket,
            kind: document.map(|document| document.kind),
            until: document.and_then(|document| document.until),
            due: document.map(|document| document.due),
            paid: cart.amount_paid(),
            customer: customer.map(|(id, _)| id.clone()),
            customer_name: None,
            lines: cart.live_lines().count(),
            first_item: cart
                .live_lines()
                .next()
                .map(|line| line.description.clone()),
            opened_at: cart.opened_at,
            open_at: None,
        }
    }
}

/// Formats a price with a unit suffix such as `/kg`. Items sold by the piece get no suffix.
pub fn format_unit_price(price: money::UnitPrice, unit: Unit, locale: catalog::Locale) -> String {
    let price = locale.format_amount(price);
    match unit {
        Unit::Each => price,
        unit => format!("{price} /{}", unit.symbol()),
    }
}
