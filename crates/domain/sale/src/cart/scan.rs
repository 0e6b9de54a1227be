//! Turns a scan into a line: finds the item and refuses items that must not be sold.

use std::collections::BTreeMap;

use catalog::{Item, PastBestBefore, Recall, RecordId, SellingOptions, possible_lots};
use model::{
    CART_LINES_MAX, Cart, Line, LineData, LineDetail, LineTax, Reason, Refusal, Register,
    is_suspend_ticket,
};
use money::{Quantity, Unit, UnitPrice};

use crate::cart::barcodes::{CodeMatch, Coupon, display_code, find_code, is_customer, normalize};
use crate::cart::custom_amounts::untaxed;
use crate::cart::items::{self, FoundItem, ScanDetails, linked_quantity};
use crate::cart::kits;
use crate::cart::open::{add_lines, next_line_number};
use crate::input::{check_line_cost, parse_quantity};
use crate::pricing::shelf;
use crate::returns::lookup::refine_refusal;
use crate::{Context, Decider, Decision, Result};

impl Decider<'_> {
    /// Decides a code that may stand for anything: an item, a coupon, a customer, a receipt or a ticket.
    pub fn scan_anything(&self, code: &str, quantity: Option<&str>) -> Decision {
        let code = &normalize(code, self.ctx);
        if quantity.is_none() && is_suspend_ticket(code) {
            return self.resume_scanned(code);
        }

        if quantity.is_none() && is_customer(code, self.ctx) {
            let current = self
                .register
                .cart
                .as_ref()
                .and_then(|cart| cart.customer.as_ref());
            match find_code(code, self.ctx) {
                Err(_) => return self.set_customer(&code.as_str().into()),
                Ok(CodeMatch::Item(found)) if current.is_none_or(|(id, _)| id.number() != code) => {
                    return Err(Refusal::ItemOrCustomer {
                        scanned: code.clone(),
                        description: found.item.description,
                    });
                }
                Ok(_) => {}
            }
        }

        let details = ScanDetails {
            quantity,
            ..ScanDetails::default()
        };
        self.scan(code, &details)
            .map_err(|refusal| refine_refusal(refusal, code, self.ctx))
    }

    pub fn scan(&self, code: &str, details: &ScanDetails<'_>) -> Decision {
        // Refuse a cart that cannot take a line before looking up the code.
        next_line_number(self.register)?;

        let code = code.trim();
        match find_code(code, self.ctx)? {
            CodeMatch::Item(found) => add_item(self.register, *found, code, details, self.ctx),
            CodeMatch::Coupon(presented) if *details == ScanDetails::default() => {
                self.add_scanned_coupon(presented)
            }
            CodeMatch::Coupon(_) => Err(Refusal::bad_quantity(Reason::CouponsOneByOne)),
        }
    }

    /// Adds a coupon by its code.
    pub fn scan_coupon(&self, code: &str) -> Decision {
        match find_code(&normalize(code, self.ctx), self.ctx) {
            Ok(CodeMatch::Coupon(presented)) => self.add_scanned_coupon(presented),
            Ok(CodeMatch::Item(_)) | Err(Refusal::UnknownCode { .. } | Refusal::BadCode { .. }) => {
                Err(Refusal::CouponUnknown {
                    coupon: display_code(code),
                })
            }
            Err(other) => Err(other),
        }
    }

    fn add_scanned_coupon(&self, coupon: Coupon) -> Decision {
        match coupon {
            Coupon::InBook(presented) => self.add_coupon(presented),
            Coupon::Standard(code) => self.add_standard_coupon(&code),
        }
    }
}

/// Returns the entered quantity, unless it is a count such as `3x` and the item has yet to be weighed.
fn usable_quantity<'a>(entered: Option<&'a str>, found: &FoundItem) -> Option<&'a str> {
    let Some(count) = entered.and_then(|text| text.strip_suffix('x')) else {
        return entered;
    };

    let is_labeled = found.price.is_some() || found.quantity.is_some();
    if found.item.sold_by.is_weight() && !is_labeled {
        None
    } else {
        Some(count)
    }
}

