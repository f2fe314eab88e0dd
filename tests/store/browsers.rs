//! Sends the requests that a browser makes for another site, or on speculation.

use std::net::SocketAddr;

use test_server::Client;

use crate::servers::{Backend, Server, app_folder, free_address, kvorum, wait_until};

const WRITE: &str = "GET /set?key=k&value=1";

fn with_class(test: impl FnOnce(SocketAddr)) {
    let folder = app_folder();
    let address = free_address();
    let arguments = format!("class --listen {address} --data data --no-open --with-parent");
    let _server = test_server::Server::start(&mut kvorum(folder.path(), &arguments));
    wait_until("the class", || Client::new(address).fetch_status("GET /health") == 200);
    test(address);
}

/// Browsers send neither `Origin` nor `Sec-Fetch-Site` when they load an image from these hosts.
#[test]
fn a_class_serves_no_api_at_an_address_where_browsers_do_not_mark_requests() {
    with_class(|address| {
        for host in ["[::ffff:7f00:1]", "[::ffff:127.0.0.1]", "0.0.0.0", "[::]", "192.0.2.1"] {
            let mut image = Client::new(address).with_host(&format!("{host}:{}", address.port()));

            for request in [WRITE, "GET /delete/?key=k", "GET /dump", "GET /cluster"] {
                image.assert_response(request, 403, "localhost or 127.0.0.1");
            }
            image.assert_response("GET /", 200, "kvorum-hub");
        }

        Client::new(address).assert_response("GET /get?key=k", 404, "Key not found");
    });
}

#[test]
fn a_class_forbids_other_sites_to_frame_it() {
    with_class(|address| {
        for request in ["GET /", "GET /index.html"] {
            let response = Client::new(address).with_host("192.0.2.1").fetch(request, b"").unwrap();
            assert_eq!(response.header("x-frame-options"), Some("SAMEORIGIN"), "{request}");
        }
    });
}

#[test]
fn a_browser_that_only_sends_a_referrer_cannot_write_for_another_site() {
    let server = Server::with_backend(Backend::BuiltIn, 1);
    let from = |page: &str| server.app_client().with_header("referer", page);

    from("http://localhost:3000/").assert_response(WRITE, 403, "other websites");
    server.client().assert_response("GET /get?key=k", 404, "Key not found");

    from(&format!("http://{}/", server.app_address)).assert_response(WRITE, 200, "success");
}

#[test]
fn a_prefetch_never_writes() {
    let server = Server::with_backend(Backend::BuiltIn, 1);
    server.app_client().fetch_ok("GET /set?key=k&value=old", "");

    for (name, value) in [
        ("sec-purpose", "prefetch"),
        ("sec-purpose", "prefetch;prerender"),
        ("purpose", "prefetch"),
        ("x-purpose", "preview"),
        ("x-moz", "prefetch"),
    ] {
        let mut browser = server.app_client().with_header(name, value);

        for request in [WRITE, "GET /set/?key=k&value=1", "GET /delete?key=k"] {
            browser.assert_response(request, 403, "a prefetch can't change the store");
        }
        browser.assert_response("GET /get?key=k", 200, "old");
    }
}
