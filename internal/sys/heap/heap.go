// Package heap manages the memory of a server's process: a busy node spends memory to save CPU
// time, and a node at rest returns it to the system. It must never change what the node does.
package heap

import (
	"runtime/debug"
	"sync"

	"github.com/asctl/as/internal/sys/beat"
)

// Manage manages the heap until stop is called. A process calls it once, before it allocates much.
func Manage() (stop func()) {
	pages := reserveHugePages()
	tuneGrowth()
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		p := pace{busy: true} // a node begins by loading its state
		for {                 // ends with stop
			select {
			case <-stopped:
				return
			case <-beat.Next(interval):
			}
			switch p.next(readUsage()) {
			case spend:
				pages.enable()
			case rest:
				pages.disable() // or the kernel would fill the gaps that Go returns
			case release:
				pages.disable()
				debug.FreeOSMemory()
			}
		}
	})
	return func() {
		close(stopped)
		running.Wait()
	}
}
