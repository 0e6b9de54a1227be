//! A lane's Prometheus metrics. Commands are counted as they run, and everything else is read on demand.
//!
//! Metrics hold no amounts, names or codes, and their labels come from fixed sets.

use api::{LaneView, Mode};
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;
use wire::LaneFault;

use super::Monitoring;
use crate::shared::health;
use crate::store::metrics::{CommandMetrics, Label};

const FAULTS: [(&str, LaneFault); 3] = [
    ("disk", LaneFault::Disk),
    ("clock", LaneFault::Clock),
    ("printer", LaneFault::Printer),
];

/// Returns one gauge for each value of a label.
fn gauges<const N: usize>(
    label: &'static str,
    values: [(&'static str, usize); N],
) -> Family<Label, Gauge> {
    let family = Family::<Label, Gauge>::default();
    for (name, value) in values {
        family.get_or_create(&[(label, name)]).set(value as i64);
    }
    family
}

fn add_status(registry: &mut Registry, view: &LaneView) {
    let status = &view.status;
    let hq = &status.hq;
    let modes = [
        ("connected", matches!(status.mode, Mode::Connected)),
        ("partial", matches!(status.mode, Mode::Partial { .. })),
        ("offline", matches!(status.mode, Mode::Offline { .. })),
        ("stopped", matches!(status.mode, Mode::Stopped { .. })),
    ];
    let modes = gauges("mode", modes.map(|(name, is)| (name, is.into())));
    registry.register("mode", "1 for the current mode", modes);
    let mut peers = [("reachable", 0), ("off", 0), ("unreachable", 0)];
    for peer in status.lanes.iter().filter(|peer| !peer.this_lane) {
        match (peer.reachable, peer.switched_off) {
            (true, _) => peers[0].1 += 1,
            (false, true) => peers[1].1 += 1,
            (false, false) => peers[2].1 += 1,
        }
    }
    registry.register("peers", "Other lanes", gauges("state", peers));
    registry.register(
        "receipts",
        "Receipts issued",
        ConstCounter::new(status.receipts),
    );

    let mut add = |name, help, value: u64| registry.register(name, help, ConstGauge::new(value));
    add("leader", "1 if this lane leads", status.is_leader.into());
    add("raft_term", "The Raft term", status.term);
    add("applied_index", "Raft index applied", status.applied_index);
    let help = "Receipts that the store has not applied";
    add("unreplicated_sales", help, status.unreplicated_sales);
    add("exceptions", "Open exceptions", status.exceptions);
    add("warnings", "Status warnings", status.warnings.len() as u64);
    if hq.configured {
        let lag_ms = hq
            .lag_since
            .map_or(0, |at| view.now.unix_ms.saturating_sub(at.unix_ms));
        add("sync_up", "1 if sync works", hq.problem.is_none().into());
        add("sync_lag_sales", "Sales head office lacks", hq.lag_sales);
        add("sync_lag_seconds", "Age of the backlog", lag_ms / 1000);
    }
}

impl Monitoring {
    /// Returns the metrics in the OpenMetrics text format.
    pub async fn metrics_text(&self) -> String {
        let view = self.store.fresh_view().await;
        let labels = [
            ("store".into(), view.store.to_string().into()),
            ("lane".into(), view.lane_number.to_string().into()),
        ];
        let mut registry = Registry::with_prefix_and_labels("lanemesh", labels.into_iter());
        add_status(&mut registry, &view);
        let CommandMetrics { outcomes, scans } = &self.store.metrics;
        registry.register("commands", "Commands executed", outcomes.clone());
        registry.register(
            "scan_duration_seconds",
            "Time to a durable scan",
            scans.clone(),
        );

        // There are no vitals only while the lane is starting.
        let present = health::vitals(&self.store.core).unwrap_or_default().faults;
        let faults = FAULTS.map(|(name, fault)| (name, present.contains(&fault).into()));
        registry.register("fault", "1 while a part fails", gauges("part", faults));

        // An unreadable status omits these metrics, so that the others still reach the monitor.
        if let Ok(backups) = self.backups.backup_status() {
            let last = ConstGauge::new(backups.last.map_or(0, |at| at.unix_ms / 1000));
            registry.register("backup_timestamp_seconds", "Time of the last backup", last);
            let overdue = ConstGauge::new(u64::from(backups.is_overdue));
            registry.register("backup_overdue", "1 after three days without one", overdue);
        }

        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry)
            .expect("writing to a string cannot fail");
        text
    }
}
