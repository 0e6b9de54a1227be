//! The tentative reference data: the committed price book plus the change sets in local journals that the
//! store has not applied yet.
//!
//! Change sets commute with each other and with all other entries, so this overlay is separate from
//! [`crate::TentativeState`]. It is empty unless a change set is pending, and it stays valid for as long as
//! the committed reference data does not change, however many sales are committed.
//!
//! Invariant: a pending change set gives no access that it will lack once it is committed. That depends on who admitted
//! its lane and who has been retired, so pending admissions and retirements are applied as well.

use crate::log::apply::Rules;
use crate::reference::book::{HEAD_KEY, part_key};
use crate::state::overlay::{ChangedRows, Overlay};
use crate::{Decision, Entry, Fact, Journals, Result, Row, Table, Tables};

/// The changes that pending change sets make to the tables for which [`Table::is_reference`] is true.
#[derive(Debug, Default)]
pub struct TentativeBook {
    /// The committed head row that `rows` were computed from.
    base: Option<Vec<u8>>,
    rows: ChangedRows,
}

impl TentativeBook {
    /// Returns whether a fact can change reference data, and therefore must be passed to
    /// [`TentativeBook::build`].
    pub fn is_affected_by(fact: &Fact) -> bool {
        matches!(
            fact,
            Fact::ChangeSet(_)
                | Fact::ChangeSetDue { .. }
                | Fact::Admitted(_)
                | Fact::Decided(Decision::Departed { .. })
        )
    }

    /// Applies entries that `applied` does not include yet. Their parts are read from `journals`.
    pub fn build(
        applied: &dyn Tables,
        journals: &dyn Journals,
        entries: &[Entry],
    ) -> Result<TentativeBook> {
        let mut over = Overlay::new(applied);
        let mut rules = Rules::new(&mut over, 0);
        for entry in entries {
            let Ok(body) = entry.body() else {
                continue;
            };

            if let Fact::ChangeSet(set) = &body.fact {
                for seq in &set.parts {
                    let key = part_key(entry.lane, *seq);
                    if applied.get(Table::ChangePart, &key)?.is_none()
                        && let Some(part) = journals.entry(entry.lane, *seq)?
                        && let Ok(Fact::ChangePart(bytes)) = part.body().map(|body| body.fact)
                    {
                        rules.tables.set(Table::ChangePart, &key, Some(&bytes))?;
                    }
                }
            }

            rules.isolate(|rules| apply_pending(rules, entry, &body.fact))?;
        }

        let mut rows = over.changed;
        rows.retain_tables(Table::is_reference);
        let base = applied.get(Table::Book, HEAD_KEY)?;
        Ok(TentativeBook { base, rows })
    }

    /// Returns whether `applied` has the reference data that this overlay was built on. If not, the overlay
    /// must be rebuilt before it is read.
    pub fn is_based_on(&self, applied: &dyn Tables) -> Result<bool> {
        Ok(applied.get(Table::Book, HEAD_KEY)? == self.base)
    }

    pub fn get(&self, applied: &dyn Tables, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.rows.get(applied, table, key)
    }

    pub fn scan(
        &self,
        applied: &dyn Tables,
        table: Table,
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<Row>> {
        self.rows.scan(applied, table, from, limit)
    }
}

fn apply_pending(rules: &mut Rules<'_>, entry: &Entry, fact: &Fact) -> Result<()> {
    if let Some(certificate) = entry.certificate() {
        return rules.admit_certified(&certificate);
    }

    if let Fact::Decided(decision) = fact
        && let Some(mut author) = rules.lane(entry.lane)?
    {
        return rules.apply_decision(&mut author, entry.seq, decision);
    }

    rules.apply_change_fact(entry, fact)
}
