//! Everything that affects a sale's price apart from its lines: location, customer, coupons, manual discounts
//! and the quoted tender.
//!
//! These inputs are stored in the cart, and therefore in the journal and on the receipt, so a sale's price
//! can be recomputed from its receipt.
//!
//! The customer keeps coupons that did not trigger a promotion. An offline lane does not accept single-use
//! coupons. If two lanes accept the same coupon at the same time, the conflict is detected when their entries
//! are applied.

use std::collections::BTreeMap;

use catalog::{CouponCode, Language, Role};
use model::{
    COUPON_SERIAL_SEPARATOR, COUPONS_MAX, Cart, CartDiscount, CartEvent, CartPhase, DISCOUNTS_MAX,
    DiscountValue, Event, LimitedResource, MaskedCode, PresentedCoupon, Reason, Refusal,
    TenderKind, Totals,
};
use money::{Currency, Money, Rate};
use promotions::{CompiledBook, PromotionId, misspelled_tender, refused_manual_discounts};

use crate::cart::open::{editable_cart, sold_line};
use crate::input::{numbered, parse_amount};
use crate::payment::gift_cards;
use crate::pricing::price::{build_basket, build_shopper, price_cart};
use crate::session::employees::require_reason;
use crate::{Context, Decider, Decision, Result};

const TENDER_CHARS_MAX: usize = 40;

/// Looks up a coupon in the promotion book. `text` is the coupon's code, optionally followed by a colon and a
/// serial number.
pub(crate) fn find_coupon(book: &CompiledBook, text: &str) -> Option<PresentedCoupon> {
    let (code, serial) = match text.split_once(COUPON_SERIAL_SEPARATOR) {
        Some((code, serial)) if book.find_coupon(text).is_none() && !serial.is_empty() => {
            (code, Some(serial))
        }
        _ => (text, None),
    };
    Some(PresentedCoupon {
        code: book.find_coupon(code)?.to_owned(),
        serial: serial.map(|serial| serial.trim().to_ascii_uppercase()),
        requirements: None,
        discount_minor: 0,
    })
}

