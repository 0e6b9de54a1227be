//! The responses and errors of a page.

use std::fmt::Display;

use maud::Html;

pub type OfficeResult<T> = Result<T, OfficeError>;
pub type PageResult = OfficeResult<PageReply>;

/// The reason why a request was not carried out.
#[derive(Clone, Debug, thiserror::Error)]
pub enum OfficeError {
    /// The request breaks a rule, and nothing was changed. The text is shown to the user.
    #[error("{0}")]
    Invalid(String),
    /// The request was refused by [`admin::decide()`].
    #[error("{0}")]
    Refused(admin::AdminRefusal),
    /// The request looks like a mistake. The user may send the same form again, with a confirmation.
    #[error("the change needs confirmation")]
    Question(Vec<admin::Question>),
    #[error("not found")]
    NotFound,
    #[error("not allowed")]
    Forbidden,
    /// A manager must type `code` at a register. The browser repeats the request until then.
    #[error("{summary} needs approval at a register")]
    NeedsApproval { code: String, summary: String },
    /// The host failed, and the request can be repeated. The text is a technical description for the log.
    #[error("{0}")]
    Unavailable(String),
}

impl OfficeError {
    pub fn invalid(reason: impl Display) -> OfficeError {
        OfficeError::Invalid(reason.to_string())
    }

    pub fn unavailable(error: impl Display) -> OfficeError {
        OfficeError::Unavailable(error.to_string())
    }
}

impl From<reports::ReportError> for OfficeError {
    fn from(error: reports::ReportError) -> OfficeError {
        OfficeError::unavailable(error)
    }
}

impl From<std::io::Error> for OfficeError {
    fn from(error: std::io::Error) -> OfficeError {
        OfficeError::unavailable(error)
    }
}

impl From<ledger::TableError> for OfficeError {
    fn from(error: ledger::TableError) -> OfficeError {
        OfficeError::unavailable(error)
    }
}

/// An HTTP response.
pub struct PageReply {
    pub status: u16,
    /// The names are in lowercase.
    pub headers: Vec<(&'static str, String)>,
    pub body: Vec<u8>,
}

impl PageReply {
    pub fn bytes(content_type: &str, body: impl Into<Vec<u8>>) -> PageReply {
        PageReply {
            status: 200,
            headers: vec![("content-type", content_type.to_owned())],
            body: body.into(),
        }
    }

    pub fn empty() -> PageReply {
        PageReply::bytes("text/plain", "")
    }

    pub fn csv(name: &str, body: Vec<u8>) -> PageReply {
        PageReply::download(name, "text/csv; charset=utf-8", body)
    }

    /// Returns HTML without the layout, such as a fragment for htmx.
    pub fn html(markup: Html) -> PageReply {
        PageReply::bytes("text/html; charset=utf-8", markup.into_string())
    }

    /// Returns a file for the browser to save.
    pub fn download(name: &str, content_type: &str, body: impl Into<Vec<u8>>) -> PageReply {
        let name = name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-");
        let disposition = format!("attachment; filename=\"{name}\"");
        PageReply::bytes(content_type, body).with_header("content-disposition", disposition)
    }

    pub fn with_status(self, status: u16) -> PageReply {
        PageReply { status, ..self }
    }

    pub fn with_header(mut self, name: &'static str, value: impl Into<String>) -> PageReply {
        self.headers.push((name, value.into()));
        self
    }

    /// Lets the browser keep the response. The URL must change whenever the content does.
    pub fn cached(self) -> PageReply {
        self.with_header("cache-control", "private, max-age=31536000, immutable")
    }
}
