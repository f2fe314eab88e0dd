//! Starts a server inside the test's own process. This can't be part of `test-server`, because that
//! would make the two packages depend on each other.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;

use kvorum_server::{Audience, DataFolder};
use tokio::net::TcpListener;

/// A hub that ends with the test.
pub(crate) async fn hub() -> SocketAddr {
    hub_with(None).await
}

pub(crate) async fn hub_with(data: Option<DataFolder>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(kvorum_server::serve(listener.into(), Audience::Terminals, data));
    address
}
