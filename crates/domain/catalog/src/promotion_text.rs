//! Splits the text of a promotion file into its promotions, so that one of them can be replaced while the
//! others, and all comments, stay exactly as they were written.
//!
//! Only the TOML syntax is checked here. The `promotions` crate validates the contents.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use toml_edit::{Document, RawString, Table};

/// A promotion file as a sequence of sections.
#[derive(Clone, Debug)]
pub struct PromotionText<'a> {
    sections: Vec<(Section, Cow<'a, str>)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Section {
    Promotion(String),
    Group(String),
    Other,
}

fn string_value(table: &Table, key: &str) -> Option<String> {
    Some(table.get(key)?.as_str()?.trim().to_owned())
}

/// Returns the group that the text of one promotion names.
fn group_of(promotion: &str) -> Option<String> {
    let document = Document::parse(promotion).ok()?;
    let tables = document.get("promotion")?.as_array_of_tables()?;
    string_value(tables.get(0)?, "group")
}

/// Returns the offset in `text` of a table's section, which includes the comments directly above it.
fn section_start(text: &str, table: &Table) -> Option<usize> {
    let prefix = table.decor().prefix().and_then(RawString::span);
    let lines = text[prefix.unwrap_or_default()].split_inclusive('\n').rev();
    let attached = lines.take_while(|line| line.contains('#') || !line.ends_with('\n'));
    Some(table.span()?.start - attached.map(str::len).sum::<usize>())
}

impl<'a> PromotionText<'a> {
    /// Splits a file. An empty text is a file without promotions. Returns `None` if the text is not TOML, or if
    /// a promotion or group lacks an id or a header of its own, as in an inline array.
    pub fn split(text: &'a str) -> Option<PromotionText<'a>> {
        let text = if text.trim().is_empty() {
            "schema = 1\n"
        } else {
            text
        };
        let document = Document::parse(text).ok()?;

        let mut starts = vec![(0, Section::Other)];
        for (name, item) in document.iter() {
            if matches!(name, "promotion" | "group") {
                for table in item.as_array_of_tables()?.iter() {
                    let id = string_value(table, "id")?;
                    let section = if name == "group" {
                        Section::Group(id)
                    } else {
                        Section::Promotion(id)
                    };
                    starts.push((section_start(text, table)?, section));
                }
            } else if let Some(table) = item.as_table()
                && !table.is_implicit()
            {
                starts.push((section_start(text, table)?, Section::Other));
            }
        }
        starts.push((text.len(), Section::Other));
        starts.sort_by_key(|(start, _)| *start);

        let sections = starts
            .windows(2)
            .map(|pair| (pair[0].1.clone(), text[pair[0].0..pair[1].0].into()))
            .collect();
        Some(PromotionText { sections })
    }

    /// Returns the text of each promotion by id.
    pub fn promotions(&self) -> BTreeMap<&str, &str> {
        let each = self
            .sections
            .iter()
            .filter_map(|(section, text)| match section {
                Section::Promotion(id) => Some((id.as_str(), text.trim())),
                Section::Group(_) | Section::Other => None,
            });
        each.collect()
    }

    /// Returns the groups and the file-wide settings.
    pub fn shared_parts(&self) -> Vec<&str> {
        let all = self.sections.iter();
        let shared = all.filter(|(section, _)| !matches!(section, Section::Promotion(_)));
        shared.map(|(_, text)| text.trim()).collect()
    }

    /// Replaces, appends or removes a promotion. A promotion in a group that this file does not define is
    /// ignored, because it would make the whole file invalid.
    pub fn set(&mut self, id: &str, text: Option<&str>) {
        let position = |wanted| self.sections.iter().position(|(it, _)| *it == wanted);
        let group = text.and_then(group_of);
        if group.is_some_and(|group| position(Section::Group(group)).is_none()) {
            return;
        }
        let text = text.map(|text| Cow::from(format!("{}\n\n", text.trim())));
        match (position(Section::Promotion(id.to_owned())), text) {
            (Some(at), Some(text)) => self.sections[at].1 = text,
            (Some(at), None) => drop(self.sections.remove(at)),
            (None, Some(text)) => {
                if let Some((_, last)) = self.sections.last_mut() {
                    *last = format!("{}\n\n", last.trim_end()).into();
                }
                self.sections
                    .push((Section::Promotion(id.to_owned()), text));
            }
            (None, None) => {}
        }
    }

    /// Returns the ids of the promotions that differ between two files.
    pub fn changed(&self, other: &PromotionText<'a>) -> BTreeSet<String> {
        let ours = self.promotions();
        let theirs = other.promotions();
        let ids = ours.keys().chain(theirs.keys()).copied();
        ids.filter(|id| ours.get(id) != theirs.get(id))
            .map(str::to_owned)
            .collect()
    }
}

impl fmt::Display for PromotionText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.sections
            .iter()
            .try_for_each(|(_, text)| f.write_str(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_promotion_is_replaced_without_touching_its_neighbors() {
        let head = "schema = 1\n# About the file\n\n";
        let tail = "# About b\n[[promotion]]\nid = 'b'\n[manual_max]\n# The end";
        let replacement = "[[promotion]]\nid = 'a'\n\n";

        for promotion in [
            "# About a\n  [[promotion]] # [[group]]\n# id = 'c'\nid = 'a' # Final",
            "[[promotion]]\nname = \"\"\"\n[[promotion]]\nid = 'c'\n# Text\"\"\"\nid = 'a'",
            "[[promotion]]\nid = 'a'\nname = '''\ngroup = 'g'\n# Text'''",
            "# About a\r\n[[promotion]]\r\nid = \"\\u0061\"\r\n[promotion.set]\r\nprice = '1'",
        ] {
            let text = format!("{head}{promotion}\n{tail}");
            let mut file = PromotionText::split(&text).unwrap();
            assert_eq!(file.to_string(), text);
            assert_eq!(file.promotions()["a"], promotion);

            file.set("a", Some(replacement));
            assert_eq!(file.to_string(), format!("{head}{replacement}{tail}"));

            file.set("a", Some(promotion));
            assert_eq!(file.promotions()["a"], promotion);
        }
    }

    #[test]
    fn a_file_without_separate_promotions_is_not_split() {
        for text in ["promotion = [{ id = 'a' }]", "[[promotion]]", "not TOML"] {
            assert!(PromotionText::split(text).is_none(), "{text}");
        }
    }
}
