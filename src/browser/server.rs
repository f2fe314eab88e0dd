//! Detects what kind of server the app was loaded from, and keeps the token that it requires.

use crate::browser::{dom, storage};

const STORE_TOKEN_KEY: &str = "kvorum-store-token";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServerKind {
    /// There's no Kvorum server to connect to, as on a static site or in a standalone HTML file.
    Static,
    /// A Kvorum server on this machine, whose live run any tab can host.
    Local,
    /// A Kvorum server that runs a class.
    Class,
    /// A Kvorum server that observes a real cluster of etcd nodes or other processes.
    RealCluster,
}

/// Reads the server's kind from a `<meta>` element, which a Kvorum server fills in when it serves
/// the app.
pub(crate) fn kind() -> ServerKind {
    if dom::exists("meta[name=kvorum-hub][content=here]") {
        ServerKind::Local
    } else if dom::exists("meta[name=kvorum-hub][content=class]") {
        ServerKind::Class
    } else if dom::exists("meta[name=kvorum-hub][content=etcd]") {
        ServerKind::RealCluster
    } else {
        ServerKind::Static
    }
}

/// Keeps the token of a protected store where it survives a reload.
pub(crate) fn remember_token(token: &str) {
    storage::session_set(STORE_TOKEN_KEY, token);
}

/// The URL parameter with which this tab identifies itself to a protected store, if it has a token.
pub(crate) fn token_parameter() -> Option<String> {
    let token = storage::session_get(STORE_TOKEN_KEY)?;
    Some(format!("token={}", js_sys::encode_uri_component(&token)))
}
