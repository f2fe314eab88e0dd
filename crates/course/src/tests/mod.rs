//! Tests of the course, and of the player of a lesson.
//!
//! More tests of the built-in lessons are in `tests/support/suites/src/lessons`. A few helpers are
//! copied from there, because that package is compiled against a separate copy of this crate.

mod builder;
mod challenges;
mod counterexamples;
mod feedback;
mod grading;
mod help_search;
mod paper;
mod predictions;
mod quiz;
mod resting_pictures;
mod stories;
mod subjects;
mod untrusted_files;
mod walkthroughs;

use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::NodeId;
use kvorum_script::Runner;
use kvorum_sim::cluster::Action;

use super::*;

/// The head of a lesson or a challenge, to be followed by its lines.
const HEAD: &str = "# T\n# x\n#id t\n#chapter t\n";

/// The lessons that need no JavaScript engine.
fn playable_lessons() -> Vec<Entry> {
    LESSONS.iter().copied().filter(|entry| !entry.text.contains("\nprogram ")).collect()
}

/// The real time of one frame.
const FRAME: RealTime = RealTime::from_millis(16);

/// The story of each rule's counterexample. Unlike the stories of incidents, these ask questions.
fn counterexample_stories() -> Vec<Entry> {
    COUNTEREXAMPLES.iter().map(|run| *Entry::named(run.rule.about().name).unwrap()).collect()
}

/// Plays the current step to its end, at the current speed. Returns the number of frames.
fn finish(player: &mut Player, playground: &mut Playground) -> u32 {
    for frame in 0..100_000 {
        // The choice does not affect the run.
        player.answer(Some(0), playground);
        if playground.waits_since().is_none() {
            return frame;
        }
        playground.apply(Input::Advance(FRAME)).unwrap();
        player.advance(playground, FRAME);
    }
    panic!("{:?}", player.caption(playground));
}

fn begin(text: &str, speed: u32) -> (Player, Playground) {
    begin_lesson(Lesson::parse(text).unwrap(), speed)
}

fn begin_lesson(lesson: Lesson, speed: u32) -> (Player, Playground) {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::new(speed))).unwrap();
    (Player::begin(lesson, &mut playground), playground)
}

/// The caption and the state of the cluster.
fn state(player: &Player, playground: &Playground) -> (Caption, Digest, Time) {
    (player.caption(playground), playground.digest(), playground.now())
}

/// A playground that plays in real time.
pub(crate) fn in_real_time(nodes: u32, seed: u64) -> Playground {
    let mut playground = Playground::new(nodes, seed);
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    playground
}

pub(crate) fn type_line(playground: &mut Playground, line: &str) {
    playground.apply(Input::Console(line.to_string())).unwrap();
}

fn finish_job(playground: &mut Playground) {
    while playground.progress().is_some() {
        playground.apply(Input::Advance(FRAME)).unwrap();
    }
}

/// Plays so many frames of a lesson.
fn play_frames(player: &mut Player, playground: &mut Playground, frames: u32) -> Caption {
    for _ in 0..frames {
        playground.apply(Input::Advance(FRAME)).unwrap();
        player.advance(playground, FRAME);
    }
    player.caption(playground)
}

#[test]
fn a_lesson_names_the_leader_repeats_and_limits_its_waits() {
    let story = "wait leader for at most 5s\nrepeat 2 { kill leader; wait leader; restart all }\n";
    let text = format!(
        "{HEAD}cluster 3 seed 7\n#: One.\n{story}#: Two.\nkill all\nwait leader for at most 1s\n"
    );
    let mut runner = Runner::default();
    runner.run_script(&format!("cluster 3 seed 7\n{story}")).unwrap();
    let lesson = Lesson::parse(&text).unwrap();
    assert_eq!(lesson.steps[0].inputs.len(), 7);
    let (mut player, mut playground) = begin_lesson(lesson, 1_000);
    finish(&mut player, &mut playground);
    assert_eq!(player.caption(&playground).trouble, None);
    assert_eq!(playground.digest(), runner.run().cluster().digest());

    player.next(&mut playground);
    let began = playground.now();
    while player.caption(&playground).trouble.is_none() {
        play_frames(&mut player, &mut playground, 1);
    }
    let late = Some(StepProblem::Late("still waiting for a leader".to_string()));
    assert_eq!(player.caption(&playground).trouble, late);
    let lasted = playground.now().since(began).as_micros();
    assert!((1_000_000..1_100_000).contains(&lasted), "{lasted}");
}

