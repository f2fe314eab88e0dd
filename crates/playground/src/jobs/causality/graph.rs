//! An event of the causal graph, and the slice of the graph that leads to it.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::rc::Rc;

use kvorum_raft::store::Command;
use kvorum_raft::{Index, NodeId, Note, Term};
use kvorum_script::recording::RunPosition;
use kvorum_sim::check::Violation;
use kvorum_sim::cluster::{Action, Answer, FactKind, Operation};
use kvorum_sim::counts::counted;

use crate::view::{CauseKind, CauseView, Spot};

/// A shared reference to an event; many others may have been caused by it.
pub type CauseRef = Rc<CausalEvent>;

/// An event of the causal graph.
#[derive(Debug)]
pub struct CausalEvent {
    /// Increases from each event to the next, so that causes have lower numbers. See [`number`].
    pub number: u64,
    pub position: RunPosition,
    pub detail: CausalDetail,
    pub kind: CauseKind,
    pub causes: Vec<CauseRef>,
}

/// Programs can answer each other forever, and a recursion along such a chain would overflow the
/// stack.
impl Drop for CausalEvent {
    fn drop(&mut self) {
        while let Some(cause) = self.causes.pop() {
            if let Some(mut cause) = Rc::into_inner(cause) {
                self.causes.append(&mut cause.causes);
            }
        }
    }
}

/// The maximum number of program steps whose causes an explanation follows, nearest first.
const MAX_PROGRAM_STEPS: usize = 40;

/// The maximum number of trace events whose causes an explanation follows, nearest first.
const MAX_TRACE_EVENTS: usize = 100;

/// The maximum number of causes that an explanation lists as missing from the trace.
const MAX_UNSEEN_CAUSES: usize = 4;

/// The number of low bits in an event's number that count the causal events of one cluster event or
/// action.
const SEQUENCE_BITS: u32 = 24;

/// The number of the `nth` causal event at a position. It does not depend on where a replay starts,
/// since each event and each action advances the position by one.
pub fn number(position: RunPosition, nth: u64) -> u64 {
    ((position.instant.events + position.done as u64) << SEQUENCE_BITS) + nth
}

/// A placeholder for an event that happened before the start of a replay.
#[derive(Debug, Default)]
pub struct CausePlaceholder {
    /// The state that the event established, if that is enough to locate the event.
    pub(crate) fact: Option<(NodeId, StateField)>,
    /// The event, once it was found.
    pub(crate) resolved: OnceCell<CauseRef>,
}

/// A part of a node's state whose cause can be searched for separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateField {
    Term,
    Vote,
    Role,
}

impl CausalEvent {
    /// A placeholder for an event before a replay that starts at this position.
    pub(crate) fn earlier(position: RunPosition, fact: Option<(NodeId, StateField)>) -> CauseRef {
        let detail = CausalDetail::Earlier(CausePlaceholder { fact, resolved: OnceCell::new() });
        let (number, kind) = (number(position, 0), CauseKind::Beginning);
        Rc::new(Self { number, position, detail, kind, causes: Vec::new() })
    }

    /// An event that comes after all others of its position, and after its causes.
    pub fn last(
        position: RunPosition,
        detail: CausalDetail,
        kind: CauseKind,
        causes: Vec<CauseRef>,
    ) -> CauseRef {
        let after_causes = causes.iter().map(|cause| cause.number + 1);
        let number = after_causes.fold(number(position, 1 << (SEQUENCE_BITS - 1)), u64::max);
        Rc::new(Self { number, position, detail, kind, causes })
    }

    /// Resolves this placeholder to the real event.
    pub(crate) fn resolve_to(&self, why: &CauseRef) {
        if let CausalDetail::Earlier(earlier) = &self.detail {
            // The first resolution wins.
            let _ = earlier.resolved.set(Rc::clone(why));
        }
    }

    /// Whether this is a node's request for pre-votes.
    pub(crate) fn asks_for_pre_votes(&self) -> bool {
        matches!(
            self.detail,
            CausalDetail::Told(FactKind::Server(_, Note::AskedForPreVotes { .. }))
        )
    }

