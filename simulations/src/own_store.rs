//! A real store's settings, catalog, promotions and opening hours, read from the files that it imports or from
//! a lane's data directory.
//!
//! They are applied on top of the simulator's own reference data, which still provides the staff, the customers,
//! a gift card, a coupon and the items that scripted customers buy. Anything that the simulator has to leave
//! out is listed in [`OwnStore::notes`].
//!
//! A simulation runs on one thread, so the store that it uses is thread-local, like its trace.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use catalog::{
    Import, ImportKind, Item, Record, Reference as _, SellingOptions, Settings, TaxCategory,
    TenderKind, merge_settings,
};
use itertools::Itertools;
use jiff::civil::Date;
use ledger::StoreView;
use money::Unit;
use promotions::PromotionFile;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use storage::OfflineState;

use crate::fixtures::LimitedOffer;
use crate::random::SimRng;
use crate::scenario::parse_minute_of_day;

/// The file that identifies a lane's data directory.
const STATE_FILE: &str = "store.db";
const ITEMS_PER_READ: usize = 10_000;
/// The files of a store, in dependency order.
const FILE_NAMES: [&str; 6] = [
    "settings.toml",
    "taxes.csv",
    "departments.csv",
    "items.csv",
    "promotions.toml",
    "hours.toml",
];
/// Settings that simulated cashiers or the checks cannot work with, as JSON pointers.
const UNSUPPORTED_SETTINGS: [&str; 10] = [
    "/cash_rounding_minor",
    "/conflicts",
    "/drawer_per_cashier",
    "/language",
    "/lock_after_minutes",
    "/self_checkout_lanes",
    "/standalone_terminal",
    "/tenders/cash",
    "/tenders/voucher/except",
    "/tenders/voucher/only",
];
/// The share of scans that are of an item that a promotion names.
const PROMOTED_PERMILLE: u64 = 300;
const MINUTES_PER_DAY: u64 = 24 * 60;

thread_local! {
    static CURRENT: RefCell<Option<Arc<OwnStore>>> = const { RefCell::new(None) };
}

/// Returns the store of this thread's simulation, or `None` if it uses only the built-in one.
pub fn current() -> Option<Arc<OwnStore>> {
    CURRENT.with_borrow(Clone::clone)
}

pub fn set_current(store: Option<Arc<OwnStore>>) {
    CURRENT.set(store);
}

#[derive(Debug, Default)]
pub struct OwnStore {
    pub settings: Settings,
    /// The taxes, departments and items.
    pub records: Vec<Record>,
    pub taxes: BTreeMap<String, TaxCategory>,
    pub items: BTreeMap<String, Item>,
    pub promotions: Option<String>,
    pub limited_offers: &'static [LimitedOffer],
    /// The opening time in minutes since midnight, and the number of minutes until the store closes.
    pub hours: Option<(u64, u64)>,
    /// The true time at which the simulation starts.
    pub start_unix_ms: u64,
    pub notes: Vec<String>,
    date: Option<Date>,
    /// The ids of the items that customers buy, in order.
    on_sale: Vec<String>,
    /// The items that each promotion names, as far as customers buy them.
    promoted: Vec<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct HoursFile {
    opens: String,
    closes: String,
    date: Option<String>,
}

impl OwnStore {
    /// Reads data directories, folders and single files. Later ones override earlier ones.
    pub fn load(paths: &[PathBuf]) -> Result<OwnStore> {
        let mut store = OwnStore::default();
        for path in paths {
            if path.join(STATE_FILE).exists() {
                let state = OfflineState::open(path)?;
                store
                    .read_state(&StoreView::new(state.tables()))
                    .with_context(|| path.display().to_string())?;
                continue;
            }

            let mut files = vec![path.clone()];
            if path.is_dir() {
                files = FILE_NAMES.map(|name| path.join(name)).into();
                files.retain(|file| file.exists());
                let names = FILE_NAMES.join(", ");
                ensure!(
                    !files.is_empty(),
                    "{} is not a lane's data directory, and contains none of {names}",
                    path.display()
                );
            }
            for file in files {
                store
                    .read(&file)
                    .with_context(|| file.display().to_string())?;
            }
        }
        store.choose_items()?;
        let opens = store.hours.map_or(9 * 60, |(opens, _)| opens);
        let date = store.date.unwrap_or(jiff::civil::date(2026, 11, 27));
        let start = date.at((opens / 60) as i8, (opens % 60) as i8, 0, 0);
        let start = start.in_tz(&store.settings.time_zone)?.timestamp();
        store.start_unix_ms =
            u64::try_from(start.as_millisecond()).context("the date is before 1970")?;
        Ok(store)
    }

