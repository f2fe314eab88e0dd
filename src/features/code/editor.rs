//! The custom element `<code-editor>`. Its JavaScript (`assets/editor`) is loaded when the mode
//! *Code* opens.
//!
//! | part of its interface | meaning |
//! |---|---|
//! | property `value` | the text |
//! | event `change` | the user has changed the text |
//! | attribute `marks` | one mark a row: `ran 12`, or `wrong 12` with optional words after it |
//! | `reveal(line, takesFocus)` | scrolls to a line; never away from a user who types, unless it takes the focus |

use js_sys::{Function, Reflect};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, NodeRef};

use crate::browser::{dev_server, script};

/// Loads the script, and reports whether it has arrived.
pub(super) fn load(done: Callback<bool>) {
    spawn_local(async move {
        dev_server::wait_for_engine(|| ()).await;
        done.emit(script::load("#kvorum-editor").await);
    });
}

/// A handle to the element. Each method returns `None` while the element isn't mounted.
#[derive(Default)]
pub(super) struct Editor(pub(super) NodeRef);

impl Editor {
    pub(super) fn text(&self) -> Option<String> {
        Reflect::get(self.0.get()?.as_ref(), &"value".into()).ok()?.as_string()
    }

    pub(super) fn set_text(&self, text: &str) -> Option<()> {
        Reflect::set(self.0.get()?.as_ref(), &"value".into(), &text.into()).ok().map(drop)
    }

    pub(super) fn reveal(&self, line: u32, takes_focus: bool) -> Option<()> {
        let element = self.0.get()?;
        let reveal: Function = Reflect::get(&element, &"reveal".into()).ok()?.unchecked_into();
        reveal.call2(&element, &line.into(), &takes_focus.into()).ok().map(drop)
    }
}
