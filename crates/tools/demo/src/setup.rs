//! Sets up the demo store: starts head office and the existing lanes, joins more lanes, and imports the items
//! while those start. The window shows a progress screen until all of that is done.
//!
//! Each step is skipped if it is already done, so an interrupted setup continues on the next run. The
//! exception is the sample history, which only the run that creates the store adds.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use api::{DemoStep, LaneStatus, Mode};
use harness::Launcher;
use harness::wait::{SLOW_POLL_INTERVAL, poll};
use lane::{Identity, LANE_FILE};
use lane_http::LaneClient;
use ledger::StoreEnrollment;
use providers::SharedDisk;
use storage::FileDisk;
use tokio::time::{sleep, timeout};

use super::console::DemoConsole;
use super::demo_dir::{self, DemoDir};
use super::fleet::{Fleet, FleetMember};
use super::monitor::{FleetMonitor, HqClient};
use super::process::self_command;
use crate::{DemoArgs, history};
use harness::sample;

/// How long a process may take to start responding.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// How long processes left over from an interrupted demo may take to exit.
const LEFTOVER_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a lane may go without progress while it connects and catches up. A whole catalog takes effect in a
/// single log entry.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The sample files that are still imported when the user supplies a catalog.
const NON_CATALOG_FILES: [&str; 4] = ["settings", "taxes", "employees", "customers"];
/// The sample files that the history needs, besides the items that it sells.
const PRICING_FILES: [&str; 2] = ["departments", "promotions"];
/// The other sample files, in dependency order.
const ITEM_FILES: [&str; 2] = ["items", "recalls"];

/// Starts all processes and sets up the store.
pub async fn set_up_store(
    demo_root: &mut DemoDir,
    fleet: &mut Fleet,
    args: &DemoArgs,
    console: &DemoConsole,
) -> Result<FleetMonitor> {
    let step_file = demo_root.step_file();
    let begin = |step: DemoStep, text: &str| {
        console.show_progress(text);
        fs::write(&step_file, serde_json::json!(step).to_string())
    };

    begin(DemoStep::Starting, "Starting head office and the lanes …")?;
    // Parse the items while the processes start.
    std::thread::spawn(sample::items);
    wait_for_leftovers(fleet).await?;
    // A demo that was killed may have left a lane partitioned.
    fleet.reconnect()?;
    let hq = start_hq(demo_root, fleet).await?;
    let is_new = !demo_root.has_lane(1) || discard_unenrolled_store(demo_root)?;
    if is_new {
        create_store(demo_root).await?;
    }
    start_lanes(&mut fleet.lanes).await?;

    begin(DemoStep::Importing, "Importing …")?;
    let client = client(&fleet.lanes[0])?;
    let days = if is_new { args.days_of_history() } else { 0 };
    import_samples(demo_root, &client, &NON_CATALOG_FILES, false, console).await?;

    // Joining needs a commit, so it must not queue behind a catalog of unknown size.
    let has_own_catalog = args.catalog.is_some() || demo_root.has_custom_catalog();
    let kinds: &[&str] = if has_own_catalog { &[] } else { &PRICING_FILES };
    tokio::try_join!(
        join_new_lanes(fleet, &client),
        import_samples(demo_root, &client, kinds, false, console),
    )?;
    if days > 0 {
        let staples = history::items_with_stock(history::is_staple).into_bytes();
        import(&client, "items", staples, "sample items", console).await?;
    }
    if let Some(path) = &args.catalog {
        import_catalog(demo_root, &client, path, console).await?;
    }
    if is_new {
        // The history reads the committed state. The new lanes would also apply a large catalog twice:
        // tentatively, and again once it is committed.
        wait_for_lane(&fleet.lanes[0], is_replicated).await?;
    }

    // A new lane spends its first seconds ruling out clones of its peers, which is enough to import the items.
    let kinds: &[&str] = if has_own_catalog { &[] } else { &ITEM_FILES };
    tokio::try_join!(
        start_with_history(&mut fleet.lanes, days, console),
        import_samples(demo_root, &client, kinds, days > 0, console),
    )?;
    if is_new {
        wait_for_lane(&fleet.lanes[0], is_replicated).await?;
    }

    if days > 0
        && let Some(last) = fleet.lanes.last()
    {
        begin(DemoStep::AddingHistory, "Adding sample sales …")?;
        ensure!(
            wait_for_lane(last, is_replicated).await?,
            "{} has stopped making progress: try --fresh",
            last.process.title
        );
    }

    begin(DemoStep::Connecting, "Connecting the lanes …")?;
    let is_connected = wait_until_connected(fleet).await?;
    console.clear_progress();
    if !is_connected {
        console.print_line(
            "Not all lanes have found each other yet. They can sell while they keep trying.",
        );
    }

    fs::remove_file(&step_file)?;
    let store = client.view().await?.store_name;
    Ok(FleetMonitor::new(store, fleet.lanes.len(), hq))
}

