//! Creates, edits, ends and deletes one promotion at a time, leaving the rest of the file as it is.

use std::sync::Arc;

use catalog::{PromotionText, Record};
use maud::{Markup, html};
use parking_lot::Mutex;
use promotions::PromotionFile;

use super::draft::{Draft, KINDS, Kind, NAME_CHARS_MAX, WEEKDAYS};
use super::{Phase, compile, estimate, parsed};
use crate::form::{self, field, hidden};
use crate::pages::items;
use crate::widgets::{self, Tint, list_row, mark};
use crate::{
    Cx, Icon, OfficeChange, OfficeError, OfficeResult, PageReply, PageResult, SiteRecords, t,
};

const MATCHES_MAX: usize = 12;
const PROBLEMS_MAX: usize = 10;
const EXAMPLE: &str = "[[promotion]]\nid = \"volume\"\nname = \"\"\nitems = [\"4011\"]\n\
    steps = [{ units = 3, percent_off = 10 }, { units = 5, percent_off = 20 }]\n";

/// Held from reading the file until it is saved, so that simultaneous edits build on each other.
static EDITING: Mutex<()> = Mutex::new(());

/// Returns the records that this request builds on. A lane compares with them to find the edited promotions.
fn base(cx: &Cx) -> OfficeResult<Arc<SiteRecords>> {
    cx.once(|| cx.records())
}

pub(super) fn choose(cx: &Cx) -> PageResult {
    let row = |kind, symbol, name: &str, example: &str| {
        let url = cx.url("/promotions/edit", &[("kind", kind)]);
        let whole = |units: &str| {
            money::Money::parse(units, cx.currency())
                .map(|it| cx.money(it))
                .unwrap_or_default()
        };
        let example = t!(cx, example, small = whole("5"), large = whole("50"));
        list_row(
            &url,
            mark(Tint::Info, symbol),
            &t!(cx, name),
            &example,
            html! {},
        )
    };
    let body = html! {
        .card.list {
            @for (_, kind, symbol, name, example) in KINDS { (row(kind, symbol, name, example)) }
            (row("text", Icon::Code, "promotions-text", "promotions-text-example"))
        }
    };
    cx.page(&t!(cx, "promotions-new"), html! {}, body)
}

fn split<'a>(cx: &Cx, text: &'a str) -> OfficeResult<PromotionText<'a>> {
    PromotionText::split(text).ok_or_else(|| OfficeError::Invalid(t!(cx, "promotions-unsplit")))
}

fn section(cx: &Cx, records: &SiteRecords, id: &str) -> OfficeResult<Option<String>> {
    Ok(split(cx, &records.promotions)?
        .promotions()
        .get(id)
        .map(|it| (*it).to_owned()))
}

fn replaced(cx: &Cx, records: &SiteRecords, id: &str, text: Option<&str>) -> OfficeResult<String> {
    let mut file = split(cx, &records.promotions)?;
    file.set(id, text);
    Ok(file.to_string())
}

fn chosen_kind(cx: &Cx) -> Option<Kind> {
    KINDS
        .iter()
        .find(|it| it.1 == cx.param("kind"))
        .map(|it| it.0)
}

pub(super) fn edit(cx: &Cx) -> PageResult {
    show(cx, html! {})
}

fn show(cx: &Cx, estimate: Markup) -> PageResult {
    let records = base(cx)?;
    let id = cx.param("id");
    let offers = parsed(&records);
    let text = section(cx, &records, id)?;
    let known = offers.file.promotions.iter().find(|it| it.id.0 == id);
    if cx.has("id") && known.is_none() && !cx.is_post {
        return Err(OfficeError::NotFound);
    }
    let draft = match known.zip(text.as_ref()) {
        Some((promotion, text)) if !cx.has("kind") => Draft::exact(promotion, text),
        _ => chosen_kind(cx).map(|kind| Draft::blank(cx, kind)),
    };
    let about = KINDS
        .iter()
        .find(|it| draft.as_ref().is_some_and(|draft| draft.kind == it.0));
    let (kind, title) = about.map_or(("text", "promotions-text"), |it| (it.1, it.3));
    let fields = html! {
        (hidden("kind", kind))
        @if let Some(draft) = &draft {
            (deal_fields(cx, draft))
            @if !draft.kind.is_for_total() { (item_fields(cx, &records, draft)) }
            (schedule_fields(cx, draft))
        } @else {
            (text_field(cx, text.as_deref().unwrap_or(EXAMPLE), 12))
        }
        .row.wrap {
            button.btn.go { (t!(cx, "form-save")) }
            button.btn name="try" value="1" { (widgets::icon(Icon::Calculator)) (t!(cx, "promotions-try")) }
        }
    };
    let link = |path| cx.url(path, &[("id", id)]);
    let actions = html! {
        @if let Some(promotion) = known {
            @if draft.is_some() { a.btn.s href=(cx.here(&[("kind", "text")])) { (t!(cx, "promotions-as-text")) } }
            @if Phase::of(cx, promotion) == Phase::Running { (form::action(cx, &link("/promotions/end"), &t!(cx, "promotions-end"))) }
            (form::action(cx, &link("/promotions/delete"), &t!(cx, "promotions-delete")))
        }
    };
    let body =
        html! { .two { .card.pad { (form::post(&link("/promotions/edit"), fields)) } (estimate) } };
    cx.page(
        &known.map_or_else(|| t!(cx, title), |it| it.name.clone()),
        actions,
        body,
    )
}

