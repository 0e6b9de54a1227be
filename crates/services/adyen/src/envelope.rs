//! The message envelope: AES-256-CBC encryption and an HMAC-SHA256 of the plaintext, with keys derived from a
//! passphrase.

use std::io;
use std::num::NonZeroU32;

use aws_lc_rs::cipher::{
    AES_256, DecryptionContext, EncryptionContext, PaddedBlockDecryptingKey,
    PaddedBlockEncryptingKey, UnboundCipherKey,
};
use aws_lc_rs::{hmac, pbkdf2};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use crate::AdyenConfig;

const SALT: &[u8] = b"AdyenNexoV1Salt";
const ROUNDS: NonZeroU32 = NonZeroU32::new(4000).expect("4000 is not zero");

pub(crate) struct SharedKey {
    identifier: String,
    version: u32,
    /// 32 bytes for the HMAC, 32 for the cipher and 16 for the initialization vector.
    material: [u8; 80],
}

impl SharedKey {
    pub fn derive(config: &AdyenConfig) -> SharedKey {
        let mut material = [0; 80];
        pbkdf2::derive(
            pbkdf2::PBKDF2_HMAC_SHA1,
            ROUNDS,
            SALT,
            config.passphrase.as_bytes(),
            &mut material,
        );
        SharedKey {
            identifier: config.key_identifier.clone(),
            version: config.key_version,
            material,
        }
    }

    /// Encrypts and signs a message. `kind` is the name of the message's only top-level field, which marks
    /// the message as a request or a response.
    pub fn seal(&self, kind: &str, message: &Value, nonce: [u8; 16]) -> io::Result<Value> {
        let mut blob = serde_json::to_vec(message)?;
        let signature = hmac::sign(&self.hmac_key(), &blob);
        let context = EncryptionContext::Iv128(self.iv(nonce).into());
        UnboundCipherKey::new(&AES_256, &self.material[32..64])
            .and_then(PaddedBlockEncryptingKey::cbc_pkcs7)
            .and_then(|key| key.less_safe_encrypt(&mut blob, context))
            .map_err(io::Error::other)?;
        Ok(json!({ kind: {
            "MessageHeader": message[kind]["MessageHeader"],
            "NexoBlob": BASE64_STANDARD.encode(blob),
            "SecurityTrailer": {
                "AdyenCryptoVersion": 1,
                "KeyIdentifier": self.identifier,
                "KeyVersion": self.version,
                "Nonce": BASE64_STANDARD.encode(nonce),
                "Hmac": BASE64_STANDARD.encode(signature),
            },
        }}))
    }

    /// Decrypts a message. Returns `None` if it was sealed with another key or has been altered. The outer
    /// header is not signed, so it is ignored.
    pub fn open(&self, kind: &str, sealed: &Value) -> Option<Value> {
        let bytes = |field: &Value| BASE64_STANDARD.decode(field.as_str()?).ok();
        let trailer = &sealed[kind]["SecurityTrailer"];
        if trailer["KeyIdentifier"] != self.identifier || trailer["KeyVersion"] != self.version {
            return None;
        }
        let nonce = bytes(&trailer["Nonce"])?.try_into().ok()?;
        let mut blob = bytes(&sealed[kind]["NexoBlob"])?;
        let key = UnboundCipherKey::new(&AES_256, &self.material[32..64]).ok()?;
        let key = PaddedBlockDecryptingKey::cbc_pkcs7(key).ok()?;
        let plain = key
            .decrypt(&mut blob, DecryptionContext::Iv128(self.iv(nonce).into()))
            .ok()?;
        hmac::verify(&self.hmac_key(), plain, &bytes(&trailer["Hmac"])?).ok()?;
        serde_json::from_slice(plain).ok()
    }

    fn hmac_key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, &self.material[..32])
    }

    fn iv(&self, nonce: [u8; 16]) -> [u8; 16] {
        std::array::from_fn(|at| self.material[64 + at] ^ nonce[at])
    }
}
