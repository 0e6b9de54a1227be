//! The QR codes on a delivery note. They carry the shipment, so that a store can receive it offline.
//!
//! A code is `LNT<part>P<parts>P<checksum><data>`. Scanners type like a keyboard, so the codes use only digits
//! and the letters that have the same key on US, German, Spanish and French layouts. The checksum covers the
//! data of all parts. It detects misreads and parts of other notes, but not forgery.

use std::collections::BTreeMap;

use catalog::{ItemId, RecordId};
use money::{Quantity, Unit, UnitCost};

use super::transfer::{ChainStore, StockTransfer, StockTransferLine, StockTransferStep};
use crate::StoreId;

const PREFIX: &str = "LNT";
const ALPHABET: &[u8; 30] = b"0123456789BCDEFGHIJKLNOPRSTUVX";
/// Three bytes fit into five characters.
const GROUP_BYTES: usize = 3;
const GROUP_CHARS: usize = 5;
const CHECKSUM_CHARS: usize = 5;
/// The data characters in one code. The whole code must stay within the 200 characters of a scan.
const PART_CHARS: usize = 180;
const UNITS: [Unit; 6] = [
    Unit::Each,
    Unit::Kilogram,
    Unit::Pound,
    Unit::Meter,
    Unit::Liter,
    Unit::Hour,
];

/// The codes of one delivery note that have been scanned so far, in any order.
#[derive(Clone, Debug, Default)]
pub struct DeliveryNoteScans {
    /// The number of parts and the checksum, which identify the note.
    note: (u32, String),
    parts: BTreeMap<u32, String>,
}

impl DeliveryNoteScans {
    /// Adds a code. A code of another note replaces the earlier ones. Returns `false` and changes nothing if
    /// the code is not from a delivery note.
    pub fn add(&mut self, code: &str) -> bool {
        let code = code.trim().to_ascii_uppercase();
        let parse = || {
            let (part, rest) = code.strip_prefix(PREFIX)?.split_once('P')?;
            let (parts, rest) = rest.split_once('P')?;
            let part: u32 = part.parse().ok()?;
            let parts: u32 = parts.parse().ok()?;
            let (checksum, data) = rest.split_at_checked(CHECKSUM_CHARS)?;
            let is_valid = (1..=parts).contains(&part) && data.len() <= PART_CHARS;
            is_valid.then(|| (part, (parts, checksum.to_owned()), data.to_owned()))
        };
        let Some((part, note, data)) = parse() else {
            return false;
        };
        if self.note != note {
            self.note = note;
            self.parts.clear();
        }
        self.parts.insert(part, data);
        true
    }

    /// Returns how many codes were scanned, and how many the note has.
    pub fn progress(&self) -> (usize, usize) {
        (self.parts.len(), self.note.0 as usize)
    }

    /// Returns the shipment, or `None` if a code is missing or was misread.
    pub fn transfer(&self) -> Option<StockTransfer> {
        let data = String::from_iter(self.parts.values().map(String::as_str));
        if checksum(&data) != self.note.1 {
            return None;
        }

        let bytes = from_text(&data)?;
        let transfer = Reader(&bytes).transfer()?;
        transfer.validate().is_ok().then_some(transfer)
    }
}

impl StockTransfer {
    /// Returns the texts of the delivery note's QR codes, or nothing if the transfer has not been shipped.
    pub fn note_codes(&self) -> Vec<String> {
        let Some(shipped) = &self.shipped else {
            return Vec::new();
        };
        let mut out = Writer(Vec::new());
        out.text(&self.number);
        for party in [&self.from, &self.to] {
            out.0.extend(party.store.0);
            out.text(&party.name);
        }
        let cost = shipped.lines.iter().find_map(|line| line.cost);
        out.text(&cost.map_or(String::new(), |cost| cost.currency.to_string()));
        out.number(shipped.at_ms);
        out.number(shipped.lines.len() as u64);
        for line in &shipped.lines {
            let unit = UNITS.iter().position(|unit| *unit == line.quantity.unit());
            // The sender's tag follows from its id, and would double the size of each line.
            let is_own = self.from.store.tag().owns(&line.item);
            out.number(is_own.into());
            out.text(if is_own {
                line.item.number()
            } else {
                &line.item.0
            });
            out.text(line.lot.as_deref().unwrap_or_default());
            out.number(unit.unwrap_or_default() as u64);
            out.number(line.quantity.milli().unsigned_abs());
            out.number(line.cost.map_or(0, |cost| cost.scaled.unsigned_abs() + 1));
            out.number(line.age_min.map_or(0, u64::from));
        }
        let data = to_text(&out.0);
        let checksum = checksum(&data);
        let parts = data.len().div_ceil(PART_CHARS);
        let codes = (1..).zip(data.as_bytes().chunks(PART_CHARS));
        let codes = codes.map(|(part, data)| {
            let data = String::from_utf8_lossy(data);
            format!("{PREFIX}{part}P{parts}P{checksum}{data}")
        });
        codes.collect()
    }
}

