//! Black Friday: the story that the demo plays when it has no window.
//!
//! Every number in the narration is read from the running processes, and the story fails as soon as one of
//! its claims does not hold. Each step waits for a condition and never for a fixed time, so a busy machine
//! only makes it slower.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use api::{CommandOutput, LaneStatus, LaneView, Mode};
use harness::commands::{CASH, scan, tender};
use harness::robots::{
    Pace, RetryingClient, RobotCashier, RobotCrew, RobotError, RobotReport, WorkQueue, find_receipt,
};
use model::{Cart, CartCommand, Command, ItemCommand, OfflineCardPayment, Receipt};
use money::Money;
use serde::Serialize;
use tokio::time::{Instant, sleep, timeout};

use super::RunningDemo;
use super::board::{format_elapsed, format_money, format_thousands};
use super::monitor::FleetMonitor;
use super::result::{fetch_store_totals, format_totals_line, run_verify};

/// The smallest number of lanes that keeps a quorum when the leader dies.
pub const LANES_MIN: u32 = 3;

/// The text printed at the start if the demo will exit after the story.
pub const PROLOGUE: &str = "\
The back office links below stop working when the story ends.
To keep them alive, run: cargo run -- demo --keep-running";

/// The text printed after the story finishes successfully.
pub const EPILOGUE: &str = "\
The store kept selling through both failures, and the totals match to the cent.
To browse or break it yourself, run: cargo run -- demo --keep-running";

/// How long the story waits for any condition before it fails, unless head office is catching up.
const WAIT_TIMEOUT: Duration = Duration::from_secs(180);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The number of receipts that each working lane issues in one step of the story.
const RECEIPTS_PER_STEP: u64 = 4;
/// The number of items scanned before and after another lane takes over the interrupted sale.
const ITEMS_BEFORE: usize = 3;
const ITEMS_AFTER: usize = 2;
/// The number of catalog items to consider for the interrupted sale. They are evenly spaced through the
/// catalog.
const CANDIDATE_ITEM_COUNT: usize = 20;
/// The maximum number of leader changes to tolerate while the story tries to ring up a sale on the leader.
const LEADER_CHANGES_MAX: u32 = 10;

/// An order during the outage, and the part that is paid by card. The rest, which promotions change, is paid in cash.
const BIG_ORDER: &str = "2050.00";
const BIG_PAYMENT: &str = "2000.00";
/// The number of times that its customer tries a card, because the demo's terminals decline some.
const CARD_ATTEMPTS_MAX: u32 = 3;

/// What happened in the story, for `--json`.
#[derive(Serialize)]
pub struct StoryOutcome {
    killed_lane: u32,
    killed_pid: u32,
    /// The cart `reference` that identifies the interrupted sale in the journals.
    reference: Option<String>,
    lines_before_kill: usize,
    taken_over_by: u32,
    /// The number of the receipt that completed the interrupted sale.
    receipt: String,
    /// The merchant reference of the large card payment that was approved offline.
    offline_payment: String,
}

/// Plays the story on a running store. The robots have stopped when it returns.
pub(crate) async fn play(
    demo: &mut RunningDemo<'_>,
    work: &Arc<WorkQueue>,
    report: &mut RobotReport,
) -> Result<StoryOutcome> {
    let items = demo.items()?;
    let spread = items
        .iter()
        .step_by(items.len().div_ceil(CANDIDATE_ITEM_COUNT));
    let mut story = Story {
        codes: spread.map(|item| item.id.to_string()).collect(),
        lanes: (0..demo.fleet.lanes.len()).collect(),
        demo,
        work,
        report,
        crews: BTreeMap::new(),
    };
    story.open_the_doors().await?;
    let unsettled = story
        .wait_for("the lanes to respond", FleetMonitor::offline_cards)
        .await?;
    let hq_receipts = story.cut_the_internet().await?;
    let payment = story.pay_by_card_offline().await?;
    let sale = story.kill_the_leader().await?;
    let facts = story.take_over(&sale, &payment).await?;
    story.reconnect(&sale, hq_receipts).await?;
    story.settle_cards(&payment, unsettled).await?;
    story.compare_totals().await?;
    story.verify().await?;
    Ok(facts)
}

