//go:build go1.22

package node

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"lab/host"
)

// This file describes messages for judges and views. What travels is their gob (codec.go).

const (
	requestVote     = "RequestVote"
	preVote         = "PreVote"
	appendEntries   = "AppendEntries"
	installSnapshot = "InstallSnapshot"
)

// maxDepth bounds the description of nested data.
const maxDepth = 3

var kinds = map[string]string{}

// kindOf gives the paper's name for a request, or else the name of its method.
func (p *peer) kindOf(method string, args reflect.Value) string {
	kind, ok := kinds[method]
	if !ok {
		kind = kindByForm(method, args.Type())
		if kind == requestVote && p.isBesideRequestVote(method) {
			kind = preVote
		}
		kinds[method] = kind
	}
	// A request that is marked as a pre-vote promises nothing, and neither does one for a term that the node has not begun.
	if kind == requestVote {
		for place := 0; args.Kind() == reflect.Struct && place < args.NumField(); place++ {
			if marksPreVote(args.Type().Field(place).Name, args.Field(place)) {
				return preVote
			}
		}
		asked, hasTerm := termOf(args)
		if own, isKnown := p.state.fields.term.number(); hasTerm && isKnown && asked > own {
			return preVote
		}
	}
	return kind
}

// isBesideRequestVote reports whether a method, such as CanVote, takes the argument of the program's RequestVote.
func (p *peer) isBesideRequestVote(method string) bool {
	service, name, _ := strings.Cut(method, ".")
	usual := p.handler(service + "." + requestVote)
	return usual.IsValid() && usual.Type().In(0) == p.handler(method).Type().In(0) &&
		!containsAny(strings.ToLower(name), "requestvote", "voterequest", "handle")
}

func marksPreVote(name string, value reflect.Value) bool {
	switch value.Kind() {
	case reflect.Bool:
		return value.Bool() && containsAny(strings.ToLower(name), "pre", "dry", "probe", "trial")
	case reflect.String:
		return strings.HasPrefix(strings.ToLower(value.String()), "pre")
	}
	return false
}

// grantsByOtherName reports whether a reply without a field such as VoteGranted grants the vote. Its only flag and the node's
// fields are two guesses, so both must say so.
func (p *peer) grantsByOtherName(reply reflect.Value, candidate, term int64) bool {
	if reply.Kind() != reflect.Struct || shapeOf(reply.Type()).flag < 0 {
		return false
	}
	s := shapeOf(reply.Type())
	own, hasTerm := p.state.fields.term.number()
	vote, hasVote := p.state.fields.vote.number()
	isNoted := hasTerm && hasVote && own == term && vote == candidate
	return isNoted && s.names[s.flag] != "voteGranted" && reply.Field(s.flag).Bool()
}

func kindByForm(method string, argument reflect.Type) string {
	_, name, _ := strings.Cut(method, ".")
	names := strings.ToLower(name + " " + argument.Name())
	switch {
	case containsAny(names, "prevote", "pre_vote", "prerequest", "preelect", "precandid", "precampaign"):
		return preVote
	case containsAny(names, "vote"):
		return requestVote
	case containsAny(names, "snapshot"):
		return installSnapshot
	case containsAny(names, "append", "entries", "heartbeat") || hasFieldsOfAppend(argument):
		return appendEntries
	}
	return name
}

// hasFieldsOfAppend asks for more than entries, which a follower may also forward or fetch.
func hasFieldsOfAppend(argument reflect.Type) bool {
	has := func(name string) bool { return slices.Contains(shapeOf(argument).names, name) }
	return argument.Kind() == reflect.Struct && has("term") && has("entries") && (has("prevLogIndex") || has("leaderCommit"))
}

func containsAny(text string, parts ...string) bool {
	for _, part := range parts {
		if strings.Contains(text, part) {
			return true
		}
	}
	return false
}

// shape has the names under which the fields of a struct are shown; "" for those that don't travel.
type shape struct {
	names []string
	// term is the index of the sender's term, or -1.
	term int
	// flag is the index of the only bool, unless its name says no, or -1.
	flag int
}

var shapes = map[reflect.Type]*shape{}

