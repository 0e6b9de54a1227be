//! Collects the flight recordings of the store's lanes, and derives this lane's outage history from its own.

use api::{OutageHistory, OutageRecord};
use futures::future::{BoxFuture, join_all};
use providers::{PeerId, StreamClass};
use recording::{DAY_MS, FlightBundle, LaneRecording, RECORDED_DAYS};
use replica::StoreTime;
use serde_bytes::ByteBuf;
use wire::{LaneRequest, LaneResponse};

use super::Monitoring;
use crate::flight::READ_TIMEOUT;
use crate::flight::changes::history;
use crate::shared::Core;

/// The maximum number of records in an outage history.
const HISTORY_RECORDS_MAX: usize = 2_000;

/// Handles [`LaneRequest::Recording`]. The request names a day or none, and the response holds this lane's
/// time and that day's file.
pub async fn answer(core: &Core, request: &[u8]) -> Option<LaneResponse> {
    let bytes = match wire::decode(request).ok()? {
        Some(day) => core.flight.read_day(day).await?,
        None => Vec::new(),
    };
    let response = wire::encode(&(core.clock.wall_ms(), ByteBuf::from(bytes))).ok()?;
    Some(LaneResponse::Recording(response.into()))
}

async fn ask(core: &Core, peer: &PeerId, day: Option<u64>) -> Option<(u64, ByteBuf)> {
    let request = wire::encode(&day).ok()?;
    let response = if *peer == core.network.local_peer() {
        answer(core, &request).await?
    } else {
        let request = LaneRequest::Recording(request.into());
        core.rpc
            .call(peer, StreamClass::Snapshot, request, READ_TIMEOUT)
            .await
            .ok()?
    };
    match response {
        LaneResponse::Recording(bytes) => wire::decode(&bytes).ok(),
        _ => None,
    }
}

async fn fetch(core: &Core, number: u32, peer: PeerId, period_ms: u64) -> Option<LaneRecording> {
    // Opening the stream can delay the request, but the response takes only about a millisecond.
    let (their_ms, _) = ask(core, &peer, None).await?;
    let until_ms = core.clock.wall_ms();
    let shift_ms = until_ms.wrapping_sub(their_ms).cast_signed();
    let mut lane = LaneRecording {
        number,
        until_ms,
        ..LaneRecording::default()
    };
    for day in recording::recorded_days(their_ms, period_ms) {
        lane.add_day(day, &ask(core, &peer, Some(day)).await?.1, shift_ms);
    }
    Some(lane)
}

impl Monitoring {
    /// Returns this lane's outage history for the last `days` days, or `None` if the recorder does not respond.
    /// Decoding takes a while, so this must run on a thread of its own.
    pub fn outage_history(&self, days: u32) -> BoxFuture<'_, Option<OutageHistory>> {
        Box::pin(async move {
            let core = &self.store.core;
            let now_ms = core.clock.wall_ms();
            let since_ms = now_ms.saturating_sub(u64::from(days) * DAY_MS);

            // Read every day, because an outage may have begun before the period.
            let mut lane = LaneRecording {
                until_ms: u64::MAX,
                ..LaneRecording::default()
            };
            for day in recording::recorded_days(now_ms, u64::MAX) {
                lane.add_day(day, &core.flight.read_day(day).await?, 0);
            }

            let mut lines = history(&lane.records, now_ms);
            lines.retain(|line| line.at_ms >= since_ms);
            let excess = lines.len().saturating_sub(HISTORY_RECORDS_MAX);
            let has_gaps = lane
                .records_in(&(since_ms..u64::MAX))
                .iter()
                .any(|record| record.skipped > 0);

            // The history matters most on a damaged lane, so unreadable settings only cost the local time zone.
            let settings = core.tentative.settings().unwrap_or_default();
            let mut time = StoreTime::default();
            let records = lines.into_iter().skip(excess).map(|line| OutageRecord {
                at: time.local_time(line.at_ms, &settings.time_zone),
                summary: line.summary,
                change: line.change,
            });
            Some(OutageHistory {
                records: records.collect(),
                truncated: excess > 0 || has_gaps || u64::from(days) > RECORDED_DAYS,
            })
        })
    }

    /// Collects at least the last `period_ms` from this lane and from every peer that responds. Decoding takes
    /// a while, so this must run on a thread of its own.
    pub fn flight_bundle(&self, period_ms: u64) -> BoxFuture<'_, FlightBundle> {
        Box::pin(async move {
            let core = &self.store.core;
            let members = self.store.view_committed(|store| store.lanes());
            // If the state is unreadable, the bundle still has this lane's own recording.
            let members = members.into_iter().flatten().filter(|it| it.is_member());
            let mut lanes = Vec::from_iter(members.map(|it| (it.number, PeerId(it.peer))));
            let connected = core.network.connected_peers();
            lanes.retain(|(number, peer)| {
                *number != core.identity.number && connected.contains(peer)
            });
            lanes.push((core.identity.number, core.network.local_peer()));
            let fetches = lanes
                .into_iter()
                .map(|(number, peer)| fetch(core, number, peer, period_ms));
            let lanes = join_all(fetches).await.into_iter().flatten();
            FlightBundle::new(lanes.collect()).with_deaths_dated_by_peers()
        })
    }
}
