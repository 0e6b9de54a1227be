//! Invitation codes, and the proofs that both sides of a join use to show that they know the code.
//!
//! A code has 80 random bits, written in Crockford's base 32, such as `K7QF-2M9X-PD4T-8WZ1`. The store
//! replicates only a key derived from the code. A proof is a keyed hash of the two peer ids. The encrypted
//! stream has already authenticated those ids, so a proof is useless to anyone who intercepts or relays it.

use std::collections::BTreeMap;

use ledger::{CredentialHolder, StoreView, TableError};
use model::LaneId;
use providers::{PeerId, Random};

const ALPHABET: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const CODE_BYTES: usize = 10;
const CODE_CHARS: usize = 16;

/// How long an invitation is valid.
pub const VALID_FOR_MINUTES: u32 = 60;
pub const VALID_FOR_MS: u64 = VALID_FOR_MINUTES as u64 * 60_000;

/// A one-time invitation code. It is shown to the user but never stored or logged.
#[derive(Clone, PartialEq, Eq)]
pub struct InvitationCode([u8; CODE_BYTES]);

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "'{0}' is not an invitation code: it has 16 letters and digits, such as K7QF-2M9X-PD4T-8WZ1"
)]
pub struct InvalidInvitationCode(String);

/// The side of a join that produced a proof.
pub enum Side {
    Joining,
    Store,
}

impl InvitationCode {
    pub fn new(random: &dyn Random) -> InvitationCode {
        let mut bytes = [0; CODE_BYTES];
        random.fill(&mut bytes);
        InvitationCode(bytes)
    }

    /// Parses a code typed by the user. Case and dashes are ignored. `O` is read as `0`, and both `I` and `L`
    /// are read as `1`.
    pub fn parse(text: &str) -> Result<InvitationCode, InvalidInvitationCode> {
        let bad = || InvalidInvitationCode(text.to_owned());
        let mut bits: u128 = 0;
        let mut chars = 0;
        for char in text.chars().filter(|c| !matches!(c, '-' | ' ')) {
            let char = match char.to_ascii_uppercase() {
                'O' => '0',
                'I' | 'L' => '1',
                other => other,
            };
            let digit = ALPHABET.iter().position(|a| char::from(*a) == char);
            bits = (bits << 5) | digit.ok_or_else(bad)? as u128;
            chars += 1;
        }
        if chars != CODE_CHARS {
            return Err(bad());
        }

        let mut code = [0; CODE_BYTES];
        code.copy_from_slice(&bits.to_be_bytes()[16 - CODE_BYTES..]);
        Ok(InvitationCode(code))
    }

    /// Formats the code for display, such as `K7QF-2M9X-PD4T-8WZ1`.
    pub fn to_text(&self) -> String {
        let bits = self.0.iter().fold(0_u128, |n, b| (n << 8) | u128::from(*b));
        let mut text = String::with_capacity(CODE_CHARS + 3);
        for i in 0..CODE_CHARS {
            if i > 0 && i % 4 == 0 {
                text.push('-');
            }
            let digit = (bits >> (5 * (CODE_CHARS - 1 - i))) & 31;
            text.push(char::from(ALPHABET[digit as usize]));
        }
        text
    }

    /// Returns an id that identifies the invitation without revealing the code.
    pub fn id(&self) -> u32 {
        derive_u32("lanemesh invitation id v1", &self.0)
    }

    /// Derives the key that the store replicates in place of the code.
    pub fn derive_key(&self) -> [u8; 32] {
        blake3::derive_key("lanemesh invitation key v1", &self.0)
    }
}

fn derive_u32(context: &str, secret: &[u8]) -> u32 {
    let [a, b, c, d, ..] = blake3::derive_key(context, secret);
    u32::from_be_bytes([a, b, c, d])
}

/// Returns a fingerprint of the current PIN or token of everyone who could invite, by their name as an author.
///
/// An invitation is stored under its code's id combined with its issuer's fingerprint. No lane can therefore
/// find it after the issuer's dismissal, new PIN or revoked token.
pub(crate) fn issuers(store: &StoreView<'_>) -> Result<BTreeMap<String, u32>, TableError> {
    let fingerprint = |secret: &[u8]| derive_u32("lanemesh invitation issuer v1", secret);

    let mut issuers = BTreeMap::new();
    for employee in store.employees()? {
        if employee.is_active_manager() {
            issuers.insert(employee.id.0, fingerprint(employee.pin_hash.as_bytes()));
        }
    }
    for (holder, credential) in store.credentials()? {
        if let CredentialHolder::Program(name) = holder
            && let Ok(bytes) = wire::encode(&credential)
        {
            issuers.insert(format!("program: {name}"), fingerprint(&bytes));
        }
    }
    Ok(issuers)
}

/// Computes one side's proof that it knows the code from which `key` was derived.
pub fn compute_proof(
    key: &[u8; 32],
    side: Side,
    joining: &PeerId,
    member: &PeerId,
    lane: LaneId,
) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_keyed(key);
    hasher.update(match side {
        Side::Joining => b"joining",
        Side::Store => b"store  ",
    });
    for part in [joining.0.as_bytes(), member.0.as_bytes(), &lane.0] {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    *hasher.finalize().as_bytes()
}

/// Compares two proofs in constant time.
pub fn proof_matches(a: &[u8; 32], b: &[u8; 32]) -> bool {
    blake3::Hash::from_bytes(*a) == blake3::Hash::from_bytes(*b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_a_code_despite_typing_variations() {
        let code = InvitationCode([0xff, 0, 1, 2, 3, 4, 5, 6, 7, 0x80]);
        let text = code.to_text();
        assert_eq!(text.len(), 19);
        for typed in [
            text.clone(),
            text.to_lowercase(),
            text.replace('-', ""),
            text.replace('0', "o").replace('1', "l"),
        ] {
            assert!(InvitationCode::parse(&typed).unwrap() == code, "{typed}");
        }
        for wrong in ["", "K7QF", &text[1..], &format!("{text}X"), "!!!!"] {
            assert!(InvitationCode::parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_proof_is_for_one_pair_of_peers_and_one_side() {
        let key = InvitationCode([7; CODE_BYTES]).derive_key();
        let a = PeerId("a".to_owned());
        let b = PeerId("b".to_owned());
        let lane = LaneId([1; 16]);
        let good = compute_proof(&key, Side::Joining, &a, &b, lane);
        assert!(proof_matches(
            &good,
            &compute_proof(&key, Side::Joining, &a, &b, lane)
        ));
        let others = [
            compute_proof(&key, Side::Store, &a, &b, lane),
            compute_proof(&key, Side::Joining, &b, &a, lane),
            compute_proof(&key, Side::Joining, &a, &b, LaneId([2; 16])),
            compute_proof(&[0; 32], Side::Joining, &a, &b, lane),
        ];
        for other in others {
            assert!(!proof_matches(&good, &other));
        }
    }
}
