"""A small client for Kvorum's HTTP API. See docs/clients.md for an explanation."""

from __future__ import annotations

import json
import math
import ssl
import threading
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from http.client import HTTPException
from ipaddress import ip_address
from time import monotonic, sleep
from typing import NamedTuple, TypeVar
from urllib.error import HTTPError
from urllib.parse import urlencode, urlsplit
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener
from uuid import uuid4

# Durations are in seconds, and a deadline is a value of monotonic().
REQUEST_TIMEOUT = 35  # The server gives up after 30.
GRACE = 2  # How long a request gets when the caller wants to move on.
MIN_RETRY_DELAY = 0.1
MAX_RETRY_DELAY = 1
WATCH_WAIT = 10
OPERATION_TTL = 86_400
OPERATION_PREFIX = "operations/"
MISSING = 0  # The revision of a key that doesn't exist.

T = TypeVar("T")


class Unavailable(Exception):
    """The store didn't respond, so a write may or may not take effect."""


class LockLost(Exception):
    """The lock has expired or was removed, so another client may be holding it."""


class LockTimeout(Exception):
    """Another client was still holding the lock when the time was up."""


class Entry(NamedTuple):
    value: str | None
    revision: int


class Store:
    def __init__(
        self, url: str, token: str = "", cacert: str | None = None, name: str = "", timeout: float = 60
    ) -> None:
        """For HTTPS, trust the certificates in the file `cacert` instead of the system's.

        If you give a `name`, the app shows this client on a card. A call gives up with Unavailable
        after `timeout` seconds.
        """
        self.url = url.rstrip("/")
        self.name = name
        self.timeout = timeout
        # By default, urllib sends even local requests, and their token, to the system's proxy.
        proxy = ProxyHandler({} if is_loopback(url) else None)
        https = HTTPSHandler(context=ssl.create_default_context(cafile=cacert))
        self.opener = build_opener(proxy, https)
        self.headers = {"Content-Type": "application/json"}
        if token:
            self.headers["Authorization"] = f"Bearer {token}"

    def request(self, path: str, deadline: float | None = None, **parameters: object) -> dict | None:
        """Return the response, or None if the key is missing or a condition doesn't hold."""
        timeout = self.timeout if deadline is None else deadline - monotonic()
        if timeout <= 0:
            raise Unavailable("The store didn't respond in time.")

        # The name goes in the URL, because the body of /txn has no place for it.
        query = "?" + urlencode({"client": self.name}) if self.name else ""
        request = Request(self.url + path + query, json.dumps(parameters).encode(), self.headers)
        try:
            try:
                response = self.opener.open(request, timeout=min(timeout, REQUEST_TIMEOUT))
            except HTTPError as error_response:
                response = error_response
            with response:
                text = response.read().decode(errors="replace").strip()
        except (OSError, HTTPException) as error:
            # Nothing was sent, and trying again wouldn't help.
            if is_certificate_error(error):
                raise RuntimeError(f"Certificate rejected; check `cacert`: {error}") from error
            raise Unavailable(f"The store didn't respond: {error}") from error

        if response.status == 200:
            revision = response.headers["Kvorum-Revision"]
            return json.loads(text) | ({"revision": int(revision)} if revision else {})
        # A gateway also responds with 404 if it doesn't know the path.
        if response.status == 404 and text == "Key not found":
            return None
        if response.status == 409 and text.startswith("not changed"):
            return None
        # A proxy reports an unavailable server as 502 or 504.
        if response.status in (502, 503, 504):
            raise Unavailable(text)
        raise RuntimeError(text)

    def get(self, key: str) -> str | None:
        return self.get_entry(key).value

    def get_entry(self, key: str, deadline: float | None = None) -> Entry:
        return to_entry(self.request("/get", deadline, key=key))

    def read(self, key: str, deadline: float) -> Entry:
        """Like get_entry, but keep trying until `deadline`."""
        return retry(lambda: self.get_entry(key, deadline), deadline)

    def set(self, key: str, value: str, ttl: float | None = None) -> None:
        """Write a key. Here and below, it expires after `ttl` seconds, or never if that's None."""
        self.request("/set", key=key, value=value, **lifetime(ttl))

    def set_if(self, key: str, revision: int, value: str, ttl: float | None = None) -> int | None:
        """Write a key only if it has `revision`. Return its new revision, or None if it didn't."""
        response = self.request("/set", key=key, revision=revision, value=value, **lifetime(ttl))
        return response["revision"] if response else None

    def compare_and_set(self, key: str, expected: str, value: str, ttl: float | None = None) -> bool:
        return bool(self.request("/set", key=key, expected=expected, value=value, **lifetime(ttl)))

    def renew(self, key: str, revision: int) -> bool:
        """Restart a key's lifetime. Return False if it has none, or no longer has `revision`."""
        return bool(self.request("/renew", key=key, revision=revision))

    def delete(self, key: str) -> None:
        self.request("/delete", key=key)

    def transact(
        self, revisions: dict[str, int], changes: dict[str, str | None], ttl: float | None = None
    ) -> bool:
        """Make all the changes if the keys have these revisions. A value of None deletes a key."""
        return bool(self.request("/txn", **transaction(revisions, changes, ttl)))

    def list_keys(self, prefix: str = "", page_size: int = 1000) -> Iterator[str]:
        after = ""
        while page := self.request("/keys", prefix=prefix, after=after, limit=str(page_size)):
            yield from page["keys"]
            if not page.get("more"):
                return
            after = page["keys"][-1]

    def watch(self, key: str) -> Iterator[str | None]:
        """Yield the key's value now, and again whenever it has changed, even after an outage."""
        seen = self.read(key, monotonic() + self.timeout)

        def poll() -> Entry:
            # A recreated store may reuse a revision, which /watch wouldn't count as a change.
            entry = self.get_entry(key)
            return self.wait(key, entry, WATCH_WAIT, math.inf) if entry == seen else entry

        yield seen.value
        while True:
            if (entry := retry(poll, math.inf)) != seen:
                seen = entry
                yield seen.value

    def wait(self, key: str, entry: Entry, seconds: float, deadline: float) -> Entry:
        """Return the key's state once its revision has changed or `seconds` have passed."""
        wait = duration(seconds)
        return to_entry(self.request("/watch", deadline, key=key, revision=entry.revision, wait=wait))

    def increment(self, key: str, ttl: float | None = None) -> int:
        """Add 1 to a counter, exactly once."""
        deadline = monotonic() + self.timeout
        while True:
            entry = self.read(key, deadline)
            count = to_number(entry) + 1
            if self._commit(transaction({key: entry.revision}, {key: str(count)}, ttl), deadline):
                return count

    def transfer(self, source: str, target: str, amount: int, ttl: float | None = None) -> None:
        """Move an amount between two balances, exactly once."""
        if not isinstance(amount, int) or amount <= 0 or source == target:
            raise ValueError("A transfer needs a positive whole amount and two different keys.")

        deadline = monotonic() + self.timeout
        while True:
            payer = self.read(source, deadline)
            payee = self.read(target, deadline)
            if to_number(payer) < amount:
                raise ValueError(f"The key {source} holds less than {amount}.")

            revisions = {source: payer.revision, target: payee.revision}
            balances: dict[str, str | None] = {
                source: str(to_number(payer) - amount),
                target: str(to_number(payee) + amount),
            }
            if self._commit(transaction(revisions, balances, ttl), deadline):
                return

    def _commit(self, txn: dict, deadline: float) -> bool:
        """Send a transaction, and find out whether it took effect even if its response is lost."""
        key = OPERATION_PREFIX + uuid4().hex
        marker = {"key": key, **lifetime(OPERATION_TTL)}
        txn["if"].append({"key": key, "revision": MISSING})
        txn["set"].append({**marker, "value": "done"})

        with suppress(Unavailable):
            if not self.request("/txn", deadline, **txn):
                return False
            with suppress(Unavailable, RuntimeError):
                self.request("/delete", monotonic() + GRACE, key=key)
            return True

        # The transaction may still be on its way, but it fails if we create its key first.
        cancellation = {**marker, "revision": MISSING, "value": "canceled"}
        sleep(MIN_RETRY_DELAY)
        try:
            retry(lambda: self.request("/set", deadline, **cancellation), deadline)
            return self.read(key, deadline).value == "done"
        except (Unavailable, RuntimeError) as error:
            raise Unavailable(f'The write counts only if the key {key} becomes "done".') from error

    @contextmanager
    def lock(self, key: str, ttl: float = 10, timeout: float = math.inf) -> Generator[Lock]:
        """Wait up to `timeout` seconds for a lock, and hold it until the block ends.

        If this process stops, the lock expires after `ttl` seconds.
        """
        lock = Lock(self, key, ttl)
        lock.acquire(timeout)
        try:
            yield lock
            lock.check()
        finally:
            lock.release()


