//! `bench reservations`: measures the cost of ensuring that limited resources are spent only once.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use api::{CommandRequest, LaneProblem};
use clap::Args;
use futures::future::try_join_all;
use harness::Lane;
use harness::commands::{CASH, scan, sell_item, tender, tender_cash};
use lane_http::LaneClient;
use ledger::{Grant, Wallet};
use model::{CartEvent, Command, Event, LimitedResource, PaymentMethod, Refusal, Reservation};
use node::Report;
use sale::Reservations;
use workload::measurements::Measurement;

use super::promotions::compile_book;
use super::sale::{BenchRegister, InMemoryCatalog};
use super::store::{
    SAMPLE_CODES, execute, print_stage, report, scan_command, sign_in, start_store, time_command,
};

const OFFER: &str = "doorbuster";
/// The sample store's 25.00 gift card.
const GIFT_CARD: &str = "20160";
/// The pause between timed commands, which lets the other lanes go idle.
const PAUSE: Duration = Duration::from_millis(20);

#[derive(Debug, Args)]
pub struct BenchReservationsArgs {
    /// The number of times to spend from a lane's share in each in-memory measurement.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(1..))]
    spends: u32,
    /// The number of gift card payments, each of which needs a round trip for its grant.
    #[arg(long, default_value_t = 300)]
    grants: u32,
    /// The number of lane processes that sell the limited item.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(3..=50))]
    lanes: u32,
    /// The sales of the limited item per second, across all lanes.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
    /// The sales of the limited item per lane. The store's limit is exactly enough for all of them.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    sales: u32,
}

pub async fn run(args: &BenchReservationsArgs) -> Result<Report> {
    print_stage("spending from a share");
    let mut measurements = vec![measure_local_spends(args.spends)?];
    measurements.extend(measure_limited_scans(args.spends)?);
    print_stage("grants by round trip, in a store of three lanes");
    let mut store = start_store().await?;
    let mut follower = &store.lanes[1].client;
    if follower.status().await?.is_leader {
        follower = &store.lanes[2].client;
    }
    measurements.extend(grants(follower, args.grants).await?);
    store.wait_connected().await;
    for number in store.lanes.len() + 1..=args.lanes as usize {
        print_stage(&format!("lane {number} joins"));
        store.join_lane(number).await;
    }
    print_stage(&format!("{} lanes sell one limited item", args.lanes));
    measurements.extend(measure_rush(&store.lanes, args).await?);
    Ok(report("reservations", "", &measurements))
}

fn offer(item: &str, limit: u32) -> String {
    format!(
        "schema = 1\n[[promotion]]\nid = '{OFFER}'\nname = 'Door-buster'\nprice = '0.01'\nitems = ['{item}']\n\
         limit = {{ store = {limit} }}\n"
    )
}

/// Returns a wallet whose share covers the offer's entire limit, and a reservation for one unit of the offer.
fn full_wallet(spends: u32) -> (Wallet, Reservation) {
    let mut wallet = Wallet::new(1);
    let resource = LimitedResource::Offer {
        promotion: OFFER.to_owned(),
        day: None,
        customer: None,
        limit: spends,
    };
    let units = spends.into();
    let want = wallet.start_request(Reservation { resource, units }, 0);
    wallet.finish_request(
        &want,
        Some(&Grant {
            units,
            shortage: None,
        }),
        0,
    );
    (
        wallet,
        Reservation {
            units: 1,
            ..want.share.reservation
        },
    )
}

/// Measures the in-memory work of spending from a share, excluding the journal write.
fn measure_local_spends(spends: u32) -> Result<Measurement> {
    let (mut wallet, reservation) = full_wallet(spends);
    let mut times = Vec::new();
    for _ in 0..spends {
        let began = Instant::now();
        let (drawn, _) = Reservations::from_shares(&wallet.spendable_shares(0), false)
            .draw_from_shares(&reservation);
        wallet.spend(&drawn, 0);
        times.push(began.elapsed().as_secs_f64() * 1e6);
    }
    ensure!(
        wallet.spendable_shares(0).is_empty(),
        "the share was not spent"
    );
    Ok(Measurement::from_samples(
        "local spend from a share",
        "µs",
        times,
    ))
}

/// Compares the time to scan a limited item in two cases: the lane needs no reservations, or the lane draws
/// on its share.
fn measure_limited_scans(spends: u32) -> Result<[Measurement; 3]> {
    let shelf = InMemoryCatalog::new(&[], 1);
    let item = shelf.items.keys().next().context("the shelf has an item")?;
    let book = compile_book(&offer(&item.0, spends))?;
    let scan = scan(&shelf.barcode_for(item)?);
    let start = BenchRegister::open(&shelf, &book)?;
    let (mut wallet, _) = full_wallet(spends);
    let mut sole = Vec::new();
    let mut shared = Vec::new();
    for _ in 0..spends {
        let mut one = start.clone();
        let mut other = start.clone();
        let began = Instant::now();
        one.submit(&scan)?;
        sole.push(began.elapsed().as_secs_f64() * 1e6);
        let began = Instant::now();
        for event in other.submit_with_reservations(
            &scan,
            Reservations::from_shares(&wallet.spendable_shares(0), false),
        )? {
            if let Event::Cart(CartEvent::ReservationsHeld { drawn, .. }) = event {
                wallet.spend(&drawn, 0);
            }
        }
        shared.push(began.elapsed().as_secs_f64() * 1e6);
    }
    ensure!(
        wallet.spendable_shares(0).is_empty(),
        "not every scan drew on the share"
    );
    let overhead = shared
        .iter()
        .zip(&sole)
        .map(|(shared, sole)| shared - sole)
        .collect();
    let sole =
        Measurement::from_samples("scan of a limited item, without reservations", "µs", sole);
    let shared = Measurement::from_samples("the same, spending from a share", "µs", shared)
        .against(sole.p50);
    Ok([
        sole,
        shared,
        Measurement::from_samples(
            "the difference: one more pricing, and the spend",
            "µs",
            overhead,
        ),
    ])
}

