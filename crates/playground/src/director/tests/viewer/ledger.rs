//! Replays the committed log with a store of its own, so that the tests don't have to trust the
//! real store, the clients' beliefs, or the simulator's idea of what went wrong.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_raft::store::{Command, Expected, Request};
use kvorum_raft::{Index, Payload};
use kvorum_sim::cluster::Cluster;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cell {
    pub(crate) value: String,
    pub(crate) revision: u64,
    pub(crate) writer: String,
    renewed_at: u64,
}

type Data = BTreeMap<String, Cell>;

/// A request that was executed.
#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) index: u64,
    pub(crate) sender: String,
    pub(crate) command: Command,
    pub(crate) has_succeeded: bool,
    pub(crate) before: Data,
}

impl Line {
    /// Whether the request asked for this value, whatever came of it.
    pub(crate) fn sets(&self, key: &str, value: &str) -> bool {
        self.command.changes().any(|(changed, new)| {
            changed.as_str() == key && new.is_some_and(|new| new.as_str() == value)
        })
    }

    /// Who held the lock when this request ran.
    pub(crate) fn holder(&self) -> Option<&str> {
        self.before.get("lock").map(|cell| cell.writer.as_str())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Ledger {
    pub(crate) lines: Vec<Line>,
    pub(crate) data: Data,
    pub(crate) last_applied: u64,
}

impl Ledger {
    pub(crate) fn of(cluster: &Cluster) -> Self {
        let mut ledger = Self::default();
        let Some((last_applied, _)) = cluster.latest_store() else { return ledger };
        ledger.last_applied = last_applied.get();

        // A majority has every committed entry on disk, so the most up-to-date disk has them all.
        let disks = cluster.machines().map(|machine| &machine.disk().durable().log);
        let log = disks.max_by_key(|log| log.last()).unwrap();
        assert_eq!(log.first_index(), Index::FIRST);

        let mut seen = BTreeSet::new();
        for (index, entry) in (1..=last_applied.get()).zip(log.entries()) {
            let Payload::Command(data) = &entry.payload else { continue };
            let request = Request::decode(data.as_bytes()).unwrap();
            if request.has_session() && !seen.insert((request.session, request.seq)) {
                continue;
            }

            let client = request.session.client;
            let sender = cluster.actor_name(client).map_or(client.to_string(), ToString::to_string);
            let before = ledger.data.clone();
            let has_succeeded = ledger.execute(index, &sender, &request.command);
            ledger.lines.push(Line {
                index,
                sender,
                command: request.command,
                has_succeeded,
                before,
            });
        }
        ledger
    }

    fn execute(&mut self, index: u64, sender: &str, command: &Command) -> bool {
        let may_run = match command {
            Command::Set { .. } | Command::Delete { .. } => true,
            Command::Cas { key, old, .. } => self.has(key.as_str(), old.as_str()),
            Command::Txn(txn) => txn.conditions().iter().all(|it| match &it.expected {
                Expected::Revision(revision) => self.revision(it.key.as_str()) == revision.0,
                Expected::Value(value) => self.has(it.key.as_str(), value.as_str()),
            }),
            Command::Renew { key, revision } => {
                let cell = self.data.get_mut(key.as_str()).filter(|it| it.revision == revision.0);
                return cell.map(|cell| cell.renewed_at = index).is_some();
            }
            // Only one key expires in these tests.
            Command::Expire(expiries) => {
                let cell = self.data.get(expiries[0].key.as_str());
                cell.is_some_and(|cell| cell.renewed_at == expiries[0].since.0)
            }
        };
        if !may_run {
            return false;
        }

        for (key, value) in command.changes() {
            self.data.remove(key.as_str());
            if let Some(value) = value {
                let (value, writer) = (value.to_string(), sender.to_string());
                let cell = Cell { value, revision: index, writer, renewed_at: index };
                self.data.insert(key.to_string(), cell);
            }
        }
        true
    }

    pub(crate) fn has(&self, key: &str, value: &str) -> bool {
        self.data.get(key).is_some_and(|cell| cell.value == value)
    }

    pub(crate) fn revision(&self, key: &str) -> u64 {
        self.data.get(key).map_or(0, |cell| cell.revision)
    }

    /// Whether the keys have ever had these values at the same time.
    pub(crate) fn has_had(&self, pairs: &[(&str, &str)]) -> bool {
        let mut states = self.lines.iter().map(|line| &line.before).chain([&self.data]);
        states.any(|data| {
            pairs.iter().all(|(key, value)| data.get(*key).is_some_and(|it| it.value == *value))
        })
    }

    pub(crate) fn holder(&self) -> Option<&str> {
        self.data.get("lock").map(|cell| cell.writer.as_str())
    }

    pub(crate) fn at(&self, index: u64) -> Option<&Line> {
        self.lines.iter().find(|line| line.index == index)
    }

    pub(crate) fn by<'a>(&'a self, sender: &'a str) -> impl Iterator<Item = &'a Line> {
        self.lines.iter().filter(move |line| line.sender == sender)
    }

    /// The successful write in which `sender` gave `key` this value.
    pub(crate) fn write<'a>(&'a self, sender: &'a str, key: &str, value: &str) -> Option<&'a Line> {
        self.by(sender).find(|line| line.has_succeeded && line.sets(key, value))
    }

    /// The index at which `name` took the lock, if it ever did.
    pub(crate) fn token(&self, name: &str) -> Option<u64> {
        self.write(name, "lock", name).map(|line| line.index)
    }

    /// Whether an expiry has ended the lock that `name` took.
    pub(crate) fn has_expired(&self, name: &str) -> bool {
        self.by("timer").any(|line| line.has_succeeded && line.holder() == Some(name))
    }
}
