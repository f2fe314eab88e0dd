//! Renders the inside of the panel: a toolbar, the editor, a row of buttons, and the report.

use kvorum_course::{EXERCISES, Exercise, Weakness};
use yew::{Callback, Context, Html, KeyboardEvent, MouseEvent, html};

use crate::browser::keyboard::is_composing;
use crate::browser::{focus, load_failure, offline};
use crate::features::code::examples;
use crate::features::code::exercise::{ExerciseMessage, ExerciseState};
use crate::features::code::panel::{BUTTONS_BELOW_EDITOR, CodePanel, Message};
use crate::features::code::props::Props;
use crate::features::code::report::Report;
use crate::features::code::search::SearchBar;
use crate::features::code::toolbar::Toolbar;
use crate::features::shared::student;
use crate::model::LoadState;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::events::callback;
use crate::ui::widgets::other_versions::other_versions;
use crate::ui::widgets::placeholder::load_failure_alert;

const SAVE_FAILED: &str = "This browser can't store your edits. Save your program to a file.";

impl CodePanel {
    pub(super) fn loading_status(&self, ctx: &Context<Self>) -> Html {
        let state = ctx.props().session.state();
        let downloads = [self.editor_script, state.programs.engine()];
        if downloads.contains(&LoadState::Failed) && !downloads.contains(&LoadState::Loading) {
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

    pub(super) fn contents(&self, ctx: &Context<Self>) -> Html {
        let Props { session, pool, .. } = ctx.props();
        let exercise = self.exercise.as_ref();
        let is_valid = self.error.is_none();
        let weakness = if exercise.is_some() { None } else { examples::weakness(&self.draft.text) };

        let on_typed = ctx.link().callback(|_| Message::Typed);
        let send = ctx.link().callback(Message::Exercise);

        html! {
            <>
                if let Some(exercise) = exercise {
                    { exercise.toolbar(&self.draft.text, &send, &session.sender()) }
                } else {
                    { self.toolbar(ctx) }
                }
                // The key gives each exercise its own undo history.
                <code-editor
                    translate="no"
                    key={exercise.map_or("", ExerciseState::id)}
                    ref={self.editor.node_ref.clone()}
                    marks={self.marks.clone()}
                    onchange={on_typed}
                    onkeydown={leave_editor_on_escape}
                />
                <p class="problem" role="alert">{ self.has_save_failed.then_some(SAVE_FAILED) }</p>
                if let Some(exercise) = exercise {
                    { other_versions(&exercise.versions, &send.reform(ExerciseMessage::Version)) }
                    { exercise.buttons(is_valid, &send) }
                } else {
                    <SearchBar
                        pool={pool.clone()}
                        program={self.draft_program()}
                        {weakness}
                        {is_valid}
                    />
                }
                { self.report(ctx, weakness, &send) }
            </>
        }
    }

    fn toolbar(&self, ctx: &Context<Self>) -> Html {
        let session = &ctx.props().session;
        let cluster_size = session.playground().recording().cluster_config.nodes;

        let on_open_exercises = callback(session.clone(), |session, ()| {
            session.send(GuideRequest::Build(next_exercise(session).id));
        });

        html! {
            <Toolbar
                session={session.clone()}
                program={self.draft_program()}
                {cluster_size}
                on_open={ctx.link().callback(Message::Open)}
                on_select_nodes={ctx.link().callback(Message::SelectNodes)}
                {on_open_exercises}
            />
        }
    }

    fn report(
        &self,
        ctx: &Context<Self>,
        weakness: Option<&'static Weakness>,
        send: &Callback<ExerciseMessage>,
    ) -> Html {
        let session = &ctx.props().session;
        let exercise = self.exercise.as_ref();
        let wrong_step = self.wrong_step.step.as_ref();

        let report = Report {
            verdict: exercise.and_then(|state| state.verdict_view(wrong_step, send, session)),
            clue: exercise.and_then(ExerciseState::clue),
            exercise_advice: exercise.map(ExerciseState::advice),
            weakness,
            error: self.error.as_ref(),
            is_running: self.debounce.is_some() || self.is_draft_running(),
            on_run: ctx.link().callback(|_| Message::Run),
            ..Report::new(session, wrong_step, ctx.link().callback(Message::GoToLine))
        };
        report.view()
    }
}

/// The first exercise that the user hasn't passed, or the very first if they've passed them all.
fn next_exercise(session: &Session) -> &'static Exercise {
    let record = student::record(session);
    let passed = &record.progress.challenges;
    let unsolved = EXERCISES.iter().find(|exercise| passed.get(&exercise.slug()).is_none());
    unsolved.unwrap_or(&EXERCISES[0])
}

fn load_error(on_retry: Callback<MouseEvent>) -> Html {
    // A notice already offers the new version, until the user dismisses it.
    if offline::is_outdated() && offline::has_new_version() {
        return html! { <p class="awaited">{ "The editor will open once you've updated." }</p> };
    }

    let message = if load_failure::is_host_reachable() {
        "Couldn't load the editor. Its files may be missing from this site."
    } else {
        "Couldn't load the editor. Check your connection."
    };
    load_failure_alert(message, on_retry)
}

/// Tab indents the code, so keyboard users need another way out of the editor.
fn leave_editor_on_escape(event: KeyboardEvent) {
    if event.key() == "Escape" && !event.default_prevented() && !is_composing(&event) {
        event.prevent_default();
        focus::set(BUTTONS_BELOW_EDITOR);
    }
}
