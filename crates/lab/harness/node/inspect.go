//go:build go1.22

package node

import (
	"fmt"
	"reflect"
	"runtime"
	"strconv"
	"strings"

	"lab/host"
)

// The host inspects a node for a report, and then drops it.

// inspect gets "fields" or "goroutines".
func (p *peer) inspect(words []string) {
	if words[0] == "goroutines" {
		host.Begin("inspected").Text(allStacks()).End()
		return
	}
	record := host.Begin("inspected").Open('{')
	for _, f := range p.state.fields.all {
		if text, ok := summary(f.value()); ok && !f.isOfPersister(p.disk.persister) {
			record.Name(f.name).Text(text)
		}
	}
	if index := p.disk.snapshotIndex; index > 0 {
		record.Name("its saved snapshot").Text(fmt.Sprintf("up to index %d", index))
	}
	record.Close('}').End()
}

func allStacks() string {
	stacks := make([]byte, 1<<20)
	return string(stacks[:runtime.Stack(stacks, true)])
}

func (f *field) isOfPersister(persister Persister) bool {
	return f.root.Type().Field(f.path[0]).Type == reflect.TypeOf(persister)
}

// summary is not ok for a value that tells a reader nothing, such as a channel.
func summary(value reflect.Value) (text string, ok bool) {
	switch kind := value.Kind(); {
	case !value.IsValid():
	case isInteger(value.Type()):
		return strconv.FormatInt(integer(value), 10), true
	case kind == reflect.Bool:
		return strconv.FormatBool(value.Bool()), true
	case kind == reflect.String:
		return strconv.Quote(value.String()), true
	case kind != reflect.Slice:
	case value.Type().Elem().Kind() == reflect.Uint8:
		return strconv.Itoa(value.Len()) + " bytes", true
	case isInteger(value.Type().Elem()):
		numbers := make([]int64, value.Len())
		for place := range numbers {
			numbers[place] = integer(value.Index(place))
		}
		return fmt.Sprint(numbers), true
	case entryFormOf(value.Type().Elem()) != nil:
		return summaryOfItems(entryFormOf(value.Type().Elem()).readAll(value)), true
	}
	return "", false
}

// maxShownTerms is how many of a list's last terms are shown.
const maxShownTerms = 8

func summaryOfItems(items []entry) string {
	if len(items) == 0 {
		return "length 0"
	}
	var terms []string
	if len(items) > maxShownTerms {
		terms = append(terms, "…")
	}
	for _, item := range items[max(0, len(items)-maxShownTerms):] {
		terms = append(terms, strconv.FormatInt(item.term, 10))
	}
	return fmt.Sprintf("length %d, terms %s", len(items), strings.Join(terms, " "))
}
