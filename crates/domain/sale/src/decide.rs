//! Turns a command into events or a refusal, without changing any state.

use std::borrow::Cow;

use catalog::{EmployeeId, Permission};
use model::{
    Approver, CartCommand, CartEvent, CartPhase, CashPlace, Cashier, Command, DrawerCommand, Event,
    ItemCommand, LockReason, PricingCommand, Refusal, Register, ReturnCommand, SaleEvent,
    SessionCommand, SessionEvent, StockCommand, TenderCommand, TenderKind, Training,
};

use crate::cart::custom_amounts::CustomAmountArgs;
use crate::cart::open::{editable_cart, open_cart, void_empty_sale};
use crate::cart::{items, takeover};
use crate::input::{reject_card_data, reject_invalid_events};
use crate::operations::{day, stock};
use crate::payment::{card, external, prepayments};
use crate::pricing::{kept_prices, limits, terms};
use crate::reservations::gate;
use crate::returns::receipted::ReturnArgs;
use crate::returns::unreceipted;
use crate::session::employees::{Operator, approval_reason, authenticate};
use crate::session::{employees, lock, training};
use crate::{Context, DecideError, Decision, Reservations, Result, finish_decision};

/// Decides one operator's commands on one register. Each module adds the methods for its own commands. It
/// dereferences to its [`Context`].
#[derive(derive_more::Deref)]
pub(crate) struct Decider<'a> {
    pub register: &'a Register,
    pub operator: &'a Operator<'a>,
    #[deref]
    pub ctx: &'a Context<'a>,
}

impl<'a> Decider<'a> {
    pub fn new(register: &'a Register, operator: &'a Operator<'a>, ctx: &'a Context<'a>) -> Self {
        Decider {
            register,
            operator,
            ctx,
        }
    }

    pub fn require(&self, action: Permission) -> Result {
        self.operator.require(action, self.ctx)
    }
}