fn text_field<'a>(cx: &'a Cx, text: &str, rows: u8) -> form::FormField<'a> {
    field(cx, "text", t!(cx, "promotions-toml"))
        .lines(rows)
        .value(text)
        .hint(t!(cx, "promotions-toml-hint"))
}

fn deal_fields(cx: &Cx, draft: &Draft) -> Markup {
    let symbol = i18n::currency_symbol(cx.currency());
    let number = |name, label: &str, value: &str| {
        field(cx, name, t!(cx, label, symbol = symbol))
            .decimal()
            .value(cx.locale.format_decimal(value))
    };
    let count = |name, label: &str, value| field(cx, name, t!(cx, label)).integer().value(value);
    let code = |label: &str, hint: &str| {
        field(cx, "code", t!(cx, label))
            .value(&draft.code)
            .hint(t!(cx, hint))
    };
    let units = vec![
        ("percent".to_owned(), "%".to_owned()),
        ("amount".to_owned(), symbol.clone()),
    ];
    html! {
        @if draft.kind == Kind::Coupon { (code("promotions-code", "promotions-code-hint")) }
        .cols {
            @match draft.kind {
                Kind::Multi => { (count("units", "promotions-units", draft.units)) (number("value", "promotions-total-price", &draft.value)) }
                Kind::Price => { (number("value", "promotions-sale-price", &draft.value)) }
                Kind::Free => { (count("units", "promotions-buy", draft.units)) (count("free", "promotions-get", draft.free)) }
                Kind::Contract => { (code("promotions-contract-name", "promotions-contract-hint")) }
                Kind::Off | Kind::Spend | Kind::Coupon => {
                    @if draft.kind.is_for_total() { (number("spend", "promotions-minimum", &draft.spend)) }
                    (number("value", "promotions-discount", &draft.value))
                    (field(cx, "unit", t!(cx, "promotions-unit")).choice(units).value(if draft.is_percent { "percent" } else { "amount" }))
                }
            }
        }
    }
}

fn item_fields(cx: &Cx, records: &Arc<SiteRecords>, draft: &Draft) -> Markup {
    let mut departments = vec![(String::new(), t!(cx, "promotions-no-department"))];
    departments.extend(
        records
            .departments
            .values()
            .map(|it| (it.id.0.clone(), it.name.clone())),
    );
    if departments.iter().all(|(id, _)| *id != draft.department) {
        departments.push((draft.department.clone(), draft.department.clone()));
    }
    html! {
        div data-no-submit hx-post=(cx.url("/promotions/items", &[])) hx-trigger="input delay:200ms" hx-target="#chosen" hx-sync="this:replace" {
            (field(cx, "find", t!(cx, "nav-items")).kind("search").hint(t!(cx, "promotions-find-hint")))
        }
        #chosen.chosen { (item_rows(cx, records, draft)) }
        @if draft.kind != Kind::Contract {
            (field(cx, "department", t!(cx, "promotions-department")).select(departments).value(&draft.department))
        }
    }
}

/// Lists the search's matches, followed by the items that are already chosen.
fn item_rows(cx: &Cx, records: &Arc<SiteRecords>, draft: &Draft) -> Markup {
    let found = items::search(cx, records, cx.param("find"), MATCHES_MAX);
    let more = found
        .iter()
        .map(|it| &it.id.0)
        .filter(|id| !draft.items.contains_key(*id));
    html! {
        @if found.is_empty() && cx.has("find") { p.soft role="status" { (t!(cx, "promotions-no-match")) } }
        @for id in more.chain(draft.items.keys()) {
            @let price = draft.items.get(id);
            .row.wrap {
                label.check.grow {
                    input type="checkbox" name="item" value=(id) checked[price.is_some()];
                    @if let Some(item) = records.items.get(&id.as_str().into()) {
                        (items::picture(cx, item))
                        span.grow { (item.description) small { (id) " · " (cx.money(item.price)) } }
                    } @else { (id) }
                }
                @if draft.kind == Kind::Contract {
                    @let price = cx.locale.format_decimal(price.map_or("", String::as_str));
                    (field(cx, &format!("price-{id}"), t!(cx, "promotions-contract")).decimal().value(price))
                }
            }
        }
    }
}

