//! Which addresses the server passes to a browser, whose command line other users can read.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::thread;
use std::time::Duration;

use test_server::{Client, Server};

use crate::process::{STAND_IN_APP, kvorum, parse_host_link};

#[test]
fn a_browser_is_never_given_the_hosts_token() {
    // This stands in for the desktop's launcher, and notes each address.
    let folder = tempfile::tempdir().unwrap();
    let launcher = folder.path().join("xdg-open");
    fs::write(&launcher, "#!/bin/sh\necho \"$1\" >> \"$0.log\"\n").unwrap();
    fs::set_permissions(&launcher, Permissions::from_mode(0o700)).unwrap();
    let opened = || fs::read_to_string(launcher.with_extension("log")).unwrap_or_default();
    let start = |arguments: &[&str]| {
        let mut command = kvorum();
        command.args(arguments).args(["--with-parent", "--page", STAND_IN_APP]);
        Server::start(command.env("PATH", folder.path()).env("DISPLAY", ":0"))
    };

    let mut class = start(&["class", "--listen", "127.0.0.1:0"]);
    let (address, token) = class.wait_for_line(parse_host_link);
    assert_eq!(Client::new(address).fetch_status("GET /"), 200);

    // A server without a secret shows that the stand-in works.
    let _server = start(&["--port", "0"]);
    let has_opened = (0..1_000).any(|_| {
        thread::sleep(Duration::from_millis(20));
        opened().contains("http://localhost:")
    });

    assert!(has_opened && !opened().contains(&token), "{}", opened());
}
