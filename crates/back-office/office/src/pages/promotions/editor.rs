//! Creates, edits, ends and deletes promotions. Only the records that were edited are submitted.

use admin::AdminCommand;
use catalog::{PromotionRecord, PromotionSection, Record};
use maud::{Html, html};
use promotions::{Promotion, PromotionFile};

use super::draft::{Draft, to_text};
use super::fields::OfferForm;
use super::{Phase, compile, estimate, example, parsed, wording};
use crate::form::{self, field, hidden};
use crate::widgets::{self, Tint};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, SiteRecords, t};

const WESTERNMOST_OFFSET_MINUTES: i32 = -12 * 60;
const PROBLEMS_MAX: usize = 10;
const EXAMPLE: &str = "[[promotion]]\nid = \"volume\"\nname = \"\"\nitems = [\"4011\"]\n\
    steps = [{ units = 3, percent_off = 10 }, { units = 5, percent_off = 20 }]\n";

fn stored(records: &SiteRecords, id: &str) -> Option<PromotionRecord> {
    parsed(records)
        .records
        .iter()
        .find(|it| it.id == id)
        .cloned()
}

pub(super) fn edit(cx: &Cx) -> PageResult {
    show(cx, None, html! {})
}

/// Renders the editor. `typed` is the promotion in a posted form, if that is valid.
fn show(cx: &Cx, typed: Option<&Promotion>, estimate: Html) -> PageResult {
    let records = &cx.records()?;
    let id = cx.param("id");
    let offers = parsed(records);
    let known = offers.file.promotions.iter().find(|it| it.id.0 == id);
    if cx.has("id") && known.is_none() && !cx.is_post {
        return Err(OfficeError::NotFound);
    }

    let record = stored(records, id);
    let draft = match &record {
        _ if cx.param("kind") == "text" => None,
        Some(record) if !cx.is_post => record.keys().and_then(Draft::open),
        _ => Some(Draft::posted(cx, records)),
    };

    let inputs = if let Some(draft) = &draft {
        // A generated name is not shown, so that it follows a change of the deal.
        let named = known.filter(|it| it.name != wording::default_name(cx, records, it));
        let form = OfferForm { cx, records, draft };
        let preview = preview(&form, if cx.is_post { typed } else { known });
        form.all(named.map_or("", |it| &it.name), &preview)
    } else {
        let text = record.as_ref().map_or(EXAMPLE, |it| &it.text);
        html! { (hidden("kind", "text")) (text_field(cx, &with_numbers(text, records), 12)) }
    };
    let fields = html! {
        (inputs)
        .row.wrap {
            button.btn.go { (t!(cx, "form-save")) }
            button.btn name="try" value="1" { (widgets::icon(Icon::Calculator)) (t!(cx, "promotions-try")) }
        }
    };

    let link = |path| cx.link_to(path, id);
    let actions = html! {
        @if draft.is_some() { (cx.small_button(&cx.here(&[("kind", "text")]), "promotions-as-text")) }
        @if let Some(promotion) = known {
            @if Phase::of(cx, promotion) == Phase::Running {
                (cx.action_button(&link("/promotions/end"), "promotions-end"))
            }
            (cx.action_button(&link("/promotions/delete"), "promotions-delete"))
        }
    };
    let title = known.map_or_else(|| t!(cx, "promotions-new"), |it| it.name.clone());
    let body =
        html! { .two { .card.pad { (form::post(&link("/promotions/edit"), fields)) } (estimate) } };
    cx.page_with_actions(&title, actions, body)
}

fn preview(form: &OfferForm<'_>, promotion: Option<&Promotion>) -> Html {
    let OfferForm { cx, records, draft } = *form;
    html! {
        @if let Some(promotion) = promotion {
            (cx.notice(Tint::Info, wording::sentence(cx, records, promotion, draft)))
            (example::priced(cx, records, promotion).unwrap_or_default())
        } @else {
            (cx.hint("promotions-incomplete"))
        }
    }
}

fn text_field<'a>(cx: &'a Cx, text: &str, rows: u8) -> form::FormField<'a> {
    field(cx, "text", "promotions-toml")
        .lines(rows)
        .value(text)
        .hint("promotions-toml-hint")
}

/// Renders the part of the form that typing has changed.
pub(super) fn refresh(cx: &Cx) -> PageResult {
    let records = &cx.records()?;
    let draft = &Draft::posted(cx, records);
    let form = OfferForm { cx, records, draft };

    Ok(PageReply::html(match cx.param("part") {
        "reward" => form.rows(&draft.reward_rows()),
        "preview" => preview(&form, read_form(cx, records).as_ref().map(|it| &it.1)),
        _ => form.choices(cx.param("prefix")),
    }))
}

