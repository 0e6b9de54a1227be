//! Decides which actions are shown and which are enabled. Buttons, keys, menus and the help screen all ask here.
//!
//! The window has no rules of its own about the sale: it reads the lane's [`model::Keys`].

use catalog::Role;
use model::{Refusal, TenderKind};

use crate::commands::{Action, command_info};
use crate::panel::{ItemPurpose, Panel};
use crate::payment::{PaymentPanel, action_tender_kind};
use crate::state::Model;

impl Model {
    /// Returns the lowest role that can perform an action without an approval.
    pub fn role_for(&self, action: Action) -> Role {
        let row = command_info(action);
        match (&self.view, row.permission) {
            (Some(view), Some(permission)) => view.required_role(permission),
            _ => row.role,
        }
    }
    /// Returns whether an action applies to this store and sale. The others are hidden.
    pub fn is_offered(&self, action: Action) -> bool {
        let Some(view) = &self.view else {
            return false;
        };

        if let Some(kind) = action_tender_kind(action) {
            // A refund goes back to the tender that paid, even if the store has since turned it off.
            return (view.tenders.accepts(&kind) || self.refundable_with(&kind).is_some())
                && (!self.is_refund() || kind.takes_refunds());
        }

        let has_peers = view.status.lanes.len() > 1;
        match action {
            Action::ContinueWithoutLanes => self.can_continue(),
            Action::TakeOver => has_peers,
            Action::AllowOfflineCards => view.offline_cards_left.is_some(),
            Action::RedirectPrinting => {
                let printer = view.status.printer.as_ref();
                has_peers && printer.is_some_and(|printer| printer.waiting > 0)
            }
            Action::Email => view.can_email,
            Action::BottleReturn => self.tiles.goods.has_deposits,
            Action::PayAccount => view.tenders.accepts(&TenderKind::Account),
            Action::PriceForTender => {
                view.keys.has_tender_prices && !self.is_refund() && !self.has_tenders()
            }
            Action::RefundToOtherTender => self.is_refund(),
            Action::CancelPayment => self.has_tenders(),
            Action::AbandonCardPayment => self.pending_card_request().is_some(),
            _ => true,
        }
    }

    /// Returns whether an action would be accepted now, or would lead to a question or an approval.
    pub fn is_enabled(&self, action: Action) -> bool {
        let pays = matches!(
            action,
            Action::Total | Action::ExactCash | Action::Card | Action::OtherTenders
        );
        // The other payments include canceling those that were made, so that a late item can be sold.
        let is_unsettled = !self.refused_scans().is_empty() && action != Action::OtherTenders;
        if pays && (self.disconnected || is_unsettled || self.unapplied_input_id().is_some()) {
            return false;
        }
        self.lane_refusal(action).is_none()
    }

    /// Returns the reason why the lane would refuse an action.
    pub fn lane_refusal(&self, action: Action) -> Option<&Refusal> {
        let key = match action {
            Action::Total | Action::ExactCash => TenderKind::Cash.id(),
            Action::Card => TenderKind::Card.id(),
            Action::Price => "discount",
            Action::Reprice => "quote",
            Action::ChangeCustomer => "set-customer",
            Action::SaveQuote => "save-quote",
            Action::SaveOrder => "save-order",
            // These keys have a second meaning.
            Action::SuspendOrResume if !self.has_sale() => return None,
            Action::Training if self.is_training() => return None,

            Action::VoidLine if self.lines().is_empty() && self.has_sale() => return None,
            // These need a register that is between sales.
            Action::TakeOver
            | Action::CountDrawer
            | Action::VoidReceipt
            | Action::CorrectTender
            | Action::Training => "open-cart",
            _ => match action_tender_kind(action) {
                Some(kind) => kind.id(),
                None => command_info(action).sends.first()?,
            },
        };

        let line = self.current_line().map(|line| line.number);
        self.view.as_ref()?.keys.refusal(key, line)
    }

    /// Returns the id of a message about input that is on screen but not in the sale yet. No payment key acts
    /// until there is none.
    pub fn unapplied_input_id(&self) -> Option<&'static str> {
        match self.panels.last() {
            _ if self.prompt.is_some() || self.sheet().is_some() => Some("not-answered"),
            _ if self.standalone_request().is_some() => Some("not-answered"),
            Some(Panel::Payment(PaymentPanel::Confirm { .. })) => Some("not-answered"),
            Some(Panel::Variants(grid)) if grid.purpose == ItemPurpose::Sell => {
                Some("not-answered")
            }
            Some(Panel::List(list)) if list.auto_pick_single || list.picks_first => {
                Some("not-answered")
            }
            Some(Panel::Receipt(of)) if !of.pending.is_empty() => {
                Some("notice-choose-return-reason")
            }
            Some(Panel::Receipt(of)) if of.is_returning && of.lines_in_sale(self).is_empty() => {
                Some("notice-select-return-items")
            }

            _ => None,
        }
    }
}
