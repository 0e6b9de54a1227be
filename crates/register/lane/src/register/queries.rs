//! Provides the store-wide data that the register reads while it processes a command. This includes the
//! tentative state, the set of reachable lanes, and head office's data about other stores.

use std::cell::Cell;
use std::sync::Arc;

use ledger::{LaneId, LaneRecord, StoreView, TableError};
use model::{BusinessDay, LaneAtClose, LimitedResource, OpenSale, SoldReceipt};
use providers::PeerId;
use replica::LaneTables;
use sale::{BalanceElsewhere, LiveQueries};

use super::chain_reservations::is_single_use;
use super::needs::NeedSources;

/// Answers store-wide queries. Read errors are reported afterwards by [`StoreView::check_read_errors`] on `store`.
pub struct LaneQueries<'a> {
    pub store: StoreView<'a>,
    pub(crate) tables: &'a LaneTables<'a>,
    pub(crate) sources: Arc<NeedSources>,
    /// A sealed receipt that was asked for, but whose segment is not on this lane.
    pub(crate) unavailable_receipt: Cell<Option<model::ReceiptId>>,
}

impl<'a> LaneQueries<'a> {
    pub(crate) fn new(tables: &'a LaneTables<'a>, sources: &Arc<NeedSources>) -> LaneQueries<'a> {
        LaneQueries {
            store: StoreView::new(tables),
            tables,
            sources: sources.clone(),
            unavailable_receipt: Cell::default(),
        }
    }

    /// Whether the query results so far may be outdated, because this lane has received entries that it has
    /// not applied yet.
    pub fn is_behind(&self) -> bool {
        self.tables.is_behind()
    }

    /// Looks up a receipt in the state, in this lane's segments, and finally in head office's response.
    fn sold_receipt(
        &self,
        name: &str,
        remote: Option<model::Receipt>,
    ) -> Result<Option<SoldReceipt>, TableError> {
        let Some(segment) = self.store.segment_of_receipt(name)? else {
            return self.store.sold_receipt(name, remote);
        };
        let sealed = self
            .sources
            .sealed_receipts
            .read(&self.sources.core.journal, &segment, name);
        let sold = self.store.sold_receipt(name, sealed.or(remote))?;
        if sold.is_none() {
            self.unavailable_receipt.set(Some(name.into()));
        }
        Ok(sold)
    }

    /// Counts the receipts for `day` that the store has not applied yet.
    pub fn count_unreplicated(&self, day: &BusinessDay) -> Result<u64, TableError> {
        self.tables.count_unreplicated(|_, of| of == day)
    }
}

// A real lane must never fall back to a default answer.
#[deny(clippy::missing_trait_methods)]
impl LiveQueries for LaneQueries<'_> {
    fn recorded(&self) -> &dyn sale::StoreQueries {
        &self.store
    }

    fn is_chain_wide(&self, resource: &LimitedResource) -> bool {
        let name = || self.store.defer_error(self.store.chain_wide_name(resource));
        self.sources.chain.has_head_office() && name().flatten().is_some()
    }

    fn is_held_by_other_store(&self, resource: &LimitedResource) -> bool {
        // The store grants no coupon or voucher that it has handed over, so there is no risk to take.
        let is_gone = is_single_use(resource)
            && self.store.defer_error(self.store.is_handed_over(resource)) == Some(true);
        is_gone || self.sources.chain.is_held_by_other_store(resource)
    }

    fn balance_elsewhere(&self, resource: &LimitedResource) -> BalanceElsewhere {
        let elsewhere = self.sources.chain.balance_elsewhere(&self.store, resource);
        let elsewhere = self.store.defer_error(elsewhere);
        elsewhere.unwrap_or(BalanceElsewhere::Unanswered)
    }

    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        if !is_single_use(resource) {
            return self.store.is_unconfirmed(resource);
        }
        self.sources.chain.is_unconfirmed(resource)
            && self.store.defer_error(self.store.has_custody(resource)) != Some(true)
    }

    fn journal_ends(&self) -> Vec<(LaneId, u64)> {
        self.sources
            .core
            .journal
            .heads()
            .into_iter()
            .map(|(lane, head)| (lane, head.next_seq))
            .collect()
    }

    fn lanes_off(&self) -> Vec<(LaneId, u64)> {
        let core = &self.sources.core;
        let read = || {
            let absent = self.store.absent_since_opening()?;

            let mut off = Vec::new();
            for peer in self.store.lanes()? {
                let has_left = peer.closed
                    || absent.contains(&peer.lane)
                    || self.store.is_resting(peer.lane)?;
                let is_peer = peer.is_member() && peer.lane != core.identity.lane;
                if is_peer && has_left && !core.replica.can_reach(&peer) {
                    off.push((peer.lane, core.journal.head(peer.lane).next_seq));
                }
            }
            Ok(off)
        };
        self.store.defer_error(read()).unwrap_or_default()
    }

    fn open_sale(&self, lane: u32) -> Option<OpenSale> {
        self.store
            .open_sale(lane)
            .filter(|open| open.from.lane != self.sources.core.identity.lane)
    }

    fn missing_lanes(&self) -> Vec<u32> {
        let missing = self.store.defer_error(self.store.missing_lanes());
        let number = |lane| Some(self.store.defer_error(self.store.lane(lane))??.number);
        missing.into_iter().flatten().filter_map(number).collect()
    }

    fn is_terminal_down(&self) -> bool {
        self.sources
            .devices
            .is_terminal_down
            .load(std::sync::atomic::Ordering::Relaxed)
    }

    fn is_date_uncertain(&self) -> bool {
        self.sources.core.time.is_in_doubt()
    }

    fn disputed_time_ms(&self) -> Option<u64> {
        self.sources.core.time.disputed_time_ms()
    }

    fn unreplicated_receipts(&self) -> u64 {
        let receipts = self
            .tables
            .count_unreplicated(|lane, _| lane == self.sources.core.identity.lane);
        self.store.defer_error(receipts).unwrap_or(0)
    }

    fn lane_day_statuses(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        let connected = self.sources.core.network.connected_peers();
        // If a lane closed cleanly, the store already has all of its sales.
        let is_known = |lane: &LaneRecord| {
            lane.lane == self.sources.core.identity.lane
                || lane.closed
                || connected.contains(&PeerId(lane.peer.clone()))
        };
        let lanes = self.store.lanes_at_close(day, is_known);
        self.store.defer_error(lanes).unwrap_or_default()
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        let remote = self.sources.hq_receipts.get(name);
        let remote_receipt = remote.as_ref().map(|remote| remote.receipt.clone());
        let sold = self.sold_receipt(name, remote_receipt);
        let mut sold = self.store.defer_error(sold).flatten()?;
        if let Some(remote) = remote {
            let added = self.store.add_reported_returns(&mut sold, &remote.returns);
            self.store.defer_error(added);
        }
        Some(sold)
    }

    fn is_unanswered(&self, receipt: &str) -> bool {
        self.sources.hq_receipts.is_unanswered(receipt)
    }
}
