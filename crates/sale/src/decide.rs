//! Turns a command into events or a refusal. Changes nothing itself.

use catalog::{Employee, Permission, Reference};
use money::{Money, Quantity, Unit};
use promotions::CompiledBook;

use crate::needs::settled;
use crate::people::Who;
use crate::returns::Asked;
use crate::{
    Cart, CartId, CartPhase, CashMovement, Cashier, Command, Event, LaneId, Line, LocalTime,
    Lookups, Pin, PostVoid, Reason, Refusal, Register, Rights, SoldAt, StoreId, StoreQueries,
    Undecided, accounts, card, counting, customers, drawer, empties, limits, lines, people,
    receipt_code, refunds, requote, returns, rights, scan, stock, suspend, take_over, tender,
    terms, training, unreceipted, voids,
};

/// Everything that a decision can look at besides the register.
pub struct Context<'a> {
    pub reference: &'a dyn Reference,
    /// The promotions that the open cart pinned; the newest ones while no cart is open.
    pub book: &'a CompiledBook,
    /// The newest promotions.
    pub newest: &'a CompiledBook,
    /// Whether the register is in training: refunds may then use any tender, because nothing was really paid.
    pub in_training: bool,
    pub now: LocalTime,
    pub store: StoreId,
    pub lane: LaneId,
    /// The lane's number in its store, never used again for another lane.
    pub lane_number: u32,
    pub lane_name: &'a str,
    pub queries: &'a dyn StoreQueries,
    /// What was fetched for this command; `None` where nothing can be, and the decision has to do with what is known.
    pub lookups: Option<&'a Lookups>,
    pub rights: Rights<'a>,
    /// The name of this lane's card terminal, if it has one.
    pub terminal: Option<&'a str>,
    /// Hashes a text with a key that only this process knows, so nobody else can predict the result.
    pub keyed_hash: &'a dyn Fn(&str) -> u64,
    /// Proves a PIN against an employee's hash.
    pub pin_matches: &'a dyn Fn(&Employee, &Pin) -> bool,
}

/// The longest reason or reference kept, in bytes.
const TEXT_BYTES_MAX: usize = 200;

/// The highest price of a line without its deposit, and the highest deposit, in minor units, so that the sums
/// of a cart cannot overflow.
const LINE_MINOR_MAX: i128 = 1_000_000_000_000;

pub(crate) type Decision = Result<Vec<Event>, Refusal>;

