//go:build go1.22

package node

import (
	"fmt"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"lab/host"
)

// As in the lab's network, a lost call returns a random time after it began: soon if a message was
// dropped, and much later if the peer can't be reached.
const (
	maxDroppedDelay     = 27 * time.Millisecond
	maxUnreachableDelay = 7 * time.Second
	// Deadlines are multiples of these, so that many calls return in one step.
	droppedGrain     = time.Millisecond
	unreachableGrain = 50 * time.Millisecond
	// While a handler runs, labrpc checks this often whether its peer is still there.
	peerCheckInterval = 100 * time.Millisecond
)

type network struct {
	// nextCall differs between two starts, so that a reply to an earlier one finds no call.
	nextCall int64
	// pending is ordered by deadline.
	pending  []*pendingCall
	handlers map[string]reflect.Value
}

type pendingCall struct {
	id              int64
	began, deadline time.Duration
	// reply gets the encoded reply, or nil.
	reply chan []string
}

// reportsLoss ends the record of a message whose loss the caller must hear of. The second
// value says that the harness knows the cause "interrupted".
const reportsLoss = "true,true"

// call is the labrpc.Transport.
func (p *peer) call(to int, method string, args, reply any) bool {
	host.GrowStack()
	line := host.Line
	<-p.made
	host.Line = line
	p.checkCall(method, args, reply)
	n := &p.network
	n.nextCall++
	call := &pendingCall{n.nextCall, host.Now, host.Now + maxUnreachableDelay, make(chan []string, 1)}
	n.pending = append(n.pending, call)

	value := pointee(reflect.ValueOf(args))
	kind := p.kindOf(method, value)
	if term, ok := termOf(value); ok && kind == requestVote {
		p.state.campaign = term
	}
	wire := "call " + strconv.FormatInt(call.id, 10) + " " + method + " " + kind + " " + encode(args)
	record := host.Begin("send").Int(int64(to)).Plain(wire).Open('{').Name("type").Text(kind)
	describeFields(record, value, 0).Close('}').Literal(reportsLoss).End()

	encoded := <-call.reply
	if encoded != nil && reply != nil {
		host.Line = line
		decode(encoded, reply)
	}
	return encoded != nil
}

// checkCall fails where the lab's network would end the test.
func (p *peer) checkCall(method string, args, reply any) {
	handler := p.handler(method)
	if !handler.IsValid() {
		host.Fail(host.Line, fmt.Sprintf("Call names %q, but Raft has no such exported method with an argument and a reply", method))
	}
	// Otherwise the two sides may have any types that gob can convert.
	switch wanted := handler.Type().In(0); {
	case handler.Type().NumOut() > 0:
		host.Fail(host.Line, fmt.Sprintf("Call names %q, but labrpc ignores a method that returns a value", method))
	case wanted.Kind() == reflect.Interface:
		host.Refuse(fmt.Sprintf("%s takes an interface as its argument", method))
	case !pointee(reflect.ValueOf(args)).IsValid():
		host.Fail(host.Line, fmt.Sprintf("Call passes nil to %s", method))
	case p.tester.NeedsExactArgs && !reflect.TypeOf(args).AssignableTo(wanted):
		host.Fail(host.Line, fmt.Sprintf("Call passes a %T to %s, which takes a %v", args, method, wanted))
	case reply != nil && reflect.TypeOf(reply).Kind() != reflect.Pointer:
		host.Fail(host.Line, fmt.Sprintf("Call needs a pointer for the reply of %s, but gets a %T", method, reply))
	}
}

// handler finds the method that a name such as "Raft.RequestVote" stands for.
func (p *peer) handler(method string) reflect.Value {
	handler, ok := p.network.handlers[method]
	if ok {
		return handler
	}
	service, name, _ := strings.Cut(method, ".")
	rf := reflect.ValueOf(p.raft)
	handler = rf.MethodByName(name)
	if !handler.IsValid() || service != reflect.Indirect(rf).Type().Name() ||
		handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Pointer {
		return reflect.Value{}
	}
	if p.network.handlers == nil {
		p.network.handlers = map[string]reflect.Value{}
	}
	p.network.handlers[method] = handler
	return handler
}

// serveCall gets "FROM ID METHOD KIND ENCODING...".
func (p *peer) serveCall(words []string) {
	from, id, kind := host.Number(words[0]), words[1], words[3]
	handler := p.handler(words[2])
	args, reply := reflect.New(handler.Type().In(0)), reflect.New(handler.Type().In(1).Elem())
	decode(words[4:], args.Interface())
	// The handler may change its argument.
	term, hasTerm := termOf(pointee(args))
	if hasTerm && (kind == appendEntries || kind == installSnapshot) && term >= p.state.term {
		p.state.campaign, p.service.leader, p.service.leaderTerm = 0, from, term
	}
	p.state.mayChangeLog, p.state.offered = true, snapshotIn(pointee(args))
	p.traceReply(reply)
	handler.Call([]reflect.Value{args.Elem(), reply})

	wire := "reply " + id + " " + encode(reply.Interface())
	record := host.Begin("send").Int(from).Plain(wire).Open('{').Name("type").Text(kind + "Response")
	describeFields(record, reply.Elem(), 0)
	// Many handlers answer with the term that they had before, or with none. The caller knows the term of its request.
	if hasTerm {
		record.Name("requestTerm").Int(term)
	}
	if kind == requestVote && hasTerm && p.grantsByOtherName(reply.Elem(), from, term) {
		record.Name("voteGranted").Literal("true")
	}
	record.Close('}').Literal(reportsLoss).End()
}

// takeReply gets "FROM ID ENCODING...".
func (p *peer) takeReply(words []string) {
	if call := p.network.take(host.Number(words[1])); call != nil {
		call.reply <- words[2:]
	}
}

// takeLoss gets "FROM ID CAUSE". The cause is "dropped", "unreachable" or "interrupted".
func (p *peer) takeLoss(words []string) {
	n := &p.network
	call := n.take(host.Number(words[1]))
	if call == nil {
		return
	}
	// The program's own random numbers must not depend on the losses.
	chance := time.Duration(uint64(call.id) * 0x9e3779b97f4a7c15 >> 40)
	longest, grain := maxUnreachableDelay, unreachableGrain
	if words[2] == "dropped" {
		longest, grain = maxDroppedDelay, droppedGrain
	}
	call.deadline = (call.began + longest*chance>>24).Truncate(grain)
	if words[2] == "interrupted" {
		call.deadline = host.Now + peerCheckInterval - (host.Now-call.began)%peerCheckInterval
	}
	place := sort.Search(len(n.pending), func(place int) bool { return n.pending[place].deadline > call.deadline })
	n.pending = slices.Insert(n.pending, place, call)
	p.expireCalls()
}

// take removes a pending call. It returns nil if the call has returned already.
func (n *network) take(id int64) *pendingCall {
	place := slices.IndexFunc(n.pending, func(call *pendingCall) bool { return call.id == id })
	if place < 0 {
		return nil
	}
	call := n.pending[place]
	n.pending = slices.Delete(n.pending, place, place+1)
	return call
}

func (p *peer) expireCalls() {
	n := &p.network
	for len(n.pending) > 0 && n.pending[0].deadline <= host.Now {
		n.pending[0].reply <- nil
		n.pending = n.pending[1:]
	}
}
