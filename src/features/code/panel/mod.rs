//! The *Code* panel for JavaScript programs.
//!
//! The panel keeps the editor and the run in sync in both directions. What the user types becomes
//! the run's program, and opening another run or branch puts its program in the editor.

mod marks;
mod view;

use gloo_timers::callback::Timeout;
use kvorum_course::Exercise;
use kvorum_playground::{Input, Program, RunId};
use kvorum_raft::NodeId;
use kvorum_script::examples::EXAMPLES;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::{Failure, Source, engine};
use yew::{Component, Context, Html, html};

use crate::browser::{dom, focus};
use crate::features::code::editor::{self, Editor};
use crate::features::code::examples::exercise_of;
use crate::features::code::exercise::{ExerciseMessage, ExerciseState, restore_usual_speed};
use crate::features::code::props::Props;
use crate::features::code::wrong_step::WrongStepCache;
use crate::features::programs::drafts::Draft;
use crate::features::shared::student;
use crate::model::LoadState;
use crate::model::features::editor::EditorEvent;
use crate::model::features::programs::ProgramEvent;
use crate::model::features::student::StudentEvent;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;

/// How long after the last keystroke the program runs.
const DEBOUNCE_MS: u32 = 350;

const BUTTONS_BELOW_EDITOR: &str = ".workbench-search > :enabled";

pub(crate) enum Message {
    /// Loads the editor and the JavaScript engine.
    Load,
    /// The editor's script has loaded (`true`) or failed to load.
    ScriptLoaded(bool),
    Typed,
    TypingPaused,
    /// Runs the draft, even if that replaces a run of the built-in Raft.
    Run,
    /// Replaces the editor's text.
    Open(String),
    SelectNodes(Vec<NodeId>),
    GoToLine(u32),
    /// Something that the panel depends on has changed in the app's state.
    Sync,
    Exercise(ExerciseMessage),
}

#[derive(Default)]
pub(crate) struct CodePanel {
    editor: Editor,
    editor_script: LoadState,
    draft: Draft,
    is_draft_in_editor: bool,
    has_save_failed: bool,
    /// Why the draft can't run.
    error: Option<Failure>,
    shelved_draft: Option<ShelvedDraft>,
    /// The nodes that should run the program, or an empty list for all of them.
    nodes: Vec<NodeId>,
    /// Set while the user is typing.
    debounce: Option<Timeout>,

    /// The exercise that the app's state named at the last sync.
    synced_exercise_name: Option<String>,
    exercise: Option<ExerciseState>,
    should_focus_task: bool,

    synced_run: Option<SyncedRun>,
    /// The program that the panel last sent to the run, so that it can recognize its own change.
    sent_program: Option<Program>,

    wrong_step: WrongStepCache,
    /// The editor's `marks` attribute.
    marks: String,
    line_to_reveal: Option<u32>,
    revealed_line: Option<u32>,
}

/// The run that was on screen at the last sync.
#[derive(Clone, PartialEq)]
struct SyncedRun {
    id: RunId,
    program: Option<Program>,
}

/// A draft that had an error when the user switched to another run or branch. It returns to the
/// editor when they switch back.
struct ShelvedDraft {
    /// The program that the nodes were running instead of the draft.
    running_source: Source,
    draft: Draft,
}

impl Component for CodePanel {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().on_sync.replace(ctx.link().callback(|()| Message::Sync));
        ctx.link().send_message(Message::Load);

