//! One suggestion of what to try next: the way back, the tour, or the next step of the director's
//! path. A demonstration can be offered beside it.

use std::rc::Rc;

use kvorum_playground::director::{Demonstration, Suggestion as PathStep};
use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Input, Permission};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use web_sys::MouseEvent;
use yew::{Callback, Html, Properties, component, html, use_context};

use crate::browser::focus;
use crate::browser::page::find_html;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::permit::PermissionContext;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) next: Option<PathStep>,
    pub(crate) demonstration: Option<Demonstration>,
    /// Whether this is a first visit, and the user has done nothing yet.
    pub(crate) offers_tour: bool,
    /// Whether something has replaced the user's cluster.
    pub(crate) offers_way_back: bool,
    /// Whether a property is broken.
    pub(crate) is_broken: bool,
}

/// Whether a cluster has no key, no cut link and no dead node.
pub(crate) fn is_untouched(cuts: &[(NodeId, NodeId)], nodes: &[Rc<NodeView>]) -> bool {
    cuts.is_empty() && nodes.iter().all(|node| node.store_len == 0 && node.status != Status::Down)
}

#[component]
pub(crate) fn Suggestion(props: &Props) -> Html {
    let permission = use_context::<PermissionContext>().flatten();
    let session = props.session.clone();
    if props.offers_way_back {
        return html! {
            <div class="suggestion" data-way-back="">
                <button
                    type="button"
                    class="pill"
                    aria-label="Back to your cluster"
                    onclick={session.on_click(Shortcut::Back)}
                >
                    { "Back" }
                    <span class="long">{ " to your cluster" }</span>
                </button>
            </div>
        };
    }
    let allows = |action: &Action| {
        permission.iter().all(|permission: &Permission| permission.allows(action))
    };
    let next = match &props.next {
        _ if props.is_broken => Some(("Create a cluster…", session.on_click(Shortcut::NewCluster))),
        Some(PathStep::AddNode) if allows(&Action::Add(NodeId(1))) => {
            Some(("Add a node", session.on_click(Shortcut::AddNode)))
        }
        Some(PathStep::AddNode | PathStep::Lessons) => {
            Some(("Start a lesson", session.on_click(Shortcut::Lessons)))
        }
        Some(PathStep::Act(words, actions)) if actions.iter().all(allows) => {
            let input = Input::Together(actions.clone());
            let onclick = Callback::from(move |event: MouseEvent| {
                // The second click of a double click would take the next suggestion.
                if event.detail() < 2 {
                    keep_keyboard_focus(&event);
                    match session.apply(input.clone()) {
                        Ok(()) => session.send(Input::Play),
                        Err(problem) => session.show_problem(problem),
                    }
                }
            });
            Some((words.as_str(), onclick))
        }
        Some(PathStep::Act(..)) | None => None,
    };
    html! {
        <div class="suggestion">
            if let Some((words, onclick)) = next {
                <span>{ "Try next:" }</span>
                <button type="button" class="pill" {onclick}>{ words }</button>
            }
            if let Some(demonstration) = props.demonstration {
                { demonstration_button(&props.session, demonstration, "demonstration-offer") }
            }
            if props.offers_tour {
                <button
                    type="button"
                    class="pill tour-offer"
                    onclick={props.session.on_click(GuideRequest::Tour)}
                >
                    { "Take the tour" }
                </button>
            }
        </div>
    }
}

#[inline(never)]
pub(crate) fn demonstration_button(
    session: &Session,
    demonstration: Demonstration,
    class: &'static str,
) -> Html {
    let session = session.clone();
    let onclick = Callback::from(move |event: MouseEvent| {
        // This button can appear under the pointer in the middle of a double click.
        if event.detail() < 2 {
            keep_keyboard_focus(&event);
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
