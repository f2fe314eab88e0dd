//go:build go1.22

package node

import (
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"time"

	"lab/host"
)

// A node is stuck if Make or GetState does not return for this long. One that waits for a Call gets as long as
// four lost calls in a row can take.
const (
	stuckAfter        = 3 * time.Second
	stuckInCallsAfter = 30 * time.Second
)

// state is what the host has been told about the node.
type state struct {
	fields fields
	// term and isLeader are the last answer of GetState.
	term     int64
	isLeader bool
	// campaign is the term in which the node asks for votes, until it hears from a leader.
	campaign int64
	// isProbing is set while a GetState, which began at probeBegan, has not returned.
	isProbing  bool
	probes     chan struct{}
	probeBegan time.Duration

	// log is the whole log (log.go), made of a list with these words and a snapshot with so many entries.
	log       []entry
	logWords  []uint64
	compacted int
	// mayChangeLog is set in the steps in which a list may have changed that is as long as before.
	mayChangeLog bool
	// offered is the snapshot that a message has brought in this step.
	offered []byte
	// isLogLost is set once the log can no longer be read from the list.
	isLogLost bool

	reported struct {
		term, vote, commit int64
		role               string
		isStale            bool
		next, match        []int64
		snapshotEnd        int
	}
}

func (p *peer) reportState() {
	s := &p.state
	if !s.isProbing {
		s.isProbing, s.probeBegan = true, host.Now
		s.probes <- struct{}{}
		// Usually GetState returns at once, and wakes nobody.
		if runtime.Gosched(); s.isProbing {
			host.AwaitIdle()
		}
	}
	if s.isProbing && host.Now >= p.stuckDeadline() {
		p.reportStuck()
	}
	if !s.isProbing {
		p.readLog()
		s.offered = nil
	}
	// While a goroutine holds the lock, the fields can be ahead of GetState's last answer.
	if isStale := s.isProbing || s.isLogLost && s.fields.log != nil; isStale != s.reported.isStale {
		s.reported.isStale = isStale
		host.Begin("stale").Literal(strconv.FormatBool(isStale)).End()
	}
	if s.isProbing {
		return
	}
	isFirst := s.reported.role == ""
	if isFirst {
		p.reportFieldNames()
	}
	if term, ok := s.fields.term.number(); ok && term != s.term {
		s.fields.term = nil
	}
	if role := s.role(); role != s.reported.role || s.term != s.reported.term {
		s.reported.role, s.reported.term = role, s.term
		host.Begin("role").Plain(role).Int(s.term).End()
	}
	if vote, ok := s.fields.vote.number(); ok && (isFirst || vote != s.reported.vote) {
		s.reported.vote = vote
		host.Begin("vote").Int(vote).End()
	}
	if commit, ok := s.fields.commit.number(); ok && (isFirst || commit != s.reported.commit) {
		s.reported.commit = commit
		host.Begin("commit").Int(commit).End()
	}
	reportIndexes("nextIndex", s.fields.next, s.isLeader, &s.reported.next)
	reportIndexes("matchIndex", s.fields.match, s.isLeader, &s.reported.match)
}

// probe calls GetState whenever it is asked to.
func (p *peer) probe() {
	<-p.made
	for range p.state.probes {
		// A deadlock must be blamed on the lock that somebody else has taken.
		lockLine := host.LockLine
		term, isLeader := p.methods.getState()
		host.LockLine = lockLine
		p.state.term, p.state.isLeader, p.state.isProbing = int64(term), isLeader, false
	}
}

func (s *state) role() string {
	switch {
	case s.isLeader:
		s.campaign = 0
		return "leader"
	case s.campaign == s.term && s.term > 0:
		return "candidate"
	}
	return "follower"
}

// stuckDeadline is 0 unless a GetState is blocked.
func (p *peer) stuckDeadline() time.Duration {
	switch {
	case !p.state.isProbing:
		return 0
	case len(p.network.pending) > 0:
		return p.state.probeBegan + stuckInCallsAfter
	}
	return p.state.probeBegan + stuckAfter
}

func (p *peer) reportStuck() {
	function := "GetState"
	if p.raft == nil {
		function = "Make"
	}
	waited := (host.Now - p.state.probeBegan).Microseconds()
	host.Begin("stuck").Plain(function).Int(waited).Int(int64(host.LockLine)).Text(allStacks()).End()
}

func (p *peer) reportFieldNames() {
	record := host.Begin("fields").Open('{')
	for _, f := range p.state.fields.named() {
		record.Name(f.paperName).Text(f.name)
	}
	record.Close('}').End()
}

// readLog reports the entries that have changed.
func (p *peer) readLog() {
	s := &p.state
	list := s.fields.log.value()
	if !list.IsValid() || s.isLogLost {
		return
	}
	now := words(list)
	// A node may cut its log for a snapshot before it saves or applies it.
	if s.offered != nil && !slices.Equal(now, s.logWords) {
		p.readSnapshot(s.offered)
		s.offered = nil
	}
	compacted := p.service.compacted
	isSame := s.log != nil && len(now) == len(s.logWords) && len(compacted) == s.compacted
	if isSame && (!s.mayChangeLog || slices.Equal(now, s.logWords)) {
		s.mayChangeLog = false
		return
	}
	log, isCut, ok := wholeLog(entryFormOf(list.Type().Elem()).readAll(list), compacted, s.log)
	if s.isLogLost = !ok; s.isLogLost {
		return
	}
	kept := commonPrefix(log, s.log)
	if s.log == nil || kept < max(len(log), len(s.log)) {
		describeEntries(host.Begin("log").Int(int64(kept)), log[kept:]).End()
	}
	if isCut && len(compacted) != s.reported.snapshotEnd {
		s.reported.snapshotEnd = len(compacted)
		host.Begin("snapshotEnd").Int(int64(len(compacted))).End()
	}
	s.log = append([]entry{}, log...)
	s.logWords, s.compacted = append(s.logWords[:0], now...), len(compacted)
}

// reportIndexes reports a leader's number for each peer.
func reportIndexes(name string, f *field, isLeader bool, reported *[]int64) {
	var buffer [9]int64
	now := buffer[:0]
	if list := f.value(); isLeader && list.Kind() == reflect.Slice {
		for peer := 0; peer < list.Len(); peer++ {
			now = append(now, integer(list.Index(peer)))
		}
	}
	if slices.Equal(now, *reported) {
		return
	}
	*reported = append((*reported)[:0], now...)
	record := host.Begin("indexes").Plain(name).Open('[')
	for _, index := range now {
		record.Int(index)
	}
	record.Close(']').End()
}