    /// Whether this is the execution of this command by a state machine.
    pub(crate) fn executes(&self, wanted: &Command) -> bool {
        match &self.detail {
            CausalDetail::Executed { command: Some(command), .. } => **command == *wanted,
            _ => false,
        }
    }
}

/// The content of a causal event. It is formatted only when it is displayed, since most events
/// never are.
#[derive(Debug)]
pub enum CausalDetail {
    Founded(u32),
    /// The run has inherited this from an earlier one.
    Inherited,
    /// A fact of the cluster.
    Told(FactKind),
    /// A fault in a cluster with programs.
    General(FactKind),
    /// An action of which the cluster reports no fact.
    Action(Action),
    TookTerm {
        node: NodeId,
        term: Term,
        from: NodeId,
    },
    /// A node's term and vote are durable.
    Durable {
        node: NodeId,
        term: Term,
        vote: Option<NodeId>,
    },
    /// A leader learns that a follower has entries on its disk.
    Acknowledged {
        by: NodeId,
        from: NodeId,
        last: Index,
    },
    /// A leader sends entries that it has had for a while.
    Sent {
        by: NodeId,
        to: NodeId,
        first: Index,
        last: Index,
    },
    Executed {
        node: NodeId,
        index: Index,
        command: Option<Rc<Command>>,
    },
    /// A node skips an entry, since it repeats a request that was applied.
    Skipped {
        node: NodeId,
        index: Index,
    },
    Answers {
        by: NodeId,
        operation: Operation,
        answer: Answer,
    },
    /// A leader refuses a client's request.
    Refuses {
        by: NodeId,
        operation: Operation,
    },
    /// A step of a program, with its sentence.
    Step {
        node: NodeId,
        is_timer: bool,
        words: String,
    },
    /// A trace event that has no fact in the event log, with its sentence.
    Observed {
        node: Option<NodeId>,
        words: String,
    },
    /// A cause that a trace lacks: `the request that led to entry 3`.
    Unseen(String),
    Broken(Violation),
    Earlier(CausePlaceholder),
}

impl CausalDetail {
    /// Its kind; `by_chance` for a random fault, `uncaused` if it has no causes.
    pub fn kind(&self, by_chance: bool, uncaused: bool) -> CauseKind {
        match self {
            Self::Told(FactKind::Server(
                _,
                Note::AskedForPreVotes { .. }
                | Note::StoodForElection { .. }
                | Note::SteppedDown { .. },
            )) if uncaused => CauseKind::Timer,
            Self::Step { is_timer: true, .. } => CauseKind::Timer,
            Self::Step { .. } | Self::Told(FactKind::Shifted(..) | FactKind::Failed(..)) => {
                CauseKind::Server
            }
            Self::Founded(_) | Self::Inherited | Self::Earlier(_) => CauseKind::Beginning,
            Self::Told(FactKind::Server(_, Note::Persisted { .. })) | Self::Durable { .. } => {
                CauseKind::Disk
            }
            Self::Told(FactKind::Request { .. }) => CauseKind::Request,
            Self::Told(
                FactKind::Server(..) | FactKind::Answered { .. } | FactKind::SwitchedOff(_),
            ) => CauseKind::Server,
            Self::Told(_) | Self::General(_) if by_chance => CauseKind::Chance,
            Self::Told(_) | Self::General(_) | Self::Action(_) => CauseKind::Action,
            Self::Broken(_) => CauseKind::Broken,
            Self::TookTerm { .. }
            | Self::Observed { .. }
            | Self::Unseen(_)
            | Self::Acknowledged { .. }
            | Self::Sent { .. }
            | Self::Executed { .. }
            | Self::Skipped { .. }
            | Self::Answers { .. }
            | Self::Refuses { .. } => CauseKind::Server,
        }
    }

