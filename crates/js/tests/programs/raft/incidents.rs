//! The scripts of `content/incidents/` on `content/programs/raft.js`.

use kvorum_js::JavaScript;
use kvorum_script::{Runner, Verbosity};
use kvorum_sim::program::{Source, install};
use suites::incidents::{Engine, Incident};

use super::mistakes::RAFT;

#[test]
fn an_incident_happens_to_it_only_if_it_lacks_the_rule() {
    install(&JavaScript);
    let engine = Engine::JavaScript;
    let (mut played, mut happened) = (0, Vec::new());
    for incident in Incident::load_all().iter().filter(|incident| engine.can_run(incident)) {
        let name = incident.name();
        let mut runner = Runner::with_program(Verbosity::Summary, Source::new(RAFT));
        if let Err(failure) = runner.run_script(&incident.text) {
            assert!(engine.is_vulnerable_to(incident), "{name}: {failure}");
            assert_eq!(
                Some(incident.failed_expectation_line(&failure)),
                incident.failing_line_without_rules(),
                "{name}"
            );
            happened.push(name.to_string());
        }
        let violations = runner.run().violations();
        assert!(
            incident.protective_rules().is_empty() || violations.is_empty(),
            "{name}: {violations:?}"
        );
        played += 1;
    }
    assert!(played >= 20, "only {played} were played");
    // In `openraft-old-leader-blocks`, its nodes vote although they hear a leader, which ends the
    // blockade.
    let expected = [
        "c5-deaf-node",
        "cloudflare-broken-switch",
        "cockroachdb-deaf-leader",
        "consul-follower-returns",
    ];
    assert_eq!(happened, expected);
}
