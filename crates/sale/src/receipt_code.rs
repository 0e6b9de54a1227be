//! The codes of a receipt and of the papers that go with it.
//!
//! Every store numbers its receipts from 1, so a mark of the store tells them apart: `1-000042-K7QF`. A number
//! without a mark belongs to this store, and a `G` in front makes it the gift receipt. Staff look receipts up by
//! these.
//!
//! The barcode proves that its bearer has the paper. It holds the lane, `R` (`G` on a gift receipt), the number in
//! base 32, the mark and 40 secret bits: `1R1AK7QF9XW2M4TB`, which fits an 80 mm roll. It is accepted wherever a
//! number is, and so is a link that ends in it.
//!
//! The number of a credit note is a `C`, the number of its receipt and a secret of its own, `C1-000042-9XW2M4TB`,
//! followed by the store's mark in its barcode.

use crate::{Cart, Context, Receipt, Refusal, SoldReceipt, StoreId, Tender};

/// Crockford's base 32: no letter looks like a digit.
const LETTERS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const MARK_CHARS: usize = 4;
/// The first letter of a credit note's number.
const CREDIT_NOTE: char = 'C';
/// What follows the lane in a receipt's barcode.
const RECEIPT: char = 'R';
/// The same on a gift receipt.
const GIFT: char = 'G';

/// Letters of five bits each in a secret.
pub(crate) const SECRET_CHARS: usize = 8;

/// The number of the credit note that a receipt issues.
pub(crate) fn credit_note_of(receipt_id: &str, cart: &Cart, ctx: &Context<'_>) -> String {
    // A receipt issues one note, even if the lane restarts between two refunds.
    let issued = cart.tenders.iter().find_map(|tender| match tender {
        Tender::StoreCredit { number, amount } if amount.is_negative() => Some(number.clone()),
        _ => None,
    });
    issued.unwrap_or_else(|| {
        let secret = secret(&format!("credit note {receipt_id} {}", cart.id.number), ctx);
        format!("{CREDIT_NOTE}{receipt_id}-{secret}")
    })
}

/// Letters that nobody outside this process can predict, different for each subject.
pub(crate) fn secret(subject: &str, ctx: &Context<'_>) -> String {
    let bytes = (ctx.keyed_hash)(subject).to_be_bytes();
    String::from_iter(bytes.map(|byte| char::from(LETTERS[usize::from(byte % 32)])))
}

/// The number or barcode of a credit note without its secret, as other papers may show it.
pub fn credit_note_label(number: &str) -> String {
    let mut parts: Vec<&str> = number.split('-').collect();
    if parts.get(2).is_some_and(|part| part.len() == SECRET_CHARS) {
        parts.remove(2);
    }
    parts.join("-")
}

impl StoreId {
    /// Four letters that tell its papers apart from those of other stores.
    pub fn mark(&self) -> String {
        let first = u32::from_be_bytes([self.0[0], self.0[1], self.0[2], self.0[3]]);
        let places = (0..MARK_CHARS).map(|place| (first >> (27 - 5 * place)) & 31);
        let letters = places.filter_map(|place| LETTERS.get(usize::try_from(place).ok()?));
        letters.map(|letter| char::from(*letter)).collect()
    }
}

impl Receipt {
    /// Its number with the mark of its store.
    pub fn code(&self) -> String {
        self.with_mark(&self.id)
    }

    /// The code in the barcode of its gift receipt.
    pub fn gift_code(&self) -> String {
        self.barcode_of(GIFT)
            .unwrap_or_else(|| format!("{GIFT}{}", self.code()))
    }

    /// The code in its barcode.
    pub fn barcode(&self) -> String {
        self.barcode_of(RECEIPT).unwrap_or_else(|| self.code())
    }

    /// `None` without a secret, as in training.
    fn barcode_of(&self, kind: char) -> Option<String> {
        let (mark, secret) = (&self.detail.store, self.detail.secret.as_ref()?);
        let (lane, number) = self.id.split_once('-')?;
        let number: usize = number.parse().ok()?;
        let places = (0..=number.checked_ilog(32)?).rev();
        let number: String = places
            .map(|place| char::from(LETTERS[(number >> (5 * place)) & 31]))
            .collect();
        Some(format!("{lane}{kind}{number}{mark}{secret}"))
    }

    /// The barcode of another paper with a number of the same store.
    pub fn with_mark(&self, number: &str) -> String {
        match self.detail.store.as_str() {
            "" => number.to_owned(),
            mark => format!("{number}-{mark}"),
        }
    }
}

/// The number of a receipt, and the mark of its store if given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceiptCode<'a> {
    pub id: String,
    pub mark: Option<&'a str>,
    /// Only a barcode has one.
    pub secret: Option<&'a str>,
    is_gift: bool,
}

