//! Generates form fields from the settings' JSON Schema, and reads them back as JSON.
//!
//! A field's name is its path in the settings, such as `mail.port`. A value that equals its default is omitted.

use std::sync::LazyLock;

use catalog::{Country, Language, Settings};
use itertools::{Itertools, chain};
use maud::{Html, ToHtml, html};
use serde_json::{Map, Value, json};

use crate::form::{BLANK, field, hidden};
use crate::{Cx, t};

const ROWS_MAX: usize = 200;
const TEXT_CHARS_MAX: usize = 1000;

pub(super) static SETTINGS: LazyLock<Node> = LazyLock::new(|| {
    let schema = Settings::schema();
    Node::new(&schema, &schema, "", "")
});

pub(super) enum Shape {
    Flag,
    Text,
    Integer(i64, i64),
    /// An integer in minor units.
    Amount,
    Choice(Vec<String>),
    Choices(Vec<String>),
    /// A list, with one value on each line.
    Lines {
        are_numbers: bool,
    },
    /// A map, with `name = value` on each line.
    Pairs,
    Object,
    /// A list of objects.
    Rows,
}

pub(super) struct Node {
    pub name: String,
    pub label: Option<(usize, String)>,
    /// The default that the schema states, or null.
    pub default: Value,
    pub shape: Shape,
    pub children: Vec<Node>,
    is_required: bool,
}

/// Returns the position and the id of the message for a setting or a choice. A message for the name within its
/// parent takes precedence. The fields of a form appear in the order of their English messages.
pub(super) fn find_label(parent: &str, name: &str) -> Option<(usize, String)> {
    let source = crate::TEXTS.fluent_source(Language::English);
    [format!("{parent}-{name}"), name.to_owned()]
        .iter()
        .find_map(|name| {
            let id = format!("setting-{}", name.replace('_', "-"));
            Some((source.find(&format!("\n{id} ="))?, id))
        })
}

/// Follows references, and skips the `null` alternative of an optional value.
fn resolve<'a>(root: &'a Value, schema: &'a Value) -> &'a Value {
    let target = schema["$ref"]
        .as_str()
        .and_then(|path| root.pointer(&path[1..]));
    target
        .or(schema["anyOf"].get(0))
        .map_or(schema, |next| resolve(root, next))
}

