//! A student hands in a solution: a link or a file that holds the run.

use kvorum_course::{Answer, ExerciseProgram, PracticeSubmission};
use kvorum_sim::counts::counted;
use yew::{Html, component, html, use_memo, use_state_eq};

use crate::browser::download::{download, is_sandboxed};
use crate::browser::{page, public_address};
use crate::course::homework::StudentProps;
use crate::course::homework::parts::{choice, field, file_name};
use crate::course::homework::practice_work::progress_text;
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
    let answers = use_memo((), |()| answers(props));
    let chosen = use_state_eq(|| 0);
    let status = use_memo(*chosen, |chosen| {
        answers.get(*chosen).map(|(title, answer)| answer_status(title, answer))
    });
    let name = use_state_eq(|| {
        let of_practice = || Some(answers.iter().find_map(|(_, answer)| practice(answer))?.name);
        page::local_get(StorageKey::Name.name()).or_else(of_practice).unwrap_or_default()
    });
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
            if let Some((_, answer)) = answers.get(*chosen) {
                if answers.len() > 1 {
                    { choice("Challenge", &titles, *chosen, set_state(&chosen)) }
                }
                <p>
                    { Option::clone(&status) }
                </p>
                if is_sandboxed() {
                    <p class="problem">
                        { "This preview may block downloads. Before you leave, copy the link to \
                           each submission and hand it in as text or in a text file." }
                    </p>
                }
                { field("Your name", &name, "The name your teacher knows you by", on_name) }
                { name_mismatch(&answers, &name) }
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
                    { "Your submission contains your name and your work. For a challenge or an \
                       exercise, it also says how many minutes you spent. Kvorum doesn't send it \
                       anywhere, so give the link or file to your teacher yourself." }
                </p>
            } else {
                <p>
                    { "You have nothing to hand in yet. Once you solve a challenge or an exercise, \
                       or answer an assigned practice problem, a link to your work will appear \
                       here." }
                </p>
            }
        </Dialog>
    }
}

/// Each answer with the title of its task, the most recent one first.
fn answers(props: &StudentProps) -> Vec<(String, Answer)> {
    let (all, work) = (props.solutions.get().answers(), props.practice());
    let attempt = unsolved(&props.session, &props.progress)
        .filter(|current| all.iter().all(|solved| solved.challenge != current.challenge));
    let all = attempt.into_iter().chain(all).filter_map(|answer| work.fill_in(answer));
    all.map(|answer| (title(&answer), answer)).collect()
}

fn practice(answer: &Answer) -> Option<PracticeSubmission> {
    PracticeSubmission::of(answer)?.ok()
}

/// Explains why a practice set isn't handed in under the name in the field.
fn name_mismatch(answers: &[(String, Answer)], name: &str) -> Html {
    let mut sets = answers.iter().filter_map(|(_, answer)| practice(answer));
    let warning = sets.find(|work| !work.is_variant_for(name)).map(|work| {
        format!(
            "Your practice answers will be handed in as “{}” because the problems were chosen for \
             that name. Use the same name here so that your teacher sees all your work together.",
            work.name
        )
    });
    html! { <p class="problem" role="status">{ warning }</p> }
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
    if let Some(work) = practice(answer) {
        let is_finished = work.answered() == work.variant().count() as usize;
        let advice = if is_finished { "" } else { " You can hand it in now or finish it first." };
        return format!("This is your practice set ({}).{advice}", progress_text(&work));
    }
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
    if let Some(work) = practice(answer) {
        return work.set.title();
    }
    let title = answer.challenge().map(|challenge| challenge.heading.title.clone());
    title.unwrap_or_else(|_| answer.challenge.to_string())
}

fn target(answer: &Answer, name: &str) -> String {
    // A practice submission is only valid under the name that its problems were chosen for.
    let name = if practice(answer).is_some() { &answer.name } else { name };
    let answer = Answer { name: name.trim().to_string(), ..answer.clone() };
    format!("#{}", answer.to_fragment())
}
