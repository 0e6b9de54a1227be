//! Generates the OpenAPI 3.1 description from the routes and their handlers' request and response types.

use axum::Json;
use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use axum::response::{NoContent, Response};
use hq::AccessScope;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};

use super::problem::ProblemBody;
use super::{Caller, Cbor, Problem};

const ABOUT: &str = "Head office's API for operators and programs. Each operation names the scope that its \
 token needs. Lists are paged: pass a page's `next` as `after` to get the following page.";

const ABOUT_PROBLEMS: &str = "The request failed. 401: the token is missing, expired or revoked. 403: the token lacks \
 the scope or the region. 404: not found. 409: the current state does not allow it. 503: send it \
 again after the number of seconds in Retry-After.";

pub(super) struct Description {
    paths: Map<String, Value>,
    /// One generator serves both directions, so that a type has one schema. A field with a default is optional.
    schemas: SchemaGenerator,
}

impl Description {
    pub(super) fn new() -> Description {
        let settings = SchemaSettings::draft2020_12()
            .with(|settings| settings.definitions_path = "/components/schemas".into());
        Description {
            paths: Map::new(),
            schemas: settings.into_generator(),
        }
    }

    /// Adds an operation, and returns whether its handler takes a [`Caller`].
    pub(super) fn add(
        &mut self,
        method: &str,
        path: &'static str,
        scope: Option<AccessScope>,
        summary: &str,
        describe: fn(&mut Operation<'_>),
    ) -> bool {
        let security = Vec::from_iter(scope.map(|scope| json!({ "token": [scope] })));
        let mut operation = Operation {
            path,
            takes_caller: false,
            parameters: Vec::new(),
            described: json!({
                "summary": summary,
                "security": security,
                "responses": { "default": { "$ref": "#/components/responses/Problem" } },
            }),
            schemas: &mut self.schemas,
        };
        describe(&mut operation);
        operation.described["parameters"] = operation.parameters.into();
        self.paths.entry(path).or_insert_with(|| json!({}))[method] = operation.described;
        operation.takes_caller
    }

    pub(super) fn finish(mut self) -> Value {
        let problem = self.schemas.subschema_for::<ProblemBody>();
        json!({
            "openapi": "3.1.0",
            "info": {
                "title": "Lanemesh head office",
                "version": "1",
                "license": { "name": "MIT OR Apache-2.0" },
                "description": ABOUT,
            },
            "paths": self.paths,
            "components": {
                "securitySchemes": {
                    "token": {
                        "type": "http",
                        "scheme": "bearer",
                        "description": "A token from `lanemesh hq token create`, or a session.",
                    },
                },
                "responses": {
                    "Problem": {
                        "description": ABOUT_PROBLEMS,
                        "content": { "application/json": { "schema": problem } },
                    },
                },
                "schemas": self.schemas.take_definitions(true),
            },
        })
    }
}

/// A builder for one operation's description.
pub(crate) struct Operation<'a> {
    path: &'static str,
    takes_caller: bool,
    parameters: Vec<Value>,
    described: Value,
    schemas: &'a mut SchemaGenerator,
}

impl Operation<'_> {
    pub(crate) fn path(&self) -> &str {
        self.path
    }

    pub(crate) fn schema<T: JsonSchema>(&mut self) -> Value {
        self.schemas.subschema_for::<T>().to_value()
    }

    /// Describes the success response. `content` is keyed by media type.
    pub(crate) fn set_response(&mut self, content: Value) {
        self.described["responses"]["200"] =
            json!({ "description": "Success.", "content": content });
    }

    /// Describes the request's body. `content` is keyed by media type.
    pub(crate) fn set_request_body(&mut self, content: Value) {
        self.described["requestBody"] = json!({ "required": true, "content": content });
    }

    /// Describes a parameter. `place` is `path`, `query` or `header`.
    pub(crate) fn add_parameter(
        &mut self,
        place: &str,
        name: &str,
        is_required: bool,
        mut schema: Value,
    ) {
        // An optional parameter can be omitted but is never null.
        for kinds in ["type", "anyOf"] {
            if let Some(Value::Array(kinds)) = schema.get_mut(kinds) {
                kinds.retain(|kind| *kind != "null" && kind["type"] != "null");
            }
        }
        let about = schema.as_object_mut().and_then(|fields| {
            fields.retain(|_, field| !field.is_null());
            fields.remove("description")
        });
        let mut parameter =
            json!({ "name": name, "in": place, "required": is_required, "schema": schema });
        if let Some(about) = about {
            parameter["description"] = about;
        }
        self.parameters.push(parameter);
    }
}

/// An extractor that can describe its part of a request.
pub(crate) trait DescribeRequest {
    fn describe(operation: &mut Operation<'_>);
}

impl<S> DescribeRequest for State<S> {
    fn describe(_: &mut Operation<'_>) {}
}

impl DescribeRequest for HeaderMap {
    fn describe(_: &mut Operation<'_>) {}
}

impl DescribeRequest for Caller {
    fn describe(operation: &mut Operation<'_>) {
        operation.takes_caller = true;
    }
}

impl<T: JsonSchema> DescribeRequest for Path<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schema::<T>();
        let names = operation.path.split(['{', '}']).skip(1).step_by(2);
        for (index, name) in names.enumerate() {
            // A tuple has one item for each parameter.
            let item = schema["prefixItems"].get(index).unwrap_or(&schema);
            operation.add_parameter("path", name, true, item.clone());
        }
    }
}

impl<T: JsonSchema> DescribeRequest for Query<T> {
    fn describe(operation: &mut Operation<'_>) {
        let mut schema = T::json_schema(operation.schemas);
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
        let schema = operation.schema::<T>();
        operation.set_request_body(json!({ "application/json": { "schema": schema } }));
    }
}

impl DescribeRequest for Bytes {
    fn describe(operation: &mut Operation<'_>) {
        operation.set_request_body(json!({ "application/octet-stream": {} }));
    }
}

/// A response type that can describe itself.
pub(crate) trait DescribeResponse {
    fn describe(operation: &mut Operation<'_>);
}

impl<T: JsonSchema> DescribeResponse for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schema::<T>();
        operation.set_response(json!({ "application/json": { "schema": schema } }));
    }
}

impl<T> DescribeResponse for Cbor<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.set_response(json!({ "application/cbor": {} }));
    }
}

impl DescribeResponse for Response {
    fn describe(operation: &mut Operation<'_>) {
        operation.set_response(json!({ "*/*": {} }));
    }
}

impl DescribeResponse for NoContent {
    fn describe(operation: &mut Operation<'_>) {
        operation.described["responses"]["204"] = json!({ "description": "Success." });
    }
}

impl<T: DescribeResponse> DescribeResponse for Result<T, Problem> {
    fn describe(operation: &mut Operation<'_>) {
        T::describe(operation);
    }
}

/// A handler whose description is derived from its parameter and return types.
pub(crate) trait DescribeHandler<Parts> {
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
described!(A B C D E);
described!(A B C D E G);
