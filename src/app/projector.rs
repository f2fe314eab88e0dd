//! The parts of the page that are shown only for a projector, or only in a frame of another page.

use gloo_events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, MouseEvent, UrlSearchParams};
use yew::prelude::{Html, html};

use crate::browser::page;
use crate::course::guide::Guided;
use crate::state::screen::Screen;

/// A link to the whole page, shown where a frame has only a part of it. `guided`: the lesson at its present step, or the
/// challenge, that the page is to begin with.
pub(crate) fn way_out(screen: &Screen, guided: Option<Guided>) -> Html {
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
            guided.step.iter().for_each(|step| query.set("step", &step.to_string()));
        }
        String::from(query.to_string())
    });
    let link = page::link().unwrap_or_default();
    let href = format!("{}?{}{link}", page::address(), query.unwrap_or_default());
    html! {
        <nav class="way-out" aria-label="The whole page">
            <a {href} target="_blank" rel="noopener">{ "Open in Kvorum" }</a>
        </nav>
    }
}

/// Darkens all but what is around the pointer.
pub(crate) fn spotlight(screen: &Screen) -> Html {
    html! { <div class="spotlight" aria-hidden="true" hidden={!screen.spotlight} /> }
}

/// Lets the spotlight follow the pointer, for as long as the listener is kept.
pub(crate) fn follow_pointer() -> Option<EventListener> {
    let document = page::window()?.document()?;
    let home = document.clone();
    Some(EventListener::new(&document, "pointermove", move |event| {
        let light = home.query_selector(".spotlight:not([hidden])").ok().flatten();
        let light = light.and_then(|light| light.dyn_into::<HtmlElement>().ok());
        if let Some((light, event)) = light.zip(event.dyn_ref::<MouseEvent>()) {
            for (name, place) in [("--x", event.client_x()), ("--y", event.client_y())] {
                // The browser accepts every length.
                let _ = light.style().set_property(name, &format!("{place}px"));
            }
        }
    }))
}
