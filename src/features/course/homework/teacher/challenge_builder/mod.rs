//! The dialog in which a teacher turns the current cluster into a challenge, by choosing a starting
//! point, a goal, and a solution.
//!
//! The teacher has to close the dialog to perform the solution, so the draft is kept while the
//! dialog is closed, and across reloads.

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

use self::goals::{condition_field, condition_list, suggested_conditions};
use crate::browser::dom;
use crate::browser::download::download;
use crate::features::course::homework::form::{
    dialog_section, file_name, select_field, text_field,
};
use crate::features::course::storage::{DRAFT, StoredDraft};
use crate::features::shared::link::{Audience, Link};
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, PersistentDialogProps, close_callback, close_then_send};
use crate::ui::widgets::events::callback;
use crate::ui::widgets::fields::text_area;
use crate::ui::widgets::other_versions::{VersionChoice, other_versions};
use crate::ui::widgets::text::marked_text::{problem_alert, problem_text};

/// A check blocks the page, so it waits this long for the browser to paint “Checking…” first.
const CHECK_DELAY_MS: u32 = 30;

/// The options for which commands a student may use. The constants below are their indexes.
const COMMAND_POLICIES: [&str; 3] = ["Allow all", "Allow only these", "Allow all except these"];
const ALLOW_ALL: usize = 0;
const ALLOW_ONLY: usize = 1;
const ALLOW_ALL_EXCEPT: usize = 2;

/// The contents of the dialog. Only the draft survives a reload.
#[derive(Default)]
struct Form {
    draft: Draft,
    /// The facts that held at the moment that the teacher chose as the goal.
    facts: Vec<Fact>,
    /// A condition that hasn't been added to the goal yet.
    typed_condition: String,
    /// Why the last attempt to set the starting point or the goal, or to add a condition, failed.
    error: Option<String>,
    /// The previous draft, so that “Clear draft” can be undone.
    cleared_draft: Option<Draft>,
    check: CheckStatus,
}

/// The status of the last “Check and finish”. Every change to the form resets it.
#[derive(Default)]
enum CheckStatus {
    #[default]
    NotChecked,
    Running,
    Failed(String),
    Passed(Rc<Challenge>),
}

/// Applies a change to the form, saves the draft if it changed, and renders the dialog again.
type FormUpdater = Callback<Box<dyn FnOnce(&mut Form)>>;

/// Makes an event handler that updates the form by calling `apply` with the handler's input.
fn edit<T: 'static>(
    updater: &FormUpdater,
    apply: impl Fn(&mut Form, T) + Clone + 'static,
) -> Callback<T> {
    updater.reform(move |input| -> Box<dyn FnOnce(&mut Form)> {
        let apply = apply.clone();
        Box::new(move |form| apply(form, input))
    })
}

/// Makes an input handler that writes its text to the draft's field that `field_of` selects.
fn edit_text(updater: &FormUpdater, field_of: fn(&mut Draft) -> &mut String) -> Callback<String> {
    edit(updater, move |form, text| *field_of(&mut form.draft) = text)
}

struct FormHandle {
    form: Rc<RefCell<Form>>,
    updater: FormUpdater,
    /// Offers to switch to a draft from another tab, if there is one.
    versions_notice: Html,
}

/// Creates the form, and keeps its draft in sync with the browser's storage.
#[hook]
fn use_form(session: &Session, is_open: bool) -> FormHandle {
    let form = use_mut_ref(Form::default);
    let render = use_force_update();
    let stored = use_memo((), |()| StoredDraft::new(&DRAFT, session.clone()));

    let updater: FormUpdater = {
        let form = Rc::clone(&form);
        let stored = Rc::clone(&stored);
        Callback::from(move |change: Box<dyn FnOnce(&mut Form)>| {
            apply_and_save(&form, &stored, change);
            render.force_update();
        })
    };

    // Reload the draft whenever the dialog opens, because another tab may have changed it.
    {
        let form = Rc::clone(&form);
        let stored = Rc::clone(&stored);
        let updater = updater.clone();
        use_effect_with(is_open, move |is_open| {
            if !*is_open {
                return;
            }
            let draft = stored.open();
            if draft != form.borrow().draft {
                updater.emit(Box::new(|form| form.draft = draft));
            }
        });
    }

    let versions_notice = other_versions_notice(&stored, &updater);
    FormHandle { form, updater, versions_notice }
}

