//! The guide's panel, which shows the text and questions of a lesson, a challenge, the tour, or a
//! class.

use web_sys::KeyboardEvent;
use yew::{Callback, Html, html};

use crate::ui::widgets::text::marked_text::problem_text;

/// The element in a lesson's panel that spells out a message's fields if the cluster view has no
/// room for them. It's filled in by the view's renderer.
pub(crate) const PANEL_CALLOUT_ID: &str = "panel-callout";

/// The panel's content. The text and the outcome aren't live regions, because the announcer reads
/// them out in order with everything else (`app/runtime/announcer/narration.rs`).
#[derive(Default)]
pub(crate) struct GuideParts {
    pub(crate) title: String,
    /// The step counter (`.guide-step`) and the small buttons (`.guide-small`).
    pub(crate) beside_title: Html,
    /// The main text.
    pub(crate) text: Html,
    /// The result of a question, or a caption.
    pub(crate) outcome: Html,
    /// A problem, which is shown as an alert.
    pub(crate) problem: Option<String>,
    /// A question's answers (`.answers`), the row of buttons (`.guide-buttons`), or both.
    pub(crate) buttons: Html,
    /// Content for the teacher only.
    pub(crate) aside: Html,
}

/// Renders the guide's panel. The stylesheet reads `kind` and `state`, and the panel is hidden if
/// there's no `kind`.
pub(crate) fn guide_panel(
    accessible_name: &'static str,
    (kind, state): (Option<&'static str>, &'static str),
    parts: GuideParts,
    onkeydown: Callback<KeyboardEvent>,
) -> Html {
    html! {
        <section
            class="guide"
            aria-label={accessible_name}
            hidden={kind.is_none()}
            data-kind={kind}
            data-state={state}
            {onkeydown}
        >
            <div class="guide-head">
                <h2 class="guide-title" hidden={parts.title.is_empty()}>{ parts.title }</h2>
                { parts.beside_title }
            </div>
            <div class="guide-said">
                <div class="guide-text" dir="auto" tabindex="-1">{ parts.text }</div>
                if kind == Some("lesson") {
                    <p id={PANEL_CALLOUT_ID} class="panel-callout" translate="no" />
                }
                <div
                    class="guide-outcome"
                >
                    { parts.outcome }
                </div>
                <p class="guide-trouble problem" role="alert">
                    { problem_text(parts.problem.as_deref()) }
                </p>
            </div>
            { parts.buttons }
            { parts.aside }
        </section>
    }
}
