//! The URLs of a class, as text and as a QR code for the terminal.

use std::net::{IpAddr, SocketAddr};

use qrcodegen::{QrCode, QrCodeEcc};

/// The URLs at which other machines reach a server that listens on `listens`. Empty without a
/// network.
pub fn of_network(listens: SocketAddr) -> Vec<String> {
    if !listens.ip().is_unspecified() {
        return vec![format!("http://{listens}/")];
    }
    // If the interfaces can't be listed, the result is empty, which the caller reports.
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let addresses = interfaces.iter().filter(|interface| !interface.is_loopback());
    let addresses = addresses.map(if_addrs::Interface::ip).filter(IpAddr::is_ipv4);
    addresses.map(|address| format!("http://{address}:{}/", listens.port())).collect()
}

/// The local URL for the class's host, with the token.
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

/// A QR code with two rows per line of text, dark on light regardless of the terminal's colors.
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
            of_network(everywhere)
                .iter()
                .all(|url| url.ends_with(":8080/") && !url.contains("127."))
        );
    }

    #[test]
    fn a_code_fits_a_terminal() {
        let code = code("http://192.168.100.200:8080/").unwrap();
        assert!(code.lines().count() <= 20, "{}", code.lines().count());
    }
}
