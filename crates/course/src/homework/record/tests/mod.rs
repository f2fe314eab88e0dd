mod migration;
mod runs;
mod sign_in;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_practice::{Kind, Problem};
use kvorum_sim::program::Source;
use serde_json::Value;

use crate::{
    AssignedSet, Challenge, EXERCISES, Entry, ExerciseProgram, Help, PracticeSubmission, Record,
    RecordStorage, RecordUpdate, Records, SignIn, Slug, SolutionPoint, StorageProblem,
    SubmittedWork, try_solution,
};

const QUIET_ELECTION: &str = "quiet-election";

/// The local storage of one browser.
#[derive(Clone, Default)]
struct Browser {
    values: Rc<RefCell<BTreeMap<String, String>>>,
    is_full: Rc<Cell<bool>>,
}

impl RecordStorage for Browser {
    fn get(&self, key: &str) -> Option<String> {
        self.values.borrow().get(key).cloned()
    }

    fn set(&self, key: &str, value: &str) -> bool {
        if !self.is_full.get() {
            self.values.borrow_mut().insert(key.to_string(), value.to_string());
        }
        !self.is_full.get()
    }

    fn remove(&self, key: &str) {
        self.values.borrow_mut().remove(key);
    }

    fn keys(&self) -> Vec<String> {
        self.values.borrow().keys().cloned().collect()
    }

    // These tests open new tabs, but never reload one.
    fn tab_student(&self) -> Option<String> {
        None
    }

    fn set_tab_student(&self, _: &str) {}
}

impl Browser {
    /// Restores the local storage from one of Playwright's `storageState` files.
    fn recorded(state: &str) -> Self {
        let browser = Self::default();
        let state: Value = serde_json::from_str(state).unwrap();
        for item in state["origins"][0]["localStorage"].as_array().unwrap() {
            browser.set(item["name"].as_str().unwrap(), item["value"].as_str().unwrap());
        }
        browser
    }

    fn new_tab(&self) -> Records {
        Records::new(Box::new(self.clone()))
    }

    fn tab_of(&self, name: &str) -> Records {
        let mut tab = self.new_tab();
        tab.change_student(name);
        tab
    }
}

fn slug(id: &str) -> Slug {
    Slug::new(id).unwrap()
}

fn solution(hints: usize) -> (SubmittedWork, SolutionPoint) {
    let challenge = Rc::new(Challenge::parse(Entry::named(QUIET_ELECTION).unwrap().text).unwrap());
    let (grade, recording, _) = try_solution(&challenge).unwrap();
    let solved = grade.solved.unwrap();
    (SubmittedWork::new(&challenge, &recording, solved, hints), solved)
}

fn solve(tab: &mut Records, hints: usize) {
    let (answer, solved) = solution(hints);
    tab.change(|record| record.apply(RecordUpdate::SolvedChallenge(Box::new(answer), solved)));
}

/// The number of hints in each of the student's submissions.
fn hints(tab: &mut Records) -> Vec<usize> {
    tab.current().answers().iter().map(|answer| answer.hints).collect()
}

fn names_of_others(tab: &mut Records) -> Vec<String> {
    tab.others().into_iter().map(|(_, name)| name).collect()
}

/// Loads a progress file that raises no question, and returns whether the student changed.
fn load(tab: &mut Records, file: &Record) -> bool {
    tab.sign_in(&SignIn::load_file(file.clone())).unwrap()
}

/// Starts over, and returns the lineages of the runs that are to be deleted too.
fn delete(tab: &mut Records) -> Vec<String> {
    let record = tab.current();
    tab.delete();
    tab.abandoned_runs(&record)
}

fn program(text: &str) -> ExerciseProgram {
    ExerciseProgram { exercise: &EXERCISES[0], source: Source::new(text) }
}

fn set() -> AssignedSet {
    AssignedSet::new(Kind::Vote.into(), 2, "Week 3").unwrap()
}

/// Starts an attempt at [`set`], and answers all of its problems correctly.
fn answer_set(record: &mut Record) {
    let variant = record.start_attempt(set(), 7).variant();
    for (position, problem) in variant.problem_ids().into_iter().enumerate() {
        let response = Problem::generate(problem).unwrap().key().clone();
        record.apply(RecordUpdate::Practiced { problem, is_correct: true });
        record.apply(RecordUpdate::Responded { variant, position, response });
    }
}

/// Ada's tab, after she has done some of every kind of work.
fn busy_student(browser: &Browser) -> Records {
    let mut tab = browser.tab_of("Ada Okafor");
    solve(&mut tab, 1);
    tab.change(|record| {
        record.progress.at_step(&slug("one-copy"), 3, false);
        record.progress.work(&slug(QUIET_ELECTION), 90);
        record.add_help(&slug("two-believe"), Help { hints: 2, has_watched: true });
        record.save_program(&EXERCISES[0], "// Ada's");
        record.pass_exercise(&program("// Ada's"));
        answer_set(record);
    });
    tab
}

