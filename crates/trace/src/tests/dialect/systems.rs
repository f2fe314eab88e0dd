//! The capabilities of each kind of system, and that Kvorum claims nothing that it has not
//! observed.

use kvorum_determinism::time::Time;
use kvorum_playground::ViewSource;
use kvorum_playground::view::{Part, RoleView};
use kvorum_raft::NodeId;
use kvorum_script::{Command, parse_command};

use super::{Watcher, broken, told};
use crate::format::{Fate, Health, Status, System, TraceAnswer};
use crate::{Dialect, TraceEventKind};

/// Script lines, and the systems that support them: etcd (e), a program (p), read-only (r) or
/// writable (w) endpoints.
const SUPPORTED_LINES: [(&str, &str); 8] = [
    ("get a; wait leader; expect leader n1", "eprw"),
    ("set a 1; as c2 cas a 1 2", "ep w"),
    ("get a from n1 stale", "e rw"),
    ("delete a; transfer n2", "e  w"),
    ("kill n1; wipe n1; restart n1; pause n1; cut n1 -> n2; partition n1 | n2; heal", "ep"),
    ("drop m1; delay m1 5ms; deliver m1; expect holds", "ep"),
    ("duplicate m1", "p"),
    ("add n4; remove n1; wait agree", "e"),
];

#[test]
fn each_system_refuses_what_it_cannot_do_in_its_own_words() {
    let systems = [
        ('e', System::Etcd),
        ('p', System::Program),
        ('r', System::Endpoints),
        ('w', System::WritableEndpoints),
    ];
    for (letter, system) in systems {
        let observation = Watcher::new(system, 3, Dialect::default()).observation();
        for (lines, able) in
            SUPPORTED_LINES.into_iter().chain([("timeout n1; snapshot n1; chaos 5%", "")])
        {
            for line in lines.split("; ") {
                let command = parse_command(line).expect(line).expect("a command");
                let why = system.check_command(&command).err().map(|why| why.to_string());
                assert_eq!(why.is_none(), able.contains(letter), "{system:?}: {line}");
                let why = why.unwrap_or_default();
                assert!(letter != 'p' || !why.contains("etcd"), "{line}: {why}");
                let needs_flag = letter == 'r' && able.contains('w') && !able.contains('r');
                assert_eq!(why.contains("`--write`"), needs_flag, "{line}: {why}");
                if let (Command::Act { action, .. }, false) = (&command, line.ends_with("stale")) {
                    let is_offered = observation.permission().is_some_and(|it| it.allows(action));
                    assert_eq!(is_offered, why.is_empty(), "{system:?}: {line}");
                    assert!(System::Logs.check_action(action).is_err());
                }
            }
        }
    }
}

