//! What is asked of a person before something can be done, and the command that comes of the answers. Knows no
//! egui.
//!
//! Everything that needs more than a key is a [`Form`]: a few fields, asked for one after the other in the place
//! of the tiles. A choice is answered by its number, or by touch.

use catalog::{CustomerField, CustomerId, Language};
use money::{Currency, Money};
use sale::{Command, CountedCash, DocumentKind, PayWith, Pin, StockWork};

use crate::numbers::{day, pieces, plain, total};
use crate::words::{fill, say};
use api::{FirstGoods, Query};

/// What the answers are for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Purpose {
    Quantity {
        line: u32,
    },
    /// The store wants a reason for another quantity.
    QuantityReason {
        line: u32,
        quantity: String,
    },
    /// Another price, or something off, of a line or of the sale.
    Price {
        line: u32,
    },
    /// The same, where the price or the percentage was typed first.
    PriceReason {
        line: u32,
        typed: String,
    },
    Tax {
        line: u32,
        taxes: Vec<Choice>,
    },
    Note {
        line: Option<u32>,
    },
    Reference,
    VoidSale,
    VoidReceipt {
        receipt: String,
    },
    /// Lines of a receipt, with how much of each comes back.
    Return {
        receipt: String,
        lines: Vec<(u32, Option<String>)>,
    },
    ReturnLoose,
    Empties,
    Receipt,
    PriceCheck,
    Keep {
        kind: DocumentKind,
    },
    NewCustomer,
    EditCustomer {
        customer: CustomerId,
    },
    MergeCustomer {
        customer: CustomerId,
    },
    EraseCustomer {
        customer: CustomerId,
    },
    PayAccount,
    GiftCard,
    Voucher,
    CreditNote,
    Cheque,
    FoodStamps,
    ConfirmDate,
    ForeignCash {
        currencies: Vec<Currency>,
    },
    PriceWith,
    Email {
        receipt: String,
        has_customer: bool,
    },
    RefundOtherwise,
    /// What the other lanes cannot confirm.
    AtRisk {
        command: Box<Command>,
    },
    LeaveCard,
    OpenDrawer,
    AssignDrawer,
    NoSale,
    Drop,
    PayIn,
    PayOut,
    CountDrawer {
        currency: Currency,
        foreign: Vec<Currency>,
    },
    /// Something that is done on a yes.
    Sure {
        text: &'static str,
        command: Command,
    },
    Stock,
    /// Somebody with another role approves a command here; others are asked meanwhile.
    Approval {
        command: Box<Command>,
    },
    /// Somebody approves what others ask for.
    Vouch {
        id: String,
        about: String,
    },
    /// A manager decides on an exception.
    Settle(api::OpenException),
    CloseWindow,
    /// The language, and whether a shop begins here.
    Welcome {
        can_join: bool,
    },
    NewShop {
        /// A sales tax is added to prices: its rate is asked for.
        asks_tax: bool,
    },
    JoinShop,
    /// Goods that were scanned and have no name yet.
    NewItem {
        code: String,
        taxes: Vec<Choice>,
    },
}

/// A question and its answers so far, among which may be a PIN.
#[derive(Clone, PartialEq, Eq)]
pub struct Form {
    pub purpose: Purpose,
    pub values: Vec<String>,
    /// The choice that is marked, where one is to be made.
    pub chosen: usize,
}

impl std::fmt::Debug for Form {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Form({:?}, {} answers)", self.purpose, self.values.len())
    }
}

/// What a field takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldKind {
    /// An amount or a quantity.
    Number,
    /// Whole pieces.
    Count,
    /// Like a number, and with `%` behind it a percentage.
    Off,
    Text,
    /// Digits that are not shown.
    Secret,
    Choice(Vec<Choice>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub label: String,
    pub value: String,
}

/// One thing that is asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    pub label: String,
    pub ask: FieldKind,
    pub optional: bool,
}

/// What is to be done with the answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormResult {
    Commands(Vec<Command>),
    Query(Query),
    /// A receipt or a customer is shown.
    Show(Query),
    /// Something else is asked then.
    Next(Purpose),
    Close,
}

/// Makes the fields of a form in a language.
#[derive(Clone, Copy)]
struct Fields(Language);

impl Fields {
    fn of(self, text: &'static str, ask: FieldKind) -> Field {
        Field {
            label: say(self.0, text).to_owned(),
            ask,
            optional: false,
        }
    }

