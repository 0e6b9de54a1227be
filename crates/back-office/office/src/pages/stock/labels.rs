//! The queue of labels, the labels that are waiting for a scan, and the settings for both.
//!
//! Nothing is ever added to the queue. It is the difference between the label on each shelf and the one that states
//! the item's price, so no kind of change can bypass it.

mod print;

use std::collections::BTreeMap;

use catalog::{Category, Gtin, Item, ItemId, Permission, Record, Reference, Settings, ShelfLabel};
use ledger::LabelPricer;
use maud::{Html, html};
use model::{BusinessDay, LocalTime, StockTask, StoreId, WaitingLabels};

use super::{may, read_ledger, section};
use crate::form::{self, field};
use crate::pages::items::{self, categories};
use crate::pages::scan;
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, SiteRecords, t};

const PATH: &str = "/stock/labels";
/// How far ahead labels can be printed.
const DAYS_AHEAD_MAX: u16 = 21;
/// The number of waiting labels that a store's page lists. All of them are in its queue.
const WAITING_SHOWN: usize = 10;

/// A store's waiting labels.
pub struct LabelsInStore {
    pub store: StoreId,
    pub name: String,
    pub waiting: WaitingLabels,
}

pub(super) fn routes() -> [PageRoute; 4] {
    [
        PageRoute::get(PATH, Permit::View, page),
        PageRoute::form(
            "/stock/labels/print",
            Permit::Stock,
            print::page,
            print::submit,
        ),
        PageRoute::form("/stock/labels/scan", Permit::Stock, scan_page, hang),
        PageRoute::form(
            "/stock/labels/settings",
            Permit::Settings,
            settings_page,
            save_settings,
        ),
    ]
}

/// The items and their labels on the day that the parameter `day` names, or now.
struct Prices<'a> {
    records: &'a SiteRecords,
    at: LocalTime,
    pricer: LabelPricer,
    /// The items that scheduled changes will have altered by then.
    scheduled: BTreeMap<&'a ItemId, &'a Item>,
}

impl<'a> Prices<'a> {
    fn new(cx: &Cx, records: &'a SiteRecords) -> OfficeResult<Prices<'a>> {
        let today = cx.site.today;
        let mut at = cx.site.now;
        if let Some(day) = cx
            .param("day")
            .parse::<BusinessDay>()
            .ok()
            .filter(|day| *day > today)
        {
            if day > today.after_days(DAYS_AHEAD_MAX) {
                return Err(cx.invalid(t!(cx, "labels-too-far", days = DAYS_AHEAD_MAX)));
            }
            at = day.start(12, at);
        }

        let mut scheduled = BTreeMap::new();
        let mut offers = Vec::new();
        let started = records
            .scheduled
            .iter()
            .filter(|it| it.starts_ms <= at.unix_ms);
        for record in started.flat_map(|it| &it.records) {
            match record {
                Record::Item(item) => _ = scheduled.insert(&item.id, item),
                Record::Promotion(offer) => offers.push(offer.clone()),
                _ => {}
            }
        }

        let mut promotions = records.promotions.clone();
        if !offers.is_empty() {
            let current = catalog::PromotionRecord::split(&promotions)
                .ok_or_else(|| OfficeError::unavailable("the promotions cannot be read"))?;
            let all = BTreeMap::from_iter(
                current
                    .into_iter()
                    .chain(offers)
                    .map(|it| (it.id.clone(), it)),
            );
            promotions = promotions::assemble(&Vec::from_iter(
                all.into_values().filter(|it| !it.is_removed()),
            ));
        }

        let pricer =
            LabelPricer::new(&promotions, &records.settings).map_err(OfficeError::unavailable)?;
        Ok(Prices {
            records,
            at,
            pricer,
            scheduled,
        })
    }

    /// Returns an item as it will be, with its label, unless it can have none.
    fn due(&self, item: &'a Item) -> Option<(&'a Item, ShelfLabel)> {
        let item = self.scheduled.get(&item.id).copied().unwrap_or(item);
        item.can_be_labeled()
            .then(|| (item, self.pricer.label(item, self.at)))
    }
}

/// An item whose shelf lacks the right label.
struct Queued<'a> {
    item: &'a Item,
    shelf: Option<ShelfLabel>,
    due: ShelfLabel,
}

