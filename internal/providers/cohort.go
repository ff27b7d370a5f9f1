package providers

// NewCohortSuffix ends the name of the cohort that a refresh judges.
const NewCohortSuffix = "/new"

// CohortCounts counts the attempts that one process of a balancer has made on the targets of a cohort, since it has
// had any.
type CohortCounts struct {
	Requests  uint64
	Errors    uint64   // responses with a status from 500, and attempts without a complete response
	Latencies []uint64 // until the head of the response; see Latencies

	ClientErrors uint64 // responses with a status from 400 to 499
	// Stalled attempts have waited a second for their target. It has Resumed some, and clients have Abandoned others.
	Stalled, Resumed, Abandoned uint64
}
