//! Stills of lessons, demonstrations, boards, and runs.

use expect_test::expect;
use kvorum_course::{Entry, Lesson, LessonTranscript};
use kvorum_export::still::{Still, demonstration_stills, lesson_stills};
use kvorum_playground::Playground;
use kvorum_playground::director::Demonstration;
use kvorum_render::colors::{Colors, Theme};
use roxmltree::{Document, Node};

use crate::folder::{Folder, assert_contains_all};

fn stills_of(text: &str) -> Vec<Still> {
    let lesson = Lesson::parse(text).unwrap();
    lesson_stills(&lesson, &LessonTranscript::run(&lesson).into_all_steps().unwrap())
}

/// The still of a built-in lesson that has this file name, such as `safety-06a-question`.
fn still_named(name: &str) -> String {
    let (id, _) = name.split_at(name.find(|it: char| it.is_ascii_digit()).unwrap() - 1);
    let stills = stills_of(Entry::named(id).unwrap().text);
    stills.iter().find(|still| still.file_stem(id) == name).unwrap().to_svg(Theme::Light)
}

/// The lines of text in an image, joined with spaces.
fn words(svg: &str) -> String {
    let document = Document::parse(svg).unwrap();
    let line = |text: Node| -> String {
        text.descendants().filter(Node::is_text).filter_map(|it| it.text()).collect()
    };
    let lines = document.descendants().filter(|node| node.has_tag_name("text")).map(line);
    lines.collect::<Vec<_>>().join(" ")
}

#[test]
fn a_question_hides_its_answer_and_the_next_still_gives_it() {
    let question = still_named("safety-03a-question");
    let answer = still_named("safety-03b-answer");
    let green = Colors::light().get("good-ground");

    assert_contains_all(&words(&question), &["Can it win term 3?", "n1 Leader", "3 Yes, and even"]);
    assert!(!question.contains(green) && !question.contains("only needs"), "{question}");

    assert_contains_all(&words(&answer), &["n5 Leader", "Yes, with votes", "only needs"]);
    assert!(answer.contains(green) && !answer.contains("Yes, and even"), "{answer}");
}

#[test]
fn a_question_hides_the_badge_that_says_whether_the_leader_can_commit() {
    let [question, answer] = ["05a-question", "05b-answer"]
        .map(|part| words(&still_named(&format!("changing-members-{part}"))));

    assert_contains_all(&answer, &["reaches 1, needs 2"]);
    assert!(!question.contains("reaches 1"), "{question}");
}

#[test]
fn the_still_of_a_split_vote_has_two_candidates_and_no_leader() {
    let still = words(&still_named("split-vote-04"));

    assert_contains_all(&still, &["This is called a split vote", "n1 Candidate", "n2 Candidate"]);
    assert!(!still.contains("Leader"), "{still}");
}

#[test]
fn a_still_shows_what_its_step_is_about() {
    for (name, subject) in [
        ("log-matching-01", "prevLogIndex 1, prevLogTerm 1"),
        // This picture has no room for the fields, so they're beside the dots.
        ("one-write-08", "leaderCommit 2"),
        ("log-matching-05", "next 4, match 3"),
        ("linearizability-02", "c2: set Lima"),
        ("locks-04", "No longer true"),
        ("stale-read-03b-answer", "stale: "),
    ] {
        assert_contains_all(&words(&still_named(name)), &[subject]);
    }
    assert!(!words(&still_named("one-copy-02")).contains("term"), "terms aren't explained yet");
}

#[test]
fn a_still_has_only_what_slide_tools_can_import() {
    const ELEMENTS: [&str; 8] = ["svg", "title", "g", "rect", "circle", "path", "text", "tspan"];
    let is_color =
        |value: &str| value == "none" || (value.starts_with('#') && value.len() == "#rrggbb".len());

    let lessons = ["safety", "linearizability", "locks"].map(|id| Entry::named(id).unwrap().text);
    for (still, theme) in
        lessons.into_iter().flat_map(stills_of).zip([Theme::Light, Theme::Dark].into_iter().cycle())
    {
        let svg = still.to_svg(theme);
        let document = Document::parse(&svg).unwrap();

        assert_eq!(svg.matches("<svg").count(), 1);
        for element in document.descendants().filter(Node::is_element) {
            let colors = ["fill", "stroke"].into_iter().filter_map(|it| element.attribute(it));
            assert!(ELEMENTS.contains(&element.tag_name().name()), "{element:?}");
            assert!(colors.into_iter().all(is_color), "{element:?}");
            assert!(!element.has_attribute("style"), "{element:?}");
        }
    }
}

const OWN_LESSON: &str = "# Mine\n#\n#id mine\n#chapter mine\ncluster 3 seed 1\n\
    #: <b>n1</b> & `a<b`\n#note Only for me\ntimeout n1\nwait leader\n#: It crashes.\nkill n1\n";

#[test]
fn a_caption_stays_text_and_a_private_note_stays_out() {
    let svg = stills_of(OWN_LESSON)[0].to_svg(Theme::Light);

    assert_contains_all(&words(&svg), &["<b>n1</b> & a<b"]);
    assert!(!svg.contains("Only for me"));
}

