//! The link to head office.
//!
//! A lane uses the greatest enrollment that it has seen in its committed state or in its identity file. It
//! copies each new one to that file, so that it can still upload its sales if it loses its state.

use std::sync::Arc;

use async_trait::async_trait;
use i18n::enroll;
use ledger::StoreEnrollment;
use parking_lot::Mutex;
use sync::{HqLink, HqLinkError};
use tokio::sync::watch;
use wire::{HqNews, HqStoreProfile};

/// Creates links to head office that sign with this lane's key.
#[async_trait]
pub trait HqConnector: Send + Sync + 'static {
    /// Returns a link to the head office at `address`, without contacting it.
    fn connect(&self, address: &str) -> Result<Arc<dyn HqLink>, HqLinkError>;

    /// Returns the URL in an enrollment code, or `None` if the text is not one.
    fn url_in(&self, _code: &str) -> Option<String> {
        None
    }

    /// Redeems an enrollment code or confirms a new address, and returns the address to replicate. It is safe
    /// to repeat this after an error.
    async fn enroll(&self, attempt: EnrollAttempt<'_>) -> Result<String, EnrollError>;
}

pub struct EnrollAttempt<'a> {
    /// An enrollment code, or the new URL of the head office that the store is enrolled with.
    pub code: &'a str,
    /// The address that the store uses now.
    pub current: Option<&'a str>,
    pub profile: HqStoreProfile,
    /// Whether some lanes run on other machines, and therefore could not reach a loopback address.
    pub has_remote_lanes: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum EnrollError {
    #[error("{0}")]
    Invalid(String),
    #[error("head office's address is on loopback, so lanes on other machines cannot reach it")]
    Loopback,
    #[error(transparent)]
    Link(#[from] HqLinkError),
}

impl EnrollError {
    pub fn localize(&self, locale: catalog::Locale) -> String {
        match self {
            EnrollError::Invalid(reason) => enroll::Invalid { reason }.localize(locale),
            EnrollError::Loopback => enroll::LOOPBACK.localize(locale).to_owned(),
            EnrollError::Link(HqLinkError::Unreachable(reason)) => {
                enroll::Unreachable { reason }.localize(locale)
            }
            EnrollError::Link(HqLinkError::Refused(reason)) => {
                enroll::Refused { reason }.localize(locale)
            }
        }
    }
}

/// An enrollment, and the link to its address.
#[derive(Clone)]
pub struct HqTarget {
    pub enrollment: StoreEnrollment,
    pub link: Arc<dyn HqLink>,
}

/// Holds the link to head office, which appears when the store enrolls and changes with its address.
#[derive(Default)]
pub struct HqSlot {
    pub(crate) target: Mutex<Option<HqTarget>>,
    pub(crate) news: Mutex<Option<watch::Receiver<Option<HqNews>>>>,
}

impl HqSlot {
    /// See [`sync::UploaderHandle::news`].
    pub(crate) fn news(&self) -> Option<HqNews> {
        *self.news.lock().as_ref()?.borrow()
    }

    pub fn target(&self) -> Option<HqTarget> {
        self.target.lock().clone()
    }

    /// Returns `None` if the store is not enrolled.
    pub fn link(&self) -> Option<Arc<dyn HqLink>> {
        self.target
            .lock()
            .as_ref()
            .map(|target| target.link.clone())
    }

    pub fn enrollment(&self) -> Option<StoreEnrollment> {
        self.target().map(|target| target.enrollment)
    }
}
