//! Head office errors, with messages that say what to do.

use itertools::Itertools;
use ledger::{LaneId, StoreId};
use storage::StorageError;

/// Returns the named variant of [`HqError`] with a formatted message.
macro_rules! bail {
    ($variant:ident, $($message:tt)+) => {
        return Err($crate::HqError::$variant(format!($($message)+)))
    };
}
pub(crate) use bail;

fn in_english(questions: &[admin::Question]) -> String {
    questions
        .iter()
        .map(|it| it.localize(catalog::Language::English))
        .join("\n")
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum HqError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A malformed batch, which no correct store would send.
    #[error("the batch was rejected: {0}")]
    BadBatch(String),
    /// A publication that no store could apply.
    #[error("nothing was published: {0}")]
    BadPublication(String),
    /// The rules for changes do not allow the request.
    #[error("nothing was changed: {0}")]
    Refused(Box<admin::AdminRefusal>),
    /// The change looks like a mistake, and was not confirmed.
    #[error("{} Nothing was published. To go ahead, add confirm=true or --yes.", in_english(.0))]
    Question(Vec<admin::Question>),
    #[error("head office cannot send the entries: {0}")]
    Unpackable(wire::WireError),
    #[error("head office has no store {0}: check the id")]
    UnknownStore(StoreId),
    #[error("store {store} has no lane {lane}: check the id")]
    UnknownLane { store: StoreId, lane: LaneId },
    /// The request is malformed.
    #[error("{0}")]
    Invalid(String),
    /// The caller's credentials are missing, wrong or expired.
    #[error("{0}")]
    Unauthenticated(String),
    /// The caller is known, but may not do this.
    #[error("{0}")]
    Forbidden(String),
    #[error("{0}")]
    NotFound(String),
    /// The request contradicts head office's current state.
    #[error("{0}")]
    Conflict(String),
    /// A temporary failure, such as a lost database connection. A write may or may not have taken effect.
    #[error("{0}")]
    Unavailable(String),
    /// The database rolled back the transaction because it collided with another one.
    #[error("the database is busy ({0}): nothing was changed, so try again")]
    Contended(String),
    #[error("a database operation failed: {0}. Check the database's log")]
    Database(String),
    #[error(
        "the database has schema version {found}, but this release supports only up to {known}: \
         nothing was changed. Install the latest release"
    )]
    NewerSchema { found: usize, known: usize },
    #[error("head office is shutting down: try again in a moment")]
    Closed,
}
