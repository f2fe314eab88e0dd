//! How a lesson's run starts: with its simulation version, and with the commands above its steps.

use kvorum_playground::Playground;
use kvorum_raft::{NodeId, SimulationVersion};
use kvorum_sim::cluster::ClusterConfig;

use super::{HEAD, begin_lesson_text, finish_job, type_line};
use crate::{Lesson, LessonTranscript, Slug, StepProblem, Walkthrough, WalkthroughRecorder};

fn lesson_with_setup() -> String {
    format!(
        "{HEAD}cluster 3 seed 7\nwait leader\nset color blue\nclient Ada add\n\
         #predict Why?\n#choice A :: right\n#choice B :: wrong\nkill n1\n"
    )
}

fn version(number: u64) -> SimulationVersion {
    SimulationVersion::numbered(number).unwrap()
}

#[test]
fn the_setup_has_run_when_the_first_step_begins() {
    let (player, playground) = begin_lesson_text(&lesson_with_setup());

    let caption = player.caption(&playground);
    assert_eq!((caption.number, caption.of, caption.asks()), (1, 1, true));
    assert_eq!(playground.cluster().leader(), Some(NodeId(3)));
    assert_eq!(playground.view().clients.len(), 1);
    assert!(!playground.is_playing());
}

#[test]
fn going_back_in_the_first_step_keeps_the_setup() {
    let (mut player, mut playground) = begin_lesson_text(&lesson_with_setup());
    let after_setup = playground.digest();
    player.answer(Some(0), &mut playground);

    player.back(&mut playground);
    finish_job(&mut playground);

    assert_eq!(playground.digest(), after_setup);
    assert_eq!(playground.view().clients.len(), 1);
}

#[test]
fn the_first_summary_leaves_out_the_setup() {
    let lesson = Lesson::parse(&lesson_with_setup()).unwrap();

    let summary = &LessonTranscript::run(&lesson).steps[0].summary;

    assert!(summary.contains("n1") && !summary.contains("Ada"), "{summary}");
}

#[test]
fn a_failed_setup_is_the_problem_of_the_first_step() {
    let (player, playground) =
        begin_lesson_text(&format!("{HEAD}cluster 3\nrestart n1\n#: A\nkill n2\n"));

    let reason = "a setup command can't be run: n1 is already running".to_string();
    assert_eq!(player.trouble(), Some(&StepProblem::Refused(reason)));
    assert!(playground.recording().actions.is_empty());
}

#[test]
fn the_setup_counts_toward_the_time_limit_and_may_load_a_program() {
    let parse = |setup| Lesson::parse(&format!("{HEAD}cluster 3\n{setup}\n#: A\nwait 1s\n"));

    assert!(parse("wait 10m").is_err());
    assert!(parse("program example paxos").unwrap().has_program());
}

#[test]
fn the_setup_survives_editing_and_recording_the_steps_again() {
    let original = Lesson::parse(&lesson_with_setup()).unwrap();
    let editable = Walkthrough::parse(&lesson_with_setup()).unwrap();
    assert_eq!(editable.to_lesson().unwrap(), original);

    let mut playground = Playground::new(1, 1);
    let recorder = WalkthroughRecorder::start_after_steps(editable, 0, &mut playground).unwrap();
    type_line(&mut playground, "client Ada pause");
    let recorded = recorder.finish(&playground).unwrap();

    assert_eq!(recorded.to_lesson().unwrap().setup, original.setup);
    assert_eq!(recorded.steps[0].commands, ["client Ada pause"]);
}

#[test]
fn a_lesson_runs_with_the_simulation_version_that_it_names_or_else_with_version_4() {
    for (cluster_line, number) in [("cluster 3 behavior 2", 2), ("cluster 3", 4)] {
        let text = format!("{HEAD}{cluster_line}\n#: A\nwait leader\n");

        let (_, playground) = begin_lesson_text(&text);

        assert_eq!(playground.simulation_version(), version(number));
        let saved = Walkthrough::parse(&text).unwrap().to_string();
        assert!(saved.contains(&format!(" behavior {number}\n")), "{saved}");
    }
}

#[test]
fn a_run_that_becomes_a_lesson_keeps_its_simulation_version() {
    let mut playground = Playground::new(1, 1);
    playground.start_new_cluster(ClusterConfig { nodes: 3, seed: 1 }, Some(version(2)));
    type_line(&mut playground, "kill n1");

    let recorder = WalkthroughRecorder::from_run(Slug::new("t").unwrap(), &playground);

    let lesson = recorder.finish(&playground).unwrap().to_lesson().unwrap();
    assert_eq!(lesson.simulation_version, version(2));
}

#[test]
fn a_lesson_that_the_editor_saved_without_a_version_still_counts_as_edited() {
    let saved = format!("{HEAD}cluster 3 seed 1\n\n#: A\nheal\n");
    let editable = Walkthrough::parse(&saved).unwrap();

    assert!(editable.is_written_as(&saved));
    assert!(editable.is_written_as(&editable.to_string()));
    assert!(!editable.is_written_as(&saved.replace("\n\n", "\n")));
}
