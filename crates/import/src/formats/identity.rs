//! Works out which node wrote each hashicorp/raft line, and which IDs and addresses belong to the
//! same node.
//!
//! In text logs, a node prints its address when it changes its role. In JSON it doesn't, Vault
//! often prints `0.0.0.0`, and the printed address may differ from the one in the member list. So
//! we also reason by elimination: if the members are A, B, and C, and a log reports failures to
//! contact B and C, then A wrote it.
//!
//! Start at [`Identities::infer`], which lists the steps. A node is represented by the first
//! address that was seen for it. If a name could refer to several nodes, we ignore it.
//!
//! A node without a log of its own still appears in the trace if other nodes mention its address.
//! It's left out if they mention it only by ID, or if it might be a writer whose address we
//! couldn't determine, because one node could otherwise appear as two.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;
use kvorum_trace::format::Role;

use super::hashicorp_lines::WriterRole;
use super::hashicorp_record::{Record, Server, servers};
use super::identity_clues::{
    Clues, PEER_ADDRESS_KEYS, SourceIndex, gather_clues, is_wildcard, only_item, own_name,
};
use crate::statement::MemberStatus;
use crate::{LogFile, lines};

/// The keys that precede an address that may be the writer's own.
const ADDRESS_KEYS: [&str; 5] =
    ["Node at ", " leader-address=", " leader=", "(Leader: ", " a leader: "];

/// An ambiguous alias maps to this instead of an address.
const SEVERAL_NODES: &str = "";

#[derive(Default)]
pub(super) struct Identities {
    /// Maps each member's IDs and addresses to its first address.
    addresses: BTreeMap<String, String>,
    /// Addresses without a port, which differ from IDs only by where they appear in a line.
    portless_addresses: BTreeSet<String>,
    /// Writers that never name themselves, and may be several nodes or a copy of another writer.
    unclear_writers: BTreeSet<String>,
    /// The address for each ID that isn't in a member list. Either a line names both, or the ID is
    /// a writer's host or pod.
    aliases: BTreeMap<String, String>,
    /// Maps the names in Consul's leader announcements to writers.
    agents: BTreeMap<String, String>,
    /// For each source, the other nodes that it names.
    peers: Vec<BTreeSet<String>>,
    /// The writer of each source, or `None` if it has no single known writer.
    writers: Vec<Option<String>>,
    /// If some writer's address is unknown, the only addresses that we can use. That writer could
    /// own any address that no node claims and that it doesn't name as a peer.
    safe_addresses: Option<BTreeSet<String>>,
}

