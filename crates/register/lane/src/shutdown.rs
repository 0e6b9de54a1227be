//! Closes a lane, and tells its host when it needs a restart.

use std::time::Duration;

use futures::future::BoxFuture;

use crate::Lane;

/// How long a restart waits for the current sale to end. The cart survives it either way.
const SALE_TIMEOUT: Duration = Duration::from_secs(10);

impl Lane {
    /// Shuts down cleanly. This takes a fraction of a second if the store and head office are reachable.
    pub fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let core = &self.core;
            self.closing.send_replace(true);
            core.flight.record(recording::FlightEvent::Closed);

            core.replica.leave(&self.register, &self.hq_sync).await;
            crate::backups::finish(core).await;
            core.flight.finish().await;

            self.tasks.abort_all();
            let has_register_finished = self.register.state.has_changed().is_err();
            core.replica.close(has_register_finished);
        })
    }

    /// Completes with the reason once the lane has to be closed and started again.
    pub fn restart_needed(&self) -> BoxFuture<'_, String> {
        Box::pin(async move {
            let core = &self.core;
            let reason = core.replica.restart_needed().await;
            if crate::is_identity_doubted(&self.providers.disk) {
                return reason;
            }

            let mut register = self.register.state.clone();
            let is_idle = register.wait_for(|state| !state.register.has_sale());
            drop(core.timeout(SALE_TIMEOUT, is_idle).await);
            reason
        })
    }
}
