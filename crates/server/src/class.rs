//! The state of a class: its participants, their permissions, and the current question.
#![expect(clippy::disallowed_methods, reason = "the pause between requests is in real time")]

use std::time::{Duration, Instant};

use kvorum_hub_protocol::{
    ClassQuestion, ClassView, Command, HostView, LIMITS, LiveRequest, Person, RequestPolicy,
    StoreRequest, tidy,
};
use kvorum_raft::store::ClientId;
use kvorum_script::CurlAnswer;
use serde::{Deserialize, Serialize};

/// A data folder stores the fields that are not skipped, so their names are part of a format.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Class {
    /// The addresses of the class for participants.
    #[serde(skip)]
    addresses: Vec<String>,
    people: Vec<Member>,
    may_ask: RequestPolicy,
    /// The current question, and whether its answers are revealed.
    question: Option<(ClassQuestion, bool)>,
    /// The number of the last question.
    last_question: u32,
    is_over: bool,
    #[serde(skip)]
    has_host: bool,
    /// Counts terminal requests, to rotate through the free client numbers.
    #[serde(skip)]
    terminals: u32,
}

/// A participant, connected or not.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Member {
    id: String,
    name: String,
    client: Option<u32>,
    /// Open connections. An old one may close after its replacement has opened.
    #[serde(skip)]
    connections: u32,
    #[serde(skip)]
    asked_at: Option<Instant>,
    /// The choice for the current question.
    answer: Option<u8>,
}

impl Class {
    /// Continues a stored class, unless its host has ended it. Otherwise begins a new one.
    pub(crate) fn resume(stored: Option<Self>, addresses: Vec<String>) -> Self {
        Self { addresses, ..stored.filter(|class| !class.is_over).unwrap_or_default() }
    }

    /// Whether a participant with this id has joined before.
    pub(crate) fn knows(&self, id: &str) -> bool {
        self.people.iter().any(|member| member.id == id)
    }

    /// Records whether the host's page is connected.
    pub(crate) fn set_host(&mut self, has_host: bool) {
        self.has_host = has_host;
    }

