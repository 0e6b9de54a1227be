//! Describes a command for its approver: the action, the items and the amount.
//!
//! The items and the amount come from a dry run of the command, so they show what an approval would really do.
//! The matches have no catch-all arm, so a new command cannot be added without a description.

use catalog::{CustomerField, CustomerId, ItemId, Locale};
use i18n::{Text, action, approval};
use model::{
    ApprovalItem, ApprovalSummary, CardEvent, Cart, CartCommand, CartEvent, CashPlace, Command,
    CustomerCommand, CustomerEvent, DrawerCommand, DrawerEvent, Event, ItemCommand, Line,
    LineCommand, PricingCommand, Register, ReturnCommand, SaleEvent, SessionCommand, StockCommand,
    StockEvent, StockOperation, TenderCommand, Totals, TrainingEvent, is_suspend_ticket,
};
use money::{Money, Rounding};

use crate::Context;
use crate::register::register_after;
use crate::returns::lookup::find_receipt;

/// The source of a summary's items and amount.
#[derive(Clone, Copy)]
enum Subject<'a> {
    /// The command involves neither items nor money.
    Nothing,
    /// One line, and the change in the sale's total.
    Line(u32),
    /// The lines that share a row with this one, and the change in the sale's total.
    Row(u32),
    /// The lines that the command adds, and the change in the sale's total.
    NewLines,
    /// All lines, and the change in the sale's total.
    Repricing,
    /// All lines, and the sale's total.
    Sale,
    /// All lines, and the payment that the command makes or cancels.
    Payment,
    /// The lines and the total of a receipt.
    Receipt(&'a str),
    /// The money that the command moves or counts.
    Cash,
    /// The item whose stock changes, and the retail value of the quantity.
    Stock,
    Customer(&'a CustomerId),
}

/// Returns the name of a command's action and its subject, or `None` if the command cannot be approved.
fn classify(command: &Command) -> Option<(Text, Subject<'_>)> {
    Some(match command {
        Command::Session(command) => match command {
            SessionCommand::SignIn { .. }
            | SessionCommand::SignOut
            | SessionCommand::Lock
            | SessionCommand::BeginManagerAccess { .. }
            | SessionCommand::EndManagerAccess
            | SessionCommand::Approved { .. } => return None,
            SessionCommand::AtRisk { command, .. } => match classify(command)? {
                // A scanned ticket resumes a whole sale.
                (_, Subject::NewLines) => (action::ACCEPT_RISK, Subject::Sale),
                (_, subject) => (action::ACCEPT_RISK, subject),
            },
            SessionCommand::ConfirmDate { .. } => (action::SET_CLOCK, Subject::Nothing),
            SessionCommand::BeginTraining => (action::BEGIN_TRAINING, Subject::Nothing),
            SessionCommand::EndTraining => (action::END_TRAINING, Subject::Nothing),
        },
        Command::Cart(command) => match command {
            CartCommand::OpenCart { .. } => (action::OPEN_SALE, Subject::Nothing),
            CartCommand::VoidCart { .. } => (action::VOID_SALE, Subject::Sale),
            CartCommand::Suspend => (action::SUSPEND, Subject::Sale),
            CartCommand::SaveDocument { .. } => (action::SAVE_DOCUMENT, Subject::Sale),
            CartCommand::Resume { .. } => (action::RESUME, Subject::Sale),
            CartCommand::TakeOver { .. } => (action::TAKE_OVER, Subject::Sale),
        },
        Command::Item(command) => match command {
            ItemCommand::Scan { code, .. } if is_suspend_ticket(code.trim()) => {
                (action::RESUME, Subject::Sale)
            }
            ItemCommand::CustomAmount { .. } => (action::CUSTOM_AMOUNT, Subject::NewLines),
            ItemCommand::Scan { .. } | ItemCommand::Sell { .. } => {
                (action::SELL, Subject::NewLines)
            }
            ItemCommand::RecordRefusedScan { .. }
            | ItemCommand::DismissScan { .. }
            | ItemCommand::ConfirmAge { .. }
            | ItemCommand::ConfirmBirthDate { .. } => (action::EDIT_SALE, Subject::Sale),
        },
        Command::Line(command) => match command {
            LineCommand::SetQuantity { line, .. } => (action::QUANTITY, Subject::Line(*line)),
            LineCommand::VoidLine { line } => (action::VOID_ITEM, Subject::Line(*line)),
            LineCommand::OverridePrice { line, .. } => (action::PRICE, Subject::Line(*line)),
            LineCommand::OverrideTax { line, .. } => (action::TAX, Subject::Line(*line)),
            LineCommand::VoidRow { line } => (action::VOID_ITEM, Subject::Row(*line)),
            LineCommand::Note { .. } | LineCommand::MergeRow { .. } => {
                (action::EDIT_SALE, Subject::Sale)
            }
        },
        Command::Customer(command) => match command {
            CustomerCommand::SetCustomer { .. } | CustomerCommand::UnsetCustomer => {
                (action::EDIT_SALE, Subject::Sale)
            }
            CustomerCommand::CreateCustomer { .. } => (action::ADD_CUSTOMER, Subject::Nothing),
            CustomerCommand::EditCustomer { customer, .. } => {
                (action::EDIT_CUSTOMER, Subject::Customer(customer))
            }
            CustomerCommand::MergeCustomers { from, .. } => {
                (action::MERGE_CUSTOMERS, Subject::Customer(from))
            }
            CustomerCommand::EraseCustomer { customer, .. } => {
                (action::DELETE_CUSTOMER, Subject::Customer(customer))
            }
        },
        Command::Pricing(command) => match command {
            PricingCommand::Discount { line, .. } => (
                action::DISCOUNT,
                line.map_or(Subject::Repricing, Subject::Line),
            ),
            PricingCommand::Coupon { .. } => (action::COUPON, Subject::Repricing),
            PricingCommand::VoidDiscount { .. }
            | PricingCommand::VoidCoupon { .. }
            | PricingCommand::Quote { .. }
            | PricingCommand::Reprice => (action::REPRICE, Subject::Repricing),
        },
        Command::Tender(command) => match command {
            TenderCommand::TenderCash { .. } | TenderCommand::Tender { .. } => {
                (action::PAYMENT, Subject::Payment)
            }
            TenderCommand::PayAccount { .. } => (action::PAY_ACCOUNT, Subject::NewLines),
            TenderCommand::VoidTender { .. }
            | TenderCommand::CancelTender
            | TenderCommand::CancelCard => (action::CANCEL_PAYMENT, Subject::Payment),
            TenderCommand::DeferCard { .. } => (action::DEFER_CARD, Subject::Payment),
        },
        Command::Return(command) => match command {
            ReturnCommand::Return { .. } | ReturnCommand::ReturnLines { .. } => {
                (action::RETURN, Subject::NewLines)
            }
            ReturnCommand::ReturnUnreceipted { .. } => {
                (action::RETURN_UNRECEIPTED, Subject::NewLines)
            }
            ReturnCommand::RefundAmount { .. } => (action::REFUND_AMOUNT, Subject::NewLines),
            ReturnCommand::BottleReturn { .. } => (action::BOTTLE_RETURN, Subject::NewLines),
            ReturnCommand::OverrideRefundMethod { .. } => (action::REFUND_METHOD, Subject::Sale),
            ReturnCommand::VoidReceipt { receipt, .. } => {
                (action::VOID_RECEIPT, Subject::Receipt(receipt))
            }
        },
        Command::Drawer(command) => match command {
            DrawerCommand::OpenDay { .. } => (action::OPEN_DAY, Subject::Nothing),
            DrawerCommand::CloseDay => (action::CLOSE_DAY, Subject::Nothing),
            DrawerCommand::CloseStore { .. } => (action::CLOSE_STORE, Subject::Nothing),
            DrawerCommand::OpenDrawer { .. } => (action::OPENING_FLOAT, Subject::Cash),
            DrawerCommand::AssignDrawer { .. } => (action::ASSIGN_DRAWER, Subject::Nothing),
            DrawerCommand::NoSale { .. } => (action::NO_SALE, Subject::Nothing),
            DrawerCommand::CashDrop { .. } => (action::CASH_DROP, Subject::Cash),
            DrawerCommand::PayIn { .. } => (action::PAY_IN, Subject::Cash),
            DrawerCommand::PayOut { .. } => (action::PAY_OUT, Subject::Cash),
            DrawerCommand::MoveCash { from, to, .. } => (cash_action(*from, *to), Subject::Cash),
            DrawerCommand::CountSafe { .. } => (action::COUNT_SAFE, Subject::Cash),
            DrawerCommand::CountDrawer { .. } => (action::CLOSE_DRAWER, Subject::Cash),
            DrawerCommand::CorrectTender { receipt, .. } => {
                (action::CORRECT_TENDER, Subject::Receipt(receipt))
            }
            DrawerCommand::ReportZ => (action::REPORT_Z, Subject::Nothing),
        },
        Command::Stock(StockCommand::Transfer { .. }) => (action::TRANSFER_STOCK, Subject::Stock),
        Command::Stock(StockCommand::Stock { operation, .. }) => {
            (stock_action(operation), Subject::Stock)
        }
    })
}

fn cash_action(from: CashPlace, to: CashPlace) -> Text {
    match (from, to) {
        (CashPlace::Drawer, CashPlace::Safe) => action::CASH_DROP,
        (_, CashPlace::Bank) => action::BANK_DEPOSIT,
        (_, CashPlace::Tips) => action::PAY_TIPS,
        (CashPlace::Safe, CashPlace::Drawer) => action::CASH_FROM_SAFE,
        _ if to.holds_cash() => action::PAY_IN,
        _ => action::PAY_OUT,
    }
}

fn stock_action(operation: &StockOperation) -> Text {
    match operation {
        StockOperation::Receive { .. } => action::RECEIVE_STOCK,
        StockOperation::Count => action::COUNT_STOCK,
        StockOperation::Adjust { .. }
        | StockOperation::ReturnToSupplier { .. }
        | StockOperation::SupplierCredit { .. } => action::ADJUST_STOCK,
    }
}

/// Whether a command is of a kind that can be approved.
pub(crate) fn is_approvable(command: &Command) -> bool {
    classify(command).is_some()
}

/// Summarizes a command, given the events that it would produce once approved. Returns `None` if the command
/// cannot be approved.
pub(crate) fn summarize(
    register: &Register,
    command: &Command,
    events: &[Event],
    ctx: &Context<'_>,
) -> Option<ApprovalSummary> {
    let (action, subject) = classify(command)?;
    let locale = ctx.locale();
    let run = DryRun::new(register, events, ctx);
    let (items, amount) = run.describe(subject, ctx);

    let mut action = action.localize(locale).to_owned();
    if register.training.is_some() {
        action = approval::InTraining { action }.localize(locale);
    }

    Some(ApprovalSummary {
        action,
        details: run.details(command, subject, locale, ctx),
        items,
        amount: match subject {
            // The sign tells a change in price apart from a new price.
            Subject::Line(_) | Subject::Row(_) | Subject::Repricing => amount,
            _ => amount.map(Money::abs),
        },
    })
}

/// A cart with its totals.
struct PricedCart {
    cart: Cart,
    totals: Totals,
}

impl PricedCart {
    fn of(register: &Register, ctx: &Context<'_>) -> Option<PricedCart> {
        let cart = register.active_register().cart.clone()?;
        let totals = ctx.price(&cart);
        Some(PricedCart { cart, totals })
    }

    fn items(&self, is_included: impl Fn(u32) -> bool) -> Vec<ApprovalItem> {
        let lines = self.cart.live_lines();
        let lines = lines.filter(|line| is_included(line.number));
        lines.map(|line| item(line, &self.totals)).collect()
    }
}

fn item(line: &Line, totals: &Totals) -> ApprovalItem {
    let total = totals.lines.iter().find(|total| total.line == line.number);
    ApprovalItem {
        description: line.description.clone(),
        quantity: line.quantity,
        amount: total.map(|total| total.net().abs()),
    }
}

/// The events of a command, and the sale before and after them.
struct DryRun<'a> {
    events: Vec<&'a Event>,
    before: Option<PricedCart>,
    after: Option<PricedCart>,
}

