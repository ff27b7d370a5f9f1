package reports

import (
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
)

// A platform may hand the endpoint of a machine that has ended to the next one before a listing shows the end. So a launch
// waits for an endpoint that is recorded for a machine on the same host.
const (
	handoverTimeout = 30 * time.Second
	handoverPause   = time.Second
)

// learnRunning copies into the instance what only a running machine has.
func learnRunning(tx *fsm.Tx, c *autoscaling.Instance, r Machine) {
	lifecycle.Republish(tx, c, r.Published)
	learnCheck(tx, c, r)
}

// admitEndpoints reports whether the launch of a running machine goes on. Otherwise it has failed the launch, or lets
// it wait. c is the caller's own copy.
func admitEndpoints(tx *fsm.Tx, c *autoscaling.Instance, r Machine) bool {
	other, problem := assess.EndpointConflict(tx.Reader, c)
	switch {
	case other == nil:
		problem = assess.UnreachablePort(tx.Reader, c)
		if hasRunBefore := c.Resumed() || c.Restarts(); hasRunBefore && problem == "" {
			problem = assess.ForeignPort(tx.Reader, c, tx.Now())
		}
	case other.Provider == c.Provider && other.Host == c.Host && c.Step == autoscaling.StepStart && !c.MachineRunning:
		if c.RunningSince == 0 {
			c.RunningSince = tx.Now()
		}
		if tx.Now() < c.RunningSince.Add(handoverTimeout) {
			if tx.Now() >= c.RetryTime {
				c.RetryTime, c.StatusReason = tx.Now().Add(handoverPause), problem
				lifecycle.PutInstance(tx, c)
			}
			return false
		}
	}
	if problem == "" {
		return true
	}
	c.RunningSince = 0 // it holds no endpoint against others
	lifecycle.FailLaunch(tx, c, problem)
	return false
}

// RecordEndpoints records the endpoints of a running machine, which change when others restart it.
func RecordEndpoints(tx *fsm.Tx, r Machine) {
	i := lifecycle.LiveInstance(tx, r.Group, r.Instance)
	if i == nil || !HasOtherEndpoints(i, r.Published) {
		return
	}
	c := *i
	lifecycle.Republish(tx, &c, r.Published)
	lifecycle.SkipDrainsWithoutTarget(&c)
	message := note.EndpointsChanged(describeEndpoints(i), describeEndpoints(&c))
	lifecycle.AddTimelineEntry(tx, &c, c.Step, message)
	lifecycle.PutInstance(tx, &c)
	tx.Emit(lifecycle.InstanceEvent(tx, &c, autoscaling.EventDriftRepaired, message))
}

// HasOtherEndpoints reports whether RecordEndpoints has something to write.
func HasOtherEndpoints(i *autoscaling.Instance, published *autoscaling.Published) bool {
	return i.MachineRunning && !i.Published.Equal(published)
}

func describeEndpoints(i *autoscaling.Instance) string {
	var all []string
	for _, e := range i.Endpoints() {
		all = append(all, e.Address)
	}
	return strings.Join(all, ", ")
}
