//! A table of commands, with the permit that each needs and its outcome.

use std::collections::BTreeSet;
use std::sync::Arc;

use admin::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, Decision, DecisionSite, Permit,
};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Reference, Role,
    Settings, TaxCategory, TaxId,
};
use money::{Currency, Money, Rate};

/// A store with one item, one department, one tax and one manager.
struct Store;

fn tea() -> Item {
    Item {
        id: "tea".into(),
        description: "Tea".to_owned(),
        price: Money::from_minor(279, Currency::USD),
        codes: vec![ItemCode::Plu(4011)],
        ..admin::blank_item(&Store.taxes(), Currency::USD)
    }
}

impl Reference for Store {
    fn item(&self, id: &ItemId) -> Option<Item> {
        (tea().id == *id).then(tea)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        tea().codes.contains(code).then(tea)
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.departments().into_iter().find(|it| it.id == *id)
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.taxes().into_iter().find(|it| it.id == *id)
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.employees().into_iter().find(|it| it.id == *id)
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::default()
    }
}

impl AdminState for Store {
    fn site(&self) -> DecisionSite {
        DecisionSite::Lane(1)
    }

    fn now(&self) -> model::LocalTime {
        model::LocalTime {
            unix_ms: 1_800_000_000_000,
            offset_minutes: 0,
        }
    }

    fn departments(&self) -> Vec<Department> {
        vec![Department {
            id: "other".into(),
            name: "Other".to_owned(),
        }]
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        vec![TaxCategory {
            id: "vat".into(),
            rate: Rate::from_percent(8),
            ..sale::untaxed(catalog::Language::English)
        }]
    }

    fn employees(&self) -> Vec<Employee> {
        vec![Employee {
            id: "1".into(),
            name: "Ada".to_owned(),
            role: Role::Manager,
            pin_hash: "hash".to_owned(),
            left: false,
        }]
    }

    fn promotions(&self) -> String {
        String::new()
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        is_wanted(&tea())
    }

    fn is_reserved_code(&self, code: &str) -> bool {
        code == "G-77"
    }
}

/// Each row has a command in TOML, the permits that it needs, and a part of the decision.
const COMMANDS: &str = r#"
save-item.fields = { description = "Jam", price = "3.49" } | AddItems | TaxId("vat")
save-item.fields = { description = "Jam", price = "3.49", department = "Jars" } | AddItems | name: "Jars"
save-item.fields = { description = " ", price = "3.49" } | AddItems | refused description
save-item.fields = { description = "Jam", price = "1", add_codes = ["4011"] } | AddItems | already belongs to Tea
save-item.fields = { description = "Jam", price = "1", add_codes = ["G-77"] } | AddItems | refused codes
save-item.fields = { description = "Jam", price = "1", number = "tea" } | AddItems | refused number
save-item.fields = { description = "$25 Gift Card", price = "25" } | AddItems | loads no balance
save-item = { item = "tea", fields.price = "2.99" } | Catalog | fields: ["price"]
save-item = { item = "tea", fields.price = "0.28" } | Catalog | asked The price of Tea changes from 2.79 to 0.28
save-item = { item = "tea", fields.floor = "3" } | Catalog | refused price
save-item = { item = "tea", fields.tax = "luxury" } | Catalog | refused tax
save-item = { item = "tea", fields.cost = "30" } | Costs Catalog | asked Tea costs you 30.00
save-product = { shared = { description = "Cap", price = "9" }, options = [["Size", ["S", "L"]]] } | Catalog | Cap, L
save-product = { shared = { description = "Tea", price = "9" }, options = [["Size", ["S"]]] } | Catalog | already has Tea
set-tiles = { page = "favorites", codes = ["4011"] } | Catalog | fields: ["tiles"]
save-employee = { id = "1", name = "Eve", role = "manager", is_active = true } | Staff | fields: ["name"]
save-employee = { id = "1", name = "Ada", role = "cashier", is_active = true } | Staff | refused role
save-employee = { name = "Bo", role = "cashier", is_active = true, pin = "1234" } | Staff | refused pin
save-records = [{ Employee = { id = "2", name = "Bo", role = "manager", pin_hash = "none" } }] | Staff | refused role
save-records = [{ Department = { id = "other", name = "" } }] | Catalog | refused name
save-records = [{ SettingsPatch = "time_zone = 'Mars'" }] | Settings | is not a time zone
save-records = [{ SettingsPatch = "permissions.add-item = 'cashier'" }] | Settings Staff | saved
save-records = [{ SettingsPatch = "drawer_per_cashier = true" }] | Settings Security | saved
save-records = [{ Promotions = "schema = 1\n[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\namount_off = '50'" }] | Promotions | items free
save-records = [{ SettingsPatch = "tiers = { silver_minor = 50, gold_minor = 15 }" }] | Settings | Gold before Silver
import-records = { records = [{ Settings = {} }], stated = ["time_zone"] } | Settings | saved
"#;

fn decide(actor: &Actor, command: &str) -> Decision {
    admin::decide(
        actor,
        AdminRequest::new(toml::from_str(command).expect(command)),
        &Store,
    )
}

#[test]
fn each_command_needs_exactly_its_permits_and_has_its_outcome() {
    let mut failures = Vec::new();
    for row in COMMANDS.trim().lines() {
        let cells = Vec::from_iter(row.split(" | "));
        let needed = Permit::ALL.into_iter().filter(|permit| {
            let mut actor = Actor::unrestricted("test");
            actor.permits.remove(permit);
            decide(&actor, cells[0]) == Decision::Refusal(AdminRefusal::Forbidden(*permit))
        });
        let needed = Vec::from_iter(needed.map(|permit| format!("{permit:?}"))).join(" ");

        let outcome = match decide(&Actor::unrestricted("test"), cells[0]) {
            Decision::Change(change) => format!("saved {change:?}"),
            Decision::Question(all) => format!("asked {}", all[0].0),
            Decision::Refusal(why) => format!("refused {}: {why}", why.field()),
        };
        if needed != cells[1] || !outcome.contains(cells[2]) {
            failures.push(format!("{row}\n    found: {needed} | {outcome}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_command_has_a_row() {
    // The error names the unknown variant, and then all known ones.
    let error = toml::from_str::<AdminCommand>("unknown = 1").unwrap_err();
    let known = BTreeSet::from_iter(error.message().split('`').skip(3).step_by(2));
    let rows = COMMANDS
        .trim()
        .lines()
        .filter_map(|row| row.split([' ', '.']).next());
    assert_eq!(known, BTreeSet::from_iter(rows));
}
