//! Controls of what a run may not permit: a challenge allows some actions, or forbids some.
//!
//! The page says at its root what is permitted, as a context. A control is inside a [`Permit`], which disables it where
//! its action would be refused, and says why.

use yew::prelude::{Html, Properties, component, html, use_context};

use kvorum::format::sentences::sentence;
use kvorum::playground::{Action, Permission};

/// What the run that is shown permits; `None` where everything can be done.
pub type Permitted = Option<Permission>;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// What the controls do, or something that is written with the same first word.
    pub action: Option<Action>,
    pub children: Html,
}

#[component]
pub fn Permit(props: &Props) -> Html {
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