// paperName gives the name under which the judges read a field, or else its own. An index counts only if a calm run confirms it
// (crates/lab/src/survey.rs).
func paperName(field reflect.StructField) string {
	name, kind := strings.ToLower(field.Name), field.Type
	isIndex, isTerm := containsAny(name, "index", "idx"), strings.Contains(name, "term")
	isPrevious := strings.HasPrefix(name, "pre") || containsAny(name, "prev", "before")
	isLast := containsAny(name, "last", "latest") && !containsAny(name, "includ", "snap")
	switch {
	case kind.Kind() == reflect.Slice && entryFormOf(kind.Elem()) != nil:
		return "entries"
	case kind.Kind() == reflect.Bool && strings.Contains(name, "grant"):
		return "voteGranted"
	case kind.Kind() == reflect.Bool && strings.Contains(name, "succe"):
		return "success"
	case !isInteger(kind):
	case slices.Contains([]string{"term", "currentterm", "leaderterm", "candidateterm"}, name):
		return "term"
	case strings.Contains(name, "commit") && !isTerm:
		return "leaderCommit"
	case isPrevious && isIndex:
		return "prevLogIndex"
	case isPrevious && isTerm:
		return "prevLogTerm"
	case isLast && isIndex:
		return "lastLogIndex"
	case isLast && isTerm:
		return "lastLogTerm"
	}
	return field.Name
}

func shapeOf(kind reflect.Type) *shape {
	if s := shapes[kind]; s != nil {
		return s
	}
	s := &shape{names: make([]string, kind.NumField()), term: -1, flag: -1}
	taken := map[string]bool{"type": true}
	var flags []int
	for place := range s.names {
		field := kind.Field(place)
		if !field.IsExported() {
			continue
		}
		name := paperName(field)
		if taken[name] {
			name = field.Name
		}
		s.names[place], taken[name] = name, true
		if name == "term" {
			s.term = place
		}
		if field.Type.Kind() == reflect.Bool {
			flags = append(flags, place)
		}
	}
	if len(flags) == 1 && !containsAny(strings.ToLower(s.names[flags[0]]), "reject", "refus", "deni", "deny", "fail", "err") {
		s.flag = flags[0]
	}
	shapes[kind] = s
	return s
}

func termOf(message reflect.Value) (int64, bool) {
	if message.Kind() != reflect.Struct || shapeOf(message.Type()).term < 0 {
		return 0, false
	}
	return integer(message.Field(shapeOf(message.Type()).term)), true
}

func describeFields(record *host.Record, message reflect.Value, depth int) *host.Record {
	if message.Kind() != reflect.Struct {
		return record
	}
	for place, name := range shapeOf(message.Type()).names {
		if name != "" {
			describe(record.Name(name), message.Field(place), depth+1)
		}
	}
	return record
}

func describe(record *host.Record, value reflect.Value, depth int) {
	switch kind := value.Kind(); {
	case isInteger(value.Type()):
		record.Int(integer(value))
	case kind == reflect.Bool:
		record.Literal(strconv.FormatBool(value.Bool()))
	case kind == reflect.String:
		record.Text(value.String())
	case (kind == reflect.Pointer || kind == reflect.Interface) && !value.IsNil() && depth < maxDepth:
		describe(record, value.Elem(), depth+1)
	case kind == reflect.Struct && depth < maxDepth:
		describeFields(record.Open('{'), value, depth).Close('}')
	case kind == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		record.Text(strconv.Itoa(value.Len()) + " bytes")
	case kind == reflect.Slice && entryFormOf(value.Type().Elem()) != nil:
		describeEntries(record, entryFormOf(value.Type().Elem()).readAll(value))
	case kind == reflect.Slice && depth < maxDepth:
		record.Open('[')
		for place := 0; place < value.Len(); place++ {
			describe(record, value.Index(place), depth+1)
		}
		record.Close(']')
	default:
		record.Literal("null")
	}
}

func describeEntries(record *host.Record, entries []entry) *host.Record {
	record.Open('[')
	for _, entry := range entries {
		record.Open('{').Name("term").Int(entry.term).Name("command").Text(entry.command).Close('}')
	}
	return record.Close(']')
}
