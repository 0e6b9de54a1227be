//! Connects a lane to head office over HTTP.

use std::sync::Arc;

use async_trait::async_trait;
use hq_http::{EnrollmentCode, HqAddress, HttpHqLink};
use lane::{EnrollAttempt, EnrollError, HqConnector};
use mesh::LaneKey;
use sync::{HqLink, HqLinkError};

/// Creates links that sign their requests with a lane's key.
pub struct HttpHqConnector(pub LaneKey);

fn invalid(error: impl ToString) -> EnrollError {
    EnrollError::Invalid(error.to_string())
}

#[async_trait]
impl HqConnector for HttpHqConnector {
    fn connect(&self, address: &str) -> Result<Arc<dyn HqLink>, HqLinkError> {
        let address = address.parse::<HqAddress>();
        let address = address.map_err(|error| HqLinkError::Unreachable(error.to_string()))?;
        Ok(Arc::new(HttpHqLink::new(&address, &self.0.to_bytes())?))
    }

    fn url_in(&self, code: &str) -> Option<String> {
        let code: EnrollmentCode = code.parse().ok()?;
        Some(code.address().url().to_owned())
    }

    async fn enroll(&self, attempt: EnrollAttempt<'_>) -> Result<String, EnrollError> {
        let is_url = attempt.code.starts_with("http://") || attempt.code.starts_with("https://");
        let (address, code) = match attempt.current {
            Some(current) if is_url => {
                let current: HqAddress = current.parse().map_err(invalid)?;
                (current.moved_to(attempt.code).map_err(invalid)?, None)
            }
            _ => {
                let code: EnrollmentCode = attempt.code.parse().map_err(invalid)?;
                (code.address().clone(), Some(code))
            }
        };
        if address.is_loopback() && attempt.has_remote_lanes {
            return Err(EnrollError::Loopback);
        }
        let link = HttpHqLink::new(&address, &self.0.to_bytes())?;
        let profile = attempt.profile;
        match code {
            Some(code) => drop(link.enroll(&code, profile).await?),
            // A mistyped URL must not cut the store off, so check that head office answers there.
            None => drop(link.report_lanes(profile.store, profile.lanes).await?),
        }
        Ok(address.to_string())
    }
}
