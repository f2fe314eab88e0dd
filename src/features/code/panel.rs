//! The panel of the mode *Code*. It keeps the editor and the shown run together: typed text becomes
//! the run's program, and the program of another run or branch appears in the editor.

use gloo_timers::callback::Timeout;
use kvorum_course::{Clue, EXERCISES, Exercise};
use kvorum_playground::{Input, Program, RunId};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_script::examples::EXAMPLES;
use kvorum_sim::cluster::ClusterConfig;
use kvorum_sim::program::{Failure, Source, engine};
use yew::{Callback, Component, Context, Html, KeyboardEvent, MouseEvent, html};

use crate::browser::keyboard::is_composing;
use crate::browser::preferences::preferred_speed;
use crate::browser::{dom, focus, load_failure, offline};
use crate::features::code::drafts::Draft;
use crate::features::code::editor::{self, Editor};
use crate::features::code::examples;
use crate::features::code::exercise::{ExerciseMessage, ExerciseState};
use crate::features::code::finding::{Finding, mark_text};
use crate::features::code::props::Props;
use crate::features::code::report::Report;
use crate::features::code::search::Search;
use crate::features::code::toolbar::Toolbar;
use crate::model::LoadState;
use crate::model::editor::EditorEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::run::programs::ProgramEvent;
use crate::ui::session::Session;
use crate::ui::widgets::other_versions::other_versions;
use crate::ui::widgets::placeholder::failed_part;

/// How long after the last key the program runs, in milliseconds.
const DEBOUNCE_MS: u32 = 350;

pub(crate) enum Message {
    /// Loads the editor and the engine.
    Load,
    Loaded(bool),
    Typed,
    /// Checks the text after a pause in typing, and runs it if the shown run has a program.
    Check,
    /// Runs the text, on a new cluster if the shown run has no program.
    Run,
    Open(String),
    Nodes(Vec<NodeId>),
    GoTo(u32),
    /// Follows a change of the page.
    Sync,
    Exercise(ExerciseMessage),
}

#[derive(Default)]
pub(crate) struct CodePanel {
    editor: Editor,
    script: LoadState,
    draft: Draft,
    /// The exercise that the page had at the last sync, and the work on it.
    asked: Option<String>,
    work: Option<ExerciseState>,
    /// A draft that could not run when another branch or run was shown, and the program that ran
    /// instead.
    unfinished: Option<(Source, Draft)>,
    /// Whether the editor shows the draft.
    is_in_editor: bool,
    /// Whether the browser has refused to keep the draft.
    is_unsaved: bool,
    /// The nodes that are to run the program; empty for all.
    nodes: Vec<NodeId>,
    /// The run and its program at the last sync.
    seen: Option<(RunId, Option<Program>)>,
    /// The program that was last given to the run.
    sent: Option<Program>,
    typing: Option<Timeout>,
    /// Why the draft doesn't run.
    mistake: Option<Failure>,
    finding: Finding,
    marks: String,
    /// The line to scroll to, and the one that was scrolled to last.
    line: Option<u32>,
    revealed: Option<u32>,
    /// Whether an exercise has just begun, so that its task gets the focus.
    is_new_exercise: bool,
}

