//! A participant: a page that mirrors the host of a class, or another window of this browser.

use std::rc::Rc;

use kvorum_hub_protocol::{
    ClassQuestion, ClassView, ClientRequest, FromParticipant, LIMITS, RunUpdate, ToParticipant,
    follow, read, tidy, write,
};
use kvorum_playground::{Chain, Input, MirrorUpdate, SavedRun};

use crate::features::class::state::HEARTBEAT_TIMEOUT_MS;
use crate::model::class::HostFocus;
use crate::model::event::Visibility;
use crate::model::layout::panels::{PanelMessage, Sheet};
use crate::model::layout::screen::Mode;
use crate::model::run::origin::RunSource;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect, Event};

/// The interval of the attempts to reconnect, and of a second window's heartbeats.
const RETRY_INTERVAL_MS: f64 = 2_000.0;

#[derive(Clone)]
pub(crate) enum ParticipantEvent {
    Connected,
    /// With `has_sheets`, the screen is too narrow for a panel beside the stage.
    Message {
        message: ToParticipant,
        has_sheets: bool,
    },
    /// The connection has ended or could not be opened. With a reason, the class has refused this
    /// page.
    Closed(Option<String>),
    /// Continues with a private copy of the cluster, from the shown instant.
    TakeCopy,
    /// Mirrors the host again.
    GoBack,
    /// Dismisses the notice that the class has ended.
    Dismiss,
    Answer(usize),
    Rename(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Connection {
    #[default]
    Joining,
    Follows,
    /// The page keeps reconnecting.
    Disconnected,
    /// The class has refused this page, for this reason.
    Refused(String),
    /// The host has ended the class, and the cluster has yet to reach that instant.
    Ending,
    /// The class has ended, and the cluster is the participant's own.
    Over,
    /// The participant has read that, too.
    Dismissed,
}

/// The part of a participant's state that is rendered.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ParticipantView {
    pub(crate) status: Connection,
    /// Whether the participant has switched to a private copy of the cluster.
    pub(crate) has_copy: bool,
    pub(crate) is_window: bool,
    /// The participant's client number in the host's cluster.
    pub(crate) client: Option<u32>,
    pub(crate) name: String,
    pub(crate) class: ClassView,
    last_vote: Option<Vote>,
    pub(crate) host: HostFocus,
}

impl ParticipantView {
    /// Whether the page currently mirrors the host.
    pub(crate) fn follows(&self) -> bool {
        !self.has_copy && !matches!(self.status, Connection::Over | Connection::Dismissed)
    }

    /// The participant's answer to this question.
    pub(crate) fn choice(&self, question: &ClassQuestion) -> Option<u8> {
        let vote = self.last_vote.as_ref()?;
        (vote.number == question.number && vote.text == question.text).then_some(vote.choice)
    }

    /// The same if the hub may have restarted, and so counts its questions from 1 again. A question
    /// with a higher number is one that the host asks a second time.
    fn choice_before_restart(&self, question: &ClassQuestion) -> Option<usize> {
        let vote = self.last_vote.as_ref()?;
        let is_same = vote.number >= question.number && vote.text == question.text;
        is_same.then_some(usize::from(vote.choice))
    }
}

/// A participant's choice, with the number and the text of its question.
#[derive(Clone, Debug, PartialEq)]
struct Vote {
    choice: u8,
    number: u32,
    text: String,
}

impl Vote {
    /// The choice needs no separator: a question has so few that it is one digit.
    fn to_stored(&self) -> String {
        format!("{}{} {}", self.choice, self.number, self.text)
    }

    fn parse(stored: &str) -> Option<Self> {
        let (choice, question) = stored.split_at_checked(1)?;
        let (number, text) = question.split_once(' ')?;
        Some(Self { choice: choice.parse().ok()?, number: number.parse().ok()?, text: text.into() })
    }
}

pub(crate) struct Participant {
    id: String,
    /// A copy is made for a change, so a component compares it by its pointer first.
    view: Rc<ParticipantView>,
    /// Whether the user was told that the cluster differs from the host's.
    has_warned: bool,
    /// Whether no question has come since this page joined.
    has_just_joined: bool,
    heard_at_ms: f64,
    retry_at_ms: f64,
}

impl Participant {
    /// A second window takes a new id on each load, so that the host sends it the whole state.
    fn new(visit: &StartupContext, new_id: String) -> Self {
        let is_window = matches!(visit.role, Role::Participant { window: Some(_) });
        let of_class = |key| visit.stored(key).filter(|_| !is_window);
        let view = ParticipantView {
            is_window,
            client: of_class(StorageKey::Client).and_then(|text| text.parse().ok()),
            name: visit.stored(StorageKey::Name).unwrap_or_default().to_string(),
            last_vote: visit.stored(StorageKey::Answer).and_then(Vote::parse),
            ..ParticipantView::default()
        };
        Self {
            id: of_class(StorageKey::Participant).map_or(new_id, String::from),
            view: view.into(),
            has_warned: false,
            has_just_joined: false,
            heard_at_ms: visit.now_ms,
            retry_at_ms: visit.now_ms + RETRY_INTERVAL_MS,
        }
    }

