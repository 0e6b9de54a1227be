//! Turns a command into events or a refusal, without changing any state.

use catalog::{Employee, Permission, Reference};
use money::{Money, Quantity, Unit};
use promotions::CompiledBook;

use crate::needs::finish_decision;
use crate::people::Operator;
use crate::returns::ReturnArgs;
use crate::{
    Cart, CartId, CartPhase, CashMovement, Cashier, Command, DecideError, Event, LaneId, Line,
    LocalTime, Lookups, Pin, PostVoid, Reason, Refusal, Register, Reservations, SaleSite, StoreId,
    StoreQueries, accounts, card, counting, customers, drawer, empties, limits, lines, people,
    receipt_code, refunds, requote, returns, rights, scan, stock, suspend, take_over, tender,
    terms, training, unreceipted, voids,
};

/// All inputs to a decision other than the register and the command.
pub struct Context<'a> {
    pub reference: &'a dyn Reference,
    /// The promotions pinned by the open cart, or the latest ones if no cart is open.
    pub book: &'a CompiledBook,
    /// The latest promotions.
    pub latest_book: &'a CompiledBook,
    /// Whether the register is in training mode. Refunds may then use any tender, because no real money
    /// moves.
    pub in_training: bool,
    pub now: LocalTime,
    pub store: StoreId,
    pub lane: LaneId,
    /// The lane's number within its store. Numbers are never reused.
    pub lane_number: u32,
    pub lane_name: &'a str,
    pub queries: &'a dyn StoreQueries,
    /// The data fetched for this command. `None` if fetching is not possible, in which case the decision uses
    /// local data only.
    pub lookups: Option<&'a Lookups>,
    pub reservations: Reservations<'a>,
    /// The name of this lane's card terminal, if it has one.
    pub terminal: Option<&'a str>,
    /// Hashes a string with a key private to this process, which makes the result unpredictable.
    pub keyed_hash: &'a dyn Fn(&str) -> u64,
    /// Verifies a PIN against an employee's PIN hash.
    pub pin_matches: &'a dyn Fn(&Employee, &Pin) -> bool,
}

/// The maximum length of a stored reason or reference, in bytes.
const TEXT_BYTES_MAX: usize = 200;

/// The maximum for a line's price and, separately, its deposit, in minor units. This keeps cart totals from
/// overflowing.
const LINE_MINOR_MAX: i128 = 1_000_000_000_000;

pub(crate) type Decision = Result<Vec<Event>, Refusal>;

