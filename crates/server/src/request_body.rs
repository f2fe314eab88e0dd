//! Reads a request's body within limits of size and time. Hyper's own timeout covers only the head.

use std::future::poll_fn;
use std::pin::Pin;
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::StatusCode;
use tokio::time::timeout;

/// The longest pause within a body. A slow upload may take longer as a whole.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The error is the response to send instead.
pub(crate) async fn read(body: Body, max_bytes: usize) -> Result<Bytes, (StatusCode, String)> {
    read_within(body, max_bytes, STALL_TIMEOUT).await
}

async fn read_within(
    mut body: Body,
    max_bytes: usize,
    max_pause: Duration,
) -> Result<Bytes, (StatusCode, String)> {
    let mut bytes = Vec::new();
    let (status, why) = loop {
        let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context));
        match timeout(max_pause, frame).await {
            Ok(None) => return Ok(bytes.into()),
            Ok(Some(Ok(frame))) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
            Ok(Some(Err(_))) => break (StatusCode::BAD_REQUEST, "is incomplete".to_string()),
            Err(_) => {
                let why = format!("stalled for {} seconds", max_pause.as_secs());
                break (StatusCode::REQUEST_TIMEOUT, why);
            }
        }
        if bytes.len() > max_bytes {
            break (StatusCode::PAYLOAD_TOO_LARGE, format!("is longer than {max_bytes} bytes"));
        }
    };
    Err((status, format!("the request body {why}, so nothing was changed")))
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::routing::post;

    use super::*;
    use crate::http::tests::exchange;

    #[tokio::test]
    async fn a_body_that_stalls_breaks_or_overflows_is_refused_and_its_connection_ends() {
        let echo = |body: Body| read_within(body, 5, Duration::from_millis(300));
        for (rest, status) in [
            ("content-length: 5\r\n\r\nabcde", 200),
            ("content-length: 6\r\n\r\nabcdef", 413),
            ("content-length: 5\r\n\r\nabc", 408),
            ("transfer-encoding: chunked\r\n\r\n1\r\na\r\n", 408),
            ("transfer-encoding: chunked\r\n\r\n1\r\na\r\nx\r\n", 400),
        ] {
            let request = format!("POST / HTTP/1.1\r\nhost: a\r\n{rest}");
            let router = Router::new().route("/", post(echo));
            let answer = exchange(router, &request, Duration::ZERO).await;
            assert!(answer.starts_with(&format!("HTTP/1.1 {status} ")), "{rest}: {answer}");
        }
    }
}
