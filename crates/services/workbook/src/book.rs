//! Finds the sheet to import, and reads the parts of the workbook that its cells refer to.

use std::collections::HashMap;

use jiff::civil::DateTime;

use crate::archive::{Archive, Attributes, Node};
use crate::format::{EPOCH_1900, EPOCH_1904, NumberFormat};
use crate::text::SharedTexts;

/// The maximum unpacked size of the styles, the list of sheets, or a list of relationships.
const OTHER_XML_BYTES_MAX: u64 = 8 * 1024 * 1024;
const ITEM_SHEET_NAMES: [&str; 2] = ["Items", "Products"];

pub struct Book {
    /// The part that holds the sheet of items, or else the first sheet.
    pub sheet: usize,
    pub shared: SharedTexts,
    /// The number format of each style.
    pub formats: Vec<NumberFormat>,
    pub epoch: DateTime,
}

impl Book {
    pub fn read(archive: &mut Archive<'_>) -> Option<Book> {
        let path = follow_relationship(archive, "", |it| {
            it.get("Type")
                .is_some_and(|kind| kind.ends_with("/officeDocument"))
        })?;

        let mut epoch = EPOCH_1900;
        let mut first_id = None;
        let mut items_id = None;
        archive.read(archive.find(&path)?, OTHER_XML_BYTES_MAX, |node| {
            match node {
                Node::Start("workbookPr", it)
                    if matches!(it.get("date1904").as_deref(), Some("1" | "true")) =>
                {
                    epoch = EPOCH_1904;
                }
                Node::Start("sheet", it) => {
                    first_id.get_or_insert(it.get("id")?);
                    if ITEM_SHEET_NAMES.contains(&it.get("name")?.as_str()) {
                        items_id.get_or_insert(it.get("id")?);
                    }
                }
                _ => {}
            }
            Some(())
        })?;

        let id = items_id.or(first_id)?;
        let sheet = follow_relationship(archive, &path, |it| it.get("Id").as_ref() == Some(&id))?;
        let sheet = archive.find(&sheet)?;

        let (folder, _) = split_path(&path);
        let shared = match archive.find(&format!("{folder}sharedStrings.xml")) {
            Some(part) => SharedTexts::read(archive, part)?,
            None => SharedTexts::default(),
        };
        let formats = match archive.find(&format!("{folder}styles.xml")) {
            Some(part) => read_formats(archive, part)?,
            None => Vec::new(),
        };

        Some(Book {
            sheet,
            shared,
            formats,
            epoch,
        })
    }
}

/// Splits a path after its last slash.
fn split_path(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

/// Returns the path that a relationship of the part `source` leads to. The empty path is the archive itself.
fn follow_relationship(
    archive: &mut Archive<'_>,
    source: &str,
    is_wanted: impl Fn(Attributes<'_>) -> bool,
) -> Option<String> {
    let (folder, name) = split_path(source);
    let part = archive.find(&format!("{folder}_rels/{name}.rels"))?;

    let mut target = None;
    archive.read(part, OTHER_XML_BYTES_MAX, |node| {
        if let Node::Start("Relationship", attributes) = node
            && is_wanted(attributes)
        {
            target = attributes.get("Target");
        }
        Some(())
    })?;

    let target = target?;
    Some(match target.strip_prefix('/') {
        Some(absolute) => absolute.to_owned(),
        None => format!("{folder}{target}"),
    })
}

fn read_formats(archive: &mut Archive<'_>, part: usize) -> Option<Vec<NumberFormat>> {
    let format_id = |it: Attributes<'_>| it.get("numFmtId")?.parse::<u32>().ok();
    let mut custom = HashMap::new();
    let mut formats = Vec::new();
    let mut is_cell_style = false;

    archive.read(part, OTHER_XML_BYTES_MAX, |node| {
        match node {
            Node::Start("numFmt", it) => {
                if let Some((id, code)) = format_id(it).zip(it.get("formatCode")) {
                    custom.insert(id, NumberFormat::parse(&code));
                }
            }
            Node::Start("cellXfs", _) => is_cell_style = true,
            Node::End("cellXfs") => is_cell_style = false,
            Node::Start("xf", it) if is_cell_style => {
                let id = format_id(it).unwrap_or(0);
                formats.push(
                    custom
                        .get(&id)
                        .copied()
                        .unwrap_or(NumberFormat::built_in(id)),
                );
            }
            _ => {}
        }
        Some(())
    })?;
    Some(formats)
}
