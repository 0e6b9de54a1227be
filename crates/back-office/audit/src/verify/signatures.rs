//! Verifies a lane's signature chain. Every event that requires a signature must be signed exactly once and
//! in order. The signed data must match the event in the journal.

use std::collections::VecDeque;

use devices::is_valid_signature;
use ledger::{Entry, Fact, text_to_sign};
use model::{Event, FiscalEvent, SignatureLink, SigningEvent};

/// Verifies one lane's signatures, starting from the first entry of its journal.
#[derive(Default)]
pub struct SignatureAudit {
    /// The public key of the signing device, or `None` while signing is off.
    key: Option<String>,
    last: Option<Box<SignatureLink>>,
    /// The events that are waiting to be signed.
    pending: VecDeque<(Entry, Event)>,
    checked: u64,
}

impl SignatureAudit {
    /// Processes the next entry and returns a description of any problem with its signature.
    pub fn verify_next(&mut self, entry: &Entry) -> Option<String> {
        // Unreadable entries are reported by the hash chain check.
        let Fact::Register { event, .. } = entry.body().ok()?.fact else {
            return None;
        };
        let mut problem = None;
        if let Event::Fiscal(FiscalEvent::Signing { event: signing, .. }) = &event {
            match signing {
                SigningEvent::Started { key, .. } => self.key = Some(key.clone()),
                SigningEvent::Ended => self.key = None,
                SigningEvent::Signed { link } => problem = self.check_signature(link),
            }
        }
        if self.key.is_some() && event.signing_input().is_some() {
            self.pending.push_back((entry.clone(), event));
        }
        problem
    }

    pub fn checked_count(&self) -> u64 {
        self.checked
    }

    /// Returns the number of events that are waiting to be signed.
    pub fn pending_count(&self) -> usize {
        self.pending.len()
    }

    fn check_signature(&mut self, link: &SignatureLink) -> Option<String> {
        self.checked += 1;
        let number = link.number;
        let problem = match self.pending.pop_front() {
            None => Some(format!(
                "signature {number} does not correspond to any event that required one"
            )),
            Some((entry, event)) => {
                let expected = text_to_sign(&entry, &event, self.last.as_deref());
                let key = self.key.as_deref().unwrap_or_default();
                if link.entry != entry.seq || expected.as_ref() != Some(&link.text) {
                    Some(format!(
                        "signature {number} does not match entry {} in the journal",
                        entry.seq
                    ))
                } else if !is_valid_signature(&link.signature, &link.text, key) {
                    Some(format!(
                        "signature {number} was not made with the key of the signing device"
                    ))
                } else {
                    None
                }
            }
        };
        self.last = Some(Box::new(link.clone()));
        problem
            .map(|problem| format!("{problem}. Receipts were changed, or signed by somebody else."))
    }
}
