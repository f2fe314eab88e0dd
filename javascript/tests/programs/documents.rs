//! `docs/reference/programs.md`: its example program passes its script and the storms.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use javascript::JavaScript;
use kvorum::check::Property;
use kvorum::cluster::Action;
use kvorum::program::{Source, install};
use kvorum::script::{Runner, Telling};
use kvorum::swarm::Search;

const PAGE: &str = include_str!("../../../docs/reference/programs.md");

/// The first block of this language.
fn block(language: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(&format!("\n```{language}\n")).unwrap();
    rest.split_once("\n```\n").unwrap().0
}

#[test]
fn the_first_program_passes_its_script_and_storms() {
    install(&JavaScript);
    assert_eq!(block("js"), include_str!("../../../programs/store.js").trim_end());
    let program = Source::new(block("js"));
    let mut runner = Runner::with_program(Telling::Summary, program.clone());
    runner.run_script(block("kvorum")).unwrap();
    let first = [Action::Program { nodes: Vec::new(), source: program }];
    let search = Search { wanted: Some(Property::Linearizability), ..Search::default() };
    // Gusts, and long storms.
    for seed in (0..30).chain(100..111) {
        let (report, _) = search.record_after(seed, &first);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}
