//! Converts text in any script to glyph outlines using the system fonts. This is needed when a printer or
//! file format lacks the characters.
//!
//! Coordinates are measured in column widths. A row starts at x = 0, its baseline is at y = 0, and y
//! increases upward.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use fontique::{
    Collection, CollectionOptions, FallbackKey, FamilyId, GenericFamily, QueryFamily, QueryFont,
    QueryStatus, SourceCache,
};
use harfrust::font::Blob;
use harfrust::font::glyph::outline::{DrawMemory, DrawOptions, PathElement};
use harfrust::{Buffer, Direction, Font, GlyphId, Script, ShapeOptions, ShaperFont};
use parking_lot::Mutex;
use unicode_bidi::ParagraphBidiInfo;
use unicode_width::UnicodeWidthChar as _;

use crate::code_page::{ascii_substitute, encode_char};
use crate::document::TextRow;
use crate::{Align, Block, Document};

/// The system fonts. They are loaded on first use, which takes a few tenths of a second.
static FONTS: LazyLock<Mutex<Fonts>> = LazyLock::new(|| Mutex::new(Fonts::new(true)));

/// Returns the characters in `text` that cannot be printed because neither the code page nor any system font
/// has them.
pub fn missing_characters(text: &str) -> String {
    let others = characters_needing_a_font(text);
    if others.is_empty() {
        String::new()
    } else {
        FONTS.lock().missing_characters(&others)
    }
}

fn characters_needing_a_font(text: &str) -> Vec<char> {
    let mut chars = compose_accents(text);
    chars.retain(|c| needs_glyph(*c) && !c.is_whitespace() && encode_char(*c).is_none());
    chars
}

/// Returns false for control and zero-width characters, which are omitted if no font has them.
fn needs_glyph(c: char) -> bool {
    c.width().is_some_and(|columns| columns > 0)
}

/// Joins letters with their combining accents, because the code page has only precomposed letters.
fn compose_accents(text: &str) -> Vec<char> {
    let mut chars: Vec<char> = Vec::new();
    for c in text.chars() {
        if let Some(last) = chars.last_mut()
            && let Some(code) = harfrust::unicode::compose(u32::from(*last), u32::from(c))
            && let Some(composed) = char::from_u32(code)
        {
            *last = composed;
        } else {
            chars.push(c);
        }
    }
    chars
}

/// How a row is rendered.
pub(crate) enum RenderedRow {
    /// As characters of the code page.
    Text(TextRow),
    /// As outlines produced by [`Fonts::draw`].
    Outlines(Vec<PathElement>),
}

/// Chooses how to render a row of the given width. Characters that no font has are replaced with ASCII
/// substitutes.
pub(crate) fn render_row(row: TextRow, columns: usize, han: HanVariant) -> RenderedRow {
    if is_in_code_page(&row) {
        return RenderedRow::Text(row);
    }
    let mut fonts = FONTS.lock();
    let row = fonts.substitute_missing(&row, han);
    if is_in_code_page(&row) {
        RenderedRow::Text(row)
    } else {
        RenderedRow::Outlines(fonts.draw(&row, columns, han))
    }
}

/// Draws a row with the system fonts, even if the code page has all of its characters.
pub(crate) fn draw_row(row: &TextRow, columns: usize, han: HanVariant) -> Vec<PathElement> {
    let mut fonts = FONTS.lock();
    let row = fonts.substitute_missing(row, han);
    fonts.draw(&row, columns, han)
}

/// Returns the characters in `text` that no system font has.
pub(crate) fn missing_glyphs(text: &str) -> String {
    let mut chars = compose_accents(text);
    chars.retain(|c| needs_glyph(*c) && !c.is_whitespace());
    FONTS.lock().missing_characters(&chars)
}

fn is_in_code_page(row: &TextRow) -> bool {
    let mut chars = row.left.chars().chain(row.right.chars());
    chars.all(|c| encode_char(c).is_some())
}

/// The language whose glyph variants are used for Han characters. Chinese, Japanese and Korean share Han code
/// points but draw some of them differently.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HanVariant {
    #[default]
    Chinese,
    Japanese,
    Korean,
}