/// Adds an item and its linked items.
pub(crate) fn add_item(
    register: &Register,
    mut found: FoundItem,
    code: &str,
    details: &ScanDetails<'_>,
    ctx: &Context<'_>,
) -> Decision {
    let lines = register.cart.as_ref().map_or(0, |cart| cart.lines.len());
    let cart = register.cart.as_ref();

    let details = &ScanDetails {
        quantity: usable_quantity(details.quantity, &found),
        ..*details
    };

    let mut linked = linked(&found.item, ctx)?;
    let mut chosen = kits::chosen_items(&found.item, code, details.chosen, ctx)?;
    let mut parts = kits::nested_parts([&found].into_iter().chain(&linked).chain(&chosen), ctx)?;

    // Everything that leaves the store with this scan passes the same checks.
    let others = linked.iter_mut().chain(&mut chosen).chain(&mut parts);
    let mut all = Vec::from_iter([&mut found].into_iter().chain(others));
    items::apply_lots(&mut all, code, details.lot, ctx)?;

    let mut lots = BTreeMap::new();
    for found in all {
        check_sellable(found, ctx)?;
        crate::cart::bans::check_item(&found.item, ctx)?;
        check_age(found, code, cart)?;
        if found.item.selling.by_lot {
            lots.insert(found.item.id.clone(), found.marks.lot.clone());
        }
    }

    found.kit = items::kit_parts(&found.item.selling, &chosen);
    items::apply_details(&mut found, code, details, cart, ctx)?;

    let number = u32::try_from(lines + 1).expect("bounded by CART_LINES_MAX");
    let line = build_line(found, code, number, details.quantity, cart, ctx)?;
    let mut added = vec![line];
    for (number, found) in (number + 1..).zip(linked) {
        let line = build_linked_line(&added[0], found, number, cart, ctx)?;
        added.push(line);
    }
    if lines + added.len() > CART_LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }

    for line in &mut added {
        let parts = line.detail.kit.iter().map(|part| &part.item);
        let kit_lots = parts.filter_map(|id| Some((id.clone(), lots.get(id)?.clone()?)));
        line.detail.kit_lots = kit_lots.collect();
    }

    add_lines(register, added, ctx)
}

/// Requires an age check, unless a sufficient age was already confirmed for this sale.
fn check_age(found: &FoundItem, code: &str, cart: Option<&Cart>) -> Result {
    let confirmed = cart.map_or(0, |cart| cart.age_confirmed);
    match found.item.age_min {
        Some(years) if years > confirmed => Err(Refusal::AgeCheck {
            scanned: code.to_owned(),
            description: found.item.description.clone(),
            years,
        }),
        _ => Ok(()),
    }
}

/// Refuses archived and expired items, and recalled lots. Items past their best-before date are sold if the
/// store allows it.
pub(crate) fn check_sellable(found: &FoundItem, ctx: &Context<'_>) -> Result {
    let description = || found.item.description.clone();
    if found.item.archived {
        return Err(Refusal::ItemArchived {
            description: description(),
        });
    }

    // ISO dates and times can be compared as strings. The current day or minute is not past yet.
    let now = || ctx.now.to_iso_string();
    let is_past = |end: &&String| **end < now() && !now().starts_with(end.as_str());
    if let Some(expires) = found.marks.expires.as_ref().filter(is_past) {
        return Err(Refusal::Expired {
            description: description(),
            expires: expires.chars().take_while(|c| *c != 'T').collect(),
        });
    }

    let best_before = found.marks.best_before.as_ref();
    if let Some(best_before) = best_before.filter(is_past)
        && ctx.settings().past_best_before == PastBestBefore::Refuse
    {
        return Err(Refusal::PastBestBefore {
            description: description(),
            best_before: best_before.clone(),
        });
    }

    check_not_recalled(found, ctx)
}