    fn number(self, text: &'static str) -> Field {
        self.of(text, FieldKind::Number)
    }

    fn text(self, text: &'static str) -> Field {
        self.of(text, FieldKind::Text)
    }

    fn optional(self, text: &'static str, ask: FieldKind) -> Field {
        Field {
            optional: true,
            ..self.of(text, ask)
        }
    }

    /// One of a few texts, which is its own value.
    fn one_of(self, text: &'static str, of: &[&'static str]) -> Field {
        let choices = of.iter().map(|id| {
            let label = say(self.0, id).to_owned();
            Choice {
                value: label.clone(),
                label,
            }
        });
        self.of(text, FieldKind::Choice(choices.collect()))
    }

    /// One of a few things that are known by a name.
    fn named(self, text: &'static str, of: &[(&'static str, &str)]) -> Field {
        let choices = of.iter().map(|(id, value)| Choice {
            label: say(self.0, id).to_owned(),
            value: (*value).to_owned(),
        });
        self.of(text, FieldKind::Choice(choices.collect()))
    }

    /// Each in its own words.
    fn languages(self) -> Field {
        let choices = Language::ALL.map(|language| Choice {
            label: say(language, "first-language").to_owned(),
            value: language.code().to_owned(),
        });
        self.of("first-speak", FieldKind::Choice(choices.into()))
    }

    fn reason(self, of: &[&'static str]) -> Field {
        self.one_of("ask-reason", of)
    }
}

const PRICE_REASONS: &[&str] = &["why-label", "why-damaged", "why-match", "why-other"];
const VOID_REASONS: &[&str] = &["why-left", "why-cannot-pay", "why-mistake", "why-other"];
const RECEIPT_REASONS: &[&str] = &[
    "why-mistake",
    "why-wrong-tender",
    "why-changed-mind",
    "why-other",
];
const WORK_REASONS: &[&str] = &["why-asked", "why-mistake", "why-work", "why-other"];
const DRAWER_REASONS: &[&str] = &["why-coins", "why-look", "why-work", "why-other"];
const MONEY_REASONS: &[&str] = &["why-coins", "why-bill", "why-goods", "why-other"];
const COUNT_REASONS: &[&str] = &["why-miscounted", "why-more", "why-fewer", "why-other"];
/// Why goods come back, and whether they can be sold again.
pub const RETURN_REASONS: [(&str, bool); 4] = [
    ("why-changed-mind", true),
    ("why-wrong-item", true),
    ("why-broken", false),
    ("why-spoiled", false),
];

const BEGINNINGS: &[(&str, &str)] = &[("first-new", "new"), ("first-join", "join")];
const FIRST_GOODS: &[(&str, &str)] = &[
    ("first-scan", "none"),
    ("first-sample", "sample"),
    ("do-import", "file"),
];
const COUNTRIES: &[(&str, &str)] = &[
    ("country-us", "US"),
    ("country-ca", "CA"),
    ("country-gb", "GB"),
    ("country-ie", "IE"),
    ("country-de", "DE"),
    ("country-at", "AT"),
    ("country-ch", "CH"),
    ("country-fr", "FR"),
    ("country-es", "ES"),
    ("country-mx", "MX"),
];

const DECISIONS: &[&str] = &[
    "decided-in-order",
    "decided-put-right",
    "decided-written-off",
];
const VERSIONS: &[&str] = &["decided-ours", "decided-theirs"];
const ERASE_REASONS: &[&str] = &["why-customer-asks", "why-mistake", "why-other"];

const PRICED_TENDERS: &[(&str, &str)] = &[
    ("tender-cash", "cash"),
    ("tender-card", "card"),
    ("tender-account", "account"),
    ("tender-any", ""),
];

const OFF_KINDS: &[(&str, &str)] = &[
    ("off-price", "price"),
    ("off-line-percent", "line-percent"),
    ("off-line-amount", "line-amount"),
    ("off-sale-percent", "sale-percent"),
    ("off-sale-amount", "sale-amount"),
];

const STOCK_WORK: &[(&str, &str)] = &[
    ("stock-receive", "receive"),
    ("stock-count", "count"),
    ("stock-adjust", "adjust"),
    ("stock-in", "in"),
    ("stock-out", "out"),
];

