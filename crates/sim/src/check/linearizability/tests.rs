//! Tests the checker on handwritten histories.

use kvorum_raft::store::{Command, Outcome, Value};

use super::*;
use crate::cluster::{CallEvent, Consistency, YOU};

pub(super) fn key() -> Key {
    Key::new("k").unwrap()
}

pub(super) fn value(text: &str) -> Value {
    Value::new(text).unwrap()
}

pub(super) fn began(id: RequestId, operation: Operation) -> CallEvent {
    CallEvent::Began { id, client: YOU, operation }
}

/// Parses a comma-separated history in which each event starts with a request ID. Invocations look
/// like `1 set a`, `2 get`, and `3 cas a b`. Responses look like `1 ok`, `2 a`, `2 -` (no such
/// key), `3 not a`, and `1 ?` (the client gave up).
fn calls(history: &str) -> Vec<CallEvent> {
    let read = || Operation::Read { key: key(), consistency: Consistency::Linearizable };
    let call = |event: &str| {
        let words: Vec<&str> = event.split(' ').collect();
        let id = RequestId(words[0].parse().unwrap());
        let begun = |command| began(id, Operation::Write(command));
        let ended = |answer| CallEvent::Ended { id, answer, wrote: None };
        match words[1..] {
            ["set", to] => begun(Command::Set { key: key(), value: value(to) }),
            ["del"] => begun(Command::Delete { key: key() }),
            ["cas", old, new] => {
                begun(Command::Cas { key: key(), old: value(old), new: value(new) })
            }
            ["get"] => began(id, read()),
            ["ok"] => ended(Answer::Outcome(Outcome::Written)),
            ["gone"] => ended(Answer::Outcome(Outcome::Deleted)),
            ["not", found] => ended(Answer::Outcome(Outcome::Mismatch(Some(value(found))))),
            ["differed"] => ended(Answer::Differed),
            ["failed"] => ended(Answer::Failed("no leader".into())),
            ["?"] => ended(Answer::Unknown),
            ["-"] => ended(Answer::Value(None)),
            [read] => ended(Answer::Value(Some(value(read)))),
            _ => panic!("{event}"),
        }
    };
    history.split(", ").map(call).collect()
}

/// Feeds a history to the checker and returns the index of the first response that it rejects.
/// Asserts that the checker didn't give up.
pub(super) fn feed_decided<T: Trail>(
    judge: &mut Linearizability<T>,
    calls: &[CallEvent],
) -> Option<usize> {
    let found = feed(judge, calls);
    assert_eq!(judge.undecided(), 0);
    found
}

/// Feeds a history to the checker and returns the index of the first response that it rejects.
fn feed<T: Trail>(judge: &mut Linearizability<T>, calls: &[CallEvent]) -> Option<usize> {
    calls.iter().position(|call| match call {
        CallEvent::Began { id, operation, .. } => {
            judge.began(*id, operation);
            false
        }
        CallEvent::Ended { id, answer, .. } => judge.ended(*id, answer).is_err(),
    })
}

fn judge(history: &str) -> bool {
    feed_decided(&mut Linearizability::<()>::default(), &calls(history)).is_none()
}

/// The order that the checker finds for a history if it starts recording after `passed` events.
fn order(history: &str, passed: usize) -> Vec<u64> {
    let (calls, mut before) = (calls(history), Linearizability::default());
    assert_eq!(feed_decided(&mut before, &calls[..passed]), None);
    let mut judge = before.with_orders();
    assert_eq!(feed_decided(&mut judge, &calls[passed..]), None);
    let found = judge.orders().next().unwrap().1.unwrap();
    found.into_iter().map(|id| id.0).collect()
}

/// The conflicting operations in a history, treating its first `passed` events as fixed.
fn conflicting_ids(history: &str, passed: usize) -> Vec<u64> {
    let (calls, mut before) = (calls(history), Linearizability::default());
    assert_eq!(feed_decided(&mut before, &calls[..passed]), None);
    let calls = &calls[passed..];
    let last = feed_decided(&mut before.clone(), calls).expect("a history without an order");
    conflict(&before, &calls[..=last], &key()).into_iter().map(|id| id.0).collect()
}