class Lock:
    """One turn at holding a lock. Use Store.lock to get one."""

    def __init__(self, store: Store, key: str, ttl: float) -> None:
        self.store = store
        self.key = key
        self.ttl = ttl
        self.token = MISSING  # The key's revision, which is higher for each new holder.
        # A recreated store may reuse the token, so we also recognize our lock by this value.
        self._holder = f"{store.name or 'client'}-{uuid4().hex}"
        self._expires_at = -math.inf
        self._has_ended = threading.Event()

    @property
    def is_held(self) -> bool:
        """False once the lock is known to be lost, or hasn't been renewed for a lifetime."""
        return not self._has_ended.is_set() and monotonic() < self._expires_at

    def acquire(self, timeout: float) -> None:
        give_up_at = monotonic() + timeout
        while self.token == MISSING:
            deadline = min(monotonic() + self.store.timeout, give_up_at + GRACE)
            retry(partial(self._take_or_wait, give_up_at, deadline), deadline)
        threading.Thread(target=self._keep_renewing, daemon=True).start()

    def _take_or_wait(self, give_up_at: float, deadline: float) -> None:
        entry = self.store.get_entry(self.key, deadline)
        now = monotonic()

        # The value is ours if an earlier attempt succeeded but its response was lost or late.
        if entry.value in (None, self._holder):
            write = {"key": self.key, "value": self._holder, **lifetime(self.ttl)}
            if response := self.store.request("/set", deadline, revision=entry.revision, **write):
                # The store starts the lifetime when the request arrives, so ours never ends later.
                self._expires_at = now + self.ttl
                if not self.is_held:
                    raise Unavailable("The store took longer to respond than the lock's ttl.")
                self.token = response["revision"]
        elif now >= give_up_at:
            raise LockTimeout(f"Another client is holding the lock {self.key}.")
        else:
            # Leave the store time to respond before the deadline.
            seconds = min(WATCH_WAIT, give_up_at - now, (deadline - now) / 2)
            self.store.wait(self.key, entry, seconds, deadline)

    def _keep_renewing(self) -> None:
        while not self._has_ended.wait(self.ttl / 3) and self.is_held:
            with suppress(Unavailable, RuntimeError):
                retry(self._renew, self._expires_at)

    def _renew(self) -> None:
        expires_at = monotonic() + self.ttl
        if self.store.request("/renew", self._expires_at, key=self.key, revision=self.token):
            self._expires_at = expires_at
        else:
            self._has_ended.set()

    def check(self) -> None:
        """Raise LockLost unless the store confirms that we've held the lock until now."""
        ours = Entry(self._holder, self.token)
        with suppress(Unavailable):
            if self.is_held and self.store.read(self.key, self._expires_at) == ours:
                return
        self._has_ended.set()
        raise LockLost(f"The lock {self.key} was lost.")

    def set(self, key: str, value: str, ttl: float | None = None) -> None:
        """Write a key if the lock is still held, and otherwise raise LockLost."""
        txn = transaction({self.key: self.token}, {key: value}, ttl)
        txn["if"].append({"key": self.key, "value": self._holder})
        try:
            if self.store.request("/txn", monotonic() + self.ttl, **txn):
                return
        except Unavailable as error:
            if self.is_held:
                raise
            raise LockLost(f"The lock {self.key} was lost, but {key} may have been written.") from error
        self._has_ended.set()
        raise LockLost(f"The lock {self.key} was lost, so {key} wasn't written.")

    def release(self) -> None:
        """Delete the lock if it's ours. If the store doesn't respond, leave it to expire."""
        self._has_ended.set()
        deadline = min(monotonic() + GRACE, self._expires_at)
        ours = {"key": self.key, "expected": self._holder}
        with suppress(Unavailable, RuntimeError):
            retry(lambda: self.store.request("/delete", deadline, **ours), deadline)


