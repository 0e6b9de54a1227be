//! Answers queries such as lookups and reports, which are not register commands. The window and the HTTP API
//! call the same methods, so permission checks and audit entries belong here and not in either front end.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::{
    CustomerMatch, CustomerProfile, ItemMatch, LaneProblem, OpenSaleLocation, PurchaseSummary,
    Query, QueryReply, ReceiptLookup, ReceiptVariant, SuspendedSaleSummary,
};
use catalog::{
    CustomerId, Department, Item, ItemCode, ItemId, Permission, Record, Reference, Role,
    SellingOptions, Settings,
};
use devices::{ReceiptAttachment, render_text};
use futures::future::BoxFuture;
use i18n::missing;
use ledger::{Edit, StoreView};
use model::{Cashier, Refusal, account_balance_key, points_key};
use money::{Money, Unit};

use crate::register::search::{PAGE_SIZE, to_item_match};
use crate::{INVITATION_MINUTES, Lane, LaneError, PrintRequestError};

/// The default tax for items that are created at a lane.
const STANDARD_TAX: &str = "standard";
/// The maximum number of rows in one response.
const ROWS_MAX: usize = 100;
/// The maximum number of catalog pages to scan when choosing the window's item tiles.
const TILE_PAGES_MAX: usize = 20;
/// The maximum number of tiles per department.
const TILES_MAX: usize = 48;

/// The reason a lookup failed.
#[derive(Debug)]
pub enum LookupError {
    /// The requested record does not exist.
    NotFound(LaneProblem),
    Failed(LaneProblem),
}

impl From<LaneProblem> for LookupError {
    fn from(problem: LaneProblem) -> LookupError {
        LookupError::Failed(problem)
    }
}

impl From<LookupError> for LaneProblem {
    fn from(error: LookupError) -> LaneProblem {
        let (LookupError::NotFound(problem) | LookupError::Failed(problem)) = error;
        problem
    }
}

