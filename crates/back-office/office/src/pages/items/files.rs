//! Imports and exports items as CSV.
//!
//! The browser keeps the file and sends it again to confirm the preview, so any lane can finish an import.

use admin::AdminCommand;
use catalog::{
    ColumnMap, ColumnMapping, Import, ImportKind, ImportPlan, ImportReport, Item, Record,
    RecordWrite, Reference,
};
use maud::{Markup, html};

use super::{list, price};
use crate::form::{self, field};
use crate::pages::staff::field_label;
use crate::pages::stock::SiteStock;
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{
    Cx, OfficeError, OfficeResult, PageReply, PageResult, Permit, SavedChange, SiteRecords, t,
};

const SHOWN_MAX: usize = 50;
const RECORDS_MAX: usize = 250_000;
const COLUMNS_MAX: usize = 200;
/// The fields that a column can be assigned to by hand.
const FIELDS: [&str; 14] = [
    "item_id",
    "description",
    "option",
    "gtin",
    "price",
    "sold_by",
    "cost",
    "stock",
    "min_stock",
    "department",
    "tax",
    "brand",
    "age_min",
    "deposit",
];
const IGNORED: &str = "-";

pub(super) fn export(cx: &Cx) -> PageResult {
    let rows = list::select(cx, &*cx.records()?, usize::MAX)?.items;
    let stock = cx.stock()?;
    let file = write_csv(
        rows.iter().map(|row| &*row.item),
        cx.may(Permit::Costs).then_some(&stock),
    );
    Ok(PageReply::csv(
        "items.csv",
        file.map_err(OfficeError::unavailable)?,
    ))
}

/// Writes the columns that the importer reads. Stock is left out, because importing it again would be a count.
fn write_csv<'a>(
    items: impl Iterator<Item = &'a Item>,
    costs: Option<&SiteStock>,
) -> csv::Result<Vec<u8>> {
    let mut out = csv::Writer::from_writer(Vec::from("\u{feff}"));
    for (index, item) in items.enumerate() {
        let mut cells = vec![("item_id", item.id.0.clone())];
        cells.extend(item.import_cells());
        if let Some(costs) = costs {
            cells.push((
                "cost",
                costs
                    .of(&item.id)
                    .cost
                    .map(|it| it.to_string())
                    .unwrap_or_default(),
            ));
        }
        if index == 0 {
            out.write_record(cells.iter().map(|(name, _)| name))?;
        }
        out.write_record(cells.iter().map(|(name, text)| protect(name, text)))?;
    }
    Ok(out.into_inner().map_err(csv::IntoInnerError::into_error)?)
}

/// Keeps a spreadsheet from reading a cell as a formula, or a code as a number or date.
fn protect(column: &str, text: &str) -> String {
    let is_code = ["item_id", "gtin", "linked", "variant_group"].contains(&column);
    let is_numeric = text.bytes().all(|it| it.is_ascii_digit() || it == b'-');
    if is_code && is_numeric && (text.starts_with('0') || text.contains('-') || text.len() > 11) {
        return format!("'{text}");
    }
    reports::accounting::escape_formula(text)
}

/// The changes that a file would make.
struct Preview {
    writes: Vec<RecordWrite>,
    /// The records that change, as they will be.
    records: Vec<Record>,
    is_too_large: bool,
    has_start_dates: bool,
    report: ImportReport,
}

impl Preview {
    fn read(file: &[u8], map: &ColumnMap, known: &SiteRecords, stock: &SiteStock) -> Preview {
        let kind = Some(ImportKind::Items);
        let no_pins = Box::new(|_: &str| String::new());
        let csv = workbook::to_csv(file);
        let mut import =
            Import::with_column_map(&*csv, kind, known.settings.currency, no_pins, map)
                .with_taxes(known.taxes.values().cloned().collect());
        let changed = |write: &RecordWrite| {
            let before = known.item(&write.key().1.as_str().into()).map(Record::Item);
            match write.apply(before.as_ref().filter(|it| it.key() == write.key()))? {
                Record::Stock {
                    item,
                    milli: None,
                    cost,
                } if stock.of(&item).cost == cost => None,
                after => Some(after).filter(|after| Some(after) != before.as_ref()),
            }
        };

        let mut plan = ImportPlan::default();
        let is_complete = import.read_into(&mut plan, known, RECORDS_MAX);
        let mut writes = plan.writes.remove(&None).unwrap_or_default();
        let records = writes.iter().filter_map(changed).collect();
        // A repeated value overrules a store's own edit, so only a repeated cost is left out.
        writes.retain(|write| {
            write.key().0 != catalog::RecordSection::Stock || changed(write).is_some()
        });
        plan.report.problems.truncate(SHOWN_MAX);
        Preview {
            writes,
            records,
            is_too_large: !is_complete,
            has_start_dates: !plan.writes.is_empty(),
            report: plan.report,
        }
    }

