//! Socket options whose meaning depends on the system. Set them before binding.

use std::io;

/// Lets a restarted server listen while its old connections are still closing.
pub fn allow_rebinding(socket: &tokio::net::TcpSocket) -> io::Result<()> {
    // Windows allows that by default. There, this option would let another program take over the port.
    socket.set_reuseaddr(cfg!(unix))
}

/// Lets a multicast socket share its port with other programs.
pub fn share_port(socket: &socket2::Socket) -> io::Result<()> {
    #[cfg(unix)]
    socket.set_reuse_port(true)?;
    socket.set_reuse_address(true)
}
