//! Tests with traces: two of real runs (etcd 3.5.1, kept in `tests/observed`), and small ones that
//! a judge must reject.

mod dialect;
mod import;

use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{RoleView, View};
use kvorum_playground::{Input, Playground, ViewSource};
use kvorum_raft::NodeId;
use kvorum_script::parse_command;
use kvorum_sim::cluster::Action;

use super::format::{self, Mail, Status, SystemInfo, TraceAnswer, TraceEvent, TraceEventKind};
use super::{
    Entry, HubCommand, Kind, Observation, RaftMessage, Source, begin_twin, check_command,
    read_raft_trace,
};
use crate::import::is_trace;

const KILLED: &str = include_str!("../../../../tests/observed/leader_killed.trace");
const PARTITIONED: &str = include_str!("../../../../tests/observed/leader_partitioned.trace");

fn whole(text: &str) -> Observation {
    let mut observation = Observation::new(Source::Live);
    observation.hear(format::read(text).unwrap());
    observation
}

fn sentences(observation: &Observation) -> Vec<String> {
    observation.lines(0).map(|line| line.sentence().text).collect()
}

/// The view without the clock, which depends on how the instant was reached.
fn state(observation: &Observation) -> View {
    View { clock: Default::default(), ..observation.view() }
}

#[test]
fn a_real_election_is_told_in_the_usual_sentences() {
    let observation = whole(KILLED);
    let log = sentences(&observation).join("\n");
    for words in [
        "is killed and loses everything that wasn't saved to disk.",
        "becomes leader of term 3 with 2 of 3 votes (§5.2).",
        "starts term 3 by appending a no-op entry",
        "is committed because it's on 2 of 3 disks",
        "Saved: `color = green`.",
    ] {
        assert!(log.contains(words), "{words}\n{log}");
    }
    let view = observation.view();
    assert_eq!(view.summary.term, 3);
    assert_eq!(view.nodes.iter().filter(|node| node.role == Some(RoleView::Leader)).count(), 1);
    assert!(
        view.nodes.iter().all(|node| *node.store == [("color".to_string(), "green".to_string())])
    );
    assert!(observation.verdicts().iter().all(|verdict| verdict.broken.is_none()));
    assert!(observation.timeline().terms.len() >= 2);
    assert!(!observation.spacetime().traces.is_empty());
    assert_eq!(observation.operations().keys.len(), 1);
}

#[test]
fn whoever_looks_back_sees_what_was() {
    let mut observation = whole(PARTITIONED);
    let end = state(&observation);
    observation.apply(Input::Seek(Time::ZERO)).unwrap();
    let mut seen = Vec::new();
    while observation.apply(Input::Step).is_ok() {
        seen.push((observation.now(), state(&observation)));
    }
    assert!(seen.iter().any(|(_, view)| view.sides.len() == 2), "the partition was seen");
    for (at, _) in seen.iter().step_by(97) {
        observation.apply(Input::Seek(*at)).unwrap();
        let last = seen.iter().rev().find(|(of, _)| of == at).unwrap();
        assert_eq!(state(&observation), last.1, "at {at}");
    }
    observation.apply(Input::SeekEnd).unwrap();
    assert_eq!(state(&observation), end);
    assert_eq!(format::read(&observation.text()).unwrap(), format::read(PARTITIONED).unwrap());
}

#[test]
fn a_file_is_played_without_the_cluster() {
    let mut observation = Observation::of_file(KILLED).unwrap();
    assert_eq!((observation.now(), observation.is_playing()), (Time::ZERO, true));
    for _ in 0..300 {
        observation.advance(std::time::Duration::from_millis(50));
    }
    assert!(!observation.is_playing(), "it has an end");
    assert_eq!(state(&observation), state(&whole(KILLED)));
    let refused = observation.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap_err();
    assert!(refused.contains("recording"), "{refused}");
}

fn at(millis: u64, what: TraceEventKind) -> TraceEvent {
    TraceEvent { at: Time::from_micros(millis * 1_000), what }
}

