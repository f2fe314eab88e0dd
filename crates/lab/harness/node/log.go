//go:build go1.22

package node

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"
)

// entry is an entry of a log. Its command is "" unless the service has started it.
type entry struct {
	term    int64
	command string
}

// entryForm says which fields of the student's entries are the term and the command.
type entryForm struct{ term, command int }

var entryForms = map[reflect.Type]*entryForm{}

// entryFormOf returns nil unless a struct has exactly one field for any value, and a number named after the term.
func entryFormOf(kind reflect.Type) *entryForm {
	form, ok := entryForms[kind]
	if ok {
		return form
	}
	item := kind
	if item.Kind() == reflect.Pointer {
		item = item.Elem()
	}
	var terms, commands []int
	for place := 0; item.Kind() == reflect.Struct && place < item.NumField(); place++ {
		field := item.Field(place)
		name := strings.ToLower(field.Name)
		if field.Type.Kind() == reflect.Interface {
			commands = append(commands, place)
		} else if isInteger(field.Type) && strings.Contains(name, "term") && !containsAny(name, "snap", "prev") {
			terms = append(terms, place)
		}
	}
	if len(terms) == 1 && len(commands) == 1 {
		form = &entryForm{terms[0], commands[0]}
	}
	entryForms[kind] = form
	return form
}

func (f *entryForm) readAll(list reflect.Value) []entry {
	entries := make([]entry, list.Len())
	for place := range entries {
		if item := reflect.Indirect(list.Index(place)); item.IsValid() {
			entries[place] = entry{integer(item.Field(f.term)), commandIn(item.Field(f.command))}
		}
	}
	return entries
}

// words gives the memory of a list's items, which is much faster to compare than the items.
func words(list reflect.Value) []uint64 {
	return unsafe.Slice((*uint64)(list.UnsafePointer()), list.Len()*int(list.Type().Elem().Size())/8)
}

// wholeLog is a node's log from index 1 on, given the items of its list.
//
// The judges compare whole logs, so the service's snapshots contain the entries that they replace: compacted. Students
// number a compacted list in many ways. So its position is taken from an entry whose index is known, since each
// command is started only once, and a leader adds one no-op entry. The result is not ok if the position is in doubt.
// isCut says that the list has lost the compacted entries, except perhaps the last.
func wholeLog(items, compacted, before []entry) (log []entry, isCut, ok bool) {
	// The index of the first item, counted from 0.
	first, isKnown := 0, false
	if len(compacted) > 0 {
		first, isKnown = position(items, compacted, before)
	}
	if !isKnown {
		// Unless the program is known to add no-op entries, this may be a dummy with a wrong term.
		if len(compacted) > 0 && len(items) > 0 && isNoOp(items[0]) && !isDummy(items[0], compacted) &&
			!slices.ContainsFunc(compacted, isNoOp) {
			return nil, false, false
		}
		first = len(compacted)
		if len(items) > 0 && isDummy(items[0], compacted) {
			first--
		}
	}
	log = slices.Clone(compacted)
	if first > len(log) {
		log = append(log, before[len(log):first]...)
	}
	return append(log, items[min(len(log)-first, len(items)):]...), first >= len(compacted)-1, true
}

func isNoOp(item entry) bool { return item.command == "" }

func position(items, compacted, before []entry) (int, bool) {
	find := func(item entry) int {
		if isNoOp(item) && isDummy(item, compacted) {
			return -1
		}
		if index := slices.Index(compacted, item); index >= 0 {
			return index
		}
		return slices.Index(before, item)
	}
	if len(items) == 0 {
		return 0, false
	}
	// The first item comes last: a dummy may still have the command of an earlier entry.
	if place := 1 + slices.IndexFunc(items[1:], func(item entry) bool { return item.command != "" }); place > 0 {
		if index := find(items[place]); index >= 0 {
			return index - place, true
		}
	}
	index := find(items[0])
	return max(index, len(compacted)-1), index >= 0
}

// isDummy tells the usual first item, which stands for the snapshot or for index 0, from an entry.
func isDummy(item entry, compacted []entry) bool {
	if len(compacted) == 0 {
		return item.command == "" && item.term <= 0
	}
	// A leader's no-op entry is the first of its term. A command ends with the term of its entry.
	isEntry := strings.HasSuffix(item.command, "."+strconv.FormatInt(item.term, 10))
	return !isEntry && item.term <= compacted[len(compacted)-1].term
}

func commonPrefix[T comparable](one, other []T) (length int) {
	for length < min(len(one), len(other)) && one[length] == other[length] {
		length++
	}
	return length
}
