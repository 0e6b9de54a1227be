//! One robot at one lane: signs in, rings a basket up, has it paid.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use api::Done;
use baskets::{Ring, ShoppingTrip};
use catalog::{CustomerId, EmployeeId, Role};
use money::{Currency, Money};
use sale::{Cart, CartId, Command, Event, Pin, Receipt, Refusal, Register};
use tokio::sync::watch;

use super::crew::RobotReport;
use super::patience::{PatientLane, Trouble};
use super::work::{Aside, RobotJob, Work};
use crate::sample::{self, Person};

/// How long to wait for a person to finish a sale on the robot's lane before looking again.
const LOOK_AGAIN: Duration = Duration::from_millis(500);
/// Between two sales that are taken up at the end.
const HEARD_AFTER: Duration = Duration::from_millis(50);
/// Times a basket is begun anew after a person has taken its cart away.
const ATTEMPTS_MAX: u32 = 5;
/// Tries to sign in, [`LOOK_AGAIN`] apart.
const SIGN_IN_TRIES: u32 = 20;

/// How often a lane may ask for more before it takes an item.
const ASKED_MAX: u32 = 4;
/// What goods cost that have no price of their own, per piece or kilogram.
const OPEN_PRICE: &str = "12.50";

const OVERRIDE_REASON: &str = "shelf price of the day";
/// Why somebody with another role approves what has no reason of its own.
const APPROVED_REASON: &str = "the customer asked for it";

/// How long a robot rests, in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pace {
    pub between_scans_ms: Range<u64>,
    pub between_baskets_ms: Range<u64>,
}

impl Pace {
    /// As fast as the lane answers.
    pub fn fastest() -> Pace {
        Pace {
            between_scans_ms: 0..0,
            between_baskets_ms: 0..0,
        }
    }

    /// As a good cashier works.
    pub fn human() -> Pace {
        Pace {
            between_scans_ms: 200..800,
            between_baskets_ms: 800..2500,
        }
    }
}

/// A robot and where it works.
#[derive(Clone, Debug)]
pub struct RobotCashier {
    /// The lane's data folder.
    pub folder: PathBuf,
    /// The folder's name, under which the robot's progress is kept.
    pub lane: String,
    /// Who it signs in as. What this person may not do alone, somebody else approves.
    pub person: Person,
    pub pace: Pace,
    /// Whether it opens, empties and counts the drawer.
    pub keeps_drawer: bool,
}

/// Why a basket was not finished.
pub(super) enum Broken {
    /// A person has voided or paid the robot's cart.
    CartGone,
    /// It cannot go on at all.
    Trouble(Trouble),
}

impl From<Trouble> for Broken {
    fn from(trouble: Trouble) -> Broken {
        match &trouble {
            Trouble::Refused {
                refusal: Refusal::NoSale | Refusal::NoSuchLine { .. } | Refusal::Paying { .. },
                ..
            } => Broken::CartGone,
            _ => Broken::Trouble(trouble),
        }
    }
}

/// What became of a basket.
pub(super) struct Rung {
    pub lines: u64,
    pub gross: Money,
}

impl RobotCashier {
    /// Works until nothing is left to take, or it is asked to stop.
    pub async fn work(self, work: Arc<Work>, stop: watch::Receiver<bool>) -> RobotReport {
        let mut at = AtLane {
            lane: PatientLane::new(&self.folder),
            cashier: &self,
            work: &work,
            report: RobotReport::default(),
            currency: sample::CURRENCY,
            did: Register::default(),
            gift_cards: Vec::new(),
            rests: 0,
            stop: stop.clone(),
        };
        while !*stop.borrow() {
            if let Some(aside) = work.take_up(&self.lane)
                && let Err(trouble) = at.take_up(aside).await
            {
                at.report.problem(format!("{}: {trouble}", self.lane));
                break;
            }
            let job = match work.take(&self.lane) {
                Ok(Some(job)) => job,
                Ok(None) => break,
                Err(error) => {
                    let what = "the progress of the robots cannot be written";
                    at.report.problem(format!("{what}: {error}"));
                    break;
                }
            };
            if let Err(problem) = at.ring_up(job).await {
                at.report.problem(format!("{}: {problem}", self.lane));
                break;
            }
            at.rest(&self.pace.between_baskets_ms).await;
        }
        if let Err(trouble) = at.go_home().await {
            at.report.problem(format!("{}: {trouble}", self.lane));
        }
        let AtLane { lane, report, .. } = at;
        RobotReport {
            retries: lane.retries(),
            ..report
        }
    }
}

