//! The fake lane's tenders and card terminal.

use std::sync::Arc;

use api::{PaymentTypes, QueryReply, Update};
use catalog::ForeignRate;
use model::{CardEvent, CardResponse, Event};
use money::Currency;

use super::FakeLaneState;

impl FakeLaneState {
    pub(super) fn refund_options(&self) -> QueryReply {
        QueryReply::RefundOptions(sale::refund_options(&self.register, &self.context()))
    }

    pub fn set_payment_types(&mut self, types: PaymentTypes) {
        let settings = &mut self.store.settings;
        settings.standalone_terminal = types.standalone_terminal;
        settings.disabled_tenders = types.disabled;
        settings.custom_tenders = types.custom;
    }

    /// Replaces the integrated terminal with a standalone one.
    pub fn use_standalone_terminal(&mut self) {
        self.has_terminal = false;
        self.store.settings.standalone_terminal = true;
    }

    pub fn accept_points_and_ebt(&mut self) {
        let only = Some(catalog::ItemFilter::default());
        let rule = catalog::TenderRule {
            only,
            ..Default::default()
        };
        self.store.settings.tenders.insert("ebt".to_owned(), rule);
        self.store.settings.points.value_minor = 500;
    }

    pub fn accept_euros(&mut self) {
        let currency = Currency::EUR;
        let rate = "1.08".to_owned();
        self.store.settings.foreign_cash = vec![ForeignRate { currency, rate }];
    }

    /// Makes the terminal fail without reporting the outcome of the pending request.
    pub fn lose_card_response(&mut self) {
        let number = self.register.cards.last_number;
        let reason = "Connection refused (os error 111)".to_owned();
        let response = CardResponse::Unknown { reason };
        let events = sale::handle_card_response(&self.register, number, &response, &self.context())
            .expect("a card request is pending");
        self.apply(&events);
        self.updates.push(Update::View(Arc::new(self.view())));
        let responses = events
            .into_iter()
            .filter(|event| matches!(event, Event::Card(CardEvent::CardResponded { .. })));
        self.updates
            .extend(responses.map(|event| Update::TerminalEvent(Box::new(event))));
    }
}
