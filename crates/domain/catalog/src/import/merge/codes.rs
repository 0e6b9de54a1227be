//! Normalizes barcodes from other systems and detects ambiguous codes.

use i18n::{exception, row};
use itertools::Itertools;

use super::{Merger, RowPatch, Store};
use crate::import::hash;
use crate::import::reference::is_item_number;
use crate::scan::parse_isbn_10;
use crate::{EmbeddedLayout, EmbeddedValueKind, Gtin, Item, ItemCode, Record, RecordId, Reference};

impl Merger {
    /// Rewrites a row's barcodes as the codes that a scanner will send.
    pub(super) fn normalize_barcodes(&mut self, patch: &mut RowPatch, store: Store<'_>) {
        let written = Vec::from_iter(patch.get("gtin").split(';').flat_map(barcodes_in));
        // An id may double as a barcode. Lightspeed X uses the barcode as the SKU, and Lightspeed R prints
        // its own id on labels.
        let is_new = || {
            store
                .and_then(|store| store.item(&patch.get("item_id").into()))
                .is_none()
        };
        let mut own = Vec::new();
        if patch.is_foreign && (patch.has_field("gtin") || is_new()) {
            own.extend(["item_id", "other_id"].map(|field| patch.get(field)));
            own.retain(|id| id.len() >= 12 && Gtin::parse(id).is_ok());
        }

        let texts = written.iter().map(String::as_str).chain(own);
        let system_id = patch.get("other_id");
        let sequence_number = system_id
            .parse::<u64>()
            .ok()
            .filter(|id| id / 1_000_000_000 == 210 && patch.has_field("gtin"));
        let texts = texts.filter(|text| sequence_number.is_none() || *text != system_id);
        let mut codes = Vec::new();
        let mut is_weighed = false;
        for text in texts {
            let code = self.normalize_barcode(text, patch.row);
            let code = self.prefer_written_codes(text, &code, patch, store);
            codes.push(match parse_scale_label(text, &code, store) {
                Some((item, embeds)) => {
                    self.add_note(
                        patch.row,
                        row::ScaleLabel {
                            setting: "embedded_codes",
                        }
                        .note(),
                    );
                    is_weighed |= matches!(
                        embeds,
                        EmbeddedValueKind::Weight | EmbeddedValueKind::Pounds
                    );
                    format!("e:{item}")
                }
                None => code,
            });
        }
        // The Lightspeed R id is a sequence number. On a label, it is followed by a check digit.
        codes.extend(sequence_number.map(|id| format!("{id}{}", Gtin::check_digit(id))));
        if !codes.is_empty() || patch.has_field("gtin") {
            patch.set("gtin", codes.join(";"));
        }
        let units = ["sold_by", "weighed", "price_per_kg", "price_per_lb"];
        if is_weighed && units.iter().all(|field| !patch.has_value(field)) {
            patch.set("weighed", "yes");
        }
    }

    /// Gives a code that is written out precedence over one that is inferred from another number, in any order
    /// of rows and files. Returns the `codes` for the barcode `text`, without those that belong to other items.
    fn prefer_written_codes(
        &mut self,
        text: &str,
        codes: &str,
        patch: &RowPatch,
        store: Store<'_>,
    ) -> String {
        let mut kept = Vec::new();
        for listed in codes.split(';') {
            let Ok(gtin) = Gtin::parse(listed) else {
                kept.push(listed);
                continue;
            };
            let is_written = text.parse() == Ok(gtin.0);
            let code = ItemCode::Gtin(gtin);
            let key = hash(&code.key());
            let is_taken = || {
                let id = patch.get("item_id");
                let as_written = ItemCode::internal(text);
                let holder = store.and_then(|store| store.item_by_code(&code));
                // An item that has the same incomplete barcode loses both forms to this row.
                let is_other = |item: Item| item.id.0 != id && !item.codes.contains(&as_written);
                self.seen.rows.contains_key(&key)
                    || (!id.is_empty() && holder.is_some_and(is_other))
            };
            if !is_written && is_taken() {
                self.add_note(patch.row, row::OnlyAsWritten { text, listed }.note());
                continue;
            }
            if !is_written {
                self.inferred_codes.insert(key);
            } else if self.inferred_codes.remove(&key)
                && let Some(line) = self.seen.rows.remove(&key)
            {
                self.add_note(patch.row, row::BarcodeClaimed { text, line }.note());
            }
            kept.push(listed);
        }
        kept.join(";")
    }

