//! Generates the API's OpenAPI 3.1 description from its routes and its handlers' request and response types.

use api::LaneProblem;
use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::response::NoContent;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::{ApiError, DESCRIPTION_PATH, Json, Route, TokenProblem};

/// The location of the schemas within the description.
const SCHEMAS_PATH: &str = "/components/schemas";

const ABOUT: &str = "The local API of one lane, served on loopback. It accepts the same commands and reports \
 the same events as the lane's window. Every request, except the one for this description, \
 must carry the token from the file api-token in the lane's data directory. While the lane \
 is running, api.json in the same directory contains its address.";

const ABOUT_PROBLEMS: &str = "The request failed and nothing was changed. 404: not found. 409: the rules do not allow it \
 in the current state. 503: the lane is temporarily unable to do it.";

/// The schemas of all request and response types.
struct Schemas {
    /// Request schemas, in which fields with a default are optional.
    requests: SchemaGenerator,
    /// Response schemas, in which fields with a default are always present.
    responses: SchemaGenerator,
}

impl Schemas {
    fn new() -> Schemas {
        let settings = SchemaSettings::draft2020_12();
        let settings = settings.with(|settings| settings.definitions_path = SCHEMAS_PATH.into());
        Schemas {
            requests: settings.clone().for_deserialize().into_generator(),
            responses: settings.for_serialize().into_generator(),
        }
    }
}

/// A builder for one operation's description.
pub(super) struct Operation<'a> {
    path: &'static str,
    parameters: Vec<Value>,
    body: Option<Value>,
    responses: Map<String, Value>,
    schemas: &'a mut Schemas,
}

impl Operation<'_> {
    /// Returns the schema for a response type.
    pub(super) fn response_schema<T: JsonSchema>(&mut self) -> Value {
        self.schemas.responses.subschema_for::<T>().to_value()
    }

    /// Sets the description of the success response. `content` is keyed by media type.
    pub(super) fn set_response(&mut self, content: Value) {
        let answer = json!({ "description": "Success.", "content": content });
        self.responses.insert("200".to_owned(), answer);
    }

    fn set_request_body(&mut self, content: Value) {
        self.body = Some(json!({ "required": true, "content": content }));
    }

    pub(super) fn add_parameter(
        &mut self,
        place: &str,
        name: &str,
        is_required: bool,
        mut schema: Value,
    ) {
        let about = schema["description"].take();
        // An optional URL parameter can be omitted but is never null.
        for kinds in ["type", "anyOf"] {
            if let Some(Value::Array(kinds)) = schema.get_mut(kinds) {
                kinds.retain(|kind| *kind != "null" && kind["type"] != "null");
            }
        }
        if let Some(fields) = schema.as_object_mut() {
            fields.retain(|_, field| !field.is_null());
        }
        let mut parameter =
            json!({ "name": name, "in": place, "required": is_required, "schema": schema });
        if about.is_string() {
            parameter["description"] = about;
        }
        self.parameters.push(parameter);
    }

    fn finish(self, about: &str) -> Value {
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

/// An extractor that can describe its part of a request.
pub(super) trait DescribeRequest {
    fn describe(operation: &mut Operation<'_>);
}

impl<S> DescribeRequest for State<S> {
    fn describe(_: &mut Operation<'_>) {}
}

impl<T: JsonSchema> DescribeRequest for Path<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.requests.subschema_for::<T>();
        let path = operation.path;
        let name = path.split(['{', '}']).nth(1).unwrap_or_default();
        operation.add_parameter("path", name, true, schema.to_value());
    }
}

impl<T: JsonSchema> DescribeRequest for Query<T> {
    fn describe(operation: &mut Operation<'_>) {
        let mut schema = T::json_schema(&mut operation.schemas.requests);
        let required = schema.remove("required").unwrap_or_default();
        let Some(Value::Object(fields)) = schema.remove("properties") else {
            return;
        };
        for (name, field) in fields {
            let mut required = required.as_array().into_iter().flatten();
            let is_required = required.any(|required| *required == name);
            operation.add_parameter("query", &name, is_required, field);
        }
    }
}

impl<T: JsonSchema> DescribeRequest for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.requests.subschema_for::<T>();
        operation.set_request_body(json!({ "application/json": { "schema": schema } }));
    }
}

impl DescribeRequest for Bytes {
    fn describe(operation: &mut Operation<'_>) {
        operation.set_request_body(json!({ "application/octet-stream": {} }));
    }
}

/// A response type that can describe itself.
pub(super) trait DescribeResponse {
    fn describe(operation: &mut Operation<'_>);
}

impl<T: JsonSchema> DescribeResponse for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.response_schema::<T>();
        operation.set_response(json!({ "application/json": { "schema": schema } }));
    }
}

impl DescribeResponse for NoContent {
    fn describe(operation: &mut Operation<'_>) {
        let answer = json!({ "description": "Success." });
        operation.responses.insert("204".to_owned(), answer);
    }
}

impl<T: DescribeResponse> DescribeResponse for Result<T, ApiError> {
    fn describe(operation: &mut Operation<'_>) {
        T::describe(operation);
        let problem = json!({ "$ref": "#/components/responses/Problem" });
        operation.responses.insert("default".to_owned(), problem);
    }
}

/// A handler whose description is derived from its parameter and return types.
pub(super) trait DescribeHandler<Parts> {
    fn describe(operation: &mut Operation<'_>);
}

macro_rules! described {
    ($($part:ident)*) => {
        impl<F, Reply, $($part),*> DescribeHandler<($($part,)*)> for F
        where
            F: Fn($($part),*) -> Reply,
            Reply: Future<Output: DescribeResponse>,
            $($part: DescribeRequest),*
        {
            fn describe(operation: &mut Operation<'_>) {
                $(<$part as DescribeRequest>::describe(operation);)*
                <Reply::Output as DescribeResponse>::describe(operation);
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
        let operation = operation.finish(route.summary);
        let path = paths.entry(route.path).or_insert_with(|| json!({}));
        path[route.method] = operation;
    }
    paths
}

/// Builds the OpenAPI description for these routes.
pub(super) fn describe(routes: &[Route]) -> Value {
    let mut schemas = Schemas::new();
    let paths = paths(routes, &mut schemas);
    let problem = schemas.responses.subschema_for::<LaneProblem>();
    let unauthorized = schemas.responses.subschema_for::<TokenProblem>();
    let mut all = schemas.responses.take_definitions(true);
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
                "port": { "default": "0", "description": "See api.json in the lane's data directory." },
            },
        }],
        "security": [{ "token": [] }],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "The contents of the file api-token in the lane's data directory.",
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
