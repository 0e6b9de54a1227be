//! Signed proposals: the form in which commands enter the replicated log.
//!
//! Every lane checks the signatures when it applies a command, so a leader cannot speak for another lane. A
//! leader can still drop, delay or repeat what a lane has signed, as the network can.

use std::collections::BTreeMap;

use model::{LaneId, StoreId};
use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, apply_rule, refused};
use crate::log::command::{decode, encode};
use crate::{
    CommandError, Decision, Entry, Epoch, ExceptionKind, LaneKeys, LaneSignature, LaneSigner,
    LaneVerifier, Outcome, Proposal, Result, Tables,
};

/// A command from the log, with the lane that claims to have proposed it.
#[derive(Debug)]
pub struct SignedProposal {
    pub proposer: LaneId,
    pub command: Proposal,
    /// The signature, and the hash of the encoded command.
    signature: Option<(LaneSignature, blake3::Hash)>,
}

#[derive(Serialize, Deserialize)]
struct Envelope {
    proposer: LaneId,
    #[serde(with = "serde_bytes")]
    command: Vec<u8>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    signature: Option<LaneSignature>,
}

fn proposal_digest(store: StoreId, proposer: LaneId, command: blake3::Hash) -> [u8; 32] {
    let fields = [&store.0[..], &proposer.0, command.as_bytes()].concat();
    blake3::derive_key("lanemesh proposal", &fields)
}

impl Proposal {
    /// Signs this command in the name of `proposer`, and returns the payload for the log.
    pub fn encode_signed(
        &self,
        store: StoreId,
        proposer: LaneId,
        signer: &dyn LaneSigner,
    ) -> Vec<u8> {
        let command = self.encode();
        let sign = || signer.sign(&proposal_digest(store, proposer, blake3::hash(&command)));
        let signature = (!self.has_only_entries()).then(sign);
        encode(&Envelope {
            proposer,
            command,
            signature,
        })
    }

    /// Whether the command consists of journal entries. They carry their own signatures, so anyone may offer
    /// them.
    fn has_only_entries(&self) -> bool {
        matches!(self, Proposal::Ingest { .. } | Proposal::Replay { .. })
    }

    /// Returns the lane in whose name the command acts. Only that lane may propose it.
    fn acting_lane(&self) -> Option<LaneId> {
        match self {
            Proposal::CreateStore { lane, .. }
            | Proposal::Claim { lane, .. }
            | Proposal::Invite { by: lane, .. } => Some(*lane),
            _ => None,
        }
    }

    /// Whether a lane may propose this command after it has left the store.
    fn outlives_membership(&self) -> bool {
        // The replay may reveal that the founder has left. It must still end, so that another lane can lead.
        matches!(self, Proposal::BeginEpoch(_) | Proposal::EndReplay)
    }
}

impl SignedProposal {
    /// Decodes the output of [`Proposal::encode_signed`], without checking any signature.
    pub fn decode(bytes: &[u8]) -> Result<SignedProposal, CommandError> {
        let envelope: Envelope = decode(bytes)?;
        let with_hash = |signature| (signature, blake3::hash(&envelope.command));
        Ok(SignedProposal {
            proposer: envelope.proposer,
            command: Proposal::decode(&envelope.command)?,
            signature: envelope.signature.map(with_hash),
        })
    }

    fn is_signed_by(&self, store: StoreId, peer: &str, verifier: &dyn LaneVerifier) -> bool {
        self.signature.is_some_and(|(signature, hash)| {
            let digest = proposal_digest(store, self.proposer, hash);
            verifier.verify(peer, &digest, &signature)
        })
    }
}

