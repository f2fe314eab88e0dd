//! Parses `wait` and `expect`.

use kvorum_api::numbers::read_duration;
use kvorum_sim::check::{Metric, Property};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::values::{
    duration, index, key, node, node_list, node_with_description, number, read_node, read_term,
    term, time, value,
};
use super::words::{
    Input, bare_word, choice, expected, next_is_any_of, require_keyword, skip_keyword, skip_space,
    word,
};
use crate::syntax::{Bound, Condition, Expect, ExpectedAnswer, NodeCondition, Scope, Wait};

/// Parses the words after `wait`, which are either a time or a condition with an optional limit.
pub(crate) fn wait(input: Input<'_, '_>) -> ModalResult<Wait> {
    let Some(condition) = condition(input)? else {
        let description = "a time such as 1s, `leader`, `idle`, `agree`, `commit` or `until`";
        return time(input, description, read_duration).map(Wait::For);
    };

    let mut at_most = None;
    if skip_keyword(input, "for") {
        require_keyword(input, "at", "`at` `most` and a time")?;
        require_keyword(input, "most", "`most` and a time")?;
        at_most = Some(duration(input)?);
    }
    Ok(Wait::Until { condition, at_most })
}

/// Parses the condition of a `wait`, or returns `None` if the next word doesn't start one.
fn condition(input: Input<'_, '_>) -> ModalResult<Option<Condition>> {
    let condition = if skip_keyword(input, "leader") {
        Condition::Leader
    } else if skip_keyword(input, "idle") {
        Condition::Idle
    } else if skip_keyword(input, "agree") {
        Condition::Agree
    } else if skip_keyword(input, "commit") {
        let index = index(input)?;
        let on_all = skip_keyword(input, "on");
        if on_all {
            require_keyword(input, "all", "`all`")?;
        }
        Condition::Commit { index, on_all }
    } else if skip_keyword(input, "until") {
        Condition::Met(expect(input)?)
    } else {
        return Ok(None);
    };
    Ok(Some(condition))
}

/// Describes the words that can start an expectation, for the error message.
const EXPECTATIONS: &str = "a node such as n1, or one of `leader`, `not`, `no`, `term`, `vote`, \
    `value`, `commit`, `log`, `snapshot`, `members`, `learners`, `lease`, `memory`, `agree`, \
    `answer`, `holds`, `linearizable`, `violates`, `count`, `client`";

const NODE: &str = "a node such as n1";
const NODE_OR_ON: &str = "a node such as n1, or `on` and a node";

/// Parses the expectation that follows `expect` or `wait until`.
pub(crate) fn expect(input: Input<'_, '_>) -> ModalResult<Expect> {
    skip_space(input);
    let start = input.checkpoint();
    Ok(match bare_word(input).unwrap_or_default() {
        "leader" => Expect::Leader(node(input)?),
        "not" => {
            require_keyword(input, "leader", "`leader` and a node")?;
            Expect::NotLeader(node(input)?)
        }
        "no" => negated_expectation(input)?,
        "term" => Expect::Term { term: term(input)?, on: optional_scope(input)? },
        "vote" => Expect::Vote { candidate: node(input)?, on: scope(input)? },
        "value" => {
            Expect::Value { key: key(input)?, value: Some(value(input)?), on: scope(input)? }
        }
        "commit" => commit(input)?,
        "log" => log(input)?,
        "members" => {
            let voters = node_list(input, NODE, NODE_OR_ON)?;
            Expect::Members { voters, on: optional_scope(input)? }
        }
        "learners" => {
            let learners = node_list(input, NODE, NODE_OR_ON)?;
            Expect::Learners { learners, on: optional_scope(input)? }
        }
        "lease" => Expect::Lease { on: node(input)?, held: true },
        "snapshot" => Expect::Snapshot { index: index_or_zero(input)?, on: scope(input)? },
        "memory" => memory(input)?,
        "agree" if skip_keyword(input, "on") => Expect::Agree(node_list(input, NODE, NODE)?),
        "agree" => Expect::Agree(Vec::new()),
        "answer" => Expect::Answer(expected_answer(input)?),
        "holds" => Expect::Holds,
        "linearizable" => Expect::Linearizable,
        "violates" => {
            let properties = Property::ALL
                .into_iter()
                .chain(Property::OF_STORE)
                .map(|property| (property.name(), property));
            Expect::Violates(choice(input, "a property such as election-safety", properties)?)
        }
        "count" => count(input)?,
        "client" => super::actors::expectation(input)?,
        // Anything else must start with a node, as in `n1 leads`.
        other => match read_node(other) {
            Some(node) => Expect::Standing { node, standing: node_condition(input)? },
            None => {
                input.reset(&start);
                return Err(expected(input, EXPECTATIONS));
            }
        },
    })
}

