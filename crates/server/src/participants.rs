//! The connection of a participant of a class. Its messages are limited in length, number and rate;
//! a participant who exceeds a limit is disconnected with the reason.
#![expect(clippy::disallowed_methods, reason = "messages are counted in real time")]

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{
    ClientRequest, ClientRequestError, FromParticipant, LIMITS, LiveRequest, ToParticipant,
};
use kvorum_script::CurlAnswer;
use tokio::sync::mpsc;

use crate::broadcast::BroadcastCursor;
use crate::connection::Connection;
use crate::live_run::{Handle, ParticipantId};

/// How many requests of a participant may wait for an answer.
const MAX_OPEN_REQUESTS: usize = 8;

/// The length limit of the random id that a page chooses.
const MAX_ID_BYTES: usize = 64;

/// Counts the messages in the current second.
struct RateLimiter {
    since: Instant,
    count: u32,
}

impl RateLimiter {
    /// Counts a message. Returns whether the rate limit is exceeded.
    fn exceeds(&mut self) -> bool {
        if self.since.elapsed() >= Duration::from_secs(1) {
            *self = Self { since: Instant::now(), count: 0 };
        }
        self.count += 1;
        self.count > LIMITS.participant_messages
    }
}

/// Serves a participant's connection until either side closes it.
pub(crate) async fn talk(live_run: Handle, connection: Connection) {
    let (to, answers) = mpsc::channel(MAX_OPEN_REQUESTS);
    let rate = RateLimiter { since: Instant::now(), count: 0 };
    let mut participant = Participant { live_run, id: None, awaits_host: false, rate, to };
    participant.talk(connection, answers).await;
    if let Some(id) = participant.id {
        participant.live_run.with_class(move |class| class.leave(&id)).await;
    }
}

struct Participant {
    live_run: Handle,
    /// `None` until the participant has joined.
    id: Option<ParticipantId>,
    /// Whether the participant was in the class before the hub was restarted. Its page keeps that
    /// cluster until the host is back.
    awaits_host: bool,
    rate: RateLimiter,
    /// Messages for this participant alone. The capacity bounds its open requests.
    to: mpsc::Sender<ToParticipant>,
}

impl Participant {
    async fn talk(&mut self, mut connection: Connection, mut own: mpsc::Receiver<ToParticipant>) {
        let (mut broadcast, mut cursor) =
            (self.live_run.broadcast.clone(), BroadcastCursor::default());
        broadcast.mark_changed();
        loop {
            tokio::select! {
                // The welcome must precede the first broadcast.
                biased;
                Some(message) = own.recv() => {
                    if connection.send(&message).await.is_none() {
                        return;
                    }
                }
                received = connection.receive() => {
                    let Some(bytes) = received else { return };
                    if let Err(why) = self.handle_message(&bytes).await {
                        return connection.refuse(&why).await;
                    }
                }
                changed = broadcast.changed(), if self.id.is_some() => {
                    if changed.is_err() {
                        return;
                    }
                    if self.awaits_host && !broadcast.borrow().is_confirmed() {
                        continue;
                    }
                    let news = cursor.news(&broadcast.borrow_and_update());
                    for message in news {
                        let is_over = message == ToParticipant::Ended;
                        if connection.send(&message).await.is_none() || is_over {
                            return;
                        }
                    }
                }
            }
        }
    }

    /// Handles a message. The error is the reason for disconnecting the participant.
    async fn handle_message(&mut self, bytes: &[u8]) -> Result<(), String> {
        if self.rate.exceeds() {
            return Err(format!("more than {} messages in a second", LIMITS.participant_messages));
        }
        let message = kvorum_hub_protocol::read(bytes, LIMITS.participant_message_bytes);
        match (message.map_err(|why| why.to_string())?, self.id.clone()) {
            (FromParticipant::Join { id, name, client }, known) => {
                let id = known.unwrap_or(id);
                if id.len() > MAX_ID_BYTES {
                    return Err("the message is damaged".to_string());
                }
                self.join(id, name, client).await?;
            }
            (_, None) => return Err("this page is not part of the class".to_string()),
            (FromParticipant::Ask(request), Some(id)) => self.ask(id, Ok(request.into())),
            (FromParticipant::Request(line), Some(id)) => {
                self.ask(id, ClientRequest::parse(&line).map(LiveRequest::from));
            }
            (FromParticipant::Answer { question, choice }, Some(id)) => {
                self.live_run.with_class(move |class| class.answer(&id, question, choice)).await;
            }
        }
        Ok(())
    }

    /// Forwards a request and queues its answer. An invalid request is answered at once.
    fn ask(&self, id: ParticipantId, request: Result<LiveRequest, ClientRequestError>) {
        // Drop the request if the queue has no room for its answer.
        let Ok(room) = self.to.clone().try_reserve_owned() else { return };
        let live_run = self.live_run.clone();
        tokio::spawn(async move {
            let CurlAnswer { status, body } = match request {
                Ok(request) => live_run.ask(request, Some(id)).await,
                Err(why) => CurlAnswer::bad_request(why.to_string()),
            };
            room.send(ToParticipant::Answer { status, body });
        });
    }

    /// Joins the class, or renames a participant that has joined. Fails if the class is full or
    /// there is none.
    async fn join(
        &mut self,
        id: ParticipantId,
        name: String,
        former_client: Option<u32>,
    ) -> Result<(), String> {
        let (is_new, own_id) = (self.id.is_none(), id.clone());
        let joined = self.live_run.with_class(move |class| {
            let is_returning = former_client.is_some() && !class.knows(&own_id);
            let client =
                if is_new { class.join(&own_id, former_client).map(Some) } else { Ok(None) };
            class.rename(&own_id, &name);
            client.map(|client| (client, is_returning))
        });
        let (client, is_returning) = joined.await.ok_or("there is no class here")??;
        self.awaits_host |= is_returning;
        self.id = Some(id);
        if let Some(client) = client {
            // Can't fail: a new participant's queue is empty.
            let _ = self.to.try_send(ToParticipant::Welcome { client });
        }
        Ok(())
    }
}
