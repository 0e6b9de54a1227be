//! The two kinds of routes. One forwards a request from [`api::request`], which declares its own permit. The other
//! reaches into the lane, and does not compile without a permit.

use admin::{Actor, Permit};
use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::extract::{DefaultBodyLimit, FromRef, FromRequest, FromRequestParts, Request, State};
use axum::handler::Handler;
use axum::middleware::Next;
use axum::response::Response;
use axum::routing::MethodRouter;
use axum::{Router, middleware, routing};
use lane::{Answer, Authorization, Lane, Origin};
use model::Pin;
use openapi::{DescribeHandler, Operation};

use super::access::Author;
use super::{ApiError, COMMAND_BYTES_MAX, authorize};

/// The state of a forwarding route. It gives no access to the lane other than by requests.
#[derive(Clone)]
pub(super) struct Requests(Lane);

impl FromRef<Lane> for Requests {
    fn from_ref(lane: &Lane) -> Requests {
        Requests(lane.clone())
    }
}

impl Requests {
    /// Sends a request on behalf of whoever is signed in at the register.
    pub async fn ask<R: api::Request>(&self, request: R) -> Answer<R::Reply> {
        self.0.ask(Origin::Api, request).await
    }

    pub async fn ask_as<R: api::Request>(&self, actor: Actor, request: R) -> Answer<R::Reply> {
        self.0.ask(Origin::Verified(actor), request).await
    }

    pub async fn authorize(&self, credentials: &Authorization) -> Answer<Actor> {
        self.0.access.authorize(credentials).await
    }

    /// Verifies the number and PIN that a manager has sent in a request's body.
    pub async fn manager(&self, number: &str, pin: Pin) -> Answer<Actor> {
        self.authorize(&Authorization::Manager(number.into(), pin))
            .await
    }
}

enum Endpoint {
    Forwarding(MethodRouter<Requests>),
    /// The employee at the register must have the permit.
    Direct(Permit, MethodRouter<Lane>),
}

/// An API endpoint.
pub(super) struct Route {
    /// The HTTP method in lowercase, as OpenAPI spells it.
    pub method: &'static str,
    pub path: &'static str,
    /// The summary for the OpenAPI description.
    pub summary: &'static str,
    pub describe: fn(&mut Operation<'_>),
    endpoint: Endpoint,
    body_bytes_max: usize,
}

macro_rules! constructors {
    ($method:ident, $direct:ident) => {
        pub fn $method<H, T: 'static, P>(
            path: &'static str,
            summary: &'static str,
            handler: H,
        ) -> Route
        where
            H: Handler<T, Requests> + DescribeHandler<P>,
        {
            let endpoint = Endpoint::Forwarding(routing::$method(handler));
            Route::new(stringify!($method), path, summary, H::describe, endpoint)
        }

        pub fn $direct<H, T: 'static, P>(
            path: &'static str,
            permit: Permit,
            summary: &'static str,
            handler: H,
        ) -> Route
        where
            H: Handler<T, Lane> + DescribeHandler<P>,
        {
            let endpoint = Endpoint::Direct(permit, routing::$method(handler));
            Route::new(stringify!($method), path, summary, H::describe, endpoint)
        }
    };
}

impl Route {
    constructors!(get, get_direct);
    constructors!(post, post_direct);

    fn new(
        method: &'static str,
        path: &'static str,
        summary: &'static str,
        describe: fn(&mut Operation<'_>),
        endpoint: Endpoint,
    ) -> Route {
        Route {
            method,
            path,
            summary,
            describe,
            endpoint,
            body_bytes_max: COMMAND_BYTES_MAX,
        }
    }

    pub fn with_body_limit(self, body_bytes_max: usize) -> Route {
        Route {
            body_bytes_max,
            ..self
        }
    }

    /// Adds the route. All of its credentials are checked once the whole body has arrived, because a caller could otherwise
    /// hold a request until after a revocation.
    pub fn add_to(
        self,
        router: Router<Lane>,
        lane: &Lane,
        token_hash: blake3::Hash,
    ) -> Router<Lane> {
        let handler = match self.endpoint {
            Endpoint::Forwarding(handler) => handler.with_state(Requests(lane.clone())),
            Endpoint::Direct(Permit::Public, handler) => handler,
            Endpoint::Direct(permit, handler) => handler.route_layer(
                middleware::from_fn_with_state((lane.clone(), permit), admit),
            ),
        };

        let layers = (
            DefaultBodyLimit::max(self.body_bytes_max),
            middleware::map_request(receive_body),
            middleware::from_fn_with_state((lane.clone(), token_hash), authorize),
        );
        router.route(self.path, handler.layer(layers))
    }
}

async fn receive_body(request: Request) -> Result<Request, BytesRejection> {
    let (parts, body) = request.into_parts();
    let body = Bytes::from_request(Request::from_parts(parts.clone(), body), &()).await?;
    Ok(Request::from_parts(parts, body.into()))
}

async fn admit(
    State((lane, permit)): State<(Lane, Permit)>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let (mut parts, body) = request.into_parts();
    if let Err(problem) = lane.access.require_permit(permit) {
        // A manager may read the store's figures from afar. Other permits are about the work at this register.
        if permit != Permit::Reports {
            return Err(problem.into());
        }

        let Author(author) = Author::from_request_parts(&mut parts, &lane).await?;
        author
            .require(permit)
            .map_err(|refusal| lane.store.admin_problem(refusal))?;
    }

    Ok(next.run(Request::from_parts(parts, body)).await)
}
