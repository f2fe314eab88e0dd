//go:build go1.22

package node

import (
	"reflect"
	"slices"
	"strings"
)

// fields are the parts of the student's Raft struct that Kvorum shows and judges. Each is nil if it was not found.
type fields struct {
	term, vote, role, commit, log, next, match *field
	// all has every field, whatever it means.
	all []*field
}

// field is a way from the Raft struct to one of its values, through structs and pointers.
type field struct {
	root reflect.Value
	path []int
	// name is the path as it is written, with dots.
	name string
	kind reflect.Type
}

func findFields(rf reflect.Value) fields {
	if rf.Kind() != reflect.Pointer || rf.Elem().Kind() != reflect.Struct {
		return fields{}
	}
	all := leaves(&field{root: rf.Elem(), kind: rf.Type().Elem()}, rf.Type().Elem().PkgPath())
	// pick takes the only field that fits, since a wrong guess would accuse a correct program. Of several with
	// exactly the same name, such as term and log.snapshot.Term, only the shallowest fit.
	pick := func(fits func(reflect.Type) bool, names ...string) *field {
		for _, name := range names {
			var found []*field
			for _, f := range all {
				if fits(f.kind) && f.isNamed(name) {
					found = append(found, f)
				}
			}
			if len(found) > 1 && !strings.HasPrefix(name, "*") {
				depth := len(slices.MinFunc(found, func(a, b *field) int { return len(a.path) - len(b.path) }).path)
				found = slices.DeleteFunc(found, func(f *field) bool { return len(f.path) > depth })
			}
			if len(found) == 1 {
				return found[0]
			}
		}
		return nil
	}
	isList := func(kind reflect.Type) bool { return kind.Kind() == reflect.Slice && isInteger(kind.Elem()) }
	isLog := func(kind reflect.Type) bool { return kind.Kind() == reflect.Slice && entryFormOf(kind.Elem()) != nil }
	isCode := func(kind reflect.Type) bool { return isInteger(kind) || kind.Kind() == reflect.String }
	return fields{
		term:   pick(isInteger, "currentterm", "curterm", "currterm", "term"),
		vote:   pick(isInteger, "votedfor", "*votedfor", "*votefor", "votedid", "votedto", "voteto"),
		role:   pick(isCode, "state", "role", "status", "identity", "currentstate", "currentrole", "serverstate"),
		commit: pick(isInteger, "commitindex", "commitidx", "*commit"),
		log:    pick(isLog, "log", "logs", "entries", "*log", "*"),
		next:   pick(isList, "*next"),
		match:  pick(isList, "*match"),
		all:    all,
	}
}

// leaves lists the fields below a struct. It enters the student's own structs, and atomic numbers.
func leaves(parent *field, ownPackage string) (all []*field) {
	for place := 0; place < parent.kind.NumField(); place++ {
		member := parent.kind.Field(place)
		f := &field{parent.root, append(slices.Clone(parent.path), place), parent.name, member.Type}
		if parent.kind.PkgPath() != "sync/atomic" {
			f.name = strings.TrimPrefix(f.name+"."+member.Name, ".")
		}
		if f.kind.Kind() == reflect.Pointer && f.kind.Elem().Kind() == reflect.Struct {
			f.kind = f.kind.Elem()
		}
		isOpen := f.kind.PkgPath() == ownPackage || f.kind.PkgPath() == "sync/atomic" || f.kind.Name() == ""
		switch {
		case f.kind.Kind() != reflect.Struct:
			all = append(all, f)
		case isOpen && f.kind != f.root.Type() && len(f.path) < maxDepth:
			all = append(all, leaves(f, ownPackage)...)
		}
	}
	return all
}

// isNamed compares the last name in lower case. A pattern that begins with a star may be any part of it.
func (f *field) isNamed(pattern string) bool {
	name := strings.ToLower(strings.ReplaceAll(f.name[strings.LastIndex(f.name, ".")+1:], "_", ""))
	if part, isPart := strings.CutPrefix(pattern, "*"); isPart {
		return strings.Contains(name, part)
	}
	return name == pattern
}

// value is invalid if the field was not found, or a pointer on the way is nil.
func (f *field) value() reflect.Value {
	if f == nil {
		return reflect.Value{}
	}
	value := f.root
	for _, place := range f.path {
		if value = reflect.Indirect(value); !value.IsValid() {
			break
		}
		value = value.Field(place)
	}
	return value
}

func (f *field) number() (int64, bool) {
	value := f.value()
	if !value.IsValid() {
		return 0, false
	}
	return integer(value), true
}

func isInteger(kind reflect.Type) bool {
	return kind.Kind() >= reflect.Int && kind.Kind() <= reflect.Uint64
}

func integer(value reflect.Value) int64 {
	if value.CanInt() {
		return value.Int()
	}
	return int64(value.Uint())
}
