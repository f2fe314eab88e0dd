//! Programs in the playground, with the real engine: the views, *Why?*, the search, and everything
//! that a person can do.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod handling;
mod misread_lab;
mod rerun;
mod search;
mod views;
mod why;

use kvorum_determinism::time::RealTime;
use kvorum_js::JavaScript;
use kvorum_playground::view::NodeView;
use kvorum_playground::{Input, Playground, Problem, Speed};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

const RAFT: &str = include_str!("../../../../../content/programs/raft.js");

/// A store that doesn't use Raft. n1 serves every request and sends a `Copy` of its data to the
/// other nodes.
const PRIMARY_BACKUP: &str = r#"({
  store: {},
  copies: 0,
  start(node) { Object.assign(this, node.saved); node.setTimer("tick", 100); },
  timer(node) { node.setTimer("tick", 100); },
  request(node, id, { type, key, value }) {
    if (node.id !== "n1") return node.redirect(id, "n1");
    const before = this.store[key] ?? null;
    if (type === "set") this.store[key] = value;
    node.save({ store: this.store });
    for (const peer of node.peers) node.send(peer, { type: "Copy", store: this.store });
    node.reply(id, before);
  },
  receive(node, from, msg) {
    this.store = msg.store;
    this.copies += 1;
    node.log("got a copy");
  },
})"#;

/// n1 and n2 pass a counter back and forth forever. Any client request fails on line 8.
const FAILS_ON_REQUEST: &str = r#"({
  card: ["seen", "absent"],
  other: true,
  seen: 0,
  start(node) { if (node.id === "n1") node.setTimer("begin", 5); },
  timer(node) { node.send("n2", 1); },
  receive(node, from, count) { this.seen = count; node.send(from, count + 1); },
  request(node) { this.missing.field = 1; },
})"#;

/// Raft whose nodes vote more than once in a term.
fn raft_that_votes_twice() -> String {
    let begin = "answerCandidate(node, from, msg) {";
    assert!(RAFT.contains(begin));
    RAFT.replace(begin, &format!("{begin} this.votedFor = null;"))
}

/// Three nodes, of which `nodes` run the program; an empty list means all.
fn running_on(nodes: &[u32], program: &str) -> Playground {
    install(&JavaScript);
    let mut playground = Playground::new(3, 1);
    let nodes = nodes.iter().copied().map(NodeId).collect();
    playground.apply(Input::Act(Action::Program { nodes, source: Source::new(program) })).unwrap();
    playground.apply(Input::Speed(Speed::FASTEST)).unwrap();
    playground.apply(Input::Pause).unwrap();
    playground
}

/// Starts three nodes that run `program`, and then runs `script`.
fn after_script(program: &str, script: &str) -> Playground {
    let mut playground = running_on(&[], program);
    run_script(&mut playground, script);
    playground
}

/// Enters each `;`-separated command in the console, and waits for it to finish.
fn run_script(playground: &mut Playground, script: &str) {
    for line in script.split(';') {
        apply_and_finish(playground, Input::Console(line.to_string())).unwrap();
    }
}

/// Applies an input, and finishes the job or the wait that it starts.
fn apply_and_finish(playground: &mut Playground, input: Input) -> Result<(), Problem> {
    playground.apply(input)?;
    while playground.progress().is_some() || playground.script_progress().is_some() {
        if playground.progress().is_none() {
            // A violated property pauses a script.
            playground.apply(Input::Play)?;
        }
        playground.apply(Input::Advance(RealTime::from_millis(1)))?;
    }
    playground.apply(Input::Pause)
}

fn node(playground: &Playground, id: usize) -> NodeView {
    playground.view().nodes.remove(id - 1)
}

fn event_log(playground: &Playground) -> String {
    playground.sentences(0).map(|sentence| sentence.text + "\n").collect()
}