impl Purpose {
    /// The id of its title.
    pub fn text(&self) -> &'static str {
        match self {
            Purpose::Quantity { .. } | Purpose::QuantityReason { .. } => "do-quantity",
            Purpose::Price { .. } | Purpose::PriceReason { .. } => "do-price",
            Purpose::Tax { .. } => "do-tax",
            Purpose::Note { .. } => "do-note",
            Purpose::Reference => "do-reference",
            Purpose::VoidSale => "do-void-sale",
            Purpose::VoidReceipt { .. } => "do-void-receipt",
            Purpose::Return { .. } => "do-take-goods-back",
            Purpose::ReturnLoose => "do-return-loose",
            Purpose::Empties => "do-empties",
            Purpose::Receipt => "do-receipt-number",
            Purpose::PriceCheck => "do-price-check",
            Purpose::Keep {
                kind: DocumentKind::Quote,
            } => "do-keep-quote",
            Purpose::Keep {
                kind: DocumentKind::Order,
            } => "do-keep-order",
            Purpose::NewCustomer => "do-new-customer",
            Purpose::EditCustomer { .. } => "do-edit-customer",
            Purpose::MergeCustomer { .. } => "do-merge-customer",
            Purpose::EraseCustomer { .. } => "do-erase-customer",
            Purpose::PayAccount => "do-pay-account",
            Purpose::GiftCard => "do-gift-card",
            Purpose::Voucher => "do-voucher",
            Purpose::CreditNote => "do-credit-note",
            Purpose::Cheque => "do-cheque",
            Purpose::FoodStamps => "do-food-stamps",
            Purpose::ConfirmDate => "do-confirm-date",
            Purpose::ForeignCash { .. } => "do-foreign-cash",
            Purpose::PriceWith => "do-price-with",
            Purpose::AtRisk { .. } => "ask-at-risk",
            Purpose::RefundOtherwise => "do-refund-otherwise",
            Purpose::LeaveCard => "do-leave-card",
            Purpose::OpenDrawer => "do-open-drawer",
            Purpose::AssignDrawer => "do-assign-drawer",
            Purpose::NoSale => "do-no-sale",
            Purpose::Drop => "do-drop",
            Purpose::PayIn => "do-pay-in",
            Purpose::PayOut => "do-pay-out",
            Purpose::CountDrawer { .. } => "do-count-drawer",
            Purpose::Sure { text, .. } => text,
            Purpose::Stock => "do-stock",
            Purpose::Approval { .. } => "ask-approval",
            Purpose::Vouch { .. } => "do-approvals",
            Purpose::Settle { .. } => "do-exceptions",
            Purpose::CloseWindow => "ask-close-window",
            Purpose::Welcome { .. } => "first-welcome",
            Purpose::NewShop { .. } => "first-new",
            Purpose::JoinShop => "first-join",
            Purpose::NewItem { .. } => "do-name-item",
            Purpose::Email { .. } => "do-email",
        }
    }

    /// Whether it is about the open sale, and goes with it.
    pub fn is_about_sale(&self) -> bool {
        matches!(
            self,
            Purpose::Quantity { .. }
                | Purpose::QuantityReason { .. }
                | Purpose::Price { .. }
                | Purpose::PriceReason { .. }
                | Purpose::Tax { .. }
                | Purpose::VoidSale
                | Purpose::Keep { .. }
                | Purpose::LeaveCard
                | Purpose::RefundOtherwise
        )
    }

    /// Whether it wants a number or a touch: an Enter too many must not do it.
    pub fn wants_choice(&self) -> bool {
        matches!(
            self,
            Purpose::VoidSale
                | Purpose::VoidReceipt { .. }
                | Purpose::EraseCustomer { .. }
                | Purpose::Sure { .. }
                | Purpose::Settle { .. }
                | Purpose::CloseWindow
        )
    }

    /// Whether a code is what it asks for first, so that a scan answers it.
    pub fn takes_codes(&self) -> bool {
        matches!(
            self,
            Purpose::PriceCheck
                | Purpose::Empties
                | Purpose::ReturnLoose
                | Purpose::Stock
                | Purpose::GiftCard
                | Purpose::Voucher
                | Purpose::CreditNote
                | Purpose::Cheque
                | Purpose::MergeCustomer { .. }
                | Purpose::NewCustomer
                | Purpose::EditCustomer { .. }
                | Purpose::Reference
                | Purpose::Note { .. }
                | Purpose::Vouch { .. }
                | Purpose::Welcome { .. }
                | Purpose::NewShop { .. }
                | Purpose::JoinShop
        )
    }

    /// What is asked for, in order.
    pub fn fields(&self, language: Language) -> Vec<Field> {
        let f = Fields(language);
        let found = self.fields_of_sale(f).or_else(|| self.fields_of_money(f));
        found
            .or_else(|| self.fields_of_people(f))
            .unwrap_or_default()
    }

    fn fields_of_sale(&self, f: Fields) -> Option<Vec<Field>> {
        let back = RETURN_REASONS.map(|(id, _)| id);
        Some(match self {
            Purpose::Quantity { .. } => vec![f.number("ask-quantity")],
            Purpose::QuantityReason { .. } => vec![f.reason(COUNT_REASONS)],
            Purpose::Price { .. } => vec![
                f.named("ask-what", OFF_KINDS),
                f.of("ask-amount", FieldKind::Off),
                f.reason(PRICE_REASONS),
            ],
            Purpose::PriceReason { .. } => vec![f.reason(PRICE_REASONS)],
            Purpose::Tax { taxes, .. } => vec![
                f.of("ask-tax", FieldKind::Choice(taxes.clone())),
                f.reason(WORK_REASONS),
            ],
            Purpose::Note { .. } => vec![f.text("ask-note")],
            Purpose::Reference => vec![f.text("ask-reference")],
            Purpose::VoidSale => vec![f.reason(VOID_REASONS)],
            Purpose::VoidReceipt { .. } => vec![f.reason(RECEIPT_REASONS)],
            Purpose::Return { .. } => vec![f.reason(&back)],
            Purpose::ReturnLoose => vec![
                f.text("ask-item"),
                f.optional("ask-quantity", FieldKind::Number),
                f.optional("ask-document", FieldKind::Text),
                f.reason(&back),
            ],
            Purpose::Empties => vec![f.text("ask-empties")],
            Purpose::Receipt => vec![f.text("ask-receipt")],
            Purpose::PriceCheck => vec![f.text("ask-item")],
            Purpose::Keep { .. } => vec![f.optional("ask-until", FieldKind::Text)],
            Purpose::Stock => vec![
                f.text("ask-item"),
                f.named("ask-what", STOCK_WORK),
                f.number("ask-quantity"),
                f.optional("ask-stock-note", FieldKind::Text),
            ],
            _ => return None,
        })
    }

    fn fields_of_money(&self, f: Fields) -> Option<Vec<Field>> {
        let amount = || f.optional("ask-amount", FieldKind::Number);
        Some(match self {
            Purpose::PayAccount | Purpose::FoodStamps => vec![amount()],
            Purpose::ConfirmDate => vec![f.text("ask-today"), f.text("ask-time")],
            Purpose::GiftCard => vec![f.text("ask-gift-card"), amount()],
            Purpose::Voucher => vec![f.text("ask-voucher"), amount()],
            Purpose::CreditNote => vec![f.text("ask-credit-note")],
            Purpose::Cheque => vec![f.text("ask-cheque"), amount()],
            Purpose::ForeignCash { currencies } => {
                let codes = currencies.iter().map(|code| Choice {
                    label: code.to_string(),
                    value: code.to_string(),
                });
                let currency = f.of("ask-currency", FieldKind::Choice(codes.collect()));
                vec![currency, f.number("ask-amount")]
            }
            Purpose::PriceWith => vec![f.named("ask-tender", PRICED_TENDERS)],
            Purpose::AtRisk { .. } => vec![f.reason(&["why-checked", "why-asked", "why-other"])],
            Purpose::RefundOtherwise => vec![f.reason(&["why-no-card", "why-asked", "why-other"])],
            Purpose::LeaveCard => vec![f.reason(&["why-terminal-silent", "why-slip", "why-other"])],
            Purpose::OpenDrawer => vec![f.number("ask-float")],
            Purpose::AssignDrawer => vec![f.number("ask-cashier")],
            Purpose::NoSale => vec![f.reason(DRAWER_REASONS)],
            Purpose::Drop => vec![f.number("ask-amount")],
            Purpose::PayIn | Purpose::PayOut => {
                vec![f.number("ask-amount"), f.reason(MONEY_REASONS)]
            }
            Purpose::CountDrawer { currency, foreign } => count_fields(f, *currency, foreign),
            _ => return None,
        })
    }

    fn fields_of_people(&self, f: Fields) -> Option<Vec<Field>> {
        let approver = || vec![f.number("ask-approver"), f.of("ask-pin", FieldKind::Secret)];
        Some(match self {
            Purpose::NewCustomer | Purpose::EditCustomer { .. } => {
                let name = match self {
                    Purpose::NewCustomer => f.text("ask-name"),
                    _ => f.optional("ask-name", FieldKind::Text),
                };
                let phone = f.optional("ask-phone", FieldKind::Text);
                vec![name, phone, f.optional("ask-email", FieldKind::Text)]
            }
            Purpose::MergeCustomer { .. } => vec![f.text("ask-merge"), f.reason(WORK_REASONS)],
            Purpose::EraseCustomer { .. } => vec![f.reason(ERASE_REASONS)],
            Purpose::Approval { command } if has_reason(command) => approver(),
            Purpose::Approval { .. } => {
                let reason = vec![f.reason(WORK_REASONS)];
                reason.into_iter().chain(approver()).collect()
            }
            Purpose::Vouch { .. } => approver(),
            Purpose::Settle(open) if open.holds_back => vec![f.one_of("ask-version", VERSIONS)],
            Purpose::Settle(_) => vec![f.one_of("ask-decision", DECISIONS)],
            Purpose::CloseWindow | Purpose::Sure { .. } => vec![f.one_of("ask-sure", &["yes"])],
            Purpose::Welcome { can_join } => {
                let begin = can_join.then(|| f.named("first-what", BEGINNINGS));
                [f.languages()].into_iter().chain(begin).collect()
            }
            Purpose::NewShop { asks_tax } => {
                let tax = f.optional("first-tax", FieldKind::Number);
                let begin = [f.text("first-name"), f.named("first-country", COUNTRIES)];
                let person = [
                    f.text("first-person"),
                    f.of("first-pin", FieldKind::Secret),
                    f.named("first-goods", FIRST_GOODS),
                ];
                let tax = asks_tax.then_some(tax);
                begin.into_iter().chain(tax).chain(person).collect()
            }
            Purpose::JoinShop => vec![f.text("first-code"), f.text("first-lane")],
            Purpose::Email { has_customer, .. } => vec![match has_customer {
                true => f.optional("ask-email-other", FieldKind::Text),
                false => f.text("ask-email"),
            }],
            Purpose::NewItem { taxes, .. } => {
                let mut fields = vec![f.text("ask-item-name"), f.number("ask-price")];
                fields.extend(
                    (taxes.len() > 1).then(|| f.of("ask-tax", FieldKind::Choice(taxes.clone()))),
                );
                fields
            }
            _ => return None,
        })
    }

    /// What comes of the answers; `None` where they do not fit, which the fields have seen to.
    pub fn given(&self, values: &[String], language: Language) -> Option<FormResult> {
        let command = match self {
            Purpose::PriceCheck => {
                let code = text(values, 0);
                return Some(FormResult::Show(Query::Price { code }));
            }
            Purpose::Receipt => {
                let receipt = text(values, 0);
                return Some(FormResult::Show(Query::Receipt { receipt }));
            }
            Purpose::Vouch { id, .. } => {
                return Some(FormResult::Query(Query::Approve {
                    id: id.clone(),
                    employee: text(values, 0).as_str().into(),
                    pin: Pin(text(values, 1)),
                }));
            }
            Purpose::Settle(open) => return Some(settled(open, text(values, 0), language)),
            Purpose::CloseWindow => return Some(FormResult::Close),
            Purpose::Welcome { .. } => {
                return Some(FormResult::Next(match text(values, 1).as_str() {
                    "join" => Purpose::JoinShop,
                    _ => Purpose::NewShop { asks_tax: false },
                }));
            }
            Purpose::NewShop { asks_tax } => {
                return Some(FormResult::Query(new_shop(values, language, *asks_tax)));
            }
            Purpose::JoinShop => {
                return Some(FormResult::Query(Query::Join {
                    code: text(values, 0),
                    lane_name: text(values, 1),
                }));
            }
            Purpose::Email { receipt, .. } => {
                let (receipt, to) = (receipt.clone(), text(values, 0));
                return Some(FormResult::Query(Query::Email { receipt, to }));
            }
            Purpose::NewItem { code, .. } => {
                return Some(FormResult::Query(Query::AddItem {
                    code: code.clone(),
                    description: text(values, 0),
                    price: text(values, 1),
                    tax: some(values, 2).map(catalog::TaxId),
                }));
            }
            Purpose::Return { receipt, lines } => {
                return Some(FormResult::Commands(returns(
                    receipt,
                    lines,
                    &text(values, 0),
                    language,
                )));
            }
            _ => self
                .of_sale(values, language)
                .or_else(|| self.of_money(values))
                .or_else(|| self.of_people(values, language))?,
        };
        Some(FormResult::Commands(vec![command]))
    }

    fn of_sale(&self, values: &[String], language: Language) -> Option<Command> {
        Some(match self {
            Purpose::Quantity { line } => Command::SetQuantity {
                line: *line,
                quantity: text(values, 0),
                reason: None,
            },
            Purpose::QuantityReason { line, quantity } => Command::SetQuantity {
                line: *line,
                quantity: quantity.clone(),
                reason: Some(text(values, 0)),
            },
            Purpose::Price { line } => {
                price(*line, &text(values, 0), &text(values, 1), text(values, 2))
            }
            Purpose::PriceReason { line, typed } => price(*line, "price", typed, text(values, 0)),
            Purpose::Tax { line, .. } => Command::OverrideTax {
                line: *line,
                tax: text(values, 0).as_str().into(),
                reason: text(values, 1),
            },
            Purpose::Note { line } => Command::Note {
                line: *line,
                text: text(values, 0),
            },
            Purpose::Reference => Command::OpenCart {
                reference: Some(text(values, 0)),
            },
            Purpose::VoidSale => Command::VoidCart {
                reason: text(values, 0),
            },
            Purpose::VoidReceipt { receipt } => Command::VoidReceipt {
                receipt: receipt.clone(),
                reason: text(values, 0),
            },
            Purpose::Empties => {
                let (quantity, code) = with_quantity(&text(values, 0));
                Command::ReturnEmpties { code, quantity }
            }
            Purpose::Keep { kind } => Command::Keep {
                kind: *kind,
                until: some(values, 0)
                    .map(|typed| sale::BusinessDay(day(&typed, language).unwrap_or(typed))),
            },
            Purpose::Sure { command, .. } => command.clone(),
            _ => return None,
        })
    }

    fn of_money(&self, values: &[String]) -> Option<Command> {
        let number = || text(values, 0);
        let tender = |with, amount| Command::Tender { with, amount };
        Some(match self {
            Purpose::PayAccount => Command::PayAccount {
                amount: some(values, 0),
            },
            Purpose::GiftCard => tender(PayWith::GiftCard { number: number() }, some(values, 1)),
            Purpose::Voucher => tender(PayWith::Voucher { number: number() }, some(values, 1)),
            Purpose::CreditNote => tender(PayWith::StoreCredit { number: number() }, None),
            Purpose::FoodStamps => tender(PayWith::FoodStamps, some(values, 0)),
            Purpose::Cheque => tender(PayWith::Cheque { number: number() }, some(values, 1)),
            Purpose::ForeignCash { .. } => {
                tender(PayWith::ForeignCash { currency: number() }, some(values, 1))
            }
            Purpose::PriceWith => Command::Quote {
                tender: some(values, 0),
            },
            Purpose::AtRisk { command } => Command::AtRisk {
                command: command.clone(),
                reason: number(),
            },
            Purpose::RefundOtherwise => Command::RefundOtherwise { reason: number() },
            Purpose::LeaveCard => Command::LeaveCard { reason: number() },
            Purpose::OpenDrawer => Command::OpenDrawer { float: number() },
            Purpose::NoSale => Command::NoSale { reason: number() },
            Purpose::Drop => Command::Drop {
                amount: number(),
                of: None,
            },
            Purpose::PayIn => Command::PayIn {
                amount: number(),
                reason: text(values, 1),
            },
            Purpose::PayOut => Command::PayOut {
                amount: number(),
                reason: text(values, 1),
            },
            Purpose::CountDrawer { currency, foreign } => Command::CountDrawer {
                counted: counted(*currency, foreign, values),
            },
            _ => return None,
        })
    }

    fn of_people(&self, values: &[String], language: Language) -> Option<Command> {
        Some(match self {
            Purpose::ConfirmDate => Command::ConfirmDate {
                day: sale::BusinessDay(day(&text(values, 0), language).unwrap_or_default()),
                time: text(values, 1).replace(['.', ',', 'h'], ":"),
            },
            Purpose::AssignDrawer => Command::AssignDrawer {
                employee: text(values, 0).as_str().into(),
            },
            Purpose::NewCustomer => Command::CreateCustomer {
                customer: None,
                fields: customer_fields(values),
            },
            Purpose::EditCustomer { customer } => Command::EditCustomer {
                customer: customer.clone(),
                fields: customer_fields(values),
            },
            Purpose::MergeCustomer { customer } => Command::MergeCustomers {
                from: text(values, 0).as_str().into(),
                into: customer.clone(),
                reason: text(values, 1),
            },
            Purpose::EraseCustomer { customer } => Command::EraseCustomer {
                customer: customer.clone(),
                reason: text(values, 0),
            },
            Purpose::ReturnLoose => {
                let reason = text(values, 3);
                Command::ReturnUnreceipted {
                    code: text(values, 0),
                    quantity: some(values, 1),
                    price: None,
                    serial: None,
                    document: some(values, 2),
                    restock: is_sold_again(&reason, language),
                    reason,
                }
            }
            Purpose::Stock => Command::Stock {
                code: text(values, 0),
                quantity: text(values, 2),
                work: stock_work(&text(values, 1), text(values, 3)),
                lot: None,
            },
            Purpose::Approval { command } => {
                let by = if has_reason(command) { 0 } else { 1 };
                Command::Approved {
                    employee: text(values, by).as_str().into(),
                    pin: Pin(text(values, by + 1)),
                    command: command.clone(),
                    reason: if by == 0 {
                        String::new()
                    } else {
                        text(values, 0)
                    },
                }
            }
            _ => return None,
        })
    }
}