/// The state of the story. Lanes are identified by their index in the fleet.
struct Story<'a, 'b> {
    demo: &'a mut RunningDemo<'b>,
    work: &'a Arc<WorkQueue>,
    report: &'a mut RobotReport,
    lanes: Vec<usize>,
    /// The robot at each lane. Each robot has its own [`RobotCrew`], so that it can be stopped individually.
    crews: BTreeMap<usize, RobotCrew>,
    /// The items to try scanning in the interrupted sale.
    codes: Vec<String>,
}

/// The sale that was open on the leader when it was killed.
struct InterruptedSale {
    lane: usize,
    /// The lane's number within the store, which may differ from its index in the fleet.
    lane_number: u32,
    /// The idle lane that will take over the sale.
    neighbor: usize,
    cart: Cart,
    pid: u32,
    killed_at: Instant,
}

impl Story<'_, '_> {
    async fn open_the_doors(&mut self) -> Result<()> {
        // Selling needs neither the back office nor a third voter, so the robots start first.
        let lanes = self.lanes.clone();
        for &lane in &lanes {
            // A person may have left a sale open in an earlier run. Suspend it, or the robot would wait
            // forever.
            let mut cashier = self.sign_in_at(lane).await?;
            if cashier
                .cart()
                .await
                .is_ok_and(|(cart, _)| cart.reference.is_none())
            {
                cashier.run(Command::Cart(CartCommand::Suspend)).await?;
            }
            self.start_robot(lane);
        }
        self.demo.console.clear_progress();
        self.demo.print_office_links().await;

        self.print_heading("The doors open");
        let (leader, items) = self.wait_for_leader().await?;
        self.narrate(&format!(
            "{} lanes and head office are running, each in its own process. There is no store \
             server: the lanes share {} items and have elected {} as their leader.",
            lanes.len(),
            format_thousands(items),
            self.title(leader),
        ));
        let sold = self.wait_for_sales(&lanes, RECEIPTS_PER_STEP).await?;
        self.narrate(&format!(
            "Robot cashiers ring up {sold} more receipts. The leader uploads them to head office, \
             which has {} so far.",
            self.hq_receipts().await?
        ));
        Ok(())
    }

    /// Cuts the link to head office, lets the lanes keep selling, and returns the number of receipts at head
    /// office.
    async fn cut_the_internet(&mut self) -> Result<u64> {
        self.print_heading("The internet goes down");
        self.demo.fleet.set_internet_cut(true);
        let failing = |watch: &FleetMonitor| {
            let leader = watch.leader_index()?;
            watch
                .lane_status(leader)?
                .hq
                .problem
                .is_some()
                .then_some(leader)
        };
        let leader = self.wait_for("an upload to fail", failing).await?;
        self.narrate(&format!(
            "The demo cut the link to head office, and {} reports that its uploads fail.",
            self.title(leader)
        ));
        let sold = self
            .wait_for_sales(&self.lanes.clone(), RECEIPTS_PER_STEP)
            .await?;
        let at_hq = self.hq_receipts().await?;
        self.narrate(&format!(
            "The lanes keep selling: {sold} more receipts. Head office is stuck at {at_hq}."
        ));
        Ok(at_hq)
    }

    async fn pay_by_card_offline(&mut self) -> Result<OfflineCardPayment> {
        self.print_heading("A large card payment, with no internet");
        let lane = 0;
        self.stop_robots(&[lane]).await;
        let mut cashier = self.sign_in_at(lane).await?;
        let order = ItemCommand::CustomAmount {
            price: BIG_ORDER.to_owned(),
            quantity: None,
            code: None,
            department: None,
            tax: Some("none".into()),
            age_min: None,
        };
        let supervisor = harness::sample::employee(catalog::Role::Supervisor);
        cashier
            .run(supervisor.approve(order.into(), "Catering order"))
            .await?;

        let is_card_good = self.demo.fleet.lanes[lane].is_card_good.clone();
        is_card_good.store(true, Ordering::SeqCst);
        cashier.pay_by_card(BIG_PAYMENT).await?;
        is_card_good.store(false, Ordering::SeqCst);

        let receipt = cashier.pay().await?;
        let payment = receipt.offline_card_payments().next();
        let payment = payment.context("the card was not approved offline")?;
        self.start_robot(lane);

        let amount = payment.card.approval.amount;
        let counted = |watch: &FleetMonitor| watch.offline_cards().filter(|total| *total >= amount);
        let total = self
            .wait_for("the store to count the payment", counted)
            .await?;
        self.narrate(&format!(
            "A customer at {} pays {} by card toward a catering order. The terminal cannot reach the \
             acquirer, so it approves the payment offline and stores it. Receipt {} prints.",
            self.title(lane),
            format_money(amount),
            receipt.id
        ));
        self.narrate(&format!(
            "The lanes count it against one limit for the whole store, which now has {} at risk.",
            format_money(total)
        ));
        Ok(payment)
    }

