//! Renders a document as a self-contained HTML page, for email or display.

use itertools::{Itertools, chain};

use crate::barcode::encode_code_128;
use crate::qr::Qr;
use crate::{Align, Bitmap, Block, Document, Emphasis, RECEIPT_COLUMNS};

/// The height of a barcode, in modules.
const BARCODE_HEIGHT: u32 = 40;
/// The blank margin on either side of a Code 128 barcode, in modules.
const QUIET_ZONE: u32 = 10;

const STYLE: &str = "\
body{margin:0;background:#eee;color:#000}\
main{box-sizing:content-box;margin:1rem auto;padding:1.2rem 1rem;background:#fff;\
font:14px/1.35 ui-monospace,'DejaVu Sans Mono','Courier New',monospace}\
p{margin:0;min-height:1.35em;white-space:pre-wrap;overflow-wrap:anywhere;unicode-bidi:plaintext;text-align:left}\
p.columns{display:flex;justify-content:space-between;align-items:flex-end;gap:1ch}\
.columns :last-child{text-align:right}\
.center{text-align:center}.bold,.tall{font-weight:bold}\
.tall{transform:scaleY(1.6);padding:.4em 0}\
hr{margin:.4em 0;border:0;border-top:1px dashed}hr.sign{border-top-style:solid}\
svg,img{display:block;width:70%;margin:.4em auto 0}\
svg.qr{width:45%}img{height:auto;image-rendering:pixelated}\
@media print{body{background:#fff}main{margin:0}}";

pub(crate) fn render(document: &Document, title: &str) -> String {
    let title = escape_html(title);
    let mut out = format!(
        "<!doctype html>\n<html lang=\"{}\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n<title>{title}</title>\n\
         <style>{STYLE}main{{width:{RECEIPT_COLUMNS}ch}}</style>\n</head>\n<body>\n<main>\n",
        document.language().code()
    );
    for block in document.blocks() {
        out += &match block {
            Block::Row {
                align,
                emphasis,
                text,
            } => row(*align, *emphasis, text),
            Block::Columns {
                emphasis,
                left,
                right,
            } => columns(*emphasis, left, right),
            Block::SignHere => "<p></p>\n<hr class=\"sign\">\n".to_owned(),
            Block::Rule => "<hr>\n".to_owned(),
            Block::Blank => "<p></p>\n".to_owned(),
            Block::Barcode(text) => barcode(text),
            Block::Qr(text) => qr(text),
            Block::Image(dots) => image(dots),
        };
    }
    out.push_str("</main>\n</body>\n</html>\n");
    out
}

fn row(align: Align, emphasis: Emphasis, text: &str) -> String {
    let align = match align {
        Align::Left => None,
        Align::Center => Some("center"),
    };
    paragraph(align, emphasis, &escape_html(text))
}

/// Renders a two-column row. Each column is isolated for bidirectional layout, so that a right-to-left name
/// does not displace the amount.
fn columns(emphasis: Emphasis, left: &str, right: &str) -> String {
    let left = escape_html(left);
    let right = escape_html(right);
    let both = format!("<bdi>{left}</bdi><bdi>{right}</bdi>");
    paragraph(Some("columns"), emphasis, &both)
}

fn paragraph(class: Option<&str>, emphasis: Emphasis, inside: &str) -> String {
    let emphasis = match emphasis {
        Emphasis::Plain => None,
        Emphasis::Bold => Some("bold"),
        Emphasis::Tall => Some("tall"),
    };
    match chain(class, emphasis).join(" ").as_str() {
        "" => format!("<p>{inside}</p>\n"),
        classes => format!("<p class=\"{classes}\">{inside}</p>\n"),
    }
}

fn barcode(text: &str) -> String {
    let caption = row(Align::Center, Emphasis::Plain, text);
    let Some(runs) = encode_code_128(text) else {
        return caption;
    };

    let mut at = QUIET_ZONE;
    let mut path = String::new();
    for (place, run) in runs.iter().enumerate() {
        if place % 2 == 0 {
            path += &format!("M{at} 0h{run}v{BARCODE_HEIGHT}h-{run}z");
        }
        at += u32::from(*run);
    }
    let width = at + QUIET_ZONE;
    let label = escape_html(text);
    format!(
        "<svg viewBox=\"0 0 {width} {BARCODE_HEIGHT}\" role=\"img\" aria-label=\"{label}\" \
         shape-rendering=\"crispEdges\"><path d=\"{path}\"/></svg>\n{caption}"
    )
}

/// Renders a QR code, which is clickable if its text is a link.
fn qr(text: &str) -> String {
    let Some(qr) = Qr::encode(text) else {
        return String::new();
    };
    let mut path = String::new();
    for (x, y, run) in qr.dark_runs() {
        let x = x + Qr::QUIET_ZONE_MODULES;
        let y = y + Qr::QUIET_ZONE_MODULES;
        path += &format!("M{x} {y}h{run}v1h-{run}z");
    }
    let width = qr.modules_per_side() + 2 * Qr::QUIET_ZONE_MODULES;
    let label = escape_html(text);
    let svg = format!(
        "<svg class=\"qr\" viewBox=\"0 0 {width} {width}\" role=\"img\" aria-label=\"{label}\" \
         shape-rendering=\"crispEdges\"><path d=\"{path}\"/></svg>"
    );
    if text.starts_with("https://") {
        format!("<a href=\"{label}\">{svg}</a>\n")
    } else {
        svg + "\n"
    }
}

/// The printable width in dots, at 12 dots per column.
const PAPER_DOTS: u32 = RECEIPT_COLUMNS as u32 * 12;

fn image(picture: &Bitmap) -> String {
    let percent = picture.width() * 100 / PAPER_DOTS;
    let file = picture.to_base64();
    format!("<img style=\"width:{percent}%\" alt=\"\" src=\"data:image/png;base64,{file}\">\n")
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_escaped() {
        let mut document = Document::default();
        document.push_heading("<b>\"Salt & Vinegar\"</b>");
        document.push(Block::Barcode("a\"b<c".to_owned()));
        document.push(Block::Qr("https://a\"><b".to_owned()));
        let html = render(&document, "</title><script>");
        for escaped in [
            "<p class=\"center bold\">&lt;b&gt;&quot;Salt &amp; Vinegar&quot;&lt;/b&gt;</p>",
            "<title>&lt;/title&gt;&lt;script&gt;</title>",
            "aria-label=\"a&quot;b&lt;c\"",
            "<a href=\"https://a&quot;&gt;&lt;b\"><svg",
        ] {
            assert!(html.contains(escaped), "{html}");
        }
    }
}
