//! Connects practice mode to the rest of the app: the URL, the tab's storage, and the cluster.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Speed};
use kvorum_practice::{Link, Problem, Progress, Watch};

use crate::features::blackboard::state::BoardEvent;
use crate::features::course::homework::state::HomeworkDialog;
use crate::features::practice::state::{PracticeEvent, PracticeView, Request, WatchedRun};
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
    /// Whether the user has asked for something that practice mode would cover.
    pub(in crate::model) fn leaves_practice(&self) -> bool {
        match self {
            Self::Key(shortcut) => !shortcut.works_in_practice(),
            Self::Practice(_) | Self::Guide(GuideRequest::AtStart(..)) => false,
            Self::Board(event) => *event != BoardEvent::Migrate,
            event => event.concerns_run(),
        }
    }
}

impl AppState {
    /// Restores the tab's set after a reload, or else opens the practice link in the URL.
    #[inline(never)]
    pub(in crate::model) fn start_practice(&mut self) {
        let visit = &self.visit;
        let reloaded_query = visit.is_reload.then_some(visit.query.as_str());
        let saved = visit.stored(StorageKey::Practice);
        if saved.is_some_and(|text| self.practice.restore(text, reloaded_query)) {
            return self.load_practice_progress();
        }
        match Link::from_query(&visit.query) {
            Some(Ok(link)) => self.update_practice(PracticeEvent::Open(link)),
            Some(Err(error)) => {
                self.update_practice(PracticeEvent::Open(Link::Menu));
                self.show_error(&error);
            }
            None => {}
        }
    }