impl HanVariant {
    /// Infers the language from any kana or Hangul in the document.
    pub(crate) fn detect(document: &Document) -> HanVariant {
        let texts = document.blocks().iter().flat_map(|block| match block {
            Block::Row { text, .. } => [text.as_str(), ""],
            Block::Columns { left, right, .. } => [left.as_str(), right.as_str()],
            _ => ["", ""],
        });
        let mut chars = texts.flat_map(str::chars);
        let found = chars.find_map(|c| match &script_of(c).tag().to_be_bytes() {
            b"Hira" | b"Kana" => Some(HanVariant::Japanese),
            b"Hang" => Some(HanVariant::Korean),
            _ => None,
        });
        found.unwrap_or_default()
    }

    fn code(self) -> &'static str {
        match self {
            HanVariant::Chinese => "zh",
            HanVariant::Japanese => "ja",
            HanVariant::Korean => "ko",
        }
    }
}

fn script_of(c: char) -> Script {
    harfrust::unicode::script(u32::from(c))
}

/// How the characters of a script are spaced.
#[derive(Clone, Copy)]
enum Spacing {
    /// One character per column, as on a printer.
    Monospace,
    /// Each character has its natural width. A Han character takes two columns.
    Proportional,
}

impl Spacing {
    fn for_script(script: Script) -> Spacing {
        match &script.tag().to_be_bytes() {
            b"Latn" | b"Grek" | b"Cyrl" | b"Zyyy" | b"Zinh" => Spacing::Monospace,
            _ => Spacing::Proportional,
        }
    }

    /// Returns the font size in columns. A monospaced character is 0.6 times as wide as the font size.
    fn font_size(self) -> f32 {
        match self {
            Spacing::Monospace => 1.0 / 0.6,
            Spacing::Proportional => 2.0,
        }
    }
}

/// Identifies a font by its family and its index within the family.
type FontKey = (FamilyId, usize);

struct Fonts {
    collection: Collection,
    files: SourceCache,
    /// The fonts loaded so far.
    loaded: Vec<(FontKey, Font)>,
    /// Maps each character to the index of its font in `loaded`, or to `None` if no font has it.
    font_by_char: BTreeMap<(char, HanVariant), Option<usize>>,
}

/// A run of text in one script and one font.
struct TextRun<'t> {
    text: &'t str,
    font: usize,
    spacing: Spacing,
}

/// The outlines of shaped text, in visual order.
#[derive(Default)]
struct ShapedText {
    path: Vec<PathElement>,
    width: f32,
}

impl Fonts {
    /// Creates a font collection. The collection is empty unless `system_fonts` is set.
    fn new(system_fonts: bool) -> Fonts {
        let options = CollectionOptions {
            shared: false,
            system_fonts,
        };
        Fonts {
            collection: Collection::new(options),
            files: SourceCache::default(),
            loaded: Vec::new(),
            font_by_char: BTreeMap::new(),
        }
    }

    fn missing_characters(&mut self, chars: &[char]) -> String {
        let mut missing = String::new();
        for c in chars {
            let is_known =
                missing.contains(*c) || (0..self.loaded.len()).any(|at| self.has_glyph(at, *c));
            if !is_known && self.font_for(*c, HanVariant::default()).is_none() {
                missing.push(*c);
            }
        }
        missing
    }

    /// Replaces each character that no font has with its ASCII substitute, or omits it if it has no width.
    fn substitute_missing(&mut self, row: &TextRow, han: HanVariant) -> TextRow {
        let mut readable = |text: &str| {
            let chars = compose_accents(text).into_iter().filter_map(|c| {
                if encode_char(c).is_some() || self.font_for(c, han).is_some() {
                    Some(c)
                } else if c.is_whitespace() && !c.is_control() {
                    Some(' ')
                } else if needs_glyph(c) {
                    Some(ascii_substitute(c))
                } else {
                    None
                }
            });
            chars.collect()
        };
        TextRow {
            left: readable(&row.left),
            right: readable(&row.right),
            ..row.clone()
        }
    }

