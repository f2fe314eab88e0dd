//! Tests the store with many clients at once.

use serde_json::json;
use test_server::{Client, send_in_parallel};

use crate::servers::{BACKENDS, Server};

#[test]
fn concurrent_reads_and_overwrites_leave_every_key_in_the_store() {
    const CLIENTS: usize = 64;
    const KEYS: usize = 40;

    let write = |client: &mut Client, number: usize| {
        client.fetch_ok(&format!("POST /set?key=k{}&value={number:0100}", number % KEYS), "");
    };
    let overwrite_or_read_missing_key = |client: &mut Client, number: usize| {
        if number.is_multiple_of(4) {
            write(client, number);
        } else {
            assert_eq!(client.fetch_status(&format!("GET /get?key=k{number}")), 404);
        }
    };

    for backend in BACKENDS {
        let server = Server::with_backend(backend, 3);
        let connect = || server.client();

        send_in_parallel(CLIENTS, connect, 0..KEYS, write);
        send_in_parallel(CLIENTS, connect, KEYS..10 * KEYS, overwrite_or_read_missing_key);

        // Both listings are complete, and the checker found no violations.
        let mut client = connect();
        assert_eq!(client.fetch_json("GET /keys")["keys"].as_array().unwrap().len(), KEYS);
        assert_eq!(client.fetch_ok("GET /dump", "").lines().count(), KEYS);
        assert_eq!(client.fetch_json("GET /cluster")["broken"], json!([]));

        // The store also accepts concurrent writes with a JSON body, and a read with one.
        send_in_parallel(20, connect, 0..KEYS, |client, number| {
            let body = json!({ "key": format!("k{number}"), "value": "blue" });
            client.fetch_ok("POST /set", &body.to_string());
        });
        let response = client.fetch_ok("POST /get", r#"{"key":"k0"}"#);
        assert_eq!(response.trim_end(), r#"{"value":"blue"}"#);
    }
}
