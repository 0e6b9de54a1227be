//! Loyalty points.

use catalog::CustomerId;

/// Distinguishes points keys from store credit numbers, which never start with this prefix.
const KEY_PREFIX: &str = "points:";

/// Returns the key of a customer's points balance, for use with `sale::StoreQueries::credit_minor`.
pub fn points_key(customer: &CustomerId) -> String {
    format!("{KEY_PREFIX}{customer}")
}

/// Returns the customer id in a key created by [`points_key`].
pub fn parse_points_key(key: &str) -> Option<&str> {
    key.strip_prefix(KEY_PREFIX)
}