/// Decides a command. On success, returns a nonempty list of events to journal in order.
pub fn decide(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Vec<Event>, DecideError> {
    let decision = authenticate_and_decide(register, command, ctx);
    finish_decision(reject_card_data(command, decision), ctx)
}

/// Refuses input that contains card data. All free text passes through here. An existing refusal takes
/// precedence unless it would echo the card data.
pub(crate) fn reject_card_data<T>(
    input: &impl serde::Serialize,
    decision: Result<T, Refusal>,
) -> Result<T, Refusal> {
    if !catalog::any_card_data(input) {
        return decision;
    }
    match decision {
        Err(refusal) if !catalog::any_card_data(&refusal) => Err(refusal),
        _ => Err(Refusal::CardData),
    }
}

fn authenticate_and_decide(register: &Register, command: &Command, ctx: &Context<'_>) -> Decision {
    if let Command::SignIn { employee, pin } = command {
        return sign_in(register, employee, pin, ctx);
    }
    let cashier = match command {
        Command::SignOut => register.cashier.as_ref(),
        _ => people::active_cashier(register, ctx),
    };
    let cashier = cashier.ok_or(Refusal::NotSignedIn)?;
    if let Command::Approved {
        employee,
        pin,
        command,
        reason,
    } = command
    {
        return people::decide_with_approval(
            register,
            cashier,
            (employee, pin),
            (command, reason),
            ctx,
        );
    }
    let operator = Operator {
        cashier,
        approver: None,
    };
    decide_as(register, &operator, command, ctx)
}

/// Decides a command on behalf of an operator who is already authenticated.
pub(crate) fn decide_as(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if let Some(refusal) = card::refuse_while_in_flight(register, command) {
        return Err(refusal);
    }
    if let Some(lane) = take_over::taken_over_by(register, ctx)
        && register.cards.in_flight.is_none()
    {
        return Err(Refusal::TakenOver { lane });
    }
    match (command, &register.training) {
        (Command::ConfirmDate { day, time }, _) => crate::date::confirm(operator, day, time, ctx),
        (Command::AtRisk { command, reason }, _) => {
            rights::at_risk(register, operator, command, reason, ctx)
        }
        (Command::BeginTraining, _) => training::begin(register, operator, ctx),
        (Command::EndTraining, _) => training::end(register, operator, ctx),
        (_, Some(training)) => training::decide(training, operator, command, ctx),
        (_, None) => decide_on_register(register, operator, command, ctx),
    }
}

/// Decides a command on exactly this register, without redirecting it to the training register.
pub(crate) fn decide_on_register(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let ctx = &Context {
        reservations: Reservations::today(register, ctx),
        ..*ctx
    };
    let events = dispatch(register, operator, command, ctx)?;
    crate::date::check(&events, ctx)?;
    let events = crate::free_gifts::with_gifts(register, events, ctx);
    rights::gate(register, limits::with_limits(register, events, ctx), ctx)
}

fn dispatch(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::SignIn { .. } | Command::Approved { .. } => Err(Refusal::NotApprovable),
        Command::SignOut => match register.cart {
            Some(_) => Err(Refusal::SaleOpen),
            None => Ok(vec![Event::SignedOut { at: ctx.now }]),
        },
        Command::OpenCart { reference } => match register.cart {
            Some(_) => Err(Refusal::SaleOpen),
            None => Ok(vec![open_cart(register, reference.as_deref(), None, ctx)]),
        },
        Command::Scan { .. }
        | Command::Sell { .. }
        | Command::ConfirmAge { .. }
        | Command::ConfirmBirthDate { .. } => decide_item_command(register, operator, command, ctx),
        Command::SetCustomer { .. }
        | Command::UnsetCustomer
        | Command::CreateCustomer { .. }
        | Command::EditCustomer { .. }
        | Command::MergeCustomers { .. }
        | Command::EraseCustomer { .. } => customers::decide(register, operator, command, ctx),
        Command::SetQuantity { .. }
        | Command::VoidLine { .. }
        | Command::OverridePrice { .. }
        | Command::OverrideTax { .. }
        | Command::Note { .. } => lines::decide(register, operator, command, ctx),
        Command::TenderCash { .. }
        | Command::Tender { .. }
        | Command::PayAccount { .. }
        | Command::VoidTender { .. }
        | Command::CancelTender
        | Command::CancelCard
        | Command::DeferCard { .. } => decide_tender_command(register, operator, command, ctx),
        Command::Return { .. }
        | Command::ReturnUnreceipted { .. }
        | Command::BottleReturn { .. }
        | Command::OverrideRefundMethod { .. }
        | Command::VoidReceipt { .. } => decide_return_command(register, operator, command, ctx),
        Command::VoidCart { reason } => void_cart(register, operator, reason, ctx),
        Command::TakeOver { lane, cart } => {
            take_over::take_over(register, operator, (*lane, *cart), ctx)
        }
        Command::Suspend => suspend::suspend(register, operator, ctx),
        Command::SaveDocument { kind, until } => {
            suspend::save_document(register, operator, *kind, until.as_ref(), ctx)
        }
        Command::Resume { ticket } => suspend::resume(register, operator, ticket, ctx),
        Command::Discount { .. }
        | Command::VoidDiscount { .. }
        | Command::Coupon { .. }
        | Command::VoidCoupon { .. }
        | Command::Quote { .. }
        | Command::Reprice => decide_pricing_command(register, operator, command, ctx),
        _ => decide_drawer_command(register, operator, command, ctx),
    }
}

