//! A program that somebody wrote with the library of commit `dfa2769`, from one node to a picture
//! of a whole run.
//!
//! It must compile and pass unchanged with every later version: an item that is moved or renamed
//! leaves a deprecated alias. So this file only grows, as the API does.

#![allow(deprecated, reason = "its author has not changed it since")]

use std::collections::BTreeMap;

use kvorum::check::{Counted, Property, Run, Violation};
use kvorum::cluster::{
    Action, Answer, Cluster, ClusterConfig, Consistency, Fact, Operation, Refused, Server, Status,
    Touched, YOU,
};
use kvorum::playground::{
    Archive, Bookmark, Format, Input, LinkStart, Playground, Problem, RealTime, Speed,
};
use kvorum::raft::{
    Config, Data, Durable, Effects, Envelope, Node, NodeId, Payload, ReadAnswer, ReadId, ReadMode,
    Role, Rule, Settings, Term,
};
use kvorum::recording::{Instant, Recording, Timed, Unusable};
use kvorum::rng::Rng;
use kvorum::script::{Command, Failure, Runner, Telling, parse_line, parse_script};
use kvorum::store::{self, Key, Outcome, Value};
use kvorum::swarm::{Effort, Finding, Search, shrink};
use kvorum::time::{Duration, Time};
use kvorum::ui::drawing::picture::{Chosen, Picture};
use kvorum::ui::drawing::storyboard::storyboard;
use kvorum::ui::format::clock::clock_text;
use kvorum::ui::geometry::span::Span;

fn set(key: &str, value: &str) -> Action {
    let key = Key::new(key).expect("a short key");
    let value = Value::new(value).expect("a short value");
    let operation = Operation::Write(store::Command::Set { key, value });
    Action::Request { client: YOU, operation, via: None }
}

/// Two nodes of three, with a host that loses nothing and writes at once.
#[test]
fn a_node_is_driven_by_hand() {
    let ids = [1, 2, 3].map(NodeId);
    let start = |id: NodeId| {
        let rng = Rng::new(7, u64::from(id.0));
        let disk = Durable::default();
        Node::start(id, Settings::default(), Config::new(ids), disk, rng, Time::ZERO)
    };
    let mut nodes: BTreeMap<NodeId, Node> = ids[..2].iter().map(|id| (*id, start(*id))).collect();
    let now = nodes[&ids[0]].deadline().expect("it waits for a leader");
    let mut inputs = vec![(ids[0], kvorum::raft::Input::Tick)];
    let (mut story, mut commands, mut reads) = (Vec::new(), Vec::new(), Vec::new());
    let mut asked = false;
    while let Some((id, input)) = inputs.pop() {
        let Some(node) = nodes.get_mut(&id) else { continue };
        let mut effects = Effects::default();
        node.step(now, input, &mut effects);
        if let Some(write) = effects.write.take() {
            inputs.insert(0, (id, kvorum::raft::Input::Durable(write.ticket)));
        }
        for envelope in effects.messages.drain(..) {
            let Envelope { from, to, term, message } = &envelope;
            story.push(format!("{from} to {to} in term {term}: {}", message.kind()));
            inputs.insert(0, (*to, kvorum::raft::Input::Receive(envelope)));
        }
        while let Some((index, entry)) = node.apply_next() {
            if let Payload::Command(data) = &entry.payload {
                commands.push((id, index.get(), data.as_bytes().to_vec()));
            }
        }
        for answer in effects.reads.drain(..) {
            reads.extend(match answer {
                ReadAnswer::Ready { id, .. } => Some(id),
                _ => None,
            });
        }
        if node.is_leader() && !asked {
            asked = true;
            inputs.insert(0, (id, kvorum::raft::Input::Propose(Data::new(*b"hello"))));
            inputs.insert(0, (id, kvorum::raft::Input::Read(ReadId(1), ReadMode::ReadIndex)));
        }
    }
    assert_eq!(story[0], "n1 to n2 in term 0: PreVote");
    assert!(matches!(nodes[&ids[0]].role(), Role::Leader(_)));
    assert_eq!(nodes[&ids[1]].leader(), Some(ids[0]));
    assert!(commands.contains(&(ids[0], 2, b"hello".to_vec())), "after the leader's first entry");
    assert_eq!(reads, [ReadId(1)]);
}

