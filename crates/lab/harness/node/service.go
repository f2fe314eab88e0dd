//go:build go1.22

package node

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"lab/host"
)

// service is a small key-value store on top of Raft. Reads go through the log, as in the lab's next assignment.
//
// A command is a text such as "set k1 v3 #17.2.k3x09q.5": the request, and after it the request's id, the node, its
// incarnation and its term. No command is started twice, even by a node that leads the same term again after a restart.
// Keys and values have no spaces, since the host escapes them.
type service struct {
	// incarnation is a random word that differs between two starts of a node.
	incarnation string
	// applied has a command for each index; "" for an entry of Raft's own.
	applied []string
	store   map[string]string
	// results has the value that each executed request found, so that a retry is not executed again.
	results map[string]result
	waiting map[string]bool
	// started has the index that Start has returned for each command; 0 until it has returned.
	started map[string]int
	// leader is the peer that has last sent entries, in leaderTerm, or -1.
	leader, leaderTerm int64

	// hasDummy is set once index 0 was applied, in dummyLine.
	hasDummy  bool
	dummyLine int32

	snapshotEvery int
	// installed is the index of the last snapshot that was adopted.
	installed int
	// compacted is the log up to the latest snapshot that the node has seen.
	compacted []entry
}

type result struct {
	value  string
	exists bool
}

const idMark = " #"

func commandIn(value reflect.Value) string {
	if value = value.Elem(); value.Kind() == reflect.String && strings.Contains(value.String(), idMark) {
		return value.String()
	}
	return ""
}

func (p *peer) startService(seed int64) {
	p.service = service{
		store: map[string]string{}, results: map[string]result{}, waiting: map[string]bool{}, started: map[string]int{},
		incarnation: strconv.FormatInt(seed>>32, 36), leader: -1,
		// The lab's tester takes one for ten entries. Short runs need them sooner.
		snapshotEvery: []int{2, 4, 10}[seed%3],
	}
}

// request gets "ID VERB KEY VALUES...".
func (p *peer) request(words []string) {
	s, id := &p.service, words[0]
	s.waiting[id] = true
	if _, isDone := s.results[id]; isDone {
		s.answer(id)
		return
	}
	command := fmt.Sprintf("%s%s%s.%d.%s.%d", strings.Join(words[1:], " "), idMark, id, p.me, s.incarnation, p.state.term)
	_, isStarted := s.started[command]
	if isStarted && p.state.isLeader {
		return
	}
	if p.part > 'A' && !isStarted {
		s.started[command] = 0
		if index, _, isLeader := p.methods.start(command); isLeader {
			s.started[command] = index
			return
		}
		delete(s.started, command)
	}
	delete(s.waiting, id)
	// The leader of an earlier term may send the client back here.
	if s.leaderTerm < p.state.term {
		s.leader = -1
	}
	host.Begin("redirect").Int(host.Number(id)).Int(s.leader).End()
}

func (s *service) answer(id string) {
	if !s.waiting[id] {
		return
	}
	delete(s.waiting, id)
	record := host.Begin("answer").Int(host.Number(id))
	if found := s.results[id]; found.exists {
		record.Text(found.value)
	}
	record.End()
}

// readApplied reads applyCh. Like the lab's tester, it calls Snapshot before it reads on.
func (p *peer) readApplied(applyCh reflect.Value, form applyForm) {
	if p.tester.ReadsAfterMake {
		<-p.made
	}
	for {
		message, isOpen := applyCh.Recv()
		if !isOpen {
			return
		}
		message = reflect.Indirect(message)
		isSet := func(name string) bool {
			field := message.FieldByName(name)
			return field.Kind() == reflect.Bool && field.Bool()
		}
		number := func(name string) int { return int(integer(message.FieldByName(name))) }
		if p.part == 'D' && form.hasSnapshots && isSet("SnapshotValid") {
			p.install(message.FieldByName("Snapshot").Bytes(), number("SnapshotTerm"), number("SnapshotIndex"))
		} else if isSet("CommandValid") || !form.hasValid && !isSet("UseSnapshot") {
			p.apply(number(form.index), commandIn(message.FieldByName("Command")))
		}
	}
}

// applyLine is the line that has sent to applyCh.
func applyLine() int32 { return cmp.Or(host.ApplyLine, host.Line) }

func failToApply(format string, arguments ...any) {
	host.Fail(applyLine(), fmt.Sprintf(format, arguments...))
}

func (p *peer) apply(index int, command string) {
	s := &p.service
	// With CondInstallSnapshot, entries that were on their way may follow the snapshot that contains them.
	if p.methods.condInstallSnapshot != nil && 0 < index && index <= s.installed {
		return
	}
	// The lab's tester lets a Raft apply its dummy entry, except in part D. The failure waits for a
	// saved snapshot, because a lab without one has not begun that part.
	if index == 0 && command == "" {
		s.hasDummy, s.dummyLine = true, applyLine()
		return
	}
	if s.hasDummy && p.disk.snapshotIndex > 0 && !p.tester.SkipsIndexZero {
		host.Fail(s.dummyLine, "it has applied index 0, which the lab's tester refuses in part D")
	}
	if next := len(s.applied) + 1; index != next {
		failToApply("it applies index %d, but index %d is next", index, next)
	}
	if started := s.started[command]; started != 0 && started != index {
		failToApply("Start has returned index %d for a command that it applies at index %d", started, index)
	}
	host.Begin("applied").Int(int64(len(s.applied))).Open('[').Text(command).Close(']').End()
	s.execute(command)
	if p.part == 'D' && index%s.snapshotEvery == 0 && command != "" {
		p.takeSnapshot(index, command)
	}
}

func (s *service) execute(command string) {
	s.applied = append(s.applied, command)
	request, origin, isOurs := strings.Cut(command, idMark)
	id, _, _ := strings.Cut(origin, ".")
	if _, isDone := s.results[id]; isDone || !isOurs {
		return
	}
	words := strings.Split(request, " ")
	verb, key := words[0], words[1]
	value, exists := s.store[key]
	s.results[id] = result{value, exists}
	if verb == "set" || verb == "cas" && exists && value == words[2] {
		s.store[key] = words[len(words)-1]
		host.Begin("store").Text(key).Text(s.store[key]).End()
	} else if verb == "delete" {
		delete(s.store, key)
		host.Begin("store").Text(key).End()
	}
	s.answer(id)
}

// adopt replaces the service's state with that of a snapshot.
func (p *peer) adopt(image snapshotImage) {
	s := &p.service
	kept := commonPrefix(s.applied, image.applied)
	if kept < len(s.applied) {
		kept, s.applied = 0, nil
		clear(s.store)
		clear(s.results)
	}
	record := host.Begin("applied").Int(int64(kept)).Open('[')
	for _, command := range image.applied[kept:] {
		record.Text(command)
	}
	record.Close(']').End()
	for _, command := range slices.Clone(image.applied[kept:]) {
		s.execute(command)
	}
	s.installed = len(s.applied)
}
