//! The members' ports. Etcd stores peer addresses with its data, so a restarted cluster must get
//! the same ports.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{fs, io};

use anyhow::{Context, Result, anyhow};
use serde::{Deserialize, Serialize};
use tokio::net::TcpSocket;

use crate::lock;

/// The ports of a member, all on this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Ports {
    /// The port of our proxy, which is advertised to the peers.
    pub(super) gate: u16,
    /// The member's own port for peers.
    pub(super) peer: u16,
    /// The member's port for clients.
    pub(super) client: u16,
}

impl Ports {
    /// The address for clients.
    pub(super) fn url(self) -> String {
        format!("http://127.0.0.1:{}", self.client)
    }
}

#[derive(Default, Serialize, Deserialize)]
struct PortsFile {
    /// The version of this file.
    kvorum_etcd: u32,
    members: BTreeMap<u32, Ports>,
}

/// The addresses of all members, kept in a file beside their data.
pub(super) struct Addresses {
    file: PathBuf,
    content: Mutex<PortsFile>,
}

const VERSION: u32 = 1;

/// The file with the addresses, and the one that is locked while the cluster runs.
const FILE: &str = "cluster.json";
pub(super) const LOCK: &str = "lock";

impl Addresses {
    /// Loads the addresses from a data folder, or allocates them for a new cluster of `members`.
    /// Fails if the folder holds unrelated files or can't be written.
    pub(super) fn of(folder: &Path, members: u32) -> Result<Self> {
        let file = folder.join(FILE);
        let advice = "Use `--new` to start a new cluster.";
        let content = match fs::read_to_string(&file) {
            Ok(text) => serde_json::from_str::<PortsFile>(&text)
                .ok()
                .filter(|content| content.kvorum_etcd == VERSION && !content.members.is_empty())
                .with_context(|| {
                    format!("This version of Kvorum can't read {}. {advice}", file.display())
                })?,
            Err(_) if has_others(folder) => return Err(not_own(folder)),
            Err(_) => {
                let ports = (1..=members).map(|node| Ok((node, free_ports()?)));
                PortsFile { kvorum_etcd: VERSION, members: ports.collect::<Result<_>>()? }
            }
        };
        let addresses = Self { file, content: Mutex::new(content) };
        addresses.write()?;
        Ok(addresses)
    }

    /// Deletes the members' data, and nothing else. Fails if the folder holds unrelated files and
    /// no cluster.
    pub(super) fn delete_data(folder: &Path) -> Result<()> {
        if !folder.join(FILE).exists() && has_others(folder) {
            return Err(not_own(folder));
        }
        for entry in fs::read_dir(folder)?.filter_map(Result::ok) {
            let (name, path) = (entry.file_name().to_string_lossy().into_owned(), entry.path());
            let number = name.trim_end_matches(".log").trim_end_matches(".json").strip_prefix('n');
            let is_member = number.is_some_and(|number| number.parse::<u32>().is_ok());
            let removal = if !is_member && name != FILE {
                Ok(())
            } else if path.is_dir() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            removal.with_context(|| format!("Can't remove {}.", path.display()))?;
        }
        Ok(())
    }

    fn write(&self) -> Result<()> {
        let text = serde_json::to_string(&*lock(&self.content))?;
        fs::write(&self.file, text)
            .with_context(|| format!("Can't write to {}.", self.file.display()))
    }

    pub(super) fn all(&self) -> BTreeMap<u32, Ports> {
        lock(&self.content).members.clone()
    }

    pub(super) fn of_node(&self, node: u32) -> Option<Ports> {
        lock(&self.content).members.get(&node).copied()
    }

    /// The member that advertises this port: its proxy's, or its own if the proxy is bypassed.
    pub(super) fn at_gate(&self, port: u16) -> Option<u32> {
        let content = lock(&self.content);
        let mut members = content.members.iter();
        members.find(|(_, ports)| [ports.gate, ports.peer].contains(&port)).map(|(node, _)| *node)
    }

    /// Allocates and saves ports for a new member.
    pub(super) fn add(&self, node: u32) -> Result<Ports> {
        let ports = free_ports()?;
        lock(&self.content).members.insert(node, ports);
        self.write()?;
        Ok(ports)
    }

    pub(super) fn remove(&self, node: u32) -> Result<()> {
        lock(&self.content).members.remove(&node);
        self.write()
    }
}

/// Whether the folder contains anything but the lock file.
fn has_others(folder: &Path) -> bool {
    let entries = fs::read_dir(folder).into_iter().flatten().filter_map(Result::ok);
    entries.into_iter().any(|entry| entry.file_name() != LOCK)
}

fn not_own(folder: &Path) -> anyhow::Error {
    anyhow!(
        "{} contains files that don't belong to a cluster. Choose another folder.",
        folder.display()
    )
}

/// Below the ephemeral ports (from 32768 on Linux, from 49152 elsewhere), because an outgoing
/// connection could take such a port just before its member starts or restarts.
const PORTS: Range<u16> = 16_384..32_768;

fn free_ports() -> Result<Ports> {
    Ok(Ports { gate: free_port()?, peer: free_port()?, client: free_port()? })
}

/// Successive calls return different ports, since a member binds its port only some time after the
/// allocation.
fn free_port() -> Result<u16> {
    static TRIED: AtomicU32 = AtomicU32::new(0);
    let count = u32::from(PORTS.end - PORTS.start);
    // Concurrent processes start at different offsets.
    let begin = std::process::id().wrapping_mul(97);
    let next = || begin.wrapping_add(TRIED.fetch_add(1, Ordering::Relaxed)) % count;
    let ports = (0..count).map(|_| PORTS.start + u16::try_from(next()).unwrap_or_default());
    ports
        .into_iter()
        .find(|port| probe(*port).is_ok())
        .context("Can't find a free port on this machine.")
}

/// Binds the port as a listener would, but does not listen. A process that another thread starts at
/// this moment holds a copy of the socket until it executes its program, and a copy that listens
/// would block the port for that long.
fn probe(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    // On Windows, this option would also allow a port that is in use.
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind((Ipv4Addr::LOCALHOST, port).into())?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::TcpListener;

    use super::*;

    #[test]
    #[cfg(target_os = "linux")]
    fn a_probe_that_a_starting_process_still_holds_leaves_the_port_free() {
        let port = free_port().unwrap();
        let _copy = probe(port).unwrap();
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
        assert!(probe(port).is_err());
    }

    #[test]
    fn ports_are_different_and_none_is_for_outgoing_connections() {
        let all = (0..100).flat_map(|_| {
            let Ports { gate, peer, client } = free_ports().unwrap();
            [gate, peer, client]
        });
        let all = all.collect::<Vec<_>>();
        assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), all.len());
        // The OS picks the source port of an outgoing connection.
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let begins = std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let begins = begins.local_addr().unwrap().port();
        assert!(!PORTS.contains(&begins), "{begins}");
        assert!(all.iter().all(|port| PORTS.contains(port)), "{all:?}");
    }
}
