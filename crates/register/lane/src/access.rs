//! Identifies the caller of a request, and checks their permit.

pub mod forms;
pub mod sessions;

use std::sync::Arc;
use std::time::Duration;

use admin::{Actor, Permit};
use api::{Access, LaneProblem, Sender};
use catalog::{Employee, EmployeeId, Reference, Role};
use ledger::{CredentialHolder, StoreView};
use model::{Pin, Refusal};
use replica::{MANAGER_TIMEOUT, ProposeFailure};

use crate::register::PinCheck;
use crate::register::idle_lock::IdleLock;
use crate::register::inputs::Input;
use crate::shared::Answer;
use crate::store::Store;
use forms::{BrowserForm, OfficeCaller, forbidden};
use sessions::OfficeAccess;

/// The author that is recorded for changes made while the store has no manager.
pub(crate) const NO_MANAGER_AUTHOR: &str = "no manager";
const CATCH_UP_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The credentials that a caller presents to change the store.
#[derive(Clone, Default)]
pub enum Authorization {
    /// No credentials. This is sufficient only while the store has no manager.
    #[default]
    None,
    /// A manager's number, and their PIN or badge.
    Manager(EmployeeId, Pin),
    /// A program's token.
    Token(String),
}

/// The front end that a request comes from, with its credentials.
pub enum Origin {
    /// The window, on behalf of whoever is signed in at this register.
    Window,
    /// The HTTP API, on behalf of that same employee.
    Api,
    /// The HTTP API, on behalf of a manager or a program whose credentials have been verified.
    Verified(Actor),
    /// The back office. Its requests may compute for a long time, so they need a thread of their own.
    Browser(BrowserForm),
}

/// The sender of a request, once their permit has been checked.
pub enum Caller {
    /// Whoever is signed in at this register. For a public request, that may be nobody.
    Register(Actor),
    Verified(Actor),
    Browser(OfficeCaller),
}

impl Caller {
    pub fn actor(&self) -> &Actor {
        match self {
            Caller::Register(actor) | Caller::Verified(actor) => actor,
            Caller::Browser(browser) => &browser.actor,
        }
    }

    /// Returns the name under which the caller's actions are journaled.
    pub fn name(&self) -> &str {
        &self.actor().name
    }

    /// Returns the session and the form of a request that only a browser can send.
    pub(crate) fn browser(&self) -> Answer<&OfficeCaller> {
        match self {
            Caller::Browser(browser) => Ok(browser),
            Caller::Register(_) | Caller::Verified(_) => Err(forbidden(Role::Manager)),
        }
    }
}

pub(crate) fn any_manager(store: &StoreView<'_>) -> Result<bool, ledger::TableError> {
    Ok(store
        .employees()?
        .iter()
        .any(catalog::Employee::is_active_manager))
}

/// Finds out who a caller is and what they may do.
pub struct AccessControl {
    pub(crate) store: Arc<Store>,
    pub(crate) idle_lock: Arc<IdleLock>,
    pub(crate) office: Arc<OfficeAccess>,
    pub(crate) pin_check: PinCheck,
    /// Held while a form of the back office is carried out, so that a double click counts once.
    pub(crate) form_turn: tokio::sync::Mutex<()>,
}

impl AccessControl {
    /// Identifies the sender of a request, and checks that they may make it.
    pub fn admit(&self, origin: Origin, access: Access) -> Answer<Caller> {
        let senders: &[Sender] = match origin {
            Origin::Window => &[Sender::Window],
            Origin::Api | Origin::Verified(_) => &[Sender::Api],
            Origin::Browser(_) => &[Sender::Page, Sender::Form, Sender::ApprovedForm],
        };
        if !senders.iter().any(|sender| access.allows(*sender)) {
            return Err(forbidden(Role::Manager));
        }

        let caller = match origin {
            Origin::Window | Origin::Api => Caller::Register(self.require_permit(access.permit)?),
            Origin::Verified(actor) => Caller::Verified(actor),
            Origin::Browser(form) => Caller::Browser(self.office_caller(form)?),
        };
        self.store.check_permit(caller.actor(), access.permit)?;
        Ok(caller)
    }

    /// Verifies a caller's credentials.
    pub async fn authorize(&self, authorization: &Authorization) -> Answer<Actor> {
        if !self.has_managers().await? {
            return Ok(Actor::unrestricted(NO_MANAGER_AUTHOR));
        }

        let needs = Role::Manager;
        let actor = match authorization {
            Authorization::Manager(number, pin) => {
                let manager = self.authenticate(number, pin, needs).await?;
                Some(Actor::employee(&manager, &*self.store.settings()?))
            }
            Authorization::Token(token) => self.program(token)?,
            Authorization::None => None,
        };
        actor.ok_or_else(|| self.store.refusal_problem(Refusal::NotAllowed { needs }))
    }

