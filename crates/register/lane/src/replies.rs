//! Answers queries such as lookups and reports, which are not register commands. Every front end sends its
//! queries here, so permission checks and audit entries belong here and not in a front end.

use admin::{Actor, AdminCommand, AdminRefusal, Permit};
use api::{AdminReply, BackupRequest, LaneProblem, Query, QueryReply, ReceiptVariant};
use catalog::Role;
use devices::{PrintKind, ReceiptAttachment};
use futures::future::BoxFuture;
use ledger::{CredentialHolder, Outcome};
use model::{Pin, Refusal};
use replica::INVITATION_MINUTES;

use crate::Lane;
use crate::access::forms::{BrowserForm, OfficeCaller, forbidden};

/// The sender of a query.
pub enum QueryCaller {
    /// Whoever is signed in at this register.
    Register,
    /// A manager or a program whose credentials have been verified.
    Verified(Actor),
    /// A browser. Its queries may compute for a long time, so they need a thread of their own.
    Browser(BrowserForm),
}

impl Lane {
    /// Answers a query from whoever is at this register.
    pub fn handle_query(&self, query: Query) -> BoxFuture<'_, Result<QueryReply, LaneProblem>> {
        self.answer(QueryCaller::Register, query)
    }

    /// Answers a query if the caller has its [`Query::permit`].
    pub fn answer(
        &self,
        caller: QueryCaller,
        query: Query,
    ) -> BoxFuture<'_, Result<QueryReply, LaneProblem>> {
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
                    if is_item && self.store.working_register().is_training {
                        return self.store.refuse(Refusal::InTraining);
                    }

                    let actor = self.access.require_permit(permit)?;
                    let is_change = matches!(query, Query::Admin(_));
                    let _entry = is_change.then(|| self.access.idle_lock.begin_pin_entry());
                    let reply = Box::pin(self.dispatch(&actor, query)).await;
                    // Whoever changes their own PIN here stays signed in.
                    if is_change {
                        self.access
                            .idle_lock
                            .remember_pin(&actor.name.as_str().into());
                    }
                    return reply;
                }
                QueryCaller::Verified(actor) => {
                    self.store.check_permit(&actor, permit)?;
                    actor
                }
                QueryCaller::Browser(form) => {
                    let caller = self.access.office_caller(form)?;
                    self.store.check_permit(&caller.actor, permit)?;
                    return Box::pin(self.answer_browser(caller, query)).await;
                }
            };
            Box::pin(self.dispatch(&actor, query)).await
        })
    }

    /// Carries out a query whose permit has been checked.
    pub(crate) async fn dispatch(
        &self,
        actor: &Actor,
        query: Query,
    ) -> Result<QueryReply, LaneProblem> {
        let author = actor.name.as_str();

        Ok(match query {
            Query::Items { text } => QueryReply::Items(self.items.search_items(&text).await?),
            Query::Products { text } => QueryReply::Items(self.items.find_products(&text).await?),
            Query::Variants(choice) => QueryReply::Items(self.items.variants(&choice).await?),
            Query::CatalogItems { text } => {
                QueryReply::Items(self.items.find_items(&text, true).await?)
            }
            Query::Item { code } => self.items.item_details(&code)?,
            Query::Tiles => self.items.tiles().await?,
            Query::Customers { text } => self.customers.customers_reply(&text).await?,
            Query::Customer { customer } => {
                QueryReply::Customer(Box::new(self.customers.customer_profile(&customer).await?))
            }
            Query::Purchases { customer } => {
                let mut all = self
                    .customers
                    .customer_purchases(&customer, None, None)
                    .await?;
                // While head office is unreachable, the list has only this store's purchases.
                all.extend(
                    self.customers
                        .purchases_elsewhere(&customer)
                        .await
                        .unwrap_or_default(),
                );
                all.sort_by_key(|purchase| std::cmp::Reverse(purchase.at.unix_ms));
                QueryReply::Purchases(all)
            }
            Query::Receipt { receipt } => {
                let found = self.receipts.look_up_receipt(&receipt).await;
                QueryReply::Receipt(Box::new(
                    found.map_err(|error| self.store.problem_from_print_error(&error))?,
                ))
            }
            Query::Receipts(search) => self.receipts.search_receipts(&search).await?,
            Query::SuspendedSales => QueryReply::SuspendedSales(self.checkout.resumable_sales()?),
            Query::OpenSales => QueryReply::SuspendedSales(self.checkout.open_sales()?),
            Query::GiftCard { number } => {
                let balance = self.checkout.gift_card_balance(&number).await?;
                QueryReply::GiftCard { number, balance }
            }
            Query::Price { code } => {
                QueryReply::Price(self.stock.check_price_in_chain(&code).await?.into())
            }
            Query::ExplainPrice => QueryReply::ExplainPrice(self.store.explain_promotions()?),
            Query::StoreSales { day } => {
                QueryReply::StoreSales(self.reports.store_sales(day)?.into())
            }
            Query::EndOfDay => QueryReply::EndOfDay(Box::new(self.reports.end_of_day()?)),
            Query::PrintReport { report } => self.reports.print_report(report).await?,
            Query::Print { receipt, variant } => {
                let queued = match variant {
                    ReceiptVariant::Receipt => self.receipts.print_receipt(&receipt).await,
                    ReceiptVariant::GiftReceipt => {
                        self.receipts
                            .print_attachment(ReceiptAttachment::GiftReceipt, &receipt)
                            .await
                    }
                };
                self.receipts.printing_reply(queued)?
            }
            Query::Email { receipt, to } => QueryReply::Emailing(
                self.receipts
                    .queue_email(&receipt, &to, PrintKind::Original)
                    .await?,
            ),
            Query::RedirectPrintJobs => {
                let sent = self.receipts.redirect_print_jobs(None).await?;
                QueryReply::Redirected(sent.localize(self.store.locale().language))
            }
            Query::AskApproval { command, reason } => QueryReply::ApprovalRequested(Box::new(
                self.checkout.request_approval(&command, &reason)?,
            )),
            Query::Approve { id, employee, pin } => self
                .checkout
                .approve(&id, employee, pin)
                .await
                .map(|_| QueryReply::Approved)?,
            Query::Decline { id, employee, pin } => self
                .checkout
                .decline(&id, employee, pin)
                .await
                .map(|_| QueryReply::Declined)?,
            Query::WithdrawApproval { id } => self
                .checkout
                .withdraw_approval(&id)
                .await
                .map(|()| QueryReply::Acknowledged)?,
            Query::Activity => {
                self.access.idle_lock.record_activity();
                QueryReply::Acknowledged
            }
            Query::Employees => self.changes.list_employees()?,
            Query::PrintRecoveryKey => self.changes.print_recovery_key(author).await?,
            Query::RecoverPin { key, employee, pin } => {
                self.changes.recover_pin(&key, employee, &pin).await?
            }
            Query::Admin(request) => match self.changes.administer(actor, *request).await? {
                AdminReply::Refusal(refusal @ AdminRefusal::Forbidden(_)) => {
                    return Err(self.store.admin_problem(refusal));
                }
                reply => QueryReply::Admin(reply),
            },
            Query::AccessChanges { read } => {
                self.changes
                    .review_access_changes(author.into(), read)
                    .await?
            }
            Query::UnknownCodes => self.items.unknown_codes()?,
            Query::StockList { list } => QueryReply::StockList(self.stock.stock_list(list).await?),
            Query::BackOffice { request } => {
                QueryReply::BackOffice(self.access.back_office_request(actor, request).await?)
            }
            Query::OfficeLink => QueryReply::Issued(Pin(self.access.office_link(author).await?)),
            Query::Backup { request } => {
                QueryReply::Backup(Box::pin(self.backups.backup_request(author, request)).await?)
            }
            Query::Invite => {
                let code = self
                    .decisions
                    .invite(Some(author))
                    .await
                    .map_err(|error| self.store.try_later(error))?
                    .to_text();
                self.store
                    .journal_change(author, "invitation", "opened")
                    .await?;
                QueryReply::Invited {
                    code,
                    valid_minutes: INVITATION_MINUTES,
                }
            }
            Query::Enroll { code } => {
                QueryReply::Enrolled(self.decisions.enroll_as(author, &code).await?)
            }
            Query::Retire { lane } => {
                match self
                    .decisions
                    .retire_lane(lane, author)
                    .await
                    .map_err(|error| self.store.try_later(error))?
                {
                    Outcome::Refused { reason } => {
                        return Err(LaneProblem::conflict(reason));
                    }
                    _ => QueryReply::Acknowledged,
                }
            }
            Query::Settle {
                number,
                decision,
                accept_published,
            } => {
                self.decisions
                    .settle_exception(author.to_owned(), number, &decision, accept_published)
                    .await?;
                QueryReply::Acknowledged
            }
            Query::Review { id, decision } => {
                self.decisions.journal_review(author, &id, decision).await?
            }
            Query::Badge {
                employee,
                revoke: false,
            } => {
                let (_, badge) = self.changes.new_badge(&employee)?;
                self.changes
                    .issue_credential(
                        author,
                        CredentialHolder::Employee(employee),
                        badge,
                        [].into(),
                    )
                    .await?
            }
            Query::Badge { employee, .. } => {
                self.changes
                    .revoke_credential(author, CredentialHolder::Employee(employee))
                    .await?
            }
            Query::Token { name, scopes } if scopes.is_empty() => {
                self.changes
                    .revoke_credential(author, CredentialHolder::Program(name))
                    .await?
            }
            Query::Token { name, scopes } => {
                self.changes
                    .issue_credential(
                        author,
                        CredentialHolder::Program(name),
                        Pin(self.access.new_secret()),
                        scopes,
                    )
                    .await?
            }
            Query::Tokens => QueryReply::Tokens(self.changes.tokens()?),
            Query::CopyReceipt {
                receipt,
                email: Some(to),
            } => QueryReply::Emailing(
                self.receipts
                    .queue_email(&receipt, &to, PrintKind::Reprint)
                    .await?,
            ),
            Query::CopyReceipt { receipt, .. } => self
                .receipts
                .printing_reply(self.receipts.print_masked_copy(&receipt).await)?,
            Query::ContinueWithoutLanes { employee, pin } => {
                self.decisions.continue_as(&employee, &pin).await?;
                QueryReply::Continued
            }
            Query::CardResults(results) => {
                let imported = self
                    .changes
                    .import_card_results(author, results, false)
                    .await;
                QueryReply::CardResults(imported?)
            }
            Query::RemoveSampleData => self.changes.remove_sample_data(author.into()).await?,
            // Setup, devices and files belong to the machine, so its window connection answers those.
            // The others belong to a form of the back office.
            _ => return Err(LaneProblem::invalid("This request cannot be made here.")),
        })
    }

    /// Adds what only a browser needs to a query: approval at a register, and protection against a form that is
    /// sent twice. A browser cannot make the queries that belong to the register's own screen.
    pub(crate) async fn answer_browser(
        &self,
        caller: OfficeCaller,
        query: Query,
    ) -> Result<QueryReply, LaneProblem> {
        let needs_approval = match query {
            Query::Admin(_) | Query::Undo { .. } | Query::Badge { .. } => {
                return self.changes.change_once(&caller, query).await;
            }
            Query::Stock(task) => {
                return crate::stock::tasks::handle(&self.stock, caller, *task).await;
            }
            Query::CustomerDesk(call) => {
                return crate::customers::directory::handle(&self.customers, &caller, call).await;
            }
            Query::GiftCard { .. }
            | Query::CardResults(_)
            | Query::Backup {
                request: BackupRequest::Status,
            } => return Box::pin(self.dispatch(&caller.actor, query)).await,
            Query::Settle { .. }
            | Query::Review { .. }
            | Query::CopyReceipt { .. }
            | Query::RemoveSampleData => false,
            Query::Invite | Query::Retire { .. } => true,
            _ => return Err(forbidden(Role::Manager)),
        };

        let action = async {
            if needs_approval {
                self.access
                    .require_office_approval(&caller, &caller.summary, &query)?;
            }
            Box::pin(self.dispatch(&caller.actor, query)).await
        };
        Ok(self
            .access
            .once(&caller, action)
            .await?
            .unwrap_or(QueryReply::Acknowledged))
    }
}
