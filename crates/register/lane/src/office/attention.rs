//! Records a manager's decisions on the things that need attention.

use catalog::Role;
use ledger::AuditAction;
use model::Refusal;
use serde::{Deserialize, Serialize};

use super::{OfficeCaller, OfficeFault, OfficeReply, reply};
use crate::Lane;
use crate::audit_trail::audited_change;

/// A decision. The reply is `()`.
#[derive(Serialize, Deserialize)]
pub enum AttentionCall {
    /// Settles an exception, which needs a quorum.
    Settle {
        number: u64,
        decision: String,
        accept_published: bool,
    },
    /// Notes in the audit trail that a cash difference or a cost increase was reviewed. `None` reopens it.
    Review {
        id: String,
        decision: Option<String>,
    },
}

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: AttentionCall) -> OfficeReply {
    caller.require(Role::Manager)?;
    let by = &caller.employee.id.0;
    let decide = async {
        match call {
            AttentionCall::Settle {
                number,
                decision,
                accept_published,
            } => {
                lane.settle_exception(by.clone(), number, &decision, accept_published)
                    .await?;
            }
            AttentionCall::Review { id, decision } => {
                if decision.as_deref().is_some_and(catalog::contains_card_data) {
                    return Err(lane.refusal_problem(Refusal::CardData).into());
                }
                let change = audited_change(format!("review {id}"), None, decision.as_deref());
                let written = lane
                    .shared
                    .register
                    .append_audit(by, AuditAction::Changed(vec![change]));
                written.await.map_err(OfficeFault::Failed)?;
            }
        }
        Ok(())
    };
    lane.once(caller, decide).await?;
    reply(&())
}