    /// The screen reports unreadable progress, and merges whatever was saved since the page loaded.
    fn load_practice_progress(&mut self) {
        let saved = self.visit.stored(StorageKey::PracticeProgress);
        let load = || saved.and_then(|text| Progress::parse(text).ok()).unwrap_or_default();
        self.practice.progress.get_or_insert_with(load);
    }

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
        if self.practice.is_open() && !was_open && self.appearance.screen.embed.is_none() {
            self.emit(Effect::EnterGuide);
        }
    }

    fn update_practice(&mut self, event: PracticeEvent) {
        self.load_practice_progress();
        if matches!(event, PracticeEvent::Open(_)) {
            self.notice = None;
        }
        let seed = self.rng.range(0..=u64::MAX);
        for request in self.practice.update(event, seed) {
            match request {
                Request::Focus(selector) => self.focus(selector),
                Request::ShowError(error) => self.show_error(&error),
                Request::SaveResponse(set, position, response) => {
                    self.emit(Effect::SavePracticeResponse(set, position, response));
                }
                Request::SaveProgress(text) => self.store(StorageKey::PracticeProgress, Some(text)),
                Request::Watch(watch) => self.start_watching(watch),
                Request::RunLine(line) => self.deliver_watched_message(line),
                Request::OpenAssignment => {
                    self.panels.open(Dialog::Homework(HomeworkDialog::Assignment))
                }
                Request::OpenGradebook => self.panels.open(Dialog::Homework(HomeworkDialog::Grade)),
            }
        }
        self.save_practice();
    }

    /// Lets the cluster continue if it's no longer covered, and saves the set for a reload.
    fn save_practice(&mut self) {
        if !self.practice.is_open() {
            self.resume_after_practice();
        }
        self.store(StorageKey::Practice, self.practice.to_text(&self.visit.query));
    }

    fn resume_after_practice(&mut self) {
        if std::mem::take(&mut self.practice.has_paused_cluster) {
            // The playground accepts this at any time.
            let _ = self.playground.apply(Input::Play);
        }
    }

    /// Closes practice mode without moving the focus. The set can be continued from the menu.
    #[inline(never)]
    pub(in crate::model) fn close_practice(&mut self) {
        self.practice.view = PracticeView::Closed;
        self.save_practice();
        self.emit(Effect::Render);
    }

    /// Keeps the covered cluster paused, and notices when the user has left the watched problem.
    #[inline(never)]
    pub(in crate::model) fn reconcile_practice(&mut self) {
        if self.practice.is_watching() {
            let is_shown = match self.practice.watched {
                Some(run) => run.id == self.playground.run_id(),
                None => self.shows_blackboard() || self.played_board().is_some(),
            };
            if !is_shown {
                self.close_practice();
            }
            return;
        }
        // A class, a store, and a real cluster keep running for their other users.
        let is_shared = self.is_followed() || self.hub.shows_store() || !self.offers_blackboard();
        if self.playground.is_playing() && !is_shared {
            self.practice.has_paused_cluster = self.playground.apply(Input::Pause).is_ok();
            self.save_practice();
        }
    }

    /// *Watch it* replaces the run, so it needs a cluster that belongs to the user.
    pub(crate) fn can_watch_problem(&self) -> bool {
        self.offers_blackboard() && self.appearance.screen.embed.is_none()
    }

    /// Whether the watched run is still at the moment before the problem's message arrives.
    pub(crate) fn can_deliver_watched_message(&self) -> bool {
        let actions = self.playground.recording().actions.len();
        self.practice.watched.is_some_and(|run| run.actions == actions)
            && !self.playground.is_past()
    }

    fn start_watching(&mut self, watch: Watch) {
        if !self.can_watch_problem() {
            return;
        }
        // The user's run should continue when they return to it.
        self.resume_after_practice();
        self.practice.watched = match watch {
            Watch::Board(text) => {
                self.leave_activity();
                self.on_board_event(BoardEvent::Show(text));
                None
            }
            Watch::Run { script, .. } => match self.replay_problem(script) {
                Ok(run) => Some(run),
                Err(why) => return self.show_problem(why),
            },
        };
        self.practice.view = PracticeView::Watching;
        self.focus(WATCH_BUTTON);
    }

    /// Replaces the run with the problem's, which ends just before its message arrives.
    fn replay_problem(&mut self, script: String) -> Result<WatchedRun, String> {
        let speed = self.playground.speed();
        self.close_code();
        // Restarting first gives up any script or lesson, and keeps the way back to the user's run.
        let config = self.playground.recording().cluster_config;
        self.apply(Input::GiveUp)?;
        self.apply(Input::Restart { nodes: config.nodes, seed: config.seed })?;
        self.leave_activity();
        self.apply(Input::Console(script))?;
        self.apply(Input::Speed(Speed::UNBOUNDED))?;
        let mut result = Ok(());
        for _ in 0..MAX_SCRIPT_BATCHES {
            if result.is_err() || !self.playground.has_plans() {
                break;
            }
            result = self.apply(Input::Advance(RealTime::from_micros(1)));
        }
        self.apply(Input::Pause)?;
        self.apply(Input::Speed(speed))?;
        result?;
        self.emit(Effect::BeginsLesson(None));
        self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        self.reconcile();
        self.show_problem_caption(Problem::arrival_caption);
        let actions = self.playground.recording().actions.len();
        Ok(WatchedRun { id: self.playground.run_id(), actions })
    }

    /// This doesn't count as the user's own action, so the way back to their run stays open.
    fn deliver_watched_message(&mut self, line: String) {
        if !self.can_deliver_watched_message() {
            return;
        }
        match self.apply(Input::Console(line)) {
            Ok(()) => {
                self.show_problem_caption(Problem::decision_caption);
                self.focus(WATCH_BUTTON);
            }
            Err(why) => self.show_problem(why),
        }
    }

    fn show_problem_caption(&mut self, caption: impl Fn(&Problem) -> Option<String>) {
        if let Some(text) = self.practice.attempt().and_then(|attempt| caption(&attempt.problem)) {
            self.playground.say(text);
        }
    }

    /// Puts back what *Watch it* replaced, unless the user has experimented with the run.
    fn stop_watching(&mut self) {
        if self.shows_blackboard() {
            self.on_board_event(BoardEvent::Close);
            self.change_main_view(MainViewMessage::View(ViewMode::Cluster));
        }
        if self.practice.watched.take().is_some() && self.is_only_visiting() {
            self.go_back();
        }
    }
}
