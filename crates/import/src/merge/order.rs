//! Interleaves the statements of all nodes by time, but never puts an effect before its cause.
//!
//! Timestamps aren't enough, because the nodes' clocks differ. For example, n2 may log at 10:00:01
//! that it follows n1, although n1 doesn't log its victory until 10:00:04.
//!
//! So each statement is first linked to the cause that it provides or depends on, which is a sent
//! message, an election victory, or a node entering a term. We then repeatedly take the earliest
//! statement that isn't waiting for a cause in another stream. If an effect is more than a second
//! older than its cause, its node's clock is behind, and all of that node's timestamps are shifted.
//! In the example, n2's are shifted by three seconds.

use std::collections::{BTreeMap, VecDeque};

use kvorum_trace::format::{Role, System};
use kvorum_trace::{Kind, RaftMessage, draining};

use super::streams::Stream;
use crate::statement::{Fact, NameId, Statement};
use crate::timestamp::SECOND;

/// Something that happens in one node's log and has an effect in another's.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    Message { from: NameId, to: NameId, kind: u8, reject: bool, term: u64, index: u64 },
    BecameLeader { node: NameId, term: u64 },
    EnteredTerm { node: NameId, term: u64 },
}

impl Cause {
    /// Identifies a message by the fields that are used to match its sending with its arrival.
    fn message(from: NameId, to: NameId, message: &RaftMessage) -> Self {
        let index = if message.kind == Kind::Vote { 0 } else { message.index };
        let kind = message.kind as u8;
        Self::Message { from, to, kind, reject: message.reject, term: message.term, index }
    }
}

/// A number for each distinct cause, counted from 0.
type CauseId = usize;

/// How a statement relates to the other nodes' statements.
#[derive(Clone, Copy)]
enum Link {
    None,
    /// The statement is an occurrence of the cause.
    Provides(CauseId),
    /// The statement needs an occurrence and uses it up, since a message arrives only once.
    Consumes(CauseId),
    /// The statement needs an occurrence but can share it, as followers share a leader.
    Awaits(CauseId),
}

/// A statement in the interleaved order of all nodes.
pub(super) struct Step<'a> {
    pub(super) statement: Statement<'a>,
    /// The corrected time in microseconds, which never decreases from one step to the next.
    pub(super) at: u64,
    /// If both ends of a message were logged, both steps have the index of the one that sends it.
    pub(super) send_index: Option<usize>,
}

/// The amount that was added to a node's timestamps because its clock is behind.
pub(super) struct ClockShift {
    pub(super) node: NameId,
    pub(super) micros: u64,
}

/// Puts the statements of all nodes in one order, and reports the clocks that had to be corrected.
pub(super) fn interleave(
    streams: Vec<Stream<'_>>,
    system: System,
) -> (Vec<Step<'_>>, Vec<ClockShift>) {
    let (links, cause_count) = link_streams(&streams, system);

    let shifts = vec![0; streams.len()];
    let mut scheduler = Scheduler { streams: &streams, links: &links, cause_count, shifts };
    let mut schedule = scheduler.schedule();
    // A shift applies only from the point where it was discovered. A second pass applies it to the
    // node's earlier lines too.
    if scheduler.shifts.iter().any(|shift| *shift > 0) {
        schedule = scheduler.schedule();
    }

    let clock_shifts = scheduler.clock_shifts();
    (build_steps(streams, links, schedule, cause_count), clock_shifts)
}

