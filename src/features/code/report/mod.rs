//! The report below the editor, which tells the user how their program is doing.
//!
//! It leads with the most urgent finding, such as an error, a test result, or a violation. `cause`
//! explains what went wrong, and `run_details` lists what happened in the run.

mod cause;
mod run_details;

use kvorum_course::{Clue, Weakness};
use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::sentence;
use kvorum_script::examples::Example;
use kvorum_sim::check::WrongStep;
use kvorum_sim::program::Failure;
use yew::{Callback, Html, MouseEvent, html};

use crate::features::code::controls::{labeled_line_button, line_button};
use crate::features::code::reference::api_reference;
use crate::features::code::wrong_step::latest_violation;
use crate::ui::session::Session;
use crate::ui::widgets::text::marked_text::formatted_text;

const MAX_LINE_LINKS: usize = 4;

const SHOWS_FAILED_TEST: &str =
    "The cluster view shows the smallest failing test, which reruns whenever you edit the program.";

// What to try next in the editor, with a Go module, and under `kvorum nodes FOLDER`.
const EDITOR_HINT: &str = "When you edit the code, Kvorum replays the run up to this point. You \
    can then search for faults that break your version. Press Escape to leave the editor.";
const MODULE_HINT: &str = "Pause to highlight the lines that just ran, or search for faults that \
    break this program. Drop a newer module onto the page to replay the run up to this point.";
const LAB_HINT: &str = "Pause to highlight the lines that just ran, or search for faults that \
    break your program. Whenever you save a file in your editor, Kvorum replays the run up to this \
    point.";

/// The result of an exercise's tests, ready to display.
pub(super) struct VerdictView {
    pub(super) is_failure: bool,
    pub(super) title: String,
    pub(super) body: Html,
    /// Whether the failing test has been opened in the cluster view.
    pub(super) shows_failed_test: bool,
}

/// The title and opening text of the report.
struct Summary {
    is_fault: bool,
    title: String,
    body: Html,
}

impl Summary {
    fn fault(title: &str, body: Html) -> Self {
        Self { is_fault: true, title: title.to_string(), body }
    }

    fn neutral(title: &str, body: Html) -> Self {
        Self { is_fault: false, title: title.to_string(), body }
    }
}

pub(super) struct Report<'a> {
    pub(super) session: &'a Session,
    pub(super) verdict: Option<VerdictView>,
    /// The likely cause of the exercise's failed test.
    pub(super) clue: Option<&'a Clue>,
    /// The text to show while nothing is wrong. It's `Some` throughout an exercise.
    pub(super) exercise_advice: Option<String>,
    /// The classic failure of the example that the program is based on.
    pub(super) weakness: Option<&'static Weakness>,
    /// Why the program in the editor can't run.
    pub(super) error: Option<&'a Failure>,
    pub(super) wrong_step: Option<&'a WrongStep>,
    /// Whether the nodes are running the editor's program, or are about to.
    pub(super) is_running: bool,
    pub(super) on_run: Callback<MouseEvent>,
    pub(super) on_go_to_line: Callback<u32>,
}

impl<'a> Report<'a> {
    /// Creates the report for a program that's already running and isn't part of an exercise.
    pub(super) fn new(
        session: &'a Session,
        wrong_step: Option<&'a WrongStep>,
        on_go_to_line: Callback<u32>,
    ) -> Self {
        Self {
            session,
            verdict: None,
            clue: None,
            exercise_advice: None,
            weakness: None,
            error: None,
            wrong_step,
            is_running: true,
            on_run: Callback::noop(),
            on_go_to_line,
        }
    }

    pub(super) fn view(&self) -> Html {
        let Summary { is_fault, title, body } = self.summary();
        let tone = if is_fault { Some("fault") } else { self.verdict.is_some().then_some("good") };

        let has_program = self.session.playground().program().is_some();
        let is_run_current = has_program && self.is_running && self.error.is_none();
        let weakness = if is_run_current { self.demonstrated_weakness() } else { None };
        let shows_failed_test =
            self.verdict.as_ref().is_some_and(|verdict| verdict.shows_failed_test);
        let is_module = self.session.state().module().is_some();

        html! {
            <div
                class="message-box workbench-report"
                data-tone={tone}
                tabindex="0"
                role="group"
                aria-label="Report"
            >
                <div role="status"><h3>{ formatted_text(&title) }</h3></div>
                <p hidden={weakness.is_none()}>
                    <b>{ "This protocol's classic failure: " }</b>
                    { weakness.map(|weakness| formatted_text(weakness.advice)) }
                </p>
                <div>{ body }</div>
                if is_run_current {
                    <p hidden={!shows_failed_test}>{ SHOWS_FAILED_TEST }</p>
                    <div>{ self.log_lines() }</div>
                    <div>{ self.effect_of_last_edit() }</div>
                    <div>{ self.actions() }</div>
                }
                if !is_module {
                    { api_reference() }
                }
            </div>
        }
    }

    fn is_exercise(&self) -> bool {
        self.exercise_advice.is_some()
    }

