//! Turns a command into events or a refusal, without changing any state.

use std::borrow::Cow;

use catalog::{EmployeeId, Permission};
use model::{
    Approver, CartCommand, CartEvent, CartPhase, CashMovement, Cashier, Command, DrawerCommand,
    Event, ItemCommand, LockReason, Pin, PricingCommand, Refusal, Register, ReturnCommand,
    SaleEvent, SessionCommand, SessionEvent, StockCommand, TenderCommand, Training,
};

use crate::cart::custom_amounts::{self, CustomAmountArgs};
use crate::cart::open::{editable_cart, open_cart, void_empty_sale, with_cart};
use crate::cart::{items, lines, refused_scans, scan, suspend, takeover};
use crate::context::{Decision, finish_decision};
use crate::input::{reject_card_data, reject_invalid_events};
use crate::operations::{counting, customers, day, drawer, stock};
use crate::payment::{accounts, card, methods, prepayments, tender};
use crate::pricing::{kept_prices, limits, reprice, terms};
use crate::reservations::gate;
use crate::reservations::gate::moves_money;
use crate::returns::receipted::ReturnArgs;
use crate::returns::{bottles, receipted, refunds, unreceipted, voids};
use crate::session::employees::{Operator, approval_reason, authenticate};
use crate::session::training::{has_external_effects, wrap};
use crate::session::{employees, lock, training};
use crate::{Context, DecideError, Reservations};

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
) -> Result<Vec<Event>, Refusal> {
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
        }) => decide_with_approval(register, cashier, (employee, pin), (command, reason), ctx),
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

    if let Some(refusal) = card::refuse_while_in_flight(register, command) {
        return Err(refusal);
    }
    if let Some(lane) = takeover::taken_over_by(register, ctx)
        && register.cards.in_flight.is_none()
    {
        return Err(Refusal::TakenOver { lane });
    }

    match (command, &register.training) {
        (Command::Session(SessionCommand::ConfirmDate { day, time }), _) => {
            crate::session::date::confirm_date(operator, day, time, ctx)
        }
        (Command::Session(SessionCommand::AtRisk { command, reason }), _) => {
            decide_at_risk(register, operator, command, reason, ctx)
        }
        (Command::Session(SessionCommand::BeginTraining), _) => {
            training::begin(register, operator, ctx)
        }
        (Command::Session(SessionCommand::EndTraining), _) => {
            training::end(register, operator, ctx)
        }
        (_, Some(training)) => decide_in_training(training, operator, command, ctx),
        (_, None) => decide_on_register(register, operator, command, ctx),
    }
}

/// Decides a command on exactly this register, without redirecting it to the training register. If the open
/// sale's day has ended, or if the command adds items to a sale with outdated prices, the events that bring the
/// sale up to date come first.
pub(crate) fn decide_on_register(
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
    let ctx = &Context {
        reservations: Reservations::with_daily_risk(register, ctx),
        ..*ctx
    };

    let events = dispatch(register, operator, command, ctx)?;
    crate::session::date::check_date_certain(&events, ctx)?;
    let events = crate::cart::free_gifts::append_gift_events(register, events, ctx);
    let events = limits::append_limits_update(register, events, ctx);
    reject_invalid_events(gate::reserve_resources(register, events, ctx)?)
}