/// Returns the lines that tell the user how to open the store's and the chain's back office.
pub async fn office_links(demo_root: &DemoDir, fleet: &Fleet) -> String {
    let (store, chain) = tokio::join!(
        async { anyhow::Ok(client(&fleet.lanes[0])?.office_link().await?) },
        async { anyhow::Ok(HqClient::new(demo_root)?.0.office_link().await?) },
    );
    let dir = demo_root.display_path().display();
    format!(
        "Open the back office in a browser, already signed in:\nStore    {}\nChain    {}",
        store.unwrap_or_else(|_| format!("Not ready yet. Run: lanemesh office link {dir}/lane-1")),
        chain.unwrap_or_else(|_| format!("Not ready yet. Run: lanemesh hq link --dir {dir}/hq")),
    )
}

/// Starts the new lanes. The last one first gets `days` of sample history written to its journal.
async fn start_with_history(
    lanes: &mut [FleetMember],
    days: u16,
    console: &DemoConsole,
) -> Result<()> {
    if days > 0
        && let [founder, others @ .., last] = &mut *lanes
    {
        let (started, written) = tokio::join!(
            start_lanes(others),
            history::write(&founder.dir, &last.dir, days)
        );
        started?;
        if let Err(error) = written {
            console.print_line(&format!("The sample history is incomplete: {error:#}"));
        }
    }

    start_lanes(lanes).await
}

fn is_replicated(status: &LaneStatus) -> bool {
    status.unreplicated_entries == 0
}

/// Waits for any lanes left over from a killed demo to exit. Fails if a lane keeps running, which means that
/// someone else started it.
async fn wait_for_leftovers(fleet: &Fleet) -> Result<()> {
    for member in &fleet.lanes {
        let Ok(client) = LaneClient::from_dir(&member.dir) else {
            continue;
        };
        let gone = async {
            while client.status().await.is_ok() {
                sleep(POLL_INTERVAL).await;
            }
        };
        // The timeout also covers a request that a frozen lane never answers.
        if timeout(LEFTOVER_TIMEOUT, gone).await.is_err() {
            bail!(
                "a lane is already running on {}: close it first",
                member.dir.display()
            );
        }
    }
    Ok(())
}

async fn start_hq(demo_root: &mut DemoDir, fleet: &mut Fleet) -> Result<HqClient> {
    if demo_root.hq_port() == fleet.hq_port || !demo_dir::is_port_free(demo_root.hq_port()) {
        demo_root.change_hq_port()?;
        update_hq_url(demo_root)?;
    }
    fleet.wan.start(demo_root.hq_port(), fleet.hq_port).await?;
    fleet.hq.start()?;

    wait_until_ready(&mut fleet.hq, async |_: &FleetMember| {
        HqClient::new(demo_root)?.fetch_totals().await
    })
    .await?;
    HqClient::new(demo_root)
}

/// Returns the URL at which the lanes reach head office.
fn hq_url(demo_root: &DemoDir) -> String {
    format!("http://127.0.0.1:{}", demo_root.hq_port())
}

