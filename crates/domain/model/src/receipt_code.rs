//! Receipt numbers, barcodes and store credit numbers.
//!
//! Every store numbers its receipts from 1. To distinguish receipts from different stores, a number can end
//! in a *store mark*, four characters that identify the store: `1-000042-K7QF`. A number without a mark
//! belongs to this store, and a `G` prefix denotes a gift receipt. Staff use these codes to look up receipts.
//!
//! The barcode proves possession of the printed receipt. It contains the lane number, `R` (or `G` on a gift
//! receipt), the sequence number in base 32, the store mark and 40 secret bits: `1R1AK7QF9XW2M4TB`. This fits
//! on an 80 mm paper roll. Wherever a receipt number is accepted, so is the barcode or a URL that ends in the
//! barcode.
//!
//! A store credit number consists of `C`, the issuing receipt's number and a separate secret:
//! `C1-000042-9XW2M4TB`. Its barcode also has the store mark at the end.

use crate::{Receipt, StoreId, is_suspend_ticket};

/// The numbers that a lane takes at random when it cannot ask the store for the next one. No payment card's number
/// starts with 7, so a receipt's code is never mistaken for one.
pub const RECEIPT_SERIES: std::ops::Range<u32> = 700_000..800_000;

/// Crockford's base 32 alphabet, which omits letters that look like digits.
pub const BASE32_ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const MARK_CHARS: usize = 4;
pub const STORE_CREDIT_PREFIX: char = 'C';
/// The character after the lane number in a receipt's barcode.
const RECEIPT_TAG: char = 'R';
/// The character after the lane number in a gift receipt's barcode.
const GIFT: char = 'G';

/// The length of a secret. Each character carries five bits.
pub(crate) const SECRET_CHARS: usize = 8;

impl StoreId {
    /// Returns the tag in the ids of the records that this store creates.
    pub fn tag(&self) -> catalog::StoreTag {
        catalog::StoreTag::new(u128::from_be_bytes(self.0))
    }

    /// Returns the four-character mark that identifies this store on printed documents.
    pub fn mark(&self) -> String {
        let bits = u128::from_be_bytes(self.0);
        let digits = (1..=MARK_CHARS).map(|place| (bits >> (128 - 5 * place)) & 31);
        digits
            .map(|digit| char::from(BASE32_ALPHABET[digit as usize]))
            .collect()
    }
}

impl Receipt {
    /// Returns the receipt number followed by the four characters that identify the store: `1-000042-K7QF`.
    pub fn full_code(&self) -> String {
        self.append_store_mark(&self.id)
    }

    pub fn gift_barcode(&self) -> String {
        self.encode_barcode(GIFT)
            .unwrap_or_else(|| format!("{GIFT}{}", self.full_code()))
    }

    pub fn barcode(&self) -> String {
        self.encode_barcode(RECEIPT_TAG)
            .unwrap_or_else(|| self.full_code())
    }

    /// Returns `None` if the receipt has no secret, as in training mode.
    fn encode_barcode(&self, kind: char) -> Option<String> {
        let mark = &self.detail.store;
        let secret = self.detail.secret.as_ref()?;
        let (lane, number) = self.id.split_once('-')?;
        let number: usize = number.parse().ok()?;
        let places = (0..=number.checked_ilog(32)?).rev();
        let number: String = places
            .map(|place| char::from(BASE32_ALPHABET[(number >> (5 * place)) & 31]))
            .collect();
        Some(format!("{lane}{kind}{number}{mark}{secret}"))
    }

    /// Appends this receipt's four-character store mark to `number`, which identifies another document.
    pub fn append_store_mark(&self, number: &str) -> String {
        match self.detail.store.as_str() {
            "" => number.to_owned(),
            mark => format!("{number}-{mark}"),
        }
    }
}

/// A parsed receipt number, with the store mark if one was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceiptCode<'a> {
    pub id: String,
    pub mark: Option<&'a str>,
    /// The secret that proves possession of the receipt. Only a barcode has one.
    pub secret: Option<&'a str>,
    pub is_gift: bool,
}

