//! Implements `cargo xtask serve`, which serves the app and reloads it after every source change.
//!
//! To show the app as soon as possible, we start with a draft, which is a mostly unoptimized build.
//! The optimized app, the JavaScript engine, and the backend (the Kvorum server that provides the
//! HTTP API) are built while the draft is in use. See `background.rs` for those builds, and
//! `server.rs` for what happens to requests in the meantime.
//!
//! Compiling Trunk takes longer than compiling the app, so we use Trunk only for options that we
//! don't implement ourselves (see `trunk.rs`).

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

use self::background::BackgroundBuilder;
use self::builder::Builder;
use self::server::Server;
use crate::app::watcher::Watcher;
use crate::output::prefix::PrefixedOutput;
use crate::tools::{Toolbox, prerequisites};

// Both defaults must match `Trunk.toml`.
const DEFAULT_PORT: u16 = 8080;
pub(crate) const DEFAULT_PROFILE: &str = "serve";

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
    #[arg(short, long, default_value_t = DEFAULT_PORT)]
    port: u16,
    #[arg(short, long = "address", value_name = "IP")]
    addresses: Vec<IpAddr>,
    #[arg(long)]
    open: bool,
    #[arg(long, default_value = DEFAULT_PROFILE)]
    cargo_profile: String,
}

/// Serves the app, or hands the job to Trunk if we don't recognize the arguments.
pub(crate) fn run(root: &Path, arguments: &[String]) -> Result<()> {
    match Options::try_parse_from(arguments) {
        Ok(options) => serve(root, &options),
        Err(error) if error.kind() == ErrorKind::ValueValidation => error.exit(),
        Err(_) => trunk::serve(root, arguments),
    }
}

/// Builds and serves the app, and then rebuilds it after every change until the user stops us.
fn serve(root: &Path, options: &Options) -> Result<()> {
    let listeners = listeners::bind_all(&options.addresses, options.port)?;
    let url = listeners::local_url(listeners[0].local_addr()?);
    if listeners::is_public(&options.addresses) {
        println!("Other machines can open the app, but only this one can use the HTTP API.");
    }

    // Start the server first, so that a browser can show the progress of the build.
    let server = Server::start(listeners);
    server.set_status("Downloading dependencies and Rust's WebAssembly target.");
    let toolbox = prerequisites::install_for_serve(root)?;

    // Start watching now, or we'd miss any edits that are made during the first build.
    let mut watcher = Watcher::new(root)?;
    let builder =
        Arc::new(Builder::new(toolbox.clone(), options.cargo_profile.clone(), server.clone()));
    println!("Building the app, which will be served at {url}. Press Ctrl-C to stop.");
    builder.first_build().map_err(|error| {
        error.context(
            "Couldn't build the app. See the output above for details. If a download failed, \
             check your connection and run `cargo xtask serve` again to resume the build.",
        )
    })?;

    println!("\nThe app is ready: {url}\n");
    if options.open && open::that_detached(&url).is_err() {
        println!("Couldn't launch a browser. Open the address above manually.");
    }

    let background =
        BackgroundBuilder::start(toolbox.with_low_priority(), Arc::clone(&builder), server, url);
    loop {
        background.request_build();
        watcher.wait_for_change();
        match builder.rebuild() {
            Ok(()) => println!("The app is up to date."),
            Err(error) => println!("Rebuild failed. Still serving the previous version: {error:#}"),
        }
    }
}

/// The environment variable that names a folder of prebuilt binaries. The end-to-end tests set it
/// so that they don't have to compete with a second build.
pub(crate) const PREBUILT_BINARIES_ENV_VAR: &str = "KVORUM_PROGRAMS";

/// Builds the full Kvorum server, which can also host a class or etcd, and returns a command that
/// starts it.
pub(crate) fn build_server_command(toolbox: &Toolbox) -> Result<Command> {
    build_binary(toolbox, "kvorum-cli", "kvorum-no-app").map(Command::new)
}

