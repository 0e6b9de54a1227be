//! Custom amounts: selling something that is not in the catalog, by department and price.
//!
//! A custom amount is sold like an open-price item that exists only for its line, so sales bans, age checks
//! and expiration dates apply as usual. It never accepts the code of a known item, because that would bypass
//! the item's price and restrictions.

use catalog::{
    CodeRules, DepartmentId, Item, Language, Permission, Reference, ScannedCode, ScannedItem,
    SellingOptions, TaxCategory, TaxId,
};
use itertools::Itertools;
use model::{CUSTOM_AMOUNT_ID, Refusal, is_suspend_ticket};
use money::{Quantity, Rate, Unit};

use crate::cart::barcodes::{
    CodeMatch, Identity, display_code, find_code, find_item, has_balance, identify,
};
use crate::cart::items::{FoundItem, ScanDetails};
use crate::cart::scan::add_item;
use crate::input::{parse_amount, reject_card_data};
use crate::{Context, Decider, Decision, Result};

pub(crate) struct CustomAmountArgs<'a> {
    pub price: &'a str,
    pub quantity: Option<&'a str>,
    pub code: Option<&'a str>,
    pub department: Option<&'a DepartmentId>,
    pub tax: Option<&'a TaxId>,
    pub age_min: Option<u8>,
}

impl Decider<'_> {
    pub fn sell_custom_amount(&self, args: &CustomAmountArgs<'_>) -> Decision {
        let settings = self.settings();
        let code = args.code.map(str::trim).filter(|code| !code.is_empty());
        let scanned = code.map(|code| parse_unused(code, self.ctx)).transpose()?;
        // Drop a gift card's number instead of refusing it. A refusal would let anyone test numbers without a trace.
        let kept = code.zip(scanned);
        let (code, scanned) = kept
            .filter(|(code, _)| !has_balance(code, self.queries))
            .unzip();

        let department = args.department.map(|id| {
            let found = self.reference.department(id);
            found.ok_or(Refusal::UnknownDepartment)
        });
        let (department, description) = match department.transpose()? {
            Some(department) => (department.id, department.name),
            None => {
                let name = i18n::printout::CUSTOM_AMOUNT.localize(settings.locale());
                (DepartmentId::OTHER.into(), name.to_owned())
            }
        };

        let neighbors = args
            .department
            .map(|id| self.reference.department_items(id));
        let neighbors = neighbors.iter().flatten().filter(|item| !item.archived);
        let age_min = usual_age_min(neighbors.map(|item| item.age_min)).max(args.age_min);

        let price = parse_amount(args.price, self.money(0))?;
        let mut found = FoundItem::from_item(Item {
            id: CUSTOM_AMOUNT_ID.into(),
            description,
            department,
            brand: None,
            sold_by: Unit::Each,
            price,
            tax: args
                .tax
                .cloned()
                .unwrap_or_else(|| default_tax(self.reference)),
            age_min,
            deposit: None,
            codes: Vec::new(),
            selling: SellingOptions {
                open_price: true,
                ..SellingOptions::default()
            },
            archived: false,
            price_excess: 0,
        });
        if let Some(scanned) = scanned {
            found.marks = scanned.marks;
            found.read_as = Some(scanned.code.to_printed());
        }

        let details = ScanDetails {
            quantity: args.quantity,
            price: Some(args.price),
            ..ScanDetails::default()
        };
        // Ask for an approval last, so that it is not wasted on a command that is refused for another reason.
        let events = add_item(
            self.register,
            found,
            code.unwrap_or_default(),
            &details,
            self.ctx,
        )?;

        self.require(Permission::CustomAmount)?;
        if price > settings.custom_amount_limit() {
            self.require(Permission::OverridePrice)?;
        }
        Ok(events)
    }
}

/// Returns the most common of a department's minimum ages, or the highest in a tie.
pub fn usual_age_min(ages: impl IntoIterator<Item = Option<u8>>) -> Option<u8> {
    let counts = ages.into_iter().sorted().dedup_with_count();
    counts.max()?.1
}

/// Returns the tax category for new items and custom amounts that do not name one.
pub fn default_tax(reference: &dyn Reference) -> TaxId {
    reference.default_tax().unwrap_or_else(|| "none".into())
}

/// Returns the category for untaxed items. It is available even in a store that has no tax categories.
pub fn untaxed(language: Language) -> TaxCategory {
    TaxCategory {
        id: "none".into(),
        name: i18n::printout::UNTAXED.localize(language).to_owned(),
        rate: Rate::ZERO,
        included: false,
        parts: Vec::new(),
    }
}

/// Returns whether a code is the number of a gift card, a store credit, a receipt or a customer.
pub fn is_reserved_code(
    code: &str,
    reference: &dyn Reference,
    live: &dyn crate::LiveQueries,
) -> bool {
    has_balance(code, live.recorded())
        || live.receipt(code).is_some()
        || live.recorded().customer(reference, &code.into()).is_some()
}

fn parse_unused(code: &str, ctx: &Context<'_>) -> Result<ScannedItem> {
    // A code that identifies a person or a sale must not end up in the catalog or on a receipt.
    let is_personal = matches!(
        identify(code, ctx),
        Some(Identity::Customer | Identity::Document)
    );
    if is_personal || is_suspend_ticket(code) || code == CUSTOM_AMOUNT_ID {
        return Err(Refusal::NotAnItemCode);
    }

    match find_code(code, ctx) {
        Err(Refusal::UnknownCode { .. }) => {}
        Err(refusal) => return Err(refusal),
        Ok(CodeMatch::Coupon(_)) => return Err(Refusal::NotAnItemCode),
        Ok(CodeMatch::Item(found)) => {
            return Err(Refusal::CodeInUse {
                scanned: display_code(code),
                description: found.item.description,
            });
        }
    }

    let rules = CodeRules {
        layouts: &[],
        currency: ctx.currency(),
        this_year: ctx.now.year(),
    };
    match ScannedCode::parse(code, &rules) {
        Ok(ScannedCode::Item(scanned)) => Ok(*scanned),
        _ => Err(Refusal::NotAnItemCode),
    }
}

/// Looks up an item by any code that sells it, even if it cannot be sold now. Also returns the quantity and
/// the lot that the code contains.
pub fn look_up_item(
    code: &str,
    ctx: &Context<'_>,
) -> Result<(Item, Option<Quantity>, Option<String>)> {
    let found = reject_card_data(&code, find_item(code.trim(), ctx))?;
    let quantity = found
        .quantity
        .and_then(|fixed| fixed.convert_to(found.item.sold_by));
    Ok((found.item, quantity, found.marks.lot))
}
