//! Keeps the version of each delivery, adjustment and return to a supplier that counts.

use catalog::Reference;
use i18n::exception;
use model::{MovementRank, StockMovement};

use super::position::{Cause, Movement, Place};
use super::value::{Books, CostChange};
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Entry, ExceptionKind, Result, Rows, StoreView, Table};

type RankedMovement = (MovementRank, StockMovement);

impl StoreView<'_> {
    /// Returns a movement as it was last corrected.
    pub fn stock_movement(&self, document: &str) -> Result<Option<StockMovement>> {
        let found = self.row::<RankedMovement>(Table::StockMovement, document)?;
        Ok(found.map(|(_, movement)| movement))
    }

    /// Returns the lines of a posted delivery or return to a supplier, as they were last corrected.
    pub fn delivered_lines(&self, sheet: &str) -> Result<Vec<StockMovement>> {
        let Some(sheet) = self.worksheet(sheet)? else {
            return Ok(Vec::new());
        };
        let prefix = format!("{}/", sheet.document());
        let rows = Rows::with_prefix(self.tables, Table::StockMovement, prefix.as_bytes());
        rows.map(|row| Ok(decode::<RankedMovement>(&row?.1)?.1))
            .collect()
    }
}

impl Rules<'_> {
    /// Raises an exception if another lane has corrected the same version of a movement differently.
    pub(super) fn report_concurrent_correction(
        &mut self,
        entry: &Entry,
        new: &StockMovement,
    ) -> Result<()> {
        let key = format!("corrected/{}/{}", new.document, new.revision);
        let values = (new.milli, new.cost, new.day);
        let Some(known) = self.row(Table::Worksheet, &key)? else {
            return self.put_row(Table::Worksheet, key, &values);
        };
        if values == known {
            return Ok(());
        }

        let item = self.view().item(&new.item);
        let name = item.map_or_else(|| new.item.to_string(), |it| it.description);
        let message = exception::CorrectedTwice { name, day: new.day }.note();
        self.raise_conflict(ExceptionKind::StockConflict, key, entry.id(), message)
    }

    /// Applies a version of a movement, and takes back whichever version no longer counts. `journaled_milli` is the
    /// sum of its event's [`model::Event::stock_moves`].
    pub(super) fn record_movement(
        &mut self,
        new: RankedMovement,
        journaled_milli: i64,
        books: &mut Books,
    ) -> Result<()> {
        let version = &new.1;
        if version.operation.changes_stock() {
            self.clear_last_unit(&version.item)?;
        }

        // The tentative state also applies entries that were committed first, and then finds their own version.
        let known = self.row::<RankedMovement>(Table::StockMovement, &version.document)?;
        if known.as_ref().is_some_and(|it| it.0 == new.0) {
            let moved = Movement {
                milli: journaled_milli,
                journaled_milli,
                ..quantity_of(version)
            };
            return self.move_version(version, &moved, books);
        }

        let moved = Movement {
            journaled_milli,
            ..quantity_of(version)
        };
        self.move_version(version, &moved, books)?;

        let key = version.document.clone();
        let mut counting = new;
        if let Some(mut replaced) = known {
            if replaced.0 > counting.0 || failpoints::is("correction-ignored") {
                std::mem::swap(&mut replaced, &mut counting);
            }

            let (_, replaced) = replaced;
            self.move_version(&replaced, &quantity_of(&replaced).reversed(), books)?;
            let mut entry = replaced.cost_entry();
            entry.cancel();
            books.change(&replaced.item, (replaced.stamp, 0), CostChange::Put(entry));
        }

        let (_, version) = &counting;
        books.change(
            &version.item,
            (version.stamp, 0),
            CostChange::Put(version.cost_entry()),
        );
        self.put_row(Table::StockMovement, key, &counting)
    }

    fn move_version(
        &mut self,
        version: &StockMovement,
        moved: &Movement<'_>,
        books: &mut Books,
    ) -> Result<()> {
        if version.operation.changes_stock() {
            self.move_stock(moved, books)?;
        }
        Ok(())
    }
}

fn quantity_of(version: &StockMovement) -> Movement<'_> {
    let place = Place::new(&version.item, version.lot.as_deref());
    Movement::new(
        place,
        version.stamp,
        version.milli,
        Cause::Entered,
        version.day,
    )
}