    /// The node that it happened on.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Told(what) | Self::General(what) => what.node(),
            Self::TookTerm { node, .. }
            | Self::Step { node, .. }
            | Self::Durable { node, .. }
            | Self::Executed { node, .. }
            | Self::Skipped { node, .. } => Some(*node),
            Self::Acknowledged { by, .. }
            | Self::Sent { by, .. }
            | Self::Answers { by, .. }
            | Self::Refuses { by, .. } => Some(*by),
            Self::Observed { node, .. } => *node,
            Self::Founded(_)
            | Self::Inherited
            | Self::Action(_)
            | Self::Unseen(_)
            | Self::Broken(_)
            | Self::Earlier(_) => None,
        }
    }
}

/// A plain sentence.
impl fmt::Display for CausalDetail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Founded(1) => write!(f, "The cluster starts with one node in term 0."),
            Self::Founded(nodes) => {
                let nodes = counted((*nodes).into(), "node", "nodes");
                write!(f, "The cluster starts with {nodes}, all of them followers in term 0.")
            }
            Self::Told(what) => what.fmt(f),
            Self::General(what) => {
                f.write_str(&what.in_general_words().unwrap_or_else(|| what.to_string()))
            }
            Self::Action(action) => write!(f, "The action `{}` takes effect.", action.label()),
            Self::Step { words, .. } | Self::Observed { words, .. } | Self::Unseen(words) => {
                f.write_str(words)
            }
            Self::TookTerm { node, term, from } => {
                write!(
                    f,
                    "{node} learns about term {term} from {from} and moves to that term (§5.1)."
                )
            }
            Self::Durable { node, term, vote: Some(vote) } if vote == node => {
                write!(f, "{node} has saved term {term} and its vote for itself to disk.")
            }
            Self::Durable { node, term, vote: Some(vote) } => {
                write!(f, "{node} has saved term {term} and its vote for {vote} to disk.")
            }
            Self::Durable { node, term, vote: None } => {
                write!(f, "{node} has saved term {term} to disk.")
            }
            Self::Acknowledged { by, from, last } => {
                write!(
                    f,
                    "{by} learns that {from}'s log matches its own up to entry {last} (§5.3)."
                )
            }
            Self::Sent { by, to, first, last } if first == last => {
                write!(f, "{by} sends entry {first} to {to} (§5.3).")
            }
            Self::Sent { by, to, first, last } => {
                write!(f, "{by} sends entries {first} through {last} to {to} (§5.3).")
            }
            Self::Executed { node, index, command: Some(command) } => {
                write!(f, "{node} applies entry {index}, `{command}`.")
            }
            Self::Executed { node, index, command: None } => {
                write!(f, "{node} applies entry {index}, which doesn't change any keys.")
            }
            Self::Skipped { node, index } => {
                write!(
                    f,
                    "{node} skips entry {index} because the same request has already been applied."
                )
            }
            Self::Answers { by, operation, answer } => {
                write!(f, "{by} responds to `{operation}`: {answer}.")
            }
            Self::Refuses { by, operation } => write!(f, "{by} rejects `{operation}`."),
            Self::Broken(violation) => write!(f, "A property was violated. {violation}."),
            Self::Inherited => f.write_str("This happened before the start of the saved history."),
            Self::Earlier(_) => f.write_str("This was already the case."),
        }
    }
}

/// The real event behind a resolved placeholder; any other event is returned as it is.
fn resolved(why: &CauseRef) -> &CauseRef {
    match &why.detail {
        CausalDetail::Earlier(earlier) => earlier.resolved.get().map_or(why, resolved),
        _ => why,
    }
}

