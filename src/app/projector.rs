//! The parts of the page that appear only on a projector, or only when it is embedded in another
//! page.

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{MouseEvent, UrlSearchParams};
use yew::{Html, html};

use crate::browser::page;
use crate::features::course::guide::CourseAddress;
use crate::model::layout::screen::Screen;

/// The link from an embedded page to the full page. `guided` is the lesson with its current step,
/// or the challenge, that the full page should open.
pub(crate) fn full_page_link(screen: &Screen, guided: Option<CourseAddress>) -> Html {
    if screen.embed.is_none() {
        return html! { <span hidden=true /> };
    }
    let query = UrlSearchParams::new_with_str(&page::query()).ok();
    let query = query.map(|query| {
        query.delete("embed");
        if let Some(guided) = &guided {
            for name in ["lesson", "challenge", "step"] {
                query.delete(name);
            }
            query.set(guided.kind, guided.id.as_str());
            if let Some(step) = guided.step {
                query.set("step", &step.to_string());
            }
        }
        String::from(query.to_string())
    });
    let link = page::link().or_else(page::talk_link).unwrap_or_default();
    let href = format!("{}?{}{link}", page::address(), query.unwrap_or_default());
    html! {
        <nav class="way-out" aria-label="Full app">
            <a {href} target="_blank" rel="noopener">{ "Open in Kvorum" }</a>
        </nav>
    }
}

/// Darkens everything except the area around the pointer.
pub(crate) fn spotlight(screen: &Screen) -> Html {
    html! { <div class="spotlight" aria-hidden="true" hidden={!screen.spotlight} /> }
}

/// Moves the spotlight with the pointer, until the listener is dropped.
pub(crate) fn follow_pointer() -> Option<EventListener> {
    let document = page::document()?;
    Some(EventListener::new(&document, "pointermove", move |event| {
        let light = page::find_html(".spotlight:not([hidden])");
        if let Some((light, event)) = light.zip(event.dyn_ref::<MouseEvent>()) {
            for (name, place) in [("--x", event.client_x()), ("--y", event.client_y())] {
                // The browser accepts every length.
                let _ = light.style().set_property(name, &format!("{place}px"));
            }
        }
    }))
}