/// Like [`crate::apply()`], but refuses a command that its proposer did not sign or may not propose, and
/// ignores entries that their lane did not sign.
pub fn apply_signed(
    tables: &mut dyn Tables,
    index: u64,
    signed: SignedProposal,
    verifier: &dyn LaneVerifier,
) -> Result<Outcome> {
    apply_rule(tables, index, Some(verifier), |rules| {
        if let Some(reason) = rules.check_proposer(&signed, verifier)? {
            return refused(reason);
        }

        let mut command = signed.command;
        match &mut command {
            Proposal::Ingest { entries } | Proposal::Claim { entries, .. } => {
                rules.keep_authentic(entries, Vec::new(), verifier)?;
            }
            Proposal::Replay { entries, proof } => {
                rules.keep_authentic(entries, std::mem::take(proof), verifier)?;
            }
            _ => {}
        }

        let outcome = rules.apply(&command)?;
        if !matches!(outcome, Outcome::Refused { .. }) {
            rules.log_proposal(signed.proposer, &command)?;
            if let Proposal::Admit { lane, .. } = command {
                rules.record_sponsor(lane, signed.proposer)?;
            }
        }
        Ok(outcome)
    })
}

impl Rules<'_> {
    /// Returns the reason to refuse a command, if there is one.
    fn check_proposer(
        &self,
        signed: &SignedProposal,
        verifier: &dyn LaneVerifier,
    ) -> Result<Option<&'static str>> {
        let proposer = signed.proposer;
        let command = &signed.command;
        if command.has_only_entries() {
            return Ok(None);
        }

        let known = self.lane(proposer)?;
        let is_signed = match (command, self.store()?, &known) {
            (Proposal::CreateStore { store, peer, .. }, None, _) => {
                signed.is_signed_by(*store, peer, verifier)
            }
            (_, Some(store), Some(lane)) => signed.is_signed_by(store.store, &lane.peer, verifier),
            // A founder supplies the epoch's whole state, and that state may predate its own admission.
            (Proposal::BeginEpoch(_) | Proposal::EndReplay, _, None) => true,
            _ => false,
        };

        let has_left = known.is_some_and(|lane| !lane.is_member());
        let is_mid_epoch = Epoch::offset_of(self.index) != 1;
        Ok(if !is_signed {
            Some("The request is not signed by a lane of this store.")
        } else if command.acting_lane().is_some_and(|lane| lane != proposer) {
            Some("A lane cannot make a request in another lane's name.")
        } else if has_left && !command.outlives_membership() {
            Some("This lane has left the store.")
        } else if matches!(command, Proposal::BeginEpoch(_)) && is_mid_epoch {
            Some("This epoch has already begun.")
        } else {
            None
        })
    }

    /// Removes the entries that no valid signature covers, either among themselves or in `proof`.
    fn keep_authentic(
        &mut self,
        entries: &mut Vec<Entry>,
        proof: Vec<Entry>,
        verifier: &dyn LaneVerifier,
    ) -> Result<()> {
        let Some(store) = self.store()? else {
            return Ok(());
        };

        let view = self.view();
        let last_offered = BTreeMap::from_iter(entries.iter().map(Entry::id));
        let all = Vec::from_iter(std::mem::take(entries).into_iter().chain(proof));

        // Only a certificate needs the keys of other lanes.
        let mut lanes = Vec::new();
        if all.iter().any(|entry| entry.seq == 1) {
            lanes = view.lanes()?;
        } else {
            for lane in last_offered.keys() {
                lanes.extend(view.lane(*lane)?);
            }
        }

        let checked = LaneKeys::of_lanes(store.store, &lanes).authenticate(all, verifier);
        *entries = checked.authentic;
        entries.retain(|entry| last_offered.get(&entry.lane) >= Some(&entry.seq));

        let mut rejected = checked.rejected.values();
        rejected.try_for_each(|entry| self.report_forgery(entry))
    }

    /// Reports a forged entry, unless its lane already has an open exception for one.
    fn report_forgery(&mut self, entry: &Entry) -> Result<()> {
        let lane = entry.lane;
        let known = self.exceptions_about(ExceptionKind::Forged, lane)?;
        if known.iter().any(|record| record.settled.is_none()) {
            return Ok(());
        }

        let earlier = known.len();
        self.raise_forgery(lane, earlier)?;
        self.record_decision(Decision::Forged { lane, earlier })
    }
}
