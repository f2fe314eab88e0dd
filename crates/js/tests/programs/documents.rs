//! The example program in `docs/reference/programs.md` behaves as the document says.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

use kvorum_js::JavaScript;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::Search;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

const PAGE: &str = include_str!("../../../../docs/reference/programs.md");

fn first_code_block(language: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(&format!("\n```{language}\n")).unwrap();
    rest.split_once("\n```\n").unwrap().0
}

#[test]
fn the_documented_program_passes_its_script_and_stays_linearizable_under_faults() {
    install(&JavaScript);

    // The page shows `store.js`.
    assert_eq!(
        first_code_block("js"),
        include_str!("../../../../content/programs/store.js").trim_end()
    );

    // The page's script succeeds with that program.
    let program = Source::new(first_code_block("js"));
    let mut runner = Runner::with_program(Verbosity::Summary, program.clone());
    runner.run_script(first_code_block("kvorum")).unwrap();

    // Fault injection finds no violation.
    let setup = [Action::Program { nodes: Vec::new(), source: program }];
    let search = Search { wanted: Some(Property::Linearizability), ..Search::default() };
    // The first range of seeds gives short bursts of faults, and the second gives long trials.
    for seed in (0..30).chain(100..111) {
        let (report, _) = search.record_after(seed, &setup);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}