/// Decides on a command. `Ok` holds the events to journal, in order; they are never empty.
pub fn decide(
    register: &Register,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<Vec<Event>, Undecided> {
    let decision = decide_at_work(register, command, ctx);
    settled(without_card_data(command, decision), ctx)
}

/// The gate that all free text passes. Another refusal stands, unless it would repeat the card data.
pub(crate) fn without_card_data<T>(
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

fn decide_at_work(register: &Register, command: &Command, ctx: &Context<'_>) -> Decision {
    if let Command::SignIn { employee, pin } = command {
        return sign_in(register, employee, pin, ctx);
    }
    let cashier = match command {
        Command::SignOut => register.cashier.as_ref(),
        _ => people::at_work(register, ctx),
    };
    let cashier = cashier.ok_or(Refusal::NotSignedIn)?;
    if let Command::Approved {
        employee,
        pin,
        command,
        reason,
    } = command
    {
        return people::approved(register, cashier, (employee, pin), (command, reason), ctx);
    }
    let who = Who {
        cashier,
        approver: None,
    };
    decide_as(register, &who, command, ctx)
}

/// Decides on a command that needs no PIN of its own.
pub(crate) fn decide_as(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    if let Some(refusal) = card::waits(register, command) {
        return Err(refusal);
    }
    if let Some(lane) = take_over::taken_by(register, ctx)
        && register.cards.open.is_none()
    {
        return Err(Refusal::TakenOver { lane });
    }
    match (command, &register.training) {
        (Command::ConfirmDate { day, time }, _) => crate::date::confirm(who, day, time, ctx),
        (Command::AtRisk { command, reason }, _) => {
            rights::at_risk(register, who, command, reason, ctx)
        }
        (Command::BeginTraining, _) => training::begin(register, who, ctx),
        (Command::EndTraining, _) => training::end(register, who, ctx),
        (_, Some(training)) => training::decide(training, who, command, ctx),
        (_, None) => decide_here(register, who, command, ctx),
    }
}

/// Decides on this register and no other.
pub(crate) fn decide_here(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let ctx = &Context {
        rights: Rights::today(register, ctx),
        ..*ctx
    };
    let events = decided(register, who, command, ctx)?;
    crate::date::check(&events, ctx)?;
    let events = crate::free_gifts::with_gifts(register, events, ctx);
    rights::gate(register, limits::with_limits(register, events, ctx), ctx)
}

fn decided(register: &Register, who: &Who<'_>, command: &Command, ctx: &Context<'_>) -> Decision {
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
        | Command::ConfirmBirth { .. } => decide_on_goods(register, who, command, ctx),
        Command::SetCustomer { .. }
        | Command::UnsetCustomer
        | Command::CreateCustomer { .. }
        | Command::EditCustomer { .. }
        | Command::MergeCustomers { .. }
        | Command::EraseCustomer { .. } => customers::decide(register, who, command, ctx),
        Command::SetQuantity { .. }
        | Command::VoidLine { .. }
        | Command::OverridePrice { .. }
        | Command::OverrideTax { .. }
        | Command::Note { .. } => lines::decide(register, who, command, ctx),
        Command::TenderCash { .. }
        | Command::Tender { .. }
        | Command::PayAccount { .. }
        | Command::VoidTender { .. }
        | Command::CancelTender
        | Command::CancelCard
        | Command::LeaveCard { .. } => decide_on_tenders(register, who, command, ctx),
        Command::Return { .. }
        | Command::ReturnUnreceipted { .. }
        | Command::ReturnEmpties { .. }
        | Command::RefundOtherwise { .. }
        | Command::VoidReceipt { .. } => decide_on_returns(register, who, command, ctx),
        Command::VoidCart { reason } => void_cart(register, who, reason, ctx),
        Command::TakeOver { lane, cart } => {
            take_over::take_over(register, who, (*lane, *cart), ctx)
        }
        Command::Suspend => suspend::suspend(register, who, ctx),
        Command::Keep { kind, until } => suspend::keep(register, who, *kind, until.as_ref(), ctx),
        Command::Resume { slip } => suspend::resume(register, who, slip, ctx),
        Command::Discount { .. }
        | Command::VoidDiscount { .. }
        | Command::Coupon { .. }
        | Command::VoidCoupon { .. }
        | Command::Quote { .. }
        | Command::Requote => decide_on_terms(register, who, command, ctx),
        _ => decide_on_drawer(register, who, command, ctx),
    }
}

/// Decides on goods that are sold, and on whether the customer may buy them.
fn decide_on_goods(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::Scan { code, quantity } if quantity.is_none() && suspend::is_slip(code.trim()) => {
            suspend::scanned(register, who, code, ctx)
        }
        Command::Scan { code, quantity } => {
            let given = scan::ScanDetails {
                quantity: quantity.as_deref(),
                ..scan::ScanDetails::default()
            };
            let scanned = match scan::scan(register, code, &given, ctx) {
                Err(unknown @ (Refusal::UnknownCode { .. } | Refusal::BadCode { .. }))
                    if quantity.is_none() =>
                {
                    customers::by_card(register, code, ctx).unwrap_or(Err(unknown))
                }
                decision => decision,
            };
            scanned.map_err(|refusal| receipt_code::instead(refusal, code, ctx))
        }
        Command::Sell {
            code,
            quantity,
            price,
            serial,
            chosen,
            lot,
        } => {
            let given = scan::ScanDetails {
                quantity: quantity.as_deref(),
                price: price.as_deref(),
                serial: serial.as_deref(),
                chosen,
                lot: lot.as_deref(),
            };
            scan::scan(register, code, &given, ctx)
        }
        Command::ConfirmAge { years } => confirm_age(register, who.cashier, *years, ctx),
        Command::ConfirmBirth { born } => {
            let years = ctx.now.years_since(born.trim());
            let years = years.ok_or_else(|| Refusal::BadBirth {
                born: born.chars().take(40).collect(),
            })?;
            confirm_age(register, who.cashier, years, ctx)
        }
        _ => unreachable!("`decided` takes every other command"),
    }
}

