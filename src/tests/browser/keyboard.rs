//! Key presses from an input method editor (IME). `model/keys/press.rs` tests the keyboard layouts.

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::MountedApp;

/// Presses ArrowDown in the console, and returns whether the app handled the key. `event_fields`
/// is JavaScript that adds fields to the event.
fn app_handles_arrow_down(event_fields: &str) -> bool {
    let code = format!(
        "const key = {{ key: 'ArrowDown', bubbles: true, cancelable: true, {event_fields} }};
         return !document.querySelector('#console').dispatchEvent(new KeyboardEvent('keydown', key));"
    );
    Function::new_no_args(&code).call0(&JsValue::NULL).expect("it runs").is_truthy()
}

#[wasm_bindgen_test]
async fn the_console_ignores_keys_during_ime_composition() {
    let app = MountedApp::mount("seed=42&paused").await;
    app.click("Console").await;
    app.fill("#console", "set city 東").await;

    // The IME needs the arrow keys for choosing a character.
    assert!(!app_handles_arrow_down("isComposing: true"));
    assert!(!app_handles_arrow_down("keyCode: 229"), "Safari reports the last key this way");

    // Outside a composition, the console handles the same key.
    assert!(app_handles_arrow_down(""));
}