    /// Adds or reconnects a participant, and returns its client number: `former_client`, if that is
    /// free. Fails if the class is full.
    pub(crate) fn join(
        &mut self,
        id: &str,
        former_client: Option<u32>,
    ) -> Result<Option<u32>, &'static str> {
        if let Some(member) = self.people.iter_mut().find(|member| member.id == id) {
            member.connections += 1;
            return Ok(member.client);
        }
        if self.people.len() >= LIMITS.participants {
            // Evict a disconnected participant.
            let gone = self.people.iter().position(|member| member.connections == 0);
            self.people.remove(gone.ok_or("this class is full")?);
        }
        let is_client = |number: &u32| (1..=ClientId::MOST_NAMED).contains(number);
        let mut free = former_client.filter(is_client).into_iter().chain(1..=ClientId::MOST_NAMED);
        let client = free.find(|number| self.is_free(*number));
        self.people.push(Member {
            id: id.to_string(),
            client,
            connections: 1,
            ..Member::default()
        });
        Ok(client)
    }

    fn is_free(&self, client: u32) -> bool {
        self.people.iter().all(|member| member.client != Some(client))
    }

    /// Records that one of a participant's connections has closed.
    pub(crate) fn leave(&mut self, id: &str) {
        if let Some(member) = self.member(id) {
            member.connections = member.connections.saturating_sub(1);
        }
    }

    pub(crate) fn rename(&mut self, id: &str, name: &str) {
        if let Some(member) = self.member(id) {
            member.name = tidy(name, LIMITS.name_letters).unwrap_or_default();
        }
    }

    fn member(&mut self, id: &str) -> Option<&mut Member> {
        self.people.iter_mut().find(|member| member.id == id)
    }

    /// Checks that a participant may send this request now, and attributes it to the participant's
    /// client. The error is the response to send instead.
    pub(crate) fn permit(
        &mut self,
        id: &str,
        request: LiveRequest,
    ) -> Result<LiveRequest, CurlAnswer> {
        let may_ask = self.may_ask;
        let refuse = |why: &str| Err(CurlAnswer { status: 403, body: why.to_string() });
        let Some(member) = self.member(id) else {
            return refuse("this page is not part of the class");
        };
        let Some(client) = member.client else {
            return refuse("only the first hundred participants can send requests");
        };
        let request = request.sent_by(client)?;
        let pause = Duration::from_secs(match may_ask {
            RequestPolicy::Freely => 0,
            RequestPolicy::Slowly => RequestPolicy::REST_SECS,
            RequestPolicy::Never => return refuse("the host has switched requests off"),
        });
        let elapsed = member.asked_at.map_or(pause, |at| at.elapsed());
        if elapsed < pause {
            let left = (pause - elapsed).as_secs() + 1;
            return refuse(&format!(
                "you can send one request every {} seconds; try again in {left} s",
                pause.as_secs()
            ));
        }
        member.asked_at = Some(Instant::now());
        Ok(request)
    }

    /// Gives a terminal's request an unassigned client number, so that it is not shown under a
    /// participant's name.
    pub(crate) fn of_terminal(&mut self, request: LiveRequest) -> LiveRequest {
        /// The number of terminals that can have a request open at once.
        const MAX_TERMINALS: usize = 20;
        let free = (1..=ClientId::MOST_NAMED).rev().filter(|number| self.is_free(*number));
        let free: Vec<u32> = free.take(MAX_TERMINALS).collect();
        self.terminals = self.terminals.wrapping_add(1);
        let client = free.get(self.terminals as usize % free.len().max(1)).copied();
        match request {
            LiveRequest::Store(request) if request.client.is_none() => {
                LiveRequest::Store(StoreRequest { client, ..request })
            }
            other => other,
        }
    }

    /// Records or replaces a participant's answer. Ignored once the answers are revealed.
    pub(crate) fn answer(&mut self, id: &str, question: u32, choice: u8) {
        let is_valid = self.question.as_ref().is_some_and(|(put, is_revealed)| {
            put.number == question && !is_revealed && usize::from(choice) < put.choices.len()
        });
        if is_valid && let Some(member) = self.member(id) {
            member.answer = Some(choice);
        }
    }

    /// Applies a command of the host.
    pub(crate) fn apply_command(&mut self, command: Command) {
        match command {
            Command::MayAsk(may_ask) => self.may_ask = may_ask,
            Command::Put { text, choices, is_of_lesson } => {
                // Input from a page is untrusted: validate it again.
                let put = Command::put(&text, &choices, is_of_lesson);
                let Some(Command::Put { text, choices, .. }) = put else { return };
                self.last_question += 1;
                for member in &mut self.people {
                    member.answer = None;
                }
                let number = self.last_question;
                let question = ClassQuestion {
                    number,
                    text,
                    choices,
                    tally: None,
                    right: None,
                    because: None,
                    is_of_lesson,
                };
                self.question = Some((question, false));
            }
            Command::Reveal => {
                if let Some((_, is_revealed)) = &mut self.question {
                    *is_revealed = true;
                }
            }
            Command::Right { choice, because } => {
                if let Some((put, _)) = &mut self.question {
                    let because = because.and_then(|why| tidy(&why, LIMITS.question_letters));
                    put.right = Some(choice);
                    put.because = because;
                }
            }
            Command::Withdraw => self.question = None,
            Command::End => {
                self.is_over = true;
                self.question = None;
            }
        }
    }

    pub(crate) fn is_over(&self) -> bool {
        self.is_over
    }

    /// Whether a lesson's prediction question is open. The cluster must pause meanwhile, or it
    /// would give the answer away.
    pub(crate) fn has_open_question(&self) -> bool {
        let question = self.question.as_ref();
        question.is_some_and(|(put, is_revealed)| put.is_of_lesson && !is_revealed)
    }

    /// Whether any participant is connected.
    pub(crate) fn has_people(&self) -> bool {
        self.people.iter().any(|member| member.connections > 0)
    }

    /// The class as participants see it.
    pub(crate) fn view(&self) -> ClassView {
        let tally = |question: &ClassQuestion| {
            let count = |choice| {
                let chose = self.people.iter().filter(|member| member.answer == Some(choice));
                u32::try_from(chose.count()).unwrap_or(u32::MAX)
            };
            (0..question.choices.len())
                .map(|choice| u8::try_from(choice).map_or(0, count))
                .collect()
        };
        let question = self.question.as_ref().map(|(question, is_revealed)| ClassQuestion {
            tally: is_revealed.then(|| tally(question)),
            // The actual outcome would give the answer away.
            right: question.right.filter(|_| *is_revealed),
            because: question.because.clone().filter(|_| *is_revealed),
            ..question.clone()
        });
        let names = self.people.iter().filter(|member| !member.name.is_empty());
        ClassView {
            may_ask: self.may_ask,
            has_host: self.has_host,
            question,
            names: names.filter_map(|member| Some((member.client?, member.name.clone()))).collect(),
        }
    }

    /// The class as its host sees it.
    pub(crate) fn host_view(&self) -> HostView {
        let person = |member: &Member| Person {
            client: member.client,
            name: member.name.clone(),
            is_here: member.connections > 0,
            has_answered: member.answer.is_some(),
        };
        HostView {
            addresses: self.addresses.clone(),
            people: self.people.iter().map(person).collect(),
            class: self.view(),
            has_ended: self.is_over,
        }
    }
}

#[cfg(test)]
mod tests {
    use kvorum_hub_protocol::{ClientRequest, FromHub, StoreRequest};

    use super::*;

