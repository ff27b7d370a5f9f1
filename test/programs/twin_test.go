package programs

import (
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// twin is one more instance of a site's program, which no balancer is in front of. It is kept busy while the site is
// overloaded, and so shows what the program can serve on this machine at that time.
type twin struct {
	*site
	address string
}

func (c *cluster) deployTwin(t *testing.T, p program) *twin {
	p.instances = 1
	s := c.deploy(t, p, "")
	instances, err := s.instances()
	must(t, err)
	return &twin{site: s, address: instances[0].address()}
}

// measure returns the responses a second, while queries take longer by a delay. Each of its clients sends the next
// request after a response, and there are just enough of them that no worker idles.
func (w *twin) measure(delay, period time.Duration) float64 {
	w.database.delay.Store(int64(delay))
	querying := w.program.capacity(delay) * (w.program.query + delay).Seconds()
	end := time.Now().Add(period)
	var served atomic.Int64
	var clients sync.WaitGroup
	for range int(math.Ceil(querying)) + 2 {
		clients.Go(func() {
			for time.Now().Before(end) {
				v := w.visit(w.address, time.Minute, get("/"))
				if v.err == nil && v.end.Before(end) {
					served.Add(1)
				}
			}
		})
	}
	clients.Wait()
	return float64(served.Load()) / period.Seconds()
}
