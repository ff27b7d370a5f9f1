package scaling

import "time"

// Traffic is what the balancers have counted for a group since the previous sample. See providers.Queue.
type Traffic struct {
	Span      time.Duration // what the counts cover
	Arrivals  float64
	Completed float64
	LongWaits float64

	// These describe the end of the span.

	Queued  float64
	Oldest  time.Duration
	Serving float64 // the capacity in service, warming instances included
	Partial bool    // a node is silent, so the counts are lower bounds
}