#[test]
fn a_recording_offers_no_action() {
    let recording = Observation::of_events(format::read(KILLED).unwrap()).unwrap();
    let (refusal, live) = (recording.permission().unwrap(), whole(KILLED));
    for line in ["kill n1", "pause n1", "restart n1", "heal", "add n4", "set a 1", "as c2 get a"] {
        assert!(!refusal.allows_line(line), "{line}");
        assert!(live.permission().unwrap().allows_line(line), "{line}");
    }
    assert_eq!(refusal.to_string(), "this is a recording, so you can't change it");
}

/// A file with these events in a cluster of three nodes.
fn observed(events: Vec<TraceEvent>) -> Observation {
    let members = TraceEventKind::Members { voters: vec![1, 2, 3], learners: Vec::new() };
    let begun = vec![at(0, TraceEventKind::Begun(SystemInfo::default())), at(0, members)];
    let mut observation = Observation::new(Source::File);
    observation.hear([begun, events].concat());
    observation
}

fn broken(events: Vec<TraceEvent>) -> Vec<&'static str> {
    let broken = observed(events).verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
    broken.map(|verdict| verdict.property).collect()
}

/// Messages as `from to kind term`, and for entries the one before them, their terms and what is
/// committed. The last one breaks the property.
const CONTRADICTIONS: [(&str, &str); 8] = [
    ("2 1 VoteResp 1; 2 3 VoteResp 1", "one-vote"),
    ("1 2 Vote 1; 1 3 VoteResp 1", "one-vote"),
    ("1 2 App 1 0/0 1:a 0; 1 3 App 1 0/0 1:b 0", "log-matching"),
    // The entry before it differs.
    ("1 2 App 3 1/1 3:a 0; 2 3 App 4 2/1 3:a 0", "log-matching"),
    ("1 2 App 3 0/0 1:a 0; 1 2 App 3 0/0 3:a 0", "leader-append-only"),
    // Committed in term 1, and another in term 2.
    ("1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 0", "leader-completeness"),
    // The leader of term 3 has an entry of an old one that lost.
    ("1 2 App 2 0/0 2:a 0; 1 2 App 2 2/1 - 1; 3 2 App 3 0/0 1:b 0", "leader-completeness"),
    ("1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 1", "state-machine-safety"),
];

fn sent(lines: &str) -> Vec<TraceEvent> {
    let number = |text: &str| text.parse::<u64>().unwrap();
    let message = |(id, line): (u64, &str)| {
        let mut words = line.trim().split(' ');
        let mut next = || words.next().unwrap_or("0");
        let (from, to, kind, term) = (number(next()), number(next()), next(), number(next()));
        let mut message = RaftMessage { term, ..RaftMessage::default() };
        message.kind = serde_json::from_str(&format!("{kind:?}")).unwrap();
        if message.kind == Kind::App {
            let (log_term, index) = next().split_once('/').unwrap();
            (message.log_term, message.index) = (number(log_term), number(index));
            let entry = next()
                .split_once(':')
                .map(|(term, what)| Entry::new(number(term), message.index + 1, what.to_string()));
            message.entries = entry.into_iter().collect();
            message.commit = number(next());
        }
        let [from, to] = [from, to].map(|node| u32::try_from(node).unwrap());
        at(id, TraceEventKind::Sent(Mail { id, from, to, arrives_at: Time::ZERO, message }))
    };
    (1..).zip(lines.split(';')).map(message).collect()
}

#[test]
fn an_old_leader_stays_old_after_the_new_one_has_ended() {
    let mut events = sent("1 2 App 1 0/0 1:a 0; 3 2 App 2 1/1 2:b 0");
    events.push(at(3, TraceEventKind::Ended { node: 3, said: String::new() }));

    let view = observed(events).view();

    assert_eq!((view.summary.leader, view.summary.term), (None, 2));
    assert_eq!(view.nodes[0].role, Some(RoleView::OldLeader));
}

