//! The state of a class: its participants, their permissions, and the current question.
#![expect(clippy::disallowed_methods, reason = "the pause between requests is in real time")]

pub mod addresses;
pub(crate) mod broadcast;

use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use kvorum_api::{ApiResponse, LiveRequest};
use kvorum_raft::store::ClientId;
use kvorum_server_protocol::{
    ClassQuestion, ClassView, Command, HostView, LIMITS, Person, RequestPolicy, tidy,
};
use serde::{Deserialize, Serialize};

/// How many client numbers HTTP requests rotate through, and therefore how many of those requests
/// can be in progress at once.
const MAX_HTTP_CLIENTS: usize = 20;

/// This is saved in the data folder, so renaming a serialized field would change the file format.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Class {
    /// See [`ClassView::id`]. It's 0 in a file from version 0.8.0 or earlier.
    #[serde(default)]
    id: u64,
    /// The URLs that participants use to join.
    #[serde(skip)]
    addresses: Vec<String>,
    people: Vec<Member>,
    /// How often participants may send requests to the cluster.
    #[serde(rename = "may_ask")]
    request_policy: RequestPolicy,
    /// The current question, and whether its answers have been revealed.
    question: Option<(ClassQuestion, bool)>,
    /// The number of the most recent question.
    last_question: u32,
    is_over: bool,
    #[serde(skip)]
    has_host: bool,
    /// Used to rotate through the free client numbers.
    #[serde(skip)]
    http_request_count: u32,
    /// The client numbers that are set aside for programs with names.
    #[serde(skip)]
    reserved_clients: BTreeSet<u32>,
    /// How many connections have closed since the server started.
    #[serde(skip)]
    departure_count: u64,
}

/// A participant's browser, which may have any number of tabs connected.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Member {
    id: String,
    name: String,
    /// The number of the simulated client that sends this participant's requests, if one was free.
    /// They keep it when they disconnect, but only until someone else needs it.
    client: Option<u32>,
    #[serde(skip)]
    connections: u32,
    /// The class's `departure_count` when the participant last disconnected, or 0 if that was
    /// before the server started.
    #[serde(skip)]
    last_departure: u64,
    #[serde(skip)]
    last_request_at: Option<Instant>,
    /// The participant's choice for the current question.
    answer: Option<u8>,
}

impl Member {
    fn is_connected(&self) -> bool {
        self.connections > 0
    }

    /// Records that the participant is sending a request, unless the host's policy forbids one now.
    fn throttle(&mut self, policy: RequestPolicy) -> Result<(), ApiResponse> {
        let min_interval = match policy {
            RequestPolicy::Freely => Duration::ZERO,
            RequestPolicy::Slowly => Duration::from_secs(RequestPolicy::REST_SECS),
            RequestPolicy::Never => return Err(forbidden("the host has switched requests off")),
        };

        if let Some(elapsed) = self.last_request_at.map(|time| time.elapsed())
            && elapsed < min_interval
        {
            // Round up so that we never tell the participant to wait 0 seconds.
            let seconds_left = (min_interval - elapsed).as_secs() + 1;
            return Err(forbidden(&format!(
                "you can send one request every {} seconds; try again in {seconds_left} s",
                min_interval.as_secs()
            )));
        }

        self.last_request_at = Some(Instant::now());
        Ok(())
    }
}

fn forbidden(reason: &str) -> ApiResponse {
    ApiResponse::error(403, reason.to_string())
}

/// Returns the microseconds since the Unix epoch, which no earlier class on this computer shares.
fn new_class_id() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros() as u64
}

impl Class {
    /// Resumes a saved class, or starts a new one if there's none or its host has ended it.
    pub(crate) fn resume(saved: Option<Self>, addresses: Vec<String>) -> Self {
        let mut class = match saved {
            Some(class) if !class.is_over => class,
            _ => Self::default(),
        };

        if class.id == 0 {
            class.id = new_class_id();
        }
        // Version 0.8.0 and earlier saved the answers to a question that had been withdrawn.
        if class.question.is_none() {
            class.withdraw_question();
        }
        Self { addresses, ..class }
    }

    /// Whether a participant with this ID has joined before.
    pub(crate) fn has_member(&self, id: &str) -> bool {
        self.people.iter().any(|member| member.id == id)
    }

    /// Records whether the host's tab is connected.
    pub(crate) fn set_host(&mut self, has_host: bool) {
        self.has_host = has_host;
    }