impl Identities {
    /// Identifies the nodes of one cluster, and also returns the source of each record. Adds a note
    /// for each writer that can't be matched to a member.
    pub(super) fn infer(
        records: &[Record<'_>],
        files: &[LogFile<'_>],
        notes: &mut Vec<String>,
    ) -> (Self, Vec<SourceIndex>) {
        let mut identities = Self::default();
        identities.link_ids_to_addresses(records);
        identities.find_portless_addresses(records);

        let (mut clues, mut sources) = gather_clues(records, files, &identities);
        let has_new_links = identities.link_unlisted_addresses(&clues);
        if has_new_links {
            // The clues contain resolved names, some of which have just changed.
            (clues, sources) = gather_clues(records, files, &identities);
        }

        identities.writers = clues.iter().map(Clues::self_declared_writer).collect();
        identities.name_writers_by_elimination(&clues);
        identities.name_remaining_writers(&clues, notes);

        identities.find_unclear_writers(records, &clues, &sources);
        identities.add_host_aliases(&clues);
        identities.add_logged_aliases(records, &sources);
        identities.peers = clues.into_iter().map(|clues| clues.peers).collect();
        (identities, sources)
    }

    fn link_ids_to_addresses(&mut self, records: &[Record<'_>]) {
        for record in records {
            for server in servers(&record.text).chain(server_in_fields(record)) {
                let names = [server.id, server.address];
                let known = names.into_iter().find_map(|name| self.addresses.get(name));
                let address = known.map_or(server.address, String::as_str).to_string();
                for name in names {
                    self.addresses.entry(name.to_string()).or_insert_with(|| address.clone());
                }
            }
        }
    }

    /// Collects the plain names that appear where the library prints an address.
    fn find_portless_addresses(&mut self, records: &[Record<'_>]) {
        for record in records {
            let keys = ADDRESS_KEYS.iter().chain(&PEER_ADDRESS_KEYS);
            for name in keys.filter_map(|key| record.word_after(key)) {
                // `leader="Node at ..."` starts with a word that isn't an address.
                if name != "Node" && !name.contains([':', '=', '[', '<', '{']) {
                    self.portless_addresses.insert(name.to_string());
                }
            }
        }
    }

    /// Returns the address that a log's author gives as its own, if it's a member but the member
    /// list lacks that address. The list may use host names, or addresses from before a restart.
    fn unlisted_address<'a>(&self, clues: &'a Clues) -> Option<&'a String> {
        let address = only_item(clues.own_addresses.iter())?;
        let is_member = (clues.lists_members && !clues.is_outsider) || clues.own_names.len() > 1;
        (is_member && !self.addresses.contains_key(address)).then_some(address)
    }

    /// Matches each node whose own address isn't in the member list to a listed member, by its vote
    /// for itself, its host or pod name, or elimination. Returns whether it matched any.
    fn link_unlisted_addresses(&mut self, all_clues: &[Clues]) -> bool {
        let members: BTreeSet<String> = self.addresses.values().cloned().collect();
        let mut taken: BTreeSet<&String> =
            all_clues.iter().flat_map(|clues| &clues.own_names).collect();
        let count_before = self.addresses.len();

        // Each match rules out a member for the other writers, so it takes several rounds.
        for _ in 0..members.len().min(MAX_NODES) {
            for clues in all_clues {
                let Some(address) = self.unlisted_address(clues) else { continue };

                let by_own_vote = only_item(clues.own_names.intersection(&members));
                let by_label = || self.member_with_label(&clues.label, &members);
                let by_elimination = || {
                    let possible = members.difference(&clues.peers);
                    only_item(possible.filter(|member| !taken.contains(member)))
                };
                if let Some(member) = by_own_vote.or_else(by_label).or_else(by_elimination) {
                    self.addresses.insert(address.clone(), member.clone());
                    taken.insert(member);
                }
            }
        }
        self.addresses.len() > count_before
    }

    /// Returns the only member whose ID or host name is `label`, a log's container, host, or file.
    fn member_with_label<'m>(
        &self,
        label: &str,
        members: &'m BTreeSet<String>,
    ) -> Option<&'m String> {
        only_item(members.iter().filter(|member| {
            self.addresses.get(label) == Some(*member) || host_name(member) == Some(label)
        }))
    }

    /// Names the author of a log that never names itself. If the members are A, B, and C, and the
    /// log mentions B and C as peers, then A wrote it.
    fn name_writers_by_elimination(&mut self, all_clues: &[Clues]) {
        let members: BTreeSet<&String> = self.addresses.values().collect();
        if !lists_every_writer(all_clues, members.len()) || members.len() > MAX_NODES {
            return;
        }

        let is_nameless = |clues: &Clues| clues.is_node && clues.own_names.is_empty();
        let only_possible_member = |clues: &Clues, taken: &BTreeSet<String>| {
            let not_peers = members.iter().filter(|member| !clues.peers.contains(**member));
            only_item(not_peers.filter(|member| !taken.contains(**member))).map(ToString::to_string)
        };

        // A node can have several files, so at first we rule out only a source's own peers.
        for (writer, clues) in self.writers.iter_mut().zip(all_clues) {
            if writer.is_none() && is_nameless(clues) {
                *writer = only_possible_member(clues, &BTreeSet::new());
            }
        }

        // Then we also rule out the other sources' writers. Each round names one more writer, whose
        // name is taken in the next round.
        for _ in 0..members.len() {
            let taken = self.writers.iter().flatten().cloned().collect();
            for (writer, clues) in self.writers.iter_mut().zip(all_clues) {
                let needs_name = writer.is_none() && is_nameless(clues) && !clues.has_heading;
                if needs_name && let Some(member) = only_possible_member(clues, &taken) {
                    *writer = Some(member);
                    break;
                }
            }
        }
    }