impl Component for CodePanel {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().on_sync.replace(ctx.link().callback(|()| Message::Sync));
        ctx.link().send_message(Message::Load);
        let draft = Draft::all().into_iter().next().unwrap_or_else(|| Draft::of(EXAMPLES[0].text));
        Self { draft, ..Self::default() }
    }

    fn update(&mut self, ctx: &Context<Self>, message: Message) -> bool {
        let Props { session, pool, .. } = ctx.props();
        let is_edit = matches!(message, Message::Typed | Message::Open(_) | Message::Nodes(_));
        if is_edit {
            session.send(EditorEvent::Edited);
            if pool.status().is_busy() {
                pool.stop();
            }
        }
        match message {
            Message::Load => {
                session.send(ProgramEvent::LoadEngine);
                if matches!(self.script, LoadState::NotRequested | LoadState::Failed) {
                    self.script = LoadState::Loading;
                    editor::load(ctx.link().callback(Message::Loaded));
                }
            }
            Message::Loaded(true) => self.script = LoadState::Loaded,
            Message::Loaded(false) => self.script = LoadState::Failed,
            Message::Typed => {
                let Some(text) = self.editor.text() else { return false };
                self.draft.edit(text);
                self.is_unsaved = !(self.draft.keep() & self.note_edit(ctx));
                let link = ctx.link().clone();
                self.typing =
                    Some(Timeout::new(DEBOUNCE_MS, move || link.send_message(Message::Check)));
            }
            Message::Check => self.run(session, false),
            Message::Run => self.run(session, true),
            Message::Open(text) => {
                self.show(Draft::of(&text));
                self.note_edit(ctx);
                self.run(session, false);
            }
            Message::Nodes(nodes) => {
                self.nodes = nodes;
                self.run(session, false);
            }
            Message::Sync => {}
            Message::Exercise(step) => {
                let on_step = ctx.link().callback(Message::Exercise);
                let Some(work) = &mut self.work else { return false };
                if let Some(text) = work.update(step, &self.draft.text, ctx.props(), &on_step) {
                    ctx.link().send_message(Message::Open(text));
                }
            }
            Message::GoTo(line) => {
                self.editor.reveal(line, true);
            }
        }
        self.sync(ctx);
        self.look(ctx.props());
        self.finding.explain(session);
        true
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.look(ctx.props());
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        self.is_in_editor = self.is_in_editor || self.editor.set_text(&self.draft.text).is_some();
        if self.is_in_editor && std::mem::replace(&mut self.revealed, self.line) != self.line {
            self.line.and_then(|line| self.editor.reveal(line, false));
        }
        let has_begun = self.is_in_editor && std::mem::take(&mut self.is_new_exercise);
        if has_begun && !dom::exists(".workbench-stages:focus") {
            focus::set_when_rendered(".workbench-task");
        }
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let is_hidden = !ctx.props().is_shown;
        let is_ready = self.script == LoadState::Loaded && self.seen.is_some();

        html! {
            <>
                // The task is outside of the panel so that the app's grid can put it above the cluster.
                if is_ready && let Some(work) = &self.work {
                    <section class="exercise-task" aria-label="Build it" hidden={is_hidden}>
                        { work.task(&self.draft.text, &ctx.link().callback(Message::GoTo)) }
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

impl CodePanel {
    fn loading_status(&self, ctx: &Context<Self>) -> Html {
        let state = ctx.props().session.state();
        let parts = [self.script, state.programs.engine()];
        if parts.contains(&LoadState::Failed) && !parts.contains(&LoadState::Loading) {
            return load_error(ctx.link().callback(|_| Message::Load));
        }

        let status = if state.programs.is_engine_building() {
            "The JavaScript engine is still building, and the editor will open when it's ready. \
             Check your terminal for progress."
        } else {
            "Loading the editor and JavaScript engine (a one-time 2 MB download)…"
        };
        html! { <p class="awaited" role="status">{ status }</p> }
    }

    fn contents(&self, ctx: &Context<Self>) -> Html {
        let (Props { session, pool, progress, .. }, link) = (ctx.props(), ctx.link());
        let on_ask = &session.sender();
        let program = self.program();
        let (on_open, on_step) = (link.callback(Message::Open), link.callback(Message::Exercise));
        let work = self.work.as_ref();
        let progress = progress.clone();
        let on_build = on_ask.reform(move |()| {
            let done = progress.get().challenges;
            let open = EXERCISES.iter().find(|exercise| done.get(&exercise.slug()).is_none());
            GuideRequest::Build(open.unwrap_or(&EXERCISES[0]).id)
        });
        let weakness = examples::weakness(&self.draft.text).filter(|_| work.is_none());
        let report = Report {
            weakness,
            clue: work.and_then(ExerciseState::clue),
            verdict: work
                .and_then(|work| work.verdict_view(self.finding.wrong.as_ref(), &on_step, session)),
            advice: work.map(ExerciseState::advice),
            mistake: self.mistake.as_ref(),
            is_running: self.typing.is_some() || self.runs(),
            on_run: link.callback(|_| Message::Run),
            ..Report::new(ctx.props(), &self.finding, link.callback(Message::GoTo))
        };
        let size = session.playground().recording().cluster_config.nodes;
        let warning = "This browser can't store your edits. Save your program to a file.";
        html! {
            <>
                if let Some(work) = work {
                    { work.bar(&self.draft.text, &on_step, on_ask) }
                } else {
                    <Toolbar
                        session={session.clone()}
                        program={program.clone()}
                        {size}
                        {on_open}
                        on_nodes={link.callback(Message::Nodes)}
                        {on_build}
                    />
                }
                // Each exercise has its own undo history.
                <code-editor
                    translate="no"
                    key={work.map_or("", |work| work.exercise.id)}
                    ref={self.editor.0.clone()}
                    marks={self.marks.clone()}
                    onchange={link.callback(|_| Message::Typed)}
                    onkeydown={leave_by_escape}
                />
                <p class="problem" role="alert">{ self.is_unsaved.then_some(warning) }</p>
                if let Some(work) = work {
                    { other_versions(&work.versions, &on_step.reform(ExerciseMessage::Version)) }
                    { work.buttons(self.mistake.is_none(), &on_step) }
                } else {
                    <Search
                        pool={pool.clone()}
                        {program}
                        {weakness}
                        is_valid={self.mistake.is_none()}
                    />
                }
                { report.view() }
            </>
        }
    }

    fn program(&self) -> Program {
        Program { nodes: self.nodes.clone(), source: Source::new(self.draft.text.as_str()) }
    }

    /// Whether the shown run has the program of the editor.
    fn runs(&self) -> bool {
        matches!(&self.seen, Some((_, Some(program))) if *program == self.program())
    }

    fn show(&mut self, draft: Draft) {
        (self.draft, self.is_in_editor, self.mistake, self.typing) = (draft, false, None, None);
    }

    /// Passes an edit on to the exercise. Returns `false` if the browser can't save it.
    fn note_edit(&mut self, ctx: &Context<Self>) -> bool {
        self.work.as_mut().is_none_or(|work| work.edit(&self.draft.text, ctx.props()))
    }

    /// Begins the requested exercise on a new, paused cluster, or leaves the current one.
    fn change_exercise(&mut self, props: &Props, name: Option<String>) {
        let Props { session, pool, .. } = props;
        // Replaying a failed trial sets a speed that suits only that run.
        let speed = self.work.take().map(|_| Input::Speed(preferred_speed()));
        (self.asked, self.is_in_editor) = (name.clone(), false);
        let Some(exercise) = name.and_then(|name| Exercise::named(&name)) else {
            return focus::set_when_rendered(".workbench-search > :enabled");
        };
        pool.stop();
        let (work, text) = ExerciseState::begin(exercise, props);
        self.is_new_exercise = true;
        (self.work, self.nodes, self.unfinished) = (Some(work), Vec::new(), None);
        self.show(Draft::of(&text));
        self.check(session);
        self.give(session, Some(ClusterConfig { nodes: exercise.nodes(), seed: 1 }));
        if let Some(speed) = speed {
            session.send(speed);
        }
    }

    /// Checks the draft and runs it. The run that the user had is replaced only by a click or, if
    /// it is untouched, by an edit.
    fn run(&mut self, session: &Session, is_requested: bool) {
        self.check(session);
        let may_run = is_requested || session.state().may_run_program();
        if may_run {
            self.give(session, None);
        }
    }

    fn check(&mut self, session: &Session) {
        let size = session.playground().recording().cluster_config.nodes;
        self.nodes.retain(|node| node.0 <= size);
        self.typing = None;
        self.mistake = engine().and_then(|engine| engine.check(&self.program().source).err());
    }

    /// Gives the draft to the shown run, or to a new cluster, unless it has a mistake.
    fn give(&mut self, session: &Session, cluster: Option<ClusterConfig>) {
        let program = self.program();
        if self.mistake.is_some() {
            let restart = cluster.map(|cluster| {
                [Input::Restart { nodes: cluster.nodes, seed: cluster.seed }, Input::Pause]
            });
            for input in restart.into_iter().flatten() {
                session.send(input);
            }
            return;
        }
        self.draft.runs_as(&program.source);
        self.sent = Some(program.clone());
        if cluster.is_some()
            || !session.state().editor.is_edited && session.playground().program().is_none()
        {
            return session.send(EditorEvent::Preview(program, cluster));
        }
        let refused = session.apply(Input::Program(program)).err();
        self.mistake =
            refused.map(|why| Failure { place: None, why: why.trim_end_matches('.').into() });
    }

    /// Keeps the draft and the run together.
    fn sync(&mut self, ctx: &Context<Self>) {
        let session = &ctx.props().session;
        if !session.state().is_editor_ready() {
            return;
        }
        let exercise = session.state().editor.exercise.clone();
        if self.asked != exercise {
            self.change_exercise(ctx.props(), exercise);
        }
        if session.state().module().is_some() {
            // The editor is shown for such a run only during an exercise, which the run has
            // replaced.
            return session.send(GuideRequest::StopBuilding);
        }
        let now = (session.playground().run_id(), session.playground().program());
        let before = self.seen.replace(now.clone());
        if before != self.seen {
            let (text, is_other_run) =
                (self.draft.text.clone(), before.as_ref().is_some_and(|before| before.0 != now.0));
            if let (Some((_, Some(left))), Some(_)) = (&before, &self.mistake) {
                self.unfinished = Some((left.source.clone(), self.draft.clone()));
            }
            self.follow_run(session, now.1, before.is_none());
            if self.draft.text != text && self.work.is_some() {
                // Another branch has another version of the exercise's program; another run may
                // have any program.
                if is_other_run {
                    self.work = None;
                    session.send(GuideRequest::StopBuilding);
                }
                self.note_edit(ctx);
            }
        }
        let file = session.state().editor.file.clone();
        if let Some(text) = file {
            session.send(EditorEvent::FileTaken);
            ctx.link().send_message(Message::Open(text));
        }
    }

    /// Derives the finding and the marks from the run.
    fn look(&mut self, props: &Props) {
        if !props.session.state().is_editor_ready() {
            return;
        }
        let playground = props.session.playground();
        // In an exercise, a forbidden step fails even if no harm has followed.
        self.finding.update(&playground, self.work.is_some());
        // While the user types, the editor moves the old marks with their lines.
        if self.typing.is_none() {
            self.mark(props.lines_that_ran(&playground), props.follows);
        }
    }

    /// Updates the editor after the shown run or its program has changed.
    fn follow_run(&mut self, session: &Session, program: Option<Program>, is_first: bool) {
        let Some(program) = program else { return self.run(session, false) };
        if self.sent.take().as_ref() == Some(&program) {
            return;
        }
        let Program { nodes, source } = program;
        self.nodes = nodes;
        // After a reload, the draft can be newer than the saved run.
        let is_own = is_first && !session.state().shows_shared();
        let ahead = Draft::all().into_iter().find(|draft| is_own && draft.is_ahead_of(&source));
        let unfinished = self.unfinished.take_if(|(ran, _)| *ran == source).map(|(_, draft)| draft);
        self.show(ahead.or(unfinished).unwrap_or_else(|| Draft::of(source.text())));
        self.draft.runs_as(&source);
        if !self.runs() {
            self.run(session, false);
        }
    }

    /// Marks the mistake, or else the exercise's clue or the first wrong step, or else the lines
    /// that just ran.
    fn mark(&mut self, ran: &[u32], follows: bool) {
        let clue = self.work.as_ref().and_then(ExerciseState::clue);
        let wrong = match (&self.mistake, &self.finding.wrong) {
            (Some(mistake), _) => mistake.place.map(|(line, _)| (line, sentence(&mistake.why))),
            (None, _) if let Some(Clue { words, line: Some(line) }) = clue => {
                Some((*line, format!("{words}.")))
            }
            (None, Some(step)) if self.runs() => {
                // The console can give a node another program.
                let is_own = |(line, text): &&(u32, String)| {
                    (1..)
                        .zip(self.draft.text.lines())
                        .any(|(at, own)| at == *line && own.trim() == text)
                };
                step.lines.first().filter(is_own).map(|(line, _)| (*line, mark_text(step)))
            }
            _ => None,
        };
        (self.marks, self.line) = match wrong {
            Some((line, words)) => (
                format!("wrong {line} {}", words.replace('\n', " ").replace('`', "\"")),
                Some(line),
            ),
            None if self.runs() => {
                let marks = ran.iter().map(|line| format!("ran {line}\n")).collect();
                (marks, ran.last().copied().filter(|_| follows))
            }
            None => (String::new(), None),
        };
    }
}

fn load_error(on_retry: Callback<MouseEvent>) -> Html {
    // Until the user dismisses it, a notice already offers the new version.
    if offline::is_outdated() && offline::has_new_version() {
        return html! { <p class="awaited">{ "The editor will open once you've updated." }</p> };
    }

    let message = if load_failure::is_host_reachable() {
        "Couldn't load the editor. Its files may be missing from this site."
    } else {
        "Couldn't load the editor. Check your connection."
    };
    failed_part(message, on_retry)
}

/// Tab indents, so Escape leaves the editor.
fn leave_by_escape(event: KeyboardEvent) {
    if event.key() == "Escape" && !event.default_prevented() && !is_composing(&event) {
        event.prevent_default();
        focus::set(".workbench-search > :enabled");
    }
}
