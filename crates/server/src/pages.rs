//! The messages from and to a page that can play the live run.

use kvorum_hub_protocol::{FromPage, LIMITS};
use tokio::sync::mpsc;

use crate::connection::Connection;
use crate::live_run::Handle;

/// How many messages may wait for a page.
const MAX_QUEUED_MESSAGES: usize = 256;

/// Serves a page's connection until either side closes it.
pub(crate) async fn talk(live_run: Handle, mut connection: Connection) {
    let Some(page) = live_run.join().await else { return };
    let (to, mut from_hub) = mpsc::channel(MAX_QUEUED_MESSAGES);
    loop {
        tokio::select! {
            received = connection.receive() => {
                let Some(bytes) = received else { break };
                match kvorum_hub_protocol::read::<FromPage>(&bytes, LIMITS.host_message_bytes) {
                    Ok(message) => live_run.pass_on(page, message, to.clone()),
                    Err(why) => {
                        connection.refuse(&why.to_string()).await;
                        break;
                    }
                }
            }
            Some(message) = from_hub.recv() => {
                if connection.send(&message).await.is_none() {
                    break;
                }
            }
        }
    }
    live_run.left(page);
}