/// Decides commands that add items or verify the customer's age.
fn decide_item_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::Scan { code, quantity }
            if quantity.is_none() && suspend::is_ticket(code.trim()) =>
        {
            suspend::resume_scanned(register, operator, code, ctx)
        }
        Command::Scan { code, quantity } => {
            let details = scan::ScanDetails {
                quantity: quantity.as_deref(),
                ..scan::ScanDetails::default()
            };
            let scanned = match scan::scan(register, code, &details, ctx) {
                Err(unknown @ (Refusal::UnknownCode { .. } | Refusal::BadCode { .. }))
                    if quantity.is_none() =>
                {
                    customers::set_by_card(register, code, ctx).unwrap_or(Err(unknown))
                }
                decision => decision,
            };
            scanned.map_err(|refusal| receipt_code::refine_refusal(refusal, code, ctx))
        }
        Command::Sell {
            code,
            quantity,
            price,
            serial,
            chosen,
            lot,
        } => {
            let details = scan::ScanDetails {
                quantity: quantity.as_deref(),
                price: price.as_deref(),
                serial: serial.as_deref(),
                chosen,
                lot: lot.as_deref(),
            };
            scan::scan(register, code, &details, ctx)
        }
        Command::ConfirmAge { years } => confirm_age(register, operator.cashier, *years, ctx),
        Command::ConfirmBirthDate { born } => {
            let years = ctx.now.years_since(born.trim());
            let years = years.ok_or_else(|| Refusal::BadBirthDate {
                born: born.chars().take(40).collect(),
            })?;
            confirm_age(register, operator.cashier, years, ctx)
        }
        _ => unreachable!("`dispatch` handles every other command"),
    }
}

/// Decides payment commands.
fn decide_tender_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::TenderCash { amount } => tender::cash(register, operator, amount.as_deref(), ctx),
        Command::Tender { with, amount } => {
            tender::pay_with(register, operator, with, amount.as_deref(), ctx)
        }
        Command::PayAccount { amount } => accounts::add_payment(register, amount.as_deref(), ctx),
        Command::VoidTender { number } => match card::void(register, operator, *number, ctx) {
            Some(decision) => decision,
            None => tender::void(register, *number, ctx),
        },
        Command::CancelTender => {
            let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
            match cart.phase {
                CartPhase::Paying { .. } => {
                    card::check_no_card_payments(cart)?;
                    Ok(vec![match &cart.voids {
                        Some(voids) => voids.abandon(cart.id, ctx),
                        None => Event::TendersCanceled { cart: cart.id },
                    }])
                }
                CartPhase::Selling => Err(Refusal::NotPaying),
            }
        }
        Command::CancelCard => card::cancel(register, operator, ctx),
        Command::DeferCard { reason } => card::defer(register, operator, reason, ctx),
        _ => unreachable!("`dispatch` handles every other command"),
    }
}

/// Decides return and void commands.
fn decide_return_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::Return {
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
            returns::add_return(register, operator, &request, ctx)
        }
        Command::ReturnUnreceipted {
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
                details: scan::ScanDetails {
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
        Command::BottleReturn { code, quantity } => {
            empties::refund_deposit(register, operator, code, quantity.as_deref(), ctx)
        }
        Command::OverrideRefundMethod { reason } => {
            refunds::override_method(register, operator, reason, ctx)
        }
        Command::VoidReceipt { receipt, reason } => {
            voids::void(register, operator, receipt, reason, ctx)
        }
        _ => unreachable!("`dispatch` handles every other command"),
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
        _ if matches!(refusal, Refusal::TakenOver { .. }) => take_over::surrender(register, ctx),
        // The signed-in employee no longer works at the store. See `people::active_cashier`.
        _ if *refusal == Refusal::NotSignedIn && register.cashier.is_some() => {
            vec![Event::SignedOut { at: ctx.now }]
        }
        Command::SignIn { employee, .. } | Command::Approved { employee, .. } => {
            wrong_pin_events(employee, refusal, ctx)
        }
        _ => Vec::new(),
    }
}

