//! Disables the controls for actions that the run doesn't permit, such as those that a challenge
//! forbids.
//!
//! The root component provides the permission as a context. A [`Permit`] wraps a control, disables
//! it if its action would be rejected, and says why.

use kvorum_playground::Permission;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use yew::{Html, Properties, component, html, use_context};

/// What the current run permits, or `None` if everything is allowed.
pub(crate) type PermissionContext = Option<Permission>;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The controls' action, or any action with the same command word.
    pub(crate) action: Option<Action>,
    pub(crate) children: Html,
}

/// Renders its children, and disables them if the run doesn't permit their action.
#[component]
pub(crate) fn Permit(props: &Props) -> Html {
    let permission = use_context::<PermissionContext>().flatten();

    if let Some(permission) = &permission
        && let Some(action) = &props.action
        && !permission.allows(action)
    {
        return disabled(props, permission);
    }
    props.children.clone()
}

/// Wraps the children in a fieldset, which disables them all and gives screen readers the reason.
#[inline(never)]
fn disabled(props: &Props, permission: &Permission) -> Html {
    let reason = sentence(&permission.to_string());
    // A click on a disabled control must not trigger the handlers of the elements around it.
    let onclick = |event: web_sys::MouseEvent| event.stop_propagation();

    html! {
        <fieldset
            class="not-permitted"
            disabled=true
            title={reason.clone()}
            aria-label={reason}
            {onclick}
        >
            { props.children.clone() }
        </fieldset>
    }
}
