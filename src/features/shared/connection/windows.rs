//! A connection over broadcast channels, which reach this browser's other windows from the same
//! origin.

use gloo_events::EventListener;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::{BroadcastChannel, MessageEvent};

use super::{ConnectionEvent, OnEvent};

/// One broadcast channel for each direction. Both close when this is dropped.
pub(super) struct WindowChannels {
    incoming: BroadcastChannel,
    outgoing: BroadcastChannel,
    _listener: EventListener,
}

impl WindowChannels {
    /// Opens the channels with these names. Returns `None` if the browser doesn't support them.
    pub(super) fn open(incoming: &str, outgoing: &str, on_event: OnEvent) -> Option<Self> {
        let incoming = BroadcastChannel::new(incoming).ok()?;
        let outgoing = BroadcastChannel::new(outgoing).ok()?;

        let on_open = on_event.clone();
        let listener = EventListener::new(&incoming, "message", move |event| {
            let data = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
            if let Some(bytes) = data.and_then(|data| data.dyn_into::<Uint8Array>().ok()) {
                on_event(ConnectionEvent::Message(bytes.to_vec()));
            }
        });

        // Report `Open` asynchronously, so that the caller has the connection by then.
        spawn_local(async move { on_open(ConnectionEvent::Open) });
        Some(Self { incoming, outgoing, _listener: listener })
    }

    pub(super) fn send(&self, message: &[u8]) {
        // Posting fails for values that can't be cloned, but bytes always can be.
        let _ = self.outgoing.post_message(&Uint8Array::from(message));
    }
}

impl Drop for WindowChannels {
    fn drop(&mut self) {
        self.incoming.close();
        self.outgoing.close();
    }
}
