//! `cargo xtask release --check-install`: installs the CLI from the last commit with nothing but
//! Rust, and checks that it answers. That takes minutes, so it is not part of `cargo xtask test`.

#![expect(
    clippy::disallowed_methods,
    reason = "how long an installation takes is for people, and decides nothing"
)]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs};

use anyhow::{Context, Result, ensure};

use crate::tools::{Toolbox, run as run_command};

/// The environment variables that are passed on: cargo's location, and its network settings.
const INHERITED_VARIABLES: [&str; 6] =
    ["HOME", "CARGO_HOME", "RUSTUP_HOME", "RUSTUP_TOOLCHAIN", "HTTPS_PROXY", "SSL_CERT_FILE"];

/// The programs that come with the linker. Wasmtime needs all of them to compile a small C file.
const C_TOOLCHAIN: [&str; 3] = ["cc", "as", "ar"];

/// A server process that is killed on drop.
pub(crate) struct Server(pub(crate) Child);

impl Drop for Server {
    fn drop(&mut self) {
        // It may have ended by itself.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn check(root: &Path) -> Result<()> {
    ensure!(cfg!(unix), "This check only works on Linux and macOS because it links with `cc`.");
    let toolbox = Toolbox::of(root, [].iter())?;
    let folder = toolbox.target()?.join("installed");
    // Leftovers of an earlier check would distort the measured time.
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(folder.join("linker"))?;
    for name in C_TOOLCHAIN {
        let link = folder.join("linker").join(name);
        run_command(Command::new("ln").arg("-s").arg(toolbox.file(name)?).arg(link))?;
    }
    let cargo = toolbox.file("cargo")?;
    let path = [cargo.parent().context("Couldn't find Cargo's folder.")?, &folder.join("linker")];

    let started = Instant::now();
    let mut install = Command::new(&cargo);
    install.env_clear().env("PATH", env::join_paths(path)?).current_dir(&folder);
    install.envs(INHERITED_VARIABLES.iter().filter_map(|name| Some((name, env::var_os(name)?))));
    install.args(["install", "--locked", "--git", &format!("file://{}", root.display()), "kvorum"]);
    run_command(install.arg("--root").arg(&folder))?;
    let installed = started.elapsed().as_secs();

    let programs: Vec<_> = fs::read_dir(folder.join("bin"))?.collect::<Result<_, _>>()?;
    ensure!(programs.len() == 1, "Expected exactly one installed binary, but found: {programs:?}");
    let program = programs[0].path();
    let mut command = Command::new(&program);
    command.env_clear().current_dir(&folder).args(["--no-open", "--port", "0"]);
    let mut server = Server(command.stdout(Stdio::piped()).spawn()?);
    let output =
        BufReader::new(server.0.stdout.take().context("Couldn't capture the server's output.")?);
    let first = output.lines().next().context("The server exited without printing anything.")??;
    let (_, host) = first.split_once("http://").context("The server didn't print its address.")?;
    let answer = http_get(host, "/set?key=myKey&value=myValue")?;
    ensure!(answer.contains(r#"{"status":"success"}"#), "Unexpected response to a write: {answer}");
    let page = http_get(host, "/")?;
    ensure!(
        page.contains(crate::app::postprocess::ACTIVE_CSP),
        "The installed binary isn't serving a release build of the app: {page}"
    );
    ensure!(
        page.contains(crate::app::postprocess::FIRST_PICTURE),
        "The installed app is missing its prerendered cluster view: {page}"
    );
    println!(
        "installed in {installed} s, first response after {:.1} s, binary size {:.1} MB",
        started.elapsed().as_secs_f64(),
        fs::metadata(&program)?.len() as f64 / 1e6
    );
    drop(server);
    Ok(fs::remove_dir_all(&folder)?)
}

/// Sends a GET request, and returns the raw HTTP response.
pub(crate) fn http_get(host: &str, path: &str) -> Result<String> {
    let mut stream = TcpStream::connect(host.replace("localhost", "127.0.0.1"))?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    write!(stream, "GET {path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer)
}
