//! The rules that hold between any two messages. Only builds with assertions check them.

use itertools::Itertools;

use crate::message::Effect;
use crate::panel::Panel;
use crate::state::{Job, MissingInput, Model, OUTBOX_JOBS_MAX};

pub(super) fn check(model: &Model) {
    check_queue(model);
    check_screen(model);
}

fn check_queue(model: &Model) {
    debug_assert!(model.insert_at.is_none(), "no job is running");
    debug_assert!(
        model.outbox.len() <= 2 * OUTBOX_JOBS_MAX,
        "the outbox is bounded"
    );
    debug_assert!(
        model.lookups.len() <= OUTBOX_JOBS_MAX,
        "the lookups are bounded"
    );

    let mut submitted = model.effects.iter().filter_map(|effect| match effect {
        Effect::Submit { ticket, .. } => Some(*ticket),
        _ => None,
    });
    let in_flight = model.in_flight.as_ref().map(|sent| sent.ticket);
    debug_assert!(
        submitted.all(|ticket| Some(ticket) == in_flight),
        "the lane gets one command at a time"
    );

    let lookups = model.lookups.iter().map(|(ticket, _)| *ticket);
    debug_assert!(
        lookups
            .chain(in_flight)
            .chain(model.awaited_reply)
            .all_unique(),
        "each response has one receiver"
    );
    debug_assert!(
        model
            .outbox
            .iter()
            .all(|queued| queued.input_seq <= model.input_seq),
        "every job comes from input that has happened"
    );
    debug_assert!(
        model
            .outbox
            .iter()
            .all(|queued| queued.check.is_none() || matches!(queued.job, Job::Send(_))),
        "only a command can be questioned"
    );
}

fn check_screen(model: &Model) {
    debug_assert!(
        model.sale.rows.is_empty() || model.cart().is_some(),
        "rows belong to an open sale"
    );
    debug_assert!(
        model
            .sheets
            .iter()
            .map(|open| open.state.serial)
            .all_unique(),
        "a sheet is open only once"
    );

    let payment_panels = model
        .panels
        .iter()
        .filter(|panel| matches!(panel, Panel::Payment(_)));
    debug_assert!(
        payment_panels.count() <= 1,
        "one payment is prepared at a time"
    );

    if let Some(MissingInput::Confirmation(check)) =
        model.prompt.as_ref().map(|prompt| &prompt.missing)
    {
        debug_assert!(
            check.doubt.is_some() || check.item.is_some(),
            "a question has a reason"
        );
    }
    for panel in &model.panels {
        if let Panel::Receipt(of) = panel {
            debug_assert!(
                of.is_returning || of.pending.is_empty(),
                "nothing is returned from a receipt that is only looked at"
            );
        }
    }
}
