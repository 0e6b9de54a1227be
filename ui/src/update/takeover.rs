//! Keeps the offer to take over a failed register's sale up to date.
//!
//! Invariant: nothing is requested from the lane while a sale is open here, or while no register is down.

use api::{LaneProblem, Query, QueryReply};

use super::enter;
use crate::message::Sound;
use crate::registers::take_over_command;
use crate::state::{Model, RETRY_DELAY_MS};

/// Returns the inputs that determine the open sales of failed registers, or `None` if no offer can be made.
fn query_key(model: &Model) -> Option<(Vec<u32>, u64)> {
    let is_idle = !model.has_sale() && model.is_signed_in();
    if !is_idle || model.is_training() || model.is_stopped() {
        return None;
    }

    let view = model.view.as_ref()?;
    let failed = model.failed_registers();
    (!failed.is_empty() && !model.disconnected).then_some((failed, view.status.applied_index))
}

/// Returns whether the open sales must be loaded again. A visible offer is polled, because a takeover by
/// another register does not change the view while the store has no quorum.
pub fn needs_refresh(model: &Model) -> bool {
    let key = query_key(model);
    key.is_some() && (key != model.takeover.queried_for || model.takeover_offer().is_some())
}

pub(super) fn refresh(model: &mut Model) {
    let key = query_key(model);
    if key.is_none() {
        model.takeover.sales.clear();
        model.takeover.queried_for = None;
        return;
    }
    let is_due = model.takeover.ticket.is_none() && model.clock_ms >= model.takeover.next_query_ms;
    if is_due && model.in_flight.is_none() && needs_refresh(model) {
        model.takeover.ticket = Some(model.send_query(Query::OpenSales));
        model.takeover.queried_for = key;
        model.takeover.next_query_ms = model.clock_ms + RETRY_DELAY_MS;
    }
}

pub(super) fn apply_reply(model: &mut Model, reply: Result<QueryReply, LaneProblem>) {
    let offered = |model: &Model| model.takeover_offer().map(|offer| offer.at.cart);
    let before = offered(model);
    let state = &mut model.takeover;
    state.ticket = None;
    let Ok(QueryReply::OpenSales(sales)) = reply else {
        state.queried_for = None;
        return;
    };
    let carts = Vec::from_iter(
        sales
            .iter()
            .filter_map(|sale| Some(sale.open_at.as_ref()?.cart)),
    );
    state.dismissed.retain(|cart| carts.contains(cart));
    state.sales = sales;
    if query_key(model).is_some() && before.is_none() && offered(model).is_some() {
        model.play_sound(Sound::Prompt);
    }
}

pub(super) fn accept(model: &mut Model) {
    if let Some(offer) = model.takeover_offer() {
        let command = take_over_command(offer.at);
        enter::dismiss_receipt(model);
        model.send(command);
    }
}

/// Hides the offer. The sale can still be taken over from the list of registers.
pub(super) fn dismiss(model: &mut Model) {
    let cart = model.takeover_offer().map(|offer| offer.at.cart);
    model.takeover.dismissed.extend(cart);
}
