"""Competes for a counter and then for a lock. clients.rs describes the protocol."""

import sys
from itertools import count

from store import Store, Unavailable

url, token = sys.argv[1:]
write_numbers = count()


class LossyStore(Store):
    """Loses the response to every third write, because a real crash rarely hits that moment."""

    def request(self, path, *arguments, **parameters):
        response = super().request(path, *arguments, **parameters)
        if path in ("/set", "/delete", "/txn") and next(write_numbers) % 3 == 0:
            raise Unavailable
        return response


store = LossyStore(url, token)
store.increment("visits")

while input() == "acquire":
    with store.lock("report-lock"):
        print("acquired", flush=True)
        input()
