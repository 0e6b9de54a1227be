//! Resolves a scanned or typed code to an item or a coupon.

use catalog::{
    CodeRules, CouponCode, CustomerId, EmbeddedLayout, Gtin, ItemCode, ScannedCode,
    keyboard_layout_candidates, truncation_candidates,
};
use model::{PresentedCoupon, Reason, Refusal};
use money::Unit;

use crate::Context;
use crate::cart::items::FoundItem;
use crate::pricing::terms;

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
pub(crate) fn find_code(code: &str, ctx: &Context<'_>) -> Result<CodeMatch, Refusal> {
    let refusal = match find_exact(code, &[], ctx) {
        Ok(found) => return Ok(found),
        Err(refusal) => refusal,
    };

    if ctx
        .queries
        .customer(ctx.reference, &CustomerId::from(code))
        .is_some()
    {
        return Err(refusal);
    }

    let layouts = &ctx.reference.settings().embedded_codes;
    find_exact(code, layouts, ctx)
        .or_else(|refusal| find_corrected(code, layouts, ctx).unwrap_or(Err(refusal)))
}

/// Tries to correct a garbled code. Returns the item if the corrections match exactly one item. Returns a
/// refusal if none matches and the scanner's keyboard layout is wrong.
fn find_corrected(
    code: &str,
    layouts: &[EmbeddedLayout],
    ctx: &Context<'_>,
) -> Option<Result<CodeMatch, Refusal>> {
    let retyped = keyboard_layout_candidates(code);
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
    if !is_garbled {
        return None;
    }

    let meant = meant.clone();
    Some(Err(Refusal::ScannerLayout { meant }))
}

fn find_exact(
    code: &str,
    layouts: &[EmbeddedLayout],
    ctx: &Context<'_>,
) -> Result<CodeMatch, Refusal> {
    // Try internal codes first, because some are as long as a GTIN but have no check digit.
    let internal = ItemCode::Internal(code.to_owned());
    if let Some(item) = ctx.reference.item_by_code(&internal) {
        return Ok(CodeMatch::Item(Box::new(FoundItem::from_item(item))));
    }
    if let Some(presented) = terms::find_coupon(ctx.book, code) {
        return Ok(CodeMatch::Coupon(Coupon::InBook(presented)));
    }

    let settings = ctx.reference.settings();
    let rules = CodeRules {
        layouts,
        currency: settings.currency,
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

    let item = ctx.reference.item_by_code(&scanned.code);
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
pub(crate) fn find_item(code: &str, ctx: &Context<'_>) -> Result<FoundItem, Refusal> {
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