/// Decides a command. On success, returns a nonempty list of events to journal in order.
pub fn decide(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Vec<Event>, DecideError> {
    finish_decision(decide_without_fetching(register, command, ctx), ctx)
}

/// Decides a command with the data at hand. Use it when there are no [`Context::lookups`].
pub fn decide_without_fetching(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    reject_card_data(command, authenticate_and_decide(register, command, ctx))
}

fn authenticate_and_decide(register: &Register, command: &Command, ctx: &Context<'_>) -> Decision {
    if let Command::Session(SessionCommand::SignIn { employee, pin }) = command {
        return lock::sign_in(register, employee, pin, ctx);
    }

    if register.locked {
        return Err(Refusal::Locked);
    }

    let cashier = match command {
        Command::Session(SessionCommand::SignOut) => register.cashier.as_ref(),
        _ => employees::active_cashier(register, ctx),
    };
    let cashier = cashier.ok_or(Refusal::NotSignedIn)?;

    match command {
        Command::Session(SessionCommand::Approved {
            employee,
            pin,
            command,
            reason,
            ..
        }) => {
            // Someone approves the command on this lane.
            let granted = CommandApproval {
                approver: authenticate(register, employee, pin, ctx)?,
                lane: None,
                reason: approval_reason(command, reason, ctx)?,
            };
            execute_approved(register, cashier, granted, command, ctx)
        }
        Command::Session(SessionCommand::Lock) => {
            lock::lock_register(register, LockReason::Requested, ctx)
        }
        Command::Session(SessionCommand::BeginManagerAccess { employee, pin }) => {
            lock::begin_manager_access(register, employee, pin, ctx)
        }
        Command::Session(SessionCommand::EndManagerAccess) => {
            Ok(vec![Event::Session(SessionEvent::ManagerAccessEnded {
                at: ctx.now,
            })])
        }
        _ => {
            let approver = lock::responsible_manager(register, command, ctx);
            decide_as(register, &Operator { cashier, approver }, command, ctx)
        }
    }
}

/// Decides a command on behalf of an operator who is already authenticated.
pub(crate) fn decide_as(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    debug_assert!(!register.locked, "a locked register only accepts a sign-in");

    card::refuse_while_in_flight(register, command)?;
    if let Some(lane) = takeover::taken_over_by(register, ctx)
        && register.cards.in_flight.is_none()
    {
        return Err(Refusal::TakenOver { lane });
    }

    match command {
        Command::Session(SessionCommand::ConfirmDate { day, time }) => {
            crate::session::date::confirm_date(operator, day, time, ctx)
        }
        Command::Session(SessionCommand::AtRisk { command, reason }) => {
            decide_at_risk(register, operator, command, reason, ctx)
        }
        Command::Session(SessionCommand::BeginTraining) => training::begin(register, operator, ctx),
        Command::Session(SessionCommand::EndTraining) => training::end(register, operator, ctx),
        _ if let Some(training) = &register.training => {
            decide_in_training(training, operator, command, ctx)
        }
        _ => decide_on_register(register, operator, command, ctx),
    }
}

/// Decides a command on exactly this register, without redirecting it to the training register. If the open
/// sale's day has ended, or if the command adds items to a sale with outdated prices, the events that bring the
/// sale up to date come first.
fn decide_on_register(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let mut register = Cow::Borrowed(register);
    let mut events = Vec::new();
    if let Some(moved) = day::move_open_sale(&register, ctx) {
        crate::evolve(register.to_mut(), &moved);
        events.push(moved);
    }

    let mut decision = decide_on_open_sale(&register, operator, command, ctx);
    if matches!(decision, Err(Refusal::SaleOpen))
        && let Some(voided) = void_empty_sale(&register, ctx)
    {
        crate::evolve(register.to_mut(), &voided);
        events.push(voided);
        let book = ctx.latest_book;
        decision = decide_on_open_sale(&register, operator, command, &Context { book, ..*ctx });
    }

    let mut decided = decision?;
    if let Some(repriced) = kept_prices::update_for_new_items(&register, &decided, ctx) {
        crate::evolve(register.to_mut(), &repriced);
        events.push(repriced);
        let book = ctx.latest_book;
        decided = decide_on_open_sale(&register, operator, command, &Context { book, ..*ctx })?;
    }

    events.append(&mut decided);
    Ok(events)
}

fn decide_on_open_sale(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let ctx = &ctx.with_daily_risk(register);

    let events = Decider::new(register, operator, ctx).dispatch(command)?;
    crate::session::date::check_date_certain(&events, ctx)?;
    let events = crate::cart::free_gifts::append_gift_events(register, events, ctx);
    let events = limits::append_limits_update(register, events, ctx);
    reject_invalid_events(gate::reserve_resources(register, events, ctx)?)
}

impl Decider<'_> {
    pub fn dispatch(&self, command: &Command) -> Decision {
        match command {
            Command::Session(SessionCommand::SignOut) => {
                self.register.require_no_sale()?;
                Ok(vec![Event::Session(SessionEvent::SignedOut {
                    at: self.now,
                })])
            }
            // These commands are handled before `dispatch` is called. They only get here when nested in another
            // command.
            Command::Session(
                SessionCommand::SignIn { .. }
                | SessionCommand::Approved { .. }
                | SessionCommand::AtRisk { .. }
                | SessionCommand::ConfirmDate { .. }
                | SessionCommand::Lock
                | SessionCommand::BeginManagerAccess { .. }
                | SessionCommand::EndManagerAccess
                | SessionCommand::BeginTraining
                | SessionCommand::EndTraining,
            ) => Err(Refusal::NotApprovable),
            Command::Cart(command) => self.decide_cart_command(command),
            Command::Item(command) => {
                takeover::check_not_surrendered(self.register, command)?;
                let mut events = self.decide_item_command(command)?;
                events.extend(self.clear_sold_scan(command));
                Ok(events)
            }
            Command::Pricing(command) => self.decide_pricing_command(command),
            Command::Tender(command) => self.decide_tender_command(command),
            Command::Return(command) => self.decide_return_command(command),
            Command::Drawer(command) => self.decide_drawer_command(command),
            Command::Line(command) => self.decide_line_command(command),
            Command::Customer(command) => self.decide_customer_command(command),
            Command::Stock(StockCommand::Stock {
                is_confirmed,
                code,
                quantity,
                operation,
                lot,
                cost,
            }) => {
                let request = stock::StockArgs {
                    is_confirmed: *is_confirmed,
                    code,
                    quantity,
                    lot: lot.as_deref(),
                    cost: cost.as_deref(),
                };
                stock::move_stock(self.operator, &request, operation, self.ctx)
            }
            Command::Stock(StockCommand::Transfer {
                action,
                lines,
                is_confirmed,
            }) => {
                let serial = format!("{:04}", self.register.transfers + 1);
                let events = crate::operations::transfers::decide_numbered(
                    &serial,
                    self.operator,
                    action,
                    lines.as_deref(),
                    self.ctx,
                )?;
                stock::require_confirmation(events, *is_confirmed, self.ctx)
            }
        }
    }

    fn decide_cart_command(&self, command: &CartCommand) -> Decision {
        match command {
            CartCommand::OpenCart { reference } => {
                self.register.require_no_sale()?;
                Ok(vec![open_cart(
                    self.register,
                    reference.as_deref(),
                    None,
                    self.ctx,
                )])
            }
            CartCommand::VoidCart { reason } => self.void_cart(reason),
            CartCommand::TakeOver { lane, cart } => self.take_over(*lane, *cart),
            CartCommand::Suspend => self.suspend(),
            CartCommand::SaveDocument { kind, until } => {
                self.save_document(*kind, until.as_deref())
            }
            CartCommand::Resume { ticket } => self.resume(ticket),
        }
    }

    /// Decides commands that add items or verify the customer's age.
    fn decide_item_command(&self, command: &ItemCommand) -> Decision {
        match command {
            ItemCommand::Scan { code, quantity, .. } => {
                self.scan_anything(code, quantity.as_deref())
            }
            ItemCommand::Sell {
                code,
                quantity,
                price,
                serial,
                chosen,
                lot,
                ..
            } => {
                let details = items::ScanDetails {
                    quantity: quantity.as_deref(),
                    price: price.as_deref(),
                    serial: serial.as_deref(),
                    chosen,
                    lot: lot.as_deref(),
                };
                self.scan(code, &details)
            }
            ItemCommand::RecordRefusedScan { scan } => self.record_refused_scan(scan),
            ItemCommand::DismissScan { code } => self.dismiss_scans(code.as_deref()),
            ItemCommand::CustomAmount {
                price,
                quantity,
                code,
                department,
                tax,
                age_min,
            } => {
                let args = CustomAmountArgs {
                    price,
                    quantity: quantity.as_deref(),
                    code: code.as_deref(),
                    department: department.as_ref(),
                    tax: tax.as_ref(),
                    age_min: *age_min,
                };
                self.sell_custom_amount(&args)
            }
            ItemCommand::ConfirmAge { years } => self.confirm_age(*years),
            ItemCommand::ConfirmBirthDate { born } => {
                let years = self.now.years_since(born.trim());
                let years = years.ok_or_else(|| Refusal::BadBirthDate {
                    born: born.chars().take(40).collect(),
                })?;
                self.confirm_age(years)
            }
        }
    }

    fn decide_tender_command(&self, command: &TenderCommand) -> Decision {
        match command {
            TenderCommand::TenderCash { amount, expect } => {
                self.check_sale(&TenderKind::Cash, *expect)?;
                self.tender_cash(amount.as_deref())
            }
            TenderCommand::Tender { amount, .. }
                if let Some(requested) = external::standalone_request(self.register) =>
            {
                self.confirm_standalone(requested, amount.as_deref())
            }
            TenderCommand::Tender {
                with,
                amount,
                expect,
            } => {
                self.check_sale(&with.kind().rule_kind(), *expect)?;
                self.pay_with(with, amount.as_deref())
            }
            TenderCommand::PayAccount { amount } => self.add_account_payment(amount.as_deref()),
            TenderCommand::VoidTender { number } => {
                self.check_prepayment_refund(Some(*number))?;
                self.void_card(*number).unwrap_or_else(|| {
                    let refund = prepayments::refund_event(
                        self.register,
                        Some(*number),
                        self.operator.id(),
                        self.ctx,
                    );
                    let voided = self.void_tender(*number)?;
                    Ok(refund.into_iter().chain(voided).collect())
                })
            }
            TenderCommand::CancelTender => {
                let cart = self.register.require_sale()?;
                match cart.phase {
                    CartPhase::Paying { .. } => {
                        card::check_no_card_payments(cart)?;
                        self.check_prepayment_refund(None)?;
                        let refund = prepayments::refund_event(
                            self.register,
                            None,
                            self.operator.id(),
                            self.ctx,
                        );
                        let canceled = match &cart.voids {
                            Some(void) => self.abandon_void(void, cart.id),
                            None => Event::Cart(CartEvent::TendersCanceled { cart: cart.id }),
                        };
                        Ok(refund.into_iter().chain([canceled]).collect())
                    }
                    CartPhase::Selling => Err(Refusal::NotPaying),
                }
            }
            TenderCommand::CancelCard => self.cancel_card(),
            TenderCommand::DeferCard { reason } => self.defer_card(reason),
        }
    }

    fn decide_return_command(&self, command: &ReturnCommand) -> Decision {
        match command {
            ReturnCommand::Return {
                receipt,
                line,
                quantity,
                reason,
                restock,
                serial,
            } => {
                let request = ReturnArgs {
                    serial: serial.as_deref(),
                    receipt,
                    line: *line,
                    quantity: quantity.as_deref(),
                    reason,
                    restock: *restock,
                };
                self.add_returns(vec![request], &[])
            }
            ReturnCommand::ReturnLines {
                receipt,
                lines,
                reason,
                restock,
                serials,
            } => {
                let requests = lines.iter().map(|line| ReturnArgs {
                    serial: None,
                    receipt,
                    line: line.line,
                    quantity: line.quantity.as_deref(),
                    reason,
                    restock: *restock,
                });
                self.add_returns(requests.collect(), serials)
            }
            ReturnCommand::ReturnUnreceipted {
                code,
                quantity,
                price,
                serial,
                document,
                reason,
                restock,
            } => {
                let request = unreceipted::UnreceiptedReturnArgs {
                    code,
                    details: items::ScanDetails {
                        quantity: quantity.as_deref(),
                        price: price.as_deref(),
                        serial: serial.as_deref(),
                        chosen: &[],
                        lot: None,
                    },
                    document: document.as_deref(),
                    reason,
                    restock: *restock,
                };
                self.add_unreceipted_return(&request)
            }
            ReturnCommand::RefundAmount {
                receipt,
                line,
                amount,
                reason,
            } => self.refund_amount(receipt, *line, amount, reason),
            ReturnCommand::BottleReturn { code, quantity } => {
                self.refund_deposit(code, quantity.as_deref())
            }
            ReturnCommand::OverrideRefundMethod { reason } => self.override_refund_method(reason),
            ReturnCommand::VoidReceipt { receipt, reason } => self.void_receipt(receipt, reason),
        }
    }

    /// Decides commands that affect a sale's price without changing its lines.
    fn decide_pricing_command(&self, command: &PricingCommand) -> Decision {
        match command {
            PricingCommand::Discount {
                line,
                percent,
                amount,
                reason,
            } => {
                let request = terms::DiscountArgs {
                    line: *line,
                    percent: percent.as_deref(),
                    amount: amount.as_deref(),
                    reason,
                };
                self.apply_discount(&request)
            }
            PricingCommand::VoidDiscount { number } => self.void_discount(*number),
            PricingCommand::Coupon { code } => self.scan_coupon(code),
            PricingCommand::VoidCoupon { number } => self.remove_coupon(*number),
            PricingCommand::Quote { tender } => self.quote(tender.as_deref()),
            PricingCommand::Reprice => self.reprice(),
        }
    }

    fn decide_drawer_command(&self, command: &DrawerCommand) -> Decision {
        match command {
            DrawerCommand::OpenDay { day } => self.open_day(day.as_deref()),
            DrawerCommand::CloseDay => self.close_day(),
            DrawerCommand::CloseStore { day } => self.close_store(day.as_deref()),
            DrawerCommand::OpenDrawer { float } => self.open_drawer(float),
            DrawerCommand::AssignDrawer { employee } => self.assign_drawer(employee),
            DrawerCommand::NoSale { reason } => self.no_sale(reason),
            DrawerCommand::CashDrop { amount, kind } => self.drop_to_safe(amount, kind.as_deref()),
            DrawerCommand::PayIn { amount, reason } => {
                self.move_cash(CashPlace::Income, CashPlace::Drawer, amount, reason)
            }
            DrawerCommand::PayOut { amount, reason } => {
                self.move_cash(CashPlace::Drawer, CashPlace::Expense, amount, reason)
            }
            DrawerCommand::MoveCash {
                from,
                to,
                amount,
                reason,
            } => self.move_cash(*from, *to, amount, reason),
            DrawerCommand::CountSafe { amount } => self.count_safe(amount),
            DrawerCommand::CountDrawer { counted, stays } => {
                self.count_drawer(counted, stays.as_deref())
            }
            DrawerCommand::CorrectTender {
                receipt,
                from,
                number,
                to,
                reason,
            } => self.correct_tender(receipt, from, *number, to, reason),
            DrawerCommand::ReportZ => self.report_z(),
        }
    }

    fn void_cart(&self, reason: &str) -> Decision {
        let cart = editable_cart(self.register)?;
        self.require(Permission::VoidSale)?;
        Ok(vec![Event::Sale(SaleEvent::CartVoided {
            cart: cart.id,
            reason: employees::require_reason(reason)?,
            at: self.now,
        })])
    }

    fn confirm_age(&self, years: u8) -> Decision {
        let by = self.operator.cashier.employee.clone();
        self.with_cart(|cart| Event::Cart(CartEvent::AgeConfirmed { cart, years, by }))
    }
}

