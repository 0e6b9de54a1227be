//! The store's name on its network, and the certificates that all of its lanes present.
//!
//! The store's authority signs one certificate for each of ten years, and its key is then dropped without ever
//! being stored. Installing the authority therefore lets nobody impersonate another site.

use std::error::Error;
use std::sync::Arc;

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose,
    GeneralSubtree, IsCa, KeyPair, KeyUsagePurpose, NameConstraints, date_time_ymd,
};
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde::{Deserialize, Serialize};
use tokio_rustls::TlsAcceptor;

const YEARS: i32 = 10;
const NAME_WORDS_MAX: usize = 2;
const WORD_CHARS_MAX: usize = 12;

/// All certificates are in PEM format. This type has no `Debug`, because it holds a private key.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct StoreCertificates {
    /// The host name, which stays the same if the store is renamed.
    pub name: String,
    pub authority: String,
    /// The number of lanes that had been retired when the key was created.
    retired_lanes: usize,
    first_year: i32,
    yearly: Vec<String>,
    key: String,
}

/// Returns a name such as `lantern-street-3f9a.local`.
pub fn host_name(store_name: &str, store_id: &str) -> String {
    let letters = store_name.replace(|c: char| !c.is_ascii_alphanumeric() && c != ' ', "");
    let words = letters.split_whitespace().take(NAME_WORDS_MAX);
    let words: String = words
        .map(|word| format!("{word:.WORD_CHARS_MAX$}-"))
        .collect();
    let words = if words.is_empty() { "store-" } else { &words };
    format!("{words}{store_id:.4}.local").to_lowercase()
}

/// Covers these years and a month on both sides. For one year, that is well below Apple's limit of 825 days.
fn valid_during(mut params: CertificateParams, first: i32, last: i32) -> CertificateParams {
    params.not_before = date_time_ymd(first - 1, 12, 1);
    params.not_after = date_time_ymd(last + 1, 2, 1);
    params
}

impl StoreCertificates {
    pub fn generate(
        name: String,
        first_year: i32,
        retired_lanes: usize,
    ) -> Result<StoreCertificates, rcgen::Error> {
        let authority_key = KeyPair::generate()?;
        let key = KeyPair::generate()?;
        let last_year = first_year + YEARS - 1;
        let mut params = valid_during(CertificateParams::default(), first_year, last_year);
        // Firefox refuses a certificate whose issuer and serial number it has seen with another key.
        let id = blake3::hash(authority_key.public_key_raw()).to_hex();
        params
            .distinguished_name
            .push(DnType::CommonName, format!("Lanemesh {name} {}", &id[..8]));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
        params.name_constraints = Some(NameConstraints {
            permitted_subtrees: vec![GeneralSubtree::DnsName(name.clone())],
            excluded_subtrees: Vec::new(),
        });
        let authority = CertifiedIssuer::self_signed(params, authority_key)?;
        let mut yearly = Vec::new();
        for (serial, year) in (1_u64..).zip(first_year..=last_year) {
            let mut params = valid_during(CertificateParams::new([name.clone()])?, year, year);
            params.distinguished_name.push(DnType::CommonName, &name);
            params.serial_number = Some(serial.into());
            params.is_ca = IsCa::ExplicitNoCa;
            params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
            params.use_authority_key_identifier_extension = true;
            yearly.push(params.signed_by(&key, &authority)?.pem());
        }
        Ok(StoreCertificates {
            name,
            authority: authority.pem(),
            retired_lanes,
            first_year,
            yearly,
            key: key.serialize_pem(),
        })
    }

    fn of_year(&self, year: i32) -> Option<&String> {
        self.yearly
            .get(usize::try_from(year.checked_sub(self.first_year)?).ok()?)
    }

    /// Returns false if no certificate covers this year, or if a retired lane may hold the key.
    pub fn is_usable(&self, year: i32, retired_lanes: usize) -> bool {
        self.of_year(year).is_some() && retired_lanes <= self.retired_lanes
    }

    pub fn acceptor(&self, year: i32) -> Result<TlsAcceptor, Box<dyn Error + Send + Sync>> {
        let certificate = self
            .of_year(year)
            .ok_or("no certificate covers this year")?;
        let chain = vec![CertificateDer::from_pem_slice(certificate.as_bytes())?];
        let key =
            PrivateKeyDer::from_pem_slice(self.key.as_bytes()).or(Err("the key is damaged"))?;
        let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?;
        Ok(TlsAcceptor::from(Arc::new(config)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_store_gets_a_valid_name() {
        assert_eq!(
            host_name("Lantern Street Market", "3F9A77"),
            "lantern-street-3f9a.local"
        );
        assert_eq!(host_name("灯籠 & .", "3f9a77"), "store-3f9a.local");
    }

    #[test]
    fn certificates_last_ten_years_or_until_a_lane_is_retired() {
        let all = StoreCertificates::generate("a.local".to_owned(), 2026, 1).unwrap();
        assert!(all.is_usable(2035, 1) && all.acceptor(2035).is_ok());
        assert!(!all.is_usable(2036, 1));
        assert!(!all.is_usable(2026, 2));
    }
}
