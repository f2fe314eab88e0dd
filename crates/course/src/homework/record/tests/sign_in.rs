//! Entering a name or loading a file never merges two students unasked, and never splits one.

use super::{Browser, busy_student, hints, load, names_of_others, solve};
use crate::{Record, Records, SignIn, SignInQuestion};

/// Signs in, giving the same answer to every question. Returns the questions.
fn sign_in(tab: &mut Records, mut request: SignIn, is_yes: bool) -> Vec<SignInQuestion> {
    let mut questions = Vec::new();
    while let Err(question) = tab.sign_in(&request) {
        request = request.with_answer(&question, is_yes);
        questions.push(question);
    }
    questions
}

fn tab_with_work(name: &str) -> Records {
    let mut tab = Browser::default().tab_of(name);
    solve(&mut tab, 1);
    tab
}

fn file_of(tab: &mut Records) -> SignIn {
    SignIn::load_file(Record::parse(&tab.current().to_text()).unwrap())
}

#[test]
fn only_another_way_to_write_the_same_name_is_corrected_without_a_question() {
    for (old, new, asks) in [
        ("Jose Garcia", "García, José", false),
        ("ann  li", "Ann Li", false),
        ("Ann Lii", "Ann Li", true),
        ("Maria Lee", "Mario Lee", true),
        ("Yang Li", "Li Yang", true),
        ("Ann Li", "Ben Li", true),
        ("Ada", "Ada Okafor", true),
    ] {
        let mut tab = Browser::default().tab_of(old);

        assert_eq!(tab.sign_in(&SignIn::set_name(new)).is_err(), asks, "{old} to {new}");
        assert_eq!(tab.current().name(), if asks { old } else { new });
    }
}

#[test]
fn a_student_with_a_similar_name_says_whether_they_are_the_same() {
    for (known, typed) in [("Yang Li", "Li Yang"), ("Maria Lee", "Mario Lee")] {
        for is_same in [true, false] {
            let mut tab = tab_with_work(known);

            let questions = sign_in(&mut tab, SignIn::change_student(typed), is_same);

            let question = SignInQuestion::SameStudent { name: typed.into(), other: known.into() };
            assert_eq!(questions, [question]);
            assert_eq!(tab.current().name(), if is_same { known } else { typed });
            assert_eq!(tab.current().has_work(), is_same);

            // Now that both are known, neither is asked again.
            if !is_same {
                assert_eq!(tab.sign_in(&SignIn::change_student(known)), Ok(true));
                assert_eq!(tab.sign_in(&SignIn::change_student(typed)), Ok(true));
            }
        }
    }
}

#[test]
fn numbers_and_initials_tell_students_apart_without_a_question() {
    for (known, typed) in [("Student A", "Student B"), ("s1234", "s1235"), ("Ann Li", "Ann Lu")] {
        assert_eq!(tab_with_work(known).sign_in(&SignIn::change_student(typed)), Ok(true));
    }
}

#[test]
fn loading_a_file_asks_whose_the_work_without_a_name_is() {
    for is_mine in [true, false] {
        let file = file_of(&mut Browser::default().tab_of("Ada"));
        let mut tab = Browser::default().new_tab();
        solve(&mut tab, 1);

        let questions = sign_in(&mut tab, file, is_mine);

        assert_eq!(questions, [SignInQuestion::UnnamedWork { name: "Ada".into() }]);
        assert_eq!((tab.current().name(), tab.current().has_work()), ("Ada", is_mine));
        assert_eq!(tab.others().is_empty(), is_mine);
    }
}

#[test]
fn a_file_from_before_a_typo_was_corrected_joins_the_same_record() {
    let mut tab = tab_with_work("Ann Lii");
    let file = tab.current();
    tab.set_name("Ann Li");

    assert!(!load(&mut tab, &file));

    assert_eq!((tab.current().name(), tab.others().len()), ("Ann Li", 0));
}

#[test]
fn files_from_before_and_after_a_correction_end_up_in_one_record_with_the_new_name() {
    for (old, new) in [("Ann Lii", "Ann Li"), ("Bill", "William Hart")] {
        let mut at_home = tab_with_work(old);
        let mut at_school = tab_with_work(old);
        at_home.set_name(new);
        let old_file = file_of(&mut at_school);
        let new_file = file_of(&mut at_home);

        sign_in(&mut at_home, old_file, true);
        sign_in(&mut at_school, new_file, true);

        for tab in [&mut at_home, &mut at_school] {
            assert_eq!((tab.current().name(), hints(tab)), (new, vec![1]));
            assert_eq!(names_of_others(tab), [""; 0]);
        }
    }
}

#[test]
fn a_students_other_tab_follows_any_correction_of_their_name() {
    let browser = Browser::default();
    let mut first_tab = busy_student(&browser);

    browser.new_tab().set_name("Adaeze Nwosu");

    assert_eq!(first_tab.current().name(), "Adaeze Nwosu");
}

#[test]
fn a_student_whose_work_a_classmate_claimed_gets_it_back() {
    let mut tab = tab_with_work("Ada Okafor");
    tab.set_name("Ben Li");

    let request = SignIn::change_student("Ada Okafor");
    let is_ben = tab.sign_in(&request).unwrap_err();
    sign_in(&mut tab, request.with_answer(&is_ben, false), true);

    assert_eq!((tab.current().name(), hints(&mut tab)), ("Ada Okafor", vec![1]));
    tab.change_student("Ben Li");
    assert_eq!(names_of_others(&mut tab), ["Ada Okafor"]);
    tab.delete();
    assert_eq!(tab.sign_in(&SignIn::change_student("Ada Okafor")), Ok(true));
    assert_eq!(hints(&mut tab), [1]);
}

#[test]
fn a_new_student_does_not_get_the_work_of_one_who_once_used_their_name() {
    let mut tab = tab_with_work("Bill");
    tab.set_name("William Hart");

    sign_in(&mut tab, SignIn::change_student("Bill"), false);

    assert_eq!((tab.current().name(), tab.current().has_work()), ("Bill", false));
    assert_eq!(tab.sign_in(&SignIn::change_student("William Hart")), Ok(true));
    assert_eq!(hints(&mut tab), [1]);
}

#[test]
fn a_files_former_name_neither_hides_nor_deletes_a_classmate_with_that_name() {
    let mut at_home = tab_with_work("Bill");
    at_home.set_name("William Hart");
    let mut at_school = tab_with_work("Bill");

    sign_in(&mut at_school, file_of(&mut at_home), false);

    assert_eq!(names_of_others(&mut at_school), ["Bill"]);
    at_school.delete();
    assert_eq!(names_of_others(&mut at_school), ["Bill"]);
}

#[test]
fn a_correction_can_be_taken_back() {
    let mut tab = tab_with_work("Bill");
    tab.set_name("William Hart");
    tab.set_name("Bill");

    tab.change_student("Ada");

    assert_eq!(names_of_others(&mut tab), ["Bill"]);
    assert_eq!(tab.sign_in(&SignIn::change_student("Bill")), Ok(true));
}
