//! Splits the text of a promotion file into its promotions, so that one of them can be replaced while the
//! others, and all comments, stay exactly as they were written.
//!
//! This works on lines and does not validate anything; the `promotions` crate does.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A promotion file as a sequence of sections.
#[derive(Clone, Debug)]
pub struct PromotionText<'a> {
    sections: Vec<(Section<'a>, Cow<'a, str>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Section<'a> {
    Promotion(&'a str),
    Group(&'a str),
    Other,
}

/// Returns the name of the top-level table that this line starts.
fn table_name(line: &str) -> Option<&str> {
    let code = line.split('#').next()?.trim();
    let name = code.strip_prefix('[')?.strip_suffix(']')?;
    let name = name.trim_matches(['[', ']', ' ', '\t', '"', '\'']);
    ["promotion", "group", "manual_max"]
        .contains(&name)
        .then_some(name)
}

/// Returns the text after `key =` on the first line that has it.
fn raw_value<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let mut pairs = text.lines().filter_map(|line| line.split_once('='));
    let (_, value) = pairs.find(|(name, _)| name.trim().trim_matches(['"', '\'']) == key)?;
    Some(value.trim())
}

fn string_value<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let value = raw_value(text, key)?;
    let quote = value.chars().next().filter(|it| ['"', '\''].contains(it))?;
    let (value, _) = value[1..].split_once(quote)?;
    (!value.contains('\\')).then_some(value.trim())
}

impl<'a> PromotionText<'a> {
    /// Splits a file. An empty text is a file without promotions. Returns `None` if the file uses TOML syntax
    /// that cannot be split by lines, such as an inline array of promotions.
    pub fn split(text: &'a str) -> Option<PromotionText<'a>> {
        let text = if text.trim().is_empty() {
            "schema = 1\n"
        } else {
            text
        };
        if text.contains("\"\"\"") || text.contains("'''") {
            return None;
        }
        // The comments directly above a table belong to it.
        let mut starts = vec![(0, "")];
        let mut at = 0;
        let mut comments = 0;
        for line in text.split_inclusive('\n') {
            starts.extend(table_name(line).map(|name| (comments, name)));
            at += line.len();
            if !line.trim_start().starts_with('#') {
                comments = at;
            }
        }
        starts.push((text.len(), ""));
        let sections = starts.windows(2).map(|pair| {
            let part = &text[pair[0].0..pair[1].0];
            let section = match pair[0].1 {
                "promotion" => Section::Promotion(string_value(part, "id")?),
                "group" => Section::Group(string_value(part, "id")?),
                _ if raw_value(part, "promotion")
                    .or(raw_value(part, "group"))
                    .is_some() =>
                {
                    return None;
                }
                _ => Section::Other,
            };
            Some((section, part.into()))
        });
        let sections = sections.collect::<Option<_>>()?;
        Some(PromotionText { sections })
    }

    /// Returns the text of each promotion by id.
    pub fn promotions(&self) -> BTreeMap<&'a str, &str> {
        let each = self
            .sections
            .iter()
            .filter_map(|(section, text)| match section {
                Section::Promotion(id) => Some((*id, text.trim())),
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
    pub fn set(&mut self, id: &'a str, text: Option<&str>) {
        let position = |wanted| self.sections.iter().position(|(it, _)| *it == wanted);
        let group = text.and_then(|text| string_value(text, "group"));
        if group.is_some_and(|group| position(Section::Group(group)).is_none()) {
            return;
        }
        let text = text.map(|text| Cow::from(format!("{}\n\n", text.trim())));
        match (position(Section::Promotion(id)), text) {
            (Some(at), Some(text)) => self.sections[at].1 = text,
            (Some(at), None) => drop(self.sections.remove(at)),
            (None, Some(text)) => {
                if let Some((_, last)) = self.sections.last_mut() {
                    *last = format!("{}\n\n", last.trim_end()).into();
                }
                self.sections.push((Section::Promotion(id), text));
            }
            (None, None) => {}
        }
    }

    /// Returns the ids of the promotions that differ between two files.
    pub fn changed(&self, other: &PromotionText<'a>) -> BTreeSet<&'a str> {
        let ours = self.promotions();
        let theirs = other.promotions();
        let ids = ours.keys().chain(theirs.keys()).copied();
        ids.filter(|id| ours.get(id) != theirs.get(id)).collect()
    }
}

impl fmt::Display for PromotionText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.sections
            .iter()
            .try_for_each(|(_, text)| f.write_str(text))
    }
}
