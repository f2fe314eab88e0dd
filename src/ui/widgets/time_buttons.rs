//! The buttons for jumping to a moment and for zooming a time axis.

use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_render::format::clock::clock_text;
use yew::{Callback, Html, html};

use crate::ui::session::Session;

/// A button that shows a time and seeks to it.
pub(crate) fn seek_button(session: &Session, at: Time) -> Html {
    let onclick = session.on_click(Input::Seek(at));
    html! {
        <button
            type="button"
            class="button text compact underlined"
            title="Jump to this moment"
            {onclick}
        >
            { clock_text(at) }
        </button>
    }
}

/// The two zoom buttons. `on_zoom` gets `true` for zooming in.
pub(crate) fn zoom_buttons(on_zoom: &Callback<bool>) -> Html {
    let button = |label: &'static str, symbol: &str, zooms_in: bool| {
        let onclick = on_zoom.reform(move |_| zooms_in);
        html! {
            <button
                type="button"
                class="button compact square"
                aria-label={label}
                title={label}
                {onclick}
            >
                { symbol }
            </button>
        }
    };

    html! { <>{ button("Show less time", "+", true) }{ button("Show more time", "−", false) }</> }
}
