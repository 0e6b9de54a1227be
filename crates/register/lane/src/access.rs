//! Authorizes callers to change the store or to access customer data, and records both actions in the
//! journal.

use std::collections::BTreeSet;
use std::time::Duration;

use admin::Actor;
use api::{IssuedToken, LaneProblem, QueryReply};
use catalog::{CustomerId, EmployeeId, Role, TokenScope};
use ledger::{AuditAction, Credential, CredentialHolder, Edit, StoreView};
use model::{Pin, Refusal};

use crate::replies::unavailable;
use crate::{Lane, MANAGER_TIMEOUT, ProposeFailure, QueryError, QueryResult, audit_trail};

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

pub(crate) fn any_manager(store: &StoreView<'_>) -> Result<bool, ledger::TableError> {
    Ok(store
        .employees()?
        .iter()
        .any(catalog::Employee::is_active_manager))
}

impl Lane {
    /// Verifies a caller's credentials.
    pub async fn authorize(&self, authorization: &Authorization) -> Result<Actor, LaneProblem> {
        if !self.has_managers().await? {
            return Ok(Actor::unrestricted(NO_MANAGER_AUTHOR));
        }

        let needs = Role::Manager;
        let actor = match authorization {
            Authorization::Manager(number, pin) => {
                let manager = self.authenticate(number, pin, needs).await?;
                Some(Actor::employee(&manager, &*self.settings()?))
            }
            Authorization::Token(token) => self.program(token)?,
            Authorization::None => None,
        };
        actor.ok_or_else(|| self.refusal_problem(Refusal::NotAllowed { needs }))
    }

    /// Returns the program that has this token.
    pub fn program(&self, token: &str) -> Result<Option<Actor>, LaneProblem> {
        Ok(
            match self.view_tentative(|store| store.credential(token))? {
                Some((CredentialHolder::Program(name), token)) => {
                    Some(Actor::program(&name, &token.scopes))
                }
                _ => None,
            },
        )
    }

    pub(crate) fn tokens(&self) -> Result<Vec<IssuedToken>, LaneProblem> {
        let mut tokens = Vec::new();
        for (holder, credential) in self.credentials()? {
            if let CredentialHolder::Program(name) = holder {
                tokens.push(IssuedToken {
                    name,
                    scopes: Vec::from_iter(credential.scopes),
                    issued_by: credential.issuer.map(|issuer| issuer.employee),
                });
            }
        }
        Ok(tokens)
    }

    /// Whether the store has a manager.
    ///
    /// A lane that has just joined or lost its state may not know about the managers yet. This method
    /// therefore returns `false` only after the lane has caught up, meaning that it has applied its own
    /// latest journal entry. Without a quorum it cannot catch up, so its first entry is enough: the store
    /// applied that one after everything that happened before the lane joined.
    async fn has_managers(&self) -> Result<bool, LaneProblem> {
        let seq = self.register.state.borrow().seq;
        let clock = &self.core.clock;
        let deadline = clock.monotonic_time() + MANAGER_TIMEOUT;
        while clock.monotonic_time() < deadline {
            let own = self.view_committed(|store| store.lane(self.identity().lane))?;
            let has_managers = self.view_tentative(any_manager)?;
            let needed = if self.core.has_quorum() { seq } else { 1 };
            if has_managers || own.is_some_and(|own| own.head.next_seq > needed) {
                return Ok(has_managers);
            }
            self.register.flush_signal.flush(seq);
            clock.sleep(CATCH_UP_POLL_INTERVAL).await;
        }
        Err(unavailable(ProposeFailure::NoQuorum))
    }

