//! Two stores of one head office, in which every lane keeps trying to spend the same gift card and the same points.
//!
//! It is judged by the receipts alone: never more is spent than there was, and in the end all of it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use catalog::{Customer, Record};
use futures::future::join_all;
use ledger::{ExceptionKind, StoreView};
use sale::{Command, PayWith, Pin, Receipt, Tender};
use tokio::time::{Instant, sleep};
use wire::{HqPublish, HqRecord};

use crate::checks::{Check, unsettled};
use crate::goods;
use crate::random::Dice;
use crate::store::{Slot, Store};

const CUSTOMER: &str = "900";
const GIFT_CARD: &str = "G-CHAIN";
const CARD_MINOR: i64 = 2_000;
/// What 40 boxes of eggs earn.
const POINTS: i64 = 170;
/// Between two customers of a lane, in milliseconds.
const PAUSE_MS: (u64, u64) = (500, 12_000);
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Longer than a store takes to notice that head office is back.
const AT_REST_FOR: Duration = Duration::from_secs(35);
const CASH: Command = Command::TenderCash { amount: None };

pub struct TwoStores {
    stores: [Arc<Store>; 2],
    /// By the names of their lanes, and their numbers.
    receipts: Mutex<BTreeMap<(String, String), Receipt>>,
}

fn scan(code: &str, quantity: &str) -> Command {
    Command::Scan {
        code: code.to_owned(),
        quantity: Some(quantity.to_owned()),
    }
}

fn customer() -> Command {
    Command::SetCustomer {
        customer: CUSTOMER.into(),
    }
}

impl TwoStores {
    /// Opens a second store of two lanes, and has the card bought and the points earned in the first.
    pub async fn open(first: Arc<Store>) -> anyhow::Result<TwoStores> {
        let second = first.second();
        let founder = second.create().await?;
        let process = founder.process().context("the second store does not run")?;
        second
            .join(&(founder, process))
            .await
            .context("nobody could join the second store")?;
        let records = Vec::from_iter(HqRecord::of(&Record::Customer(Customer::new(
            CUSTOMER.into(),
        ))));
        first.office.publish(HqPublish {
            author: "head office".to_owned(),
            stores: None,
            records,
        })?;
        let chain = TwoStores {
            stores: [first, second],
            receipts: Mutex::default(),
        };
        chain.rest().await;
        let sale = [
            goods::gift_card_sale(GIFT_CARD),
            CASH,
            scan("EGGS", "40"),
            customer(),
            CASH,
        ];
        chain.serve(&chain.stores[0].slots()[0], &sale).await;
        ensure!(
            chain.sum(|receipt| receipt.totals.points_total()) == POINTS,
            "the points were not earned"
        );
        Ok(chain)
    }

    async fn rest(&self) {
        while self.stores.iter().any(|store| unsettled(store).is_some()) {
            sleep(LOOK_EVERY).await;
        }
    }

    /// Whatever a lane refuses or loses, the customer pays in cash.
    async fn serve(&self, slot: &Slot, commands: &[Command]) {
        let sign_in = Command::SignIn {
            employee: goods::MANAGER.into(),
            pin: Pin(goods::PIN.to_owned()),
        };
        let Some(process) = slot.process() else {
            return;
        };
        // The first payment ends a sale that an earlier process has left.
        for command in [&sign_in, &CASH].into_iter().chain(commands) {
            let printed = match process.command(command.clone()).await {
                Some(Ok(done)) => done.events.into_iter().find_map(|event| match event {
                    sale::Event::Completed { receipt, .. } => Some(receipt),
                    _ => None,
                }),
                // A process that was killed may have made one without saying so.
                Some(Err(_)) => process.lane.view().borrow().register.last_receipt.clone(),
                None => return,
            };
            let mut receipts = self.receipts.lock().unwrap_or_else(PoisonError::into_inner);
            receipts
                .extend(printed.map(|receipt| ((slot.name.clone(), receipt.id.clone()), *receipt)));
        }
    }