#[test]
fn going_back_from_the_first_step_begins_it_again() {
    let (mut player, mut playground) = begin(LESSONS[1].text, 1_000);
    finish(&mut player, &mut playground);
    let there = state(&player, &playground);
    player.back(&mut playground);
    finish(&mut player, &mut playground);
    assert_eq!(state(&player, &playground), there);
}

#[test]
fn a_user_who_interferes_is_told_at_once_and_can_return_or_leave() {
    let lesson = format!(
        "{HEAD}cluster 3 seed 1\n#: one\nwait leader\n#: two\nkill n1\nwait agree\n\
         #: three\nset color blue\n#: four\nheal\n"
    );
    let (mut player, mut playground) = begin(&lesson, 1_000);
    finish(&mut player, &mut playground);
    player.next(&mut playground);
    finish(&mut player, &mut playground);
    let before = state(&player, &playground);
    let doings = [
        Input::Console("kill n2".to_string()),
        Input::Console("set color red".to_string()),
        Input::Undo,
        Input::Together(vec![Action::Kill(NodeId(2)), Action::Heal]),
    ];
    for (number, doing) in (1..).zip(doings) {
        playground.apply(doing.clone()).unwrap();
        settle(&mut player, &mut playground);
        let caption = player.caption(&playground);
        assert_eq!(caption.trouble, Some(StepProblem::Disturbed), "{doing:?}");
        // The lesson may be wrong from here on, so it does not continue, not even automatically.
        player.go_on_by_itself(true);
        player.next(&mut playground);
        for _ in 0..1_000 {
            player.advance(&mut playground, FRAME);
        }
        player.go_on_by_itself(false);
        assert_eq!(player.caption(&playground), caption, "{doing:?}");
        let branches = playground.view().branches.len();
        player.resume(&mut playground);
        finish(&mut player, &mut playground);
        assert_eq!(state(&player, &playground), before, "{doing:?}");
        assert_eq!(player.caption(&playground).trouble, None, "{doing:?}");
        // The user's actions are kept as a branch, unless undo has already made one of them.
        let kept = playground.view().branches.len();
        assert!(kept > number && kept >= branches, "{doing:?}: {branches} branches, then {kept}");
    }
    player.next(&mut playground);
    finish(&mut player, &mut playground);
    assert_eq!(player.caption(&playground).sentence, "three");
    assert_eq!(player.caption(&playground).trouble, None);
    playground.apply(Input::Restart { nodes: 5, seed: 9 }).unwrap();
    assert!(!player.is_on(&playground), "it does not play on another run");
}

#[test]
fn a_look_at_the_past_or_another_speed_disturbs_nothing() {
    let (mut player, mut playground) = begin(LESSONS[1].text, 1_000);
    finish(&mut player, &mut playground);
    for doing in [
        Input::Seek(Time::from_micros(1_000)),
        Input::SeekEnd,
        Input::Step,
        Input::StepBack,
        Input::Play,
        Input::Speed(Speed::new(77)),
        Input::Pause,
    ] {
        playground.apply(doing.clone()).unwrap();
        settle(&mut player, &mut playground);
        assert_eq!(player.caption(&playground).trouble, None, "{doing:?}");
    }
}

/// Finishes the playground's running job, and lets the lesson react.
fn settle(player: &mut Player, playground: &mut Playground) {
    finish_job(playground);
    player.advance(playground, FRAME);
}