/// An event and all its transitive causes, each with its number and its sentence, in the order of
/// time. An event that several replays have found appears several times. Only the `max` nearest
/// events have their causes followed.
fn all_causes(end: &CauseRef, max: usize) -> Vec<(u64, String, CauseRef)> {
    let (mut seen, mut all) = (BTreeSet::new(), Vec::new());
    let (mut open, mut steps) = (VecDeque::from([Rc::clone(resolved(end))]), 0);
    while let Some(next) = open.pop_front() {
        if seen.insert(Rc::as_ptr(&next)) {
            let mut text = next.detail.to_string();
            let is_step = matches!(next.detail, CausalDetail::Step { .. });
            steps += usize::from(is_step);
            let is_far = is_step && steps > MAX_PROGRAM_STEPS || all.len() >= max;
            if is_far && !next.causes.is_empty() {
                text += " Earlier causes aren't shown.";
            } else {
                open.extend(next.causes.iter().map(resolved).cloned());
            }
            all.push((next.number, text, next));
        }
    }
    all.sort_by(|one, other| (one.0, &one.1).cmp(&(other.0, &other.1)));
    all
}

/// An unresolved placeholder among the causes of an event, preferring one that can't be located
/// separately.
pub(crate) fn missing(end: &CauseRef) -> Option<CauseRef> {
    let mut open = vec![Rc::clone(resolved(end))];
    let (mut seen, mut missing) = (BTreeSet::new(), None);
    while let Some(next) = open.pop() {
        match &next.detail {
            CausalDetail::Earlier(CausePlaceholder { fact: None, .. }) => return Some(next),
            CausalDetail::Earlier(_) => missing = Some(next),
            _ if seen.insert(Rc::as_ptr(&next)) => {
                open.extend(next.causes.iter().map(resolved).cloned())
            }
            _ => {}
        }
    }
    missing
}

/// An event and all its transitive causes, in the order of time. `spot` converts positions into
/// seek targets.
pub(crate) fn slice(end: &CauseRef, spot: impl Fn(RunPosition) -> Spot) -> Vec<CauseView> {
    merged(all_causes(end, usize::MAX), spot)
}

/// Like `slice`, for an event of a trace. Also returns a sentence that lists the causes missing
/// from the trace, if any.
pub fn observed_slice(end: &CauseRef) -> (Vec<CauseView>, Option<String>) {
    let is_unseen =
        |(.., why): &(u64, String, CauseRef)| matches!(why.detail, CausalDetail::Unseen(_));
    let (unseen, seen): (Vec<_>, _) =
        all_causes(end, MAX_TRACE_EVENTS).into_iter().partition(is_unseen);
    let mut unseen: Vec<String> = unseen.into_iter().map(|(_, words, _)| words).collect();
    unseen.dedup();
    if unseen.len() > MAX_UNSEEN_CAUSES {
        let others = unseen.split_off(MAX_UNSEEN_CAUSES - 1).len();
        unseen.push(format!("{others} more causes"));
    }
    let sentence = format!("The trace doesn't show {}.", unseen.join(", or "));
    let steps = merged(seen, |position| Spot { position, ..Spot::default() });
    (steps, (!unseen.is_empty()).then_some(sentence))
}

/// The events as a list in which those with the same text at the same cluster event are merged.
fn merged(all: Vec<(u64, String, CauseRef)>, spot: impl Fn(RunPosition) -> Spot) -> Vec<CauseView> {
    let mut steps: Vec<CauseView> = Vec::new();
    let mut place_of: BTreeMap<*const CausalEvent, usize> = BTreeMap::new();
    for (_, text, event) in all {
        let RunPosition { instant, .. } = event.position;
        let is_same = |step: &CauseView| step.events == instant.events && step.text == text;
        let at = steps.iter().rposition(is_same).unwrap_or(steps.len());
        if at == steps.len() {
            steps.push(CauseView {
                at: instant.at,
                events: instant.events,
                spot: spot(event.position),
                node: event.detail.node(),
                text,
                kind: event.kind,
                causes: Vec::new(),
            });
        }
        place_of.insert(Rc::as_ptr(&event), at);
        let causes = event.causes.iter().map(resolved);
        let causes = causes.filter_map(|cause| place_of.get(&Rc::as_ptr(cause)));
        steps[at].causes.extend(causes.filter(|cause| **cause != at));
    }
    for step in &mut steps {
        step.causes.sort_unstable();
        step.causes.dedup();
    }
    steps
}
