//! A key or a value comes back as it was sent, or is refused, however a request carries it.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;

use serde_json::{Value, json};
use test_server::{Client, http_get, http_request};

use crate::support::start_server;

#[derive(Clone, Copy, Debug)]
enum Format {
    Query,
    Form,
    UnescapedForm,
    Json,
    Multipart,
}

const FORMATS: [Format; 5] =
    [Format::Query, Format::Form, Format::UnescapedForm, Format::Json, Format::Multipart];

fn escaped(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat()
}

fn json_string(bytes: &[u8]) -> Vec<u8> {
    let escape = |byte: &u8| match byte {
        ..b' ' => format!("\\u{byte:04x}").into_bytes(),
        _ => vec![*byte],
    };
    [b'"'].into_iter().chain(bytes.iter().flat_map(escape)).chain([b'"']).collect()
}

async fn set(hub: SocketAddr, format: Format, key: &[u8], value: &[u8]) -> (u16, String) {
    let form = format!("key={}&value={}", escaped(key), escaped(value));
    let mut client = Client::new(hub);
    let body = match format {
        Format::Query => return http_get(hub, &format!("/set?{form}")).await,
        Format::Form => form.into_bytes(),
        Format::UnescapedForm => [b"key=", key, b"&value=", value].concat(),
        Format::Json => {
            [b"{\"key\":", &json_string(key)[..], b",\"value\":", &json_string(value), b"}"]
                .concat()
        }
        Format::Multipart => {
            client = client.with_header("content-type", "multipart/form-data; boundary=x");
            let head = &b"--x\r\ncontent-disposition: form-data; name="[..];
            let key = [head, b"\"key\"\r\n\r\n", key, b"\r\n"].concat();
            [&key, head, b"\"value\"\r\n\r\n", value, b"\r\n--x--\r\n"].concat()
        }
    };
    let answer = client.fetch_async("POST /set", &body).await.unwrap();
    (answer.status, answer.into_text())
}

#[tokio::test]
async fn text_round_trips_in_every_request_format() {
    let hub = start_server().await;
    let utf8 = ["a\rb", "a\r", "\u{feff}a", "a\0b\0", " a\t ", "a\u{a0}", "1\r\n2\n", "❤\u{fffd}"];

    // Text that isn't UTF-8 is read as Windows-1252.
    let legacy: [(&[u8], &str); 4] = [
        (b"K\xf6ln\r5 \x80", "Köln\r5 €"),
        (b"\xe4\xf6\xfc\xdf", "äöüß"),
        (b"\x84gro\xdf\x93", "„groß“"),
        (b"\xab\xa0\xe9t\xe9\xa0\xbb", "«\u{a0}été\u{a0}»"),
    ];

    for (bytes, text) in utf8.map(|text| (text.as_bytes(), text)).into_iter().chain(legacy) {
        for format in FORMATS {
            assert_eq!(set(hub, format, bytes, bytes).await.0, 200, "{format:?} {text:?}");
            let stored: Value = serde_json::from_str(&http_get(hub, "/dump").await.1).unwrap();
            assert_eq!(stored, json!({ "key": text, "value": text }), "{format:?}");

            // Empty the store for the next case.
            assert_eq!(
                http_request(hub, "POST /delete", &format!("key={}", escaped(bytes))).await.0,
                200
            );
        }
    }
}

#[tokio::test]
async fn binary_data_and_broken_utf8_are_rejected_with_advice() {
    let hub = start_server().await;
    let cases: [(&[u8], &str); 7] = [
        (b"\x89PNG\r\n\x1a\n\x00\x80\xff", "Base64"),
        (b"\x1f\x8b\x08", "Base64"),
        (b"a\x81b", "Base64"),
        (b"\xff\xfea\0", "UTF-8"),
        (b"K\xc3\xb6ln K\xf6ln", "UTF-8"),
        (b"\xe6\x97\xa5\xe6\x9c", "UTF-8"),
        (b"\xef\xbb\xbf\xf6", "UTF-8"),
    ];

    for (bytes, advice) in cases {
        for format in FORMATS {
            for (key, value) in [(bytes, &b"v"[..]), (b"k", bytes)] {
                let (status, why) = set(hub, format, key, value).await;
                assert!(status == 400 && why.contains(advice), "{format:?} {bytes:?}: {why}");
            }
        }
    }

    assert_eq!(http_get(hub, "/dump").await.1, "");
}

#[tokio::test]
async fn responses_forbid_caching() {
    let mut client = Client::new(start_server().await);
    for request in ["GET /get?key=k", "GET /set?key=k&value=v", "GET /dump", "PUT /set", "GET /x"] {
        let answer = client.fetch_async(request, b"").await.unwrap();
        assert_eq!(answer.header("cache-control"), Some("no-store"), "{request}");
    }
}
