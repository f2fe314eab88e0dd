//! The participant's side of a class. A second window uses the same code to mirror the teacher's
//! main window.

use std::rc::Rc;

use kvorum_playground::{Input, MirrorUpdate, SavedRun};
use kvorum_render::format::sentences::sentence;
use kvorum_server_protocol::{
    ClassView, ClientRequest, FromParticipant, LIMITS, RequestPolicy, RunUpdate, ToParticipant,
    inputs_for_mirror, read, tidy, write,
};

use crate::model::event::Visibility;
use crate::model::features::class::vote::Vote;
use crate::model::features::class::{HostFocus, HostPin};
use crate::model::features::second_window::state::{FromWindow, HEARTBEAT_TIMEOUT_MS};
use crate::model::layout::panels::{PanelMessage, Sheet};
use crate::model::layout::screen::Mode;
use crate::model::notice::{Expiry, Notice};
use crate::model::run::origin::RunSource;
use crate::model::startup::{Role, StartupContext, StorageKey};
use crate::model::{AppState, Effect, Event};

/// How often a participant tries to reconnect, and how often a second window sends a heartbeat.
const RETRY_INTERVAL_MS: f64 = 2_000.0;

#[derive(Clone)]
pub(crate) enum ParticipantEvent {
    Connected,
    /// A message from the host. `has_sheets` means that the screen is so narrow that panels cover
    /// the cluster instead of sitting beside it.
    Message {
        message: ToParticipant,
        has_sheets: bool,
    },
    /// The connection closed or couldn't be opened. If there's a reason, the class rejected this
    /// tab.
    Closed(Option<String>),
    /// Continues from the current moment on a private copy of the cluster.
    TakeCopy,
    /// Leaves the private copy and mirrors the host again.
    GoBack,
    /// Dismisses the notice that the class has ended.
    Dismiss,
    Answer(usize),
    /// The vote that the browser has stored, which another tab may have changed.
    StoredVote(String),
    Rename(String),
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Connection {
    #[default]
    Joining,
    Following,
    /// The connection was lost, and the app is trying to reconnect.
    Disconnected,
    /// The class rejected this tab for this reason.
    Refused(String),
    /// The host has ended the class, but playback hasn't caught up to that point yet.
    Ending,
    /// The class has ended, and the participant now controls the cluster.
    Over,
    /// The class has ended, and the participant has dismissed the notice about it.
    Dismissed,
}

/// The part of a participant's state that is rendered.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ParticipantView {
    pub(crate) status: Connection,
    /// Whether the participant has switched to a private copy of the cluster.
    pub(crate) has_copy: bool,
    /// Whether this is a teacher's second window rather than a student's tab.
    pub(crate) is_window: bool,
    /// The participant's client number in the host's cluster.
    pub(crate) client: Option<u32>,
    pub(crate) name: String,
    pub(crate) class: ClassView,
    last_vote: Option<Vote>,
    pub(crate) host: HostFocus,
}

impl ParticipantView {
    /// Whether this tab is currently mirroring the host.
    pub(crate) fn follows(&self) -> bool {
        !self.has_copy && !matches!(self.status, Connection::Over | Connection::Dismissed)
    }

    /// The participant's answer to the class's current question.
    pub(crate) fn choice(&self) -> Option<u8> {
        self.last_vote.filter(|vote| vote.is_current(&self.class)).map(|vote| vote.choice)
    }
}

pub(crate) struct Participant {
    /// All of a browser's tabs share this ID, so that the server counts them as one participant.
    id: String,
    /// Copied on write, so components can detect changes by comparing pointers first.
    view: Rc<ParticipantView>,
    /// Whether the user has been told that their cluster differs from the host's.
    has_warned_of_divergence: bool,
    /// Whether the current connection has yet to deliver a question.
    awaits_question: bool,
    /// The ID of the class in which this tab last saw a question, or 0 if it hasn't seen one.
    asking_class_id: u64,
    last_message_ms: f64,
    retry_at_ms: f64,
}

impl Participant {
    /// Restores the participant's identity from storage, or uses `new_id` if there isn't one.
    fn new(startup: &StartupContext, new_id: String) -> Self {
        // A second window gets a new identity on every load so that the host sends it everything.
        let is_window = matches!(startup.role, Role::Participant { window: Some(_) });
        let stored_identity = |key| if is_window { None } else { startup.stored(key) };

        let view = ParticipantView {
            is_window,
            client: stored_identity(StorageKey::Client).and_then(|text| text.parse().ok()),
            name: startup.stored(StorageKey::Name).unwrap_or_default().to_string(),
            last_vote: stored_identity(StorageKey::Answer).and_then(Vote::parse),
            ..ParticipantView::default()
        };
        Self {
            id: stored_identity(StorageKey::Participant).map_or(new_id, String::from),
            view: view.into(),
            has_warned_of_divergence: false,
            awaits_question: true,
            asking_class_id: 0,
            last_message_ms: startup.now_ms,
            retry_at_ms: startup.now_ms + RETRY_INTERVAL_MS,
        }
    }

