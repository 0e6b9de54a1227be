//! Shows what a file would change. Everything that it leaves out is named above the button that imports it.

use catalog::{
    ALL_LOCATIONS, BalanceOwner, ColumnMapping, ImportedBalance, Record, RecordId, RecordWrite,
    Reference,
};
use itertools::Itertools;
use maud::{Html, html};

use super::{IGNORED, Known, Upload};
use crate::form::{self, field};
use crate::pages::staff::field_label;
use crate::pages::stock::{amount, sum};
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, t};

const SHOWN_MAX: usize = 50;
const COLUMNS_MAX: usize = 200;
const WARNINGS_MAX: usize = 20;

/// `approval` has the code that a manager must type at a register, and the summary that they see there.
pub(super) fn render(cx: &Cx, upload: &Upload, approval: Option<(String, String)>) -> Html {
    html! {
        (summary(cx, upload, approval))
        (problems(cx, upload))
        (changes(cx, upload))
        (columns(cx, upload))
    }
}

pub(super) fn describe_balances(cx: &Cx, balances: &[ImportedBalance]) -> String {
    let money = balances
        .iter()
        .filter(|it| !matches!(it.of, BalanceOwner::Points(_)));
    let total = cx.money(amount(cx, sum(money.map(|it| it.amount))));
    t!(
        cx,
        "import-balances",
        count = cx.number(balances.len()),
        total = total
    )
}

fn figures(cx: &Cx, upload: &Upload) -> Html {
    let plan = &upload.plan;
    let summary = &plan.report.summary;
    let stock = upload
        .writes
        .iter()
        .filter(|it| it.key().0 == catalog::RecordSection::Stock)
        .count();
    let value = sum(plan
        .stock
        .iter()
        .filter_map(|line| Some(line.cost?.value_minor(line.milli))));

    html! {
        .figures role="status" {
            @if !plan.stock.is_empty() {
                (cx.figure("import-lines", cx.number(plan.stock.len()), ""))
                @if value > 0 { (cx.figure("stock-value-at-cost", cx.money(amount(cx, value)), "")) }
            } @else if summary.new + summary.changed + summary.unchanged > 0 {
                (cx.figure("items-import-new", cx.number(summary.new), ""))
                (cx.figure("items-import-changed", cx.number(summary.changed), ""))
                (cx.figure("items-import-unchanged", cx.number(summary.unchanged), ""))
            }
            @if stock > 0 { (cx.figure("items-import-stock", cx.number(stock), "")) }
            (cx.figure("items-import-skipped", cx.number(plan.report.rows_skipped), ""))
        }
    }
}

fn summary(cx: &Cx, upload: &Upload, approval: Option<(String, String)>) -> Html {
    let report = &upload.plan.report;
    let mut locations = cx.options(&[
        ("", "import-choose"),
        (ALL_LOCATIONS, "import-all-locations"),
    ]);
    locations.extend(upload.locations.iter().map(|it| (it.clone(), it.clone())));
    let ignored = report.ignored_columns.iter().take(COLUMNS_MAX).join(", ");
    // Accepting a warning about the file does not answer the review's questions, which come after it.
    let button = if upload.is_questioned || cx.is_confirmed() {
        form::CONFIRMED
    } else if upload.warnings.is_empty() {
        "confirm"
    } else {
        super::ACKNOWLEDGED
    };

    let label = if upload.is_questioned {
        "form-save-anyway"
    } else if upload.plan.stock.is_empty() {
        "items-import-confirm"
    } else {
        "import-fill"
    };

    let body = html! {
        @if upload.fault.is_none() { (figures(cx, upload)) }
        .pad.stack {
            @if !upload.locations.is_empty() { (field(cx, "location", "import-location").select(locations)) }
            @if !upload.plan.balances.is_empty() { p { b { (describe_balances(cx, &upload.plan.balances)) } } }
            @if !ignored.is_empty() { (cx.notice(Tint::Warn, t!(cx, "import-ignored", columns = ignored))) }
            @for (name, count) in &report.summary.cleared {
                (cx.notice(Tint::Warn, t!(cx, "items-import-clears", field = field_label(cx, name), count = count)))
            }
            @if !report.summary.notes.is_empty() {
                ul.soft { @for note in &report.summary.notes { li { (note) } } }
            }

            @if let Some(error) = cx.error("").or(cx.error("date")) { p.error role="alert" { (error) } }
            @if let Some(reason) = upload.obstacle(cx) {
                (cx.notice(Tint::Info, &reason))
            } @else if let Some((code, summary)) = approval {
                p { b { (summary) } }
                p.code #approval-code { (code) }
                p { (t!(cx, "error-approval-hint")) }
                div { button.btn.go name=(button) value="yes" data-press-again { (t!(cx, "form-continue")) } }
            } @else {
                @if upload.has_opening_stock() { (cx.notice(Tint::Warn, "items-import-counts")) }
                @for warning in upload.warnings.iter().take(WARNINGS_MAX) { (cx.notice(Tint::Warn, warning)) }
                div { button.btn.go name=(button) value="yes" { (t!(cx, label)) } }
            }
        }
    };
    cx.card("items-preview", body)
}