#[test]
fn a_late_condition_is_reported_and_may_be_given_up() {
    let lesson =
        format!("{HEAD}cluster 3 seed 1\n#: one\nkill n1\nkill n2\nwait leader\n#: two\nheal\n");
    let (mut player, mut playground) = begin(&lesson, 1_000);
    let trouble = play_frames(&mut player, &mut playground, 400).trouble;
    assert_eq!(trouble, Some(StepProblem::Late("still waiting for a leader".to_string())));
    player.next(&mut playground);
    assert_eq!(player.caption(&playground).sentence, "two");
}

#[test]
fn a_property_that_breaks_is_told_and_the_lesson_goes_on_when_it_is_asked_to() {
    let lesson = format!(
        "{HEAD}cluster 4 seed 1\n#: one\nrule majority-quorum off\npartition n1 n2 | n3 n4\n\
         timeout n1\nwait until n1 leads\ntimeout n3\nwait until commit at least 1 on n4\n\
         #: two\nkill n1\nwait until n1 is down\n"
    );
    let (mut player, mut playground) = begin(&lesson, 1_000);
    let caption = play_frames(&mut player, &mut playground, 100);
    let how = "election-safety: n1 and n3 both became leader in term 1".to_string();
    assert_eq!((caption.trouble, caption.is_waiting), (Some(StepProblem::Broken(how)), true));
    assert!(!playground.is_playing());
    player.next(&mut playground);
    let caption = play_frames(&mut player, &mut playground, 100);
    assert_eq!((caption.trouble, caption.is_waiting, caption.number), (None, false, 1));
    // A pause does not report earlier violations again.
    player.next(&mut playground);
    let caption = play_frames(&mut player, &mut playground, 100);
    assert_eq!((caption.trouble, caption.number), (None, 2));
}

#[test]
fn it_advances_automatically_after_a_sentence_was_shown() {
    let (mut player, mut playground) = begin(LESSONS[0].text, 1_000);
    player.go_on_by_itself(true);
    for _ in 0..20_000 {
        // Only a question waits for the user.
        player.answer(Some(0), &mut playground);
        play_frames(&mut player, &mut playground, 1);
    }
    let caption = player.caption(&playground);
    assert!(caption.is_last() && !caption.is_waiting, "{caption:?}");
}

#[test]
fn a_script_that_is_no_lesson_is_refused_with_its_line_and_column() {
    let parse =
        |lines: &str| Lesson::parse(&format!("{HEAD}{lines}")).expect_err("no lesson").to_string();
    let instant = "a lesson step can't have `at`, `curl` or `help`: use `wait`, `set` and `get`";
    let below = "a command must come below its step's caption";
    let open =
        "a question needs at least two choices, and commands below them that decide the answer";
    let twice = "this line can appear only once";
    let lesson = "a lesson can't have this line here";
    let first = "the `cluster` line must come before the other commands";
    for (lines, told) in [
        ("cluster 3\nkill n1\n#: a\n", format!("line 6, column 1: {below}")),
        ("kill n1\ncluster 3\n#: a\n", format!("line 5, column 1: {first}")),
        ("cluster 3\n#: a\nat 1s heal\n", format!("line 7, column 1: {instant}")),
        ("cluster 3\n#: a\nheal\ncluster 3\n", format!("line 8, column 1: {twice}")),
        ("cluster 3\n#id t\n#: a\n", format!("line 6, column 1: {twice}")),
        ("cluster 3\n#: a\n#goal once no leader\n", format!("line 7, column 1: {lesson}")),
        (
            "cluster 3\n#: a\n#choice a :: no leader\n",
            "line 7, column 1: a choice must come right below its question".to_string(),
        ),
        (
            "cluster 3\n#: a\nheal\n#predict b?\n#choice c :: no leader\nheal\n",
            format!("line 8, column 1: {open}"),
        ),
        (
            "cluster 3\n#: a\nheal\n#predict b?\n#choice c :: holds\n#choice d :: no leader\n",
            format!("line 8, column 1: {open}"),
        ),
        ("#: a\nheal\n", format!("line 6, column 1: {first}")),
        ("#: a\n", "it has no `cluster` line".to_string()),
        ("cluster 3\n", "it has no step: a line that begins with `#:`".to_string()),
    ] {
        assert_eq!(parse(lines), told, "{lines}");
    }
    assert!(parse("cluster 3\n#: a\n\nkil n1\n").starts_with("line 8, column 1: expected"));
    assert!(
        parse("cluster 3\n#: a\n#sugest b\n")
            .starts_with("line 7, column 1: expected a lesson directive")
    );
    let without =
        |line: &str| Lesson::parse(&format!("{HEAD}cluster 3\n#: a\n").replace(line, "#\n"));
    assert_eq!(without("#id t\n"), Err(CourseError::Lacks("`#id`")));
    assert_eq!(without("#chapter t\n"), Err(CourseError::Lacks("`#chapter`")));
    assert!(matches!(without("# T\n"), Err(CourseError::Lacks(_))));
    let long = format!("{HEAD}cluster 3\n#: a\n{}", "heal\n".repeat(20_000));
    assert_eq!(Lesson::parse(&long), Err(CourseError::TooLong));
}

