//! Answers the window's queries, as opposed to the register's commands.

use std::collections::BTreeMap;

use api::{
    CustomerMatch, CustomerProfile, ItemMatch, LaneProblem, OpenSaleLocation, PurchaseSummary,
    Query, QueryReply, ReceiptLookup, ReceiptVariant, SuspendedSaleSummary,
};
use catalog::{
    BookVersion, CustomerId, Department, Item, ItemCode, ItemId, Permission, Record, Reference,
    Role, SellingOptions,
};
use devices::{ReceiptAttachment, ReportHeader, ReportKind, render_text};
use i18n::missing;
use ledger::{Outcome, StoreView};
use model::{Cashier, Command, Refusal, account_key, points_key};
use money::{Money, Unit};

use crate::register::search::{PAGE, describe};
use crate::{INVITATION_MINUTES, Lane, LaneError, PrintRequestError, report_names};

/// The default tax for items that are created at a lane.
const STANDARD_TAX: &str = "standard";
/// The maximum number of rows in one response.
const ROWS_MAX: usize = 100;
/// The maximum number of item pages scanned for the window's tiles.
const TILE_PAGES_MAX: usize = 20;
/// The maximum number of tiles per department.
const TILES_MAX: usize = 48;

impl Lane {
    /// Answers a query. Permissions for reports, approvals and printing are checked the same way as for every
    /// other interface.
    pub async fn handle_query(&self, query: Query) -> Result<QueryReply, LaneProblem> {
        match query {
            Query::Items { text } => reply(self.search(&text).await, QueryReply::Items),
            Query::Tiles => reply(self.tiles().await, QueryReply::Tiles),
            Query::Customers { text } => {
                self.find_customers(&text).await.map(QueryReply::Customers)
            }
            Query::Customer { customer } => self.known_customer(&customer).await,
            Query::Purchases { customer } => self.purchases(&customer).await,
            Query::Receipt { receipt } => {
                let found = self.receipt_from_any_store(&receipt).await;
                let (sold, _) = found.map_err(|error| self.print_problem(&error))?;
                Ok(QueryReply::Receipt(Box::new(
                    ReceiptLookup::from(&sold).for_presented_code(&receipt),
                )))
            }
            Query::SuspendedSales => self.suspended_sales(),
            Query::OpenSales => reply(self.open_sales(), QueryReply::SuspendedSales),
            Query::GiftCard { number } => match self.gift_card_balance(&number).await? {
                Some(balance) => Ok(QueryReply::GiftCard { number, balance }),
                None => Err(self.refusal(Refusal::UnknownGiftCard { number })),
            },
            Query::Price { code } => match self.price_check(&code).map_err(unavailable)? {
                Ok(check) => Ok(QueryReply::Price(Box::new(check))),
                Err(refusal) => Err(self.refusal(refusal)),
            },
            Query::ExplainPrice => match self.explain_promotions().map_err(unavailable)? {
                Some(verdicts) => Ok(QueryReply::ExplainPrice(verdicts)),
                None => Err(self.refusal(Refusal::NoSale)),
            },
            Query::ReportX => self.report_x(),
            Query::Exceptions => self.exceptions(),
            Query::Settle {
                number,
                decision,
                accept_published,
            } => {
                self.settle_as_manager(number, &decision, accept_published)
                    .await
            }
            Query::Print { receipt, variant } => self.print_document(&receipt, variant).await,
            Query::Email { receipt, to } => self
                .email_receipt(&receipt, &to)
                .await
                .map(QueryReply::Emailing),
            Query::RedirectPrintJobs => match self.redirect_print_jobs(None).await {
                Ok(sent) => Ok(QueryReply::Redirected(sent.localize(self.language()))),
                Err(error) => Err(unavailable(error.localize(self.language()))),
            },
            Query::AskApproval { command, reason } => {
                self.request_remote_approval(&command, &reason)
            }
            Query::Approve { id, employee, pin } => self
                .approve(&id, employee, pin)
                .await
                .map(|_| QueryReply::Approved),
            Query::AddItem {
                code,
                description,
                price,
                tax,
            } => self.add_item(&code, description, &price, tax).await,
            Query::Invite => self.invitation().await,
            Query::SetUp { .. }
            | Query::Join { .. }
            | Query::ItemFiles
            | Query::ImportItems { .. } => {
                Err(unavailable("Only a register's own window can ask that."))
            }
            Query::Unlock { employee, pin } => self.unlock(employee, &pin).await,
        }
    }

