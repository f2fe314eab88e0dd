//! The report below the editor: an error in the program, the first wrong step with the run's
//! actions, or the effect of the last edit.

use kvorum_course::{Clue, Weakness};
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, Playground, ProgramChange};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::sentence;
use kvorum_script::Question;
use kvorum_script::examples::Example;
use kvorum_script::recording::TimedAction;
use kvorum_sim::check::{Property, WrongStep};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Failure;
use yew::{Callback, Html, MouseEvent, html};

use crate::features::code::finding::Finding;
use crate::features::code::props::Props;
use crate::features::code::reference::api_reference;
use crate::model::Event;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::session::Session;
use crate::ui::widgets::text::citation::with_section_signs;
use crate::ui::widgets::text::marked_text::text_with_marks;

/// Limits on the listed actions, differences per node, and lines of `node.log`.
const MAX_ACTIONS: usize = 30;
const MAX_DIFFERENCES: usize = 4;
const MAX_LOG_LINES: usize = 5;

const SHOWS_TRIAL: &str =
    "The cluster view shows the smallest failing test, which reruns whenever you edit the program.";

/// How to go on with the editor, with a Go module, and under `kvorum nodes FOLDER`.
const HINT: &str = "When you edit the code, Kvorum replays the run up to this point. You can then \
    search for faults that break your version. Press Escape to leave the editor.";
const MODULE_HINT: &str = "Pause to highlight the lines that just ran, or search for faults that \
    break this program. Drop a newer module onto the page to replay the run up to this point.";
const LAB_HINT: &str = "Pause to highlight the lines that just ran, or search for faults that \
    break your program. Whenever you save a file in your editor, Kvorum replays the run up to this \
    point.";

/// The verdict of an exercise's test, which replaces the report's title.
pub(super) struct ExerciseVerdictView {
    pub(super) is_fault: bool,
    pub(super) title: String,
    pub(super) body: Html,
    /// Whether the cluster has been given the trial that failed.
    pub(super) shows_trial: bool,
}

pub(super) struct Report<'a> {
    pub(super) verdict: Option<ExerciseVerdictView>,
    /// The likely cause of the failed test. If it names a line, the wrong step is omitted, since it
    /// is only a symptom.
    pub(super) clue: Option<&'a Clue>,
    /// The text to show while nothing is wrong. `Some` only in an exercise.
    pub(super) advice: Option<String>,
    /// The classic failure of the example that the program was made from.
    pub(super) weakness: Option<&'static Weakness>,
    pub(super) session: &'a Session,
    pub(super) mistake: Option<&'a Failure>,
    pub(super) wrong: Option<&'a WrongStep>,
    /// Whether the shown run has the editor's program, or is about to get it.
    pub(super) is_running: bool,
    pub(super) on_run: Callback<MouseEvent>,
    pub(super) on_line: Callback<u32>,
}

impl<'a> Report<'a> {
    /// The report on a program that runs as it is shown, outside of an exercise.
    pub(super) fn new(props: &'a Props, finding: &'a Finding, on_line: Callback<u32>) -> Self {
        Self {
            verdict: None,
            clue: None,
            advice: None,
            weakness: None,
            session: &props.session,
            mistake: None,
            wrong: finding.wrong.as_ref(),
            is_running: true,
            on_run: Callback::noop(),
            on_line,
        }
    }

