//! A challenge in the guide's panel: its task, goals, limits, and hints, and then the result.

use std::cmp::Ordering;

use kvorum_course::{BestResult, Challenge, ChallengeView, Goal, GoalTiming, SolutionPoint};
use kvorum_determinism::text::counts::counted;
use kvorum_playground::Permission;
use kvorum_render::format::durations::span;
use kvorum_script::GRAMMAR;
use yew::{Callback, Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser::{dom, focus};
use crate::features::course::buttons::{
    SECONDARY_CLASS, button, exit_button, glossary_button, notes_button, popover_button,
};
use crate::features::course::guide::NextLinks;
use crate::features::course::homework::{assignment_terms, is_solution_locked};
use crate::features::course::summary::{onward_buttons, takeaways};
use crate::features::shared::student::student_label;
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::popup::popover_head;
use crate::ui::widgets::text::glossary_term::text_with_glossary_links;
use crate::ui::widgets::text::marked_text::formatted_text;

const COMMANDS_ID: &str = "allowed-commands";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) view: ChallengeView,
    /// The student's best solution so far.
    pub(crate) best: Option<BestResult>,
    pub(crate) links: NextLinks,
    pub(crate) is_paused: bool,
    pub(crate) student: Option<String>,
    pub(crate) session: Session,
}

/// The panel for a challenge. It shows the task until the student solves it, and then the result.
#[component]
pub(crate) fn ChallengeBar(props: &Props) -> Html {
    let Props { view, session, .. } = props;

    // Whether the panel is asking if the student really wants to see the solution.
    let is_confirming = use_state_eq(|| false);
    use_effect_with((view.challenge.id().clone(), view.was_shown), {
        let is_confirming = is_confirming.setter();
        move |_| is_confirming.set(false)
    });
    let set_confirming = {
        let is_confirming = is_confirming.setter();
        Callback::from(move |is_open| {
            is_confirming.set(is_open);
            // The button that was just pressed is about to disappear.
            focus::set_when_rendered(if is_open { "#keep-trying" } else { "#show-solution" });
        })
    };

    // In a small panel, the task may push a new hint out of view.
    use_effect_with(view.hints, |_| {
        if let Some(hint) = dom::find(".guide .hints p:last-child") {
            hint.scroll_into_view();
        }
    });

    let can_show_solution = !is_solution_locked(view.challenge.id(), props.best.is_some());
    let is_confirming = *is_confirming && can_show_solution;
    let state = if view.solved.is_some() { "solved" } else { "ready" };
    let subtitle = if view.was_shown { "Challenge: showing the solution" } else { "Challenge" };

    html! {
        <section class="guide" aria-label="Challenge" data-kind="challenge" data-state={state}>
            <div class="guide-head">
                <h2 class="guide-title">{ &view.challenge.heading.title }</h2>
                <span class="guide-step">
                    { subtitle }
                    { student_label(props.student.as_deref()) }
                </span>
                <div class="guide-small">
                    { glossary_button() }
                    { exit_button(&session.sender(), "Exit and keep the cluster") }
                </div>
            </div>
            <div class="guide-said">
                if let Some(solved) = view.solved {
                    { solved_summary(view, solved, props.best) }
                } else {
                    { task_and_hints(view) }
                }
            </div>
            { secondary_buttons(props, can_show_solution, &set_confirming) }
            if is_confirming {
                { solution_confirmation(session, &set_confirming) }
            } else if view.solved.is_some() {
                { buttons_when_solved(props) }
            } else {
                { buttons_while_unsolved(props) }
            }
        </section>
    }
}

/// Renders the task with its goals, and the hints that the student has taken. Earlier hints are
/// collapsed, so that the latest one stays in view along with the goals.
fn task_and_hints(view: &ChallengeView) -> Html {
    let ChallengeView { challenge, grade, hints: hints_taken, .. } = view;
    let goals = challenge.goals.iter().zip(&grade.goals);
    let earlier_hints = &challenge.hints[..hints_taken.saturating_sub(1)];
    let latest_hint = challenge.hints[..*hints_taken].last();

    let hint_box = |hint: &String| {
        html! {
            <p key={hint.clone()} class="message-box">
                <b>{ "Hint: " }</b>
                { formatted_text(hint) }
            </p>
        }
    };

    html! {
        <>
            <div class="guide-text" role="status" tabindex="-1">
                { text_with_glossary_links(&challenge.task) }
            </div>
            <ul class="goals" role="list" aria-label="Goals">
                { for goals.map(|(goal, is_met)| goal_item(goal, *is_met)) }
            </ul>
            <details class="earlier-hints" hidden={earlier_hints.is_empty()}>
                <summary>{ "Earlier hints" }</summary>
                { for earlier_hints.iter().map(hint_box) }
            </details>
            <div class="hints" role="status">{ latest_hint.map(hint_box) }</div>
            <p class="guide-trouble problem" role="alert">{ limit_warning(view) }</p>
            if view.was_shown { { takeaways(&challenge.heading.after, &[]) } }
        </>
    }
}

