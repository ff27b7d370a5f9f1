// Package outcome judges instances by the requests and tasks that they have ended. It compares new instances with old
// ones, and one instance with its peers. It reads no state and no clock, and does not act on its verdicts.
package outcome
