//! Finds out which node has written a line of hashicorp/raft, and which ids and addresses are the same node.
//!
//! In text, a node says its address when it changes its role. In JSON it doesn't, and Vault often says `0.0.0.0`: then
//! the writer is the one member that its lines never name as another node.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use super::hashicorp::Record;
use crate::readers::statement::MemberStatus;
use crate::readers::timestamp::SECOND;
use crate::readers::{LogFile, lines};

/// The index of a source: the lines of a file with the same origin, as long as their time does not jump back.
pub(super) type Source = usize;

/// The keys that precede the name of another node.
const PEERS: [&str; 10] = [
    " peer=",
    " to peer ",
    " last-leader=",
    " last-leader-addr=",
    " candidate=",
    "leader: from=",
    " server-id=",
    " address=",
    " timeout from ",
    " to contact ",
];

/// A member, as a line describes it.
pub(super) struct Server<'a> {
    pub(super) id: &'a str,
    address: &'a str,
    pub(super) status: MemberStatus,
}

/// The members in a text: `{Suffrage:Voter ID:id Address:address}` in a configuration, `{Voter id address}` elsewhere.
pub(super) fn servers(text: &str) -> impl Iterator<Item = Server<'_>> {
    text.split('{').skip(1).filter_map(|rest| {
        let mut words = rest.split_once('}')?.0.split(' ');
        let (suffrage, id, address) = (words.next()?, words.next()?, words.next()?);
        let status = match suffrage {
            "Suffrage:Voter" => MemberStatus::Voter,
            "Suffrage:Nonvoter" | "Suffrage:Staging" => MemberStatus::Learner,
            "Voter" | "Nonvoter" | "Staging" => MemberStatus::Listed,
            _ => return None,
        };
        let (id, address) = (id.trim_start_matches("ID:"), address.trim_start_matches("Address:"));
        Some(Server { id, address, status })
    })
}

/// The name that the writer of a line gives itself in it.
fn own_name<'a>(record: &'a Record<'_>) -> Option<&'a str> {
    let id = || record.after(" id=").filter(|_| record.text.contains("voting for self"));
    let name = record.after("Node at ").or_else(id).or_else(|| record.after(" local-address="));
    name.filter(|name| !["0.0.0.0:", "[::]:", ":"].iter().any(|any| name.starts_with(any)))
}

#[derive(Default)]
struct Clues {
    /// The source's container or host, or else its file.
    label: String,
    own: BTreeSet<String>,
    others: BTreeSet<String>,
}

#[derive(Default)]
pub(super) struct Identities {
    /// The first address of the node with this id or address.
    addresses: BTreeMap<String, String>,
    /// The address for an id that no configuration has: a line names both, or the id is the host or pod of a writer.
    aliases: BTreeMap<String, String>,
    /// For each source, the other nodes that it names, until they are taken.
    others: Vec<BTreeSet<String>>,
    /// The writer of each source; `None` if several nodes write there.
    writers: Vec<Option<String>>,
    /// Set if some writer's address is unknown. That writer could own any address that no node claims and that it does not
    /// name as a peer, so only these are certain.
    sure: Option<BTreeSet<String>>,
}

