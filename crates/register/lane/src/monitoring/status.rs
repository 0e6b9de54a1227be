//! Builds this lane's status and the view that its window displays.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use api::{HqStatus, LaneStatus, LaneView, Mode, PeerStatus, PrinterStatus};
use catalog::{Reference, Settings};
use consensus::{Member, RaftStatus};
use ledger::{LaneId, LaneRecord, Seq, StoreView, stored_hash};
use model::LocalTime;
use peripherals::{CardTerminal, Peripherals, RegisterState};
use providers::PeerId;
use replica::{HqSync, MembershipFault, PendingChanges, StoreTime, has_majority_of_copies};
use tokio::sync::{mpsc, watch};

use crate::changes::access_changes::count_unread;
use crate::checkout::approvals::{ApprovalState, Approvals};
use crate::head_office::status::HqStatusBuilder;
use crate::register::StartedRegister;
use crate::register::handle::ReceiptMark;
use crate::register::needs::Scale;
use crate::shared::Core;

/// The minimum interval between status updates, so that the status bar adds little load to a busy lane.
const THROTTLE_INTERVAL: Duration = Duration::from_millis(100);

const MINUTE_MS: u64 = 60_000;

/// The values needed from the committed state and the tentative reference data, read in one transaction.
#[derive(Default)]
struct AppliedState {
    /// A lower bound on the applied log index at the time the values were read.
    index: u64,
    lanes: Vec<LaneRecord>,
    /// The lanes that the store is working without.
    missing: BTreeSet<LaneId>,
    /// Those of them that no manager has decided on.
    unheard: BTreeSet<LaneId>,
    /// Whether the state is from a new epoch that is still replaying the journals.
    is_replaying: bool,
    state_hash: String,
    book_version: u64,
    items: u64,
    exceptions: u64,
    offline_cards_minor: i64,
    access_changes: Vec<ledger::AccessChange>,
    published: u64,
    taxes: BTreeMap<catalog::TaxId, String>,
    settings: Arc<Settings>,
}

/// Tracks the receipts that have reached neither a peer nor the store's log.
struct UnreplicatedReceipts {
    /// Oldest first. A receipt stays here while a peer holds it, because that peer may lose it or leave the store.
    unapplied: VecDeque<ReceiptMark>,
    /// The first entry that no peer holds.
    copied_next: Seq,
}

impl UnreplicatedReceipts {
    /// Forgets the receipts that the store has applied, unless each `needs_copy` and has none.
    fn update(&mut self, applied_next: Seq, needs_copy: bool, replicas: &BTreeMap<LaneId, Seq>) {
        self.copied_next = replicas.values().copied().max().unwrap_or(1);

        let safe_next = if needs_copy {
            applied_next.min(self.copied_next)
        } else {
            applied_next
        };
        while self
            .unapplied
            .pop_front_if(|mark| mark.seq < safe_next)
            .is_some()
        {}
    }

    fn marks(&self) -> impl ExactSizeIterator<Item = &ReceiptMark> {
        let copied = self
            .unapplied
            .partition_point(|mark| mark.seq < self.copied_next);
        self.unapplied.range(copied..)
    }
}

struct ViewBuilder {
    wakeups: replica::Wakeups,
    core: Core,
    custody: watch::Receiver<replica::CustodyStatus>,
    changes: watch::Receiver<Arc<PendingChanges>>,
    register: watch::Receiver<Arc<RegisterState>>,
    raft: watch::Receiver<RaftStatus>,
    mirror_progress: watch::Receiver<BTreeMap<LaneId, Seq>>,
    /// The newest entry that is not deferred.
    due: watch::Receiver<Seq>,
    hq: HqStatusBuilder,
    receipts: mpsc::UnboundedReceiver<ReceiptMark>,
    warnings: watch::Receiver<Vec<String>>,
    printer: watch::Receiver<Option<PrinterStatus>>,
    terminal: watch::Receiver<Option<Arc<dyn CardTerminal>>>,
    scale: watch::Receiver<Option<Arc<dyn Scale>>>,
    /// The open approval requests from this lane and its peers.
    approvals: watch::Receiver<ApprovalState>,
    fault: watch::Receiver<Option<MembershipFault>>,
    unreplicated: UnreplicatedReceipts,
    offline_since: Option<LocalTime>,
    time: StoreTime,
    /// The values from the committed state. They are cached until more entries are applied, so that a scan
    /// does not reread the state.
    applied: Option<Arc<AppliedState>>,
    /// The connected peers and the wall-clock minute at the time the view was last built.
    connected: BTreeSet<PeerId>,
    minute: u64,
}

