//! A student hands in a solution: a link or a file that holds the run.

use crate::model::activity::Activity;
use kvorum_course::{Answer, ExerciseProgram, MAX_FORM_FIELD_CHARS};
use kvorum_sim::counts::counted;
use yew::prelude::{Callback, Html, Properties, component, html};
use yew::{use_effect_with, use_state, use_state_eq};

use crate::browser::download::download;
use crate::browser::page;
use crate::course::homework::parts::{choice, field, file_name};
use crate::course::storage::{StoredProgress, StoredSolutions};
use crate::state::session::Session;
use crate::widgets::dialog::{head, use_dialog};
use crate::widgets::events::set_state;
use crate::widgets::link::Link;

/// The local storage key of the student's name.
const NAME_KEY: &str = "kvorum-name";

/// The local storage key for the digest of the last program that passed this exercise.
fn pass_storage_key(trial: &ExerciseProgram) -> String {
    format!("kvorum-passed-{}", trial.stage.id)
}

/// Records that a program has passed, so that the dialog can warn before another version is handed in.
pub(crate) fn note_pass(trial: &ExerciseProgram) {
    // If storage fails, the dialog says that this version has not passed yet.
    page::local_set(&pass_storage_key(trial), &trial.source.digest().to_string());
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) is_open: bool,
    pub(crate) session: Session,
    pub(crate) progress: StoredProgress,
    pub(crate) solutions: StoredSolutions,
    pub(crate) on_close: Callback<()>,
}

#[component]
pub(crate) fn HandInDialog(props: &Props) -> Html {
    let dialog = use_dialog(props.is_open, &props.on_close);
    // Each answer with the title of its challenge, the most recently solved first.
    let answers = use_state(Vec::<(String, Answer)>::new);
    let chosen = use_state_eq(|| 0);
    let name = use_state_eq(|| page::local_get(NAME_KEY).unwrap_or_default());
    {
        let (solutions, answers, chosen) =
            (props.solutions.clone(), answers.setter(), chosen.setter());
        let (session, progress) = (props.session.clone(), props.progress.clone());
        use_effect_with(props.is_open, move |is_open| {
            if *is_open {
                let all = solutions.get().answers();
                let attempt = unsolved(&session, &progress)
                    .filter(|it| all.iter().all(|solved| solved.challenge != it.challenge));
                let all = attempt.into_iter().chain(all);
                answers.set(all.map(|answer| (title(&answer), answer)).collect());
                chosen.set(0);
            }
        });
    }
    let on_name = {
        let name = name.setter();
        Callback::from(move |new: String| {
            // If storage fails, the student types the name again next time.
            page::local_set(NAME_KEY, &new);
            name.set(new);
        })
    };
    let on_all = {
        let (answers, name) = (answers.clone(), name.clone());
        Callback::from(move |_| {
            let links: String =
                answers.iter().rev().map(|(_, it)| link(it, &name) + "\n").collect();
            download(&file_name("answers", &name, "txt"), links);
        })
    };
    let titles: Vec<&str> = answers.iter().map(|(title, _)| &**title).collect();
    html! {
        <dialog class="dialog homework" ref={dialog} aria-labelledby="hand-in-title">
            { head("hand-in-title", "Hand in a solution", &props.on_close) }
            if let Some((title, answer)) = answers.get(*chosen) {
                if answers.len() > 1 {
                    { choice("Challenge", &titles, *chosen, set_state(&chosen)) }
                }
                <p>{ answer_status(title, answer) }</p>
                { field("Your name", &name, "As your teacher knows you", on_name) }
                <Link id="answer-link" label="Link to your answer" link={link(answer, &name)} field_limit={MAX_FORM_FIELD_CHARS}
                    file={file_name("answer", &format!("{} {}", answer.challenge, *name), "txt")} />
                <div class="row" hidden={answers.len() < 2}><button type="button" class="button" onclick={on_all}>{ format!("Save all {} answers in one file", answers.len()) }</button></div>
                <p class="quiet">{ "It contains your run or your program, how many minutes you worked on it, and your name. Kvorum sends nothing: give the link or the file to your teacher." }</p>
            } else {
                <p>{ "There is nothing to hand in yet. Solve a challenge or a stage, and you get a link to your solution here." }</p>
            }
        </dialog>
    }
}

/// The attempt at the active challenge, if it has not succeeded yet.
fn unsolved(session: &Session, progress: &StoredProgress) -> Option<Answer> {
    let answer = match &session.page().activity {
        Activity::Challenge(challenge) => challenge.attempt.unsolved_answer(&session.look())?,
        _ => return None,
    };
    Some(Answer { minutes: Some(progress.get().minutes(&answer.challenge)), ..answer })
}

fn answer_status(title: &str, answer: &Answer) -> String {
    if let Some(trial) = answer.trial() {
        let has_passed =
            page::local_get(&pass_storage_key(&trial)) == Some(trial.source.digest().to_string());
        let how = if has_passed { "It has passed" } else { "This version has not passed yet" };
        return format!(
            "This is your program for “{title}”. {how}. Your teacher's Kvorum tests it in the same storms."
        );
    }
    match answer.run.digest {
        Some(_) => format!(
            "You have solved “{title}” with {}.",
            counted(answer.hints as u64, "hint", "hints")
        ),
        None => format!(
            "You have not solved “{title}” yet. This answer shows your teacher what you tried."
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

fn link(answer: &Answer, name: &str) -> String {
    let answer = Answer { name: name.trim().to_string(), ..answer.clone() };
    format!("{}#{}", page::address(), answer.to_fragment())
}