    /// Returns the program that has this token.
    pub fn program(&self, token: &str) -> Answer<Option<Actor>> {
        Ok(
            match self.store.view_tentative(|store| store.credential(token))? {
                Some((CredentialHolder::Program(name), token)) => {
                    Some(Actor::program(&name, &token.scopes))
                }
                _ => None,
            },
        )
    }

    /// Whether the store has a manager.
    ///
    /// A lane that has just joined or lost its state may not know about the managers yet. This method
    /// therefore returns `false` only after the lane has caught up, meaning that it has applied its own
    /// latest journal entry. Without a quorum it cannot catch up, so its first entry is enough: the store
    /// applied that one after everything that happened before the lane joined.
    async fn has_managers(&self) -> Answer<bool> {
        let seq = self.store.register.state.borrow().seq;
        let clock = &self.store.core.clock;
        let deadline = clock.monotonic_time() + MANAGER_TIMEOUT;
        while clock.monotonic_time() < deadline {
            let own = self
                .store
                .view_committed(|store| store.lane(self.store.identity().lane))?;
            let has_managers = self.store.view_tentative(any_manager)?;
            let needed = if self.store.core.has_quorum() { seq } else { 1 };
            if has_managers || own.is_some_and(|own| own.head.next_seq > needed) {
                return Ok(has_managers);
            }
            self.store.register.flush_signal.flush(seq);
            clock.sleep(CATCH_UP_POLL_INTERVAL).await;
        }
        Err(self.store.try_later(ProposeFailure::NoQuorum))
    }

    /// Authenticates an employee and checks that they have at least the given role. A wrong PIN is recorded
    /// and delays the next attempt.
    pub async fn authenticate(
        &self,
        employee: &EmployeeId,
        pin: &Pin,
        min_role: Role,
    ) -> Answer<Employee> {
        let proof = Input::Authenticate {
            employee: employee.clone(),
            pin: pin.clone(),
            min_role,
        };
        self.store.register.submit(proof).await?;
        let (holder, candidates) = self.store.view_tentative(|store| {
            Ok((
                store.badge_holder(&pin.0),
                store.employees_with_number(&employee.0),
            ))
        })?;

        // The register has checked the PIN, which is slow. It only remains to say whose it is.
        let is_shared = candidates.len() > 1;
        let has_pin = |one: &Employee| !is_shared || (self.pin_check)(one, pin);
        let found = holder
            .or_else(|| candidates.into_iter().find(has_pin))
            .filter(|one| one.role >= min_role);
        let language = self.store.view.borrow().language;
        found.ok_or_else(|| LaneProblem::from_refusal(Refusal::WrongPin, language))
    }

    /// Returns the employee at this register if they have a permit. [`Permit::Public`] never fails: if nobody can be
    /// identified, for any reason, the result is an actor without permits.
    pub fn require_permit(&self, permit: Permit) -> Answer<Actor> {
        let actor = match self.present_employee() {
            Err(_) if permit == Permit::Public => Actor::default(),
            present => present?,
        };

        self.store.check_permit(&actor, permit)?;
        Ok(actor)
    }

    /// Returns the manager during manager access, and otherwise the signed-in cashier. Fails if the register is
    /// locked, or if that person's PIN has been replaced since they entered it.
    fn present_employee(&self) -> Answer<Actor> {
        let state = self.store.register.state.borrow().clone();
        let register = &state.register;
        if register.locked {
            return self.store.refuse(Refusal::Locked);
        }

        let present = register.cashier.iter().chain(register.manager.as_deref());
        let actor = self.store.view_tentative(|store| {
            // An employee may have been deactivated or demoted since entering their PIN.
            let current = present.filter(|person| {
                let known = store.employee(&person.employee);
                known.is_none_or(|known| !known.left && known.role >= person.role)
            });
            let Some(person) = current.max_by_key(|person| person.role) else {
                return Ok(None);
            };

            let known = store.employee(&person.employee);
            if known.is_some_and(|known| self.idle_lock.has_new_pin(&known)) {
                return Ok(None);
            }

            Ok(Some(Actor {
                name: person.employee.0.clone(),
                permits: Permit::of_role(person.role, &store.settings()),
                region: None,
            }))
        })?;
        actor.ok_or_else(|| self.store.refusal_problem(Refusal::NotSignedIn))
    }
}
