//go:build go1.22

package node

import (
	"bytes"
	"fmt"

	"lab/host"
)

// Persister is the part of a persister that all years have.
type Persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

// disk is what the host has of the persister.
type disk struct {
	persister       Persister
	state, snapshot []byte
	// snapshotIndex is the last index that the snapshot covers.
	snapshotIndex int
	// hasNewState and hasNewSnapshot are set until the host has been told.
	hasNewState, hasNewSnapshot bool
}

func (p *peer) restoreDisk(state, snapshot []byte) {
	d := &p.disk
	if len(state)+len(snapshot) == 0 {
		return
	}
	d.state, d.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
	switch persister := d.persister.(type) {
	case interface{ Save(state, snapshot []byte) }:
		persister.Save(state, snapshot)
	case interface{ SaveStateAndSnapshot(state, snapshot []byte) }:
		persister.SaveStateAndSnapshot(state, snapshot)
	case interface{ SaveRaftState(state []byte) }:
		// Until 2017. Such a lab ends before the part with snapshots.
		persister.SaveRaftState(state)
	default:
		host.Refuse("its Persister has none of Save, SaveStateAndSnapshot and SaveRaftState")
	}
	if image, ok := p.readSnapshot(snapshot); ok {
		d.snapshotIndex = len(image.applied)
		p.adopt(image)
	}
}

// saved runs after each Save.
func (p *peer) saved() {
	d := &p.disk
	state, snapshot := d.persister.ReadRaftState(), d.persister.ReadSnapshot()
	isNewSnapshot := !bytes.Equal(snapshot, d.snapshot)
	if !isNewSnapshot && bytes.Equal(state, d.state) {
		return
	}
	d.state, d.snapshot = state, snapshot
	if isNewSnapshot {
		image, _ := p.readSnapshot(snapshot)
		if index := len(image.applied); index < d.snapshotIndex {
			what := fmt.Sprintf("an older one, up to index %d", index)
			if index == 0 {
				what = "none"
			}
			sentence := fmt.Sprintf("has saved a snapshot up to index %d, but replaces it with %s", d.snapshotIndex, what)
			host.Begin("mistake").Text(sentence).Stack().End()
		}
		d.snapshotIndex = len(image.applied)
	}
	d.hasNewState, d.hasNewSnapshot = true, d.hasNewSnapshot || isNewSnapshot
	// A save within Make is reported when Make has returned: only then can the fields be read.
	if p.raft != nil {
		p.reportSave()
	}
}

// reportSave reports the new bytes, and the term and the vote that the node has at this moment.
func (p *peer) reportSave() {
	d, s := &p.disk, &p.state
	s.mayChangeLog = true
	p.readLog()
	s.mayChangeLog = true
	record := host.Begin("save").Bytes(d.state)
	if d.hasNewSnapshot {
		record.Bytes(d.snapshot)
	} else {
		record.Literal("null")
	}
	d.hasNewState, d.hasNewSnapshot = false, false
	term, hasTerm := s.fields.term.number()
	if vote, hasVote := s.fields.vote.number(); hasTerm && hasVote {
		record.Int(term).Int(vote)
	}
	record.End()
}
