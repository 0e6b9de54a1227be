//! The lane's scale. It is read on a blocking thread, so that a slow connection does not hold up other work.

use std::time::Duration;

use devices::scale::{ScaleAddress, ScaleError, read_weight};
use futures::future::BoxFuture;
use lane::Scale;
use money::Quantity;

/// The maximum time for the load to stabilize and the scale to respond.
const WEIGH_TIMEOUT: Duration = Duration::from_secs(2);

/// A scale that uses the Toledo 8217 protocol.
pub struct ToledoScale(pub ScaleAddress);

impl ToledoScale {
    pub fn read(&self) -> BoxFuture<'static, Result<Quantity, ScaleError>> {
        let at = self.0.clone();
        Box::pin(async move {
            let weighed = tokio::task::spawn_blocking(move || read_weight(&at, WEIGH_TIMEOUT));
            weighed.await.map_err(std::io::Error::other)?
        })
    }
}

impl Scale for ToledoScale {
    fn weigh(&self) -> BoxFuture<'static, Result<Quantity, String>> {
        let weight = self.read();
        Box::pin(async move { weight.await.map_err(|error| error.to_string()) })
    }
}
