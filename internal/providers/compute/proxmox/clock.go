package proxmox

import (
	"net/http"
	"sync/atomic"
	"time"
)

// clockTolerance covers the rounding and the delay of a response's date, so that the times of tasks do not jitter.
const clockTolerance = 3 * time.Second

// serverClock is the clock that dates tasks. It may differ from this node's.
type serverClock struct{ offset atomic.Int64 }

// lead returns by how much it is ahead.
func (c *serverClock) lead() time.Duration { return time.Duration(c.offset.Load()) }

func (c *serverClock) observe(response *http.Response) {
	date, err := http.ParseTime(response.Header.Get("Date"))
	lead := time.Until(date)
	if err == nil && (lead-c.lead()).Abs() > clockTolerance {
		c.offset.Store(int64(lead))
	}
}

// localize converts the times of tasks to this node's clock.
func (c *serverClock) localize(tasks []task) {
	seconds := int64(c.lead().Seconds())
	for n := range tasks {
		tasks[n].StartTime -= seconds
		tasks[n].EndTime -= seconds
	}
}
