//! Talks: they are recorded, edited as text, and played again.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_sim::cluster::ClusterConfig;

use super::*;

fn id() -> Slug {
    Slug::new("talk-1").unwrap()
}

fn begin_recording(seed: u64) -> (WalkthroughRecorder, Playground) {
    let mut playground = Playground::new(3, 1);
    let talk = Walkthrough::new(id(), ClusterConfig { nodes: 5, seed });
    (WalkthroughRecorder::start_after_steps(talk, 0, &mut playground).unwrap(), playground)
}

/// Lets cluster time pass in frames, as while a teacher thinks.
fn idle(playground: &mut Playground, millis: u64) {
    let end = playground.now() + Duration::from_millis(millis);
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    playground.apply(Input::Play).unwrap();
    while playground.now() < end {
        playground.apply(Input::Advance(RealTime::from_micros(7_001))).unwrap();
    }
}

/// Records these lines, with three seconds before and after each.
fn record(seed: u64, lines: &[&str]) -> (Walkthrough, Playground) {
    let (recorder, mut playground) = begin_recording(seed);
    for line in lines {
        idle(&mut playground, 3_000);
        type_line(&mut playground, line);
    }
    idle(&mut playground, 3_000);
    (recorder.finish(&playground).unwrap(), playground)
}

/// An election, a write, the leader's death, a partition, its end, and a new node.
fn lecture(seed: u64) -> (Walkthrough, Playground) {
    record(seed, &["set city Oslo", "kill leader", "partition leader", "heal", "add n6"])
}

#[test]
fn each_action_becomes_a_step_that_ends_with_its_last_effect() {
    let (talk, _) = lecture(1);
    let captions: Vec<&str> = talk.steps.iter().map(|step| step.caption.as_str()).collect();
    let words = ["leader", "Oslo", "killed", "split", "links", "n6"];
    assert_eq!(captions.len(), words.len(), "{talk}");
    assert!(captions.iter().zip(words).all(|(caption, word)| caption.contains(word)), "{talk}");
    let played = LessonTranscript::run(&talk.to_lesson().unwrap()).into_all_steps().unwrap();
    for step in &played {
        assert!(step.span.1.since(step.span.0) < Duration::from_millis(1_500), "{talk}");
    }
    assert!(played[1].view.nodes.iter().all(|node| node.store_len == 1), "{talk}");
    assert_eq!(played.iter().map(|step| step.summary.as_str()).collect::<Vec<_>>(), captions);
}

#[test]
fn a_talk_repeats_the_recorded_run_forward_and_back() {
    const LINES: [&str; 8] = [
        "set a 1",
        "get a",
        "kill leader",
        "restart all",
        "partition n1 n2",
        "heal",
        "pause n3",
        "network loss 5%",
    ];
    for seed in 0..12 {
        let (mut rng, (recorder, mut recorded)) = (Rng::new(seed, 0), begin_recording(seed));
        for _ in 0..8 {
            idle(&mut recorded, *rng.pick(&[0, 10, 200, 1_500]).unwrap());
            // The cluster refuses some lines, such as one about a leader that it lacks.
            let _ = recorded.apply(Input::Console(rng.pick(&LINES).unwrap().to_string()));
        }
        let talk = recorder.finish(&recorded).unwrap();
        let (mut player, mut playground) = begin_lesson(talk.to_lesson().unwrap(), 1_000);
        for number in 1..=talk.steps.len() {
            finish(&mut player, &mut playground);
            let end = state(&player, &playground);
            assert_eq!(end.0.trouble, None, "{talk}");
            player.next(&mut playground);
            if number < talk.steps.len() {
                finish(&mut player, &mut playground);
                player.back(&mut playground);
                finish_job(&mut playground);
                assert_eq!(state(&player, &playground), end, "{talk}");
                player.next(&mut playground);
            }
        }
        assert_eq!(playground.recording(), recorded.recording(), "{talk}");
    }
}

#[test]
fn a_recording_from_a_step_keeps_the_steps_before_it() {
    let (mut talk, mut playground) = lecture(2);
    talk.steps[1].caption = "We write.".into();
    let recorder =
        WalkthroughRecorder::start_after_steps(talk.clone(), 2, &mut playground).unwrap();
    idle(&mut playground, 500);
    type_line(&mut playground, "get city");
    idle(&mut playground, 500);
    assert_eq!(recorder.status(&playground).last_action.as_deref(), Some("get city"));
    let again = recorder.finish(&playground).unwrap();
    assert_eq!((&again.steps[..2], again.steps.len()), (&talk.steps[..2], 3));
    assert!(again.steps[2].caption.contains("Oslo"), "{again}");

    playground.apply(Input::Seek(Time::ZERO)).unwrap();
    assert!(recorder.finish(&playground).unwrap_err().contains("gone back"));
}

