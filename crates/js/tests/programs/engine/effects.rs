//! The effects of programs, with their source lines.

use expect_test::expect;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::program::{ClientOp, Event, ProgramValue};

use super::{START, play, set, timer};

#[test]
fn each_function_of_the_node_asks_for_its_thing_in_its_line() {
    let text = r#"({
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
    .assert_eq(&play(text, &[START, set("x", "1")]));
}

#[test]
fn events_reach_their_functions_with_what_they_bring() {
    let text = r#"({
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
        set("y", "3"),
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
    .assert_eq(&play(text, &events));
}

#[test]
fn what_a_program_does_not_handle_changes_nothing() {
    expect![[r#"
        { term: 1, log: [] }
    "#]]
    .assert_eq(&play("({ term: 1, log: [] })", &[START, timer("t"), set("x", "1")]));
}

#[test]
fn own_functions_constants_and_calculated_fields_can_be_used() {
    let text = r#"// Comments, too.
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
    .assert_eq(&play(text, &[START]));
}

#[test]
fn chance_is_the_worlds() {
    let text = "({ start(node) { this.drawn = [node.random(), Math.random(), node.random()] } })";
    let drawn = super::first(text, &START).memory;
    assert_eq!(drawn, super::first(text, &START).memory);
    let drawn = drawn.get("drawn").and_then(ProgramValue::as_list).unwrap().to_vec();
    assert!(drawn[0] != drawn[1] && drawn[1] != drawn[2]);
    let is_fraction = |number: &ProgramValue| match number {
        ProgramValue::Number(number) => (0.0..1.0).contains(number),
        _ => false,
    };
    assert!(drawn.iter().all(is_fraction), "{drawn:?}");
}

#[test]
fn an_effect_whose_result_is_returned_has_its_own_line() {
    let text = r#"({
  start(node) {
    if (!node.saved) return node.send("n2", "a" + node.id);
  },
  request(node, id, op) {
    return node.reply(id, null);
  },
})"#;
    assert_eq!(play(text, &[START, set("x", "1")]), "3: send n2 \"an1\"\n6: reply 7 none\n{}\n");
}

#[test]
fn math_hypot_accepts_any_number_of_arguments() {
    let text = "({ start() {
  this.lengths = [Math.hypot(), Math.hypot(-3), Math.hypot(3, 4), Math.hypot(3, 4, 12)];
} })";

    assert_eq!(play(text, &[START]), "{ lengths: [0, 3, 5, 13] }\n");
}
