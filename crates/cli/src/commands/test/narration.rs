//! Plays a shrunk run again to put it into words: its actions with the messages that they name, and
//! how a stalled cluster ends.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::shortened;
use kvorum_determinism::time::{Duration, Time};
use kvorum_diagnosis::{Explanation, explain_stall};
use kvorum_raft::{NodeId, count};
use kvorum_script::recording::replay::step_to_instant;
use kvorum_search::{ShrunkRun, split_votes};
use kvorum_sim::check::{Evidence, Property, Run, applied_entries};
use kvorum_sim::cluster::{
    Action, Body, Cluster, Flight, MessageAction, MessageId, MessageRef, ProgramStep, Server,
    Status,
};
use kvorum_sim::program::{Event, ProgramValue};

/// How long before the end of a stalled run its messages are counted.
pub(super) const LAST_STRETCH: Duration = Duration::from_secs(4);

/// A kind of message repeats if it arrives this often in that time.
const MIN_REPEATS: u64 = 3;

/// The most kinds of repeated messages that are shown, and the most characters of a message.
const MAX_REPEATED: usize = 8;
const MAX_MESSAGE_CHARS: usize = 160;

pub(super) struct Narration {
    /// The actions, except for the one that installs the program.
    pub(super) actions: Vec<(Time, String)>,
    /// Only a failure of liveness or catch-up has this.
    pub(super) stall: Option<Stall>,
    /// For a failure of catch-up: the entry at which the node is stuck.
    pub(super) lag: Option<String>,
}

/// The end of a run without progress.
pub(super) struct Stall {
    pub(super) nodes: Vec<(NodeId, String)>,
    /// By pair of nodes, in the order of their last arrivals.
    pub(super) repeated: Vec<RepeatedMessage>,
    pub(super) split_votes: u64,
    /// Empty if the run has a wrong step, which has its own causes, or if only one node is stuck.
    pub(super) explanation: Explanation,
}

/// The last of the messages of one kind on one link.
pub(super) struct RepeatedMessage {
    pub(super) times: u64,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) text: String,
}

/// By link and kind: how many messages have arrived, and the last with the number of its event.
type Arrivals = BTreeMap<(NodeId, NodeId, String), (u64, u64, ProgramValue)>;

pub(super) fn of(small: &ShrunkRun) -> Narration {
    let mut run = Run::about(small.recording.cluster_config, Some(small.violation.property));
    let (mut actions, mut named, mut arrivals) = (Vec::new(), BTreeSet::new(), Arrivals::new());
    let timed = small.recording.actions.iter().map(|timed| (timed.when, Some(&timed.action)));
    for (when, action) in timed.chain([(small.shown, None)]) {
        while step_to_instant(&mut run, when) {
            if run.cluster().now() + LAST_STRETCH >= small.shown.at {
                note_arrivals(run.cluster(), &mut arrivals);
            }
        }
        let Some(action) = action else { break };
        if !matches!(action, Action::Program { .. }) {
            actions.push((when.at, action_in_words(action, run.cluster(), &mut named)));
        }
        // The recording has only actions that the cluster has accepted.
        let _ = run.apply(action);
    }
    let lag = lag_in_words(small.violation.evidence, run.cluster());
    let stall = (small.violation.property == Property::Liveness || lag.is_some()).then(|| Stall {
        nodes: run
            .cluster()
            .servers()
            .map(|server| (server.id(), state_in_words(server)))
            .collect(),
        repeated: repeated(arrivals),
        split_votes: if lag.is_some() { 0 } else { split_votes(&small.recording, small.shown) },
        explanation: match lag {
            Some(_) => Explanation::default(),
            None => explain_stall(&small.recording, small.shown.events),
        },
    });
    Narration { actions, stall, lag }
}

fn lag_in_words(evidence: Evidence, cluster: &Cluster) -> Option<String> {
    let Evidence::LeftBehind { node, leader, .. } = evidence else { return None };
    let next = applied_entries(cluster.server(node)?)? + 1;
    let role = if node == leader { "leader" } else { "follower" };
    Some(match cluster.module() {
        Some(_) => format!("this {role} never applies committed entry {next}"),
        None => format!("this {role} never commits entry {next}"),
    })
}

