//! The app's connection to the Kvorum server.
//!
//! The server has one *live run*, and one tab at a time hosts it. That tab runs the simulation,
//! responds to requests from HTTP clients and class participants, and sends its state to the server
//! so that a class can follow along and the server can take over.
//!
//! Time doesn't advance in a hidden tab. If the cluster is playing when the tab is hidden, the tab
//! hands it to the server, and takes it back when it becomes visible again.
//!
//! A server started with `--data` or `--listen` always runs the cluster itself. See [`store`].

mod real_clients;
mod requests;
pub(crate) mod store;

use std::rc::Rc;

use kvorum_api::RealClient;
use kvorum_class::LessonQuestions;
use kvorum_course::Entry;
use kvorum_playground::{Input, SavedRun};
use kvorum_server_protocol::{
    ClassQuestion, Command, Extent, FromPage, FromServer, HostView, LiveRun, OfferedRun, Position,
    StorageEntry, UpdateTracker, contains_actions,
};

use self::requests::Requests;
use self::store::Store;
use crate::model::event::Visibility;
use crate::model::features::class::Followers;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::{Notice, Offer};
use crate::model::run::origin::{Origin, RunSource};
use crate::model::startup::Role;
use crate::model::{AppState, Effect, Event};

/// How long the user's actions wait for the server to respond to an offer. They have to wait
/// because the response may replace the run.
const OFFER_TIMEOUT_MS: f64 = 5_000.0;

const RECONNECT_DELAY_MS: f64 = 3_000.0;

pub(crate) enum ServerEvent {
    Connected,
    Message(FromServer),
    /// The connection closed or couldn't be opened. If there's a reason, the server rejected this
    /// tab, and retrying won't help.
    Closed(Option<String>),
    /// A command from the host to the class.
    Command(Command),
}

#[derive(Default)]
pub(crate) struct ServerSession {
    run_owner: RunOwner,
    store: Option<Store>,
    requests: Requests,
    class: Option<Rc<HostView>>,
    /// The server's latest report about the programs that name themselves.
    real_clients: Vec<RealClient>,
    visibility: Visibility,
    /// Whether the server accepted this tab's most recent offer to host the live run.
    was_last_host: bool,
    /// Whether the user explicitly opened the current run, through the URL or by resuming a lesson.
    /// Cleared once the server responds.
    is_run_from_url: bool,
    /// After a conflict with the server's run, tells the user where to find the run that was
    /// replaced.
    conflict_notice: Option<&'static str>,
}

/// Who is running the server's cluster.
#[derive(Default)]
enum RunOwner {
    #[default]
    NoServer,
    /// This tab is offering to host the live run, and the server hasn't responded yet.
    Offering {
        offer: OfferedRun,
        deadline_ms: f64,
        /// Whether to take the run away from any tab that's already hosting it.
        is_takeover: bool,
    },
    /// The server is unreachable, so this tab is running on its own until it reconnects.
    Disconnected {
        offer: OfferedRun,
        retry_at_ms: f64,
    },
    /// The server is a store, so it always runs the cluster.
    Store,
    /// This tab is the host. If the server is a store, this only means that it hosts the class.
    ThisTab(Box<SentState>),
    /// The server is running the cluster while this tab is hidden. The tab left at this position.
    Server(Position),
    OtherTab {
        is_notice_dismissed: bool,
    },
}

/// What the hosting tab has already sent to the server, so that it only has to send changes.
struct SentState {
    tracker: UpdateTracker,
    /// Where the browser saves the run, if anywhere. The outer `None` means that no update has been
    /// sent yet.
    storage_entry: Option<Option<StorageEntry>>,
    has_shared_focus: bool,
    questions: LessonQuestions,
}

impl SentState {
    fn new(extent: Extent) -> Self {
        Self {
            tracker: UpdateTracker::new(extent),
            storage_entry: None,
            has_shared_focus: false,
            questions: LessonQuestions::default(),
        }
    }
}

impl ServerSession {
    /// The class that this tab is hosting, if any.
    pub(crate) fn class(&self) -> Option<&Rc<HostView>> {
        self.class.as_ref()
    }

    /// Whether there's a server, even if it's currently unreachable.
    pub(super) fn exists(&self) -> bool {
        !matches!(self.run_owner, RunOwner::NoServer)
    }

    /// Whether HTTP clients are using another tab's cluster.
    pub(crate) fn is_hosted_by_other_tab(&self) -> bool {
        matches!(self.run_owner, RunOwner::OtherTab { .. })
    }

