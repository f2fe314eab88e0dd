//! `cargo xtask serve` with options that only Trunk knows: Trunk serves the page, and passes the
//! requests of terminals on to the hub (`Trunk.toml`).

use std::net::IpAddr;
use std::path::Path;

use anyhow::{Context, Result};

use super::{PORT, hub, listeners};
use crate::app::build::{RELEASE_PROFILE, set_release_flags};
use crate::app::postprocess;
use crate::tools::{exec, prerequisites, run as run_command};

/// Must match `Trunk.toml`.
const HUB_PORT: u16 = 8081;

pub(super) fn serve(root: &Path, arguments: &[String]) -> Result<()> {
    let addresses = addresses(arguments)?;
    drop(listeners::bind_all(&addresses, port(arguments)?)?);
    listeners::bind_all(&[], HUB_PORT).ok().with_context(|| {
        format!("The Kvorum server needs port {HUB_PORT}. Stop the program that's using it.")
    })?;
    println!("Passing `{}` to Trunk, which will serve the app.", arguments.join(" "));
    println!("If you mistyped an option, press Ctrl-C and see `cargo xtask serve --help`.");
    let has = |word: &str| arguments.iter().any(|argument| argument == word);
    let toolbox = prerequisites::to_run_trunk(root, has("--release"))?;
    // Trunk runs offline, so that it uses our tools and downloads none.
    run_command(&mut toolbox.cargo(&["fetch", "--quiet"])?)?;
    let mut trunk = toolbox.command("trunk")?;
    trunk.args(["serve", "--offline", "--skip-version-check"]).args(arguments);
    // The development page must not replace the release page in dist/.
    if !arguments.iter().any(|argument| argument.starts_with("--dist") || argument == "-d") {
        trunk.args(["--dist", "target/trunk"]);
    }
    if has("--release") || has(RELEASE_PROFILE) {
        set_release_flags(&mut trunk);
    }
    // Trunk's own backtrace does not help when cargo fails.
    trunk.env("RUST_BACKTRACE", "0");
    if std::env::var_os("NO_COLOR").is_some() {
        // Trunk accepts only `true` and `false`, and stops at the usual `1`.
        trunk.env("NO_COLOR", "true");
    }

    // Behind Trunk's proxy, every client would look local to the Kvorum server.
    if listeners::is_public(&addresses) {
        println!("The HTTP API is turned off because other machines can reach this address.");
        return exec(&mut trunk);
    }

    let mut hub = hub(&toolbox)?;
    hub.args(["--with-parent", "--listen", &format!("127.0.0.1:{HUB_PORT}")]);
    hub.spawn().context("Couldn't start the Kvorum server.")?;
    exec(trunk.env(postprocess::HUB, "here"))
}

/// The port that the page will have, by the arguments for Trunk.
fn port(arguments: &[String]) -> Result<u16> {
    match option_values(arguments, "--port", "-p").first() {
        Some(value) => {
            value.parse().with_context(|| format!("`{value}` isn't a valid port number."))
        }
        None => Ok(PORT),
    }
}

fn addresses(arguments: &[String]) -> Result<Vec<IpAddr>> {
    option_values(arguments, "--address", "-a")
        .into_iter()
        .map(|value| value.parse().with_context(|| format!("`{value}` isn't a valid IP address.")))
        .collect()
}

/// Picks one option out of Trunk's arguments. Clap would need to know all of the others.
fn option_values<'a>(arguments: &'a [String], long: &str, short: &str) -> Vec<&'a str> {
    let mut values = Vec::new();
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        if word == long || word == short {
            values.extend(words.next());
        } else if let Some(value) = word.strip_prefix(&format!("{long}=")) {
            values.push(value);
        } else if let Some(value) = word.strip_prefix(short) {
            values.push(value.trim_start_matches('='));
        }
    }
    values
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_port_is_the_one_that_trunk_takes() {
        let port =
            |words: &[&str]| port(&words.iter().map(ToString::to_string).collect::<Vec<_>>());
        assert_eq!(port(&["--open"]).unwrap(), PORT);
        assert_eq!(port(&["--open", "--port", "9000"]).unwrap(), 9000);
        assert_eq!(port(&["--port=9001"]).unwrap(), 9001);
        assert!(port(&["-p", "many"]).is_err());
    }

    #[test]
    fn an_address_is_found_however_it_is_written() {
        for option in ["--address ::1", "--address=::1", "-a ::1", "-a::1", "-a=::1"] {
            let line = format!("--release {option} --all-features");
            let arguments: Vec<_> = line.split(' ').map(String::from).collect();
            assert_eq!(addresses(&arguments).unwrap(), [std::net::Ipv6Addr::LOCALHOST], "{option}");
        }
    }

    #[test]
    fn trunk_knows_the_port_of_the_hub() {
        let text = fs::read_to_string(crate::repository().unwrap().join("Trunk.toml")).unwrap();
        for line in text.lines().filter(|line| line.starts_with("backend")) {
            assert!(line.contains(&format!("://127.0.0.1:{HUB_PORT}/")), "{line}");
        }
    }
}
