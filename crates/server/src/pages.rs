//! The messages from and to a page that can play the live run, or follow a store.

use kvorum_hub_protocol::{FromHub, FromPage, HubMessage, LIMITS, PageMessage, write};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use crate::connection::Connection;
use crate::live_run::{Handle, Outgoing};
use crate::open_files::OPEN_FILES;

/// How many messages may wait for a page: all open requests, and some others.
const MAX_QUEUED_MESSAGES: usize = LIMITS.waiting + 32;

pub(crate) const TOO_LARGE: &str =
    "The cluster is too large for a page. Remove the nodes that are down or behind.";

/// A page of version 3 has no [`PageMessage::TakeOver`]: it repeats an offer that was not accepted.
#[derive(Default)]
struct RepeatedOffers {
    /// Only pages after version 3 say hello.
    has_said_hello: bool,
    has_unaccepted_offer: bool,
}

impl RepeatedOffers {
    fn convert(&mut self, message: PageMessage) -> PageMessage {
        match message {
            PageMessage::Hello => self.has_said_hello = true,
            _ if self.has_said_hello => {}
            PageMessage::Run(FromPage::Offer { brings, token }) if self.has_unaccepted_offer => {
                return PageMessage::TakeOver { brings, token };
            }
            PageMessage::Run(FromPage::Offer { .. }) => self.has_unaccepted_offer = true,
            _ => {}
        }
        message
    }

    fn note_answer(&mut self, message: &Outgoing) {
        if matches!(message, Outgoing::Run(FromHub::Host(_))) {
            self.has_unaccepted_offer = false;
        }
    }
}

/// Serves a page's connection until either side closes it.
pub(crate) async fn talk(live_run: Handle, mut connection: Connection) {
    let page = live_run.new_page();
    let (to, mut from_hub) = mpsc::channel(MAX_QUEUED_MESSAGES);
    // A page of version 3 says no hello, and can't read the warning.
    let mut awaits_warning = false;
    let mut offers = RepeatedOffers::default();
    loop {
        tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { break };
                match PageMessage::read(&bytes).map(|message| offers.convert(message)) {
                    Ok(PageMessage::Hello) => {
                        awaits_warning = true;
                        let location = live_run.location.clone();
                        if connection.send(&HubMessage::Folder(location)).await.is_none() {
                            break;
                        }
                    }
                    Ok(message) => live_run.pass_on(page, message, to.clone()),
                    Err(why) => {
                        connection.refuse(&why.to_string()).await;
                        break;
                    }
                }
            }
            Some(warning) = OPEN_FILES.warning(), if awaits_warning => {
                awaits_warning = false;
                if connection.send(&HubMessage::Warning(warning)).await.is_none() {
                    break;
                }
            }
            Some(message) = from_hub.recv() => {
                offers.note_answer(&message);
                if send(&mut connection, message).await.is_none() {
                    break;
                }
            }
        }
    }
    live_run.left(page);
}

async fn send(connection: &mut Connection, message: Outgoing) -> Option<()> {
    match message {
        Outgoing::Run(message) => connection.send(&message).await,
        Outgoing::Follower(message) => connection.send(&HubMessage::Follower(message)).await,
        Outgoing::WholeRun(run) => {
            let encode = move || write(&HubMessage::Follower((*run).into()));
            let bytes = spawn_blocking(encode).await.ok()?;
            if bytes.len() > LIMITS.host_message_bytes {
                return connection.send(&HubMessage::Warning(TOO_LARGE.to_string())).await;
            }
            connection.send_bytes(bytes).await
        }
    }
}
