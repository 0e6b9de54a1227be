//! Promotions as records. Each promotion and each stacking group is one record, and so are a file's settings.
//!
//! Only the TOML syntax is checked here. The `promotions` crate validates the contents, and assembles records
//! into a file again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use toml::{Table, Value};
use toml_edit::{Document, RawString};

/// One section of a promotion file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromotionRecord {
    /// The promotion's id. The ids of other sections start with a bracket, which a promotion's cannot.
    pub id: String,
    /// The section as it was written, with its header and comments. It is empty if the record was removed.
    pub text: String,
    /// The place of a group in the order in which groups stack. It is 0 for other sections.
    pub position: u32,
}

/// The kind of a [`PromotionRecord`], in the order in which a file lists them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PromotionSection {
    Settings,
    Group,
    Promotion,
}

const SETTINGS_ID: &str = "[settings]";
const GROUP_ID_PREFIX: &str = "[group] ";

impl PromotionRecord {
    /// The start of the ids that the promotion form generates.
    pub const GENERATED_ID_PREFIX: &str = "offer-";

    pub fn new(id: impl Into<String>, text: &str) -> PromotionRecord {
        PromotionRecord {
            id: id.into(),
            text: text.trim().to_owned(),
            position: 0,
        }
    }

    pub fn removed(id: impl Into<String>) -> PromotionRecord {
        PromotionRecord::new(id, "")
    }

    pub fn is_removed(&self) -> bool {
        self.text.is_empty()
    }

    pub fn section(&self) -> PromotionSection {
        if self.id == SETTINGS_ID {
            PromotionSection::Settings
        } else if self.id.starts_with(GROUP_ID_PREFIX) {
            PromotionSection::Group
        } else {
            PromotionSection::Promotion
        }
    }

    /// Returns the keys of a promotion, or `None` for another section or a removed promotion.
    pub fn keys(&self) -> Option<Table> {
        let file: Table = self.text.parse().ok()?;
        file.get("promotion")?.get(0)?.as_table().cloned()
    }

    /// Returns the promotion's name, or else the record's id.
    pub fn name(&self) -> String {
        let keys = self.keys().unwrap_or_default();
        let name = keys.get("name").and_then(Value::as_str);
        name.unwrap_or(&self.id).to_owned()
    }

    /// Returns a promotion under another id, or `None` for another section.
    pub fn with_id(&self, id: &str) -> Option<PromotionRecord> {
        let document = Document::parse(self.text.as_str()).ok()?;
        let span = document.get("promotion")?.get(0)?.get("id")?.span()?;

        let mut text = self.text.clone();
        text.replace_range(span, &Value::from(id).to_string());
        Some(PromotionRecord::new(id, &text))
    }

    /// Returns whether the text is exactly the section that the id names, so that it cannot affect others.
    pub(crate) fn is_one_section(&self) -> bool {
        let found = PromotionRecord::split(&self.text).unwrap_or_default();
        self.is_removed()
            || matches!(&found[..], [one] if one.id == self.id && one.text == self.text.trim())
    }

    /// Splits a file into records. Returns `None` if it is not TOML, or if a promotion or group has no id.
    pub fn split(file: &str) -> Option<Vec<PromotionRecord>> {
        let mut keys: Table = file.parse().ok()?;
        let written = written_sections(file)?;
        keys.remove("schema");

        let mut records = Vec::new();
        for (kind, prefix) in [("group", GROUP_ID_PREFIX), ("promotion", "")] {
            let Some(tables) = keys.remove(kind) else {
                continue;
            };
            for (position, table) in (0..).zip(tables.as_array()?) {
                let id = table.get("id")?.as_str()?.trim();
                let section = Table::from_iter([(kind.to_owned(), vec![table.clone()].into())]);

                // A section is rewritten only if it cannot be cut out, as from an inline array.
                let text = match written.get(&(kind, position)) {
                    Some(text) if text.parse::<Table>().is_ok_and(|it| it == section) => {
                        (*text).to_owned()
                    }
                    _ => toml::to_string(&section).ok()?,
                };
                records.push(PromotionRecord {
                    position: if kind == "group" { position } else { 0 },
                    ..PromotionRecord::new(format!("{prefix}{id}"), &text)
                });
            }
        }

        if !keys.is_empty() {
            records.push(PromotionRecord::new(
                SETTINGS_ID,
                &toml::to_string(&keys).ok()?,
            ));
        }
        Some(records)
    }

