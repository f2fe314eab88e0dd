//! Opens the development server's sockets, as chosen with `--address` and `--port`.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

use anyhow::{Error, Result, anyhow};

use super::DEFAULT_PORT;

const LOCALHOST: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const ALTERNATIVE_PORT: u16 = 8090;

/// Windows takes seconds to report that nothing is listening on a port.
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);

/// Whether other machines can reach any of these addresses.
pub(super) fn is_public(addresses: &[IpAddr]) -> bool {
    addresses.iter().any(|address| !address.is_loopback())
}

/// Listens on each address. The first listener always accepts loopback connections.
pub(super) fn bind_all(addresses: &[IpAddr], mut port: u16) -> Result<Vec<TcpListener>> {
    let mut listeners = Vec::new();
    for ip in with_loopback_first(addresses) {
        let address = SocketAddr::new(ip, port);
        let listener = bind(address).map_err(|error| explain_bind_error(address, &error))?;

        // With `--port 0`, reuse the port that the system chose for the first address.
        port = listener.local_addr()?.port();
        listeners.push(listener);
    }
    Ok(listeners)
}

/// The URL at which a browser on this machine can reach a listener.
pub(super) fn local_url(address: SocketAddr) -> String {
    if address.ip() == LOCALHOST || address.ip().is_unspecified() {
        format!("http://localhost:{}", address.port())
    } else {
        format!("http://{address}")
    }
}

/// Adds 127.0.0.1 if necessary, because the HTTP API is available only over loopback.
fn with_loopback_first(requested: &[IpAddr]) -> Vec<IpAddr> {
    let mut addresses = requested.to_vec();
    match addresses.iter().position(|ip| ip.is_loopback() || ip.is_unspecified()) {
        Some(index) => addresses.swap(0, index),
        None => addresses.insert(0, LOCALHOST),
    }
    addresses
}

/// Listens on `address`, unless another program is already using its port.
fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    // On macOS and Windows, one program can bind a port on loopback while another binds it on all
    // addresses, so `bind` alone wouldn't notice the conflict.
    let mut probe = address;
    if probe.ip().is_unspecified() {
        probe.set_ip(LOCALHOST);
    }
    if probe.ip().is_loopback() && TcpStream::connect_timeout(&probe, PROBE_TIMEOUT).is_ok() {
        return Err(ErrorKind::AddrInUse.into());
    }

    TcpListener::bind(address)
}

fn explain_bind_error(address: SocketAddr, error: &io::Error) -> Error {
    let ip = address.ip();
    let port = address.port();

    let other_port = if port == DEFAULT_PORT { ALTERNATIVE_PORT } else { DEFAULT_PORT };
    let mut suggestion = format!("cargo xtask serve --port {other_port}");
    if ip != LOCALHOST {
        suggestion += &format!(" --address {ip}");
    }

    match error.kind() {
        ErrorKind::AddrNotAvailable => anyhow!(
            "{ip} isn't one of this machine's addresses. In a container, use --address 0.0.0.0."
        ),
        ErrorKind::AddrInUse => anyhow!(
            "Port {port} is in use, possibly by another instance of Kvorum. Stop the program \
             that's using it, or try another port: {suggestion}"
        ),
        _ => anyhow!("Couldn't listen on port {port}: {error}. Try another port: {suggestion}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_port_gets_a_suggestion_for_another_one() {
        let listeners = bind_all(&[], 0).unwrap();
        let port = listeners[0].local_addr().unwrap().port();

        let error = bind_all(&[], port).unwrap_err().to_string();
        assert!(error.starts_with(&format!("Port {port} is in use")), "{error}");
        assert!(error.ends_with("cargo xtask serve --port 8080"), "{error}");
    }

    /// On macOS, 127.0.0.1 is the only IPv4 loopback address.
    #[cfg(target_os = "linux")]
    #[test]
    fn the_server_listens_on_the_requested_addresses() {
        let addresses = [[127, 0, 0, 2], [127, 0, 0, 3]].map(IpAddr::from);
        let listeners = bind_all(&addresses, 0).unwrap();
        let port = listeners[0].local_addr().unwrap().port();

        let urls: Vec<_> =
            listeners.iter().map(|listener| local_url(listener.local_addr().unwrap())).collect();
        assert_eq!(urls, addresses.map(|ip| format!("http://{ip}:{port}")));

        let error = bind_all(&addresses, port).unwrap_err().to_string();
        assert!(error.ends_with("--port 8080 --address 127.0.0.2"), "{error}");
    }

    #[test]
    fn loopback_is_added_only_if_no_address_covers_it() {
        let wildcard = IpAddr::from(Ipv4Addr::UNSPECIFIED);
        let network = IpAddr::from([192, 0, 2, 1]);

        assert_eq!(with_loopback_first(&[]), [LOCALHOST]);
        assert_eq!(with_loopback_first(&[wildcard]), [wildcard]);
        assert_eq!(with_loopback_first(&[network]), [LOCALHOST, network]);
        assert_eq!(with_loopback_first(&[network, LOCALHOST]), [LOCALHOST, network]);
    }
}
