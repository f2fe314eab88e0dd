//! Divides hashicorp/raft records into sources, and gathers clues about who wrote each source.
//!
//! A source is a stretch of lines that probably has one writer. Its lines share a file and a host
//! or container. It ends at a heading or a jump back in time, where another log may have been
//! pasted. `identity.rs` draws the conclusions.
//!
//! ```text
//! entering follower state: follower="Node at a:8300 [Follower]"    The writer is a:8300.
//! failed to heartbeat to: peer=b:8300                              b:8300 is another node.
//! ```

use std::collections::{BTreeMap, BTreeSet};

use kvorum_trace::SymptomKind;

use super::hashicorp_lines::WriterRole;
use super::hashicorp_record::{Record, servers};
use super::identity::Identities;
use super::node_attribution::headings;
use crate::statement::MemberStatus;
use crate::timestamp::{SECOND, jumps_back};
use crate::{LogFile, lines};

pub(super) type SourceIndex = usize;

/// The keys that precede the address of another node.
pub(super) const PEER_ADDRESS_KEYS: [&str; 8] = [
    " last-leader=",
    " last-leader-addr=",
    " candidate=",
    "leader: from=",
    " timeout from ",
    " vote from ",
    " vote request from ",
    " heartbeat to: peer=",
];

/// The keys that precede either the ID or the address of another node.
const PEER_KEYS: [&str; 8] = [
    " peer=",
    " to peer ",
    " server-id=",
    " address=",
    " to contact ",
    " RPC to ",
    "Entries to ",
    " heartbeat to ",
];

const SELF_VOTE: &str = "voting for self";

/// A node still counts as the leader this long after a line that only a leader writes.
const LEADER_LINE_VALIDITY: u64 = 5 * SECOND;

/// What the lines of one source reveal about their writer.
#[derive(Default)]
pub(super) struct Clues {
    /// The source's container or host, or else its file.
    pub(super) label: String,
    /// The nodes that the writer claims to be.
    pub(super) own_names: BTreeSet<String>,
    /// The subset of `own_names` that came from addresses rather than IDs.
    pub(super) own_addresses: BTreeSet<String>,
    /// The nodes that the writer refers to as other nodes.
    pub(super) peers: BTreeSet<String>,
    /// The subset of `peers` that it has exchanged messages with, or has tried to.
    contacts: BTreeSet<String>,
    /// False if the source has only leader announcements, which Consul's clients log too.
    pub(super) is_node: bool,
    pub(super) lists_members: bool,
    /// Whether the writer says that it isn't a member.
    pub(super) is_outsider: bool,
    /// Whether a heading separates it from other lines, in a file where nodes name themselves.
    pub(super) has_heading: bool,
    /// The time of the last line that only a leader writes.
    last_led_at: Option<u64>,
    /// The leaders that the writer names while it's acting as the leader itself.
    leaders_named_while_leading: BTreeSet<String>,
    has_changed_role: bool,
}

impl Clues {
    /// Returns the writer if the source claims to be exactly one node. A node doesn't send itself
    /// messages, so if it's among the contacts, another node must have written some of the lines.
    pub(super) fn self_declared_writer(&self) -> Option<String> {
        only_item(self.own_names.iter()).filter(|name| !self.contacts.contains(*name)).cloned()
    }

    /// Tracks the lines of a leader, which rejects a candidate "since we have a leader" and then
    /// gives its own address.
    fn track_leadership(&mut self, record: &Record<'_>, identities: &Identities) {
        use SymptomKind::{HigherTerm, NoQuorum, StepDown, Timeout};
        if record.entered_role().is_some()
            || matches!(record.symptom(), Some(HigherTerm | NoQuorum | StepDown | Timeout))
        {
            self.has_changed_role = true;
        }
        if record.is_written_by(WriterRole::Leader) {
            self.last_led_at = record.at;
        }

        if let Some((led_at, at)) = self.last_led_at.zip(record.at)
            && at.abs_diff(led_at) <= LEADER_LINE_VALIDITY
            && let Some(leader) = record.leader_in_rejection()
            && let Some(leader) = identities.resolve_node(leader)
        {
            self.leaders_named_while_leading.insert(leader.to_string());
        }
    }

    /// Identifies a writer that was the leader throughout, and so never logged a role change with
    /// its address. A former leader may name its successor, so any sign of a change rules this out.
    fn identify_constant_leader(&mut self) {
        if self.own_names.is_empty()
            && !self.has_changed_role
            && let Some(leader) = only_item(self.leaders_named_while_leading.iter())
            && !self.peers.contains(leader)
        {
            self.own_names.insert(leader.clone());
        }
    }

