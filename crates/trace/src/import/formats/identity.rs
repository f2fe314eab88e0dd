//! Finds out which node has written a line of hashicorp/raft, and which ids and addresses are the
//! same node.
//!
//! In text, a node says its address when it changes its role. In JSON it doesn't, and Vault often
//! says `0.0.0.0`: then the writer is the one member that its lines never name as another node. The
//! same holds for a node whose own address is not the one by which the members are listed.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use super::hashicorp::Record;
use super::hashicorp_lines::Writer;
use super::node_attribution::headings;
use crate::format::Role;
use crate::import::statement::MemberStatus;
use crate::import::timestamp::SECOND;
use crate::import::{LogFile, lines};

/// The index of a source: the lines of a file with the same origin, up to a heading or a jump back
/// in time.
pub(super) type Source = usize;

/// The keys that precede the address of another node, and those that may precede its id instead.
const PEER_ADDRESSES: [&str; 8] = [
    " last-leader=",
    " last-leader-addr=",
    " candidate=",
    "leader: from=",
    " timeout from ",
    " vote from ",
    " vote request from ",
    " heartbeat to: peer=",
];
const PEERS: [&str; 8] = [
    " peer=",
    " to peer ",
    " server-id=",
    " address=",
    " to contact ",
    " RPC to ",
    "Entries to ",
    " heartbeat to ",
];

/// The keys that precede an address which may be the writer's own.
const ADDRESSES: [&str; 5] =
    ["Node at ", " leader-address=", " leader=", "(Leader: ", " a leader: "];

const SELF_VOTE: &str = "voting for self";

/// A member, as a line describes it.
pub(super) struct Server<'a> {
    pub(super) id: &'a str,
    address: &'a str,
    pub(super) status: MemberStatus,
}

/// The members in a text: `{Suffrage:Voter ID:id Address:address}` in a configuration,
/// `{Voter id address}` elsewhere.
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

/// The member whose id and address are two fields of a line, if its id would pass for the address
/// of another node.
fn paired_server<'a>(record: &'a Record<'_>) -> Option<Server<'a>> {
    const KEYS: [(&str, &str); 4] = [
        (" from=", " address="),
        (" id=", " address="),
        (" leader-id=", " leader-address="),
        (" last-leader-id=", " last-leader-addr="),
    ];
    KEYS.into_iter().find_map(|(id, address)| {
        let (address, id) = (record.after(address)?, record.after(id)?);
        (id != address && id.contains(':')).then_some(Server {
            id,
            address,
            status: MemberStatus::Listed,
        })
    })
}

/// The name that the writer of a line gives itself in it.
fn own_name<'a>(record: &'a Record<'_>) -> Option<&'a str> {
    let id = || record.after(" id=").filter(|_| record.text.contains(SELF_VOTE));
    let name = record.after("Node at ").or_else(id).or_else(|| record.after(" local-address="));
    name.filter(|name| !is_wildcard(name))
}

/// Whether every node may have this address.
fn is_wildcard(address: &str) -> bool {
    ["0.0.0.0:", "[::]:", ":"].iter().any(|any| address.starts_with(any))
}