/// Refuses an item whose lot is recalled, in any reading of its code.
pub(crate) fn check_not_recalled(found: &FoundItem, ctx: &Context<'_>) -> Result {
    let is_covered = |recall: &Recall| {
        let mut lots = found.read_as.iter().flat_map(|code| possible_lots(code));
        recall.covers_lot(found.marks.lot.as_deref())
            || lots.any(|lot| recall.covers_lot(Some(&lot)))
    };
    match ctx.reference.recalls_of(&found.item).find(is_covered) {
        Some(recall) => Err(Refusal::Recalled {
            description: found.item.description.clone(),
            reason: recall.reason,
        }),
        None => Ok(()),
    }
}

pub(crate) fn build_line(
    found: FoundItem,
    code: &str,
    number: u32,
    quantity: Option<&str>,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<Line> {
    let FoundItem {
        item,
        price,
        typed_price,
        quantity: fixed,
        mut marks,
        read_as,
        kit,
    } = found;
    let cart = failpoints::instead("price-not-pinned", None, cart);
    let pinned = cart.map_or(ctx.reference.version(), |cart| cart.book);
    let (regular_price, shelf) = match price.or(typed_price) {
        None => {
            let basis = shelf::PriceBasis {
                reference: ctx.reference,
                version: pinned,
                book: ctx.book,
                lane: ctx.lane_number,
                at: cart.map_or(ctx.now, |cart| cart.promotion_time(ctx.now)),
            };
            shelf::unit_price(&item, &basis)
        }
        Some(_) => (ctx.reference.price_at(&item, pinned), None),
    };

    let fixed = fixed.and_then(|fixed| fixed.convert_to(item.sold_by));
    // An item with a price label is sold as one piece at that price, regardless of its unit and quantity.
    let unit = price.map_or(item.sold_by, |_| Unit::Each);
    let unit_price = price.or(typed_price).map_or(regular_price, Into::into);
    let package_quantity =
        price.and_then(|price| items::package_quantity(&item, fixed, price, regular_price.ceiling));
    let fixed = if price.is_none() { fixed } else { None };
    let (quantity, tare_grams) =
        resolve_quantity(&item, unit, unit_price, fixed, quantity, code, ctx)?;

    let pieces = package_quantity.and_then(Quantity::pieces).unwrap_or(1);
    let deposit = kits::deposit(&item, &kit, ctx)?.map(|deposit| deposit.times(pieces));
    check_line_cost(quantity, unit_price.ceiling, deposit).map_err(Refusal::bad_quantity)?;

    let gift_card = if item.selling.gift_card {
        marks.serial.take()
    } else {
        None
    };
    let serial_items = match marks.serial {
        Some(_) => kits::serialized_units(&item, &kit, ctx)?,
        None => Vec::new(),
    };
    let kit = kits::flatten(&item, &kit, ctx)?;
    let (tax, kit_taxes) = kits::taxes(&item, &kit, ctx)?;
    let attributes = item.line_attributes();
    let variant = item.selling.variant.as_ref().map(|it| it.label());

    Ok(Line::from(LineData {
        number,
        item: item.id,
        code: read_as.unwrap_or_else(|| code.to_owned()),
        description: item.description,
        department: item.department,
        brand: item.brand,
        quantity,
        unit_price: unit_price.ceiling,
        deposit,
        tax,
        price_override: None,
        voided: false,
        detail: LineDetail {
            marks,
            variant: variant.unwrap_or_default(),
            price_excess: unit_price.excess,
            shelf,
            kit,
            kit_taxes,
            serial_items: serial_items.into_iter().map(|unit| unit.id).collect(),
            tare_grams,
            floor: item.selling.floor,
            gift_card: gift_card.map(Into::into),
            attributes,
            fee: item.selling.fee,
            package_quantity,
            by_lot: item.selling.by_lot,
            ..LineDetail::default()
        },
    }))
}

pub(crate) fn line_tax(item: &Item, ctx: &Context<'_>) -> Result<LineTax> {
    // Loading a gift card is not a sale. Tax is due when the card is spent.
    let is_load = item.selling.gift_card;
    let tax = ctx
        .reference
        .tax(&item.tax)
        .filter(|tax| !is_load || tax.rate.millionths() == 0)
        .or_else(|| {
            let none = untaxed(ctx.settings().language);
            (is_load || none.id == item.tax).then_some(none)
        })
        .ok_or_else(|| Refusal::TaxMissing {
            tax: item.tax.to_string(),
        })?;
    Ok(LineTax::from(tax))
}

/// Returns a line's net quantity and its tare.
///
/// A quantity embedded in the code takes precedence, and is multiplied by any count that the cashier entered.
/// Otherwise, the quantity that the cashier entered is used. If there is none, the weight is read from the
/// scale.
fn resolve_quantity(
    item: &Item,
    unit: Unit,
    price: UnitPrice,
    fixed: Option<Quantity>,
    typed: Option<&str>,
    code: &str,
    ctx: &Context<'_>,
) -> Result<(Quantity, i64)> {
    let subtract_tare = |gross: &str| {
        let tare_grams = if unit.is_weight() {
            item.selling.tare_grams.max(0)
        } else {
            0
        };
        let gross = parse_quantity(gross, unit)?;
        Ok((items::net_weight(gross, tare_grams)?, tare_grams))
    };

    match (fixed, typed) {
        // A weight embedded in a code is already net.
        (Some(fixed), None) => Ok((fixed, 0)),
        (Some(fixed), Some(text)) => Ok((items::multiply_quantity(fixed, text)?, 0)),
        (None, Some(text)) => subtract_tare(text),
        (None, None) if unit == Unit::Each => Ok((Quantity::ONE, 0)),
        (None, None) if !unit.is_weight() => Err(Refusal::MeasureNeeded {
            scanned: code.to_owned(),
            description: item.description.clone(),
            unit,
            price: Box::new(price),
        }),
        (None, None) => match ctx.request_weight() {
            // The string includes the scale's unit, which may differ from the item's.
            Some(weight) => subtract_tare(&weight.to_string()),
            None => Err(Refusal::WeightNeeded {
                scanned: code.to_owned(),
                description: item.description.clone(),
                unit,
                price: Box::new(price),
                tare_grams: item.selling.tare_grams.max(0),
            }),
        },
    }
}

/// Returns the items linked to `item`. Links are not followed recursively.
pub(crate) fn linked(item: &Item, ctx: &Context<'_>) -> Result<Vec<FoundItem>> {
    let linked = item.selling.linked.iter().take(SellingOptions::PARTS_MAX);
    linked
        .map(|id| {
            let found = ctx.reference.current_item(id);
            let found = found.filter(|other| {
                let how = &other.selling;
                let plain = !how.open_price && !how.ask_serial && !how.gift_card;
                plain && how.choices.is_empty() && other.sold_by == Unit::Each
            });
            let item = found.ok_or_else(|| Refusal::LinkedMissing {
                description: item.description.clone(),
                item: id.number().to_owned(),
            })?;
            Ok(FoundItem::from_item(item))
        })
        .collect()
}

/// Builds the line for a linked item, with one unit per unit of the main line.
pub(crate) fn build_linked_line(
    main: &Line,
    mut found: FoundItem,
    number: u32,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<Line> {
    found.quantity = Some(linked_quantity(main, main.quantity));
    if !found.item.selling.by_lot {
        found.marks.lot = None;
    }

    let code = ctx.reference.item_code(&found.item.id);
    let mut line = build_line(found, &code, number, None, cart, ctx)?;
    line.detail.linked_to = Some(main.number);
    Ok(line)
}
