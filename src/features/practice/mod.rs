//! The Practice screen, which takes the place of the cluster while a student solves problems.
//!
//! The state is in `model/features/practice`, and the problems and their feedback come from
//! `kvorum_practice`. Nothing in this module is part of the first download.

mod actions;
mod answer;
mod feedback;
mod fields;
mod link_dialog;
mod logs;
mod menu;
mod messages;
mod problem;
mod review;
mod summary;
pub(crate) mod watch_bar;

use kvorum_practice::Progress;
use yew::{Html, Properties, component, html};

use crate::model::AppState;
use crate::model::features::practice::state::round::Round;
use crate::model::features::practice::state::{PracticeEvent, PracticeView};
use crate::ui::session::Session;

use self::problem::ProblemView;

#[derive(Properties, PartialEq)]
struct Props {
    session: Session,
    view: PracticeView,
    round: Option<Round>,
    progress: Progress,
    can_watch: bool,
}

#[inline(never)]
pub(crate) fn screen(state: &AppState, session: &Session) -> Html {
    html! {
        <PracticeScreen
            session={session.clone()}
            view={state.practice.view}
            round={state.practice.round.as_deref().cloned()}
            progress={state.practice.progress.clone().unwrap_or_default()}
            can_watch={state.can_watch_problem()}
        />
    }
}

/// Shows the menu, the current problem, or the summary of a finished set.
#[component]
fn PracticeScreen(Props { session, view, round, progress, can_watch }: &Props) -> Html {
    let open_round = if *view == PracticeView::Round { round.as_ref() } else { None };
    let content = match open_round {
        Some(round @ Round { attempt: Some(attempt), .. }) => html! {
            // A new key resets the typed text and the scroll position for each problem.
            <ProblemView
                key={format!("{} {:?}", round.session.number(), attempt.problem.id())}
                session={session.clone()}
                round={round.clone()}
                can_watch={*can_watch}
            />
        },
        Some(round) => summary::summary(round, progress, session),
        None => menu::menu(round.as_ref(), progress, session),
    };

    html! { <main class="practice" aria-label="Practice" tabindex="-1">{ content }</main> }
}

/// The line that replaces the cluster's status in the header.
#[inline(never)]
pub(crate) fn header_status(state: &AppState) -> String {
    // A teacher's review names the student whose answers it shows instead.
    let is_review = state.practice.round.as_ref().is_some_and(|round| round.review.is_some())
        && state.practice.view == PracticeView::Round;

    match state.student_name() {
        Some(name) if !is_review => format!("{} · {name}", round_status(state)),
        _ => round_status(state),
    }
}

fn round_status(state: &AppState) -> String {
    let round = match &state.practice.round {
        Some(round) if state.practice.view == PracticeView::Round => round,
        _ => return "Practice".to_string(),
    };

    let mode = match &round.review {
        Some(review) => review::title(review),
        None if round.source.is_homework() => "Homework".to_string(),
        None => "Practice".to_string(),
    };

    let Some(attempt) = &round.attempt else {
        return format!("{mode} · {}", round.source.kinds().title());
    };

    let kind = attempt.problem.id().kind.title();
    let number = round.session.number();
    let total = round.session.total();
    format!("{mode} · {kind} · problem {number} of {total}")
}

/// The header's button that returns to the cluster.
#[inline(never)]
pub(crate) fn exit_button(session: &Session) -> Html {
    button("Exit practice", "button text", PracticeEvent::Exit, session)
}

fn button(label: &str, class: &'static str, event: PracticeEvent, session: &Session) -> Html {
    html! { <button type="button" {class} onclick={session.on_click(event)}>{ label }</button> }
}
