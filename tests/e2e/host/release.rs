//! Tests the release archives, and the version and licenses that the app shows.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Output};
use std::{env, fs};

use driver::{KvorumServer, Outcome, Window};
use kvorum_server_protocol::{FromParticipant, LIMITS, ToParticipant, add, read, split, write};
use tempfile::TempDir;
use test_server::Client;
use tokio::task::spawn_blocking;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Runs a command to its end. If it fails, the test fails with its error output.
fn run_successfully(command: &mut Command) -> Output {
    let output = command.output().expect("it starts");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?} ended with {}: {stderr}", output.status);
    output
}

/// Packs the page and the binary that are built already, so that nothing is compiled beside the
/// other tests.
fn pack_release(programs: &Path, target: Option<&str>, into: &Path) {
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args(["xtask", "release", "--no-build", "--programs"]).arg(programs);
    command.args(target.map(|target| format!("--target={target}")));
    // Set the timestamp, because there may be no Git history to take it from.
    run_successfully(command.arg("--into").arg(into).env("SOURCE_DATE_EPOCH", "1797733200"));
}

/// Exchanges messages by HTTP polling, as a participant's page does without a WebSocket.
fn poll(class_url: &str, messages: &[FromParticipant]) -> Vec<ToParticipant> {
    let mut body = Vec::new();
    messages.iter().for_each(|message| add(&mut body, &write(message)));
    let response = fetch_ok(class_url, "POST /hub/class/poll?id=7", &body);

    let messages = split(&response).expect("whole messages");
    let read = |message| read(message, LIMITS.host_message_bytes).expect("a message");
    messages.into_iter().map(read).collect()
}

/// Joins the class, sets a key, and returns the response's status and body.
fn set_as_participant(class_url: &str) -> (u16, String) {
    let join = FromParticipant::Join { id: "7".into(), name: "Anna".into(), client: None };
    let request = FromParticipant::Request("set city Oslo".into());

    let mut received = poll(class_url, &[join, request]);
    loop {
        for message in received {
            if let ToParticipant::Answer { status, body } = message {
                return (status, body);
            }
        }
        received = poll(class_url, &[]);
    }
}

fn fetch_ok(class_url: &str, request: &str, body: &[u8]) -> Vec<u8> {
    let response = Client::from_url(class_url).fetch(request, body).expect("an answer");
    assert_eq!(response.status, 200, "{request}");
    response.body
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_linux_archive_can_host_a_class_with_nothing_else_installed() -> Outcome {
    // Pack the release, verify its checksum, and unpack it.
    let folder = TempDir::new()?;
    let destination = folder.path().to_owned();
    let unpack = move || {
        let programs = TempDir::new().expect("a folder for the binary");
        symlink(env!("CARGO_BIN_EXE_kvorum-tested"), programs.path().join("kvorum"))
            .expect("a link");
        pack_release(programs.path(), None, &destination);
        run_successfully(
            Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(&destination),
        );
        let name = format!("kvorum-{VERSION}-{}-unknown-linux-musl", env::consts::ARCH);
        let archive = destination.join(format!("{name}.tar.gz"));
        run_successfully(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(&destination));
        destination.join(name)
    };
    let unpacked = spawn_blocking(unpack).await?;

    // Each of its programs runs with an empty `PATH` and an empty home folder.
    let home = folder.path().join("home");
    fs::create_dir(&home)?;
    let isolated_command = |name: &str| {
        let mut command = Command::new(unpacked.join(name));
        command.env_clear().env("PATH", "").env("HOME", &home).current_dir(&home);
        command
    };
    let help = run_successfully(isolated_command("kvorum").arg("--help"));
    assert!(String::from_utf8_lossy(&help.stdout).contains("class"), "{help:?}");

    // The class server has the app built in, and accepts a write from a participant.
    let (_server, addresses) =
        KvorumServer::start_class_with(isolated_command("kvorum").arg("class")).await;
    let class_url = addresses[1].clone();

    let join_class = move || {
        let page = String::from_utf8(fetch_ok(&class_url, "GET /", b"")).expect("text");
        assert!(page.contains(r#"name="kvorum-hub" content="class""#), "{page}");
        for link in page.split("href=\"./").skip(1) {
            let file = link.split('"').next().expect("a link has an end");
            assert!(
                !fetch_ok(&class_url, &format!("GET /{file}"), b"").is_empty(),
                "{file} is empty"
            );
        }
        set_as_participant(&class_url)
    };
    assert_eq!(spawn_blocking(join_class).await?, (200, r#"{"status":"success"}"#.to_owned()));
    Ok(())
}

/// `cargo binstall` looks for `NAME-VERSION-TARGET.zip`, and in it for
/// `NAME-VERSION-TARGET/NAME.exe`.
#[test]
#[ignore = "thorough"]
fn the_archive_for_windows_is_a_zip_file_that_binstall_finds() -> Outcome {
    let folder = TempDir::new()?;
    fs::write(folder.path().join("kvorum.exe"), "the program")?;
    pack_release(folder.path(), Some("x86_64-pc-windows-gnu"), folder.path());
    run_successfully(
        Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(folder.path()),
    );

    let name = format!("kvorum-{VERSION}-x86_64-pc-windows-gnu");
    let unzip = ["-m", "zipfile", "--extract", &format!("{name}.zip"), "."];
    run_successfully(Command::new("python3").args(unzip).current_dir(folder.path()));

    let unpacked = folder.path().join(name);
    assert_eq!(fs::read_to_string(unpacked.join("kvorum.exe"))?, "the program");

    // The standalone HTML file, which is packed too, includes the JavaScript engine.
    let handout = fs::read_to_string(folder.path().join(format!("kvorum-{VERSION}.html")))?;
    assert!(kvorum_handout::is_handout(&handout) && handout.contains("code-engine"));

    // The rest of the archive is adapted to Windows, with no placeholder left in the README.
    let readme = fs::read_to_string(unpacked.join("README.txt"))?;
    assert!(readme.contains(r".\kvorum class") && readme.contains("WSL"), "{readme}");
    assert!(!readme.contains('{'), "{readme}");
    assert!(fs::read_to_string(unpacked.join("licences.html"))?.contains("windows-sys"));
    Ok(())
}

#[tokio::test]
async fn the_about_tab_shows_the_version_and_loads_the_licenses_on_demand() -> Outcome {
    Window { records_requests: true, ..Window::LAPTOP }
        .open("?seed=42&paused", async |page| {
            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.click("tab", "About").await?;
            page.wait_for_text(&format!("Kvorum {VERSION}")).await?;

            // The licenses are a separate page, which isn't requested until it's opened.
            let link = page.find("link", "Licenses").await?;
            let address = link.prop("href").await?.expect("a link leads somewhere");
            let requests = page.take_requested_urls().await?;
            assert!(
                !requests.contains(&address),
                "the licenses were loaded before they were needed"
            );
            page.load_url(&address).await?;
            page.find("heading", &format!("Licenses of Kvorum {VERSION}")).await?;
            page.wait_for_text("wasm-bindgen 0.2").await?;
            Ok(())
        })
        .await
}
