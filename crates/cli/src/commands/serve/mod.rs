//! The commands that serve the app: `kvorum` itself, `kvorum class`, `kvorum open`, `kvorum etcd`,
//! and `kvorum nodes`.

mod lab_watcher;
mod page_server;

use std::env;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Result, anyhow, ensure};
use clap::Args;
use clap::builder::{PathBufValueParser, TypedValueParser};
use kvorum_playground::{Input, ViewSource};
use kvorum_process::etcd::Endpoints;
use kvorum_process::maelstrom::NodeCommand;
use kvorum_process::system::platform;
use kvorum_process::system::scratch::ScratchFolder;
use kvorum_server::class::addresses;
use kvorum_server::{Audience, ClassOptions, DataFolder, Listeners, Site, Token};
use kvorum_sim::program::module::Part;
use kvorum_trace::Observation;
use kvorum_trace::format::System;

use self::lab_watcher::WatchedLab;
use self::page_server::PageServer;
use super::store::ListenArgs;
use crate::files::saved_run::OpenedRun;
use crate::files::{lab, program_override, saved_modules, saved_run};
use crate::output::{inform, note};
use crate::real_cluster::{etcd, fault_injection, nodes};
use crate::system::ports::{PortFlag, listen};
use crate::system::runtime::run_with_parent;
use crate::system::shutdown;

/// The options that all serving commands share.
#[derive(Args)]
pub(crate) struct ServeOptions {
    /// Don't open a browser
    #[arg(long)]
    no_open: bool,
    /// Serve a release build of the app from this folder instead of the built-in copy
    #[arg(long, value_name = "FOLDER")]
    page: Option<PathBuf>,
    /// Exit when the parent process exits
    #[arg(long, hide = true)]
    with_parent: bool,
}

impl ServeOptions {
    /// Runs a serving command until it finishes or, with `--with-parent`, until the parent exits.
    pub(crate) fn run(&self, work: impl Future<Output = Result<ExitCode>>) -> ExitCode {
        run_with_parent(self.with_parent, work)
    }
}

/// The option of the commands that can keep a simulated cluster on disk.
#[derive(Args)]
pub(crate) struct DataArgs {
    /// Store the cluster's data in this folder so that it survives a restart
    #[arg(long, value_name = "FOLDER", value_parser = data_folder_parser())]
    pub(crate) data: Option<PathBuf>,
}

fn data_folder_parser() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(|path| {
        ensure!(
            !path.is_file(),
            "this is a file, but Kvorum keeps its data in a folder. Name a new or existing \
             folder, as in `--data my-store`."
        );
        Ok(path)
    })
}

impl DataArgs {
    /// Opens the folder given by `--data`, if any, and loads the Go modules that its run needs.
    pub(crate) fn open(&self) -> Result<Option<DataFolder>> {
        let Some(path) = &self.data else { return Ok(None) };
        let folder = DataFolder::open(path)?;

        if let Some(run) = folder.run()
            && !run.archive.programs().is_empty()
        {
            match saved_modules::load(&run.archive) {
                // Read the folder again, because the run couldn't be replayed and compared with its
                // digest until its modules were loaded.
                Ok(()) => drop(DataFolder::read(path)?),
                Err(why) => note!("The cluster can't serve requests: {why:#}."),
            }
        }
        Ok(Some(folder))
    }

    /// Tells the user where the cluster's data is kept.
    fn announce(&self, folder: Option<&DataFolder>) {
        match (&self.data, folder.and_then(DataFolder::run)) {
            (Some(path), Some(_)) => inform!("Resuming the cluster stored in {}.", path.display()),
            (Some(path), None) => inform!("Creating a new cluster in {}.", path.display()),
            (None, _) => inform!("Data is kept in memory. Use --data FOLDER to store it on disk."),
        }
    }
}

/// The options that turn the simulated cluster into a store.
#[derive(Args)]
pub(crate) struct StoreArgs {
    #[command(flatten)]
    data: DataArgs,
    /// Allow `--listen` without `--data`, for a store that's emptied by every restart
    #[arg(long, requires = "listen", conflicts_with = "data")]
    in_memory: bool,
    #[command(flatten)]
    listen: ListenArgs,
}

/// The options of the commands that serve a page to this machine alone.
#[derive(Args)]
pub(crate) struct PageArgs {
    /// The port to serve the app on
    #[arg(long, default_value_t = 8080)]
    port: u16,
    #[command(flatten)]
    pub(crate) options: ServeOptions,
}

