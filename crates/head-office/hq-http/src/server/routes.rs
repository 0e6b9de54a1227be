//! The registry in which each area declares its routes and its periodic tasks.

use std::time::Duration;

use admin::{Access, Reach};
use axum::extract::DefaultBodyLimit;
use axum::handler::Handler;
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::Response;
use axum::routing::{MethodRouter, delete, get, post, put};
use axum::{Extension, Router};
use futures::future::BoxFuture;
use hq::HqError;
use openapi::DescribeHandler;

use super::AppState;
use super::caller::{Guard, authorize};
use super::description::Description;
use super::metrics::RoutePattern;

pub(crate) struct Routes {
    state: AppState,
    pub(super) router: Router<AppState>,
    pub(super) description: Description,
    pub(super) tasks: Vec<BoxFuture<'static, ()>>,
}

macro_rules! scoped_methods {
    ($($method:ident)*) => {$(
        /// Adds a route that requires a token with `access`, and describes it from the handler's types.
        pub(crate) fn $method<H, T, Parts>(
            &mut self,
            path: &'static str,
            access: impl Into<Access>,
            summary: &str,
            handler: H,
        ) where
            H: Handler<T, AppState> + DescribeHandler<Parts>,
            T: 'static,
        {
            let method = stringify!($method);
            let access @ Access(permit, reach) = access.into();
            let takes_caller = self.description.add(method, path, Some(permit), summary, H::describe);
            assert!(takes_caller || reach == Reach::Chain, "{path} ignores its caller's region");

            self.guarded(path, access, $method(handler));
        }
    )*};
}

impl Routes {
    pub(super) fn new(state: AppState) -> Routes {
        Routes {
            state,
            router: Router::new(),
            description: Description::default(),
            tasks: Vec::new(),
        }
    }

    scoped_methods!(get post put delete);

    /// Adds a `POST` route that needs no token, and therefore accepts a body of only `bytes_max`.
    pub(super) fn post_without_token<H, T, Parts>(
        &mut self,
        path: &'static str,
        bytes_max: usize,
        summary: &str,
        handler: H,
    ) where
        H: Handler<T, AppState> + DescribeHandler<Parts>,
        T: 'static,
    {
        self.description
            .add("post", path, None, summary, H::describe);
        self.unguarded(path, post(handler).layer(DefaultBodyLimit::max(bytes_max)));
    }

    /// Adds a route of the protocol between lanes and head office. Its handler must authenticate the request.
    pub fn lane(&mut self, path: &'static str, route: MethodRouter<AppState>) {
        self.unguarded(path, route);
    }

    /// Runs `task` at startup, and then again `interval` after each run ends, until head office stops. Every
    /// process runs it. A failure is logged.
    pub fn every<F>(
        &mut self,
        name: &'static str,
        interval: Duration,
        task: impl Fn(AppState) -> F + Send + 'static,
    ) where
        F: Future<Output = Result<(), HqError>> + Send + 'static,
    {
        let state = self.state.clone();
        self.tasks.push(Box::pin(async move {
            loop {
                let run = task(state.clone());
                if let Err(error) = run.await {
                    tracing::warn!("the task '{name}' failed and will run again: {error}");
                }
                tokio::time::sleep(interval).await;
            }
        }));
    }

    fn guarded(&mut self, path: &'static str, access: Access, route: MethodRouter<AppState>) {
        let guard = Guard {
            state: self.state.clone(),
            access,
        };
        self.unguarded(
            path,
            route.route_layer(from_fn_with_state(guard, authorize)),
        );
    }

    pub(super) fn unguarded(&mut self, path: &'static str, route: MethodRouter<AppState>) {
        let label =
            move |response: Response| async move { (Extension(RoutePattern(path)), response) };
        let route = route.route_layer(map_response(label));
        self.router = std::mem::take(&mut self.router).route(path, route);
    }
}