impl Queued<'_> {
    fn reason(&self) -> (Tint, &'static str) {
        let Some(shelf) = &self.shelf else {
            return (Tint::Plain, "labels-none");
        };

        if self.due.sale.is_some() && self.due.sale != shelf.sale {
            (Tint::Info, "labels-sale")
        } else if self.due.price.hundredths() > shelf.price.hundredths() {
            (Tint::Warn, "labels-up")
        } else if self.due.sale != shelf.sale {
            (Tint::Plain, "labels-sale-ended")
        } else if self.due.price.hundredths() < shelf.price.hundredths() {
            (Tint::Good, "labels-down")
        } else {
            (Tint::Plain, "labels-details")
        }
    }
}

fn shelf_labels(cx: &Cx) -> OfficeResult<BTreeMap<ItemId, ShelfLabel>> {
    let mut all = BTreeMap::new();
    loop {
        let page = read_ledger(cx, |store| store.shelf_labels_after(all.keys().next_back()))?;
        if page.is_empty() {
            return Ok(all);
        }
        all.extend(page.into_iter().map(|it| (it.item.clone(), it)));
    }
}

/// Returns the queue in the category that the request names: first the changed labels, then the missing ones, each
/// in the order of the categories.
fn queue<'a>(cx: &Cx, prices: &Prices<'a>) -> OfficeResult<Vec<Queued<'a>>> {
    let category = cx.given("category").map(|it| Category::parse(&it));
    let mut shelves = shelf_labels(cx)?;

    let mut queue = Vec::new();
    for item in prices.records.items.values() {
        if category.as_ref().is_none_or(|it| it.contains(item))
            && let Some((item, due)) = prices.due(item)
        {
            let shelf = shelves.remove(&item.id);
            if shelf.as_ref() != Some(&due) {
                queue.push(Queued { item, shelf, due });
            }
        }
    }

    queue.sort_by_key(|it| {
        (
            it.shelf.is_none(),
            &it.item.department,
            &it.item.selling.subcategory,
            &it.item.description,
        )
    });
    Ok(queue)
}

/// Leaves out the part of the queue that the parameter `show` hides.
fn keep_shown(cx: &Cx, queue: &mut Vec<Queued<'_>>) {
    match cx.param("show") {
        "changed" => queue.retain(|it| it.shelf.is_some()),
        "missing" => queue.retain(|it| it.shelf.is_none()),
        _ => {}
    }
}

fn category_options(records: &SiteRecords) -> Vec<(String, String)> {
    let all = categories::counts(records).into_keys();
    let mut options =
        Vec::from_iter(all.map(|it| (it.to_string(), categories::full_name(records, &it))));
    options.sort_by(|one, other| one.1.cmp(&other.1));
    options
}

fn waiting_card(cx: &Cx, waiting: &WaitingLabels) -> Html {
    let mut table = DataTable::new(cx, "waiting", "labels-waiting")
        .when_empty("labels-none-waiting")
        .column("stock-item")
        .numeric("labels-charged")
        .numeric("labels-due");
    if cx.may(Permit::Reports) {
        table = table.numeric("labels-cost");
    }

    let shown = if cx.site.is_head_office || cx.has("csv") {
        usize::MAX
    } else {
        WAITING_SHOWN
    };
    for label in waiting.labels.iter().take(shown) {
        let mut cells = vec![
            DataCell::text(&label.description),
            DataCell::text(cx.price(label.charged)),
            DataCell::text(cx.price(label.due)),
        ];
        cells.extend(
            cx.may(Permit::Reports)
                .then(|| DataCell::money(cx, label.cost)),
        );
        table.row(cells);
    }

    let cost = html! {
        @if cx.may(Permit::Reports) {
            span { (t!(cx, "labels-total-cost", amount = cx.money(waiting.cost), days = WaitingLabels::COST_DAYS)) }
        }
    };
    cx.card_with_aside(
        t!(cx, "labels-waiting-count", count = waiting.count),
        cost,
        table,
    )
}

fn stores_card(cx: &Cx, stores: &[LabelsInStore]) -> Html {
    let mut table = DataTable::new(cx, "stores", "labels-waiting")
        .paged()
        .when_empty("labels-no-guarantee")
        .column("labels-store")
        .numeric("labels-waiting")
        .numeric("labels-cost")
        .optional_column("labels-reported");

    for LabelsInStore {
        store,
        name,
        waiting,
    } in cx.current_page(stores)
    {
        table.row([
            DataCell::text(name).link(&cx.here_in_store(*store)),
            DataCell::number(cx, waiting.count),
            DataCell::money(cx, waiting.cost),
            DataCell::time(cx, waiting.at_ms),
        ]);
    }
    cx.card_with_aside(
        "labels-waiting",
        html! { small { (t!(cx, "labels-cost-days", days = WaitingLabels::COST_DAYS)) } },
        table,
    )
}