    /// Whether the server has answered this tab's offer without making it the host.
    pub(super) fn is_bystander(&self) -> bool {
        matches!(self.run_owner, RunOwner::NoServer | RunOwner::Store)
    }

    /// Whether HTTP clients are using the run on screen, or will be once the server is reachable
    /// again.
    pub(super) fn is_served_here(&self) -> bool {
        self.was_last_host || self.shows_store()
    }

    /// Whether this tab is the host and has already sent its run to the server.
    pub(super) fn has_sent_run(&self) -> bool {
        matches!(&self.run_owner, RunOwner::ThisTab(sent) if sent.storage_entry.is_some())
    }

    /// The notice about the server that stays up until the user dismisses it, if there is one.
    pub(super) fn notice(&self) -> Option<Notice> {
        if matches!(self.run_owner, RunOwner::OtherTab { is_notice_dismissed: false }) {
            let text = "HTTP clients are using a different cluster from the one in this tab.";
            return Some(Notice::info(text).with_offer(Offer::TakeOver));
        }
        self.conflict_notice.map(Notice::info)
    }

    pub(super) fn dismiss_notice(&mut self) {
        self.conflict_notice = None;
        if let RunOwner::OtherTab { is_notice_dismissed } = &mut self.run_owner {
            *is_notice_dismissed = true;
        }
    }

    /// Whether the app is waiting for the server to decide which run this tab shows.
    pub(super) fn is_waiting_for_run(&self, now_ms: f64) -> bool {
        let is_offer_pending = match self.run_owner {
            // A tab that insists on its own run has no reason to wait.
            RunOwner::Offering { offer: OfferedRun::Run, .. } => false,
            RunOwner::Offering { deadline_ms, .. } => now_ms < deadline_ms,
            _ => false,
        };
        is_offer_pending || self.is_waiting_for_store()
    }

    /// The question that the class is being asked, if it's the host's own rather than a lesson's.
    pub(crate) fn poll(&self) -> Option<&ClassQuestion> {
        let hosted = self.class.as_ref()?;
        hosted.class.question.as_ref().filter(|question| !question.is_of_lesson)
    }
}

fn lost_class_notice() -> Notice {
    Notice::problem(
        "Can't reach the class. The server may have stopped, or the network may be down. \
         Retrying…",
    )
}

impl AppState {
    /// Whether the server could take over the cluster without disrupting the user. It has to be
    /// playing at the end of its branch, outside any lesson, challenge, or recording.
    pub(crate) fn can_hand_over_run(&self) -> bool {
        let is_past = match self.server.follower() {
            Some(follower) => follower.shows_past(&self.playground),
            None => self.playground.is_past(),
        };
        !self.activity.owns_run() && self.playground.is_playing() && !is_past
    }

    /// Connects to the server at startup and offers to host the live run. `is_resuming` means that
    /// the tab is resuming a lesson or challenge after a reload, so its run should become the one
    /// that the class sees.
    pub(super) fn connect_to_server(&mut self, is_resuming: bool) {
        let Role::Host { was_host_before_reload, is_server_starting, .. } = self.startup.role
        else {
            return;
        };
        if !self.saving.is_enabled() {
            return;
        }

        let is_run_from_url = self.startup.asks_for_cluster() && !self.is_placeholder_run();
        let has_entered_url = is_run_from_url && !self.startup.is_reload;

        let offer = if is_resuming || has_entered_url || self.startup.returns_home() {
            OfferedRun::Run
        } else if was_host_before_reload {
            // The class kept going while the host was away, so the server's run is newer.
            OfferedRun::Nothing
        } else if self.startup.asks_for_cluster() || is_server_starting {
            // Keep the run that the URL asked for, or that the user has been working on while the
            // server was starting up.
            OfferedRun::Run
        } else if self.is_placeholder_run() {
            // The browser is still loading a saved run.
            OfferedRun::Kept
        } else {
            OfferedRun::Nothing
        };

        self.server.is_run_from_url = is_resuming || is_run_from_url;
        self.await_offer_response(offer, false);
        self.emit(Effect::Connect);
    }

    fn send_to_server(&mut self, message: impl Into<FromPage>) {
        self.emit(Effect::ToServer(message.into()));
    }

    /// Records this tab's offer to host the live run, and starts the timeout for the server's
    /// response.
    fn await_offer_response(&mut self, offer: OfferedRun, is_takeover: bool) {
        let deadline_ms = self.now_ms + OFFER_TIMEOUT_MS;
        self.server.run_owner = RunOwner::Offering { offer, deadline_ms, is_takeover };
    }

