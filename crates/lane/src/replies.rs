//! What the lane answers to whoever stands before it, besides the commands of its register.

use std::collections::BTreeMap;

use api::{
    CustomerFound, CustomerKnown, ItemFound, OpenAt, Paper, Problem, PurchaseSummary, Query,
    QueryReply, ReceiptFound, SlipFound,
};
use catalog::{
    BookVersion, CustomerId, Department, Item, ItemCode, ItemId, Permission, Record, Reference,
    Role, Selling,
};
use devices::{Beside, ReportHead, ReportKind, text_of};
use i18n::missing;
use ledger::{Outcome, StoreView};
use money::{Money, Unit};
use sale::{Cashier, Command, Refusal, account_key, points_key};

use crate::register::search::{PAGE, describe};
use crate::{INVITATION_MINUTES, Lane, LaneError, NotKept, report_names};

/// The tax of goods that were named at a lane.
const STANDARD_TAX: &str = "standard";
/// The most rows of one answer.
const ROWS_MAX: usize = 100;
/// Pages of items among which keys for a window are looked for.
const TILE_PAGES_MAX: usize = 20;
/// The most keys of one department.
const TILES_MAX: usize = 48;

impl Lane {
    /// Answers a query. Whoever may have a report, approve or print is decided as for every other way in.
    pub async fn ask(&self, query: Query) -> Result<QueryReply, Problem> {
        match query {
            Query::Items { words } => reply(self.search(&words).await, QueryReply::Items),
            Query::Tiles => reply(self.tiles().await, QueryReply::Tiles),
            Query::Customers { words } => {
                self.find_customers(&words).await.map(QueryReply::Customers)
            }
            Query::Customer { customer } => self.known_customer(&customer).await,
            Query::Purchases { customer } => self.purchases(&customer).await,
            Query::Receipt { receipt } => {
                let found = self.receipt_of_any_store(&receipt).await;
                let (sold, _) = found.map_err(|error| self.not_kept(&error))?;
                Ok(QueryReply::Receipt(Box::new(
                    ReceiptFound::from(&sold).shown_as(&receipt),
                )))
            }
            Query::Slips => self.slips(),
            Query::OpenSales => reply(self.open_sales(), QueryReply::Slips),
            Query::GiftCard { number } => match self.gift_card_balance(&number).await? {
                Some(holds) => Ok(QueryReply::GiftCard { number, holds }),
                None => Err(self.refusal(Refusal::UnknownGiftCard { number })),
            },
            Query::Price { code } => match self.price_check(&code).map_err(unavailable)? {
                Ok(check) => Ok(QueryReply::Price(Box::new(check))),
                Err(refusal) => Err(self.refusal(refusal)),
            },
            Query::Why => match self.why().map_err(unavailable)? {
                Some(verdicts) => Ok(QueryReply::Why(verdicts)),
                None => Err(self.refusal(Refusal::NoSale)),
            },
            Query::ReportX => self.report_x(),
            Query::Exceptions => self.exceptions(),
            Query::Settle {
                number,
                decision,
                takes_published,
            } => self.decided(number, &decision, takes_published).await,
            Query::Print { receipt, paper } => self.print_paper(&receipt, paper).await,
            Query::Email { receipt, to } => self
                .email_receipt(&receipt, &to)
                .await
                .map(QueryReply::Emailing),
            Query::PrintElsewhere => match self.print_elsewhere(None).await {
                Ok(sent) => Ok(QueryReply::Sent(sent.said(self.language()))),
                Err(error) => Err(unavailable(error.said(self.language()))),
            },
            Query::AskApproval { command, reason } => self.ask_others(&command, &reason),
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
            | Query::GoodsFiles
            | Query::ImportGoods { .. } => {
                Err(unavailable("Only a register's own window can ask that."))
            }
            Query::Prove { employee, pin } => self.unlock(employee, &pin).await,
        }
    }

    async fn unlock(
        &self,
        employee: catalog::EmployeeId,
        pin: &sale::Pin,
    ) -> Result<QueryReply, Problem> {
        let holder = self.read(|tables| Ok(StoreView::new(tables).badge_holder(&pin.0)));
        let employee = holder
            .map_err(unavailable)?
            .map_or(employee, |holder| holder.id);
        let least = match self.working().cashier {
            Some(cashier) if cashier.employee == employee => Role::Cashier,
            _ => Role::Supervisor,
        };
        Ok(QueryReply::Proved(
            self.prove(&employee, pin, least).await?.name,
        ))
    }

