//! What can be asked of a lane besides the commands of its register, and what it answers: the same for its
//! window and its HTTP API.

use std::collections::BTreeMap;

use catalog::{Customer, CustomerField, CustomerId, EmployeeId, Language};
use money::{Money, Unit};
use sale::{
    ApprovalAsked, BusinessDay, CartId, Command, DocumentKind, LocalTime, Pin, PriceCheck,
    PromotionVerdict, Receipt,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A question, or a wish that concerns no sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Query {
    /// Items that are found by words of their name, by their department or by a code.
    Items {
        words: String,
    },
    /// Goods without a barcode, for the keys of a window: a few of each department.
    Tiles,
    /// Customers who are found by a number, a telephone number, an e-mail address or a name.
    Customers {
        words: String,
    },
    Customer {
        customer: CustomerId,
    },
    /// What a customer bought, the newest receipt first.
    Purchases {
        customer: CustomerId,
    },
    /// A receipt of any lane or store, by its number or by what its barcode says.
    Receipt {
        receipt: String,
    },
    /// Sales that are put aside and were not taken up, and those open at lanes that cannot be reached.
    Slips,
    /// The open sales of all other lanes.
    OpenSales,
    /// What a gift card holds.
    GiftCard {
        number: String,
    },
    /// What one of what a code stands for costs now, and what is in stock of it.
    Price {
        code: String,
    },
    /// Why the open sale costs what it costs.
    Why,
    /// This lane's report since the last Z.
    ReportX,
    /// What no rule settled and a person has to look at.
    Exceptions,
    /// Records what the manager who is signed in did about one.
    Settle {
        number: u64,
        decision: String,
        /// Whether what it has held back from head office takes effect.
        takes_published: bool,
    },
    /// Has a receipt printed, or a paper that goes with it.
    Print {
        receipt: String,
        paper: Paper,
    },
    /// Sends a receipt by e-mail; with an empty address, to its customer.
    Email {
        receipt: String,
        to: String,
    },
    /// Has what waits for this lane's printer printed at another lane.
    PrintElsewhere,
    /// Asks others to approve a command, for a reason that counts where it has none of its own.
    AskApproval {
        command: Box<Command>,
        reason: String,
    },
    /// Approves what is asked for under an id.
    Approve {
        id: String,
        employee: EmployeeId,
        pin: Pin,
    },
    /// Makes goods known that had no name here.
    AddItem {
        code: String,
        description: String,
        /// Of a piece.
        price: String,
        /// The standard one unless another is named.
        #[serde(default)]
        tax: Option<catalog::TaxId>,
    },
    /// Files on this register and its USB sticks that may hold goods.
    GoodsFiles,
    /// Imports goods from one of them, or with `dry_run` says what that would do.
    ImportGoods {
        file: String,
        map: catalog::ColumnMap,
        dry_run: bool,
    },
    /// Lets one more register join the store: answers with the code that it wants.
    Invite,
    /// Begins a shop where there is none, or where nobody works yet.
    SetUp {
        name: String,
        /// ISO 3166-1, two letters.
        country: String,
        language: Language,
        /// Where a sales tax is added to prices.
        #[serde(default)]
        tax_percent: Option<String>,
        /// Who begins it, as its manager.
        person: String,
        pin: Pin,
        goods: FirstGoods,
    },
    /// Makes this register a lane of a store, with the code that one of its lanes shows.
    Join {
        code: String,
        lane_name: String,
    },
    /// Whether a PIN or a badge unlocks the register: that of its cashier, or of a supervisor.
    Prove {
        employee: EmployeeId,
        pin: Pin,
    },
}

impl Query {
    /// The names of all queries.
    pub const NAMES: [&str; 26] = [
        "items",
        "tiles",
        "customers",
        "customer",
        "purchases",
        "receipt",
        "slips",
        "open-sales",
        "gift-card",
        "price",
        "why",
        "report-x",
        "exceptions",
        "settle",
        "print",
        "email",
        "print-elsewhere",
        "ask-approval",
        "approve",
        "add-item",
        "goods-files",
        "import-goods",
        "invite",
        "set-up",
        "join",
        "prove",
    ];

    /// The query's name as it is written.
    pub fn name(&self) -> &'static str {
        match self {
            Query::Items { .. } => "items",
            Query::Tiles => "tiles",
            Query::Customers { .. } => "customers",
            Query::Customer { .. } => "customer",
            Query::Purchases { .. } => "purchases",
            Query::Receipt { .. } => "receipt",
            Query::Slips => "slips",
            Query::OpenSales => "open-sales",
            Query::GiftCard { .. } => "gift-card",
            Query::Price { .. } => "price",
            Query::Why => "why",
            Query::ReportX => "report-x",
            Query::Exceptions => "exceptions",
            Query::Settle { .. } => "settle",
            Query::Print { .. } => "print",
            Query::Email { .. } => "email",
            Query::PrintElsewhere => "print-elsewhere",
            Query::AskApproval { .. } => "ask-approval",
            Query::Approve { .. } => "approve",
            Query::AddItem { .. } => "add-item",
            Query::GoodsFiles => "goods-files",
            Query::ImportGoods { .. } => "import-goods",
            Query::Invite => "invite",
            Query::SetUp { .. } => "set-up",
            Query::Join { .. } => "join",
            Query::Prove { .. } => "prove",
        }
    }
}

