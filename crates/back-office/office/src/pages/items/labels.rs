//! Learns the layout of a scale's labels from one example.

use catalog::{EmbeddedLayout, EmbeddedValueKind, ItemCode, Record, Reference, Settings};
use maud::html;
use money::Unit;

use crate::form::{self, field};
use crate::{Cx, PageResult, t};

pub(super) fn page(cx: &Cx) -> PageResult {
    let fields = html! {
        p { (t!(cx, "items-labels-hint")) }
        .cols {
            (field(cx, "price", "items-label-price").decimal().autofocus())
            (field(cx, "weight", "items-label-weight").decimal())
            (field(cx, "pounds", "items-label-pounds").decimal())
        }
        (field(cx, "label", "items-label-code").integer())
        (form::buttons(cx, "form-save", &cx.back("/items")))
    };
    cx.form_page("items-labels", fields)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let price = cx
        .read_money("price")
        .map(|it| (EmbeddedValueKind::Price, it.minor()));
    let milli =
        |name, unit| cx.if_given(name, |cx, name| Some(cx.read_quantity(name, unit)?.milli()));
    let weight = milli("weight", Unit::Kilogram).map(|it| (EmbeddedValueKind::Weight, it));
    let pounds = milli("pounds", Unit::Pound).map(|it| (EmbeddedValueKind::Pounds, it / 10));
    if cx.has_errors() {
        return page(cx);
    }

    let is_item = |number| records.item_by_code(&ItemCode::Embedded(number)).is_some();
    let learned = cx.read("label", "items-label-unclear", |label| {
        let mut values = itertools::chain!(price, weight, pounds);
        values.find_map(|(embeds, value)| EmbeddedLayout::learn(label, embeds, value, &is_item))
    });
    let Some((layout, number)) = learned else {
        return page(cx);
    };

    let mut settings = Settings::clone(&records.settings);
    layout.add_to(&mut settings.embedded_codes);
    let message = t!(
        cx,
        "items-label-learned",
        code = ItemCode::Embedded(number).key()
    );
    cx.save_record(Record::Settings(settings), &cx.own_url(), message, page)
}