/// Parses the words after `no`.
fn negated_expectation(input: Input<'_, '_>) -> ModalResult<Expect> {
    if skip_keyword(input, "leader") {
        return Ok(Expect::NoLeader);
    }
    if skip_keyword(input, "lease") {
        return Ok(Expect::Lease { on: node(input)?, held: false });
    }
    if skip_keyword(input, "learners") {
        return Ok(Expect::Learners { learners: Vec::new(), on: optional_scope(input)? });
    }
    if skip_keyword(input, "vote") {
        return Ok(Expect::NoVote { on: scope(input)? });
    }
    require_keyword(input, "value", "`leader`, `lease`, `learners`, `value` or `vote`")?;
    Ok(Expect::Value { key: key(input)?, value: None, on: scope(input)? })
}

/// Parses `commit [at least|at most] INDEX on NODE|all`.
fn commit(input: Input<'_, '_>) -> ModalResult<Expect> {
    let bound = bound(input, "`least` or `most`, and an index")?;
    Ok(Expect::Commit { index: index_or_zero(input)?, bound, on: scope(input)? })
}

/// Parses `log TERM... on NODE`. An empty log has no terms.
fn log(input: Input<'_, '_>) -> ModalResult<Expect> {
    let mut terms = Vec::new();
    while !skip_keyword(input, "on") {
        terms.push(word(input, "a term, or `on` and a node", read_term)?);
    }
    Ok(Expect::Log { terms, on: node(input)? })
}

/// Parses `memory FIELD VALUE on NODE|all`.
fn memory(input: Input<'_, '_>) -> ModalResult<Expect> {
    let any_text = |text: &str| Some(text.to_string());
    let field = word(input, "a field name", any_text)?;
    let value = word(input, "a value", any_text)?;
    Ok(Expect::Memory { field, value, on: scope(input)? })
}

/// Parses `count METRIC [at least|at most] NUMBER`.
fn count(input: Input<'_, '_>) -> ModalResult<Expect> {
    let description = "something to count, such as `terms-without-leader`";
    let counted = choice(input, description, Metric::TABLE)?;
    let bound = bound(input, "`least` or `most`, and a number")?;
    Ok(Expect::Count { counted, bound, number: number(input)? })
}

/// Parses an optional `at least` or `at most`. The error uses `description` if any other word
/// follows `at`.
fn index_or_zero(input: Input<'_, '_>) -> ModalResult<u64> {
    word(input, "an index, or 0 for none", |text| text.parse().ok())
}

fn bound(input: Input<'_, '_>, description: &'static str) -> ModalResult<Bound> {
    if !skip_keyword(input, "at") {
        return Ok(Bound::Exactly);
    }
    choice(input, description, [("least", Bound::AtLeast), ("most", Bound::AtMost)])
}

/// Parses what an expectation says about a node, such as `leads` or `is down`.
fn node_condition(input: Input<'_, '_>) -> ModalResult<NodeCondition> {
    if skip_keyword(input, "is") {
        let states = [
            ("candidate", NodeCondition::Candidate),
            ("down", NodeCondition::Down),
            ("paused", NodeCondition::Paused),
            ("removed", NodeCondition::Removed),
        ];
        return choice(input, "`candidate`, `down`, `paused` or `removed`", states);
    }
    let states = [("leads", NodeCondition::Leads), ("follows", NodeCondition::Follows)];
    choice(input, "`leads`, `follows` or `is`", states)
}

/// Parses the words after `answer`.
fn expected_answer(input: Input<'_, '_>) -> ModalResult<ExpectedAnswer> {
    if skip_keyword(input, "value") {
        return value(input).map(ExpectedAnswer::Value);
    }
    let answers = [
        ("ok", ExpectedAnswer::Ok),
        ("not-found", ExpectedAnswer::NotFound),
        ("mismatch", ExpectedAnswer::Mismatch),
        ("none", ExpectedAnswer::None),
    ];
    let description = "`ok`, `not-found`, `mismatch`, `none` or `value` and a value";
    choice(input, description, answers)
}

/// Parses `on NODE` or `on all`.
fn scope(input: Input<'_, '_>) -> ModalResult<Scope> {
    require_keyword(input, "on", "`on` and a node, or `on all`")?;
    if skip_keyword(input, "all") {
        return Ok(Scope::All);
    }
    node_with_description(input, "a node such as n1, or `all`").map(Scope::Node)
}

fn optional_scope(input: Input<'_, '_>) -> ModalResult<Option<Scope>> {
    if next_is_any_of(input, &["on"]) { scope(input).map(Some) } else { Ok(None) }
}
