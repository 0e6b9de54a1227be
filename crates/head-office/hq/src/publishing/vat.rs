//! Finds stores under one law whose general taxes are different rates of VAT.
//!
//! `standard` means each store's general tax. That suits sales taxes, which differ from town to town. VAT depends on the
//! goods instead, so a bakery's general tax may be the reduced rate while the boutique next door has the standard rate.

use std::sync::Arc;

use admin::AdminState;
use catalog::{Settings, TaxCategory};
use itertools::Itertools;

use super::state::ScopeState;
use crate::Result;

/// A store's general tax, if it is included in prices.
pub(super) struct GeneralVat {
    pub store: String,
    pub tax: TaxCategory,
    region: String,
    settings: Arc<Settings>,
}

impl GeneralVat {
    /// Returns that of each store in a scope.
    pub fn all(state: &ScopeState<'_>) -> Result<Vec<GeneralVat>> {
        if !state.taxes().iter().any(|tax| tax.included) {
            return Ok(Vec::new());
        }

        let mut all = Vec::new();
        for store in &state.stores {
            let own = state.of_store(store.store)?;
            let taxes = own.general_tax_candidates()?;

            if let Some(tax) = catalog::general_tax(&taxes).filter(|tax| tax.included) {
                all.push(GeneralVat {
                    store: store.name.clone(),
                    tax: tax.clone(),
                    region: store.region.clone(),
                    settings: own.settings,
                });
            }
        }
        Ok(all)
    }

    /// Returns whether the two stores are under one law, and still have different rates. Islands with a VAT of their own
    /// are recognized by their region.
    pub fn conflicts_with(&self, other: &GeneralVat) -> bool {
        let countries = [self, other].map(|it| it.settings.country);

        self.tax.rate != other.tax.rate
            && self.region == other.region
            && self.settings.currency == other.settings.currency
            && countries.iter().flatten().all_equal()
    }
}

/// Returns whether `standard` would give the items of the store `source` another rate of VAT somewhere in `target`.
pub(super) fn changes_general_vat(
    source: &ScopeState<'_>,
    target: &ScopeState<'_>,
) -> Result<bool> {
    let Some(own) = GeneralVat::all(source)?.pop() else {
        return Ok(false);
    };

    let others = GeneralVat::all(target)?;
    Ok(others.iter().any(|other| own.conflicts_with(other)))
}