impl Decider<'_> {
    /// Accepts a coupon with a standard code.
    pub fn add_standard_coupon(&self, coupon: &CouponCode) -> Decision {
        let presented = PresentedCoupon {
            code: coupon.name(),
            serial: coupon.serial.clone(),
            requirements: coupon.requirements.clone().map(Box::new),
            discount_minor: 0,
        };
        if !self.book.accepts_coupon(&presented.code) {
            return Err(Refusal::CouponUnknown {
                coupon: presented.code,
            });
        }

        // ISO dates can be compared as strings.
        let today = self.now.business_day().to_string();
        let starts = coupon.starts.as_ref().filter(|day| **day > today);
        let expires = coupon.expires.as_ref().filter(|day| **day < today);
        let good = starts.cloned().map(Reason::ValidFrom);
        let good = good.or(expires.cloned().map(Reason::ValidUntil));
        if let Some(good) = good {
            let coupon = presented.code;
            let good = Box::new(good);
            return Err(Refusal::CouponOutsideValidity { coupon, good });
        }

        self.add_coupon(presented)
    }

    pub fn add_coupon(&self, coupon: PresentedCoupon) -> Decision {
        let there: &[PresentedCoupon] = match &self.register.cart {
            Some(cart) => &cart.terms.coupons,
            None => &[],
        };

        let again = coupon.serial.is_some()
            && there
                .iter()
                .any(|other| other.single_use_id() == coupon.single_use_id());
        let counted = self.book.allows_multiple_coupons(&coupon.code);
        let another = there.iter().any(|other| other.code == coupon.code);
        if again || (another && !counted) || there.len() >= COUPONS_MAX {
            return Err(Refusal::DuplicateCoupon {
                coupon: MaskedCode::of_coupon(&coupon.to_string()),
            });
        }

        if let Some(own) = coupon.single_use_id()
            && let Some(receipt) = self.queries.coupon_redeemed_on(&own)
        {
            return Err(Refusal::CouponUsed {
                coupon: MaskedCode::of_coupon(&own),
                receipt,
            });
        }

        // The items that earned the coupon may have been returned in another store.
        if let Some(receipt) = super::printed_coupons::issuing_receipt(&coupon) {
            self.request_receipt(receipt);
        }
        super::printed_coupons::verify(&coupon, self.register.cart.as_ref(), self.ctx)?;
        if let Some(own) = coupon.single_use_id() {
            crate::reservations::chain::request_single_use(
                &LimitedResource::Coupon(own),
                self.ctx,
            )?;
        }

        self.with_cart(|cart| Event::Cart(CartEvent::CouponAdded { cart, coupon }))
    }

    /// Removes a coupon by its 1-based position.
    pub fn remove_coupon(&self, number: u32) -> Decision {
        let cart = editable_cart(self.register)?;
        numbered(&cart.terms.coupons, number).ok_or(Refusal::NoSuchOffer { number })?;
        Ok(vec![Event::Cart(CartEvent::CouponRemoved {
            cart: cart.id,
            number,
        })])
    }

    /// Applies a manual discount if it is within the role's limit. Earlier manual discounts on the same items
    /// count toward that limit.
    pub fn apply_discount(&self, args: &DiscountArgs<'_>) -> Decision {
        let cart = editable_cart(self.register)?;
        if let Some(line) = args.line {
            let line = sold_line(cart, line)?;
            gift_cards::check_price_editable(line)?;
        }

        let currency = self.currency();
        let discount = |role| {
            Ok::<_, Refusal>(CartDiscount {
                line: args.line,
                value: parse_discount(args, currency)?,
                reason: require_reason(args.reason)?,
                by: self.operator.id(),
                role,
                limit: Rate::from_percent(self.settings().discount_percent(role)),
                approved: None,
            })
        };

        if cart.terms.discounts.len() >= DISCOUNTS_MAX {
            return Err(Refusal::bad_amount(Reason::TooManyDiscounts(DISCOUNTS_MAX)));
        }

        let mut own = discount(self.operator.role())?;
        let Some(left) = self.exceeds_role_limit(cart, &own) else {
            // The approver saw this sale, not the items that are added after they leave.
            if self.operator.approver.is_some() && matches!(own.value, DiscountValue::Percent(_)) {
                own.approved = Some(self.discount_amount(cart, &own));
            }
            return Ok(vec![Event::Cart(CartEvent::DiscountApplied {
                cart: cart.id,
                discount: own,
            })]);
        };

        for needs in [Role::Supervisor, Role::Manager] {
            if needs > self.operator.role()
                && self.exceeds_role_limit(cart, &discount(needs)?).is_none()
            {
                return Err(Refusal::DiscountLimit { needs, left });
            }
        }
        Err(Refusal::DiscountTooLarge)
    }

    /// Returns the amount that one more discount takes off the sale.
    fn discount_amount(&self, cart: &Cart, discount: &CartDiscount) -> Money {
        let mut with = cart.clone();
        with.terms.discounts.push(discount.clone());
        let off = |cart| self.price(cart).discount;
        let more = off(&with) - off(cart);
        self.money(more.minor().max(0))
    }

    /// If the discount exceeds the role's limit, returns the amount that the role can still discount.
    fn exceeds_role_limit(&self, cart: &Cart, discount: &CartDiscount) -> Option<Money> {
        let mut with = cart.clone();
        with.terms.discounts.push(discount.clone());
        let basket = build_basket(&with, self.currency());
        let at = with.promotion_time(self.now).into();
        let refused = refused_manual_discounts(self.book, &basket, &build_shopper(&with), at);
        let last = refused.last()?;
        (last.discount + 1 == with.terms.discounts.len()).then_some(last.left)
    }

    pub fn void_discount(&self, number: u32) -> Decision {
        let cart = editable_cart(self.register)?;
        numbered(&cart.terms.discounts, number).ok_or(Refusal::NoSuchOffer { number })?;
        Ok(vec![Event::Cart(CartEvent::DiscountVoided {
            cart: cart.id,
            number,
        })])
    }

    /// Prices the sale as if it were paid entirely with `tender`, or with any tender if that is `None`.
    pub fn quote(&self, tender: Option<&str>) -> Decision {
        let cart = editable_cart(self.register)?;
        let tender = tender.map(str::trim).filter(|tender| !tender.is_empty());
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let named = tender.is_none_or(|t| t.len() <= TENDER_CHARS_MAX && t.chars().all(is_allowed));
        if !named || tender.and_then(misspelled_tender).is_some() {
            return Err(Refusal::BadTender);
        }

        let due = |cart: &Cart| self.price(cart).total;
        Ok(vec![Event::Cart(CartEvent::TenderQuoted {
            cart: cart.id,
            tender: tender.map(str::to_owned),
            before: due(cart),
            due: due(&quoted(cart, tender)),
        })])
    }
}

pub(crate) struct DiscountArgs<'a> {
    pub line: Option<u32>,
    pub percent: Option<&'a str>,
    pub amount: Option<&'a str>,
    pub reason: &'a str,
}

