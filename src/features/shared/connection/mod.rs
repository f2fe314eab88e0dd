//! Connections that carry binary messages, either to the Kvorum server that served the app or to
//! other windows of the same browser.

mod polling;
mod socket;
mod windows;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use polling::Polling;
use socket::Socket;
use windows::WindowChannels;

pub(crate) enum ConnectionEvent {
    Open,
    Message(Vec<u8>),
    /// The connection has ended or couldn't be opened. Contains the peer's reason, if it gave one.
    Closed(Option<String>),
}

type OnEvent = Rc<dyn Fn(ConnectionEvent)>;

/// A connection that closes when it's dropped.
pub(crate) struct Connection(Transport);

enum Transport {
    Server {
        socket: Option<Socket>,
        /// The fallback, which starts only if the WebSocket can't connect.
        polling: Rc<RefCell<Option<Polling>>>,
    },
    /// Contains `None` if the browser doesn't support broadcast channels.
    Windows(Option<WindowChannels>),
}

impl Connection {
    /// Connects to `path` on the Kvorum server with a WebSocket, and falls back to polling if the
    /// network blocks that.
    pub(crate) fn to_server(
        path: &'static str,
        on_event: impl Fn(ConnectionEvent) + 'static,
    ) -> Self {
        let on_event: OnEvent = Rc::new(on_event);

        let polling: Rc<RefCell<Option<Polling>>> = Rc::default();
        let start_polling = {
            let polling = Rc::downgrade(&polling);
            let on_event = Rc::clone(&on_event);
            move || {
                if let Some(polling) = polling.upgrade() {
                    *polling.borrow_mut() = Some(Polling::start(path, Rc::clone(&on_event)));
                }
            }
        };

        let has_opened = Cell::new(false);
        let on_socket_event: OnEvent = {
            let start_polling = start_polling.clone();
            Rc::new(move |event| match event {
                // The socket never got through, so try polling before we report a failure.
                ConnectionEvent::Closed(None) if !has_opened.get() => start_polling(),
                event => {
                    has_opened.set(true);
                    on_event(event);
                }
            })
        };

        let socket = Socket::connect(path, &on_socket_event);
        if socket.is_none() {
            start_polling();
        }
        Self(Transport::Server { socket, polling })
    }

    /// Connects to other windows of this browser. The connection receives on the broadcast channel
    /// named `incoming` and sends on the one named `outgoing`.
    pub(crate) fn to_windows(
        incoming: &str,
        outgoing: &str,
        on_event: impl Fn(ConnectionEvent) + 'static,
    ) -> Self {
        Self(Transport::Windows(WindowChannels::open(incoming, outgoing, Rc::new(on_event))))
    }

    /// Sends a message, or drops it if the connection couldn't be opened.
    pub(crate) fn send(&self, message: &[u8]) {
        match &self.0 {
            Transport::Server { socket, polling } => {
                // Polling starts only after the socket has failed, so it takes precedence.
                if let Some(polling) = &*polling.borrow() {
                    polling.send(message);
                } else if let Some(socket) = socket {
                    socket.send(message);
                }
            }
            Transport::Windows(Some(channels)) => channels.send(message),
            Transport::Windows(None) => {}
        }
    }
}
