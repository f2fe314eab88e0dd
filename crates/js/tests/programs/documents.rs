//! The example program in `docs/reference/programs.md` behaves as the document says.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use kvorum_js::JavaScript;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::Search;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

const PAGE: &str = include_str!("../../../../docs/reference/programs.md");

/// The first block of this language.
fn block(language: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(&format!("\n```{language}\n")).unwrap();
    rest.split_once("\n```\n").unwrap().0
}

#[test]
fn the_first_program_passes_its_script_and_storms() {
    install(&JavaScript);
    assert_eq!(block("js"), include_str!("../../../../content/programs/store.js").trim_end());
    let program = Source::new(block("js"));
    let mut runner = Runner::with_program(Verbosity::Summary, program.clone());
    runner.run_script(block("kvorum")).unwrap();
    let first = [Action::Program { nodes: Vec::new(), source: program }];
    let search = Search { wanted: Some(Property::Linearizability), ..Search::default() };
    // Short bursts of faults, and long trials.
    for seed in (0..30).chain(100..111) {
        let (report, _) = search.record_after(seed, &first);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}
