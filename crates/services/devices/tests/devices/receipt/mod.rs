//! Compares receipts with golden files. After an intentional change, run with `UPDATE_GOLDEN=1` and review
//! the diff.

mod amounts;
mod interpreter;
mod scripts;

use catalog::{Language, Tier};
use devices::{
    Bitmap, Document, DocumentFormat, PrintKind, ReceiptAttachment, ReceiptStyle, receipt_document,
    render_text,
};
use model::{
    CardApproval, Cart, DocumentKind, Line, LineData, LineTax, LineTotal, LocalTime,
    OverrideReason, PointsTotal, PostVoid, PromotionTotal, Receipt, SavedDocument, TaxPartTotal,
    TaxTotal, Tender, Totals,
};
use money::{Currency, Money, Quantity, Rate, Rounding};
use testkit::journals;

fn money(text: &str) -> Money {
    Money::parse(text, Currency::USD).expect("a literal amount")
}

struct SoldItem {
    description: &'static str,
    quantity: Quantity,
    unit_price: &'static str,
    discount: &'static str,
    deposit: Option<&'static str>,
    tax: Tax,
}

/// The id, name and percentage of a tax, and whether prices include it.
type Tax = (&'static str, &'static str, &'static str, bool);

const FOOD: Tax = ("food", "Food", "2.25", false);
const STANDARD: Tax = ("standard", "Sales tax", "8.25", false);
const VAT: Tax = ("vat", "VAT", "19", true);

fn plain(description: &'static str, unit_price: &'static str) -> SoldItem {
    SoldItem {
        description,
        quantity: Quantity::ONE,
        unit_price,
        discount: "0",
        deposit: None,
        tax: FOOD,
    }
}

fn line(number: u32, sold: &SoldItem) -> Line {
    let (id, name, rate, included) = sold.tax;
    Line::from(LineData {
        number,
        item: "1".into(),
        code: "1".to_owned(),
        description: sold.description.to_owned(),
        department: "grocery".into(),
        brand: None,
        quantity: sold.quantity,
        unit_price: money(sold.unit_price),
        deposit: sold.deposit.map(money),
        tax: LineTax {
            id: id.into(),
            name: name.to_owned(),
            rate: Rate::parse_percent(rate).expect("a literal rate"),
            included,
            parts: Vec::new(),
        },
        price_override: None,
        voided: false,
        detail: Default::default(),
    })
}

fn line_total(sold: &SoldItem, line: &Line) -> LineTotal {
    let extended = line
        .unit_price
        .for_quantity(line.quantity, Rounding::HalfUp);
    let net = extended - money(sold.discount);
    LineTotal {
        discount: money(sold.discount),
        deposit: line.deposit.map_or(money("0"), |deposit| {
            deposit.times(line.quantity.pieces().unwrap_or(1))
        }),
        tax: if line.tax.included {
            net.included_tax(line.tax.rate, Rounding::HalfUp)
        } else {
            net.share(line.tax.rate, Rounding::HalfUp)
        },
        ..journals::line_total(line.number, extended)
    }
}

fn taxes(lines: &[Line], totals: &[LineTotal]) -> Vec<TaxTotal> {
    let mut taxes: Vec<TaxTotal> = Vec::new();
    for (line, total) in lines.iter().zip(totals) {
        let net = total.net();
        match taxes.iter_mut().find(|tax| tax.tax == line.tax.id) {
            Some(tax) => {
                tax.taxable += net;
                tax.amount += total.tax;
            }
            None => taxes.push(TaxTotal {
                tax: line.tax.id.clone(),
                name: line.tax.name.clone(),
                rate: line.tax.rate,
                included: line.tax.included,
                taxable: net,
                amount: total.tax,
                exempt: false,
                parts: Vec::new(),
            }),
        }
    }
    taxes
}

fn receipt(sold: &[SoldItem], promotions: &[(&str, &str)], cash: &[&str]) -> Receipt {
    let lines: Vec<Line> = (1..).zip(sold).map(|(n, s)| line(n, s)).collect();
    let mut line_totals: Vec<LineTotal> = sold
        .iter()
        .zip(&lines)
        .map(|(sold, line)| line_total(sold, line))
        .collect();
    let promotions = Vec::from_iter(promotions.iter().map(|(name, amount)| PromotionTotal {
        promotion: name.to_string(),
        name: name.to_string(),
        amount: money(amount),
        times: 1,
        funded_by: None,
        shared: false,
    }));
    if let Some(discounted) = line_totals.iter_mut().find(|it| !it.discount.is_zero()) {
        discounted.promotions.clone_from(&promotions);
    }
    let sum = |of: fn(&LineTotal) -> Money| line_totals.iter().map(of).sum::<Money>();
    let taxes = taxes(&lines, &line_totals);
    let tax_of = |included: bool| {
        let wanted = taxes.iter().filter(|tax| tax.included == included);
        wanted.map(|tax| tax.amount).sum::<Money>()
    };
    let gross = sum(|t| t.extended);
    let discount = sum(|t| t.discount);
    let deposits = sum(|t| t.deposit);
    let total = gross - discount + deposits + tax_of(false);

    let cash = cash.iter().copied().map(money);
    let at = LocalTime {
        unix_ms: 1_795_873_620_000,
        offset_minutes: -300,
    };
    let empty = journals::receipt(journals::cart_id('a', 42), journals::DAY, &[]);
    Receipt {
        store_name: "Harbour Street Market".to_owned(),
        cashier_name: "Ann Miller".to_owned(),
        day: at.business_day(),
        opened_at: at,
        priced_at: at,
        lines,
        totals: Totals {
            promotions,
            tax_added: tax_of(false),
            tax_included: tax_of(true),
            lines: line_totals,
            taxes,
            gross,
            discount,
            deposits,
            total,
            ..empty.totals
        },
        change: cash.clone().sum::<Money>() - total,
        tenders: cash.map(|amount| Tender::Cash { amount }).collect(),
        ..empty
    }
}

fn milk_receipt(cash: &str) -> Receipt {
    receipt(&[plain("Milk 1 l", "1.09")], &[], &[cash])
}

fn coupon(code: &str) -> model::PrintedCoupon {
    model::PrintedCoupon {
        code: code.to_owned(),
        serial: "1-000042-9XW2M4TB".to_owned(),
        until: Some("2026-12-11".parse().unwrap()),
        ..Default::default()
    }
}

fn style() -> ReceiptStyle {
    ReceiptStyle {
        locale: Language::English.into(),
        address: vec!["12 Harbour Street".to_owned(), "Tel. 555 0100".to_owned()],
        footer: "Thank you. Please come again.".to_owned(),
        ..ReceiptStyle::default()
    }
}

/// A Base64-encoded PNG image of two nested squares, 16 by 16 dots in size.
const LOGO: &str = "iVBORw0KGgoAAAANSUhEUgAAABAAAAAQAQAAAAA3iMLMAAAAF0lEQVR42mNgYGCo/4dAFXLoCFmWgQEAcXEPbTZYubMAAAAASUVORK5CYII=";

/// Compares bytes with a golden file. If `UPDATE_GOLDEN` is set, writes the file first.
fn check_golden(name: &str, got: &[u8]) {
    let path = format!("{}/tests/golden/{name}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, got).expect("the golden file can be written");
    }
    let expected = std::fs::read(&path).expect("the golden file exists");
    assert!(
        got == expected,
        "{name} differs:\n{}",
        String::from_utf8_lossy(got)
    );
}

/// Compares a receipt with its golden files, and returns its text.
fn check(name: &str, receipt: &Receipt, style: &ReceiptStyle) -> String {
    check_document(name, &receipt_document(receipt, style))
}

fn check_document(name: &str, document: &Document) -> String {
    let text = render_text(document);
    for row in text.lines() {
        assert!(row.chars().count() <= devices::RECEIPT_COLUMNS, "{row}");
    }
    check_golden(&format!("{name}.txt"), text.as_bytes());
    let formats = match name {
        "everything" | "pictures" => DocumentFormat::ALL.to_vec(),
        // Glyphs outside the code page depend on the system fonts, so compare only the HTML.
        "letters" => vec![DocumentFormat::Html],
        _ => vec![DocumentFormat::Escpos],
    };
    for format in formats.into_iter().filter(|f| *f != DocumentFormat::Text) {
        let bytes = format.render(document, "Receipt 1-000042");
        check_golden(&format!("{name}.{}", format.name()), &bytes);
    }
    text
}

#[test]
fn one_item_paid_exactly() {
    let mut receipt = receipt(&[plain("Whole wheat bread 500 g", "2.79")], &[], &["2.85"]);
    receipt.reference = Some("kiosk-7".to_owned());
    check("one_item", &receipt, &style());
}

fn everything() -> Receipt {
    let sold = [
        SoldItem {
            quantity: Quantity::from_grams(455),
            ..plain("Bananas", "1.99")
        },
        SoldItem {
            quantity: Quantity::each(3),
            discount: "1.49",
            deposit: Some("0.25"),
            tax: STANDARD,
            ..plain("Cola 0.5 l", "1.49")
        },
        plain(
            "Extra virgin olive oil from the southern hills, cold pressed, 750 ml",
            "14.90",
        ),
        SoldItem {
            tax: VAT,
            ..plain("Gift wrap", "1.19")
        },
    ];
    let mut receipt = receipt(&sold, &[("3 for 2 on cola", "1.49")], &["10.00", "20.00"]);
    receipt.customer = Some("900017".into());
    receipt.lines[2].price_override = Some(OverrideReason {
        by: "201".into(),
        reason: "shelf label".to_owned(),
    });
    receipt
}

#[test]
fn a_receipt_with_every_feature() {
    check("everything", &everything(), &style());
}

#[test]
fn a_receipt_is_written_in_the_language_of_the_store() {
    for language in Language::ALL
        .into_iter()
        .filter(|l| *l != Language::English)
    {
        let style = ReceiptStyle {
            footer: String::new(),
            locale: language.into(),
            ..style()
        };
        let name = format!("everything-{}", language.code());
        check(&name, &everything(), &style);
    }
}

#[test]
fn card_payments_are_shown_without_the_card_number() {
    let mut receipt = milk_receipt("0.10");
    receipt
        .tenders
        .push(card("1.00", "1.20", Some("0.20"), true));
    receipt.tenders.push(card("-0.01", "0.01", None, false));
    check("card", &receipt, &style());
}

fn card(amount: &str, charged: &str, tip: Option<&str>, has_details: bool) -> Tender {
    let detail = |text: &str| has_details.then(|| text.to_owned());
    let approval = CardApproval {
        tip: tip.map(money),
        brand: detail("VISA"),
        last_four: detail("0119"),
        token: Some("tok-1".to_owned()),
        approval_code: detail("000001"),
        offline: has_details,
        ..journals::card_approval(money(charged).minor(), "4242")
    };
    Tender::Card {
        amount: money(amount),
        card: Box::new(journals::card_payment(7, approval)),
    }
}

#[test]
fn terminal_text_is_printed_and_the_card_slip_has_a_signature_line() {
    let mut receipt = milk_receipt("0.11");
    let mut paid = card("1.00", "1.00", None, true);
    if let Tender::Card { card, .. } = &mut paid {
        let approval = &mut card.approval;
        approval.slip = vec!["MERCHANT COPY".to_owned()];
        approval.customer_slip = vec![
            "CUSTOMER COPY".to_owned(),
            "AID:   A0000000031010".to_owned(),
        ];
        approval.signature = true;
    }
    receipt.tenders.push(paid);
    assert!(devices::requires_signature(&receipt));
    check("card_signed", &receipt, &style());
    let printed = ReceiptAttachment::CardSlip
        .build_document(&receipt, &style())
        .unwrap();
    check_document("card_slip_signed", &printed);
}

#[test]
fn a_void_receipt_is_marked_and_has_a_signature_line() {
    let mut void = milk_receipt("1.11");
    void.detail.voids = Some(Box::new(PostVoid {
        duplicate_of: None,
        receipt: "1-000041".into(),
        reason: OverrideReason {
            by: "102".into(),
            reason: "the wrong customer".to_owned(),
        },
        released: Vec::new(),
        coupons: Vec::new(),
    }));
    check("void", &void, &style());
    void.detail.voids = None;
    void.detail.voided_by = Some("1-000043".into());
    let text = render_text(&receipt_document(&void, &style()));
    assert!(text.contains("voided by receipt 1-000043"), "{text}");
}

#[test]
fn a_receipt_has_the_logo_and_the_link_of_the_store() {
    let style = ReceiptStyle {
        logo: Some(Bitmap::from_base64(LOGO).unwrap()),
        qr: "https://example.com/r/{receipt}".to_owned(),
        ..style()
    };
    let mut receipt = milk_receipt("5.00");
    check("pictures", &receipt, &style);
    receipt.detail.training = true;
    let text = render_text(&receipt_document(&receipt, &style));
    assert!(!text.contains("example.com"), "{text}");
}

/// Returns a cart that has been saved as a quote or order.
fn saved_cart(sold: Receipt, kind: DocumentKind) -> Cart {
    Cart {
        lines: sold.lines,
        customer: Some(("900017".into(), Tier::Gold)),
        notes: vec!["Ring twice.".to_owned()],
        document: Some(Box::new(SavedDocument {
            kind,
            until: Some("2026-12-24".parse().unwrap()),
            due: sold.totals.total,
            totals: Box::new(sold.totals),
        })),
        ..Cart::new(sold.cart, sold.book, sold.day, sold.opened_at)
    }
}

#[test]
fn quote_and_order_tickets_itemize_their_price() {
    let check = |name: &str, open: &Cart, language: Language| {
        let at = open.opened_at;
        let printed = devices::suspend_ticket_document(
            "S1-7",
            open,
            "Harbour Street Market",
            at,
            language.into(),
        );
        check_document(name, &printed);
    };
    let quote = saved_cart(everything(), DocumentKind::Quote);
    check("quote", &quote, Language::German);
    let mut order = saved_cart(everything(), DocumentKind::Order);
    order.tenders = vec![Tender::Cash {
        amount: money("5.00"),
    }];
    check("order", &order, Language::English);
}

#[test]
fn receipt_attachments_are_laid_out() {
    let mut receipt = everything();
    receipt.lines[1].detail.marks.serial = Some("SN-1".to_owned());
    let style = style();
    let lay_out = |attachment: ReceiptAttachment, receipt: &Receipt| {
        attachment.build_document(receipt, &style)
    };
    assert_eq!(lay_out(ReceiptAttachment::CardSlip, &receipt), None);
    assert_eq!(lay_out(ReceiptAttachment::StoreCredit, &receipt), None);
    receipt.tenders = vec![
        card("1.00", "1.20", Some("0.20"), true),
        card("-0.01", "0.01", None, false),
        Tender::StoreCredit {
            number: "C1-000007".into(),
            amount: money("2.00"),
        },
        Tender::StoreCredit {
            number: "C1-000042".into(),
            amount: money("-12.50"),
        },
    ];
    let mut in_training = receipt.clone();
    in_training.detail.training = true;
    for (name, attachment) in [
        ("gift", ReceiptAttachment::GiftReceipt),
        ("card_slip", ReceiptAttachment::CardSlip),
        ("store_credit", ReceiptAttachment::StoreCredit),
    ] {
        check_document(name, &lay_out(attachment, &receipt).unwrap());
        assert_eq!(
            lay_out(attachment, &in_training),
            None,
            "{name} in training mode"
        );
    }
    let gift = render_text(&lay_out(ReceiptAttachment::GiftReceipt, &receipt).unwrap());
    assert!(!gift.contains("14.90"), "{gift}");
    receipt.detail.store = "K7QF".to_owned();
    let credit = render_text(&lay_out(ReceiptAttachment::StoreCredit, &receipt).unwrap());
    assert_eq!(credit.matches("C1-000042-K7QF").count(), 2, "{credit}");
}

#[test]
fn a_reprint_is_marked() {
    let receipt = milk_receipt("5.00");
    let style = ReceiptStyle {
        kind: PrintKind::Reprint,
        ..ReceiptStyle::default()
    };
    check("reprint", &receipt, &style);
}

#[test]
fn a_training_receipt_is_marked_and_has_no_barcodes() {
    let mut receipt = milk_receipt("5.00");
    receipt.id = "T3-000042".into();
    receipt.detail.coupons_printed = vec![coupon("SPRING")];
    receipt.detail.training = true;
    let text = check("training", &receipt, &style());
    assert_eq!(text.matches("*** TRAINING ***").count(), 2, "{text}");
    // A training receipt has nothing that can be scanned.
    assert!(!text.contains("SPRING") && !text.contains("*T3-"), "{text}");
}

#[test]
fn descriptions_may_contain_non_ascii_and_control_characters() {
    let sold = [
        plain("Crème brûlée à la café €", "3.50"),
        plain("Żubrówka łosoś 漢字", "4.00"),
        plain("Bell\x07 and \x1b@ reset", "1.00"),
    ];
    let receipt = receipt(&sold, &[], &["8.70"]);
    check("letters", &receipt, &style());
    let receipt = self::receipt(&sold[2..], &[], &["8.70"]);
    let bytes = DocumentFormat::Escpos.render(&receipt_document(&receipt, &style()), "");
    let resets = bytes.windows(2).filter(|w| w == b"\x1b@").count();
    assert_eq!(resets, 1, "a description must not inject printer commands");
}

#[test]
fn tax_authorities_and_exemptions_are_listed() {
    let sold = [
        SoldItem {
            tax: STANDARD,
            ..plain("Winter coat", "120.00")
        },
        SoldItem {
            tax: STANDARD,
            ..plain("Shirt, exempt when it was bought", "60.00")
        },
    ];
    let mut receipt = receipt(&sold, &[], &["200.00"]);
    receipt.detail.terms.customer_snapshot.exemption = Some("EX-17".to_owned());
    receipt.lines[0].detail.marks.serial = Some("SN-1".to_owned());
    receipt.lines[1].detail.tare_grams = 20;
    receipt.totals.lines[1].tax_detail.exempt = true;
    let part = |name: &str, percent: &str, amount: &str| TaxPartTotal {
        name: name.to_owned(),
        rate: Rate::parse_percent(percent).unwrap(),
        taxable: money("120.00"),
        amount: money(amount),
    };
    let shared = &mut receipt.totals.taxes[0];
    shared.taxable = money("120.00");
    shared.amount = money("9.90");
    shared.parts = vec![
        part("State", "4", "4.80"),
        part("City of New York, transport district", "4.25", "5.10"),
    ];
    let mut exempt = shared.clone();
    exempt.exempt = true;
    exempt.parts.clear();
    exempt.taxable = money("60.00");
    exempt.amount = money("0");
    receipt.totals.taxes.push(exempt);
    receipt.totals.tax_added = money("9.90");
    receipt.totals.total = money("189.90");
    receipt.change = money("10.10");
    check("taxes", &receipt, &style());
}

#[test]
fn a_tax_is_printed_as_a_rate_of_its_base_only_if_it_multiplies() {
    // The lines are rounded one by one, so two at 1.20 pay 0.06, although 2.25% of 2.40 is 0.054.
    for (price, expected, absent) in [
        ("4.00", "A Food 2.25% of 8.00", "rounded"),
        ("1.20", "2.40, rounded per item", "% of"),
    ] {
        let receipt = receipt(&[plain("Tea", price), plain("Tea", price)], &[], &["9.00"]);
        let text = render_text(&receipt_document(&receipt, &style()));
        assert!(text.contains(expected) && !text.contains(absent), "{text}");
        assert_eq!(text.matches("Tea").count(), 1, "{text}");
    }
}

#[test]
fn each_line_lists_its_discounts() {
    let sold = [
        SoldItem {
            discount: "1.60",
            ..plain("Soap", "4.00")
        },
        plain("Milk 1 l", "1.09"),
    ];
    let offers = [("Soap week", "1.00"), ("Dented", "0.60")];
    let mut receipt = receipt(&sold, &offers, &["5.00"]);
    receipt.totals.points = vec![PointsTotal {
        lines: Vec::new(),
        promotion: "double".to_owned(),
        name: "Double points".to_owned(),
        points: 18,
    }];
    receipt.detail.coupons_printed = vec![coupon("AUTUMN")];
    check("promotions", &receipt, &style());
}
