//! The list of named programs, in the order that they first appeared. Only the first few get a
//! card, so in a longer list, those that have gone quiet move to the end.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kvorum_determinism::text::shortened;
use kvorum_raft::Index;
use kvorum_raft::store::{ClientId, Command, Key, Revision};
use kvorum_sim::cluster::Operation;

use super::holds::{Holds, keys_held_after};
use crate::{ApiResponse, Listing, RealClient, RequestState, ResponseBody, Route, WatchTarget};

/// A program that has no request in progress and holds nothing is dropped after this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// In a full roster, it makes room for a new name after this long. Without any delay, a large group
/// of programs would replace the cards faster than anyone could read them.
const CROWDED_IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The app has cards for this many programs, and only counts the rest.
const CARD_COUNT: usize = 4;

/// This is more than fits on a card. It keeps reports small, whatever a request contains.
const MAX_LABEL_CHARS: usize = 80;

/// Describes an operation in the words that the cards of simulated clients use.
type OperationLabel = fn(&Operation) -> String;

#[derive(Default)]
pub struct Roster {
    members: Vec<Member>,
    /// The number of the latest request, from any program.
    last_request: u64,
    /// How often the store had given every key its full lifetime again, as of the last check.
    lifetime_restarts: u64,
}

#[derive(Clone, Copy)]
pub struct RequestId {
    pub client: ClientId,
    number: u64,
}

struct Member {
    name: String,
    id: ClientId,
    /// See [`RealClient::first_index`].
    first_index: Option<Index>,
    holds: Holds,
    pending_count: usize,
    /// The labels of the watches in progress, by request number.
    watches: BTreeMap<u64, String>,
    latest: LatestRequest,
    last_active_at: Instant,
}

/// This is turned into text only for a report, which is rarer than a request can be.
struct LatestRequest {
    number: u64,
    route: Route,
    state: RequestState,
}

impl Member {
    fn has_been_idle_for(&self, duration: Duration, now: Instant) -> bool {
        self.pending_count == 0 && self.holds.is_empty() && now - self.last_active_at >= duration
    }

    /// Whether the program seems to have exited or died, and the room has had time to see that.
    fn is_quiet(&self, now: Instant) -> bool {
        self.pending_count == 0
            && now - self.last_active_at >= CROWDED_IDLE_TIMEOUT
            && !self.holds.has_any_within(CROWDED_IDLE_TIMEOUT, now)
    }

    fn report(&self, operation_label: OperationLabel, now: Instant) -> RealClient {
        RealClient {
            name: self.name.clone(),
            id: self.id,
            first_index: self.first_index,
            holds: self.holds.report(now),
            watching: self.watches.values().next_back().cloned(),
            request: request_label(&self.latest.route, operation_label),
            request_state: self.latest.state,
        }
    }
}

impl Roster {
    /// Records that a request has arrived. Returns `None` if there's no room for its name.
    /// Otherwise, call [`Self::end_request`] when it's over, whether or not it got a response.
    pub fn begin_request(&mut self, name: &str, route: &Route, now: Instant) -> Option<RequestId> {
        self.last_request += 1;
        let number = self.last_request;
        let latest = LatestRequest { number, route: route.clone(), state: RequestState::Waiting };

        let member = match self.members.iter().position(|member| member.name == name) {
            Some(position) => {
                self.members[position].latest = latest;
                &mut self.members[position]
            }
            None => self.add_member(name, latest, now)?,
        };

        member.pending_count += 1;
        if let Route::Watch(watch) = route {
            member.watches.insert(number, target_label(&watch.target));
        }
        Some(RequestId { client: member.id, number })
    }

    fn add_member(
        &mut self,
        name: &str,
        latest: LatestRequest,
        now: Instant,
    ) -> Option<&mut Member> {
        if self.members.len() == RealClient::MAX_COUNT {
            let is_idle = |member: &Member| member.has_been_idle_for(CROWDED_IDLE_TIMEOUT, now);
            let position = self.members.iter().position(is_idle)?;
            self.members.remove(position);
        }

        // Requests without a name and the participants in a class get the lowest numbers first.
        let mut ids = (1..=ClientId::MOST_NAMED).rev().filter_map(ClientId::named);
        let id = ids.find(|id| self.members.iter().all(|member| member.id != *id))?;

        self.members.push(Member {
            name: name.to_string(),
            id,
            first_index: None,
            holds: Holds::default(),
            pending_count: 0,
            watches: BTreeMap::new(),
            latest,
            last_active_at: now,
        });
        self.members.last_mut()
    }

    fn member_mut(&mut self, id: ClientId) -> Option<&mut Member> {
        self.members.iter_mut().find(|member| member.id == id)
    }

    /// Whether the store has agreed that `client` sends its program's requests.
    pub fn is_reserved(&self, client: ClientId) -> bool {
        self.members.iter().any(|member| member.id == client && member.first_index.is_some())
    }

