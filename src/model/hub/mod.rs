//! The page as the player of the hub's live run: it answers the requests of terminals and
//! participants, and sends its state, so that a class can follow and the hub can continue the run.
//!
//! Time doesn't advance in a hidden page. So the page hands a moving run over to the hub while it
//! is hidden, and takes it back when it becomes visible.
//!
//! A hub with `--data` or `--listen` lets no page play: see [`store`].

mod requests;
pub(crate) mod store;

use std::rc::Rc;

use kvorum_course::LessonQuestions;
use kvorum_hub_protocol::{
    ClassQuestion, ClientRequest, Command, Extent, FromHub, FromPage, HostView, LiveRequest,
    LiveRun, OfferedRun, PageMessage, Position, StorageEntry, StoreLocation, ToFollower,
    UpdateTracker, contains_actions,
};
use kvorum_playground::{Chain, SavedRun};

use self::requests::Requests;
use self::store::Store;
use crate::model::class::Followers;
use crate::model::event::Visibility;
use crate::model::notice::{Notice, Offer};
use crate::model::run::origin::RunSource;
use crate::model::startup::Role;
use crate::model::{AppState, Effect, Event};

/// How long the user's actions wait for the hub's answer, which may replace the run.
const ANSWER_TIMEOUT_MS: f64 = 5_000.0;

const RECONNECT_DELAY_MS: f64 = 3_000.0;

pub(crate) enum HubEvent {
    Connected,
    Message(FromHub),
    /// Where the hub keeps its data, if it's a store.
    Folder(Option<StoreLocation>),
    Store(ToFollower),
    /// The connection has ended or could not be opened. With a reason, the hub has refused this
    /// page, and would do so again.
    Closed(Option<String>),
    /// A command of the host for its class.
    Command(Command),
}

#[derive(Default)]
pub(crate) struct ServerSession {
    player: Player,
    store: Option<Store>,
    requests: Requests,
    class: Option<Rc<HostView>>,
    visibility: Visibility,
    /// Whether the hub's last answer to an offer has made this page the player.
    was_player: bool,
    /// Whether the user has asked for the shown run in the address, and the hub has not answered
    /// yet.
    is_run_chosen: bool,
    /// After a conflict with the hub's run, says where the replaced run is saved.
    conflict_notice: Option<&'static str>,
}

/// Who plays the live run.
#[derive(Default)]
enum Player {
    /// There is no hub.
    #[default]
    Nobody,
    /// This page offers to. With `is_takeover`, another page that plays has to leave.
    Undecided {
        brings: OfferedRun,
        awaited_until_ms: f64,
        is_takeover: bool,
    },
    /// The hub can't be reached, and this page plays on by itself.
    Lost {
        brings: OfferedRun,
        retry_at_ms: f64,
    },
    /// The hub, because it is a store.
    Store,
    /// This page; of a store, it only leads the class. Holds the state that the hub already knows.
    Here(Box<SentToHub>),
    /// The hub, because this page is hidden. The page left the run at this position.
    Hub(Position),
    OtherPage {
        is_dismissed: bool,
    },
}

struct SentToHub {
    tracker: UpdateTracker,
    /// `None` until the first update was sent.
    kept_as: Option<Option<StorageEntry>>,
    has_focus: bool,
    questions: LessonQuestions,
}

impl ServerSession {
    /// The class, if this page leads one.
    pub(crate) fn class(&self) -> Option<&Rc<HostView>> {
        self.class.as_ref()
    }

    pub(super) fn exists(&self) -> bool {
        !matches!(self.player, Player::Nobody)
    }

    /// Whether terminals use the cluster of another page.
    pub(crate) fn is_elsewhere(&self) -> bool {
        matches!(self.player, Player::OtherPage { .. })
    }

    /// Whether terminals use the shown run, or will once the hub is back.
    pub(super) fn is_served_here(&self) -> bool {
        self.was_player || self.shows_store()
    }

    pub(super) fn has_shown_run(&self) -> bool {
        matches!(&self.player, Player::Here(sent) if sent.kept_as.is_some())
    }

    pub(super) fn notice(&self) -> Option<Notice> {
        if matches!(self.player, Player::OtherPage { is_dismissed: false }) {
            let text = "HTTP clients are using a different cluster from the one in this tab.";
            return Some(Notice::news(text).offering(Offer::TakeOver));
        }
        self.conflict_notice.map(Notice::news)
    }

