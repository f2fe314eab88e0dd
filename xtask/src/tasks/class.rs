//! `cargo xtask class`: the release page and the hub, for everybody in this room.

use std::net::{SocketAddr, TcpListener};
use std::path::Path;

use anyhow::{Context, Result};

use crate::app::build::release_page;
use crate::tasks::serve;
use crate::tools::{exec, prerequisites};

pub(crate) fn run(root: &Path, listen: SocketAddr) -> Result<()> {
    let free = TcpListener::bind(listen).with_context(|| {
        let other = if listen.port() == 8090 { 8080 } else { 8090 };
        format!(
            "Couldn't listen on {listen}. Try another port: cargo xtask class --listen {}",
            SocketAddr::new(listen.ip(), other)
        )
    })?;
    drop(free);
    let toolbox = prerequisites::to_build(root)?;
    println!("building the app for your class (this takes a few minutes the first time)");
    release_page(&toolbox)?;
    let mut hub = serve::hub(&toolbox)?;
    hub.arg("--class").arg(root.join("dist")).args(["--listen", &listen.to_string()]);
    exec(&mut hub)
}
