//! A table of commands, with the permit that each needs and its outcome.

use std::assert_matches;
use std::collections::BTreeSet;
use std::sync::Arc;

use admin::{
    Actor, AdminCommand, AdminRefusal, AdminRequest, AdminState, Decision, DecisionSite, Permit,
};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, Reference, Role,
    Settings, TaxCategory, TaxId,
};
use money::{Currency, Money, Rate, UnitCost};

/// A store with one item, one department, two taxes with one rate, one coupon and one manager. The item is the chain's.
struct Store(DecisionSite);

const LANE: Store = Store(DecisionSite::Lane(1));

fn tea() -> Item {
    Item {
        id: "tea".into(),
        description: "Tea".to_owned(),
        price: Money::from_minor(279, Currency::USD),
        codes: vec![ItemCode::Plu(4011)],
        ..admin::blank_item(&LANE.taxes(), Currency::USD)
    }
}

impl Reference for Store {
    fn departments(&self) -> Vec<Department> {
        vec![Department {
            id: "other".into(),
            name: "Other".to_owned(),
        }]
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        (tea().id == *id).then(tea)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        let holder = |code: &ItemCode| tea().codes.contains(code).then(|| tea().id);
        (self as &dyn Reference).find_by_code(code, holder)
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
        self.0
    }

    fn now(&self) -> model::LocalTime {
        model::LocalTime::utc(1_800_000_000_000)
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        let vat = TaxCategory {
            id: "vat".into(),
            rate: Rate::from_percent(8),
            ..sale::untaxed(catalog::Language::English)
        };
        let meals = TaxCategory {
            id: "added-meals".into(),
            name: "Meals".to_owned(),
            ..vat.clone()
        };
        vec![vat, meals]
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
        "schema = 1\n[[promotion]]\nid = 'fall'\nname = 'Fall'\ntotal_amount_off = '5'\ncoupon = 'FALL5'".to_owned()
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        is_wanted(&tea())
    }

    fn cost(&self, item: &ItemId) -> Option<UnitCost> {
        self.item(item).and(UnitCost::parse("2.40", Currency::USD))
    }

    fn is_from_head_office(&self, record: &catalog::Record) -> bool {
        matches!(
            (self.0, record),
            (DecisionSite::Lane(_), catalog::Record::Item(_))
        )
    }

    fn recent_sales(&self, _: usize) -> Vec<Vec<(catalog::ItemId, money::Quantity)>> {
        Vec::new()
    }

    fn is_reserved_code(&self, code: &str) -> bool {
        code == "G-77"
    }
}

