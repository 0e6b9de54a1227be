//! Stores that send each sale as it happens, to real head office processes, while their long polls wait.

use std::cell::Cell;
use std::time::Duration;

use ::workload::measurements::Measurement;
use anyhow::{Result, ensure};
use futures::future::{join_all, try_join_all};
use harness::Store;
use harness::processes::Process;
use hq_http::{HqAddress, HqConfig, HttpHqLink};
use sync::{HqLinkError, SyncLink, retry_delay};
use tokio::time::{Instant, sleep, sleep_until};
use wire::{HQ_HEARTBEAT_INTERVAL, HqAck, HqBatch, HqPoll, PackedEntries};

use super::{BenchHqArgs, SendingStore, check_complete};
use crate::store::{launcher, print_stage};

/// The most sales in one batch. Every batch that a store might send is built in advance.
const BATCH_SALES_MAX: usize = 5;
/// The number of consecutive failures at which the benchmark gives up. They take about two minutes.
const FAILURES_MAX: u32 = 60;
/// The time that the stores get to open their long polls.
const WARM_UP: Duration = Duration::from_secs(3);

struct LiveStore<'a> {
    store: &'a SendingStore,
    /// A link to each process. A failure moves on to the next one, as a load balancer would.
    links: Vec<HttpHqLink>,
    current: Cell<usize>,
    /// For each sale, the batches that start with it, shortest first.
    batches: Vec<Vec<HqBatch>>,
    requests: Cell<u32>,
    failures: Cell<u32>,
}

impl LiveStore<'_> {
    fn new<'a>(
        store: &'a SendingStore,
        place: usize,
        addresses: &[String],
    ) -> Result<LiveStore<'a>> {
        let mut links = Vec::new();
        for address in addresses {
            let address = HqAddress::new(&format!("http://{address}"), None)?;
            links.push(HttpHqLink::new(&address, &store.secret)?);
        }

        let mut batches = Vec::new();
        for first in 0..store.sales.len() {
            let lasts = (first..store.sales.len()).take(BATCH_SALES_MAX);
            let choices =
                lasts.map(|last| store.batch(&store.sales[first..=last], PackedEntries::pack_fast));
            batches.push(choices.collect::<Result<_>>()?);
        }

        Ok(LiveStore {
            store,
            links,
            current: Cell::new(place),
            batches,
            requests: Cell::new(0),
            failures: Cell::new(0),
        })
    }

    fn link(&self) -> &HttpHqLink {
        &self.links[self.current.get() % self.links.len()]
    }

    /// Waits for as long as a lane does after this many failures.
    async fn back_off(&self, failures: u32) {
        let jitter = u64::from(u16::from_be_bytes([self.store.id.0[0], self.store.id.0[1]]));
        sleep(retry_delay(failures, jitter)).await;
    }

    async fn deliver(&self, batch: &HqBatch) -> Result<HqAck> {
        let mut failures = 0;
        loop {
            self.requests.update(|count| count + 1);
            match self.link().deliver(batch.clone()).await {
                Err(HqLinkError::Unreachable(_)) if failures < FAILURES_MAX => failures += 1,
                outcome => return Ok(outcome?),
            }

            self.failures.update(|count| count + 1);
            self.current.update(|current| current + 1);
            self.back_off(failures).await;
        }
    }

    /// Keeps a long poll open forever. `first_wait` spreads the ends of the stores' polls over time.
    async fn poll(&self, first_wait: Duration) {
        let mut poll = HqPoll::default();
        let mut wait = first_wait;
        loop {
            match self.link().poll(self.store.id, poll.clone()).await {
                Ok(response) => {
                    poll.seen = response.versions;
                    poll.wait_ms =
                        std::mem::replace(&mut wait, HQ_HEARTBEAT_INTERVAL).as_millis() as u64;
                }
                Err(_) => self.back_off(FAILURES_MAX).await,
            }
        }
    }

    /// Sells at the times that `due` gives. Like a lane, a store has one batch in flight, pauses when asked, and then
    /// sends all new sales. Latency is measured from each sale's scheduled time, so it includes every wait.
    async fn sell(&self, due: impl Fn(usize) -> Instant) -> Result<Vec<Duration>> {
        let mut latencies = Vec::new();
        let mut not_before = due(0);

        while let Some(choices) = self.batches.get(latencies.len()) {
            let first = latencies.len();
            sleep_until(due(first).max(not_before)).await;

            let now = Instant::now();
            let more = (1..choices.len())
                .filter(|more| due(first + *more) <= now)
                .count();
            not_before = now + self.deliver(&choices[more]).await?.pause();
            latencies.extend((first..=first + more).map(|sale| due(sale).elapsed()));
        }
        Ok(latencies)
    }
}

