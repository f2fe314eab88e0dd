//! How `dump` and `load` reach the store at an address.

use serde_json::Value;
use test_server::ReverseProxy;

use super::{DUMP, start_store};
use crate::binary;
use crate::folder::{Folder, assert_contains_all, assert_status};

/// Compares the dump with `DUMP` as JSON, because non-ASCII text is escaped on Windows.
#[track_caller]
fn assert_dumps_sample_data(folder: &Folder, url: &str) {
    let parse = |text: &str| serde_json::from_str::<Value>(text).expect(text);
    assert_eq!(parse(&folder.stdout(&format!("dump {url}"), 0)), parse(DUMP), "{url}");
}

#[test]
fn dump_and_load_keep_the_path_prefix_of_a_url() {
    let folder = Folder::with_files(&[("data", DUMP)]);
    let (_server, address) = start_store(&folder);
    let gateway = ReverseProxy::forwarding_to(&address);
    let host = gateway.address;

    // The gateway serves the store under `/kv`.
    for url in [format!("http://{host}/kv"), format!("http://{host}/kv/"), format!("{host}/kv")] {
        assert_eq!(folder.stdout(&format!("load {url} data"), 0), "Loaded 1 key.\n");
        assert_dumps_sample_data(&folder, &url);
    }

    let (_, error) = folder.stdout_and_stderr(&format!("dump http://{host}/other"), 2);
    assert_contains_all(&error, &["/other/dump responded with status 404: no such route"]);
}

#[test]
fn an_address_copied_from_the_app_or_from_curl_has_no_prefix() {
    let folder = Folder::with_files(&[("data", DUMP)]);
    let (_server, address) = start_store(&folder);
    folder.stdout(&format!("load {address} data"), 0);

    for ending in ["/", "/?seed=1", "/#host=ab", "/index.html", "/dump", "/get?key=city"] {
        assert_dumps_sample_data(&folder, &format!("http://{address}{ending}"));
    }
}

#[test]
fn localhost_is_reached_without_the_proxy() {
    let folder = Folder::with_files(&[("data", DUMP)]);
    let (_server, address) = start_store(&folder);
    let url = address.replace("127.0.0.1", "http://localhost");
    // A gateway responds with 404 when it's used as a proxy.
    let proxy = ReverseProxy::forwarding_to(&address);

    for arguments in [format!("load {url} data"), format!("dump {url}")] {
        let mut command = folder.command(&arguments);
        command.env("http_proxy", format!("http://{}", proxy.address));
        command.env_remove("no_proxy").env_remove("NO_PROXY");
        assert_status(binary::output_of(&mut command), 0);
    }
}
