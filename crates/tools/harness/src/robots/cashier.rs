//! A robot cashier at one lane. It signs in, rings up baskets and takes payment.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::CommandOutput;
use catalog::Role;
use fastrand::Rng;
use model::{
    Cart, CartCommand, CartEvent, CartId, Command, Event, ItemCommand, LineCommand, Receipt,
    Refusal, Register, SaleEvent, SessionCommand, TenderCommand,
};
use money::{Currency, Money};
use tokio::sync::watch;
use tokio::time::sleep;
use workload::baskets::{ShoppingTrip, TripScan};

use super::crew::RobotReport;
use super::retrying_client::{RetryingClient, RobotError, unless_refused};
use super::work::{RobotJob, SuspendedJob, WorkQueue};
use crate::commands::{CASH, set_customer, void_cart};
use crate::sample::{self, SampleEmployee};

/// How often to check whether a person has finished their sale on the robot's lane.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The delay between attempts to resume suspended sales at the end of a shift.
const REPLICATION_DELAY: Duration = Duration::from_millis(50);
/// The maximum number of attempts to ring up a basket. An attempt fails if a person voids or completes the
/// robot's sale.
const ATTEMPTS_MAX: u32 = 5;
/// The maximum number of sign-in attempts. The robot waits [`POLL_INTERVAL`] between attempts.
const SIGN_IN_TRIES: u32 = 20;

/// The maximum number of prompts that a robot answers for one item.
const PROMPTS_MAX: u32 = 4;
/// The price entered for open-price items, per unit or kilogram.
const OPEN_PRICE: &str = "12.50";

const OVERRIDE_REASON: &str = "shelf price of the day";
/// The reason given for approvals.
const APPROVED_REASON: &str = "the customer asked for it";

/// The ranges of a robot's pauses, in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pace {
    pub between_scans_ms: Range<u64>,
    pub between_baskets_ms: Range<u64>,
}

impl Pace {
    /// Works as fast as the lane responds.
    pub fn fastest() -> Pace {
        Pace {
            between_scans_ms: 0..0,
            between_baskets_ms: 0..0,
        }
    }

    /// Works several times faster than a person could.
    pub fn rushed() -> Pace {
        Pace {
            between_scans_ms: 40..160,
            between_baskets_ms: 200..600,
        }
    }

    /// Works at the pace of a good human cashier.
    pub fn human() -> Pace {
        Pace {
            between_scans_ms: 200..800,
            between_baskets_ms: 800..2500,
        }
    }
}

/// A robot cashier and the lane it works at.
#[derive(Clone, Debug)]
pub struct RobotCashier {
    /// The lane's data directory.
    pub dir: PathBuf,
    /// The name of the lane's directory, which identifies the robot in the progress file.
    pub lane: String,
    /// The employee that the robot signs in as. Another employee approves any action that needs a higher
    /// role.
    pub person: SampleEmployee,
    pub pace: Pace,
    /// Whether the robot is responsible for opening the drawer, making cash drops and counting the drawer.
    pub manages_drawer: bool,
}

/// The reason that a basket was not finished.
pub(super) enum BasketError {
    /// A person voided or completed the robot's sale.
    CartGone,
    /// The robot cannot continue.
    Lane(RobotError),
}

impl From<RobotError> for BasketError {
    fn from(lane_error: RobotError) -> BasketError {
        match &lane_error {
            RobotError::Refused {
                refusal: Refusal::NoSale | Refusal::NoSuchLine { .. } | Refusal::Paying { .. },
                ..
            } => BasketError::CartGone,
            _ => BasketError::Lane(lane_error),
        }
    }
}

/// The line count and gross total of a finished basket.
pub(super) struct FinishedBasket {
    pub lines: u64,
    pub gross: Money,
}

