//! A lesson in the guide's bar: a sentence or a question, the outcome of the answer, and the
//! takeaways.

use kvorum_course::{
    COUNTEREXAMPLES, Caption, Entry, INCIDENTS, Protocol, Question, QuizScore, Slug, StepProblem,
    is_story, remedy_of,
};
use kvorum_render::format::glossary::RAFT_ONLY;
use kvorum_render::format::sentences::sentence;
use yew::{Callback, Html, html};

use crate::features::blackboard::state::BoardEvent;
use crate::features::course::buttons::{back_button, button, next_button};
use crate::features::course::guide::NextLinks;
use crate::features::course::homework::assignment::NextPart;
use crate::features::course::homework::terms_of;
use crate::features::course::outcome::{outcome, popover};
use crate::features::course::plans::next_part_button;
use crate::model::guide::is_lesson_finished;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::bar::Parts;
use crate::ui::widgets::text::glossary_term::{GLOSSARY_ID, text_with_new_words};
use crate::ui::widgets::text::marked_text::text_with_marks;

pub(super) const NOTES_ID: &str = "teachers-notes";

const LEAVE_TITLE: &str = "Exit and keep the cluster, with the lesson's faults cleared (Esc)";

/// A longer lesson has no dots for its steps, which would not fit.
const MAX_DOTS: usize = 24;

/// The bar's content for one step. `feedback` explains the student's wrong answer.
#[inline(never)]
pub(super) fn step(
    caption: &Caption,
    feedback: Option<&str>,
    session: &Session,
    on_ask: &Callback<GuideRequest>,
) -> Parts {
    let retry = session.state().retry_position(caption.number);
    let prediction = caption
        .question
        .as_ref()
        .and_then(|question| Some((question, question.prediction.as_ref()?)));
    Parts {
        title: caption.title.clone(),
        beside_title: html! {
            <>
                { beside_title(caption, retry, on_ask) }
                { popover(caption, feedback.is_some(), session) }
            </>
        },
        text: text_with_new_words(&caption.sentence, &mut unexplained(session)),
        outcome: prediction
            .map_or_else(Html::default, |it| outcome(it, feedback, &unexplained(session), session)),
        trouble: caption.trouble.as_ref().map(trouble),
        buttons: match &caption.question {
            Some(question) if caption.asks() => answers(question, on_ask),
            _ => buttons(caption, on_ask),
        },
        ..Parts::default()
    }
}

/// The terms that the glossary must not explain: in other protocols, “leader” or “commit” mean
/// something else.
fn unexplained(session: &Session) -> Vec<&'static str> {
    session.playground().program().map_or_else(Vec::new, |_| RAFT_ONLY.to_vec())
}

/// The step counter, and the buttons for the glossary, the teacher's notes, auto-advance and
/// leaving. During a retry, it counts only the retried questions.
fn beside_title(
    caption: &Caption,
    retry: Option<(usize, usize)>,
    on_ask: &Callback<GuideRequest>,
) -> Html {
    let (noun, (current, total)) =
        retry.map_or(("Step", (caption.number, caption.of)), |position| ("Question", position));
    // Says so if the cluster has not yet done what the sentence describes.
    let state = match caption {
        _ if caption.asks() => ": time is paused",
        _ if matches!(caption.trouble, Some(StepProblem::Broken(_))) => ": property violated",
        _ if caption.is_waiting => ", in progress…",
        _ => "",
    };
    let dots = (1..=total).filter(|_| total <= MAX_DOTS).map(|number| {
        let progress = if number <= current { "done" } else { "ahead" };
        html! { <i key={number} data-is={progress} /> }
    });
    let on = caption.goes_on_by_itself;
    let on_auto = on_ask.reform(move |_: web_sys::MouseEvent| GuideRequest::AutoAdvance(!on));
    html! {
        <>
            <span class="guide-dots" aria-hidden="true">{ for dots }</span>
            <span class="guide-step">
                { format!("{noun} {current} of {total}") }
                <span class="guide-state">{ state }</span>
            </span>
            <span class="guide-note">
                { if is_lesson_finished(caption) && retry.is_none() { "The cluster is yours now." } else { "" } }
            </span>
            <div class="guide-small">
                <button type="button" class="button" popovertarget={GLOSSARY_ID}>
                    { "Glossary" }
                </button>
                <button
                    type="button"
                    class="button"
                    popovertarget={NOTES_ID}
                    hidden={caption.notes.is_empty()}
                >
                    { "Teacher's notes" }
                </button>
                <button
                    type="button"
                    class="button guide-auto"
                    aria-pressed={on.to_string()}
                    title="Advance automatically at reading pace, stopping at each question"
                    hidden={retry.is_some()}
                    onclick={on_auto}
                >
                    { "Autoplay" }
                </button>
                { button(on_ask, GuideRequest::Leave, "Exit", LEAVE_TITLE) }
            </div>
            { notes_popover(&caption.notes) }
        </>
    }
}

fn paragraphs(notes: &[String]) -> Html {
    html! {
        <>{ for notes.iter().map(|note| html! { <p dir="auto">{ text_with_marks(note) }</p> }) }</>
    }
}

