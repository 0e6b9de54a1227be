//! The formats in which the local API returns documents.

use api::LaneProblem;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use devices::{Document, DocumentFormat};
use i18n::missing;
use lane::Lane;
use openapi::{DescribeResponse, Operation};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{ApiError, Json, not_found};

#[derive(Deserialize, JsonSchema)]
pub(super) struct FormatQuery {
    /// The response format. The default is JSON.
    #[serde(default)]
    #[schemars(schema_with = "formats")]
    pub(super) format: Option<String>,
}

fn formats(_: &mut SchemaGenerator) -> Schema {
    let document_formats = DocumentFormat::ALL.map(DocumentFormat::name);
    let names: Vec<&str> = ["json"].into_iter().chain(document_formats).collect();
    json_schema!({ "type": "string", "enum": names })
}

/// A response that is either JSON or a rendered document.
pub(super) enum Rendered<T> {
    Json(T),
    Document(DocumentFormat, Vec<u8>),
}

impl<T: Serialize> IntoResponse for Rendered<T> {
    fn into_response(self) -> Response {
        match self {
            Rendered::Json(value) => Json(value).into_response(),
            Rendered::Document(format, bytes) => {
                ([(header::CONTENT_TYPE, format.media_type())], bytes).into_response()
            }
        }
    }
}

impl<T: JsonSchema> DescribeResponse for Rendered<T> {
    fn describe(operation: &mut Operation<'_>) {
        let schema = operation.schemas.response::<T>();
        let mut content = json!({ "application/json": { "schema": schema } });
        for format in DocumentFormat::ALL {
            let media_type = format.media_type().split(';').next().unwrap_or_default();
            content[media_type] = json!({});
        }
        operation.set_response(content);
    }
}

/// Responds in the requested format. `title` names the page or file.
pub(super) fn render<T>(
    lane: &Lane,
    query: &FormatQuery,
    title: &str,
    value: impl FnOnce() -> T,
    document: impl FnOnce() -> Result<Document, LaneProblem>,
) -> Result<Rendered<T>, ApiError> {
    match query.format.as_deref() {
        None | Some("json") => Ok(Rendered::Json(value())),
        Some(format) => render_document(lane, format, title, document),
    }
}

/// Responds with a document rendered in the named format.
pub(super) fn render_document<T>(
    lane: &Lane,
    format: &str,
    title: &str,
    document: impl FnOnce() -> Result<Document, LaneProblem>,
) -> Result<Rendered<T>, ApiError> {
    let mut formats = DocumentFormat::ALL.into_iter();
    let format = formats.find(|known| known.name() == format);
    let format = format.ok_or_else(|| not_found(lane, missing::FORMAT))?;
    let bytes = format.render(&document()?, title);
    Ok(Rendered::Document(format, bytes))
}
