//! Offers the versions of a text that were written in other tabs.

use yew::{Callback, Html, html};

use crate::ui::versions::Versions;
use crate::ui::widgets::confirm::ConfirmButton;

#[derive(Clone, Copy)]
pub(crate) enum VersionChoice {
    Switch,
    Discard,
}

pub(crate) fn other_versions(versions: &Versions, on_choice: &Callback<VersionChoice>) -> Html {
    let count = versions.count_others();
    let (text, switch, discard) = if count == 1 {
        ("Both versions are saved.".into(), "Switch to the other version", "Discard the other one")
    } else {
        let text = format!("All {} versions are saved.", count + 1);
        (text, "Switch to the next version", "Discard the others")
    };
    html! {
        <div class="other-versions" role="status">
            if count > 0 {
                <p>{ format!("You also edited this in another tab. {text}") }</p>
                <button
                    type="button"
                    class="button"
                    onclick={on_choice.reform(|_| VersionChoice::Switch)}
                >
                    { switch }
                </button>
                <ConfirmButton
                    labels={[discard, "Yes, discard"]}
                    on_confirm={on_choice.reform(|()| VersionChoice::Discard)}
                />
            }
        </div>
    }
}