    /// Draws a row of the given width. Text that is too wide is compressed horizontally.
    fn draw(&mut self, row: &TextRow, columns: usize, han: HanVariant) -> Vec<PathElement> {
        let columns = f32::from(u16::try_from(columns).expect("a row is short"));
        let left = self.shape_text(&row.left, han);
        let right = self.shape_text(&row.right, han);
        let reserved = if row.right.is_empty() {
            0.0
        } else {
            right.width + 1.0
        };
        let squeeze = ((columns - reserved) / left.width.max(1.0)).min(1.0);
        let from = match row.align {
            Align::Left => 0.0,
            Align::Center => (columns - left.width * squeeze) / 2.0,
        };
        let left = transform_path(&left.path, |x, y| (from + x * squeeze, y));
        let right = transform_path(&right.path, |x, y| (columns - right.width + x, y));
        left.chain(right).collect()
    }

    /// Shapes a text, applying the Unicode bidirectional algorithm to order right-to-left runs.
    fn shape_text(&mut self, text: &str, han: HanVariant) -> ShapedText {
        let mut shaped = ShapedText::default();
        if text.is_empty() {
            return shaped;
        }
        let order = ParagraphBidiInfo::new(text, None);
        let (levels, runs) = order.visual_runs(0..text.len());
        for run in runs {
            let is_rtl = levels[run.start].is_rtl();
            let mut pieces = self.split_runs(&text[run], han);
            let direction = if is_rtl {
                pieces.reverse();
                Direction::RightToLeft
            } else {
                Direction::LeftToRight
            };
            for piece in pieces {
                self.shape(&mut shaped, &piece, direction, han);
            }
        }
        shaped
    }

    /// Splits text wherever the font or script changes. Combining marks, digits and spaces stay with the
    /// preceding run.
    fn split_runs<'t>(&mut self, text: &'t str, han: HanVariant) -> Vec<TextRun<'t>> {
        let mut pieces: Vec<TextRun<'t>> = Vec::new();
        let mut from = 0;
        let mut script = Script::COMMON;
        for (at, c) in text.char_indices() {
            let own = script_of(c);
            let is_shared = own == Script::COMMON || own == Script::INHERITED;
            if let Some(last) = pieces.last_mut()
                && (own == script || is_shared)
                && self.has_glyph(last.font, c)
            {
                last.text = &text[from..at + c.len_utf8()];
                continue;
            }
            let Some(font) = self.font_for(c, han) else {
                continue;
            };
            from = at;
            script = own;
            pieces.push(TextRun {
                text: &text[at..at + c.len_utf8()],
                font,
                spacing: Spacing::for_script(own),
            });
        }
        pieces
    }

    fn shape(
        &self,
        shaped: &mut ShapedText,
        piece: &TextRun<'_>,
        direction: Direction,
        han: HanVariant,
    ) {
        let (_, font) = &self.loaded[piece.font];
        let mut buffer = Buffer::new();
        buffer.push_str(piece.text);
        buffer.set_direction(direction);
        buffer.set_language(harfrust::Language::new(han.code()));
        buffer.guess_segment_properties();
        // If the font cannot be used, the run is skipped.
        if harfrust::shape(&ShaperFont::new(font), &mut buffer, ShapeOptions::new()).is_err() {
            return;
        }
        let unit = piece.spacing.font_size() / f32::from(font.units_per_em());
        let outlines = font.outline_glyphs();
        for (glyph, place) in buffer.glyph_infos().iter().zip(buffer.glyph_positions()) {
            let mut path: Vec<PathElement> = Vec::new();
            // A glyph that fails to draw is skipped.
            if let Some(outline) = outlines.get(GlyphId::new(glyph.glyph_id))
                && outline
                    .draw(&DrawOptions::new(), DrawMemory::Scratch, &mut path)
                    .is_err()
            {
                path.clear();
            }
            let x = shaped.width + place.x_offset as f32 * unit;
            let y = place.y_offset as f32 * unit;
            let path = transform_path(&path, |of_x, of_y| (x + of_x * unit, y + of_y * unit));
            shaped.path.extend(path);
            shaped.width += place.x_advance as f32 * unit;
        }
    }

    fn has_glyph(&self, font: usize, c: char) -> bool {
        let (_, font) = &self.loaded[font];
        font.charmap().map_unicode(c).is_some()
    }

    /// Returns the index of the font for a character, or `None` if no font has it.
    fn font_for(&mut self, c: char, han: HanVariant) -> Option<usize> {
        if let Some(known) = self.font_by_char.get(&(c, han)) {
            return *known;
        }
        let found = self.find_font(c, han).and_then(|font| {
            let known = self.loaded.iter().position(|(key, _)| *key == font.family);
            known.or_else(|| {
                let (bytes, _) = font.blob.into_raw_parts();
                let read = Font::new(Blob::from(bytes), font.index)?;
                self.loaded.push((font.family, read));
                Some(self.loaded.len() - 1)
            })
        });
        self.font_by_char.insert((c, han), found);
        found
    }

    /// Finds the first font that has a character, trying the fonts for its script before all others.
    fn find_font(&mut self, c: char, han: HanVariant) -> Option<QueryFont> {
        let script = script_of(c);
        let key = match &script.tag().to_be_bytes() {
            b"Hani" | b"Hira" | b"Kana" | b"Hang" | b"Bopo" => {
                FallbackKey::from((fontique::Script::from_bytes(*b"Hani"), han.code()))
            }
            tag => FallbackKey::from(fontique::Script::from_bytes(*tag)),
        };
        let families: &[GenericFamily] = match Spacing::for_script(script) {
            Spacing::Monospace => &[GenericFamily::Monospace],
            Spacing::Proportional => &[],
        };
        for families in [families, &[GenericFamily::SansSerif]] {
            let mut query = self.collection.query(&mut self.files);
            query.set_families(families.iter().map(|of| QueryFamily::Generic(*of)));
            query.set_fallbacks(key);
            let mut found = None;
            query.matches_with(|font| {
                let glyph = font.charmap().and_then(|chars| chars.map(c));
                if matches!(glyph, None | Some(0)) {
                    return QueryStatus::Continue;
                }
                found = Some(font.clone());
                QueryStatus::Stop
            });
            if found.is_some() {
                return found;
            }
        }
        None
    }
}

