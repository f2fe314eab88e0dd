//! The guide's panel while a walkthrough is being recorded.

use kvorum_course::RecordingStatus;
use kvorum_determinism::text::counts::counted;
use yew::{Callback, Html, html};

use crate::features::course::buttons::{button, on_click};
use crate::model::guide::request::{GuideRequest, WalkthroughRequest};
use crate::ui::widgets::bar::{Parts, bar};

/// The panel handles no keys, so that a stray one can't end the recording.
#[inline(never)]
pub(crate) fn recording_bar(status: &RecordingStatus, on_ask: &Callback<GuideRequest>) -> Html {
    let on_finish = on_ask
        .reform(|_: web_sys::MouseEvent| GuideRequest::Walkthrough(WalkthroughRequest::Finish));
    let actions = counted(status.actions as u64, "action", "actions");
    let text = match &status.last {
        None => html! {
            <span key="none">
                { "Do something to the cluster. Each action and its effects become one step." }
                { if status.kept == 0 { " The election is the first step." } else { "" } }
            </span>
        },
        Some(last) => html! {
            <span key="some">
                <span>{ format!("{actions} recorded, most recently ") }</span>
                <code translate="no">{ last }</code>
                <span>{ ". Let it play out before you continue." }</span>
            </span>
        },
    };
    let cancel_title = "Discard this recording and keep the cluster";
    let parts = Parts {
        title: "Recording".to_string(),
        beside_title: html! { <span class="guide-step">{ &status.title }</span> },
        text,
        buttons: html! {
            <div class="guide-buttons">
                { button("button", "Cancel", cancel_title, on_click(on_ask, GuideRequest::Leave)) }
                <button type="button" class="button primary end" onclick={on_finish}>
                    { "Done: write captions" }
                </button>
            </div>
        },
        ..Parts::default()
    };
    bar("Recording", (Some("recording"), "ready"), parts, Callback::noop())
}
