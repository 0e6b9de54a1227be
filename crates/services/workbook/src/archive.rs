//! Reads the parts of a zip archive as streams of XML.
//!
//! The limits count the bytes that are actually read, because the sizes that an archive states may be false.

use std::cell::Cell;
use std::io::{self, BufReader, Cursor, Read, Seek, SeekFrom};
use std::rc::Rc;

use quick_xml::XmlVersion;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

/// The maximum number of bytes that are read to list the parts. It is enough for about 30,000 of them.
const DIRECTORY_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum number of parts that an archive may declare. Only a ZIP64 record has room for more.
const DECLARED_PARTS_MAX: u64 = u16::MAX as u64;
/// The maximum size of one tag, comment or piece of text.
const TOKEN_BYTES_MAX: u64 = 1024 * 1024;
const ELEMENT_NAME_BYTES_MAX: usize = 256;
const XML_DEPTH_MAX: usize = 64;

/// A step through an XML document. Elements are named without their namespace.
#[derive(Clone, Copy)]
pub enum Node<'a> {
    Start(&'a str, Attributes<'a>),
    /// A piece of an element's text.
    Text(&'a str),
    End(&'a str),
}

#[derive(Clone, Copy)]
pub struct Attributes<'a>(&'a BytesStart<'a>);

impl Attributes<'_> {
    pub fn get(self, name: &str) -> Option<String> {
        // The check for duplicates is not needed, and is slow for a tag with many attributes.
        let mut all = self.0.attributes();
        let mut all = all.with_checks(false).map_while(Result::ok);

        let found = all.find(|it| it.key.local_name().as_ref() == name)?;
        let value = found.normalized_value(XmlVersion::Implicit1_0).ok()?;
        Some(value.into_owned())
    }
}

pub struct Archive<'a>(ZipArchive<MeteredFile<'a>>);

impl<'a> Archive<'a> {
    pub fn open(file: &'a [u8]) -> Option<Archive<'a>> {
        if declares_too_many_parts(file) {
            return None;
        }

        let bytes_left = Rc::new(Cell::new(DIRECTORY_BYTES_MAX));
        let zip = ZipArchive::new(MeteredFile {
            file: Cursor::new(file),
            bytes_left: bytes_left.clone(),
        });

        // Each part has a limit of its own.
        bytes_left.set(usize::MAX);
        zip.ok().map(Archive)
    }

    /// Returns the index of a part. Programs differ in the case and the separators of paths.
    pub fn find(&self, path: &str) -> Option<usize> {
        self.0.file_names_raw().position(|name| {
            let name = String::from_utf8_lossy(name).replace('\\', "/");
            name.trim_start_matches('/').eq_ignore_ascii_case(path)
        })
    }

    /// Visits the nodes of a part. Fails if the part is damaged, if it exceeds a limit, or if `visit` fails.
    pub fn read(
        &mut self,
        part: usize,
        bytes_max: u64,
        mut visit: impl FnMut(Node<'_>) -> Option<()>,
    ) -> Option<()> {
        let part = BufReader::new(self.0.by_index(part).ok()?);
        let mut xml = quick_xml::Reader::from_reader(part.take(0));
        xml.config_mut().expand_empty_elements = true;

        let mut buffer = Vec::new();
        let mut unpacked_bytes = 0;
        let mut depth = 0_usize;
        loop {
            buffer.clear();
            xml.get_mut().set_limit(TOKEN_BYTES_MAX);
            let event = xml.read_event_into(&mut buffer).ok()?;

            let token_bytes = TOKEN_BYTES_MAX - xml.get_ref().limit();
            unpacked_bytes += token_bytes;
            if token_bytes == TOKEN_BYTES_MAX || unpacked_bytes > bytes_max {
                return None;
            }

            match event {
                Event::Start(tag) => {
                    // The parser keeps the name of every open element.
                    depth += 1;
                    if depth > XML_DEPTH_MAX || tag.name().0.len() > ELEMENT_NAME_BYTES_MAX {
                        return None;
                    }
                    visit(Node::Start(tag.local_name().as_ref(), Attributes(&tag)))?;
                }
                Event::End(tag) => {
                    depth = depth.checked_sub(1)?;
                    visit(Node::End(tag.local_name().as_ref()))?;
                }
                Event::Text(text) => visit(Node::Text(&text.xml10_content()))?,
                Event::CData(text) => visit(Node::Text(&text.xml10_content()))?,
                Event::GeneralRef(entity) => match entity.resolve_char_ref().ok()? {
                    Some(character) => visit(Node::Text(character.encode_utf8(&mut [0; 4])))?,
                    None => visit(Node::Text(resolve_xml_entity(&entity)?))?,
                },
                Event::Eof => return (depth == 0).then_some(()),
                _ => {}
            }
        }
    }
}

/// Looks at every ZIP64 record, because `zip` allocates room for the declared parts before it reads any.
///
/// `zip` ignores a count that exceeds the size of the file, so a photo that contains the signature by chance passes.
fn declares_too_many_parts(file: &[u8]) -> bool {
    let too_many = DECLARED_PARTS_MAX + 1..=u64::from(u32::MAX);
    let mut records = file.windows(40).filter(|it| it.starts_with(b"PK\x06\x06"));
    records.any(|record| {
        let (counts, _) = record[24..].as_chunks();
        counts
            .iter()
            .any(|count| too_many.contains(&u64::from_le_bytes(*count)))
    })
}

/// A file that fails once too much has been read from it.
struct MeteredFile<'a> {
    file: Cursor<&'a [u8]>,
    bytes_left: Rc<Cell<usize>>,
}

impl Read for MeteredFile<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        let left = self.bytes_left.take().checked_sub(count);
        self.bytes_left
            .set(left.ok_or(io::ErrorKind::FileTooLarge)?);
        Ok(count)
    }
}

impl Seek for MeteredFile<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}