pub(crate) fn dispatch(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::Session(SessionCommand::SignOut) => {
            register.require_no_sale()?;
            Ok(vec![Event::Session(SessionEvent::SignedOut {
                at: ctx.now,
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
        Command::Cart(command) => decide_cart_command(register, operator, command, ctx),
        Command::Item(command) => {
            let mut events = decide_item_command(register, operator, command, ctx)?;
            events.extend(refused_scans::clear_sold(register, command));
            Ok(events)
        }
        Command::Pricing(command) => decide_pricing_command(register, operator, command, ctx),
        Command::Tender(command) => decide_tender_command(register, operator, command, ctx),
        Command::Return(command) => decide_return_command(register, operator, command, ctx),
        Command::Drawer(command) => decide_drawer_command(register, operator, command, ctx),
        Command::Line(command) => lines::decide(register, operator, command, ctx),
        Command::Customer(command) => customers::decide(register, operator, command, ctx),
        Command::Stock(StockCommand::Stock {
            code,
            quantity,
            operation,
            lot,
            cost,
        }) => {
            let request = stock::StockArgs {
                code,
                quantity,
                lot: lot.as_deref(),
                cost: cost.as_deref(),
            };
            stock::move_stock(operator, &request, operation, ctx)
        }
        Command::Stock(StockCommand::Transfer { action, lines }) => {
            crate::operations::transfers::decide(register, operator, action, lines.as_deref(), ctx)
        }
    }
}

fn decide_cart_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &CartCommand,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        CartCommand::OpenCart { reference } => {
            register.require_no_sale()?;
            Ok(vec![open_cart(register, reference.as_deref(), None, ctx)])
        }
        CartCommand::VoidCart { reason } => void_cart(register, operator, reason, ctx),
        CartCommand::TakeOver { lane, cart } => {
            takeover::take_over(register, operator, (*lane, *cart), ctx)
        }
        CartCommand::Suspend => suspend::suspend(register, operator, ctx),
        CartCommand::SaveDocument { kind, until } => {
            suspend::save_document(register, operator, *kind, until.as_deref(), ctx)
        }
        CartCommand::Resume { ticket } => suspend::resume(register, operator, ticket, ctx),
    }
}

/// Decides commands that add items or verify the customer's age.
fn decide_item_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &ItemCommand,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        ItemCommand::Scan { code, quantity } => {
            scan::scan_anything(register, operator, code, quantity.as_deref(), ctx)
        }
        ItemCommand::Sell {
            code,
            quantity,
            price,
            serial,
            chosen,
            lot,
        } => {
            let details = items::ScanDetails {
                quantity: quantity.as_deref(),
                price: price.as_deref(),
                serial: serial.as_deref(),
                chosen,
                lot: lot.as_deref(),
            };
            scan::scan(register, code, &details, ctx)
        }
        ItemCommand::RecordRefusedScan { scan } => refused_scans::record(register, scan, ctx),
        ItemCommand::DismissScan { code } => refused_scans::dismiss(register, code.as_deref()),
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
            custom_amounts::sell(register, operator, &args, ctx)
        }
        ItemCommand::ConfirmAge { years } => confirm_age(register, operator.cashier, *years, ctx),
        ItemCommand::ConfirmBirthDate { born } => {
            let years = ctx.now.years_since(born.trim());
            let years = years.ok_or_else(|| Refusal::BadBirthDate {
                born: born.chars().take(40).collect(),
            })?;
            confirm_age(register, operator.cashier, years, ctx)
        }
    }
}

fn decide_tender_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &TenderCommand,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        TenderCommand::TenderCash { amount, expect } => {
            tender::check_sale(register, "cash", *expect, ctx)?;
            tender::tender_cash(register, operator, amount.as_deref(), ctx)
        }
        TenderCommand::Tender {
            with,
            amount,
            expect,
        } => {
            tender::check_sale(register, with.rule_kind(), *expect, ctx)?;
            methods::pay_with(register, operator, with, amount.as_deref(), ctx)
        }
        TenderCommand::PayAccount { amount } => {
            accounts::add_payment(register, amount.as_deref(), ctx)
        }
        TenderCommand::VoidTender { number } => {
            prepayments::check_refund(register, operator, Some(*number), ctx)?;
            card::void(register, operator, *number, ctx).unwrap_or_else(|| {
                let refund = prepayments::refund_event(register, Some(*number), operator.id(), ctx);
                let voided = tender::void(register, *number, ctx)?;
                Ok(refund.into_iter().chain(voided).collect())
            })
        }
        TenderCommand::CancelTender => {
            let cart = register.require_sale()?;
            match cart.phase {
                CartPhase::Paying { .. } => {
                    card::check_no_card_payments(cart)?;
                    prepayments::check_refund(register, operator, None, ctx)?;
                    let refund = prepayments::refund_event(register, None, operator.id(), ctx);
                    let canceled = match &cart.voids {
                        Some(void) => voids::abandon(void, cart.id, ctx),
                        None => Event::Cart(CartEvent::TendersCanceled { cart: cart.id }),
                    };
                    Ok(refund.into_iter().chain([canceled]).collect())
                }
                CartPhase::Selling => Err(Refusal::NotPaying),
            }
        }
        TenderCommand::CancelCard => card::cancel(register, operator, ctx),
        TenderCommand::DeferCard { reason } => card::defer(register, operator, reason, ctx),
    }
}

fn decide_return_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &ReturnCommand,
    ctx: &Context<'_>,
) -> Decision {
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
            receipted::add_returns(register, operator, vec![request], &[], ctx)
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
            receipted::add_returns(register, operator, requests.collect(), serials, ctx)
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
            unreceipted::add_return(register, operator, &request, ctx)
        }
        ReturnCommand::BottleReturn { code, quantity } => {
            bottles::refund_deposit(register, operator, code, quantity.as_deref(), ctx)
        }
        ReturnCommand::OverrideRefundMethod { reason } => {
            refunds::override_method(register, operator, reason, ctx)
        }
        ReturnCommand::VoidReceipt { receipt, reason } => {
            voids::void(register, operator, receipt, reason, ctx)
        }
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
        ) => wrong_pin_events(employee, refusal, ctx),
        _ => Vec::new(),
    }
}

