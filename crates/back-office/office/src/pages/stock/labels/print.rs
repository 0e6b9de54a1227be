//! Prints a batch of labels or tags: the queue, a delivery, a product or one item.
//!
//! Printing changes no queue, so a jam loses nothing. The form carries a digest of the batch, so that only the labels
//! that someone has seen are marked as done.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Item, ItemId, Permission, RecordId, Reference, ShelfLabel};
use devices::Paper;
use devices::label::{self, Label, LabelSheet, RECEIPT_LABELS_MAX, ROLLS, SHEETS};
use devices::printer::LabelPrinter;
use maud::{Html, html};
use model::StockTask;

use super::{PATH, Prices, keep_shown, queue};
use crate::form::{self, field};
use crate::pages::stock::{may, read_ledger};
use crate::widgets::Tint;
use crate::{Cx, OfficeError, OfficeResult, PageReply, PageResult, SiteRecords, t};

/// The number of items in one file. A larger batch is printed in parts.
const PART_ITEMS: usize = 1000;
/// The most labels in one file.
const FILE_LABELS_MAX: usize = 10_000;
/// The number of items whose barcodes are read in one snapshot.
const PAGE_ITEMS: usize = 200;
const MEDIA_COOKIE: &str = "lanemesh-labels";
const MEDIA_COOKIE_SECONDS: u64 = 400 * 24 * 3600;

/// What the labels are printed on.
#[derive(Clone, Copy)]
enum Media {
    Sheet(LabelSheet),
    Receipt,
    /// A roll of labels in the store's ZPL printer, or in any other by way of a file.
    Roll {
        size: (u32, u32),
        is_file: bool,
    },
}

impl Media {
    /// Returns the store's choices with their keys and names. The sheets for its own paper come first.
    fn all(cx: &Cx) -> Vec<(String, String, Media)> {
        let settings = &cx.site.settings;
        let millimeters = |(width, height): (u32, u32)| {
            format!("{} × {} mm", (width + 5) / 10, (height + 5) / 10)
        };

        let mut sheets = SHEETS;
        sheets.sort_by_key(|it| it.paper != Paper::of(settings.country));
        let mut all = Vec::from_iter(sheets.map(|sheet| {
            let name = t!(
                cx,
                "labels-sheet",
                name = sheet.name,
                count = sheet.capacity(),
                size = millimeters(sheet.size)
            );
            (sheet.name.replace(' ', "-"), name, Media::Sheet(sheet))
        }));

        all.push((
            "receipt".to_owned(),
            t!(cx, "labels-receipt-printer"),
            Media::Receipt,
        ));
        for (key, message, is_file) in [
            ("zpl", "labels-roll", false),
            ("zpl-file", "labels-roll-file", true),
        ] {
            let sizes = ROLLS
                .into_iter()
                .filter(|_| is_file || !settings.label_printer.is_empty());
            all.extend(sizes.map(|size| {
                (
                    format!("{key}-{}", size.0),
                    t!(cx, message, size = millimeters(size)),
                    Media::Roll { size, is_file },
                )
            }));
        }
        all
    }
}

/// The items that the request selects, each with its label.
struct Batch<'a> {
    labels: Vec<(&'a Item, ShelfLabel)>,
    /// The delivered quantities in thousandths, if the batch is a delivery.
    delivered_milli: Option<BTreeMap<ItemId, i64>>,
}

