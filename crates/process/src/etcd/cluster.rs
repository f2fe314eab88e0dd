//! Starts and stops a local etcd cluster, along with its proxies and background tasks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::BoxFuture;
use kvorum_api::{ApiResponse, Listing, Watch};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::{Health, System, SystemInfo};
use tokio::net::TcpListener;
use tokio::task::{AbortHandle, JoinSet};

use super::api::Api;
use super::client::Client;
use super::executable::EtcdExecutable;
use super::ports::{Addresses, LOCK_FILE, Ports, local_url};
use super::processes::{ClusterState, Processes};
use super::proxy::{MemberProxy, serve};
use crate::live::network::Network;
use crate::live::{Journal, LiveCluster, LiveStore, Response, to_trace_duration};
use crate::lock;

/// The timing of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Slow enough for a person to follow, with longer timeouts and delayed messages.
    Slow,
    /// etcd's default timing.
    Fast,
}

impl Pace {
    pub(super) const fn heartbeat(self) -> Duration {
        match self {
            Self::Slow => Duration::from_millis(1_000),
            Self::Fast => Duration::from_millis(100),
        }
    }

    pub(super) const fn election_timeout(self) -> Duration {
        match self {
            Self::Slow => Duration::from_millis(5_000),
            Self::Fast => Duration::from_millis(1_000),
        }
    }

    /// The delay added to each message.
    pub const fn latency(self) -> Duration {
        match self {
            Self::Slow => Duration::from_millis(400),
            Self::Fast => Duration::ZERO,
        }
    }

    /// How long a client waits for a response, which is a little longer than an election may take.
    pub(super) const fn client_timeout(self) -> Duration {
        match self {
            Self::Slow => Duration::from_secs(15),
            Self::Fast => Duration::from_secs(5),
        }
    }
}

/// The settings for [`Cluster::start`].
#[derive(Clone, Debug)]
pub struct Options {
    pub executable: EtcdExecutable,
    /// The data folder.
    pub data_folder: PathBuf,
    /// The number of members, unless the data folder already holds a cluster.
    pub member_count: u32,
    pub pace: Pace,
    /// The delay added to each message.
    pub latency: Duration,
    /// Whether to bypass the proxy in order to measure its overhead. No messages are recorded then.
    pub bypasses_proxy: bool,
    /// Whether to delete any existing data first.
    pub deletes_old_data: bool,
}

/// Locks the data folder for as long as the returned file is open. Fails if another process holds
/// the lock.
fn lock_folder(folder: &Path) -> Result<File> {
    let file = File::create(folder.join(LOCK_FILE))
        .with_context(|| format!("Can't write to {}.", folder.display()))?;
    let folder = folder.display();
    file.try_lock()
        .map_err(|_| anyhow!("The cluster in {folder} is already running. Stop it first."))?;
    Ok(file)
}

/// An etcd cluster that Kvorum runs on this machine.
pub struct Cluster {
    pub(super) options: Options,
    pub(super) journal: Arc<Journal>,
    pub(super) network: Arc<Network>,
    pub(super) addresses: Arc<Addresses>,
    pub(super) processes: Processes,
    pub(super) client: Client,
    /// Background tasks that live as long as the cluster.
    tasks: Mutex<JoinSet<()>>,
    /// The task of each member's proxy.
    proxies: Mutex<BTreeMap<u32, AbortHandle>>,
    folder_lock: Mutex<Option<File>>,
}

impl Cluster {
    /// Starts the members, reusing any existing data. They exit when this process does.
    pub async fn start(options: Options) -> Result<Arc<Self>> {
        let folder = options.data_folder.clone();
        if !(1..=9).contains(&options.member_count) {
            bail!("A real cluster can have 1 to 9 members, not {}.", options.member_count);
        }

        fs::create_dir_all(&folder).with_context(|| {
            let folder = folder.display();
            format!(
                "Can't store the cluster's data in {folder} (choose another folder with `--data`)"
            )
        })?;
        let folder_lock = lock_folder(&folder)?;
        if options.deletes_old_data {
            Addresses::delete_data(&folder)?;
        }
        let addresses = Arc::new(Addresses::load_or_create(&folder, options.member_count)?);

        let pace = options.pace;
        let has_data = |node: &u32| folder.join(format!("n{node}")).exists();
        let journal = Arc::new(Journal::new(SystemInfo {
            engine: format!("etcd {}", options.executable.version),
            heartbeat: to_trace_duration(pace.heartbeat()),
            election_timeout: to_trace_duration(pace.election_timeout()),
            latency: to_trace_duration(options.latency),
            system: System::Etcd,
            has_old_data: addresses.all().keys().any(has_data),
            ..SystemInfo::default()
        }));

        let api = Api::for_own_members()?;
        let cluster = Arc::new(Self {
            network: Arc::new(Network::new(Arc::clone(&journal), options.latency)),
            processes: Processes::new(options.clone(), Arc::clone(&journal))?,
            client: Client::new(api, Arc::clone(&journal), options.latency, pace.client_timeout()),
            tasks: Mutex::default(),
            proxies: Mutex::default(),
            folder_lock: Mutex::new(Some(folder_lock)),
            options,
            journal,
            addresses,
        });

        cluster.start_all_members().await?;
        cluster.spawn_task(Arc::clone(&cluster).poll_members());
        let task_cluster = Arc::clone(&cluster);
        cluster.spawn_task(async move { task_cluster.client.compact_periodically().await });
        let task_cluster = Arc::clone(&cluster);
        cluster.spawn_task(async move { task_cluster.client.expire_keys().await });
        Ok(cluster)
    }

