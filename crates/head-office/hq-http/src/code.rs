//! The one-time code with which a store enrolls.
//!
//! After its prefix, a code is base64url: the secret, a byte that says whether a certificate fingerprint
//! follows, that fingerprint, head office's URL, and a checksum.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::{CertificateFingerprint, HqAddress};

const PREFIX: &str = "hq1-";
const SECRET_BYTES: usize = 16;
const CHECKSUM_BYTES: usize = 4;

/// Head office's address and a secret that enrolls one store. `Debug` omits the secret.
#[derive(Clone, PartialEq, Eq)]
pub struct EnrollmentCode {
    address: HqAddress,
    pub(crate) secret: [u8; SECRET_BYTES],
}

/// A text that is not an enrollment code. The message does not repeat the text, which may contain a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EnrollmentCodeError {
    #[error(
        "this is not an enrollment code, which starts with {PREFIX}: get one with `lanemesh hq enroll`"
    )]
    NotACode,
    #[error("the enrollment code is incomplete or mistyped: copy all of it again")]
    Damaged,
}

impl EnrollmentCode {
    pub fn new(address: HqAddress, secret: [u8; SECRET_BYTES]) -> EnrollmentCode {
        EnrollmentCode { address, secret }
    }

    pub fn address(&self) -> &HqAddress {
        &self.address
    }

    fn decode(text: &str) -> Option<EnrollmentCode> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (content, sum) = bytes.split_last_chunk::<CHECKSUM_BYTES>()?;
        if !blake3::hash(content).as_bytes().starts_with(sum) {
            return None;
        }
        let (secret, rest) = content.split_first_chunk()?;
        let (fingerprint, url) = match rest.split_first()? {
            (0, url) => (None, url),
            (1, rest) => {
                let (fingerprint, url) = rest.split_first_chunk()?;
                (Some(CertificateFingerprint(*fingerprint)), url)
            }
            _ => return None,
        };
        let address = HqAddress::new(str::from_utf8(url).ok()?, fingerprint).ok()?;
        Some(EnrollmentCode::new(address, *secret))
    }
}

impl FromStr for EnrollmentCode {
    type Err = EnrollmentCodeError;

    /// Ignores white space, which e-mail programs add when they wrap a long line.
    fn from_str(text: &str) -> Result<EnrollmentCode, EnrollmentCodeError> {
        let text: String = text.split_whitespace().collect();
        let encoded = text
            .strip_prefix(PREFIX)
            .ok_or(EnrollmentCodeError::NotACode)?;
        EnrollmentCode::decode(encoded).ok_or(EnrollmentCodeError::Damaged)
    }
}

impl fmt::Display for EnrollmentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fingerprint = self.address.fingerprint();
        let mut bytes = self.secret.to_vec();
        bytes.push(u8::from(fingerprint.is_some()));
        bytes.extend(fingerprint.iter().flat_map(|fingerprint| fingerprint.0));
        bytes.extend(self.address.url().as_bytes());
        let sum = blake3::hash(&bytes);
        bytes.extend(&sum.as_bytes()[..CHECKSUM_BYTES]);
        write!(f, "{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl fmt::Debug for EnrollmentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EnrollmentCode({})", self.address)
    }
}