/// Applies a change to the form, and saves the draft if the change affected it.
fn apply_and_save(form: &RefCell<Form>, stored: &StoredDraft, change: Box<dyn FnOnce(&mut Form)>) {
    let mut form = form.borrow_mut();
    let old_draft = form.draft.clone();

    // The last error and check describe the form as it was before this change.
    form.error = None;
    form.check = CheckStatus::NotChecked;
    change(&mut form);

    if form.draft != old_draft {
        let new_draft = form.draft.clone();
        drop(form);
        stored.save(new_draft);
    }
}

/// Lets the teacher switch to the drafts that other tabs saved, or discard them.
fn other_versions_notice(stored: &Rc<StoredDraft>, updater: &FormUpdater) -> Html {
    let on_choice = {
        let stored = Rc::clone(stored);
        edit(updater, move |form, choice| match choice {
            VersionChoice::Switch => {
                if let Some(draft) = stored.switch(&form.draft) {
                    *form = Form { draft, ..Form::default() };
                }
            }
            VersionChoice::Discard => stored.versions.discard_others(),
            VersionChoice::Restore => stored.versions.restore_discarded(),
        })
    };
    other_versions(&stored.versions, &on_choice)
}

/// Guides a teacher through drafting a challenge, checking it, and sharing it.
#[component]
pub(crate) fn ChallengeBuilder(props: &PersistentDialogProps) -> Html {
    let session = &props.session;
    let FormHandle { form, updater, versions_notice } = use_form(session, props.opening.is_some());

    let on_check = callback((Rc::clone(&form), updater.clone()), |(form, updater), _| {
        start_check(Rc::clone(form), updater.clone());
    });

    let form = form.borrow();
    // Once the challenge works, copying its link becomes the primary action.
    let has_passed = matches!(form.check, CheckStatus::Passed(_));

    html! {
        <Dialog
            class="dialog homework"
            id="build-title"
            title="Build a challenge"
            opening={props.opening}
            on_close={close_callback(session)}
        >
            <p class="quiet">
                { "Set the starting point, close this dialog, and get the cluster into the goal \
                   state. Then come back here. Your draft is saved in this browser." }
            </p>
            { versions_notice }
            { start_section(session, &form, &updater) }
            { goal_section(session, &form, &updater) }
            { text_section(&form.draft, &updater) }
            { limits_section(&form.draft, &updater) }
            <div id="builder-result" class="stack" role="status">
                { check_result(session, &form.check) }
            </div>
            <div class="dialog-foot">
                { clear_or_restore_button(&form, &updater) }
                <button
                    type="button"
                    class={if has_passed { "button" } else { "button primary" }}
                    onclick={on_check}
                >
                    { "Check and finish" }
                </button>
            </div>
        </Dialog>
    }
}

/// Schedules a check of whether the draft is a working challenge, and then scrolls to the result.
fn start_check(form: Rc<RefCell<Form>>, updater: FormUpdater) {
    updater.emit(Box::new(|form| form.check = CheckStatus::Running));

    let run_check = move || {
        let result = form.borrow().draft.finish();
        let status = match result {
            Ok(challenge) => CheckStatus::Passed(challenge),
            Err(error) => CheckStatus::Failed(sentence(&error.to_string())),
        };
        updater.emit(Box::new(|form| form.check = status));

        // The button is always visible, but the result is at the end of a long form.
        dom::scroll_to_after_render("#builder-result");
    };
    Timeout::new(CHECK_DELAY_MS, run_check).forget();
}