    pub(super) fn dismiss_notice(&mut self) {
        self.conflict_notice = None;
        if let Player::OtherPage { is_dismissed } = &mut self.player {
            *is_dismissed = true;
        }
    }

    /// Whether the hub is about to say which run this page shows.
    pub(super) fn is_awaited(&self, now_ms: f64) -> bool {
        matches!(self.player, Player::Undecided { brings, awaited_until_ms, .. }
            if !matches!(brings, OfferedRun::Run) && now_ms < awaited_until_ms)
            || self.awaits_store()
    }

    /// The question of the host's own that the class sees.
    pub(super) fn poll(&self) -> Option<&ClassQuestion> {
        self.class.as_ref()?.class.question.as_ref().filter(|question| !question.is_of_lesson)
    }
}

fn lost_class() -> Notice {
    Notice::problem(
        "Can't reach the class. The server may have stopped, or the network may be down. \
         Retrying…",
    )
}

impl AppState {
    /// Whether the cluster is playing at the end of its branch, without a lesson or challenge, so
    /// that others can take over.
    pub(crate) fn can_be_left(&self) -> bool {
        let is_past = match self.hub.follower() {
            Some(follower) => follower.shows_past(&self.playground),
            None => self.playground.is_past(),
        };
        !self.activity.owns_run() && self.playground.is_playing() && !is_past
    }

    /// `resumes` says that the page continues a lesson or a challenge after a reload, whose run
    /// becomes the class's.
    pub(super) fn join_hub(&mut self, resumes: bool) {
        let Role::Host { is_back, is_early, .. } = self.visit.role else { return };

        if !self.saving.is_on() {
            return;
        }
        let brings = if resumes || self.visit.returns_home() {
            OfferedRun::Run
        } else if is_back {
            // The class has continued while the host was away.
            OfferedRun::Nothing
        } else if self.visit.asks_for_content || is_early {
            // A hub that starts late must not replace the run that the user has worked on
            // meanwhile.
            OfferedRun::Run
        } else if self.is_placeholder_run() {
            OfferedRun::Kept
        } else {
            OfferedRun::Nothing
        };
        self.hub.is_run_chosen =
            resumes || self.visit.asks_for_content && !self.is_placeholder_run();
        self.await_hub(brings, false);
        self.emit(Effect::Connect);
    }

    fn send_to_server(&mut self, message: impl Into<PageMessage>) {
        self.emit(Effect::ToHub(message.into()));
    }

    fn await_hub(&mut self, brings: OfferedRun, is_takeover: bool) {
        let awaited_until_ms = self.now_ms + ANSWER_TIMEOUT_MS;
        self.hub.player = Player::Undecided { brings, awaited_until_ms, is_takeover };
    }

    /// Gets the live run from the page that plays it. This page's own run stays among the saved
    /// ones.
    pub(super) fn take_over(&mut self) {
        if self.hub.is_elsewhere() {
            self.previous = None;
            self.await_hub(OfferedRun::Nothing, true);
            self.emit(Effect::Connect);
        }
    }

    fn offer(&mut self, brings: OfferedRun, is_takeover: bool) {
        // The user may have made a run worth keeping while the hub was away.
        let has_run = matches!(brings, OfferedRun::Nothing) && self.has_actions();
        self.send_offer(if has_run { OfferedRun::Kept } else { brings }, is_takeover);
    }

    fn send_offer(&mut self, brings: OfferedRun, is_takeover: bool) {
        let Role::Host { token, .. } = &self.visit.role else { return };
        let token = token.clone();
        self.await_hub(brings, is_takeover);
        if is_takeover {
            self.send_to_server(PageMessage::TakeOver { brings, token });
        } else {
            self.send_to_server(FromPage::Offer { brings, token });
        }
    }

    #[inline(never)]
    pub(super) fn on_hub_event(&mut self, event: HubEvent) {
        if matches!(event, HubEvent::Closed(_)) && (self.hub.was_player || self.hub.is_store()) {
            self.emit(Effect::NoteLostTab);
            self.lose_store();
        }
        match event {
            HubEvent::Connected => {
                if let Player::Undecided { brings, is_takeover, .. } = self.hub.player {
                    self.send_to_server(PageMessage::Hello);
                    self.offer(brings, is_takeover);
                }
            }
            HubEvent::Message(message) => self.on_hub_message(message),
            HubEvent::Folder(Some(location)) => self.join_store(location),
            HubEvent::Folder(None) => self.hub.store = None,
            HubEvent::Store(message) => self.on_store_message(message),
            HubEvent::Closed(Some(reason)) => {
                self.hub.player = Player::Nobody;
                self.show_error(&reason);
            }
            HubEvent::Closed(None) => {
                if self.hub.class.take().is_some() {
                    self.show_notice(lost_class());
                }
                self.reconnect_later(OfferedRun::Run);
            }
            HubEvent::Command(command) => self.send_to_server(FromPage::Class(command)),
        }
    }

