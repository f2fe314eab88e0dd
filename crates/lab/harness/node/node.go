//go:build go1.22

// Package node runs one peer of the lab. It plays the parts of the lab's tester: the network (rpc.go), the disk
// (disk.go) and the service on top (service.go). It also watches the peer's state (state.go, fields.go, log.go).
//
// Students change ApplyMsg, the persister and the interface of their Raft, so the harness relies only on Start and
// GetState, and finds the rest by reflection (form.go).
package node

import (
	"math/rand"
	"reflect"
	"time"

	"lab/host"
	"lab/labrpc"
)

// Tester describes the tester in the student's folder, as far as the years differ.
type Tester struct {
	// NeedsExactArgs is set until 2025: labrpc gives the handler an argument of the caller's type.
	NeedsExactArgs bool
	// ReadsAfterMake is set if nobody reads applyCh until Make has returned.
	ReadsAfterMake bool
	// SkipsIndexZero is set if even part D ignores an applied dummy entry.
	SkipsIndexZero bool
	// AlwaysInstalls is set if the service adopts snapshots without asking CondInstallSnapshot.
	AlwaysInstalls bool
}

type peer struct {
	tester Tester
	// make is the student's Make.
	make reflect.Value
	// raft is nil until Make has returned, which closes made.
	raft    any
	methods methods
	made    chan struct{}
	me      int
	// part is the lab's letter for the last part that is tested.
	part byte

	network network
	disk    disk
	service service
	state   state
	// alarm is the time at which the host was asked for a step; 0 for none.
	alarm time.Duration
}

// Serve runs the Raft that makeRaft, the student's Make, returns.
func Serve(makeRaft any, persister Persister, tester Tester) {
	p := &peer{tester: tester, make: reflect.ValueOf(makeRaft), made: make(chan struct{})}
	p.disk.persister, p.state.probes = persister, make(chan struct{}, 1)
	host.Serve(p)
}

func (p *peer) Handle(words []string) {
	kind, words := words[0], words[1:]
	p.expireCalls()
	whenMade := func(handle func([]string)) {
		host.Go(func() {
			<-p.made
			handle(words)
		})
	}
	switch kind {
	case "start":
		host.Go(func() { p.start(words) })
		go p.probe()
	case "call":
		whenMade(p.serveCall)
	case "reply":
		p.takeReply(words)
	case "lost":
		p.takeLoss(words)
	case "inspect":
		p.inspect(words)
	case "request":
		whenMade(p.request)
	}
}

// start gets "SEED ME NODES PART STATE SNAPSHOT HAS_LOG".
func (p *peer) start(words []string) {
	seed := host.Number(words[0])
	// With a seeded generator, an added print leaves the run as it was.
	rand.Seed(seed)
	p.me, p.part = int(host.Number(words[1])), words[3][0]
	p.network.nextCall = seed % 1_000_000 * 1_000_000
	ends := make([]*labrpc.ClientEnd, host.Number(words[2]))
	for peer := range ends {
		ends[peer] = labrpc.NewEnd(peer, p.call)
	}
	p.startService(seed)
	p.restoreDisk(host.Decode(words[4]), host.Decode(words[5]))
	host.OnSave, host.OnStatement = p.saved, p.traceChanges

	message := checkMake(p.make.Type(), p.disk.persister)
	form := applyFormOf(message)
	if !form.hasSnapshots {
		host.Begin("noSnapshots").End()
	}
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, message), 0)
	go p.readApplied(applyCh, form)
	arguments := []reflect.Value{reflect.ValueOf(ends), reflect.ValueOf(p.me), reflect.ValueOf(p.disk.persister), applyCh}
	made := p.make.Call(arguments)[0].Interface()
	p.raft, p.methods = made, methodsOf(made)
	if p.tester.AlwaysInstalls {
		p.methods.condInstallSnapshot = nil
	}
	p.state.fields = findFields(reflect.ValueOf(made))
	if words[6] != "true" {
		p.state.fields.log = nil
	}
	if p.disk.hasNewState {
		p.reportSave()
	}
	close(p.made)
}

func (p *peer) Report() {
	p.reportState()
	alarm := p.stuckDeadline()
	if calls := p.network.pending; len(calls) > 0 && (alarm == 0 || calls[0].deadline < alarm) {
		alarm = calls[0].deadline
	}
	if alarm != p.alarm {
		p.alarm = alarm
		host.Begin("alarm").Int(alarm.Microseconds()).End()
	}
}