/// The button that clears the draft. While the draft stays empty, it restores the old one instead.
fn clear_or_restore_button(form: &Form, updater: &FormUpdater) -> Html {
    let is_empty = form.draft == Draft::default();
    let draft_to_restore = if is_empty { form.cleared_draft.clone() } else { None };
    let label = if draft_to_restore.is_some() { "Restore draft" } else { "Clear draft" };
    let disabled = is_empty && form.cleared_draft.is_none();

    let onclick = edit(updater, move |form, _| {
        let new_draft = draft_to_restore.clone().unwrap_or_default();
        form.cleared_draft = Some(std::mem::replace(&mut form.draft, new_draft));
        form.facts.clear();
    });

    html! { <button type="button" class="button" {disabled} {onclick}>{ label }</button> }
}

fn start_section(session: &Session, form: &Form, updater: &FormUpdater) -> Html {
    let summary = match &form.draft.start {
        Some(DraftStart { start, .. }) => format!(
            "Starts with {} nodes at {}.",
            start.recording.cluster_config.nodes,
            clock_text(start.position.instant.at)
        ),
        None => "You haven't set a starting point yet.".to_string(),
    };

    let session = session.clone();
    let onclick = edit(updater, move |form, _| set_start_to_now(&session, form));

    let contents = html! {
        <div class="row">
            { plain_button("button", "Use this moment as the start", onclick) }
            <span role="status">{ summary }</span>
        </div>
    };
    dialog_section("1. Starting point", contents)
}

/// Makes the current moment the starting point, unless replaying up to it would take too long.
fn set_start_to_now(session: &Session, form: &mut Form) {
    let playground = session.playground();
    if !is_early_enough(playground.instant()) {
        let message = "This run is so long that a challenge starting here would load too slowly. \
            Choose an earlier moment.";
        form.error = Some(message.to_string());
        return;
    }

    form.draft.start = Some(DraftStart::here(&playground));
}

/// The section in which the teacher picks or types the conditions that make up the goal.
fn goal_section(session: &Session, form: &Form, updater: &FormUpdater) -> Html {
    let onclick = {
        let session = session.clone();
        edit(updater, move |form, _| set_goal_to_now(&session, form))
    };

    let contents = html! {
        <>
            <div class="row">
                { plain_button("button", "Use this moment as the goal", onclick) }
                <small>
                    { "Kvorum suggests goals based on the current state and records your actions \
                       since the start as the solution." }
                </small>
            </div>
            { problem_alert(form.error.as_deref()) }
            { suggested_conditions(form, updater) }
            { condition_field(session, form, updater) }
            { condition_list(form, updater) }
        </>
    };
    dialog_section("2. Goal", contents)
}

/// Suggests the current facts as conditions, and records the actions since the starting point as
/// the solution.
fn set_goal_to_now(session: &Session, form: &mut Form) {
    let playground = session.playground();
    let start = form.draft.start.as_ref();
    let solution = start.and_then(|start| start.lines_to(&playground));

    let Some(solution) = solution else {
        let message = "The goal must come after the starting point. Set the starting point first, \
            then continue the run from there.";
        form.error = Some(message.to_string());
        return;
    };

    match facts(&playground, start) {
        Ok(current_facts) => {
            form.draft.solution = solution;
            form.facts = current_facts;
        }
        Err(message) => form.error = Some(message),
    }
}

fn text_section(draft: &Draft, updater: &FormUpdater) -> Html {
    let on_title = edit_text(updater, |draft| &mut draft.title);
    let on_task = edit_text(updater, |draft| &mut draft.task);
    let on_hints = edit_text(updater, |draft| &mut draft.hints);
    let on_takeaway = edit_text(updater, |draft| &mut draft.after);
    let example_task = "Make two nodes both think they're the leader.";

    let contents = html! {
        <>
            { text_field("Title", &draft.title, "Two leaders", on_title) }
            { text_field("Task", &draft.task, example_task, on_task) }
            { text_area("Hints (one per line, gentlest first)", &draft.hints, 2, on_hints) }
            { text_field("Takeaway (shown once it's solved)", &draft.after, "", on_takeaway) }
        </>
    };
    dialog_section("3. Text", contents)
}

