//! Back office sessions, and approval of sensitive changes at a register.
//!
//! A session is a credential in a change set, so every lane that holds the entry honors it without a quorum.
//! It carries no role: the employee's current record is checked on every request.

mod codes;
mod network;
mod peers;
mod register;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use admin::Permit;
use api::{ApprovalStop, BackOfficeStatus, BrowserRequest, LaneProblem};
use catalog::{EmployeeId, Record, Reference, Role};
use ledger::{BrowserSession, Credential, CredentialHolder, StoreView, TableError};
use model::{Pin, Refusal};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use super::forms::OfficeCaller;
use super::{AccessControl, NO_MANAGER_AUTHOR, any_manager};
use crate::guesses::GuessLimit;
use crate::shared::{Answer, Core};
use crate::store::audit_trail;
use codes::{CodeAnswer, Codes, Progress};

pub use network::PhoneAccessPlan;
pub(crate) use peers::answer_peer;

/// The lifetime of a session.
pub const OFFICE_SESSION_MS: u64 = 30 * 24 * 60 * 60 * 1000;
/// How often a request that waits for the back office process checks on it.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const KIOSK_IDLE_MAX: Duration = Duration::from_mins(5);

/// The state of back office access that is lost when the lane stops.
pub(crate) struct OfficeAccess {
    core: Core,
    state: Mutex<State>,
    guesses: tokio::sync::Mutex<GuessLimit>,
}

impl OfficeAccess {
    pub fn new(core: Core) -> Arc<OfficeAccess> {
        Arc::new(OfficeAccess {
            core,
            state: Mutex::default(),
            guesses: Default::default(),
        })
    }
}

#[derive(Default)]
struct State {
    codes: Codes,
    kiosk: Option<Kiosk>,
    local_url: Option<String>,
    phone_url: Option<String>,
}

/// The session of the browser on this register's screen.
#[derive(Clone)]
struct Kiosk {
    /// The employee who opened it. A new PIN ends the session.
    employee: catalog::Employee,
    /// The hash of the link, and then of the token that it was redeemed for. They differ because other users
    /// of the machine can read the link in the browser's command line.
    secret: blake3::Hash,
    is_redeemed: bool,
    used_at: Duration,
}

/// An employee who is signed in to the back office.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OfficeUser {
    pub id: EmployeeId,
    pub name: String,
    pub role: Role,
}

#[derive(Serialize, Deserialize)]
pub struct PairedDevice {
    pub session: BrowserSession,
    pub employee_name: String,
    /// Whether this is the device that asked.
    pub is_current: bool,
}

/// A request from the back office process. Those that need a session carry its token.
#[derive(Serialize, Deserialize)]
pub enum AccessCall {
    /// Reports where the process listens, and asks whether it should accept phones.
    Listening {
        local_url: String,
        phone_url: Option<String>,
    },
    ReplaceCertificates(String),
    /// Opens or polls the pairing of the browser that knows `secret`.
    Pair {
        secret: String,
        device: String,
        address: String,
    },
    RedeemLink(String),
    Authenticate {
        token: String,
    },
    /// Reports input in the browser on this register's screen.
    KioskActivity {
        token: String,
    },
    Devices {
        token: String,
    },
    Revoke {
        token: String,
        session: u32,
    },
    SignOut {
        token: String,
    },
}

#[derive(Serialize, Deserialize)]
pub enum AccessReply {
    Done,
    /// Phone access is on.
    Plan(PhoneAccessPlan),
    SignedIn {
        token: String,
        is_kiosk: bool,
    },
    Stopped(ApprovalStop),
    User(OfficeUser),
    /// The token or link is unknown, expired or revoked.
    Unknown,
    Devices(Vec<PairedDevice>, BackOfficeStatus),
}

fn sensitive_changes(records: &[Record], store: &StoreView<'_>) -> Result<Vec<String>, TableError> {
    let mut lines = Vec::new();
    for record in records {
        match record {
            Record::Employee(new) => {
                if let Some(old) = store.employee(&new.id).map(Record::Employee) {
                    // Each field gets its own sentence, so that one change cannot hide another.
                    for (field, _) in old.compare_fields(record).iter().filter(|it| it.1) {
                        let mut changed = old.clone();
                        changed.copy_field(record, field);
                        lines.push(admin::describe(
                            Some(&old),
                            &changed,
                            store.settings().locale(),
                        ));
                    }
                    continue;
                }

                let locale = store.settings().locale();
                let added = admin::describe(None, record, locale);
                lines.push(format!("{added} ({})", new.role.localize(locale)));
                continue;
            }
            Record::Settings(_) => {}
            _ => continue,
        }

        for change in audit_trail::record_changes(std::slice::from_ref(record), store)? {
            let what = change.what.trim_start_matches("setting ");
            let name = what.split(' ').next().unwrap_or_default();
            if Permit::for_setting(name) == Permit::Settings {
                continue;
            }

            let what = what.replace(['_', '-'], " ");
            let [before, after] =
                [change.before, change.after].map(|it| it.unwrap_or("–".to_owned()));
            lines.push(format!("{what}: {before} › {after}"));
        }
    }
    Ok(lines)
}

