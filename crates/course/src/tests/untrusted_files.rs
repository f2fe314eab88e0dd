//! Untrusted files that could block the page are refused or processed incrementally.

use std::rc::Rc;

use kvorum_playground::{Input, Playground};

use super::HEAD;
use crate::{Challenge, CourseError, Preparation};

fn challenge(set_up: &str) -> Result<Rc<Challenge>, CourseError> {
    let text = format!("{HEAD}#challenge\ncluster 5\n{set_up}\n#: a\n#goal never n1 is down\n");
    Challenge::parse(&text).map(Rc::new)
}

#[test]
fn a_start_is_reached_in_pieces_and_is_the_same() {
    let challenge = challenge("clients 20 keys 9 writes 50% every 1ms\nwait 300ms").unwrap();
    let mut at_once = Playground::new(1, 1);
    let start = challenge.play_set_up(&mut at_once).unwrap();
    let mut preparation = Preparation::begin(Rc::clone(&challenge)).unwrap();
    let mut pieces = 0;
    while !preparation.go_on().unwrap() {
        pieces += 1;
    }
    let events = start.position.instant.events;
    assert!(pieces > events / 50, "{pieces} pieces for {events} events");
    let mut playground = Playground::new(3, 3);
    let run = playground.run_id();
    preparation.finish(&mut playground).unwrap();
    assert_eq!(
        (playground.digest(), playground.spot().position),
        (at_once.digest(), start.position)
    );
    assert!(!playground.is_playing() && playground.run_id() != run);
    assert_eq!(playground.apply(Input::Undo), Ok(()), "what was done before can be undone");
}

#[test]
fn more_conditions_than_anybody_needs_are_refused() {
    for (set_up, line) in [
        ("expect holds\n".repeat(201), 207),
        ("repeat 201 { expect holds }".to_string(), 7),
        ("kill n2\nrepeat 67 { wait until n1 is down; expect holds; kill leader }".to_string(), 8),
    ] {
        let refused =
            CourseError::Misplaced(line, "there are too many conditions before this line");
        assert_eq!(challenge(&set_up), Err(refused));
    }
    assert!(challenge(&"expect holds\n".repeat(200)).is_ok());
}
