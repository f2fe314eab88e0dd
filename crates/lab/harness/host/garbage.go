//go:build go1.22

package host

import (
	"runtime"
	"runtime/debug"
)

// Go's collector switches goroutines at any allocation or call, but the harness reads the student's fields and keeps its
// own state without locks. So garbage is collected only while all goroutines are blocked.
const (
	// stepsPerCheck spreads the cost of measuring the heap.
	stepsPerCheck = 16
	minHeapGoal   = 3 << 20
	// memoryLimit starts the collector within a step after all, before the node's 64 MB are gone.
	memoryLimit = 40 << 20
)

var (
	heapGoal uint64 = minHeapGoal
	memory   runtime.MemStats
)

func init() {
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(memoryLimit)
}

// collectGarbage collects once the heap has doubled. All other goroutines must be blocked.
func collectGarbage() {
	if steps%stepsPerCheck != 0 {
		return
	}
	if runtime.ReadMemStats(&memory); memory.HeapAlloc < heapGoal {
		return
	}
	runtime.GC()
	runtime.ReadMemStats(&memory)
	heapGoal = max(minHeapGoal, 2*memory.HeapAlloc)
	// Finalizers may have woken up.
	AwaitIdle()
}
