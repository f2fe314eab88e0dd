//! Connects practice mode to the rest of the app: the URL, the tab's storage, and the cluster.

pub(crate) mod state;

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Speed};
use kvorum_practice::{Link, Problem, Watch};

use crate::model::features::blackboard::state::BoardEvent;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::features::practice::state::{
    Practice, PracticeEvent, PracticeView, Request, WatchedRun,
};
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::{MainViewMessage, ViewMode};
use crate::model::layout::panels::Dialog;
use crate::model::startup::StorageKey;
use crate::model::{AppState, Effect, Event};

/// A problem's script needs only a few batches of events. The limit prevents a hang if it's stuck.
const MAX_SCRIPT_BATCHES: usize = 1_000;

/// The first button of the bar that is shown while watching.
const WATCH_BUTTON: &str = ".practice-watch button:enabled";

impl Event {
    /// Whether the user has asked for something that the practice screen would hide.
    pub(in crate::model) fn leaves_practice(&self) -> bool {
        match self {
            Self::Key(shortcut) => !shortcut.works_in_practice(),
            Self::Practice(_) | Self::Guide(GuideRequest::BeginAtStartup(..)) => false,
            // The app sends `Migrate` itself when it starts with a board in the URL.
            Self::Board(event) => *event != BoardEvent::Migrate,
            event => event.concerns_run(),
        }
    }
}

impl AppState {
    /// Restores the tab's problem set after a reload, or else opens the practice link in the URL.
    pub(in crate::model) fn start_practice(&mut self) {
        let query = self.startup.query.as_str();
        let reloaded_query = if self.startup.is_reload { Some(query) } else { None };

        if let Some(saved) = self.startup.stored(StorageKey::Practice) {
            let has_restored_view = self.practice.restore(saved, reloaded_query);
            if has_restored_view {
                self.recall_record();
                return;
            }
        }

        match Link::from_query(query) {
            Some(Ok(link)) => self.update_practice(PracticeEvent::Open(link)),
            Some(Err(error)) => {
                self.update_practice(PracticeEvent::Open(Link::Menu));
                self.show_error(&error);
            }
            None => {}
        }
    }

    /// Whether this visit is a reload of the Practice screen. This reads the stored state, so it
    /// also works before [`Event::Start`].
    pub(crate) fn was_practicing_before_reload(&self) -> bool {
        let Some(saved) = self.startup.stored(StorageKey::Practice) else { return false };
        if !self.startup.is_reload {
            return false;
        }

        let mut practice = Practice::default();
        practice.restore(saved, Some(&self.startup.query)) && practice.is_open()
    }

    /// Discards the previous student's set. The focus stays in the dialog that they were changed in.
    pub(in crate::model) fn forget_practice(&mut self) {
        self.practice.forget_student();
        self.save_practice();
    }

    /// Handles a practice event, first clearing away whatever would hide the practice screen.
    #[inline(never)]
    pub(in crate::model) fn on_practice_event(&mut self, event: PracticeEvent) {
        if self.practice.is_watching() && event == PracticeEvent::Continue {
            self.stop_watching();
        }
        if matches!(event, PracticeEvent::Open(_) | PracticeEvent::OpenHomework(..)) {
            self.panels.dialog = None;
        }

        let was_open = self.practice.is_open();
        self.update_practice(event);

        // The browser's *Back* button should close practice mode, except in an embedded app.
        let has_just_opened = self.practice.is_open() && !was_open;
        if has_just_opened && self.appearance.screen.embed.is_none() {
            self.emit(Effect::EnterGuide);
        }
    }

    /// Handles a practice event. Problems adapt to the student's results, so this reads their
    /// record whenever practice opens.
    fn update_practice(&mut self, event: PracticeEvent) {
        let opens_link = matches!(event, PracticeEvent::Open(_));
        if opens_link || !self.practice.is_open() {
            self.recall_record();
        }
        if opens_link {
            self.notice = None;
            // The menu stays if the link's problems can't be opened.
            self.run_practice_event(PracticeEvent::Open(Link::Menu));
        }
        self.run_practice_event(event);
    }

    /// Passes an event to the practice state, carries out the requests that it returns, and saves
    /// the state for a reload.
    fn run_practice_event(&mut self, event: PracticeEvent) {
        let seed = self.rng.range(0..=u64::MAX);
        for request in self.practice.update(event, seed) {
            match request {
                Request::Focus(selector) => self.focus(selector),
                Request::ShowError(error) => self.show_error(&error),
                Request::Save(update) => self.update_record(update),
                Request::Watch(watch) => self.start_watching(watch),
                Request::DeliverMessage(line) => self.deliver_watched_message(line),
                Request::OpenAssignment => {
                    self.panels.open(Dialog::Homework(HomeworkDialog::Assignment))
                }
                Request::OpenGradebook => self.panels.open(Dialog::Homework(HomeworkDialog::Grade)),
            }
        }

        self.save_practice();
    }

    /// Saves the problem set for a reload, and resumes the cluster if practice no longer hides it.
    pub(in crate::model) fn save_practice(&mut self) {
        if !self.practice.is_open() {
            self.resume_after_practice();
        }
        self.store(StorageKey::Practice, self.practice.to_text(&self.startup.query));
    }

