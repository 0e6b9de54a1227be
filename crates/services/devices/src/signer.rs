//! The built-in receipt signer, which uses a per-lane key held in software.
//!
//! It signs with Ed25519 (RFC 8032). Signatures are deterministic, so a request whose response was lost can
//! simply be repeated. Some countries require a certified signing device, which must implement the same
//! interface.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};

/// A signer whose secret key is never exposed.
pub struct SoftwareSigner {
    key: SigningKey,
}

impl SoftwareSigner {
    /// The length of a secret key, in bytes. Any random bytes form a valid key.
    pub const SECRET_KEY_LEN: usize = 32;

    pub fn new(secret: &[u8; SoftwareSigner::SECRET_KEY_LEN]) -> SoftwareSigner {
        SoftwareSigner {
            key: SigningKey::from_bytes(secret),
        }
    }

    /// Returns the public key in Base64.
    pub fn public_key(&self) -> String {
        STANDARD_NO_PAD.encode(self.key.verifying_key().as_bytes())
    }

    /// Signs a text and returns the signature in Base64.
    pub fn sign(&self, text: &str) -> String {
        STANDARD_NO_PAD.encode(self.key.sign(text.as_bytes()).to_bytes())
    }
}

/// Returns whether a signature is valid for this text and public key. The signature and key are in Base64.
pub fn is_valid_signature(signature: &str, text: &str, public_key: &str) -> bool {
    let key = STANDARD_NO_PAD.decode(public_key).ok();
    let key = key.and_then(|bytes| VerifyingKey::try_from(bytes.as_slice()).ok());
    let signature = STANDARD_NO_PAD.decode(signature).ok();
    let signature = signature.and_then(|bytes| Signature::from_slice(&bytes).ok());
    key.zip(signature)
        .is_some_and(|(key, signature)| key.verify_strict(text.as_bytes(), &signature).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the first two test vectors of RFC 8032, section 7.1.
    #[test]
    fn signatures_match_the_rfc_test_vectors() {
        let check = |secret: &str, text: &str, key: &str, expected: &str| {
            let bytes = hex::decode(secret).unwrap();
            let signer = SoftwareSigner::new(&bytes.try_into().unwrap());
            let hex = |text: &str| hex::encode(STANDARD_NO_PAD.decode(text).unwrap());
            assert_eq!(hex(&signer.public_key()), key);
            assert_eq!(hex(&signer.sign(text)), expected);
        };
        check(
            "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
            "",
            "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
            "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46b\
             d25bf5f0595bbe24655141438e7a100b",
        );
        check(
            "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
            "r",
            "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
            "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c\
             387b2eaeb4302aeeb00d291612bb0c00",
        );
    }

    #[test]
    fn verification_fails_if_the_text_key_or_signature_differs() {
        let [signer, other] = [1, 2].map(|byte| SoftwareSigner::new(&[byte; 32]));
        let signature = signer.sign("receipt 1");
        let check = |signature: &str, text: &str, key: &str, expected| {
            assert_eq!(
                is_valid_signature(signature, text, key),
                expected,
                "{text} {signature}"
            );
        };
        check(&signature, "receipt 1", &signer.public_key(), true);
        check(&signature, "receipt 2", &signer.public_key(), false);
        check(&signature, "receipt 1", &other.public_key(), false);
        check(
            &other.sign("receipt 1"),
            "receipt 1",
            &signer.public_key(),
            false,
        );
        check("", "receipt 1", &signer.public_key(), false);
        check(&signature, "receipt 1", "no key", false);
    }
}
