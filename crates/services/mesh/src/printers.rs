//! Finds network printers that accept raw data (Apple's Bonjour Printing Specification, section 7.6).

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use mdns_sd::{ServiceDaemon, ServiceEvent};

const SERVICE_TYPE: &str = "_pdl-datastream._tcp.local.";
const PRINTERS_MAX: usize = 16;

/// Listens for `duration` and returns the printers' addresses by name. Finds nothing if multicast is blocked.
pub async fn discover_printers(duration: Duration) -> BTreeMap<String, SocketAddr> {
    let mut printers = BTreeMap::new();
    let Ok(daemon) = ServiceDaemon::new() else {
        return printers;
    };
    let browse = async {
        let events = daemon.browse(SERVICE_TYPE).ok()?;
        while printers.len() < PRINTERS_MAX {
            let ServiceEvent::ServiceResolved(service) = events.recv_async().await.ok()? else {
                continue;
            };
            let addresses = service.get_addresses().iter().map(|ip| ip.to_ip_addr());
            if let Some(ip) = addresses.filter(IpAddr::is_ipv4).min() {
                let name = service.get_fullname().trim_end_matches(SERVICE_TYPE);
                let address = SocketAddr::new(ip, service.get_port());
                printers.insert(name.trim_end_matches('.').to_owned(), address);
            }
        }
        Some(())
    };
    // Browsing ends with the timeout, because more printers could always respond.
    let _ = tokio::time::timeout(duration, browse).await;
    drop(daemon.shutdown());
    printers
}