/// What a new shop sells on its first day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirstGoods {
    /// Nothing: goods are named as they are scanned.
    None,
    /// A grocery's goods and offers, to try everything.
    Sample,
}

/// What has to be done at a register before it can sell.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirstRun {
    /// It is no lane yet: a shop begins here, or it joins one.
    NoLane,
    /// Nobody works in its store yet.
    NoPeople,
}

/// What is printed of a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Paper {
    Receipt,
    /// Without prices; a present can be brought back with it.
    GiftReceipt,
}

/// What a lane answers to a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QueryReply {
    Items(Vec<ItemFound>),
    Tiles(Vec<ItemFound>),
    Customers(Vec<CustomerFound>),
    Customer(Box<CustomerKnown>),
    Purchases(Vec<PurchaseSummary>),
    Receipt(Box<ReceiptFound>),
    Slips(Vec<SlipFound>),
    GiftCard {
        number: String,
        holds: Money,
    },
    Price(Box<PriceCheck>),
    Why(Vec<PromotionVerdict>),
    /// A report as it stands on paper.
    Report(String),
    Exceptions(Vec<OpenException>),
    Settled,
    Printing,
    /// The address that a receipt is queued for.
    Emailing(String),
    /// Where the papers come out.
    Sent(String),
    Asked(Box<ApprovalAsked>),
    Approved,
    Added,
    GoodsFiles(Vec<String>),
    Goods(Box<GoodsImport>),
    Invited {
        code: String,
        valid_minutes: u32,
    },
    /// The shop is there, and its manager has this number.
    SetUp {
        employee: EmployeeId,
    },
    Joined,
    /// The name of whoever it is.
    Proved(String),
}

/// What became, or would become, of a file of goods.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GoodsImport {
    pub file: String,
    pub dry_run: bool,
    pub columns: Vec<catalog::ColumnUse>,
    pub items: u64,
    pub rows_left_out: u64,
    /// Problems, losses and notes, a sentence each.
    pub remarks: Vec<String>,
}

/// An item as a search finds it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ItemFound {
    /// What to scan to sell it.
    pub code: String,
    pub description: String,
    /// The department's name.
    pub department: String,
    /// Formatted with its unit: `1.99` or `1.99 /kg`.
    pub price: String,
}

/// An exception that nobody has settled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenException {
    pub number: u64,
    /// What happened, in a few words.
    pub headline: String,
    /// The details, and what to do.
    pub about: String,
    /// Whether a change from head office waits for the decision.
    pub holds_back: bool,
}

/// A customer as a search finds them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerFound {
    pub customer: CustomerId,
    /// As they are written in commands; those of which nothing is known are left out.
    pub fields: BTreeMap<CustomerField, String>,
    /// How much less the open sale would cost them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saves: Option<Money>,
}

impl From<Customer> for CustomerFound {
    fn from(customer: Customer) -> CustomerFound {
        let fields = CustomerField::ALL.map(|field| (field, customer.text(field)));
        let fields = fields.into_iter().filter(|(_, text)| !text.is_empty());
        CustomerFound {
            fields: fields.collect(),
            customer: customer.id,
            saves: None,
        }
    }
}

impl CustomerFound {
    pub fn field(&self, field: CustomerField) -> &str {
        self.fields.get(&field).map_or("", String::as_str)
    }
}

/// A customer with what they bought.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CustomerKnown {
    #[serde(flatten)]
    pub found: CustomerFound,
    pub receipts: u64,
    /// What came back is taken off.
    pub spent: Money,
    /// Loyalty points; below zero where what had earned them came back after they had been spent.
    pub points: i64,
    /// On account; below zero where more was paid than was owed.
    pub owed: Money,
}

/// A receipt of a customer's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PurchaseSummary {
    pub receipt: String,
    pub day: BusinessDay,
    pub at: LocalTime,
    pub lane_name: String,
    /// Below zero where goods came back.
    pub total: Money,
}

impl From<Receipt> for PurchaseSummary {
    fn from(receipt: Receipt) -> PurchaseSummary {
        PurchaseSummary {
            total: receipt.totals.total,
            receipt: receipt.id,
            day: receipt.day,
            at: receipt.priced_at,
            lane_name: receipt.lane_name,
        }
    }
}