    /// Takes the live run over from the tab that's hosting it. This tab's own run remains available
    /// under *Saved runs*.
    pub(super) fn take_over(&mut self) {
        if self.server.is_hosted_by_other_tab() {
            self.previous = None;
            self.await_offer_response(OfferedRun::Nothing, true);
            self.emit(Effect::Connect);
        }
    }

    /// Offers to host the live run. `offer` tells the server whether this tab has a run of its own.
    fn send_offer(&mut self, mut offer: OfferedRun, is_takeover: bool) {
        let Role::Host { token, .. } = &self.startup.role else { return };
        let token = token.clone();

        // The user may have done something worth keeping while the server was unreachable.
        if matches!(offer, OfferedRun::Nothing) && self.has_actions() {
            offer = OfferedRun::Kept;
        }

        self.await_offer_response(offer, is_takeover);
        self.send_to_server(FromPage::Offer { brings: offer, token, take_over: is_takeover });
    }

    #[inline(never)]
    pub(super) fn on_server_event(&mut self, event: ServerEvent) {
        match event {
            ServerEvent::Connected => {
                if let RunOwner::Offering { offer, is_takeover, .. } = self.server.run_owner {
                    self.send_to_server(FromPage::Hello);
                    self.send_offer(offer, is_takeover);
                }
            }
            ServerEvent::Message(message) => self.on_server_message(message),
            ServerEvent::Closed(rejection) => self.on_server_disconnect(rejection),
            ServerEvent::Command(command) => self.send_to_server(FromPage::Class(command)),
        }
    }

    /// Schedules a reconnection, unless the server has rejected this tab.
    fn on_server_disconnect(&mut self, rejection: Option<String>) {
        self.on_real_clients(Vec::new());
        if self.server.was_last_host || self.server.is_store() {
            // If the user opens a new tab, it should pick up this tab's run.
            self.emit(Effect::NoteLostTab);
            self.on_store_disconnect();
        }

        if let Some(reason) = rejection {
            self.server.run_owner = RunOwner::NoServer;
            return self.show_error(&reason);
        }

        if self.server.class.take().is_some() {
            self.show_notice(lost_class_notice());
        }
        self.reconnect_later(OfferedRun::Run);
    }

    /// Schedules a reconnection and decides what to offer when it succeeds. If the tab had handed
    /// its run to the server, it will offer `offer_after_handover`.
    fn reconnect_later(&mut self, offer_after_handover: OfferedRun) {
        let offer = match self.server.run_owner {
            RunOwner::Offering { offer, .. } | RunOwner::Disconnected { offer, .. } => offer,
            RunOwner::ThisTab(_) | RunOwner::Store => OfferedRun::Run,
            RunOwner::Server(_) => offer_after_handover,
            RunOwner::NoServer | RunOwner::OtherTab { .. } => return,
        };

        self.server.requests.clear_held();
        self.server.run_owner =
            RunOwner::Disconnected { offer, retry_at_ms: self.now_ms + RECONNECT_DELAY_MS };
    }

    fn on_server_message(&mut self, message: FromServer) {
        match message {
            FromServer::Location(Some(location)) => self.join_store(location),
            FromServer::Location(None) => self.server.store = None,
            FromServer::Host(server_run) => self.become_host(server_run),
            // A store declines every offer, so this doesn't mean that another tab is the host.
            FromServer::Hosted if self.server.is_store() => {}
            FromServer::Hosted => self.yield_to_other_tab(),
            FromServer::Class(class) => {
                self.notice.take_if(|notice| *notice == lost_class_notice());
                self.server.class = Some(class.into());
                self.emit(Effect::Render);
            }
            FromServer::Request { ticket, request } => self.serve_request(ticket, request),
            FromServer::RealClients(clients) => self.on_real_clients(clients),
            FromServer::Warning(warning) => self.show_problem(warning),
            FromServer::Follower(message) => self.on_store_message(message),
        }
    }

    /// Starts hosting after the server accepts this tab's offer. If the server didn't send a run,
    /// the one on screen becomes the live run.
    fn become_host(&mut self, server_run: Option<LiveRun>) {
        let has_own_run =
            matches!(self.server.run_owner, RunOwner::Offering { offer: OfferedRun::Run, .. });
        let extent = if self.server.is_store() { Extent::Branch } else { Extent::Run };
        self.server.run_owner = RunOwner::ThisTab(Box::new(SentState::new(extent)));

        match server_run {
            Some(run) if has_own_run => self.resolve_conflict(run),
            Some(run) => self.load_server_run(run),
            None => {}
        }

        self.server.is_run_from_url = false;
        self.server.was_last_host = !self.server.is_store();
        self.emit(Effect::Joined);
        self.emit(Effect::Render);

        // A hidden tab can't advance the run, so it may have to hand it right back.
        if self.server.visibility == Visibility::Hidden {
            self.on_host_visibility_change(Visibility::Hidden);
        }
    }

