//! `lanemesh bench rights`: what it costs that scarce things are spent once.

use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use api::{CommandRequest, Problem};
use clap::Args;
use demo::processes::LaneProcess;
use figures::{Figure, machine, table};
use futures::future::try_join_all;
use lane_http::LaneClient;
use ledger::{Grant, Wallet};
use sale::{Command, Event, PayWith, Refusal, Right, Rights, Scarce};
use serde_json::json;

use super::promotions::compiled;
use super::sale::{Shelf, Till};
use super::store::{
    add_lane, done, sample_codes, say, scan, sign_in, start_store, wait_for, wait_together,
};
use crate::report::Report;

const OFFER: &str = "door-buster";
const SPENDS: u32 = 20_000;
/// The sample store's gift card of 25.00.
const GIFT_CARD: &str = "20160";
/// Between two timed commands, in which the other lanes come to rest.
const PAUSE: Duration = Duration::from_millis(20);
const CASH: Command = Command::TenderCash { amount: None };

#[derive(Debug, Args)]
pub struct BenchRightsArgs {
    /// Gift cards to pay with, each granted by a round trip.
    #[arg(long, default_value_t = 300)]
    grants: u32,
    /// Lane processes that sell the limited item.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(3..=50))]
    lanes: u32,
    /// Its sales a second, at all lanes together.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..))]
    rate: u32,
    /// Its sales at each lane. The store has just enough for all of them.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    sales: u32,
}

pub async fn run(args: &BenchRightsArgs) -> anyhow::Result<Report> {
    say("spending from a share");
    let mut figures = vec![local_spends()?];
    figures.extend(limited_scans()?);
    let folder = tempfile::Builder::new()
        .prefix("lanemesh-bench")
        .tempdir()?;
    say("grants by round trip, in a store of three lanes");
    let mut lanes = start_store(folder.path(), None).await?;
    let mut follower = &lanes[1].client;
    if follower.status().await?.is_leader {
        follower = &lanes[2].client;
    }
    figures.extend(grants(follower, args.grants).await?);
    wait_together(&lanes).await?;
    while lanes.len() < args.lanes as usize {
        say(&format!("lane {} joins", lanes.len() + 1));
        add_lane(folder.path(), &mut lanes).await?;
    }
    say(&format!("{} lanes sell one limited item", args.lanes));
    figures.extend(rush(&lanes, args).await?);
    let json = json!({ "ok": true, "bench": "rights", "machine": machine(), "figures": figures });
    Ok(Report::done(table(&figures), json))
}

fn offer(item: &str, limit: u32) -> String {
    format!(
        "schema = 1\n[[promotion]]\nid = '{OFFER}'\nname = 'Door-buster'\nprice = '0.01'\nitems = ['{item}']\n\
         limit = {{ store = {limit} }}\n"
    )
}

/// A wallet with a share of all of the offer, and the right to one unit of it.
fn full_wallet() -> (Wallet, Right) {
    let mut wallet = Wallet::new(1);
    let what = Scarce::Offer {
        promotion: OFFER.to_owned(),
        day: None,
        customer: None,
        limit: SPENDS,
    };
    let units = SPENDS.into();
    let want = wallet.ask(Right { what, units }, 0);
    wallet.answered(
        &want,
        Some(&Grant {
            units,
            shortage: None,
        }),
        0,
    );
    (
        wallet,
        Right {
            units: 1,
            ..want.share.right
        },
    )
}

/// What a lane does to spend a right that it has, before it writes that down.
fn local_spends() -> anyhow::Result<Figure> {
    let ((mut wallet, right), mut times) = (full_wallet(), Vec::new());
    for _ in 0..SPENDS {
        let began = Instant::now();
        let (drawn, _) = Rights::of(&wallet.shares(0), false).draw(&right);
        wallet.spend(&drawn, 0);
        times.push(began.elapsed().as_secs_f64() * 1e6);
    }
    ensure!(wallet.shares(0).is_empty(), "the share was not spent");
    Ok(Figure::of("local spend from a share", "µs", times, None))
}

/// The same scan of a limited item at a register that competes with nobody, and at one that draws on its share.
fn limited_scans() -> anyhow::Result<[Figure; 3]> {
    let shelf = Shelf::of(&[], 1);
    let item = shelf.items.keys().next().context("the shelf has an item")?;
    let (book, scan) = (
        compiled(&offer(&item.0, SPENDS))?,
        scan(&[shelf.code_of(item)?], 0),
    );
    let (start, (mut wallet, _)) = (Till::open(&shelf, &book)?, full_wallet());
    let (mut sole, mut shared) = (Vec::new(), Vec::new());
    for _ in 0..SPENDS {
        let (mut one, mut other, began) = (start.clone(), start.clone(), Instant::now());
        one.submit_with(&scan, Rights::SOLE)?;
        sole.push(began.elapsed().as_secs_f64() * 1e6);
        let began = Instant::now();
        for event in other.submit_with(&scan, Rights::of(&wallet.shares(0), false))? {
            if let Event::RightsHeld { drawn, .. } = event {
                wallet.spend(&drawn, 0);
            }
        }
        shared.push(began.elapsed().as_secs_f64() * 1e6);
    }
    ensure!(
        wallet.shares(0).is_empty(),
        "not every scan drew on the share"
    );
    let beyond = shared
        .iter()
        .zip(&sole)
        .map(|(shared, sole)| shared - sole)
        .collect();
    let sole = Figure::of("scan of a limited item, without rights", "µs", sole, None);
    let shared = Figure::of(
        "the same, spending from a share",
        "µs",
        shared,
        Some(sole.p50),
    );
    Ok([
        sole,
        shared,
        Figure::of(
            "the difference: one more pricing, and the spend",
            "µs",
            beyond,
            None,
        ),
    ])
}

