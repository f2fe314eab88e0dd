//! The dialog in which a teacher makes a challenge from the shown cluster: its start, its goal and
//! its solution.
//!
//! The teacher closes the dialog to play the solution. The draft survives that, and a reload.

mod goals;

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_course::{
    Assignment, Challenge, Commands, Draft, DraftStart, Fact, Part, facts, is_early_enough,
};
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::clock::clock_text;
use kvorum_render::format::sentences::sentence;
use yew::{
    Callback, Html, component, hook, html, use_effect_with, use_force_update, use_memo, use_mut_ref,
};

use self::goals::{goals, offered, typed_goal};
use crate::browser::dom;
use crate::browser::download::download;
use crate::features::course::homework::form::{choice, field, file_name, group};
use crate::features::course::storage::{DRAFT, StoredDraft};
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, StayingProps, close_then, closer};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::area;
use crate::ui::widgets::link::{Audience, Link};
use crate::ui::widgets::other_versions::{VersionChoice, other_versions};
use crate::ui::widgets::text::marked_text::{problem_alert, problem_text};

/// The contents of the dialog.
#[derive(Default)]
pub(crate) struct Form {
    pub(crate) draft: Draft,
    /// The facts that held at the instant that was chosen as the goal.
    pub(crate) facts: Vec<Fact>,
    /// An expectation that is being typed.
    pub(crate) claim: String,
    pub(crate) problem: Option<String>,
    /// The previous draft, so that “Begin another one” can be undone.
    emptied: Option<Draft>,
    outcome: CheckResult,
}

/// The result of the last check. Every change resets it.
#[derive(Default)]
enum CheckResult {
    #[default]
    None,
    UnderWay,
    Refused(String),
    Finished(Rc<Challenge>),
}

/// Applies a change to the form, and renders it.
pub(crate) type Change = Callback<Box<dyn FnOnce(&mut Form)>>;

/// Makes a callback that changes the form according to its input.
pub(crate) fn edit<T: 'static>(
    change: &Change,
    apply: impl Fn(&mut Form, T) + Clone + 'static,
) -> Callback<T> {
    change.reform(move |input| -> Box<dyn FnOnce(&mut Form)> {
        let apply = apply.clone();
        Box::new(move |form| apply(form, input))
    })
}

/// Makes a callback that writes a field's text into one part of the draft.
fn into(change: &Change, part: fn(&mut Draft) -> &mut String) -> Callback<String> {
    edit(change, move |form, text| *part(&mut form.draft) = text)
}

/// Returns the form, whose draft is saved in the browser, the callback that changes it, and the
/// offer of any draft from another tab.
#[hook]
fn use_form(session: &Session, is_open: bool) -> (Rc<RefCell<Form>>, Change, Html) {
    let (form, render) = (use_mut_ref(Form::default), use_force_update());
    let stored = use_memo((), |()| StoredDraft::new(&DRAFT, session.clone()));
    let change: Change = {
        let (form, stored) = (Rc::clone(&form), Rc::clone(&stored));
        Callback::from(move |change: Box<dyn FnOnce(&mut Form)>| {
            let mut form = form.borrow_mut();
            let before = form.draft.clone();
            (form.problem, form.outcome) = (None, CheckResult::None);
            change(&mut form);
            let changed = (form.draft != before).then(|| form.draft.clone());
            drop(form);
            if let Some(draft) = changed {
                stored.save(draft);
            }
            render.force_update();
        })
    };
    {
        let (form, change, stored) = (Rc::clone(&form), change.clone(), Rc::clone(&stored));
        use_effect_with(is_open, move |is_open| {
            // Another tab may have changed it.
            let draft = is_open.then(|| stored.open());
            if let Some(draft) = draft.filter(|draft| *draft != form.borrow().draft) {
                change.emit(Box::new(|form| form.draft = draft));
            }
        });
    }
    let document = Rc::clone(&stored);
    let on_version = edit(&change, move |form, choice| match choice {
        VersionChoice::Switch => {
            if let Some(draft) = document.switch(&form.draft) {
                *form = Form { draft, ..Form::default() };
            }
        }
        VersionChoice::Discard => document.versions.discard_others(),
    });
    (form, change, other_versions(&stored.versions, &on_version))
}

