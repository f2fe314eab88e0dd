//! The arguments of the CLI's alias `hub`, which the development commands start.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Parser};
use kvorum_process::system::platform;
use kvorum_server::Audience;

use crate::commands::serve;
use crate::output::inform;
use crate::real_cluster::{SaveTarget, etcd};
use crate::system::ports::{PortFlag, listen};

#[derive(Parser)]
#[command(
    name = "hub",
    version,
    about = "Serve a live cluster to HTTP clients, browsers, or a class"
)]
pub(crate) struct Arguments {
    /// The address to listen on
    ///
    /// The default is 127.0.0.1:8081, or 0.0.0.0:8080 if you're hosting a class.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Host a class, using the release build of the app in this folder
    ///
    /// If you don't specify a folder, Kvorum serves the app that came with this binary.
    #[arg(long, value_name = "FOLDER")]
    class: Option<Option<PathBuf>>,
    /// Use this etcd binary to run a real cluster, and show it in the app
    ///
    /// By default, the cluster's data is stored in target/etcd.
    #[arg(long, value_name = "PROGRAM", conflicts_with = "class")]
    etcd: Option<PathBuf>,
    #[command(flatten)]
    data: serve::DataArgs,
    #[command(flatten)]
    of_etcd: HubEtcdArgs,
    /// Exit when the parent process exits
    #[arg(long)]
    with_parent: bool,
}

/// The options of a real cluster.
#[derive(Args)]
struct HubEtcdArgs {
    /// Show the etcd cluster using the release build of the app in this folder
    ///
    /// By default, Kvorum serves the app that came with this binary.
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
    /// The number of nodes in a new cluster
    #[arg(long, default_value_t = 3)]
    members: u32,
    #[command(flatten)]
    settings: etcd::EtcdArgs,
    /// Run each of these scripts on a new cluster instead of serving the app
    #[arg(long, value_name = "FILE", num_args = 1.., requires = "etcd")]
    run: Vec<PathBuf>,
    /// Save each script's trace in this folder so that you can open it in the app
    #[arg(long, value_name = "FOLDER", requires = "run")]
    save: Option<PathBuf>,
}

impl Arguments {
    pub(crate) fn carry_out(self, inside: &[u8]) -> ExitCode {
        serve::run_with_parent(self.with_parent, self.work(inside))
    }

    async fn work(&self, inside: &[u8]) -> Result<ExitCode> {
        if self.etcd.is_some() {
            platform::check_processes()?;
        }
        let HubEtcdArgs { members, settings, .. } = self.of_etcd;
        let data = self.data.data.clone().unwrap_or_else(|| "target/etcd".into());
        let config = |program| etcd::EtcdConfig { program, data, members, settings };
        let config = self.etcd.clone().map(config);
        if let Some(config) = &config
            && !self.of_etcd.run.is_empty()
        {
            let save = match &self.of_etcd.save {
                Some(folder) => SaveTarget::in_folder(folder, &self.of_etcd.run)?,
                None => SaveTarget::Nowhere,
            };
            return etcd::run_scripts(config, &self.of_etcd.run, save).await;
        }
        let address = self.listen.unwrap_or(match self.class {
            None => (Ipv4Addr::LOCALHOST, 8081).into(),
            Some(_) => (Ipv4Addr::UNSPECIFIED, 8080).into(),
        });
        let listener = listen(address, PortFlag::Listen).await?;
        if let Some(config) = &config {
            let site = serve::site(self.of_etcd.page.as_deref(), inside)?;
            let cluster = etcd::started(config, &listener).await?;
            kvorum_server::serve_live(listener.into(), site, cluster).await?;
        } else if let Some(page) = &self.class {
            let site = serve::site(page.as_deref(), inside)?;
            let folder = self.data.open()?;
            let token = serve::token(folder.as_ref())?;
            let class = serve::announced(listener.local_addr()?, site, token);
            kvorum_server::serve(listener.into(), Audience::Class(class), folder).await?;
        } else {
            let folder = self.data.open()?;
            inform!("the hub listens on http://{}", listener.local_addr()?);
            kvorum_server::serve(listener.into(), Audience::Terminals, folder).await?;
        }
        Ok(ExitCode::SUCCESS)
    }
}
