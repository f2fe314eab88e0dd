//! The effects of programs, with their source lines.

use expect_test::expect;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::program::{ClientOp, Event, ProgramValue};

use super::{START, first_step, run_events, set_request, timer};

#[test]
fn each_node_method_produces_an_effect_with_its_source_line() {
    let program = r#"({
  start(node) {
    node.log("I am", node.id, "of", node.peers, "at", node.now, { saved: node.saved });
    node.setTimer("election", 1.5);
    node.stopTimer("election");
    node.save({ term: 1 });
    node.send("n2", {
      type: "hello",
      to: ["you"],
    });
    node
      .send("n1", 1);
    console.log(undefined, null, () => 1);
  },
  request(node, id, op) {
    node.reply(id, null);
    node.reply(id, "old");
    node.reply(id, 5);
    node.redirect(id, "n3");
    node.redirect(id, null);
  },
})"#;

    expect![[r#"
        3: log I am n1 of ["n2", "n3"] at 1500 { saved: null }
        4: timer election 1500us
        5: stop election
        6: save { term: 1 }
        7: send n2 { type: "hello", to: ["you"] }
        12: send n1 1
        13: log undefined null a function
        16: reply 7 none
        17: reply 7 old
        18: reply 7 5
        19: redirect 7 n3
        20: redirect 7 nowhere
        {}
    "#]]
    .assert_eq(&run_events(program, &[START, set_request("x", "1")]));
}

#[test]
fn each_event_calls_its_handler_with_its_arguments() {
    let program = r#"({
  start(node) { node.log(node.saved) },
  timer(node, name) { node.log(name) },
  receive(node, from, msg) { node.log(from, msg.a[0], msg) },
  request(node, id, op) { node.log(id, op) },
})"#;

    let key = Key::new("x").unwrap();
    let (old, new) = (Value::new("1").unwrap(), Value::new("2").unwrap());
    let request = |wanted| Event::Request { id: 4, wanted };
    let message =
        ProgramValue::record([("a", ProgramValue::List([ProgramValue::Number(0.5)].into()))]);
    let events = [
        Event::Start { saved: Some(message.clone()) },
        timer("tick"),
        Event::Receive { from: NodeId(2), message },
        request(ClientOp::Read(key.clone())),
        request(ClientOp::Write(Command::Delete { key: key.clone() })),
        request(ClientOp::Write(Command::Cas { key, old, new })),
        set_request("y", "3"),
    ];

    expect![[r#"
        2: log { a: [0.5] }
        3: log tick
        4: log n2 0.5 { a: [0.5] }
        5: log 4 { type: "get", key: "x" }
        5: log 4 { type: "delete", key: "x" }
        5: log 4 { type: "cas", key: "x", value: "2", from: "1" }
        5: log 7 { type: "set", key: "y", value: "3" }
        {}
    "#]]
    .assert_eq(&run_events(program, &events));
}

#[test]
fn an_event_without_a_handler_changes_nothing() {
    expect![[r#"
        { term: 1, log: [] }
    "#]]
    .assert_eq(&run_events("({ term: 1, log: [] })", &[START, timer("t"), set_request("x", "1")]));
}

#[test]
fn a_program_can_use_constants_helper_functions_and_getters() {
    let program = r#"// Comments, too.
const NODES = 3, [ONE, TWO] = [1, 2];
const NAMES = Object.freeze({ leader: "L", all: new Set(["a"]) });
const twice = (number) => number * TWO;
function* count() { yield ONE; yield twice(ONE); }

({
  votes: new Set(),
  get majority() { return Math.floor(NODES / 2) + 1 },
  start(node) {
    this.tell(node, this.majority);
    this.sorted = ["b", "a", undefined, "c"].sort().filter(Boolean);
    this.wild = [3, 1, 2].sort(() => node.random() - 0.5).length;
    this.valueOf = 3;
  },
  tell(node, ...what) { node.log(NAMES.leader, NAMES.all.size, ...what, ...count()) },
});
"#;

    expect![[r#"
        16: log L 1 2 1 2
        { votes: Set(0) {}, sorted: ["a", "b", "c"], wild: 3, valueOf: 3 }
    "#]]
    .assert_eq(&run_events(program, &[START]));
}

#[test]
fn random_numbers_are_fractions_that_are_reproducible_from_the_seed() {
    let program =
        "({ start(node) { this.drawn = [node.random(), Math.random(), node.random()] } })";

    // Both steps have the same seed.
    let memory = first_step(program, &START).memory;
    assert_eq!(memory, first_step(program, &START).memory);

    // Within a step, each call returns a new number between 0 and 1.
    let drawn = memory.get("drawn").and_then(ProgramValue::as_list).unwrap();
    assert_ne!(drawn[0], drawn[1]);
    assert_ne!(drawn[1], drawn[2]);
    let is_fraction = |number: &ProgramValue| match number {
        ProgramValue::Number(number) => (0.0..1.0).contains(number),
        _ => false,
    };
    assert!(drawn.iter().all(is_fraction), "{drawn:?}");
}

#[test]
fn an_effect_in_a_return_statement_has_the_right_source_line() {
    let program = r#"({
  start(node) {
    if (!node.saved) return node.send("n2", "a" + node.id);
  },
  request(node, id, op) {
    return node.reply(id, null);
  },
})"#;

    expect![[r#"
        3: send n2 "an1"
        6: reply 7 none
        {}
    "#]]
    .assert_eq(&run_events(program, &[START, set_request("x", "1")]));
}

#[test]
fn math_hypot_accepts_any_number_of_arguments() {
    let program = "({ start() {
  this.lengths = [Math.hypot(), Math.hypot(-3), Math.hypot(3, 4), Math.hypot(3, 4, 12)];
} })";

    assert_eq!(run_events(program, &[START]), "{ lengths: [0, 3, 5, 13] }\n");
}
