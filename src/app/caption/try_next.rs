//! Suggests what to do next, such as killing the leader, taking the tour, or going back to your own
//! cluster. A demonstration can be offered beside the suggestion.

use std::rc::Rc;

use kvorum_playground::director::{Demonstration, Suggestion};
use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Input, Permission};
use kvorum_raft::{NodeId, Rule};
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html, use_context};

use crate::browser::dom::find_html;
use crate::browser::focus;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::events::is_repeated_click;
use crate::ui::widgets::permit::PermissionContext;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) suggestion: Option<Suggestion>,
    pub(crate) demonstration: Option<Demonstration>,
    /// Whether this is a first visit, and the user hasn't done anything yet.
    pub(crate) offers_tour: bool,
    /// Whether the user's cluster has been replaced and can be brought back.
    pub(crate) can_go_back: bool,
    /// Whether one of Raft's properties has been violated.
    pub(crate) has_violation: bool,
    /// The rule whose switch led to the violation, if the run can be replayed without that switch.
    pub(crate) blamed_rule: Option<Rule>,
}

/// Whether the cluster still looks new, with no keys, no cut links, and no dead nodes.
pub(crate) fn is_untouched(cuts: &[(NodeId, NodeId)], nodes: &[Rc<NodeView>]) -> bool {
    cuts.is_empty() && nodes.iter().all(|node| node.store_len == 0 && node.status != Status::Down)
}

/// Shows the *Try next* button, along with buttons for a demonstration and the tour if they're on
/// offer. If the user's own cluster has been replaced, a button to go back takes their place.
#[component]
pub(crate) fn TryNext(props: &Props) -> Html {
    const DEMONSTRATION_CLASS: &str = "button text underlined demonstration-offer";

    let permission = use_context::<PermissionContext>().flatten();
    let replay =
        props.blamed_rule.map(|rule| replay_button(&props.session, rule, DEMONSTRATION_CLASS));
    if props.can_go_back {
        return back_button(&props.session, replay);
    }

    html! {
        <div class="suggestion">
            if let Some((label, onclick)) = suggested_action(props, permission.as_ref()) {
                <span>{ "Try next:" }</span>
                <button type="button" class="button next-step" {onclick}>{ label }</button>
            }
            if let Some(demonstration) = props.demonstration {
                { demonstration_button(&props.session, demonstration, DEMONSTRATION_CLASS) }
            }
            { replay }
            if props.offers_tour {
                <button
                    type="button"
                    class="button tour-offer"
                    onclick={props.session.on_click(GuideRequest::Tour)}
                >
                    { "Take the tour" }
                </button>
            }
        </div>
    }
}

/// Renders the button that returns to the user's own cluster, after the offer of a `replay`.
fn back_button(session: &Session, replay: Option<Html>) -> Html {
    html! {
        <div class="suggestion" data-way-back="">
            { replay }
            <button
                type="button"
                class="button next-step"
                aria-label="Back to your cluster"
                onclick={session.on_click(Shortcut::Back)}
            >
                { "Back" }
                <span class="long">{ " to your cluster" }</span>
            </button>
        </div>
    }
}

/// Renders the button that replays the run with `rule` at its default.
#[inline(never)]
fn replay_button(session: &Session, rule: Rule, class: &'static str) -> Html {
    let onclick = session.on_click(Shortcut::CompareRule(rule));
    html! {
        <button type="button" {class} {onclick}>
            { format!("Replay with the rule {}", if rule.on_by_default() { "on" } else { "off" }) }
        </button>
    }
}

/// The label and click handler for the *Try next* button, or `None` if there's nothing to suggest
/// that the user has permission to do.
fn suggested_action<'a>(
    props: &'a Props,
    permission: Option<&Permission>,
) -> Option<(&'a str, Callback<MouseEvent>)> {
    let session = &props.session;
    if props.has_violation {
        return Some(("Create a cluster…", session.on_click(Shortcut::NewCluster)));
    }

    let is_allowed =
        |action: &Action| permission.is_none_or(|permission| permission.allows(action));
    match props.suggestion.as_ref()? {
        Suggestion::AddNode if is_allowed(&Action::Add(NodeId(1))) => {
            Some(("Add a node", session.on_single_click(Shortcut::AddNode)))
        }
        Suggestion::AddNode | Suggestion::Lessons => {
            Some(("Start a lesson", session.on_click(Shortcut::Lessons)))
        }
        Suggestion::Act(label, actions) if actions.iter().all(is_allowed) => {
            Some((label, apply_and_play(session.clone(), Input::Together(actions.clone()))))
        }
        Suggestion::Act(..) => None,
    }
}

/// Returns a click handler that applies a suggested input and then plays the cluster, so that the
/// user can watch the result.
fn apply_and_play(session: Session, input: Input) -> Callback<MouseEvent> {
    Callback::from(move |click: MouseEvent| {
        // The second click of a double click would accidentally accept the next suggestion too.
        if is_repeated_click(&click) {
            return;
        }

        keep_keyboard_focus(&click);
        match session.apply(input.clone()) {
            Ok(()) => session.send(Input::Play),
            Err(problem) => session.show_problem(problem),
        }
    })
}

/// Renders a button that starts a demonstration.
#[inline(never)]
pub(crate) fn demonstration_button(
    session: &Session,
    demonstration: Demonstration,
    class: &'static str,
) -> Html {
    let session = session.clone();
    let onclick = Callback::from(move |click: MouseEvent| {
        // This button can appear under the pointer in the middle of a double click.
        if !is_repeated_click(&click) {
            keep_keyboard_focus(&click);
            session.send(demonstration);
        }
    });

    let title = sentence(demonstration.hint());
    html! { <button type="button" {class} {title} {onclick}>{ demonstration.label() }</button> }
}

/// A suggestion's button disappears while its step is narrated. Moving the focus to its container
/// leaves a keyboard user just one Tab away from the next suggestion.
fn keep_keyboard_focus(click: &MouseEvent) {
    const CONTAINER: &str = ".suggestion";

    let is_from_keyboard = click.detail() == 0;
    if is_from_keyboard && let Some(container) = find_html(CONTAINER) {
        container.set_tab_index(-1);
        focus::set(CONTAINER);
    }
}
