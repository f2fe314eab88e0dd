//! The dialog in which a student gets the file or the links to hand in.

use kvorum_course::{Assignment, Exercise, Record, Slug, SubmittedWork};
use yew::{
    Html, Properties, component, html, use_effect_with, use_memo, use_node_ref, use_state_eq,
};

use crate::browser::download::{download, is_sandboxed, saved_status};
use crate::browser::public_address;
use crate::features::course::homework::form::{file_name, select_field};
use crate::features::course::homework::student::StudentProps;
use crate::features::course::homework::student::answer::{submission_status, task_title};
use crate::features::course::homework::student::name::use_name_field;
use crate::features::course::homework::student::part_row::{PartKind, PartRow};
use crate::features::course::homework::student::work::submissions;
use crate::features::shared::link::{Audience, Link, copy_to_clipboard, select_all_on_focus};
use crate::model::AppState;
use crate::model::features::homework::state::HomeworkDialog;
use crate::model::guide::activity::Activity;
use crate::model::keys::Shortcut;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{Dialog, close_callback, status_line};
use crate::ui::widgets::events::{callback, set_state};

/// Submissions that can be handed in together.
struct Bundle {
    label: String,
    submissions: Vec<SubmittedWork>,
}

/// Lets students choose which work to hand in, and gives them its links.
#[component]
pub(crate) fn HandInDialog(props: &StudentProps) -> Html {
    let session = &props.session;
    let name_field = use_name_field(props);
    let assignment =
        use_memo((), |()| Assignment::parse(&session.state().homework.assignment_link).ok());
    let unsolved = use_memo(props.generation, |_| unsolved_attempt(&session.state()));
    let selected = use_state_eq(|| 0);

    let record = &*props.record;
    let submissions = signed_submissions(record, Option::as_ref(&unsolved));
    let bundles =
        bundle_options(&submissions, Option::as_ref(&assignment), open_task_id(&session.state()));
    let labels: Vec<&str> = bundles.iter().map(|bundle| bundle.label.as_str()).collect();
    // Changing students can shorten the list.
    let index = if *selected < bundles.len() { *selected } else { 0 };

    let on_show_assignment = session.on_click(Shortcut::Homework(HomeworkDialog::Assignment));

    html! {
        <Dialog
            class="dialog homework"
            id="hand-in-title"
            title="Hand in a solution"
            on_close={close_callback(session)}
        >
            { name_field.view() }
            if bundles.len() > 1 {
                { select_field("What to hand in", &labels, index, set_state(&selected)) }
            }
            if let Some(assignment) = &*assignment {
                { missing_tasks_warning(assignment, &submissions, record) }
            }
            if let Some(bundle) = bundles.get(index) {
                { bundle_view(&bundle.submissions, record) }
            } else {
                <p>
                    { "You have nothing to hand in yet. Once you solve a challenge or an exercise, \
                       or answer an assigned practice problem, a link to your work will appear \
                       here." }
                </p>
            }
            if assignment.is_some() {
                <div class="dialog-foot">
                    { plain_button("button", "Show my assignment", on_show_assignment) }
                </div>
            }
        </Dialog>
    }
}

/// The attempt at the open challenge, if it hasn't succeeded yet.
fn unsolved_attempt(state: &AppState) -> Option<SubmittedWork> {
    let Activity::Challenge(challenge) = &state.activity else { return None };
    challenge.attempt.unsolved_answer(&state.playground)
}

/// The ID of the challenge or exercise that's open behind the dialog.
fn open_task_id(state: &AppState) -> Option<Slug> {
    if let Activity::Challenge(challenge) = &state.activity {
        return Some(challenge.view.challenge.id().clone());
    }
    if !state.is_editor_open() {
        return None;
    }
    Exercise::named(state.editor.exercise.as_ref()?).map(Exercise::slug)
}

/// Everything that the student can hand in, oldest first and with their name on it.
fn signed_submissions(record: &Record, unsolved: Option<&SubmittedWork>) -> Vec<SubmittedWork> {
    let mut submissions = submissions(record);

    // A saved solution takes precedence over an unsolved attempt at the same challenge.
    if let Some(unsolved) = unsolved
        && submissions.iter().all(|solved| solved.challenge != unsolved.challenge)
    {
        let name = record.name().to_string();
        submissions.push(SubmittedWork { name, ..record.with_effort(unsolved.clone()) });
    }
    submissions
}

