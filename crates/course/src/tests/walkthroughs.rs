//! Recording, editing, storing, and replaying a teacher's walkthrough.

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, RealTime};
use kvorum_sim::cluster::ClusterConfig;

use super::*;

fn id() -> Slug {
    Slug::new("talk-1").unwrap()
}

fn begin_recording(seed: u64) -> (WalkthroughRecorder, Playground) {
    let mut playground = Playground::new(3, 1);
    let walkthrough = Walkthrough::new(id(), ClusterConfig { nodes: 5, seed });
    (WalkthroughRecorder::start_after_steps(walkthrough, 0, &mut playground).unwrap(), playground)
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

/// Records six steps: an election, a write, a leader crash, a partition, its healing, and a join.
fn record_lecture(seed: u64) -> (Walkthrough, Playground) {
    record(seed, &["set city Oslo", "kill leader", "partition leader", "heal", "add n6"])
}

#[test]
fn each_action_becomes_a_step_that_ends_with_its_last_effect() {
    let (walkthrough, _) = record_lecture(1);

    let captions: Vec<&str> = walkthrough.steps.iter().map(|step| step.caption.as_str()).collect();
    assert_eq!(captions.len(), 6, "the first election and five actions: {walkthrough}");
    expect![[r#"
        n3 hasn't heard from a leader for a while, so it checks whether it could win an election. n3 wins a majority of the votes and becomes leader of term 1.
        You sent `set city Oslo` to n1. Saved: `city = Oslo`.
        n3 is killed and loses everything that wasn't saved to disk. n2 wins a majority of the votes and becomes leader of term 2.
        The network is split: n2 is cut off from n1, n3, n4 and n5. n4 wins a majority of the votes and becomes leader of term 3. n2 steps down after losing contact with a majority.
        The network heals, and all links work again. n2 catches up with the leader, n4.
        n6 starts with an empty disk and joins the cluster. A majority is now 4 of 6 nodes."#]].assert_eq(&captions.join("\n"));

    // The steps leave out the three idle seconds, but the write still reaches every node.
    let steps = LessonTranscript::run(&walkthrough.to_lesson().unwrap()).into_all_steps().unwrap();
    for step in &steps {
        assert!(step.span.1.since(step.span.0) < Duration::from_millis(1_500), "{walkthrough}");
    }
    assert!(steps[1].view.nodes.iter().all(|node| node.store_len == 1), "{walkthrough}");

    // A replay summarizes each step just as the recorder did.
    assert_eq!(steps.iter().map(|step| step.summary.as_str()).collect::<Vec<_>>(), captions);
}

#[test]
fn replaying_a_walkthrough_forward_and_backward_reproduces_the_recorded_run() {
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
        // Record eight random commands with random pauses.
        let mut rng = Rng::new(seed, 0);
        let (recorder, mut recorded) = begin_recording(seed);
        for _ in 0..8 {
            idle(&mut recorded, *rng.pick(&[0, 10, 200, 1_500]).unwrap());
            // The cluster rejects some lines, such as `kill leader` when there's no leader.
            let _ = recorded.apply(Input::Console(rng.pick(&LINES).unwrap().to_string()));
        }
        let walkthrough = recorder.finish(&recorded).unwrap();

        let (mut player, mut playground) = begin_lesson(walkthrough.to_lesson().unwrap());
        for number in 1..=walkthrough.steps.len() {
            finish_step(&mut player, &mut playground);
            let end = state(&player, &playground);
            assert_eq!(end.0.trouble, None, "{walkthrough}");

            // Going back from the next step restores the end of this one.
            player.next(&mut playground);
            if number < walkthrough.steps.len() {
                finish_step(&mut player, &mut playground);
                player.back(&mut playground);
                finish_job(&mut playground);
                assert_eq!(state(&player, &playground), end, "{walkthrough}");
                player.next(&mut playground);
            }
        }

        assert_eq!(playground.recording(), recorded.recording(), "{walkthrough}");
    }
}

#[test]
fn recording_from_a_step_keeps_the_earlier_steps() {
    let (mut walkthrough, mut playground) = record_lecture(2);
    walkthrough.steps[1].caption = "We write.".into();

    // Keep the election and the write, and record a read after them.
    let recorder =
        WalkthroughRecorder::start_after_steps(walkthrough.clone(), 2, &mut playground).unwrap();
    idle(&mut playground, 500);
    type_line(&mut playground, "get city");
    idle(&mut playground, 500);
    assert_eq!(recorder.status(&playground).last_action.as_deref(), Some("get city"));

    let rerecorded = recorder.finish(&playground).unwrap();
    assert_eq!((&rerecorded.steps[..2], rerecorded.steps.len()), (&walkthrough.steps[..2], 3));
    expect!["You sent `get city` to n3. Read: `city = Oslo`."]
        .assert_eq(&rerecorded.steps[2].caption);

    // The recording can't be finished after seeking to before its start.
    playground.apply(Input::Seek(Time::ZERO)).unwrap();
    expect!["You've gone back to a point before the recording started. Move forward on the timeline, or cancel the recording."].assert_eq(&recorder.finish(&playground).unwrap_err());
}

#[test]
fn continuing_a_recording_extends_a_step_that_was_cut_short() {
    // Stop recording right after a write, before it's replicated.
    let (recorder, mut playground) = begin_recording(2);
    idle(&mut playground, 1_000);
    type_line(&mut playground, "set city Oslo");
    let cut_short = recorder.finish(&playground).unwrap();

    // Keep both steps, and record for another second.
    let recorder =
        WalkthroughRecorder::start_after_steps(cut_short.clone(), 2, &mut playground).unwrap();
    idle(&mut playground, 1_000);

    let is_replicated_by_step = |walkthrough: Walkthrough| -> Vec<_> {
        let steps =
            LessonTranscript::run(&walkthrough.to_lesson().unwrap()).into_all_steps().unwrap();
        steps.iter().map(|step| step.view.nodes.iter().all(|node| node.store_len == 1)).collect()
    };
    assert_eq!(is_replicated_by_step(cut_short), [false, false]);
    assert_eq!(is_replicated_by_step(recorder.finish(&playground).unwrap()), [false, true]);
}

#[test]
fn a_recording_can_be_resumed_only_in_its_own_run() {
    let (walkthrough, mut playground) = record_lecture(2);
    for kept_steps in [0, 2] {
        let recorder = WalkthroughRecorder::start_after_steps(
            walkthrough.clone(),
            kept_steps,
            &mut playground,
        )
        .unwrap();
        idle(&mut playground, 1_000);
        type_line(&mut playground, "kill n1");

        let resumed =
            WalkthroughRecorder::resume(walkthrough.clone(), kept_steps, &playground).unwrap();
        assert!(resumed.is_on(&playground));
        assert_eq!(resumed.finish(&playground).unwrap(), recorder.finish(&playground).unwrap());
    }

    // A run with another seed is rejected.
    let (_, other_run) = record_lecture(3);
    expect!["Recording stopped because the run you were recording is gone."]
        .assert_eq(&WalkthroughRecorder::resume(walkthrough, 2, &other_run).unwrap_err());
}

#[test]
fn converting_an_existing_run_gives_the_same_walkthrough_as_recording_it() {
    let (walkthrough, playground) = record_lecture(3);
    assert_eq!(
        WalkthroughRecorder::from_run(id(), &playground).finish(&playground),
        Ok(walkthrough)
    );
}

#[test]
fn a_named_clients_request_is_recorded_without_waiting_for_its_response() {
    let (walkthrough, _) = record(1, &["client Ada add", "as Ada set a 1"]);

    let commands = &walkthrough.steps[2].commands;
    assert!(commands.contains(&"as Ada set a 1 &".to_string()), "{walkthrough}");
}

#[test]
fn the_error_for_a_step_that_cannot_run_names_the_step() {
    let text = format!("{HEAD}cluster 3\n#: a\nkill n1\n#: b\nrestart n1\n");
    let mut walkthrough = Walkthrough::parse(&text).unwrap();

    // Now n1 is restarted before it's killed.
    walkthrough.steps.swap(0, 1);
    let error =
        LessonTranscript::run(&walkthrough.to_lesson().unwrap()).into_all_steps().unwrap_err();

    assert_eq!(error, "step 1 of the lesson can't be run: n1 is already running");
}

#[test]
fn a_copy_of_each_lesson_has_the_same_steps() {
    for entry in LESSONS {
        let original = Lesson::parse(entry.text).unwrap();
        let walkthrough = Walkthrough::parse(entry.text).unwrap();

        let copy = walkthrough.copy(id()).to_lesson().unwrap();

        assert_eq!((copy.steps, copy.heading.after), (original.steps, original.heading.after));
        assert_eq!(copy.cluster_config, original.cluster_config);
    }
}

#[test]
fn text_in_the_editor_is_never_parsed_as_a_command_or_directive() {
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
    let (original, _) = record_lecture(1);
    for text in texts {
        // Put the text in a choice, the title, the takeaways, and every caption and note.
        let mut walkthrough = original.clone();
        walkthrough.steps[0].add_question();
        walkthrough.steps[0].question.as_mut().unwrap().choices[0].label = text.into();
        walkthrough.steps[1].commands.clear();
        (walkthrough.title, walkthrough.takeaways) = (text.into(), text.into());
        for step in &mut walkthrough.steps {
            (step.caption, step.notes) = (text.into(), text.into());
        }

        let reparsed = Walkthrough::parse(&walkthrough.to_string()).unwrap();
        let tidied = kvorum_playground::tidy(text, 100).unwrap_or("…".into());
        assert!(
            reparsed.steps.iter().all(|step| step.caption == tidied) && reparsed.title == tidied,
            "{reparsed}"
        );

        // The commands are unchanged, except that an empty step is written as `wait 0s`.
        walkthrough.steps[1].commands.push("wait 0s".into());
        assert!(reparsed.has_same_run_as(&walkthrough), "{reparsed}");
        assert!(!reparsed.without_notes().to_string().contains("#note"));
    }
}

#[test]
fn a_question_with_a_choice_marked_right_needs_no_commands() {
    let text = format!(
        "{HEAD}cluster 3\n#predict How many?\n#choice One :: wrong\n#choice Two :: right\n"
    );

    let sheet = Worksheet::of(&Lesson::parse(&text).unwrap()).unwrap();
    assert_eq!(sheet.questions[0].right, 1);
}

#[test]
fn a_walkthrough_is_limited_to_200_steps_and_10_minutes() {
    let source = |steps: usize, wait| {
        format!("{HEAD}cluster 3\n{}", format!("#: a\nwait {wait}\n").repeat(steps))
    };

    // All 200 steps run, which takes 20 seconds.
    let steps = LessonTranscript::run(&Lesson::parse(&source(200, "100ms")).unwrap())
        .into_all_steps()
        .unwrap();
    assert_eq!(steps[199].span.1, Time::from_micros(20_000_000));

    let errors = [source(201, "100ms"), source(11, "1m")]
        .map(|text| Lesson::parse(&text).unwrap_err().to_string());
    expect![[r#"
        it is too long: the limits are 200 steps, 64 KiB, and 10 minutes of waiting in total
        it is too long: the limits are 200 steps, 64 KiB, and 10 minutes of waiting in total"#]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn a_script_with_captions_but_no_title_is_reported_as_an_incomplete_lesson() {
    let text = "cluster 3\n#: Three nodes.\nwait leader\n";

    assert!(CourseFile::is_meant(text));
    expect![[r#"
        it has no title: a first line such as `# Stale read`
        it has no `#id`: below the title and the summary, write lines such as `#id my-lesson` and `#chapter mine`
        it has no `#chapter`: below the title and the summary, write lines such as `#id my-lesson` and `#chapter mine`"#]].assert_eq(&CourseFile::parse(text).unwrap_err().to_string());
}

#[test]
fn the_error_for_an_unknown_directive_lists_the_valid_ones() {
    let error = Lesson::parse(&format!("{HEAD}#caption a\ncluster 3\n#: a\n")).unwrap_err();

    expect!["line 5, column 1: expected a lesson directive: #:, #id, #chapter, #seeds, #note, #predict, #choice, #feedback, #because, #show, #challenge, #goal, #allow, #forbid, #limit, #within, #hint, #solution, #after (a comment needs a space after `#`), found `#caption`"].assert_eq(&error.to_string());
}

#[test]
fn version_1_storage_can_be_read_and_updated() {
    let stored = r##"{"version":1,"talks":[{"id":"t","text":"# T"}]}"##;
    let mut walkthroughs = StoredWalkthroughs::parse(stored).unwrap();
    assert_eq!(walkthroughs.to_text(), stored);

    // A new ID is added at the end, and an existing one is replaced in place.
    walkthroughs.save(&id(), "a".into());
    walkthroughs.save(&Slug::new("t").unwrap(), "b".into());
    assert_eq!(walkthroughs.texts().collect::<Vec<_>>(), ["b", "a"]);
}

#[test]
fn a_link_yields_its_walkthrough_unless_it_is_truncated_or_of_another_kind() {
    let link = format!("https://example.org/?projector#{}", walkthrough_fragment(HEAD));
    assert_eq!(walkthrough_from_link(&link), Some(Ok(HEAD.to_string())));
    expect!["This lesson link is damaged. Check that you copied all of it."]
        .assert_eq(walkthrough_from_link(&link[..link.len() - 5]).unwrap().unwrap_err());
    assert_eq!(walkthrough_from_link("#run=1.AAAA"), None);
}

#[test]
fn captions_describe_the_effects_of_partitions_and_membership_changes() {
    // Records the commands, and returns the captions that follow the first election.
    let captions = |lines: &[&str]| {
        let (walkthrough, _) = record(1, lines);
        let captions: Vec<_> = walkthrough.steps.iter().map(|step| step.caption.clone()).collect();
        let steps =
            LessonTranscript::run(&walkthrough.to_lesson().unwrap()).into_all_steps().unwrap();
        assert_eq!(steps.into_iter().map(|step| step.summary).collect::<Vec<_>>(), captions);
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

/// Builds a worksheet from two questions and a step between them, captioned "Next." Returns the
/// caption in the first question's answer key, and the captions printed above the second question.
fn worksheet_captions(claim: &str, command_between: &str) -> (Option<String>, Vec<String>) {
    let question = |node| {
        format!(
            "#predict Is {node} down?\n#choice Yes :: {claim}\n#choice No :: wrong\nkill {node}\n"
        )
    };
    let text = format!(
        "{HEAD}cluster 5\n{}#: Next.\n{command_between}\n{}",
        question("n1"),
        question("n2")
    );
    let questions = Worksheet::of(&Lesson::parse(&text).unwrap()).unwrap().questions;
    (questions[0].after.clone(), questions[1].before.clone())
}

#[test]
fn a_worksheet_prints_the_caption_after_a_question_with_a_marked_answer() {
    for command in ["kill n3", "wait 1s"] {
        let (in_answer_key, printed) = worksheet_captions("right", command);

        assert_eq!(in_answer_key, None);
        assert_eq!(printed, ["Next."]);
    }
}

/// The caption after a prediction often gives its outcome away.
#[test]
fn a_worksheet_hides_the_caption_after_a_prediction() {
    // If the step only waits, its caption is about the outcome, so it goes in the answer key.
    assert_eq!(worksheet_captions("n1 is down", "wait 1s"), (Some("Next.".to_string()), vec![]));

    // The caption of another action doesn't belong there, but the next question needs its events.
    let recap = "n3 is killed and loses everything that wasn't saved to disk.".to_string();
    assert_eq!(worksheet_captions("n1 is down", "kill n3"), (None, vec![recap]));
}

#[test]
fn a_caption_that_needs_several_lines_is_written_whole() {
    let line = format!("#: {}\n", "word ".repeat(100));
    let text = format!("# Long\n#\n#id long\n#chapter mine\ncluster 3\n{line}{line}wait leader\n");
    let walkthrough = Walkthrough::parse(&text).unwrap();

    let written = Walkthrough::parse(&walkthrough.to_string()).unwrap();

    assert_eq!(written.steps[0].caption.split(' ').count(), 200);
}
