//! The state of *Code* mode, in which the user edits the program that the nodes run.
//!
//! Opening the editor doesn't change the run. If the user only previews a program, their earlier
//! run comes back when the editor closes.
//!
//! *Code* is a mode rather than an activity so that a walkthrough can be recorded in it. The editor
//! component owns the text, and `Effect::SyncEditor` tells it when to catch up with the run.

use kvorum_course::{Exercise, Weakness};
use kvorum_playground::{Input, Program, RunId};
use kvorum_script::examples::Example;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::Source;

use crate::model::guide::request::GuideRequest;
use crate::model::layout::screen::Mode;
use crate::model::notice::Notice;
use crate::model::run::previous::RunCopy;
use crate::model::startup::{StartupContext, StorageKey};
use crate::model::{AppState, Effect, LoadState};

pub(crate) enum EditorEvent {
    /// Runs a program that the user hasn't edited. An exercise also specifies its own cluster,
    /// which starts paused.
    Preview(Program, Option<ClusterConfig>),
    /// The user changed the program or the nodes that run it.
    Edited,
    /// The user opened a file that contains a program.
    File(String),
    /// The editor is now displaying that file.
    FileTaken,
    /// Shows the source code of the run's Go module.
    ShowModule,
}

#[derive(Default)]
pub(crate) struct Editor {
    /// The ID or number of the current *Build it* exercise.
    pub(crate) exercise: Option<String>,
    /// The text of an opened file that the editor isn't displaying yet.
    pub(crate) file: Option<String>,
    /// The run that the user had when the editor opened. Only an edit or a click may replace it.
    protected_run: Option<RunId>,
    preview: Option<Preview>,
    /// Whether the user has changed the program since the editor opened.
    pub(crate) is_edited: bool,
    /// The editor's inputs at the last [`Effect::SyncEditor`], or `None` while it's closed.
    synced_inputs: Option<Box<EditorInputs>>,
}

/// A temporary run of a program that the user hasn't edited.
struct Preview {
    run: RunId,
    /// The run to restore when the preview ends.
    replaced_run: Box<RunCopy>,
}

/// Everything that the editor component reacts to.
#[derive(PartialEq)]
struct EditorInputs {
    is_ready: bool,
    run: RunId,
    program: Option<Program>,
    exercise: Option<String>,
    has_file: bool,
    /// The run's revision, if it's paused and no job is running. That's when the editor can explain
    /// a violation.
    idle_revision: Option<u64>,
}

impl Editor {
    /// Creates the editor's state at startup. It selects the exercise in the URL, or else the one
    /// that the user worked on last. A link to a run takes priority over any exercise.
    pub(in crate::model) fn new(startup: &StartupContext) -> Self {
        if startup.link.is_some() {
            return Self::default();
        }

        let from_url = startup.parameter("stage");
        let last_worked_on = startup.stored(StorageKey::Exercise).map(String::from);

        // A standalone file restores its original URL on a reload, even if the user has moved on.
        let exercise = if startup.is_reload {
            last_worked_on.or(from_url)
        } else {
            from_url.or(last_worked_on)
        };
        Self { exercise: exercise.filter(|name| !name.is_empty()), ..Self::default() }
    }

    /// Whether the editor was open the last time that the state was reconciled.
    pub(in crate::model) fn is_synced(&self) -> bool {
        self.synced_inputs.is_some()
    }

    /// Keeps the editor from replacing `run` until the user edits the program or asks to run it.
    pub(in crate::model) fn protect_run(&mut self, run: RunId) {
        self.protected_run = Some(run);
    }

    /// Makes the preview permanent, so closing the editor won't restore the run that it replaced.
    pub(in crate::model) fn forget_preview(&mut self) {
        self.preview = None;
    }

    /// The exercise that the editor component has already been told to open, if any.
    fn synced_exercise(&self) -> Option<&String> {
        let inputs = self.synced_inputs.as_ref()?;
        if inputs.is_ready { inputs.exercise.as_ref() } else { None }
    }
}

impl AppState {
    /// Whether the editor is available. Programs can only run on the user's own simulated cluster,
    /// and not in a lesson, a class, or an embedded view.
    pub(crate) fn is_editor_available(&self) -> bool {
        let is_guided = self.activity.is_course() || self.is_mirror();
        !is_guided && self.appearance.screen.embed.is_none() && self.observation().is_none()
    }