    fn join(&self) -> Effect {
        let ParticipantView { name, client, .. } = &*self.view;
        let id = self.id.clone();
        Effect::ToHost(FromParticipant::Join { id, name: name.clone(), client: *client })
    }
}

impl AppState {
    pub(crate) fn participant(&self) -> Option<&Rc<ParticipantView>> {
        self.participant.as_ref().map(|participant| &participant.view)
    }

    /// The number of this user's client in the cluster that the page mirrors.
    pub(crate) fn own_client(&self) -> Option<u32> {
        self.participant().filter(|view| view.follows() && !view.is_window)?.client
    }

    /// Joins the class. Without a private copy from before a reload, the page accepts no actions
    /// until the host's cluster has arrived.
    pub(in crate::model) fn join_class(&mut self) {
        let new_id = self.random_id();
        let participant = Participant::new(&self.visit, new_id);
        let copy = self.visit.stored(StorageKey::Copy).filter(|_| !participant.view.is_window);
        let copy = copy.and_then(|text| SavedRun::parse(text).ok());
        self.store(StorageKey::Copy, None);
        self.store(StorageKey::Participant, Some(participant.id.clone()));
        self.participant = Some(participant);
        if let Some(copy) = copy {
            self.change_view(|view| view.has_copy = true);
            self.handle_or_queue(Event::open(copy, RunSource::Tab(None)));
        } else {
            let empty = self.playground.recording().clone();
            self.mirror(MirrorUpdate::Run(empty, self.playground.behavior()));
        }
        self.emit(Effect::Connect);
    }

    #[inline(never)]
    pub(in crate::model) fn on_participant_event(&mut self, event: ParticipantEvent) {
        let Some(participant) = &mut self.participant else { return };
        let view = Rc::clone(&participant.view);
        match event {
            ParticipantEvent::Connected => self.effects.push(participant.join()),
            ParticipantEvent::Message { message, has_sheets } => {
                participant.heard_at_ms = self.now_ms;
                participant.has_just_joined |=
                    matches!(message, ToParticipant::Welcome { .. }) && !view.is_window;
                self.on_host_message(message, &view, has_sheets);
            }
            ParticipantEvent::Closed(Some(why)) => self.set_status(Connection::Refused(why)),
            ParticipantEvent::Closed(None) => match view.status {
                Connection::Ending | Connection::Over | Connection::Dismissed => {}
                _ => self.set_status(Connection::Disconnected),
            },
            ParticipantEvent::TakeCopy => {
                self.copy_host_board();
                self.change_view(|view| view.has_copy = true);
                self.mirror(MirrorUpdate::End);
            }
            ParticipantEvent::GoBack => {
                self.change_view(|view| view.has_copy = false);
                self.set_status(Connection::Joining);
                // The hub sends the whole run on a new connection.
                self.emit(Effect::Connect);
            }
            ParticipantEvent::Dismiss => self.set_status(Connection::Dismissed),
            ParticipantEvent::Answer(choice) => {
                let question =
                    view.class.question.as_ref().filter(|asked| choice < asked.choices.len());
                let Some((question, choice)) = question.zip(u8::try_from(choice).ok()) else {
                    return;
                };
                let vote = Vote { choice, number: question.number, text: question.text.clone() };
                self.store(StorageKey::Answer, Some(vote.to_stored()));
                self.change_view(|view| view.last_vote = Some(vote));
                let question = question.number;
                self.emit(Effect::ToHost(FromParticipant::Answer { question, choice }));
            }
            ParticipantEvent::Rename(name) => {
                let name = tidy(&name, LIMITS.name_letters).unwrap_or_default();
                self.store(StorageKey::Name, Some(name.clone()));
                self.change_view(|view| view.name = name);
                if let Some(participant) = &self.participant {
                    self.effects.push(participant.join());
                }
            }
        }
    }