    /// The effect that announces this tab to the host. Repeating it changes a participant's name,
    /// and serves as a second window's heartbeat.
    fn join_effect(&self) -> Effect {
        let ParticipantView { name, client, is_window, .. } = &*self.view;
        let id = self.id.clone();
        if *is_window {
            return Effect::ToOpener(FromWindow::Heartbeat(id));
        }
        Effect::ToHost(FromParticipant::Join { id, name: name.clone(), client: *client })
    }
}

impl AppState {
    pub(crate) fn participant(&self) -> Option<&Rc<ParticipantView>> {
        self.participant.as_ref().map(|participant| &participant.view)
    }

    /// This participant's client number in the host's cluster, while they're mirroring it.
    pub(crate) fn own_client(&self) -> Option<u32> {
        self.participant().filter(|view| view.follows() && !view.is_window)?.client
    }

    /// Whether this is a teacher's second window.
    pub(in crate::model) fn is_second_window(&self) -> bool {
        self.participant().is_some_and(|view| view.is_window)
    }

    /// Joins the class at startup, and restores the participant's private copy if they had one
    /// before a reload.
    pub(in crate::model) fn join_class(&mut self) {
        let new_id = self.random_id();
        let participant = Participant::new(&self.startup, new_id);
        let private_copy = match self.startup.stored(StorageKey::Copy) {
            Some(text) if !participant.view.is_window => SavedRun::parse(text).ok(),
            _ => None,
        };

        self.store(StorageKey::Copy, None);
        if !participant.view.is_window {
            self.store(StorageKey::Participant, Some(participant.id.clone()));
        }
        self.participant = Some(participant);

        if let Some(run) = private_copy {
            self.update_participant_view(|view| view.has_copy = true);
            self.handle_or_queue(Event::open(run, RunSource::Tab(None)));
        } else {
            // Mirror an empty run so that actions are rejected until the host's cluster arrives.
            let empty_run = self.playground.recording().clone();
            self.update_mirror(MirrorUpdate::Run(empty_run, self.playground.simulation_version()));
        }
        self.emit(Effect::Connect);
    }

    #[inline(never)]
    pub(in crate::model) fn on_participant_event(&mut self, event: ParticipantEvent) {
        let Some(participant) = &mut self.participant else { return };
        let view = Rc::clone(&participant.view);

        if matches!(event, ParticipantEvent::Connected | ParticipantEvent::Closed(_)) {
            participant.awaits_question = true;
        }

        match event {
            ParticipantEvent::Connected => {
                self.effects.push(participant.join_effect());
                // The server reports its programs again, but only if it has any.
                self.on_real_clients(Vec::new());
            }
            ParticipantEvent::Message { message, has_sheets } => {
                participant.last_message_ms = self.now_ms;
                self.on_host_message(message, &view, has_sheets);
            }
            ParticipantEvent::Closed(Some(reason)) => {
                self.set_connection_status(Connection::Refused(reason))
            }
            ParticipantEvent::Closed(None) => match view.status {
                Connection::Ending | Connection::Over | Connection::Dismissed => {}
                _ => self.set_connection_status(Connection::Disconnected),
            },
            ParticipantEvent::TakeCopy => {
                self.copy_host_board();
                self.update_participant_view(|view| view.has_copy = true);
                self.update_mirror(MirrorUpdate::End);
            }
            ParticipantEvent::GoBack => {
                self.update_participant_view(|view| view.has_copy = false);
                self.set_connection_status(Connection::Joining);
                // Reconnect, because the server only sends the whole run on a new connection.
                self.emit(Effect::Connect);
            }
            ParticipantEvent::Dismiss => self.set_connection_status(Connection::Dismissed),
            ParticipantEvent::Answer(choice) => self.submit_vote(choice),
            ParticipantEvent::StoredVote(stored) => {
                let vote = Vote::parse(&stored);
                if vote.is_some() && vote != view.last_vote {
                    self.update_participant_view(|view| view.last_vote = vote);
                }
            }
            ParticipantEvent::Rename(name) => self.rename_participant(&name),
        }
    }

    /// Votes on the class's current question, and stores the vote for reloads and other tabs.
    /// Ignores a choice that the question doesn't have.
    fn submit_vote(&mut self, choice: usize) {
        let Some(participant) = &self.participant else { return };
        let class = &participant.view.class;
        let Some(question) = &class.question else { return };
        let Some(vote) = Vote::new(class, choice) else { return };

        // The server may have restarted with another question under this number, so a vote has to
        // wait until it has sent the current one.
        if !participant.awaits_question {
            let answer = FromParticipant::Answer { question: question.number, choice: vote.choice };
            self.emit(Effect::ToHost(answer));
        }
        self.store(StorageKey::Answer, Some(vote.to_stored()));
        self.update_participant_view(|view| view.last_vote = Some(vote));
    }