#[derive(Args)]
pub(crate) struct ClassCommand {
    /// The address to listen on
    #[arg(long, value_name = "ADDRESS", default_value = "0.0.0.0:8080")]
    listen: SocketAddr,
    /// The port to listen on, which overrides the one in `--listen`
    #[arg(long)]
    port: Option<u16>,
    #[command(flatten)]
    pub(crate) options: ServeOptions,
    #[command(flatten)]
    data: DataArgs,
}

#[derive(Args)]
pub(crate) struct EtcdCommand {
    /// The number of nodes in a new cluster
    #[arg(default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=9))]
    members: u32,
    #[command(flatten)]
    settings: etcd::EtcdArgs,
    /// Store the cluster's data in this folder
    ///
    /// The default is ~/.local/share/kvorum/etcd, or $XDG_DATA_HOME/kvorum/etcd if that environment
    /// variable is set.
    #[arg(long, value_name = "FOLDER", value_parser = data_folder_parser())]
    data: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) page: PageArgs,
    #[command(flatten)]
    listen: ListenArgs,
    #[command(flatten)]
    fault_injection_args: fault_injection::FaultInjectionArgs,
    #[command(flatten)]
    existing: etcd::EndpointArgs,
}

#[derive(Args)]
pub(crate) struct NodesCommand {
    /// The program to run and its arguments, a folder that contains Go code, or a saved Go module
    #[arg(required = true, value_name = "PROGRAM")]
    command: Vec<String>,
    /// Run this part of a Go lab (A, B, C, or D)
    ///
    /// By default, Kvorum runs the last part that you've started to implement.
    #[arg(long, value_parser = lab::parse_part)]
    part: Option<Part>,
    #[command(flatten)]
    setup: nodes::ProcessArgs,
    /// Store the nodes' data in this folder so that it's still there the next time you start Kvorum
    ///
    /// By default, the nodes use temporary folders.
    #[arg(long, value_name = "FOLDER", value_parser = data_folder_parser())]
    data: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) page: PageArgs,
    #[command(flatten)]
    fault_injection_args: fault_injection::FaultInjectionArgs,
}

/// Finds the app to serve. In order of preference, it comes from the folder given by `--page`, the
/// copy embedded in the binary, the `page` folder next to the binary, or `dist`.
pub(crate) fn find_app(app_folder: Option<&Path>, embedded_app: &[u8]) -> Result<Site> {
    if let Some(folder) = app_folder {
        return Site::of_folder(folder)
            .map_err(|why| anyhow!("{why:#}. Choose another folder, or leave out --page."));
    }
    if !embedded_app.is_empty() {
        return Site::inside(embedded_app);
    }

    let folder = app_folder_next_to_binary().unwrap_or_else(|| "dist".into());
    Site::of_folder(&folder).map_err(|why| {
        anyhow!(
            "{why:#}. This binary doesn't include the app. In the Kvorum repository, run `cargo \
             xtask build` to build the app, or `cargo install --locked --path .` to install a \
             binary that includes it."
        )
    })
}

fn app_folder_next_to_binary() -> Option<PathBuf> {
    let folder = env::current_exe().ok()?.with_file_name("page");
    // The name could also belong to something other than the app, as it does in the repository.
    if folder.join("index.html").exists() { Some(folder) } else { None }
}

/// Opens an address in the user's browser, unless they passed `--no-open`.
fn open_browser(address: &str, options: &ServeOptions) {
    if options.no_open {
        return;
    }

    // Without a desktop, Linux would open a text-mode browser in this terminal.
    let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
    let has_desktop = !cfg!(target_os = "linux") || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY");
    if !has_desktop || open::that_detached(address).is_err() {
        inform!("Couldn't launch a browser. Open the address above to use Kvorum.");
    }
}

/// Serves the app with a simulated cluster. This is what `kvorum` does without a subcommand.
pub(crate) async fn simulated_cluster(
    args: &PageArgs,
    StoreArgs { data, in_memory, listen }: &StoreArgs,
    embedded_app: &[u8],
) -> Result<ExitCode> {
    let has_credentials = false;
    let store = listen.check(has_credentials)?;
    ensure!(
        store.address.is_none() || data.data.is_some() || *in_memory,
        "Without a data folder, the store would forget every write when it stops. Add `--data \
         my-store` to keep the data, or --in-memory if you don't need it."
    );

    let header = store
        .token_expression
        .as_ref()
        .map_or(String::new(), |token| format!("-H \"Authorization: Bearer {token}\" "));
    let folder = data.open()?;
    let server = PageServer::bind_store(args, store, data.data.as_deref(), embedded_app).await?;

    inform!("Kvorum runs at {}", server.address);
    inform!("To set a key, run: curl {header}\"{}/set?key=myKey&value=myValue\"", server.address);
    data.announce(folder.as_ref());
    inform!("Press Ctrl-C to stop.");
    server.serve_simulated_cluster(folder).await
}