    /// Whether the editor is on screen.
    pub(crate) fn is_editor_open(&self) -> bool {
        self.appearance.screen.mode == Mode::Code && self.is_editor_available()
    }

    /// Whether the editor is on screen, and both the run and the JavaScript engine have loaded.
    pub(crate) fn is_editor_ready(&self) -> bool {
        let is_run_ready = self.playground.opening_id().is_none()
            && !self.is_loading()
            && !self.has_pending_user_events();
        is_run_ready && self.is_editor_open() && self.programs.engine() == LoadState::Loaded
    }

    /// Whether the editor may run its program automatically, which replaces the run on screen.
    pub(crate) fn may_run_program(&self) -> bool {
        if self.playground.program().is_some() {
            return true;
        }

        // Don't discard work that the user has done on the built-in Raft.
        if self.has_actions() {
            return false;
        }

        // Just opening the editor shouldn't replace the cluster that the user was watching.
        let is_protected = self.editor.protected_run == Some(self.playground.run_id());
        self.editor.is_edited || !is_protected
    }

    #[inline(never)]
    pub(in crate::model) fn on_editor_event(&mut self, event: EditorEvent) {
        match event {
            EditorEvent::Preview(program, cluster) => self.start_preview(program, cluster),
            EditorEvent::Edited => {
                self.editor.is_edited = true;
                self.editor.forget_preview();
            }
            EditorEvent::File(text) => {
                self.editor.file =
                    self.is_editor_available().then(|| normalize_line_endings(&text));
                self.open_editor();
            }
            EditorEvent::FileTaken => self.editor.file = None,
            EditorEvent::ShowModule => self.open_module_code(),
        }
    }

    /// Notifies the editor component if anything that it depends on has changed.
    #[inline(never)]
    pub(in crate::model) fn reconcile_editor(&mut self) {
        if !self.is_editor_open() {
            self.editor.is_edited = false;
            self.editor.synced_inputs = None;
            return;
        }

        let is_ready = self.is_editor_ready();
        if is_ready {
            self.resolve_new_exercise();
        }

        let playground = &self.playground;
        let is_idle = !playground.is_playing() && playground.progress().is_none();
        let inputs = Some(Box::new(EditorInputs {
            is_ready,
            run: playground.run_id(),
            program: playground.program(),
            exercise: self.editor.exercise.clone(),
            has_file: self.editor.file.is_some(),
            idle_revision: is_idle.then(|| playground.revision()),
        }));
        if self.editor.synced_inputs != inputs {
            self.editor.synced_inputs = inputs;
            self.emit(Effect::SyncEditor);
        }
    }

    /// Looks up and opens the selected exercise, unless the editor already has it. The name may
    /// have come from the URL, so it could be a number rather than an ID, or it might not exist.
    fn resolve_new_exercise(&mut self) {
        let Some(name) = self.editor.exercise.clone() else { return };
        if self.editor.synced_exercise() == Some(&name) {
            return;
        }

        self.select_exercise(Exercise::named(&name).map(|exercise| exercise.id));
        if self.editor.exercise.is_none() {
            self.show_problem(format!(
                "There's no exercise called “{name}”. Choose a number from 1 to 8."
            ));
        }
    }

    /// Runs `program`, on a new cluster if one is given, and keeps a copy of the user's run so that
    /// it can be restored when the editor closes.
    fn start_preview(&mut self, program: Program, cluster: Option<ClusterConfig>) {
        // The user may have closed the editor while it was loading.
        if !self.is_editor_open() {
            return;
        }

        // When one preview replaces another, the run to restore is the one from before both.
        self.save_run();
        let run_before = self.playground.run_id();
        let replaced_run =
            self.take_run_before_preview().unwrap_or_else(|| Box::new(self.copy_run()));

        if let Some(ClusterConfig { nodes, seed }) = cluster {
            self.apply_or_notify(Input::Restart { nodes, seed });
            self.apply_or_notify(Input::Pause);
        }
        self.apply_or_notify(Input::Program(program));

        let run = self.playground.run_id();
        self.editor.preview = (run != run_before).then_some(Preview { run, replaced_run });
    }