    fn rename_participant(&mut self, name: &str) {
        let name = tidy(name, LIMITS.name_letters).unwrap_or_default();
        self.store(StorageKey::Name, Some(name.clone()));
        self.update_participant_view(|view| view.name = name);

        // Joining again tells the server the new name.
        if let Some(participant) = &self.participant {
            self.effects.push(participant.join_effect());
        }
    }

    fn on_host_message(
        &mut self,
        message: ToParticipant,
        view: &ParticipantView,
        has_sheets: bool,
    ) {
        match message {
            // A second window gets this in response to each heartbeat.
            ToParticipant::Welcome { .. } if view.is_window => {
                if view.status == Connection::Disconnected {
                    self.set_connection_status(Connection::Following);
                }
            }
            ToParticipant::Welcome { client } => {
                if let Some(client) = client {
                    self.store(StorageKey::Client, Some(client.to_string()));
                }
                self.update_participant_view(|view| view.client = client);
            }

            ToParticipant::Shows(update) if view.follows() => self.apply_host_update(&update),
            ToParticipant::Look(bytes) if self.is_mirror() => {
                self.apply_host_focus(&bytes, has_sheets)
            }
            ToParticipant::Shows(_) | ToParticipant::Look(_) => {}
            ToParticipant::RealClients(clients) => self.on_real_clients(clients),
            ToParticipant::Class(class) => self.on_class_update(class, view, has_sheets),

            // These responses come from the cluster, so the mirrored run already shows them.
            ToParticipant::Answer { status: 200 | 404 | 409, .. } => {}
            ToParticipant::Answer { status: 403, body } => self.show_rejection(&body),
            ToParticipant::Answer { body, .. } => self.show_error(&body),
            ToParticipant::Ended => self.set_connection_status(Connection::Ending),
        }
    }

    /// Shows what the host is looking at, given an encoded [`HostFocus`].
    fn apply_host_focus(&mut self, bytes: &[u8], has_sheets: bool) {
        // Decoding fails if there's no host or if the host is running a different version.
        let focus: HostFocus = read(bytes, LIMITS.look_bytes).unwrap_or_default();

        // On a narrow screen, the Details drawer would cover the cluster.
        let shows_details = focus.mode == Mode::Study && !has_sheets;
        self.follow_host(&focus, shows_details);
        self.follow_pin(focus.pin);
        self.emit(Effect::Highlight(focus.pointed));
        self.update_participant_view(|view| view.host = focus);
    }

    fn follow_pin(&mut self, host_pin: Option<HostPin>) {
        let position = host_pin.and_then(HostPin::position);
        let has_moved = self.playground.pin().map(|pin| pin.spot.position) != position;
        if has_moved && host_pin != Some(HostPin::InOtherBranch) {
            self.update_mirror(MirrorUpdate::Pin(position));
        }
    }

    /// Shows the latest state of the class, which may include a new question.
    fn on_class_update(&mut self, class: ClassView, old_view: &ParticipantView, has_sheets: bool) {
        let old_number = old_view.class.question.as_ref().map(|question| question.number);
        let has_new_question = class.question.as_ref().is_some_and(|question| {
            Some(question.number) != old_number && question.tally.is_none()
        });

        // A phone doesn't have room for both the question and the request form.
        if has_new_question && has_sheets && old_view.follows() {
            self.panels.update(PanelMessage::CloseSheet(Sheet::Request));
        }

        self.update_participant_view(|view| view.class = class);
        self.resend_vote_after_joining();
    }

    /// Sends the last vote again after joining, in case a dropped connection or a server restart
    /// lost it. This is safe because the server counts only one vote per browser.
    fn resend_vote_after_joining(&mut self) {
        let Some(participant) = &mut self.participant else { return };
        let ParticipantView { class, last_vote, is_window, .. } = &*participant.view;
        let Some(question) = &class.question else { return };

        let earlier_class_id = std::mem::replace(&mut participant.asking_class_id, class.id);
        let has_just_joined = std::mem::take(&mut participant.awaits_question);
        let is_voting_open = question.tally.is_none() && !is_window;

        if has_just_joined
            && is_voting_open
            && let Some(vote) = *last_vote
            && (vote.is_current(class) || vote.was_lost_in_restart(class, earlier_class_id))
        {
            self.submit_vote(vote.choice.into());
        }
    }

    /// Shows why the class rejected a request. Under the host's limits, that's true for one pause
    /// between requests at most, so the notice disappears then.
    fn show_rejection(&mut self, reason: &str) {
        let expires_at_ms = self.now_ms as u64 + RequestPolicy::REST_SECS * 1_000;
        let notice = Notice::problem(sentence(reason));
        self.show_notice(notice.until(Expiry::ParticipantTime(expires_at_ms)));
    }