/// The crash happens at the very time at which the first step ends.
#[test]
fn the_animation_of_a_step_ends_before_the_next_step_acts() {
    let lesson = Lesson::parse(OWN_LESSON).unwrap();
    let mut playground = Playground::new(1, 1);
    let steps = LessonTranscript::run_in(&lesson, &mut playground).into_all_steps().unwrap();
    let still = lesson_stills(&lesson, &steps).remove(0);

    let mut film = playground.film(steps[0].span, 2);
    let mut frames = Vec::new();
    while !film.is_whole() {
        frames.extend(film.advance().map(|it| words(&still.leading_up(it).to_svg(Theme::Light))));
    }

    assert_contains_all(&frames[0], &["n1 Pre-vote"]);
    assert_contains_all(&frames[1], &["n1 Leader"]);
}

#[test]
fn every_step_of_a_demonstration_is_drawn_once_its_moment_has_come() {
    for demonstration in Demonstration::CLASSICS.into_iter().chain(Demonstration::OF_CLIENTS) {
        let stills = demonstration_stills(demonstration).unwrap();

        assert_eq!(stills.len(), kvorum_course::demonstrations::steps(demonstration));
        for still in stills {
            let caption = title(&still.to_svg(Theme::Light));
            assert!(!caption.contains("Waiting for"), "{caption}");
            assert_ne!(caption, "Nothing has happened yet.");
        }
    }
}