#[test]
fn a_copy_on_a_learner_does_not_count_toward_the_majority() {
    let arrives_at = Time::ZERO;
    let mail =
        |id, from, to, message| TraceEventKind::Sent(Mail { id, from, to, arrives_at, message });
    let entries = vec![Entry::new(1, 1, "set color blue".to_string())];
    let append = RaftMessage { kind: Kind::App, term: 1, entries, ..RaftMessage::default() };
    let ack = RaftMessage { kind: Kind::AppResp, term: 1, index: 1, ..RaftMessage::default() };
    let action = "set color blue".to_string();

    let observation = observed(vec![
        at(1, TraceEventKind::Members { voters: vec![1, 2, 3], learners: vec![4] }),
        at(2, TraceEventKind::Asked { request: 1, action, to: 1, arrives_at }),
        at(3, mail(1, 1, 4, append)),
        at(4, mail(2, 4, 1, ack)),
        at(5, TraceEventKind::Over { id: 2, fate: format::Fate::Arrived }),
    ]);

    let view = observation.view();
    let labels: Vec<_> = view.request_traces[0].hops.iter().map(|hop| hop.label.as_str()).collect();
    assert!(labels.contains(&"1 more copy"), "{labels:?}");
}

/// Messages are reordered, as over several connections, and valid logs are still accepted.
#[test]
fn late_messages_of_old_leaders_contradict_nothing() {
    let mut sound = sent(
        "1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 1:b 0; 3 2 App 2 1/1 2:c 1; 3 1 App 2 1/1 2:c 1; \
         1 3 App 1 1/1 1:b 1; 3 2 App 2 2/2 2:d 2; 2 1 App 4 2/2 2:d 2; 2 1 App 4 2/3 4:e 4",
    );
    for _ in 0..sound.len() {
        sound.rotate_left(1);
        assert_eq!(broken(sound.clone()), Vec::<&str>::new());
        sound.reverse();
        assert_eq!(broken(sound.clone()), Vec::<&str>::new());
        sound.reverse();
    }
}

/// An entry that was committed long ago, of which only its index is remembered.
#[test]
fn a_leader_that_lacks_thousands_of_committed_entries_is_found() {
    let entry =
        |index: u64| format!("1 2 App 1 {}/{} 1:a {}", u64::from(index > 1), index - 1, index - 1);
    let mut lines: Vec<String> = (1..=3_000).map(entry).collect();
    assert_eq!(broken(sent(&lines.join(";"))), Vec::<&str>::new());
    lines.push("3 2 App 2 1/10 2:b 0".to_string());
    assert_eq!(broken(sent(&lines.join(";"))), ["leader-completeness"]);
}

#[test]
fn what_contradicts_each_other_is_told_and_found() {
    let lines = "1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 0";
    let mut observation = observed(sent(lines));
    let [found] = &observation.contradictions()[..] else { panic!("one property") };
    let titles: Vec<_> = found.facts.iter().map(|fact| fact.title.as_str()).collect();
    assert_eq!(titles, ["Entry 1 of term 1 is committed: a", "n3's entry 1 has term 2: b"]);
    let first = &found.facts[0].made_by;
    observation.apply(Input::Return(first.spot)).unwrap();
    assert_eq!((observation.now(), observation.view().clock.events), (first.at, first.events));
}

