//! Measures how long it takes to find and shrink a counterexample for each mistake in
//! `content/programs/mistakes.json`.
//!
//! Run `cargo bench -p js-tests --bench mistakes`, optionally followed by part of a mistake's
//! name.

mod clock;
#[path = "../programs/raft/mistakes.rs"]
#[expect(dead_code, reason = "the benchmark doesn't use the tests' known seeds")]
mod mistakes;

use kvorum_js::JavaScript;
use kvorum_search::{Effort, Finding, Search, shrink};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

use self::clock::Stopwatch;
use self::mistakes::Mistake;

const MAX_TRIALS: u64 = 200;

fn main() {
    install(&JavaScript);
    let name_filter =
        std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();

    println!("| mistake | breaks | runs | events | search | shrinking | actions | line |");
    println!("|---|---|--:|--:|--:|--:|--:|---|");
    for mistake in Mistake::all().iter().filter(|mistake| mistake.name.contains(&name_filter)) {
        let cells = measure(mistake);
        println!("| {} | {} |", mistake.name, cells.as_deref().unwrap_or("not found"));
    }
}

/// Tries seeds in order until one exposes `mistake`, and then shrinks that run. Returns the results
/// as table cells, or `None` if either step fails.
fn measure(mistake: &Mistake) -> Option<String> {
    let setup = [Action::Program { nodes: Vec::new(), source: Source::new(&*mistake.program) }];

    let mut events = 0;
    let (counterexample, search_seconds) = timed(|| {
        (0..MAX_TRIALS).find_map(|seed| {
            let (report, recording) = Search::for_programs().record_after(seed, &setup);
            events += report.events;
            let Finding::Broken(_, violation) = report.finding? else { return None };
            Some((seed, violation.property, recording))
        })
    });
    let (seed, property, recording) = counterexample?;
    let trials = seed + 1;

    let (shrunk, shrink_seconds) =
        timed(|| shrink(&recording, property, Effort::FOR_PROGRAMS, |_| ()));
    let shrunk = shrunk?;

    let blamed_line = if mistake.is_identified_by(shrunk.wrong_step.as_ref()) {
        "right".to_owned()
    } else {
        format!("{:?}", shrunk.wrong_step.map(|step| (step.misstep, step.lines)))
    };
    Some(format!(
        "{} | {trials} | {events} | {search_seconds:.1} s | {shrink_seconds:.1} s | {} | \
         {blamed_line}",
        property.name(),
        shrunk.after.actions
    ))
}

/// Runs `work`, and returns its result along with how many seconds it took.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let stopwatch = Stopwatch::start();
    let result = work();
    (result, stopwatch.elapsed_seconds())
}