    /// `if_left` is the offer of a page that has left its run to the hub.
    fn reconnect_later(&mut self, if_left: OfferedRun) {
        let brings = match self.hub.player {
            Player::Undecided { brings, .. } | Player::Lost { brings, .. } => brings,
            Player::Here(_) | Player::Store => OfferedRun::Run,
            Player::Hub(_) => if_left,
            Player::Nobody | Player::OtherPage { .. } => return,
        };
        self.hub.requests.forget_held();
        self.hub.player = Player::Lost { brings, retry_at_ms: self.now_ms + RECONNECT_DELAY_MS };
    }

    fn on_hub_message(&mut self, message: FromHub) {
        match message {
            FromHub::Host(run) => {
                let extent = if self.hub.is_store() { Extent::Branch } else { Extent::Run };
                let (tracker, questions) = (UpdateTracker::new(extent), Default::default());
                let sent = SentToHub { tracker, kept_as: None, has_focus: false, questions };
                match (std::mem::replace(&mut self.hub.player, Player::Here(Box::new(sent))), run) {
                    (_, None) => {}
                    (Player::Undecided { brings: OfferedRun::Run, .. }, Some(run)) => {
                        self.resolve_conflict(run)
                    }
                    (_, Some(run)) => self.load_live(run),
                }
                self.hub.is_run_chosen = false;
                self.hub.was_player = !self.hub.is_store();
                self.emit(Effect::Joined);
                self.emit(Effect::Render);
                if self.hub.visibility == Visibility::Hidden {
                    self.hand_over_for(Visibility::Hidden);
                }
            }
            // A store turns every offer away.
            FromHub::Hosted if self.hub.is_store() => {}
            FromHub::Hosted => self.give_way(),
            FromHub::Class(class) => {
                self.notice.take_if(|notice| *notice == lost_class());
                self.hub.class = Some(class.into());
                self.emit(Effect::Render);
            }
            FromHub::Ask { ticket, request } => self.answer(ticket, Ok(request.into())),
            FromHub::Request { ticket, line } => {
                let request = ClientRequest::parse(&line).map_err(|why| why.to_string());
                self.answer(ticket, request.map(LiveRequest::from));
            }
        }
    }

    /// This page has a run of its own, and the hub one with acknowledged writes. The hub's stays
    /// the live run, unless the user has asked for this one. The other run is saved.
    fn resolve_conflict(&mut self, live: LiveRun) {
        let is_chosen = self.hub.is_run_chosen || self.activity.owns_run();
        if !is_chosen && self.is_placeholder_run() {
            return self.load_live(live);
        }
        let Ok(of_hub) = SavedRun::parse(&live.text) else { return self.load_live(live) };
        let own = self.playground.saved_run();
        if contains_actions(&own, &of_hub) {
            return;
        }
        if is_chosen {
            self.save_other_run("Cluster used by HTTP clients", live.text);
            self.hub.conflict_notice = Some(
                "HTTP clients are now using this cluster. You can find the one they wrote to \
                 earlier under “Saved runs”.",
            );
        } else if contains_actions(&of_hub, &own) {
            self.load_live(live);
        } else {
            self.save_run();
            // With an entry, the hub's run would take the place of the saved one.
            self.load_live(LiveRun { kept_as: None, ..live });
            self.hub.conflict_notice = Some(
                "HTTP clients wrote to this cluster while you were disconnected. You can find \
                 your previous cluster under “Saved runs”.",
            );
        }
        self.emit(Effect::Render);
    }

    fn load_live(&mut self, run: LiveRun) {
        self.close_take_back();
        self.load(Some(run), true);
    }

    /// Whether the shown cluster is about to be replaced by the live run, so that it must neither
    /// answer nor be reported.
    fn awaits_live_run(&self) -> bool {
        let opens_tab_run = |event: &Event| match event {
            Event::Open(opening) => matches!(opening.source, RunSource::Tab(_)),
            _ => false,
        };
        self.is_placeholder_run() || self.waiting.iter().any(opens_tab_run)
    }