#[test]
fn each_judge_rejects_what_breaks_its_property() {
    let heartbeat = |id, from, term| {
        let message = RaftMessage { kind: Kind::Heartbeat, term, ..RaftMessage::default() };
        at(id, TraceEventKind::Sent(Mail { id, from, to: 3, arrives_at: Time::ZERO, message }))
    };
    assert_eq!(broken(vec![heartbeat(1, 1, 2), heartbeat(2, 2, 3)]), Vec::<&str>::new());
    assert_eq!(broken(vec![heartbeat(1, 1, 2), heartbeat(2, 2, 2)]), ["election-safety"]);
    for (lines, property) in &CONTRADICTIONS {
        let whole = sent(lines);
        let sound = whole[..whole.len() - 1].to_vec();
        assert_eq!(broken(sound), Vec::<&str>::new(), "{lines}");
        assert!(broken(whole).contains(property), "{property}: {lines}");
    }
    let status = |millis, term, commit_index| {
        let status = Status { node: 1, term, leader: None, commit_index, last_applied: 0 };
        at(millis, TraceEventKind::Status(status))
    };
    assert_eq!(broken(vec![status(1, 4, 7), status(2, 4, 8)]), Vec::<&str>::new());
    assert_eq!(broken(vec![status(1, 4, 7), status(2, 3, 7)]), ["monotonic"]);
    assert_eq!(broken(vec![status(1, 4, 7), status(2, 4, 6)]), ["monotonic"]);
    let asks = |request, line: &str, answer| {
        let (action, arrives_at) = (line.to_string(), Time::ZERO);
        [
            at(10 * request, TraceEventKind::Asked { request, action, to: 1, arrives_at }),
            at(10 * request + 5, TraceEventKind::Answered { request, answer }),
        ]
    };
    let read = |value: &str| asks(2, "get color", TraceAnswer::Value(Some(value.to_string())));
    let after =
        |read: [TraceEvent; 2]| [asks(1, "set color blue", TraceAnswer::Written), read].concat();
    assert_eq!(broken(after(read("blue"))), Vec::<&str>::new());
    assert_eq!(broken(after(read("red"))), ["linearizability"]);
}

#[test]
fn a_term_may_decrease_across_a_restart_but_not_across_a_pause() {
    let status = |term| {
        let status = Status { node: 1, term, leader: None, commit_index: 0, last_applied: 0 };
        at(1, TraceEventKind::Status(status))
    };
    let done = |action: &str| at(1, TraceEventKind::Done { action: action.to_string() });

    let restarted = vec![status(4), done("kill n1"), done("restart n1"), status(3)];
    let paused = vec![status(4), done("pause n1"), done("resume n1"), status(3)];

    assert_eq!(broken(restarted), Vec::<&str>::new());
    assert_eq!(broken(paused), ["monotonic"]);
}

#[test]
fn what_a_real_cluster_cannot_do_is_refused_with_a_reason() {
    for line in [
        "rule step-down off",
        "timeout n1",
        "clock n1 rate 2",
        "chaos 30%",
        "expect term 3",
        "at 1s kill n1",
    ] {
        let command = parse_command(line).unwrap().unwrap();
        assert!(check_command(&command).is_err(), "{line}");
    }
    let mut observation = whole(KILLED);
    let command = observation.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap();
    assert_eq!(command, Some(HubCommand::Do(vec!["kill n1".to_string()])));
    assert!(observation.apply(Input::Act(Action::Timeout(NodeId(1)))).is_err());
    assert!(observation.apply(Input::Undo).is_err());
    observation.apply(Input::Seek(Time::ZERO)).unwrap();
    let refused = observation.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap_err();
    assert!(refused.contains("the past"), "{refused}");
    observation.apply(Input::SeekEnd).unwrap();
    observation.set_lost(true);
    let refused = observation.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap_err();
    assert!(refused.contains("has exited") && !observation.is_playing(), "{refused}");
}

#[test]
fn time_that_was_paused_stays_so_when_the_connection_comes_back() {
    let mut observation = Observation::new(Source::Live);
    let lose_and_find = |observation: &mut Observation| {
        observation.set_lost(true);
        assert!(!observation.is_playing());
        observation.set_lost(false);
        observation.is_playing()
    };
    assert!(lose_and_find(&mut observation));
    observation.apply(Input::Pause).unwrap();
    assert!(!lose_and_find(&mut observation));
    observation.apply(Input::Play).unwrap();
    assert!(lose_and_find(&mut observation));
}

#[test]
fn seeking_to_the_end_does_not_resume_playback_while_disconnected() {
    let mut observation = Observation::new(Source::Live);
    observation.set_lost(true);

    observation.apply(Input::SeekEnd).unwrap();

    assert!(!observation.is_playing());
}

