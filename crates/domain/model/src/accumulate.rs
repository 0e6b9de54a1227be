//! Saturating addition of totals, field by field.

use std::collections::BTreeMap;

pub(crate) trait Accumulate {
    /// Adds `more` to this total, saturating instead of overflowing.
    fn accumulate(&mut self, more: &Self);
}

impl Accumulate for i64 {
    fn accumulate(&mut self, more: &i64) {
        *self = self.saturating_add(*more);
    }
}

impl Accumulate for u64 {
    fn accumulate(&mut self, more: &u64) {
        *self = self.saturating_add(*more);
    }
}

impl<K: Clone + Ord, T: Accumulate + Default> Accumulate for BTreeMap<K, T> {
    fn accumulate(&mut self, more: &Self) {
        for (name, total) in more {
            self.entry(name.clone()).or_default().accumulate(total);
        }
    }
}

/// Defines a public method that adds up two structs field by field. Omitting a field is a compile error.
macro_rules! accumulate_fields {
    ($name:ident::$method:ident: $($field:ident),*) => {
        impl $name {
            /// Adds each field of `more` to this total, saturating instead of overflowing.
            pub fn $method(&mut self, more: &Self) {
                let Self { $($field),* } = more;
                $(self.$field.accumulate($field);)*
            }
        }

        impl Accumulate for $name {
            fn accumulate(&mut self, more: &Self) {
                self.$method(more);
            }
        }
    };
}
pub(crate) use accumulate_fields;
