//! Merges the statements of all nodes into one trace, for every format.

mod clusters;
mod emitter;
mod false_alarms;
mod order;
mod overlapping_excerpts;
mod roster;
mod streams;

use kvorum_determinism::time::Time;

use self::emitter::EventEmitter;
use self::order::Step;
use self::roster::Roster;
use super::formats::Format;
use super::line_notes::LineNotes;
use super::statement::{Fact, Name, Run, SourceLine, Statement};
use super::timestamp::{SECOND, lacks_year};
use super::{LogFile, lines};
use crate::dialect::Dialect;
use crate::draining::draining;
use crate::format::time_precision::Resolution;
use crate::format::{System, SystemInfo, TraceEvent, TraceEventKind};

/// Times before this are not dates: September 2001, in microseconds since 1970.
const MIN_DATE_MICROS: u64 = 1_000_000_000 * SECOND;

/// No election takes this long, so one that ends so much later than that of a higher term has a
/// wrong time.
const MAX_ELECTION_DELAY: u64 = 60 * SECOND;

const NO_TIMES: &str = "The lines have no timestamps, so they're shown 300 ms apart. The order of \
    lines from different nodes is a guess.";

/// The trace of one cluster.
pub(super) struct MergedTrace {
    /// The location of its first line, and its title if it has one:
    /// `out.log, line 3: Test (3A): initial election`.
    pub(super) title: String,
    pub(super) has_failed: bool,
    pub(super) events: Vec<TraceEvent>,
    pub(super) nodes: Vec<(u32, String)>,
    pub(super) notes: Vec<String>,
}

/// Builds traces from runs. Holds the context that all runs share.
pub(super) struct TraceMerger<'a> {
    pub(super) format: &'a Format,
    pub(super) files: &'a [LogFile<'a>],
    pub(super) names: &'a [String],
    pub(super) dialect: &'a Dialect,
}

impl TraceMerger<'_> {
    /// Returns a trace for each cluster in a run.
    pub(super) fn merge<'a>(&self, run: Run<'a>, notes: &mut LineNotes<'a>) -> Vec<MergedTrace> {
        let streams = streams::streams(run.statements, self.format, notes);
        let clusters = if self.format.is_server() {
            clusters::by_members(streams).into_iter().map(clusters::at_restores).collect()
        } else {
            vec![vec![streams]]
        };
        let words = run.title.map(|title| lines::printable(title.text));
        let words = words.or(run.cluster);
        let mut traces = Vec::new();
        for (restores, streams) in
            clusters.into_iter().flat_map(|cluster| cluster.into_iter().enumerate())
        {
            let words =
                if restores > 0 { Some("restored from a snapshot") } else { words.as_deref() };
            let words = words.map(|words| format!(": {words}")).unwrap_or_default();
            for (first, trace) in self.split(streams) {
                let place = run.title.unwrap_or(first);
                let title =
                    format!("{}, line {}{words}", self.files[place.file].title(), place.line);
                traces.push(MergedTrace { title, has_failed: run.has_failed, ..trace });
            }
        }
        traces
    }

    /// Returns one trace, plus another for each time that the nodes start over with empty disks;
    /// each with its first line.
    fn split<'a>(&self, streams: Vec<Vec<Statement<'a>>>) -> Vec<(SourceLine<'a>, MergedTrace)> {
        let system = self.format.system();
        let (steps, offsets) = order::merge(streams, system == System::Logs);
        let ends = false_alarms::beginnings(&steps).into_iter().chain([steps.len()]);
        let (mut traces, mut start, mut rest) = (Vec::new(), 0, draining(steps));
        for end in ends {
            let mut steps: Vec<_> = rest.by_ref().take(end - start).collect();
            let Some(first) = steps.first().map(|step| step.statement.place) else { break };
            if system != System::Program {
                false_alarms::take_back_unsent_votes(&mut steps);
            }
            traces.push((first, self.build(steps, start, &offsets)));
            start = end;
        }
        traces
    }

    fn build(&self, steps: Vec<Step<'_>>, first: usize, offsets: &[(Name, u64)]) -> MergedTrace {
        let (roster, system) =
            (Roster::of(&steps, self.names, self.format.is_server()), self.format.system());
        let nodes = roster.names(self.names);
        let behind = offsets.iter().filter(|(name, _)| roster.number(*name) > 0);
        let notes = behind.map(|(name, offset)| {
            let (node, seconds) = (roster.number(*name), offset / SECOND);
            format!(
                "n{node}'s clock is behind, so Kvorum shifted its timestamps by about {seconds} s."
            )
        });
        let mut notes: Vec<_> = notes.chain(self.disorder(&steps)).collect();
        let members = if roster.is_complete() {
            vec![roster.members()]
        } else {
            let quorum = steps.iter().rev().find_map(|step| match step.statement.fact {
                Fact::Quorum(votes) => {
                    Some(format!("{votes}, according to the last line that mentions it"))
                }
                _ => None,
            });
            let quorum = quorum.as_deref().unwrap_or("unknown");
            notes.push(format!(
                "The list of members is unknown, so there may be more nodes. The quorum is \
                 {quorum}."
            ));
            nodes.iter().map(|(node, _)| TraceEventKind::Started { node: *node }).collect()
        };
        let is_date =
            |at: &u64| *at > MIN_DATE_MICROS || self.format.is_server() && lacks_year(*at);
        let first_at = steps.first().map_or(0, |step| step.at);
        let began_ms = if is_date(&first_at) { first_at / 1_000 } else { 0 };
        // A line's date is the sum of `began_ms` and its time, so the times must count from that
        // millisecond.
        let began =
            if began_ms > 0 && system == System::Logs { began_ms * 1_000 } else { first_at };
        let mut engine = self.format.names().1.to_string();
        if system == System::Logs && steps.iter().all(|step| step.statement.at.is_none()) {
            engine += Resolution::NoTimes.suffix();
            notes.push(NO_TIMES.to_string());
        }
        let about =
            TraceEventKind::Begun(SystemInfo { engine, began_ms, system, ..SystemInfo::default() });
        let renamed =
            nodes.iter().filter(|(node, name)| name.trim_start_matches('n') != node.to_string());
        let names = renamed.map(|(node, name)| TraceEventKind::Printed {
            node: *node,
            line: format!("its own name is {}", lines::printable(name)),
        });
        let opening = [about].into_iter().chain(members).chain(names);
        let opening: Vec<_> = opening.map(|what| TraceEvent { at: Time::ZERO, what }).collect();
        let mut events = EventEmitter::new(roster, self).emit_all(steps, first, began);
        events.splice(..0, opening);
        MergedTrace { title: String::new(), has_failed: false, events, nodes, notes }
    }

    /// A note if the elections are out of order, which shows clocks that no line has corrected.
    fn disorder(&self, steps: &[Step<'_>]) -> Option<String> {
        let mut highest = (0, 0);
        for step in steps.iter().filter(|_| self.format.is_server()) {
            match step.statement.fact.leads().filter(|term| *term > 0) {
                Some(term) if term > highest.0 => highest = (term, step.at),
                Some(term) if term < highest.0 && step.at - highest.1 > MAX_ELECTION_DELAY => {
                    return Some(format!(
                        "The leader of term {term} was elected long after the leader of term {}. \
                         If the logs use different time zones, the order and timing of events \
                         across nodes are wrong.",
                        highest.0
                    ));
                }
                _ => {}
            }
        }
        None
    }
}
