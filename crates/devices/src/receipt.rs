//! The layout of a receipt.

use std::collections::BTreeMap;

use catalog::{Language, TaxId};
use money::{Money, Rate, Unit};
use sale::{CardApproval, CardPaid, Line, Receipt, Returner, Signature, TaxTotal, Tender, Totals};

use crate::words::Words;
use crate::{Align, Block, Document, Emphasis, Picture};
use i18n::paper;

/// Whether this is the first receipt of its sale.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PrintKind {
    #[default]
    Original,
    /// Marked as a reprint, so that it cannot pass for a second sale.
    Reprint,
}

/// The store's design for receipts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReceiptStyle {
    /// Rows under the store's name.
    pub address: Vec<String>,
    /// Text at the end; empty for none.
    pub footer: String,
    /// Above the store's name.
    pub logo: Option<Picture>,
    /// A QR code under the footer: its text, in which `{receipt}` stands for what the receipt's barcode says;
    /// empty for none.
    pub qr: String,
    pub language: Language,
    pub kind: PrintKind,
}

/// The letter that links a line to its row in the tax table.
type TaxLetters = BTreeMap<(TaxId, Rate, bool, bool), char>;

/// Lays out a receipt. The same receipt and style always give the same document.
pub fn document(receipt: &Receipt, style: &ReceiptStyle) -> Document {
    let mut paper = Paper::new(Document::new(style.language), &receipt.totals);
    paper.head(receipt, style);
    paper.goods(receipt.lines.iter(), &receipt.totals);
    paper.paid(receipt);
    paper.doc.push(Block::Rule);
    paper.taxes(&receipt.totals);
    paper.tail(receipt, style);
    paper.doc
}

/// A receipt, quote or order during layout.
pub(crate) struct Paper {
    pub(crate) doc: Document,
    words: Words,
    letters: TaxLetters,
}

impl Paper {
    /// Continues a document without a tax table.
    pub(crate) fn without_taxes(doc: Document) -> Paper {
        Paper {
            words: Words(doc.language()),
            letters: TaxLetters::new(),
            doc,
        }
    }

    /// Continues a document.
    pub(crate) fn new(doc: Document, totals: &Totals) -> Paper {
        Paper {
            letters: tax_letters(totals),
            ..Paper::without_taxes(doc)
        }
    }

