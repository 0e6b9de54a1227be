//! The JSON codec of the lane's messages.
//!
//! Serde generates code for each pair of a type and a reader or writer, and these messages contain most of the
//! workspace's types. This module compiles that code once. Other crates reuse it for any part of a message, as
//! long as they call `serde_json::from_slice`, `to_vec` or `to_string`. Each other entry point, such as `from_str`
//! or `json!`, compiles another copy.

use crate::{Update, WindowRequest};

/// A message that a lane exchanges with its window.
pub trait JsonMessage: Sized {
    /// Encodes the message as one line.
    fn to_json(&self) -> serde_json::Result<String>;

    /// Decodes a message. The error may quote the input, so it must not be logged.
    fn from_json(text: &str) -> serde_json::Result<Self>;
}

macro_rules! json_messages {
    ($($message:ty),*) => {$(
        impl JsonMessage for $message {
            fn to_json(&self) -> serde_json::Result<String> {
                serde_json::to_string(self)
            }

            fn from_json(text: &str) -> serde_json::Result<Self> {
                serde_json::from_slice(text.as_bytes())
            }
        }
    )*};
}

json_messages!(Update, WindowRequest);