/// A member can report its commit index before it answers the append.
#[test]
fn a_log_is_not_forgotten_where_one_entry_was_not_seen() {
    let mut observation = whole(KILLED);
    let before = observation.view().nodes[1].clone();
    let term = before.term;
    let (commit_index, last_applied) = (before.log_len + 1, before.log_len + 1);
    let status =
        Status { node: 2, term, leader: before.leader.map(|it| it.0), commit_index, last_applied };
    observation.hear(vec![at(1_000_000, TraceEventKind::Status(status))]);
    let after = observation.view().nodes[1].clone();
    assert_eq!((after.log.len(), after.log_len), (before.log.len(), before.log_len + 1));
}

/// A leader that hears from no majority steps down, which only its status shows.
#[test]
fn a_leader_that_says_it_leads_no_more_is_none() {
    let mut observation = whole(KILLED);
    let view = observation.view();
    let (leader, term) = (view.summary.leader.unwrap(), view.summary.term);
    let commit_index = view.nodes[0].commit_index;
    let status =
        Status { node: leader.0, term, leader: None, commit_index, last_applied: commit_index };
    observation.hear(vec![at(1_000_000, TraceEventKind::Status(status))]);
    assert_eq!(observation.view().summary.leader, None);
    let log = sentences(&observation);
    assert!(log.last().unwrap().contains("hasn't heard from a majority"), "{log:?}");
}

