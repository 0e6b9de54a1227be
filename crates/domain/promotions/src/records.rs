//! Assembles promotion records into a file.
//!
//! Records are written independently, by disconnected lanes and by several layers of head office. Invariant:
//! if each record came from a file that compiles, then any selection of them compiles too.

use catalog::{PromotionRecord, PromotionSection};
use toml::Table;

use crate::{Group, PromotionFile};

const HEADER: &str = "schema = 1\n";

/// Returns the file that consists of these records, which have different ids. Their order does not matter.
///
/// A promotion whose group is missing, or no longer accepts it, runs outside of any group.
pub fn assemble(records: &[PromotionRecord]) -> String {
    let mut records = Vec::from_iter(records.iter().filter(|it| !it.is_removed()));
    records.sort_by_key(|&it| (it.section(), it.position, &it.id));

    let mut file = HEADER.to_owned();
    let mut groups = Vec::new();
    for record in records {
        if record.section() == PromotionSection::Group {
            groups.extend(parse(record).groups);
        }

        let ungrouped = without_unusable_group(record, &groups);
        file.extend([
            "\n",
            ungrouped.as_ref().unwrap_or(&record.text).trim(),
            "\n",
        ]);
    }
    file
}

fn parse(record: &PromotionRecord) -> PromotionFile {
    PromotionFile::parse(&format!("{HEADER}{}", record.text)).unwrap_or_default()
}

/// Returns the text of a promotion without its `group` key, if it cannot be in that group.
fn without_unusable_group(record: &PromotionRecord, groups: &[Group]) -> Option<String> {
    // Most promotions need no parsing. A key can also be written with escapes.
    if !record.text.contains("group") && !record.text.contains('\\') {
        return None;
    }

    let promotion = parse(record).promotions.pop()?;
    let id = promotion.group.as_ref()?;
    if groups
        .iter()
        .any(|it| it.id == *id && it.accepts(&promotion))
    {
        return None;
    }

    let mut keys = record.keys()?;
    keys.remove("group");
    toml::to_string(&Table::from_iter([(
        "promotion".to_owned(),
        vec![keys].into(),
    )]))
    .ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::CompiledBook;

    #[test]
    fn every_selection_of_records_compiles() {
        let offer = "[[promotion]]\nid = 'p'\nname = 'P'\ngroup = 'z'\neverything = true\ncheapest = { of = 3 }";

        for (others, expected) in [
            ("choose = 'best'", None),
            ("[[group]]\nid = 'z'\nwithin = 'add'", None),
            ("[[group]]\nid = 'z'\n[[group]]\nid = 'a'", Some("z")),
        ] {
            let mut records = PromotionRecord::split(&format!("{others}\n{offer}")).unwrap();
            records.reverse();
            let file = PromotionFile::parse(&assemble(&records)).unwrap();

            assert!(CompiledBook::compile(&file, money::Currency::USD).is_ok());
            assert_eq!(file.promotions[0].group.as_deref(), expected);
            assert!(file.groups.first().is_none_or(|it| it.id == "z"));
        }
    }
}