/// Renders a goal with its status, whose wording depends on when the goal has to hold.
fn goal_item(goal: &Goal, is_met: bool) -> Html {
    let (sign, status) = match (is_met, goal.when) {
        (true, GoalTiming::Never) => ("✓", "so far"),
        (false, GoalTiming::Never) => ("✕", "failed: retry or undo"),
        (true, GoalTiming::Once) => ("✓", "done"),
        (false, GoalTiming::Once) => ("○", "at least once"),
        (true, GoalTiming::Now) => ("✓", "true now"),
        (false, GoalTiming::Now) => ("○", "not yet"),
    };
    let state = if is_met { "met" } else { "open" };

    html! {
        <li key={goal.description.clone()} data-is={state}>
            <b aria-hidden="true">{ sign }</b>
            <span>{ formatted_text(&goal.description) }{ " " }<small>{ status }</small></span>
        </li>
    }
}

/// Returns a warning if the student's attempt has exceeded a limit.
fn limit_warning(view: &ChallengeView) -> Option<&'static str> {
    let ChallengeView { challenge, grade, was_shown, .. } = view;
    if *was_shown {
        None
    } else if challenge.limit.is_some_and(|max| grade.actions > max) {
        Some("That took more actions than allowed. Rewind or retry.")
    } else if challenge.within.is_some_and(|max| grade.time > max) {
        Some("That took more time than allowed. Rewind or retry.")
    } else {
        None
    }
}

/// Renders the buttons that a student rarely needs.
fn secondary_buttons(
    props: &Props,
    can_show_solution: bool,
    set_confirming: &Callback<bool>,
) -> Html {
    let Props { view, session, .. } = props;
    let is_solved = view.solved.is_some();
    let locked_title = "Your assignment locks the solution until you've solved the challenge";

    html! {
        <div class="challenge-more">
            if is_solved {
                { retry_button("button text", session) }
            } else {
                { allowed_actions(&view.challenge) }
            }
            <button
                type="button"
                id="show-solution"
                class="button text"
                disabled={view.was_shown || !can_show_solution}
                title={(!can_show_solution).then_some(locked_title)}
                onclick={set_confirming.reform(|_| true)}
            >
                { if can_show_solution { "Show the solution" } else { "Solution locked" } }
            </button>
            { notes_button(&view.challenge.notes) }
            <button
                type="button"
                class="button text"
                hidden={is_solved || !assignment_terms(view.challenge.id()).is_assigned}
                disabled={view.grade.actions == 0 || view.was_shown}
                title="Show your teacher how far you got. Available after your first action."
                onclick={session.on_click(GuideRequest::SubmitHomework)}
            >
                { "Hand in attempt…" }
            </button>
        </div>
    }
}

fn retry_button(class: &'static str, session: &Session) -> Html {
    let title = "Start the challenge over. Your current attempt is saved as a branch.";
    button(class, "Retry", title, session.on_click(GuideRequest::BeginAgain))
}

/// Renders a button whose popover explains the allowed or forbidden commands.
fn allowed_actions(challenge: &Challenge) -> Option<Html> {
    let (title, commands) = match challenge.permission.as_ref()? {
        Permission::Only(names) => ("Allowed actions", names),
        Permission::AllBut(names) | Permission::Impossible { words: names, .. } => {
            ("Forbidden actions", names)
        }
    };
    let command_item = |name: &String| {
        let help = GRAMMAR.iter().find(|form| form.name() == name).map_or("", |form| form.help);
        html! { <li key={name.clone()}><code translate="no">{ name }</code>{ " " }{ help }</li> }
    };

    Some(html! {
        <div>
            { popover_button("button text", title, COMMANDS_ID) }
            <div
                id={COMMANDS_ID}
                class="popup guide-popover"
                popover="auto"
                role="group"
                aria-label={title}
            >
                { popover_head(title, COMMANDS_ID) }
                <p>
                    { "Select a card, a link, or “You” to choose an action, then press Play. To \
                       type a command instead, press “:”." }
                </p>
                <ul role="list" class="lined-list">{ for commands.iter().map(command_item) }</ul>
            </div>
        </div>
    })
}

