//! Handles the signals that this process receives. These functions need a tokio runtime.

#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};

/// Completes on Ctrl-C or SIGTERM.
pub async fn stop_requested() {
    let interrupt = tokio::signal::ctrl_c();

    #[cfg(unix)]
    if let Ok(mut terminate) = signal(SignalKind::terminate()) {
        tokio::select! {
            _ = interrupt => {}
            _ = terminate.recv() => {}
        }
        return;
    }
    let _ = interrupt.await;
}

/// Keeps SIGHUP from ending this process.
pub fn ignore_hangup() -> std::io::Result<()> {
    // The handler stays installed after the stream is dropped.
    #[cfg(unix)]
    drop(signal(SignalKind::hangup())?);
    Ok(())
}