    /// Whether the report is about a fault, its title, and its body.
    fn finding(&self) -> (bool, String, Html) {
        let playground = self.session.playground();
        let (has_program, is_busy) =
            (playground.program().is_some(), playground.progress().is_some());
        let broken = last_broken(&playground);
        let verb = if self.advice.is_some() { "test" } else { "search" };
        match (self.mistake, broken) {
            (Some(mistake), _) => {
                (true, "This program can't run".into(), self.mistake(mistake, has_program))
            }
            _ if let Some(ExerciseVerdictView { is_fault, title, body, .. }) = &self.verdict => {
                let step = self.wrong.filter(|_| *is_fault && self.is_running && !is_busy);
                (*is_fault, title.clone(), html! { <>{ body.clone() }{ self.cause(step) }</> })
            }
            _ if !has_program => (
                false,
                "This run uses the built-in Raft".into(),
                self.offer("Run the program on a new cluster"),
            ),
            _ if !self.is_running && is_busy => {
                (false, "Replaying the run…".into(), Html::default())
            }
            _ if !self.is_running => {
                (false, "The nodes are running older code".into(), self.offer("Run this version"))
            }
            (None, Some(((_, how), _))) => {
                (true, how, self.wrong.map(|step| self.wrong_step(step)).unwrap_or_default())
            }
            (None, None) if let Some(step) = self.wrong => {
                let title = match self.advice {
                    Some(_) => "This run contains an incorrect step",
                    None => "A property is violated later in this run",
                };
                (true, title.into(), self.wrong_step(step))
            }
            (None, None) => match playground.change() {
                Some(change) if !change.restored.is_empty() => (
                    false,
                    "The same run now passes every check".into(),
                    html! {
                        <p>
                            { format!("Other faults may still break the code, so {verb} again.") }
                        </p>
                    },
                ),
                _ if self.advice.is_some() => {
                    (false, "This version hasn't been tested yet".into(), self.hint())
                }
                _ => (false, "No violations so far".into(), self.hint()),
            },
        }
    }

    pub(super) fn view(&self) -> Html {
        let (is_fault, title, body) = self.finding();
        let playground = self.session.playground();
        let has_program = playground.program().is_some();
        let is_current = has_program && self.is_running && self.mistake.is_none();
        let is_broken = |weakness: &Weakness| {
            last_broken(&playground)
                .is_some_and(|(_, property)| property == weakness.property.name())
        };
        // An edited program may fail differently, or not at all.
        let is_unchanged = |weakness: &&Weakness| {
            playground
                .program()
                .zip(Example::program(weakness.example))
                .is_some_and(|(own, text)| own.source.text() == text)
        };
        let lesson =
            self.weakness.filter(|weakness| is_current && is_broken(weakness)).filter(is_unchanged);
        let tone = if is_fault { Some("fault") } else { self.verdict.as_ref().map(|_| "good") };
        let is_module = self.session.state().module().is_some();
        let shown_change = || playground.change().filter(|change| self.shows(change));
        html! {
            <div
                class="message-box workbench-report"
                data-tone={tone}
                tabindex="0"
                role="group"
                aria-label="Report"
            >
                <div role="status"><h3>{ text_with_marks(&title) }</h3></div>
                <p hidden={lesson.is_none()}>
                    <b>{ "This protocol's classic failure: " }</b>
                    { lesson.map(|weakness| text_with_marks(weakness.advice)) }
                </p>
                <div>{ body }</div>
                if is_current {
                    <p hidden={!self.verdict.as_ref().is_some_and(|verdict| verdict.shows_trial)}>
                        { SHOWS_TRIAL }
                    </p>
                    <div>{ self.logged() }</div>
                    <div>{ shown_change().map(|change| self.change(change)) }</div>
                    <div>{ self.story() }</div>
                }
                if !is_module {
                    { api_reference() }
                }
            </div>
        }
    }

    /// Whether to report this change. An exercise begins at time zero, where no edit can make a
    /// difference.
    fn shows(&self, change: &ProgramChange) -> bool {
        self.advice.is_none() || (self.verdict.is_none() && change.at > Time::ZERO)
    }

    fn hint(&self) -> Html {
        if let Some(advice) = &self.advice {
            return html! { <p>{ advice }</p> };
        }
        let playground = self.session.playground();
        let ran = playground.lines_that_ran().filter(|_| !playground.is_playing());
        let hint = match (self.session.state().module(), self.session.state().lab()) {
            (None, _) => HINT,
            (Some(_), None) => MODULE_HINT,
            (Some(_), Some(_)) => LAB_HINT,
        };
        let link = |(place, line): (usize, _)| {
            html! { <>{ if place > 0 { ", " } else { "" } }{ self.line(line) }</> }
        };
        html! {
            <>
                <p hidden={playground.change().is_some()}>{ hint }</p>
                if let Some((node, lines)) = ran {
                    <p>
                        { format!("Most recently, {node} ran ") }
                        { for lines.iter().copied().take(MAX_DIFFERENCES).enumerate().map(link) }
                    </p>
                }
            </>
        }
    }

    fn offer(&self, words: &str) -> Html {
        html! {
            <div class="row">
                <button type="button" class="button compact" onclick={&self.on_run}>
                    { words }
                </button>
            </div>
        }
    }