impl<'a> Batch<'a> {
    fn requested(cx: &Cx, records: &'a SiteRecords) -> OfficeResult<Batch<'a>> {
        if cx.site.is_head_office {
            return Err(cx.invalid("stock-in-store"));
        }
        let prices = Prices::new(cx, records)?;

        let mut delivered_milli = None;
        let mut items: Vec<&Item> = if let Some(sheet) = cx.given("sheet") {
            let milli: &mut BTreeMap<ItemId, i64> = delivered_milli.insert(BTreeMap::new());
            read_ledger(cx, |store| {
                for line in store
                    .delivered_lines(&sheet)?
                    .iter()
                    .filter(|it| it.milli > 0)
                {
                    let sum = milli
                        .entry((store as &dyn Reference).current_id(&line.item))
                        .or_default();
                    *sum = sum.saturating_add(line.milli);
                }
                Ok(())
            })?;
            milli
                .keys()
                .filter_map(|id| records.items.get(id))
                .map(|it| &**it)
                .collect()
        } else if let Some(id) = cx.given("item") {
            let item = records
                .items
                .get(&ItemId(id))
                .ok_or(OfficeError::NotFound)?;
            let product = item.product().filter(|_| cx.has("product"));
            let is_selected =
                |it: &&Item| it.id == item.id || (product.is_some() && it.product() == product);
            records
                .items
                .values()
                .map(|it| &**it)
                .filter(is_selected)
                .collect()
        } else {
            let mut queue = queue(cx, &prices)?;
            keep_shown(cx, &mut queue);
            return Ok(Batch {
                labels: queue.into_iter().map(|it| (it.item, it.due)).collect(),
                delivered_milli,
            });
        };

        items.sort_by_key(|it| &it.description);
        Ok(Batch {
            labels: items.into_iter().filter_map(|it| prices.due(it)).collect(),
            delivered_milli,
        })
    }

    fn digest(&self) -> String {
        let mut hasher = blake3::Hasher::new();
        for (_, label) in &self.labels {
            serde_json::to_writer(&mut hasher, label).expect("a label always encodes");
        }
        hasher.finalize().to_string()
    }

    fn guaranteed_count(&self, records: &SiteRecords) -> usize {
        self.labels
            .iter()
            .filter(|(item, _)| records.settings.guarantees(item))
            .count()
    }
}

fn print_fields(cx: &Cx, batch: &Batch<'_>) -> Html {
    let is_delivery = batch.delivered_milli.is_some();
    // A tag shows no sale.
    let has_variants = batch
        .labels
        .iter()
        .all(|(item, label)| item.product().is_some() && label.sale.is_none());
    let kinds = cx.options(&[("shelf", "labels-shelf"), ("tag", "labels-tags")]);

    let mut amounts = cx.options(&[
        ("number", "labels-copies-number"),
        ("stock", "labels-copies-stock"),
    ]);
    amounts
        .extend(is_delivery.then(|| ("delivered".to_owned(), t!(cx, "labels-copies-delivered"))));

    let media = Media::all(cx)
        .into_iter()
        .map(|(key, name, _)| (key, name))
        .collect();
    let count = batch.labels.len();
    let parts = (0..count.div_ceil(PART_ITEMS)).map(|part| {
        let first = part * PART_ITEMS;
        (
            part.to_string(),
            format!(
                "{}–{}",
                cx.number(first + 1),
                cx.number(count.min(first + PART_ITEMS))
            ),
        )
    });

    html! {
        (field(cx, "kind", "labels-kind").choice(kinds).value(if is_delivery || has_variants { "tag" } else { "shelf" }))
        .pair {
            (field(cx, "amount", "labels-amount").select(amounts).value(if is_delivery { "delivered" } else { "number" }))
            (field(cx, "copies", "labels-copies").integer().value(1))
        }
        (field(cx, "media", "labels-media").select(media).value(cx.cookie(MEDIA_COOKIE).unwrap_or_default()))
        (field(cx, "start", "labels-start").integer().value(1).hint("labels-start-hint"))
        @if count > PART_ITEMS { (field(cx, "part", "labels-part").select(parts.collect())) }
        (form::buttons(cx, "labels-print", &cx.link(PATH)))
    }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let batch = Batch::requested(cx, &records)?;
    let guaranteed = batch.guaranteed_count(&records);
    let others = batch.labels.len() - guaranteed;
    let digest = form::hidden("batch", &batch.digest());

    let afterward = html! {
        .pad.stack {
            @if others > 0 {
                p { (t!(cx, "labels-done-hint")) }
                (form::post_here(cx, html! {
                    (digest)
                    .row { button.btn name="done" value="yes" { (t!(cx, "labels-done", count = others)) } }
                }))
            }
            @if guaranteed > 0 {
                p { (t!(cx, "labels-to-scan", count = guaranteed)) }
                .row { (cx.small_button(&cx.link("/stock/labels/scan"), "labels-scan")) }
            }
        }
    };
    let body = html! {
        @if batch.labels.is_empty() {
            (cx.notice(Tint::Info, "labels-nothing"))
        } @else {
            @if let [(item, label)] = &batch.labels[..] {
                p { b { (item.description) } " · " (cx.locale.format_price(label.shown_price())) }
            }
            .card.pad { (form::post_here(cx, html! { (digest) (print_fields(cx, &batch)) })) }
            @if may(cx, &records, Permission::CountStock) { (cx.card("labels-afterward", afterward)) }
        }
    };
    cx.page(t!(cx, "labels-for-items", count = batch.labels.len()), body)
}

/// Returns the chosen part of a batch with its barcodes, or `None` if the form has errors.
fn read_labels(
    cx: &Cx,
    records: &SiteRecords,
    batch: &Batch<'_>,
) -> OfficeResult<Option<Vec<Label>>> {
    let Some(number) = cx.read_integer("copies", 1, 1000) else {
        return Ok(None);
    };
    let part = cx.param("part").parse().unwrap_or(0);
    let selected = batch
        .labels
        .chunks(PART_ITEMS)
        .nth(part)
        .unwrap_or_default();

    let stock = cx.stock()?;
    let copies = |item: &Item| {
        let milli = match (cx.param("amount"), &batch.delivered_milli) {
            ("stock", _) => stock.of(&item.id).milli.unwrap_or(0),
            ("delivered", Some(delivered)) => delivered.get(&item.id).copied().unwrap_or(0),
            _ => return number as usize,
        };
        // Goods that are weighed or measured get one label.
        let pieces = if item.sold_by.is_measured() {
            milli.signum()
        } else {
            milli / 1000
        };
        pieces.max(0) as usize
    };

    // A tag stays on its item after a sale has ended, and proves nothing about a shelf.
    let is_tag = cx.param("kind") == "tag";
    let has_own_code = |item: &Item| !is_tag && records.settings.guarantees(item);
    let guaranteed = Vec::from_iter(
        selected
            .iter()
            .filter(|it| has_own_code(it.0))
            .map(|it| it.1.clone()),
    );
    if !guaranteed.is_empty() {
        cx.perform(StockTask::RegisterLabels(guaranteed))?;
    }

    let mut labels = Vec::new();
    let mut taken = BTreeSet::new();
    for page in selected.chunks(PAGE_ITEMS) {
        read_ledger(cx, |store| {
            for (item, due) in page {
                let barcode = if has_own_code(item) {
                    store.label_barcode(due, &mut taken)?
                } else {
                    store.item_barcode(item)
                };
                let variant = item.selling.variant.as_ref();
                labels.push(Label {
                    name: variant.map_or(&item.description, |it| &it.name).clone(),
                    options: variant.map(|it| it.label()).unwrap_or_default(),
                    number: item.id.number().to_owned(),
                    terms: if is_tag {
                        ShelfLabel::regular(item)
                    } else {
                        due.clone()
                    },
                    barcode,
                    copies: copies(item),
                });
            }
            Ok(())
        })?;
    }
    Ok(Some(labels))
}

fn send_to_label_printer(cx: &Cx, zpl: &str) -> OfficeResult<()> {
    let address = &cx.site.settings.label_printer;
    let printer = LabelPrinter::parse(address).ok_or_else(|| cx.invalid("labels-bad-printer"))?;

    printer.send(zpl.as_bytes()).map_err(|error| {
        tracing::warn!(%error, "failed to print labels");
        cx.invalid(t!(cx, "labels-printer-failed", address = address))
    })
}

/// Returns `None` if the form has errors.
fn print(cx: &Cx, labels: &[Label], media: Media) -> OfficeResult<Option<PageReply>> {
    let locale = cx.site.settings.locale();
    let count = labels
        .iter()
        .fold(0_usize, |sum, it| sum.saturating_add(it.copies));
    let max = if matches!(media, Media::Receipt) {
        RECEIPT_LABELS_MAX
    } else {
        FILE_LABELS_MAX
    };

    if !(1..=max).contains(&count) {
        cx.reject(
            "amount",
            t!(
                cx,
                "labels-bad-count",
                count = cx.number(count),
                max = cx.number(max)
            ),
        );
        return Ok(None);
    }
    if !matches!(media, Media::Sheet(_)) && !label::can_draw_text() {
        cx.reject("media", "labels-no-font");
        return Ok(None);
    }

    let sent = match media {
        Media::Sheet(sheet) => {
            let start = cx.read_integer("start", 1, sheet.capacity() as i64);
            let pdf =
                start.map(|start| label::render_sheets(labels, &sheet, start as usize - 1, locale));
            return Ok(pdf.map(|pdf| PageReply::download("labels.pdf", "application/pdf", pdf)));
        }
        Media::Roll {
            size,
            is_file: true,
        } => {
            let zpl = label::render_zpl(labels, size, locale).into_bytes();
            return Ok(Some(PageReply::download(
                "labels.zpl",
                "application/octet-stream",
                zpl,
            )));
        }
        Media::Roll {
            size,
            is_file: false,
        } => send_to_label_printer(cx, &label::render_zpl(labels, size, locale)),
        Media::Receipt => {
            let images = label::receipt_images(labels, locale);
            cx.send(api::request::PrintLabels { images }).map(drop)
        }
    };

    let sent = cx.attempt("media", sent)?;
    sent.map(|()| cx.done(&cx.own_url(), t!(cx, "labels-sent", count = count)))
        .transpose()
}

pub(super) fn submit(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let batch = Batch::requested(cx, &records)?;
    if cx.param("batch") != batch.digest() {
        cx.reject("", "labels-batch-changed");
        return page(cx);
    }

    if cx.has("done") {
        let count = batch.labels.len() - batch.guaranteed_count(&records);
        cx.perform(StockTask::MarkLabels(
            batch.labels.into_iter().map(|it| it.1).collect(),
        ))?;
        return cx.done(&cx.link(PATH), t!(cx, "labels-marked", count = count));
    }

    let chosen = Media::all(cx)
        .into_iter()
        .find(|it| it.0 == cx.param("media"));
    let (key, _, media) = chosen.ok_or(OfficeError::NotFound)?;
    if let Some(labels) = read_labels(cx, &records, &batch)?
        && let Some(reply) = print(cx, &labels, media)?
    {
        return Ok(cx.set_cookie(reply, MEDIA_COOKIE, &key, MEDIA_COOKIE_SECONDS));
    }
    page(cx)
}
