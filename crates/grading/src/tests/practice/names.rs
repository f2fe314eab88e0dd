//! Students keep their points however their name is spelled, but can't use someone else's.

use expect_test::expect;
use kvorum_course::CHALLENGES;
use kvorum_course::names::same_name;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::rng::Rng;
use test_support::sweep;
use unicode_normalization::UnicodeNormalization;

use super::{assignment, grade_all, gradebook_of, link_to, practice_submission, set};
use crate::tests::submissions::{class_from_text, solution_link};
use crate::{Gradebook, PointValues};

/// Each person's official name, followed by other ways to type it. Nobody shares a word.
const PEOPLE: &[&[&str]] = &[
    &["José García", "Jose Garcia"],
    &["Jörg Müller", "Jorg Muller", "Joerg Mueller"],
    &["Đức Lê", "Duc Le"],
    &["Łukasz Wałęsa", "Lukasz Walesa"],
    &["Søren Kjær", "Soren Kjaer", "Soeren Kjaer"],
    &["İpek Işık", "Ipek Isik"],
    &["Günther Weiß", "Gunther Weiss"],
    &["Seán O'Brien", "Sean O’Brien", "Sean OBrien"],
    &["Min-jun Park", "Minjun Park"],
    &["Ben Li", "Ｂｅｎ Ｌｉ"],
    &["Maya Collins"],
    &["Νίκος Λάζος", "ΝΙΚΟΣ ΛΑΖΟΣ"],
    &["Пётр Ёлкин", "Петр Елкин"],
    &["مُحَمَّد أَحْمَد", "محمد احمد"],
    &["राम शर्मा"],
    &["रीमा वर्मा"],
    &["太郎 山田"],
    &["민준 김"],
];

fn unanswered_set(name: &str) -> String {
    link_to(&practice_submission(&set(), name, 0, 0))
}

fn moodle_file(name: &str, id: u32) -> String {
    format!("{name}_{id}_assignsubmission_file/work.txt")
}

/// Randomly changes a name's case, Unicode normalization, or invisible characters.
fn reencode(name: &str, rng: &mut Rng) -> String {
    match rng.range(0..=4) {
        0 => name.to_uppercase(),
        1 => name.to_lowercase(),
        2 => name.nfd().collect(),
        3 => format!("\u{202a}{}\u{202c}", name.replace(' ', "\u{a0} ")),
        _ => name.to_string(),
    }
}

/// A random way in which this person might type their name.
fn typed_name(person: &[&str], rng: &mut Rng) -> String {
    let (given, family) = rng.pick(person).unwrap().split_once(' ').unwrap();
    let forms = [
        format!("{given} {family}"),
        format!("{family}, {given}"),
        format!("{given} Q. {family}"),
        format!("{family}{given}"),
        given.to_string(),
    ];
    reencode(rng.pick(&forms).unwrap(), rng)
}

/// The name that Moodle or Canvas, chosen at random, would give this person's file.
fn platform_file(person: &[&str], id: u32, rng: &mut Rng) -> String {
    if rng.range(0..=1) == 0 {
        return moodle_file(&reencode(person[0], rng), id);
    }

    let (given, family) = person[0].split_once(' ').unwrap();
    let joined = format!("{family}{given}").to_lowercase().replace(['-', '\''], "");
    format!("{joined}_{id}_901_work.txt")
}

#[test]
fn a_respelled_name_never_flags_its_owner_but_flags_everyone_else() {
    for seed in 0..sweep::size(450, 5_000) {
        let mut rng = Rng::new(seed, 0);
        let owner = rng.pick(PEOPLE).unwrap();
        let others: Vec<_> = PEOPLE.iter().filter(|person| *person != owner).collect();
        let copier = rng.pick(&others).unwrap();

        // The owner and the copier hand in the same link.
        let typed = typed_name(owner, &mut rng);
        let link = unanswered_set(&typed);
        let files = [platform_file(owner, 11, &mut rng), platform_file(copier, 12, &mut rng)];
        let mut class = class_from_text(&files[0], &link);
        class.add(&files[1], link.as_bytes());

        let flags: Vec<bool> = grade_all(&class).iter().map(|work| work.is_flagged()).collect();
        assert_eq!(flags, [false, true], "seed {seed}: {typed:?} in {files:?}");
    }
}