    async fn print_paper(&self, receipt: &str, paper: Paper) -> Result<QueryReply, Problem> {
        let kept = match paper {
            Paper::Receipt => self.print_receipt(receipt).await,
            Paper::GiftReceipt => self.print_beside(Beside::GiftReceipt, receipt).await,
        };
        let kept = kept.map_err(|error| self.not_kept(&error));
        kept.map(|_| QueryReply::Printing)
    }

    fn slips(&self) -> Result<QueryReply, Problem> {
        let page = self.query(|queries| queries.store.put_aside_after(None, ROWS_MAX));
        let page = page.map_err(unavailable)?.into_iter();
        let found = page.map(|(slip, cart)| SlipFound::of(slip, &cart));
        let mut stranded = self.open_sales().map_err(unavailable)?;
        stranded.retain(|sale| sale.open_at.as_ref().is_some_and(|at| !at.is_reachable));
        Ok(QueryReply::Slips(
            stranded.into_iter().chain(found).collect(),
        ))
    }

    /// The open sales of other lanes, first of those that cannot be reached.
    pub fn open_sales(&self) -> Result<Vec<SlipFound>, LaneError> {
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
                    let at = OpenAt {
                        lane: lane.number,
                        cart: open.cart.id,
                        is_reachable: core.reaches(&lane),
                        lane_name: lane.name,
                    };
                    found.push(SlipFound {
                        open_at: Some(at),
                        ..SlipFound::of(String::new(), &open.cart)
                    });
                }
            }
            found.sort_by_key(|sale| sale.open_at.as_ref().map(|at| at.is_reachable));
            Ok(found)
        })
    }

    async fn purchases(&self, customer: &CustomerId) -> Result<QueryReply, Problem> {
        self.viewing(vec![customer.clone()]).await?;
        let page = self.query(|queries| queries.store.receipts_of(customer, None, ROWS_MAX));
        let page = page.map_err(unavailable)?;
        let page = page.ok_or_else(|| self.missing(missing::CUSTOMER))?;
        let found = page.into_iter().map(PurchaseSummary::from);
        Ok(QueryReply::Purchases(found.collect()))
    }

    fn exceptions(&self) -> Result<QueryReply, Problem> {
        self.needs(Role::Manager)?;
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
                    headline: record.kind.headline().said(language).to_owned(),
                    about: record.message.said(language),
                    holds_back: !store.held_back(record.number)?.is_empty(),
                })
            })
            .collect()
        });
        Ok(QueryReply::Exceptions(found.map_err(unavailable)?))
    }

    async fn decided(
        &self,
        number: u64,
        decision: &str,
        takes_published: bool,
    ) -> Result<QueryReply, Problem> {
        let manager = self.needs(Role::Manager)?.employee.0;
        self.settle(manager, number, decision, takes_published)
            .await?;
        Ok(QueryReply::Settled)
    }

    async fn invitation(&self) -> Result<QueryReply, Problem> {
        let manager = self.needs(Role::Manager)?;
        let code = self.invite_as(&manager.employee.0).await?;
        Ok(QueryReply::Invited {
            code: code.text(),
            valid_minutes: INVITATION_MINUTES,
        })
    }

    /// Who is signed in, if they may do what a role may.
    pub fn needs(&self, role: Role) -> Result<Cashier, Problem> {
        // They may have left, or lost their role, since they signed in.
        let cashier = self.working().cashier;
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

    /// Goods that nobody has named yet can be sold from now on, by whoever may change prices.
    async fn add_item(
        &self,
        code: &str,
        description: String,
        price: &str,
        tax: Option<catalog::TaxId>,
    ) -> Result<QueryReply, Problem> {
        let read = self.read(|tables| {
            let store = StoreView::new(tables);
            let (settings, departments) = (store.settings(), store.departments()?);
            let tax = tax
                .and_then(|id| store.tax(&id))
                .or_else(|| store.tax(&STANDARD_TAX.into()));
            Ok((settings, departments, tax))
        });
        let (settings, departments, tax) = read.map_err(unavailable)?;
        let cashier = self.needs(settings.role_for(Permission::OverridePrice))?;
        if catalog::code_holds_card_data(code) || catalog::holds_card_data(&description) {
            return Err(self.refusal(Refusal::CardData));
        }
        let price = Money::parse(price, settings.currency);
        let price = price.map_err(|error| self.refusal(Refusal::amount(error)))?;
        let other = Department {
            id: "other".into(),
            name: i18n::shop::OTHER_GOODS.said(settings.language).to_owned(),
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
            selling: Selling::default(),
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

    fn ask_others(&self, command: &Command, reason: &str) -> Result<QueryReply, Problem> {
        match self.ask_approval(command, reason).map_err(unavailable)? {
            Ok(asked) => Ok(QueryReply::Asked(Box::new(asked))),
            Err(refusal) => Err(self.refusal(refusal)),
        }
    }

    pub(crate) fn language(&self) -> catalog::Language {
        self.shared.view.borrow().language
    }

    pub(crate) fn refusal(&self, refusal: Refusal) -> Problem {
        Problem::refused(refusal, self.language())
    }

    pub(crate) fn missing(&self, what: i18n::Text) -> Problem {
        unavailable(what.said(self.language()))
    }

    pub(crate) fn not_kept(&self, error: &NotKept) -> Problem {
        unavailable(error.said(self.language()))
    }

    async fn known_customer(&self, number: &CustomerId) -> Result<QueryReply, Problem> {
        self.viewing(vec![number.clone()]).await?;
        match self.customer(number).map_err(unavailable)? {
            Some(known) => Ok(QueryReply::Customer(Box::new(known))),
            None => Err(self.missing(missing::CUSTOMER)),
        }
    }

    /// Searches customers for whoever is signed in.
    pub async fn find_customers(&self, words: &str) -> Result<Vec<CustomerFound>, Problem> {
        let found = self.customers(words).await.map_err(unavailable)?;
        self.viewing(found.iter().map(|one| one.id.clone()).collect())
            .await?;
        self.consult(|register, context| {
            let found = found.into_iter().map(|one| CustomerFound {
                saves: sale::saving_for(register, &one.id, context),
                ..one.into()
            });
            found.collect()
        })
        .map_err(unavailable)
    }

    /// The customer for whom a number stands, with what they bought.
    pub fn customer(&self, number: &CustomerId) -> Result<Option<CustomerKnown>, LaneError> {
        let currency = self.shared.view.borrow().currency;
        self.query(|queries| {
            let store = &queries.store;
            let Some(customer) = store.customer_of(number)? else {
                return Ok(None);
            };
            let history = store.history(&customer.id)?;
            let points = store.credit_minor(&points_key(&customer.id))?;
            let owed = store.credit_minor(&account_key(&customer.id))?;
            Ok(Some(CustomerKnown {
                found: customer.into(),
                receipts: history.receipts,
                spent: Money::from_minor(history.spent_minor, currency),
                points: points.unwrap_or(0),
                owed: Money::from_minor(owed.unwrap_or(0), currency),
            }))
        })
    }

    fn report_x(&self) -> Result<QueryReply, Problem> {
        let register = self.working();
        let tally = &register.period;
        let read = self.read(|tables| {
            let store = StoreView::new(tables);
            Ok((store.settings(), report_names(tally, &store)?))
        });
        let (settings, names) = read.map_err(unavailable)?;
        self.needs(settings.role_for(Permission::ReportX))?;
        let view = self.shared.view.borrow().clone();
        let head = ReportHead {
            store_name: view.store_name.clone(),
            kind: match register.is_training {
                true => ReportKind::TrainingX,
                false => ReportKind::X,
            },
            lane_name: view.lane_name.clone(),
            at: view.now,
            language: view.language,
            // It is read on a screen, and counts as no paper.
            reprint: false,
            names,
        };
        Ok(QueryReply::Report(text_of(&devices::report(
            &head,
            tally,
            view.currency,
        ))))
    }

    /// A few goods without a barcode of each department, those that differ most first.
    async fn tiles(&self) -> Result<Vec<ItemFound>, LaneError> {
        let mut tiles: BTreeMap<String, Vec<(usize, ItemFound)>> = BTreeMap::new();
        let mut kinds: BTreeMap<(String, String), usize> = BTreeMap::new();
        let mut after: Option<ItemId> = None;
        for _ in 0..TILE_PAGES_MAX {
            let page = self.read(|tables| {
                let store = StoreView::new(tables);
                let page = store.items_after(after.as_ref(), PAGE)?;
                let last = page.last().map(|item| item.id.clone());
                let bare = page.iter().filter(|item| has_no_barcode(item));
                let bare: Vec<ItemFound> = bare.map(|item| describe(item, &store)).collect();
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

fn reply<T>(read: Result<T, LaneError>, kind: fn(T) -> QueryReply) -> Result<QueryReply, Problem> {
    read.map(kind).map_err(unavailable)
}

fn has_no_barcode(item: &Item) -> bool {
    !item
        .codes
        .iter()
        .any(|code| matches!(code, ItemCode::Gtin(_)))
}

pub(crate) fn unavailable(error: impl ToString) -> Problem {
    Problem::Unavailable {
        message: error.to_string(),
    }
}
