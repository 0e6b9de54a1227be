//! Fiscal signing, which several countries require. Receipts, voided sales and training receipts are signed,
//! and the signatures form a chain.
//!
//! This module does not talk to the signing device. The lane first journals an entry, then has it signed, and
//! then journals the signature. As a result, signed data never changes and gets exactly one signature number.
//! A device failure does not stop sales: the receipt is marked as unsigned and is signed later, in order.

use model::{Event, FiscalEvent, LocalTime, Register, Signature, SignatureLink, SigningEvent};

/// Returns the events that record a response from the signing device. Duplicate and out-of-order responses
/// produce none.
pub fn signing_events(register: &Register, response: SigningEvent, at: LocalTime) -> Vec<Event> {
    let chain = &register.signatures;
    let is_new = match &response {
        SigningEvent::Started { key, .. } => chain.key.as_ref() != Some(key),
        SigningEvent::Ended => chain.key.is_some(),
        SigningEvent::Signed { link } => {
            link.number == chain.next_link_number()
                && link.entry > chain.signed_through
                && chain.pending > 0
        }
    };
    let event = is_new.then_some(Event::Fiscal(FiscalEvent::Signing {
        event: response,
        at,
    }));
    event.into_iter().collect()
}

/// Updates the signature chain. Training registers are skipped, because they share the lane's chain.
pub(crate) fn evolve(register: &mut Register, event: &Event) {
    if register.is_training {
        return;
    }
    if let Event::Fiscal(FiscalEvent::Signing { event: signing, .. }) = event {
        let chain = &mut register.signatures;
        match signing {
            SigningEvent::Started { key, after, .. } => {
                chain.key = Some(key.clone());
                // If an earlier device left entries unsigned, keep the current position so that they are
                // signed first.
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
