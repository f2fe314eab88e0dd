use super::*;
use crate::app::bundle::bundle;

fn start() -> (Server, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    (Server::start(vec![listener]), address)
}

fn send(address: SocketAddr, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

fn get(address: SocketAddr, path: &str) -> String {
    io::read_to_string(send(address, &format!("GET {path} HTTP/1.1\r\nHost: here\r\n\r\n")))
        .unwrap()
}

fn files(name: &str, content: &str) -> Files {
    [(name.to_owned(), content.into())].into()
}

/// Puts a hub behind the server that answers one request with the lines of its head and the next
/// `body` bytes.
fn echoing_hub(server: &Server, body: u64) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    server.set_backend(BackendState::Listening(listener.local_addr().unwrap()));
    thread::spawn(move || {
        let (stream, _) = listener.accept().unwrap();
        let mut reader = BufReader::new(&stream);
        let head = Request::read(&mut reader).unwrap().unwrap().lines.concat();
        io::copy(&mut head.as_slice().chain(reader.take(body)), &mut &stream).unwrap();
    });
}

#[test]
fn a_browser_that_comes_early_is_told_and_reloads_when_the_build_changes() {
    let (server, address) = start();
    let early = get(address, "/");
    assert!(early.starts_with("HTTP/1.1 503") && early.contains("is being built"), "{early}");
    assert!(early.contains("location.reload()"), "{early}");
    assert!(early.contains(&format!("fetch({STATUS_ROUTE:?})")), "{early}");
    server.set_status("Compiling: 3 of 7.");
    assert!(get(address, STATUS_ROUTE).ends_with("\r\n\r\nCompiling: 3 of 7."));

    let build = || get(address, BUILD_ROUTE).rsplit('\n').next().unwrap().to_owned();
    server.publish_app("<head></head>five cards".into(), files("a.wasm", "one"));
    let (first, page) = (build(), get(address, "/?seed=7"));
    assert!(page.starts_with("HTTP/1.1 200") && page.ends_with("five cards"), "{page}");
    assert!(page.contains(&format!("build !== \"{first}\"")), "{page}");
    let file = get(address, "/a.wasm");
    assert!(file.contains("application/wasm") && file.ends_with("\r\n\r\none"), "{file}");

    server.publish_app("<head></head>five cards".into(), files("a.wasm", "one"));
    assert_eq!(build(), first);
    server.publish_app("<head></head>five cards".into(), files("a.wasm", "two"));
    assert_ne!(build(), first);
}

#[test]
fn an_optimized_module_replaces_the_draft_without_a_reload() {
    let (server, address) = start();
    let module = |it| BoundModule { script: format!("{it} js"), wasm: format!("{it} wasm").into() };
    let (page, draft) = bundle(&crate::repository().unwrap(), &module("draft")).unwrap();
    server.publish_app(page, draft.clone());
    let build = get(address, BUILD_ROUTE);
    server.replace_module(&module("optimized"));
    assert_eq!(get(address, BUILD_ROUTE), build);
    let files = Arc::clone(&server.site().files);
    let changed: Vec<_> = draft.keys().filter(|name| draft[*name] != files[*name]).collect();
    assert_eq!(changed.len(), 2, "{changed:?}");
    for name in changed {
        let expected = String::from_utf8_lossy(&draft[name]).replace("draft", "optimized");
        assert!(get(address, &format!("/{name}")).ends_with(&expected), "{name}");
    }
}

#[test]
fn a_terminal_gets_a_sentence_until_the_hub_is_there() {
    let (server, address) = start();
    server.publish_app("<head></head>".into(), Files::new());
    let early = get(address, "/set?key=a&value=1");
    assert!(early.starts_with("HTTP/1.1 503") && early.ends_with(BACKEND_NOT_READY), "{early}");
    assert!(get(address, "/").contains(BACKEND_BUILDING_TAG));
    server.set_backend(BackendState::Failed);
    assert!(get(address, "/get?key=a").ends_with(BACKEND_FAILED));

    echoing_hub(&server, 5);
    assert!(!get(address, "/").contains(BACKEND_BUILDING_TAG));
    let request = "POST /set HTTP/1.1\r\nConnection: keep-alive\r\nContent-Length: 5\r\n\r\nkey=a";
    assert_eq!(
        io::read_to_string(send(address, request)).unwrap(),
        "POST /set HTTP/1.1\r\nContent-Length: 5\r\nconnection: close\r\nkey=a"
    );
}

#[test]
fn the_websocket_of_a_page_waits_for_the_hub_and_stays_open() {
    let (server, address) = start();
    let head = "GET /hub/page HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n";
    let mut socket = send(address, &format!("{head}\r\n"));
    // Another request is answered meanwhile.
    assert!(get(address, "/keys").ends_with(BACKEND_NOT_READY));
    echoing_hub(&server, 5);
    let mut echoed = vec![0; head.len()];
    socket.read_exact(&mut echoed).unwrap();
    assert_eq!(echoed, head.as_bytes());
    socket.write_all(b"frame").unwrap();
    assert_eq!(io::read_to_string(socket).unwrap(), "frame");
}

