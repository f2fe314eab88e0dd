//! Wraps the custom element `<code-editor>`, whose JavaScript (`assets/editor`) is loaded when
//! *Code* mode opens.
//!
//! The element has this interface:
//!
//! * The `value` property holds the text, and a `change` event fires when the user edits it.
//! * The `marks` attribute holds one mark per row, either `ran 12` or `wrong 12`. The latter may be
//!   followed by a message.
//! * `reveal(line, takesFocus)` scrolls to a line. Without `takesFocus`, it never scrolls away from
//!   a user who's typing.

use js_sys::{Function, Reflect};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, NodeRef};

use crate::browser::{dev_server, script};

/// Loads the element's script, and reports whether that succeeded.
pub(super) fn load(on_done: Callback<bool>) {
    spawn_local(async move {
        dev_server::wait_for_engine(|| ()).await;
        on_done.emit(script::load("#kvorum-editor").await);
    });
}

/// A handle to the element. Each method returns `None` while the element isn't mounted.
#[derive(Default)]
pub(super) struct Editor {
    pub(super) node_ref: NodeRef,
}

impl Editor {
    pub(super) fn text(&self) -> Option<String> {
        let element = self.node_ref.get()?;
        Reflect::get(&element, &"value".into()).ok()?.as_string()
    }

    pub(super) fn set_text(&self, text: &str) -> Option<()> {
        let element = self.node_ref.get()?;
        Reflect::set(&element, &"value".into(), &text.into()).ok().map(drop)
    }

    pub(super) fn reveal(&self, line: u32, takes_focus: bool) -> Option<()> {
        let element = self.node_ref.get()?;
        let reveal: Function = Reflect::get(&element, &"reveal".into()).ok()?.unchecked_into();
        reveal.call2(&element, &line.into(), &takes_focus.into()).ok().map(drop)
    }
}
