//! Disables the controls whose actions the run does not permit, as in a challenge that allows or
//! forbids some.
//!
//! The root component provides the permission as a context. A [`Permit`] wraps a control, disables
//! it if its action would be refused, and says why.

use kvorum_playground::Permission;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use yew::{Html, Properties, component, html, use_context};

/// The permission of the shown run; `None` if everything is allowed.
pub(crate) type PermissionContext = Option<Permission>;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The controls' action, or any action with the same command word.
    pub(crate) action: Option<Action>,
    pub(crate) children: Html,
}

#[component]
pub(crate) fn Permit(props: &Props) -> Html {
    let permission = use_context::<PermissionContext>().flatten();
    let unavailable_reason = |permission: &Permission| {
        props.action.as_ref().is_some_and(|action| !permission.allows(action))
    };
    match permission.filter(unavailable_reason) {
        Some(permission) => disabled(props, &permission),
        None => props.children.clone(),
    }
}

#[inline(never)]
fn disabled(props: &Props, permission: &Permission) -> Html {
    let why = sentence(&permission.to_string());
    // A disabled fieldset disables all controls in it, and labels the group for screen readers.
    // Clicks on it must not reach the elements below.
    let onclick = |event: web_sys::MouseEvent| event.stop_propagation();
    html! {
        <fieldset
            class="not-permitted"
            disabled=true
            title={why.clone()}
            aria-label={why}
            {onclick}
        >
            { props.children.clone() }
        </fieldset>
    }
}