#[test]
fn a_program_that_is_no_raft_is_not_described_as_one() {
    let mut watcher = Watcher::of_program();
    watcher.hears(r#"1 2 {"type": "gossip", "term": 4}"#);
    ["wipe n1", "restart n1", "kill n2", "restart n2"].into_iter().for_each(|it| watcher.does(it));
    let observation = watcher.observation();
    let view = observation.view();
    assert!(Part::ALL.into_iter().all(|part| !view.summary.parts.has(part)));
    assert!(view.nodes.iter().all(|it| it.role == Some(RoleView::Running) && !it.has(Part::Term)));
    assert!(view.summary.is_unjudged && observation.verdicts().is_empty());
    let told = told(&observation);
    assert!(["term", "vote", "log", "entr"].iter().all(|word| !told.contains(word)), "{told}");
}

#[test]
fn a_program_that_saves_nothing_is_followed_after_its_restart_and_its_second_vote_is_found() {
    let stands = |from| format!(r#"{from} 2 {{"type": "request_vote", "term": 1}}"#);
    let grants = |to| format!(r#"2 {to} {{"type": "vote_granted", "term": 1}}"#);
    for (fault, expected) in [("kill n2", &["one-vote"][..]), ("wipe n2", &[])] {
        let mut watcher = Watcher::of_program();
        watcher.hears(&[stands(1), stands(3), grants(1)].join("\n"));
        watcher.hears(r#"2 1 {"type": "request_vote", "term": 5}"#);
        watcher.does(fault);
        watcher.does("restart n2");
        watcher.hears(&grants(3));
        let observation = watcher.observation();
        let node = &observation.view().nodes[1];
        assert_eq!((node.term, node.voted_for), (1, Some(NodeId(3))), "{fault}");
        assert_eq!(broken(&observation), expected, "{fault}");
        let leads = |from| format!(r#"{from} 2 {{"type": "append_entries", "term": 1}}"#);
        watcher.hears(&[leads(1), leads(3)].join("\n"));
        let sentence =
            watcher.observation().view().summary.violation.expect("two leaders").sentence;
        assert_eq!(sentence.contains("n2's disk was wiped"), expected.is_empty(), "{sentence}");
    }
}

#[test]
fn printed_lines_are_kept_by_node_and_leave_room_for_other_events() {
    let mut watcher = Watcher::of_program();
    watcher.does("pause n3");
    watcher.tell(TraceEventKind::Problem { node: 2, sentence: "line 1 is no JSON.".to_string() });
    for line in 0..2_000 {
        watcher.tell(TraceEventKind::Printed { node: 1, line: format!("line {line}") });
        let (id, _) = watcher.sends(1, 3, &serde_json::Value::Null);
        watcher.tell(TraceEventKind::Over { id, fate: Fate::Unreachable });
    }
    watcher.tell(TraceEventKind::Ended { node: 1, said: "exit status 1: NameError".to_string() });
    let observation = watcher.observation();
    let told = told(&observation);
    assert!(told.contains("n2: line 1 is no JSON.") && told.contains("n1: line 1999"), "{told}");
    assert_eq!(observation.lines(0).filter(|line| line.is_news()).count(), 3);
    let nodes = observation.view().nodes;
    let process = |place: usize| nodes[place].process.clone().expect("it is real");
    assert_eq!((process(0).printed.len(), &*process(0).printed[99].1), (100, "line 1999"));
    assert_eq!((process(1).printed.len(), process(1).problems.len()), (0, 1));
    assert_eq!(nodes[0].failure.as_deref(), Some("exited: exit status 1: NameError"));
}

#[test]
fn a_cluster_that_is_seen_through_its_api_is_shown_and_not_judged() {
    let mut watcher = Watcher::new(System::Endpoints, 3, Dialect::default());
    let status = |node, leader, commit_index| {
        TraceEventKind::Status(Status {
            node,
            term: 2,
            leader: Some(leader),
            commit_index,
            last_applied: 0,
        })
    };
    // The new leader has not applied an entry of its own term yet, and a member has restarted.
    [status(1, 1, 9), status(3, 1, 9), status(2, 2, 9), status(3, 2, 4)]
        .into_iter()
        .for_each(|what| watcher.tell(what));
    let problem = Some("it does not answer".to_string());
    let health = Health { node: 1, name: "infra0".to_string(), problem, ..Health::default() };
    watcher.tell(TraceEventKind::Health(health));
    let action = "get old".to_string();
    watcher.tell(TraceEventKind::Asked { request: 1, action, to: 2, arrives_at: Time::ZERO });
    watcher.tell(TraceEventKind::Answered {
        request: 1,
        answer: TraceAnswer::Value(Some("data".to_string())),
    });
    let observation = watcher.observation();
    let view = observation.view();
    assert!(observation.verdicts().is_empty() && view.summary.violation.is_none());
    assert_eq!((view.summary.leader, view.summary.running), (Some(NodeId(2)), 2));
    let (silent, process) = (&view.nodes[0], view.nodes[0].process.clone().expect("it is real"));
    assert_eq!((silent.role, process.name.as_str()), (Some(RoleView::Unknown), "infra0"));
    assert!(!process.has_wire && view.committed.is_none());
    assert!(told(&observation).contains("n1: it does not answer."));

    let mut watcher = Watcher::new(System::Endpoints, 3, Dialect::default());
    watcher.tell(status(3, 2, 4));
    let summary = watcher.observation().view().summary;
    assert_eq!((summary.leader, summary.term), (Some(NodeId(2)), 2), "only a follower is asked");
}

#[test]
fn a_new_leader_is_not_said_to_lead_the_term_of_its_last_applied_entry() {
    let mut watcher = Watcher::new(System::Endpoints, 3, Dialect::default());
    for (node, term, leader) in [(1, 2, 1), (2, 2, 1), (2, 2, 2), (2, 4, 2)] {
        let status = Status { node, term, leader: Some(leader), commit_index: 9, last_applied: 9 };
        watcher.tell(TraceEventKind::Status(status));
    }
    let told = told(&watcher.observation());
    let about_n2: Vec<_> = told.lines().filter(|line| line.contains("n2")).collect();
    assert!(about_n2.len() == 1 && about_n2[0].contains("term 4"), "{told}");
}

#[test]
fn the_clients_of_an_etcd_are_judged_until_their_data_outgrows_the_judge() {
    for (keys, is_judged) in [(3, true), (100, false)] {
        let mut watcher = Watcher::new(System::Etcd, 3, Dialect::default());
        for request in 0..100 {
            let action = format!("set k{} {}", request % keys, "x".repeat(50_000));
            watcher.tell(TraceEventKind::Asked { request, action, to: 1, arrives_at: Time::ZERO });
            watcher.tell(TraceEventKind::Answered { request, answer: TraceAnswer::Written });
        }
        let verdicts = watcher.observation().verdicts();
        assert_eq!(verdicts.iter().any(|verdict| verdict.property == "linearizability"), is_judged);
    }
}
