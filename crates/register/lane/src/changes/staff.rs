//! Lists employees, issues and revokes badges and tokens, and replaces a manager's forgotten PIN with the store's
//! recovery key.
//!
//! A recovery is a change set, so it needs no quorum. Employees are never deleted, so their past actions
//! stay attributed to them.

use std::collections::BTreeSet;

use api::{EmployeeSummary, IssuedToken, LaneProblem, RecoveryKeyText, request};
use catalog::{Employee, EmployeeId, Record, TokenScope};
use ledger::{Credential, CredentialHolder};
use model::{Pin, Refusal};

use super::Changes;
use crate::access::Caller;
use crate::register::inputs::Input;
use crate::shared::Answer;

impl request::staff::Handler for Changes {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn employees(&self, caller: &Caller) -> Answer<Vec<EmployeeSummary>> {
        let is_manager = caller.actor().may(admin::Permit::Staff);
        let mut all = self.store.employees()?;
        all.retain(|one| is_manager || !one.left);
        all.sort_by_key(|one| (one.left, one.name.to_lowercase()));
        let all = all.into_iter().map(EmployeeSummary::from);
        Ok(all.collect())
    }

    async fn recover_pin(
        &self,
        _: &Caller,
        key: RecoveryKeyText,
        employee: EmployeeId,
        pin: Pin,
    ) -> Answer<()> {
        let pin_hash = self.hash_new_pin(&pin)?;
        let employee = self.store.employee_id(&employee)?;
        let records = self.backups.service.records();

        // Journal the use of the key first, so that a crash cannot hide it.
        let attempt = Input::RecoverPin {
            employee: employee.clone(),
            is_code_correct: records.resets_pins(&key.0, &self.store.employees()?),
        };
        self.store.register.submit(attempt).await?;

        let changed = Employee {
            pin_hash,
            ..self.store.find_employee(&employee)?
        };
        self.save_records(&employee.0, vec![Record::Employee(changed)])
            .await
    }

    async fn print_recovery_key(&self, caller: &Caller) -> Answer<()> {
        let key = self.backups.reveal_recovery_key(caller.name()).await?;
        let view = self.store.current_view();
        let document = devices::recovery_key_document(&key.0, &view.store_name, view.language);
        self.receipts.print_secret(document).await
    }

    async fn access_changes(
        &self,
        caller: &Caller,
        read: Vec<u64>,
    ) -> Answer<Vec<api::AccessNotice>> {
        self.review_access_changes(caller.name().into(), read).await
    }

    async fn issue_badge(&self, caller: &Caller, employee: EmployeeId) -> Answer<Pin> {
        let employee = self.store.employee_id(&employee)?;
        let (_, badge) = self.new_badge(&employee)?;
        let holder = CredentialHolder::Employee(employee);
        self.issue_credential(caller.name(), holder, badge, [].into())
            .await
    }

    async fn revoke_badge(&self, caller: &Caller, employee: EmployeeId) -> Answer<()> {
        let employee = self.store.employee_id(&employee)?;
        self.revoke_credential(caller.name(), CredentialHolder::Employee(employee))
            .await
    }

    async fn issue_token(
        &self,
        caller: &Caller,
        name: String,
        scopes: BTreeSet<TokenScope>,
    ) -> Answer<Pin> {
        let holder = CredentialHolder::Program(name);
        let token = Pin(self.access.new_secret());
        self.issue_credential(caller.name(), holder, token, scopes)
            .await
    }

    async fn revoke_token(&self, caller: &Caller, name: String) -> Answer<()> {
        self.revoke_credential(caller.name(), CredentialHolder::Program(name))
            .await
    }

    async fn tokens(&self, _: &Caller) -> Answer<Vec<IssuedToken>> {
        let mut tokens = Vec::new();
        for (holder, credential) in self.store.credentials()? {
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
}

impl Changes {
    pub(crate) fn hash_new_pin(&self, pin: &Pin) -> Answer<String> {
        pin.check_new()
            .map_err(|why| self.store.refusal_problem(why))?;
        Ok((self.pin_hasher)(pin, self.store.core.random.as_ref()))
    }

    /// Returns the name of a current employee, and a badge for them that is not valid yet.
    pub(crate) fn new_badge(&self, id: &EmployeeId) -> Answer<(String, Pin)> {
        let holder = self.store.find_employee(id)?;
        if holder.left {
            let employee = id.to_string();
            return self.store.refuse(Refusal::UnknownEmployee { employee });
        }
        Ok((
            holder.name,
            Pin::new_badge(self.store.core.random.next_u64()),
        ))
    }

    /// Makes a badge or a token valid. Only the hash of its secret is stored.
    pub(crate) async fn issue_credential(
        &self,
        author: &str,
        holder: CredentialHolder,
        secret: Pin,
        scopes: BTreeSet<TokenScope>,
    ) -> Answer<Pin> {
        if catalog::value_contains_card_data(&holder) {
            return self.store.refuse(Refusal::CardData);
        }
        // A credential must have an issuer, whose dismissal can end it.
        let issuer = self.store.find_employee(&author.into())?.id;

        let credential = Credential::new(&secret.0, scopes);
        self.store
            .set_credential(issuer, holder, Some(credential))
            .await?;
        Ok(secret)
    }

    pub(crate) async fn revoke_credential(
        &self,
        author: &str,
        holder: CredentialHolder,
    ) -> Answer<()> {
        if !self.store.credentials()?.contains_key(&holder) {
            return Err(LaneProblem::not_found(
                self.store.localize(i18n::missing::CREDENTIAL),
            ));
        }

        self.store.set_credential(author.into(), holder, None).await
    }
}
