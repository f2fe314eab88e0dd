//! Merges the statements of all nodes into a trace, regardless of the logs' format:
//!
//! 1. `streams.rs` builds a stream for each node, which lists its statements in order.
//! 2. `clusters.rs` separates the streams of unrelated clusters.
//! 3. `order.rs` interleaves a cluster's streams into one list of steps.
//! 4. `false_alarms.rs` deals with steps that only look like violations.
//! 5. `roster.rs` numbers the nodes, and `emitter.rs` turns the steps into trace events.

mod clusters;
mod emitter;
mod false_alarms;
mod order;
mod overlapping_excerpts;
mod roster;
mod streams;

use kvorum_determinism::time::Time;
use kvorum_trace::format::{System, SystemInfo, TraceEvent, TraceEventKind};
use kvorum_trace::{Dialect, TimePrecision, draining};

use self::emitter::EventEmitter;
use self::order::{ClockShift, Step};
use self::roster::Roster;
use self::streams::Stream;
use super::formats::Format;
use super::line_notes::LineNotes;
use super::statement::{Fact, Run, SourceLine};
use super::timestamp::{SECOND, lacks_year};
use super::{LogFile, lines};

/// September 2001, in microseconds since 1970. Earlier timestamps aren't treated as full dates.
const MIN_DATE_MICROS: u64 = 1_000_000_000 * SECOND;

/// No election takes this long. If a node wins its term this long after a higher term was won, one
/// of the timestamps must be wrong.
const MAX_ELECTION_DELAY: u64 = 60 * SECOND;

const NO_TIMES: &str = "The lines have no timestamps, so they're shown 300 ms apart. The order of \
    lines from different nodes is a guess.";

pub(super) struct MergedTrace {
    /// Where the run begins, and its description if it has one, as in
    /// `out.log, line 3: Test (3A): initial election`.
    pub(super) title: String,
    pub(super) has_failed: bool,
    pub(super) events: Vec<TraceEvent>,
    /// The number of each node, and its name in the logs.
    pub(super) nodes: Vec<(u32, String)>,
    pub(super) notes: Vec<String>,
}

impl MergedTrace {
    /// Appends to the name of the recorded system, which is in the trace's first event.
    pub(super) fn extend_engine_name(&mut self, suffix: &str) {
        if let Some(TraceEvent { what: TraceEventKind::Begun(info), .. }) = self.events.first_mut()
        {
            info.engine += suffix;
        }
    }
}

/// Builds traces from runs. Holds what they need besides a run's statements.
pub(super) struct TraceMerger<'a> {
    pub(super) format: &'a Format,
    pub(super) files: &'a [LogFile<'a>],
    pub(super) names: &'a [String],
    pub(super) dialect: &'a Dialect,
    /// Whether the run begins with a test's title.
    pub(super) is_test: bool,
    /// Whether the run comes after another test, whose nodes may go on printing their own terms.
    pub(super) follows_test: bool,
}

