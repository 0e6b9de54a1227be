//! Helpers for golden files, which record the exact bytes that this release stores or sends.

use std::collections::BTreeSet;
use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Formats a sample as a golden file line, `name hex`. Panics if the sample does not round-trip.
#[track_caller]
pub fn format_line<T: PartialEq + Debug>(
    name: &str,
    sample: &T,
    encode: impl Fn(&T) -> Vec<u8>,
    decode: impl Fn(&[u8]) -> T,
) -> String {
    let bytes = encode(sample);
    assert_eq!(decode(&bytes), *sample, "{name}");
    format!("{name} {}\n", hex::encode(bytes))
}

/// Returns the serialized name of an enum value's variant.
pub fn variant_name<T: Serialize>(value: &T) -> String {
    let text = match serde_json::to_value(value).expect("the value serializes to JSON") {
        Value::String(name) => Some(name),
        Value::Object(fields) => fields.keys().next().cloned(),
        _ => None,
    };
    text.expect("an enum serializes with its variant name")
}

/// Asserts that there is a sample for every variant of an enum.
#[track_caller]
pub fn assert_all_variants<T: Serialize + DeserializeOwned>(samples: &[T]) {
    let found: BTreeSet<String> = samples.iter().map(variant_name).collect();
    assert_eq!(found, variant_names::<T>());
}

/// Returns the names of all variants, parsed from serde's error for an unknown variant.
fn variant_names<T: DeserializeOwned>() -> BTreeSet<String> {
    let error = serde_json::from_value::<T>(Value::from("?")).err();
    let error = error.expect("no variant has this name").to_string();
    let names = error.strip_prefix("unknown variant `?`, expected ");
    let names = names.expect("the error lists the variants").split('`');
    names.skip(1).step_by(2).map(str::to_owned).collect()
}