    async fn unlock(
        &self,
        employee: catalog::EmployeeId,
        pin: &model::Pin,
    ) -> Result<QueryReply, LaneProblem> {
        let holder = self.read(|tables| Ok(StoreView::new(tables).badge_holder(&pin.0)));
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
        paper: ReceiptVariant,
    ) -> Result<QueryReply, LaneProblem> {
        let queued = match paper {
            ReceiptVariant::Receipt => self.print_receipt(receipt).await,
            ReceiptVariant::GiftReceipt => {
                self.print_attachment(ReceiptAttachment::GiftReceipt, receipt)
                    .await
            }
        };
        let queued = queued.map_err(|error| self.print_problem(&error));
        queued.map(|_| QueryReply::Printing)
    }

    fn suspended_sales(&self) -> Result<QueryReply, LaneProblem> {
        let page = self.query(|queries| queries.store.suspended_after(None, ROWS_MAX));
        let page = page.map_err(unavailable)?.into_iter();
        let found = page.map(|(slip, cart)| SuspendedSaleSummary::of(slip, &cart));
        let mut stranded = self.open_sales().map_err(unavailable)?;
        stranded.retain(|sale| sale.open_at.as_ref().is_some_and(|at| !at.is_reachable));
        Ok(QueryReply::SuspendedSales(
            stranded.into_iter().chain(found).collect(),
        ))
    }

