//! Decides what a scanned or typed code stands for. Every command that takes a code comes here.

use catalog::{
    CodeRules, CouponCode, EmbeddedLayout, Gtin, ItemCode, ScannedCode, scan_readings,
    truncation_candidates, unwrap_scan,
};
use model::{
    BearerCode, Pin, PresentedCoupon, Reason, Refusal, gift_card_key, split_ticket_barcode,
};
use money::Unit;

use crate::cart::items::FoundItem;
use crate::input::parse_number;
use crate::pricing::terms;
use crate::returns::lookup::find_receipt;
use crate::{Context, Result, StoreQueries};

/// A shorter number is usually typed, and equals an item's or a customer's number only by coincidence.
const SCANNED_DIGITS_MIN: usize = 8;

/// What a code stands for in this store.
pub(crate) enum Identity {
    /// An item, with its description.
    Item(String),
    Coupon,
    Customer,
    /// A badge, a receipt or the ticket of a suspended sale.
    Document,
    /// A gift card or a store credit.
    Balance,
}

/// Returns what exactly this code stands for, or `None` if the store does not know it.
pub(crate) fn identify(code: &str, ctx: &Context<'_>) -> Option<Identity> {
    let (ticket, secret) = split_ticket_barcode(code);
    let is_ticket = || {
        let cart = ctx.queries.suspended_sale(ticket);
        cart.is_some_and(|cart| secret.is_none() || cart.ticket_secret.as_deref() == secret)
    };

    match find_exact(code, &ctx.settings().embedded_codes, ctx) {
        Ok(CodeMatch::Item(found)) => Some(Identity::Item(found.item.description)),
        Ok(CodeMatch::Coupon(_)) => Some(Identity::Coupon),
        _ if is_customer(code, ctx) => Some(Identity::Customer),
        _ if has_balance(code, ctx.queries) => Some(Identity::Balance),
        _ if Pin(code.to_owned()).is_badge() || is_ticket() || find_receipt(code, ctx).is_ok() => {
            Some(Identity::Document)
        }
        _ => None,
    }
}

pub(crate) fn is_customer(code: &str, ctx: &Context<'_>) -> bool {
    ctx.queries.customer(ctx.reference, &code.into()).is_some()
}

/// Returns whether a code is the number of a gift card or store credit.
pub(crate) fn has_balance(code: &str, queries: &dyn StoreQueries) -> bool {
    let gift_card = gift_card_key(&BearerCode::from(code));
    queries.credit_minor(&gift_card).is_some() || queries.credit_minor(code).is_some()
}

/// Returns the code that a scanner meant: the first of its readings that the store knows. A garbled item code is
/// left to [`find_code`], which accepts a guess only if it is unambiguous.
pub(crate) fn normalize(text: &str, ctx: &Context<'_>) -> String {
    if text.bytes().all(|b| b.is_ascii_digit()) {
        return text.to_owned();
    }

    let mut readings = scan_readings(text);
    let mut indexed = readings.iter().enumerate();
    let index = match indexed.find_map(|(index, code)| Some((index, identify(code, ctx)?))) {
        None | Some((_, Identity::Item(_))) => 0,
        Some((index, _)) => index,
    };
    readings.swap_remove(index)
}

/// Validates the number of a serialized unit, lot, voucher or check. A code that stands for something else was
/// scanned by mistake.
pub(crate) fn parse_new_number(text: &str, ctx: &Context<'_>) -> Result<String> {
    let code = unwrap_scan(text);
    let is_short = code.len() < SCANNED_DIGITS_MIN && code.bytes().all(|b| b.is_ascii_digit());
    match identify(code, ctx) {
        Some(identity) if !is_short => Err(refuse_as_number(identity, code)),
        _ => parse_number(code),
    }
}

/// Validates the number of a gift card to load. A loyalty card may double as a gift card.
pub(crate) fn parse_gift_card_number(text: &str, ctx: &Context<'_>) -> Result<String> {
    let code = normalize(text, ctx);
    match identify(&code, ctx) {
        None | Some(Identity::Balance | Identity::Customer) => parse_number(&code),
        Some(identity) => Err(refuse_as_number(identity, &code)),
    }
}

fn refuse_as_number(identity: Identity, code: &str) -> Refusal {
    match identity {
        Identity::Item(description) => Refusal::CodeInUse {
            scanned: display_code(code),
            description,
        },
        _ => Refusal::BadNumber,
    }
}

/// The result of looking up a code.
pub(crate) enum CodeMatch {
    Item(Box<FoundItem>),
    Coupon(Coupon),
}

pub(crate) enum Coupon {
    /// A coupon whose code is listed in the promotion book.
    InBook(PresentedCoupon),
    /// A coupon with a standard code.
    Standard(Box<CouponCode>),
}

