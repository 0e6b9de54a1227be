//! Membership rules: admitting and retiring lanes, and fencing cloned lanes.

use i18n::exception;
use model::LaneId;

use crate::log::apply::{FOUNDER_NODE, Rules, refused};
use crate::state::store::{LANE_COUNT_KEY, STORE_KEY, counter, row};
use crate::{
    Decision, Departure, DepartureReason, ExceptionKind, FENCED_INCARNATIONS_KEPT, Head,
    Incarnation, InvitationId, InvitationRecord, LaneRecord, Outcome, StoreRecord, StoreView,
    Table, TableError,
};

/// The rule name recorded when a machine rejoins and replaces its previous lane.
const REJOINED: &str = "rejoined";

impl StoreView<'_> {
    /// Returns the outcome of a departure that would change nothing, or `None` if the lane can leave.
    pub(crate) fn departure_outcome(
        &self,
        lane: LaneId,
        departure: &Departure,
    ) -> Result<Option<Outcome>, TableError> {
        let lanes = self.lanes()?;
        let Some(record) = lanes.iter().find(|known| known.lane == lane) else {
            return refused("This store has no such lane.").map(Some);
        };

        if !record.is_member() {
            return Ok(Some(Outcome::Done));
        }
        if lanes.iter().filter(|lane| lane.is_member()).count() == 1 {
            return refused("The last lane of a store cannot be retired.").map(Some);
        }
        if departure.reason == DepartureReason::NeverStarted && record.head != Head::default() {
            return refused("This lane has already started.").map(Some);
        }
        Ok(None)
    }
}

impl Rules<'_, '_> {
    pub(crate) fn admit_invited(
        &mut self,
        invitation: InvitationId,
        lane: LaneId,
        lane_name: &str,
        peer: &str,
        now_ms: u64,
    ) -> Result<Outcome, TableError> {
        let key = invitation.to_be_bytes();
        let Some(record) = row::<InvitationRecord>(self.tables, Table::Invitation, &key)? else {
            return refused("There is no such invitation. Ask for a new code.");
        };

        let known = StoreView::new(self.tables).lane(lane)?;
        let used_by = match record.used_by {
            Some(user) => StoreView::new(self.tables).lane(user)?,
            None => None,
        };
        // The same machine may retry after a lost response, possibly with a new lane id.
        let is_repeated = used_by.is_some_and(|user| user.peer == peer && user.is_member());
        if record.used_by.is_some() && !is_repeated {
            return refused("This invitation has already been used. Ask for a new code.");
        }
        if now_ms > record.expires_ms && !is_repeated {
            return refused("This invitation has expired. Ask for a new code.");
        }

        match known {
            Some(known) if known.peer != peer => return refused("This lane is already a member."),
            Some(known) if !known.is_member() => {
                return refused(
                    "This lane has left the store. Join again with an empty data directory, \
                     or with --again.",
                );
            }
            // If the lane is already a member, return its existing node id and number.
            Some(known) => {
                return Ok(Outcome::Admitted {
                    node: known.node,
                    number: known.number,
                });
            }
            None => {}
        }

        // An absent lane may have given the next number to another machine.
        if let Some(absent) = StoreView::new(self.tables).absent_since_opening()?.first() {
            let number = self.lane_number(*absent)?;
            return refused(format!(
                "The store opened without register {number}. Switch it on, or retire it if it is gone for good, \
                 and then use the same code again."
            ));
        }
        self.end_provisional()?;

        let used = InvitationRecord {
            used_by: Some(lane),
            ..record
        };
        self.put_row(Table::Invitation, &key, &used)?;

        let node = failpoints::instead("node-id-reused", FOUNDER_NODE, self.index);
        let outcome = self.admit(lane, lane_name, peer, node, now_ms)?;
        if let Some(record) = StoreView::new(self.tables).lane(lane)? {
            let name = record.name.clone();
            self.report_access(vec![crate::AccessGrant::Lane { name }], lane, "", now_ms)?;
            self.record_decision(Decision::Admitted(Box::new(record)))?;
        }

        self.retire_previous_lanes(peer, lane, now_ms)?;
        Ok(outcome)
    }

    /// Retires any lane previously admitted for this machine, even one that never started. A machine runs
    /// only one lane.
    fn retire_previous_lanes(
        &mut self,
        peer: &str,
        by: LaneId,
        at_ms: u64,
    ) -> Result<(), TableError> {
        let lanes = StoreView::new(self.tables).lanes()?.into_iter();
        for lane in lanes.filter(|lane| lane.peer == peer && lane.lane != by && lane.is_member()) {
            let departure = Departure {
                reason: DepartureReason::Replaced { by },
                by: REJOINED.to_owned(),
                at_ms,
            };
            self.record_departure(lane, departure)?;
        }
        Ok(())
    }

