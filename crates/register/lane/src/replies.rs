//! Answers queries such as lookups and reports, which are not register commands. Every front end sends its
//! queries here, so permission checks and audit entries belong here and not in a front end.

use std::sync::Arc;

use admin::{Actor, AdminCommand, AdminRefusal, Permit};
use api::{
    AdminReply, CustomerMatch, CustomerProfile, LaneProblem, OpenSaleLocation, PurchaseSummary,
    Query, QueryReply, ReceiptLookup, ReceiptVariant, SuspendedSaleSummary,
};
use catalog::{CustomerId, Permission, Reference, Role, Settings};
use devices::{PrintKind, ReceiptAttachment};
use futures::future::BoxFuture;
use i18n::missing;
use ledger::{AuditAction, CredentialHolder, Outcome};
use model::{Cashier, Pin, Refusal, account_balance_key, points_key};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::audit_trail::audited_change;
use crate::office::BrowserForm;
use crate::office::access::ApprovalStop;
use crate::register::search::find_customers;
use crate::{INVITATION_MINUTES, Lane, LaneError, PrintRequestError};

/// The maximum number of rows in one response.
const ROWS_MAX: usize = 100;

/// The sender of a query.
pub enum QueryCaller {
    /// Whoever is signed in at this register.
    Register,
    /// A manager or a program whose credentials have been verified.
    Verified(Actor),
    /// A browser. Its queries may compute for a long time, so they need a thread of their own.
    Browser(BrowserForm),
}

/// The reason that a query has no reply.
#[derive(Debug, Serialize, Deserialize, derive_more::From)]
pub enum QueryError {
    /// The requested record does not exist.
    NotFound(LaneProblem),
    #[from(LaneProblem, LaneError)]
    Failed(LaneProblem),
    /// Nobody has approved a browser's request at a register.
    Unapproved(ApprovalStop),
}

impl QueryError {
    pub(crate) fn technical(error: impl ToString) -> QueryError {
        QueryError::Failed(unavailable(error))
    }
}

impl From<QueryError> for LaneProblem {
    fn from(error: QueryError) -> LaneProblem {
        match error {
            QueryError::NotFound(problem) | QueryError::Failed(problem) => problem,
            QueryError::Unapproved(_) => unavailable("nobody has approved the request"),
        }
    }
}

pub type QueryResult = Result<QueryReply, QueryError>;

