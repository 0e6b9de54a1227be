//! Discounts a row or the whole sale, or overrides a row's price, on one page.

use model::{Command, DiscountValue, Line, LineCommand, PricingCommand};
use money::{Money, Rate, Rounding};

use super::form::{REASON, SUBMIT, reason, reason_field};
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::Model;

const SCOPE: &str = "scope";
const WHOLE_SALE: &str = "sale";
const SAVED_PREFIX: &str = "saved-";

/// The choice between the three ways to state the change. Its value is the id of the one field that is shown.
const KIND: &str = "kind";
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
    /// The selected row, as one line.
    pub line: Line,
    /// The text that was typed before the key. Up to two digits are a percentage, and any other amount is a new price.
    pub typed: String,
    /// The name of the saved discount that was chosen, which is then the reason.
    pub saved_name: Option<String>,
}

#[derive(Clone, Copy)]
enum Change {
    Percent(Rate),
    Amount(Money),
    Price(Money),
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

fn entered_change(model: &Model, values: &FieldValues) -> Option<Change> {
    let money = |id| values.money(id, model.currency()?, model.locale());
    match values.text(KIND) {
        PERCENT => Rate::parse_percent(&values.number(PERCENT)?)
            .ok()
            .map(Change::Percent),
        AMOUNT => money(AMOUNT).map(Change::Amount),
        _ => money(PRICE).map(Change::Price),
    }
}

impl DiscountSheet {
    /// Returns the line to discount, or `None` for the whole sale.
    fn scope(&self, values: &FieldValues) -> Option<u32> {
        (values.text(SCOPE) != WHOLE_SALE).then_some(self.line.number)
    }

    /// Returns the command, or `None` if no change has been entered.
    fn command(&self, model: &Model, values: &FieldValues) -> Option<Command> {
        let line = self.scope(values);
        let discount = |percent, amount, reason| {
            PricingCommand::Discount {
                line,
                percent,
                amount,
                reason,
            }
            .into()
        };

        let reason = self
            .saved_name
            .clone()
            .unwrap_or_else(|| reason(model, values, REASONS));
        Some(match entered_change(model, values)? {
            Change::Percent(_) => discount(values.number(PERCENT), None, reason),
            Change::Amount(amount) => discount(None, Some(amount.to_string()), reason),
            Change::Price(price) => LineCommand::OverridePrice {
                line: line?,
                unit_price: price.to_string(),
                reason,
            }
            .into(),
        })
    }

    /// Returns the price of the row or of the sale's items as it is now, without added tax.
    fn current_price(&self, model: &Model, values: &FieldValues) -> Option<Money> {
        let numbers = self
            .scope(values)
            .and_then(|line| model.sale.row_of(line))
            .map(|row| &row.numbers);
        let is_covered = |line: &Line| {
            line.detail.returned.is_none()
                && !line.is_non_merchandise()
                && numbers.is_none_or(|all| all.contains(&line.number))
        };

        let totals = model.lines().into_iter().zip(&model.totals()?.lines);
        let covered = totals.filter(|(line, _)| is_covered(line));
        covered
            .map(|(_, total)| total.net())
            .reduce(Money::saturating_add)
    }

    fn label(&self, model: &Model, values: &FieldValues) -> Option<String> {
        let before = self.current_price(model, values)?;
        let off = |what: String, off: Money| {
            let after = if off < before {
                before - off
            } else {
                Money::zero(before.currency())
            };
            t!(
                model,
                "commit-discount",
                off = what,
                before = before,
                after = after
            )
        };

        Some(match entered_change(model, values)? {
            Change::Percent(rate) => off(
                model.locale().format_percent(rate),
                before.share(rate, Rounding::HalfUp),
            ),
            Change::Amount(amount) => off(model.format_total(amount), amount),
            Change::Price(after) if let Some(off) = self.manual_discounts(model) => {
                t!(model, "commit-new-price-less", after = after, off = off)
            }
            Change::Price(after) => t!(
                model,
                "commit-new-price",
                before = self.line.selling_price().ceiling,
                after = after
            ),
        })
    }

