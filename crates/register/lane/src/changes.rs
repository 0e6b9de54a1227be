//! Changes reference data by carrying out the decisions of the `admin` crate, and imports card results. Changes are
//! journaled on this lane, so they need no quorum.

pub mod access_changes;
pub mod forms;
pub mod opening_balances;
mod sample_data;
pub mod setup;
mod staff;

use std::collections::BTreeSet;
use std::sync::Arc;

use admin::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, Decision, DecisionSite,
    EmployeeEdit,
};
use api::{AdminReply, ChangeReply, LaneProblem, SavedRecords, request};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Record, Reference,
    Settings, TaxCategory, TaxId,
};
use ledger::{Edit, StoreView};
use model::{CardResult, LocalTime, Refusal};
use providers::run_on_worker;

use crate::access::{AccessControl, Caller};
use crate::backups::Backups;
use crate::head_office::card_results;
use crate::receipts::Receipts;
use crate::register::PinHash;
use crate::shared::Answer;
use crate::store::edits::EditError;
use crate::store::{Store, validation};

/// The number of items read at once.
const PAGE_ITEMS: usize = 1000;

/// Changes reference data, employees and credentials.
#[derive(Clone)]
pub struct Changes {
    pub(crate) store: Arc<Store>,
    pub(crate) access: Arc<AccessControl>,
    pub(crate) backups: Arc<Backups>,
    pub(crate) receipts: Arc<Receipts>,
    pub(crate) pin_hasher: PinHash,
    /// Held while a change is decided and journaled, so that two new items never get the same number or code.
    pub(crate) editing: Arc<tokio::sync::Mutex<()>>,
}

impl request::changes::Handler for Changes {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn change(&self, caller: &Caller, request: Box<AdminRequest>) -> Answer<AdminReply> {
        let is_at_register = matches!(caller, Caller::Register(_));
        let is_item = matches!(request.command, AdminCommand::SaveItem { .. });
        if is_at_register && is_item && self.store.working_register().is_training {
            return self.store.refuse(Refusal::InTraining);
        }

        // Whoever changes their own PIN at the register stays signed in.
        let idle_lock = &self.access.idle_lock;
        let _entry = is_at_register.then(|| idle_lock.begin_pin_entry());
        let reply = self.administer(caller.actor(), *request).await;
        if is_at_register {
            idle_lock.remember_pin(&caller.name().into());
        }

        match reply? {
            AdminReply::Refusal(refusal @ AdminRefusal::Forbidden(_)) => {
                Err(self.store.admin_problem(refusal))
            }
            reply => Ok(reply),
        }
    }

    async fn submit(&self, caller: &Caller, request: Box<AdminRequest>) -> Answer<ChangeReply> {
        let browser = caller.browser()?;
        self.change_once(browser, self.administer_form(browser, *request))
            .await
    }

    async fn undo(
        &self,
        caller: &Caller,
        change: String,
        is_confirmed: bool,
    ) -> Answer<ChangeReply> {
        let browser = caller.browser()?;
        self.change_once(browser, self.revert(browser, &change, is_confirmed))
            .await
    }

    async fn print_badge(
        &self,
        caller: &Caller,
        employee: EmployeeId,
        revoke: bool,
    ) -> Answer<ChangeReply> {
        let browser = caller.browser()?;
        self.change_once(browser, self.replace_badge(browser, &employee, revoke))
            .await
    }

    async fn open_balances(
        &self,
        caller: &Caller,
        balances: Vec<catalog::ImportedBalance>,
        dry_run: bool,
    ) -> Answer<api::OpenedBalances> {
        let browser = caller.browser()?;
        if !dry_run {
            self.access
                .require_office_approval(browser, &browser.summary, &balances)?;
        }
        Ok(self
            .import_balances(&browser.actor, &balances, dry_run)
            .await?)
    }

    async fn remove_sample_data(&self, caller: &Caller) -> Answer<()> {
        self.remove_samples(caller.name().into()).await
    }

    async fn record_card_results(&self, caller: &Caller, results: Vec<CardResult>) -> Answer<u64> {
        Ok(self
            .import_card_results(caller.name(), results, false)
            .await?)
    }
}

impl Changes {
    /// Decides on a request without changing anything. For a large file, this computes for a long time.
    pub fn decide_change(&self, actor: &Actor, request: AdminRequest) -> Answer<Decision> {
        let pin_hash = match &request.command {
            AdminCommand::SaveEmployee(EmployeeEdit { pin: Some(pin), .. }) => {
                self.hash_new_pin(pin).ok()
            }
            _ => None,
        };
        let now = self.store.view.borrow().now;

        Ok(self.store.view_tentative(|store| {
            let state = LaneState {
                store,
                number: ledger::short_lane_number(self.store.identity().number),
                now,
                pin_hash,
            };
            let decision = admin::decide(actor, request, &state);
            store.check_read_errors()?;
            Ok(decision)
        })?)
    }

