//! Reads a request's body, with limits on size and time. Hyper's own timeout covers only the
//! headers.

use std::future::poll_fn;
use std::pin::Pin;
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::http::StatusCode;
use tokio::time::timeout;

/// How long to wait for more of a body. A slow upload can take longer than this overall.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads a body of at most `max_bytes`. On failure, returns the status and message to respond with.
pub(crate) async fn read(body: Body, max_bytes: usize) -> Result<Bytes, (StatusCode, String)> {
    read_with_limits(body, max_bytes, STALL_TIMEOUT).await
}

/// Reads a body, giving up if it exceeds `max_bytes` or nothing arrives for `stall_timeout`.
async fn read_with_limits(
    mut body: Body,
    max_bytes: usize,
    stall_timeout: Duration,
) -> Result<Bytes, (StatusCode, String)> {
    let error = |status: StatusCode, problem: &str| {
        Err((status, format!("the request body {problem}, so nothing was changed")))
    };

    let too_long =
        || error(StatusCode::PAYLOAD_TOO_LARGE, &format!("is longer than {max_bytes} bytes"));

    // A chunked body doesn't announce its length, so that's checked again as it arrives.
    if body.size_hint().lower() > max_bytes as u64 {
        return too_long();
    }

    let mut bytes = Vec::new();
    loop {
        let next_frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context));
        let Ok(frame) = timeout(stall_timeout, next_frame).await else {
            let problem = format!("stalled for {} seconds", stall_timeout.as_secs());
            return error(StatusCode::REQUEST_TIMEOUT, &problem);
        };

        match frame {
            Some(Ok(frame)) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
            Some(Err(_)) => return error(StatusCode::BAD_REQUEST, "is incomplete"),
            None => return Ok(bytes.into()),
        }

        if bytes.len() > max_bytes {
            return too_long();
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::routing::post;

    use super::*;
    use crate::http::tests::exchange;

    #[tokio::test]
    async fn an_oversized_stalled_or_malformed_body_is_rejected_and_the_connection_closed() {
        // The limit is 5 bytes. `exchange` fails unless the server closes the connection.
        let echo = |body: Body| read_with_limits(body, 5, Duration::from_millis(300));
        for (framing_and_body, status) in [
            ("content-length: 5\r\n\r\nabcde", 200),
            ("content-length: 6\r\n\r\nabcdef", 413),
            ("content-length: 6\r\n\r\n", 413),
            ("transfer-encoding: chunked\r\n\r\n6\r\nabcdef\r\n", 413),
            ("content-length: 5\r\n\r\nabc", 408),
            ("transfer-encoding: chunked\r\n\r\n1\r\na\r\n", 408),
            ("transfer-encoding: chunked\r\n\r\n1\r\na\r\nx\r\n", 400),
        ] {
            let request = format!("POST / HTTP/1.1\r\nhost: a\r\n{framing_and_body}");
            let router = Router::new().route("/", post(echo));
            let answer = exchange(router, &request, Duration::ZERO).await;
            assert!(
                answer.starts_with(&format!("HTTP/1.1 {status} ")),
                "{framing_and_body}: {answer}"
            );
        }
    }
}
