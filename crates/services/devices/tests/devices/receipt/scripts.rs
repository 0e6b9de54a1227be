//! Tests printed receipts in many writing systems. Set `PRINTOUTS` to a directory to save them as images for
//! inspection.

use std::path::Path;

use devices::printer::{Printer, PrinterTimeouts};
use devices::{Document, DocumentFormat, receipt_document};

use super::interpreter::{Part, Printout, print};
use super::{plain, receipt, style};

struct SampleStore {
    language: &'static str,
    name: &'static str,
    address: &'static str,
    items: [&'static str; 4],
    footer: &'static str,
    /// Whether all of the store's text is in the printer's code page.
    fits_code_page: bool,
}

const STORES: [SampleStore; 10] = [
    SampleStore {
        language: "german",
        name: "Hofladen Müller",
        address: "Königstraße 12, 70173 Stuttgart",
        items: [
            "Brötchen mit Käse",
            "Vollmilch 3,5 % 1 l",
            "Äpfel »Elstar«",
            "Süßer Senf 200 ml",
        ],
        footer: "Vielen Dank für Ihren Einkauf!",
        fits_code_page: true,
    },
    SampleStore {
        language: "french",
        name: "Épicerie du Marché",
        address: "8, rue de l’Église, 69005 Lyon",
        items: [
            "Crème brûlée",
            "Bœuf haché 250 g",
            "Pâtes fraîches",
            "Café moulu – 100 % arabica",
        ],
        footer: "Merci et à bientôt !",
        fits_code_page: true,
    },
    SampleStore {
        language: "greek",
        name: "Παντοπωλείο Αθηνά",
        address: "Ερμού 24, Αθήνα",
        items: [
            "Γάλα φρέσκο 1 λίτρο",
            "Ψωμί ολικής άλεσης",
            "Φέτα βαρελίσια",
            "Ελαιόλαδο εξαιρετικό παρθένο 750 ml",
        ],
        footer: "Ευχαριστούμε για την προτίμησή σας",
        fits_code_page: false,
    },
    SampleStore {
        language: "russian",
        name: "Продукты на Садовой",
        address: "ул. Садовая, 7, Москва",
        items: [
            "Молоко 1 л",
            "Хлеб ржаной",
            "Сметана 20 %",
            "Ёжик шоколадный",
        ],
        footer: "Спасибо за покупку!",
        fits_code_page: false,
    },
    SampleStore {
        language: "arabic",
        name: "بقالة النور",
        address: "شارع الملك فهد، الرياض",
        items: [
            "حليب كامل الدسم 1 لتر",
            "خبز عربي",
            "تمر المدينة 500 غ",
            "لبن",
        ],
        footer: "شكرا لزيارتكم",
        fits_code_page: false,
    },
    SampleStore {
        language: "hebrew",
        name: "מכולת השכונה",
        address: "רחוב הרצל 12, תל אביב",
        items: ["חלב 3% 1 ליטר", "לחם אחיד", "קוטג' 250 גרם", "עגבניות"],
        footer: "תודה ולהתראות",
        fits_code_page: false,
    },
    SampleStore {
        language: "hindi",
        name: "शर्मा किराना स्टोर",
        address: "12 गांधी मार्ग, दिल्ली",
        items: ["दूध 1 लीटर", "गेहूँ का आटा 5 किलो", "बासमती चावल", "हल्दी पाउडर"],
        footer: "धन्यवाद, फिर आइए",
        fits_code_page: false,
    },
    SampleStore {
        language: "thai",
        name: "ร้านสมชาย",
        address: "ถนนสุขุมวิท กรุงเทพฯ",
        items: ["นมสด 1 ลิตร", "ข้าวหอมมะลิ 5 กก.", "น้ำปลา", "ไข่ไก่ 10 ฟอง"],
        footer: "ขอบคุณที่ใช้บริการ",
        fits_code_page: false,
    },
    SampleStore {
        language: "japanese",
        name: "さくら商店",
        address: "東京都千代田区丸の内1-2-3",
        items: ["牛乳 1リットル", "食パン 6枚切", "おにぎり 鮭", "冷凍餃子"],
        footer: "ありがとうございました",
        fits_code_page: false,
    },
    SampleStore {
        language: "chinese",
        name: "幸福超市",
        address: "北京市朝阳区建国路88号",
        items: ["牛奶 1升", "全麦面包", "西红柿", "冷冻饺子 500克"],
        footer: "谢谢惠顾",
        fits_code_page: false,
    },
];

impl SampleStore {
    fn receipt(&self) -> Document {
        let sold = self.items.map(|name| plain(name, "1.99"));
        let mut receipt = receipt(&sold, &[], &["20.00"]);
        receipt.store_name = self.name.to_owned();
        let mut style = style();
        style.address = vec![self.address.to_owned()];
        style.footer = self.footer.to_owned();
        receipt_document(&receipt, &style)
    }
}

/// Returns the bytes sent to a printer with the given address suffix, such as `,58mm`.
fn printed_bytes(suffix: &str, document: &Document) -> Vec<u8> {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("printouts.bin");
    let at = format!("{}{suffix}", path.display()).parse().unwrap();
    let mut printer = Printer::new(at, PrinterTimeouts::default());
    assert_eq!(printer.missing_characters(document), "");
    printer.print(1, document).unwrap();
    std::fs::read(path).unwrap()
}

/// Saves a file for inspection if `PRINTOUTS` is set.
fn save(name: &str, contents: impl FnOnce() -> Vec<u8>) {
    if let Some(dir) = std::env::var_os("PRINTOUTS") {
        std::fs::write(Path::new(&dir).join(name), contents()).unwrap();
    }
}

fn without_spaces(text: &str) -> String {
    text.replace(' ', "")
}

fn images(printout: &Printout) -> impl Iterator<Item = &[Vec<bool>]> {
    printout.parts.iter().filter_map(|part| match part {
        Part::Image(top, high) => Some(&printout.dots[*top..top + high]),
        _ => None,
    })
}

/// Returns whether the system fonts cover `text`, and reports a skip if they do not.
fn has_fonts_for(text: &str) -> bool {
    let missing = devices::missing_characters(text);
    if !missing.is_empty() {
        testkit::skip(&format!("fonts for {missing}"));
    }
    missing.is_empty()
}

#[test]
fn a_receipt_in_each_language_prints_without_images() {
    let receipt = receipt(&[plain("Crème\u{202f}€", "1234.50")], &[], &["2000.00"]);
    for language in catalog::Language::ALL {
        let mut style = style();
        style.locale = language.into();

        let printout = print(&printed_bytes("", &receipt_document(&receipt, &style)), 512);
        assert_eq!(images(&printout).count(), 0, "{language:?}");
    }
}

#[test]
fn a_receipt_in_the_code_page_is_readable_on_every_roll() {
    check_readable(true);
}

#[test]
#[ignore = "needs fonts; run with --include-ignored"]
fn a_receipt_is_readable_in_every_script_on_every_roll() {
    if has_fonts_for(&STORES.map(|store| store.name).concat()) {
        check_readable(false);
    }
}

fn check_readable(fits_code_page: bool) {
    let rolls = [
        ("", 512, true),
        (",48columns", 576, true),
        (",58mm,no-cutter", 384, false),
    ];
    for store in STORES
        .iter()
        .filter(|store| store.fits_code_page == fits_code_page)
    {
        let document = store.receipt();
        for (roll, width, is_cut) in rolls {
            let printout = print(&printed_bytes(roll, &document), width);
            assert_eq!(printout.is_cut, is_cut);
            save(&format!("{}-{width}.png", store.language), || {
                printout.to_png()
            });
            let text = printout.parts.iter().filter_map(|part| match part {
                Part::Text(text) => Some(text.as_str()),
                _ => None,
            });
            let text: String = text.collect();
            assert!(!text.contains(['?', '\u{fffd}']), "{text}");
            assert!(text.contains("TOTAL"), "{text}");
            let mut names = store.items.iter().chain([&store.name]);
            if store.fits_code_page {
                // Ignore spaces, because long names are wrapped.

                assert!(names.all(|name| without_spaces(&text).contains(&without_spaces(name))))
            } else {
                // The store name, the address, four items and the footer each need an image.
                assert!(images(&printout).count() >= 7, "{}", store.language)
            }
            for picture in images(&printout) {
                assert!(
                    picture.iter().flatten().any(|dot| *dot),
                    "{}",
                    store.language
                );
            }
        }
        let pdf = DocumentFormat::Pdf.render(&document, store.name);
        save(&format!("{}.pdf", store.language), || pdf);
        let page = String::from_utf8(DocumentFormat::Html.render(&document, store.name)).unwrap();
        assert!(store.items.iter().all(|name| page.contains(name)), "{page}");
    }
}

/// Prints `text` as an item name and returns the resulting dots.
fn printed_dots(text: &'static str) -> Vec<Vec<bool>> {
    let store = SampleStore {
        name: "Shop",
        address: "Street",
        items: [text, "1", "2", "3"],
        footer: "Bye",
        ..STORES[0]
    };
    let printout = print(&printed_bytes("", &store.receipt()), 512);
    let picture = images(&printout).next().expect("a row printed as an image");
    // Exclude the amount column.
    let rows = picture.iter().map(|row| row[..300].to_vec());
    rows.collect()
}

/// Counts the groups of connected black dots.
fn count_components(mut dots: Vec<Vec<bool>>) -> usize {
    let mut count = 0;
    while let Some(y) = dots.iter().position(|row| row.contains(&true)) {
        let x = dots[y]
            .iter()
            .position(|dot| *dot)
            .expect("the row has a black dot");
        let mut next = vec![(x, y)];
        while let Some((x, y)) = next.pop() {
            if std::mem::take(&mut dots[y][x]) {
                let around = |at: usize, end: usize| at.saturating_sub(1)..(at + 2).min(end);
                let rows = around(y, dots.len());
                next.extend(rows.flat_map(|y| around(x, 300).map(move |x| (x, y))));
            }
        }
        count += 1;
    }
    count
}

#[test]
#[ignore = "needs fonts; run with --include-ignored"]
fn text_is_shaped_and_ordered_according_to_its_script() {
    if !has_fonts_for("حש") {
        return;
    }

    // Arabic letters are joined within a word.
    assert_eq!(count_components(printed_dots("ححح")), 1);
    assert_eq!(count_components(printed_dots("ح ح ح")), 3);
    // Hebrew is written right to left, so the first letter must be on the right. That letter is easy to
    // identify because it does not reach the baseline.
    let dots = printed_dots("ישש");
    let is_black = |x: &usize| dots.iter().any(|row| row[*x]);
    let left = (0..300).find(is_black).expect("letters");
    let right = (0..300).rfind(is_black).expect("letters");
    let lowest = |x: usize| dots.iter().rposition(|row| row[x]).expect("a dot");
    assert!(
        lowest(right) < lowest(left + 4),
        "{} {}",
        lowest(right),
        lowest(left + 4)
    );
}

/// Reads Star raster data back into rows of dots, following the command specification.
fn star_rows(bytes: &[u8]) -> Vec<Vec<bool>> {
    let job = bytes.strip_prefix(b"\x1b*rR\x1b*rA\x1b*rP0\0").unwrap();
    let mut rest = job.strip_suffix(b"\x1b*rB").unwrap();
    let mut rows = Vec::new();
    while let [b'b', low, high, data @ ..] = rest {
        let (row, next) = data.split_at(u16::from_le_bytes([*low, *high]).into());
        assert!(row.len() <= 72, "the print head has 576 dots");
        let dots = row
            .iter()
            .flat_map(|byte| (0..8).map(move |bit| byte & (0x80 >> bit) != 0));
        rows.push(dots.collect());
        rest = next;
    }
    assert_eq!(rest, b"");
    rows
}

#[test]
#[ignore = "needs fonts; run with --include-ignored"]
fn printers_without_the_code_page_get_the_same_receipt_as_images() {
    if !has_fonts_for("Ż") {
        return;
    }
    let document = STORES[0].receipt();
    let printout = print(&printed_bytes(",image", &document), 512);
    assert_eq!(images(&printout).count(), printout.parts.len());
    save("images.png", || printout.to_png());

    // The two printers have different margins, so compare each row from its first dot to its last.
    let ink = |rows: &[Vec<bool>]| {
        let text =
            |row: &Vec<bool>| String::from_iter(row.iter().map(|dot| if *dot { '#' } else { ' ' }));
        let rows = rows.iter().map(|row| text(row).trim().to_owned());
        Vec::from_iter(rows.filter(|row| !row.is_empty()))
    };
    let star = ink(&star_rows(&printed_bytes(",star", &document)));
    assert!(star.len() > 200);
    assert!(star == ink(&printout.dots));
}
