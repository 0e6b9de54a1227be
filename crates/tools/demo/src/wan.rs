//! The store's internet connection: a TCP relay between the lanes and head office that the demo can cut.
//!
//! The lanes know only the relay's address, so they have no other way to reach head office.

use std::net::Ipv4Addr;

use anyhow::Context;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The relay. It stops when it is dropped.
#[derive(Default)]
pub struct WanRelay {
    is_cut: watch::Sender<bool>,
    tasks: JoinSet<()>,
}

impl WanRelay {
    /// Starts forwarding connections from the loopback port `from` to the loopback port `to`.
    pub async fn start(&mut self, from: u16, to: u16) -> anyhow::Result<()> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, from)).await;
        let listener = listener.with_context(|| format!("cannot listen on port {from}"))?;
        let is_cut = self.is_cut.subscribe();
        self.tasks.spawn(async move {
            loop {
                if let Ok((lane, _)) = listener.accept().await {
                    tokio::spawn(forward(lane, to, is_cut.clone()));
                }
            }
        });
        Ok(())
    }

    pub fn is_disconnected(&self) -> bool {
        *self.is_cut.borrow()
    }

    /// Cuts or restores the link. While the link is cut, both existing and new connections are dropped.
    pub fn set_disconnected(&self, is_cut: bool) {
        self.is_cut.send_replace(is_cut);
    }
}

async fn forward(mut lane: TcpStream, to: u16, mut is_cut: watch::Receiver<bool>) {
    let copy = async {
        let mut hq = TcpStream::connect((Ipv4Addr::LOCALHOST, to)).await?;
        lane.set_nodelay(true)?;
        hq.set_nodelay(true)?;
        tokio::io::copy_bidirectional(&mut lane, &mut hq).await
    };
    // The lane sees a failure as a closed connection, and retries.
    tokio::select! {
        biased;
        _ = is_cut.wait_for(|is_cut| *is_cut) => {}
        _ = copy => {}
    }
}