#[component]
pub(crate) fn ChallengeBuilder(props: &StayingProps) -> Html {
    let (form, change, versions) = use_form(&props.session, props.opening.is_some());
    let check = callback((Rc::clone(&form), change.clone()), move |(form, change), _| {
        change.emit(Box::new(|form| form.outcome = CheckResult::UnderWay));
        let (form, change) = (Rc::clone(form), change.clone());
        // Deferred, so that the browser paints “Checking…” first.
        let work = move || {
            let finished = form.borrow().draft.finish();
            let outcome = finished.map_or_else(
                |why| CheckResult::Refused(sentence(&why.to_string())),
                CheckResult::Finished,
            );
            change.emit(Box::new(|form| form.outcome = outcome));
            // The button is always visible, but the result is at the end of a long form.
            dom::scroll_to_after_render("#builder-result");
        };
        Timeout::new(30, work).forget();
    });

    let form = form.borrow();
    // Once the challenge works, the next step is to copy its link.
    let is_finished = matches!(form.outcome, CheckResult::Finished(_));

    html! {
        <Dialog
            class="dialog homework"
            id="build-title"
            title="Build a challenge"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            <p class="quiet">
                { "Set the starting point, close this dialog, and get the cluster into the goal \
                   state. Then come back here. Your draft is saved in this browser." }
            </p>
            { versions }
            { start(props, &form, &change) }
            { goal(props, &form, &change) }
            { words(&form.draft, &change) }
            { limits(&form.draft, &change) }
            <div id="builder-result" class="stack" role="status">
                { outcome(props, &form.outcome) }
            </div>
            <div class="dialog-foot">
                { begin_anew(&form, &change) }
                <button
                    type="button"
                    class={if is_finished { "button" } else { "button primary" }}
                    onclick={check}
                >
                    { "Check and finish" }
                </button>
            </div>
        </Dialog>
    }
}

/// The button that empties the form, or undoes that.
fn begin_anew(form: &Form, change: &Change) -> Html {
    let is_empty = form.draft == Draft::default();
    let before = form.emptied.clone().filter(|_| is_empty);
    let words = if before.is_some() { "Restore draft" } else { "Clear draft" };
    let onclick = edit(change, move |form, _| {
        form.emptied = Some(std::mem::replace(&mut form.draft, before.clone().unwrap_or_default()));
        form.facts.clear();
    });
    let disabled = is_empty && form.emptied.is_none();
    html! { <button type="button" class="button" {disabled} {onclick}>{ words }</button> }
}

fn start(props: &StayingProps, form: &Form, change: &Change) -> Html {
    let session = props.session.clone();
    let onclick = edit(change, move |form, _| {
        let playground = session.playground();
        if is_early_enough(playground.instant()) {
            form.draft.start = Some(DraftStart::here(&playground));
        } else {
            form.problem = Some(
                "This run is so long that a challenge starting here would load too slowly. Choose \
            an earlier moment."
                    .to_string(),
            );
        }
    });
    let summary = form.draft.start.as_ref().map_or(
        "You haven't set a starting point yet.".to_string(),
        |beginning| {
            let start = &beginning.start;
            format!(
                "Starts with {} nodes at {}.",
                start.recording.cluster_config.nodes,
                clock_text(start.position.instant.at)
            )
        },
    );

    let contents = html! {
        <div class="row">
            <button type="button" class="button" {onclick}>
                { "Use this moment as the start" }
            </button>
            <span role="status">{ summary }</span>
        </div>
    };
    group("1. Starting point", contents)
}

fn goal(props: &StayingProps, form: &Form, change: &Change) -> Html {
    let session = props.session.clone();
    let onclick = edit(change, move |form, _| take_goal(&session, form));

    let contents = html! {
        <>
            <div class="row">
                <button type="button" class="button" {onclick}>
                    { "Use this moment as the goal" }
                </button>
                <small>
                    { "Kvorum suggests goals based on the current state and records your actions \
                       since the start as the solution." }
                </small>
            </div>
            { problem_alert(form.problem.as_deref()) }
            { offered(form, change) }
            { typed_goal(&props.session, form, change) }
            { goals(form, change) }
        </>
    };
    group("2. Goal", contents)
}