    /// Resumes the cluster if it was practice mode that paused it.
    fn resume_after_practice(&mut self) {
        if self.practice.has_paused_cluster {
            self.practice.has_paused_cluster = false;
            // The playground never rejects `Play`.
            let _ = self.playground.apply(Input::Play);
        }
    }

    /// Closes practice mode without moving the focus. The user can continue from its menu.
    #[inline(never)]
    pub(in crate::model) fn close_practice(&mut self) {
        self.practice.view = PracticeView::Closed;
        self.save_practice();
        self.emit(Effect::Render);
    }

    /// Keeps the cluster paused while the practice screen hides it. During *Watch it*, this instead
    /// closes practice mode once the user has moved on from the problem.
    #[inline(never)]
    pub(in crate::model) fn reconcile_practice(&mut self) {
        if self.practice.is_watching() {
            if !self.shows_watched_problem() {
                self.close_practice();
            }
            return;
        }

        // A class, a store, or a real cluster has to keep running for its other users.
        let is_shared =
            self.is_followed() || self.server.shows_store() || !self.offers_blackboard();
        if self.playground.is_playing() && !is_shared {
            self.practice.has_paused_cluster = self.playground.apply(Input::Pause).is_ok();
            self.save_practice();
        }
    }

    /// Whether the run or the board that *Watch it* set up is still on screen.
    fn shows_watched_problem(&self) -> bool {
        match self.practice.watched_run {
            Some(run) => run.id == self.playground.run_id(),
            None => self.shows_blackboard() || self.played_board().is_some(),
        }
    }

    /// Whether *Watch it* is available. It replaces the run, so it needs the user's own cluster.
    pub(crate) fn can_watch_problem(&self) -> bool {
        self.offers_blackboard() && self.appearance.screen.embed.is_none()
    }

    /// Whether the watched run is still at the moment before the problem's message arrives.
    pub(crate) fn can_deliver_watched_message(&self) -> bool {
        let Some(watched) = self.practice.watched_run else { return false };

        let action_count = self.playground.recording().actions.len();
        watched.action_count == action_count && !self.playground.is_past()
    }

    /// Shows the current problem on the blackboard or in the cluster.
    fn start_watching(&mut self, watch: Watch) {
        if !self.can_watch_problem() {
            return;
        }

        // Otherwise, the user's own run would still be paused when they return to it.
        self.resume_after_practice();

        self.practice.watched_run = match watch {
            Watch::Board(text) => {
                self.leave_activity();
                self.on_board_event(BoardEvent::Show(text));
                None
            }
            Watch::Run { script, .. } => match self.replay_problem(script) {
                Ok(run) => Some(run),
                Err(error) => return self.show_problem(error),
            },
        };

        self.practice.view = PracticeView::Watching;
        self.focus(WATCH_BUTTON);
    }

    /// Replaces the run with the problem's script, which stops just before its message arrives.
    fn replay_problem(&mut self, script: String) -> Result<WatchedRun, String> {
        let user_speed = self.playground.speed();
        self.close_editor();

        // Restarting first ends any script or lesson, and lets the user return to their run later.
        let config = self.playground.recording().cluster_config;
        self.apply(Input::GiveUp)?;
        self.apply(Input::Restart { nodes: config.nodes, seed: config.seed })?;
        self.leave_activity();

        // Restore the user's speed even if the script fails partway through.
        self.apply(Input::Console(script))?;
        self.apply(Input::Speed(Speed::UNBOUNDED))?;
        let script_result = self.run_problem_script_to_end();
        self.apply(Input::Pause)?;
        self.apply(Input::Speed(user_speed))?;
        script_result?;

        self.emit(Effect::BeginsLesson(None));
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.reconcile();
        self.show_problem_caption(Problem::arrival_caption);

        let action_count = self.playground.recording().actions.len();
        Ok(WatchedRun { id: self.playground.run_id(), action_count })
    }

    /// Advances the cluster until the script has finished or the batch limit is reached.
    fn run_problem_script_to_end(&mut self) -> Result<(), String> {
        for _ in 0..MAX_SCRIPT_BATCHES {
            if !self.playground.has_plans() {
                break;
            }
            self.apply(Input::Advance(RealTime::from_micros(1)))?;
        }
        Ok(())
    }

    /// Runs the console command that delivers the problem's message. It doesn't count as the user's
    /// own action, so leaving *Watch it* still returns them to their previous run.
    fn deliver_watched_message(&mut self, command: String) {
        if !self.can_deliver_watched_message() {
            return;
        }

        match self.apply(Input::Console(command)) {
            Ok(()) => {
                self.show_problem_caption(Problem::decision_caption);
                self.focus(WATCH_BUTTON);
            }
            Err(error) => self.show_problem(error),
        }
    }

    /// Shows the caption that `caption_for` returns for the current problem, if there is one.
    fn show_problem_caption(&mut self, caption_for: impl Fn(&Problem) -> Option<String>) {
        let Some(attempt) = self.practice.attempt() else { return };

        if let Some(caption) = caption_for(&attempt.problem) {
            self.playground.say(caption);
        }
    }

    /// Restores what *Watch it* replaced, unless the user has experimented with the run.
    fn stop_watching(&mut self) {
        if self.shows_blackboard() {
            self.on_board_event(BoardEvent::Close);
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        }

        let watched_run = self.practice.watched_run.take();
        if watched_run.is_some() && self.is_only_visiting() {
            self.go_back();
        }
    }
}
