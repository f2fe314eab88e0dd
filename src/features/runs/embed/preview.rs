//! A working copy of the embed, inside the dialog.

use gloo_events::{EventListener, EventListenerOptions};
use js_sys::Reflect;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::KeyboardEvent;
use yew::{Callback, Html, Properties, component, html};

use crate::browser::keyboard::is_composing;
use crate::browser::url;
use crate::features::runs::embed::frame::Frame;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) frame: Frame,
    pub(super) on_escape: Callback<()>,
}

/// Shows the frame, which loads from this app's URL rather than the public one.
#[component]
pub(super) fn Preview(Props { frame, on_escape }: &Props) -> Html {
    let onload = use_escape_in_frame(on_escape);
    let address = url::base() + &frame.relative_link();
    let (width, height) = frame.size();

    html! {
        <section class="group preview">
            <h3>{ format!("Preview ({width} × {height} pixels)") }</h3>
            <div>
                <iframe
                    key={address.clone()}
                    src={address}
                    title="Preview"
                    tabindex="-1"
                    {onload}
                    width={width.to_string()}
                    height={height.to_string()}
                    style={format!("aspect-ratio: {width} / {height}")}
                />
            </div>
        </section>
    }
}

/// Returns an `onload` handler that makes the Escape key call `on_escape` inside a frame. While the
/// frame has focus, the surrounding dialog receives no key events.
#[yew::hook]
fn use_escape_in_frame(on_escape: &Callback<()>) -> Callback<yew::Event> {
    let listener = yew::use_mut_ref(|| None);
    let on_escape = on_escape.clone();

    // The casts below are unchecked, because `instanceof` fails on objects from another frame.
    Callback::from(move |load_event: yew::Event| {
        let Some(frame) = load_event.target() else { return };
        let window = Reflect::get(&frame, &"contentWindow".into()).ok();
        let Some(window) = window.filter(JsValue::is_object) else { return };

        let on_escape = on_escape.clone();
        let on_keydown = move |event: &yew::Event| {
            let event = event.unchecked_ref::<KeyboardEvent>();
            if event.key() == "Escape" && !is_composing(event) {
                on_escape.emit(());
            }
        };

        // Use the capture phase, because a lesson stops its key events from bubbling.
        let options = EventListenerOptions::run_in_capture_phase();
        let new_listener =
            EventListener::new_with_options(window.unchecked_ref(), "keydown", options, on_keydown);
        listener.replace(Some(new_listener));
    })
}
