//! Generates the OpenAPI 3.1 description from the routes and their handlers' request and response types.

use admin::Permit;
use openapi::{DescribeRequest, DescribeResponse, Operation, Schemas};
use serde_json::{Value, json};

use super::problem::ProblemBody;
use super::{Caller, Cbor};

const ABOUT: &str = "Head office's API for operators and programs. Each operation names the scope that its \
 token needs. Lists are paged: pass a page's `next` as `after` to get the following page.";

const ABOUT_PROBLEMS: &str = "The request failed. 401: the token is missing, expired or revoked. 403: the token lacks \
 the scope or the region. 404: not found. 409: the current state does not allow it. 503: try \
 again after the number of seconds in Retry-After. Unless the message says that nothing was changed, the request \
 may still take effect.";

#[derive(Default)]
pub(super) struct Description {
    paths: Value,
    schemas: Schemas,
}

impl Description {
    /// Adds an operation, and returns whether its handler takes a [`Caller`].
    pub fn add(
        &mut self,
        method: &str,
        path: &'static str,
        permit: Option<Permit>,
        summary: &str,
        describe: fn(&mut Operation<'_>),
    ) -> bool {
        let choices = permit.into_iter().flat_map(Permit::access_scopes);
        let mut operation = Operation::new(path, summary, &mut self.schemas);
        operation.described["security"] =
            choices.map(|scopes| json!({ "token": scopes })).collect();
        operation.add_problem_response();

        describe(&mut operation);
        self.paths[path][method] = operation.described;
        operation.takes_caller
    }

    pub fn finish(mut self) -> Value {
        let problem = self.schemas.response::<ProblemBody>();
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
                "schemas": self.schemas.into_definitions(),
            },
        })
    }
}

impl DescribeRequest for Caller {
    fn describe(operation: &mut Operation<'_>) {
        operation.takes_caller = true;
    }
}

impl<T> DescribeResponse for Cbor<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.set_response(json!({ "application/cbor": {} }));
    }
}