impl AccessControl {
    fn access_state(&self) -> MutexGuard<'_, State> {
        self.office.state.lock()
    }

    pub(crate) fn new_secret(&self) -> String {
        let random = self.store.core.random.next_id();
        format!("{:032x}", u128::from_be_bytes(random))
    }

    /// Returns the employee who has this session token, unless the session has ended or they have left.
    pub fn office_user(&self, token: &str) -> Answer<Option<OfficeUser>> {
        let employee = match self.kiosk_with(token) {
            Some(kiosk) => {
                let current = self.store.find_employee(&kiosk.employee.id)?;
                (current.pin_hash == kiosk.employee.pin_hash).then_some(current.id)
            }
            None => self.session_with(token)?.map(|session| session.employee),
        };
        employee.map_or(Ok(None), |id| self.active_user(&id))
    }

    pub(super) fn signed_in_user(&self, token: &str) -> Answer<OfficeUser> {
        let user = self.office_user(token)?;
        user.ok_or_else(|| self.store.refusal_problem(Refusal::NotSignedIn))
    }

    fn active_user(&self, id: &EmployeeId) -> Answer<Option<OfficeUser>> {
        let found = self.store.view_tentative(|store| {
            // As with the command line, whoever has the machine manages a store that has no manager yet.
            if id.0 == NO_MANAGER_AUTHOR && !any_manager(store)? {
                return Ok(Some((
                    self.store.identity().lane_name.clone(),
                    Role::Manager,
                )));
            }
            let employee = store.employee(id).filter(|one| !one.left);
            Ok(employee.map(|one| (one.name, one.role)))
        })?;
        let id = id.clone();
        Ok(found.map(|(name, role)| OfficeUser { id, name, role }))
    }

    fn live_session(&self, holder: CredentialHolder) -> Option<BrowserSession> {
        let now_ms = self.store.core.clock.wall_ms();
        match holder {
            CredentialHolder::Browser(session) if now_ms < session.expires_ms => Some(session),
            _ => None,
        }
    }

    fn session_with(&self, token: &str) -> Answer<Option<BrowserSession>> {
        let holder = self
            .store
            .view_tentative(|store| store.credential_holder(token))?;
        Ok(holder.and_then(|holder| self.live_session(holder)))
    }

    fn kiosk(&self) -> Option<Kiosk> {
        let now = self.store.core.clock.monotonic_time();
        let is_locked = self.store.register.state.borrow().register.locked;
        let kiosk = &mut self.access_state().kiosk;
        kiosk.take_if(|kiosk| is_locked || now >= kiosk.used_at + KIOSK_IDLE_MAX);
        kiosk.clone()
    }

    fn kiosk_with(&self, token: &str) -> Option<Kiosk> {
        let hash = blake3::hash(token.as_bytes());
        self.kiosk()
            .filter(|kiosk| kiosk.is_redeemed && kiosk.secret == hash)
    }

    async fn open_session(&self, employee: EmployeeId, device: String) -> Answer<String> {
        let session = CredentialHolder::Browser(BrowserSession {
            expires_ms: self.store.core.clock.wall_ms() + OFFICE_SESSION_MS,
            id: self.store.core.random.next_u64() as u32,
            employee: employee.clone(),
            device,
        });
        let token = self.new_secret();
        let credential = Credential::new(&token, BTreeSet::new());
        self.store
            .set_credential(employee, session, Some(credential))
            .await?;
        Ok(token)
    }

    /// Answers the back office process.
    pub async fn office_access(&self, call: AccessCall) -> Answer<AccessReply> {
        match call {
            AccessCall::Listening {
                local_url,
                phone_url,
            } => {
                self.access_state().local_url = Some(local_url);
                self.access_state().phone_url = phone_url;
                let plan = self.phone_access_plan().await?;
                return Ok(plan.map_or(AccessReply::Done, AccessReply::Plan));
            }
            AccessCall::ReplaceCertificates(text) => self.replace_certificates(&text).await?,
            AccessCall::Pair {
                secret,
                device,
                address,
            } => return self.pair(&secret, device, address).await,
            AccessCall::RedeemLink(link) => return self.redeem_link(link),
            AccessCall::Authenticate { token } => {
                let user = self.office_user(&token)?;
                return Ok(user.map_or(AccessReply::Unknown, AccessReply::User));
            }
            AccessCall::KioskActivity { token } => {
                if self.kiosk_with(&token).is_some()
                    && let Some(kiosk) = &mut self.access_state().kiosk
                {
                    kiosk.used_at = self.store.core.clock.monotonic_time();
                    self.idle_lock.record_activity();
                }
            }
            AccessCall::Devices { token } => {
                let devices = self.paired_devices(&token)?;
                return Ok(AccessReply::Devices(devices, self.office_status()?));
            }
            AccessCall::Revoke { token, session } => {
                self.end_session(&token, Some(session)).await?
            }
            AccessCall::SignOut { token } if self.kiosk_with(&token).is_some() => {
                self.close_office_kiosk()
            }
            AccessCall::SignOut { token } => self.end_session(&token, None).await?,
        }

        Ok(AccessReply::Done)
    }

    async fn pair(&self, secret: &str, device: String, address: String) -> Answer<AccessReply> {
        let request = BrowserRequest::Pairing {
            device: device.clone(),
            address,
        };
        Ok(match self.poll_code(secret.as_bytes(), request) {
            Ok((employee, _)) => AccessReply::SignedIn {
                token: self.open_session(employee, device).await?,
                is_kiosk: false,
            },
            Err(stop) => AccessReply::Stopped(stop),
        })
    }

    fn redeem_link(&self, mut token: String) -> Answer<AccessReply> {
        if let Some(kiosk) = &mut self.access_state().kiosk
            && kiosk.secret == blake3::hash(token.as_bytes())
        {
            token = self.new_secret();
            kiosk.secret = blake3::hash(token.as_bytes());
            kiosk.is_redeemed = true;
        }
        let is_kiosk = self.kiosk_with(&token).is_some();
        Ok(match self.office_user(&token)? {
            Some(_) => AccessReply::SignedIn { token, is_kiosk },
            None => AccessReply::Unknown,
        })
    }

    /// Lists a user's own sessions, or everyone's for a manager, newest first.
    fn paired_devices(&self, token: &str) -> Answer<Vec<PairedDevice>> {
        let user = self.signed_in_user(token)?;
        let current = self.session_with(token)?;
        let holders = self.store.credentials()?.into_keys().rev();
        let may_manage =
            Permit::of_role(user.role, &*self.store.settings()?).contains(&Permit::Manage);
        let mut devices = Vec::new();
        for session in holders.filter_map(|holder| self.live_session(holder)) {
            if (may_manage || session.employee == user.id)
                && let Some(owner) = self.active_user(&session.employee)?
            {
                devices.push(PairedDevice {
                    is_current: current.as_ref() == Some(&session),
                    employee_name: owner.name,
                    session,
                });
            }
        }
        Ok(devices)
    }

    /// Revokes the session with this id, or the token's own session.
    async fn end_session(&self, token: &str, id: Option<u32>) -> Answer<()> {
        let user = self.signed_in_user(token)?;
        for device in self.paired_devices(token)? {
            if id.map_or(device.is_current, |id| id == device.session.id) {
                let holder = CredentialHolder::Browser(device.session);
                self.store
                    .set_credential(user.id.clone(), holder, None)
                    .await?;
            }
        }
        Ok(())
    }

    /// Returns the employee who confirmed a request, and the PIN that they typed.
    fn poll_code(
        &self,
        secret: &[u8],
        request: BrowserRequest,
    ) -> Result<(EmployeeId, Option<Pin>), ApprovalStop> {
        let summary = match &request {
            BrowserRequest::Pairing { .. } => String::new(),
            BrowserRequest::Change { summary, .. } => summary.clone(),
        };
        let now = self.store.core.clock.monotonic_time();
        let key = blake3::hash(secret);
        let random = self.store.core.random.next_u64();
        match self.access_state().codes.poll(key, request, now, random) {
            Progress::Answered(CodeAnswer::Confirmed { by, pin }) => Ok((by, pin)),
            Progress::Answered(CodeAnswer::Declined) => Err(ApprovalStop::Declined),
            Progress::Waiting(code) => Err(ApprovalStop::Waiting { code, summary }),
            Progress::Expired => Err(ApprovalStop::Expired),
            Progress::TooMany => Err(ApprovalStop::TooMany),
        }
    }

    /// Succeeds after a manager at a register has read `summary` and approved it, and returns the new PIN if the
    /// form asks for one. The approval holds only for the same session, form and `content`. A manager on the
    /// register's own screen needs no approval.
    pub(crate) fn require_office_approval(
        &self,
        caller: &OfficeCaller,
        summary: &str,
        content: &impl Serialize,
    ) -> Answer<Option<Pin>> {
        if self.kiosk_with(&caller.token).is_some() {
            self.store.check_permit(&caller.actor, Permit::Manage)?;
            if caller.asks_pin {
                return Err(LaneProblem::Unapproved {
                    stop: ApprovalStop::NeedsWindow,
                });
            }
            return Ok(None);
        }

        let request = BrowserRequest::Change {
            author: caller.employee.name.clone(),
            summary: summary.to_owned(),
            needs_pin: caller.asks_pin,
        };
        let key = (&caller.token, &caller.form, caller.asks_pin, content);
        let key = serde_json::to_vec(&key).map_err(LaneProblem::internal)?;
        let (_, pin) = self
            .poll_code(&key, request)
            .map_err(|stop| LaneProblem::Unapproved { stop })?;
        Ok(if caller.asks_pin { pin } else { None })
    }

    /// Requires approval if the records change an employee or what a role may do. The register shows the same
    /// differences as the audit trail.
    pub(crate) fn require_approval_if_sensitive(
        &self,
        caller: &OfficeCaller,
        records: &[Record],
    ) -> Answer<()> {
        let lines = self
            .store
            .view_tentative(|store| sensitive_changes(records, store))?;
        if !lines.is_empty() {
            self.require_office_approval(caller, &lines.join("\n"), &records)?;
        }
        Ok(())
    }
}
