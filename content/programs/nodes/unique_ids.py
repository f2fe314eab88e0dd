"""Maelstrom's workload unique-ids: an id is the node's name, a token of this process and a count.

    kvorum run --on "python3 unique_ids.py" --workload unique-ids --storm 10s --faults kill
"""

import json
import os
import sys

# The count starts again after a restart, so it isn't enough.
life = os.urandom(8).hex()

for count, line in enumerate(sys.stdin):
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "generate":
        answer["id"] = f"{me}-{life}-{count}"
    print(json.dumps({"src": me, "dest": message["src"], "body": answer}), flush=True)
