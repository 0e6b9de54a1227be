//! A purchase order as its supplier gets it: a PDF file to read, and a CSV file to import.

use catalog::Settings;
use i18n::printout;
use model::{BusinessDay, PurchaseOrder, PurchaseOrderLine, format_milli};
use money::{Money, Quantity};

use crate::canvas::{Face, Paper};
use crate::pages::{Columns, Pages};

const COLUMNS: Columns = [
    (15, false),
    (36, false),
    (11, true),
    (11, true),
    (10, true),
    (12, true),
];

/// Returns the title of an order, which is also the subject of its email.
pub fn purchase_order_title(order: &PurchaseOrder, settings: &Settings) -> String {
    printout::PurchaseOrder {
        number: &order.number,
    }
    .localize(settings.locale())
}

/// Renders an order that was placed on `day` by the store with these settings.
pub fn purchase_order_pdf(order: &PurchaseOrder, day: BusinessDay, settings: &Settings) -> Vec<u8> {
    let locale = settings.locale();
    let paper = Paper::of(settings.country);
    let title = purchase_order_title(order, settings);
    let mut pages = Pages::new(&title, paper, COLUMNS);

    pages.row(Face::Sans, &locale.format_date(day));
    pages.row(
        Face::SansBold,
        &printout::OrderTo {
            supplier: &order.supplier,
        }
        .localize(locale),
    );
    let account = settings.supplier(&order.supplier).account;
    if !account.is_empty() {
        pages.row(
            Face::Sans,
            &printout::OrderAccount { account }.localize(locale),
        );
    }

    pages.skip_row();
    pages.row(
        Face::SansBold,
        &printout::OrderDeliverTo {
            store: &settings.store_name,
        }
        .localize(locale),
    );
    for line in settings.receipt_header() {
        pages.row(Face::Sans, &line.to_string());
    }
    pages.skip_row();

    let headings = [
        printout::ORDER_CODE,
        printout::ORDER_ITEM,
        printout::ORDER_CASES,
        printout::ORDER_QUANTITY,
        printout::ORDER_COST,
        printout::ORDER_AMOUNT,
    ];
    for (position, line) in order.ordered_lines().enumerate() {
        if pages.break_if_full() || position == 0 {
            pages.cells(Face::FixedBold, headings.map(|it| it.localize(locale)));
            pages.rule();
        }

        let cases = line
            .cases()
            .map(|(count, size)| format!("{count} × {size}"));
        let quantity = locale.format_decimal(Quantity::from_milli(line.ordered_milli, line.unit));
        let cost = cost_text(line).map(|cost| locale.format_decimal(cost));
        let amount = line.amount().map(|amount| locale.format_amount(amount));
        let code = line
            .supplier_code
            .as_ref()
            .or(line.barcode.as_ref())
            .cloned();
        let cells = [
            code,
            Some(line.description.clone()),
            cases,
            Some(quantity),
            cost,
            amount,
        ];
        pages.cells(
            Face::Fixed,
            cells
                .each_ref()
                .map(|cell| cell.as_deref().unwrap_or_default()),
        );
    }

    pages.rule();
    if order.ordered_lines().all(|line| line.cost.is_some()) {
        let total = locale.format_amount(Money::from_minor(order.total_minor(), settings.currency));
        let label = printout::OrderTotal {
            currency: settings.currency,
        }
        .localize(locale);
        pages.cells(Face::FixedBold, ["", &label, "", "", "", &total]);
    }

    pages.into_pdf()
}

/// Returns a cost with two decimal places, or with four if it needs them.
fn cost_text(line: &PurchaseOrderLine) -> Option<String> {
    let text = line.cost?.to_string();
    Some(text.strip_suffix("00").unwrap_or(&text).to_owned())
}

/// Renders an order with one row for each item. Quantities and costs are for single units.
pub fn purchase_order_csv(order: &PurchaseOrder) -> Vec<u8> {
    let mut csv =
        "order,supplier_code,barcode,description,quantity,unit,cases,units_per_case,unit_cost\r\n"
            .to_owned();
    for line in order.ordered_lines() {
        let (cases, size) = line.cases().unzip();
        let unit = Some(line.unit.symbol()).filter(|it| !it.is_empty());
        let cells = [
            Some(order.number.clone()),
            line.supplier_code.clone(),
            line.barcode.clone(),
            Some(line.description.clone()),
            Some(format_milli(line.ordered_milli)),
            Some(unit.unwrap_or("each").to_owned()),
            cases.map(|it| it.to_string()),
            size.map(|it| it.to_string()),
            cost_text(line),
        ];
        csv += &cells.map(|cell| quote(&cell.unwrap_or_default())).join(",");
        csv += "\r\n";
    }
    csv.into_bytes()
}

/// Quotes a cell as in RFC 4180, and keeps a spreadsheet from taking it for a formula.
fn quote(cell: &str) -> String {
    let guard = if cell.starts_with(['=', '+', '-', '@']) {
        "'"
    } else {
        ""
    };
    if cell.contains([',', '"', '\r', '\n']) {
        return format!("\"{guard}{}\"", cell.replace('"', "\"\""));
    }
    format!("{guard}{cell}")
}
