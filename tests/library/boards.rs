//! The blackboard against the real Raft: each story leads to its logs, and the logs of real runs
//! are never called impossible.

#![expect(clippy::unwrap_used, reason = "a test that fails says where")]

use kvorum_board::{Board, Ending, FIGURES, Fate, Log};
use kvorum_course::{Lesson, LessonTranscript};
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Duration;
use kvorum_playground::view::RaftDeviation;
use kvorum_playground::{Input, Playground};
use kvorum_practice::blackboard_exercise;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_script::{Runner, parse_script};
use kvorum_search::Fault;
use kvorum_sim::cluster::{Action, Cluster, ClusterConfig, Hold, Operation, Server, Timing};
use test_support::sweep;

fn logs_of(cluster: &Cluster) -> Vec<Log> {
    let terms = |server: &Server| {
        let log = server.node().map_or(&server.disk().durable().log, |node| node.log());
        log.entries().iter().map(|entry| u8::try_from(entry.term.0).unwrap()).collect()
    };
    cluster.servers().map(terms).collect()
}

fn text_of(logs: &[Log]) -> String {
    let row = |log: &Log| log.iter().map(|term| format!("{term} ")).collect::<String>() + "-";
    logs.iter().map(row).collect::<Vec<_>>().join(" / ")
}

/// Plays a story, which checks its own last logs, and returns them.
fn play(script: &str) -> Vec<Log> {
    let mut runner = Runner::default();
    assert_eq!(runner.run_script(&format!("{script}\nexpect holds")), Ok(()), "{script}");
    let cluster = runner.run().cluster();
    assert_eq!(cluster.request_traces().count(), 0, "{script}");
    assert!(cluster.is_paper() && !cluster.is_modified());
    logs_of(cluster)
}

/// Plays the history of a possible board, and both endings of its first `entries` entries that are
/// not safe.
fn prove(board: &Board, entries: usize) {
    let explanation = board.explain();
    let story = explanation.story().unwrap_or_else(|| panic!("{board}: {}", explanation.reason()));
    assert_eq!(play(&story.text), board.logs());
    assert_eq!(Lesson::parse(&story.text).err(), None, "{board}");
    for entry in explanation.unsafe_entries().iter().take(entries) {
        let prefix = &board.logs()[entry.square.node][..=entry.square.index];
        let copies = |ending| {
            let logs = play(&explanation.story_with(ending, entry.square)?.text);
            Some(logs.iter().filter(|log| log.starts_with(prefix)).count())
        };
        assert_eq!(copies(Ending::Lost), Some(0), "{board}");
        let is_on_majority = |copies| 2 * copies > board.logs().len();
        assert_eq!(
            copies(Ending::Committed).is_some_and(is_on_majority),
            entry.fate == Fate::Committable,
            "{board}"
        );
    }
}

/// The logs of one of the blackboard's exercises, with every node running.
fn exercise(seed: u64) -> Board {
    Board::parse(&blackboard_exercise(seed).replace(" down", "")).unwrap()
}

#[test]
fn figures_exercises_and_extreme_boards_are_played_to_their_logs() {
    let staircase: Vec<Log> = (0..9).map(|node| (1..=20 - node).collect()).collect();
    let texts = [
        "5 6 7 / 5 8 / 5 8",
        "1 / 1 / 2 / 2 / 3",
        "1 2 4 / 1 2 4 / 1 2 2 5 / 1 3 / 1",
        "1 2 2 5 / 1 2 2 5 / 1 2 2 5 / 1 2 4 / 1 3 / 1 / 1",
        "- / - / -",
        "3 3 7",
        "2 4 / 2",
        "1 2 down / 1 / 1 down",
        &text_of(&staircase),
        &text_of(&vec![(1..=20).collect(); 9]),
    ];
    for text in texts.into_iter().chain(FIGURES.map(|figure| figure.text)) {
        prove(&Board::parse(text).unwrap(), usize::MAX);
    }
    let is_possible = |board: &Board| board.explain().is_possible() == Some(true);
    (0..100).map(exercise).filter(is_possible).for_each(|board| prove(&board, usize::MAX));
}

