//! Merges the statements of all nodes into one trace, for every format.

mod emitter;
mod false_alarms;
mod order;
mod roster;
mod streams;

use kvorum_determinism::time::Time;

use self::emitter::EventEmitter;
use self::order::Step;
use self::roster::Roster;
use super::formats::Format;
use super::statement::{Name, Run};
use super::timestamp::SECOND;
use super::{LogFile, lines};
use crate::trace::{System, SystemInfo};
use crate::{Dialect, TraceEvent, TraceEventKind};

/// Times before this are not dates: September 2001, in microseconds since 1970.
const MIN_DATE_MICROS: u64 = 1_000_000_000 * SECOND;

/// The trace of one cluster.
pub(super) struct MergedTrace {
    /// The location of its first line, and its title if it has one: `out.log, line 3: Test (3A): initial election`.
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
    /// Returns one trace, plus another for each time that the nodes start over with empty disks.
    pub(super) fn tell(&self, run: Run<'_>) -> Vec<MergedTrace> {
        let system = self.format.system();
        let streams = streams::streams(run.statements, self.format.is_exact());
        let (mut steps, offsets) = order::merge(streams, system == System::Logs);
        let (mut stories, mut start) = (Vec::new(), 0);
        for end in false_alarms::beginnings(&steps).into_iter().chain([steps.len()]) {
            let Some(first) = steps.get(start).map(|step| step.statement.place) else { break };
            if system != System::Program {
                false_alarms::take_back_unsent_votes(&mut steps[start..end]);
            }
            let place = run.title.unwrap_or(first);
            let words = run.title.map(|title| format!(": {}", lines::shown(title.text)));
            let file = self.files[place.file].name;
            let title = format!("{file}, line {}{}", place.line, words.unwrap_or_default());
            let story = self.story(&steps[start..end], start, &offsets);
            stories.push(MergedTrace { title, has_failed: run.has_failed, ..story });
            start = end;
        }
        stories
    }

    fn story(&self, steps: &[Step<'_>], first: usize, offsets: &[(Name, u64)]) -> MergedTrace {
        let (roster, system) = (Roster::of(steps, self.names), self.format.system());
        let nodes = roster.names(self.names);
        let behind = offsets.iter().filter(|(name, _)| roster.number(*name) > 0);
        let notes = behind.map(|(name, offset)| {
            let (node, seconds) = (roster.number(*name), offset / SECOND);
            format!("The clock of n{node} is behind: its lines were moved by about {seconds} s.")
        });
        let notes = notes.collect();
        let began = steps.first().map(|step| step.at).filter(|at| *at > MIN_DATE_MICROS);
        let (engine, began_ms) =
            (self.format.names().1.to_string(), began.unwrap_or_default() / 1_000);
        let about =
            TraceEventKind::Begun(SystemInfo { engine, began_ms, system, ..SystemInfo::default() });
        let renamed =
            nodes.iter().filter(|(node, name)| name.trim_start_matches('n') != node.to_string());
        let names = renamed.map(|(node, name)| TraceEventKind::Printed {
            node: *node,
            line: format!("its own name is {}", lines::shown(name)),
        });
        let opening = [about, roster.members()].into_iter().chain(names);
        let opening: Vec<_> = opening.map(|what| TraceEvent { at: Time::ZERO, what }).collect();
        let mut events = EventEmitter::new(roster, self).emit_all(steps, first);
        events.splice(..0, opening);
        MergedTrace { title: String::new(), has_failed: false, events, nodes, notes }
    }
}
