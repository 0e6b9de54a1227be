//! Computes which keys the register would accept, by deciding a sample command for each and discarding its events.
//!
//! This runs after every scan, so it never prices an ordinary sale. A costly sample has blank input, which stops
//! its decision after the checks of the register's state. The tenders of an ordinary sale are checked against
//! the totals that the caller already has.
//!
//! Reservations and recalls can change at any moment, so they are checked only when a key is pressed.

use catalog::Role;
use model::{
    Cart, CartCommand, CartPhase, Command, CustomerCommand, DocumentKind, DrawerCommand, Keys,
    Line, LineCommand, PaymentMethod, PricingCommand, Reason, RefundOption, Refusal, RefusedKey,
    Register, ReturnCommand, SessionCommand, TenderCommand, TenderKind, Totals,
};
use money::Money;

use crate::cart::open::editable_cart;
use crate::payment::tender::PaymentState;
use crate::payment::{accounts, card, ebt, methods, points};
use crate::returns::refunds::refund_options;
use crate::session::employees::Operator;
use crate::session::training::has_external_effects;
use crate::{Context, Decider, Result};

/// Returns the keys of a register. `totals` are those of its open cart.
pub fn keys(register: &Register, totals: Option<&Totals>, ctx: &Context<'_>) -> Keys {
    let Some(cashier) = &register.cashier else {
        return Keys::default();
    };

    let in_training = register.training.is_some();
    let mut trial = Trial {
        register: register.active_register(),
        // Whatever a manager may do is a question of approval.
        operator: Operator::assuming_approval(cashier, Role::Manager),
        ctx: &Context {
            in_training,
            terminal: if in_training { None } else { ctx.terminal },
            ..*ctx
        },
        refused: Vec::new(),
    };

    let refunds = match totals {
        Some(totals) if totals.total.is_negative() => refund_options(register, ctx),
        _ => Vec::new(),
    };
    trial.try_commands();
    trial.try_lines();
    trial.try_tenders(totals, &refunds);

    Keys {
        refused: trial.refused,
        refunds,
        has_tender_prices: ctx.book.depends_on_tenders(),
        ebt_eligible: totals
            .and_then(|totals| ebt_eligible(register.active_register(), totals, ctx)),
    }
}

/// Returns the amount that an EBT payment would cover, which the cashier must enter on the EBT terminal first.
fn ebt_eligible(register: &Register, totals: &Totals, ctx: &Context<'_>) -> Option<Money> {
    let settings = ctx.settings();
    let rule = ebt::restriction(&settings, &TenderKind::Ebt)?;
    let cart = register
        .cart
        .as_ref()
        .filter(|_| totals.total.minor() > 0)?;

    let tender = if is_ordinary(cart, totals) {
        let payable = PaymentState::preview(cart, totals, ctx).payable_amount(&TenderKind::Ebt);
        ebt::ebt_tender(cart, totals, rule, ctx.reference, payable.ok()?)
    } else {
        let mut paying = PaymentState::begin(register, &TenderKind::Ebt, ctx).ok()?;
        paying.ebt_tender(None).ok()?
    };
    Some(tender.amount()).filter(|amount| !amount.is_zero())
}

struct Trial<'a> {
    register: &'a Register,
    operator: Operator<'a>,
    ctx: &'a Context<'a>,
    refused: Vec<RefusedKey>,
}