#[test]
fn a_cluster_elects_a_leader_and_says_so() {
    let mut cluster = Cluster::new(ClusterConfig { nodes: 3, seed: 11 });
    let mut steps = 0;
    while cluster.leader().is_none() {
        let touched: Option<Touched> = cluster.step();
        assert!(touched.is_some(), "something always comes");
        steps += 1;
    }
    assert_eq!(cluster.events(), steps);
    let leader = cluster.leader().and_then(|id| cluster.server(id)).expect("it runs");
    assert_eq!(leader.status(), Status::Running);
    assert!(leader.node().is_some_and(|node| node.current_term() >= Term(1)));
    let facts: Vec<Fact> = cluster.take_facts().collect();
    assert!(facts.iter().any(|fact| fact.what.to_string().contains("leader")));
    assert_eq!(cluster.apply(&Action::Kill(NodeId(9))), Err(Refused::Unknown(NodeId(9))));
}

#[test]
fn a_run_has_judges() {
    let mut run = Run::new(ClusterConfig { nodes: 5, seed: 3 });
    while run.cluster().leader().is_none() {
        run.step();
    }
    let request = run.apply(&set("color", "blue")).expect("it is sent").expect("it has an id");
    let mut answer = None;
    while answer.is_none() {
        run.step();
        let ended = run.cluster_mut().take_finished().into_iter().find(|trace| trace.id == request);
        answer = ended.and_then(|trace| trace.answer).map(|(_, answer)| answer);
    }
    assert_eq!(answer, Some(Answer::Outcome(Outcome::Written)));
    let leader = run.cluster().leader().expect("it led just now");
    run.apply(&Action::Kill(leader)).expect("it runs");
    let end = run.cluster().now() + Duration::from_secs(5);
    while run.cluster_mut().next_time().is_some_and(|next| next < end) {
        run.step();
    }
    run.audit();
    assert!(run.violations().is_empty(), "{:?}", run.violation());
    assert!(run.violation_of(Property::ElectionSafety).is_none());
    assert_eq!(run.count(Counted::Leaders), 1);
    let key = Key::new("color").expect("a short key");
    let stores = run.cluster().servers().filter_map(Server::store);
    let values: Vec<&str> = stores.filter_map(|store| store.get(&key)).map(Value::as_str).collect();
    assert_eq!(values, ["blue"; 4]);
}

#[test]
fn a_script_is_run_and_its_mistakes_are_named() {
    let mut runner = Runner::new(Telling::Summary);
    let script = "cluster 3 seed 5\nwait leader\nset color blue\nkill leader\nwait leader\n\
                  get color\nexpect answer value blue\nexpect holds";
    runner.run_script(script).expect("all is as expected");
    let story = runner.take_story();
    assert_eq!(story.first().map(String::as_str), Some("> cluster 3 seed 5"));
    assert!(runner.run().violations().is_empty());

    let failure = Runner::default().run_script("wait leader\nexpect no leader").unwrap_err();
    assert!(matches!(failure, Failure::Unmet { line: 2, .. }), "{failure}");
    assert!(matches!(Runner::default().run_script("kil n1"), Err(Failure::Mistake(_))));

    let action = Action::Kill(NodeId(1));
    assert_eq!(action.to_string(), "kill n1");
    assert_eq!(parse_line("kill n1"), Ok(Some(Command::Act { action, background: false })));
    let is_logs =
        |line| matches!(parse_line(line), Ok(Some(Command::Repeat(all))) if all.is_logs());
    assert!(is_logs("logs 1 / 1 / 1") && !is_logs("repeat 1 { heal; heal }"));
    assert_eq!(parse_script("# nothing\n\nhelp"), Ok(vec![(3, Command::Help)]));
}

