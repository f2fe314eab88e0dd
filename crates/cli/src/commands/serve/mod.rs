//! The commands that serve a page: one's own, that of a class, that of a saved run, and that of a
//! real cluster.

mod lab_watcher;

use std::env;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use clap::builder::{PathBufValueParser, TypedValueParser};
use kvorum_playground::{Chain, Input, ViewSource};
use kvorum_process::etcd::Endpoints;
use kvorum_process::live::LiveStore;
use kvorum_process::maelstrom::NodeCommand;
use kvorum_process::system::platform;
use kvorum_process::system::scratch::Scratch;
use kvorum_server::class::addresses;
use kvorum_server::{Audience, ClassOptions, DataFolder, Listeners, Site, Token};
use kvorum_sim::program::module::Part;
use kvorum_trace::Observation;
use kvorum_trace::format::System;
use tokio::runtime::Runtime;

use self::lab_watcher::WatchedLab;
use super::store::ListenArgs;
use crate::files::saved_run::OpenedRun;
use crate::files::{lab, program_override, saved_modules, saved_run};
use crate::output::exit::exit_code;
use crate::output::{inform, note};
use crate::real_cluster::{etcd, fault_injection, nodes};
use crate::system::ports::{PortFlag, listen};
use crate::system::shutdown;

/// The options that all serving commands share.
#[derive(Args)]
pub(crate) struct Options {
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

impl Options {
    /// Runs a serving command.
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
    pub(crate) fn open(&self) -> Result<Option<DataFolder>> {
        let Some(path) = &self.data else { return Ok(None) };
        let folder = DataFolder::open(path)?;
        if let Some(run) = folder.run().filter(|run| !run.archive.programs().is_empty()) {
            match saved_modules::load(&run.archive) {
                // Only now can the replay be compared with its digest.
                Ok(()) => drop(DataFolder::read(path)?),
                Err(why) => note!("The cluster can't serve requests: {why:#}."),
            }
        }
        Ok(Some(folder))
    }

    /// Says where the data lives.
    fn announce(&self, folder: Option<&DataFolder>) {
        match (&self.data, folder.and_then(DataFolder::run)) {
            (Some(path), Some(_)) => inform!("Resuming the cluster stored in {}.", path.display()),
            (Some(path), None) => inform!("Creating a new cluster in {}.", path.display()),
            (None, _) => inform!("Data is kept in memory. Use --data FOLDER to store it on disk."),
        }
    }
}

/// The options of the commands that serve a page to this machine alone.
#[derive(Args)]
pub(crate) struct PageArgs {
    /// The port to serve the app on
    #[arg(long, default_value_t = 8080)]
    port: u16,
    #[command(flatten)]
    pub(crate) options: Options,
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
    pub(crate) options: Options,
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
    storm: fault_injection::StormArgs,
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
    #[arg(long, value_parser = lab::read_part)]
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
    storm: fault_injection::StormArgs,
}

pub(crate) fn runtime() -> Result<Runtime> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.context("Couldn't start the server")
}

/// Runs `work` on a new runtime, and prints its error, if any.
pub(crate) fn run_blocking(work: impl Future<Output = Result<ExitCode>>) -> ExitCode {
    exit_code(runtime().and_then(|runtime| runtime.block_on(work)))
}

/// Like [`run_blocking`]. With `with_parent`, stops early when the parent process exits.
pub(crate) fn run_with_parent(
    with_parent: bool,
    work: impl Future<Output = Result<ExitCode>>,
) -> ExitCode {
    run_blocking(async {
        tokio::select! {
            done = work => done,
            () = platform::parent_ended(), if with_parent => Ok(ExitCode::SUCCESS),
        }
    })
}

/// The page to serve: the first of the named folder, the embedded page, the folder `page` beside
/// the binary, and `dist`.
pub(crate) fn site(named: Option<&Path>, inside: &[u8]) -> Result<Site> {
    match named {
        Some(folder) => Site::of_folder(folder)
            .map_err(|why| anyhow!("{why:#}. Choose another folder, or leave out --page.")),
        None if !inside.is_empty() => Site::inside(inside),
        None => {
            let beside = env::current_exe().ok().map(|program| program.with_file_name("page"));
            // A folder of that name may be something else, as in the repository.
            let beside = beside.filter(|folder| folder.join("index.html").exists());
            Site::of_folder(&beside.unwrap_or_else(|| "dist".into())).map_err(|why| {
                anyhow!(
                    "{why:#}. This binary doesn't include the app. In the Kvorum repository, run \
                     `cargo xtask build` to build the app, or `cargo install --locked --path .` to \
                     install a binary that includes it."
                )
            })
        }
    }
}

