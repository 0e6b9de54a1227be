//! Reports the updates that a lane has refused or rolled back.

use i18n::{Note, exception};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Entry, ExceptionKind, Result};

/// The reason that a lane does not run a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum UpdateProblem {
    /// The release crashed or hung repeatedly.
    RolledBack,
    /// The file is truncated, altered, renamed or not signed with a trusted key.
    Unverified,
    WrongArchitecture,
    Older,
    NotUnpacked,
    /// The publisher's site does not have the release.
    Missing,
    /// A drive offers the release, but the store's setting names another.
    NotChosen,
}

impl UpdateProblem {
    /// Says what happened and what to do.
    pub fn explain(self, release: &str) -> Note {
        match self {
            Self::RolledBack => exception::UpdateRolledBack { release }.note(),
            Self::Unverified => exception::UpdateUnverified { release }.note(),
            Self::WrongArchitecture => exception::UpdateArchitecture { release }.note(),
            Self::Older => exception::UpdateOlder { release }.note(),
            Self::NotUnpacked => exception::UpdateNotUnpacked { release }.note(),
            Self::Missing => exception::UpdateMissing { release }.note(),
            Self::NotChosen => exception::UpdateNotChosen { release }.note(),
        }
    }
}

impl Rules<'_> {
    pub fn report_failed_update(&mut self, entry: &Entry, reason: Note) -> Result<()> {
        let lane = self.lane_number(entry.lane)?;
        let message = exception::UpdateFailed { lane }.note().followed_by(reason);
        self.raise_for_entry(ExceptionKind::UpdateFailed, entry, message)
    }
}