impl Form {
    pub fn new(purpose: Purpose) -> Form {
        Form {
            purpose,
            values: Vec::new(),
            chosen: 0,
        }
    }

    /// What is asked for now; none once all is answered.
    pub fn field(&self, language: Language) -> Option<Field> {
        self.purpose
            .fields(language)
            .into_iter()
            .nth(self.values.len())
    }

    /// Whether a PIN is asked for that somebody chooses.
    pub fn is_new_pin(&self) -> bool {
        let place = match self.purpose {
            Purpose::NewShop { asks_tax } => 3 + usize::from(asks_tax),
            _ => return false,
        };
        self.values.len() == place
    }

    /// What was answered, with what was asked. A PIN is not repeated.
    pub fn answered(&self, language: Language) -> Vec<(String, String)> {
        let fields = self.purpose.fields(language).into_iter();
        let answered = fields.zip(&self.values).map(|(field, value)| {
            let shown = match &field.ask {
                FieldKind::Secret => "••••".to_owned(),
                FieldKind::Choice(choices) => {
                    let choice = choices.iter().find(|choice| choice.value == *value);
                    choice.map_or(value.clone(), |choice| choice.label.clone())
                }
                FieldKind::Number | FieldKind::Off => language.decimal(value),
                FieldKind::Text | FieldKind::Count => value.clone(),
            };
            let label = field.label.trim_end_matches(['?', ' ']).to_owned();
            (label, shown)
        });
        answered.collect()
    }
}

