//! Merges the statements of all nodes into one trace, for every format.

mod doubts;
mod narrator;
mod order;
mod roster;
mod streams;

use kvorum_determinism::time::Time;

use self::narrator::Narrator;
use self::order::Step;
use self::roster::Roster;
use super::clock::SECOND;
use super::formats::Format;
use super::statement::{Name, Run};
use super::{LogFile, lines};
use crate::trace::{About, System};
use crate::{Dialect, TraceEvent, What};

/// Times before this are not dates: September 2001, in microseconds since 1970.
const DATES: u64 = 1_000_000_000 * SECOND;

/// The trace of one cluster.
pub(super) struct Story {
    /// The location of its first line, and its title if it has one: `out.log, line 3: Test (3A): initial election`.
    pub(super) title: String,
    pub(super) has_failed: bool,
    pub(super) events: Vec<TraceEvent>,
    pub(super) nodes: Vec<(u32, String)>,
    pub(super) notes: Vec<String>,
}

/// Builds traces from runs. Holds the context that all runs share.
pub(super) struct Teller<'a> {
    pub(super) format: &'a Format,
    pub(super) files: &'a [LogFile<'a>],
    pub(super) names: &'a [String],
    pub(super) dialect: &'a Dialect,
}

impl Teller<'_> {
    /// Returns one trace, plus another for each time that the nodes start over with empty disks.
    pub(super) fn tell(&self, run: Run<'_>) -> Vec<Story> {
        let system = self.format.system();
        let streams = streams::streams(run.statements, self.format.is_exact());
        let (mut steps, offsets) = order::merge(streams, system == System::Logs);
        let (mut stories, mut start) = (Vec::new(), 0);
        for end in doubts::beginnings(&steps).into_iter().chain([steps.len()]) {
            let Some(first) = steps.get(start).map(|step| step.statement.place) else { break };
            if system != System::Program {
                doubts::take_back_unsent_votes(&mut steps[start..end]);
            }
            let place = run.title.unwrap_or(first);
            let words = run.title.map(|title| format!(": {}", lines::shown(title.text)));
            let file = self.files[place.file].name;
            let title = format!("{file}, line {}{}", place.line, words.unwrap_or_default());
            let story = self.story(&steps[start..end], start, &offsets);
            stories.push(Story { title, has_failed: run.has_failed, ..story });
            start = end;
        }
        stories
    }

    fn story(&self, steps: &[Step<'_>], first: usize, offsets: &[(Name, u64)]) -> Story {
        let (roster, system) = (Roster::of(steps, self.names), self.format.system());
        let nodes = roster.names(self.names);
        let behind = offsets.iter().filter(|(name, _)| roster.number(*name) > 0);
        let notes = behind.map(|(name, offset)| {
            let (node, seconds) = (roster.number(*name), offset / SECOND);
            format!("The clock of n{node} is behind: its lines were moved by about {seconds} s.")
        });
        let notes = notes.collect();
        let began = steps.first().map(|step| step.at).filter(|at| *at > DATES);
        let (engine, began_ms) =
            (self.format.names().1.to_string(), began.unwrap_or_default() / 1_000);
        let about = What::Begun(About { engine, began_ms, system, ..About::default() });
        let renamed =
            nodes.iter().filter(|(node, name)| name.trim_start_matches('n') != node.to_string());
        let names = renamed.map(|(node, name)| What::Printed {
            node: *node,
            line: format!("its own name is {}", lines::shown(name)),
        });
        let opening = [about, roster.members()].into_iter().chain(names);
        let opening: Vec<_> = opening.map(|what| TraceEvent { at: Time::ZERO, what }).collect();
        let mut events = Narrator::new(roster, self).tell_all(steps, first);
        events.splice(..0, opening);
        Story { title: String::new(), has_failed: false, events, nodes, notes }
    }
}