#[test]
fn every_possible_small_board_is_played_to_its_logs() {
    for (nodes, terms, longest, possible) in [(3, 4, 3, 1_983), (5, 3, 2, 875)] {
        let mut logs = vec![Log::new()];
        for term in 1..=terms {
            let grow = |log: &Log| {
                (log.len()..=longest)
                    .map(|length| [&log[..], &vec![term; length - log.len()]].concat())
                    .collect::<Vec<_>>()
            };
            logs = logs.iter().flat_map(grow).collect();
        }
        let mut sets = vec![Vec::<Log>::new()];
        for _ in 0..nodes {
            let later = |set: &Vec<Log>| {
                let later = logs.iter().filter(|log| set.last().is_none_or(|last| last <= *log));
                later.map(|log| [set.clone(), vec![log.clone()]].concat()).collect::<Vec<_>>()
            };
            sets = sets.iter().flat_map(later).collect();
        }
        let boards = sets.iter().map(|set| Board::parse(&text_of(set)).unwrap());
        let boards: Vec<Board> =
            boards.filter(|it| it.explain().is_possible() == Some(true)).collect();
        assert_eq!(boards.len(), possible);
        sweep::sample(7, &boards).for_each(|board| prove(board, 0));
    }
}

/// The logs of the paper's Raft after random timeouts, writes, partitions and crashes, at the last
/// instant within a board's limits.
fn random_run(seed: u64) -> Vec<Log> {
    let mut rng = Rng::new(seed, 0);
    let nodes = [3, 4, 5, 5, 5, 6, 7, 7, 9][rng.range(0..=8) as usize];
    let mut cluster = Cluster::new(ClusterConfig { nodes, seed });
    cluster.be_quiet();
    let batch =
        Action::Timing(Timing { batch: Some(rng.range(1..=3) as u32), ..Timing::default() });
    for action in Action::choose_raft(true).iter().chain([&batch]) {
        cluster.apply(action).unwrap();
    }
    let write = Operation::Write(Command::Set {
        key: Key::new("x").unwrap(),
        value: Value::new("1").unwrap(),
    });
    let mut logs = logs_of(&cluster);
    for _ in 0..rng.range(20..=80) {
        let node = NodeId(rng.range(1..=nodes.into()) as u32);
        let leader = cluster.leader().unwrap_or(node);
        let action = match rng.range(0..=12) {
            0..=4 => Action::Request {
                client: ClientId::ONCE,
                operation: write.clone(),
                via: Some(leader),
            },
            5 | 6 => Action::Timeout(node),
            7 | 8 | 12 => Action::Partition(vec![
                (1..=nodes)
                    .map(NodeId)
                    .filter(|it| *it == leader || rng.range(0..=3) == 0)
                    .collect(),
            ]),
            9 => Action::Heal,
            10 => Action::Kill(leader),
            _ => Action::Restart(node),
        };
        // Some random actions make no sense, and are refused.
        let _ = cluster.apply(&action);
        let until = cluster.now() + Duration::from_millis(rng.range(0..=50));
        while cluster.next_time().is_some_and(|next| next <= until) {
            cluster.step();
        }
        cluster.rest_until(until);
        let now = logs_of(&cluster);
        if now.iter().any(|log| log.len() > 20 || log.last() > Some(&20)) {
            break;
        }
        logs = now;
    }
    logs
}

#[test]
fn the_logs_of_random_runs_are_never_impossible() {
    let (mut undecided, mut with_conflicts) = (0, 0);
    let runs = sweep::size(2_000, 10_000);
    for seed in 0..runs {
        let board = Board::parse(&text_of(&random_run(seed))).unwrap();
        let explanation = board.explain();
        assert_ne!(
            explanation.is_possible(),
            Some(false),
            "seed {seed}, {board}: {}",
            explanation.reason()
        );
        undecided += u64::from(explanation.is_possible().is_none());
        let logs = board.logs();
        let conflicts = logs
            .iter()
            .any(|one| logs.iter().any(|it| !it.starts_with(one) && !one.starts_with(it)));
        with_conflicts += u64::from(conflicts);
        if conflicts && seed % 10 == 0 && explanation.is_possible() == Some(true) {
            prove(&board, 1);
        }
    }
    println!("{undecided} undecided, {with_conflicts} with conflicting logs");
    assert!(
        undecided <= runs / 1_000 && with_conflicts >= runs / 5,
        "{undecided}, {with_conflicts}"
    );
}