    /// Records what one line reveals about its author, such as its address and its peers.
    fn add(&mut self, record: &Record<'_>, identities: &Identities) {
        let resolve = |name: &str| identities.resolve_node(name).map(str::to_string);

        if let Some(name) = own_name(record).and_then(resolve) {
            if !record.text.contains(SELF_VOTE) {
                self.own_addresses.insert(name.clone());
            }
            self.own_names.insert(name);
        }

        self.track_leadership(record, identities);

        if record.announced_leader().is_none() {
            self.is_node = true;
        }
        // A leader may remove itself, so the list in a removal doesn't have to include the writer.
        if record.text.contains("{Suffrage:") && !record.text.contains("RemoveServer") {
            self.lists_members = true;
        }
        if record.begins_with("not part of") || record.begins_with("removed ourself") {
            self.is_outsider = true;
        }

        let peers: Vec<_> = peer_names(record).filter_map(resolve).collect();
        let shows_contact = record.symptom().is_some() || record.begins_with("aborting pipeline");
        if shows_contact {
            self.contacts.extend(peers.iter().cloned());
        }
        self.peers.extend(peers);
    }
}

/// The IDs and addresses by which a line refers to other nodes.
fn peer_names<'a>(record: &'a Record<'_>) -> impl Iterator<Item = &'a str> {
    let keys = PEER_KEYS.iter().chain(&PEER_ADDRESS_KEYS);
    let in_fields = keys.filter_map(|key| record.word_after(key));
    // The servers in a configuration have another status, and include the writer itself.
    let targets = servers(&record.text).filter(|server| server.status == MemberStatus::Listed);
    in_fields.map(|name| name.trim_end_matches(':')).chain(targets.map(|server| server.id))
}

/// The source that a file and host are currently adding lines to.
struct OpenSource {
    index: SourceIndex,
    last_at: Option<u64>,
    /// The number of headings above its last line, or `None` if headings don't apply.
    section: Option<usize>,
}

/// Splits the records into sources, which are stretches of lines that probably have one author.
/// Returns what each source reveals about its author, and the source of each record.
pub(super) fn gather_clues(
    records: &[Record<'_>],
    files: &[LogFile<'_>],
    identities: &Identities,
) -> (Vec<Clues>, Vec<SourceIndex>) {
    let headings_by_file = headings_by_file(records, files);
    let mut all_clues = Vec::<Clues>::new();
    let mut record_sources = Vec::new();
    let mut open_sources = BTreeMap::new();
    for record in records {
        let file = record.source_line.file;
        let host = lines::source_in_prefix(record.source_line.text);
        // A host's prefix already tells the logs apart, so headings don't apply to its lines.
        let section = match (host, headings_by_file.get(&file)) {
            (None, Some(headings)) => {
                Some(headings.partition_point(|line| *line < record.source_line.line))
            }
            _ => None,
        };

        let next_index = all_clues.len();
        let new_source = OpenSource { index: next_index, last_at: None, section };
        let source = open_sources.entry((file, host)).or_insert(new_source);

        // A heading or a jump back in time may be where another node's log was pasted.
        let follows_heading = source.section != section;
        if follows_heading {
            all_clues[source.index].has_heading = true;
        }
        if follows_heading || jumps_back(source.last_at, record.at) {
            source.index = next_index;
        }
        source.section = section;
        source.last_at = record.at.or(source.last_at);

        let is_new_source = source.index == next_index;
        if is_new_source {
            let label = host.unwrap_or(files[file].title()).to_string();
            all_clues.push(Clues { label, has_heading: follows_heading, ..Clues::default() });
        }
        all_clues[source.index].add(record, identities);
        record_sources.push(source.index);
    }
    all_clues.iter_mut().for_each(Clues::identify_constant_leader);
    (all_clues, record_sources)
}

/// The line numbers of each file's headings. They count only in files where a node names itself
/// when it changes its role.
fn headings_by_file(records: &[Record<'_>], files: &[LogFile<'_>]) -> BTreeMap<usize, Vec<usize>> {
    let mut headings_by_file = BTreeMap::new();
    for record in records {
        if record.entered_role().is_some() && own_name(record).is_some() {
            let file = record.source_line.file;
            headings_by_file.entry(file).or_insert_with(|| headings(files[file].text));
        }
    }
    headings_by_file
}

/// Returns the address or ID by which a line's writer refers to itself.
pub(super) fn own_name<'a>(record: &'a Record<'_>) -> Option<&'a str> {
    let own_id = || if record.text.contains(SELF_VOTE) { record.word_after(" id=") } else { None };
    let name = record
        .word_after("Node at ")
        .or_else(own_id)
        .or_else(|| record.word_after(" local-address="));
    name.filter(|name| !is_wildcard(name))
}

/// Whether any node could be listening on this address, so that it identifies none of them.
pub(super) fn is_wildcard(address: &str) -> bool {
    ["0.0.0.0:", "[::]:", ":"].iter().any(|wildcard| address.starts_with(wildcard))
}

pub(super) fn only_item<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.next().is_none().then_some(first)
}