/// The answers about a new shop, as a lane takes them.
fn new_shop(values: &[String], language: Language, asks_tax: bool) -> Query {
    let mut values = values.iter().cloned();
    let mut next = || values.next().unwrap_or_default();
    let (name, country) = (next(), next());
    let tax_percent = asks_tax
        .then(&mut next)
        .filter(|percent| !percent.is_empty());
    let (person, pin, goods) = (next(), next(), next());
    Query::SetUp {
        name,
        country,
        language,
        tax_percent,
        person,
        pin: Pin(pin),
        goods: match goods.as_str() {
            "sample" => FirstGoods::Sample,
            _ => FirstGoods::None,
        },
    }
}

/// Whether a command says why it is to be done.
pub fn has_reason(command: &Command) -> bool {
    command
        .reason()
        .is_some_and(|reason| !reason.trim().is_empty())
}

fn settled(open: &api::OpenException, decision: String, language: Language) -> FormResult {
    FormResult::Query(Query::Settle {
        number: open.number,
        takes_published: open.holds_back && decision == say(language, "decided-theirs"),
        decision,
    })
}

fn text(values: &[String], place: usize) -> String {
    values.get(place).cloned().unwrap_or_default()
}

fn some(values: &[String], place: usize) -> Option<String> {
    values.get(place).filter(|value| !value.is_empty()).cloned()
}

