//! The description of the API in OpenAPI 3.1, made from its routes and from the types that their handlers take
//! and answer.

use api::Problem;
use axum::Json;
use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::response::NoContent;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::{DESCRIPTION_PATH, Failure, Route, TokenProblem};

/// Where the description has its schemas.
const SCHEMAS: &str = "/components/schemas";

const ABOUT: &str = "The local API of one lane, on loopback. It takes the same commands and shows the same events \
    as the lane's window. Every request but that for this description carries the token of the lane's data folder \
    (file api-token). While the lane runs, api.json in the same folder says the address.";

const ABOUT_PROBLEMS: &str = "It was not done, and nothing was changed. 404: there is no such thing. 409: the \
    rules do not allow it as things stand. 503: the lane cannot do it now.";

/// The schemas of everything that goes over the API.
struct Schemas {
    /// Of requests, which may leave out what has a default.
    requests: SchemaGenerator,
    /// Of answers, which always have it.
    answers: SchemaGenerator,
}

impl Schemas {
    fn new() -> Schemas {
        let settings = SchemaSettings::draft2020_12();
        let settings = settings.with(|settings| settings.definitions_path = SCHEMAS.into());
        Schemas {
            requests: settings.clone().for_deserialize().into_generator(),
            answers: settings.for_serialize().into_generator(),
        }
    }
}

/// An operation as far as it is described.
pub(super) struct Operation<'a> {
    path: &'static str,
    parameters: Vec<Value>,
    body: Option<Value>,
    responses: Map<String, Value>,
    schemas: &'a mut Schemas,
}

impl Operation<'_> {
    /// The schema of what is answered.
    pub(super) fn answer_schema<T: JsonSchema>(&mut self) -> Value {
        self.schemas.answers.subschema_for::<T>().to_value()
    }

    /// Describes the answer where all went well, by media types.
    pub(super) fn answers(&mut self, content: Value) {
        let answer = json!({ "description": "Success.", "content": content });
        self.responses.insert("200".to_owned(), answer);
    }

    fn takes(&mut self, content: Value) {
        self.body = Some(json!({ "required": true, "content": content }));
    }

    pub(super) fn parameter(
        &mut self,
        place: &str,
        name: &str,
        is_needed: bool,
        mut schema: Value,
    ) {
        let about = schema["description"].take();
        // What may be left out of an address is never null there.
        for kinds in ["type", "anyOf"] {
            if let Some(Value::Array(kinds)) = schema.get_mut(kinds) {
                kinds.retain(|kind| *kind != "null" && kind["type"] != "null");
            }
        }
        if let Some(fields) = schema.as_object_mut() {
            fields.retain(|_, field| !field.is_null());
        }
        let mut parameter =
            json!({ "name": name, "in": place, "required": is_needed, "schema": schema });
        if about.is_string() {
            parameter["description"] = about;
        }
        self.parameters.push(parameter);
    }

    fn described(self, about: &str) -> Value {
        let mut described = json!({
            "summary": about,
            "parameters": self.parameters,
            "responses": self.responses,
        });
        described["responses"]["401"] = json!({ "$ref": "#/components/responses/Unauthorized" });
        if let Some(body) = self.body {
            described["requestBody"] = body;
        }
        described
    }
}

/// A part of a request, as a handler takes it.
pub(super) trait Taken {
    fn describe(operation: &mut Operation<'_>);
}

impl<S> Taken for State<S> {
    fn describe(_: &mut Operation<'_>) {}
}

impl<T: JsonSchema> Taken for Path<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.requests.subschema_for::<T>();
        let path = operation.path;
        let name = path.split(['{', '}']).nth(1).unwrap_or_default();
        operation.parameter("path", name, true, schema.to_value());
    }
}

