//! Parses `wait` and `expect`.

use kvorum_raft::Index;
use kvorum_sim::check::{Metric, Property};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::members::nodes;
use super::values::{
    duration, index, key, node, node_or, number, read_duration, read_node, read_term, term, value,
};
use super::words::{
    In, bare, comes, expected, keyword, measured, name, optional, skip_space, word,
};
use crate::syntax::{
    Bound, Condition, Expect, ExpectedAnswer, NodeCondition, Scope, Wait, expected_index,
};

pub(crate) fn wait(input: In<'_, '_>) -> ModalResult<Wait> {
    let Some(condition) = condition(input)? else {
        let what = "a time such as 1s, `leader`, `idle`, `agree`, `commit` or `until`";
        return measured(input, what, read_duration).map(Wait::For);
    };
    let mut at_most = None;
    if optional(input, "for") {
        keyword(input, "at", "`at` `most` and a time")?;
        keyword(input, "most", "`most` and a time")?;
        at_most = Some(duration(input)?);
    }
    Ok(Wait::Until { condition, at_most })
}

fn condition(input: In<'_, '_>) -> ModalResult<Option<Condition>> {
    Ok(Some(if optional(input, "leader") {
        Condition::Leader
    } else if optional(input, "idle") {
        Condition::Idle
    } else if optional(input, "agree") {
        Condition::Agree
    } else if optional(input, "commit") {
        let index = index(input)?;
        let on_all = optional(input, "on");
        if on_all {
            keyword(input, "all", "`all`")?;
        }
        Condition::Commit { index, on_all }
    } else if optional(input, "until") {
        Condition::Met(expect(input)?)
    } else {
        return Ok(None);
    }))
}

/// The words that can begin an expectation, for the error message where another word is found.
const EXPECTATIONS: &str = "a node such as n1, or one of `leader`, `not`, `no`, `term`, `vote`, \
    `value`, `commit`, `log`, `snapshot`, `members`, `learners`, `lease`, `memory`, `agree`, \
    `answer`, `holds`, `linearizable`, `violates`, `count`";

const NODE: &str = "a node such as n1";
const NODE_OR_ON: &str = "a node such as n1, or `on` and a node";

pub(crate) fn expect(input: In<'_, '_>) -> ModalResult<Expect> {
    skip_space(input);
    let start = input.checkpoint();
    Ok(match bare(input).unwrap_or_default() {
        "leader" => Expect::Leader(node(input)?),
        "not" => {
            keyword(input, "leader", "`leader` and a node")?;
            Expect::NotLeader(node(input)?)
        }
        "no" => negation(input)?,
        "term" => Expect::Term { term: term(input)?, on: scope_if_any(input)? },
        "vote" => Expect::Vote { candidate: node(input)?, on: scope(input)? },
        "value" => {
            Expect::Value { key: key(input)?, value: Some(value(input)?), on: scope(input)? }
        }
        "commit" => commit(input)?,
        "log" => {
            let mut terms = Vec::new();
            while !optional(input, "on") {
                terms.push(word(input, "a term, or `on` and a node", read_term)?);
            }
            Expect::Log { terms, on: node(input)? }
        }
        "members" => {
            let voters = nodes(input, NODE, NODE_OR_ON)?;
            Expect::Members { voters, on: scope_if_any(input)? }
        }
        "learners" => {
            let learners = nodes(input, NODE, NODE_OR_ON)?;
            Expect::Learners { learners, on: scope_if_any(input)? }
        }
        "lease" => Expect::Lease { on: node(input)?, held: true },
        "snapshot" => Expect::Snapshot { index: index_or_zero(input)?, on: scope(input)? },
        "memory" => {
            let text = |text: &str| Some(text.to_string());
            let field = word(input, "a field name", text)?;
            Expect::Memory { field, value: word(input, "a value", text)?, on: scope(input)? }
        }
        "agree" if optional(input, "on") => Expect::Agree(nodes(input, NODE, NODE)?),
        "agree" => Expect::Agree(Vec::new()),
        "answer" => Expect::Answer(expected_answer(input)?),
        "holds" => Expect::Holds,
        "linearizable" => Expect::Linearizable,
        "violates" => {
            let properties = Property::ALL.into_iter().map(|property| (property.name(), property));
            Expect::Violates(name(input, "a property such as election-safety", properties)?)
        }
        "count" => {
            let what = "something to count, such as `terms-without-leader`";
            let counted = name(input, what, Metric::TABLE)?;
            let bound = bound(input, "`least` or `most`, and a number")?;
            Expect::Count { counted, bound, number: number(input)? }
        }
        word => match read_node(word) {
            Some(node) => Expect::Standing { node, standing: node_condition(input)? },
            None => {
                input.reset(&start);
                return Err(expected(input, EXPECTATIONS));
            }
        },
    })
}

