//go:build go1.22

package node

import (
	"fmt"
	"reflect"
	"slices"

	"lab/host"
)

// In a traced step, the state is compared after each statement, so that the host learns which one changed a field.

type namedField struct {
	*field
	paperName string
}

// named lists the fields of the paper's Figure 2 that were found.
func (f fields) named() []namedField {
	all := []namedField{{f.term, "currentTerm"}, {f.vote, "votedFor"}, {f.role, "state"}, {f.log, "log"}, {f.commit, "commitIndex"}}
	return slices.DeleteFunc(all, func(f namedField) bool { return f.field == nil })
}

var traced struct {
	values map[string]string
	items  []entry
	// reply is that of the running handler.
	reply reflect.Value
}

func (p *peer) traceReply(reply reflect.Value) {
	if host.Tracing {
		traced.reply = reply.Elem()
	}
}

// traceChanges reports the fields that differ from the last call. The first call only notes them.
func (p *peer) traceChanges() {
	isFirst := traced.values == nil
	if isFirst {
		traced.values = map[string]string{}
	}
	changed := func(name string) {
		if !isFirst {
			host.Begin("changed").Plain(name).End()
		}
	}
	compare := func(name, value string) {
		if value != traced.values[name] {
			traced.values[name] = value
			changed(name)
		}
	}
	if !isFirst {
		compare("handler", "has begun")
	}
	for _, f := range p.state.fields.named() {
		switch value := f.value(); {
		case !value.IsValid():
		case f.field == p.state.fields.log:
			items := entryFormOf(value.Type().Elem()).readAll(value)
			if kept := commonPrefix(items, traced.items); kept < len(traced.items) {
				changed("log.length")
			} else if kept < len(items) {
				changed("log")
			}
			traced.items = items
		case value.Kind() == reflect.String:
			compare(f.paperName, value.String())
		default:
			compare(f.paperName, fmt.Sprint(integer(value)))
		}
	}
	if reply := traced.reply; reply.Kind() == reflect.Struct {
		s := shapeOf(reply.Type())
		for place, name := range s.names {
			isConsent := name == "success" || name == "voteGranted" || place == s.flag
			if field := reply.Field(place); isConsent && field.Kind() == reflect.Bool && field.Bool() {
				compare("consent", name)
			}
		}
	}
}
