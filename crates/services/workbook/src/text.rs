//! The texts of cells, which are stored either in the cell or in a list that all cells share.

use crate::archive::{Archive, Node};

/// The maximum unpacked size of the shared texts, which take no more than that in memory.
const SHARED_TEXT_BYTES_MAX: u64 = 24 * 1024 * 1024;
/// Excel allows 32,767 characters.
const CELL_BYTES_MAX: usize = 128 * 1024;
const XML_SPACE: [char; 4] = [' ', '\t', '\r', '\n'];

/// Collects the text of one cell or one shared text, which may consist of several runs.
#[derive(Default)]
pub struct TextReader {
    text: String,
    /// The run or the value that is being read.
    run: Option<String>,
    keeps_space: bool,
    /// Whether the nodes belong to a pronunciation, which is not part of the text.
    is_phonetic: bool,
}

impl TextReader {
    /// Fails if the text becomes too long.
    pub fn visit(&mut self, node: Node<'_>) -> Option<()> {
        match node {
            Node::Start("rPh", _) => self.is_phonetic = true,
            Node::End("rPh") => self.is_phonetic = false,
            Node::Start(name @ ("t" | "v"), attributes) if !self.is_phonetic => {
                self.keeps_space =
                    name == "v" || attributes.get("space").as_deref() == Some("preserve");
                self.run = Some(String::new());
            }
            // An inline text replaces the value, which some programs write as well.
            Node::Start("is", _) => self.text.clear(),
            Node::Text(piece) => {
                if let Some(run) = &mut self.run {
                    if self.text.len() + run.len() + piece.len() > CELL_BYTES_MAX {
                        return None;
                    }
                    run.push_str(piece);
                }
            }
            Node::End("t" | "v") => {
                let run = self.run.take().unwrap_or_default();
                let run = if self.keeps_space {
                    &run
                } else {
                    run.trim_matches(XML_SPACE)
                };
                self.text += &unescape(run);
            }
            _ => {}
        }
        Some(())
    }

    pub fn take(&mut self) -> String {
        std::mem::take(self).text
    }
}

/// Decodes the form `_x000D_`, in which Excel writes the UTF-16 units that XML does not allow.
fn unescape(text: &str) -> String {
    if !text.contains("_x") {
        return text.to_owned();
    }

    let mut units = Vec::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        if let Some(unit) = escaped_unit(rest) {
            units.push(unit);
            rest = &rest["_x000D_".len()..];
        } else {
            units.extend_from_slice(first.encode_utf16(&mut [0; 2]));
            rest = &rest[first.len_utf8()..];
        }
    }
    String::from_utf16_lossy(&units)
}

fn escaped_unit(text: &str) -> Option<u16> {
    let digits = text.strip_prefix("_x")?.get(..5)?.strip_suffix('_')?;
    u16::from_str_radix(digits, 16).ok()
}

/// The shared texts, one after another, so that an empty one takes less memory than its XML.
#[derive(Default)]
pub struct SharedTexts {
    all: String,
    ends: Vec<u32>,
}

impl SharedTexts {
    pub fn read(archive: &mut Archive<'_>, part: usize) -> Option<SharedTexts> {
        let mut shared = SharedTexts::default();
        let mut text = TextReader::default();

        archive.read(part, SHARED_TEXT_BYTES_MAX, |node| {
            if let Node::End("si") = node {
                shared.all += &text.take();
                shared.ends.push(u32::try_from(shared.all.len()).ok()?);
            }
            text.visit(node)
        })?;
        Some(shared)
    }

    pub fn get(&self, index: usize) -> Option<&str> {
        let end = *self.ends.get(index)?;
        let start = index.checked_sub(1).map_or(0, |before| self.ends[before]);
        Some(&self.all[start as usize..end as usize])
    }
}