impl<'a> ReceiptCode<'a> {
    /// Parses a typed or scanned receipt number or barcode. Returns `None` if the text is neither.
    pub fn parse(text: &'a str) -> Option<ReceiptCode<'a>> {
        let text = text.trim();
        // Require a store mark in a URL, because unrelated URLs may also end in a number.
        if let Some((_, end)) = text.rsplit_once('/') {
            return ReceiptCode::parse(end).filter(|code| code.mark.is_some());
        }
        if !text.contains('-') {
            return ReceiptCode::parse_barcode(text);
        }
        let of_gift = text.strip_prefix([GIFT, GIFT.to_ascii_lowercase()]);
        let text = of_gift.unwrap_or(text);
        let is_number = |part: &str, chars_min: usize| {
            (chars_min..=18).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit())
        };
        let (lane, rest) = text.split_once('-')?;
        let (number, mark) = match rest.split_once('-') {
            Some((number, mark)) => (number, Some(mark)),
            None => (rest, None),
        };
        let is_mark = |mark: &str| {
            let is_letter = |b: u8| BASE32_ALPHABET.contains(&b.to_ascii_uppercase());
            mark.len() == MARK_CHARS && mark.bytes().all(is_letter)
        };
        let is_valid = is_number(lane, 1) && is_number(number, 6) && mark.is_none_or(is_mark);
        is_valid.then(|| ReceiptCode {
            id: format!("{lane}-{number}"),
            mark,
            secret: None,
            is_gift: of_gift.is_some(),
        })
    }