impl Lane {
    /// Answers a query from whoever is at this register.
    pub fn handle_query(&self, query: Query) -> BoxFuture<'_, Result<QueryReply, LaneProblem>> {
        Box::pin(async move { Ok(self.answer(QueryCaller::Register, query).await?) })
    }

    /// Answers a query if the caller has its [`Query::permit`].
    pub fn answer(&self, caller: QueryCaller, query: Query) -> BoxFuture<'_, QueryResult> {
        Box::pin(async move {
            // The local API may start a backup, but the register's screen shows backups only to a manager.
            let permit = match (&caller, &query) {
                (QueryCaller::Register, Query::Backup { .. }) => Permit::Manage,
                _ => query.permit(),
            };
            let actor = match caller {
                QueryCaller::Register if permit == Permit::Public => Actor::default(),
                QueryCaller::Register => {
                    let is_item = matches!(&query, Query::Admin(it) if matches!(it.command, AdminCommand::SaveItem { .. }));
                    if is_item && self.working_register().is_training {
                        return self.refuse(Refusal::InTraining);
                    }

                    let actor = self.require_permit(permit)?;
                    let is_change = matches!(query, Query::Admin(_));
                    let _entry = is_change.then(|| self.idle_lock.begin_pin_entry());
                    let reply = Box::pin(self.dispatch(&actor, query)).await;
                    // Whoever changes their own PIN here stays signed in.
                    if is_change {
                        self.remember_pin(&actor.name.as_str().into());
                    }
                    return reply;
                }
                QueryCaller::Verified(actor) => {
                    self.check_permit(&actor, permit)?;
                    actor
                }
                QueryCaller::Browser(form) => {
                    let caller = self.office_caller(form)?;
                    self.check_permit(&caller.actor, permit)?;
                    return Box::pin(self.answer_browser(caller, query)).await;
                }
            };
            Box::pin(self.dispatch(&actor, query)).await
        })
    }

    /// Carries out a query whose permit has been checked.
    pub(crate) async fn dispatch(&self, actor: &Actor, query: Query) -> QueryResult {
        let author = actor.name.as_str();

        Ok(match query {
            Query::Items { text } => QueryReply::Items(self.search_items(&text).await?),
            Query::Products { text } => QueryReply::Items(self.find_products(&text).await?),
            Query::Variants(choice) => QueryReply::Items(self.variants(&choice).await?),
            Query::CatalogItems { text } => QueryReply::Items(self.find_items(&text, true).await?),
            Query::Item { code } => self.item_details(&code)?,
            Query::Tiles => self.tiles().await?,
            Query::Customers { text } => self.customers_reply(&text).await?,
            Query::Customer { customer } => {
                QueryReply::Customer(Box::new(self.customer_profile(&customer).await?))
            }
            Query::Purchases { customer } => {
                let mut all = self.customer_purchases(&customer, None, None).await?;
                // While head office is unreachable, the list has only this store's purchases.
                all.extend(
                    self.purchases_elsewhere(&customer)
                        .await
                        .unwrap_or_default(),
                );
                all.sort_by_key(|purchase| std::cmp::Reverse(purchase.at.unix_ms));
                QueryReply::Purchases(all)
            }
            Query::Receipt { receipt } => {
                let found = self.look_up_receipt(&receipt).await;
                QueryReply::Receipt(Box::new(
                    found.map_err(|error| self.problem_from_print_error(&error))?,
                ))
            }
            Query::Receipts(search) => self.search_receipts(&search).await?,
            Query::SuspendedSales => QueryReply::SuspendedSales(self.resumable_sales()?),
            Query::OpenSales => QueryReply::SuspendedSales(self.open_sales()?),
            Query::GiftCard { number } => {
                let balance = self.gift_card_balance(&number).await?;
                QueryReply::GiftCard { number, balance }
            }
            Query::Price { code } => {
                QueryReply::Price(self.check_price_in_chain(&code).await?.into())
            }
            Query::ExplainPrice => QueryReply::ExplainPrice(self.explain_promotions()?),
            Query::StoreSales { day } => QueryReply::StoreSales(self.store_sales(day)?.into()),
            Query::EndOfDay => QueryReply::EndOfDay(Box::new(self.end_of_day()?)),
            Query::PrintReport { report } => self.print_report(report).await?,
            Query::Print { receipt, variant } => {
                let queued = match variant {
                    ReceiptVariant::Receipt => self.print_receipt(&receipt).await,
                    ReceiptVariant::GiftReceipt => {
                        self.print_attachment(ReceiptAttachment::GiftReceipt, &receipt)
                            .await
                    }
                };
                self.printing_reply(queued)?
            }
            Query::Email { receipt, to } => {
                QueryReply::Emailing(self.queue_email(&receipt, &to, PrintKind::Original).await?)
            }
            Query::RedirectPrintJobs => {
                let sent = self.redirect_print_jobs(None).await;
                let sent =
                    sent.map_err(|error| LaneProblem::unavailable(error.localize(self.locale())))?;
                QueryReply::Redirected(sent.localize(self.locale().language))
            }
            Query::AskApproval { command, reason } => {
                QueryReply::ApprovalRequested(Box::new(self.request_approval(&command, &reason)?))
            }
            Query::Approve { id, employee, pin } => self
                .approve(&id, employee, pin)
                .await
                .map(|_| QueryReply::Approved)?,
            Query::Decline { id, employee, pin } => self
                .decline(&id, employee, pin)
                .await
                .map(|_| QueryReply::Declined)?,
            Query::WithdrawApproval { id } => self
                .withdraw_approval(&id)
                .await
                .map(|()| QueryReply::Acknowledged)?,
            Query::Activity => {
                self.idle_lock.record_activity();
                QueryReply::Acknowledged
            }
            Query::Employees => self.list_employees()?,
            Query::PrintRecoveryKey => self.print_recovery_key(author).await?,
            Query::RecoverPin { key, employee, pin } => {
                self.recover_pin(&key, employee, &pin).await?
            }
            Query::Admin(request) => match self.administer(actor, *request).await? {
                AdminReply::Refusal(refusal @ AdminRefusal::Forbidden(_)) => {
                    return Err(self.admin_problem(refusal).into());
                }
                reply => QueryReply::Admin(reply),
            },
            Query::AccessChanges { read } => {
                self.review_access_changes(author.into(), read).await?
            }
            Query::UnknownCodes => self.unknown_codes()?,
            Query::StockList { list } => QueryReply::StockList(self.stock_list(list).await?),
            Query::BackOffice { request } => {
                QueryReply::BackOffice(self.back_office_request(actor, request).await?)
            }
            Query::OfficeLink => QueryReply::Issued(Pin(self.office_link(author).await?)),
            Query::Backup { request } => {
                QueryReply::Backup(Box::pin(self.backup_request(author, request)).await?)
            }
            Query::Invite => {
                let code = self
                    .invite(Some(author))
                    .await
                    .map_err(unavailable)?
                    .to_text();
                self.journal_change(author, "invitation", "opened").await?;
                QueryReply::Invited {
                    code,
                    valid_minutes: INVITATION_MINUTES,
                }
            }
            Query::Enroll { code } => QueryReply::Enrolled(self.enroll_as(author, &code).await?),
            Query::Retire { lane } => {
                match self.retire_lane(lane, author).await.map_err(unavailable)? {
                    Outcome::Refused { reason } => {
                        return Err(LaneProblem::unavailable(reason).into());
                    }
                    _ => QueryReply::Acknowledged,
                }
            }
            Query::Settle {
                number,
                decision,
                accept_published,
            } => {
                self.settle_exception(author.to_owned(), number, &decision, accept_published)
                    .await?;
                QueryReply::Acknowledged
            }
            Query::Review { id, decision } => self.journal_review(author, &id, decision).await?,
            Query::Badge {
                employee,
                revoke: false,
            } => {
                let (_, badge) = self.new_badge(&employee)?;
                self.issue_credential(
                    author,
                    CredentialHolder::Employee(employee),
                    badge,
                    [].into(),
                )
                .await?
            }
            Query::Badge { employee, .. } => {
                self.revoke_credential(author, CredentialHolder::Employee(employee))
                    .await?
            }
            Query::Token { name, scopes } if scopes.is_empty() => {
                self.revoke_credential(author, CredentialHolder::Program(name))
                    .await?
            }
            Query::Token { name, scopes } => {
                self.issue_credential(
                    author,
                    CredentialHolder::Program(name),
                    Pin(self.new_secret()),
                    scopes,
                )
                .await?
            }
            Query::Tokens => QueryReply::Tokens(self.tokens()?),
            Query::CopyReceipt {
                receipt,
                email: Some(to),
            } => QueryReply::Emailing(self.queue_email(&receipt, &to, PrintKind::Reprint).await?),
            Query::CopyReceipt { receipt, .. } => {
                self.printing_reply(self.print_masked_copy(&receipt).await)?
            }
            Query::ContinueWithoutLanes { employee, pin } => {
                self.continue_as(&employee, &pin).await?;
                QueryReply::Continued
            }
            Query::CardResults(results) => {
                let imported = self.import_card_results(author, results, false).await;
                QueryReply::CardResults(imported.map_err(QueryError::technical)?)
            }
            Query::RemoveSampleData => self.remove_sample_data(author.into()).await?,
            // Setup, devices and files belong to the machine, so its window connection answers those.
            // The others belong to a form of the back office.
            _ => return Err(QueryError::technical("This request cannot be made here.")),
        })
    }

    pub(crate) fn printing_reply(&self, queued: Result<u64, PrintRequestError>) -> QueryResult {
        queued.map_err(|error| self.problem_from_print_error(&error))?;
        Ok(QueryReply::Printing)
    }

    /// Looks up a receipt from any lane or store by its number or barcode.
    pub async fn look_up_receipt(&self, code: &str) -> Result<ReceiptLookup, PrintRequestError> {
        let (sold, _) = self.receipt_from_any_store(code).await?;
        Ok(ReceiptLookup::from(&sold).for_presented_code(code))
    }

    /// Returns a page of the suspended sales, quotes and orders, ordered by ticket.
    pub fn suspended_sales(
        &self,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Vec<SuspendedSaleSummary>, LaneError> {
        let page = self.query(|queries| queries.store.suspended_sales_after(after, limit))?;
        let rows = page.into_iter().map(|(ticket, cart)| {
            let mut summary = self.summarize_cart(ticket, &cart);
            if summary.due.is_none() {
                summary.due = self.cart_total(&cart)?;
            }
            Ok(summary)
        });
        rows.collect()
    }

    fn summarize_cart(&self, ticket: String, cart: &model::Cart) -> SuspendedSaleSummary {
        let customer = cart.customer.as_ref();
        let tentative = &self.core.tentative;
        SuspendedSaleSummary {
            customer_name: customer.and_then(|(id, _)| tentative.customer_name(id)),
            ..SuspendedSaleSummary::from_cart(ticket, cart)
        }
    }

    /// Returns the sales that are open on unreachable lanes, followed by the suspended sales.
    fn resumable_sales(&self) -> Result<Vec<SuspendedSaleSummary>, LaneError> {
        let mut sales = self.open_sales()?;
        sales.retain(|sale| sale.open_at.as_ref().is_some_and(|at| !at.is_reachable));
        sales.extend(self.suspended_sales(None, ROWS_MAX)?);
        Ok(sales)
    }

    /// Returns the sales that are open on other lanes. Sales on unreachable lanes come first.
    pub fn open_sales(&self) -> Result<Vec<SuspendedSaleSummary>, LaneError> {
        let core = &self.core;
        let open = self.query(|queries| {
            let mut found = Vec::new();
            for lane in queries.store.lanes()? {
                if lane.lane != core.identity.lane
                    && let Some(open) = queries.store.open_sale_of(&lane)?
                {
                    found.push((lane, open));
                }
            }
            Ok(found)
        })?;
        let mut sales = Vec::new();
        for (lane, open) in open {
            let pieces = |line: &model::Line| line.quantity.pieces().map_or(1, i64::unsigned_abs);
            let at = OpenSaleLocation {
                lane: lane.number,
                cart: open.cart.id,
                is_reachable: core.replica.can_reach(&lane),
                lane_name: lane.name,
                items: open
                    .cart
                    .live_lines()
                    .map(pieces)
                    .fold(0, u64::saturating_add),
            };
            sales.push(SuspendedSaleSummary {
                open_at: Some(at),
                due: self.cart_total(&open.cart)?,
                ..self.summarize_cart(String::new(), &open.cart)
            });
        }
        sales.sort_by_key(|sale| sale.open_at.as_ref().map(|at| at.is_reachable));
        Ok(sales)
    }

    /// Returns a page of a customer's purchases, newest first, on behalf of the signed-in employee. The default
    /// and maximum `limit` is 100.
    pub async fn customer_purchases(
        &self,
        customer: &CustomerId,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Result<Vec<PurchaseSummary>, QueryError> {
        self.audit_customer_access(vec![customer.clone()]).await?;
        let limit = limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
        let page = self.query(|queries| queries.store.customer_receipts(customer, after, limit))?;
        let page = page.ok_or_else(|| self.missing_customer(customer))?;
        let mut purchases = Vec::new();
        for id in page {
            let receipt = self.core.replica.any_receipt(&id).await;
            purchases.extend(receipt?.map(PurchaseSummary::from));
        }
        Ok(purchases)
    }

    /// Fetches a customer's latest purchases in other stores from head office, newest first, on behalf of the
    /// signed-in employee.
    pub async fn purchases_elsewhere(
        &self,
        number: &CustomerId,
    ) -> Result<Vec<PurchaseSummary>, QueryError> {
        let customer = self.customer_profile(number).await?.found.customer;
        let fetched = self.core.purchases_elsewhere(&customer).await;
        Ok(fetched.map_err(unavailable)?)
    }

    async fn journal_review(
        &self,
        author: &str,
        id: &str,
        decision: Option<String>,
    ) -> QueryResult {
        if decision.as_deref().is_some_and(catalog::contains_card_data) {
            return self.refuse(Refusal::CardData);
        }

        let change = audited_change(format!("review {id}"), None, decision.as_deref());
        self.audit(author, AuditAction::Changed(vec![change]))
            .await?;
        Ok(QueryReply::Acknowledged)
    }

    pub(crate) fn remember_pin(&self, id: &catalog::EmployeeId) {
        if let Ok(Some(employee)) = self.view_tentative(|store| Ok(store.employee(id))) {
            self.idle_lock
                .entered_pins
                .lock()
                .insert(employee.id, employee.pin_hash);
        }
    }

    /// Returns the employee at this register if they have a permit, and their PIN has not been replaced since they
    /// entered it.
    pub fn require_permit(&self, permit: Permit) -> Result<Actor, LaneProblem> {
        let present = self.require_role(Role::Cashier)?;
        let current = self.view_tentative(|store| Ok(store.employee(&present.employee)))?;
        let entered = self
            .idle_lock
            .entered_pins
            .lock()
            .get(&present.employee)
            .cloned();
        if current
            .zip(entered)
            .is_some_and(|(now, entered)| now.pin_hash != entered)
        {
            return self.refuse(Refusal::NotSignedIn);
        }

        let actor = Actor {
            name: present.employee.0,
            permits: Permit::of_role(present.role, &*self.settings()?),
            region: None,
        };
        self.check_permit(&actor, permit)?;
        Ok(actor)
    }

    pub(crate) fn check_permit(&self, actor: &Actor, permit: Permit) -> Result<(), LaneProblem> {
        actor
            .require(permit)
            .map_err(|refusal| self.admin_problem(refusal))
    }

    /// Returns the employee at this register if they have at least the given role. During manager access
    /// that is the manager, and otherwise the signed-in cashier. Fails if the register is locked.
    pub fn require_role(&self, role: Role) -> Result<Cashier, LaneProblem> {
        let state = self.register.state.borrow().clone();
        let register = &state.register;
        if register.locked {
            return self.refuse(Refusal::Locked);
        }
        let present = register.cashier.iter().chain(register.manager.as_deref());
        let highest = self.view_tentative(|store| {
            // An employee may have been deactivated or demoted since entering their PIN.
            let current = present.filter(|person| {
                let known = store.employee(&person.employee);
                known.is_none_or(|known| !known.left && known.role >= person.role)
            });
            Ok(current.max_by_key(|person| person.role).cloned())
        })?;
        match highest {
            None => self.refuse(Refusal::NotSignedIn),
            Some(person) if person.role < role => self.refuse(Refusal::NotAllowed { needs: role }),
            Some(person) => Ok(person),
        }
    }

    /// Checks that the signed-in cashier has `permission`, and returns the settings used for the check.
    pub fn require_permission(&self, permission: Permission) -> Result<Arc<Settings>, LaneProblem> {
        let settings = self.settings()?;
        self.require_role(settings.required_role(permission))?;
        Ok(settings)
    }

    pub fn locale(&self) -> catalog::Locale {
        self.view.borrow().locale()
    }

    pub(crate) fn refusal_problem(&self, refusal: Refusal) -> LaneProblem {
        LaneProblem::from_refusal(refusal, self.locale())
    }

    pub(crate) fn refuse<T, E: From<LaneProblem>>(&self, refusal: Refusal) -> Result<T, E> {
        Err(self.refusal_problem(refusal).into())
    }

    pub(crate) fn localized_problem(&self, text: i18n::Text) -> LaneProblem {
        LaneProblem::unavailable(text.localize(self.locale()))
    }

    pub(crate) fn problem_from_print_error(&self, error: &PrintRequestError) -> LaneProblem {
        LaneProblem::unavailable(error.localize(self.locale()))
    }

    /// Looks up a customer on behalf of the signed-in employee.
    pub async fn customer_profile(
        &self,
        number: &CustomerId,
    ) -> Result<CustomerProfile, QueryError> {
        self.audit_customer_access(vec![number.clone()]).await?;
        let known = self.chain_profile(number).await?;
        known.ok_or_else(|| self.missing_customer(number))
    }

    /// Like [`Self::read_customer_profile`], but adds the points and the debt that other stores hold.
    pub(crate) async fn chain_profile(
        &self,
        number: &CustomerId,
    ) -> Result<Option<CustomerProfile>, LaneError> {
        let Some(known) = self.read_customer_profile(number)? else {
            return Ok(None);
        };

        let points = model::LimitedResource::Points(known.found.customer.clone());
        let account = model::LimitedResource::Account(known.found.customer);
        tokio::join!(
            self.look_up_in_chain(&points),
            self.look_up_in_chain(&account)
        );

        // A transfer may have arrived in the meantime.
        let Some(mut profile) = self.read_customer_profile(number)? else {
            return Ok(None);
        };
        self.query(|queries| {
            let elsewhere = |of| sale::LiveQueries::balance_elsewhere(queries, of).units();
            let owed = profile.owed.minor().saturating_add(elsewhere(&account));
            profile.owed = Money::from_minor(owed, profile.owed.currency());
            profile.points = profile.points.saturating_add(elsewhere(&points));
            Ok(Some(profile))
        })
    }

    fn missing_customer(&self, number: &CustomerId) -> QueryError {
        let customer = number.to_string();
        match self.confirm_missing(&Refusal::UnknownCustomer { customer }) {
            Ok(()) => QueryError::NotFound(self.localized_problem(missing::CUSTOMER)),
            Err(problem) => QueryError::Failed(problem),
        }
    }

    /// Searches for customers, unless this lane has none because it has not received them yet.
    async fn customers_reply(&self, words: &str) -> QueryResult {
        let core = &self.core;
        let is_synced = || self.query(|queries| Ok(core.has_synced_customers(&queries.store)));
        if core.customers.db.summary() == 0 && !is_synced()? {
            return self.refuse(Refusal::CustomersNotSynced);
        }
        Ok(QueryReply::Customers(self.find_customers(words).await?))
    }

    /// Searches for customers on behalf of the signed-in employee.
    pub async fn find_customers(&self, words: &str) -> Result<Vec<CustomerMatch>, LaneProblem> {
        let found = find_customers(&self.core.tentative, words).await?;
        self.audit_customer_access(found.iter().map(|one| one.id.clone()).collect())
            .await?;
        self.with_context(|register, context| {
            let found = found.into_iter().map(|one| CustomerMatch {
                savings: sale::savings_for_customer(register, &one.id, context),
                ..one.into()
            });
            found.collect()
        })
        .map_err(unavailable)
    }

    /// Looks up a customer by number, along with a summary of their purchases.
    pub(crate) fn read_customer_profile(
        &self,
        number: &CustomerId,
    ) -> Result<Option<CustomerProfile>, LaneError> {
        let currency = self.view.borrow().currency;
        self.query(|queries| {
            let store = &queries.store;
            let Some(customer) = store.resolve_customer(number)? else {
                return Ok(None);
            };
            let history = store.chain_history(&customer.id)?;
            let points = store.credit_minor(&points_key(&customer.id))?;
            let owed = store.credit_minor(&account_balance_key(&customer.id))?;
            Ok(Some(CustomerProfile {
                found: customer.into(),
                receipts: history.receipts,
                spent: Money::from_minor(history.spent_minor, currency),
                points: points.unwrap_or(0),
                owed: Money::from_minor(owed.unwrap_or(0), currency),
            }))
        })
    }
}

/// Reports a technical error. API clients get its text, whereas a window shows general advice instead. For a
/// localized message, use [`LaneProblem::unavailable`].
pub(crate) fn unavailable(error: impl ToString) -> LaneProblem {
    LaneProblem::unavailable(i18n::details(error.to_string()))
}
