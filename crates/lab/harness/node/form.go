//go:build go1.22

package node

import (
	"fmt"
	"reflect"

	"lab/host"
	"lab/labrpc"
)

// This file checks that Make and ApplyMsg have one of the lab's forms. Another form is no mistake of the program.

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
	fits := makeRaft.NumIn() == len(given)+1 && makeRaft.NumOut() == 1 && makeRaft.In(len(given)).Kind() == reflect.Chan
	for place, argument := range given {
		fits = fits && reflect.TypeOf(argument).AssignableTo(makeRaft.In(place))
	}
	if !fits {
		host.Refuse(fmt.Sprintf("Make must take the peers, an index, the persister and applyCh, and return the Raft, but it is a %v", makeRaft))
	}
	return makeRaft.In(len(given)).Elem()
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
