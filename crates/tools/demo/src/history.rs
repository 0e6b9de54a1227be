//! The sample store's past week, which gives the back office something to show.
//!
//! The history is written to the journal of a lane that has joined but not started yet, because a journal's
//! timestamps never decrease. When that lane starts, the store and head office receive the history like the
//! backlog of any lane that was offline.

mod registers;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use anyhow::{Context, Result};
use catalog::{Customer, Item, Role};
use fastrand::Rng;
use harness::commands::{CARD, CASH, move_stock, void_cart};
use jiff::ToSpan;
use jiff::civil::Date;
use ledger::Fact;
use model::{
    Command, CountedCash, CustomerCommand, DrawerCommand, ItemCommand, LaneCondition, LineCommand,
    PricingCommand, ReturnCommand, SessionCommand, StatusChange, StockOperation,
};
use money::Money;

use harness::sample::{self, SampleEmployee};
use registers::PastStore;

/// Enough to compare today with the same day last week. Every further day delays the first sale.
pub const DAYS_DEFAULT: u16 = 7;

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;
const OPENS_AT_HOUR: i8 = 8;
/// The sales in each hour of an average day, in dollars. The store is quiet, because every process must apply
/// every receipt before the demo starts.
const SALES_BY_HOUR: [u64; 12] = [10, 15, 20, 27, 34, 28, 21, 20, 26, 34, 27, 13];
/// The traffic from Monday to Sunday, as a percentage of the average.
const TRAFFIC_BY_WEEKDAY: [u64; 7] = [80, 82, 88, 96, 118, 134, 104];
/// The start and end of the outage, in minutes after opening.
const OUTAGE_MINUTES: [u64; 2] = [107, 352];
/// The items that sell, most popular first.
const STAPLES: [&str; 40] = [
    "16328", "12191", "12001", "11016", "10004", "13040", "15001", "12229", "16001", "17013",
    "12105", "16025", "18117", "17124", "11042", "16102", "12031", "12176", "16239", "20048",
    "21062", "16074", "15007", "11086", "13046", "12215", "16333", "17040", "18060", "20010",
    "21020", "15060", "16150", "16200", "11003", "10003", "12152", "17090", "20080", "21094",
];
const BASKET_MINOR_MAX: u64 = 4600;
const STAPLE_MIN_STOCK: u64 = 10;

fn format_cents(minor: i64) -> String {
    Money::from_minor(minor, sample::CURRENCY).to_string()
}

/// Returns a cost that leaves a margin of 26% to 43%.
fn cost_minor(item: &Item) -> i64 {
    let spread = ledger::short_digest(item.id.0.as_bytes()) % 18;
    item.price.minor() * (57 + spread as i64) / 100
}

/// Returns whether the history sells this item.
pub fn is_staple(item: &Item) -> bool {
    let is_plain =
        item.selling.is_default() && item.age_min.is_none() && !item.sold_by.is_measured();
    is_plain && STAPLES.contains(&item.id.0.as_str())
}

/// Returns a file of the wanted sample items, with costs and opening stock. The staples get theirs from
/// deliveries instead.
pub fn items_with_stock(is_wanted: fn(&Item) -> bool) -> String {
    let items = sample::items();
    let items = BTreeMap::from_iter(items.iter().map(|item| (item.id.0.as_str(), item)));
    let mut rng = Rng::with_seed(crate::SEED);

    let mut rows = sample::file_text("items").lines();
    let mut text = format!("{},cost,stock,min_stock\n", rows.next().unwrap_or_default());
    for row in rows {
        let _ = match row.split(',').next().and_then(|id| items.get(id)) {
            Some(item) if !is_wanted(item) => continue,
            Some(item) if is_staple(item) => writeln!(text, "{row},,,{STAPLE_MIN_STOCK}"),
            Some(item) if item.selling.is_default() => {
                let cost = format_cents(cost_minor(item));
                writeln!(text, "{row},{cost},{},", rng.u64(12..=60))
            }
            _ => writeln!(text, "{row},,,"),
        };
    }
    text
}