impl RobotCashier {
    /// Rings up baskets until none are left or the robot is asked to stop.
    pub async fn run_shift(self, work: Arc<WorkQueue>, stop: watch::Receiver<bool>) -> RobotReport {
        let mut shift = Shift {
            lane: RetryingClient::new(&self.dir),
            cashier: &self,
            work: &work,
            report: RobotReport::default(),
            currency: sample::CURRENCY,
            shadow_register: Register::default(),
            gift_cards: Vec::new(),
            current: Default::default(),
            rng: Rng::with_seed(ledger::short_digest(self.lane.as_bytes())),
            stop,
        };

        if let Err(problem) = shift.serve_shoppers().await {
            shift.report.record_problem(problem);
        }
        if let Err(lane_error) = shift.end_shift().await {
            shift
                .report
                .record_problem(format!("{}: {lane_error}", self.lane));
        }
        RobotReport {
            retries: shift.lane.retries,
            ..shift.report
        }
    }
}

pub(super) struct Shift<'a> {
    pub lane: RetryingClient,
    cashier: &'a RobotCashier,
    work: &'a WorkQueue,
    pub report: RobotReport,
    /// The store's currency.
    pub currency: Currency,
    /// The robot's own copy of the register state, built from the events that its commands produce.
    pub shadow_register: Register,
    /// The numbers of the unspent gift cards sold at this lane.
    pub gift_cards: Vec<String>,
    /// The basket and the attempt that command ids are derived from.
    current: (String, u32),
    rng: Rng,
    stop: watch::Receiver<bool>,
}

