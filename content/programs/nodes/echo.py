"""The smallest node: Maelstrom's workload echo.

    kvorum run --on "python3 echo.py" --workload echo --storm 10s
"""

import json
import sys

for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "echo":
        answer["echo"] = body["echo"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": answer}), flush=True)