#[test]
fn logins_and_names_that_lost_letters_are_recognized() {
    for (typed, file) in [
        ("aokafor2", moodle_file("Ada Okafor", 1)),
        ("Jörg Müller", moodle_file("J?rg M?ller", 1)),
        ("Đức Lê", "l_c15_question_7_904_work.txt".to_string()),
    ] {
        assert!(
            grade_all(&class_from_text(&file, &unanswered_set(typed)))[0].is_graded(),
            "{file}"
        );
    }
}

#[test]
fn a_name_in_another_script_counts_with_a_warning() {
    let link = link_to(&practice_submission(&set(), "Wang Ming", 2, 0));
    let gradebook = gradebook_of(&[(&moodle_file("王明", 1), &link)]);

    assert_eq!(gradebook.students[0].points.to_string(), "0.25");
    expect!["Check 王明's work in 王明_1_assignsubmission_file/work.txt: the name “Wang Ming” couldn't be verified because your class list uses a different writing system."].assert_eq(&gradebook.warnings()[0]);
}

#[test]
fn spellings_are_merged_unless_their_accents_conflict() {
    for (name, other, is_same) in [
        ("José García", "jose garcia", true),
        ("José", "Jose\u{301}", true),
        ("Lê Hùng", "Lê Hưng", false),
        ("Ada Okafor", "Ben Okafor", false),
    ] {
        let gradebook =
            gradebook_of(&[("a.txt", &unanswered_set(name)), ("b.txt", &unanswered_set(other))]);

        assert_eq!(gradebook.students.len() == 1, is_same, "{name}");
        assert_eq!(same_name(name, other), is_same, "{name}");
    }
}

#[test]
fn anonymous_marking_is_recognized_in_any_language() {
    // These mean "participant" in Finnish, Russian, and Vietnamese.
    for word in ["Osallistuja", "Участник", "Người tham gia"] {
        let mut class = class_from_text(&moodle_file(word, 1), &unanswered_set("Ada"));
        class.add(&moodle_file(word, 2), unanswered_set("Ben").as_bytes());
        let graded = grade_all(&class);
        let gradebook = Gradebook::new(&graded, &[], Some(&assignment()), &PointValues::default());

        assert!(gradebook.warnings().is_empty(), "{gradebook:?}");
        assert_eq!(gradebook.students[1].identity.name, format!("{word} 2"));
    }
}

#[test]
fn two_namesakes_arent_mistaken_for_anonymous_marking() {
    let gradebook = gradebook_of(&[
        (&moodle_file("Alex Kim", 1), &unanswered_set("Alex Kim")),
        (&moodle_file("Alex Kim", 2), &unanswered_set("Ben Li")),
    ]);

    // Names are still checked, so the second student is flagged for using Ben's variant.
    assert_eq!([0, 1].map(|index| gradebook.students[index].flagged.len()), [0, 1]);
}

#[test]
fn accepting_a_flagged_set_releases_its_score() {
    let mut renamed = practice_submission(&set(), "Bill", 6, 2);
    renamed.name = "William".to_string();

    // William Hart's set is signed with a nickname, unsigned, or renamed after it was solved.
    for submission in
        [practice_submission(&set(), "Bill", 6, 2), practice_submission(&set(), "", 6, 2), renamed]
    {
        let class = class_from_text(&moodle_file("William Hart", 1), &link_to(&submission));
        let mut graded = grade_all(&class).remove(0);

        assert_eq!((graded.passed(), graded.score(), graded.is_flagged()), (false, None, true));

        graded.accept();
        assert!(graded.passed());
        assert_eq!(graded.points(&PointValues::default()).to_string(), "0.75");
    }
}

/// A file with a solved challenge and a perfect practice set, each under its own name.
fn file_with_names(challenge_name: &str, practice_name: &str) -> String {
    let practice = link_to(&practice_submission(&set(), practice_name, 8, 0));
    format!("{}\n{practice}\n", solution_link(CHALLENGES[0].text, challenge_name))
}

/// Lists each student as `name: points`.
fn points_by_student(gradebook: &Gradebook) -> Vec<String> {
    gradebook.students.iter().map(|it| format!("{}: {}", it.identity.name, it.points)).collect()
}

