//! The admin token, with which the first accounts are created. It is generated at the first start, stored in a
//! file that only its owner can read, and valid only at the process that uses that data directory.

use hq::HeadOffice;
use providers::Disk;

use crate::{ADMIN_TOKEN_FILE, ServeError, now_ms};

/// The file that holds a hash of the token with which this directory last ran.
const LAST_TOKEN_FILE: &str = "admin-token.last";

const TOKEN_BYTES: usize = 32;

/// The minimum token length, because shorter tokens could be guessed. Generated tokens have 64 characters.
const TOKEN_CHARS_MIN: usize = 16;

/// Reads the token, or generates one if none exists.
pub fn load_or_create(disk: &dyn Disk) -> Result<String, ServeError> {
    let Some(bytes) = disk.read(ADMIN_TOKEN_FILE)? else {
        let mut random = [0; TOKEN_BYTES];
        getrandom::fill(&mut random)
            .map_err(|error| ServeError::NoRandomness(error.to_string()))?;
        let token = hex::encode(random);
        disk.write(ADMIN_TOKEN_FILE, token.as_bytes())?;
        return Ok(token);
    };
    let bad = |reason: &str| ServeError::BadToken {
        file: ADMIN_TOKEN_FILE.to_owned(),
        reason: reason.to_owned(),
    };
    let text = String::from_utf8(bytes).map_err(|_| bad("it is not text"))?;
    let token = text.trim();
    if token.len() < TOKEN_CHARS_MIN {
        return Err(bad("it is too short"));
    }
    if !token.bytes().all(|b| b.is_ascii_graphic()) {
        return Err(bad("it contains spaces or invalid characters"));
    }
    Ok(token.to_owned())
}

/// If the token has been replaced, ends the credentials that it could have issued, because it may have leaked.
pub async fn revoke_if_replaced(
    disk: &dyn Disk,
    hq: &HeadOffice,
    token: &str,
) -> Result<(), ServeError> {
    let hash = blake3::derive_key("lanemesh admin token", token.as_bytes());

    match disk.read(LAST_TOKEN_FILE)? {
        Some(last) if last == hash => return Ok(()),
        Some(_) => {
            hq.end_admin_credentials(ADMIN_TOKEN_FILE, now_ms()).await?;
            tracing::warn!(
                "the admin token was replaced, so its sessions, tokens and enrollment codes have \
                 ended. Check `lanemesh hq user list` for accounts that you do not know"
            );
        }
        // A new directory can belong to a restored database, or to one that other processes use.
        None => {}
    }

    Ok(disk.write(LAST_TOKEN_FILE, &hash)?)
}

/// A token that can be compared in constant time.
#[derive(Clone)]
pub struct Token(blake3::Hash);

impl Token {
    pub fn new(token: &str) -> Token {
        Token(blake3::hash(token.as_bytes()))
    }

    pub fn matches(&self, offered: &str) -> bool {
        // `blake3::Hash` comparison is constant-time.
        self.0 == blake3::hash(offered.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use storage::FileDisk;

    #[test]
    fn the_token_is_generated_once_and_validated() {
        let dir = tempfile::tempdir().unwrap();
        let disk = FileDisk::new(dir.path()).unwrap();
        let token = load_or_create(&disk).unwrap();
        assert_eq!(token.len(), 2 * TOKEN_BYTES);
        assert_eq!(load_or_create(&disk).unwrap(), token);
        assert!(Token::new(&token).matches(&token));
        assert!(!Token::new(&token).matches(&token[1..]));
        for bad in [&b""[..], b"short", b"one with a space in it", b"\xff\xff"] {
            disk.write(ADMIN_TOKEN_FILE, bad).unwrap();
            let message = load_or_create(&disk).unwrap_err().to_string();
            assert!(message.contains("remove the file"), "{message}");
        }
    }
}
