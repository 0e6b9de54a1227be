//! Checks that the settings reference lists every setting with its default.

use std::collections::BTreeSet;

use boon::{Compiler, Schemas};
use catalog::{Protection, Record, SettingGroup, Settings};
use serde_json::Value;

const REFERENCE: &str = include_str!("../../../../../node/docs/reference/settings.md");

fn block() -> &'static str {
    let (_, rest) = REFERENCE.split_once("```toml\n").unwrap();
    rest.split_once("```").unwrap().0
}

/// Parses `text`, which must contain an unknown key, and returns the valid keys that the error message lists.
fn expected_names(text: &str) -> BTreeSet<String> {
    let error = toml::from_str::<Settings>(text).unwrap_err();
    let (_, names) = error.message().split_once("expected one of").unwrap();
    let names = names.split('`').skip(1).step_by(2);
    names.map(str::to_owned).collect()
}

#[test]
fn reference_shows_the_defaults() {
    let mut documented: Settings = toml::from_str(block()).unwrap();
    let roles = std::mem::take(&mut documented.permissions);
    assert_eq!(documented, Settings::default());
    for (action, role) in roles {
        assert_eq!(role, action.default_role(), "{action:?}");
    }
}

#[test]
fn reference_lists_every_setting() {
    let documented: toml::Table = toml::from_str(block()).unwrap();
    for name in expected_names("nothing_like_it = 1") {
        let commented_out = [
            format!("# [[{name}]]"),
            format!("# [{name}."),
            format!("# [{name}]"),
            format!("\n# {name} = "),
        ];
        assert!(
            documented.contains_key(&name)
                || commented_out.iter().any(|text| block().contains(text)),
            "{name}"
        );
    }
    let roles = documented["permissions"].as_table().unwrap();
    let roles: BTreeSet<String> = roles.keys().cloned().collect();
    let actions = expected_names("permissions = { nothing-like-it = \"cashier\" }");
    assert_eq!(roles, actions);
}

/// Validates settings against their schema and returns the error, if any.
fn schema_error(text: &str) -> Option<String> {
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
fn schema_accepts_valid_settings_and_rejects_invalid_ones() {
    assert_eq!(schema_error(block()), None);
    let examples = r#"
        foreign_cash = [{ currency = "EUR", rate = "1.0845" }]
        tenders = { card = { min_minor = 500 }, account = { whole = true } }
        role_limits = { supervisor = { return_minor = 10000 } }
        offline_cards = { sum_max_minor = 2000 }
        account_limit_minor = 50000
        conflicts = { prices = "ask", employees = "store" }
    "#;
    assert_eq!(schema_error(examples), None);
    for refused in [
        "nothing_like_it = 1",
        "day_starts_at_hour = 24",
        "language = 'la'",
        "currency = 'usd'",
        "foreign_cash = [{ currency = 'EUR', rate = '1,08' }]",
        "tenders = { shells = { whole = true } }",
        "permissions = { nothing-like-it = 'cashier' }",
        "permissions = { cash-drop = 'owner' }",
        "role_limits = { owner = {} }",
        "unreceipted_returns = { tenders = ['card'] }",
        "points = { step = 0 }",
    ] {
        assert!(schema_error(refused).is_some(), "{refused}");
    }
}

#[test]
fn every_setting_is_declared() {
    for name in expected_names("nothing_like_it = 1") {
        assert!(Settings::declaration(&name).is_some(), "{name}");
    }
    assert_eq!(Settings::declaration("nothing_like_it"), None);
}

#[test]
fn settings_under_security_are_protected() {
    for name in expected_names("nothing_like_it = 1") {
        let declared = Settings::declaration(&name).unwrap();
        if declared.group == SettingGroup::Security {
            assert_eq!(declared.protection, Protection::Security, "{name}");
        }
    }
}

#[test]
fn schema_includes_the_defaults() {
    let schema = Settings::schema();
    let properties = &schema["properties"];
    assert_eq!(properties["language"]["default"], "en");
    let permissions = &properties["permissions"]["properties"];
    assert_eq!(permissions["close-day"]["default"], "manager");
}

#[test]
fn copying_fields_together_equals_copying_them_one_by_one() {
    let changed = r#"
        time_zone = "Europe/Berlin"
        day_starts_at_hour = 6
        categories.Wine = { age_min = 18, ebt = false }
        categories.Tea = { ebt = true }
    "#;
    let versions =
        ["", block(), changed].map(|text| Record::Settings(toml::from_str(text).unwrap()));

    for (start, from) in itertools::iproduct!(&versions, &versions) {
        let fields = start.compare_fields(from);
        for step in 1..=3 {
            let chosen = fields.iter().step_by(step).map(|(field, _)| &**field);

            let mut together = start.clone();
            together.copy_fields(from, chosen.clone());

            let mut one_by_one = start.clone();
            chosen.for_each(|field| one_by_one.copy_field(from, field));

            assert_eq!(together, one_by_one);
        }
    }
}
