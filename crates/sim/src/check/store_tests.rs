//! Shows the store's checker what a broken store would report.

use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::{
    Applied, Command, Condition, Expected, Expiry, Key, KeyChange, Lifetime, Outcome, Request,
    Revision, Stamp, Stored, Ttl, TtlClock, Txn, Value,
};
use kvorum_raft::{Index, NodeId};

use super::Property;
use super::store::StoreChecks;
use crate::cluster::{Executed, KeyHistory, Rate, RequestId};

fn key(name: &str) -> Key {
    Key::new(name).unwrap()
}

fn stored_at(revision: u64) -> Stored {
    Stored { revision: Revision(revision), ..Stored::unrevised(Value::new("v").unwrap()) }
}

fn history(name: &str, before: Option<Stored>, after: Option<Stored>) -> KeyHistory {
    KeyHistory { key: key(name), before, after }
}

/// A report that entry 5 was executed and succeeded.
fn report(command: Command, keys: Vec<KeyHistory>) -> Executed {
    let revision = Revision(5);
    Executed {
        by: NodeId(1),
        index: Index::new(5).unwrap(),
        request: Arc::new(Request::from_leader(command, Stamp::default())),
        applied: Applied {
            outcome: Outcome::Written,
            revision: Some(revision),
            was_executed: true,
        },
        keys,
        stored_revision: revision,
    }
}

/// Checks the [`report`] of a command at the given second.
fn check(
    checks: &mut StoreChecks,
    second: u64,
    command: Command,
    keys: Vec<KeyHistory>,
) -> Option<Property> {
    let now = Time::ZERO + Duration::from_secs(second);
    checks.executed(now, &report(command, keys), 0).err().map(|violation| violation.property)
}

/// Checks a transaction that creates `a` and `b` if `a` is missing.
fn check_creation(a: KeyHistory, b: KeyHistory) -> Option<Property> {
    let condition = Condition { key: key("a"), expected: Expected::Revision(Revision::MISSING) };
    let set = |name| KeyChange { key: key(name), value: Value::new("v").ok(), ttl: None };
    let txn = Txn::new(vec![condition], vec![set("a"), set("b")]).unwrap();
    check(&mut StoreChecks::default(), 0, txn.into(), vec![a, b])
}

fn lock_for_ten_seconds() -> Stored {
    let ttl = Ttl::new(Duration::from_secs(10), TtlClock::Simulated).unwrap();
    Stored { lifetime: Some(Lifetime { ttl, since: Revision(2) }), ..stored_at(2) }
}

/// Checks a lock that lasts 10 seconds, is renewed at second 5, and expires at the given second.
fn check_expiry(mut checks: StoreChecks, second: u64) -> Option<Property> {
    let lock = Some(lock_for_ten_seconds());

    let renew = Command::Renew { key: key("lock"), revision: Revision(2) };
    assert_eq!(
        check(&mut checks, 5, renew, vec![history("lock", lock.clone(), lock.clone())]),
        None
    );

    let expire = Command::expire(vec![Expiry { since: Revision(2), key: key("lock") }]).unwrap();
    check(&mut checks, second, expire, vec![history("lock", lock, None)])
}

#[test]
fn a_transaction_must_make_every_change_and_only_if_its_conditions_hold() {
    let created = |name| history(name, None, Some(stored_at(5)));
    let overwritten = history("a", Some(stored_at(2)), Some(stored_at(5)));
    let violated = Some(Property::AtomicTransactions);

    assert_eq!(check_creation(created("a"), created("b")), None);
    assert_eq!(check_creation(created("a"), history("b", None, None)), violated);
    assert_eq!(check_creation(overwritten, created("b")), violated);
}

#[test]
fn a_written_key_must_get_the_index_as_its_revision() {
    let a = history("a", None, Some(stored_at(5)));
    let b = history("b", None, Some(stored_at(4)));

    assert_eq!(check_creation(a, b), Some(Property::RisingRevisions));
}

#[test]
fn a_plain_write_must_store_the_revision_that_it_reports() {
    let set = Command::Set { key: key("a"), value: Value::new("v").unwrap() };
    let stamp = Stamp { revision: Revision(5), ..Stamp::default() };
    let check_with_stored = |revision| {
        let executed = Executed {
            request: Arc::new(Request::from_leader(set.clone(), stamp)),
            stored_revision: Revision(revision),
            ..report(set.clone(), Vec::new())
        };
        StoreChecks::default().executed(Time::ZERO, &executed, 0).err().map(|it| it.property)
    };

    assert_eq!(check_with_stored(5), None);
    assert_eq!(check_with_stored(4), Some(Property::RisingRevisions));
}

#[test]
fn a_key_must_not_expire_after_a_plain_write_has_made_it_permanent() {
    let mut checks = StoreChecks::default();
    let lock = Some(lock_for_ten_seconds());
    let renew = Command::Renew { key: key("lock"), revision: Revision(2) };
    let set = Command::Set { key: key("lock"), value: Value::new("v").unwrap() };
    check(&mut checks, 0, renew, vec![history("lock", lock.clone(), lock.clone())]);
    check(&mut checks, 1, set, Vec::new());

    let expire = Command::expire(vec![Expiry { since: Revision(2), key: key("lock") }]).unwrap();
    let violated = check(&mut checks, 60, expire, vec![history("lock", lock, None)]);

    assert_eq!(violated, Some(Property::FullLifetimes));
}

#[test]
fn a_lifetime_counts_from_the_latest_renewal() {
    assert_eq!(check_expiry(StoreChecks::default(), 14), Some(Property::FullLifetimes));
    assert_eq!(check_expiry(StoreChecks::default(), 15), None);
}

#[test]
fn a_leader_with_a_fast_clock_may_expire_a_key_sooner() {
    let mut checks = StoreChecks::default();
    checks.observe_clock(Rate::from_millionths(2_000_000).unwrap());

    assert_eq!(check_expiry(checks.clone(), 9), Some(Property::FullLifetimes));
    assert_eq!(check_expiry(checks, 10), None);
}

#[test]
fn a_watch_must_not_return_a_revision_that_no_node_has_applied() {
    let mut checks = StoreChecks::default();
    checks.inherit(Revision(5));
    checks.watch_began(RequestId(1));
    checks.watch_began(RequestId(2));

    assert!(checks.ended(RequestId(1), Some(Revision(5))).is_ok());
    assert!(checks.ended(RequestId(2), Some(Revision(6))).is_err());
}
