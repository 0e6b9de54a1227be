//! Connects the journal to the lane's fiscal signing device.
//!
//! A sale is journaled before the device sees it, so each signature number always refers to the same content.
//! After a crash, the device is asked to sign the same text again. The signature is journaled after the entry
//! it signs.
//!
//! No sale waits for a signature. Entries that are not signed in time are signed later, in journal order.
//! Until then, their receipts say that the signature is pending.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use ledger::{Entry, Fact, Seq, text_to_sign};
use model::{Event, FiscalEvent, Receipt, Signature, SignatureLink, SigningEvent};
use providers::timeout;
use storage::StorageError;
use tokio::sync::watch;

use crate::Core;
use crate::register::{RegisterHandle, RegisterState};

/// The timeout for one signing request.
const SIGN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a receipt waits for its signature before it is printed unsigned.
const PRINT_WAIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay between attempts.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The number of journal entries read at once.
const PAGE_ENTRIES: usize = 100;
const PAGE_BYTES: usize = 1024 * 1024;

/// A request to the signing device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignRequest {
    /// The position in the lane's signature chain. If a response is lost, the same number is requested again
    /// with the same text.
    pub number: u64,
    pub text: String,
    /// The signed code from the previous signature, or an empty string if this is the first. `text` includes
    /// a hash of this code.
    pub previous: String,
}

/// A device that signs a lane's sales, as required by fiscal law.
pub trait Signer: Send + Sync {
    /// Returns the device's name as recorded in the journal.
    fn name(&self) -> &str;
    /// Returns the device's public key in base64.
    fn public_key(&self) -> String;
    /// Signs a text and returns the signature in base64, or a human-readable error.
    fn sign(&self, request: SignRequest) -> BoxFuture<'static, Result<String, String>>;
}

/// A view of the lane's signing state. Clones refer to the same state.
#[derive(Clone)]
pub struct Signatures {
    pub core: Core,
    pub register: watch::Receiver<Arc<RegisterState>>,
    /// The human-readable reason that signing is currently failing, if it is.
    pub fault: watch::Receiver<Option<String>>,
}

impl Signatures {
    /// Whether a receipt is still waiting for its signature.
    pub fn is_pending(receipt: &Receipt) -> bool {
        receipt.detail.signature == Some(Signature::Pending)
    }

    /// Waits until all current journal entries are signed, signing fails, or `PRINT_WAIT_TIMEOUT` elapses.
    pub async fn wait_until_signed(&self) {
        let end = self.core.journal.head(self.core.identity.lane).next_seq - 1;
        let mut register = self.register.clone();
        let mut fault = self.fault.clone();
        let signed = register.wait_for(|state| {
            let known = &state.register.signatures;
            known.pending == 0 || known.signed_through >= end
        });
        let failed = fault.wait_for(Option::is_some);
        let either = async {
            tokio::select! {
                _ = signed => {}
                _ = failed => {}
            }
        };
        timeout(self.core.clock.as_ref(), PRINT_WAIT_TIMEOUT, either).await;
    }

    /// Returns the receipt of the journal entry `seq` with its signature, or `None` if it has none yet. Only the
    /// journal has every signature, because the register forgets training receipts and reuses their numbers.
    pub fn signed_receipt(&self, seq: Seq, receipt: &Receipt) -> Option<Receipt> {
        if self.register.borrow().register.signatures.signed_through < seq {
            return None;
        }
        let lane = self.core.identity.lane;
        let mut from = seq + 1;
        loop {
            let page = self
                .core
                .journal
                .read(lane, from, PAGE_ENTRIES, PAGE_BYTES)
                .ok()?;
            from = page.last()?.seq + 1;
            for body in page.iter().flat_map(Entry::body) {
                if let Fact::Register { event, .. } = body.fact
                    && let Event::Fiscal(FiscalEvent::Signing { event, .. }) = event
                    && let SigningEvent::Signed { link } = event
                    && link.entry >= seq
                {
                    return (link.entry == seq).then(|| {
                        let mut signed = receipt.clone();
                        signed.detail.signature = Some(Signature::Signed(link));
                        signed
                    });
                }
            }
        }
    }
}

/// The task that sends journal entries to the signing device.
pub struct FiscalSigner {
    signer: Option<Arc<dyn Signer>>,
    core: Core,
    register: RegisterHandle,
    fault: watch::Sender<Option<String>>,
    /// The last journal entry that was scanned.
    scanned_through: Seq,
    /// Whether signing was enabled as of the entry `scanned_through`.
    is_enabled: bool,
}

