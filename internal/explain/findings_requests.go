package explain

import (
	"fmt"
	"iter"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// KindRequestsFailing is the finding that a large share of a group's requests fails.
const KindRequestsFailing = "REQUESTS_FAILING"

// RequestWindow is the time over which requests are judged.
const RequestWindow = time.Minute

const (
	minFailures  = 5   // fewer may be one client's bad luck
	failingShare = 0.1 // of all requests, for a warning
	outageShare  = 0.9 // for an error
	minOutage    = 50  // errors; fewer may be one broken page of a quiet site
)

// Requests are about how many requests the pools of a group have counted in the last RequestWindow.
type Requests struct {
	All        float64
	Errors     float64 // 5xx of an instance or of the pool
	Rejected   float64 // those of the errors that the pool has shed
	Unanswered float64 // the client gave up
	IsTCP      bool    // the pools pass connections on, and Errors are those that reached no instance
	AreKept    bool    // a pool is built in and has mode http, so that the nodes keep its recent requests

	Queue    Queue
	Statuses []autoscaling.RuleStatus // of the group's rules, for the size that the queue asks for
	Use      InstanceUse              // may be nil
	Time     autoscaling.Time
}

// RequestFindings returns the findings of the groups whose requests fail or queue.
func RequestFindings(r fsm.Reader, groups iter.Seq[*autoscaling.Group], of func(autoscaling.UID) Requests) []Finding {
	f := &finder{Reader: r}
	for g := range groups {
		shouldServe := g.Desired > 0 || g.ScalesToZero()
		if shouldServe && len(g.Balancers) > 0 && !isGoing(g) {
			seen := of(g.UID)
			f.requests(g, seen)
			f.queued(g, seen.Queue, seen.Statuses)
			f.hiddenQueue(g, seen.Queue)
			f.idleInstances(g, seen)
		}
	}
	return f.sorted()
}

func (f *finder) requests(g *autoscaling.Group, seen Requests) {
	failed := seen.Errors + seen.Unanswered
	all := max(seen.All, failed) // a request is counted when it arrives, and its failure later
	if failed < minFailures || failed < failingShare*all {
		return
	}
	name := autoscaling.GroupResource(g.Namespace, g.ID)
	found := Finding{
		Kind: KindRequestsFailing, Severity: Warning, Resource: name, Group: name,
		Problem: fmt.Sprintf("%.0f %% of the requests failed in the last minute", 100*failed/all),
		Cause:   "the program responds with status 5xx, or the balancer does because no instance responds",
		Next:    "an instance is replaced only if it also fails a health check, or fails alone",
		Advice:  rollbackAdvice(g, seen.Time),
		Command: f.groupLogsCommand(g, "--tail", "20"),
	}
	if seen.IsTCP {
		found.Problem = fmt.Sprintf("%.0f %% of the connections failed in the last minute", 100*failed/all)
		found.Cause = "no instance accepted them"
	}
	isOverloaded := seen.Queue.stands() && seen.Queue.Completed > 0 // instances that hang complete nothing
	switch {
	case f.Counts(g.UID).ByState[autoscaling.InService] == 0:
		found.Cause, found.Next = "no instance is in service", "requests fail until one is"
		found.Command = asctl(g.Namespace, "explain", "group", g.ID)
	case seen.Rejected > failed/2:
		found.Cause = "the pool is at a limit, such as queue_timeout or max-requests-per-target, and sheds them"
		found.Next = "requests fail until the load falls or the group grows"
		found.Command = asctl(g.Namespace, "group", "describe", g.ID)
	case seen.Unanswered > failed/2 && isOverloaded:
		found.Cause = seen.Queue.whoIsBusy() + ", and clients gave up while their requests waited in the balancer"
		found.Next = "requests fail until the load falls or the group grows"
		if seen.Queue.waitsForSomeInstances() {
			found.Next = "requests fail until those clients send fewer"
		}
		found.Command = asctl(g.Namespace, "rule", "list", g.ID)
	case g.UsedUpConnections() != "":
		found.Cause = g.UsedUpConnections().String()
		found.Advice = connectionsAdvice
	case seen.Unanswered > failed/2:
		found.Cause = "clients gave up before a response came, so instances hang or are overloaded"
	}
	if seen.AreKept {
		status := "5xx"
		if seen.Unanswered > failed/2 {
			status = "499"
		}
		found.Next += showRequests(g.Namespace, g.ID, "--status", status)
	}
	if seen.Errors >= max(minOutage, outageShare*all) { // clients of long polls give up although nothing is wrong
		found.Severity = Error
	}
	f.add(found)
}
