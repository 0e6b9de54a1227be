//! States the values of records in words, for histories, publications and the audit trail.

use catalog::Record;
use itertools::Itertools;

use crate::pages::staff::field_label;
use crate::pages::{promotions, settings};
use crate::{Cx, SiteRecords, t};

impl Cx {
    /// Lists the values of a record that differ from those of another version, or else all of them.
    pub fn differing_values(
        &self,
        records: &SiteRecords,
        record: &Record,
        other: Option<&Record>,
    ) -> String {
        let known = other.map(|other| self.labeled_values(records, other));
        let values = self.labeled_values(records, record).into_iter();
        let differing = values.filter(|it| {
            !it.1.is_empty() && known.as_ref().is_none_or(|known| !known.contains(it))
        });

        let texts = differing.map(|(label, text)| match label.as_str() {
            "" => text,
            label if label.contains(crate::form::BLANK) => label.replace(crate::form::BLANK, &text),
            label => format!("{label}: {text}"),
        });
        texts.dedup().join(" · ")
    }

    fn labeled_values(&self, records: &SiteRecords, record: &Record) -> Vec<(String, String)> {
        let labeled = |field, text| (field_label(self, field), text);
        match record {
            Record::Item(item) => {
                let cells = item.import_cells().into_iter();
                let shown = cells.filter(|(field, text)| {
                    let is_default = matches!(
                        (*field, text.as_str()),
                        ("archived", "no") | ("tare", "0") | ("sold_by", "each")
                    );
                    !is_default && !field.starts_with("variant_")
                });
                shown
                    .map(|(field, text)| labeled(field, self.item_value(records, field, &text)))
                    .collect()
            }
            Record::Employee(one) => vec![
                labeled("name", one.name.clone()),
                labeled("role", one.role.localize(self.locale)),
            ],
            Record::Department(one) => vec![labeled("name", one.name.clone())],
            Record::Tax(tax) => vec![
                labeled("name", tax.name.clone()),
                labeled("tax", self.locale.format_percent(tax.rate)),
            ],
            Record::Promotion(one) => {
                vec![(String::new(), promotions::sentence(self, records, one))]
            }
            Record::Settings(all) => {
                let fields = all.field_values().into_iter();
                fields
                    .map(|(field, value)| {
                        (
                            settings::path_label(self, &field),
                            settings::value_text(self, &field, &value),
                        )
                    })
                    .collect()
            }
            Record::Recall(recall) if recall.is_lifted() => {
                vec![(String::new(), t!(self, "import-recall-lifted"))]
            }
            Record::Recall(recall) => {
                let lots = if recall.all_lots {
                    t!(self, "import-recall-all")
                } else {
                    recall.lots.join(", ")
                };
                vec![
                    labeled("recalled_lots", lots),
                    labeled("reason", recall.reason.clone()),
                ]
            }
            Record::Stock { milli, cost, .. } => {
                let count = milli.map(|milli| labeled("stock", self.number(milli as f64 / 1000.0)));
                count
                    .into_iter()
                    .chain(cost.map(|cost| labeled("cost", self.number(cost))))
                    .collect()
            }
            Record::Photo(_) | Record::Label(_) | Record::Customer(_) => Vec::new(),
        }
    }

    /// States one of an item's [`catalog::Item::import_cells`].
    pub(crate) fn item_value(&self, records: &SiteRecords, column: &str, text: &str) -> String {
        let name = match column {
            "department" => records.departments.get(&text.into()).map(|it| &it.name),
            "tax" => records.taxes.get(&text.into()).map(|it| &it.name),
            _ => None,
        };

        match (column, text) {
            (_, "") => String::new(),
            ("price" | "deposit" | "floor" | "min_stock", _) => self.number(text),
            ("description" | "brand", _) => text.to_owned(),
            (_, "yes") => t!(self, "staff-yes"),
            (_, "no") => t!(self, "staff-no"),
            _ => name.map_or(text, String::as_str).to_owned(),
        }
    }
}