    /// Removes the notice about a rejected request if it has expired by `now_ms`.
    fn expire_rejection(&mut self, now_ms: u64) {
        let expiry = self.notice.as_ref().and_then(|notice| notice.expiry);
        if matches!(expiry, Some(Expiry::ParticipantTime(at_ms)) if at_ms <= now_ms) {
            self.notice = None;
            self.emit(Effect::Render);
        }
    }

    /// Applies the host's latest changes to the mirrored run, and warns the user once if the two
    /// runs have diverged.
    fn apply_host_update(&mut self, update: &RunUpdate) {
        match inputs_for_mirror(update, &mut self.playground) {
            Ok(inputs) => {
                for input in inputs {
                    self.handle_or_queue(Event::Background(input));
                }
                self.set_connection_status(Connection::Following);
            }
            Err(error) => self.set_connection_status(Connection::Refused(error.to_string())),
        }

        if let Some(participant) = &mut self.participant
            && self.playground.has_diverged()
            && !participant.has_warned_of_divergence
        {
            participant.has_warned_of_divergence = true;
            self.show_problem(
                "Your cluster is out of sync with the host's, possibly because you're running \
                 different versions. Please reload the page.",
            );
        }
    }

    /// Does a participant's periodic work: finishes a class that has ended, sends heartbeats, and
    /// reconnects.
    #[inline(never)]
    pub(in crate::model) fn tick_participant(&mut self) {
        self.expire_rejection(self.now_ms as u64);
        self.reconcile_real_clients();

        let Some(participant) = &mut self.participant else { return };
        let view = Rc::clone(&participant.view);

        // Let playback catch up with the host before giving the participant control.
        if view.status == Connection::Ending && self.playground.has_arrived() {
            self.set_connection_status(Connection::Over);
            if !view.has_copy {
                self.update_mirror(MirrorUpdate::End);
            }
            return;
        }

        if self.now_ms < participant.retry_at_ms {
            return;
        }
        participant.retry_at_ms = self.now_ms + RETRY_INTERVAL_MS;

        if view.is_window {
            // A second window uses heartbeats to tell whether the main window is still open.
            self.effects.push(participant.join_effect());
            if self.now_ms - participant.last_message_ms > HEARTBEAT_TIMEOUT_MS {
                self.set_connection_status(Connection::Disconnected);
            }
        } else if view.status == Connection::Disconnected {
            self.emit(Effect::Connect);
        }
    }

    /// Handles a change in the visibility of a participant's tab.
    #[inline(never)]
    pub(in crate::model) fn on_participant_visibility_change(&mut self, visibility: Visibility) {
        let Some(participant) = &mut self.participant else { return };

        // A phone that has just woken up should reconnect right away.
        participant.retry_at_ms = 0.0;

        // Save a private copy so that it survives a reload.
        if visibility == Visibility::Gone && !participant.view.follows() {
            self.store(StorageKey::Copy, Some(self.playground.saved_run().to_string()));
        }
    }

    /// Sends a client request to the host, which runs it on the cluster that this tab is mirroring.
    #[inline(never)]
    pub(in crate::model) fn send_request_to_host(
        &mut self,
        request: &ClientRequest,
    ) -> Result<(), String> {
        if self.is_second_window() {
            return Err(
                "This window only shows the cluster. Send requests from the main one.".into()
            );
        }

        let message = FromParticipant::Request(request.to_string());
        if self.participant().is_none_or(|view| view.status != Connection::Following) {
            return Err(
                "Your request wasn't sent because you're disconnected from the class.".into()
            );
        }
        if write(&message).len() > LIMITS.participant_message_bytes {
            let limit = LIMITS.participant_message_bytes;
            return Err(format!("Your request is too long. A class allows {limit} bytes."));
        }

        // This request gets a response of its own.
        self.expire_rejection(u64::MAX);
        self.emit(Effect::ToHost(message));
        Ok(())
    }

    /// Applies an update to the local mirror of the host's run.
    fn update_mirror(&mut self, update: MirrorUpdate) {
        self.handle_or_queue(Event::Background(Input::Mirror(update)));
    }

    /// Sets the connection status, and renders only if it has changed.
    fn set_connection_status(&mut self, status: Connection) {
        if self.participant().is_some_and(|view| view.status != status) {
            self.update_participant_view(|view| view.status = status);
        }
    }

    /// Changes the participant's visible state and renders it.
    fn update_participant_view(&mut self, change: impl FnOnce(&mut ParticipantView)) {
        if let Some(participant) = &mut self.participant {
            change(Rc::make_mut(&mut participant.view));
        }
        self.emit(Effect::Render);
    }
}
