//! Journals imported opening balances. See `ledger`'s module of the same name for why only one lane may.

use api::OpenedBalances;
use catalog::{ImportProblem, ImportedBalance, Reference};
use ledger::{AuditAction, StoreView, TableError};
use model::{Account, DrawerEvent, Event, OpeningBalance};
use money::Money;

use super::Changes;
use crate::register::handle::{audit_facts, event_fact};
use crate::store::audit_trail::audited_change;
use crate::store::edits::{EditError, failed, wait_until_applied};

fn refused<T>(reason: impl Into<String>) -> Result<T, EditError> {
    Err(EditError::Refused(reason.into()))
}

/// Returns the balances that are new, and what happens to each of `imported`.
fn plan(
    imported: &[ImportedBalance],
    store: &StoreView<'_>,
) -> Result<(Vec<OpeningBalance>, OpenedBalances), TableError> {
    let mut new = Vec::new();
    let mut outcome = OpenedBalances::default();

    for one in imported {
        let balance = OpeningBalance::from(one);
        let account = balance.account();
        let key = account.balance_key().unwrap_or_default();
        let problem = match store.opening_balance(&account)? {
            Some(earlier) if earlier == one.amount => {
                outcome.repeated += 1;
                continue;
            }
            Some(_) => "a different opening balance has already been imported, and stays in effect",
            None if matches!(account, Account::GiftCard(_))
                && store.credit_minor(&key)?.is_some() =>
            {
                "this gift card is already in use, so its balance is not changed"
            }
            None => {
                new.push(balance);
                continue;
            }
        };

        let column = if matches!(account, Account::Points(_)) {
            "points"
        } else {
            "balance"
        };
        outcome.problems.push(ImportProblem {
            column: Some(column.to_owned()),
            ..ImportProblem::untranslated(one.row, problem)
        });
    }

    outcome.new = new.len() as u64;
    Ok((new, outcome))
}

/// Returns the reason why this store of a chain must not import balances. Two stores that imported the same file
/// would both let its customers spend them.
fn chain_refusal(store: &StoreView<'_>) -> Result<Option<String>, TableError> {
    let (settings, Some(record)) = (store.settings(), store.store()?) else {
        return Ok(None);
    };
    let named = &settings.opening_balances_store;
    let id = record.store.to_string();
    let rule = "Only one store of a chain may import balances, which customers can then spend in every store.";
    Ok(if named.is_empty() {
        Some(format!(
            "{rule} To choose this store, publish the setting opening_balances_store = \"{id}\"."
        ))
    } else if [&settings.store_number, &id].contains(&named) {
        None
    } else {
        Some(format!("{rule} Import the file in store {named}."))
    })
}

impl Changes {
    /// Imports balances that the store does not have yet. If this fails partway, it is safe to repeat.
    ///
    /// `actor` must be a manager. The store's first such import needs a quorum, and later ones must be made on
    /// the same lane.
    pub async fn import_balances(
        &self,
        actor: &admin::Actor,
        imported: &[ImportedBalance],
        dry_run: bool,
    ) -> Result<OpenedBalances, EditError> {
        let author = actor.name.as_str();
        if actor.require(admin::Permit::Manage).is_err() {
            return refused("Only a manager may import balances. No token is sufficient.");
        }

        let _turn = self.store.register.edit_turn.lock().await;
        let read = || {
            self.store
                .view_tentative(|store| plan(imported, store))
                .map_err(failed)
        };
        let (new, outcome) = read()?;

        let refusal = self.store.view_tentative(chain_refusal);
        let is_in_chain = self.store.core.replica.refresh_head_office().is_some();
        if let Some(reason) = refusal.map_err(failed)?
            && is_in_chain
            && !new.is_empty()
        {
            return refused(reason);
        }

        if dry_run || new.is_empty() {
            return Ok(outcome);
        }

        self.become_importer(author).await?;
        // A retired lane's imports may have arrived in the meantime.
        let (new, outcome) = read()?;
        for balances in new.chunks(OpeningBalance::PER_EVENT_MAX) {
            self.journal_balances(author, balances).await?;
        }
        Ok(outcome)
    }

    async fn become_importer(&self, author: &str) -> Result<(), EditError> {
        let importer = || {
            self.store
                .view_committed(|store| store.balance_importer())
                .map_err(failed)
        };
        if importer()?.is_none() && self.store.core.has_quorum() {
            self.journal_balances(author, &[]).await?;
        }
        match importer()? {
            Some(lane) if lane.lane == self.store.identity().lane => Ok(()),
            Some(lane) => refused(format!(
                "Lane {} ({}) imports this store's balances, so that none is counted twice. Import \
                 the file there.",
                lane.number, lane.name
            )),
            None => refused(
                "The first import of balances needs a connection to the other lanes. Try again when \
                 this lane is connected.",
            ),
        }
    }

    /// Journals balances with their audit entry, and waits until the store has applied them if it has a quorum.
    async fn journal_balances(
        &self,
        author: &str,
        balances: &[OpeningBalance],
    ) -> Result<(), EditError> {
        let context = self.store.with_context(|_, ctx| {
            let settings = ctx.reference.settings();
            let day = ctx
                .now
                .business_day_starting_at(settings.day_starts_at_hour);
            let day = if ctx.queries.is_store_closed(&day) {
                day.next()
            } else {
                day
            };
            (settings.currency, day, ctx.now)
        });
        let (currency, day, at) = context.map_err(failed)?;

        let changes = balances.iter().map(|balance| {
            let money = Money::from_minor(balance.amount(), currency).to_string();
            let (of, amount) = match balance {
                OpeningBalance::GiftCard { number, .. } => (format!("gift card {number}"), money),
                OpeningBalance::Account { customer, .. } => {
                    (format!("customer {customer} account"), money)
                }
                OpeningBalance::Points { customer, points } => {
                    (format!("customer {customer} points"), points.to_string())
                }
            };
            audited_change(format!("{of} opening balance"), None, Some(&amount))
        });

        let mut facts = audit_facts(author, AuditAction::Changed(changes.collect()));
        let event = Event::Drawer(DrawerEvent::BalancesOpened {
            balances: balances.to_vec(),
            currency,
            day,
            by: author.into(),
            at,
        });
        facts.push(event_fact(event));

        let seq = self
            .store
            .register
            .append_and_flush(facts)
            .await
            .map_err(failed)?;
        wait_until_applied(&self.store.core, seq).await;
        Ok(())
    }
}
