//! A stream that adds an explanation to the empty responses with which hyper refuses malformed
//! requests. Those never reach a handler or middleware, so the response is patched on the socket.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use crate::open_files::Permit;

/// The explanations, by the start of the response.
const REFUSALS: [(&[u8], &str); 3] = [
    (b"HTTP/1.1 400 ", "this request is malformed\n"),
    (
        b"HTTP/1.1 414 ",
        "the URL is too long; send long values in the body, for example with curl --data\n",
    ),
    (b"HTTP/1.1 431 ", "the request headers are too long\n"),
];

pub(crate) struct ExplainingStream {
    stream: TcpStream,
    /// The unwritten rest of a patched response.
    pending: Vec<u8>,
    /// It stays with the socket, which outlives its HTTP connection as a WebSocket.
    _permit: Permit,
}

impl ExplainingStream {
    pub(crate) fn new(stream: TcpStream, permit: Permit) -> Self {
        Self { stream, pending: Vec::new(), _permit: permit }
    }

    fn write_pending(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.pending.is_empty() {
            let written = ready!(Pin::new(&mut self.stream).poll_write(context, &self.pending))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.pending.drain(..written);
        }
        Poll::Ready(Ok(()))
    }
}

/// Adds the explanation to a refusal with an empty body; `None` for any other response.
fn with_explanation(answer: &[u8]) -> Option<Vec<u8>> {
    const NOTHING: &str = "content-length: 0\r\n";
    let (_, words) = REFUSALS.iter().find(|(status, _)| answer.starts_with(status))?;
    let head = std::str::from_utf8(answer).ok()?.strip_suffix("\r\n\r\n")?;
    let head = format!("{head}\r\n");
    let length =
        format!("content-type: text/plain; charset=utf-8\r\ncontent-length: {}\r\n", words.len());
    head.contains(NOTHING)
        .then(|| format!("{}\r\n{words}", head.replace(NOTHING, &length)).into_bytes())
}

impl AsyncRead for ExplainingStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for ExplainingStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.write_pending(context))?;
        let Some(words) = with_explanation(bytes) else {
            return Pin::new(&mut self.stream).poll_write(context, bytes);
        };
        self.pending = words;
        // The patched response is written on flush or shutdown.
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.write_pending(context))?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.write_pending(context))?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::Router;

    use crate::http::tests::exchange;

    #[tokio::test]
    async fn a_request_that_cannot_be_read_is_answered_in_words() {
        let long =
            format!("GET /set?key=k&value={} HTTP/1.1\r\nhost: a\r\n\r\n", "v".repeat(70_000));
        for (request, status, words) in [
            (&*long, "414", "--data"),
            ("what is this?\r\n\r\n", "400", "this request is malformed"),
        ] {
            let answer = exchange(Router::new(), request, Duration::ZERO).await;
            let (head, body) = answer.split_once("\r\n\r\n").unwrap();
            assert!(head.starts_with(&format!("HTTP/1.1 {status} ")), "{answer}");
            assert!(body.contains(words), "{answer}");
            assert!(head.contains(&format!("content-length: {}", body.len())), "{answer}");
        }
    }
}
