//! Which equal answers are marked as copies.

use std::rc::Rc;

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Playground, Speed};

use super::submissions::{collected, graded, link, of_text};
use crate::tests::type_line;
use crate::{Answer, Attempt, CHALLENGES, Challenge, ClassGrader, Entry, Submissions};

/// The way in which a student lets time pass before an action.
#[derive(Clone, Copy)]
enum Wait {
    /// Lets the cluster play for this many microseconds of real time.
    Play(u64),
    Steps(u32),
    Line(&'static str),
}

/// The link of an attempt in which each wait is followed by an action.
fn attempt(waits: &[&[Wait]]) -> String {
    let text = Entry::named("two-believe").unwrap().text;
    let mut playground = Playground::new(1, 1);
    let attempt =
        Attempt::begin(Rc::new(Challenge::parse(text).unwrap()), &mut playground).unwrap();
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    for (waits, action) in waits.iter().zip(["kill n2", "restart n2", "kill n3"]) {
        for wait in *waits {
            match *wait {
                Wait::Play(micros) => {
                    for input in
                        [Input::Play, Input::Advance(RealTime::from_micros(micros)), Input::Pause]
                    {
                        playground.apply(input).unwrap();
                    }
                }
                Wait::Steps(count) => {
                    (0..count).for_each(|_| playground.apply(Input::Step).unwrap())
                }
                Wait::Line(line) => {
                    type_line(&mut playground, line);
                    while playground.script_progress().is_some() {
                        playground.apply(Input::Advance(RealTime::from_micros(16_667))).unwrap();
                    }
                }
            }
        }
        type_line(&mut playground, action);
    }
    format!("#{}", attempt.unsolved_answer(&playground).unwrap().to_fragment())
}

fn marks(class: &Submissions) -> Vec<String> {
    let rows = graded(class, &mut ClassGrader::default());
    assert!(rows.iter().all(|row| row.is_graded()), "{rows:?}");
    rows.into_iter().map(|row| row.same_as).collect()
}

/// The marks of two students who hand in the same link.
fn marks_of_two(link: &str) -> Vec<String> {
    marks(&of_text("t.csv", &format!("Name,Link\nAda,{link}\nBo,{link}\n")))
}

const BY_HAND: [&[Wait]; 2] = [&[Wait::Play(16_700)], &[Wait::Play(33_400)]];

#[test]
fn the_best_solution_of_a_challenge_is_nobodys_copy() {
    for entry in CHALLENGES {
        assert_eq!(marks_of_two(&link(entry.text, "")), ["", ""], "{}", entry.id);
    }
}

#[test]
fn instants_that_everybody_can_reach_are_no_evidence() {
    let (steps, wait) = (Wait::Steps(7), Wait::Line("wait 100ms"));
    let attempts: [&[&[Wait]]; 5] = [
        &[&[], &[], &[]],
        &[&[steps], &[steps], &[steps]],
        &[&[Wait::Line("wait 37ms")], &[wait], &[wait]],
        &[&[steps, wait], &[steps, wait], &[steps, wait]],
        // In a large class, two students hit one arbitrary instant by chance.
        &[&[Wait::Play(16_700)], &[], &[steps]],
    ];
    for (number, waits) in attempts.iter().enumerate() {
        assert_eq!(marks_of_two(&attempt(waits)), ["", ""], "attempt {number}");
    }
}

#[test]
fn a_run_that_was_timed_by_hand_is_marked_unless_its_author_hands_it_in_again() {
    let link = attempt(&BY_HAND);
    assert_eq!(marks_of_two(&link), ["", "t.csv:2"]);
    let again = format!("Name,Email,Link\nAda,a@x,{link}\nA. Okafor,A@x,{link}\nBo,b@x,{link}\n");
    assert_eq!(marks(&of_text("t.csv", &again)), ["", "", "t.csv:2"]);
    let anonymous =
        ["Participant_1_assignsubmission_file/a", "Participant_2_assignsubmission_file/a"];
    let class = collected(&anonymous.map(|name| (name, link.clone().into_bytes())));
    assert_eq!(marks(&class), ["", anonymous[0]]);
}

#[test]
fn a_link_with_another_students_name_is_marked_whoever_comes_first() {
    let signed =
        Answer { name: "Ada Okafor".to_string(), ..Answer::parse(&attempt(&BY_HAND)).unwrap() };
    for link in [link(CHALLENGES[0].text, "Ada Okafor"), format!("#{}", signed.to_fragment())] {
        let table = format!("Name,Link\nBo Lind,{link}\n\"Okafor, Ada\",{link}\n");
        assert_eq!(marks(&of_text("t.csv", &table)), ["t.csv:3", ""]);
    }
    let alex = link(CHALLENGES[0].text, "Alex");
    let namesakes = format!("Name,Link\nAlex Kim,{alex}\nAlexandra Lee,{alex}\n");
    assert_eq!(marks(&of_text("t.csv", &namesakes)), ["", ""]);
}
