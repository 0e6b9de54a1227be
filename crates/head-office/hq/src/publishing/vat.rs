//! Finds stores under one law that charge different rates of VAT for one tax.
//!
//! `standard` means each store's general tax. That suits sales taxes, which differ from town to town. VAT depends on the
//! goods instead, so a bakery's general tax may be the reduced rate while the boutique next door has the standard rate.

use std::sync::Arc;

use admin::AdminState;
use catalog::{Reference, Settings, TaxCategory, TaxId};
use itertools::Itertools;

use super::state::ScopeState;
use crate::Result;

/// A store's version of a tax, if that is included in prices.
#[derive(Clone)]
pub(super) struct StoreVat {
    pub store: String,
    pub tax: TaxCategory,
    region: String,
    settings: Arc<Settings>,
}

impl StoreVat {
    /// Returns that of each store in a scope.
    fn all(id: &TaxId, state: &ScopeState<'_>) -> Result<Vec<StoreVat>> {
        if !state.taxes().iter().any(|tax| tax.included) {
            return Ok(Vec::new());
        }

        let mut all = Vec::new();
        for store in &state.stores {
            let own = state.of_store(store.store)?;
            let tax = if id.0 == TaxId::STANDARD {
                catalog::general_tax(&own.general_tax_candidates()?).cloned()
            } else {
                own.tax(id)
            };
            own.check()?;

            if let Some(tax) = tax.filter(|tax| tax.included) {
                all.push(StoreVat {
                    store: store.name.clone(),
                    tax,
                    region: store.region.clone(),
                    settings: own.settings,
                });
            }
        }
        Ok(all)
    }

    /// Returns whether the two stores are under one law, and still have different rates. Islands with a VAT of their own
    /// are recognized by their region.
    fn conflicts_with(&self, other: &StoreVat) -> bool {
        let countries = [self, other].map(|it| it.settings.country);

        self.tax.rate != other.tax.rate
            && self.region == other.region
            && self.settings.currency == other.settings.currency
            && countries.iter().flatten().all_equal()
    }
}

/// Returns two of a scope's stores whose rates for a tax conflict.
pub(super) fn find_vat_conflict(
    id: &TaxId,
    state: &ScopeState<'_>,
) -> Result<Option<[StoreVat; 2]>> {
    let all = StoreVat::all(id, state)?;
    let mut pairs = all.iter().array_combinations();
    let conflict = pairs.find(|[one, other]| one.conflicts_with(other));

    Ok(conflict.map(|pair| pair.map(Clone::clone)))
}

/// Returns whether `standard` would give the items of the store `source` another rate of VAT somewhere in `target`.
pub(super) fn changes_general_vat(
    source: &ScopeState<'_>,
    target: &ScopeState<'_>,
) -> Result<bool> {
    let standard = TaxId::STANDARD.into();
    let Some(own) = StoreVat::all(&standard, source)?.pop() else {
        return Ok(false);
    };

    let others = StoreVat::all(&standard, target)?;
    Ok(others.iter().any(|other| own.conflicts_with(other)))
}