async fn timed(client: &LaneClient, command: Command) -> anyhow::Result<Duration> {
    tokio::time::sleep(PAUSE).await;
    let began = Instant::now();
    // A grant can come too late, as when a disk stalls. The cashier tries again, and that is part of the time.
    let request = CommandRequest { id: None, command };
    match client.command(&request).await? {
        Ok(_) => {}
        Err(Problem::Refused {
            refusal: Refusal::NotConfirmed { .. },
            ..
        }) => drop(done(client, request.command).await?),
        Err(problem) => bail!("a command was not carried out: {problem:?}"),
    }
    Ok(began.elapsed())
}

async fn counted(client: &LaneClient, what: &str) -> anyhow::Result<u64> {
    let rights = client.json("/v1/rights").await?;
    rights[what].as_u64().context("the lane counts round trips")
}

/// A cent in cash and a cent from a gift card, by turns.
async fn grants(client: &LaneClient, count: u32) -> anyhow::Result<[Figure; 3]> {
    let (items, cent) = (sample_codes(), || Some("0.01".to_owned()));
    let (mut cash, mut cards, before) = (
        Vec::new(),
        Vec::new(),
        counted(client, "round_trips").await?,
    );
    let mut waits = Vec::new();
    for n in 0..count {
        let number = format!("BENCH-{n}");
        let (code, serial) = (GIFT_CARD.to_owned(), Some(number.clone()));
        let card = Command::Sell {
            code,
            serial,
            quantity: None,
            price: None,
            chosen: Vec::new(),
            lot: None,
        };
        for command in [
            card,
            CASH,
            scan(&items, n),
            Command::TenderCash { amount: cent() },
        ] {
            done(client, command).await?;
        }
        let seq = client.status().await?.journal_seq;
        client.shared(seq).await?;
        let (with, amount) = (PayWith::GiftCard { number }, cent());
        let waited_us = counted(client, "waited_us").await?;
        cards.push(timed(client, Command::Tender { with, amount }).await?);
        waits.push(Duration::from_micros(
            counted(client, "waited_us").await? - waited_us,
        ));
        let seq = client.status().await?.journal_seq;
        client.shared(seq).await?;
        cash.push(timed(client, Command::TenderCash { amount: cent() }).await?);
        done(client, CASH).await?;
    }
    ensure!(
        counted(client, "round_trips").await? - before >= count.into(),
        "not every card was granted by the store"
    );
    let cash = Figure::times("tender in cash, over HTTP", &cash, None);
    let cards = Figure::times(
        "tender by gift card, with its grant by round trip",
        &cards,
        Some(cash.p50),
    );
    let grant = Figure::times("of that, the grant", &waits, Some(cash.p50));
    Ok([cash, cards, grant])
}

async fn rush(lanes: &[LaneProcess], args: &BenchRightsArgs) -> anyhow::Result<[Figure; 4]> {
    let (items, limit) = (sample_codes(), args.sales * args.lanes);
    let file = offer(&items[0], limit).into_bytes();
    lanes[0]
        .client
        .import(Some("promotions"), file, &mut |_| ())
        .await?;
    let applied = lanes[0].client.status().await?.applied_index;
    for lane in lanes {
        wait_for(&lane.client, |status| {
            status.mode == api::Mode::Together && status.applied_index >= applied
        })
        .await?;
        sign_in(&lane.client).await?;
    }
    let (began, items) = (tokio::time::Instant::now(), &items);
    let selling = (0..)
        .zip(lanes)
        .map(|(place, LaneProcess { client, .. })| async move {
            let (before, mut scans, mut given) =
                (counted(client, "round_trips").await?, Vec::new(), 0);
            for sale in 0..args.sales {
                tokio::time::sleep_until(
                    began + Duration::from_secs(1) * (sale * args.lanes + place) / args.rate,
                )
                .await;
                let scanned = Instant::now();
                done(client, scan(items, 0)).await?;
                scans.push(scanned.elapsed());
                for event in done(client, CASH).await?.events {
                    if let Event::Completed { receipt, .. } = event {
                        given += receipt
                            .totals
                            .promotions
                            .iter()
                            .map(|part| part.times)
                            .sum::<u32>();
                    }
                }
            }
            anyhow::Ok((counted(client, "round_trips").await? - before, given, scans))
        });
    let sold = try_join_all(selling).await?;
    let rate = f64::from(limit) / began.elapsed().as_secs_f64();
    let (trips, given): (u64, u32) = (
        sold.iter().map(|lane| lane.0).sum(),
        sold.iter().map(|lane| lane.1).sum(),
    );
    ensure!(given <= limit, "{given} were given of {limit}");
    let percent = |what: &str, count: f64| {
        Figure::of(what, "%", vec![100.0 * count / f64::from(limit)], None)
    };
    Ok([
        Figure::of(
            format!("sales at {} lanes", args.lanes),
            "1/s",
            vec![rate],
            None,
        ),
        Figure::times(
            "their scans",
            &Vec::from_iter(sold.into_iter().flat_map(|lane| lane.2)),
            None,
        ),
        percent("round trips for 100 sales", trips as f64),
        percent("sales that got the offer", given.into()),
    ])
}
