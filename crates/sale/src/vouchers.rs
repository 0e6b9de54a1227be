//! Credit notes and vouchers: numbered papers that pay like money.
//!
//! A credit note is a debt of the store to its bearer, and can be spent in parts. A voucher pays once; the store
//! did not issue it and cannot know its value.

use money::Money;

use crate::receipt_code::credit_note_label;
use crate::tender::{bearer_number, least};
use crate::{Cart, Context, HandedCoupon, Receipt, ReceiptCode, Refusal, Tender};

/// No coupon begins like this: each has a code before its own number.
const KEY: &str = ":voucher:";

/// The key under which a used voucher is recorded among single-use coupons, see
/// [`crate::StoreQueries::coupon_used`].
pub fn voucher_key(number: &str) -> String {
    format!("{KEY}{number}")
}

/// The number of the voucher that is noted under this key; `None` if it is a coupon's.
pub fn voucher_of(key: &str) -> Option<&str> {
    key.strip_prefix(KEY)
}

impl Receipt {
    /// The single-use coupons and vouchers that it used, the latter by [`voucher_key`].
    pub fn used_once(&self) -> impl Iterator<Item = String> {
        let spoilt = self.detail.voids.iter().flat_map(|of| &of.coupons);
        let coupons = self.detail.coupons_used.iter().chain(spoilt);
        let vouchers = self.tenders.iter().filter_map(|tender| match tender {
            // A negative amount is a refund.
            Tender::Voucher { number, amount, .. } if !amount.is_negative() => {
                Some(voucher_key(number))
            }
            _ => None,
        });
        coupons.filter_map(HandedCoupon::single).chain(vouchers)
    }
}

/// Pays with a voucher with the value `face`, of which at most `most` counts. The rest is lost, as vouchers
/// say.
pub(crate) fn spend_voucher(
    cart: &Cart,
    number: &str,
    face: Money,
    most: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = bearer_number(number)?;
    let is_it =
        |tender: &Tender| matches!(tender, Tender::Voucher { number: n, .. } if *n == number);
    if cart.tenders.iter().any(is_it) {
        return Err(Refusal::VoucherTwice { number });
    }
    if let Some(receipt) = ctx.queries.coupon_used(&voucher_key(&number)) {
        return Err(Refusal::VoucherUsed { number, receipt });
    }
    Ok(Tender::Voucher {
        number,
        face,
        amount: least(face, most),
    })
}

/// The number of a credit note, from the number or the barcode. The balance of another store's note is in that
/// store's books.
fn credit_note(text: &str, ctx: &Context<'_>) -> Result<String, Refusal> {
    let code = bearer_number(text)?;
    let label = credit_note_label(&code);
    let Some(made_by) = ReceiptCode::of_credit_note(&label) else {
        return Ok(code);
    };
    let note = code[..code.len() - made_by.mark.map_or(0, |mark| mark.len() + 1)].to_owned();
    let Some(receipt) = made_by.elsewhere(ctx.store) else {
        return Ok(note);
    };
    ctx.needs_unknown(&receipt);
    // If the receipt is not known, only the mark of its store is.
    let told = ctx.queries.receipt(&receipt);
    let told = told.map(|sold| sold.receipt.store_name);
    let mark = || made_by.mark.unwrap_or_default().to_ascii_uppercase();
    Err(Refusal::OtherStoreCredit {
        number: credit_note_label(&note),
        store: told.filter(|name| !name.is_empty()).unwrap_or_else(mark),
    })
}

/// Pays with a credit note; without an amount, as much of `due` as its balance covers.
pub(crate) fn spend_credit(
    cart: &Cart,
    number: &str,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = credit_note(number, ctx)?;
    let known = ctx.queries.credit_minor(&number);
    let known = known.ok_or_else(|| Refusal::UnknownCredit {
        number: number.clone(),
    })?;
    let here = cart.tenders.iter().map(|tender| match tender {
        Tender::StoreCredit { number: n, amount } if *n == number => amount.minor(),
        _ => 0,
    });
    let left = here.fold(known, i64::saturating_sub);
    let left = Money::from_minor(left, due.currency());
    let amount = amount.unwrap_or(least(left, due));
    if amount > left || amount.minor() <= 0 {
        return Err(Refusal::CreditTooSmall { left });
    }
    Ok(Tender::StoreCredit { number, amount })
}
