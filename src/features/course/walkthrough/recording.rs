//! The guide's panel while a walkthrough is being recorded.

use kvorum_course::RecordingStatus;
use kvorum_determinism::text::counts::counted;
use yew::{Callback, Html, html};

use crate::features::course::buttons::{button, on_click};
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::ui::widgets::bar::{GuideParts, guide_panel};
use crate::ui::widgets::button::plain_button;

/// Renders the panel for a recording. It handles no keys, so that a stray key press can't end the
/// recording.
#[inline(never)]
pub(crate) fn recording_bar(status: &RecordingStatus, on_request: &Callback<GuideRequest>) -> Html {
    let on_finish = on_click(on_request, GuideRequest::Walkthrough(WalkthroughRequest::Finish));
    let on_cancel = on_click(on_request, GuideRequest::Leave);
    let cancel_title = "Discard this recording and keep the cluster";

    let parts = GuideParts {
        title: "Recording".to_string(),
        beside_title: html! { <span class="guide-step">{ &status.title }</span> },
        text: instructions(status),
        buttons: html! {
            <div class="guide-buttons">
                { button("button", "Cancel", cancel_title, on_cancel) }
                { plain_button("button primary end", "Done: write captions", on_finish) }
            </div>
        },
        ..GuideParts::default()
    };
    guide_panel("Recording", (Some("recording"), "ready"), parts, Callback::noop())
}

/// Tells the teacher how to begin, or which action was recorded last.
fn instructions(status: &RecordingStatus) -> Html {
    let Some(last_action) = &status.last_action else {
        return html! {
            <span key="none">
                { "Do something to the cluster. Each action and its effects become one step." }
                { if status.kept_steps == 0 { " The election is the first step." } else { "" } }
            </span>
        };
    };

    let actions = counted(status.action_count as u64, "action", "actions");
    html! {
        <span key="some">
            <span>{ format!("{actions} recorded, most recently ") }</span>
            <code translate="no">{ last_action }</code>
            <span>{ ". Let it play out before you continue." }</span>
        </span>
    }
}