    /// Names the writers that still have no address after their host or file. To keep an unmatched
    /// writer from appearing as two nodes, this also sets `safe_addresses` and adds a note.
    fn name_remaining_writers(&mut self, all_clues: &[Clues], notes: &mut Vec<String>) {
        // Each unmatched writer has one note, even if it has several sources.
        let mut peers_by_note = BTreeMap::<String, BTreeSet<&String>>::new();
        let mut safe: BTreeSet<String> = self.writers.iter().flatten().cloned().collect();
        for (source, clues) in all_clues.iter().enumerate() {
            safe.extend(clues.own_names.iter().cloned());
            if clues.is_node
                && let Some(note) = self.name_if_unmatched(source, clues)
            {
                peers_by_note.entry(note).or_default().extend(&clues.peers);
            }
        }

        // An address that all of these writers name as a peer can't belong to any of them.
        let Some(first_peers) = peers_by_note.values().next() else { return };
        for &peer in first_peers {
            if peers_by_note.values().all(|peers| peers.contains(peer)) {
                safe.insert(peer.clone());
            }
        }
        self.safe_addresses = Some(safe);
        notes.extend(peers_by_note.into_keys());
    }

    /// Returns a note for the user if a source's writer couldn't be matched to a member. If the
    /// writer has no name at all, it gets the source's label.
    fn name_if_unmatched(&mut self, source: SourceIndex, clues: &Clues) -> Option<String> {
        if let Some(address) = self.unlisted_address(clues) {
            return Some(format!(
                "{address} isn't in the member list, so Kvorum left out any members that might be \
                the same node under another address."
            ));
        }

        let is_nameless = self.writers[source].is_none() && clues.own_names.is_empty();
        if !is_nameless || clues.has_heading {
            return None;
        }
        let label = self.writers[source].insert(clues.label.clone());
        Some(format!(
            "Kvorum couldn't determine the address of {label}, so it ignored what other nodes \
            logged about that node."
        ))
    }

    /// Finds the writers that never name themselves and whose lines don't fit one distinct node.
    /// Checking those lines could report a violation that never happened.
    fn find_unclear_writers(
        &mut self,
        records: &[Record<'_>],
        all_clues: &[Clues],
        sources: &[SourceIndex],
    ) {
        // Each writer's last role, and the source that showed it.
        let mut last_roles = BTreeMap::new();
        // The first writer of each line that announces a victory.
        let mut winners_by_line = BTreeMap::new();
        for (record, &source) in records.iter().zip(sources) {
            let clues = &all_clues[source];
            let Some(writer) = &self.writers[source] else { continue };
            if !clues.own_names.is_empty() {
                continue;
            }

            let role = record.entered_role();
            let last_role = last_roles.get(writer).copied();
            if let Some(role) = role {
                last_roles.insert(writer, (source, role));
            } else if record.is_written_by(WriterRole::Leader) {
                last_roles.entry(writer).or_insert((source, Role::Leader));
            }

            let skips_step_down =
                last_role == Some((source, Role::Leader)) && requires_step_down(record);

            // The time jumped back, and only the file's name connects the two parts.
            let may_be_pasted_log = role.is_some()
                && last_role.is_some_and(|(last_source, _)| last_source != source)
                && *writer == clues.label
                && lines::source_in_prefix(record.source_line.text).is_none();

            if skips_step_down || may_be_pasted_log {
                self.unclear_writers.insert(writer.clone());
            } else if role == Some(Role::Leader) {
                // If another writer won with an identical line, one log repeats the other.
                let first_winner =
                    *winners_by_line.entry(record.source_line.text).or_insert(writer);
                if first_winner != writer {
                    self.unclear_writers.insert(writer.clone());
                }
            }
        }
    }

    /// Lets a node's host, container, or file name refer to it, since that may be used as its ID.
    fn add_host_aliases(&mut self, all_clues: &[Clues]) {
        for (writer, clues) in self.writers.iter().zip(all_clues) {
            let Some(writer) = writer.as_ref().filter(|writer| **writer != clues.label) else {
                continue;
            };
            for alias in host_name(writer).into_iter().chain([clues.label.as_str()]) {
                add_alias(&mut self.aliases, alias, writer);
            }
        }
    }

    /// Learns leaders' IDs from heartbeat timeouts, and agent names from Consul's announcements.
    fn add_logged_aliases(&mut self, records: &[Record<'_>], sources: &[SourceIndex]) {
        let mut just_elected = BTreeSet::new();
        for (record, source) in records.iter().zip(sources) {
            if record.begins_with("heartbeat timeout")
                && let Some(id) = record.word_after(" last-leader-id=")
                && let Some(address) = record.word_after(" last-leader-addr=")
            {
                self.aliases.insert(id.to_string(), address.to_string());
            }

            // The first announcement that a new leader hears is its own, which reveals its name.
            if let Some(role) = record.entered_role() {
                if role == Role::Leader {
                    just_elected.insert(source);
                } else {
                    just_elected.remove(source);
                }
            } else if let Some(name) = record.announced_leader()
                && let Some(writer) = &self.writers[*source]
                && just_elected.remove(source)
            {
                add_alias(&mut self.agents, name, writer);
            }
        }
    }

    /// Whether a source's lines may come from several nodes, or repeat another writer's.
    pub(super) fn is_unclear(&self, source: SourceIndex) -> bool {
        self.writers[source].as_ref().is_some_and(|writer| self.unclear_writers.contains(writer))
    }

    /// Returns the node with this ID or address, or `None` if it could be one of several nodes.
    pub(super) fn resolve_node<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let has_port = name.contains(':') && !name.starts_with('{') && !is_wildcard(name);
        // A name is a listed member's, or an unlisted address, or else an alias.
        let address = if let Some(address) = self.addresses.get(name) {
            address.as_str()
        } else if has_port || self.portless_addresses.contains(name) {
            name
        } else {
            let node = self.aliases.get(name)?;
            self.addresses.get(node).unwrap_or(node).as_str()
        };

        let is_ambiguous = address == SEVERAL_NODES;
        let is_safe = self.safe_addresses.as_ref().is_none_or(|safe| safe.contains(address));
        (is_safe && !is_ambiguous).then_some(address)
    }

    /// Returns the node whose Consul agent has this name.
    pub(super) fn resolve_agent<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let writer =
            self.agents.get(name).map(String::as_str).filter(|writer| *writer != SEVERAL_NODES);
        writer.or_else(|| self.resolve_node(name))
    }