/// Starts building the view. Register changes appear immediately, and all other changes within
/// [`THROTTLE_INTERVAL`] of being noticed.
pub fn start(
    core: &Core,
    started: StartedRegister,
    approvals: &Approvals,
    peripherals: &Peripherals,
    hq_sync: watch::Receiver<Option<HqSync>>,
    warnings: watch::Receiver<Vec<String>>,
) -> watch::Receiver<Arc<LaneView>> {
    let mut builder = ViewBuilder {
        wakeups: core.replica.wakeups(),
        core: core.clone(),
        custody: core.replica.watch_custody(),
        changes: core.tentative.watch_changes(),
        register: started.handle.state,
        raft: core.replica.watch_status(),
        mirror_progress: core.replica.replica_watch().progress,
        due: started.handle.flush_signal.watch_due(),
        hq: HqStatusBuilder::new(hq_sync, core.journal.clone()),
        receipts: started.receipts,
        warnings,
        printer: peripherals.print.status.clone(),
        terminal: started.handle.sources.devices.terminal.subscribe(),
        scale: started.handle.sources.devices.scale.subscribe(),
        approvals: approvals.open_requests.subscribe(),
        fault: core.replica.watch_fault(),
        unreplicated: UnreplicatedReceipts {
            unapplied: started.unapplied.into(),
            copied_next: 1,
        },
        offline_since: None,
        time: StoreTime::default(),
        applied: None,
        connected: BTreeSet::new(),
        minute: 0,
    };

    let (sender, view) = watch::channel(Arc::new(builder.view()));
    providers::spawn(async move {
        while let Some(has_changed) = builder.select().await
            && !sender.is_closed()
        {
            if !has_changed {
                continue;
            }

            let fresh = builder.view();
            sender.send_if_modified(|view| {
                let changed = **view != fresh;
                if changed {
                    *view = Arc::new(fresh);
                }
                changed
            });
        }
    });

    view
}

impl ViewBuilder {
    /// Waits for an input. Returns whether anything has changed, or `None` once the lane has closed.
    async fn select(&mut self) -> Option<bool> {
        let clock = self.core.clock.clone();
        let is_card_in_flight = self.register.borrow().register.cards.in_flight.is_some();
        tokio::select! {
            biased;
            changed = self.register.changed() => return changed.is_ok().then_some(true),
            // Keep publishing the status even after this lane's Raft node has stopped.
            Ok(()) = self.raft.changed() => {}
            _ = self.mirror_progress.changed() => {}
            _ = self.approvals.changed() => {}
            // `applied` marks the change as seen.
            Ok(()) = self.changes.changed() => self.changes.mark_changed(),
            Ok(()) = self.due.changed() => {}
            Ok(()) = self.warnings.changed() => {}
            Ok(()) = self.printer.changed() => {}
            Ok(()) = self.terminal.changed() => {}
            Ok(()) = self.scale.changed() => {}
            Ok(()) = self.fault.changed() => {}
            Ok(()) = self.custody.changed() => {}
            // The terminal's prompt has no channel.
            () = clock.sleep(THROTTLE_INTERVAL), if is_card_in_flight => {}
            () = self.wakeups.changed() => if !self.is_outdated() { return Some(false) },
        }
        // Throttle other updates, but never delay a register change.
        tokio::select! {
            biased;
            changed = self.register.changed() => changed.is_ok().then_some(true),
            () = clock.sleep(THROTTLE_INTERVAL) => Some(true),
        }
    }

    /// Returns whether an input that has no channel of its own has changed.
    fn is_outdated(&self) -> bool {
        self.applied.is_none()
            || self.hq.has_changed()
            || self.minute != self.core.clock.wall_ms() / MINUTE_MS
            || self.connected != self.reachable_peers()
    }

