//! The server's sockets, what each offers, and the server's end.

use std::future;
use std::pin::Pin;

use anyhow::{Context, Result};
use axum::Router;
use axum::middleware::{from_fn_with_state, map_response};
use kvorum_hub_protocol::LIMITS;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::access::{self, Access};
use crate::malformed_requests::{ExplainingListener, Peer};
use crate::store_api;
use crate::token::Token;

/// A running server. The future of an `async fn` is compiled in the crate that awaits it, and
/// `cargo install` does not optimize the command line. A boxed one is compiled here.
pub type Serving = Pin<Box<dyn Future<Output = Result<()>> + Send>>;

pub struct Listeners {
    /// Offers the page, its faults and the store.
    pub page: TcpListener,
    pub store: Option<StoreListener>,
    /// When this future ends, the server answers its open requests, and returns.
    pub stop: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// Offers only the store's routes. Without a token, it answers only this machine.
pub struct StoreListener {
    pub listener: TcpListener,
    pub token: Option<Token>,
}

impl From<TcpListener> for Listeners {
    fn from(page: TcpListener) -> Self {
        Self { page, store: None, stop: Box::pin(future::pending()) }
    }
}

impl Listeners {
    pub(crate) async fn serve(self, store: Router, page: Router, access: Access) -> Result<()> {
        let (stop, stopping) = watch::channel(());
        let all = store.clone().merge(page).layer(from_fn_with_state(access, access::check));
        let page_server = serve_until(self.page, all, stopping.clone());
        let store_server = async {
            let Some(StoreListener { listener, token }) = self.store else { return Ok(()) };
            let guarded = match token {
                Some(token) => store.layer(from_fn_with_state(token, access::check_token)),
                None => store.layer(from_fn_with_state(Access::ThisMachine, access::check)),
            };
            serve_until(listener, guarded, stopping).await
        };
        let deadline = async {
            self.stop.await;
            drop(stop);
            // A client that never completes its request must not keep the server alive.
            sleep(LIMITS.patience).await;
        };
        tokio::select! {
            served = async { tokio::try_join!(page_server, store_server) } => served.map(drop),
            () = deadline => Ok(()),
        }
    }
}

/// Serves until the sender of `stopping` is dropped.
async fn serve_until(
    listener: TcpListener,
    router: Router,
    mut stopping: watch::Receiver<()>,
) -> Result<()> {
    let service = router
        .layer(map_response(store_api::explain_status))
        .into_make_service_with_connect_info::<Peer>();
    let stopped = async move {
        let _ = stopping.changed().await;
    };
    let server = axum::serve(ExplainingListener(listener), service).with_graceful_shutdown(stopped);
    server.await.context("The hub's server stopped with an error.")
}
