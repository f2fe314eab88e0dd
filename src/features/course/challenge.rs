//! A challenge in the guide's bar: the task, the goals, the remaining limits, hints, and where to
//! go once it is solved.

use kvorum_course::{BestResult, Challenge, ChallengeView, Goal, GoalTiming, SolutionPoint};
use kvorum_playground::Permission;
use kvorum_render::format::durations::span;
use kvorum_script::GRAMMAR;
use kvorum_sim::counts::counted;
use yew::{
    Callback, Html, Properties, UseStateHandle, component, html, use_effect_with, use_state_eq,
};

use crate::browser::page;
use crate::features::course::buttons::button;
use crate::features::course::guide::NextLinks;
use crate::features::course::homework::{is_locked, terms_of};
use crate::features::course::lesson::{NOTES_ID, notes_popover, onward_buttons, remember};
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::events::set_state;
use crate::ui::widgets::text::glossary_term::{GLOSSARY_ID, text_with_words};
use crate::ui::widgets::text::marked_text::text_with_marks;

const COMMANDS_ID: &str = "allowed-commands";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) view: ChallengeView,
    /// The visitor's best solution so far.
    pub(crate) best: Option<BestResult>,
    pub(crate) onward: NextLinks,
    pub(crate) is_paused: bool,
    pub(crate) session: Session,
}

#[component]
pub(crate) fn ChallengeBar(props: &Props) -> Html {
    let (view, on_ask) = (&props.view, &props.session.sender());
    let is_asked = use_state_eq(|| false);
    // Another challenge or another attempt resets the confirmation for the solution.
    let place = (view.challenge.id().clone(), view.was_shown);
    use_effect_with(place, {
        let is_asked = is_asked.setter();
        move |_| is_asked.set(false)
    });
    use_effect_with(view.hints, |_| {
        // On a phone, the task may push the new hint out of view.
        if let Some(hint) = page::find(".hints p:last-child") {
            hint.scroll_into_view();
        }
    });
    let body = match view.solved {
        Some(solved) => success_message(view, solved, props.best),
        None => task(view),
    };
    let state = if view.solved.is_some() { "solved" } else { "ready" };
    let label = if view.was_shown { "Challenge: showing the solution" } else { "Challenge" };
    let is_locked = is_locked(view.challenge.id(), props.best.is_some());
    html! {
        <section class="guide" aria-label="Challenge" data-kind="challenge" data-state={state}>
            <div class="guide-head">
                <p class="guide-title"><b>{ &view.challenge.heading.title }</b></p>
                <span class="guide-step">{ label }</span>
                { small_buttons(view, is_locked, &is_asked, on_ask) }
            </div>
            <div class="guide-said">{ body }</div>
            if view.solved.is_some() {
                { after_buttons(props) }
            } else {
                { limits_and_hints(view, props.is_paused, on_ask) }
            }
        </section>
    }
}

fn small_buttons(
    view: &ChallengeView,
    is_locked: bool,
    is_asked: &UseStateHandle<bool>,
    on_ask: &Callback<GuideRequest>,
) -> Html {
    let set = |is_open| set_state(is_asked).reform(move |_: web_sys::MouseEvent| is_open);
    if **is_asked && !is_locked {
        let on_show = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::ShowSolution);
        return html! {
            <div key="sure" class="guide-small" role="group" aria-label="Show the solution?">
                <span>{ "Start over and play the solution?" }</span>
                <button type="button" class="button primary" onclick={on_show}>
                    { "Show it" }
                </button>
                <button type="button" class="button" onclick={set(false)}>
                    { "No, keep trying" }
                </button>
            </div>
        };
    }
    let notes = &view.challenge.notes;
    let why_locked = "Your assignment locks the solution until you've solved the challenge";
    let again_title = "Start the challenge over. Your current attempt is saved as a branch.";
    html! {
        <div key="small" class="guide-small">
            <button type="button" class="button" popovertarget={GLOSSARY_ID}>{ "Glossary" }</button>
            <button
                type="button"
                class="button"
                popovertarget={NOTES_ID}
                hidden={notes.is_empty()}
            >
                { "Teacher's notes" }
            </button>
            <button
                type="button"
                class="button"
                disabled={view.was_shown || is_locked}
                onclick={set(true)}
                title={is_locked.then_some(why_locked)}
            >
                { if is_locked { "Solution locked" } else { "Show the solution" } }
            </button>
            { button(on_ask, GuideRequest::BeginAgain, "Retry", again_title) }
            { button(on_ask, GuideRequest::Leave, "Exit", "Exit and keep the cluster") }
            { notes_popover(notes) }
        </div>
    }
}

/// The task with its goals, and the hints that were taken.
fn task(view: &ChallengeView) -> Html {
    let ChallengeView { challenge, grade, hints, .. } = view;
    let goals = challenge.goals.iter().zip(&grade.goals);
    let hints = challenge.hints.iter().take(*hints).map(|hint| {
        html! { <p key={hint.clone()}><b>{ "Hint: " }</b>{ text_with_marks(hint) }</p> }
    });
    html! {
        <>
            <div class="guide-text" role="status" tabindex="-1">
                { text_with_words(&challenge.task) }
            </div>
            <ul class="goals" role="list" aria-label="Goals">
                { for goals.map(|(wanted, is_met)| goal(wanted, *is_met)) }
            </ul>
            <div class="hints" role="status">{ for hints }</div>
            <p class="guide-trouble" role="alert">{ limit_warning(view) }</p>
            if view.was_shown { { remember(&challenge.heading.after, &[]) } }
        </>
    }
}

