//! Serves the connection of a participant in a class.
//!
//! A participant who sends messages that are too long or too frequent is disconnected and told why.
//! If they have too many requests pending, further requests are dropped.
#![expect(clippy::disallowed_methods, reason = "messages are counted in real time")]

use std::time::{Duration, Instant};

use kvorum_api::{ApiResponse, RealClient};
use kvorum_server_protocol::{
    ClientRequest, ClientRequestError, FromParticipant, LIMITS, ToParticipant,
};
use tokio::sync::{mpsc, watch};
use tokio::time::{MissedTickBehavior, interval};

use crate::class::Class;
use crate::class::broadcast::BroadcastCursor;
use crate::live_run::{Handle, ParticipantId};
use crate::tabs::connection::Connection;

/// How many of a participant's requests can be waiting for a response at once.
const MAX_PENDING_REQUESTS: usize = 8;

/// The maximum length of the random ID that a tab chooses.
const MAX_ID_BYTES: usize = 64;

/// How often a participant who has no client number checks whether one has become free.
const CLIENT_RETRY_INTERVAL: Duration = Duration::from_secs(1);

const NO_CLASS: &str = "there is no class here";

/// Limits the number of messages in each one-second window.
struct RateLimiter {
    window_start: Instant,
    message_count: u32,
}

impl RateLimiter {
    fn new() -> Self {
        Self { window_start: Instant::now(), message_count: 0 }
    }

    /// Counts a message. Fails if there have been too many in the current second.
    fn count_message(&mut self) -> Result<(), String> {
        if self.window_start.elapsed() >= Duration::from_secs(1) {
            *self = Self::new();
        }

        self.message_count += 1;
        if self.message_count > LIMITS.participant_messages {
            return Err(format!("more than {} messages in a second", LIMITS.participant_messages));
        }
        Ok(())
    }
}

/// Serves a participant's connection until either side closes it.
pub(crate) async fn serve_connection(
    live_run: Handle,
    real_clients: watch::Receiver<Vec<RealClient>>,
    connection: Connection,
) {
    let (to_participant, outbox) = mpsc::channel(MAX_PENDING_REQUESTS);
    let mut participant = Participant {
        live_run,
        id: None,
        awaits_client: false,
        awaits_host: false,
        rate_limiter: RateLimiter::new(),
        to_participant,
    };
    participant.relay_messages(connection, outbox, real_clients).await;

    if let Some(id) = participant.id {
        participant.live_run.with_class(move |class| class.leave(&id)).await;
    }
}

struct Participant {
    live_run: Handle,
    /// `None` until the participant has joined.
    id: Option<ParticipantId>,
    /// Whether the participant has joined, but all the client numbers were taken.
    awaits_client: bool,
    /// Whether the participant was in the class before the server restarted. If so, their tab keeps
    /// showing the old cluster until the host reconnects.
    awaits_host: bool,
    rate_limiter: RateLimiter,
    /// Queues messages for this participant alone. Its capacity limits their pending requests.
    to_participant: mpsc::Sender<ToParticipant>,
}

impl Participant {
    /// Handles the participant's messages, and sends them their own responses as well as the
    /// updates for the whole class. Returns when the connection closes or the class ends.
    async fn relay_messages(
        &mut self,
        mut connection: Connection,
        mut outbox: mpsc::Receiver<ToParticipant>,
        mut real_clients: watch::Receiver<Vec<RealClient>>,
    ) {
        let mut cursor = BroadcastCursor::default();
        let mut broadcast = self.live_run.broadcast.clone();
        // Send the current state as soon as the participant joins.
        broadcast.mark_changed();

        let mut client_retry = interval(CLIENT_RETRY_INTERVAL);
        client_retry.set_missed_tick_behavior(MissedTickBehavior::Delay);

        loop {
            tokio::select! {
                // Check the outbox first, because `Welcome` has to arrive before any broadcast.
                biased;
                Some(message) = outbox.recv() => {
                    if connection.send(&message).await.is_err() {
                        return;
                    }
                }
                received = connection.receive() => {
                    let Some(bytes) = received else { return };
                    if let Err(reason) = self.handle_message(&bytes).await {
                        return connection.reject(&reason).await;
                    }
                }
                _ = client_retry.tick(), if self.awaits_client => {
                    if let Some(welcome) = self.try_claim_client().await
                        && connection.send(&welcome).await.is_err()
                    {
                        return;
                    }
                }
                Ok(()) = real_clients.changed(), if self.id.is_some() => {
                    let report = real_clients.borrow_and_update().clone();
                    if connection.send(&ToParticipant::RealClients(report)).await.is_err() {
                        return;
                    }
                }
                changed = broadcast.changed(), if self.id.is_some() => {
                    if changed.is_err() {
                        return;
                    }
                    // After a restart, don't replace the participant's cluster with an empty one.
                    if self.awaits_host && !broadcast.borrow().is_confirmed() {
                        continue;
                    }

                    let messages = cursor.catch_up(&broadcast.borrow_and_update());
                    for message in messages {
                        let has_class_ended = message == ToParticipant::Ended;
                        if connection.send(&message).await.is_err() || has_class_ended {
                            return;
                        }
                    }
                }
            }
        }
    }

