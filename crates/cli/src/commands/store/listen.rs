//! The `--listen` option, which serves the store's HTTP API at a second address so that other
//! machines can use it.

use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs};

use anyhow::{Context, Result, ensure};
use clap::Args;
use kvorum_server::StoreListener;

use super::TokenArgs;
use crate::system::ports::{PortFlag, listen};

#[derive(Args)]
pub(crate) struct ListenArgs {
    /// Also serve the store's HTTP API at this address, without the app
    ///
    /// If other machines can reach the address, you must provide a token.
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    listen: Option<SocketAddr>,
    #[command(flatten)]
    token: TokenArgs,
}

impl ListenArgs {
    /// Starts listening if `--listen` was given. Any address but a loopback one requires a token.
    pub(crate) async fn bind(&self) -> Result<Option<StoreListener>> {
        let Some(address) = self.listen else {
            ensure!(
                self.token.token_file.is_none(),
                "--token-file requires --listen, because the token only protects that address."
            );
            return Ok(None);
        };

        let token = self.token.read()?;
        ensure!(
            token.is_some() || address.ip().to_canonical().is_loopback(),
            "Other machines can reach {address}, so the store needs a token. Set the KVORUM_TOKEN \
             environment variable, or use --token-file to read the token from a file. You can \
             generate a token with `openssl rand -hex 16`."
        );

        let listener = listen(address, PortFlag::Listen).await?;
        Ok(Some(StoreListener { listener, token }))
    }

    /// Returns the port to serve the app on, which is `wanted_port` unless `--listen` would
    /// occupy that port on the app's address, 127.0.0.1.
    pub(crate) fn app_port(&self, wanted_port: u16) -> u16 {
        let Some(address) = self.listen else { return wanted_port };

        let covers_localhost = address.ip().is_unspecified() || address.ip() == Ipv4Addr::LOCALHOST;
        // Port 0 means any free port, so it never conflicts.
        let is_same_port = address.port() == wanted_port && wanted_port != 0;
        if covers_localhost && is_same_port { fallback_port(wanted_port) } else { wanted_port }
    }
}

/// Returns the port that the app moves to when the store occupies `taken_port`.
const fn fallback_port(taken_port: u16) -> u16 {
    if taken_port == 8090 { 8080 } else { 8090 }
}

/// Parses a host and a port, preferring IPv4 if the host has several addresses. As in Go, `:8080`
/// means all of this machine's addresses.
fn parse_address(text: &str) -> Result<SocketAddr> {
    let text = text.trim_start_matches("http://").trim_end_matches('/');
    let implied_host = if text.starts_with(':') { "0.0.0.0" } else { "" };
    let addresses = format!("{implied_host}{text}").to_socket_addrs().into_iter().flatten();
    addresses.min_by_key(SocketAddr::is_ipv6).context(
        "expected this machine's address and a port, such as 10.0.0.1:8080 or 0.0.0.0:8080",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_app_changes_port_only_if_the_store_occupies_its_address() {
        // The app prefers 127.0.0.1:8080, and falls back to port 8090.
        for (store_address, app_port) in [
            (":8080", 8090),
            ("[::]:8080", 8090),
            ("http://localhost:8080/", 8090),
            ("10.0.0.1:8080", 8080),
            ("0.0.0.0:9000", 8080),
        ] {
            let listen = Some(parse_address(store_address).unwrap());
            let args = ListenArgs { listen, token: TokenArgs { token_file: None } };
            assert_eq!(args.app_port(8080), app_port, "{store_address}");
        }
    }

    #[test]
    fn a_bare_port_or_host_is_not_an_address() {
        assert!(parse_address("8080").is_err());
        assert!(parse_address("10.0.0.1").is_err());
    }
}
