//! The address of the head office that the store is enrolled with.
//!
//! Head office can publish managers, so whoever chooses its address controls the store. The address is
//! therefore not reference data: no change set, import or publication can write it. It changes only through
//! [`crate::Proposal::Enroll`], and survives new epochs as a [`Decision`].

use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, refused};
use crate::{Decision, Outcome, Result, StoreView, Table};

const ENROLLMENT_KEY: &[u8] = b"head-office";

/// One revision of head office's address. The greater of two enrollments wins, so lanes agree in whatever
/// order they learn of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct StoreEnrollment {
    pub revision: u32,
    /// The URL. If head office's certificate is pinned, the fragment is its fingerprint.
    pub address: String,
}

impl StoreEnrollment {
    /// Returns the enrollment that replaces `current`.
    pub fn after(current: Option<&StoreEnrollment>, address: String) -> StoreEnrollment {
        let revision = current.map_or(1, |current| current.revision.saturating_add(1));
        StoreEnrollment { revision, address }
    }

    /// Returns the address without the fingerprint, for display.
    pub fn url(&self) -> &str {
        let parts = self.address.split_once('#');
        let url = parts.map_or(self.address.as_str(), |(url, _)| url);
        url.trim_end_matches('/')
    }
}

impl StoreView<'_> {
    /// Returns the latest enrollment in the log. An enrollment that was made before the store's first start is
    /// not in the log: every lane receives that one when it joins.
    pub fn enrollment(&self) -> Result<Option<StoreEnrollment>> {
        self.row(Table::Meta, ENROLLMENT_KEY)
    }
}

impl Rules<'_> {
    pub fn enroll(&mut self, new: &StoreEnrollment) -> Result<Outcome> {
        match self.view().enrollment()? {
            Some(current) if current == *new => {}
            Some(current) if current.revision >= new.revision => {
                return refused(
                    "Head office's address was just changed at another register. Check it, and \
                     enter the code again if it is wrong.",
                );
            }
            _ => {
                self.put_row(Table::Meta, ENROLLMENT_KEY, new)?;
                self.record_decision(Decision::Enrolled(new.clone()))?;
            }
        }
        Ok(Outcome::Done)
    }

    /// Restores an enrollment from an earlier epoch, unless a later one has replaced it.
    pub fn restore_enrollment(&mut self, old: &StoreEnrollment) -> Result<()> {
        if self.view().enrollment()?.as_ref() >= Some(old) {
            return Ok(());
        }
        self.put_row(Table::Meta, ENROLLMENT_KEY, old)
    }
}