    /// Reads the reference data that a lane has applied.
    fn read_state(&mut self, view: &StoreView<'_>) -> Result<()> {
        self.settings = Settings::default();
        self.read_settings(serde_json::to_value(&*view.settings())?)?;

        for tax in view.taxes()? {
            self.taxes.insert(tax.id.to_string(), tax);
        }
        self.records
            .extend(view.departments()?.into_iter().map(Record::Department));

        let mut page = view.items_after(None, ITEMS_PER_READ)?;
        while let Some(last) = page.last() {
            let next = view.items_after(Some(&last.id), ITEMS_PER_READ)?;
            self.items
                .extend(page.into_iter().map(|item| (item.id.to_string(), item)));
            page = next;
        }

        if let Some(text) = view.promotions_at(view.version())? {
            let table: toml::Table = text.parse()?;
            self.read_promotions(text, &table)?;
        }
        Ok(view.check_read_errors()?)
    }

    /// Reads one file, whose kind follows from its content.
    fn read(&mut self, file: &Path) -> Result<()> {
        if file.extension().is_some_and(|extension| extension == "csv") {
            return self.read_csv(&fs::read(file)?);
        }
        let text = fs::read_to_string(file)?;
        let table: toml::Table = text.parse()?;
        if table.contains_key("schema") || table.contains_key("promotion") {
            self.read_promotions(text, &table)
        } else if table.contains_key("opens") || table.contains_key("closes") {
            self.read_hours(toml::from_str(&text)?)
        } else {
            self.read_settings(json!(table))
        }
    }

    fn read_settings(&mut self, mut named: Value) -> Result<()> {
        let defaults = json!(Settings::default());
        for pointer in UNSUPPORTED_SETTINGS {
            let (parent, key) = pointer.rsplit_once('/').unwrap_or_default();
            let parent = named.pointer_mut(parent).and_then(Value::as_object_mut);
            let removed = parent.and_then(|parent| parent.remove(key));
            if removed.is_some() && removed.as_ref() != defaults.pointer(pointer) {
                let name = pointer[1..].replace('/', ".");
                self.notes
                    .push(format!("the setting {name} is not simulated"));
            }
        }
        let mut named: Map<String, Value> = serde_json::from_value(named)?;
        // The logo may be the name of a file, and no check looks at it.
        named.remove("receipt_logo");
        let (write, _) = merge_settings(&self.settings, &toml::to_string(&named)?)
            .map_err(|error| anyhow!(error))?;
        if let Some(Record::Settings(merged)) =
            write.apply(Some(&Record::Settings(self.settings.clone())))
        {
            self.settings = merged;
        }
        Record::Settings(self.settings.clone())
            .validate()
            .map_err(|error| anyhow!("{error}"))?;
        ensure!(
            self.settings.currency.minor_digits() == 2,
            "the simulator supports only currencies with two decimals"
        );
        ensure!(
            !self.settings.disabled_tenders.contains(&TenderKind::Cash),
            "simulated customers fall back on cash; remove it from disabled_tenders"
        );
        Ok(())
    }

    fn read_csv(&mut self, bytes: &[u8]) -> Result<()> {
        let no_pins = Box::new(|_: &str| String::new());
        let import = Import::new(bytes, None, self.settings.currency, no_pins);
        match import.kind() {
            // An invalid header is reported like an invalid row.
            None | Some(ImportKind::Items | ImportKind::Taxes | ImportKind::Departments) => {}
            Some(kind) => bail!("the simulator reads items, taxes and departments, but not {kind}"),
        }
        for record in import.with_taxes(self.taxes.values().cloned().collect()) {
            match record.map_err(|problem| anyhow!("{problem}"))? {
                Record::Item(item) => drop(self.items.insert(item.id.to_string(), item)),
                Record::Tax(tax) => drop(self.taxes.insert(tax.id.to_string(), tax)),
                department @ Record::Department(_) => self.records.push(department),
                // The checks assume that the shelves start without stock.
                _ => {}
            }
        }
        Ok(())
    }