impl<'a> ReceiptCode<'a> {
    /// Reads a number or a code as it is typed or scanned; `None` where it is neither.
    pub fn parse(text: &'a str) -> Option<ReceiptCode<'a>> {
        let text = text.trim();
        // Other links may end in a number that is not a receipt's.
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
            let is_letter = |b: u8| LETTERS.contains(&b.to_ascii_uppercase());
            mark.len() == MARK_CHARS && mark.bytes().all(is_letter)
        };
        let is_one = is_number(lane, 1) && is_number(number, 6) && mark.is_none_or(is_mark);
        is_one.then(|| ReceiptCode {
            id: format!("{lane}-{number}"),
            mark,
            secret: None,
            is_gift: of_gift.is_some(),
        })
    }

    fn parse_barcode(text: &'a str) -> Option<ReceiptCode<'a>> {
        let value = |letter: u8| {
            LETTERS
                .iter()
                .position(|known| *known == letter.to_ascii_uppercase())
        };
        if !text.bytes().all(|letter| value(letter).is_some()) {
            return None;
        }
        let (lane, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
        let (lane, kind) = (
            lane.parse::<u16>().ok()?,
            rest.chars().next()?.to_ascii_uppercase(),
        );
        let (number, rest) =
            rest[1..].split_at(rest.len().checked_sub(1 + MARK_CHARS + SECRET_CHARS)?);
        let number = number.bytes().try_fold(0_usize, |sum, letter| {
            Some(sum.checked_mul(32)? + value(letter)?)
        })?;
        let (mark, secret) = rest.split_at(MARK_CHARS);
        (number > 0 && [RECEIPT, GIFT].contains(&kind)).then(|| ReceiptCode {
            id: format!("{lane}-{number:06}"),
            mark: Some(mark),
            secret: Some(secret),
            is_gift: kind == GIFT,
        })
    }

    /// The name of a receipt's gift receipt.
    pub fn gift_name(name: &str) -> String {
        format!("{GIFT}{name}")
    }

    /// Whether it is the code of a gift receipt.
    pub fn is_gift(text: &str) -> bool {
        ReceiptCode::parse(text).is_some_and(|code| code.is_gift)
    }

    /// The receipt that issued a credit note, by its [`credit_note_label`].
    pub fn of_credit_note(text: &'a str) -> Option<ReceiptCode<'a>> {
        ReceiptCode::parse(text.trim().strip_prefix(CREDIT_NOTE)?)
    }

    /// The code of another store's receipt; `None` if it is this store's.
    pub fn elsewhere(&self, store: StoreId) -> Option<String> {
        let mark = self.mark?.to_ascii_uppercase();
        (mark != store.mark()).then(|| format!("{}-{mark}", self.id))
    }

    /// The number of a receipt with its store's mark, by its name in a store, see [`ReceiptCode::name`].
    pub fn full(name: &str, store: StoreId) -> String {
        match ReceiptCode::parse(name) {
            Some(ReceiptCode { id, mark, .. }) => {
                let mark = mark.map_or_else(|| store.mark(), str::to_ascii_uppercase);
                format!("{id}-{mark}")
            }
            None => name.to_owned(),
        }
    }

    /// The name of a receipt in a store, from what was typed or scanned: the number for its own receipts, the
    /// full code for another store's. Any other text is left as it is, and matches no receipt.
    pub fn name(text: &str, store: StoreId) -> String {
        match ReceiptCode::parse(text) {
            Some(ReceiptCode { id, mark, .. }) => match mark {
                Some(mark) if !mark.eq_ignore_ascii_case(&store.mark()) => {
                    ReceiptCode::full(text, store)
                }
                _ => id,
            },
            None => text.trim().to_owned(),
        }
    }

    /// Whether a name is that of another store's receipt.
    pub fn is_others(name: &str) -> bool {
        ReceiptCode::parse(name).is_some_and(|code| code.mark.is_some())
    }
}

/// A receipt by what was typed or scanned, with its name. Another store's is known where head office has told
/// of it, and taken back where its money is this store's.
pub(crate) fn find(text: &str, ctx: &Context<'_>) -> Result<(String, SoldReceipt), Refusal> {
    let (name, sold) = named(ReceiptCode::name(text, ctx.store), ctx)?;
    if let Some(shown) = ReceiptCode::parse(text).and_then(|code| code.secret) {
        check_secret(shown, sold.receipt.detail.secret.as_deref())?;
    }
    Ok((name, sold))
}

pub(crate) fn check_secret(shown: &str, issued: Option<&str>) -> Result<(), Refusal> {
    match issued.is_some_and(|issued| issued.eq_ignore_ascii_case(shown)) {
        true => Ok(()),
        false => Err(Refusal::NotGenuine),
    }
}

/// Whether a text looks like the barcode of a receipt or a slip.
pub fn is_bearer_code(text: &str) -> bool {
    crate::suspend::is_slip(text.trim()) || ReceiptCode::parse(text).is_some()
}

fn named(name: String, ctx: &Context<'_>) -> Result<(String, SoldReceipt), Refusal> {
    if !ReceiptCode::is_others(&name) {
        return match ctx.queries.receipt(&name) {
            Some(sold) => Ok((name, sold)),
            None => Err(Refusal::UnknownReceipt {
                receipt: name.chars().take(40).collect(),
            }),
        };
    }
    if ctx.queries.is_unanswered(&name) {
        return Err(Refusal::NoHeadOffice { receipt: name });
    }
    let currency = ctx.reference.settings().currency;
    let found = ctx.queries.receipt(&name);
    match found.filter(|sold| sold.receipt.change.currency() == currency) {
        Some(sold) => Ok((name, sold)),
        None => Err(Refusal::OtherStore { receipt: name }),
    }
}

/// The refusal for an unknown code that turns out to be a receipt's.
pub(crate) fn instead(refusal: Refusal, code: &str, ctx: &Context<'_>) -> Refusal {
    let is_unknown = matches!(
        refusal,
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. }
    );
    let Some(parsed) = ReceiptCode::parse(code).filter(|_| is_unknown) else {
        return refusal;
    };
    if ReceiptCode::is_others(&ReceiptCode::name(code, ctx.store)) {
        ctx.needs_receipt(code);
    }
    match find(code, ctx) {
        // Anyone can print a barcode of a running number.
        Ok(_) if parsed.secret.is_none() => Refusal::NotGenuine,
        Ok((receipt, _)) if parsed.is_gift => Refusal::ReceiptScanned {
            receipt: ReceiptCode::gift_name(&receipt),
        },
        Ok((receipt, _)) => Refusal::ReceiptScanned { receipt },
        Err(refusal) => refusal,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_has_a_mark_of_its_own() {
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
    fn a_code_says_the_number_and_the_store() {
        let check = |text: &str, expected: Option<(&str, Option<&str>)>| {
            let code = ReceiptCode::parse(text);
            assert_eq!(
                code.as_ref().map(|code| (&*code.id, code.mark)),
                expected,
                "{text}"
            );
        };
        check("1R1AK7QF9XW2M4TB", Some(("1-000042", Some("K7QF"))));
        check("12gygj0k7qf9xw2m4tb", Some(("12-1000000", Some("k7qf"))));
        check("1-000042", Some(("1-000042", None)));
        check("12-1000042-K7QF", Some(("12-1000042", Some("K7QF"))));
        check("12-1000042-k7qf", Some(("12-1000042", Some("k7qf"))));
        let link = "https://example.com/r/1-000042-K7QF";
        check(link, Some(("1-000042", Some("K7QF"))));
        check("https://example.com/r/1-000042", None);
        // Gift receipts.
        check("G12-1000042-K7QF", Some(("12-1000042", Some("K7QF"))));
        check("g1-000042", Some(("1-000042", None)));
        // A slip, a credit note, a training, a number that is too short, a mark that is none.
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
            "-",
            "",
        ] {
            check(other, None);
        }
    }

    #[test]
    fn a_credit_note_leads_to_the_receipt_that_made_it() {
        let mut own = StoreId([0; 16]);
        own.0[..3].copy_from_slice(&[0x99, 0xee, 0xf0]);
        let check = |text: &str, expected: Option<(&str, Option<&str>)>| {
            let made_by = ReceiptCode::of_credit_note(text);
            let got = made_by.map(|code| (code.id.clone(), code.elsewhere(own)));
            let got = got
                .as_ref()
                .map(|(id, code)| (id.as_str(), code.as_deref()));
            assert_eq!(got, expected, "{text}");
        };
        check("C1-000042", Some(("1-000042", None)));
        check("C1-000042-k7qf", Some(("1-000042", None)));
        check("C1-000042-k7qg", Some(("1-000042", Some("1-000042-K7QG"))));
        check("1-000042-K7QG", None);
        check("G-1", None);
        check("", None);
    }

    #[test]
    fn a_store_names_its_own_receipts_by_number_and_others_by_code() {
        let mut own = StoreId([0; 16]);
        own.0[..3].copy_from_slice(&[0x99, 0xee, 0xf0]);
        let check = |text: &str, name: &str, full: &str| {
            assert_eq!(ReceiptCode::name(text, own), name, "{text}");
            assert_eq!(ReceiptCode::full(text, own), full, "{text}");
            let is_others = name.ends_with("K7QG");
            assert_eq!(ReceiptCode::is_others(name), is_others, "{text}");
        };
        check("1-000042", "1-000042", "1-000042-K7QF");
        check("1-000042-k7qf", "1-000042", "1-000042-K7QF");
        check("1-000042-k7qg", "1-000042-K7QG", "1-000042-K7QG");
        check("T1-000042", "T1-000042", "T1-000042");
    }
}
