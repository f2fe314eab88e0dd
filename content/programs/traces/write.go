package main

import (
	"encoding/json"
	"os"
	"time"
)

type fields = map[string]any

func trace(line fields) { // Call it when a node changes its state, and just before it sends.
	line["time"] = time.Now()
	json.NewEncoder(os.Stdout).Encode(line) // One write a line: goroutines don't mix.
}

func main() { // An election, as an example. A body can also be your RPC's struct.
	trace(fields{"from": "a", "to": "b", "body": fields{"type": "RequestVote", "term": 1}})
	trace(fields{"from": "b", "to": "a", "body": fields{"type": "RequestVoteReply", "term": 1, "voteGranted": true}})
	trace(fields{"node": "a", "state": "leader", "term": 1})
}
