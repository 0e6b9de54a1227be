//! Turns a scan into a line: finds the item and refuses items that must not be sold.

use catalog::{
    CodeRules, CouponCode, CustomerId, EmbeddedLayout, Gtin, Item, ItemCode, KitPart,
    PastBestBefore, ScannedCode, UnitDetails, keyboard_layout_candidates, possible_lots,
    truncation_candidates,
};
use model::{
    Cart, CartEvent, Event, LINES_MAX, Line, LineData, LineDetail, LineTax, PresentedCoupon,
    Reason, Refusal, Register,
};
use money::{Money, Quantity, Unit};

use crate::Context;
use crate::cart::open::{refuse_if_paying, with_cart_all};
use crate::cart::{items, kits};
use crate::context::Decision;
use crate::input::{check_line_cost, parse_quantity};
use crate::pricing::terms;

/// Details entered along with a code.
#[derive(Clone, Copy, Default)]
pub(crate) struct ScanDetails<'a> {
    pub quantity: Option<&'a str>,
    pub price: Option<&'a str>,
    pub serial: Option<&'a str>,
    /// The codes of the choices for a kit.
    pub chosen: &'a [String],
    /// The lot number, if the code does not include it.
    pub lot: Option<&'a str>,
}

impl ScanDetails<'_> {
    fn is_empty(&self) -> bool {
        let nothing = self.quantity.is_none() && self.price.is_none() && self.serial.is_none();
        nothing && self.chosen.is_empty() && self.lot.is_none()
    }
}

pub(crate) fn scan(
    register: &Register,
    code: &str,
    details: &ScanDetails<'_>,
    ctx: &Context<'_>,
) -> Decision {
    if let Some(refusal) = register.cart.as_ref().and_then(refuse_if_paying) {
        return Err(refusal);
    }
    let lines = register.cart.as_ref().map_or(0, |cart| cart.lines.len());
    if lines >= LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    let code = code.trim();
    let found = match find(code, ctx)? {
        Found::Item(found) => *found,
        Found::Coupon(presented) if details.is_empty() => {
            return add_coupon(register, presented, ctx);
        }
        Found::Coupon(_) => {
            return Err(Refusal::quantity(Reason::CouponsOneByOne));
        }
    };
    add(register, found, code, details, ctx)
}

/// Adds an item and its linked items.
pub(crate) fn add(
    register: &Register,
    mut found: FoundItem,
    code: &str,
    details: &ScanDetails<'_>,
    ctx: &Context<'_>,
) -> Decision {
    let lines = register.cart.as_ref().map_or(0, |cart| cart.lines.len());
    let cart = register.cart.as_ref();
    let linked = items::linked(&found.item, ctx)?;
    items::lot(&mut found, code, details.lot)?;
    let chosen = kits::chosen_items(&found.item, code, details.chosen, ctx)?;
    let parts = kits::fixed_parts(&found.item, ctx);
    let all = [&found].into_iter().chain(&linked);
    for found in all.chain(&chosen).chain(&parts) {
        check_sellable(found, ctx)?;
        crate::cart::bans::check_item(&found.item, ctx)?;
        check_age(found, code, cart)?;
    }
    found.kit = kits::parts(&found.item.selling, &chosen);
    items::apply_details(&mut found, code, details, cart, ctx)?;
    let number = u32::try_from(lines + 1).expect("bounded by LINES_MAX");
    let line = line_for(found, code, number, details.quantity, cart, ctx)?;
    let mut added = vec![line];
    for (number, found) in (number + 1..).zip(linked) {
        let line = items::linked_line(&added[0], found, number, cart, ctx)?;
        added.push(line);
    }
    if lines + added.len() > LINES_MAX {
        return Err(Refusal::CartFull { lines });
    }
    with_cart_all(register, ctx, |cart| {
        let lines = added.into_iter();
        lines
            .map(|line| Event::Cart(CartEvent::LineAdded { cart, line }))
            .collect()
    })
}

/// Requires an age check, unless a sufficient age was already confirmed for this sale.
fn check_age(found: &FoundItem, code: &str, cart: Option<&Cart>) -> Result<(), Refusal> {
    let confirmed = cart.map_or(0, |cart| cart.age_confirmed);
    match found.item.age_min.filter(|years| *years > confirmed) {
        Some(years) => Err(Refusal::AgeCheck {
            scanned: code.to_owned(),
            description: found.item.description.clone(),
            years,
        }),
        None => Ok(()),
    }
}

/// Adds a coupon by its code.
pub(crate) fn coupon(register: &Register, code: &str, ctx: &Context<'_>) -> Decision {
    match find(code.trim(), ctx) {
        Ok(Found::Coupon(presented)) => add_coupon(register, presented, ctx),
        Ok(Found::Item(_)) | Err(Refusal::UnknownCode { .. } | Refusal::BadCode { .. }) => {
            Err(Refusal::CouponUnknown {
                coupon: display_code(code),
            })
        }
        Err(other) => Err(other),
    }
}