/// Writes `days` closed days, and today so far, to the journal of the lane in `dir`.
pub async fn write(founder: &Path, dir: &Path, days: u16) -> Result<()> {
    let store = PastStore::open(founder, dir)?;
    let generate = move || Shopkeeper::new(store).work(days);
    tokio::task::spawn_blocking(generate)
        .await??
        .save(dir)
        .await
}

/// Something that happens while the store is open.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Happening {
    Sale { budget_minor: u64 },
    Internet { works: bool },
}

/// Decides what happens in the store.
struct Shopkeeper {
    store: PastStore,
    rng: Rng,
    /// The staples and their stock.
    shelves: Vec<(Item, u64)>,
    customers: Vec<Customer>,
    staff: Vec<SampleEmployee>,
    /// Whether today's cashier is the one who stands out in the loss prevention report.
    is_careless: bool,
}

impl Shopkeeper {
    fn new(store: PastStore) -> Shopkeeper {
        let mut staples = sample::items();
        staples.retain(is_staple);
        staples.sort_by_key(|item| STAPLES.iter().position(|id| *id == item.id.0));
        // The cards that the demo suggests keep their offers for a first purchase.
        let suggested = sample::suggested_cards();
        let mut customers = sample::customers();
        customers
            .retain(|it| it.detail.is_empty() && suggested.iter().all(|card| card.scan != it.id.0));
        customers.truncate(30);
        Shopkeeper {
            store,
            rng: Rng::with_seed(crate::SEED),
            shelves: staples.into_iter().map(|item| (item, 0)).collect(),
            customers,
            staff: sample::employees(),
            is_careless: false,
        }
    }

    fn work(mut self, days: u16) -> Result<PastStore> {
        // Leave time for the last sale and for counting the drawers.
        let end = jiff::Timestamp::now() - 5.minutes();
        let end_ms = end.as_millisecond().unsigned_abs();
        let today = end.to_zoned_datetime(self.store.zone.clone()).date();
        for ago in (0..=days).rev() {
            let date = today - i64::from(ago).days();
            let opens = date
                .at(OPENS_AT_HOUR, 0, 0, 0)
                .to_zoned_datetime(self.store.zone.clone())?;
            let opens_ms = opens.timestamp().as_millisecond().unsigned_abs();
            if opens_ms > end_ms {
                break;
            }
            self.store.now_ms = opens_ms - 20 * MINUTE_MS;
            if ago == days {
                self.store.start_lane();
            }
            if ago == days || ago % 7 == 5 {
                self.restock(date)?;
            }
            self.open_drawer(usize::from(ago))?;
            for (at_ms, happening) in self.plan_day(date, opens_ms, end_ms) {
                self.store.now_ms = self.store.now_ms.max(at_ms);
                match happening {
                    Happening::Sale { budget_minor } => self.serve_customer(budget_minor)?,
                    Happening::Internet { works } => self.record_internet(at_ms, works),
                }
            }
            let closes_ms = opens_ms + SALES_BY_HOUR.len() as u64 * HOUR_MS;
            self.store.now_ms = self.store.now_ms.max(closes_ms.min(end_ms));
            self.count_drawer(ago)?;
            if ago > 0 {
                self.close_day()?;
            }
        }
        self.raise_costs()?;
        Ok(self.store)
    }

    /// Returns what happens before `end_ms`, in order. The outage is on the last day that has room for it.
    fn plan_day(&mut self, date: Date, opens_ms: u64, end_ms: u64) -> Vec<(u64, Happening)> {
        let weekday = date.weekday().to_monday_zero_offset().unsigned_abs();
        // Business has been growing for the last three weeks.
        let growth = 42_u64.saturating_sub((end_ms - opens_ms) / (12 * HOUR_MS));
        let traffic = TRAFFIC_BY_WEEKDAY[usize::from(weekday)] + growth;
        let mut plan = Vec::new();
        for (hour, dollars) in (0..).zip(SALES_BY_HOUR) {
            let sales = (dollars * traffic).div_ceil(BASKET_MINOR_MAX);
            let budget_minor = dollars * traffic / sales;
            for place in 0..sales {
                let offset_ms = (place * HOUR_MS + self.rng.u64(..50 * MINUTE_MS)) / sales;
                plan.push((
                    opens_ms + hour * HOUR_MS + offset_ms,
                    Happening::Sale { budget_minor },
                ));
            }
        }
        let [down_ms, up_ms] = OUTAGE_MINUTES.map(|minutes| opens_ms + minutes * MINUTE_MS);
        if (up_ms..up_ms + 24 * HOUR_MS).contains(&end_ms) {
            plan.push((down_ms, Happening::Internet { works: false }));
            plan.push((up_ms, Happening::Internet { works: true }));
        }
        plan.retain(|(at_ms, _)| *at_ms <= end_ms);
        plan.sort_unstable();
        plan
    }

