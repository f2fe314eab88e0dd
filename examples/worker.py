"""A worker that shares a lock with other workers. See docs/clients.md for what to try."""

import argparse
import itertools
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

# In your own project, copy store.py next to your program and import it from there.
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from content.clients.store import Lock, LockLost, Store, Unavailable

LOCK_TTL_SECONDS = 5
SECONDS_PER_PAGE = 3


def write_report(lock: Lock, name: str) -> None:
    """Keep writing until a write fails because the lock was lost."""
    for page in itertools.count(1):
        # The next page replaces this one, so it doesn't matter whether this one was written.
        with suppress(Unavailable):
            lock.set("report", f"{name}, page {page}")
        time.sleep(SECONDS_PER_PAGE)


def work(store: Store, name: str) -> None:
    while True:
        print(f"{name} (process {os.getpid()}) is waiting for the lock.", flush=True)
        try:
            with store.lock("lock", ttl=LOCK_TTL_SECONDS) as lock:
                print(f"{name} holds the lock with token {lock.token}.", flush=True)
                write_report(lock, name)
        except LockLost as error:
            if isinstance(error.__cause__, Unavailable):
                raise Unavailable(f"{name} has lost the lock. {error.__cause__}") from error
            print(f"{name} has lost the lock, so the store rejected the write.", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="the name on the worker's card, such as Ada")
    parser.add_argument("--url", default="http://127.0.0.1:8080", help="default: %(default)s")
    arguments = parser.parse_args()
    store = Store(arguments.url, name=arguments.name)

    try:
        # The lock would keep trying for a minute, so check the address first.
        store.get("lock")
        with suppress(KeyboardInterrupt):
            work(store, arguments.name)
    except (Unavailable, RuntimeError, ValueError) as error:
        sys.exit(f"Can't use the store at {arguments.url}: {error}")


if __name__ == "__main__":
    main()
