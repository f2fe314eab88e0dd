//! The messages from and to a page that can play the live run.

use kvorum_hub_protocol::{FromHub, FromPage, HubMessage, LIMITS, PageMessage};
use tokio::sync::mpsc;

use crate::connection::Connection;
use crate::live_run::Handle;
use crate::open_files::OPEN_FILES;

/// How many messages may wait for a page: all open requests, and some others.
const MAX_QUEUED_MESSAGES: usize = LIMITS.waiting + 32;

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

    fn note_answer(&mut self, message: &FromHub) {
        if matches!(message, FromHub::Host(_)) {
            self.has_unaccepted_offer = false;
        }
    }
}

/// Serves a page's connection until either side closes it.
pub(crate) async fn talk(live_run: Handle, mut connection: Connection) {
    let Some(page) = live_run.join().await else { return };
    let (to, mut from_hub) = mpsc::channel(MAX_QUEUED_MESSAGES);
    // A page of version 3 says no hello, and can't read the warning.
    let mut awaits_warning = false;
    let mut offers = RepeatedOffers::default();
    loop {
        tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { break };
                match PageMessage::read(&bytes).map(|message| offers.convert(message)) {
                    Ok(PageMessage::Run(message)) => live_run.pass_on(page, message, to.clone()),
                    Ok(PageMessage::StepAside) => live_run.step_aside(page),
                    Ok(PageMessage::TakeOver { brings, token }) => {
                        live_run.take_over(page, brings, token, to.clone());
                    }
                    Ok(PageMessage::Hello) => {
                        awaits_warning = true;
                        let folder = live_run.folder.as_deref().map(String::from);
                        if connection.send(&HubMessage::Folder(folder)).await.is_none() {
                            break;
                        }
                    }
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
                if connection.send(&message).await.is_none() {
                    break;
                }
            }
        }
    }
    live_run.left(page);
}