/// Opens an address in the user's browser, where there is one.
fn open(address: &str, options: &Options) {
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

/// `kvorum`: a simulated cluster for this machine.
pub(crate) async fn own(
    args: &PageArgs,
    data: &DataArgs,
    listen: &ListenArgs,
    inside: &[u8],
) -> Result<ExitCode> {
    let folder = data.open()?;
    let server = PageServer::bind_store(args, listen, inside).await?;
    inform!("Kvorum runs at {}", server.address);
    inform!("To set a key, run: curl \"{}/set?key=myKey&value=myValue\"", server.address);
    data.announce(folder.as_ref());
    inform!("Press Ctrl-C to stop.");
    server.serve(folder).await
}

/// `kvorum class`: one cluster that a class shares.
pub(crate) async fn class(args: &ClassCommand, inside: &[u8]) -> Result<ExitCode> {
    let ClassCommand { options, data, .. } = args;
    let folder = data.open()?;
    let site = site(options.page.as_deref(), inside)?;
    let listener = match args.port {
        Some(port) => listen((args.listen.ip(), port).into(), PortFlag::Port).await?,
        None => listen(args.listen, PortFlag::Listen).await?,
    };

    let listens = listener.local_addr()?;
    let listeners = Listeners { stop: Box::pin(shutdown::requested()?), ..listener.into() };
    let token = token(folder.as_ref())?;
    data.announce(folder.as_ref());
    let own = addresses::of_host(listens, token.secret());
    let class = announced(listens, site, token);
    open(&own, options);
    kvorum_server::serve(listeners, Audience::Class(class), folder).await?;
    Ok(ExitCode::SUCCESS)
}

/// The host's token: the one in the data folder, or a new one.
pub(crate) fn token(folder: Option<&DataFolder>) -> Result<Token> {
    folder.and_then(DataFolder::token).map_or_else(Token::generate, Ok)
}

/// Prints the addresses for the host and for the participants, and returns the class's options.
pub(crate) fn announced(listens: SocketAddr, site: Site, token: Token) -> ClassOptions {
    let addresses = addresses::of_network(listens);
    inform!("\nOpen this address to lead the class (don't share it):");
    inform!("  {}", addresses::of_host(listens, token.secret()));
    match addresses.as_slice() {
        [] => inform!("\nThis machine isn't on a network, so no one else can join."),
        [only] if listens.ip().is_loopback() => {
            inform!(
                "\nOther devices can't join because the server is only listening on {}.",
                listens.ip()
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
                listens.port()
            );
        }
    }
    ClassOptions { site, token, addresses }
}

/// The site and ports of a server. Set up before a real cluster starts, since a port may be taken.
struct PageServer<'a> {
    site: Site,
    listeners: Listeners,
    address: String,
    options: &'a Options,
}

impl<'a> PageServer<'a> {
    async fn bind(args: &'a PageArgs, inside: &[u8]) -> Result<Self> {
        Self::bind_port(args.port, &args.options, inside).await
    }

    /// A server of a store, which other machines may use, and which ends gracefully.
    async fn bind_store(args: &'a PageArgs, listen: &ListenArgs, inside: &[u8]) -> Result<Self> {
        let store = listen.bind().await?;
        let port = listen.page_port(args.port);
        let mut server = Self::bind_port(port, &args.options, inside).await?;
        server.listeners.store = store;
        server.listeners.stop = Box::pin(shutdown::requested()?);
        Ok(server)
    }

    async fn bind_port(port: u16, options: &'a Options, inside: &[u8]) -> Result<Self> {
        let site = site(options.page.as_deref(), inside)?;
        let listener = listen((Ipv4Addr::LOCALHOST, port).into(), PortFlag::Port).await?;
        let address = format!("http://localhost:{}", listener.local_addr()?.port());
        Ok(Self { site, listeners: listener.into(), address, options })
    }

    /// Opens the page, or names the store's address. An open page would slow other machines'
    /// requests.
    fn announce(&self) -> Result<()> {
        let Some(store) = &self.listeners.store else {
            open(&self.address, self.options);
            return Ok(());
        };
        let clients = if store.token.is_some() {
            "Clients with the token"
        } else {
            "Programs on this machine"
        };
        inform!("{clients} can use the store at http://{}", store.listener.local_addr()?);
        Ok(())
    }

    /// Serves a simulated cluster.
    async fn serve(self, data: Option<DataFolder>) -> Result<ExitCode> {
        self.announce()?;
        kvorum_server::serve(self.listeners, Audience::Own(self.site), data).await?;
        Ok(ExitCode::SUCCESS)
    }

    /// Serves a real cluster.
    async fn show(self, cluster: Arc<dyn LiveStore>) -> Result<ExitCode> {
        self.announce()?;
        kvorum_server::serve_live(self.listeners, self.site, cluster).await?;
        Ok(ExitCode::SUCCESS)
    }
}