    /// A sale too small to earn a point.
    async fn spend(&self, slot: &Slot, with: PayWith) {
        let tender = Command::Tender { with, amount: None };
        self.serve(slot, &[scan("BANANAS", "0.5"), customer(), tender, CASH])
            .await;
    }

    fn ways() -> [PayWith; 2] {
        [
            PayWith::Points,
            PayWith::GiftCard {
                number: GIFT_CARD.to_owned(),
            },
        ]
    }

    pub async fn sell(&self, dice: &Dice, until: Instant) {
        let slots = Vec::from_iter(self.stores.iter().flat_map(|store| store.slots()));
        let lanes = slots.iter().map(|slot| async move {
            let mut dice = dice.fork(&format!("customers of {}", slot.name));
            while Instant::now() < until {
                sleep(Duration::from_millis(dice.between(PAUSE_MS.0, PAUSE_MS.1))).await;
                self.spend(slot, dice.pick(&TwoStores::ways()).clone())
                    .await;
            }
        });
        join_all(lanes).await;
    }

    fn sum(&self, of: impl Fn(&Receipt) -> i64) -> i64 {
        self.receipts
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .values()
            .map(of)
            .sum()
    }

    /// Points, and cents of the card.
    fn spent(&self) -> (i64, i64) {
        let by =
            |units: fn(&Tender) -> i64| self.sum(|receipt| receipt.tenders.iter().map(units).sum());
        let points = by(|tender| {
            if let Tender::Points { points, .. } = tender {
                *points
            } else {
                0
            }
        });
        (
            points,
            by(|tender| {
                if let Tender::GiftCard { amount, .. } = tender {
                    amount.minor()
                } else {
                    0
                }
            }),
        )
    }

    /// Once everything works again, the customer spends the rest in the second store.
    pub async fn finish(&self) {
        let [first, second] = &self.stores;
        for slot in self.stores.iter().flat_map(|store| store.slots()) {
            self.serve(&slot, &[]).await;
        }
        self.rest().await;
        sleep(AT_REST_FOR).await;
        first.timeline.note(
            "customer",
            format!("has spent {:?} in points and cents", self.spent()),
        );
        let mut before = None;
        let is_within = |(points, minor)| points <= POINTS && minor <= CARD_MINOR;
        while before.replace(self.spent()) != Some(self.spent()) && is_within(self.spent()) {
            for with in TwoStores::ways() {
                self.spend(&second.slots()[0], with).await;
            }
        }
        first.count(|counts| counts.sales_in_chain = self.sum(|_| 1) as u64);
        let (points, minor) = self.spent();
        let what =
            format!("{points} of {POINTS} points and {minor} of {CARD_MINOR} cents were spent");
        if points > POINTS || minor > CARD_MINOR {
            first
                .timeline
                .violation(Check::NeverOverspent, "customer", what);
        } else if points < POINTS || minor < CARD_MINOR {
            first.timeline.violation(Check::Credit, "customer", what);
        }
        for (slot, process) in self.stores.iter().flat_map(|store| store.running()) {
            let told = process
                .lane
                .read(|tables| StoreView::new(tables).exception_list())
                .unwrap_or_default();
            // A lane that came back has settled what it left behind.
            let is_stranded = |kind| {
                matches!(
                    kind,
                    ExceptionKind::SaleStranded | ExceptionKind::RightsStranded
                )
            };
            for wrong in told
                .iter()
                .filter(|one| !is_stranded(one.kind) || one.settled.is_none())
            {
                first.timeline.violation(
                    Check::AccusedRightly,
                    &slot.name,
                    wrong.message.to_string(),
                );
            }
        }
    }

    pub async fn close(&self) {
        for slot in self.stores[1].slots() {
            self.stores[1].close(&slot).await;
        }
    }
}