#[test]
fn a_sentence_may_span_lines_and_every_lesson_is_well_formed() {
    let lesson = Lesson::parse(&format!("{HEAD}cluster 3\n#: a b\n#: c\nheal\n#: d\n")).unwrap();
    let sentences: Vec<&str> = lesson.steps.iter().map(|step| step.sentence.as_str()).collect();
    assert_eq!(sentences, ["a b c", "d"]);
    for act in &ACTS {
        for sentence in [act.ask, act.answer] {
            assert!((20..=146).contains(&sentence.chars().count()), "{sentence}");
        }
    }
    for entry in LESSONS {
        let lesson = Lesson::parse(entry.text).unwrap();
        assert!(!entry.title().is_empty() && entry.about().ends_with('.'));
        assert_eq!(lesson.heading.id.as_str(), entry.id);
        let questions = lesson.steps.iter().filter(|step| step.choices.is_some()).count();
        assert!(questions >= 2 && lesson.steps.len() - questions >= 4, "{}", entry.id);
        assert!((1..=3).contains(&lesson.heading.after.len()), "{}", entry.id);
        assert!(lesson.steps.iter().any(|step| !step.notes.is_empty()), "{}", entry.id);
        for step in &lesson.steps {
            assert!(step.sentence.ends_with(['.', '?']), "{}", step.sentence);
            assert!(!step.inputs.is_empty(), "{}", step.sentence);
        }
    }
}

/// These are the longest texts that fit into the guide on a phone.
#[test]
fn the_texts_of_every_lesson_fit_into_the_guide() {
    for entry in LESSONS.iter().chain(&counterexample_stories()) {
        let assert_fits = |text: &str, max: usize| {
            assert!(text.chars().count() <= max, "{}: over {max} characters: {text}", entry.id);
        };
        let (lesson, feedback) = (Lesson::parse(entry.text).unwrap(), Feedback::parse(entry.text));
        assert_fits(&lesson.heading.after.concat(), 430);
        for (number, step) in (1..).zip(&lesson.steps) {
            assert_fits(&step.sentence, if step.choices.is_some() { 160 } else { 230 });
            for choice in step.choices.iter().flatten() {
                assert_fits(&choice.label, 48);
            }
            for explanation in feedback.for_step(number).iter().chain([&step.because]).flatten() {
                assert_fits(explanation, 190);
            }
        }
    }
}

#[test]
fn a_lesson_begun_during_an_opening_is_not_replaced_by_it() {
    let mut long = Playground::new(5, 3);
    long.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
    for _ in 0..12 {
        long.apply(Input::Advance(FRAME)).unwrap();
    }
    let mut playground = Playground::new(3, 7);
    playground.apply(Input::Open(Box::new(long.archive()))).unwrap();
    playground.apply(Input::Advance(FRAME)).unwrap();
    assert!(playground.progress().is_some(), "it takes many pieces");
    let mut player = Player::begin(Lesson::parse(LESSONS[0].text).unwrap(), &mut playground);
    let cluster_config = playground.recording().cluster_config;
    assert_ne!(cluster_config, long.recording().cluster_config);
    play_frames(&mut player, &mut playground, 50);
    assert_eq!(playground.recording().cluster_config, cluster_config, "it stays");
}