#[test]
fn a_terminal_reaches_a_new_hub_only_after_the_page_that_has_waited() {
    let (server, address) = start();
    let _page = send(address, "GET /hub/page HTTP/1.1\r\n\r\n");
    while !server.site().is_tab_joining {
        thread::yield_now();
    }
    let hub = TcpListener::bind("127.0.0.1:0").unwrap();
    server.set_backend(BackendState::Listening(hub.local_addr().unwrap()));
    let next_path =
        || Request::read(&mut BufReader::new(hub.accept().unwrap().0)).unwrap().unwrap().path;
    assert_eq!(next_path(), "/hub/page");

    let _terminal = send(address, "GET /set HTTP/1.1\r\n\r\n");
    // A request that is not held would overtake the page's next one.
    get(address, BUILD_ROUTE);
    let _poll = send(address, "POST /hub/page/poll HTTP/1.1\r\n\r\n");
    assert_eq!(next_path(), "/hub/page/poll");
    get(address, JOINED_ROUTE);
    assert!(!server.site().is_tab_joining);
    assert_eq!(next_path(), "/set");
}

#[test]
fn the_engine_is_missing_until_it_is_built_for_the_present_page() {
    let (server, address) = start();
    let has_engine = || get(address, "/code-engine.wasm").starts_with("HTTP/1.1 200");
    assert!(get(address, "/code-engine.wasm").starts_with("HTTP/1.1 404"));
    server.publish_lazy_assets(files("code-engine.wasm", "engine"));
    assert!(has_engine());
    let head =
        io::read_to_string(send(address, "HEAD /code-engine.wasm HTTP/1.1\r\n\r\n")).unwrap();
    assert!(head.contains("content-length: 6") && head.ends_with("\r\n\r\n"), "{head}");
    server.publish_app(String::new(), Files::new());
    assert!(!has_engine());
}

/// Sends a request over loopback, but has the server treat it as coming from another machine.
fn get_as_remote_peer(server: &Server, path: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::scope(|scope| {
        scope.spawn(|| server.handle_connection(&listener.accept().unwrap().0, Peer::Remote));
        get(address, path)
    })
}

#[test]
fn another_machine_gets_the_app_but_not_the_api() {
    let (server, address) = start();
    let page = r#"<head><meta name="kvorum-hub" content="here"></head>"#;
    server.publish_app(page.into(), files("a.wasm", "module"));

    let remote_page = get_as_remote_peer(&server, "/");
    assert!(remote_page.contains(r#"content="none""#), "{remote_page}");
    assert!(!remote_page.contains(BACKEND_BUILDING_TAG), "{remote_page}");
    assert!(get_as_remote_peer(&server, "/a.wasm").ends_with("module"));
    assert!(get_as_remote_peer(&server, BUILD_ROUTE).starts_with("HTTP/1.1 200"));

    echoing_hub(&server, 0);
    for path in ["/set?key=a&value=1", "/dump", "/hub/page", "/hub/page/poll", JOINED_ROUTE] {
        let response = get_as_remote_peer(&server, path);
        assert!(response.starts_with("HTTP/1.1 403"), "{path}: {response}");
    }

    assert!(get(address, "/").contains(r#"content="here""#));
    assert!(get(address, "/dump").starts_with("GET /dump"));
}

#[test]
fn another_site_can_link_to_the_app_but_not_use_or_frame_it() {
    let (server, address) = start();
    server.publish_app("five cards".into(), Files::new());
    let navigate = |request: &str, site: &str, destination: &str| {
        let head = format!(
            "{request} HTTP/1.1\r\nSec-Fetch-Site: {site}\r\nSec-Fetch-Mode: navigate\r\n\
             Sec-Fetch-Dest: {destination}\r\n\r\n"
        );
        io::read_to_string(send(address, &head)).unwrap()
    };

    for site in ["cross-site", "same-site"] {
        for request in ["GET /", "GET /?seed=7", "GET /index.html"] {
            let response = navigate(request, site, "document");
            assert!(response.contains("Open this link in Kvorum?"), "{response}");
            assert!(response.contains("cross-origin-opener-policy: same-origin"), "{response}");
        }
        for (request, destination) in
            [("GET /", "iframe"), ("POST /", "document"), ("GET /set", "document")]
        {
            let response = navigate(request, site, destination);
            assert!(response.starts_with("HTTP/1.1 403"), "{request}: {response}");
        }
    }

    assert!(navigate("GET /", "none", "document").ends_with("five cards"));
    // The dialog for embedding a run previews the app in a frame.
    assert!(navigate("GET /", "same-origin", "iframe").ends_with("five cards"));
    assert!(get(address, "/").contains("frame-ancestors 'self'"));
}
