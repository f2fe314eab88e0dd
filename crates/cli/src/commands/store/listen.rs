//! The `--listen` option, which serves the store's HTTP API at a second address so that other
//! machines can use it.

use std::net::Ipv4Addr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use axum::http::uri::Scheme;
use clap::Args;
use kvorum_server::{StoreListener, Token};

use super::address::{self, ListenAddress};
use super::https::HttpsArgs;
use super::token::TokenFileArgs;
use crate::system::ports::{PortFlag, listen};

/// The shortest token that other machines may use. The server doesn't slow down guessing.
const MIN_TOKEN_CHARS: usize = 16;

const TOKEN_ADVICE: &str = "You can generate a token with `openssl rand -hex 16`.";

#[derive(Args)]
pub(crate) struct ListenArgs {
    /// Also serve the store's HTTP API at this address, without the app
    ///
    /// If other machines can reach the address, Kvorum serves HTTPS, and you must provide a token
    /// of at least 16 characters. To use HTTPS on a loopback address too, start it with https://.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<ListenAddress>,
    #[command(flatten)]
    token: TokenFileArgs,
    #[command(flatten)]
    https: HttpsArgs,
}

/// A `--listen` address whose flags have been checked.
pub(crate) struct StoreAddress<'a> {
    args: &'a ListenArgs,
    address: &'a ListenAddress,
    token: Option<Token>,
    uses_https: bool,
}

/// How clients reach the store, once the flags have been checked.
pub(crate) struct StoreAccess<'a> {
    pub(crate) address: Option<StoreAddress<'a>>,
    pub(crate) token: Option<Token>,
    /// Text that a shell expands to the token.
    pub(crate) token_expression: Option<String>,
    /// Whether the app's port needs a secret, because it would otherwise get around one.
    pub(crate) is_protected: bool,
}

impl ListenArgs {
    /// Checks that the flags are safe, without changing anything. `has_credentials` says whether
    /// Kvorum logs in to the cluster on its clients' behalf.
    pub(crate) fn check(&self, has_credentials: bool) -> Result<StoreAccess<'_>> {
        let token = self.token.read()?;
        let token_expression = token.as_ref().map(|token| self.token.shell_expression(token));
        let address =
            self.listen.as_ref().map(|address| self.check_address(address, token.clone()));
        let address = address.transpose()?;
        ensure!(
            !has_credentials || address.is_none() || token.is_some(),
            "Every account on this machine could use your etcd credentials at the --listen address, \
             so the store needs a token. Set the KVORUM_TOKEN environment variable, or use \
             --token-file to read the token from a file. {TOKEN_ADVICE}"
        );

        let is_protected = has_credentials || token.is_some();
        Ok(StoreAccess { address, token, token_expression, is_protected })
    }

    fn check_address<'a>(
        &'a self,
        address: &'a ListenAddress,
        token: Option<Token>,
    ) -> Result<StoreAddress<'a>> {
        if !address.is_loopback() {
            let reason = format!("Other machines can reach {}", address.socket);
            let length = token.as_ref().map(|token| token.secret().len()).with_context(|| {
                format!(
                    "{reason}, so the store needs a token. Set the KVORUM_TOKEN environment \
                     variable, or use --token-file to read the token from a file. {TOKEN_ADVICE}"
                )
            })?;
            ensure!(
                length >= MIN_TOKEN_CHARS,
                "{reason}, so the token needs at least {MIN_TOKEN_CHARS} characters, but it has \
                 {length}. {TOKEN_ADVICE}"
            );
        }

        let uses_https = self.https.is_enabled(address)?;
        Ok(StoreAddress { args: self, address, token, uses_https })
    }
}

impl StoreAddress<'_> {
    /// Starts listening, and returns the listener along with the text that tells users how to
    /// connect. `data` is the built-in store's data folder.
    pub(crate) async fn bind(self, data: Option<&Path>) -> Result<(StoreListener, String)> {
        let Self { args, address, token, uses_https } = self;
        let socket = listen(address.socket, PortFlag::Listen).await?;
        let local_address = socket.local_addr()?;

        let clients =
            if token.is_some() { "Clients with the token" } else { "Programs on this machine" };
        let token_expression = token.as_ref().map(|token| args.token.shell_expression(token));
        let listener = StoreListener::new(socket, token);
        if !uses_https {
            return Ok((
                listener,
                format!("{clients} can use the store at http://{local_address}"),
            ));
        }

        let https = args.https.open(address, data)?;
        let instructions = format!(
            "{clients} can use the store at {}\nTo try it, run: {}",
            address::url(&Scheme::HTTPS, &https.host, local_address.port()),
            https.curl_command(local_address.port(), token_expression.as_deref())
        );
        Ok((listener.with_tls(https.identity.server_config()), instructions))
    }

    /// Returns the port to serve the app on, which is `wanted_port` unless the store would occupy
    /// that port on the app's address, 127.0.0.1.
    pub(crate) fn app_port(&self, wanted_port: u16) -> u16 {
        app_port(self.address, wanted_port)
    }
}

fn app_port(store: &ListenAddress, wanted_port: u16) -> u16 {
    let address = store.socket;
    let covers_localhost = address.ip().is_unspecified() || address.ip() == Ipv4Addr::LOCALHOST;
    // Port 0 means any free port, so it never conflicts.
    let is_same_port = address.port() == wanted_port && wanted_port != 0;
    if covers_localhost && is_same_port { fallback_port(wanted_port) } else { wanted_port }
}

/// Returns the port that the app moves to when the store occupies `taken_port`.
const fn fallback_port(taken_port: u16) -> u16 {
    if taken_port == 8090 { 8080 } else { 8090 }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        listen: ListenArgs,
    }

    #[test]
    fn the_app_changes_port_only_if_the_store_occupies_its_address() {
        // The app prefers 127.0.0.1:8080, and falls back to port 8090.
        for (store_address, expected_port) in [
            (":8080", 8090),
            ("[::]:8080", 8090),
            ("http://localhost:8080/", 8090),
            ("10.0.0.1:8080", 8080),
            ("0.0.0.0:9000", 8080),
        ] {
            let port = app_port(&store_address.parse().unwrap(), 8080);
            assert_eq!(port, expected_port, "{store_address}");
        }
    }

    #[test]
    fn only_a_flag_turns_off_https_for_other_machines() {
        for (arguments, uses_https) in [
            ("10.0.0.1:8080", Some(true)),
            ("0.0.0.0:8080", Some(true)),
            ("[::]:8080", Some(true)),
            ("10.0.0.1:8080 --plain-http", Some(false)),
            ("http://10.0.0.1:8080 --plain-http", Some(false)),
            ("127.0.0.1:8080", Some(false)),
            ("https://127.0.0.1:8080", Some(true)),
            ("127.0.0.1:8080 --tls-cert a --tls-key b", Some(true)),
            // These are rejected.
            ("http://10.0.0.1:8080", None),
            ("https://10.0.0.1:8080 --plain-http", None),
            ("http://127.0.0.1:8080 --tls-name store.example", None),
        ] {
            let words = ["kvorum", "--listen"].into_iter().chain(arguments.split(' '));
            let ListenArgs { listen, https, .. } = Command::try_parse_from(words).unwrap().listen;

            assert_eq!(https.is_enabled(&listen.unwrap()).ok(), uses_https, "{arguments}");
        }
    }
}