/// The head office processes.
struct Servers<'a> {
    args: &'a BenchHqArgs,
    site: Store,
    addresses: Vec<String>,
    processes: Vec<Process>,
}

impl Servers<'_> {
    async fn start(&self, index: usize) -> Result<Process> {
        let mut options = vec!["--listen", &self.addresses[index], "--json"];
        let dir = match &self.args.database {
            Some(database) => {
                options.extend(["--database", database]);
                self.site.path(&format!("hq-{index}"))
            }
            None => self.site.hq_dir(),
        };

        let process = launcher().spawn("hq", &dir, &options)?;
        process.wait_running().await;
        Ok(process)
    }

    /// Returns the CPU time of the processes and of the database so far.
    fn cpu_time(&self) -> Option<Duration> {
        let own = self.processes.iter().map(Process::cpu_time);
        own.chain([database_cpu_time(self.args)]).sum()
    }
}

fn database_cpu_time(args: &BenchHqArgs) -> Option<Duration> {
    let servers = args.database_pid.iter().copied();
    let backends = servers.clone().flat_map(platform::process::children);
    // A backend may have ended since it was listed.
    let backends = backends.filter_map(platform::process::cpu_time).map(Some);
    servers
        .map(platform::process::cpu_time)
        .chain(backends)
        .sum()
}

/// Returns the time that this process takes to bring the reports up to date, and the CPU time.
async fn finish_reports(
    args: &BenchHqArgs,
    hq: &hq::HeadOffice,
) -> Result<(Duration, Option<Duration>)> {
    let cpu_time =
        || Some(platform::process::cpu_time(std::process::id())? + database_cpu_time(args)?);
    let (started, before) = (Instant::now(), cpu_time());

    hq.project_reports().await?;
    Ok((started.elapsed(), spent(before, cpu_time())))
}

/// Fails unless the chain's report counts each receipt once.
async fn check_reports(hq: &hq::HeadOffice) -> Result<()> {
    let count = |sql: &'static str| hq.read(move |tx| tx.fetch_one::<i64>(sql, Vec::new()));

    // Kind 1 has a row for each store, and the periods below 100,000,000 are days.
    let receipts = count("SELECT count(*) FROM report_receipt").await?;
    let in_stores = count("SELECT CAST(sum(receipts) AS BIGINT) FROM report_total WHERE kind = 1 AND period < 100000000").await?;
    let in_sums = count("SELECT CAST(sum(receipts) AS BIGINT) FROM report_sum WHERE kind = 1 AND period < 100000000").await?;

    // The sums count a receipt for its region, and for the chain.
    let totals = hq.totals(None).await?;
    let sold: u64 = totals.iter().map(|row| row.total.sales.receipts).sum();
    ensure!(
        [receipts, in_stores, in_sums] == [sold, sold, 2 * sold].map(u64::cast_signed),
        "{sold} sales were sent, but the reports count {receipts}, {in_stores} and half of {in_sums}"
    );
    Ok(())
}

fn spent(before: Option<Duration>, after: Option<Duration>) -> Option<Duration> {
    after?.checked_sub(before?)
}