/// Takes the current facts as candidate goals, and the actions since the start as the solution.
fn take_goal(session: &Session, form: &mut Form) {
    let playground = session.playground();
    let lines = form.draft.start.as_ref().and_then(|start| start.lines_to(&playground));
    match (lines, facts(&playground, form.draft.start.as_ref())) {
        (Some(lines), Some(facts)) => {
            form.draft.solution = lines;
            form.facts = facts;
        }
        (None, _) => {
            form.problem = Some(
                "The goal must come after the starting point. Set the starting point first, then \
            continue the run from there."
                    .to_string(),
            );
        }
        (_, None) => form.problem = Some("This run is too long to search.".to_string()),
    }
}

fn words(draft: &Draft, change: &Change) -> Html {
    let on_title = into(change, |draft| &mut draft.title);
    let on_task = into(change, |draft| &mut draft.task);
    let on_hints = into(change, |draft| &mut draft.hints);
    let on_after = into(change, |draft| &mut draft.after);
    let example_task = "Make two nodes both think they're the leader.";

    let contents = html! {
        <>
            { field("Title", &draft.title, "Two leaders", on_title) }
            { field("Task", &draft.task, example_task, on_task) }
            { area("Hints (one per line, gentlest first)", &draft.hints, 2, on_hints) }
            { field("Takeaway (shown once it's solved)", &draft.after, "", on_after) }
        </>
    };
    group("3. Text", contents)
}

fn limits(draft: &Draft, change: &Change) -> Html {
    let (which, words) = match &draft.commands {
        Commands::All => (0, ""),
        Commands::Only(words) => (1, &**words),
        Commands::AllBut(words) => (2, &**words),
    };
    let make = |which, words: &str| match which {
        1 => Commands::Only(words.to_string()),
        2 => Commands::AllBut(words.to_string()),
        _ => Commands::All,
    };
    let on_which = {
        let words = words.to_string();
        edit(change, move |form, which| form.draft.commands = make(which, &words))
    };
    let on_words =
        edit(change, move |form, words: String| form.draft.commands = make(which, &words));
    let on_limit = into(change, |draft| &mut draft.limit);
    let on_within = into(change, |draft| &mut draft.within);
    let on_solution = into(change, |draft| &mut draft.solution);
    let policies = ["Allow all", "Allow only these", "Allow all except these"];

    let contents = html! {
        <>
            { choice("Commands", &policies, which, on_which) }
            if which > 0 { { field("Which commands", words, "kill restart partition", on_words) } }
            <div class="field-grid">
                { field("Maximum number of actions", &draft.limit, "no limit", on_limit) }
                { field("Maximum cluster time", &draft.within, "10s", on_within) }
            </div>
            { area("Solution", &draft.solution, 4, on_solution) }
        </>
    };
    group("4. Limits and solution", contents)
}

fn outcome(props: &StayingProps, outcome: &CheckResult) -> Html {
    let challenge = match outcome {
        CheckResult::None => return Html::default(),
        CheckResult::UnderWay => {
            return html! {
                <p class="message-box">
                    { "Checking that your solution works and that the challenge can't be solved by \
                       doing nothing…" }
                </p>
            };
        }
        CheckResult::Refused(why) => {
            return html! {
                <p class="message-box" data-tone="fault">
                    { problem_text(Some(&format!("Not ready yet. {why}"))) }
                </p>
            };
        }
        CheckResult::Finished(challenge) => challenge,
    };
    let title = &challenge.heading.title;
    let parts = vec![Part::Own(challenge.text.clone())];
    let assignment = Assignment { title: title.clone(), parts, ..Assignment::default() };
    let target = format!("#{}", assignment.to_fragment());
    let audience = Audience::Anybody { title: title.clone() };
    let save = {
        let (name, text) = (file_name("challenge", title, "kvorum"), challenge.text.clone());
        Callback::from(move |_| download(&name, &text))
    };
    let attempt = {
        let request = GuideRequest::BeginChallenge(Rc::clone(challenge));
        close_then(&props.session).reform(move |_| request.clone())
    };
    let actions = counted(challenge.par as u64, "action", "actions");
    html! {
        <>
            <p class="message-box" data-tone="good">
                { format!("The challenge works, and your solution takes {actions}.") }
            </p>
            <div class="row">
                <button type="button" class="button" onclick={save}>
                    { "Save the challenge as a file" }
                </button>
                <button type="button" class="button" onclick={attempt}>{ "Try it" }</button>
            </div>
            <Link
                id="challenge-link"
                label="Link to an assignment with this challenge"
                {target}
                {audience}
                file={file_name("assignment", title, "txt")}
            />
        </>
    }
}