    /// Lists the manual discounts that cover the row, which also apply to a new price.
    fn manual_discounts(&self, model: &Model) -> Option<String> {
        let discounts = model.cart()?.terms.discounts.iter();
        discounts
            .filter(|discount| discount.line.is_none_or(|line| line == self.line.number))
            .map(|discount| match discount.value {
                DiscountValue::Percent(rate) => model.locale().format_percent(rate),
                DiscountValue::Amount(amount) => model.format_total(amount),
            })
            .reduce(|all, next| format!("{all} + {next}"))
    }

    fn is_discounted(&self, model: &Model, values: &FieldValues) -> bool {
        let mut discounts = model
            .cart()
            .into_iter()
            .flat_map(|cart| &cart.terms.discounts);
        discounts.any(|discount| discount.line == self.scope(values))
    }

    fn fill_in_saved(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        let Some((_, saved)) = saved_discounts(cx.model).find(|(id, _)| id == button) else {
            return;
        };
        let percent = saved.percent.to_string();
        self.saved_name = Some(saved.name.trim().to_owned()).filter(|name| !name.is_empty());

        cx.set(KIND, PERCENT);
        cx.set(PERCENT, percent);
        cx.focus(PERCENT);
    }

    fn fill_in_typed(&self, cx: &mut SheetContext<'_>) {
        let typed = self.typed.trim();
        let percent = typed
            .strip_suffix('%')
            .or(Some(typed).filter(|text| text.len() <= 2));
        let (kind, value) = match percent {
            Some(percent) if i18n::parse_decimal(percent).is_some() => (PERCENT, percent),
            None if cx.model.parse_amount(typed).is_some() => (PRICE, typed),
            _ => (PERCENT, ""),
        };

        cx.set(KIND, kind);
        cx.set(kind, value);
        cx.set(REASON, REASONS[0]);
        cx.focus(kind);
    }
}

impl Sheet for DiscountSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let locale = model.locale();
        let is_for_row = self.scope(values).is_some();

        let scopes = [
            ("", text("discount-item")),
            (WHOLE_SALE, text("discount-sale")),
        ];
        let mut kinds = vec![(PERCENT, "%"), (AMOUNT, text("discount-by-amount"))];
        kinds.extend(is_for_row.then(|| (PRICE, text("discount-by-price"))));
        let value = match values.text(KIND) {
            PERCENT => SheetField::number(PERCENT, text("prompt-percent")).suffix("%"),
            AMOUNT => SheetField::amount(AMOUNT, text("discount-amount")),
            _ => SheetField::amount(PRICE, text("discount-new-price"))
                .placeholder(locale.format_price(self.line.selling_price())),
        };

        let saved = saved_discounts(model).map(|(id, saved)| {
            let percent = locale.format_percent(format!("{}%", saved.percent));
            SheetButton::new(id, format!("{} {percent}", saved.name).trim())
        });
        let repeat = self
            .is_discounted(model, values)
            .then(|| model.note("discount-repeated", Tone::Warning));

        model
            .page("action-price")
            .beside_sale()
            .subtitle(if is_for_row {
                &self.line.description
            } else {
                ""
            })
            .blocks(repeat)
            .block(SheetField::choice(SCOPE, "", scopes))
            .block(SheetField::choice(KIND, "", kinds))
            .block(value.required())
            .side(PageBlock::Buttons(saved.collect()))
            .side(reason_field(model, REASONS))
            .button(model.commit_button(SUBMIT, self.label(model, values)))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if matches!(event, SheetEvent::Changed(PERCENT | KIND | REASON)) {
            self.saved_name = None;
        }

        match event {
            SheetEvent::Opened => self.fill_in_typed(cx),
            SheetEvent::Changed(SCOPE) if cx.text(KIND) == PRICE => cx.set(KIND, PERCENT),
            SheetEvent::Changed(PERCENT)
                if let Some(number) = cx.text(PERCENT).strip_suffix('%') =>
            {
                cx.set(PERCENT, number.to_owned());
            }
            SheetEvent::Pressed(SUBMIT) => match self.command(cx.model, cx.values()) {
                Some(command) => {
                    cx.close();
                    cx.send(command);
                }
                None => cx.reject(&cx.values().string(KIND), "sheet-number-invalid"),
            },
            SheetEvent::Pressed(button) => self.fill_in_saved(button, cx),
            _ => {}
        }

        // The keypad types into the value, whichever option was touched last.
        if cx.model.by_touch && matches!(event, SheetEvent::Changed(SCOPE | KIND | REASON)) {
            cx.focus(&cx.values().string(KIND));
        }
    }
}