impl<'a> DryRun<'a> {
    fn new(register: &Register, events: &'a [Event], ctx: &Context<'_>) -> DryRun<'a> {
        let after = register_after(register, events);
        let events = events.iter().map(|event| match event {
            Event::Training(TrainingEvent::Training { event }) => event,
            event => event,
        });
        DryRun {
            events: events.collect(),
            before: PricedCart::of(register, ctx),
            after: PricedCart::of(&after, ctx),
        }
    }

    fn describe(
        &self,
        subject: Subject<'_>,
        ctx: &Context<'_>,
    ) -> (Vec<ApprovalItem>, Option<Money>) {
        let before = self.before.as_ref();
        let after = self.after.as_ref();

        let zero = ctx.money(0);
        let total = |sale: Option<&PricedCart>| sale.map_or(zero, |sale| sale.totals.total);
        let change = Some(total(after) - total(before));
        let sale = before.or(after);
        let items = |sale: Option<&PricedCart>, is_included: &dyn Fn(u32) -> bool| {
            sale.map_or(Vec::new(), |sale| sale.items(is_included))
        };
        let is_new = |number| before.is_none_or(|before| before.cart.line(number).is_none());

        match subject {
            Subject::Nothing | Subject::Customer(_) => (Vec::new(), None),
            Subject::Line(line) => (items(before, &|number| number == line), change),
            Subject::Row(line) => {
                let rows = sale.map(|sale| sale.cart.rows(None)).unwrap_or_default();
                let row = rows.row_of(line);
                let is_in_row = |number| row.is_some_and(|row| row.numbers.contains(&number));
                (items(before, &is_in_row), change)
            }
            Subject::NewLines => (items(after, &is_new), change),
            Subject::Repricing => (items(sale, &|_| true), change),
            Subject::Sale => (items(sale, &|_| true), Some(total(sale))),
            Subject::Payment => (items(sale, &|_| true), self.payment().or(Some(total(sale)))),
            Subject::Receipt(code) => find_receipt(code, ctx).map_or((Vec::new(), None), |found| {
                let receipt = found.1.receipt;
                let lines = receipt.lines.iter().filter(|line| !line.voided);
                let items = lines.map(|line| item(line, &receipt.totals));
                (items.collect(), Some(receipt.totals.total))
            }),
            Subject::Cash => (Vec::new(), self.events.iter().copied().rev().find_map(cash)),
            Subject::Stock => {
                let changes = self.events.iter().flat_map(|event| stock_changes(event));
                let moved = changes.filter_map(|(item, milli)| moved_stock(item, milli, ctx));
                let moved = Vec::from_iter(moved);
                let values = moved.iter().filter_map(|moved| moved.amount);
                let value = values.reduce(Money::saturating_add);
                (moved, value)
            }
        }
    }

    /// Returns the amount of the payment that the command makes or cancels.
    fn payment(&self) -> Option<Money> {
        let cart = self.before.as_ref().map(|before| &before.cart);
        self.events.iter().find_map(|event| match event {
            Event::Cart(CartEvent::Tendered { tender, .. }) => Some(tender.amount()),
            Event::Cart(CartEvent::StandaloneRequested { amount, .. }) => Some(*amount),
            Event::Cart(CartEvent::TendersCanceled { .. }) => cart?.amount_paid(),
            Event::Cart(CartEvent::TenderVoided { number, .. }) => {
                Some(crate::input::numbered(&cart?.tenders, *number)?.amount())
            }
            Event::Card(
                CardEvent::CardRequested { request } | CardEvent::CardDeferred { request, .. },
            ) => Some(request.operation.amount()),
            _ => None,
        })
    }

    /// Returns a phrase with whatever the action, the items and the amount leave out.
    fn details(
        &self,
        command: &Command,
        subject: Subject<'_>,
        locale: Locale,
        ctx: &Context<'_>,
    ) -> String {
        let name = |id: &CustomerId| ctx.reference.customer(id).map(|customer| customer.name);
        let details = match (command, subject) {
            (Command::Pricing(PricingCommand::Discount { percent, .. }), _) => {
                let percent = percent
                    .as_ref()
                    .map(|text| locale.format_percent(format!("{}%", text.trim_end_matches('%'))));
                percent.map(|percent| approval::PercentOff { percent }.localize(locale))
            }
            (Command::Customer(CustomerCommand::MergeCustomers { from, into, .. }), _) => {
                let names = name(from).zip(name(into));
                names.map(|(from, into)| approval::Merge { from, into }.localize(locale))
            }
            (Command::Session(SessionCommand::ConfirmDate { day, time }), _) => {
                Some(locale.format_date_time(format!("{day} {time}")))
            }
            (_, Subject::Customer(customer)) => name(customer),
            (_, Subject::Line(number)) => self.line_change(number, locale),
            _ => self
                .events
                .iter()
                .find_map(|event| event_details(event, locale, ctx)),
        };
        details.unwrap_or_default()
    }

    /// Describes how a line's price, quantity or tax changes.
    fn line_change(&self, number: u32, locale: Locale) -> Option<String> {
        let old = self.before.as_ref()?.cart.line(number)?;
        let new = self.after.as_ref()?.cart.line(number)?;
        let values = |line: &Line| {
            [
                locale.format_price(line.selling_price()),
                locale.format_decimal(line.quantity),
                line.tax.name.clone(),
            ]
        };
        let mut pairs = values(old).into_iter().zip(values(new));
        let (old, new) = pairs.find(|(old, new)| old != new)?;
        Some(approval::Change { new, old }.localize(locale))
    }
}

