//! Asks for the number and the amount of a tender, such as a gift card, a check or foreign cash.

use api::QueryReply;
use model::PaymentMethod;
use money::Money;

use super::pay;
use super::sheets::open_boxed;
use crate::payment::{
    balance_query, covers_any_amount, is_issued_by_refund, masked_gift_card, missing_number,
};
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
    // Cards that were scanned in a row each get their turn.
    open_boxed(
        model,
        Box::new(TenderSheet {
            with,
            amount,
            balance: None,
        }),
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

    /// Returns the part of the sale that the tender may pay for, if only certain items qualify.
    fn eligible(&self, model: &Model) -> Option<Money> {
        let eligible = model.view.as_ref()?.keys.ebt_eligible;
        eligible.filter(|_| self.with.is_for_eligible_items())
    }

    /// Returns what the form's key will do. Without an amount, the lane takes as much as the tender allows.
    fn label(&self, model: &Model, values: &FieldValues) -> Option<String> {
        let due = self.due(model)?;
        let entered = values.money(AMOUNT, due.currency(), model.locale());
        let with = self.method(values);
        let (amount, is_known) = match (entered, self.balance.or(self.eligible(model)), &with) {
            (Some(amount), ..) => (amount, true),
            _ if model.is_refund() => (model.refundable_with(&with.kind()).unwrap_or(due), true),
            (None, Some(balance), _) => (if balance < due { balance } else { due }, true),
            (None, None, with) => (due, covers_any_amount(with)),
        };

        let tender = masked_gift_card(&with)
            .unwrap_or_else(|| with.kind().localize(model.locale()).to_owned());
        let id = match (model.is_refund(), is_known) {
            (true, _) => "commit-refund",
            (false, true) => "commit-tender",
            (false, false) => "commit-tender-up-to",
        };
        Some(t!(model, id, amount = amount, tender = tender))
    }

    fn request_balance(&self, cx: &mut SheetContext<'_>) {
        if let Some(query) = balance_query(self.method(cx.values())) {
            cx.query(NUMBER, query);
        }
    }
}

impl Sheet for TenderSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let due = self.due(model);

        let facts = [
            (model.balance_label_id(), due),
            ("payment-gift-card-balance", self.balance),
            ("payment-eligible", self.eligible(model)),
        ];
        let facts = facts
            .into_iter()
            .filter_map(|(id, amount)| Some(Figure::new(text(id), model.format_total(amount?))));

        let is_issued = model.is_refund() && is_issued_by_refund(&self.with);
        let number = missing_number(&mut self.with.clone())
            .filter(|_| !is_issued)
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
            .block(amount)
            .button(model.commit_button(SUBMIT, self.label(model, values)))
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
                    "",
                );
                cx.close();
            }
            _ => {}
        }
    }
}
