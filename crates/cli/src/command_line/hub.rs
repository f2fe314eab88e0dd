//! The command line of the `hub` alias, which the development commands use to start a server.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Result;
use clap::{Args, Parser};
use kvorum_process::system::platform;
use kvorum_server::Audience;
use tokio::net::TcpListener;

use crate::commands::serve;
use crate::output::inform;
use crate::real_cluster::{SaveTarget, etcd};
use crate::system::ports::{PortFlag, listen};
use crate::system::runtime::run_with_parent;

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
    etcd_args: HubEtcdArgs,
    /// Exit when the parent process exits
    #[arg(long)]
    with_parent: bool,
}

/// The flags that apply to `--etcd`.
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
    /// Runs the command. `app` is the embedded browser app, as a zip archive.
    pub(crate) fn run(self, embedded_app: &[u8]) -> ExitCode {
        match &self.etcd {
            Some(program) => {
                run_with_parent(self.with_parent, self.run_etcd(program, embedded_app))
            }
            None => run_with_parent(self.with_parent, self.serve_simulation(embedded_app)),
        }
    }

    /// Runs the `--run` scripts on etcd. If there aren't any, starts a cluster and serves the app.
    async fn run_etcd(&self, program: &Path, embedded_app: &[u8]) -> Result<ExitCode> {
        platform::check_process_support()?;

        let args = &self.etcd_args;
        let config = etcd::EtcdConfig {
            program: program.to_path_buf(),
            data: self.data.data.clone().unwrap_or_else(|| "target/etcd".into()),
            members: args.members,
            settings: args.settings,
        };

        if !args.run.is_empty() {
            let save = match &args.save {
                Some(folder) => SaveTarget::in_folder(folder, &args.run)?,
                None => SaveTarget::Nowhere,
            };
            return etcd::run_scripts(&config, &args.run, save).await;
        }

        let listener = self.bind().await?;
        let site = serve::find_app(args.page.as_deref(), embedded_app)?;
        let cluster = etcd::start_for_app(&config, &listener).await?;
        kvorum_server::serve_live(listener.into(), site, cluster).await?;
        Ok(ExitCode::SUCCESS)
    }

    /// Serves a simulated cluster to a class if `--class` was given, or else to HTTP clients.
    async fn serve_simulation(&self, embedded_app: &[u8]) -> Result<ExitCode> {
        let listener = self.bind().await?;

        if let Some(app_folder) = &self.class {
            let site = serve::find_app(app_folder.as_deref(), embedded_app)?;
            let data_folder = self.data.open()?;
            let token = serve::host_token(data_folder.as_ref())?;
            let class = serve::announce_class(listener.local_addr()?, site, token);
            kvorum_server::serve(listener.into(), Audience::Class(class), data_folder).await?;
        } else {
            let data_folder = self.data.open()?;
            inform!("the server is listening on http://{}", listener.local_addr()?);
            kvorum_server::serve(listener.into(), Audience::Terminals, data_folder).await?;
        }
        Ok(ExitCode::SUCCESS)
    }

    /// Listens on the `--listen` address. By default, only a class is open to other machines.
    async fn bind(&self) -> Result<TcpListener> {
        let default_address = match self.class {
            None => SocketAddr::from((Ipv4Addr::LOCALHOST, 8081)),
            Some(_) => SocketAddr::from((Ipv4Addr::UNSPECIFIED, 8080)),
        };
        listen(self.listen.unwrap_or(default_address), PortFlag::Listen).await
    }
}
