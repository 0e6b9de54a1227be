//! Promotions: the running, scheduled and ended ones, with their cost and uptake.

mod draft;
mod editor;
mod estimate;
mod example;
mod fields;
mod wording;

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::{Item, PromotionRecord, fold_text};
use maud::html;
use money::{Currency, Money};
use parking_lot::Mutex;
use promotions::{
    BenefitKind, CompiledBook, Day, Instant, Promotion, PromotionFile, PromotionFileProblem,
};

use crate::pages::reports::period::DaySpan;
use crate::table::{DataCell, DataTable};
use crate::{Cx, Icon, OfficeResult, PageResult, PageRoute, Permit, SiteRecords, form, t};
pub(crate) use draft::read_percent;
pub(crate) use editor::create;

pub(crate) fn routes() -> Vec<PageRoute> {
    use Permit::{Promotions, Reports};

    vec![
        PageRoute::get("/promotions", Reports, list),
        PageRoute::get("/promotions/new", Promotions, editor::edit),
        PageRoute::form("/promotions/edit", Promotions, editor::edit, editor::save),
        PageRoute::post("/promotions/items", Promotions, editor::refresh),
        PageRoute::post("/promotions/end", Promotions, editor::end),
        PageRoute::post("/promotions/delete", Promotions, editor::delete),
        PageRoute::form(
            "/promotions/file",
            Promotions,
            editor::whole_file,
            editor::whole_file,
        ),
    ]
}

fn compile(text: &str, currency: Currency) -> Result<PromotionFile, Vec<PromotionFileProblem>> {
    let file = PromotionFile::parse(text)?;
    CompiledBook::compile(&file, currency).map(|_| file)
}

/// A parsed promotion file.
struct Offers {
    text: String,
    file: PromotionFile,
    records: Vec<PromotionRecord>,
    /// The positions of the offers that every customer gets, by the kind and name of what they select.
    shelf: BTreeMap<(&'static str, String), Vec<usize>>,
}

/// Returns the items that a promotion selects, if it is open to everyone and simply lists them.
fn shelf_selector(promotion: &Promotion) -> Option<&promotions::Selector> {
    let (BenefitKind::Unit { selector, .. }
    | BenefitKind::NFor { selector, .. }
    | BenefitKind::OfEvery { selector, .. }
    | BenefitKind::Different { selector, .. }) = &promotion.benefits.first()?.kind
    else {
        return None;
    };
    let is_open = promotion.audience == promotions::Audience::default()
        && promotion.place == promotions::LocationFilter::default()
        && promotion.needs.is_empty()
        && promotion.limits.stamp_card.is_none()
        && promotion.coupon.is_none()
        && promotion.tender.is_none();
    let is_plain = !selector.all
        && selector.except.is_none()
        && selector.attributes.is_empty()
        && selector.price_from.is_none()
        && selector.price_to.is_none();
    (is_open && is_plain).then_some(selector)
}

fn parsed(records: &SiteRecords) -> Arc<Offers> {
    static LAST: Mutex<Option<Arc<Offers>>> = Mutex::new(None);
    let mut last = LAST.lock();
    if let Some(offers) = last.as_ref().filter(|it| it.text == records.promotions) {
        return offers.clone();
    }

    // Like a register, treat an unreadable file as having no promotions.
    let file = PromotionFile::parse(&records.promotions).unwrap_or_default();
    let mut shelf: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (position, promotion) in file.promotions.iter().enumerate() {
        let Some(selector) = shelf_selector(promotion) else {
            continue;
        };
        let items = selector.items.iter().map(|it| ("item", it.0.clone()));
        let departments = selector
            .departments
            .iter()
            .map(|it| ("department", it.0.clone()));
        let brands = selector
            .brands
            .iter()
            .map(|it| ("brand", it.to_lowercase()));
        let products = selector.products.iter().map(|it| ("product", it.clone()));
        for key in itertools::chain!(items, products, departments, brands) {
            shelf.entry(key).or_default().push(position);
        }
    }

    last.insert(Arc::new(Offers {
        text: records.promotions.clone(),
        file,
        records: PromotionRecord::split(&records.promotions).unwrap_or_default(),
        shelf,
    }))
    .clone()
}

/// Finds the offer that belongs on an item's shelf label right now.
pub(crate) struct RunningOffers {
    offers: Arc<Offers>,
    now: Instant,
}

impl RunningOffers {
    pub fn new(cx: &Cx, records: &SiteRecords) -> RunningOffers {
        RunningOffers {
            offers: parsed(records),
            now: cx.site.now.into(),
        }
    }

    /// Describes the item's most specific offer, such as "3 for $6.00".
    pub fn label(&self, cx: &Cx, item: &Item) -> Option<String> {
        let brand = item.brand.as_deref().unwrap_or_default().to_lowercase();
        let product = item.product().map(|it| it.0.clone()).unwrap_or_default();
        let keys = [
            ("item", item.id.0.clone()),
            ("product", product),
            ("brand", brand),
            ("department", item.department.0.clone()),
        ];
        let positions = keys
            .iter()
            .filter_map(|key| self.offers.shelf.get(key))
            .flatten();
        let offer = positions
            .map(|at| &self.offers.file.promotions[*at])
            .find(|it| it.when.includes(self.now))?;
        Some(wording::deal(cx, &offer.benefits.first()?.kind).unwrap_or_else(|| offer.name.clone()))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Running,
    Scheduled,
    Ended,
}

const PHASES: [(Phase, &str); 3] = [
    (Phase::Running, "promotions-running"),
    (Phase::Scheduled, "promotions-scheduled"),
    (Phase::Ended, "promotions-ended"),
];

impl Phase {
    fn of(cx: &Cx, promotion: &Promotion) -> Phase {
        let today = Day::local(cx.site.now.into());
        match promotion.when.days() {
            (_, Some(last)) if last < today => Phase::Ended,
            (Some(first), _) if first > today => Phase::Scheduled,
            _ => Phase::Running,
        }
    }

