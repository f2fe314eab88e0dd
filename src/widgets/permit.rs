//! Controls of what a run may not permit: a challenge allows some actions, or forbids some.
//!
//! The page says at its root what is permitted, as a context. A control is inside a [`Permit`], which disables it where
//! its action would be refused, and says why.

use kvorum_playground::Permission;
use kvorum_render::format::sentences::sentence;
use kvorum_sim::cluster::Action;
use yew::prelude::{Html, Properties, component, html, use_context};

/// What the run that is shown permits; `None` where everything can be done.
pub(crate) type Permitted = Option<Permission>;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// What the controls do, or something that is written with the same first word.
    pub(crate) action: Option<Action>,
    pub(crate) children: Html,
}

#[component]
pub(crate) fn Permit(props: &Props) -> Html {
    let permission = use_context::<Permitted>().flatten();
    let refuses = |permission: &Permission| {
        props.action.as_ref().is_some_and(|action| !permission.allows(action))
    };
    match permission.filter(refuses) {
        Some(permission) => disabled(props, &permission),
        None => props.children.clone(),
    }
}

#[inline(never)]
fn disabled(props: &Props, permission: &Permission) -> Html {
    let why = sentence(&permission.to_string());
    // The element is that of the browser for several controls: it disables all in it, and names the group for whoever
    // can't see it. A click on it is none on what is below.
    let onclick = |event: web_sys::MouseEvent| event.stop_propagation();
    html! {
        <fieldset class="not-permitted" disabled=true title={why.clone()} aria-label={why} {onclick}>{ props.children.clone() }</fieldset>
    }
}
