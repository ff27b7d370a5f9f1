package programs

import (
	"sync"
	"testing"
)

// lanes runs subtests side by side, whatever -parallel says, since most of them only wait. Few of those that need the
// CPU run at a time, so that two cores are enough.
type lanes struct {
	waiting, computing chan struct{}
	running            sync.WaitGroup
}

func newLanes() *lanes {
	return &lanes{waiting: make(chan struct{}, 4), computing: make(chan struct{}, 2)}
}

// run starts a subtest with a program.
func (l *lanes) run(t *testing.T, name string, p program, test func(*testing.T)) {
	lane := l.waiting
	if p.cpu > 0 || p.heavy {
		lane = l.computing
	}
	l.running.Go(func() {
		t.Run(name, func(t *testing.T) {
			lane <- struct{}{}
			t.Cleanup(func() { <-lane })
			test(t)
		})
	})
}

func (l *lanes) wait() { l.running.Wait() }