/// Decides on what pays the open sale.
fn decide_on_tenders(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::TenderCash { amount } => tender::cash(register, who, amount.as_deref(), ctx),
        Command::Tender { with, amount } => {
            tender::pay_with(register, who, with, amount.as_deref(), ctx)
        }
        Command::PayAccount { amount } => accounts::pay_off(register, amount.as_deref(), ctx),
        Command::VoidTender { number } => match card::void(register, who, *number, ctx) {
            Some(decision) => decision,
            None => tender::void(register, *number, ctx),
        },
        Command::CancelTender => {
            let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
            match cart.phase {
                CartPhase::Paying { .. } => {
                    card::none_paid(cart)?;
                    Ok(vec![match &cart.voids {
                        Some(voids) => voids.given_up(cart.id, ctx),
                        None => Event::TendersReturned { cart: cart.id },
                    }])
                }
                CartPhase::Selling => Err(Refusal::NotPaying),
            }
        }
        Command::CancelCard => card::cancel(register, who, ctx),
        Command::LeaveCard { reason } => card::leave(register, who, reason, ctx),
        _ => unreachable!("`decided` takes every other command"),
    }
}

/// Decides on what comes back.
fn decide_on_returns(
    register: &Register,
    who: &Who<'_>,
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
            let asked = Asked {
                serial: serial.as_deref(),
                receipt,
                line: *line,
                quantity: quantity.as_deref(),
                reason,
                restock: *restock,
            };
            returns::take_back(register, who, &asked, ctx)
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
            let asked = unreceipted::Asked {
                code,
                given: scan::ScanDetails {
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
            unreceipted::take_back(register, who, &asked, ctx)
        }
        Command::ReturnEmpties { code, quantity } => {
            empties::take_back(register, who, code, quantity.as_deref(), ctx)
        }
        Command::RefundOtherwise { reason } => refunds::otherwise(register, who, reason, ctx),
        Command::VoidReceipt { receipt, reason } => {
            voids::void(register, who, receipt, reason, ctx)
        }
        _ => unreachable!("`decided` takes every other command"),
    }
}

/// Events that a refused command still leaves in the journal.
pub fn events_of_refusal(
    register: &Register,
    command: &Command,
    refusal: &Refusal,
    ctx: &Context<'_>,
) -> Vec<Event> {
    match command {
        _ if matches!(refusal, Refusal::TakenOver { .. }) => take_over::surrender(register, ctx),
        // The person who is signed in has left the store, see `people::at_work`.
        _ if *refusal == Refusal::NotSignedIn && register.cashier.is_some() => {
            vec![Event::SignedOut { at: ctx.now }]
        }
        Command::SignIn { employee, .. } | Command::Approved { employee, .. } => {
            events_of_wrong_pin(employee, refusal, ctx)
        }
        _ => Vec::new(),
    }
}

/// The events of a failed sign-in or approval.
pub fn events_of_wrong_pin(
    employee: &catalog::EmployeeId,
    refusal: &Refusal,
    ctx: &Context<'_>,
) -> Vec<Event> {
    match refusal {
        Refusal::WrongPin => vec![Event::SignInFailed {
            employee: people::counted_as(employee, ctx),
            at: ctx.now,
        }],
        _ => Vec::new(),
    }
}

/// Decides on commands that affect a sale's price other than its lines.
fn decide_on_terms(
    register: &Register,
    who: &Who<'_>,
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
            let asked = terms::AskedDiscount {
                line: *line,
                percent: percent.as_deref(),
                amount: amount.as_deref(),
                reason,
            };
            terms::give_discount(register, who, &asked, ctx)
        }
        Command::VoidDiscount { number } => terms::void_discount(register, *number),
        Command::Coupon { code } => scan::coupon(register, code, ctx),
        Command::VoidCoupon { number } => terms::return_coupon(register, *number),
        Command::Quote { tender } => terms::quote(register, tender.as_deref(), ctx),
        Command::Requote => requote::requote(register, ctx),
        _ => unreachable!("`decided` takes every other command"),
    }
}

