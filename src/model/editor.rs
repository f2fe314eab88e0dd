//! The mode *Code*. Opening it changes no run, and a program that the user has only looked at
//! leaves with it.
//!
//! *Code* is no activity, because a talk can be recorded in it. The editor keeps the text that is
//! being typed, and `Effect::SyncEditor` tells it when to follow the run.

use kvorum_course::{Exercise, Weakness};
use kvorum_playground::{Input, Program, RunId};
use kvorum_script::examples::Example;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::Source;

use crate::model::guide::request::GuideRequest;
use crate::model::layout::screen::Mode;
use crate::model::notice::Notice;
use crate::model::run::previous::LeftRun;
use crate::model::startup::{StartupContext, StorageKey};
use crate::model::{AppState, Effect, LoadState};

pub(crate) enum EditorEvent {
    /// Runs a program that the user has not edited. An exercise has its own cluster, which begins
    /// paused.
    Preview(Program, Option<ClusterConfig>),
    /// The user has changed the program or its nodes.
    Edited,
    /// A file with a program was opened.
    File(String),
    /// The editor shows that file.
    FileTaken,
    /// Shows the source of the run's Go module.
    ShowModule,
}

#[derive(Default)]
pub(crate) struct Editor {
    /// The id or the number of the exercise of *Build it*.
    pub(crate) exercise: Option<String>,
    /// The text of a file that the editor has yet to take.
    pub(crate) file: Option<String>,
    /// The run that the user had when the editor opened. Only an edit or a click replaces it.
    kept_run: Option<RunId>,
    /// The run of an unedited program, and the run that it has replaced.
    preview: Option<(RunId, Box<LeftRun>)>,
    /// Whether the user has changed the program since the editor was opened.
    pub(crate) is_edited: bool,
    /// The state at the last [`Effect::SyncEditor`]; `None` while the editor is closed.
    synced: Option<Box<Synced>>,
}

/// Everything that the editor reacts to.
#[derive(PartialEq)]
struct Synced {
    is_ready: bool,
    run: RunId,
    program: Option<Program>,
    exercise: Option<String>,
    has_file: bool,
    /// The revision of a run that neither plays nor works, in which a broken property can be
    /// explained.
    at_rest: Option<u64>,
}

impl Editor {
    /// The exercise is the one that the address names, or else the last one worked on, which also
    /// wins after a reload.
    pub(super) fn of(visit: &StartupContext) -> Self {
        let asked = visit.parameter("stage");
        let stored =
            visit.stored(StorageKey::Exercise).filter(|_| asked.is_none() || visit.is_reload);
        let exercise = stored.map(String::from).or(asked);
        let exercise = exercise.filter(|name| !name.is_empty() && visit.link.is_none());
        Self { exercise, ..Self::default() }
    }

    pub(super) fn is_synced(&self) -> bool {
        self.synced.is_some()
    }

    pub(super) fn keep_run(&mut self, run: RunId) {
        self.kept_run = Some(run);
    }

    pub(super) fn forget_preview(&mut self) {
        self.preview = None;
    }
}

impl AppState {
    /// Whether the page shows the user's own simulated cluster, outside of a lesson and not
    /// embedded.
    pub(crate) fn can_code(&self) -> bool {
        let is_guided = self.activity.is_course() || self.follows();
        !is_guided && self.appearance.screen.embed.is_none() && self.observation().is_none()
    }

    pub(crate) fn shows_code(&self) -> bool {
        self.appearance.screen.mode == Mode::Code && self.can_code()
    }

    /// Whether the editor is shown, and has the engine and the run that it is to follow.
    pub(crate) fn is_editor_ready(&self) -> bool {
        let is_settled = self.run_ids().1.is_none() && !self.is_loading() && !self.is_waiting();
        is_settled && self.shows_code() && self.programs.engine() == LoadState::Loaded
    }

    /// Whether the editor may run its program without a click. An untouched cluster gives way to an
    /// edit, and to any program if it has begun in the mode *Code*.
    pub(crate) fn may_run_program(&self) -> bool {
        let is_for_code = self.editor.kept_run != Some(self.playground.run_id());
        self.playground.program().is_some()
            || !self.has_actions() && (self.editor.is_edited || is_for_code)
    }

    #[inline(never)]
    pub(super) fn on_editor_event(&mut self, event: EditorEvent) {
        match event {
            EditorEvent::Preview(program, cluster) => self.preview(program, cluster),
            EditorEvent::Edited => {
                self.editor.is_edited = true;
                self.editor.forget_preview();
            }
            EditorEvent::File(text) => {
                self.editor.file =
                    self.can_code().then(|| text.replace("\r\n", "\n").replace('\r', "\n"));
                self.open_code();
            }
            EditorEvent::FileTaken => self.editor.file = None,
            EditorEvent::ShowModule => self.open_module_code(),
        }
    }

