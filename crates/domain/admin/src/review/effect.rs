//! Works out how many items, stores and dollars a change touches, and asks about it if that is large.
//!
//! Money is measured by pricing baskets before and after the change, with every promotion that is in effect.

use std::collections::BTreeMap;

use catalog::{Item, ItemId, Record};
use i18n::{Note, admin};
use itertools::Itertools;
use model::LocalTime;
use money::{Currency, Money, Quantity};
use promotions::{
    Basket, BasketLine, CompiledBook, Day, ExampleBasket, Instant, Pricing, Promotion,
    PromotionFile, Shopper, Validity,
};

use super::product_name;
use crate::{AdminState, Change};

/// The price of an item or of an example basket is pointed out if it moves by more than this.
const LARGE_CHANGE_PERCENT: i128 = 30;
/// A new item's price of this value or more may lack its decimal separator.
const HIGH_PRICE_USD: i64 = 1000;
/// Recent sales are pointed out if their total moves by this much.
const LARGE_SALES_PERCENT: i128 = 15;
/// A change to fewer items is small, however small the catalog is.
const MANY_ITEMS_MIN: usize = 10;
/// A change to this many items, or to one in [`CATALOG_SHARE`], is large.
const MANY_ITEMS: usize = 500;
const CATALOG_SHARE: usize = 4;
/// The number of recent sales that are priced again. With fewer than the minimum, single items stand in for them.
const BASKETS_MIN: usize = 20;
const BASKETS_MAX: usize = 200;
/// The number of new promotions that are tried on every item, and on an example basket.
const EXAMPLES_MAX: usize = 5;
const STACKING_EXAMPLES_MAX: usize = 50;
const DEPARTMENTS_NAMED_MAX: usize = 3;
const DAY_MS: u64 = 24 * 3_600_000;

/// An item before and after a change.
struct Edited<'a> {
    old: Item,
    new: &'a Item,
}

/// Reviews the size of a change. `offers` holds its new and changed promotions.
pub(super) fn review(change: &Change, offers: &PromotionFile, state: &dyn AdminState) -> Vec<Note> {
    let records = &change.records;
    let mut edited = BTreeMap::new();
    let mut prices = Vec::new();
    for record in records {
        if let Record::Item(new) = record {
            let old = state.item(&new.id);
            prices.extend(review_price(old.as_ref(), new));
            edited.extend(
                old.filter(|old| old != new)
                    .map(|old| (&new.id, Edited { old, new })),
            );
        }
    }

    let mut notes = review_reach(&edited, state);
    let repriced = edited
        .values()
        .filter(|it| it.old.price != it.new.price)
        .count();
    if repriced >= MANY_ITEMS_MIN || !offers.promotions.is_empty() {
        notes.extend(review_baskets(&edited, records, offers, state));
    }

    let start = super::scheduled::start_of(change, state);
    notes.extend(review_markdowns(&edited, start, state));

    // These come last, because a list of them may be cut off.
    notes.extend(prices);
    notes
}

fn moves_by(old: i64, new: i64, percent: i128) -> bool {
    (i128::from(new) - i128::from(old)).abs() * 100 > i128::from(old) * percent
}

fn review_price(old: Option<&Item>, item: &Item) -> Option<Note> {
    let new = item.price;
    match old.map(|old| old.price) {
        Some(old) if !old.is_zero() => {
            let question = admin::LargePriceChange {
                name: &item.description,
                old,
                new,
            };
            moves_by(old.minor(), new.minor(), LARGE_CHANGE_PERCENT).then(|| question.note())
        }
        _ => {
            let is_high = new.minor() >= new.currency().approx_minor_for_usd(HIGH_PRICE_USD);
            is_high.then(|| {
                admin::HighPrice {
                    name: product_name(item),
                    new,
                }
                .note()
            })
        }
    }
}

