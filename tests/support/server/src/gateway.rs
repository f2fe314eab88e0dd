//! A reverse proxy that serves another server below a path prefix.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

const NOT_FOUND: &str =
    "HTTP/1.1 404 Not Found\r\nContent-Length: 13\r\nConnection: close\r\n\r\nno such route";

/// Forwards `/kv/PATH` to `/PATH`, and responds to anything else with 404. It stops when dropped.
pub struct ReverseProxy {
    pub address: SocketAddr,
    is_dropped: Arc<AtomicBool>,
}

impl ReverseProxy {
    /// Starts a proxy on a free port. `server` is the host and port to forward requests to.
    pub fn forwarding_to(server: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address = listener.local_addr().expect("an address");
        let gateway = Self { address, is_dropped: Arc::default() };

        let is_dropped = Arc::clone(&gateway.is_dropped);
        let server = server.to_owned();
        thread::spawn(move || {
            let clients = listener.incoming().flatten();
            for client in clients.take_while(|_| !is_dropped.load(Ordering::SeqCst)) {
                // The client notices a failure, because its connection is closed.
                let _ = forward(&client, &server);
            }
        });
        gateway
    }
}

impl Drop for ReverseProxy {
    fn drop(&mut self) {
        self.is_dropped.store(true, Ordering::SeqCst);
        // Wake the thread that's waiting for a connection.
        let _ = TcpStream::connect(self.address);
    }
}

/// Handles one request from `client`. It asks the server to close the connection afterward, so that
/// the response can be copied without being parsed.
fn forward(mut client: &TcpStream, server: &str) -> io::Result<()> {
    let mut reader = BufReader::new(client);
    let mut request_line = String::new();
    reader.read_line(&mut request_line)?;

    let mut headers = String::new();
    let mut body = Vec::new();
    for line in reader.by_ref().lines() {
        let line = line?;
        let Some((name, value)) = line.split_once(": ") else { break };
        if name.eq_ignore_ascii_case("content-length") {
            body.resize(value.parse().map_err(io::Error::other)?, 0);
        }
        if !name.eq_ignore_ascii_case("connection") {
            headers += &format!("{line}\r\n");
        }
    }
    reader.read_exact(&mut body)?;

    let Some((method, rest)) = request_line.split_once(" /kv/") else {
        return client.write_all(NOT_FOUND.as_bytes());
    };
    let mut server = TcpStream::connect(server)?;
    write!(server, "{method} /{rest}{headers}Connection: close\r\n\r\n")?;
    server.write_all(&body)?;
    io::copy(&mut server, &mut client).map(drop)
}
