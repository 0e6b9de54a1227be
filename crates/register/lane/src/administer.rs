//! Carries out the decisions of the `admin` crate. Changes are change sets, so they need no quorum.

use std::sync::Arc;

use admin::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, ChangedRecord, Decision,
    DecisionSite, EmployeeEdit,
};
use api::{AdminReply, LaneProblem, SavedRecords};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Record, Reference,
    Settings, TaxCategory, TaxId,
};
use ledger::{Edit, StoreView};
use model::{LocalTime, Refusal};
use providers::run_on_worker;

use crate::edits::EditError;
use crate::replies::unavailable;
use crate::{Lane, validation};

/// The number of items read at once.
const PAGE_ITEMS: usize = 1000;

impl Lane {
    /// Decides on a request without changing anything. For a large file, this computes for a long time.
    pub fn decide_change(
        &self,
        actor: &Actor,
        request: AdminRequest,
    ) -> Result<Decision, LaneProblem> {
        let pin_hash = match &request.command {
            AdminCommand::SaveEmployee(EmployeeEdit { pin: Some(pin), .. }) => {
                self.hash_new_pin(pin).ok()
            }
            _ => None,
        };
        let now = self.view.borrow().now;

        Ok(self.view_tentative(|store| {
            let state = LaneState {
                store,
                number: ledger::short_lane_number(self.identity().number),
                now,
                pin_hash,
            };
            let decision = admin::decide(actor, request, &state);
            store.check_read_errors()?;
            Ok(decision)
        })?)
    }

    /// Decides on a request, and journals the change in the actor's name.
    pub async fn administer(
        &self,
        actor: &Actor,
        request: AdminRequest,
    ) -> Result<AdminReply, LaneProblem> {
        self.administer_with(actor, request, |_| Ok(())).await
    }

    /// Like [`Lane::administer`], but lets `amend` complete or stop the edit before it is journaled.
    pub(crate) async fn administer_with<E: From<LaneProblem>>(
        &self,
        actor: &Actor,
        request: AdminRequest,
        amend: impl FnOnce(&mut Edit) -> Result<(), E>,
    ) -> Result<AdminReply, E> {
        let unusable = |reason| AdminReply::Refusal(AdminRefusal::Unusable(reason));

        // Two requests must not be given the same unused id.
        let _turn = self.items.editing.lock().await;
        let mut edit = Edit::new(&actor.name, Vec::new());
        edit.only_stated = matches!(request.command, AdminCommand::SaveItem { .. });
        if let AdminCommand::ImportRecords { stated, .. } = &request.command {
            edit.stated.clone_from(stated);
        }

        let lane = self.clone();
        let author = actor.clone();
        let work = async move { lane.decide_change(&author, request) };
        let decision = run_on_worker(&self.core.disk, "edit", work).await;
        let change = match decision.map_err(unavailable)?? {
            Decision::Change(change) => change,
            Decision::Question(questions) => return Ok(AdminReply::Question(questions)),
            Decision::Refusal(refusal) => return Ok(AdminReply::Refusal(refusal)),
        };

        let (settings, version) = self
            .view_tentative(|store| Ok((store.settings(), store.version())))
            .map_err(unavailable)?;
        if let Some(starts) = &change.starts {
            match validation::parse_start_time(starts, &settings.time_zone, 0) {
                Ok(ms) if ms > self.core.clock.wall_ms() => edit.starts_ms = Some(ms),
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
        for ChangedRecord { record, fields } in change.records {
            match &record {
                Record::Item(item) if saved.item.is_none() => saved.item = Some(item.clone()),
                Record::Employee(one) => saved.employee = Some(one.clone().into()),
                _ => {}
            }
            if edit.only_stated {
                edit.stated.extend(fields.iter().map(ToString::to_string));
            }
            if !fields.is_empty() {
                edit.records.push(record);
            }
        }

        amend(&mut edit)?;
        if !edit.records.is_empty() || edit.form.is_some() {
            saved.version = match self.edit(edit).await {
                Ok(version) => version,
                Err(EditError::Refused(reason)) => return Ok(unusable(reason)),
                Err(error) => return Err(unavailable(error).into()),
            };
        }
        Ok(AdminReply::Saved(saved))
    }

    /// Words a refusal for a front end that has no field to show it at.
    pub fn admin_problem(&self, refusal: AdminRefusal) -> LaneProblem {
        match refusal {
            AdminRefusal::Rule { refusal, .. } => self.refusal_problem(*refusal),
            AdminRefusal::Forbidden(permit) => {
                let role = permit.role(&self.settings().unwrap_or_default());
                let needs = role.unwrap_or(catalog::Role::Manager);
                self.refusal_problem(Refusal::NotAllowed { needs })
            }
            other => LaneProblem::unavailable(other.localize(self.locale())),
        }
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
    fn item(&self, id: &ItemId) -> Option<Item> {
        self.store.item(id)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        self.store.item_by_code(code)
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.store.department(id)
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.store.tax(id)
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.store.employee(id)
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

    fn departments(&self) -> Vec<Department> {
        self.store
            .defer_error(self.store.departments())
            .unwrap_or_default()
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

    fn is_reserved_code(&self, code: &str) -> bool {
        sale::is_reserved_code(code, self.store, self.store)
    }

    fn new_pin_hash(&self) -> Option<String> {
        self.pin_hash.clone()
    }
}