/// Made by hand after the description of the format in etcd's raft library (`state_trace.go`): one
/// node asks another for its vote, and leads.
const OF_RAFT: &str = r#"{"level":"debug","ts":1000000000,"msg":"trace","tag":"trace","event":{"name":"InitState","nid":"1","state":{"term":0,"vote":"0","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1001000000,"msg":"trace","tag":"trace","event":{"name":"BecomeCandidate","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1002000000,"msg":"trace","tag":"trace","event":{"name":"SendRequestVoteRequest","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVote","term":1,"from":"1","to":"2","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{}}}
{"level":"debug","ts":1003000000,"msg":"trace","tag":"trace","event":{"name":"ReceiveRequestVoteRequest","nid":"2","state":{"term":0,"vote":"0","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVote","term":1,"from":"1","to":"2","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0}}}
{"level":"debug","ts":1004000000,"msg":"trace","tag":"trace","event":{"name":"SendRequestVoteResponse","nid":"2","state":{"term":1,"vote":"1","commit":0},"role":"StateFollower","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVoteResp","term":1,"from":"2","to":"1","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{}}}
{"level":"debug","ts":1005000000,"msg":"trace","tag":"trace","event":{"name":"ReceiveRequestVoteResponse","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateCandidate","log":0,"conf":[["1","2"],[]],"msg":{"type":"MsgVoteResp","term":1,"from":"2","to":"1","entries":0,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0}}}
{"level":"debug","ts":1006000000,"msg":"trace","tag":"trace","event":{"name":"BecomeLeader","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateLeader","log":0,"conf":[["1","2"],[]]}}
{"level":"debug","ts":1007000000,"msg":"trace","tag":"trace","event":{"name":"SendAppendEntriesRequest","nid":"1","state":{"term":1,"vote":"1","commit":0},"role":"StateLeader","log":1,"conf":[["1","2"],[]],"msg":{"type":"MsgApp","term":1,"from":"1","to":"2","entries":1,"logTerm":0,"index":0,"commit":0,"vote":"0","reject":false,"rejectHint":0},"prop":{"match":0,"next":1}}}
"#;

#[test]
fn a_trace_of_etcds_raft_library_opens() {
    assert!(is_trace(OF_RAFT) && is_trace(KILLED) && !is_trace("cluster 3"));
    let mut observation = Observation::of_file(OF_RAFT).unwrap();
    observation.apply(Input::SeekEnd).unwrap();
    let view = observation.view();
    assert_eq!((view.summary.leader, view.summary.term, view.nodes.len()), (Some(NodeId(1)), 1, 2));
    let log = sentences(&observation).join("\n");
    assert!(log.contains("n2 votes for n1 in term 1"), "{log}");
    assert_eq!(observation.messages(10).1, 1, "the append was not received yet");
}

#[test]
fn a_trace_is_known_by_what_is_in_it() {
    let moved = OF_RAFT.lines().map(|line| {
        let (head, event) = line.split_once(",\"event\":").unwrap();
        let event = event.strip_suffix('}').unwrap();
        format!("{{\"event\":{event},{}}}\n", &head[1..])
    });
    let forms = [
        OF_RAFT.replace("\":", "\": ").replace(",\"", ", \""),
        moved.collect(),
        format!("2024/04/05 raft begins\n{{\"level\":\"info\",\"msg\":\"hello\"}}\n\n{OF_RAFT}"),
    ];
    let length = |text: &str| {
        let events = read_raft_trace(text).unwrap();
        (events.len(), events.last().map(|event| event.at))
    };
    for form in forms {
        assert!(is_trace(&form), "{form}");
        assert_eq!(length(&form), length(OF_RAFT), "{form}");
    }
    assert_eq!(length(OF_RAFT).1, Some(kvorum_determinism::time::Time::from_micros(7_000)));
}

#[test]
fn a_damaged_trace_names_its_line() {
    let damaged = KILLED.replacen("\"PreVoteResp\"", "PreVoteResp", 1);
    let line = 1 + damaged.lines().position(|line| line.contains(":PreVoteResp")).unwrap();
    let why = Observation::of_file(&damaged).unwrap_err().to_string();
    assert!(why.starts_with(&format!("line {line} ")), "{why}");
    assert!(Observation::of_file(&KILLED[..KILLED.len() / 2]).is_ok(), "what is whole is played");
    assert!(read_raft_trace("{\"event\":{\"name\":\"x\"}}").is_err());
    assert!(Observation::of_file("").is_err());
}

/// A simulated cluster beside a real one of which a member was removed, one is down and a link is
/// cut.
#[test]
fn a_twin_has_the_members_of_the_real_cluster_in_their_states() {
    let done =
        |millis, action: &str| at(millis, TraceEventKind::Done { action: action.to_string() });
    let members =
        |voters: &[u32]| TraceEventKind::Members { voters: voters.to_vec(), learners: vec![5] };
    let mut observation = Observation::new(Source::Live);
    let events = vec![
        at(
            0,
            TraceEventKind::Begun(SystemInfo {
                election_timeout: Duration::from_secs(1),
                heartbeat: Duration::from_millis(100),
                ..SystemInfo::default()
            }),
        ),
        at(0, members(&[1, 2, 3, 4])),
        at(1, members(&[1, 3, 4])),
        done(2, "kill n3"),
        done(3, "cut n1 -> n4"),
    ];
    observation.hear(events);
    let mut playground = Playground::new(3, 1);
    begin_twin(&mut playground, &observation.view());
    let view = playground.view();
    let nodes: Vec<_> =
        view.nodes.iter().map(|node| (node.id.0, node.status, node.is_learner)).collect();
    use kvorum_sim::cluster::Status::{Down, Running};
    assert_eq!(
        nodes,
        [(1, Running, false), (3, Down, false), (4, Running, false), (5, Running, true)]
    );
    assert_eq!(*view.cuts, [(NodeId(1), NodeId(4))]);
}

/// Etcd 3.4 asks for no pre-votes, and an observer that joins late knows nothing of the logs.
#[test]
fn reasons_are_told_where_they_were_seen() {
    let story = |lines: &str| sentences(&observed(sent(lines))).join("\n");
    let plain = story("1 2 Vote 2; 2 1 VoteResp 2");
    assert!(plain.contains("n1's election timer expires after"), "{plain}");
    assert!(plain.contains("n2 votes for n1 in term 2 (§5.2)."), "{plain}");
    let asked = story("1 2 PreVote 2; 1 2 Vote 2");
    assert!(asked.contains("n1 wins the pre-vote and starts an election for term 2"), "{asked}");
    let deposed = story("1 2 Heartbeat 2; 1 2 AppResp 3");
    assert!(
        deposed.contains("n1 steps down as leader because it has moved to term 3"),
        "{deposed}"
    );
}
