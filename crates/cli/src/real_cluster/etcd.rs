//! A real etcd cluster from the command line: for a page, or for scripts.

use std::env;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use kvorum_process::etcd::{Cluster, Credentials, EtcdExecutable, Options, Pace};
use kvorum_process::live::Live;
use kvorum_trace::format::System;
use tokio::net::TcpListener;

use super::SaveTarget;
use super::nodes::ProcessArgs;
use crate::files;
use crate::output::inform;
use crate::real_cluster::fault_injection;

/// The etcd cluster that the command line requests.
pub(crate) struct EtcdConfig {
    /// The etcd executable.
    pub(crate) program: PathBuf,
    pub(crate) data: PathBuf,
    /// The number of members of a new cluster.
    pub(crate) members: u32,
    pub(crate) settings: EtcdArgs,
}

/// The size of a cluster for scripts and storms.
pub(crate) const DEFAULT_MEMBERS: u32 = 3;

/// How a cluster runs.
#[derive(Args, Clone, Copy, Debug, Default)]
pub(crate) struct EtcdArgs {
    /// Run etcd at its normal speed
    ///
    /// By default, Kvorum slows etcd down so that you can watch what it's doing.
    #[arg(long)]
    fast: bool,
    /// Delay each message by this many milliseconds
    ///
    /// The default is 400. With `--fast`, the default is 0, or 10 during a fault-injection run.
    #[arg(long, value_name = "MS")]
    latency: Option<u64>,
    /// Delete the existing data and start a new cluster
    #[arg(long)]
    pub(crate) new: bool,
}

/// A cluster that Kvorum does not start.
#[derive(Args)]
#[command(next_help_heading = "Connecting to an existing cluster")]
pub(crate) struct EndpointArgs {
    /// Connect to the cluster at these addresses instead of starting a new one
    #[arg(
        long,
        value_name = "URL,...",
        conflicts_with_all = ["members", "fast", "latency", "new", "data", "storm"]
    )]
    pub(crate) endpoints: Vec<String>,
    /// Allow writes and leadership transfers
    ///
    /// By default, Kvorum only reads from the cluster.
    #[arg(long, requires = "endpoints")]
    pub(crate) write: bool,
    #[command(flatten)]
    pub(crate) credentials: Credentials,
}

impl EtcdArgs {
    /// Adds the latency that a storm needs, if messages would have none.
    pub(crate) fn for_storm(self, storm: &fault_injection::StormArgs) -> Self {
        Self { latency: self.latency.or(storm.latency().filter(|_| self.fast)), ..self }
    }
}

impl EtcdConfig {
    /// A new cluster at full speed, as `run --on etcd` starts it.
    pub(crate) fn new(setup: &ProcessArgs, data: PathBuf) -> Result<Self> {
        let settings = EtcdArgs { fast: true, latency: setup.latency, new: true };
        let members = setup.count().unwrap_or(DEFAULT_MEMBERS);
        Ok(Self { program: program()?, data, members, settings })
    }

    pub(crate) async fn options(&self) -> Result<Options> {
        let EtcdArgs { fast, latency, new: is_new } = self.settings;
        let pace = if fast { Pace::Fast } else { Pace::Slow };
        Ok(Options {
            program: EtcdExecutable::at(&self.program).await?,
            data: std::path::absolute(&self.data)?,
            members: self.members,
            pace,
            is_direct: false,
            latency: latency.map_or(pace.latency(), Duration::from_millis),
            is_new,
        })
    }
}

/// Starts the cluster, and prints the address of its page.
pub(crate) async fn started(config: &EtcdConfig, listener: &TcpListener) -> Result<Arc<Cluster>> {
    let cluster = Cluster::start(config.options().await?).await?;
    inform!("a real etcd cluster, at http://{}", listener.local_addr()?);
    if cluster.journal().look(kvorum_trace::Cluster::has_old_data) {
        inform!(
            "Resuming the stored cluster with its existing members. To delete its data and start \
             a new cluster, add --new."
        );
    }
    inform!(
        "The cluster's data is in {}. Press Ctrl-C to stop all processes.",
        config.data.display()
    );
    Ok(cluster)
}

/// Runs each script on a new cluster, and reports failures.
pub(crate) async fn run_scripts(
    config: &EtcdConfig,
    files: &[PathBuf],
    save: SaveTarget<'_>,
) -> Result<ExitCode> {
    let options = config.options().await?;
    let start = async |data, nodes: Option<u32>| {
        let members = nodes.unwrap_or(options.members);
        Cluster::start(Options { data, members, ..options.clone() }).await
    };
    let folder = &options.data;
    std::fs::create_dir_all(folder)
        .with_context(|| format!("Couldn't create the folder {}", folder.display()))?;
    super::run_scripts(files, save, System::Etcd, folder, start).await
}

/// `run --on etcd`.
pub(crate) async fn run(
    setup: &ProcessArgs,
    files: &[PathBuf],
    save: SaveTarget<'_>,
) -> Result<ExitCode> {
    run_scripts(&EtcdConfig::new(setup, env::temp_dir())?, files, save).await
}

/// The etcd executable: `$ETCD`, or the one on the PATH.
pub(crate) fn program() -> Result<PathBuf> {
    if let Some(etcd) = env::var_os("ETCD") {
        return Ok(etcd.into());
    }
    files::find_on_path("etcd").context(
        "Couldn't find etcd on your PATH. Install it, or set $ETCD to the path of the binary. To \
         install it on Debian, run: sudo apt-get install etcd-server",
    )
}

/// The default data folder, which persists between starts.
pub(crate) fn usual_data() -> Result<PathBuf> {
    let home = || env::home_dir().map(|home| home.join(".local/share"));
    let data = env::var_os("XDG_DATA_HOME").map(PathBuf::from).or_else(home);
    let data =
        data.context("Couldn't find your home folder. Use --data to choose a data folder.")?;
    Ok(data.join("kvorum/etcd"))
}