/// The fields that limit what the student may do, followed by the teacher's solution.
fn limits_section(draft: &Draft, updater: &FormUpdater) -> Html {
    let on_max_actions = edit_text(updater, |draft| &mut draft.limit);
    let on_max_time = edit_text(updater, |draft| &mut draft.within);
    let on_solution = edit_text(updater, |draft| &mut draft.solution);

    let contents = html! {
        <>
            { command_fields(&draft.commands, updater) }
            <div class="field-grid">
                { text_field("Maximum number of actions", &draft.limit, "no limit", on_max_actions) }
                { text_field("Maximum cluster time", &draft.within, "10s", on_max_time) }
            </div>
            { text_area("Solution", &draft.solution, 4, on_solution) }
        </>
    };
    dialog_section("4. Limits and solution", contents)
}

/// Lets the teacher choose a command policy and, if it needs them, type the commands' names.
fn command_fields(commands: &Commands, updater: &FormUpdater) -> Html {
    let (policy, names) = match commands {
        Commands::All => (ALLOW_ALL, ""),
        Commands::Only(names) => (ALLOW_ONLY, names.as_str()),
        Commands::AllBut(names) => (ALLOW_ALL_EXCEPT, names.as_str()),
    };

    let on_policy = {
        let names = names.to_string();
        edit(updater, move |form, policy| form.draft.commands = allowed_commands(policy, &names))
    };
    let on_names = edit(updater, move |form, names: String| {
        form.draft.commands = allowed_commands(policy, &names);
    });

    html! {
        <>
            { select_field("Commands", &COMMAND_POLICIES, policy, on_policy) }
            if policy != ALLOW_ALL {
                { text_field("Which commands", names, "kill restart partition", on_names) }
            }
        </>
    }
}

/// Combines an index into [`COMMAND_POLICIES`] with the command names that the teacher typed.
fn allowed_commands(policy: usize, names: &str) -> Commands {
    match policy {
        ALLOW_ONLY => Commands::Only(names.to_string()),
        ALLOW_ALL_EXCEPT => Commands::AllBut(names.to_string()),
        _ => Commands::All,
    }
}

fn check_result(session: &Session, status: &CheckStatus) -> Html {
    match status {
        CheckStatus::NotChecked => Html::default(),
        CheckStatus::Running => html! {
            <p class="message-box">
                { "Checking that your solution works and that the challenge can't be solved by \
                   doing nothing…" }
            </p>
        },
        CheckStatus::Failed(reason) => html! {
            <p class="message-box" data-tone="fault">
                { problem_text(Some(&format!("Not ready yet. {reason}"))) }
            </p>
        },
        CheckStatus::Passed(challenge) => finished_challenge(session, challenge),
    }
}

/// Offers to save a working challenge, to try it, or to share it as an assignment with one part.
fn finished_challenge(session: &Session, challenge: &Rc<Challenge>) -> Html {
    let title = &challenge.heading.title;
    let actions = counted(challenge.par as u64, "action", "actions");

    let parts = vec![Part::Own(challenge.text.clone())];
    let assignment = Assignment::new(title.clone(), parts);
    let target = format!("#{}", assignment.to_fragment());
    let audience = Audience::Anybody { title: title.clone() };

    let file = file_name("challenge", title, "kvorum");
    let text = challenge.text.clone();
    let on_save = Callback::from(move |_| download(&file, &text));

    let request = GuideRequest::BeginChallenge(Rc::clone(challenge));
    let on_try = close_then_send(session).reform(move |_| request.clone());

    html! {
        <>
            <p class="message-box" data-tone="good">
                { format!("The challenge works, and your solution takes {actions}.") }
            </p>
            <div class="row">
                { plain_button("button", "Save the challenge as a file", on_save) }
                { plain_button("button", "Try it", on_try) }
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
