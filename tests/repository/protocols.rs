//! `docs/learn/protocols.md`: its tables come from the same experiments as the page's comparison.

use kvorum_course::{Experiment, PROTOCOLS, Protocol};
use kvorum_script::examples::Example;
use kvorum_sim::program::install;

use super::made::{assert_made, code, table};

#[test]
fn the_comparison_is_measured() {
    install(&kvorum_js::JavaScript);
    let results = |experiments: &[Experiment]| {
        let titles = experiments.iter().map(|experiment| experiment.title());
        let row = |protocol: &Protocol| {
            let cells = experiments.iter().map(|it| it.on(protocol).expect("it plays").words);
            [protocol.title.to_string()].into_iter().chain(cells).collect()
        };
        table(
            &["protocol"].into_iter().chain(titles).collect::<Vec<_>>(),
            PROTOCOLS.iter().map(row),
        )
    };
    let (costs, faults) = Experiment::ALL.split_at(2);
    let names = Example::names().map(code).collect::<Vec<_>>().join(", ");
    let parts = [("costs", results(costs)), ("faults", results(faults)), ("examples", names)];
    assert_made("docs/learn/protocols.md", &parts);
}
