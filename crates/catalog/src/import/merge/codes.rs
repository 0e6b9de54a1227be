//! Barcodes as other systems keep them, and codes that mean two things.

use super::{Merger, RowPatch, Store};
use crate::import::hash;
use crate::import::reference::is_item_number;
use crate::{EmbeddedLayout, Gtin, ItemCode, Record};

impl Merger {
    /// Rewrites the barcodes of a row as the codes that a scanner will send.
    pub(super) fn read_barcodes(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        // Lightspeed X has the barcode as the SKU, and Lightspeed R prints its own id on labels.
        let own = ["item_id", "other_id"]
            .map(|field| patch.get(field))
            .into_iter()
            .filter(|id| patch.is_foreign && id.len() >= 12 && Gtin::parse(id).is_ok());
        let own = own.filter(|_| {
            patch.has("gtin")
                || store
                    .and_then(|store| store.item(&patch.get("item_id").into()))
                    .is_none()
        });
        let texts = patch
            .get("gtin")
            .split(';')
            .map(str::trim)
            .chain(own)
            .filter(|text| !text.is_empty());
        let system_id = patch.get("other_id");
        let running = system_id
            .parse::<u64>()
            .ok()
            .filter(|id| id / 1_000_000_000 == 210 && patch.has("gtin"));
        let texts = texts.filter(|text| running.is_none() || *text != system_id);
        let mut codes: Vec<String> = texts
            .map(|text| self.barcode(text, patch.row, store))
            .collect();
        // That id is a running number, to which the label adds a check digit.
        codes.extend(running.map(|id| format!("{id}{}", Gtin::check_digit(id))));
        if !codes.is_empty() {
            patch.set("gtin", codes.join(";"));
        }
    }

    fn barcode(&mut self, text: &str, line: u64, store: Store<'_>) -> String {
        let digits = text
            .parse::<u64>()
            .ok()
            .filter(|_| (9..=14).contains(&text.len()));
        let padded = digits.map_or(text.to_owned(), |digits| format!("{digits:013}"));
        // Eleven digits at most, bare or padded to thirteen.
        let completed = digits
            .filter(|digits| *digits < 100_000_000_000 && text.len() != 12)
            .map(|digits| format!("{digits:012}{}", Gtin::check_digit(digits)));
        let code = match (Gtin::parse(&padded), completed) {
            // One in ten ends in a right check digit by chance.
            (Ok(_), Some(completed)) if self.lacks_check_digits || text.len() == 11 => {
                format!("{padded};{completed}")
            }
            (Ok(_), _) => padded,
            (Err(_), Some(completed)) => {
                self.lacks_check_digits = true;
                self.note(line, "The barcode is read as a UPC without its check digit");
                format!("{completed};i:{text}")
            }
            (Err(_), None) if ItemCode::parse_plu(text).is_ok() || !is_item_number(text) => {
                return text.to_owned();
            }
            (Err(_), None) => {
                self.note(line, "The barcode is no valid GTIN and scans only exactly as written: check it for a typing error");
                format!("i:{text}")
            }
        };
        // Weighed goods are often kept under their label with a value of zero.
        // In North America twelve digits are a whole UPC, even with a zero for its check digit.
        let is_upc = text.len() == 12
            && store.is_some_and(|store| matches!(store.settings().currency.code(), "USD" | "CAD"));
        let whole = if is_upc {
            format!("0{text}")
        } else {
            code.replace("i:", "")
        };
        let twelve = whole
            .get(..EmbeddedLayout::DIGITS)
            .filter(|_| digits.is_some() && text.len() < 14);
        let label = twelve
            .filter(|twelve| twelve.ends_with("0000"))
            .and_then(|twelve| {
                store?
                    .settings()
                    .embedded_codes
                    .iter()
                    .find_map(|layout| layout.split(twelve))
            });
        match label.filter(|parts| parts.value == 0) {
            Some(parts) => {
                self.note(line, "The barcode is read as the number on a scale's labels, by the setting embedded_codes");
                format!("e:{}", parts.item)
            }
            None => code,
        }
    }

    pub(super) fn note_overlaps(&mut self, line: u64, record: &Record, store: Store<'_>) {
        match record {
            Record::Item(item) => {
                let id = item.id.0.as_str();
                if let Some(other) = self.holder(&spellings(id)[1..], (id, line), store) {
                    self.note(line, &format!("Item number {id} is also a code of {other}, and a scan sells item {id}: change one of them"));
                }
                for code in item
                    .codes
                    .iter()
                    .chain([&ItemCode::Internal(id.to_owned())])
                {
                    let text = match code {
                        ItemCode::Gtin(gtin) => format!("{:012}", gtin.0),
                        ItemCode::Plu(plu) => plu.to_string(),
                        ItemCode::Internal(text) => text.clone(),
                        ItemCode::Embedded(_) => code.key(),
                    };
                    let exact = ItemCode::Internal(text.clone());
                    if let Some(other) = self.holder(std::slice::from_ref(code), (id, line), store)
                    {
                        self.note(
                            line,
                            &format!("Code {text} moves from {other} to item {id}"),
                        );
                    } else if exact != *code
                        && let Some(other) = self.holder(&[exact], (id, line), store)
                    {
                        self.note(line, &format!("Code {text} of item {id} is also the number of {other}, which a scan sells: change one of them"));
                    }
                    if store.is_some_and(|store| store.customer(&text.as_str().into()).is_some()) {
                        self.note(line, &format!("Code {text} is also a customer's card, and a scan sells item {id}: change one of them"));
                    }
                }
            }
            Record::Customer(customer) => {
                if let Some(other) = self.holder(&spellings(&customer.id.0), ("", line), store) {
                    self.note(line, &format!("Card {} is also a code of {other}, which a scan sells: change one of them", customer.id));
                }
            }
            _ => {}
        }
    }

    /// Another item with one of these codes, in the file or in the store.
    fn holder(
        &self,
        codes: &[ItemCode],
        (id, line): (&str, u64),
        store: Store<'_>,
    ) -> Option<String> {
        codes.iter().find_map(|code| {
            match self
                .seen
                .rows
                .get(&hash(&code.key()))
                .filter(|other| **other != line)
            {
                Some(other) => Some(format!("the item in line {other}")),
                None => store?
                    .item_by_code(code)
                    .filter(|item| item.id.0 != id)
                    .map(|item| format!("item {}", item.id)),
            }
        })
    }
}

/// What a scan of this text is looked up as: exactly, then as a GTIN or PLU.
fn spellings(text: &str) -> Vec<ItemCode> {
    let mut codes = vec![ItemCode::Internal(text.to_owned())];
    codes.extend(ItemCode::parse_bare(text));
    codes.dedup();
    codes
}