    pub fn set_first_index(&mut self, client: ClientId, index: Index) {
        if let Some(member) = self.member_mut(client) {
            member.first_index.get_or_insert(index);
        }
    }

    pub fn record_response(
        &mut self,
        id: RequestId,
        route: &Route,
        response: &ApiResponse,
        now: Instant,
    ) {
        let Some(member) = self.member_mut(id.client) else { return };
        if member.latest.number == id.number {
            member.latest.state = RequestState::after(route, response);
        }
        member.holds.drop_ended(id.number, route, response);

        let written_revision = match response.body {
            ResponseBody::Success => response.revision,
            ResponseBody::Committed(revision) => Some(revision),
            _ => None,
        };
        if let Some(write) = route.write()
            && let Some(revision) = written_revision
        {
            self.record_write(id.client, write, revision, now);
        }
    }

    fn record_write(
        &mut self,
        client: ClientId,
        write: &Command,
        revision: Revision,
        now: Instant,
    ) {
        for key in keys_held_after(write) {
            for member in &mut self.members {
                if member.id == client {
                    member.holds.take(key, revision, self.last_request, now);
                } else {
                    // Don't wait for the watch, or two cards could claim the same lock.
                    member.holds.mark_lost(key, |held| held < revision, now);
                }
            }
        }

        let has_set_key = write.changes().any(|(_, value)| value.is_some());
        if let Some(index) = Index::new(revision.0)
            && has_set_key
        {
            self.follow_shorter_log(client, index);
        }
    }

    /// If a program's entry comes before its first, the cluster was replaced or rewound. Every
    /// program's entries then start earlier than they used to.
    fn follow_shorter_log(&mut self, client: ClientId, index: Index) {
        if self.member_mut(client).is_some_and(|member| member.first_index > Some(index)) {
            for first_index in self.members.iter_mut().flat_map(|member| &mut member.first_index) {
                *first_index = index.min(*first_index);
            }
        }
    }

    pub fn end_request(&mut self, id: RequestId, now: Instant) {
        let Some(member) = self.member_mut(id.client) else { return };
        member.pending_count -= 1;
        member.watches.remove(&id.number);
        member.last_active_at = now;

        if member.latest.number == id.number && member.latest.state == RequestState::Waiting {
            member.latest.state = RequestState::Disconnected;
        }
    }

    /// Records that `key` no longer has `revision`.
    pub fn mark_lost(&mut self, key: &Key, revision: Revision, now: Instant) {
        for member in &mut self.members {
            member.holds.mark_lost(key, |held| held == revision, now);
        }
    }

    /// Counts the holds' ages from now if the store has restarted their lifetimes since the last call.
    pub fn follow_lifetime_restarts(&mut self, restarts: u64, now: Instant) {
        if std::mem::replace(&mut self.lifetime_restarts, restarts) != restarts {
            self.members.iter_mut().for_each(|member| member.holds.restart_lifetimes(now));
        }
    }

    /// Drops the programs that have long been idle, and moves the quiet ones out of the others' way.
    pub fn drop_idle(&mut self, now: Instant) {
        self.members.retain_mut(|member| {
            member.holds.drop_long_lost(now);
            !member.has_been_idle_for(IDLE_TIMEOUT, now)
        });
        if self.members.len() > CARD_COUNT {
            self.members.sort_by_key(|member| member.is_quiet(now));
        }
    }

    pub fn keys_to_watch(&self, now: Instant) -> Vec<(Key, Revision)> {
        self.members.iter().flat_map(|member| member.holds.keys_to_watch(now)).collect()
    }

    pub fn report(&self, operation_label: OperationLabel, now: Instant) -> Vec<RealClient> {
        self.members.iter().map(|member| member.report(operation_label, now)).collect()
    }
}

fn request_label(route: &Route, operation_label: OperationLabel) -> String {
    let label = match route {
        Route::Request(operation, _) => operation_label(operation),
        Route::Watch(watch) => format!("watch {}", target_label(&watch.target)),
        Route::List(Listing::Keys { prefix, .. }) => format!("list {}", prefix_label(prefix)),
        // These don't take a name.
        Route::List(Listing::Dump)
        | Route::AddNode
        | Route::Cluster
        | Route::Health
        | Route::Repair
        | Route::SkipRevisions => String::new(),
    };
    shortened(label, MAX_LABEL_CHARS)
}

fn target_label(target: &WatchTarget) -> String {
    match target {
        WatchTarget::Key(key) => key.shown().to_string(),
        WatchTarget::Prefix(prefix) => prefix_label(&prefix.text),
    }
}

fn prefix_label(prefix: &str) -> String {
    format!("{prefix:.MAX_LABEL_CHARS$}*")
}