/// Returns the events to journal even though the command was refused.
pub fn refusal_events(
    register: &Register,
    command: &Command,
    refusal: &Refusal,
    ctx: &Context<'_>,
) -> Vec<Event> {
    match command {
        _ if matches!(refusal, Refusal::TakenOver { .. }) => {
            takeover::surrender_sale(register, ctx)
        }
        // The signed-in employee no longer works at the store. See `employees::active_cashier`.
        _ if *refusal == Refusal::NotSignedIn && register.cashier.is_some() => {
            vec![Event::Session(SessionEvent::SignedOut { at: ctx.now })]
        }
        Command::Session(
            SessionCommand::SignIn { employee, .. }
            | SessionCommand::BeginManagerAccess { employee, .. }
            | SessionCommand::Approved { employee, .. },
        ) => wrong_pin_events(register, employee, refusal, ctx),
        _ => Vec::new(),
    }
}

/// Returns the events that record a failed sign-in or approval.
pub fn wrong_pin_events(
    register: &Register,
    number: &EmployeeId,
    refusal: &Refusal,
    ctx: &Context<'_>,
) -> Vec<Event> {
    if *refusal != Refusal::WrongPin {
        return Vec::new();
    }

    // Only a badge is checked while the number has to wait, and a badge cannot be guessed.
    let candidates = ctx.reference.employees_with_number(&number.0);
    let counters = employees::attempt_counters(register, number, &candidates, ctx);
    let failed = |employee| {
        Event::Session(SessionEvent::SignInFailed {
            employee,
            at: ctx.now,
        })
    };
    counters.into_iter().flatten().map(failed).collect()
}