/// Saves head office's new address in each lane's data directory. The lanes must not be running.
fn update_hq_url(demo_root: &DemoDir) -> Result<()> {
    for number in (1..).take_while(|number| demo_root.has_lane(*number)) {
        let disk: SharedDisk = Arc::new(FileDisk::new(demo_root.lane_dir(number))?);
        let mut identity = Identity::read(&disk)?;
        identity.hq = Some(StoreEnrollment::after(
            identity.hq.as_ref(),
            hq_url(demo_root),
        ));
        identity.write(&disk)?;
    }
    Ok(())
}

/// Removes the first lane if setup was interrupted between creating the store and enrolling it. Such a lane has
/// never started, so it holds no data. Returns whether it was removed.
fn discard_unenrolled_store(demo_root: &DemoDir) -> Result<bool> {
    let dir = demo_root.lane_dir(1);
    let identity = Identity::parse(fs::read(dir.join(LANE_FILE))?)?;
    let is_unenrolled = identity.founding && identity.hq.is_none();
    if is_unenrolled {
        fs::remove_dir_all(dir)?;
    }
    Ok(is_unenrolled)
}

/// Runs `lanemesh hq enroll` and `lanemesh store create`.
async fn create_store(demo_root: &DemoDir) -> Result<()> {
    let launcher = Launcher::new(self_command);
    let settings = catalog::Settings::from_toml(sample::file_text("settings"));
    let name = settings.unwrap_or_default().store_name;
    let url = hq_url(demo_root);

    let options = ["--name", &name, "--region", "Hudson Valley", "--url", &url];
    let code = launcher
        .enrollment_code(&demo_root.hq_dir(), &options)
        .await?;
    launcher
        .create_store(&demo_root.lane_dir(1), &name, Some(&code))
        .await
}

/// Starts those of `lanes` that have joined the store and are not running, and waits until they respond.
async fn start_lanes(lanes: &mut [FleetMember]) -> Result<()> {
    let mut started = Vec::new();
    for member in lanes {
        if member.dir.join(LANE_FILE).exists() && member.process.pid().is_none() {
            member.start()?;
            started.push(member);
        }
    }

    for member in started {
        wait_until_ready(member, fetch_status).await?;
    }
    Ok(())
}

/// Waits until a process answers `request`. Fails at once if it exits.
async fn wait_until_ready<T>(
    member: &mut FleetMember,
    request: impl AsyncFn(&FleetMember) -> Result<T>,
) -> Result<()> {
    let decided = async {
        while member.process.poll_exit().is_none() && request(member).await.is_err() {
            sleep(POLL_INTERVAL).await;
        }
    };
    let is_in_time = timeout(START_TIMEOUT, decided).await.is_ok();

    let process = &member.process;
    let title = &process.title;
    ensure!(
        is_in_time,
        "{title} is not responding; see {}",
        process.log.display()
    );
    ensure!(
        process.pid().is_some(),
        "{title} did not start: {}",
        process.last_error()
    );
    Ok(())
}

async fn fetch_status(member: &FleetMember) -> Result<LaneStatus> {
    Ok(client(member)?.status().await?)
}

/// Returns a client for the lane's current process.
fn client(member: &FleetMember) -> Result<LaneClient> {
    let client = member
        .client()
        .with_context(|| format!("{} is not running", member.process.title))?;
    Ok(client.with_authorization(sample::manager_credentials()))
}

async fn import_samples(
    demo_root: &mut DemoDir,
    client: &LaneClient,
    kinds: &[&str],
    with_stock: bool,
    console: &DemoConsole,
) -> Result<()> {
    for &kind in kinds {
        if demo_root.is_imported(kind) {
            continue;
        }

        let text = if kind == "items" && with_stock {
            history::items_with_stock(|item| !history::is_staple(item))
        } else {
            sample::file_text(kind).to_owned()
        };
        let label = format!("sample {kind}");
        import(client, kind, text.into_bytes(), &label, console).await?;
        demo_root.mark_imported(kind)?;
    }
    Ok(())
}