/// Looks up a code. Exact item and customer codes are tried first, then scale labels. If none matches, the
/// code is assumed to be garbled and corrections are tried.
pub(crate) fn find_code(code: &str, ctx: &Context<'_>) -> Result<CodeMatch> {
    let exact = find_exact(code, &[], ctx);
    if exact.is_ok() || is_customer(code, ctx) {
        return exact;
    }

    let layouts = &ctx.settings().embedded_codes;
    find_exact(code, layouts, ctx)
        .or_else(|refusal| find_corrected(code, layouts, ctx).unwrap_or(Err(refusal)))
}

/// Tries to correct a garbled code. Returns the item if the corrections match exactly one item. Returns a
/// refusal if none matches and the scanner's keyboard layout is wrong.
fn find_corrected(
    code: &str,
    layouts: &[EmbeddedLayout],
    ctx: &Context<'_>,
) -> Option<Result<CodeMatch>> {
    // Text with fewer digits is more likely a word than a code.
    let has_digits = |code: &String| code.bytes().filter(u8::is_ascii_digit).count() >= 4;
    let retyped = Vec::from_iter(scan_readings(code).into_iter().skip(1).filter(has_digits));
    let whole = retyped
        .iter()
        .map(|code| find_exact(code, &[], ctx).or_else(|_| find_exact(code, layouts, ctx)));
    let numbers = retyped.iter().map(String::as_str).chain([code]);
    // Never read a price from a label whose check digit was guessed.
    let completed = numbers
        .flat_map(truncation_candidates)
        .map(|code| find_exact(&code, &[], ctx));
    let mut items = whole.chain(completed).filter_map(|found| match found {
        Ok(CodeMatch::Item(found)) => Some(found),
        _ => None,
    });

    if let Some(first) = items.next() {
        let is_only = items.all(|other| other.item.id == first.item.id);
        return is_only.then_some(Ok(CodeMatch::Item(first)));
    }

    let meant = retyped.iter().find(|meant| Gtin::parse(meant).is_ok())?;
    let is_garbled = !code.contains(|c: char| c.is_ascii_digit());
    let meant = meant.clone();
    is_garbled.then_some(Err(Refusal::ScannerLayout { meant }))
}

fn find_exact(code: &str, layouts: &[EmbeddedLayout], ctx: &Context<'_>) -> Result<CodeMatch> {
    // Try internal codes first, because some are as long as a GTIN but have no check digit.
    let internal = ItemCode::Internal(code.to_owned());
    if let Some(item) = ctx.reference.item_by_code(&internal) {
        return Ok(CodeMatch::Item(Box::new(FoundItem::from_item(item))));
    }
    if let Some(presented) = terms::find_coupon(ctx.book, code) {
        return Ok(CodeMatch::Coupon(Coupon::InBook(presented)));
    }

    let rules = CodeRules {
        layouts,
        currency: ctx.currency(),
        this_year: ctx.now.year(),
    };
    let scanned = ScannedCode::parse(code, &rules).map_err(|error| Refusal::BadCode {
        scanned: display_code(code),
        reason: Box::new(error.into()),
    })?;
    let scanned = match scanned {
        ScannedCode::Item(scanned) => scanned,
        ScannedCode::Coupon(coupon) => return Ok(CodeMatch::Coupon(Coupon::Standard(coupon))),
    };

    // An item that was imported before its scale's layout was set still has the barcode from its file.
    let by_blank_label = || {
        let blank = layouts.iter().find_map(|layout| layout.blank_label(code))?;
        ctx.reference.item_by_code(&ItemCode::Gtin(blank))
    };
    let mut item = ctx.reference.item_by_code(&scanned.code);
    if item.is_none() && matches!(scanned.code, ItemCode::Embedded(_)) {
        item = by_blank_label();
    }
    let item = item.ok_or_else(|| Refusal::UnknownCode {
        scanned: display_code(code),
    })?;

    // If the item is sold by the piece, refuse a scale label that contains a weight. A manufacturer's code is
    // accepted, because it may state the weight of the pack.
    if matches!(scanned.code, ItemCode::Embedded(_))
        && scanned.weight.is_some()
        && item.sold_by == Unit::Each
    {
        let description = item.description;
        return Err(Refusal::LabelNotForPieces { description });
    }

    Ok(CodeMatch::Item(Box::new(FoundItem {
        quantity: scanned.weight.or(scanned.count),
        price: scanned.price,
        marks: scanned.marks,
        read_as: Some(code.to_owned()),
        ..FoundItem::from_item(item)
    })))
}

/// Looks up an item by its code, refusing coupons.
pub(crate) fn find_item(code: &str, ctx: &Context<'_>) -> Result<FoundItem> {
    match find_code(code, ctx)? {
        CodeMatch::Item(found) => Ok(*found),
        CodeMatch::Coupon(_) => Err(Refusal::BadCode {
            scanned: display_code(code),
            reason: Box::new(Reason::CouponNotAnItem),
        }),
    }
}

/// Prepares a code for display by removing control characters and truncating it.
pub(crate) fn display_code(code: &str) -> String {
    const SHOWN_CHARS_MAX: usize = 60;
    let visible = code.chars().filter(|c| !c.is_control());
    visible.take(SHOWN_CHARS_MAX).collect()
}
