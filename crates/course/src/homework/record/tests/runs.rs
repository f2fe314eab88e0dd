//! Tests that saved runs and drafts are visible only to their students.

use kvorum_script::examples::EXAMPLES;
use serde_json::Value;

use super::{Browser, busy_student, delete};
use crate::{EXERCISES, RecordUpdate};

#[test]
fn a_run_for_a_task_is_hidden_from_other_students_and_deleted_with_its_record() {
    let browser = Browser::default();
    let mut ada = browser.tab_of("Ada");
    ada.change(|record| record.apply(RecordUpdate::WorkedOnRun("solved".into())));
    let mut ben = browser.tab_of("Ben");

    assert!(ada.may_see_run("solved") && !ben.may_see_run("solved"));
    assert!(ben.may_see_run("free"));
    assert_eq!(delete(&mut ben), [""; 0]);
    assert_eq!(delete(&mut ada), ["solved"]);
}

#[test]
fn the_runs_of_an_earlier_release_go_to_the_student_whose_solution_they_contain() {
    let state = include_str!("../../../../../../tests/recorded/0.8.0/browser-storage.json");
    let browser = Browser::recorded(state);
    let state: Value = serde_json::from_str(state).unwrap();
    let stores = state["origins"][0]["indexedDB"][0]["stores"].as_array().unwrap();
    let store = stores.iter().find(|store| store["name"] == "runs").unwrap();
    let runs = store["records"].as_array().unwrap().iter().map(|record| &record["value"]);
    // The runs' names serve as their lineages.
    let runs: Vec<(&str, &str)> =
        runs.map(|run| (run["name"].as_str().unwrap(), run["text"].as_str().unwrap())).collect();
    let mut zoe = browser.new_tab();

    zoe.find_owners_of_runs(&runs);

    let mut ben = browser.tab_of("Ben");
    let names = || runs.iter().map(|(name, _)| *name);
    let hidden: Vec<&str> = names().filter(|name| !ben.may_see_run(name)).collect();
    assert_eq!(hidden, ["1 node, seed 1", "1 node, seed 2", "5 nodes, seed 7"]);
    assert!(names().all(|name| zoe.may_see_run(name)));
}

#[test]
fn a_draft_goes_to_the_student_who_has_that_program_unless_it_is_an_example() {
    let browser = Browser::default();
    let mut ada = busy_student(&browser);
    ada.change(|record| record.save_program(&EXERCISES[0], EXAMPLES[0].text));
    let mut ben = browser.tab_of("Ben");

    ben.find_owners_of_draft("passed", "// Ada's");
    ben.find_owners_of_draft("example", EXAMPLES[0].text);
    ben.find_owners_of_draft("other", "// Ben's");

    assert!(ada.may_see_run("passed") && !ben.may_see_run("passed"));
    assert!(ben.may_see_run("example") && ben.may_see_run("other"));
}