pub(super) fn find_items(cx: &Cx) -> PageResult {
    let draft = Draft::blank(cx, chosen_kind(cx).unwrap_or_default());
    Ok(PageReply::html(item_rows(cx, &base(cx)?, &draft)))
}

fn schedule_fields(cx: &Cx, draft: &Draft) -> Markup {
    let names = t!(cx, "calendar-weekdays");
    // A generated name is not shown, so that it follows a change of the deal.
    let is_generated =
        base(cx).is_ok_and(|records| draft.name == default_name(cx, &records, draft));
    html! {
        .cols {
            (field(cx, "from", t!(cx, "promotions-from")).kind("date").value(&draft.from).hint(t!(cx, "promotions-from-hint")))
            (field(cx, "until", t!(cx, "promotions-until")).kind("date").value(&draft.until).hint(t!(cx, "promotions-until-hint")))
        }
        details open[!draft.weekdays.is_empty()] {
            summary { (t!(cx, "promotions-weekdays")) }
            @for (day, name) in WEEKDAYS.into_iter().zip(names.split(' ')) {
                (field(cx, day, name.to_owned()).checkbox(draft.weekdays.iter().any(|it| it == day)))
            }
        }
        (field(cx, "name", t!(cx, "promotions-name")).value(if is_generated { "" } else { &draft.name }).hint(t!(cx, "promotions-name-hint")))
    }
}

fn default_name(cx: &Cx, records: &SiteRecords, draft: &Draft) -> String {
    let only = if draft.items.len() == 1 {
        draft.items.keys().next()
    } else {
        None
    };
    let item = only.and_then(|id| Some(&records.items.get(&id.as_str().into())?.description));
    let department = records.departments.get(&draft.department.as_str().into());
    let subject = department
        .map(|it| &it.name)
        .or(item)
        .map(|it| format!("{it:.40}: "));
    format!(
        "{:.NAME_CHARS_MAX$}",
        subject.unwrap_or_default() + &draft.summary(cx)
    )
}

/// Validates a file. Line numbers are shown relative to `edited`, the part that was typed as text.
fn check(cx: &Cx, file: &str, edited: &str) -> Option<PromotionFile> {
    let problems = match compile(file, cx.currency()) {
        Ok((file, _)) => return Some(file),
        Err(problems) => problems,
    };
    let offset = file[..file.rfind(edited).unwrap_or(0)]
        .matches('\n')
        .count();
    let lines = problems.iter().take(PROBLEMS_MAX).map(|it| {
        let problem = format!("{}: {}", it.message, it.hint);
        let line = (it.line as usize).saturating_sub(offset).max(1);
        if cx.has("text") {
            t!(cx, "promotions-line", line = line, problem = problem)
        } else {
            problem
        }
    });
    cx.reject(
        if cx.has("text") { "text" } else { "value" },
        Vec::from_iter(lines).join("\n"),
    );
    None
}

/// Reads the text editor, and returns the promotion's id and text.
fn read_text(cx: &Cx, records: &SiteRecords) -> OfficeResult<(String, String)> {
    let text = cx.param("text").replace("\r\n", "\n");
    let shared = split(cx, &records.promotions)?.shared_parts().join("\n");
    let checked = check(cx, &format!("{shared}\n{text}"), &text);
    let is_alone =
        PromotionText::split(&text).is_some_and(|it| it.shared_parts().concat().is_empty());
    let id = match checked.as_ref().map(|it| &it.promotions[..]) {
        Some([one]) if is_alone && ["", &*one.id.0].contains(&cx.param("id")) => one.id.0.clone(),
        Some(_) => {
            cx.reject("text", t!(cx, "promotions-only-one"));
            String::new()
        }
        None => String::new(),
    };
    if !cx.has("id") && section(cx, records, &id)?.is_some_and(|it| it != text) {
        cx.reject("text", t!(cx, "promotions-id-taken"));
    }
    Ok((id, text))
}