    /// Waits until the store has no more at risk than the `unsettled` amount from before the outage.
    async fn settle_cards(&mut self, payment: &OfflineCardPayment, unsettled: Money) -> Result<()> {
        let settled = |watch: &FleetMonitor| {
            watch
                .offline_cards()
                .filter(|total| total.minor() <= unsettled.minor())
        };
        let total = self
            .wait_for("the card payments to settle", settled)
            .await?;
        self.narrate(&format!(
            "The terminals forward their stored payments, and the acquirer sends head office a \
             signed webhook for each. The {} of receipt {} is settled, and the store has {} at risk.",
            format_money(payment.card.approval.amount),
            payment.source.receipt,
            format_money(total)
        ));
        self.wait_until_settled().await
    }

    async fn kill_the_leader(&mut self) -> Result<InterruptedSale> {
        self.print_heading("The leader dies in the middle of a sale");
        for _ in 0..LEADER_CHANGES_MAX {
            let (lane, _) = self.wait_for_leader().await?;
            let neighbor = (lane + 1) % self.lanes.len();
            self.stop_robots(&[lane, neighbor]).await;
            let mut cashier = self.sign_in_at(lane).await?;
            let reference = Some(cashier.sale.clone());
            cashier
                .run(Command::Cart(CartCommand::OpenCart { reference }))
                .await?;
            let seq = cashier.scan(&mut self.codes, ITEMS_BEFORE).await?;
            let (cart, view) = cashier.cart().await?;
            let replicated = |watch: &FleetMonitor| {
                let status = watch.lane_status(lane)?;
                let is_done = status.journal_seq >= seq && status.unreplicated_entries == 0;
                is_done.then_some(status.is_leader)
            };
            if !self.wait_for("the scans to replicate", replicated).await? {
                // Another lane became the leader in the meantime. Finish this sale and try again on the new
                // leader.
                cashier.pay().await?;
                self.start_robot(lane);
                self.start_robot(neighbor);
                continue;
            }
            let process = &mut self.demo.fleet.lanes[lane].process;
            let pid = process.pid().context("the leader is not running")?;
            process.kill();
            let title = self.title(lane);
            self.narrate(&format!(
                "{title}, the leader, has scanned part of a customer's cart: {}.",
                describe(&cart, &view)
            ));
            self.narrate(&format!(
                "Before the customer can pay, the demo kills {title} with SIGKILL (pid {pid})."
            ));
            return Ok(InterruptedSale {
                lane,
                lane_number: view.lane_number,
                neighbor,
                cart,
                pid,
                killed_at: Instant::now(),
            });
        }
        bail!("the lanes kept electing new leaders")
    }

    async fn take_over(
        &mut self,
        sale: &InterruptedSale,
        payment: &OfflineCardPayment,
    ) -> Result<StoryOutcome> {
        self.print_heading("Another lane takes over the sale");
        let leader = self
            .wait_for("a new leader", FleetMonitor::leader_index)
            .await?;
        self.narrate(&format!(
            "Within {:.1} s, the remaining lanes have elected {} as their leader.",
            sale.killed_at.elapsed().as_secs_f64(),
            self.title(leader)
        ));
        let mut cashier = self.sign_in_at(sale.neighbor).await?;
        cashier.take_over(sale).await?;
        let (cart, view) = cashier.cart().await?;
        ensure!(
            cart.lines == sale.cart.lines,
            "the takeover changed the cart"
        );
        self.narrate(&format!(
            "The customer moves to {}, which takes over the cart. Nothing is scanned twice: {}.",
            self.title(sale.neighbor),
            describe(&cart, &view)
        ));
        cashier.scan(&mut self.codes, ITEMS_AFTER).await?;
        let receipt = cashier.pay().await?;
        ensure!(
            receipt.cart == sale.cart.id,
            "the receipt is for another cart"
        );
        self.narrate(&format!(
            "The cashier scans the last {ITEMS_AFTER} items and takes {} {} in cash. Receipt {} \
             has all {} lines.",
            receipt.totals.total,
            view.currency,
            receipt.id,
            receipt.lines.len()
        ));
        self.start_robot(sale.neighbor);
        let mut survivors = self.lanes.clone();
        survivors.retain(|lane| *lane != sale.lane);
        let sold = self.wait_for_sales(&survivors, RECEIPTS_PER_STEP).await?;
        self.narrate(&format!(
            "With one lane dead and no internet, the store rings up {sold} more receipts."
        ));
        Ok(StoryOutcome {
            killed_lane: self.demo.fleet.lanes[sale.lane].number,
            killed_pid: sale.pid,
            reference: sale.cart.reference.clone(),
            lines_before_kill: sale.cart.lines.len(),
            taken_over_by: self.demo.fleet.lanes[sale.neighbor].number,
            receipt: receipt.id.to_string(),
            offline_payment: payment.card.reference.clone(),
        })
    }