#[test]
fn a_recording_is_written_read_and_played() {
    let when = Instant { events: 100, at: Time::ZERO + Duration::from_millis(700) };
    let actions = vec![Timed { when, action: Action::Rule { rule: Rule::StepDown, on: false } }];
    let cluster_config = ClusterConfig { nodes: 3, seed: 9 };
    let recording = Recording { cluster_config, actions };
    let text = recording.to_string();
    assert_eq!(Recording::parse(&text), Ok(recording.clone()));
    assert_eq!(Recording::parse("hello"), Err(Unusable::NoRecording));
    assert_eq!(recording.modified(), "step-down off");

    // A search tries one seed after the other; this one finds what it looks for.
    let (report, recording) = Search::for_rule(Rule::ConsistencyCheck).record(0);
    let Some(Finding::Broken(at, Violation { property, evidence })) = report.finding else {
        panic!("{report:?}");
    };
    assert_eq!(property, Property::LogMatching, "{evidence:?}");
    assert!(at > Time::ZERO && recording.modified() == "consistency-check off");
    let shrunk = shrink(&recording, property, Effort(50_000), |_| ()).expect("it breaks again");
    assert!(shrunk.after.actions <= shrunk.before.actions);
}

/// Lets the playground work until nothing is left to be done.
fn finish(playground: &mut Playground) -> Result<(), Problem> {
    while playground.progress().is_some() || playground.view().script.is_some() {
        playground.apply(Input::Advance(RealTime::from_millis(50)))?;
    }
    Ok(())
}

fn a_played_run() -> Playground {
    let mut playground = Playground::new(5, 42);
    let script = "wait leader\nset color blue\nkill leader\nwait leader\nget color".to_string();
    playground.apply(Input::Speed(Speed::new(1_000))).expect("any speed");
    playground.apply(Input::Console(script)).expect("a script");
    finish(&mut playground).expect("all that it waits for comes");
    playground.apply(Input::Pause).expect("it can always pause");
    playground
}

fn opened(archive: Archive) -> Playground {
    let mut playground = Playground::new(1, 0);
    playground.apply(Input::Open(Box::new(archive))).expect("it begins to open");
    finish(&mut playground).expect("it comes to where it was left");
    playground
}

#[test]
fn a_run_is_saved_shared_and_opened_again() {
    let mut playground = a_played_run();
    let view = playground.view();
    assert!(view.summary.leader.is_some() && view.summary.running == 4);
    assert!(view.nodes.iter().any(|node| node.id == 1 && node.term > 0));

    let saved = playground.archive().to_string();
    let from_file = opened(Archive::parse(&saved).expect("it was written just now"));
    assert_eq!(from_file.digest(), playground.digest());

    let link = Bookmark { start: LinkStart::Shared, ..playground.bookmark() }.to_fragment();
    let address = format!("https://example.org/#{link}");
    let bookmark = Bookmark::parse(&address).expect("it was written just now");
    assert_eq!(opened(Archive::from(bookmark)).digest(), playground.digest());

    playground.apply(Input::Undo).expect("the leader was killed");
    playground.apply(Input::Act(Action::Add(playground.next_node()))).expect("there is room");
    assert_eq!(playground.view().branches.len(), 2);
    let read = Operation::Read { key: Key::new("color").unwrap(), consistency: Consistency::Stale };
    let request = Action::Request { client: YOU, operation: read, via: Some(NodeId(2)) };
    assert_eq!(request.to_string(), "get color from n2 stale");
}

#[test]
fn a_run_is_exported_and_drawn() {
    let playground = a_played_run();
    for format in Format::ALL {
        let text = playground.export(format).finish().expect("a short file");
        assert!(!text.is_empty(), "{}", format.name());
    }
    let title = format!("{}, {}", playground.title(), clock_text(playground.now()));
    let chosen = Chosen {
        charts: Some(Span::new(playground.now(), playground.end(), None)),
        ..Chosen::default()
    };
    for picture in [Picture::Stage, Picture::Logs, Picture::Spacetime, Picture::Charts] {
        let svg = picture.draw(&playground, &chosen, &title).expect("it needs nothing more");
        assert!(svg.starts_with("<svg"), "{}", picture.name());
    }
    let page = storyboard(&title, &playground.storyboard().finish());
    assert!(page.contains(&title));
    assert!(playground.verdicts().iter().all(|verdict| verdict.broken.is_none()));
}
