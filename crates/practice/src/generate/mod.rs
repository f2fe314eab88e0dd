//! Turns an ID into a question and its answer key.
//!
//! Random runs rarely reach the interesting cases, so each scenario in `vote.rs`, `append.rs`, and
//! `leader.rs` steers a real cluster (`run.rs`) to one of them. `capture.rs` then reads the
//! question and the key from that cluster. The scenarios in `logs.rs` draw random logs instead.
//!
//! The order of the scenarios and of every random draw is part of the generator's version. So are
//! the functions in `analysis.rs` and the wrong solvers that `logs.rs` uses to select its logs.
//!
//! # Adding a scenario
//!
//! Add the scenario to the end of the list for its kind of problem. A new scenario changes which
//! problems a set contains, so it requires a new `VERSION` in `lib.rs`, and you must keep the old
//! versions working. To do that, make `scenario_count` return the old counts for them.

mod append;
mod capture;
mod leader;
pub(crate) mod logs;
pub(crate) mod random;
mod rivals;
mod run;
mod vote;

#[cfg(test)]
pub(crate) use capture::{append_entries, node_state};
pub(crate) use capture::{progress, role};
use random::Random;
use run::{Run, Scenario};

use crate::{FIRST_VERSION, Kind, ProblemId, Question, Response, Watch};

/// How many easy scenarios a kind has. They come first in its list.
pub(crate) const fn easy_count(kind: Kind) -> u32 {
    match kind {
        Kind::Vote | Kind::Append | Kind::Leader => 3,
        Kind::Winners | Kind::Safe | Kind::Possible => 2,
    }
}

/// How many scenarios a kind has. Version 2 adds scenarios after those of version 1, so a
/// scenario's number and a seed give the same problem in both.
pub(crate) fn scenario_count(version: u32, kind: Kind) -> u32 {
    if version == FIRST_VERSION {
        return match kind {
            Kind::Vote | Kind::Append => 10,
            Kind::Leader => 11,
            Kind::Winners | Kind::Safe => 7,
            Kind::Possible => 8,
        };
    }
    (run_scenarios(kind).len() + logs::scenarios(kind).len()) as u32
}

fn run_scenarios(kind: Kind) -> &'static [Scenario] {
    match kind {
        Kind::Vote => vote::SCENARIOS,
        Kind::Append => append::SCENARIOS,
        Kind::Leader => leader::SCENARIOS,
        Kind::Winners | Kind::Safe | Kind::Possible => &[],
    }
}

/// Returns a problem's question, its answer key, and the way to watch it. `None` means that the
/// scenario didn't go as planned.
pub(crate) fn problem(id: ProblemId) -> Option<(Question, Response, Watch)> {
    let mut random = Random::new(&[id.kind as u64, id.scenario.into(), id.seed.into()]);
    if let Some(scenario) = run_scenarios(id.kind).get(id.scenario as usize) {
        let mut run = Run::new(random, scenario.needs_five_nodes)?;
        let message = (scenario.steer)(&mut run)?;
        return capture::problem(run, message);
    }

    let scenario = logs::scenarios(id.kind).get(id.scenario as usize)?;
    let (logs, key) =
        scenario.search(id.kind, &mut random).or_else(|| scenario.example(id.kind))?;
    let watch = Watch::Board(logs.board_text());
    let question = match id.kind {
        Kind::Winners => Question::Winners(logs),
        Kind::Safe => Question::Safe(logs),
        _ => Question::Possible(logs),
    };
    Some((question, key, watch))
}

/// A board for the blackboard's *Random exercise*, in the blackboard's notation. Of any three
/// consecutive seeds, one gives Figure 8's trap and one gives impossible logs.
pub fn blackboard_exercise(seed: u64) -> String {
    let mut random = Random::new(&[seed]);
    // These are positions in the lists of scenarios in `logs.rs`.
    let (kind, choices): (Kind, &[usize]) = match seed % 3 {
        0 => (Kind::Safe, &[2, 3, 4]),
        1 => (Kind::Winners, &[2, 3, 5]),
        _ => (Kind::Possible, &[3, 5, 7]),
    };

    let scenario = &logs::scenarios(kind)[random.pick(choices)];
    let found = scenario.search(kind, &mut random);
    found.map_or_else(|| scenario.example.to_string(), |(logs, _)| logs.board_text())
}
