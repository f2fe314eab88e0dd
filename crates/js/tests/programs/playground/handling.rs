//! The playground's controls work on nodes that run programs, in any order.

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_playground::{
    Archive, Bookmark, DiffBase, Exportable, Format, Input, Playground, Problem,
};
use kvorum_raft::NodeId;
use kvorum_script::Question;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;

use crate::playground::{
    FAILS_ON_REQUEST, PRIMARY_BACKUP, RAFT, after_script, apply_and_finish, event_log, run_script,
    running_on,
};

/// Console commands. `N` is replaced with a random node, and `M` with a message in flight.
const COMMANDS: &str = "kill N; kill N torn; restart N; restart N; wipe N; pause N; resume N; \
    partition N; heal; cut n1 -> n2; timeout N; network loss 10%; link n2 -> n3 latency 40ms; \
    clock N rate 1.2; disk N fsync 30ms; disk N full; disk N lies; disk N ok; cpu N 2ms; chaos \
    50%; chaos off; clients 2 keys 2 writes 50% every 100ms; clients off; set a b; get a; drop M; \
    delay M 20ms; duplicate M; deliver M";

/// Every console command and time-travel control, once each, in random order.
fn shuffled_inputs(rng: &mut Rng) -> Vec<Input> {
    let lines = COMMANDS.split("; ").map(|line| Input::Console(line.to_string()));
    let others = [
        Input::Step,
        Input::StepBack,
        Input::Undo,
        Input::Fork,
        Input::Pin(true),
        Input::Compare(Some(0)),
        Input::Seek(Time::from_micros(400_000)),
    ];
    let mut inputs: Vec<Input> = lines.chain(others).collect();
    inputs.sort_by_cached_key(|_| rng.range(0..=u64::MAX));
    inputs
}

/// Everything that the page shows of the current instant.
fn visible_state(playground: &Playground) -> String {
    let view = playground.view();
    let cluster = (
        view.summary,
        view.nodes,
        view.committed,
        playground.checks(),
        playground.still_facts(),
        playground.messages(9),
    );
    format!(
        "{} {cluster:?} {:?} {}",
        playground.digest(),
        playground.spacetime(),
        event_log(playground)
    )
}

/// Applies every input in random order. Then checks that the resulting run can be explained,
/// exported, reopened, and rewound.
fn assert_every_control_works(mut playground: Playground, seed: u64) {
    let mut rng = Rng::new(seed, 0);
    let mut checkpoints = Vec::new();
    let mut accepted = 0;
    run_script(&mut playground, "wait 400ms");

    for mut input in shuffled_inputs(&mut rng) {
        if let Input::Console(line) = &mut input {
            let message = playground.messages(1).0.first().map_or(1, |message| message.id);
            *line = line
                .replace('N', &format!("n{}", rng.range(1..=3)))
                .replace('M', &format!("m{message}"));
        }

        // In a random order, some inputs don't apply, such as restarting a running node.
        match apply_and_finish(&mut playground, input.clone()) {
            Ok(()) => accepted += 1,
            Err(problem) => assert!(
                matches!(problem, Problem::Refused(_) | Problem::NoBranch),
                "{input:?}: {problem}"
            ),
        }

        run_script(&mut playground, "wait 60ms");
        checkpoints.push((playground.spot(), visible_state(&playground)));
        assert_pictures_can_be_drawn(&playground);
    }
    assert!(accepted > 20, "only {accepted} inputs were accepted");

    assert_explanations_and_exports_work(&mut playground);

    // Both a link and an archive reopen the run in the same state.
    let link = Bookmark::parse(&playground.bookmark().to_fragment()).unwrap();
    for archive in [link.into(), Archive::parse(&playground.archive().to_string()).unwrap()] {
        let mut opened = Playground::new(1, 0);
        apply_and_finish(&mut opened, Input::open(archive)).unwrap();
        assert_eq!(visible_state(&opened), visible_state(&playground));
    }

    // Rewinding to a checkpoint shows what was visible then.
    for (spot, expected) in checkpoints.into_iter().rev().step_by(5) {
        apply_and_finish(&mut playground, Input::Return(spot)).unwrap();
        assert_eq!(visible_state(&playground), expected, "seed {seed}, {spot:?}");
    }
}

fn assert_pictures_can_be_drawn(playground: &Playground) {
    for compared in [(None, DiffBase::Pin), (None, DiffBase::Node(NodeId(1)))] {
        let options = PictureOptions { compared, ..PictureOptions::default() };
        let drawn = Picture::ALL
            .iter()
            .filter(|picture| picture.draw(playground, &options, "").is_ok())
            .count();
        assert!(drawn >= 4, "only {drawn} pictures could be drawn");
    }
}