    /// Handles a message from the participant. An error gives the reason for disconnecting them.
    async fn handle_message(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.rate_limiter.count_message()?;
        let message = kvorum_server_protocol::read(bytes, LIMITS.participant_message_bytes)
            .map_err(|error| error.to_string())?;

        match message {
            FromParticipant::Join { id, name, client } => match self.id.clone() {
                None => self.join(id, name, client).await?,
                // Joining again only changes the participant's name.
                Some(current_id) => self.rename(current_id, name).await?,
            },
            FromParticipant::Request(line) => {
                self.submit(self.joined_id()?, ClientRequest::parse(&line));
            }
            FromParticipant::Answer { question, choice } => {
                let id = self.joined_id()?;
                let record = move |class: &mut Class| class.record_answer(&id, question, choice);
                self.live_run.with_class(record).await;
            }
        }
        Ok(())
    }

    /// Returns the participant's ID, or an error if they haven't joined yet.
    fn joined_id(&self) -> Result<ParticipantId, &'static str> {
        self.id.clone().ok_or("this tab hasn't joined the class")
    }

    /// Sends a request to the cluster in the background and queues the response for the
    /// participant. A request that couldn't be parsed gets an error response right away.
    fn submit(&self, id: ParticipantId, request: Result<ClientRequest, ClientRequestError>) {
        // If there's no room for the response, too many requests are pending, so drop this one.
        let Ok(response_slot) = self.to_participant.clone().try_reserve_owned() else { return };

        let live_run = self.live_run.clone();
        tokio::spawn(async move {
            let response = match request {
                Ok(request) => live_run.submit(request.into(), Some(id)).await.into_answer(),
                Err(error @ ClientRequestError::NamesClient) => {
                    ApiResponse::error(403, error.to_string())
                }
                Err(error) => ApiResponse::bad_request(error.to_string()),
            };
            let status = response.status();
            response_slot.send(ToParticipant::Answer { status, body: response.into_text() });
        });
    }

    /// Adds the participant to the class and welcomes them. Fails if the ID is too long, the class
    /// is full, or the server isn't hosting a class.
    async fn join(
        &mut self,
        id: ParticipantId,
        name: String,
        former_client: Option<u32>,
    ) -> Result<(), String> {
        if id.len() > MAX_ID_BYTES {
            return Err("the message is damaged".to_string());
        }

        let member_id = id.clone();
        let join_class = move |class: &mut Class| {
            let was_member = class.has_member(&member_id);
            let client = class.join(&member_id, former_client)?;
            class.rename(&member_id, &name);
            Ok::<_, String>((client, was_member))
        };
        let (client, was_member) = self.live_run.with_class(join_class).await.ok_or(NO_CLASS)??;

        self.id = Some(id);
        self.awaits_client = client.is_none();
        // A new member who already had a client number probably got it before a server restart.
        self.awaits_host = former_client.is_some() && !was_member;
        // This can't fail, because a new participant's queue is empty.
        let _ = self.to_participant.try_send(ToParticipant::Welcome { client });
        Ok(())
    }

    /// Takes a client number if one has become free, and returns the message that announces it.
    async fn try_claim_client(&mut self) -> Option<ToParticipant> {
        let id = self.id.clone()?;
        let client =
            self.live_run.with_class(move |class| class.assign_client(&id, None)).await??;

        self.awaits_client = false;
        Some(ToParticipant::Welcome { client: Some(client) })
    }

    async fn rename(&self, id: ParticipantId, name: String) -> Result<(), &'static str> {
        self.live_run.with_class(move |class| class.rename(&id, &name)).await.ok_or(NO_CLASS)
    }
}