/// Decides on commands that are not about a sale.
fn decide_on_drawer(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    let move_cash = |movement, amount: &str, reason: &str| {
        drawer::move_cash(register, who, movement, amount, reason, ctx)
    };
    match command {
        Command::OpenDay { day } => drawer::open_day(register, who, day.as_ref(), ctx),
        Command::CloseDay => drawer::close_day(register, who, ctx),
        Command::CloseStore { day } => drawer::close_store(register, who, day.as_ref(), ctx),
        Command::OpenDrawer { float } => drawer::open_drawer(register, who, float, ctx),
        Command::AssignDrawer { employee } => drawer::assign(register, who, employee, ctx),
        Command::NoSale { reason } => drawer::no_sale(register, who, reason, ctx),
        Command::Drop { amount, of } => drawer::drop_of(register, who, amount, of.as_deref(), ctx),
        Command::PayIn { amount, reason } => move_cash(CashMovement::PayIn, amount, reason),
        Command::PayOut { amount, reason } => move_cash(CashMovement::PayOut, amount, reason),
        Command::CountDrawer { counted } => counting::count(register, who, counted, ctx),
        Command::ReportZ => drawer::report_z(register, who, ctx),
        Command::Stock {
            code,
            quantity,
            work,
            lot,
        } => {
            let asked = stock::Asked {
                code,
                quantity,
                lot: lot.as_deref(),
            };
            stock::move_stock(who, &asked, work, ctx)
        }
        _ => unreachable!("`decided` takes every other command"),
    }
}

fn void_cart(register: &Register, who: &Who<'_>, reason: &str, ctx: &Context<'_>) -> Decision {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    if let Some(refusal) = paying(cart) {
        return Err(refusal);
    }
    who.may(Permission::VoidSale, ctx)?;
    Ok(vec![Event::CartVoided {
        cart: cart.id,
        reason: people::reasoned(reason)?,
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
    let found = people::proved(register, employee, pin, ctx)?;
    Ok(vec![Event::SignedIn {
        employee: found.employee,
        name: found.name,
        role: found.role,
        at: ctx.now,
    }])
}

/// Opens a sale, or the void of a receipt.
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
        reference: reference.map(bounded),
        place: SoldAt::of(&ctx.reference.settings(), ctx.lane_number),
        voids,
    }
}

/// The event for the open cart, after opening one if necessary.
pub(crate) fn with_cart(
    register: &Register,
    ctx: &Context<'_>,
    event: impl FnOnce(CartId) -> Event,
) -> Decision {
    with_cart_all(register, ctx, |cart| vec![event(cart)])
}

/// The same for several events.
pub(crate) fn with_cart_all(
    register: &Register,
    ctx: &Context<'_>,
    events: impl FnOnce(CartId) -> Vec<Event>,
) -> Decision {
    match &register.cart {
        Some(cart) => match paying(cart) {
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

pub(crate) fn selling(register: &Register) -> Result<&Cart, Refusal> {
    let cart = register.cart.as_ref().ok_or(Refusal::NoSale)?;
    match paying(cart) {
        Some(refusal) => Err(refusal),
        None => Ok(cart),
    }
}

pub(crate) fn paying(cart: &Cart) -> Option<Refusal> {
    match cart.phase {
        CartPhase::Selling => None,
        CartPhase::Paying { due, .. } => Some(Refusal::Paying {
            paid: cart.paid().unwrap_or(Money::zero(due.currency())),
            due,
        }),
    }
}

pub(crate) fn line_of(cart: &Cart, line: u32) -> Result<&Line, Refusal> {
    cart.line(line).ok_or(Refusal::NoSuchLine { line })
}

pub(crate) fn parse_quantity(text: &str, unit: Unit) -> Result<Quantity, Refusal> {
    Quantity::parse_any(text, unit).map_err(Refusal::quantity)
}

/// Checks that a line costs no more than a cart can add up.
pub(crate) fn bounded_cost(
    quantity: Quantity,
    unit_price: Money,
    deposit: Option<Money>,
) -> Result<(), Reason> {
    let deposit = deposit.map_or(0, Money::minor);
    let dearer = i128::from(unit_price.minor().abs().max(deposit.abs()));
    if dearer * i128::from(quantity.milli()) / 1000 > LINE_MINOR_MAX {
        return Err(Reason::LineTooDear {
            quantity,
            price: unit_price,
        });
    }
    Ok(())
}

/// An amount that is not negative, in the currency of `like`.
pub(crate) fn parse_amount(text: &str, like: Money) -> Result<Money, Refusal> {
    let amount = Money::parse(text, like.currency()).map_err(Refusal::amount)?;
    if amount.is_negative() {
        return Err(Refusal::amount(Reason::Negative(amount)));
    }
    Ok(amount)
}

pub(crate) fn bounded(text: &str) -> String {
    let mut end = text.len().min(TEXT_BYTES_MAX);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    text[..end].to_owned()
}