    /// Forgets the preview and returns the run that it replaced. Returns `None` if that run
    /// shouldn't be restored, because the user has acted on the preview or opened something else.
    fn take_run_before_preview(&mut self) -> Option<Box<RunCopy>> {
        let preview = self.editor.preview.take()?;
        let playground = &self.playground;
        let is_on_screen = playground.run_id() == preview.run && playground.opening_id().is_none();

        // A new preview has one branch and one action, which installs the program.
        let is_untouched =
            playground.recording().actions.len() == 1 && playground.ends().len() == 1;
        (is_on_screen && is_untouched).then_some(preview.replaced_run)
    }

    /// Reacts to the user entering or leaving *Code* mode. Entering protects the current run from
    /// being replaced, and leaving ends any preview.
    pub(in crate::model) fn on_code_mode_change(&mut self) {
        if self.appearance.screen.mode == Mode::Code {
            let (shown_run, opening_run) = self.run_ids();
            self.editor.protect_run(opening_run.unwrap_or(shown_run));
        } else if self.editor.preview.is_some() {
            self.end_preview();
        }
    }

    /// Restores the run that an untouched preview replaced.
    #[inline(never)]
    fn end_preview(&mut self) {
        if let Some(run) = self.take_run_before_preview() {
            self.restore_run(*run);
        }
    }

    /// Opens the editor, or explains why it isn't available.
    pub(in crate::model) fn open_editor(&mut self) {
        if self.is_editor_available() {
            self.set_mode(Mode::Code);
        } else {
            self.show_notice(Notice::refusal(
                "You can only run programs on your own simulated cluster, outside of lessons.",
            ));
        }
    }

    /// Closes the editor and returns to the mode that was active before it.
    pub(in crate::model) fn close_editor(&mut self) {
        if self.appearance.screen.mode == Mode::Code {
            self.set_mode(self.appearance.before_code);
        }
    }

    /// Leaves any exercise and, if the editor is available, shows the run's Go module in it.
    pub(in crate::model) fn open_module_code(&mut self) {
        self.select_exercise(None);
        if self.is_editor_available() {
            self.open_editor();
        }
    }

    /// Opens a *Build it* exercise, which ends any lesson. Pass `None` to leave the exercise.
    pub(in crate::model) fn select_exercise(&mut self, exercise_id: Option<&'static str>) {
        self.editor.exercise = exercise_id.map(String::from);
        self.store(StorageKey::Exercise, Some(exercise_id.unwrap_or_default().to_string()));
        if let Some(name_in_url) = self.startup.parameter("stage") {
            self.replace_exercise_in_url(&name_in_url, exercise_id);
        }

        if exercise_id.is_some() {
            self.run_guide_request(GuideRequest::Leave);
            self.recall_record();
            self.open_editor();
        }
    }

    /// Makes the URL name the selected exercise, or none, so that a bookmark opens what's on screen.
    #[inline(never)]
    fn replace_exercise_in_url(&mut self, name_in_url: &str, exercise_id: Option<&str>) {
        let exercise = exercise_id.and_then(Exercise::named);
        if exercise.is_some() && exercise == Exercise::named(name_in_url) {
            return;
        }

        let new_pair = exercise.map(|exercise| format!("stage={}", exercise.number));
        self.replace_parameters(&["stage"], new_pair.as_slice());
    }

    /// Starts a new cluster with the program that has this weakness, opens the editor, and searches
    /// for a counterexample.
    #[inline(never)]
    pub(in crate::model) fn start_counterexample_search(&mut self, weakness: &'static Weakness) {
        // Leave any exercise or lesson.
        self.select_exercise(None);
        self.run_guide_request(GuideRequest::Leave);

        let source = Source::new(Example::program(weakness.example).unwrap_or_default());
        let program = Program { nodes: Vec::new(), source };
        let result = self
            .apply(Input::Restart { nodes: weakness.nodes, seed: 1 })
            .and_then(|()| self.apply(Input::Program(program.clone())));
        if let Err(error) = result {
            return self.show_problem(error);
        }

        self.open_editor();
        if self.is_editor_available() {
            self.emit(Effect::Search(program, weakness));
            self.focus(".workbench-search > button");
        }
    }
}

fn normalize_line_endings(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}