async fn timed(client: &LaneClient, command: Command) -> Result<Duration> {
    tokio::time::sleep(PAUSE).await;
    let began = Instant::now();
    // A grant can arrive too late, for example when a disk stalls. The cashier then retries, and the retry
    // counts toward the time.
    let request = CommandRequest { id: None, command };
    match client.execute(&request).await? {
        Ok(_) => {}
        Err(LaneProblem::Refused {
            refusal: Refusal::NotConfirmed { .. },
            ..
        }) => drop(execute(client, request.command).await?),
        Err(problem) => bail!("a command failed: {problem:?}"),
    }
    Ok(began.elapsed())
}

async fn read_counter(client: &LaneClient, name: &str) -> Result<u64> {
    let counters = client.get_json("/v1/reservations").await?;
    counters[name]
        .as_u64()
        .context("the lane counts round trips")
}

/// Alternates between paying one cent in cash and one cent by gift card.
async fn grants(client: &LaneClient, count: u32) -> Result<[Measurement; 3]> {
    let cent = || Some("0.01".to_owned());
    let mut cash = Vec::new();
    let mut cards = Vec::new();
    let before = read_counter(client, "round_trips").await?;
    let mut waits = Vec::new();
    for n in 0..count {
        let number = format!("BENCH-{n}");
        let card = sell_item(GIFT_CARD.to_owned(), Some(number.clone()));
        for command in [card, CASH, scan_command(n), tender_cash(cent())] {
            execute(client, command).await?;
        }
        let seq = client.status().await?.journal_seq;
        client.wait_until_committed(seq).await?;
        let waited_us = read_counter(client, "waited_us").await?;
        let gift_card = tender(PaymentMethod::GiftCard { number }, cent());
        cards.push(timed(client, gift_card).await?);
        waits.push(Duration::from_micros(
            read_counter(client, "waited_us").await? - waited_us,
        ));
        let seq = client.status().await?.journal_seq;
        client.wait_until_committed(seq).await?;
        cash.push(timed(client, tender_cash(cent())).await?);
        execute(client, CASH).await?;
    }
    ensure!(
        read_counter(client, "round_trips").await? - before >= count.into(),
        "not every card was granted by the store"
    );
    let cash = Measurement::from_durations("tender in cash, over HTTP", &cash);
    let cards =
        Measurement::from_durations("tender by gift card, with its grant by round trip", &cards)
            .against(cash.p50);
    let grant = Measurement::from_durations("of that, the grant", &waits).against(cash.p50);
    Ok([cash, cards, grant])
}

async fn measure_rush(lanes: &[Lane], args: &BenchReservationsArgs) -> Result<[Measurement; 4]> {
    let limit = args.sales * args.lanes;
    lanes[0]
        .import("promotions", &offer(&SAMPLE_CODES[0], limit))
        .await;
    for lane in lanes {
        lane.wait_caught_up_with(&lanes[0]).await;
        lane.wait_connected().await;
        sign_in(&lane.client).await?;
    }

    let began = tokio::time::Instant::now();
    let selling = (0..)
        .zip(lanes)
        .map(|(index, Lane { client, .. })| async move {
            let before = read_counter(client, "round_trips").await?;
            let mut scans = Vec::new();
            let mut redeemed = 0;
            for sale in 0..args.sales {
                tokio::time::sleep_until(
                    began + Duration::from_secs(1) * (sale * args.lanes + index) / args.rate,
                )
                .await;
                scans.push(time_command(client, scan_command(0)).await?);
                for event in execute(client, CASH).await?.events {
                    if let Some(receipt) = event.receipt() {
                        let promotions = receipt.totals.promotions.iter();
                        redeemed += promotions.map(|part| part.times).sum::<u32>();
                    }
                }
            }
            anyhow::Ok((
                read_counter(client, "round_trips").await? - before,
                redeemed,
                scans,
            ))
        });
    let sold = try_join_all(selling).await?;
    let rate = f64::from(limit) / began.elapsed().as_secs_f64();
    let trips: u64 = sold.iter().map(|lane| lane.0).sum();
    let redeemed: u32 = sold.iter().map(|lane| lane.1).sum();
    ensure!(
        redeemed <= limit,
        "the offer was applied {redeemed} times, but its limit is {limit}"
    );
    let percent =
        |label: &str, count: f64| Measurement::single(label, "%", 100.0 * count / f64::from(limit));
    Ok([
        Measurement::single(format!("sales at {} lanes", args.lanes), "1/s", rate),
        Measurement::from_durations(
            "scans in those sales",
            &Vec::from_iter(sold.into_iter().flat_map(|lane| lane.2)),
        ),
        percent("round trips per 100 sales", trips as f64),
        percent("sales that got the offer", redeemed.into()),
    ])
}