    /// The lines, and their sums.
    pub(crate) fn goods<'a>(&mut self, lines: impl Iterator<Item = &'a Line>, totals: &Totals) {
        self.doc.push(Block::Rule);
        for line in lines {
            self.sold(line, totals);
        }
        self.doc.push(Block::Rule);
        self.sums(totals);
    }

    /// An indented row with details of the row above.
    fn detail(&mut self, text: &str) {
        self.doc.columns(Emphasis::Plain, &format!("  {text}"), "");
    }

    /// A label with an amount, leaving the column of the tax letters free.
    pub(crate) fn amount(&mut self, emphasis: Emphasis, label: &str, amount: Money) {
        let amount = format!("{}  ", self.words.money(amount));
        self.doc.columns(emphasis, label, &amount);
    }

    fn head(&mut self, receipt: &Receipt, style: &ReceiptStyle) {
        let (doc, words) = (&mut self.doc, self.words);
        store_head(doc, receipt, style);
        if receipt.detail.training {
            self.training();
            self.doc.push(Block::Blank);
        }
        let doc = &mut self.doc;
        if style.kind == PrintKind::Reprint {
            doc.text(Align::Center, Emphasis::Bold, words.say(paper::REPRINT));
            doc.push(Block::Blank);
        }
        voided(doc, receipt, words);
        let mut row = |left: &str, right: &str| doc.columns(Emphasis::Plain, left, right);
        row(
            &paper::Receipt {
                number: &receipt.id,
            }
            .said(words.0),
            &words.time(receipt.priced_at),
        );
        row(
            &paper::Cashier {
                name: &receipt.cashier_name,
            }
            .said(words.0),
            &receipt.lane_name,
        );
        if let Some(customer) = &receipt.customer {
            let label = paper::Customer { customer: "" }.said(words.0);
            row(label.trim_end(), &customer.to_string());
        }
        if let Some(reference) = &receipt.reference {
            row(words.say(paper::REFERENCE), reference);
        }
        if let Some(certificate) = &receipt.detail.terms.standing.exemption {
            row(words.say(paper::TAX_EXEMPTION), certificate);
        }
    }

    /// Makes clear that this is not a receipt.
    fn training(&mut self) {
        for phrase in [paper::TRAINING, paper::NO_RECEIPT] {
            let text = self.words.say(phrase);
            self.doc.text(Align::Center, Emphasis::Tall, text);
        }
    }

    /// One line of the sale: what, how much of it, its price, and its deposit.
    fn sold(&mut self, line: &Line, totals: &Totals) {
        let words = self.words;
        let Some(total) = totals.lines.iter().find(|total| total.line == line.number) else {
            self.doc
                .text(Align::Left, Emphasis::Plain, &line.description);
            return;
        };
        let key = (
            line.tax.id.clone(),
            line.tax.rate,
            line.tax.included,
            total.tax_detail.exempt,
        );
        let letter = self.letters.get(&key).copied().unwrap_or(' ');
        let extended = format!("{} {letter}", words.money(total.extended));
        self.doc
            .columns(Emphasis::Plain, &line.description, &extended);
        let (quantity, price) = (words.quantity(line.quantity), words.money(line.unit_price));
        match line.quantity.unit() {
            Unit::Each if line.quantity.pieces() == Some(1) => {}
            Unit::Each => self.detail(&format!("{quantity} × {price}")),
            unit => self.detail(&format!("{quantity} × {price} /{}", unit.symbol())),
        }
        self.about(line);
        for promotion in &total.promotions {
            let label = format!("  {}", promotion.name);
            self.amount(Emphasis::Plain, &label, -promotion.amount);
        }
        if let Some(deposit) = line.deposit.filter(|_| !total.deposit.is_zero()) {
            let each = words.money(deposit);
            let label = paper::DepositOf { quantity, each }.said(words.0);
            self.amount(Emphasis::Plain, &format!("  {label}"), total.deposit);
        }
    }

    /// Details that only some lines have.
    fn about(&mut self, line: &Line) {
        let (words, detail) = (self.words, &line.detail);
        if detail.tare_grams != 0 {
            let grams = detail.tare_grams.to_string();
            self.detail(&paper::LessPacking { grams }.said(words.0));
        }
        if let Some(serial) = &detail.marks.serial {
            self.detail(&paper::Serial { number: serial }.said(words.0));
        }
        if let Some(add_on) = &detail.marks.add_on {
            self.detail(&paper::AddOn { code: add_on }.said(words.0));
        }
        if let Some(number) = &detail.gift_card {
            let number = ending(number);
            self.detail(&match detail.returned {
                None => paper::LoadedOnto { number }.said(words.0),
                Some(_) => paper::TakenOff { number }.said(words.0),
            });
        }
        if let Some(changed) = &line.price_override {
            let by = changed.by.to_string();
            self.detail(
                &paper::PriceSetBy {
                    by,
                    reason: &changed.reason,
                }
                .said(words.0),
            );
        }
        if let Some(of) = &detail.returned {
            let source = of.line.to_string();
            self.detail(&match &of.unreceipted {
                None => paper::Returned {
                    receipt: &of.receipt,
                    line: source,
                }
                .said(words.0),
                Some(back) if back.from == Returner::Empties => {
                    words.say(paper::DEPOSIT_BACK).to_owned()
                }
                Some(_) => words.say(paper::RETURNED_WITHOUT).to_owned(),
            });
        }
        if let Some(changed) = &detail.tax_override {
            let by = changed.by.to_string();
            self.detail(
                &paper::TaxSetBy {
                    by,
                    reason: &changed.reason,
                }
                .said(words.0),
            );
        }
        for note in &detail.notes {
            self.detail(note);
        }
    }

    fn sums(&mut self, totals: &Totals) {
        let words = self.words;
        self.amount(Emphasis::Plain, words.say(paper::ITEMS), totals.gross);
        // If the lines show their discounts, the sum is enough here.
        match totals.lines.iter().any(|line| !line.promotions.is_empty()) {
            true => {
                let label = words.say(paper::DISCOUNTS);
                self.amount(Emphasis::Plain, label, -totals.discount);
            }
            false => {
                for promotion in &totals.promotions {
                    self.amount(Emphasis::Plain, &promotion.name, -promotion.amount);
                }
            }
        }
        for (phrase, amount) in [
            (paper::DEPOSITS, totals.deposits),
            (paper::TAX, totals.tax_added),
        ] {
            if !amount.is_zero() {
                self.amount(Emphasis::Plain, words.say(phrase), amount);
            }
        }
        let currency = totals.total.currency();
        let label = paper::Total {
            currency: currency.code(),
        }
        .said(words.0);
        self.amount(Emphasis::Tall, &label, totals.total);
    }

    fn paid(&mut self, receipt: &Receipt) {
        let words = self.words;
        for tender in &receipt.tenders {
            self.amount(Emphasis::Plain, words.tender(tender), tender.amount());
            if let Some(detail) = tender_detail(tender, words) {
                self.detail(&detail);
            }
            if let Tender::Card { amount, card } = tender {
                self.charged(card, tender.surcharge(), amount.is_negative());
            }
        }
        self.amount(Emphasis::Bold, words.say(paper::CHANGE), receipt.change);
        let saved = receipt.totals.discount;
        // A return also takes back what was saved on the goods, which is nothing to congratulate on.
        if !saved.is_zero() && !saved.is_negative() {
            let saved = words.money(saved);
            let saved = paper::Saved { amount: saved }.said(words.0);
            self.doc.push(Block::Blank);
            self.doc.text(Align::Center, Emphasis::Bold, &saved);
        }
        let points = receipt.totals.points_total();
        if points != 0 {
            let earned = paper::PointsEarned { points }.said(words.0);
            self.doc.text(Align::Center, Emphasis::Plain, &earned);
        }
        let coupons = receipt.detail.coupons_printed.iter();
        for coupon in coupons.filter(|_| !receipt.detail.training) {
            let label = words.say(paper::NEXT_COUPON);
            self.doc.push(Block::Blank);
            self.doc.text(Align::Center, Emphasis::Bold, label);
            if let Some(day) = &coupon.until {
                let until = paper::CouponUntil { day }.said(words.0);
                self.doc.text(Align::Center, Emphasis::Plain, &until);
            }
            // Most rolls are too narrow for the bars of such a long code, and show it as text.
            let code = coupon.handed().to_string();
            self.doc.push(Block::Qr(code.clone()));
            self.doc.push(Block::Barcode(code));
        }
    }

    /// The approval of a card payment, and any tip or surcharge.
    fn charged(&mut self, card: &CardPaid, surcharge: Option<Money>, is_back: bool) {
        let (words, approval) = (self.words, &card.approval);
        if let Some(text) = approval_text(approval, words) {
            self.detail(&text);
        }
        let tip = card.tip().map(|tip| if is_back { -tip } else { tip });
        for (phrase, extra) in [(paper::TIP, tip), (paper::SURCHARGE, surcharge)] {
            if let Some(extra) = extra {
                self.amount(Emphasis::Plain, words.say(phrase), extra);
            }
        }
        if tip.or(surcharge).is_some() {
            let phrase = if is_back {
                paper::CARD_REFUNDED
            } else {
                paper::CHARGED
            };
            self.amount(Emphasis::Plain, words.say(phrase), approval.amount);
        }
    }

    /// Each tax category with its rate, taxable amount and tax; below it the part of each authority, if there
    /// are several.
    pub(crate) fn taxes(&mut self, totals: &Totals) {
        let words = self.words;
        for tax in &totals.taxes {
            let letter = self.letters.get(&tax_key(tax)).copied().unwrap_or(' ');
            let mut label = letter.to_string();
            let included = tax.included.then(|| words.say(paper::INCLUDED));
            for word in included.into_iter().chain([tax.name.as_str()]) {
                label = format!("{label} {word}");
            }
            // Each authority has a rate of its own.
            if tax.parts.is_empty() {
                // A tax may be named after its rate.
                let rate = words.rate(tax.rate);
                if tax.name.replace(' ', "") != rate.replace(' ', "") {
                    label = format!("{label} {rate}");
                }
                if tax.exempt {
                    label = format!("{label} {}", words.say(paper::EXEMPT));
                }
                label = paper::Of {
                    part: label,
                    whole: words.money(tax.taxable),
                }
                .said(words.0);
            }
            self.amount(Emphasis::Plain, &label, tax.amount);
            for part in &tax.parts {
                let name = format!("    {} {}", part.name, words.rate(part.rate));
                let label = paper::Of {
                    part: name,
                    whole: words.money(part.taxable),
                }
                .said(words.0);
                self.amount(Emphasis::Plain, &label, part.amount);
            }
        }
    }

    fn tail(&mut self, receipt: &Receipt, style: &ReceiptStyle) {
        if !style.footer.trim().is_empty() {
            self.doc.push(Block::Blank);
            self.doc.text(Align::Center, Emphasis::Plain, &style.footer);
        }
        for note in &receipt.detail.notes {
            self.doc.push(Block::Blank);
            self.doc.text(Align::Left, Emphasis::Plain, note);
        }
        for tender in &receipt.tenders {
            if let Tender::Card { card, .. } = tender
                && !card.approval.customer_slip.is_empty()
            {
                self.doc.push(Block::Rule);
                terminal_text(&mut self.doc, &card.approval.customer_slip);
            }
        }
        if receipt.detail.voids.is_some() {
            sign_here(&mut self.doc);
        }
        self.signature(receipt);
        // The link would lead to a sale that does not exist.
        if !style.qr.is_empty() && !receipt.detail.training {
            self.doc.push(Block::Blank);
            self.doc
                .qr(&style.qr.replace("{receipt}", &receipt.barcode()));
        }
        self.doc.push(Block::Blank);
        match receipt.detail.training {
            true => self.training(),
            false => self.doc.push(Block::Barcode(receipt.barcode())),
        }
    }

    /// The signature of the receipt, as text and as a QR code with the signed data.
    fn signature(&mut self, receipt: &Receipt) {
        let Some(signature) = &receipt.detail.signature else {
            return;
        };
        let words = self.words;
        self.doc.push(Block::Blank);
        match signature {
            Signature::Due => {
                let text = words.say(paper::SIGNER_FAILED);
                self.doc.text(Align::Center, Emphasis::Bold, text);
            }
            Signature::Signed(link) => {
                let label = paper::Signature {
                    number: link.number,
                }
                .said(words.0);
                self.doc.text(Align::Center, Emphasis::Plain, &label);
                let text = &link.signature;
                self.doc.text(Align::Center, Emphasis::Plain, text);
                self.doc.qr(&link.code());
            }
        }
    }
}