/// Parses the file that consists of `context` and `edited`. Errors have line numbers within `edited`.
fn check(cx: &Cx, context: &str, edited: &str) -> Option<PromotionFile> {
    let problems = match compile(&format!("{context}{edited}"), cx.currency()) {
        Ok(file) => return Some(file),
        Err(problems) => problems,
    };
    if cx.posted("text").is_none() {
        cx.reject(
            "kind",
            t!(cx, "promotions-unusable", problem = problems[0].message),
        );
        return None;
    }

    let lines = problems.iter().take(PROBLEMS_MAX).map(|it| {
        let problem = format!("{}: {}", it.message, it.hint);
        let line = (it.line as usize).saturating_sub(context.lines().count());
        t!(cx, "promotions-line", line = line.max(1), problem = problem)
    });
    cx.reject("text", Vec::from_iter(lines).join("\n"));
    None
}

fn read_text(cx: &Cx, records: &SiteRecords) -> Option<(PromotionRecord, Promotion)> {
    let text = with_ids(cx.param("text"), records);
    let mut groups = parsed(records).records.clone();
    groups.retain(|it| it.section() == PromotionSection::Group);
    let promotion = check(cx, &promotions::assemble(&groups), &text)?
        .promotions
        .pop();

    // A text without sections is refused below.
    let sections = PromotionRecord::split(&text).unwrap_or_default();
    let error = match (&sections[..], promotion) {
        ([one], _) if !cx.has("id") && stored(records, &one.id).is_some_and(|it| it != *one) => {
            "promotions-id-taken"
        }
        ([one], Some(promotion)) if !cx.has("id") || one.id == cx.param("id") => {
            return Some((one.clone(), promotion));
        }
        _ => "promotions-only-one",
    };
    cx.reject("text", error);
    None
}

fn read_form(cx: &Cx, records: &SiteRecords) -> Option<(PromotionRecord, Promotion)> {
    let keys = Draft::posted(cx, records).read(cx);
    if cx.has_errors() {
        return None;
    }
    complete(cx, records, cx.given("id"), keys)
}

/// Saves a new promotion with these keys. Returns `None` if it is refused, with the reason as an error of the form.
pub(crate) fn create(
    cx: &Cx,
    records: &SiteRecords,
    keys: toml::Table,
) -> OfficeResult<Option<PageReply>> {
    let Some((record, promotion)) = complete(cx, records, None, keys) else {
        return Ok(None);
    };

    let message = t!(cx, "promotions-saved", name = promotion.name);
    cx.attempt(
        "",
        submit(cx, vec![record], message, Phase::of(cx, &promotion)),
    )
}

/// Gives a promotion its id and its name, and checks it.
fn complete(
    cx: &Cx,
    records: &SiteRecords,
    id: Option<String>,
    mut keys: toml::Table,
) -> Option<(PromotionRecord, Promotion)> {
    // A new id is the same for a repeated form, and differs between disconnected lanes.
    let id = id.unwrap_or_else(|| {
        format!(
            "{}{:.8}",
            PromotionRecord::GENERATED_ID_PREFIX,
            cx.form_id()
        )
    });
    keys.insert("id".to_owned(), id.as_str().into());
    keys.entry("name").or_insert(id.as_str().into());

    let mut promotion = check(cx, &promotions::assemble(&[]), &to_text(&keys, ""))?
        .promotions
        .pop()?;
    if !cx.has("name") {
        promotion.name = wording::default_name(cx, records, &promotion);
        keys.insert("name".to_owned(), promotion.name.as_str().into());
    }

    let old = stored(records, &id).unwrap_or_default();
    Some((
        PromotionRecord::new(id, &to_text(&keys, &old.text)),
        promotion,
    ))
}

fn submit(
    cx: &Cx,
    records: Vec<PromotionRecord>,
    message: impl crate::Label,
    phase: Phase,
) -> PageResult {
    let records = records.into_iter().map(Record::Promotion).collect();
    let saved = cx.submit(AdminCommand::SaveRecords(records), None)?;
    cx.saved(
        &cx.link_with("/promotions", "tab", phase.key()),
        message,
        &saved,
    )
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let read = if cx.param("kind") == "text" {
        read_text
    } else {
        read_form
    };
    let Some((record, promotion)) = read(cx, &records) else {
        return edit(cx);
    };

    if cx.has("try") {
        let mut file = parsed(&records).file.clone();
        file.promotions.retain(|it| it.id != promotion.id);
        file.promotions.push(promotion.clone());
        return show(cx, Some(&promotion), estimate::card(cx, file, &record.id)?);
    }

    let message = t!(cx, "promotions-saved", name = promotion.name);
    let reply = submit(cx, vec![record], message, Phase::of(cx, &promotion));
    cx.attempt("", reply)?.map_or_else(|| edit(cx), Ok)
}

