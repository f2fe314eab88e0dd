//! The connection of a participant of a class. Its messages are limited in length, number and rate; a participant who
//! exceeds a limit is disconnected with the reason.
#![expect(clippy::disallowed_methods, reason = "messages are counted in real time")]

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{
    Asked, ClientRequest, FromParticipant, LIMITS, NoRequest, ToParticipant,
};
use kvorum_script::CurlAnswer;
use tokio::sync::mpsc;

use crate::broadcast::Told;
use crate::connection::Connection;
use crate::live_run::{Handle, ParticipantId};

/// How many requests of a participant may wait for an answer.
const WAITING: usize = 8;

/// The greatest length of the id that a page draws.
const ID_BYTES: usize = 64;

/// How many messages came in the present second.
struct Pace {
    since: Instant,
    count: u32,
}

impl Pace {
    /// Notes a message. Returns whether there were too many.
    fn exceeds(&mut self) -> bool {
        if self.since.elapsed() >= Duration::from_secs(1) {
            *self = Self { since: Instant::now(), count: 0 };
        }
        self.count += 1;
        self.count > LIMITS.participant_messages
    }
}

/// Talks to a participant until one side ends it.
pub(crate) async fn talk(live_run: Handle, connection: Connection) {
    let (to, answers) = mpsc::channel(WAITING);
    let pace = Pace { since: Instant::now(), count: 0 };
    let mut participant = Participant { live_run, id: None, pace, to };
    participant.talk(connection, answers).await;
    if let Some(id) = participant.id {
        participant.live_run.with_class(move |class| class.leave(&id)).await;
    }
}

struct Participant {
    live_run: Handle,
    /// Once it has joined.
    id: Option<ParticipantId>,
    pace: Pace,
    /// What it is told beside what all are told. Its capacity bounds the requests that wait.
    to: mpsc::Sender<ToParticipant>,
}

impl Participant {
    async fn talk(&mut self, mut connection: Connection, mut own: mpsc::Receiver<ToParticipant>) {
        let (mut broadcast, mut told) = (self.live_run.broadcast(), Told::default());
        broadcast.mark_changed();
        loop {
            tokio::select! {
                // It is welcomed before it is told anything else.
                biased;
                Some(message) = own.recv() => {
                    if connection.send(&message).await.is_none() {
                        return;
                    }
                }
                received = connection.receive() => {
                    let Some(bytes) = received else { return };
                    if let Err(why) = self.hear(&bytes).await {
                        return connection.refuse(&why).await;
                    }
                }
                changed = broadcast.changed(), if self.id.is_some() => {
                    if changed.is_err() {
                        return;
                    }
                    let news = told.news(&broadcast.borrow_and_update());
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

    /// Does what a message asks.
    ///
    /// # Errors
    /// Why the connection ends.
    async fn hear(&mut self, bytes: &[u8]) -> Result<(), String> {
        if self.pace.exceeds() {
            return Err(format!("more than {} messages in a second", LIMITS.participant_messages));
        }
        let message = kvorum_hub_protocol::read(bytes, LIMITS.participant_message_bytes);
        match (message.map_err(|why| why.to_string())?, self.id.clone()) {
            (FromParticipant::Join { id, name, client }, known) => {
                let id = known.unwrap_or(id);
                if id.len() > ID_BYTES {
                    return Err("the message is damaged".to_string());
                }
                self.join(id, name, client).await
            }
            (_, None) => Err("this page is not part of the class".to_string()),
            (FromParticipant::Ask(request), Some(id)) => {
                self.ask(id, Ok(request.into()));
                Ok(())
            }
            (FromParticipant::Request(line), Some(id)) => {
                self.ask(id, ClientRequest::parse(&line).map(Asked::from));
                Ok(())
            }
            (FromParticipant::Answer { question, choice }, Some(id)) => {
                self.live_run.with_class(move |class| class.answer(&id, question, choice)).await;
                Ok(())
            }
        }
    }

    /// Passes a request on, and the answer back; at once where the line was none.
    fn ask(&self, id: ParticipantId, request: Result<Asked, NoRequest>) {
        // There is room for the answer, or nothing is asked.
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

    /// Takes part, or changes its name.
    ///
    /// # Errors
    /// That the class is full, or that there is none.
    async fn join(
        &mut self,
        id: ParticipantId,
        name: String,
        had: Option<u32>,
    ) -> Result<(), String> {
        let (is_new, of) = (self.id.is_none(), id.clone());
        let joined = self.live_run.with_class(move |class| {
            let client = is_new.then(|| class.join(&of, had)).transpose();
            class.rename(&of, &name);
            client
        });
        let client = joined.await.ok_or("there is no class here")??;
        self.id = Some(id);
        if let Some(client) = client {
            // Nothing else waits for a new participant.
            let _ = self.to.try_send(ToParticipant::Welcome { client });
        }
        Ok(())
    }
}