/// Returns a path with each point transformed by `to`.
pub(crate) fn transform_path(
    path: &[PathElement],
    to: impl Fn(f32, f32) -> (f32, f32),
) -> impl Iterator<Item = PathElement> {
    path.iter().copied().map(move |mut element| {
        let transform = |x: &mut f32, y: &mut f32| (*x, *y) = to(*x, *y);
        match &mut element {
            PathElement::MoveTo { x, y } | PathElement::LineTo { x, y } => transform(x, y),
            PathElement::QuadTo { cx0, cy0, x, y } => {
                transform(cx0, cy0);
                transform(x, y);
            }
            PathElement::CurveTo {
                cx0,
                cy0,
                cx1,
                cy1,
                x,
                y,
            } => {
                transform(cx0, cy0);
                transform(cx1, cy1);
                transform(x, y);
            }
            PathElement::Close => {}
        }
        element
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Emphasis;
    use crate::code_page::decode_byte;

    #[test]
    fn without_fonts_only_letters_of_other_languages_are_missing() {
        let mut fonts = Fonts::new(false);
        for (text, printed, missing) in [
            ("“Joe’s” – £1…", "“Joe’s” – £1…", ""),
            ("„Süße Äpfel“ GROẞ", "„Süße Äpfel“ GROß", ""),
            ("«\u{202f}Bœuf\u{202f}» 1\u{2007}€", "« Bœuf » 1 €", ""),
            ("¿Año? ¡Sí! — 1.º ― −2", "¿Año? ¡Sí! — 1.º — -2", ""),
            ("Cre\u{300}me, pin\u{303}a", "Crème, piña", ""),
            ("a\r\n\t\0\u{1b}\u{7f}\u{90}b", "ab", ""),
            ("a\u{200b}\u{200c}\u{200d}\u{feff}\u{fe0f}b", "ab", ""),
            ("\u{2068}a\u{2069}\u{200e}\u{202a}b", "ab", ""),
            ("a\u{3000}b\u{1680}c", "a b c", ""),
            ("Żubrówka 牛奶牛", "Zubrówka ???", "Ż牛奶"),
        ] {
            let row = TextRow::new(Align::Left, Emphasis::Plain, text.to_owned());
            let row = fonts.substitute_missing(&row, HanVariant::default());
            let bytes = row.left.chars().map(|c| encode_char(c).unwrap());
            assert_eq!(String::from_iter(bytes.map(decode_byte)), printed);

            let others = characters_needing_a_font(text);
            assert_eq!(fonts.missing_characters(&others), missing, "{text:?}");
        }
    }
}
