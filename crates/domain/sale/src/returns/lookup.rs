//! Looks up receipts by their codes, and generates and checks the secrets in barcodes and store credit
//! numbers.
//!
//! See [`model::ReceiptCode`] for parsing the codes.

use model::{
    BASE32_ALPHABET, BearerCode, Cart, Line, ReceiptCode, Refusal, STORE_CREDIT_PREFIX,
    SoldReceipt, Tender,
};

use crate::cart::barcodes::find_item;
use crate::{Context, Result};

/// Returns the number of the store credit issued by a receipt.
pub(crate) fn store_credit_number(receipt_id: &str, cart: &Cart, ctx: &Context<'_>) -> BearerCode {
    let label = format!("{STORE_CREDIT_PREFIX}{receipt_id}");
    // A receipt issues only one store credit number, even if the lane restarts between two refunds.
    let mut issued = cart.tenders.iter().filter_map(Tender::issued_credit);
    let issued = issued.find(|number| number.store_credit_label() == label);
    issued.cloned().unwrap_or_else(|| {
        let secret = secret(&format!("credit note {receipt_id} {}", cart.id.number), ctx);
        format!("{label}-{secret}").into()
    })
}

/// Names the store credit that the cart has refunded so far after the receipt that it finally gets. While the
/// sale was suspended, another receipt may have taken the number that it expected. `tenders` starts with the
/// cart's own tenders.
pub(crate) fn renumber_store_credit(
    tenders: &mut [Tender],
    receipt_id: &str,
    cart: &Cart,
    ctx: &Context<'_>,
) {
    for tender in tenders.iter_mut().take(cart.tenders.len()) {
        if tender.issued_credit().is_some() {
            *tender = Tender::StoreCredit {
                number: store_credit_number(receipt_id, cart, ctx),
                amount: tender.amount(),
            };
        }
    }
}

/// Derives a secret from `subject` that cannot be predicted outside this process.
pub(crate) fn secret(subject: &str, ctx: &Context<'_>) -> String {
    let bytes = (ctx.keyed_hash)(subject).to_be_bytes();
    String::from_iter(bytes.map(|byte| char::from(BASE32_ALPHABET[usize::from(byte % 32)])))
}

/// Finds a receipt by its typed or scanned code and returns it with its local id. Another store's receipt is
/// found only if head office has sent it and it is in this store's currency.
pub(crate) fn find_receipt(text: &str, ctx: &Context<'_>) -> Result<(String, SoldReceipt)> {
    let name = ReceiptCode::to_local_id(text, ctx.store);
    let is_foreign = ReceiptCode::is_from_other_store(&name);
    let sold = match ctx.live.receipt(&name) {
        _ if is_foreign && ctx.live.is_unanswered(&name) => {
            return Err(Refusal::HeadOfficeUnreachable { receipt: name });
        }
        Some(sold) if sold.receipt.change.currency() == ctx.currency() => sold,
        _ if is_foreign => return Err(Refusal::OtherStore { receipt: name }),
        _ => {
            return Err(Refusal::UnknownReceipt {
                receipt: name.chars().take(40).collect(),
            });
        }
    };

    if let Some(presented) = ReceiptCode::parse(text).and_then(|code| code.secret) {
        let checked = check_secret(presented, sold.receipt.detail.secret.as_deref());
        if checked.is_err() && ctx.queries.is_issued_by_clone(&name) {
            return Err(Refusal::ReceiptFromCopy { receipt: name });
        }
        checked?;
    }
    Ok((name, sold))
}

/// Like [`find_receipt`], but a number that two machines have printed needs the barcode or a manager. The refund
/// could otherwise be for another customer's items, and go to their card.
pub(crate) fn find_receipt_to_refund(
    text: &str,
    ctx: &Context<'_>,
) -> Result<(String, SoldReceipt)> {
    let (receipt, sold) = find_receipt(text, ctx)?;
    let is_identified = ctx.reservations.risked_by.is_some()
        || ReceiptCode::parse(text).is_some_and(|code| code.secret.is_some());
    if !is_identified && ctx.queries.is_issued_by_clone(&receipt) {
        let total = sold.receipt.totals.total;
        return Err(Refusal::ReceiptNumberShared { receipt, total });
    }
    Ok((receipt, sold))
}

pub(crate) fn check_secret(presented: &str, issued: Option<&str>) -> Result {
    if issued.is_some_and(|issued| issued.eq_ignore_ascii_case(presented)) {
        Ok(())
    } else {
        Err(Refusal::InvalidBarcode)
    }
}

/// Replaces an unknown-code refusal with a more specific one if the code belongs to a receipt.
pub(crate) fn refine_refusal(refusal: Refusal, code: &str, ctx: &Context<'_>) -> Refusal {
    let is_unknown = matches!(
        refusal,
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. }
    );
    if !is_unknown {
        return refusal;
    }

    let Some(parsed) = ReceiptCode::parse(code) else {
        return refusal;
    };
    if ReceiptCode::is_from_other_store(&ReceiptCode::to_local_id(code, ctx.store)) {
        ctx.request_receipt(code);
    }

    match find_receipt(code, ctx) {
        // Require the secret, because anyone could print a barcode that contains only a sequence number.
        Ok(_) if parsed.secret.is_none() => Refusal::InvalidBarcode,
        Ok((receipt, _)) if parsed.is_gift => Refusal::ReceiptScanned {
            receipt: ReceiptCode::gift_receipt_id(&receipt),
        },
        Ok((receipt, _)) => Refusal::ReceiptScanned { receipt },
        Err(refusal) => refusal,
    }
}

/// Returns the numbers of the lines that sold the item with this code, however it was rung up. Lines with the very same
/// code come first, because a scale's label also tells packages apart.
pub fn match_lines(code: &str, lines: &[Line], ctx: &Context<'_>) -> Vec<u32> {
    let code = code.trim();
    let item = find_item(code, ctx).ok().map(|found| found.item.id);

    let has_code = |line: &Line| {
        !code.is_empty() && line.code.trim_start_matches('0') == code.trim_start_matches('0')
    };
    let is_match =
        |line: &&Line| has_code(line) || Some(ctx.reference.current_id(&line.item)) == item;
    let mut found = Vec::from_iter(lines.iter().filter(is_match));
    found.sort_by_key(|line| !has_code(line));
    found.iter().map(|line| line.number).collect()
}