    fn normalize_barcode(&mut self, text: &str, line: u64) -> String {
        let digits = if (9..=14).contains(&text.len()) {
            text.parse::<u64>().ok()
        } else {
            None
        };
        let padded = digits.map_or(text.to_owned(), |digits| format!("{digits:013}"));
        // A number with at most eleven significant digits may be a UPC without its check digit, either
        // unpadded or padded to thirteen digits. Compute the complete UPC.
        let completed = digits
            .filter(|digits| *digits < 100_000_000_000 && text.len() != 12)
            .map(|digits| format!("{digits:012}{}", Gtin::check_digit(digits)));
        // A code that looks like an ISBN-10 may be a UPC that is missing its first and last digits. One in
        // eleven such UPCs is a valid ISBN-10 by chance, so keep both interpretations.
        if let Some((isbn, upc)) = parse_isbn_10(text).zip(completed.as_ref()) {
            return format!("{isbn};{upc};i:{text}");
        }
        match (Gtin::parse(&padded), completed) {
            // A UPC that is missing its check digit has a one in ten chance of being a valid GTIN anyway, so
            // keep both interpretations.
            (Ok(_), Some(completed)) if self.lacks_check_digits || text.len() == 11 => {
                format!("{padded};{completed}")
            }
            (Ok(_), _) => padded,
            (Err(_), Some(completed)) => {
                self.lacks_check_digits = true;
                self.add_note(line, row::SHORT_UPC);
                format!("{completed};i:{text}")
            }
            (Err(_), None) if ItemCode::parse_plu(text).is_ok() || !is_item_number(text) => {
                text.to_owned()
            }
            (Err(_), None)
                if text.len() == 12
                    && let Some(digits) = digits =>
            {
                self.add_note(line, row::SHORT_EAN);
                format!("{text}{};i:{text}", Gtin::check_digit(digits))
            }
            (Err(_), None) => {
                self.add_note(line, row::NOT_A_GTIN);
                format!("i:{text}")
            }
        }
    }

    pub(super) fn note_code_conflicts(&mut self, line: u64, record: &Record, store: Store<'_>) {
        match record {
            Record::Item(item) => {
                let id = item.id.0.as_str();
                if let Some(other) = self.conflicting_item(&lookup_codes(id)[1..], id, line, store)
                {
                    self.add_note(line, row::NumberIsCode { id, other }.note());
                }
                for code in item.codes.iter().chain([&ItemCode::internal(id)]) {
                    let text = match code {
                        ItemCode::Gtin(gtin) => format!("{:012}", gtin.0),
                        ItemCode::Plu(_) | ItemCode::Internal(_) => code.to_printed(),
                        ItemCode::Embedded(_) => code.key(),
                    };
                    let exact = ItemCode::Internal(text.clone());
                    if let Some(kept) = store.and_then(|store| keeper_of_code(code, item, store)) {
                        let note = exception::CodeKept {
                            code: &text,
                            ours: &kept.description,
                            theirs: &item.description,
                        };
                        self.add_note(line, note.note());
                    } else if let Some(other) =
                        self.conflicting_item(std::slice::from_ref(code), id, line, store)
                    {
                        self.add_note(
                            line,
                            row::CodeMoves {
                                text: &text,
                                other,
                                id,
                            }
                            .note(),
                        );
                    } else if exact != *code
                        && let Some(other) = self.conflicting_item(&[exact], id, line, store)
                    {
                        self.add_note(
                            line,
                            row::CodeIsNumber {
                                text: &text,
                                id,
                                other,
                            }
                            .note(),
                        );
                    }
                    if store.is_some_and(|store| store.customer(&text.as_str().into()).is_some()) {
                        self.add_note(line, row::CodeIsCard { text: &text, id }.note());
                    }
                }
            }
            Record::Customer(customer) => {
                if let Some(other) =
                    self.conflicting_item(&lookup_codes(&customer.id.0), "", line, store)
                {
                    self.add_note(
                        line,
                        row::CardIsCode {
                            card: &customer.id,
                            other,
                        }
                        .note(),
                    );
                }
            }
            _ => {}
        }
    }