impl Identities {
    /// Also returns the source of each record.
    pub(super) fn find(
        records: &[Record<'_>],
        files: &[LogFile<'_>],
        notes: &mut Vec<String>,
    ) -> (Self, Vec<Source>) {
        let mut found = Self::default();
        for server in records.iter().flat_map(|record| servers(&record.text)) {
            let known =
                [server.id, server.address].into_iter().find_map(|it| found.addresses.get(it));
            let address = known.map_or(server.address, String::as_str).to_string();
            for name in [server.id, server.address] {
                found.addresses.entry(name.to_string()).or_insert_with(|| address.clone());
            }
        }
        let (clues, sources) = found.clues(records, files);
        let only = |names: &BTreeSet<String>| names.first().filter(|_| names.len() == 1).cloned();
        found.writers = clues.iter().map(|it| only(&it.own)).collect();
        found.eliminate(&clues);
        let named = found.writers.iter().flatten().chain(clues.iter().flat_map(|it| &it.own));
        let mut sure: BTreeSet<String> = named.cloned().collect();
        // The peers of each writer whose address is unknown.
        let mut unknown = BTreeMap::<&String, BTreeSet<&String>>::new();
        for (writer, clues) in found.writers.iter_mut().zip(&clues) {
            if writer.is_none() && clues.own.is_empty() {
                *writer = Some(clues.label.clone());
                unknown.entry(&clues.label).or_default().extend(&clues.others);
            }
        }
        notes.extend(unknown.keys().map(|label| {
            format!("The lines of {label} don't tell its address, so what other nodes say about it is left out.")
        }));
        let peers = unknown.values().next().into_iter().flatten();
        let peers = peers.filter(|peer| unknown.values().all(|peers| peers.contains(**peer)));
        sure.extend(peers.map(|peer| peer.to_string()));
        found.sure = (!unknown.is_empty()).then_some(sure);
        for (writer, clues) in found.writers.iter().zip(&clues) {
            let Some(writer) = writer.as_ref().filter(|_| !unknown.contains_key(&clues.label))
            else {
                continue;
            };
            let host =
                writer.split([':', '.']).next().filter(|it| it.starts_with(char::is_alphabetic));
            for alias in host.into_iter().chain([clues.label.as_str()]) {
                // An alias of several nodes is none.
                let known =
                    found.aliases.entry(alias.to_string()).or_insert_with(|| writer.clone());
                if known != writer {
                    known.clear();
                }
            }
        }
        for record in records.iter().filter(|it| it.starts("heartbeat timeout")) {
            let pair = record.after(" last-leader-id=").zip(record.after(" last-leader-addr="));
            found.aliases.extend(pair.map(|(id, address)| (id.to_string(), address.to_string())));
        }
        found.others = clues.into_iter().map(|it| it.others).collect();
        (found, sources)
    }

    fn clues(&self, records: &[Record<'_>], files: &[LogFile<'_>]) -> (Vec<Clues>, Vec<Source>) {
        let (mut all, mut sources) = (Vec::<Clues>::new(), Vec::new());
        let mut open = BTreeMap::new();
        for record in records {
            let (file, origin) = (record.place.file, lines::source(record.place.text));
            let (source, last) = open.entry((file, origin)).or_insert((all.len(), None));
            // The time jumps back where files were concatenated.
            if record.at.zip(*last).is_some_and(|(at, last)| at + SECOND < last) {
                *source = all.len();
            }
            *last = record.at.or(*last);
            if *source == all.len() {
                let label = origin.unwrap_or(files[file].title()).to_string();
                all.push(Clues { label, ..Clues::default() });
            }
            let name = |name| self.node(name).map(str::to_string);
            let listed = servers(&record.text).filter(|it| it.status == MemberStatus::Listed);
            let others = PEERS.iter().filter_map(|key| record.after(key));
            all[*source].own.extend(own_name(record).and_then(name));
            all[*source].others.extend(others.chain(listed.map(|it| it.id)).filter_map(name));
            sources.push(*source);
        }
        (all, sources)
    }

    /// Gives each nameless writer the only member that remains for it.
    fn eliminate(&mut self, clues: &[Clues]) {
        let members: BTreeSet<&String> = self.addresses.values().collect();
        let labels: BTreeSet<&String> = clues.iter().map(|it| &it.label).collect();
        if !(labels.len()..=MAX_NODES).contains(&members.len()) {
            return;
        }
        for round in 0..=members.len() {
            // A node can have several files, so the writers of other files are ruled out last.
            let taken = self.writers.iter().flatten().filter(|_| round > 0);
            let taken: BTreeSet<String> = taken.cloned().collect();
            for (writer, clues) in self.writers.iter_mut().zip(clues) {
                let is_free = |it: &&&String| !clues.others.contains(**it) && !taken.contains(**it);
                let mut free = members.iter().filter(is_free);
                if let (None, true, Some(only), None) =
                    (&writer, clues.own.is_empty(), free.next(), free.next())
                {
                    *writer = Some(only.to_string());
                    if round > 0 {
                        break;
                    }
                }
            }
        }
    }

    /// The node with this id or address. An id that no line ties to an address could be any node.
    pub(super) fn node<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let is_address = name.contains(':') && !name.starts_with('{');
        let address = self.addresses.get(name).map(String::as_str).or(is_address.then_some(name));
        let alias =
            || self.aliases.get(name).map(|it| self.addresses.get(it).unwrap_or(it).as_str());
        let address = address.or_else(alias).filter(|it| !it.is_empty());
        address.filter(|it| self.sure.as_ref().is_none_or(|sure| sure.contains(*it)))
    }

    /// The other nodes that a source names. Only the first call returns them.
    pub(super) fn take_others(&mut self, source: Source) -> BTreeSet<String> {
        std::mem::take(&mut self.others[source])
    }

    pub(super) fn writer<'a>(&'a self, record: &'a Record<'_>, source: Source) -> Option<&'a str> {
        self.writers[source].as_deref().or_else(|| self.node(own_name(record)?))
    }
}
