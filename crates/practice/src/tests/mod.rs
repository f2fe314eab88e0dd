//! Tests of the whole crate.

mod feedback;
mod figure2;
mod generator;
mod saved;
mod sets;
mod syllabus;

use crate::generate::scenario_count;
use crate::{
    Feedback, Kind, Kinds, Outcome, Problem, ProblemId, ProblemSet, Response, Session, VERSION,
};

/// The first `seeds` problems of every scenario of a kind.
fn problems(kind: Kind, seeds: u32) -> impl Iterator<Item = Problem> {
    (0..scenario_count(VERSION, kind))
        .flat_map(move |scenario| (0..seeds).map(move |seed| problem(kind, scenario, seed)))
}

fn all_problems(seeds: u32) -> impl Iterator<Item = Problem> {
    Kind::ALL.into_iter().flat_map(move |kind| problems(kind, seeds))
}

fn problem(kind: Kind, scenario: u32, seed: u32) -> Problem {
    generate(ProblemId { version: VERSION, kind, scenario, seed })
}

fn generate(id: ProblemId) -> Problem {
    Problem::generate(id).unwrap_or_else(|error| panic!("{id:?}: {error}"))
}

fn set(kinds: impl Into<Kinds>, count: u32, seed: u64) -> ProblemSet {
    ProblemSet::new(kinds.into(), count, seed).unwrap()
}

fn version_1_set(kinds: impl Into<Kinds>, count: u32, seed: u64) -> ProblemSet {
    ProblemSet::with_version(1, kinds.into(), count, seed).unwrap()
}

fn feedback(problem: &Problem, response: &Response) -> Feedback {
    match problem.check(response) {
        Ok(Outcome::Checked(feedback)) => feedback,
        other => panic!("{:?} with {response:?}: {other:?}", problem.id()),
    }
}

/// The current problem and all that follow it.
fn remaining(mut session: Session) -> Vec<ProblemId> {
    let mut ids = Vec::new();
    while let Some(id) = session.current() {
        ids.push(id);
        session.advance();
    }
    ids
}