    /// Submits the file. Questions appear in the preview, because only this page can send the file again.
    fn submit(
        &mut self,
        cx: &Cx,
        starts: Option<model::BusinessDay>,
    ) -> OfficeResult<Option<SavedChange>> {
        let command = AdminCommand::Import(self.writes.clone());
        match cx.submit(command, starts) {
            Err(OfficeError::Question(questions)) => {
                self.report.warnings = questions.iter().map(|it| it.localize(cx.locale)).collect();
                Ok(None)
            }
            result => cx.attempt("", result),
        }
    }

    fn items(&self) -> impl Iterator<Item = &Item> {
        self.records.iter().filter_map(|record| match record {
            Record::Item(item) => Some(item),
            _ => None,
        })
    }

    fn has_counts(&self) -> bool {
        self.records
            .iter()
            .any(|it| matches!(it, Record::Stock { milli: Some(_), .. }))
    }

    /// Returns the reason why the file cannot be imported as it is.
    fn obstacle(&self, cx: &Cx) -> Option<String> {
        let can_count = cx.is_one_store() && !cx.has("starts");
        let reasons = [
            (self.is_too_large, "items-import-too-large"),
            (self.has_start_dates, "items-import-dated"),
            (self.has_counts() && !can_count, "items-import-no-counts"),
            (
                self.writes.is_empty()
                    || (self.records.is_empty() && cx.is_one_store() && !cx.has("starts")),
                "items-no-changes",
            ),
        ];
        reasons
            .into_iter()
            .find(|(applies, _)| *applies)
            .map(|(_, reason)| t!(cx, reason))
    }
}

pub(super) fn import(cx: &Cx) -> PageResult {
    let mut preview = html! {};
    if let Some(file) = cx.file("file") {
        let records = cx.records()?;
        let stock = cx.stock()?;
        let chosen = cx.fields.iter().filter(|(_, field)| !field.is_empty());
        let map = chosen.filter_map(|(name, field)| {
            let column = name.strip_prefix("column:")?;
            Some((column.to_owned(), field.replace(IGNORED, "")))
        });
        let mut plan = Preview::read(&file.bytes, &map.collect(), &records, &stock);

        let is_confirmed = (cx.has("confirm") || cx.is_confirmed()) && plan.obstacle(cx).is_none();
        let starts = if is_confirmed {
            price::read_start(cx)
        } else {
            None
        };

        if is_confirmed
            && !cx.has_errors()
            && let Some(saved) = plan.submit(cx, starts)?
        {
            let message = t!(
                cx,
                "items-imported",
                new = cx.number(plan.report.summary.new),
                changed = cx.number(plan.report.summary.changed)
            );
            return cx.saved(&cx.link("/items"), message, &saved);
        }

        preview = html! { (summary(cx, &plan)) (problems(cx, &plan.report)) (changes(cx, &records, &plan)) (columns(cx, &plan)) };
    }
    if cx.is_htmx() {
        return Ok(PageReply::html(preview));
    }

    let url = cx.own_url();
    let body = html! {
        form.stack.item-import method="post" action=(url) enctype="multipart/form-data" novalidate hx-post=(url)
            hx-trigger="change, submit" hx-target="#preview" hx-sync="this:queue last" {
            (form::nonce())
            .card.pad.stack {
                (field(cx, "file", "items-import-file").kind("file").hint("items-import-hint"))
                (price::start_fields(cx))
                p.soft.working role="status" { (t!(cx, "items-import-working")) }
            }
            .stack #preview { (preview) }
        }
    };
    cx.page("items-import-title", body)
}

fn summary(cx: &Cx, plan: &Preview) -> Markup {
    let summary = &plan.report.summary;
    let stock = plan
        .records
        .iter()
        .filter(|it| matches!(it, Record::Stock { .. }));
    let figures = [
        ("items-import-new", summary.new),
        ("items-import-changed", summary.changed),
        ("items-import-unchanged", summary.unchanged),
        ("items-import-stock", stock.count() as u64),
        ("items-import-skipped", plan.report.rows_skipped),
    ];

    let body = html! {
        .figures role="status" { @for (label, count) in figures { (cx.figure(label, cx.number(count), "")) } }
        .pad.stack {
            @for (name, count) in &summary.cleared {
                (cx.notice(Tint::Warn, t!(cx, "items-import-clears", field = field_label(cx, name), count = count)))
            }
            @if !summary.notes.is_empty() { ul.soft lang="en" { @for note in &summary.notes { li { (note) } } } }
            @if let Some(error) = cx.error("").or(cx.error("date")) { p.error role="alert" { (error) } }
            @if let Some(reason) = plan.obstacle(cx) { (cx.notice(Tint::Info, &reason)) } @else {
                @if plan.has_counts() { (cx.notice(Tint::Warn, "items-import-counts")) }
                @for question in &plan.report.warnings { (cx.notice(Tint::Warn, question)) }
                @let name = if plan.report.warnings.is_empty() { "confirm" } else { form::CONFIRMED };
                div { button.btn.go name=(name) value="yes" { (t!(cx, "items-import-confirm")) } }
            }
        }
    };
    cx.card("items-preview", body)
}

