//! The parts of the app that appear only in projector mode, or only when it's embedded in another
//! page.

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{MouseEvent, UrlSearchParams};
use yew::{Html, html};

use crate::browser::{dom, url};
use crate::features::course::guide::CourseAddress;
use crate::features::shared::opened_link;
use crate::model::layout::screen::Screen;

/// Renders the link that opens an embedded app in a tab of its own. If the user is in a lesson or a
/// challenge, the link continues from that `course_position`.
pub(crate) fn full_page_link(screen: &Screen, course_position: Option<CourseAddress>) -> Html {
    if screen.embed.is_none() {
        return html! { <span hidden=true /> };
    }

    let query = full_page_query(course_position).unwrap_or_default();
    let fragment =
        opened_link::run_or_trace().or_else(opened_link::walkthrough).unwrap_or_default();
    let href = format!("{}?{query}{fragment}", url::base());

    html! {
        <nav class="way-out" aria-label="Full app">
            <a {href} target="_blank" rel="noopener">{ "Open in Kvorum" }</a>
        </nav>
    }
}

/// The current query string without its `embed` parameter. If a `course_position` is given, it
/// replaces the lesson or challenge that the app was opened with.
fn full_page_query(course_position: Option<CourseAddress>) -> Option<String> {
    let query = UrlSearchParams::new_with_str(&url::query()).ok()?;
    query.delete("embed");

    if let Some(position) = course_position {
        for name in ["lesson", "challenge", "step"] {
            query.delete(name);
        }
        query.set(position.kind, position.id.as_str());
        if let Some(step) = position.step {
            query.set("step", &step.to_string());
        }
    }

    Some(String::from(query.to_string()))
}

/// Renders an overlay that darkens everything except the area around the pointer.
pub(crate) fn spotlight(screen: &Screen) -> Html {
    html! { <div class="spotlight" aria-hidden="true" hidden={!screen.spotlight} /> }
}

/// Moves the spotlight with the pointer, until the listener is dropped.
pub(crate) fn move_spotlight_with_pointer() -> Option<EventListener> {
    let document = dom::document()?;

    Some(EventListener::new(&document, "pointermove", move |event| {
        let Some(spotlight) = dom::find_html(".spotlight:not([hidden])") else { return };
        let Some(event) = event.dyn_ref::<MouseEvent>() else { return };

        for (property, pixels) in [("--x", event.client_x()), ("--y", event.client_y())] {
            // This can't fail, because the browser accepts any length.
            let _ = spotlight.style().set_property(property, &format!("{pixels}px"));
        }
    }))
}
