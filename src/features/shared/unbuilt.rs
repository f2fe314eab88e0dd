//! Placeholders for the features that a draft of the app leaves out.
//!
//! To show the first picture sooner, `cargo xtask serve` starts with a build that lacks the Cargo
//! feature `extras`: grading, opening files, and exports. The whole app follows in the background.
//! The user gets it by reloading, and keeps their run. We don't reload automatically, because a
//! class may be watching.

use wasm_bindgen_futures::spawn_local;
use yew::{Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser::{dev_server, tab};
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, close_callback};

#[derive(Properties, PartialEq)]
struct Props {
    feature: &'static str,
}

/// A button that says that `feature` is still being built, and reloads the app once it's ready.
#[component]
fn UnbuiltButton(&Props { feature }: &Props) -> Html {
    let is_built = use_state_eq(|| false);
    use_effect_with(is_built.setter(), |is_built| {
        let is_built = is_built.clone();
        spawn_local(async move {
            dev_server::wait_for_whole_app().await;
            is_built.set(true);
        });
    });

    let status = if *is_built { "reload to use it" } else { "still being built" };
    html! {
        <button type="button" class="button" disabled={!*is_built} onclick={|_| tab::reload()}>
            { format!("{feature}: {status}") }
        </button>
    }
}

pub(crate) fn button(feature: &'static str) -> Html {
    html! { <UnbuiltButton {feature} /> }
}

/// Stands in for a whole dialog. `opening` has the same meaning as for a [`Dialog`].
pub(crate) fn dialog(session: &Session, title: &'static str, opening: Option<u32>) -> Html {
    let on_close = close_callback(session);
    html! {
        if opening.is_some() {
            <Dialog class="dialog small" id="unbuilt-title" {title} {opening} {on_close}>
                <p>{ "This part of the app is built last. Reloading keeps your run." }</p>
                <div class="dialog-foot">{ button(title) }</div>
            </Dialog>
        }
    }
}