/// Returns the events that record a failed sign-in or approval.
pub fn wrong_pin_events(
    employee: &catalog::EmployeeId,
    refusal: &Refusal,
    ctx: &Context<'_>,
) -> Vec<Event> {
    match refusal {
        Refusal::WrongPin => vec![Event::SignInFailed {
            employee: people::attempt_counter_id(employee, ctx),
            at: ctx.now,
        }],
        _ => Vec::new(),
    }
}

/// Decides commands that affect a sale's price without changing its lines.
fn decide_pricing_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::Discount {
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
        Command::VoidDiscount { number } => terms::void_discount(register, *number),
        Command::Coupon { code } => scan::coupon(register, code, ctx),
        Command::VoidCoupon { number } => terms::remove_coupon(register, *number),
        Command::Quote { tender } => terms::quote(register, tender.as_deref(), ctx),
        Command::Reprice => requote::reprice(register, ctx),
        _ => unreachable!("`dispatch` handles every other command"),
    }
}

/// Decides drawer, business day and stock commands.
fn decide_drawer_command(
    register: &Register,
    operator: &Operator<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let move_cash = |movement, amount: &str, reason: &str| {
        drawer::move_cash(register, operator, movement, amount, reason, ctx)
    };
    match command {
        Command::OpenDay { day } => drawer::open_day(register, operator, day.as_ref(), ctx),
        Command::CloseDay => drawer::close_day(register, operator, ctx),
        Command::CloseStore { day } => drawer::close_store(register, operator, day.as_ref(), ctx),
        Command::OpenDrawer { float } => drawer::open_drawer(register, operator, float, ctx),
        Command::AssignDrawer { employee } => drawer::assign(register, operator, employee, ctx),
        Command::NoSale { reason } => drawer::no_sale(register, operator, reason, ctx),
        Command::CashDrop { amount, kind } => {
            drawer::drop_to_safe(register, operator, amount, kind.as_deref(), ctx)
        }
        Command::PayIn { amount, reason } => move_cash(CashMovement::PayIn, amount, reason),
        Command::PayOut { amount, reason } => move_cash(CashMovement::PayOut, amount, reason),
        Command::CountDrawer { counted } => counting::count(register, operator, counted, ctx),
        Command::ReportZ => drawer::report_z(register, operator, ctx),
        Command::Stock {
            code,
            quantity,
            operation,
            lot,
        } => {
            let request = stock::StockArgs {
                code,
                quantity,
                lot: lot.as_deref(),
            };
            stock::move_stock(operator, &request, operation, ctx)
        }
        _ => unreachable!("`dispatch` handles every other command"),
    }
}

fn void_cart(
    register: &Register,
    operator: &Operator<'_>,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    if let Some(refusal) = refuse_if_paying(cart) {
        return Err(refusal);
    }
    operator.require(Permission::VoidSale, ctx)?;
    Ok(vec![Event::CartVoided {
        cart: cart.id,
        reason: people::require_reason(reason)?,
        at: ctx.now,
    }])
}

fn sign_in(
    register: &Register,
    employee: &catalog::EmployeeId,
    pin: &Pin,
    ctx: &Context<'_>,
) -> Decision {
    if let Some(cashier) = &register.cashier {
        return Err(Refusal::AlreadySignedIn {
            name: cashier.name.clone(),
        });
    }
    let found = people::authenticate(register, employee, pin, ctx)?;
    Ok(vec![Event::SignedIn {
        employee: found.employee,
        name: found.name,
        role: found.role,
        at: ctx.now,
    }])
}

