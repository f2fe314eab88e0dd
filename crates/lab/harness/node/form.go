//go:build go1.22

package node

import (
	"fmt"
	"reflect"

	"lab/host"
	"lab/labrpc"
)

// This file checks that Make, Raft's methods and ApplyMsg have one of the lab's forms. Another form is no mistake of the program.

// applyForm says how an ApplyMsg is read.
type applyForm struct {
	// index names the field with a command's index: Index until 2017, then CommandIndex.
	index string
	// hasValid is set from 2018 on. Before, each message without UseSnapshot has a command.
	hasValid bool
	// hasSnapshots is set from 2021 on. Before, each student has invented the message for a snapshot.
	hasSnapshots bool
}

// checkMake returns the type of the messages on applyCh.
func checkMake(makeRaft reflect.Type, persister Persister) reflect.Type {
	given := []any{[]*labrpc.ClientEnd{}, 0, persister}
	required := makeRaft.NumIn()
	if makeRaft.IsVariadic() {
		required--
	}
	fits := required == len(given)+1 && makeRaft.NumOut() == 1 && makeRaft.In(len(given)).Kind() == reflect.Chan
	for place, argument := range given {
		fits = fits && reflect.TypeOf(argument).AssignableTo(makeRaft.In(place))
	}
	if !fits {
		host.Refuse(fmt.Sprintf("Make must take the peers, an index, the persister and applyCh, and return the Raft, but it is a %v", makeRaft))
	}
	return makeRaft.In(len(given)).Elem()
}

// methods are those that the service calls. Start and GetState are required; the others are nil if the Raft lacks them.
type methods struct {
	start    func(command any) (index, term int, isLeader bool)
	getState func() (term int, isLeader bool)
	snapshot func(index int, snapshot []byte)
	// condInstallSnapshot decides whether the service adopts a snapshot, in the labs of 2021 and 2022.
	condInstallSnapshot func(term, index int, snapshot []byte) bool
}

// usualRaft is called without reflection, since GetState runs in each step.
type usualRaft interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

func methodsOf(raft any) (m methods) {
	if usual, ok := raft.(usualRaft); ok {
		m.start, m.getState = usual.Start, usual.GetState
	} else if raft == nil || !bind(&m.start, raft, "Start") || !bind(&m.getState, raft, "GetState") {
		host.Refuse("Make returns nothing that has the lab's Start and GetState")
	}
	bind(&m.snapshot, raft, "Snapshot")
	bind(&m.condInstallSnapshot, raft, "CondInstallSnapshot")
	return m
}

// bind points a function variable at a method whose types may have other names, as after "type Command interface{}".
// It reports whether the Raft has such a method.
func bind(variable, raft any, name string) bool {
	function, method := reflect.ValueOf(variable).Elem(), reflect.ValueOf(raft).MethodByName(name)
	if !method.IsValid() {
		return false
	}
	wanted, own := function.Type(), method.Type()
	fits := wanted.NumIn() == own.NumIn() && wanted.NumOut() == own.NumOut() && !own.IsVariadic()
	for place := 0; fits && place < own.NumIn(); place++ {
		fits = isConvertible(wanted.In(place), own.In(place))
	}
	for place := 0; fits && place < own.NumOut(); place++ {
		fits = isConvertible(own.Out(place), wanted.Out(place))
	}
	if fits {
		function.Set(reflect.MakeFunc(wanted, func(arguments []reflect.Value) []reflect.Value {
			return convertAll(method.Call(convertAll(arguments, own.In)), wanted.Out)
		}))
	}
	return fits
}

// isConvertible excludes the conversions that change a value's meaning, such as that of a number to a string.
func isConvertible(from, to reflect.Type) bool {
	return from.ConvertibleTo(to) && (from.Kind() == to.Kind() || isInteger(from) && isInteger(to))
}

func convertAll(values []reflect.Value, typeAt func(place int) reflect.Type) []reflect.Value {
	for place, value := range values {
		values[place] = value.Convert(typeAt(place))
	}
	return values
}

func applyFormOf(message reflect.Type) applyForm {
	if message.Kind() == reflect.Pointer {
		message = message.Elem()
	}
	has := func(name string, kind reflect.Kind) bool {
		if message.Kind() != reflect.Struct {
			return false
		}
		field, ok := message.FieldByName(name)
		return ok && (field.Type.Kind() == kind || kind == reflect.Int && isInteger(field.Type))
	}
	form := applyForm{index: "CommandIndex", hasValid: has("CommandValid", reflect.Bool)}
	if !has(form.index, reflect.Int) {
		form.index = "Index"
	}
	if !has(form.index, reflect.Int) || !has("Command", reflect.Interface) {
		host.Refuse(fmt.Sprintf("its %v needs the fields Command, and CommandIndex or Index", message))
	}
	form.hasSnapshots = has("SnapshotValid", reflect.Bool) && has("Snapshot", reflect.Slice) &&
		has("SnapshotTerm", reflect.Int) && has("SnapshotIndex", reflect.Int)
	return form
}
