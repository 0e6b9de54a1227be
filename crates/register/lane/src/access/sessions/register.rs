//! Answers the employee who types a code, turns phone access on or opens the back office at a register.

use std::time::Duration;

use admin::{Actor, Permit};
use api::{BackOfficeReply, BackOfficeRequest, BrowserRequest, LaneProblem, request};
use model::{Pin, Refusal};

use super::codes::CodeAnswer;
use super::peers::{self, PeerCall, PeerReply};
use super::{Kiosk, OfficeUser};
use crate::access::{AccessControl, Caller};
use crate::shared::Answer;

/// How long a link waits for the back office process to start.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(60);
/// The device name of a session that a link signs in to.
const LINK_DEVICE: &str = "lanemesh office link";
const NOT_RUNNING: &str = "the back office is not running at this lane";

impl request::sessions::Handler for AccessControl {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn back_office(
        &self,
        caller: &Caller,
        request: BackOfficeRequest,
    ) -> Answer<BackOfficeReply> {
        let actor = caller.actor();
        let user = self.present_user(&actor.name)?;
        match request {
            BackOfficeRequest::Status => self.office_status().map(BackOfficeReply::Status),
            BackOfficeRequest::SetPhoneAccess { is_on } => {
                self.set_phone_access(user.id, is_on).await?;
                self.office_status().map(BackOfficeReply::Status)
            }
            BackOfficeRequest::LookUp { code } => self.enter_code(actor, &code, None).await,
            BackOfficeRequest::Confirm { code, new_pin: pin } => {
                let by = user.id;
                self.enter_code(actor, &code, Some(CodeAnswer::Confirmed { by, pin }))
                    .await
            }
            BackOfficeRequest::Decline { code } => {
                self.enter_code(actor, &code, Some(CodeAnswer::Declined))
                    .await
            }
            BackOfficeRequest::OpenHere | BackOfficeRequest::Attention => Err(
                LaneProblem::invalid("Only a register's own window can ask that."),
            ),
        }
    }

    async fn office_link(&self, caller: &Caller) -> Answer<Pin> {
        let user = self.present_user(caller.name())?;

        let started = async {
            loop {
                if let Some(url) = self.access_state().local_url.clone() {
                    return url;
                }
                self.store.core.clock.sleep(super::POLL_INTERVAL).await;
            }
        };
        let url = self.store.core.timeout(STARTUP_TIMEOUT, started).await;
        let url = url.ok_or_else(|| self.store.try_later(NOT_RUNNING))?;
        let token = self.open_session(user.id, LINK_DEVICE.to_owned()).await?;
        Ok(Pin(format!("{url}/sign-in?link={token}")))
    }

    async fn kiosk_link(&self, caller: &Caller) -> Answer<Pin> {
        let employee = self.store.find_employee(&caller.name().into())?;
        let link = self.new_secret();
        let mut state = self.access_state();
        let url = state
            .local_url
            .clone()
            .ok_or_else(|| self.store.try_later(NOT_RUNNING))?;
        state.kiosk = Some(Kiosk {
            employee,
            secret: blake3::hash(link.as_bytes()),
            is_redeemed: false,
            used_at: self.store.core.clock.monotonic_time(),
        });
        Ok(Pin(format!("{url}/sign-in?link={link}")))
    }
}

impl AccessControl {
    fn present_user(&self, author: &str) -> Answer<OfficeUser> {
        let user = self.active_user(&author.into())?;
        user.ok_or_else(|| self.store.refusal_problem(Refusal::NotSignedIn))
    }

    async fn enter_code(
        &self,
        actor: &Actor,
        code: &str,
        answer: Option<CodeAnswer>,
    ) -> Answer<BackOfficeReply> {
        let core = &self.store.core;
        let refused = |refusal| self.store.refusal_problem(refusal);

        // The lock is held during the lookup, so that parallel guesses are counted too.
        let guesses = self.office.guesses.lock().await;
        let now = core.clock.monotonic_time();
        guesses.check_allowed(now).map_err(refused)?;

        let code: String = code.chars().filter(char::is_ascii_digit).collect();
        let found = peers::ask_all(&self.office, &PeerCall::Code(code.clone(), None)).await;
        // If two lanes drew the same code, either one may belong to a stranger.
        let Ok([(peer, PeerReply::Request(request))]) = <[_; 1]>::try_from(found) else {
            guesses.record_miss(now);
            return Ok(BackOfficeReply::UnknownCode);
        };

        let Some(answer) = answer else {
            return Ok(BackOfficeReply::Found { request });
        };

        if let (CodeAnswer::Confirmed { pin, .. }, BrowserRequest::Change { needs_pin, .. }) =
            (&answer, &request)
        {
            self.store.check_permit(actor, Permit::Manage)?;
            if *needs_pin {
                let pin = pin.as_ref().ok_or(Refusal::BadPin);
                pin.and_then(|pin| pin.check_new()).map_err(refused)?;
            }
        }

        let reply = match answer {
            CodeAnswer::Confirmed { .. } => BackOfficeReply::Confirmed { request },
            CodeAnswer::Declined => BackOfficeReply::Declined,
        };
        let delivered = peers::ask(&self.office, &peer, PeerCall::Code(code, Some(answer))).await;
        Ok(delivered.map_or(BackOfficeReply::UnknownCode, |_| reply))
    }

    /// Returns false once the user has signed out or been idle, or the register has been locked.
    pub fn is_office_kiosk_open(&self) -> bool {
        self.kiosk().is_some()
    }

    pub fn close_office_kiosk(&self) {
        self.access_state().kiosk = None;
    }
}
