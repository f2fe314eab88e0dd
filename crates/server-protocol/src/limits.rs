//! The limits on messages and requests, which the app and the server share.

use kvorum_determinism::time::RealTime;

/// Limits on the traffic between tabs, HTTP clients, and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The size of a request body, in bytes.
    pub request_bytes: usize,
    /// The number of requests that can be waiting for a temporary store or a real cluster at once.
    pub waiting: usize,
    /// The number of watches that can be waiting at once.
    pub watches: usize,
    /// The number of programs that the app shows by their `client` names.
    pub real_clients: usize,
    /// How long a request can wait for a response.
    pub request_timeout: RealTime,
    /// The size of a message from the host's tab, in bytes. One message can contain an entire run.
    pub host_message_bytes: usize,
    /// The size of a message from a participant, in bytes.
    pub participant_message_bytes: usize,
    /// The number of messages that a participant can send per second.
    pub participant_messages: u32,
    /// The number of participants in a class.
    pub participants: usize,
    /// The length of a participant's name, in characters.
    pub name_letters: usize,
    /// The length of a question or an answer choice, in characters.
    pub question_letters: usize,
    /// The number of answer choices per question.
    pub choices: usize,
    /// The size of a `Look` message, which describes the host's view, in bytes.
    pub look_bytes: usize,
}

/// The limits that every server uses.
pub const LIMITS: Limits = Limits {
    // This fits a `cas` with two values of the maximum length, even if JSON escapes every byte.
    request_bytes: 800_000,
    waiting: 500,
    watches: 5_000,
    real_clients: kvorum_api::RealClient::MAX_COUNT,
    request_timeout: RealTime::from_secs(30),
    host_message_bytes: kvorum_playground::MAX_SAVED_RUN_BYTES + 4_096,
    participant_message_bytes: 65_536,
    participant_messages: 10,
    participants: 200,
    name_letters: 40,
    question_letters: 400,
    choices: 8,
    look_bytes: 4_096,
};