    /// Adds or reconnects a participant. Returns their client number, which is `None` if connected
    /// participants have all the numbers. Fails if the class is full.
    pub(crate) fn join(
        &mut self,
        id: &str,
        former_client: Option<u32>,
    ) -> Result<Option<u32>, String> {
        if let Some(member) = self.member_mut(id) {
            member.connections += 1;
            return Ok(self.assign_client(id, former_client));
        }

        // If the class is full, make room by evicting someone who has disconnected. Evicting a voter
        // would take their vote out of the tally, so they keep their place until the question ends.
        if self.people.len() >= LIMITS.participants {
            let can_evict = |member: &Member| !member.is_connected() && member.answer.is_none();
            let index = self.people.iter().position(can_evict);
            let Some(index) = index else {
                return Err(format!(
                    "this class is full, with {} participants",
                    LIMITS.participants
                ));
            };
            self.people.remove(index);
        }

        self.people.push(Member { id: id.to_string(), connections: 1, ..Member::default() });
        Ok(self.assign_client(id, former_client))
    }

    /// Gives a connected participant a client number unless they already have one, and returns it.
    /// Returns `None` if other connected participants have all the numbers.
    pub(crate) fn assign_client(&mut self, id: &str, preferred: Option<u32>) -> Option<u32> {
        if let Some(client) = self.member_mut(id)?.client {
            return Some(client);
        }

        let client = self.choose_client_number(preferred).or_else(|| self.reclaim_client())?;
        self.member_mut(id)?.client = Some(client);
        Some(client)
    }

    /// Takes the client number away from the participant who has been gone the longest, since
    /// they're the least likely to come back.
    fn reclaim_client(&mut self) -> Option<u32> {
        let absent_members = self
            .people
            .iter_mut()
            .filter(|member| !member.is_connected() && member.client.is_some());
        absent_members.min_by_key(|member| member.last_departure)?.client.take()
    }

    /// Returns the preferred client number if it's valid and free, or else the lowest free one.
    fn choose_client_number(&self, preferred: Option<u32>) -> Option<u32> {
        let mut valid_numbers = 1..=ClientId::MOST_NAMED;
        if let Some(number) = preferred
            && valid_numbers.contains(&number)
            && self.is_client_free(number)
        {
            return Some(number);
        }
        valid_numbers.find(|number| self.is_client_free(*number))
    }

    fn is_client_free(&self, client: u32) -> bool {
        !self.reserved_clients.contains(&client)
            && self.people.iter().all(|member| member.client != Some(client))
    }

    /// Sets a client aside for programs with names, so that nobody else's requests appear under
    /// those names. Returns `false` if a participant has it.
    pub(crate) fn reserve_client(&mut self, client: ClientId) -> bool {
        let Some(number) = client.name() else { return false };
        if self.is_client_free(number) {
            self.reserved_clients.insert(number);
        }
        self.reserved_clients.contains(&number)
    }

    /// Records that one of a participant's connections has closed.
    pub(crate) fn leave(&mut self, id: &str) {
        self.departure_count += 1;
        let departure = self.departure_count;

        if let Some(member) = self.member_mut(id) {
            member.last_departure = departure;
            member.connections = member.connections.saturating_sub(1);
        }
    }

    /// Sets a participant's name, after cleaning it up and limiting its length.
    pub(crate) fn rename(&mut self, id: &str, name: &str) {
        if let Some(member) = self.member_mut(id) {
            member.name = tidy(name, LIMITS.name_letters).unwrap_or_default();
        }
    }

    fn member_mut(&mut self, id: &str) -> Option<&mut Member> {
        self.people.iter_mut().find(|member| member.id == id)
    }

    /// Checks that a participant may send this request now, and labels it with their client number.
    /// If they may not, returns the error response to send.
    pub(crate) fn authorize(
        &mut self,
        id: &str,
        request: LiveRequest,
    ) -> Result<LiveRequest, ApiResponse> {
        let policy = self.request_policy;
        let Some(member) = self.member_mut(id) else {
            return Err(forbidden("this tab hasn't joined the class"));
        };
        let Some(client) = member.client else {
            return Err(forbidden(&format!(
                "only {} participants can send requests; you'll get a turn when one of them leaves",
                ClientId::MOST_NAMED
            )));
        };

        member.throttle(policy)?;
        Ok(LiveRequest { client: ClientId::named(client), ..request })
    }

    /// Labels an HTTP request with a client number that no participant has, so that the app doesn't
    /// show it under a participant's name.
    pub(crate) fn assign_spare_client(&mut self, request: LiveRequest) -> LiveRequest {
        LiveRequest { client: self.next_spare_client().and_then(ClientId::named), ..request }
    }

    /// Rotates through the highest free client numbers, so that concurrent HTTP requests get
    /// different clients. Returns `None` if participants have taken all the numbers.
    fn next_spare_client(&mut self) -> Option<u32> {
        self.http_request_count = self.http_request_count.wrapping_add(1);

        let spare_clients: Vec<u32> = (1..=ClientId::MOST_NAMED)
            .rev()
            .filter(|number| self.is_client_free(*number))
            .take(MAX_HTTP_CLIENTS)
            .collect();
        if spare_clients.is_empty() {
            return None;
        }
        Some(spare_clients[self.http_request_count as usize % spare_clients.len()])
    }