    /// Picks the most urgent thing to say about the program.
    fn summary(&self) -> Summary {
        let playground = self.session.playground();
        let has_program = playground.program().is_some();
        let is_busy = playground.progress().is_some();

        if let Some(error) = self.error {
            let details = self.error_details(error, has_program);
            return Summary::fault("This program can't run", details);
        }

        if let Some(VerdictView { is_failure, title, body, .. }) = &self.verdict {
            let shows_step = *is_failure && self.is_running && !is_busy;
            let step = if shows_step { self.wrong_step } else { None };
            let body = html! { <>{ body.clone() }{ self.cause_of_failed_test(step) }</> };
            return Summary { is_fault: *is_failure, title: title.clone(), body };
        }

        if !has_program {
            let button = self.run_button("Run the program on a new cluster");
            return Summary::neutral("This run uses the built-in Raft", button);
        }
        if !self.is_running && is_busy {
            return Summary::neutral("Replaying the run…", Html::default());
        }
        if !self.is_running {
            let button = self.run_button("Run this version");
            return Summary::neutral("The nodes are running older code", button);
        }
        self.summary_of_checks()
    }

    /// Says whether a run of the current program passes its checks.
    fn summary_of_checks(&self) -> Summary {
        let playground = self.session.playground();
        if let Some(violation) = latest_violation(&playground) {
            let details = self.wrong_step.map(|step| self.wrong_step_details(step));
            return Summary::fault(&violation.description, details.unwrap_or_default());
        }

        if let Some(step) = self.wrong_step {
            let title = if self.is_exercise() {
                "This run contains a wrong step"
            } else {
                "A property is violated later in this run"
            };
            return Summary::fault(title, self.wrong_step_details(step));
        }

        let has_edit_fixed_run =
            playground.change().is_some_and(|change| !change.restored.is_empty());
        if has_edit_fixed_run {
            let verb = if self.is_exercise() { "test" } else { "search" };
            let caveat = format!("Other faults may still break the code, so {verb} again.");
            let body = html! { <p>{ caveat }</p> };
            return Summary::neutral("The same run now passes every check", body);
        }

        match &self.exercise_advice {
            Some(advice) => {
                Summary::neutral("This version hasn't been tested yet", html! { <p>{ advice }</p> })
            }
            None => Summary::neutral("No violations so far", self.hint()),
        }
    }

    /// The protocol's classic failure, if that's what this run shows.
    fn demonstrated_weakness(&self) -> Option<&'static Weakness> {
        let weakness = self.weakness?;
        let playground = self.session.playground();
        if latest_violation(&playground)?.property != weakness.property.name() {
            return None;
        }

        // An edited program may fail for a different reason.
        let program = playground.program()?;
        let is_unedited = program.source.text() == Example::program(weakness.example)?;
        is_unedited.then_some(weakness)
    }

    /// Suggests what to try next. While the run is paused, it also links to the lines that just
    /// ran.
    fn hint(&self) -> Html {
        let playground = self.session.playground();
        let last_step = if playground.is_playing() { None } else { playground.lines_that_ran() };
        let hint = match (self.session.state().module(), self.session.state().lab()) {
            (None, _) => EDITOR_HINT,
            (Some(_), None) => MODULE_HINT,
            (Some(_), Some(_)) => LAB_HINT,
        };
        let list_item = |(index, line): (usize, u32)| {
            html! { <>{ if index > 0 { ", " } else { "" } }{ self.line_link(line) }</> }
        };

        html! {
            <>
                <p hidden={playground.change().is_some()}>{ hint }</p>
                if let Some((node, lines)) = last_step {
                    <p>
                        { format!("Most recently, {node} ran ") }
                        { for lines.iter().copied().take(MAX_LINE_LINKS).enumerate().map(list_item) }
                    </p>
                }
            </>
        }
    }

    fn run_button(&self, label: &str) -> Html {
        html! {
            <div class="row">
                <button type="button" class="button compact" onclick={&self.on_run}>
                    { label }
                </button>
            </div>
        }
    }

    fn error_details(&self, error: &Failure, has_program: bool) -> Html {
        html! {
            <>
                <p role="status">
                    { error.place.map(|(line, _)| self.line_link(line)) }
                    { " " }
                    { formatted_text(&sentence(&error.why)) }
                </p>
                <p class="quiet" hidden={!has_program}>
                    { "The nodes and any links you share still use the last version that ran." }
                </p>
            </>
        }
    }

    /// A button that jumps to a line. For a Go module, its label also names the file.
    fn line_link(&self, line: u32) -> Html {
        let listing =
            self.session.playground().program().and_then(|program| program.source.listing());
        match listing.and_then(|listing| listing.place(line)) {
            Some(location) => labeled_line_button(line, &location, &self.on_go_to_line),
            None => line_button(line, &self.on_go_to_line),
        }
    }

    fn time_link(&self, at: Time) -> Html {
        let onclick = self.session.on_click(Input::Seek(at));
        html! {
            <button type="button" class="place" title="Jump to this moment" {onclick}>
                { clock_text(at) }
            </button>
        }
    }
}