/// Reads the words after `no`.
fn negation(input: In<'_, '_>) -> ModalResult<Expect> {
    if optional(input, "leader") {
        return Ok(Expect::NoLeader);
    }
    if optional(input, "lease") {
        return Ok(Expect::Lease { on: node(input)?, held: false });
    }
    if optional(input, "learners") {
        return Ok(Expect::Learners { learners: Vec::new(), on: scope_if_any(input)? });
    }
    if optional(input, "vote") {
        return Ok(Expect::NoVote { on: scope(input)? });
    }
    keyword(input, "value", "`leader`, `lease`, `learners`, `value` or `vote`")?;
    Ok(Expect::Value { key: key(input)?, value: None, on: scope(input)? })
}

/// Reads the words after `commit`.
fn commit(input: In<'_, '_>) -> ModalResult<Expect> {
    let bound = bound(input, "`least` or `most`, and an index")?;
    Ok(Expect::Commit { index: index_or_zero(input)?, bound, on: scope(input)? })
}

fn index_or_zero(input: In<'_, '_>) -> ModalResult<Index> {
    word(input, "an index, or 0 for none", expected_index::parse)
}

/// Parses an optional `at least` or `at most`. `what` describes the expected input if another word
/// follows `at`.
fn bound(input: In<'_, '_>, what: &'static str) -> ModalResult<Bound> {
    if !optional(input, "at") {
        return Ok(Bound::Exactly);
    }
    name(input, what, [("least", Bound::AtLeast), ("most", Bound::AtMost)])
}

fn node_condition(input: In<'_, '_>) -> ModalResult<NodeCondition> {
    if optional(input, "is") {
        let states = [
            ("candidate", NodeCondition::Candidate),
            ("down", NodeCondition::Down),
            ("paused", NodeCondition::Paused),
            ("removed", NodeCondition::Removed),
        ];
        return name(input, "`candidate`, `down`, `paused` or `removed`", states);
    }
    let states = [("leads", NodeCondition::Leads), ("follows", NodeCondition::Follows)];
    name(input, "`leads`, `follows` or `is`", states)
}

fn expected_answer(input: In<'_, '_>) -> ModalResult<ExpectedAnswer> {
    if optional(input, "value") {
        return value(input).map(ExpectedAnswer::Value);
    }
    let answers = [
        ("ok", ExpectedAnswer::Ok),
        ("not-found", ExpectedAnswer::NotFound),
        ("mismatch", ExpectedAnswer::Mismatch),
        ("none", ExpectedAnswer::None),
    ];
    let what = "`ok`, `not-found`, `mismatch`, `none` or `value` and a value";
    name(input, what, answers)
}

fn scope(input: In<'_, '_>) -> ModalResult<Scope> {
    keyword(input, "on", "`on` and a node, or `on all`")?;
    if optional(input, "all") {
        return Ok(Scope::All);
    }
    node_or(input, "a node such as n1, or `all`").map(Scope::Node)
}

fn scope_if_any(input: In<'_, '_>) -> ModalResult<Option<Scope>> {
    comes(input, &["on"]).then(|| scope(input)).transpose()
}
