use std::io::{Cursor, Write};

use zip::CompressionMethod;
use zip::write::SimpleFileOptions;

use super::to_csv;

const MIB: usize = 1024 * 1024;
const HEADER: &str = "<row><c><v>1</v></c><c><v>2</v></c></row>";
const SHARED: &str = r#"<c t="s"><v>0</v></c>"#;

/// The contents of a generated workbook. Each text is the XML inside a part's root element.
#[derive(Default)]
struct Book {
    main_name: Option<&'static str>,
    main: String,
    shared: String,
    styles: String,
    before_rows: String,
    rows: String,
    other_parts: Vec<(String, String)>,
    is_stored: bool,
}

impl Book {
    fn file(&self) -> Vec<u8> {
        let name = self.main_name.unwrap_or("workbook.xml");
        let link = |kind: &str, target: &str| {
            let link = format!(r#"Id="a" Type="x/relationships/{kind}" Target="{target}""#);
            format!("<Relationships><Relationship {link}/></Relationships>")
        };
        let main = format!(
            r#"<workbook><sheet name="A" r:id="a"/>{}</workbook>"#,
            self.main
        );
        let rows = format!("<sheetData>{HEADER}{}</sheetData>", self.rows);
        let styles = format!("<styleSheet>{}</styleSheet>", self.styles);
        let shared = format!(r#"<sst uniqueCount="9999999999">{}</sst>"#, self.shared);
        let parts = [
            (
                "_rels/.rels".into(),
                link("officeDocument", &format!("xl/{name}")),
            ),
            (format!("xl/_rels/{name}.rels"), link("worksheet", "a.xml")),
            (format!("xl/{name}"), main),
            (
                "xl/a.xml".into(),
                format!("<w>{}{rows}</w>", self.before_rows),
            ),
            ("xl/styles.xml".into(), styles),
            ("xl/sharedStrings.xml".into(), shared),
        ];

        let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
        for (name, xml) in parts.iter().chain(&self.other_parts) {
            let options = if self.is_stored || xml.is_empty() {
                SimpleFileOptions::default().compression_method(CompressionMethod::Stored)
            } else {
                SimpleFileOptions::default().compression_level(Some(1))
            };
            archive.start_file(name, options).unwrap();
            archive.write_all(xml.as_bytes()).unwrap();
        }
        archive.finish().unwrap().into_inner()
    }

    /// Returns the CSV text after the header.
    fn csv(&self) -> String {
        let csv = String::from_utf8(to_csv(&self.file()).into_owned()).expect("it is converted");
        csv.split_once('\n').unwrap_or_default().1.to_owned()
    }
}

#[track_caller]
fn check_refused(file: &[u8]) {
    assert!(to_csv(file) == file, "the workbook was converted");
}

fn shared_text(bytes: usize) -> String {
    format!("<si><t>{}</t></si>", "x".repeat(bytes))
}

/// Returns XML of about this size, without any content.
fn padding(bytes: usize) -> String {
    format!("<!--{}-->", " ".repeat(64 * 1024)).repeat(bytes / (64 * 1024))
}

fn positions(file: &[u8], signature: &[u8]) -> Vec<usize> {
    Vec::from_iter((0..file.len()).filter(|at| file[*at..].starts_with(signature)))
}

#[test]
fn cells_are_read_as_they_are_shown() {
    let csv = to_csv(include_bytes!("../items.xlsx"));
    let csv = String::from_utf8_lossy(&csv);
    assert_eq!(
        Vec::from_iter(csv.lines()),
        [
            "",
            "",
            r#""SKU","Name","Barcode","Price","Tax","Brand""#,
            r#""00123","Tea, ""green""","4006381333931","2.3","7%","#
        ]
    );
}

#[test]
fn every_type_of_cell_is_read() {
    for (kind, format, cell, expected) in [
        ("n", "General", "<f>A1*2</f><v>1.234</v>", "1.2340"),
        ("n", "#,##0.00 [$EUR]", "<v>3.2890000000000006</v>", "3.29"),
        ("n", "0 &quot;days&quot;", "<v>3</v>", "3"),
        ("n", r"0\m;[Red]0", "<v>3</v>", "3"),
        ("n", "dd.mm.yyyy", "<v>46392</v>", "2027-01-05"),
        (
            "n",
            "[$-409]d/m/yy h:mm",
            "<v>46392.3541666666</v>",
            "2027-01-05T08:30",
        ),
        ("b", "General", "<v>1</v>", "true"),
        ("e", "General", "<v>#N/A</v>", "#N/A"),
        ("str", "0.00", "<v>007 &amp; &#233;</v>", "007 & é"),
        (
            "inlineStr",
            "",
            "<is><t> a_x000D_b_x005F_x0041_ </t></is>",
            "a b_x0041_",
        ),
        (
            "inlineStr",
            "",
            "<is><t>_xD83D__xDE00_<![CDATA[<]]></t></is>",
            "😀<",
        ),
        ("s", "", "<v>1</v>", "green tea"),
    ] {
        let runs = r#"<r><t xml:space="preserve">green </t></r> <r><t>tea</t></r>"#;
        let formats =
            format!(r#"<numFmts><numFmt numFmtId="164" formatCode="{format}"/></numFmts>"#);
        let book = Book {
            shared: format!("<si/><si>{runs}<rPh><t>cha</t></rPh></si>"),
            styles: format!(r#"{formats}<cellXfs><xf/><xf numFmtId="164"/></cellXfs>"#),
            rows: format!(r#"<row><c s="1" t="{kind}">{cell}</c></row>"#),
            ..Book::default()
        };
        assert_eq!(book.csv(), format!("\"{expected}\","), "{cell}");
    }
}

#[test]
fn dates_can_count_from_1904() {
    let book = Book {
        main: r#"<workbookPr date1904="1"/>"#.into(),
        styles: r#"<cellXfs><xf/><xf numFmtId="14"/></cellXfs>"#.into(),
        rows: r#"<row><c s="1"><v>44930</v></c></row>"#.into(),
        ..Book::default()
    };
    assert_eq!(book.csv(), r#""2027-01-05","#);
}

#[test]
fn a_catalog_of_100_000_items_is_read() {
    let items = 0..100_000;
    let name = |n| format!("<si><t>Organic green tea with jasmine, number {n}</t></si>");
    let row = |n| format!(r#"<row><c t="s"><v>{n}</v></c><c><v>2.5</v></c></row>"#);
    let book = Book {
        shared: items.clone().map(name).collect(),
        rows: items.map(row).collect(),
        is_stored: true,
        ..Book::default()
    };

    let csv = book.csv();
    assert_eq!(csv.lines().count(), 100_000);
    assert!(csv.ends_with(r#"number 99999","2.5""#));
}

#[test]
fn a_huge_text_is_refused_even_if_no_cell_uses_it() {
    let runs = format!("<si>{}</si>", "<r><t>0123456789</t></r>".repeat(14_000));
    for shared in [shared_text(2 * MIB), runs] {
        check_refused(
            &Book {
                shared,
                ..Book::default()
            }
            .file(),
        );
    }
}

#[test]
fn a_huge_cell_is_refused_even_if_it_is_not_compressed() {
    let book = Book {
        rows: format!("<row><c><f>{}</f></c></row>", "x".repeat(5 * MIB)),
        is_stored: true,
        ..Book::default()
    };
    check_refused(&book.file());
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_part_that_unpacks_to_too_much_is_refused_whatever_its_name() {
    for book in [
        Book {
            shared: padding(25 * MIB),
            ..Book::default()
        },
        Book {
            styles: padding(9 * MIB),
            ..Book::default()
        },
        Book {
            main: padding(9 * MIB),
            main_name: Some("b.xml"),
            ..Book::default()
        },
        Book {
            rows: padding(129 * MIB),
            is_stored: true,
            ..Book::default()
        },
    ] {
        check_refused(&book.file());
    }
}

#[test]
fn the_sizes_in_the_headers_are_not_trusted() {
    let mut file = Book {
        styles: padding(9 * MIB),
        ..Book::default()
    }
    .file();
    for (signature, offset) in [(b"PK\x03\x04", 22), (b"PK\x01\x02", 24)] {
        let styles = positions(&file, signature)[4];
        file[styles + offset..][..4].copy_from_slice(&100_u32.to_le_bytes());
    }
    check_refused(&file);
}

#[test]
fn a_part_that_is_not_needed_is_not_unpacked() {
    let book = Book {
        rows: HEADER.into(),
        other_parts: vec![("xl/theme/theme1.xml".into(), "<a>".repeat(MIB))],
        ..Book::default()
    };
    assert_eq!(book.csv(), r#""1","2""#);
}

#[test]
fn too_many_parts_are_refused() {
    let other_parts = Vec::from_iter((0..45_000).map(|n| (format!("{n:060}"), String::new())));
    check_refused(
        &Book {
            other_parts,
            ..Book::default()
        }
        .file(),
    );
}

#[test]
fn a_huge_declared_number_of_parts_is_refused() {
    let count = 1_000_000_u64.to_le_bytes();
    let record = [b"PK\x06\x06".as_slice(), &[0; 20], &count, &count, &[0; 16]].concat();
    check_refused(&[Book::default().file(), record].concat());
}

#[test]
fn declared_dimensions_and_counts_are_ignored() {
    let book = Book {
        before_rows: r#"<dimension ref="A1:XFD1048576"/>"#.into(),
        styles: r#"<cellXfs count="4000000000"/>"#.into(),
        rows: HEADER.into(),
        ..Book::default()
    };
    assert_eq!(book.csv(), r#""1","2""#);
}

#[test]
fn a_cell_outside_the_limits_or_out_of_order_is_refused() {
    for place in [
        "XFD3",
        "A1048577",
        "A99999999999",
        "ZZZZZZZZZZ3",
        "A0",
        "A1",
    ] {
        let rows = format!(r#"{HEADER}<row><c r="{place}"><v>1</v></c></row>"#);
        check_refused(
            &Book {
                rows,
                ..Book::default()
            }
            .file(),
        );
    }
}

#[test]
fn a_shared_text_counts_each_time_that_it_is_used() {
    let in_many_rows = format!("<row>{SHARED}</row>").repeat(600);
    let in_one_cell = SHARED.replace("<c", r#"<c r="A2""#).repeat(600);
    for rows in [in_many_rows, in_one_cell] {
        let shared = shared_text(120_000);
        check_refused(
            &Book {
                shared,
                rows,
                ..Book::default()
            }
            .file(),
        );
    }
}

#[test]
fn a_long_number_format_is_not_copied_for_each_style() {
    let code = format!("{}%", "0".repeat(500_000));
    let formats = format!(r#"<numFmts><numFmt numFmtId="164" formatCode="{code}"/></numFmts>"#);
    let styles = r#"<xf numFmtId="164"/>"#.repeat(20_000);
    let book = Book {
        styles: format!("{formats}<cellXfs><xf/>{styles}</cellXfs>"),
        rows: r#"<row><c s="20000"><v>0.07</v></c></row>"#.into(),
        ..Book::default()
    };
    assert_eq!(book.csv(), r#""7%","#);
}

#[test]
fn deep_or_unfinished_xml_is_refused() {
    let nested =
        |name: &str, depth| format!("<{name}>").repeat(depth) + &format!("</{name}>").repeat(depth);
    for rows in [
        nested("a", 100),
        nested(&"a".repeat(1000), 1),
        "<!--".into(),
    ] {
        check_refused(
            &Book {
                rows,
                ..Book::default()
            }
            .file(),
        );
    }
}