fn elements(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn choices(schema: &Value) -> Vec<String> {
    let own = chain(elements(&schema["enum"]), [&schema["const"]]);
    let own = own.filter_map(|it| it.as_str().map(str::to_owned));
    own.chain(elements(&schema["oneOf"]).iter().flat_map(choices))
        .collect()
}

fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

fn choice_label(cx: &Cx, choice: &str) -> String {
    let mut languages = Language::ALL
        .iter()
        .zip(["English", "Deutsch", "Français", "Español"]);
    match find_label("", choice) {
        Some((_, id)) => t!(cx, &id),
        None => languages
            .find(|it| it.0.code() == choice)
            .map_or(choice, |it| it.1)
            .to_owned(),
    }
}

/// Returns the choices for a setting that is only text according to the schema.
fn known_texts(cx: &Cx, path: &str, current: &str) -> Option<Vec<(String, String)>> {
    let mut all: Vec<(String, String)> = match path {
        "country" => Country::all()
            .map(|it| (it.code.into(), it.name(cx.locale.language).into()))
            .collect(),
        "time_zone" => Country::all()
            .flat_map(|it| it.time_zones())
            .map(|it| (it.into(), it.replace('_', " ")))
            .collect(),
        _ => return None,
    };
    if all.iter().all(|it| it.0 != current) {
        all.push((current.to_owned(), current.to_owned()));
    }
    all.sort_by_cached_key(|it| catalog::fold_text(&it.1));
    all.dedup();
    Some(all)
}

impl Node {
    fn new(root: &Value, schema: &Value, parent: &str, name: &str) -> Node {
        let default = schema["default"].clone();
        let schema = resolve(root, schema);
        let item = resolve(root, &schema["items"]);
        let other = &schema["additionalProperties"];
        let object = if item.is_null() { schema } else { item };
        // The schema of a map does not list keys that have documentation of their own.
        let keys = match name {
            "conflicts" => choices(schemars::schema_for!(catalog::RecordKind).as_value()),
            "rules" => choices(schemars::schema_for!(catalog::ResourceKind).as_value()),
            _ => choices(resolve(root, &schema["propertyNames"])),
        };

        let listed = object["properties"].as_object().into_iter().flatten();
        let mut children = listed
            .chain(keys.iter().map(|key| (key, other)))
            .map(|(key, child)| Node {
                is_required: elements(&object["required"]).contains(&json!(key)),
                ..Node::new(root, child, name, key)
            })
            .collect_vec();
        children.sort_by(|one, other| one.label.cmp(&other.label));

        let bound = |key: &str, default| schema[key].as_i64().unwrap_or(default);
        let shape = match schema["type"]
            .as_str()
            .or(schema["type"][0].as_str())
            .unwrap_or_default()
        {
            _ if !choices(schema).is_empty() => Shape::Choice(choices(schema)),
            "boolean" => Shape::Flag,
            "integer" if name.ends_with("_minor") => Shape::Amount,
            "integer" => Shape::Integer(bound("minimum", 0), bound("maximum", u32::MAX.into())),
            "array" if !children.is_empty() => Shape::Rows,
            "array" if !choices(item).is_empty() => Shape::Choices(choices(item)),
            "array" => Shape::Lines {
                are_numbers: item["type"] == "integer",
            },
            "object" if children.is_empty() => Shape::Pairs,
            "object" => Shape::Object,
            _ => Shape::Text,
        };

        Node {
            name: name.to_owned(),
            label: find_label(parent, name),
            default,
            shape,
            children,
            is_required: false,
        }
    }

    pub fn child(&self, name: &str) -> Option<&Node> {
        self.children.iter().find(|it| it.name == name)
    }

    pub fn render(&self, cx: &Cx, path: &str, stored: &Value, default: &Value) -> Html {
        let label = self
            .label
            .as_ref()
            .map_or_else(|| self.name.clone(), |(_, id)| t!(cx, id));
        let value = if stored.is_null() { default } else { stored };
        let input = field(cx, path, &label).value(plain(value));
        let lines = |all: Vec<String>| {
            field(cx, path, &label)
                .lines(3)
                .value(all.join("\n"))
                .hint("settings-per-line")
                .to_html()
        };

        match &self.shape {
            Shape::Flag => input.checkbox(*value == true).to_html(),
            Shape::Text if path == "receipt_footer" => input.lines(2).to_html(),
            Shape::Text => match known_texts(cx, path, &plain(value)) {
                Some(all) => input.select(all).to_html(),
                None => input.to_html(),
            },
            Shape::Integer(..) => input.integer().to_html(),
            Shape::Amount => {
                let symbol = i18n::currency_symbol(cx.currency());
                let label = if !label.contains(BLANK) {
                    format!("{label} ({symbol})")
                } else if cx.locale.is_symbol_last() {
                    label.replace(BLANK, &format!("{BLANK} {symbol}"))
                } else {
                    label.replace(BLANK, &format!("{symbol}{BLANK}"))
                };
                let amount = value
                    .as_i64()
                    .map(|minor| cx.locale.format_decimal(cx.amount(minor)));
                field(cx, path, label)
                    .decimal()
                    .value(amount.unwrap_or_default())
                    .to_html()
            }
            Shape::Choice(all) => {
                let unset = value.is_null().then(|| (String::new(), "–".to_owned()));
                let all = all.iter().map(|it| (it.clone(), choice_label(cx, it)));
                input.select(chain(unset, all).collect()).to_html()
            }
            Shape::Choices(all) => html! {
                fieldset {
                    legend { (label) }
                    @for one in all { (field(cx, &format!("{path}.{one}"), choice_label(cx, one)).checkbox(elements(value).contains(&json!(one)))) }
                }
            },
            Shape::Lines { .. } => lines(elements(value).iter().map(plain).collect()),
            Shape::Pairs => {
                let pairs = value.as_object().into_iter().flatten();
                lines(
                    pairs
                        .map(|(key, it)| format!("{key} = {}", plain(it)))
                        .collect(),
                )
            }
            Shape::Object => section(
                cx,
                path,
                &label,
                !stored.is_null(),
                self.render_children(cx, path, stored, default),
            ),
            Shape::Rows => section(
                cx,
                path,
                &label,
                true,
                self.render_rows(cx, path, elements(value)),
            ),
        }
    }

    fn render_children(&self, cx: &Cx, path: &str, stored: &Value, default: &Value) -> Html {
        html! {
            @for child in &self.children {
                (child.render(cx, &format!("{path}.{}", child.name), &stored[&child.name], &default[&child.name]))
            }
        }
    }

    /// Renders the existing rows, and a blank one for adding another.
    fn render_rows(&self, cx: &Cx, path: &str, rows: &[Value]) -> Html {
        html! {
            (hidden(path, &rows.len().to_string()))
            @for (at, row) in chain(rows, [&Value::Null]).enumerate() {
                @let path = format!("{path}.{at}");
                @let title = if row.is_null() { t!(cx, "settings-add") } else { row_sentence(cx, &self.name, row) };
                (section(cx, &path, &title, false, html! {
                    (self.render_children(cx, &path, row, &Value::Null))
                    @if !row.is_null() { (field(cx, &format!("{path}.remove"), "settings-remove").checkbox(false)) }
                }))
            }
        }
    }

    /// Reads the posted value. Returns `None` if it is the default, or if an error was recorded.
    pub fn read(&self, cx: &Cx, path: &str, default: &Value) -> Option<Value> {
        let lines = cx.param(path).lines().map(str::trim);
        let entries = lines.clone().filter(|line| !line.is_empty());
        let checked = |value: Option<Value>| {
            if value.is_none() {
                cx.reject(path, "settings-invalid");
            }
            value
        };
        let is_text = |text: &&str| {
            text.chars().count() <= TEXT_CHARS_MAX && !text.contains(char::is_control)
        };

        let value = match &self.shape {
            Shape::Integer(..) | Shape::Amount | Shape::Choice(_) if !cx.has(path) => return None,
            Shape::Flag => json!(cx.has(path)),
            Shape::Text | Shape::Choice(_) => {
                let lines = Vec::from_iter(lines);
                checked(lines.iter().all(is_text).then(|| json!(lines.join("\n"))))?
            }
            Shape::Integer(min, max) => json!(cx.read_integer(path, *min, *max)?),
            Shape::Amount => json!(cx.read_money(path)?.minor()),
            Shape::Choices(all) => all
                .iter()
                .filter(|it| cx.has(&format!("{path}.{it}")))
                .cloned()
                .collect(),
            Shape::Lines { are_numbers: true } => {
                checked(entries.map(|it| it.parse::<u32>().ok()).collect())?
            }
            Shape::Lines { are_numbers: false } => {
                checked(entries.map(|it| Some(it).filter(is_text)).collect())?
            }
            Shape::Pairs => checked(entries.map(read_pair).collect())?,
            Shape::Object => self.read_children(cx, path, default)?,
            Shape::Rows => {
                let paths = (0..=cx.param(path).parse().unwrap_or(0).min(ROWS_MAX))
                    .map(|at| format!("{path}.{at}"));
                let kept = paths.filter(|path| !cx.has(&format!("{path}.remove")));
                kept.filter_map(|path| self.read_children(cx, &path, &Value::Null))
                    .collect()
            }
        };

        let is_blank = [json!(false), json!(""), json!([]), json!({})].contains(&value);
        (value != *default && !(is_blank && default.is_null())).then_some(value)
    }

    fn read_children(&self, cx: &Cx, path: &str, default: &Value) -> Option<Value> {
        let path = |child: &Node| format!("{path}.{}", child.name);
        let read = |it: &Node| Some((it.name.clone(), it.read(cx, &path(it), &default[&it.name])?));
        let mut object = Map::from_iter(self.children.iter().filter_map(read));
        if object.is_empty() {
            return None;
        }
        for child in self.children.iter().filter(|it| it.is_required) {
            if matches!(child.shape, Shape::Flag) {
                object.entry(&child.name).or_insert(json!(false));
            } else if !object.contains_key(&child.name) && !cx.has(&path(child)) {
                cx.reject(&path(child), "form-required");
            }
        }
        Some(object.into())
    }
}

/// States what one row of a list setting does.
fn row_sentence(cx: &Cx, setting: &str, row: &Value) -> String {
    let text = |name: &str| plain(&row[name]);
    let time = |name: &str| cx.locale.format_time(row[name].as_str().unwrap_or("00:00"));
    match setting {
        "embedded_codes" => t!(
            cx,
            "settings-row-label",
            prefix = text("prefix"),
            value = choice_label(cx, &text("embeds"))
        ),
        "foreign_cash" => t!(
            cx,
            "settings-row-currency",
            currency = text("currency"),
            rate = text("rate"),
            own = cx.currency().code()
        ),
        "saved_discounts" => format!("{}% {}", text("percent"), text("name")),
        "return_periods" => t!(
            cx,
            "settings-row-period",
            items = filter_names(cx, &row["items"]),
            days = text("days")
        ),
        _ => {
            let ban = t!(
                cx,
                "settings-row-ban",
                items = filter_names(cx, &row["goods"]),
                from = time("from"),
                until = time("until")
            );
            let days = elements(&row["days"]).iter().map(plain);
            chain([ban], days).join(", ")
        }
    }
}

/// Names the departments, items and attributes that an item filter selects.
fn filter_names(cx: &Cx, filter: &Value) -> String {
    let Ok(filter) = serde_json::from_value::<catalog::ItemFilter>(filter.clone()) else {
        return t!(cx, "settings-row-all");
    };

    let records = cx.records().unwrap_or_default();
    let departments = filter
        .departments
        .iter()
        .map(|id| records.departments.get(id).map_or(&id.0, |it| &it.name));
    let items = filter
        .items
        .iter()
        .map(|id| records.items.get(id).map_or(&id.0, |it| &it.description));
    chain!(departments, items, filter.attributes.keys()).join(", ")
}

fn read_pair(line: &str) -> Option<(&str, &str)> {
    let (name, text) = line.split_once('=')?;
    Some((name.trim(), text.trim()))
}

/// Groups fields. A nested group can be collapsed, but is open while it has an error.
fn section(cx: &Cx, path: &str, title: &str, is_open: bool, fields: Html) -> Html {
    let has_error = cx
        .errors
        .borrow()
        .iter()
        .any(|(name, _)| name.starts_with(path));
    let body = html! { .stack { @if let Some(error) = cx.error(path) { p.error role="alert" tabindex="-1" autofocus { (error) } } (fields) } };
    html! {
        @if path.contains('.') { details open[is_open || has_error] { summary { (title) } (body) } }
        @else { fieldset.setting-group { legend { (title) } (body) } }
    }
}

fn label(cx: &Cx, parent: &str, name: &str) -> String {
    find_label(parent, name).map_or_else(|| name.replace(['_', '-'], " "), |(_, id)| t!(cx, id))
}

/// Names a setting by its path, whose parts are separated by spaces or points.
pub(crate) fn path_label(cx: &Cx, path: &str) -> String {
    let names = chain([""], path.split([' ', '.']));
    names
        .tuple_windows()
        .map(|(parent, name)| label(cx, parent, name))
        .join(" › ")
}

/// States the value of a setting, or of a part of one, in the words and units of its form.
pub(crate) fn value_text(cx: &Cx, name: &str, value: &Value) -> String {
    let part = |(key, value): (&String, &Value)| {
        let label = label(cx, name, key);
        let text = value_text(cx, key, value);
        if label.contains(BLANK) {
            label.replace(BLANK, &text)
        } else {
            format!("{label}: {text}")
        }
    };

    match value {
        Value::Null => String::new(),
        Value::Bool(is_on) => t!(cx, if *is_on { "staff-yes" } else { "staff-no" }),
        Value::Number(number) => match number.as_i64() {
            Some(minor) if name.ends_with("_minor") => cx.money(cx.amount(minor)),
            _ => number.to_string(),
        },
        Value::String(_) if name == "receipt_logo" => t!(cx, "items-photo"),
        Value::String(text) => choice_label(cx, text),
        Value::Array(all) => all.iter().map(|one| value_text(cx, name, one)).join("; "),
        Value::Object(parts) => parts.iter().map(part).join(", "),
    }
}