/// The name and address of the store.
pub(crate) fn store_head(doc: &mut Document, receipt: &Receipt, style: &ReceiptStyle) {
    if let Some(logo) = &style.logo {
        doc.push(Block::Picture(logo.clone()));
    }
    doc.text(Align::Center, Emphasis::Tall, &receipt.store_name);
    for row in &style.address {
        doc.text(Align::Center, Emphasis::Plain, row);
    }
    doc.push(Block::Blank);
}

/// Says that this receipt voids another one, or was voided itself.
fn voided(doc: &mut Document, receipt: &Receipt, words: Words) {
    let rows = match (&receipt.detail.voids, &receipt.detail.voided_by) {
        (Some(voids), _) => {
            let by = voids.reason.by.to_string();
            let reason = paper::ByReason {
                by,
                reason: &voids.reason.reason,
            }
            .said(words.0);
            vec![
                paper::Voids {
                    receipt: &voids.receipt,
                }
                .said(words.0),
                reason,
            ]
        }
        (None, Some(by)) => vec![paper::VoidedBy { receipt: by }.said(words.0)],
        (None, None) => return,
    };
    doc.text(Align::Center, Emphasis::Tall, words.say(paper::VOID));
    for row in rows {
        doc.text(Align::Center, Emphasis::Plain, &row);
    }
    doc.push(Block::Blank);
}

