//! `docs/learn/gallery.md`: checks its tables of incidents, and that a link can open each incident.

use kvorum_course::Entry;
use kvorum_playground::{Bookmark, Input, Playground};
use kvorum_script::recording::Instant;
use suites::incidents::Incident;

use super::{assert_up_to_date, incident_tables};
use crate::incidents::violated_properties;
use crate::playground::{apply, open_link};

#[test]
fn the_tables_of_incidents_are_up_to_date() {
    assert_up_to_date("docs/learn/gallery.md", &incident_tables::tables());
}

#[test]
fn every_incident_has_a_walkthrough_with_the_name_of_its_script() {
    for incident in Incident::load_all() {
        let name = incident.name();
        assert!(Entry::named(name).is_some(), "Add a walkthrough that `?lesson={name}` opens.");
    }
}

#[test]
fn a_link_to_an_incident_opens_at_its_failure() {
    for incident in Incident::load_all() {
        // Without its rules, the script stops at the failure.
        let (runner, _) = incident.run_without_rules(&incident.protective_rules());
        let cluster = runner.run().cluster();
        let failure = Instant { events: cluster.events(), at: cluster.now() };

        let mut playground = open_link(&format!("#{}", Bookmark::of(&runner).to_fragment()));

        let opened = playground.bookmark();
        assert_eq!(
            (opened.shown, opened.digest),
            (failure, Some(cluster.digest())),
            "The link to {} replays differently. Check that it records every action.",
            incident.name()
        );
        for property in violated_properties(&runner) {
            step_until(&mut playground, &format!("violates {property}"), incident.title());
        }
    }
}

/// Steps through events until an expectation is met.
fn step_until(playground: &mut Playground, expectation: &str, title: &str) {
    const MAX_EVENTS: usize = 30_000;
    for _ in 0..MAX_EVENTS {
        if playground.apply(Input::Console(format!("expect {expectation}"))).is_ok() {
            return;
        }
        apply(playground, Input::Step);
    }
    panic!(
        "`{expectation}` still wasn't true at {} in “{title}”. Check that its link replays it.",
        playground.now()
    );
}
