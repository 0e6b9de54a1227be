//! The way commands go in and updates come out.

use std::sync::Arc;

use catalog::Language;
use sale::{Command, Event, Refusal};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{FirstRun, LaneView, Query, QueryReply};

/// Tells which answer belongs to which request.
pub type Ticket = u64;

/// A command with the caller's own id for it. A command sent again under an id that the lane has
/// already carried out is answered as the first time and changes nothing; ids are remembered for
/// the lane's last 1,000 commands, across restarts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CommandRequest {
    #[serde(default)]
    pub id: Option<String>,
    pub command: Command,
}

/// A command was carried out and is durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Done {
    /// Number of the lane's last journal entry that belongs to the command.
    pub seq: u64,
    pub events: Vec<Event>,
}

/// Why a command was not carried out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "problem", rename_all = "kebab-case")]
pub enum Problem {
    /// Against the rules as things stand; nothing was changed.
    Refused {
        #[serde(flatten)]
        refusal: Refusal,
        /// What was refused, in the language of the store.
        message: String,
        /// What the person can do next.
        hint: String,
    },
    /// The journal could not be made durable; nothing was changed, the lane must not sell.
    Stopped { message: String },
    /// The lane is starting or closing.
    Unavailable { message: String },
}

impl Problem {
    /// A refusal, in the words of the store's language.
    pub fn refused(refusal: Refusal, language: Language) -> Problem {
        let (message, hint) = refusal.said(language);
        Problem::Refused {
            message,
            hint: hint.to_owned(),
            refusal,
        }
    }

    /// What is wrong, in words.
    pub fn message(&self) -> &str {
        match self {
            Problem::Refused { message, .. }
            | Problem::Stopped { message }
            | Problem::Unavailable { message } => message,
        }
    }
}

pub type Answer = Result<Done, Problem>;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Update {
    /// Something that is shown has changed.
    View(Arc<LaneView>),
    Answer {
        ticket: Ticket,
        answer: Answer,
    },
    /// What the card terminal answered, which no command of the window led to.
    Happened(Box<Event>),
    /// Something has to be done before anything can be sold.
    FirstRun(FirstRun),
    /// It was done elsewhere, as by an import of employees.
    FirstRunOver,
    /// A Z report that was just made, as it stands on paper.
    ReportZ(String),
    /// The answer to a query.
    Reply {
        ticket: Ticket,
        reply: Result<QueryReply, Problem>,
    },
}

/// A lane as its window sees it. No call blocks.
pub trait LanePort {
    /// Sends a command; its answer comes as an [`Update::Answer`] with the same ticket.
    fn submit(&mut self, ticket: Ticket, command: Command);
    /// Asks something; the answer comes as an [`Update::Reply`] with the same ticket.
    fn ask(&mut self, ticket: Ticket, query: Query);
    /// What has come in since the last call, oldest first.
    fn poll(&mut self) -> Vec<Update>;
}
