//! A command's output and exit code.

use serde_json::Value;

/// The result of a command, as both human-readable text and a JSON object.
pub struct Report {
    pub text: String,
    pub json: Value,
    pub exit: Exit,
}

impl Report {
    pub fn success(text: impl Into<String>, json: Value) -> Report {
        Report::from_check(true, text.into(), json)
    }

    /// Reports success, and adds `"ok": true` to the JSON object.
    pub fn ok(text: impl Into<String>, mut json: Value) -> Report {
        json["ok"] = true.into();
        Report::success(text, json)
    }

    /// Reports a success that has no data.
    pub fn done(text: impl Into<String>) -> Report {
        Report::ok(text, Value::Null)
    }

    /// Reports on rows that were read from files, and adds `"ok"` to the JSON object.
    pub fn from_rows(is_complete: bool, text: String, mut json: Value) -> Report {
        json["ok"] = is_complete.into();
        let exit = if is_complete {
            Exit::Done
        } else {
            Exit::RowsSkipped
        };
        Report { text, json, exit }
    }

    /// Creates a report for a check. The exit code indicates failure unless `passed` is true.
    pub fn from_check(passed: bool, text: String, json: Value) -> Report {
        let exit = if passed { Exit::Done } else { Exit::Failed };
        Report { text, json, exit }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Done = 0,
    Failed = 1,
    NotRunning = 3,
    RowsSkipped = 4,
}
