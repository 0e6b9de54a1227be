//! Membership rules: admitting and retiring lanes.
//!
//! A lane whose sponsor had left the store is recorded as having left too. Its sales count, but it has no say.

use i18n::exception;
use model::{LaneId, LocalTime, RECEIPT_SERIES};

use crate::log::apply::{Rules, refused};
use crate::state::overlay::Overlay;
use crate::state::store::{LANE_COUNT_KEY, STORE_KEY};
use crate::{
    AccessGrant, Admission, Certificate, Departure, DepartureReason, Entry, Epoch, EpochCause,
    ExceptionKind, Head, InvitationId, InvitationRecord, LaneRecord, Outcome, Result, Settlement,
    StoreView, Subject, Table, short_lane_number,
};

/// The rule name recorded when a machine replaces its previous lane.
const REJOINED: &str = "rejoined";
/// Higher lane numbers are drawn at random, and do not advance the counter.
const COUNTED_NUMBER_MAX: u32 = 99_999;
/// Lower short numbers are left to the lanes that the store counts.
const SHORT_NUMBER_MIN: u32 = 128;
/// The longest chain of replacements that is followed.
const REPLACEMENTS_MAX: usize = 256;

/// Derives a lane number from random bytes. Its short form differs from those of `taken`, unless all of them are in
/// use.
pub fn draw_lane_number(random: [u8; 16], taken: &[u32]) -> u32 {
    let [a, b, c, d, ..] = random;
    let first = u32::from_be_bytes([a, b, c, d]) as usize % (RECEIPT_SERIES.len() / 2);
    let is_allowed = |number: &u32| short_lane_number(*number) >= SHORT_NUMBER_MIN;
    let candidates = RECEIPT_SERIES.filter(is_allowed).cycle().skip(first);

    let count_clashes = |number: &u32| {
        let short = short_lane_number(*number);
        taken
            .iter()
            .filter(|other| short_lane_number(**other) == short)
            .count()
    };
    candidates
        .filter(|number| !taken.contains(number))
        .take(2 * SHORT_NUMBER_MIN as usize)
        .min_by_key(count_clashes)
        .expect("the candidates never end")
}

/// Returns the key of a departure that was applied before its lane's certificate.
fn early_departure_key(lane: LaneId) -> Vec<u8> {
    [b"departed/".as_slice(), &lane.0].concat()
}

fn replaced_by(new: &LaneRecord) -> Departure {
    let reason = DepartureReason::Replaced { by: new.lane };
    Departure::new(reason, REJOINED, new.admitted_ms)
}

