//! Renders the promotion form: a reward, optional conditions and a preview.

use std::collections::BTreeSet;

use catalog::{RecordId, fold_text};
use maud::{Html, ToHtml, html};

use super::draft::{CONDITIONS, Draft, Field, Input, LISTS, REWARDS};
use super::wording::{option_name, selected_name};
use crate::form::field;
use crate::pages::items;
use crate::{Cx, SiteRecords, t};

const MATCHES_MAX: usize = 12;

pub(super) struct OfferForm<'a> {
    pub cx: &'a Cx,
    pub records: &'a SiteRecords,
    pub draft: &'a Draft,
}

impl OfferForm<'_> {
    pub fn all(&self, name: &str, preview: &Html) -> Html {
        let OfferForm { cx, draft, .. } = *self;
        let part = |part| cx.link_with("/promotions/items", "part", part);
        let rewards = REWARDS.iter().map(|it| (it.0.to_owned(), t!(cx, it.1)));

        html! {
            .stack.offer hx-post=(part("preview")) hx-trigger="input delay:250ms" hx-target="#offer" hx-sync="this:replace" {
                div hx-post=(part("reward")) hx-trigger="change" hx-target="#reward" hx-sync="this:replace" {
                    (field(cx, "kind", "promotions-reward").select(rewards.collect()).value(draft.kind()))
                }
                #reward.stack { (self.rows(&draft.reward_rows())) }
                div {
                    @for (heading, specs) in CONDITIONS {
                        @let rows = draft.rows(specs);
                        details open[rows.iter().flatten().any(|it| draft.is_filled(it))] {
                            summary { (t!(cx, heading)) }
                            (self.rows(&rows))
                        }
                    }
                }
            }
            (field(cx, "name", "promotions-name").value(name).hint("promotions-name-hint"))
            #offer.stack aria-live="polite" { (preview) }
        }
    }

    pub fn rows(&self, rows: &[Vec<Field>]) -> Html {
        html! { @for row in rows { .cols { @for one in row { (self.control(one)) } } } }
    }

    fn control(&self, one: &Field) -> Html {
        let cx = self.cx;
        let name = &one.name;
        let values = self.draft.values(name);
        let value = values.join(", ");
        let label = match (name.strip_prefix("attributes."), one.input) {
            (Some(attribute), _) => attribute.to_owned(),
            (_, Input::Amount) => format!(
                "{} ({})",
                t!(cx, one.label),
                i18n::currency_symbol(cx.currency())
            ),
            _ => t!(cx, one.label),
        };

        let plain = field(cx, name, &label).value(&value);
        match one.input {
            Input::Amount | Input::Percent => plain
                .decimal()
                .value(cx.locale.format_decimal(value))
                .to_html(),
            Input::Count => plain.integer().to_html(),
            Input::Date => plain.kind("date").to_html(),
            Input::Time => plain.kind("time").to_html(),
            Input::Text | Input::Words => plain.to_html(),
            Input::Flag => html! { .whole { (plain.checkbox(!values.is_empty())) } },
            Input::Options(all) => html! {
                fieldset.whole {
                    legend { (label) }
                    .row.wrap { @for option in all {
                        label.check {
                            input type="checkbox" name=(name) value=(option) checked[values.iter().any(|it| it == option)];
                            (option_name(cx, option))
                        }
                    } }
                }
            },
            Input::Items => html! {
                .whole data-no-submit hx-post=(cx.link_with("/promotions/items", "prefix", name)) hx-trigger="input delay:200ms" hx-target="next .chosen" hx-sync="this:replace" {
                    (field(cx, &format!("{name}find"), label).kind("search").hint("promotions-find-hint"))
                }
                .whole.chosen { (self.choices(name)) }
            },
        }
    }

    /// Returns the ids that match a search, in the order of [`LISTS`].
    fn search(&self, text: &str) -> [Vec<String>; 4] {
        if text.is_empty() {
            return Default::default();
        }
        let words = fold_text(text);
        let is_match = |name: &str| fold_text(name).contains(&words);

        let departments = self
            .records
            .departments
            .values()
            .filter(|it| is_match(&it.name));
        let brands = BTreeSet::from_iter(
            self.records
                .items
                .values()
                .filter_map(|it| it.brand.as_ref()),
        );
        let items = items::search(self.cx, self.records, text, MATCHES_MAX);
        let products = BTreeSet::from_iter(items.iter().filter_map(|it| it.product()));
        [
            departments.map(|it| it.id.0.clone()).collect(),
            brands
                .into_iter()
                .filter(|it| is_match(it))
                .cloned()
                .collect(),
            products.iter().map(|it| it.0.clone()).collect(),
            items.iter().map(|it| it.id.0.clone()).collect(),
        ]
    }

    /// Lists the matches of an item field's search, and everything that it has already chosen.
    pub fn choices(&self, prefix: &str) -> Html {
        let cx = self.cx;
        let text = cx.param(&format!("{prefix}find"));
        let found = self.search(text);
        let has_prices = prefix.is_empty() && self.draft.kind() == "prices";
        let lists = LISTS
            .into_iter()
            .zip(&found)
            .filter(|it| matches!(it.0, "products" | "items") || !has_prices);

        html! {
            @if !text.is_empty() && found.iter().all(Vec::is_empty) { p.soft role="status" { (t!(cx, "promotions-no-match")) } }
            @for (list, found) in lists {
                @let key = format!("{prefix}{list}");
                @let chosen = self.draft.values(&key);
                @for id in found.iter().filter(|id| !chosen.contains(id)).take(MATCHES_MAX).chain(chosen) {
                    .row.wrap {
                        label.check.grow {
                            input type="checkbox" name=(key) value=(id) checked[chosen.contains(id)];
                            span.grow { (selected_name(self.records, list, id)) small { (self.note(list, id)) } }
                        }
                        @if has_prices && list == "items" { (self.control(&Field::price_of(id))) }
                    }
                }
            }
        }
    }

    fn note(&self, list: &str, id: &str) -> String {
        match (list, self.records.items.get(&id.into())) {
            ("departments", _) => t!(self.cx, "items-department"),
            ("brands", _) => t!(self.cx, "items-brand"),
            ("products", _) => t!(self.cx, "promotions-variants"),
            (_, Some(item)) => format!("{} · {}", item.id.number(), self.cx.money(item.price)),
            (_, None) => String::new(),
        }
    }
}