#[test]
fn a_new_student_starts_with_nothing_and_the_previous_one_keeps_everything() {
    let browser = Browser::default();
    let mut tab = busy_student(&browser);
    let adas_record = tab.current();

    assert!(tab.change_student("Ben Li"));
    assert!(!tab.current().has_work());
    solve(&mut tab, 0);

    assert!(tab.change_student("okafor, ADA"));
    assert_eq!(tab.current(), adas_record);
}

#[test]
fn a_solution_carries_the_help_from_earlier_visits() {
    let mut tab = Browser::default().new_tab();
    let help = Help { hints: 2, has_watched: true };
    tab.change(|record| record.add_help(&slug(QUIET_ELECTION), help));

    solve(&mut tab, 0);

    let record = tab.current();
    assert_eq!((record.answers()[0].hints, record.answers()[0].watched), (2, true));
    assert!(!record.progress.challenges[&slug(QUIET_ELECTION)].without_hints);
}

#[test]
fn a_progress_file_moves_the_whole_record_even_if_it_is_loaded_twice() {
    let original = busy_student(&Browser::default()).current();
    let file = Record::parse(&original.to_text()).unwrap();
    let mut other_browser = Browser::default().tab_of("Ben Li");

    assert!(load(&mut other_browser, &file));
    assert!(!load(&mut other_browser, &file));

    assert_eq!(other_browser.current(), original);
    other_browser.change_student("Ben Li");
    assert!(!other_browser.current().has_work());
}

#[test]
fn loading_a_file_keeps_both_programs_and_submits_the_one_that_passed() {
    let mut file = Record::default();
    file.save_program(&EXERCISES[0], "// broken");
    file.submit_program(&program("// broken"));
    let mut tab = busy_student(&Browser::default());

    load(&mut tab, &file);

    let record = tab.current();
    assert_eq!(record.program(&EXERCISES[0]), Some("// broken"));
    assert_eq!(record.other_versions(&EXERCISES[0]), ["// Ada's"]);
    assert_eq!(record.answers().iter().find_map(SubmittedWork::trial), Some(program("// Ada's")));
}

#[test]
fn only_a_program_that_has_passed_replaces_one_that_has() {
    let mut record = Record::default();
    let mut hand_in = |text: &str, passes: bool| {
        if passes {
            record.pass_exercise(&program(text));
        }
        record.submit_program(&program(text));
        record.answers()[0].trial().unwrap().source.text().to_string()
    };

    assert_eq!(hand_in("// first try", false), "// first try");
    assert_eq!(hand_in("// second try", false), "// second try");
    assert_eq!(hand_in("// works", true), "// works");
    assert_eq!(hand_in("// broken", false), "// works");
    assert_eq!(hand_in("// shorter", true), "// shorter");
    assert_eq!(hand_in("// works", false), "// works");
}

#[test]
fn a_solution_to_a_teachers_challenge_with_a_program_is_handed_in() {
    let (mut answer, solved) = solution(0);
    let text = Entry::named(QUIET_ELECTION).unwrap().text;
    let (head, rest) = text.split_once("\ncluster ").unwrap();
    let text = format!("{head}\ncluster {}", rest.replacen('\n', "\nprogram example paxos\n", 1));
    let crate::Work::Run(run) = &mut answer.work else { panic!("not a challenge") };
    run.digest = Challenge::parse(&text).unwrap().digest();
    run.custom_challenge = Some(text);
    let mut record = Record::default();

    record.apply(RecordUpdate::SolvedChallenge(Box::new(answer), solved));

    assert_eq!(record.answers().len(), 1);
}

#[test]
fn a_program_is_handed_in_with_its_simulation_version() {
    let link = SubmittedWork::for_exercise(&program("// Ada's")).to_fragment();

    let text = kvorum_playground::formats::packed::unpack(crate::ANSWER_MARK, "1", &link).unwrap();

    assert!(text.contains("\nbehavior "), "{text}");
}

#[test]
fn an_older_progress_file_is_added_to_the_current_student() {
    let text = r#"{"kvorum_progress":1,"lessons":{"a":{"step":3,"done":true}},"challenges":{}}"#;
    let mut tab = Browser::default().tab_of("Ada");

    assert!(!load(&mut tab, &Record::parse(text).unwrap()));

    assert_eq!(tab.current().name(), "Ada");
    assert!(tab.current().progress.lessons[&slug("a")].done);
}

#[test]
fn a_truncated_or_corrupt_record_is_rejected() {
    let text = busy_student(&Browser::default()).current().to_text();

    for length in 0..text.len() {
        assert_eq!(Record::parse(&text[..length]), None);
    }
    assert_eq!(Record::parse(&text.replacen(":1,", ":2,", 1)), None, "an unknown version");
    assert_eq!(Record::parse(&text.replace("one-copy", "A b")), None, "an invalid ID");
    assert_eq!(Record::parse(&text.replace("Okafor", &"o".repeat(300))), None, "a long name");
}

