//! HTTP message signatures (RFC 9421) with a lane's Ed25519 key.
//!
//! Head office accepts exactly one profile. The label is `s`, the covered components are [`COMPONENTS`], and
//! the parameters are `created`, `keyid` and `nonce`, in that order. The key id is the lane's peer id, which
//! contains the public key. The body is covered through `Content-Digest` (RFC 9530), so a signature can be
//! verified before the body is read. The host is not covered, because proxies rewrite it.

use axum::http::{HeaderMap, HeaderName, HeaderValue, Method};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use ed25519_dalek::{Signature, Signer, SigningKey};
use sha2::{Digest, Sha256};
use sync::HqLinkError;

/// The largest accepted difference between a signature's creation time and head office's clock.
pub(crate) const SKEW_MS_MAX: u64 = 60_000;

const COMPONENTS: &str = r#"("@method" "@path" "@query" "content-digest")"#;
const CONTENT_DIGEST: &str = "content-digest";
const SIGNATURE_INPUT: &str = "signature-input";
const SIGNATURE: &str = "signature";

/// The parts of a request line that a signature covers.
#[derive(Clone, Copy, Debug)]
pub struct RequestLine<'a> {
    pub method: &'a Method,
    /// The path from `/v1/` on, without any prefix that a proxy removes.
    pub path: &'a str,
    pub query: Option<&'a str>,
}

impl RequestLine<'_> {
    /// Returns the signature base (RFC 9421, section 2.5).
    fn base(&self, digest: &str, parameters: &str) -> String {
        format!(
            "\"@method\": {}\n\"@path\": {}\n\"@query\": ?{}\n\"content-digest\": {digest}\n\
             \"@signature-params\": {parameters}",
            self.method,
            self.path,
            self.query.unwrap_or_default(),
        )
    }
}

/// Signs requests with a lane's key.
pub struct RequestSigner {
    key: SigningKey,
    peer: String,
}

impl RequestSigner {
    /// Fails unless `secret_key` has the 32 bytes of an Ed25519 secret key.
    pub fn new(secret_key: &[u8]) -> Result<RequestSigner, HqLinkError> {
        let key = SigningKey::try_from(secret_key)
            .map_err(|_| HqLinkError::Refused("the lane's key is damaged".to_owned()))?;
        let peer = ledger::peer_id_of(&key.verifying_key());
        Ok(RequestSigner { key, peer })
    }

    /// Returns the lane's peer id.
    pub fn peer(&self) -> &str {
        &self.peer
    }

    /// Returns the headers that sign a request. `nonce` must differ between otherwise equal requests.
    pub fn sign(&self, line: RequestLine<'_>, body: &[u8], now_ms: u64, nonce: u64) -> HeaderMap {
        let digest = content_digest(body);
        let parameters = format!(
            "{COMPONENTS};created={};keyid=\"{}\";nonce=\"{}\"",
            now_ms / 1000,
            self.peer,
            URL_SAFE_NO_PAD.encode(nonce.to_be_bytes()),
        );
        let signature = self.key.sign(line.base(&digest, &parameters).as_bytes());
        let signature = STANDARD.encode(signature.to_bytes());
        let headers = [
            (CONTENT_DIGEST, digest),
            (SIGNATURE_INPUT, format!("s={parameters}")),
            (SIGNATURE, format!("s=:{signature}:")),
        ];
        HeaderMap::from_iter(headers.map(|(name, value)| {
            let value = HeaderValue::try_from(value).expect("the values are printable ASCII");
            (HeaderName::from_static(name), value)
        }))
    }
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SignatureError {
    #[error("the request is not signed: only an enrolled lane can use this path")]
    Missing,
    #[error("the request's signature is not valid: check that no proxy changes the request")]
    Invalid,
    #[error("the request was signed at the wrong time: sign it with the time in the Date header")]
    Stale,
}

/// A valid and recent signature. It proves only that the sender holds the key, not that the key is trusted.
pub(crate) struct VerifiedSignature {
    pub peer: String,
    /// Identifies the request, for detecting a replay.
    pub request_id: [u8; 16],
    /// The time after which the signature is no longer accepted.
    pub expires_ms: u64,
    created_ms: u64,
    digest: String,
}

impl VerifiedSignature {
    pub fn verify(
        line: RequestLine<'_>,
        headers: &HeaderMap,
        now_ms: u64,
    ) -> Result<VerifiedSignature, SignatureError> {
        if !headers.contains_key(SIGNATURE) {
            return Err(SignatureError::Missing);
        }
        let verified = verify(line, headers).ok_or(SignatureError::Invalid)?;
        if verified.created_ms.abs_diff(now_ms) > SKEW_MS_MAX {
            return Err(SignatureError::Stale);
        }
        Ok(verified)
    }

    pub fn verify_body(&self, body: &[u8]) -> Result<(), SignatureError> {
        if content_digest(body) != self.digest {
            return Err(SignatureError::Invalid);
        }
        Ok(())
    }
}

/// Returns the signature if it is valid and the headers follow the profile. This does not check its age.
fn verify(line: RequestLine<'_>, headers: &HeaderMap) -> Option<VerifiedSignature> {
    let header = |name: &str| headers.get(name)?.to_str().ok();
    let digest = header(CONTENT_DIGEST)?;
    let parameters = header(SIGNATURE_INPUT)?.strip_prefix("s=")?;
    let rest = parameters.strip_prefix(COMPONENTS)?;
    let (created, rest) = rest.strip_prefix(";created=")?.split_once(";keyid=\"")?;
    let (peer, _nonce) = rest.split_once("\";nonce=\"")?;
    let created_ms = created.parse::<u64>().ok()?.checked_mul(1000)?;
    let signature = header(SIGNATURE)?.strip_prefix("s=:")?.strip_suffix(':')?;
    let signature = Signature::from_slice(&STANDARD.decode(signature).ok()?).ok()?;
    let base = line.base(digest, parameters);
    let key = ledger::public_key_of(peer)?;
    key.verify_strict(base.as_bytes(), &signature).ok()?;
    Some(VerifiedSignature {
        peer: peer.to_owned(),
        request_id: *blake3::hash(base.as_bytes()).as_bytes().first_chunk()?,
        expires_ms: created_ms.checked_add(SKEW_MS_MAX)?,
        created_ms,
        digest: digest.to_owned(),
    })
}

fn content_digest(body: &[u8]) -> String {
    format!("sha-256=:{}:", STANDARD.encode(Sha256::digest(body)))
}