/// The first part of an address, if that is a name.
fn host(address: &str) -> Option<&str> {
    address.split([':', '.']).next().filter(|host| host.starts_with(char::is_alphabetic))
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

/// An alias of several nodes is none, and gets an empty name.
fn add_alias(aliases: &mut BTreeMap<String, String>, alias: &str, node: &str) {
    let known = aliases.entry(alias.to_string()).or_insert_with(|| node.to_string());
    if known != node {
        known.clear();
    }
}

#[derive(Default)]
struct Clues {
    /// The source's container or host, or else its file.
    label: String,
    own: BTreeSet<String>,
    /// The part of `own` that comes from addresses, and not from ids.
    own_addresses: BTreeSet<String>,
    others: BTreeSet<String>,
    /// The part of `others` that it has exchanged messages with, or has tried to.
    contacts: BTreeSet<String>,
    /// False if it has only announcements, which Consul's clients hear too.
    is_node: bool,
    lists_members: bool,
    /// Whether it says that it is no member.
    is_outsider: bool,
    /// Whether a heading separates it from other lines of a file in which nodes name themselves.
    is_section: bool,
}

impl Clues {
    /// A node sends itself no messages, so a line about such a message is another node's.
    fn writer(&self) -> Option<String> {
        only(self.own.iter()).filter(|own| !self.contacts.contains(*own)).cloned()
    }
}

#[derive(Default)]
pub(super) struct Identities {
    /// The first address of the node with this id or address.
    addresses: BTreeMap<String, String>,
    /// The addresses that only their place in a line tells from ids.
    portless: BTreeSet<String>,
    /// The writers that never name themselves, and may be several nodes or another writer.
    unclear: BTreeSet<String>,
    /// The address for an id that no configuration has: a line names both, or the id is the host or
    /// pod of a writer.
    aliases: BTreeMap<String, String>,
    /// The writers, by the names that Consul announces when they lead.
    agents: BTreeMap<String, String>,
    /// For each source, the other nodes that it names, until they are taken.
    others: Vec<BTreeSet<String>>,
    /// The writer of each source; `None` if several nodes write there.
    writers: Vec<Option<String>>,
    /// Set if some writer's address is unknown. That writer could own any address that no node
    /// claims and that it does not name as a peer, so only these are certain.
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
        for server in
            records.iter().flat_map(|record| servers(&record.text).chain(paired_server(record)))
        {
            let known =
                [server.id, server.address].into_iter().find_map(|name| found.addresses.get(name));
            let address = known.map_or(server.address, String::as_str).to_string();
            for name in [server.id, server.address] {
                found.addresses.entry(name.to_string()).or_insert_with(|| address.clone());
            }
        }
        for record in records {
            let names = ADDRESSES.iter().chain(&PEER_ADDRESSES).filter_map(|key| record.after(key));
            let names =
                names.filter(|name| *name != "Node" && !name.contains([':', '=', '[', '<', '{']));
            found.portless.extend(names.map(str::to_string));
        }
        let (mut clues, mut sources) = found.clues(records, files);
        if found.link_unlisted_addresses(&clues) {
            (clues, sources) = found.clues(records, files);
        }
        found.writers = clues.iter().map(Clues::writer).collect();
        found.eliminate(&clues);
        found.name_other_writers(&clues, notes);
        found.find_unclear(records, &clues, &sources);
        found.find_aliases(records, &clues, &sources);
        found.others = clues.into_iter().map(|clues| clues.others).collect();
        (found, sources)
    }

    /// The address by which a source calls itself, if it is a member and the members have other
    /// addresses: they may be listed by their hosts, or by the addresses that they had before a
    /// restart.
    fn unlisted_address<'a>(&self, clues: &'a Clues) -> Option<&'a String> {
        let address = only(clues.own_addresses.iter())?;
        let is_member = clues.lists_members && !clues.is_outsider || clues.own.len() > 1;
        (is_member && !self.addresses.contains_key(address)).then_some(address)
    }

    /// Ties each such address to its member, if the lines leave only one. Returns whether there was
    /// any.
    fn link_unlisted_addresses(&mut self, all: &[Clues]) -> bool {
        let members: BTreeSet<String> = self.addresses.values().cloned().collect();
        let mut taken: BTreeSet<&String> = all.iter().flat_map(|clues| &clues.own).collect();
        let known = self.addresses.len();
        for clues in (0..members.len().min(MAX_NODES)).flat_map(|_| all) {
            let Some(address) = self.unlisted_address(clues) else { continue };
            let by_id = only(clues.own.intersection(&members));
            let by_label =
                || {
                    let named = self.addresses.get(&clues.label);
                    only(members.iter().filter(|member| {
                        named == Some(*member) || host(member) == Some(&clues.label)
                    }))
                };
            let free = members.difference(&clues.others).filter(|member| !taken.contains(member));
            if let Some(member) = by_id.or_else(by_label).or_else(|| only(free)) {
                self.addresses.insert(address.clone(), member.clone());
                taken.insert(member);
            }
        }
        self.addresses.len() > known
    }

    /// Names the writers without an address after their labels, and finds the addresses that can't
    /// be theirs.
    fn name_other_writers(&mut self, all: &[Clues], notes: &mut Vec<String>) {
        let named = self.writers.iter().flatten().chain(all.iter().flat_map(|clues| &clues.own));
        let mut sure: BTreeSet<String> = named.cloned().collect();
        // The peers of each writer that may be any other node, by the note about it.
        let mut unknown = BTreeMap::<String, BTreeSet<&String>>::new();
        for (source, clues) in all.iter().enumerate().filter(|(_, clues)| clues.is_node) {
            let note = match self.unlisted_address(clues) {
                Some(address) => format!(
                    "{address} isn't in the member list, so Kvorum left out any members that might \
                     be the same node under another address."
                ),
                None if self.writers[source].is_none()
                    && clues.own.is_empty()
                    && !clues.is_section =>
                {
                    let label = self.writers[source].insert(clues.label.clone());
                    format!(
                        "Kvorum couldn't determine the address of {label}, so it ignored what \
                         other nodes logged about that node."
                    )
                }
                None => continue,
            };
            unknown.entry(note).or_default().extend(&clues.others);
        }
        let peers = unknown.values().next().into_iter().flatten();
        let peers = peers.filter(|peer| unknown.values().all(|peers| peers.contains(**peer)));
        sure.extend(peers.map(|peer| peer.to_string()));
        self.sure = (!unknown.is_empty()).then_some(sure);
        notes.extend(unknown.into_keys());
    }

    /// Finds the nameless writers whose lines can't be those of one node of its own: the time jumps
    /// back, a leader changes its role without stepping down, or another file has its win.
    fn find_unclear(&mut self, records: &[Record<'_>], all: &[Clues], sources: &[Source]) {
        let (mut roles, mut wins) = (BTreeMap::new(), BTreeMap::new());
        for (record, &source) in records.iter().zip(sources) {
            let Clues { label, own, .. } = &all[source];
            let Some(writer) = self.writers[source].as_ref().filter(|_| own.is_empty()) else {
                continue;
            };
            let is_unclear = match (record.enters(), record.row) {
                (Some(role), _) => {
                    let is_file = writer == label && lines::source(record.place.text).is_none();
                    let is_mixed =
                        roles.insert(writer, (source, role)).is_some_and(|(before, was)| {
                            if before == source {
                                was == Role::Leader && role != Role::Follower
                            } else {
                                is_file
                            }
                        });
                    is_mixed
                        || role == Role::Leader
                            && *wins.entry(record.place.text).or_insert(writer) != writer
                }
                (_, Some((_, Writer::Leader, ..))) => {
                    roles.entry(writer).or_insert((source, Role::Leader));
                    false
                }
                (_, Some((_, Writer::Follower, ..))) => {
                    roles.get(writer) == Some(&(source, Role::Leader))
                }
                _ => false,
            };
            if is_unclear {
                self.unclear.insert(writer.clone());
            }
        }
    }

    pub(super) fn is_unclear(&self, source: Source) -> bool {
        self.writers[source].as_ref().is_some_and(|writer| self.unclear.contains(writer))
    }

    fn find_aliases(&mut self, records: &[Record<'_>], all: &[Clues], sources: &[Source]) {
        for (writer, clues) in self.writers.iter().zip(all) {
            let Some(writer) = writer.as_ref().filter(|writer| **writer != clues.label) else {
                continue;
            };
            for alias in host(writer).into_iter().chain([clues.label.as_str()]) {
                add_alias(&mut self.aliases, alias, writer);
            }
        }
        let mut elected = BTreeSet::new();
        for (record, source) in records.iter().zip(sources) {
            if record.starts("heartbeat timeout") {
                let pair = record.after(" last-leader-id=").zip(record.after(" last-leader-addr="));
                self.aliases
                    .extend(pair.map(|(id, address)| (id.to_string(), address.to_string())));
            }
            match (record.enters(), record.announced(), &self.writers[*source]) {
                (Some(Role::Leader), ..) => {
                    elected.insert(source);
                }
                (Some(_), ..) => {
                    elected.remove(source);
                }
                // A new leader is the first to hear its own announcement.
                (_, Some(name), Some(writer)) if elected.remove(source) => {
                    add_alias(&mut self.agents, name, writer)
                }
                _ => {}
            }
        }
    }

    fn clues(&self, records: &[Record<'_>], files: &[LogFile<'_>]) -> (Vec<Clues>, Vec<Source>) {
        let (mut all, mut sources) = (Vec::<Clues>::new(), Vec::new());
        let (mut open, mut breaks) = (BTreeMap::new(), BTreeMap::new());
        for record in
            records.iter().filter(|record| record.enters().and(own_name(record)).is_some())
        {
            let file = record.place.file;
            breaks.entry(file).or_insert_with(|| headings(files[file].text));
        }
        for record in records {
            let (file, origin) = (record.place.file, lines::source(record.place.text));
            let breaks = breaks.get(&file).filter(|_| origin.is_none());
            let part = breaks.map(|lines| lines.partition_point(|line| *line < record.place.line));
            let (source, last, last_part) =
                open.entry((file, origin)).or_insert((all.len(), None, part));
            let is_section = std::mem::replace(last_part, part) != part;
            if is_section {
                all[*source].is_section = true;
            }
            // The time jumps back where files were concatenated.
            if is_section || record.at.zip(*last).is_some_and(|(at, last)| at + SECOND < last) {
                *source = all.len();
            }
            *last = record.at.or(*last);
            if *source == all.len() {
                let label = origin.unwrap_or(files[file].title()).to_string();
                all.push(Clues { label, is_section, ..Clues::default() });
            }
            let name = |name| self.node(name).map(str::to_string);
            let listed =
                servers(&record.text).filter(|server| server.status == MemberStatus::Listed);
            let others = PEERS.iter().chain(&PEER_ADDRESSES).filter_map(|key| record.after(key));
            let others = others.map(|name| name.trim_end_matches(':'));
            let clues = &mut all[*source];
            let own = own_name(record).and_then(name);
            clues.own_addresses.extend(own.clone().filter(|_| !record.text.contains(SELF_VOTE)));
            clues.own.extend(own);
            clues.is_node |= record.announced().is_none();
            // A leader may remove itself.
            clues.lists_members |=
                record.text.contains("{Suffrage:") && !record.text.contains("RemoveServer");
            clues.is_outsider |= record.starts("not part of") || record.starts("removed ourself");
            let others: Vec<_> =
                others.chain(listed.map(|server| server.id)).filter_map(name).collect();
            if matches!(record.row, Some((_, _, Some(_), _))) || record.starts("aborting pipeline")
            {
                clues.contacts.extend(others.iter().cloned());
            }
            clues.others.extend(others);
            sources.push(*source);
        }
        (all, sources)
    }

    /// Gives each nameless writer the only member that remains for it.
    fn eliminate(&mut self, clues: &[Clues]) {
        let members: BTreeSet<&String> = self.addresses.values().collect();
        let labels: BTreeSet<&String> =
            clues.iter().filter(|clues| clues.is_node).map(|clues| &clues.label).collect();
        let has_list = clues.iter().any(|source| source.lists_members);
        if !has_list || !(labels.len()..=MAX_NODES).contains(&members.len()) {
            return;
        }
        for round in 0..=members.len() {
            // A node can have several files, so the writers of other files are ruled out last.
            let taken = self.writers.iter().flatten().filter(|_| round > 0);
            let taken: BTreeSet<String> = taken.cloned().collect();
            for (writer, clues) in self.writers.iter_mut().zip(clues) {
                if round > 0 && clues.is_section {
                    continue;
                }
                let is_free = |member: &&&String| {
                    !clues.others.contains(**member) && !taken.contains(**member)
                };
                let mut free = members.iter().filter(is_free);
                if let (None, true, Some(only), None) =
                    (&writer, clues.is_node && clues.own.is_empty(), free.next(), free.next())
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
        let is_address = name.contains(':') && !name.starts_with('{') && !is_wildcard(name)
            || self.portless.contains(name);
        let address = self.addresses.get(name).map(String::as_str).or(is_address.then_some(name));
        let alias =
            || self.aliases.get(name).map(|node| self.addresses.get(node).unwrap_or(node).as_str());
        let address = address.or_else(alias).filter(|address| !address.is_empty());
        address.filter(|address| self.sure.as_ref().is_none_or(|sure| sure.contains(*address)))
    }

    /// The node whose agent has this name.
    pub(super) fn agent<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let writer = self.agents.get(name).map(String::as_str).filter(|writer| !writer.is_empty());
        writer.or_else(|| self.node(name))
    }

    /// The other nodes that a source names. Only the first call returns them.
    pub(super) fn take_others(&mut self, source: Source) -> BTreeSet<String> {
        std::mem::take(&mut self.others[source])
    }

    pub(super) fn writer<'a>(&'a self, record: &'a Record<'_>, source: Source) -> Option<&'a str> {
        self.writers[source].as_deref().or_else(|| self.node(own_name(record)?))
    }
}