/// Asks about each kind of edit that affects checkout and reaches much of the catalog.
fn review_reach(edited: &BTreeMap<&ItemId, Edited<'_>>, state: &dyn AdminState) -> Vec<Note> {
    type Kind = (fn(&Item, &Item) -> bool, fn(usize, String) -> Note);
    let kinds: [Kind; 5] = [
        (
            |old, new| new.archived && !old.archived,
            |count, departments| admin::ManyOffSale { count, departments }.note(),
        ),
        (
            |old, new| new.price != old.price,
            |count, departments| admin::ManyPrices { count, departments }.note(),
        ),
        (
            |old, new| new.tax != old.tax,
            |count, departments| admin::ManyTaxes { count, departments }.note(),
        ),
        (
            |old, new| new.age_min < old.age_min,
            |count, departments| admin::ManyAgeChecks { count, departments }.note(),
        ),
        (
            |old, new| old.codes.iter().any(|it| !new.codes.contains(it)),
            |count, departments| admin::ManyCodes { count, departments }.note(),
        ),
    ];

    let mut notes = Vec::new();
    for (applies, question) in kinds {
        let items = edited
            .values()
            .filter(|it| applies(&it.old, it.new))
            .map(|it| &it.old)
            .collect_vec();
        if is_much_of_catalog(items.len(), state) {
            notes.push(question(items.len(), name_departments(&items, state)));
        }
    }

    let count = state.store_count();
    if !notes.is_empty() && count > 1 {
        notes.push(admin::ManyStores { count }.note());
    }
    notes
}

fn is_much_of_catalog(count: usize, state: &dyn AdminState) -> bool {
    if !(MANY_ITEMS_MIN..MANY_ITEMS).contains(&count) {
        return count >= MANY_ITEMS;
    }

    !state.has_more_items_than(count * CATALOG_SHARE)
}

/// Lists the departments with the most items, such as `Personal care 607, Meat 276`.
fn name_departments(items: &[&Item], state: &dyn AdminState) -> String {
    let mut counts = BTreeMap::<_, usize>::new();
    for item in items {
        *counts.entry(&item.department).or_default() += 1;
    }

    let more = (counts.len() > DEPARTMENTS_NAMED_MAX).then(|| "…".to_owned());
    let largest = counts
        .into_iter()
        .sorted_by_key(|(_, count)| std::cmp::Reverse(*count));
    let named = largest.take(DEPARTMENTS_NAMED_MAX).map(|(id, count)| {
        let name = state
            .department(id)
            .map_or_else(|| id.0.clone(), |it| it.name);
        format!("{name} {count}")
    });
    named.chain(more).join(", ")
}

/// The promotions that apply together at a register at one time.
struct Book {
    compiled: CompiledBook,
    at: Instant,
}

impl Book {
    /// Adds `offers` to the promotions of `file`. Returns `None` if they do not compile together, which validation
    /// reports.
    fn new(
        mut file: PromotionFile,
        offers: &[Promotion],
        at: Instant,
        currency: Currency,
    ) -> Option<Book> {
        for offer in offers {
            file.promotions.retain(|it| it.id != offer.id);
            file.promotions.push(Promotion {
                // Few customers have a coupon or a tier, so those conditions stay.
                coupon: offer.coupon.clone(),
                audience: offer.audience.clone(),
                place: Default::default(),
                ..offer.without_conditions()
            });
        }

        let compiled = CompiledBook::compile(&file, currency).ok()?;
        Some(Book { compiled, at })
    }

    /// Returns a basket's pricing, and its total in minor units.
    fn price(&self, basket: &Basket) -> (Pricing, i64) {
        let pricing = promotions::evaluate(&self.compiled, basket, &Shopper::default(), self.at);
        let total = regular_minor(basket) - pricing.total().minor();
        (pricing, total)
    }
}

fn regular_minor(basket: &Basket) -> i64 {
    basket.lines.iter().map(|line| line.extended.minor()).sum()
}

fn is_priced(item: &Item, currency: Currency) -> bool {
    !item.archived
        && !item.selling.gift_card
        && item.price.minor() > 0
        && item.price.currency() == currency
}

