//! Forms that collect the input for an action and turn it into a command. This module does not depend on
//! egui.
//!
//! Every action that needs more than a key press uses a [`Form`]: a few fields that are shown one at a time
//! in place of the item tiles. The user picks a choice by typing its number or by touching it.

use catalog::{CustomerField, CustomerId, Language};
use model::{
    CartCommand, Command, CountedCash, CustomerCommand, DocumentKind, DrawerCommand, LineCommand,
    PaymentMethod, Pin, PricingCommand, ReturnCommand, SessionCommand, StockCommand,
    StockOperation, TenderCommand,
};
use money::{Currency, Money};

use crate::numbers::{denominations, format_total, normalize_number, parse_date};
use crate::texts::{localize, localize_with_args};
use api::{InitialCatalog, Query};

/// The action that a form collects input for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormKind {
    Quantity {
        line: u32,
    },
    /// The store requires a reason for a quantity change.
    QuantityReason {
        line: u32,
        quantity: String,
    },
    /// A price override, or a discount on a line or on the whole sale.
    Price {
        line: u32,
    },
    /// Asks for the reason for a price override or discount. The price or percentage has already been typed.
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
    /// A return of receipt lines, each with the quantity to return.
    Return {
        receipt: String,
        lines: Vec<(u32, Option<String>)>,
    },
    ReturnWithoutReceipt,
    BottleReturn,
    Receipt,
    PriceCheck,
    SaveDocument {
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
    StoreCredit,
    Check,
    Ebt,
    ConfirmDate,
    ForeignCash {
        currencies: Vec<Currency>,
    },
    PriceForTender,
    Email {
        receipt: String,
        has_customer: bool,
    },
    RefundToOtherTender,
    /// Asks for a reason when the other lanes cannot confirm a command. The command then runs at the store's
    /// own risk.
    AtRisk {
        command: Box<Command>,
    },
    AbandonCardPayment,
    OpenDrawer,
    AssignDrawer,
    NoSale,
    CashDrop,
    PayIn,
    PayOut,
    CountDrawer {
        currency: Currency,
        foreign: Vec<Currency>,
    },
    /// A command that is sent once the user confirms it.
    Confirm {
        title_id: &'static str,
        command: Command,
    },
    Stock,
    /// Asks an employee with a higher role to approve a command at this lane. The approval request is also
    /// sent to the other lanes.
    Approval {
        command: Box<Command>,
    },
    /// Approval of a request picked from the list of pending approvals.
    RemoteApproval {
        id: String,
        about: String,
    },
    /// A manager's decision on an exception.
    ResolveException(api::OpenException),
    /// A manager accepts the risk of continuing without the lanes that the store is waiting for.
    ContinueWithoutLanes,
    CloseWindow,
    /// The first setup step. The user picks a language and chooses between creating a store and joining one.
    Welcome {
        can_join: bool,
    },
    NewStore {
        /// Whether to ask for a sales tax rate. This applies where tax is added on top of prices.
        asks_tax: bool,
    },
    JoinStore,
    /// A scanned item that is not in the catalog yet.
    NewItem {
        code: String,
        taxes: Vec<Choice>,
    },
}

/// A form and the values entered so far, which may include a PIN.
#[derive(Clone, PartialEq, Eq)]
pub struct Form {
    pub kind: FormKind,
    pub values: Vec<String>,
    /// The index of the highlighted option, if the current field is a choice.
    pub selected: usize,
}

impl std::fmt::Debug for Form {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Form({:?}, {} answers)", self.kind, self.values.len())
    }
}

/// The kind of input that a field accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldKind {
    /// An amount or a quantity.
    Number,
    /// A whole number.
    Count,
    /// An amount, or a percentage if it ends in `%`.
    AmountOrPercent,
    Text,
    /// Digits that are masked on screen.
    Secret,
    Choice(Vec<Choice>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub label: String,
    pub value: String,
}

/// One input of a form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field {
    pub label: String,
    pub kind: FieldKind,
    pub optional: bool,
}

/// The action to take once a form is complete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormResult {
    Commands(Vec<Command>),
    Query(Query),
    /// Looks up a receipt or a price and shows it.
    Show(Query),
    /// Opens another form.
    Next(FormKind),
    Close,
}

/// Builds form fields with labels in the given language.
#[derive(Clone, Copy)]
struct FieldBuilder(Language);