    pub(crate) fn admit(
        &mut self,
        lane: LaneId,
        name: &str,
        peer: &str,
        node: u64,
        admitted_ms: u64,
    ) -> Result<Outcome, TableError> {
        let number = u32::try_from(self.increment_counter(LANE_COUNT_KEY)?).unwrap_or(u32::MAX);
        let cluster_version = StoreView::new(self.tables).cluster_version()?;
        let record = LaneRecord {
            admitted_ms,
            ..LaneRecord::new(lane, number, name, peer, node, cluster_version)
        };
        self.put_row(Table::Lane, &lane.0, &record)?;
        Ok(Outcome::Admitted { node, number })
    }

    pub(crate) fn record_departure(
        &mut self,
        mut lane: LaneRecord,
        departure: Departure,
    ) -> Result<(), TableError> {
        debug_assert!(lane.is_member(), "a lane leaves the store only once");

        self.record_decision(Decision::Departed {
            lane: lane.lane,
            departure: departure.clone(),
        })?;
        lane.departure = Some(departure);
        self.put_row(Table::Lane, &lane.lane.0, &lane)
    }

    /// Removes a lane from the store, unless it has left already or may not leave.
    pub(crate) fn retire(&mut self, lane: LaneId, departure: &Departure) -> Result<(), TableError> {
        let store = StoreView::new(self.tables);
        if store.departure_outcome(lane, departure)?.is_some() {
            return Ok(());
        }
        let Some(mut record) = store.lane(lane)? else {
            return Ok(());
        };

        record.departure = Some(departure.clone());
        self.put_row(Table::Lane, &lane.0, &record)?;
        self.raise_cluster_version()
    }

    /// Restores a lane that was admitted in an earlier epoch.
    pub(crate) fn restore_lane(&mut self, record: &LaneRecord) -> Result<(), TableError> {
        if StoreView::new(self.tables).lane(record.lane)?.is_some() {
            return Ok(());
        }

        let count = counter(self.tables, LANE_COUNT_KEY)?.max(record.number.into());
        self.put_row(Table::Meta, LANE_COUNT_KEY, &count)?;

        let record = LaneRecord {
            head: Head::default(),
            ..record.clone()
        };
        self.put_row(Table::Lane, &record.lane.0, &record)?;

        // The epoch's founder did not know this lane, so it neither collected its journal nor listed it as missing.
        match StoreView::new(self.tables).replay_in_progress()? {
            Some(crate::EpochCause::Manager { by, .. }) if record.is_member() => {
                self.continue_without([record.lane].into(), &by)
            }
            _ => Ok(()),
        }
    }

    /// Raises the cluster version to the highest version that all members support.
    pub(crate) fn raise_cluster_version(&mut self) -> Result<(), TableError> {
        let Some(store) = self.store()? else {
            return Ok(());
        };
        let lanes = StoreView::new(self.tables).lanes()?.into_iter();
        let members = lanes.filter(LaneRecord::is_member);
        match members.map(|lane| lane.supports).min() {
            Some(cluster_version) if cluster_version > store.cluster_version => {
                let raised = StoreRecord {
                    cluster_version,
                    ..store
                };
                self.put_row(Table::Meta, STORE_KEY, &raised)
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn fence(
        &mut self,
        lane: LaneId,
        active: Incarnation,
        fenced: Incarnation,
    ) -> Result<Outcome, TableError> {
        let Some(mut record) = StoreView::new(self.tables).lane(lane)? else {
            return refused("This store has no such lane.");
        };

        if record.fenced.contains(&fenced) {
            return Ok(Outcome::Done);
        }
        if active == fenced || record.fenced.contains(&active) || record.confirmed.contains(&fenced)
        {
            return refused("The conflict between these incarnations has already been resolved.");
        }

        remember_incarnation(&mut record.fenced, fenced);
        if !record.confirmed.contains(&active) {
            remember_incarnation(&mut record.confirmed, active);
        }
        debug_assert!(
            !record.fenced.contains(&active),
            "the confirmed incarnation keeps running"
        );

        let copied = exception::LaneCopied {
            number: record.number,
            name: &record.name,
        };
        let copied = copied.note();
        self.put_row(Table::Lane, &lane.0, &record)?;
        self.raise_exception(ExceptionKind::LaneCloned, Some(lane), None, copied)?;

        self.record_decision(Decision::Fenced {
            lane,
            active,
            fenced,
        })?;
        Ok(Outcome::Done)
    }
}

fn remember_incarnation(incarnations: &mut Vec<Incarnation>, incarnation: Incarnation) {
    incarnations.push(incarnation);
    if incarnations.len() > FENCED_INCARNATIONS_KEPT {
        incarnations.remove(0);
    }
}
