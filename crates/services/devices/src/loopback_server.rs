//! A loopback TCP server on a background thread, shared by the simulated devices.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

/// A flag that tells the device to shut down.
#[derive(Clone, Default)]
pub(crate) struct ShutdownFlag(Arc<AtomicBool>);

impl ShutdownFlag {
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }
}

/// A TCP server that runs until it is dropped.
pub(crate) struct LoopbackServer {
    pub address: SocketAddr,
    shutdown: ShutdownFlag,
    thread: Option<JoinHandle<()>>,
}

impl LoopbackServer {
    /// Starts a server that passes one connection at a time to `serve`. Port 0 picks any free port. Dropping
    /// the server waits for `serve` to return, so `serve` must check the shutdown flag regularly.
    pub fn start(
        port: u16,
        mut serve: impl FnMut(TcpStream, &ShutdownFlag) -> io::Result<()> + Send + 'static,
    ) -> io::Result<LoopbackServer> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let address = listener.local_addr()?;
        let shutdown = ShutdownFlag::default();
        let thread_shutdown = shutdown.clone();
        let thread = std::thread::spawn(move || {
            for stream in listener.incoming() {
                if thread_shutdown.is_set() {
                    return;
                }
                // Errors are ignored, because the client sees the failed connection.
                drop(stream.and_then(|stream| serve(stream, &thread_shutdown)));
            }
        });
        Ok(LoopbackServer {
            address,
            shutdown,
            thread: Some(thread),
        })
    }
}

impl Drop for LoopbackServer {
    fn drop(&mut self) {
        self.shutdown.0.store(true, Ordering::SeqCst);
        // Wake the thread that is blocked in `accept`.
        drop(TcpStream::connect(self.address));
        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}