impl FieldBuilder {
    fn field(self, text: &'static str, kind: FieldKind) -> Field {
        Field {
            label: localize(self.0, text).to_owned(),
            kind,
            optional: false,
        }
    }

    fn number(self, text: &'static str) -> Field {
        self.field(text, FieldKind::Number)
    }

    fn text(self, text: &'static str) -> Field {
        self.field(text, FieldKind::Text)
    }

    fn optional(self, text: &'static str, kind: FieldKind) -> Field {
        Field {
            optional: true,
            ..self.field(text, kind)
        }
    }

    /// A choice between localized texts, where each label is also the value.
    fn one_of(self, text: &'static str, option_ids: &[&'static str]) -> Field {
        let choices = option_ids.iter().map(|id| {
            let label = localize(self.0, id).to_owned();
            Choice {
                value: label.clone(),
                label,
            }
        });
        self.field(text, FieldKind::Choice(choices.collect()))
    }

    /// A choice between options given as pairs of message id and value.
    fn choice(self, text: &'static str, options: &[(&'static str, &str)]) -> Field {
        let choices = options.iter().map(|(id, value)| Choice {
            label: localize(self.0, id).to_owned(),
            value: (*value).to_owned(),
        });
        self.field(text, FieldKind::Choice(choices.collect()))
    }

    /// A choice of language, with each option labeled in its own language.
    fn languages(self) -> Field {
        let choices = Language::ALL.map(|language| Choice {
            label: localize(language, "first-language").to_owned(),
            value: language.code().to_owned(),
        });
        self.field("first-speak", FieldKind::Choice(choices.into()))
    }

    fn reason(self, reason_ids: &[&'static str]) -> Field {
        self.one_of("ask-reason", reason_ids)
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
const GENERAL_REASONS: &[&str] = &["why-asked", "why-mistake", "why-work", "why-other"];
const DRAWER_REASONS: &[&str] = &["why-coins", "why-look", "why-work", "why-other"];
const MONEY_REASONS: &[&str] = &["why-coins", "why-bill", "why-goods", "why-other"];
const COUNT_REASONS: &[&str] = &["why-miscounted", "why-more", "why-fewer", "why-other"];
/// The return reasons, each paired with a flag that says whether the item can be restocked.
pub const RETURN_REASONS: [(&str, bool); 4] = [
    ("why-changed-mind", true),
    ("why-wrong-item", true),
    ("why-broken", false),
    ("why-spoiled", false),
];

const SETUP_MODES: &[(&str, &str)] = &[("first-new", "new"), ("first-join", "join")];
const INITIAL_ITEM_SOURCES: &[(&str, &str)] = &[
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

const PRICE_CHANGE_KINDS: &[(&str, &str)] = &[
    ("off-price", "price"),
    ("off-line-percent", "line-percent"),
    ("off-line-amount", "line-amount"),
    ("off-sale-percent", "sale-percent"),
    ("off-sale-amount", "sale-amount"),
];

const STOCK_OPERATIONS: &[(&str, &str)] = &[
    ("stock-receive", "receive"),
    ("stock-count", "count"),
    ("stock-adjust", "adjust"),
    ("stock-in", "in"),
    ("stock-out", "out"),
];

impl FormKind {
    /// Returns the message id of the form's title.
    pub fn title_id(&self) -> &'static str {
        match self {
            FormKind::Quantity { .. } | FormKind::QuantityReason { .. } => "do-quantity",
            FormKind::Price { .. } | FormKind::PriceReason { .. } => "do-price",
            FormKind::Tax { .. } => "do-tax",
            FormKind::Note { .. } => "do-note",
            FormKind::Reference => "do-reference",
            FormKind::VoidSale => "do-void-sale",
            FormKind::VoidReceipt { .. } => "do-void-receipt",
            FormKind::Return { .. } => "do-take-goods-back",
            FormKind::ReturnWithoutReceipt => "do-return-loose",
            FormKind::BottleReturn => "do-empties",
            FormKind::Receipt => "do-receipt-number",
            FormKind::PriceCheck => "do-price-check",
            FormKind::SaveDocument {
                kind: DocumentKind::Quote,
            } => "do-keep-quote",
            FormKind::SaveDocument {
                kind: DocumentKind::Order,
            } => "do-keep-order",
            FormKind::NewCustomer => "do-new-customer",
            FormKind::EditCustomer { .. } => "do-edit-customer",
            FormKind::MergeCustomer { .. } => "do-merge-customer",
            FormKind::EraseCustomer { .. } => "do-erase-customer",
            FormKind::PayAccount => "do-pay-account",
            FormKind::GiftCard => "do-gift-card",
            FormKind::Voucher => "do-voucher",
            FormKind::StoreCredit => "do-credit-note",
            FormKind::Check => "do-check",
            FormKind::Ebt => "do-food-stamps",
            FormKind::ConfirmDate => "do-confirm-date",
            FormKind::ForeignCash { .. } => "do-foreign-cash",
            FormKind::PriceForTender => "do-price-with",
            FormKind::AtRisk { .. } => "ask-at-risk",
            FormKind::RefundToOtherTender => "do-refund-otherwise",
            FormKind::AbandonCardPayment => "do-leave-card",
            FormKind::OpenDrawer => "do-open-drawer",
            FormKind::AssignDrawer => "do-assign-drawer",
            FormKind::NoSale => "do-no-sale",
            FormKind::CashDrop => "do-drop",
            FormKind::PayIn => "do-pay-in",
            FormKind::PayOut => "do-pay-out",
            FormKind::CountDrawer { .. } => "do-count-drawer",
            FormKind::Confirm { title_id, .. } => title_id,
            FormKind::Stock => "do-stock",
            FormKind::Approval { .. } => "ask-approval",
            FormKind::RemoteApproval { .. } => "do-approvals",
            FormKind::ResolveException { .. } => "do-exceptions",
            FormKind::ContinueWithoutLanes => "do-continue",
            FormKind::CloseWindow => "ask-close-window",
            FormKind::Welcome { .. } => "first-welcome",
            FormKind::NewStore { .. } => "first-new",
            FormKind::JoinStore => "first-join",
            FormKind::NewItem { .. } => "do-name-item",
            FormKind::Email { .. } => "do-email",
        }
    }

    /// Returns whether the form applies to the open sale and must close when that sale ends.
    pub fn applies_to_sale(&self) -> bool {
        matches!(
            self,
            FormKind::Quantity { .. }
                | FormKind::QuantityReason { .. }
                | FormKind::Price { .. }
                | FormKind::PriceReason { .. }
                | FormKind::Tax { .. }
                | FormKind::VoidSale
                | FormKind::SaveDocument { .. }
                | FormKind::AbandonCardPayment
                | FormKind::RefundToOtherTender
        )
    }

    /// Returns whether the user must type a number or touch an option. This prevents a stray Enter from
    /// confirming the form.
    pub fn requires_explicit_choice(&self) -> bool {
        matches!(
            self,
            FormKind::VoidSale
                | FormKind::VoidReceipt { .. }
                | FormKind::EraseCustomer { .. }
                | FormKind::Confirm { .. }
                | FormKind::ResolveException { .. }
                | FormKind::ContinueWithoutLanes
                | FormKind::CloseWindow
        )
    }

    /// Returns whether a scanned code fills in the current field instead of selling an item.
    pub fn accepts_scans(&self) -> bool {
        matches!(
            self,
            FormKind::PriceCheck
                | FormKind::BottleReturn
                | FormKind::ReturnWithoutReceipt
                | FormKind::Stock
                | FormKind::GiftCard
                | FormKind::Voucher
                | FormKind::StoreCredit
                | FormKind::Check
                | FormKind::MergeCustomer { .. }
                | FormKind::NewCustomer
                | FormKind::EditCustomer { .. }
                | FormKind::Reference
                | FormKind::Note { .. }
                | FormKind::RemoteApproval { .. }
                | FormKind::Welcome { .. }
                | FormKind::NewStore { .. }
                | FormKind::JoinStore
        )
    }

    /// Returns the form's fields in order.
    pub fn fields(&self, language: Language) -> Vec<Field> {
        let f = FieldBuilder(language);
        let found = self.sale_fields(f).or_else(|| self.money_fields(f));
        found.or_else(|| self.other_fields(f)).unwrap_or_default()
    }

    fn sale_fields(&self, f: FieldBuilder) -> Option<Vec<Field>> {
        let return_reasons = RETURN_REASONS.map(|(id, _)| id);
        Some(match self {
            FormKind::Quantity { .. } => vec![f.number("ask-quantity")],
            FormKind::QuantityReason { .. } => vec![f.reason(COUNT_REASONS)],
            FormKind::Price { .. } => vec![
                f.choice("ask-what", PRICE_CHANGE_KINDS),
                f.field("ask-amount", FieldKind::AmountOrPercent),
                f.reason(PRICE_REASONS),
            ],
            FormKind::PriceReason { .. } => vec![f.reason(PRICE_REASONS)],
            FormKind::Tax { taxes, .. } => vec![
                f.field("ask-tax", FieldKind::Choice(taxes.clone())),
                f.reason(GENERAL_REASONS),
            ],
            FormKind::Note { .. } => vec![f.text("ask-note")],
            FormKind::Reference => vec![f.text("ask-reference")],
            FormKind::VoidSale => vec![f.reason(VOID_REASONS)],
            FormKind::VoidReceipt { .. } => vec![f.reason(RECEIPT_REASONS)],
            FormKind::Return { .. } => vec![f.reason(&return_reasons)],
            FormKind::ReturnWithoutReceipt => vec![
                f.text("ask-item"),
                f.optional("ask-quantity", FieldKind::Number),
                f.optional("ask-document", FieldKind::Text),
                f.reason(&return_reasons),
            ],
            FormKind::BottleReturn => vec![f.text("ask-empties")],
            FormKind::Receipt => vec![f.text("ask-receipt")],
            FormKind::PriceCheck => vec![f.text("ask-item")],
            FormKind::SaveDocument { .. } => vec![f.optional("ask-until", FieldKind::Text)],
            FormKind::Stock => vec![
                f.text("ask-item"),
                f.choice("ask-what", STOCK_OPERATIONS),
                f.number("ask-quantity"),
                f.optional("ask-stock-note", FieldKind::Text),
            ],
            _ => return None,
        })
    }

    fn money_fields(&self, f: FieldBuilder) -> Option<Vec<Field>> {
        let amount = || f.optional("ask-amount", FieldKind::Number);
        Some(match self {
            FormKind::PayAccount | FormKind::Ebt => vec![amount()],
            FormKind::ConfirmDate => vec![f.text("ask-today"), f.text("ask-time")],
            FormKind::GiftCard => vec![f.text("ask-gift-card"), amount()],
            FormKind::Voucher => vec![f.text("ask-voucher"), amount()],
            FormKind::StoreCredit => vec![f.text("ask-credit-note")],
            FormKind::Check => vec![f.text("ask-check"), amount()],
            FormKind::ForeignCash { currencies } => {
                let codes = currencies.iter().map(|code| Choice {
                    label: code.to_string(),
                    value: code.to_string(),
                });
                let currency = f.field("ask-currency", FieldKind::Choice(codes.collect()));
                vec![currency, f.number("ask-amount")]
            }
            FormKind::PriceForTender => vec![f.choice("ask-tender", PRICED_TENDERS)],
            FormKind::AtRisk { .. } => vec![f.reason(&["why-checked", "why-asked", "why-other"])],
            FormKind::RefundToOtherTender => {
                vec![f.reason(&["why-no-card", "why-asked", "why-other"])]
            }
            FormKind::AbandonCardPayment => {
                vec![f.reason(&["why-terminal-silent", "why-slip", "why-other"])]
            }
            FormKind::OpenDrawer => vec![f.number("ask-float")],
            FormKind::AssignDrawer => vec![f.number("ask-cashier")],
            FormKind::NoSale => vec![f.reason(DRAWER_REASONS)],
            FormKind::CashDrop => vec![f.number("ask-amount")],
            FormKind::PayIn | FormKind::PayOut => {
                vec![f.number("ask-amount"), f.reason(MONEY_REASONS)]
            }
            FormKind::CountDrawer { currency, foreign } => count_fields(f, *currency, foreign),
            _ => return None,
        })
    }

    fn other_fields(&self, f: FieldBuilder) -> Option<Vec<Field>> {
        let approver = || {
            vec![
                f.number("ask-approver"),
                f.field("ask-pin", FieldKind::Secret),
            ]
        };
        Some(match self {
            FormKind::NewCustomer | FormKind::EditCustomer { .. } => {
                let name = match self {
                    FormKind::NewCustomer => f.text("ask-name"),
                    _ => f.optional("ask-name", FieldKind::Text),
                };
                let phone = f.optional("ask-phone", FieldKind::Text);
                vec![name, phone, f.optional("ask-email", FieldKind::Text)]
            }
            FormKind::MergeCustomer { .. } => vec![f.text("ask-merge"), f.reason(GENERAL_REASONS)],
            FormKind::EraseCustomer { .. } => vec![f.reason(ERASE_REASONS)],
            FormKind::Approval { command } if has_reason(command) => approver(),
            FormKind::Approval { .. } => {
                let reason = vec![f.reason(GENERAL_REASONS)];
                reason.into_iter().chain(approver()).collect()
            }
            FormKind::RemoteApproval { .. } => approver(),
            FormKind::ContinueWithoutLanes => vec![
                f.one_of("ask-sure", &["accept-risk"]),
                f.number("ask-manager"),
                f.field("ask-pin", FieldKind::Secret),
            ],
            FormKind::ResolveException(open) if open.blocks_publication => {
                vec![f.one_of("ask-version", VERSIONS)]
            }
            FormKind::ResolveException(_) => vec![f.one_of("ask-decision", DECISIONS)],
            FormKind::CloseWindow | FormKind::Confirm { .. } => {
                vec![f.one_of("ask-sure", &["yes"])]
            }
            FormKind::Welcome { can_join } => {
                let begin = can_join.then(|| f.choice("first-what", SETUP_MODES));
                [f.languages()].into_iter().chain(begin).collect()
            }
            FormKind::NewStore { asks_tax } => {
                let tax = f.optional("first-tax", FieldKind::Number);
                let begin = [f.text("first-name"), f.choice("first-country", COUNTRIES)];
                let person = [
                    f.text("first-person"),
                    f.field("first-pin", FieldKind::Secret),
                    f.choice("first-goods", INITIAL_ITEM_SOURCES),
                ];
                let tax = asks_tax.then_some(tax);
                begin.into_iter().chain(tax).chain(person).collect()
            }
            FormKind::JoinStore => vec![f.text("first-code"), f.text("first-lane")],
            FormKind::Email { has_customer, .. } => vec![if *has_customer {
                f.optional("ask-email-other", FieldKind::Text)
            } else {
                f.text("ask-email")
            }],
            FormKind::NewItem { taxes, .. } => {
                let mut fields = vec![f.text("ask-item-name"), f.number("ask-price")];
                fields.extend(
                    (taxes.len() > 1).then(|| f.field("ask-tax", FieldKind::Choice(taxes.clone()))),
                );
                fields
            }
            _ => return None,
        })
    }

    /// Converts the entered values to a result. Returns `None` if the values are invalid, which should not
    /// happen because each field is validated on entry.
    pub fn build_result(&self, values: &[String], language: Language) -> Option<FormResult> {
        Some(match self {
            FormKind::PriceCheck => {
                let code = text(values, 0);
                FormResult::Show(Query::Price { code })
            }
            FormKind::Receipt => {
                let receipt = text(values, 0);
                FormResult::Show(Query::Receipt { receipt })
            }
            FormKind::RemoteApproval { id, .. } => FormResult::Query(Query::Approve {
                id: id.clone(),
                employee: text(values, 0).as_str().into(),
                pin: Pin(text(values, 1)),
            }),
            FormKind::ResolveException(open) => resolve_exception(open, text(values, 0), language),
            FormKind::ContinueWithoutLanes => FormResult::Query(Query::ContinueWithoutLanes {
                employee: text(values, 1).as_str().into(),
                pin: Pin(text(values, 2)),
            }),
            FormKind::CloseWindow => FormResult::Close,
            FormKind::Welcome { .. } => FormResult::Next(match text(values, 1).as_str() {
                "join" => FormKind::JoinStore,
                _ => FormKind::NewStore { asks_tax: false },
            }),
            FormKind::NewStore { asks_tax } => {
                FormResult::Query(new_store_query(values, language, *asks_tax))
            }
            FormKind::JoinStore => FormResult::Query(Query::Join {
                code: text(values, 0),
                lane_name: text(values, 1),
            }),
            FormKind::Email { receipt, .. } => {
                let (receipt, to) = (receipt.clone(), text(values, 0));
                FormResult::Query(Query::Email { receipt, to })
            }
            FormKind::NewItem { code, .. } => FormResult::Query(Query::AddItem {
                code: code.clone(),
                description: text(values, 0),
                price: text(values, 1),
                tax: optional_value(values, 2).map(catalog::TaxId),
            }),
            FormKind::Return { receipt, lines } => {
                FormResult::Commands(return_commands(receipt, lines, &text(values, 0), language))
            }
            _ => {
                let command = self
                    .sale_command(values, language)
                    .or_else(|| self.money_command(values))
                    .or_else(|| self.other_command(values, language))?;
                FormResult::Commands(vec![command])
            }
        })
    }

    fn sale_command(&self, values: &[String], language: Language) -> Option<Command> {
        Some(match self {
            FormKind::Quantity { line } => Command::Line(LineCommand::SetQuantity {
                line: *line,
                quantity: text(values, 0),
                reason: None,
            }),
            FormKind::QuantityReason { line, quantity } => {
                Command::Line(LineCommand::SetQuantity {
                    line: *line,
                    quantity: quantity.clone(),
                    reason: Some(text(values, 0)),
                })
            }
            FormKind::Price { line } => {
                price(*line, &text(values, 0), &text(values, 1), text(values, 2))
            }
            FormKind::PriceReason { line, typed } => price(*line, "price", typed, text(values, 0)),
            FormKind::Tax { line, .. } => Command::Line(LineCommand::OverrideTax {
                line: *line,
                tax: text(values, 0).as_str().into(),
                reason: text(values, 1),
            }),
            FormKind::Note { line } => Command::Line(LineCommand::Note {
                line: *line,
                text: text(values, 0),
            }),
            FormKind::Reference => Command::Cart(CartCommand::OpenCart {
                reference: Some(text(values, 0)),
            }),
            FormKind::VoidSale => Command::Cart(CartCommand::VoidCart {
                reason: text(values, 0),
            }),
            FormKind::VoidReceipt { receipt } => Command::Return(ReturnCommand::VoidReceipt {
                receipt: receipt.clone(),
                reason: text(values, 0),
            }),
            FormKind::BottleReturn => {
                let (quantity, code) = split_quantity(&text(values, 0));
                Command::Return(ReturnCommand::BottleReturn { code, quantity })
            }
            FormKind::SaveDocument { kind } => Command::Cart(CartCommand::SaveDocument {
                kind: *kind,
                until: optional_value(values, 0)
                    .map(|typed| parse_date(&typed, language).unwrap_or(typed)),
            }),
            FormKind::Confirm { command, .. } => command.clone(),
            _ => return None,
        })
    }

    fn money_command(&self, values: &[String]) -> Option<Command> {
        let number = || text(values, 0);
        let tender = |with, amount| Command::Tender(TenderCommand::Tender { with, amount });
        Some(match self {
            FormKind::PayAccount => Command::Tender(TenderCommand::PayAccount {
                amount: optional_value(values, 0),
            }),
            FormKind::GiftCard => tender(
                PaymentMethod::GiftCard { number: number() },
                optional_value(values, 1),
            ),
            FormKind::Voucher => tender(
                PaymentMethod::Voucher { number: number() },
                optional_value(values, 1),
            ),
            FormKind::StoreCredit => tender(PaymentMethod::StoreCredit { number: number() }, None),
            FormKind::Ebt => tender(PaymentMethod::Ebt, optional_value(values, 0)),
            FormKind::Check => tender(
                PaymentMethod::Check { number: number() },
                optional_value(values, 1),
            ),
            FormKind::ForeignCash { .. } => tender(
                PaymentMethod::ForeignCash { currency: number() },
                optional_value(values, 1),
            ),
            FormKind::PriceForTender => Command::Pricing(PricingCommand::Quote {
                tender: optional_value(values, 0),
            }),
            FormKind::AtRisk { command } => Command::Session(SessionCommand::AtRisk {
                command: command.clone(),
                reason: number(),
            }),
            FormKind::RefundToOtherTender => {
                Command::Return(ReturnCommand::OverrideRefundMethod { reason: number() })
            }
            FormKind::AbandonCardPayment => {
                Command::Tender(TenderCommand::DeferCard { reason: number() })
            }
            FormKind::OpenDrawer => Command::Drawer(DrawerCommand::OpenDrawer { float: number() }),
            FormKind::NoSale => Command::Drawer(DrawerCommand::NoSale { reason: number() }),
            FormKind::CashDrop => Command::Drawer(DrawerCommand::CashDrop {
                amount: number(),
                kind: None,
            }),
            FormKind::PayIn => Command::Drawer(DrawerCommand::PayIn {
                amount: number(),
                reason: text(values, 1),
            }),
            FormKind::PayOut => Command::Drawer(DrawerCommand::PayOut {
                amount: number(),
                reason: text(values, 1),
            }),
            FormKind::CountDrawer { currency, foreign } => {
                Command::Drawer(DrawerCommand::CountDrawer {
                    counted: drawer_counts(*currency, foreign, values),
                })
            }
            _ => return None,
        })
    }

    fn other_command(&self, values: &[String], language: Language) -> Option<Command> {
        Some(match self {
            FormKind::ConfirmDate => Command::Session(SessionCommand::ConfirmDate {
                day: parse_date(&text(values, 0), language).unwrap_or_default(),
                time: text(values, 1).replace(['.', ',', 'h'], ":"),
            }),
            FormKind::AssignDrawer => Command::Drawer(DrawerCommand::AssignDrawer {
                employee: text(values, 0).as_str().into(),
            }),
            FormKind::NewCustomer => Command::Customer(CustomerCommand::CreateCustomer {
                customer: None,
                fields: customer_fields(values),
            }),
            FormKind::EditCustomer { customer } => {
                Command::Customer(CustomerCommand::EditCustomer {
                    customer: customer.clone(),
                    fields: customer_fields(values),
                })
            }
            FormKind::MergeCustomer { customer } => {
                Command::Customer(CustomerCommand::MergeCustomers {
                    from: text(values, 0).as_str().into(),
                    into: customer.clone(),
                    reason: text(values, 1),
                })
            }
            FormKind::EraseCustomer { customer } => {
                Command::Customer(CustomerCommand::EraseCustomer {
                    customer: customer.clone(),
                    reason: text(values, 0),
                })
            }
            FormKind::ReturnWithoutReceipt => {
                let reason = text(values, 3);
                Command::Return(ReturnCommand::ReturnUnreceipted {
                    code: text(values, 0),
                    quantity: optional_value(values, 1),
                    price: None,
                    serial: None,
                    document: optional_value(values, 2),
                    restock: can_restock(&reason, language),
                    reason,
                })
            }
            FormKind::Stock => Command::Stock(StockCommand::Stock {
                code: text(values, 0),
                quantity: text(values, 2),
                operation: stock_operation(&text(values, 1), text(values, 3)),
                lot: None,
            }),
            FormKind::Approval { command } => {
                let by = if has_reason(command) { 0 } else { 1 };
                Command::Session(SessionCommand::Approved {
                    employee: text(values, by).as_str().into(),
                    pin: Pin(text(values, by + 1)),
                    command: command.clone(),
                    reason: if by == 0 {
                        String::new()
                    } else {
                        text(values, 0)
                    },
                })
            }
            _ => return None,
        })
    }
}

impl Form {
    pub fn new(kind: FormKind) -> Form {
        Form {
            kind,
            values: Vec::new(),
            selected: 0,
        }
    }

    /// Returns the current field, or `None` once the form is complete.
    pub fn current_field(&self, language: Language) -> Option<Field> {
        self.kind
            .fields(language)
            .into_iter()
            .nth(self.values.len())
    }

    /// Returns whether the current field asks the user to choose a new PIN.
    pub fn is_choosing_new_pin(&self) -> bool {
        let place = match self.kind {
            FormKind::NewStore { asks_tax } => 3 + usize::from(asks_tax),
            _ => return false,
        };
        self.values.len() == place
    }

    /// Returns the label and value of each completed field. PINs are masked.
    pub fn completed_fields(&self, language: Language) -> Vec<(String, String)> {
        let fields = self.kind.fields(language).into_iter();
        let answered = fields.zip(&self.values).map(|(field, value)| {
            let shown = match &field.kind {
                FieldKind::Secret => "••••".to_owned(),
                FieldKind::Choice(choices) => {
                    let choice = choices.iter().find(|choice| choice.value == *value);
                    choice.map_or(value.clone(), |choice| choice.label.clone())
                }
                FieldKind::Number | FieldKind::AmountOrPercent => language.format_decimal(value),
                FieldKind::Text | FieldKind::Count => value.clone(),
            };
            let label = field.label.trim_end_matches(['?', ' ']).to_owned();
            (label, shown)
        });
        answered.collect()
    }
}

/// Builds the query that sets up a new store from the form's values.
fn new_store_query(values: &[String], language: Language, asks_tax: bool) -> Query {
    let mut values = values.iter().cloned();
    let mut next = || values.next().unwrap_or_default();
    let (name, country) = (next(), next());
    let tax_percent = asks_tax
        .then(&mut next)
        .filter(|percent| !percent.is_empty());
    let (manager_name, pin, item_source) = (next(), next(), next());
    Query::SetUp {
        name,
        country,
        language,
        tax_percent,
        manager_name,
        pin: Pin(pin),
        catalog: match item_source.as_str() {
            "sample" => InitialCatalog::Sample,
            _ => InitialCatalog::None,
        },
    }
}

pub fn has_reason(command: &Command) -> bool {
    command
        .reason()
        .is_some_and(|reason| !reason.trim().is_empty())
}

fn resolve_exception(
    open: &api::OpenException,
    decision: String,
    language: Language,
) -> FormResult {
    FormResult::Query(Query::Settle {
        number: open.number,
        accept_published: open.blocks_publication
            && decision == localize(language, "decided-theirs"),
        decision,
    })
}

fn text(values: &[String], place: usize) -> String {
    values.get(place).cloned().unwrap_or_default()
}

fn optional_value(values: &[String], place: usize) -> Option<String> {
    values.get(place).filter(|value| !value.is_empty()).cloned()
}

/// Splits `3*code` into the quantity and the code.
fn split_quantity(typed: &str) -> (Option<String>, String) {
    match crate::entry::parse_item_entry(typed) {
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
            return Command::Line(LineCommand::OverridePrice {
                line,
                unit_price: off,
                reason,
            });
        }
    };
    Command::Pricing(PricingCommand::Discount {
        line,
        percent,
        amount,
        reason,
    })
}

fn return_commands(
    receipt: &str,
    lines: &[(u32, Option<String>)],
    reason: &str,
    language: Language,
) -> Vec<Command> {
    let restock = can_restock(reason, language);
    let commands = lines.iter().map(|(line, quantity)| {
        Command::Return(ReturnCommand::Return {
            receipt: receipt.to_owned(),
            line: *line,
            quantity: quantity.clone(),
            reason: reason.to_owned(),
            restock,
            serial: None,
        })
    });
    commands.collect()
}

fn can_restock(reason: &str, language: Language) -> bool {
    let mut reasons = RETURN_REASONS.into_iter();
    reasons.any(|(id, restock)| restock && localize(language, id) == reason)
}

fn customer_fields(values: &[String]) -> std::collections::BTreeMap<CustomerField, String> {
    let form_fields = [
        CustomerField::Name,
        CustomerField::Phone,
        CustomerField::Email,
    ];
    let indexed = form_fields.into_iter().enumerate();
    indexed
        .filter_map(|(place, field)| Some((field, optional_value(values, place)?)))
        .collect()
}

fn stock_operation(name: &str, note: String) -> StockOperation {
    match name {
        "count" => StockOperation::Count,
        "adjust" => StockOperation::Adjust { reason: note },
        "in" => StockOperation::TransferIn { from: note },
        "out" => StockOperation::TransferOut { to: note },
        _ => StockOperation::Receive {
            reference: Some(note).filter(|note| !note.is_empty()),
        },
    }
}

/// The tenders other than cash that are counted in a drawer. Each is entered as a single total.
const NON_CASH_TENDERS: [(&str, &str); 2] =
    [("count-checks", "check"), ("count-vouchers", "voucher")];

fn count_fields(f: FieldBuilder, currency: Currency, foreign: &[Currency]) -> Vec<Field> {
    let cash = denominations(currency).into_iter().map(|value| {
        let value = format_total(Money::from_minor(value, currency), f.0);
        Field {
            label: localize_with_args(f.0, "count-pieces", &[("value", &value)]),
            kind: FieldKind::Count,
            optional: true,
        }
    });
    let non_cash = NON_CASH_TENDERS.map(|(text, _)| f.optional(text, FieldKind::Number));
    let foreign = foreign.iter().map(|of| Field {
        label: localize_with_args(f.0, "count-foreign", &[("value", of.code())]),
        kind: FieldKind::Number,
        optional: true,
    });
    cash.chain(non_cash).chain(foreign).collect()
}

fn drawer_counts(currency: Currency, foreign: &[Currency], values: &[String]) -> Vec<CountedCash> {
    let pieces = denominations(currency);
    let cash = pieces.iter().zip(values).filter_map(|(value, count)| {
        Some(CountedCash {
            value: Money::from_minor(*value, currency).to_string(),
            pieces: count.parse().ok().filter(|count| *count > 0)?,
            kind: None,
        })
    });
    let sums = values.get(pieces.len()..).unwrap_or_default();
    let non_cash = NON_CASH_TENDERS
        .iter()
        .map(|(_, of)| *of)
        .chain(foreign.iter().map(Currency::code))
        .zip(sums)
        .filter_map(|(of, sum)| {
            Some(CountedCash {
                value: normalize_number(sum)?,
                pieces: 1,
                kind: Some(of.to_owned()),
            })
        });
    cash.chain(non_cash).collect()
}
