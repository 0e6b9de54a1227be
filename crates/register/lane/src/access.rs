//! Authorizes callers to change the store or to access customer data, and records both actions in the
//! journal.

use std::collections::BTreeSet;
use std::time::Duration;

use api::LaneProblem;
use catalog::{CustomerId, EmployeeId, Record, Reference, Role, TokenScope};
use ledger::{AuditAction, Credential, CredentialHolder, Edit, StoreView};
use model::{Pin, Refusal};

use crate::register::authority::{Authority, NO_MANAGER_AUTHOR};
use crate::replies::unavailable;
use crate::{InvitationCode, Lane, MANAGER_TIMEOUT, ProposeFailure, audit_trail, validation};

/// The prefix that marks the author of a change as a program.
pub(crate) const PROGRAM_PREFIX: &str = "program: ";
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

impl Lane {
    /// Verifies the credentials and returns the author to record for changes made with them. A token's scopes
    /// are checked separately for each change.
    pub async fn authorize(&self, authorization: &Authorization) -> Result<String, LaneProblem> {
        if !self.has_managers().await? {
            return Ok(NO_MANAGER_AUTHOR.to_owned());
        }
        let holder = match authorization {
            Authorization::Manager(number, pin) => {
                return Ok(self.authenticate(number, pin, Role::Manager).await?.id.0);
            }
            Authorization::Token(token) => {
                self.view_tentative(|store| store.credential_holder(token))
            }
            Authorization::None => Ok(None),
        };
        match holder.map_err(unavailable)? {
            Some(CredentialHolder::Program(name)) => Ok(format!("{PROGRAM_PREFIX}{name}")),
            _ => Err(self.refusal_problem(Refusal::NotAllowed {
                needs: Role::Manager,
            })),
        }
    }

    /// Whether the store has a manager.
    ///
    /// A lane that has just joined or lost its state may not know about the managers yet. This method
    /// therefore returns `false` only after the lane has caught up, meaning that it has applied its own
    /// latest journal entry. Without a quorum it cannot catch up, so its first entry is enough: the store
    /// applied that one after everything that happened before the lane joined.
    async fn has_managers(&self) -> Result<bool, LaneProblem> {
        let seq = self.shared.register.state.borrow().seq;
        let clock = &self.shared.core.clock;
        let deadline = clock.monotonic_time() + MANAGER_TIMEOUT;
        while clock.monotonic_time() < deadline {
            let own = self.view_committed(|store| store.lane(self.identity().lane))?;
            let has_managers =
                self.read_tentative(|tables| Authority::new(tables).has_managers())?;
            let needed = if self.raft_status().has_quorum {
                seq
            } else {
                1
            };
            if has_managers || own.is_some_and(|own| own.head.next_seq > needed) {
                return Ok(has_managers);
            }
            self.shared.flush_signal.flush(seq);
            clock.sleep(CATCH_UP_POLL_INTERVAL).await;
        }
        Err(unavailable(ProposeFailure::NoQuorum))
    }

    /// Refuses an action that no token's scope covers.
    pub(crate) fn refuse_program(&self, author: &str) -> Result<(), LaneProblem> {
        if author.starts_with(PROGRAM_PREFIX) {
            let needs = Role::Manager;
            return Err(self.refusal_problem(Refusal::NotAllowed { needs }));
        }
        Ok(())
    }

    fn check_scopes(
        &self,
        author: &str,
        mut needed: impl Iterator<Item = TokenScope>,
    ) -> Result<(), String> {
        let Some(name) = author.strip_prefix(PROGRAM_PREFIX) else {
            return Ok(());
        };
        let all = self.view_tentative(|store| store.credentials());
        let all = all.map_err(|error| error.to_string())?;
        let token = all.get(&CredentialHolder::Program(name.to_owned()));
        match needed.find(|scope| !token.is_some_and(|token| token.scopes.contains(scope))) {
            None => Ok(()),
            Some(scope) => Err(format!(
                "The token '{name}' lacks the scope {}. Ask a manager to issue one that has it.",
                serde_json::json!(scope)
            )),
        }
    }

    /// Checks that the author may make an edit and that it contains no card data. The error is the reason for
    /// refusing it.
    pub(crate) fn validate_edit(&self, edit: &Edit) -> Result<(), String> {
        self.check_scopes(&edit.author, edit.records.iter().map(required_scope))?;
        edit.records
            .iter()
            .find_map(validation::card_data_error)
            .map_or(Ok(()), Err)
    }