/// Text from a card terminal. Its columns are made of spaces, so rows that fit stay unchanged.
pub(crate) fn terminal_text(doc: &mut Document, lines: &[String]) {
    for line in lines {
        doc.verbatim(line);
    }
}

/// A line to sign on.
pub(crate) fn sign_here(doc: &mut Document) {
    let label = Words(doc.language()).say(paper::SIGN_HERE);
    doc.push(Block::Blank);
    doc.push(Block::Blank);
    doc.push(Block::SignHere);
    doc.text(Align::Left, Emphasis::Plain, label);
}

/// The last digits of a gift card's number, so that nobody can spend a card with a lost receipt.
fn ending(number: &str) -> String {
    const SHOWN: usize = 4;
    let hidden = number.chars().count().saturating_sub(SHOWN);
    let shown: String = number.chars().skip(hidden).collect();
    format!("**** {shown}")
}

/// Details of a tender.
fn tender_detail(tender: &Tender, words: Words) -> Option<String> {
    match tender {
        Tender::Cash { .. } | Tender::Rounding { .. } => None,
        Tender::ForeignCash { given, rate, .. } => {
            let (much, rate) = (words.money(*given), words.decimal(rate));
            let currency = given.currency();
            Some(
                paper::ForeignRate {
                    amount: much,
                    currency: currency.code(),
                    rate,
                }
                .said(words.0),
            )
        }
        Tender::Voucher { number, face, .. } => Some(
            paper::Worth {
                number,
                amount: words.money(*face),
            }
            .said(words.0),
        ),
        Tender::FoodStamps { .. } => None,
        Tender::Cheque { number, .. } => Some(number.clone()),
        Tender::StoreCredit { number, .. } => {
            let number = sale::credit_note_label(number);
            Some(paper::CreditNote { number }.said(words.0))
        }
        Tender::GiftCard { number, left, .. } => Some(
            paper::Holds {
                number: ending(number),
                amount: words.money(*left),
            }
            .said(words.0),
        ),
        Tender::Points { points, left, .. } => {
            let (given, points) = (*points < 0, points.unsigned_abs());
            Some(match given {
                true => paper::PointsGiven { points, left }.said(words.0),
                false => paper::PointsSpent { points, left }.said(words.0),
            })
        }
        Tender::Account { customer, .. } => Some(paper::Customer { customer }.said(words.0)),
        Tender::Card { card, .. } => card_digits(&card.approval),
    }
}