/// Returns what each statement causes or must wait for, and the number of distinct causes.
fn link_streams(streams: &[Stream<'_>], system: System) -> (Vec<Vec<Link>>, usize) {
    // Logs omit most messages, so their states have to be ordered by the elections that they name.
    let waits_for_elections = system == System::Logs;
    let mut linker = Linker { cause_ids: BTreeMap::new(), waits_for_elections };
    let links = streams.iter().map(|stream| linker.link_stream(stream)).collect();
    (links, linker.cause_ids.len())
}

/// Moves the statements into the order of `schedule`, which has the stream index and time of each
/// step. Along the way, this pairs each received message with the step that sent it.
fn build_steps(
    streams: Vec<Stream<'_>>,
    links: Vec<Vec<Link>>,
    schedule: Vec<(usize, u64)>,
    cause_count: usize,
) -> Vec<Step<'_>> {
    let mut remaining: Vec<_> = streams
        .into_iter()
        .zip(links)
        .map(|(stream, links)| draining(stream).zip(draining(links)))
        .collect();
    // For each distinct message, the steps that sent a copy that hasn't arrived yet.
    let mut in_flight = vec![VecDeque::new(); cause_count];

    let mut steps: Vec<Step<'_>> = Vec::with_capacity(schedule.len());
    for (stream, at) in draining(schedule) {
        let Some((statement, link)) = remaining[stream].next() else { continue };
        let mut send_index = None;
        match link {
            Link::Provides(cause) if matches!(statement.fact, Fact::Sends(..)) => {
                in_flight[cause].push_back(steps.len())
            }
            Link::Consumes(cause) => {
                send_index = take_matching_send(&mut in_flight[cause], &steps, at)
            }
            _ => {}
        }

        if let Some(index) = send_index {
            steps[index].send_index = send_index;
        }
        steps.push(Step { statement, at, send_index });
    }
    steps
}

