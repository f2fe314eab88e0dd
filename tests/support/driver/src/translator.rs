//! A browser's translation of the page, simulated by `translator.js`.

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
    /// Puts every translatable text between « and », until the page is loaded again.
    pub async fn translate(&self, translator: Translator) -> WebDriverResult<()> {
        let script = format!("({SCRIPT})(arguments[0])");
        self.driver().execute(script, vec![json!(translator)]).await.map(drop)
    }

    /// Waits until the element with this CSS selector is translated, and contains the translation
    /// of these words.
    pub async fn shows_translated(&self, selector: &str, words: &str) -> WebDriverResult<()> {
        const SHOWS: &str = "(selector, words) => {
            const element = document.querySelector(selector);
            if (!element?.textContent.includes('«') || !translator.isDone(element)) return null;
            return element.textContent.replace(/[«»]/g, '').includes(words) || null;
        }";
        let what = format!("the translation of {words:?} in {selector}");
        self.awaits(&what, SHOWS, &[json!(selector), json!(words)]).await.map(drop)
    }
}