    /// Records or replaces a participant's answer to the current question. Late or invalid answers
    /// are ignored.
    pub(crate) fn record_answer(&mut self, id: &str, question_number: u32, choice: u8) {
        let Some((question, is_revealed)) = &self.question else { return };
        if question.number != question_number || *is_revealed {
            return;
        }
        if usize::from(choice) >= question.choices.len() {
            return;
        }

        if let Some(member) = self.member_mut(id) {
            member.answer = Some(choice);
        }
    }

    /// Applies a command from the host.
    pub(crate) fn apply_command(&mut self, command: Command) {
        match command {
            Command::MayAsk(policy) => self.request_policy = policy,
            Command::Put { text, choices, is_of_lesson } => {
                self.start_question(&text, &choices, is_of_lesson);
            }
            Command::Reveal => {
                if let Some((_, is_revealed)) = &mut self.question {
                    *is_revealed = true;
                }
            }
            Command::Right { choice, because: explanation } => {
                if let Some((question, _)) = &mut self.question {
                    question.right = Some(choice);
                    question.because =
                        explanation.and_then(|text| tidy(&text, LIMITS.question_letters));
                }
            }
            Command::Withdraw => self.withdraw_question(),
            Command::End => {
                self.is_over = true;
                self.withdraw_question();
            }
        }
    }

    /// Removes the current question along with its answers.
    fn withdraw_question(&mut self) {
        self.question = None;
        for member in &mut self.people {
            member.answer = None;
        }
    }

    /// Replaces the current question and clears everyone's answers. Ignores an invalid question.
    fn start_question(&mut self, text: &str, choices: &[String], is_of_lesson: bool) {
        // The tab has already validated the question, but we can't trust that.
        let validated = Command::put(text, choices, is_of_lesson);
        let Some(Command::Put { text, choices, .. }) = validated else { return };

        self.withdraw_question();
        self.last_question += 1;
        let question = ClassQuestion {
            number: self.last_question,
            text,
            choices,
            tally: None,
            right: None,
            because: None,
            is_of_lesson,
        };
        let is_revealed = false;
        self.question = Some((question, is_revealed));
    }

    pub(crate) fn is_over(&self) -> bool {
        self.is_over
    }

    /// Whether a lesson is waiting for the class to predict what happens next. The cluster has to
    /// pause in the meantime, or it would give away the answer.
    pub(crate) fn has_open_question(&self) -> bool {
        let Some((question, is_revealed)) = &self.question else { return false };
        question.is_of_lesson && !is_revealed
    }

    pub(crate) fn has_connected_participants(&self) -> bool {
        self.people.iter().any(Member::is_connected)
    }

    /// Returns the state of the class that participants are allowed to see.
    pub(crate) fn view(&self) -> ClassView {
        let names = self
            .people
            .iter()
            .filter(|member| !member.name.is_empty())
            .filter_map(|member| Some((member.client?, member.name.clone())))
            .collect();
        ClassView {
            request_policy: self.request_policy,
            has_host: self.has_host,
            question: self.visible_question(),
            names,
            id: self.id,
        }
    }

    /// Returns the current question as participants see it. The tally, the correct choice, and its
    /// explanation stay hidden until the host reveals them.
    fn visible_question(&self) -> Option<ClassQuestion> {
        let (question, is_revealed) = self.question.as_ref()?;
        let mut question = question.clone();

        if *is_revealed {
            question.tally = Some(self.votes());
        } else {
            question.tally = None;
            question.right = None;
            question.because = None;
        }
        Some(question)
    }

    /// Counts the votes for each choice of the current question.
    fn votes(&self) -> Vec<u32> {
        let choices = self.question.as_ref().map_or(0, |(question, _)| question.choices.len());
        (0..choices).map(|choice| self.count_answers(choice)).collect()
    }

    /// Counts the participants who picked this choice for the current question.
    fn count_answers(&self, choice: usize) -> u32 {
        let answers = self.people.iter().filter_map(|member| member.answer);
        let count = answers.filter(|answer| usize::from(*answer) == choice).count();
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    /// Returns the state of the class for the host, who also sees who's connected and has answered.
    pub(crate) fn host_view(&self) -> HostView {
        let people = self.people.iter().map(|member| Person {
            client: member.client,
            name: member.name.clone(),
            is_here: member.is_connected(),
            has_answered: member.answer.is_some(),
        });
        HostView {
            addresses: self.addresses.clone(),
            people: people.collect(),
            class: self.view(),
            votes: self.votes(),
            has_ended: self.is_over,
        }
    }
}

#[cfg(test)]
mod tests;
