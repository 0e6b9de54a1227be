//! The lane's scale. It is read on a blocking thread, so that nothing else waits for its connection.

use std::time::Duration;

use devices::scale::{ScaleAddress, weigh};
use futures::future::BoxFuture;
use lane::Scale;
use money::Quantity;

/// The maximum time for the load to stabilize and the scale to respond.
const WEIGH_LIMIT: Duration = Duration::from_secs(2);

/// A scale that uses the Toledo 8217 protocol.
pub struct ToledoScale(pub ScaleAddress);

impl Scale for ToledoScale {
    fn weigh(&self) -> BoxFuture<'static, Result<Quantity, String>> {
        let at = self.0.clone();
        Box::pin(async move {
            let weighed = tokio::task::spawn_blocking(move || weigh(&at, WEIGH_LIMIT));
            match weighed.await {
                Ok(weighed) => weighed.map_err(|fault| fault.to_string()),
                Err(error) => Err(format!("weighing was aborted: {error}")),
            }
        })
    }
}