#[test]
fn one_after_the_other() {
    assert!(judge("1 set a, 1 ok, 2 get, 2 a, 3 del, 3 gone, 4 get, 4 -"));
    assert!(!judge("1 set a, 1 ok, 2 get, 2 -"), "a lost write");
    assert!(!judge("1 set a, 1 ok, 2 set b, 2 ok, 3 get, 3 a"), "a stale read");
    assert!(!judge("1 get, 1 a"), "a value from nowhere");
}

#[test]
fn at_the_same_time_either_order_will_do_but_only_one() {
    assert!(judge("1 set a, 2 get, 2 -, 1 ok"));
    assert!(judge("1 set a, 2 get, 2 a, 1 ok"));
    assert!(judge("1 set a, 2 set b, 1 ok, 2 ok, 3 get, 3 a, 4 get, 4 a"));
    assert!(!judge("1 set a, 2 set b, 1 ok, 2 ok, 3 get, 3 a, 4 get, 4 b"), "back and forth");
    assert!(!judge("1 set a, 2 get, 2 a, 3 get, 3 -, 1 ok"), "seen, then unseen");
}

#[test]
fn compare_and_set_tells_the_order() {
    assert!(judge("1 set a, 1 ok, 2 cas a b, 3 cas a c, 2 ok, 3 not b"));
    assert!(!judge("1 set a, 1 ok, 2 cas a b, 3 cas a c, 2 ok, 3 ok"), "both can't have won");
}

#[test]
fn an_abandoned_operation_may_take_effect_late_once_or_never() {
    assert!(judge("1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 a, 4 get, 4 b"));
    assert!(judge("1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 a"));
    let twice = "1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 b, 4 set a, 4 ok, 5 get, 5 b";
    assert!(!judge(twice), "a retry that wrote twice");
}

#[test]
fn keys_are_judged_on_their_own_and_stale_reads_not_at_all() {
    let mut judge = Linearizability::<()>::default();
    let read = Operation::Read { key: key(), consistency: Consistency::Stale };
    judge.began(RequestId(1), &read);
    assert_eq!(judge.ended(RequestId(1), &Answer::Value(Some(value("x")))), Ok(()));
}

/// Each write may take effect late or never: keeping all combinations would need 2^40 states.
#[test]
fn many_writes_that_were_given_up_are_still_judged() {
    let given_up: String = (1..=40).map(|id| format!("{id} set v{id}, {id} ?, ")).collect();
    let judges = |rest: &str| judge(&format!("{given_up}{rest}"));
    assert!(judges("51 get, 51 -, 52 get, 52 v3, 53 get, 53 v40, 54 get, 54 v1"));
    assert!(!judges("51 get, 51 v3, 52 get, 52 -"), "seen, then unseen");
    assert!(!judges("51 get, 51 v3, 52 get, 52 v4, 53 get, 53 v3"), "one that wrote twice");
    assert!(judges("51 cas v7 a, 51 ok, 52 get, 52 a, 53 del, 53 gone, 54 get, 54 v8"));
    assert!(!judges("51 cas v7 a, 51 ok, 52 cas v7 b, 52 ok"), "v7 was there once");
}

/// A leader's backlog: any subset of the sets may have taken effect, in any order.
#[test]
fn many_sets_at_once_are_still_judged() {
    let begun: String = (1..=130).map(|id| format!("{id} set v{id}, ")).collect();
    let ended: String = (1..=130).map(|id| format!("{id} ok, ")).collect();
    let judges = |rest: &str| judge(&format!("{begun}{ended}{rest}"));
    assert!(judges("201 get, 201 v130") && judges("201 get, 201 v1, 202 get, 202 v1"));
    assert!(!judges("201 get, 201 -"), "all are lost");
    assert!(!judges("201 get, 201 v1, 202 get, 202 v2"), "back and forth");
    assert!(judge(&format!("{begun}201 get, 201 v9, 202 get, 202 v4, {ended}203 get, 203 v1")));
    assert!(!judge(&format!("{begun}201 get, 201 v9, 202 get, 202 v4, 203 get, 203 v9")));
}

#[test]
fn many_sets_and_deletes_at_once_are_still_judged() {
    let begun: String = (1..=20).map(|id| format!("{id} set v{id}, {} del, ", id + 20)).collect();
    let ended: String = (1..=20).map(|id| format!("{id} ok, {} gone, ", id + 20)).collect();
    assert!(judge(&format!("{begun}{ended}99 get, 99 -")));
    assert!(!judge(&format!("{begun}{ended}99 get, 99 v3")), "each delete needs one of the sets");
}