/// Returns the latest last day with which a promotion no longer runs anywhere.
fn last_day(mut now: model::LocalTime, keys: &toml::Table, is_head_office: bool) -> String {
    if is_head_office || keys.contains_key("zone") {
        now.offset_minutes = WESTERNMOST_OFFSET_MINUTES;
    }

    let mut day = now.business_day().previous();
    // Hours that began yesterday may run past midnight.
    if keys.contains_key("times") {
        day = day.previous();
    }
    day.to_string()
}

/// Ends a promotion at once, by moving its last day into the past.
pub(super) fn end(cx: &Cx) -> PageResult {
    let mut record = stored(&*cx.records()?, cx.param("id")).unwrap_or_default();
    let mut keys = record.keys().ok_or(OfficeError::NotFound)?;

    let last = last_day(cx.site.now, &keys, cx.site.is_head_office);
    if let Some(from) = keys.get_mut("from") {
        let day = from.as_datetime().map(ToString::to_string);
        if day.as_deref().or(from.as_str()) > Some(last.as_str()) {
            *from = last.as_str().into();
        }
    }
    keys.insert("until".to_owned(), last.into());

    record.text = to_text(&keys, &record.text);
    submit(cx, vec![record], "promotions-was-ended", Phase::Ended)
}

pub(super) fn delete(cx: &Cx) -> PageResult {
    if !cx.has("id") {
        return Err(OfficeError::NotFound);
    }
    let removal = PromotionRecord::removed(cx.param("id"));
    submit(cx, vec![removal], "promotions-deleted", Phase::Running)
}

/// Edits all promotions and their groups as one file.
pub(super) fn whole_file(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let offers = parsed(&records);
    let shown = promotions::assemble(&offers.records);
    let version = blake3::hash(shown.as_bytes()).to_hex();
    let text = with_ids(cx.posted("text").unwrap_or_default(), &records);

    if cx.is_post && check(cx, "", &text).is_some() {
        // An untouched promotion may belong to another layer, and must not be copied into this one.
        let mut edited = PromotionRecord::expand(&text, &offers.records).unwrap_or_default();
        let retyped = with_ids(&with_numbers(&shown, &records), &records);
        let untouched = PromotionRecord::expand(&retyped, &offers.records).unwrap_or_default();
        edited.retain(|it| !offers.records.contains(it) && !untouched.contains(it));

        let message = "promotions-file-saved";
        if cx.param("version") != version.as_str() && !edited.is_empty() {
            cx.reject("text", "promotions-file-changed");
        } else if let Some(reply) =
            cx.attempt("text", submit(cx, edited, message, Phase::Running))?
        {
            return Ok(reply);
        }
    }

    let fields = html! {
        (hidden("version", &version)) (text_field(cx, &with_numbers(&shown, &records), 26))
        (form::buttons(cx, "form-save", &cx.link("/promotions")))
    };
    cx.form_page("promotions-file", fields)
}

/// Returns promotions as people edit them, with numbers in place of ids.
fn with_numbers(text: &str, records: &SiteRecords) -> String {
    let mut record = PromotionRecord {
        text: text.to_owned(),
        ..PromotionRecord::default()
    };
    records.to_numbers(|relink| relink.promotion(&mut record));
    record.text
}

/// Turns the numbers in typed promotions into ids.
fn with_ids(text: &str, records: &SiteRecords) -> String {
    let mut record = PromotionRecord {
        text: text.replace("\r\n", "\n"),
        ..PromotionRecord::default()
    };
    records.to_ids(|relink| relink.promotion(&mut record));
    record.text
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_ended_promotion_is_over_in_every_time_zone() {
        // This is January 10 in UTC, and January 11 in Auckland.
        let now = model::LocalTime {
            unix_ms: (9 * 24 + 13) * 3_600_000,
            offset_minutes: 13 * 60,
        };

        for (keys, is_head_office, expected) in [
            ("", false, "1970-01-10"),
            ("", true, "1970-01-09"),
            ("zone = 'UTC'", false, "1970-01-09"),
            ("times = ['22:00-03:00']", false, "1970-01-09"),
        ] {
            assert_eq!(
                super::last_day(now, &keys.parse().unwrap(), is_head_office),
                expected
            );
        }
    }
}
