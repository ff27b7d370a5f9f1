package peer

import "time"

// Report is what one node's built-in balancer reports about one of its pools.
type Report struct {
	Pool  string           `cbor:"1,keyasint,omitempty"`
	Index uint64           `cbor:"2,keyasint,omitempty"` // of the state that the balancer serves
	Open  map[string]int32 `cbor:"3,keyasint,omitempty"` // instance → open requests or connections
	// Requests and Errors count what the balancer passed on since the node started.
	Requests uint64 `cbor:"4,keyasint,omitempty"`
	Errors   uint64 `cbor:"5,keyasint,omitempty"`
	// Latencies count them by their time, see providers.Latencies.
	Latencies []uint64 `cbor:"6,keyasint,omitempty"`
	// Rejected counts those that were shed.
	Rejected uint64 `cbor:"7,keyasint,omitempty"`
	// Demand has the groups that scale to zero, by uid.
	Demand map[string]Demand `cbor:"8,keyasint,omitempty"`
	// Cohorts count the traffic of the new and the old instances of running refreshes.
	Cohorts map[string]Cohort `cbor:"9,keyasint,omitempty"`
	// Groups splits the counts of a pool with host names, see providers.Traffic.
	Groups map[string]GroupTraffic `cbor:"10,keyasint,omitempty"`
	// Unanswered counts the requests whose clients gave up.
	Unanswered uint64 `cbor:"11,keyasint,omitempty"`
	// Responses has the groups with a latency objective, by uid.
	Responses map[string]Responses `cbor:"12,keyasint,omitempty"`
	// Queues has the groups that have had requests, by uid.
	Queues map[string]Queue `cbor:"13,keyasint,omitempty"`
	// Busy has the instances that are at their concurrency limit, and respond.
	Busy []string `cbor:"14,keyasint,omitempty"`
	// Working has the instances that have a request. A leader of an earlier release would excuse them in Busy for ever.
	Working []string `cbor:"15,keyasint,omitempty"`
}

// Queue is providers.Queue on one node.
type Queue struct {
	Arrivals  float64           `cbor:"1,keyasint,omitempty"`
	Completed float64           `cbor:"2,keyasint,omitempty"`
	LongWaits float64           `cbor:"3,keyasint,omitempty"`
	Waits     []uint64          `cbor:"4,keyasint,omitempty"`
	Good      map[string]uint64 `cbor:"10,keyasint,omitempty"`
	Errors    map[string]uint64 `cbor:"11,keyasint,omitempty"`
	Broken    map[string]uint64 `cbor:"13,keyasint,omitempty"`
	Queued    float64           `cbor:"5,keyasint,omitempty"`
	Oldest    time.Duration     `cbor:"6,keyasint,omitempty"`
	Pinned    float64           `cbor:"12,keyasint,omitempty"`
	GivingUp  bool              `cbor:"7,keyasint,omitempty"`
	Hidden    int32             `cbor:"8,keyasint,omitempty"`
	Parallel  int32             `cbor:"9,keyasint,omitempty"`
}

// Responses is providers.Responses on one node.
type Responses struct {
	ByInstance map[string]ResponseCounts `cbor:"1,keyasint,omitempty"`
	Witness    ResponseCounts            `cbor:"2,keyasint,omitempty"`
}

// ResponseCounts is providers.ResponseCounts.
type ResponseCounts struct {
	Requests uint64 `cbor:"1,keyasint,omitempty"`
	Slow     uint64 `cbor:"2,keyasint,omitempty"`
	Failed   uint64 `cbor:"3,keyasint,omitempty"`
}

// Cohort counts the attempts on some of a pool's targets, see providers.CohortCounts.
type Cohort struct {
	Requests     uint64   `cbor:"1,keyasint,omitempty"`
	Errors       uint64   `cbor:"2,keyasint,omitempty"`
	Latencies    []uint64 `cbor:"3,keyasint,omitempty"`
	ClientErrors uint64   `cbor:"4,keyasint,omitempty"`
	Stalled      uint64   `cbor:"5,keyasint,omitempty"`
	Resumed      uint64   `cbor:"6,keyasint,omitempty"`
	Abandoned    uint64   `cbor:"7,keyasint,omitempty"`
}

// GroupTraffic is providers.GroupTraffic on one node.
type GroupTraffic struct {
	Requests  uint64   `cbor:"1,keyasint,omitempty"`
	Errors    uint64   `cbor:"2,keyasint,omitempty"`
	Rejected  uint64   `cbor:"3,keyasint,omitempty"`
	Open      int64    `cbor:"4,keyasint,omitempty"`
	Latencies []uint64 `cbor:"5,keyasint,omitempty"`
	// Unanswered counts the requests whose clients gave up.
	Unanswered uint64 `cbor:"6,keyasint,omitempty"`
}

// Demand is providers.Demand on one node.
type Demand struct {
	Requests uint64 `cbor:"1,keyasint,omitempty"`
	Open     int32  `cbor:"2,keyasint,omitempty"`
	Held     int32  `cbor:"3,keyasint,omitempty"`
}

// NodeReport is the newest Report of a node, as known to this one.
type NodeReport struct {
	Node      string
	Reachable bool
	// Reported is false if the node has sent no report, reachable or not: it may
	// serve the pool. Nodes known not to serve it are left out.
	Reported bool
	// Age is how long ago the node last sent or confirmed the report. It does so only to the leader. Without a report,
	// Age is the longest duration.
	Age time.Duration
	Report
}
