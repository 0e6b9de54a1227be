//! Declares enums that are nested by topic in Rust but flat when serialized.

/// Declares an enum with one variant per topic. Each variant wraps a separate enum for that topic.
///
/// Nesting lets each rule match exhaustively on its own topic. Topics do not appear in the journal or the
/// API, so moving a variant to another topic changes no format. Decoding goes through a private flat enum,
/// which keeps serde's error messages and the JSON schema precise.
macro_rules! by_topic {
    (
        $(#[doc = $doc:literal])*
        #[serde $options:tt]
        pub enum $name:ident {$(
            $(#[doc = $topic_doc:literal])*
            $topic:ident($inner:ident) {$(
                $(#[$variant_meta:meta])*
                $variant:ident $({ $($(#[$field_meta:meta])* $field:ident: $type:ty),* $(,)? })?
            ),* $(,)?}
        )*}
    ) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, derive_more::From)]
        #[serde(untagged, from = "Flat")]
        pub enum $name {
            $($(#[doc = $topic_doc])* $topic($inner)),*
        }

        $(
            $(#[doc = $topic_doc])*
            #[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::IntoStaticStr)]
            #[serde $options]
            #[strum(serialize_all = "kebab-case")]
            pub enum $inner {
                $($(#[$variant_meta])* $variant $({ $($(#[$field_meta])* $field: $type),* })?),*
            }
        )*

        $(#[doc = $doc])*
        #[derive(Deserialize, JsonSchema, strum::VariantNames)]
        #[serde $options]
        #[strum(serialize_all = "kebab-case")]
        enum Flat {
            $($($(#[$variant_meta])* $variant $({ $($(#[$field_meta])* $field: $type),* })?,)*)*
        }

        impl From<Flat> for $name {
            fn from(flat: Flat) -> $name {
                match flat {
                    $($(Flat::$variant $({ $($field),* })? => {
                        $name::$topic($inner::$variant $({ $($field),* })?)
                    })*)*
                }
            }
        }

        impl JsonSchema for $name {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                Flat::json_schema(generator)
            }
        }

        impl $name {
            /// The serialized names of all variants.
            pub const NAMES: &[&str] = <Flat as strum::VariantNames>::VARIANTS;

            /// The serialized name of this variant, such as `sign-in` or `line-added`.
            pub fn name(&self) -> &'static str {
                match self {
                    $($name::$topic(inner) => inner.into()),*
                }
            }
        }
    };
}

pub(crate) use by_topic;
