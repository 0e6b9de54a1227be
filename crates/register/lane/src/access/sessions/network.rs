//! Phone access: whether it is on, which lane answers the store's name, and the shared certificates.
//!
//! Journals reach head office, so they hold only a hash of the certificates and their key. The text itself
//! travels between member lanes, and is accepted only if it matches that hash.

use std::collections::BTreeSet;
use std::time::Duration;

use api::{BackOfficeStatus, LaneProblem};
use catalog::EmployeeId;
use ledger::{Credential, CredentialHolder, DepartureReason};
use serde::{Deserialize, Serialize};

use super::peers::{self, PeerCall, PeerReply};
use crate::access::AccessControl;
use crate::shared::{Answer, Core};

/// How long turning phone access on waits for an address to report.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(4);
const CERTIFICATES_FILE: &str = "office-certificates";
/// The author of automatic changes to the certificates.
const CERTIFICATES_AUTHOR: &str = "back office";

/// The instructions for the back office process while phone access is on.
#[derive(Serialize, Deserialize)]
pub struct PhoneAccessPlan {
    /// Whether this lane answers the store's name and creates missing certificates.
    pub is_responder: bool,
    /// Whether the store has certificates, even if no reachable lane holds them.
    pub has_certificates: bool,
    pub certificates: Option<String>,
    /// The number of retired lanes, each of which may still hold an earlier private key.
    pub retired_lanes: usize,
}

pub(super) fn stored(core: &Core) -> Option<String> {
    String::from_utf8(storage::read_checked(core.disk.as_ref(), CERTIFICATES_FILE).ok()??).ok()
}

fn credential(secret: &str) -> Credential {
    Credential::new(secret, BTreeSet::new())
}

impl AccessControl {
    pub(super) fn office_status(&self) -> Answer<BackOfficeStatus> {
        let has_phone_access = self
            .store
            .credentials()?
            .contains_key(&CredentialHolder::PhoneAccess);
        let state = self.access_state();
        Ok(BackOfficeStatus {
            has_phone_access,
            local_url: state.local_url.clone(),
            phone_url: if has_phone_access {
                state.phone_url.clone()
            } else {
                None
            },
        })
    }

    pub(super) async fn set_phone_access(&self, by: EmployeeId, is_on: bool) -> Answer<()> {
        let credential = is_on.then(|| credential(""));
        self.store
            .set_credential(by, CredentialHolder::PhoneAccess, credential)
            .await?;

        let listening = async {
            while is_on && self.access_state().phone_url.is_none() {
                self.store.core.clock.sleep(super::POLL_INTERVAL).await;
            }
        };
        self.store.core.timeout(LISTEN_TIMEOUT, listening).await;
        Ok(())
    }

    pub(super) async fn phone_access_plan(&self) -> Answer<Option<PhoneAccessPlan>> {
        let all = self.store.credentials()?;
        if !all.contains_key(&CredentialHolder::PhoneAccess)
            || self.store.core.fault.borrow().is_some()
        {
            return Ok(None);
        }
        let expected = all.get(&CredentialHolder::OfficeCertificates);
        let certificates = match expected {
            Some(expected) => self.fetch_certificates(expected).await?,
            None => None,
        };
        let lanes = self.store.view_tentative(|store| store.lanes())?;
        let departures = lanes.into_iter().filter_map(|lane| lane.departure);
        let retired = departures.filter(|left| left.reason == DepartureReason::Retired);
        let view = self.store.current_view();
        let lanes = view.status.lanes.iter();
        let reachable = lanes.filter(|lane| lane.this_lane || lane.reachable);
        let responder = reachable.min_by_key(|lane| (!lane.leader, lane.number));
        Ok(Some(PhoneAccessPlan {
            is_responder: responder.is_some_and(|lane| lane.this_lane),
            has_certificates: expected.is_some(),
            certificates,
            retired_lanes: retired.count(),
        }))
    }

    async fn fetch_certificates(&self, expected: &Credential) -> Answer<Option<String>> {
        let core = &self.store.core;
        if let Some(own) = stored(core).filter(|own| credential(own) == *expected) {
            return Ok(Some(own));
        }
        for (_, reply) in peers::ask_all(&self.office, &PeerCall::Certificates).await {
            if let PeerReply::Certificates(text) = reply
                && credential(&text) == *expected
            {
                self.store_certificates(&text)?;
                return Ok(Some(text));
            }
        }
        Ok(None)
    }

    fn store_certificates(&self, text: &str) -> Answer<()> {
        let disk = &self.store.core.disk;
        storage::write_checked(disk.as_ref(), CERTIFICATES_FILE, text.as_bytes())
            .map_err(LaneProblem::internal)
    }

    pub(super) async fn replace_certificates(&self, text: &str) -> Answer<()> {
        self.store_certificates(text)?;
        let holder = CredentialHolder::OfficeCertificates;
        self.store
            .set_credential(CERTIFICATES_AUTHOR.into(), holder, Some(credential(text)))
            .await
    }
}
