//! The end of a lesson or a challenge: its takeaways, the score, and what to do next.

use kvorum_course::{
    COUNTEREXAMPLES, Caption, Entry, INCIDENTS, Protocol, QuizScore, Slug, is_story, remedy_of,
};
use yew::{Html, html};

use crate::features::course::buttons::{
    PRIMARY_CLASS, SECONDARY_CLASS, SMALL_CLASS, back_button, exit_button, glossary_button,
};
use crate::features::course::guide::NextLinks;
use crate::features::course::homework::assignment_terms;
use crate::features::course::homework::student::assignment::NextPartButton;
use crate::features::course::lesson::{EXIT_TITLE, unexplained_terms};
use crate::features::course::plans::next_part_button;
use crate::features::course::practice_links;
use crate::model::features::blackboard::state::BoardEvent;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::bar::GuideParts;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::text::glossary_term::text_with_new_words;

/// The panel's content after a lesson's last step.
#[inline(never)]
pub(super) fn lesson_summary(
    caption: &Caption,
    links: NextLinks,
    score: Option<QuizScore>,
    session: &Session,
) -> GuideParts {
    let on_request = &session.sender();
    let id = caption.id.as_str();
    let related_button = side_by_side_button(id, session)
        .or_else(|| report_link(id))
        .or_else(|| practice_links::lesson_button(id, session))
        .or_else(|| find_failure_button(id, session));

    // In a lecture, the plan's discussion prompt replaces the score.
    let outcome = match session.state().plan_prompt() {
        Some(prompt) => html! { <p><b>{ prompt }</b></p> },
        None => score.map(|score| score_line(score, session)).unwrap_or_default(),
    };

    GuideParts {
        title: caption.title.clone(),
        beside_title: html! {
            <>
                <span class="guide-step">
                    { if caption.after.is_empty() { "The end" } else { "What to remember" } }
                </span>
                <div class="guide-small">
                    { back_button(on_request, SMALL_CLASS) }
                    { glossary_button() }
                    { exit_button(on_request, EXIT_TITLE) }
                </div>
            </>
        },
        text: takeaways(&caption.after, &unexplained_terms(session)),
        outcome,
        buttons: onward_buttons(related_button, &caption.id, links, session),
        ..GuideParts::default()
    }
}

/// Renders the points to remember, with glossary explanations for all but `unexplained_terms`.
pub(super) fn takeaways(points: &[String], unexplained_terms: &[&'static str]) -> Html {
    let items = points.iter().map(|point| {
        html! {
            <li key={point.clone()} dir="auto">
                { text_with_new_words(point, &mut unexplained_terms.to_vec()) }
            </li>
        }
    });
    html! { <ul role="list" class="guide-remember">{ for items }</ul> }
}

/// Renders the quiz score, with a button for retrying any missed questions.
fn score_line(score: QuizScore, session: &Session) -> Html {
    let missed = score.missed();
    html! {
        <p class="guide-score">
            <b>{ score.to_string() }</b>
            <button
                type="button"
                class="button text compact underlined"
                hidden={missed == 0}
                onclick={session.on_click(GuideRequest::RetryQuestions)}
            >
                { if missed == 1 { "Retry missed question" } else { "Retry missed questions" } }
            </button>
        </p>
    }
}

/// If `id` is a counterexample's story, renders the button that replays the story with and without
/// the rule.
fn side_by_side_button(id: &str, session: &Session) -> Option<Html> {
    let rule = COUNTEREXAMPLES.iter().find(|run| run.rule.about().name == id)?.rule;
    let label =
        format!("Compare with the rule {}", if rule.on_by_default() { "on" } else { "off" });
    Some(plain_button(SECONDARY_CLASS, &label, session.on_click(Shortcut::CompareRule(rule))))
}

/// If `id` is an incident's story, renders the link to the original report.
fn report_link(id: &str) -> Option<Html> {
    let incident = INCIDENTS.iter().find(|incident| incident.id == id)?;
    let href = incident.report_url();
    Some(html! {
        <a class={SECONDARY_CLASS} {href} target="_blank" rel="noopener noreferrer">
            { "Read the report\u{a0}↗" }
        </a>
    })
}

/// If `id` is a protocol's lesson, renders the button that opens the protocol's program and
/// searches for its classic failure.
fn find_failure_button(id: &str, session: &Session) -> Option<Html> {
    let weakness = Protocol::named(id)?.weakness.as_ref()?;
    let onclick = session.on_click(GuideRequest::FindCounterexample(weakness));
    Some(plain_button(SECONDARY_CLASS, &format!("Find {}", weakness.words), onclick))
}

/// Renders the buttons for what to do after the lesson or challenge `id`, starting with
/// `related_button`. In a lecture, the only button is the one for the plan's next part.
pub(super) fn onward_buttons(
    related_button: Option<Html>,
    id: &Slug,
    links: NextLinks,
    session: &Session,
) -> Html {
    if let Some(position) = session.state().plan {
        let button = next_part_button(position.next(), session);
        return html! { <div class="guide-buttons guide-onward">{ button }</div> };
    }

    let is_assigned = assignment_terms(id).is_assigned;
    let primary = primary_button(id, links, session);
    let challenge_class = if primary.is_some() { SECONDARY_CLASS } else { PRIMARY_CLASS };
    let challenge_button =
        |entry: &Entry| start_button(challenge_class, "Challenge", entry, session);
    let on_play_freely = session.on_click(GuideRequest::PlayFreely);

    html! {
        <div class="guide-buttons guide-onward">
            { related_button }
            { plain_button("button onward play-freely", "Play freely", on_play_freely) }
            if is_assigned {
                <NextPartButton
                    finished_part={id.clone()}
                    session={session.clone()}
                    on_request={session.sender()}
                />
            } else {
                { links.challenge.map(challenge_button) }
                { primary }
            }
        </div>
    }
}

/// Renders the button for what naturally comes next, if anything does.
fn primary_button(id: &Slug, links: NextLinks, session: &Session) -> Option<Html> {
    let button = |label, onclick| Some(plain_button(PRIMARY_CLASS, label, onclick));

    if id.as_str() == kvorum_board::WALKTHROUGH_ID {
        button("Open the blackboard", session.on_click(BoardEvent::Open))
    } else if is_story(id) {
        match remedy_of(id.as_str()) {
            Some(fix) => {
                button("Replay with the fix", session.on_click(GuideRequest::Begin(fix.id)))
            }
            None => button("Explore another story", session.on_click(Shortcut::Explore)),
        }
    } else if links.offers_comparison {
        button("Compare protocols", session.on_click(GuideRequest::CompareProtocols))
    } else {
        links.lesson.map(|entry| start_button(PRIMARY_CLASS, "Next lesson", entry, session))
    }
}

/// Renders a button that starts a lesson or challenge. Its label is `kind`, followed by the title.
fn start_button(class: &'static str, kind: &str, entry: &Entry, session: &Session) -> Html {
    let label = format!("{kind}: {}", entry.title());
    plain_button(class, &label, session.on_click(GuideRequest::Begin(entry.id)))
}