    async fn reconnect(&mut self, sale: &InterruptedSale, at_hq: u64) -> Result<()> {
        self.print_heading("Everything reconnects");
        let is_stuck = self.hq_receipts().await? == at_hq;
        ensure!(
            is_stuck,
            "head office received sales while the internet was down"
        );
        self.demo.fleet.reconnect()?;
        self.demo.fleet.lanes[sale.lane].start()?;
        self.narrate("The demo restores the internet and restarts the dead lane.");
        let connected = |watch: &FleetMonitor| {
            (watch.lane_status(sale.lane)?.mode == Mode::Connected).then_some(())
        };
        self.wait_for("the killed lane to rejoin", connected)
            .await?;
        let mut client = RetryingClient::new(&self.demo.fleet.lanes[sale.lane].dir);
        let surrendered = async {
            while client.fetch_view().await?.register.cart.is_some() {
                sleep(POLL_INTERVAL).await;
            }
            anyhow::Ok(())
        };
        timeout(WAIT_TIMEOUT, surrendered)
            .await
            .context("the killed lane kept the sale open")??;
        self.narrate(&format!(
            "{} recovers from its disk and rejoins. It learns that its sale was taken over and \
             gives up its copy, so the customer is charged only once.",
            self.title(sale.lane)
        ));
        self.start_robot(sale.lane);
        self.wait_for_sales(&[sale.lane], 1).await?;
        self.stop_robots(&self.lanes.clone()).await;
        self.wait_until_settled().await?;
        let now = self.hq_receipts().await?;
        ensure!(now > at_hq, "head office did not catch up");
        self.narrate(&format!(
            "Head office catches up from {at_hq} to {now} receipts."
        ));
        Ok(())
    }

    async fn compare_totals(&mut self) -> Result<()> {
        self.print_heading("The store closes and checks its books");
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let (rows, are_equal) = loop {
            let mut rows = Vec::new();
            for lane in &self.demo.fleet.lanes {
                let store = fetch_store_totals(lane).await?;
                rows.push((lane.process.title.clone(), store));
            }
            let hq = self.demo.watch.hq.fetch_totals().await?;
            rows.push(("Head office".to_owned(), hq));
            // A follower may still be applying the last entries.
            let are_equal = rows.iter().all(|(_, totals)| *totals == hq);
            if are_equal || Instant::now() >= deadline {
                break (rows, are_equal);
            }
            sleep(POLL_INTERVAL).await;
        };
        self.narrate("Each process reports the whole store's sales from its own database:");
        for (title, totals) in &rows {
            self.narrate(&format!("  {}", format_totals_line(title, totals)));
        }
        ensure!(are_equal, "the totals differ");
        Ok(())
    }

    /// Runs `lanemesh verify` and shows its output.
    async fn verify(&mut self) -> Result<()> {
        self.narrate("`lanemesh verify` audits the data of every lane and of head office:");
        let (is_valid, printed) = run_verify(self.demo.folder, self.demo.fleet).await?;
        for line in printed.lines() {
            self.narrate(line);
        }
        ensure!(is_valid, "`lanemesh verify` found a problem");
        self.demo.console.print_line("");
        self.wait_until_settled().await
    }