    fn mistake(&self, mistake: &Failure, has_program: bool) -> Html {
        html! {
            <>
                <p role="status">
                    { mistake.place.map(|(line, _)| self.line(line)) }
                    { " " }
                    { text_with_marks(&sentence(&mistake.why)) }
                </p>
                <p class="quiet" hidden={!has_program}>
                    { "The nodes and any links you share still use the last version that ran." }
                </p>
            </>
        }
    }

    /// The clue of an exercise's verdict, and the wrong step.
    fn cause(&self, step: Option<&WrongStep>) -> Html {
        let line = self.clue.and_then(|clue| clue.line);
        let words = self.clue.map(|clue| text_with_marks(&format!("{}.", clue.words)));
        html! {
            <>
                <div>{ step.filter(|_| line.is_some()).map(|_| self.contradiction()) }</div>
                <p hidden={words.is_none()}>
                    <b>{ "Clue" }</b>
                    { line.map(|line| html! { <>{ ", at " }{ self.line(line) }</> }) }
                    { ": " }
                    { words }
                </p>
                <div>{ step.filter(|_| line.is_none()).map(|step| self.wrong_step(step)) }</div>
            </>
        }
    }

    fn wrong_step(&self, step: &WrongStep) -> Html {
        let line = |(place, (line, text)): (usize, &(u32, String))| {
            html! {
                <p key={place}>
                    { if place == 0 { "At " } else { "Called from " } }
                    { self.line(*line) }
                    { " " }
                    <code translate="no">{ text }</code>
                </p>
            }
        };
        let knew: Vec<String> =
            step.knew.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        // No step was forbidden, and the answer may come from correct lines.
        let is_symptom = step.section == Some(Property::Linearizability.section());
        let title = if is_symptom { "First incorrect response" } else { "First incorrect step" };
        html! {
            <>
                // The editor shows the wrong step at its line, so the facts get the part of the
                // report that is visible.
                <div>{ self.contradiction() }</div>
                <p>
                    <b>{ title }</b>
                    { ", at " }
                    { self.time(step.at) }
                    { ": " }
                    { text_with_marks(&with_section_signs(&format!("{step}."))) }
                </p>
                <>{ for step.lines.iter().enumerate().map(line) }</>
                <p hidden={step.handled.is_empty()}>
                    { format!("{} handled ", step.node) }
                    { text_with_marks(&step.handled) }
                </p>
                <p hidden={knew.is_empty()}>
                    { "State before this step: " }
                    <code translate="no">{ knew.join(", ") }</code>
                </p>
                <p hidden={!is_symptom}>
                    { "The cause may be an earlier step that lost or changed the data." }
                </p>
                // In an exercise, switching the mode would hide the task and the editor.
                <div class="row" hidden={self.advice.is_some()}>
                    <button
                        type="button"
                        class="button compact"
                        onclick={self.session.on_click(Shortcut::Checks)}
                        title="Open the Checks tab"
                    >
                        { "Show all causes" }
                    </button>
                </div>
            </>
        }
    }

    /// The facts that can't both be right, once [`explain`] has found them.
    fn contradiction(&self) -> Html {
        let found = self
            .session
            .playground()
            .contradictions()
            .into_iter()
            .max_by_key(|contradiction| contradiction.broken_by.at);
        let facts =
            found.map(|found| found.facts).filter(|facts| facts.len() > 1).unwrap_or_default();
        let rows = facts.iter().map(|fact| {
            html! {
                <p class="fact">
                    { self.time(fact.made_by.at) }
                    { " " }
                    { text_with_marks(&fact.title) }
                </p>
            }
        });
        html! {
            <>
                <p hidden={facts.is_empty()}><b>{ "These facts contradict each other" }</b></p>
                { for rows }
            </>
        }
    }

    /// The latest lines of `node.log`.
    fn logged(&self) -> Html {
        let playground = self.session.playground();
        let lines = playground.lines(0).rev().filter(|line| line.is_logged()).take(MAX_LOG_LINES);
        let lines: Vec<_> = lines.map(|line| line.sentence()).collect();
        lines
            .iter()
            .rev()
            .map(|line| html! { <p key={line.id}>{ self.time(line.at) }{ " " }{ &line.text }</p> })
            .collect()
    }

