// Package reports records what something outside returned, or was seen to be, as
// facts in the state: machines, access lists, balancers' pools, health checks,
// providers and notification targets.
//
// A Record function takes one item, so that the scheduler can put many into one
// function of the writer. All of them may be repeated and may come late: an
// instance that has moved on is left alone. They never fail for such reasons.
package reports