    /// Returns the other nodes that a source names. Later calls return an empty set.
    pub(super) fn take_peers(&mut self, source: SourceIndex) -> BTreeSet<String> {
        std::mem::take(&mut self.peers[source])
    }

    /// Returns the writer of the record's source, or else the writer that the record itself names.
    pub(super) fn writer<'a>(
        &'a self,
        record: &'a Record<'_>,
        source: SourceIndex,
    ) -> Option<&'a str> {
        self.writers[source].as_deref().or_else(|| self.resolve_node(own_name(record)?))
    }
}

/// Whether a leader would have to log that it became a follower before it could write this line.
fn requires_step_down(record: &Record<'_>) -> bool {
    match record.entered_role() {
        Some(role) => role != Role::Follower,
        None => record.is_written_by(WriterRole::Follower),
    }
}

/// Whether the logs include a member list with at least as many members as there are hosts or
/// files. Otherwise, elimination could match a log to a member that didn't write it.
fn lists_every_writer(all_clues: &[Clues], member_count: usize) -> bool {
    let node_sources = all_clues.iter().filter(|clues| clues.is_node);
    let labels: BTreeSet<&String> = node_sources.map(|clues| &clues.label).collect();
    all_clues.iter().any(|clues| clues.lists_members) && member_count >= labels.len()
}

/// Returns the member whose ID and address are separate fields of a line, but only if the ID
/// contains a colon. Such an ID would otherwise be mistaken for another node's address.
fn server_in_fields<'a>(record: &'a Record<'_>) -> Option<Server<'a>> {
    const KEYS: [(&str, &str); 4] = [
        (" from=", " address="),
        (" id=", " address="),
        (" leader-id=", " leader-address="),
        (" last-leader-id=", " last-leader-addr="),
    ];

    KEYS.into_iter().find_map(|(id_key, address_key)| {
        let address = record.word_after(address_key)?;
        let id = record.word_after(id_key)?;
        let server = Server { id, address, status: MemberStatus::Listed };
        (id != address && id.contains(':')).then_some(server)
    })
}

/// Returns `vault-0` for `vault-0.internal:8201`, or `None` for a numeric address.
fn host_name(address: &str) -> Option<&str> {
    address.split([':', '.']).next().filter(|host| host.starts_with(char::is_alphabetic))
}

/// Records that `alias` refers to `node`. If it already refers to another, it becomes ambiguous.
fn add_alias(aliases: &mut BTreeMap<String, String>, alias: &str, node: &str) {
    let known = aliases.entry(alias.to_string()).or_insert_with(|| node.to_string());
    if known != node {
        *known = SEVERAL_NODES.to_string();
    }
}