/// Builds one of the workspace's binaries, unless it's prebuilt, and returns the path to run.
fn build_binary(toolbox: &Toolbox, package: &str, name: &str) -> Result<PathBuf> {
    let file_name = format!("{name}{EXE_SUFFIX}");
    if let Some(prebuilt_folder) = env::var_os(PREBUILT_BINARIES_ENV_VAR) {
        return Ok(PathBuf::from(prebuilt_folder).join(file_name));
    }

    // Use the same profile and library features as the tests, so that the two share their builds.
    let mut build = toolbox.cargo(&["build", "--locked", "--package", "workspace-hack"])?;
    build.args(["--package", package, "--bin", name, "--no-default-features"]);
    PrefixedOutput::new("server").run(&mut build)?;

    // Run a copy, because on Windows, Cargo can't replace a binary that's running.
    let target = toolbox.target_folder()?;
    running_copy::create(&target.join("debug").join(file_name), &target.join("running"))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use clap::CommandFactory;

    use super::*;
    use crate::tools::WASM_TARGET;

    fn parse_options(line: &str) -> Result<Options, clap::Error> {
        Options::try_parse_from(line.split_whitespace())
    }

    #[test]
    fn options_are_parsed_with_trunks_syntax() {
        let defaults = || Options {
            port: DEFAULT_PORT,
            addresses: Vec::new(),
            open: false,
            cargo_profile: DEFAULT_PROFILE.to_owned(),
        };

        assert_eq!(parse_options("").unwrap(), defaults());
        assert_eq!(
            parse_options("--open -p 9000").unwrap(),
            Options { port: 9000, open: true, ..defaults() }
        );
        assert_eq!(parse_options("--port=9001").unwrap().port, 9001);
        assert_eq!(parse_options("--address 127.0.0.2 -a ::1").unwrap().addresses.len(), 2);
    }

    #[test]
    fn invalid_values_and_unknown_options_are_rejected() {
        let error_kind = |line: &str| parse_options(line).unwrap_err().kind();

        assert_eq!(error_kind("--address here"), ErrorKind::ValueValidation);
        assert_eq!(error_kind("--port many"), ErrorKind::ValueValidation);
        assert_eq!(error_kind("--release"), ErrorKind::UnknownArgument);
    }

    #[test]
    fn the_help_mentions_every_option() {
        for option in Options::command().get_arguments() {
            assert!(HELP.contains(&format!("--{}", option.get_long().unwrap())), "{option}");
        }
    }

    #[test]
    fn trunk_toml_has_the_same_default_port_and_cargo_profile() {
        let text = fs::read_to_string(crate::repository().unwrap().join("Trunk.toml")).unwrap();

        assert!(text.contains(&format!("\nport = {DEFAULT_PORT}\n")), "{text}");
        assert!(text.contains(&format!("\ncargo_profile = \"{DEFAULT_PROFILE}\"\n")), "{text}");
    }

    /// Trunk names no package, so every default member of the workspace has a say in the features
    /// of the page's libraries.
    #[test]
    fn trunk_compiles_the_apps_libraries_with_the_same_features() {
        let toolbox = Toolbox::without_tools(&crate::repository().unwrap());
        let dependencies = |packages: &[&str]| {
            let app_flags = ["--features=page", "--edges=no-dev", "--target", WASM_TARGET];
            toolbox.dependency_tree(app_flags.iter().chain(packages)).unwrap()
        };

        let with_xtask = dependencies(&["--package=kvorum"]);
        let with_trunk = dependencies(&[]);

        let mismatched: Vec<_> = with_xtask.difference(&with_trunk).collect();
        assert!(mismatched.is_empty(), "Trunk compiles these differently: {mismatched:#?}");
    }

    #[test]
    fn the_build_after_a_draft_reuses_its_libraries() {
        let toolbox = Toolbox::without_tools(&crate::repository().unwrap());
        let dependencies = |feature| {
            let flags = ["--package=kvorum", feature, "--edges=no-dev", "--target", WASM_TARGET];
            toolbox.dependency_tree(flags).unwrap()
        };
        let draft = dependencies("--features=draft");

        assert!(!draft.iter().any(|line| line.starts_with("zip ")), "{draft:#?}");

        // The app changes, of course, and `crc32fast` takes only a second, along with its users.
        let is_expected =
            |line: &&String| line.starts_with("kvorum ") || line.starts_with("crc32fast ");
        let whole = dependencies("--features=page");
        let recompiled: Vec<_> =
            draft.difference(&whole).filter(|line| !is_expected(line)).collect();
        assert!(recompiled.is_empty(), "add their features to the draft: {recompiled:#?}");
    }
}
