//! A connection over a WebSocket.
//!
//! We don't use `gloo-net`, because this takes only three listeners and the app needs nothing else
//! from that crate.

use std::rc::Rc;

use gloo_events::EventListener;
use js_sys::{ArrayBuffer, Uint8Array};
use wasm_bindgen::JsCast;
use web_sys::{BinaryType, CloseEvent, MessageEvent, WebSocket};

use super::{ConnectionEvent, OnEvent};
use crate::browser::{dom, server};

/// A WebSocket that closes when it's dropped.
pub(super) struct Socket {
    socket: WebSocket,
    _listeners: [EventListener; 3],
}

impl Socket {
    /// Connects to `path` on the app's host. Returns `None` if the browser doesn't allow it.
    pub(super) fn connect(path: &str, on_event: &OnEvent) -> Option<Self> {
        let location = dom::window()?.location();
        let scheme = if location.protocol().ok()? == "https:" { "wss:" } else { "ws:" };
        let host = location.host().ok()?;
        let query = server::token_parameter().map(|token| format!("?{token}")).unwrap_or_default();
        let socket = WebSocket::new(&format!("{scheme}//{host}{path}{query}")).ok()?;
        socket.set_binary_type(BinaryType::Arraybuffer);

        let [on_open, on_message, on_close] = [(); 3].map(|()| Rc::clone(on_event));
        let listeners = [
            EventListener::once(&socket, "open", move |_| on_open(ConnectionEvent::Open)),
            EventListener::new(&socket, "message", move |event| {
                let data = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
                if let Some(bytes) = data.and_then(|data| data.dyn_into::<ArrayBuffer>().ok()) {
                    on_message(ConnectionEvent::Message(Uint8Array::new(&bytes).to_vec()));
                }
            }),
            EventListener::once(&socket, "close", move |event| {
                let reason = event.dyn_ref::<CloseEvent>().map(CloseEvent::reason);
                on_close(ConnectionEvent::Closed(reason.filter(|reason| !reason.is_empty())));
            }),
        ];
        Some(Self { socket, _listeners: listeners })
    }

    pub(super) fn send(&self, message: &[u8]) {
        // A failed send means a lost connection, which the close event reports.
        let _ = self.socket.send_with_u8_array(message);
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let _ = self.socket.close();
    }
}
