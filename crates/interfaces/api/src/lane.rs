//! The interface for sending commands to a lane and receiving updates.

use std::sync::Arc;
use std::time::SystemTime;

use catalog::Locale;
use model::{CardEvent, Command, Event, Refusal, SaleEvent, TrainingEvent};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{ApprovalStop, FirstRun, LaneView, Query, QueryReply};

/// Matches a response to its request.
pub type RequestId = u64;

/// A command with an optional idempotency key. If the lane has already executed a command with the same id,
/// it returns the original result and changes nothing. The lane remembers the ids of its last 1,000 commands,
/// even across restarts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CommandRequest {
    #[serde(default)]
    pub id: Option<String>,
    pub command: Command,
}

/// The result of a command that was executed and made durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CommandOutput {
    /// The sequence number of the command's last journal entry.
    pub seq: u64,
    pub events: Vec<Event>,
}

/// The reason why a command or a request was not carried out. The variant decides the HTTP status.
///
/// Messages are in the store's language, and may contain English details for logs and API clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "problem", rename_all = "kebab-case")]
pub enum LaneProblem {
    /// The command violates a business rule. Nothing was changed.
    Refused {
        #[serde(flatten)]
        refusal: Refusal,
        /// A description of the refusal, in the store's language.
        message: String,
        /// A suggestion for what the user can do next.
        hint: String,
    },
    /// The input is wrong, and must be corrected.
    Invalid { message: String },
    /// The requested record does not exist.
    NotFound { message: String },
    /// The store or a device is not in a state that allows this.
    Conflict { message: String },
    /// The journal could not be made durable. Nothing was changed, and the lane must not sell.
    Stopped { message: String },
    /// The lane is starting, is closing or needs something that it cannot reach. Trying again later may work.
    Unavailable { message: String },
    /// The lane failed. The message is technical and in English, so a window or a page shows general advice instead.
    Internal { message: String },
    /// Nobody has approved a browser's request at a register.
    #[schemars(skip)]
    Unapproved { stop: ApprovalStop },
    /// A browser sent a form that has already been carried out.
    #[schemars(skip)]
    Repeated,
}

impl LaneProblem {
    /// Wraps a refusal with its localized message and hint.
    pub fn from_refusal(refusal: Refusal, locale: impl Into<Locale>) -> LaneProblem {
        let (message, hint) = refusal.localize(locale);
        LaneProblem::Refused {
            message,
            hint: hint.to_owned(),
            refusal,
        }
    }

    pub fn invalid(message: impl ToString) -> LaneProblem {
        let message = message.to_string();
        LaneProblem::Invalid { message }
    }

    pub fn not_found(message: impl ToString) -> LaneProblem {
        let message = message.to_string();
        LaneProblem::NotFound { message }
    }

    pub fn conflict(message: impl ToString) -> LaneProblem {
        let message = message.to_string();
        LaneProblem::Conflict { message }
    }

    pub fn unavailable(message: impl ToString) -> LaneProblem {
        let message = message.to_string();
        LaneProblem::Unavailable { message }
    }

    pub fn internal(message: impl ToString) -> LaneProblem {
        let message = message.to_string();
        LaneProblem::Internal { message }
    }

    pub fn is_unknown_gift_card(&self) -> bool {
        matches!(
            self,
            LaneProblem::Refused {
                refusal: Refusal::UnknownGiftCard { .. },
                ..
            }
        )
    }

    pub fn message(&self) -> &str {
        match self {
            LaneProblem::Refused { message, .. }
            | LaneProblem::Invalid { message }
            | LaneProblem::NotFound { message }
            | LaneProblem::Conflict { message }
            | LaneProblem::Stopped { message }
            | LaneProblem::Unavailable { message }
            | LaneProblem::Internal { message } => message,
            LaneProblem::Unapproved { .. } => "nobody has approved the request",
            LaneProblem::Repeated => "the form has already been carried out",
        }
    }
}

pub type CommandResult = Result<CommandOutput, LaneProblem>;

/// A message from a window to its lane. The lane sends [`Update`]s in return.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WindowRequest {
    Command(RequestId, CommandRequest),
    /// A command that must not be executed after the deadline. The window and the lane share a clock.
    CommandBefore(RequestId, CommandRequest, SystemTime),
    /// Asks for the result of the command with this id, without executing it.
    Lookup(RequestId, String),
    Query(RequestId, Query),
}

impl WindowRequest {
    pub fn request_id(&self) -> RequestId {
        match self {
            WindowRequest::Command(id, _)
            | WindowRequest::CommandBefore(id, ..)
            | WindowRequest::Lookup(id, _)
            | WindowRequest::Query(id, _) => *id,
        }
    }

    /// Turns a command that must not run late into a lookup of its result. Other requests are unchanged.
    pub fn expired(self) -> WindowRequest {
        match self {
            WindowRequest::CommandBefore(id, request, _) => {
                WindowRequest::Lookup(id, request.id.unwrap_or_default())
            }
            request => request,
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Update {
    /// The displayed state has changed.
    View(Arc<LaneView>),
    CommandResult {
        request_id: RequestId,
        result: CommandResult,
    },
    /// An event caused by the card terminal rather than by a command from the window.
    TerminalEvent(Box<Event>),
    /// Sent after [`crate::link::HEARTBEAT_INTERVAL`] without a new view.
    Heartbeat,
    /// The lane's process is gone or hung. The next [`Update::View`] means that it is back.
    Disconnected,
    /// The lane is not running, but keeps trying. A view or a request for setup means that it has started.
    CannotStart(crate::StartFault),
    /// The demo is still preparing its store. The first [`Update::View`] means that it is ready.
    DemoProgress(DemoStep),
    /// Setup is required before the lane can sell.
    FirstRun(FirstRun),
    /// Setup was completed elsewhere, for example by importing employees.
    FirstRunFinished,
    /// The response to a query.
    Reply {
        request_id: RequestId,
        reply: Result<QueryReply, LaneProblem>,
    },
}

impl Update {
    /// Converts an event into an update, if it carries information that is not in the view, such as the reason a
    /// card was declined.
    pub fn for_event(event: &Event) -> Option<Update> {
        match event {
            Event::Training(TrainingEvent::Training { event }) => Update::for_event(event),
            Event::Sale(SaleEvent::Surrendered { .. })
            | Event::Card(CardEvent::CardResponded { .. }) => {
                Some(Update::TerminalEvent(Box::new(event.clone())))
            }
            _ => None,
        }
    }
}

/// A step in the preparation of the demo's store.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum DemoStep {
    Starting,
    Importing,
    AddingHistory,
    Connecting,
}

/// The window's interface to a lane. None of the methods block.
pub trait LanePort {
    /// Sends a command. The result arrives as an [`Update::CommandResult`] with the same request id.
    fn submit(&mut self, request_id: RequestId, command: Command);
    /// Sends a query. The response arrives as an [`Update::Reply`] with the same request id.
    fn send_query(&mut self, request_id: RequestId, query: Query);
    /// Returns the updates received since the last call, oldest first.
    fn poll_updates(&mut self) -> Vec<Update>;
}
