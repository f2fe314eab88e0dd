//! Implements `cargo xtask release --check-install`, which installs the `kvorum` command from the
//! last commit using only Rust and a C toolchain, and checks that it works. That takes minutes, so
//! CI doesn't run it, but it's the `install` step of `cargo xtask test thorough`.

#![expect(
    clippy::disallowed_methods,
    reason = "the installation time is only reported, and no result depends on it"
)]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use anyhow::{Context, Result, ensure};

use crate::app::postprocess::{ACTIVE_CSP, FIRST_PICTURE_TAG};
use crate::tools::{Toolbox, run as run_command};

/// The variables that `cargo install` keeps, so that it can find Rust and reach the network.
const INHERITED_VARIABLES: [&str; 6] =
    ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN", "HTTPS_PROXY", "SSL_CERT_FILE"];

/// The programs that come with the linker. Wasmtime needs all of them to compile a small C file.
const C_TOOLCHAIN: [&str; 3] = ["cc", "as", "ar"];

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A server process that's killed when it's dropped.
pub(crate) struct ServerProcess(pub(crate) Child);

impl Drop for ServerProcess {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Installs the `kvorum` command in a scratch folder, checks that it serves the store and the app,
/// and reports how long that took.
pub fn check(root: &Path) -> Result<()> {
    ensure!(cfg!(unix), "This check only works on Linux and macOS because it links with `cc`.");
    let toolbox = Toolbox::without_tools(root);
    let folder = toolbox.target_folder()?.join("installed");

    // Leftovers from an earlier check would distort the measured time.
    let _ = fs::remove_dir_all(&folder);
    let mut install = prepare_cargo_install(&toolbox, &folder)?;

    let started_at = Instant::now();
    run_command(&mut install)?;
    let install_seconds = started_at.elapsed().as_secs();

    let binaries: Vec<_> = fs::read_dir(folder.join("bin"))?.collect::<Result<_, _>>()?;
    ensure!(binaries.len() == 1, "Expected exactly one installed binary, but found: {binaries:?}");
    let binary = binaries[0].path();

    let (server, host) = start_server(&binary, &folder)?;
    check_responses(&host)?;
    println!(
        "installed in {install_seconds} s, first response after {:.1} s, binary size {:.1} MB",
        started_at.elapsed().as_secs_f64(),
        fs::metadata(&binary)?.len() as f64 / 1e6
    );

    drop(server);
    Ok(fs::remove_dir_all(&folder)?)
}

/// Returns a command that installs Kvorum in `folder`. Its `PATH` has only Cargo's folder and links
/// to the C toolchain, so the installation fails if it needs any other program.
fn prepare_cargo_install(toolbox: &Toolbox, folder: &Path) -> Result<Command> {
    let linker_folder = folder.join("linker");
    fs::create_dir_all(&linker_folder)?;
    for name in C_TOOLCHAIN {
        let link = linker_folder.join(name);
        run_command(Command::new("ln").arg("-s").arg(toolbox.find_executable(name)?).arg(link))?;
    }

    let cargo = toolbox.find_executable("cargo")?;
    let cargo_folder = cargo.parent().context("Couldn't find Cargo's folder.")?;
    let path = env::join_paths([cargo_folder, linker_folder.as_path()])?;
    let git_url = format!("file://{}", toolbox.root().display());

    let mut command = Command::new(&cargo);
    command.env_clear().env("PATH", path).current_dir(folder);
    command.envs(INHERITED_VARIABLES.iter().filter_map(|name| Some((name, env::var_os(name)?))));
    command.args(["install", "--locked", "--git", &git_url, "kvorum", "--root"]).arg(folder);
    Ok(command)
}

/// Starts `binary` on a free port, and returns the server along with its `host:port`.
fn start_server(binary: &Path, folder: &Path) -> Result<(ServerProcess, String)> {
    let mut command = Command::new(binary);
    command.env_clear().current_dir(folder).args(["--no-open", "--port", "0"]);
    let mut server = ServerProcess(command.stdout(Stdio::piped()).spawn()?);

    let stdout = server.0.stdout.take().context("Couldn't capture the server's output.")?;
    let first_line = BufReader::new(stdout).lines().next();
    let first_line = first_line.context("The server exited without printing anything.")??;
    let (_, host) =
        first_line.split_once("http://").context("The server didn't print its address.")?;
    Ok((server, host.to_owned()))
}

/// Checks that the server at `host` accepts a write and serves a release build of the app.
fn check_responses(host: &str) -> Result<()> {
    let response = http_get(host, "/set?key=myKey&value=myValue")?;
    ensure!(
        response.contains(r#"{"status":"success"}"#),
        "Unexpected response to a write: {response}"
    );

    let html = http_get(host, "/")?;
    ensure!(
        html.contains(ACTIVE_CSP),
        "The installed binary isn't serving a release build of the app: {html}"
    );
    ensure!(
        html.contains(FIRST_PICTURE_TAG),
        "The installed app is missing its prerendered cluster view: {html}"
    );
    Ok(())
}

/// Sends a GET request and returns the raw HTTP response, including its headers.
pub(crate) fn http_get(host: &str, path: &str) -> Result<String> {
    let mut stream = TcpStream::connect(host.replace("localhost", "127.0.0.1"))?;
    stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n")?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response)
}