    fn parse_barcode(text: &'a str) -> Option<ReceiptCode<'a>> {
        let value = |letter: u8| {
            BASE32_ALPHABET
                .iter()
                .position(|known| *known == letter.to_ascii_uppercase())
        };
        if !text.bytes().all(|letter| value(letter).is_some()) {
            return None;
        }
        let (lane, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let lane = lane.parse::<u32>().ok()?;
        if lane > u32::from(u16::MAX) && !RECEIPT_SERIES.contains(&lane) {
            return None;
        }
        let kind = rest.chars().next()?.to_ascii_uppercase();
        let (number, rest) =
            rest[1..].split_at(rest.len().checked_sub(1 + MARK_CHARS + SECRET_CHARS)?);
        let number = number.bytes().try_fold(0_usize, |sum, letter| {
            Some(sum.checked_mul(32)? + value(letter)?)
        })?;
        let (mark, secret) = rest.split_at(MARK_CHARS);
        (number > 0 && [RECEIPT_TAG, GIFT].contains(&kind)).then(|| ReceiptCode {
            id: format!("{lane}-{number:06}"),
            mark: Some(mark),
            secret: Some(secret),
            is_gift: kind == GIFT,
        })
    }

    /// Returns the id of the gift receipt that belongs to the given receipt.
    pub fn gift_receipt_id(name: &str) -> String {
        format!("{GIFT}{name}")
    }

    /// Whether `text` is the code of a gift receipt.
    pub fn is_gift(text: &str) -> bool {
        ReceiptCode::parse(text).is_some_and(|code| code.is_gift)
    }

    /// Returns the receipt that issued a store credit, given the credit's [`crate::BearerCode::store_credit_label`].
    pub fn from_store_credit(text: &'a str) -> Option<ReceiptCode<'a>> {
        ReceiptCode::parse(text.trim().strip_prefix(STORE_CREDIT_PREFIX)?)
    }

    /// Returns the full code if the receipt is from another store, or `None` if it is from `store`.
    pub fn other_store_code(&self, store: StoreId) -> Option<String> {
        let mark = self.mark?.to_ascii_uppercase();
        (mark != store.mark()).then(|| format!("{}-{mark}", self.id))
    }

    /// Converts a receipt's local id (see [`ReceiptCode::to_local_id`]) to its number with a store mark.
    pub fn to_full_code(name: &str, store: StoreId) -> String {
        match ReceiptCode::parse(name) {
            Some(ReceiptCode { id, mark, .. }) => {
                let mark = mark.map_or_else(|| store.mark(), str::to_ascii_uppercase);
                format!("{id}-{mark}")
            }
            None => name.to_owned(),
        }
    }

    /// Converts typed or scanned text to a local id, which is the id that `store` uses for the receipt.
    ///
    /// For the store's own receipts, this is the plain number. For another store's receipts, it includes the
    /// store mark. Text that is not a receipt code is returned unchanged and matches no receipt.
    pub fn to_local_id(text: &str, store: StoreId) -> String {
        match ReceiptCode::parse(text) {
            Some(code) => code.other_store_code(store).unwrap_or(code.id),
            None => text.trim().to_owned(),
        }
    }

    /// Whether a local id (see [`ReceiptCode::to_local_id`]) refers to another store's receipt.
    pub fn is_from_other_store(name: &str) -> bool {
        ReceiptCode::parse(name).is_some_and(|code| code.mark.is_some())
    }
}

pub fn is_receipt_or_ticket(text: &str) -> bool {
    is_suspend_ticket(text.trim()) || ReceiptCode::parse(text).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A store with the mark `K7QF`.
    const OWN: StoreId = StoreId((0x99_eef0_u128 << 104).to_be_bytes());

    #[test]
    fn derives_the_store_mark_from_its_id() {
        let check = |first: [u8; 4], expected: &str| {
            let mut id = [0xff; 16];
            id[..4].copy_from_slice(&first);
            assert_eq!(StoreId(id).mark(), expected);
        };
        check([0, 0, 0, 0], "0000");
        check([0xff, 0xff, 0xff, 0xff], "ZZZZ");
        check([0x08, 0x86, 0x40, 0], "1234");
    }

    #[test]
    fn parses_the_number_and_store_mark() {
        let check = |text, id: &str, mark| {
            let code = ReceiptCode::parse(text).expect(text);
            assert_eq!((&*code.id, code.mark), (id, mark), "{text}");
        };
        check("1R1AK7QF9XW2M4TB", "1-000042", Some("K7QF"));
        check("12gygj0k7qf9xw2m4tb", "12-1000000", Some("k7qf"));
        check("712345R1AK7QF9XW2M4TB", "712345-000042", Some("K7QF"));
        check("1-000042", "1-000042", None);
        check("12-1000042-K7QF", "12-1000042", Some("K7QF"));
        check("12-1000042-k7qf", "12-1000042", Some("k7qf"));
        let link = "https://example.com/r/1-000042-K7QF";
        check(link, "1-000042", Some("K7QF"));

        // Gift receipts.
        check("G12-1000042-K7QF", "12-1000042", Some("K7QF"));
        check("g1-000042", "1-000042", None);
        // None of these are receipt codes: a suspend ticket, a store credit, a training receipt, and several
        // malformed numbers and marks.
        for other in [
            "S1-000042",
            "C1-000042",
            "T1-000042",
            "GG1-000042",
            "G-1",
            "1-42",
            "1RK7QF9XW2M4TB",
            "1X1AK7QF9XW2M4TB",
            "1R1AK7QF9XW2M4Té",
            "1-000042-K7Q",
            "1-000042-K7QU",
            "1-000042-K7QF-1",
            "4006381333931",
            "https://example.com/r/1-000042",
            "-",
            "",
        ] {
            assert_eq!(ReceiptCode::parse(other), None, "{other}");
        }
    }

    #[test]
    fn finds_the_receipt_that_issued_a_store_credit() {
        let check = |text, id: &str, other: Option<&str>| {
            let code = ReceiptCode::from_store_credit(text).expect(text);
            assert_eq!(code.id, id);
            assert_eq!(code.other_store_code(OWN).as_deref(), other, "{text}");
        };
        check("C1-000042", "1-000042", None);
        check("C1-000042-k7qf", "1-000042", None);
        check("C1-000042-k7qg", "1-000042", Some("1-000042-K7QG"));
        for other in ["1-000042-K7QG", "G-1", ""] {
            assert_eq!(ReceiptCode::from_store_credit(other), None, "{other}");
        }
    }

    #[test]
    fn local_name_includes_the_mark_only_for_other_stores() {
        let check = |text: &str, name: &str, full: &str| {
            assert_eq!(ReceiptCode::to_local_id(text, OWN), name, "{text}");
            assert_eq!(ReceiptCode::to_full_code(text, OWN), full, "{text}");
            let is_from_other_store = name.ends_with("K7QG");
            assert_eq!(
                ReceiptCode::is_from_other_store(name),
                is_from_other_store,
                "{text}"
            );
        };
        check("1-000042", "1-000042", "1-000042-K7QF");
        check("1-000042-k7qf", "1-000042", "1-000042-K7QF");
        check("1-000042-k7qg", "1-000042-K7QG", "1-000042-K7QG");
        check("T1-000042", "T1-000042", "T1-000042");
    }
}
