//! Fiscal signing, which several countries require: a chain of signatures over receipts, voided sales and
//! training receipts.
//!
//! This module does not talk to the device. After an entry is journaled, the lane has it signed and then
//! journals the signature, so the signed data never changes and gets exactly one number. A device failure
//! does not stop sales: the receipt is marked as unsigned and is signed later, in order.

use model::{Event, FiscalEvent, LocalTime, Register, Signature, SignatureLink, SigningEvent};

/// Returns the events that record a response from the signing device. Duplicate and out-of-order responses
/// produce none.
pub fn signing_events(register: &Register, what: SigningEvent, at: LocalTime) -> Vec<Event> {
    let chain = &register.signatures;
    let is_new = match &what {
        SigningEvent::Started { key, .. } => chain.key.as_ref() != Some(key),
        SigningEvent::Ended => chain.key.is_some(),
        SigningEvent::Signed { link } => {
            link.number == chain.next() && link.entry > chain.signed_through && chain.pending > 0
        }
    };
    let event = is_new.then_some(Event::Fiscal(FiscalEvent::Signing { event: what, at }));
    event.into_iter().collect()
}

/// Updates the signature chain. Training registers are skipped, because they share the lane's chain.
pub(crate) fn evolve(register: &mut Register, event: &Event) {
    if register.is_training {
        return;
    }
    if let Event::Fiscal(FiscalEvent::Signing { event: what, .. }) = event {
        let chain = &mut register.signatures;
        match what {
            SigningEvent::Started { key, after, .. } => {
                chain.key = Some(key.clone());
                // Entries that an earlier device left unsigned come first.
                if chain.pending == 0 {
                    chain.signed_through = *after;
                }
            }
            SigningEvent::Ended => chain.key = None,
            SigningEvent::Signed { link } => {
                chain.pending = chain.pending.saturating_sub(1);
                chain.signed_through = link.entry;
                chain.last = Some(link.clone());
                attach_to_last_receipt(register, link);
            }
        }
    }
    let chain = &mut register.signatures;
    if chain.key.is_some() && event.signing_input().is_some() {
        chain.pending += 1;
    }
}

/// Attaches a signature to the last receipt, if that is the receipt it signs.
fn attach_to_last_receipt(register: &mut Register, link: &SignatureLink) {
    let in_training = register.training.as_mut();
    let in_training = in_training.and_then(|training| training.register.last_receipt.as_mut());
    let last = register.last_receipt.iter_mut().chain(in_training);
    for receipt in last.filter(|receipt| Some(&receipt.id) == link.receipt.as_ref()) {
        receipt.detail.signature = Some(Signature::Signed(Box::new(link.clone())));
    }
}