    fn view(&mut self) -> LaneView {
        let register = self.register.borrow_and_update().clone();
        let applied = self.applied();
        let settings = &applied.settings;
        let wall_ms = self.core.clock.wall_ms();
        let now = self.time.local_time(wall_ms, &settings.time_zone);
        self.minute = now.unix_ms / MINUTE_MS;

        let status = self.status(&register, &applied, now);
        let terminal = self.terminal.borrow_and_update().clone();
        let approvals = self.approvals.borrow_and_update().clone();
        let identity = &self.core.identity;
        let cart = register.register.active_register().cart.as_ref();
        let customer = cart.and_then(|cart| cart.customer.as_ref());

        LaneView {
            customer_name: customer.and_then(|(id, _)| self.core.tentative.customer_name(id)),
            store: identity.store,
            store_name: settings.store_name.clone(),
            address: settings.receipt_header(),
            settings: catalog::WindowSettings::from(settings.as_ref()),
            can_email: !settings.mail.server.is_empty(),
            language: settings.language,
            country: settings.country,
            lane: identity.lane,
            lane_number: identity.number,
            lane_name: identity.lane_name.clone(),
            currency: settings.currency,
            daily_risk_limit: money::Money::from_minor(
                settings.offline.risk_limit_minor(settings.currency),
                settings.currency,
            ),
            // Round to the minute, so that an idle lane's view does not change.
            now: LocalTime {
                unix_ms: self.minute * MINUTE_MS,
                ..now
            },
            register: register.register.redacted(),
            totals: register.totals.clone(),
            hints: register.hints.clone(),
            unavailable_promotions: register.used_up.clone(),
            newest_total: register.newest_total,
            terminal_prompt: terminal.as_ref().and_then(|it| it.prompt()),
            approvals: approvals.open,
            closed_approval: approvals.closed,
            foreign_cash: settings.foreign_cash.iter().map(|of| of.currency).collect(),
            tenders: api::TenderOptions::new(settings, terminal.is_some()),
            offline_cards_left: sale::offline_cards_left(
                &register.register,
                settings,
                applied.offline_cards_minor,
            ),
            has_scale: self.scale.borrow().is_some(),
            keys: register.keys.clone(),
            taxes: applied.taxes.clone(),
            status,
        }
    }

    fn applied(&mut self) -> Arc<AppliedState> {
        // Read the index before the state, so that entries applied in between trigger another read next time.
        let index = self.raft.borrow().applied;
        let has_changes = self.changes.borrow_and_update().has_changed();
        if let Some(applied) = &self.applied
            && applied.index == index
            && !has_changes
        {
            return applied.clone();
        }
        self.applied = self.read_state(index).map(Arc::new);
        let settings = || Settings {
            store_name: self.core.identity.store_name.clone(),
            receipt_footer: String::new(),
            receipt_qr: String::new(),
            ..Settings::default()
        };
        self.applied.clone().unwrap_or_else(|| {
            Arc::new(AppliedState {
                index,
                settings: Arc::new(settings()),
                ..AppliedState::default()
            })
        })
    }

    fn read_state(&self, index: u64) -> Option<AppliedState> {
        let before = self.applied.as_ref();
        let read = self.core.tentative.read(|tentative| {
            let tables = tentative.committed();
            let store = StoreView::new(tables);
            let book = StoreView::new(tentative);
            let book_version = book.version().0;

            // Reuse the cached settings while the price book version is unchanged. Version 0 is the
            // exception, because its settings come from the store's record, which can change.
            let known = before.filter(|a| book_version > 0 && a.book_version == book_version);
            let settings = match known {
                Some(known) => known.settings.clone(),
                None => book.settings(),
            };

            Ok::<_, ledger::TableError>(AppliedState {
                index,
                lanes: store.lanes()?,
                missing: store.missing_lanes()?,
                unheard: store.absent_since_opening()?,
                is_replaying: store.replay_in_progress()?.is_some(),
                state_hash: stored_hash(tables)?.to_string(),
                book_version,
                items: book.item_count()?,
                exceptions: store.open_exception_count()?,
                offline_cards_minor: store.exposure()?.minor,
                access_changes: store.access_changes()?,
                published: book.applied_publications()?.last,
                taxes: match known {
                    Some(known) => known.taxes.clone(),
                    None => book
                        .taxes()?
                        .into_iter()
                        .map(|tax| (tax.id, tax.name))
                        .collect(),
                },
                settings,
            })
        });

        match read {
            Ok(Ok(applied)) => Some(applied),
            failed => {
                let error = failed.err().map(|e| e.to_string()).unwrap_or_default();
                tracing::error!(error, "the store's state cannot be read");
                None
            }
        }
    }