/// The teacher's notes, which a button opens by [`NOTES_ID`].
pub(super) fn notes_popover(notes: &[String]) -> Html {
    html! {
        <div
            id={NOTES_ID}
            class="guide-popover"
            popover="auto"
            role="note"
            aria-label="Teacher's notes"
        >
            <p><b>{ "Teacher's notes" }</b></p>
            { paragraphs(notes) }
        </div>
    }
}

/// The teacher's notes and a preview of the next step.
#[inline(never)]
pub(super) fn aside(caption: &Caption) -> Html {
    html! {
        <aside class="guide-aside" aria-label="For the teacher">
            { paragraphs(&caption.notes) }
            if let Some(next) = &caption.next {
                <p class="quiet"><b>{ "Next: " }</b>{ text_with_marks(next) }</p>
            }
        </aside>
    }
}

fn buttons(caption: &Caption, on_ask: &Callback<GuideRequest>) -> Html {
    if caption.trouble == Some(StepProblem::Disturbed) {
        let on_resume = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Resume);
        return html! {
            <div class="guide-buttons">
                <button
                    key="resume"
                    type="button"
                    class="button primary"
                    title="Return to the start of this step"
                    onclick={on_resume}
                >
                    { "Resume lesson" }
                </button>
                { button(on_ask, GuideRequest::Leave, "Keep exploring", LEAVE_TITLE) }
            </div>
        };
    }
    html! {
        <div class="guide-buttons">
            { back_button(on_ask, false) }
            { next_button(on_ask, "Next") }
        </div>
    }
}

/// The answer buttons. Their numbers are keyboard shortcuts.
fn answers(question: &Question, on_ask: &Callback<GuideRequest>) -> Html {
    let answer = |(place, label): (usize, &String)| {
        let onclick =
            on_ask.reform(move |_: web_sys::MouseEvent| GuideRequest::Answer(Some(place)));
        html! {
            <button key={place} type="button" class="answer" dir="auto" {onclick}>
                <span aria-hidden="true">{ place + 1 }</span>
                { label.clone() }
            </button>
        }
    };
    let on_show = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Answer(None));
    html! {
        <div class="guide-buttons answers" role="group" aria-label="Answers" tabindex="-1">
            { for question.choices.iter().enumerate().map(answer) }
            <div key="other" class="answers-other">
                { back_button(on_ask, false) }
                <button
                    key="show"
                    type="button"
                    class="answer show-me"
                    title="See what happens without guessing"
                    onclick={on_show}
                >
                    { "Show me" }
                </button>
            </div>
        </div>
    }
}

fn trouble(trouble: &StepProblem) -> String {
    match trouble {
        StepProblem::Refused(why) => format!(
            "This step can no longer run. {} You can go back a step, continue anyway, or exit.",
            sentence(why)
        ),
        StepProblem::Disturbed => {
            "You changed this run, so the next steps may not match what you see. Your changes are \
        saved as a branch."
                .to_string()
        }
        StepProblem::Broken(how) => format!(
            "The cluster paused because a property was violated. {} Click “Next” to continue.",
            sentence(how)
        ),
        StepProblem::Late(what) => format!(
            "This step is taking longer than expected ({what}). You can go back a step, continue \
             anyway, or exit."
        ),
    }
}

/// The summary after the last step: takeaways, the score, and links onward.
#[inline(never)]
pub(super) fn after(
    caption: &Caption,
    onward: NextLinks,
    score: Option<QuizScore>,
    session: &Session,
    on_ask: &Callback<GuideRequest>,
) -> Parts {
    let prompt = session.state().plan_prompt().map(|prompt| html! { <p><b>{ prompt }</b></p> });
    Parts {
        title: caption.title.clone(),
        beside_title: html! {
            <>
                <span class="guide-step">
                    { if caption.after.is_empty() { "The end" } else { "What to remember" } }
                </span>
                <span class="guide-note">{ "The cluster is yours now." }</span>
                <div class="guide-small">
                    <button type="button" class="button" popovertarget={GLOSSARY_ID}>
                        { "Glossary" }
                    </button>
                    { back_button(on_ask, false) }
                    { button(on_ask, GuideRequest::Leave, "Exit", LEAVE_TITLE) }
                </div>
            </>
        },
        text: remember(&caption.after, &unexplained(session)),
        outcome: prompt.or_else(|| Some(score_line(score?, on_ask))).unwrap_or_default(),
        buttons: onward_buttons(
            side_by_side_button(caption, session)
                .or_else(|| report_link(caption))
                .or_else(|| super::practice_links::lesson_button(caption.id.as_str(), session))
                .unwrap_or_else(|| failure_button(caption, on_ask)),
            (&caption.id, onward),
            session,
            on_ask,
        ),
        ..Parts::default()
    }
}

fn score_line(score: QuizScore, on_ask: &Callback<GuideRequest>) -> Html {
    let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::RetryQuestions);
    let missed = score.missed();
    html! {
        <p class="guide-score" data-is={if missed == 0 { "right" } else { "other" }}>
            <b>{ score.to_string() }</b>
            <button type="button" class="button" hidden={missed == 0} {onclick}>
                { if missed == 1 { "Retry missed question" } else { "Retry missed questions" } }
            </button>
        </p>
    }
}