    pub(crate) async fn set_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
        credential: Option<Credential>,
    ) -> Result<(), LaneProblem> {
        let credentials = vec![(holder, credential)];
        let edit = Edit {
            credentials,
            ..Edit::new(manager.0, Vec::new())
        };
        self.edit(edit).await.map(drop).map_err(unavailable)
    }

    pub(crate) async fn journal_change(
        &self,
        by: &str,
        what: String,
        after: &str,
    ) -> Result<(), LaneProblem> {
        let action =
            AuditAction::Changed(vec![audit_trail::audited_change(what, None, Some(after))]);
        self.shared
            .register
            .append_audit(by, action)
            .await
            .map(drop)
            .map_err(unavailable)
    }

    /// Opens an invitation on behalf of an authorized author. The code is returned only after the invitation
    /// is journaled.
    pub async fn invite_as(&self, author: &str) -> Result<InvitationCode, LaneProblem> {
        self.check_scopes(author, [TokenScope::Invite].into_iter())
            .map_err(unavailable)?;
        let code = self.invite().await.map_err(unavailable)?;
        self.journal_change(author, "invitation".to_owned(), "opened")
            .await?;
        Ok(code)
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
        let needs_manager = self.read_committed(|tables| {
            let own = StoreView::new(tables).lane(self.identity().lane)?;
            let has_caught_up = own.is_some_and(|own| own.head.next_seq > 1);
            Ok(!has_caught_up || Authority::new(tables).has_managers()?)
        })?;
        let author = if !needs_manager {
            NO_MANAGER_AUTHOR.to_owned()
        } else if pin.0.is_empty() {
            let needs = Role::Manager;
            return Err(self.refusal_problem(Refusal::NotAllowed { needs }));
        } else {
            self.authenticate(manager, pin, Role::Manager).await?.id.0
        };
        self.continue_without_absent_lanes(&author).await
    }

    /// Issues a badge or token on behalf of an authenticated manager and returns its secret. Only the hash of
    /// the secret is stored.
    pub async fn issue_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
        scopes: BTreeSet<TokenScope>,
    ) -> Result<String, LaneProblem> {
        if catalog::value_contains_card_data(&holder) {
            return Err(self.refusal_problem(Refusal::CardData));
        }
        let random = &self.shared.providers.random;
        let secret = match &holder {
            CredentialHolder::Recovery => return self.issue_recovery_code(&manager.0).await,
            CredentialHolder::PhoneAccess | CredentialHolder::OfficeCertificates => {
                return Err(unavailable("This credential has no random secret."));
            }
            CredentialHolder::Program(_) | CredentialHolder::Browser(_) => {
                format!("{:032x}", u128::from_be_bytes(random.next_id()))
            }
            CredentialHolder::Employee(id) => {
                let known = self.view_tentative(|store| Ok(store.employee(id)))?;
                if known.is_none_or(|known| known.left) {
                    let employee = id.to_string();
                    return Err(self.refusal_problem(Refusal::UnknownEmployee { employee }));
                }
                Pin::new_badge(random.next_u64()).0
            }
        };
        let credential = Some(Credential::new(&secret, scopes));
        self.set_credential(manager, holder, credential).await?;
        Ok(secret)
    }

    /// Revokes the holder's badge or token. Returns `false` if the holder had none.
    pub async fn revoke_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
    ) -> Result<bool, LaneProblem> {
        let all = self.view_tentative(|store| store.credentials())?;
        if !all.contains_key(&holder) {
            return Ok(false);
        }
        self.set_credential(manager, holder, None).await?;
        Ok(true)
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
        self.shared
            .register
            .append_audit(&by.0, action)
            .await
            .map(drop)
            .map_err(unavailable)
    }
}

fn required_scope(record: &Record) -> TokenScope {
    match record {
        Record::Item(_)
        | Record::Department(_)
        | Record::Tax(_)
        | Record::Recall(_)
        | Record::Photo(_)
        | Record::Stock { .. }
        | Record::Row(_) => TokenScope::Catalog,
        Record::Customer(_) => TokenScope::Customers,
        Record::Employee(_) => TokenScope::Employees,
        Record::Promotions(_) => TokenScope::Promotions,
        Record::Settings(_) | Record::SettingsPatch(_) => TokenScope::Settings,
    }
}