    fn record_internet(&mut self, at_ms: u64, works: bool) {
        let changes = vec![StatusChange {
            at_ms,
            condition: LaneCondition::HeadOffice { reachable: works },
            outages: u32::from(works),
            outage_ms: u64::from(works) * (OUTAGE_MINUTES[1] - OUTAGE_MINUTES[0]) * MINUTE_MS,
            merged: 0,
        }];
        self.store.record(Fact::StatusChanged { changes });
    }

    /// Signs in the employee with this role whose turn it is.
    fn sign_in(&mut self, role: Role, turn: usize) -> Result<()> {
        let mut people = self.staff.iter().filter(|it| it.role == role).cycle();
        let person = people.nth(turn).context("nobody has this role")?;
        self.store.run(person.sign_in())
    }

    fn sign_out(&mut self) -> Result<()> {
        self.store.run(SessionCommand::SignOut)
    }

    /// Receives about ten days' supply of the staples that need it, and writes off a few damaged ones.
    fn restock(&mut self, date: Date) -> Result<()> {
        self.sign_in(Role::Manager, 1)?;
        for (rank, (item, stock)) in (0..).zip(&mut self.shelves) {
            let wanted: u64 = 22 + 200 / (rank + 6);
            let pieces = wanted.saturating_sub(*stock) / 12 * 12;
            if pieces > 0 {
                *stock += pieces;
                let note = date.strftime("DN-%m%d").to_string();
                self.store
                    .run(delivery(item, pieces, cost_minor(item), note))?;
            }
        }
        let (item, stock) = &mut self.shelves[1];
        *stock -= 2;
        let damaged = StockOperation::Adjust {
            reason: "Damaged".to_owned(),
        };
        let write_off = move_stock(&item.id.0, "-2".to_owned(), damaged, None);
        self.store.run(write_off)?;
        self.sign_out()?;
        self.store.commit()
    }

    fn raise_costs(&mut self) -> Result<()> {
        self.sign_in(Role::Manager, 1)?;
        for (item, _) in self.shelves.iter().step_by(5).take(3) {
            let cost = cost_minor(item) * 112 / 100;
            self.store
                .run(delivery(item, 24, cost, "DN-EXPRESS".to_owned()))?;
        }
        self.sign_out()
    }

    fn open_drawer(&mut self, ago: usize) -> Result<()> {
        self.is_careless = ago % 4 == 1;
        self.sign_in(Role::Cashier, ago)?;
        let float = "150.00".to_owned();
        self.store.run(DrawerCommand::OpenDrawer { float })
    }

    fn count_drawer(&mut self, ago: u16) -> Result<()> {
        let difference = match (ago, self.is_careless) {
            (1, true) => -2000,
            (5, true) => -475,
            (3, false) => 25,
            _ => 0,
        };
        let mut left = u32::try_from(self.store.register.contents.cash_minor + difference)?;
        let mut counted = Vec::new();
        for cents in [2000, 500, 100, 25, 1] {
            let value = format_cents(cents.into());
            let pieces = left / cents;
            counted.extend((pieces > 0).then_some(CountedCash {
                value,
                pieces,
                kind: None,
            }));
            left %= cents;
        }
        self.store.run(DrawerCommand::CountDrawer {
            counted,
            stays: None,
        })?;
        self.sign_out()
    }

    fn close_day(&mut self) -> Result<()> {
        self.sign_in(Role::Manager, 0)?;
        self.store.run(DrawerCommand::CloseDay)?;
        self.store.run(DrawerCommand::ReportZ)?;
        self.store.commit()?;
        self.store.run(DrawerCommand::CloseStore { day: None })?;
        self.sign_out()
    }

