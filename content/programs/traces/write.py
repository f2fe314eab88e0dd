import json, threading, time

lock = threading.Lock()

def trace(fields):
    """Call it when a node changes its state, and just before it sends a message."""
    with lock:
        print(json.dumps({"time": time.time(), **fields}), flush=True)

if __name__ == "__main__":  # An election, as an example.
    trace({"node": "a", "state": "candidate", "term": 1, "vote": "a"})
    for peer in ["b", "c"]:
        time.sleep(0.02)
        trace({"from": "a", "to": peer, "body": {"type": "RequestVote", "term": 1}})
        time.sleep(0.02)
        answer = {"type": "RequestVoteReply", "term": 1, "voteGranted": True}
        trace({"from": peer, "to": "a", "body": answer})
    trace({"node": "a", "state": "leader", "term": 1})
