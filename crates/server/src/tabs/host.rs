//! Relays messages between the live run and a tab that can run the cluster or, in store mode,
//! follow it.

use kvorum_api::RealClient;
use kvorum_server_protocol::{FromFollower, FromPage, FromServer, LIMITS, read, write};
use tokio::sync::{mpsc, watch};
use tokio::task::spawn_blocking;

use crate::http::ReadLimit;
use crate::http::open_files::OPEN_FILES;
use crate::live_run::{Handle, Outgoing, TOO_LARGE};
use crate::tabs::connection::{Connection, Disconnected};
use crate::token::Token;

/// A tab's queue has room for every pending request, plus a few other messages.
const MAX_QUEUED_MESSAGES: usize = LIMITS.waiting + 32;

/// In a class, a tab may send large messages only after it has shown that it's the host's.
pub(crate) struct HostCheck {
    /// `None` if there's no class.
    pub(crate) token: Option<Token>,
    pub(crate) read_limit: ReadLimit,
}

impl HostCheck {
    /// Lifts the connection's limit if the message contains the host's token.
    fn on_message(&self, message: &FromPage) {
        if let FromPage::Offer { token, .. } | FromPage::Follower(FromFollower::Join { token }) =
            message
            && self.token.as_ref().is_some_and(|host_token| host_token.matches(token))
        {
            self.read_limit.lift();
        }
    }
}

/// Serves a tab's connection until either side closes it.
pub(crate) async fn serve_connection(
    live_run: Handle,
    mut real_clients: watch::Receiver<Vec<RealClient>>,
    mut connection: Connection,
    host_check: HostCheck,
) {
    let page = live_run.next_page_id();
    let (to_page, mut outbox) = mpsc::channel(MAX_QUEUED_MESSAGES);
    // The warning about open files is sent once, and never before the reply to `Hello`.
    let mut wants_warning = false;
    let mut has_said_hello = false;

    loop {
        let sent = tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { break };
                match read(&bytes, LIMITS.host_message_bytes) {
                    Ok(FromPage::Hello) => {
                        wants_warning = true;
                        has_said_hello = true;
                        connection.send(&FromServer::Location(live_run.location.clone())).await
                    }
                    Ok(message) => {
                        host_check.on_message(&message);
                        live_run.forward(page, message, to_page.clone());
                        continue;
                    }
                    Err(error) => {
                        connection.reject(&error.to_string()).await;
                        break;
                    }
                }
            }
            Some(warning) = OPEN_FILES.wait_for_warning(), if wants_warning => {
                wants_warning = false;
                connection.send(&FromServer::Warning(warning)).await
            }
            Ok(()) = real_clients.changed(), if has_said_hello => {
                let report = real_clients.borrow_and_update().clone();
                connection.send(&FromServer::RealClients(report)).await
            }
            Some(message) = outbox.recv() => send(&mut connection, message).await,
        };
        if sent.is_err() {
            break;
        }
    }

    live_run.report_disconnect(page);
}

/// Encodes a message and sends it to a tab. If a run is too large, sends a warning instead.
async fn send(connection: &mut Connection, message: Outgoing) -> Result<(), Disconnected> {
    match message {
        Outgoing::Message(message) => connection.send(&message).await,
        Outgoing::WholeRun(run) => {
            // Encoding a large run on this thread would hold up every other connection.
            let encode = move || write(&FromServer::Follower((*run).into()));
            let bytes = spawn_blocking(encode).await.map_err(|_| Disconnected)?;

            if bytes.len() > LIMITS.host_message_bytes {
                return connection.send(&FromServer::Warning(TOO_LARGE.to_string())).await;
            }
            connection.send_bytes(bytes).await
        }
    }
}