impl Shift<'_> {
    async fn serve_shoppers(&mut self) -> Result<(), String> {
        let lane = &self.cashier.lane;
        while !*self.stop.borrow() {
            if let Some(suspended) = self.work.take_suspended(lane) {
                self.resume(suspended)
                    .await
                    .map_err(|error| format!("{lane}: {error}"))?;
            }

            let job = self
                .work
                .claim_next(lane)
                .map_err(|error| format!("cannot write the robots' progress file: {error}"))?;
            let Some(job) = job else { break };

            self.ring_up(job)
                .await
                .map_err(|problem| format!("{lane}: {problem}"))?;
            self.pause(&self.cashier.pace.between_baskets_ms).await;
        }
        Ok(())
    }

    /// Rings up and completes a basket. Starts over if a person voids or completes the sale first.
    async fn ring_up(&mut self, job: RobotJob) -> Result<(), String> {
        let work = self.work;
        let RobotJob {
            basket,
            mut attempt,
            is_started,
        } = job;
        let write = |error: std::io::Error| format!("cannot write the progress file: {error}");
        self.current = (basket.id.clone(), attempt);
        if is_started
            && !self
                .can_continue(&basket)
                .await
                .map_err(|e| e.to_string())?
        {
            attempt += 1;
            work.record_retry(&self.cashier.lane, &basket.id, attempt)
                .map_err(write)?;
        }
        loop {
            self.current.1 = attempt;
            match self.try_ring_up(&basket, attempt).await {
                Ok(finished) => {
                    if let Some(finished) = finished {
                        self.record_basket(&basket, &finished);
                    }
                    return work.mark_finished(&basket.id).map_err(write);
                }
                Err(BasketError::Lane(lane_error)) => return Err(lane_error.to_string()),
                Err(BasketError::CartGone) if attempt < ATTEMPTS_MAX => {
                    let note =
                        format!("basket {} was taken away and is being restarted", basket.id);
                    self.report.record_problem(note);
                    attempt += 1;
                    work.record_retry(&self.cashier.lane, &basket.id, attempt)
                        .map_err(write)?;
                }
                Err(BasketError::CartGone) => {
                    return Err(format!("basket {} was taken away too often", basket.id));
                }
            }
        }
    }

    fn record_basket(&mut self, basket: &ShoppingTrip, finished: &FinishedBasket) {
        self.report.baskets += 1;
        self.report.lines += finished.lines;
        self.report.gross_minor += finished.gross.minor();
        let gross = finished.gross;
        if let Some(expected) = basket.expected_total()
            && expected != gross
        {
            let id = &basket.id;
            let note = format!("basket {id} came to {gross} instead of the expected {expected}");
            self.report.record_problem(note);
        }
    }

    /// Resumes and finishes a suspended sale.
    async fn resume(&mut self, suspended: SuspendedJob) -> Result<(), RobotError> {
        if let Err(lane_error) = self.wait_for_turn(&suspended.basket).await {
            self.work.requeue_suspended(suspended);
            return Err(lane_error);
        }
        self.current = (suspended.basket.id.clone(), suspended.attempt);
        let ticket = suspended.ticket.clone();
        let resumed = self.try_step("again", CartCommand::Resume { ticket }).await;
        let Ok(Some(done)) = resumed else {
            self.work.requeue_suspended(suspended);
            return resumed.map(drop);
        };
        let cart = done.events.iter().find_map(|event| match event {
            Event::Sale(SaleEvent::Resumed { open, .. }) => Some(open.id),
            _ => None,
        });
        let Some(cart) = cart else {
            return Ok(());
        };
        self.report.count_activity("sales-resumed");
        match self.pay(&suspended.basket, cart).await {
            Ok(finished) => self.record_basket(&suspended.basket, &finished),
            Err(BasketError::CartGone) => {
                let note = format!("basket {} was taken away", suspended.basket.id);
                self.report.record_problem(note);
            }
            Err(BasketError::Lane(lane_error)) => return Err(lane_error),
        }
        Ok(())
    }

    /// Finishes all remaining suspended sales and counts the drawer.
    async fn end_shift(&mut self) -> Result<(), RobotError> {
        while let Some(suspended) = self.work.take_any_suspended() {
            self.resume(suspended).await?;
            // The suspended sale may not have replicated to this lane yet, so wait before trying again.
            sleep(REPLICATION_DELAY).await;
        }
        self.count_drawer().await
    }

    /// Returns whether this robot can continue an earlier robot's attempt using the same command ids. This is
    /// possible if the attempt's sale is still open, or has already been paid for or suspended.
    async fn can_continue(&mut self, basket: &ShoppingTrip) -> Result<bool, RobotError> {
        let register = self.lane.fetch_view().await?.register;
        if let Some(cart) = &register.cart {
            if belongs_to(cart, basket) {
                return Ok(true);
            }
            self.wait_for_turn(basket).await?;
        }
        let last = register.last_receipt;
        if last.is_some_and(|last| last.reference.as_ref() == Some(&basket.id)) {
            return Ok(true);
        }
        // Resend the attempt's final commands to find out whether they already ran. If so, the lane replays
        // the original response. Otherwise it refuses them, because no cart is open.
        let is_paid = self.try_step("pay", CASH).await?.is_some();
        Ok(is_paid
            || self
                .try_step("aside", CartCommand::Suspend)
                .await?
                .is_some())
    }

    /// Rings up a basket. Returns `None` if the sale was suspended.
    async fn try_ring_up(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<Option<FinishedBasket>, BasketError> {
        self.wait_for_turn(basket).await?;
        if self.cashier.manages_drawer {
            self.manage_drawer().await?;
        }
        let cart = self.open_cart(basket).await?;
        if let Some(customer) = &basket.customer {
            self.optional_step("customer", set_customer(customer))
                .await?;
        }
        let mut ages = BTreeSet::new();
        let mut lines = Vec::new();
        for (place, scan) in basket.scans().iter().enumerate() {
            // The first basket is scanned at once, so that a store has a sale to show as soon as it opens.
            if self.report.baskets > 0 {
                self.pause(&self.cashier.pace.between_scans_ms).await;
            }
            let line = self.scan_item(basket, cart, place + 1, scan, &mut ages);
            lines.extend(line.await?);
        }
        if let Some(ticket) = self.act_before_payment(basket, &lines).await? {
            let suspended = SuspendedJob::new(basket, attempt, ticket, &self.cashier.lane);
            self.work.push_suspended(suspended);
            return Ok(None);
        }
        self.pay(basket, cart).await.map(Some)
    }

    /// Waits until no other cart is open and a suitable cashier is signed in. That can be the robot or anyone
    /// with the same or a higher role.
    async fn wait_for_turn(&mut self, basket: &ShoppingTrip) -> Result<(), RobotError> {
        loop {
            let view = self.lane.fetch_view().await?;
            self.currency = view.currency;
            let register = view.register;
            match (&register.cart, &register.cashier) {
                (Some(cart), Some(_)) if belongs_to(cart, basket) => return Ok(()),
                // A card payment is still pending.
                (Some(_), Some(_)) if register.cards.in_flight.is_some() => {
                    sleep(POLL_INTERVAL).await;
                }
                // The lane was restarted or was idle. A person's open sale is left for them to unlock.
                (cart, Some(_))
                    if register.locked
                        && cart.as_ref().is_none_or(|cart| cart.reference.is_some()) =>
                {
                    self.sign_in().await?
                }
                // This cart has a `reference`, which robots set on their carts. It was therefore left open by
                // an earlier robot.
                (Some(cart), Some(_)) if cart.reference.is_some() => {
                    self.cancel_tenders().await?;
                    self.send_ignoring_refusal(void_cart("left open by an earlier robot"))
                        .await?;
                }
                // A person is selling.
                (Some(_), Some(_)) => sleep(POLL_INTERVAL).await,
                (None, Some(cashier)) if cashier.role >= self.cashier.person.role => return Ok(()),
                (None, Some(_)) => {
                    self.send_ignoring_refusal(Command::Session(SessionCommand::SignOut))
                        .await?
                }
                (_, None) => self.sign_in().await?,
            }
        }
    }

    /// Signs in, unless someone else already has. Retries if the PIN is rejected, because a lane that has
    /// just joined may not have the employee list yet.
    async fn sign_in(&mut self) -> Result<(), RobotError> {
        for tries in 1.. {
            match self.lane.execute(None, self.cashier.person.sign_in()).await {
                Err(RobotError::Refused {
                    refusal: Refusal::NotReady | Refusal::WrongPin,
                    ..
                }) if tries < SIGN_IN_TRIES => sleep(POLL_INTERVAL).await,
                Err(RobotError::Refused {
                    refusal: Refusal::AlreadySignedIn { .. },
                    ..
                }) => break,
                response => return response.map(drop),
            }
        }
        Ok(())
    }

    /// Cancels the open sale's tenders, with an approval if they were collected earlier or elsewhere.
    async fn cancel_tenders(&mut self) -> Result<(), RobotError> {
        let cancel = Command::Tender(TenderCommand::CancelTender);
        match self.lane.execute(None, cancel.clone()).await {
            Err(RobotError::Refused { refusal, .. }) => match with_approval(&cancel, &refusal) {
                Some(approved) => self.send_ignoring_refusal(approved).await,
                None => Ok(()),
            },
            result => result.map(drop),
        }
    }

    /// Sends a command and ignores any refusal. A refusal only means that the register's state has changed in
    /// the meantime.
    async fn send_ignoring_refusal(&mut self, command: Command) -> Result<(), RobotError> {
        unless_refused(self.lane.execute(None, command).await).map(drop)
    }

    /// Executes one step of an attempt exactly once, adding an approval if the lane requires one.
    pub(super) async fn run_step(
        &mut self,
        step: &str,
        command: impl Into<Command>,
    ) -> Result<CommandOutput, RobotError> {
        let (basket, attempt) = &self.current;
        let id = command_id(basket, *attempt, step);
        let mut command: Command = command.into();
        loop {
            let response = self.lane.execute(Some(id.clone()), command.clone()).await;
            let Err(RobotError::Refused { refusal, .. }) = &response else {
                return response.inspect(|done| self.apply_events(done));
            };
            if matches!(refusal, Refusal::NotSignedIn | Refusal::Locked) {
                self.sign_in().await?;
            } else if let Some(approved) = with_approval(&command, refusal) {
                command = approved;
            } else {
                return response;
            }
        }
    }

    /// Executes an optional step. A refusal is reported as a problem, but the sale continues.
    async fn optional_step(
        &mut self,
        step: &str,
        command: Command,
    ) -> Result<Option<CommandOutput>, BasketError> {
        let response = self.run_step(step, command).await;
        self.note_refusal(response)
    }

    /// Records a refusal as a problem, unless it means that the cart is gone.
    fn note_refusal(
        &mut self,
        response: Result<CommandOutput, RobotError>,
    ) -> Result<Option<CommandOutput>, BasketError> {
        match response.map_err(BasketError::from) {
            Ok(done) => Ok(Some(done)),
            Err(BasketError::Lane(lane_error @ RobotError::Refused { .. })) => {
                self.report
                    .record_problem(format!("basket {}: {lane_error}", self.current.0));
                Ok(None)
            }
            Err(broken) => Err(broken),
        }
    }

    async fn open_cart(&mut self, basket: &ShoppingTrip) -> Result<CartId, BasketError> {
        let open = CartCommand::OpenCart {
            reference: Some(basket.id.clone()),
        };
        match self.run_step("open", open).await {
            Ok(done) => done
                .events
                .iter()
                .find_map(|event| match event {
                    Event::Sale(SaleEvent::CartOpened { cart, .. }) => Some(*cart),
                    _ => None,
                })
                .ok_or(BasketError::CartGone),
            // The cart is already open, but the lane no longer remembers the id of the command that opened
            // it, so it refused the repeat.
            Err(RobotError::Refused {
                refusal: Refusal::SaleOpen,
                ..
            }) => {
                let register = self.lane.fetch_view().await?.register;
                let own = register.cart.filter(|cart| belongs_to(cart, basket));
                own.map(|cart| cart.id).ok_or(BasketError::CartGone)
            }
            Err(lane_error) => Err(lane_error.into()),
        }
    }

    async fn scan_item(
        &mut self,
        basket: &ShoppingTrip,
        cart: CartId,
        place: usize,
        scan: &TripScan,
        ages: &mut BTreeSet<u8>,
    ) -> Result<Option<u32>, BasketError> {
        let mut command = Command::Item(ItemCommand::Scan {
            code: scan.code.clone(),
            quantity: scan.quantity.clone(),
            cart: None,
        });
        let step = place.to_string();
        let mut response = self.run_step(&step, command.clone()).await;
        for _ in 0..PROMPTS_MAX {
            let Err(RobotError::Refused { refusal, .. }) = &response else {
                break;
            };
            if let Refusal::AgeCheck { years, .. } = refusal
                && ages.insert(*years)
            {
                let confirm = ItemCommand::ConfirmAge { years: *years };
                self.run_step(&format!("{place}-age"), confirm).await?;
            } else if let Some(answered) = answer_prompt(scan, refusal, &command, &basket.id, place)
            {
                command = answered;
            } else {
                break;
            }
            response = self.run_step(&step, command.clone()).await;
        }
        let Some(done) = self.note_refusal(response)? else {
            return Ok(None);
        };
        let (number, price) = added_line(&done, cart).ok_or(BasketError::CartGone)?;
        if let Some(wanted) = scan.unit_price
            && wanted != price
        {
            let set = Command::Line(LineCommand::OverridePrice {
                line: number,
                unit_price: wanted.to_string(),
                reason: OVERRIDE_REASON.to_owned(),
            });
            let step = format!("{place}-price");
            self.optional_step(&step, set).await?;
        }
        Ok(Some(number))
    }

    /// Pauses for a deterministic pseudorandom time within the range. Returns immediately if the robot is
    /// asked to stop.
    async fn pause(&mut self, range_ms: &Range<u64>) {
        if range_ms.is_empty() {
            return;
        }
        let rest_ms = self.rng.u64(range_ms.clone());
        tokio::select! {
            () = sleep(Duration::from_millis(rest_ms)) => {}
            _ = self.stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Adds an approval to a refused command. The approval comes from an employee who has the required role.
fn with_approval(command: &Command, refusal: &Refusal) -> Option<Command> {
    let needs = match refusal {
        Refusal::NotAllowed { needs } | Refusal::DiscountLimit { needs, .. } => *needs,
        Refusal::RoleLimit { .. } => Role::Manager,
        _ => return None,
    };
    let inner = match command {
        Command::Session(SessionCommand::Approved { command, .. }) => command.as_ref(),
        _ => command,
    };
    let approved = sample::employee(needs).approve(inner.clone(), APPROVED_REASON);
    // Give up if this same approval was already refused.
    (approved != *command).then_some(approved)
}

/// Answers the lane's prompt by adding the missing detail, such as a price, to a sell command. Returns `None`
/// if a robot cannot answer the prompt.
fn answer_prompt(
    scan: &TripScan,
    refusal: &Refusal,
    before: &Command,
    basket: &str,
    place: usize,
) -> Option<Command> {
    let mut sell = match before {
        Command::Item(ItemCommand::Sell { .. }) => before.clone(),
        _ => Command::Item(ItemCommand::Sell {
            code: scan.code.clone(),
            quantity: scan.quantity.clone(),
            price: None,
            serial: None,
            chosen: Vec::new(),
            lot: None,
            cart: None,
        }),
    };
    let Command::Item(ItemCommand::Sell {
        price,
        serial,
        chosen,
        lot,
        ..
    }) = &mut sell
    else {
        return None;
    };
    match refusal {
        Refusal::PriceNeeded { .. } => *price = Some(OPEN_PRICE.to_owned()),
        Refusal::SerialNeeded { .. } | Refusal::GiftCardNeeded { .. } => {
            *serial = Some(format!("{basket}-{place}"));
        }
        Refusal::LotNeeded { .. } => *lot = Some("L1".to_owned()),
        Refusal::ChoiceNeeded { pieces, of, .. } => {
            let pieces = usize::try_from(*pieces).ok()?;
            let ids = of.keys().map(ToString::to_string).cycle();
            chosen.extend(ids.skip(place).take(pieces));
        }
        _ => return None,
    }
    Some(sell)
}

fn belongs_to(cart: &Cart, basket: &ShoppingTrip) -> bool {
    cart.reference.as_ref() == Some(&basket.id)
}

/// Returns a command id that is unique to this step and stable across retries.
fn command_id(basket: &str, attempt: u32, step: &str) -> String {
    match attempt {
        1 => format!("{basket}/{step}"),
        again => format!("{basket}~{again}/{step}"),
    }
}

pub fn find_receipt(done: &CommandOutput) -> Option<&Receipt> {
    done.events.iter().find_map(Event::receipt)
}

/// Returns the line number and price for the line that a scan added to the cart `to`.
fn added_line(done: &CommandOutput, to: CartId) -> Option<(u32, Money)> {
    done.events.iter().find_map(|event| match event {
        Event::Cart(CartEvent::LineAdded { cart, line }) if *cart == to => {
            Some((line.number, line.unit_price))
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_ids_are_unique_per_step_and_attempt() {
        assert_eq!(command_id("31198481877", 1, "open"), "31198481877/open");
        assert_eq!(
            command_id("31198481877", 1, "12-price"),
            "31198481877/12-price"
        );
        assert_eq!(command_id("31198481877", 2, "12"), "31198481877~2/12");
    }
}