    /// Picks the live run when this tab has its own run and the server has one with acknowledged
    /// writes. The server's run wins unless this one already includes it, the user explicitly
    /// opened this one, or a lesson, challenge, or recording is using it. If the losing run has
    /// actions that the winner lacks, it's saved.
    fn resolve_conflict(&mut self, live: LiveRun) {
        let prefers_own_run = self.server.is_run_from_url || self.activity.owns_run();
        if !prefers_own_run && self.is_placeholder_run() {
            return self.load_server_run(live);
        }

        let Ok(server_run) = SavedRun::parse(&live.text) else { return self.load_server_run(live) };
        let own_run = self.playground.saved_run();
        // There's no conflict if this tab's run already includes everything in the server's.
        if contains_actions(&own_run, &server_run) {
            return;
        }

        if let Some(request) = self.request_in_url(&own_run) {
            // The request waits for the server's run, and then asks before it discards the writes.
            self.leave_activity();
            self.load_server_run(live);
            self.handle_or_queue(request);
        } else if prefers_own_run {
            self.save_other_run("Cluster used by HTTP clients", live.text);
            self.server.conflict_notice = Some(
                "HTTP clients are now using this cluster. You can find the one they wrote to \
                 earlier under “Saved runs”.",
            );
        } else if contains_actions(&server_run, &own_run) {
            self.load_server_run(live);
        } else {
            self.save_run();
            // Drop the storage entry, or the server's run would overwrite the one just saved.
            self.load_server_run(LiveRun { kept_as: None, ..live });
            self.server.conflict_notice = Some(
                "HTTP clients wrote to this cluster while you were disconnected. You can find \
                 your previous cluster under “Saved runs”.",
            );
        }
        self.emit(Effect::Render);
    }

    /// If the user has just entered a URL that names a run, a lesson, or a seed, returns the event
    /// that opens it. `own_run` is the run on screen.
    fn request_in_url(&self, own_run: &SavedRun) -> Option<Event> {
        let startup = &self.startup;
        if !self.server.is_run_from_url || startup.is_reload || self.has_pending_user_events() {
            return None;
        }

        if let Some(link) = &startup.link {
            return matches!(self.origin, Origin::Shared(_)).then(|| Event::Link(link.clone()));
        }
        if self.activity.is_course() {
            let (entry, step) = Entry::asked_for(|name| startup.parameter(name)).ok()??;
            return Some(GuideRequest::BeginAtStep(entry.id, step).into());
        }
        let is_plain_cluster = startup.parameter("seed").is_some() && !self.has_or_resumes_course();
        is_plain_cluster.then(|| Input::open(own_run.clone()).into())
    }

    /// Replaces the current run with the server's, and closes any confirmation dialog about the old
    /// one.
    fn load_server_run(&mut self, run: LiveRun) {
        self.close_confirmation();
        self.load_tab_run(Some(run), true);
    }

    /// Whether the live run is about to replace the cluster on screen. If so, that cluster must not
    /// serve requests or be sent to the server.
    fn awaits_live_run(&self) -> bool {
        let opens_tab_run = |event: &Event| match event {
            Event::Open(opening) => matches!(opening.source, RunSource::Tab(_)),
            _ => false,
        };
        self.is_placeholder_run() || self.pending_events.iter().any(opens_tab_run)
    }

    /// Stops hosting, or offering to, because another tab has the live run.
    fn yield_to_other_tab(&mut self) {
        self.server.was_last_host = false;
        if matches!(self.server.run_owner, RunOwner::ThisTab(_)) {
            self.hand_run_to_server();
        }

        if self.startup.is_class_host() {
            self.server.run_owner = RunOwner::NoServer;
            self.show_problem(
                "Either another tab is hosting this class or the class was restarted. Open the \
                 host URL that's now shown in your terminal.",
            );
        } else {
            self.server.run_owner = RunOwner::OtherTab { is_notice_dismissed: false };
        }
        self.emit(Effect::Render);
    }

    /// Runs after every event, since any event may have replaced the run or unblocked held
    /// requests.
    #[inline(never)]
    pub(super) fn reconcile_server(&mut self) {
        self.reconcile_store();
        self.retry_held_requests();
        self.reconcile_real_clients();
    }

