//! Builds the URLs for joining or hosting a class, and draws QR codes for them in the terminal.

use std::net::{IpAddr, SocketAddr};

use qrcodegen::{QrCode, QrCodeEcc};

/// Returns the URLs that other machines can use to reach a server that's listening on
/// `listen_address`. The list is empty if this machine isn't on a network.
pub fn of_network(listen_address: SocketAddr) -> Vec<String> {
    if !listen_address.ip().is_unspecified() {
        return vec![format!("http://{listen_address}/")];
    }

    // The server is listening on every interface. If we can't list them, the caller reports that
    // no address was found.
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    interfaces
        .iter()
        .filter(|interface| !interface.is_loopback())
        .map(if_addrs::Interface::ip)
        .filter(IpAddr::is_ipv4)
        .map(|ip| format!("http://{ip}:{}/", listen_address.port()))
        .collect()
}

/// Returns the URL that the host of a class opens on this machine. It includes the host's token.
pub fn of_host(listen_address: SocketAddr, token: &str) -> String {
    let host = if listen_address.ip().is_unspecified() {
        format!("localhost:{}", listen_address.port())
    } else {
        listen_address.to_string()
    };
    // The token goes in the fragment, which browsers never send to a server.
    format!("http://{host}/#host={token}")
}

/// Draws a URL as a QR code for the terminal. Returns `None` if the URL is too long to encode.
pub fn code(url: &str) -> Option<String> {
    const BORDER: i32 = 2;
    // Scanners expect dark squares on a light background, whatever the terminal's theme is.
    const BLACK_ON_WHITE: &str = "\u{1b}[30;107m";
    const RESET_COLORS: &str = "\u{1b}[0m";

    let qr_code = QrCode::encode_text(url, QrCodeEcc::Low).ok()?;
    let end = qr_code.size() + BORDER;

    // A character is about twice as tall as it is wide, so each line of text shows two rows.
    let mut text = String::new();
    for y in (-BORDER..end).step_by(2) {
        text.push_str("  ");
        text.push_str(BLACK_ON_WHITE);
        for x in -BORDER..end {
            text.push(match (qr_code.get_module(x, y), qr_code.get_module(x, y + 1)) {
                (true, true) => '█',
                (true, false) => '▀',
                (false, true) => '▄',
                (false, false) => ' ',
            });
        }
        text.push_str(RESET_COLORS);
        text.push('\n');
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_on_one_address_advertises_that_address() {
        let listens: SocketAddr = "192.168.1.7:8080".parse().unwrap();
        assert_eq!(of_network(listens), ["http://192.168.1.7:8080/"]);
        assert_eq!(of_host(listens, "ab"), "http://192.168.1.7:8080/#host=ab");
    }

    #[test]
    fn a_server_on_all_interfaces_advertises_localhost_only_to_the_host() {
        let everywhere: SocketAddr = "0.0.0.0:8080".parse().unwrap();
        assert_eq!(of_host(everywhere, "ab"), "http://localhost:8080/#host=ab");
        assert!(
            of_network(everywhere)
                .iter()
                .all(|url| url.ends_with(":8080/") && !url.contains("127."))
        );
    }

    #[test]
    fn the_qr_code_is_at_most_20_lines_tall() {
        let code = code("http://192.168.100.200:8080/").unwrap();
        assert!(code.lines().count() <= 20, "{}", code.lines().count());
    }
}
