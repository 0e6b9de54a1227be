//! Generates the API's OpenAPI 3.1 description from its routes and its handlers' request and response types.

use api::LaneProblem;
use openapi::{DescribeRequest, DescribeResponse, Operation, Schemas};
use schemars::JsonSchema;
use serde_json::{Value, json};

use super::{DESCRIPTION_PATH, Json, Route, TokenProblem};

const ABOUT: &str = "The local API of one lane, served on loopback. It accepts the same commands and reports \
 the same events as the lane's window. Every request, except the one for this description, \
 must carry the token from the file api-token in the lane's data directory. While the lane \
 is running, api.json in the same directory contains its address.";

const ABOUT_PROBLEMS: &str = "The request failed and nothing was changed. 400, 415 or 422: the request is malformed. \
 404: not found. 409: the rules do not allow it \
 in the current state. 500: the lane failed. 503: the lane is temporarily unable to do it.";

impl<T: JsonSchema> DescribeRequest for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        <axum::Json<T> as DescribeRequest>::describe(operation);
    }
}

impl<T: JsonSchema> DescribeResponse for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        <axum::Json<T> as DescribeResponse>::describe(operation);
    }
}

/// Builds the OpenAPI description for these routes.
pub(super) fn describe(routes: &[Route]) -> Value {
    let mut schemas = Schemas::with_exact_responses();
    let mut paths = json!({});
    for route in routes {
        let mut operation = Operation::new(route.path, route.summary, &mut schemas);
        (route.describe)(&mut operation);
        operation.described["responses"]["401"] =
            json!({ "$ref": "#/components/responses/Unauthorized" });
        paths[route.path][route.method] = operation.described;
    }

    let problem = schemas.response::<LaneProblem>();
    let unauthorized = schemas.response::<TokenProblem>();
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
                    "description": "The contents of the file api-token in the lane's data directory, or a program's token.",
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
            "schemas": schemas.into_definitions(),
        },
    })
}