    /// Does the periodic work for the server connection: polls the store, sends updates, and
    /// reconnects when it's time.
    pub(super) fn tick_server_session(&mut self) {
        if self.server.is_store() {
            self.poll_store();
        }

        match self.server.run_owner {
            RunOwner::ThisTab(_) => {
                self.send_updates();
                self.send_lesson_questions();
            }
            RunOwner::Disconnected { offer, retry_at_ms } if self.now_ms >= retry_at_ms => {
                // The deadline is in the past so that retries don't hold up the user's actions.
                self.server.run_owner =
                    RunOwner::Offering { offer, deadline_ms: 0.0, is_takeover: false };
                self.emit(Effect::Connect);
            }
            _ => {}
        }
    }

    /// Sends the server any changes to the run, any responses that are ready, and, during a class,
    /// the host's view. Does nothing unless this tab is the host.
    #[inline(never)]
    pub(super) fn send_updates(&mut self) {
        let storage_entry = self.storage_entry();
        let is_run_ready = !self.awaits_live_run() && !self.server.is_waiting_for_store();
        let RunOwner::ThisTab(sent) = &mut self.server.run_owner else { return };

        let mut messages = Vec::new();
        if is_run_ready {
            messages.extend(sent.tracker.news(&self.playground).map(FromPage::Shows));
            if sent.storage_entry.as_ref() != Some(&storage_entry) {
                sent.storage_entry = Some(storage_entry.clone());
                messages.push(FromPage::KeptAs(storage_entry));
            }
        }

        // Responses go last so that the server has each write before it's acknowledged.
        messages.extend(self.server.requests.take_responses(&mut self.playground, self.now_ms));
        self.effects.extend(messages.into_iter().map(Effect::ToServer));

        if self.server.class.is_some() {
            let is_first = !sent.has_shared_focus;
            sent.has_shared_focus = true;
            self.effects.push(Effect::ShareFocus { with: Followers::Class, is_first });
        }
    }

    /// Keeps the question that the class sees in sync with the host's lesson.
    #[inline(never)]
    fn send_lesson_questions(&mut self) {
        // Right after a reload, the lesson hasn't been restored yet. Withdrawing its question now
        // would discard the votes.
        if self.is_loading() || self.has_pending_user_events() || self.upcoming.next.is_some() {
            return;
        }

        let Some(hosted) = &self.server.class else { return };
        let caption = self.caption();
        let RunOwner::ThisTab(sent) = &mut self.server.run_owner else { return };

        let commands = sent.questions.commands(caption.as_ref(), hosted.class.question.as_ref());
        for command in commands {
            self.send_to_server(FromPage::Class(command));
        }
    }

    /// Finishes any requests in progress, and then stops hosting so that the server takes over.
    fn hand_run_to_server(&mut self) {
        self.close_confirmation();
        self.finish_requests();
        self.send_to_server(FromPage::Leave);

        let left_at = Position::of(&self.playground);
        self.server.run_owner =
            if self.server.is_store() { RunOwner::Store } else { RunOwner::Server(left_at) };
    }

    /// Records a change in the tab's visibility, which may move the run to or from the server.
    pub(super) fn on_host_visibility_change(&mut self, visibility: Visibility) {
        self.server.visibility = visibility;

        // `hand_over_run` isn't in the initial download, so don't call it without a server.
        if self.server.exists() {
            self.hand_over_run(visibility);
        }
    }

    /// Hands the run to the server when the tab is hidden, since time doesn't advance there, and
    /// takes it back when the tab is visible again.
    #[inline(never)]
    fn hand_over_run(&mut self, visibility: Visibility) {
        // A hidden tab wouldn't finish opening a run, either.
        let is_opening = self.awaits_live_run() && !self.has_or_resumes_course();
        let should_hand_over =
            (self.can_hand_over_run() || is_opening) && !self.server.is_detached();

        match (visibility, &self.server.run_owner) {
            (Visibility::Hidden, RunOwner::ThisTab(_)) if should_hand_over => {
                self.hand_run_to_server()
            }
            (Visibility::Hidden, _) => self.send_updates(),

            (Visibility::Visible, &RunOwner::Server(position)) => {
                self.send_offer(OfferedRun::Left(position), false);
            }
            (Visibility::Visible, RunOwner::Store) => self.announce_to_store(),
            (Visibility::Visible, _) => {}

            // The browser may cache the page with its connection still open, which would keep any
            // other tab from hosting.
            (Visibility::Gone, _) => {
                self.send_updates();
                self.on_store_disconnect();
                self.emit(Effect::Disconnect);
            }

            (Visibility::Restored, &RunOwner::Server(position)) => {
                self.reconnect_later(OfferedRun::Left(position));
            }
            (Visibility::Restored, _) => self.reconnect_later(OfferedRun::Run),
        }
    }
}