pub(super) struct AtLane<'a> {
    pub lane: PatientLane,
    cashier: &'a RobotCashier,
    work: &'a Work,
    pub report: RobotReport,
    /// The store's.
    pub currency: Currency,
    /// What the robot did, as a register keeps it.
    pub did: Register,
    /// The numbers of gift cards that were sold here, and are still to be spent.
    pub gift_cards: Vec<String>,
    rests: u64,
    stop: watch::Receiver<bool>,
}

impl AtLane<'_> {
    /// Rings a basket up to its receipt, beginning anew where a person took the cart away.
    async fn ring_up(&mut self, job: RobotJob) -> Result<(), String> {
        let work = self.work;
        let RobotJob {
            basket,
            mut attempt,
            begun,
        } = job;
        let write = |error: std::io::Error| format!("the progress cannot be written: {error}");
        if begun
            && !self
                .goes_on(&basket, attempt)
                .await
                .map_err(|e| e.to_string())?
        {
            attempt += 1;
            work.begin_again(&self.cashier.lane, &basket.id, attempt)
                .map_err(write)?;
        }
        loop {
            match self.attempt(&basket, attempt).await {
                Ok(rung) => {
                    if let Some(rung) = rung {
                        self.note(&basket, &rung);
                    }
                    return work.done(&basket.id).map_err(write);
                }
                Err(Broken::Trouble(trouble)) => return Err(trouble.to_string()),
                Err(Broken::CartGone) if attempt < ATTEMPTS_MAX => {
                    let note = format!("basket {} was taken away and is begun anew", basket.id);
                    self.report.problem(note);
                    attempt += 1;
                    work.begin_again(&self.cashier.lane, &basket.id, attempt)
                        .map_err(write)?;
                }
                Err(Broken::CartGone) => {
                    return Err(format!("basket {} was taken away too often", basket.id));
                }
            }
        }
    }

    fn note(&mut self, basket: &ShoppingTrip, rung: &Rung) {
        self.report.baskets += 1;
        self.report.lines += rung.lines;
        self.report.gross_minor += rung.gross.minor();
        let gross = rung.gross;
        if let Some(expected) = basket.expected().filter(|expected| *expected != gross) {
            let id = &basket.id;
            let note = format!("basket {id} came to {gross}, not to the expected {expected}");
            self.report.problem(note);
        }
    }

    /// Goes on with a sale that was put aside.
    async fn take_up(&mut self, aside: Aside) -> Result<(), Trouble> {
        if let Err(trouble) = self.wait_for_own_turn(&aside.basket).await {
            self.work.put_back(aside);
            return Err(trouble);
        }
        let slip = aside.slip.clone();
        let resume = Command::Resume { slip };
        let resumed = self.step(&aside.basket, aside.attempt, "again", resume);
        let done = match resumed.await {
            Ok(done) => done,
            Err(Trouble::Refused { .. }) => {
                self.work.put_back(aside);
                return Ok(());
            }
            Err(trouble) => {
                self.work.put_back(aside);
                return Err(trouble);
            }
        };
        let cart = done.events.iter().find_map(|event| match event {
            Event::Resumed { open, .. } => Some(open.id),
            _ => None,
        });
        let Some(cart) = cart else {
            return Ok(());
        };
        self.report.add_to_mix("sales-taken-up");
        match self.pay(&aside.basket, aside.attempt, cart).await {
            Ok(rung) => self.note(&aside.basket, &rung),
            Err(Broken::CartGone) => {
                let note = format!("basket {} was taken away", aside.basket.id);
                self.report.problem(note);
            }
            Err(Broken::Trouble(trouble)) => return Err(trouble),
        }
        Ok(())
    }

    /// Leaves nothing behind that was put aside, and counts the drawer.
    async fn go_home(&mut self) -> Result<(), Trouble> {
        while let Some(aside) = self.work.take_up_any() {
            self.take_up(aside).await?;
            // The lane may not have heard of it yet, and is then asked again.
            tokio::time::sleep(HEARD_AFTER).await;
        }
        self.count_drawer().await
    }

    /// Whether what an earlier robot began can be gone on with under the same command ids: its cart
    /// is open, or its receipt is printed, or nothing of it was carried out.
    async fn goes_on(&mut self, basket: &ShoppingTrip, attempt: u32) -> Result<bool, Trouble> {
        let register = self.lane.view().await?.register;
        if register
            .cart
            .as_ref()
            .is_some_and(|cart| belongs(cart, basket))
        {
            return Ok(true);
        }
        if register.cart.is_some() {
            self.wait_for_own_turn(basket).await?;
        }
        let last = register.last_receipt;
        if last.is_some_and(|last| last.reference.as_deref() == Some(basket.id.as_str())) {
            return Ok(true);
        }
        // With no cart open, these are refused, or answered as they were when they were carried out.
        let pay = Command::TenderCash { amount: None };
        for (step, command) in [("pay", pay), ("aside", Command::Suspend)] {
            match self.step(basket, attempt, step, command).await {
                Ok(_) => return Ok(true),
                Err(Trouble::Refused { .. }) => {}
                Err(trouble) => return Err(trouble),
            }
        }
        Ok(false)
    }

    /// Rings a basket up; gives nothing where it was put aside.
    async fn attempt(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<Option<Rung>, Broken> {
        self.wait_for_own_turn(basket).await?;
        if self.cashier.keeps_drawer {
            self.tend_drawer(basket, attempt).await?;
        }
        let cart = self.open(basket, attempt).await?;
        if let Some(customer) = &basket.customer {
            let customer = CustomerId::from(customer.as_str());
            let set = Command::SetCustomer { customer };
            self.optional(basket, attempt, "customer", set).await?;
        }
        let mut ages = BTreeSet::new();
        let mut lines = Vec::new();
        for (place, ring) in basket.rings().iter().enumerate() {
            self.rest(&self.cashier.pace.between_scans_ms).await;
            let line = self.ring(basket, attempt, cart, place + 1, ring, &mut ages);
            lines.extend(line.await?);
        }
        if let Some(slip) = self.before_paying(basket, attempt, &lines).await? {
            let aside = Aside::new(basket, attempt, slip, &self.cashier.lane);
            self.work.put_aside(aside);
            return Ok(None);
        }
        self.pay(basket, attempt, cart).await.map(Some)
    }

    /// Waits until no other cart is open and the robot or an equal is signed in.
    async fn wait_for_own_turn(&mut self, basket: &ShoppingTrip) -> Result<(), Trouble> {
        loop {
            let view = self.lane.view().await?;
            self.currency = view.currency;
            let register = view.register;
            match (&register.cart, &register.cashier) {
                (Some(cart), Some(_)) if belongs(cart, basket) => return Ok(()),
                // The terminal still has to say what became of a card.
                (Some(_), Some(_)) if register.cards.open.is_some() => {
                    tokio::time::sleep(LOOK_AGAIN).await;
                }
                // A cart with a reference was opened by a robot that is not coming back.
                (Some(cart), Some(_)) if cart.reference.is_some() => {
                    self.send(Command::CancelTender).await?;
                    let reason = "left open by an earlier robot".to_owned();
                    self.send(Command::VoidCart { reason }).await?;
                }
                // A person is selling.
                (Some(_), Some(_)) => tokio::time::sleep(LOOK_AGAIN).await,
                (None, Some(cashier)) if cashier.role >= self.cashier.person.role => return Ok(()),
                (None, Some(_)) => self.send(Command::SignOut).await?,
                (_, None) => self.sign_in().await?,
            }
        }
    }

    /// Signs in, unless somebody did meanwhile. A lane that has just joined may not know its people
    /// for a moment.
    async fn sign_in(&mut self) -> Result<(), Trouble> {
        let person = &self.cashier.person;
        let sign_in = Command::SignIn {
            employee: EmployeeId::from(person.number.as_str()),
            pin: Pin(person.pin.clone()),
        };
        for tries in 1.. {
            let answer = self.lane.command(None, sign_in.clone()).await;
            match answer {
                Err(Trouble::Refused {
                    refusal: Refusal::WrongPin,
                    ..
                }) if tries < SIGN_IN_TRIES => tokio::time::sleep(LOOK_AGAIN).await,
                Ok(_)
                | Err(Trouble::Refused {
                    refusal: Refusal::AlreadySignedIn { .. },
                    ..
                }) => return Ok(()),
                Err(trouble) => return Err(trouble),
            }
        }
        Ok(())
    }

    /// Sends a command whose refusal only means that things have changed meanwhile.
    pub(super) async fn send(&mut self, command: Command) -> Result<(), Trouble> {
        match self.lane.command(None, command).await {
            Ok(_) | Err(Trouble::Refused { .. }) => Ok(()),
            Err(trouble) => Err(trouble),
        }
    }

    /// Carries out one step of an attempt, once, with somebody's leave where it needs that.
    pub(super) async fn step(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        step: &str,
        command: Command,
    ) -> Result<Done, Trouble> {
        let id = command_id(&basket.id, attempt, step);
        let mut command = command;
        loop {
            let answer = self.lane.command(Some(id.clone()), command.clone()).await;
            let trouble = match answer {
                Ok(done) => {
                    self.keep_in_mind(&done);
                    return Ok(done);
                }
                Err(trouble) => trouble,
            };
            let Trouble::Refused { refusal, .. } = &trouble else {
                return Err(trouble);
            };
            if *refusal == Refusal::NotSignedIn {
                self.sign_in().await?;
            } else if let Some(approved) = approved(&command, refusal) {
                command = approved;
            } else {
                return Err(trouble);
            }
        }
    }

    /// A step without which the basket is still worth ringing up.
    async fn optional(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        step: &str,
        command: Command,
    ) -> Result<Option<Done>, Broken> {
        match self
            .step(basket, attempt, step, command)
            .await
            .map_err(Broken::from)
        {
            Ok(done) => Ok(Some(done)),
            Err(Broken::Trouble(trouble @ Trouble::Refused { .. })) => {
                self.report
                    .problem(format!("basket {}: {trouble}", basket.id));
                Ok(None)
            }
            Err(broken) => Err(broken),
        }
    }

    async fn open(&mut self, basket: &ShoppingTrip, attempt: u32) -> Result<CartId, Broken> {
        let open = Command::OpenCart {
            reference: Some(basket.id.clone()),
        };
        match self.step(basket, attempt, "open", open).await {
            Ok(done) => done
                .events
                .iter()
                .find_map(|event| match event {
                    Event::CartOpened { cart, .. } => Some(*cart),
                    _ => None,
                })
                .ok_or(Broken::CartGone),
            // Opened so long ago that the lane has forgotten the id.
            Err(Trouble::Refused {
                refusal: Refusal::SaleOpen,
                ..
            }) => {
                let register = self.lane.view().await?.register;
                let own = register.cart.filter(|cart| belongs(cart, basket));
                own.map(|cart| cart.id).ok_or(Broken::CartGone)
            }
            Err(trouble) => Err(trouble.into()),
        }
    }

    async fn ring(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
        place: usize,
        ring: &Ring,
        ages: &mut BTreeSet<u8>,
    ) -> Result<Option<u32>, Broken> {
        let mut command = Command::Scan {
            code: ring.code.clone(),
            quantity: ring.quantity.clone(),
        };
        let step = place.to_string();
        let mut answer = self.step(basket, attempt, &step, command.clone()).await;
        for _ in 0..ASKED_MAX {
            let Err(Trouble::Refused { refusal, .. }) = &answer else {
                break;
            };
            if let Refusal::AgeCheck { years, .. } = refusal
                && ages.insert(*years)
            {
                let confirm = Command::ConfirmAge { years: *years };
                self.step(basket, attempt, &format!("{place}-age"), confirm)
                    .await?;
            } else if let Some(told) = told(ring, refusal, &command, &basket.id, place) {
                command = told;
            } else {
                break;
            }
            answer = self.step(basket, attempt, &step, command.clone()).await;
        }
        let done = match answer.map_err(Broken::from) {
            Ok(done) => done,
            Err(Broken::Trouble(trouble @ Trouble::Refused { .. })) => {
                self.report
                    .problem(format!("basket {}: {trouble}", basket.id));
                return Ok(None);
            }
            Err(broken) => return Err(broken),
        };
        let Some((number, price)) = added(&done, cart) else {
            return Err(Broken::CartGone);
        };
        if let Some(wanted) = ring.unit_price.filter(|wanted| *wanted != price) {
            let set = Command::OverridePrice {
                line: number,
                unit_price: wanted.to_string(),
                reason: OVERRIDE_REASON.to_owned(),
            };
            let step = format!("{place}-price");
            self.optional(basket, attempt, &step, set).await?;
        }
        Ok(Some(number))
    }

    /// Rests between two ends, the same in every run; not at all once the robot is to stop.
    async fn rest(&mut self, range_ms: &Range<u64>) {
        if range_ms.is_empty() {
            return;
        }
        self.rests += 1;
        let hash = blake3::hash(format!("{}/{}", self.cashier.lane, self.rests).as_bytes());
        let throw = u64::from(u16::from_le_bytes([hash.as_bytes()[0], hash.as_bytes()[1]]));
        let span = range_ms.end - range_ms.start;
        let rest_ms = range_ms.start + throw * span / (u64::from(u16::MAX) + 1);
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis(rest_ms)) => {}
            _ = self.stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// A command that was refused to its cashier, with the leave of somebody who may give it.
fn approved(command: &Command, refusal: &Refusal) -> Option<Command> {
    let needs = match refusal {
        Refusal::NotAllowed { needs } | Refusal::DiscountLimit { needs, .. } => *needs,
        Refusal::RoleLimit { .. } => Role::Manager,
        _ => return None,
    };
    let asked = match command {
        Command::Approved { command, .. } => command.clone(),
        _ => Box::new(command.clone()),
    };
    let mut people = sample::people().into_iter();
    let person = people.find(|person| person.role == needs)?;
    let approved = Command::Approved {
        employee: EmployeeId(person.number),
        pin: Pin(person.pin),
        command: asked,
        reason: APPROVED_REASON.to_owned(),
    };
    // Not even that was enough.
    (approved != *command).then_some(approved)
}

/// The sale of an item with what the lane asked for; `None` for what a robot cannot tell.
fn told(
    ring: &Ring,
    refusal: &Refusal,
    before: &Command,
    basket: &str,
    place: usize,
) -> Option<Command> {
    let mut told = match before {
        Command::Sell { .. } => before.clone(),
        _ => Command::Sell {
            code: ring.code.clone(),
            quantity: ring.quantity.clone(),
            price: None,
            serial: None,
            chosen: Vec::new(),
            lot: None,
        },
    };
    let Command::Sell {
        price,
        serial,
        chosen,
        lot,
        ..
    } = &mut told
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
    Some(told)
}

fn belongs(cart: &Cart, basket: &ShoppingTrip) -> bool {
    cart.reference.as_deref() == Some(basket.id.as_str())
}

/// The id of a step's command: the same whenever the step is sent again, never that of another.
fn command_id(basket: &str, attempt: u32, step: &str) -> String {
    match attempt {
        1 => format!("{basket}/{step}"),
        again => format!("{basket}~{again}/{step}"),
    }
}

pub(super) fn receipt_of(done: &Done) -> Option<&Receipt> {
    done.events.iter().find_map(|event| match event {
        Event::Completed { receipt, .. } => Some(receipt.as_ref()),
        _ => None,
    })
}

/// The line that a scan added to this cart, and its price.
fn added(done: &Done, to: CartId) -> Option<(u32, Money)> {
    done.events.iter().find_map(|event| match event {
        Event::LineAdded { cart, line } if *cart == to => Some((line.number, line.unit_price)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_has_one_id_and_an_attempt_its_own() {
        assert_eq!(command_id("31198481877", 1, "open"), "31198481877/open");
        assert_eq!(
            command_id("31198481877", 1, "12-price"),
            "31198481877/12-price"
        );
        assert_eq!(command_id("31198481877", 2, "12"), "31198481877~2/12");
    }
}