/// `3*code` as its parts.
fn with_quantity(typed: &str) -> (Option<String>, String) {
    match crate::entry::parse(typed) {
        crate::entry::ItemEntry::Code { code, quantity } => (quantity, code),
        _ => (None, typed.to_owned()),
    }
}

fn price(line: u32, kind: &str, typed: &str, reason: String) -> Command {
    let off = typed.trim_end_matches('%').trim().to_owned();
    let kind = match (kind, typed.ends_with('%')) {
        ("sale-amount", true) => "sale-percent",
        ("price" | "line-amount", true) => "line-percent",
        _ => kind,
    };
    let (line, percent, amount) = match kind {
        "line-percent" => (Some(line), Some(off), None),
        "line-amount" => (Some(line), None, Some(off)),
        "sale-percent" => (None, Some(off), None),
        "sale-amount" => (None, None, Some(off)),
        _ => {
            return Command::OverridePrice {
                line,
                unit_price: off,
                reason,
            };
        }
    };
    Command::Discount {
        line,
        percent,
        amount,
        reason,
    }
}

fn returns(
    receipt: &str,
    lines: &[(u32, Option<String>)],
    reason: &str,
    language: Language,
) -> Vec<Command> {
    let restock = is_sold_again(reason, language);
    let back = lines.iter().map(|(line, quantity)| Command::Return {
        receipt: receipt.to_owned(),
        line: *line,
        quantity: quantity.clone(),
        reason: reason.to_owned(),
        restock,
        serial: None,
    });
    back.collect()
}