    fn class_of(people: &[&str]) -> Class {
        let mut class = Class::default();
        for id in people {
            class.join(id, None).unwrap();
            class.rename(id, &id.to_uppercase());
        }
        class
    }

    fn set() -> LiveRequest {
        ClientRequest::parse("set city Oslo").unwrap().into()
    }

    /// A request in the form that pages of version 2 send.
    fn of_terminal(path: &str) -> LiveRequest {
        let path = path.to_string();
        StoreRequest { path, parameters: Vec::new(), client: Some(77) }.into()
    }

    fn put(class: &mut Class) {
        let choices = ["n1", "n2"].map(ToString::to_string);
        class.apply_command(Command::put("Who leads?", &choices, false).unwrap());
    }

    #[test]
    fn whoever_comes_back_is_the_same() {
        let mut class = class_of(&["a", "b"]);
        assert_eq!(
            class.host_view().people.iter().map(|person| person.client).collect::<Vec<_>>(),
            [Some(1), Some(2)]
        );
        class.leave("b");
        assert_eq!(class.host_view().counts(), (1, 0));
        assert_eq!(class.join("b", None), Ok(Some(2)));
        let asked = class.permit("b", set()).unwrap().to_host(1);
        let line = "as c2 set city Oslo".to_string();
        assert_eq!(asked, FromHub::Request { ticket: 1, line }, "and asks as itself");
        let Ok(LiveRequest::Store(asked)) = class.permit("b", of_terminal("set")) else {
            panic!("it may")
        };
        assert_eq!(asked.client, Some(2), "whatever it says");
        let names = [(1, "A".to_string()), (2, "B".to_string())];
        assert_eq!(class.view().names, names);
    }

    #[test]
    fn a_terminal_asks_in_nobodys_name() {
        let mut class = class_of(&["a", "b"]);
        let (path, parameters) = ("set".to_string(), Vec::new());
        let request = StoreRequest { path, parameters, client: None };
        let clients: Vec<_> = (0..30)
            .map(|_| match class.of_terminal(request.clone().into()) {
                LiveRequest::Store(request) => request.client.unwrap(),
                LiveRequest::Client(_) => unreachable!("it is a terminal's"),
            })
            .collect();
        assert!(clients.iter().all(|client| *client > 2), "{clients:?}");
        assert_ne!(clients[0], clients[1], "two can ask at once");
    }

    #[test]
    fn a_class_that_begins_anew_gives_everybody_the_client_it_had() {
        let mut class = class_of(&[]);
        assert_eq!(class.join("b", Some(2)), Ok(Some(2)));
        assert_eq!(class.join("a", Some(1)), Ok(Some(1)));
        assert_eq!(class.join("c", Some(2)), Ok(Some(3)), "somebody else has it");
        assert_eq!(class.join("d", Some(99_999)), Ok(Some(4)));
    }

    #[test]
    fn answers_are_hidden_until_they_are_revealed() {
        let mut class = class_of(&["a", "b", "c"]);
        put(&mut class);
        class.answer("a", 1, 0);
        class.answer("a", 1, 1);
        class.answer("b", 1, 9);
        class.answer("c", 2, 0);
        class.apply_command(Command::Right { choice: 1, because: None });
        assert_eq!(class.host_view().counts(), (3, 1), "one answer, changed once; two are none");
        let question = class.view().question.unwrap();
        assert_eq!((question.tally, question.right), (None, None));
        class.apply_command(Command::Reveal);
        class.answer("b", 1, 0);
        let question = class.view().question.unwrap();
        assert_eq!((question.tally, question.right), (Some(vec![0, 1]), Some(1)));
        put(&mut class);
        assert_eq!(class.host_view().counts(), (3, 0), "the next question is another");
    }

    #[test]
    fn the_host_can_slow_requests_down_or_switch_them_off() {
        let mut class = class_of(&["a"]);
        let refused = |class: &mut Class| class.permit("a", set()).err().map(|answer| answer.body);
        assert_eq!((refused(&mut class), refused(&mut class)), (None, None));
        class.apply_command(Command::MayAsk(RequestPolicy::Slowly));
        assert!(
            refused(&mut class).unwrap().starts_with("you can send one request every 10 seconds")
        );
        class.apply_command(Command::MayAsk(RequestPolicy::Never));
        assert_eq!(refused(&mut class).unwrap(), "the host has switched requests off");
        assert!(class.permit("a", of_terminal("keys")).is_err());
    }

    #[test]
    fn a_full_class_lets_somebody_in_when_another_has_gone() {
        let ids: Vec<String> = (0..LIMITS.participants).map(|number| number.to_string()).collect();
        let mut class = class_of(&ids.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(class.join("late", None), Err("this class is full"));
        class.leave("3");
        assert_eq!(class.join("late", None), Ok(Some(4)));
    }
}