    fn on_host_message(
        &mut self,
        message: ToParticipant,
        view: &ParticipantView,
        has_sheets: bool,
    ) {
        match message {
            ToParticipant::Welcome { .. } if view.is_window => {
                if view.status == Connection::Disconnected {
                    self.set_status(Connection::Follows);
                }
            }
            ToParticipant::Welcome { client } => {
                if let Some(client) = client {
                    self.store(StorageKey::Client, Some(client.to_string()));
                }
                self.change_view(|view| view.client = client);
            }
            ToParticipant::Shows(news) if view.follows() => self.mirror_news(&news),
            ToParticipant::Look(bytes) if self.follows() => {
                // It is unreadable while no host is there, or if the host has another version.
                let host: HostFocus = read(&bytes, LIMITS.look_bytes).unwrap_or_default();
                let has_details = host.mode == Mode::Study && !has_sheets;
                self.follow_host(host.view_mode, has_details.then_some((host.tab, host.inspected)));
                self.emit(Effect::Point(host.pointed));
                self.change_view(|view| view.host = host);
            }
            ToParticipant::Shows(_) | ToParticipant::Look(_) => {}
            ToParticipant::Class(class) => {
                let known = view.class.question.as_ref().map(|question| question.number);
                let is_new = |question: &ClassQuestion| {
                    Some(question.number) != known && question.tally.is_none()
                };
                if has_sheets && view.follows() && class.question.as_ref().is_some_and(is_new) {
                    // A phone has no room for both the question and the form for requests.
                    self.panels.update(PanelMessage::CloseSheet(Sheet::Request));
                }
                self.change_view(|view| view.class = class);
                self.repeat_vote();
            }
            // These answers come from the cluster, and the mirrored run shows them already.
            ToParticipant::Answer { status: 200 | 404 | 412, .. } => {}
            ToParticipant::Answer { body, .. } => self.show_error(&body),
            ToParticipant::Ended => self.set_status(Connection::Ending),
        }
    }

    /// Sends the last vote again after joining, since it may have been lost with the connection or
    /// with the hub. The hub counts one vote for each participant.
    fn repeat_vote(&mut self) {
        let Some(Participant { view, has_just_joined, .. }) = &mut self.participant else { return };
        let Some(question) = &view.class.question else { return };
        if std::mem::take(has_just_joined)
            && question.tally.is_none()
            && let Some(choice) = view.choice_before_restart(question)
        {
            self.on_participant_event(ParticipantEvent::Answer(choice));
        }
    }

    fn mirror_news(&mut self, news: &RunUpdate) {
        match follow(news, &mut self.playground) {
            Ok(inputs) => {
                for input in inputs {
                    self.handle_or_queue(Event::Background(input));
                }
                self.set_status(Connection::Follows);
            }
            Err(why) => self.set_status(Connection::Refused(why.to_string())),
        }
        if let Some(participant) = &mut self.participant
            && self.playground.has_diverged()
            && !participant.has_warned
        {
            participant.has_warned = true;
            self.show_problem(
                "Your cluster is out of sync with the host's, possibly because you're running \
                 different versions. Please reload the page.",
            );
        }
    }

    /// Ends the class once the cluster has caught up with the host's, and keeps the connection
    /// alive.
    #[inline(never)]
    pub(in crate::model) fn keep_following(&mut self) {
        let Some(participant) = &mut self.participant else { return };
        let view = Rc::clone(&participant.view);
        if view.status == Connection::Ending && self.playground.has_arrived() {
            self.set_status(Connection::Over);
            if !view.has_copy {
                self.mirror(MirrorUpdate::End);
            }
        } else if self.now_ms >= participant.retry_at_ms {
            participant.retry_at_ms = self.now_ms + RETRY_INTERVAL_MS;
            if view.is_window {
                self.effects.push(participant.join());
                if self.now_ms - participant.heard_at_ms > HEARTBEAT_TIMEOUT_MS {
                    self.set_status(Connection::Disconnected);
                }
            } else if view.status == Connection::Disconnected {
                self.emit(Effect::Connect);
            }
        }
    }

    /// A phone that wakes up reconnects at once, and a private copy survives a reload.
    #[inline(never)]
    pub(in crate::model) fn follow_for(&mut self, visibility: Visibility) {
        let Some(participant) = &mut self.participant else { return };
        participant.retry_at_ms = 0.0;
        if visibility == Visibility::Gone && !participant.view.follows() {
            self.store(StorageKey::Copy, Some(self.playground.saved_run().to_string()));
        }
    }

    /// Passes a request on to the page whose cluster is shown.
    #[inline(never)]
    pub(in crate::model) fn ask_host(&mut self, request: &ClientRequest) -> Result<(), String> {
        let message = FromParticipant::Request(request.to_string());
        if self.participant().is_none_or(|view| view.status != Connection::Follows) {
            return Err(
                "Your request wasn't sent because you're disconnected from the class.".into()
            );
        }
        if write(&message).len() > LIMITS.participant_message_bytes {
            return Err("Your request is too long to send during a class.".into());
        }
        self.emit(Effect::ToHost(message));
        Ok(())
    }

    fn mirror(&mut self, update: MirrorUpdate) {
        self.handle_or_queue(Event::Background(Input::Mirror(update)));
    }

    fn set_status(&mut self, status: Connection) {
        if self.participant().is_some_and(|view| view.status != status) {
            self.change_view(|view| view.status = status);
        }
    }

    fn change_view(&mut self, change: impl FnOnce(&mut ParticipantView)) {
        if let Some(participant) = &mut self.participant {
            change(Rc::make_mut(&mut participant.view));
        }
        self.emit(Effect::Render);
    }
}