#[test]
fn correcting_a_typo_renames_the_record_in_every_tab() {
    let browser = Browser::default();
    let mut first_tab = browser.tab_of("Ann Lii");
    solve(&mut first_tab, 1);

    browser.new_tab().set_name("Ann Li");

    assert_eq!((first_tab.current().name(), hints(&mut first_tab)), ("Ann Li", vec![1]));
    assert!(first_tab.others().is_empty());
}

#[test]
fn starting_over_deletes_the_work_under_every_name_that_the_student_has_corrected() {
    let browser = Browser::default();
    browser.tab_of("Adaeze Nwosu");
    let mut tab = busy_student(&browser);
    tab.change(|record| record.apply(RecordUpdate::WorkedOnRun("solved".into())));
    tab.set_name("Addie");
    tab.set_name("Adaeze Nwosu");

    assert_eq!(delete(&mut tab), ["solved"]);

    assert!(!browser.values.borrow().values().any(|text| text.contains("Ada")));
}

#[test]
fn starting_over_keeps_what_another_tab_has_since_done_under_the_old_name() {
    let browser = Browser::default();
    browser.tab_of("Ben Li");
    let mut adas_tab = browser.tab_of("Ada");
    let mut tab = browser.new_tab();
    tab.set_name("Ben Li");
    solve(&mut adas_tab, 1);

    assert_eq!(names_of_others(&mut tab), ["Ada"]);
    tab.delete();

    assert_eq!(hints(&mut adas_tab), [1]);
}

#[test]
fn work_without_a_name_moves_only_to_a_student_who_claims_it() {
    let mut tab = Browser::default().new_tab();
    solve(&mut tab, 1);
    assert!(tab.sign_in(&SignIn::set_name("Ben")).is_err());

    tab.change_student("Ben");
    assert!(hints(&mut tab).is_empty());

    let (unnamed, _) = tab.others()[0];
    tab.switch_to(unnamed);
    tab.set_name("Ben");
    assert_eq!(hints(&mut tab), [1]);
    assert!(tab.others().is_empty());
}

#[test]
fn a_set_is_handed_in_under_a_name_that_was_corrected_after_it_was_started() {
    let mut tab = Browser::default().tab_of("Ann Lii");
    tab.change(answer_set);
    tab.set_name("Ann Li");
    let attempt = tab.current().attempts(&set()).remove(0);

    let link = SubmittedWork { name: "Ann Li".to_string(), ..attempt.to_answer() }.to_fragment();

    let answer = SubmittedWork::parse(&link).unwrap();
    assert_eq!(answer.name, "Ann Li");
    assert_eq!(PracticeSubmission::from_answer(&answer), Some(Ok(attempt)));
}

#[test]
fn a_deleted_students_other_tab_does_not_work_for_the_next_one() {
    let browser = Browser::default();
    let mut other_tab = busy_student(&browser);
    let mut tab = browser.new_tab();

    tab.delete();
    tab.set_name("Ben Li");
    solve(&mut other_tab, 0);

    assert!(!tab.current().has_work());
}

#[test]
fn only_a_students_other_tab_learns_that_they_started_over() {
    let browser = Browser::default();
    let mut bens_tab = browser.tab_of("Ben Li");
    let mut other_tab = busy_student(&browser);
    let adas_record = other_tab.current();
    let mut tab = browser.new_tab();

    tab.delete();

    assert_eq!(other_tab.take_emptied(), Some(adas_record));
    assert_eq!(
        [&mut other_tab, &mut tab, &mut bens_tab].map(Records::take_emptied),
        [None, None, None]
    );
}

#[test]
fn work_that_did_not_fit_is_kept_in_memory_and_saved_later() {
    let browser = Browser::default();
    let mut tab = browser.tab_of("Ada");

    browser.is_full.set(true);
    solve(&mut tab, 1);
    assert_eq!((tab.take_problem(), hints(&mut tab)), (Some(StorageProblem::Unsaved), vec![1]));

    // Another tab saves something first.
    browser.is_full.set(false);
    browser.new_tab().change(answer_set);
    assert!(tab.change(|_| {}));

    assert_eq!(browser.new_tab().current().answers().len(), 2);
}

#[test]
fn an_unreadable_record_is_reported_and_backed_up() {
    let browser = Browser::default();
    browser.tab_of("Ada");
    let key = browser.keys().into_iter().find(|key| key.starts_with("kvorum-record-")).unwrap();
    browser.set(&key, "{");

    let mut tab = browser.new_tab();
    solve(&mut tab, 0);

    assert_eq!(tab.take_problem(), Some(StorageProblem::Unreadable));
    assert_eq!(browser.get(&format!("{key}-unreadable")).as_deref(), Some("{"));
}
