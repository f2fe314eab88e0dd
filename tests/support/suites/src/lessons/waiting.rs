//! Checks that no step of a lesson keeps the student waiting for too long.

use kvorum_course::Entry;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Speed};

use super::{FRAME, begin_lesson, finish_step, script_digest};

/// The longest that a step's animation may take.
const MAX_WAIT: RealTime = RealTime::from_secs(15);

pub fn no_step_takes_too_long_at_the_automatic_speed(lessons: &[Entry]) {
    let mut waits = Vec::new();
    for entry in lessons {
        let (mut player, mut playground) = begin_lesson(entry.text, 1_000);
        playground.apply(Input::Speed(Speed::Automatic)).unwrap();

        loop {
            let wait = FRAME * finish_step(&mut player, &mut playground);
            let caption = player.caption(&playground);
            assert_eq!(caption.trouble, None, "{}: {}", entry.id, caption.sentence);
            waits.push((wait, entry.id, caption.number));
            if caption.is_last() {
                break;
            }
            player.next(&mut playground);
        }

        assert_eq!(playground.digest(), script_digest(entry), "{}", entry.id);
    }

    waits.sort();
    let long_waits: Vec<_> = waits.iter().filter(|(wait, ..)| *wait > MAX_WAIT).collect();
    assert!(long_waits.is_empty(), "{long_waits:?}");
}
