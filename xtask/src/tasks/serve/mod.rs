//! `cargo xtask serve`: serves the page on this machine, and rebuilds and reloads it after every
//! change.
//!
//! # Design
//!
//! A draft of the page comes first. A small hub, which answers terminals, the optimized page and
//! the JavaScript engine are built while it is in use (`background.rs`), and `server.rs` says so
//! until they are ready.
//!
//! Trunk is not involved: on a machine with only Rust, compiling Trunk takes longer than compiling
//! the page. It serves only if an option asks for it (`trunk.rs`).

mod background;
mod builder;
mod listeners;
pub(crate) mod running_copy;
mod server;
mod trunk;

use std::env;
use std::env::consts::EXE_SUFFIX;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use anyhow::Result;
use clap::Parser;
use clap::error::ErrorKind;

use self::background::Background;
use self::builder::Builder;
use self::server::Server;
use crate::app::watcher::Watcher;
use crate::output::prefix::{PrefixedOutput, Verbosity};
use crate::tools::{Toolbox, prerequisites};

/// Must match `Trunk.toml`.
const PORT: u16 = 8080;
pub(crate) const PROFILE: &str = "serve";

pub(crate) const HELP: &str = "\
Options:
  -p, --port <PORT>            The port to serve the app on [default: 8080]
  -a, --address <IP>           The address to listen on, such as 0.0.0.0 in a container. Other
                               machines get only the app, not the HTTP API [default: 127.0.0.1]
      --open                   Open the app in a browser
      --cargo-profile <NAME>   The Cargo profile to build the app with [default: serve]

You can also pass any other `trunk serve` option, such as --release. In that case, the app is
served by Trunk, which is installed automatically if needed.";

/// The options that need no Trunk. Trunk has the same ones.
#[derive(Debug, PartialEq, Eq, Parser)]
#[command(name = "cargo xtask serve", no_binary_name = true, disable_help_flag = true)]
struct Options {
    #[arg(short, long, default_value_t = PORT)]
    port: u16,
    #[arg(short, long = "address", value_name = "IP")]
    addresses: Vec<IpAddr>,
    #[arg(long)]
    open: bool,
    #[arg(long, default_value = PROFILE)]
    cargo_profile: String,
}

pub(crate) fn run(root: &Path, arguments: &[String]) -> Result<()> {
    match Options::try_parse_from(arguments) {
        Ok(options) => serve(root, &options),
        Err(error) if error.kind() == ErrorKind::ValueValidation => error.exit(),
        Err(_) => trunk::serve(root, arguments),
    }
}

fn serve(root: &Path, options: &Options) -> Result<()> {
    let listeners = listeners::bind_all(&options.addresses, options.port)?;
    let address = listeners::local_url(listeners[0].local_addr()?);
    if listeners::is_public(&options.addresses) {
        println!("Other machines can open the app, but only this one can use the HTTP API.");
    }

    let server = Server::start(listeners);
    server.set_status("Downloading dependencies and Rust's WebAssembly target.");
    let toolbox = prerequisites::to_serve(root)?;
    let mut watcher = Watcher::new(root)?;
    let builder =
        Arc::new(Builder::new(toolbox.clone(), options.cargo_profile.clone(), server.clone()));
    println!("Building the app, which will be served at {address}. Press Ctrl-C to stop.");
    builder.first_build().map_err(|error| {
        error.context(
            "Couldn't build the app. See the output above for details. If a download failed, \
             check your connection and run `cargo xtask serve` again to resume the build.",
        )
    })?;
    println!("\nThe page is ready: {address}\n");
    if options.open && open::that_detached(&address).is_err() {
        println!("Couldn't launch a browser. Open the address above manually.");
    }
    let background =
        Background::start(toolbox.in_background(), Arc::clone(&builder), server, address);
    loop {
        background.build();
        watcher.wait();
        match builder.rebuild() {
            Ok(()) => println!("The app is up to date."),
            Err(error) => println!("Rebuild failed. Still serving the previous version: {error:#}"),
        }
    }
}

/// The environment variable that names a folder with prebuilt binaries. The end-to-end tests set
/// it, so that no second build competes with them.
pub(crate) const PROGRAMS: &str = "KVORUM_PROGRAMS";

/// Builds the hub of the command line, which also serves a class or etcd, and returns the command
/// that starts it.
pub(crate) fn hub(toolbox: &Toolbox) -> Result<Command> {
    binary(toolbox, "kvorum-cli", "hub").map(Command::new)
}

/// Builds a binary of the workspace without its package's default features, and returns the path of
/// a copy. It has the tests' profile and features, so they share the libraries.
fn binary(toolbox: &Toolbox, package: &str, name: &str) -> Result<PathBuf> {
    let file = format!("{name}{EXE_SUFFIX}");
    if let Some(folder) = env::var_os(PROGRAMS) {
        return Ok(PathBuf::from(folder).join(file));
    }
    let mut build = toolbox.cargo(&["build", "--locked", "--package", "workspace-hack"])?;
    build.args(["--package", package, "--bin", name, "--no-default-features"]);
    PrefixedOutput::of("hub").run(&mut build, Verbosity::Progress)?;
    let target = toolbox.target()?;
    running_copy::create(&target.join("debug").join(file), &target.join("running"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use clap::CommandFactory;

    use super::*;
    use crate::tools::WASM_TARGET;

    #[test]
    fn the_options_are_read_as_trunk_reads_them_and_are_explained() {
        let read = |line: &str| Options::try_parse_from(line.split_whitespace());
        let usual = || Options {
            port: PORT,
            addresses: Vec::new(),
            open: false,
            cargo_profile: PROFILE.to_owned(),
        };
        assert_eq!(read("").unwrap(), usual());
        assert_eq!(read("--open -p 9000").unwrap(), Options { port: 9000, open: true, ..usual() });
        assert_eq!(read("--port=9001").unwrap().port, 9001);
        assert_eq!(read("--address 127.0.0.2 -a ::1").unwrap().addresses.len(), 2);
        assert_eq!(read("--address here").unwrap_err().kind(), ErrorKind::ValueValidation);
        assert_eq!(read("--port many").unwrap_err().kind(), ErrorKind::ValueValidation);
        assert_eq!(read("--release").unwrap_err().kind(), ErrorKind::UnknownArgument);
        for option in Options::command().get_arguments() {
            assert!(HELP.contains(&format!("--{}", option.get_long().unwrap())), "{option}");
        }
    }

    #[test]
    fn trunk_has_the_same_port_and_shares_the_build() {
        let text = fs::read_to_string(crate::repository().unwrap().join("Trunk.toml")).unwrap();
        assert!(text.contains(&format!("\nport = {PORT}\n")), "{text}");
        assert!(text.contains(&format!("\ncargo_profile = \"{PROFILE}\"\n")), "{text}");
    }

    /// Trunk names no package, so every default member of the workspace has a say in the features
    /// of the page's libraries.
    #[test]
    fn trunk_compiles_the_same_libraries() {
        let toolbox = Toolbox::of(&crate::repository().unwrap(), [].iter()).unwrap();
        let tree = |packages: &[&str]| {
            let page = ["--features=page", "--edges=no-dev", "--target", WASM_TARGET];
            toolbox.tree(page.iter().chain(packages)).unwrap()
        };
        let (ours, trunks) = (tree(&["--package=kvorum"]), tree(&[]));
        assert_eq!(ours.difference(&trunks).collect::<Vec<_>>(), [""; 0]);
    }
}
