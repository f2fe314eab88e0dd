//! Learning a program's message and field names from how the program uses them.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};
use test_support::sweep;

use super::model::{Mistake, World};
use super::storms::with_each_seed;
use super::styles::{STYLES, Style};
use crate::tests::{NO_VIOLATIONS, violated_properties};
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
            // The operation comes from a client, so its own fields keep their names.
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

fn world_with_random_names(style: &'static Style, mistake: Option<Mistake>, seed: u64) -> World {
    let mut world = World::new(style, mistake, seed);
    let (has_pre_votes, interpreter) = (style.has_pre_votes, Interpreter::new(Dialect::default()));
    world.watcher.disguise =
        Some(Disguise { seed, has_pre_votes, interpreter, readings: Vec::new() });
    world
}

/// Some styles show `prev_log_term` only under a second leader.
fn alternate_healthy_and_faulty_periods(world: &mut World) {
    for steps in [60, 60, 60, 500] {
        world.run_without_faults(150);
        world.run_with_faults(steps);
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
fn learned_names_never_contradict_the_original_names() {
    for (style, seed) in sweep::sample(3, with_each_seed(STYLES.iter())) {
        // Half of the runs skip the healthy period, so the names must be learned during faults.
        let mut world = world_with_random_names(style, None, seed);
        if seed % 2 == 0 {
            world.run_without_faults(150);
        }
        world.run_with_faults(500);
        world.settle();

        // The disguise has read each message twice: with its own names, and with random ones.
        let disguise = world.watcher.disguise.take().expect("it was set");
        let learned_names = disguise.interpreter.learned_names();
        let run = format!("{}, seed {seed}, {learned_names:?}", style.name);
        assert_eq!(violated_properties(&world.watcher.observation()), NO_VIOLATIONS, "{run}");
        for (named, learned) in &disguise.readings {
            assert_claims_no_more(learned, named, style, &run);
        }
    }
}

/// Checks that the reading of a message under learned names claims nothing beyond its reading under
/// the original names.
fn assert_claims_no_more(learned: &RaftMessage, named: &RaftMessage, style: &Style, run: &str) {
    let context = format!("{run}: {}", named.json);

    // An unrecognized message claims nothing, and a denied vote is harmless.
    if learned.kind == Kind::Other || named.kind == Kind::Other {
        let is_denied_vote = learned.kind == Kind::VoteResp && learned.reject;
        assert!(learned.kind == Kind::Other || is_denied_vote, "{context}");
        return;
    }

    let facts = |it: &RaftMessage| (it.kind, it.reject, it.entries.clone(), it.commit);
    assert_eq!(facts(learned), facts(named), "{context}");

    // A pre-vote that reuses a `msg_id` hides which request a response belongs to. That only
    // affects the original names, under which pre-votes are recognized.
    let knows_more = style.has_pre_votes && named.kind == Kind::AppResp && named.index == 0;
    if knows_more {
        assert!(learned.term >= named.term, "{context}");
    } else {
        assert_eq!(learned.term, named.term, "{context}");
        assert!([0, named.index].contains(&learned.index), "{context}");
    }
}

#[test]
fn all_four_message_types_are_learned_from_random_names() {
    for (style, seed) in sweep::sample(2, with_each_seed(plain_styles())) {
        let mut world = world_with_random_names(style, None, seed);
        alternate_healthy_and_faulty_periods(&mut world);

        let Disguise { interpreter, readings, .. } = world.watcher.disguise.expect("it was set");
        let summary = interpreter.learned_names().map(ToString::to_string).unwrap_or_default();
        for kind in [Kind::Vote, Kind::VoteResp, Kind::App, Kind::AppResp] {
            let is_recognized = readings.iter().any(|(_, learned)| learned.kind == kind);
            assert!(is_recognized, "{}, seed {seed}: no {kind:?}. {summary}", style.name);
        }

        // The names are random, so only the meanings in the summary can be checked.
        assert!(summary.contains("` as RequestVote, "), "{summary}");
        assert!(summary.contains("` as leader_commit"), "{summary}");
    }
}

#[test]
fn a_program_that_breaks_a_voting_rule_is_caught_despite_random_names() {
    let mistakes =
        [(Mistake::ForgetsVote, "one-vote"), (Mistake::VotesForOldLogs, "leader-completeness")];
    let pairs = plain_styles().flat_map(|style| mistakes.map(|mistake| (style, mistake)));

    for (style, (mistake, property)) in sweep::sample(9, pairs) {
        // The mistake causes a violation only in some runs, so try many seeds. Seed 3 goes first,
        // because it's enough for the small sweep.
        let is_found = (3..60).chain(0..3).any(|seed| {
            let mut world = world_with_random_names(style, Some(mistake), seed);
            alternate_healthy_and_faulty_periods(&mut world);
            violated_properties(&world.watcher.observation()).contains(&property)
        });
        assert!(is_found, "{}: {mistake:?}", style.name);
    }
}

/// Multi-Paxos resembles Raft, but its requests have no counterpart to `prevLogTerm`.
#[test]
fn multi_paxos_is_not_mistaken_for_raft() {
    let mut interpreter = Interpreter::new(Dialect::default());
    let mut assert_unrecognized = |request: Value, answer: Value| {
        for node in [2, 3] {
            assert_eq!(interpreter.understand(1, node, &request).kind, Kind::Other);
            assert_eq!(interpreter.understand(node, 1, &answer).kind, Kind::Other);
        }
    };

    // Phase 1 looks like an election.
    assert_unrecognized(
        json!({ "type": "prepare", "ballot": 7 }),
        json!({ "type": "promise", "ballot": 7, "yes": true }),
    );

    // Phase 2 looks like replication, with every other request as a heartbeat.
    for step in 0..200 {
        let slot = step / 2;
        let is_heartbeat = step % 2 == 1;
        let values = if is_heartbeat { json!([]) } else { json!([{ "ballot": 7, "value": step }]) };
        let next_slot = if is_heartbeat { slot + 1 } else { slot };
        assert_unrecognized(
            json!({
                "type": "accept",
                "ballot": 7,
                "from": next_slot,
                "chosen": next_slot,
                "values": values,
            }),
            json!({ "type": "accepted", "ballot": 7, "yes": true, "slot": slot }),
        );
    }

    assert_eq!(interpreter.learned_names(), None);
}
