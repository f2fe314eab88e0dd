//! `cargo xtask etcd`: the release page, and a real etcd cluster on its stage.

use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;

use anyhow::{Result, ensure};

use crate::app::build::release_page;
use crate::tasks::serve;
use crate::tools::{exec, prerequisites};

/// The options of the cluster.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The number of nodes to start when creating a new cluster
    #[arg(default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=9))]
    members: u32,
    /// Run etcd at its normal speed. By default, it's slowed down so that you can follow along
    #[arg(long)]
    fast: bool,
    /// Delete the data in target/etcd/ and start a new cluster
    #[arg(long)]
    new: bool,
    /// The port to serve the app on
    #[arg(long, default_value_t = 8080)]
    port: u16,
}

pub(crate) fn run(root: &Path, options: &Options) -> Result<()> {
    let Options { members, fast, new, port } = options;
    let free = TcpListener::bind((Ipv4Addr::LOCALHOST, *port));
    let other = if *port == 8080 { 8090 } else { 8080 };
    ensure!(
        free.is_ok(),
        "Port {port} is in use by another program. Try another port: cargo xtask etcd --port \
         {other}"
    );
    drop(free);
    let toolbox = prerequisites::to_watch_etcd(root)?;
    println!("building the app (this takes a few minutes the first time)");
    release_page(&toolbox)?;
    let mut hub = serve::hub(&toolbox)?;
    hub.arg("--etcd").arg(toolbox.file("etcd")?).arg("--page").arg(root.join("dist"));
    hub.arg("--data").arg(root.join("target/etcd"));
    hub.args(["--members", &members.to_string(), "--listen", &format!("127.0.0.1:{port}")]);
    hub.args(fast.then_some("--fast")).args(new.then_some("--new"));
    exec(&mut hub)
}
