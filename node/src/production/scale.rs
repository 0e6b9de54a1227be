//! The lane's scale. It is read on a blocking thread, so that a slow connection does not hold up other work.

use std::time::Duration;

use devices::scale::{ScaleAddress, read_weight};
use futures::future::BoxFuture;
use lane::Scale;
use money::Quantity;

/// The maximum time for the load to stabilize and the scale to respond.
const WEIGH_TIMEOUT: Duration = Duration::from_secs(2);

/// A scale that uses the Toledo 8217 protocol.
pub struct ToledoScale(pub ScaleAddress);

impl Scale for ToledoScale {
    fn weigh(&self) -> BoxFuture<'static, Result<Quantity, String>> {
        let at = self.0.clone();
        Box::pin(async move {
            let weighed = tokio::task::spawn_blocking(move || read_weight(&at, WEIGH_TIMEOUT));
            match weighed.await {
                Ok(weighed) => weighed.map_err(|fault| fault.to_string()),
                Err(error) => Err(format!("weighing was aborted: {error}")),
            }
        })
    }
}