impl Trial<'_> {
    fn check_mode(&self, command: &Command) -> Result {
        if self.ctx.in_training && has_external_effects(command) {
            return Err(Refusal::InTraining);
        }
        card::refuse_while_in_flight(self.register, command)
    }

    fn decide(&self, command: &Command) -> Result {
        self.check_mode(command)?;
        let decision = Decider::new(self.register, &self.operator, self.ctx).dispatch(command);

        // Until something is paid, a tender with its own price is a question. Find out what follows it.
        match (decision, &self.register.cart) {
            (Err(Refusal::TenderChangesPrice { tender, .. }), Some(cart))
                if cart.tenders.is_empty() =>
            {
                let mut cart = cart.clone();
                cart.phase = CartPhase::Selling;
                cart.terms.tender = Some(tender);
                let quoted = Register {
                    cart: Some(cart),
                    ..self.register.clone()
                };
                Decider::new(&quoted, &self.operator, self.ctx)
                    .dispatch(command)
                    .map(drop)
            }
            (decision, _) => decision.map(drop),
        }
    }

    fn record(&mut self, key: &str, line: Option<u32>, outcome: Result) {
        if let Err(refusal) = outcome
            && !leads_on(&refusal, self.register)
        {
            let key = key.to_owned();
            self.refused.push(RefusedKey { key, line, refusal });
        }
    }

    fn try_commands(&mut self) {
        let text = || "-".to_owned();
        let commands = [
            Command::Session(SessionCommand::SignOut),
            Command::Cart(CartCommand::OpenCart { reference: None }),
            Command::Cart(CartCommand::VoidCart { reason: text() }),
            Command::Cart(CartCommand::Suspend),
            Command::Line(LineCommand::Note {
                line: None,
                text: text(),
            }),
            Command::Customer(CustomerCommand::UnsetCustomer),
            Command::Pricing(PricingCommand::Discount {
                line: None,
                percent: Some(String::new()),
                amount: None,
                reason: text(),
            }),
            Command::Tender(TenderCommand::CancelTender),
            Command::Tender(TenderCommand::CancelCard),
            Command::Tender(TenderCommand::DeferCard { reason: text() }),
            Command::Return(ReturnCommand::OverrideRefundMethod { reason: text() }),
        ];
        let drawer_commands = [
            DrawerCommand::OpenDrawer {
                float: String::new(),
            },
            DrawerCommand::AssignDrawer {
                employee: self.operator.id(),
            },
            DrawerCommand::NoSale { reason: text() },
            DrawerCommand::CashDrop {
                amount: String::new(),
                kind: None,
            },
            DrawerCommand::PayIn {
                amount: String::new(),
                reason: text(),
            },
            DrawerCommand::PayOut {
                amount: String::new(),
                reason: text(),
            },
        ];
        for command in commands
            .into_iter()
            .chain(drawer_commands.map(Command::Drawer))
        {
            let outcome = self.decide(&command);
            if !matches!(outcome, Err(Refusal::BadAmount { .. })) {
                self.record(command.name(), None, outcome);
            }
        }

        for (key, kind) in [
            ("save-quote", DocumentKind::Quote),
            ("save-order", DocumentKind::Order),
        ] {
            let until = Some(String::new());
            let outcome = self.decide(&Command::Cart(CartCommand::SaveDocument { kind, until }));
            self.record(key, None, outcome);
        }

        // These need nothing but a sale that can still change.
        let editable = editable_cart(self.register).map(drop);
        self.record("quote", None, editable.clone());
        if self.register.cart.is_some() {
            for key in ["set-customer", "return-unreceipted", "bottle-return"] {
                self.record(key, None, editable.clone());
            }
        }
    }

    /// Tries the keys that change a line. The first ordinary line stands for all of them.
    fn try_lines(&mut self) {
        let is_special = |line: &&Line| {
            let detail = &line.detail;
            detail.returned.is_some()
                || detail.linked_to.is_some()
                || detail.marks.serial.is_some()
                || line.is_non_merchandise()
        };
        let lines = || self.register.cart.iter().flat_map(Cart::live_lines);
        let ordinary = lines().find(|line| !is_special(line));
        let special = lines()
            .filter(is_special)
            .map(|line| (line, Some(line.number)));
        let samples = Vec::from_iter(special.chain(ordinary.map(|line| (line, None))));

        if samples.is_empty() {
            for key in ["void-line", "set-quantity", "override-tax"] {
                self.record(key, None, Err(Refusal::NoSale));
            }
        }
        for (sample, only) in samples {
            let line = sample.number;
            let commands = [
                LineCommand::VoidLine { line },
                LineCommand::SetQuantity {
                    line,
                    quantity: if only.is_some() { "2" } else { "1" }.to_owned(),
                    reason: None,
                },
            ];
            let tax = crate::cart::lines::check_tax_editable(self.register, line).map(drop);
            self.record("override-tax", only, tax);

            for command in commands.map(Command::Line) {
                let outcome = self.decide(&command);
                // An ordinary line's own quantity says nothing about the others.
                if only.is_some() || !matches!(outcome, Err(Refusal::BadQuantity { .. })) {
                    self.record(command.name(), only, outcome);
                }
            }
        }
    }

    fn try_tenders(&mut self, totals: Option<&Totals>, refunds: &[RefundOption]) {
        let settings = self.ctx.settings();
        let number = String::new;
        let mut methods = vec![
            PaymentMethod::Card { tip: None },
            PaymentMethod::GiftCard { number: number() },
            PaymentMethod::StoreCredit { number: number() },
            PaymentMethod::Voucher { number: number() },
            PaymentMethod::Check { number: number() },
            PaymentMethod::Points,
            PaymentMethod::Account,
            PaymentMethod::Ebt,
        ];
        let rate = settings.foreign_cash.first();
        methods.extend(rate.map(|rate| PaymentMethod::ForeignCash {
            currency: rate.currency.to_string(),
        }));
        let paid_with = refunds.iter().filter_map(|one| one.kind.custom_name());
        let defined = settings.custom_tenders.iter().map(String::as_str);
        methods.extend(defined.chain(paid_with).map(|name| PaymentMethod::Custom {
            name: name.to_owned(),
        }));

        let cart = self.register.cart.as_ref();
        let ordinary = match cart.zip(totals) {
            Some((cart, totals)) if is_ordinary(cart, totals) => {
                Some(PaymentState::preview(cart, totals, self.ctx))
            }
            _ => None,
        };

        for with in [None].into_iter().chain(methods.into_iter().map(Some)) {
            let kind = with.as_ref().map_or(TenderKind::Cash, PaymentMethod::kind);
            let amount = with.as_ref().and_then(PaymentMethod::foreign_currency);
            let amount = amount.map(|_| "1".to_owned());
            let expect = None;
            let command = Command::Tender(match with.clone() {
                None => TenderCommand::TenderCash { amount, expect },
                Some(with) => TenderCommand::Tender {
                    with,
                    amount,
                    expect,
                },
            });

            let outcome = match &ordinary {
                Some(paying) => (self.check_mode(&command))
                    .and_then(|()| self.check_payment(paying, with.as_ref())),
                None => self.decide(&command),
            };
            self.record(&kind.to_string(), None, outcome);
        }
    }

    /// Runs the checks of a payment that do not depend on what the cashier enters. `None` is cash.
    fn check_payment(&self, paying: &PaymentState<'_>, with: Option<&PaymentMethod>) -> Result {
        let ctx = self.ctx;
        let kind = &with.map_or(TenderKind::Cash, |with| with.kind().rule_kind());
        if let Some(with) = with {
            methods::check_accepted(with, &paying.settings)?;
        }

        let due = paying.payable_amount(kind)?;
        match with {
            None | Some(PaymentMethod::ForeignCash { .. }) => {
                Decider::new(self.register, &self.operator, ctx).check_drawer_assigned()?
            }
            Some(PaymentMethod::Card { .. }) if !paying.settings.standalone_terminal => {
                ctx.terminal.ok_or(Refusal::NoTerminal)?;
            }
            Some(PaymentMethod::Points) => drop(points::spend(&paying.cart, None, due, ctx)?),
            Some(PaymentMethod::Account) => drop(accounts::charge(&paying.cart, due, ctx)?),
            Some(PaymentMethod::Ebt) if ebt::restriction(&paying.settings, kind).is_none() => {
                return Err(Refusal::EbtNotAccepted);
            }
            Some(_) => {}
        }
        paying.check_tender_rules(kind, due)
    }
}