impl TraceMerger<'_> {
    /// Returns a trace for each cluster in a run. A cluster that was restored from a snapshot or
    /// started over with empty disks counts as a new one.
    pub(super) fn merge<'a>(&self, run: Run<'a>, notes: &mut LineNotes<'a>) -> Vec<MergedTrace> {
        let streams = streams::split_by_node(run.statements, self, notes);
        // Each cluster is a list of periods, separated by restores from a snapshot.
        let clusters = if self.format.is_server_log() {
            let clusters = clusters::split_by_membership(streams);
            clusters.into_iter().map(clusters::split_at_restores).collect()
        } else {
            vec![vec![streams]]
        };
        let run_label = run.title.map(|title| lines::printable(title.text)).or(run.cluster);

        let mut traces = Vec::new();
        for periods in clusters {
            for (period, streams) in periods.into_iter().enumerate() {
                let is_restored = period > 0;
                let label = if is_restored {
                    Some("restored from a snapshot")
                } else {
                    run_label.as_deref()
                };
                for (first_line, trace) in self.build_traces(streams) {
                    let title = self.title(run.title.unwrap_or(first_line), label);
                    traces.push(MergedTrace { title, has_failed: run.has_failed, ..trace });
                }
            }
        }
        traces
    }

    /// Formats a trace's title, as in `out.log, line 3: Test (3A): initial election`.
    fn title(&self, start: SourceLine<'_>, label: Option<&str>) -> String {
        let suffix = label.map(|label| format!(": {label}")).unwrap_or_default();
        format!("{}, line {}{suffix}", self.files[start.file].title(), start.line)
    }

    /// Interleaves the streams into a trace, and starts another trace whenever the nodes start over
    /// with empty disks. Returns each trace with its first line.
    fn build_traces<'a>(&self, streams: Vec<Stream<'a>>) -> Vec<(SourceLine<'a>, MergedTrace)> {
        let system = self.format.system();
        let (all_steps, clock_shifts) = order::interleave(streams, system);
        let mut ends = false_alarms::new_cluster_starts(&all_steps);
        ends.push(all_steps.len());

        let mut traces = Vec::new();
        let mut remaining = draining(all_steps);
        let mut start = 0;
        for end in ends {
            let mut steps: Vec<_> = remaining.by_ref().take(end - start).collect();
            let Some(first_line) = steps.first().map(|step| step.statement.source_line) else {
                break;
            };
            if system != System::Program {
                false_alarms::retract_unsent_votes(&mut steps);
            }
            traces.push((first_line, self.build_trace(steps, start, &clock_shifts)));
            start = end;
        }
        traces
    }

    /// Builds an untitled trace from one cluster's steps. `first_index` is the position of the
    /// first one among all the interleaved steps.
    fn build_trace(
        &self,
        steps: Vec<Step<'_>>,
        first_index: usize,
        clock_shifts: &[ClockShift],
    ) -> MergedTrace {
        let roster = Roster::new(&steps, self.names, self.format.is_server_log());
        let nodes = roster.numbered_names(self.names);

        let mut notes = clock_shift_notes(clock_shifts, &roster);
        if self.format.is_server_log() {
            notes.extend(time_zone_note(&steps));
        }
        if !roster.knows_all_members() {
            notes.push(unknown_members_note(&steps));
        }

        let system = self.format.system();
        let mut engine = self.format.engine_name().to_string();
        if system == System::Logs && steps.iter().all(|step| step.statement.at.is_none()) {
            engine += TimePrecision::NoTimes.engine_suffix();
            notes.push(NO_TIMES.to_string());
        }

        let (began_ms, time_zero) = self.time_origin(steps.first().map_or(0, |step| step.at));
        let info = SystemInfo { engine, began_ms, system, ..SystemInfo::default() };
        let opening = opening_events(info, &roster, &nodes);
        let mut events = EventEmitter::new(roster, self).emit_all(steps, first_index, time_zero);
        events.splice(..0, opening);
        MergedTrace { title: String::new(), has_failed: false, events, nodes, notes }
    }

    /// Returns the date on which a trace begins, in milliseconds or 0 if it's unknown, and the
    /// timestamp from which the trace's times count.
    fn time_origin(&self, first_at: u64) -> (u64, u64) {
        let has_date =
            first_at > MIN_DATE_MICROS || (self.format.is_server_log() && lacks_year(first_at));
        if !has_date {
            return (0, first_at);
        }

        // A line's date is shown as `began_ms` plus its time in the trace, so the times in a log
        // have to count from that exact millisecond.
        let began_ms = first_at / 1_000;
        let is_log = self.format.system() == System::Logs;
        (began_ms, if is_log { began_ms * 1_000 } else { first_at })
    }
}

/// Returns the events that open a trace. They introduce the system and its nodes, and give the
/// original name of each node that Kvorum has renamed.
fn opening_events(info: SystemInfo, roster: &Roster, nodes: &[(u32, String)]) -> Vec<TraceEvent> {
    let mut events = Vec::new();
    let mut emit = |what| events.push(TraceEvent { at: Time::ZERO, what });
    emit(TraceEventKind::Begun(info));

    if roster.knows_all_members() {
        emit(roster.members_event());
    } else {
        // A list of voters would imply a quorum size, so only show that the nodes exist.
        for (node, _) in nodes {
            emit(TraceEventKind::Started { node: *node });
        }
    }

    for (node, name) in nodes {
        if name.trim_start_matches('n') != node.to_string() {
            let line = format!("its name in the logs is {}", lines::printable(name));
            emit(TraceEventKind::Printed { node: *node, line });
        }
    }
    events
}

fn clock_shift_notes(clock_shifts: &[ClockShift], roster: &Roster) -> Vec<String> {
    let mut notes = Vec::new();
    for shift in clock_shifts {
        if let Some(node) = roster.try_number(shift.node) {
            let seconds = shift.micros / SECOND;
            notes.push(format!(
                "n{node}'s clock is behind, so Kvorum shifted its timestamps by about {seconds} s."
            ));
        }
    }
    notes
}

/// Returns a warning if a term was won long after a higher term. That suggests a difference between
/// the clocks that couldn't be corrected, such as a time zone.
fn time_zone_note(steps: &[Step<'_>]) -> Option<String> {
    let mut highest_term = 0;
    let mut highest_won_at = 0;
    for step in steps {
        // Term 0 means that the leader's term is unknown.
        let Some(term @ 1..) = step.statement.fact.leader_term() else { continue };
        if term > highest_term {
            highest_term = term;
            highest_won_at = step.at;
        } else if term < highest_term && step.at - highest_won_at > MAX_ELECTION_DELAY {
            return Some(format!(
                "The leader of term {term} was elected long after the leader of term \
                 {highest_term}. If the logs use different time zones, the order and timing of \
                 events across nodes are wrong."
            ));
        }
    }
    None
}

/// Returns the note for logs that never list the members, with the quorum size if a line gives it.
fn unknown_members_note(steps: &[Step<'_>]) -> String {
    let quorum = steps.iter().rev().find_map(|step| match step.statement.fact {
        Fact::Quorum(votes) => {
            Some(format!("{votes}, according to the last line that mentions it"))
        }
        _ => None,
    });
    let quorum = quorum.as_deref().unwrap_or("unknown");
    format!("The list of members is unknown, so there may be more nodes. The quorum is {quorum}.")
}