fn add_coupon(register: &Register, coupon: Coupon, ctx: &Context<'_>) -> Decision {
    match coupon {
        Coupon::InBook(presented) => terms::add_coupon(register, presented, ctx),
        Coupon::Standard(code) => terms::add_standard_coupon(register, &code, ctx),
    }
}

/// The result of looking up a code.
enum Found {
    Item(Box<FoundItem>),
    Coupon(Coupon),
}

enum Coupon {
    /// A coupon whose code is listed in the promotion book.
    InBook(PresentedCoupon),
    /// A coupon with a standard code.
    Standard(Box<CouponCode>),
}

/// The item for a code, and any data embedded in the code.
pub(crate) struct FoundItem {
    pub item: Item,
    pub price: Option<Money>,
    /// The price that was typed for an open-price item, per piece or kilogram.
    pub typed_price: Option<Money>,
    pub quantity: Option<Quantity>,
    pub marks: UnitDetails,
    /// For a kit, the components deducted from stock per unit instead of the item itself.
    pub kit: Vec<KitPart>,
    /// The code that matched, after correcting any scanner errors.
    pub read_as: Option<String>,
}

impl FoundItem {
    /// Wraps an item that was found by a code with no embedded data.
    pub fn plain(item: Item) -> FoundItem {
        FoundItem {
            price: None,
            typed_price: None,
            read_as: None,
            quantity: None,
            marks: UnitDetails::default(),
            kit: kits::parts(&item.selling, &[]),
            item,
        }
    }
}

