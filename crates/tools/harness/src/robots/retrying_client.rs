//! A lane API client that retries indefinitely, because a lane may be killed at any moment and restarted on
//! another port.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{CommandOutput, CommandRequest, LaneProblem, LaneView};
use lane_http::{ClientError, LaneClient};
use model::{Command, Refusal};
use reqwest::StatusCode;
use tokio::time::{sleep, timeout};

/// How long to wait for a response before retrying.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
const BACKOFF_MIN: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_millis(500);

/// An error from a lane that retrying cannot fix.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RobotError {
    #[error("{message} {hint}")]
    Refused {
        refusal: Refusal,
        message: String,
        hint: String,
    },
    /// The lane and this client do not understand each other.
    #[error("{0}")]
    Protocol(String),
}

/// A client that retries each request until the lane responds. There is no retry limit, so callers cancel by
/// dropping the future.
pub struct RetryingClient {
    dir: PathBuf,
    client: Option<LaneClient>,
    pub retries: u64,
}

impl RetryingClient {
    pub fn new(dir: &Path) -> RetryingClient {
        RetryingClient {
            dir: dir.to_owned(),
            client: None,
            retries: 0,
        }
    }

    /// Executes a command, retrying as needed. With an `id`, the command runs at most once.
    pub async fn execute(
        &mut self,
        id: Option<String>,
        command: Command,
    ) -> Result<CommandOutput, RobotError> {
        let request = CommandRequest { id, command };
        let mut wait = BACKOFF_MIN;
        loop {
            let send = async { self.client()?.execute(&request).await };
            let sent = timeout(RESPONSE_TIMEOUT, send).await;
            match sent {
                Ok(Ok(Ok(done))) => return Ok(done),
                Ok(Ok(Err(LaneProblem::Refused {
                    refusal,
                    message,
                    hint,
                }))) => {
                    return Err(RobotError::Refused {
                        refusal,
                        message,
                        hint,
                    });
                }
                Ok(Ok(Err(_))) => {}
                Ok(Err(error)) => self.handle_error(error)?,
                Err(_) => self.client = None,
            }
            self.back_off(&mut wait).await;
        }
    }

    /// Fetches the lane's current view, which is the state shown in the checkout window.
    pub async fn fetch_view(&mut self) -> Result<LaneView, RobotError> {
        let mut wait = BACKOFF_MIN;
        loop {
            let fetch = async { self.client()?.view().await };
            let response = timeout(RESPONSE_TIMEOUT, fetch).await;
            match response {
                Ok(Ok(view)) => return Ok(view),
                Ok(Err(error)) => self.handle_error(error)?,
                Err(_) => self.client = None,
            }
            self.back_off(&mut wait).await;
        }
    }

    fn client(&mut self) -> Result<&LaneClient, ClientError> {
        let client = match self.client.take() {
            Some(client) => client,
            None => LaneClient::from_dir(&self.dir)?,
        };
        Ok(self.client.insert(client))
    }

    /// Discards the cached lane address so that the next attempt reloads it. Returns an error if retrying
    /// cannot help.
    ///
    /// HTTP 401 is retried, because the lane may have been killed and another lane may now be listening on
    /// its port.
    fn handle_error(&mut self, error: ClientError) -> Result<(), RobotError> {
        self.client = None;
        match &error {
            ClientError::Failed { status, .. }
                if status.is_client_error() && *status != StatusCode::UNAUTHORIZED =>
            {
                Err(RobotError::Protocol(error.to_string()))
            }
            ClientError::BadResponse(_) => Err(RobotError::Protocol(error.to_string())),
            _ => Ok(()),
        }
    }

    async fn back_off(&mut self, wait: &mut Duration) {
        self.retries += 1;
        sleep(*wait).await;
        *wait = (*wait * 2).min(BACKOFF_MAX);
    }
}

/// Turns a refusal into `None`.
pub fn unless_refused<T>(response: Result<T, RobotError>) -> Result<Option<T>, RobotError> {
    match response {
        Err(RobotError::Refused { .. }) => Ok(None),
        response => response.map(Some),
    }
}
