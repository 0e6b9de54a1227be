//! Measures the latency of commands that query the store's state. It is measured first with no pending
//! entries, and again after the lane has been selling offline. The lane must not get slower as pending
//! entries accumulate.

use std::time::Duration;

use anyhow::{Result, ensure};
use api::Mode;
use catalog::Customer;
use futures::future::try_join_all;
use harness::commands::CASH;
use harness::{Store, sample};
use lane_http::LaneClient;
use model::{Command, CustomerCommand};
use workload::measurements::Measurement;

use super::store::{
    BenchStoreArgs, CART_LINES, execute, print_stage, scan_command, sign_in, time_command,
    void_command,
};

/// The number of lines per offline sale. It is large so that many scans run concurrently. One in every
/// `CUSTOMER_EVERY` sales has a customer.
const SALE_LINES: u32 = 40;
const CUSTOMER_EVERY: u32 = 10;
/// The pause between samples, which lets the other lane processes go idle.
const PAUSE: Duration = Duration::from_millis(50);
/// The index of the lane under measurement.
const LANE: usize = 1;

/// An item that no other benchmark sells, and an offer for that item. The offer has a per-customer limit, and
/// is applied even when the lane is offline.
const LIMITED_ITEM: &str = "20048";
const LIMITED_OFFER: &str = "bench-limited";
pub const LIMITED_PROMOTION: &str = r#"
[[promotion]]
id = "bench-limited"
name = "Half price, 1,000 to a customer"
percent_off = 50
items = ["20048"]
limit = { customer = 1000 }
"#;

/// Times two store queries, first with no pending entries and then with many. Kills the lanes and does
/// not restart them.
pub async fn measure_with_pending(
    store: &mut Store,
    args: &BenchStoreArgs,
) -> Result<Vec<Measurement>> {
    print_stage("store queries, nothing pending");
    store.wait_connected().await;
    let lane = store.lanes.swap_remove(LANE);
    let queries = QueryBench {
        client: &lane.client,
        customers: sample::customers(),
        samples: args.scans / 10,
    };
    sign_in(&lane.client).await?;
    let none = queries.times().await?;

    store.lanes.clear();
    lane.wait_offline().await;
    print_stage("selling offline");
    queries.sell_offline(args.pending).await?;
    print_stage(&format!("store queries, {} entries pending", args.pending));
    let many = queries.times().await?;
    let queries = ["scan with a limited offer in the cart", "set customer"];
    Ok(itertools::izip!(queries, &none, &many)
        .flat_map(|(label, none, many)| compare(label, none, many, args.pending))
        .collect())
}

/// Returns three measurements: the latency with no pending entries, the latency with many, and the ratio
/// between their 99th percentiles. The second measurement uses the median of the first as its baseline.
fn compare(label: &str, none: &[Duration], many: &[Duration], pending: u64) -> [Measurement; 3] {
    let none = Measurement::from_durations(format!("{label}, none pending"), none);
    let many =
        Measurement::from_durations(format!("{label}, {pending} pending"), many).against(none.p50);
    let ratio = many.p99 / none.p99;
    let ratio = Measurement::single(format!("{label}, p99 ÷ p99"), "times", ratio);
    [none, many, ratio]
}

/// Times commands for which a lane must query the store's state.
struct QueryBench<'a> {
    client: &'a LaneClient,
    customers: Vec<Customer>,
    samples: u32,
}

impl QueryBench<'_> {
    async fn times(&self) -> Result<[Vec<Duration>; 2]> {
        Ok([
            self.limited_scans().await?,
            self.set_customer_times().await?,
        ])
    }

    async fn limited_scans(&self) -> Result<Vec<Duration>> {
        let mut times = Vec::new();
        for n in 0..self.samples {
            if n.is_multiple_of(CART_LINES) {
                self.open_limited_cart().await?;
            }
            times.push(self.timed(scan_command(n)).await?);
            if n % CART_LINES == CART_LINES - 1 || n + 1 == self.samples {
                execute(self.client, void_command()).await?;
            }
        }
        Ok(times)
    }

    /// Starts a sale to which the limited offer applies.
    async fn open_limited_cart(&self) -> Result<()> {
        execute(self.client, harness::commands::scan(LIMITED_ITEM)).await?;
        execute(self.client, self.set_customer(0)).await?;
        let totals = self.client.view().await?.totals;
        let mut promotions = totals.iter().flat_map(|totals| &totals.promotions);
        ensure!(
            promotions.any(|promotion| promotion.promotion == LIMITED_OFFER),
            "the limited offer was not applied"
        );
        Ok(())
    }

    async fn set_customer_times(&self) -> Result<Vec<Duration>> {
        let mut times = Vec::new();
        execute(self.client, scan_command(0)).await?;
        for n in 0..self.samples {
            times.push(self.timed(self.set_customer(n)).await?);
            execute(
                self.client,
                Command::Customer(CustomerCommand::UnsetCustomer),
            )
            .await?;
        }
        execute(self.client, void_command()).await?;
        Ok(times)
    }

    /// Waits until the store has applied everything it can, then times a command.
    async fn timed(&self, command: Command) -> Result<Duration> {
        tokio::time::sleep(PAUSE).await;
        let status = self.client.status().await?;
        if status.mode == Mode::Connected {
            while self.client.wait_until_committed(status.journal_seq).await? < status.journal_seq {
            }
        }
        time_command(self.client, command).await
    }

    fn set_customer(&self, n: u32) -> Command {
        let customer = &self.customers[n as usize % self.customers.len()];
        harness::commands::set_customer(&customer.id.0)
    }

    /// Completes sales until the number of pending entries reaches `pending`. The scans in each sale are sent
    /// concurrently.
    async fn sell_offline(&self, pending: u64) -> Result<()> {
        let mut n = 0;
        while self.client.status().await?.unreplicated_entries < pending {
            let scans = (0..SALE_LINES).map(|line| scan_command(n * SALE_LINES + line));
            try_join_all(scans.map(|scan| execute(self.client, scan))).await?;
            if n.is_multiple_of(CUSTOMER_EVERY) {
                execute(self.client, self.set_customer(n / CUSTOMER_EVERY)).await?;
            }
            execute(self.client, CASH).await?;
            n += 1;
        }
        Ok(())
    }
}