    /// Looks for another item in the file or the store that has one of these codes, and returns a description
    /// of it.
    fn conflicting_item(
        &self,
        codes: &[ItemCode],
        id: &str,
        line: u64,
        store: Store<'_>,
    ) -> Option<String> {
        // A row may name its item by an earlier number, or by an exact code.
        let own = || {
            store?
                .item(&id.into())
                .and(store?.item_by_code(&ItemCode::internal(id)))
        };
        let is_other = |item: &Item| item.id.0 != id && own().is_none_or(|own| own.id != item.id);

        let other = codes
            .iter()
            .find_map(|code| match self.seen.rows.get(&hash(&code.key())) {
                Some(&other) if other != line => Some(row::OtherItemInLine { line: other }.note()),
                _ => store?
                    .item_by_code(code)
                    .filter(is_other)
                    .map(|item| row::OtherItem { id: item.id }.note()),
            })?;
        Some(other.localize_verbatim(self.language))
    }
}

/// Returns each barcode that some digits may stand for, with or without separators, leading zeros and a check digit.
pub(super) fn readings_of_barcode(cell: &str) -> Vec<ItemCode> {
    let Ok(text) = barcodes_in(cell).into_iter().exactly_one() else {
        return Vec::new();
    };

    let text = text.replace(['-', ' '], "");
    let mut readings = Vec::from_iter(parse_isbn_10(&text));
    if let Ok(complete) = Gtin::parse(&text) {
        readings.push(complete);
    } else if let (9..=13, Ok(digits)) = (text.len(), text.parse::<u64>()) {
        let completed = format!("{digits:012}{}", Gtin::check_digit(digits));
        readings.extend(Gtin::parse(&format!("{digits:013}")));
        readings.extend(Gtin::parse(&completed));
    }
    readings.into_iter().map(ItemCode::Gtin).collect()
}

/// Returns the barcodes in a cell, without the dashes, spaces and placeholders that people and spreadsheets
/// add.
fn barcodes_in(cell: &str) -> Vec<String> {
    let text = cell.trim();
    let is_digits = |text: &&str| text.bytes().all(|b| b.is_ascii_digit());
    let text = text.strip_suffix(".0").filter(is_digits).unwrap_or(text);
    let word = text.trim_matches(['0', '-']).to_lowercase();
    if matches!(word.as_str(), "" | "n/a" | "na" | "none" | "null") {
        return Vec::new();
    }
    let parts = || text.split([',', ' ', '|']).filter(|part| !part.is_empty());
    if parts().all(|part| Gtin::parse(part).is_ok()) {
        return parts().map(str::to_owned).collect();
    }
    let joined = text.replace(['-', ' '], "");
    let is_isbn = joined != text || !is_digits(&text);
    vec![match parse_isbn_10(&joined) {
        Some(isbn) if is_isbn => format!("{:013}", isbn.0),
        _ if joined.len() >= 12 && Gtin::parse(&joined).is_ok() => joined,
        _ => text.to_owned(),
    }]
}

/// If the barcode is a scale label, returns its item number and the kind of embedded value. Other systems
/// often record a weighed item's barcode as a scale label with a price or weight of zero. `code` is the
/// normalized form of `text`.
fn parse_scale_label(text: &str, code: &str, store: Store<'_>) -> Option<(u32, EmbeddedValueKind)> {
    if !(9..14).contains(&text.len()) {
        return None;
    }

    let settings = store?.settings();
    text.parse::<u64>().ok()?;
    // In North America, a twelve-digit code is a complete UPC, even if its check digit is zero.
    let whole = if text.len() == 12 && matches!(settings.currency.code(), "USD" | "CAD") {
        format!("0{text}")
    } else {
        code.replace("i:", "")
    };
    let twelve = whole
        .get(..EmbeddedLayout::DIGIT_COUNT)
        .filter(|twelve| twelve.ends_with("0000"))?;
    let mut layouts = settings.embedded_codes.iter();
    let (parts, embeds) =
        layouts.find_map(|layout| Some((layout.split_code(twelve)?, layout.embeds)))?;
    (parts.value == 0).then_some((parts.item, embeds))
}

/// Returns the codes that a lane looks up when `text` is scanned. The exact text comes first, followed by its
/// GTIN or PLU form.
fn lookup_codes(text: &str) -> Vec<ItemCode> {
    let mut codes = vec![ItemCode::internal(text)];
    codes.extend(ItemCode::parse_bare(text));
    codes.dedup();
    codes
}

/// At head office, returns the store's own item that goes on selling under a code which the chain's `item` gets too.
fn keeper_of_code(code: &ItemCode, item: &Item, store: &dyn Reference) -> Option<Item> {
    let tag = store.only_store_tag()?;
    let is_new = !item.id.is_from_a_store() && store.item(&item.id).is_none();
    if !is_new {
        return None;
    }

    store
        .item_by_code(code)
        .filter(|it| tag.owns(&it.id) && !it.is_same_goods(item))
}
