//! The hook through which a program serves web pages beside the API.

use std::net::SocketAddr;

use admin::Actor;
use axum::Router;
use axum::extract::Request;
use axum::http::Extensions;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, any};
use hq::{AlertDestination, HeadOffice, HqError, IssuedHqToken, OperatorAccount};
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;

use super::budgets::Party;
use super::limits::Admission;
use super::{AddedUser, AppState, Problem, access, health, now_ms};
use crate::HqAddress;

/// Builds the router for all paths that are not part of the API.
pub type HqPages = fn(HqServices) -> Router;

/// The other end of a connection. Every request carries it as an extension.
#[derive(Clone, Copy, Debug)]
pub struct HqPeer {
    pub address: SocketAddr,
    pub is_tls: bool,
}

/// The operations that the pages share with the API.
#[derive(Clone)]
pub struct HqServices(AppState);

impl HqServices {
    pub fn hq(&self) -> &HeadOffice {
        &self.0.hq
    }

    /// Returns the address at which stores reach head office.
    pub fn address(&self) -> &HqAddress {
        &self.0.address
    }

    /// Completes when the server starts to shut down.
    pub async fn stopping(&self) {
        self.0.stopping().await;
    }

    /// Charges a page's request to the session with this secret, if there is one, instead of to strangers.
    pub async fn identify(&self, extensions: &Extensions, secret: &str) -> Result<(), Response> {
        let identify = async {
            match self.hq().find_token(secret, now_ms()).await? {
                Some(token) => Admission::of(extensions)?.identify(Party::Operator(token.actor())),
                None => Ok(()),
            }
        };
        identify.await.map_err(IntoResponse::into_response)
    }

    /// Checks an operator's password and one-time code, and starts a session.
    pub async fn sign_in(
        &self,
        name: String,
        password: String,
        code: String,
    ) -> Result<IssuedHqToken, HqError> {
        let session = access::start_session(&self.0, name, password, code).await;
        session.map_err(Problem::into_error)
    }

    pub async fn add_user(
        &self,
        actor: &Actor,
        account: OperatorAccount,
        password: String,
    ) -> Result<AddedUser, HqError> {
        let added = access::create_user(&self.0, actor, account, password).await;
        added.map_err(Problem::into_error)
    }

    /// Saves a destination for alerts. Returns the signing secret if it is a webhook.
    pub async fn save_destination(
        &self,
        actor: &Actor,
        name: &str,
        settings: AlertDestination,
        password: Option<String>,
    ) -> Result<Option<String>, HqError> {
        let saved = health::save_destination(self.hq(), actor, name, settings, password).await;
        saved.map_err(Problem::into_error)
    }
}

/// Returns the handler for the paths that no route of the API matches.
pub(super) fn fallback(state: &AppState, pages: Option<HqPages>, unknown: Problem) -> MethodRouter {
    let pages = pages.map(|build| build(HqServices(state.clone())));
    any(|request: Request| async move {
        match pages {
            Some(pages) if !request.uri().path().starts_with("/v1/") => {
                TowerToHyperService::new(pages)
                    .call(request)
                    .await
                    .into_response()
            }
            _ => unknown.into_response(),
        }
    })
}