/// The brand and last digits of a card.
pub(crate) fn card_digits(approval: &CardApproval) -> Option<String> {
    let brand = approval.brand.as_deref();
    let digits = approval.last_four.as_deref();
    let digits = digits.map(|digits| format!("**** {digits}"));
    let words: Vec<&str> = brand.into_iter().chain(digits.as_deref()).collect();
    Some(words.join(" ")).filter(|words| !words.is_empty())
}

/// The approval code, or that there is none yet; nothing if the terminal gave none.
pub(crate) fn approval_text(approval: &CardApproval, words: Words) -> Option<String> {
    if approval.charge_at.is_some() {
        return Some(words.say(paper::CHARGED_LATER).to_owned());
    }
    let code = approval.approval_code.as_deref()?;
    Some(match approval.offline {
        true => paper::ApprovalOffline { code }.said(words.0),
        false => paper::Approval { code }.said(words.0),
    })
}

fn tax_letters(totals: &Totals) -> TaxLetters {
    let taxes = totals.taxes.iter().zip('A'..='Z');
    taxes.map(|(tax, letter)| (tax_key(tax), letter)).collect()
}

fn tax_key(tax: &TaxTotal) -> (TaxId, Rate, bool, bool) {
    (tax.tax.clone(), tax.rate, tax.included, tax.exempt)
}