/// An approval for one command.
pub(crate) struct CommandApproval {
    pub approver: Approver,
    /// The lane where the approval was given, if it was remote.
    pub lane: Option<u32>,
    pub reason: String,
}

/// Decides an approved command and prepends an event that records the approval.
pub(crate) fn execute_approved(
    register: &Register,
    cashier: &Cashier,
    granted: CommandApproval,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let approval = Event::Session(SessionEvent::Approved {
        by: granted.approver.employee.clone(),
        name: granted.approver.name.clone(),
        role: granted.approver.role,
        requested_by: cashier.employee.clone(),
        command: command.name().to_owned(),
        at: ctx.now,
        reason: granted.reason,
        lane: granted.lane,
    });

    let mut events = if training::applies_to(register, command) {
        vec![training::wrap(approval)]
    } else {
        vec![approval]
    };

    let operator = Operator {
        cashier,
        approver: Some(granted.approver),
    };
    events.extend(decide_as(register, &operator, command, ctx)?);
    Ok(events)
}

/// Decides a command on the training register.
fn decide_in_training(
    training: &Training,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if training::has_external_effects(command) {
        return Err(Refusal::InTraining);
    }

    let ctx = Context {
        terminal: None,
        in_training: true,
        reservations: Reservations::UNCONTENDED,
        ..*ctx
    };
    let events = decide_on_register(&training.register, operator, command, &ctx)?;
    debug_assert!(
        !events.iter().any(|event| matches!(event, Event::Card(_))),
        "training never uses the card terminal"
    );
    Ok(events.into_iter().map(training::wrap).collect())
}

/// Decides a payment or the resumption of a sale that the store cannot confirm. An authorized employee must
/// accept the risk.
fn decide_at_risk(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::AcceptRisk, ctx)?;
    let by = operator.override_reason(reason)?;

    let reservations = Reservations {
        risked_by: Some(&by),
        ..ctx.reservations
    };
    let events = decide_as(
        register,
        operator,
        command,
        &Context {
            reservations,
            ..*ctx
        },
    )?;

    // Refuse any other command, so that approving a risk cannot be used to approve something else.
    let is_risky = |event: &Event| match event {
        Event::Sale(SaleEvent::Resumed { .. }) => true,
        Event::Cart(CartEvent::LineAdded { line, .. }) => {
            line.receipted_return()
                .is_some_and(|(receipt, ..)| ctx.queries.is_issued_by_clone(receipt))
                || line.unreceipted_return().is_some_and(|it| it.is_over_limit)
        }
        _ => gate::moves_money(event),
    };
    if events.iter().any(is_risky) {
        Ok(events)
    } else {
        Err(Refusal::NothingToPay)
    }
}