fn queue_card(cx: &Cx, records: &SiteRecords) -> OfficeResult<Html> {
    let mut queue = queue(cx, &Prices::new(cx, records)?)?;
    let count = queue.len();
    let missing = queue.iter().filter(|it| it.shelf.is_none()).count();
    keep_shown(cx, &mut queue);

    let mut table = DataTable::new(cx, "labels", "labels-queue")
        .paged()
        .when_empty("labels-empty")
        .column("stock-item")
        .column("labels-reason")
        .optional_numeric("labels-on-shelf")
        .numeric("labels-due");
    for queued in cx.current_page(&queue) {
        let (tint, reason) = queued.reason();
        let mut name = DataCell::text(&queued.item.description).link(&cx.url(
            "/stock/labels/print",
            &[("item", &queued.item.id.0), ("day", cx.param("day"))],
        ));
        if records.settings.guarantees(queued.item) {
            name = name.note(&t!(cx, "labels-needs-scan"));
        }

        let shelf = queued.shelf.as_ref().map(|it| cx.price(it.shown_price()));
        table.row([
            name,
            DataCell::tag(tint, &t!(cx, reason)),
            DataCell::text(shelf.as_deref().unwrap_or("–")),
            DataCell::text(cx.price(queued.due.shown_price())),
        ]);
    }

    let mut options = cx.options(&[("", "stock-all-departments")]);
    options.extend(category_options(records));
    let filters = html! {
        (field(cx, "category", "items-department").select(options).value(cx.param("category")))
        (field(cx, "day", "labels-day").date(cx.given("day").unwrap_or_else(|| cx.site.today.to_string())))
    };
    let batch = ["category", "day", "show"].map(|name| (name, cx.param(name)));
    let tabs = [
        ("", "stock-all", count),
        ("changed", "labels-changed", count - missing),
        ("missing", "labels-none", missing),
    ];

    Ok(html! {
        .row.wrap {
            @if !queue.is_empty() {
                a.btn.go href=(cx.url("/stock/labels/print", &batch)) { (t!(cx, "labels-print-count", count = queue.len())) }
            }
            @if records.settings.has_guarantee() && may(cx, records, Permission::CountStock) {
                (cx.page_button("/stock/labels/scan", Icon::ScanBarcode, "labels-scan"))
            }
        }
        section.card {
            .toolbar {
                (form::filters(cx, &["show"], filters))
                .tabs { @for (key, label, count) in tabs { (cx.view_tab(("show", key), label, Some(count), cx.param("show") == key)) } }
            }
            (table)
        }
    })
}

fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut stores = cx.waiting_labels()?;
    stores.sort_by_key(|it| std::cmp::Reverse(it.waiting.count));

    let body = html! {
        @match &stores[..] {
            [only] if cx.is_one_store() => (waiting_card(cx, &only.waiting)),
            _ if cx.site.is_head_office && cx.may(Permit::Reports) => (stores_card(cx, &stores)),
            _ => {}
        }
        @if !cx.site.is_head_office { (queue_card(cx, &records)?) }
        @if cx.may(Permit::Settings) {
            .row { (cx.page_button("/stock/labels/settings", Icon::ShieldCheck, "labels-settings")) }
        }
    };
    section(cx, &records, body)
}

/// Renders the links to an item's labels, and says so if the registers charge less until its label is scanned.
pub(crate) fn item_actions(cx: &Cx, item: &Item) -> OfficeResult<Html> {
    if cx.site.is_head_office || !item.can_be_labeled() {
        return Ok(html! {});
    }

    let charged = read_ledger(
        cx,
        |store| Ok(store.charged_price_at(item, store.version())),
    )?;
    let print = |product| {
        cx.url(
            "/stock/labels/print",
            &[("item", &item.id.0), ("product", product)],
        )
    };
    Ok(html! {
        @if charged != item.exact_price() {
            (cx.notice(Tint::Warn, t!(cx, "labels-held", price = cx.locale.format_price(charged))))
        }
        .row.wrap {
            (cx.small_button(&print(""), "labels-print-one"))
            @if item.product().is_some() { (cx.small_button(&print("all"), "labels-print-product")) }
        }
    })
}

fn scan_page(cx: &Cx) -> PageResult {
    let body = html! {
        .stack.scan-page {
            (scan::posting_scanner(cx))
            @if let Some(error) = cx.error("code") { div role="alert" { (cx.notice(Tint::Warn, error)) } }
            (cx.hint("labels-scan-hint"))
            .row { (cx.small_button(&cx.link(PATH), "labels-queue")) }
        }
    };
    cx.page("labels-scan", body)
}

