//! The sheets of lessons, and their answer keys.

use kvorum_course::{Entry, Feedback, LESSONS, Lesson, Worksheet};
use kvorum_render::drawing::escaped;
use kvorum_render::drawing::lesson::sheet::{Reader, sheet, sheet_with_feedback};

fn sheet_of(text: &str) -> Result<Worksheet, String> {
    Worksheet::of(&Lesson::parse(text).expect("a lesson"))
}

#[test]
fn every_lesson_has_a_sheet_with_all_its_questions_and_only_the_key_has_answers() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    for entry in LESSONS {
        let made = sheet_of(entry.text).unwrap_or_else(|why| panic!("{}: {why}", entry.id));
        let asked = entry.text.matches("\n#predict ").count();
        let (student, teacher) = (sheet(&made, Reader::Student), sheet(&made, Reader::Teacher));
        assert_eq!(student.matches("<svg").count(), asked, "{}", entry.id);
        assert_eq!(teacher.matches("class=\"right\"").count(), asked, "{}", entry.id);
        assert!(!student.contains("class=\"right\""), "{}", entry.id);
        assert!(!student.contains(&escaped(entry.about())), "{}", entry.id);
        for because in made.questions.iter().filter_map(|it| it.because.as_deref()) {
            let because = escaped(because.split('`').next().unwrap());
            assert!(teacher.contains(&because) && !student.contains(&because), "{because}");
        }
    }
}

#[test]
fn only_the_key_explains_the_wrong_choices() {
    let text = "# T\n#\n#id t\n#chapter t\ncluster 3\n#: Intro.\nwait 0s\n#predict How many?\n\
        #choice Two :: right\n#feedback Unused.\n#choice One :: wrong\n#feedback Too few.\n";
    let (made, feedback) = (sheet_of(text).unwrap(), Feedback::parse(text));
    let key = sheet_with_feedback(&made, &feedback, Reader::Teacher);
    assert!(key.contains("<b>Why not B?</b> Too few.") && !key.contains("Unused."));
    assert!(!sheet_with_feedback(&made, &feedback, Reader::Student).contains("Too few."));
}

#[test]
fn the_key_has_what_came_true_and_the_picture_shows_the_instant_before() {
    let made = sheet_of(Entry::named("one-copy").unwrap().text).unwrap();
    let told: Vec<_> = made.questions.iter().map(|it| (it.right, it.view.nodes.len())).collect();
    assert_eq!(told, [(0, 1), (2, 2), (1, 3)]);
    let student = sheet(&made, Reader::Student);
    assert!(student.contains("add a third node") && !student.contains("To prevent conflicts"));
    assert!(sheet(&made, Reader::Teacher).contains("B: It will succeed"));
}

/// The engine decides which answer comes true, so a wrong claim would mark another one as right.
#[test]
fn the_right_answers_on_other_protocols_are_those_that_their_lessons_explain() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    for (id, wanted) in [
        ("primary-backup", ["Yes, n3 takes over", "Two", "Lima, the write that n1 accepted"]),
        (
            "quorum",
            ["Oslo, from n3 alone", "Oslo, the value before Lima", "Lima, as in your last read"],
        ),
        (
            "paxos",
            [
                "Oslo, because n2 reports it",
                "Neither, because both keep retrying",
                "No, n1 can't reach a majority",
            ],
        ),
        (
            "two-phase-commit",
            ["70, the same amount as before", "No result until n1 is back", "40/30"],
        ),
    ] {
        let made = sheet_of(Entry::named(id).unwrap().text).unwrap();
        let right: Vec<&str> = made.questions.iter().map(|it| &*it.choices[it.right]).collect();
        assert_eq!(right, wanted, "{id}");
    }
}

#[test]
fn a_teachers_own_lesson_stays_text_and_one_without_a_right_answer_is_refused() {
    let lesson = |claim: &str| {
        format!(
            "# <script>\n# A & B\n#id own\n#chapter own\ncluster 3 seed 1\n#: Wait.\nwait leader\n\
             #predict Is <b>n1</b> down?\n#choice `<no>` :: n2 is down\n#choice Yes :: {claim}\n\
             kill n1\n"
        )
    };
    let file = sheet(&sheet_of(&lesson("n1 is down")).unwrap(), Reader::Teacher);
    assert!(file.contains("<code>&lt;no&gt;</code>") && file.contains("B: Yes"), "{file}");
    assert!(!file.contains("<script>") && !file.contains("<b>n1"));
    assert_eq!(sheet_of(&lesson("n3 is down")).unwrap_err(), "no answer to step 2 comes true");
}