/// Also checks that they don't quote the program, whose source always contains `start(node)`.
fn assert_explanations_and_exports_work(playground: &mut Playground) {
    let broken = playground
        .checks()
        .into_iter()
        .filter(|it| it.is_violated())
        .map(|it| Question::Broken(it.property));
    for question in broken.chain([1, 2, 3].map(Question::Role)) {
        apply_and_finish(playground, Input::Why(question)).unwrap();
        let answer = playground.explanation().unwrap().answer.clone().unwrap();
        assert!(answer.iter().all(|step| !step.text.contains("start(node)")));
    }

    for format in Format::ALL {
        assert!(!playground.export(format).finish().unwrap().contains("start(node)"));
    }

    assert!(!playground.storyboard().finish().instants.is_empty());
    let mut film = playground.film((Time::ZERO, playground.now()), 2);
    while !film.is_whole() {
        film.advance();
    }
}

#[test]
fn every_control_works_on_a_raft_program() {
    assert_every_control_works(running_on(&[], RAFT), 1);
}

#[test]
fn every_control_works_on_a_mixed_cluster() {
    assert_every_control_works(running_on(&[1, 3], RAFT), 2);
}

#[test]
fn every_control_works_on_programs_that_are_not_raft() {
    assert_every_control_works(running_on(&[], PRIMARY_BACKUP), 3);
    assert_every_control_works(running_on(&[], FAILS_ON_REQUEST), 4);
}

/// Commands that need every node to run the built-in Raft.
const CLUSTER_COMMANDS: [&str; 5] =
    ["add n4", "remove n1", "demote n1", "transfer n2", "snapshot n2"];

/// Commands that configure whichever nodes run the built-in Raft.
const SETTING_COMMANDS: [&str; 2] = ["rule step-down off", "timing heartbeat 20ms"];

#[test]
fn commands_for_the_built_in_raft_are_rejected_if_every_node_runs_a_program() {
    let mut playground = running_on(&[], RAFT);

    let mut rejections = Vec::new();
    for line in CLUSTER_COMMANDS.into_iter().chain(SETTING_COMMANDS) {
        let result = apply_and_finish(&mut playground, Input::Console(line.to_string()));
        rejections.push(format!("{line}: {}\n", result.unwrap_err()));
    }

    expect![[r#"
        add n4: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        remove n1: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        demote n1: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        transfer n2: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        snapshot n2: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        rule step-down off: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
        timing heartbeat 20ms: this only works with Kvorum's built-in Raft, but the nodes are running a custom program
    "#]].assert_eq(&rejections.concat());
}

#[test]
fn a_mixed_cluster_accepts_raft_settings_but_not_commands_for_the_whole_cluster() {
    let mut playground = running_on(&[1], RAFT);
    let mut enter =
        |line: &str| apply_and_finish(&mut playground, Input::Console(line.to_string()));

    for line in CLUSTER_COMMANDS {
        assert!(enter(line).is_err(), "{line}");
    }
    for line in SETTING_COMMANDS {
        assert_eq!(enter(line), Ok(()), "{line}");
    }
}

#[test]
fn messages_about_loading_a_program_do_not_quote_its_source() {
    let mut playground = after_script(FAILS_ON_REQUEST, "wait 10ms");

    // The console only gives the program's length.
    let action = Action::Program { nodes: vec![NodeId(2)], source: Source::new(PRIMARY_BACKUP) };
    apply_and_finish(&mut playground, Input::Console(action.to_string())).unwrap();
    let confirmation = playground.console(0).next_back().unwrap();
    expect!["done: program n2 (19 lines)"].assert_eq(&confirmation.text);
    assert!(playground.console(0).all(|line| line.text.len() < 100));

    // Undoing the action doesn't quote the source.
    run_script(&mut playground, "wait 10ms");
    apply_and_finish(&mut playground, Input::Undo).unwrap();
    expect!["Your last step was undone."].assert_eq(&playground.remark().unwrap().text);

    // Neither does comparing the branches with and without the action.
    run_script(&mut playground, "wait 10ms");
    apply_and_finish(&mut playground, Input::Compare(Some(0))).unwrap();
    assert!(!format!("{:?}", playground.view()).contains("start(node)"));
}

#[test]
fn keyframes_are_thinned_to_keep_program_data_within_64_megabytes() {
    // n1 and n2 each hold 2 MB, both in memory and on disk.
    let large = r#"({ start(node) { this.data = new Array(40).fill("x".repeat(50000)); node.save(this.data); } })"#;
    let mut playground = running_on(&[1, 2], large);
    assert_eq!(event_log(&playground), "");

    // Let n3 and the clients generate events until the keyframes' total size drops.
    run_script(&mut playground, "pause n1; pause n2; clients 20 keys 1 writes 0% every 10ms");
    let mut sizes_mb = vec![0];
    while sizes_mb.is_sorted() && playground.instant().events < 20_000 {
        run_script(&mut playground, "wait 1s");
        sizes_mb.push(playground.kept_program_bytes() >> 20);
    }

    assert!(!sizes_mb.is_sorted(), "the size never dropped: {sizes_mb:?}");
    assert!(sizes_mb.iter().all(|size| *size <= 64), "{sizes_mb:?}");
}
