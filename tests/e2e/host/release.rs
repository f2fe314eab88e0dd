//! A release as people get it: the archives, and the version that the page shows.

use std::path::Path;
use std::process::{Command, Output};
use std::{env, fs};

use driver::{KvorumServer, Outcome, Window, files};
use kvorum_hub_protocol::{
    FromParticipant, LIMITS, StoreRequest, ToParticipant, add, read, split, write,
};
use tempfile::TempDir;
use test_server::Client;
use tokio::task::spawn_blocking;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Runs a command to its end. If it fails, the test fails with its error output.
fn done(command: &mut Command) -> Output {
    let output = command.output().expect("it starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?} ended with {}: {said}", output.status);
    output
}

/// Packs the page and the binary that are built already, so that nothing is compiled beside the
/// other tests.
fn pack(programs: &Path, target: Option<&str>, into: &Path) {
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(cargo);
    command.args(["xtask", "release", "--no-build", "--programs"]).arg(programs);
    command.args(target.map(|target| format!("--target={target}")));
    // There may be no history to take the time from.
    done(command.arg("--into").arg(into).env("SOURCE_DATE_EPOCH", "1797733200"));
}

/// Exchanges messages by HTTP polling, as a participant's page does without a WebSocket.
fn poll(class: &str, messages: &[FromParticipant]) -> Vec<ToParticipant> {
    let mut body = Vec::new();
    messages.iter().for_each(|message| add(&mut body, &write(message)));
    let answer = fetched(class, "POST /hub/class/poll?id=7", &body);
    let messages = split(&answer).expect("whole messages");
    let read = |message| read(message, LIMITS.host_message_bytes).expect("a message");
    messages.into_iter().map(read).collect()
}

/// Takes part, sets a key, and returns the answer.
fn set_as_participant(class: &str) -> (u16, String) {
    let join = FromParticipant::Join { id: "7".into(), name: "Anna".into(), client: None };
    let parameters = [("key", "city"), ("value", "Oslo")].map(|(a, b)| (a.into(), b.into()));
    let request =
        StoreRequest { path: "set".into(), parameters: parameters.to_vec(), client: None };
    let mut heard = poll(class, &[join, FromParticipant::Ask(request)]);
    loop {
        for message in heard {
            if let ToParticipant::Answer { status, body } = message {
                return (status, body);
            }
        }
        heard = poll(class, &[]);
    }
}

fn fetched(class: &str, request: &str, body: &[u8]) -> Vec<u8> {
    let response = Client::from_url(class).fetch(request, body).expect("an answer");
    assert_eq!(response.status, 200, "{request}");
    response.body
}

#[tokio::test]
async fn a_class_needs_nothing_but_the_native_archive() -> Outcome {
    let folder = TempDir::new()?;
    let machine = folder.path().to_owned();
    let unpack = move || {
        pack(&files::binaries_folder(), None, &machine);
        done(Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(&machine));
        let name = format!("kvorum-{VERSION}-{}-unknown-linux-musl", env::consts::ARCH);
        let archive = machine.join(format!("{name}.tar.gz"));
        done(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(&machine));
        machine.join(name)
    };
    let unpacked = spawn_blocking(unpack).await?;
    let home = folder.path().join("home");
    fs::create_dir(&home)?;
    let program = |name: &str| {
        let mut program = Command::new(unpacked.join(name));
        program.env_clear().env("PATH", "").env("HOME", &home).current_dir(&home);
        program
    };
    for (name, command) in [("hub", "--class"), ("headless", "swarm"), ("kvorum", "class")] {
        let help = done(program(name).arg("--help"));
        assert!(String::from_utf8_lossy(&help.stdout).contains(command), "{name}: {help:?}");
    }
    let class = ["class", "--no-open"];
    let (_hub, addresses) =
        KvorumServer::start_with_command(&mut program("kvorum"), &class, 2).await;
    let class = addresses[1].clone();

    let ask = move || {
        let page = String::from_utf8(fetched(&class, "GET /", b"")).expect("text");
        assert!(page.contains(r#"name="kvorum-hub" content="class""#), "{page}");
        for link in page.split("href=\"./").skip(1) {
            let file = link.split('"').next().expect("a link has an end");
            assert!(!fetched(&class, &format!("GET /{file}"), b"").is_empty(), "{file} is empty");
        }
        set_as_participant(&class)
    };
    assert_eq!(spawn_blocking(ask).await?, (200, r#"{"status":"success"}"#.to_owned()));
    Ok(())
}

/// `cargo binstall` looks for `NAME-VERSION-TARGET.zip`, and in it for
/// `NAME-VERSION-TARGET/NAME.exe`.
#[test]
fn the_archive_for_windows_is_a_zip_file_that_binstall_finds() -> Outcome {
    let folder = TempDir::new()?;
    fs::write(folder.path().join("kvorum.exe"), "the program")?;
    pack(folder.path(), Some("x86_64-pc-windows-gnu"), folder.path());
    done(Command::new("sha256sum").args(["--check", "SHA256SUMS"]).current_dir(folder.path()));
    let name = format!("kvorum-{VERSION}-x86_64-pc-windows-gnu");
    let unzip = ["-m", "zipfile", "--extract", &format!("{name}.zip"), "."];
    done(Command::new("python3").args(unzip).current_dir(folder.path()));

    let unpacked = folder.path().join(name);
    assert_eq!(fs::read_to_string(unpacked.join("kvorum.exe"))?, "the program");
    let handout = fs::read_to_string(folder.path().join(format!("kvorum-{VERSION}.html")))?;
    assert!(kvorum_handout::is_handout(&handout) && handout.contains("code-engine"));
    assert!(!unpacked.join("hub").exists(), "Windows can't unpack links");
    let readme = fs::read_to_string(unpacked.join("README.txt"))?;
    assert!(readme.contains(r".\kvorum class") && readme.contains("WSL"), "{readme}");
    assert!(!readme.contains('{'), "{readme}");
    assert!(fs::read_to_string(unpacked.join("licences.html"))?.contains("windows-sys"));
    Ok(())
}

#[tokio::test]
async fn the_help_says_which_release_it_is_and_what_it_is_made_of() -> Outcome {
    Window { records_requests: true, ..Window::LAPTOP }
        .open("?seed=42&paused", async |page| {
            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.click("tab", "About").await?;
            page.wait_for_text(&format!("Kvorum {VERSION}")).await?;
            let link = page.find("link", "Licenses").await?;
            let address = link.prop("href").await?.expect("a link leads somewhere");
            let requests = page.take_requested_urls().await?;
            assert!(!requests.contains(&address), "it is loaded before anybody asks for it");
            page.load_url(&address).await?;
            page.find("heading", &format!("Licenses of Kvorum {VERSION}")).await?;
            page.wait_for_text("wasm-bindgen 0.2").await?;
            Ok(())
        })
        .await
}