/// A receipt, and what of it came back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReceiptFound {
    #[serde(flatten)]
    pub receipt: Receipt,
    /// What commands call it: with the mark of another store, or as the gift receipt that was shown.
    pub name: String,
    /// Of each line that sold something.
    pub returns: Vec<LineLeft>,
    /// Of what paid for it, in the order in which money goes back.
    pub refunds: Vec<TenderLeft>,
}

/// What of a line came back, and what still can, in thousandths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineLeft {
    pub line: u32,
    pub returned_milli: i64,
    pub left_milli: i64,
}

/// What of a tender was not given back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenderLeft {
    /// Its place among the receipt's tenders, from 1.
    pub tender: u32,
    /// The kind of tender that gives it back.
    pub back_as: String,
    pub left: Money,
}

impl ReceiptFound {
    /// As it is for the paper that was shown: a present comes back for store credit.
    pub fn shown_as(mut self, code: &str) -> ReceiptFound {
        if sale::ReceiptCode::is_gift(code) {
            self.name = sale::ReceiptCode::gift_name(&self.name);
            for refund in &mut self.refunds {
                "store-credit".clone_into(&mut refund.back_as);
            }
        }
        self
    }
}

impl From<&sale::SoldReceipt> for ReceiptFound {
    fn from(sold: &sale::SoldReceipt) -> ReceiptFound {
        let receipt = &sold.receipt;
        let lines = receipt.lines.iter();
        let returns = lines.filter(|line| line.detail.returned.is_none());
        let refunds = sold.paid_with().into_iter().map(|with| TenderLeft {
            tender: with.number,
            back_as: with.goes_back_as().to_owned(),
            left: Money::from_minor(with.left_minor, receipt.change.currency()),
        });
        ReceiptFound {
            name: sold.name(),
            returns: returns
                .map(|line| LineLeft {
                    line: line.number,
                    returned_milli: sold.returned_milli(line.number),
                    left_milli: sold.left_milli(line),
                })
                .collect(),
            refunds: refunds.collect(),
            receipt: without_bearer_codes(receipt.clone()),
        }
    }
}

/// A receipt is found by its running number, so it must not give away codes that can be spent.
fn without_bearer_codes(mut receipt: Receipt) -> Receipt {
    let last_four = |number: &str| {
        String::from_iter(
            number
                .chars()
                .skip(number.chars().count().saturating_sub(4)),
        )
    };
    for tender in &mut receipt.tenders {
        match tender {
            sale::Tender::StoreCredit { number, .. } => *number = sale::credit_note_label(number),
            sale::Tender::GiftCard { number, .. } => *number = last_four(number),
            _ => {}
        }
    }
    for line in &mut receipt.lines {
        line.detail.gift_card = line.detail.gift_card.as_deref().map(last_four);
    }
    receipt
}

/// A sale that is put aside.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SlipFound {
    pub slip: String,
    /// None of a suspended sale.
    pub kind: Option<DocumentKind>,
    /// Until when a quote holds, or when an order is collected.
    pub until: Option<BusinessDay>,
    /// What a quote or an order costs.
    pub due: Option<Money>,
    pub paid: Option<Money>,
    pub customer: Option<CustomerId>,
    pub customer_name: Option<String>,
    pub lines: usize,
    /// The name of its first goods, to know it by.
    pub first: Option<String>,
    pub opened_at: LocalTime,
    /// Set for a sale that is open at another lane, and has no slip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open_at: Option<OpenAt>,
}

/// Where a sale is open; `lane` and `cart` are what the command `take-over` needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct OpenAt {
    pub lane: u32,
    pub cart: CartId,
    pub lane_name: String,
    pub is_reachable: bool,
}

impl SlipFound {
    pub fn of(slip: String, cart: &sale::Cart) -> SlipFound {
        let (kept, customer) = (cart.kept.as_ref(), cart.customer.as_ref());
        SlipFound {
            slip,
            kind: kept.map(|kept| kept.kind),
            until: kept.and_then(|kept| kept.until.clone()),
            due: kept.map(|kept| kept.due),
            paid: cart.paid(),
            customer: customer.map(|(id, _, _)| id.clone()),
            customer_name: customer.map(|(_, name, _)| name.clone()),
            lines: cart.live_lines().count(),
            first: cart
                .live_lines()
                .next()
                .map(|line| line.description.clone()),
            opened_at: cart.opened_at,
            open_at: None,
        }
    }
}

/// What is written behind a price: nothing for pieces, `/kg` for what is weighed.
pub fn price_with_unit(price: Money, unit: Unit) -> String {
    match unit {
        Unit::Each => price.to_string(),
        unit => format!("{price} /{}", unit.symbol()),
    }
}
