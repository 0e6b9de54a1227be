//! Sets up the demo store: starts head office and the existing lanes, imports the catalog, then adds more
//! lanes.
//!
//! Each step is skipped if it is already done, so an interrupted setup continues on the next run. The
//! exception is the sample history, which only the run that creates the store adds.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use api::{LaneView, Mode};
use harness::Launcher;
use harness::wait::poll;
use lane::Identity;
use lane_http::{Invitation, LaneClient};
use ledger::StoreEnrollment;
use providers::SharedDisk;
use storage::FileDisk;
use tokio::time::Instant;

use super::console::DemoConsole;
use super::demo_dir::{self, DemoDir};
use super::fleet::{Fleet, FleetMember};
use super::monitor::{HqClient, lane_client};
use super::process::self_command;
use crate::{DemoArgs, history};
use harness::sample;

/// How long a process may take to start responding.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// How long processes left over from an interrupted demo may take to exit.
const LEFTOVER_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a lane may go without progress while it connects and catches up.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to search for the store over multicast before falling back to explicit addresses.
const MULTICAST_TIMEOUT_S: &str = "8";
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The sample files that are still imported when the user supplies a catalog.
const NON_CATALOG_FILES: [&str; 4] = ["settings", "taxes", "employees", "customers"];

/// The result of the setup.
pub struct SetupResult {
    pub hq: HqClient,
    pub lane_1: LaneView,
}

/// Starts all processes and sets up the store.
pub async fn set_up_store(
    demo_root: &mut DemoDir,
    fleet: &mut Fleet,
    args: &DemoArgs,
    console: &DemoConsole,
) -> anyhow::Result<SetupResult> {
    wait_for_leftovers(fleet).await?;
    // A demo that was killed may have left a lane partitioned.
    fleet.reconnect()?;
    console.show_progress("Starting head office and the lanes …");
    let hq = start_hq(demo_root, fleet).await?;
    let is_new = !demo_root.has_lane(1) || discard_unenrolled_store(demo_root)?;
    if is_new {
        create_store(demo_root).await?;
    }
    for member in fleet
        .lanes
        .iter_mut()
        .filter(|m| demo_root.has_lane(m.number))
    {
        member.start()?;
    }
    for member in fleet
        .lanes
        .iter_mut()
        .filter(|m| demo_root.has_lane(m.number))
    {
        wait_until_ready(member).await?;
    }
    let client = client(&fleet.lanes[0])?;
    import_all(demo_root, &client, args.catalog.as_deref(), console).await?;

    let mut try_multicast = true;
    let days = args.days_of_history();
    if is_new && days > 0 {
        add_history(fleet, days, &mut try_multicast, console).await?;
    }
    for member in &mut fleet.lanes {
        if !demo_root.has_lane(member.number) {
            join(member, &client, &mut try_multicast, console).await?;
            member.start()?;
            wait_until_ready(member).await?;
        }
    }
    wait_until_connected(fleet, console).await?;
    Ok(SetupResult {
        hq,
        lane_1: client.view().await?,
    })
}

/// Returns the lines that tell the user how to open the store's and the chain's back office.
pub async fn office_links(demo_root: &DemoDir, fleet: &Fleet) -> String {
    let (store, chain) = tokio::join!(
        async { anyhow::Ok(client(&fleet.lanes[0])?.office_link().await?) },
        async {
            anyhow::Ok(
                hq_http::OperatorClient::local(&demo_root.hq_dir())?
                    .office_link()
                    .await?,
            )
        },
    );
    let dir = demo_root.display_path().display();
    format!(
        "Open the back office in a browser, already signed in:\nStore    {}\nChain    {}",
        store.unwrap_or_else(|_| format!("Not ready yet. Run: lanemesh office link {dir}/lane-1")),
        chain.unwrap_or_else(|_| format!("Not ready yet. Run: lanemesh hq link --dir {dir}/hq")),
    )
}

/// Adds the lanes that bring the sample history, and waits until the store has applied it.
async fn add_history(
    fleet: &mut Fleet,
    days: u16,
    try_multicast: &mut bool,
    console: &DemoConsole,
) -> anyhow::Result<()> {
    let (founder, others) = fleet.lanes.split_first_mut().context("there is no lane")?;
    let count = others.len().min(history::LANES_MAX);
    let first = client(founder)?;
    let members = &mut others[..count];
    wait_until_committed(&first).await?;
    for member in &*members {
        join(member, &first, try_multicast, console).await?;
    }
    let dirs = members.iter().map(|member| member.dir.clone()).collect();
    let (written, imported) = tokio::join!(
        history::write(founder.dir.clone(), dirs, days),
        import(
            &first,
            Some("items"),
            history::stock_file(),
            "sample stock",
            console
        ),
    );
    if let Err(error) = written.and(imported) {
        console.print_line(&format!("The sample history is incomplete: {error:#}"));
    }
    for member in members {
        let title = &member.process.title;
        console.show_progress(&format!("{title} is sharing {days} days of sample sales …"));
        member.start()?;
        wait_until_ready(member).await?;
        wait_until_committed(&client(member)?).await?;
    }
    Ok(())
}