#[test]
fn the_command_saves_the_chosen_steps_under_names_that_sort_in_order() {
    let folder = Folder::with_files(&[]);

    let listing = folder.stdout("export stills safety --steps 5-6 --dark --into safety", 0);

    expect![[r#"
        safety/safety-05.svg
        safety/safety-06a-question.svg
        safety/safety-06b-answer.svg
    "#]]
    .assert_eq(&listing.replace('\\', "/"));
    assert!(folder.read("safety/safety-05.svg").contains(Colors::dark().get("surface")));
}

#[test]
fn the_command_prints_a_single_still_of_any_source() {
    let script = "cluster 3 seed 1\nwait leader\nset color blue\n";
    let board = "S1: 1 2 4\nS2: 1 2\nS3: 1 3";
    let folder = Folder::with_files(&[("own", OWN_LESSON), ("run", script), ("board", board)]);

    for (source, expected) in [
        ("own --steps 2", "n1 Down"),
        ("http://localhost/?embed=slide&lesson=one-write --steps 1", "all five logs are empty"),
        ("demonstration=half-transfer --steps 1", "Ada wants to move 50"),
        ("run --steps 2", "color blue"),
        ("board --steps 1", "S3 1 3"),
    ] {
        let svg = folder.stdout(&format!("export stills {source}"), 0);
        assert_contains_all(&words(&svg), &[expected]);
    }
}

/// Exports a source that's given as text, and returns the file names and the SVGs in order.
fn export(source: &str, options: &str) -> (Vec<String>, Vec<String>) {
    let folder = Folder::with_files(&[("source", source)]);
    let listing = folder.stdout(format!("export stills source --into out {options}").trim_end(), 0);

    let name = |path: &str| path["out/".len()..].to_string();
    listing.lines().map(|path| (name(path), folder.read(path))).unzip()
}

fn title(svg: &str) -> String {
    let document = Document::parse(svg).unwrap();
    let title = document.descendants().find(|node| node.has_tag_name("title"));
    title.and_then(|title| title.text()).expect("a title").to_string()
}

/// The words of a board's still from its first question on.
fn answers(svg: &str) -> String {
    let words = words(svg);
    words[words.find("Can this happen?").expect("a question")..].to_string()
}

#[test]
fn each_still_of_a_board_reveals_one_more_answer() {
    let (names, stills) = export("S1: 1 2 4 / S2: 1 2 / S3: 1 3", "");

    assert_eq!(names, ["board-01.svg", "board-02.svg", "board-03.svg", "board-04.svg"]);
    expect![[r#"
        Can this happen? Who can win? Which entries are safe?
        Can this happen? Yes. In one possible history, the leaders are S1 in term 1, S1 in term 2, S3 in term 3 and S1 in term 4. Who can win? Which entries are safe?
        Can this happen? Yes. Who can win? S1 and S3. S1 wins with 3 of 3 votes: S1 S2 S3 S2 loses with 1 of 3 votes: S2 (not S1 S3) S3 wins with 2 of 3 votes: S2 S3 (not S1) A candidate needs 2 votes to win. A node denies its vote if the candidate's log ends in an earlier term than its own, or ends in the same term but is shorter (§5.4.1). Which entries are safe?
        Can this happen? Yes. Who can win? S1 and S3. Which entries are safe? Entry 1. Every node that could become leader has a log that starts with term 1. Not safe: entry 2 of term 2. It's stored on 2 of 3 nodes (a majority), but S3 could win without it. It can still be committed, because S1 could win with it.
    "#]].assert_eq(&stills.iter().map(|it| answers(it) + "\n").collect::<String>());
}

#[test]
fn a_board_fills_its_safe_squares_only_in_the_last_still() {
    let (_, stills) = export("1 2 4 / 1 2 / 1 3", "");
    let filled = format!("fill=\"{0}\" stroke=\"{0}\"", Colors::light().term(1));

    let counts: Vec<_> = stills.iter().map(|svg| svg.matches(&filled).count()).collect();

    assert_eq!(counts, [0, 0, 0, 3]);
    assert_contains_all(&words(&stills[3]), &["Filled squares are safe."]);
}

#[test]
fn an_impossible_board_marks_its_contradiction_along_with_the_answer() {
    let (_, stills) = export("1 1 / 1 2 2 / 1 3", "--steps 1-2");
    let red = Colors::light().get("fault-ground");

    assert!(!stills[0].contains(red), "{}", stills[0]);
    assert!(stills[1].contains(red), "{}", stills[1]);
    assert_contains_all(&answers(&stills[1]), &["No. The leader of term 3 couldn't have been"]);
}

#[test]
fn the_largest_board_keeps_all_its_text_in_the_picture() {
    let row = |node: usize| format!("Warehouse W{node}: {}\n", "20 ".repeat(20 - node));
    let (_, stills) = export(&(0..9).map(row).collect::<String>(), "");

    assert_contains_all(&answers(&stills[2]), &["Warehouse W8 loses", "(§5.4.1)."]);
    for svg in &stills {
        let document = Document::parse(svg).unwrap();
        for text in document.descendants().filter(|node| node.has_tag_name("text")) {
            let y: f64 = text.attribute("y").unwrap().parse().unwrap();
            assert!((10.0..523.0).contains(&y), "{text:?}");
        }
        assert!(!svg.contains('…'), "{svg}");
    }
}

const RUN: &str = "cluster 3 seed 1\nwait leader\nwait 1s\nset color blue\nwait 1s\n\
    kill n2\nwait 2s\nrestart n2\nwait 2s\n";

#[test]
fn a_run_has_a_still_of_what_each_action_led_to() {
    let (names, stills) = export(RUN, "");

    assert_eq!(names, ["run-01.svg", "run-02.svg", "run-03.svg", "run-04.svg"]);
    let each_has = |text| stills.iter().map(|it| words(it).contains(text)).collect::<Vec<_>>();
    assert_eq!(each_has("color blue"), [false, true, true, true]);
    assert_eq!(each_has("n2 Down"), [false, false, true, false]);
    expect![[r#"
        n3 sends regular heartbeats so that no one starts another election.
        You wrote color = blue. It's committed, so it won't be lost.
        n2 is down, but 2 of 3 nodes are still a majority.
        n2 has caught up and now has every committed entry.
    "#]]
    .assert_eq(&stills.iter().map(|it| title(it) + "\n").collect::<String>());
}

#[test]
fn a_long_run_numbers_its_steps_instead_of_drawing_a_dot_for_each() {
    let writes: String = (1..=120).map(|value| format!("wait 50ms\nset n {value}\n")).collect();

    let (names, stills) =
        export(&format!("cluster 3 seed 1\nwait leader\n{writes}"), "--steps 99-100");

    assert_eq!(names, ["run-099.svg", "run-100.svg"]);
    assert_contains_all(&words(&stills[1]), &["Step 100 of 121", "set n = 99"]);
}

#[test]
fn an_answer_repeats_its_question() {
    let folder = Folder::with_files(&[]);

    folder.stdout("export stills safety --steps 3 --into out", 0);

    let answer = words(&folder.read("out/safety-03b-answer.svg"));
    assert_contains_all(&answer, &["Can it win term 3?", "Yes, with votes", "only needs"]);
}

#[test]
fn a_question_that_does_not_fit_leaves_the_room_to_its_answer() {
    let question = "Can it win term 3?";
    let lesson = Entry::named("safety").unwrap().text;
    let lesson = lesson.replace(question, &format!("{}{question}", "How many more? ".repeat(31)));

    let answer = stills_of(&lesson).into_iter().find(|it| it.file_stem("") == "-03b-answer");

    let answer = words(&answer.unwrap().to_svg(Theme::Light));
    assert_contains_all(&answer, &["Yes, with votes", "only needs"]);
    assert!(!answer.contains("How many more"), "{answer}");
}

#[test]
fn the_command_explains_what_it_cannot_export() {
    let folder = Folder::with_files(&[("own", OWN_LESSON), ("run", "cluster 3 seed 1")]);
    let error = |arguments| folder.stdout_and_stderr(&format!("export {arguments}"), 2).1;

    let errors = [
        "stills own",
        "stills own --steps 2-3",
        "stills run --steps 2",
        "stills demonstration=two",
        "csv run --dark",
    ];

    expect![[r#"
        error: This export has 2 images. Add `--into FOLDER` to save them.
        error: There is no step 3. It has 2 steps.
        error: There is no step 2. It has 1 step.
        error: There is no demonstration “two”. Choose one of these: two-leaders, lost-write, rising-terms, lost-update, frozen-holder, half-transfer.
        error: --steps and --dark apply only to the `stills` format.
    "#]].assert_eq(&errors.map(error).concat());
}
