//! Offers the versions of a text that were set aside, such as those from other tabs.

use yew::{Callback, Html, html};

use crate::ui::versions::Versions;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::confirm::ConfirmButton;

#[derive(Clone, Copy)]
pub(crate) enum VersionChoice {
    Switch,
    Discard,
    Restore,
}

/// Tells the user about the other versions, with buttons to switch to them or discard them.
/// If there aren't any, the status region is empty.
pub(crate) fn other_versions(versions: &Versions, on_choice: &Callback<VersionChoice>) -> Html {
    let other_count = versions.count_others();
    let (summary, switch_label, discard_label) = if other_count == 1 {
        ("Both versions are saved.".into(), "Switch to the other version", "Discard the other one")
    } else {
        let summary = format!("All {} versions are saved.", other_count + 1);
        (summary, "Switch to the next version", "Discard the others")
    };
    let on_click = |choice: VersionChoice| on_choice.reform(move |_| choice);

    html! {
        <div class="other-versions" role="status">
            if other_count > 0 {
                <p>{ format!("You have more than one version of this. {summary}") }</p>
                { plain_button("button", switch_label, on_click(VersionChoice::Switch)) }
                <ConfirmButton
                    labels={[discard_label, "Yes, discard"]}
                    on_confirm={on_choice.reform(|()| VersionChoice::Discard)}
                />
            } else if versions.has_discarded() {
                { plain_button("button", "Undo discarding", on_click(VersionChoice::Restore)) }
            }
        </div>
    }
}