pub async fn measure(
    args: &BenchHqArgs,
    mut site: Store,
    config: HqConfig,
    stores: &[SendingStore],
) -> Result<Vec<Measurement>> {
    ensure!(
        args.processes == 1 || args.database.is_some(),
        "several processes need --database"
    );

    let addresses = Vec::from_iter((0..args.processes).map(|_| site.reserve_address()));
    let live = stores
        .iter()
        .enumerate()
        .map(|(place, store)| LiveStore::new(store, place, &addresses));
    let live = live.collect::<Result<Vec<_>>>()?;

    let mut servers = Servers {
        args,
        site,
        addresses,
        processes: Vec::new(),
    };
    for index in 0..servers.addresses.len() {
        servers.processes.push(servers.start(index).await?);
    }

    let polls = (0..).zip(&live).map(|(place, store)| {
        store.poll(WARM_UP + HQ_HEARTBEAT_INTERVAL * place / live.len() as u32)
    });
    let (mut measurements, cpu_time) = tokio::select! {
        measured = sell(&mut servers, &live) => measured?,
        _ = join_all(polls) => anyhow::bail!("there are no live stores"),
    };
    servers.processes.iter_mut().for_each(Process::kill);

    let running = hq_http::serve(config).await?;
    let (lag, reports_cpu_time) = finish_reports(args, running.hq()).await?;
    check_complete(running.hq(), stores).await?;
    check_reports(running.hq()).await?;
    running.shutdown().await;

    measurements.push(Measurement::from_durations(
        "last live sale → in the reports",
        &[lag],
    ));
    if let Some((selling, reports)) = cpu_time.zip(reports_cpu_time) {
        let sales = (args.live_stores * args.live_sales) as f64;
        let each = (selling + reports).as_secs_f64() * 1e6 / sales;
        measurements.push(Measurement::single("CPU time per live sale", "µs", each));
    }
    Ok(measurements)
}

/// Sells on a fixed schedule. Also returns head office's CPU time, unless a process was killed.
async fn sell(
    servers: &mut Servers<'_>,
    live: &[LiveStore<'_>],
) -> Result<(Vec<Measurement>, Option<Duration>)> {
    let args = servers.args;
    sleep(WARM_UP).await;
    for store in live {
        // A live store is already connected.
        store.link().deliver(HqBatch::empty(store.store.id)).await?;
    }

    print_stage("selling");
    let interval = Duration::from_secs(1) / args.rate;
    let (started, cpu_time) = (Instant::now(), servers.cpu_time());
    let due = |place: usize, sale: usize| started + interval * (sale * live.len() + place) as u32;

    let selling = live
        .iter()
        .enumerate()
        .map(|(place, store)| store.sell(move |sale| due(place, sale)));
    let killing = async {
        if args.kill {
            sleep_until(due(0, args.live_sales / 2)).await;
            servers.processes[0].kill();
            servers.processes[0] = servers.start(0).await?;
        }
        Ok(())
    };
    let latencies = tokio::try_join!(try_join_all(selling), killing)?.0.concat();

    let seconds = started.elapsed().as_secs_f64();
    let total = |count: fn(&LiveStore<'_>) -> u32| f64::from(live.iter().map(count).sum::<u32>());
    let measurements = vec![
        Measurement::from_durations("live sale → durable at head office", &latencies),
        Measurement::single("live sales", "1/s", latencies.len() as f64 / seconds)
            .against(f64::from(args.rate)),
        Measurement::single(
            "live batches",
            "1/s",
            total(|it| it.requests.get()) / seconds,
        ),
        Measurement::single(
            "live batches that were sent again",
            "count",
            total(|it| it.failures.get()),
        ),
    ];

    let cpu_time = if args.kill {
        None
    } else {
        spent(cpu_time, servers.cpu_time())
    };
    Ok((measurements, cpu_time))
}
