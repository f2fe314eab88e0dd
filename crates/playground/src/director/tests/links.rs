//! The captions for cutting and restoring a single link.

use super::Viewer;

#[test]
fn a_link_that_is_cut_both_ways_is_described_as_a_whole() {
    // With a safety rule off, the captions come from the event log instead of the narrator.
    for setup in ["raft default", "rule current-term-commit off"] {
        let mut viewer = Viewer::with_city(1);
        viewer.run_command(setup);

        viewer.run_command("cut n1 -> n5");
        assert_eq!(viewer.caption(), "The link from n1 to n5 is cut.");

        viewer.run_command("cut n5 -> n1");
        assert_eq!(viewer.caption(), "The link between n1 and n5 is cut in both directions.");
    }
}

#[test]
fn a_link_that_is_restored_both_ways_is_described_as_a_whole() {
    let mut viewer = Viewer::with_city(1);
    viewer.run_command("cut n1 <-> n5");

    viewer.run_command("mend n1 -> n5");
    assert_eq!(viewer.caption(), "The link from n1 to n5 is restored.");

    viewer.run_command("mend n5 -> n1");
    assert_eq!(viewer.caption(), "n1 and n5 are connected in both directions again.");
}