    fn read_promotions(&mut self, text: String, table: &toml::Table) -> Result<()> {
        let file =
            PromotionFile::parse(&text).map_err(|problems| anyhow!(problems.iter().join("; ")))?;
        let mut offers = Vec::new();
        for promotion in file.promotions {
            // The accounts name offers by static strings. A process loads only a few stores.
            let id = &*promotion.id.0.leak();
            let limits = promotion.limits;
            if limits.day.or(limits.customer_day).is_some() {
                self.notes.push(format!(
                    "the daily limit of {id} is checked as if the run were one business day"
                ));
            }
            for (limits, is_store_wide) in [
                ([limits.store, limits.day], true),
                ([limits.customer, limits.customer_day], false),
            ] {
                let times = limits.into_iter().flatten().min();
                offers.extend(
                    times.map(|times| LimitedOffer::of_own_store(id, times, is_store_wide)),
                );
            }
        }
        self.limited_offers = offers.leak();
        let promotions = table.get("promotion").and_then(toml::Value::as_array);
        self.promoted = promotions.into_iter().flatten().map(strings_in).collect();
        self.promotions = Some(text);
        Ok(())
    }

    fn read_hours(&mut self, file: HoursFile) -> Result<()> {
        let minute = |text: &str| {
            parse_minute_of_day(text)
                .with_context(|| format!("'{text}' is not a time of day such as 9:30"))
        };
        let opens = minute(&file.opens)?;
        let closes = minute(&file.closes)?;
        let minutes = (closes + MINUTES_PER_DAY - opens - 1) % MINUTES_PER_DAY + 1;
        self.hours = Some((opens, minutes));
        self.date = file.date.map(|date| date.parse()).transpose()?;
        Ok(())
    }

    /// Selects the items that a cashier can sell and take back without being asked anything but an age.
    fn choose_items(&mut self) -> Result<()> {
        self.records
            .extend(self.taxes.values().cloned().map(Record::Tax));
        self.records
            .extend(self.items.values().cloned().map(Record::Item));
        for (id, item) in &self.items {
            let plain = SellingOptions {
                floor: item.selling.floor,
                attributes: item.selling.attributes.clone(),
                min_stock_milli: item.selling.min_stock_milli,
                variant: item.selling.variant.clone(),
                ..SellingOptions::default()
            };
            if item.selling == plain && !item.archived && item.price_excess == 0 {
                self.on_sale.push(id.clone());
            }
        }
        let all = self.items.len();
        let sold = self.on_sale.len();
        ensure!(
            sold > 0 || all == 0,
            "simulated cashiers can sell none of the {all} items"
        );
        if sold < all {
            self.notes.push(format!(
                "customers buy {sold} of the {all} items; the others are archived or need special handling"
            ));
        }
        self.promoted.retain_mut(|ids| {
            ids.retain(|id| self.on_sale.binary_search(id).is_ok());
            !ids.is_empty()
        });
        Ok(())
    }

    /// Picks an item and a quantity to scan. Returns `None` if the store has no catalog of its own.
    pub fn pick_scan(
        &self,
        rng: &mut SimRng,
        pieces: Option<u32>,
    ) -> Option<(String, Option<String>)> {
        let mut ids = Some(&self.on_sale).filter(|ids| !ids.is_empty())?;
        if !self.promoted.is_empty() && rng.chance_permille(PROMOTED_PERMILLE) {
            ids = rng.pick(&self.promoted);
        }
        let id = rng.pick(ids);
        let quantity = if self.items[id].sold_by == Unit::Each {
            let several = rng.chance_permille(150).then(|| rng.between(2, 6) as u32);
            pieces.or(several).map(|pieces| pieces.to_string())
        } else {
            Some(model::format_milli(10 * rng.between(5, 250) as i64))
        };
        Some((id.clone(), quantity))
    }
}

fn strings_in(value: &toml::Value) -> Vec<String> {
    match value {
        toml::Value::String(text) => vec![text.clone()],
        toml::Value::Array(list) => list.iter().flat_map(strings_in).collect(),
        toml::Value::Table(table) => table.values().flat_map(strings_in).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use testkit::journals::TestStore;

    use super::*;
    use crate::{fixtures, scenario};

    #[test]
    fn reads_the_settings_catalog_and_promotions_of_a_lane() {
        let scenario = scenario::built_in("doorbusters");
        let mut lane = TestStore::with_lanes("a");
        lane.change_records(
            fixtures::initial_records(&scenario)
                .into_iter()
                .filter(|record| !matches!(record, Record::Customer(_) | Record::Employee(_)))
                .collect(),
        );

        let mut store = OwnStore::default();
        store.read_state(&lane.view()).unwrap();

        assert_eq!(store.settings.points, lane.view().settings().points);
        assert!(store.items.contains_key("TOWELS") && store.taxes.contains_key("standard"));
        assert_eq!(store.limited_offers.len(), fixtures::LIMITED_OFFERS.len());
    }
}
