//go:build go1.22

// Package host connects a Go program to Kvorum's host (crates/go), which owns its clock and its chance.
//
// The host calls step with one line of input. The step ends when every goroutine is blocked, and reports what
// happened in records (record.go). The student's code calls the hooks in hooks.go.
package host

import (
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// Node is the part of the harness that knows the program's interface.
type Node interface {
	// Handle gets the words of an input. It must not block, and so never runs the program's code itself.
	Handle(words []string)
	// Report writes the node's state, once all goroutines are blocked. It must not block.
	Report()
}

// Now is the simulated time of this step. The program's own clock can be ahead of it.
var Now time.Duration

// idleDescriptor becomes readable when the scheduler has nothing left to run.
const idleDescriptor = 1000

// maxStackBytes ends an endless recursion well before the node's memory is gone.
const maxStackBytes = 4 << 20

var (
	node Node
	idle = os.NewFile(idleDescriptor, "idle")
	// steps counts the calls of step.
	steps int
)

//go:wasmimport kvorum input
func readInput(buffer unsafe.Pointer, capacity uint32) uint32

//go:wasmimport kvorum watch_line
func watchLine(line unsafe.Pointer) uint32

func init() {
	watchLine(unsafe.Pointer(&Line))
	debug.SetMaxStack(maxStackBytes)
}

// Serve makes the steps go to this node.
func Serve(n Node) { node = n }

//go:wasmexport step
func step() {
	steps++
	// An input is "TIME MODE WORDS...". The mode has a letter for each option.
	words := strings.Split(input(), " ")
	Now = time.Duration(Number(words[0])) * time.Microsecond
	Tracing = strings.Contains(words[1], "t")
	Done()
	node.Handle(words[2:])
	AwaitIdle()
	collectGarbage()
	node.Report()
}

var inputBuffer = make([]byte, 1024)

func input() string {
	for {
		size := int(readInput(unsafe.Pointer(&inputBuffer[0]), uint32(len(inputBuffer))))
		if size <= len(inputBuffer) {
			return string(inputBuffer[:size])
		}
		inputBuffer = make([]byte, size)
	}
}

var idleByte [1]byte

// AwaitIdle returns when all other goroutines are blocked. Only the goroutine of the step may call it.
func AwaitIdle() {
	if _, err := idle.Read(idleByte[:]); err != nil {
		panic(err)
	}
}

// Go starts a goroutine with a stack that is large enough for gob.
func Go(work func()) {
	go func() {
		GrowStack()
		work()
	}()
}

// GrowStack makes the stack grow while it is short. Otherwise it would be copied several times, deep inside gob.
//
//go:noinline
func GrowStack() {
	if steps < 0 {
		var room [6 << 10]byte
		inputBuffer = append(inputBuffer, room[:-steps]...)
	}
}

// Number parses a word of an input.
func Number(word string) int64 {
	number, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		panic(err)
	}
	return number
}