    /// Returns the records of a file, followed by a removal for each of the `replaced` records that it lacks.
    pub fn expand(file: &str, replaced: &[PromotionRecord]) -> Option<Vec<PromotionRecord>> {
        let mut records = PromotionRecord::split(file)?;
        let kept = BTreeSet::from_iter(records.iter().map(|it| it.id.clone()));

        let dropped = replaced
            .iter()
            .filter(|it| !it.is_removed() && !kept.contains(&it.id));
        records.extend(dropped.map(|it| PromotionRecord::removed(&it.id)));
        Some(records)
    }
}

/// Returns the text of each section that has a header, by its kind and its place among that kind. A section
/// includes the comments directly above it.
fn written_sections(file: &str) -> Option<BTreeMap<(&'static str, u32), &str>> {
    let document = Document::parse(file).ok()?;

    let mut starts = BTreeMap::new();
    for kind in ["group", "promotion"] {
        let Some(tables) = document.get(kind).and_then(|it| it.as_array_of_tables()) else {
            continue;
        };
        for (position, table) in (0..).zip(tables.iter()) {
            let prefix = table.decor().prefix().and_then(RawString::span);
            let lines = file[prefix.unwrap_or_default()].split_inclusive('\n').rev();
            let attached = lines.take_while(|line| line.contains('#') || !line.ends_with('\n'));
            let start = table.span()?.start - attached.map(str::len).sum::<usize>();
            starts.insert(start, (kind, position));
        }
    }

    let ends = starts.keys().skip(1).copied().chain([file.len()]);
    let sections = starts.iter().zip(ends);
    Some(
        sections
            .map(|((start, key), end)| (*key, &file[*start..end]))
            .collect(),
    )
}

impl crate::Record {
    /// Returns the records of a promotion file, or `None` if [`PromotionRecord::split`] cannot read it.
    pub fn promotions(file: &str) -> Option<Vec<crate::Record>> {
        let sections = PromotionRecord::split(file)?.into_iter();
        Some(sections.map(crate::Record::Promotion).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promotion_keeps_its_text() {
        for text in [
            "# About a\n  [[promotion]] # [[group]]\n# id = 'c'\nid = 'a' # Final",
            "[[promotion]]\nname = \"\"\"\n[[promotion]]\nid = 'c'\n# Text\"\"\"\nid = 'a'",
            "# About a\r\n[[promotion]]\r\nid = \"\\u0061\"\r\n[promotion.set]\r\nprice = '1'",
        ] {
            let file = format!("schema = 1\n# Top\n\n{text}\n# About b\n[[promotion]]\nid = 'b'");
            let records = PromotionRecord::split(&file).unwrap();

            assert_eq!(records[0], PromotionRecord::new("a", text));
            assert!(records.iter().all(PromotionRecord::is_one_section));
        }
    }

    #[test]
    fn a_file_replaces_records() {
        let old = PromotionRecord::split("promotion = [{ id = 'a' }, { id = 'b' }]").unwrap();
        let file = "choose = 'best'\ngroup = [{ id = 'a' }]\npromotion = [{ id = 'a' }]";
        let records = PromotionRecord::expand(file, &old).unwrap();

        let ids = Vec::from_iter(records.iter().map(|it| it.id.as_str()));
        assert_eq!(ids, ["[group] a", "a", "[settings]", "b"]);
        assert!(records[3].is_removed());
        assert!(records.iter().all(PromotionRecord::is_one_section));
    }

    #[test]
    fn a_record_holds_only_its_own_section() {
        for text in [
            "not TOML",
            "promotion = [{ id = 'a' }]",
            "[[promotion]]\nid = 'b'",
            "schema = 1\n[[promotion]]\nid = 'a'",
            "[[promotion]]\nid = 'a'\n[[group]]\nid = 'g'",
        ] {
            assert!(!PromotionRecord::new("a", text).is_one_section(), "{text}");
        }
    }
}
