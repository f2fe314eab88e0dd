//! Broadcast channels to other windows of this browser that show a page of the same origin.

use gloo_events::EventListener;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{BroadcastChannel, MessageEvent};

use super::{ConnectionEvent, OnEvent};

pub(super) struct Windows {
    incoming: BroadcastChannel,
    outgoing: BroadcastChannel,
    _listener: EventListener,
}

impl Windows {
    /// Returns `None` if the browser has no broadcast channels.
    pub(super) fn open(incoming: &str, outgoing: &str, on_event: OnEvent) -> Option<Self> {
        let (incoming, outgoing) =
            (BroadcastChannel::new(incoming).ok()?, BroadcastChannel::new(outgoing).ok()?);
        let opened = on_event.clone();
        let listener = EventListener::new(&incoming, "message", move |event| {
            let data = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
            if let Some(bytes) = data.and_then(|data| data.dyn_into::<Uint8Array>().ok()) {
                on_event(ConnectionEvent::Message(bytes.to_vec()));
            }
        });
        // Report `Open` asynchronously, so that the caller has the connection by then.
        spawn_local(async move { opened(ConnectionEvent::Open) });
        Some(Self { incoming, outgoing, _listener: listener })
    }

    pub(super) fn send(&self, message: &[u8]) {
        // Bytes can always be cloned into another window.
        let _ = self.outgoing.post_message(&Uint8Array::from(message));
    }
}

impl Drop for Windows {
    fn drop(&mut self) {
        self.incoming.close();
        self.outgoing.close();
    }
}
