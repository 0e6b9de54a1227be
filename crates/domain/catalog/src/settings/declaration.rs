//! The declarations on the fields of [`Settings`]. They are part of its JSON Schema, from which the back office
//! generates its forms, and by which `admin` decides who may change a setting, and to what.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use schemars::Schema;
use schemars::transform::Transform;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::Settings;

/// The schema keyword that holds a [`Declaration`].
const KEYWORD: &str = "x-setting";

static SCHEMA: LazyLock<Value> = LazyLock::new(Settings::schema);

static DECLARATIONS: LazyLock<BTreeMap<&str, Declaration>> = LazyLock::new(|| {
    let fields = SCHEMA["properties"].as_object().into_iter().flatten();
    let declared = fields.map(
        |(name, field)| match Declaration::deserialize(&field[KEYWORD]) {
            Ok(declaration) => (name.as_str(), declaration),
            Err(error) => panic!("the setting {name} declares no group and protection: {error}"),
        },
    );
    declared.collect()
});

/// The page of the back office's settings on which a setting appears.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum::EnumString,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Group {
    Store,
    Receipts,
    Taxes,
    Payments,
    Loyalty,
    Returns,
    Selling,
    Security,
    Offline,
    Mail,
    Updates,
    Chain,
    /// The setting has an editor of its own instead of a generated field.
    Unlisted,
}

/// The level of trust that changing a setting requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Protection {
    Ordinary,
    /// The setting limits losses or fraud.
    Security,
    /// The setting determines what employees may do.
    Staff,
}

/// The properties of a top-level setting that its type does not express.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Declaration {
    pub group: Group,
    pub protection: Protection,
    /// Whether the setting identifies one store, and so is not offered for a region or the chain.
    pub is_per_store: bool,
}

/// Declares a field of [`Settings`].
pub(super) fn setting(group: Group, protection: Protection) -> Declaration {
    Declaration {
        group,
        protection,
        is_per_store: false,
    }
}

impl Declaration {
    pub(super) fn per_store(mut self) -> Declaration {
        self.is_per_store = true;
        self
    }
}

impl Transform for Declaration {
    fn transform(&mut self, schema: &mut Schema) {
        schema.insert(KEYWORD.to_owned(), json!(self));
    }
}

impl Settings {
    /// Returns the declaration of a top-level setting, or `None` if there is no setting with this name.
    pub fn declaration(name: &str) -> Option<Declaration> {
        DECLARATIONS.get(name).copied()
    }

    /// Returns the first value that is outside its field's `range` or `length`, as a path such as `points.step`.
    /// Only serialized values are checked, since the others mean the default.
    pub fn broken_limit(&self) -> Option<(String, Limit)> {
        let (path, limit) = broken_limit(&SCHEMA, &json!(self))?;
        Some((path.trim_start_matches('.').to_owned(), limit))
    }
}

/// A limit that is declared on a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    Minimum(i64),
    Maximum(i64),
    /// The maximum length of a text.
    Characters(u64),
    /// The maximum length of a list.
    Entries(u64),
}

fn broken_limit(schema: &Value, value: &Value) -> Option<(String, Limit)> {
    // A field's type may have limits of its own. An optional type is the first of two alternatives.
    let target = schema["$ref"]
        .as_str()
        .and_then(|path| SCHEMA.pointer(&path[1..]));
    if let Some(inner) = target.or(schema["anyOf"].get(0))
        && let Some(broken) = broken_limit(inner, value)
    {
        return Some(broken);
    }

    let here = |limit| Some((String::new(), limit));
    let within = |name: String, schema, value| {
        let (path, limit) = broken_limit(schema, value)?;
        Some((format!(".{name}{path}"), limit))
    };

    match value {
        Value::Null | Value::Bool(_) => None,
        Value::Number(number) => {
            let number = number.as_i64().unwrap_or(i64::MAX);
            match (schema["minimum"].as_i64(), schema["maximum"].as_i64()) {
                (Some(min), _) if number < min => here(Limit::Minimum(min)),
                (_, Some(max)) if number > max => here(Limit::Maximum(max)),
                _ => None,
            }
        }
        Value::String(text) => match schema["maxLength"].as_u64() {
            Some(max) if text.chars().count() as u64 > max => here(Limit::Characters(max)),
            _ => None,
        },
        Value::Array(all) => match schema["maxItems"].as_u64() {
            Some(max) if all.len() as u64 > max => here(Limit::Entries(max)),
            _ => all
                .iter()
                .enumerate()
                .find_map(|(at, one)| within(at.to_string(), &schema["items"], one)),
        },
        Value::Object(fields) => fields.iter().find_map(|(name, one)| {
            let field = schema["properties"].get(name);
            within(
                name.clone(),
                field.unwrap_or(&schema["additionalProperties"]),
                one,
            )
        }),
    }
}
