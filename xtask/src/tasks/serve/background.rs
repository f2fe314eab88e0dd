//! Builds the hub, the optimized page and the JavaScript engine while the page is in use.

use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use anyhow::{Context, Result};

use super::builder::Builder;
use super::server::{Hub, Server};
use crate::app::lazy_assets;
use crate::output::prefix::PrefixedOutput;
use crate::tools::Toolbox;

/// The thread that builds them.
pub(super) struct Background(SyncSender<()>);

impl Background {
    /// `address` is that of the page.
    pub(super) fn start(
        toolbox: Toolbox,
        builder: Arc<Builder>,
        server: Server,
        address: String,
    ) -> Self {
        let (sender, requests) = sync_channel(1);
        thread::spawn(move || {
            let (mut hub, mut has_engine) = (None::<HubProcess>, false);
            for () in requests {
                if hub.as_mut().is_none_or(|hub| !matches!(hub.process.try_wait(), Ok(None))) {
                    hub = build_hub(&toolbox, &server, &address);
                }
                if let Err(error) = builder.optimize() {
                    PrefixedOutput::of("page").say(&format!("{error:#} {TRY_AGAIN}"));
                }
                has_engine = build_engine(&toolbox, &server, has_engine);
                if let Some(hub) = hub.as_mut().filter(|hub| !hub.has_engine) {
                    hub.add_engine(&toolbox);
                }
            }
        });
        Self(sender)
    }

    /// Builds the hub unless it runs, replaces a draft, and brings the engine up to date.
    pub(super) fn build(&self) {
        // A request that is already waiting will see this change too.
        let _ = self.0.try_send(());
    }
}

/// `crates/server/src/bin/dev-hub`. It ends with its input, and so with this process.
struct HubProcess {
    process: Child,
    has_engine: bool,
}

impl HubProcess {
    /// Builds the native JavaScript engine, with which the hub can play a program while no page
    /// does.
    fn add_engine(&mut self, toolbox: &Toolbox) {
        let output = PrefixedOutput::of("hub");
        output.say(
            "building the server's JavaScript engine (until it's ready, custom programs only run \
             while their browser tab is visible)",
        );
        let added = super::binary(toolbox, "kvorum-js", "js-engine").and_then(|engine| {
            let input =
                self.process.stdin.as_mut().context("Couldn't write to the server's stdin.")?;
            writeln!(input, "{}", engine.display()).context("The Kvorum server has exited.")
        });
        self.has_engine = added.is_ok();
        match added {
            Ok(()) => output.say("runs programs too"),
            Err(error) => output.say(&format!("{error:#} {TRY_AGAIN}")),
        }
    }
}

fn build_hub(toolbox: &Toolbox, server: &Server, page: &str) -> Option<HubProcess> {
    let output = PrefixedOutput::of("hub");
    output.say("building the Kvorum server, which handles requests from `curl`");
    server.set_hub(Hub::Building);
    match start_hub(toolbox) {
        Ok((process, address)) => {
            server.set_hub(Hub::At(address));
            output.say(&format!("ready: curl \"{page}/set?key=myKey&value=myValue\""));
            Some(HubProcess { process, has_engine: false })
        }
        Err(error) => {
            server.set_hub(Hub::Failed);
            output.say(&format!("{error:#} {TRY_AGAIN}"));
            None
        }
    }
}

fn start_hub(toolbox: &Toolbox) -> Result<(Child, SocketAddr)> {
    let mut command = Command::new(super::binary(toolbox, "kvorum-server", "dev-hub")?);
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut hub = command.spawn().context("Couldn't start the Kvorum server.")?;
    let mut line = String::new();
    BufReader::new(hub.stdout.as_mut().context("Couldn't capture the server's output.")?)
        .read_line(&mut line)?;
    let address = line.split_once("http://").and_then(|(_, address)| address.trim().parse().ok());
    Ok((hub, address.with_context(|| format!("The server didn't print its address: {line}"))?))
}

/// Returns whether the page has an engine now. A rebuild with nothing to compile prints nothing.
fn build_engine(toolbox: &Toolbox, server: &Server, had_one: bool) -> bool {
    let output = PrefixedOutput::of("engine");
    if !had_one {
        output.say("building the JavaScript engine for Code mode");
    }
    match lazy_assets::for_development(toolbox) {
        Ok(files) => {
            server.publish_code(files);
            if !had_one {
                output.say("ready");
            }
            true
        }
        Err(error) => {
            output.say(&format!("{error:#} {TRY_AGAIN}"));
            false
        }
    }
}

const TRY_AGAIN: &str = "\
    If a download failed, check your connection. To try again, save a source file or restart this \
    command.";