#[test]
fn a_line_stages_its_logs_at_once_and_every_verb_works_from_there() {
    let mut playground = Playground::new(5, 7);
    playground.apply(Input::Console("logs 5 6 7 / 5 8 / 5 8 down".into())).unwrap();
    assert!(!playground.is_playing() && playground.script_progress().is_none());
    assert!(playground.is_paper() && playground.view().summary.modified == RaftDeviation::No);
    assert!(playground.console(0).count() <= 3, "{:?}", playground.console(0).collect::<Vec<_>>());
    for line in ["expect log 5 6 7 on n1", "expect log 5 8 on n3", "expect n3 is down"] {
        assert_eq!(playground.apply(Input::Console(line.into())), Ok(()));
    }
    let run = playground.run_id();
    for (line, problem) in [
        ("logs 1 1 / 1 2 2 / 1 3", "couldn't have been elected"),
        ("logs 567", "`5 6 7`"),
        ("logs", "such as"),
    ] {
        let refusal = playground.apply(Input::Console(line.into())).unwrap_err().to_string();
        assert!(refusal.contains(problem) && playground.run_id() == run, "{refusal}");
    }
    let verbs = "restart n3\nset x 1\nwait agree\nget x\nadd n4\nkill leader\nwait leader\n\
        set x 2\nexpect answer ok\nexpect holds";
    assert_eq!(
        Runner::default().run_script(&format!("logs 5 6 7 / 5 8 / 5 8 down\n{verbs}")),
        Ok(())
    );
}

#[test]
fn a_story_plays_as_a_talk_with_a_step_for_each_term() {
    let story = Board::parse(FIGURES[1].text).unwrap().explain().story().unwrap();
    let lesson = Lesson::parse(&story.text).unwrap();
    let steps = LessonTranscript::run(&lesson).into_all_steps().unwrap();
    for (term, step) in (1..=7).zip(&lesson.steps[1..]) {
        assert!(step.sentence.starts_with(&format!("Term {term}: ")), "{}", step.sentence);
    }
    let lengths: Vec<u64> = steps[8].view.nodes.iter().map(|node| node.log_len).collect();
    assert_eq!(lengths, [10, 9, 4, 11, 12, 7, 11]);
}

#[test]
fn figure_7_plays_as_in_the_paper() {
    let script = format!("logs {}\nexpect leader n1\nset x 1\nwait agree", FIGURES[1].text);
    let mut runner = Runner::default();
    assert_eq!(runner.run_script(&script), Ok(()));
    for log in logs_of(runner.run().cluster()) {
        assert_eq!(log[..11], [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8]);
    }
}

#[test]
fn a_row_marked_leader_leads_whenever_it_can_win() {
    let is_possible = |board: &Board| board.explain().is_possible() == Some(true);
    for board in (0..40).map(exercise).filter(is_possible) {
        for node in 0..board.logs().len() {
            let mut rows: Vec<String> = board.to_string().split('/').map(String::from).collect();
            rows[node] += " (leader)";
            let marked = Board::parse(&rows.join("/")).unwrap().explain();
            let (name, mut script) = (format!("n{}", node + 1), marked.story().unwrap().text);
            if marked.electable().contains(&name) {
                script += &format!("expect leader {name}");
            } else {
                assert!(marked.leader_sentence().unwrap().contains("isn't the leader"));
            }
            assert_eq!(play(&script), board.logs());
        }
    }
}

#[test]
fn a_hold_is_no_fault_and_no_script_can_name_its_number() {
    for (hold, below) in Hold::ALL.into_iter().zip(0..) {
        assert_eq!(Fault::injected_by(&hold.action()), []);
        assert!(parse_script(&format!("delay m{} 0ms", u64::MAX - below)).is_err());
    }
    assert!(parse_script("delay m17 0ms").is_ok());
}
