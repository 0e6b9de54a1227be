//! Sells something that is not in the catalog, by department and price.

use model::{Command, ItemCommand, Reason, Refusal};
use money::Money;

use super::item_fields::{
    DEPARTMENT, NO_DEPARTMENT, PRICE, TAX, department_options, entered_price, follow_department,
    price_field, tax_field,
};

use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::Model;

const SELL: &str = "sell";
const QUANTITY: &str = "quantity";

#[derive(Clone, Default)]
pub struct CustomAmountSheet {
    /// The barcode that was not found.
    code: Option<String>,
    /// The amount that was typed before the sheet opened.
    amount: String,
    quantity: Option<String>,
    /// The age limit of the chosen department, as a warning. The lane enforces it.
    age_min: Option<u8>,
}

impl CustomAmountSheet {
    pub fn new(code: Option<String>) -> CustomAmountSheet {
        CustomAmountSheet {
            code,
            ..CustomAmountSheet::default()
        }
    }

    pub fn with_price(self, amount: String, quantity: Option<String>) -> CustomAmountSheet {
        CustomAmountSheet {
            amount,
            quantity,
            ..self
        }
    }

    fn check_price(&mut self, cx: &mut SheetContext<'_>) {
        let Some(price) = entered_price(cx) else {
            return;
        };
        if price.is_zero() {
            let (message, _) = Refusal::bad_amount(Reason::ZeroPrice).localize(cx.model.locale());
            return cx.set_error(PRICE, message);
        }
        if cx
            .values()
            .count(QUANTITY)
            .is_none_or(|count| !(1..100).contains(&count))
        {
            return cx.reject(QUANTITY, "custom-amount-quantity-invalid");
        }

        self.sell(price, cx);
    }

    /// Queues the sale like a scan, so that an age check or an approval appears in its usual place.
    fn sell(&self, price: Money, cx: &mut SheetContext<'_>) {
        let values = cx.values();
        let department = Some(values.text(DEPARTMENT)).filter(|id| *id != NO_DEPARTMENT);
        let command = ItemCommand::CustomAmount {
            price: price.to_string(),
            quantity: values.optional(QUANTITY),
            code: self.code.clone(),
            department: department.map(Into::into),
            tax: Some(values.text(TAX).into()),
            age_min: None,
        };
        cx.close();
        cx.send(Command::Item(command));
    }
}

impl Sheet for CustomAmountSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let price = values.money(PRICE, model.store_currency(), model.locale());
        let count = values
            .count(QUANTITY)
            .filter(|count| (1..100).contains(count));
        let label = price
            .zip(count)
            .map(|(price, count)| t!(model, "commit-price", amount = price.times(count.into())));
        let doubt = price.and_then(|price| model.price_doubt(price));

        let quantity = SheetField::count(QUANTITY, model.localize("action-quantity"));
        let departments = department_options(model);
        let department = (departments.len() > 1)
            .then(|| SheetField::list(DEPARTMENT, model.localize("item-department"), departments));
        let age = self
            .age_min
            .map(|years| t!(model, "custom-amount-age", years = years));
        let code = self.code.iter().filter(|code| !code.is_empty());
        model
            .page("action-custom-amount")
            .beside_sale()
            .field_row([price_field(model, SELL), quantity.submits(SELL)])
            .side(PageBlock::Fields(
                department.into_iter().chain([tax_field(model)]).collect(),
            ))
            .blocks(age.map(|text| PageBlock::note(text, Tone::Warning)))
            .blocks(code.map(|code| {
                PageBlock::note(t!(model, "custom-amount-code", code = code), Tone::Muted)
            }))
            .button(model.commit_button(SELL, label).doubt(doubt))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                cx.set(PRICE, &self.amount);
                cx.set(QUANTITY, self.quantity.as_deref().unwrap_or("1"));
                cx.set(DEPARTMENT, NO_DEPARTMENT);
                follow_department(cx);
            }
            SheetEvent::Changed(DEPARTMENT) => {
                self.age_min = follow_department(cx).and_then(|department| department.age_min);
            }
            SheetEvent::Pressed(SELL) => self.check_price(cx),
            _ => {}
        }
    }
}