/// Runs `kvorum class`, which serves one cluster that a whole class shares.
pub(crate) async fn class(args: &ClassCommand, embedded_app: &[u8]) -> Result<ExitCode> {
    let ClassCommand { options, data, .. } = args;
    let folder = data.open()?;
    let site = find_app(options.page.as_deref(), embedded_app)?;
    let listener = match args.port {
        Some(port) => listen((args.listen.ip(), port).into(), PortFlag::Port).await?,
        None => listen(args.listen, PortFlag::Listen).await?,
    };

    let local_address = listener.local_addr()?;
    let listeners = Listeners { stop: Box::pin(shutdown::requested()?), ..listener.into() };
    let token = host_token(folder.as_ref())?;

    data.announce(folder.as_ref());
    // We open no browser, because other users could see the host's token in its command line.
    let class = announce_class(local_address, site, token);

    kvorum_server::serve(listeners, Audience::Class(class), folder).await?;
    Ok(ExitCode::SUCCESS)
}

/// Returns the host's token from the data folder, or generates one if none is stored.
pub(crate) fn host_token(folder: Option<&DataFolder>) -> Result<Token> {
    folder.and_then(DataFolder::token).map_or_else(Token::generate, Ok)
}

/// Prints the addresses for the host and for the participants, and returns the class's options.
pub(crate) fn announce_class(local_address: SocketAddr, site: Site, token: Token) -> ClassOptions {
    let addresses = addresses::of_network(local_address);
    inform!("\nOpen this address to lead the class (don't share it):");
    inform!("  {}", addresses::of_host(local_address, token.secret()));

    match addresses.as_slice() {
        [] => inform!("\nThis machine isn't on a network, so no one else can join."),
        [only] if local_address.ip().is_loopback() => {
            inform!(
                "\nOther devices can't join because the server is only listening on {}.",
                local_address.ip()
            );
            inform!("To join from a browser on this machine, open:\n  {only}");
        }
        [first, others @ ..] => {
            inform!("\nShare this address with your students:\n  {first}");
            for other in others {
                inform!("  or {other}");
            }
            inform!(
                "\n{}\nIf no one can connect, check that your firewall allows port {}. Some Wi-Fi \
                 networks block connections between devices, so you may need to use a phone's \
                 hotspot instead. Press Ctrl-C to end the class.",
                addresses::code(first).unwrap_or_default(),
                local_address.port()
            );
        }
    }
    ClassOptions { site, token, addresses }
}

/// The URL path at which `kvorum open` shows its run.
const RUN_PATH: &str = "/open";

/// Runs `kvorum open`, which shows a saved run or a trace in the app.
pub(crate) async fn open_run(
    run: &str,
    program: Option<&str>,
    args: &PageArgs,
    embedded_app: &[u8],
) -> Result<ExitCode> {
    let opened = program_override::apply(saved_run::open(run, false)?, program)?;
    let (kind, fragment) = match opened {
        OpenedRun::Run(playground) if playground.base().is_some() => ("run", None),
        OpenedRun::Run(playground) => ("run", playground.bookmark().try_to_fragment().ok()),
        OpenedRun::Trace(trace) => ("trace", at_first_violation(*trace).to_fragment()),
    };

    let mut server = PageServer::bind(args, embedded_app).await?;
    if let Some(fragment) = fragment {
        server.site = server.site.with_link(RUN_PATH, &fragment);
        server.address += RUN_PATH;
        inform!("Kvorum shows the run at {}", server.address);
    } else {
        inform!(
            "The {kind} is too long for a link. Drag the file into the app at {}",
            server.address
        );
    }
    inform!("Press Ctrl-C to stop.");

    server.site = server.site.with_modules(saved_modules::module_bytes);
    server.serve_simulated_cluster(None).await
}

/// Moves a trace to its first violation, if it has one, so that the app opens there.
fn at_first_violation(mut trace: Observation) -> Observation {
    if let Some(first) = trace.contradictions().first() {
        // This can't fail, because every moment of a trace can be shown.
        let _ = trace.apply(Input::Return(first.broken_by.spot));
    }
    trace
}