/// Thirty values are set and replaced at once, and then a replaced one is read. The search tries
/// all subsets of the pairs.
fn too_hard() -> String {
    let pair = |id| format!("{id} set v{id}, {} cas v{id} w{id}, ", id + 30);
    let begun: String = (1..=30).map(pair).collect();
    let ended: String = (1..=30).map(|id| format!("{id} ok, {} ok, ", id + 30)).collect();
    format!("{begun}{ended}99 get, 99 v1")
}

#[test]
fn after_an_undecided_stretch_the_judge_goes_on() {
    let mut undecided = <Linearizability>::default();
    let stretch = format!("100 set late, 101 get, {}", too_hard());
    assert_eq!(feed(&mut undecided, &calls(&stretch)), None);
    assert_eq!(undecided.undecided(), 1);
    assert_eq!(undecided.with_orders().orders().next().unwrap().1, None);
    let judges = |rest: &str| {
        let mut judge = undecided.clone();
        let found = feed(&mut judge, &calls(rest));
        assert_eq!(judge.undecided(), 1, "a key is counted once");
        found.is_none()
    };
    assert!(judges("102 get, 102 w7, 101 w3, 103 get, 103 late, 100 ok"));
    assert!(judges(&too_hard()));
    assert!(!judges("102 get, 102 w7, 103 get, 103 w8"), "nothing was written between them");
    assert!(!judges("102 set last, 102 ok, 103 get, 103 garbage"));
}

/// Builds a history of consecutive sets, each with a read that overlaps the next set, so that the
/// key always has an operation in progress.
fn never_at_rest(sets: u64) -> String {
    let step = |id| format!("{id} set v{id}, {} get, {id} ok, {} v{id}, ", id + 1, id - 1);
    let steps: String = (0..sets).map(|number| step(1_000 + 2 * number)).collect();
    format!("999 get, {steps}{} ?, ", 999 + 2 * sets)
}

#[test]
fn a_long_history_needs_little_memory() {
    let kept = |history: &str| {
        let mut judge = <Linearizability>::default();
        assert_eq!(feed_decided(&mut judge, &calls(history)), None);
        judge.keys[&key()].order().count()
    };
    assert_eq!(kept("1 set a, 2 set b, 1 ok, 2 ok, 3 get, 3 a"), 0);
    assert_eq!(kept("1 set a, 1 ?, 2 get, 2 a, 3 get, 3 a"), 0);
    assert!(kept(&format!("{}1 get", never_at_rest(2_000))) < 300);
}

#[test]
fn dropped_operations_still_count() {
    let busy = never_at_rest(500);
    assert!(!judge(&format!("{busy}1 get, 1 v1000")), "a stale read");
    assert!(judge(&format!("1 get, {busy}1 v1000")), "a slow read");
    assert!(judge(&format!("1 set a, 1 ?, {busy}2 get, 2 a")), "a late write");
    assert!(!judge(&format!("1 set a, 1 ?, 2 get, 2 a, {busy}3 get, 3 a")), "it wrote twice");
    let sets = order(&format!("{busy}1 get"), 0).into_iter().filter(|id| id % 2 == 0);
    assert!(sets.eq((1_000..2_000).step_by(2)));
}

/// The first read is explained by the set or by the compare-and-set, but only the set can explain
/// the last one.
#[test]
fn a_wrong_guess_about_dropped_operations_accuses_nobody() {
    for writes in ["2 set a, 3 cas x a", "3 cas x a, 2 set a"] {
        let start = format!("1 set x, 1 ok, {writes}, 2 ?, 3 ?, 4 get, 4 a, ");
        assert!(judge(&format!("{start}{}5 get, 5 a", never_at_rest(20))));
        let long = calls(&format!("{start}{}5 get, 5 a", never_at_rest(500)));
        assert_eq!(feed(&mut <Linearizability>::default(), &long), None);
    }
}

#[test]
fn the_judge_does_not_wait_forever_for_an_answer() {
    let mut judge = <Linearizability>::default();
    let busy = never_at_rest(history::MAX_CALLS as u64 / 2 + 10);
    assert_eq!(feed_decided(&mut judge, &calls(&format!("1 get, {busy}2 get"))), None);
    assert!(judge.keys[&key()].order().count() < 300);
    assert_eq!(feed(&mut judge, &calls("1 -")), None);
    assert_eq!(judge.undecided(), 1);
}

