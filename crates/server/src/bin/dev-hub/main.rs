//! The hub of `cargo xtask serve`. A newcomer waits for it to compile, so it contains no engine, no
//! TLS and no command line.
//!
//! It prints its address, and serves until its standard input ends. A line there names the
//! executable of the JavaScript engine, once that is built. So the hub is never replaced, and keeps
//! its run, its pages and its open requests.

mod engine;

use std::net::Ipv4Addr;
use std::{io, process, thread};

use anyhow::Result;
use kvorum_server::Audience;
use kvorum_sim::program::install;
use tokio::net::TcpListener;

use crate::engine::ProcessEngine;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    println!("the hub listens on http://{}", listener.local_addr()?);
    thread::spawn(|| {
        for executable in io::stdin().lines().map_while(Result::ok) {
            install(Box::leak(Box::new(ProcessEngine::new(executable.into()))));
        }
        process::exit(0)
    });
    kvorum_server::serve(listener.into(), Audience::Terminals, None).await
}