    fn key(self) -> &'static str {
        match self {
            Phase::Running => "",
            Phase::Scheduled => "scheduled",
            Phase::Ended => "ended",
        }
    }
}

fn dates(cx: &Cx, promotion: &Promotion) -> String {
    let date = |day: Day| cx.locale.format_date(day.to_date());
    match promotion.when.days() {
        (Some(first), Some(last)) => format!("{} – {}", date(first), date(last)),
        (Some(first), None) => t!(cx, "promotions-since", date = date(first)),
        (None, Some(last)) => t!(cx, "promotions-through", date = date(last)),
        (None, None) => t!(cx, "promotions-ongoing"),
    }
}

fn table<'a>(
    cx: &'a Cx,
    mut shown: Vec<&Promotion>,
    period: DaySpan,
) -> OfficeResult<DataTable<'a>> {
    let filter = &period.filter(cx).in_currency(cx.currency());
    let (used, total) = cx.report(|db| {
        Ok((
            reports::promotions(db, filter)?,
            reports::sales_total(db, filter, cx.currency())?,
        ))
    })?;

    shown.sort_by_cached_key(|it| it.name.to_lowercase());

    let mut table = DataTable::new(cx, "promotions", "nav-promotions")
        .column("promotions-promotion")
        .optional_column("promotions-dates")
        .numeric("promotions-receipts")
        .optional_numeric("promotions-uptake")
        .optional_numeric("promotions-sales")
        .numeric("promotions-cost")
        .when_empty("promotions-none")
        .paged();

    let zero = Money::zero(cx.currency());
    for promotion in cx.current_page(shown) {
        let id = &promotion.id.0;
        let is_unique = id.starts_with(catalog::PromotionRecord::GENERATED_ID_PREFIX);
        let (receipts, sales, cost) = used
            .iter()
            .find(|it| it.id == *id && (is_unique || it.name == promotion.name))
            .map_or((0, zero, zero), |it| (it.receipts, it.net, it.discount));

        let mut name = DataCell::text(&promotion.name);
        let mut count = DataCell::number(cx, receipts);
        if cx.may(Permit::Promotions) {
            name = name.link(&cx.link_to("/promotions/edit", id));
        }
        if cx.may(Permit::Customers) && receipts > 0 {
            count = count.link(&period.url(cx, "/receipts", &[("promotion", id)]));
        }

        table.row([
            name,
            DataCell::text(dates(cx, promotion)),
            count,
            DataCell::percent(cx, receipts.cast_signed(), total.receipts.cast_signed()),
            DataCell::money(cx, sales),
            DataCell::money(cx, cost),
        ]);
    }
    Ok(table)
}

fn list(cx: &Cx) -> PageResult {
    let offers = parsed(&*cx.records()?);
    let words = fold_text(cx.param("q"));
    let all = &offers.file.promotions;
    let in_phase = |phase| all.iter().filter(move |it| Phase::of(cx, it) == phase);

    let current = PHASES
        .iter()
        .find(|it| it.0.key() == cx.param("tab"))
        .map_or(Phase::Running, |it| it.0);
    let shown = in_phase(current).filter(|it| fold_text(&it.name).contains(&words));
    let days = if current == Phase::Ended { 365 } else { 30 };
    let period = DaySpan::ending(cx.site.today, days);

    let actions = html! {
        @if cx.may(Permit::Promotions) {
            (cx.page_button("/promotions/file", Icon::Code, "promotions-file"))
            (cx.main_button("/promotions/new", Icon::Plus, "promotions-new"))
        }
    };

    let body = html! {
        (cx.missing_notices(period.first, period.last)?)
        .card {
            .toolbar {
                (form::search(cx, "promotions-search", &["tab"]))
                .tabs {
                    @for (phase, label) in PHASES {
                        (cx.view_tab(("tab", phase.key()), label, Some(in_phase(phase).count()), phase == current))
                    }
                }
                small { (t!(cx, "promotions-period", days = days)) }
            }
            #results { (table(cx, shown.collect(), period)?) }
        }
        (cx.local_promotions()?)
    };
    cx.page_with_actions("nav-promotions", actions, body)
}

/// Returns the name of a promotion that has not been removed.
pub(crate) fn name_of(records: &SiteRecords, id: &str) -> Option<String> {
    let offers = parsed(records);
    offers
        .records
        .iter()
        .find(|it| it.id == id)
        .map(PromotionRecord::name)
}

/// States a promotion in a sentence. One that the form cannot express is shown as it was written.
pub(crate) fn sentence(cx: &Cx, records: &SiteRecords, record: &PromotionRecord) -> String {
    let in_words = || {
        let mut keys = record.keys()?;
        let draft = draft::Draft::open(keys.clone())?;

        // The stacking group is another record.
        keys.remove("group");
        let file = PromotionFile::parse(&format!(
            "schema = 1\npromotion = [{}]",
            toml::Value::Table(keys)
        ))
        .ok()?;
        Some(wording::sentence(
            cx,
            records,
            file.promotions.first()?,
            &draft,
        ))
    };
    in_words().unwrap_or_else(|| record.text.clone())
}
