//! The declarations on the fields of [`Settings`]. They are part of its JSON Schema, from which the back office
//! generates its forms, and by which `admin` decides who may change a setting.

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
}
