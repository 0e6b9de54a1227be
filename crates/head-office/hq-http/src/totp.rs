//! Time-based one-time passwords (RFC 6238), with the parameters that every authenticator app supports:
//! HMAC-SHA-1, six digits and 30 seconds.

use aws_lc_rs::{constant_time, hmac};

const STEP_MS: u64 = 30_000;

/// Returns the code that an authenticator app with this secret shows at a time in Unix milliseconds.
pub fn totp_code(secret: &[u8], now_ms: u64) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
    let tag = hmac::sign(&key, &(now_ms / STEP_MS).to_be_bytes());
    let tag = tag.as_ref();
    let at = usize::from(tag[tag.len() - 1] & 0xf);
    let number = u32::from_be_bytes([tag[at] & 0x7f, tag[at + 1], tag[at + 2], tag[at + 3]]);
    format!("{:06}", number % 1_000_000)
}

/// Returns the time step that `code` belongs to. The phone's clock may be off by one step.
pub(crate) fn verify(secret: &[u8], code: &str, now_ms: u64) -> Option<u64> {
    let code = code.replace(' ', "");
    let step = now_ms / STEP_MS;
    (step.saturating_sub(1)..=step + 1).rfind(|step| {
        let expected = totp_code(secret, step * STEP_MS);
        constant_time::verify_slices_are_equal(expected.as_bytes(), code.as_bytes()).is_ok()
    })
}

/// Encodes a secret in Base32 (RFC 4648). Its length needs no padding.
pub(crate) fn base32(secret: &[u8; 20]) -> String {
    const ALPHABET: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    let group = |bytes: &[u8]| {
        let bits = bytes
            .iter()
            .fold(0, |bits, byte| bits << 8 | u64::from(*byte));
        [35, 30, 25, 20, 15, 10, 5, 0]
            .map(|shift| char::from(ALPHABET[(bits >> shift & 31) as usize]))
    };
    secret.chunks(5).flat_map(group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &[u8; 20] = b"12345678901234567890";

    #[test]
    fn matches_the_test_vectors_of_rfc_6238() {
        assert_eq!(base32(SECRET), "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
        for (seconds, code) in [
            (59, "287082"),
            (1_111_111_109, "081804"),
            (20_000_000_000, "353130"),
        ] {
            assert_eq!(totp_code(SECRET, seconds * 1000), code);
        }
    }

    #[test]
    fn a_code_is_valid_for_one_step_before_and_after_its_own() {
        let code = totp_code(SECRET, 10 * STEP_MS);
        let steps = [8, 9, 10, 11, 12].map(|now| verify(SECRET, &code, now * STEP_MS));
        assert_eq!(steps, [None, Some(10), Some(10), Some(10), None]);
    }
}
