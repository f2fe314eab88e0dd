//! `docs/learn/protocols.md`: its tables come from the same experiments as the app's comparison.

use kvorum_course::{Experiment, PROTOCOLS, Protocol};
use kvorum_script::examples::Example;
use kvorum_sim::program::install;

use super::assert_up_to_date;
use crate::markdown::{code, table};

#[test]
fn the_protocol_comparison_is_up_to_date() {
    install(&kvorum_js::JavaScript);

    // The first two experiments measure costs, and the others inject faults.
    let (costs, faults) = Experiment::ALL.split_at(2);
    let sections = [
        ("costs", results_table(costs)),
        ("faults", results_table(faults)),
        ("examples", Example::names().map(code).collect::<Vec<_>>().join(", ")),
    ];

    assert_up_to_date("docs/learn/protocols.md", &sections);
}

/// Runs the experiments on every protocol, and returns a table with one row per protocol.
fn results_table(experiments: &[Experiment]) -> String {
    let titles = experiments.iter().map(|experiment| experiment.title());
    let head: Vec<_> = ["protocol"].into_iter().chain(titles).collect();

    let row = |protocol: &Protocol| {
        let cells = experiments.iter().map(|experiment| {
            experiment.on(protocol).expect("Fix the protocol so that the experiment runs.").words
        });
        [protocol.title.to_string()].into_iter().chain(cells).collect()
    };
    table(&head, PROTOCOLS.iter().map(row))
}