    /// Returns the other lanes' open sales, with those of unreachable lanes first.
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
                        ..SuspendedSaleSummary::of(String::new(), &open.cart)
                    });
                }
            }
            found.sort_by_key(|sale| sale.open_at.as_ref().map(|at| at.is_reachable));
            Ok(found)
        })
    }

    async fn purchases(&self, customer: &CustomerId) -> Result<QueryReply, LaneProblem> {
        self.audit_customer_access(vec![customer.clone()]).await?;
        let page = self.query(|queries| queries.store.receipts_of(customer, None, ROWS_MAX));
        let page = page.map_err(unavailable)?;
        let page = page.ok_or_else(|| self.missing(missing::CUSTOMER))?;
        let found = page.into_iter().map(PurchaseSummary::from);
        Ok(QueryReply::Purchases(found.collect()))
    }

    fn exceptions(&self) -> Result<QueryReply, LaneProblem> {
        self.require_role(Role::Manager)?;
        let language = self.language();
        let found = self.read(|tables| {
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
                    blocks_publication: !store.held_back(record.number)?.is_empty(),
                })
            })
            .collect()
        });
        Ok(QueryReply::Exceptions(found.map_err(unavailable)?))
    }

    async fn settle_as_manager(
        &self,
        number: u64,
        decision: &str,
        accept_published: bool,
    ) -> Result<QueryReply, LaneProblem> {
        let manager = self.require_role(Role::Manager)?.employee.0;
        self.settle_exception(manager, number, decision, accept_published)
            .await?;
        Ok(QueryReply::Settled)
    }

    async fn invitation(&self) -> Result<QueryReply, LaneProblem> {
        let manager = self.require_role(Role::Manager)?;
        let code = self.invite_as(&manager.employee.0).await?;
        Ok(QueryReply::Invited {
            code: code.text(),
            valid_minutes: INVITATION_MINUTES,
        })
    }

    /// Returns the signed-in cashier if they have at least the given role.
    pub fn require_role(&self, role: Role) -> Result<Cashier, LaneProblem> {
        // The cashier may have left or lost their role since signing in.
        let cashier = self.working_register().cashier;
        let known = self.read(|tables| {
            Ok(cashier
                .as_ref()
                .and_then(|cashier| StoreView::new(tables).employee(&cashier.employee)))
        });
        let known = known.map_err(unavailable)?;
        match cashier
            .filter(|cashier| known.is_none_or(|known| !known.left && known.role >= cashier.role))
        {
            None => Err(self.refusal(Refusal::NotSignedIn)),
            Some(cashier) if cashier.role < role => {
                Err(self.refusal(Refusal::NotAllowed { needs: role }))
            }
            Some(cashier) => Ok(cashier),
        }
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
        let read = self.read(|tables| {
            let store = StoreView::new(tables);
            let (settings, departments) = (store.settings(), store.departments()?);
            let tax = tax
                .and_then(|id| store.tax(&id))
                .or_else(|| store.tax(&STANDARD_TAX.into()));
            Ok((settings, departments, tax))
        });
        let (settings, departments, tax) = read.map_err(unavailable)?;
        let cashier = self.require_role(settings.role_for(Permission::OverridePrice))?;
        if catalog::code_contains_card_data(code) || catalog::contains_card_data(&description) {
            return Err(self.refusal(Refusal::CardData));
        }
        let price = Money::parse(price, settings.currency);
        let price = price.map_err(|error| self.refusal(Refusal::amount(error)))?;
        let other = Department {
            id: "other".into(),
            name: i18n::shop::OTHER_ITEMS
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
            earlier_prices: Vec::new(),
            price_since: BookVersion::default(),
            tax: tax.map_or_else(|| "none".into(), |tax| tax.id),
            age_min: None,
            deposit: None,
            codes: ItemCode::parse(code).into_iter().collect(),
            selling: SellingOptions::default(),
        };
        let is_known = departments.iter().any(|of| of.id == other.id);
        let department = (!is_known).then_some(Record::Department(other));
        let records = department.into_iter().chain([Record::Item(item)]);
        let change = ledger::Proposal::Reference {
            at_ms: self.shared.core.clock.wall_ms(),
            author: cashier.employee.0,
            records: records.collect(),
        };
        match self.propose(&change).await.map_err(unavailable)? {
            Outcome::Refused { reason } => Err(unavailable(reason)),
            _ => Ok(QueryReply::Added),
        }
    }

    fn request_remote_approval(
        &self,
        command: &Command,
        reason: &str,
    ) -> Result<QueryReply, LaneProblem> {
        match self
            .request_approval(command, reason)
            .map_err(unavailable)?
        {
            Ok(asked) => Ok(QueryReply::ApprovalRequested(Box::new(asked))),
            Err(refusal) => Err(self.refusal(refusal)),
        }
    }

    pub(crate) fn language(&self) -> catalog::Language {
        self.shared.view.borrow().language
    }

    pub(crate) fn refusal(&self, refusal: Refusal) -> LaneProblem {
        LaneProblem::refused(refusal, self.language())
    }

    pub(crate) fn missing(&self, what: i18n::Text) -> LaneProblem {
        unavailable(what.localize(self.language()))
    }

    pub(crate) fn print_problem(&self, error: &PrintRequestError) -> LaneProblem {
        unavailable(error.localize(self.language()))
    }

    async fn known_customer(&self, number: &CustomerId) -> Result<QueryReply, LaneProblem> {
        self.audit_customer_access(vec![number.clone()]).await?;
        match self.customer(number).map_err(unavailable)? {
            Some(known) => Ok(QueryReply::Customer(Box::new(known))),
            None => Err(self.missing(missing::CUSTOMER)),
        }
    }

    /// Searches for customers on behalf of the signed-in employee.
    pub async fn find_customers(&self, words: &str) -> Result<Vec<CustomerMatch>, LaneProblem> {
        let found = self.customers(words).await.map_err(unavailable)?;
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
    pub fn customer(&self, number: &CustomerId) -> Result<Option<CustomerProfile>, LaneError> {
        let currency = self.shared.view.borrow().currency;
        self.query(|queries| {
            let store = &queries.store;
            let Some(customer) = store.customer_of(number)? else {
                return Ok(None);
            };
            let history = store.history(&customer.id)?;
            let points = store.credit_minor(&points_key(&customer.id))?;
            let owed = store.credit_minor(&account_key(&customer.id))?;
            Ok(Some(CustomerProfile {
                found: customer.into(),
                receipts: history.receipts,
                spent: Money::from_minor(history.spent_minor, currency),
                points: points.unwrap_or(0),
                owed: Money::from_minor(owed.unwrap_or(0), currency),
            }))
        })
    }

    fn report_x(&self) -> Result<QueryReply, LaneProblem> {
        let register = self.working_register();
        let tally = &register.period;
        let read = self.read(|tables| {
            let store = StoreView::new(tables);
            Ok((store.settings(), report_names(tally, &store)?))
        });
        let (settings, names) = read.map_err(unavailable)?;
        self.require_role(settings.role_for(Permission::ReportX))?;
        let view = self.shared.view.borrow().clone();
        let head = ReportHeader {
            store_name: view.store_name.clone(),
            kind: if register.is_training {
                ReportKind::TrainingX
            } else {
                ReportKind::X
            },
            lane_name: view.lane_name.clone(),
            at: view.now,
            language: view.language,
            // The report is only shown on screen, so it does not count as printed.
            reprint: false,
            names,
        };
        Ok(QueryReply::Report(render_text(&devices::report(
            &head,
            tally,
            view.currency,
        ))))
    }

    /// Picks a few items without a barcode from each department, favoring variety.
    async fn tiles(&self) -> Result<Vec<ItemMatch>, LaneError> {
        let mut tiles: BTreeMap<String, Vec<(usize, ItemMatch)>> = BTreeMap::new();
        let mut kinds: BTreeMap<(String, String), usize> = BTreeMap::new();
        let mut after: Option<ItemId> = None;
        for _ in 0..TILE_PAGES_MAX {
            let page = self.read(|tables| {
                let store = StoreView::new(tables);
                let page = store.items_after(after.as_ref(), PAGE)?;
                let last = page.last().map(|item| item.id.clone());
                let bare = page.iter().filter(|item| has_no_barcode(item));
                let bare: Vec<ItemMatch> = bare.map(|item| describe(item, &store)).collect();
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

fn reply<T>(
    read: Result<T, LaneError>,
    kind: fn(T) -> QueryReply,
) -> Result<QueryReply, LaneProblem> {
    read.map(kind).map_err(unavailable)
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