/// Asks whether to give up and watch the solution.
fn solution_confirmation(session: &Session, set_confirming: &Callback<bool>) -> Html {
    let on_show_solution = session.on_click(GuideRequest::ShowSolution);
    html! {
        <div key="confirmation" class="guide-buttons" role="group" aria-label="Show the solution?">
            <p>{ "Start over and play the solution?" }</p>
            <button
                type="button"
                id="keep-trying"
                class="button"
                onclick={set_confirming.reform(|_| false)}
            >
                { "No, keep trying" }
            </button>
            { plain_button("button primary end", "Show it", on_show_solution) }
        </div>
    }
}

/// Renders the actions and time used so far, and the buttons for a student who is stuck.
fn buttons_while_unsolved(Props { view, is_paused, session, .. }: &Props) -> Html {
    let ChallengeView { challenge, grade, hints: hints_taken, .. } = view;
    let actions = match challenge.limit {
        Some(max) => format!("{} of {max} actions", grade.actions),
        None => counted(grade.actions as u64, "action", "actions"),
    };
    let time = challenge.within.map(|max| format!("{} of {}", span(grade.time), span(max)));
    let clock_status =
        if *is_paused { "Paused. Make a move, then press Play." } else { "The clock is running." };

    let hints_left = challenge.hints.len() - hints_taken;
    let hint_label = match hints_left {
        0 => "No more hints".to_string(),
        _ => format!("Hint ({hints_left} left)"),
    };

    html! {
        <div key="standing" class="guide-buttons standing">
            <p class="challenge-clock" role="status">{ clock_status }</p>
            <p class="limits" aria-label="Used so far">
                <b>{ actions }</b>
                if let Some(time) = time { <b>{ time }</b> }
            </p>
            { retry_button("button", session) }
            <button
                type="button"
                class="button"
                disabled={hints_left == 0}
                title="If you use a hint, your result won't be marked “without hints”"
                onclick={session.on_click(GuideRequest::Hint)}
            >
                { hint_label }
            </button>
        </div>
    }
}

/// Renders the result of a solved challenge and its takeaways.
fn solved_summary(view: &ChallengeView, solved: SolutionPoint, best: Option<BestResult>) -> Html {
    let actions = counted(solved.actions as u64, "action", "actions");
    let par = view.challenge.par;
    let comparison = match solved.actions.cmp(&par) {
        Ordering::Less => format!("That beats our best of {par}."),
        Ordering::Equal => "That matches the best solution we know of.".to_string(),
        Ordering::Greater if par == 1 => "It can be done in just one.".to_string(),
        Ordering::Greater => format!("It can be done in {par}."),
    };

    // The student's best result is usually this one, which needn't be repeated.
    let better_result = best.filter(|best| best.actions < solved.actions);
    let best_note = better_result.map(|best| format!(" Your best is {}.", best.actions));
    let hint_note = if view.hints == 0 && !view.has_watched { ", without hints" } else { "" };

    html! {
        <>
            <div class="guide-text" role="status" tabindex="-1">
                <b class="solved">
                    <span class="solved-sign" aria-hidden="true">{ "✓ " }</span>
                    { format!("Solved in {actions}{hint_note}. ") }
                </b>
                <p class="guide-best">{ comparison }{ best_note }</p>
            </div>
            { takeaways(&view.challenge.heading.after, &[]) }
        </>
    }
}

/// Renders the *Hand in…* button, followed by the suggestions for what to do next.
fn buttons_when_solved(Props { view, links, session, .. }: &Props) -> Html {
    let onclick = session.on_click(GuideRequest::SubmitHomework);
    let hand_in = plain_button(SECONDARY_CLASS, "Hand in…", onclick);
    onward_buttons(Some(hand_in), view.challenge.id(), *links, session)
}