fn event_details(event: &Event, locale: Locale, ctx: &Context<'_>) -> Option<String> {
    let receipt = |receipt: &str| approval::Receipt { receipt }.localize(locale);
    match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => Some(receipt(line.receipted_return()?.0)),
        Event::Sale(SaleEvent::CartOpened { voids, .. }) => Some(receipt(&voids.as_ref()?.receipt)),
        Event::Drawer(DrawerEvent::TenderCorrected { correction, .. }) => {
            let (old, new) = (correction.from.first()?.kind(), correction.to.kind());
            let (old, new) = (old.localize(locale), new.localize(locale));
            Some(approval::Change { new, old }.localize(locale))
        }
        Event::Drawer(DrawerEvent::DrawerAssigned { employee, .. }) => {
            Some(ctx.reference.employee(employee)?.name)
        }
        Event::Customer(CustomerEvent::CustomerSaved { fields, .. }) => {
            fields.get(&CustomerField::Name).cloned()
        }
        _ => None,
    }
}

/// Returns the money that a drawer event moves or counts. The expected amount stays hidden.
fn cash(event: &Event) -> Option<Money> {
    match event {
        Event::Drawer(
            DrawerEvent::DrawerOpened { float: amount, .. }
            | DrawerEvent::CashMoved { amount, .. }
            | DrawerEvent::TenderDropped { amount, .. }
            | DrawerEvent::SafeCounted {
                counted: amount, ..
            }
            | DrawerEvent::DrawerCounted {
                counted: amount, ..
            },
        ) => Some(*amount),
        _ => None,
    }
}