fn is_sold_again(reason: &str, language: Language) -> bool {
    let mut reasons = RETURN_REASONS.into_iter();
    reasons.any(|(id, restock)| restock && say(language, id) == reason)
}

fn customer_fields(values: &[String]) -> std::collections::BTreeMap<CustomerField, String> {
    let asked = [
        CustomerField::Name,
        CustomerField::Phone,
        CustomerField::Email,
    ];
    let told = asked.into_iter().enumerate();
    told.filter_map(|(place, field)| Some((field, some(values, place)?)))
        .collect()
}

fn stock_work(name: &str, note: String) -> StockWork {
    match name {
        "count" => StockWork::Count,
        "adjust" => StockWork::Adjust { reason: note },
        "in" => StockWork::TransferIn { from: note },
        "out" => StockWork::TransferOut { to: note },
        _ => StockWork::Receive {
            reference: Some(note).filter(|note| !note.is_empty()),
        },
    }
}

/// What a drawer is counted by besides the store's own cash: one sum each.
const COUNTED_BESIDES: [(&str, &str); 2] =
    [("count-cheques", "cheque"), ("count-vouchers", "voucher")];

fn count_fields(f: Fields, currency: Currency, foreign: &[Currency]) -> Vec<Field> {
    let cash = pieces(currency).into_iter().map(|value| {
        let value = total(Money::from_minor(value, currency), f.0);
        Field {
            label: fill(f.0, "count-pieces", &[("value", &value)]),
            ask: FieldKind::Count,
            optional: true,
        }
    });
    let besides = COUNTED_BESIDES.map(|(text, _)| f.optional(text, FieldKind::Number));
    let foreign = foreign.iter().map(|of| Field {
        label: fill(f.0, "count-foreign", &[("value", of.code())]),
        ask: FieldKind::Number,
        optional: true,
    });
    cash.chain(besides).chain(foreign).collect()
}

fn counted(currency: Currency, foreign: &[Currency], values: &[String]) -> Vec<CountedCash> {
    let pieces = pieces(currency);
    let cash = pieces.iter().zip(values).filter_map(|(value, count)| {
        Some(CountedCash {
            value: Money::from_minor(*value, currency).to_string(),
            pieces: count.parse().ok().filter(|count| *count > 0)?,
            of: None,
        })
    });
    let sums = values.get(pieces.len()..).unwrap_or_default();
    let besides = COUNTED_BESIDES
        .iter()
        .map(|(_, of)| *of)
        .chain(foreign.iter().map(Currency::code))
        .zip(sums)
        .filter_map(|(of, sum)| {
            Some(CountedCash {
                value: plain(sum)?,
                pieces: 1,
                of: Some(of.to_owned()),
            })
        });
    cash.chain(besides).collect()
}
