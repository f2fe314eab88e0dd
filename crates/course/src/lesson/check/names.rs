//! The nodes, clients, keys, and entries that a lesson refers to, and the ones that its run has.

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::text::spelling::closest_spelling;
use kvorum_raft::{NodeId, count};
use kvorum_script::{Command, Condition, Expect, Wait};
use kvorum_sim::cluster::{Cluster, Machine};

use crate::course_file::lesson::LessonStep;

/// Something in the cluster that a lesson refers to.
#[derive(PartialEq, Eq)]
pub(super) enum Name {
    Node(NodeId),
    Client(String),
    Key(String),
    /// The index of a log entry.
    Entry(u64),
}

impl Name {
    /// Lists the names in a step's `#show` directive.
    pub(super) fn all_shown_in(step: &LessonStep) -> Vec<Self> {
        if step.show.is_none() {
            return Vec::new();
        }
        let subject = step.subject();

        let mut nodes = subject.nodes;
        nodes.extend(subject.entries.iter().filter_map(|range| range.node));
        nodes.extend(subject.message.iter().flat_map(|it| [it.from, it.to]).flatten());
        nodes.sort_unstable();

        let mut names: Vec<Self> = nodes.into_iter().map(Self::Node).collect();
        names.extend(step.client_names().iter().map(|name| Self::Client(name.to_string())));
        names.extend(subject.keys.into_iter().map(Self::Key));
        names.extend(subject.entries.iter().map(|range| Self::Entry(range.first)));
        names
    }

    /// Returns the key or the client that an `expect` or a `wait until` is about.
    pub(super) fn checked_by(command: &Command) -> Option<Self> {
        let expectation = match command {
            Command::Expect(it)
            | Command::Wait(Wait::Until { condition: Condition::Met(it), .. }) => it,
            // The key is the same whichever node `leader` stands for.
            Command::Unresolved(unresolved) => {
                return Self::checked_by(
                    &unresolved.resolve_for(Some(NodeId(1)), Vec::new()).ok()?,
                );
            }
            _ => return None,
        };
        match expectation {
            Expect::Value { key, .. } => Some(Self::Key(key.as_str().to_string())),
            Expect::Actor { name, .. } => Some(Self::Client(name.to_string())),
            _ => None,
        }
    }

    /// Says that the lesson never has this.
    pub(super) fn absence(&self) -> String {
        match self {
            Self::Node(node) => format!("the cluster never has a node {node}"),
            Self::Client(name) => format!("the lesson never adds a client `{name}`"),
            Self::Key(key) => format!("no request in the lesson uses the key `{key}`"),
            Self::Entry(index) => format!("no log in the lesson ever reaches entry {index}"),
        }
    }
}

/// Everything that has existed at some point in a run.
#[derive(Default)]
pub(super) struct KnownNames {
    nodes: SortedSet<NodeId>,
    clients: SortedSet<String>,
    keys: SortedSet<String>,
    last_index: u64,
    /// Whether any node has run a program, whose log may be hidden.
    has_programs: bool,
}

impl KnownNames {
    pub(super) fn add_from(&mut self, cluster: &Cluster) {
        self.has_programs = self.has_programs || cluster.has_programs();
        for machine in cluster.machines() {
            self.nodes.insert(machine.id());
        }
        for node in cluster.machines().filter_map(Machine::node) {
            self.last_index = self.last_index.max(count(node.log().last_index()));
        }

        for actor in cluster.actors() {
            add(&mut self.clients, actor.name.as_str());
        }
        for operation in cluster.request_traces().map(|request| &request.operation) {
            let written = operation.command().into_iter().flat_map(|command| command.keys());
            for key in written.chain(operation.key()) {
                add(&mut self.keys, key.as_str());
            }
        }
    }

    pub(super) fn contains(&self, name: &Name) -> bool {
        match name {
            Name::Node(node) => self.nodes.contains(node),
            // The cluster ignores the case of a client's name too.
            Name::Client(name) => self.clients.iter().any(|it| it.eq_ignore_ascii_case(name)),
            Name::Key(key) => self.keys.contains(key),
            Name::Entry(index) => self.has_programs || *index <= self.last_index,
        }
    }

    /// Returns the known client or key that `name` may be a misspelling of.
    pub(super) fn most_similar(&self, name: &Name) -> Option<&str> {
        let (misspelled, known) = match name {
            Name::Client(name) => (name, &self.clients),
            Name::Key(key) => (key, &self.keys),
            Name::Node(_) | Name::Entry(_) => return None,
        };
        closest_spelling(misspelled, &known.iter().map(String::as_str).collect::<Vec<_>>())
    }
}

/// Adds `name` to `names`. This runs after every event, so it allocates only for a new name.
fn add(names: &mut SortedSet<String>, name: &str) {
    if !names.contains(name) {
        names.insert(name.to_string());
    }
}