impl<T: JsonSchema> Taken for Query<T> {
    fn describe(operation: &mut Operation<'_>) {
        let mut schema = T::json_schema(&mut operation.schemas.requests);
        let needed = schema.remove("required").unwrap_or_default();
        let Some(Value::Object(fields)) = schema.remove("properties") else {
            return;
        };
        for (name, field) in fields {
            let mut needed = needed.as_array().into_iter().flatten();
            let is_needed = needed.any(|needed| *needed == name);
            operation.parameter("query", &name, is_needed, field);
        }
    }
}

impl<T: JsonSchema> Taken for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.requests.subschema_for::<T>();
        operation.takes(json!({ "application/json": { "schema": schema } }));
    }
}

impl Taken for Bytes {
    fn describe(operation: &mut Operation<'_>) {
        operation.takes(json!({ "application/octet-stream": {} }));
    }
}

/// What a handler answers.
pub(super) trait Answered {
    fn describe(operation: &mut Operation<'_>);
}

impl<T: JsonSchema> Answered for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.answer_schema::<T>();
        operation.answers(json!({ "application/json": { "schema": schema } }));
    }
}

impl Answered for NoContent {
    fn describe(operation: &mut Operation<'_>) {
        let answer = json!({ "description": "Success." });
        operation.responses.insert("204".to_owned(), answer);
    }
}

impl<T: Answered> Answered for Result<T, Failure> {
    fn describe(operation: &mut Operation<'_>) {
        T::describe(operation);
        let problem = json!({ "$ref": "#/components/responses/Problem" });
        operation.responses.insert("default".to_owned(), problem);
    }
}

/// A handler, described by its types.
pub(super) trait Described<Parts> {
    fn describe(operation: &mut Operation<'_>);
}

macro_rules! described {
    ($($part:ident)*) => {
        impl<F, Reply, $($part),*> Described<($($part,)*)> for F
        where
            F: Fn($($part),*) -> Reply,
            Reply: Future<Output: Answered>,
            $($part: Taken),*
        {
            fn describe(operation: &mut Operation<'_>) {
                $(<$part as Taken>::describe(operation);)*
                <Reply::Output as Answered>::describe(operation);
            }
        }
    };
}

described!(A);
described!(A B);
described!(A B C);
described!(A B C D);

fn paths(routes: &[Route], schemas: &mut Schemas) -> Map<String, Value> {
    let mut paths = Map::new();
    for route in routes {
        let mut operation = Operation {
            path: route.path,
            parameters: Vec::new(),
            body: None,
            responses: Map::new(),
            schemas,
        };
        (route.describe)(&mut operation);
        let operation = operation.described(route.about);
        let path = paths.entry(route.path).or_insert_with(|| json!({}));
        path[route.method] = operation;
    }
    paths
}

/// Describes the API that these routes make.
pub(super) fn describe(routes: &[Route]) -> Value {
    let mut schemas = Schemas::new();
    let paths = paths(routes, &mut schemas);
    let problem = schemas.answers.subschema_for::<Problem>();
    let unauthorized = schemas.answers.subschema_for::<TokenProblem>();
    let mut all = schemas.answers.take_definitions(true);
    for (name, request) in schemas.requests.take_definitions(true) {
        let known = all.entry(name).or_insert_with(|| request.clone());
        debug_assert_eq!(*known, request, "a type has one schema");
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Lanemesh lane",
            "version": "1",
            "license": { "name": "MIT OR Apache-2.0" },
            "description": ABOUT,
        },
        "servers": [{
            "url": "http://127.0.0.1:{port}",
            "description": format!("This description is at {DESCRIPTION_PATH}."),
            "variables": {
                "port": { "default": "0", "description": "See api.json in the lane's folder." },
            },
        }],
        "security": [{ "token": [] }],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "The content of api-token in the lane's data folder.",
                },
            },
            "responses": {
                "Problem": {
                    "description": ABOUT_PROBLEMS,
                    "content": { "application/json": { "schema": problem } },
                },
                "Unauthorized": {
                    "description": "The token is missing or wrong.",
                    "content": { "application/json": { "schema": unauthorized } },
                },
            },
            "schemas": all,
        },
    })
}
