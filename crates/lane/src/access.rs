//! Who may change the store or look at its customers, and the trace that this leaves in the journal.

use std::collections::BTreeSet;
use std::time::Duration;

use api::Problem;
use catalog::{CustomerId, EmployeeId, Record, Reference, Role};
use ledger::{
    AuditAction, Credential, CredentialHolder, LaneId, LeftWhy, Outcome, Proposal, Seq, StoreView,
    TokenScope,
};
use sale::{Pin, Refusal};

use crate::register::authority::{Authority, NOBODY};
use crate::replies::unavailable;
use crate::{Code, Lane, MANAGER_LIMIT, ProposeFailure, audit_trail, vet};

/// Comes before a program's name where it is the author of a change.
const PROGRAM: &str = "program: ";
const CATCH_UP_POLL: Duration = Duration::from_millis(10);

/// What a caller presents to change the store.
#[derive(Clone, Default)]
pub enum Authorization {
    /// Enough only while the store has no manager.
    #[default]
    None,
    /// A manager's number, and their PIN or badge.
    Manager(EmployeeId, Pin),
    /// A program's token.
    Token(String),
}

impl Lane {
    /// Checks an authorization and returns the author of the changes made with it. A token's scopes are checked
    /// with each change.
    pub async fn authorize(&self, given: &Authorization) -> Result<String, Problem> {
        if !self.has_managers().await? {
            return Ok(NOBODY.to_owned());
        }
        let holder = match given {
            Authorization::Manager(number, pin) => {
                return Ok(self.prove(number, pin, Role::Manager).await?.id.0);
            }
            Authorization::Token(token) => {
                self.read(|tables| StoreView::new(tables).holder_of(token))
            }
            Authorization::None => Ok(None),
        };
        match holder.map_err(unavailable)? {
            Some(CredentialHolder::Program(name)) => Ok(format!("{PROGRAM}{name}")),
            _ => Err(self.refusal(Refusal::NotAllowed {
                needs: Role::Manager,
            })),
        }
    }

    /// A lane that has just joined or lost its state knows of no manager yet. So the answer is no only once it
    /// has applied its own latest entry, and with it everything before.
    async fn has_managers(&self) -> Result<bool, Problem> {
        let seq = self.shared.register.state.borrow().seq;
        let clock = &self.shared.core.clock;
        let deadline = clock.monotonic() + MANAGER_LIMIT;
        while clock.monotonic() < deadline {
            let known = self.read(|tables| {
                let own = StoreView::new(tables).lane(self.identity().lane)?;
                Ok((Authority::new(tables).has_managers()?, own))
            });
            let (has_managers, own) = known.map_err(unavailable)?;
            if has_managers || own.is_some_and(|own| own.head.next_seq > seq) {
                return Ok(has_managers);
            }
            self.shared.flush_signal.flush(seq);
            clock.sleep(CATCH_UP_POLL).await;
        }
        Err(unavailable(ProposeFailure::NoQuorum))
    }

