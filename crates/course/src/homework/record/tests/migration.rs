//! What earlier releases left in the browser's storage.

use kvorum_practice::Kind;
use serde_json::{Value, json};

use super::{Browser, QUIET_ELECTION, slug};
use crate::{EXERCISES, Help, PracticeSubmission, RecordStorage, SubmittedWork};

fn from_version_0_8() -> Browser {
    Browser::recorded(include_str!("../../../../../../tests/recorded/0.8.0/browser-storage.json"))
}

#[test]
fn the_storage_of_version_0_8_becomes_its_students_record() {
    let mut tab = from_version_0_8().new_tab();
    let record = tab.current();

    assert_eq!((record.name(), tab.take_problem()), ("Zoë Åkesson", None));
    assert_eq!(record.help(&slug(QUIET_ELECTION)), Help { hints: 1, has_watched: false });
    assert!(record.help(&slug("two-believe")).has_watched);
    assert_eq!(record.progress.solved_and_built(), (1, 0));
    assert_eq!(record.progress.worked[&EXERCISES[0].slug()], 35);
    assert_eq!(record.help(&EXERCISES[0].slug()).hints, 1);
    assert!(record.program(&EXERCISES[0]).unwrap().contains("Zoë's first try"));
    assert!(record.other_versions(&EXERCISES[0]).is_empty());

    let handed_in = include_str!("../../../../../../tests/recorded/0.8.0/answers-zoe.txt");
    let unsigned =
        |link| SubmittedWork { name: String::new(), ..SubmittedWork::parse(link).unwrap() };
    assert_eq!(record.answers(), handed_in.lines().rev().map(unsigned).collect::<Vec<_>>());
}

#[test]
fn the_storage_of_version_0_6_keeps_its_name_responses_and_results() {
    let state = include_str!("../../../../../../tests/recorded/0.6.0/browser-storage.json");
    let record = Browser::recorded(state).new_tab().current();

    let attempt = record.answers().iter().find_map(PracticeSubmission::from_answer).unwrap();
    assert_eq!(record.name(), "Zoë Núñez");
    assert_eq!(record.attempts(&attempt.unwrap().set)[0].response_count(), 4);
    assert_eq!(record.practice_results().summary(Kind::Vote), "3 of 4 problems solved");
}

#[test]
fn migrating_a_shared_browser_gives_each_student_their_own_results() {
    // Ben entered his name after Zoë, and hasn't solved anything.
    let browser = from_version_0_8();
    let mut solutions: Value =
        serde_json::from_str(&browser.get("kvorum-solutions").unwrap()).unwrap();
    solutions["student"] = json!("Ben Li");
    browser.set("kvorum-solutions", &solutions.to_string());

    let mut tab = browser.new_tab();
    assert_eq!(tab.current().name(), "Ben Li");
    assert!(tab.current().answers().is_empty() && tab.current().progress.challenges.is_empty());

    tab.change_student("Zoë Åkesson");
    assert_eq!(tab.current().answers().len(), 2);
    assert_eq!(tab.current().progress.solved_and_built(), (1, 0));
    assert!(tab.current().program(&EXERCISES[0]).unwrap().contains("Zoë's first try"));
}

#[test]
fn work_done_later_in_an_older_handout_is_migrated_too() {
    let browser = from_version_0_8();
    browser.new_tab().change(|record| record.save_program(&EXERCISES[0], "// newer"));
    browser.new_tab().set_name("Zoë Åkeson");

    browser.set("kvorum-build-backup", "2\n// in the old handout");

    let mut tab = browser.new_tab();
    assert_eq!(tab.current().program(&EXERCISES[0]), Some("// newer"));
    assert_eq!(tab.current().program(&EXERCISES[1]), Some("// in the old handout"));
    assert_eq!((tab.current().name(), tab.others().len()), ("Zoë Åkeson", 0));
}

#[test]
fn deleted_work_is_not_migrated_again() {
    let browser = from_version_0_8();
    browser.new_tab().delete();

    browser.set("kvorum-build-backup", "0\n// in the old handout");

    let mut tab = browser.tab_of("Zoë Åkesson");
    assert!(tab.current().answers().is_empty());
}

#[test]
fn a_migration_without_room_is_repeated_on_the_next_visit() {
    let browser = from_version_0_8();
    browser.is_full.set(true);
    assert_eq!(browser.new_tab().current().answers().len(), 2);

    browser.is_full.set(false);
    browser.new_tab().current();

    assert_eq!(browser.new_tab().current().answers().len(), 2);
}