async fn import_catalog(
    demo_root: &mut DemoDir,
    client: &LaneClient,
    path: &Path,
    console: &DemoConsole,
) -> Result<()> {
    let bytes =
        fs::read(path).with_context(|| format!("cannot read the catalog {}", path.display()))?;
    let noted = format!("items:{}", blake3::hash(&bytes).to_hex());
    if demo_root.is_imported(&noted) {
        return Ok(());
    }

    demo_root.save_catalog(&bytes)?;
    let label = format!("items from {}", path.display());
    import(client, "items", bytes, &label, console).await?;
    demo_root.mark_imported(&noted)
}

async fn import(
    client: &LaneClient,
    kind: &str,
    bytes: Vec<u8>,
    label: &str,
    console: &DemoConsole,
) -> Result<()> {
    let mut progress = |done: u64| console.show_progress(&format!("Importing {label}: {done} …"));
    progress(0);
    let report = client.import(Some(kind), bytes, &mut progress).await;
    console.clear_progress();
    let report = report.with_context(|| format!("cannot import {label}"))?;
    let skipped = report["rows_skipped"].as_u64().unwrap_or(0);
    if skipped > 0 {
        let first = report["problems"][0]["message"]
            .as_str()
            .unwrap_or_default();
        let row = &report["problems"][0]["row"];
        console.print_line(&format!(
            "  Skipped {skipped} rows; the first is line {row}: {first}"
        ));
    }
    Ok(())
}

/// Joins the lanes that are not running yet, in order of their numbers.
async fn join_new_lanes(fleet: &Fleet, client: &LaneClient) -> Result<()> {
    let launcher = Launcher::new(self_command);
    for member in &fleet.lanes {
        if member.process.pid().is_some() {
            continue;
        }

        let title = &member.process.title;
        let join = async || {
            let invitation = client.invite().await?;
            let options = ["--lane-name", title];
            launcher
                .join(
                    &member.dir,
                    &invitation.code,
                    &invitation.addresses,
                    &options,
                )
                .await
        };
        // A store that has just restarted may not be able to commit yet.
        let (Ok(joined) | Err(joined)) =
            poll(START_TIMEOUT, SLOW_POLL_INTERVAL, join, Result::is_ok).await;
        joined.with_context(|| format!("{title} could not join"))?;
    }
    Ok(())
}

/// Waits until every lane has caught up with the first one, because its catalog is incomplete until then, and
/// until the first lane reaches them all. Returns false if a lane stops making progress.
async fn wait_until_connected(fleet: &Fleet) -> Result<bool> {
    let first = &fleet.lanes[0];
    let target = fetch_status(first).await?;
    for member in &fleet.lanes {
        let has_caught_up = |status: &LaneStatus| {
            status.applied_index >= target.committed_index && status.items >= target.items
        };
        if !wait_for_lane(member, has_caught_up).await? {
            return Ok(false);
        }
    }

    wait_for_lane(first, |status| {
        status.lanes.iter().filter(|lane| lane.reachable).count() >= fleet.lanes.len()
    })
    .await
}

/// Waits until a lane is connected and its status satisfies `holds`. Returns false if it stops making progress.
async fn wait_for_lane(member: &FleetMember, holds: impl Fn(&LaneStatus) -> bool) -> Result<bool> {
    let client = client(member)?;
    let is_done = |status: &LaneStatus| status.mode == Mode::Connected && holds(status);

    let mut status = client.status().await?;
    while !is_done(&status) {
        let applied_index = status.applied_index;
        let probe = async || client.status().await;
        let moved = poll(STALL_TIMEOUT, 2 * POLL_INTERVAL, probe, |now| match now {
            Ok(now) => is_done(now) || now.applied_index != applied_index,
            Err(_) => true,
        });
        let Ok(now) = moved.await else {
            return Ok(false);
        };
        status = now?;
    }
    Ok(true)
}
