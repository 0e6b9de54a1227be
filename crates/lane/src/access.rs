//! Authorizes callers to change the store or to access customer data, and records both actions in the
//! journal.

use std::collections::BTreeSet;
use std::time::Duration;

use api::LaneProblem;
use catalog::{CustomerId, EmployeeId, Record, Reference, Role};
use ledger::{
    AuditAction, Credential, CredentialHolder, DepartureReason, LaneId, Outcome, Proposal, Seq,
    StoreView, TokenScope,
};
use model::{Pin, Refusal};

use crate::register::authority::{Authority, NO_MANAGER_AUTHOR};
use crate::replies::unavailable;
use crate::{InvitationCode, Lane, MANAGER_TIMEOUT, ProposeFailure, audit_trail, validation};

/// The prefix that marks the author of a change as a program.
const PROGRAM_PREFIX: &str = "program: ";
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
                self.read_committed(|tables| StoreView::new(tables).credential_holder(token))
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
    /// latest journal entry.
    async fn has_managers(&self) -> Result<bool, LaneProblem> {
        let seq = self.shared.register.state.borrow().seq;
        let clock = &self.shared.core.clock;
        let deadline = clock.monotonic_time() + MANAGER_TIMEOUT;
        while clock.monotonic_time() < deadline {
            let known = self.read_committed(|tables| {
                let own = StoreView::new(tables).lane(self.identity().lane)?;
                Ok((Authority::new(tables).has_managers()?, own))
            });
            let (has_managers, own) = known.map_err(unavailable)?;
            if has_managers || own.is_some_and(|own| own.head.next_seq > seq) {
                return Ok(has_managers);
            }
            self.shared.flush_signal.flush(seq);
            clock.sleep(CATCH_UP_POLL_INTERVAL).await;
        }
        Err(unavailable(ProposeFailure::NoQuorum))
    }

    fn check_scopes(
        &self,
        author: &str,
        mut needed: impl Iterator<Item = TokenScope>,
    ) -> Result<(), String> {
        let Some(name) = author.strip_prefix(PROGRAM_PREFIX) else {
            return Ok(());
        };
        let all = self.read_committed(|tables| StoreView::new(tables).credentials());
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

    /// Validates a proposal and records its changes in the audit trail. Returns the author and the sequence
    /// number of the last audit entry. The error is the reason for refusing the proposal.
    pub(crate) async fn validate_and_audit(
        &self,
        proposal: &Proposal,
    ) -> Result<Option<(String, Seq)>, String> {
        if let Proposal::Reference {
            author, records, ..
        } = proposal
        {
            self.check_scopes(author, records.iter().map(required_scope))?;
            if let Some(reason) = records.iter().find_map(validation::card_data_error) {
                return Err(reason);
            }
        }
        let found = self.read_committed(|tables| {
            audit_trail::proposal_changes(proposal, &StoreView::new(tables))
        });
        let found = found.map_err(|error| error.to_string())?;
        let Some((by, changes)) = found.filter(|(_, changes)| !changes.is_empty()) else {
            return Ok(None);
        };
        let seq = self
            .shared
            .register
            .append_audit(&by, AuditAction::Changed(changes))
            .await?;
        Ok(Some((by, seq)))
    }

    async fn journal_change(&self, by: &str, what: String, after: &str) -> Result<(), LaneProblem> {
        let action =
            AuditAction::Changed(vec![audit_trail::audited_change(what, None, Some(after))]);
        self.shared
            .register
            .append_audit(by, action)
            .await
            .map(drop)
            .map_err(unavailable)
    }

    async fn propose_or_fail(&self, proposal: &Proposal) -> Result<(), LaneProblem> {
        match self.propose(proposal).await.map_err(unavailable)? {
            Outcome::Refused { reason } => Err(unavailable(reason)),
            _ => Ok(()),
        }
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

    /// Permanently removes a lane from the store on behalf of an authorized manager.
    pub async fn retire_lane(
        &self,
        lane: LaneId,
        manager: &str,
    ) -> Result<Outcome, ProposeFailure> {
        let command = Proposal::Retire {
            lane,
            reason: DepartureReason::Retired,
            by: manager.to_owned(),
            now_ms: self.shared.core.clock.wall_ms(),
        };
        let outcome = self.propose(&command).await?;
        // A failure to journal the retirement is only logged. The store's record of the lane also names the
        // manager, so the information is not lost.
        if !matches!(outcome, Outcome::Refused { .. })
            && let Err(problem) = self
                .journal_change(manager, format!("lane {lane}"), "retired")
                .await
        {
            tracing::warn!(?problem, "failed to journal the retirement");
        }
        Ok(outcome)
    }

    /// Records an authorized manager's decision on an exception.
    pub async fn settle_exception(
        &self,
        manager: String,
        number: u64,
        decision: &str,
        accept_published: bool,
    ) -> Result<(), LaneProblem> {
        const DECISION_CHARS_MAX: usize = 500;
        if catalog::contains_card_data(decision) {
            return Err(self.refusal_problem(Refusal::CardData));
        }
        let decision: String = decision.trim().chars().take(DECISION_CHARS_MAX).collect();
        if decision.is_empty() {
            return Err(self.refusal_problem(Refusal::ReasonNeeded));
        }
        let at = self
            .with_context(|_, context| context.now)
            .map_err(unavailable)?;
        let settlement = ledger::Settlement {
            by: manager,
            at,
            decision,
        };
        self.propose_or_fail(&Proposal::Settle {
            number,
            settlement,
            accept_published,
        })
        .await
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
            CredentialHolder::Program(_) => {
                format!("{:032x}", u128::from_be_bytes(random.next_id()))
            }
            CredentialHolder::Employee(id) => {
                let known = self.read_committed(|tables| Ok(StoreView::new(tables).employee(id)));
                if known.map_err(unavailable)?.is_none_or(|known| known.left) {
                    let employee = id.to_string();
                    return Err(self.refusal_problem(Refusal::UnknownEmployee { employee }));
                }
                Pin::new_badge(random.next_u64()).0
            }
        };
        let credential = Some(Credential::new(&secret, scopes));
        self.propose_or_fail(&Proposal::Credential {
            author: manager.0,
            holder,
            credential,
        })
        .await?;
        Ok(secret)
    }

    /// Revokes the holder's badge or token. Returns `false` if the holder had none.
    pub async fn revoke_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
    ) -> Result<bool, LaneProblem> {
        let all = self.read_committed(|tables| StoreView::new(tables).credentials());
        if !all.map_err(unavailable)?.contains_key(&holder) {
            return Ok(false);
        }
        self.propose_or_fail(&Proposal::Credential {
            author: manager.0,
            holder,
            credential: None,
        })
        .await?;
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
        | Record::Stock { .. }
        | Record::Row(_) => TokenScope::Catalog,
        Record::Customer(_) => TokenScope::Customers,
        Record::Employee(_) => TokenScope::Employees,
        Record::Promotions(_) => TokenScope::Promotions,
        Record::Settings(_) | Record::SettingsPatch(_) => TokenScope::Settings,
    }
}