        let session = &ctx.props().session;
        let newest_draft = Draft::load_all(session).into_iter().next();
        let draft = newest_draft.unwrap_or_else(|| Draft::open(EXAMPLES[0].text, session));
        Self { draft, ..Self::default() }
    }

    fn update(&mut self, ctx: &Context<Self>, message: Message) -> bool {
        let Props { session, pool, .. } = ctx.props();

        if matches!(message, Message::Typed | Message::Open(_) | Message::SelectNodes(_)) {
            session.send(EditorEvent::Edited);
            // A search that's still running is for the previous program.
            if pool.status().is_busy() {
                pool.stop();
            }
        }

        match message {
            Message::Load => self.load(ctx),
            Message::ScriptLoaded(true) => self.editor_script = LoadState::Loaded,
            Message::ScriptLoaded(false) => self.editor_script = LoadState::Failed,
            Message::Typed => {
                let Some(text) = self.editor.text() else { return false };
                self.on_typed(ctx, text);
            }
            Message::TypingPaused => self.check_and_auto_run(session),
            Message::Run => {
                self.check_draft(session);
                self.run_draft(session, None);
            }
            Message::Open(text) => {
                self.show_draft(Draft::open(&text, session));
                self.save_exercise(ctx);
                self.check_and_auto_run(session);
            }
            Message::SelectNodes(nodes) => {
                self.nodes = nodes;
                self.check_and_auto_run(session);
            }
            Message::GoToLine(line) => {
                self.editor.reveal(line, true);
            }
            Message::Sync => {}
            Message::Exercise(message) => {
                let send = ctx.link().callback(Message::Exercise);
                let Some(exercise) = &mut self.exercise else { return false };
                if let Some(text) = exercise.update(message, &self.draft.text, ctx.props(), &send) {
                    ctx.link().send_message(Message::Open(text));
                }
            }
        }

        self.sync(ctx);
        self.update_wrong_step_and_marks(ctx.props());
        self.wrong_step.request_explanation(session);
        true
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.update_wrong_step_and_marks(ctx.props());
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if !self.is_draft_in_editor {
            let is_mounted = self.editor.set_text(&self.draft.text).is_some();
            if !is_mounted {
                return;
            }
            self.is_draft_in_editor = true;
        }

        if self.revealed_line != self.line_to_reveal {
            self.revealed_line = self.line_to_reveal;
            if let Some(line) = self.line_to_reveal {
                self.editor.reveal(line, false);
            }
        }

        // Don't take the focus from a user who's going through the list of exercises.
        let should_focus_task = std::mem::take(&mut self.should_focus_task);
        if should_focus_task && !dom::exists(".workbench-stages:focus") {
            focus::set_when_rendered(".workbench-task");
        }
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let is_hidden = !ctx.props().is_shown;
        let student = ctx.props().session.state().student_name().map(String::from);
        let on_go_to_line = ctx.link().callback(Message::GoToLine);
        let is_ready = self.editor_script == LoadState::Loaded && self.synced_run.is_some();

        html! {
            <>
                // The task is outside the panel so that the app's grid can put it above the
                // cluster.
                if is_ready && let Some(exercise) = &self.exercise {
                    <section class="exercise-task" aria-label="Build it" hidden={is_hidden}>
                        { exercise.task(&self.draft.text, student.as_deref(), &on_go_to_line) }
                    </section>
                }
                <section
                    class="workbench"
                    aria-label="Code"
                    hidden={is_hidden}
                >
                    if is_ready { { self.contents(ctx) } } else { { self.loading_status(ctx) } }
                </section>
            </>
        }
    }
}

/// From the editor to the run.
impl CodePanel {
    fn load(&mut self, ctx: &Context<Self>) {
        ctx.props().session.send(ProgramEvent::LoadEngine);
        if matches!(self.editor_script, LoadState::NotRequested | LoadState::Failed) {
            self.editor_script = LoadState::Loading;
            editor::load(ctx.link().callback(Message::ScriptLoaded));
        }
    }

    /// Saves the text right away, but waits for a pause in typing before running it.
    fn on_typed(&mut self, ctx: &Context<Self>, text: String) {
        let session = &ctx.props().session;
        let is_saved = if self.exercise.is_some() {
            self.draft.text = text;
            self.save_exercise(ctx)
        } else {
            self.draft.edit(text, session);
            self.mark_draft_if_for_exercise(session);
            self.draft.save(session)
        };
        self.has_save_failed = !is_saved;

        let link = ctx.link().clone();
        let on_pause = move || link.send_message(Message::TypingPaused);
        self.debounce = Some(Timeout::new(DEBOUNCE_MS, on_pause));
    }

    /// A student's program stays theirs after they leave its exercise, or open it from a file.
    fn mark_draft_if_for_exercise(&mut self, session: &Session) {
        let text = &self.draft.text;
        if self.exercise.is_some()
            || exercise_of(text).is_some()
            || student::record(session).has_program(text)
        {
            self.draft.is_for_exercise = true;
        }
    }

    /// Passes the edited text to the exercise, if any. Returns `false` if it couldn't be saved.
    fn save_exercise(&mut self, ctx: &Context<Self>) -> bool {
        let Some(exercise) = &mut self.exercise else { return true };
        exercise.on_edit(&self.draft.text, ctx.props())
    }

    fn draft_program(&self) -> Program {
        Program { nodes: self.nodes.clone(), source: Source::new(self.draft.text.as_str()) }
    }

    fn is_draft_running(&self) -> bool {
        let running = self.synced_run.as_ref().and_then(|run| run.program.as_ref());
        running.is_some_and(|program| *program == self.draft_program())
    }

    /// Checks the draft and runs it, unless that would replace a run that the user may still want.
    fn check_and_auto_run(&mut self, session: &Session) {
        self.check_draft(session);
        let may_run = session.state().may_run_program();
        if may_run {
            self.run_draft(session, None);
        }
    }

    /// Looks for an error in the draft, and deselects any nodes that the cluster doesn't have.
    fn check_draft(&mut self, session: &Session) {
        let cluster_size = session.playground().recording().cluster_config.nodes;
        self.nodes.retain(|node| node.0 <= cluster_size);

        self.debounce = None;
        self.error = engine().and_then(|engine| engine.check(&self.draft_program().source).err());
    }

    /// Runs the draft on `new_cluster`, or else in the current run. If the draft has an error, the
    /// new cluster starts without it.
    fn run_draft(&mut self, session: &Session, new_cluster: Option<ClusterConfig>) {
        let program = self.draft_program();
        if self.error.is_some() {
            if let Some(ClusterConfig { nodes, seed }) = new_cluster {
                session.send(Input::Restart { nodes, seed });
                session.send(Input::Pause);
            }
            return;
        }

        if self.exercise.is_none() {
            self.draft.record_version(&program.source);
        }
        self.sent_program = Some(program.clone());

        // After a preview, the user gets their earlier run back when they close the editor.
        let is_preview = new_cluster.is_some()
            || (!session.state().editor.is_edited && session.playground().program().is_none());
        if is_preview {
            session.send(EditorEvent::Preview(program, new_cluster));
        } else if let Err(reason) = session.apply(Input::Program(program)) {
            self.error = Some(Failure::new(None, reason.trim_end_matches('.')));
        }
    }
}

