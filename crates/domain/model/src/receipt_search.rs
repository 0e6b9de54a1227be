//! The rule by which a text finds receipts, at a register and in the back office.
//!
//! A receipt has *terms*, and each word of the text stands for some terms. A receipt is found if, for every word,
//! it has one of that word's terms or the word names its customer. A register applies this to one receipt at a
//! time, and the reports store each receipt's terms. A customer's details are never a term, because erasure does
//! not reach the reports.

use std::collections::BTreeSet;

use catalog::{Customer, CustomerId, ItemCode, Locale, RecordId, Reference, fold_text};
use itertools::Itertools;
use money::Money;

use crate::{BusinessDay, Receipt, ReceiptCode};

/// The number of words that are searched for. Any others are ignored.
const WORDS_MAX: usize = 12;
/// A search for customers is audited, so the first keystrokes do not start one.
const NAME_CHARS_MIN: usize = 3;

/// A value by which a receipt can be found. Case and accents are folded.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReceiptTerm {
    /// The total or a payment, in minor units and without its sign.
    Amount(u64),
    /// The whole of a receipt number, an item's id or code, a cashier's number or a card's last four digits.
    Code(String),
    /// A receipt has one text, with its number and the names of its items and cashier. Any part of it matches.
    Text(String),
}

impl ReceiptTerm {
    fn amount(amount: Money) -> ReceiptTerm {
        ReceiptTerm::Amount(amount.minor().unsigned_abs())
    }

    fn code(code: &str) -> ReceiptTerm {
        ReceiptTerm::Code(fold_text(code.trim_start_matches('0')))
    }

    fn includes(&self, wanted: &ReceiptTerm) -> bool {
        match (self, wanted) {
            (ReceiptTerm::Text(text), ReceiptTerm::Text(part)) => text.contains(part),
            _ => self == wanted,
        }
    }
}

impl Receipt {
    /// Returns the terms by which this receipt is found. The reports store them, so a change here needs a new
    /// derivation version there.
    pub fn search_terms(&self) -> BTreeSet<ReceiptTerm> {
        let mut terms = BTreeSet::from([
            ReceiptTerm::amount(self.totals.total),
            ReceiptTerm::code(&self.id),
            ReceiptTerm::code(&self.full_code()),
            ReceiptTerm::code(self.cashier.number()),
        ]);
        for tender in &self.tenders {
            let digits = tender
                .card()
                .and_then(|card| card.approval.last_four.as_deref());
            terms.extend(digits.map(ReceiptTerm::code));
            terms.insert(ReceiptTerm::amount(tender.amount()));
        }

        let mut text = format!("{} {}", self.id, self.cashier_name);
        for line in &self.lines {
            terms.extend([&line.item.0, line.item.number(), &line.code].map(ReceiptTerm::code));
            text.extend([" ", &line.description]);
        }

        let text = fold_text(&text).split_whitespace().unique().join(" ");
        terms.insert(ReceiptTerm::Text(text));
        terms
    }
}

/// One word of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchWord {
    pub terms: Vec<ReceiptTerm>,
    /// The customer numbers that the word stands for. At first, this is the word itself. A caller that cannot
    /// look up each receipt's customer adds the numbers of the customers that the word [names](Self::names).
    pub customers: Vec<CustomerId>,
    /// The word, if it may be a customer's name or email address.
    pub name: Option<String>,
}

impl SearchWord {
    /// Splits a search text into words. Punctuation on its own, such as a currency symbol, is not a word.
    pub fn parse_all(text: &str, locale: Locale, reference: &dyn Reference) -> Vec<SearchWord> {
        let may_name = text.trim().chars().count() >= NAME_CHARS_MIN;
        let parse = |word: &str| SearchWord {
            terms: terms_of(word, locale, reference),
            customers: vec![word.into()],
            name: (may_name && word.contains(char::is_alphabetic)).then(|| word.to_owned()),
        };

        // A no-break space groups the digits of an amount.
        let words = text.split_ascii_whitespace();
        let words = words.filter(|word| word.contains(char::is_alphanumeric));
        words.take(WORDS_MAX).map(parse).collect()
    }

    pub fn names(&self, customer: &Customer) -> bool {
        self.name
            .as_ref()
            .is_some_and(|name| customer.matches_search(name))
    }

    /// Returns whether a receipt matches all words. Without `customer`, no word finds it by its customer.
    pub fn all_match(words: &[SearchWord], receipt: &Receipt, customer: Option<&Customer>) -> bool {
        let terms = receipt.search_terms();
        words.iter().all(|word| {
            let has_term = |wanted| terms.iter().any(|term| term.includes(wanted));
            let has_number = receipt.customer.iter().any(|id| {
                word.customers.contains(id) || word.customers.contains(&id.number().into())
            });
            word.terms.iter().any(has_term)
                || customer.is_some_and(|it| has_number || word.names(it))
        })
    }
}

fn terms_of(word: &str, locale: Locale, reference: &dyn Reference) -> Vec<ReceiptTerm> {
    // A whole number is not also part of a longer one, and a mark excludes the receipts of other stores.
    if let Some(ReceiptCode { id, mark, .. }) = ReceiptCode::parse(word) {
        let number = [id.as_str()].into_iter().chain(mark).join("-");
        return vec![ReceiptTerm::code(&number), ReceiptTerm::code(word)];
    }

    let mut terms = vec![ReceiptTerm::Text(fold_text(word)), ReceiptTerm::code(word)];
    // The leading zeros of a receipt's number may be left out.
    if let Some((lane, number)) = word.split_once('-') {
        terms.push(ReceiptTerm::code(&format!("{lane}-{number:0>6}")));
    }

    // An item's barcode also finds the sales that were rung up in another way.
    let code = ItemCode::parse(word).ok();
    let item = code.and_then(|code| reference.item_by_code(&code));
    terms.extend(item.map(|item| ReceiptTerm::code(&item.id.0)));

    let bare = word.trim_matches(|c: char| !c.is_alphanumeric() && !".,".contains(c));
    let currency = reference.settings().currency;
    let amount = locale
        .parse_amount(bare)
        .and_then(|it| Money::parse(&it, currency).ok());
    terms.extend(amount.map(ReceiptTerm::amount));
    terms
}

/// Separates a date, which limits a search to that business day, from the rest of a search text.
pub fn split_search_day(text: &str, locale: Locale) -> (String, Option<BusinessDay>) {
    let mut rest = Vec::new();
    let mut day = None;
    for word in text.split_ascii_whitespace() {
        // Without separators, a date cannot be told from a barcode.
        match locale.parse_date(word).and_then(|date| date.parse().ok()) {
            Some(date) if word.contains(['.', '/', '-']) => day = Some(date),
            _ => rest.push(word),
        }
    }
    (rest.join(" "), day)
}
