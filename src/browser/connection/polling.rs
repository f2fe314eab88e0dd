//! HTTP polling: each request carries the page's outgoing messages, and each response the hub's.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use js_sys::{ArrayBuffer, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{RequestInit, Response};

use super::{ConnectionEvent, OnEvent};
use crate::browser::{dom, random};

/// The hub's status code for a connection that has ended.
const GONE: u16 = 410;

/// Polls until it is dropped.
pub(super) struct Polling(Rc<PollingState>);

#[derive(Default)]
struct PollingState {
    to_send: RefCell<Vec<u8>>,
    has_ended: Cell<bool>,
}

impl Polling {
    pub(super) fn start(path: &str, on_event: OnEvent) -> Self {
        let state = Rc::<PollingState>::default();
        let polling = Self(Rc::clone(&state));
        let address = format!("{path}/poll?id={}", random::id());
        spawn_local(async move {
            let mut is_open = false;
            while !state.has_ended.get() {
                let answer = ask(&address, &state.to_send.take()).await;
                if state.has_ended.get() {
                    return;
                }
                match answer {
                    Ok(messages) => {
                        if !std::mem::replace(&mut is_open, true) {
                            on_event(ConnectionEvent::Open);
                        }
                        for message in kvorum_hub_protocol::split(&messages).unwrap_or_default() {
                            on_event(ConnectionEvent::Message(message.to_vec()));
                        }
                    }
                    Err(reason) => return on_event(ConnectionEvent::Closed(reason)),
                }
            }
        });
        polling
    }

    pub(super) fn send(&self, message: &[u8]) {
        kvorum_hub_protocol::add(&mut self.0.to_send.borrow_mut(), message);
    }
}

impl Drop for Polling {
    fn drop(&mut self) {
        self.0.has_ended.set(true);
    }
}

/// Sends one poll, and returns the hub's messages. Fails with the hub's reason if it has ended the
/// connection, or with `None` if no hub answers.
async fn ask(address: &str, body: &[u8]) -> Result<Vec<u8>, Option<String>> {
    let lost = |_: JsValue| None;
    let init = RequestInit::new();
    init.set_method("POST");
    init.set_body(&Uint8Array::from(body));
    let window = dom::window().ok_or(None)?;
    let answer =
        JsFuture::from(window.fetch_with_str_and_init(address, &init)).await.map_err(lost)?;
    let answer: Response = answer.dyn_into().map_err(lost)?;
    if answer.ok() {
        let bytes = JsFuture::from(answer.array_buffer().map_err(lost)?).await.map_err(lost)?;
        return Ok(Uint8Array::new(bytes.unchecked_ref::<ArrayBuffer>()).to_vec());
    }
    let reason = JsFuture::from(answer.text().map_err(lost)?).await.map_err(lost)?;
    Err(reason.as_string().filter(|reason| answer.status() == GONE && !reason.is_empty()))
}
