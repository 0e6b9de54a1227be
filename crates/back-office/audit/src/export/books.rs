//! Reads the books for the accounting formats, from a lane's data directory or from head office.

use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use catalog::Settings;
use hq::StoreLiabilities;
use ledger::{StoreBooks, StoreId, StoreView};
use model::BusinessDay;
use reports::accounting::{AccountingFormat, entries, write_entries, write_liabilities};
use serde_json::{Value, json};
use storage::OfflineState;

use super::{ExportArgs, ExportCounts, ExportFormat, write_output};
use crate::verify::head_office::HqReader;

enum Source {
    Lane(OfflineState),
    HeadOffice(HqReader),
}

impl Source {
    fn open(args: &ExportArgs) -> Result<Source> {
        if let Some(place) = &args.hq {
            let reader = HqReader::new(place, args.hq_token_file.as_deref())?;
            return Ok(Source::HeadOffice(reader));
        }
        let (dir, _) = args.lane_dir()?;
        let state = OfflineState::open(dir).context("the store's data cannot be read")?;
        Ok(Source::Lane(state))
    }

    fn books(
        &self,
        store: Option<&str>,
        from: Option<BusinessDay>,
        to: Option<BusinessDay>,
    ) -> Result<Vec<StoreBooks>> {
        match self {
            Source::Lane(state) => {
                let books = StoreView::query(state.tables(), |store| store.books(from, to))?;
                Ok(vec![books.context("this lane has not joined a store yet")?])
            }
            Source::HeadOffice(hq) => select_stores(hq, store)?
                .map(|store| hq.read_books(store, from, to))
                .collect(),
        }
    }

    fn liabilities(
        &self,
        store: Option<&str>,
        to: Option<BusinessDay>,
    ) -> Result<Vec<StoreLiabilities>> {
        match self {
            Source::Lane(state) => {
                let owed = StoreView::query(state.tables(), |store| store.store_liabilities(to))?;
                Ok(vec![owed.context("this lane has not joined a store yet")?])
            }
            Source::HeadOffice(hq) => select_stores(hq, store)?
                .map(|store| hq.read_liabilities(store, to))
                .collect(),
        }
    }
}

/// Returns the store with this id, mark or name, or else all stores, in order of name.
fn select_stores(hq: &HqReader, wanted: Option<&str>) -> Result<impl Iterator<Item = StoreId>> {
    let mut stores = hq.read_stores()?;
    stores.sort_by(|one, other| one.name.cmp(&other.name));
    if let Some(wanted) = wanted {
        stores.retain(|one| {
            let names = [one.store.to_string(), one.store.mark(), one.name.clone()];
            names.iter().any(|name| name.eq_ignore_ascii_case(wanted))
        });
        let count = stores.len();
        ensure!(
            count == 1,
            "{count} stores match '{wanted}': run `lanemesh hq status` to list their ids"
        );
    }
    Ok(stores.into_iter().map(|one| one.store))
}

fn read_settings(file: &Path) -> Result<Settings> {
    let failed = || format!("the settings in {} cannot be read", file.display());
    Settings::from_toml(&std::fs::read_to_string(file).with_context(failed)?).with_context(failed)
}

/// Exports journal entries or liabilities.
pub fn export_books(args: &ExportArgs) -> Result<Value> {
    let from = args.day.or(args.from);
    let to = args.day.or(args.to);
    if let Some((from, to)) = from.zip(to)
        && from > to
    {
        bail!("the date range ends on {to}, before it starts on {from}: swap the dates");
    }
    ensure!(
        args.lane.is_none(),
        "the books cover the whole store: remove --lane"
    );
    let settings = args.settings.as_deref().map(read_settings).transpose()?;
    let source = Source::open(args)?;
    let store = args.store.as_deref();
    let counts = |entries: usize| ExportCounts {
        entries: entries as u64,
        unreadable: 0,
    };
    let mut notes = Vec::new();
    let mut summary = if args.format == ExportFormat::Liabilities {
        ensure!(
            args.from.is_none(),
            "liabilities are balances at the end of a day: use --day, not --from"
        );
        let stores = source.liabilities(store, to)?;
        write_output(args, |out| {
            write_liabilities(out, &stores, args.hq.is_some() && store.is_none())?;
            Ok(counts(stores.len()))
        })?
    } else {
        let mut stores = source.books(store, from, to)?;
        // A settings file replaces each store's mapping of accounts.
        if let Some(file) = &settings {
            for StoreBooks { settings: own, .. } in &mut stores {
                own.accounting = (*file.accounting).clone();
                own.is_day_first = own.accounting.day_first.unwrap_or(own.is_day_first);
            }
        }

        let include_open = args.include_open || args.day.is_some();
        let all = Vec::from_iter(
            stores
                .iter()
                .flat_map(|books| entries(books, include_open, &mut notes)),
        );
        write_output(args, |out| {
            let format = match args.format {
                ExportFormat::Quickbooks => AccountingFormat::Quickbooks,
                ExportFormat::Xero => AccountingFormat::Xero,
                _ => AccountingFormat::Journal,
            };
            write_entries(out, &all, format)?;
            Ok(counts(all.len()))
        })?
    };
    for note in &notes {
        eprintln!("{note}");
    }
    if !summary.is_null() {
        summary["notes"] = json!(notes);
    }
    Ok(summary)
}

#[cfg(test)]
mod tests;
