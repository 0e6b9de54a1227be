//! Answers the window's queries about tenders.

use api::{LaneProblem, QueryReply};

use crate::Lane;
use crate::replies::unavailable;

impl Lane {
    /// Returns the tenders that the open sale can be refunded to now.
    pub(crate) fn refund_options(&self) -> Result<QueryReply, LaneProblem> {
        let options = self.with_context(sale::refund_options);
        options.map(QueryReply::RefundOptions).map_err(unavailable)
    }
}
