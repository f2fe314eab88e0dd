//! Inputs for longer texts, typed or from a file.

use gloo_file::Blob;
use kvorum_script::text::decode;
use wasm_bindgen_futures::spawn_local;
use web_sys::{HtmlInputElement, HtmlTextAreaElement, InputEvent};
use yew::TargetCast;
use yew::prelude::{Callback, Html, html};

/// A field of several lines.
pub(crate) fn area(label: &str, value: &str, rows: u8, on_typed: Callback<String>) -> Html {
    let oninput = Callback::from(move |event: InputEvent| {
        if let Some(area) = event.target_dyn_into::<HtmlTextAreaElement>() {
            on_typed.emit(area.value());
        }
    });
    html! {
        <label class="field"><span>{ label.to_string() }</span>
            <textarea rows={rows.to_string()} maxlength="20000" value={value.to_string()} {oninput} spellcheck="false" />
        </label>
    }
}

/// A button that opens a text file of at most `most` bytes, and emits its text or an error message.
pub(crate) fn open_file(
    label: &'static str,
    most: usize,
    on_text: Callback<Result<String, String>>,
) -> Html {
    let onchange = Callback::from(move |event: yew::Event| {
        let Some(input) = event.target_dyn_into::<HtmlInputElement>() else { return };
        if let Some(file) = input.files().and_then(|files| files.get(0)) {
            read(file, most, on_text.clone());
        }
        // So that the same file can be chosen again.
        input.set_value("");
    });
    html! {
        <label class="button file-button">{ label }
            <input type="file" class="hidden" accept=".kvorum,.txt,.json,text/plain" {onchange} />
        </label>
    }
}

fn read(file: web_sys::File, most: usize, on_text: Callback<Result<String, String>>) {
    if file.size() > most as f64 {
        return on_text.emit(Err("This file is too large.".to_string()));
    }
    let blob = Blob::from(web_sys::Blob::from(file));
    spawn_local(async move {
        let bytes = gloo_file::futures::read_as_bytes(&blob).await;
        let text = bytes.map(|bytes| decode(&bytes).0.into_owned());
        on_text.emit(text.map_err(|_| "This file can't be read.".to_string()));
    });
}