    pub(crate) async fn set_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
        credential: Option<Credential>,
    ) -> Result<(), LaneProblem> {
        let edit = Edit {
            credentials: vec![(holder, credential)],
            ..Edit::new(manager.0, Vec::new())
        };
        self.edit(edit).await.map(drop).map_err(unavailable)
    }

    /// Appends an entry to the audit trail.
    pub(crate) async fn audit(&self, by: &str, action: AuditAction) -> Result<(), LaneProblem> {
        let written = self.register.append_audit(by, action).await;
        written.map(drop).map_err(unavailable)
    }

    pub(crate) async fn journal_change(
        &self,
        by: &str,
        what: &str,
        after: &str,
    ) -> Result<(), LaneProblem> {
        let action = AuditAction::Changed(vec![audit_trail::audited_change(
            what.to_owned(),
            None,
            Some(after),
        )]);
        self.audit(by, action).await
    }

    /// Authenticates a manager and calls [`Lane::continue_without_absent_lanes`]. The credentials are ignored
    /// if the store has no manager.
    pub async fn continue_as(
        &self,
        manager: &EmployeeId,
        pin: &Pin,
    ) -> Result<Vec<u32>, LaneProblem> {
        // Without a quorum, this lane cannot catch up as `authorize` requires. If it has applied one of its
        // own entries, it at least knows every manager that the store had when it joined.
        let needs_manager = self.view_committed(|store| {
            let own = store.lane(self.identity().lane)?;
            let has_caught_up = own.is_some_and(|own| own.head.next_seq > 1);
            Ok(!has_caught_up || any_manager(store)?)
        })?;
        let author = if !needs_manager {
            NO_MANAGER_AUTHOR.to_owned()
        } else if pin.0.is_empty() {
            let needs = Role::Manager;
            return self.refuse(Refusal::NotAllowed { needs });
        } else {
            self.authenticate(manager, pin, Role::Manager).await?.id.0
        };
        self.continue_without_absent_lanes(&author).await
    }

    /// Returns the name of a current employee, and a badge for them that is not valid yet.
    pub(crate) fn new_badge(&self, id: &EmployeeId) -> Result<(String, Pin), LaneProblem> {
        let holder = self.find_employee(id)?;
        if holder.left {
            let employee = id.to_string();
            return self.refuse(Refusal::UnknownEmployee { employee });
        }
        Ok((
            holder.name,
            Pin::new_badge(self.providers.random.next_u64()),
        ))
    }

    /// Makes a badge or a token valid. Only the hash of its secret is stored.
    pub(crate) async fn issue_credential(
        &self,
        author: &str,
        holder: CredentialHolder,
        secret: Pin,
        scopes: BTreeSet<TokenScope>,
    ) -> QueryResult {
        if catalog::value_contains_card_data(&holder) {
            return self.refuse(Refusal::CardData);
        }
        // A credential must have an issuer, whose dismissal can end it.
        let issuer = self.find_employee(&author.into())?.id;

        let credential = Credential::new(&secret.0, scopes);
        self.set_credential(issuer, holder, Some(credential))
            .await?;
        Ok(QueryReply::Issued(secret))
    }

    pub(crate) async fn revoke_credential(
        &self,
        author: &str,
        holder: CredentialHolder,
    ) -> QueryResult {
        if !self.credentials()?.contains_key(&holder) {
            return Err(QueryError::NotFound(unavailable(
                "There is no such badge or token. Check the number or name.",
            )));
        }

        self.set_credential(author.into(), holder, None).await?;
        Ok(QueryReply::Acknowledged)
    }

    /// Journals that the signed-in employee viewed `customers`. Fails if nobody is signed in. Call this
    /// before displaying customer data.
    pub(crate) async fn audit_customer_access(
        &self,
        mut customers: Vec<CustomerId>,
    ) -> Result<(), LaneProblem> {
        let by = self.require_role(Role::Cashier)?.employee;
        // Do not journal unknown customer numbers, because they may come from a swiped payment card.
        customers.retain(|number| matches!(self.read_customer_profile(number), Ok(Some(_))));
        if customers.is_empty() {
            return Ok(());
        }
        let action = AuditAction::ViewedCustomers(customers);
        self.audit(&by.0, action).await
    }
}
