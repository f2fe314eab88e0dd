//! The sheets of lessons, and their answer keys.

use std::sync::LazyLock;

use expect_test::expect;
use kvorum_course::{Entry, LESSONS, Lesson, Worksheet};
use kvorum_export::lesson::sheet::{Reader, sheet};
use kvorum_render::format::markup::escaped;
use roxmltree::{Document, Node, ParsingOptions};

fn worksheet_for(text: &str) -> Result<Worksheet, String> {
    let lesson = Lesson::parse(text).expect("a lesson");
    Worksheet::of(&lesson)
}

/// The ID and the worksheet of every built-in lesson, for the tests that inspect their pictures.
static STUDENT_SHEETS: LazyLock<Vec<(&str, String)>> = LazyLock::new(|| {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    let render = |entry: &Entry| sheet(&worksheet_for(entry.text).unwrap(), Reader::Student);
    LESSONS.iter().map(|entry| (entry.id, render(entry))).collect()
});

#[test]
fn every_lesson_has_a_sheet_with_all_its_questions_and_only_the_key_has_answers() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    for entry in LESSONS {
        let worksheet =
            worksheet_for(entry.text).unwrap_or_else(|why| panic!("{}: {why}", entry.id));
        let question_count = entry.text.matches("\n#predict ").count();
        let student = sheet(&worksheet, Reader::Student);
        let teacher = sheet(&worksheet, Reader::Teacher);

        // Each question has a picture, and only the teacher's copy marks its answer.
        assert_eq!(student.matches("<svg").count(), question_count, "{}", entry.id);
        assert_eq!(teacher.matches("class=\"right\"").count(), question_count, "{}", entry.id);
        assert!(!student.contains("class=\"right\""), "{}", entry.id);

        // The summary and the explanations would give the answers away.
        assert!(!student.contains(&escaped(entry.about())), "{}", entry.id);
        for because in worksheet.questions.iter().filter_map(|it| it.because.as_deref()) {
            // Code spans become HTML, so compare only the text before the first one.
            let because = escaped(because.split('`').next().unwrap());
            assert!(teacher.contains(&because) && !student.contains(&because), "{because}");
        }
    }
}

#[test]
fn only_the_key_explains_the_wrong_choices() {
    let text = "# T\n#\n#id t\n#chapter t\ncluster 3\n#: Intro.\nwait 0s\n#predict How many?\n\
        #choice Two :: right\n#feedback Unused.\n#choice One :: wrong\n#feedback Too few.\n";
    let worksheet = worksheet_for(text).unwrap();

    let key = sheet(&worksheet, Reader::Teacher);
    assert!(key.contains("<b>Why not B?</b> Too few.") && !key.contains("Unused."));
    assert!(!sheet(&worksheet, Reader::Student).contains("Too few."));
}

#[test]
fn a_worksheet_shows_the_cluster_before_each_question_and_the_key_gives_the_outcome() {
    let worksheet = worksheet_for(Entry::named("one-copy").unwrap().text).unwrap();

    let answers_and_cluster_sizes: Vec<_> =
        worksheet.questions.iter().map(|it| (it.right, it.view.nodes.len())).collect();
    assert_eq!(answers_and_cluster_sizes, [(0, 1), (2, 2), (1, 3)]);

    let student = sheet(&worksheet, Reader::Student);
    assert!(student.contains("add a third node") && !student.contains("To prevent conflicts"));
    assert!(sheet(&worksheet, Reader::Teacher).contains("B: It will succeed"));
}

/// The engine decides which answer comes true, so a wrong claim would mark another one as right.
#[test]
fn lessons_on_other_protocols_mark_the_intended_answers_as_correct() {
    kvorum_sim::program::install(&kvorum_js::JavaScript);
    for (id, expected) in [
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
        let worksheet = worksheet_for(Entry::named(id).unwrap().text).unwrap();
        let right: Vec<&str> =
            worksheet.questions.iter().map(|it| &*it.choices[it.right]).collect();
        assert_eq!(right, expected, "{id}");
    }
}

#[test]
fn a_question_about_clients_prints_their_cards_and_the_key_that_they_compete_for() {
    let worksheet = worksheet_for(Entry::named("watches").unwrap().text).unwrap();

    let student = sheet(&worksheet, Reader::Student);

    // The second question comes after the election. All three nodes spell out the key.
    let picture = student.split("<svg").nth(2).unwrap().split("</svg>").next().unwrap();
    assert!(picture.contains(">Bob<") && picture.contains(">Cy<"), "{picture}");
    assert_eq!(picture.matches(">worker<").count(), 3, "{picture}");
}

/// Returns a lesson that kills n1 and is full of HTML. Its choice "Yes" is correct if `claim`
/// holds.
fn custom_lesson(claim: &str) -> String {
    format!(
        "# <script>\n# A & B\n#id own\n#chapter own\ncluster 3 seed 1\n#: Wait.\nwait leader\n\
         #predict Is <b>n1</b> down?\n#choice `<no>` :: n2 is down\n#choice Yes :: {claim}\n\
         kill n1\n"
    )
}

#[test]
fn html_in_a_custom_lesson_is_escaped_in_its_answer_key() {
    let worksheet = worksheet_for(&custom_lesson("n1 is down")).unwrap();

    let key = sheet(&worksheet, Reader::Teacher);

    assert!(key.contains("<code>&lt;no&gt;</code>") && key.contains("B: Yes"), "{key}");
    assert!(!key.contains("<script>") && !key.contains("<b>n1"));
}

