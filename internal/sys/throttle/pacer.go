package throttle

import "time"

const (
	// piece is how many bytes pass between two naps. That allows about 250 MB a second, and 5 MB with the longest rests.
	piece = 256 << 10
	nap   = time.Millisecond
	// punctualNap is how long a nap may take on an idle machine.
	punctualNap = 3 * nap / 2
	// restFactor is how long a Pacer rests, as a multiple of the time that a nap was late.
	restFactor = 12
	// maxRest keeps transfers going on a machine that is always short of CPU time.
	maxRest = 50 * time.Millisecond
)

// Pacer slows all transfers of a process while that has to wait for a processor. Most of a transfer's work is done by
// other goroutines and by the kernel, so it cannot be timed as for a Writer. But a nap that ends late shows how long
// callers wait, too.
// Transfers get at most about 250 MB a second, and as little as 5 MB on a machine that is short of CPU time.
type Pacer struct {
	// passed has the bytes since the last nap. Whoever takes them out holds up all other transfers.
	passed chan int
	sleep  func(time.Duration)
}

// NewPacer returns a Pacer, which is safe for concurrent use.
func NewPacer() *Pacer {
	p := &Pacer{passed: make(chan int, 1), sleep: time.Sleep}
	p.passed <- 0
	return p
}

// Pass counts bytes, and returns when they may go on.
func (p *Pacer) Pass(bytes int) {
	bytes += <-p.passed
	for ; bytes >= piece; bytes -= piece {
		start := time.Now()
		p.sleep(nap)
		if late := time.Since(start) - punctualNap; late > 0 {
			time.Sleep(min(restFactor*late, maxRest))
		}
	}
	p.passed <- bytes
}
