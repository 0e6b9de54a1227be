//! The reasons why a request has no reply.

use api::{LaneProblem, QueryReply};
use replica::LaneError;
use serde::{Deserialize, Serialize};

/// The reason that a query has no reply.
#[derive(Debug, Serialize, Deserialize, derive_more::From)]
pub enum QueryError {
    /// The requested record does not exist.
    NotFound(LaneProblem),
    #[from(LaneProblem, LaneError)]
    Failed(LaneProblem),
    /// Nobody has approved a browser's request at a register.
    Unapproved(ApprovalStop),
}

impl QueryError {
    pub(crate) fn technical(error: impl ToString) -> QueryError {
        QueryError::Failed(unavailable(error))
    }
}

impl From<QueryError> for LaneProblem {
    fn from(error: QueryError) -> LaneProblem {
        match error {
            QueryError::NotFound(problem) | QueryError::Failed(problem) => problem,
            QueryError::Unapproved(_) => unavailable("nobody has approved the request"),
        }
    }
}

pub type QueryResult = Result<QueryReply, QueryError>;

/// Reports a technical error. API clients get its text, whereas a window shows general advice instead. For a
/// localized message, use [`LaneProblem::unavailable`].
pub(crate) fn unavailable(error: impl ToString) -> LaneProblem {
    LaneProblem::unavailable(i18n::details(error.to_string()))
}

/// The reason why a request that needs someone at a register cannot proceed.
#[derive(Debug, Serialize, Deserialize)]
pub enum ApprovalStop {
    /// The browser must show this code and repeat the request.
    Waiting {
        code: String,
        summary: String,
    },
    Declined,
    Expired,
    /// Too many codes are open.
    TooMany,
    /// A PIN must be typed in the register's window, which the browser is covering.
    NeedsWindow,
}