fn review_baskets(
    edited: &BTreeMap<&ItemId, Edited<'_>>,
    records: &[Record],
    offers: &PromotionFile,
    state: &dyn AdminState,
) -> Vec<Note> {
    let currency = state.settings().currency;
    let today = Day::local(state.now().into());
    let mut running = offers.promotions.clone();
    running.retain(|it| it.when.days().1.is_none_or(|last| last >= today));

    // Everything is compared on the first day on which one of the offers runs.
    let starts = running.iter().map(|it| it.when.days().0).min().flatten();
    let mut at = Instant::from(state.now());
    at.unix_ms += starts.map_or(0, |day| today.days_until(day).max(0).cast_unsigned()) * DAY_MS;
    let book =
        |file: &PromotionFile, offers: &[Promotion]| Book::new(file.clone(), offers, at, currency);

    // A register offers nothing from an unreadable file.
    let mut current = PromotionFile::parse(&state.promotions()).unwrap_or_default();
    let before = book(&current, &[]);

    let is_removed = |id: &str| {
        let mut all = records.iter();
        all.any(|it| matches!(it, Record::Promotion(one) if one.id == id && one.is_removed()))
    };
    current.promotions.retain(|old| {
        !is_removed(&old.id.0) && offers.promotions.iter().all(|new| new.id != old.id)
    });
    current
        .groups
        .retain(|old| offers.groups.iter().all(|new| new.id != old.id));
    current.groups.extend(offers.groups.iter().cloned());
    let Some((before, after)) = before.zip(book(&current, &running)) else {
        return Vec::new();
    };

    let mut catalog = Vec::new();
    if !running.is_empty() {
        state.any_item(&mut |item| {
            catalog.extend(is_priced(item, currency).then(|| item.clone()));
            false
        });
    }

    let mut notes = Vec::from_iter(review_sales(edited, &catalog, [&before, &after], state));
    if running.len() <= EXAMPLES_MAX {
        for offer in &running {
            let alone = PromotionFile {
                promotions: Vec::new(),
                ..current.clone()
            };
            let alone = book(&alone, &[offer.without_conditions()]);
            notes.extend(alone.and_then(|alone| review_discounts(offer, &catalog, &alone, state)));
        }
    }

    // A discount of a fixed amount is largest on the cheapest basket.
    let items = catalog
        .iter()
        .sorted_by_key(|it| it.price.minor())
        .collect_vec();
    let files = files_in_stores(&current, records, state);

    for offer in running.iter().take(STACKING_EXAMPLES_MAX) {
        let basket = ExampleBasket::new(offer, &items, currency).basket();
        let mut when = offer.when.clone();
        when.from = when.from.max(Some(today));

        let mut beside = running.clone();
        beside.retain(|it| it.when.may_overlap(&when));
        notes.extend(files.iter().find_map(|file| {
            review_stacking(
                offer,
                &basket,
                &book(&running_during(file, &when), &beside)?,
            )
        }));
    }
    notes
}

/// Returns the promotions of a file that can run at some time during `when`, as if they ran at all times.
fn running_during(file: &PromotionFile, when: &Validity) -> PromotionFile {
    let mut file = file.clone();
    file.promotions.retain(|it| it.when.may_overlap(when));
    for promotion in &mut file.promotions {
        promotion.when = Validity::default();
    }
    file
}

/// Asks about lowered prices that a running promotion lowers further.
fn review_markdowns(
    edited: &BTreeMap<&ItemId, Edited<'_>>,
    start: LocalTime,
    state: &dyn AdminState,
) -> Option<Note> {
    let currency = state.settings().currency;
    let mut lowered = edited
        .values()
        .filter(|it| it.new.price.minor() < it.old.price.minor() && is_priced(it.new, currency))
        .peekable();
    lowered.peek()?;

    let day = Some(Day::local(start.into()));
    let first_day = Validity {
        from: day,
        until: day,
        ..Validity::default()
    };

    let shared = PromotionFile::parse(&state.promotions()).unwrap_or_default();
    let files = files_in_stores(&shared, &[], state);
    let running = files.iter().map(|it| running_during(it, &first_day));
    let books = running
        .filter(|it| !it.promotions.is_empty())
        .filter_map(|it| Book::new(it, &[], start.into(), currency))
        .collect_vec();

    let mut discounted = lowered.filter_map(|Edited { new, .. }| {
        let basket = basket_of_one(new);
        books.iter().find_map(|book| {
            let (pricing, total) = book.price(&basket);
            (total < regular_minor(&basket)).then_some((new, pricing, total))
        })
    });

    let (item, pricing, total) = discounted.next()?;
    let question = admin::StillOnSale {
        count: 1 + discounted.count(),
        name: &item.description,
        price: item.price,
        paid: Money::from_minor(total, currency),
        offers: pricing.applied.iter().map(|it| &it.name).join(", "),
    };
    Some(question.note())
}

fn basket_of_one(item: &Item) -> Basket {
    let line = BasketLine::for_item(1, item, Quantity::from_milli(1000, item.sold_by));
    Basket::new(item.price.currency(), vec![line])
}