/// Looks up a code. Exact item and customer codes are tried first, then scale labels, then corrections of
/// garbled input.
fn find(code: &str, ctx: &Context<'_>) -> Result<Found, Refusal> {
    let refusal = match read(code, &[], ctx) {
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
    read(code, layouts, ctx).or_else(|refusal| guess(code, layouts, ctx).unwrap_or(Err(refusal)))
}

/// Tries to correct a garbled code. Returns the item if exactly one matches, or a refusal if the scanner's
/// keyboard layout is wrong.
fn guess(
    code: &str,
    layouts: &[EmbeddedLayout],
    ctx: &Context<'_>,
) -> Option<Result<Found, Refusal>> {
    let retyped = keyboard_layout_candidates(code);
    let whole = retyped
        .iter()
        .map(|code| read(code, &[], ctx).or_else(|_| read(code, layouts, ctx)));
    let numbers = retyped.iter().map(String::as_str).chain([code]);
    // Never read a price from a label whose check digit was guessed.
    let completed = numbers
        .flat_map(truncation_candidates)
        .map(|code| read(&code, &[], ctx));
    let mut items = whole.chain(completed).filter_map(|found| match found {
        Ok(Found::Item(found)) => Some(found),
        _ => None,
    });
    if let Some(first) = items.next() {
        let is_only = items.all(|other| other.item.id == first.item.id);
        return is_only.then_some(Ok(Found::Item(first)));
    }
    let meant = retyped.iter().find(|meant| Gtin::parse(meant).is_ok())?;
    let is_garbled = !code.contains(|c: char| c.is_ascii_digit());
    is_garbled.then(|| {
        Err(Refusal::ScannerLayout {
            meant: meant.clone(),
        })
    })
}

/// Looks up a code exactly as written.
fn read(code: &str, layouts: &[EmbeddedLayout], ctx: &Context<'_>) -> Result<Found, Refusal> {
    // Try internal codes first, because some are as long as a GTIN but have no check digit.
    let internal = ItemCode::Internal(code.to_owned());
    if let Some(item) = ctx.reference.item_by_code(&internal) {
        return Ok(Found::Item(Box::new(FoundItem::plain(item))));
    }
    if let Some(presented) = terms::find_coupon(ctx.book, code) {
        return Ok(Found::Coupon(Coupon::InBook(presented)));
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
        ScannedCode::Coupon(coupon) => return Ok(Found::Coupon(Coupon::Standard(coupon))),
    };
    let item = ctx.reference.item_by_code(&scanned.code);
    let item = item.ok_or_else(|| Refusal::UnknownCode {
        scanned: display_code(code),
    })?;
    // A manufacturer's code may include the weight of a pack sold by the piece, but a scale label with a
    // weight only makes sense for a weighed item.
    if matches!(scanned.code, ItemCode::Embedded(_))
        && scanned.weight.is_some()
        && item.sold_by == Unit::Each
    {
        let description = item.description;
        return Err(Refusal::LabelNotForPieces { description });
    }
    Ok(Found::Item(Box::new(FoundItem {
        quantity: scanned.weight.or(scanned.count),
        price: scanned.price,
        marks: scanned.marks,
        read_as: Some(code.to_owned()),
        ..FoundItem::plain(item)
    })))
}

/// Looks up an item by its code, refusing coupons.
pub(crate) fn find_item(code: &str, ctx: &Context<'_>) -> Result<FoundItem, Refusal> {
    match find(code, ctx)? {
        Found::Item(found) => Ok(*found),
        Found::Coupon(_) => Err(Refusal::BadCode {
            scanned: display_code(code),
            reason: Box::new(Reason::CouponNotAnItem),
        }),
    }
}

/// Prepares a code for display by removing control characters and truncating it.
fn display_code(code: &str) -> String {
    const SHOWN_CHARS_MAX: usize = 60;
    let visible = code.chars().filter(|c| !c.is_control());
    visible.take(SHOWN_CHARS_MAX).collect()
}

/// Refuses expired items and recalled lots. Items past their best-before date are sold if the store allows
/// it.
pub(crate) fn check_sellable(found: &FoundItem, ctx: &Context<'_>) -> Result<(), Refusal> {
    let description = || found.item.description.clone();
    // ISO dates can be compared as strings.
    let is_past = |day: &&String| **day < ctx.now.business_day().to_string();
    if let Some(expires) = found.marks.expires.as_ref().filter(is_past) {
        return Err(Refusal::Expired {
            description: description(),
            expires: expires.clone(),
        });
    }
    let best_before = found.marks.best_before.as_ref();
    if let Some(best_before) = best_before.filter(is_past)
        && ctx.reference.settings().past_best_before == PastBestBefore::Refuse
    {
        return Err(Refusal::PastBestBefore {
            description: description(),
            best_before: best_before.clone(),
        });
    }
    let is_covered = |recall: &catalog::Recall| {
        let mut lots = found.read_as.iter().flat_map(|code| possible_lots(code));
        recall.covers(found.marks.lot.as_deref()) || lots.any(|lot| recall.covers(Some(&lot)))
    };
    match ctx.reference.recall(&found.item.id) {
        Some(recall) if is_covered(&recall) => Err(Refusal::Recalled {
            description: description(),
            reason: recall.reason,
        }),
        _ => Ok(()),
    }
}

pub(crate) fn line_for(
    found: FoundItem,
    code: &str,
    number: u32,
    quantity: Option<&str>,
    cart: Option<&Cart>,
    ctx: &Context<'_>,
) -> Result<Line, Refusal> {
    let FoundItem {
        item,
        price,
        typed_price,
        quantity: fixed,
        mut marks,
        read_as,
        kit,
    } = found;
    let cart = cart.filter(|_| !failpoints::is("price-not-pinned"));
    let pinned = cart.map_or(ctx.reference.version(), |cart| cart.book);
    let regular_price = item.price_at(pinned);
    let fixed = fixed.and_then(|fixed| fixed.convert_to(item.sold_by));
    // A price label counts as one piece at that price, regardless of the item's unit and quantity.
    let (unit, unit_price, package_quantity) = match (price, typed_price) {
        (Some(price), _) => (
            Unit::Each,
            price,
            items::package_quantity(&item, fixed, price, regular_price),
        ),
        (None, Some(typed)) => (item.sold_by, typed, None),
        (None, None) => (item.sold_by, regular_price, None),
    };
    let fixed = fixed.filter(|_| price.is_none());
    let (quantity, tare_grams) = resolve_quantity(&item, unit, fixed, quantity, code, ctx)?;
    let pieces = package_quantity.and_then(Quantity::pieces).unwrap_or(1);
    let deposit = item.deposit.map(|deposit| deposit.times(pieces));
    check_line_cost(quantity, unit_price, deposit).map_err(Refusal::quantity)?;
    let gift_card = if item.selling.gift_card {
        marks.serial.take().map(Into::into)
    } else {
        None
    };
    let tax = ctx
        .reference
        .tax(&item.tax)
        .ok_or_else(|| Refusal::TaxMissing {
            tax: item.tax.to_string(),
        })?;
    Ok(Line::from(LineData {
        number,
        item: item.id,
        code: read_as.unwrap_or_else(|| code.to_owned()),
        description: item.description,
        department: item.department,
        brand: item.brand,
        quantity,
        unit_price,
        deposit,
        tax: LineTax::from(tax),
        price_override: None,
        voided: false,
        detail: LineDetail {
            marks,
            kit,
            tare_grams,
            floor: item.selling.floor,
            gift_card,
            attributes: item.selling.attributes,
            fee: item.selling.fee,
            package_quantity,
            by_lot: item.selling.by_lot,
            ..LineDetail::default()
        },
    }))
}

/// Returns a line's net quantity and its tare. The quantity is the one embedded in the code times the typed
/// count, or else the typed quantity, or else the weight on the scale.
fn resolve_quantity(
    item: &Item,
    unit: Unit,
    fixed: Option<Quantity>,
    typed: Option<&str>,
    code: &str,
    ctx: &Context<'_>,
) -> Result<(Quantity, i64), Refusal> {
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
        }),
        (None, None) => match ctx.weight() {
            // The string includes the scale's unit, which may differ from the item's.
            Some(weight) => subtract_tare(&weight.to_string()),
            None => Err(Refusal::WeightNeeded {
                scanned: code.to_owned(),
                description: item.description.clone(),
                unit,
            }),
        },
    }
}
