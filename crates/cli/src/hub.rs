//! The arguments of the CLI's alias `hub`, which the development commands start.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Parser};
use kvorum_process::platform;
use kvorum_server::Audience;

use super::output::inform;
use super::real::{SaveTarget, etcd};
use super::serve;

#[derive(Parser)]
#[command(name = "hub", version, about = "Serves one live cluster to terminals, pages or a class")]
pub(super) struct Arguments {
    /// The address to listen on; by default 127.0.0.1:8081, or 0.0.0.0:8080 for a class
    #[arg(long)]
    listen: Option<SocketAddr>,
    /// Serve a class with the release page in this folder; by default, the page that came with this
    /// program
    #[arg(long, value_name = "FOLDER")]
    class: Option<Option<PathBuf>>,
    /// Run a real etcd cluster with this program instead, and show it on the page; its data is in
    /// target/etcd by default
    #[arg(long, value_name = "PROGRAM", conflicts_with = "class")]
    etcd: Option<PathBuf>,
    #[command(flatten)]
    data: serve::DataArgs,
    #[command(flatten)]
    of_etcd: HubEtcdArgs,
    /// End when the parent process ends
    #[arg(long)]
    with_parent: bool,
}

/// The options of a real cluster.
#[derive(Args)]
struct HubEtcdArgs {
    /// The folder of the release page that shows the cluster; by default, the page that came with
    /// this program
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
    /// The number of nodes in a new cluster
    #[arg(long, default_value_t = 3)]
    members: u32,
    #[command(flatten)]
    settings: etcd::EtcdArgs,
    /// Run these scripts, each on a new cluster, instead of serving a page
    #[arg(long, value_name = "FILE", num_args = 1.., requires = "etcd")]
    run: Vec<PathBuf>,
    /// Save a recording of each script in this folder; the page can open it
    #[arg(long, value_name = "FOLDER", requires = "run")]
    save: Option<PathBuf>,
}

impl Arguments {
    pub(super) fn carry_out(self, inside: &[u8]) -> ExitCode {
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
        let other = SocketAddr::new(address.ip(), serve::other_than(address.port()));
        let listener = serve::listen(address, &format!("--listen {other}")).await?;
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