    /// Decides on a request, and journals the change in the actor's name.
    pub async fn administer(&self, actor: &Actor, request: AdminRequest) -> Answer<AdminReply> {
        self.administer_with(actor, request, |_, _| Ok(())).await
    }

    /// Saves records that the lane has put together itself, for an author whom the caller has authorized.
    pub async fn save_records(&self, author: &str, records: Vec<Record>) -> Answer<()> {
        let request = AdminRequest::new(AdminCommand::SaveRecords(records)).confirmed();
        match self
            .administer(&Actor::unrestricted(author), request)
            .await?
        {
            AdminReply::Refusal(refusal) => Err(self.store.admin_problem(refusal)),
            AdminReply::Saved(_) | AdminReply::Question(_) => Ok(()),
        }
    }

    /// Saves what a store keeps when it joins a chain. Its taxes overrule the chain's, and its promotions make room.
    /// Each of the `scheduled` taxes comes with its start.
    pub(crate) async fn keep_on_joining(
        &self,
        actor: &Actor,
        taxes: Vec<Record>,
        scheduled: Vec<(u64, Record)>,
        promotions: Vec<Record>,
    ) -> Answer<()> {
        let mut edits = vec![(taxes, None, true), (promotions, None, false)];
        edits.extend(
            scheduled
                .into_iter()
                .map(|(ms, tax)| (vec![tax], Some(ms), true)),
        );

        for (records, starts_ms, overrules) in edits {
            let writes = records.into_iter().map(Into::into).collect();
            let request = AdminRequest::new(AdminCommand::Import(writes)).confirmed();
            let amend = |edit: &mut Edit, _: &[Record]| {
                edit.starts_ms = starts_ms;
                edit.overrules_publications = overrules;
                Ok(())
            };

            if let AdminReply::Refusal(refusal) =
                self.administer_with(actor, request, amend).await?
            {
                return Err(self.store.admin_problem(refusal));
            }
        }
        Ok(())
    }

    /// Like [`Self::administer`], but lets `amend` complete or stop the edit before it is journaled. It also
    /// receives the records as they will be.
    pub(crate) async fn administer_with(
        &self,
        actor: &Actor,
        request: AdminRequest,
        amend: impl FnOnce(&mut Edit, &[Record]) -> Answer<()>,
    ) -> Answer<AdminReply> {
        let unusable = |reason| AdminReply::Refusal(AdminRefusal::Unusable(reason));

        // Two requests must not be given the same unused id.
        let _turn = self.editing.lock().await;
        let mut edit = Edit::new(&actor.name, Vec::new());

        let changes = self.clone();
        let author = actor.clone();
        let work = async move { changes.decide_change(&author, request) };
        let decision = run_on_worker(&self.store.core.disk, "edit", work).await;
        let change = match decision.map_err(LaneProblem::internal)?? {
            Decision::Change(change) => change,
            Decision::Question(questions) => return Ok(AdminReply::Question(questions)),
            Decision::Refusal(refusal) => return Ok(AdminReply::Refusal(refusal)),
        };

        let (settings, version) = self
            .store
            .view_tentative(|store| Ok((store.settings(), store.version())))?;
        if let Some(starts) = &change.starts {
            match validation::parse_start_time(starts, &settings.time_zone, 0) {
                Ok(ms) if ms > self.store.core.clock.wall_ms() => edit.starts_ms = Some(ms),
                Ok(_) => {}
                Err(reason) => return Ok(unusable(reason)),
            }
        }

        let mut saved = Box::new(SavedRecords {
            version,
            item: None,
            employee: None,
            skipped: change.skipped,
        });
        for record in &change.records {
            match record {
                Record::Item(item) if saved.item.is_none() => saved.item = Some(item.clone()),
                Record::Employee(one) => saved.employee = Some(one.clone().into()),
                _ => {}
            }
        }

        edit.writes = change.writes;
        amend(&mut edit, &change.records)?;
        if !edit.writes.is_empty() || edit.form.is_some() {
            saved.version = match self.store.edit(edit).await {
                Ok(version) => version,
                Err(EditError::Refused(reason)) => return Ok(unusable(reason)),
                Err(error) => return Err(error.into()),
            };
        }
        Ok(AdminReply::Saved(saved))
    }

    /// Records the results from an acquirer's report, and returns the number of offline payments that got one.
    pub async fn import_card_results(
        &self,
        author: &str,
        results: Vec<CardResult>,
        dry_run: bool,
    ) -> Result<u64, EditError> {
        card_results::record(&self.store.register, results, Some(author), dry_run).await
    }
}

