//! The reference of a store's settings says all of them, with their defaults.

use std::collections::{BTreeMap, BTreeSet};

use boon::{Compiler, Schemas};
use catalog::{Permission, Role, Settings};
use serde_json::Value;

const REFERENCE: &str = include_str!("../SETTINGS.md");

fn block() -> &'static str {
    let (_, rest) = REFERENCE.split_once("```toml\n").unwrap();
    rest.split_once("```").unwrap().0
}

/// The names that are allowed where `text` has one that is not.
fn names_beside(text: &str) -> BTreeSet<String> {
    let error = toml::from_str::<Settings>(text).unwrap_err();
    let (_, names) = error.message().split_once("expected one of").unwrap();
    let names = names.split('`').skip(1).step_by(2);
    names.map(str::to_owned).collect()
}

#[test]
fn it_has_the_defaults() {
    let mut said: Settings = toml::from_str(block()).unwrap();
    let roles = std::mem::take(&mut said.permissions);
    assert_eq!(said, Settings::default());
    let defaults = roles
        .keys()
        .map(|action: &Permission| (*action, action.default_role()));
    assert_eq!(roles, defaults.collect::<BTreeMap<Permission, Role>>());
}

#[test]
fn it_has_all_of_them() {
    let said: toml::Table = toml::from_str(block()).unwrap();
    for name in names_beside("nothing_like_it = 1") {
        let left_out = [
            format!("# [[{name}]]"),
            format!("# [{name}."),
            format!("# [{name}]"),
            format!("\n# {name} = "),
        ];
        assert!(
            said.contains_key(&name) || left_out.iter().any(|text| block().contains(text)),
            "{name}"
        );
    }
    let roles = said["permissions"].as_table().unwrap();
    let roles: BTreeSet<String> = roles.keys().cloned().collect();
    let actions = names_beside("permissions = { nothing-like-it = \"cashier\" }");
    assert_eq!(roles, actions);
}

/// What is wrong with settings by their schema.
fn wrong(text: &str) -> Option<String> {
    let mut compiler = Compiler::new();
    let schema = Settings::schema();
    compiler.add_resource("settings.json", schema).unwrap();
    let mut schemas = Schemas::new();
    let schema = compiler.compile("settings.json", &mut schemas).unwrap();
    let settings: Value = toml::from_str(text).unwrap();
    let checked = schemas.validate(&settings, schema);
    checked.err().map(|error| error.to_string())
}

#[test]
fn its_schema_allows_what_is_read() {
    assert_eq!(wrong(block()), None);
    let examples = r#"
        foreign_cash = [{ currency = "EUR", rate = "1.0845" }]
        tenders = { card = { least_minor = 500 }, account = { whole = true } }
        role_limits = { supervisor = { return_minor = 10000 } }
        offline_cards = { brands = { VISA = 2000 } }
        account_limit_minor = 50000
        conflicts = { prices = "ask", employees = "store" }
    "#;
    assert_eq!(wrong(examples), None);
    for refused in [
        "nothing_like_it = 1",
        "day_starts_at_hour = 24",
        "language = 'la'",
        "currency = 'usd'",
        "foreign_cash = [{ currency = 'EUR', rate = '1,08' }]",
        "tenders = { shells = { whole = true } }",
        "permissions = { nothing-like-it = 'cashier' }",
        "permissions = { drop = 'owner' }",
        "role_limits = { owner = {} }",
        "unreceipted_returns = { tenders = ['card'] }",
        "points = { step = 0 }",
    ] {
        assert!(wrong(refused).is_some(), "{refused}");
    }
}

#[test]
fn its_schema_names_the_defaults() {
    let schema = Settings::schema();
    let properties = &schema["properties"];
    assert_eq!(properties["language"]["default"], "en");
    let permissions = &properties["permissions"]["properties"];
    assert_eq!(permissions["close-day"]["default"], "manager");
}