/// The path that leads to the run of `kvorum open`.
const RUN_PATH: &str = "/open";

/// `kvorum open`: the page, with a saved run or a trace.
pub(crate) async fn saved_run(
    run: &str,
    program: Option<&str>,
    args: &PageArgs,
    inside: &[u8],
) -> Result<ExitCode> {
    let opened = program_override::apply(saved_run::open(run, false)?, program)?;
    let (what, fragment) = match opened {
        OpenedRun::Run(playground) if playground.base().is_some() => ("run", None),
        OpenedRun::Run(playground) => ("run", Some(playground.bookmark().to_fragment())),
        OpenedRun::Trace(trace) => ("trace", at_first_violation(*trace).to_fragment()),
    };
    let mut server = PageServer::bind(args, inside).await?;
    let address = &mut server.address;
    if let Some(fragment) = fragment {
        server.site = server.site.with_link(RUN_PATH, &fragment);
        *address += RUN_PATH;
        inform!("Kvorum shows the run at {address}");
    } else {
        inform!("The {what} is too long for a link. Drag the file into the app at {address}");
    }
    inform!("Press Ctrl-C to stop.");
    server.site = server.site.with_modules(saved_modules::file);
    server.serve(None).await
}

fn at_first_violation(mut trace: Observation) -> Observation {
    if let Some(first) = trace.contradictions().first() {
        // Every instant of a recording can be shown.
        let _ = trace.apply(Input::Return(first.broken_by.spot));
    }
    trace
}

/// `kvorum etcd`: a real cluster.
pub(crate) async fn etcd(args: &EtcdCommand, inside: &[u8]) -> Result<ExitCode> {
    if !args.existing.endpoints.is_empty() {
        return endpoints(args, inside).await;
    }
    platform::check_processes()?;
    let data = args.data.clone().map_or_else(etcd::usual_data, Ok)?;
    let (members, settings) = (args.members, args.settings.for_storm(&args.storm));
    let config = etcd::EtcdConfig { program: etcd::program()?, data, members, settings };
    let plan = args.storm.plan(System::Etcd, !settings.new)?;
    let server = PageServer::bind_store(&args.page, &args.listen, inside).await?;
    let cluster = etcd::started(&config, &server.listeners.page).await?;
    fault_injection::run_beside_page(server.show(cluster.clone()), plan, cluster.into()).await
}

/// `kvorum etcd --endpoints`: a cluster that exists.
async fn endpoints(args: &EtcdCommand, inside: &[u8]) -> Result<ExitCode> {
    let etcd::EndpointArgs { endpoints, write, credentials } = &args.existing;
    let server = PageServer::bind_store(&args.page, &args.listen, inside).await?;
    let cluster = Endpoints::connect(endpoints, credentials, *write).await?;
    inform!("Kvorum shows the cluster at {}", server.address);
    for line in cluster.introduction() {
        inform!("  {line}");
    }
    let may = if *write {
        "Any writes you make will change the cluster's data"
    } else {
        "Kvorum is in read-only mode"
    };
    inform!("{may}. Press Ctrl-C to stop Kvorum. The cluster will keep running.");
    server.show(cluster).await
}

/// `kvorum nodes`: processes of any program. Without `--data`, their folders are temporary.
pub(crate) async fn nodes(args: &NodesCommand, inside: &[u8]) -> Result<ExitCode> {
    if let Some(target) = lab::target(&args.command) {
        return watched_lab(target, args, inside).await;
    }
    lab::refuse_part(&args.command, args.part)?;
    platform::check_processes()?;
    let program = NodeCommand::new(&args.command)?;
    let plan = args.storm.plan(System::Program, args.data.is_some())?;
    let mut server = PageServer::bind(&args.page, inside).await?;
    let scratch = Scratch::new()?;
    let data = args.data.as_deref().unwrap_or(scratch.path());
    let cluster = nodes::started(&program, &args.setup, data).await?;
    server.listeners.stop = Box::pin(shutdown::requested()?);
    inform!("`{program}` runs as a cluster of {}, at {}", cluster.options().nodes, server.address);
    inform!("To set a key, run: curl \"{}/set?key=1&value=2\"", server.address);
    inform!(
        "The nodes store their data in {}. Press Ctrl-C to stop all processes.",
        data.display()
    );
    fault_injection::run_beside_page(server.show(cluster.clone()), plan, cluster.into()).await
}

/// `kvorum nodes FOLDER`: a Go lab or a saved module, in simulated time.
async fn watched_lab(target: &Path, args: &NodesCommand, inside: &[u8]) -> Result<ExitCode> {
    lab_watcher::check_flags(&args.setup, args.data.is_some(), &args.storm)?;
    let name = target.to_string_lossy();
    let mut server = PageServer::bind(&args.page, inside).await?;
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
    server.serve(None).await
}