/// The command. A message's number is explained, with its fields unless it is among those `named`
/// before.
fn action_in_words(action: &Action, cluster: &Cluster, named: &mut BTreeSet<MessageId>) -> String {
    let Action::Mail { which: MessageRef::Numbered(id), handling } = action else {
        return action.to_string();
    };
    let Some(Flight { from, to, body, .. }) =
        cluster.network().flights().find(|flight| flight.id == *id)
    else {
        return action.to_string();
    };
    let fields =
        if named.insert(*id) { format!(" {}", body_in_words(body)) } else { String::new() };
    let mut copy = String::new();
    if *handling == MessageAction::Duplicate {
        let id = MessageId(cluster.network().sent() + 1);
        named.insert(id);
        copy = format!(" as m{}", id.0);
    }
    format!("{action}{copy}: {from} -> {to}{fields}")
}

fn body_in_words(body: &Body) -> String {
    if let Body::Program(message) = body {
        return message_in_words(message);
    }
    let fields: Vec<_> =
        body.fields().iter().map(|(name, value)| format!("{name}: {value}")).collect();
    shortened(format!("{} {{ {} }}", body.kind().name(), fields.join(", ")), MAX_MESSAGE_CHARS)
}

/// Entries and snapshots are abridged, so that they leave room for the numbers.
fn message_in_words(message: &ProgramValue) -> String {
    let value = |value: &ProgramValue| match value {
        ProgramValue::List(items) if !items.is_empty() => {
            format!("[{}]", counted(items.len() as u64, "item", "items"))
        }
        ProgramValue::Record(_) if message.visible_fields().len() <= 2 => message_in_words(value),
        other => shortened(other.to_string(), MAX_MESSAGE_CHARS / 5),
    };
    let fields =
        message.visible_fields().iter().map(|(name, field)| format!("{name}: {}", value(field)));
    let text = match fields.collect::<Vec<_>>().join(", ").as_str() {
        "" => message.to_string(),
        fields => format!("{{ {fields} }}"),
    };
    shortened(text, MAX_MESSAGE_CHARS)
}

fn note_arrivals(cluster: &Cluster, arrivals: &mut Arrivals) {
    for step in cluster.program_steps() {
        if let Event::Receive { from, message } = &step.event {
            let known = arrivals.entry((*from, step.node(), kind_of(step, message))).or_default();
            *known = (known.0 + 1, cluster.events(), message.clone());
        }
    }
}

/// Raft's kind of a message, or else its `type` and the names of its fields.
fn kind_of(step: &ProgramStep, message: &ProgramValue) -> String {
    if let Some((kind, ..)) = step.received() {
        return kind.name().to_owned();
    }
    let names = message.visible_fields().iter().map(|(name, _)| &**name);
    names.chain(message.get("type").and_then(ProgramValue::as_str)).collect()
}

fn repeated(arrivals: Arrivals) -> Vec<RepeatedMessage> {
    let mut all: Vec<_> =
        arrivals.into_iter().filter(|(_, tally)| tally.0 >= MIN_REPEATS).collect();
    // A request and its response belong together.
    all.sort_by_key(|((from, to, _), (_, event, _))| (*from.min(to), *from.max(to), *event));
    let shown = all.into_iter().take(MAX_REPEATED);
    shown
        .map(|((from, to, _), (times, _, last))| RepeatedMessage {
            times,
            from,
            to,
            text: message_in_words(&last),
        })
        .collect()
}

/// `leader, term 2, voted for n2, 12 entries up to term 2, 10 committed`.
fn state_in_words(server: &Server) -> String {
    let Some(fields) = server.shown() else { return Status::Down.to_string() };
    let log = fields.log.last().map(|last| {
        format!("{} up to term {}", counted(fields.log.len() as u64, "entry", "entries"), last.term)
    });
    let module = server.program().and_then(|program| program.module());
    let has_commit_index = module.is_none_or(|module| module.numbering.commit_index.is_some());
    let parts = [
        (server.status() == Status::Paused).then(|| Status::Paused.to_string()),
        fields.stance.map(|role| role.to_string()),
        fields.current_term.map(|term| format!("term {term}")),
        fields.voted_for.map(|candidate| format!("voted for {candidate}")),
        (fields.compacted() > 0).then(|| format!("a snapshot up to entry {}", fields.compacted())),
        log,
        (!fields.log.is_empty() && has_commit_index)
            .then(|| format!("{} committed", count(fields.commit_index))),
    ];
    match parts.into_iter().flatten().collect::<Vec<_>>().join(", ").as_str() {
        "" => Status::Running.to_string(),
        state => state.to_owned(),
    }
}