impl FiscalSigner {
    pub fn new(
        core: Core,
        signer: Option<Arc<dyn Signer>>,
        register: RegisterHandle,
    ) -> (FiscalSigner, watch::Receiver<Option<String>>) {
        let (fault, seen) = watch::channel(None);
        let actor = FiscalSigner {
            core,
            signer,
            register,
            fault,
            scanned_through: 0,
            is_enabled: true,
        };
        (actor, seen)
    }

    pub async fn run(mut self) {
        let mut state = self.register.state.clone();
        let known = state.borrow().register.signatures.clone();
        if self.signer.is_some() || known.key.is_some() {
            self.record_device().await;
        }
        let Some(signer) = self.signer.clone() else {
            self.run_without_device(known.pending).await;
            return;
        };
        self.scanned_through = state.borrow_and_update().register.signatures.signed_through;
        loop {
            state.mark_unchanged();
            let signed = match self.next_unsigned() {
                Ok(None) => match state.changed().await {
                    Ok(()) => continue,
                    Err(_) => return,
                },
                Ok(Some((entry, event))) => self.sign(signer.as_ref(), &entry, &event).await,
                Err(error) => Err(error.to_string()),
            };
            let is_failed = signed.is_err();
            self.set_fault(signed.err());
            if is_failed {
                self.core.clock.sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Runs instead of the signing loop when there is no device. If an earlier device left receipts unsigned,
    /// this reports a fault until the lane closes.
    async fn run_without_device(&self, due: u64) {
        if due > 0 {
            self.set_fault(Some(format!(
                "{due} receipts wait for the signing device that this lane was started with before: start it \
                 with --fiscal again"
            )));
        }
        self.fault.closed().await;
    }

    /// Publishes the current signing fault, or clears it.
    fn set_fault(&self, fault: Option<String>) {
        self.fault.send_if_modified(|current| {
            let is_new = *current != fault;
            if is_new && let Some(why) = fault.as_ref() {
                tracing::warn!(why, "receipts are not signed");
            }
            *current = fault;
            is_new
        });
    }

    /// Journals which signing device is now in use. If there is none, journals that signing has ended.
    /// Retries until all of the store's lanes support signatures.
    async fn record_device(&self) {
        let event = match &self.signer {
            Some(signer) => SigningEvent::Started {
                signer: signer.name().to_owned(),
                key: signer.public_key(),
                after: 0,
            },
            None => SigningEvent::Ended,
        };
        while let Err(problem) = self.register.submit_signing_event(event.clone()).await {
            self.set_fault(Some(problem.message().to_owned()));
            self.core.clock.sleep(RETRY_DELAY).await;
        }
        self.set_fault(None);
    }

    /// Returns the next entry that needs a signature.
    fn next_unsigned(&mut self) -> Result<Option<(Entry, Event)>, StorageError> {
        loop {
            let from = self.scanned_through + 1;
            let page =
                self.core
                    .journal
                    .read(self.core.identity.lane, from, PAGE_ENTRIES, PAGE_BYTES)?;
            if page.is_empty() {
                return Ok(None);
            }
            for entry in page {
                // A quarantined entry is not signed.
                if let Ok(body) = entry.body()
                    && let Fact::Register { event, .. } = body.fact
                {
                    if let Event::Fiscal(FiscalEvent::Signing { event: signing, .. }) = &event {
                        self.is_enabled = !matches!(signing, SigningEvent::Ended);
                    }
                    if self.is_enabled && event.signing_input().is_some() {
                        return Ok(Some((entry, event)));
                    }
                }
                self.scanned_through = entry.seq;
            }
        }
    }

    async fn sign(
        &mut self,
        signer: &dyn Signer,
        entry: &Entry,
        event: &Event,
    ) -> Result<(), String> {
        let known = self.register.state.borrow().register.signatures.clone();
        let last = known.last.as_deref();
        let number = known.next_link_number();
        let text = text_to_sign(entry, event, last).unwrap_or_default();
        let request = SignRequest {
            number,
            text: text.clone(),
            previous: last.map_or(String::new(), SignatureLink::qr_code_text),
        };
        let signature = timeout(self.core.clock.as_ref(), SIGN_TIMEOUT, signer.sign(request)).await;
        let signature = signature.unwrap_or_else(|| Err("it does not answer".to_owned()))?;
        let to_sign = event.signing_input();
        let receipt = to_sign.and_then(|signed| signed.receipt);
        let link = Box::new(SignatureLink {
            number,
            entry: entry.seq,
            receipt: receipt.map(|receipt| receipt.id.clone()),
            text,
            signature,
        });
        // A signature that could not be made durable is requested again.
        let written = self
            .register
            .submit_signing_event(SigningEvent::Signed { link })
            .await;
        written.map_err(|problem| problem.message().to_owned())?;
        self.scanned_through = entry.seq;
        Ok(())
    }
}
