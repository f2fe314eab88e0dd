//! Serves connections over TLS.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::http::header::CONNECTION;
use tokio::net::TcpListener;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

use super::socket::MAX_UNSENT_BYTES;
use super::{HttpServer, Socket};

/// The first byte that every TLS client sends. No HTTP request starts with it.
const HANDSHAKE_RECORD: u8 = 0x16;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

const USE_HTTPS: &str = "this store only accepts HTTPS, so use an address that starts with \
    https://; if you sent the token with this request, it wasn't encrypted\n";

impl HttpServer {
    /// Like [`Self::serve`], but over TLS.
    pub(super) async fn serve_https(self, listener: TcpListener, config: Arc<ServerConfig>) {
        let acceptor = TlsAcceptor::from(config);
        self.accept_connections(listener, move |server, socket, peer| {
            server.serve_tls_connection(acceptor.clone(), socket, peer)
        })
        .await;
    }

    async fn serve_tls_connection(
        mut self,
        acceptor: TlsAcceptor,
        socket: Socket,
        peer: SocketAddr,
    ) {
        let read_limit = socket.read_limit.clone();
        let Some(first_byte) = self.before_handshake_timeout(socket.peek()).await else { return };

        // Otherwise a client that uses `http://` would only see its connection break.
        if first_byte != HANDSHAKE_RECORD {
            let explain = async || (StatusCode::BAD_REQUEST, [(CONNECTION, "close")], USE_HTTPS);
            self.router = Router::new().fallback(explain);
            self.idle_timeout = HANDSHAKE_TIMEOUT;
            return self.serve_connection(socket, read_limit, peer).await;
        }

        if let Some(mut stream) = self.before_handshake_timeout(acceptor.accept(socket)).await {
            stream.get_mut().1.set_buffer_limit(Some(MAX_UNSENT_BYTES));
            self.serve_connection(stream, read_limit, peer).await;
        }
    }

    /// Returns `None` if a step of the handshake fails or stalls, or if the server shuts down.
    async fn before_handshake_timeout<T>(
        &mut self,
        step: impl Future<Output = std::io::Result<T>>,
    ) -> Option<T> {
        tokio::select! {
            result = timeout(HANDSHAKE_TIMEOUT, step) => result.ok()?.ok(),
            _ = self.stopping.changed() => None,
        }
    }
}
