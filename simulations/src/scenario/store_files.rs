//! Applies a real store's files to a scenario.

use std::path::{Path, PathBuf, absolute};
use std::sync::Arc;

use anyhow::ensure;
use catalog::{OfflineCards, OfflineRule, ResourceKind};
use toml::Spanned;

use super::{Scenario, Span};
use crate::own_store::OwnStore;

impl Scenario {
    /// Loads the paths that the scenario `file` names, followed by those from the command line.
    pub(super) fn load_store(&mut self, file: &Path, arguments: &[PathBuf]) -> anyhow::Result<()> {
        let folder = file.parent().unwrap_or(file);
        let mut paths = Vec::from_iter(self.store.iter().map(|path| folder.join(path)));
        paths.extend_from_slice(arguments);
        if paths.is_empty() {
            return Ok(());
        }
        ensure!(
            !self.has_own_customers(),
            "{} has shoppers or a second store, which need the built-in store",
            self.name
        );
        let store = OwnStore::load(&paths)?;
        if self.recorded.is_none()
            && let Some((opens, minutes)) = store.hours
        {
            let opens = format!("{}:{:02}", opens / 60, opens % 60);
            self.opening_time = Some(Spanned::new(0..0, opens));
            self.duration = Span(minutes * 60_000);
        }
        self.limited_promotions |= !store.limited_offers.is_empty();
        self.own_store = Some(Arc::new(store));
        self.store = paths.iter().map(absolute).collect::<Result<_, _>>()?;
        self.store_arguments = arguments.to_vec();
        Ok(())
    }

    /// Describes the parts of the store's files that are not simulated.
    pub fn store_notes(&self) -> &[String] {
        self.own_store.as_ref().map_or(&[], |store| &store.notes)
    }

    /// Returns whether a person or a setting may accept that this kind of resource is spent twice.
    pub(crate) fn allows_risk(&self, kind: ResourceKind) -> bool {
        match &self.own_store {
            Some(store) => store.settings.offline.rule_for(kind) != OfflineRule::Refuse,
            None => self.offline_policy.allows(kind),
        }
    }

    /// Returns the most that one lane may risk per business day, in cents.
    pub(crate) fn daily_risk_limit_minor(&self) -> i64 {
        match self.own_store.as_ref().map(|store| &store.settings) {
            Some(settings) => settings.offline.risk_limit_minor(settings.currency),
            None => self.offline_policy.daily_limit_minor(),
        }
    }

    pub(crate) fn offline_cards(&self) -> OfflineCards {
        let sum_max_minor = self.offline_cards_max.map(|max| max.0);
        OfflineCards { sum_max_minor }
    }

    /// Returns the store's limit for offline card payments, in cents.
    pub(crate) fn offline_cards_limit_minor(&self) -> i64 {
        match self.own_store.as_ref().map(|store| &store.settings) {
            Some(settings) => settings.offline_cards.total_limit_minor(settings.currency),
            None => self.offline_cards().total_limit_minor(money::Currency::USD),
        }
    }

    /// Returns whether customer accounts have a credit limit.
    pub(crate) fn has_credit_limit(&self) -> bool {
        match &self.own_store {
            Some(store) => store.settings.account_limit_minor.is_some(),
            None => self.all_tenders,
        }
    }
}