/// Whether the customer owes money for a sale that has no returns and no payments.
fn is_ordinary(cart: &Cart, totals: &Totals) -> bool {
    cart.phase == CartPhase::Selling
        && totals.total.minor() > 0
        && cart.live_lines().all(|line| line.detail.returned.is_none())
}

/// Whether a refusal only asks for input, a confirmation, an approval, or data that a real command fetches.
fn leads_on(refusal: &Refusal, register: &Register) -> bool {
    match refusal {
        Refusal::BadNumber
        | Refusal::BadDay { .. }
        | Refusal::UnknownCredit { .. }
        | Refusal::UnknownGiftCard { .. }
        | Refusal::RefusedScans { .. }
        | Refusal::NotAllowed { .. }
        | Refusal::UnknownReceipt { .. }
        | Refusal::UnknownCustomer { .. }
        | Refusal::NotConfirmed { .. }
        | Refusal::CannotCheck { .. }
        | Refusal::BalanceAtOtherStore { .. } => true,
        // A smaller amount is accepted.
        Refusal::TenderTooLarge { left, .. } | Refusal::AccountLimit { left } => !left.is_zero(),
        Refusal::BadAmount { reason } => matches!(**reason, Reason::TooMuchCash(_)),
        Refusal::SaleOpen => !register.has_sale(),
        _ => false,
    }
}