/// From the run to the editor.
impl CodePanel {
    /// Catches up with the app's current exercise, its run, and any file that the user has opened.
    fn sync(&mut self, ctx: &Context<Self>) {
        let session = &ctx.props().session;
        if !session.state().is_editor_ready() {
            return;
        }

        let exercise_name = session.state().editor.exercise.clone();
        if self.synced_exercise_name != exercise_name {
            self.switch_exercise(ctx.props(), exercise_name);
        }

        // A Go module has its own panel, which appears only once the exercise has ended.
        if session.state().module().is_some() {
            return session.send(GuideRequest::StopBuilding);
        }

        self.sync_run(ctx);

        let opened_file = session.state().editor.file.clone();
        if let Some(text) = opened_file {
            session.send(EditorEvent::FileTaken);
            ctx.link().send_message(Message::Open(text));
        }
    }

    /// Leaves the current exercise, and starts the named one, if any, on a new, paused cluster.
    fn switch_exercise(&mut self, props: &Props, name: Option<String>) {
        let Props { session, pool, .. } = props;
        self.mark_draft_if_for_exercise(session);
        let was_in_exercise = self.exercise.take().is_some();
        let resumes_exercise = self.synced_run.is_none() && session.state().startup.is_reload;
        self.synced_exercise_name = name.clone();
        self.is_draft_in_editor = false;

        let Some(exercise) = name.and_then(|name| Exercise::named(&name)) else {
            return focus::set_when_rendered(BUTTONS_BELOW_EDITOR);
        };

        pool.stop();
        let (state, text) = ExerciseState::open(exercise, props);
        self.exercise = Some(state);
        self.should_focus_task = true;
        self.nodes = Vec::new();
        self.shelved_draft = None;

        self.show_draft(Draft::open(&text, session));
        self.check_draft(session);
        self.run_draft(session, Some(ClusterConfig { nodes: exercise.nodes(), seed: 1 }));

        // Replaying a failed test sets a speed that suits only that run.
        if was_in_exercise || resumes_exercise {
            restore_usual_speed(session);
        }
    }

    /// Updates the editor and the exercise if the run or its program has changed.
    fn sync_run(&mut self, ctx: &Context<Self>) {
        let session = &ctx.props().session;
        let run = SyncedRun {
            id: session.playground().run_id(),
            program: session.playground().program(),
        };
        let previous = self.synced_run.replace(run.clone());
        if previous == self.synced_run {
            return;
        }

        if self.error.is_some()
            && let Some(SyncedRun { program: Some(program), .. }) = &previous
        {
            let running_source = program.source.clone();
            self.shelved_draft = Some(ShelvedDraft { running_source, draft: self.draft.clone() });
        }

        let previous_text = self.draft.text.clone();
        let has_program = run.program.is_some();
        match run.program {
            Some(program) => self.show_program(session, program, previous.is_none()),
            None => self.check_and_auto_run(session),
        }

        if self.draft.text != previous_text && self.exercise.is_some() {
            // Another branch holds another version of the student's program, but another run could
            // hold any program, which mustn't overwrite their work.
            if previous.is_some_and(|previous| previous.id != run.id) {
                self.exercise = None;
                session.send(GuideRequest::StopBuilding);
            }
            self.save_exercise(ctx);
        }

        self.mark_draft_if_for_exercise(session);
        if self.draft.is_for_exercise && has_program {
            session.send(StudentEvent::RunsExercise);
        }
    }

    /// Puts the run's program in the editor, or a newer draft of it if there is one.
    fn show_program(&mut self, session: &Session, program: Program, is_first_sync: bool) {
        let came_from_editor = self.sent_program.take().as_ref() == Some(&program);
        if came_from_editor {
            return;
        }

        let Program { nodes, source } = program;
        self.nodes = nodes;

        // After a reload, the saved draft can be newer than the saved run.
        let may_be_reload = is_first_sync && !session.state().shows_shared();
        let newer_draft = Draft::load_all(session)
            .into_iter()
            .find(|draft| may_be_reload && draft.continues_from(&source));
        let shelved = self.shelved_draft.take_if(|shelved| shelved.running_source == source);
        let draft = newer_draft.or(shelved.map(|shelved| shelved.draft));
        self.show_draft(draft.unwrap_or_else(|| Draft::open(source.text(), session)));

        self.draft.record_version(&source);
        if !self.is_draft_running() {
            self.check_and_auto_run(session);
        }
    }

    /// Switches to `draft`. The editor gets its text after the next render.
    fn show_draft(&mut self, draft: Draft) {
        self.draft = draft;
        self.is_draft_in_editor = false;
        self.error = None;
        self.debounce = None;
    }
}
