//! Asks the lane what entered text stands for, without holding up later scans.

use api::{LaneProblem, Query, QueryReply, RequestId};

use super::{refused_scans, returns, values};
use crate::pending::Lookup;
use crate::state::{Job, Model, OUTBOX_JOBS_MAX};

pub(super) fn start(model: &mut Model, lookup: Lookup) {
    if model.lookups.len() >= OUTBOX_JOBS_MAX {
        return super::connection::report_not_accepted(model);
    }

    let query = match &lookup {
        Lookup::GiftCard(scan) => Query::GiftCard {
            number: scan.code.clone(),
        },
        Lookup::Code(code) | Lookup::Unused(code) => Query::Item { code: code.clone() },
        Lookup::ReturnedItem(code) => returns::matching_query(model, code),
    };
    let ticket = model.send_query(query);
    model.lookups.push((ticket, lookup));
}

pub(super) fn is_pending(model: &Model, text: &str) -> bool {
    model
        .lookups
        .iter()
        .any(|(_, lookup)| is_code(lookup, text))
}

/// Stops asking about text that has been committed as a value, which has a check of its own.
pub(super) fn forget(model: &mut Model, text: &str) {
    model.lookups.retain(|(_, lookup)| !is_code(lookup, text));
}

fn is_code(lookup: &Lookup, text: &str) -> bool {
    matches!(lookup, Lookup::Code(code) if code == text.trim())
}

/// Handles the reply to a lookup. Returns whether it was one.
pub(super) fn handle_reply(
    model: &mut Model,
    ticket: RequestId,
    reply: &Result<QueryReply, LaneProblem>,
) -> bool {
    let Some(index) = model.lookups.iter().position(|(own, _)| *own == ticket) else {
        return false;
    };

    // The item was entered before the jobs that have waited for this reply.
    model.insert_at = Some(0);
    match (model.lookups.remove(index).1, reply) {
        (Lookup::GiftCard(scan), _) => refused_scans::finish_lookup(model, scan, reply),
        (Lookup::Code(text), Err(LaneProblem::Refused { .. })) => {
            values::keep_entered(model, &text)
        }
        // If the lane is down, the code waits for it like any other scan.
        (Lookup::Code(code), _) => values::sell_entered(model, code),
        (Lookup::Unused(code), Ok(_)) => {
            refused_scans::record_with_reason(model, code, "refused-scan-wrong-key")
        }
        (Lookup::Unused(_), Err(LaneProblem::Refused { .. })) => {}
        (Lookup::Unused(code), Err(_)) if model.disconnected => model.queue(Job::Unused(code)),

        (Lookup::ReturnedItem(code), Ok(QueryReply::MatchLines(lines))) => {
            returns::take_scanned(model, code, lines)
        }
        (Lookup::Unused(code) | Lookup::ReturnedItem(code), _) => {
            refused_scans::record_with_reason(model, code, "register-down-refused")
        }
    }
    model.insert_at = None;
    true
}