    /// The addresses at which `etcdctl` can reach the members.
    pub fn client_urls(&self) -> Vec<String> {
        self.addresses.all().into_values().map(Ports::client_url).collect()
    }

    /// Starts every proxy, and then every member whose disk wasn't wiped in an earlier run.
    async fn start_all_members(&self) -> Result<()> {
        let members = self.addresses.all();
        let voters = members.keys().copied().collect();
        self.journal.record(TraceEventKind::Members { voters, learners: Vec::new() });
        for (node, ports) in &members {
            self.start_proxy(*node, *ports).await?;
        }

        let is_new_cluster = members.keys().all(|node| !self.processes.has_data(*node));
        for (node, ports) in members {
            if is_new_cluster || self.processes.has_data(node) {
                self.start_member(node, ports, ClusterState::New)?;
            } else {
                // A wiped member would form a cluster of its own if we started it.
                self.journal.record(TraceEventKind::Started { node });
                self.journal.record_action(&Action::Wipe(NodeId(node)));
            }
        }
        Ok(())
    }

    /// Starts a member's proxy, on the port that its peers connect to.
    pub(super) async fn start_proxy(&self, node: u32, ports: Ports) -> Result<()> {
        // Without a proxy, the member listens on that port itself.
        if self.options.bypasses_proxy {
            return Ok(());
        }

        let listener =
            TcpListener::bind((Ipv4Addr::LOCALHOST, ports.proxy)).await.with_context(|| {
                format!(
                    "Another program is using port {}, which n{node} needs. Stop that program, \
                     or start a new cluster with `--new`.",
                    ports.proxy
                )
            })?;

        let proxy = MemberProxy {
            node,
            network: Arc::clone(&self.network),
            addresses: Arc::clone(&self.addresses),
            peer_socket: self.processes.peer_socket(node),
        };
        let task = self.spawn_task(serve(listener, proxy));
        lock(&self.proxies).insert(node, task);
        Ok(())
    }

    /// Stops the proxy and forgets the ports of a node that was removed or couldn't be added.
    pub(super) fn release_ports(&self, node: u32) -> Result<()> {
        let proxy = lock(&self.proxies).remove(&node);
        if let Some(proxy) = proxy {
            proxy.abort();
        }
        self.addresses.remove(node)
    }

    /// Starts a member for the first time in this run, and records its name and URL.
    pub(super) fn start_member(&self, node: u32, ports: Ports, state: ClusterState) -> Result<()> {
        self.start_process(node, ports, state)?;
        self.journal.record(TraceEventKind::Started { node });
        let health =
            Health { node, name: format!("n{node}"), url: ports.client_url(), ..Health::default() };
        self.journal.record(TraceEventKind::Health(health));
        Ok(())
    }

    /// Starts a member's process, telling it where to reach each of its peers.
    pub(super) fn start_process(&self, node: u32, ports: Ports, state: ClusterState) -> Result<()> {
        let mut peer_urls = Vec::new();
        for (member, member_ports) in self.addresses.all() {
            peer_urls.push(format!("n{member}={}", local_url(member_ports.proxy)));
        }
        self.processes.start(node, ports, &peer_urls.join(","), state)
    }

    fn spawn_task(&self, task: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
        lock(&self.tasks).spawn(task)
    }
}

impl LiveStore for Cluster {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, ApiResponse> {
        Box::pin(self.handle_http_request(operation, via))
    }

    fn list(&self, listing: Listing) -> BoxFuture<'_, ApiResponse> {
        Box::pin(async move { self.client.list(&listing).await.unwrap_or_else(ApiResponse::from) })
    }

    fn watch(&self, watch: Watch) -> BoxFuture<'_, Arc<ApiResponse>> {
        Box::pin(self.client.watch(watch))
    }

    fn check_health(&self) -> BoxFuture<'_, Result<(), ApiResponse>> {
        Box::pin(self.client.check_health())
    }
}

impl LiveCluster for Cluster {
    fn journal(&self) -> &Arc<Journal> {
        &self.journal
    }

    fn perform_action<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<Response>>> {
        Box::pin(self.perform(action))
    }

    fn process_ids(&self) -> Vec<u32> {
        self.processes.ids()
    }

    fn shut_down(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let mut tasks = std::mem::take(&mut *lock(&self.tasks));
            tasks.shutdown().await;
            for node in self.addresses.all().into_keys() {
                self.processes.kill(node);
            }
            lock(&self.folder_lock).take();
        })
    }
}
