//go:build go1.22

package node

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"

	"lab/host"
	"lab/labgob"
)

// Messages are gobs, as in the lab: private fields stay behind, and zero values overwrite nothing.
//
// A gob stream first describes a type, and then has values. A new encoder and decoder for each message would take much
// of a run's time. So a message has two words, the description and the value, and both sides keep a stream for each type.
// A goroutine that finds its stream busy makes a new one.

type encoder struct {
	buffer      bytes.Buffer
	stream      *labgob.LabEncoder
	description string
	isBusy      bool
}

type decoder struct {
	buffer bytes.Buffer
	stream *labgob.LabDecoder
	isBusy bool
}

type decoderKey struct {
	target      reflect.Type
	description string
}

var (
	encoders = map[reflect.Type]*encoder{}
	decoders = map[decoderKey]*decoder{}
)

func encode(value any) string {
	kind := reflect.TypeOf(value)
	e := encoders[kind]
	if e == nil || e.isBusy {
		e = newEncoder()
		zero := reflect.New(pointee(reflect.ValueOf(value)).Type())
		e.description = base64.StdEncoding.EncodeToString(e.write(zero.Interface()))
	}
	e.isBusy = true
	if data := e.write(value); isOneGobMessage(data) {
		words := e.description + " " + base64.StdEncoding.EncodeToString(data)
		encoders[kind], e.isBusy = e, false
		return words
	}
	// An interface in the value has brought a type that the description lacks. This stream would not describe it again.
	delete(encoders, kind)
	return " " + base64.StdEncoding.EncodeToString(newEncoder().write(value))
}

// pointee follows all pointers, as gob does. It is invalid if one of them is nil.
func pointee(value reflect.Value) reflect.Value {
	for value.Kind() == reflect.Pointer {
		value = value.Elem()
	}
	return value
}

func newEncoder() *encoder {
	e := &encoder{}
	e.stream = labgob.NewEncoder(&e.buffer)
	return e
}

func (e *encoder) write(value any) []byte {
	e.buffer.Reset()
	if err := e.stream.Encode(value); err != nil {
		host.Fail(host.Line, fmt.Sprintf("a %T can't be sent: %v", value, err))
	}
	return e.buffer.Bytes()
}

// isOneGobMessage reports whether the length at the beginning covers all the rest.
func isOneGobMessage(data []byte) bool {
	if data[0] < 0x80 {
		return int(data[0]) == len(data)-1
	}
	// The first byte is the negated number of the length's bytes.
	digits, length := 0x100-int(data[0]), 0
	for _, digit := range data[1 : 1+digits] {
		length = length<<8 | int(digit)
	}
	return length == len(data)-1-digits
}

func decode(words []string, target any) {
	key := decoderKey{reflect.TypeOf(target), words[0]}
	d := decoders[key]
	if d == nil || d.isBusy {
		d = &decoder{}
		d.stream = labgob.NewDecoder(&d.buffer)
		if key.description != "" {
			d.read(key.description, reflect.New(key.target.Elem()).Interface())
		}
	}
	d.isBusy = true
	d.read(words[1], target)
	if key.description != "" {
		decoders[key], d.isBusy = d, false
	}
}

func (d *decoder) read(word string, target any) {
	d.buffer.Write(host.Decode(word))
	if err := d.stream.Decode(target); err != nil {
		host.Fail(host.Line, fmt.Sprintf("a %T can't be received: %v", target, err))
	}
}