/// In a counterexample's story, the button that plays its shortest run with and without the rule.
fn side_by_side_button(caption: &Caption, session: &Session) -> Option<Html> {
    let place =
        COUNTEREXAMPLES.iter().position(|run| run.rule.about().name == caption.id.as_str())?;
    let onclick = session.on_click(Shortcut::Counterexample(place));
    Some(html! {
        <button key="both" type="button" class="button onward" {onclick}>
            <small>{ "With the rule " }</small>
            { "Side by side" }
        </button>
    })
}

/// In an incident's story, the link to its report.
fn report_link(caption: &Caption) -> Option<Html> {
    let incident = INCIDENTS.iter().find(|incident| incident.id == caption.id.as_str())?;
    Some(html! {
        <a
            key="report"
            class="button onward"
            href={incident.source()}
            target="_blank"
            rel="noopener noreferrer"
        >
            <small>{ "Source " }</small>
            { "The report\u{a0}↗" }
        </a>
    })
}

/// In a protocol's lesson, the button that opens its program and searches for its classic failure.
fn failure_button(caption: &Caption, on_ask: &Callback<GuideRequest>) -> Html {
    let weakness =
        Protocol::named(caption.id.as_str()).and_then(|protocol| protocol.weakness.as_ref());
    let Some(weakness) = weakness else { return Html::default() };
    let onclick =
        on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::FindCounterexample(weakness));
    html! {
        <button
            key="failure"
            type="button"
            class="button onward"
            title="Open the program and inject random faults to find this failure"
            {onclick}
        >
            <small>{ "In the code " }</small>
            { format!("Find {}", weakness.words) }
        </button>
    }
}

/// The list of takeaways.
pub(super) fn remember(after: &[String], unexplained: &[&'static str]) -> Html {
    let points = after.iter().map(|line| {
        html! {
            <li key={line.clone()} dir="auto">
                { text_with_new_words(line, &mut unexplained.to_vec()) }
            </li>
        }
    });
    html! { <ul role="list" class="guide-remember">{ for points }</ul> }
}

/// The buttons that lead on from the task `id`: to the next part of its plan or assignment, or else
/// to the next lesson or challenge. `first` comes before them.
pub(super) fn onward_buttons(
    first: Html,
    (id, onward): (&Slug, NextLinks),
    session: &Session,
    on_ask: &Callback<GuideRequest>,
) -> Html {
    if let Some(at) = session.state().plan {
        return next_part_button(at.next(), on_ask);
    }
    let is_assigned = terms_of(id).is_assigned;
    let to = |entry: Option<&'static Entry>, kind: &'static str, class: &'static str| {
        let Some(entry) = entry else { return html! { <span key={kind} hidden=true /> } };
        let onclick = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Begin(entry.id));
        html! {
            <button key={kind} type="button" {class} {onclick}>
                <small>{ kind }{ " " }</small>
                { entry.title() }
            </button>
        }
    };
    let on_compare = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::CompareProtocols);
    let on_free = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::PlayFreely);
    html! {
        <div class="guide-buttons guide-onward">
            { first }
            <button
                key="free"
                type="button"
                class="button onward play-freely"
                title="Send requests and cause faults"
                onclick={on_free}
            >
                <small>{ "This cluster " }</small>
                { "Play freely" }
            </button>
            { to(onward.challenge.filter(|_| !is_assigned), "Challenge", "button onward") }
            // Placed where “Next” was, so that the user can keep clicking.
            if is_assigned {
                <NextPart
                    key="part"
                    after={id.clone()}
                    session={session.clone()}
                    on_ask={on_ask.clone()}
                />
            } else if id.as_str() == kvorum_board::TALK_ID {
                <button
                    key="board"
                    type="button"
                    class="button onward primary"
                    onclick={session.on_click(BoardEvent::Open)}
                >
                    <small>{ "These logs " }</small>
                    { "The blackboard" }
                </button>
            } else if is_story(id) {
                { after_story_button(id, session, on_ask) }
            } else if onward.compares {
                <button
                    key="compare"
                    type="button"
                    class="button onward primary"
                    onclick={on_compare}
                >
                    <small>{ "Protocols " }</small>
                    { "Compare" }
                </button>
            } else {
                { to(onward.lesson, "Next lesson", "button onward primary") }
            }
        </div>
    }
}

/// The button that leads from a story to its remedy, or else to the other stories.
fn after_story_button(id: &Slug, session: &Session, on_ask: &Callback<GuideRequest>) -> Html {
    let (kind, label, onclick) = match remedy_of(id.as_str()) {
        Some(remedy) => {
            let begin = move |_: web_sys::MouseEvent| GuideRequest::Begin(remedy.id);
            ("Replay ", "With the fix", on_ask.reform(begin))
        }
        None => ("Explore ", "Another story", session.on_click(Shortcut::Explore)),
    };
    html! {
        <button key="story" type="button" class="button onward primary" {onclick}>
            <small>{ kind }</small>
            { label }
        </button>
    }
}
