//! Keys from an input method. `model/keys/press.rs` tests the keyboard layouts.

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use super::mounted::MountedApp;

/// Presses ArrowDown in the console, and returns whether the app handled the key.
fn is_arrow_handled(options: &str) -> bool {
    let code = format!(
        "const key = {{ key: 'ArrowDown', bubbles: true, cancelable: true, {options} }};
         return !document.querySelector('#console').dispatchEvent(new KeyboardEvent('keydown', key));"
    );
    Function::new_no_args(&code).call0(&JsValue::NULL).expect("it runs").is_truthy()
}

#[wasm_bindgen_test]
async fn keys_are_ignored_during_a_composition() {
    let app = MountedApp::with("seed=42&paused").await;
    app.click("Console").await;
    app.fill("#console", "set city 東").await;
    assert!(!is_arrow_handled("isComposing: true"));
    assert!(!is_arrow_handled("keyCode: 229"), "Safari reports the last key this way");
    assert!(is_arrow_handled(""));
}