/// Returns 24 bits of the FNV-1a hash, as text.
fn checksum(data: &str) -> String {
    let hash = data.bytes().fold(0x811c_9dc5_u32, |hash, byte| {
        (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
    });
    to_text(&hash.to_be_bytes()[..GROUP_BYTES])
}

/// Encodes bytes, padded with zeros to whole groups.
fn to_text(bytes: &[u8]) -> String {
    let mut text = String::new();
    for group in bytes.chunks(GROUP_BYTES) {
        let bytes = group.iter().rev();
        let mut value = bytes.fold(0, |value, byte| (value << 8) | usize::from(*byte));
        for _ in 0..GROUP_CHARS {
            text.push(char::from(ALPHABET[value % ALPHABET.len()]));
            value /= ALPHABET.len();
        }
    }
    text
}

fn from_text(text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    for group in text.as_bytes().chunks(GROUP_CHARS) {
        let value = group.iter().rev().try_fold(0, |value, letter| {
            Some(value * ALPHABET.len() + ALPHABET.iter().position(|it| it == letter)?)
        })?;
        bytes.extend(&value.to_le_bytes()[..GROUP_BYTES]);
    }
    Some(bytes)
}

struct Writer(Vec<u8>);

impl Writer {
    /// Writes a number as LEB128.
    fn number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.0.push(number.to_le_bytes()[0] | 0x80);
            number >>= 7;
        }
        self.0.push(number.to_le_bytes()[0]);
    }

    fn text(&mut self, text: &str) {
        self.number(text.len() as u64);
        self.0.extend(text.as_bytes());
    }
}

struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn number<T: TryFrom<u64>>(&mut self) -> Option<T> {
        let mut number = 0;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = *self.0.split_off_first()?;
            number |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return number.try_into().ok();
            }
        }
        None
    }

    fn text(&mut self) -> Option<String> {
        let length = self.number()?;
        String::from_utf8(self.0.split_off(..length)?.to_vec()).ok()
    }

    fn store(&mut self) -> Option<ChainStore> {
        let store = StoreId(self.0.split_off(..16)?.try_into().ok()?);
        let name = self.text()?;
        Some(ChainStore { store, name })
    }

    fn transfer(&mut self) -> Option<StockTransfer> {
        let mut transfer = StockTransfer::new(self.text()?, self.store()?, self.store()?);
        let currency = self.text()?.parse().ok();
        let at_ms: u64 = self.number()?;
        let count: usize = self.number()?;
        let lines = (0..count).map(|_| {
            let is_own = self.number::<u8>()? == 1;
            let item = self.text()?;
            let item = if is_own {
                transfer.from.store.tag().id(&item)
            } else {
                ItemId(item)
            };
            let lot = self.text()?;
            let unit = *UNITS.get(self.number::<usize>()?)?;
            let quantity = Quantity::from_milli(self.number()?, unit);
            let scaled = self.number::<i64>()? - 1;
            let cost = currency.map(|currency| UnitCost { scaled, currency });
            Some(StockTransferLine {
                item,
                lot: Some(lot).filter(|lot| !lot.is_empty()),
                quantity,
                cost: if scaled >= 0 { cost } else { None },
                age_min: Some(self.number()?).filter(|years| *years > 0),
                barcodes: Vec::new(),
                description: None,
            })
        });
        let lines = lines.collect::<Option<_>>()?;
        transfer.shipped = Some(StockTransferStep { at_ms, lines });
        Some(transfer)
    }
}

#[cfg(test)]
mod tests {
    use money::Currency;

    use super::*;

    #[test]
    fn the_codes_carry_the_shipment_in_any_order_and_reject_misreads() {
        let store = |byte, name: &str| ChainStore {
            store: StoreId([byte; 16]),
            name: name.to_owned(),
        };
        let lines = (1..=30).map(|number| StockTransferLine {
            item: ItemId(format!("é{number}")),
            lot: (number % 2 == 0).then(|| "L7".to_owned()),
            quantity: Quantity::from_grams(number * 250),
            cost: if number % 3 > 0 {
                UnitCost::parse("1.2345", Currency::EUR)
            } else {
                None
            },
            age_min: (number % 5 == 0).then_some(21),
            barcodes: Vec::new(),
            description: None,
        });
        let mut transfer = StockTransfer::new("T-1".to_owned(), store(1, "Köln"), store(2, "Bonn"));
        transfer.shipped = Some(StockTransferStep {
            at_ms: 1_795_773_600_000,
            lines: lines.collect(),
        });
        let codes = transfer.note_codes();
        assert!(codes.len() > 1 && codes.iter().all(|code| code.len() <= 200));
        let mut scans = DeliveryNoteScans::default();
        for code in codes.iter().rev() {
            assert_eq!(scans.transfer(), None);
            assert!(scans.add(&code.to_lowercase()));
        }
        assert!(!scans.add("4006381333931"));
        assert_eq!(scans.transfer(), Some(transfer));
        assert!(scans.add(&format!("{}XX", &codes[0][..codes[0].len() - 2])));
        assert_eq!(scans.transfer(), None);
    }
}
