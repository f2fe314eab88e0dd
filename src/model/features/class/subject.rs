//! Encodes a [`Subject`], so that followers highlight the same things as the host.

use kvorum_playground::view::{EntryRange, MessageFilter, Subject};
use kvorum_raft::store::ClientId;
use kvorum_raft::{MessageKind, NodeId};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

#[derive(Serialize, Deserialize)]
struct Encoded {
    nodes: Vec<NodeId>,
    clients: Vec<ClientId>,
    #[serde(default)]
    keys: Vec<String>,
    /// The fields of each [`EntryRange`].
    entries: Vec<(u64, u64, Option<NodeId>, Option<u64>)>,
    request: Option<u64>,
    /// The fields of the [`MessageFilter`], with its kind as an index into [`MessageKind::ALL`].
    message: Option<(usize, Option<NodeId>, Option<NodeId>)>,
    flags: [bool; 6],
}

pub(super) fn serialize<S: Serializer>(
    subject: &Subject,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let Subject {
        nodes,
        clients,
        keys,
        entries,
        request,
        message,
        client,
        lease,
        members,
        progress,
        history,
        basics,
    } = subject.clone();

    let entries = entries.iter().map(|it| (it.first, it.last, it.node, it.term)).collect();
    let message = message.and_then(|MessageFilter { kind, from, to }| {
        Some((MessageKind::ALL.iter().position(|known| *known == kind)?, from, to))
    });
    let flags = [client, lease, members, progress, history, basics];
    Encoded { nodes, clients, keys, entries, request, message, flags }.serialize(serializer)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Subject, D::Error> {
    let Encoded { nodes, clients, keys, entries, request, message, flags } =
        Encoded::deserialize(deserializer)?;

    let to_range = |(first, last, node, term)| EntryRange { first, last, node, term };
    let entries = entries.into_iter().map(to_range).collect();
    let message = message.and_then(|(kind, from, to)| {
        Some(MessageFilter { kind: *MessageKind::ALL.get(kind)?, from, to })
    });
    let [client, lease, members, progress, history, basics] = flags;
    Ok(Subject {
        nodes,
        clients,
        keys,
        entries,
        request,
        message,
        client,
        lease,
        members,
        progress,
        history,
        basics,
    })
}
