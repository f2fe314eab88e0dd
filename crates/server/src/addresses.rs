//! Where a class is found, as addresses and as a QR code in a terminal.

use std::net::{IpAddr, SocketAddr};

use qrcodegen::{QrCode, QrCodeEcc};

/// The addresses at which others find a server that listens there. There is none where the machine has no network.
pub fn of_network(listens: SocketAddr) -> Vec<String> {
    if !listens.ip().is_unspecified() {
        return vec![format!("http://{listens}/")];
    }
    // Without a list of them nobody else finds it, which is told.
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let addresses = interfaces.iter().filter(|interface| !interface.is_loopback());
    let addresses = addresses.map(if_addrs::Interface::ip).filter(IpAddr::is_ipv4);
    addresses.map(|address| format!("http://{address}:{}/", listens.port())).collect()
}

/// The address for the host, on this machine.
pub fn of_host(listens: SocketAddr, token: &str) -> String {
    let port = listens.port();
    let host = if listens.ip().is_unspecified() {
        format!("localhost:{port}")
    } else {
        listens.to_string()
    };
    // A browser never sends the part after `#` to a server.
    format!("http://{host}/#host={token}")
}

/// A QR code, two rows of it in a line, dark on light whatever the terminal's colours are.
pub fn code(address: &str) -> Option<String> {
    const BORDER: i32 = 2;
    let code = QrCode::encode_text(address, QrCodeEcc::Low).ok()?;
    let end = code.size() + BORDER;
    let mut text = String::new();
    for y in (-BORDER..end).step_by(2) {
        text.push_str("  \u{1b}[30;107m");
        for x in -BORDER..end {
            text.push(match (code.get_module(x, y), code.get_module(x, y + 1)) {
                (true, true) => '█',
                (true, false) => '▀',
                (false, true) => '▄',
                (false, false) => ' ',
            });
        }
        text.push_str("\u{1b}[0m\n");
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_found_where_it_listens() {
        let listens: SocketAddr = "192.168.1.7:8080".parse().unwrap();
        assert_eq!(of_network(listens), ["http://192.168.1.7:8080/"]);
        assert_eq!(of_host(listens, "ab"), "http://192.168.1.7:8080/#host=ab");
        let everywhere: SocketAddr = "0.0.0.0:8080".parse().unwrap();
        assert_eq!(of_host(everywhere, "ab"), "http://localhost:8080/#host=ab");
        assert!(
            of_network(everywhere).iter().all(|it| it.ends_with(":8080/") && !it.contains("127."))
        );
    }

    #[test]
    fn a_code_fits_a_terminal() {
        let code = code("http://192.168.100.200:8080/").unwrap();
        assert!(code.lines().count() <= 20, "{}", code.lines().count());
    }
}