#[test]
fn a_step_that_ended_too_early_grows_with_the_next_recording() {
    let (recorder, mut playground) = begin_recording(2);
    idle(&mut playground, 1_000);
    type_line(&mut playground, "set city Oslo");
    let early = recorder.finish(&playground).unwrap();
    let recorder =
        WalkthroughRecorder::start_after_steps(early.clone(), 2, &mut playground).unwrap();
    idle(&mut playground, 1_000);
    let stores = |talk: Walkthrough| -> Vec<_> {
        let played = LessonTranscript::run(&talk.to_lesson().unwrap()).into_all_steps().unwrap();
        played.iter().map(|step| step.view.nodes.iter().all(|node| node.store_len == 1)).collect()
    };
    assert_eq!(stores(early), [false, false]);
    assert_eq!(stores(recorder.finish(&playground).unwrap()), [false, true]);
}

#[test]
fn a_recording_goes_on_in_its_restored_run_and_in_no_other() {
    let (talk, mut playground) = lecture(2);
    for kept in [0, 2] {
        let recorder =
            WalkthroughRecorder::start_after_steps(talk.clone(), kept, &mut playground).unwrap();
        idle(&mut playground, 1_000);
        type_line(&mut playground, "kill n1");
        let again = WalkthroughRecorder::resume(talk.clone(), kept, &playground).unwrap();
        assert!(again.is_on(&playground));
        assert_eq!(again.finish(&playground).unwrap(), recorder.finish(&playground).unwrap());
    }
    assert!(WalkthroughRecorder::resume(talk, 2, &lecture(3).1).unwrap_err().contains("gone"));
}

#[test]
fn what_was_done_before_the_recording_becomes_a_talk() {
    let (talk, playground) = lecture(3);
    assert_eq!(WalkthroughRecorder::from_run(id(), &playground).finish(&playground), Ok(talk));
}

#[test]
fn a_step_that_is_out_of_place_is_named() {
    let text = format!("{HEAD}cluster 3\n#: a\nkill n1\n#: b\nrestart n1\n");
    let mut talk = Walkthrough::parse(&text).unwrap();
    talk.steps.swap(0, 1);
    let why = LessonTranscript::run(&talk.to_lesson().unwrap()).into_all_steps().unwrap_err();
    assert_eq!(why, "step 1 of the lesson can't be run: n1 is already running");
}

#[test]
fn a_copy_of_each_lesson_has_the_same_steps() {
    for entry in LESSONS {
        let (original, talk) =
            (Lesson::parse(entry.text).unwrap(), Walkthrough::parse(entry.text).unwrap());
        let copy = talk.copy(id()).to_lesson().unwrap();
        assert_eq!((copy.steps, copy.heading.after), (original.steps, original.heading.after));
        assert_eq!(copy.cluster_config, original.cluster_config);
    }
}

#[test]
fn whatever_is_typed_stays_text() {
    let texts = [
        "<script>\"'&",
        "五个节点 ¿sí? שלום",
        "#id x",
        "a\nkill n1",
        "a :: holds",
        "::",
        " ",
        "challenge",
    ];
    let (original, _) = lecture(1);
    for text in texts {
        let mut talk = original.clone();
        talk.steps[0].add_question();
        talk.steps[0].question.as_mut().unwrap().choices[0].label = text.into();
        talk.steps[1].commands.clear();
        (talk.title, talk.takeaways) = (text.into(), text.into());
        for step in &mut talk.steps {
            (step.caption, step.notes) = (text.into(), text.into());
        }
        let read = Walkthrough::parse(&talk.to_string()).unwrap();
        let shown = kvorum_playground::tidy(text, 100).unwrap_or("…".into());
        assert!(
            read.steps.iter().all(|step| step.caption == shown) && read.title == shown,
            "{read}"
        );
        talk.steps[1].commands.push("wait 0s".into());
        assert!(read.has_same_run_as(&talk), "{read}");
        assert!(!read.without_notes().to_string().contains("#note"));
    }
}

#[test]
fn a_marked_answer_is_right_without_a_command() {
    let text = format!(
        "{HEAD}cluster 3\n#predict How many?\n#choice One :: wrong\n#choice Two :: right\n"
    );
    let sheet = Worksheet::of(&Lesson::parse(&text).unwrap()).unwrap();
    assert_eq!(sheet.questions[0].right, 1);
}