/// Returns each item that an event concerns, and its quantity in thousandths. For a count, that is the variance
/// that the lane expects.
fn stock_changes(event: &Event) -> Vec<(&ItemId, i64)> {
    match event {
        Event::Stock(StockEvent::StockMoved { item, milli, .. }) => vec![(item, *milli)],
        Event::Stock(StockEvent::StockCounted {
            item,
            count,
            before_milli,
            ..
        }) => {
            vec![(item, count.milli.saturating_sub(before_milli.unwrap_or(0)))]
        }
        Event::Stock(StockEvent::TransferRecorded { transfer, .. }) => {
            let lines = transfer.lines().iter();
            lines
                .map(|line| (&line.item, line.quantity.milli()))
                .collect()
        }
        _ => Vec::new(),
    }
}

fn moved_stock(item: &ItemId, milli: i64, ctx: &Context<'_>) -> Option<ApprovalItem> {
    let item = ctx.reference.item(item)?;
    let quantity = crate::returns::receipted::quantity(milli, item.sold_by);

    let value = Line::is_cost_in_range(quantity, item.price, None)
        .then(|| item.exact_price().for_quantity(quantity, Rounding::Down));
    Some(ApprovalItem {
        description: item.description,
        quantity,
        amount: value.map(Money::abs),
    })
}