    fn print_heading(&self, text: &str) {
        let elapsed = format_elapsed(self.demo.fleet.elapsed().as_secs());
        self.demo.console.clear_progress();
        self.demo
            .console
            .print_line(&format!("\n{elapsed:<5} {}", text.to_uppercase()));
    }

    fn narrate(&self, text: &str) {
        self.demo.console.print_paragraph(text);
    }

    fn title(&self, lane: usize) -> &str {
        &self.demo.fleet.lanes[lane].process.title
    }

    async fn hq_receipts(&self) -> Result<u64> {
        Ok(self.demo.watch.hq.fetch_totals().await?.receipts)
    }

    fn start_robot(&mut self, lane: usize) {
        let cashier = RobotCashier {
            pace: Pace::rushed(),
            ..self.demo.cashier(self.demo.fleet.lanes[lane].number)
        };
        self.crews
            .insert(lane, RobotCrew::start(vec![cashier], self.work));
    }

    /// Lets the robots at these lanes finish their baskets and leave.
    async fn stop_robots(&mut self, lanes: &[usize]) {
        for lane in lanes {
            if let Some(crew) = self.crews.remove(lane) {
                crew.finish(WAIT_TIMEOUT, self.report).await;
            }
        }
    }

    /// Signs in at a lane that has no robot.
    async fn sign_in_at(&mut self, lane: usize) -> Result<ScriptedCashier> {
        let seq = |watch: &FleetMonitor| Some(watch.lane_status(lane)?.journal_seq);
        let seq = self.wait_for("the lane to respond", seq).await?;
        let robot = self.demo.cashier(self.demo.fleet.lanes[lane].number);
        let mut cashier = ScriptedCashier {
            client: RetryingClient::new(&robot.dir),
            sale: format!("black-friday-{}-{seq}", robot.lane),
            steps: 0,
        };
        let sign_in = robot.person.sign_in();
        // The lane refuses the sign-in if the robot is still signed in. Ignore that, because the robot's
        // session works just as well.
        let _ = cashier.try_run(sign_in).await?;
        Ok(cashier)
    }