    fn status(
        &mut self,
        register: &RegisterState,
        applied: &AppliedState,
        now: LocalTime,
    ) -> LaneStatus {
        let raft = self.raft.borrow_and_update().clone();
        let me = self.core.identity.lane;
        let leader = current_leader(&raft);
        let own = applied.lanes.iter().find(|lane| lane.lane == me);
        let applied_next = own.map_or(1, |lane| lane.head.next_seq);
        self.update_unreplicated(applied_next, &raft, &applied.lanes);
        self.connected = self.reachable_peers();
        let custody = self.custody.borrow_and_update().clone();
        let lanes = self.peer_statuses(&raft, applied, &custody.waiting_for);
        let is_connected =
            is_connected(&raft, applied) && !custody.is_stalled && !custody.is_offline;
        let is_connected = is_connected || (raft.is_leader && failpoints::is("stale-leader-read"));
        let mode = self.mode(register, is_connected, &lanes, now);

        let locale = applied.settings.locale();
        let fault = self.fault.borrow_and_update().clone();
        let mut warnings = Vec::from_iter(fault.as_ref().map(|fault| fault.localize(locale)));
        warnings.extend(absence_warning(&custody, applied, &lanes, &mode));
        if raft.is_behind {
            warnings.push(i18n::register::LAGGING.localize(locale).to_owned());
        }
        warnings.extend(self.warnings.borrow_and_update().iter().cloned());

        let hq = self.hq_status(applied);
        let printer = self.printer.borrow_and_update().clone();
        LaneStatus {
            mode,
            term: failpoints::instead("status-keeps-first-term", 1, raft.term),
            leader: leader.map(|leader| leader.name.clone()),
            is_leader: leader.is_some_and(|leader| leader.lane == me)
                && !failpoints::is("leader-not-shown"),
            applied_index: raft.applied,
            committed_index: raft.committed,
            state_hash: applied.state_hash.clone(),
            journal_seq: register.seq,
            unreplicated_entries: self.count_unreplicated(applied_next..register.seq + 1, &raft),
            unreplicated_sales: self.unreplicated.marks().len() as u64,
            receipts: register.register.receipts,
            book_version: applied.book_version,
            items: applied.items,
            exceptions: applied.exceptions,
            offline_cards_minor: applied.offline_cards_minor,
            access_changes: count_unread(&applied.access_changes, &register.register, me),
            lanes,
            hq,
            printer,
            waiting_for: custody.waiting_for,
            has_left: matches!(fault, Some(MembershipFault::Left(_))),
            warnings,
        }
    }

    /// Counts the `unapplied` entries, unless all of them are deferred and safely replicated.
    fn count_unreplicated(&mut self, unapplied: std::ops::Range<Seq>, raft: &RaftStatus) -> u64 {
        let is_safe = *self.due.borrow_and_update() < unapplied.start
            && raft.has_quorum
            && has_majority_of_copies(&self.mirror_progress, raft.voters.len(), unapplied.end);
        if is_safe {
            0
        } else {
            unapplied.end.saturating_sub(unapplied.start)
        }
    }

    /// Returns the peers that are connected, directly or through another lane.
    fn reachable_peers(&self) -> BTreeSet<PeerId> {
        let lanes = self.applied.iter().flat_map(|applied| &applied.lanes);
        let peers = lanes.map(|lane| PeerId(lane.peer.clone()));
        let mut reachable = self.core.network.connected_peers();
        reachable.extend(peers.filter(|peer| self.core.replica.is_relayed(peer)));
        reachable
    }

    fn peer_statuses(
        &self,
        raft: &RaftStatus,
        applied: &AppliedState,
        waiting_for: &[u32],
    ) -> Vec<PeerStatus> {
        let me = self.core.identity.lane;
        let leader = current_leader(raft);
        let lanes = applied.lanes.iter();
        lanes
            .filter(|lane| lane.is_member() || lane.lane == me)
            .map(|lane| {
                let reachable =
                    lane.lane == me || self.connected.contains(&PeerId(lane.peer.clone()));
                PeerStatus {
                    lane: lane.lane,
                    number: lane.number,
                    name: distinct_name(lane, &applied.lanes),
                    sponsor: lane.inviter.or(lane.sponsor),
                    this_lane: lane.lane == me,
                    reachable,
                    switched_off: lane.closed && !reachable && !waiting_for.contains(&lane.number),
                    unheard: applied.unheard.contains(&lane.lane),
                    leader: leader.is_some_and(|leader| leader.lane == lane.lane),
                    voter: raft.voters.contains(&lane.node),
                }
            })
            .collect()
    }