def retry(attempt: Callable[[], T], deadline: float) -> T:
    """Repeat an attempt until the store responds. Use this only if a repetition is harmless."""
    delay = MIN_RETRY_DELAY
    while True:
        try:
            return attempt()
        except Unavailable:
            if monotonic() + delay >= deadline:
                raise
        sleep(delay)
        delay = min(2 * delay, MAX_RETRY_DELAY)


def transaction(revisions: dict[str, int], changes: dict[str, str | None], ttl: float | None) -> dict:
    writes = {key: value for key, value in changes.items() if value is not None}
    return {
        "if": [{"key": key, "revision": revision} for key, revision in revisions.items()],
        "set": [{"key": key, "value": value, **lifetime(ttl)} for key, value in writes.items()],
        "delete": [key for key in changes if key not in writes],
    }


def duration(seconds: float) -> str:
    return f"{math.ceil(seconds * 1000)}ms"


def lifetime(seconds: float | None) -> dict:
    return {} if seconds is None else {"ttl": duration(seconds)}


def to_entry(response: dict | None) -> Entry:
    return Entry(response["value"], response["revision"]) if response else Entry(None, MISSING)


def to_number(entry: Entry) -> int:
    return 0 if entry.value is None else int(entry.value)


def is_loopback(url: str) -> bool:
    host = urlsplit(url).hostname or ""
    with suppress(ValueError):
        return ip_address(host).is_loopback
    return host == "localhost"


def is_certificate_error(error: Exception) -> bool:
    return isinstance(getattr(error, "reason", None), ssl.SSLCertVerificationError)