/// Returns the events that record a failed sign-in or approval.
pub fn wrong_pin_events(employee: &EmployeeId, refusal: &Refusal, ctx: &Context<'_>) -> Vec<Event> {
    match refusal {
        Refusal::WrongPin => vec![Event::Session(SessionEvent::SignInFailed {
            employee: employees::attempt_counter_id(employee, ctx),
            at: ctx.now,
        })],
        _ => Vec::new(),
    }
}

/// Decides commands that affect a sale's price without changing its lines.
fn decide_pricing_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &PricingCommand,
    ctx: &Context<'_>,
) -> Decision {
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
            terms::apply_discount(register, operator, &request, ctx)
        }
        PricingCommand::VoidDiscount { number } => terms::void_discount(register, *number),
        PricingCommand::Coupon { code } => scan::coupon(register, code, ctx),
        PricingCommand::VoidCoupon { number } => terms::remove_coupon(register, *number),
        PricingCommand::Quote { tender } => terms::quote(register, tender.as_deref(), ctx),
        PricingCommand::Reprice => reprice::reprice(register, ctx),
    }
}

fn decide_drawer_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &DrawerCommand,
    ctx: &Context<'_>,
) -> Decision {
    let move_cash = |movement, amount: &str, reason: &str| {
        drawer::move_cash(register, operator, movement, amount, reason, ctx)
    };
    match command {
        DrawerCommand::OpenDay { day } => day::open_day(register, operator, day.as_deref(), ctx),
        DrawerCommand::CloseDay => day::close_day(register, operator, ctx),
        DrawerCommand::CloseStore { day } => {
            day::close_store(register, operator, day.as_deref(), ctx)
        }
        DrawerCommand::OpenDrawer { float } => drawer::open_drawer(register, operator, float, ctx),
        DrawerCommand::AssignDrawer { employee } => {
            drawer::assign(register, operator, employee, ctx)
        }
        DrawerCommand::NoSale { reason } => drawer::no_sale(register, operator, reason, ctx),
        DrawerCommand::CashDrop { amount, kind } => {
            drawer::drop_to_safe(register, operator, amount, kind.as_deref(), ctx)
        }
        DrawerCommand::PayIn { amount, reason } => move_cash(CashMovement::PayIn, amount, reason),
        DrawerCommand::PayOut { amount, reason } => move_cash(CashMovement::PayOut, amount, reason),
        DrawerCommand::CountDrawer { counted, stays } => {
            counting::count_drawer(register, operator, counted, stays.as_deref(), ctx)
        }
        DrawerCommand::ReportZ => drawer::report_z(register, operator, ctx),
    }
}

fn void_cart(
    register: &Register,
    operator: &Operator<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = editable_cart(register)?;
    operator.require(Permission::VoidSale, ctx)?;
    Ok(vec![Event::Sale(SaleEvent::CartVoided {
        cart: cart.id,
        reason: employees::require_reason(reason)?,
        at: ctx.now,
    })])
}

fn confirm_age(register: &Register, cashier: &Cashier, years: u8, ctx: &Context<'_>) -> Decision {
    let by = cashier.employee.clone();
    with_cart(register, ctx, |cart| {
        Event::Cart(CartEvent::AgeConfirmed { cart, years, by })
    })
}

/// An approval for one command.
pub(crate) struct CommandApproval {
    pub approver: Approver,
    /// The lane where the approval was given, if it was remote.
    pub lane: Option<u32>,
    pub reason: String,
}

/// Decides a command that someone approves on this lane.
pub(crate) fn decide_with_approval(
    register: &Register,
    cashier: &Cashier,
    (employee, pin): (&EmployeeId, &Pin),
    (command, reason): (&Command, &str),
    ctx: &Context<'_>,
) -> Decision {
    let approver = authenticate(register, employee, pin, ctx)?;
    let granted = CommandApproval {
        approver,
        lane: None,
        reason: approval_reason(command, reason, ctx)?,
    };
    execute_approved(register, cashier, granted, command, ctx)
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
pub(crate) fn decide_in_training(
    training: &Training,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if has_external_effects(command) {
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
    Ok(events.into_iter().map(wrap).collect())
}

/// Decides a payment or the resumption of a sale that the store cannot confirm. An authorized employee must
/// accept the risk.
pub(crate) fn decide_at_risk(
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
            (line.receipted_return())
                .is_some_and(|(receipt, ..)| ctx.queries.is_issued_by_clone(receipt))
                || line.unreceipted_return().is_some_and(|it| it.is_over_limit)
        }
        _ => moves_money(event),
    };
    if events.iter().any(is_risky) {
        Ok(events)
    } else {
        Err(Refusal::NothingToPay)
    }
}
