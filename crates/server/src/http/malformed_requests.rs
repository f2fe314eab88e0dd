//! Explains why a malformed request was rejected.
//!
//! Hyper rejects such a request with an empty response before it reaches any handler or middleware.
//! To add an explanation, we have to patch the response as it's written to the socket.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::http::Socket;

/// The start of each status line that we patch, and the explanation to add.
const EXPLANATIONS: [(&[u8], &str); 3] = [
    (b"HTTP/1.1 400 ", "this request is malformed\n"),
    (
        b"HTTP/1.1 414 ",
        "the URL is too long; send long values in the body, for example with curl --data\n",
    ),
    (b"HTTP/1.1 431 ", "the request headers are too long\n"),
];

/// A TCP stream that adds an explanation to hyper's empty error responses.
pub(crate) struct ExplainingStream {
    stream: Socket,
    /// The part of a patched response that hasn't been written yet.
    pending: Vec<u8>,
}

impl ExplainingStream {
    pub(crate) fn new(stream: Socket) -> Self {
        Self { stream, pending: Vec::new() }
    }

    pub(crate) fn into_socket(self) -> Socket {
        self.stream
    }

    /// Finishes writing the patched response, if there is one.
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

/// If `response` is one of hyper's empty error responses, returns a copy with an explanation as its
/// body.
fn with_explanation(response: &[u8]) -> Option<Vec<u8>> {
    const EMPTY_BODY_HEADER: &str = "content-length: 0\r\n";

    let (_, explanation) =
        EXPLANATIONS.iter().find(|(status_line, _)| response.starts_with(status_line))?;

    // A response without a body ends with the blank line that follows its headers.
    let head = std::str::from_utf8(response).ok()?.strip_suffix("\r\n")?;
    if !head.ends_with("\r\n") || !head.contains(EMPTY_BODY_HEADER) {
        return None;
    }

    let body_headers = format!(
        "content-type: text/plain; charset=utf-8\r\ncontent-length: {}\r\n",
        explanation.len()
    );
    let head = head.replace(EMPTY_BODY_HEADER, &body_headers);
    Some(format!("{head}\r\n{explanation}").into_bytes())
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

        let Some(patched) = with_explanation(bytes) else {
            return Pin::new(&mut self.stream).poll_write(context, bytes);
        };

        // Report the original as written. The patched response goes out with the next write, flush,
        // or shutdown.
        self.pending = patched;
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
    use expect_test::expect;

    use crate::http::tests::exchange;

    #[tokio::test]
    async fn an_unparsable_request_gets_a_response_that_explains_why() {
        let long =
            format!("GET /set?key=k&value={} HTTP/1.1\r\nhost: a\r\n\r\n", "v".repeat(70_000));
        let too_long = expect![[r#"
            the URL is too long; send long values in the body, for example with curl --data
        "#]];
        let malformed = expect![[r#"
            this request is malformed
        "#]];

        for (request, status, explanation) in
            [(&*long, "414", too_long), ("what is this?\r\n\r\n", "400", malformed)]
        {
            let answer = exchange(Router::new(), request, Duration::ZERO).await;

            let (head, body) = answer.split_once("\r\n\r\n").unwrap();
            assert!(head.starts_with(&format!("HTTP/1.1 {status} ")), "{answer}");
            explanation.assert_eq(body);
            assert!(head.contains(&format!("content-length: {}", body.len())), "{answer}");
        }
    }
}