    /// Another page plays the live run, or takes it over from this one.
    fn give_way(&mut self) {
        self.hub.was_player = false;
        if matches!(self.hub.player, Player::Here(_)) {
            self.leave_to_hub();
        }
        let has_class = self.visit.leads_class();
        self.hub.player =
            if has_class { Player::Nobody } else { Player::OtherPage { is_dismissed: false } };
        if has_class {
            self.show_problem(
                "Either another tab is hosting this class or the class was restarted. Open the \
                 host URL that's now shown in your terminal.",
            );
        }
        self.emit(Effect::Render);
    }

    /// Follows whatever the last event has done to the shown run.
    #[inline(never)]
    pub(super) fn reconcile_hub(&mut self) {
        self.reconcile_store();
        self.release_requests();
    }

    pub(super) fn keep_hub_informed(&mut self) {
        if self.hub.is_store() {
            self.poll_store();
        }
        match self.hub.player {
            Player::Here(_) => {
                self.send_updates();
                self.send_lesson_questions();
            }
            Player::Lost { brings, retry_at_ms } if self.now_ms >= retry_at_ms => {
                self.hub.player =
                    Player::Undecided { brings, awaited_until_ms: 0.0, is_takeover: false };
                self.emit(Effect::Connect);
            }
            _ => {}
        }
    }

    /// Sends the changes of the run, then the answers that depend on them and, in a class, the
    /// host's view.
    #[inline(never)]
    pub(super) fn send_updates(&mut self) {
        let kept_as = self.entry();
        let reports = !self.awaits_live_run() && !self.hub.awaits_store();
        let Player::Here(sent) = &mut self.hub.player else { return };
        let mut messages = Vec::new();
        if reports {
            messages.extend(sent.tracker.news(&self.playground).map(FromPage::Shows));
            if sent.kept_as.as_ref() != Some(&kept_as) {
                sent.kept_as = Some(kept_as.clone());
                messages.push(FromPage::KeptAs(kept_as));
            }
        }
        messages.extend(self.hub.requests.take_answers(&mut self.playground, self.now_ms));
        self.effects.extend(messages.into_iter().map(|message| Effect::ToHub(message.into())));
        if self.hub.class.is_some() {
            let is_first = !sent.has_focus;
            sent.has_focus = true;
            self.effects.push(Effect::ShareFocus { with: Followers::Class, is_first });
        }
    }

    #[inline(never)]
    fn send_lesson_questions(&mut self) {
        // After a reload the lesson is not back yet, and withdrawing its question would discard the
        // votes.
        if self.is_loading() || self.is_waiting() || self.upcoming.next.is_some() {
            return;
        }
        let Some(hosted) = &self.hub.class else { return };
        let caption = self.caption();
        let Player::Here(sent) = &mut self.hub.player else { return };
        let commands = sent.questions.commands(caption.as_ref(), hosted.class.question.as_ref());
        for command in commands {
            self.send_to_server(FromPage::Class(command));
        }
    }

    fn leave_to_hub(&mut self) {
        self.close_take_back();
        self.finish_requests();
        self.send_to_server(FromPage::Leave);
        let left_at = Position::of(&self.playground);
        self.hub.player = if self.hub.is_store() { Player::Store } else { Player::Hub(left_at) };
    }

    pub(super) fn hand_over_for(&mut self, visibility: Visibility) {
        self.hub.visibility = visibility;
        if self.hub.exists() {
            self.hand_over_run(visibility);
        }
    }

    #[inline(never)]
    fn hand_over_run(&mut self, visibility: Visibility) {
        // A hidden page does not finish opening a run either.
        let is_opening = self.awaits_live_run() && !self.has_or_resumes_course();
        let leaves = (self.can_be_left() || is_opening) && !self.hub.is_aside();
        match (visibility, &self.hub.player) {
            (Visibility::Hidden, Player::Here(_)) if leaves => self.leave_to_hub(),
            (Visibility::Hidden, _) => self.send_updates(),
            (Visibility::Visible, &Player::Hub(position)) => {
                self.offer(OfferedRun::Left(position), false);
            }
            (Visibility::Visible, Player::Store) => self.announce_to_store(),
            (Visibility::Visible, _) => {}
            // The browser may cache the page with its connection open, and then no other page could
            // play the run.
            (Visibility::Gone, _) => {
                self.send_updates();
                self.lose_store();
                self.emit(Effect::Disconnect);
            }
            (Visibility::Restored, &Player::Hub(position)) => {
                self.reconnect_later(OfferedRun::Left(position));
            }
            (Visibility::Restored, _) => self.reconnect_later(OfferedRun::Run),
        }
    }
}
