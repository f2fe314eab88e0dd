"""Tests how the client handles faults. clients.rs runs this against an empty store."""

import sys
import time
import unittest

import store as client
from store import LockLost, Store, Unavailable

url, token = sys.argv[1:]


class FaultyStore(Store):
    """Passes each request to `intercept`, along with a function that really sends it."""

    def __init__(self, intercept, **options):
        super().__init__(url, token, **options)
        self.intercept = intercept

    def request(self, path, *arguments, **parameters):
        def send():
            return Store.request(self, path, *arguments, **parameters)

        return self.intercept(path, send)


def unreachable(path, send):
    raise Unavailable


def with_first_write(fault):
    faults = [fault]
    return FaultyStore(lambda path, send: faults.pop()(send) if path in ("/set", "/txn") and faults else send())


def lose_response(send):
    send()
    raise Unavailable


class Faults(unittest.TestCase):
    def setUp(self):
        self.store = FaultyStore(lambda path, send: send())
        self.key = self.id()

    def test_only_a_missing_key_is_unlocked(self):
        self.store.set(self.key, "free-tier")
        with self.assertRaises(client.LockTimeout), self.store.lock(self.key, timeout=0.05):
            pass
        self.assertEqual(self.store.get(self.key), "free-tier")

    def test_the_works_own_error_appears_during_an_outage(self):
        with self.assertRaises(ZeroDivisionError), self.store.lock(self.key, ttl=0.4):
            self.store.intercept = unreachable
            raise ZeroDivisionError

    def test_a_holder_that_cannot_renew_knows_that_the_lock_is_lost(self):
        with self.assertRaisesRegex(LockLost, r"lost\.$"), self.store.lock(self.key, ttl=0.4) as lock:
            self.store.intercept = unreachable
            while lock.is_held:
                time.sleep(0.01)
            self.assertRaisesRegex(LockLost, "may have been written", lock.set, "report", "late")

    def test_a_holder_leaves_another_lock_with_the_same_token_alone(self):
        with self.assertRaises(LockLost), self.store.lock(self.key) as lock:
            self.store.set(self.key, "Bob")
            lock.token = self.store.get_entry(self.key).revision
            self.assertRaises(LockLost, lock.check)
            self.assertRaises(LockLost, lock.set, "report", "late")
        self.assertEqual(self.store.get(self.key), "Bob")

    def test_calls_give_up_on_an_unreachable_store(self):
        store = FaultyStore(unreachable, timeout=0.05)
        self.assertRaises(Unavailable, store.increment, self.key)
        self.assertRaises(Unavailable, next, store.watch(self.key))
        with self.assertRaises(Unavailable), store.lock(self.key):
            pass

    def test_a_watch_notices_another_value_with_the_same_revision(self):
        self.store.set(self.key, "old")
        values = self.store.watch(self.key)
        self.assertEqual(next(values), "old")

        self.store.intercept = lambda path, send: send() | {"value": "new"}
        self.assertEqual(next(values), "new")

    def test_every_write_takes_a_ttl(self):
        keys = [f"{self.key}/{number}" for number in range(6)]
        self.store.set(keys[0], "10")
        self.store.set(keys[1], "old")

        self.store.compare_and_set(keys[1], "old", "new", ttl=0.05)
        self.store.transfer(keys[0], keys[2], 5, ttl=0.05)
        self.store.increment(keys[3], ttl=0.05)
        self.store.transact({}, {keys[4]: "new"}, ttl=0.05)
        with self.store.lock(self.key) as lock:
            lock.set(keys[5], "new", ttl=0.05)

        for key in keys:
            self.assertIn(None, self.store.watch(key))

    def test_a_transfer_whose_response_is_lost_happens_once(self):
        self.store.set(self.key, "30")
        with_first_write(lose_response).transfer(self.key, f"{self.key}/bob", 30)
        self.assertEqual([self.store.get(self.key), self.store.get(f"{self.key}/bob")], ["0", "30"])

    def test_an_increment_that_arrives_after_its_retry_does_not_count(self):
        delayed = []

        def delay(send):
            delayed.append(send)
            raise Unavailable

        self.assertEqual(with_first_write(delay).increment(self.key), 1)
        # This makes the delayed request's revision match again.
        self.store.delete(self.key)
        self.assertIsNone(delayed[0]())

    def test_an_increment_leaves_no_other_key(self):
        before = set(self.store.list_keys("operations/"))
        self.store.set(self.key, "41")
        self.assertEqual(self.store.increment(self.key), 42)
        self.assertEqual(set(self.store.list_keys("operations/")), before)

    def test_only_whole_numbers_are_added(self):
        self.store.set(self.key, "")
        self.assertRaises(ValueError, self.store.increment, self.key)
        self.store.set(self.key, "10")
        self.assertRaises(ValueError, self.store.transfer, self.key, "bob", 0.5)


unittest.main(argv=sys.argv[:1])