/// Waits until the store has applied all of a lane's entries.
async fn wait_until_committed(client: &LaneClient) -> anyhow::Result<()> {
    let mut moved = (0, Instant::now());
    loop {
        let status = client.status().await?;
        if status.mode == Mode::Connected && status.unreplicated_entries == 0 {
            return Ok(());
        }
        if moved.0 != status.applied_index {
            moved = (status.applied_index, Instant::now());
        } else if moved.1.elapsed() >= START_TIMEOUT {
            bail!("the lanes cannot share the sample history: try --fresh --history-days 0");
        }
        tokio::time::sleep(4 * POLL_INTERVAL).await;
    }
}

/// Waits for any lanes left over from a killed demo to exit. Fails if a lane keeps running, which means that
/// someone else started it.
async fn wait_for_leftovers(fleet: &Fleet) -> anyhow::Result<()> {
    for member in &fleet.lanes {
        let Ok(client) = LaneClient::from_dir(&member.dir) else {
            continue;
        };
        let gone = async {
            while client.status().await.is_ok() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        if tokio::time::timeout(LEFTOVER_TIMEOUT, gone).await.is_err() {
            bail!(
                "a lane is already running on {}: close it first",
                member.dir.display()
            );
        }
    }
    Ok(())
}

async fn start_hq(demo_root: &mut DemoDir, fleet: &mut Fleet) -> anyhow::Result<HqClient> {
    if demo_root.hq_port() == fleet.hq_port || !demo_dir::is_port_free(demo_root.hq_port()) {
        demo_root.change_hq_port()?;
        update_hq_url(demo_root)?;
    }
    fleet.wan.start(demo_root.hq_port(), fleet.hq_port).await?;
    fleet.hq.start()?;
    let up = async {
        loop {
            if fleet.hq.process.poll_exit().is_some() {
                bail!(
                    "head office did not start: {}",
                    fleet.hq.process.last_error()
                );
            }
            if let Ok(client) = HqClient::new(demo_root)
                && client.fetch_totals().await.is_ok()
            {
                return Ok(client);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let started = tokio::time::timeout(START_TIMEOUT, up).await;
    started.context("head office is not responding")?
}

/// Returns the URL at which the lanes reach head office.
fn hq_url(demo_root: &DemoDir) -> String {
    format!("http://127.0.0.1:{}", demo_root.hq_port())
}

/// Saves head office's new address in each lane's data directory. The lanes must not be running.
fn update_hq_url(demo_root: &DemoDir) -> anyhow::Result<()> {
    for number in 1..=demo_root.lane_count() {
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
fn discard_unenrolled_store(demo_root: &DemoDir) -> anyhow::Result<bool> {
    let dir = demo_root.lane_dir(1);
    let identity = Identity::parse(std::fs::read(dir.join(lane::LANE_FILE))?)?;
    let is_unenrolled = identity.founding && identity.hq.is_none();
    if is_unenrolled {
        std::fs::remove_dir_all(dir)?;
    }
    Ok(is_unenrolled)
}

fn store_name() -> String {
    let settings = toml::from_str::<catalog::Settings>(sample::file_text("settings"));
    settings.unwrap_or_default().store_name
}

/// Runs `lanemesh hq enroll` and `lanemesh store create`.
async fn create_store(demo_root: &DemoDir) -> anyhow::Result<()> {
    let launcher = Launcher::new(self_command);
    let name = store_name();
    let url = hq_url(demo_root);

    let options = ["--name", &name, "--region", "Hudson Valley", "--url", &url];
    let code = launcher
        .enrollment_code(&demo_root.hq_dir(), &options)
        .await?;
    launcher
        .create_store(&demo_root.lane_dir(1), &name, Some(&code))
        .await
}

/// Waits until the lane's API responds.
async fn wait_until_ready(member: &mut FleetMember) -> anyhow::Result<()> {
    let up = async {
        loop {
            if member.process.poll_exit().is_some() {
                let title = &member.process.title;
                let last_error = member.process.last_error();
                bail!("{title} did not start: {last_error}");
            }
            if let Ok(client) = client(member)
                && client.status().await.is_ok()
            {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    let started = tokio::time::timeout(START_TIMEOUT, up).await;
    let log = member.process.log_path().display().to_string();
    started.with_context(|| format!("{} is not responding; see {log}", member.dir.display()))?
}

/// Returns a client for the lane's current process.
fn client(member: &FleetMember) -> anyhow::Result<LaneClient> {
    let client = member
        .process
        .pid()
        .and_then(|pid| lane_client(member, pid));
    let client = client.map(|client| client.with_authorization(sample::manager_credentials()));
    client.with_context(|| format!("{} is not running", member.process.title))
}

async fn import_all(
    demo_root: &mut DemoDir,
    client: &LaneClient,
    catalog: Option<&Path>,
    console: &DemoConsole,
) -> anyhow::Result<()> {
    let own = catalog.is_some() || demo_root.has_custom_catalog();
    for file in sample::SAMPLE_FILES {
        let wanted = !own || NON_CATALOG_FILES.contains(&file.kind);
        if wanted && !demo_root.is_imported(file.kind) {
            let bytes = file.text.as_bytes().to_vec();
            let label = format!("sample {}", file.kind);
            import(client, Some(file.kind), bytes, &label, console).await?;
            demo_root.mark_imported(file.kind)?;
        }
    }
    if let Some(path) = catalog {
        let bytes = std::fs::read(path)
            .with_context(|| format!("cannot read the catalog {}", path.display()))?;
        let noted = format!("items:{}", blake3::hash(&bytes).to_hex());
        if !demo_root.is_imported(&noted) {
            demo_root.save_catalog(&bytes)?;
            let label = format!("items from {}", path.display());
            import(client, Some("items"), bytes, &label, console).await?;
            demo_root.mark_imported(&noted)?;
        }
    }
    Ok(())
}

async fn import(
    client: &LaneClient,
    kind: Option<&str>,
    bytes: Vec<u8>,
    label: &str,
    console: &DemoConsole,
) -> anyhow::Result<()> {
    let mut progress = |done: u64| console.show_progress(&format!("Importing {label}: {done} …"));
    progress(0);
    let report = client.import(kind, bytes, &mut progress).await;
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

/// Adds a new lane to the store. The lane finds the store over multicast, or through lane 1's addresses if
/// multicast is blocked.
async fn join(
    member: &FleetMember,
    client: &LaneClient,
    try_multicast: &mut bool,
    console: &DemoConsole,
) -> anyhow::Result<()> {
    let title = &member.process.title;
    console.show_progress(&format!("{title} is joining …"));
    let invitation = retry_while_busy(async || Ok(client.invite().await?)).await?;
    let launcher = Launcher::new(self_command);
    let Invitation {
        code, addresses, ..
    } = &invitation;
    let options = ["--lane-name", title, "--wait", MULTICAST_TIMEOUT_S];
    *try_multicast = *try_multicast
        && client.status().await?.warnings.is_empty()
        && launcher
            .join(&member.dir, code, &[], &options)
            .await
            .is_ok();
    if *try_multicast {
        return Ok(());
    }
    retry_while_busy(async || {
        let options = ["--lane-name", title];
        let joined = launcher.join(&member.dir, code, addresses, &options).await;
        joined.with_context(|| format!("{title} could not join"))
    })
    .await
}

/// Repeats a step that needs a commit. An import returns once it is journaled, and on a slow machine, a commit
/// can time out while the store is still applying a large catalog.
async fn retry_while_busy<T>(step: impl AsyncFn() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let (Ok(result) | Err(result)) =
        poll(START_TIMEOUT, 20 * POLL_INTERVAL, step, Result::is_ok).await;
    result
}

/// Waits until all lanes are connected and have caught up with the first lane, because their catalogs are
/// incomplete until then. If a lane stops making progress, this tells the user and stops waiting.
async fn wait_until_connected(fleet: &Fleet, console: &DemoConsole) -> anyhow::Result<()> {
    let first = client(&fleet.lanes[0])?.status().await?;
    for member in &fleet.lanes {
        if !wait_until_caught_up(member, first.committed_index, console).await? {
            console.clear_progress();
            console.print_line(
                "Not all lanes have found each other yet. They can sell while they keep trying.",
            );
            return Ok(());
        }
    }
    console.clear_progress();
    Ok(())
}

/// Waits until a lane is connected and has applied the log up to `target`. Returns false if the lane stops
/// making progress.
async fn wait_until_caught_up(
    member: &FleetMember,
    target: u64,
    console: &DemoConsole,
) -> anyhow::Result<bool> {
    let client = client(member)?;
    let mut moved = (None, Instant::now());
    loop {
        let status = client.status().await?;
        if status.mode == Mode::Connected && status.applied_index >= target {
            return Ok(true);
        }
        let now = (status.mode.clone(), status.applied_index);
        if moved.0.as_ref() != Some(&now) {
            moved = (Some(now), Instant::now());
        } else if moved.1.elapsed() >= STALL_TIMEOUT {
            return Ok(false);
        }
        let title = &member.process.title;
        console.show_progress(&match status.mode {
            Mode::Connected => format!("{title} is catching up …"),
            _ => format!("{title} is looking for the other lanes …"),
        });
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