    /// Tells the editor of the changes that concern it.
    #[inline(never)]
    pub(super) fn reconcile_editor(&mut self) {
        if !self.shows_code() {
            self.editor.is_edited = false;
            self.editor.synced = None;
            return;
        }
        let is_ready = self.is_editor_ready();
        let known = self
            .editor
            .synced
            .as_ref()
            .filter(|synced| synced.is_ready)
            .and_then(|synced| synced.exercise.as_ref());
        if is_ready
            && let Some(name) = self.editor.exercise.clone()
            && Some(&name) != known
        {
            // The address may name an exercise by its number.
            self.build(Exercise::named(&name).map(|exercise| exercise.id));
            if self.editor.exercise.is_none() {
                self.show_problem(format!(
                    "There's no exercise called “{name}”. Choose a number from 1 to 8."
                ));
            }
        }
        let playground = &self.playground;
        let is_at_rest = !playground.is_playing() && playground.progress().is_none();
        let now = Some(Box::new(Synced {
            is_ready,
            run: playground.run_id(),
            program: playground.program(),
            exercise: self.editor.exercise.clone(),
            has_file: self.editor.file.is_some(),
            at_rest: is_at_rest.then(|| playground.revision()),
        }));
        if self.editor.synced != now {
            self.editor.synced = now;
            self.emit(Effect::SyncEditor);
        }
    }

    fn preview(&mut self, program: Program, cluster: Option<ClusterConfig>) {
        if !self.shows_code() {
            // The editor was closed while it loaded.
            return;
        }
        self.save_run();
        let before = self.playground.run_id();
        let left = self.take_preview().unwrap_or_else(|| Box::new(self.copy_run()));
        if let Some(ClusterConfig { nodes, seed }) = cluster {
            self.apply_or_notify(Input::Restart { nodes, seed });
            self.apply_or_notify(Input::Pause);
        }
        self.apply_or_notify(Input::Program(program));
        let run = self.playground.run_id();
        self.editor.preview = (run != before).then_some((run, left));
    }

    /// The run that the preview has replaced, unless the user has made something of the preview.
    fn take_preview(&mut self) -> Option<Box<LeftRun>> {
        let (run, left) = self.editor.preview.take()?;
        let playground = &self.playground;
        let is_untouched =
            playground.recording().actions.len() == 1 && playground.ends().len() == 1;
        (self.run_ids() == (run, None) && is_untouched).then_some(left)
    }

    /// Follows a change of the mode, which was *Code* before or is now.
    pub(super) fn follow_code(&mut self) {
        let (shown, opening) = self.run_ids();
        if self.appearance.screen.mode == Mode::Code {
            self.editor.keep_run(opening.unwrap_or(shown));
        } else if self.editor.preview.is_some() {
            self.end_preview();
        }
    }

    #[inline(never)]
    fn end_preview(&mut self) {
        if let Some(left) = self.take_preview() {
            self.return_to(*left);
        }
    }

    pub(super) fn open_code(&mut self) {
        if self.can_code() {
            return self.set_mode(Mode::Code);
        }
        let why = "You can only run programs on your own simulated cluster, outside of lessons.";
        self.show_notice(Notice::refusal(why));
    }

    pub(super) fn close_code(&mut self) {
        if self.appearance.screen.mode == Mode::Code {
            self.set_mode(self.appearance.before_code);
        }
    }

    pub(super) fn open_module_code(&mut self) {
        self.build(None);
        if self.can_code() {
            self.open_code();
        }
    }

    /// Opens an exercise of *Build it*, leaving any lesson. `None` leaves the exercise.
    pub(super) fn build(&mut self, id: Option<&'static str>) {
        self.editor.exercise = id.map(String::from);
        self.store(StorageKey::Exercise, Some(id.unwrap_or_default().to_string()));
        if id.is_some() {
            self.ask_guide(GuideRequest::Leave);
            self.open_code();
        }
    }

    /// Starts a new cluster with the program that has this weakness, opens the editor, and searches
    /// for a counterexample.
    #[inline(never)]
    pub(super) fn start_counterexample_search(&mut self, weakness: &'static Weakness) {
        self.build(None);
        self.ask_guide(GuideRequest::Leave);
        let source = Source::new(Example::program(weakness.example).unwrap_or_default());
        let program = Program { nodes: Vec::new(), source };
        let restart = self.apply(Input::Restart { nodes: weakness.nodes, seed: 1 });
        if let Err(why) = restart.and_then(|()| self.apply(Input::Program(program.clone()))) {
            return self.show_problem(why);
        }
        self.open_code();
        if self.can_code() {
            self.emit(Effect::Search(program, weakness));
            self.focus(".workbench-search > button");
        }
    }
}