    fn change(&self, change: &ProgramChange) -> Html {
        let at = clock_text(change.at);
        if change.nodes.is_empty() {
            let text = format!("Your last edit has no effect on the nodes' state at {at}.");
            return html! { <p>{ text }</p> };
        }
        let node = |(node, how): &(NodeId, Vec<String>)| {
            let more = if how.len() > MAX_DIFFERENCES { ", …" } else { "" };
            html! {
                <li key={node.0}>
                    <b>{ node.to_string() }</b>
                    { " " }
                    { how[..how.len().min(MAX_DIFFERENCES)].join(", ") }
                    { more }
                </li>
            }
        };
        let (session, before) = (self.session.clone(), change.before);
        let compare = self.session.sender().reform(move |_| {
            session.send(Input::Compare(Some(before)));
            Shortcut::View(ViewMode::SplitView)
        });
        html! {
            <>
                <p>{ format!("Your last edit changes the following at {at}:") }</p>
                <ul role="list">{ for change.nodes.iter().map(node) }</ul>
                <div class="row">
                    <button type="button" class="button compact" onclick={compare}>
                        { "Compare both versions" }
                    </button>
                </div>
            </>
        }
    }

    /// The last actions of the run. Those that are still to come are faint.
    fn story(&self) -> Html {
        let playground = self.session.playground();
        let actions = playground.recording().actions.iter();
        let actions: Vec<&TimedAction> =
            actions.filter(|timed| !matches!(timed.action, Action::Program { .. })).collect();
        if actions.is_empty() {
            return Html::default();
        }
        let row = |(place, timed): (usize, &&TimedAction)| {
            let class = (timed.when > playground.instant()).then_some("quiet");
            html! {
                <li key={place} {class}>
                    { self.time(timed.when.at) }
                    { " " }
                    <code translate="no">{ timed.action.to_string() }</code>
                </li>
            }
        };
        let session = self.session.clone();
        let again = move |_| {
            session.send(Input::Seek(Time::ZERO));
            session.send(Input::Play);
        };
        let count = counted(actions.len() as u64, "action", "actions");
        let left_out = actions.len().saturating_sub(MAX_ACTIONS);
        html! {
            <>
                <div class="row">
                    <b>{ format!("This run has {count}") }</b>
                    <button type="button" class="button compact" onclick={again}>
                        { "Play from the start" }
                    </button>
                </div>
                <ol role="list">{ for actions.iter().enumerate().skip(left_out).map(row) }</ol>
            </>
        }
    }

    fn line(&self, line: u32) -> Html {
        let listing =
            self.session.playground().program().and_then(|program| program.source.listing());
        match listing.and_then(|listing| listing.place(line)) {
            Some(place) => place_button(line, &place, &self.on_line),
            None => line_button(line, &self.on_line),
        }
    }

    fn time(&self, at: Time) -> Html {
        html! {
            <button
                type="button"
                class="place"
                title="Jump to this moment"
                onclick={self.session.on_click(Input::Seek(at))}
            >
                { clock_text(at) }
            </button>
        }
    }
}

/// A button that goes to a line of the editor.
pub(super) fn line_button(line: u32, on_line: &Callback<u32>) -> Html {
    place_button(line, &format!("line {line}"), on_line)
}

fn place_button(line: u32, label: &str, on_line: &Callback<u32>) -> Html {
    html! {
        <button type="button" class="place" onclick={on_line.reform(move |_| line)}>
            { label }
        </button>
    }
}

/// When the last property broke, how, and its name.
fn last_broken(playground: &Playground) -> Option<((Time, String), &'static str)> {
    playground
        .verdicts()
        .into_iter()
        .filter_map(|verdict| Some((verdict.broken?, verdict.property)))
        .max()
}

/// The property that broke last, unless its explanation would interrupt something.
pub(super) fn explainable(playground: &Playground) -> Option<&'static str> {
    let is_idle = !playground.is_playing() && playground.progress().is_none();
    is_idle.then(|| last_broken(playground))?.map(|(_, property)| property)
}

/// Begins to look for the facts that contradict each other.
pub(super) fn explain(session: &Session) {
    let property = explainable(&session.playground());
    if let Some(property) = property {
        // If this is refused, the report just omits the facts.
        session.send(Event::Background(Input::Why(Question::Broken(property))));
    }
}