fn goal(goal: &Goal, is_met: bool) -> Html {
    let (sign, words) = match (is_met, goal.when) {
        (true, GoalTiming::Never) => ("✓", "so far"),
        (false, GoalTiming::Never) => ("✕", "failed: retry or undo"),
        (true, GoalTiming::Once) => ("✓", "done"),
        (false, GoalTiming::Once) => ("○", "at least once"),
        (true, GoalTiming::Now) => ("✓", "true now"),
        (false, GoalTiming::Now) => ("○", "not yet"),
    };
    let state = if is_met { "met" } else { "open" };
    html! {
        <li key={goal.told.clone()} data-is={state}>
            <b aria-hidden="true">{ sign }</b>
            <span>{ text_with_marks(&goal.told) }</span>
            <small>{ words }</small>
        </li>
    }
}

/// A warning if the attempt has exceeded a limit.
fn limit_warning(view: &ChallengeView) -> Option<String> {
    let ChallengeView { challenge, grade, was_shown, .. } = view;
    let by = if challenge.limit.is_some_and(|max| grade.actions > max) {
        "more actions"
    } else if challenge.within.is_some_and(|max| grade.time > max) {
        "more time"
    } else {
        return None;
    };
    (!was_shown).then(|| format!("That took {by} than allowed. Rewind or retry."))
}

/// The actions and time used so far, the allowed commands, and the buttons for a student who is
/// stuck.
fn limits_and_hints(
    view: &ChallengeView,
    is_paused: bool,
    on_ask: &Callback<GuideRequest>,
) -> Html {
    let ChallengeView { challenge, grade, hints, .. } = view;
    let actions = match challenge.limit {
        Some(max) => format!("{} of {max} actions", grade.actions),
        None => counted(grade.actions as u64, "action", "actions"),
    };
    let time = challenge.within.map(|max| format!("{} of {}", span(grade.time), span(max)));
    let left = challenge.hints.len() - hints;
    let on_hint = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::Hint);
    let on_hand_in = on_ask.reform(|_: web_sys::MouseEvent| GuideRequest::SubmitHomework);
    let clock =
        if is_paused { "Paused. Make a move, then press Play." } else { "The clock is running." };
    let hint_label =
        if left == 0 { "No more hints".to_string() } else { format!("Hint ({left} left)") };
    html! {
        <div class="guide-buttons standing">
            <p class="challenge-clock" role="status">{ clock }</p>
            <p class="limits" aria-label="Used so far">
                <b>{ actions }</b>
                { time.map(|time| html! { <b>{ time }</b> }) }
            </p>
            { commands(challenge) }
            <button
                key="hint"
                type="button"
                class="button"
                disabled={left == 0}
                onclick={on_hint}
                title="If you use a hint, your result won't be marked “without hints”"
            >
                { hint_label }
            </button>
            <button
                key="hand-in"
                type="button"
                class="button"
                hidden={!terms_of(challenge.id()).is_assigned}
                disabled={grade.actions == 0 || view.was_shown}
                onclick={on_hand_in}
                title="Show your teacher how far you got. Available after your first action."
            >
                { "Hand in attempt…" }
            </button>
        </div>
    }
}

/// The allowed or forbidden commands, each with its help text.
fn commands(challenge: &Challenge) -> Html {
    let (title, names) = match &challenge.permission {
        None => return html! { <span hidden=true /> },
        Some(Permission::Only(names)) => ("Allowed actions", names),
        Some(Permission::AllBut(names) | Permission::Impossible { words: names, .. }) => {
            ("Forbidden actions", names)
        }
    };
    let row = |name: &String| {
        let help = GRAMMAR.iter().find(|form| form.name() == name).map_or("", |form| form.help);
        html! { <li key={name.clone()}><code translate="no">{ name }</code>{ " " }{ help }</li> }
    };
    html! {
        <>
            <button key="commands" type="button" class="button" popovertarget={COMMANDS_ID}>
                { title }
            </button>
            <div
                id={COMMANDS_ID}
                class="guide-popover"
                popover="auto"
                role="group"
                aria-label={title}
            >
                <p><b>{ title }</b></p>
                <p>
                    { "Click a card, a link, or “You” to choose an action, then press Play. To \
                       type a command instead, press “:”." }
                </p>
                <ul role="list">{ for names.iter().map(row) }</ul>
            </div>
        </>
    }
}

/// The success message: the score against par and the visitor's best, and the takeaways.
fn success_message(view: &ChallengeView, solved: SolutionPoint, best: Option<BestResult>) -> Html {
    let par = view.challenge.par;
    let actions = counted(solved.actions as u64, "action", "actions");
    let against = match solved.actions {
        own if own < par => format!("That beats our best of {par}"),
        own if own == par => "That matches the best solution we know of".to_string(),
        _ if par == 1 => "It can be done in just one".to_string(),
        _ => format!("It can be done in {par}"),
    };
    let best = best.map(|best| {
        let mark = if best.without_hints { ", without hints" } else { "" };
        format!("Your best: {}{mark}.", best.actions)
    });
    html! {
        <>
            <div class="guide-text" role="status" tabindex="-1">
                <span class="solved-sign" aria-hidden="true">{ "✓" }</span>
                { format!("Solved in {actions}. {against}.") }
            </div>
            <p class="guide-best">{ best }</p>
            { remember(&view.challenge.heading.after, &[]) }
        </>
    }
}

fn after_buttons(props: &Props) -> Html {
    let onclick = props.session.on_click(GuideRequest::SubmitHomework);
    let hand_in = html! {
        <button key="hand-in" type="button" class="button" {onclick}>{ "Hand in…" }</button>
    };
    onward_buttons(
        hand_in,
        (props.view.challenge.id(), props.onward),
        &props.session,
        &props.session.sender::<GuideRequest>(),
    )
}
