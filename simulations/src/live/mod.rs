//! The live view: a web page that shows a running simulation and steers it.
//!
//! The server listens only on the loopback interface and writes no files. It refuses requests that name another
//! host or come from another origin, so that other web sites cannot reach it through the browser.

mod frame;
mod session;

use std::io::Read as _;
use std::net::Ipv4Addr;

use anyhow::{Context as _, Result, anyhow};
use serde::Deserialize;
use tiny_http::{Header, Method, Request, Response, Server};

use crate::scenario::Scenario;
pub(crate) use frame::record_message;
use session::LiveSession;

const BODY_BYTES_MAX: u64 = 64 * 1024;

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Command {
    Advance {
        known: usize,
        wanted: usize,
    },
    /// `fault` has the keys of a `[[fault]]` section, except for `at`.
    Inject {
        frame: usize,
        fault: toml::Table,
    },
    Repair {
        frame: usize,
        index: usize,
    },
}

/// Serves the live view until the process ends. Port 0 selects a free port. `on_ready` receives the page's URL.
pub fn serve(scenario: Scenario, seed: u64, port: u16, on_ready: impl FnOnce(&str)) -> Result<()> {
    let server = Server::http((Ipv4Addr::LOCALHOST, port)).map_err(|error| {
        anyhow!("cannot listen on port {port}: {error}; choose another with --port")
    })?;
    let session = LiveSession::start(scenario, seed)?;
    on_ready(&format!("http://{}/", server.server_addr()));
    for mut request in server.incoming_requests() {
        let (status, kind, body) = route(&session, &mut request)
            .unwrap_or_else(|error| (400, "text/plain", format!("{error:#}")));
        let mut response = Response::from_data(body).with_status_code(status);
        for (name, value) in [
            ("Content-Type", format!("{kind}; charset=utf-8").as_str()),
            ("Cache-Control", "no-store"),
            ("X-Frame-Options", "DENY"),
        ] {
            response.add_header(
                Header::from_bytes(name, value)
                    .ok()
                    .context("invalid header")?,
            );
        }
        // The browser may have left the page.
        drop(request.respond(response));
    }
    Ok(())
}

fn is_local(request: &Request) -> bool {
    let header = |name| {
        let found = request
            .headers()
            .iter()
            .find(|header| header.field.equiv(name));
        found.map(|header| header.value.as_str())
    };
    let host = header("Host").unwrap_or_default();
    matches!(host.split(':').next(), Some("127.0.0.1" | "localhost"))
        && header("Origin").is_none_or(|origin| origin.strip_prefix("http://") == Some(host))
}

/// Returns the status, media type and body of the response.
fn route(session: &LiveSession, request: &mut Request) -> Result<(u16, &'static str, String)> {
    if !is_local(request) {
        let reason = "only the live view's own page may use this server";
        return Ok((403, "text/plain", reason.to_owned()));
    }

    Ok(match (request.method(), request.url()) {
        (Method::Get, "/") => (200, "text/html", include_str!("page.html").to_owned()),
        (Method::Get, "/style.css") => (200, "text/css", include_str!("style.css").to_owned()),
        (Method::Get, "/script.js") => {
            (200, "text/javascript", include_str!("script.js").to_owned())
        }
        (Method::Get, "/scenario.toml") => (200, "application/toml", session.scenario_file()),
        (Method::Post, "/command") => {
            let command = serde_json::from_reader(request.as_reader().take(BODY_BYTES_MAX))?;
            (200, "application/json", execute(session, command)?)
        }
        _ => (404, "text/plain", "not found".to_owned()),
    })
}

fn execute(session: &LiveSession, command: Command) -> Result<String> {
    let edited = match command {
        Command::Advance { known, wanted } => return Ok(session.advance(known, wanted)),
        Command::Inject { frame, mut fault } => {
            fault.insert("at".to_owned(), "0s".into());
            session.inject(frame, fault.try_into()?)?;
            frame
        }
        Command::Repair { frame, index } => {
            session.repair(frame, index)?;
            frame
        }
    };
    Ok(session.advance(edited + 1, edited + 2))
}