    fn check_scopes(
        &self,
        author: &str,
        mut needed: impl Iterator<Item = TokenScope>,
    ) -> Result<(), String> {
        let Some(name) = author.strip_prefix(PROGRAM) else {
            return Ok(());
        };
        let all = self.read(|tables| StoreView::new(tables).credentials());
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

    /// Checks a proposal and journals what it changes; returns its author and last entry, or why it is refused.
    pub(crate) async fn clear(&self, proposal: &Proposal) -> Result<Option<(String, Seq)>, String> {
        if let Proposal::Reference {
            author, records, ..
        } = proposal
        {
            self.check_scopes(author, records.iter().map(scope_of))?;
            if let Some(reason) = records.iter().find_map(vet::card_data) {
                return Err(reason);
            }
        }
        let found = self.read(|tables| audit_trail::of_proposal(proposal, &StoreView::new(tables)));
        let found = found.map_err(|error| error.to_string())?;
        let Some((by, changes)) = found.filter(|(_, changes)| !changes.is_empty()) else {
            return Ok(None);
        };
        let seq = self
            .shared
            .register
            .audit(&by, AuditAction::Changed(changes))
            .await?;
        Ok(Some((by, seq)))
    }

    async fn journal_change(&self, by: &str, what: String, after: &str) -> Result<(), Problem> {
        let action = AuditAction::Changed(vec![audit_trail::change(what, None, Some(after))]);
        self.shared
            .register
            .audit(by, action)
            .await
            .map(drop)
            .map_err(unavailable)
    }

    async fn agree(&self, proposal: &Proposal) -> Result<(), Problem> {
        match self.propose(proposal).await.map_err(unavailable)? {
            Outcome::Refused { reason } => Err(unavailable(reason)),
            _ => Ok(()),
        }
    }

    /// Opens an invitation for an authorized author. The code is handed out only once that is journalled.
    pub async fn invite_as(&self, author: &str) -> Result<Code, Problem> {
        self.check_scopes(author, [TokenScope::Invite].into_iter())
            .map_err(unavailable)?;
        let code = self.invite().await.map_err(unavailable)?;
        self.journal_change(author, "invitation".to_owned(), "opened")
            .await?;
        Ok(code)
    }

    /// Takes a lane out of the store for good, for an authorized manager.
    pub async fn retire(&self, lane: LaneId, manager: &str) -> Result<Outcome, ProposeFailure> {
        let command = Proposal::Retire {
            lane,
            why: LeftWhy::Retired,
            by: manager.to_owned(),
            now_ms: self.shared.core.clock.wall_ms(),
        };
        let outcome = self.propose(&command).await?;
        // The store's record of the lane names the manager, too.
        if !matches!(outcome, Outcome::Refused { .. })
            && let Err(problem) = self
                .journal_change(manager, format!("lane {lane}"), "retired")
                .await
        {
            tracing::warn!(?problem, "the retirement was not journalled");
        }
        Ok(outcome)
    }

    /// Records an authorized manager's decision on an exception.
    pub async fn settle(
        &self,
        manager: String,
        number: u64,
        decision: &str,
        takes_published: bool,
    ) -> Result<(), Problem> {
        const DECISION_CHARS_MAX: usize = 500;
        if catalog::holds_card_data(decision) {
            return Err(self.refusal(Refusal::CardData));
        }
        let decision: String = decision.trim().chars().take(DECISION_CHARS_MAX).collect();
        if decision.is_empty() {
            return Err(self.refusal(Refusal::ReasonNeeded));
        }
        let at = self
            .consult(|_, context| context.now)
            .map_err(unavailable)?;
        let settlement = ledger::Settlement {
            by: manager,
            at,
            decision,
        };
        self.agree(&Proposal::Settle {
            number,
            settlement,
            takes_published,
        })
        .await
    }

    /// Issues a badge or a token for a manager who has proved who they are. Only its hash is kept.
    pub async fn issue(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
        scopes: BTreeSet<TokenScope>,
    ) -> Result<String, Problem> {
        if catalog::any_card_data(&holder) {
            return Err(self.refusal(Refusal::CardData));
        }
        let random = &self.shared.providers.random;
        let secret = match &holder {
            CredentialHolder::Program(_) => format!("{:032x}", u128::from_be_bytes(random.id())),
            CredentialHolder::Employee(id) => {
                let known = self.read(|tables| Ok(StoreView::new(tables).employee(id)));
                if known.map_err(unavailable)?.is_none_or(|known| known.left) {
                    let employee = id.to_string();
                    return Err(self.refusal(Refusal::UnknownEmployee { employee }));
                }
                Pin::badge(random.u64()).0
            }
        };
        let credential = Some(Credential::new(&secret, scopes));
        self.agree(&Proposal::Credential {
            author: manager.0,
            holder,
            credential,
        })
        .await?;
        Ok(secret)
    }

    /// Revokes a badge or a token; returns whether there was one.
    pub async fn revoke(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
    ) -> Result<bool, Problem> {
        let all = self.read(|tables| StoreView::new(tables).credentials());
        if !all.map_err(unavailable)?.contains_key(&holder) {
            return Ok(false);
        }
        self.agree(&Proposal::Credential {
            author: manager.0,
            holder,
            credential: None,
        })
        .await?;
        Ok(true)
    }

    /// Call before showing customers: refuses unless someone is signed in, and journals who saw whom.
    pub async fn viewing(&self, mut customers: Vec<CustomerId>) -> Result<(), Problem> {
        let by = self.needs(Role::Cashier)?.employee;
        // An unknown number may be a swiped card.
        customers.retain(|number| matches!(self.customer(number), Ok(Some(_))));
        if customers.is_empty() {
            return Ok(());
        }
        let action = AuditAction::ViewedCustomers(customers);
        self.shared
            .register
            .audit(&by.0, action)
            .await
            .map(drop)
            .map_err(unavailable)
    }
}

fn scope_of(record: &Record) -> TokenScope {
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
        Record::Settings(_) | Record::SomeSettings(_) => TokenScope::Settings,
    }
}
