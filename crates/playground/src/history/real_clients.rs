//! Finds out which real program is behind a client, a request, or a log entry.
//!
//! A run records a program's requests under a number, such as `c100`. Its name comes from the
//! server's reports, so whatever describes a request asks [`RealClients`] for it.

use kvorum_api::RealClient;
use kvorum_raft::store::{ClientId, Request, Revision};
use kvorum_raft::{Index, Payload};
use kvorum_sim::cluster::{ActorName, Cluster, FactKind, Hop, Machine, RequestId};

use super::LogLine;
use super::playback::Playback;

/// The real programs that are using a cluster. By default, there are none.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealClients<'a> {
    /// The programs as they were at the instant that's shown.
    pub(crate) shown: &'a [RealClient],
    /// The programs in the latest report, since a name can arrive after its first request.
    pub(crate) latest: &'a [RealClient],
    pub(crate) playback: Option<&'a Playback>,
}

impl<'a> RealClients<'a> {
    fn find(self, id: ClientId) -> Option<&'a RealClient> {
        let mut clients = self.shown.iter().chain(self.latest);
        clients.find(|client| client.id == id && client.first_index.is_some())
    }

    /// Whether this client sends a program's requests.
    pub fn contains(self, id: ClientId) -> bool {
        self.find(id).is_some()
    }

    /// A program's name, which is marked if a simulated client has the same one.
    pub(crate) fn name(self, client: &RealClient) -> String {
        let actors = self.playback.map_or(&[][..], |playback| playback.run.cluster().actors());
        if actors.iter().any(|actor| actor.name.as_str().eq_ignore_ascii_case(&client.name)) {
            return format!("{} (HTTP)", client.name);
        }
        client.name.clone()
    }

    /// The name on the card of a simulated client, for the facts that only have its ID.
    pub(crate) fn actor_name(self, id: ClientId) -> Option<&'a ActorName> {
        self.playback?.run.cluster().actor_name(id)
    }

    pub(crate) fn name_of(self, id: ClientId) -> Option<String> {
        Some(self.name(self.find(id)?))
    }

    /// The name of the program that sent a request through `id`, unless the request is from a time
    /// when that client was someone else's.
    pub(crate) fn sender_of_request(self, id: ClientId, request: RequestId) -> Option<String> {
        let client = self.find(id)?;

        let is_predecessors = |fact: &FactKind| {
            let FactKind::Request { id: other, client: sender, hop, .. } = fact else {
                return false;
            };
            let Hop::Appended { position, .. } = hop else { return false };
            *sender == id && *other >= request && Some(position.index) < client.first_index
        };
        let mut facts = self.playback?.event_log.lines(0, 0).filter_map(LogLine::fact);
        (!facts.any(is_predecessors)).then(|| self.name(client))
    }

    /// The program whose write or renewal has this revision, and its name.
    pub(crate) fn writer_of(self, revision: Revision) -> Option<(ClientId, String)> {
        let cluster = self.playback?.run.cluster();
        let request = committed_request(cluster, revision)?;
        let client = self.find(request.session.client)?;
        let index = Index::new(index_of_revision(cluster, revision));
        (index >= client.first_index).then(|| (client.id, self.name(client)))
    }
}

/// The index of the entry that has this revision. The two differ only after a store is restored.
pub(crate) fn index_of_revision(cluster: &Cluster, revision: Revision) -> u64 {
    revision.0.checked_sub(cluster.revision_offset()).unwrap_or(revision.0)
}

/// The request whose entry has this revision, unless every node has compacted it.
pub(crate) fn committed_request(cluster: &Cluster, revision: Revision) -> Option<Request> {
    let index = Index::new(index_of_revision(cluster, revision))?;
    let nodes = cluster.machines().filter_map(Machine::node);
    let entry = nodes
        .filter(|node| node.commit_index() >= Some(index))
        .find_map(|node| node.log().get(index))?;

    let Payload::Command(data) = &entry.payload else { return None };
    Request::decode(data.as_bytes())
}
