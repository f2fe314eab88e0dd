//! Starts, watches and stops a local etcd cluster.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use futures_util::future::BoxFuture;
use kvorum_raft::NodeId;
use kvorum_script::{CurlAnswer, Listing};
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::format::{Health, System, SystemInfo, TraceAnswer};
use tokio::net::TcpListener;
use tokio::task::{AbortHandle, JoinSet};

use super::api::Api;
use super::client::Client;
use super::credentials::Credentials;
use super::executable::EtcdExecutable;
use super::ports::{Addresses, LOCK, Ports};
use super::processes::Processes;
use super::proxy::{Http, MemberProxy, http, serve};
use crate::live::network::Network;
use crate::live::{Journal, Live, LiveStore, span};
use crate::lock;

/// The timing of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// Ten times slower than etcd's default, with delayed messages, so that a viewer can follow.
    Slow,
    /// Etcd's default timing.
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

    /// The client timeout: somewhat longer than an election may take.
    pub(super) const fn client_timeout(self) -> Duration {
        match self {
            Self::Slow => Duration::from_secs(15),
            Self::Fast => Duration::from_secs(5),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Options {
    pub program: EtcdExecutable,
    /// The data folder.
    pub data: PathBuf,
    /// The number of members, unless the data folder already holds a cluster.
    pub members: u32,
    pub pace: Pace,
    /// The delay added to each message.
    pub latency: Duration,
    /// Bypass the proxy, to measure its overhead. No messages are observed then.
    pub is_direct: bool,
    /// Delete existing data first.
    pub is_new: bool,
}

/// Locks the data folder for as long as the returned file is open. Fails if another process holds
/// the lock.
fn lock_folder(folder: &Path) -> Result<File> {
    let file = File::create(folder.join(LOCK))
        .with_context(|| format!("Can't write to {}.", folder.display()))?;
    let folder = folder.display();
    file.try_lock()
        .map_err(|_| anyhow!("The cluster in {folder} is already running. Stop it first."))?;
    Ok(file)
}

/// A real etcd cluster.
pub struct Cluster {
    pub(super) options: Options,
    pub(super) journal: Arc<Journal>,
    pub(super) network: Arc<Network>,
    pub(super) addresses: Arc<Addresses>,
    pub(super) processes: Processes,
    pub(super) client: Client,
    http: Http,
    /// Background tasks that live as long as the cluster.
    tasks: Mutex<JoinSet<()>>,
    /// The task of each member's proxy.
    proxies: Mutex<BTreeMap<u32, AbortHandle>>,
    folder_lock: Mutex<Option<File>>,
}

impl Cluster {
    /// Starts the members' processes, with their existing data if any. They exit when this process
    /// does.
    pub async fn start(options: Options) -> Result<Arc<Self>> {
        let folder = options.data.clone();
        if !(1..=9).contains(&options.members) {
            bail!("A real cluster can have 1 to 9 members, not {}.", options.members);
        }
        fs::create_dir_all(&folder).with_context(|| {
            let folder = folder.display();
            format!(
                "Can't store the cluster's data in {folder} (choose another folder with `--data`)"
            )
        })?;
        let folder_lock = lock_folder(&folder)?;
        if options.is_new {
            Addresses::delete_data(&folder)?;
        }
        let addresses = Arc::new(Addresses::of(&folder, options.members)?);
        let (program, pace) = (options.program.clone(), options.pace);
        let has_data = |node: &u32| folder.join(format!("n{node}")).exists();
        let journal = Arc::new(Journal::new(SystemInfo {
            engine: format!("etcd {}", program.version),
            heartbeat: span(pace.heartbeat()),
            election_timeout: span(pace.election_timeout()),
            latency: span(options.latency),
            system: System::Etcd,
            has_old_data: addresses.all().keys().any(has_data),
            ..SystemInfo::default()
        }));
        let api = Api::new(&Credentials::default())?;
        let cluster = Arc::new(Self {
            network: Arc::new(Network::new(Arc::clone(&journal), options.latency)),
            processes: Processes::new(program, folder, pace, Arc::clone(&journal)),
            client: Client::new(api, Arc::clone(&journal), options.latency, pace.client_timeout()),
            http: http(),
            tasks: Mutex::default(),
            proxies: Mutex::default(),
            folder_lock: Mutex::new(Some(folder_lock)),
            options,
            journal,
            addresses,
        });
        cluster.start_all().await?;
        cluster.spawn_task(Arc::clone(&cluster).watch());
        let compacting = Arc::clone(&cluster);
        cluster.spawn_task(async move { compacting.client.keep_compact().await });
        Ok(cluster)
    }

    async fn start_all(&self) -> Result<()> {
        let members = self.addresses.all();
        let voters = members.keys().copied().collect();
        self.journal.record(TraceEventKind::Members { voters, learners: Vec::new() });
        for (node, ports) in &members {
            self.start_proxy(*node, *ports).await?;
        }
        let is_new = members.keys().all(|node| !self.processes.has_data(*node));
        for (node, ports) in members {
            if is_new || self.processes.has_data(node) {
                self.start_member(node, ports, false)?;
            } else {
                // Its disk was wiped in an earlier run. If started, it would found a cluster of its
                // own.
                self.journal.record(TraceEventKind::Started { node });
                self.journal.record_action(&Action::Wipe(NodeId(node)));
            }
        }
        Ok(())
    }

    /// Starts a member's proxy, on the port that its peers connect to.
    pub(super) async fn start_proxy(&self, node: u32, ports: Ports) -> Result<()> {
        let listener =
            TcpListener::bind((Ipv4Addr::LOCALHOST, ports.gate)).await.with_context(|| {
                format!(
                    "Another program is using port {}, which n{node} needs. Stop that program, \
                     or start a new cluster with `--new`.",
                    ports.gate
                )
            })?;
        let proxy = MemberProxy {
            node,
            network: Arc::clone(&self.network),
            addresses: Arc::clone(&self.addresses),
            http: self.http.clone(),
        };
        let task = self.spawn_task(serve(listener, proxy));
        lock(&self.proxies).insert(node, task);
        Ok(())
    }

    /// Stops the proxy of a node that is no member, and forgets its ports.
    pub(super) fn release_ports(&self, node: u32) -> Result<()> {
        let proxy = lock(&self.proxies).remove(&node);
        if let Some(proxy) = proxy {
            proxy.abort();
        }
        self.addresses.remove(node)
    }

    /// Starts a member for the first time in this run. With `joins`, it joins an existing cluster.
    pub(super) fn start_member(&self, node: u32, ports: Ports, joins: bool) -> Result<()> {
        self.start_process(node, ports, joins)?;
        self.journal.record(TraceEventKind::Started { node });
        let health =
            Health { node, name: format!("n{node}"), url: ports.url(), ..Health::default() };
        self.journal.record(TraceEventKind::Health(health));
        Ok(())
    }

    pub(super) fn start_process(&self, node: u32, ports: Ports, joins: bool) -> Result<()> {
        let all = self.addresses.all().into_iter();
        let is_direct = self.options.is_direct;
        let port = |ports: Ports| if is_direct { ports.peer } else { ports.gate };
        let all = all.map(|(node, ports)| format!("n{node}=http://127.0.0.1:{}", port(ports)));
        let members = all.collect::<Vec<_>>().join(",");
        let ports = Ports { gate: port(ports), ..ports };
        self.processes.start(node, ports, &members, joins)
    }

    fn spawn_task(&self, task: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
        lock(&self.tasks).spawn(task)
    }
}

impl LiveStore for Cluster {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, CurlAnswer> {
        Box::pin(self.answer(operation, via))
    }

    fn list(&self, listing: Listing) -> BoxFuture<'_, CurlAnswer> {
        Box::pin(async move { self.client.list(&listing).await.unwrap_or_else(CurlAnswer::from) })
    }

    fn check_health(&self) -> BoxFuture<'_, Result<(), CurlAnswer>> {
        Box::pin(self.client.health())
    }
}

impl Live for Cluster {
    fn journal(&self) -> &Arc<Journal> {
        &self.journal
    }

    fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<TraceAnswer>>> {
        Box::pin(self.perform(action))
    }

    fn process_ids(&self) -> Vec<u32> {
        self.processes.ids()
    }

    fn end(&self) -> BoxFuture<'_, ()> {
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