    fn hq_status(&mut self, applied: &AppliedState) -> HqStatus {
        let settings = &applied.settings;
        let local_time = |unix_ms| self.time.local_time(unix_ms, &settings.time_zone);
        let status = self.hq.build(&applied.lanes, settings.language, local_time);
        HqStatus {
            published: applied.published,
            ..status
        }
    }

    fn update_unreplicated(&mut self, applied_next: Seq, raft: &RaftStatus, lanes: &[LaneRecord]) {
        while let Ok(mark) = self.receipts.try_recv() {
            self.unreplicated.unapplied.push_back(mark);
            self.hq.record_receipt(mark);
        }

        let replicas = self.mirror_progress.borrow_and_update();
        // The only voter commits without a copy. Its sales are not safe while a peer that it has lost may be selling.
        let is_open_peer = |lane: &LaneRecord| !lane.closed && replicas.contains_key(&lane.lane);
        let needs_copy = raft.voters.iter().eq([&raft.me]) && lanes.iter().any(is_open_peer);
        self.unreplicated
            .update(applied_next, needs_copy, &replicas);
    }

    fn mode(
        &mut self,
        register: &RegisterState,
        is_connected: bool,
        lanes: &[PeerStatus],
        now: LocalTime,
    ) -> Mode {
        let reachable = lanes.iter().filter(|lane| lane.reachable).count();
        let open = lanes.iter().filter(|lane| !lane.switched_off).count();
        let alone = !is_connected && open > 1 && reachable <= 1;
        self.offline_since = if alone {
            self.offline_since.or(Some(now))
        } else {
            None
        };

        if let Some(reason) = &register.stopped {
            return Mode::Stopped {
                reason: reason.clone(),
            };
        }

        let count = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
        match (alone, is_connected) {
            (true, _) => Mode::Offline {
                unreplicated: self.unreplicated.marks().len() as u64,
                since: self
                    .unreplicated
                    .marks()
                    .next()
                    .map(|m| m.at)
                    .or(self.offline_since),
            },
            (false, true) => Mode::Connected,
            (false, false) => Mode::Partial {
                reachable: count(reachable),
                lanes: count(open),
            },
        }
    }
}

/// Returns the leader as far as this lane knows. If this lane is the leader but has not heard from a quorum
/// for 0.4 to 0.6 s, returns `None`, because another lane may have been elected.
fn current_leader(raft: &RaftStatus) -> Option<&Member> {
    let is_partitioned = raft.is_leader && !raft.has_quorum;
    if is_partitioned {
        None
    } else {
        raft.leader.as_ref()
    }
}

/// Returns a lane's name, with its number if another member has the same name, as a copy of it does.
fn distinct_name(lane: &LaneRecord, lanes: &[LaneRecord]) -> String {
    let mut others = lanes.iter().filter(|other| other.lane != lane.lane);
    if others.any(|other| other.is_member() && other.name == lane.name) {
        format!("{} (#{})", lane.name, lane.number)
    } else {
        lane.name.clone()
    }
}

/// Whether this lane is part of a quorum and its state is current.
fn is_connected(raft: &RaftStatus, applied: &AppliedState) -> bool {
    let epoch = ledger::Epoch::of(raft.term);
    let is_current = applied.index > epoch.base() && !applied.is_replaying;
    raft.has_quorum && !raft.is_behind && is_current
}

