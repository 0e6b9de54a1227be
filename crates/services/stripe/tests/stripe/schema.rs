//! Validates the messages in both directions against Stripe's OpenAPI document, from
//! <https://github.com/stripe/openapi>. It must be `stripe/stripe-terminal-openapi.json` in `LANEMESH_DATA`.

use std::collections::BTreeSet;
use std::sync::mpsc;

use serde_json::{Value, json};
use stripe::simulator::ApiRequest;

use super::*;

/// Turns OpenAPI 3.0 into JSON Schema, and forbids the fields that it does not list.
fn make_strict(schema: &mut Value) {
    match schema {
        Value::Array(items) => items.iter_mut().for_each(make_strict),
        Value::Object(fields) => {
            fields.values_mut().for_each(make_strict);
            if fields.get("type") == Some(&json!("object")) && fields.contains_key("properties") {
                fields.entry("additionalProperties").or_insert(json!(false));
            }
            if fields.get("nullable") == Some(&json!(true)) {
                *schema = json!({ "anyOf": [schema.take(), { "type": "null" }] });
            }
        }
        _ => {}
    }
}

/// Decodes Stripe's notation for nested parameters, such as `a[b]=1` and `c[]=d`.
fn parameters(request: &ApiRequest) -> Value {
    let mut all = json!({});
    for (name, text) in &request.form {
        let is_text = name.ends_with("[number]");
        let value = text
            .parse()
            .ok()
            .filter(|_| !is_text)
            .unwrap_or(json!(text));

        match name.trim_end_matches(']').split_once('[') {
            None => all[name] = value,
            Some((list, "")) => all[list] = json!([value]),
            Some((object, field)) => all[object][field] = value,
        }
    }
    all
}

fn template_of<'a>(api: &'a Value, path: &str) -> &'a str {
    let fits = |template: &&String| {
        let parts = || template.split('/');
        parts().count() == path.split('/').count()
            && parts()
                .zip(path.split('/'))
                .all(|(slot, part)| slot == part || slot.starts_with('{'))
    };
    api["paths"].as_object().unwrap().keys().find(fits).unwrap()
}

#[tokio::test]
async fn every_message_matches_stripes_description() {
    let Some(data) = testkit::data_dir("Stripe's messages are not validated") else {
        return;
    };
    let Ok(text) = std::fs::read(data.join("stripe/stripe-terminal-openapi.json")) else {
        return testkit::notice("SKIPPED, because Stripe's description is not in LANEMESH_DATA");
    };
    let mut api: Value = serde_json::from_slice(&text).unwrap();
    make_strict(&mut api);

    let account = Simulator::start(0).unwrap();
    let (sender, messages) = mpsc::channel();
    account.set_observer(move |request, status, body| {
        drop(sender.send((request.clone(), status, body.clone())))
    });
    check(&account).await;
    let reader = pair(&account.key(), CODE, "").await.unwrap();
    pay(&*reader, 1, true).await;
    account.set_readers_offline(true);
    pay(&*reader, 2, true).await;

    let mut compiler = boon::Compiler::new();
    compiler.add_resource("api.json", api.clone()).unwrap();
    let mut schemas = boon::Schemas::new();
    let mut validate = |pointer: String, value: &Value| {
        let pointer = pointer.replace('{', "%7B").replace('}', "%7D");
        let schema = compiler
            .compile(&format!("api.json#{pointer}"), &mut schemas)
            .unwrap();
        if let Err(error) = schemas.validate(value, schema) {
            panic!("{pointer}: {error:#}\n{value:#}");
        }
    };

    let mut operations = BTreeSet::new();
    for (request, status, body) in messages.try_iter() {
        let (template, method) = (
            template_of(&api, &request.path),
            request.method.to_lowercase(),
        );
        let operation = format!("/paths/{}/{method}", template.replace('/', "~1"));

        let sent = parameters(&request);
        if method == "post" {
            validate(
                format!(
                    "{operation}/requestBody/content/application~1x-www-form-urlencoded/schema"
                ),
                &sent,
            );
        } else {
            let known = api["paths"][template][&method]["parameters"]
                .as_array()
                .unwrap();
            for (name, value) in sent.as_object().unwrap() {
                let index = known.iter().position(|it| it["name"] == *name).unwrap();
                validate(format!("{operation}/parameters/{index}/schema"), value);
            }
        }

        let status = if status == 200 { "200" } else { "default" };
        validate(
            format!("{operation}/responses/{status}/content/application~1json/schema"),
            &body,
        );
        operations.insert(operation);
    }
    assert_eq!(operations.len(), 13, "{operations:#?}");
}
