//! Asks for the number and the amount of a tender, such as a gift card, a check or foreign cash.

use api::QueryReply;
use model::PaymentMethod;
use money::Money;

use super::{open_sheet, pay};
use crate::payment::{balance_query, missing_number};
use crate::sheet::{
    FieldValues, Figure, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField,
};
use crate::sheets::form::SUBMIT;
use crate::state::Model;

const NUMBER: &str = "number";
const AMOUNT: &str = "amount";

#[derive(Clone)]
struct TenderSheet {
    /// The payment method. If its number is empty, the sheet asks for it.
    with: PaymentMethod,
    /// The amount that was typed before the method was chosen.
    amount: Option<String>,
    /// A gift card's balance.
    balance: Option<Money>,
}

pub(super) fn open(model: &mut Model, with: PaymentMethod, amount: Option<String>) {
    // Enter pays here, so a repeat of the press that led to this form must not count.
    model.guard_last_press();

    open_sheet(
        model,
        TenderSheet {
            with,
            amount,
            balance: None,
        },
    );
}

impl TenderSheet {
    fn method(&self, values: &FieldValues) -> PaymentMethod {
        let mut with = self.with.clone();
        if let Some((number, _)) = missing_number(&mut with) {
            values.text(NUMBER).clone_into(number);
        }
        with
    }

    /// Returns the balance of the sale in the tender's currency.
    fn due(&self, model: &Model) -> Option<Money> {
        let due = model.balance_due()?.abs();
        let Some(currency) = self.with.foreign_currency() else {
            return Some(due);
        };
        let mut rates = model.view.as_ref()?.tenders.foreign_rates.iter();
        rates
            .find(|rate| rate.currency.code() == currency)?
            .amount_covering(due)
    }

    fn request_balance(&self, cx: &mut SheetContext<'_>) {
        if let Some(query) = balance_query(self.method(cx.values())) {
            cx.query(NUMBER, query);
        }
    }
}

impl Sheet for TenderSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let due = self.due(model);

        let facts = [
            (model.balance_label_id(), due),
            ("payment-gift-card-balance", self.balance),
        ];
        let facts = facts
            .into_iter()
            .filter_map(|(id, amount)| Some(Figure::new(text(id), model.format_total(amount?))));

        let number = missing_number(&mut self.with.clone())
            .map(|(_, label)| SheetField::text(NUMBER, text(label)).required());
        let mut amount = match self.with.foreign_currency() {
            Some(_) => SheetField::amount(AMOUNT, text("payment-foreign-amount")).required(),
            None => SheetField::amount(AMOUNT, text("payment-amount-optional")),
        };
        amount.currency = due.map(Money::currency);

        Page::new(self.with.kind().localize(model.locale()))
            .beside_sale()
            .block(PageBlock::Facts(facts.collect()))
            .blocks(number)
            .block(amount.submits(SUBMIT))
            .button(model.button(SUBMIT, "prompt-confirm").primary())
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        let locale = cx.model.locale();
        match event {
            SheetEvent::Opened => {
                cx.set(
                    AMOUNT,
                    locale.format_decimal(self.amount.take().unwrap_or_default()),
                );
                self.request_balance(cx);
            }
            SheetEvent::Changed(NUMBER) => self.balance = None,
            SheetEvent::Entered(NUMBER) => self.request_balance(cx),
            SheetEvent::Reply(_, QueryReply::GiftCard(balance)) => {
                self.balance = Some(balance);
            }
            SheetEvent::Pressed(_) => {
                let due = self.due(cx.model);
                let amount = due.and_then(|due| cx.values().money(AMOUNT, due.currency(), locale));
                let with = self.method(cx.values());
                pay::request(
                    cx.model,
                    Some(with),
                    amount.map(|amount| amount.to_string()),
                );
                cx.close();
            }
            _ => {}
        }
    }
}