/// Each row has a command in TOML, the permits that it needs, and a part of the decision. A lane decides it,
/// unless a comment names head office. A `file` stands for the import of its writes.
const COMMANDS: &str = r#"
save-item.fields = { description = "Jam", price = "3.49" } | AddItems | TaxId("vat")
save-item.fields = { description = "Jam", price = "3.49", department = "Jars" } | AddItems | name: "Jars"
save-item.fields = { description = " ", price = "3.49" } | AddItems | refused description
save-item.fields = { description = "Jam", price = "1", add_codes = ["4011"] } | AddItems | already belongs to Tea
save-item.fields = { description = "Jam", price = "1", add_codes = ["G-77"] } | AddItems | refused codes
save-item.fields = { description = "Jam", price = "1", number = "tea" } | AddItems | refused number
save-item.fields = { description = "$25 Gift Card", price = "25" } | AddItems | loads no balance
save-item = { item = "tea", fields.price = "2.99" } | Catalog | writes: [Item(ItemId("tea"), [Price(
save-item = { item = "tea", fields.price = "0.28" } | Catalog | asked The price of Tea changes from 2.79 to 0.28
save-item = { item = "tea", fields = { description = "Shovel", price = "2.99" } } | Catalog | asked Tea becomes Shovel
save-item = { item = "tea", fields = { description = "Green tea", price = "2.99" } } | Catalog | saved
save-item = { item = "tea", fields.floor = "3" } | Catalog | refused price
save-item = { item = "tea", fields.tax = "luxury" } | Catalog | refused tax
save-item = { item = "tea", fields.cost = "30" } | Costs Catalog | asked Tea costs you 30.00
save-items = [["tea", { price = "2.99" }]] | Catalog | writes: [Item(ItemId("tea"), [Price(
save-items = [["tea", { price = "0" }]] | Catalog | refused tea price
save-items = [["tea", { add_codes = ["G-77"] }]] | Catalog | refused tea codes
save-product = { shared = { description = "Cap", price = "9" }, options = [["Size", ["S", "L"]]] } | Catalog | Cap, L
save-product = { shared = { description = "Tea", price = "9" }, options = [["Size", ["S"]]] } | Catalog | already has Tea
save-product = { shared = { description = "Gift card", price = "9" }, options = [["Value", ["9"]]] } | Catalog | loads no balance
save-product = { item = "tea", shared = {}, options = [["Size", ["S", "L"]]] } | Catalog | Stock { item: ItemId("9010001"), milli: None, cost: Some(
save-product = { item = "tea", shared.cost = "30", options = [["Size", ["S", "L"]]] } | Costs Catalog | costs you 30.00
raise-offline-card-limit = 10000 | Security | sum_max_minor: Some(60000)
set-tiles = { page = "favorites", codes = ["4011"] } | Catalog | {"tiles.favorites"}
save-employee = { id = "1", name = "Eve", role = "manager", is_active = true } | Staff | [Name("Eve")]
save-employee = { id = "1", name = "Ada", role = "cashier", is_active = true } | Staff | refused role
save-employee = { name = "Bo", role = "cashier", is_active = true, pin = "1234" } | Staff | refused pin
save-records = [{ Employee = { id = "2", name = "Bo", role = "manager", pin_hash = "none" } }] | Staff | refused role
save-records = [{ Department = { id = "other", name = "" } }] | Catalog | refused name
save-records = [{ Settings = { time_zone = 'Mars' } }] # head office | Settings | is not a time zone
save-records = [{ Settings = { day_starts_at_hour = 24 } }] # head office | Settings | refused day_starts_at_hour
save-records = [{ Settings = { permissions.add-item = 'cashier' } }] # head office | Settings Staff | saved
save-records = [{ Settings = { drawer_per_cashier = true } }] # head office | Settings Security | saved
save-records = [{ Settings = { history_days = 30 } }] # head office | Settings Security | saved
save-records = [{ Settings = { working_days = 1 } }] # head office | Settings Security | saved
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\namount_off = '50'" } }] | Promotions | items free
save-records = [{ Settings = { tiers = { silver_minor = 50, gold_minor = 15 } } }] # head office | Settings | Gold before Silver
save-item = { item = "tea", fields.price = "2.10" } | Catalog | asked Tea costs you 2.40, but sells for 2.10
save-item = { item = "tea", fields = { price = "2.10", cost = "1.50" } } | Costs Catalog | saved
save-item = { item = "tea", fields.cost = "0.02" } | Costs Catalog | asked
file = "item_id,price\ntea,2.99" | Catalog | asked Items from head office that get another price
file = "item_id,description,price,plu\ntea,Tea,2.79,4012" # head office | Catalog | 4011 will no longer sell Tea
file = "item_id,description,price,plu\ntea,Tea,2.79," | Catalog | 4011 will no longer sell Tea
file = "item_id,description,price,plu\ntea,Tea,2.79,4011" | Catalog | saved
file = "item_id,description,price,plu\njam,Jam,2.79,4011" | Catalog | 4011 sells Tea, and would sell Jam
file = "item_id,description,price,plu\njam,Jam,2.79,4011" # head office | Catalog | 4011 sells Tea, and would sell Jam
file = "item_id,price\ntea,2.79" | Catalog | saved
file = "item_id,description,price,linked\nbox,Box,9.00,box" | Catalog | lack item box will refuse Box
file = "item_id,description,price,kit\nbox,Box,9.00,typo x 6" | Catalog | lack item typo will refuse Box
file = "item_id,description,price,kit\nbox,Box,9.00,4011 x 6" | Catalog | ItemId("tea")
file = "item_id,description,price,gtin,kit\nbox,Box,9.00,,036000291452 x 6\njam,Jam,1.00,036000291452," | Catalog | saved
file = "item_id,description,price,fee,deposit,linked,kit\nbag,Bag,0.10,yes,,,\ncan,Can,1.00,,0.10,,\nbox,Box,5.00,,,bag,can x 6" | Catalog | Box also adds Bag
file = "item_id,description,price,fee,deposit,linked,kit\nbag,Bag,0.10,yes,,,\ncan,Can,1.00,,,bag,\nbox,Box,5.00,,,,can x 6" | Catalog | Box is sold without Bag
file = "item_id,description,price,fee,deposit,linked,kit\nbag,Bag,0.10,yes,,,\ncan,Can,1.00,,,bag,\nbox,Box,5.00,,0.60,,can x 6" | Catalog | saved
file = "item_id,description,price,fee,deposit,linked,kit\nbag,Bag,0.10,yes,,,\ncan,Can,1.00,,0.10,,\nbox,Box,5.00,,,,can x 6" | Catalog | saved
file = "item_id,description,price,linked\nbox,Box,9.00,typo" | Catalog | lack item typo will refuse Box
file = "item_id,description,price,linked\nbox,Box,9.00,4011" | Catalog | ItemId("tea")
file = "item_id,description,price,gtin,linked\nbox,Box,9.00,,036000291452\njam,Jam,1.00,036000291452," | Catalog | saved
file = "item_id,description,price,choose\nbox,Box,9.00,2 of typo" | Catalog | lack item typo will refuse Box
file = "item_id,description,price,choose\nbox,Box,9.00,2 of 4011" | Catalog | ItemId("tea")
file = "item_id,description,price,gtin,choose\nbox,Box,9.00,,2 of 036000291452\njam,Jam,1.00,036000291452," | Catalog | saved
file = "item_id,recalled_lots,reason\n0036000291452,*,glass" | Catalog | item: ItemId("036000291452"), all_lots: true
file = "item_id,price\ntea,2.99" # head office | Catalog | saved
file = "item_id,price\ntea,2.10" # head office | Catalog | asked Tea costs you 2.40
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\npercent_off = 20" } }] | Promotions | below its cost of 2.40
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\ntotal_amount_off = '50'" } }] | Promotions | a small sale is free
save-item.fields = { description = "Jam", price = "1", add_codes = ["fall5"] } | AddItems | refused codes
save-item.fields = { description = "Jam", price = "1", number = "FALL5" } | AddItems | refused number
file = "item_id,codes\ntea,T-1;FALL5" # head office | Catalog | That code belongs to a card, coupon
file = "item_id,description,price\nFALL5,Jam,1" # head office | Catalog | That code belongs to a card, coupon
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\npercent_off = 5\ncoupon = 'TEA'" } }] | Promotions | refused coupon
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\npercent_off = 5\ncoupon = '4011'" } }] | Promotions | refused coupon
save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\npercent_off = 5\ncoupon = 'FALL6'" } }] | Promotions | saved
file = "tax_id,name,rate\ncity,City,0.08" # head office | Catalog | asked The rate of City is unusually low
file = "tax_id,name,rate\ncity,City,0.25" # head office | Catalog | saved
file = "tax_id,name,rate\ncity,City,0" # head office | Catalog | saved
file = "tax_id,name,rate\ncity,City,80" # head office | Catalog | unusually high
file = "tax_id,rate\nvat,9" | Catalog | asked Another tax, Meals, also has the old rate, and its items stay at 8%
file = "tax_id,rate\nvat,9\nadded-meals,9" | Catalog | saved
save-records = [{ Recall = { item = "tea", reason = "", issuer = "HeadOffice" } }] | Catalog | Only a publication can change
file = "item_id,recalled_lots,reason\ntea,L7,glass" | Catalog | Tea is not tracked by lot
file = "item_id,recalled_lots,reason\ntea,*,glass" | Catalog | saved
apply-category-defaults = "other" | Catalog | saved
set-category-defaults = ["other", { age_min = 21 }] | Catalog | Tea goes from No tax 8% to No tax 8%, 21+
import = [{ Settings = [{ categories.other.age_min = 21 }, ["categories.other.age_min"]] }] | Catalog Settings | Tea goes from No tax 8% to No tax 8%, 21+
import = [{ Settings = [{ categories.other.age_min = 21 }, ["categories.other.age_min"]] }, { Item = ["tea", [{ brand = "Acme" }]] }] | Catalog Settings | to No tax 8%, 21+
import = [{ Settings = [{ categories.other.tax = "typo" }, ["categories.other.tax"]] }] | Settings | Tea keeps No tax 8%
import = [{ Settings = [{}, ["time_zone"]] }] | Settings | {"time_zone"}
import = [{ Settings = [{}, ["permissions.no-sale"]] }] | Settings Staff | saved
import = [{ Item = ["jam", [{ brand = "Acme" }]] }] | View | No item or employee has the number jam
"#;

fn decide(actor: &Actor, command: &str) -> Decision {
    let store = if command.ends_with("# head office") {
        Store(DecisionSite::HeadOffice { seed: 0 })
    } else {
        LANE
    };
    let keys: toml::Table = command.parse().expect(command);
    let command = match keys.get("file").and_then(toml::Value::as_str) {
        Some(file) => {
            let mut plan = catalog::ImportPlan::default();
            catalog::Import::new(
                file.as_bytes(),
                None,
                Currency::USD,
                Box::new(str::to_owned),
            )
            .with_taxes(store.taxes())
            .read_into(&mut plan, &store, usize::MAX);
            AdminCommand::Import(plan.writes.into_values().flatten().collect())
        }
        None => toml::from_str(command).expect(command),
    };
    admin::decide(actor, AdminRequest::new(command), &store)
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn each_command_needs_exactly_its_permits_and_has_its_outcome() {
    let mut failures = Vec::new();
    for row in COMMANDS.trim().lines() {
        let cells = Vec::from_iter(row.split(" | "));
        let needed = Permit::all().filter(|permit| {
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
fn a_question_reveals_no_cost_without_the_permit() {
    let mut actor = Actor::unrestricted("test");
    actor.permits.remove(&Permit::Costs);

    let command = r#"save-item = { item = "tea", fields.price = "2.10" }"#;
    assert_matches!(decide(&actor, command), Decision::Change(_));
}

#[test]
fn a_question_about_a_promotion_is_translated() {
    let command = r#"save-records = [{ Promotion = { id = "a", position = 0, text = "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['tea']\npercent_off = 20" } }]"#;
    let Decision::Question(all) = decide(&Actor::unrestricted("test"), command) else {
        panic!("no question was asked");
    };
    assert_eq!(
        all[0].localize(i18n::Language::German),
        "Prüfen Sie die Aktion A: „tea“ würde für 2,23 verkauft, unter dem Einkaufspreis von 2,40."
    );
}

#[test]
fn every_command_has_a_row() {
    // The error names the unknown variant, and then all known ones.
    let error = toml::from_str::<AdminCommand>("unknown = 1").unwrap_err();
    let known = BTreeSet::from_iter(error.message().split('`').skip(3).step_by(2));
    let rows = COMMANDS
        .trim()
        .lines()
        .filter_map(|row| row.split([' ', '.']).next())
        .filter(|name| *name != "file");
    assert_eq!(known, BTreeSet::from_iter(rows));
}

#[test]
fn confirmed_defaults_reach_the_items_of_their_category() {
    let command = toml::from_str(r#"set-category-defaults = ["other", { age_min = 21 }]"#).unwrap();
    let decision = admin::decide(
        &Actor::unrestricted("test"),
        AdminRequest::new(command).confirmed(),
        &LANE,
    );
    assert!(
        format!("{decision:?}").contains("AgeMin(Some(21))"),
        "{decision:?}"
    );
}