/// Picks the step that sent a message that arrives `at` this time. If identical messages such as
/// heartbeats are in flight, we assume that those from more than a second ago were lost.
fn take_matching_send(sends: &mut VecDeque<usize>, steps: &[Step<'_>], at: u64) -> Option<usize> {
    while sends.len() > 1 && steps[sends[0]].at.saturating_add(SECOND) < at {
        sends.pop_front();
    }
    sends.pop_front()
}

/// Works out which cause each statement provides or depends on.
struct Linker {
    cause_ids: BTreeMap<Cause, CauseId>,
    waits_for_elections: bool,
}

impl Linker {
    fn link_stream(&mut self, stream: &[Statement<'_>]) -> Vec<Link> {
        let mut links = Vec::with_capacity(stream.len());
        let mut last_term = None;
        for statement in stream {
            let term = statement.fact.term();
            let is_new_term = term.zip(last_term).is_some_and(|(term, last)| term > last);
            last_term = term.or(last_term);
            links.push(self.link(statement, is_new_term));
        }

        // A line's text for the event log has to wait together with the fact that follows it.
        for index in 1..links.len() {
            let previous = &stream[index - 1];
            if let Link::Consumes(cause) | Link::Awaits(cause) = links[index]
                && matches!(previous.fact, Fact::Prints(_) | Fact::Symptom(_))
                && previous.source_line.line == stream[index].source_line.line
            {
                links[index - 1] = Link::Awaits(cause);
            }
        }
        links
    }

    /// Returns the message, election win, or new term that a statement either logs or must come
    /// after. `is_new_term` says whether the statement raises its node's term.
    fn link(&mut self, statement: &Statement<'_>, is_new_term: bool) -> Link {
        let node = statement.writer;
        if let Some(term) = statement.fact.leader_term() {
            return Link::Provides(self.id_of(Cause::BecameLeader { node, term }));
        }

        match &statement.fact {
            Fact::Sends(packet) => {
                Link::Provides(self.id_of(Cause::message(node, packet.peer, &packet.message)))
            }
            Fact::Receives { packet, .. } => {
                Link::Consumes(self.id_of(Cause::message(packet.peer, node, &packet.message)))
            }
            Fact::State(report) if self.waits_for_elections => match (report.leader, report.term) {
                // A node can't follow a leader that hasn't been elected yet.
                (Some(leader), Some(term)) if leader != node => {
                    Link::Awaits(self.id_of(Cause::BecameLeader { node: leader, term }))
                }
                (_, Some(term)) if is_new_term || report.role == Some(Role::Candidate) => {
                    Link::Provides(self.id_of(Cause::EnteredTerm { node, term }))
                }
                _ => Link::None,
            },
            // A node can't see a peer in a term that the peer hasn't entered yet.
            Fact::Symptom(line) => match line.peer.zip(line.peer_term) {
                Some((peer, term)) => {
                    Link::Awaits(self.id_of(Cause::EnteredTerm { node: peer, term }))
                }
                None => Link::None,
            },
            _ => Link::None,
        }
    }

    /// Returns a cause's ID, assigning the next one if the cause is new.
    fn id_of(&mut self, cause: Cause) -> CauseId {
        let next_id = self.cause_ids.len();
        *self.cause_ids.entry(cause).or_insert(next_id)
    }
}

/// Decides the order of the statements, and discovers which clocks are behind.
struct Scheduler<'a, 'b> {
    streams: &'b [Stream<'a>],
    /// The link of each statement in `streams`.
    links: &'b [Vec<Link>],
    cause_count: usize,
    /// The microseconds to add to each stream's timestamps.
    shifts: Vec<u64>,
}

/// The occurrences of one cause, at some point during scheduling.
#[derive(Clone, Copy, Default)]
struct Occurrences {
    /// How many haven't been scheduled yet.
    upcoming: usize,
    /// How many have been scheduled, but not consumed.
    available: usize,
    /// The time of the one that was scheduled last.
    last_at: u64,
}

impl Scheduler<'_, '_> {
    /// Returns the stream index and corrected time of each statement, in interleaved order. This
    /// also increases a stream's shift whenever its clock turns out to be behind.
    fn schedule(&mut self) -> Vec<(usize, u64)> {
        // Count the causes first, so that no statement waits for one that will never come.
        let mut causes = vec![Occurrences::default(); self.cause_count];
        for link in self.links.iter().flatten() {
            if let Link::Provides(cause) = link {
                causes[*cause].upcoming += 1;
            }
        }

        let mut schedule = Vec::new();
        let mut positions = vec![0; self.streams.len()];
        let mut now = 0;
        while let Some((stream, at)) = self.next_stream(&positions, &causes) {
            let link = self.links[stream][positions[stream]];
            match link {
                Link::None => {}
                Link::Provides(id) => {
                    let cause = &mut causes[id];
                    cause.upcoming -= 1;
                    cause.available += 1;
                    cause.last_at = at;
                }
                Link::Consumes(id) | Link::Awaits(id) => {
                    let cause = &mut causes[id];
                    // An effect can't be much older than its cause unless its clock is behind.
                    let lag = cause.last_at.saturating_sub(at);
                    if cause.available > 0 && lag > SECOND {
                        self.shifts[stream] = self.shifts[stream].saturating_add(lag);
                    }
                    if matches!(link, Link::Consumes(_)) {
                        cause.available = cause.available.saturating_sub(1);
                    }
                }
            }

            // The merged trace's time must never go backward.
            now = at.max(now);
            schedule.push((stream, now));
            positions[stream] += 1;
        }
        schedule
    }

    fn clock_shifts(&self) -> Vec<ClockShift> {
        let first_statements = self.streams.iter().filter_map(|stream| stream.first());
        let shifts = first_statements
            .zip(&self.shifts)
            .map(|(first, &micros)| ClockShift { node: first.writer, micros });
        shifts.filter(|shift| shift.micros > 0).collect()
    }

    /// Picks the stream whose next statement is the earliest that isn't waiting for a cause, and
    /// returns its index and that statement's shifted time. If every stream is waiting, some lines
    /// must be missing, so this picks the earliest statement anyway.
    fn next_stream(&self, positions: &[usize], causes: &[Occurrences]) -> Option<(usize, u64)> {
        let sort_key = |stream: usize| {
            let position = positions[stream];
            let statement = self.streams[stream].get(position)?;
            // There's no point in waiting for a cause that doesn't appear later in the logs.
            let is_waiting = match self.links[stream][position] {
                Link::Consumes(id) | Link::Awaits(id) => {
                    causes[id].available == 0 && causes[id].upcoming > 0
                }
                Link::None | Link::Provides(_) => false,
            };
            let at = statement.at.unwrap_or_default().saturating_add(self.shifts[stream]);
            // On a tie, the line number keeps the order of a file that several nodes share.
            Some((is_waiting, at, statement.source_line.line, stream))
        };

        let (_, at, _, stream) = (0..self.streams.len()).filter_map(sort_key).min()?;
        Some((stream, at))
    }
}
