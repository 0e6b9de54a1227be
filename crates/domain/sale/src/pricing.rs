//! Prices, taxes, discounts, coupons and promotion limits.

pub(crate) mod kept_prices;
pub(crate) mod kit_taxes;
pub(crate) mod limits;
pub(crate) mod price;
pub(crate) mod price_check;
pub(crate) mod printed_coupons;
pub(crate) mod reprice;
pub(crate) mod shelf;
pub(crate) mod tax;
pub(crate) mod terms;