/// Lists the options for what to hand in. The first is the default, and it always includes every
/// submission for an assigned task.
fn bundle_options(
    submissions: &[SubmittedWork],
    assignment: Option<&Assignment>,
    open_task: Option<Slug>,
) -> Vec<Bundle> {
    let is_assigned = |submission: &SubmittedWork| {
        assignment.is_some_and(|assignment| assignment.place_of(&submission.challenge).is_some())
    };
    let (assigned, unassigned): (Vec<_>, Vec<_>) =
        submissions.iter().cloned().partition(is_assigned);

    let mut bundles = Vec::new();
    if !assigned.is_empty() {
        bundles.push(Bundle { label: "The whole assignment".to_string(), submissions: assigned });
    }
    if !unassigned.is_empty() {
        let everything =
            Bundle { label: "All my work".to_string(), submissions: submissions.to_vec() };
        let comes_from_unassigned_task = open_task
            .is_some_and(|task| unassigned.iter().any(|submission| submission.challenge == task));

        // Students expect the default to include the task that they were just working on.
        if comes_from_unassigned_task {
            bundles.insert(0, everything);
        } else {
            bundles.push(everything);
        }
    }

    if submissions.len() > 1 {
        bundles.extend(submissions.iter().map(|submission| Bundle {
            label: format!("Only “{}”", task_title(submission)),
            submissions: vec![submission.clone()],
        }));
    }
    bundles
}

/// Warns about the assigned tasks that the student would get no points for.
fn missing_tasks_warning(
    assignment: &Assignment,
    submissions: &[SubmittedWork],
    record: &Record,
) -> Html {
    let titles: Vec<String> = assignment
        .parts
        .iter()
        .filter_map(|part| PartRow::for_part(part, record))
        .filter(|row| row.kind != PartKind::Lesson)
        .filter(|row| submissions.iter().all(|submission| submission.challenge != row.id))
        .map(|row| format!("“{}”", row.title))
        .collect();

    if titles.is_empty() {
        return Html::default();
    }
    html! {
        <p class="message-box" data-tone="warning">
            { format!("Still to do: {}", titles.join(", ")) }
        </p>
    }
}

/// Describes each submission in a bundle, and offers the links to copy or save.
fn bundle_view(submissions: &[SubmittedWork], record: &Record) -> Html {
    let status_item =
        |submission: &SubmittedWork| html! { <li>{ submission_status(submission, record) }</li> };

    html! {
        <>
            <ul role="list" class="lined-list" aria-label="Included work">
                { for submissions.iter().map(status_item) }
            </ul>
            if is_sandboxed() {
                <p class="message-box" data-tone="warning">
                    { "This preview may block downloads. Before you leave, copy your links and \
                       hand them in as text or in a text file." }
                </p>
            }
            if record.name().is_empty() {
                <p class="message-box" data-tone="warning">
                    { "To get your submission, save your name above. Your teacher needs it to give \
                       you the points." }
                </p>
            } else {
                { submission_links(submissions, record.name()) }
            }
            <small>
                { "Your submission contains your name and your work. For a challenge or an \
                   exercise, it also says how many minutes you spent. Kvorum doesn't send it \
                   anywhere, so give the link or file to your teacher yourself." }
            </small>
        </>
    }
}

fn submission_links(submissions: &[SubmittedWork], name: &str) -> Html {
    let fragment = |submission: &SubmittedWork| format!("#{}", submission.to_fragment());

    if let [submission] = submissions {
        return html! {
            <Link
                id="answer-link"
                label="Link to your submission"
                target={fragment(submission)}
                audience={Audience::Teacher}
                file={file_name("answer", &format!("{} {name}", submission.challenge), "txt")}
            />
        };
    }

    let links: String = submissions
        .iter()
        .map(|submission| public_address::link(&fragment(submission)) + "\n")
        .collect();
    html! { <LinkList {links} file={file_name("answers", name, "txt")} /> }
}

#[derive(Properties, PartialEq)]
struct LinkListProps {
    /// One link per line.
    links: String,
    file: String,
}

/// Offers several links to save or copy. Saving is the primary action because online forms may cut
/// off a long text.
#[component]
fn LinkList(LinkListProps { links, file }: &LinkListProps) -> Html {
    let textarea = use_node_ref();
    let status = use_state_eq(String::new);

    // A message about saving or copying no longer applies once the links change.
    let set_status = status.setter();
    use_effect_with(links.clone(), move |_| set_status.set(String::new()));

    let on_save =
        callback((links.clone(), file.clone(), status.setter()), |(links, file, status), _| {
            download(file, links);
            status.set(saved_status(format!("Saved as {file}. Give this file to your teacher.")));
        });
    let on_copy = callback(
        (links.clone(), textarea.clone(), status.setter()),
        |(links, textarea, status), _| {
            copy_to_clipboard("list of links", links.clone(), textarea.clone(), status.clone());
        },
    );
    let save_label = format!("Save all {} in one file", links.lines().count());

    html! {
        <div class="stack">
            <div class="row">
                { plain_button("button primary", &save_label, on_save) }
                { plain_button("button", "Copy all links", on_copy) }
            </div>
            <label class="field">
                <span>{ "Links to your submissions" }</span>
                <textarea
                    class="copyable"
                    ref={textarea}
                    id="answer-link"
                    rows="2"
                    readonly=true
                    spellcheck="false"
                    value={links.clone()}
                    onfocus={select_all_on_focus()}
                />
            </label>
            { status_line(&status) }
        </div>
    }
}
