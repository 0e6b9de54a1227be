//! Store credit and vouchers: numbered documents that can be spent like money.
//!
//! Store credit is money that the store owes to the bearer, and it can be spent a little at a time. A voucher
//! can be used only once. Vouchers are not issued by the store, so it cannot verify their value.

use model::{Account, BearerCode, Cart, ReceiptCode, Refusal, Tender, voucher_key};
use money::Money;

use crate::cart::barcodes::parse_new_number;
use crate::input::{min_amount, parse_bearer_code};
use crate::{Context, Result};

/// Pays with a voucher whose face value is `face`. At most `max` is applied to the sale, and any excess is
/// forfeited.
pub(crate) fn spend_voucher(
    cart: &Cart,
    number: &str,
    face: Money,
    max: Money,
    ctx: &Context<'_>,
) -> Result<Tender> {
    let number = BearerCode::from(parse_new_number(number, ctx)?);
    if cart
        .tenders
        .iter()
        .any(|tender| tender.voucher() == Some(&number))
    {
        return Err(Refusal::DuplicateVoucher {
            number: (&number).into(),
        });
    }
    if let Some(receipt) = ctx.queries.coupon_redeemed_on(&voucher_key(&number)) {
        return Err(Refusal::VoucherUsed {
            number: (&number).into(),
            receipt,
        });
    }

    Ok(Tender::Voucher {
        number,
        face,
        amount: min_amount(face, max),
    })
}

/// Parses a store credit number or barcode. Refuses store credit from another store, because its balance is
/// in that store's ledger.
fn parse_store_credit(text: &str, ctx: &Context<'_>) -> Result<BearerCode> {
    let code = parse_bearer_code(text, ctx)?;
    let label = code.store_credit_label();
    let Some(issuer) = ReceiptCode::from_store_credit(&label) else {
        return Ok(code);
    };

    let full = code.expose();
    let note = BearerCode::from(&full[..full.len() - issuer.mark.map_or(0, |mark| mark.len() + 1)]);
    let Some(receipt) = issuer.other_store_code(ctx.store) else {
        return Ok(note);
    };

    ctx.request_remote_receipt(&receipt);
    // If the receipt is unknown, use the four-character store mark from the code in place of the store's
    // name.
    let store_name = ctx.live.receipt(&receipt);
    let store_name = store_name.map(|sold| sold.receipt.store_name);
    let mark = || issuer.mark.unwrap_or_default().to_owned();
    Err(Refusal::OtherStoreCredit {
        number: (&note).into(),
        store: store_name
            .filter(|name| !name.is_empty())
            .unwrap_or_else(mark),
    })
}

/// Pays with store credit. The amount defaults to as much of `due` as the balance covers.
pub(crate) fn spend_credit(
    cart: &Cart,
    number: &str,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender> {
    let number = parse_store_credit(number, ctx)?;
    let known = ctx.queries.credit_minor(number.expose());
    let known = known.ok_or_else(|| Refusal::UnknownCredit {
        number: (&number).into(),
    })?;

    let left = known.saturating_sub(cart.tendered_to(&Account::StoreCredit(number.clone())));
    let left = Money::from_minor(left, due.currency());

    let amount = amount.unwrap_or(min_amount(left, due));
    if amount > left || amount.minor() <= 0 {
        return Err(Refusal::InsufficientCredit { left });
    }
    Ok(Tender::StoreCredit { number, amount })
}

/// Returns what a sale's tenders leave of each store credit that they spend, by the index of its last tender.
pub(crate) fn credit_left(tenders: &[Tender], ctx: &Context<'_>) -> Vec<(usize, Money)> {
    let mut left = std::collections::BTreeMap::new();
    for (index, tender) in tenders.iter().enumerate() {
        if let Some(number) = tender.spent_credit()
            && let Some(before) = ctx.queries.credit_minor(number.expose())
        {
            let (last, minor) = left.entry(number).or_insert((index, before));
            *last = index;
            *minor = minor.saturating_sub(tender.amount().minor()).max(0);
        }
    }

    left.into_values()
        .map(|(index, minor)| (index, ctx.money(minor)))
        .collect()
}
