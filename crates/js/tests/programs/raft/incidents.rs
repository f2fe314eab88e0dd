//! The scripts of `content/incidents/` on `content/programs/raft.js`.

use kvorum_js::JavaScript;
use kvorum_script::{Runner, Verbosity};
use kvorum_sim::program::{Source, install};
use suites::incidents::{Engine, Incident};

use super::mistakes::RAFT;

#[test]
fn an_incident_reproduces_only_if_raft_js_lacks_the_protective_rule() {
    install(&JavaScript);
    let engine = Engine::JavaScript;
    let mut run_count = 0;
    let mut reproduced = Vec::new();

    for incident in Incident::load_all().iter().filter(|incident| engine.can_run(incident)) {
        let name = incident.name();
        let mut runner = Runner::with_program(Verbosity::Summary, Source::new(RAFT));
        // A script may fail only on the line that needs the missing rule.
        if let Err(failure) = runner.run_script(&incident.text) {
            assert!(engine.is_vulnerable_to(incident), "{name}: {failure}");
            assert_eq!(
                Some(incident.failed_expectation_line(&failure)),
                incident.failing_line_without_rules(),
                "{name}"
            );
            reproduced.push(name.to_string());
        }
        // An incident that a rule can prevent never violates a property.
        let violations = runner.run().violations();
        assert!(
            incident.protective_rules().is_empty() || violations.is_empty(),
            "{name}: {violations:?}"
        );
        run_count += 1;
    }

    assert!(run_count >= 20, "only {run_count} were run");

    // In `openraft-old-leader-blocks`, its nodes vote although they hear a leader, which ends the
    // blockade.
    let expected = [
        "c5-deaf-node",
        "cloudflare-broken-switch",
        "cockroachdb-deaf-leader",
        "consul-follower-returns",
    ];

    assert_eq!(reproduced, expected);
}
