//! Obtains a segment from this lane's disk, a peer, head office or a backup. No source is trusted: each copy
//! is verified against the segment's address.

use std::time::Duration;

use async_trait::async_trait;
use ledger::{Entry, LaneId, Seq};
use providers::{PeerId, StreamClass};
use storage::{Segment, SegmentId, SegmentPresence, StorageError};
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::context::Core;
use crate::services::download::{Sink, Source};

const PEER_TIMEOUT: Duration = Duration::from_secs(15);

/// The downloaded entries of a segment, which are verified once they are complete.
struct SegmentEntries {
    first_seq: Seq,
    entries: Vec<Entry>,
}

#[async_trait]
impl Sink for SegmentEntries {
    fn next_seq(&self, _: LaneId) -> Seq {
        self.first_seq + self.entries.len() as u64
    }

    async fn store(&mut self, page: Vec<Entry>) -> Result<(), LaneError> {
        self.entries.extend(page);
        Ok(())
    }
}

impl Core {
    /// Returns a segment from the nearest place that has it, and keeps it if the journal lists it. Fails with
    /// [`StorageError::SegmentMissing`] if no copy is reachable.
    pub(crate) async fn obtain_segment(&self, id: SegmentId) -> Result<Segment, LaneError> {
        let stored = self
            .on_history_worker(|core| async move { Ok(core.journal.segment_files().get(&id)?) });
        // An unreadable copy is fetched again, like a missing one.
        let stored = stored.await.ok().flatten();
        let presence = self.journal.segment_presence(&id)?;
        let segment = match stored {
            Some(segment) if presence == Some(SegmentPresence::Held) => return Ok(segment),
            Some(segment) => segment,
            None => Box::pin(self.find_segment(id))
                .await
                .ok_or(StorageError::SegmentMissing(id))?,
        };
        // A full disk must not prevent a return.
        if presence.is_some()
            && let Err(error) = self.keep_segment(segment.clone()).await
        {
            tracing::debug!(%error, "failed to store {id}");
        }
        Ok(segment)
    }

    async fn find_segment(&self, id: SegmentId) -> Option<Segment> {
        if let Some(segment) = self.local_segment(id).await {
            return Some(segment);
        }
        // The leader is asked last, because every commit goes through it.
        let mut lanes = self.lanes().ok()?;
        let leader = self.raft_status().leader.map(|leader| leader.lane);
        lanes.retain(|lane| lane.lane != self.identity.lane && self.can_reach(lane));
        lanes.sort_by_key(|lane| Some(lane.lane) == leader);
        for lane in lanes {
            let request = LaneRequest::Segment {
                lane: id.lane,
                first_seq: id.first_seq,
                end: id.end,
            };
            let peer = PeerId(lane.peer);
            if let Ok(LaneResponse::Segment(packed)) = self
                .router
                .call(&peer, StreamClass::Snapshot, request, PEER_TIMEOUT)
                .await
                && let Some(segment) = self.verify_segment(id, packed.as_bytes().to_vec()).await
            {
                return Some(segment);
            }
        }
        match self.hq_segment(id).await {
            Some(segment) => Some(segment),
            None => self.backed_up_segment(id).await,
        }
    }

    /// Makes a segment's entries end with a signature, so that they can be forwarded without later ones.
    fn sign_segment(&self, id: SegmentId, entries: &mut [Entry]) {
        self.sign_own_entries(entries);
        let listed = self
            .state
            .view(|store| store.segments_from(id.lane, id.first_seq, 1));
        if let Ok(listed) = listed
            && let Some(sealed) = listed.first().filter(|sealed| sealed.end == id.end)
            && let Some(last) = entries.last_mut()
        {
            last.signature = last.signature.or(sealed.signature);
        }
    }

    /// Reads a segment from this lane's disk.
    pub async fn local_segment(&self, id: SegmentId) -> Option<Segment> {
        let found = self.on_history_worker(|core| async move {
            Ok(core
                .journal
                .segment_signed_with(&id, &|entries| core.sign_segment(id, entries))?)
        });
        found
            .await
            .inspect_err(|error| tracing::warn!(%error, "failed to read {id}"))
            .ok()?
    }

    async fn hq_segment(&self, id: SegmentId) -> Option<Segment> {
        let sources = [Source::HeadOffice(self.hq.link()?)];
        let mut sink = SegmentEntries {
            first_seq: id.first_seq,
            entries: Vec::new(),
        };
        let downloader = self.downloader();
        let download = downloader.fill(id.lane, id.end.next_seq, &sources, &mut sink);
        download.await.ok()?;

        let mut entries = sink.entries;
        if entries.len() < id.entry_count() {
            return None;
        }
        entries.truncate(id.entry_count());
        let packed = self.on_history_worker(|core| async move {
            core.sign_segment(id, &mut entries);
            Ok(Segment::pack(core.identity.store, entries)?)
        });
        self.verify_segment(id, packed.await.ok()?.bytes().to_vec())
            .await
    }

    pub(super) async fn backed_up_segment(&self, id: SegmentId) -> Option<Segment> {
        // Without the lanes, this lane's own destinations are still searched. The caller retries a miss.
        let mut peers = self.lanes().unwrap_or_default();
        peers.retain(|lane| self.can_reach(lane));

        let bytes = self
            .backups
            .read(id, self.hq.enrollment(), &self.rpc, peers);
        self.verify_segment(id, bytes.await?).await
    }

    /// Verifies a copy of a segment, including its signatures, which the address does not cover.
    async fn verify_segment(&self, id: SegmentId, bytes: Vec<u8>) -> Option<Segment> {
        let verified = self.on_history_worker(|core| async move {
            let store = core.identity.store;
            let segment = Segment::from_bytes(store, id, bytes)?;
            let author = core.state.view(|store| store.lane(id.lane))?;
            let mut signed = segment
                .entries()
                .iter()
                .filter(|entry| entry.signature.is_some());
            if let Some(author) = author
                && !signed.all(|entry| entry.is_signed_by(store, &author.peer, core.key.as_ref()))
            {
                let reason = "it has an invalid signature".to_owned();
                return Err(StorageError::BadSegment {
                    file: id.file(),
                    reason,
                }
                .into());
            }
            Ok(segment)
        });
        verified
            .await
            .inspect_err(|error| tracing::warn!(%error, "ignoring a copy of {id}"))
            .ok()
    }
}