fn read_form(cx: &Cx, records: &SiteRecords, kind: Kind) -> OfficeResult<(String, String)> {
    let mut draft = Draft::read(cx, kind);
    if draft.name.is_empty() {
        draft.name = default_name(cx, records, &draft);
    }
    // A new id is the same for a repeated form, and differs between disconnected lanes.
    let id = match cx.param("id") {
        "" => format!("{}-{:.8}", cx.param("kind"), cx.form_id()),
        id => id.to_owned(),
    };
    let old = section(cx, records, &id)?.unwrap_or_default();
    let comments = old
        .split_inclusive('\n')
        .take_while(|line| line.starts_with('#'));
    let text = String::from_iter(comments) + &draft.to_toml(&id);
    Ok((id, text))
}

fn submit(cx: &Cx, file: String, message: &str, phase: Phase) -> PageResult {
    let change = OfficeChange {
        records: vec![Record::Promotions(file)],
        starts: None,
    };
    let url = cx.url("/promotions", &[("tab", phase.key())]);
    cx.saved(&url, message, &cx.host.submit(cx, change)?)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let turn = EDITING.lock();
    let records = base(cx)?;
    let (id, text) = match chosen_kind(cx) {
        Some(kind) => read_form(cx, &records, kind)?,
        None => read_text(cx, &records)?,
    };
    let file = replaced(cx, &records, &id, Some(&text))?;
    if cx.has_errors() {
        return edit(cx);
    }
    let Some(checked) = check(cx, &file, text.trim()) else {
        return edit(cx);
    };
    if cx.has("try") {
        drop(turn);
        return show(cx, estimate::card(cx, checked, &id)?);
    }
    let promotion = checked
        .promotions
        .iter()
        .find(|it| it.id.0 == id)
        .ok_or(OfficeError::NotFound)?;
    let message = t!(cx, "promotions-saved", name = promotion.name);
    cx.attempt("", submit(cx, file, &message, Phase::of(cx, promotion)))?
        .map_or_else(|| edit(cx), Ok)
}

/// Ends a promotion at once, by making yesterday its last day.
pub(super) fn end(cx: &Cx) -> PageResult {
    let _turn = EDITING.lock();
    let records = base(cx)?;
    let id = cx.param("id");
    let text = section(cx, &records, id)?.ok_or(OfficeError::NotFound)?;
    let yesterday = cx.site.now.business_day().previous().to_string();
    let mut lines = Vec::new();
    for line in text.lines() {
        match line
            .split_once('=')
            .map(|(key, value)| (key.trim(), value.trim_matches([' ', '"', '\''])))
        {
            Some(("until", _)) => {}
            Some(("from", day)) if day > yesterday.as_str() => {
                lines.push(format!("from = {yesterday}"))
            }
            Some(("id", _)) => lines.push(format!("{line}\nuntil = {yesterday}")),
            _ => lines.push(line.to_owned()),
        }
    }
    let file = replaced(cx, &records, id, Some(&lines.join("\n")))?;
    compile(&file, cx.currency()).map_err(|problems| OfficeError::invalid(&problems[0]))?;
    submit(cx, file, &t!(cx, "promotions-was-ended"), Phase::Ended)
}

pub(super) fn delete(cx: &Cx) -> PageResult {
    let _turn = EDITING.lock();
    let file = replaced(cx, &*base(cx)?, cx.param("id"), None)?;
    compile(&file, cx.currency()).map_err(|problems| OfficeError::invalid(&problems[0]))?;
    submit(cx, file, &t!(cx, "promotions-deleted"), Phase::Running)
}

/// Edits the whole file, including its groups and the limits on manual discounts.
pub(super) fn whole_file(cx: &Cx) -> PageResult {
    let _turn = EDITING.lock();
    let records = base(cx)?;
    let version = blake3::hash(records.promotions.as_bytes()).to_hex();
    let text = cx.posted("text").unwrap_or_default().replace("\r\n", "\n");
    if cx.is_post {
        let [old, new] = [&records.promotions, &text].map(|it| Record::Promotions(it.clone()));
        if cx.param("version") != version.as_str() && !old.edited_fields(&new).is_empty() {
            cx.reject("text", t!(cx, "promotions-file-changed"));
        } else if check(cx, &text, &text).is_some()
            && let Some(reply) = cx.attempt(
                "text",
                submit(cx, text, &t!(cx, "promotions-file-saved"), Phase::Running),
            )?
        {
            return Ok(reply);
        }
    }
    let fields = html! {
        (hidden("version", &version)) (text_field(cx, &records.promotions, 26))
        (form::buttons(cx, &t!(cx, "form-save"), &cx.url("/promotions", &[])))
    };
    cx.form_page(&t!(cx, "promotions-file"), fields)
}