/// Asks if a promotion by itself takes much off much of the catalog, for the customers who qualify.
fn review_discounts(
    offer: &Promotion,
    catalog: &[Item],
    alone: &Book,
    state: &dyn AdminState,
) -> Option<Note> {
    let is_much_cheaper = |item: &&Item| {
        let basket = basket_of_one(item);
        moves_by(
            regular_minor(&basket),
            alone.price(&basket).1,
            LARGE_CHANGE_PERCENT,
        )
    };
    let items = catalog.iter().filter(is_much_cheaper).collect_vec();

    is_much_of_catalog(items.len(), state).then(|| {
        let question = admin::ManyDiscounts {
            name: &offer.name,
            count: items.len(),
            departments: name_departments(&items, state),
        };
        question.note()
    })
}

/// Returns the `shared` promotions, followed by each different set that some stores have with their narrower ones.
fn files_in_stores(
    shared: &PromotionFile,
    records: &[Record],
    state: &dyn AdminState,
) -> Vec<PromotionFile> {
    let offers = records.iter().filter_map(|record| match record {
        Record::Promotion(one) => Some(one),
        _ => None,
    });

    let mut files = vec![shared.clone()];
    for set in state.narrower_promotions(&offers.collect_vec()) {
        // A register offers nothing from an unreadable file.
        let mut own = PromotionFile::parse(&promotions::assemble(&set)).unwrap_or_default();
        own.promotions
            .retain(|it| shared.promotions.iter().all(|other| other.id != it.id));

        let mut both = shared.clone();
        both.promotions.append(&mut own.promotions);
        files.push(both);
    }
    files
}

/// Asks if recent sales would have come to a very different total. Without any, one of each item stands in.
fn review_sales(
    edited: &BTreeMap<&ItemId, Edited<'_>>,
    catalog: &[Item],
    [before, after]: [&Book; 2],
    state: &dyn AdminState,
) -> Option<Note> {
    let currency = state.settings().currency;
    let mut sales = state.recent_sales(BASKETS_MAX);
    let is_real = sales.len() >= BASKETS_MIN;
    if !is_real {
        let sample = catalog
            .iter()
            .step_by(catalog.len().div_ceil(BASKETS_MAX).max(1));
        sales = sample
            .map(|item| vec![(item.id.clone(), Quantity::from_milli(1000, item.sold_by))])
            .collect();
    }

    let mut totals = [0, 0];
    for sale in &sales {
        let mut lines = [Vec::new(), Vec::new()];
        for ((id, quantity), number) in sale.iter().zip(1..) {
            let Some(old) = state
                .item(id)
                .filter(|it| is_priced(it, currency) && it.sold_by == quantity.unit())
            else {
                continue;
            };

            // Taking an item off sale, or changing its unit, is not a change of price.
            let new = edited
                .get(id)
                .map(|it| it.new)
                .filter(|it| is_priced(it, currency) && it.sold_by == old.sold_by);
            lines[0].push(BasketLine::for_item(number, &old, *quantity));
            lines[1].push(BasketLine::for_item(number, new.unwrap_or(&old), *quantity));
        }

        for (total, book, lines) in itertools::izip!(&mut totals, [before, after], lines) {
            *total = book
                .price(&Basket::new(currency, lines))
                .1
                .saturating_add(*total);
        }
    }

    // Making a promotion less generous only returns to the regular prices.
    let count = sales.len();
    let is_relevant = count >= MANY_ITEMS_MIN && (totals[1] < totals[0] || !edited.is_empty());
    if !is_relevant || !moves_by(totals[0], totals[1], LARGE_SALES_PERCENT) {
        return None;
    }

    let [old, new] = totals.map(|minor| Money::from_minor(minor, currency));
    Some(if is_real {
        admin::RecentSales { count, old, new }.note()
    } else {
        admin::SampleItems { count, old, new }.note()
    })
}

/// Asks if a promotion combines with others into a large discount on a basket that just earns it.
fn review_stacking(offer: &Promotion, basket: &Basket, book: &Book) -> Option<Note> {
    let regular = regular_minor(basket);
    let (pricing, total) = book.price(basket);
    let (own, others): (Vec<_>, Vec<_>) = pricing
        .applied
        .iter()
        .partition(|it| it.promotion == offer.id);
    if own.is_empty() || others.is_empty() || !moves_by(regular, total, LARGE_CHANGE_PERCENT) {
        return None;
    }

    let [old, new] = [regular, total].map(|minor| Money::from_minor(minor, basket.currency));
    let others = others.iter().map(|it| &it.name).join(", ");
    Some(
        admin::Stacks {
            name: &offer.name,
            others,
            old,
            new,
        }
        .note(),
    )
}
