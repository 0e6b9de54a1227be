//! The recovery key, from which all other keys of a backup are derived.

use std::str::FromStr;

use itertools::Itertools;
use providers::Random;
use serde::{Deserialize, Serialize};

/// Crockford's Base32 alphabet, which omits letters that look like digits.
const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const RANDOM_DIGITS: usize = 26;
const GROUP_LENGTH: usize = 4;
/// The largest prime that fits in two digits. The check catches every single wrong digit and every swap of
/// neighbors.
const CHECK_MODULUS: u32 = 1021;

/// 130 random bits and two check digits, written as seven groups of four. It has no `Display` implementation,
/// so that it cannot be logged by accident.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct RecoveryKey([u8; RANDOM_DIGITS]);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryKeyError {
    #[error("a recovery key has seven groups of four letters and digits")]
    Length,
    #[error("the recovery key is mistyped: compare it with your copy")]
    Mistyped,
}

impl RecoveryKey {
    pub fn generate(random: &dyn Random) -> RecoveryKey {
        let mut bytes = [0; RANDOM_DIGITS];
        random.fill(&mut bytes);
        RecoveryKey(bytes.map(|byte| byte % 32))
    }

    /// Returns the digits that make the whole key a multiple of [`CHECK_MODULUS`].
    fn check_digits(&self) -> [u8; 2] {
        let digits = self.0.iter().chain(&[0, 0]);
        let rest = digits.fold(0, |rest, digit| {
            (rest * 32 + u32::from(*digit)) % CHECK_MODULUS
        });
        let check = CHECK_MODULUS - rest;
        [(check / 32) as u8, (check % 32) as u8]
    }

    /// Returns the key as a person writes it down.
    pub fn reveal(&self) -> String {
        let digits = [&self.0[..], &self.check_digits()].concat();
        let letter = |digit: &u8| char::from(ALPHABET[usize::from(*digit)]);
        let groups = digits.chunks(GROUP_LENGTH);
        groups
            .map(|group| group.iter().map(letter).join(""))
            .join("-")
    }

    pub(crate) fn derive(&self, context: &'static str) -> [u8; 32] {
        blake3::derive_key(context, &self.0)
    }

    /// Returns the name of this key's vault in a folder. It is not secret.
    pub fn vault_name(&self) -> String {
        hex::encode(&self.derive("lanemesh backup 1 vault name")[..8])
    }

    /// Returns the Ed25519 secret key that proves to head office that its holder knows the recovery key.
    pub fn signing_secret(&self) -> [u8; 32] {
        self.derive("lanemesh backup 1 head office")
    }
}

/// Ignores separators and case, and corrects commonly misread letters.
impl FromStr for RecoveryKey {
    type Err = RecoveryKeyError;

    fn from_str(text: &str) -> Result<RecoveryKey, RecoveryKeyError> {
        let digits = text
            .bytes()
            .filter(u8::is_ascii_alphanumeric)
            .map(|letter| {
                let letter = match letter.to_ascii_uppercase() {
                    b'O' => b'0',
                    b'I' | b'L' => b'1',
                    letter => letter,
                };
                (0..32).find(|digit: &u8| ALPHABET[usize::from(*digit)] == letter)
            });
        let digits: Vec<u8> = Option::from_iter(digits).ok_or(RecoveryKeyError::Mistyped)?;
        let Some((random, check @ [_, _])) = digits.split_first_chunk() else {
            return Err(RecoveryKeyError::Length);
        };
        let key = RecoveryKey(*random);
        (key.check_digits() == check)
            .then_some(key)
            .ok_or(RecoveryKeyError::Mistyped)
    }
}

impl TryFrom<String> for RecoveryKey {
    type Error = RecoveryKeyError;

    fn try_from(text: String) -> Result<RecoveryKey, RecoveryKeyError> {
        text.parse()
    }
}

impl From<RecoveryKey> for String {
    fn from(key: RecoveryKey) -> String {
        key.reveal()
    }
}

impl std::fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryKey(…)")
    }
}
