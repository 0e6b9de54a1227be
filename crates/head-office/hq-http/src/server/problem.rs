//! Error responses. Each is JSON of the form `{"error": …}`, with a message that says what to do.

use axum::Json;
use axum::http::header::{RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use hq::HqError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use storage::StorageError;
use wire::MESSAGE_BYTES_MAX;

const RETRY_AFTER_SECONDS: u32 = 2;

/// The body of an error response.
#[derive(Serialize, Deserialize, JsonSchema)]
pub(crate) struct ProblemBody {
    /// What happened and what to do next.
    pub error: String,
}

#[derive(Clone, Debug)]
pub(crate) struct Problem {
    status: StatusCode,
    message: String,
}

impl Problem {
    /// Converts the problem for a caller that is not an HTTP client.
    pub fn into_error(self) -> HqError {
        match self.status {
            StatusCode::UNAUTHORIZED => HqError::Unauthenticated(self.message),
            status if status.is_client_error() => HqError::Invalid(self.message),
            _ => HqError::Unavailable(self.message),
        }
    }

    pub fn new(status: StatusCode, message: impl ToString) -> Problem {
        let message = message.to_string();
        Problem { status, message }
    }

    pub fn bad_request(message: impl ToString) -> Problem {
        Problem::new(StatusCode::BAD_REQUEST, message)
    }

    pub fn too_large() -> Problem {
        let message = format!(
            "The request is too large. A message can have at most {MESSAGE_BYTES_MAX} bytes: send \
             fewer entries or records."
        );
        Problem::new(StatusCode::PAYLOAD_TOO_LARGE, message)
    }

    /// Reports that one of head office's limits has been reached.
    pub fn busy() -> Problem {
        let message =
            "Head office is busy and changed nothing: send the request again in a moment.";
        Problem::new(StatusCode::SERVICE_UNAVAILABLE, message)
    }

    /// Logs a failure of head office itself. The client does not get the details.
    pub fn internal(error: impl std::fmt::Display) -> Problem {
        tracing::error!("a request failed: {error}");
        let message = "The request failed at head office: see its log for the reason.";
        Problem::new(StatusCode::INTERNAL_SERVER_ERROR, message)
    }
}

impl From<HqError> for Problem {
    fn from(error: HqError) -> Problem {
        let status = match &error {
            HqError::Invalid(_) | HqError::BadBatch(_) | HqError::BadPublication(_) => {
                StatusCode::BAD_REQUEST
            }
            HqError::Unauthenticated(_) => StatusCode::UNAUTHORIZED,
            HqError::Forbidden(_) => StatusCode::FORBIDDEN,
            HqError::NotFound(_) | HqError::UnknownStore(_) | HqError::UnknownLane { .. } => {
                StatusCode::NOT_FOUND
            }
            HqError::Conflict(_) | HqError::Question(_) => StatusCode::CONFLICT,
            HqError::Refused(refusal) => match &**refusal {
                admin::AdminRefusal::Rule { refusal, .. }
                    if matches!(**refusal, model::Refusal::AccountOwed { .. }) =>
                {
                    StatusCode::CONFLICT
                }
                admin::AdminRefusal::Forbidden(_) => StatusCode::FORBIDDEN,
                _ => StatusCode::BAD_REQUEST,
            },
            HqError::Unavailable(_)
            | HqError::Closed
            | HqError::Storage(StorageError::NotDurable { .. }) => {
                tracing::warn!("a request failed: {error}");
                StatusCode::SERVICE_UNAVAILABLE
            }
            _ => return Problem::internal(error),
        };
        Problem::new(status, error)
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let body = ProblemBody {
            error: self.message,
        };
        let mut response = (self.status, Json(body)).into_response();
        let headers = response.headers_mut();
        if self.status == StatusCode::SERVICE_UNAVAILABLE {
            headers.insert(RETRY_AFTER, RETRY_AFTER_SECONDS.into());
        } else if self.status == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }
}

/// Converts the plain-text rejections of axum's extractors to head office's format.
pub(super) async fn convert_rejection(response: Response) -> Response {
    let to_json = |status, message| match status {
        StatusCode::PAYLOAD_TOO_LARGE => Problem::too_large().into_response(),
        _ => Problem::new(status, message).into_response(),
    };
    openapi::convert_rejection(response, to_json).await
}
