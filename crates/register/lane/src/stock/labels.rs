//! Records the labels that are printed and put up. None of it needs a quorum.

use std::collections::BTreeSet;

use api::LaneProblem;
use catalog::{Gtin, Record, Reference, ShelfLabel};
use ledger::{Edit, Fact, PrintedLabel};

use super::{PAGE_ROWS, Stock};
use crate::shared::Answer;

/// The number of labels in one journal entry.
const LABELS_PER_ENTRY: usize = 200;
/// How long a printed label may be put up, if its price is lower than the item's.
const LOWER_LABEL_DAYS: u16 = 30;

impl Stock {
    /// Gives each label a barcode of its own, which [`ledger::StoreView::label_barcode`] then returns.
    pub async fn register_labels(&self, labels: &[ShelfLabel]) -> Answer<()> {
        let day = self
            .store
            .with_context(|_, context| context.now.business_day())?;
        let mut taken = BTreeSet::new();
        let mut facts = Vec::new();

        for labels in labels.chunks(LABELS_PER_ENTRY) {
            let mut printed = Vec::new();
            self.store.view_tentative(|store| {
                for label in labels {
                    if let Some(code) = store.label_barcode(label, &mut taken)?
                        && store.printed_label(code)?.is_none_or(|it| it.day < day)
                    {
                        printed.push(PrintedLabel {
                            code,
                            label: label.clone(),
                            day,
                        });
                    }
                }
                Ok(())
            })?;
            facts.extend((!printed.is_empty()).then_some(Fact::LabelsPrinted(printed)));
        }

        if !facts.is_empty() {
            let written = self.store.register.append_and_flush(facts).await;
            written.map_err(|error| self.store.try_later(error))?;
        }
        Ok(())
    }

    /// Records that the label with this barcode is on its shelf. The caller has authorized `author`.
    pub async fn hang_label(&self, author: &str, code: Gtin) -> Answer<()> {
        let found = self.store.view_tentative(|store| {
            let printed = store.printed_label(code)?;
            Ok(printed
                .and_then(|it| Some(((store as &dyn Reference).current_item(&it.label.item)?, it))))
        })?;
        let Some((item, printed)) = found else {
            return Err(LaneProblem::invalid(
                self.store.localize(i18n::label::UNKNOWN),
            ));
        };

        // Otherwise, anyone who has kept an old label could bring its price back.
        let today = self
            .store
            .with_context(|_, context| context.now.business_day())?;
        let is_lower = printed.label.price.hundredths() < item.exact_price().hundredths()
            || printed.label.sale_price_on(&today.to_string()).is_some();
        if is_lower && printed.day.after_days(LOWER_LABEL_DAYS) < today {
            return Err(LaneProblem::invalid(
                self.store.localize(i18n::label::TOO_OLD),
            ));
        }

        let mut label = ShelfLabel {
            item: item.id.clone(),
            ..printed.label
        };
        if failpoints::is("scan-approves-latest-price") {
            label.price = item.exact_price();
        }
        self.store
            .edit(Edit::new(author, vec![Record::Label(label)]))
            .await?;
        Ok(())
    }

    /// Records that these labels are on the shelves, except for those that must be scanned.
    pub(super) async fn mark_labels(&self, author: &str, labels: &[ShelfLabel]) -> Answer<()> {
        let mut records = Vec::new();
        for labels in labels.chunks(PAGE_ROWS) {
            self.store.view_tentative(|store| {
                let is_free = |label: &&ShelfLabel| {
                    store
                        .item(&label.item)
                        .is_some_and(|it| !store.settings().guarantees(&it))
                };
                records.extend(labels.iter().filter(is_free).cloned().map(Record::Label));
                Ok(())
            })?;
        }

        if !records.is_empty() {
            self.store.edit(Edit::new(author, records)).await?;
        }
        Ok(())
    }
}
