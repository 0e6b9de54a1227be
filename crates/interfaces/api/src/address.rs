//! The files in a lane's data directory that clients use to find its local API.

use serde::{Deserialize, Serialize};

/// The file in which a running lane publishes its API address.
pub const API_ADDRESS_FILE: &str = "api.json";
/// The file that contains the token required on every request.
pub const TOKEN_FILE: &str = "api-token";

/// The content of [`API_ADDRESS_FILE`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ApiAddress {
    /// `http://127.0.0.1:<port>`
    pub url: String,
    pub pid: u32,
}