/// Returns the event that opens a cart, either for a sale or for voiding a receipt.
pub(crate) fn open_cart(
    register: &Register,
    reference: Option<&str>,
    voids: Option<Box<PostVoid>>,
    ctx: &Context<'_>,
) -> Event {
    Event::CartOpened {
        cart: CartId {
            lane: ctx.lane,
            number: register.carts + 1,
        },
        book: ctx.reference.version(),
        day: drawer::day(register, ctx),
        at: ctx.now,
        reference: reference.map(truncate_text),
        place: SaleSite::of(&ctx.reference.settings(), ctx.lane_number),
        voids,
    }
}

/// Builds an event for the open cart, opening a cart first if necessary.
pub(crate) fn with_cart(
    register: &Register,
    ctx: &Context<'_>,
    event: impl FnOnce(CartId) -> Event,
) -> Decision {
    with_cart_all(register, ctx, |cart| vec![event(cart)])
}

/// Like [`with_cart`], but builds several events.
pub(crate) fn with_cart_all(
    register: &Register,
    ctx: &Context<'_>,
    events: impl FnOnce(CartId) -> Vec<Event>,
) -> Decision {
    match &register.cart {
        Some(cart) => match refuse_if_paying(cart) {
            Some(refusal) => Err(refusal),
            None => Ok(events(cart.id)),
        },
        None => {
            let opened = open_cart(register, None, None, ctx);
            let events = events(CartId {
                lane: ctx.lane,
                number: register.carts + 1,
            });
            Ok([opened].into_iter().chain(events).collect())
        }
    }
}

fn confirm_age(register: &Register, cashier: &Cashier, years: u8, ctx: &Context<'_>) -> Decision {
    let by = cashier.employee.clone();
    with_cart(register, ctx, |cart| Event::AgeConfirmed {
        cart,
        years,
        by,
    })
}

pub(crate) fn editable_cart(register: &Register) -> Result<&Cart, Refusal> {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    match refuse_if_paying(cart) {
        Some(refusal) => Err(refusal),
        None => Ok(cart),
    }
}

pub(crate) fn refuse_if_paying(cart: &Cart) -> Option<Refusal> {
    match cart.phase {
        CartPhase::Selling => None,
        CartPhase::Paying { due, .. } => Some(Refusal::Paying {
            paid: cart.paid().unwrap_or(Money::zero(due.currency())),
            due,
        }),
    }
}

pub(crate) fn find_line(cart: &Cart, line: u32) -> Result<&Line, Refusal> {
    cart.line(line).ok_or(Refusal::NoSuchLine { line })
}

pub(crate) fn parse_quantity(text: &str, unit: Unit) -> Result<Quantity, Refusal> {
    Quantity::parse_with_unit(text, unit).map_err(Refusal::quantity)
}

/// Checks that a line's cost is small enough for cart totals not to overflow.
pub(crate) fn check_line_cost(
    quantity: Quantity,
    unit_price: Money,
    deposit: Option<Money>,
) -> Result<(), Reason> {
    let deposit = deposit.map_or(0, Money::minor);
    let larger = i128::from(unit_price.minor().abs().max(deposit.abs()));
    if larger * i128::from(quantity.milli()) / 1000 > LINE_MINOR_MAX {
        return Err(Reason::LineTooExpensive {
            quantity,
            price: unit_price,
        });
    }
    Ok(())
}

/// Parses a non-negative amount in the same currency as `like`.
pub(crate) fn parse_amount(text: &str, like: Money) -> Result<Money, Refusal> {
    let amount = Money::parse(text, like.currency()).map_err(Refusal::amount)?;
    if amount.is_negative() {
        return Err(Refusal::amount(Reason::Negative(amount)));
    }
    Ok(amount)
}

pub(crate) fn truncate_text(text: &str) -> String {
    let mut end = text.len().min(TEXT_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text[..end].to_owned()
}
