//! One step of a demonstration with clients, in the guide's panel.

use kvorum_course::demonstrations::Page;
use kvorum_playground::view::Subject;
use yew::{Callback, Html, Properties, component, html};

use crate::features::course::bar::on_keydown;
use crate::features::course::buttons::{exit_button, next_button, on_click};
use crate::model::guide::request::GuideRequest;
use crate::ui::session::Session;
use crate::ui::widgets::bar::{GuideParts, guide_panel};
use crate::ui::widgets::text::marked_text::formatted_text;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) page: Page,
    /// What has just happened. The panel takes the place of the caption's line.
    pub(crate) caption: Option<String>,
    pub(crate) is_playing: bool,
    pub(crate) session: Session,
}

/// Whether the caption is shown below the page. Between the steps' moments and off the script, the
/// page says nothing about the run. Nor does it explain what happens when the lecturer plays on.
pub(crate) fn needs_caption(page: &Page, is_playing: bool) -> bool {
    page.subject == Subject::default() || is_playing
}

#[component]
pub(crate) fn StoryPanel(Props { page, caption, is_playing, session }: &Props) -> Html {
    let on_request: &Callback<GuideRequest> = &session.sender();

    // Only the button ends a demonstration, so that one key press too many doesn't.
    let on_next =
        if page.is_finished { &on_request.reform(|_| GuideRequest::Leave) } else { on_request };

    let parts = GuideParts {
        title: page.title.to_string(),
        beside_title: html! {
            <>
                <span class="guide-step">{ format!("{} of {}", page.number, page.count) }</span>
                <div class="guide-small">
                    { exit_button(on_request, "Exit and keep the cluster") }
                </div>
            </>
        },
        text: formatted_text(&page.text),
        outcome: html! { if let Some(caption) = caption { <p>{ formatted_text(caption) }</p> } },
        buttons: html! {
            <div class="guide-buttons">
                <button
                    key="back"
                    type="button"
                    class="button"
                    title="Back to the previous step (PgUp)"
                    disabled={page.number == 1}
                    onclick={on_click(on_request, GuideRequest::Back)}
                >
                    { "Back" }
                </button>
                { next_button(on_next, page.next_label) }
            </div>
        },
        ..GuideParts::default()
    };

    let state = if *is_playing { "waiting" } else { "ready" };
    guide_panel("Guide", (Some("story"), state), parts, on_keydown(on_request))
}
