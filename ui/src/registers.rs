//! The store's registers as a cashier sees them, and the offer to take over the sale of one that is down. This
//! module does not depend on egui.

use api::{LaneStatus, OpenSaleLocation, PeerStatus, RequestId, SuspendedSaleSummary};
use model::{CartCommand, CartId, Command};

use crate::commands::ScreenState;
use crate::state::Model;

/// A register's state, from most to least important to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RegisterCondition {
    This,
    /// It is unreachable, and it either did not shut down or is needed by the store.
    Down,
    Connected,
    SwitchedOff,
}

impl RegisterCondition {
    pub fn of(lane: &PeerStatus) -> RegisterCondition {
        if lane.this_lane {
            RegisterCondition::This
        } else if lane.reachable {
            RegisterCondition::Connected
        } else if lane.switched_off {
            RegisterCondition::SwitchedOff
        } else {
            RegisterCondition::Down
        }
    }
}

/// Returns the numbers of the registers in a condition.
pub fn registers_in(status: &LaneStatus, condition: RegisterCondition) -> Vec<u32> {
    let lanes = status.lanes.iter();
    let found = lanes.filter(|lane| RegisterCondition::of(lane) == condition);
    found.map(|lane| lane.number).collect()
}

/// Chooses the registers for `slots` dots, in order of their numbers. If they do not all fit, the last slot is
/// left for the rest, which is returned second.
pub fn choose_dots(status: &LaneStatus, slots: usize) -> (Vec<&PeerStatus>, Vec<&PeerStatus>) {
    let mut shown = Vec::from_iter(&status.lanes);
    shown.sort_by_key(|lane| (RegisterCondition::of(lane), lane.number));
    let count = if shown.len() > slots {
        slots.saturating_sub(1)
    } else {
        shown.len()
    };
    let rest = shown.split_off(count);
    shown.sort_by_key(|lane| lane.number);
    (shown, rest)
}

/// The sales that are open at other registers. They are loaded only while this register is idle.
#[derive(Clone, Debug, Default)]
pub struct TakeoverState {
    pub sales: Vec<SuspendedSaleSummary>,
    /// The offers that the cashier has dismissed.
    pub dismissed: Vec<CartId>,
    /// The query in flight.
    pub ticket: Option<RequestId>,
    /// The registers that were down, and the applied log index, at the time of the last query.
    pub queried_for: Option<(Vec<u32>, u64)>,
    /// The earliest time of the next query, in milliseconds since the window opened.
    pub next_query_ms: u64,
}

/// A sale that this register offers to take over.
pub struct TakeoverOffer<'a> {
    pub sale: &'a SuspendedSaleSummary,
    pub at: &'a OpenSaleLocation,
}

impl TakeoverOffer<'_> {
    /// Says which register is down, and asks whether to take over its sale.
    pub fn text(&self, model: &Model) -> String {
        let down = t!(
            model,
            "takeover-register-down",
            register = self.at.lane_name
        );
        let question = match self.sale.due {
            Some(total) => t!(
                model,
                "takeover-question",
                count = self.at.items,
                total = total
            ),
            None => model.localize("takeover-question-unpriced").to_owned(),
        };
        format!("{down} {question}")
    }
}

/// Returns the command that takes over a sale.
pub fn take_over_command(at: &OpenSaleLocation) -> Command {
    Command::Cart(CartCommand::TakeOver {
        lane: at.lane,
        cart: Some(at.cart),
    })
}

impl Model {
    /// Returns the registers whose sales may be offered here. If every one of several peers is unreachable,
    /// it is more likely that this register is cut off, and that they are still selling.
    pub fn failed_registers(&self) -> Vec<u32> {
        let Some(view) = &self.view else {
            return Vec::new();
        };
        let down = registers_in(&view.status, RegisterCondition::Down);
        let is_cut_off =
            down.len() > 1 && registers_in(&view.status, RegisterCondition::Connected).is_empty();
        if is_cut_off { Vec::new() } else { down }
    }

    /// Returns the offer to show, if this register is idle.
    pub fn takeover_offer(&self) -> Option<TakeoverOffer<'_>> {
        let mut offers = self.takeover.sales.iter().filter_map(|sale| {
            let at = sale.open_at.as_ref()?;
            let is_worthwhile = at.items > 0 || sale.paid.is_some();
            let is_offered = is_worthwhile && !self.takeover.dismissed.contains(&at.cart);
            (is_offered && self.failed_registers().contains(&at.lane))
                .then_some(TakeoverOffer { sale, at })
        });
        let is_idle = !self.has_sale() && self.in_flight.is_none() && self.outbox.is_empty();
        let is_selling = matches!(
            self.screen_state(),
            ScreenState::Sale | ScreenState::ChangeDue
        );
        if is_idle && is_selling {
            offers.next()
        } else {
            None
        }
    }
}
