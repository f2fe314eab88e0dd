//! How long a lesson's steps keep the user waiting, in real time.

use kvorum_course::Entry;
use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Speed};
use kvorum_script::Runner;

use super::{FRAME, begin, finish};

/// The maximum time that a step may play.
const MAX_WAIT: RealTime = RealTime::from_secs(15);

pub fn at_the_automatic_speed_no_step_of_a_lesson_keeps_anybody_waiting(lessons: &[Entry]) {
    let mut waits = Vec::new();
    for entry in lessons {
        let (mut player, mut playground) = begin(entry.text, 1_000);
        playground.apply(Input::Speed(Speed::Automatic)).unwrap();
        loop {
            let wait = FRAME * finish(&mut player, &mut playground);
            let caption = player.caption(&playground);
            assert_eq!(caption.trouble, None, "{}: {}", entry.id, caption.sentence);
            waits.push((wait, entry.id, caption.number));
            if caption.is_last() {
                break;
            }
            player.next(&mut playground);
        }
        let mut runner = Runner::default();
        assert_eq!(runner.run_script(entry.text), Ok(()), "{}", entry.id);
        assert_eq!(playground.digest(), runner.run().cluster().digest(), "{}", entry.id);
    }
    waits.sort();
    let long: Vec<_> = waits.iter().filter(|(wait, ..)| *wait > MAX_WAIT).collect();
    assert!(long.is_empty(), "{long:?}");
}
