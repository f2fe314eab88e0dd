//! Relays messages between the live run and a tab that can run the cluster or, in store mode,
//! follow it.

use kvorum_hub_protocol::{
    FromFollower, FromHub, FromPage, HubMessage, LIMITS, PageMessage, write,
};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use crate::http::ReadLimit;
use crate::http::open_files::OPEN_FILES;
use crate::live_run::{Handle, Outgoing, TOO_LARGE};
use crate::tabs::connection::{Connection, Disconnected};
use crate::token::Token;

/// A tab's queue has room for every pending request, plus a few other messages.
const MAX_QUEUED_MESSAGES: usize = LIMITS.waiting + 32;

/// Supports tabs that use version 3 of the protocol, which has no [`PageMessage::TakeOver`]. Such a
/// tab asks to take over by repeating an offer that wasn't accepted.
#[derive(Default)]
struct LegacyOffers {
    /// Only tabs with a version after 3 send [`PageMessage::Hello`].
    has_said_hello: bool,
    has_unaccepted_offer: bool,
}

impl LegacyOffers {
    /// Turns an old tab's repeated offer into a takeover. Other messages are returned unchanged.
    fn translate(&mut self, message: PageMessage) -> PageMessage {
        if matches!(message, PageMessage::Hello) {
            self.has_said_hello = true;
        }
        // Newer tabs ask for a takeover explicitly.
        if self.has_said_hello {
            return message;
        }

        match message {
            PageMessage::Run(FromPage::Offer { brings, token }) if self.has_unaccepted_offer => {
                PageMessage::TakeOver { brings, token }
            }
            PageMessage::Run(FromPage::Offer { .. }) => {
                self.has_unaccepted_offer = true;
                message
            }
            _ => message,
        }
    }

    /// Watches outgoing messages for the one that accepts the offer by making the tab the host.
    fn on_outgoing(&mut self, message: &Outgoing) {
        if matches!(message, Outgoing::Run(FromHub::Host(_))) {
            self.has_unaccepted_offer = false;
        }
    }
}

/// In a class, a tab may send large messages only after it has shown that it's the host's.
pub(crate) struct HostCheck {
    /// `None` if there's no class.
    pub(crate) token: Option<Token>,
    pub(crate) read_limit: ReadLimit,
}

impl HostCheck {
    /// Lifts the connection's limit if the message contains the host's token.
    fn on_message(&self, message: &PageMessage) {
        if let PageMessage::Run(FromPage::Offer { token, .. })
        | PageMessage::TakeOver { token, .. }
        | PageMessage::Follower(FromFollower::Join { token }) = message
            && self.token.as_ref().is_some_and(|host_token| host_token.matches(token))
        {
            self.read_limit.lift();
        }
    }
}

/// Serves a tab's connection until either side closes it.
pub(crate) async fn serve_connection(
    live_run: Handle,
    mut connection: Connection,
    host_check: HostCheck,
) {
    let page = live_run.next_page_id();
    let (to_page, mut outbox) = mpsc::channel(MAX_QUEUED_MESSAGES);
    let mut legacy_offers = LegacyOffers::default();
    // Tabs that are too old to send `Hello` can't parse the warning about open files.
    let mut wants_warning = false;

    loop {
        let sent = tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { break };
                match PageMessage::read(&bytes).map(|message| legacy_offers.translate(message)) {
                    Ok(PageMessage::Hello) => {
                        wants_warning = true;
                        connection.send(&HubMessage::Folder(live_run.location.clone())).await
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
                connection.send(&HubMessage::Warning(warning)).await
            }
            Some(message) = outbox.recv() => {
                legacy_offers.on_outgoing(&message);
                send(&mut connection, message).await
            }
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
        Outgoing::Run(message) => connection.send(&message).await,
        Outgoing::Follower(message) => connection.send(&HubMessage::Follower(message)).await,
        Outgoing::WholeRun(run) => {
            // Encoding a large run on this thread would hold up every other connection.
            let encode = move || write(&HubMessage::Follower((*run).into()));
            let bytes = spawn_blocking(encode).await.map_err(|_| Disconnected)?;

            if bytes.len() > LIMITS.host_message_bytes {
                return connection.send(&HubMessage::Warning(TOO_LARGE.to_string())).await;
            }
            connection.send_bytes(bytes).await
        }
    }
}