/// Says which registers the store is missing, and what that means for the cashier.
fn absence_warning(
    custody: &replica::CustodyStatus,
    applied: &AppliedState,
    lanes: &[PeerStatus],
    mode: &Mode,
) -> Option<String> {
    use i18n::membership;

    let language = applied.settings.language;
    let names = |is_listed: &dyn Fn(&PeerStatus) -> bool| {
        let listed = lanes.iter().filter(|lane| is_listed(lane));
        let names: Vec<&str> = listed.map(|lane| lane.name.as_str()).collect();
        (!names.is_empty()).then(|| names.join(", "))
    };

    let waiting_for = &custody.waiting_for;
    if *mode == Mode::Connected {
        let is_alone = names(&|lane| lane.reachable && !lane.this_lane).is_none();
        let missing = names(&|lane| applied.missing.contains(&lane.lane));
        let unheard = names(&|lane| lane.unheard);
        let unreachable = names(&|lane| is_alone && !lane.reachable && !lane.switched_off);
        (unheard.map(|names| membership::Unheard { names }.localize(language)))
            .or(missing.map(|names| membership::Missing { names }.localize(language)))
            .or(unreachable.map(|names| membership::Unreachable { names }.localize(language)))
    } else if waiting_for.is_empty() && custody.is_claiming {
        Some(membership::DOWNLOADING.localize(language).to_owned())
    } else {
        // This lane may never have heard of a register that joined while it was switched off.
        let names = names(&|lane| waiting_for.contains(&lane.number))
            .or(waiting_for.first().map(|number| format!("#{number}")));
        let is_on = |number: &u32| {
            lanes
                .iter()
                .any(|lane| lane.number == *number && lane.reachable)
        };
        if waiting_for.iter().all(is_on) {
            names.map(|names| membership::NotResponding { names }.localize(language))
        } else if matches!(mode, Mode::Offline { .. }) {
            names.map(|names| membership::CheckNetwork { names }.localize(language))
        } else {
            names.map(|names| membership::SwitchOn { names }.localize(language))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lanes_with_the_same_name_show_their_numbers() {
        let lanes = [(1, "Deli"), (2, "Deli"), (3, "Bakery")]
            .map(|(id, name)| LaneRecord::new(LaneId([id; 16]), id.into(), name, "", 1));
        let names = lanes.each_ref().map(|lane| distinct_name(lane, &lanes));
        assert_eq!(names, ["Deli (#1)", "Deli (#2)", "Bakery"]);
    }

    #[test]
    fn a_sale_is_unreplicated_again_once_its_only_replica_is_gone() {
        let at = LocalTime::utc(0);
        let mut receipts = UnreplicatedReceipts {
            unapplied: [3, 6].map(|seq| ReceiptMark { seq, at }).into(),
            copied_next: 1,
        };
        let mut count = |applied_next, replica: Option<Seq>| {
            let replicas = BTreeMap::from_iter(replica.map(|next| (LaneId([2; 16]), next)));
            receipts.update(applied_next, false, &replicas);
            receipts.marks().len()
        };

        assert_eq!(count(1, Some(7)), 0);
        assert_eq!(count(1, Some(4)), 1);
        assert_eq!(count(1, None), 2);
        assert_eq!(count(4, None), 1);
    }

    #[test]
    fn the_only_voter_counts_applied_sales_that_its_peer_lacks() {
        let at = LocalTime::utc(0);
        let mut receipts = UnreplicatedReceipts {
            unapplied: [3, 6].map(|seq| ReceiptMark { seq, at }).into(),
            copied_next: 1,
        };
        let replicas = [(LaneId([2; 16]), 4)].into();

        receipts.update(7, true, &replicas);
        assert_eq!(receipts.marks().len(), 1);
        receipts.update(7, false, &replicas);
        assert_eq!(receipts.marks().len(), 0);
    }

    #[test]
    fn a_lane_without_a_quorum_names_the_real_remedy() {
        let check = |mode: &Mode, waiting_for: &[u32], expected: &str| {
            let custody = replica::CustodyStatus {
                is_claiming: waiting_for.is_empty(),
                waiting_for: waiting_for.to_vec(),
                ..Default::default()
            };
            let warning = absence_warning(&custody, &AppliedState::default(), &[], mode).unwrap();
            assert!(warning.contains(expected), "{warning}");
        };

        let alone = Mode::Offline {
            unreplicated: 0,
            since: None,
        };
        let minority = Mode::Partial {
            reachable: 2,
            lanes: 5,
        };
        check(&alone, &[2], "Check the network");
        check(&alone, &[], "catching up");
        check(&minority, &[2], "Switch on");
    }

    #[test]
    fn a_partitioned_leader_is_not_shown_as_the_leader() {
        let check = |is_leader, has_quorum, expected| {
            let raft = RaftStatus {
                leader: Some(Member {
                    lane: LaneId([1; 16]),
                    peer: "peer".to_owned(),
                    name: "Till 1".to_owned(),
                }),
                is_leader,
                has_quorum,
                ..RaftStatus::default()
            };
            assert_eq!(current_leader(&raft).is_some(), expected);
        };
        check(true, true, true);
        check(true, false, false);
        // A follower shows the last leader it followed.
        check(false, true, true);
        check(false, false, true);
    }
}
