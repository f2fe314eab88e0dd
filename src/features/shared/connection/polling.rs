//! A connection over HTTP polling, for networks that block WebSockets. Each request carries the
//! app's queued messages, and each response carries the server's.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use js_sys::{ArrayBuffer, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{RequestInit, Response};

use super::{ConnectionEvent, OnEvent};
use crate::browser::{dom, random, server};

/// The HTTP statuses with which the server says why it has rejected or closed the connection.
const CLOSING_STATUSES: [u16; 2] = [401, 410];

/// Polls the server until it's dropped.
pub(super) struct Polling(Rc<PollingState>);

#[derive(Default)]
struct PollingState {
    /// The encoded messages that are waiting for the next request.
    outbox: RefCell<Vec<u8>>,
    is_dropped: Cell<bool>,
}

impl Polling {
    pub(super) fn start(path: &str, on_event: OnEvent) -> Self {
        let state = Rc::<PollingState>::default();
        let token = server::token_parameter().map(|token| format!("&{token}")).unwrap_or_default();
        // The ID tells the server which requests belong to the same connection.
        let url = format!("{path}/poll?id={}{token}", random::id());
        spawn_local(poll_until_closed(url, Rc::clone(&state), on_event));
        Self(state)
    }

    /// Queues a message for the next request.
    pub(super) fn send(&self, message: &[u8]) {
        kvorum_server_protocol::add(&mut self.0.outbox.borrow_mut(), message);
    }
}

impl Drop for Polling {
    fn drop(&mut self) {
        self.0.is_dropped.set(true);
    }
}

/// Sends one request after another until a request fails or the connection is dropped. The first
/// successful response opens the connection.
async fn poll_until_closed(url: String, state: Rc<PollingState>, on_event: OnEvent) {
    let mut is_open = false;
    while !state.is_dropped.get() {
        let response = poll_once(&url, &state.outbox.take()).await;
        if state.is_dropped.get() {
            return;
        }
        let messages = match response {
            Ok(messages) => messages,
            Err(reason) => return on_event(ConnectionEvent::Closed(reason)),
        };

        if !is_open {
            is_open = true;
            on_event(ConnectionEvent::Open);
        }
        for message in kvorum_server_protocol::split(&messages).unwrap_or_default() {
            on_event(ConnectionEvent::Message(message.to_vec()));
        }
    }
}

/// Posts `body` and returns the server's encoded messages. The error is the server's reason for
/// closing the connection, or `None` if the request failed in any other way.
async fn poll_once(url: &str, body: &[u8]) -> Result<Vec<u8>, Option<String>> {
    let no_reason = |_: JsValue| None;

    let options = RequestInit::new();
    options.set_method("POST");
    options.set_body(&Uint8Array::from(body));
    let request = dom::window().ok_or(None)?.fetch_with_str_and_init(url, &options);
    let response = JsFuture::from(request).await.map_err(no_reason)?;
    let response: Response = response.dyn_into().map_err(no_reason)?;

    if !response.ok() {
        let text = JsFuture::from(response.text().map_err(no_reason)?).await.map_err(no_reason)?;
        let is_closed = CLOSING_STATUSES.contains(&response.status());
        return Err(text.as_string().filter(|text| is_closed && !text.is_empty()));
    }

    let buffer = response.array_buffer().map_err(no_reason)?;
    let buffer = JsFuture::from(buffer).await.map_err(no_reason)?;
    Ok(Uint8Array::new(buffer.unchecked_ref::<ArrayBuffer>()).to_vec())
}
