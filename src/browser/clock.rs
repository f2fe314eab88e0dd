//! Reads and formats real time, as opposed to the cluster's simulated time.

use js_sys::Date;
use wasm_bindgen::JsValue;

use crate::browser::dom;

/// Returns the milliseconds since the app was opened, or 0 if there's no window.
pub(crate) fn now_ms() -> f64 {
    let performance = dom::window().and_then(|window| window.performance());
    performance.map_or(0.0, |performance| performance.now())
}

/// Formats a Unix timestamp as a date and time in the browser's locale.
pub(crate) fn format_local_time(unix_ms: f64) -> String {
    Date::new(&unix_ms.into()).to_locale_string("default", &JsValue::UNDEFINED).into()
}
