//! Messages with names that nobody has heard of are recognized by what they do, and never misread.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};
use test_support::sweep;

use super::broken;
use super::model::{Mistake, World};
use super::storms::seeds;
use super::styles::{STYLES, Style};
use crate::{Dialect, Interpreter, Kind, RaftMessage};

/// Replaces all names of a program's messages by meaningless ones.
pub(super) struct Disguise {
    seed: u64,
    has_pre_votes: bool,
    interpreter: Interpreter,
    /// Each message as it is read with its own names, and with the meaningless ones.
    readings: Vec<(RaftMessage, RaftMessage)>,
}

impl Disguise {
    pub(super) fn read(
        &mut self,
        link: (u32, u32),
        body: &Value,
        named: RaftMessage,
    ) -> RaftMessage {
        let message = self.interpreter.understand(link.0, link.1, &self.renamed(body));
        self.readings.push((named, message.clone()));
        message
    }

    /// The order of the names changes with the seed.
    fn name(&self, name: &str) -> String {
        let stream =
            name.bytes().fold(0u64, |sum, it| sum.wrapping_mul(31).wrapping_add(it.into()));
        format!("x{}", Rng::new(self.seed, stream).range(0..=999_999_999))
    }

    fn renamed(&self, value: &Value) -> Value {
        let field = |(name, value): (&String, &Value)| match name.as_str() {
            "type" => Some((name.clone(), json!(self.name(value.as_str().expect("a type"))))),
            "msg_id" | "in_reply_to" => Some((name.clone(), value.clone())),
            "pre_vote" if !self.has_pre_votes => None,
            // A client has written it.
            "op" => Some((self.name(name), value.clone())),
            _ => Some((self.name(name), self.renamed(value))),
        };
        match value {
            Value::Object(object) => object.iter().filter_map(field).collect(),
            Value::Array(list) => list.iter().map(|it| self.renamed(it)).collect(),
            other => other.clone(),
        }
    }
}

fn disguised(style: &'static Style, mistake: Option<Mistake>, seed: u64) -> World {
    let mut world = World::new(style, mistake, seed);
    let (has_pre_votes, interpreter) = (style.has_pre_votes, Interpreter::new(Dialect::default()));
    world.watcher.disguise =
        Some(Disguise { seed, has_pre_votes, interpreter, readings: Vec::new() });
    world
}

/// Some styles show `prev_log_term` only under a second leader.
fn learn_and_storm(world: &mut World) {
    for steps in [60, 60, 60, 500] {
        world.works(150);
        world.storm(steps);
    }
}

/// The styles with a type of its own for each of the four messages, and no pre-votes.
fn plain_styles() -> impl Iterator<Item = &'static Style> {
    let is_plain = |style: &&Style| {
        !style.has_pre_votes && !["Rust", "one struct"].iter().any(|it| style.name.starts_with(it))
    };
    STYLES.iter().filter(is_plain)
}

#[test]
fn unknown_names_claim_nothing_that_the_usual_ones_do_not() {
    let runs = STYLES.iter().flat_map(|it| (0..seeds()).map(move |seed| (it, seed)));
    for (style, seed) in sweep::sample(3, runs) {
        let mut world = disguised(style, None, seed);
        // Half of the runs must be learned in the storm.
        if seed % 2 == 0 {
            world.works(150);
        }
        world.storm(500);
        world.calm();
        let disguise = world.watcher.disguise.take().expect("it was set");
        let learned = disguise.interpreter.learned_names();
        let run = format!("{}, seed {seed}, {learned:?}", style.name);
        assert_eq!(broken(&world.watcher.observation()), [""; 0], "{run}");
        for (named, learned) in disguise.readings {
            let context = format!("{run}: {}", named.json);
            if learned.kind == Kind::Other || named.kind == Kind::Other {
                assert!(
                    learned.kind == Kind::Other || learned.kind == Kind::VoteResp && learned.reject,
                    "{context}"
                );
                continue;
            }
            let facts = |it: &RaftMessage| (it.kind, it.reject, it.entries.clone(), it.commit);
            assert_eq!(facts(&learned), facts(&named), "{context}");
            // A pre-vote with the same `msg_id` hides the request of an answer, but only if
            // pre-votes are recognized.
            let knows_more = style.has_pre_votes && named.kind == Kind::AppResp && named.index == 0;
            if knows_more {
                assert!(learned.term >= named.term, "{context}");
            } else {
                assert_eq!(learned.term, named.term, "{context}");
                assert!([0, named.index].contains(&learned.index), "{context}");
            }
        }
    }
}

#[test]
fn all_four_messages_are_learned() {
    let runs = plain_styles().flat_map(|it| (0..seeds()).map(move |seed| (it, seed)));
    for (style, seed) in sweep::sample(2, runs) {
        let mut world = disguised(style, None, seed);
        learn_and_storm(&mut world);
        let Disguise { interpreter, readings, .. } = world.watcher.disguise.expect("it was set");
        let said = interpreter.learned_names().map(ToString::to_string).unwrap_or_default();
        for kind in [Kind::Vote, Kind::VoteResp, Kind::App, Kind::AppResp] {
            let is_read = readings.iter().any(|(_, learned)| learned.kind == kind);
            assert!(is_read, "{}, seed {seed}: no {kind:?}. {said}", style.name);
        }
        assert!(
            said.contains("` as RequestVote, ") && said.contains("` as leader_commit"),
            "{said}"
        );
    }
}

#[test]
fn a_missing_rule_is_found_under_unknown_names() {
    let mistakes =
        [(Mistake::ForgetsVote, "one-vote"), (Mistake::VotesForOldLogs, "leader-completeness")];
    let pairs = plain_styles().flat_map(|style| mistakes.map(|mistake| (style, mistake)));
    for (style, (mistake, property)) in sweep::sample(9, pairs) {
        let is_found = (0..60).any(|seed| {
            let mut world = disguised(style, Some(mistake), seed);
            learn_and_storm(&mut world);
            broken(&world.watcher.observation()).contains(&property)
        });
        assert!(is_found, "{}: {mistake:?}", style.name);
    }
}

/// Multi-Paxos asks with a ballot and then sends lists with it, but checks no term before them.
#[test]
fn another_protocol_with_ballots_and_lists_is_not_taken_for_raft() {
    let mut interpreter = Interpreter::new(Dialect::default());
    let mut exchange = |request: Value, answer: Value| {
        for node in [2, 3] {
            assert_eq!(interpreter.understand(1, node, &request).kind, Kind::Other);
            assert_eq!(interpreter.understand(node, 1, &answer).kind, Kind::Other);
        }
    };
    exchange(
        json!({ "type": "prepare", "ballot": 7 }),
        json!({ "type": "promise", "ballot": 7, "yes": true }),
    );
    for step in 0..200 {
        let (slot, is_idle) = (step / 2, step % 2 == 1);
        let values = if is_idle { json!([]) } else { json!([{ "ballot": 7, "value": step }]) };
        let (from, chosen) = (slot + i32::from(is_idle), slot + i32::from(is_idle));
        exchange(
            json!({
                "type": "accept",
                "ballot": 7,
                "from": from,
                "chosen": chosen,
                "values": values,
            }),
            json!({ "type": "accepted", "ballot": 7, "yes": true, "slot": slot }),
        );
    }
    assert_eq!(interpreter.learned_names(), None);
}