#[test]
fn a_lesson_whose_question_has_no_correct_answer_gets_no_worksheet() {
    let error = worksheet_for(&custom_lesson("n3 is down")).unwrap_err();

    expect!["step 2: no choice is true at the end of the step (choice 1: n2 is a follower; choice 2: n3 is a leader)"].assert_eq(&error);
}

/// The width of a sheet's column on A4 paper, in points.
const PRINTED_WIDTH: f64 = 186.0 / 25.4 * 72.0;

/// Returns the size of the smallest text in a sheet's pictures once it's printed, in points.
fn smallest_printed_text(sheet: &str) -> f64 {
    let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
    let document = Document::parse_with_options(sheet, options).expect("a sheet is valid XML");
    let number = |text: &str| text.parse::<f64>().expect("a number");

    // A picture is stretched to the column's width, and a message's label is in a scaled group.
    let scale_of = |node: Node| match node.attribute("transform") {
        Some(transform) => transform
            .split_once("scale(")
            .map_or(1.0, |(_, scale)| number(scale.trim_end_matches(')'))),
        None if node.has_tag_name("svg") => {
            PRINTED_WIDTH / number(node.attribute("width").expect("a width"))
        }
        None => 1.0,
    };
    let printed_size = |text: Node| {
        Some(number(text.attribute("font-size")?) * text.ancestors().map(scale_of).product::<f64>())
    };
    document.descendants().filter_map(printed_size).fold(f64::INFINITY, f64::min)
}

#[test]
fn the_pictures_of_every_lesson_print_at_8_points_or_more() {
    for (id, html) in &*STUDENT_SHEETS {
        let size = smallest_printed_text(html);
        assert!((8.0..20.0).contains(&size), "{id}: {size} pt");
    }
}

#[test]
fn a_picture_of_a_large_or_partitioned_cluster_prints_at_8_points_or_more() {
    for nodes in 2..=9 {
        for fault in ["", "partition n1\n"] {
            // The question comes while the requests for votes are in flight.
            let text = format!(
                "# T\n#\n#id t\n#chapter t\ncluster {nodes} seed 1\n#: Intro.\n{fault}timeout n2\n\
                 wait 3ms\n#predict Who?\n#choice n2 :: right\n#choice n1 :: wrong\nwait 1ms\n"
            );
            let size =
                smallest_printed_text(&sheet(&worksheet_for(&text).unwrap(), Reader::Student));
            assert!((8.0..20.0).contains(&size), "{nodes} nodes, {fault}: {size} pt");
        }
    }
}

#[test]
fn a_question_about_the_history_prints_its_chart_without_the_outcome() {
    let worksheet = worksheet_for(Entry::named("linearizability").unwrap().text).unwrap();

    let student = sheet(&worksheet, Reader::Student);

    let pictures: Vec<&str> =
        student.split("<svg").skip(1).map(|rest| rest.split("</svg>").next().unwrap()).collect();
    assert_eq!(pictures.len(), 3);
    assert!(pictures[0].contains("c1: set Rome") && pictures[0].contains("c2: set Lima"));
    // The first question is about c3's read, so only the second chart may show it.
    assert!(!pictures[0].contains("c3:") && pictures[1].contains("c3: get → Rome"));
}

/// The caption after a question may give its answer away, but the next question needs the crash.
#[test]
fn a_worksheet_reports_a_crash_between_two_questions_without_the_caption() {
    let text = "# T\n#\n#id t\n#chapter t\ncluster 3 seed 1\n#: Intro.\ntimeout n1\nwait leader\n\
        #predict Who leads?\n#choice n1 :: leader n1\n#choice n2 :: leader n2\nwait 10ms\n\
        #: It was n1, of course.\nset city Rome\nkill n3\nwait 10ms\n\
        #predict Who is left?\n#choice n2 :: right\n#choice n3 :: wrong\nwait 1ms\n";

    let worksheet = worksheet_for(text).unwrap();

    expect!["Saved: `city = Rome`. n3 is killed and loses everything that wasn't saved to disk."]
        .assert_eq(&worksheet.questions[1].before.join("\n"));
    assert!(!sheet(&worksheet, Reader::Student).contains("of course"));
}

#[test]
fn no_badge_on_a_worksheet_is_shortened_or_leaves_its_picture() {
    let number = |node: Node, name| node.attribute(name).map_or(0.0, |it| it.parse().unwrap());
    let is_badge = |node: &Node| node.has_tag_name("rect") && node.attribute("rx") == Some("8");

    let mut badge_count = 0;
    let mut cut_off = Vec::new();
    for (id, html) in &*STUDENT_SHEETS {
        let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
        let document = Document::parse_with_options(html, options).unwrap();

        for badge in document.descendants().filter(is_badge) {
            let picture = badge.ancestors().find(|node| node.has_tag_name("svg")).unwrap();
            let is_inside = [("x", "width"), ("y", "height")].into_iter().all(|(start, size)| {
                let start: f64 = number(badge, start);
                start >= 0.0 && start + number(badge, size) <= number(picture, size)
            });
            let text = badge.next_sibling_element().and_then(|node| node.text()).unwrap_or("");
            if !is_inside || text.ends_with('…') {
                cut_off.push(format!("{id}: {text}"));
            }
            badge_count += 1;
        }
    }

    assert_eq!(cut_off, [""; 0]);
    assert!(badge_count > 0);
}