fn parse_discount(args: &DiscountArgs<'_>, currency: Currency) -> Result<DiscountValue> {
    let parse_discount = match (args.percent, args.amount) {
        (Some(percent), None) => {
            let rate = Rate::parse_percent(percent.trim().trim_end_matches('%').trim());
            DiscountValue::Percent(rate.map_err(Refusal::bad_amount)?)
        }
        (None, Some(amount)) => DiscountValue::Amount(parse_amount(amount, Money::zero(currency))?),
        _ => return Err(Refusal::bad_amount(Reason::PercentOrAmount)),
    };

    match parse_discount {
        DiscountValue::Percent(Rate::ZERO) => Err(Refusal::bad_amount(Reason::ZeroDiscount)),
        DiscountValue::Amount(amount) if amount.is_zero() => {
            Err(Refusal::bad_amount(Reason::ZeroDiscount))
        }
        parse_discount => Ok(parse_discount),
    }
}

fn quoted(cart: &Cart, tender: Option<&str>) -> Cart {
    let mut quoted = cart.clone();
    quoted.terms.tender = tender.map(str::to_owned);
    quoted
}

/// Returns the card brand that the sale was quoted for, if any. A quoted name that is not a known tender type
/// is treated as a brand.
pub(crate) fn quoted_brand(cart: &Cart) -> Option<&str> {
    let tender = cart.terms.tender.as_deref()?;
    let is_kind = TenderKind::localize_id(tender, Language::English).is_some();
    (!is_kind).then_some(tender)
}

/// Refuses a tender that would change the price from the one quoted. A card's brand is checked later, when
/// the terminal responds.
pub(crate) fn check_price_for_tender(
    cart: &Cart,
    book: &CompiledBook,
    kind: &TenderKind,
    currency: Currency,
    ctx: &Context<'_>,
) -> Result {
    let tender = kind.id();
    let is_quoted = match quoted_brand(cart) {
        Some(_) => kind.is_card(),
        None => cart.terms.tender.as_deref() == Some(tender),
    };
    if !book.depends_on_tenders() || is_quoted {
        return Ok(());
    }

    let (at, told) = match cart.phase {
        CartPhase::Paying { at, due } => (at, due),
        CartPhase::Selling => (ctx.now, price_cart(cart, book, ctx.now, currency).total),
    };
    let due = price_cart(&quoted(cart, Some(tender)), book, at, currency).total;

    // Once payment has begun, the amount due is fixed. Accept a tender that would have been cheaper, but
    // refuse one that does not qualify for the discount already given.
    let same = match cart.phase {
        CartPhase::Selling => due == told,
        CartPhase::Paying { .. } => due <= told,
    };
    if same {
        return Ok(());
    }
    Err(Refusal::TenderChangesPrice {
        tender: tender.to_owned(),
        told,
        due,
    })
}

/// Returns the coupons that a sale redeems, meaning the coupons that triggered a promotion. If several have
/// the same code, only as many as the promotion needs are redeemed.
pub(crate) fn used_coupons(
    cart: &Cart,
    book: &CompiledBook,
    totals: &Totals,
    currency: Currency,
) -> Vec<PresentedCoupon> {
    if cart.terms.coupons.is_empty() {
        return Vec::new();
    }

    let basket = build_basket(cart, currency);
    let mut needed: BTreeMap<&str, u32> = BTreeMap::new();
    let points = totals
        .points
        .iter()
        .map(|points| (points.promotion.as_str(), 1));
    for (id, times) in totals.redemptions().chain(points) {
        let id = PromotionId::from(id);
        if let Some(code) = book.required_coupon(&id) {
            let most = needed.entry(code).or_default();
            *most = book
                .coupons_needed(&id, times)
                .unwrap_or(u32::MAX)
                .max(*most);
        }
    }

    let coupons = cart.terms.coupons.iter();
    let mut taken: BTreeMap<&str, u32> = BTreeMap::new();
    let coupons = coupons.filter(|coupon| {
        let taken = taken.entry(&coupon.code).or_default();
        *taken += 1;
        let needed = needed.get(coupon.code.as_str()).copied().unwrap_or(0);
        *taken <= basket.valid_coupon_count(&coupon.code).min(needed)
    });
    let mut coupons: Vec<PresentedCoupon> = coupons.cloned().collect();

    for promotion in &totals.promotions {
        let code = book.required_coupon(&PromotionId::from(promotion.promotion.as_str()));
        let redeemed = coupons
            .iter_mut()
            .filter(|coupon| Some(coupon.code.as_str()) == code);
        let redeemed = Vec::from_iter(redeemed);
        // Coupons with the same code share the discount equally, and the last ones get the remainder.
        let mut left_minor = promotion.amount.minor();
        for (count, coupon) in (1..=redeemed.len() as i64).rev().zip(redeemed) {
            let part_minor = left_minor / count;
            coupon.discount_minor += part_minor;
            left_minor -= part_minor;
        }
    }
    coupons
}