#[test]
fn a_long_talk_is_refused_with_its_limits() {
    let talk = |steps: usize, wait| {
        format!("{HEAD}cluster 3\n{}", format!("#: a\nwait {wait}\n").repeat(steps))
    };
    let played = LessonTranscript::run(&Lesson::parse(&talk(200, "100ms")).unwrap())
        .into_all_steps()
        .unwrap();
    assert_eq!(played[199].span.1, Time::from_micros(20_000_000));
    for text in [talk(201, "100ms"), talk(11, "1m")] {
        let why = Lesson::parse(&text).unwrap_err().to_string();
        assert!(why.contains("200 steps, 64 kB, and 10 minutes of waiting"), "{why}");
    }
}

#[test]
fn a_mistake_says_what_to_write() {
    let captions = "cluster 3\n#: Three nodes.\nwait leader\n";
    assert!(CourseFile::is_meant(captions));
    assert!(CourseFile::parse(captions).unwrap_err().to_string().contains("no title"));
    let why = Lesson::parse(&format!("{HEAD}#caption a\n")).unwrap_err().to_string();
    assert!(why.contains("#:, #id, #chapter, #seeds, #note, #predict, #choice"), "{why}");
}

#[test]
fn stored_talks_and_links_of_version_1_open() {
    let stored = r##"{"version":1,"talks":[{"id":"t","text":"# T"}]}"##;
    let mut talks = StoredWalkthroughs::parse(stored).unwrap();
    assert_eq!(talks.to_text(), stored);
    talks.save(&id(), "a".into());
    talks.save(&Slug::new("t").unwrap(), "b".into());
    assert_eq!(talks.texts().collect::<Vec<_>>(), ["b", "a"]);

    let link = format!("https://example.org/?projector#{}", walkthrough_fragment(HEAD));
    assert_eq!(walkthrough_from_link(&link), Some(Ok(HEAD.to_string())));
    assert!(
        walkthrough_from_link(&link[..link.len() - 5]).unwrap().unwrap_err().contains("damaged")
    );
    assert_eq!(walkthrough_from_link("#run=1.AAAA"), None);
}

#[test]
fn captions_tell_what_a_change_of_the_network_or_the_members_leads_to() {
    let captions = |lines: &[&str]| {
        let (talk, _) = record(1, lines);
        let captions: Vec<_> = talk.steps.iter().map(|step| step.caption.clone()).collect();
        let played = LessonTranscript::run(&talk.to_lesson().unwrap()).into_all_steps().unwrap();
        assert_eq!(played.into_iter().map(|step| step.summary).collect::<Vec<_>>(), captions);
        captions[1..].to_vec()
    };
    assert_eq!(
        captions(&["partition leader", "heal", "add n6"]),
        [
            "The network is split: n3 is cut off from n1, n2, n4 and n5. n5 wins a majority of \
             the votes and becomes leader of term 2. n3 steps down after losing contact with a \
             majority.",
            "The network heals, and all links work again. n3 catches up with the leader, n5.",
            "n6 starts with an empty disk and joins the cluster. A majority is now 4 of 6 nodes.",
        ]
    );
    assert_eq!(
        captions(&["partition n1 n2 | n3 n4 | n5", "add n6 &"]),
        [
            "The network is split into 3 sides: n1 and n2; n3 and n4; n5. n3 steps down after \
             losing contact with a majority. n1, n2, n4 and n5 can't get enough votes to be \
             elected.",
            "n6 starts with an empty disk but hasn't joined the cluster yet.",
        ]
    );
    assert_eq!(
        captions(&["partition n1", "heal"]),
        [
            "The network is split: n1 is cut off from n2, n3, n4 and n5. n1 can't get enough \
             votes to be elected.",
            "The network heals, and all links work again. n1 follows n3 again.",
        ]
    );
}

#[test]
fn the_answer_key_has_no_caption_of_another_action() {
    let sheet = |claim: &str, next: &str| {
        let question = |node| {
            format!(
                "#predict Is {node} down?\n#choice Yes :: {claim}\n#choice No :: wrong\n\
                 kill {node}\n"
            )
        };
        let text =
            format!("{HEAD}cluster 5\n{}#: Next.\n{next}\n{}", question("n1"), question("n2"));
        let questions = Worksheet::of(&Lesson::parse(&text).unwrap()).unwrap().questions;
        (questions[0].after.clone(), questions[1].before.clone())
    };
    let next = || "Next.".to_string();
    for step in ["kill n3", "wait 1s"] {
        assert_eq!(sheet("right", step), (None, vec![next()]));
    }
    // In a written lesson, the next sentence often tells the outcome, so students don't get it.
    assert_eq!(sheet("n1 is down", "kill n3"), (None, vec![]));
    assert_eq!(sheet("n1 is down", "wait 1s"), (Some(next()), vec![]));
}