fn problems(cx: &Cx, upload: &Upload) -> Html {
    let problems = &upload.plan.report.problems;
    let list = html! {
        .list {
            @for problem in problems {
                @if problem.sentences.is_empty() {
                    p lang="en" { (problem) }
                } @else {
                    p { (problem.localize(cx.locale.language)) }
                }
            }
        }
    };
    let is_cut = upload.plan.report.problem_count > problems.len() as u64;

    html! {
        @if !problems.is_empty() && upload.fault.is_none() {
            (cx.card_with_aside("import-problems", first_only(cx, is_cut, problems.len()), list))
        }
    }
}

fn first_only(cx: &Cx, is_cut: bool, shown: usize) -> Html {
    html! { @if is_cut { small { (t!(cx, "items-import-first", max = shown)) } } }
}

/// Describes a write by its record's name, and the values before and after it. Returns `None` if they are equal.
fn describe(cx: &Cx, known: &Known, write: &RecordWrite) -> Option<[DataCell; 3]> {
    let (section, id) = write.key();
    let id = id.as_str();
    let before = match section {
        catalog::RecordSection::Items => known.item(&id.into()).map(Record::Item),
        catalog::RecordSection::Employees => known.employee(&id.into()).map(Record::Employee),
        catalog::RecordSection::Stock => {
            let item = known.records.items.get(&id.into())?;
            let stock = known.stock.of(&item.id);
            let cost = if cx.may(crate::Permit::Costs) {
                stock.cost
            } else {
                None
            };
            Some(Record::Stock {
                item: item.id.clone(),
                milli: None,
                cost,
            })
        }
        // A recall adds to any earlier one.
        catalog::RecordSection::Recalls => None,
        _ => return None,
    };

    let after = write
        .apply(before.as_ref())
        .filter(|after| Some(after) != before.as_ref())?;
    let name = match &after {
        Record::Item(item) => item.description.as_str(),
        Record::Employee(one) => &one.name,
        _ => known
            .records
            .items
            .get(&id.into())
            .map_or(id, |it| &it.description),
    };
    let old = before
        .as_ref()
        .map(|before| cx.differing_values(&known.records, before, Some(&after)));
    Some([
        DataCell::text(name).note(catalog::number_in(id)),
        DataCell::text(old.unwrap_or_else(|| t!(cx, "items-import-new"))),
        DataCell::text(cx.differing_values(&known.records, &after, before.as_ref())),
    ])
}

fn changes(cx: &Cx, upload: &Upload) -> Html {
    let known = &upload.known;
    let totals = upload
        .plan
        .stock
        .iter()
        .into_grouping_map_by(|line| &line.item);
    let totals = totals.fold(0, |total: i64, _, line| total.saturating_add(line.milli));
    let lines = upload
        .plan
        .stock
        .iter()
        .unique_by(|line| (&line.item, line.cost.map(|it| it.scaled)))
        .map(|line| {
            let item = &known.records.items[&line.item];
            let before = known.stock.of(&item.id).milli;
            let is_count = upload.purpose.kind == catalog::ImportKind::Count;
            let after = if is_count {
                totals[&line.item]
            } else {
                before.unwrap_or(0).saturating_add(totals[&line.item])
            };

            let cost = line
                .cost
                .map(|cost| format!("{}: {}", t!(cx, "items-cost"), cx.number(cost)));
            [
                DataCell::text(&item.description).note(item.id.number()),
                DataCell::text(cx.level_of(item, before)),
                DataCell::text(cx.quantity_of(item, after)).note(&cost.unwrap_or_default()),
            ]
        });
    let writes = upload
        .writes
        .iter()
        .filter_map(|write| describe(cx, known, write));
    let rows = lines.chain(writes).take(SHOWN_MAX).collect_vec();

    let title = "items-import-changes";
    let count = rows.len();
    let mut table = DataTable::new(cx, "changes", title)
        .column("items-name")
        .column("items-before")
        .column("items-after");
    for row in rows {
        table.row(row);
    }
    html! { @if count > 0 { (cx.card_with_aside(title, first_only(cx, count == SHOWN_MAX, count), table)) } }
}

fn columns(cx: &Cx, upload: &Upload) -> Html {
    let label = |field: &str| match field {
        "stock" if upload.purpose.kind != catalog::ImportKind::Items => t!(cx, "stock-quantity"),
        other => field_label(cx, other),
    };

    let select = |(index, column): (usize, &ColumnMapping)| {
        // A choice belongs to one purpose, because another may lack its field.
        let name = format!("{}:{}", upload.purpose.kind.name(), column.column);
        let detected = match &*column.field {
            _ if cx.has(&name) => t!(cx, "theme-auto"),
            "" => t!(cx, "items-import-unknown"),
            known => label(known),
        };

        let mut options = vec![
            (String::new(), detected),
            (IGNORED.to_owned(), t!(cx, "items-import-ignore")),
        ];
        options.extend(
            upload
                .purpose
                .fields
                .split(' ')
                .map(|it| (it.to_owned(), label(it))),
        );
        field(cx, &name, format!("{}. {}", index + 1, column.column))
            .id(format!("column-{index}"))
            .select(options)
            .hint(&column.example)
    };

    let shown = upload
        .plan
        .report
        .columns
        .iter()
        .take(COLUMNS_MAX)
        .enumerate();
    cx.card(
        "items-import-columns",
        html! { .pad.cols { @for column in shown { (select(column)) } } },
    )
}
