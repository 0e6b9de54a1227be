//! Admission certificates, with which a lane proves to anyone that it belongs to its store.
//!
//! A certificate is the first entry of its lane's journal, so no epoch can lose it. It includes the admissions of
//! its sponsors, so it can be checked on its own by anyone who knows one of them.

use std::collections::BTreeMap;

use model::{LaneId, StoreId};
use serde::{Deserialize, Serialize};

use crate::state::store::encode;
use crate::{
    AuthenticatedEntries, Entry, Fact, LaneRecord, LaneSignature, LaneSigner, LaneVerifier,
    authenticate_entries,
};

/// The maximum number of sponsors in a certificate. The oldest are left out, which keeps it under 4 KiB.
const SPONSORS_MAX: usize = 10;

/// A sponsor's statement that a lane belongs to its store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Admission {
    pub store: StoreId,
    pub lane: LaneId,
    pub peer: String,
    pub name: String,
    pub number: u32,
    /// The lane that answered the request to join, or the predecessor.
    pub sponsor: LaneId,
    /// The lane that issued the code, if the lane joined with one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inviter: Option<LaneId>,
    pub at_ms: u64,
    /// `None` if the lane joined with a code.
    pub succession: Option<SuccessionCause>,
}

/// The reason that a machine gave up its lane and became a new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SuccessionCause {
    /// The data directory was copied, or runs on other hardware.
    Copied,
    /// The lane has an entry that this machine did not write, so the machine is a clone or an older copy.
    Overtaken,
    JournalLost,
    DuplicateNumber,
}

impl SuccessionCause {
    /// Whether the predecessor ran on the same machine, and is therefore known to have stopped.
    pub fn replaces_predecessor(self) -> bool {
        matches!(self, Self::JournalLost | Self::DuplicateNumber)
    }
}

/// An admission that its sponsor has signed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    pub admission: Admission,
    signature: LaneSignature,
    /// The admissions of the sponsor and of its own sponsors, oldest first.
    sponsors: Vec<SignedAdmission>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SignedAdmission {
    admission: Admission,
    signature: LaneSignature,
}

impl Admission {
    /// Signs with the sponsor's key. `sponsor` is the sponsor's own certificate, if it has one.
    pub fn sign(self, key: &dyn LaneSigner, sponsor: Option<&Certificate>) -> Certificate {
        let chain = sponsor.into_iter().flat_map(Certificate::chain);
        let mut sponsors = Vec::from_iter(chain.map(|(admission, signature)| SignedAdmission {
            admission: admission.clone(),
            signature: *signature,
        }));
        sponsors.drain(..sponsors.len().saturating_sub(SPONSORS_MAX));

        Certificate {
            signature: key.sign(&self.digest()),
            admission: self,
            sponsors,
        }
    }

    /// Returns the record of the lane before any of its entries is applied.
    pub fn record(&self, supports: u16) -> LaneRecord {
        LaneRecord {
            admitted_ms: self.at_ms,
            sponsor: Some(self.sponsor),
            inviter: self.inviter,
            predecessor: self.succession.is_some().then_some(self.sponsor),
            ..LaneRecord::new(self.lane, self.number, &self.name, &self.peer, supports)
        }
    }

    fn digest(&self) -> [u8; 32] {
        blake3::derive_key("lanemesh admission", &encode(self))
    }
}

impl Certificate {
    /// Returns the sponsors' admissions, oldest first, and then the lane's own.
    pub fn admissions(&self) -> impl Iterator<Item = &Admission> {
        self.chain().map(|(admission, _)| admission)
    }

    fn chain(&self) -> impl Iterator<Item = (&Admission, &LaneSignature)> {
        let sponsors = self.sponsors.iter().take(SPONSORS_MAX);
        let sponsors = sponsors.map(|it| (&it.admission, &it.signature));
        sponsors.chain([(&self.admission, &self.signature)])
    }
}

impl Entry {
    /// Returns the unverified certificate of this entry's lane, if this is the entry that holds it.
    pub fn certificate(&self) -> Option<Certificate> {
        if self.seq != 1 {
            return None;
        }
        match self.body().ok()?.fact {
            Fact::Admitted(own) if own.admission.lane == self.lane => Some(*own),
            _ => None,
        }
    }
}

/// The keys that verify a store's journals, whether or not their lanes are still members. A lane's key never changes.
#[derive(Clone, Debug)]
pub struct LaneKeys {
    pub store: StoreId,
    pub peers: BTreeMap<LaneId, String>,
}

impl LaneKeys {
    pub fn of_lanes(store: StoreId, lanes: &[LaneRecord]) -> LaneKeys {
        let peers = lanes.iter().map(|it| (it.lane, it.peer.clone())).collect();
        LaneKeys { store, peers }
    }

    /// Adds the keys that a certificate proves. Returns whether its lane's key is now known, and every admission
    /// by a known sponsor is genuine.
    pub fn learn(&mut self, certificate: &Certificate, verifier: &dyn LaneVerifier) -> bool {
        for (admission, signature) in certificate.chain() {
            let Some(sponsor) = self.peers.get(&admission.sponsor) else {
                continue;
            };
            if admission.store != self.store
                || !verifier.verify(sponsor, &admission.digest(), signature)
            {
                return false;
            }

            let known = self.peers.entry(admission.lane);
            if *known.or_insert_with(|| admission.peer.clone()) != admission.peer {
                return false;
            }
        }

        let own = &certificate.admission;
        self.peers.get(&own.lane) == Some(&own.peer)
    }

    /// Like [`authenticate_entries`], but first learns the keys of new lanes from their certificates. The entries of
    /// lanes that remain unknown are dropped, and do not count as rejected.
    pub fn authenticate(
        &mut self,
        mut entries: Vec<Entry>,
        verifier: &dyn LaneVerifier,
    ) -> AuthenticatedEntries {
        entries.retain(|entry| match entry.certificate() {
            Some(certificate) => self.learn(&certificate, verifier),
            None => self.peers.contains_key(&entry.lane),
        });

        authenticate_entries(entries, |entry| {
            entry.is_signed_by(self.store, &self.peers[&entry.lane], verifier)
        })
    }
}