/// Runs `kvorum etcd`, which starts a real etcd cluster or connects to an existing one.
pub(crate) async fn etcd(args: &EtcdCommand, embedded_app: &[u8]) -> Result<ExitCode> {
    if !args.existing.endpoints.is_empty() {
        return existing_etcd(args, embedded_app).await;
    }

    platform::check_process_support()?;
    let data = args.data.clone().map_or_else(etcd::default_data_folder, Ok)?;
    let members = args.members;
    let settings = args.settings.with_fault_injection_latency(&args.fault_injection_args);
    let config = etcd::EtcdConfig { program: etcd::find_executable()?, data, members, settings };
    let plan = args.fault_injection_args.plan(System::Etcd, !settings.new)?;

    let has_credentials = false;
    let store = args.listen.check(has_credentials)?;
    let server = PageServer::bind_store(&args.page, store, None, embedded_app).await?;
    let cluster = etcd::start_for_app(&config, &server.listeners.page).await?;

    let serving = server.serve_real_cluster(cluster.clone());
    fault_injection::run_with_server(serving, plan, cluster.into()).await
}

/// Runs `kvorum etcd --endpoints`, which shows a cluster that's already running.
async fn existing_etcd(args: &EtcdCommand, embedded_app: &[u8]) -> Result<ExitCode> {
    let etcd::EndpointArgs { endpoints, write, credentials } = &args.existing;
    let store = args.listen.check(credentials.user.is_some() || credentials.cert.is_some())?;
    let server = PageServer::bind_store(&args.page, store, None, embedded_app).await?;
    let cluster = Endpoints::connect(endpoints, credentials, *write).await?;

    inform!("Kvorum shows the cluster at {}", server.address);
    for line in cluster.describe_members() {
        inform!("  {line}");
    }
    let write_notice = if *write {
        "Any writes you make will change the cluster's data"
    } else {
        "Kvorum is in read-only mode"
    };
    inform!("{write_notice}. Press Ctrl-C to stop Kvorum. The cluster will keep running.");
    server.serve_real_cluster(cluster).await
}

/// Runs `kvorum nodes`, which starts a cluster of processes from the user's program. Without
/// `--data`, their folders are temporary. A Go lab runs in simulated time instead.
pub(crate) async fn nodes(args: &NodesCommand, embedded_app: &[u8]) -> Result<ExitCode> {
    if let Some(target) = lab::lab_path(&args.command) {
        return serve_lab(target, args, embedded_app).await;
    }

    lab::reject_stray_part(&args.command, args.part)?;
    platform::check_process_support()?;
    let program = NodeCommand::new(&args.command)?;
    let plan = args.fault_injection_args.plan(System::Program, args.data.is_some())?;

    let mut server = PageServer::bind(&args.page, embedded_app).await?;
    let scratch = ScratchFolder::new()?;
    let data = args.data.as_deref().unwrap_or(scratch.path());
    let cluster = nodes::start_for_app(&program, &args.setup, data).await?;
    server.listeners.stop = Box::pin(shutdown::requested()?);

    inform!(
        "`{program}` runs as a cluster of {}, at {}",
        cluster.options().node_count,
        server.address
    );
    inform!("To set a key, run: curl \"{}/set?key=1&value=2\"", server.address);
    inform!(
        "The nodes store their data in {}. Press Ctrl-C to stop all processes.",
        data.display()
    );

    let serving = server.serve_real_cluster(cluster.clone());
    fault_injection::run_with_server(serving, plan, cluster.into()).await
}

/// Runs `kvorum nodes FOLDER`, which serves a Go lab or a saved module in simulated time.
async fn serve_lab(target: &Path, args: &NodesCommand, embedded_app: &[u8]) -> Result<ExitCode> {
    lab_watcher::check_flags(&args.setup, args.data.is_some(), &args.fault_injection_args)?;
    let name = target.to_string_lossy();
    let mut server = PageServer::bind(&args.page, embedded_app).await?;
    let lab = WatchedLab::open(target, args.part, &args.setup)?;
    server.listeners.stop = Box::pin(shutdown::requested()?);

    inform!("{name} runs in simulated time, as {}, at {}", lab.program.part, server.address);
    if lab.program.part.serves_clients() {
        inform!("To set a key, run: curl \"{}/set?key=1&value=2\"", server.address);
    }
    if lab.has_folder() {
        inform!("Whenever you save a file, Kvorum replays the run with your changes.");
    }
    inform!("Press Ctrl-C to stop.");

    server.site = lab.serve(server.site)?;
    server.serve_simulated_cluster(None).await
}