    /// Polls the store until `observe` returns a value.
    async fn wait_for<T>(
        &mut self,
        condition: &str,
        observe: impl Fn(&FleetMonitor) -> Option<T>,
    ) -> Result<T> {
        let mut deadline = Instant::now() + WAIT_TIMEOUT;
        let mut lowest_lag = u64::MAX;
        self.demo
            .console
            .show_progress(&format!("      Waiting for {condition} …"));
        loop {
            for note in self.demo.fleet.supervise() {
                self.narrate(&note);
            }
            self.demo.watch.poll(self.demo.fleet).await;
            if let Some(value) = observe(&self.demo.watch) {
                return Ok(value);
            }

            if let Some(lag) = self.demo.watch.lag()
                && lag < lowest_lag
            {
                lowest_lag = lag;
                deadline = Instant::now() + WAIT_TIMEOUT;
            }

            for crew in self.crews.values_mut() {
                crew.collect_reports(self.report);
                ensure!(
                    !crew.is_idle(),
                    "a robot gave up: {}",
                    self.report.problems.join("; ")
                );
            }
            ensure!(
                Instant::now() < deadline,
                "timed out waiting for {condition}: see the logs in {}, or start over with --fresh",
                self.demo.folder.display_path().display()
            );
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until there is a leader and the other voters could form a quorum without it. Returns the
    /// leader's index and the number of items in its catalog.
    async fn wait_for_leader(&mut self) -> Result<(usize, u64)> {
        let is_expendable = |status: &LaneStatus| {
            let voters = || status.lanes.iter().filter(|peer| peer.voter);
            let others = voters().filter(|peer| peer.reachable && !peer.this_lane);
            others.count() > voters().count() / 2
        };
        self.wait_for("the lanes to elect a leader", |watch| {
            let leader = watch.leader_index()?;
            let status = watch.lane_status(leader)?;
            is_expendable(status).then_some((leader, status.items))
        })
        .await
    }

    async fn wait_until_settled(&mut self) -> Result<()> {
        let settled = |watch: &FleetMonitor| watch.is_settled().then_some(());
        self.wait_for("head office to catch up", settled).await
    }

    /// Waits until every lane in `lanes` has issued `per_lane` more receipts, and returns the total that they
    /// issued.
    async fn wait_for_sales(&mut self, lanes: &[usize], per_lane: u64) -> Result<u64> {
        let receipts = |watch: &FleetMonitor| -> Option<Vec<u64>> {
            lanes
                .iter()
                .map(|lane| Some(watch.lane_status(*lane)?.receipts))
                .collect()
        };
        let before = self.wait_for("the lanes to respond", receipts).await?;
        self.wait_for("the robots to sell", |watch| {
            let now = receipts(watch)?;
            let sold = || {
                now.iter()
                    .zip(&before)
                    .map(|(now, before)| now.saturating_sub(*before))
            };
            sold().all(|sold| sold >= per_lane).then(|| sold().sum())
        })
        .await
    }
}

/// Rings up the interrupted sale one command at a time, so that the story can kill the lane at a known step.
struct ScriptedCashier {
    client: RetryingClient,
    /// An id that is unique across runs. It is used as the cart's reference and as the prefix for command
    /// ids.
    sale: String,
    steps: u32,
}

impl ScriptedCashier {
    /// Executes a command exactly once. The inner result holds the lane's refusal.
    async fn try_run(&mut self, command: Command) -> Result<Result<CommandOutput, RobotError>> {
        self.steps += 1;
        let id = Some(format!("{}/{}", self.sale, self.steps));
        let response = timeout(WAIT_TIMEOUT, self.client.execute(id, command)).await;
        response.context("a lane is not responding")
    }

    async fn run(&mut self, command: Command) -> Result<CommandOutput> {
        Ok(self.try_run(command).await??)
    }

    /// Scans the next `count` codes. Items that need more input, such as a weight, are skipped. Returns the
    /// journal sequence number of the last scan.
    async fn scan(&mut self, codes: &mut [String], count: usize) -> Result<u64> {
        let mut scanned = 0;
        for _ in 0..codes.len() * count {
            codes.rotate_left(1);
            if let Ok(done) = self.try_run(scan(&codes[0])).await? {
                scanned += 1;
                if scanned == count {
                    return Ok(done.seq);
                }
            }
        }
        bail!("the catalog has no items that can simply be scanned")
    }

    /// Takes over the sale. The lane refuses until it has a quorum again.
    async fn take_over(&mut self, sale: &InterruptedSale) -> Result<()> {
        let command = Command::Cart(CartCommand::TakeOver {
            lane: sale.lane_number,
            cart: Some(sale.cart.id),
        });
        while let Err(refusal) = self.try_run(command.clone()).await? {
            let has_time = sale.killed_at.elapsed() < WAIT_TIMEOUT;
            ensure!(has_time, "the sale could not be taken over: {refusal}");
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    async fn cart(&mut self) -> Result<(Cart, LaneView)> {
        let view = timeout(WAIT_TIMEOUT, self.client.fetch_view()).await;
        let mut view = view.context("a lane is not responding")??;
        Ok((view.register.cart.take().context("the cart is gone")?, view))
    }

    async fn pay_by_card(&mut self, amount: &str) -> Result<()> {
        let card = tender(
            model::PaymentMethod::Card { tip: None },
            Some(amount.to_owned()),
        );

        let deadline = Instant::now() + WAIT_TIMEOUT;
        for _ in 0..CARD_ATTEMPTS_MAX {
            self.run(card.clone()).await?;
            let register = loop {
                let register = self.client.fetch_view().await?.register;
                if register.cards.in_flight.is_none() {
                    break register;
                }
                ensure!(
                    Instant::now() < deadline,
                    "the card terminal is not responding"
                );
                sleep(POLL_INTERVAL).await;
            };
            if register.cart.is_some_and(|cart| !cart.tenders.is_empty()) {
                return Ok(());
            }
        }
        bail!("the card was declined")
    }

    async fn pay(&mut self) -> Result<Receipt> {
        let done = self.run(CASH).await?;
        find_receipt(&done)
            .cloned()
            .context("paying did not complete the sale")
    }
}

/// Describes a cart, such as `3 lines for 12.50 USD`.
fn describe(cart: &Cart, view: &LaneView) -> String {
    let total = view.totals.as_ref().map(|totals| totals.total.to_string());
    format!(
        "{} lines for {} {}",
        cart.lines.len(),
        total.unwrap_or_default(),
        view.currency
    )
}
