//go:build go1.22

package host

import (
	"encoding/base64"
	"runtime"
	"strconv"
	"unicode/utf8"
	"unsafe"
)

//go:wasmimport kvorum record
func writeRecord(text unsafe.Pointer, size uint32) uint32

// Record is a JSON array whose first item names its kind. crates/go/src/records.rs lists the kinds.
type Record struct{ text []byte }

// spare is the record that was sent last. Begin takes it away, since another goroutine may run before End.
var spare *Record

// Begin starts a record of this kind.
func Begin(kind string) *Record {
	r := spare
	if spare = nil; r == nil {
		r = &Record{}
	}
	r.text = r.text[:0]
	return r.Open('[').Text(kind)
}

// End sends the record to the host. In a traced step, its call stack goes first.
func (r *Record) End() {
	r.Close(']')
	if Tracing {
		Begin("stack").Stack().Close(']').send()
	}
	r.send()
}

func (r *Record) send() {
	writeRecord(unsafe.Pointer(&r.text[0]), uint32(len(r.text)))
	spare = r
}

func (r *Record) separate() {
	if size := len(r.text); size > 0 && r.text[size-1] != '[' && r.text[size-1] != '{' && r.text[size-1] != ':' {
		r.text = append(r.text, ',')
	}
}

// Open begins an array or an object.
func (r *Record) Open(bracket byte) *Record {
	r.separate()
	r.text = append(r.text, bracket)
	return r
}

func (r *Record) Close(bracket byte) *Record {
	r.text = append(r.text, bracket)
	return r
}

// Name begins a field of an object.
func (r *Record) Name(name string) *Record { return r.Text(name).Close(':') }

// Literal writes null, true or false.
func (r *Record) Literal(word string) *Record {
	r.separate()
	r.text = append(r.text, word...)
	return r
}

func (r *Record) Int(number int64) *Record {
	r.separate()
	r.text = strconv.AppendInt(r.text, number, 10)
	return r
}

func (r *Record) Text(text string) *Record {
	r.Open('"')
	for _, letter := range text {
		switch {
		case letter == '"' || letter == '\\':
			r.text = append(r.text, '\\', byte(letter))
		case letter == '\n':
			r.text = append(r.text, '\\', 'n')
		case letter < ' ':
			r.text = append(r.text, ' ')
		case letter < utf8.RuneSelf:
			r.text = append(r.text, byte(letter))
		default:
			r.text = utf8.AppendRune(r.text, letter)
		}
	}
	return r.Close('"')
}

// Plain writes a text that needs no escapes.
func (r *Record) Plain(text string) *Record {
	r.Open('"')
	r.text = append(r.text, text...)
	return r.Close('"')
}

// Bytes writes base64.
func (r *Record) Bytes(data []byte) *Record {
	r.Open('"')
	r.text = base64.StdEncoding.AppendEncode(r.text, data)
	return r.Close('"')
}

// Decode reads a word of an input that Bytes has written.
func Decode(word string) []byte {
	data, err := base64.StdEncoding.DecodeString(word)
	if err != nil {
		panic(err)
	}
	return data
}

// Stack writes the callers as "FILE:LINE", innermost first.
func (r *Record) Stack() *Record {
	var callers [32]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers[:])])
	r.Open('[')
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		r.Text(frame.File + ":" + strconv.Itoa(frame.Line))
	}
	return r.Close(']')
}

// Fail ends the node. The sentence follows "n2 can't go on:".
func Fail(line int32, sentence string) { Begin("fail").Int(int64(line)).Text(sentence).End() }

// Refuse ends the node because the harness does not understand the program, which may well be correct.
func Refuse(sentence string) { Begin("refuse").Text(sentence).End() }