impl Lane {
    /// Answers a query, applying the same permission checks as the other interfaces.
    pub fn handle_query(&self, query: Query) -> BoxFuture<'_, Result<QueryReply, LaneProblem>> {
        Box::pin(self.dispatch_query(query))
    }

    async fn dispatch_query(&self, query: Query) -> Result<QueryReply, LaneProblem> {
        Ok(match query {
            Query::Items { text } => {
                QueryReply::Items(self.search_items(&text).await.map_err(unavailable)?)
            }
            Query::Tiles => QueryReply::Tiles(self.tiles().await.map_err(unavailable)?),
            Query::Customers { text } => QueryReply::Customers(self.find_customers(&text).await?),
            Query::Customer { customer } => {
                QueryReply::Customer(Box::new(self.customer_profile(&customer).await?))
            }
            Query::Purchases { customer } => {
                QueryReply::Purchases(self.customer_purchases(&customer, None, None).await?)
            }
            Query::Receipt { receipt } => self.receipt_reply(&receipt).await?,
            Query::SuspendedSales => {
                QueryReply::SuspendedSales(self.resumable_sales().map_err(unavailable)?)
            }
            Query::OpenSales => QueryReply::SuspendedSales(self.open_sales().map_err(unavailable)?),
            Query::GiftCard { number } => {
                let balance = self.gift_card_balance(&number).await?;
                QueryReply::GiftCard { number, balance }
            }
            Query::Price { code } => QueryReply::Price(Box::new(self.check_price(&code)?)),
            Query::ExplainPrice => QueryReply::ExplainPrice(self.explain_promotions()?),
            Query::ReportX => QueryReply::Report(render_text(&self.x_report()?.preview())),
            Query::Exceptions => self.exceptions()?,
            Query::Settle {
                number,
                decision,
                accept_published,
            } => {
                let manager = self.require_role(Role::Manager)?.employee.0;
                self.settle_exception(manager, number, &decision, accept_published)
                    .await?;
                QueryReply::Settled
            }
            Query::Print { receipt, variant } => self.print_document(&receipt, variant).await?,
            Query::Email { receipt, to } => {
                QueryReply::Emailing(self.email_receipt(&receipt, &to).await?)
            }
            Query::RedirectPrintJobs => self.redirect_all_print_jobs().await?,
            Query::AskApproval { command, reason } => {
                QueryReply::ApprovalRequested(Box::new(self.request_approval(&command, &reason)?))
            }
            Query::Approve { id, employee, pin } => {
                self.approve(&id, employee, pin).await?;
                QueryReply::Approved
            }
            Query::AddItem {
                code,
                description,
                price,
                tax,
            } => self.add_item(&code, description, &price, tax).await?,
            Query::Invite => self.invitation().await?,
            Query::ContinueWithoutLanes { employee, pin } => {
                self.continue_as(&employee, &pin).await?;
                QueryReply::Continued
            }
            Query::SetUp { .. }
            | Query::Join { .. }
            | Query::ItemFiles
            | Query::ImportItems { .. } => {
                return Err(unavailable("Only a register's own window can ask that."));
            }
            Query::Unlock { employee, pin } => self.unlock(employee, &pin).await?,
        })
    }

    async fn redirect_all_print_jobs(&self) -> Result<QueryReply, LaneProblem> {
        match self.redirect_print_jobs(None).await {
            Ok(sent) => Ok(QueryReply::Redirected(sent.localize(self.language()))),
            Err(error) => Err(unavailable(error.localize(self.language()))),
        }
    }

    async fn receipt_reply(&self, receipt: &str) -> Result<QueryReply, LaneProblem> {
        let found = self.look_up_receipt(receipt).await;
        let found = found.map_err(|error| self.problem_from_print_error(&error))?;
        Ok(QueryReply::Receipt(Box::new(found)))
    }

    async fn unlock(
        &self,
        employee: catalog::EmployeeId,
        pin: &model::Pin,
    ) -> Result<QueryReply, LaneProblem> {
        let holder = self.read_tentative(|tables| Ok(StoreView::new(tables).badge_holder(&pin.0)));
        let employee = holder
            .map_err(unavailable)?
            .map_or(employee, |holder| holder.id);
        let min_role = match self.working_register().cashier {
            Some(cashier) if cashier.employee == employee => Role::Cashier,
            _ => Role::Supervisor,
        };
        Ok(QueryReply::Unlocked(
            self.authenticate(&employee, pin, min_role).await?.name,
        ))
    }

    async fn print_document(
        &self,
        receipt: &str,
        variant: ReceiptVariant,
    ) -> Result<QueryReply, LaneProblem> {
        let queued = match variant {
            ReceiptVariant::Receipt => self.print_receipt(receipt).await,
            ReceiptVariant::GiftReceipt => {
                self.print_attachment(ReceiptAttachment::GiftReceipt, receipt)
                    .await
            }
        };
        let queued = queued.map_err(|error| self.problem_from_print_error(&error));
        queued.map(|_| QueryReply::Printing)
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
        let rows = page
            .into_iter()
            .map(|(ticket, cart)| SuspendedSaleSummary::from_cart(ticket, &cart));
        Ok(rows.collect())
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
        let core = &self.shared.core;
        self.query(|queries| {
            let mut found = Vec::new();
            for lane in queries
                .store
                .lanes()?
                .into_iter()
                .filter(|lane| lane.lane != core.identity.lane)
            {
                if let Some(open) = queries.store.open_sale_of(&lane)? {
                    let at = OpenSaleLocation {
                        lane: lane.number,
                        cart: open.cart.id,
                        is_reachable: core.can_reach(&lane),
                        lane_name: lane.name,
                    };
                    found.push(SuspendedSaleSummary {
                        open_at: Some(at),
                        ..SuspendedSaleSummary::from_cart(String::new(), &open.cart)
                    });
                }
            }
            found.sort_by_key(|sale| sale.open_at.as_ref().map(|at| at.is_reachable));
            Ok(found)
        })
    }

    /// Returns a page of a customer's purchases, newest first, on behalf of the signed-in employee. The default
    /// and maximum `limit` is 100.
    pub async fn customer_purchases(
        &self,
        customer: &CustomerId,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Result<Vec<PurchaseSummary>, LookupError> {
        self.audit_customer_access(vec![customer.clone()]).await?;
        let limit = limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
        let page = self.query(|queries| queries.store.customer_receipts(customer, after, limit));
        let page = page.map_err(unavailable)?;
        let page =
            page.ok_or_else(|| LookupError::NotFound(self.localized_problem(missing::CUSTOMER)))?;
        Ok(page.into_iter().map(PurchaseSummary::from).collect())
    }

    fn exceptions(&self) -> Result<QueryReply, LaneProblem> {
        self.require_role(Role::Manager)?;
        let language = self.language();
        let found = self.read_tentative(|tables| {
            let store = StoreView::new(tables);
            let open = store
                .exception_list()?
                .into_iter()
                .filter(|record| record.settled.is_none());
            open.map(|record| {
                Ok(api::OpenException {
                    number: record.number,
                    headline: record.kind.headline().localize(language).to_owned(),
                    details: record.message.localize(language),
                    blocks_publication: !store.held_back_records(record.number)?.is_empty(),
                })
            })
            .collect()
        });
        Ok(QueryReply::Exceptions(found.map_err(unavailable)?))
    }

    async fn invitation(&self) -> Result<QueryReply, LaneProblem> {
        let manager = self.require_role(Role::Manager)?;
        let code = self.invite_as(&manager.employee.0).await?;
        Ok(QueryReply::Invited {
            code: code.to_text(),
            valid_minutes: INVITATION_MINUTES,
        })
    }

    /// Returns the signed-in cashier if they have at least the given role.
    pub fn require_role(&self, role: Role) -> Result<Cashier, LaneProblem> {
        // The cashier may have been deactivated or demoted since signing in.
        let cashier = self.working_register().cashier;
        let known = self.read_tentative(|tables| {
            Ok(cashier
                .as_ref()
                .and_then(|cashier| StoreView::new(tables).employee(&cashier.employee)))
        });
        let known = known.map_err(unavailable)?;
        match cashier
            .filter(|cashier| known.is_none_or(|known| !known.left && known.role >= cashier.role))
        {
            None => Err(self.refusal_problem(Refusal::NotSignedIn)),
            Some(cashier) if cashier.role < role => {
                Err(self.refusal_problem(Refusal::NotAllowed { needs: role }))
            }
            Some(cashier) => Ok(cashier),
        }
    }

    /// Checks that the signed-in cashier has `permission`, and returns the settings used for the check.
    pub fn require_permission(&self, permission: Permission) -> Result<Arc<Settings>, LaneProblem> {
        let settings = self.read_tentative(|tables| Ok(StoreView::new(tables).settings()));
        let settings = settings.map_err(unavailable)?;
        self.require_role(settings.required_role(permission))?;
        Ok(settings)
    }

    /// Adds an unknown item to the catalog so that it can be sold. This requires permission to override
    /// prices.
    async fn add_item(
        &self,
        code: &str,
        description: String,
        price: &str,
        tax: Option<catalog::TaxId>,
    ) -> Result<QueryReply, LaneProblem> {
        let read = self.read_tentative(|tables| {
            let store = StoreView::new(tables);
            let (settings, departments) = (store.settings(), store.departments()?);
            let tax = tax
                .and_then(|id| store.tax(&id))
                .or_else(|| store.tax(&STANDARD_TAX.into()));
            Ok((settings, departments, tax))
        });
        let (settings, departments, tax) = read.map_err(unavailable)?;
        let cashier = self.require_role(settings.required_role(Permission::OverridePrice))?;
        if catalog::code_contains_card_data(code) || catalog::contains_card_data(&description) {
            return Err(self.refusal_problem(Refusal::CardData));
        }
        let price = Money::parse(price, settings.currency);
        let price = price.map_err(|error| self.refusal_problem(Refusal::bad_amount(error)))?;
        let other = Department {
            id: "other".into(),
            name: i18n::store::OTHER_ITEMS
                .localize(settings.language)
                .to_owned(),
        };
        let item = Item {
            id: code.into(),
            description,
            department: other.id.clone(),
            brand: None,
            sold_by: Unit::Each,
            price,
            tax: tax.map_or_else(|| "none".into(), |tax| tax.id),
            age_min: None,
            deposit: None,
            codes: ItemCode::parse(code).into_iter().collect(),
            selling: SellingOptions::default(),
        };
        let is_known = departments.iter().any(|of| of.id == other.id);
        let department = (!is_known).then_some(Record::Department(other));
        let records = department.into_iter().chain([Record::Item(item)]);
        let edit = Edit::new(cashier.employee.0, records.collect());
        self.edit(edit).await.map_err(unavailable)?;
        Ok(QueryReply::Added)
    }

    pub(crate) fn language(&self) -> catalog::Language {
        self.shared.view.borrow().language
    }

    pub(crate) fn refusal_problem(&self, refusal: Refusal) -> LaneProblem {
        LaneProblem::from_refusal(refusal, self.language())
    }

    pub(crate) fn localized_problem(&self, text: i18n::Text) -> LaneProblem {
        unavailable(text.localize(self.language()))
    }

    pub(crate) fn problem_from_print_error(&self, error: &PrintRequestError) -> LaneProblem {
        unavailable(error.localize(self.language()))
    }

    /// Looks up a customer on behalf of the signed-in employee.
    pub async fn customer_profile(
        &self,
        number: &CustomerId,
    ) -> Result<CustomerProfile, LookupError> {
        self.audit_customer_access(vec![number.clone()]).await?;
        let known = self.read_customer_profile(number).map_err(unavailable)?;
        known.ok_or_else(|| LookupError::NotFound(self.localized_problem(missing::CUSTOMER)))
    }

    /// Searches for customers on behalf of the signed-in employee.
    pub async fn find_customers(&self, words: &str) -> Result<Vec<CustomerMatch>, LaneProblem> {
        let found = self.search_customers(words).await.map_err(unavailable)?;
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
        let currency = self.shared.view.borrow().currency;
        self.query(|queries| {
            let store = &queries.store;
            let Some(customer) = store.resolve_customer(number)? else {
                return Ok(None);
            };
            let history = store.history(&customer.id)?;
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

    /// Picks the items for the window's tiles. Each department contributes a few items that have no barcode.
    /// Items whose names start with different words are preferred.
    async fn tiles(&self) -> Result<Vec<ItemMatch>, LaneError> {
        let mut tiles: BTreeMap<String, Vec<(usize, ItemMatch)>> = BTreeMap::new();
        let mut kinds: BTreeMap<(String, String), usize> = BTreeMap::new();
        let mut after: Option<ItemId> = None;
        for _ in 0..TILE_PAGES_MAX {
            let page = self.read_tentative(|tables| {
                let store = StoreView::new(tables);
                let page = store.items_after(after.as_ref(), PAGE_SIZE)?;
                let last = page.last().map(|item| item.id.clone());
                let bare = page.iter().filter(|item| has_no_barcode(item));
                let bare: Vec<ItemMatch> = bare.map(|item| to_item_match(item, &store)).collect();
                Ok((last, bare))
            });
            let (last, bare) = page?;
            let Some(last) = last else {
                break;
            };
            after = Some(last);
            for item in bare {
                let kind = item.description.split([' ', ',']).next().unwrap_or("");
                let alike = kinds
                    .entry((item.department.clone(), kind.to_owned()))
                    .or_default();
                let place = *alike;
                *alike += 1;
                tiles
                    .entry(item.department.clone())
                    .or_default()
                    .push((place, item));
            }
            tokio::task::yield_now().await;
        }
        let mut all = Vec::new();
        for mut of_one in tiles.into_values() {
            of_one.sort_by_key(|(place, _)| *place);
            all.extend(of_one.into_iter().take(TILES_MAX).map(|(_, item)| item));
        }
        Ok(all)
    }
}

fn has_no_barcode(item: &Item) -> bool {
    !item
        .codes
        .iter()
        .any(|code| matches!(code, ItemCode::Gtin(_)))
}

pub(crate) fn unavailable(error: impl ToString) -> LaneProblem {
    LaneProblem::Unavailable {
        message: error.to_string(),
    }
}