fn hang(cx: &Cx) -> PageResult {
    let text = catalog::unwrap_scan(cx.param("code"));
    let Some(code) = Gtin::parse(text).ok().filter(|it| it.is_in_store()) else {
        cx.reject("code", "labels-not-a-label");
        return scan_page(cx);
    };
    if cx
        .attempt("code", cx.perform(StockTask::HangLabel(code)))?
        .is_none()
    {
        return scan_page(cx);
    }

    let records = cx.records()?;
    let printed =
        read_ledger(cx, |store| store.printed_label(code))?.ok_or(OfficeError::NotFound)?;
    let (item, _) = items::look_up(cx, &records, text).ok_or(OfficeError::NotFound)?;
    let sale = printed
        .label
        .sale_price_on(&cx.site.now.business_day().to_string());
    let price = cx
        .locale
        .format_price(sale.map_or(printed.label.price, Into::into));

    let due = Prices::new(cx, &records)?.due(&item).map(|(_, due)| due);
    if due.is_some_and(|due| due != printed.label) {
        cx.reject(
            "code",
            t!(
                cx,
                "labels-hung-other",
                name = item.description,
                price = price
            ),
        );
        return scan_page(cx);
    }
    cx.done(
        &cx.link("/stock/labels/scan"),
        t!(cx, "labels-hung", name = item.description, price = price),
    )
}

fn settings_page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let settings = &records.settings;

    let mut options = category_options(&records);
    for category in settings.guaranteed_categories() {
        if options
            .iter()
            .all(|(key, _)| Category::parse(key) != *category)
        {
            options.push((
                category.to_string(),
                categories::full_name(&records, category),
            ));
        }
    }

    let fields = html! {
        @if cx.is_one_store() {
            (field(cx, "printer", "labels-printer").value(&settings.label_printer).hint("labels-printer-hint"))
        }
        h2 { (t!(cx, "labels-guarantee")) }
        p { (t!(cx, "labels-guarantee-hint")) }
        @for (number, (key, name)) in options.into_iter().enumerate() {
            @let is_on = settings.shelf_guarantee.get(&Category::parse(&key)) == Some(&true);
            (field(cx, &format!("category {key}"), name).id(format!("category-{number}")).checkbox(is_on))
        }
        (form::buttons(cx, "form-save", &cx.link(PATH)))
    };
    cx.form_page("labels-settings", fields)
}

/// Asks before prices fall to those on the labels that the store last recorded, or rise above them.
fn review_guarantee(cx: &Cx, records: &SiteRecords, new: &Settings) -> OfficeResult<()> {
    if cx.site.is_head_office || cx.is_confirmed() || cx.has(form::DECLINED) {
        return Ok(());
    }

    let shelves = shelf_labels(cx)?;
    let is_held = |settings: &Settings, item: &Item| {
        let label = shelves
            .get(&item.id)
            .and_then(|it| settings.binding_label(item, it));
        label.is_some_and(|it| it.price.hundredths() < item.exact_price().hundredths())
    };
    let held_only_by = |one: &Settings, other: &Settings| {
        let mut items = records
            .items
            .values()
            .filter(|it| is_held(one, it) && !is_held(other, it));
        Some((&items.next()?.description, items.count() + 1))
    };

    let lowered = held_only_by(new, &records.settings)
        .map(|(name, count)| i18n::admin::GuaranteeLowers { count, name }.note());
    let raised = held_only_by(&records.settings, new)
        .map(|(name, count)| i18n::admin::GuaranteeEnds { count, name }.note());
    let questions = Vec::from_iter(lowered.into_iter().chain(raised).map(admin::Question));
    if questions.is_empty() {
        Ok(())
    } else {
        Err(OfficeError::Question(questions))
    }
}

fn save_settings(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let mut settings = Settings::clone(&records.settings);

    let checked = cx
        .fields
        .iter()
        .filter_map(|(name, _)| name.strip_prefix("category "));
    settings.shelf_guarantee = checked.map(|it| (Category::parse(it), true)).collect();
    if cx.is_one_store() {
        let read = |cx: &Cx, name: &str| {
            cx.read(name, "labels-bad-printer", |it| {
                devices::printer::LabelPrinter::parse(it).map(|_| it.to_owned())
            })
        };
        settings.label_printer = cx.if_given("printer", read).unwrap_or_default();
    }

    review_guarantee(cx, &records, &settings)?;
    cx.save_record(
        Record::Settings(settings),
        &cx.link(PATH),
        "labels-settings-saved",
        settings_page,
    )
}
