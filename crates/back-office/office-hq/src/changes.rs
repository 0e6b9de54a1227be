//! Publishes the changes from forms, and withdraws them.

use admin::AdminRequest;
use hq::{DraftState, PublicationDraft, PublishOutcome, PublishRequest};
use office::{Cx, OfficeError, OfficeResult, SavedChange, t};

use crate::scope::covers;
use crate::{actor, head_office, now_ms, publish_scope, wait};

pub(crate) fn submit(cx: &Cx, change: AdminRequest) -> OfficeResult<SavedChange> {
    let request = PublishRequest {
        actor: actor(cx),
        scopes: vec![publish_scope(cx)],
        change,
        files: Vec::new(),
        is_form: true,
        skips_unchanged: false,
        dry_run: false,
        // The form's id is already a hash of the request.
        idempotency: Some((cx.form_id(), [0; 32])),
    };
    let outcome = wait(head_office(cx).publish(request, now_ms()))?;

    let draft = outcome.draft.as_ref().map(|id| format!("draft:{id}"));
    Ok(SavedChange {
        id: outcome
            .number
            .map(|number| format!("publication:{number}"))
            .or(draft),
        status: outcome_text(cx, &outcome),
    })
}

fn outcome_text(cx: &Cx, outcome: &PublishOutcome) -> String {
    let count = outcome.preview.stores.count;
    let mut sentences = vec![match (outcome.number, outcome.starts_ms) {
        _ if outcome.draft.is_some() => t!(cx, "publishing-needs-approval"),
        // Customers change without a publication.
        (None, _) if outcome.preview.new + outcome.preview.changed > 0 => String::new(),
        (None, _) => t!(cx, "publishing-unchanged"),
        (Some(_), Some(_)) => t!(cx, "publishing-scheduled-for", count = count),
        (Some(_), None) => t!(cx, "publishing-published-to", count = count),
    }];

    let differing = &outcome.differing;
    if differing.count > 0 {
        let stores = differing.examples.join(", ");
        sentences.push(t!(
            cx,
            "publishing-differing",
            count = differing.count,
            stores = stores
        ));
    }
    sentences.extend_from_slice(&outcome.preview.skipped.examples);
    sentences.join(" ")
}

pub(crate) fn draft_text(cx: &Cx, draft: &PublicationDraft) -> String {
    match &draft.state {
        DraftState::Waiting => t!(cx, "publishing-needs-approval"),
        DraftState::Declined => t!(cx, "publishing-declined"),
        DraftState::Published(outcome) => outcome_text(cx, outcome),
    }
}

/// Returns a draft that lies within the user's part of the chain.
pub(crate) fn own_draft(cx: &Cx, id: &str) -> OfficeResult<PublicationDraft> {
    match wait(head_office(cx).draft(id.to_owned()))? {
        Some(draft) if covers(cx, &draft.scope)? => Ok(draft),
        _ => Err(OfficeError::NotFound),
    }
}

pub(crate) fn undo_draft(cx: &Cx, id: &str) -> OfficeResult<SavedChange> {
    let id = own_draft(cx, id)?.id;
    let draft = wait(head_office(cx).decide_draft(id, actor(cx), false, now_ms()))?;
    if let Some(number) = draft.number() {
        return withdraw(cx, &number.to_string());
    }

    Ok(SavedChange {
        status: draft_text(cx, &draft),
        id: Some(format!("draft:{}", draft.id)),
    })
}

pub(crate) fn withdraw(cx: &Cx, number: &str) -> OfficeResult<SavedChange> {
    let number = number.parse().map_err(|_| OfficeError::NotFound)?;
    let mut status = String::new();
    if !wait(head_office(cx).publication(number))?.is_withdrawn {
        let outcome =
            wait(head_office(cx).withdraw(number, &actor(cx), cx.is_confirmed(), now_ms()))?;
        let later = Vec::from_iter(outcome.repeated_by.iter().map(u64::to_string));
        if !later.is_empty() {
            status = t!(cx, "publishing-repeated", numbers = later.join(", "));
        }
    }

    Ok(SavedChange {
        id: Some(format!("publication:{number}")),
        status,
    })
}