#[test]
fn a_file_with_a_corrected_name_is_one_student_with_all_the_points() {
    let gradebook = gradebook_of(&[("a.txt", &file_with_names("Ann Li", "Ann Lii"))]);

    assert_eq!(points_by_student(&gradebook), ["Ann Li: 2"]);
    assert_eq!(gradebook.warnings(), [""; 0]);
}

#[test]
fn an_unrelated_name_in_a_file_counts_with_a_warning() {
    let gradebook = gradebook_of(&[("a.txt", &file_with_names("Ann Li", "Sparky"))]);

    assert_eq!(points_by_student(&gradebook), ["Ann Li: 2"]);
    expect!["Check Ann Li's work in a.txt:2: this link in the same file has the name “Sparky”."]
        .assert_eq(&gradebook.warnings().join("\n"));
}

#[test]
fn a_classmates_set_in_a_file_is_flagged() {
    let gradebook = gradebook_of(&[
        ("bo.txt", &file_with_names("Bo Lind", "Ann Li")),
        ("ann.txt", &file_with_names("Ann Li", "Ann Li")),
    ]);

    assert_eq!(points_by_student(&gradebook), ["Ann Li: 2", "Bo Lind: 1"]);
    assert_eq!(gradebook.students[1].flagged.len(), 1);
}

#[test]
fn a_set_that_was_started_under_a_classmates_name_is_flagged() {
    let anns_set = practice_submission(&set(), "Ann Li", 8, 0);
    let signed_by_bo =
        kvorum_course::SubmittedWork { name: "Bo Lind".to_string(), ..anns_set.to_answer() };

    let gradebook = gradebook_of(&[
        ("bo.txt", &format!("#{}", signed_by_bo.to_fragment())),
        ("ann.txt", &link_to(&anns_set)),
    ]);

    assert_eq!(points_by_student(&gradebook), ["Ann Li: 1", "Bo Lind: 0"]);
    assert_eq!(gradebook.students[1].flagged.len(), 1);
}

/// A perfect set that was started under one name and handed in under another.
fn renamed_set(started_as: &str, name: &str) -> String {
    let answer = practice_submission(&set(), started_as, 8, 0).to_answer();
    format!("#{}", kvorum_course::SubmittedWork { name: name.to_string(), ..answer }.to_fragment())
}

#[test]
fn a_set_that_was_started_under_a_nickname_counts_once_the_name_is_corrected() {
    let gradebook =
        gradebook_of(&[("hartwilliam_11_901_a.txt", &renamed_set("Bill", "William Hart"))]);

    assert_eq!(points_by_student(&gradebook), ["hartwilliam: 1"]);
    expect!["Check hartwilliam's work in hartwilliam_11_901_a.txt: this practice set was started under the name “Bill”."].assert_eq(&gradebook.warnings().join("\n"));
}

#[test]
fn correcting_the_name_does_not_make_someone_elses_set_count() {
    // Bo hands in a set that Ann started under her name, or one that she also hands in.
    for (bos_set, anns_set) in [
        (renamed_set("Ann Li", "Bo Park"), renamed_set("Ann Q. Li", "Ann Q. Li")),
        (renamed_set("Sparky", "Bo Park"), renamed_set("Sparky", "Ann Li")),
    ] {
        let gradebook =
            gradebook_of(&[("liann_11_901_a.txt", &anns_set), ("parkbo_12_902_a.txt", &bos_set)]);

        assert_eq!(points_by_student(&gradebook)[1], "parkbo: 0");
    }
}

#[test]
fn an_acceptance_that_was_stored_under_a_name_in_column_order_still_applies() {
    let submission = practice_submission(&set(), "Bill", 0, 0);
    let table = format!("Last name,First name,Link\nHart,William,{}\n", link_to(&submission));

    let graded = grade_all(&class_from_text("t.csv", &table)).remove(0);

    let stored = format!("t.csv:2\nHart William\n{}\n{}", set().id(), submission.seed);
    assert_eq!(graded.name, "William Hart");
    assert_eq!(graded.fingerprint(), Digest::of(stored.as_bytes()).to_string());
}