    fn serve_customer(&mut self, budget_minor: u64) -> Result<()> {
        let lines = self.scan_basket(budget_minor)?;
        if lines == 0 {
            return Ok(());
        }
        if self.rng.u64(..4) == 0 {
            self.store.commit()?;
            let customer = self
                .rng
                .choice(&self.customers)
                .context("no customer")?
                .id
                .clone();
            self.store.run(CustomerCommand::SetCustomer { customer })?;
        }
        let one_in = if self.is_careless { 14 } else { 90 };
        let incident = self.rng.u64(..one_in);
        if let Some(command) = correction(incident, lines) {
            self.store.run(command)?;
        }
        if self.store.register.cart.is_none() {
            return Ok(());
        }
        let by_card = incident != 4 && self.rng.u64(..100) < 62;
        self.pay(by_card)?;
        match incident {
            4 => self.refund_last_sale(),
            5 => {
                let reason = "Making change".to_owned();
                self.store.run(DrawerCommand::NoSale { reason })
            }
            _ => Ok(()),
        }
    }

    /// Scans a few different staples, and returns the number of lines.
    fn scan_basket(&mut self, budget_minor: u64) -> Result<usize> {
        let mut taken = Vec::new();
        let mut left_minor = budget_minor;
        for _ in 0..6 {
            let among = self.rng.u64(4..=self.shelves.len() as u64 * 3 / 2);
            let rank = self.rng.u64(..among.min(self.shelves.len() as u64)) as usize;
            let (item, stock) = &mut self.shelves[rank];
            let price = item.price.minor().unsigned_abs();
            let pieces = ((left_minor.min(1400) + price / 3) / price.max(1)).min(4);
            if pieces == 0
                || left_minor < budget_minor / 8
                || taken.contains(&rank)
                || *stock < pieces + 3
            {
                continue;
            }
            *stock -= pieces;
            left_minor = left_minor.saturating_sub(price * pieces);
            taken.push(rank);
            let code = item.id.to_string();
            let quantity = Some(pieces.to_string());
            self.store.run(ItemCommand::Scan {
                code,
                quantity,
                cart: None,
            })?;
        }
        Ok(taken.len())
    }

    fn pay(&mut self, by_card: bool) -> Result<()> {
        let tender = if by_card { CARD } else { CASH };
        match self.store.run(tender) {
            Ok(()) => self.store.approve_card(self.rng.u64(..10_000)),
            // The store has a minimum for cards.
            Err(_) if by_card => self.pay(false),
            Err(error) => Err(error),
        }
    }

    fn refund_last_sale(&mut self) -> Result<()> {
        self.store.commit()?;
        let last = self.store.register.last_receipt.as_ref();
        let command = ReturnCommand::Return {
            receipt: last.context("no receipt")?.id.to_string(),
            line: 1,
            quantity: None,
            reason: "Wrong item".to_owned(),
            restock: true,
            serial: None,
        };
        self.store.run(command)?;
        self.pay(false)
    }
}

/// Returns the correction that a cashier makes before payment. Most incident numbers stand for none.
fn correction(incident: u64, lines: usize) -> Option<Command> {
    Some(match incident {
        0 | 1 if lines > 1 => Command::Line(LineCommand::VoidLine { line: 1 }),
        2 => void_cart("Customer left"),
        3 => Command::Pricing(PricingCommand::Discount {
            line: Some(1),
            percent: Some("15".to_owned()),
            amount: None,
            reason: "Dented package".to_owned(),
        }),
        6 => Command::Line(LineCommand::OverridePrice {
            line: 1,
            unit_price: "0.95".to_owned(),
            reason: "Shelf price differs".to_owned(),
        }),
        _ => return None,
    })
}

fn delivery(item: &Item, pieces: u64, cost_minor: i64, note: String) -> Command {
    let receive = StockOperation::Receive {
        reference: Some(note),
    };
    move_stock(
        &item.id.0,
        pieces.to_string(),
        receive,
        Some(format_cents(cost_minor)),
    )
}
