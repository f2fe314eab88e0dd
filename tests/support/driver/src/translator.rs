//! Simulates a browser's built-in page translation, using `translator.js`.

use serde::{Deserialize, Serialize};
use serde_json::json;
use thirtyfour::error::WebDriverResult;

use crate::page::Page;

const SCRIPT: &str = include_str!("translator.js");

/// The browser whose way of replacing text is simulated.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Translator {
    Chrome,
    Firefox,
}

impl Translator {
    pub const ALL: [Self; 2] = [Self::Chrome, Self::Firefox];
}

impl Page {
    /// Wraps all translatable text in « and », including text that appears later, until the page is
    /// reloaded.
    pub async fn translate(&self, translator: Translator) -> WebDriverResult<()> {
        let script = format!("({SCRIPT})(arguments[0])");
        self.driver().execute(script, vec![json!(translator)]).await.map(drop)
    }

    /// Waits until the element matching `selector` is fully translated, and contains the
    /// translation of `original`.
    pub async fn wait_for_translation(
        &self,
        selector: &str,
        original: &str,
    ) -> WebDriverResult<()> {
        const HAS_TRANSLATION: &str = "(selector, original) => {
            const element = document.querySelector(selector);
            if (!element?.textContent.includes('«') || !translator.isDone(element)) return null;
            return element.textContent.replace(/[«»]/g, '').includes(original) || null;
        }";

        let what = format!("the translation of {original:?} in {selector}");
        self.wait_for_js(&what, HAS_TRANSLATION, &[json!(selector), json!(original)])
            .await
            .map(drop)
    }
}
