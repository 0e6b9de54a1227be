//! Tests that the JSON Schema lists exactly the keys that the parser accepts.

use std::collections::BTreeSet;

use boon::{Compiler, Schemas};
use promotions::{PromotionFile, json_schema};
use serde_json::Value;

use crate::guide::{GUIDE, IN_USE};

/// Returns the keys that the parser accepts in one table. `file` marks that table with the unknown key
/// `zzzzzzzzzzzz`.
fn accepted_keys(file: &str) -> BTreeSet<String> {
    let problems = PromotionFile::parse(&format!("schema = 1\n{file}")).unwrap_err();
    let hints = problems.iter().map(|problem| problem.hint.as_str());
    let mut list = hints.filter_map(|hint| hint.strip_prefix("remove it; the valid keys are "));
    let list = list.next_back().unwrap_or_else(|| panic!("{problems:?}"));
    list.split(", ").map(str::to_owned).collect()
}

fn schema_keys(schema: &Value, path: &[&str]) -> BTreeSet<String> {
    let place = path.iter().fold(schema, |value, key| &value[*key]);
    let keys = place["properties"]
        .as_object()
        .unwrap_or_else(|| panic!("{path:?}"));
    keys.keys().cloned().collect()
}

#[test]
fn every_key_is_in_the_schema() {
    let schema = json_schema();
    let promotion = ["$defs", "promotion"];
    let check = |path: &[&str], file: &str| {
        assert_eq!(accepted_keys(file), schema_keys(&schema, path), "{path:?}");
    };
    let of_promotion = |keys: &str| format!("[[promotion]]\nid = \"a\"\nname = \"a\"\n{keys}\n");
    check(&[], "zzzzzzzzzzzz = 1");
    let inner = |key: &'static str| [&promotion[..], &["properties", key]].concat();
    let zed = "zzzzzzzzzzzz = 1";
    for (key, others) in [
        ("n_for", "units = 1, price = 1"),
        ("cheapest", "of = 2"),
        ("set", "price = 1, parts = [{ items = [\"1\"] }]"),
        ("points_per", "points = 1, spend = 1"),
    ] {
        let everything = if key == "set" {
            ""
        } else {
            "everything = true\n"
        };
        let keys = format!("{everything}{key} = {{ {others}, {zed} }}");
        check(&inner(key), &of_promotion(&keys));
    }
    for key in ["who", "where", "limit"] {
        let keys = format!("percent_off = 1\neverything = true\n{key} = {{ {zed} }}");
        check(&inner(key), &of_promotion(&keys));
    }
    let mut all = schema_keys(&schema, &promotion);
    // Inline benefit keys are not accepted alongside a `gives` list.
    let gives = of_promotion(&format!(
        "gives = [{{ percent_off = 1, everything = true }}]\n{zed}"
    ));
    let beside = accepted_keys(&gives);
    assert!(beside.is_subset(&all), "{beside:?}");
    all.retain(|key| !beside.contains(key));
    let mut one = accepted_keys(&of_promotion(&format!("total_amount_off = 1\n{zed}")));
    assert!(all.is_subset(&one), "{all:?}");
    one.retain(|key| !beside.contains(key));
    assert_eq!(one, all);
    let entry = of_promotion(&format!("gives = [{{ total_amount_off = 1, {zed} }}]"));
    check(&["$defs", "gives"], &entry);
    let need = of_promotion(&format!(
        "percent_off = 1\neverything = true\nneeds = [{{ spend = 1, {zed} }}]"
    ));
    check(&["$defs", "need"], &need);
    let except = of_promotion(&format!(
        "percent_off = 1\neverything = true\nexcept = {{ items = [\"1\"], {zed} }}"
    ));
    check(&["$defs", "selector"], &except);
}

/// Converts TOML to JSON as an editor does, with dates as strings.
fn to_json(value: toml::Value) -> Value {
    match value {
        toml::Value::Datetime(date) => date.to_string().into(),
        toml::Value::Array(list) => list.into_iter().map(to_json).collect(),
        toml::Value::Table(table) => table
            .into_iter()
            .map(|(key, value)| (key, to_json(value)))
            .collect(),
        other => serde_json::to_value(other).unwrap(),
    }
}

#[test]
fn real_files_validate_and_mistakes_do_not() {
    let mut compiler = Compiler::new();
    let mut schemas = Schemas::new();
    compiler
        .add_resource("promotions.json", json_schema())
        .unwrap();
    let schema = compiler.compile("promotions.json", &mut schemas).unwrap();
    let error = |text: &str| {
        let file = to_json(toml::from_str(text).unwrap());
        let checked = schemas.validate(&file, schema);
        checked.err().map(|error| format!("{error:#}"))
    };
    assert_eq!(
        error(include_str!(
            "../../../../tools/harness/sample/promotions.toml"
        )),
        None
    );
    assert_eq!(error(include_str!("../fuzz/book.toml")), None);
    for document in [GUIDE, IN_USE] {
        for section in document.split("```toml\n").skip(1) {
            let (example, _) = section.split_once("```").unwrap();
            assert_eq!(error(&format!("schema = 1\n{example}")), None, "{example}");
        }
    }
    let valid =
        "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_off = 5\neverything = true";
    assert_eq!(error(valid), None);
    for mistake in [
        "color = 1",
        "limit = { color = 1 }",
        "needs = [{ units = 1, color = 1 }]",
        "phase = \"late\"",
        "priority = \"high\"",
    ] {
        let text = format!("{valid}\n{mistake}");
        assert!(error(&text).is_some(), "{mistake}");
        assert!(PromotionFile::parse(&text).is_err(), "{mistake}");
    }
}
