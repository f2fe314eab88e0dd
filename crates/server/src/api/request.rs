//! Reads a request to the HTTP API from its connection.

use axum::body::Body;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::header::CONTENT_TYPE;
use kvorum_api::body::{check_parameter_count, parse_body, parse_txn_body};
use kvorum_api::{ApiResponse, RealClient, Route, parameter_text, parse_form};
use kvorum_server_protocol::LIMITS;

use crate::api::body;

type Parameters = Vec<(String, String)>;

pub(super) struct ParsedRequest {
    pub(super) route: Route,
    /// The name that the program has given itself, if any.
    pub(super) client_name: Option<String>,
}

/// Parses a request for `path`, using the parameters in both its query string and its body. If the
/// request is invalid, returns the error response to send.
pub(super) async fn parse_request(
    path: &str,
    request: Request,
) -> Result<ParsedRequest, ApiResponse> {
    Route::check_method(request.method().as_str(), path)?;

    let parameters = read_parameters(path, request).await?;
    let route = Route::parse(path, &parameters)?;
    let client_name = RealClient::name_in(&route, &parameters)?;
    Ok(ParsedRequest { route, client_name })
}

async fn read_parameters(path: &str, request: Request) -> Result<Parameters, ApiResponse> {
    let (head, body) = request.into_parts();
    let body = body::read(body, LIMITS.request_bytes)
        .await
        .map_err(|(status, message)| ApiResponse::error(status.as_u16(), message))?;

    let query = head.uri.query().unwrap_or_default();
    let mut parameters = parse_form(query.as_bytes())?;

    let content_type = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    if path == "txn" {
        parameters.push(parse_txn_body(&body, &parameters)?);
    } else if content_type.is_some_and(|value| value.starts_with("multipart/form-data")) {
        let request = Request::from_parts(head, Body::from(body));
        parameters.extend(parse_multipart(request).await?);
    } else {
        parameters.extend(parse_body(&body)?);
    }

    check_parameter_count(&parameters)?;
    Ok(parameters)
}

/// Parses a multipart form, such as one sent by `curl -F`.
async fn parse_multipart(request: Request) -> Result<Parameters, ApiResponse> {
    let invalid = || {
        let problem = "the multipart form is incomplete, or one of its parts has no name";
        ApiResponse::bad_request(problem.to_string())
    };
    let mut form = Multipart::from_request(request, &()).await.map_err(|_| invalid())?;

    let mut parameters = Vec::new();
    while let Some(field) = form.next_field().await.map_err(|_| invalid())? {
        let name = field.name().ok_or_else(invalid)?.to_string();
        let bytes = field.bytes().await.map_err(|_| invalid())?;

        // If the value isn't text, the error message quotes the start of the field's name.
        let value = parameter_text(&format!("`{name:.40}`"), &bytes)?;
        parameters.push((name, value.to_string()));
    }
    Ok(parameters)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_multipart_form_is_parsed_unless_it_is_truncated() {
        let body = "--x\r\ncontent-disposition: form-data; name=\"key\"\r\n\r\na b\r\n\
            --x\r\ncontent-disposition: form-data; name=\"value\"\r\n\r\n1\r\n2\r\n--x--\r\n";
        let request = |body: &str| {
            let request =
                Request::post("/set").header("content-type", "multipart/form-data; boundary=x");
            read_parameters("set", request.body(Body::from(body.to_string())).unwrap())
        };
        let pair = |a: &str, b: &str| (a.to_string(), b.to_string());

        let whole = request(body).await.unwrap();
        assert_eq!(whole, [pair("key", "a b"), pair("value", "1\r\n2")]);

        // This cuts the body off in the middle of its second part.
        assert_eq!(request(&body[..70]).await.unwrap_err().status(), 400);
    }

    #[tokio::test]
    async fn a_declared_charset_makes_no_difference() {
        for charset in ["UTF-8", "ISO-8859-1", "windows-1251"] {
            let read = |form: &'static str| {
                let kind = format!("application/x-www-form-urlencoded; charset={charset}");
                let request = Request::post("/get").header(CONTENT_TYPE, kind);
                read_parameters("set", request.body(Body::from(form)).unwrap())
            };

            assert_eq!(read("key=%C3%A4").await, parse_body("key=ä".as_bytes()), "{charset}");
            assert_eq!(read("key=%E4").await.unwrap_err().status(), 400, "{charset}");
        }
    }
}