/// A snapshot of the store. Read errors are reported afterward by [`StoreView::check_read_errors`].
struct LaneState<'a, 't> {
    store: &'a StoreView<'t>,
    number: u32,
    now: LocalTime,
    pin_hash: Option<String>,
}

impl Reference for LaneState<'_, '_> {
    fn store_tag(&self) -> Option<catalog::StoreTag> {
        self.store.store_tag()
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.store.item(id)
    }

    fn recall(&self, item: &ItemId, issuer: catalog::RecallIssuer) -> Option<catalog::Recall> {
        self.store.recall(item, issuer)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        self.store.item_by_code(code)
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.store.department(id)
    }

    fn departments(&self) -> Vec<Department> {
        Reference::departments(self.store)
    }

    fn has_stock(&self, item: &ItemId) -> bool {
        self.store.has_stock(item)
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        self.store.other_stores_item(number)
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.store.tax(id)
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.store.employee(id)
    }

    fn customer(&self, id: &catalog::CustomerId) -> Option<catalog::Customer> {
        self.store.customer(id)
    }

    fn settings(&self) -> Arc<Settings> {
        self.store.settings()
    }
}

impl AdminState for LaneState<'_, '_> {
    fn site(&self) -> DecisionSite {
        DecisionSite::Lane(self.number)
    }

    fn now(&self) -> LocalTime {
        self.now
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        self.store
            .defer_error(self.store.taxes())
            .unwrap_or_default()
    }

    fn employees(&self) -> Vec<Employee> {
        self.store
            .defer_error(self.store.employees())
            .unwrap_or_default()
    }

    fn promotions(&self) -> String {
        let file = self.store.promotions_at(self.store.version());
        self.store.defer_error(file).flatten().unwrap_or_default()
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        let mut after = None;
        loop {
            let page = self.store.items_after(after.as_ref(), PAGE_ITEMS);
            let page = self.store.defer_error(page).unwrap_or_default();
            let Some(last) = page.last() else {
                return false;
            };
            if page.iter().any(&mut *is_wanted) {
                return true;
            }
            after = Some(last.id.clone());
        }
    }

    fn cost(&self, item: &ItemId) -> Option<money::UnitCost> {
        self.store
            .defer_error(self.store.stock_level(item))??
            .stock
            .cost
    }

    fn is_from_head_office(&self, record: &Record) -> bool {
        self.store.defer_error(self.store.is_published(record)) == Some(true)
    }

    fn scheduled_among(&self, items: &BTreeSet<&ItemId>) -> BTreeSet<ItemId> {
        let scheduled = self.store.defer_error(self.store.scheduled_items());
        scheduled
            .into_iter()
            .flatten()
            .filter(|id| items.contains(id))
            .collect()
    }

    fn scheduled_writes(&self, keys: &BTreeSet<&catalog::RecordKey>) -> Vec<admin::ScheduledWrite> {
        let ids = self.store.defer_error(self.store.scheduled_change_sets());
        let sets = ids.into_iter().flatten().filter_map(|id| {
            self.store
                .defer_error(self.store.scheduled_change_set(&id))?
        });

        let mut writes = Vec::new();
        for set in sets {
            let starts_ms = set.id.ms;
            let wanted = set
                .changes
                .iter()
                .filter(|it| keys.contains(&it.record.key()));
            let stated = wanted.filter_map(|it| it.scheduled_write(starts_ms));
            writes.extend(stated.map(|write| admin::ScheduledWrite { starts_ms, write }));
        }
        writes
    }

    fn shipped_elsewhere(&self, items: &BTreeSet<&ItemId>) -> BTreeSet<(ItemId, String)> {
        let shipped = self.store.defer_error(self.store.shipped_items());

        // The goods may have left before their item was merged.
        let current = shipped.into_iter().flatten().filter_map(|(id, store)| {
            Some(((self as &dyn Reference).current_item(&id)?.id, store))
        });
        current.filter(|(id, _)| items.contains(id)).collect()
    }

    fn recent_sales(&self, limit: usize) -> Vec<Vec<(ItemId, money::Quantity)>> {
        let receipts = self
            .store
            .defer_error(self.store.recent_receipts(None, None, limit));
        receipts
            .iter()
            .flatten()
            .map(model::Receipt::sold_quantities)
            .collect()
    }

    fn is_reserved_code(&self, code: &str) -> bool {
        sale::is_reserved_code(code, self.store, self.store)
    }

    fn new_pin_hash(&self) -> Option<String> {
        self.pin_hash.clone()
    }
}
