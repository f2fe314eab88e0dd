//! A student hands in a solution: a link or a file that holds the run.

use kvorum_course::{Answer, ExerciseProgram};
use kvorum_sim::counts::counted;
use yew::{Html, component, html, use_memo, use_state_eq};

use crate::browser::download::{download, is_sandboxed};
use crate::browser::{page, public_address};
use crate::course::homework::StudentProps;
use crate::course::homework::parts::{choice, field, file_name};
use crate::course::storage::StoredProgress;
use crate::model::Event;
use crate::model::activity::Activity;
use crate::model::visit::StorageKey;
use crate::state::session::Session;
use crate::widgets::dialog::{Dialog, closer};
use crate::widgets::events::{callback, set_state};
use crate::widgets::link::{Audience, Link};

/// The local storage key for the digest of the last program that passed this exercise.
fn pass_storage_key(trial: &ExerciseProgram) -> String {
    format!("kvorum-passed-{}", trial.stage.id)
}

/// Records that a program has passed, so that the dialog can warn before another version is handed
/// in.
pub(crate) fn note_pass(trial: &ExerciseProgram) {
    // If storage fails, the dialog does not say whether this version has passed.
    page::local_set(&pass_storage_key(trial), &trial.source.digest().to_string());
}

#[component]
pub(crate) fn HandInDialog(props: &StudentProps) -> Html {
    // Each answer with the title of its challenge, the most recently solved first.
    let answers = use_memo((), |()| {
        let all = props.solutions.get().answers();
        let attempt = unsolved(&props.session, &props.progress)
            .filter(|current| all.iter().all(|solved| solved.challenge != current.challenge));
        attempt.into_iter().chain(all).map(|answer| (title(&answer), answer)).collect::<Vec<_>>()
    });
    let chosen = use_state_eq(|| 0);
    let name = use_state_eq(|| page::local_get(StorageKey::Name.name()).unwrap_or_default());
    let session = props.session.clone();
    let on_name = callback(name.setter(), move |name, new: String| {
        // If storage fails, the student types the name again next time.
        session.send(Event::Store(StorageKey::Name, new.clone()));
        name.set(new);
    });
    let on_all = callback((answers.clone(), name.clone()), move |(answers, name), _| {
        let links: String = answers
            .iter()
            .rev()
            .map(|(_, answer)| public_address::link(&target(answer, name)) + "\n")
            .collect();
        download(&file_name("answers", name, "txt"), links);
    });
    let titles: Vec<&str> = answers.iter().map(|(title, _)| &**title).collect();
    html! {
        <Dialog
            class="dialog homework"
            id="hand-in-title"
            title="Hand in a solution"
            on_close={closer(&props.session)}
        >
            if let Some((title, answer)) = answers.get(*chosen) {
                if answers.len() > 1 {
                    { choice("Challenge", &titles, *chosen, set_state(&chosen)) }
                }
                <p>
                    { answer_status(title, answer) }
                </p>
                if is_sandboxed() {
                    <p class="problem">
                        { "This preview may block downloads. Before you leave, copy the link to \
                           each submission and hand it in as text or in a text file." }
                    </p>
                }
                { field("Your name", &name, "The name your teacher knows you by", on_name) }
                <Link
                    id="answer-link"
                    label="Link to your submission"
                    target={target(answer, &name)}
                    audience={Audience::Teacher}
                    file={file_name("answer", &format!("{} {}", answer.challenge, *name), "txt")}
                />
                <div class="row" hidden={answers.len() < 2}>
                    <button type="button" class="button" onclick={on_all}>
                        { format!("Save all {} in one file", answers.len()) }
                    </button>
                </div>
                <p class="quiet">
                    { "Your submission contains your name, your run or program, and how many \
                       minutes you spent on it. Kvorum doesn't send it anywhere, so give the link \
                       or file to your teacher yourself." }
                </p>
            } else {
                <p>
                    { "You have nothing to hand in yet. Once you solve a challenge or an exercise, \
                       a link to your solution will appear here." }
                </p>
            }
        </Dialog>
    }
}

/// The attempt at the active challenge, if it has not succeeded yet.
fn unsolved(session: &Session, progress: &StoredProgress) -> Option<Answer> {
    let answer = match &session.page().activity {
        Activity::Challenge(challenge) => {
            challenge.attempt.unsolved_answer(&session.playground())?
        }
        _ => return None,
    };
    Some(Answer { minutes: Some(progress.get().minutes(&answer.challenge)), ..answer })
}

fn answer_status(title: &str, answer: &Answer) -> String {
    if let Some(trial) = answer.trial() {
        let has_passed =
            page::local_get(&pass_storage_key(&trial)) == Some(trial.source.digest().to_string());
        let how = match (has_passed, page::can_store()) {
            (true, _) => " It passed the tests.",
            (false, true) => " This version hasn't passed the tests yet.",
            (false, false) => "",
        };
        return format!(
            "This is your program for “{title}”.{how} Your teacher will grade it with the same \
             tests."
        );
    }
    match answer.run.digest {
        Some(_) => {
            format!("You solved “{title}” with {}.", counted(answer.hints as u64, "hint", "hints"))
        }
        None => format!(
            "You haven't solved “{title}” yet. This submission shows your teacher what you tried."
        ),
    }
}

fn title(answer: &Answer) -> String {
    if let Some(exercise) = answer.stage() {
        return exercise.heading();
    }
    let title = answer.challenge().map(|challenge| challenge.heading.title.clone());
    title.unwrap_or_else(|_| answer.challenge.to_string())
}

fn target(answer: &Answer, name: &str) -> String {
    let answer = Answer { name: name.trim().to_string(), ..answer.clone() };
    format!("#{}", answer.to_fragment())
}
