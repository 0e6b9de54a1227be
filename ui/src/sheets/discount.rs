//! Discounts a row or the whole sale, or overrides a row's price, on one page.

use model::{Command, LineCommand, PricingCommand};

use super::form::{REASON, SUBMIT, reason, reason_field};
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
};
use crate::state::Model;

const SCOPE: &str = "scope";
const WHOLE_SALE: &str = "sale";
const SAVED_PREFIX: &str = "saved-";

/// The three ways to state the change. Only one of them is filled in at a time.
const PERCENT: &str = "percent";
const AMOUNT: &str = "amount";
const PRICE: &str = "price";

const REASONS: &[&str] = &[
    "reason-shelf-tag",
    "reason-damaged",
    "reason-price-match",
    "reason-other",
];

#[derive(Clone)]
pub(crate) struct DiscountSheet {
    pub line: u32,
    /// The text that was typed before the key: a percentage such as `10%`, or a new price.
    pub typed: String,
}

fn saved_discounts(model: &Model) -> impl Iterator<Item = (String, &catalog::SavedDiscount)> {
    let saved = model
        .view
        .iter()
        .flat_map(|view| &view.settings.saved_discounts);
    (1..)
        .map(|number| format!("{SAVED_PREFIX}{number}"))
        .zip(saved)
}

impl DiscountSheet {
    /// Returns the command for a button, or `None` if no change has been entered.
    fn command(&self, button: &str, model: &Model, values: &FieldValues) -> Option<Command> {
        let line = (values.text(SCOPE) != WHOLE_SALE).then_some(self.line);
        let mut percent = values.number(PERCENT);
        let mut amount = values.amount(AMOUNT, model);
        let mut reason = reason(model, values, REASONS);

        if let Some((_, saved)) = saved_discounts(model).find(|(id, _)| id == button) {
            percent = Some(saved.percent.to_string());
            amount = None;
            reason = match saved.name.trim() {
                "" => model.localize("discount-saved").to_owned(),
                name => name.to_owned(),
            };
        }

        if percent.is_none() && amount.is_none() {
            return Some(Command::Line(LineCommand::OverridePrice {
                line: line?,
                unit_price: values.amount(PRICE, model)?,
                reason,
            }));
        }
        Some(Command::Pricing(PricingCommand::Discount {
            line,
            percent,
            amount,
            reason,
        }))
    }
}

impl Sheet for DiscountSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let locale = model.locale();
        let line = model.cart().and_then(|cart| cart.line(self.line));

        let scopes = [
            ("", text("discount-item")),
            (WHOLE_SALE, text("discount-sale")),
        ];
        let saved = saved_discounts(model).map(|(id, saved)| {
            let label = format!(
                "{} {}",
                saved.name,
                locale.format_percent(format!("{}%", saved.percent))
            );
            SheetButton::new(id, label.trim())
        });
        let mut page = model.page("action-price").beside_sale();
        let mut changes = vec![
            SheetField::number(PERCENT, text("prompt-percent")).suffix("%"),
            SheetField::amount(AMOUNT, text("discount-amount")),
        ];
        if let Some(line) = line
            && values.text(SCOPE) != WHOLE_SALE
        {
            let price = locale.format_price(line.exact_price());
            page = page.subtitle(&line.description);
            changes.push(SheetField::amount(PRICE, text("discount-new-price")).placeholder(price));
        }

        page.block(SheetField::choice(SCOPE, "", scopes))
            .field_row(changes)
            .side(PageBlock::Buttons(saved.collect()))
            .side(reason_field(model, REASONS).submits(SUBMIT))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                match self.typed.strip_suffix('%') {
                    Some(percent) => cx.set(PERCENT, percent),
                    None => cx.set(PRICE, &self.typed),
                }
                cx.set(REASON, REASONS[0]);
                if !self.typed.is_empty() {
                    cx.focus(REASON);
                } else if cx.model.by_touch {
                    cx.focus(PERCENT);
                }
            }
            SheetEvent::Changed(changed @ (PERCENT | AMOUNT | PRICE)) => {
                for other in [PERCENT, AMOUNT, PRICE] {
                    if other != changed {
                        cx.set(other, "");
                    }
                }
                if let Some(number) = cx.text(PERCENT).strip_suffix('%') {
                    cx.set(PERCENT, number.to_owned());
                }
            }
            SheetEvent::Entered(id @ (PERCENT | AMOUNT)) if !cx.text(id).is_empty() => {
                cx.focus(REASON);
            }
            SheetEvent::Pressed(button) => match self.command(button, cx.model, cx.values()) {
                Some(command) => {
                    cx.close();
                    cx.send(command);
                }
                None => cx.reject(PERCENT, "sheet-value-required"),
            },
            _ => {}
        }
    }
}
