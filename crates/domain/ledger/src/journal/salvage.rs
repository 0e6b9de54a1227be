//! The proof that a salvaged entry was written by the lane that it names.
//!
//! The lane that salvages an entry signs only the wrapper, so the wrapper carries the rest of the original's span.
//! Each wrapper can thus be checked on its own and in any order. An entry that changes no total needs no proof.

use model::{CartEvent, Event, SaleEvent};
use serde::{Deserialize, Serialize};

use crate::{
    Certificate, Entry, EntryBody, EntryError, Fact, LaneKeys, LaneVerifier, authenticate_entries,
};

/// The maximum number of times that an entry can be salvaged from a journal that itself forks.
const NESTING_MAX: usize = 8;
pub(crate) const UNPROVEN: &str = "it salvages an entry that its lane did not sign";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SalvageProof {
    /// The entries after the salvaged one, up to the first signature.
    pub following: Vec<Entry>,
    /// The certificate of their lane, which a new epoch may not know yet.
    pub certificate: Option<Box<Certificate>>,
}

/// A salvaged entry, as its lane wrote it.
pub(crate) struct Original {
    pub entry: Entry,
    pub body: EntryBody,
    pub proof: SalvageProof,
}

fn counts_when_salvaged(fact: &Fact) -> bool {
    let Fact::Register { event, .. } = fact else {
        return false;
    };
    matches!(
        event,
        Event::Sale(SaleEvent::Completed { .. })
            | Event::Cart(CartEvent::ReservationsHeld { .. })
            | Event::Card(_)
    )
}

impl Fact {
    /// Returns the fact that salvages the first entry of `branch`, which must not be empty. That entry counts only if
    /// `branch` reaches a signature.
    pub fn salvage(branch: &[Entry], certificate: Option<&Certificate>) -> Fact {
        let entry = branch[0].clone();
        let mut proof = SalvageProof::default();

        if entry
            .body()
            .is_ok_and(|body| counts_when_salvaged(&body.fact))
            && let Some(signed) = branch.iter().position(|it| it.signature.is_some())
        {
            proof.following = branch[1..=signed].to_vec();
            proof.certificate = certificate.cloned().map(Box::new);
        }
        Fact::Salvaged { entry, proof }
    }

    /// Unwraps a salvaged entry without checking its proof. Returns `None` if it is invalid.
    pub(crate) fn unwrap_salvaged(&self) -> Option<Original> {
        let Fact::Salvaged { entry, proof } = self else {
            return None;
        };

        let mut wrapped = (entry.clone(), proof.clone());
        for _ in 0..NESTING_MAX {
            let body = wrapped.0.body().ok()?;
            if let Fact::Salvaged { entry, proof } = body.fact {
                wrapped = (entry, proof);
            } else {
                let (entry, proof) = wrapped;
                return Some(Original { entry, body, proof });
            }
        }
        None
    }

    /// Like [`Fact::unwrap_salvaged`], for an entry that counts and therefore needs a proof.
    pub(crate) fn salvaged_original(&self) -> Option<Original> {
        self.unwrap_salvaged().filter(Original::counts)
    }
}

impl Original {
    /// Whether the entry is part of a sale. Any other is only reported.
    pub fn counts(&self) -> bool {
        counts_when_salvaged(&self.body.fact)
    }

    pub fn is_authentic(&self, mut keys: LaneKeys, verifier: &dyn LaneVerifier) -> bool {
        let lane = self.body.lane;
        if !keys.peers.contains_key(&lane)
            && let Some(certificate) = &self.proof.certificate
            && !keys.learn(certificate, verifier)
        {
            return false;
        }
        let Some(peer) = keys.peers.get(&lane) else {
            return false;
        };

        let mut span = vec![self.entry.clone()];
        span.extend_from_slice(&self.proof.following);
        let checked = authenticate_entries(span, |entry| {
            entry.lane == lane && entry.is_signed_by(keys.store, peer, verifier)
        });
        checked.rejected.is_empty()
    }
}

impl Entry {
    /// Like [`Entry::body`], but also fails if this entry salvages a forgery. Use it wherever salvaged sales are counted.
    pub fn verified_body(
        &self,
        keys: &LaneKeys,
        verifier: &dyn LaneVerifier,
    ) -> Result<EntryBody, EntryError> {
        let body = self.body()?;
        if let Some(original) = body.fact.salvaged_original()
            && !original.is_authentic(keys.clone(), verifier)
        {
            return Err(EntryError::Invalid {
                lane: self.lane,
                seq: self.seq,
                reason: UNPROVEN.to_owned(),
            });
        }
        Ok(body)
    }
}