fn problems(cx: &Cx, report: &ImportReport) -> Markup {
    let list = html! { .list lang="en" { @for problem in &report.problems { p { (problem) } } } };
    html! {
        @if report.rows_skipped > 0 {
            (cx.card_with_aside("items-import-skipped", first_only(cx, report.problems.len()), list))
        }
    }
}

fn first_only(cx: &Cx, shown: usize) -> Markup {
    html! { @if shown >= SHOWN_MAX { small { (t!(cx, "items-import-first", max = SHOWN_MAX)) } } }
}

fn changes(cx: &Cx, records: &SiteRecords, plan: &Preview) -> Markup {
    let title = "items-import-changes";
    let mut table = DataTable::new(cx, "changes", title)
        .column("items-item")
        .column("items-change");
    let items = Vec::from_iter(plan.items().take(SHOWN_MAX));
    for item in &items {
        let change = html! {
            @if let Some(old) = records.items.get(&item.id) {
                @for ((name, before), (_, after)) in old.import_cells().into_iter().zip(item.import_cells()) {
                    @if before != after { p { (field_label(cx, name)) ": " del.soft { (before) } " " b { (after) } } }
                }
            } @else {
                (t!(cx, "items-new")) ": " b { (cx.price(item.exact_price())) (price::per_unit(item)) }
                " · " (super::tax_name(records, item))
            }
        };
        table.row([
            DataCell::text(&item.description).note(&super::subtitle(records, item)),
            DataCell::new(change, ""),
        ]);
    }
    html! { @if !items.is_empty() { (cx.card_with_aside(title, first_only(cx, items.len()), table)) } }
}

fn columns(cx: &Cx, plan: &Preview) -> Markup {
    let select = |(index, column): (usize, &ColumnMapping)| {
        let name = format!("column:{}", column.column);
        let detected = match &*column.field {
            _ if cx.has(&name) => t!(cx, "theme-auto"),
            "" => t!(cx, "items-import-unknown"),
            known => field_label(cx, known),
        };
        let mut options = vec![
            (String::new(), detected),
            (IGNORED.to_owned(), t!(cx, "items-import-ignore")),
        ];
        options.extend(FIELDS.map(|it| (it.to_owned(), field_label(cx, it))));
        let label = format!("{}. {}", index + 1, column.column);
        field(cx, &name, label)
            .id(format!("column-{index}"))
            .select(options)
            .hint(&column.example)
    };

    let shown = plan.report.columns.iter().take(COLUMNS_MAX).enumerate();
    let selects = html! { .pad.cols { @for column in shown { (select(column)) } } };
    cx.card("items-import-columns", selects)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_export_imports_back_unchanged() {
        let awkward = "item_id,description,department,price,codes,min_stock,cost\n\
            -a,\"=SUM(1), \"\"big\"\"\",Café,0.0350,i:012345678901;96385074;4999,2.5,1.2340\n";
        let files = [
            include_str!("../../../../../tools/harness/sample/taxes.csv"),
            include_str!("../../../../../tools/harness/sample/items.csv"),
            awkward,
        ];
        let mut known = SiteRecords::default();
        let mut stock = SiteStock::default();
        let currency = known.settings.currency;
        let read = |file: &'static str| {
            Import::new(file.as_bytes(), None, currency, Box::new(str::to_owned))
        };
        for record in files.into_iter().flat_map(read) {
            match record.unwrap() {
                Record::Item(it) => drop(known.items.insert(it.id.clone(), it.into())),
                Record::Tax(it) => drop(known.taxes.insert(it.id.clone(), it)),
                Record::Department(it) => drop(known.departments.insert(it.id.clone(), it)),
                Record::Stock { item, cost, .. } => {
                    stock.items.entry(item).or_default().cost = cost
                }
                other => panic!("{other:?}"),
            }
        }
        let file = write_csv(known.items.values().map(|it| &**it), Some(&stock)).unwrap();
        assert!(String::from_utf8_lossy(&file).contains("'=SUM"));
        let plan = Preview::read(&file, &ColumnMap::new(), &known, &stock);
        assert_eq!((plan.report.problems, plan.records), (vec![], vec![]));
        assert_eq!(plan.report.summary.unchanged, known.items.len() as u64);
    }
}
