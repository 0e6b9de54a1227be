//! Serializes bytes as hexadecimal text.

use serde::{Deserialize, Deserializer, Serializer, de};

pub fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&hex::encode(bytes))
}

pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    let text = String::deserialize(deserializer)?;
    hex::decode(text).map_err(|_| de::Error::custom("not valid hexadecimal"))
}

/// Serializes an entry hash as hexadecimal text.
pub mod hash {
    use ledger::EntryHash;
    use serde::{Deserializer, Serializer, de};

    pub fn serialize<S: Serializer>(hash: &EntryHash, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(hash)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<EntryHash, D::Error> {
        let bytes = super::deserialize(deserializer)?;
        let bytes = bytes.try_into().map(EntryHash);
        bytes.map_err(|_| de::Error::custom("not a 32-byte hash"))
    }
}
