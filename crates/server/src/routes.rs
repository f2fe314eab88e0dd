//! Sets up the HTTP routes and accepts connections from browser tabs.

use std::sync::Arc;

use anyhow::Result;
use axum::body::Body;
use axum::extract::ws::WebSocketUpgrade;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use kvorum_server_protocol::LIMITS;
use serde::Deserialize;
use tokio::sync::Semaphore;

use crate::api::{self, RealClients};
use crate::class::Class;
use crate::data::DataFolder;
use crate::http::ReadLimit;
use crate::http::access::Access;
use crate::http::listeners::{Listeners, Serving};
use crate::live_run::Handle;
use crate::site::{Backend, Site};
use crate::tabs::connection::{Connection, Transport};
use crate::tabs::host::HostCheck;
use crate::tabs::polling::PollingPages;
use crate::tabs::{host, participants};
use crate::token::Token;

/// The maximum number of connected tabs. It's higher than the participant limit because a
/// participant may reconnect before their old connection times out.
const MAX_CONNECTIONS: usize = LIMITS.participants + 50;

const MAX_POLL_ID_BYTES: usize = 64;

/// The most that anyone but the host can send in one poll, which may carry several messages. A tab
/// that connects to the host's WebSocket has to show the token within this many bytes.
const MAX_GUEST_BYTES: usize = 2 * LIMITS.participant_message_bytes;

/// Who the server is for.
pub enum Audience {
    /// Clients on this machine. The app's files have to come from another server.
    Terminals,
    /// Clients on this machine, which can also load the app from this server.
    Own(Site),
    /// Everyone who can reach this machine over the network.
    Class(ClassOptions),
}

pub struct ClassOptions {
    pub site: Site,
    /// The secret that identifies the host's tab.
    pub token: Token,
    /// The URLs that participants use to join the class.
    pub addresses: Vec<String>,
}

/// The state that the handlers for tabs share.
#[derive(Clone)]
struct ServerState {
    live_run: Handle,
    real_clients: RealClients,
    polling: PollingPages,
    connection_permits: Arc<Semaphore>,
    /// The secret that identifies the host's tab, if there's a class.
    host_token: Option<Token>,
}

/// Serves the cluster that's stored in the data folder, or a new cluster if there isn't one. Unless
/// the audience is a class, any local tab can run or follow the cluster.
pub fn serve(listeners: Listeners, audience: Audience, data: Option<DataFolder>) -> Serving {
    Box::pin(serve_live_run(listeners, audience, data))
}

/// Starts the thread that owns the cluster, and then serves requests until the server is stopped.
async fn serve_live_run(
    listeners: Listeners,
    audience: Audience,
    data: Option<DataFolder>,
) -> Result<()> {
    let lab = if let Audience::Own(site) = &audience { site.lab() } else { None };
    let (access, site_routes, class) = match audience {
        Audience::Terminals => (Access::ThisMachine, Router::new(), None),
        Audience::Own(site) => (Access::ThisMachine, site.into_router_for(Backend::Server), None),
        Audience::Class(ClassOptions { site, token, addresses }) => {
            let saved_class = data.as_ref().and_then(DataFolder::class);
            let class = Class::resume(saved_class, addresses);
            (Access::Network, site.into_router_for(Backend::Class), Some((class, token)))
        }
    };

    let host_token = class.as_ref().map(|(_, token)| token.clone());
    let is_store = data.is_some() || listeners.store.is_some();
    let live_run = if is_store {
        Handle::spawn_store(class, data)?
    } else {
        Handle::spawn_temporary(class, lab)?
    };

    let real_clients = RealClients::default();
    let api_routes = api::routes(live_run.clone(), real_clients.clone());
    let state = ServerState {
        live_run: live_run.clone(),
        real_clients: real_clients.clone(),
        polling: PollingPages::default(),
        connection_permits: Arc::new(Semaphore::new(MAX_CONNECTIONS)),
        host_token,
    };
    let app_routes = Router::new()
        .route("/hub/{whom}", get(accept_websocket))
        .route("/hub/{whom}/poll", post(handle_poll))
        .with_state(state)
        .merge(site_routes);
    real_clients.publish_during(live_run, listeners.serve(api_routes, app_routes, access)).await
}

/// The role that a tab asks for in the URL that it connects to.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum ConnectionRole {
    /// A tab that can run the cluster, or follow it in store mode.
    Page,
    /// A participant in the class.
    Class,
}

/// Accepts a WebSocket connection from a tab.
async fn accept_websocket(
    State(state): State<ServerState>,
    Path(role): Path<ConnectionRole>,
    upgrade: WebSocketUpgrade,
    Extension(read_limit): Extension<ReadLimit>,
) -> Response {
    let max_bytes = match role {
        ConnectionRole::Page => LIMITS.host_message_bytes,
        ConnectionRole::Class => LIMITS.participant_message_bytes,
    };
    if role == ConnectionRole::Page && state.host_token.is_some() {
        read_limit.set(MAX_GUEST_BYTES);
    }

    upgrade.max_message_size(max_bytes).max_frame_size(max_bytes).on_upgrade(move |socket| {
        state.serve_connection(role, Connection::from_websocket(socket), read_limit)
    })
}

#[derive(Deserialize)]
struct PollQuery {
    /// The random ID that the tab chose for its connection.
    id: String,
}

/// Handles a poll from a tab that can't use WebSockets.
async fn handle_poll(
    State(state): State<ServerState>,
    Path(role): Path<ConnectionRole>,
    Query(PollQuery { id }): Query<PollQuery>,
    body: Body,
) -> Response {
    if id.len() > MAX_POLL_ID_BYTES {
        return StatusCode::BAD_REQUEST.into_response();
    }

    let read_limit = ReadLimit::unlimited();
    if role == ConnectionRole::Class || state.host_token.is_some() {
        read_limit.set(MAX_GUEST_BYTES);
    }

    let on_connect = |polling| {
        let connection = Connection::new(Transport::Polling(polling));
        tokio::spawn(state.clone().serve_connection(role, connection, read_limit.clone()));
    };
    state.polling.exchange_messages(id, body, read_limit.clone(), on_connect).await
}

impl ServerState {
    /// Serves a tab's connection until either side closes it.
    async fn serve_connection(
        self,
        role: ConnectionRole,
        connection: Connection,
        read_limit: ReadLimit,
    ) {
        let Ok(_permit) = self.connection_permits.try_acquire() else {
            let reason = format!("the server has reached its limit of {MAX_CONNECTIONS} tabs");
            return connection.reject(&reason).await;
        };

        let live_run = self.live_run.clone();
        let reports = self.real_clients.subscribe();
        match role {
            ConnectionRole::Page => {
                let host_check = HostCheck { token: self.host_token.clone(), read_limit };
                host::serve_connection(live_run, reports, connection, host_check).await;
            }
            ConnectionRole::Class => {
                participants::serve_connection(live_run, reports, connection).await
            }
        }
    }
}
