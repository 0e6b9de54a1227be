//! A lane's chain of signatures: each thing that had to be signed was, once, in its order and as it stands in the
//! journal.

use std::collections::VecDeque;

use devices::is_signature;
use ledger::{Entry, Fact, text_to_sign};
use sale::{Event, Signed, Signing};

/// Follows the chain of one lane from the first entry of its journal.
#[derive(Default)]
pub struct SignatureAudit {
    /// The public key of the device that signs; none while nothing is signed.
    key: Option<String>,
    last: Option<Box<Signed>>,
    /// What waits for its signature.
    due: VecDeque<(Entry, Event)>,
    checked: u64,
}

impl SignatureAudit {
    /// Takes the next entry and tells what is wrong with its signature.
    pub fn follow(&mut self, entry: &Entry) -> Option<String> {
        // What cannot be read is told of with the chain of the journal.
        let Fact::Register { event, .. } = entry.body().ok()?.fact else {
            return None;
        };
        let mut wrong = None;
        if let Event::Signing { what, .. } = &event {
            match what {
                Signing::Begun { key, .. } => self.key = Some(key.clone()),
                Signing::Ended => self.key = None,
                Signing::Signed { link } => wrong = self.link(link),
            }
        }
        if self.key.is_some() && event.to_sign().is_some() {
            self.due.push_back((entry.clone(), event));
        }
        wrong
    }

    /// How many signatures were checked.
    pub fn checked(&self) -> u64 {
        self.checked
    }

    /// How much waits for a signature.
    pub fn due(&self) -> usize {
        self.due.len()
    }

    fn link(&mut self, link: &Signed) -> Option<String> {
        self.checked += 1;
        let number = link.number;
        let wrong = match self.due.pop_front() {
            None => Some(format!(
                "signature {number} is of nothing that was to be signed"
            )),
            Some((entry, event)) => {
                let expected = text_to_sign(&entry, &event, self.last.as_deref());
                let key = self.key.as_deref().unwrap_or_default();
                if link.entry != entry.seq || expected.as_ref() != Some(&link.text) {
                    Some(format!(
                        "signature {number} is not of entry {} as it stands in the journal",
                        entry.seq
                    ))
                } else if !is_signature(&link.signature, &link.text, key) {
                    Some(format!(
                        "signature {number} was not made with the key of the signing device"
                    ))
                } else {
                    None
                }
            }
        };
        self.last = Some(Box::new(link.clone()));
        wrong.map(|wrong| format!("{wrong}. Receipts were changed, or signed by somebody else."))
    }
}