impl StoreView<'_> {
    /// Returns the lanes as they will be once these verified certificates have been applied.
    pub fn lanes_with(&self, certificates: &[Certificate]) -> Result<Vec<LaneRecord>> {
        let mut overlay = Overlay::new(self.tables);
        for certificate in certificates {
            Rules::new(&mut overlay, 0).admit_certified(certificate)?;
        }
        StoreView::new(&overlay).lanes()
    }

    /// Whether a lane must give up its number, because another lane was admitted with it earlier.
    pub fn has_duplicate_number(&self, lane: LaneId) -> Result<bool> {
        let Some(own) = self.lane(lane)? else {
            return Ok(false);
        };
        let is_earlier =
            |other: &LaneRecord| (other.admitted_ms, other.lane) < (own.admitted_ms, lane);
        Ok(self.lanes_with_same_number(lane)?.iter().any(is_earlier))
    }

    pub(crate) fn lanes_with_same_number(&self, lane: LaneId) -> Result<Vec<LaneRecord>> {
        let number = self.lane(lane)?.map(|own| own.number);
        let mut others = self.lanes()?;
        others.retain(|other| Some(other.number) == number && other.lane != lane);
        Ok(others)
    }

    /// Returns the departure of a lane's machine. A replaced lane's key may still be on that machine, so it is
    /// trusted for as long as its replacement is.
    pub(crate) fn final_departure(&self, lane: &LaneRecord) -> Result<Option<Departure>> {
        let mut departure = lane.departure.clone();
        for _ in 0..REPLACEMENTS_MAX {
            if let Some(DepartureReason::Replaced { by }) = departure.as_ref().map(|it| &it.reason)
                && let Some(replacement) = self.lane(*by)?
            {
                departure = replacement.departure;
            } else {
                break;
            }
        }
        Ok(departure)
    }

    /// Returns the outcome of a departure that would change nothing, or `None` if the lane can leave.
    pub(crate) fn departure_outcome(
        &self,
        lane: LaneId,
        departure: &Departure,
    ) -> Result<Option<Outcome>> {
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

impl Rules<'_> {
    pub fn admit_invited(
        &mut self,
        invitation: InvitationId,
        lane: LaneId,
        lane_name: &str,
        peer: &str,
        now_ms: u64,
    ) -> Result<Outcome> {
        let Some(record) = self.view().invitation(invitation)? else {
            return refused("There is no such invitation. Ask for a new code.");
        };

        if let Some(inviter) = self.lane(record.by)?
            && self.view().final_departure(&inviter)?.is_some()
        {
            return refused(
                "The register that showed this code has left the store. Ask for a new code.",
            );
        }

        let known = self.lane(lane)?;
        let used_by = match record.used_by {
            Some(user) => self.lane(user)?,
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
                    "This lane has left the store. Join again with an empty data directory.",
                );
            }
            // If the lane is already a member, return its existing number.
            Some(known) => {
                return Ok(Outcome::Admitted {
                    number: known.number,
                });
            }
            None => {}
        }

        let used = InvitationRecord {
            used_by: Some(lane),
            ..record
        };
        self.put_row(Table::Invitation, invitation.to_be_bytes(), &used)?;

        let outcome = self.admit(lane, lane_name, peer, now_ms)?;
        // The new lane has granted nothing in an earlier epoch.
        self.join_provisional(lane, Epoch::of(self.index))?;

        if let Some(mut admitted) = self.lane(lane)? {
            admitted.inviter = Some(used.by);
            self.put_lane(&admitted)?;

            let name = admitted.name;
            self.report_access(vec![AccessGrant::Lane { name }], lane, "", now_ms)?;
        }
        Ok(outcome)
    }

    /// Records which lane admitted `lane` with an invitation. A repeated request changes nothing.
    pub fn record_sponsor(&mut self, lane: LaneId, sponsor: LaneId) -> Result<()> {
        let Some(mut record) = self
            .lane(lane)?
            .filter(|it| it.sponsor.is_none() && it.number > 1)
        else {
            return Ok(());
        };
        record.sponsor = Some(sponsor);
        self.put_lane(&record)
    }

    /// Admits a lane with the next number. While a lane is missing, another epoch may be giving out that number, so
    /// one is drawn instead.
    pub fn admit(
        &mut self,
        lane: LaneId,
        name: &str,
        peer: &str,
        admitted_ms: u64,
    ) -> Result<Outcome> {
        let number = if self.view().missing_lanes()?.is_empty() {
            u32::try_from(self.increment_counter(LANE_COUNT_KEY)?).unwrap_or(u32::MAX)
        } else {
            let taken = Vec::from_iter(self.view().lanes()?.iter().map(|it| it.number));
            draw_lane_number(lane.0, &taken)
        };
        let number = failpoints::instead("lane-number-reused", number.min(2), number);
        let cluster_version = self.view().cluster_version()?;
        self.add_lane(&LaneRecord {
            admitted_ms,
            ..LaneRecord::new(lane, number, name, peer, cluster_version)
        })?;
        Ok(Outcome::Admitted { number })
    }

    /// Admits the lane of a verified certificate, and any of its sponsors that are not known yet.
    pub fn admit_certified(&mut self, certificate: &Certificate) -> Result<()> {
        for admission in certificate.admissions() {
            let store = self.view();
            if store.lane(admission.lane)?.is_none()
                && let Some(sponsor) = store.lane(admission.sponsor)?
            {
                self.admit_sponsored(admission, &sponsor)?;
                self.apply_retirements()?;
            }
            self.record_sponsor(admission.lane, admission.sponsor)?;
        }
        Ok(())
    }

    fn admit_sponsored(&mut self, admission: &Admission, sponsor: &LaneRecord) -> Result<()> {
        let lane = admission.lane;
        let store = self.view();
        let mut record = admission.record(store.cluster_version()?);

        let inherited = store.final_departure(sponsor)?;
        record.departure = inherited.filter(|left| !left.seen.contains_key(&lane));
        if record.departure.is_some() {
            return self.add_lane(&record);
        }

        let is_later = |other: &&LaneRecord| {
            other.peer == admission.peer && other.admitted_ms > admission.at_ms
        };
        let replaced = store.lanes()?.iter().find(is_later).map(replaced_by);
        let retired = self.row(Table::Meta, early_departure_key(lane))?;
        record.departure = retired.or(replaced);
        self.add_lane(&record)?;

        let name = record.name.clone();
        self.report_access(vec![AccessGrant::Lane { name }], lane, "", admission.at_ms)?;
        if admission
            .succession
            .is_some_and(|cause| cause.replaces_predecessor())
        {
            self.retire(sponsor.lane, &replaced_by(&record))?;
        }

        // The epoch's founder did not know this lane, so it could not list it as missing.
        let is_founder = short_lane_number(record.number) == Epoch::of(self.index).founder();
        match self.view().replay_in_progress()? {
            Some(EpochCause::Manager { by, .. }) if record.is_member() && !is_founder => {
                self.continue_without([lane].into(), &by)
            }
            _ => Ok(()),
        }
    }

    /// Stores a new lane. It replaces any member with the same key, because a machine runs only one lane.
    pub fn add_lane(&mut self, record: &LaneRecord) -> Result<()> {
        let store = self.view();
        let others = store.lanes()?;
        debug_assert!(
            others.iter().all(|other| other.lane != record.lane),
            "a lane is admitted once"
        );

        // An epoch that every member has joined does not become provisional again.
        if store.absent_since_opening()?.is_empty() && !self.is_replaying()? {
            self.end_provisional()?;
        }
        if record.number <= COUNTED_NUMBER_MAX {
            let count = self
                .view()
                .counter(LANE_COUNT_KEY)?
                .max(record.number.into());
            self.put_row(Table::Meta, LANE_COUNT_KEY, &count)?;
        }
        self.put_lane(record)?;

        for other in others {
            if other.peer == record.peer && record.is_member() {
                self.retire(other.lane, &replaced_by(record))?;
            }
        }
        Ok(())
    }

    /// Raises the exceptions for a new lane. This waits for the lane's first entry, however the lane became known,
    /// so that a replay raises them in the same order.
    pub fn report_admission(&mut self, entry: &Entry, new: &LaneRecord) -> Result<()> {
        if entry.seq != 1 {
            return Ok(());
        }

        let others = self.view().lanes_with_same_number(new.lane)?;
        if others.iter().any(|other| other.head != Head::default()) {
            let note = exception::DuplicateNumber { number: new.number }.note();
            self.raise_conflict(
                ExceptionKind::DuplicateNumber,
                new.number,
                (new.lane, 1),
                note,
            )?;
        }

        if let Some(predecessor) = new.predecessor
            && let Some(old) = self.lane(predecessor)?
            && old.is_member()
            && new.is_member()
        {
            let copied = exception::LaneCopied {
                number: old.number,
                name: &old.name,
                successor: new.number,
            };
            let subject = Subject::of(new.lane);
            self.raise_about(
                ExceptionKind::LaneCloned,
                subject,
                Some(old.lane),
                None,
                copied.note(),
            )?;
        }
        Ok(())
    }

    /// Removes a lane from the store, unless it has left already or may not leave.
    pub fn retire(&mut self, lane: LaneId, departure: &Departure) -> Result<()> {
        if let Some(record) = self.lane(lane)? {
            match self.view().departure_outcome(lane, departure)? {
                None => self.record_departure(record, departure)?,
                Some(Outcome::Refused { .. }) => return Ok(()),
                Some(_) => {}
            }
        } else {
            self.put_row(Table::Meta, early_departure_key(lane), departure)?;
        }

        if departure.is_by_manager() {
            self.record_retirement(lane, departure)?;
        }
        Ok(())
    }

    pub fn record_departure(
        &mut self,
        mut record: LaneRecord,
        departure: &Departure,
    ) -> Result<()> {
        self.settle_about_departed(record.lane, departure)?;

        record.departure = Some(departure.clone());
        self.put_lane(&record)?;
        self.raise_cluster_version()
    }

    /// Settles the exceptions that a lane's departure makes pointless.
    pub fn settle_about_departed(&mut self, lane: LaneId, departure: &Departure) -> Result<()> {
        let at = LocalTime::utc(departure.at_ms);
        self.settle_matching(&Settlement::by_rule(at, "retired"), |raised| {
            let is_about_lane = raised.lane == Some(lane) || raised.subject == Subject::of(lane);
            matches!(
                raised.kind,
                ExceptionKind::LaneCloned | ExceptionKind::LaneMissing | ExceptionKind::ClockWrong
            ) && is_about_lane
        })?;
        Ok(())
    }

    /// Raises the cluster version to the highest version that all members support.
    pub fn raise_cluster_version(&mut self) -> Result<()> {
        if let Some(mut store) = self.store()?
            && let Some(supported) = self.view().members()?.map(|lane| lane.supports).min()
            && supported > store.cluster_version
        {
            store.cluster_version = supported;
            self.put_row(Table::Meta, STORE_KEY, &store)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_number_has_an_unused_short_form_for_as_long_as_there_is_one() {
        let mut taken = vec![1, 2, 3];
        for draw in 0..130 {
            let number = draw_lane_number([draw % 3; 16], &taken);
            assert!(RECEIPT_SERIES.contains(&number) && !taken.contains(&number));

            let short = short_lane_number(number);
            let is_unused = taken.iter().all(|other| short_lane_number(*other) != short);
            assert_eq!(is_unused, draw < 128, "{draw}");
            taken.push(number);
        }
    }
}