#[test]
fn an_order_is_one_that_the_answers_allow() {
    assert_eq!(order("1 set a, 1 ok, 2 set b, 2 ok, 3 get, 3 b", 0), [1, 2, 3]);
    assert_eq!(order("1 set a, 2 get, 2 -, 1 ok", 0), [2, 1]);
    assert_eq!(order("1 set a, 2 get, 2 a, 1 ok", 0), [1, 2]);
    assert_eq!(order("1 set a, 2 set b, 1 ok, 2 ok, 3 get, 3 a", 0), [2, 1, 3]);
    let given_up = "1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 a, 4 get, 4 b";
    assert_eq!(order(given_up, 0), [1, 3, 2, 4], "what was given up has its place once it is seen");
    assert_eq!(order("1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 a", 0), [1, 3], "and none before");
}

#[test]
fn an_order_begins_where_recording_begins() {
    let history = "1 set a, 1 ok, 2 set b, 3 get, 3 b, 2 ok, 4 get, 4 b";
    assert_eq!(order(history, 0), [1, 2, 3, 4]);
    assert_eq!(order(history, 3), [2, 3, 4], "one that was under way then belongs to it");
    assert_eq!(order(history, 5), [4], "one that had taken effect does not");
}

#[test]
fn a_conflict_has_only_the_operations_involved() {
    assert_eq!(conflicting_ids("1 get, 1 a", 0), [1], "a value from nowhere");
    assert_eq!(conflicting_ids("1 set a, 1 ok, 2 get, 2 -", 0), [1, 2], "a lost write");
    let stale = "1 set x, 1 ok, 2 get, 2 x, 3 set a, 3 ok, 4 set b, 4 ok, 5 get, 5 b, 6 get, 6 a";
    assert_eq!(
        conflicting_ids(stale, 0),
        [3, 4, 6],
        "a stale read, and no need for what 5 has read"
    );
    let twice = "1 set a, 1 ok, 2 set b, 2 ?, 3 get, 3 b, 4 set a, 4 ok, 5 get, 5 b";
    assert_eq!(conflicting_ids(twice, 0), [2, 3, 4, 5], "a retry that wrote twice");
    let both = "1 set a, 1 ok, 2 cas a b, 3 cas a c, 2 ok, 3 ok, 4 get, 4 c";
    assert_eq!(conflicting_ids(both, 0), [1, 2, 3], "both can't have won");
}

#[test]
fn a_conflict_takes_the_state_before_into_account() {
    let stale = "1 set a, 1 ok, 2 set b, 2 ok, 3 get, 3 b, 4 get, 4 a";
    assert_eq!(conflicting_ids(stale, 4), [4], "there was b, and nothing else could be");
    let under_way = "1 set a, 2 set b, 2 ok, 1 ok, 3 get, 3 a, 4 get, 4 b";
    assert_eq!(conflicting_ids(under_way, 3), [3, 4], "one of them is too much");
}

/// After rejecting a response, the checker ignores it and keeps going.
#[test]
fn after_an_answer_without_an_order_the_others_are_still_ordered() {
    let history = calls("1 set a, 1 ok, 2 get, 2 -, 3 set b, 3 ok, 4 get, 4 b, 5 get, 5 a");
    let mut judge = Linearizability::default().with_orders();
    assert_eq!(feed_decided(&mut judge, &history), Some(3));
    assert_eq!(feed_decided(&mut judge, &history[4..]), Some(5), "that 5 is wrong is found, too");
    let ids = judge.orders().next().unwrap().1.unwrap().into_iter().map(|id| id.0);
    assert_eq!(ids.collect::<Vec<_>>(), [1, 3, 4]);
}

#[test]
fn a_write_that_failed_never_takes_effect() {
    assert!(judge("1 set a, 2 get, 2 -, 1 failed, 3 get, 3 -"));
    assert!(judge("1 get, 2 set a, 2 ok, 1 failed, 3 get, 3 a"));
    assert!(!judge("1 set a, 1 failed, 2 get, 2 a"));
    assert!(!judge("1 set a, 2 get, 2 a, 1 failed"));
}

#[test]
fn a_comparison_that_differed_needs_another_value() {
    assert!(judge("1 set a, 1 ok, 2 cas b c, 2 differed, 3 get, 3 a"));
    assert!(judge("1 set a, 1 ok, 3 set b, 2 cas a c, 2 differed"));
    assert!(!judge("1 set a, 1 ok, 2 cas a c, 2 differed"));
}
